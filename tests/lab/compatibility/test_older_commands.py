"""The commands of an older lab are fitted into the replay, and none is dropped without a word."""

import contextlib
import shutil
import sqlite3
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab, cli
from hvgui.cluster.records.events import Event
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder
from hvgui.exchange.files.permissions import Privacy
from hvgui.lab.batch.runbook import runbook_of
from hvgui.lab.file.lab_file import LabFile
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm, ShutDownVm, StartVm
from hvgui.requests.vms.settings import SetNotes
from tests.harness.engine.driven_lab import driven

MOVED_AND_ATTACHED = Path(__file__).resolve().parents[2] / "data" / "moved-and-attached-0.14.hvlab"


def lab_of_faster_version(path: Path, *requests: Request) -> Path:
    """Save a lab in which each request has waited for the one before, and all work took half of today's time."""
    world = Lab.new(nodes=2, vms=4, platform="2022").world
    file = LabFile.create(path, name="Before", seed=4, privacy=Privacy.USUAL)
    file.add_saved_state(0, saved_world.snapshot(world))
    recorder = Recorder()
    for request in requests:
        file.add_command(world.now_ns // 2, request, request.title(world.cluster))
        if not request.refusals(world.cluster):
            run.apply(world, request, recorder)
        run.advance_to(world, world.now_ns + NANOSECONDS, recorder)
        while not run.is_quiet(world):
            run.advance_to(world, world.now_ns + NANOSECONDS, recorder)
    events: list[Event] = [replace(event, time_ns=event.time_ns // 2) for event in recorder.events]
    file.add_events(events)
    file.reach(world.now_ns // 2)
    file.commit()
    file.close()
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute("UPDATE lab SET value = '0' WHERE key = 'engine'")
    return path


def test_path_from_before_the_disk_subfolder_is_translated() -> None:
    runbook = runbook_of(MOVED_AND_ATTACHED)
    assert (len(runbook.steps), runbook.early_end) == (6, "")
    assert "Virtual Hard Disks\\Data.vhdx" in "".join(runbook.steps[3].run)


@pytest.mark.slow
def test_undo_keeps_the_disk_that_was_attached_by_its_old_path(tmp_path: Path) -> None:
    with driven(Path(shutil.copy(MOVED_AND_ATTACHED, tmp_path))) as lab:
        assert lab.answer(lab.session.undo()).accepted
        disks = next(vm.disks for vm in lab.shown.record.vms if vm.name == "APP0001")
    assert "Data.vhdx" in [disk.name for disk in disks]


@pytest.mark.parametrize(
    "requests",
    [
        pytest.param((ShutDownVm(0), StartVm(0)), id="refused while the VM is busy"),
        pytest.param((DrainNode(0), ResumeNode(0)), id="would end the work before it"),
        pytest.param((SetNotes(0, "x"), MoveStorage(0, 1)), id="the last work ends later"),
    ],
)
def test_command_waits_for_the_work_before_it(requests: tuple[Request, ...], tmp_path: Path) -> None:
    runbook = runbook_of(lab_of_faster_version(tmp_path / "old.hvlab", *requests))
    assert len(runbook.steps) == 2, runbook.left_out


@pytest.mark.parametrize("accepted_before", [(), (SetNotes(0, "x"),)])
def test_runbook_command_fails_if_a_command_stays_refused(accepted_before, tmp_path: Path, capsys) -> None:
    path = lab_of_faster_version(tmp_path / "old.hvlab", *accepted_before, ResumeVm(0), PauseVm(1))
    assert cli.main(["runbook", str(path), "--json"]) == 1
    assert "Resume WEB0001 can't be replayed" in capsys.readouterr().err


@pytest.mark.slow
def test_undo_that_would_drop_another_command_changes_nothing(tmp_path: Path) -> None:
    with driven(lab_of_faster_version(tmp_path / "old.hvlab", ResumeVm(0), PauseVm(1))) as lab:
        state, title = lab.state(), lab.timeline.undo_title
        receipt = lab.answer(lab.session.undo())
        assert (receipt.accepted, receipt.problems[0].code) == (False, "undo-drops-command")
        assert (lab.state(), lab.timeline.undo_title, lab.timeline.redo_title) == (state, title, None)
