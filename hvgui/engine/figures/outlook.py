"""Estimates how long a live migration will take, as a range."""

from __future__ import annotations

from hvgui.engine.physics import precopy
from hvgui.engine.physics.precopy import Precopy, StepKind

MORE_THAN_NOW = 1.1
"""For the upper end of the range, the guest's load is a tenth above its current or usual load, whichever is higher."""
_MOST_FLOWS = 100


def seconds_left(
    copy: Precopy, flow_left_bytes: float, bytes_per_second: float, pace: float
) -> tuple[float | None, float | None]:
    """Return the shortest and longest remaining time: if the guest stops changing its memory, and if it continues.

    `pace` is the guest's work per second. Returns None if the migration can't finish as things are (no bandwidth, or
    endless passes).
    """
    if bytes_per_second <= 0.0:
        return None, None
    shortest = _run_ahead(copy, flow_left_bytes, bytes_per_second, 0.0)
    return shortest, _run_ahead(copy, flow_left_bytes, bytes_per_second, MORE_THAN_NOW * max(pace, 1.0))


def _run_ahead(copy: Precopy, left_bytes: float, bytes_per_second: float, pace: float) -> float | None:
    timings = copy.course.timings
    seconds = 0.0
    for _ in range(_MOST_FLOWS):
        span = left_bytes / bytes_per_second
        seconds += span
        step = precopy.end_flow(precopy.advance(copy, span * pace), bytes_per_second)
        if step.blackout is not None:
            return seconds + step.blackout.seconds_at(timings.stop_line_bytes_per_second or bytes_per_second)
        copy, left_bytes = step.state, step.state.flow_bytes
        if step.kind is StepKind.AGAIN:
            seconds += timings.sync_seconds
            copy = precopy.advance(copy, timings.sync_seconds * pace)
    return None
