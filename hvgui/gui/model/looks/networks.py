"""The looks of networks, links and virtual switches."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.network import Link, Network, VirtualSwitch
from hvgui.cluster.records.sources import Source
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.gui.model.labels.following import is_unanswered
from hvgui.gui.model.labels.network import (
    is_link_down,
    is_link_unread,
    is_network_state_assumed,
    lacking_nodes,
    partition_sides,
)
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.translate import counted, tr


def link_look(cluster: Cluster, link: Link) -> Look:
    """Return whether a link is up or down, or its share of lost heartbeats."""
    if not link.up:
        return Look(tr("Down"), "plug-off", Rating.BAD)
    if is_link_down(cluster, link):
        # Nothing is wrong with the link itself, so only its node is rated.
        return Look(tr("Down with its node"), "plug-off", None, short_state=tr("Node down"))
    if is_link_unread(cluster, link):
        return Look(tr("Unknown"), Kind.LINK.icon, Rating.UNKNOWN)
    if link.heartbeat_loss:
        return Look(_loss_text(link.heartbeat_loss), "heartbeat", Rating.WARNING)
    look = Look(tr("Up"), Kind.LINK.icon, Rating.GOOD)
    return look.unless_assumed(is_network_state_assumed(cluster, link))


def network_look(cluster: Cluster, network: Network) -> Look:
    """Return a network's most serious problem, or that it's up."""
    state, rating = _network_state(cluster, network)
    look = Look(state, Kind.NETWORK.icon, rating, is_quiet=True)
    return look.unless_assumed(is_network_state_assumed(cluster))


def switch_look(cluster: Cluster, switch: VirtualSwitch) -> Look:
    """Return on which nodes a virtual switch exists."""
    node_count = len(cluster.nodes)
    if lacking := len(lacking_nodes(cluster, switch)):
        state = tr("On {count} of {every} nodes", count=node_count - lacking, every=node_count)
        return Look(state, Kind.SWITCH.icon, Rating.WARNING)
    look = Look(tr("On all nodes"), Kind.SWITCH.icon, Rating.GOOD, is_quiet=True)
    return look.unless_assumed(source_of(cluster, Topic.SWITCHES) is Source.FAILED)


def _network_state(cluster: Cluster, network: Network) -> tuple[str, Rating]:
    if network.partition:
        return tr("Partitioned into {count} sides", count=len(partition_sides(cluster, network))), Rating.BAD
    if network.is_reported_partitioned:
        return tr("Partitioned"), Rating.WARNING
    if cut := sum(not link.up for link in cluster.links.values() if link.network == network.id):
        return counted(cut, "{count} link down", "{count} links down"), Rating.WARNING
    if is_unanswered(cluster):
        return tr("Unknown"), Rating.UNKNOWN
    if network.heartbeat_loss:
        return _loss_text(network.heartbeat_loss), Rating.WARNING
    return tr("Up"), Rating.GOOD


def _loss_text(share: float) -> str:
    return tr("Loses {share} of heartbeats", share=f"{share:.0%}")
