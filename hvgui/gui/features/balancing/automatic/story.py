"""Decides what automatic balancing has to tell: a move, a recommendation, an overload, or only the loads."""

from dataclasses import dataclass, replace
from typing import NamedTuple

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import EVERY_SECONDS, MEAN_SECONDS, Tip, WatchedResource, WatchMode
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.results.load_trace import LoadTrace, MoveCause
from hvgui.cluster.results.metrics import RESOURCE_ROW, Column
from hvgui.cluster.rules.balancers import MOVED_BY_CLUSTER, balances_itself
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS, in_seconds
from hvgui.gui.model.task_log import TaskLog
from hvgui.gui.style.translate import tr

_WINDOWS_OF_NEWS = 10
"""A move stays the page's subject for so many of the periods that are averaged."""


class NodeLoad(NamedTuple):
    """One resource of one node."""

    node: NodeId
    resource: WatchedResource
    share: float
    limit: float

    @property
    def is_too_high(self) -> bool:
        """Whether the load is above its limit."""
        return self.share > self.limit


class BalancedVm(NamedTuple):
    """A migration that automatic balancing has chosen."""

    task: Task
    name: str
    is_by_cluster: bool
    cause: MoveCause | None
    """None: it began before the lab was opened."""


@dataclass(frozen=True)
class BalancingStory:
    """The subject of the page. It has a `move` or a `tip`, or else it's about the `highest` load."""

    cluster: Cluster
    now_ns: int
    trace: LoadTrace
    highest: NodeLoad | None
    """The load that is nearest to its limit, or furthest above it. None: no load is known."""
    is_judged: bool
    """Whether that is a judged average."""
    move: BalancedVm | None = None
    tip: Tip | None = None

    @property
    def resource(self) -> WatchedResource:
        """The resource that the story is about."""
        if self.tip is not None:
            return self.tip.resource
        if self.move is not None and self.move.cause is not None:
            return self.move.cause.resource
        if self.highest is not None and self.highest.is_too_high:
            return self.highest.resource
        known = np.isfinite(self.trace.loads.shares[-1]).any(axis=1)
        return tuple(WatchedResource)[int(np.argmax(known))]

    @property
    def limit_name(self) -> str:
        """What a load crosses. The cluster's own balancer has a threshold, which isn't the limit on a node's page."""
        return tr("the balancer's threshold" if balances_itself(self.cluster) else "its limit")

    @property
    def nodes(self) -> tuple[NodeId, ...]:
        """The overloaded node, and then the target."""
        nodes: tuple[NodeId | None, ...] = ()
        if self.tip is not None:
            nodes = (self.tip.node, self.tip.target)
        elif self.move is not None:
            nodes = (self.move.task.source, self.move.task.target)
        elif self.highest is not None and self.highest.is_too_high:
            nodes = (self.highest.node,)
        return tuple(node for node in nodes if node is not None and node in self.cluster.nodes)

    def knows_load_of(self, node: NodeId, resource: WatchedResource | None = None) -> bool:
        """Return whether a node has a curve for a resource, or else for the story's own."""
        row = RESOURCE_ROW[resource or self.resource]
        return bool(np.isfinite(self.trace.loads.shares[:, row, node : node + 1]).any())


def story_of(cluster: Cluster, now_ns: int, trace: LoadTrace, log: TaskLog, tip: Tip | None) -> BalancingStory:
    """Return the story. `tip`: the waiting recommendation that is selected."""
    judged = _highest_load(cluster, _without_relieved_nodes(cluster, now_ns, trace, log), trace.limits)
    is_overloaded = judged is not None and judged.is_too_high
    highest = judged if is_overloaded else _highest_load(cluster, trace.loads.shares[-1], trace.limits)
    story = BalancingStory(cluster, now_ns, trace, highest, is_overloaded)
    if tip is not None:
        return replace(story, tip=tip)
    move = _recent_move(cluster, now_ns, trace, log)
    if move is not None and move.task.state.has_ended and _is_overtaken(story, move):
        return story
    return replace(story, move=move)


def _without_relieved_nodes(cluster: Cluster, now_ns: int, trace: LoadTrace, log: TaskLog) -> Column:
    """Return the judged loads, but the present one for a node whose average still counts a VM that has left."""
    shares: Column = trace.judged.shares[-1].copy()
    if not balances_itself(cluster):
        return shares  # The load watch starts a new average after a move.
    row = RESOURCE_ROW[WatchedResource.PROCESSORS]
    for task in log.ended_since(now_ns - MEAN_SECONDS * NANOSECONDS):
        if task.kind.is_migration and task.state is TaskState.SUCCEEDED and task.source < shares.shape[1]:
            shares[row, task.source] = min(shares[row, task.source], trace.loads.shares[-1, row, task.source])
    return shares


def _is_overtaken(story: BalancingStory, move: BalancedVm) -> bool:
    """A new overload is more urgent than a move whose effect has been seen."""
    age_seconds = in_seconds(story.now_ns - (move.task.ended_ns or 0))
    return story.is_judged and age_seconds > story.cluster.load_watch.window_seconds


def _highest_load(cluster: Cluster, shares: Column, limits: Column) -> NodeLoad | None:
    excess = shares - limits[:, np.newaxis]
    if np.isnan(excess).all():
        return None
    row, column = divmod(int(np.nanargmax(excess)), excess.shape[1])
    if column not in cluster.nodes:
        return None
    return NodeLoad(NodeId(column), tuple(WatchedResource)[row], float(shares[row, column]), float(limits[row]))


def _recent_move(cluster: Cluster, now_ns: int, trace: LoadTrace, log: TaskLog) -> BalancedVm | None:
    if not log.balancing_moves:
        return None
    event = log.balancing_moves[-1]
    is_by_cluster = event.code == MOVED_BY_CLUSTER
    news_seconds = EVERY_SECONDS if is_by_cluster else _WINDOWS_OF_NEWS * cluster.load_watch.window_seconds
    tasks = list(cluster.tasks.values())
    is_still_on = balances_itself(cluster) if is_by_cluster else cluster.load_watch.mode is not WatchMode.OFF
    if is_still_on and in_seconds(now_ns - event.time_ns) <= news_seconds:
        tasks += log.ended_since(event.time_ns)
    for task in tasks:
        if task.kind.is_migration and (task.vm, task.asked_ns) == (event.vm, event.time_ns):
            return BalancedVm(task, log.vm_name_of(task), is_by_cluster, trace.causes.get((task.vm, task.asked_ns)))
    return None
