"""Says when, and for how long, a load curve is above a limit. The limit is a share, like the curve's values."""

from itertools import groupby
from typing import NamedTuple

from hvgui.cluster.records.vm_settings import HOUR_SECONDS, WEEK_HOURS, CurveKind, LoadCurve
from hvgui.cluster.values.calendar import DAY_NS, WEEKDAYS, Calendar, format_time_of_day
from hvgui.cluster.values.portable_math import acos_in_turns
from hvgui.cluster.values.units import format_seconds, in_seconds, nanoseconds

DAY_SECONDS = in_seconds(DAY_NS)
_PARTS_OF_DAY = ((5, "night"), (12, "morning"), (18, "afternoon"), (22, "evening"), (24, "night"))
"""Each part with the hour at which it ends."""
_QUARTER_HOUR_SECONDS = 900


class ShortageTimes(NamedTuple):
    """Two phrases for the sentences on a shortage."""

    when: str
    """Such as `each afternoon`. Empty: there is no particular time."""
    how_long: str
    """Such as `for about 6 h, from 11:00`."""


ALWAYS = ShortageTimes("", "all the time")


def describe_times_above(curve: LoadCurve, limit: float, calendar: Calendar, *, has_weekdays: bool) -> ShortageTimes:
    """Describe a curve whose peak is above the limit. `has_weekdays`: no day of a week only repeats the others."""
    if curve.lowest > limit:
        return ALWAYS
    # Above this level, the noise can reach the limit.
    threshold = limit / (1.0 + curve.noise)
    bottom, _ = curve.range_without_noise
    if bottom >= threshold:
        return _describe_noise(curve, limit)
    if curve.kind is CurveKind.DAILY:
        return _describe_wave(curve, threshold)
    if curve.kind is CurveKind.BURSTY:
        return _describe_bursts(curve)
    if curve.kind is CurveKind.RAMP:
        return _describe_ramp(curve, threshold, calendar)
    return _describe_recording(curve, threshold, calendar, has_weekdays=has_weekdays)


def _describe_noise(curve: LoadCurve, limit: float) -> ShortageTimes:
    bottom, top = curve.range_without_noise
    if bottom != top:
        return ShortageTimes("again and again", "on and off, at any time")
    share = (curve.highest - limit) / (2.0 * curve.noise * top)
    return ShortageTimes("again and again", f"on and off, about {_format_share(share)} of the time")


def _describe_wave(curve: LoadCurve, threshold: float) -> ShortageTimes:
    height = (threshold - curve.level) / abs(curve.swing)
    length_seconds = curve.period_seconds * 2.0 * acos_in_turns(height)
    how_long = f"for {_qualifier(curve)} {_format_roughly(length_seconds)}"
    if curve.period_seconds != DAY_SECONDS:
        return ShortageTimes(f"every {format_seconds(curve.period_seconds)}", f"{how_long} each time")
    peak_seconds = curve.peak_seconds
    if curve.swing < 0.0:
        peak_seconds += DAY_SECONDS / 2
    when = f"each {_part_of_day(peak_seconds, length_seconds)}"
    return ShortageTimes(when, f"{how_long}, from {_format_quarter_hour(peak_seconds - length_seconds / 2)}")


def _describe_bursts(curve: LoadCurve) -> ShortageTimes:
    share = curve.burst_share if curve.swing > 0.0 else 1.0 - curve.burst_share
    length = format_seconds(curve.period_seconds)
    return ShortageTimes(f"in bursts of {length}", f"{_qualifier(curve)} {_format_share(share)} of the time")


def _describe_ramp(curve: LoadCurve, threshold: float, calendar: Calendar) -> ShortageTimes:
    crossing_seconds = curve.peak_seconds + curve.period_seconds * (threshold - curve.level) / curve.swing
    moment = calendar.weekday_and_time(nanoseconds(max(0.0, crossing_seconds)))
    if curve.swing > 0.0:
        return ShortageTimes("as its demand grows", f"from {moment} on")
    return ShortageTimes("until its demand falls", f"until {moment}")


def _describe_recording(curve: LoadCurve, threshold: float, calendar: Calendar, *, has_weekdays: bool) -> ShortageTimes:
    spans = _find_spans_above(curve, threshold)
    start_seconds, length_seconds = max(spans, key=lambda span: span[1])
    qualifier = "up to" if len(spans) > 1 else _qualifier(curve)
    how_long = f"for {qualifier} {_format_roughly(length_seconds)}"
    cycle_seconds = curve.period_seconds * len(curve.recorded)
    if cycle_seconds not in (DAY_SECONDS, WEEK_HOURS * HOUR_SECONDS):
        return ShortageTimes(f"every {format_seconds(cycle_seconds)}", f"{how_long} each time")
    parts = {_part_of_day(start + length / 2, length) for start, length in spans}
    part = parts.pop() if len(parts) == 1 else "day"
    days = {start // DAY_SECONDS for start, _ in spans}
    from_hour = f"{how_long}, from {_format_quarter_hour(start_seconds)}"
    if cycle_seconds != DAY_SECONDS and not has_weekdays:
        return ShortageTimes("at times" if part == "day" else f"in the {part}", from_hour)
    if cycle_seconds == DAY_SECONDS or len(days) == len(WEEKDAYS):
        return ShortageTimes(f"each {part}", from_hour)
    start_ns = nanoseconds(start_seconds)
    if len(days) == 1 and length_seconds <= DAY_SECONDS:
        return ShortageTimes(f"on {calendar.weekday(start_ns)}s", from_hour)
    when = f"{len(spans)} times a week" if len(spans) > 1 else "each week"
    return ShortageTimes(when, f"{how_long}, from {calendar.weekday_and_time(start_ns)}")


def _find_spans_above(curve: LoadCurve, threshold: float) -> list[tuple[float, float]]:
    """Return the start and the length in seconds of each span. One may continue into the next repetition."""
    values = curve.recorded
    lowest = values.index(min(values))
    steps = [*range(lowest, len(values)), *range(lowest)]
    spans = []
    for is_above, group in groupby(steps, key=lambda step: values[step] > threshold):
        if is_above:
            run = list(group)
            spans.append((run[0] * curve.period_seconds, len(run) * curve.period_seconds))
    return sorted(spans)


def _qualifier(curve: LoadCurve) -> str:
    """With noise, the demand is only above the limit for a part of a span."""
    return "up to" if curve.noise else "about"


def _part_of_day(middle_seconds: float, length_seconds: float) -> str:
    if length_seconds > DAY_SECONDS / 2:
        return "day"
    hour = round(middle_seconds) % DAY_SECONDS / HOUR_SECONDS
    return next(name for end_hour, name in _PARTS_OF_DAY if hour < end_hour)


def _format_roughly(seconds: float) -> str:
    unit_seconds = next((unit for unit in (HOUR_SECONDS, 60.0) if seconds >= 2 * unit), 1.0)
    return format_seconds(max(1, round(seconds / unit_seconds)) * unit_seconds)


def _format_quarter_hour(seconds: float) -> str:
    return format_time_of_day(nanoseconds(round(seconds / _QUARTER_HOUR_SECONDS) * _QUARTER_HOUR_SECONDS))


def _format_share(share: float) -> str:
    return f"{max(1, round(100 * share))} %"
