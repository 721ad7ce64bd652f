"""Assesses a running simulation, and says what a forecast has made worse."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.assessment import Aspect, Assessment, Statement
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.cluster.nodes import DrainState, NodeState
from hvgui.cluster.tasks import Task
from hvgui.engine.figures.observe import node_cpu_shares
from hvgui.engine.state.world import World
from hvgui.requests.assessing import assess, lost_clients, with_statements, worsened

_NOTHING_ELSE = "nothing else changes meanwhile"


def assess_world(world: World) -> Assessment:
    """Return the assessment of the cluster with its present load, as the overview shows it."""
    return assess(world.cluster, node_cpu_shares(world))


def consequences(before: Cluster, after: World, ended: Iterable[Task] = (), *, failures: bool = True) -> Assessment:
    """Return what is worse in a simulation that has run ahead. `ended`: tasks whose clients count. `failures`: the
    simulation has all VMs, and N-1 capacity is wanted."""
    found = worsened(before, after.cluster, node_cpu_shares(after), failures=failures)
    return replace(with_statements(found, lost_clients(before, ended)), assumed=(_NOTHING_ELSE, *found.assumed))


class MaintenanceWatch:
    """Collects the temporary problems during rolling maintenance, which are gone by its end."""

    def __init__(self, before: Cluster) -> None:
        self._before = before
        self._draining: NodeId | None = None
        self._down: NodeId | None = None
        self._worst: dict[Aspect, Statement] = {}

    def look(self, world: World) -> None:
        """Assess the cluster once when a node is drained, and once when it is down."""
        nodes, present = world.cluster.nodes, world.cluster.maintenance.present
        if self._draining is not None and nodes[self._draining].drain is not DrainState.IN_PROGRESS:
            self._assess(world, self._draining)
            self._draining = None
        if present is not None and nodes[present].drain is DrainState.IN_PROGRESS:
            self._draining = present
        elif present is not None and not nodes[present].is_up and present != self._down:
            self._assess(world, present)
            self._down = present

    def _assess(self, world: World, node: NodeId) -> None:
        # Without a restart, the node is resumed and the next one paused within the same step.
        cluster = world.cluster.fork()
        for task in world.cluster.tasks.values():
            if task.kind.is_migration:
                cluster.end_task(task.id)
        for one in world.cluster.nodes.values():
            if one.is_up and (one.id == node or one.drain is DrainState.IN_PROGRESS):
                state = NodeState.PAUSED if one.id == node else NodeState.UP
                cluster.put(replace(one, state=state, drain=DrainState.NONE))
        # Once it's known to be lost, N-1 capacity needn't be checked for every further node.
        found = worsened(self._before, cluster, node_cpu_shares(world), failures=Aspect.N_MINUS_1 not in self._worst)
        for trouble in found.without(Aspect.POOL).troubles:
            known = self._worst.get(trouble.aspect)
            if known is None or trouble.badness > known.badness:
                self._worst[trouble.aspect] = _at(f"While {cluster.nodes[node].name} is in maintenance", trouble)

    def added_to(self, at_the_end: Assessment) -> Assessment:
        """Return the problems at the end, together with the worst one of each aspect along the way."""
        always = (Aspect.POOL, Aspect.CLIENTS)
        lasting = tuple(one if one.aspect in always else _at("At the end", one) for one in at_the_end.statements)
        return with_statements(replace(at_the_end, statements=lasting), self._worst.values())


def _at(moment: str, one: Statement) -> Statement:
    told = f"the {one.forecast.removeprefix('The ')}" if one.forecast.startswith("The ") else one.forecast
    return replace(one, forecast=f"{moment}, {told}")
