"""VM load balancing of Windows Server 2016 and later: moves VMs when a node joins, and every half hour.

A node's load is the memory that its VMs have now, or their processor demand over five minutes. The most loaded node
comes first. In each round, a node live migrates one VM (`balanced_at_once`) to a node that stays below the limit with
all VMs that it receives.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.auto_balancer import ABOVE_AVERAGE, EVERY_SECONDS, LIMITS, AutoBalancer, BalancerLevel, BalancerMode
from hvgui.cluster.labels import label
from hvgui.cluster.load_watch import WatchMode
from hvgui.cluster.metrics import Column
from hvgui.cluster.nodes import Node
from hvgui.engine import requests
from hvgui.engine.balancing.loads import Loads
from hvgui.engine.balancing.population import population, scales
from hvgui.engine.balancing.relief import MEASURES_WATCHED, ReliefFinder
from hvgui.engine.physics.guests import Use
from hvgui.engine.procedures.live import make_optional
from hvgui.engine.state.handlers import handles
from hvgui.requests.auto_balancer import SetAutoBalancer
from hvgui.requests.migration import LiveMigrate
from hvgui.requests.problems import blockers

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

MEAN_SECONDS, SAMPLES = 300, 10
"""Processor load is averaged over this period, from this many samples."""
_LOOKS_EVERY = 10
"""The interval for checking whether a node has joined."""
_WATCHED = ("processors", "memory")
_NO_LIMIT = 1e9
_ROUNDING = 1e-9


def tick(world: World) -> None:
    """Check whether balancing is due in this second."""
    tick = world.guests.tick
    if tick % _LOOKS_EVERY or not world.cluster.profile.features.auto_balancing:
        return
    if world.returns or world.shutdowns:
        return  # Balancing would take the capacity that returning VMs need, or keep moving VMs that are about to stop.
    settings = world.cluster.auto_balancer
    here = {node.id: None for node in world.cluster.nodes.values() if node.takes_vms}
    has_joined = bool(world.balanced) and any(node not in world.balanced for node in here)
    world.balanced = here
    is_off = settings.mode is BalancerMode.OFF or world.cluster.load_watch.mode is not WatchMode.OFF
    is_due = settings.mode is BalancerMode.ALWAYS and tick > 0 and tick % EVERY_SECONDS == 0
    if not is_off and (has_joined or is_due):
        _balance(world, settings)


def _balance(world: World, settings: AutoBalancer) -> None:
    """Balance the nodes once."""
    nodes = [node for node in world.cluster.nodes.values() if node.is_up]
    if len(nodes) < 2:
        return
    loads = _pressure(world)
    shares = _shares(world, loads, nodes)
    if settings.level is BalancerLevel.HIGH:
        limits = shares.mean(axis=1) + ABOVE_AVERAGE
    else:
        limits = np.full(len(_WATCHED), LIMITS[settings.level])
    excess = (shares - limits[:, np.newaxis]).max(axis=0)
    if (excess <= 0.0).all():
        return  # the common case, which avoids examining every VM
    if not _can_help(world, loads, nodes, shares, limits):
        return
    of = population(world.cluster, loads)
    row_of = {node.id: row for row, node in enumerate(nodes)}
    order = [row_of[node] for node in of.node_ids]
    shares, excess = shares[:, order], excess[order]
    takes = np.array([world.cluster.nodes[node].takes_vms for node in of.node_ids], dtype=np.bool_)
    every = np.concatenate([limits, np.full(len(MEASURES_WATCHED) - len(_WATCHED), _NO_LIMIT)])
    finder = ReliefFinder(world.cluster, of)
    for row in np.argsort(-excess, kind="stable").tolist():
        if excess[row] <= 0.0:
            return
        watched = int(np.argmax(shares[:, row] - limits))
        share = float(shares[watched, row])
        for _ in range(world.cluster.profile.balanced_at_once):
            found = finder.find(row, watched, every, 0.0, takes & (excess < 0.0))
            if found is None or share <= limits[watched]:
                break
            move = LiveMigrate(of.vm_ids[found.step.vm], of.node_ids[found.step.target], queue=True)
            if not _begin(world, move, _WATCHED[watched], share):
                break
            finder.begun(found.step)
            share = found.source_after


def _can_help(world: World, loads: Loads, nodes: list[Node], shares: Column, limits: Column) -> bool:
    """Return whether any VM of an overloaded node fits on another node within the limits.

    In a full cluster none does, and this check finds that quickly without evaluating the other conditions for a move.
    """
    owner, active, _, _ = world.guests.assignment()
    room = limits[:, np.newaxis] - shares
    is_full = (room < 0.0).any(axis=0)
    overloaded = [int(nodes[row].id) for row in np.flatnonzero(is_full).tolist()]
    vms = np.flatnonzero(np.isin(owner, overloaded) & (active > 0.0))
    wants = np.array([loads.processors[vms], loads.memory_bytes[vms]])
    scale = scales(world.cluster, nodes)[list(MEASURES_WATCHED)][: len(_WATCHED)]
    return any(
        bool((wants * scale[:, [row]] <= room[:, [row]] + _ROUNDING).all(axis=0).any())
        for row in np.flatnonzero(~is_full).tolist()
    )


def _begin(world: World, move: LiveMigrate, resource: str, share: float) -> bool:
    """Start a migration, and return whether it was possible."""
    if blockers(move.check(world.cluster)):
        return False
    vm = world.cluster.vms[move.vm]
    source, target = world.cluster.nodes[vm.owner].name, world.cluster.nodes[move.to].name
    # Guests may demand more than the capacity, but a node never uses more.
    text = f"{source} uses {min(share, 1.0):.0%} of its {resource}, so the cluster moves {vm.name} to {target}"
    world.tell("vm-balanced", text, vm=vm.id, node=vm.owner)
    make_optional(world, requests.begin(world, move))
    return True


def _pressure(world: World) -> Loads:
    """Return the processor load of the last minutes and the present memory use of each node."""
    _, active, vcpus, assigned = world.guests.assignment()
    tick = world.guests.tick
    moments = [max(0, tick - MEAN_SECONDS * number // SAMPLES) for number in range(SAMPLES)]
    wanted = world.guests.wanted_at(Use.CPU, moments, world.cluster, world.seed)
    nothing = np.zeros(len(active))
    return Loads(np.minimum(wanted, 1.0).mean(axis=0) * vcpus * active, assigned.copy(), nothing, nothing)


def _shares(world: World, loads: Loads, nodes: list[Node]) -> Column:
    """Return the loads by resource and node."""
    owner = world.guests.assignment()[0]
    scale = scales(world.cluster, nodes)[list(MEASURES_WATCHED)][: len(_WATCHED)]
    size = max(world.cluster.nodes) + 1
    sums = [np.bincount(owner, weights=one, minlength=size) for one in (loads.processors, loads.memory_bytes)]
    found: Column = np.array(sums)[:, [node.id for node in nodes]] * scale
    return found


@handles(SetAutoBalancer)
def _set_balancer(world: World, request: SetAutoBalancer) -> None:
    before = world.cluster.auto_balancer
    mode = before.mode if request.mode is None else request.mode
    settings = replace(before, mode=mode, level=before.level if request.level is None else request.level)
    world.cluster.put(settings)
    text = f"VM load balancing of {world.cluster.name}: {label(settings.mode)}, level {label(settings.level)}"
    world.tell("balancer-set", text)
