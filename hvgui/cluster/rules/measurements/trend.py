"""Finds the trend in the use of a resource: a line or a curve by least squares, without jumps, and its range.

A jump is a change far larger than the usual ones, such as a migration project or a cleanup. If there are many, they
are how the use grows. The range covers the noise, and also the other courses that fit the values: that jumps come
again, and those of `trend_shapes`. All limits here are our own, and were chosen on generated histories.

Begin with `trend_of`. Below it, `days` and `used` are parallel arrays, in which days count up to 0 at the last value.
A "step" is a jump upward, a "pace" is growth per day, and `off` is the distance of values from a line or a usual pace.
"""

import math
from collections.abc import Mapping, Sequence
from functools import lru_cache
from itertools import groupby
from statistics import median

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.results.use_trend import UseRise, UseSawtooth, UseTrend
from hvgui.cluster.rules.measurements.trend_shapes import (
    JUMP_DEVIATIONS,
    LEAST_JUMP_SHARE,
    LONGEST_JUMP_DAYS,
    RECURRING,
    OpenRise,
    Sawtooth,
    Values,
    deviation_of,
    likely_curve,
    off_line,
    open_rise,
    sawtooth,
    slope_of,
    steepest_curve,
)

MIN_DAYS = 7
"""A shorter time says too little."""
_LONGEST_DAYS = 400
_RECENT_DAYS = 91
_WEEKLY_FROM_DAYS = 56
_MIN_POINTS_FOR_JUMPS = 4
_EDGE_DEVIATIONS = 2.0
_DOMINANT = 4.0
"""Among recurring jumps, one that is so many times as large as is usual doesn't belong to the trend."""
_RANGE_ERRORS = 2.0
_LEAST_RANGE = 0.1
_RANGE_OF_FEW = 0.5
_RANGE_OF_RISE = 0.2
_RANGE_OF_STEPS = 1.5
_STEPS_AT_ONCE = 1.75
_LEAST_STEP_SHARE = 1.5
_UNSEEN_STEPS = 2.0
_UNEVEN_WAITS = 0.4
"""Steps come at random unless the waits between them deviate by less than this share of their mean."""
_ERRORS_OF_LUMPS = 3.5
_TAKEN_BACK = 0.1
_LARGEST_LUMP = 8.0
_SHORTEST_RISE_DAYS = 5
_SPARSE_DAYS = 14
_STEADY_SHARE = 0.25
_ROUNDING_SHARE = 1e-6
"""Series are stored as 32-bit floats."""
_MAX_KEPT_TRENDS = 128


def trend_of(points: Sequence[tuple[float, float]], source: str = "history") -> UseTrend | None:
    """Return the trend of (day, use) pairs in ascending order of their days. None: they cover too little time."""
    return _trend_of_days(tuple(dict(points).items()), source)


@lru_cache(maxsize=_MAX_KEPT_TRENDS)
def _trend_of_days(points: tuple[tuple[float, float], ...], source: str) -> UseTrend | None:
    """Each copy of a cluster asks about the same past again. `points` has one value for each day."""
    last_year = tuple((day, use) for day, use in points if day > points[-1][0] - _LONGEST_DAYS)
    points = last_year if len(last_year) >= _MIN_POINTS_FOR_JUMPS else points[-_MIN_POINTS_FOR_JUMPS:]
    if not points or points[-1][0] - points[0][0] < MIN_DAYS:
        return None
    days, used = np.array(points, dtype=np.float64).T
    days = days - days[-1]
    teeth = sawtooth(days, used)
    rising = open_rise(days, used)
    if teeth is not None and teeth.is_overdue and rising is None:
        # The cleanups have stopped, so the climb since the last one may simply go on.
        first = int(teeth.peaks[-1]) + 1
        per_day = slope_of(days[first:], used[first:]) if first < len(days) - 1 else 0.0
        if per_day > teeth.per_day / 2:
            rising = OpenRise(UseRise(per_day, float(-days[first]), True), first, 0.0)
    trend = _linear_trend(days, used) if teeth is None or teeth.is_overdue else _line_of_peaks(days, used, teeth)
    # Each tooth is a rise, but one that the next cleanup ends.
    if rising is not None and (trend.teeth is None or rising.rise.per_day > 2 * trend.teeth.per_day):
        trend = _with_rise(trend, days, used, rising)
    return replace(trend, span_days=float(-days[0]), source=source)


def _linear_trend(all_days: Values, all_used: Values) -> UseTrend:
    """Return the straight line, with a range that covers more jumps and growth that speeds up."""
    span_days = float(all_days[-1] - all_days[0])
    # Weekly means have no weekly rhythm, and less noise.
    days, used, scatter = _period_means(all_days - all_days[-1], all_used, 7 if span_days >= _WEEKLY_FROM_DAYS else 1)
    if len(days) < 2:
        days, used = all_days, all_used
    jumps, steps = _jumps(days, used)
    # Fit the line to the use without its jumps.
    steady = used - np.concatenate(([0.0], np.cumsum(sum(jumps, np.zeros(len(days) - 1)))))
    per_day = slope_of(days, steady)
    error = _slope_error(days, steady)
    # Collect every plausible slope: the range has to cover them all. A clearly different recent one is the likely one.
    slopes = [per_day]
    recent = days > -_RECENT_DAYS
    if span_days >= 2 * _RECENT_DAYS and min(recent.sum(), (~recent).sum()) >= _MIN_POINTS_FOR_JUMPS:
        lately = slope_of(days[recent], steady[recent])
        lately_error = _slope_error(days[recent], steady[recent])
        if abs(lately - per_day) > lately_error + _LEAST_RANGE * abs(per_day):
            per_day, error = lately, lately_error
        slopes.append(lately)
    if len(jumps) > 1:
        slopes.append(slope_of(days, used))
    # Beside much steady growth, a jump or two are exceptions. Otherwise they may be how it grows.
    step_sizes = list(steps.values())
    if len(step_sizes) < RECURRING and sum(step_sizes) < _LEAST_STEP_SHARE * slopes[0] * span_days:
        step_sizes = []
    if step_sizes:
        left_out = sum(max(0.0, float(jump.sum())) for jump in jumps)
        slopes.append(max(slopes[0], per_day) + (left_out + _missed_by_chance(steps)) / span_days)
    noise = float(np.std(np.diff(steady) - per_day * np.diff(days)))
    unseen = 0.0 if jumps else _unseen_step(all_days, all_used)
    if unseen:
        slopes.append(per_day + _RANGE_ERRORS * error + unseen / span_days)
    elif _changes_stay(days, steady):
        # What looked like a jump may only have been the largest of many lumps.
        lumps = sum(min(size, _LARGEST_LUMP * noise) for size in steps.values())
        slopes.append(per_day + _ERRORS_OF_LUMPS * error + lumps / span_days)
    # Turn the slopes into a range. Slopes within the rounding error of the stored values count as 0.
    least = _LEAST_RANGE if len(days) >= _MIN_POINTS_FOR_JUMPS else _RANGE_OF_FEW
    spread = max(_RANGE_ERRORS * error, least * abs(per_day))
    tiny = _ROUNDING_SHARE * float(np.abs(used).max()) / span_days
    slowest = min(per_day - spread, *slopes)
    fastest = max(per_day + spread, *slopes)
    per_day, slowest, fastest = (0.0 if abs(value) <= tiny else float(value) for value in (per_day, slowest, fastest))
    margin = max(noise, _RANGE_ERRORS * scatter)
    leap = median(step_sizes) * min(len(step_sizes), _STEPS_AT_ONCE) if step_sizes else 0.0
    if not jumps:
        leap = max(leap, _below_peaks(all_days, all_used) - margin, unseen)
    trend = UseTrend(per_day, slowest, fastest, margin, span_days, len(jumps), leap=leap, steps=len(step_sizes))
    if per_day <= 0:
        return trend
    return _with_curves(trend, days, steady + (used[-1] - steady[-1]))


def _with_curves(trend: UseTrend, days: Values, steady: Values) -> UseTrend:
    """Return a rising trend with the steepest curve that fits, and with a likely curve if the growth speeds up."""
    trend = replace(trend, curve=steepest_curve(days, steady))
    likely = None if trend.steps else likely_curve(days, steady)
    if likely is None:
        return trend
    fastest = max(trend.fastest_per_day, likely.per_day)
    return replace(trend, per_day=likely.per_day, fastest_per_day=fastest, speedup=likely)


def _missed_by_chance(steps: Mapping[float, float]) -> float:
    """Return how much more growth than these steps (sizes by day) a period of the same length may bring by chance."""
    sizes = np.array(list(steps.values()))
    waits = np.diff(list(steps))
    is_regular = len(waits) >= RECURRING and waits.std() < _UNEVEN_WAITS * waits.mean()
    # A count of rare events errs further upward than its square root says.
    unseen = 0.0 if is_regular else _UNSEEN_STEPS * float(sizes.mean())
    return _RANGE_OF_STEPS * math.sqrt(float((sizes * sizes).sum())) + unseen


def _changes_stay(days: Values, used: Values) -> bool:
    """Return whether changes persist, as in a random walk. With mere noise, the next value takes half of one back."""
    off = np.diff(used) - slope_of(days, used) * np.diff(days)
    return len(off) >= _MIN_POINTS_FOR_JUMPS and bool((off[1:] * off[:-1]).sum() > -_TAKEN_BACK * (off * off).sum())


def _unseen_step(days: Values, used: Values) -> float:
    """Return the largest gain between readings that are weeks apart, if they are too uneven for steady growth."""
    waits = np.diff(days)
    gains = np.diff(used)
    if median(waits.tolist()) < _SPARSE_DAYS or (gains / waits).min() >= _STEADY_SHARE * gains.sum() / waits.sum():
        return 0.0
    return max(0.0, float(gains.max()))


def _below_peaks(days: Values, used: Values) -> float:
    """Return how far the last value is below the usual peaks around the line."""
    off = off_line(days, used)
    below = float(np.sort(off)[19 * len(off) // 20] - off[-1])
    return below if below > _ROUNDING_SHARE * abs(used[-1]) else 0.0


def _line_of_peaks(days: Values, used: Values, teeth: Sawtooth) -> UseTrend:
    """Return the trend of a sawtooth, whose peaks reach the limit first."""
    peak_days = days[teeth.peaks]
    peaks = used[teeth.peaks]
    # Peaks are higher after a long wait, so the values after the cleanups tell the pace better.
    per_day = (slope_of(peak_days, peaks) + slope_of(days, used)) / 2
    is_flat = abs(per_day * days[0]) <= _ROUNDING_SHARE * abs(used[-1])
    per_day = 0.0 if is_flat else min(per_day, teeth.per_day)
    peaks_today = peaks - per_day * peak_days
    scatter = float(np.std(peaks_today))
    spread = max(_RANGE_ERRORS * scatter / float(peak_days[-1] - peak_days[0]), _LEAST_RANGE * abs(per_day))
    below_peaks = max(0.0, float(peaks_today.mean() - used[-1]))
    leap = max(0.0, float(peaks_today.max() - used[-1])) + scatter + teeth.per_day
    climb = UseSawtooth(teeth.per_day, below_peaks)
    return UseTrend(per_day, per_day - spread, per_day + spread, scatter, 0.0, leap=leap, teeth=climb)


def _with_rise(trend: UseTrend, days: Values, used: Values, rising: OpenRise) -> UseTrend:
    """Return a trend whose range goes from a rise that ends today to one that goes on."""
    rise = rising.rise
    before = slice(rising.first + 1)
    fastest = rise.per_day + max(_RANGE_ERRORS * rising.error_per_day, _RANGE_OF_RISE * rise.per_day)
    if len(days) - 1 - rising.first < RECURRING:
        # It may have begun at any time between two readings.
        last_days = days[-1] - days[-2] if rising.first < len(days) - 2 else min(rise.days, _SHORTEST_RISE_DAYS)
        fastest = max(fastest, (1 + _RANGE_OF_RISE) * float((used[-1] - used[-2]) / last_days))
    if not rise.is_pace:
        return replace(trend, fastest_per_day=max(fastest, trend.fastest_per_day), rise=rise)
    earlier = _linear_trend(days[before], used[before])
    slowest = min(earlier.slowest_per_day, (1 - _RANGE_OF_RISE) * rise.per_day)
    # A steep curve looks like a rise at its end.
    curve = trend.curve if rise.days > LONGEST_JUMP_DAYS else None
    return UseTrend(rise.per_day, slowest, fastest, earlier.margin, 0.0, curve=curve, rise=rise)


def _interpolate(days: Values, known_days: Values, known: Values) -> Values:
    """Interpolate linearly. The last bit of numpy's own function depends on the system."""
    if len(known) == 1:
        return np.full(len(days), known[0])
    left = np.clip(np.searchsorted(known_days, days) - 1, 0, len(known) - 2)
    share = np.clip((days - known_days[left]) / (known_days[left + 1] - known_days[left]), 0.0, 1.0)
    values: Values = known[left] + share * (known[left + 1] - known[left])
    return values


def _period_means(days: Values, used: Values, width_days: int) -> tuple[Values, Values, float]:
    """Return the mean day and use of each period, counted back from the last day, and the scatter within periods."""
    if width_days > 1 and len(days) > -days[0] / 2:
        # A part of a week would bring the rhythm back.
        in_whole_periods = days > -width_days * ((1 - days[0]) // width_days)
        days, used = days[in_whole_periods], used[in_whole_periods]
    _, period, counts = np.unique(np.ceil(days / width_days), return_inverse=True, return_counts=True)
    mean_days = np.bincount(period, days) / counts
    mean_used = np.bincount(period, used) / counts
    scatter = deviation_of(used - _interpolate(days, mean_days, mean_used))
    return mean_days, mean_used, scatter


def _slope_error(days: Values, used: Values) -> float:
    """Return the standard error of the slope if changes stay, as new VMs and files do. Mere noise errs less."""
    steps = np.diff(days)
    span_days = days[-1] - days[0]
    off = np.diff(used) - (used[-1] - used[0]) / span_days * steps
    return float(np.sqrt((off * off).sum() * len(steps) / max(1, len(steps) - 1)) / span_days)


def _jumps(days: Values, used: Values) -> tuple[list[Values], dict[float, float]]:
    """Find the jumps in the use.

    Return the jumps to leave out of the line, each as an array of what it adds between neighboring values, and the
    sizes of all upward jumps by their day.
    """
    if len(days) < _MIN_POINTS_FOR_JUMPS:
        return [], {}
    steps = np.diff(days)
    changes = np.diff(used)
    usual = median((changes / steps).tolist()) * steps
    off = changes - usual
    deviation = deviation_of(off)
    least = np.maximum(2 * np.abs(usual), max(JUMP_DEVIATIONS * deviation, LEAST_JUMP_SHARE * abs(used[-1])))
    edge = np.maximum(_EDGE_DEVIATIONS * deviation, 0.1 * least)
    directions = np.sign(off) * (np.abs(off) > edge)
    jumps = []
    for direction, group in groupby(range(len(off)), key=directions.item):
        rows = list(group)
        is_brief = len(rows) == 1 or steps[rows].sum() <= LONGEST_JUMP_DAYS
        if direction and is_brief and (np.abs(off[rows]) > least[rows]).any():
            jump = np.zeros(len(off))
            jump[rows] = off[rows]
            jumps.append(jump)
    ups = [jump for jump in jumps if jump.sum() > 0]
    downs = [jump for jump in jumps if jump.sum() < 0]
    sizes = {float(days[jump.argmax()]): float(jump.sum()) for jump in ups}
    if len(ups) >= RECURRING:
        return [jump for jump in jumps if abs(jump.sum()) > _DOMINANT * median(sizes.values())], sizes
    return ups if len(downs) >= RECURRING else jumps, sizes
