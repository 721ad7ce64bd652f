"""Storage migration moves a running VM's files, alone or with the VM."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind, San, VirtualDisk
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vm_settings import DeviceKind, DvdImage, HostDevice
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES, Transport
from hvgui.cluster.values.ids import NodeId, SanId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.metrics import migration_progress
from hvgui.requests.core.powershell import TIMED
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.migration.storage_migration import CancelStorageMigration, MoveStorage
from hvgui.requests.network.cluster_networks import CutLink
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.storage.sans import FailLun
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.chaos_labs import violations
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, VM, Lab
from tests.harness.engine.storage_labs import LUN2, SAN, VOLUME1, VOLUME2, busy_guest, storage_record

TODAY = PROFILES["2022"]
TO_2 = MoveStorage(VM, volume=VOLUME2)


def lab(vms: int = 1) -> Lab:
    record = storage_record(*(busy_guest(number) for number in range(vms)))
    volumes = (replace(record.volumes[0], used_bytes=vms * 10 * GIB), *record.volumes[1:])
    return Lab(replace(record, profile=TODAY, volumes=volumes, sans=(San(SAN, "SAN", 125e6),)))


def used(one: Lab) -> tuple[int, int]:
    volumes = one.world.cluster.volumes
    return volumes[VOLUME1].used_bytes // GIB, volumes[VOLUME2].used_bytes // GIB


def test_files_move_at_half_the_speed_of_their_san_while_the_vm_runs() -> None:
    """Every block is read and written once, and here one SAN carries both."""
    one = lab()
    one.ask(TO_2)
    one.until(1.0)
    assert (one.vm.state, used(one)) == (VmState.RUNNING, (10, 10))
    one.until_quiet()
    assert (one.ended().ended_ns or 0) / 1e9 == pytest.approx(2 * 10 * GIB / 125e6, rel=0.01)
    (disk,) = one.vm.disks
    assert (disk.volume, disk.path) == (VOLUME2, "C:\\ClusterStorage\\Volume2\\VM00\\Virtual Hard Disks\\system0.vhd")
    assert used(one) == (0, 12), "its memory file has moved as well"
    assert one.ended().message == "Moving the storage of VM00 to Volume2 succeeded in 2 min 52 s: 10 GB moved"
    assert violations(one.world) == []


def test_third_storage_migration_waits_for_the_first_two() -> None:
    one = lab(3)
    tasks = [one.ask(MoveStorage(VmId(number), volume=VOLUME2)).task for number in range(3)]
    states = [one.world.cluster.tasks[task].state for task in tasks if task is not None]
    assert states == [TaskState.RUNNING, TaskState.RUNNING, TaskState.QUEUED]
    one.until_quiet()
    assert [task.state for task in one.sink.tasks] == 3 * [TaskState.SUCCEEDED]
    assert used(one) == (0, 36)


def test_nodes_share_the_san_that_they_write_to() -> None:
    """Two nodes move VMs off a SAN together, and each gets half of the new SAN's throughput."""
    record = storage_record(busy_guest(0, owner=0), busy_guest(1, owner=1))
    sans = (San(SAN, "OLD", 500e6), San(SanId(1), "NEW", 125e6))
    luns = tuple(replace(lun, san=SanId(1)) if lun.id == LUN2 else lun for lun in record.luns)
    one = Lab(replace(record, profile=TODAY, sans=sans, luns=luns))
    for number in range(2):
        one.ask(MoveStorage(VmId(number), volume=VOLUME2))
    one.until_quiet()
    assert (one.ended().ended_ns or 0) / 1e9 == pytest.approx(2 * 10 * GIB / 125e6, rel=0.01)


def test_snapshots_are_moved_together_with_their_memory() -> None:
    one = lab()
    one.ask(TakeSnapshot(VM))
    one.until_quiet()
    before = sum(used(one))
    one.ask(TO_2)
    one.until_quiet()
    (frozen,) = one.vm.snapshots[0].disks
    assert {frozen.volume, *(disk.volume for disk in one.vm.disks)} == {VOLUME2}
    assert one.vm.disks[0].parent == frozen.path
    assert used(one) == (0, before + 2), "with the memory file, which the lab hadn't counted"


@pytest.mark.parametrize("how", ["cancel", "lose the new place"])
def test_the_vm_keeps_its_files_when_the_move_ends_early(how: str) -> None:
    one = lab()
    task = one.ask(TO_2).task
    assert task is not None
    one.until(20.0)
    one.ask(CancelStorageMigration(task) if how == "cancel" else FailLun(LUN2))
    one.until_free()
    assert (one.vm.state, one.vm.disks[0].volume, used(one)) == (VmState.RUNNING, VOLUME1, (10, 0))
    assert one.ended().state is (TaskState.CANCELLED if how == "cancel" else TaskState.FAILED)


# With the VM


def unclustered_lab(owner: NodeId = NODE1, **settings: object) -> Lab:
    """A VM that isn't clustered, with its files on its node's own disk."""
    path = "D:\\Hyper-V\\VM00\\system0.vhdx"
    disk = VirtualDisk("system0.vhdx", 40 * GIB, DiskKind.DYNAMIC, 10 * GIB, path, local_node=owner)
    vm = replace(busy_guest(0, owner), disks=(disk,), highly_available=False, **settings)  # type: ignore[arg-type]
    return Lab(replace(storage_record(vm), profile=TODAY))


def test_a_vm_moves_with_its_files_to_another_nodes_own_disk() -> None:
    one = unclustered_lab()
    one.ask(MoveStorage(VM, to=NODE2))
    one.until_quiet()
    assert (one.vm.owner, one.vm.state, one.vm.disks[0].local_node) == (NODE2, VmState.RUNNING, NODE2)
    assert (one.ended().kind, one.ended().state) == (TaskKind.LIVE_MIGRATION, TaskState.SUCCEEDED)
    result = one.ended().result
    assert result is not None and result.blackout_seconds < 1.0 < result.duration_seconds
    assert result.sent_bytes > 10 * GIB, "its files went over the network as well"
    assert violations(one.world) == []


def test_files_moving_to_another_node_survive_changes_to_other_storage() -> None:
    """Their destination is that node's local disk, which the source can't access."""
    one = unclustered_lab(NODE2)
    one.ask(MoveStorage(VM, to=NODE1))
    one.until(20.0)
    one.ask(FailLun(LUN2))
    one.until_quiet()
    assert (one.vm.owner, one.ended().state) == (NODE1, TaskState.SUCCEEDED)
    assert "VM00 and its storage to NODE1 over Migration" in one.ended().message


def test_a_vm_that_is_off_moves_with_its_files_and_stays_off() -> None:
    one = unclustered_lab(state=VmState.OFF, assigned_bytes=0)
    one.ask(MoveStorage(VM, to=NODE2))
    one.until_quiet()
    assert (one.vm.owner, one.vm.state, one.vm.disks[0].local_node) == (NODE2, VmState.OFF, NODE2)
    assert [task.kind for task in one.sink.tasks] == [TaskKind.STORAGE_MIGRATION]
    assert "over Migration" in one.ended().message


def test_files_move_to_the_local_disk_of_the_owner_and_back() -> None:
    one = unclustered_lab()
    for request, local in ((TO_2, None), (MoveStorage(VM, to=NODE1), NODE1)):
        one.ask(request)
        one.until_quiet()
        assert (one.vm.owner, one.vm.disks[0].local_node) == (NODE1, local)
    assert [problem.code for problem in MoveStorage(VM, to=NODE1).check(one.world.cluster)] == ["same-place"]


def test_storage_migrations_also_count_on_the_target() -> None:
    """`MaximumStorageMigrations` is set per host."""
    (disk,) = unclustered_lab().vm.disks
    vms = []
    for row in range(3):
        mine = replace(disk, path=f"D:\\VM{row}.vhdx", local_node=NodeId(row % 2))
        vms.append(replace(busy_guest(row, row % 2), disks=(mine,), highly_available=False))
    one = Lab(replace(storage_record(*vms), profile=TODAY))
    for number in range(3):
        one.ask(MoveStorage(VmId(number), to=NODE3))
    assert [task.state for task in one.world.cluster.tasks.values()].count(TaskState.QUEUED) == 1
    one.until_quiet()
    assert {vm.owner for vm in one.world.cluster.vms.values()} == {NODE3}


def test_file_copy_does_not_count_as_a_live_migration_but_the_vm_move_does() -> None:
    """Two storage migrations run at once per node, and one live migration on 2022."""
    (disk,) = unclustered_lab().vm.disks
    vms = [
        replace(busy_guest(row), disks=(replace(disk, path=f"D:\\VM{row}.vhdx"),), highly_available=False)
        for row in range(2)
    ]
    one = Lab(replace(storage_record(*vms, replace(busy_guest(2), disks=())), profile=TODAY))
    for number in range(2):
        one.ask(MoveStorage(VmId(number), to=NODE2))
    assert [problem.code for problem in LiveMigrate(VmId(2), NODE2).check(one.world.cluster)] == []
    at_once = 0
    while one.world.cluster.tasks:
        one.until(one.seconds + 1.0)
        kinds = [task.kind for task in one.world.cluster.running_tasks_on(NODE1)]
        at_once = max(at_once, kinds.count(TaskKind.LIVE_MIGRATION))
    assert at_once == 1
    assert [task.state for task in one.sink.tasks] == 2 * [TaskState.SUCCEEDED]
    assert "live-migrate-queued" in one.codes
    assert violations(one.world) == []


@pytest.mark.parametrize("at", [20.0, 112.0])
def test_a_vm_stays_with_its_files_when_the_target_fails(at: float) -> None:
    one = unclustered_lab()
    one.ask(MoveStorage(VM, to=NODE2))
    one.until(at)
    one.ask(CrashNode(NODE2))
    one.until_free()
    assert (one.vm.owner, one.vm.state, one.vm.disks[0].local_node) == (NODE1, VmState.RUNNING, NODE1)


def test_smb_live_migration_limit_does_not_apply_to_files() -> None:
    """Storage migration counts as virtual machine traffic."""
    took = []
    for share in (0.0, 0.01):
        one = unclustered_lab()
        one.ask(SetMigrationSettings(Transport.SMB, smb_limit_share=share))
        one.ask(MoveStorage(VM, to=NODE2))
        one.until_event("live-migrate-began", 600.0)
        took.append(one.seconds)
    assert took[0] == took[1]


@pytest.mark.parametrize(("name", "told"), [("2022", "Run this on NODE1, or"), ("2025", "Credential Guard blocks")])
def test_commands_include_the_authentication_between_hosts(name: str, told: str) -> None:
    """CredSSP requires a user signed in at the source. 2025 turns on Credential Guard, which breaks it."""
    cluster = Cluster(replace(unclustered_lab().world.cluster.record(), profile=PROFILES[name]))
    assert told in MoveStorage(VM, to=NODE2).statements(cluster)
    assert "#" not in MoveStorage(VM, volume=VOLUME1).statements(cluster).replace(TIMED, "")


def test_cut_link_ends_the_storage_migration() -> None:
    one = unclustered_lab()
    one.ask(MoveStorage(VM, to=NODE2))
    one.until(20.0)
    network = next(iter(one.world.cluster.tasks.values())).network
    assert network is not None
    one.ask(CutLink(NODE1, network))
    assert one.ended().state is TaskState.FAILED


# What prevents it


def test_vm_that_has_space_again_is_told_to_resume_before_moving() -> None:
    cluster = lab().world.cluster.fork()
    cluster.put(replace(cluster.vms[VM], state=VmState.PAUSED_CRITICAL, lacks_room=True))
    assert [one.remedy for one in blockers(TO_2.check(cluster))] == [
        "There is enough space again. Resume the virtual machine."
    ]


def test_conditions_that_prevent_storage_migration() -> None:
    """It is refused before 2012, for pass-through or shared disks, without enough space, and for the
    current location.
    """
    record = lab().world.cluster.record()
    full = replace(record.volumes[1], used_bytes=record.volumes[1].size_bytes - GIB)
    raw = replace(record.vms[0], disks=(replace(record.vms[0].disks[0], kind=DiskKind.PHYSICAL),))
    cases = {
        "no-storage-migration": replace(record, profile=PROFILES["2008 R2 SP1"]),
        "no-room": replace(record, volumes=(record.volumes[0], full)),
        "pass-through": replace(record, vms=(raw,)),
    }
    shared = replace(record.vms[0], id=VmId(1), name="OTHER")
    cases["shared-disk"] = replace(record, vms=(record.vms[0], shared))
    found = {code: [one.code for one in blockers(TO_2.check(Cluster(case)))] for code, case in cases.items()}
    assert found == {code: [code] for code in cases}
    same = blockers(MoveStorage(VM, volume=VOLUME1).check(Cluster(record)))
    assert [one.code for one in same] == ["same-place"]
    assert [one.code for one in blockers(MoveStorage(VM, to=NODE2).check(Cluster(record)))] == ["clustered"]


def test_host_device_or_local_disc_blocks_moving_a_running_vm() -> None:
    """It can't be live migrated, so its files aren't moved either."""
    cases = {
        "assigned-device": unclustered_lab(devices=(HostDevice(DeviceKind.ASSIGNED, "GPU"),)),
        "local-dvd": unclustered_lab(dvd=DvdImage("D:\\setup.iso", NODE1)),
    }
    found = {code: blockers(MoveStorage(VM, to=NODE2).check(one.world.cluster)) for code, one in cases.items()}
    assert {code: [one.code for one in problems] for code, problems in found.items()} == {
        code: [code] for code in cases
    }


@pytest.mark.parametrize("sizes_gib", [(8, 2), (8, 2, 3), (8, 1, 1, 9)])
def test_time_left_counts_on_the_copies_that_end_or_begin_meanwhile(sizes_gib: tuple[int, ...]) -> None:
    moving = lab(len(sizes_gib))
    cluster = moving.world.cluster
    for vm, size_gib in zip(list(cluster.vms.values()), sizes_gib, strict=True):
        cluster.put(replace(vm, disks=(replace(vm.disks[0], file_bytes=size_gib * GIB),)))
        moving.ask(MoveStorage(vm.id, volume=VOLUME2))
    moving.until(1.0)
    running = migration_progress(moving.world)[:2]
    moving.until_quiet()
    end_seconds = {task.id: (task.ended_ns or 0) / 1e9 for task in moving.sink.tasks}
    for progress in running:
        assert progress.seconds_left_high == pytest.approx(end_seconds[progress.task] - 1.0, rel=0.02)
