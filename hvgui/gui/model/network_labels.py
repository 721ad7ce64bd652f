"""Describes networks and links: down, partitioned, or losing heartbeats."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NetworkId
from hvgui.cluster.networks import Link, Network, NetworkRole
from hvgui.gui.look.translate import counted, tr

ROLE_WORDS = {
    NetworkRole.NONE: "Not used by the cluster",
    NetworkRole.CLUSTER_ONLY: "Cluster only",
    NetworkRole.CLUSTER_AND_CLIENT: "Cluster and client",
}
"""The roles of a network as in Failover Cluster Manager."""


def role_of(network: Network) -> str:
    """Return a network's role as text."""
    return tr(ROLE_WORDS[network.role])


def link_state(link: Link) -> str:
    """Return whether a link is up or down, or its share of lost heartbeats."""
    if not link.up:
        return tr("Down")
    if link.heartbeat_loss:
        return tr("Loses {share} of heartbeats", share=f"{link.heartbeat_loss:.0%}")
    return tr("Up")


def link_look(link: Link) -> tuple[str, str]:
    """Return the name and tint of a link's icon."""
    if not link.up:
        return ("plug-off", "bad")
    return ("heartbeat", "warning") if link.heartbeat_loss else ("plug-connected", "good")


def network_state(cluster: Cluster, network: NetworkId) -> str:
    """Return a network's most serious problem, or an empty string."""
    record = cluster.networks[network]
    if record.partition:
        return tr("Partitioned into {count} sides", count=len(partition_sides(cluster, record)))
    cut = sum(not link.up for link in cluster.links.values() if link.network == network)
    if cut:
        return counted(cut, "{count} link down", "{count} links down")
    if record.heartbeat_loss:
        return tr("Loses {share} of heartbeats", share=f"{record.heartbeat_loss:.0%}")
    return ""


def network_tint(cluster: Cluster, network: NetworkId) -> str:
    """Return the tint of a network's icon."""
    if cluster.networks[network].partition:
        return "bad"
    return "warning" if network_state(cluster, network) else "text"


def partition_sides(cluster: Cluster, network: Network) -> tuple[tuple[str, ...], ...]:
    """Return the names of the nodes on each side of a partition. Nodes that are in no group form the last side."""
    grouped = {node for group in network.partition for node in group}
    rest = tuple(node for node in cluster.nodes if node not in grouped)
    groups = (*network.partition, *((rest,) if rest else ()))
    return tuple(tuple(cluster.nodes[node].name for node in group if node in cluster.nodes) for group in groups)


def partition_words(cluster: Cluster, network: Network) -> str:
    """Return the sides of a partition as `NODE1, NODE2 | NODE3`, or an empty string."""
    if not network.partition:
        return ""
    return "  |  ".join(", ".join(side) for side in partition_sides(cluster, network))
