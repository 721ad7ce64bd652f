"""Jobs that each have room alone, but not together or not at their end."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind, NodeDrive
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vm_settings import CheckpointType, Scheduling, StopAction
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.storage import growth
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover_rules.restarts import restarts_after
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.snapshots import ApplySnapshot, TakeSnapshot
from tests.harness.engine.engine_world import NODE1, NODE2, VM, Lab, guest
from tests.harness.engine.storage_labs import OWN, VOLUME1, VOLUME2, busy_guest, storage_record

OTHER = VmId(1)


def record_with(*vms: VirtualMachine, free_gb: int = 100, lun_gb: int = 100, nodes: int = 3) -> ClusterRecord:
    """Return a cluster on 2022 whose volumes each have this much free."""
    record = replace(storage_record(*vms, nodes=nodes), profile=PROFILES["2022"])
    volumes = tuple(replace(one, used_bytes=one.size_bytes - free_gb * GIB) for one in record.volumes)
    luns = tuple(replace(lun, size_bytes=lun_gb * GIB) if lun.id == OWN else lun for lun in record.luns)
    return replace(record, volumes=volumes, luns=luns)


def without_memory_file(vm: VirtualMachine) -> VirtualMachine:
    return replace(vm, automatic=replace(vm.automatic, stop=StopAction.SHUT_DOWN))


def is_refused(cluster: Cluster, request: Request) -> bool:
    return bool(blockers(request.check(cluster)))


def ends_of_moves(lab: Lab) -> list[TaskState]:
    lab.until_quiet()
    return [task.state for task in lab.sink.tasks if task.kind is not TaskKind.ADD_DISKS]


@pytest.mark.parametrize(("lun_gb", "second"), [(24, TaskState.SUCCEEDED), (23, TaskState.FAILED)])
def test_two_moves_to_a_lun_need_room_for_both(lun_gb: int, second: TaskState) -> None:
    """Each VM has a disk of 10 GB and a memory file of 2 GB."""
    lab = Lab(record_with(busy_guest(0), busy_guest(1), lun_gb=lun_gb))
    for vm in (VM, OTHER):
        lab.ask(MoveStorage(vm, lun=OWN))
    assert ends_of_moves(lab) == [TaskState.SUCCEEDED, second]


@pytest.mark.parametrize(("disk_gb", "end"), [(3, TaskState.SUCCEEDED), (4, TaskState.FAILED)])
def test_move_fails_if_the_room_for_its_memory_file_is_taken(disk_gb: int, end: TaskState) -> None:
    lab = Lab(record_with(busy_guest(0), busy_guest(1), free_gb=16))
    lab.ask(MoveStorage(VM, VOLUME2))
    lab.ask(AddDisks(OTHER, (NewDisk(DiskKind.FIXED, "data", disk_gb * GIB, VOLUME2),)))
    assert ends_of_moves(lab) == [end]
    assert lab.vm.disks[0].volume == (VOLUME2 if end is TaskState.SUCCEEDED else VOLUME1)


def test_move_to_another_node_fails_if_its_room_is_taken_while_memory_is_copied() -> None:
    record = record_with(replace(busy_guest(0), highly_available=False))
    lab = Lab(replace(record, node_drives=(NodeDrive(NODE2, "D:\\", 13 * GIB, 13 * GIB),)))
    lab.ask(MoveStorage(VM, to=NODE2, folder="D:\\VMs"))
    lab.until_event("pass-began")
    (drive,) = lab.world.cluster.node_drives.values()
    lab.world.cluster.put(drive.with_more_used(2 * GIB))
    assert ends_of_moves(lab) == [TaskState.FAILED]
    assert (lab.vm.owner, lab.vm.state) == (NODE1, VmState.RUNNING)
    assert lab.world.cluster.node_drives[drive.key].free_bytes == 11 * GIB


@pytest.mark.parametrize(
    ("request_", "lun_gb", "refused"),
    [
        (QuickMigrate(VM, NODE2), 36, False),
        (QuickMigrate(VM, NODE2), 35, True),
        (MoveVm(VM, NODE2), 34, False),
        (MoveVm(VM, NODE2), 33, True),
    ],
)
def test_vms_of_a_lun_need_room_to_be_saved_together(request_: Request, lun_gb: int, refused: bool) -> None:
    vms = (without_memory_file(busy_guest(row, lun=OWN)) for row in range(3))
    assert is_refused(Cluster(record_with(*vms, lun_gb=lun_gb)), request_) == refused


@pytest.mark.parametrize(("free_gb", "saved_count"), [(28, 2), (27, 0)])
def test_vms_only_give_way_if_all_their_states_fit(free_gb: int, saved_count: int) -> None:
    important = replace(without_memory_file(guest(0, NODE2, 24)), priority=Priority.HIGH)
    others = (replace(without_memory_file(guest(row, NODE1, 14)), priority=Priority.LOW) for row in (1, 2))
    record = record_with(important, *others, free_gb=free_gb)
    record = replace(record, vms=tuple(replace(vm, possible_owners=(NODE1, NODE2)) for vm in record.vms))
    lab = Lab(record)
    assert len(restarts_after(lab.world.cluster, (NODE2,)).stopped) == saved_count
    lab.ask(CrashNode(NODE2))
    lab.until(600.0)
    assert lab.codes.count("save-began") == saved_count


@pytest.mark.parametrize(("free_gb", "refused"), [(2, False), (1, True)])
def test_applied_checkpoint_needs_room_for_its_memory(free_gb: int, refused: bool) -> None:
    lab = Lab(record_with(replace(busy_guest(0), checkpoints=CheckpointType.STANDARD), free_gb=10))
    lab.ask(TakeSnapshot(VM))
    lab.until_quiet()
    lab.ask(TurnOffVm(VM))
    volume = lab.world.cluster.volumes[VOLUME1]
    growth.occupy(lab.world, VOLUME1, volume.size_bytes - volume.used_bytes - free_gb * GIB)
    assert is_refused(lab.world.cluster, ApplySnapshot(VM, 1)) == refused


@pytest.mark.parametrize(
    ("request_", "refused"),
    [
        (ResizeVm(VM, memory_bytes=5 * GIB), False),
        (ResizeVm(VM, memory_bytes=6 * GIB), True),
        (ResizeVm(VM, vcpus=4), False),
        (ResizeVm(VM, vcpus=5), True),
    ],
)
def test_resized_vm_needs_the_space_and_the_reserves_to_start(request_: Request, refused: bool) -> None:
    """Its memory file can grow by 3 GB, and another VM has reserved 12 of the 16 processors."""
    whole = Scheduling(reserve_percent=100)
    vms = (replace(busy_guest(0), scheduling=whole), replace(busy_guest(1), vcpus=12, scheduling=whole))
    assert is_refused(Cluster(record_with(*vms, free_gb=3)), request_) == refused
