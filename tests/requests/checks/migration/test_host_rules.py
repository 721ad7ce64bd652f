"""No request puts a VM on a node without hardware virtualization, or adds a server from another domain."""

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.records.vm_settings import NetworkAdapter, Scheduling
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import LunId, NodeId, VmId
from hvgui.requests.failover_rules.placement import moving_group, place, reason_for
from hvgui.requests.failover_rules.reasons import OfflineCode, RefusalCode
from hvgui.requests.failover_rules.restarts import restarts_after
from hvgui.requests.failover_rules.rooms import PlainRooms, Rooms
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.membership import AddNode
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.chaos_labs import chaos_record

VM, THERE = VmId(0), NodeId(1)


def _without(node: int, state: VmState = VmState.RUNNING) -> Cluster:
    record = small_record((small_vm(state=state),))
    nodes = (replace(one, hardware_virtualisation=one.id != node) for one in record.nodes)
    return Cluster(replace(record, nodes=tuple(nodes)))


@pytest.mark.parametrize("kind", [LiveMigrate, QuickMigrate, MoveVm])
def test_vm_cannot_move_to_a_node_without_virtualization(kind: type[LiveMigrate | QuickMigrate | MoveVm]) -> None:
    (problem,) = kind(vm=VM, to=THERE).check(_without(1))
    assert problem.code == "no-virtualisation"
    assert "VM00 can't run on NODE2 because the node has no hardware virtualization." in problem.message
    assert "replace the processors" in problem.remedy
    assert kind(vm=VM, to=THERE).check(_without(7)) == ()


def test_vm_cannot_start_on_a_node_without_virtualization() -> None:
    assert [one.code for one in StartVm(vm=VM).check(_without(0, VmState.OFF))] == ["no-virtualisation"]
    assert StartVm(vm=VM).check(_without(1, VmState.OFF)) == ()


def test_failover_skips_a_node_without_virtualization_and_says_why() -> None:
    cluster = _without(1, VmState.CRITICAL)
    cluster.put(replace(cluster.vms[VM], possible_owners=(THERE,)))
    placement = place(cluster, (cluster.vms[VM],))
    assert placement.node is None
    assert "NODE2 (no hardware virtualization)" in placement.why


@pytest.mark.parametrize(
    ("domain", "code"), [("", "no-domain"), ("other.example", "other-domain"), ("lab.example", "")]
)
def test_a_server_joins_the_cluster_of_its_domain_only(domain: str, code: str) -> None:
    record = small_record(nodes=3)
    nodes = [replace(node, domain="lab.example") for node in record.nodes]
    nodes[2] = replace(nodes[2], domain=domain, is_member=False)
    cluster = Cluster(replace(record, domain="lab.example", nodes=tuple(nodes)))
    assert [one.code for one in AddNode(NodeId(2)).check(cluster)] == ([code] if code else [])


def test_batch_placement_matches_single_placement() -> None:
    """With a shared `Rooms` that is updated after each placement, every VM goes where it would go without one."""
    for seed in range(40):
        cluster, random = Cluster(chaos_record(seed)), Random(seed)
        lost = [vm for vm in cluster.vms.values() if random.random() < 0.6]
        for vm in lost:
            cluster.put(replace(vm, state=VmState.CRITICAL, assigned_bytes=0))
        rooms = Rooms(cluster)
        for vm in lost:
            group = moving_group(cluster, cluster.vms[vm.id])
            found = place(cluster, group, (), rooms)
            assert found == place(cluster, group, (), PlainRooms(cluster))
            if found.node is not None and len(group) == 1:
                needed = vm.memory.settings.startup_bytes
                cluster.put(replace(vm, owner=found.node, state=VmState.STARTING, assigned_bytes=needed))
                rooms.reread(found.node)
                rooms.reread(vm.owner)


def test_lack_of_processors_is_worked_out_once_until_another_vm_is_placed() -> None:
    """The failover tries all waiting VMs after each start, so a search for each would be quadratic."""
    profile = PROFILES["2022"]
    profile = replace(profile, limits=replace(profile.limits, vcpus_per_node=3))
    running = small_vm(0)
    first, second = (small_vm(number, state=VmState.CRITICAL, gigabytes=16) for number in (1, 2))
    small = replace(small_vm(3, state=VmState.CRITICAL, gigabytes=16), vcpus=1)
    cluster = Cluster(small_record((running, first, second, small), nodes=1, profile=profile))
    rooms = Rooms(cluster)
    refusals = place(cluster, (first,), (), rooms).reason.refusals
    assert refusals.codes == {RefusalCode.TOO_MANY_VCPUS}
    assert place(cluster, (second,), (), rooms).reason.refusals is refusals

    assert place(cluster, (small,), (), rooms).node == running.owner
    cluster.put(replace(small, state=VmState.STARTING, assigned_bytes=small.memory_bytes))
    rooms.reread(running.owner)
    assert place(cluster, (second,), (), rooms).reason.refusals.codes == {RefusalCode.MEMORY}


def test_a_vm_without_its_disks_is_not_told_the_reason_of_a_vm_like_it() -> None:
    large, cut_off = (small_vm(number, state=VmState.CRITICAL, gigabytes=64) for number in range(2))
    cut_off = replace(cut_off, disks=(replace(cut_off.disks[0], volume=None, lun=LunId(1)),))
    record = small_record((large, cut_off))
    failed = replace(record.luns[0], id=LunId(1), name="LUN2", use=LunUse.VM, up=False)
    cluster = Cluster(replace(record, luns=(*record.luns, failed)))
    rooms = Rooms(cluster)
    assert "less than 64 GB of memory" in place(cluster, (large,), (), rooms).why
    assert place(cluster, (cut_off,), (), rooms).why == "VM01 can't start because no node can access its disks."


@pytest.mark.parametrize(
    ("changes", "code"),
    [
        ({"adapters": (NetworkAdapter("Adapter", "", None, switch="Missing"),)}, RefusalCode.NO_SWITCH),
        ({"vcpus": 1_000}, RefusalCode.TOO_FEW_PROCESSORS),
        ({"version": 99.0}, RefusalCode.VM_VERSION),
    ],
)
def test_a_vm_keeps_its_own_reason_after_another_of_its_size_lacked_memory(changes: dict, code: RefusalCode) -> None:
    large, other = (small_vm(number, state=VmState.CRITICAL, gigabytes=64) for number in range(2))
    other = replace(other, **changes)
    cluster = Cluster(small_record((large, other), profile=PROFILES["2022"]))
    rooms = Rooms(cluster)
    assert reason_for(large, place(cluster, (large,), (), rooms)).lacks_memory
    assert reason_for(other, place(cluster, (other,), (), rooms)).refusals.codes == {code}


def test_each_vm_of_a_group_is_given_a_true_reason() -> None:
    first = replace(small_vm(0, state=VmState.CRITICAL, gigabytes=20), name="VM1")
    second = replace(small_vm(1, state=VmState.CRITICAL, gigabytes=20), name="VM10")
    too_large = place(Cluster(small_record((first, second))), (first, second))
    why = reason_for(second, too_large)
    assert (why.code, why.refusals.codes, why.lacks_memory) == (OfflineCode.NO_NODE, {RefusalCode.MEMORY}, True)
    assert str(why).startswith("VM10 can't start because no node can host it: NODE1, NODE2 (less")
    off = replace(second, state=VmState.OFF)
    record = small_record((first, off))
    full = Cluster(replace(record, volumes=(replace(record.volumes[0], used_bytes=record.volumes[0].size_bytes),)))
    assert str(reason_for(off, place(full, (first, off)))).startswith("VM10 can't start because Volume1 has less than")


def test_a_vm_is_not_told_that_its_disks_are_lost_if_they_are_those_of_its_partner() -> None:
    partner, cut_off = (small_vm(number, state=VmState.CRITICAL) for number in range(2))
    cut_off = replace(cut_off, disks=(replace(cut_off.disks[0], volume=None, lun=LunId(1)),))
    record = small_record((partner, cut_off))
    failed = replace(record.luns[0], id=LunId(1), name="LUN2", use=LunUse.VM, up=False)
    cluster = Cluster(replace(record, luns=(*record.luns, failed)))
    for group in ((partner, cut_off), (cut_off, partner)):
        assert {str(reason_for(vm, place(cluster, group))) for vm in group} == {
            "VM01 can't start because no node can access its disks."
        }


@pytest.mark.parametrize("is_group", [False, True])
@pytest.mark.parametrize(("reserve_percent", "restarted"), [(50, 2), (51, 1)])
def test_failed_vms_do_not_reserve_the_same_processors(reserve_percent: int, restarted: int, is_group: bool) -> None:
    """Each has as many virtual processors as the other node has logical ones."""
    logical = Cluster(small_record()).logical_processors_of(THERE)
    reserve = Scheduling(reserve_percent=reserve_percent)
    vms = tuple(replace(small_vm(number, number), vcpus=logical, scheduling=reserve) for number in range(2))
    cluster = Cluster(small_record(vms, nodes=3))
    if is_group:
        group = [replace(vm, state=VmState.CRITICAL, assigned_bytes=0, possible_owners=(NodeId(2),)) for vm in vms]
        assert (place(cluster, group).node is None) == (restarted == 1)
    else:
        after = restarts_after(cluster, (NodeId(0), NodeId(1)))
        assert len(after.nodes) == restarted
        assert all("processors reserved by other VMs" in str(why) for why in after.offline.values())
