"""File shares whose server is one of the cluster's own nodes or VMs, and which therefore fail with a node."""

from collections.abc import Collection

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.windows_paths import server_of

LOOPBACK_SERVERS = ("localhost", "127.0.0.1")


def without_domain(server: str) -> str:
    """Return the first part of a server's name. An IPv4 address stays whole."""
    if server.replace(".", "").isdigit():
        return server
    return server.partition(".")[0]


@remembered
def node_with_share(cluster: Cluster, path: str) -> NodeId | None:
    """Return the node that has the name or the address of the server in a path."""
    server = server_of(path)
    if not server:
        return None
    for node in cluster.nodes.values():
        if node.name.casefold() == server.partition(".")[0]:
            return node.id
    return next((link.node for link in cluster.links.values() if link.address == server), None)


def is_share_on_any_node(cluster: Cluster, path: str) -> bool:
    """Return whether a path names the cluster or one of its roles, and so leads to whichever node owns that name."""
    server = server_of(path)
    if server in LOOPBACK_SERVERS:
        return True
    if not server or node_with_share(cluster, path) is not None:
        return False
    name, _, domain = server.partition(".")
    if domain and cluster.domain and domain != cluster.domain.casefold():
        return False
    own_names = (cluster.name, *cluster.gaps.other_roles)
    return any(name == own_name.casefold() for own_name in own_names)


def is_share_inside(cluster: Cluster, path: str) -> bool:
    """Return whether a node or a VM of the cluster serves a path."""
    server = server_of(path)
    if not server:
        return False
    if is_share_on_any_node(cluster, path) or node_with_share(cluster, path) is not None:
        return True
    namesakes = cluster.vms_with_host_name(without_domain(server))
    return any(cluster.vms[vm].can_run for vm in namesakes)


def shares_on(cluster: Cluster, nodes: Collection[NodeId]) -> list[Volume]:
    """Return the shares for disks that these nodes serve."""
    shares = (volume for volume in cluster.volumes.values() if volume.share)
    return [volume for volume in shares if node_with_share(cluster, volume.share) in nodes]


def is_server_down(cluster: Cluster, volume: Volume) -> bool:
    """Return whether a share is on a node that has no power."""
    node = node_with_share(cluster, volume.share)
    return node is not None and not cluster.nodes[node].has_power
