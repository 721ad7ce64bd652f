"""A size or a path that wasn't read widens a forecast, and neither passes nor refuses a request."""

from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.lab.forecasts.forecast import forecast
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.correct_speed_and_space import CorrectVolumeSize
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.storage.pool import CreateVolume
from hvgui.requests.vms.import_and_clone import CloneVm, RecordExport
from tests.harness.inventories.barely_read import GB, barely_read, barely_read_record

SLOWEST_BYTES_PER_SECOND = 25e6


def _lab(folder: Path, inventory: dict[str, Any] | None = None) -> tuple[Lab, VmId]:
    lab = Lab(barely_read_record(folder, inventory))
    return lab, lab.vms["WEB02"].id


def _copy_of(kind: str, vm: VmId) -> Request:
    if kind == "move":
        return MoveStorage(vm, volume=VolumeId(1))
    return CloneVm(vm, "COPY", "11111111-2222-3333-4444-555555555555", volume=VolumeId(1))


def _codes(lab: Lab, request: Request) -> set[str]:
    return {problem.code for problem in request.check(lab.world.cluster)}


@pytest.mark.parametrize("kind", ["move", "clone"])
@pytest.mark.parametrize("has_checkpoint", [False, True])
def test_copy_of_an_unread_file_may_take_as_long_as_a_full_one(tmp_path: Path, kind: str, has_checkpoint: bool) -> None:
    lab, vm = _lab(tmp_path)
    if has_checkpoint:
        lab.take_snapshot("WEB02", "Before")
    lab.run(minutes=10)
    answer = forecast(lab.world, _copy_of(kind, vm), runs=1)
    assert answer.time_range is not None
    written_bytes = 120 * GB * (2 if kind == "clone" else 1)  # A clone is exported, and then imported.
    assert answer.time_range.high_seconds == pytest.approx(written_bytes / SLOWEST_BYTES_PER_SECOND, rel=0.1)
    assert any("can take up to 120 GB" in problem.message for problem in answer.problems)


@pytest.mark.parametrize("size_gb", [800, 1024, 2048])
def test_unread_volume_is_extended_with_a_warning_and_stays_unread(tmp_path: Path, size_gb: int) -> None:
    inventory = barely_read()
    del inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]["Partition"]
    lab, _ = _lab(tmp_path, inventory)
    cluster = lab.world.cluster
    assert ExtendVolume(VolumeId(1), 0).refusals(cluster)
    assert "never make it smaller" in ExtendVolume(VolumeId(1), size_gb * GB).statements(cluster)
    lab.ask(ExtendVolume(VolumeId(1), size_gb * GB))
    assert any("size of Volume2 wasn't read" in str(warning) for warning in lab.warnings)
    volume = cluster.volumes[VolumeId(1)]
    assert volume.size_bytes == size_gb * GB
    assert source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in


def test_assumed_virtual_size_is_no_upper_bound(tmp_path: Path) -> None:
    inventory = barely_read()
    del inventory["vms"][-1]["HardDrives"][0]["Size"]
    lab, vm = _lab(tmp_path, inventory)
    messages = [problem.message for problem in _copy_of("move", vm).check(lab.world.cluster)]
    assert any(message.endswith("can take more space and time.") for message in messages)


@pytest.mark.parametrize("kind", ["move", "clone"])
@pytest.mark.parametrize("is_size_read", [False, True])
def test_only_a_size_that_was_read_is_refused_for_lack_of_space(tmp_path: Path, kind: str, is_size_read: bool) -> None:
    inventory = barely_read()
    inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]["Partition"]["FreeSpace"] = 25 * GB
    disk = inventory["vms"][-1]["HardDrives"][0]
    disk.update(VhdType="Fixed", Size=60 * GB)
    if not is_size_read:
        del disk["Size"]
    lab, vm = _lab(tmp_path, inventory)
    request = _copy_of(kind, vm)
    codes = _codes(lab, request)
    assert ("no-room" in codes) is is_size_read
    assert ("not-known" in codes) is not is_size_read
    assert forecast(lab.world, request, runs=1).result == ("refused" if is_size_read else "succeeded")


def test_unread_path_is_no_refusal_without_a_shared_volume(tmp_path: Path) -> None:
    inventory = barely_read()
    inventory["sharedVolumes"] = []
    for machine in inventory["vms"]:
        del machine["HardDrives"][0]["Path"]
        del machine["ConfigurationLocation"]
    lab, vm = _lab(tmp_path, inventory)
    assert not lab.world.cluster.volumes
    assert "not-known" in _codes(lab, LiveMigrate(vm, NodeId(0)))
    task = lab.live_migrate("WEB02", "HV1")
    lab.run_until_idle()
    assert task.state == "succeeded"


@pytest.mark.slow
@pytest.mark.parametrize(("has_limit", "duration"), [(True, "up to 90 min"), (False, "unknown time")])
def test_runbook_gives_the_export_of_an_unread_file_time(tmp_path: Path, has_limit: bool, duration: str) -> None:
    inventory = barely_read()
    if not has_limit:
        del inventory["vms"][-1]["HardDrives"][0]["Size"]
    lab, vm = _lab(tmp_path, inventory)
    lab.ask(RecordExport(vm, "/exports"))
    script_path, _ = lab.save_runbook(tmp_path / "steps.ps1")
    script = script_path.read_text(encoding="utf-8-sig")
    assert f"Export WEB02  {duration}" in script
    assert f"{duration} in total" in script


@pytest.mark.parametrize("size_gb", [1_300, 60_000])
def test_assumed_pool_neither_passes_nor_refuses_a_size(tmp_path: Path, size_gb: int) -> None:
    inventory = barely_read()
    inventory["cluster"]["S2DEnabled"] = 1
    lab, _ = _lab(tmp_path, inventory)
    extension = ExtendVolume(VolumeId(0), size_gb * GB)
    for request in (extension, CreateVolume("New", size_gb * GB)):
        assert _codes(lab, request) == {"pool-space-unknown"}
    answer = forecast(lab.world, extension, runs=1)
    assert answer.result == "succeeded"
    assert answer.brief is not None
    assert answer.brief.outcome.startswith("If Storage Spaces Direct has the space")


def test_unread_volume_in_a_pool_is_not_refused_for_its_assumed_size(tmp_path: Path) -> None:
    inventory = barely_read()
    inventory["cluster"]["S2DEnabled"] = 1
    del inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]["Partition"]
    lab, _ = _lab(tmp_path, inventory)
    lab.ask(ExtendVolume(VolumeId(1), 800 * GB))
    assert any("size of Volume2 wasn't read" in str(warning) for warning in lab.warnings)


@pytest.mark.parametrize("unread", [("FreeSpace",), ("FreeSpace", "Size")])
@pytest.mark.parametrize("change", [None, ExtendVolume, CorrectVolumeSize])
def test_unread_use_stays_unknown_whatever_is_known_of_the_size(
    tmp_path: Path, unread: tuple[str, ...], change: type[ExtendVolume | CorrectVolumeSize] | None
) -> None:
    inventory = barely_read()
    for name in unread:
        del inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]["Partition"][name]
    lab, vm = _lab(tmp_path, inventory)
    if change is not None:
        lab.ask(change(VolumeId(1), 3_000 * GB))
    cluster = lab.world.cluster
    assert [
        not source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in for volume in cluster.volumes.values()
    ] == [
        True,
        False,
    ]
    assert "not-read" in _codes(lab, _copy_of("move", vm))
