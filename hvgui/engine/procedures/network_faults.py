"""Faults that take nodes out of each other's hearing, and settings of the quorum: what each does at once. What follows
from who hears whom then is worked out by `membership`."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import NetworkId, NodeId
from hvgui.cluster.labels import label
from hvgui.cluster.networks import Network
from hvgui.cluster.nodes import NodeState, ServiceState
from hvgui.cluster.quorum import QuorumSettings
from hvgui.cluster.storage import LunUse
from hvgui.cluster.units import nanoseconds
from hvgui.engine.cluster_service.membership import REJOIN_SECONDS, NodeDue, tell_witness_failed
from hvgui.engine.cluster_service.votes import settle_votes
from hvgui.engine.state.agenda import Class
from hvgui.engine.state.handlers import handles
from hvgui.requests.network_faults import (
    FailWitnessShare,
    HealNetwork,
    PartitionNetwork,
    RestoreWitnessShare,
    SetHeartbeatLoss,
    is_in_cloud,
    network_name,
    networks_meant,
)
from hvgui.requests.quorum import ForceQuorum, SetHeartbeat, SetNodeVote, SetQuorum

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

Groups = tuple[tuple[NodeId, ...], ...]


def partition(world: World, network: NetworkId | None, groups: Groups) -> None:
    """Split a network into groups of nodes. Migrations between the groups fail."""
    for one in networks_meant(world.cluster, network):
        _set_network(world, replace(one, partition=groups))
    names = [", ".join(world.cluster.nodes[node].name for node in group) for group in groups]
    named = {node for group in groups for node in group}
    rest = [node.name for node in world.cluster.nodes.values() if node.id not in named]
    if rest:
        names.append(", ".join(rest) if len(groups) > 1 or len(rest) <= len(named) else "the others")
    where = network_name(world.cluster, network)
    verb = "are" if network is None else "is"
    text = f"{where[0].upper()}{where[1:]} {verb} partitioned: {' | '.join(names)}"
    world.tell("network-partitioned", text, Level.ERROR)
    for task in sorted(world.procedures):
        procedure = world.procedures.get(task)
        way: NetworkId | None = getattr(procedure, "network", None)
        if procedure is None or way is None:
            continue
        if world.cluster.networks[way].separates(procedure.source, procedure.target):
            procedure.link_lost(world, (procedure.target, way))


def heal(world: World, network: NetworkId | None) -> None:
    """End the partition of a network."""
    for one in networks_meant(world.cluster, network):
        _set_network(world, replace(one, partition=()))
    world.tell("network-healed", f"The partition of {network_name(world.cluster, network)} has ended")
    world.freed.update(dict.fromkeys(world.cluster.nodes))


def _set_network(world: World, network: Network) -> None:
    world.cluster.put(network)
    world.regroup = True
    world.layout = None
    # The path to a coordinator may have been lost or restored.
    world.storage_changed.update(dict.fromkeys(volume.lun for volume in world.cluster.volumes.values()))


def set_heartbeat_loss(world: World, network: NetworkId, node: NodeId | None, share: float) -> None:
    """Set the share of heartbeats that are lost, on a network or on one link."""
    cluster = world.cluster
    where = cluster.networks[network].name
    if node is None:
        cluster.put(replace(cluster.networks[network], heartbeat_loss=share))
    else:
        cluster.put(replace(cluster.links[(node, network)], heartbeat_loss=share))
        where = f"the link from {cluster.nodes[node].name} to {where}"
    world.regroup = True
    level = Level.WARNING if share else Level.INFORMATION
    world.tell("heartbeat-loss", f"{share:.0%} of heartbeats on {where} are lost", level, node=node)


def set_share(world: World, *, up: bool) -> None:
    """Fail or restore the server of the file share witness."""
    world.cluster.put(replace(world.cluster.quorum, share_up=up))
    world.regroup = True
    if up:
        name = "The cloud witness" if is_in_cloud(world.cluster) else "The file share witness"
        world.tell("witness-restored", f"{name} is available")
        return
    tell_witness_failed(world)


def set_quorum(world: World, settings: QuorumSettings) -> None:
    """Change the quorum model and the use of the disks that are or were the witness."""
    cluster = world.cluster
    for lun in list(cluster.luns.values()):
        if lun.use is LunUse.WITNESS and lun.id != settings.witness_lun:
            cluster.put(replace(lun, use=LunUse.AVAILABLE))
        elif lun.id == settings.witness_lun and lun.use is not LunUse.WITNESS:
            owner = lun.owner if lun.owner is not None else min(cluster.nodes)
            cluster.put(replace(lun, use=LunUse.WITNESS, owner=owner))
    cluster.put(settings)
    settle_votes(world)
    world.regroup = True
    name = label(settings.model) if settings.model is not None else "the recommended one"
    world.tell("quorum-set", f"The quorum model of {cluster.name} was changed to {name}")


def force_quorum(world: World, node: NodeId) -> None:
    """Force a node to start the cluster, regardless of votes."""
    cluster = world.cluster
    cluster.put(replace(cluster.quorum, forced=(node,)))
    record = replace(cluster.nodes[node], state=NodeState.ISOLATED, service=ServiceState.RUNNING)
    cluster.put(record)
    world.hung.pop(node, None)
    world.joining[node] = world.now_ns
    world.agenda.add(world.now_ns + nanoseconds(REJOIN_SECONDS), Class.NODE, NodeDue(node, world.now_ns))
    world.regroup = True
    world.tell("quorum-forced", f"{record.name} was forced to start without quorum", Level.WARNING, node=node)


handles(PartitionNetwork)(lambda world, one: partition(world, one.network, one.groups))
handles(HealNetwork)(lambda world, one: heal(world, one.network))
handles(SetHeartbeatLoss)(lambda world, one: set_heartbeat_loss(world, one.network, one.node, one.loss))
handles(FailWitnessShare)(lambda world, _one: set_share(world, up=False))
handles(RestoreWitnessShare)(lambda world, _one: set_share(world, up=True))
handles(SetQuorum)(lambda world, one: set_quorum(world, one.settings(world.cluster)))
handles(ForceQuorum)(lambda world, one: force_quorum(world, one.node))


@handles(SetNodeVote)
def _set_vote(world: World, request: SetNodeVote) -> None:
    """Remove a node's vote or give it back, and distribute the votes again."""
    record = world.cluster.nodes[request.node]
    record = replace(record, may_vote=request.votes)
    if not world.cluster.profile.features.dynamic_quorum:
        record = replace(record, has_vote=request.votes)
    world.cluster.put(record)
    settle_votes(world)
    world.regroup = True
    text = f"{record.name} can have a vote again" if request.votes else f"The vote of {record.name} was removed"
    world.tell("vote-set", text, node=record.id)


@handles(SetHeartbeat)
def _set_heartbeat(world: World, request: SetHeartbeat) -> None:
    """Change the heartbeat settings. They also apply to heartbeats that are being missed."""
    world.cluster.put(request.heartbeat)
    beat = request.heartbeat
    text = (
        f"Heartbeats are sent every {beat.same_subnet_delay_ms} ms, and a node counts as down after "
        f"{beat.same_subnet_threshold} missed heartbeats"
    )
    world.tell("heartbeat-set", text)
