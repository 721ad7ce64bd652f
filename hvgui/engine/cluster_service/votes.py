"""Keeps the votes of the nodes and the witness up to date. `cluster.rules.quorum` counts them.

With dynamic quorum, the nodes that have quorum take away the votes of those that are gone, so that the cluster can
survive one failure after another. A dynamic witness loses its vote in the same way while no node can access it.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.rules.quorum import QuorumStatus, assigned_votes, members, model_of, quorum_status, reaches_witness
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.state.agenda import AgendaEntry, Class, handles

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def reassign_votes(world: World) -> None:
    """Adjust the votes to the nodes that are active now. Only a cluster that has quorum can do that."""
    cluster = world.cluster
    quorum = quorum_status(cluster)
    if not quorum.active:
        return
    _update_forced_nodes(cluster, quorum)
    for record in assigned_votes(cluster, quorum.active):
        cluster.put(record)
    if cluster.profile.failures.dynamic_witness:
        # Nodes that are away miss changes of the configuration. They can't form the cluster without one that has them.
        informed = quorum.active if len(quorum.active) < len(members(cluster)) else ()
        if cluster.quorum.informed != informed:
            cluster.put(replace(cluster.quorum, informed=informed))


def _update_forced_nodes(cluster: Cluster, quorum: QuorumStatus) -> None:
    """Add the nodes that have joined a force-started cluster. Once they have a majority, it's a normal one again."""
    forced = cluster.quorum.forced
    if forced and not quorum.forced:
        cluster.put(replace(cluster.quorum, forced=()))
    elif quorum.forced and not set(quorum.active).issubset(forced):
        cluster.put(replace(cluster.quorum, forced=tuple(sorted({*quorum.active, *forced}))))


def hand_over_votes(world: World, node: NodeId) -> None:
    """Reassign the votes before a node leaves gracefully, so that the others keep quorum without it."""
    active = quorum_status(world.cluster).active
    if node in active:
        for record in assigned_votes(world.cluster, [other for other in active if other != node]):
            world.cluster.put(record)


# The witness


class WitnessDue(AgendaEntry, frozen=True, gc=False, tag="witness"):
    """Timer for retrying the witness. It is ignored if that failure has ended."""

    since_ns: int

    def counts(self, world: World) -> bool:
        return world.cluster.quorum.witness_failed_ns == self.since_ns


def check_witness(world: World, quorum: QuorumStatus) -> None:
    """Take away the vote of a dynamic witness that no active node can access."""
    cluster = world.cluster
    has_failed = cluster.quorum.witness_failed_ns is not None
    if not (quorum.active and quorum.model.has_witness and cluster.profile.failures.dynamic_witness):
        if has_failed:
            cluster.put(replace(cluster.quorum, witness_failed_ns=None))
        return
    if not has_failed:
        if any(reaches_witness(cluster, node) for node in quorum.active):
            return
        _fail_witness(world, quorum)
    # While heartbeats are being missed, the nodes don't agree on who is active, and can't change any vote.
    if cluster.quorum.witness_votes and not world.silent_nodes:
        reassign_votes(world)


def _fail_witness(world: World, quorum: QuorumStatus) -> None:
    cluster = world.cluster
    cluster.put(replace(cluster.quorum, witness_failed_ns=world.now_ns))
    # A disk or a share that has itself failed has been reported already.
    if not quorum.model.needs_disk and cluster.quorum.share_up:
        log_witness_failure(world)
    world.log_event("witness-offline", "The cluster can't access its witness and continues without it", Level.WARNING)
    _retry_witness_later(world, world.now_ns)


def log_witness_failure(world: World) -> None:
    """Report that no node can access the file share witness or the cloud witness."""
    if model_of(world.cluster) is QuorumModel.NODE_AND_CLOUD:
        world.log_event("cloud-witness-failed", "The cloud witness is unavailable", Level.ERROR)
    else:
        world.log_event("witness-failed", "The file share witness is unavailable", Level.ERROR)


def _retry_witness_later(world: World, failed_ns: int) -> None:
    due_ns = world.now_ns + nanoseconds(world.cluster.profile.failures.witness_retry_seconds)
    world.agenda.add(due_ns, Class.NODE, WitnessDue(failed_ns))


@handles(WitnessDue)
def retry_witness(world: World, entry: WitnessDue) -> None:
    """Try to access the witness again. It gets its vote back if it's available."""
    cluster = world.cluster
    if not any(reaches_witness(cluster, node) for node in quorum_status(cluster).active):
        _retry_witness_later(world, entry.since_ns)
        return
    cluster.put(replace(cluster.quorum, witness_failed_ns=None))
    world.log_event("witness-online", "The cluster can access its witness again")
    reassign_votes(world)
