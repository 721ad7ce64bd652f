"""The speed and the time left of a real job, from its polled percentages."""

from typing import NamedTuple

import numpy as np

from hvgui.cluster.results.metrics import Column

_PERCENT = 0.01
"""Hyper-V reports whole percents."""
_MIN_GAIN = 0.025
"""Less than three percents tell no speed."""
_RECENT_GAIN = 0.095
_RECENT_SECONDS = 30.0
_STALL_FACTOR = 5.0


class MeasuredSpeed(NamedTuple):
    """How fast a job has been of late, and how long the rest takes."""

    share_per_second: float
    low_seconds_left: float
    high_seconds_left: float


def measure_speed(seconds: Column, shares: Column) -> MeasuredSpeed | None:
    """Return the speed of a job that has reached these shares. None: it has just begun, or isn't advancing.

    The time left lies between that at its recent speed and that at its speed from the start.
    """
    if len(shares) < 2 or shares[-1] - shares[0] < _MIN_GAIN:
        return None
    is_earlier = (seconds <= seconds[-1] - _RECENT_SECONDS) & (shares <= shares[-1] - _RECENT_GAIN)
    recent = int(np.flatnonzero(is_earlier).max(initial=0))
    recent_gain = float(shares[-1] - shares[recent])
    recent_seconds = float(seconds[-1] - seconds[recent])
    recent_speed = recent_gain / recent_seconds
    resting_seconds = seconds[-1] - seconds[np.argmax(shares == shares[-1])]
    if resting_seconds > max(_RECENT_SECONDS, _STALL_FACTOR * _PERCENT / recent_speed):
        return None
    overall_speed = float((shares[-1] - shares[0]) / (seconds[-1] - seconds[0]))
    fastest = max(overall_speed, (recent_gain + _PERCENT) / recent_seconds)
    slowest = min(overall_speed, (recent_gain - _PERCENT) / recent_seconds)
    left_share = 1.0 - float(shares[-1])
    return MeasuredSpeed(recent_speed, max(0.0, left_share - _PERCENT) / fastest, left_share / slowest)
