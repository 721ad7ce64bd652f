"""Stores measurements of nodes and VMs: every second for the last minutes, and averages before that."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from hvgui.gui.graphs.rings import BlockRing, Series

STEPS_SECONDS = (1.0, 10.0, 60.0)
"""The step of each tier. The first one stores all samples."""

FEW_OBJECTS = 1_000
_ROWS_FOR_FEW = (600, 360, 240)
_ROWS_FOR_MANY = (120, 60, 60)
LONGEST_SECONDS = STEPS_SECONDS[-1] * (_ROWS_FOR_FEW[-1] + 1)
"""The longest time span that a graph can show."""


class _Tier:
    """A ring buffer of averages over steps of one length."""

    __slots__ = ("_absent", "_count", "_step", "_sums", "_until", "ring")

    def __init__(self, step_seconds: float, rows: int, quantities: int, objects: int, absent: float) -> None:
        self.ring = BlockRing(rows, quantities, objects, absent)
        self._absent = absent
        self._step = step_seconds
        self._sums = np.zeros((quantities, objects))
        self._count = 0
        self._until = -np.inf

    def take(self, time_seconds: float, columns: Sequence[Series]) -> None:
        if self._step <= 1.0:
            self.ring.push(time_seconds, columns)
            return
        if time_seconds >= self._until:
            self._flush()
            self._until = (np.floor(time_seconds / self._step) + 1) * self._step
        for index, column in enumerate(columns):
            self._sums[index, : len(column)] += column
            self._sums[index, len(column) :] += self._absent
        self._count += 1

    def _flush(self) -> None:
        if self._count:
            self.ring.push(self._until - self._step / 2, self._sums / self._count)
        self._sums[:] = 0.0
        self._count = 0

    def widen(self, objects: int) -> None:
        self.ring.widen(objects)
        # An object that is added during a step has no average for it.
        wider = np.full((len(self._sums), objects), self._absent if self._count else 0.0)
        wider[:, : self._sums.shape[1]] = self._sums
        self._sums = wider

    def forget_after(self, time_seconds: float, last_taken_seconds: float) -> None:
        """Remove everything that contains later samples."""
        if self._step <= 1.0:
            self.ring.forget_after(time_seconds)
        elif last_taken_seconds > time_seconds:
            self.ring.forget_after(time_seconds - self._step / 2)
            self._sums[:] = 0.0
            self._count, self._until = 0, -np.inf


class MetricHistory:
    """Stores several quantities of all nodes or VMs over time, using about 38 MB for 8,000 objects with 4 quantities.

    For up to 1,000 objects it covers 10 min by the second, 1 h in steps of 10 s, and 4 h by the minute; for more
    objects 2 min, 10 min and 1 h. `absent` marks times at which an object didn't exist.
    """

    def __init__(self, quantities: int, objects: int, absent: float = 0.0) -> None:
        rows = _ROWS_FOR_FEW if objects <= FEW_OBJECTS else _ROWS_FOR_MANY
        self._tiers = [
            _Tier(step, count, quantities, max(1, objects), absent)
            for step, count in zip(STEPS_SECONDS, rows, strict=True)
        ]
        self._latest_seconds = -np.inf

    @property
    def objects(self) -> int:
        """The number of objects that it has room for."""
        return self._tiers[0].ring.objects

    @property
    def latest_seconds(self) -> float:
        """The time of the latest sample, or minus infinity if there is none."""
        return self._latest_seconds

    @property
    def oldest_seconds(self) -> float:
        """The time of the oldest stored row, or infinity if there is none."""
        return min(tier.ring.oldest_seconds for tier in self._tiers)

    def take(self, time_seconds: float, columns: Sequence[Series]) -> None:
        """Add a sample with one column per object. It must be later than the last one."""
        longest = max(len(column) for column in columns)
        if longest > self._tiers[0].ring.objects:
            for tier in self._tiers:
                tier.widen(longest)
        for tier in self._tiers:
            tier.take(time_seconds, columns)
        self._latest_seconds = time_seconds

    def series(self, row_of_object: int, quantities: Sequence[int], since_seconds: float) -> tuple[Series, ...]:
        """Return times and quantities of one object, from the finest tier that reaches back to `since_seconds`.

        Coarse tiers lag by up to one step. The missing end is taken from the finest tier.
        """
        tier = self._tier_since(since_seconds)
        times = tier.times()
        columns = [tier.values(quantity, row_of_object) for quantity in quantities]
        finest = self._tiers[0].ring
        if tier is not finest:
            tail = finest.times() > tier.youngest_seconds
            times = np.concatenate((times, finest.times()[tail]))
            columns = [
                np.concatenate((column, finest.values(quantity, row_of_object)[tail]))
                for column, quantity in zip(columns, quantities, strict=True)
            ]
        return (times, *columns)

    def table(self, rows_of_objects: NDArray[np.int64], quantity: int, since_seconds: float) -> Series:
        """Return one quantity of several objects at the times that `series` returns: (times, objects)."""
        tier, finest = self._tier_since(since_seconds), self._tiers[0].ring
        table = tier.table(quantity, rows_of_objects)
        if tier is finest:
            return table
        return np.concatenate((table, finest.table(quantity, rows_of_objects)[finest.times() > tier.youngest_seconds]))

    def _tier_since(self, since_seconds: float) -> BlockRing:
        rings = [tier.ring for tier in self._tiers]
        for ring in rings:
            if not ring.has_lost_rows or ring.oldest_seconds <= since_seconds:
                return ring
        return rings[-1]

    def forget_after(self, time_seconds: float) -> None:
        """Forget the samples after a moment, because the lab was rewound."""
        for tier in self._tiers:
            tier.forget_after(time_seconds, self._latest_seconds)
        self._latest_seconds = max(tier.ring.youngest_seconds for tier in self._tiers)
