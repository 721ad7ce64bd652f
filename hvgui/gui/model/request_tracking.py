"""Tracks the requests of a plan from when they are sent until their tasks end."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from concurrent.futures import Future
from dataclasses import dataclass
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal
from shiboken6 import isValid

from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import format_clock
from hvgui.gui.model.scheduling import Slices
from hvgui.gui.style.translate import tr
from hvgui.lab.messages.frames import Opening, Receipt
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


@dataclass(kw_only=True)
class TrackedRequest:
    """A tracked request and its current state."""

    name: str
    """The name of its object when it was sent."""
    request: Request | None
    """The request, or None if there is nothing to send."""
    vm: VmId | None = None
    """The VM of the expected task, if it already exists."""
    task: TaskId | None = None
    last: Task | None = None
    """The latest state of the task: running, or finished with its result."""
    refused: str = ""
    """The reasons for a refusal, or why the request is no longer tracked."""

    @property
    def is_over(self) -> bool:
        """Whether the request is completed."""
        return bool(self.refused) or (self.last is not None and self.last.state.has_ended)

    @property
    def went_well(self) -> bool:
        """Whether it succeeded."""
        return not self.refused and self.last is not None and self.last.state is TaskState.SUCCEEDED


class RequestTracker(QObject):
    """Sends requests and tracks each of them. Subclasses define the type of `runs` and how to cancel one."""

    changed = Signal()
    """Emitted when a request's state has changed."""

    def __init__(self, bridge: Bridge, runs: Sequence[TrackedRequest], parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._all = tuple(runs)
        self._waiting: dict[Future[Receipt], TrackedRequest] = {}
        self._submitting = Slices("submit requests", self)
        self._was_answered = False
        self._ended: dict[TaskId, Task] = {}
        """Tasks that finished before the answer to their request arrived."""
        bridge.tasks_ended.connect(self._take_ended)
        bridge.frame_arrived.connect(self._look)
        bridge.answered.connect(self._emit_answered)
        bridge.world_replaced.connect(self._take_world)

    @property
    def are_over(self) -> bool:
        """Whether every request has finished or was refused."""
        return all(run.is_over for run in self._all)

    def submit(self) -> None:
        """Send all requests in order. A single undo reverts them all."""
        self._submitting.begin(self._submit_all())

    def _submit_all(self) -> Iterator[None]:
        undo_step = object()
        for run in self._all:
            yield
            if run.request is None or run.refused:
                continue
            try:
                future = self._bridge.ask(run.request, undo_step)
            except RuntimeError as error:  # the lab is being closed
                run.refused = tr("The lab doesn't accept requests: {why}.", why=str(error))
                continue
            self._waiting[future] = run
            self._bridge.follow(future, self._answered)
        self.changed.emit()

    def leave(self) -> None:
        """Stop tracking when the dialog closes. Running tasks continue."""
        self._submitting.finish()
        self._waiting.clear()
        if isValid(self._bridge):
            self._bridge.tasks_ended.disconnect(self._take_ended)
            self._bridge.frame_arrived.disconnect(self._look)
            self._bridge.answered.disconnect(self._emit_answered)
            self._bridge.world_replaced.disconnect(self._take_world)

    def _answered(self, future: Future[Receipt]) -> None:
        run = self._waiting.pop(future, None)
        if run is None:
            return
        run.refused, run.task = outcome(future)
        self._was_answered = True

    def _emit_answered(self) -> None:
        """Report all answers of a tick together."""
        if self._was_answered:
            self._was_answered = False
            self._look(None)
            self.changed.emit()

    def _take_ended(self, tasks: tuple[Task, ...]) -> None:
        ours = {run.task for run in self._all}
        self._ended.update((task.id, task) for task in tasks if self._waiting or task.id in ours)

    def _look(self, _news: object) -> None:
        """Update each task."""
        if self._is_past:
            return
        differs = False
        for run in self._all:
            if run.task is None or run.is_over:
                continue
            task = self._bridge.cluster.tasks.get(run.task) or self._end_of(run.task)
            if task is not None and task is not run.last:
                run.last, differs = task, True
        if differs:
            self.changed.emit()

    def _end_of(self, task: TaskId) -> Task | None:
        """Return the finished task once the copy of the cluster includes its changes.

        The completion message may arrive one frame earlier.
        """
        ended = self._ended.get(task)
        return ended if ended is not None and (ended.ended_ns or 0) <= self._bridge.time_ns else None

    @property
    def _is_past(self) -> bool:
        timeline = self._bridge.timeline
        return timeline is not None and timeline.looking_at_ns is not None

    def _take_world(self, opening: Opening) -> None:
        """Handle a jump to another moment.

        Viewing the past changes nothing; an undo returns each request to its state at that time.
        """
        if self._is_past:
            return
        self._ended.clear()
        for future in tuple(self._waiting):
            if future.done():  # The request was answered before the world was replaced, but is reported only now.
                self._answered(future)
        for run in self._all:
            if run.task is None or run.refused:
                continue
            task = self._bridge.cluster.tasks.get(run.task)
            if task is not None and (run.vm is None or task.vm == run.vm):
                run.last = task
            elif not run.is_over or (run.last is not None and run.last.asked_ns >= opening.time_ns):
                moment = format_clock(opening.time_ns)
                run.refused = tr("Undone: the lab returned to {moment}, before this request.", moment=moment)
        self.changed.emit()


def outcome(future: Future[Receipt]) -> tuple[str, TaskId | None]:
    """Return why a request was refused (empty if it was accepted), and the task that it started."""
    if future.cancelled():
        return tr("The lab was closed before the request was completed."), None
    error = future.exception()
    if error is not None:
        return str(error) or type(error).__name__, None
    receipt = future.result()
    if not receipt.accepted:
        said = " ".join(str(problem) for problem in blockers(receipt.problems))
        return said or tr("The lab rejected the request without giving a reason."), None
    return "", TaskId(receipt.task) if receipt.task is not None else None
