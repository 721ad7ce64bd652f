"""What a job's graph can show. A view names its curves, and what a forecast has to record for them."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room, place_size
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.jobs.graphs.course import VmCourse
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import BytesLeft, Metric, Preview

SECONDS_BEFORE = 120.0
_MARGIN_SHARE = 0.06
_MIN_SPAN_SECONDS = 2.0
_UNKNOWN_SPAN_SECONDS = 60.0
"""The time axis until the forecast has arrived."""
_NOTHING_BYTES = 1.0
"""A task with nothing to write still counts one byte."""


Span = tuple[float, float]


@dataclass(frozen=True, eq=False)
class GraphView:
    """One button above a job's graph. Its curves are only worked out while it's shown."""

    name: str
    """The view's identifier. It stays the same when the title changes, such as with another volume."""
    title: str
    quantity: Quantity
    curves: Callable[[], Sequence[Curve]]
    metrics: tuple[Metric, ...] = ()
    span: Callable[[], Span] | None = None
    """The view's own time axis. Most views have the last two minutes and the forecast."""
    note: str = ""
    """What is assumed or not known."""
    is_measured: bool = True
    """False if the view's solid line is worked out from a few points, between which no poll is missing."""
    limits: Sequence[LimitLine] = ()
    is_assumed: bool = False
    """Whether the view's lines rest on a stand-in."""
    short_title: str = ""
    """The text of the view's button, if the row has no room for all titles."""
    heading: str = ""
    """What stands above its graph, if the title on its button doesn't say enough."""
    bands: Sequence[ShadedBand] = ()
    """The job's phases."""
    limit_text: str = ""
    """What limits the job. It continues the label of the first band if that has room, or stands beside the buttons."""
    goal: float = 0.0
    """The value that its curves rise to, or 0."""
    counts_from_start: bool = False
    """Whether the time axis counts from the job's start, instead of from now."""
    rows: Sequence[VmCourse] | None = None
    """If not None, these are shown in place of the curves."""
    below: GraphView | None = None
    """A second lane, which shares the time axis."""


def forecast_line(job: Job[Any], metric: Metric) -> Line:
    """Return the dashed line, unless the job has ended."""
    if job.phase.is_over:
        return EMPTY_LINE
    return job.forecast.line(metric)


def plain_curve(measured: Line, forecast: Line, role: ColorRole = ColorRole.MAIN, name: str = "So far") -> Curve:
    """Return the only curve of a graph."""
    return Curve(tr(name), role, measured, forecast, tr("Forecast"), filled=True)


def measured_line(job: Job[Any], metric: tuple[str, int]) -> Line:
    """Return one column of the samples, since a while before the job."""
    return history_of(job.bridge).line_of(*metric, job.times.start_seconds - SECONDS_BEFORE)


def metric_view(
    job: Job[Any], title: str, quantity: Quantity, metric: tuple[str, int], name: str = "So far"
) -> GraphView:
    """Return the view of one column of the samples, for one object."""

    def curves() -> list[Curve]:
        return [plain_curve(measured_line(job, metric), forecast_line(job, metric), name=name)]

    return GraphView(metric[0], title, quantity, curves, (metric,))


def step_lines(job: Job[Any], before_bytes: float, after_bytes: float) -> tuple[Line, Line]:
    """Return the past and the forecast of a size that changes once, when the job succeeds."""
    now = job.times.now_seconds
    times = [max(0.0, job.times.start_seconds - SECONDS_BEFORE), now]
    values = [before_bytes, before_bytes]
    if job.phase is JobPhase.DONE and job.times.ended_ns is not None and in_seconds(job.times.ended_ns) <= now:
        times[1:1] = [in_seconds(job.times.ended_ns)] * 2
        values[1:] = [before_bytes, after_bytes, after_bytes]
    forecast = EMPTY_LINE
    preview = job.forecast.preview
    if (
        not job.phase.is_over
        and not job.draft.obstacle
        and preview is not None
        and preview.duration_seconds is not None
    ):
        end = now + preview.duration_seconds
        if job.phase.is_active:
            end = max(now, in_seconds(job.expected_end_ns() or 0))
        sizes = [before_bytes, before_bytes, after_bytes, after_bytes]
        forecast = np.array([now, end, end, end + _UNKNOWN_SPAN_SECONDS]), np.array(sizes, dtype=float)
    return (np.array(times), np.array(values, dtype=float)), forecast


# Storage


def free_space_metric(cluster: Cluster, place: StoragePlace) -> tuple[str, int] | None:
    """Return None unless it's a volume whose size is known."""
    if place.volume is None or place_size(cluster, place) is None:
        return None
    return ("volume_free_bytes", place.volume)


def space_views(job: Job[Any], place: StoragePlace | None, change: SpaceChange = NO_CHANGE) -> list[GraphView]:
    """Return the free space of a place, if that is known. `change`: what the job adds."""
    cluster = job.cluster
    views: list[GraphView] = []
    if place is None or not place.exists_in(cluster):
        return views
    if metric := free_space_metric(cluster, place):
        title = tr("Space on {place}", place=place.name_in(cluster))
        views.append(replace(metric_view(job, title, Quantity.BYTES, metric, "Free"), short_title=tr("Space")))
    elif place.drive and (free_bytes := known_room(cluster, place)) is not None:
        views.append(_drive_view(job, place, free_bytes, change))
    return views


def _drive_view(job: Job[Any], place: StoragePlace, free_bytes: int, change: SpaceChange) -> GraphView:
    """Return the free space of a node's drive before and after the job. No samples are taken of it."""
    before_bytes = free_bytes
    if change.is_booked:
        before_bytes += change.added_bytes - change.late_bytes
    after_bytes = max(0, before_bytes - change.added_bytes)

    def curves() -> list[Curve]:
        return [plain_curve(*step_lines(job, before_bytes, after_bytes), name="Free")]

    title = tr("Space on {place}", place=place.name_in(job.cluster))
    return GraphView("volume_free_bytes", title, Quantity.BYTES, curves, is_measured=False, short_title=tr("Space"))


# How long it takes


def writes_anything(job: Job[Any], size_bytes: float = 0.0) -> bool:
    """Return whether the job writes files, or has. `size_bytes`: what is known of them without a forecast."""
    _, planned_bytes = job.forecast.line(BytesLeft())
    if planned_bytes.max(initial=size_bytes) > _NOTHING_BYTES:
        return True
    _, noted_bytes = job.readings.bytes_left.line(job.times.now_seconds)
    return bool(noted_bytes.max(initial=0.0) > _NOTHING_BYTES)


def foreseen_writing_seconds(job: Job[Any]) -> float | None:
    """Return when the forecast writes its last byte, counted from its start. None: it writes none, or doesn't end."""
    return None if job.forecast.preview is None else writing_seconds_of(job.forecast.preview)


def writing_seconds_of(preview: Preview) -> float | None:
    """Return when a preview writes its last byte. None: it writes none, or doesn't end."""
    if BytesLeft() not in preview.values:
        return None
    seconds = preview.seconds
    left_bytes = preview.values[BytesLeft()]
    (writing,) = (left_bytes > _NOTHING_BYTES).nonzero()
    if not len(writing) or writing[-1] + 1 == len(seconds):
        return None
    last = writing[-1]
    latest_seconds = float(seconds[last + 1])
    if last == 0 or left_bytes[last - 1] <= left_bytes[last]:
        return latest_seconds
    # The end falls between two points, and the job keeps its speed until then.
    bytes_per_second = (left_bytes[last - 1] - left_bytes[last]) / (seconds[last] - seconds[last - 1])
    return min(latest_seconds, float(seconds[last] + left_bytes[last] / bytes_per_second))


def job_seconds(job: Job[Any]) -> float:
    """Return how long the job took, or is expected to take."""
    began_seconds = job.times.start_seconds
    passed_seconds = job.times.now_seconds - began_seconds
    preview = job.forecast.preview
    if job.times.ended_ns is not None:
        return in_seconds(job.times.ended_ns) - began_seconds
    if job.phase is not JobPhase.DRAFTING and (end_ns := job.expected_end_ns()) is not None:
        return max(in_seconds(end_ns) - began_seconds, passed_seconds)
    if preview is not None and (preview.duration_seconds or len(preview.seconds)):
        return max(preview.duration_seconds or float(preview.seconds[-1]), passed_seconds)
    return max(_UNKNOWN_SPAN_SECONDS, passed_seconds)


def work_span(job: Job[Any]) -> Span:
    """Return an axis that the job fills."""
    seconds = job_seconds(job) if job.drawn_range is None else job.drawn_range.high_seconds
    seconds = max(_MIN_SPAN_SECONDS, seconds)
    return job.times.start_seconds - _MARGIN_SHARE * seconds, job.times.start_seconds + (1 + _MARGIN_SHARE) * seconds
