"""The answer of a real step that is writing: its phase, how far that is, and what it costs the other VMs."""

from collections.abc import Iterator
from heapq import nlargest
from statistics import fmean
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import Brief, Countdown, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.slow_disks import MAX_NAMES, name_worst
from hvgui.cluster.results.time_range import format_time_range
from hvgui.cluster.values.units import format_percent
from hvgui.exchange.recording.live_readings import FileWork
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.jobs.real_writing.job import WritingJob
from hvgui.gui.jobs.real_writing.neighbors import NeighborWait
from hvgui.gui.jobs.real_writing.written import WrittenSoFar
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.messages.step_progress import WhyUnmeasured
from hvgui.requests.core.request import vm_name

_NOTICEABLE_FACTOR = 1.5
"""Our own limit: polled latencies vary by less than this without any job."""
_WHY_UNMEASURED = {
    WhyUnmeasured.NO_JOB: "Hyper-V reports no percentage.",
    WhyUnmeasured.SEVERAL_JOBS: "Its progress can't be told from that of another job.",
    WhyUnmeasured.NO_ANSWER: "Its progress hasn't been read.",
}


def describe_writing(job: WritingJob[Any], written: WrittenSoFar) -> Brief:
    """Return the answer of a job whose real step is open."""
    progress = written.progress
    sentences = [describe_wait(job.cluster, job.neighbor_wait)]
    if progress.has_written:
        sentences = [tr("It's in progress until a poll shows the result.")]
    elif progress.has_stopped:
        sentences = [tr("hvgui is reading where the files are.")]
    elif progress.why_unmeasured is not None:
        sentences.append(tr(_WHY_UNMEASURED[progress.why_unmeasured]))
    figures = tuple(_list_figures(job, written))
    return Brief(job.name_phase(progress), Rating.IN_PROGRESS, outcome=" ".join(sentences), figures=figures)


def _list_figures(job: WritingJob[Any], written: WrittenSoFar) -> Iterator[Figure]:
    # An import follows the export, at a speed of its own.
    is_export = written.progress.work is FileWork.EXPORT
    if written.done_share is not None:
        yield Figure(format_percent(written.done_share), tr("exported" if is_export else "done"))
    if written.speed is None:
        yield Figure(format_time_left(job.times.now_seconds - job.times.start_seconds), tr("elapsed"))
        return
    left = format_time_range(max(1.0, written.speed.low_seconds_left), max(1.0, written.speed.high_seconds_left))
    yield Figure(left, tr("left to export")) if is_export else Countdown(left, tr("left"))


def describe_wait(cluster: Cluster, wait: NeighborWait) -> str:
    """Return the sentence on how long the other VMs wait now."""
    if not wait.has_neighbors:
        return tr("No other running VM uses this storage.")
    if not wait.newest:
        return tr("The wait of the other VMs wasn't measured.")
    mean_seconds = fmean(wait.newest.values())
    factor = None if wait.usual_seconds is None else mean_seconds / wait.usual_seconds
    if factor is None:
        templates = ("{vm} waits {time} for its disks.", "{vm} wait {time} for their disks.")
    elif factor < _NOTICEABLE_FACTOR:
        templates = ("{vm} isn't noticeably slowed.", "{count} other VMs aren't noticeably slowed.")
    else:
        templates = ("{vm} waits {factor} times as long.", "{vm} wait {factor} times as long.")
    worst_vms = nlargest(MAX_NAMES, wait.newest, key=wait.newest.__getitem__)
    return counted(
        len(wait.newest),
        *templates,
        vm=name_worst([vm_name(cluster, vm) for vm in worst_vms], len(wait.newest)),
        time=Quantity.LATENCY.text_of(mean_seconds),
        factor=_format_factor(factor or 0.0),
    )


def _format_factor(factor: float) -> str:
    """Without a decimal, 1.5 would read as twice as long."""
    return f"{factor:.2g}" if factor < 3 else f"{factor:,.0f}"
