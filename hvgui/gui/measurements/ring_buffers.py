"""Ring buffers in numpy arrays, and the reduction of their points to what a screen can show."""

from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

Series = NDArray[np.float64]
Line = tuple[Series, Series]
"""Times in seconds, and the value at each."""
EMPTY_LINE: Line = (np.empty(0), np.empty(0))

_FIRST_ROWS = 16
GAP_SECONDS = 15.0
"""Readings that are closer than this are always connected."""


class RowRing:
    """The last `capacity` rows of a table whose first column is the time in seconds, available as one contiguous view.

    Rows are appended in an array of up to twice the size. When it is full, the newer half moves to the front, so that
    appending is fast and reading needs no copy. The array begins small: at top speed, hundreds of migrations are
    recorded with a few rows each.
    """

    __slots__ = ("_capacity", "_end", "_rows", "_start")

    def __init__(self, capacity: int, columns: int) -> None:
        self._capacity = capacity
        self._rows = np.empty((min(_FIRST_ROWS, 2 * capacity), columns))
        self._start = self._end = 0

    def __len__(self) -> int:
        return self._end - self._start

    def append(self, row: Sequence[float]) -> None:
        """Add a row. The oldest one is removed if there are more than `capacity`."""
        if self._end == len(self._rows) < 2 * self._capacity:
            larger = np.empty((min(2 * self._end, 2 * self._capacity), self._rows.shape[1]))
            larger[: self._end] = self._rows
            self._rows = larger
        elif self._end == len(self._rows):
            self._rows[: self._capacity] = self._rows[self._capacity :]
            self._start, self._end = 0, self._capacity
        self._rows[self._end] = row
        self._end += 1
        self._start = max(self._start, self._end - self._capacity)

    def view(self) -> Series:
        """Return the rows, oldest first, with the shape (rows, columns). Valid until the next change."""
        return self._rows[self._start : self._end]

    def forget_after(self, time_seconds: float) -> None:
        """Remove rows later than a moment, because the lab was rewound."""
        kept_rows = int(np.searchsorted(self.view()[:, 0], time_seconds, side="right"))
        self._end = self._start + kept_rows


class ThinningRing(RowRing):
    """Keeps the whole time span instead of only its end: when full, every other row is removed.

    The worst resolution is the time span divided by half the capacity.
    """

    __slots__ = ()

    def append(self, row: Sequence[float]) -> None:
        """Add a row. A full buffer is thinned first, keeping the oldest and the newest row."""
        if len(self) == self._capacity:
            kept_rows = self.view()[::2].copy()
            self._rows[: len(kept_rows)] = kept_rows
            self._start = 0
            self._end = len(kept_rows)
        super().append(row)


class BlockRing:
    """The last rows of several quantities of many objects, with a block (quantities x objects) of floats per row.

    Missing objects contain `absent`.
    """

    __slots__ = ("_absent", "_blocks", "_next", "_times", "count", "has_lost_rows")

    def __init__(self, rows: int, quantities: int, objects: int, absent: float = 0.0) -> None:
        self._absent = absent
        self._times = np.empty(rows)
        self._blocks = np.empty((rows, quantities, objects), dtype=np.float32)
        self._next = 0
        self.count = 0
        """Number of filled rows."""
        self.has_lost_rows = False
        """Whether older rows have made room for newer ones."""

    @property
    def objects(self) -> int:
        """Number of objects per row."""
        return int(self._blocks.shape[2])

    @property
    def oldest_seconds(self) -> float:
        """The time of the oldest row, or infinity if there is none."""
        if not self.count:
            return np.inf
        return float(self._times[self._next - self.count])

    @property
    def youngest_seconds(self) -> float:
        """The time of the newest row, or minus infinity if there is none."""
        return float(self._times[self._next - 1]) if self.count else -np.inf

    def push(self, time_seconds: float, block: Series) -> None:
        """Add a row: (quantities, objects)."""
        self._blocks[self._next] = block
        self._times[self._next] = time_seconds
        self._next = (self._next + 1) % len(self._times)
        self.has_lost_rows |= self.count == len(self._times)
        self.count = min(self.count + 1, len(self._times))

    def times(self) -> Series:
        """Return the times of the rows, oldest first."""
        return self._in_order(self._times)

    def values(self, quantity: int, row_of_object: int) -> Series:
        """Return one quantity of one object, oldest first."""
        if row_of_object >= self.objects:
            return np.full(self.count, self._absent)
        # Sort first: rows that aren't filled yet may contain invalid numbers.
        return self._in_order(self._blocks[:, quantity, row_of_object])

    def table(self, quantity: int, rows_of_objects: NDArray[np.int64]) -> Series:
        """Return one quantity of several objects that it has room for: (rows, objects), oldest first."""
        return self._in_order(self._blocks[:, quantity, rows_of_objects])

    def widen(self, objects: int) -> None:
        """Make room for more objects, which have no earlier values."""
        rows, quantities, present = self._blocks.shape
        wider = np.full((rows, quantities, objects), self._absent, dtype=np.float32)
        wider[:, :, :present] = self._blocks
        self._blocks = wider

    def forget_after(self, time_seconds: float) -> None:
        """Remove rows later than a moment, because the lab was rewound."""
        kept_rows = int(np.searchsorted(self.times(), time_seconds, side="right"))
        self._next = (self._next - (self.count - kept_rows)) % len(self._times)
        self.count = kept_rows

    def _in_order(self, column: NDArray[np.floating[Any]]) -> Series:
        first = self._next - self.count
        if first >= 0:
            return column[first : self._next].astype(np.float64)
        return np.concatenate((column[first:], column[: self._next]), dtype=np.float64)


def gap_moments(times: Series) -> Series:
    """Return a moment within each gap of a measured line: a long step that is much longer than those beside it."""
    steps = np.diff(times)
    earlier_steps = np.concatenate(([0.0], steps[:-1]))
    later_steps = np.concatenate((steps[1:], [0.0]))
    beside = np.maximum(earlier_steps, later_steps)[: len(steps)]
    return np.asarray((times[:-1] + steps / 2)[(steps > GAP_SECONDS) & (steps > 3 * beside)])


def with_breaks(times: Series, values: Series, gaps: Series) -> tuple[Series, Series]:
    """Return a line with NaN in its gaps, so that it isn't drawn across them."""
    places = np.searchsorted(times, gaps)
    is_inside = (places > 0) & (places < len(times))
    return np.insert(times, places[is_inside], gaps[is_inside]), np.insert(values, places[is_inside], np.nan)


def decimate(
    times: Series, values: Series, start_seconds: float, end_seconds: float, columns: int
) -> tuple[Series, Series]:
    """Return the part of a line between two moments, with two points per pixel column at most.

    `times` must be ascending. One point before and after the span is kept, so that the line reaches the edges. Minimum
    and maximum of each column keep their order.
    """
    first = max(0, int(times.searchsorted(start_seconds, side="left")) - 1)
    last = min(len(times), int(times.searchsorted(end_seconds, side="right")) + 1)
    times = times[first:last]
    values = values[first:last]
    if len(times) <= 2 * columns or columns < 1 or end_seconds <= start_seconds:
        return times, values
    column = ((times - start_seconds) * (columns / (end_seconds - start_seconds))).astype(np.int64)
    starts = np.flatnonzero(np.diff(column, prepend=column[0] - 1))
    extremes = np.union1d(_extremes(values, starts, np.minimum), _extremes(values, starts, np.maximum))
    return times[extremes], values[extremes]


def _extremes(values: Series, starts: NDArray[np.int64], extreme: np.ufunc) -> NDArray[np.int64]:
    """Return the position of the first minimum or maximum in each group that begins at `starts`."""
    bound = extreme.reduceat(values, starts)
    lengths = np.diff(np.append(starts, len(values)))
    hits = np.flatnonzero(values == np.repeat(bound, lengths))
    groups = np.searchsorted(starts, hits, side="right")
    return hits[np.flatnonzero(np.diff(groups, prepend=0))]
