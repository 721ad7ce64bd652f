"""Calculates ahead in which seconds no VM's memory will change, for all of them at once.

It only saves time: each second alone would have the same result. It is discarded at every change, and never saved.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.ids import NodeId
from hvgui.engine.physics import balloon
from hvgui.engine.physics.balloon import Column, Rows

if TYPE_CHECKING:
    from hvgui.engine.state.memory_columns import MemoryColumns

_FIRST_SECONDS = 8
"""The length of the first look-ahead after memory has moved. Each further one is twice as long."""


class CalmSeconds:
    """The demand that the host will know at the end of each second, from `first_tick` on (row: second, column: VM).

    It is valid for one state of load curves and free memory (`holds_for`), and for these owners and this memory of VMs.
    """

    __slots__ = ("_last_tick", "assigned", "average", "demand", "first_tick", "holds_for", "owner", "span")

    def __init__(self, first_tick: int, holds_for: tuple[int, int], owner: Rows, assigned: Column) -> None:
        self.first_tick = self._last_tick = first_tick
        self.holds_for, self.owner, self.assigned = holds_for, owner.copy(), assigned.copy()
        self.average = self.demand = np.zeros((0, len(assigned)))
        self.span = _FIRST_SECONDS

    def reaches(self, tick: int) -> bool:
        """Return whether it covers this second. After its last row, memory is expected to change."""
        return tick <= self._last_tick

    def follow(self, before: CalmSeconds | None) -> None:
        """Look further ahead than the last time if no memory has changed since."""
        if before is not None and before._last_tick == self.first_tick - 1 and len(before.demand) == before.span:
            self.span = 2 * before.span

    def look(self, memory: MemoryColumns, demand: Column, free: dict[NodeId, int], *, is_still: bool) -> bool:
        """Keep these seconds' demands, up to the first second in which memory changes.

        `free`: the memory left on each node. `is_still`: neither memory nor any demand changed in the last second, so
        no memory changes as long as the demands stay the same. Returns whether that is still so at the end.
        """
        if is_still and (demand == memory.before).all():
            self._keep(demand, demand, len(demand))
            return True
        average = balloon.heard_over(memory.average, memory.before, demand, self.assigned)
        moves = self._moves(memory, average, demand, free)
        self._keep(average, demand, int(np.argmax(moves)) if moves.any() else len(moves))
        return False

    def _keep(self, average: Column, demand: Column, seconds: int) -> None:
        self.average, self.demand = average[:seconds], demand[:seconds]
        self.span = len(demand)
        self._last_tick = self.first_tick + seconds - (seconds == len(demand))
        if not seconds:
            # Memory usually changes for several seconds, so the next one isn't worth another look.
            self._last_tick += _FIRST_SECONDS

    def _moves(
        self, memory: MemoryColumns, average: Column, demand: Column, free: dict[NodeId, int]
    ) -> NDArray[np.bool_]:
        """Return for each second whether a VM's memory starts to change, or a node is short of memory."""
        gap = memory.targets(self.assigned, average) - self.assigned
        earlier = np.concatenate([memory.before[np.newaxis], demand[:-1]])
        begins = (np.abs(gap) > memory.band) | (demand > self.assigned) | (demand == earlier)
        nodes = max(free, default=-1) + 1
        room = np.zeros(nodes)
        room[list(free)] = list(free.values())
        places = (np.arange(len(gap))[:, np.newaxis] * nodes + self.owner).ravel()
        more = np.bincount(places, weights=gap.ravel(), minlength=len(gap) * nodes).reshape(len(gap), nodes)
        is_short = (more > room).any(axis=1) | bool((room < 0.0).any())
        moves: NDArray[np.bool_] = (begins & (gap != 0.0)).any(axis=1) | is_short
        return moves
