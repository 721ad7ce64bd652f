"""The loads of all nodes, as load balancing measures them."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from hvgui.cluster.metrics import Column
from hvgui.cluster.watch_figures import WatchFigures
from hvgui.engine.balancing.loads import Loads, basis_of, loads_in, present_loads
from hvgui.engine.balancing.population import scales
from hvgui.engine.balancing.relief import MEASURES_WATCHED
from hvgui.engine.state.load_columns import SamplesAhead

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_FEW = 256
"""With this few VMs, calculating many samples takes hardly longer than calculating one."""
_SAMPLES_AHEAD = 32


def present_shares(world: World) -> tuple[Column, Column]:
    """Return the present loads by resource and node, and by resource and VM."""
    wants = _table(present_loads(world))
    return _sums(world, wants) * _scale(world), wants


def next_sample(world: World) -> tuple[Column, Column]:
    """Return `present_shares` for a sample of load balancing.

    With few VMs, many samples are calculated at once if nothing has changed since the last sample.
    """
    if world.cluster.vm_rows > _FEW:
        return present_shares(world)
    tick, basis, ahead = world.guests.tick, (_size(world), *basis_of(world)), world.watch.ahead
    if ahead is None or ahead.basis != basis or tick not in ahead.ticks:
        is_calm = ahead is not None and ahead.basis == basis
        every = world.cluster.load_watch.sample_seconds
        ticks = range(tick, tick + every * (_SAMPLES_AHEAD if is_calm else 1), every)
        wants = _table(loads_in(world, ticks)).swapaxes(0, 1)
        ahead = SamplesAhead(basis, ticks, np.array([_sums(world, one) for one in wants]), wants)
        world.watch.ahead = ahead
    row = ahead.ticks.index(tick)
    return ahead.sums[row] * _scale(world), ahead.wants[row]


def _table(loads: Loads) -> Column:
    """Return the loads in the order of `WatchedResource`."""
    return np.array([loads.processors, loads.memory_bytes, loads.disk_bytes_per_second, loads.network_bytes_per_second])


def _sums(world: World, wants: Column) -> Column:
    """Return the total demand of each node's VMs, by resource and node."""
    owner, size = world.guests.assignment()[0], _size(world)
    return np.array([np.bincount(owner, weights=want, minlength=size) for want in wants])


def _size(world: World) -> int:
    return max(world.cluster.nodes, default=-1) + 1


def _scale(world: World) -> Column:
    """Return one unit of each resource as a share of each node. Only changed hardware is calculated again."""
    cluster = world.cluster
    hardware = (cluster.nodes, cluster.paths, cluster.sans, cluster.links)
    records = (cluster.profile, *(record for table in hardware for record in table.values()))
    if world.watch.scale[0] != records:
        nodes = list(cluster.nodes.values())
        scale = np.zeros((len(MEASURES_WATCHED), _size(world)))
        scale[:, [node.id for node in nodes]] = scales(cluster, nodes)[list(MEASURES_WATCHED)]
        world.watch.scale = (records, scale)
    return world.watch.scale[1]


def watch_figures(world: World) -> WatchFigures:
    """Return the loads for display. Without load balancing, these are the present ones."""
    shares, _ = present_shares(world)
    return WatchFigures(world.now_ns, shares, world.watch.samples, world.watch.filled)
