"""Finished tasks are restored after undo, redo, viewing the past, reopening and a crash."""

import shutil
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state import operations
from hvgui.engine.state.world import Recorder
from hvgui.lab.batch.verification import verify
from hvgui.lab.messages.frames import Opening
from hvgui.lab.running.session import Session
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.vms.lifecycle import PauseVm, SaveVm, StartVm
from tests.harness.clusters.first_lab import first_lab
from tests.harness.engine.driven_lab import DrivenLab, driven

WEB = VmId(1)


@pytest.fixture
def lab(tmp_path: Path, record: ClusterRecord) -> Iterator[DrivenLab]:
    """Run a live migration, a quick migration and a canceled one, then a pause that can be undone."""
    with driven(tmp_path / "lab.hvlab", record) as lab:
        lab.complete(LiveMigrate(WEB, NodeId(0)))
        lab.complete(QuickMigrate(VmId(0), NodeId(1)))
        task = lab.ask(LiveMigrate(WEB, NodeId(1))).task
        assert task is not None
        assert lab.ask(CancelMigration(task)).accepted
        while task not in lab.ended_tasks:
            lab.step()
        assert lab.ask(PauseVm(WEB)).accepted
        yield lab


def tasks_of(opening: Opening) -> dict[TaskId, Task]:
    return {one.task.id: one.task for one in opening.ended}


def without_stalls(task: Task) -> Task:
    """A stream may still be stalled when its VM's migration ends, so the duration is reported later."""
    result = task.result
    return replace(task, result=result and replace(result, streams_stalled=0, stall_seconds=0.0))


def test_ended_tasks_survive_undo_and_redo(lab: DrivenLab) -> None:
    told = dict(lab.ended_tasks)
    assert sorted(task.state.value for task in told.values()) == ["cancelled", "succeeded", "succeeded"]
    assert any(task.result is not None and task.result.memory_passes for task in told.values())
    seen = []
    for step in (lab.session.undo, lab.session.undo, lab.session.redo, lab.session.redo):
        assert lab.answer(step()).accepted
        seen.append(tasks_of(lab.shown))
    cancelled = next(one for one, task in told.items() if task.state is TaskState.CANCELLED)
    before_it_was_cancelled = {one: task for one, task in told.items() if one != cancelled}
    assert seen == [told, before_it_was_cancelled, told, told]


@pytest.mark.slow
def test_past_moment_lists_tasks_ended_by_then(lab: DrivenLab) -> None:
    told = dict(lab.ended_tasks)
    ends = sorted(task.ended_ns or 0 for task in told.values())
    # The last end may be the present moment itself: looking there ends the look at the past, so it isn't the last one.
    for moment in (ends[0] - 1, ends[0], ends[1], ends[2], ends[1] - 1):
        lab.answer(lab.session.look_at(moment))
        by_then = {one: without_stalls(task) for one, task in told.items() if (task.ended_ns or 0) <= moment}
        assert {one: without_stalls(task) for one, task in tasks_of(lab.shown).items()} == by_then
    lab.answer(lab.session.return_to_present())
    assert tasks_of(lab.shown) == told


@pytest.mark.slow
def test_ended_tasks_survive_reopening_and_a_kill(lab: DrivenLab, tmp_path: Path) -> None:
    told = dict(lab.ended_tasks)
    killed = tmp_path / "killed.hvlab"
    for ending in ("", "-wal"):  # what a killed process leaves behind: the file and its log, as they lie
        shutil.copyfile(f"{lab.session.path}{ending}", f"{killed}{ending}")
    lab.session.close()
    for path in (lab.session.path, killed):
        session = Session.open(path)
        opening = session.opening()
        session.close()
        assert tasks_of(opening) == told
        assert {one.vm_name for one in opening.ended} == {"FS01", "WEB01"}
        assert verify(path).agrees


@pytest.mark.slow
def test_each_branch_has_its_own_ended_tasks(lab: DrivenLab) -> None:
    told = dict(lab.ended_tasks)
    first = min(task.ended_ns or 0 for task in told.values())
    lab.answer(lab.session.look_at(first))
    assert lab.answer(lab.session.go_on_from_here("otherwise")).accepted
    assert len(tasks_of(lab.shown)) == 1
    lab.complete(SaveVm(WEB))
    lab.complete(StartVm(WEB))
    assert lab.answer(lab.session.switch_to(1)).accepted
    assert tasks_of(lab.shown) == told


def test_only_recent_tasks_are_kept(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(operations, "MAX_ENDED", 3)
    world, told = new_world(first_lab(), seed=1), Recorder()
    for turn in range(5):
        run.apply(world, LiveMigrate(WEB, NodeId(turn % 2)), told)
        run.advance_to(world, world.now_ns + 300 * NANOSECONDS, told)
    assert len(told.tasks) == 5
    assert [one.task for one in world.ended_tasks.values()] == told.tasks[-3:]
    again = saved_world.restore(saved_world.snapshot(world))
    assert (again.ended_tasks, again.ended_with_passes) == (world.ended_tasks, world.ended_with_passes)
    assert world.ended_with_passes == {WEB: tuple(one.id for one in told.tasks[-3:])}
    assert world.fork().ended_tasks == world.ended_tasks


def test_only_recent_migrations_of_each_vm_keep_their_passes() -> None:
    world, told = new_world(first_lab(), seed=1), Recorder()
    for turn in range(operations.WITH_PASSES + 2):
        run.apply(world, LiveMigrate(WEB, NodeId(turn % 2)), told)
        run.advance_to(world, world.now_ns + 300 * NANOSECONDS, told)
    remembered = [one.task for one in world.ended_tasks.values()]
    assert remembered[2:] == told.tasks[2:]
    for task, before in zip(remembered[:2], told.tasks[:2], strict=True):
        assert task.result is not None
        assert before.result is not None
        assert task == replace(before, result=replace(before.result, memory_passes=()))
    assert world.ended_with_passes == {WEB: tuple(one.id for one in told.tasks[2:])}
    assert saved_world.restore(saved_world.snapshot(world)).ended_with_passes == world.ended_with_passes


def bent(change: Callable[[dict[str, Any]], object]) -> bytes:
    world = new_world(first_lab(), seed=1)
    run.apply(world, LiveMigrate(WEB, NodeId(0)), told := Recorder())
    run.advance_to(world, 300 * NANOSECONDS, told)
    plain = msgspec.msgpack.decode(saved_world.snapshot(world))
    change(plain["ended"])
    return msgspec.msgpack.encode(plain)


@pytest.mark.parametrize(
    "change",
    [
        lambda ended: ended.append(ended[0]),
        lambda ended: ended[0]["task"].update(id=99),
        lambda ended: ended[0]["task"].update(state=TaskState.RUNNING.value),
        lambda ended: ended[0]["task"].update(ended_ns=2**63 - 1),
        lambda ended: ended[0]["task"]["result"].update(duration_seconds=float("inf")),
    ],
)
def test_checkpoint_with_invalid_ended_tasks_is_damaged(change: Callable[[Any], object]) -> None:
    assert len(saved_world.restore(bent(lambda _: None)).ended_tasks) == 1
    with pytest.raises(ValueError, match="a finished task isn't valid"):
        saved_world.restore(bent(change))
