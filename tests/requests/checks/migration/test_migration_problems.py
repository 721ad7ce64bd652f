"""Each check of a migration on its own: where its limit is, and which problem it gives."""

from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules
from hvgui.cluster.records.network import GIGABIT, SLOW_LINK, Link, Network, NetworkRole
from hvgui.cluster.records.nodes import NodeState, ServiceState
from hvgui.cluster.records.settings import MigrationSettings
from hvgui.cluster.records.storage import Lun, LunUse, StoragePath, VirtualDisk, VolumeState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import DeviceKind, DvdImage, HostDevice, NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.values.units import GIB, TIB
from hvgui.requests.checks.migration import migration_checks as checks
from hvgui.requests.checks.migration.migration_networks import (
    migration_network,
    network_order,
    network_problems,
    usual_networks,
)
from hvgui.requests.core.lack_of_room import LackOfMemory
from hvgui.requests.core.problems import Problem, warning
from tests.harness.clusters.changed_clusters import (
    NODE1,
    NODE2,
    NODE3,
    change,
    change_nodes,
    cluster_of,
    task_of,
    vm_on,
)
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION

OLD = "2008 R2 SP1"
VM = vm_on(NODE1)
LIVE = TaskKind.LIVE_MIGRATION


def codes(problems: tuple[Problem, ...]) -> list[str]:
    return [problem.code for problem in problems]


def test_vm_and_node_must_exist_and_the_vm_be_free_to_move() -> None:
    cluster = cluster_of(VM)
    assert checks.mover_problems(cluster, 0, NODE2) == ()
    assert checks.mover_problems(cluster, 9, NODE2) == (Problem("no-such-vm", "VM 9 wasn't found in this cluster."),)
    assert checks.mover_problems(cluster, 0, 9) == (Problem("no-such-node", "Node 9 wasn't found in this cluster."),)
    text, remedy = (
        "Can't move VM00 because its node, NODE1, is isolated.",
        "Wait until the node is back in the cluster.",
    )
    change_nodes(cluster, NODE1, isolated_since_ns=0)
    assert checks.mover_problems(cluster, 0, NODE2) == (Problem("isolated", text, remedy),)
    (found,) = checks.mover_problems(change(cluster, VM, highly_available=False), 0, NODE2)
    assert found.message == "Can't move VM00 because it isn't clustered."


@pytest.mark.parametrize(
    ("node", "problem"),
    [
        (
            {"state": NodeState.PAUSED},
            Problem("paused", "NODE2 can't host virtual machines because it is paused.", "Resume the node."),
        ),
        ({"state": NodeState.DOWN}, Problem("node-down", "NODE2 is down.", "Bring the node up first.")),
        (
            {"service": ServiceState.HUNG},
            Problem(
                "service-hangs",
                "The Cluster service of NODE2 isn't responding.",
                "Wait until the node has restarted, or select another one.",
            ),
        ),
    ],
)
def test_node_that_takes_no_vms_says_why(node: dict[str, Any], problem: Problem) -> None:
    assert checks.target_problems(change_nodes(cluster_of(VM), NODE2, **node), VM, NODE2) == (problem,)


def test_all_problems_of_a_target_are_listed() -> None:
    vm = replace(VM, possible_owners=(NODE3,), adapters=(NetworkAdapter("LAN", "", None, switch="Gone"),), version=12.0)
    found = checks.target_problems(change_nodes(cluster_of(vm), NODE1, hardware_virtualisation=False), vm, NODE1)
    assert codes(found) == ["same-node", "no-virtualisation", "no-switch", "vm-version", "not-possible-owner"]
    assert (str(found[0]), str(found[-1])) == (
        "VM00 is already on NODE1. Select another node.",
        "NODE1 isn't a possible owner of VM00. Add it to the possible owners, or select another node.",
    )
    assert checks.target_problems(cluster_of(), replace(VM, possible_owners=(NODE2,)), NODE2) == ()


def test_only_running_vms_count_against_the_maximum_of_a_node() -> None:
    cluster = cluster_of(VM, vm_on(NODE2, 1), vm_on(NODE2, 2, state=VmState.OFF))
    cluster.profile = replace(cluster.profile, limits=replace(cluster.profile.limits, running_vms_per_node=2))
    assert checks.target_problems(cluster, VM, NODE2) == ()
    text = "NODE2 already runs 2 virtual machines, the maximum on Windows Server 2022."
    assert checks.target_problems(change(cluster, vm_on(NODE2, 2)), VM, NODE2) == (
        Problem("too-many-vms", text, "Move a virtual machine to another node first."),
    )


def test_node_runs_eight_virtual_processors_for_each_of_its_16_logical_ones() -> None:
    cluster = cluster_of(VM, vm_on(NODE2, 1, vcpus=126), vm_on(NODE2, 2, state=VmState.OFF), release=OLD)
    assert checks.target_problems(cluster, VM, NODE2) == ()
    (found,) = checks.target_problems(change(cluster, vm_on(NODE2, 1, vcpus=127)), VM, NODE2)
    assert found.message.startswith("NODE2 would have 129 virtual processors")
    assert checks.target_problems(cluster, vm_on(NODE1, state=VmState.OFF), NODE2) == ()
    assert codes(checks.target_problems(cluster, vm_on(NODE2, 5), NODE2)) == ["same-node"]


def test_processor_problems_have_the_remedy_that_helps() -> None:
    cluster = change_nodes(cluster_of(release="2025"), NODE2, processor=Processor(vendor="AMD"))
    (found,) = checks.processor_problems(cluster, VM, NODE2)
    assert (found.code, found.remedy) == ("processor-vendor", "Use Move, which restarts the virtual machine.")
    assert checks.processor_problems(cluster, replace(VM, booted_vendor="AMD"), NODE2) == ()
    change_nodes(cluster, NODE3, processor=Processor(features=("cmov",)))
    (found,) = checks.processor_problems(cluster, replace(VM, seen_features=("cmov", "avx", "aes")), NODE3)
    assert found.message == "The processor of NODE3 lacks features that VM00 uses: avx, aes."
    assert found.remedy.startswith("Use Move") and found.remedy.endswith("with a different processor version'.")
    compatible = replace(VM, seen_features=("cmov", "sse2"), processor_compatibility=True)
    (found,) = checks.processor_problems(cluster, compatible, NODE3)
    assert found.remedy == "Restart it. It then uses only features that all nodes have."


def test_overcommitted_node_has_no_memory_available() -> None:
    text = "VM00 needs 4 GB of memory, and NODE2 has 0 B available."
    assert checks.memory_problems(cluster_of(VM, vm_on(NODE2, 1, 31)), VM, NODE2) == (
        LackOfMemory(
            "memory",
            text,
            "Free memory on NODE2, or select another node.",
            node=NODE2,
            needed_bytes=4 * GIB,
            free_bytes=-GIB,
        ),
    )


def on_luns(*luns: int) -> tuple[VirtualDisk, ...]:
    return tuple(VirtualDisk("data", GIB, lun=lun) for lun in luns)


def with_luns(*vms: VirtualMachine, **changes: Any) -> Cluster:
    """Return a cluster in which LUN2 and LUN3, with the numbers 1 and 2, hold disks without a shared volume."""
    own = (Lun(number, f"LUN{number + 1}", 0, TIB, LunUse.VM, NODE1) for number in (1, 2))
    return cluster_of(*vms, luns=(*cluster_of().luns.values(), *own), **changes)


def test_local_disk_lun_and_dvd_must_be_accessible() -> None:
    cluster = with_luns()
    local = replace(VM, disks=(VirtualDisk("data", GIB, local_node=NODE1),), dvd=DvdImage("C:\\a.iso", NODE1))
    dvd, disk = checks.storage_problems(cluster, local, NODE2)
    text = "data of VM00 is on a local disk of NODE1, which NODE2 can't access."
    assert (dvd.code, disk) == ("local-dvd", Problem("local-disk", text, "Move the disk to shared storage first."))
    assert checks.storage_problems(cluster, local, NODE1) == ()
    vm, text = replace(VM, disks=on_luns(1, 1)), "NODE2 can't access LUN2, which contains data of VM00."
    change(cluster, cluster.luns[1], paths=(NODE1, NODE3))
    assert checks.storage_problems(cluster, vm, NODE2) == (
        Problem("no-path", text, "Present the LUN to the node, or restore the path."),
    )
    assert checks.storage_problems(cluster, vm, NODE3) == ()
    assert checks.storage_problems(change_nodes(cluster, NODE2, state=NodeState.DOWN), vm, NODE2) == ()


def test_shared_volume_must_be_online_and_accessible() -> None:
    def problems(**changes: Any) -> tuple[Problem, ...]:
        cluster = cluster_of(VM)
        return checks.storage_problems(change(cluster, cluster.volumes[0], **changes), VM, NODE2)

    assert problems(state=VolumeState.OFFLINE) == (
        Problem("volume-away", "Volume1 is offline.", "Bring it online first."),
    )
    assert problems(going=VolumeState.OFFLINE) == (
        Problem("volume-away", "Volume1 is being taken offline or moved.", "Wait until the operation has finished."),
    )
    cluster = cluster_of(VM, paths=(StoragePath(NODE2, 0, 1e9, up=False),))
    text = "NODE2 uses redirected access to Volume1, which is slower."
    assert checks.storage_problems(cluster, VM, NODE2) == (
        warning("redirected", text, "Select a node with a direct path.", subject="NODE2"),
    )
    assert checks.storage_problems(cluster, VM, NODE3) == ()
    assert checks.storage_problems(change(cluster, cluster.luns[0], up=False), VM, NODE2) == (
        Problem("no-path", "NODE2 can't access Volume1.", "Restore its path, the LUN or the SAN."),
    )


def test_vms_of_a_class_on_the_node_or_on_their_way_there_are_a_warning() -> None:
    owners, classes = (NODE1, NODE2, NODE2, NODE3), ("web", "web", "db", "web")
    vms = [vm_on(owners[number], number, anti_affinity=(classes[number],)) for number in range(4)]
    tasks = (task_of(0, LIVE, NODE1, NODE2), task_of(3, LIVE, NODE3, NODE2), task_of(9, TaskKind.CREATE, NODE2, NODE2))
    cluster = cluster_of(*vms, tasks=tasks)
    assert checks.kept_apart(cluster, vms[0], NODE2) == (1, 3)
    assert checks.kept_apart(cluster, VM, NODE2) == checks.kept_apart(cluster, vms[0], NODE1) == ()
    text = "VM00 should be on a different node than VM01 and VM03, but NODE2 would host them together."
    assert checks.apart_problems(cluster, vms[0], NODE2) == (
        warning("anti-affinity", text, "Select another node if possible.", subject="class web"),
    )
    assert checks.apart_problems(cluster, vms[1], NODE2) == checks.apart_problems(cluster, vms[0], 9) == ()
    assert checks.apart_problems(change(cluster, AffinityRules(enforces_classes=True)), vms[0], NODE2) == ()


def with_networks(*networks: tuple[str, dict[str, Any], tuple[float, ...]], release: str = "2022") -> Cluster:
    """Return a cluster with these networks: a name, other fields, and the speed of each node's link (0: none)."""
    records = tuple(Network(number, name, **fields) for number, (name, fields, _) in enumerate(networks))
    speeds = ((node, number, speed) for number, row in enumerate(networks) for node, speed in enumerate(row[2]))
    return cluster_of(release=release, networks=records, links=tuple(Link(*link) for link in speeds if link[2]))


def test_usual_order_of_networks() -> None:
    networks = (
        ("Gateway", {"has_gateway": True, "metric": 2000}, (1,)),
        ("Unused", {"role": NetworkRole.NONE, "metric": 1}, (1,)),
        ("Costly", {"metric": 3000}, (9,)),
        ("Without links", {"metric": 2000}, ()),
        ("Slow", {"metric": 2000}, (0.5,)),
        ("Fast", {"metric": 2000}, (0.75, 0.25)),
        ("Own", {}, (1,)),
        ("As cheap", {}, (1,)),
    )
    for release, middle in (("2022", ["Fast", "Slow", "Without links"]), (OLD, ["Without links", "Slow", "Fast"])):
        found = usual_networks(with_networks(*networks, release=release))
        assert [network.name for network in found] == ["As cheap", *middle, "Costly", "Own", "Gateway"]
    assert usual_networks(with_networks()) == ()
    cluster = cluster_of()
    assert network_order(cluster, replace(VM, migration_networks=(9,))) == usual_networks(cluster)


def test_missing_and_slow_networks() -> None:
    cluster = cluster_of(VM)
    missing = Problem("no-such-network", "Network 9 wasn't found in this cluster.")
    assert network_problems(cluster, VM, NODE2, 9) == (missing,)
    change(cluster, cluster.links[NODE1, MIGRATION], bytes_per_second=SLOW_LINK)
    change(cluster, cluster.links[NODE2, MIGRATION], bytes_per_second=GIGABIT / 10)
    text = (
        "The network Migration connects NODE1 and NODE2 at 100 Mbit/s. "
        "At least 1 Gbit/s is recommended for live migration."
    )
    slow = warning("slow-network", text, "Select a faster network if there is one.", subject="Migration")
    assert network_problems(cluster, VM, NODE2, None) == (slow,)
    assert codes(network_problems(cluster, vm_on(NODE2), NODE3, None)) == ["slow-network"]
    assert network_problems(cluster, VM, NODE3, None) == ()
    for network in (CLIENTS, MIGRATION):
        change(cluster, cluster.links[NODE1, network], up=False)
    remedy = "Restore the link, or allow cluster communication on a network."
    for wanted, which in ((None, "No network connects"), (CLIENTS, "The network Clients doesn't connect")):
        found = network_problems(cluster, VM, NODE2, wanted)
        assert found == (Problem("no-network", f"{which} NODE1 and NODE2.", remedy),)
    assert network_problems(cluster, VM, NODE1, None) == ()


def test_hosts_that_refuse_the_preferred_network_are_named() -> None:
    cluster = change_nodes(cluster_of(VM), NODE2, migration_networks=(CLIENTS,))
    text = "no live migrations on Migration, which the cluster prefers, so the network Clients is used."
    remedy = "Select the same networks for live migration in the cluster and on its nodes."
    assert network_problems(cluster, VM, NODE2, None) == (
        warning("hosts-refuse", f"NODE2 accepts {text}", remedy, subject="Clients"),
    )
    assert network_problems(cluster, VM, NODE2, CLIENTS) == ()
    (found,) = network_problems(change_nodes(cluster, NODE1, migration_networks=()), VM, NODE2, None)
    assert found.message == f"NODE1 and NODE2 accept {text}"
    # Without a management network, the first one is used after all.
    change(cluster, cluster.networks[CLIENTS], has_gateway=False)
    assert migration_network(cluster, VM, NODE2).id == MIGRATION
    assert network_problems(cluster, VM, NODE2, None) == ()
    change(cluster, cluster.networks[CLIENTS], has_gateway=True)
    change(cluster, cluster.links[NODE2, CLIENTS], up=False)
    assert migration_network(cluster, VM, NODE2).id == MIGRATION


def test_cables_of_other_nodes_delay_a_migration_unless_its_network_is_chosen() -> None:
    cable, fast = {"role": NetworkRole.CLUSTER_ONLY}, 10 * GIGABIT
    cluster = with_networks(("2 to 3", cable, (0, fast, fast)), ("1 to 2", cable, (fast, fast, 0)))
    change(change(cluster, cluster.sans[0], is_pool=True), MigrationSettings(networks=(0, 1)))
    text = "The migration begins an estimated 12 s late, because the cluster tries the direct networks of other nodes"
    assert network_problems(cluster, VM, NODE2, None) == (
        warning("late-network", f"{text} before 1 to 2.", subject="1 to 2"),
    )
    assert network_problems(cluster, VM, NODE2, 1) == ()


def test_lost_protected_network_only_stops_a_live_migration() -> None:
    vm = replace(VM, adapters=(NetworkAdapter("LAN", "", CLIENTS),))
    cluster = change(cluster_of(vm), Link(NODE2, CLIENTS, up=False))
    words = ("Clients, a protected network of VM00, is down on NODE2.", "Restore the link, or select another node.")
    assert checks.protected_network_problems(cluster, vm, NODE2) == (warning("network-down", *words, subject="VM00"),)
    assert checks.protected_network_problems(cluster, vm, NODE2, is_live=True) == (Problem("network-down", *words),)
    assert checks.protected_network_problems(cluster, vm, NODE3) == ()


def test_both_nodes_need_a_free_place() -> None:
    tasks = (*(task_of(number, LIVE, NODE2, NODE3) for number in range(1, 5)), task_of(0, TaskKind.SAVE, NODE2, NODE2))
    vms = [vm_on(NODE2, number) for number in range(5)]
    cluster = cluster_of(*vms, tasks=tasks[::-1], migration=MigrationSettings(simultaneous=5))
    assert checks.concurrency_problems(cluster, VM, NODE2, may_queue=False) == ()
    change(change_nodes(cluster, NODE3, live_migrations=6), MigrationSettings(simultaneous=4))
    (refused,) = checks.concurrency_problems(cluster, VM, NODE2, may_queue=False)
    (queued,) = checks.concurrency_problems(cluster, VM, NODE2, may_queue=True)
    text = "NODE2 is already involved in 4 live migrations (VM04, VM03, VM02)."
    remedy = "Windows Server 2022 can't start another one. Wait, or add it to the queue."
    assert refused == Problem("node-busy", text, remedy)
    assert queued == warning("will-wait", text, "This migration is queued until the node is free.", subject="VM00")
    assert checks.concurrency_problems(cluster, vms[0], NODE2, may_queue=False) == (refused,)
    _, target = checks.concurrency_problems(cluster, vms[0], NODE3, may_queue=False)
    assert target.message.endswith(
        "). NODE3 is set to 6 simultaneous live migrations, but the cluster's number, 4, overrides that of the hosts."
    )
    assert checks.overridden_limit(change_nodes(cluster, NODE3, live_migrations=4), NODE3) == ""
    (found,) = checks.concurrency_problems(cluster_of(*vms, tasks=tasks[:1]), VM, NODE2, may_queue=False)
    assert found.message == "NODE2 is already involved in a live migration (VM01)."


def test_vms_are_tied_by_their_own_luns_also_through_others() -> None:
    first = replace(VM, disks=(*VM.disks, *on_luns(0, 1, 1)))
    last, middle = vm_on(NODE1, 1, disks=on_luns(2)), vm_on(NODE1, 2, disks=on_luns(1, 2))
    cluster = with_luns(first, last, middle)
    assert [checks.own_luns(cluster, vm) for vm in (VM, first, middle)] == [(), (1,), (1, 2)]
    assert checks.own_luns(cluster, replace(VM, disks=(replace(VM.disks[0], lun=1),))) == ()
    assert (checks.neighbours(cluster, first), checks.neighbours(cluster, VM)) == ((last, middle), ())
    (found,) = checks.alone_problems(cluster, middle)
    assert (
        found.message == "LUN2, LUN3 also contains disks of VM00 and VM01, and only one node can own a LUN at a time."
    )
    assert (found.code, found.remedy[:27]) == ("shared-lun", "Use Quick migration or Move")


def with_companion(**changes: Any) -> tuple[Problem, ...]:
    """Return the problems of moving a VM together with another one, besides the warning that it goes along."""
    vm = replace(VM, disks=on_luns(1))
    cluster = with_luns(vm, vm_on(NODE1, 1, disks=on_luns(1), **changes))
    *found, goes_along = checks.group_problems(cluster, vm, NODE2)
    assert goes_along.code == "goes-along"
    return tuple(found)


def test_vm_on_the_same_lun_must_be_able_to_move_too() -> None:
    assert with_companion(possible_owners=(NODE2,)) == with_companion(state=VmState.SAVED, booted_vendor="AMD") == ()
    assert [found.message for found in with_companion(task=7)] == ["VM01 is busy with another operation."]
    assert codes(with_companion(adapters=(NetworkAdapter("LAN", "", None, switch="Gone"),))) == ["no-switch"]
    unfit = with_companion(vcpus=17, version=12.0, booted_vendor="AMD")
    assert codes(unfit) == ["too-few-processors", "vm-version", "processor-vendor"]
    text = "NODE2 isn't a possible owner of VM01, which has to be moved as well."
    assert with_companion(possible_owners=(NODE1,)) == (
        Problem("not-possible-owner", text, "Change its possible owners, or select another node."),
    )
    text = "VM01, which has to be moved as well, is paused."
    assert with_companion(state=VmState.PAUSED) == (
        Problem("companion-state", text, "Start it, save it or turn it off first."),
    )


def test_vms_on_a_lun_need_their_memory_together() -> None:
    text = "VM00 and the virtual machines on the same LUN need 31 GB of memory, and NODE2 has 30 GB available."
    assert with_companion(gigabytes=26) == with_companion(gigabytes=40, state=VmState.OFF) == ()
    assert with_companion(gigabytes=27) == (
        LackOfMemory(
            "group-memory",
            text,
            "Shut down some of them, or free memory on the node.",
            node=NODE2,
            needed_bytes=31 * GIB,
            free_bytes=30 * GIB,
        ),
    )
    off = vm_on(NODE1, disks=on_luns(1), state=VmState.OFF)
    cluster = with_luns(off, vm_on(NODE1, 1, 30, disks=on_luns(1)))
    assert codes(checks.group_problems(cluster, off, NODE2)) == ["goes-along"]
    assert "NODE2 has 0 B" in checks.group_problems(change(cluster, vm_on(NODE2, 2, 31)), off, NODE2)[0].message


def test_warning_says_which_vms_go_along_and_which_are_saved_for_it() -> None:
    vm = replace(VM, disks=on_luns(1))
    cluster = with_luns(vm)
    assert checks.group_problems(cluster, vm, NODE2) == ()
    change(cluster, vm_on(NODE1, 1, disks=on_luns(1), state=VmState.OFF))
    assert checks.group_problems(cluster, vm, 9) == ()
    remedy = "Use a dedicated LUN for each virtual machine, or a Cluster Shared Volume."
    assert checks.group_problems(cluster, vm, NODE2) == (
        warning("goes-along", "VM01 uses the same LUN and will also be moved.", remedy, subject="VM01"),
    )
    (found,) = checks.group_problems(change(cluster, vm_on(NODE1, 2, disks=on_luns(1))), vm, NODE2)
    assert found.message == (
        "VM01 and VM02 use the same LUN and will also be moved. VM02 will be saved and restored, and unavailable "
        "meanwhile."
    )


@pytest.mark.parametrize(
    ("release", "ignores", "more"), [("2022", True, " -IgnoreAffinityRule"), ("2022", False, ""), (OLD, True, "")]
)
def test_parameters_of_the_target(release: str, ignores: bool, more: str) -> None:
    assert checks.target_parameters(cluster_of(release=release), NODE2, ignores=ignores) == f"-Node 'NODE2'{more}"


def test_ignored_affinity_rule_is_only_a_warning() -> None:
    apart = AffinityRules((AffinityRule("R", AffinityKind.DIFFERENT_NODE, (0, 1)),))
    cluster = cluster_of(VM, vm_on(NODE2, 1), affinity=apart)
    assert codes(checks.running_move_problems(cluster, VM, NODE2, ignores=False)) == ["affinity"]
    assert codes(checks.running_move_problems(cluster, VM, NODE2, ignores=True)) == ["anti-affinity"]
    assert codes(checks.move_target_problems(cluster, VM, NODE1, ignores=True)) == ["same-node"]


def test_running_vm_has_the_problems_of_all_its_parts() -> None:
    web = {"anti_affinity": ("web",)}
    devices = (HostDevice(DeviceKind.ASSIGNED, "Card", is_gpu=False), HostDevice(DeviceKind.PARTITION, "A"))
    vm = replace(VM, devices=devices, booted_vendor="AMD", dvd=DvdImage("C:\\a.iso", NODE1), **web)
    cluster = change_nodes(cluster_of(vm, vm_on(NODE2, 1, 29, **web)), NODE1, gpu_count=1, gpu_name="A")
    change(
        change_nodes(cluster, NODE2, gpu_count=1, gpu_partitions=4, gpu_name="B"), cluster.sans[0], latency_seconds=1
    )
    assert codes(checks.running_move_problems(cluster, vm, NODE2, ignores=False)) == [
        *("assigned-device", "other-gpu", "processor-vendor", "memory", "local-dvd"),
        *("anti-affinity", "slow-storage"),
    ]
    assert checks.not_running_problems(vm_on(NODE1, state=VmState.SAVED), "migrate") == (
        Problem("not-running", "Can't migrate VM00 because it is saved.", "Start it, or use Move."),
    )
