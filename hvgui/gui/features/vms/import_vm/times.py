"""The times in an import's answer. That of the copy is calculated and that of the start assumed, so they stay apart."""

from msgspec.structs import replace

from hvgui.cluster.results.brief import Figure
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.features.vms.import_vm.job import ImportJob
from hvgui.gui.jobs.answers.copy_time import before_start, foreseen_copy_time, seconds_of, seconds_of_starts
from hvgui.gui.jobs.answers.figures import mark_if_speed_is_assumed, time_figures, whole_time
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import Preview


def forecast_times(preview: Preview, *, only_fast_end: bool = False) -> list[Figure]:
    """Return how long the copy will take, unless the forecast ends before that."""
    if preview.duration_seconds is None:
        return []
    if preview.time_range is None or not only_fast_end:
        return [foreseen_copy_time(preview, preview.duration_seconds)]
    start_seconds = seconds_of_starts(preview.tasks)
    return [before_start(whole_time(preview.time_range.without(start_seconds).low_seconds), start_seconds)]


def running_times(job: ImportJob) -> list[Figure]:
    """Return what is left of the copy, or else of the start."""
    if not job.backend.is_simulated or not any(new.is_to_start for new in job.new_vms):
        return list(time_figures(job))
    if not job.parts.have_active:
        return [replace(time, label=marked(time.label)) for time in time_figures(job)]
    preview = job.forecast.preview
    start_seconds = 0.0 if preview is None else seconds_of_starts(preview.tasks)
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
    copy_time = before_start(whole_time(copy_seconds), seconds_of_starts([*job.parts.tasks, *starts]))
    return [mark_if_speed_is_assumed(job, copy_time)]
