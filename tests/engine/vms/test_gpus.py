"""GPUs that are assigned to VMs whole (Discrete Device Assignment) or in partitions, and how that affects migration.

Sources: "Plan for deploying devices using Discrete Device Assignment", "Use GPUs with Discrete Device Assignment in
clustered VMs" and "GPU partitioning" in Microsoft's Hyper-V documentation.
"""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.failover import AffinityKind
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import DeviceKind, HostDevice, MemorySettings, StopAction
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.affinity import AddAffinityRule
from hvgui.requests.failover_rules.placement import place
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.gpus import AssignDevice, SetGpus
from hvgui.requests.vms.lifecycle import SaveVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.settings import SetAutomaticActions
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, VM, Lab, guest, lab_record

OTHER = VmId(1)
WHOLE, PART = DeviceKind.ASSIGNED, DeviceKind.PARTITION


def with_gpu(number: int, kind: DeviceKind = WHOLE, owner: int = 0, state: VmState = VmState.RUNNING) -> VirtualMachine:
    return replace(guest(number, owner=owner, state=state), devices=(HostDevice(kind, "GPU"),))


def lab(*vms: VirtualMachine, gpus: tuple[int, ...] = (), partitions: int = 0, profile: str = "2025") -> Lab:
    """Three nodes with these numbers of GPUs. None means unknown."""
    record = lab_record(*vms, nodes=3, profile=PROFILES[profile])
    counts = (*gpus, 0, 0, 0)
    nodes = (
        replace(node, gpu_count=count, gpu_name="NVIDIA A2" if count else "", gpu_partitions=partitions if count else 0)
        for node, count in zip(record.nodes, counts, strict=False)
    )
    return Lab(replace(record, nodes=tuple(nodes)))


def why_not(one: Lab, request: Request) -> list[str]:
    return [problem.code for problem in blockers(request.check(one.world.cluster))]


def owner(one: Lab, vm: VmId = VM) -> NodeId:
    return one.world.cluster.vms[vm].owner


@pytest.mark.parametrize(
    ("profile", "kind", "code"),
    [
        ("2012 R2", WHOLE, "no-devices"),
        ("2016", WHOLE, "clustered"),
        ("2019", WHOLE, "clustered"),
        ("2022", WHOLE, "clustered"),
        ("2025", WHOLE, None),
        ("2022", PART, "no-devices"),
        ("2025", PART, None),
    ],
)
def test_releases_that_support_gpus_for_clustered_vms(profile: str, kind: DeviceKind, code: str | None) -> None:
    one = lab(guest(0, state=VmState.OFF), profile=profile)
    assert why_not(one, AssignDevice(VM, "GPU", kind)) == ([code] if code else [])


def test_nonclustered_vm_can_have_a_gpu_from_2016_on() -> None:
    one = lab(replace(guest(0, state=VmState.OFF), highly_available=False), profile="2016")
    assert why_not(one, AssignDevice(VM)) == []


def test_a_vm_has_one_gpu_partition_and_needs_configuration_version_12() -> None:
    off = with_gpu(0, PART, state=VmState.OFF)
    assert why_not(lab(off), AssignDevice(VM, "GPU", PART)) == ["too-many-partitions"]
    old = replace(guest(0, state=VmState.OFF), version=10.0)
    assert why_not(lab(old), AssignDevice(VM, "GPU", PART)) == ["vm-version"]


def test_a_vm_with_a_whole_gpu_is_not_saved_and_has_fixed_memory() -> None:
    """DDA: no save and restore, no live migration, no Dynamic Memory."""
    one = lab(guest(0, state=VmState.OFF))
    one.ask(AssignDevice(VM))
    assert one.vm.automatic.stop is StopAction.TURN_OFF
    dynamic = SetMemory(VM, MemorySettings(2 * GIB, maximum_bytes=4 * GIB, dynamic=True))
    assert why_not(one, dynamic) == ["assigned-device"]
    one.ask(StartVm(VM))
    one.until_quiet()
    for request in (SaveVm(VM), LiveMigrate(VM, NODE2), QuickMigrate(VM, NODE2)):
        assert why_not(one, request) == ["assigned-device"]
    alone = lab(replace(with_gpu(0), highly_available=False))
    assert why_not(alone, SetAutomaticActions(VM)) == ["assigned-device"]


@pytest.mark.parametrize("drain", [DrainNode(NODE1), StopClusterService(NODE1)])
def test_a_drain_restarts_a_vm_on_a_node_with_a_free_gpu(drain: Request) -> None:
    one = lab(with_gpu(0), with_gpu(1, owner=1), gpus=(1, 1, 1))
    assert [problem.code for problem in drain.check(one.world.cluster)] == ["restarted-by-drain"]
    one.ask(drain)
    one.until_quiet()
    assert (owner(one), one.vm.state, one.ended().kind) == (NODE3, VmState.RUNNING, TaskKind.MOVE)


def test_a_vm_stays_when_no_other_node_has_a_free_gpu() -> None:
    one = lab(with_gpu(0), with_gpu(1, owner=1), gpus=(1, 1))
    assert why_not(one, MoveVm(VM, NODE2)) == ["no-gpu"]
    (problem,) = DrainNode(NODE1).check(one.world.cluster)
    assert "because NODE2 and NODE3 don't have a free GPU" in problem.message
    one.ask(DrainNode(NODE1))
    one.until_quiet()
    assert (owner(one), one.world.cluster.nodes[NODE1].drain) == (NODE1, DrainState.FAILED)


def test_after_a_crash_vms_start_where_gpus_are_free_and_others_wait() -> None:
    one = lab(with_gpu(0), with_gpu(1), gpus=(2, 0, 1))
    one.ask(CrashNode(NODE1))
    one.until_quiet()
    states = {vm.state for vm in one.world.cluster.vms.values()}
    waiting = next(vm for vm in one.world.cluster.vms.values() if vm.state is not VmState.RUNNING)
    assert len(states) == 2
    assert "NODE3 (no GPU available)" in place(one.world.cluster, (waiting,)).why
    one.ask(SetGpus(NODE2, name="NVIDIA A2"))
    one.until_quiet()
    assert {owner(one), owner(one, OTHER)} == {NODE2, NODE3}


def test_vms_that_start_together_each_need_a_gpu() -> None:
    one = lab(with_gpu(0), with_gpu(1), gpus=(2, 1, 2))
    one.ask(AddAffinityRule("Together", AffinityKind.SAME_NODE, (VM, OTHER)))
    one.ask(CrashNode(NODE1))
    one.until(600.0)
    assert (owner(one), owner(one, OTHER)) == (NODE3, NODE3)


def test_a_vm_with_a_whole_gpu_is_shut_down_while_its_node_restarts() -> None:
    """Hyper-V can't save it, whatever its automatic stop action says."""
    one = lab(replace(with_gpu(0), highly_available=False), profile="2022")
    one.ask(PatchNodes((NODE1,), offline_seconds=10.0))
    one.until_quiet()
    assert "shut-down-succeeded" in one.codes
    assert "vm-lost" not in one.codes
    assert one.vm.state is VmState.RUNNING


def test_a_vm_that_is_not_clustered_waits_for_a_gpu_of_its_node() -> None:
    vms = (replace(with_gpu(number), highly_available=False) for number in range(2))
    one = lab(*vms, gpus=(1,))
    one.ask(CrashNode(NODE1))
    one.ask(PowerOnNode(NODE1))
    one.until(600.0)
    assert [vm.state for vm in one.world.cluster.vms.values()] == [VmState.RUNNING, VmState.CRITICAL]
    assert one.world.cluster.vms[OTHER].pending == "VM01 can't start on NODE1 (no GPU available)."


def test_gpu_partition_live_migrates_only_to_a_node_with_the_same_gpus() -> None:
    one = lab(with_gpu(0, PART), gpus=(1, 1, 1), partitions=4)
    assert why_not(one, LiveMigrate(VM, NODE2)) == []
    one.ask(SetGpus(NODE2, name="NVIDIA L4", partitions=4))
    assert why_not(one, LiveMigrate(VM, NODE2)) == ["other-gpu"]
    one.ask(SetGpus(NODE3, count=0))
    one.ask(DrainNode(NODE1))
    one.until_quiet()
    assert (owner(one), one.ended().kind) == (NODE2, TaskKind.MOVE), "it restarts with a partition of the other GPU"


def test_gpus_host_as_many_vms_as_they_have_partitions() -> None:
    vms = [with_gpu(number, PART, state=VmState.OFF) for number in range(3)]
    one = lab(*vms, gpus=(1,), partitions=2)
    for number in range(2):
        one.ask(StartVm(VmId(number)))
    assert why_not(one, StartVm(VmId(2))) == ["no-gpu"]
    assert why_not(one, SetGpus(NODE1, partitions=4)) == ["gpu-in-use"]


@pytest.mark.parametrize(
    ("profile", "request_", "code"),
    [
        ("2012 R2", SetGpus(NODE1), "no-devices"),
        ("2022", SetGpus(NODE1, partitions=4), "no-devices"),
        ("2025", SetGpus(NODE1, count=65), "count"),
        ("2025", SetGpus(NODE1, partitions=65), "partitions"),
        ("2025", SetGpus(NODE1, name=" "), "name"),
    ],
)
def test_invalid_node_gpus_are_refused(profile: str, request_: SetGpus, code: str) -> None:
    assert why_not(lab(guest(0, state=VmState.OFF), profile=profile), request_) == [code]
