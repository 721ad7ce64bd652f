"""Membership: removes the nodes that the cluster has lost, and stops those that are left without quorum.

=====================================  ============================================================================
What happens                           What follows, once `heartbeats` has detected it
=====================================  ============================================================================
a node fails                           it is removed (event 1135), and its storage and VMs go to the others
a side without quorum is cut off       its Cluster services stop (1177), and its clustered VMs with them. The others
                                       remove it at the same instant, so no VM is restarted while it still runs
no side has quorum                     all Cluster services stop
(from 2016 on) others have quorum      the node is removed, but keeps its VMs for a time; see `isolation`
too many heartbeats in a row get lost  the node is removed although it works, and soon joins again
a Cluster service crashes              the same, without any delay; see `procedures.nodes.failures`
=====================================  ============================================================================

A node that has power but is outside the cluster is in `NodeState.ISOLATED` on every release, and tries `joining`.
"""

from collections.abc import Collection
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import EventDetails, EventReason, Level
from hvgui.cluster.records.nodes import DrainState, NodeState, ServiceState
from hvgui.cluster.records.storage import Lun
from hvgui.cluster.rules.network import connectivity
from hvgui.cluster.rules.quorum import quorum_status, quorum_status_among
from hvgui.cluster.rules.storage.storage_access import reaches_lun
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.cluster_service import heartbeats, isolation, joining, lost_vms, offline_vms, quarantine, votes
from hvgui.engine.cluster_service.heartbeats import HeartbeatsLost, SilenceDue, alive_nodes
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.event_details import about_luns

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def initialize(world: World) -> None:
    """Begin a simulation: no heartbeats are missed, and the running nodes have quorum or were forced to start."""
    cluster = world.cluster
    for node in list(cluster.nodes.values()):
        # The record may come from the middle of another simulation, without the timers that would end these states.
        if node.is_unnoticed or node.silent_since_ns is not None or node.service is ServiceState.CRASHED:
            service = ServiceState.RUNNING if node.service is ServiceState.CRASHED else node.service
            cluster.put(replace(node, is_unnoticed=False, silent_since_ns=None, service=service))
        if node.state is NodeState.JOINING:
            joining.join_soon(world, node.id)
    isolation.initialize(world)
    quarantine.initialize(world)
    votes.reassign_votes(world)
    alive = alive_nodes(cluster)
    if alive and not quorum_status(cluster).active:
        cluster.put(replace(cluster.quorum, forced=tuple(alive)))
    reevaluate(world)


def reevaluate(world: World) -> None:
    """Find out who reaches whom after a node, link or vote has changed, and set the timers for what follows."""
    alive = alive_nodes(world.cluster)
    quorum = quorum_status_among(world.cluster, alive)
    heartbeats.update_silent_nodes(world, alive, quorum)
    votes.check_witness(world, quorum)
    heartbeats.update_lossy_nodes(world, quorum)
    joining.update_joining_nodes(world, alive, quorum)


@handles(SilenceDue)
def remove_silent_nodes(world: World, entry: SilenceDue) -> None:
    """Remove the nodes that have missed too many heartbeats."""
    cluster = world.cluster
    lost = [node for node, since_ns in sorted(world.silent_nodes.items()) if since_ns == entry.since_ns]
    for node in lost:
        heartbeats.end_silence(world, node)
    if quorum_status(cluster).by_tie:
        votes.reassign_votes(world)  # Once the other half is gone, nothing would show that this half has won.
    isolated = _nodes_to_isolate(cluster, lost)
    # The side without quorum stops first. Only then may the others take over what it had.
    for node in lost:
        if connectivity.is_alive(cluster, node) and node not in isolated:
            _stop_without_quorum(world, node)
    active = quorum_status(cluster).active
    for node in lost:
        if cluster.nodes[node].is_unnoticed:
            cluster.put(replace(cluster.nodes[node], is_unnoticed=False))
        _remove(world, node, active, isolates=node in isolated)
    _finish_removal(world)


def _nodes_to_isolate(cluster: Cluster, lost: list[NodeId]) -> list[NodeId]:
    """Return the lost nodes that keep their VMs for a time. Only a cluster that still has quorum isolates any."""
    active = quorum_status(cluster).active
    if not active:
        return []
    return [node for node in lost if isolation.applies(cluster, node, cause_is_known=_is_heard(cluster, node, active))]


def _is_heard(cluster: Cluster, node: NodeId, active: Collection[NodeId]) -> bool:
    """Return whether some active nodes still receive the heartbeats of a lost node, and so know that it runs."""
    is_alive = connectivity.is_alive(cluster, node)
    return is_alive and any(connectivity.can_communicate(cluster, node, other) for other in active)


@handles(HeartbeatsLost)
def remove_lossy_node(world: World, entry: HeartbeatsLost) -> None:
    """Remove a node that has lost too many heartbeats in a row. It joins again later."""
    cluster, node = world.cluster, entry.node
    del world.lossy_nodes[node]
    alive = alive_nodes(cluster)
    if node not in alive or len(alive) == 1:
        return
    threshold = cluster.heartbeat.threshold(heartbeats.distance_for_losses(cluster, node))
    text = f"{threshold} consecutive heartbeats of {cluster.nodes[node].name} were lost"
    world.log_event("heartbeats-lost", text, Level.WARNING, node=node)
    remove_running_node(world, node, cause_is_known=False)


def remove_running_node(world: World, node: NodeId, *, cause_is_known: bool) -> None:
    """Remove a node that still has power, at once. It is isolated, or its clustered VMs stop."""
    isolates = isolation.applies(world.cluster, node, cause_is_known=cause_is_known)
    if not isolates:
        stop_service(world, node, NodeState.ISOLATED)
    others = [other for other in quorum_status(world.cluster).active if other != node]
    _remove(world, node, others, isolates=isolates)
    _finish_removal(world)


def _remove(world: World, node: NodeId, active: Collection[NodeId], *, isolates: bool) -> None:
    """Let the `active` nodes go on without a node. They get its storage now, and its VMs unless it's isolated."""
    if active:
        name = world.cluster.nodes[node].name
        text = f"Cluster node '{name}' was removed from the active failover cluster membership"
        world.log_event("node-removed", text, Level.ERROR, node=node)
    if isolates:
        isolation.begin(world, node)
    if active:
        quarantine.count_loss(world, node)
    hand_over_storage(world, node)
    if not isolates:
        offline_vms.move_from(world, node)


def _finish_removal(world: World) -> None:
    """Adjust the votes to the remaining nodes, and let `failover` place the VMs that it had to leave alone so far."""
    votes.reassign_votes(world)
    world.pending.connectivity_changed()
    world.pending.placement_changed()


def _stop_without_quorum(world: World, node: NodeId) -> None:
    cluster = world.cluster
    if quorum_status(cluster).active:
        reason = None
        why = "it has lost communication with the other nodes, which have quorum"
    else:
        reason = EventReason.NO_QUORUM_ANYWHERE
        why = f"quorum was lost ({quorum_status_among(cluster, alive_nodes(cluster)).tally})"
    text = f"The Cluster service on {cluster.nodes[node].name} is shutting down because {why}"
    world.log_event("quorum-lost", text, Level.ERROR, node=node, details=EventDetails(reason=reason))
    stop_service(world, node, NodeState.ISOLATED)


def stop_service(world: World, node: NodeId, state: NodeState) -> None:
    """Stop the Cluster service of a node and its clustered VMs. Other VMs keep running on it.

    With `NodeState.DOWN` it stays stopped. With `NodeState.ISOLATED` it restarts at once, and tries to join.
    """
    record = world.cluster.nodes[node]
    service = ServiceState.STOPPED if state is NodeState.DOWN else ServiceState.RUNNING
    paused = isolation.resumes_paused(world, node)
    world.cluster.put(replace(record, state=state, service=service, resumes_paused=paused, drain=DrainState.NONE))
    heartbeats.end_silence(world, node)
    world.hung_nodes.pop(node, None)
    world.drains.pop(node, None)
    lost_vms.abort_tasks(world, node, clustered_only=True)
    lost_vms.lose_vms(world, node, clustered_only=True)


def hand_over_storage(world: World, node: NodeId) -> None:
    """Give the storage of a removed node to others.

    Only LUNs that nothing uses move here. A VM's LUNs move with it, and `storage.coordinators` moves the volumes.
    """
    cluster = world.cluster
    active = quorum_status(cluster).active
    under_volumes = {volume.lun for volume in cluster.volumes.values()}
    for lun in list(cluster.luns.values()):
        world.pending.storage_changed(lun.id)
        if lun.owner == node and lun.id not in under_volumes and not cluster.vms_on_lun(lun.id):
            _move_unused_lun(world, lun, active)


def _move_unused_lun(world: World, lun: Lun, active: Collection[NodeId]) -> None:
    """Give a LUN to the node that owns the fewest, among those that can access it."""
    cluster = world.cluster
    able = [node for node in active if connectivity.is_alive(cluster, node) and reaches_lun(cluster, node, lun)]
    if able:
        owners = [other.owner for other in cluster.luns.values()]
        owner = min(able, key=lambda node: (owners.count(node), node))
        cluster.put(replace(lun, owner=owner, moving_to=None))
        world.log_event(
            "lun-moved",
            f"{cluster.nodes[owner].name} is the new owner of {lun.name}",
            node=owner,
            details=about_luns(cluster, lun.id),
        )
