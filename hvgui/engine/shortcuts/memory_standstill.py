"""Skips the seconds in which a node that is short of memory stays as it is, which can go on for days.

A forecast ends where a node lacks memory. But if one second of `dynamic_memory.balance` has changed nothing, then every
further one with the same inputs changes nothing either.

Stale when: any of those inputs differs. They are compared as a whole.
Compared with `dynamic_memory.tick` in: tests/engine/shortcuts/test_memory_standstill.py.
"""

from typing import TYPE_CHECKING

import numpy as np

from hvgui.engine import dynamic_memory
from hvgui.engine.physics.balloon import Column

if TYPE_CHECKING:
    from hvgui.engine.shortcuts.fast_world import FastWorld


def balance(world: FastWorld, demand: Column) -> None:
    """Calculate one second, and note if that changes nothing."""
    memory = world.memory
    memory.standstill = None
    if not np.array_equal(demand, memory.last_demand):
        dynamic_memory.balance(world, demand)
        return
    before = _inputs(world)
    dynamic_memory.balance(world, demand)
    # These wait for the clock or for free storage, which aren't among the inputs.
    is_waiting = memory.moving.any() or world.cluster.has_memory_surplus or world.waiting_for_memory
    if not is_waiting and before == _inputs(world):
        memory.standstill = before


def holds(world: FastWorld) -> bool:
    """Return whether everything but the guests' demand is as in the last second that changed nothing."""
    memory = world.memory
    if memory.standstill is not None and (world.waiting_for_memory or memory.standstill != _inputs(world)):
        memory.standstill = None
    return memory.standstill is not None


def count_still_seconds(world: FastWorld, demands: Column) -> int:
    """Return how many seconds a standstill lasts. `demands` has a row for each, and a column for each dynamic VM."""
    memory = world.memory
    differs = (demands != memory.last_demand[memory.dynamic_vms]).any(axis=1)
    return int(np.argmax(np.append(differs, True)))


def _inputs(world: FastWorld) -> tuple[object, ...]:
    memory = world.memory
    guests = world.guests
    columns = (guests.assigned_bytes, guests.owner, *(getattr(memory, name) for name in memory.EMPTY_ROW))
    return (
        world.cluster.free_bytes(),
        dynamic_memory.balloons_may_wait(world),
        *(column.tobytes() for column in columns),
    )
