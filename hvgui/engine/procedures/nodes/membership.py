"""Stops and starts the Cluster service of nodes, evicts nodes, and adds them to the cluster."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import NodeState, ServiceState
from hvgui.cluster.rules.network import connectivity
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.cluster_service import heartbeats, joining, lost_vms, membership, offline_vms, votes
from hvgui.engine.procedures.nodes.pause_and_drain import drain
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.in_progress import DrainKind
from hvgui.requests.nodes.membership import AddNode, EvictNode, StartClusterService, StopClusterService
lazy from hvgui.requests.nodes.drain_before_stop import pauses_before_stop

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def stop_requested(world: World, node: NodeId) -> None:
    """Begin to stop a Cluster service. VMs move to other nodes first, unless the node is isolated."""
    if world.cluster.nodes[node].state is NodeState.ISOLATED:
        stop_cleanly(world, node)
    else:
        drain(world, node, DrainKind.STOP_SERVICE)


def stop_cleanly(world: World, node: NodeId, level: Level = Level.WARNING) -> None:
    """Stop the Cluster service in an orderly way, so that the other nodes know at once."""
    cluster = world.cluster
    record = cluster.nodes[node]
    was_active = connectivity.is_alive(cluster, node)
    world.booting_nodes.pop(node, None)
    paused = record.resumes_paused
    votes.hand_over_votes(world, node)
    membership.stop_service(world, node, NodeState.DOWN)
    cluster.put(replace(cluster.nodes[node], resumes_paused=paused))
    service = "Hyper-V" if cluster.is_standalone else "The Cluster service"
    world.log_event("service-stopped", f"{service} on {record.name} was stopped", level, node=node)
    _finish_leaving(world, node, was_active=was_active)


def switch_off(world: World, node: NodeId, level: Level = Level.WARNING, *, resumes_paused: bool = False) -> None:
    """Shut down a node in an orderly way."""
    stop_cleanly(world, node, level)
    record = world.cluster.nodes[node]
    world.cluster.put(replace(record, service=ServiceState.RUNNING, resumes_paused=resumes_paused))
    lost_vms.abort_tasks(world, node)
    lost_vms.lose_vms(world, node)


def _finish_leaving(world: World, node: NodeId, *, was_active: bool) -> None:
    if was_active:
        membership.hand_over_storage(world, node)
        offline_vms.move_from(world, node)
        votes.reassign_votes(world)
    world.pending.connectivity_changed()
    world.pending.placement_changed()


def start_service(world: World, node: NodeId) -> None:
    """Start the Cluster service, which then looks for the other nodes."""
    record = replace(world.cluster.nodes[node], state=NodeState.ISOLATED, service=ServiceState.RUNNING)
    world.cluster.put(record)
    world.hung_nodes.pop(node, None)
    world.log_event("service-started", f"The Cluster service on {record.name} was started", node=node)
    joining.log_if_waiting(world, node)
    world.pending.connectivity_changed()


def evict(world: World, node: NodeId) -> None:
    """Evict a node. Its server keeps running."""
    cluster = world.cluster
    count_power_saved(world, node)
    record = cluster.nodes[node]
    had_power = record.has_power
    was_active = connectivity.is_alive(cluster, node)
    world.booting_nodes.pop(node, None)
    world.log_event("node-evicted", f"{record.name} was evicted from {cluster.name}", Level.WARNING, node=node)
    if had_power:
        votes.hand_over_votes(world, node)
        membership.stop_service(world, node, NodeState.DOWN)
    evicted = replace(cluster.nodes[node], is_member=False, is_unnoticed=False)
    cluster.put(replace(evicted, resumes_paused=False, was_paused_for_stop=False))
    heartbeats.end_silence(world, node)
    _finish_leaving(world, node, was_active=was_active or not had_power)


def add(world: World, node: NodeId) -> None:
    """Add a server to the cluster as a node."""
    record = world.cluster.nodes[node]
    world.cluster.put(replace(record, is_member=True, has_vote=record.may_vote))
    if world.cluster.pool.exists and node not in world.cluster.pool.nodes:
        world.bringing_drives[node] = None
    world.log_event("node-added", f"{world.cluster.nodes[node].name} was added to {world.cluster.name}", node=node)
    start_service(world, node)


def note_pause_for_stop(world: World, node: NodeId) -> None:
    """Note whether a script pauses the real node before it stops it, so that a later one can resume it."""
    if pauses_before_stop(world.cluster, node):
        world.cluster.put(replace(world.cluster.nodes[node], was_paused_for_stop=True))


@handles(StopClusterService)
def _stop_cluster_service(world: World, request: StopClusterService) -> None:
    note_pause_for_stop(world, request.node)
    stop_requested(world, request.node)


handles(StartClusterService)(lambda world, request: start_service(world, request.node))
handles(EvictNode)(lambda world, request: evict(world, request.node))
handles(AddNode)(lambda world, request: add(world, request.node))


def count_power_saved(world: World, node: NodeId) -> None:
    """Clear a node's power optimization flag, and record how long it was off."""
    cluster = world.cluster
    record = cluster.nodes[node]
    if record.saving_since_ns is not None:
        cluster.put(replace(record, saving_since_ns=None))
        cluster.put(replace(cluster.power, saved_ns=cluster.power.saved_ns + world.now_ns - record.saving_since_ns))


def keep_powered_on(world: World, node: NodeId) -> None:
    """Keep a manually started node on until the next power optimization window."""
    cluster = world.cluster
    if cluster.nodes[node].saves_power and node not in cluster.power.kept_on:
        kept = tuple(sorted((*cluster.power.kept_on, node)))
        cluster.put(replace(cluster.power, kept_on=kept, changed_ns=world.now_ns))
