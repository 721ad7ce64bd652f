"""The part of the time that charts show, and the moment that is pointed at. Charts with one axis share both."""

import math
from collections.abc import Iterator
from typing import Protocol
from weakref import WeakKeyDictionary

from shiboken6 import isValid

TimeSpan = tuple[float, float]
"""The first and the last moment, in seconds."""

_MIN_SECONDS = 0.1
_MAX_MAGNIFICATION = 2000.0
_WHOLE_SHARE = 0.999
"""A part that is this wide counts as the whole."""


class AxisUser(Protocol):
    """A chart, as its axis sees it."""

    def follow_zoom(self) -> None:
        """Draw the part of the time that the axis has now."""

    def follow_pointer(self) -> None:
        """Show the values at the moment that the axis points at now."""


class TimeAxis:
    """The zoom and the pointed moment of one or several charts."""

    def __init__(self) -> None:
        self.zoom: TimeSpan | None = None
        """The part that is shown. None: each chart shows all that it has."""
        self.pointed_seconds: float | None = None
        self._forecast_seconds = -math.inf
        self._users: WeakKeyDictionary[AxisUser, None] = WeakKeyDictionary()

    def add(self, user: AxisUser) -> None:
        """Tell a chart of all changes from now on."""
        self._users[user] = None

    def users(self) -> Iterator[AxisUser]:
        """Yield the charts in the order in which they were added."""
        return filter(isValid, list(self._users))

    def point_at(self, moment_seconds: float | None) -> None:
        """Show the values at a moment, or no longer for None."""
        if moment_seconds != self.pointed_seconds:
            self.pointed_seconds = moment_seconds
            for user in self.users():
                user.follow_pointer()

    def set_zoom(self, zoom: TimeSpan | None) -> None:
        """Show a part of the time, or all of it for None."""
        if zoom != self.zoom:
            self.zoom = zoom
            for user in self.users():
                user.follow_zoom()

    def follow_forecast(self, before_seconds: float, start_seconds: float) -> None:
        """Keep a zoom on a draft's forecast, whose start has moved with the clock. The caller draws afterward."""
        # Another chart of this axis may have reported the same move.
        before_seconds = max(before_seconds, self._forecast_seconds)
        self._forecast_seconds = start_seconds
        moved_seconds = start_seconds - before_seconds
        if self.zoom is not None and moved_seconds > 0 and self.zoom[1] > before_seconds:
            self.zoom = (self.zoom[0] + moved_seconds, self.zoom[1] + moved_seconds)


def magnified(shown: TimeSpan, factor: float, around_seconds: float, whole: TimeSpan) -> TimeSpan:
    """Return a span that is so many times narrower, in which a moment keeps its place."""
    start, end = shown
    seconds = max((end - start) / factor, _least_seconds(whole))
    share = (around_seconds - start) / (end - start)
    first = around_seconds - share * seconds
    return first, first + seconds


def fitted(wanted: TimeSpan, whole: TimeSpan, earliest_seconds: float) -> TimeSpan | None:
    """Return a span within what the chart has, and not too narrow. None if it's as wide as the whole.

    `earliest_seconds` lies before the whole if the clock has run on since the zoom began.
    """
    seconds = max(wanted[1] - wanted[0], _least_seconds(whole))
    if seconds >= _WHOLE_SHARE * (whole[1] - whole[0]):
        return None
    start = (wanted[0] + wanted[1] - seconds) / 2
    start = max(earliest_seconds, min(start, whole[1] - seconds))
    return start, start + seconds


def _least_seconds(whole: TimeSpan) -> float:
    return max(_MIN_SECONDS, (whole[1] - whole[0]) / _MAX_MAGNIFICATION)
