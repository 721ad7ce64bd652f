"""Where one broken link or device would interrupt traffic. Health reports it, and a change of a role warns of it."""

from collections.abc import Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import Network
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.rules.network.connectivity import are_joined
from hvgui.cluster.rules.storage.storage_access import storage_networks
from hvgui.cluster.values.ids import NodeId

WITHOUT_SPARE_NETWORK = "If it fails, the nodes can't communicate."
WITHOUT_SPARE_STORAGE_NETWORK = "One broken link or device interrupts the storage traffic of a node."
WITHOUT_SPARE_PATH = "One broken link or device interrupts them."


def only_cluster_network(cluster: Cluster) -> Network | None:
    """Return the network that allows cluster communication, if there is just one."""
    usable = cluster.used_networks
    return usable[0] if len(usable) == 1 else None


def nodes_by_only_storage_network(cluster: Cluster, nodes: Iterable[Node]) -> dict[Network, list[str]]:
    """Return the names of the nodes that reach the pool's other drives over a single network."""
    names_by_network: dict[Network, list[str]] = {}
    for node in nodes:
        networks = storage_networks(cluster, node.id)
        if len(networks) == 1:
            names_by_network.setdefault(cluster.networks[networks[0]], []).append(node.name)
    return names_by_network


def networks_between(cluster: Cluster, first: NodeId, second: NodeId) -> list[Network]:
    """Return the networks over which two nodes can exchange heartbeats."""
    return [network for network in cluster.used_networks if are_joined(cluster, network.id, first, second)]
