"""Measures the load of each node, by summing up the demands of its VMs and its own processor load.

The arrays have a row for each `WatchedResource`, and a column for each node ID or VM ID.
"""

from math import prod
from typing import TYPE_CHECKING

import numpy as np

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.results.metrics import BalancingMetrics, Column
from hvgui.engine.balancing.overload_relief import MEASURES_WATCHED
from hvgui.engine.balancing.population import scales
from hvgui.engine.balancing.score import Loads, present_loads
from hvgui.engine.physics.storage import summed

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_PROCESSORS = 0


def present_shares(world: World) -> tuple[Column, Column]:
    """Return the present load of each node as a share of its capacity, and the demand of each VM, both by resource."""
    vm_demands = by_resource(present_loads(world))
    return sums_by_node(world, vm_demands) * unit_shares(world.cluster), vm_demands


def by_resource(loads: Loads) -> Column:
    """Return the loads in the order of `WatchedResource`."""
    return np.array([loads.processors, loads.memory_bytes, loads.disk_bytes_per_second, loads.network_bytes_per_second])


def sums_by_node(world: World, vm_demands: Column) -> Column:
    """Return the total demand on each node. The last two axes are resources and VMs, which become nodes."""
    nodes = node_rows(world.cluster)
    rows = prod(vm_demands.shape[:-1])
    # Each row gets its own range of bins, so that one call sums up all rows.
    bins = (np.arange(rows)[:, np.newaxis] * nodes + world.guests.owner).ravel()
    sums = summed(bins, vm_demands.ravel(), rows * nodes).reshape(*vm_demands.shape[:-1], nodes)
    sums[..., _PROCESSORS, :] += own_loads(world.cluster)
    return sums


@remembered
def own_loads(cluster: Cluster) -> Column:
    """Return how many processors each running node keeps busy itself on average."""
    loads = np.zeros(node_rows(cluster))
    for node in cluster.up_nodes:
        loads[node.id] = node.own_load_processors
    return loads


def node_rows(cluster: Cluster) -> int:
    """Return the size of a table by node ID."""
    return max(cluster.nodes, default=-1) + 1


def unit_shares(cluster: Cluster) -> Column:
    """Return one unit of each resource as a share of each node."""
    return _unit_shares(cluster, cluster.profile.name)


@remembered
def _unit_shares(cluster: Cluster, _release: str) -> Column:
    """Return `unit_shares`. The release is part of the cache key, because it limits the logical processors."""
    nodes = list(cluster.nodes.values())
    shares = np.zeros((len(MEASURES_WATCHED), node_rows(cluster)))
    shares[:, [node.id for node in nodes]] = scales(cluster, nodes)[list(MEASURES_WATCHED)]
    return shares


def balancing_metrics(world: World) -> BalancingMetrics:
    """Return the loads for display. Without load balancing, these are the present ones."""
    shares, _ = present_shares(world)
    return BalancingMetrics(world.now_ns, shares, world.watch.samples, world.watch.filled)
