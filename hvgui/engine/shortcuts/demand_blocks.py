"""Calculates the guests' demands for many seconds at once, because numpy takes almost as long for one second.

Caches: the load curves of all VMs, one block of seconds for each resource, and the last few blocks of any world.
A world whose copies go through the same hours can also keep the blocks of all of them (`KeptBlocks`).
Stale when: `Cluster.load_changes` has moved on. A block also holds for one seed only.
Compared with `Guests.wanted_now` in: tests/engine/shortcuts/test_fast_world.py.
Kept blocks are compared with new ones in: tests/lab/maintenance/test_work_of_a_plan.py.
"""

from copy import copy
from dataclasses import dataclass
from functools import cached_property, lru_cache

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.engine.physics.balloon import Column, Rows
from hvgui.engine.physics.guest_load import Curves, Use
from hvgui.engine.shortcuts import read_only
from hvgui.engine.state.guests import demand_in, load_curves

_MAX_VALUES = 2**18
_MAX_SECONDS = 1024
"""The largest block: enough to hide numpy's overhead, but small enough for a short slice of the engine's thread."""
_BRIEF_VALUES = 24_000
_BRIEF_SECONDS = 16
"""Most demands are only asked for while a task lasts, so their blocks stop growing at the larger of these sizes."""
_FIRST_SECONDS = 16
"""The shortest block of consecutive seconds."""
_SECONDS_FOR_TASK = 64
"""The first block of a live migration, which needs every second."""
_FEWEST_INTERVALS = 32
"""The shortest block of `at_intervals`."""
_LONGER = 4
"""A block that was used up is followed by one that is this many times as long."""
_MAX_KEPT_VALUES = 2**22
"""32 MB, which is enough for a patch night with 400 VMs."""


@dataclass(frozen=True)
class DemandBlock:
    """Demands with a row for each second and a column for each VM."""

    seed: int
    ticks: range
    values: Column

    def at(self, tick: int) -> Column:
        """Return the demands of one of its seconds."""
        row: Column = self.values[self.ticks.index(tick)]
        return row

    def has_all(self, ticks: range) -> bool:
        """Return whether some seconds are consecutive rows."""
        return ticks.step == self.ticks.step and ticks[0] in self.ticks and ticks[-1] in self.ticks

    def each_second_from(self, tick: int) -> Column:
        """Return the demands of one of its seconds, and of as many as follow it without a gap."""
        row = self.ticks.index(tick)
        if self.ticks.step == 1:
            return self.values[row:]
        return self.values[row : row + 1]

    @cached_property
    def highest(self) -> Column:
        """Return the highest demand of each VM."""
        highest: Column = self.values.max(axis=0)
        return highest


class KeptBlocks:
    """The blocks of consecutive seconds that the copies of a world have calculated with one seed."""

    def __init__(self, seed: int) -> None:
        self._seed = seed
        self._blocks: dict[Curves, list[DemandBlock]] = {}
        self._values = 0

    def find(self, curves: Curves, tick: int, seed: int) -> DemandBlock | None:
        """Return a block that has this second, if there is one."""
        if seed != self._seed:
            return None
        for block in self._blocks.get(curves, ()):
            if tick in block.ticks:
                return block
        return None

    def add(self, curves: Curves, block: DemandBlock) -> None:
        """Keep a block, unless it has another seed, is too short to be worth it, or there is no room left."""
        if block.seed != self._seed or len(block.ticks) < _FIRST_SECONDS:
            return
        if self._values + block.values.size <= _MAX_KEPT_VALUES:
            self._values += block.values.size
            self._blocks.setdefault(curves, []).append(block)


class DemandBlocks:
    """The curves and blocks of one world."""

    def __init__(self) -> None:
        self._load_changes = -1
        self._curves: dict[Use, Curves] = {}
        self._memory_curves: Curves | None = None
        self._last_read: dict[Use, Curves] = {}
        """The curves of some VMs that this world or a copy of it has read last."""
        self._blocks: dict[Curves, DemandBlock] = {}
        self._kept: KeptBlocks | None = None

    def fork(self) -> DemandBlocks:
        """Return a copy. It shares the curves until its loads change, so only the first of many copies reads them."""
        fork = copy(self)
        fork._blocks = self._blocks.copy()
        return fork

    def keep_for_copies(self, seed: int) -> None:
        """Let all later copies with this seed use each other's blocks."""
        self._kept = KeptBlocks(seed)

    def drop_blocks(self) -> None:
        """Release the memory of the blocks."""
        self._blocks, self._kept = {}, None

    def curves(self, use: Use, cluster: Cluster) -> Curves:
        """Return the load curves of all VMs."""
        self.drop_if_stale(cluster)
        curves = self._curves.get(use)
        if curves is None:
            curves = self._curves[use] = load_curves(use, cluster)
            read_only(curves.usual)
        return curves

    def memory_curves(self, vms: Rows, cluster: Cluster) -> Curves:
        """Return the curves of the memory demand of some VMs."""
        self.drop_if_stale(cluster)
        curves = self._memory_curves
        if curves is None or not _has_vms(curves, vms):
            self._blocks = {known: block for known, block in self._blocks.items() if known is not curves}
            curves = self._last_read.get(Use.MEMORY)
            if curves is None or not _has_vms(curves, vms):
                curves = self._last_read[Use.MEMORY] = load_curves(Use.MEMORY, cluster, vms)
            self._memory_curves = curves
        return curves

    def drop_if_stale(self, cluster: Cluster) -> None:
        """Start anew if a load has changed."""
        if self._load_changes != cluster.load_changes:
            self._load_changes = cluster.load_changes
            self._memory_curves = None
            self._curves = {}
            self._last_read = {}
            self._blocks = {}

    def block(self, curves: Curves, tick: int, seed: int, *, for_task: bool = False) -> DemandBlock:
        """Return a block that has this second. The last block suggests the interval and the length of a new one."""
        last = self._blocks.get(curves)
        if last is not None and tick in last.ticks and last.seed == seed:
            return last
        interval = 1
        rows = 1
        if for_task:
            rows = _SECONDS_FOR_TASK
            if last is not None and last.ticks.step == 1 and tick == last.ticks.stop:
                rows = max(rows, 2 * len(last.ticks))
        elif last is not None and tick > last.ticks[-1]:
            interval = tick - last.ticks[-1]
            if interval == last.ticks.step:
                rows = _LONGER * len(last.ticks)
            if interval == 1:
                rows = max(rows, _FIRST_SECONDS)
        vm_count = max(1, len(curves.vms))
        brief_rows = max(_BRIEF_SECONDS, _BRIEF_VALUES // vm_count)
        rows = min(rows, brief_rows, longest_block(vm_count))
        return self._calculate(curves, range(tick, tick + rows * interval, interval), seed)

    def every_second_from(self, curves: Curves, tick: int, seed: int, all_vms: int) -> Column:
        """Return the demands of consecutive seconds from this one on, for as long as a block lasts."""
        block = self._blocks.get(curves)
        if block is None or tick not in block.ticks or block.seed != seed:
            seconds = _FIRST_SECONDS
            if block is not None and tick == block.ticks.stop:
                seconds = max(seconds, _LONGER * len(block.ticks))
            seconds = min(seconds, longest_block(all_vms))
            block = self._calculate(curves, range(tick, tick + seconds), seed)
        return block.values[block.ticks.index(tick) :]

    def at_intervals(self, curves: Curves, ticks: range, seed: int) -> Column:
        """Return the demands of evenly spaced seconds. The block also has the next ones, which usually follow."""
        block = self._blocks.get(curves)
        if block is None or block.seed != seed or not block.has_all(ticks):
            end_tick = ticks.start + max(len(ticks), _FEWEST_INTERVALS) * ticks.step
            block = self._calculate(curves, range(ticks.start, end_tick, ticks.step), seed)
        first_row = block.ticks.index(ticks.start)
        return block.values[first_row : first_row + len(ticks)]

    def _calculate(self, curves: Curves, ticks: range, seed: int) -> DemandBlock:
        """Return a block that has the first of these seconds. A kept one may begin earlier, and end at any time."""
        if self._kept is None or ticks.step != 1:
            block = DemandBlock(seed, ticks, recent_demands(curves, ticks, seed))
        elif kept_block := self._kept.find(curves, ticks.start, seed):
            block = kept_block
        else:
            block = DemandBlock(seed, ticks, recent_demands(curves, ticks, seed))
            self._kept.add(curves, block)
        self._blocks[curves] = block
        return block


@lru_cache(maxsize=4)
def recent_demands(curves: Curves, ticks: range, seed: int) -> Column:
    """Return `demand_in`, read-only. The copies of a world share their curves, and mostly ask for the same seconds."""
    return read_only(demand_in(curves, ticks, seed))


def _has_vms(curves: Curves, vms: Rows) -> bool:
    return curves.vms is vms or np.array_equal(curves.vms, vms)


def longest_block(vms: int) -> int:
    """Return for how many seconds the demands of so many VMs are calculated at once, at most."""
    return max(1, min(_MAX_SECONDS, _MAX_VALUES // max(1, vms)))
