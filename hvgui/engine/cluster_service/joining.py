"""Joining: a node that has booted, or can communicate again, becomes an active member or forms the cluster anew.

A node joins a running cluster if it can communicate with all active nodes. If no cluster runs, the waiting nodes form
it together as soon as they have quorum and the latest configuration. Until then they wait, and an event says for what.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import NodeState, ServiceState
from hvgui.cluster.rules.misconfigurations import lacks_domain
from hvgui.cluster.rules.network.connectivity import can_communicate
from hvgui.cluster.rules.quorum import QuorumStatus, knows_configuration, quorum_status_among
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.cluster_service import failback_timer, isolation, quarantine, storage_site_timer, votes
from hvgui.engine.cluster_service.heartbeats import alive_nodes
from hvgui.engine.state.agenda import AgendaEntry, Class, handles
from hvgui.engine.storage import coordinators
from hvgui.requests.nodes.membership import why_node_waits

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

REJOIN_SECONDS = 15.0
"""Estimated time from regaining communication to being a member: the service restarts and updates its database."""


class NodeDue(AgendaEntry, frozen=True, gc=False, tag="node"):
    """Time for a node that has started to join the cluster."""

    node: NodeId
    asked_ns: int

    def counts(self, world: World) -> bool:
        return world.booting_nodes.get(self.node) == self.asked_ns


def join_soon(world: World, node: NodeId) -> None:
    """Set the timer after which a node that has power tries to join."""
    world.booting_nodes[node] = world.now_ns
    world.agenda.add(world.now_ns + nanoseconds(REJOIN_SECONDS), Class.NODE, NodeDue(node, world.now_ns))


def update_joining_nodes(world: World, alive: list[NodeId], quorum: QuorumStatus) -> None:
    """Set the timers of the waiting nodes that can join now, and clear those of the ones that no longer can."""
    waiting = _waiting_nodes(world.cluster)
    if not waiting:
        return
    able = set(_able_to_join(world.cluster, waiting, alive, quorum))
    for node in waiting:
        if node not in able:
            world.booting_nodes.pop(node, None)
        elif node not in world.booting_nodes:
            join_soon(world, node)


def _waiting_nodes(cluster: Cluster) -> list[NodeId]:
    """Return the nodes outside the cluster whose Cluster service is trying to join."""
    outside = (node for node in cluster.nodes.values() if node.state is NodeState.ISOLATED and node.is_member)
    # A forecast on a followed cluster must not count on the return of a node that doesn't answer.
    answering = (node for node in outside if node.unanswered_since_ns is None)
    return [node.id for node in answering if node.service is not ServiceState.CRASHED]


def _able_to_join(cluster: Cluster, waiting: list[NodeId], alive: list[NodeId], quorum: QuorumStatus) -> list[NodeId]:
    """Return the waiting nodes that can join the running cluster, or form it if none runs."""
    in_domain = [node for node in waiting if not lacks_domain(cluster, cluster.nodes[node])]
    if not alive:
        return _able_to_form(cluster, in_domain)
    if not quorum.active:
        return []  # The running nodes are about to stop.
    return [node for node in in_domain if all(can_communicate(cluster, node, other) for other in quorum.active)]


def _able_to_form(cluster: Cluster, waiting: list[NodeId]) -> list[NodeId]:
    with_quorum = quorum_status_among(cluster, waiting, is_running=False).active
    # A node that is forced to start uses its own copy of the configuration.
    is_forced = any(node in cluster.quorum.forced for node in with_quorum)
    if is_forced or knows_configuration(cluster, with_quorum):
        return list(with_quorum)
    return []


@handles(NodeDue)
def try_to_join(world: World, entry: NodeDue) -> None:
    """Let a node join the cluster, or form it with others. Otherwise it waits."""
    node = world.cluster.nodes[entry.node]
    del world.booting_nodes[node.id]
    if not node.is_member:
        _stay_outside(world, node.id, f"{node.name} has started. It isn't a node of the cluster", Level.INFORMATION)
        return
    world.pending.connectivity_changed()
    if node.is_starting and not node.installation.cluster_service_automatic:
        text = f"{node.name} has started, but its Cluster service doesn't start automatically"
        _stay_outside(world, node.id, text, Level.WARNING)
    else:
        _join_or_wait(world, node.id)


def _stay_outside(world: World, node: NodeId, text: str, level: Level) -> None:
    """Finish the boot of a node whose Cluster service doesn't start. VMs that aren't clustered can start on it."""
    record = world.cluster.nodes[node]
    world.cluster.put(replace(record, state=NodeState.DOWN, service=ServiceState.STOPPED, is_unnoticed=False))
    world.log_event("node-on", text, level, node=node)
    world.pending.placement_changed()


def _join_or_wait(world: World, node: NodeId) -> None:
    cluster = world.cluster
    alive = alive_nodes(cluster)
    waiting = sorted({*_waiting_nodes(cluster), node})
    able = _able_to_join(cluster, waiting, alive, quorum_status_among(cluster, alive))
    if node not in able:
        cluster.put(replace(cluster.nodes[node], state=NodeState.ISOLATED, is_unnoticed=False))
        _log_waiting(world, node)
        world.pending.capacity_freed(node)  # for its VMs that aren't clustered
        return
    # Nodes that form the cluster do it at one instant, because none of them has quorum alone.
    joining = [node] if alive else sorted(able)
    for member in joining:
        _join(world, member)
    votes.reassign_votes(world)


def log_if_waiting(world: World, node: NodeId) -> None:
    """Report what a node with a newly started Cluster service is waiting for, unless it can join."""
    cluster = world.cluster
    alive = alive_nodes(cluster)
    if node not in _able_to_join(cluster, _waiting_nodes(cluster), alive, quorum_status_among(cluster, alive)):
        _log_waiting(world, node)


def _log_waiting(world: World, node: NodeId) -> None:
    world.log_event("node-waits", why_node_waits(world.cluster, node), Level.WARNING, node=node)


def _join(world: World, node: NodeId) -> None:
    """Make a node an active member. A quarantined one only joins to move its running VMs away."""
    world.booting_nodes.pop(node, None)
    is_quarantined = quarantine.applies(world.cluster, node)
    if is_quarantined and not quarantine.has_vms_to_drain(world.cluster, node):
        quarantine.refuse(world, node)
        return
    _mark_joined(world.cluster, node)
    if not is_quarantined:
        outcome = "has started" if world.cluster.is_standalone else "has joined the cluster"
        world.log_event("node-up", f"{world.cluster.nodes[node].name} {outcome}", node=node)
    isolation.end(world, node)
    if is_quarantined:
        quarantine.begin_drain(world, node)
    _offer_node(world, node)


def _mark_joined(cluster: Cluster, node: NodeId) -> None:
    record = replace(cluster.nodes[node], was_paused_for_stop=False)
    if record.resumes_paused:
        record = replace(record, state=NodeState.PAUSED)  # Its drained VMs can still fail back when it's resumed.
    else:
        record = replace(record, state=NodeState.UP, drained_vms=())
    cluster.put(replace(record, service=ServiceState.RUNNING, is_unnoticed=False, resumes_paused=False))


def _offer_node(world: World, node: NodeId) -> None:
    """Let everything that may have waited for a node try again."""
    world.pending.storage_changed(*world.cluster.luns)
    world.pending.capacity_freed(node)
    world.pending.placement_changed()
    failback_timer.check_failback_now(world)
    storage_site_timer.retry_waiting_vms(world)
    coordinators.spread_soon(world)
