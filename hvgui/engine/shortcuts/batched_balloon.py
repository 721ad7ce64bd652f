"""The formulas of `physics.balloon` for many seconds at once, which `memory_forecast` calculates ahead with.

Caches: nothing of its own.
Compared with one second after the other in: tests/engine/shortcuts/test_memory_forecast.py.
"""

from math import ceil, inf
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.vms import MemorySurplus
from hvgui.cluster.rules.vms.dynamic_memory import BALLOON_BYTES_PER_SECOND, HOT_ADD_BYTES_PER_SECOND, QUANTUM_BYTES
from hvgui.engine.physics.balloon import AVERAGED_SHARE, BAND_BYTES, BAND_SHARE, Column, surplus_after

_FEW_A_SECOND = 24
"""Up to this many averages per second, plain Python is faster than numpy."""
_NEVER_CALM = (inf, inf)
"""An empty result of `_calm_range`."""


def counts_at_once(before: Column, demand: Column, assigned: Column) -> NDArray[np.bool_]:
    """Return a mask of the demands that are steady or unmet (row: second, column: VM)."""
    at_once = demand > assigned
    at_once[:1] |= demand[:1] == before
    at_once[1:] |= demand[1:] == demand[:-1]
    return at_once


def averaged(average: Column, demand: Column, at_once: NDArray[np.bool_]) -> Column:
    """Return `effective_demand` for consecutive seconds in which no memory changes (row: second, column: VM)."""
    # The first row is the average before. Each further one holds its demand until its average has been calculated.
    averages = np.concatenate([average[np.newaxis], demand])
    if at_once.size - np.count_nonzero(at_once) <= _FEW_A_SECOND * len(demand):
        _average_one_by_one(averages, at_once)
        return averages[1:]
    # A VM that is off would need an exception in every second, so its column is only corrected at the end.
    always = at_once.all(axis=0)
    has_zeros = not (averages.all(axis=0) | always).all()
    seconds_with_exceptions = set(np.flatnonzero((at_once & ~always).any(axis=1)).tolist())
    # With an array instead of a number, numpy has nothing to convert in each second.
    share = np.full(len(average), AVERAGED_SHARE)
    subtract, multiply, add = np.subtract, np.multiply, np.add
    last = averages[0]
    for second, mean in enumerate(averages[1:]):
        subtract(mean, last, mean)
        multiply(mean, share, mean)
        add(mean, last, mean)
        if has_zeros:
            np.putmask(mean, at_once[second] | (last <= 0.0), demand[second])
        elif second in seconds_with_exceptions:
            np.putmask(mean, at_once[second], demand[second])
        last = mean
    averages[1:, always] = demand[:, always]
    return averages[1:]


def _average_one_by_one(averages: Column, at_once: NDArray[np.bool_]) -> None:
    for vm in np.flatnonzero(~at_once.all(axis=0)).tolist():
        values = averages[:, vm].tolist()
        for second in np.flatnonzero(~at_once[:, vm]).tolist():
            last = values[second]
            if last > 0.0:
                values[second + 1] = last + AVERAGED_SHARE * (values[second + 1] - last)
        averages[:, vm] = values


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
    """`before` is the last demand, `factor` 1 plus the buffer, and `low` and `high` are the minimum and the maximum."""
    can_change: bool = True
    settling: bool = False
    wait_seconds: int = 0
    surplus: MemorySurplus | None = None


class GuestCourse(NamedTuple):
    """What happens to the memory of one guest in consecutive seconds."""

    averages: list[float]
    """The demand that the node uses in each second."""
    steps: list[tuple[int, int]]
    """The second and the bytes of each change. 0 bytes mean that the memory has come to rest."""
    surpluses: list[tuple[int, MemorySurplus | None]]
    """The second of each change of its surplus, and the new one."""


def course(guest: GuestState, demands: list[float], first_tick: int = 0) -> GuestCourse:  # noqa: PLR0912, PLR0915
    """Return what `dynamic_memory.balance` does to one guest on a node with memory to spare, bit for bit.

    It's one long loop, because a call in each second would take longer than the calculation.
    """
    average, before, assigned, visible, moving, factor, low, high, can_change, settling, wait_seconds, surplus = guest
    if not (can_change or moving) and min(demands, default=0.0) > assigned:
        return GuestCourse(demands.copy(), [], [])  # It's off or saved, and an unmet demand isn't averaged.
    averages, steps, surpluses = result = GuestCourse([], [], [])
    rests = False
    calm_from, calm_to = _NEVER_CALM
    band = _band_bytes(visible)
    due_second = -1
    for second, demand in enumerate(demands, first_tick):
        mean = average + AVERAGED_SHARE * (demand - average)
        if calm_from < mean < calm_to and before != demand <= assigned and second != due_second:
            # Nearly all seconds are like this one, and need no target.
            average = mean
            before = demand
            rests = False
            averages.append(mean)
            continue
        is_steady = demand == before
        if is_steady and rests and second != due_second:
            averages.append(average)
            continue

        # The target, as in `MemoryColumns.record_demand` and `targets`.
        is_unmet = demand > assigned
        counts_directly = is_steady or is_unmet or average <= 0.0
        average = demand if counts_directly else mean
        averages.append(average)
        before = demand
        # In this loop, `min` and `max` would take longer than everything else.
        target: float = ceil(round(average * factor / QUANTUM_BYTES * 1e6) / 1e6) * QUANTUM_BYTES
        target = low if target < low else target
        target = high if target > high else target
        gap = target - assigned

        # The wait and the step, as in `dynamic_memory.balance`.
        needed = assigned if surplus is None else surplus.target_bytes
        surplus_before = surplus
        if can_change:
            begins = is_steady or (is_unmet and gap > 0.0) or not -band <= target - needed <= band
            may_wait = wait_seconds and not settling
            is_due = surplus is not None and (moving or not may_wait or surplus.due_second <= second)
            waits = may_wait and gap < 0.0 and not is_due
            moves = (moving or begins or is_due) and not waits
            if moves and gap >= -BALLOON_BYTES_PER_SECOND:
                surplus = None
            elif begins and target != needed and (waits or surplus is not None):
                surplus = surplus_after(surplus, assigned, target, band, second + wait_seconds)
            if moves and gap:
                step = gap
                if step > HOT_ADD_BYTES_PER_SECOND:
                    step = HOT_ADD_BYTES_PER_SECOND
                elif step < -BALLOON_BYTES_PER_SECOND:
                    step = -BALLOON_BYTES_PER_SECOND
                steps.append((second, int(step)))
                assigned += step
                moving = True
                if assigned > visible:
                    visible = assigned
                    band = _band_bytes(visible)
            elif moving or settling:
                steps.append((second, 0))
                moving = settling = False
        if surplus is not surplus_before:
            surpluses.append((second, surplus))

        # Which of the next seconds can take one of the two short ways above.
        if moving or surplus is not surplus_before:
            rests = False
            calm_from, calm_to = _NEVER_CALM
            continue
        rests = is_steady
        due_second = -1 if surplus is None else surplus.due_second
        if is_steady or is_unmet or average <= 0.0:
            calm_from, calm_to = _NEVER_CALM
        else:
            calm_from, calm_to = _calm_range(guest, needed, band)
    return result


def _band_bytes(visible: float) -> float:
    return max(BAND_SHARE * visible, BAND_BYTES)


def _calm_range(guest: GuestState, assigned: float, band: float) -> tuple[float, float]:
    """Return between which averages a guest's target surely stays within the band around its memory without surplus.

    The present target must be within that band, unless the memory can't change.
    """
    if not guest.can_change:
        return 0.0, inf
    margin = 2.0 * QUANTUM_BYTES  # for the rounding of the target
    calm_from, calm_to = 0.0, inf
    if guest.low < assigned - band + margin:
        calm_from = max(0.0, (assigned - band + margin) / guest.factor)
    if guest.high > assigned + band - margin:
        calm_to = (assigned + band - margin) / guest.factor
    return calm_from, calm_to
