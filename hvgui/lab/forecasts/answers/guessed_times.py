"""Widens a forecast's times by the error of the model, and by what isn't known about the speed of a real cluster."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.results.time_range import (
    REAL_BLACKOUT_SECONDS,
    TimeRange,
)
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.lab.messages.frames import Forecast, Span

MODEL_SHARE = 0.05
"""Maximum relative error of the model's durations and bytes in 95 of 100 measured runs."""


def model_span(seconds: float) -> Span:
    """Return the range around a duration that was simulated once."""
    return Span(seconds, seconds * (1.0 - MODEL_SHARE), seconds * (1.0 + MODEL_SHARE))


def with_time_range(forecast: Forecast, time_range: TimeRange | None) -> Forecast:
    """Return the forecast with a range, which the ends of its duration then include."""
    span = forecast.duration_seconds
    if time_range is None or span is None:
        return forecast
    wider = Span(span.middle, min(span.low, time_range.low_seconds), max(span.high, time_range.high_seconds))
    return replace(forecast, duration_seconds=wider, time_range=time_range)


def real_blackout(cluster: Cluster, task: Task, span: Span, time_range: TimeRange | None) -> Span:
    """Return the range of a task's blackout. On a real cluster, it stretches as the duration does."""
    low, high = span.low, span.high
    if time_range is not None:
        fast_seconds, slow_seconds = time_range.stretched(span.middle)
        low = min(low, fast_seconds)
        high = max(high, slow_seconds)
    if task.kind is TaskKind.LIVE_MIGRATION and is_imported(cluster) and span.middle < REAL_BLACKOUT_SECONDS:
        low = 0.0
        high = max(high, REAL_BLACKOUT_SECONDS)
    return Span(span.middle, low, high)


def doubt_of(time_range: TimeRange | None) -> str:
    """Return the sentence on why a time is a range. Empty: it isn't one."""
    return "" if time_range is None else time_range.doubt
