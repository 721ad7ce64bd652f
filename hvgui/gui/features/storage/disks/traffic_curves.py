"""The curves of a VM's disks in a job's graph: what was measured, and the forecast."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from hvgui.cluster.records.storage import Slot
from hvgui.gui.features.storage.disks.disk_traffic import DiskGroup, DiskTraffic, disk_metrics
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.live_chart import Curve
from hvgui.gui.graphs.plot import EMPTY_LINE
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.views import GraphView
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import DiskMetric


def traffic_view(
    job: Job[Any], traffic: DiskTraffic, groups: Sequence[DiskGroup], new_slots: frozenset[Slot] = frozenset()
) -> GraphView:
    """Return the view with a curve for each group."""
    curves = partial(_curves, job, traffic, groups, new_slots)
    metrics = tuple(disk_metrics(job.cluster.vms[job.vms[0]], groups))
    note = ""
    if new_slots and job.backend.is_simulated:
        note = tr("In the lab, a guest spreads its load evenly over the disks that it uses.")
    title = tr("Disk activity")
    return GraphView("activity", title, Quantity.RATE, curves, metrics, note=note, short_title=tr("Activity"))


def _curves(
    job: Job[Any], traffic: DiskTraffic, groups: Sequence[DiskGroup], new_slots: frozenset[Slot]
) -> list[Curve]:
    (vm,) = job.vms
    traffic.collect(history_of(job.bridge), vm)
    curves: list[Curve] = []
    for group in groups:
        measured = traffic.line_of(group)
        forecast = job.forecast.line(DiskMetric(vm, group.present))
        # The dashed line of an idle disk would only hide the axis.
        is_idle = bool(curves) and not forecast[1].any()
        is_telling = job.backend.is_simulated and not is_idle
        is_new = not new_slots.isdisjoint(group.present)
        if job.phase.is_over or not (is_new or is_telling):
            forecast = EMPTY_LINE
        if group.present or measured[1].any():
            curves.append(Curve(group.name, group.role, measured, forecast, filled=is_new))
    return curves
