"""Keeps the forecast of when running jobs will end, which all places that show a time left share."""

from collections.abc import Iterable
from concurrent.futures import Future
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Qt, Signal

from hvgui.cluster.values.ids import TaskId
from hvgui.gui.model.live_query import LiveQuery
from hvgui.lab.messages.frames import JobEnds

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_DEBOUNCE_MS = 50


def job_clock_of(bridge: Bridge) -> JobClock:
    """Return the bridge's clock, which is created when it is first needed."""
    return bridge.findChild(JobClock, options=Qt.FindChildOption.FindDirectChildrenOnly) or JobClock(bridge)


class JobClock(QObject):
    """Knows when a lab's tasks and operations will end. On a followed cluster it knows nothing.

    A lab repeats exactly, so one forecast holds until the user changes something, or work begins that it doesn't have.
    """

    changed = Signal()
    """Emitted when a forecast has arrived."""

    def __init__(self, bridge: Bridge) -> None:
        super().__init__(bridge)
        self._bridge = bridge
        self._forecast = JobEnds({}, 0)
        self._asked_about: set[TaskId] = set()
        self._answered_about: set[TaskId] = set()
        self._question = LiveQuery("ask when jobs end", bridge, self, self._ask, debounce_ms=_DEBOUNCE_MS)
        self._question.answered.connect(self._on_answer)
        self._question.failed.connect(self._on_failure)
        bridge.world_replaced.connect(self._on_other_moment)
        bridge.frame_arrived.connect(self._ask_if_needed)
        self._ask_if_needed()

    def end_ns(self, task_ids: Iterable[TaskId]) -> int | None:
        """Return when the last of these jobs will end, or None if that isn't known."""
        ends_ns = [self._forecast.ends_ns.get(task_id, 0) for task_id in task_ids]
        if not ends_ns or min(ends_ns) == 0 or max(ends_ns) <= self._bridge.time_ns:
            return None
        return max(ends_ns)

    def is_calculating(self, task_id: TaskId) -> bool:
        """Return whether the first forecast of a job is still to come. A guess meanwhile would contradict it."""
        if self._bridge.following is not None:
            return False
        return task_id not in self._forecast.ends_ns and task_id not in self._answered_about

    def _running_ids(self) -> set[TaskId]:
        cluster = self._bridge.cluster
        return {*cluster.tasks, *(operation.id for operation in cluster.operations.running)}

    def _ask_if_needed(self) -> None:
        running = self._running_ids()
        self._question.watch(is_wanted=bool(running) and self._bridge.following is None)
        without_end = running.difference(self._forecast.ends_ns)
        if not without_end or not self._question.is_current:
            return
        is_used_up = self._bridge.time_ns >= self._forecast.reached_ns
        if is_used_up or not without_end <= self._answered_about:
            self._question.ask()

    def _ask(self) -> Future[JobEnds]:
        self._asked_about = self._running_ids()
        return self._bridge.session.job_ends()

    def _on_answer(self, forecast: JobEnds) -> None:
        self._forecast = forecast
        self._answered_about = self._asked_about
        self.changed.emit()
        if not self._running_ids() <= self._answered_about:
            self._ask_if_needed()

    def _on_failure(self) -> None:
        self._forecast = JobEnds({}, 0)
        self._answered_about = self._asked_about
        self.changed.emit()

    def _on_other_moment(self) -> None:
        # The same IDs may belong to other tasks now.
        self._forecast = JobEnds({}, 0)
        self._answered_about = set()
