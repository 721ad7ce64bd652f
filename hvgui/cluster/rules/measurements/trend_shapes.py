"""Recognizes use that doesn't follow a straight line: a rise that hasn't ended, a sawtooth, and a curve.

Days count back from the last value, which is day 0. All limits are our own, and were chosen on generated histories.
"""

import math
from operator import itemgetter
from statistics import median
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.results.use_trend import UseCurve, UseRise
from hvgui.cluster.values.portable_math import expm1, expm1_each

Values = NDArray[np.float64]

JUMP_DEVIATIONS = 4.5
LEAST_JUMP_SHARE = 0.005
LONGEST_JUMP_DAYS = 42
RECURRING = 3
"""From this many jumps in one direction on, they count as the normal way in which the use changes."""
_DEVIATION_PER_MEDIAN = 1.4826
"""Turns the median distance from the median into a standard deviation, if values are normally distributed."""
_RISE_LENGTHS = (1, 2, 3, 4, 5, 6, 7, 8, 10, 12, 14, 17, 21, 25, 30, 35, 42, 50, 60, 75, 90)
"""The lengths that are tried for a rise, as numbers of values. In a performance history, these are days."""
_RISE_DEVIATIONS = 4.0
_LEAST_RISE_SHARE = 0.01
_RISE_PACES = 2.0
_FEW_VALUES = 5
"""With only this many values before it, little is known of the usual pace, and a rise must stand out twice as much."""
_LARGEST_STEP_SHARE = 0.6
_ENDED_SHARE = 0.3
_TAILS = (3, 7, 14)
_OVERDUE = 1.6
"""A cleanup no longer comes after this many times the longest wait for one."""
_CURVE_ERRORS = 2.5
_CURVE_SAFETY = 1.06
_STEEPEST_CURVE = 3.0
_MIN_POINTS_FOR_CURVE = 6
_LIKELY_ERRORS = 4.0
_BENDS = 8
_BEND_ADVANTAGE = 1.15
_GROWING_SHARE = 0.5


def deviation_of(distances: Values) -> float:
    """Return the standard deviation that some distances from the middle have without their outliers."""
    sizes: list[float] = np.abs(distances).tolist()
    return _DEVIATION_PER_MEDIAN * median(sizes)


def slope_of(days: Values, used: Values) -> float:
    """Return the slope by least squares."""
    centered = days - days.mean()
    return float((centered * (used - used.mean())).sum() / (centered * centered).sum())


def off_line(days: Values, used: Values) -> Values:
    """Return how far each value is above the line by least squares."""
    distances: Values = used - used.mean() - slope_of(days, used) * (days - days.mean())
    return distances


# A rise that hasn't ended


class OpenRise(NamedTuple):
    """A rise, and where it begins among the values."""

    rise: UseRise
    first: int
    error_per_day: float


def open_rise(days: Values, used: Values) -> OpenRise | None:
    """Return the last stretch of days, if the use has grown far faster than before all through it."""
    lengths = (length for length in _RISE_LENGTHS if length < len(days) - 2)
    scored = filter(None, (_scored_rise(days, used, len(days) - 1 - length) for length in lengths))
    _, best = max(scored, key=itemgetter(0), default=(0.0, None))
    return best


def _scored_rise(days: Values, used: Values, first: int) -> tuple[float, OpenRise] | None:
    """Return the rise from a value on, if it is one. The score is highest for the value at which it really began."""
    length = len(days) - 1 - first
    rise_days = float(-days[first])
    gain = float(used[-1] - used[first])
    if gain < _LEAST_RISE_SHARE * abs(used[-1]) or (length == 1 and rise_days < 7):
        return None
    # It must stand out against the usual gain of such a stretch.
    earlier = days[: first + 1], used[: first + 1]
    usual_per_day, deviation = _usual_gain(*earlier, length, length)
    # A history has few long stretches, so the weeks also tell how far the use wanders.
    deviation = max(deviation, _usual_gain(*earlier, min(length, 7), length)[1]) * (1 + _FEW_VALUES / first)
    extra = gain - usual_per_day * rise_days
    # A weekend or a cleanup just before makes any recovery look like a rise.
    dip = float(used[: first + 1][days[: first + 1] > days[first] - 7].max() - used[first])
    if extra - dip <= _RISE_DEVIATIONS * deviation or gain < _RISE_PACES * usual_per_day * rise_days:
        return None
    # The extra gain must be spread over the whole stretch.
    extras = np.diff(used[first:]) - usual_per_day * np.diff(days[first:])
    shares_of_time = np.diff(days[first:]) / rise_days
    earlier_paces = np.diff(used[: first + 1]) / np.diff(days[: first + 1])
    earlier_pace = median(earlier_paces.tolist())
    noise = deviation_of((earlier_paces - earlier_pace) * np.diff(days[: first + 1]))
    is_one_jump = (extras > np.maximum(_LARGEST_STEP_SHARE, 1.3 * shares_of_time) * extra).any()
    is_in_steps = median((extras / shares_of_time).tolist()) < _ENDED_SHARE * extra - 2 * noise * math.sqrt(length)
    # Between the cleanups of a sawtooth, each day adds more than a week does on average.
    is_usual_climb = gain / rise_days < _RISE_PACES * (earlier_pace - noise / math.sqrt(first))
    if is_one_jump or is_in_steps or is_usual_climb:
        return None
    # It must not have ended: each tail of the stretch has to have its share of the gain.
    for tail in (tail for tail in (max(1, length // 2), *_TAILS) if tail < length):
        expected = extra * shares_of_time[-tail:].sum()
        gained = extras[-tail:].sum()
        if gained < _ENDED_SHARE * expected and expected - gained > 3 * noise:
            return None
    is_pace = length >= RECURRING or rise_days > LONGEST_JUMP_DAYS
    rise = UseRise(slope_of(days[first:], used[first:]), rise_days, is_pace)
    # The stretch may begin too early, and a rise may speed up.
    half = first + length // 2
    error_per_day = max(noise / rise_days, (slope_of(days[half:], used[half:]) - rise.per_day) / 2)
    if rise.per_day > 0:
        return (extra / math.sqrt(length), OpenRise(rise, first, error_per_day))
    return None


def _usual_gain(days: Values, used: Values, lag: int, length: int) -> tuple[float, float]:
    """Return the usual pace over `lag` values, and how far the gain over `length` values then deviates from it."""
    lag = min(lag, len(days) // 2)
    lag_days = days[lag:] - days[:-lag]
    gains = used[lag:] - used[:-lag]
    per_day = median((gains / lag_days).tolist())
    off = gains - per_day * lag_days
    # Growth in lumps has many days without any change, so its deviation says too little.
    deviation = max(deviation_of(off), float(np.sort(off)[9 * len(off) // 10]) / 1.5)
    return per_day, deviation * math.sqrt(length / lag)


# A sawtooth


class Sawtooth(NamedTuple):
    """Use that climbs between cleanups."""

    peaks: NDArray[np.intp]
    """The places of the last values before the cleanups."""
    per_day: float
    """The pace between them."""
    is_overdue: bool
    """Whether the cleanups seem to have stopped."""


def sawtooth(days: Values, used: Values) -> Sawtooth | None:
    """Return the cleanups, if there are several and the use climbs back steadily after each."""
    steps = np.diff(days)
    changes = np.diff(used)
    usual_per_day = median((changes / steps).tolist())
    deviation = deviation_of(changes - usual_per_day * steps)
    is_drop = changes < -max(JUMP_DEVIATIONS * deviation, LEAST_JUMP_SHARE * abs(used[-1]))
    peaks = np.flatnonzero(is_drop & ~np.concatenate(([False], is_drop[:-1])))
    if len(peaks) < RECURRING:
        return None
    waits = np.diff(days[peaks])
    # A dip, such as a weekend, is made up for at once.
    if (usual_per_day - slope_of(days, used)) * waits.mean() < 0.5 * -changes[is_drop].sum() / len(peaks):
        return None
    per_day = float(changes[~is_drop].sum() / steps[~is_drop].sum())
    if per_day > 0:
        return Sawtooth(peaks, per_day, bool(-days[peaks[-1]] > _OVERDUE * waits.max()))
    return None


# A curve


def steepest_curve(days: Values, used: Values) -> UseCurve | None:
    """Return growth that speeds up, if the values show that, or can't rule out growth by a percentage."""
    per_day = slope_of(days, used)
    span_days = float(days[-1] - days[0])
    if per_day <= 0 or used.mean() <= 0:
        return None
    share_per_day = per_day / float(used.mean())
    if len(days) > RECURRING:
        speedup, error = _speedup(days, used)
        has_enough_points = len(days) >= _MIN_POINTS_FOR_CURVE
        uncertainty = _CURVE_ERRORS * error
        if has_enough_points and speedup + uncertainty < share_per_day * per_day and speedup <= uncertainty:
            return None
        # It may be only a part of the use that grows by a percentage, and so by a higher one.
        highest_share = math.inf if has_enough_points and speedup > uncertainty else share_per_day / _GROWING_SHARE
        share_per_day = max(share_per_day, min(highest_share, (speedup + error) / per_day))
    exponent = min(_STEEPEST_CURVE, share_per_day * span_days)
    # The line has the mean pace of the whole time, and the curve goes on from its end.
    return UseCurve(_CURVE_SAFETY * per_day * exponent / -expm1(-exponent), exponent / span_days)


def likely_curve(days: Values, used: Values) -> UseCurve | None:
    """Return growth that clearly speeds up all the time. A pace that has changed once is a bend, and no curve."""
    per_day = slope_of(days, used)
    span_days = float(days[-1] - days[0])
    if len(days) < _MIN_POINTS_FOR_CURVE or per_day <= 0:
        return None
    speedup, error = _speedup(days, used)
    if speedup <= _LIKELY_ERRORS * error:
        return None
    share_per_day = min(speedup / per_day, _STEEPEST_CURVE / span_days)
    curve = expm1_each(share_per_day * days) / share_per_day
    bends = (np.maximum(days, days[0] * part / _BENDS) for part in range(1, _BENDS))
    if _misfit(days, used, curve) > _BEND_ADVANTAGE * min(_misfit(days, used, bend) for bend in bends):
        return None
    return UseCurve(slope_of(curve, used), share_per_day)


def _misfit(days: Values, used: Values, shape: Values) -> float:
    """Return the sum of squares that a line and a shape together leave unexplained."""
    bend = off_line(days, shape)
    off = off_line(days, used)
    squares = float((bend * bend).sum())
    return float((off * off).sum()) - (float((bend * off).sum()) ** 2 / squares if squares else 0.0)


def _speedup(days: Values, used: Values) -> tuple[float, float]:
    """Return by how much the pace grows each day, from a parabola by least squares, and the error of that."""
    bend = off_line(days, days * days / 2)
    off = off_line(days, used)
    speedup = float((bend * off).sum() / (bend * bend).sum())
    rest = off - speedup * bend
    squares = float((rest * rest).sum())
    # Neighbors that err alike count as fewer values.
    alike = min(0.9, max(0.0, float((rest[1:] * rest[:-1]).sum()) / squares)) if squares else 0.0
    variance = squares / (len(days) - 3) / float((bend * bend).sum()) * (1 + alike) / (1 - alike)
    return speedup, max(math.sqrt(variance), 1e-9 * abs(float(used[-1])) / float(days[0] * days[0]))
