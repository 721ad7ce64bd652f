"""Every command of a lab can be gone to and branched from, whichever generation of the engine simulated it."""

import contextlib
import shutil
import sqlite3
from collections import Counter
from pathlib import Path
from typing import Any

import pytest

from hvgui import cli
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.generation import GENERATION
from hvgui.engine.state.agenda import Agenda
from hvgui.lab.batch.verification import verify
from hvgui.lab.file import schema
from hvgui.lab.file.branches import PathMoment
from hvgui.lab.file.reading import open_for_reading, read_lab, restore_point_at
from hvgui.lab.file.recalculation import world_at
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import Receipt
from hvgui.requests.core.request import Request
from hvgui.requests.health.risks import AcceptRisk
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm
from tests.harness.engine.driven_lab import DrivenLab, driven

LABS = Path(__file__).resolve().parents[2] / "data" / "labs"
FILES, WEB = VmId(0), VmId(1)
STORY: tuple[tuple[int, Request], ...] = (
    (5, PauseVm(WEB)),
    (5, QuickMigrate(FILES, NodeId(1))),
    (300, ResumeVm(WEB)),
    (400, LiveMigrate(FILES, NodeId(0))),
)


def become_later_generation(monkeypatch: pytest.MonkeyPatch) -> None:
    """From now on, the engine is another one, in which every step of a task takes a quarter of a second longer."""
    add = Agenda.add
    monkeypatch.setattr(Agenda, "add", lambda agenda, time_ns, *rest: add(agenda, time_ns + NANOSECONDS // 4, *rest))
    monkeypatch.setattr(schema, "GENERATION", GENERATION + 1)
    monkeypatch.setitem(schema.FACTS, "engine", str(GENERATION + 1))


def lived(path: Path, record: ClusterRecord) -> tuple[list[bytes], list[bytes]]:
    """Make a lab of the story, and return the states before and after each command."""
    before, after = [], []
    with driven(path, record) as lab:
        for second, request in STORY:
            lab.run_to(second)
            before.append(lab.state())
            assert lab.ask(request).accepted
            after.append(lab.state())
        lab.run_to(600)
    return before, after


def change(path: Path, *statements: str) -> None:
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        for statement in statements:
            connection.execute(statement)


def history_of(path: Path) -> Counter[Any]:
    """Return the commands and events, without their branches, which an undo may change."""
    with open_for_reading(path) as connection:
        questions = ("SELECT number, time_ns, request FROM command", "SELECT serial, time_ns, message FROM event")
        return Counter(row for question in questions for row in connection.execute(question))


def do_something(lab: DrivenLab) -> None:
    requests = [kind(vm.id) for vm in lab.record().vms for kind in (PauseVm, ResumeVm)]
    requests.append(AcceptRisk("no-witness"))  # That also works while the cluster is shut down.
    assert any(lab.ask(request).accepted for request in requests)


@pytest.mark.slow
def test_later_generation_shows_every_command_without_simulating(
    tmp_path: Path, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "lab.hvlab"
    before, after = lived(path, record)
    become_later_generation(monkeypatch)
    with driven(path) as lab, monkeypatch.context() as unused:
        unused.setattr(run, "apply", None)
        end = lab.state()
        for mark, state in zip(lab.timeline.commands, after, strict=True):
            lab.answer(lab.session.look_at(mark.time_ns, command=mark.number))
            assert (lab.state(), lab.timeline.calculated_anew) == (state, "")
        lab.answer(lab.session.return_to_present())
        for state in reversed(before):
            assert (lab.answer(lab.session.undo()), lab.state()) == (Receipt(True), state)
        for state in (*before[1:], end):
            assert (lab.answer(lab.session.redo()), lab.state()) == (Receipt(True), state)
    assert verify(path).difference is None


@pytest.mark.slow
def test_time_between_commands_is_marked_and_tells_where_events_differ(
    tmp_path: Path, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "lab.hvlab"
    lived(path, record)
    change(path, "DELETE FROM checkpoint WHERE time_ns BETWEEN 1 AND 599e9")
    become_later_generation(monkeypatch)
    with driven(path) as lab:
        for second, differs in ((3, False), (200, True), (350, False), (500, True)):
            lab.answer(lab.session.look_at(second * NANOSECONDS))
            mark = lab.timeline.calculated_anew
            assert mark.startswith("This moment was calculated anew")
            assert (lab.now_ns, "differs from the stored history" in mark) == (second * NANOSECONDS, differs)
        lab.answer(lab.session.return_to_present())
        assert lab.timeline.calculated_anew == ""


@pytest.mark.slow
def test_undo_without_stored_moments_warns_and_keeps_the_history(
    tmp_path: Path, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "lab.hvlab"
    lived(path, record)
    change(path, "DELETE FROM moment", "DELETE FROM checkpoint WHERE time_ns BETWEEN 1 AND 599e9")
    history = history_of(path)
    become_later_generation(monkeypatch)
    with driven(path) as lab:
        assert [problem.code for problem in lab.answer(lab.session.undo()).problems] == ["calculated-anew"]
        do_something(lab)
        lab.run_to(700)
        # The undone command is on a branch that begins where this generation has just saved a state.
        lab.answer(lab.session.look_at(400 * NANOSECONDS, 2))
        assert "differs from the stored history from 00:00:" in lab.timeline.calculated_anew
        assert lab.answer(lab.session.switch_to(2)) == Receipt(True)
        assert lab.now_ns == 600 * NANOSECONDS
    assert history <= history_of(path)
    assert verify(path).difference is None


@pytest.mark.slow
def test_killed_lab_keeps_events_that_a_later_generation_does_not_repeat(
    tmp_path: Path, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "lab.hvlab"
    lived(path, record)
    change(path, "DELETE FROM checkpoint WHERE time_ns > 0")
    history = history_of(path)
    become_later_generation(monkeypatch)
    with monkeypatch.context() as stuck:
        stuck.setattr(Agenda, "add", lambda *_: None)
        assert read_lab(path).checkpoint_ns == 400 * NANOSECONDS, "it goes on from its last command"
        with driven(path) as lab:
            assert "calculated anew" in lab.session.notice
            do_something(lab)
    assert history < history_of(path)


def test_commands_after_deleting_an_old_branch_count_as_new(tmp_path: Path) -> None:
    path = Path(shutil.copyfile(LABS / "1-r2-article.hvlab", tmp_path / "old.hvlab"))
    with driven(path) as lab:
        for branch in (3, 2):
            assert lab.answer(lab.session.delete_branch(branch)).accepted
    with open_for_reading(path) as connection:
        assert schema.older_commands(connection) == connection.execute("SELECT max(number) FROM command").fetchone()[0]


@pytest.mark.slow
def test_rehearsal_and_ask_store_their_moments(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "lab.hvlab"
    assert cli.main(["rehearse", str(LABS.parent / "start_by_priority.toml"), "--lab", str(path)]) == 0
    assert cli.main(["ask", str(path), "change-tags", "vm=*", "add=x"]) == 0
    assert verify(path).difference is None
    become_later_generation(monkeypatch)
    monkeypatch.setattr(run, "apply", None)
    with driven(path) as lab:
        assert lab.answer(lab.session.undo()) == Receipt(True)
        assert not any("x" in vm.tags for vm in lab.record().vms), "one command line is one step"
        while lab.timeline.undo_title:
            assert lab.answer(lab.session.undo()) == Receipt(True)
        assert all(mark.undone for mark in lab.timeline.commands)


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", ["1-r2-article.hvlab", *sorted(f"{one.parent.name}/{one.name}" for one in LABS.glob("0.*/*.hvlab"))]
)
def test_released_lab_is_rewound_to_each_command_and_branched_there(name: str, tmp_path: Path) -> None:
    path = Path(shutil.copyfile(LABS / name, tmp_path / "old.hvlab"))
    history = history_of(path)
    with driven(path) as lab:
        first = lab.timeline
        do_something(lab)
        # That has moved undone commands to another branch.
        with open_for_reading(path) as connection:
            first_of_step = dict(connection.execute("SELECT command, first_command FROM undo_step"))
        titles = {mark.number: mark.title for mark in lab.timeline.commands}
        for mark in lab.timeline.commands[: len(first.commands)]:
            lab.answer(lab.session.look_at(mark.time_ns, mark.branch, command=mark.number))
            assert lab.timeline.looking_at_ns == mark.time_ns
            assert "refuses" not in lab.timeline.calculated_anew
            assert lab.answer(lab.session.go_on_from_here()).accepted
            begun_by = first_of_step.get(mark.number, mark.number)
            more = f" and {mark.number - begun_by} more" if begun_by != mark.number else ""
            assert lab.timeline.undo_title == titles[begun_by] + more
            do_something(lab)
        assert lab.answer(lab.session.switch_to(first.branch)).accepted
        while lab.timeline.undo_title:
            assert lab.answer(lab.session.undo()).accepted
        assert lab.answer(lab.session.redo()).accepted
    assert history < history_of(path)
    assert verify(path).difference is None


@pytest.mark.slow
def test_other_wording_and_task_numbers_are_no_difference() -> None:
    """In this lab of 0.1, command 7 cancels a task that has another number today."""
    path = LABS / "2-2008r2.hvlab"
    with open_for_reading(path) as connection:
        time_ns = connection.execute("SELECT time_ns FROM command WHERE number = 7").fetchone()[0]
        kept = restore_point_at(connection, PathMoment(1, 7, time_ns))
    assert (kept.is_exact, kept.commands[-1].title) == (False, "Cancel the snapshot of APP0006")
    assert world_at(kept, path)[1].endswith("may differ from the original.")


@pytest.mark.slow
def test_command_of_another_branch_is_refused(tmp_path: Path) -> None:
    path = Path(shutil.copyfile(LABS / "1-r2-article.hvlab", tmp_path / "old.hvlab"))
    with driven(path) as lab:
        other = next(mark for mark in lab.timeline.commands if not mark.on_line)
        with pytest.raises(LabError, match="isn't in the history of this branch"):
            lab.answer(lab.session.look_at(other.time_ns, command=other.number))


@pytest.mark.slow
@pytest.mark.parametrize("undo_count", [1, 2, 3])
def test_undo_to_a_command_that_has_to_wait_is_redone_or_continued(undo_count: int, tmp_path: Path) -> None:
    """In this lab of 0.2, the last four commands follow a storage migration that takes longer today."""
    path = Path(shutil.copyfile(LABS / "0.2" / "3-2025-storage.hvlab", tmp_path / "old.hvlab"))
    with driven(path) as lab:
        stored = lab.timeline
        for _ in range(undo_count):
            assert lab.answer(lab.session.undo()).accepted
        for _ in range(undo_count):
            assert lab.answer(lab.session.redo()).accepted
        assert (lab.timeline.commands, lab.timeline.present_ns) == (stored.commands, stored.present_ns)
        for _ in range(undo_count):
            assert lab.answer(lab.session.undo()).accepted
        do_something(lab)
    assert verify(path).difference is None
