"""The views of a job on storage: who uses the storage, how long the other VMs wait, and its space."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.slow_disks import format_wait
from hvgui.cluster.results.storage_load import rank_by_harm
from hvgui.cluster.rules.storage.neighbors import lun_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.names import list_names
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.live_chart import LimitLine
from hvgui.gui.jobs.answers.figures import space_figures
from hvgui.gui.jobs.graphs.load_curves import local_traffic_curves, traffic_curves, traffic_limits, wait_curves
from hvgui.gui.jobs.graphs.storage_contention import (
    SharedStorage,
    find_shared_storage,
    is_load_known,
    slowed_vm_bits,
)
from hvgui.gui.jobs.graphs.views import (
    SECONDS_BEFORE,
    GraphView,
    Span,
    free_space_metric,
    job_seconds,
    left_to_write_views,
    range_views,
    space_views,
    writes_anything,
)
from hvgui.gui.jobs.job import Job
from hvgui.gui.model.labels.figures import is_latency_assumed
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.preview import BytesLeft, Metric, SanTraffic, TaskTraffic

_MIN_SECONDS_AHEAD = 30.0
_AXIS_STEP_SECONDS = 10.0
"""The axis ends on a multiple of this, so that it doesn't change with each new forecast."""
_MARGIN_SHARE = 0.08
_PAST_SHARE = 0.4
_FILLED_SHARE = 0.9
_LIVE_SECONDS_AFTER = 90.0
"""For so long after its end, the axis follows the clock. Then it stays on the job."""


def load_metrics(cluster: Cluster, *places: StoragePlace | None) -> tuple[Metric, ...]:
    """Return what a forecast has to record for the views of a job in these places."""
    metrics: list[Metric] = [BytesLeft(), TaskTraffic()]
    for place in filter(None, places):
        if lun := lun_of(cluster, place):
            metrics.append(SanTraffic(lun.san))
        if free_space := free_space_metric(cluster, place):
            metrics.append(free_space)
    return tuple(dict.fromkeys(metrics))


def copy_views(
    job: Job[Any],
    place: StoragePlace | None,
    size_bytes: float,
    change: SpaceChange = NO_CHANGE,
    *,
    names: Sequence[str],
    others: Sequence[StoragePlace] = (),
) -> list[GraphView]:
    """Return the views of a job that copies files to a place. `others`: where else it reads or writes."""
    return with_space(job, writing_views(job, [place, *others], size_bytes, *names), place, change)


def writing_views(
    job: Job[Any], places: Sequence[StoragePlace | None], size_bytes: float, *names: str
) -> list[GraphView]:
    """Return the storage's traffic and the wait, unless the job writes nothing. `names`: see `traffic_curves`."""
    views = range_views(job)
    place = next(iter(places), None)
    if not writes_anything(job, size_bytes):
        return views
    if not is_load_known(job, place):
        return [*views, *left_to_write_views(job)]
    storages = find_shared_storage(job, *places)
    wait = _wait_view(job, storages)
    traffic = GraphView(
        "traffic",
        tr("Traffic"),
        Quantity.RATE,
        lambda: local_traffic_curves(job, _load_span(job)[0]),
        load_metrics(job.cluster, *places),
        span=partial(_load_span, job),
        note="" if wait else _why_no_wait(job, storages),
        heading=tr("Traffic on the node's own drive"),
    )
    if shown := _fullest(job, place, storages):
        traffic = replace(
            traffic,
            heading=tr("Who uses {storage}", storage=shown.san.name),
            curves=partial(traffic_curves, job, shown, names),
            limits=traffic_limits(job, shown),
            # An inventory has at most the guests' average traffic.
            is_assumed=is_imported(job.cluster),
        )
    return [*views, *filter(None, (traffic, wait))]


def _fullest(job: Job[Any], place: StoragePlace | None, storages: Sequence[SharedStorage]) -> SharedStorage | None:
    """Return the storage whose traffic is shown: that of the place, unless the job fills another one and not this.

    None: the node's own drive.
    """
    own = None if lun_of(job.cluster, place) is None else storages[0]
    if own is not None and _is_filled(own):
        return own
    return next(filter(_is_filled, storages), own)


def _is_filled(storage: SharedStorage) -> bool:
    peak_bytes_per_second = max(storage.past.max_bytes_per_second, storage.forecast.max_bytes_per_second)
    return peak_bytes_per_second >= _FILLED_SHARE * storage.san.bytes_per_second


def load_view(job: Job[Any], traffic: GraphView, places: Sequence[StoragePlace | None]) -> GraphView:
    """Return a graph of traffic below that of the VMs which wait in these places. If none does, it gets all room."""
    storages = find_shared_storage(job, *places)
    wait = _wait_view(job, storages)
    return replace(
        traffic,
        name="load",
        title=tr("Load"),
        heading=traffic.title,
        above=lambda: wait,
        note="" if wait else _why_no_wait(job, storages),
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


# The VMs that wait


def _wait_view(job: Job[Any], storages: Sequence[SharedStorage]) -> GraphView | None:
    slowed = [(load, storage) for storage in storages if (load := storage.worst) and load.slowed_vm_bits]
    if not slowed:
        return None
    slowed.sort(key=lambda pair: rank_by_harm(pair[0]), reverse=True)
    loads, storages = zip(*slowed, strict=True)
    heading = counted(
        slowed_vm_bits(loads).bit_count(),
        "How long another VM waits for {storage}",
        "How long {count} other VMs wait for {storage}",
        storage=list_names([storage.san.name for storage in storages], 2),
    )
    limits = []
    if len(loads) == 1:
        usual_seconds = loads[0].usual_seconds
        limits.append(LimitLine(usual_seconds, tr("Usually {time}", time=format_wait(usual_seconds))))
    return GraphView(
        "wait",
        tr("Wait"),
        Quantity.LATENCY,
        partial(wait_curves, job, storages),
        span=partial(_load_span, job),
        limits=limits,
        heading=marked(heading, is_latency_assumed(job.cluster)),
    )


def _why_no_wait(job: Job[Any], storages: Sequence[SharedStorage]) -> str:
    """Return the sentence in place of the wait. Empty: it isn't known what the job does to other VMs."""
    if is_latency_assumed(job.cluster):
        return ""  # A guess doesn't clear the other VMs.
    loads = [load for storage in storages if (load := storage.worst)]
    if not any(load.job_bytes_per_second for load in loads):
        return ""
    sentence = "No other VM uses {storage}."
    if any(load.has_other_vms for load in loads):
        sentence = "This hardly slows the other VMs on {storage}."
    names = list_names([storage.san.name for storage in storages], 2)
    return tr(sentence, storage=names)
