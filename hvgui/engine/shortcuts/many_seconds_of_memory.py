"""The formulas of `physics.balloon` for many seconds at once, which `memory_forecast` calculates ahead with.

Caches: nothing of its own.
Compared with one second after the other in: tests/engine/shortcuts/test_memory_forecast.py.
"""

from __future__ import annotations

from math import ceil
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.rules.dynamic_memory import BALLOON_BYTES_PER_SECOND, HOT_ADD_BYTES_PER_SECOND, QUANTUM_BYTES
from hvgui.engine.physics.balloon import AVERAGED_SHARE, BAND_BYTES, BAND_SHARE, Column

_FEW_A_SECOND = 24
"""Up to this many averages per second, plain Python is faster than numpy."""


def counts_at_once(before: Column, demand: Column, assigned: Column) -> NDArray[np.bool_]:
    """Return a mask of the demands that are steady or unmet (row: second, column: VM)."""
    at_once = demand > assigned
    at_once[:1] |= demand[:1] == before
    at_once[1:] |= demand[1:] == demand[:-1]
    return at_once


def averaged(average: Column, demand: Column, at_once: NDArray[np.bool_]) -> Column:
    """Return `effective_demand` for consecutive seconds in which no memory changes (row: second, column: VM)."""
    found = np.concatenate([average[np.newaxis], demand])
    if at_once.size - np.count_nonzero(at_once) <= _FEW_A_SECOND * len(demand):
        _average_one_by_one(found, at_once)
        return found[1:]
    # With an array instead of a number, numpy has nothing to convert in each second.
    has_zeros, share = not found.all(), np.full(len(average), AVERAGED_SHARE)
    last, has_anew = found[0], set(np.flatnonzero(at_once.any(axis=1)).tolist())
    for second, (wants, mean) in enumerate(zip(demand, found[1:], strict=True)):
        np.subtract(wants, last, mean)
        np.multiply(mean, share, mean)
        np.add(mean, last, mean)
        if has_zeros or second in has_anew:
            np.putmask(mean, at_once[second] | (last <= 0.0) if has_zeros else at_once[second], wants)
        last = mean
    return found[1:]


def _average_one_by_one(found: Column, at_once: NDArray[np.bool_]) -> None:
    for vm in np.flatnonzero(~at_once.all(axis=0)).tolist():
        values = found[:, vm].tolist()
        for second in np.flatnonzero(~at_once[:, vm]).tolist():
            last = values[second]
            if last > 0.0:
                values[second + 1] = last + AVERAGED_SHARE * (values[second + 1] - last)
        found[:, vm] = values


class GuestState(NamedTuple):
    """The memory of one guest at the end of a second, with its settings. See `MemoryColumns`."""

    average: float
    before: float
    assigned: float
    visible: float
    moving: bool
    factor: float
    low: float
    high: float


def course(guest: GuestState, demands: list[float]) -> tuple[list[float], list[tuple[int, int]]]:
    """Return the demand that the node uses in each second, and the changes (second, bytes) of the guest's memory.

    These are `effective_demand`, `wanted` and `steps` for one guest on a node that has enough memory, bit for bit.
    A change of 0 bytes means that the memory has stopped changing.
    """
    average, before, assigned, visible, moving, factor, low, high = guest
    averages, changes, rests = [], [], False
    for second, demand in enumerate(demands):
        steady = demand == before
        if not (steady and rests):
            lacks = demand > assigned
            average = demand if steady or lacks or average <= 0.0 else average + AVERAGED_SHARE * (demand - average)
            want = ceil(round(average * factor / QUANTUM_BYTES * 1e6) / 1e6) * QUANTUM_BYTES
            gap = min(max(want, low), high) - assigned
            if moving or (
                gap and (steady or (lacks and gap > 0.0) or abs(gap) > max(BAND_SHARE * visible, BAND_BYTES))
            ):
                step = min(max(gap, -BALLOON_BYTES_PER_SECOND), HOT_ADD_BYTES_PER_SECOND)
                changes.append((second, int(step)))
                assigned, moving = assigned + step, bool(step)
                visible = max(visible, assigned)
            before, rests = demand, steady and not moving
        averages.append(average)
    return averages, changes
