"""The curves of a VM's disks in a job's graph: what was measured, and the forecast."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.gui.features.storage.disks.disk_traffic import DiskGroup, DiskTraffic, disk_metrics
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.live_chart import Curve
from hvgui.gui.jobs.graphs.load_curves import stacked_curve, with_sharp_edges
from hvgui.gui.jobs.graphs.load_views import load_view, writing_views
from hvgui.gui.jobs.graphs.views import GraphView, forecast_line, range_views
from hvgui.gui.jobs.job import Job
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import DiskMetric


def guest_views(
    job: Job[Any], traffic: DiskTraffic, groups: Sequence[DiskGroup], place: StoragePlace | None, writing_bytes: int
) -> list[GraphView]:
    """Return what the guest reads and writes, below the VMs that wait. The job's own traffic would dwarf it."""
    vm = job.cluster.vms[job.vms[0]]
    if job.backend.is_simulated and source_of(job.cluster, Input.DISK_LOAD, vm).is_stand_in:
        return writing_views(job, [place], writing_bytes, "This job")
    title = tr("What {vm} reads and writes", vm=vm.name)
    guest = GraphView("guest", title, Quantity.RATE, partial(_curves, job, traffic, groups), disk_metrics(vm, groups))
    return [*range_views(job), load_view(job, guest, [place] if writing_bytes else [])]


def _curves(job: Job[Any], traffic: DiskTraffic, groups: Sequence[DiskGroup]) -> list[Curve]:
    (vm,) = job.vms
    traffic.collect(history_of(job.bridge), vm)
    curves: list[Curve] = []
    for group in groups:
        if not group.present:
            continue
        measured = traffic.line_of(group)
        forecast = EMPTY_LINE
        if job.backend.is_simulated:
            forecast = forecast_line(job, DiskMetric(vm, group.present))
        if job.backend.is_simulated and job.times.ended_ns is not None:
            # A sample at the very end already has the new disk in use.
            measured = with_sharp_edges(measured, job.times.ended_ns - 1)
        # A new disk takes over a part of the guest's load. Side by side, the VM would seem to get slower.
        curves.append(stacked_curve(group.name, group.role, measured, forecast))
    return curves
