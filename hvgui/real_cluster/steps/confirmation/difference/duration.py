"""How long confirmed steps take. The time of each is the one that its job and Health give."""

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.results.time_range import TimeRange
from hvgui.lab.messages.frames import Forecast


class StepDuration(NamedTuple):
    """A simulated time, with its range where a speed is a guess."""

    seconds: float = 0.0
    time_range: TimeRange | None = None


def duration_in(forecast: Forecast, rehearsed_seconds: float) -> StepDuration:
    """Return the time of a step. Deleting a checkpoint is immediate, so its time is that of the merge."""
    merge = forecast.snapshots
    if merge is not None and merge.merge_seconds is not None:
        return StepDuration(merge.merge_seconds, merge.merge_range)
    if forecast.duration_seconds is not None:
        return StepDuration(forecast.duration_seconds.middle, forecast.time_range)
    return StepDuration(rehearsed_seconds)


def add_durations(durations: Sequence[StepDuration]) -> StepDuration:
    """Return the time of steps that follow one another. It names the guess of the widest range."""
    seconds = sum(duration.seconds for duration in durations)
    ranges = [duration.time_range for duration in durations if duration.time_range is not None]
    if not ranges:
        return StepDuration(seconds)
    exact_seconds = sum(duration.seconds for duration in durations if duration.time_range is None)
    widest = max(ranges, key=lambda part: part.high_seconds - part.low_seconds)
    whole_range = replace(
        widest,
        seconds=seconds,
        low_seconds=exact_seconds + sum(part.low_seconds for part in ranges),
        high_seconds=exact_seconds + sum(part.high_seconds for part in ranges),
        is_assumed=any(part.is_assumed for part in ranges),
    )
    return StepDuration(seconds, whole_range)
