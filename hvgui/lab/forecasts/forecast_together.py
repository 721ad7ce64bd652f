"""Forecasts several requests that are made at the same time, such as ten clones of a template.

They share storage, links and queue slots, so forecasts of the individual requests don't predict the combined result.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from msgspec.structs import replace

from hvgui.cluster.ids import TaskId
from hvgui.cluster.tasks import Task, TaskState
from hvgui.cluster.units import format_seconds, in_seconds, nanoseconds
from hvgui.engine import run
from hvgui.engine.state.sink import Recorder
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.consequences import consequences
from hvgui.lab.messages.frames import Forecast, Span
from hvgui.requests.problems import Problem, blockers
from hvgui.requests.request import Request

MOST_SECONDS = 8.0
"""Processor time after which the forecast returns its partial result."""
SHARE = 0.05
"""Maximum relative error of the model's durations in 95 of 100 measured runs (see `forecast`)."""


class _Awaited(Recorder):
    """Records what happens, and tracks which tasks haven't finished yet."""

    def __init__(self) -> None:
        super().__init__()
        self.begun: set[TaskId] = set()
        self.left: set[TaskId] = set()

    def await_task(self, task: TaskId) -> None:
        """Track a task that has started and may already have finished."""
        self.begun.add(task)
        if all(one.id != task for one in self.tasks):
            self.left.add(task)

    def task_ended(self, task: Task) -> None:
        super().task_ended(task)
        self.left.discard(task.id)

    @property
    def ended(self) -> tuple[Task, ...]:
        """Return the requested tasks in the order in which they finished."""
        return tuple(task for task in self.tasks if task.id in self.begun)


def forecast_together(
    world: World,
    requests: Sequence[Request],
    horizon_seconds: float,
    pause: Callable[[], None] | None,
    clock: Callable[[], float],
    *,
    is_whole: bool = True,
) -> Forecast:
    """Return the forecast of all requests together, without changing the simulation. `is_whole`: it has all VMs."""
    began, told, fork = clock(), _Awaited(), world.fork()
    problems: list[Problem] = []
    for request in requests:
        outcome = run.apply(fork, request, told)
        problems += outcome.problems
        if not outcome.accepted:
            why = f"{request.title(fork.cluster)}: {blockers(outcome.problems)[0]}"
            return Forecast("refused", why, tuple(dict.fromkeys(problems)))
        if outcome.task is not None:
            told.await_task(outcome.task)

    def should_stop() -> bool:
        if pause is not None:
            pause()
        return not told.left or clock() - began >= MOST_SECONDS

    if told.left:
        run.advance_to(fork, fork.now_ns + nanoseconds(horizon_seconds), told, should_stop)
    draft = _summary(told, len(requests), in_seconds(fork.now_ns - world.now_ns), world.now_ns)
    worse = consequences(world.cluster, fork, told.ended, failures=is_whole)
    draft = replace(draft, message=f"{draft.message} {worse.warning}".rstrip(), consequences=worse)
    return replace(draft, problems=tuple(dict.fromkeys(problems)), seconds_of_work=clock() - began)


def _summary(told: _Awaited, count: int, followed_seconds: float, since_ns: int) -> Forecast:
    ended = told.ended
    if told.left:
        text = f"All {count} together will take longer than {format_seconds(followed_seconds)}, the end of the forecast"
        text = f"{text}. {len(ended)} will be complete by then."
        return Forecast("unfinished", text, converges=False, tasks=ended)
    if not ended:
        return Forecast("succeeded", "They will take effect immediately.")
    seconds = in_seconds(max(task.ended_ns or since_ns for task in ended) - since_ns)
    failed = [task for task in ended if task.state is not TaskState.SUCCEEDED]
    text = f"All {count} together will take about {format_seconds(seconds)}."
    if failed:
        text = f"{len(failed)} of {count} will fail: {failed[0].message.rstrip('.')}."
    took = Span(seconds, seconds * (1.0 - SHARE), seconds * (1.0 + SHARE))
    return Forecast("failed" if failed else "succeeded", text, duration_seconds=took, tasks=ended)
