"""Shares the processors among guests lazily: only in the few seconds in which something reads the result.

While a VM migrates, the work of skipped seconds is added up afterward, from the demands of the whole stretch.

Caches: the terms of sharing with their settings, whether all guests have room throughout a block of demands, and the
VMs of each node.
Stale when: a method of `Guests` changes a column, or `Cluster.load_changes` has moved on. A postponed second keeps the
terms that it began with. While guests boot, no terms are kept, because a boot's load depends on many records.
Compared with `Guests` in: tests/engine/shortcuts/test_fast_world.py.
"""

from typing import NamedTuple, Self

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.physics.balloon import Column
from hvgui.engine.physics.guest_load import Curves, Use, have_room
from hvgui.engine.shortcuts.demand_blocks import DemandBlock, DemandBlocks
from hvgui.engine.shortcuts.shared_settings import fork_sharing, own_columns
from hvgui.engine.state.guests import Guests, SharingSettings, SharingTerms

_SETTINGS = ("vcpus", "_weight", "_reserve", "_limit", "_emulation_processors")


class _Room(NamedTuple):
    """Whether every guest gets its demand in all seconds of a block."""

    terms: SharingTerms
    block: DemandBlock
    is_enough: bool


class FastGuests(Guests):
    """`Guests` with demands in blocks and postponed shares."""

    def __init__(self, guests: Guests) -> None:
        """Take over the columns of a plain table."""
        for name, value in vars(guests).items():
            setattr(self, name, value)
        self.demands = DemandBlocks()
        self._terms: SharingTerms | None = None
        self._terms_curves: Curves | None = None
        self._settings: SharingSettings | None = None
        self._postponed: tuple[SharingTerms, Curves, int] | None = None
        """The terms, curves and seed of the present second, until its shares have been calculated."""
        self._counts_work = False
        self._room: _Room | None = None
        self._known_vms_on: dict[int, NDArray[np.intp]] = {}

    def fork(self) -> Self:
        fork = fork_sharing(self, _SETTINGS)
        fork.demands = self.demands.fork()
        fork._known_vms_on = {}
        return fork

    # Postponing

    def advance_to_second(self, tick: int, cluster: Cluster, seed: int, *, counts_work: bool = True) -> None:
        self._counts_work = counts_work
        if counts_work and tick > self.tick + 1:
            self._work_until(tick - 1, cluster, seed)
        super().advance_to_second(tick, cluster, seed, counts_work=counts_work)

    def _work_until(self, tick: int, cluster: Cluster, seed: int) -> None:
        """Go through seconds in which only the demands change. Their work is added in order, so it's rounded alike."""
        curves = self.demands.curves(Use.CPU, cluster)
        terms = self._known_terms(curves, cluster)
        work = self.work.copy()
        pace = self.pace
        while self.tick < tick:
            block = self.demands.block(curves, self.tick + 1, seed, for_task=True)
            demand = block.each_second_from(self.tick + 1)[: tick - self.tick]
            has_room = self._has_room(terms, block)
            delivered = terms.wanted_processors(demand) if has_room else terms.share_many(demand)
            for next_pace in terms.pace(delivered):
                work += pace
                pace = next_pace
            self.tick += len(demand)
        self.work, self._pace = work, pace

    def _share_processors(self, cluster: Cluster, seed: int) -> None:
        curves = self.demands.curves(Use.CPU, cluster)
        self._postponed = (self._known_terms(curves, cluster), curves, seed)

    def _known_terms(self, curves: Curves, cluster: Cluster) -> SharingTerms:
        if self._terms_curves is not curves:
            self._terms_curves = curves
            self._terms = None
            self._settings = None
        if self._terms is None or self._terms.boot_processors is not None:
            self._terms = self._sharing_terms(curves, cluster)
        return self._terms

    def _sharing_settings(self, curves: Curves) -> SharingSettings:
        if self._settings is None:
            self._settings = super()._sharing_settings(curves)
        return self._settings

    def _may_emulate(self) -> bool:
        return self._settings is None or self._settings.some_are_emulated

    def shares_of(self, demand: Column, cluster: Cluster) -> Column:
        """Return what `delivered` will be in seconds with these demands (row: second), if nothing else changes."""
        return self._known_terms(self.demands.curves(Use.CPU, cluster), cluster).share_many(demand)

    def _catch_up(self, terms: SharingTerms, curves: Curves, seed: int) -> None:
        self._postponed = None
        block = self.demands.block(curves, self.tick, seed, for_task=self._counts_work)
        demand = block.at(self.tick)
        if len(block.ticks) > 1 and self._has_room(terms, block):
            self._delivered = terms.wanted_processors(demand)
        else:
            self._delivered = terms.share(demand)
        self._pace = terms.pace(self._delivered)

    def _has_room(self, terms: SharingTerms, block: DemandBlock) -> bool:
        """Return whether the nodes are known to have room for the highest demands of a block."""
        room = self._room
        if room is not None and room.block is block and not room.is_enough:
            return False  # A crowded node rarely gains room within a block, and sharing is always right.
        if room is None or room.terms is not terms or room.block is not block:
            is_enough = have_room(terms.wanted_processors(block.highest), terms.owner, terms.left_for_guests)
            room = self._room = _Room(terms, block, is_enough)
        return room.is_enough

    @property
    def delivered(self) -> Column:
        if self._postponed is not None:
            self._catch_up(*self._postponed)
        return self._delivered

    @property
    def pace(self) -> Column:
        if self._postponed is not None:
            self._catch_up(*self._postponed)
        return self._pace

    def restore(self, delivered: Column, pace: Column, work: Column) -> None:
        super().restore(delivered, pace, work)
        self._postponed = self._terms = self._settings = None
        self._known_vms_on = {}

    def drop_caches(self) -> None:
        """Release the blocks of a copy that is being stored."""
        self.demands.drop_blocks()
        self._room = None

    # Demands from blocks

    def wanted_now(self, use: Use, cluster: Cluster, seed: int) -> Column:
        tick = max(0, self.tick)
        demand = self.demands.block(self.demands.curves(use, cluster), tick, seed).at(tick)
        return self._with_boots(use, demand, cluster)

    def curve_values_at(self, use: Use, ticks: list[int], cluster: Cluster, seed: int) -> Column:
        # The cluster's balancer looks back at even intervals, which is one block read backward.
        interval = ticks[0] - ticks[1] if len(ticks) > 1 else 0
        if interval > 0 and ticks == list(range(ticks[0], ticks[-1] - 1, -interval)):
            values = self._curves(use, cluster).values(seed, ticks[-1], len(ticks), interval)
            return values[::-1].copy()
        return super().curve_values_at(use, ticks, cluster, seed)

    def _curves(self, use: Use, cluster: Cluster) -> Curves:
        return self.demands.curves(use, cluster)

    def _vms_on(self, node: NodeId) -> NDArray[np.intp]:
        vms = self._known_vms_on.get(node)
        if vms is None:
            vms = self._known_vms_on[node] = super()._vms_on(node)
        return vms

    # Noticing changes. `update_vm` ends in `update_state`, and `grow` and `narrow` end in `restore`.

    def update_vm(self, vm: VirtualMachine, *, stands_still: bool = False) -> None:
        self._settings = None
        own_columns(self, _SETTINGS)
        super().update_vm(vm, stands_still=stands_still)

    def update_state(self, vm: VirtualMachine, *, stands_still: bool) -> None:
        self._terms = None
        if (former_owner := self.owner.item(vm.id)) != vm.owner:
            self._known_vms_on.pop(former_owner, None)
            self._known_vms_on.pop(vm.owner, None)
        super().update_state(vm, stands_still=stands_still)

    def update_boot(self, cluster: Cluster, vm: VirtualMachine) -> None:
        self._terms = None
        super().update_boot(cluster, vm)

    def update_nodes(self, cluster: Cluster) -> None:
        self._terms = self._settings = None
        super().update_nodes(cluster)

    def set_own_processors(self, node: NodeId, processors: float) -> None:
        if self.own_processors.item(node) != processors:
            self._terms = None
            super().set_own_processors(node, processors)

    def forget(self, vm: VmId) -> None:
        self._terms = None
        self._settings = None
        self._known_vms_on = {}
        own_columns(self, _SETTINGS)
        super().forget(vm)
