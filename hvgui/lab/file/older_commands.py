"""Fits the commands that another version of hvgui has stored into a replay, whose times and paths may differ."""

from collections import Counter, deque
from collections.abc import Callable, Iterable

from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS
from hvgui.cluster.values.ids import VmId
from hvgui.engine import run
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.lab.file.legacy_paths import with_present_paths
from hvgui.lab.file.reading import LoggedRequest
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.core.request import Request

_LONGEST_TASK_NS = 7 * DAY_NS
_LONGEST_REFUSAL_NS = 60 * MINUTE_NS


class EventCollector(Recorder):
    """Collects events. It needs no ticks, so the simulation may jump over quiet seconds."""

    every_seconds = 0


class OlderCommands:
    """Lets each command wait for the work before it, which may take longer in this version."""

    def __init__(
        self, world: World, sink: Recorder, stored: Iterable[Event], is_late: Callable[[], bool] = lambda: False
    ) -> None:
        """`stored`: the events that followed `world` in the other version. `is_late` ends any wait."""
        self._world = world
        self._sink = sink
        self._is_late = is_late
        self._coming_events = deque(event for event in stored if event.serial > world.last_event)
        self._counted_events = len(sink.events)
        self._missing_events = Counter[tuple[str, VmId | None]]()
        """By code and VM, how many more events the stored history has had so far than the replay."""

    def fit(self, command: LoggedRequest) -> Request:
        """Let time pass until a command is due, and return its request with the paths of the replay."""
        if isinstance(command.request, CancelRequest):
            run.advance_to(self._world, command.time_ns, self._sink)
        else:
            self.catch_up(command.time_ns)
            self._wait_until_accepted(command.request)
        return with_present_paths(command.request, self._world.cluster)

    def catch_up(self, time_ns: int) -> None:
        """Let time pass until a time of the stored history, and until the tasks that had succeeded by then have ended.

        A command that is accepted too early could end such a task, as the resume of a node ends its drain.
        """
        run.advance_to(self._world, time_ns, self._sink)
        while self._coming_events and self._coming_events[0].time_ns <= time_ns:
            event = self._coming_events.popleft()
            self._missing_events[event.code, event.vm] += 1
        if self._has_overdue_task():
            self._advance(self._world, self._sink, _LONGEST_TASK_NS, lambda: not self._has_overdue_task())

    def _has_overdue_task(self) -> bool:
        """Return whether a task is in progress that had succeeded by now in the stored history."""
        self._missing_events.subtract((event.code, event.vm) for event in self._sink.events[self._counted_events :])
        self._counted_events = len(self._sink.events)
        tasks = self._world.cluster.tasks.values()
        successes = ((f"{task.kind.value}-{TaskState.SUCCEEDED.value}", task.vm) for task in tasks)
        return any(self._missing_events[success] > 0 for success in successes)

    def _wait_until_accepted(self, request: Request) -> None:
        """Not all work is a task. No time passes for a request that stays refused."""
        if run.is_quiet(self._world) or _is_accepted(request, self._world):
            return
        copy = self._world.fork()
        self._advance(copy, Silent(), _LONGEST_REFUSAL_NS, lambda: run.is_quiet(copy) or _is_accepted(request, copy))
        if _is_accepted(request, copy):
            run.advance_to(self._world, copy.now_ns, self._sink)

    def _advance(self, world: World, sink: Silent, longest_ns: int, is_done: Callable[[], bool]) -> None:
        run.advance_to(world, world.now_ns + longest_ns, sink, lambda: self._is_late() or is_done())
        run.advance_to(world, world.now_ns, sink)  # That may have stopped in the middle of a moment.


def _is_accepted(request: Request, world: World) -> bool:
    return not with_present_paths(request, world.cluster).refusals(world.cluster)
