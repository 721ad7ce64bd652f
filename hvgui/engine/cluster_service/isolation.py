"""Isolated nodes: from 2016 on a node that the others no longer hear keeps its VMs for a while (compute resiliency).

=====================================  ============================================================================
What an isolated node is               What its clustered VMs do meanwhile
=====================================  ============================================================================
cut off, or without its Cluster        on an SMB 3 share they run on, unmonitored; otherwise they pause, because only
service, which has crashed             members of the cluster reach a Cluster Shared Volume
without power                          they are lost, but the others can't know that: no node starts them yet
=====================================  ============================================================================

If a node returns in time, its VMs continue as they were. Otherwise they start on other nodes, and any that the isolated
node still has are turned off at that moment, so that no VM runs twice.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster import hearing
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId
from hvgui.cluster.membership import standing
from hvgui.cluster.nodes import DrainState, NodeState, ServiceState
from hvgui.cluster.resiliency import ResiliencyLevel, isolation_end_ns, isolation_seconds, stays_until_ns
from hvgui.cluster.storage_access import is_unmonitored
from hvgui.cluster.tasks import TaskState
from hvgui.cluster.units import format_seconds, in_seconds
from hvgui.engine.cluster_service import failover, losses
from hvgui.engine.state.agenda import AgendaEntry, Class
from hvgui.engine.state.handlers import handles
from hvgui.engine.state.under_way import DrainKind
from hvgui.requests.storage_names import vm_names

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class IsolationDue(AgendaEntry, frozen=True, gc=False, tag="isolation"):
    """Time when VMs have been on an isolated node for as long as allowed. It only counts for the same isolation."""

    node: NodeId
    since_ns: int

    def counts(self, world: World) -> bool:
        record = world.cluster.nodes.get(self.node)
        return record is not None and record.isolated_since_ns == self.since_ns


def applies(cluster: Cluster, node: NodeId, *, cause_is_known: bool) -> bool:
    """Return whether the node becomes isolated, rather than down, when the others lose communication with it.

    A node without clustered VMs is considered down, because there is nothing to wait for.
    """
    is_isolated = cause_is_known or cluster.resiliency.level is ResiliencyLevel.ALWAYS
    return is_isolated and any(_periods(cluster, node))


def _periods(cluster: Cluster, node: NodeId) -> list[float]:
    """How long the clustered VMs of a node may stay with it while it is isolated, the shortest first. 0: not at all."""
    vms = (cluster.vms[vm] for vm in cluster.vms_on(node))
    own = {vm.resiliency_seconds for vm in vms if vm.highly_available}
    return sorted({isolation_seconds(cluster.profile, cluster.resiliency, one, cause_is_known=True) for one in own})


def resumes_paused(world: World, node: NodeId) -> bool:
    """Return whether a node that leaves the cluster is paused when it joins again. One that the cluster itself has
    paused, to stop its service or to save power, isn't."""
    record, drain = world.cluster.nodes[node], world.drains.get(node)
    is_by_cluster = drain is not None and drain.kind is not DrainKind.PAUSE
    return record.resumes_paused or (record.state is NodeState.PAUSED and not is_by_cluster)


def begin(world: World, node: NodeId) -> None:
    """Isolate a node that the others have lost communication with. Its VMs stay on it."""
    cluster, record = world.cluster, world.cluster.nodes[node]
    is_alive = hearing.is_alive(cluster, node)
    if is_alive:
        paused = resumes_paused(world, node)
        record = replace(record, state=NodeState.ISOLATED, service=ServiceState.RUNNING, drain=DrainState.NONE)
        record = replace(record, resumes_paused=paused)
        world.hung.pop(node, None)
        world.drains.pop(node, None)
    text = f"Cluster node '{record.name}' has entered the isolated state"
    world.tell("node-isolated", text, Level.WARNING, node=node)
    cluster.put(replace(record, isolated_since_ns=world.now_ns))
    _plan(world, node, world.now_ns)
    if is_alive:
        _break_off(world, node)
        world.layout = None
        world.suspects.update(dict.fromkeys(cluster.vms_on(node)))
        if any(is_unmonitored(cluster, cluster.vms[vm]) for vm in cluster.vms_on(node)):
            text = f"VMs on {record.name} keep running, but the cluster can't monitor them"
            world.tell("vms-unmonitored", text, Level.WARNING, node=node)


def settle_in(world: World) -> None:
    """Restart the isolations in the cluster's record when a world is created."""
    for node in list(world.cluster.nodes.values()):
        if node.isolated_since_ns is not None:
            world.cluster.put(replace(node, isolated_since_ns=world.now_ns))
            _plan(world, node.id, world.now_ns)


def look_again(world: World) -> None:
    """Apply changed periods to nodes that are already isolated."""
    for node in world.cluster.nodes.values():
        if node.isolated_since_ns is not None:
            world.agenda.add(world.now_ns, Class.NODE, IsolationDue(node.id, node.isolated_since_ns))


def _plan(world: World, node: NodeId, from_ns: int) -> None:
    """Schedule the next moment at which VMs of an isolated node may start elsewhere."""
    since_ns = world.cluster.nodes[node].isolated_since_ns or 0
    later = [one for one in _ends(world.cluster, node, since_ns) if one >= from_ns]
    if later:
        world.agenda.add(later[0], Class.NODE, IsolationDue(node, since_ns))


def _ends(cluster: Cluster, node: NodeId, since_ns: int) -> list[int]:
    """The moments at which the periods of its VMs are over, the earliest first."""
    return [isolation_end_ns(cluster.profile, since_ns, seconds) for seconds in _periods(cluster, node)]


def _break_off(world: World, node: NodeId) -> None:
    """Fail all tasks between an isolated node and other nodes.

    Tasks on the node alone continue, and fail only if they need a disk.
    """
    for task in sorted(task.id for task in world.cluster.tasks_on(node)):
        procedure = world.procedures.get(task)
        if procedure is None or procedure.source == procedure.target:
            continue
        vm = world.cluster.vms[procedure.vm]
        if not vm.highly_available or (vm.owner == node == procedure.target):
            continue
        if world.cluster.tasks[task].state is TaskState.QUEUED:
            continue
        way = getattr(procedure, "network", None)
        if way is not None:
            procedure.link_lost(world, (node, way))
        if task in world.procedures:
            world.procedures[task].node_lost(world, node)


@handles(IsolationDue)
def due(world: World, entry: IsolationDue) -> None:
    """Start VMs on other nodes because their isolation period is over."""
    cluster, node = world.cluster, entry.node
    over = [vm for vm in cluster.vms_on(node) if (stays_until_ns(cluster, cluster.vms[vm]) or 0) <= world.now_ns]
    unmonitored = [vm for vm in over if is_unmonitored(cluster, cluster.vms[vm])]
    if world.now_ns >= max(_ends(cluster, node, entry.since_ns), default=0):
        cluster.put(replace(cluster.nodes[node], isolated_since_ns=None))
        lasted = format_seconds(in_seconds(world.now_ns - entry.since_ns))
        then = "so its VMs start on other nodes if these can host them"
        if not standing(cluster).active:
            then = "and its VMs can't start on other nodes because the cluster has no quorum"
        world.tell(
            "isolation-over",
            f"{cluster.nodes[node].name} has been isolated for {lasted}, {then}",
            Level.ERROR,
            node=node,
        )
        losses.break_off(world, node, clustered_only=True)
        losses.lose_vms(world, node, clustered_only=True)
        failover.move_resting(world, node)
    else:
        losses.lose_vms(world, node, clustered_only=True, among=over)
        _plan(world, node, world.now_ns + 1)
    if unmonitored and standing(cluster).active:
        names = vm_names(cluster, unmonitored)
        text = f"{names} ran unmonitored on {cluster.nodes[node].name} and will start on another node"
        world.tell("unmonitored-moved", text, Level.WARNING, node=node)
    world.unplaced = True


def end(world: World, node: NodeId) -> None:
    """End the isolation of a node that has rejoined. Its VMs continue where they were."""
    record = world.cluster.nodes[node]
    if record.isolated_since_ns is None:
        return
    world.cluster.put(replace(record, isolated_since_ns=None))
    text = f"Cluster node '{record.name}' has exited the isolated state"
    world.tell("isolation-ended", text, node=node)
    there = [world.cluster.vms[vm] for vm in world.cluster.vms_on(node)]
    if any(vm.is_running and vm.highly_available for vm in there):
        # Those on Cluster Shared Volumes are still paused at this moment.
        world.tell("vms-monitored", f"The cluster monitors the VMs on {record.name} again", node=node)
