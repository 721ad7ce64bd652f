"""The trend in the use of a resource: its most likely growth, and the slowest and fastest that fit its history.

`UseTrend` is a straight line, unless the history shows one of three other shapes: growth that speeds up (`UseCurve`),
a sawtooth (`UseSawtooth`), or a sudden recent rise (`UseRise`).
"""

import math

import msgspec
from msgspec.structs import replace

from hvgui.cluster.values.names import plural
from hvgui.cluster.values.portable_math import expm1, log1p

_LARGEST_EXPONENT = 50.0
_MANY_STEPS, _LONG_DAYS = 3, 90


class UseCurve(msgspec.Struct, frozen=True, gc=False):
    """Growth that speeds up, as compound interest does."""

    per_day: float
    """Today's pace."""
    share_per_day: float
    """By how much the pace itself grows."""

    def gain(self, days: float) -> float:
        """Return how much the use grows in this many days."""
        return self.per_day * expm1(min(_LARGEST_EXPONENT, self.share_per_day * days)) / self.share_per_day

    def days_for(self, free: float) -> float:
        """Return how many days this free amount lasts."""
        return log1p(max(0.0, free) * self.share_per_day / self.per_day) / self.share_per_day


class UseSawtooth(msgspec.Struct, frozen=True, gc=False):
    """A sawtooth: use that climbs, and is cleaned up again and again. Its trend is that of the peaks."""

    per_day: float
    """The pace between two cleanups."""
    below_peaks: float
    """How far today's use is below the trend."""


class UseRise(msgspec.Struct, frozen=True, gc=False):
    """Growth far faster than before, which went on up to the last value."""

    per_day: float
    days: float
    is_pace: bool
    """Whether the trend continues it. False: so few values show it that it may have been one jump."""

    def days_for(self, free: float) -> float:
        """Return how many days this free amount lasts if the rise continues."""
        return _days_at(free, self.per_day)


def _days_at(free: float, per_day: float) -> float:
    return max(0.0, free) / per_day if per_day > 0 else math.inf


class UseTrend(msgspec.Struct, frozen=True, gc=False):
    """A line or a curve, with a range that covers the other courses that fit. Amounts are in a resource's unit."""

    per_day: float
    """Today's pace."""
    slowest_per_day: float
    fastest_per_day: float
    margin: float
    """How far one day's use may be from the line."""
    span_days: float
    jumps: int = 0
    """How many one-off jumps in the history were left out of the line."""
    source: str = "history"
    leap: float = 0.0
    """What may come on top of the fastest line at any time: the next step, or the next peak."""
    curve: UseCurve | None = None
    """The steepest curve that the range covers."""
    teeth: UseSawtooth | None = None
    rise: UseRise | None = None
    speedup: UseCurve | None = None
    """The most likely course, if that isn't a straight line."""
    steps: int = 0
    """How many jumps the range expects more of."""

    @property
    def basis(self) -> str:
        """Return `392 days of history, not counting 1 sudden jump`."""
        span = f"{self.span_days:,.0f} days of {self.source}"
        if self.rise is not None and self.rise.is_pace:
            return f"the rise in the last {self.rise.days:,.0f} of {span}"
        if self.teeth is not None:
            span = f"the peaks in {span}"
        if self.speedup is not None:
            span = f"growth that speeds up in {span}"
        if self.jumps:
            return f"{span}, not counting {self.jumps} sudden {plural(self.jumps, 'jump', 'jumps')}"
        return span

    @property
    def doubt(self) -> str:
        """Return a clause on what makes the range wide."""
        if self.rise is not None:
            return "the recent rise may end or go on"
        if self.teeth is not None:
            return "it depends on when the cleanups come"
        if self.steps:
            has_many = self.steps >= _MANY_STEPS
            return "the use grows in steps" if has_many else "jumps in the use may come again"
        if self.speedup is not None:
            return "the growth may keep speeding up, or not"
        if self.span_days >= _LONG_DAYS:
            return "the use varies a lot"
        return "the history is short"

    def times(self, factor: float) -> UseTrend:
        """Return the trend multiplied by a factor, to convert its unit."""
        names = ("per_day", "slowest_per_day", "fastest_per_day", "margin", "leap")
        curve = self.curve
        speedup = self.speedup
        teeth = self.teeth
        rise = self.rise
        return replace(
            self,
            **{name: getattr(self, name) * factor for name in names},
            curve=replace(curve, per_day=curve.per_day * factor) if curve and factor else None,
            speedup=replace(speedup, per_day=speedup.per_day * factor) if speedup and factor else None,
            teeth=teeth and UseSawtooth(teeth.per_day * factor, teeth.below_peaks * factor),
            rise=rise and replace(rise, per_day=rise.per_day * factor),
        )

    def gain(self, days: float) -> float:
        """Return what is most likely added in so many days."""
        if self.speedup is not None:
            return self.speedup.gain(days)
        if self.teeth is None:
            return self.per_day * days
        return min(self.teeth.per_day * days, self.teeth.below_peaks + self.per_day * days)

    def gain_range(self, days: float) -> tuple[float, float]:
        """Return the least and the most that is added in so many days."""
        highest = self.fastest_per_day * days + max(self.margin, self.leap)
        if self.curve is not None:
            highest = max(highest, self.curve.gain(days) + self.margin)
        return self.slowest_per_day * days - self.margin, max(highest, self.gain(days))

    def days_until_used(self, free: float) -> float | None:
        """Return how many days this free amount most likely lasts. None: the use doesn't grow that far."""
        days = _days_at(free, self.per_day) if self.speedup is None else self.speedup.days_for(free)
        if self.teeth is not None:
            beyond_peaks = free - self.teeth.below_peaks
            days_of_peaks = _days_at(beyond_peaks, self.per_day) if beyond_peaks > 0 else 0
            days = max(_days_at(free, self.teeth.per_day), days_of_peaks)
        return days if days < math.inf else None

    def days_range(self, free: float) -> tuple[float, float]:
        """Return how many days this free amount lasts, at least and at most."""
        beyond_leap = free - max(self.margin, self.leap)
        # Noise alone fills nothing, but a peak does.
        fewest_days = 0.0 if self.leap > max(free, self.margin) else _days_at(beyond_leap, self.fastest_per_day)
        if self.curve is not None:
            fewest_days = min(fewest_days, self.curve.days_for(free - self.margin))
        return fewest_days, _days_at(free + self.margin, self.slowest_per_day)
