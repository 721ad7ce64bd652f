"""The answer of a job on storage at an invented speed. The judge gives it the color that such a lab would get."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.results.brief import PENDING, Brief, Figure
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.slow_disks import SLOW_DISKS, DiskEffect, format_wait
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.jobs.answers.copy_time import foreseen_copy_time
from hvgui.gui.jobs.answers.draft_answer import with_caveats_of_form
from hvgui.gui.jobs.answers.sentences import with_wait_in_quiet_line
from hvgui.gui.jobs.experiment.writing.graphs import peak_latency_seconds, worst_load_of
from hvgui.gui.jobs.graphs.route import name_device
from hvgui.gui.jobs.job import Job
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.experiments.writing_experiment import WritingRoute
from hvgui.lab.forecasts.judge import judge

if TYPE_CHECKING:
    from hvgui.lab.forecasts.preview import Preview


def answer_at_speed(job: Job[Any], route: WritingRoute, tried: Preview, real: Preview) -> Brief:
    """Return the answer on the `tried` forecast, beside the figures of the `real` one."""
    if tried.refusals:
        return Brief(tr("The job would be refused"), Rating.BAD, outcome=tried.refusals[0].message)
    figures = tuple(_compare_times(tried, real))
    if route.volumes_as_ntfs:
        doubt = tr("That holds for NTFS. The file system wasn't read, and on ReFS the speed doesn't matter.")
        return Brief(_describe_time(tried), NEUTRAL, outcome=doubt, figures=figures)
    if not route.has_tracks:
        doubt = tr("Only the time is forecast, because it isn't known how busy the storage is.")
        return Brief(_describe_time(tried), NEUTRAL, outcome=doubt, figures=figures)
    figures += tuple(_compare_latencies(tried, real))
    words = _describe_other_vms(tried, name_device(job.cluster, route.device))
    if tried.harm is None:
        return Brief(tr("Checking what this does to the cluster..."), code=PENDING, figures=figures)
    harm = with_caveats_of_form(job, tried.harm)
    answer = judge(harm, tried.consequences, replace(words, figures=figures))
    # The graphs get the height of the notes, and of the row Afterward, whose warnings are among the remarks.
    answer = with_wait_in_quiet_line(replace(answer, afterward=()))
    return answer.without(lambda remark: remark.rating is NEUTRAL and remark.code != SLOW_DISKS)


def _describe_time(tried: Preview) -> str:
    if tried.duration_seconds is None:
        return tr("It would take longer than {time}", time=format_time_left(float(tried.seconds[-1])))
    return tr("It would take {time}", time=_time_at_speed(tried, tried.duration_seconds).value)


def _time_at_speed(preview: Preview, duration_seconds: float) -> Figure:
    """The slider gives the speed, so the time of the graph takes the place of a range about it."""
    time_range = preview.time_range
    if time_range is None or not _gives_way(time_range):
        return foreseen_copy_time(preview, duration_seconds)
    time = foreseen_copy_time(replace(preview, time_range=None), duration_seconds)
    return Figure(f"≥ {time.value}" if time_range.unread_bytes else time.value, marked(time.label))


def _gives_way(time_range: TimeRange | None) -> bool:
    return time_range is not None and (time_range.is_too_wide or time_range.guess is Guess.STORAGE_SPEED)


def _describe_other_vms(tried: Preview, device: str) -> Brief:
    slow = tried.slow_disks
    if slow is None or slow.effect is not DiskEffect.SLOW:
        is_known = tried.duration_seconds is not None and (slow is None or slow.effect is not DiskEffect.UNKNOWN)
        return Brief(tr("No other VM would be slow for long") if is_known else _describe_time(tried), Rating.GOOD)
    (remark,) = slow.remarks()
    headline = counted(slow.vm_count, "{vm} may be slow", "{count} VMs may be slow", vm=slow.vm_name)
    templates = ("It shares {device} with the job for {time}.", "They share {device} with the job for {time}.")
    reason = counted(slow.vm_count, *templates, device=device, time=slow.duration_text)
    return replace(Brief("").with_lead(replace(remark, text=headline)), outcome=reason)


def _compare_times(tried: Preview, real: Preview) -> Iterator[Figure]:
    if tried.duration_seconds is None:
        yield Figure(f"> {format_time_left(float(tried.seconds[-1]))}", tr("in all"))
        return
    time = _time_at_speed(tried, tried.duration_seconds)
    if real.duration_seconds is not None and not _gives_way(real.time_range):
        real_time = foreseen_copy_time(real, real.duration_seconds)
        if real_time.value != time.value:
            time = replace(time, label=tr("instead of {real}", real=real_time.value))
    yield time


def _compare_latencies(tried: Preview, real: Preview) -> Iterator[Figure]:
    loads = worst_load_of(tried)
    if loads is None:
        return
    latency = format_wait(peak_latency_seconds(loads))
    label = tr("mean latency")
    real_loads = worst_load_of(real)
    if real_loads is not None and (real_latency := format_wait(peak_latency_seconds(real_loads))) != latency:
        label = tr("latency, not {real}", real=real_latency)
    is_slow = tried.slow_disks is not None and tried.slow_disks.effect is DiskEffect.SLOW
    yield Figure(latency, label, Rating.WARNING if is_slow else None)
