"""Forecasts several requests that are made at the same time.

They share storage, links and queue slots, so forecasts of the single requests don't predict the combined result.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.results.time_range import duration_text
from hvgui.cluster.rules.blackout import harm_of_moves
from hvgui.cluster.rules.measurements.time_ranges import time_range_of
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import format_seconds, in_seconds, nanoseconds
from hvgui.engine import run
from hvgui.engine.state.world import Recorder, World
from hvgui.lab.forecasts.consequences import consequences
from hvgui.lab.forecasts.deadlines import deadline_check
from hvgui.lab.forecasts.finding_remarks import caveats_of, with_caveats
from hvgui.lab.forecasts.forecast_text import brief_of_moves, forecast_brief, is_job_that_moves_vms
from hvgui.lab.forecasts.guessed_times import doubt_of, model_span, with_time_range
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request

MAX_COMBINED_SECONDS = 8.0
"""Processor time after which the forecast returns its partial result."""


class _TaskTracker(Recorder):
    """Records what happens, and tracks which tasks haven't finished yet."""

    def __init__(self) -> None:
        super().__init__()
        self.begun: set[TaskId] = set()
        self.unfinished: set[TaskId] = set()

    def await_task(self, task: TaskId) -> None:
        """Track a task that has started and may already have finished."""
        self.begun.add(task)
        if all(ended.id != task for ended in self.tasks):
            self.unfinished.add(task)

    def task_ended(self, task: Task) -> None:
        super().task_ended(task)
        self.unfinished.discard(task.id)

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
    began = clock()
    tracker = _TaskTracker()
    fork = world.fork()
    problems: list[Problem] = []
    for request in requests:
        outcome = run.apply(fork, request, tracker)
        problems += outcome.problems
        if not outcome.accepted:
            why = f"{request.title(fork.cluster)}: {blockers(outcome.problems)[0]}"
            return Forecast("refused", why, tuple(dict.fromkeys(problems)))
        if outcome.task is not None:
            tracker.await_task(outcome.task)
        run.advance_to(fork, fork.now_ns, tracker)  # as the lab does before it checks the next request
    if tracker.unfinished:
        is_late = deadline_check(began + MAX_COMBINED_SECONDS, pause, clock)
        horizon_ns = fork.now_ns + nanoseconds(horizon_seconds)
        run.advance_to(fork, horizon_ns, tracker, lambda: is_late() or not tracker.unfinished)
    draft = _combined_forecast(
        world.cluster, tracker, len(requests), in_seconds(fork.now_ns - world.now_ns), world.now_ns
    )
    worsening = consequences(world.cluster, fork, tracker.ended, failures=is_whole)
    harm = replace(
        harm_of_moves(world.cluster, tracker.ended),
        fails=draft.result == "failed",
        is_complete=not tracker.unfinished,
        caveats=caveats_of(dict.fromkeys(problems)),
    )
    draft = replace(draft, harm=harm, problems=tuple(dict.fromkeys(problems)))
    if all(map(is_job_that_moves_vms, requests)):
        brief = brief_of_moves(draft.message, draft, worsening)
    else:
        brief = with_caveats(forecast_brief(draft.message, draft, worsening), harm)
    message = " ".join(filter(None, (draft.message, doubt_of(draft.time_range), worsening.warning)))
    return replace(
        draft,
        message=message,
        brief=brief,
        consequences=worsening,
        seconds_of_work=clock() - began,
    )


def _combined_forecast(
    cluster: Cluster, tracker: _TaskTracker, count: int, followed_seconds: float, since_ns: int
) -> Forecast:
    ended = tracker.ended
    subject = "Both" if count == 2 else f"All {count}"
    if tracker.unfinished:
        text = f"{subject} together will take longer than {format_seconds(followed_seconds)}, the end of the forecast"
        text = f"{text}. {len(ended)} will be complete by then."
        return Forecast("unfinished", text, converges=False, tasks=ended)
    if not ended:
        return Forecast("succeeded", "They will take effect immediately.")
    seconds = in_seconds(max(task.ended_ns or since_ns for task in ended) - since_ns)
    failed = [task for task in ended if task.state is not TaskState.SUCCEEDED]
    time_range = None if failed else time_range_of(cluster, ended, seconds)
    text = f"{subject} together will take {duration_text(seconds, time_range)}."
    if failed:
        text = f"{len(failed)} of {count} will fail: {failed[0].message.rstrip('.')}."
    result = "failed" if failed else "succeeded"
    draft = Forecast(result, text, duration_seconds=model_span(seconds), tasks=ended)
    return with_time_range(draft, time_range)
