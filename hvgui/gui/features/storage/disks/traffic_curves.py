"""The curves of a VM's disks in a job's graph: what was measured, and the forecast."""

import math
from collections.abc import Sequence
from functools import partial
from typing import Any

import numpy as np

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.gui.features.storage.disks.disk_traffic import DiskGroup, DiskTraffic, disk_metrics
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve
from hvgui.gui.jobs.graphs.load_curves import stacked_curve, with_sharp_edges
from hvgui.gui.jobs.graphs.views import GraphView, Span, forecast_line, job_seconds
from hvgui.gui.jobs.job import Job
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import DiskMetric

_MIN_SECONDS_AHEAD = 30.0
_SECONDS_BEFORE = 30.0
_JUMP_SECONDS = 1e-6
_AXIS_STEP_SECONDS = 10.0
"""The axis ends on a multiple of this, so that it doesn't change with each new forecast."""
_LIVE_SECONDS_AFTER = 90.0
"""For so long after the job, the axis follows the clock. Then it stays on the job."""


def guest_views(
    job: Job[Any], vm: VirtualMachine, traffic: DiskTraffic, groups: Sequence[DiskGroup]
) -> list[GraphView]:
    """Return what the guest reads and writes, unless that is nothing or made up. It shows that the VM runs on."""
    if job.backend.is_simulated and source_of(job.cluster, Input.DISK_LOAD, vm).is_stand_in:
        return []
    if not _has_traffic(job, vm, traffic, groups):
        return []
    guest = GraphView(
        "load",
        tr("Traffic"),
        Quantity.RATE,
        partial(_curves, job, vm, traffic, groups),
        disk_metrics(vm, groups),
        span=partial(_span, job),
        heading=tr("What {vm} reads and writes", vm=vm.name),
    )
    return [guest]


def _has_traffic(job: Job[Any], vm: VirtualMachine, traffic: DiskTraffic, groups: Sequence[DiskGroup]) -> bool:
    """Until a sample or the forecast tells, a guest that runs is taken to use its disks."""
    traffic.collect(history_of(job.bridge), vm.id)
    lines = [traffic.line_of(group) for group in groups]
    lines += [job.forecast.line(metric) for metric in disk_metrics(vm, groups)]
    rates = np.concatenate([values for _, values in lines])
    return vm.is_running and (bool(rates.any()) or not len(rates))


def _span(job: Job[Any]) -> Span:
    ahead_seconds = max(_MIN_SECONDS_AHEAD, job_seconds(job) + _AXIS_STEP_SECONDS / 2)
    passed_seconds = job.times.now_seconds - job.times.start_seconds
    ahead_seconds = max(ahead_seconds, min(passed_seconds + 1.0, ahead_seconds + _LIVE_SECONDS_AFTER))
    ahead_seconds = _AXIS_STEP_SECONDS * math.ceil(ahead_seconds / _AXIS_STEP_SECONDS)
    return job.times.start_seconds - _SECONDS_BEFORE, job.times.start_seconds + ahead_seconds


def _curves(job: Job[Any], vm: VirtualMachine, traffic: DiskTraffic, groups: Sequence[DiskGroup]) -> list[Curve]:
    curves: list[Curve] = []
    for group in groups:
        if not group.present:
            continue
        measured = traffic.line_of(group)
        forecast = EMPTY_LINE
        if job.backend.is_simulated:
            forecast = _steady(forecast_line(job, DiskMetric(vm.id, group.present)), _job_end_seconds(job))
        if job.backend.is_simulated and job.times.ended_ns is not None:
            # A sample at the very end already has the new disk in use.
            measured = with_sharp_edges(measured, job.times.ended_ns - 1)
        # A new disk takes over a part of the guest's load. Side by side, the VM would seem to get slower.
        curves.append(stacked_curve(group.name, group.role, measured, forecast))
    used = [curve for curve in curves if curve.measured[1].any() or curve.forecast[1].any()]
    if len(used) != 1:
        return curves
    # A single layer would be a block, behind which the job's phases are hidden.
    (only,) = used
    return [Curve(only.name, ColorRole.MAIN, only.measured, _steady(only.forecast, math.inf), filled=True)]


def _job_end_seconds(job: Job[Any]) -> float:
    preview = job.forecast.preview
    if preview is None or preview.duration_seconds is None:
        return math.inf
    return job.forecast.start_seconds + preview.duration_seconds


def _steady(forecast: Line, end_seconds: float) -> Line:
    """Return a forecast without the guest's noise: its mean until the job's end, and its mean afterward."""
    times, rates = forecast
    is_before = times < end_seconds
    if not is_before.any() or is_before.all():
        return times, np.full(len(times), rates.mean() if len(times) else 0.0)
    corners = np.array([times[0], end_seconds - _JUMP_SECONDS, end_seconds, times[-1] + _JUMP_SECONDS])
    return corners, np.repeat([rates[is_before].mean(), rates[~is_before].mean()], 2)
