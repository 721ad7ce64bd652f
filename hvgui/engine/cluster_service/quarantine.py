"""Quarantine: a node that the others have lost too often within an hour is kept out of the cluster for a while.

As soon as it can communicate with the others again, it live migrates its running VMs away, and then its Cluster service
stops. The service restarts automatically when the period is over, or when a user clears the quarantine.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId
from hvgui.cluster.membership import members
from hvgui.cluster.nodes import DrainState, NodeState, ServiceState
from hvgui.cluster.resiliency import HOUR_SECONDS, ends_by_itself
from hvgui.cluster.units import format_clock, format_seconds, nanoseconds
from hvgui.engine.state.agenda import AgendaEntry, Class
from hvgui.engine.state.handlers import handles
from hvgui.engine.state.under_way import Drain, DrainKind
from hvgui.requests.resiliency import ClearQuarantine

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class QuarantineDue(AgendaEntry, frozen=True, gc=False, tag="quarantine"):
    """Time when a quarantine ends. It only counts for the same quarantine."""

    node: NodeId
    until_ns: int

    def counts(self, world: World) -> bool:
        record = world.cluster.nodes.get(self.node)
        return record is not None and record.quarantined_until_ns == self.until_ns


def settle_in(world: World) -> None:
    """Restart the quarantines in the cluster's record when a world is created. Earlier failures don't count."""
    until_ns = world.now_ns + nanoseconds(world.cluster.resiliency.quarantine_seconds)
    for node in list(world.cluster.nodes.values()):
        if node.quarantined_until_ns is not None:
            world.cluster.put(replace(node, quarantined_until_ns=until_ns, isolations_ns=()))
            world.agenda.add(until_ns, Class.NODE, QuarantineDue(node.id, until_ns))
        elif node.isolations_ns:
            world.cluster.put(replace(node, isolations_ns=()))


def count(world: World, node: NodeId) -> None:
    """Count a loss of communication with a node, isolated or not. Too many of them put it in quarantine."""
    cluster, settings, record = world.cluster, world.cluster.resiliency, world.cluster.nodes[node]
    if not cluster.profile.failures.isolates:
        return
    since_ns = world.now_ns - nanoseconds(HOUR_SECONDS)
    losses = (*(moment for moment in record.isolations_ns if moment > since_ns), world.now_ns)
    cluster.put(replace(record, isolations_ns=losses))
    quarantined = sum(one.quarantined_until_ns is not None for one in cluster.nodes.values())
    is_enough = settings.quarantine_threshold and len(losses) >= settings.quarantine_threshold
    if not is_enough or record.quarantined_until_ns is not None:
        return
    if quarantined >= max(1, int(len(members(cluster)) * cluster.profile.failures.quarantined_share)):
        return
    until_ns = world.now_ns + nanoseconds(settings.quarantine_seconds)
    world.agenda.add(until_ns, Class.NODE, QuarantineDue(node, until_ns))
    text = f"Cluster node '{record.name}' has been quarantined because it failed {len(losses)} times within an hour"
    lasts = f"for {format_seconds(settings.quarantine_seconds)}"
    text = f"{text}. It can't join {lasts if ends_by_itself(until_ns) else 'until its quarantine is cleared'}"
    world.tell("node-quarantined", text, Level.ERROR, node=node)
    cluster.put(replace(record, quarantined_until_ns=until_ns, isolations_ns=()))


def applies(cluster: Cluster, node: NodeId) -> bool:
    """Return whether quarantine keeps a node out of the cluster. Where no other node could host VMs, it doesn't."""
    is_quarantined = cluster.nodes[node].quarantined_until_ns is not None
    return is_quarantined and any(one.takes_vms for one in cluster.nodes.values() if one.id != node)


def has_vms_to_give_away(cluster: Cluster, node: NodeId) -> bool:
    """Return whether clustered VMs are in the memory of a node."""
    vms = (cluster.vms[vm] for vm in cluster.vms_on(node))
    return any(vm.highly_available and vm.state.holds_memory for vm in vms)


def turn_away(world: World, node: NodeId) -> None:
    """Stop the Cluster service of a quarantined node that tries to join and has no running VMs."""
    _tell_tried(world, node, "")
    record = replace(world.cluster.nodes[node], state=NodeState.DOWN, service=ServiceState.STOPPED)
    world.cluster.put(replace(record, is_unnoticed=False, isolated_since_ns=None))
    world.freed[node] = None
    world.regroup = world.unplaced = True


def give_away(world: World, node: NodeId) -> None:
    """Let a quarantined node that communicates again join for as long as its VMs need to leave it."""
    _tell_tried(world, node, ". Its VMs move to other nodes")
    record = world.cluster.nodes[node]
    was_paused = record.state is NodeState.PAUSED
    leaves = replace(record, state=NodeState.PAUSED, drain=DrainState.IN_PROGRESS, resumes_paused=was_paused)
    world.cluster.put(leaves)
    world.drains[node] = Drain(DrainKind.QUARANTINE)
    world.unplaced = True


def _tell_tried(world: World, node: NodeId, then: str) -> None:
    record = world.cluster.nodes[node]
    until_ns = record.quarantined_until_ns or 0
    until = f" until {format_clock(until_ns)}" if ends_by_itself(until_ns) else ""
    text = f"Cluster node '{record.name}' can't join the cluster because it is quarantined{until}{then}"
    world.tell("quarantined-node-tried", text, Level.WARNING, node=node)


@handles(QuarantineDue)
def due(world: World, entry: QuarantineDue) -> None:
    """End a quarantine, so that the node may join again."""
    _release(world, entry.node, f"The quarantine of {world.cluster.nodes[entry.node].name} is over")


@handles(ClearQuarantine)
def _clear(world: World, request: ClearQuarantine) -> None:
    _release(world, request.node, f"The quarantine of {world.cluster.nodes[request.node].name} was cleared")


def _release(world: World, node: NodeId, text: str) -> None:
    record = replace(world.cluster.nodes[node], quarantined_until_ns=None)
    if record.state is NodeState.DOWN and record.service is ServiceState.STOPPED and record.is_member:
        record = replace(record, state=NodeState.ISOLATED, service=ServiceState.RUNNING)
    world.cluster.put(record)
    world.tell("quarantine-ended", text, node=node)
    world.regroup = True
