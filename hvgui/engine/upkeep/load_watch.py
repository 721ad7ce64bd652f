"""Load balancing: measures the load of the nodes, recommends migrations, and carries them out in automatic mode.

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
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec
import numpy as np

from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId, TaskId
from hvgui.cluster.labels import label
from hvgui.cluster.load_watch import (
    PATIENCE,
    WINDOW_SAMPLES,
    LoadWatch,
    Tip,
    Tips,
    TipState,
    WatchedResource,
    WatchMode,
)
from hvgui.cluster.metrics import Column
from hvgui.engine import requests
from hvgui.engine.balancing.loads import Loads
from hvgui.engine.balancing.population import Mask, Population, population
from hvgui.engine.balancing.relief import Relief, ReliefFinder
from hvgui.engine.procedures.live import make_optional
from hvgui.engine.state.handlers import handles
from hvgui.engine.upkeep import power_saving
from hvgui.engine.upkeep.watch_figures import next_sample
from hvgui.requests.load_watch import DismissTip, ImplementTip, SetLoadWatch
from hvgui.requests.migration import LiveMigrate
from hvgui.requests.problems import blockers

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_RESOURCES = tuple(WatchedResource)


def tick(world: World) -> None:
    """Measure the loads, and update the recommendations when that is due."""
    watch = world.cluster.load_watch
    if world.cluster.tips.all:
        _forget_what_has_ended(world)
    if watch.mode is WatchMode.OFF or world.guests.tick % watch.sample_seconds:
        return
    _sample(world)
    _look(world, watch)


def _sample(world: World) -> None:
    """Record the current loads. The window restarts for nodes that are down or have migrations."""
    world.watch.take(*next_sample(world))
    nodes = world.cluster.nodes.values()
    restless = [int(node.id) for node in nodes if not node.is_up or _is_in_migration(world, node.id)]
    if restless:
        world.watch.start_anew(restless)


def _is_in_migration(world: World, node: NodeId) -> bool:
    return any(task.kind.is_migration for task in world.cluster.tasks_on(node))


def _forget_what_has_ended(world: World) -> None:
    """Remove recommendations that were carried out or don't apply anymore."""
    kept: list[Tip] = []
    for tip in world.cluster.tips.all:
        if tip.state is TipState.UNDER_WAY:
            kept += [tip] if tip.task in world.cluster.tasks else []
            continue
        why = _why_over(world, tip)
        if not why:
            kept.append(tip)
        elif tip.state is TipState.OPEN:
            vm = tip.vm if tip.vm is not None and tip.vm in world.cluster.vms else None
            world.tell("tip-withdrawn", why, vm=vm, node=tip.node)
    if len(kept) != len(world.cluster.tips.all):
        world.cluster.put(Tips(tuple(kept)))


def _why_over(world: World, tip: Tip) -> str:
    """Return a text on why a recommendation no longer applies, or an empty text if it still does."""
    cluster = world.cluster
    node, vm = cluster.nodes.get(tip.node), cluster.vms.get(tip.vm) if tip.vm is not None else None
    if node is None or not node.is_up:
        return (
            f"The recommendation for {node.name if node is not None else 'a node'} was withdrawn because the node "
            "isn't up"
        )
    if tip.state is TipState.OPEN and tip.vm is not None and (vm is None or vm.owner != tip.node):
        gone = f"{vm.name} is on another node" if vm is not None else "its virtual machine was deleted"
        return f"The recommendation for {node.name} was withdrawn because {gone}"
    return ""


def _is_begun_anew(world: World, watch: LoadWatch) -> bool:
    """Return whether open recommendations are due for an update."""
    return world.guests.tick // watch.sample_seconds % WINDOW_SAMPLES == 0


def _is_impossible(world: World, tip: Tip) -> bool:
    """Return whether the recommended migration isn't possible anymore."""
    if tip.vm is None or tip.target is None:
        return False
    return bool(blockers(LiveMigrate(vm=tip.vm, to=tip.target, queue=True).check(world.cluster)))


def _look(world: World, watch: LoadWatch) -> None:
    means, columns = world.watch.means(), world.watch
    limits = np.array(watch.limits)
    counts = columns.filled >= WINDOW_SAMPLES
    above = (means > limits[:, np.newaxis]) & counts
    if not (above.any() or columns.held.any() or world.cluster.tips.all):
        return  # nearly always
    calm = (means < (limits - watch.hysteresis)[:, np.newaxis]) & counts
    columns.held = np.where(above, columns.held + 1, np.where(calm, 0, columns.held))
    _withdraw(world, calm)
    waits = (columns.held >= PATIENCE[watch.aggressiveness].samples) & above
    raised = [node for node in np.flatnonzero(waits.any(axis=0)).tolist() if _may_have_tip(world, NodeId(node))]
    acts = watch.mode is WatchMode.AUTOMATIC and watch.acts_at(world.now_ns)
    open_tips = [tip for tip in world.cluster.tips.all if tip.state is TipState.OPEN]
    acts_or_due = acts or _is_begun_anew(world, watch)
    again = [tip.node for tip in open_tips if acts_or_due or _is_impossible(world, tip)]
    if not raised and not again:
        return
    adviser = _Adviser(world, watch, means, limits)
    for node in raised:
        excess = np.where(waits[:, node], means[:, node] - limits, -np.inf)
        adviser.raise_tip(NodeId(node), int(np.argmax(excess)))
    for node in again:
        adviser.renew(node)
    if acts:
        _act(world)


def _may_have_tip(world: World, node: NodeId) -> bool:
    return world.cluster.tips.of(node) is None and node in world.cluster.nodes


def _withdraw(world: World, calm: Mask) -> None:
    """Remove recommendations for nodes that aren't overloaded anymore."""
    gone = [
        tip
        for tip in world.cluster.tips.all
        if tip.state is not TipState.UNDER_WAY and calm[_RESOURCES.index(tip.resource), tip.node]
    ]
    for tip in gone:
        if tip.state is TipState.OPEN:
            name = world.cluster.nodes[tip.node].name
            world.tell("tip-withdrawn", f"{name} is no longer overloaded ({label(tip.resource)})", node=tip.node)
    if gone:
        world.cluster.put(Tips(tuple(tip for tip in world.cluster.tips.all if tip not in gone)))


class _Adviser:
    """Finds the migrations to recommend. It examines the cluster only once for all nodes."""

    def __init__(self, world: World, watch: LoadWatch, means: Column, limits: Column) -> None:
        self._world, self._watch, self._means, self._limits = world, watch, means, limits
        self._of: Population = population(world.cluster, Loads(*world.watch.vm_means))
        self._finder = ReliefFinder(world.cluster, self._of)
        self._row = {node: row for row, node in enumerate(self._of.node_ids)}
        counts = world.watch.filled >= WINDOW_SAMPLES
        self._targets = np.array([counts[node] for node in self._of.node_ids], dtype=np.bool_)

    def raise_tip(self, node: NodeId, watched: int) -> None:
        """Create a recommendation for a node."""
        self._world.watch.last_tip += 1
        resource = _RESOURCES[watched]
        share, limit = float(self._means[watched, node]), float(self._limits[watched])
        name, minutes = self._world.cluster.nodes[node].name, self._watch.window_seconds / 60.0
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
        self._keep((*self._world.cluster.tips.all, tip))
        self._world.tell("tip-raised", tip.reason, Level.WARNING, vm=tip.vm, node=node)

    def renew(self, node: NodeId) -> None:
        """Update an open recommendation."""
        tip = self._world.cluster.tips.of(node)
        if tip is not None and self._world.watch.filled[node] >= WINDOW_SAMPLES:
            watched = _RESOURCES.index(tip.resource)
            share, evidence = float(self._means[watched, node]), self._evidence(node, watched)
            fresh = self._with_move(msgspec.structs.replace(tip, vm=None, target=None, share=share, evidence=evidence))
            if fresh != tip:
                self._keep(tuple(fresh if one.id == tip.id else one for one in self._world.cluster.tips.all))

    def _evidence(self, node: NodeId, watched: int) -> tuple[float, ...]:
        return tuple(self._world.watch.samples[:, watched, node].tolist())

    def _with_move(self, tip: Tip) -> Tip:
        found = self._find(tip)
        if found is None:
            return tip
        step = found.step
        return msgspec.structs.replace(
            tip,
            vm=self._of.vm_ids[step.vm],
            target=self._of.node_ids[step.target],
            seconds=found.seconds,
            blackout_seconds=found.blackout_seconds,
            source_after=found.source_after,
            target_before=found.target_before,
            target_after=found.target_after,
        )

    def _find(self, tip: Tip) -> Relief | None:
        source = self._row.get(tip.node)
        if source is None:
            return None
        watched, margin = _RESOURCES.index(tip.resource), PATIENCE[self._watch.aggressiveness].margin
        return self._finder.find(source, watched, self._limits, margin, self._targets)

    def _keep(self, tips: tuple[Tip, ...]) -> None:
        self._world.cluster.put(Tips(tips))


def _act(world: World) -> None:
    """Carry out recommendations for nodes without other migrations."""
    for tip in world.cluster.tips.all:
        if tip.state is TipState.OPEN and tip.vm is not None and tip.target is not None:
            nodes = (tip.node, tip.target)
            request = LiveMigrate(vm=tip.vm, to=tip.target)
            busy = any(_is_in_migration(world, node) for node in nodes)
            if not busy and not blockers(request.check(world.cluster)):
                carry_out(world, tip)


def carry_out(world: World, tip: Tip | None) -> TaskId | None:
    """Start the recommended migration."""
    if tip is None or tip.vm is None or tip.target is None:
        raise AssertionError("a tip without a move is carried out")
    source, target = (world.cluster.nodes[one].name for one in (tip.node, tip.target))
    text = f"Recommendation implemented: {world.cluster.vms[tip.vm].name} is being moved from {source} to {target}"
    world.tell("tip-carried-out", text, vm=tip.vm, node=tip.node)
    task = requests.begin(world, LiveMigrate(vm=tip.vm, to=tip.target, queue=True))
    make_optional(world, task)
    begun = msgspec.structs.replace(tip, state=TipState.UNDER_WAY, task=task)
    world.cluster.put(Tips(tuple(begun if one.id == tip.id else one for one in world.cluster.tips.all)))
    nodes = [int(node) for node in (tip.node, tip.target) if node < len(world.watch.filled)]
    world.watch.start_anew(nodes)
    return task


@handles(SetLoadWatch)
def _set_watch(world: World, request: SetLoadWatch) -> None:
    """Change the settings. Measurements and open recommendations are reset if they depend on them."""
    before, watch = world.cluster.load_watch, request.load_watch
    world.cluster.put(watch)
    if msgspec.structs.replace(before, placement=watch.placement, power=watch.power) != watch:
        world.watch = world.watch.emptied()
        world.cluster.put(Tips(tuple(tip for tip in world.cluster.tips.all if tip.state is TipState.UNDER_WAY)))
    if before.saves_power and not watch.saves_power:
        power_saving.end_saving(world, "power optimization was turned off")
    saving = ", with power optimization" if watch.saves_power else ""
    world.tell("load-watch-set", f"Load balancing of {world.cluster.name} was set to {label(watch.mode)}{saving}")


@handles(DismissTip)
def _dismiss(world: World, request: DismissTip) -> None:
    """Dismiss a recommendation until the load has fallen."""
    tip = request.found(world.cluster)
    if tip is None:
        raise AssertionError("a tip that is not open is dismissed")
    quiet = msgspec.structs.replace(tip, state=TipState.DISMISSED)
    world.cluster.put(Tips(tuple(quiet if one.id == tip.id else one for one in world.cluster.tips.all)))
    world.tell("tip-dismissed", f"Recommendation dismissed: {tip.reason}", node=tip.node)


handles(ImplementTip)(lambda world, one: carry_out(world, one.found(world.cluster)))
