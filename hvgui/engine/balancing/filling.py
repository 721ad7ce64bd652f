"""Moves VMs to nodes that have just been turned on and are empty, until their load equals that of the others."""

from __future__ import annotations

import numpy as np

from hvgui.cluster.metrics import Column
from hvgui.engine.balancing.coverage import Coverage
from hvgui.engine.balancing.placement import BalancingMove, ChangingOwners
from hvgui.engine.balancing.population import Mask
from hvgui.engine.balancing.score import BalancedColumns

_LEAST_GAIN = 0.01
"""A move isn't worth a migration if it reduces the load of the fuller node by less than this."""
_COUNTED = [
    BalancedColumns.MEMORY,
    BalancedColumns.PROCESSOR_LOAD,
    BalancedColumns.MEMORY_LOAD,
    BalancedColumns.DISK_LOAD,
    BalancedColumns.NETWORK_LOAD,
]


def fill(placement: ChangingOwners, empty: list[int], most_moves: int) -> list[BalancingMove]:
    """Return moves to these nodes, each from a fuller one. No node loses its N-1 capacity, and each VM moves only once.
    Changes the placement."""
    guard, moved, steps = Coverage(placement), set[int](), list[BalancingMove]()
    closed: Mask = np.zeros(placement.of.nodes, dtype=np.bool_)
    closed[empty] = True
    while len(steps) < most_moves:
        fullness = np.where(placement.of.serves & ~closed, _fullness(placement), -1.0)
        source = int(np.argmax(fullness))
        if fullness[source] <= 0.0:
            break
        step = _best(placement, guard, source, empty, moved)
        if step is None:
            closed[source] = True
            continue
        placement.move(step)
        moved.add(step.vm)
        steps.append(step)
    return steps


def _fullness(placement: ChangingOwners) -> Column:
    """Return the load of the busiest resource of each node."""
    fullest: Column = placement.share[_COUNTED].max(axis=0)
    return fullest


def _best(
    placement: ChangingOwners, guard: Coverage, source: int, empty: list[int], moved: set[int]
) -> BalancingMove | None:
    of, before = placement.of, float(_fullness(placement)[source])
    here = [vm for vm in placement.on[source] if vm not in moved]
    vms, nodes = np.repeat(np.array(here, dtype=np.int64), len(empty)), np.tile(np.array(empty, np.int64), len(here))
    fits = placement.fits(vms, nodes)
    vms, nodes = vms[fits], nodes[fits]
    use = of.use[:, vms]
    there = (placement.share[:, nodes] + use * of.scale[:, nodes])[_COUNTED].max(axis=0)
    left = (placement.share[:, source, np.newaxis] - use * of.scale[:, source, np.newaxis])[_COUNTED].max(axis=0)
    fuller = np.maximum(there, left)
    for one in np.lexsort((nodes, vms, fuller)).tolist():
        if fuller[one] > before - _LEAST_GAIN:
            return None
        step = BalancingMove(int(vms[one]), source, int(nodes[one]))
        if guard.keeps(step):
            return step
    return None
