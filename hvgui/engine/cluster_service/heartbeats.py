"""Heartbeats: how long the cluster takes to notice that a node has failed or is cut off.

Single heartbeats aren't simulated. A node whose heartbeats stop is *silent*: `world.silent_nodes` records since when,
and a timer is set for the moment at which enough of them have been missed. If they resume before that, nothing has
happened. Otherwise `membership` removes the node.

A bad link loses heartbeats at random. For such a node, the time at which too many in a row are lost is drawn in
advance.
"""

from itertools import combinations
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.quorum import Distance, waiting_heartbeats
from hvgui.cluster.rules.network import connectivity
from hvgui.cluster.rules.quorum import QuorumStatus
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.physics.randomness import RandomStream, uniform
from hvgui.engine.state.agenda import AgendaEntry, Class

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_NEVER_SECONDS = 10.0 * 365 * 86_400
"""Anything that would take longer is treated as never happening."""


def alive_nodes(cluster: Cluster) -> list[NodeId]:
    """Return the members that send heartbeats, whether or not others receive them."""
    return [node for node in cluster.nodes if connectivity.is_alive(cluster, node)]


# Silence


class SilenceDue(AgendaEntry, frozen=True, gc=False, tag="silence"):
    """Timer for removing nodes that have missed too many heartbeats. It is ignored if they have resumed."""

    since_ns: int

    def counts(self, world: World) -> bool:
        return self.since_ns in world.silent_nodes.values()


def update_silent_nodes(world: World, alive: list[NodeId], quorum: QuorumStatus) -> None:
    """Find the nodes that have just failed or are outside the side with quorum, and set the timer for new ones."""
    cluster = world.cluster
    failed = [node.id for node in cluster.nodes.values() if node.is_unnoticed]
    if not alive:
        _forget_failures(world, failed)
        return
    silent = {*failed, *(node for node in alive if node not in quorum.active)}
    for node in [node for node in world.silent_nodes if node not in silent]:
        end_silence(world, node)
    newly_silent = sorted(silent - world.silent_nodes.keys())
    if newly_silent:
        for node in newly_silent:
            begin_silence(world, node)
        # One timer for all of them: the two sides of a split must act at the same instant, or a VM could run twice.
        seconds = max(_detection_seconds(world, node, quorum, alive) for node in newly_silent)
        world.agenda.add(world.now_ns + nanoseconds(seconds), Class.NODE, SilenceDue(world.now_ns))


def _forget_failures(world: World, failed: list[NodeId]) -> None:
    """Stop waiting for failures to be noticed, because no node is left that could notice them."""
    for node in list(world.silent_nodes):
        end_silence(world, node)
    for node in failed:
        world.cluster.put(replace(world.cluster.nodes[node], is_unnoticed=False))


def _detection_seconds(world: World, node: NodeId, quorum: QuorumStatus, alive: list[NodeId]) -> float:
    """Return how long the cluster takes to notice that a node is silent."""
    listeners = (other for other in (quorum.active or alive) if other != node)
    settings = world.cluster.heartbeat
    distance = connectivity.nearest_distance(world.cluster, node, listeners)
    # A node fails somewhere between two heartbeats, which adds up to one delay.
    chance = uniform(world.random_key, RandomStream.HEARTBEAT, node, world.now_ns)
    return settings.detection_seconds(distance) + chance * settings.delay_seconds(distance)


def begin_silence(world: World, node: NodeId) -> None:
    """Record that a node is missing heartbeats from now on."""
    world.silent_nodes[node] = world.now_ns
    world.cluster.put(replace(world.cluster.nodes[node], silent_since_ns=world.now_ns))


def end_silence(world: World, node: NodeId) -> None:
    """Clear a node's missed heartbeats, because it is reachable again or was removed."""
    if world.silent_nodes.pop(node, None) is not None:
        world.cluster.put(replace(world.cluster.nodes[node], silent_since_ns=None))


# Random losses


class HeartbeatsLost(AgendaEntry, frozen=True, gc=False, tag="heartbeats-lost"):
    """Timer for a node's random loss of too many consecutive heartbeats. It is ignored if the loss rate has changed."""

    node: NodeId
    drawn_ns: int

    def counts(self, world: World) -> bool:
        return self.node in world.lossy_nodes and world.lossy_nodes[self.node][1] == self.drawn_ns


def update_lossy_nodes(world: World, quorum: QuorumStatus) -> None:
    """Find the nodes that lose heartbeats at random. A node keeps its timer for as long as its loss rate stays."""
    rates = _loss_rates(world.cluster, quorum.active)
    for node in [node for node in world.lossy_nodes if node not in rates]:
        del world.lossy_nodes[node]
    for node, rate in rates.items():
        if node not in world.lossy_nodes or world.lossy_nodes[node][0] != rate:
            world.lossy_nodes[node] = (rate, world.now_ns)
            _draw_loss(world, node, rate)


def _loss_rates(cluster: Cluster, nodes: tuple[NodeId, ...]) -> dict[NodeId, float]:
    """Return the share of heartbeats that is lost, for the nodes that lose any."""
    lossy_links = [link for link in cluster.links.values() if link.heartbeat_loss]
    if not lossy_links and not any(network.heartbeat_loss for network in cluster.networks.values()):
        return {}
    own_loss = {node: sum(link.heartbeat_loss for link in lossy_links if link.node == node) for node in nodes}
    rates: dict[NodeId, float] = {}
    for first, second in combinations(nodes, 2):
        rate = connectivity.miss_share(cluster, first, second)
        if rate > 0.0:
            # Both miss each other's heartbeats, but the one with the worse links is removed.
            lossier_node = first if own_loss[first] > own_loss[second] else second
            rates[lossier_node] = max(rate, rates.get(lossier_node, 0.0))
    return rates


def _draw_loss(world: World, node: NodeId, rate: float) -> None:
    """Set the timer for the random moment at which a node loses too many heartbeats in a row."""
    settings = world.cluster.heartbeat
    distance = distance_for_losses(world.cluster, node)
    chance = uniform(world.random_key, RandomStream.HEARTBEAT_LOSS, node, world.now_ns)
    seconds = waiting_heartbeats(rate, settings.threshold(distance), chance) * settings.delay_seconds(distance)
    if seconds < _NEVER_SECONDS:
        world.agenda.add(world.now_ns + nanoseconds(seconds), Class.NODE, HeartbeatsLost(node, world.now_ns))


def distance_for_losses(cluster: Cluster, node: NodeId) -> Distance:
    """Return which settings apply to lost heartbeats. On 2008 R2, hvgui always uses the same-subnet settings."""
    if not cluster.profile.failures.dynamic_witness:
        return Distance.SAME_SUBNET
    return connectivity.distance_of(cluster, node)
