"""A virtual machine is created immediately or after its disk has been written, and is started if requested."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.ids import NetworkId, NodeId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.requests.core.problems import blockers
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import CancelImport
from tests.harness.engine.engine_world import guest, lab_record
from tests.harness.engine.memory_labs import MemoryLab

NODE1, NODE2 = NodeId(0), NodeId(1)
WISH = NewVm(name="WEB09", guid="00000000-0000-4000-8000-00000000c0de", node=NODE1, volume=VolumeId(0))


def lab(**profile: object) -> MemoryLab:
    return MemoryLab(lab_record(guest(0), **profile))


def named(one: MemoryLab, name: str = "WEB09"):
    return next((vm for vm in one.world.cluster.vms.values() if vm.name == name), None)


def test_vm_with_a_dynamic_disk_is_created_immediately() -> None:
    one = lab()
    one.ask(WISH)
    vm = named(one)
    assert vm is not None
    assert (vm.state, vm.owner, vm.highly_available, vm.task) == (VmState.OFF, NODE1, True, None)
    assert vm.disks[0].size_bytes == 60 * GIB
    assert vm.disks[0].file_bytes < GIB
    assert vm.adapters[0].mac
    assert inconsistencies(one.world.cluster.record()) == ()


def test_fixed_disk_is_written_first_and_canceling_leaves_nothing() -> None:
    one = lab()
    before = one.world.cluster.volumes[VolumeId(0)].used_bytes
    task = one.ask(replace(WISH, is_fixed=True, size_bytes=10 * GIB)).task
    vm = named(one)
    assert vm is not None
    assert vm.task == task
    one.run(5)
    one.ask(CancelImport(task))
    assert named(one) is None
    assert one.world.cluster.volumes[VolumeId(0)].used_bytes == before


def test_vm_is_started_after_creation() -> None:
    one = lab()
    one.ask(replace(WISH, is_fixed=True, size_bytes=GIB, then_start=True))
    one.run(300)
    vm = named(one)
    assert vm is not None
    assert vm.state is VmState.RUNNING


def test_node_failure_during_creation_leaves_no_vm() -> None:
    one = lab()
    one.ask(replace(WISH, is_fixed=True, size_bytes=100 * GIB))
    one.run(5)
    one.ask(CrashNode(NODE1))
    assert named(one) is None


@pytest.mark.parametrize(
    ("change", "code"),
    [
        ({"name": "VM00"}, "name-taken"),
        ({"name": "a/b"}, "name"),
        ({"node": NodeId(9)}, "no-such-node"),
        ({"memory_bytes": 1}, "memory"),
        ({"vcpus": 0}, "processors"),
        ({"vcpus": 500}, "impossible"),
        ({"generation": 2}, "generation"),
        ({"generation": 3}, "generation"),
        ({"size_bytes": 5}, "disk-size"),
        ({"volume": VolumeId(7)}, "no-home"),
        ({"network": NetworkId(70)}, "no-network"),
        ({"memory_bytes": 60 * GIB, "then_start": True}, "memory"),
    ],
)
def test_invalid_requests_are_refused(change: dict[str, object], code: str) -> None:
    cluster = Cluster(lab_record(guest(0), profile=PROFILES["2008 R2 SP1"]))
    assert [problem.code for problem in blockers(replace(WISH, **change).check(cluster))][:1] == [code]


def test_local_disk_keeps_the_vm_out_of_the_cluster() -> None:
    one = lab()
    one.ask(replace(WISH, volume=None))
    vm = named(one)
    assert vm is not None
    assert not vm.highly_available
    assert "Add-ClusterVirtualMachineRole" not in replace(WISH, volume=None).statements(one.world.cluster)


def test_generation_2_boots_from_scsi_where_supported() -> None:
    one = lab(profile=PROFILES["2022"])
    one.ask(replace(WISH, generation=2, system="Windows Server 2022"))
    vm = named(one)
    assert vm is not None
    assert (vm.generation, vm.disks[0].controller.value) == (2, "SCSI")
    assert vm.disks[0].name == "WEB09.vhdx"
