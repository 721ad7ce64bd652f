"""An open lab that runs on the test's thread, also when it goes to other moments."""

from collections.abc import Iterator
from concurrent.futures import Future
from contextlib import contextmanager
from pathlib import Path
from unittest import mock

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.saving.saved_world import snapshot
from hvgui.lab.forecasts.forecast_pool import ForecastPool
from hvgui.lab.messages.frames import Receipt, Timeline
from hvgui.lab.running.session import Session
from hvgui.lab.running.undo import restore_now
from hvgui.requests.core.request import Request


class DrivenLab:
    """Each call returns when the lab has nothing left to do."""

    timeline: Timeline

    def __init__(self, session: Session) -> None:
        self.session = session
        self.now_ns = session.opening().time_ns
        self.shown = session.opening()
        """The state that was last shown in place of another."""
        self.ended_tasks: dict[TaskId, Task] = {}
        self.rest()

    def rest(self) -> None:
        while self.session.work():
            pass
        for frame in self.session.drain():
            self.now_ns, self.shown = frame.time_ns, frame.opening or self.shown
            self.ended_tasks |= {task.id: task for task in frame.ended_tasks}
            if frame.timeline is not None:
                self.timeline = frame.timeline

    def answer[T](self, future: Future[T]) -> T:
        while not future.done():
            self.session.work()
        self.rest()
        return future.result()

    def ask(self, request: Request) -> Receipt:
        return self.answer(self.session.submit(request))

    def run_to(self, seconds: float) -> None:
        self.session.skip_to(round(seconds * NANOSECONDS))
        self.rest()

    def step(self) -> None:
        self.session.step()
        self.rest()

    def complete(self, request: Request) -> Task:
        """Make a request, and step to the end of its task."""
        receipt = self.ask(request)
        assert receipt.task is not None, receipt.problems
        self.ended_tasks.pop(receipt.task, None)  # of another line of history
        while receipt.task not in self.ended_tasks:
            self.step()
        return self.ended_tasks[receipt.task]

    def state(self) -> bytes:
        """Return the saved state of the moment that is shown."""
        return snapshot(self.answer(self.session._forked()))

    def record(self) -> ClusterRecord:
        return self.answer(self.session._forked()).cluster.record()


def opened(path: Path, new: ClusterRecord | None = None) -> DrivenLab:
    """Open a lab, or create one for a cluster. The caller closes its session."""
    with mock.patch.object(ForecastPool, "carry", staticmethod(restore_now)):
        return DrivenLab(Session.open(path) if new is None else Session.new(new, path=path))


@contextmanager
def driven(path: Path, new: ClusterRecord | None = None) -> Iterator[DrivenLab]:
    """Like `opened`, and close the lab after the block."""
    lab = opened(path, new)
    try:
        yield lab
    finally:
        lab.session.close()
