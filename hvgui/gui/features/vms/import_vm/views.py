"""The views of an import's graph. The first has the neighbors' wait above the copy's memory, and the steps as bands."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from functools import partial

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.features.vms.import_vm.job import ImportJob
from hvgui.gui.features.vms.import_vm.steps import is_generalized
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.live_chart import Curve
from hvgui.gui.graphs.plot import ShadedBand
from hvgui.gui.jobs.load_views import copy_views, with_sharp_edges
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.views import SECONDS_BEFORE, GraphView, forecast_line
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.space.space_parts import SpaceChange
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import BytesLeft, NewVmMemory


def import_views(job: ImportJob, change: SpaceChange) -> list[GraphView]:
    """Return the views of any copy, in which the traffic gets a view of its own. It has the same shape as the wait."""
    size_bytes = sum(disk.file_bytes for vm in job.records for disk in vm.disks)
    views = []
    for view in copy_views(job, job.place, size_bytes, change):
        if view.name != "load":
            views.append(view)
            continue
        load = replace(view, bands=shade_steps(job))
        traffic = replace(load, name="traffic", title=tr("Traffic"), above=None)
        if _starts_a_vm(job):
            views += [_show_memory(job, load, traffic), traffic]
        else:
            views += [_show_bytes_left(job, load), traffic]
    return views


def _starts_a_vm(job: ImportJob) -> bool:
    if job.phase is JobPhase.DRAFTING:
        return bool(job.records) and job.draft.plan.choices.then_start
    return any(new.is_to_start or new.start is not None for new in job.new_vms)


def _show_memory(job: ImportJob, load: GraphView, traffic: GraphView) -> GraphView:
    """If no VM waits, the traffic stands above it, or nothing would move until the start."""

    def find_upper_view() -> GraphView:
        waiting = None if load.above is None else load.above()
        return waiting or replace(traffic, title=traffic.heading)

    records = job.records
    heading = tr("Memory of the {count} new VMs", count=f"{len(records):,}")
    if len(records) == 1:
        heading = tr("Memory of {vm} on {node}", vm=records[0].name, node=node_name(job.cluster, records[0].owner))
    originals = (copy.original for copy in job.draft.plan.copies[:1] if copy.original.id in job.cluster.vms)
    return replace(
        load,
        heading=heading,
        quantity=Quantity.BYTES,
        curves=partial(_memory_curves, job),
        limits=(),
        above=find_upper_view,
        is_assumed=any(rests_on_stand_in(job.cluster, original, Input.VM_MEMORY) for original in originals),
    )


def _memory_curves(job: ImportJob) -> list[Curve]:
    since_seconds = job.times.start_seconds - SECONDS_BEFORE
    measured = history_of(job.bridge).memory_of_vms(job.own_vms, since_seconds)
    measured = with_sharp_edges(measured, job.written_ns)  # A skip takes no sample at the start.
    forecast = forecast_line(job, NewVmMemory())
    return [Curve(tr("Assigned"), ColorRole.THIRD, measured, forecast, filled=True, stepped=True)]


def _show_bytes_left(job: ImportJob, load: GraphView) -> GraphView:
    """A copy that stays off gets no memory."""

    def list_curves() -> list[Curve]:
        noted = job.readings.bytes_left.line(job.times.now_seconds)
        return [Curve(tr("Left"), ColorRole.MAIN, noted, forecast_line(job, BytesLeft()), filled=True)]

    heading = tr("What is left to copy")
    return replace(load, heading=heading, quantity=Quantity.BYTES, curves=list_curves, limits=(), is_measured=False)


def shade_steps(job: ImportJob) -> tuple[ShadedBand, ...]:
    """Return a band for the copying and one for the start, as they went or as they are forecast."""
    if job.phase is not JobPhase.DRAFTING and not job.backend.is_simulated:
        return ()  # A real cluster's jobs have bands of their own.
    copied_seconds = _find_end(job, job.task_kinds, job.parts.tasks, has_ended=not job.parts.have_active)
    if copied_seconds is None:
        return ()
    bands = [ShadedBand(job.times.start_seconds, copied_seconds, ColorRole.STEP, tr("Copy"))]
    starts = [new.start for new in job.new_vms if new.start is not None]
    started_seconds = _find_end(job, (TaskKind.START,), starts, has_ended=job.phase.is_over)
    if started_seconds is not None and started_seconds > copied_seconds:
        title = tr("Generalize and start" if is_generalized(job) else "Start")
        bands.append(ShadedBand(copied_seconds, started_seconds, ColorRole.STEP, title, strong=False))
    return tuple(bands)


def _find_end(job: ImportJob, kinds: tuple[TaskKind, ...], sent: list[Task], *, has_ended: bool) -> float | None:
    """Return when the last task of these kinds has ended, or will. One that is late lasts until now."""
    if job.phase is not JobPhase.DRAFTING and has_ended:
        return _last_end_seconds(sent)
    ends = [job.times.now_seconds] if sent else []
    preview = job.forecast.preview
    if preview is not None:
        foreseen_seconds = _last_end_seconds(task for task in preview.tasks if task.kind in kinds)
        if foreseen_seconds is not None:
            ends.append(job.forecast.start_seconds + foreseen_seconds - in_seconds(preview.asked_ns))
    return max(ends, default=None)


def _last_end_seconds(tasks: Iterable[Task]) -> float | None:
    return max((in_seconds(task.ended_ns) for task in tasks if task.ended_ns is not None), default=None)
