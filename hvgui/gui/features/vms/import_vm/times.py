"""The times in an import's answer. That of the copy is calculated and that of the start assumed, so they stay apart."""

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.results.brief import Figure
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.features.vms.import_vm.job import ImportJob
from hvgui.gui.features.vms.import_vm.steps import seconds_of
from hvgui.gui.jobs.answers.figures import mark_if_speed_is_assumed, time_figures, whole_time
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import Preview


def forecast_times(preview: Preview, *, only_fast_end: bool = False) -> list[Figure]:
    """Return how long the copy will take, and then the start if there is one."""
    if preview.duration_seconds is None:
        return []
    start_seconds = _start_seconds(preview.tasks)
    copy_seconds = preview.duration_seconds - start_seconds
    if preview.time_range is None:
        return _before_start(whole_time(copy_seconds), start_seconds)
    time_range = preview.time_range.without(start_seconds)
    if only_fast_end:
        return _before_start(whole_time(time_range.low_seconds), start_seconds)
    # The whole range decides whether it's too wide for a figure, because its explanation gives it instead.
    time = whole_time(copy_seconds, preview.time_range)
    if not preview.time_range.is_too_wide:
        time = replace(time, value=time_range.text)
    return _before_start(time, start_seconds)


def running_times(job: ImportJob) -> list[Figure]:
    """Return what is left of the copy, or else of the start."""
    if not job.backend.is_simulated or not any(new.is_to_start for new in job.new_vms):
        return list(time_figures(job))
    if not job.parts.have_active:
        return [replace(time, label=marked(time.label)) for time in time_figures(job)]
    preview = job.forecast.preview
    start_seconds = 0.0 if preview is None else _start_seconds(preview.tasks)
    start_seconds = start_seconds or job.cluster.profile.timings.boot_seconds
    end_ns = job.expected_end_ns()
    if end_ns is None or in_seconds(end_ns - job.bridge.time_ns) < start_seconds:
        return list(time_figures(job))
    copy_seconds = in_seconds(end_ns - job.bridge.time_ns) - start_seconds
    return [Figure(format_time_left(copy_seconds), tr("until copied"))]


def result_times(job: ImportJob) -> list[Figure]:
    """Return how long the copy took."""
    starts = [new.start for new in job.new_vms if new.start is not None]
    copy_seconds = seconds_of(job.parts.tasks) or 0.0
    (copy_time,) = _before_start(whole_time(copy_seconds), _start_seconds([*job.parts.tasks, *starts]))
    return [mark_if_speed_is_assumed(job, copy_time)]


def _start_seconds(tasks: Sequence[Task]) -> float:
    """Return how long guests are still starting after the last file was copied."""
    copy_seconds = seconds_of(task for task in tasks if task.kind is not TaskKind.START)
    return (seconds_of(tasks) or 0.0) - (copy_seconds or 0.0)


def _before_start(copy_time: Figure, start_seconds: float) -> list[Figure]:
    """A start follows, whose time is no figure: the lab assumes the same for every guest."""
    if not start_seconds:
        return [copy_time]
    return [replace(copy_time, label=tr("copy time"))]
