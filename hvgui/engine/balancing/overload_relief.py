"""Finds the one live migration that best relieves an overloaded node.

Its target must stay below every limit by a margin. At steady load, targets therefore never become overloaded, no VM is
moved back, and each move reduces the number of overloaded nodes or the load of one of them.
"""

from functools import cached_property

import msgspec
import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.metrics import Column
from hvgui.engine.balancing.migration_timing import Timing
from hvgui.engine.balancing.population import Population
from hvgui.engine.balancing.score import BalancedColumns, Mask, Rows
from hvgui.engine.balancing.search import BalancingMove, ChangingOwners
from hvgui.engine.balancing.spare_guard import NMinus1Capacity

MEASURES_WATCHED = (
    BalancedColumns.PROCESSOR_LOAD,
    BalancedColumns.MEMORY_LOAD,
    BalancedColumns.DISK_LOAD,
    BalancedColumns.NETWORK_LOAD,
)
"""The measures that load balancing watches, in the order of `WatchedResource`."""
MIN_RELIEF = 0.005
"""A move that takes less than this share off the node is not worth a migration."""


class Relief(msgspec.Struct, frozen=True):
    """A migration that relieves an overloaded node, with its forecast. The loads are of the overloaded resource."""

    step: BalancingMove
    seconds: float
    blackout_seconds: float
    source_after: float
    target_before: float
    target_after: float


class ReliefFinder:
    """Finds the best migration for each overloaded node in turn. Shared values are calculated once."""

    def __init__(self, cluster: Cluster, of: Population) -> None:
        self._cluster = cluster
        self._tables = of
        self._placement = ChangingOwners(of)

    @cached_property
    def _timing(self) -> Timing:
        return Timing(self._cluster, self._tables)

    @cached_property
    def _guard(self) -> NMinus1Capacity:
        return NMinus1Capacity(self._placement)

    def find(self, source: int, watched: int, limits: Column, margin: float, targets: Mask) -> Relief | None:
        """Return the result of `choose` with the forecast of its duration and blackout."""
        relief = self.choose(source, watched, limits, margin, targets)
        if relief is None:
            return None
        busy = self._placement.share[BalancedColumns.PROCESSOR_LOAD, [source]]
        seconds, blackout = self._timing.of_steps([relief.step], np.ones(1), busy)
        return replace(relief, seconds=float(seconds[0]), blackout_seconds=float(blackout[0]))

    def choose(self, source: int, watched: int, limits: Column, margin: float, targets: Mask) -> Relief | None:
        """Return the best migration for a node that is overloaded in resource number `watched`. Its times are NaN.

        None if no migration helps.

        It is the quickest migration that brings the node below its limit. If no single one does, it is the one that
        helps most. `limits`: by watched resource. `targets`: nodes that may be given VMs.
        """
        placement = self._placement
        tables = self._tables
        vms, nodes = _possible_moves(placement, source, targets)
        after = np.array(
            [
                placement.share[measure, nodes] + tables.use[measure, vms] * tables.scale[measure, nodes]
                for measure in MEASURES_WATCHED
            ]
        )
        measure = MEASURES_WATCHED[watched]
        relieved = tables.use[measure, vms] * tables.scale[measure, source]
        stays_below = (after <= (limits - margin)[:, np.newaxis]).all(axis=0) & (relieved >= MIN_RELIEF)
        vms = vms[stays_below]
        nodes = nodes[stays_below]
        after = after[:, stays_below]
        relieved = relieved[stays_below]
        if not len(vms):
            return None
        source_after = placement.share[measure, source] - relieved
        helps = source_after <= limits[watched]
        seconds = self._timing.usual_seconds_of(vms) if helps.any() else 0.0
        worst = (after / limits[:, np.newaxis]).max(axis=0)
        keys = (nodes, vms, worst, np.where(helps, seconds, source_after), ~helps)
        # The last key counts most: moves that suffice, then the quickest or most helpful, then the emptiest target.
        for candidate in np.lexsort(keys).tolist():
            step = BalancingMove(int(vms[candidate]), source, int(nodes[candidate]))
            if self._guard.keeps(step):
                return Relief(
                    step,
                    np.nan,
                    np.nan,
                    float(source_after[candidate]),
                    float(placement.share[measure, nodes[candidate]]),
                    float(after[watched, candidate]),
                )
        return None

    def begun(self, step: BalancingMove) -> None:
        """Count a VM on its new node from now on, for the remaining searches."""
        self._placement.move(step)


def _possible_moves(placement: ChangingOwners, source: int, targets: Mask) -> tuple[Rows, Rows]:
    """Return all possible (VM, target node) pairs for the VMs of this node."""
    source_vms = np.array(placement.on[source], dtype=np.int64)
    target_rows = np.flatnonzero(targets)
    vms = np.repeat(source_vms, len(target_rows))
    nodes = np.tile(target_rows, len(source_vms))
    fits = placement.fits(vms, nodes)
    return vms[fits], nodes[fits]
