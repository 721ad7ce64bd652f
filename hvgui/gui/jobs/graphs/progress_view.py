"""The view Progress of a job on storage: what is written in which phase, above the other VMs' latency.

A lab feeds it with its forecast and its samples, and a real step with its polls.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.axes import Quantity, steady_span
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.jobs.graphs.course import JobWords, VmCourse, list_courses
from hvgui.gui.jobs.graphs.latency_view import latency_view, why_no_latency
from hvgui.gui.jobs.graphs.route import describe_limit
from hvgui.gui.jobs.graphs.storage_contention import SharedStorage, is_load_known
from hvgui.gui.jobs.graphs.views import GraphView, Span, job_seconds
from hvgui.gui.jobs.graphs.written_curve import whole_bytes_of, written_curve
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.lanes.stretches import Stretch
from hvgui.gui.style.translate import tr

PROGRESS_VIEW = "progress"
_PAST_SHARE = 0.16
_AFTER_SHARE = 0.05
"""The label of a short last phase stands behind it."""


def progress_view(
    job: Job[Any], place: StoragePlace | None, size_bytes: float, words: JobWords, storages: Sequence[SharedStorage]
) -> GraphView:
    """Return the view of a draft, or of a job in a lab."""
    courses = list_courses(job, words)
    span = span_of_courses(job, courses)
    stretches = [stretch for course in courses for stretch in course.stretches]
    writing = [stretch for stretch in stretches if stretch.stage.writes]
    whole_bytes = whole_bytes_of(job, size_bytes)
    latency = latency_view(job, storages, span)
    time_range = job.drawn_range
    is_assumed = job.backend.is_simulated and not is_load_known(job, place)
    if time_range is not None:
        is_assumed = time_range.is_assumed or time_range.unread_bytes > 0

    def curves() -> list[Curve]:
        return [written_curve(job, whole_bytes, writing, span)]

    view = replace(
        written_view(job, place, whole_bytes, span),
        curves=curves,
        is_assumed=is_assumed,
        below=latency,
        note="" if latency else why_no_latency(job, storages),
        limit_text=describe_limit(job, is_several=len(courses) > 1),
    )
    # Beside the band of a range, the end of a phase would be a guess.
    return view if time_range is not None or len(courses) > 1 else replace(view, bands=phase_bands(stretches))


def written_view(job: Job[Any], place: StoragePlace | None, whole_bytes: float, span: Span) -> GraphView:
    """Return the view without any curves."""
    heading = tr("Written")
    if place is not None and place.exists_in(job.cluster):
        heading = tr("Written to {place}", place=place.name_in_sentence(job.cluster))
    return GraphView(
        PROGRESS_VIEW,
        tr("Progress"),
        Quantity.BYTES,
        list,
        span=lambda: span,
        heading=heading,
        is_measured=False,
        goal=whole_bytes,
        counts_from_start=True,
    )


def phases_view(job: Job[Any], courses: Sequence[VmCourse]) -> GraphView:
    """Return the view of a job that has no line to draw: a row for each phase of its VM."""
    rows = [
        VmCourse(tr(stretch.stage.value), course.phase, [stretch])
        for course in courses[:1]
        for stretch in course.stretches
    ]
    span = partial(span_of_courses, job, courses)
    return GraphView(
        PROGRESS_VIEW,
        tr("Progress"),
        Quantity.BYTES,
        list,
        span=span,
        heading=tr("Phases"),
        rows=rows,
        counts_from_start=True,
    )


def phase_bands(stretches: Sequence[Stretch]) -> tuple[ShadedBand, ...]:
    """Return a band for each phase, and a line between two of them and for each mark."""
    bands = [_band_of(stretch) for stretch in stretches if not stretch.is_mark]
    if len(bands) > 1:
        bands[-1] = replace(bands[-1], needs_label=True)  # There is room behind it.
    lines = {band.start_seconds: replace(band, end_seconds=band.start_seconds, label="") for band in bands[1:]}
    # Of marks at one moment, the last has the line.
    marks = (_band_of(stretch) for stretch in stretches if stretch.is_mark)
    lines.update((mark.start_seconds, mark) for mark in marks)
    return (*bands, *(replace(line, is_line=True, needs_label=True) for line in lines.values()))


def _band_of(stretch: Stretch) -> ShadedBand:
    return ShadedBand(in_seconds(stretch.start_ns), in_seconds(stretch.end_ns), ColorRole.STEP, tr(stretch.stage.value))


def span_of_courses(job: Job[Any], courses: Sequence[VmCourse]) -> Span:
    """Return an axis that has all phases, or the slow end of a range. Several VMs draw no range."""
    start_seconds = job.times.start_seconds
    ends_seconds = [in_seconds(course.stretches[-1].end_ns) for course in courses if course.stretches]
    seconds = max(ends_seconds) - start_seconds if ends_seconds else job_seconds(job)
    if job.drawn_range is not None and len(courses) <= 1:
        seconds = job.drawn_range.high_seconds
    # Rounded, because a draft's times move with the clock, and the axis must not flip between two steps.
    return steady_span(start_seconds, round((1 + _AFTER_SHARE) * seconds, 3), _PAST_SHARE)
