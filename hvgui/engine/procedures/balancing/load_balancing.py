"""Load balancing over time: measures the nodes, recommends migrations, and balances VMs as 2016 and later do.

==========================  ======================================================================================
The window's mean           What follows
==========================  ======================================================================================
above its limit             after as many samples as the aggressiveness asks for: a tip, with the move that helps
between limit and           what there is stays
limit - hysteresis
below that                  the tip is withdrawn, a dismissed one forgotten
==========================  ======================================================================================

When a VM moves to or from a node, that node's window restarts, because the earlier samples no longer apply. Until the
window is full again, the node raises no tip and receives no VM. Nothing here is random, and only whole seconds of the
clock are used.

From 2016 on, the cluster itself also moves VMs when a node joins, and every half hour. For this, a node's load is the
memory that its VMs have now, or their processor demand over five minutes. The most loaded node comes first. In each
round, a node live migrates one VM (`balanced_at_once`) to a node that stays below the limit with all VMs that it
receives.
"""

from __future__ import annotations

from functools import cached_property
from math import prod
from typing import TYPE_CHECKING

import msgspec
import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.labels import label
from hvgui.cluster.records.balancing import (
    ABOVE_AVERAGE,
    EVERY_SECONDS,
    LIMITS,
    PATIENCE,
    WINDOW_SAMPLES,
    AutoBalancer,
    BalancerLevel,
    BalancerMode,
    LoadWatch,
    Tip,
    Tips,
    TipState,
    WatchedResource,
    WatchMode,
)
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.metrics import BalancingMetrics, Column
from hvgui.cluster.rules.connectivity import taking_vms
from hvgui.cluster.values.ids import NodeId, TaskId
from hvgui.engine.balancing.planner import MEASURES_WATCHED, Relief, ReliefFinder
from hvgui.engine.balancing.population import Mask, Population, population, scales
from hvgui.engine.balancing.score import Loads, present_loads
from hvgui.engine.physics.guest_load import Use
from hvgui.engine.physics.storage import summed
from hvgui.engine.procedures import dispatch
from hvgui.engine.procedures.balancing import power_optimization
from hvgui.engine.procedures.migration.live_migration import make_optional
from hvgui.engine.state.agenda import handles
from hvgui.requests.balancing.load_balancing import DismissTip, ImplementTip, SetAutoBalancer, SetLoadWatch
from hvgui.requests.core.guesses import obstacles
from hvgui.requests.migration.live_migration import LiveMigrate

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_RESOURCES = tuple(WatchedResource)

MEAN_SECONDS, SAMPLES = 300, 10
"""Processor load is averaged over this period, from this many samples. The period is Microsoft's."""
_JOIN_CHECK_SECONDS = 10
"""The interval for checking whether a node has joined. Our own choice."""
_BALANCED_RESOURCES = ("processors", "memory")
_NO_LIMIT = 1e9
_ROUNDING = 1e-9


def tick(world: World) -> None:
    """Measure the loads, and update the recommendations when that is due."""
    forget_ended_tips(world)
    if takes_sample_now(world):
        evaluate_sample(world, *present_shares(world))


def takes_sample_now(world: World) -> bool:
    """Return whether the loads are measured in the present second."""
    watch = world.cluster.load_watch
    return watch.mode is not WatchMode.OFF and world.guests.tick % watch.sample_seconds == 0


def evaluate_sample(world: World, shares: Column, wants: Column) -> None:
    """Record the loads of the present second, and raise or withdraw recommendations."""
    record_samples(world, shares[np.newaxis], wants[np.newaxis])
    _update_tips(world, world.cluster.load_watch)


def record_samples(world: World, shares: Column, wants: Column) -> None:
    """Record samples. The window restarts for nodes that are down or have migrations."""
    world.watch.add_samples(shares, wants)
    nodes = world.cluster.nodes.values()
    unsteady = [int(node.id) for node in nodes if not node.is_up or _is_in_migration(world, node.id)]
    if unsteady:
        world.watch.start_anew(unsteady)


def has_tips_that_may_end(world: World) -> bool:
    """Return whether `forget_ended_tips` may have something to do in the next second."""
    return any(tip.state is TipState.UNDER_WAY or _withdrawal_reason(world, tip) for tip in world.cluster.tips.all)


def _is_in_migration(world: World, node: NodeId) -> bool:
    return any(task.kind.is_migration for task in world.cluster.tasks_on(node))


def forget_ended_tips(world: World) -> None:
    """Remove recommendations that were carried out or don't apply anymore."""
    remaining: list[Tip] = []
    for tip in world.cluster.tips.all:
        if tip.state is TipState.UNDER_WAY:
            if tip.task in world.cluster.tasks:
                remaining.append(tip)
            continue
        why = _withdrawal_reason(world, tip)
        if not why:
            remaining.append(tip)
        elif tip.state is TipState.OPEN:
            vm = tip.vm if tip.vm is not None and tip.vm in world.cluster.vms else None
            world.log_event("tip-withdrawn", why, vm=vm, node=tip.node)
    if len(remaining) != len(world.cluster.tips.all):
        world.cluster.put(Tips(tuple(remaining)))


def _withdrawal_reason(world: World, tip: Tip) -> str:
    """Return why a recommendation no longer applies, or an empty string if it still does."""
    cluster = world.cluster
    node = cluster.nodes.get(tip.node)
    vm = cluster.vms.get(tip.vm) if tip.vm is not None else None
    if node is None:
        return "The recommendation for a node was withdrawn because the node isn't up"
    if not node.is_up:
        cause = "the node isn't up"
    elif tip.state is not TipState.OPEN or tip.vm is None:
        return ""
    elif vm is None:
        cause = "its virtual machine was deleted"
    elif vm.owner != tip.node:
        cause = f"{vm.name} is on another node"
    else:
        return ""
    return f"The recommendation for {node.name} was withdrawn because {cause}"


def _is_renewal_due(world: World, watch: LoadWatch) -> bool:
    """Return whether open recommendations are due for an update."""
    return world.guests.tick // watch.sample_seconds % WINDOW_SAMPLES == 0


def _is_impossible(world: World, tip: Tip) -> bool:
    """Return whether the recommended migration isn't possible anymore."""
    if tip.vm is None or tip.target is None:
        return False
    return bool(obstacles(LiveMigrate(vm=tip.vm, to=tip.target, queue=True).check(world.cluster)))


def _update_tips(world: World, watch: LoadWatch) -> None:
    means = world.watch.means()
    columns = world.watch
    limits = np.array(watch.limits)
    has_full_window = columns.filled >= WINDOW_SAMPLES
    above = (means > limits[:, np.newaxis]) & has_full_window
    if not (above.any() or columns.held.any() or world.cluster.tips.all):
        return  # nearly always
    calm = (means < (limits - watch.hysteresis)[:, np.newaxis]) & has_full_window
    columns.held = np.where(above, columns.held + 1, np.where(calm, 0, columns.held))
    _withdraw(world, calm)
    needs_tip = (columns.held >= PATIENCE[watch.aggressiveness].samples) & above
    raised = [node for node in np.flatnonzero(needs_tip.any(axis=0)).tolist() if _may_have_tip(world, NodeId(node))]
    acts = watch.mode is WatchMode.AUTOMATIC and watch.acts_at(world.now_ns)
    open_tips = [tip for tip in world.cluster.tips.all if tip.state is TipState.OPEN]
    acts_or_due = acts or _is_renewal_due(world, watch)
    to_renew = [tip.node for tip in open_tips if acts_or_due or _is_impossible(world, tip)]
    if not raised and not to_renew:
        return
    adviser = _Adviser(world, watch, means, limits)
    for node in raised:
        excess = np.where(needs_tip[:, node], means[:, node] - limits, -np.inf)
        adviser.raise_tip(NodeId(node), int(np.argmax(excess)))
    for node in to_renew:
        adviser.renew(node)
    if acts:
        _implement_open_tips(world)


def _may_have_tip(world: World, node: NodeId) -> bool:
    return world.cluster.tips.of(node) is None and node in world.cluster.nodes


def _withdraw(world: World, calm: Mask) -> None:
    """Remove recommendations for nodes that aren't overloaded anymore."""
    withdrawn = [
        tip
        for tip in world.cluster.tips.all
        if tip.state is not TipState.UNDER_WAY and calm[_RESOURCES.index(tip.resource), tip.node]
    ]
    for tip in withdrawn:
        if tip.state is TipState.OPEN:
            name = world.cluster.nodes[tip.node].name
            world.log_event("tip-withdrawn", f"{name} is no longer overloaded ({label(tip.resource)})", node=tip.node)
    if withdrawn:
        world.cluster.put(Tips(tuple(tip for tip in world.cluster.tips.all if tip not in withdrawn)))


class _Adviser:
    """Finds the migrations to recommend. It examines the cluster only once for all nodes."""

    def __init__(self, world: World, watch: LoadWatch, means: Column, limits: Column) -> None:
        self._world = world
        self._watch = watch
        self._means = means
        self._limits = limits

    # A tip whose node has no full window is left as it is, and then nothing needs to be examined.

    @cached_property
    def _tables(self) -> Population:
        return population(self._world.cluster, Loads(*self._world.watch.vm_means))

    @cached_property
    def _finder(self) -> ReliefFinder:
        return ReliefFinder(self._world.cluster, self._tables)

    def raise_tip(self, node: NodeId, watched: int) -> None:
        """Create a recommendation for a node."""
        self._world.watch.last_tip += 1
        resource = _RESOURCES[watched]
        share = float(self._means[watched, node])
        limit = float(self._limits[watched])
        name = self._world.cluster.nodes[node].name
        minutes = self._watch.window_seconds / 60.0
        span = "minute" if minutes == 1.0 else f"{minutes:g} minutes"
        over = f"over the last {span}, which exceeds {limit:.0%}"
        text = f"{name} has used {share:.0%} of its {label(resource)} {over}"
        tip = self._with_move(
            Tip(
                id=self._world.watch.last_tip,
                raised_ns=self._world.now_ns,
                node=node,
                resource=resource,
                share=share,
                limit=limit,
                reason=text,
                evidence=self._evidence(node, watched),
            )
        )
        self._world.cluster.put(Tips((*self._world.cluster.tips.all, tip)))
        self._world.log_event("tip-raised", tip.reason, Level.WARNING, vm=tip.vm, node=node)

    def renew(self, node: NodeId) -> None:
        """Update an open recommendation."""
        tip = self._world.cluster.tips.of(node)
        if tip is not None and self._world.watch.filled[node] >= WINDOW_SAMPLES:
            watched = _RESOURCES.index(tip.resource)
            share = float(self._means[watched, node])
            evidence = self._evidence(node, watched)
            fresh = self._with_move(msgspec.structs.replace(tip, vm=None, target=None, share=share, evidence=evidence))
            if fresh != tip:
                _replace_tip(self._world, fresh)

    def _evidence(self, node: NodeId, watched: int) -> tuple[float, ...]:
        return tuple(self._world.watch.samples[:, watched, node].tolist())

    def _with_move(self, tip: Tip) -> Tip:
        relief = self._find_relief(tip)
        if relief is None:
            return tip
        step = relief.step
        return msgspec.structs.replace(
            tip,
            vm=self._tables.vm_ids[step.vm],
            target=self._tables.node_ids[step.target],
            seconds=relief.seconds,
            blackout_seconds=relief.blackout_seconds,
            source_after=relief.source_after,
            target_before=relief.target_before,
            target_after=relief.target_after,
        )

    def _find_relief(self, tip: Tip) -> Relief | None:
        nodes = self._tables.node_ids
        if tip.node not in nodes:
            return None
        targets = self._world.watch.filled[list(nodes)] >= WINDOW_SAMPLES
        watched = _RESOURCES.index(tip.resource)
        margin = PATIENCE[self._watch.aggressiveness].margin
        return self._finder.find(nodes.index(tip.node), watched, self._limits, margin, targets)


def _implement_open_tips(world: World) -> None:
    """Carry out recommendations for nodes without other migrations."""
    for tip in world.cluster.tips.all:
        if tip.state is TipState.OPEN and tip.vm is not None and tip.target is not None:
            nodes = (tip.node, tip.target)
            request = LiveMigrate(vm=tip.vm, to=tip.target)
            busy = any(_is_in_migration(world, node) for node in nodes)
            if not busy and not obstacles(request.check(world.cluster)):
                implement_tip(world, tip)


def implement_tip(world: World, tip: Tip | None) -> TaskId | None:
    """Start the recommended migration."""
    if tip is None or tip.vm is None or tip.target is None:
        raise AssertionError("a tip without a move is carried out")
    source, target = (world.cluster.nodes[node].name for node in (tip.node, tip.target))
    text = f"Recommendation implemented: {world.cluster.vms[tip.vm].name} is being moved from {source} to {target}"
    world.log_event("tip-carried-out", text, vm=tip.vm, node=tip.node)
    task = dispatch.begin(world, LiveMigrate(vm=tip.vm, to=tip.target, queue=True))
    make_optional(world, task)
    begun = msgspec.structs.replace(tip, state=TipState.UNDER_WAY, task=task)
    _replace_tip(world, begun)
    nodes = [int(node) for node in (tip.node, tip.target) if node < len(world.watch.filled)]
    world.watch.start_anew(nodes)
    return task


@handles(SetLoadWatch)
def _set_watch(world: World, request: SetLoadWatch) -> None:
    """Change the settings. Measurements and open recommendations are reset if they depend on them."""
    before = world.cluster.load_watch
    watch = request.load_watch
    world.cluster.put(watch)
    if msgspec.structs.replace(before, placement=watch.placement, power=watch.power) != watch:
        world.watch = world.watch.emptied()
        world.cluster.put(Tips(tuple(tip for tip in world.cluster.tips.all if tip.state is TipState.UNDER_WAY)))
    if before.saves_power and not watch.saves_power:
        power_optimization.end_saving(world, "power optimization was turned off")
    saving = ", with power optimization" if watch.saves_power else ""
    world.log_event("load-watch-set", f"Load balancing of {world.cluster.name} was set to {label(watch.mode)}{saving}")


@handles(DismissTip)
def _dismiss(world: World, request: DismissTip) -> None:
    """Dismiss a recommendation until the load has fallen."""
    tip = request.found(world.cluster)
    if tip is None:
        raise AssertionError("a tip that is not open is dismissed")
    dismissed = msgspec.structs.replace(tip, state=TipState.DISMISSED)
    _replace_tip(world, dismissed)
    world.log_event("tip-dismissed", f"Recommendation dismissed: {tip.reason}", node=tip.node)


def _replace_tip(world: World, changed: Tip) -> None:
    tips = (changed if tip.id == changed.id else tip for tip in world.cluster.tips.all)
    world.cluster.put(Tips(tuple(tips)))


handles(ImplementTip)(lambda world, request: implement_tip(world, request.found(world.cluster)))


def present_shares(world: World) -> tuple[Column, Column]:
    """Return the present loads by resource and node, and by resource and VM."""
    wants = by_resource(present_loads(world))
    return sums_by_node(world, wants) * unit_shares(world.cluster), wants


def by_resource(loads: Loads) -> Column:
    """Return the loads in the order of `WatchedResource`."""
    return np.array([loads.processors, loads.memory_bytes, loads.disk_bytes_per_second, loads.network_bytes_per_second])


def sums_by_node(world: World, wants: Column) -> Column:
    """Return the total demand of each node's VMs, with nodes instead of VMs as the last axis."""
    nodes = node_rows(world.cluster)
    rows = prod(wants.shape[:-1])
    places = (np.arange(rows)[:, np.newaxis] * nodes + world.guests.owner).ravel()
    return summed(places, wants.ravel(), rows * nodes).reshape(*wants.shape[:-1], nodes)


def node_rows(cluster: Cluster) -> int:
    """Return the size of a table by node ID."""
    return max(cluster.nodes, default=-1) + 1


def unit_shares(cluster: Cluster) -> Column:
    """Return one unit of each resource as a share of each node."""
    return _unit_shares(cluster, cluster.profile.name)


@remembered
def _unit_shares(cluster: Cluster, _release: str) -> Column:
    """The release decides how many logical processors count, and it changes with a rolling upgrade."""
    nodes = list(cluster.nodes.values())
    shares = np.zeros((len(MEASURES_WATCHED), node_rows(cluster)))
    shares[:, [node.id for node in nodes]] = scales(cluster, nodes)[list(MEASURES_WATCHED)]
    return shares


def balancing_metrics(world: World) -> BalancingMetrics:
    """Return the loads for display. Without load balancing, these are the present ones."""
    shares, _ = present_shares(world)
    return BalancingMetrics(world.now_ns, shares, world.watch.samples, world.watch.filled)


def tick_auto_balancer(world: World) -> None:
    """Check whether balancing is due in this second."""
    tick = world.guests.tick
    if tick % _JOIN_CHECK_SECONDS or not world.cluster.profile.features.auto_balancing:
        return
    if world.returns or world.shutdowns:
        return  # Balancing would take the capacity that returning VMs need, or keep moving VMs that are about to stop.
    settings = world.cluster.auto_balancer
    if tick % EVERY_SECONDS and tuple(world.balanced_nodes) == taking_vms(world.cluster):
        return
    available = dict.fromkeys(taking_vms(world.cluster))
    has_joined = bool(world.balanced_nodes) and not available.keys() <= world.balanced_nodes.keys()
    world.balanced_nodes = available
    is_off = settings.mode is BalancerMode.OFF or world.cluster.load_watch.mode is not WatchMode.OFF
    is_due = settings.mode is BalancerMode.ALWAYS and tick > 0 and tick % EVERY_SECONDS == 0
    if not is_off and (has_joined or is_due):
        _balance(world, settings)


def auto_balancer_due(world: World, latest: int) -> int:
    """Return the next second, up to `latest`, in which the cluster detects a membership change or balances the
    nodes."""
    cluster = world.cluster
    next_check = world.next_multiple(_JOIN_CHECK_SECONDS)
    if next_check >= latest or not cluster.profile.features.auto_balancing:
        return latest
    if tuple(world.balanced_nodes) != taking_vms(cluster):
        return next_check
    return min(latest, world.next_multiple(EVERY_SECONDS))


def _balance(world: World, settings: AutoBalancer) -> None:
    """Balance the nodes once."""
    nodes = [node for node in world.cluster.nodes.values() if node.is_up]
    if len(nodes) < 2:
        return
    loads = _recent_loads(world)
    scale = scales(world.cluster, nodes)[list(MEASURES_WATCHED)][: len(_BALANCED_RESOURCES)]
    shares = _loads_of_nodes(world, loads, nodes) * scale
    if settings.level is BalancerLevel.HIGH:
        limits = shares.mean(axis=1) + ABOVE_AVERAGE
    else:
        limits = np.full(len(_BALANCED_RESOURCES), LIMITS[settings.level])
    excess = (shares - limits[:, np.newaxis]).max(axis=0)
    if (excess <= 0.0).all():
        return  # the common case, which avoids examining every VM
    if not _can_help(world, loads, nodes, limits[:, np.newaxis] - shares, scale):
        return
    overloaded = {nodes[row].id for row in np.flatnonzero(excess > 0.0).tolist()}
    tables = population(world.cluster, loads, sources=overloaded)
    row_of = {node.id: row for row, node in enumerate(nodes)}
    order = [row_of[node] for node in tables.node_ids]
    shares, excess = shares[:, order], excess[order]
    takes_vms = np.array([world.cluster.nodes[node].takes_vms for node in tables.node_ids], dtype=np.bool_)
    all_limits = np.concatenate([limits, np.full(len(MEASURES_WATCHED) - len(_BALANCED_RESOURCES), _NO_LIMIT)])
    finder = ReliefFinder(world.cluster, tables)
    for row in np.argsort(-excess, kind="stable").tolist():
        if excess[row] <= 0.0:
            return
        watched = int(np.argmax(shares[:, row] - limits))
        share = float(shares[watched, row])
        for _ in range(world.cluster.profile.balanced_at_once):
            if share <= limits[watched]:
                break
            relief = finder.choose(row, watched, all_limits, 0.0, takes_vms & (excess < 0.0))
            if relief is None:
                break
            move = LiveMigrate(tables.vm_ids[relief.step.vm], tables.node_ids[relief.step.target], queue=True)
            if not _begin_balancing_move(world, move, _BALANCED_RESOURCES[watched], share):
                break
            finder.begun(relief.step)
            share = relief.source_after


def _can_help(world: World, loads: Loads, nodes: list[Node], room: Column, scale: Column) -> bool:
    """Return whether any VM of an overloaded node fits on another node within the limits.

    In a full cluster none does, and this check finds that quickly without evaluating the other conditions for a move.
    """
    owner = world.guests.owner
    active = world.guests.running
    is_full = (room < 0.0).any(axis=0)
    overloaded = [int(nodes[row].id) for row in np.flatnonzero(is_full).tolist()]
    vms = np.flatnonzero(np.isin(owner, overloaded) & (active > 0.0))
    wants = np.array([loads.processors[vms], loads.memory_bytes[vms]])
    return any(
        bool((wants * scale[:, [row]] <= room[:, [row]] + _ROUNDING).all(axis=0).any())
        for row in np.flatnonzero(~is_full).tolist()
    )


def _begin_balancing_move(world: World, move: LiveMigrate, resource: str, share: float) -> bool:
    """Start a migration, and return whether it was possible."""
    if obstacles(move.check(world.cluster)):
        return False
    vm = world.cluster.vms[move.vm]
    source = world.cluster.nodes[vm.owner].name
    target = world.cluster.nodes[move.to].name
    # Guests may demand more than the capacity, but a node never uses more.
    text = f"{source} uses {min(share, 1.0):.0%} of its {resource}, so the cluster moves {vm.name} to {target}"
    world.log_event("vm-balanced", text, vm=vm.id, node=vm.owner)
    make_optional(world, dispatch.begin(world, move))
    return True


def _recent_loads(world: World) -> Loads:
    """Return the processor load of the last minutes and the present memory use of each node."""
    active = world.guests.running
    vcpus = world.guests.vcpus
    assigned = world.guests.assigned_bytes
    tick = world.guests.tick
    moments = [max(0, tick - MEAN_SECONDS * number // SAMPLES) for number in range(SAMPLES)]
    wanted = world.guests.curve_values_at(Use.CPU, moments, world.cluster, world.random_key)
    nothing = np.zeros(len(active))
    return Loads(np.minimum(wanted, 1.0).mean(axis=0) * vcpus * active, assigned.copy(), nothing, nothing)


def _loads_of_nodes(world: World, loads: Loads, nodes: list[Node]) -> Column:
    """Return the loads by resource and node."""
    owner = world.guests.owner
    size = max(world.cluster.nodes) + 1
    sums = [np.bincount(owner, weights=load, minlength=size) for load in (loads.processors, loads.memory_bytes)]
    by_node: Column = np.array(sums, dtype=np.float64)[:, [node.id for node in nodes]]
    return by_node


@handles(SetAutoBalancer)
def _set_balancer(world: World, request: SetAutoBalancer) -> None:
    before = world.cluster.auto_balancer
    mode = before.mode if request.mode is None else request.mode
    level = before.level if request.level is None else request.level
    settings = replace(before, mode=mode, level=level)
    world.cluster.put(settings)
    text = f"VM load balancing of {world.cluster.name}: {label(settings.mode)}, level {label(settings.level)}"
    world.log_event("balancer-set", text)
