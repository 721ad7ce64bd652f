"""The graphs of a job on storage: how long the other VMs wait, above what is read and written."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine, with_jumps
from hvgui.gui.graphs.plot import Line
from hvgui.gui.jobs.figures import space_figures
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.storage_contention import (
    SharedStorage,
    is_load_known,
    lun_of,
    other_vm_count,
    slowed_storage,
    storage_around,
    usual_latency_seconds,
)
from hvgui.gui.jobs.views import (
    SECONDS_BEFORE,
    GraphView,
    Span,
    forecast_line,
    free_space_metric,
    job_seconds,
    measured_line,
    range_views,
    space_views,
    writes_anything,
)
from hvgui.gui.model.labels.figures import is_latency_assumed
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.preview import BytesLeft, Metric, TaskTraffic

_WAITING_ROLES = (ColorRole.PAUSE, ColorRole.THIRD, ColorRole.SECOND)
_MIN_SECONDS_AHEAD = 30.0
_AXIS_STEP_SECONDS = 10.0
"""The axis ends on a multiple of this, so that it doesn't change with each new forecast."""
_MARGIN_SHARE = 0.08
_PAST_SHARE = 0.4
_LIVE_SECONDS_AFTER = 90.0
"""For so long after its end, the axis follows the clock. Then it stays on the job."""
_MAX_LIMIT_FACTOR = 5.0
"""A limit that is so many times higher than the traffic stays out of view, or the curve would become flat."""


def load_metrics(cluster: Cluster, *places: StoragePlace | None) -> tuple[Metric, ...]:
    """Return what a forecast has to record for the views of a job in these places."""
    metrics: list[Metric] = [BytesLeft(), TaskTraffic()]
    for place in filter(None, places):
        metrics += (storage.latency_metric for storage in storage_around(cluster, place))
        if free_space := free_space_metric(cluster, place):
            metrics.append(free_space)
    return tuple(dict.fromkeys(metrics))


def copy_views(
    job: Job[Any],
    place: StoragePlace | None,
    size_bytes: float,
    change: SpaceChange = NO_CHANGE,
    *,
    title: str = "What the copy reads and writes",
    others: Sequence[StoragePlace] = (),
) -> list[GraphView]:
    """Return the views of a job that copies files to a place. `others`: where else it reads or writes."""
    return with_space(job, writing_views(job, [place, *others], size_bytes, title), place, change)


def writing_views(
    job: Job[Any], places: Sequence[StoragePlace | None], size_bytes: float, title: str
) -> list[GraphView]:
    """Return the job's own traffic below the waiting. None of it is shown if the job writes nothing."""
    views = range_views(job)
    place = next(iter(places), None)
    if not writes_anything(job, size_bytes) or not is_load_known(job, place):
        return views
    curves = partial(_traffic_curves, job)
    traffic = GraphView("traffic", tr(title), Quantity.RATE, curves, limits=_speed_limits(job, place))
    return [*views, load_view(job, traffic, places)]


def load_view(job: Job[Any], traffic: GraphView, places: Sequence[StoragePlace | None]) -> GraphView:
    """Return a graph of traffic below that of the VMs which wait in these places. If none does, it gets all room."""
    return replace(
        traffic,
        name="load",
        title=tr("Load"),
        heading=traffic.title,
        above=partial(_waiting_view, job, places),
        metrics=(*traffic.metrics, *load_metrics(job.cluster, *places)),
        span=partial(_load_span, job),
    )


def with_space(
    job: Job[Any], views: Sequence[GraphView], place: StoragePlace | None, change: SpaceChange
) -> list[GraphView]:
    """Return the views and that of the free space, which comes first if the job leaves little of it."""
    space = space_views(job, place, change)
    is_scarce = any(figure.rating is not None for figure in space_figures(job.cluster, place, change))
    if is_scarce:
        return [*space, *views]
    return [*views, *space]


def _load_span(job: Job[Any]) -> Span:
    seconds = job_seconds(job)
    seconds += max(_AXIS_STEP_SECONDS / 2, _MARGIN_SHARE * seconds)
    ahead_seconds = max(_MIN_SECONDS_AHEAD, _rounded_up(seconds))
    before_seconds = min(_PAST_SHARE * ahead_seconds, SECONDS_BEFORE)
    before_seconds = max(before_seconds, _MARGIN_SHARE * ahead_seconds)
    passed_seconds = job.times.now_seconds - job.times.start_seconds
    followed_seconds = min(passed_seconds + 1.0, ahead_seconds + _LIVE_SECONDS_AFTER)
    ahead_seconds = max(ahead_seconds, _rounded_up(followed_seconds))
    return job.times.start_seconds - before_seconds, job.times.start_seconds + ahead_seconds


def _rounded_up(seconds: float) -> float:
    return _AXIS_STEP_SECONDS * math.ceil(seconds / _AXIS_STEP_SECONDS)


def with_sharp_edges(line: Line, *edges_ns: int | None) -> Line:
    """Return samples that change at these moments, which a fast clock may have left out."""
    times, values = line
    for edge_ns in edges_ns:
        if edge_ns is None:
            continue
        edge_seconds = in_seconds(edge_ns)
        later = int(np.searchsorted(times, edge_seconds, side="right"))
        if 0 < later < len(times):
            times = np.concatenate((times[:later], [edge_seconds, edge_seconds], times[later:]))
            values = np.concatenate((values[:later], values[later - 1 : later + 1], values[later:]))
    return times, values


# The VMs that wait


def _waiting_view(job: Job[Any], places: Sequence[StoragePlace | None]) -> GraphView | None:
    storages = slowed_storage(job, *places)
    if not storages:
        return None
    title = counted(
        other_vm_count(job, storages),
        "How long another VM waits for {storage}",
        "How long {count} other VMs wait for {storage}",
        storage=list_names([storage.name for storage in storages], 2),
    )
    title = marked(title, is_latency_assumed(job.cluster))
    limits = []
    if len(storages) == 1 and (usual_seconds := usual_latency_seconds(job, storages[0])):
        limits.append(LimitLine(usual_seconds, tr("Usually {time}", time=Quantity.LATENCY.text_of(usual_seconds))))
    return GraphView("waiting", title, Quantity.LATENCY, partial(_waiting_curves, job, storages), limits=limits)


def _waiting_curves(job: Job[Any], storages: Sequence[SharedStorage]) -> list[Curve]:
    curves = []
    for storage, role in zip(storages, _WAITING_ROLES, strict=False):
        name = storage.name if len(storages) > 1 else tr("Latency")
        measured = with_sharp_edges(measured_line(job, storage.latency_metric), job.times.began_ns, job.written_ns)
        measured = with_jumps(measured)  # for earlier jobs
        forecast = forecast_line(job, storage.latency_metric)
        curves.append(Curve(name, role, _without_outages(measured), _without_outages(forecast), filled=True))
    return curves


def _without_outages(latency: Line) -> Line:
    """Return a latency with gaps where it's 0. That stands for storage that no node can access, not for a fast one."""
    times, seconds = latency
    return times, np.where(seconds > 0.0, seconds, np.nan)


# The job's own traffic


def _traffic_curves(job: Job[Any]) -> list[Curve]:
    times, rates = job.readings.storage_traffic.line(job.times.now_seconds)
    if job.draft is not job.empty_draft:  # Of a job that was begun elsewhere, the first part isn't known.
        times = np.append([_load_span(job)[0], job.times.start_seconds], times)
        rates = np.append([0.0, 0.0], rates)
    if job.written_ns is not None and job.written_ns <= job.bridge.time_ns:
        times = np.append(times, job.times.now_seconds)
        rates = np.append(rates, 0.0)
    measured = with_sharp_edges((times, rates), job.times.began_ns, job.written_ns)
    return [Curve(tr("Traffic"), ColorRole.MAIN, measured, forecast_line(job, TaskTraffic()), filled=True)]


def _speed_limits(job: Job[Any], place: StoragePlace | None) -> list[LimitLine]:
    lun = lun_of(job.cluster, place)
    if lun is None:
        return []
    san = job.cluster.sans[lun.san]
    _, rates = job.forecast.line(TaskTraffic())
    is_near = not rates.any() or bool(san.bytes_per_second <= _MAX_LIMIT_FACTOR * rates.max())
    return [LimitLine(san.bytes_per_second, tr("Limit of {storage}", storage=san.name), ColorRole.SECOND, is_near)]
