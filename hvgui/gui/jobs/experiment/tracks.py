"""The logarithmic scale of a slider, and what the trials have found along it."""

import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass

import msgspec
from msgspec.structs import replace

from hvgui.lab.forecasts.experiments.conditions import Notice, Trial

_ROUND_FIGURES = (1.0, 1.5, 2.0, 2.5, 3.0, 4.0, 5.0, 6.0, 8.0)


@dataclass(frozen=True)
class ConditionScale:
    """The values that one of a job's conditions can be given, in bytes per second."""

    field: str
    low: float
    decades: int
    format: Callable[[float], str]
    parse: Callable[[str], float]
    tips: Mapping[Notice | None, str]
    """What a trial has found at `{value}`. None: there was none yet."""

    @property
    def high(self) -> float:
        """The last round step."""
        return self.low * 10.0**self.decades

    def read(self, conditions: msgspec.Struct) -> float:
        """Return the value that belongs to this scale."""
        value: float = getattr(conditions, self.field)
        return value

    def change[Conditions: msgspec.Struct](self, conditions: Conditions, value: float) -> Conditions:
        """Return the conditions with another value on this scale."""
        return replace(conditions, **{self.field: value})

    def list_stops(self, *own_values: float) -> tuple[float, ...]:
        """Return the round steps and some more values, sorted. A step that reads like one of those gives way."""
        steps = [self.low * 10.0**decade * figure for decade in range(self.decades) for figure in _ROUND_FIGURES]
        by_text = {self.format(value): value for value in (*steps, self.high, *own_values)}
        return tuple(sorted(by_text.values()))


@dataclass(frozen=True)
class Track:
    """The stops of a slider, each with its trial at the other slider's present value."""

    scale: ConditionScale
    real: float
    value: float
    stops: tuple[float, ...]
    results: tuple[Trial | None, ...]
    """None: that stop hasn't been tried yet."""

    @property
    def notices(self) -> tuple[Notice | None, ...]:
        """Whether others would notice at each stop."""
        return tuple(None if result is None else result.notice for result in self.results)

    @property
    def is_complete(self) -> bool:
        """Whether all stops have been tried."""
        return None not in self.results

    @property
    def high(self) -> float:
        """The right end. A real value beyond the scale extends it."""
        return self.stops[-1]

    def share_of(self, value: float) -> float:
        """Return where a value lies between the ends, 0..1. One below the scale, such as 0, lies at its left end."""
        low = self.scale.low
        return math.log(max(value, low) / low) / math.log(self.high / low)

    def find_nearest(self, share: float) -> int:
        """Return the number of the stop that is nearest to a place between the ends."""
        return min(range(len(self.stops)), key=lambda number: abs(self.share_of(self.stops[number]) - share))
