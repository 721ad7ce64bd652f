"""Switchless clusters: the nodes of a pool are cabled to each other, so each storage network has only two of them.

Microsoft supports that if every pair is cabled ("Storage Spaces Direct hardware requirements").
"""

from collections.abc import Iterable
from itertools import combinations

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.network import Network, NetworkRole
from hvgui.cluster.values.ids import NetworkId, NodeId

TRY_SECONDS = 12.0
"""What a live migration loses on each direct network of other nodes that comes before its own in the order.

An estimate. Microsoft's support in Japan measured about 120 s for the last pair of four nodes with two cables per pair.
"""


@remembered
def direct_networks(cluster: Cluster) -> dict[NetworkId, frozenset[NodeId]]:
    """Return the networks without clients that are a cable between two of three or more nodes of a pool."""
    members = {node.id for node in cluster.member_nodes}
    if not cluster.has_pool or len(members) < 3:
        return {}
    ends: dict[NetworkId, set[NodeId]] = {}
    for node, network in cluster.links:
        if node in members and cluster.networks[network].role is not NetworkRole.CLUSTER_AND_CLIENT:
            ends.setdefault(network, set()).add(node)
    direct = {network: frozenset(nodes) for network, nodes in ends.items() if len(nodes) == 2}
    # If it's always the same pair, the others simply lack their adapters.
    return direct if len(set(direct.values())) > 1 else {}


def pairs_without_cable(cluster: Cluster, nodes: Iterable[NodeId]) -> list[tuple[NodeId, NodeId]]:
    """Return the pairs of these nodes that a switchless cluster hasn't cabled."""
    cabled = set(direct_networks(cluster).values())
    if cabled:
        return [pair for pair in combinations(nodes, 2) if frozenset(pair) not in cabled]
    return []


def seconds_to_find(cluster: Cluster, order: Iterable[Network], used: NetworkId) -> float:
    """Return how long a live migration tries the cables of other nodes before it gets to the network that it uses."""
    direct = direct_networks(cluster)
    tried = 0
    if direct:
        for network in order:
            if network.id == used:
                return tried * TRY_SECONDS
            tried += network.id in direct and direct[network.id] != direct.get(used)
    return 0.0
