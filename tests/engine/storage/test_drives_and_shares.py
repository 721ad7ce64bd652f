"""Drives of nodes and shares fill up like volumes, unless their space wasn't read."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab, RefusedError
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import Controller
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, MIB, TIB, nanoseconds
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.requests.migration.storage_migration import CancelStorageMigration
from hvgui.requests.storage.disks import CancelAddDisks
from hvgui.requests.storage.expand_disk import ExpandDisk
from tests.harness.inventories.places_with_space import FOLDERS, NAMES, free_in, inventory_with, lab_from, place_of_app

APP = VmId(0)


def _growing(lab: Lab, bytes_per_second: float, size_bytes: int = 100 * GIB) -> ClusterRecord:
    record = lab.world.cluster.record()
    app, other = record.vms
    load = replace(app.load, disk_growth_bytes_per_second=LoadCurve(level=bytes_per_second))
    app = replace(app, load=load, disks=(replace(app.disks[0], size_bytes=size_bytes), *app.disks[1:]))
    return replace(record, vms=(app, other))


def _titles(lab: Lab, kind: str) -> list[str]:
    return [finding.title for finding in lab.health().findings if finding.key.startswith(f"{kind}:")]


@pytest.mark.slow(but=["drive"])
@pytest.mark.parametrize("place", FOLDERS)
def test_growing_disk_fills_its_place_and_goes_on_once_there_is_room(place: str, tmp_path: Path) -> None:
    lab = Lab(_growing(lab_from(inventory_with(place, 2 * GIB), tmp_path), 10.0 * MIB))
    home = place_of_app(lab)
    warnings = ExpandDisk(APP, (Controller.SCSI, 0, 0), 200 * GIB).check(lab.world.cluster)
    assert any(f"{NAMES[place]} " in problem.message and "% full" in problem.message for problem in warnings)
    lab.run(minutes=5)
    assert lab.world.cluster.vms[APP].lacks_room
    assert free_in(lab, home) == 0
    assert _titles(lab, "volume-full") == [f"{NAMES[place]} is 100 % full"]
    with pytest.raises(RefusedError):
        lab.resume("APP")
    if home.is_local:
        lab.ask("correct-drive-space", node="N1", drive=home.drive, free="500 GB")
    else:
        lab.extend_volume(NAMES[place], "2 TB")
    assert _titles(lab, "left-paused") == ["APP is still paused for lack of space"]
    lab.resume("APP")
    lab.run(minutes=5)
    assert lab.world.cluster.vms[APP].is_running


@pytest.mark.slow
@pytest.mark.parametrize("place", FOLDERS)
def test_unread_place_never_fills_up(place: str, tmp_path: Path) -> None:
    lab = Lab(_growing(lab_from(inventory_with(place, None), tmp_path), 10.0 * GIB, 20 * TIB))
    lab.run(minutes=10)
    app = lab.world.cluster.vms[APP]
    assert app.is_running
    assert app.disks[0].file_bytes > 5 * TIB
    assert not _titles(lab, "volume-full")
    assert "storage-low" not in {event.code for event in lab.events}
    assert inconsistencies(lab.world.cluster.record()) == ()


@pytest.mark.slow
def test_drive_fills_up_without_a_size(tmp_path: Path) -> None:
    content = inventory_with("system drive", None)
    del content["hosts"][0]["Drives"]
    content["hosts"][0]["SystemVolume"] = {"FreeSpace": 11 * GIB}
    lab = Lab(_growing(lab_from(content, tmp_path), 100.0 * MIB))
    assert not _titles(lab, "system-drive-full")
    lab.run(minutes=3)
    assert lab.world.cluster.vms[APP].lacks_room
    assert _titles(lab, "volume-full") == ["C: on N1 is full"]
    assert _titles(lab, "system-drive-full") == ["The system drive of N1 has only 0 B free"]
    lab.turn_off("APP")
    lab.ask("delete-vm", vm="APP", delete_files=True)
    assert not _titles(lab, "system-drive-full")


@pytest.mark.slow
@pytest.mark.parametrize("has_size", [True, False])
@pytest.mark.parametrize("place", ["drive", "share"])
def test_shortcuts_fill_a_place_like_the_rules(place: str, has_size: bool, tmp_path: Path) -> None:
    content = inventory_with(place, 101 * GIB)
    if not has_size:
        (content.get("shares") or content["hosts"][0]["Drives"])[-1]["Size"] = None
    record = _growing(lab_from(content, tmp_path), 1.0 * GIB if place == "share" else 0.1 * GIB, 20 * TIB)
    outcomes = []
    for shortcuts in (True, False):
        world = new_world(record, shortcuts=shortcuts)
        recorder = Recorder()
        run.advance_to(world, nanoseconds(1_200.0), recorder)
        outcomes.append((world.cluster.record(), recorder.events))
    assert outcomes[0] == outcomes[1]
    assert outcomes[0][1]


@pytest.mark.slow
@pytest.mark.parametrize("place", ["drive", "share"])
def test_refs_creates_a_fixed_disk_in_seconds(place: str, tmp_path: Path) -> None:
    seconds = {}
    for file_system in ("NTFS", "ReFS"):
        lab = lab_from(inventory_with(place, 800 * GIB, file_system), tmp_path)
        where = {"node": "N1"} if place == "drive" else {"volume": NAMES[place]}
        began = lab.now_seconds
        lab.ask("add-disks", vm="APP", disks=[{"kind": "fixed", "name": "new", "size": "50 GB", **where}])
        lab.run_until_idle()
        seconds[file_system] = lab.now_seconds - began
    assert seconds["ReFS"] < 5
    assert seconds["NTFS"] > 100


def test_canceled_work_gives_the_space_of_a_drive_back(tmp_path: Path) -> None:
    lab = lab_from(inventory_with("drive", 800 * GIB), tmp_path)
    home = place_of_app(lab)
    lab.ask("add-disks", vm="APP", disks=[{"kind": "fixed", "name": "new", "size": "500 GB", "node": "N1"}])
    lab.ask("move-storage", vm="OTHER", to="N1", folder=FOLDERS["drive"])
    assert free_in(lab, home) < 181 * GIB
    adding, moving = lab.world.cluster.tasks
    lab.ask(CancelAddDisks(adding))
    lab.ask(CancelStorageMigration(moving))
    assert free_in(lab, home) == 800 * GIB
