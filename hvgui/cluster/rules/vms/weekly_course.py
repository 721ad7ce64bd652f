"""A guest's load at the moments of a usual week, by which the peaks of nodes and storage are found.

Curves are added moment by moment, so guests that take turns don't count against each other. Bursts are random, and
count with their mean. A peak adds the largest of them, which is sure to come at any hour sooner or later.
"""

from functools import lru_cache

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.vm_settings import HOUR_SECONDS, WEEK_HOURS, CurveKind, LoadCurve
from hvgui.cluster.values.calendar import format_time_of_day
from hvgui.cluster.values.portable_math import cos_of_turns
from hvgui.cluster.values.units import nanoseconds

Course = NDArray[np.float64]
"""The last axis has a value for each of the `MOMENTS_SECONDS`."""

STEP_SECONDS = 907
"""About a quarter of an hour. It's a prime, so that the moments also meet every phase of a wave of minutes."""
WEEK_SECONDS = WEEK_HOURS * HOUR_SECONDS
MOMENTS_SECONDS = np.arange(0.0, WEEK_SECONDS, STEP_SECONDS)
_DAY_SECONDS = 24 * HOUR_SECONDS


@lru_cache(maxsize=1024)
def course_of(curve: LoadCurve) -> Course:
    """Return a curve's values at the moments, without noise. A ramp counts with the value that lasts."""
    if curve.kind is CurveKind.DAILY:
        turns = (MOMENTS_SECONDS - curve.peak_seconds) / curve.period_seconds
        return np.maximum(curve.level + curve.swing * cos_of_turns(turns), 0.0)
    if curve.kind is CurveKind.RECORDED and curve.recorded:
        steps = (MOMENTS_SECONDS // curve.period_seconds).astype(np.int64)
        return np.asarray(np.take(curve.recorded, steps % len(curve.recorded)), dtype=np.float64)
    level = curve.level + curve.swing if curve.kind is CurveKind.RAMP else curve.usual
    return np.full(len(MOMENTS_SECONDS), max(0.0, level))


def has_time_of_day(curve: LoadCurve) -> bool:
    """Return whether a curve is slow enough for its peak to have an hour."""
    if curve.kind is CurveKind.RECORDED:
        return curve.period_seconds * len(curve.recorded) >= _DAY_SECONDS
    return curve.kind is CurveKind.DAILY and curve.period_seconds >= _DAY_SECONDS


def describe_moment(moment: int) -> str:
    """Return `around 14:00` for the index of a moment."""
    # The first moment in a recorded hour can be a quarter after it, and the top of a wave just before a full hour.
    hour = (MOMENTS_SECONDS[moment] + STEP_SECONDS / 2) // HOUR_SECONDS
    return f"around {format_time_of_day(nanoseconds(hour * HOUR_SECONDS % _DAY_SECONDS))}"
