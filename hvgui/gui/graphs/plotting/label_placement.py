"""Finds a place for a label in a plot where no line and no other label is. All places are in pixels."""

from collections.abc import Iterable, Sequence

import numpy as np
from PySide6.QtCore import QPointF, QRectF, QSizeF

from hvgui.gui.measurements.ring_buffers import Series

_CLEARANCE = 1.5
"""Half the width of a line, and a little air."""

Extent = tuple[float, float]
"""The top and the bottom of what is in a label's way."""


class LabelPlacer:
    """The room in a plot for one frame. Each label that is placed takes its part of it."""

    def __init__(self, ranges: QRectF, size: QSizeF, lines: Iterable[tuple[Series, Series]]) -> None:
        """`ranges`: the seconds and values that the plot shows, with the lowest value as their top."""
        self.size = size
        self._ranges = ranges
        self._lines = [line for line in lines if len(line[0]) > 1]
        self._taken: list[QRectF] = []
        self._extents: dict[tuple[float, float], list[Extent]] = {}

    @property
    def corner(self) -> QPointF:
        """The moment and the value at the plot's top left pixel."""
        return self._ranges.bottomLeft()

    def x_of(self, seconds: float) -> float:
        """Return the pixel of a moment."""
        return (seconds - self._ranges.left()) / self._ranges.width() * self.size.width()

    def y_of(self, value: float) -> float:
        """Return the pixel of a value."""
        return (self._ranges.bottom() - value) / self._ranges.height() * self.size.height()

    def take(self, area: QRectF) -> None:
        """Keep later labels away from an area."""
        self._taken.append(area)

    def is_free(self, area: QRectF, levels: Sequence[float] = ()) -> bool:
        """Return whether an area is inside the plot and clear. `levels`: the values of horizontal lines to avoid."""
        is_inside = area.left() >= 0 and area.top() >= 0
        if not is_inside or area.right() > self.size.width() or area.bottom() > self.size.height():
            return False
        top = area.top() - _CLEARANCE
        bottom = area.bottom() + _CLEARANCE
        if any(area.top() < self.y_of(level) < area.bottom() for level in levels):
            return False
        if any(low <= bottom and high >= top for low, high in self._list_extents(area.left(), area.right())):
            return False
        return not self.has_label_in(area)

    def has_label_in(self, area: QRectF) -> bool:
        """Return whether an area overlaps a label that was placed earlier."""
        return any(area.intersects(other) for other in self._taken)

    def _list_extents(self, left: float, right: float) -> list[Extent]:
        """Return how far up and down each line goes between two pixels. Many rows are tried between the same two."""
        if (left, right) in self._extents:
            return self._extents[left, right]
        seconds_per_pixel = self._ranges.width() / self.size.width()
        first_seconds = self._ranges.left() + (left - _CLEARANCE) * seconds_per_pixel
        last_seconds = self._ranges.left() + (right + _CLEARANCE) * seconds_per_pixel
        extents = self._extents[left, right] = []
        for times, values in self._lines:
            if times[0] > last_seconds or times[-1] < first_seconds:
                continue
            first, stop = times.searchsorted((first_seconds, last_seconds))
            passed = np.concatenate((values[first:stop], np.interp((first_seconds, last_seconds), times, values)))
            # With only unknown values, both are NaN, which is in no label's way.
            extents.append((self.y_of(float(np.fmax.reduce(passed))), self.y_of(float(np.fmin.reduce(passed)))))
        return extents
