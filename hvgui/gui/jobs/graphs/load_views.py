"""The views of a job on storage: the traffic at the ends of its route, the latency of other VMs, and the space."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.devices import Device, DeviceKind
from hvgui.cluster.results.job_route import JobRoute
from hvgui.cluster.results.slow_disks import format_wait
from hvgui.cluster.results.storage_load import rank_by_harm
from hvgui.cluster.rules.measurements.copy_speeds import drive_bytes_per_second
from hvgui.cluster.rules.storage.neighbors import lun_of
from hvgui.cluster.rules.storage.storage_access import is_slow_to_answer
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId, SanId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import LimitLine
from hvgui.gui.jobs.answers.figures import space_figures
from hvgui.gui.jobs.graphs.load_curves import drive_curves, san_curves, wait_curves
from hvgui.gui.jobs.graphs.route import (
    DESTINATION_VIEW,
    SOURCE_VIEW,
    JobWords,
    RouteCard,
    find_route,
    name_device,
    route_cards,
)
from hvgui.gui.jobs.graphs.storage_contention import (
    SharedStorage,
    find_shared_storage,
    is_load_known,
    slowed_vm_bits,
)
from hvgui.gui.jobs.graphs.views import (
    GraphView,
    Span,
    foreseen_writing_seconds,
    free_space_metric,
    job_seconds,
    left_to_write_views,
    range_views,
    space_views,
    writes_anything,
)
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.figures import is_latency_assumed
from hvgui.gui.space.space_parts import SpaceChange
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.preview import BytesLeft, Metric, SanTraffic, TaskTraffic

_MIN_WRITING_SECONDS = 1.0
_MARGIN_SHARE = 0.1
_PAST_SHARE = 0.3
_AXIS_STEP = 1.25
"""The axis grows by this factor, so that it doesn't change with each new forecast. The job fills over half of it."""
_MAX_LIMIT_FACTOR = 5.0
"""A limit that is so many times higher than the traffic stays out of view, or the curve would become flat."""


def load_metrics(cluster: Cluster, *places: StoragePlace | None) -> tuple[Metric, ...]:
    """Return what a forecast has to record for the views of a job in these places."""
    metrics: list[Metric] = [BytesLeft(), TaskTraffic()]
    for place in filter(None, places):
        if lun := lun_of(cluster, place):
            metrics.append(SanTraffic(lun.san))
        if free_space := free_space_metric(cluster, place):
            metrics.append(free_space)
    return tuple(dict.fromkeys(metrics))


def writing_views(
    job: Job[Any], places: Sequence[StoragePlace | None], size_bytes: float, words: JobWords
) -> list[GraphView]:
    """Return the traffic and the latency with the cards of the route, unless the job writes nothing.

    `places`: where it writes, and then where else it reads or writes.
    """
    views = range_views(job)
    place = next(iter(places), None)
    if not writes_anything(job, size_bytes):
        return views
    route = find_route(job)
    if is_load_known(job, place):
        storages = find_shared_storage(job, *places)
        wait = _wait_view(job, storages)
        note = "" if wait else _why_no_wait(job, storages)
        metrics = load_metrics(job.cluster, *places)
        traffic_views = _traffic_views(job, route, place, storages, words)
        views += [replace(view, metrics=metrics, note=note) for view in traffic_views]
        views += filter(None, [wait])
    else:
        views += left_to_write_views(job)
    if route is None or not views:
        return views
    return _with_cards(views, route_cards(job, route, words))


def _with_cards(views: Sequence[GraphView], cards: Sequence[RouteCard]) -> list[GraphView]:
    """A destination whose traffic isn't known shows the job's time instead. Such a source shows nothing."""
    names = {view.name for view in views}
    stand_ins = {DESTINATION_VIEW: views[0].name}
    cards = [card if card.view in names else card._replace(view=stand_ins.get(card.view, "")) for card in cards]
    return [replace(views[0], route=tuple(cards)), *views[1:]]


def _traffic_views(
    job: Job[Any],
    route: JobRoute | None,
    place: StoragePlace | None,
    storages: Sequence[SharedStorage],
    words: JobWords,
) -> list[GraphView]:
    """Return the traffic of the destination, and that of another source. It's preferred if it limits the job."""
    if route is None or route.destination is None:
        # Its forecast hasn't come yet, or it's over within a second.
        destination = _device_of(job.cluster, place)
        return list(filter(None, [_traffic_view(job, destination, storages, words, route)]))
    views = list(filter(None, [_traffic_view(job, route.destination.device, storages, words, route)]))
    source = route.source
    if source is None or source.device == route.destination.device:
        return views
    if view := _traffic_view(job, source.device, storages, words, route):
        is_first = job.drawn_range is None and source is route.limit
        views.append(replace(view, name=SOURCE_VIEW, is_preferred=is_first))
    return views


def _device_of(cluster: Cluster, place: StoragePlace | None) -> Device:
    if lun := lun_of(cluster, place):
        return Device(DeviceKind.SAN, number=lun.san)
    if place is None or place.local_node not in cluster.nodes:
        return Device(DeviceKind.DRIVE, min(cluster.nodes))
    return Device(DeviceKind.DRIVE, place.local_node, root=place.drive)


def _traffic_view(
    job: Job[Any], device: Device, storages: Sequence[SharedStorage], words: JobWords, route: JobRoute | None
) -> GraphView | None:
    """Return the traffic of a SAN or of a drive. None: its load isn't known."""
    cluster = job.cluster
    name = name_device(cluster, device)
    is_copy = route is not None and route.source is not None
    since_seconds, _ = _writing_span(job)
    if device.kind is DeviceKind.DRIVE:
        if is_imported(cluster):
            return None
        curves = partial(drive_curves, job, device, since_seconds, words.traffic, is_copy=is_copy)
        drive = cluster.node_drives.get((NodeId(device.node or 0), device.root))
        limit = LimitLine(drive_bytes_per_second(drive), tr("Limit of the drive"), ColorRole.SECOND)
    else:
        storage = next((storage for storage in storages if storage.san.id == device.number), None)
        if storage is None:
            return None
        curves = partial(san_curves, job, storage, since_seconds, words.traffic, is_copy=is_copy)
        limit = _san_limit(storage)
    heading = tr(_heading_template(cluster, route), storage=name)
    return GraphView(
        DESTINATION_VIEW,
        tr("Traffic"),
        Quantity.RATE,
        curves,
        span=partial(_writing_span, job),
        limits=[limit],
        # An inventory has at most the guests' average traffic.
        is_assumed=is_imported(cluster),
        heading=heading,
    )


def _heading_template(cluster: Cluster, route: JobRoute | None) -> str:
    """If no device is full, the title says what limits the job instead."""
    if route is None or route.limit is not None or route.destination is None:
        return "Traffic of {storage}"
    sans = (cluster.sans[SanId(stop.device.number)] for stop in route.stops if stop.device.kind is DeviceKind.SAN)
    if any(map(is_slow_to_answer, sans)):
        return "Traffic of {storage}, limited by latency"
    return "Traffic of {storage}, which isn't full"


def _san_limit(storage: SharedStorage) -> LimitLine:
    san = storage.san
    top = max(storage.past.max_bytes_per_second, storage.forecast.max_bytes_per_second)
    is_near = storage.worst is None or not storage.worst.job_bytes_per_second
    is_near |= san.bytes_per_second <= _MAX_LIMIT_FACTOR * top
    return LimitLine(san.bytes_per_second, tr("Limit of {storage}", storage=san.name), ColorRole.SECOND, is_near)


def with_space(
    job: Job[Any], views: Sequence[GraphView], place: StoragePlace | None, change: SpaceChange
) -> list[GraphView]:
    """Return the views and that of the free space, which is preferred if the job leaves too little of it."""
    is_scarce = any(figure.rating is not None for figure in space_figures(job.cluster, place, change))
    space = [replace(view, is_preferred=is_scarce) for view in space_views(job, place, change)]
    return [*views, *space]


def _writing_span(job: Job[Any]) -> Span:
    """Return an axis of which the writing fills at least half. A guest's start afterward doesn't count."""
    seconds = max(_MIN_WRITING_SECONDS, (1 + _MARGIN_SHARE) * _writing_seconds(job))
    ahead_seconds = _AXIS_STEP ** math.ceil(math.log(seconds, _AXIS_STEP))
    return job.times.start_seconds - _PAST_SHARE * ahead_seconds, job.times.start_seconds + ahead_seconds


def _writing_seconds(job: Job[Any]) -> float:
    start_seconds = job.times.start_seconds
    if job.written_ns is not None:
        return in_seconds(job.written_ns) - start_seconds
    foreseen_seconds = foreseen_writing_seconds(job)
    if foreseen_seconds is None:
        return job_seconds(job)
    return max(job.forecast.start_seconds + foreseen_seconds, job.times.now_seconds) - start_seconds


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
        tr("Latency"),
        Quantity.LATENCY,
        partial(wait_curves, job, storages),
        span=partial(_writing_span, job),
        limits=limits,
        heading=marked(heading, is_latency_assumed(job.cluster)),
    )


def _why_no_wait(job: Job[Any], storages: Sequence[SharedStorage]) -> str:
    """Return the sentence in place of the wait. Empty: it isn't known what the job does to other VMs."""
    if is_latency_assumed(job.cluster):
        return ""  # A guess doesn't clear the other VMs.
    if job.phase is JobPhase.DRAFTING and not job.forecast.is_current:
        return ""  # Nor does the forecast of other choices.
    loads = [load for storage in storages if (load := storage.worst)]
    if not any(load.job_bytes_per_second for load in loads):
        return ""
    sentence = "No other VM uses {storage}."
    if any(load.has_other_vms for load in loads):
        sentence = "This hardly slows the other VMs on {storage}."
    names = list_names([storage.san.name for storage in storages], 2)
    return tr(sentence, storage=names)
