"""The large figures that the answers of most jobs share. A figure that isn't known is left out."""

from collections.abc import Iterator
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Guess, Phase
from hvgui.cluster.results.brief import Countdown, Figure
from hvgui.cluster.results.metrics import MigrationProgress
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.rules.measurements.time_ranges import range_of_task
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room, place_size, rating_of_share
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes, format_rate, in_seconds
from hvgui.gui.jobs.answers.sentences import forecast_seconds
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import tr

_MEASURED_GUESSES = (Guess.EARLIER_COPIES, Guess.TIMED_JOBS, Guess.TIMED_IMPORTS)
_SHORTEST_SECONDS = 0.5


class TooShortTime(Figure, frozen=True, gc=False):
    """The figure of a time that is too short to be written as a number."""


def whole_time(seconds: float, time_range: TimeRange | None = None) -> Figure:
    """Return how long something takes or took: a range where a real cluster's speed is a guess."""
    if time_range is not None and time_range.is_too_wide:
        return Figure(tr("Not known"), tr("duration"), Rating.UNKNOWN)
    if time_range is not None:
        return Figure(time_range.text, tr("in all"))
    if seconds < _SHORTEST_SECONDS:
        return TooShortTime(tr("< 1 s"), tr("in all"))
    return Figure(format_time_left(seconds), tr("in all"))


def mark_if_speed_is_assumed(job: Job[Any], time: Figure) -> Figure:
    """Mark the time that a job took in a lab which has had to assume one speed for a real storage."""
    if not job.backend.is_simulated:
        return time
    ranges = (range_of_task(job.cluster, task) for task in job.parts.tasks)
    is_assumed = any(time_range is not None and time_range.guess not in _MEASURED_GUESSES for time_range in ranges)
    return replace(time, label=marked(time.label, is_assumed))


def mark_as_minimum(time: Figure) -> Figure:
    """Return the figure of a time that leaves out some of the work. Without a number, such a minimum says nothing."""
    if isinstance(time, TooShortTime):
        return Figure(tr("Not known"), time.label, Rating.UNKNOWN)
    return replace(time, value=marked(f"≥ {time.value}"))


def time_left(seconds: float) -> Figure:
    """Return a countdown."""
    return Countdown(format_time_left(seconds), tr("left"))


def speed(bytes_per_second: float) -> Figure:
    """Return how fast something is copied or written."""
    return Figure(format_rate(bytes_per_second), tr("speed"))


def time_figures(job: Job[Any]) -> Iterator[Figure]:
    """Yield the time that belongs to the job's phase: how long it will take, what is left, or how long it took."""
    if job.phase is JobPhase.DRAFTING:
        if (seconds := forecast_seconds(job.forecast)) is not None:
            yield whole_time(seconds, job.time_range)
    elif job.phase.is_active:
        if (seconds := _seconds_left(job)) is not None:
            yield time_left(seconds)
    elif job.phase is JobPhase.DONE and job.times.began_ns is not None and job.times.ended_ns is not None:
        # Without a task, the end is only the moment at which the window heard of it.
        yield whole_time(in_seconds(job.times.ended_ns - job.times.began_ns) if job.parts.works else 0.0)


def _seconds_left(job: Job[Any]) -> float | None:
    end_ns = job.expected_end_ns() if job.backend.is_simulated else None
    if end_ns is not None and end_ns > job.bridge.time_ns:
        return in_seconds(end_ns - job.bridge.time_ns)
    progress = _progress_of(job)
    return None if progress is None else progress.seconds_left_high


def _progress_of(job: Job[Any]) -> MigrationProgress | None:
    """Return the last reading of a job's only task, unless it belongs to an earlier step."""
    if len(job.parts) != 1:
        return None
    (part,) = job.parts
    if part.task is None or part.progress is None or part.progress.phase is not part.task.phase:
        return None
    return part.progress if part.phase.is_active else None


def speed_figures(job: Job[Any]) -> Iterator[Figure]:
    """Yield how fast a running job writes."""
    progress = _progress_of(job)
    if progress is not None and progress.phase is not Phase.FORMATTING:
        yield speed(progress.link_bytes_per_second)


def copy_figures(job: Job[Any], size_bytes: int, *, is_assumed: bool, is_minimum: bool = False) -> Iterator[Figure]:
    """Yield the size of the files that a job copies, and while it runs, what is left of them."""
    label = "to copy"
    shown_bytes: float = size_bytes
    if job.phase is JobPhase.DONE:
        label = "copied"
    elif job.phase.is_active and len(job.parts) == 1 and job.readings.bytes_left.has_readings:
        shown_bytes = job.readings.bytes_left.last_value
    elif job.phase.is_active and job.parts:
        shown_bytes *= 1.0 - job.parts.done_share
    if size_bytes or shown_bytes:
        size = format_bytes(shown_bytes)
        yield Figure(marked(f"≥ {size}" if is_minimum else size, is_assumed), tr(label))


def space_figures(
    cluster: Cluster, place: StoragePlace | None, change: SpaceChange = NO_CHANGE, *, is_assumed: bool = False
) -> Iterator[Figure]:
    """Yield the space that a place has left at the end of a job, as its space bar shows it."""
    room_bytes = None if place is None else known_room(cluster, place)
    if place is None or room_bytes is None:
        return
    coming_bytes = change.late_bytes if change.is_booked else change.added_bytes
    left = format_bytes(max(0, room_bytes - coming_bytes))
    if change.is_minimum:
        left = f"≤ {left}"
    rating = Rating.GOOD
    if (size := place_size(cluster, place)) is not None and not is_assumed:
        rating = rating_of_share((size.used_bytes + coming_bytes) / max(1, size.size_bytes))
    yield Figure(marked(left, is_assumed), tr("space left"), rating if rating.is_trouble else None)
