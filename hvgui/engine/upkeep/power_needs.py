"""Decides whether nodes that are off to save power are needed again.

Each need says how many nodes or which nodes it requires, with the reason as a sentence fragment. The load at the time a
node has booted is extrapolated from the slope over the window, if that slope clearly exceeds the noise.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.labels import label
from hvgui.cluster.load_watch import PATIENCE, WINDOW_SAMPLES, LoadWatch, WatchedResource
from hvgui.cluster.membership import standing
from hvgui.cluster.metrics import Column
from hvgui.cluster.nodes import DrainState, NodeState, ServiceState
from hvgui.cluster.units import NANOSECONDS
from hvgui.engine.balancing.coverage import Coverage
from hvgui.engine.balancing.loads import Loads
from hvgui.engine.balancing.placement import ChangingOwners
from hvgui.engine.balancing.population import population
from hvgui.engine.procedures.faults import NODE_BOOT_SECONDS
from hvgui.requests.placement import moving_group, refusal
from hvgui.requests.storage_names import vm_names

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

AHEAD_SECONDS = NODE_BOOT_SECONDS + 120.0
"""How far ahead the load is forecast: the time until a node has booted and received its first VMs."""
COVER_SECONDS = 300
"""The interval for checking N-1 capacity if nothing has happened in the meantime."""
_RECENT = WINDOW_SAMPLES // 3
_DOUBT = 6.0
"""Standard errors subtracted from a slope, because it is tested thousands of times a night."""

Need = tuple[tuple[NodeId, ...], str]
"""Nodes to turn on, and why."""
NOTHING: Need = ((), "")


def in_service(world: World) -> tuple[NodeId, ...]:
    """Return the nodes that can host VMs, as far as the cluster knows."""
    nodes = world.cluster.nodes.values()
    return tuple(one.id for one in nodes if one.takes_vms or (one.is_unnoticed and one.service is ServiceState.RUNNING))


def pending_need(world: World, off: tuple[NodeId, ...]) -> Need:
    """Return the nodes that are needed for failed VMs without a node."""
    cluster = world.cluster
    if not any(cluster.vms[vm].pending for vm in world.lost if vm in cluster.vms) or not standing(cluster).active:
        return NOTHING
    fork = cluster.fork()
    free = {node: cluster.free_bytes_on(node) for node in (*world.joining, *off)}
    for node in free:
        _bring_up(fork, node)
    wanted: dict[NodeId, None] = {}
    waiting: list[VmId] = []
    for vm_id in sorted(world.lost, key=lambda one: (-cluster.vms[one].priority if one in cluster.vms else 0, one)):
        vm = cluster.vms.get(vm_id)
        if vm is None or not vm.pending or vm.task is not None or vm.is_failed or not vm.highly_available:
            continue
        group = moving_group(cluster, vm)
        to = next((one for one in free if vm.memory_bytes <= free[one] and not refusal(fork, group, one)), None)
        if to is not None:
            free[to] -= vm.memory_bytes
            wanted[to] = None
            waiting.append(vm_id)
    nodes = tuple(node for node in wanted if node in off)
    return (nodes, f"no node can host {vm_names(cluster, waiting)}") if nodes else NOTHING


def quorum_need(world: World, off: tuple[NodeId, ...]) -> Need:
    """Return the nodes that are needed for quorum."""
    cluster = world.cluster
    if not any(_is_lost(cluster, node) for node in cluster.nodes):
        return NOTHING
    now = standing(cluster)
    if not now.active:
        return off, "the cluster has no quorum"
    booting = sum(one in cluster.nodes and cluster.nodes[one].is_member for one in world.joining)
    if now.tally.spare + booting >= 1 or cluster.profile.features.dynamic_quorum:
        return NOTHING
    return off[:1], "the cluster would stop if one more vote was lost"


def _is_lost(cluster: Cluster, node: NodeId) -> bool:
    """Return whether a node is missing for another reason than power optimization."""
    record = cluster.nodes[node]
    return not record.is_up and record.is_member and not record.saves_power and not record.is_unnoticed


def cover_need(world: World, off: tuple[NodeId, ...]) -> Need:
    """Return the fewest nodes that restore N-1 capacity, or all if none do."""
    fork = world.cluster.fork()
    for node in world.joining:
        _bring_up(fork, node)
    if _is_covered(fork):
        return NOTHING
    wanted: list[NodeId] = []
    for node in sorted(off, key=lambda one: (-fork.nodes[one].memory_for_vms_bytes, one)):
        wanted.append(node)
        _bring_up(fork, node)
        if _is_covered(fork):
            break
    return tuple(wanted), "the other nodes couldn't host all virtual machines after a failure"


def _bring_up(cluster: Cluster, node: NodeId) -> None:
    """Change the node's record to what it will be after it has started."""
    record = cluster.nodes[node]
    booted = replace(record, state=NodeState.UP, service=ServiceState.RUNNING, drain=DrainState.NONE)
    cluster.put(replace(booted, saving_since_ns=None))


def _is_covered(cluster: Cluster) -> bool:
    loads = Loads(*np.zeros((4, cluster.vm_rows)))
    return bool(Coverage(ChangingOwners(population(cluster, loads))).covered().all())


# Load


def load_need(world: World, off: tuple[NodeId, ...]) -> Need:
    """Return a node for each one that is overloaded or soon will be."""
    hot = hottest(world, world.cluster.load_watch)
    if not hot:
        return NOTHING
    wanted = len(hot) - sum(one in world.joining for one in world.cluster.power.woken)
    return (off[: max(0, wanted)], hot[0]) if wanted > 0 else NOTHING


def hottest(world: World, watch: LoadWatch) -> list[str]:
    """Return why each node is overloaded or soon will be, as a sentence fragment."""
    samples, filled = world.watch.samples, world.watch.filled
    names = world.cluster.nodes
    nodes = [one for one in in_service(world) if one < len(filled) and filled[one] >= _RECENT]
    if not nodes:
        return []
    most = near(watch)
    recent = samples[-_RECENT:, :, nodes].mean(axis=0)
    risen = ahead_of(samples[:, :, nodes], watch.sample_seconds, AHEAD_SECONDS, _DOUBT)
    ahead = np.where(filled[nodes] >= WINDOW_SAMPLES, risen, recent)
    found = []
    for column, node in enumerate(nodes):
        for row, resource in enumerate(WatchedResource):
            uses = f"{names[node].name} uses {recent[row, column]:.0%} of its {label(resource)}"
            if recent[row, column] > most[row]:
                found.append(uses)
                break
            if ahead[row, column] > most[row]:
                found.append(f"{uses}, and will soon use {min(ahead[row, column], 9.99):.0%}")
                break
    return found


def ahead_of(samples: Column, sample_seconds: int, seconds: float, doubt: float) -> Column:
    """Return the expected loads in this many seconds, by resource and node. A load only counts as rising if the samples
    show it clearly."""
    count = len(samples)
    times = (np.arange(count) - (count - 1) / 2.0) * sample_seconds
    spread = float((times * times).sum())
    mean: Column = samples.mean(axis=0)
    slope: Column = np.tensordot(times, samples, axes=(0, 0)) / spread
    rest = samples - mean - times[:, np.newaxis, np.newaxis] * slope
    error: Column = np.sqrt((rest * rest).sum(axis=0) / (count - 2) / spread)
    ahead: Column = mean + np.maximum(0.0, slope - doubt * error) * (times[-1] + seconds)
    return ahead


def near(watch: LoadWatch) -> Column:
    """Return for each resource the load above which a node is almost overloaded."""
    margin = PATIENCE[watch.aggressiveness].margin
    return np.array([one - margin / 2.0 for one in watch.limits])


def ceilings(watch: LoadWatch) -> Column:
    """Return for each resource how full a node may become when another one is turned off. It's low enough that the node
    isn't needed again at once."""
    margin = PATIENCE[watch.aggressiveness].margin
    found = [max(0.05, one - margin - watch.hysteresis) for one in watch.limits]
    return np.array(found)


def seconds_since(world: World, moment_ns: int) -> float:
    """Return the seconds since a moment."""
    return (world.now_ns - moment_ns) / NANOSECONDS


def lost_from(before: Iterable[NodeId], now: Iterable[NodeId]) -> bool:
    """Return whether a node has dropped out of the cluster."""
    return bool(set(before).difference(now))
