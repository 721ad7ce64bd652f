"""A guest that writes to its drive: at the speed of the storage, into a file and a volume that grow by as much."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import Controller, DiskKind, VirtualDisk
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, MIB, NANOSECONDS, in_seconds
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Silent
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.checks.storage.storage_checks import CRITICAL_FREE_BYTES
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.guest_disks import DeletePartition, SetDiskOnline
from hvgui.requests.storage.guest_write import CancelWriteInGuest, WriteInGuest
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.engine_world import VM, Lab
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2, busy_guest, storage_record

DRIVE = (Controller.SCSI, 0, 0)
NEIGHBOR = VmId(1)
SAN_BYTES_PER_SECOND = 125e6
WRITE = WriteInGuest(VM, DRIVE, GIB)


def _lab(kind=DiskKind.DYNAMIC, *, release="2025", free_bytes=None, formats=True, iops=0.0) -> Lab:
    """VM has a new drive of 4 GB on Volume2, where the disk of its neighbor can grow too."""
    record = storage_record(busy_guest(0, iops=iops), busy_guest(1, 1, volume=VOLUME2))
    lab = Lab(replace(record, profile=PROFILES[release]))
    lab.ask(AddDisks(VM, (NewDisk(kind, "data", 4 * GIB, volume=VOLUME2, slot=DRIVE),), format=formats))
    lab.until_quiet()
    if free_bytes is not None:
        volume = lab.world.cluster.volumes[VOLUME2]
        lab.world.cluster.put(replace(volume, used_bytes=volume.size_bytes - free_bytes))
    return lab


def _drive(lab: Lab) -> VirtualDisk:
    return lab.world.cluster.vms[VM].disks[-1]


def _sizes(lab: Lab) -> list[int]:
    """The guest's data, the file, and the use of its volume."""
    return [_drive(lab).contents.used_bytes, _drive(lab).file_bytes, lab.world.cluster.volumes[VOLUME2].used_bytes]


def _gains(lab: Lab, before: list[int]) -> list[int]:
    return [now - then for now, then in zip(_sizes(lab), before, strict=True)]


def _run_to_whole_second(lab: Lab, seconds: int) -> None:
    run.advance_to(lab.world, (lab.world.now_ns // NANOSECONDS + seconds) * NANOSECONDS, lab.sink)


@pytest.mark.parametrize(("kind", "file_gain"), [(DiskKind.DYNAMIC, GIB), (DiskKind.FIXED, 0)])
def test_write_takes_as_long_as_the_san_needs_and_only_a_dynamic_file_takes_space(kind, file_gain):
    lab = _lab(kind)
    before = _sizes(lab)
    lab.ask(WRITE)
    lab.until_quiet()
    task = lab.sink.tasks[-1]
    assert task.state is TaskState.SUCCEEDED
    assert in_seconds(task.ended_ns - task.asked_ns) == pytest.approx(GIB / SAN_BYTES_PER_SECOND)
    assert _gains(lab, before) == [GIB, file_gain, file_gain]
    assert not inconsistencies(lab.world.cluster.record())


def test_file_and_volume_follow_each_second_and_the_drive_has_the_traffic():
    lab = _lab()
    before = _sizes(lab)
    began_ns = lab.world.now_ns
    lab.ask(WRITE)
    for _ in range(4):
        _run_to_whole_second(lab, 1)
        written_bytes = SAN_BYTES_PER_SECOND * in_seconds(lab.world.now_ns - began_ns)
        assert _gains(lab, before) == pytest.approx([written_bytes] * 3, abs=2)
        rates = metrics_sample(lab.world).disks.of_guest(VM)
        assert rates[DRIVE] == sum(rates.values()) == pytest.approx(SAN_BYTES_PER_SECOND)


def test_write_shares_the_san_with_another_job():
    lab = _lab()
    lab.ask(AddDisks(NEIGHBOR, (NewDisk(DiskKind.FIXED, "other", 8 * GIB, volume=VOLUME1),)))
    task = lab.ask(WRITE).task
    lab.until_quiet()
    ended = next(ended for ended in lab.sink.tasks if ended.id == task)
    assert in_seconds(ended.ended_ns - ended.asked_ns) == pytest.approx(2 * GIB / SAN_BYTES_PER_SECOND)


def test_drive_with_data_takes_a_share_of_the_usual_load():
    lab = _lab(iops=100.0)
    lab.ask(WRITE)
    lab.until_quiet()
    _run_to_whole_second(lab, 1)
    system, drive = metrics_sample(lab.world).disks.of_guest(VM).values()
    assert drive == system > 0.0


def test_stopped_write_keeps_what_has_arrived():
    lab = _lab()
    before = _sizes(lab)
    task = lab.ask(WRITE).task
    run.advance_to(lab.world, lab.world.now_ns + 2_500_000_000, lab.sink)
    lab.ask(CancelWriteInGuest(task))
    _run_to_whole_second(lab, 10)
    assert lab.sink.tasks[-1].state is TaskState.CANCELLED
    assert _gains(lab, before) == pytest.approx([2.5 * SAN_BYTES_PER_SECOND] * 3, abs=2)


@pytest.mark.parametrize(
    ("release", "left_bytes", "neighbor_state"),
    [("2025", 0, VmState.RUNNING), ("2012 R2", CRITICAL_FREE_BYTES - 1, VmState.PAUSED_CRITICAL)],
)
def test_full_volume_pauses_vms_by_the_rule_of_the_release(release, left_bytes, neighbor_state):
    lab = _lab(release=release, free_bytes=500 * MIB)
    before = _sizes(lab)
    lab.ask(WRITE)
    lab.until_quiet()
    vms = lab.world.cluster.vms
    assert (vms[VM].state, vms[NEIGHBOR].state) == (VmState.PAUSED_CRITICAL, neighbor_state)
    assert _gains(lab, before) == [500 * MIB - left_bytes] * 3
    assert lab.sink.tasks[-1].state is TaskState.FAILED
    assert lab.sink.tasks[-1].message.endswith("because Volume2 is full, which pauses VMs")


@pytest.mark.parametrize("change", [SetDiskOnline(VM, DRIVE, online=False), DeletePartition(VM, DRIVE, 1)])
def test_write_fails_when_the_guest_gives_up_its_volume(change):
    lab = _lab()
    lab.ask(WRITE)
    _run_to_whole_second(lab, 2)
    lab.ask(change)
    before = _sizes(lab)
    lab.until_quiet()
    assert lab.sink.tasks[-1].state is TaskState.FAILED
    assert _sizes(lab) == before


def test_write_behind_a_checkpoint_grows_its_differencing_file():
    lab = _lab()
    lab.ask(TakeSnapshot(VM))
    lab.until_quiet()
    before = _sizes(lab)
    lab.ask(WRITE)
    lab.until_quiet()
    assert _drive(lab).kind is DiskKind.DIFFERENCING
    assert _gains(lab, before) == [GIB] * 3


def test_write_goes_on_the_same_in_a_world_that_was_saved_midway():
    lab = _lab(iops=100.0)
    lab.ask(WRITE)
    run.advance_to(lab.world, lab.world.now_ns + 3_300_000_000, lab.sink)
    reopened = restore(snapshot(lab.world))
    end_ns = lab.world.now_ns + 20 * NANOSECONDS
    for world in (lab.world, reopened):
        run.advance_to(world, end_ns, Silent())
    assert snapshot(reopened) == snapshot(lab.world)


@pytest.mark.parametrize(
    ("earlier", "formats", "write", "code"),
    [
        (TurnOffVm(VM), True, WRITE, "not-running"),
        (WRITE, True, WRITE, "busy"),
        (SetDiskOnline(VM, DRIVE, online=False), True, WRITE, "offline"),
        (None, False, WRITE, "not-formatted"),
        (None, True, replace(WRITE, slot=(Controller.SCSI, 0, 9)), "no-such-disk"),
        (None, True, replace(WRITE, size_bytes=0), "size"),
        (None, True, replace(WRITE, size_bytes=4 * GIB), "size"),
    ],
)
def test_write_is_refused(earlier, formats, write, code):
    lab = _lab(formats=formats)
    if earlier is not None:
        lab.ask(earlier)
    assert [problem.code for problem in write.refusals(lab.world.cluster)] == [code]
