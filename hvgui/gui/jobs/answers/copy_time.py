"""The time of a job's copy, without the start of a guest that may follow it.

The lab assumes the same start for every guest, so neither a card nor the slider of Try other conditions counts it.
"""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.results.brief import Figure
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.jobs.answers.figures import whole_time
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import Preview


def seconds_of(tasks: Iterable[Task | None]) -> float | None:
    """Return the time from the first request to the last end, among the tasks that have ended."""
    times_ns: list[int] = []
    for task in tasks:
        if task is not None and task.ended_ns is not None:
            times_ns += (task.asked_ns, task.ended_ns)
    if not times_ns:
        return None
    return in_seconds(max(times_ns) - min(times_ns))


def seconds_of_starts(tasks: Sequence[Task]) -> float:
    """Return how long guests are still starting after the last file was copied."""
    copy_seconds = seconds_of(task for task in tasks if task.kind is not TaskKind.START)
    return (seconds_of(tasks) or 0.0) - (copy_seconds or 0.0)


def before_start(copy_time: Figure, start_seconds: float) -> Figure:
    """Return a time with a label that says that it isn't the whole, if a start follows."""
    return replace(copy_time, label=tr("copy time")) if start_seconds else copy_time


def foreseen_copy_time(preview: Preview, duration_seconds: float) -> Figure:
    """Return the time or the range of a preview that has reached its end."""
    start_seconds = seconds_of_starts(preview.tasks)
    time_range = preview.time_range
    time = whole_time(duration_seconds - start_seconds, time_range)
    # The whole range decides whether it's too wide for a figure, because its explanation gives it instead.
    if time_range is not None and not time_range.is_too_wide:
        time = replace(time, value=time_range.without(start_seconds).text)
    return before_start(time, start_seconds)
