"""Changes quorum, votes and heartbeats, forces a start without quorum, and fails and restores the witness."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import NodeState, ServiceState
from hvgui.cluster.records.quorum import QuorumSettings
from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.rules.knowledge.gaps import mark_entered
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.cluster_service.joining import REJOIN_SECONDS, NodeDue
from hvgui.engine.cluster_service.votes import log_witness_failure, reassign_votes
from hvgui.engine.state.agenda import Class, handles
from hvgui.requests.failover.quorum import (
    FailWitnessShare,
    ForceQuorum,
    RestoreWitnessShare,
    SetHeartbeat,
    SetNodeVote,
    SetQuorum,
    is_in_cloud,
)

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def set_share(world: World, *, up: bool) -> None:
    """Fail or restore the server of the file share witness."""
    world.cluster.put(replace(world.cluster.quorum, share_up=up))
    world.pending.connectivity_changed()
    if up:
        name = "The cloud witness" if is_in_cloud(world.cluster) else "The file share witness"
        world.log_event("witness-restored", f"{name} is available")
        return
    log_witness_failure(world)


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
    reassign_votes(world)
    world.pending.connectivity_changed()
    name = label(settings.model) if settings.model is not None else "the recommended one"
    world.log_event("quorum-set", f"The quorum model of {cluster.name} was changed to {name}")


def force_quorum(world: World, node: NodeId) -> None:
    """Force a node to start the cluster, regardless of votes."""
    cluster = world.cluster
    cluster.put(replace(cluster.quorum, forced=(node,)))
    record = replace(cluster.nodes[node], state=NodeState.ISOLATED, service=ServiceState.RUNNING)
    cluster.put(record)
    world.hung_nodes.pop(node, None)
    world.booting_nodes[node] = world.now_ns
    world.agenda.add(world.now_ns + nanoseconds(REJOIN_SECONDS), Class.NODE, NodeDue(node, world.now_ns))
    world.pending.connectivity_changed()
    world.log_event("quorum-forced", f"{record.name} was forced to start without quorum", Level.WARNING, node=node)


handles(FailWitnessShare)(lambda world, _request: set_share(world, up=False))
handles(RestoreWitnessShare)(lambda world, _request: set_share(world, up=True))
handles(ForceQuorum)(lambda world, request: force_quorum(world, request.node))


@handles(SetQuorum)
def _configure_quorum(world: World, request: SetQuorum) -> None:
    set_quorum(world, request.settings(world.cluster))
    mark_entered(world.cluster, Topic.WITNESS_STATE)


@handles(SetNodeVote)
def _set_vote(world: World, request: SetNodeVote) -> None:
    """Remove or restore a node's vote, and reassign the votes."""
    record = world.cluster.nodes[request.node]
    record = replace(record, may_vote=request.votes)
    if not world.cluster.profile.features.dynamic_quorum:
        record = replace(record, has_vote=request.votes)
    world.cluster.put(record)
    reassign_votes(world)
    world.pending.connectivity_changed()
    text = f"{record.name} can have a vote again" if request.votes else f"The vote of {record.name} was removed"
    world.log_event("vote-set", text, node=record.id)


@handles(SetHeartbeat)
def _set_heartbeat(world: World, request: SetHeartbeat) -> None:
    """Change the heartbeat settings. They also apply to heartbeats that are being missed."""
    world.cluster.put(request.heartbeat)
    settings = request.heartbeat
    text = (
        f"Heartbeats are sent every {settings.same_subnet_delay_ms} ms, and a node counts as down after "
        f"{settings.same_subnet_threshold} missed heartbeats"
    )
    world.log_event("heartbeat-set", text)
