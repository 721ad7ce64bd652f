"""Finds the one migration that helps an overloaded node without overloading another one.

After receiving a VM, a target must stay below every limit by a margin. At steady load, targets therefore never become
overloaded, no VM is moved back, and each move reduces the number of overloaded nodes or the load of one of them.
"""

from __future__ import annotations

from functools import cached_property

import msgspec
import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.metrics import Column
from hvgui.engine.balancing.coverage import Coverage
from hvgui.engine.balancing.placement import BalancingMove, ChangingOwners
from hvgui.engine.balancing.planner import Timing
from hvgui.engine.balancing.population import Mask, Population, Rows
from hvgui.engine.balancing.score import BalancedColumns

MEASURES_WATCHED = (
    BalancedColumns.PROCESSOR_LOAD,
    BalancedColumns.MEMORY_LOAD,
    BalancedColumns.DISK_LOAD,
    BalancedColumns.NETWORK_LOAD,
)
"""The order of `WatchedResource`."""
_LEAST_RELIEF = 0.005
"""A move that takes less than this share off the node is not worth a migration."""


class Relief(msgspec.Struct, frozen=True):
    """The migration with its forecast. Shares are of the overloaded resource."""

    step: BalancingMove
    seconds: float
    blackout_seconds: float
    source_after: float
    target_before: float
    target_after: float


class ReliefFinder:
    """Finds the best migration for each overloaded node in turn. Shared values are calculated once."""

    def __init__(self, cluster: Cluster, of: Population) -> None:
        self._cluster, self._of = cluster, of
        self._place = ChangingOwners(of)

    @cached_property
    def _timing(self) -> Timing:
        return Timing(self._cluster, self._of)

    @cached_property
    def _guard(self) -> Coverage:
        return Coverage(self._place)

    def find(self, source: int, watched: int, limits: Column, margin: float, targets: Mask) -> Relief | None:
        """Return the best migration for a node that is overloaded in resource number `watched`. None: none helps.

        It is the quickest migration that brings the node below its limit. If no single one does, it is the one that
        helps most. `limits`: by watched resource. `targets`: nodes that may be given VMs.
        """
        place, of = self._place, self._of
        vms, nodes = _possible(place, source, targets)
        after = np.array(
            [
                place.share[measure, nodes] + of.use[measure, vms] * of.scale[measure, nodes]
                for measure in MEASURES_WATCHED
            ]
        )
        measure = MEASURES_WATCHED[watched]
        takes = of.use[measure, vms] * of.scale[measure, source]
        stays_below = (after <= (limits - margin)[:, np.newaxis]).all(axis=0) & (takes >= _LEAST_RELIEF)
        vms, nodes, after, takes = vms[stays_below], nodes[stays_below], after[:, stays_below], takes[stays_below]
        if not len(vms):
            return None
        source_after = place.share[measure, source] - takes
        timing = self._timing
        seconds = timing.usual_seconds[vms]
        helps = source_after <= limits[watched]
        worst = (after / limits[:, np.newaxis]).max(axis=0)
        keys = (nodes, vms, worst, np.where(helps, seconds, source_after), ~helps)
        for one in np.lexsort(keys).tolist():
            step = BalancingMove(int(vms[one]), source, int(nodes[one]))
            if self._guard.keeps(step):
                took, blackout = timing.of_steps([step], np.ones(1))
                return Relief(
                    step,
                    float(took[0]),
                    float(blackout[0]),
                    float(source_after[one]),
                    float(place.share[measure, nodes[one]]),
                    float(after[watched, one]),
                )
        return None

    def begun(self, step: BalancingMove) -> None:
        """Count a VM on its new node from now on, for the remaining searches."""
        self._place.move(step)


def _possible(place: ChangingOwners, source: int, targets: Mask) -> tuple[Rows, Rows]:
    """Return every VM of the node with every node that it can move to."""
    on = np.array(place.on[source], dtype=np.int64)
    there = np.flatnonzero(targets)
    vms, nodes = np.repeat(on, len(there)), np.tile(there, len(on))
    fits = place.fits(vms, nodes)
    return vms[fits], nodes[fits]
