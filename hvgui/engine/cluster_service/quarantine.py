"""Quarantine: from 2016 on, a node that the others have lost too often within an hour is kept out of the cluster.

As soon as it can communicate with them again, it live migrates its running VMs away, and then its Cluster service
stops. The service restarts automatically when the period is over, or when a user clears the quarantine.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.failover import HOUR_SECONDS, ends_by_itself
from hvgui.cluster.records.nodes import DrainState, Node, NodeState, ServiceState
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_clock, format_seconds, nanoseconds
from hvgui.engine.state.agenda import AgendaEntry, Class, handles
from hvgui.engine.state.in_progress import Drain, DrainKind

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class QuarantineDue(AgendaEntry, frozen=True, gc=False, tag="quarantine"):
    """Timer for the end of a quarantine. It is ignored if that quarantine has already ended."""

    node: NodeId
    until_ns: int

    def counts(self, world: World) -> bool:
        record = world.cluster.nodes.get(self.node)
        return record is not None and record.quarantined_until_ns == self.until_ns


def initialize(world: World) -> None:
    """Begin or continue the period of the nodes that are quarantined in a new world. Earlier losses don't count."""
    for node in list(world.cluster.nodes.values()):
        if node.quarantined_until_ns is not None:
            _start_period(world, node.id, passed_ns=max(0, -node.quarantined_until_ns))
        elif node.isolations_ns:
            world.cluster.put(replace(node, isolations_ns=()))


def count_loss(world: World, node: NodeId) -> None:
    """Count a loss of communication with a node, whether or not it is isolated. Too many losses quarantine the node."""
    cluster = world.cluster
    record = world.cluster.nodes[node]
    if not cluster.profile.failures.isolates:
        return
    hour_ago_ns = world.now_ns - nanoseconds(HOUR_SECONDS)
    losses = (*(loss_ns for loss_ns in record.isolations_ns if loss_ns > hour_ago_ns), world.now_ns)
    cluster.put(replace(record, isolations_ns=losses))
    threshold = cluster.resiliency.quarantine_threshold
    if threshold and len(losses) >= threshold and record.quarantined_until_ns is None and _can_spare_a_node(cluster):
        _begin(world, record, len(losses))


def _can_spare_a_node(cluster: Cluster) -> bool:
    """Return whether another node may be quarantined. Only a share of them is at one time, but always one."""
    quarantined = sum(node.quarantined_until_ns is not None for node in cluster.nodes.values())
    return quarantined < max(1, int(len(members(cluster)) * cluster.profile.failures.quarantined_share))


def _begin(world: World, node: Node, losses: int) -> None:
    until_ns = _start_period(world, node.id)
    how_long = "until its quarantine is cleared"
    if ends_by_itself(until_ns):
        how_long = f"for {format_seconds(world.cluster.resiliency.quarantine_seconds)}"
    text = f"Cluster node '{node.name}' has been quarantined because it failed {losses} times within an hour."
    world.log_event("node-quarantined", f"{text} It can't join {how_long}", Level.ERROR, node=node.id)


def _start_period(world: World, node: NodeId, passed_ns: int = 0) -> int:
    """Quarantine a node from now on, and return until when."""
    until_ns = world.now_ns + nanoseconds(world.cluster.resiliency.quarantine_seconds)
    if ends_by_itself(until_ns):
        until_ns = max(world.now_ns, until_ns - passed_ns)
    world.cluster.put(replace(world.cluster.nodes[node], quarantined_until_ns=until_ns, isolations_ns=()))
    world.agenda.add(until_ns, Class.NODE, QuarantineDue(node, until_ns))
    return until_ns


# When the node tries to join


def applies(cluster: Cluster, node: NodeId) -> bool:
    """Return whether quarantine keeps a node out of the cluster. It doesn't if no other node could host VMs."""
    is_quarantined = cluster.nodes[node].quarantined_until_ns is not None
    return is_quarantined and any(other.takes_vms for other in cluster.nodes.values() if other.id != node)


def has_vms_to_drain(cluster: Cluster, node: NodeId) -> bool:
    """Return whether clustered VMs are in the memory of a node."""
    vms = cluster.vms_owned_by(node)
    return any(vm.highly_available and vm.state.holds_memory for vm in vms)


def refuse(world: World, node: NodeId) -> None:
    """Stop the Cluster service of a quarantined node that tries to join and has no running VMs."""
    record = world.cluster.nodes[node]
    world.log_event("quarantined-node-tried", _refusal_text(record), Level.WARNING, node=node)
    stopped = replace(record, state=NodeState.DOWN, service=ServiceState.STOPPED)
    world.cluster.put(replace(stopped, is_unnoticed=False, isolated_since_ns=None))
    world.pending.capacity_freed(node)
    world.pending.connectivity_changed()
    world.pending.placement_changed()


def begin_drain(world: World, node: NodeId) -> None:
    """Pause a quarantined node that has joined. `automation.drain` moves its VMs, and then stops its service."""
    record = world.cluster.nodes[node]
    text = f"{_refusal_text(record)}. Its VMs move to other nodes"
    world.log_event("quarantined-node-tried", text, Level.WARNING, node=node)
    was_paused = record.state is NodeState.PAUSED
    world.cluster.put(replace(record, state=NodeState.PAUSED, drain=DrainState.IN_PROGRESS, resumes_paused=was_paused))
    world.drains[node] = Drain(DrainKind.QUARANTINE)
    world.pending.placement_changed()


def _refusal_text(node: Node) -> str:
    until_ns = node.quarantined_until_ns or 0
    until = f" until {format_clock(until_ns)}" if ends_by_itself(until_ns) else ""
    return f"Cluster node '{node.name}' can't join the cluster because it is quarantined{until}"


# The end


@handles(QuarantineDue)
def expire(world: World, entry: QuarantineDue) -> None:
    """End a quarantine whose period is over."""
    end(world, entry.node, f"The quarantine of {world.cluster.nodes[entry.node].name} is over")


def end(world: World, node: NodeId, text: str) -> None:
    """Let a quarantined node join the cluster again, and log `text`."""
    record = replace(world.cluster.nodes[node], quarantined_until_ns=None)
    if record.state is NodeState.DOWN and record.service is ServiceState.STOPPED and record.is_member:
        record = replace(record, state=NodeState.ISOLATED, service=ServiceState.RUNNING)
    world.cluster.put(record)
    world.log_event("quarantine-ended", text, node=node)
    world.pending.connectivity_changed()
