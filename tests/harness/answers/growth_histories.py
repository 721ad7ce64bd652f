"""Generated histories of use, daily or from monthly readings, whose future is known."""

import math
from bisect import bisect
from collections.abc import Callable
from datetime import date
from itertools import accumulate
from random import Random
from typing import NamedTuple

from hvgui.cluster.results.capacity import CapacityResource, Runway
from hvgui.cluster.rules.measurements.trend import trend_of

_LEVEL, _LAST_DAY, _MONTH_DAYS = 1000.0, 3000, 30
_Span = tuple[float, float]
_Course = Callable[[int], float]
"""The use without noise on a day. Day 0 is today."""


class Parameters(NamedTuple):
    """What the histories are drawn from. Amounts are shares of today's use."""

    history_days: tuple[int, ...]
    a_year: _Span
    noise: _Span
    rhythm: _Span
    days_left: _Span
    days_between: _Span
    """Of steps, and of cleanups."""
    tooth: _Span
    rise_days: _Span
    rise_a_day: _Span


TUNING = Parameters(
    (60, 120, 240, 390), (0.1, 0.6), (0, 0.008), (0, 0.015), (60, 600), (20, 75), (0.05, 0.25), (4, 40), (0.004, 0.04)
)
"""The limits in `hvgui.cluster.rules.measurements.trend` were chosen on these, with the seeds below 1,000."""
FRESH = Parameters(
    (90, 180, 300, 365), (0.05, 0.9), (0, 0.012), (0, 0.01), (30, 800), (10, 100), (0.03, 0.4), (3, 60), (0.003, 0.06)
)
"""Only for measuring. Whoever tunes on them needs new ones."""


def _linear(dice: Random, drawn_from: Parameters, days: int) -> _Course:
    per_day = _LEVEL * min(dice.uniform(*drawn_from.a_year) / 365, 0.8 / days)
    return lambda day: _LEVEL + per_day * day


def _exponential(dice: Random, drawn_from: Parameters, _days: int) -> _Course:
    """In a third of them, only a part of the use grows, but faster."""
    share = dice.choice((1, 1, 0.5))
    factor = 1 + dice.uniform(*drawn_from.a_year) / share
    return lambda day: _LEVEL * (1 - share + share * factor ** (day / 365))


def _event_days(dice: Random, drawn_from: Parameters, days: int) -> tuple[list[float], float]:
    """Return the days of regular or irregular events, at least one of them in the history, and their usual distance."""
    between, jitter = min(dice.uniform(*drawn_from.days_between), days / 1.5), dice.choice((0, 0.2, 0.5))
    events = [-days + dice.uniform(0, between)]
    while events[-1] < _LAST_DAY:
        events.append(events[-1] + between * dice.uniform(1 - jitter, 1 + jitter))
    return events, between


def _steps(dice: Random, drawn_from: Parameters, days: int) -> _Course:
    line, (events, between) = _linear(dice, drawn_from, days), _event_days(dice, drawn_from, days)
    steady_share, unevenness, per_day = dice.choice((0, 0, 0.3)), dice.choice((0, 0.5)), line(1) - line(0)
    sizes = [(1 - steady_share) * per_day * between * dice.uniform(1 - unevenness, 1 + unevenness) for _ in events]
    steps = list(zip(events, sizes, strict=True))
    return lambda day: line(-days) + steady_share * per_day * (day + days) + sum(s for at, s in steps if at <= day)


def _random_steps(dice: Random, drawn_from: Parameters, days: int) -> _Course:
    """Each day is as likely to have a step as any other. A history without any would just be flat."""
    line, between = _linear(dice, drawn_from, days), dice.uniform(*drawn_from.days_between)
    events = [_LAST_DAY + 0.0]
    while events[0] > -_MONTH_DAYS / 2:
        events = [-days + _MONTH_DAYS + dice.expovariate(1 / between)]
    while events[-1] < _LAST_DAY:
        events.append(events[-1] + dice.expovariate(1 / between))
    sizes = [0.0, *accumulate((line(1) - line(0)) * between * dice.uniform(0.3, 1.7) for _ in events)]
    return lambda day: line(-days) + sizes[bisect(events, day)]


def _sawtooth(dice: Random, drawn_from: Parameters, days: int) -> _Course:
    """Each cleanup goes back to a line that grows."""
    line, (events, between) = _linear(dice, drawn_from, days), _event_days(dice, drawn_from, days)
    per_day, events = _LEVEL * dice.uniform(*drawn_from.tooth) / between, [events[0] - between, *events]
    return lambda day: line(day) + per_day * (day - max(at for at in events if at <= day))


def _sudden_rise(dice: Random, drawn_from: Parameters, days: int) -> _Course:
    line, began = _linear(dice, drawn_from, days), -min(round(dice.uniform(*drawn_from.rise_days)), days // 2)
    per_day = _LEVEL * dice.uniform(*drawn_from.rise_a_day)
    return lambda day: line(day) + per_day * max(0, day - began)


KINDS = {
    "linear": _linear,
    "exponential": _exponential,
    "steps": _steps,
    "random steps": _random_steps,
    "sawtooth": _sawtooth,
    "sudden rise": _sudden_rise,
}


def runway_and_truth(kind: str, seed: int, drawn_from: Parameters, *, is_monthly: bool = False) -> tuple[Runway, int]:
    """Return the forecast from a past with noise, a weekly rhythm and gaps, and the days that are really left."""
    dice = Random(f"{kind} {seed}")
    days = dice.choice(drawn_from.history_days)
    days = max(days, 4 * _MONTH_DAYS) if is_monthly else days
    course = KINDS[kind](dice, drawn_from, days)
    noise, rhythm = (_LEVEL * dice.uniform(*span) * dice.choice((0, 1, 1)) for span in drawn_from[2:4])
    weekday = dice.randrange(7)
    past = [
        (day, course(day) + dice.gauss(0, noise) - rhythm * ((day + weekday) % 7 > 4))
        for day in range(-days, 1)
        if day == 0 or dice.random() > 0.02
    ]
    ahead = math.ceil(dice.uniform(*drawn_from.days_left) / (10 if kind == "sudden rise" else 1))
    # The limit is above all that has been so far, and at no special place within a step.
    highest = max(*(used for _, used in past), *map(course, range(ahead + 1)))
    limit = highest + dice.uniform(0, 0.01) * _LEVEL
    left = next((day for day in range(ahead, _LAST_DAY) if course(day) >= limit), _LAST_DAY)
    if is_monthly:
        read_on = {0, *(dice.randint(-3, 3) - ago for ago in range(_MONTH_DAYS, days + 1, _MONTH_DAYS))}
        past = [point for point in past if point[0] in read_on]
    return CapacityResource(
        "memory", "", "", past[-1][1], limit, "", date(2026, 12, 1), trend=trend_of(past)
    ).runway, left
