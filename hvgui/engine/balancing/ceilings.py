"""Keeps a plan from working against the load balancing that runs by itself, which would move VMs back."""

from __future__ import annotations

from collections.abc import Iterator

import numpy as np

from hvgui.cluster.assessment import Aspect, Rating, Statement
from hvgui.cluster.auto_balancer import ABOVE_AVERAGE, LIMITS, BalancerMode
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.load_watch import WatchMode
from hvgui.cluster.metrics import Column
from hvgui.engine.balancing.placement import ChangingOwners
from hvgui.engine.balancing.score import BalancedColumns
from hvgui.requests.storage_names import listed_names


def ceilings(cluster: Cluster, place: ChangingOwners) -> Column | None:
    """Return the maximum share that a plan may fill, by measure and node. None if there is no automatic balancing."""
    found = _limits(cluster, place)
    if found is None:
        return None
    serves = place.of.serves
    # If the average exceeds a limit, no node can stay below it, so the best possible result is an even load.
    mean = place.share[:, serves].mean(axis=1, keepdims=True)
    found = np.where(mean < found[:, serves].mean(axis=1, keepdims=True), found, mean + ABOVE_AVERAGE)
    # A node that is overloaded now would move a VM back before the plan has relieved it.
    found[:, (place.share > found).any(axis=0)] = -np.inf
    return found


def undone(cluster: Cluster, after: ChangingOwners) -> Iterator[Statement]:
    """Return a warning if load balancing will move VMs again after the plan.

    That happens if one node is overloaded and another has capacity for one of its VMs.
    """
    of, limits = after.of, _limits(cluster, after)
    if limits is None:
        return
    room = limits - after.share
    is_full = np.asarray((room < 0.0).any(axis=0))
    takers = [row for row, node in enumerate(of.node_ids) if cluster.nodes[node].takes_vms and not is_full[row]]

    def can_give(row: int) -> bool:
        use = of.use[:, after.on[row]]
        return any((use * of.scale[:, [to]] <= room[:, [to]]).all(axis=0).any() for to in takers)

    names = [cluster.nodes[of.node_ids[row]].name for row in np.flatnonzero(is_full).tolist() if can_give(row)]
    if names:
        sentence = (
            f"Automatic load balancing will move VMs off {listed_names(names)}, where the load stays above its limit. "
            "Turn it off to keep this placement."
        )
        yield Statement(Aspect.BALANCER, Rating.WARNING, "Load balancing will move VMs", sentence, sentence)


def _limits(cluster: Cluster, place: ChangingOwners) -> Column | None:
    """Return the share above which VMs are moved away automatically, by measure and node."""
    of, watch, own = place.of, cluster.load_watch, cluster.auto_balancer
    if not of.serves.any():
        return None
    limits = np.full(place.share.shape, np.inf)
    if watch.mode is WatchMode.AUTOMATIC:
        limits[BalancedColumns.PROCESSOR_LOAD :] = np.array(watch.limits)[:, np.newaxis]
        return limits
    if watch.mode is not WatchMode.OFF or own.mode is not BalancerMode.ALWAYS:
        return None
    if not cluster.profile.features.auto_balancing:
        return None
    # The cluster compares assigned memory with what a node has for VMs, a plan with all of its memory.
    for_vms = of.scale[BalancedColumns.MEMORY] / np.maximum(of.scale[BalancedColumns.MEMORY_LOAD], 1e-30)
    for measure, unit in ((BalancedColumns.PROCESSOR_LOAD, 1.0), (BalancedColumns.MEMORY, for_vms)):
        limits[measure] = unit * LIMITS.get(own.level, (place.share[measure] / unit).mean() + ABOVE_AVERAGE)
    return limits
