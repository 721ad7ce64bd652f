"""Labs of another engine version without stored moments: their past is calculated again and compared."""

import contextlib
import sqlite3
from pathlib import Path

import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.generation import GENERATION
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder
from hvgui.exchange.files.permissions import Privacy
from hvgui.lab.batch.cluster_source import load_cluster
from hvgui.lab.batch.verification import verify
from hvgui.lab.file import schema
from hvgui.lab.file.branches import PathMoment
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.reading import restore_point_at
from hvgui.lab.file.recalculation import world_at
from hvgui.lab.messages.errors import DamagedLabError
from hvgui.lab.messages.frames import Receipt
from hvgui.lab.running.session import Session
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm
from tests.harness.engine.driven_lab import DrivenLab, opened

WEB = VmId(1)
STATES = (0, 30)
"""The seconds at which the state was saved."""


def _lived(path: Path, record: ClusterRecord, *commands: tuple[int, Request], engine: int = 0) -> Path:
    """Create a 90 s lab with these commands and periodic saved states, as written by an engine of that generation.

    If this engine refuses a command, the other one is assumed to have accepted it with no effect.
    """
    file = LabFile.create(path, name="Before", seed=4, privacy=Privacy.USUAL)
    world, told = new_world(record, seed=4), Recorder()
    todo = sorted([*((second, None) for second in STATES), *commands], key=lambda one: one[0])
    for second, request in todo:
        run.advance_to(world, second * NANOSECONDS, told)
        if request is None:
            file.add_saved_state(world.now_ns, saved_world.snapshot(world))
        else:
            file.add_command(world.now_ns, request, request.title(world.cluster))
            if not [one for one in request.check(world.cluster) if one.severity.value == "blocker"]:
                run.apply(world, request, told)
    run.advance_to(world, 90 * NANOSECONDS, told)
    file.add_events([event for event in told.events if event.code != "request-refused"])
    file.reach(world.now_ns)
    file.commit()
    file.close()
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute("UPDATE lab SET value = ? WHERE key = 'engine'", (str(engine),))
    return path


def _looked_at(lab: DrivenLab, seconds: float) -> tuple[float, VmState]:
    """Return the displayed time and the VM's state."""
    lab.answer(lab.session.look_at(round(seconds * NANOSECONDS)))
    return lab.shown.time_ns / NANOSECONDS, next(vm.state for vm in lab.shown.record.vms if vm.id == WEB)


def test_replay_before_the_first_command_is_marked_too(tmp_path: Path, record: ClusterRecord) -> None:
    path = _lived(tmp_path / "old.hvlab", record, engine=GENERATION - 1)
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        for _ in ("as it was left", "after this engine has continued it"):
            point = restore_point_at(connection, PathMoment(1, 0, 20 * NANOSECONDS))
            assert world_at(point, path)[1].startswith("This moment was calculated anew")
            schema.record_engine_version(connection)


@pytest.mark.slow
def test_lab_of_another_engine_shows_a_notice_and_every_moment(tmp_path: Path, record: ClusterRecord) -> None:
    path = _lived(tmp_path / "old.hvlab", record, (10, PauseVm(WEB)), (40, ResumeVm(WEB)))
    lab = opened(path)
    assert lab.session.notice.startswith("This lab was last used with another version of hvgui, up to 00:01:30.0.")
    assert lab.session.opening().time_ns == 90 * NANOSECONDS
    assert lab.timeline.older_until_ns == 30 * NANOSECONDS
    assert _looked_at(lab, 20) == (20.0, VmState.PAUSED)
    assert _looked_at(lab, 50) == (50.0, VmState.RUNNING)
    assert _looked_at(lab, 30) == (30.0, VmState.PAUSED)
    assert lab.answer(lab.session.go_on_from_here("again")).accepted
    assert lab.ask(ResumeVm(WEB)).accepted
    assert lab.answer(lab.session.undo()).accepted, "what this engine has done is undone as ever"
    lab.session.close()
    assert verify(path).agrees
    assert verify(path).other_engine


@pytest.mark.slow
def test_old_and_new_commands_can_be_undone(tmp_path: Path, record: ClusterRecord) -> None:
    path = _lived(tmp_path / "old.hvlab", record, (10, PauseVm(WEB)), (40, ResumeVm(WEB)))
    lab = opened(path)
    assert [problem.code for problem in lab.answer(lab.session.undo()).problems] == ["calculated-anew"]
    assert lab.answer(lab.session.redo()) == Receipt(True)
    assert lab.ask(PauseVm(WEB)).accepted
    assert lab.answer(lab.session.undo()).accepted
    lab.session.close()
    again = opened(path)
    assert again.session.notice == "", "it is this engine's now"
    assert again.session.opening().time_ns == 90 * NANOSECONDS
    assert _looked_at(again, 70) == (70.0, VmState.RUNNING)
    again.session.close()
    found = verify(path)
    assert (found.agrees, found.other_engine) == (True, True), found.difference


@pytest.mark.slow
def test_command_that_is_refused_today_is_left_out_and_named(tmp_path: Path, record: ClusterRecord) -> None:
    """The other engine accepted a command that this one refuses, and was killed before it saved another state."""
    path = _lived(tmp_path / "old.hvlab", record, (10, PauseVm(WEB)), (40, PauseVm(WEB)), (50, ResumeVm(WEB)))
    lab = opened(path)
    assert lab.session.notice.endswith('from 00:00:40.0 on. It leaves out "Pause WEB01", which this version refuses.')
    assert lab.session.opening().time_ns == 90 * NANOSECONDS
    assert _looked_at(lab, 50) == (50.0, VmState.RUNNING)
    assert "calculated anew" in lab.answer(lab.session.compare(1, 1, a_ns=45 * NANOSECONDS)).calculated_anew[0]
    lab.session.close()
    assert verify(path).agrees


def test_commands_that_cannot_be_replayed_stay_on_their_branch(
    tmp_path: Path, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = _lived(tmp_path / "old.hvlab", record, (10, PauseVm(WEB)), (40, ResumeVm(WEB)), (50, PauseVm(WEB)))
    with monkeypatch.context() as broken:
        broken.setattr(run, "apply", lambda *_: 1 / 0)
        lab = opened(path)
    assert "The last 2 commands" in lab.session.notice
    assert lab.session.opening().time_ns == 30 * NANOSECONDS
    timeline = lab.timeline
    assert [branch.name for branch in timeline.branches] == ["main", "from 00:00:30.0"]
    assert timeline.branch == 2
    assert lab.ask(ResumeVm(WEB)).accepted
    assert lab.answer(lab.session.switch_to(1)).accepted
    lab.session.close()
    assert verify(path).agrees


def test_read_only_lab_shows_its_last_moment(tmp_path: Path, record: ClusterRecord) -> None:
    path = _lived(tmp_path / "old.hvlab", record, (10, PauseVm(WEB)), (40, PauseVm(WEB)))
    before = path.read_bytes()
    present = load_cluster(str(path))
    assert present.time_ns == 90 * NANOSECONDS
    assert present.cluster.vms[WEB].state is VmState.PAUSED
    assert path.read_bytes() == before


def test_same_lab_counts_as_damaged_with_the_current_engine(tmp_path: Path, record: ClusterRecord) -> None:
    path = _lived(tmp_path / "own.hvlab", record, (10, PauseVm(WEB)), (40, PauseVm(WEB)), engine=GENERATION)
    with pytest.raises(DamagedLabError, match="can't have been accepted"):
        Session.open(path)
    whole = _lived(tmp_path / "whole.hvlab", record, (10, PauseVm(WEB)), engine=GENERATION)
    lab = opened(whole)
    assert lab.session.notice == ""
    assert _looked_at(lab, 20) == (20.0, VmState.PAUSED)
    lab.answer(lab.session.return_to_present())
    assert lab.answer(lab.session.undo()).accepted
    lab.session.close()
    assert not verify(whole).other_engine


def test_reading_does_not_modify_the_lab(tmp_path: Path, record: ClusterRecord) -> None:
    path = _lived(tmp_path / "old.hvlab", record, (10, PauseVm(WEB)))
    before = path.read_bytes()
    assert verify(path).agrees
    assert verify(path).other_engine
    assert path.read_bytes() == before
