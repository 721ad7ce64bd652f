"""Estimates the memory passes and the remaining time of a real live migration from its performance counters.

Readings come every few seconds, so a pass begins and ends between two of them, and a short one isn't seen at all.
"""

from collections.abc import Iterator, Sequence
from itertools import groupby

import msgspec

from hvgui.exchange.recording.events import CopiedPass, FixedForecast, JobOutcome, JobPoint


class _CounterReading(msgspec.Struct, frozen=True):
    """The counters at one moment, in seconds since the job's start."""

    seconds: float
    read_bytes: int
    sent_bytes: int


class _SeenPass(msgspec.Struct, frozen=True):
    """The readings of one pass."""

    number: int
    memory_bytes: int
    read_before_bytes: int
    """The bytes that all earlier passes have read. If a pass was missed, it's this one's first counter value."""
    is_exact: bool
    """Whether all earlier passes were seen."""
    readings: tuple[_CounterReading, ...]

    def left_bytes(self, seen: _CounterReading) -> int:
        return min(self.memory_bytes, max(0, self.read_before_bytes + self.memory_bytes - seen.read_bytes))


def _seen_passes(points: Sequence[JobPoint]) -> list[_SeenPass]:
    copying = ((point.elapsed_ms, point.counters) for point in points if point.counters is not None)
    copying = ((ms, counters) for ms, counters in copying if counters.pass_number > 0 and not counters.is_blackout)
    passes: list[_SeenPass] = []
    for number, group in groupby(copying, key=lambda pair: pair[1].pass_number):
        pairs = list(group)
        readings = tuple(_CounterReading(ms / 1000, counters.read_bytes, counters.sent_bytes) for ms, counters in pairs)
        is_exact = number == len(passes) + 1 and all(earlier.is_exact for earlier in passes)
        read_before_bytes = readings[0].read_bytes
        if is_exact:
            read_before_bytes = sum(earlier.memory_bytes for earlier in passes)
        passes.append(_SeenPass(number, pairs[-1][1].pass_memory_bytes, read_before_bytes, is_exact, readings))
    return passes


def _interpolated(first: _CounterReading, second: _CounterReading, read_bytes: int) -> _CounterReading | None:
    """Return the counters at the moment when `read_bytes` were read, by linear interpolation or extrapolation."""
    if second.read_bytes <= first.read_bytes:
        return None
    share = (read_bytes - first.read_bytes) / (second.read_bytes - first.read_bytes)
    sent_bytes = first.sent_bytes + round(share * (second.sent_bytes - first.sent_bytes))
    return _CounterReading(first.seconds + share * (second.seconds - first.seconds), read_bytes, sent_bytes)


def _boundaries(
    points: Sequence[JobPoint], passes: Sequence[_SeenPass], end_seconds: float | None
) -> Iterator[_CounterReading]:
    """Yield the start of the first pass and the end of each pass, until the readings no longer determine one."""
    if not passes or not passes[0].is_exact:
        return
    everything = [seen for copied in passes for seen in copied.readings]
    start = _interpolated(everything[0], everything[1], 0) if len(everything) > 1 else None
    if start is None:
        return
    setting_up = (point for point in points if point.counters is not None and point.counters.pass_number == 0)
    start = _CounterReading(max(start.seconds, 0.0, *(point.elapsed_ms / 1000 for point in setting_up)), 0, 0)
    yield start
    for copied, following in zip(passes, [*passes[1:], None], strict=True):
        last = copied.readings[-1]
        read_at_end_bytes = copied.read_before_bytes + copied.memory_bytes
        latest_seconds = end_seconds if following is None else following.readings[0].seconds
        end = _interpolated((start, *copied.readings)[-2], last, read_at_end_bytes)
        if not copied.is_exact or latest_seconds is None or end is None:
            return
        start = msgspec.structs.replace(end, seconds=max(last.seconds, min(end.seconds, latest_seconds)))
        yield start


def measured_passes(
    points: Sequence[JobPoint], copied_seconds: float | None = None
) -> tuple[float | None, tuple[CopiedPass, ...]]:
    """Return the seconds of the setup, and the passes that were seen. `copied_seconds` is when the last had ended."""
    passes = _seen_passes(points)
    ends = list(_boundaries(points, passes, copied_seconds))
    measured = []
    for index, seen in enumerate(passes):
        seconds = 0.0
        sent_bytes = 0
        if index + 1 < len(ends):
            start, end = ends[index : index + 2]
            seconds = round(end.seconds - start.seconds, 3)
            sent_bytes = max(0, end.sent_bytes - start.sent_bytes)
        measured.append(CopiedPass(seen.memory_bytes, seconds, sent_bytes, seen.number))
    setup_seconds = round(ends[0].seconds, 3) if ends else None
    return setup_seconds, tuple(measured)


def memory_left(points: Sequence[JobPoint]) -> list[tuple[float, int]]:
    """Return the seconds since the start, and what the pass of that moment still had to copy."""
    return [(seen.seconds, copied.left_bytes(seen)) for copied in _seen_passes(points) for seen in copied.readings]


def expected_seconds(job: JobOutcome) -> float | None:
    """Return how long a running live migration will take in all: the rest of its forecast, at the speed so far.

    None: it has no forecast, or has outlasted it without counters. Hyper-V's percentage says nothing about the time.
    """
    forecast = job.forecast
    passes = _seen_passes(job.points)
    if forecast is None:
        return None
    if not passes or not forecast.passes:
        return forecast.seconds if job.seconds < forecast.high_seconds else None
    current_pass = passes[-1]
    first = forecast.passes[0]
    last = current_pass.readings[-1]
    index = min(current_pass.number, len(forecast.passes)) - 1
    forecast_pass = forecast.passes[index]
    passes_left_seconds = current_pass.left_bytes(last) * forecast_pass.seconds / max(1, forecast_pass.memory_bytes)
    later = sum(copied.seconds for copied in forecast.passes[index + 1 :])
    passes_left_seconds += later * current_pass.memory_bytes / max(1, forecast_pass.memory_bytes)
    # The first pass shows how much slower than its forecast this migration runs.
    slowness = 1.0
    if job.setup_seconds is not None and first.seconds > 0.0:
        begun = passes[0]
        seen = begun.readings[-1]
        due_seconds = first.seconds * (begun.memory_bytes - begun.left_bytes(seen)) / max(1, first.memory_bytes)
        if due_seconds > 0.0:
            slowness = (seen.seconds - job.setup_seconds) / due_seconds
    return last.seconds + slowness * passes_left_seconds + switch_seconds(forecast)


def switch_seconds(forecast: FixedForecast) -> float:
    """Return the time of a forecast after its last pass."""
    return max(0.0, forecast.seconds - forecast.setup_seconds - sum(copied.seconds for copied in forecast.passes))
