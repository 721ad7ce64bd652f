"""Calculates the demand of all guests from their load curves, and how a node shares its processors among them.

A curve's value is a pure function of (curve, VM id, seed, whole second), so a block of seconds can be calculated ahead
and discarded.

When guests need more processor time than their node has, reserves come first: each guest gets its demand up to its
reserve. What is left is shared by relative weight, as memory is (see `balloon.water_fill`); with equal weights that is
in proportion to demand. Limits cap the demand.
"""

import enum
from collections.abc import Sequence
from itertools import pairwise

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.values.portable_math import cos_of_turns
from hvgui.engine.physics.balloon import water_fill
from hvgui.engine.physics.randomness import RandomStream, uniform_at, uniform_rows

_ROUNDING = 1e-9


class Use(enum.Enum):
    """What a load curve describes, with its two sources of random values."""

    CPU = (RandomStream.CPU_NOISE, RandomStream.CPU_BURST)
    MEMORY = (RandomStream.MEMORY_NOISE, RandomStream.MEMORY_BURST)
    DISK = (RandomStream.DISK_NOISE, RandomStream.DISK_BURST)
    NETWORK = (RandomStream.NETWORK_NOISE, RandomStream.NETWORK_BURST)
    GROWTH = (RandomStream.GROWTH_NOISE, RandomStream.GROWTH_BURST)

    __hash__ = object.__hash__  # Looked up every second, and that of enums is written in Python.

    @property
    def noise(self) -> RandomStream:
        """Return the source of small random changes."""
        return self._value_[0]

    @property
    def burst(self) -> RandomStream:
        """Return the source that decides when bursts happen."""
        return self._value_[1]


class Curves:
    """The load curves of VMs for one resource.

    They never change. `vms`: their IDs in ascending order, if only some VMs are included.

    The non-random part is the same for all VMs with the same curve, and even a large cluster has only a few dozen
    curves. It is calculated once per curve and copied to the VMs.
    """

    def __init__(
        self,
        use: Use,
        curves: Sequence[LoadCurve],
        usual: Sequence[float] | None = None,
        vms: NDArray[np.int64] | None = None,
    ) -> None:
        self.use = use
        self.vms = np.arange(len(curves)) if vms is None else vms
        kinds: dict[LoadCurve, int] = {}
        self._kind_of = np.array([kinds.setdefault(curve, len(kinds)) for curve in curves], dtype=np.int64)
        self._noiseless = _NoiselessCurves(list(kinds))

        def of_each_vm(values: list[float]) -> NDArray[np.float64]:
            return np.array(values, dtype=np.float64)[self._kind_of]

        if usual is None:
            self.usual = of_each_vm([curve.usual for curve in kinds])
        else:
            self.usual = np.array(usual, dtype=np.float64)
        """The usual load: the mean of each curve, or the given value."""
        self._bursty = np.flatnonzero(of_each_vm([curve.kind is CurveKind.BURSTY for curve in kinds]))
        bursty = [curves[row] for row in self._bursty.tolist()]
        self._swing = np.array([curve.swing for curve in bursty], dtype=np.float64)
        self._burst_share = np.array([curve.burst_share for curve in bursty], dtype=np.float64)
        periods: dict[float, int] = {}
        self._period_of = np.array(
            [periods.setdefault(curve.period_seconds, len(periods)) for curve in bursty], np.int64
        )
        self._periods = np.array(list(periods), dtype=np.float64)
        self._noise_width = of_each_vm([2.0 * curve.noise for curve in kinds])
        self._is_noisy = bool(self._noise_width.any())
        self.highest = of_each_vm([_highest(curve) for curve in kinds])
        """What the value of each curve never exceeds."""

    def values(self, seed: int, first_tick: int, ticks: int, every: int = 1) -> NDArray[np.float64]:
        """Return the values of whole seconds from `first_tick` on: a row for each second, a column for each VM.

        With `every`, the seconds are that far apart.
        """
        seconds = np.arange(first_tick, first_tick + ticks * every, every, dtype=np.float64)[:, np.newaxis]
        values: NDArray[np.float64] = self._noiseless.values(seconds).take(self._kind_of, axis=1)
        self._add_bursts(values, seconds, seed)
        if self._is_noisy:
            random = uniform_rows(seed, self.use.noise, first_tick, ticks, int(self.vms[-1]) + 1, every)
            if random.shape != values.shape:
                random = random.take(self.vms, axis=1)
            random -= 0.5
            random *= self._noise_width
            random += 1.0
            values *= random
        np.maximum(values, 0.0, out=values)
        return values

    def _add_bursts(self, values: NDArray[np.float64], seconds: NDArray[np.float64], seed: int) -> None:
        rows = self._bursty
        if not rows.size:
            return
        spans = np.floor(seconds / self._periods).astype(np.int64)
        # Draw once for each stretch in which no span ends, because most spans are longer than the block.
        ends: list[int] = []
        if len(spans) > 1:
            ends = (spans[1:] != spans[:-1]).any(axis=1).nonzero()[0].tolist()
        firsts = [0, *(end + 1 for end in ends)]
        drawn = uniform_at(seed, self.use.burst, self.vms[rows], spans[firsts].take(self._period_of, axis=1))
        bursts = np.zeros((len(firsts), values.shape[1]))
        bursts[:, rows] = self._swing * (drawn < self._burst_share)
        if len(firsts) == len(values):
            values += bursts
            return
        for (first, end), row in zip(pairwise([*firsts, len(values)]), bursts, strict=True):
            values[first:end] += row


def _highest(curve: LoadCurve) -> float:
    without_noise = max([abs(curve.level) + abs(curve.swing), abs(curve.read_level), *map(abs, curve.recorded)])
    return without_noise * (1.0 + abs(curve.noise)) * (1.0 + _ROUNDING)


class _NoiselessCurves:
    """The load curves without randomness."""

    def __init__(self, curves: Sequence[LoadCurve]) -> None:
        self._level = np.array([curve.level for curve in curves], dtype=np.float64)
        self._swing = np.array([curve.swing for curve in curves], dtype=np.float64)
        self._period = np.array([curve.period_seconds for curve in curves], dtype=np.float64)
        self._peak = np.array([curve.peak_seconds for curve in curves], dtype=np.float64)

        def rows_of(kind: CurveKind) -> NDArray[np.int64]:
            return np.array([row for row, curve in enumerate(curves) if curve.kind is kind], dtype=np.int64)

        self._daily = rows_of(CurveKind.DAILY)
        self._ramps = rows_of(CurveKind.RAMP)
        days: dict[tuple[float, float], int] = {}
        daily = (curves[row] for row in self._daily.tolist())
        self._day_of = np.array(
            [days.setdefault((curve.peak_seconds, curve.period_seconds), len(days)) for curve in daily]
        )
        self._day_peak, self._day_period = np.array(list(days), dtype=np.float64).reshape(-1, 2).T
        """Many daily curves differ only in their height."""
        alike: dict[tuple[float, int], list[int]] = {}
        for row in rows_of(CurveKind.RECORDED).tolist():
            alike.setdefault((curves[row].period_seconds, len(curves[row].recorded)), []).append(row)
        self._recorded = [
            (period, np.array(rows), np.array([curves[row].recorded or (curves[row].level,) for row in rows]).T.copy())
            for (period, _), rows in alike.items()
        ]
        """The recordings of one period and length, with their rows, as a table with a column for each. Every VM of an
        imported cluster has its own week."""
        self._read_level = np.array([curve.read_level for curve in curves], dtype=np.float64)
        self._read_until = np.zeros(len(curves))
        for row in rows_of(CurveKind.RECORDED).tolist():
            self._read_until[row] = curves[row].read_until_seconds
        self._last_read_until = float(self._read_until.max(initial=0.0))

    def values(self, seconds: NDArray[np.float64]) -> NDArray[np.float64]:
        """Return a row for each second, with a column for each curve."""
        values = self._level[np.newaxis].repeat(len(seconds), axis=0)
        rows = self._daily
        if rows.size:
            waves = cos_of_turns((seconds - self._day_peak) / self._day_period)
            values[:, rows] += self._swing[rows] * waves.take(self._day_of, axis=1)
        rows = self._ramps
        if rows.size:
            done = np.clip((seconds - self._peak[rows]) / self._period[rows], 0.0, 1.0)
            values[:, rows] += self._swing[rows] * done
        for period, rows, recorded in self._recorded:
            values[:, rows] = recorded[np.floor(seconds[:, 0] / period).astype(np.int64) % len(recorded)]
        if self._last_read_until and len(seconds) and seconds.min() < self._last_read_until:
            is_as_read = (seconds < self._read_until) & (self._read_until > 0.0)
            values = np.where(is_as_read, self._read_level, values)
        return values


class Claims(msgspec.Struct, frozen=True, eq=False):
    """The weights and reserves of VMs, which decide who gets the processors of an overloaded node."""

    weight: NDArray[np.float64]
    reserve: NDArray[np.float64]
    """The reserved processor time, in logical processors."""


def share_processors(
    wanted: NDArray[np.float64],
    owner: NDArray[np.int64],
    capacities: NDArray[np.float64],
    claims: Claims | None = None,
) -> NDArray[np.float64]:
    """Return how many processors every VM gets. Without claims, all have the same weight.

    `wanted` has a row per tick and a column per VM, `owner` the node of each VM, `capacities` the capacity of each
    node. Sums run in the order of the VMs, so a row's result does not depend on the other rows.
    """
    nodes = len(capacities)
    factors = np.empty((len(wanted), nodes))
    for row, wants in enumerate(wanted):
        totals = np.bincount(owner, weights=wants, minlength=nodes)
        factors[row] = capacities / np.maximum(totals, capacities) if nodes else 0.0
    short = factors < 1.0
    if not short.any():
        return wanted
    if claims is None:
        return wanted * factors[:, owner]
    given = wanted.copy()
    for row, node in zip(*(places.tolist() for places in short.nonzero()), strict=True):
        rows = np.flatnonzero(owner == node)
        given[row, rows] = _share_by_claims(
            wanted[row, rows], claims.weight[rows], claims.reserve[rows], capacities[node]
        )
    return given


def have_room(wanted: NDArray[np.float64], owner: NDArray[np.int64], capacities: NDArray[np.float64]) -> bool:
    """Return whether all nodes can give their VMs this many processors."""
    return True not in (np.bincount(owner, wanted, len(capacities)) > capacities).tolist()


def share_one_second(
    wanted: NDArray[np.float64], owner: NDArray[np.int64], capacities: NDArray[np.float64], claims: Claims | None
) -> NDArray[np.float64]:
    """Return the result of `share_processors` for a single row, with far fewer calls of numpy."""
    totals = np.bincount(owner, wanted, len(capacities))
    if True not in (totals > capacities).tolist():
        return wanted  # nearly always
    if claims is None:
        return wanted * (capacities / np.maximum(totals, capacities))[owner]
    shared: NDArray[np.float64] = share_processors(wanted[np.newaxis], owner, capacities, claims)[0]
    return shared


def _share_by_claims(
    wants: NDArray[np.float64], weight: NDArray[np.float64], reserve: NDArray[np.float64], capacity: float
) -> NDArray[np.float64]:
    """Share one node for one second: reserves first, then by weight."""
    first = np.minimum(wants, reserve)
    total = float(first.sum())
    if total > capacity:
        return first * (capacity / total)
    # Weights are passed as percentages, because water filling accepts none below 1.
    return first + water_fill(wants - first, 100.0 * weight, capacity - total)
