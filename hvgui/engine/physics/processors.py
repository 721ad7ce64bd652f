"""Shares the processors of a node among its guests, if they need more than it has.

Reserves come first: each guest gets its demand up to its reserve. What is left is shared by relative weight, as memory
is (see `balloon.water_fill`); with equal weights that is in proportion to demand. Limits cap the demand.

Second level address translation costs about 2 % of the processors' time; without it the hypervisor keeps shadow page
tables, which costs about 10 % (figures of the article and of Microsoft's R2 material).
"""

from __future__ import annotations

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.nodes import Processor
from hvgui.engine.physics.balloon import water_fill

OVERHEAD_WITH_SLAT = 0.02
OVERHEAD_WITHOUT_SLAT = 0.10


def overhead(processor: Processor) -> float:
    """Return the share of processor time that address translation takes."""
    return OVERHEAD_WITH_SLAT if processor.slat else OVERHEAD_WITHOUT_SLAT


def capacity(processor: Processor, used: int | None = None) -> float:
    """Return how many logical processors are left for guests. `used`: how many the platform uses, if not all."""
    return (processor.logical if used is None else used) * (1.0 - overhead(processor))


class Claims(msgspec.Struct, frozen=True, eq=False):
    """The weights, reserves and limits of VMs."""

    weight: NDArray[np.float64]
    reserve: NDArray[np.float64]
    """The reserved processor time, in logical processors."""


def share_out(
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
        given[row, rows] = _claimed(wanted[row, rows], claims.weight[rows], claims.reserve[rows], capacities[node])
    return given


def _claimed(
    wants: NDArray[np.float64], weight: NDArray[np.float64], reserve: NDArray[np.float64], capacity: float
) -> NDArray[np.float64]:
    """Share one node for one second: reserves first, then by weight."""
    first = np.minimum(wants, reserve)
    total = float(first.sum())
    if total > capacity:
        return first * (capacity / total)
    # Weights are passed as percentages, because water filling accepts none below 1.
    return first + water_fill(wants - first, 100.0 * weight, capacity - total)
