"""Forecasts of snapshot requests: space written and freed, when merging begins, and how long it takes."""

import pytest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB
from hvgui.engine.saving import saved_world
from hvgui.lab.forecasts.forecast import forecast, forecast_of
from hvgui.lab.forecasts.reduced_world import reduced_state
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.lifecycle import SaveVm, StartVm, TurnOffVm
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RenameSnapshot, RevertVm, TakeSnapshot
from tests.harness.engine.engine_world import STATE_BYTES
from tests.harness.engine.snapshot_labs import R2, TODAY, VM, limit_free_space, machine, snapshot_lab, take_snapshot
from tests.harness.engine.storage_labs import VOLUME1, busy_guest


def test_forecast_for_a_snapshot_of_a_running_vm() -> None:
    lab = snapshot_lab(state=VmState.RUNNING)
    limit_free_space(lab, 10 * GIB)
    found = forecast_of(reduced_state(lab.world, TakeSnapshot(VM)), TakeSnapshot(VM))
    assert found.snapshots is not None
    assert (found.snapshots.written_bytes, found.snapshots.free_bytes) == (2 * GIB, 8 * GIB)
    assert found.duration_seconds is not None
    assert found.duration_seconds.middle == pytest.approx(STATE_BYTES / 125e6, abs=1.1)
    assert "2 GB of memory will be saved. Volume1 will have 8 GB of free space." in found.message


def test_reverting_frees_later_changes() -> None:
    lab = snapshot_lab(busy_guest(growth=20e6), state=VmState.RUNNING)
    one = take_snapshot(lab)
    lab.run(300)
    grown = machine(lab).disks[0].file_bytes
    for request in (ApplySnapshot(VM, one), RevertVm(VM)):
        found = forecast(lab.world, request)
        assert found.snapshots is not None
        assert found.snapshots.freed_bytes == grown
        assert found.message.startswith("Will take effect immediately.")
    first = forecast(lab.world, ApplySnapshot(VM, one, takes_first=True))
    assert first.snapshots is not None
    assert (first.snapshots.written_bytes, first.snapshots.freed_bytes) == (2 * GIB, 0)


@pytest.mark.parametrize("state", [VmState.OFF, VmState.RUNNING])
def test_disk_that_the_snapshot_lacks_is_kept_and_frees_nothing(state: VmState) -> None:
    lab = snapshot_lab(profile=TODAY, state=state)
    request = ApplySnapshot(VM, take_snapshot(lab))
    lab.ask(AddDisks(VM, (NewDisk(DiskKind.FIXED, "data", 4 * GIB, volume=VOLUME1),)))
    lab.run(300)
    seen = forecast_of(reduced_state(lab.world, request), request).snapshots
    lab.ask(request)
    assert lab.world.cluster.detached_disks
    volume = lab.world.cluster.volumes[VOLUME1]
    assert seen is not None
    assert seen.freed_bytes < GIB
    assert seen.free_bytes == volume.size_bytes - volume.used_bytes


@pytest.mark.parametrize("profile", [R2, TODAY])
def test_deleting_says_when_files_are_merged_and_how_long_that_takes(profile: object) -> None:
    lab = snapshot_lab(busy_guest(growth=20e6, iops=200.0), profile, VmState.RUNNING)  # type: ignore[arg-type]
    one = take_snapshot(lab)
    lab.run(300)
    upper = machine(lab).disks[0]
    before = saved_world.snapshot(lab.world)
    found = forecast(lab.world, DeleteSnapshot(VM, one))
    assert saved_world.snapshot(lab.world) == before, "the world is left as it was"
    seen = found.snapshots
    assert seen is not None
    assert seen.freed_bytes == 2 * GIB, "its memory goes at once"
    assert seen.merge_bytes == upper.file_bytes
    assert seen.merge_freed_bytes == pytest.approx(upper.rewritten_bytes, rel=0.01)
    assert seen.merge_seconds == pytest.approx(upper.file_bytes / 125e6, rel=0.1)
    waits = "The files can only be merged while" in seen.merge_waits
    assert waits == (profile is R2)
    assert ("Its files will be merged later" in found.message) == waits


def test_forecast_for_a_saved_vm_and_without_space() -> None:
    lab = snapshot_lab(busy_guest(growth=20e6), state=VmState.RUNNING)
    one = take_snapshot(lab)
    lab.run(300)
    lab.ask(SaveVm(VM))
    lab.until_quiet()
    seen = forecast(lab.world, DeleteSnapshot(VM, one)).snapshots
    assert seen is not None
    assert seen.merge_seconds is not None
    # Its own memory (2 GB) is freed by deleting it: the merge needs more than that.
    limit_free_space(lab, 0)
    seen = forecast(lab.world, DeleteSnapshot(VM, one)).snapshots
    assert seen is not None
    assert seen.merge_seconds is None


def test_other_requests_have_no_snapshot_forecast() -> None:
    lab = snapshot_lab()
    one = take_snapshot(lab)
    assert forecast(lab.world, RenameSnapshot(VM, one, "x")).snapshots is None
    assert forecast(lab.world, ApplySnapshot(VM, 77)).snapshots is None


@pytest.mark.parametrize("profile", [R2, TODAY], ids=["2008 R2", "today"])
@pytest.mark.parametrize("was_off", [False, True])
def test_free_space_after_reverting_is_as_forecast(profile: object, was_off: bool) -> None:
    lab = snapshot_lab(busy_guest(), profile, VmState.RUNNING)  # type: ignore[arg-type]
    if was_off:
        lab.ask(TurnOffVm(VM))
    take_snapshot(lab)
    if was_off:
        lab.ask(StartVm(VM))
        lab.until_quiet()
    seen = forecast(lab.world, RevertVm(VM)).snapshots
    assert seen is not None
    lab.ask(RevertVm(VM))
    volume = lab.world.cluster.volumes[VOLUME1]
    assert seen.free_bytes == pytest.approx(volume.size_bytes - volume.used_bytes, abs=GIB / 100)
