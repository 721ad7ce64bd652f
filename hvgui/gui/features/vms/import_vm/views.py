"""The views of an import's graph. Those of the storage's traffic and of the wait have the steps as bands."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.rules.storage.neighbors import lun_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.features.vms.import_vm.job import ImportJob
from hvgui.gui.features.vms.import_vm.steps import is_generalized
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.jobs.graphs.load_views import copy_views
from hvgui.gui.jobs.graphs.views import GraphView
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.space.space_parts import SpaceChange
from hvgui.gui.style.translate import tr


def import_views(job: ImportJob, change: SpaceChange) -> list[GraphView]:
    """Return the views of any copy, with the steps of an import behind them."""
    size_bytes = sum(disk.file_bytes for vm in job.records for disk in vm.disks)
    names = ["Copy reads", "Copy writes"] if _reads_where_it_writes(job) else ["Copy"]
    views = copy_views(job, job.place, size_bytes, change, names=names, others=job.sources)
    bands = shade_steps(job)
    return [replace(view, bands=bands) if view.name in ("traffic", "wait") else view for view in views]


def _reads_where_it_writes(job: ImportJob) -> bool:
    """Return whether the job copies a VM within one SAN. An export is read from somewhere else."""
    plan = job.draft.plan
    if not plan.cloned_vms:
        return False
    disks = (*plan.copies[0].original.disks, *plan.copies[0].vm.disks)
    luns = (lun_of(job.cluster, StoragePlace.of(job.cluster, disk)) for disk in disks)
    return len({None if lun is None else lun.san for lun in luns}) == 1


def shade_steps(job: ImportJob) -> tuple[ShadedBand, ...]:
    """Return a band for the copying and one for the start, as they went or as they are forecast."""
    if job.phase is not JobPhase.DRAFTING and not job.backend.is_simulated:
        return ()  # A real cluster's jobs have bands of their own.
    copied_seconds = _find_end(job, job.copy_kinds, job.parts.tasks, has_ended=not job.parts.have_active)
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
