"""Turns the runs of one request into its `Forecast`: the ranges of its figures, its sentence and its warnings."""

from collections.abc import Sequence

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.results.assessment import Aspect, Assessment
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.results.verdict import FailureVerdict
from hvgui.cluster.rules.blackout import harm_of_moves
from hvgui.cluster.rules.measurements.time_ranges import time_range_of
from hvgui.lab.forecasts.answers.finding_remarks import (
    caveats_of,
    restart_warnings,
    with_caveats,
    with_rating_of_failure,
)
from hvgui.lab.forecasts.answers.forecast_rating import rate_forecast
from hvgui.lab.forecasts.answers.guessed_times import MODEL_SHARE, doubt_of, real_blackout, with_time_range
from hvgui.lab.forecasts.nodes.cluster_wide import (
    ClusterForecast,
)
from hvgui.lab.messages.frames import Aftermath, Forecast, MemoryCourse, SnapshotForecast, Span
from hvgui.requests.core.problems import Problem, blockers, is_unknown
from hvgui.requests.core.request import Request
lazy from hvgui.lab.forecasts.answers.forecast_text import describe_forecast

MODEL_BLACKOUT_SHARE = 0.15
MODEL_BLACKOUT_SECONDS = 0.05
"""The model's error for blackouts: this share or this many seconds, whichever is more."""


class ForecastRun(msgspec.Struct, frozen=True):
    """The result of trying a request on one copy of the simulation."""

    accepted: bool
    problems: tuple[Problem, ...]
    task: Task | None
    """The task that was begun, once it has ended."""
    begun: bool
    """Whether the request begins a task at all."""
    ended: tuple[Task, ...]
    """All tasks that ended meanwhile."""
    message: str
    """The cluster's first message."""
    memory: MemoryCourse | None = None
    course: ClusterForecast | None = None
    """The result of a request that has no task and is followed to its end."""
    followed_seconds: float = 0.0
    """How much simulated time the run covered."""
    consequences: Assessment = Assessment()
    """What has become worse."""
    further_ends: tuple[Task, ...] = ()
    """How `task` has ended in the further runs."""
    aftermath: Aftermath | None = None
    brief: Brief | None = None
    """Only set for a failure."""
    verdict: FailureVerdict | None = None
    """Only set for the failure of nodes or of a place in a cluster."""
    harm: Harm | None = None
    """Only set for a job that was accepted."""


def summarize_runs(
    cluster: Cluster,
    request: Request,
    first: ForecastRun,
    seconds_of_work: float,
    snapshots: SnapshotForecast | None,
    *,
    growth_text: str = "",
) -> Forecast:
    """Return the forecast for the runs of one request. `growth_text` replaces the usual sentence, if it's given."""
    if first.course is not None:
        draft = with_time_range(_forecast_of_course(first, first.course), first.course.time_range)
    elif first.task is None:
        draft = _forecast_without_task(first)
    else:
        draft = summarize_ends(cluster, (first.task, *first.further_ends))
        draft = replace(draft, problems=first.problems, tasks=first.ended)
    draft = replace(draft, memory=first.memory, snapshots=snapshots, looked_ahead_seconds=first.followed_seconds)
    warnings = restart_warnings(cluster, first.ended)
    problems = tuple(dict.fromkeys((*warnings, *draft.problems)))
    harm = _find_harm(cluster, draft, first, warnings)
    draft = replace(draft, harm=harm)
    # The sentence on a failure names the VMs that stay offline itself.
    other_consequences = first.consequences
    if draft.stay_offline:
        other_consequences = other_consequences.without(Aspect.UNAVAILABLE)
    text = growth_text or describe_forecast(cluster, request, draft)
    if first.brief is not None and first.verdict is not None:
        brief = with_rating_of_failure(first.brief, harm, first.verdict)
    elif first.brief is not None:
        brief = with_caveats(first.brief, harm)
    else:
        brief = rate_forecast((request,), text, draft, other_consequences)
    return replace(
        draft,
        problems=problems,
        message=" ".join(filter(None, (text, doubt_of(draft.time_range), other_consequences.warning))),
        seconds_of_work=seconds_of_work,
        consequences=first.consequences,
        brief=brief,
        aftermath=first.aftermath,
    )


def with_losses_of_runs(harm: Harm, ranges: Forecast) -> Harm:
    """Return the harm of a trial with what clients lose in any run. `ranges` comes from `summarize_ends`."""
    return harm.with_vms((*ranges.harm.vms, *harm.vms))


def _find_harm(cluster: Cluster, draft: Forecast, first: ForecastRun, on_restarts: Sequence[Problem]) -> Harm:
    """Return the harm of a job's trial, or else that of a refusal or a failure. `on_restarts`: further warnings."""
    fails = draft.result in ("failed", "refused")
    if first.harm is not None:
        return with_losses_of_runs(replace(first.harm, fails=fails or first.harm.fails), draft)
    # The other warnings of a failure announce what its forecast tells.
    unknowns = filter(is_unknown, first.problems if first.accepted else ())
    return replace(
        harm_of_moves(cluster, first.ended),
        fails=fails,
        failures=caveats_of(blockers(first.problems)),
        is_complete=draft.result != "unfinished" and first.brief is None,
        caveats=caveats_of((*on_restarts, *unknowns)),
    )


def _forecast_without_task(first: ForecastRun) -> Forecast:
    if not first.accepted:
        result = "refused"
    elif first.begun:
        result = "unfinished"
    else:
        result = "succeeded"
    return Forecast(result, first.message, first.problems, tasks=first.ended, converges=result != "unfinished")


def _forecast_of_course(first: ForecastRun, course: ClusterForecast) -> Forecast:
    duration = None
    if course.result != "unfinished":
        duration = _widened(_span([course.seconds]), MODEL_SHARE)
    return Forecast(
        course.result,
        course.message or first.message,
        first.problems,
        duration_seconds=duration,
        tasks=first.ended,
        converges=course.result != "unfinished",
        stay_offline=course.stay_offline,
        is_of_cluster=True,
    )


def summarize_ends(cluster: Cluster, tasks: Sequence[Task]) -> Forecast:
    """Return the ranges of a request with one task. `tasks`: how that task has ended in each run."""
    task = tasks[0]
    results = [ended.result for ended in tasks if ended.result is not None]
    outcome = "succeeded" if task.state is TaskState.SUCCEEDED else "failed"
    duration = _widened(_span([_duration_seconds(ended) for ended in tasks]), MODEL_SHARE)
    draft = Forecast(outcome, task.message, duration_seconds=duration, tasks=(task,))
    time_range = None
    if outcome == "succeeded":
        time_range = time_range_of(cluster, (task,), duration.middle)
    draft = with_time_range(draft, time_range)
    if not results or task.result is None:
        return draft
    blackout = _downtime(task.kind, _span([result.blackout_seconds for result in results]), duration)
    lost = max(result.connections_lost for result in results)
    stalled = max(result.streams_stalled for result in results)
    # Near the limit of convergence, only some runs have losses.
    worst = replace(task, result=replace(task.result, connections_lost=lost, streams_stalled=stalled))
    return replace(
        draft,
        harm=harm_of_moves(cluster, (worst,)),
        passes=_span([result.passes for result in results]),
        blackout_seconds=real_blackout(cluster, task, blackout, time_range),
        sent_bytes=_widened(_span([result.sent_bytes for result in results]), MODEL_SHARE),
        converges=task.kind is not TaskKind.LIVE_MIGRATION or task.result.converged,
        streams_stalled=stalled,
        stall_seconds=max(result.stall_seconds for result in results),
        connections_lost=lost,
    )


def _downtime(kind: TaskKind, runs: Span, duration: Span) -> Span:
    """Return the range of the downtime, which is a part of the duration at both ends.

    Only a live migration's blackout has an error of its own. Other kinds of migration are downtime throughout.
    """
    if kind is TaskKind.LIVE_MIGRATION:
        span = _widened(runs, MODEL_BLACKOUT_SHARE, MODEL_BLACKOUT_SECONDS)
    else:
        span = _widened(runs, MODEL_SHARE)
    return Span(min(span.middle, duration.middle), min(span.low, duration.low), min(span.high, duration.high))


def _duration_seconds(task: Task) -> float:
    """Return the time from the request to its end, including waiting in the queue."""
    return ((task.ended_ns or task.asked_ns) - task.asked_ns) / 1e9


def _span(values: Sequence[float]) -> Span:
    """Return the result of the first run, with the range of all."""
    return Span(float(values[0]), float(min(values)), float(max(values)))


def _widened(span: Span, share: float, at_least: float = 0.0) -> Span:
    """Return the range a bit wider, for what the simulation doesn't know. A value that was always 0 stays 0."""
    if not span.high:
        return span
    low_margin = max(share * span.low, at_least)
    high_margin = max(share * span.high, at_least)
    return Span(span.middle, max(0.0, span.low - low_margin), span.high + high_margin)
