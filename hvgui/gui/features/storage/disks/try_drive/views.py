"""The graphs of a guest that writes: the traffic of its disks, above how far the drive has filled."""

import math
from functools import partial
from typing import TYPE_CHECKING

import numpy as np

from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.guest_drives import has_growing_file
from hvgui.cluster.rules.vms.guests import GuestDisk
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.features.storage.disks.disk_traffic import DiskGroup, new_disk_name
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine
from hvgui.gui.jobs.graphs.load_curves import with_sharp_edges
from hvgui.gui.jobs.graphs.storage_contention import is_load_known
from hvgui.gui.jobs.graphs.views import GraphView, Span, forecast_line, job_seconds
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.ring_buffers import Line
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import DiskMetric, FilledBytes

if TYPE_CHECKING:
    from hvgui.gui.features.storage.disks.try_drive.job import GuestWriteJob

_DRIVE = ColorRole.THIRD
"""Green, like the new disk in the guest's card."""
_BEFORE_END_NS = 100_000
"""A sample at the very end of the write no longer has it, so the line falls just before."""
_SECONDS_BEFORE_ATTACHING = 10.0
_MAX_SECONDS_BEFORE = 60.0
_MIN_SECONDS_AHEAD = 20.0
_ROOM_AFTER = 1.15
_LIVE_SECONDS_AFTER = 60.0
"""For so long after the write, the axis follows the clock. Then it stays on the write."""
_AXIS_STEP_SECONDS = 10.0
"""The ends of the axis are multiples of this, so that it doesn't move with each frame."""


def drive_views(job: GuestWriteJob) -> list[GraphView]:
    """Return the one view of the job, unless its disk is gone."""
    seen = job.drive
    if seen is None:
        return []
    traffic = DiskMetric(job.vm.id, (seen.disk.slot,))
    filled = FilledBytes(job.vm.id, seen.disk.slot)
    is_assumed = not is_load_known(job, StoragePlace.of(job.cluster, seen.disk))
    view = GraphView(
        "drive",
        tr("What {vm} reads and writes", vm=job.vm.name),
        Quantity.RATE,
        partial(_traffic_curves, job, seen, traffic),
        (traffic, filled),
        span=partial(_span, job),
        is_assumed=is_assumed,
        below=_filled_view(job, seen, filled),
    )
    return [view]


def _traffic_curves(job: GuestWriteJob, seen: GuestDisk, metric: DiskMetric) -> list[Curve]:
    vm = job.vm
    slots = frozenset(metric.slots)
    job.traffic.collect(history_of(job.bridge), vm.id)
    curves = []
    if not source_of(job.cluster, Input.DISK_LOAD, vm).is_stand_in:
        *others, _ = job.traffic.groups(vm, slots, None)
        curves = [Curve(group.name, ColorRole.MAIN, job.traffic.line_of(group)) for group in others]
    measured = job.traffic.line_of(DiskGroup(_DRIVE, slots, job.attached_seconds))
    if job.task is not None:
        end_ns = None if job.task.ended_ns is None else job.task.ended_ns - _BEFORE_END_NS
        measured = with_sharp_edges(measured, job.task.asked_ns, end_ns)
    name = new_disk_name(seen.disk) if job.drive_name == seen.disk.name else job.drive_name
    return [*curves, Curve(name, _DRIVE, measured, _foreseen_traffic(job, metric), filled=True)]


def _foreseen_traffic(job: GuestWriteJob, metric: DiskMetric) -> Line:
    """The write begins and ends between two points of the forecast."""
    forecast = forecast_line(job, metric)
    preview = job.forecast.preview
    if preview is None or not preview.duration_seconds:
        return forecast
    start_ns = nanoseconds(job.forecast.start_seconds)
    return with_sharp_edges(forecast, start_ns, start_ns + nanoseconds(preview.duration_seconds) - _BEFORE_END_NS)


def _filled_view(job: GuestWriteJob, seen: GuestDisk, metric: FilledBytes) -> GraphView:
    title = tr("The file {name}", name=seen.disk.name)
    if not has_growing_file(seen):
        title = tr("Data on {drive}", drive=job.drive_name)
    return GraphView(
        "filled",
        title,
        Quantity.BYTES,
        partial(_filled_curves, job, metric),
        is_measured=False,
        goal=seen.disk.size_bytes,
        limits=(LimitLine(seen.disk.size_bytes, tr("What the guest sees")),),
    )


def _filled_curves(job: GuestWriteJob, metric: FilledBytes) -> list[Curve]:
    now_seconds = job.times.now_seconds
    times, sizes = job.filled.line(now_seconds)
    if len(times) and job.phase is not JobPhase.RUNNING:
        times = np.append(times, now_seconds)
        sizes = np.append(sizes, sizes[-1])
    return [Curve(tr("Size"), _DRIVE, (times, sizes), forecast_line(job, metric), filled=True)]


def _span(job: GuestWriteJob) -> Span:
    """Return an axis from the arrival of the disk, if that is recent, to a little after the write."""
    began_seconds = job.times.start_seconds
    start_seconds = max(job.attached_seconds - _SECONDS_BEFORE_ATTACHING, began_seconds - _MAX_SECONDS_BEFORE)
    end_seconds = began_seconds + max(_MIN_SECONDS_AHEAD, _ROOM_AFTER * job_seconds(job))
    end_seconds = max(end_seconds, min(job.times.now_seconds + 1.0, end_seconds + _LIVE_SECONDS_AFTER))
    return (
        _AXIS_STEP_SECONDS * math.floor(start_seconds / _AXIS_STEP_SECONDS),
        _AXIS_STEP_SECONDS * math.ceil(end_seconds / _AXIS_STEP_SECONDS),
    )
