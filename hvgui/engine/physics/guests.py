"""The needs of all guests at once, calculated from their load curves.

A curve's value is a pure function of (curve, VM id, seed, whole second), so a block of seconds can be calculated ahead
and discarded.
"""

from __future__ import annotations

import enum
from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.load import CurveKind, LoadCurve
from hvgui.cluster.portable_math import cos_of_turns
from hvgui.engine.physics.randomness import RandomStream, uniform_at, uniform_rows


class Use(enum.Enum):
    """What a load curve describes, with its two sources of random values."""

    CPU = (RandomStream.CPU_NOISE, RandomStream.CPU_BURST)
    MEMORY = (RandomStream.MEMORY_NOISE, RandomStream.MEMORY_BURST)
    DISK = (RandomStream.DISK_NOISE, RandomStream.DISK_BURST)
    NETWORK = (RandomStream.NETWORK_NOISE, RandomStream.NETWORK_BURST)
    GROWTH = (RandomStream.GROWTH_NOISE, RandomStream.GROWTH_BURST)

    @property
    def noise(self) -> RandomStream:
        """Return the source of small random changes."""
        return self.value[0]

    @property
    def burst(self) -> RandomStream:
        """Return the source that decides when bursts happen."""
        return self.value[1]


class Curves:
    """The load curves of all VMs for one resource. Row i belongs to the VM with ID i. They never change.

    The non-random part is the same for all VMs with the same curve, and even a large cluster has only a few dozen
    curves. It is calculated once per curve and copied to the VMs.
    """

    def __init__(self, use: Use, curves: Sequence[LoadCurve], usual: Sequence[float] | None = None) -> None:
        self.use = use
        self._size = len(curves)
        kinds: dict[LoadCurve, int] = {}
        self._kind_of = np.array([kinds.setdefault(curve, len(kinds)) for curve in curves], dtype=np.int64)
        self._calm = _Calm(list(kinds))
        means = [curve.usual for curve in curves] if usual is None else usual
        self.usual = np.array(means, dtype=np.float64)
        """The usual load: the mean of each curve, or the given value."""
        self._bursty = np.array([row for row, one in enumerate(curves) if one.kind is CurveKind.BURSTY], dtype=np.int64)
        bursty = [curves[row] for row in self._bursty.tolist()]
        self._swing = np.array([curve.swing for curve in bursty], dtype=np.float64)
        self._period = np.array([curve.period_seconds for curve in bursty], dtype=np.float64)
        self._burst_share = np.array([curve.burst_share for curve in bursty], dtype=np.float64)
        self._noise = np.array([curve.noise for curve in curves], dtype=np.float64)
        self._is_noisy = bool(self._noise.any())

    def values(self, seed: int, first_tick: int, ticks: int, every: int = 1) -> NDArray[np.float64]:
        """Return the values of whole seconds from `first_tick` on: a row for each second, a column for each VM.

        With `every`, the seconds are that far apart.
        """
        seconds = np.arange(first_tick, first_tick + ticks * every, every, dtype=np.float64)[:, np.newaxis]
        values: NDArray[np.float64] = self._calm.values(seconds).take(self._kind_of, axis=1)
        self._add_bursts(values, seconds, seed)
        if self._is_noisy:
            random = uniform_rows(seed, self.use.noise, first_tick, ticks, self._size, every)
            random *= 2.0
            random -= 1.0
            random *= self._noise
            random += 1.0
            values *= random
        np.maximum(values, 0.0, out=values)
        return values

    def _add_bursts(self, values: NDArray[np.float64], seconds: NDArray[np.float64], seed: int) -> None:
        rows = self._bursty
        if not rows.size:
            return
        first, last = (np.floor(second / self._period).astype(np.int64) for second in (seconds[0], seconds[-1]))
        # Draw once per span, not per second, because most spans are longer than the block.
        most = int((last - first).max()) + 1
        drawn = uniform_at(seed, self.use.burst, rows[np.newaxis, :], first + np.arange(most)[:, np.newaxis])
        bursts = self._swing * (drawn < self._burst_share)
        goes_on = last == first
        values[:, rows[goes_on]] += bursts[0, goes_on]
        others = np.flatnonzero(~goes_on)
        if others.size:
            spans = np.floor(seconds / self._period[others]).astype(np.int64) - first[others]
            values[:, rows[others]] += np.take_along_axis(bursts[:, others], spans, axis=0)


class _Calm:
    """The load curves without randomness."""

    def __init__(self, curves: Sequence[LoadCurve]) -> None:
        self._level = np.array([curve.level for curve in curves], dtype=np.float64)
        self._swing = np.array([curve.swing for curve in curves], dtype=np.float64)
        self._period = np.array([curve.period_seconds for curve in curves], dtype=np.float64)
        self._peak = np.array([curve.peak_seconds for curve in curves], dtype=np.float64)
        self._of_kind = {
            kind: np.array([row for row, curve in enumerate(curves) if curve.kind is kind], dtype=np.int64)
            for kind in CurveKind
        }
        self._recorded = {
            row: np.array(curves[row].recorded or (curves[row].level,))
            for row in self._of_kind[CurveKind.RECORDED].tolist()
        }

    def values(self, seconds: NDArray[np.float64]) -> NDArray[np.float64]:
        """Return a row for each second, with a column for each curve."""
        values = np.broadcast_to(self._level, (len(seconds), len(self._level))).copy()
        rows = self._of_kind[CurveKind.DAILY]
        if rows.size:
            turns = (seconds - self._peak[rows]) / self._period[rows]
            values[:, rows] += self._swing[rows] * cos_of_turns(turns)
        rows = self._of_kind[CurveKind.RAMP]
        if rows.size:
            done = np.clip((seconds - self._peak[rows]) / self._period[rows], 0.0, 1.0)
            values[:, rows] += self._swing[rows] * done
        for row, recorded in self._recorded.items():
            index = np.floor(seconds[:, 0] / self._period[row]).astype(np.int64) % len(recorded)
            values[:, row] = recorded[index]
        return values
