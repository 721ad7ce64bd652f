"""Tracking requests in the window: early completion, refusals, and jumps to another moment of the lab."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import Future

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QObject

from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, TaskId
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.request_tracking import RequestTracker, TrackedRequest
from hvgui.lab.messages.frames import Frame, Opening, Receipt, Timeline
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from stand_in import StandInSession

SECOND = 1_000_000_000


class SignalRecorder(QObject):
    def __init__(self) -> None:
        super().__init__()
        self.heard = 0

    def record_signal(self, *_: object) -> None:
        self.heard += 1


@pytest.fixture
def owner(qapp: object) -> Iterator[QObject]:
    made = QObject()
    yield made
    made.deleteLater()


def _task(bridge: Bridge) -> Task:
    vm = next(vm for vm in bridge.cluster.vms.values() if vm.state is VmState.RUNNING and vm.possible_owners is None)
    target = NodeId((vm.owner + 1) % 3)
    return Task(TaskId(4), TaskKind.LIVE_MIGRATION, vm.id, vm.owner, target, TaskState.RUNNING, Phase.COPYING, 0, 0)


def _followed(bridge: Bridge, owner: QObject, task: Task) -> tuple[TrackedRequest, RequestTracker]:
    run = TrackedRequest(name="it", request=LiveMigrate(vm=task.vm, to=task.target), vm=task.vm)
    runs = RequestTracker(bridge, [run], owner)
    runs.submit()
    bridge.tick()
    run.task = task.id  # the stand-in provides no task
    return run, runs


@pytest.mark.parametrize("is_seen", [True, False], ids=["seen under way", "over within a frame"])
def test_task_counts_as_ended_once_its_changes_have_arrived(
    office_bridge: Bridge, stand_in: StandInSession, owner: QObject, is_seen: bool
) -> None:
    task = _task(office_bridge)
    run, runs = _followed(office_bridge, owner, task)
    if is_seen:
        stand_in.put(task)
        office_bridge.tick()
        assert run.last == task
    ended = replace(task, state=TaskState.SUCCEEDED, phase=Phase.ENDED, ended_ns=5 * SECOND)
    stand_in.say(ended_tasks=(ended,))
    office_bridge.tick()
    assert not run.is_over, "the cluster that is seen is still as of before"
    stand_in.time_ns = 5 * SECOND
    if is_seen:
        stand_in.cluster.end_task(task.id)
    stand_in.say(changes=stand_in.cluster.drain_changes())
    office_bridge.tick()
    assert run.went_well
    assert runs.are_over


def test_refused_caller_gets_the_reason_without_a_notice(
    office_bridge: Bridge, stand_in: StandInSession, owner: QObject
) -> None:
    ear = SignalRecorder()
    office_bridge.request_refused.connect(ear.record_signal)
    vm = next(iter(office_bridge.cluster.vms.values()))
    run = TrackedRequest(name="it", request=LiveMigrate(vm=vm.id, to=vm.owner), vm=vm.id)
    runs = RequestTracker(office_bridge, [run], owner)
    runs.submit()
    office_bridge.tick()
    assert run.refused
    assert runs.are_over
    assert ear.heard == 0
    office_bridge.submit(LiveMigrate(vm=vm.id, to=vm.owner))
    office_bridge.tick()
    assert ear.heard == 1


def test_accepted_request_is_recorded_for_powershell(
    office_bridge: Bridge, stand_in: StandInSession, owner: QObject
) -> None:
    ear = SignalRecorder()
    office_bridge.request_accepted.connect(ear.record_signal)
    _followed(office_bridge, owner, _task(office_bridge))
    assert [type(one) for one in stand_in.submitted] == [LiveMigrate]
    assert ear.heard == 1


def _another_moment(stand_in: StandInSession, time_ns: int, looking_at_ns: int | None) -> None:
    opening = Opening(stand_in.cluster.record(), time_ns, (), "office")
    timeline = Timeline(0, "Main", 9 * SECOND, looking_at_ns=looking_at_ns)
    stand_in._outbox.append(Frame(time_ns, stand_in.pace, opening=opening, timeline=timeline))


def test_look_back_changes_nothing_and_undo_ends_the_run(
    office_bridge: Bridge, stand_in: StandInSession, owner: QObject
) -> None:
    task = replace(_task(office_bridge), asked_ns=3 * SECOND)
    run, _ = _followed(office_bridge, owner, task)
    stand_in.put(task)
    office_bridge.tick()
    stand_in.cluster.end_task(task.id)
    stand_in.cluster.drain_changes()
    _another_moment(stand_in, SECOND, looking_at_ns=SECOND)
    office_bridge.tick()
    assert run.last == task
    assert not run.is_over
    _another_moment(stand_in, 2 * SECOND, looking_at_ns=None)
    office_bridge.tick()
    assert run.refused.startswith("Undone: the lab returned to 00:00:02.0")


def test_running_task_is_not_awaited_on_another_branch(
    office_bridge: Bridge, stand_in: StandInSession, owner: QObject
) -> None:
    """The other branch is further ahead and doesn't have this task."""
    task = _task(office_bridge)
    run, runs = _followed(office_bridge, owner, task)
    stand_in.put(task)
    office_bridge.tick()
    stand_in.cluster.end_task(task.id)
    stand_in.cluster.drain_changes()
    _another_moment(stand_in, 30 * SECOND, looking_at_ns=None)
    office_bridge.tick()
    assert runs.are_over
    assert run.refused


def test_request_undone_before_its_answer_is_not_awaited(
    office_bridge: Bridge, stand_in: StandInSession, owner: QObject
) -> None:
    task = _task(office_bridge)
    answer: Future[Receipt] = Future()
    answer.set_result(Receipt(True, (), task=int(task.id)))
    stand_in.submit = lambda *_: answer  # type: ignore[method-assign]  # an answer that names a task
    run = TrackedRequest(name="it", request=LiveMigrate(vm=task.vm, to=task.target), vm=task.vm)
    runs = RequestTracker(office_bridge, [run], owner)
    runs.submit()
    _another_moment(stand_in, SECOND, looking_at_ns=None)
    office_bridge.tick()
    assert run.refused.startswith("Undone")
    assert runs.are_over


def test_closing_lab_accepts_no_more_requests(office_bridge: Bridge, owner: QObject) -> None:
    def closed(_request: Request, _undo_step: object) -> None:
        raise RuntimeError("cannot schedule new futures after shutdown")

    office_bridge.session.submit = closed  # type: ignore[method-assign, assignment]  # as a closed pool answers
    task = _task(office_bridge)
    run = TrackedRequest(name="it", request=LiveMigrate(vm=task.vm, to=task.target))
    runs = RequestTracker(office_bridge, [run], owner)
    runs.submit()
    assert runs.are_over
    assert run.refused.startswith("The lab doesn't accept requests")
