"""The stage of a job on storage: its progress, and the traffic of the storage that limits it."""

import math
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from itertools import islice
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.devices import Device, DeviceKind
from hvgui.cluster.results.job_route import JobRoute
from hvgui.cluster.rules.measurements.copy_speeds import drive_bytes_per_second
from hvgui.cluster.rules.storage.neighbors import lun_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import LimitLine
from hvgui.gui.jobs.graphs.course import JobWords
from hvgui.gui.jobs.graphs.load_curves import drive_curves, san_curves
from hvgui.gui.jobs.graphs.progress_view import progress_view
from hvgui.gui.jobs.graphs.route import find_route, name_device
from hvgui.gui.jobs.graphs.storage_contention import (
    SharedStorage,
    find_shared_storage,
    is_load_known,
)
from hvgui.gui.jobs.graphs.views import (
    GraphView,
    Span,
    foreseen_writing_seconds,
    job_seconds,
    writes_anything,
)
from hvgui.gui.jobs.job import Job
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import BytesLeft, Metric, SanTraffic, TaskTraffic

TRAFFIC_VIEW = "traffic"
_MIN_WRITING_SECONDS = 1.0
_MARGIN_SHARE = 0.1
_PAST_SHARE = 0.3
_AXIS_STEP = 1.25
"""The axis grows by this factor, so that it doesn't change with each new forecast. The job fills over half of it."""
_MAX_LIMIT_FACTOR = 5.0
"""A limit that is so many times higher than the traffic stays out of view, or the curve would become flat."""


def load_metrics(cluster: Cluster, *places: StoragePlace | None) -> tuple[Metric, ...]:
    """Return what a forecast has to record for the views of a job in these places."""
    luns = (lun_of(cluster, place) for place in places)
    sans = dict.fromkeys(lun.san for lun in luns if lun is not None)
    return (BytesLeft(), TaskTraffic(), *map(SanTraffic, sans))


def writing_views(
    job: Job[Any], places: Sequence[StoragePlace | None], size_bytes: float, words: JobWords
) -> list[GraphView]:
    """Return Progress, and Traffic if the load is known. Empty: the job writes nothing.

    `places`: where it writes, and then where else it reads or writes.
    """
    has_unread_files = job.drawn_range is not None and job.drawn_range.unread_bytes > 0
    if not writes_anything(job, size_bytes) and not has_unread_files:
        return []
    place = next(iter(places), None)
    is_known = is_load_known(job, place)
    storages = find_shared_storage(job, *places) if is_known else []
    progress = progress_view(job, place, size_bytes, words, storages)
    views = [replace(progress, metrics=load_metrics(job.cluster, *places))]
    if not is_known:
        return views
    route = find_route(job)
    traffic_views = (_traffic_view(job, device, storages, words, route) for device in _storages_of(job, route, place))
    return [*views, *islice(filter(None, traffic_views), 1)]


def _storages_of(job: Job[Any], route: JobRoute | None, place: StoragePlace | None) -> list[Device]:
    """Return the storage that limits the job, if any does, and the one that it writes to."""
    if route is None or route.destination is None:
        return [device_of_place(job.cluster, place)]  # Its forecast hasn't come yet, or it's over within a second.
    stops = (route.limit, route.destination)
    return [stop.device for stop in stops if stop is not None and stop.device.kind.is_storage]


def device_of_place(cluster: Cluster, place: StoragePlace | None) -> Device:
    """Return the storage system or the drive that has a place."""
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
    heading = tr("Traffic of {storage}", storage=name)
    return GraphView(
        TRAFFIC_VIEW,
        tr("Traffic"),
        Quantity.RATE,
        curves,
        span=partial(_writing_span, job),
        limits=[limit],
        # An inventory has at most the guests' average traffic.
        is_assumed=is_imported(cluster),
        heading=heading,
    )


def _san_limit(storage: SharedStorage) -> LimitLine:
    san = storage.san
    top = max(storage.past.max_bytes_per_second, storage.forecast.max_bytes_per_second)
    is_near = storage.worst is None or not storage.worst.job_bytes_per_second
    is_near |= san.bytes_per_second <= _MAX_LIMIT_FACTOR * top
    return LimitLine(san.bytes_per_second, tr("Limit of {storage}", storage=san.name), ColorRole.SECOND, is_near)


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
