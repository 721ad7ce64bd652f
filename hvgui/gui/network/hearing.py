"""Finds out for the map which nodes can communicate, which are cut off, and which links lose heartbeats."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster, LinkKey
from hvgui.cluster.hearing import hears, is_alive
from hvgui.cluster.ids import NodeId
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref


def deaf_to(cluster: Cluster, chosen: Ref | None) -> frozenset[NodeId]:
    """Return the running nodes that get no heartbeats from the selected node.

    Empty if none is selected or it sends none.
    """
    if chosen is None or chosen.kind is not Kind.NODE or chosen.node not in cluster.nodes:
        return frozenset()
    if not is_alive(cluster, chosen.node):
        return frozenset()
    return frozenset(
        node for node in cluster.nodes if is_alive(cluster, node) and not hears(cluster, chosen.node, node)
    )


def is_cut_off(cluster_view: ClusterView, node: NodeId) -> bool:
    """Return whether a node is running but isn't among those that continue as the cluster."""
    return is_alive(cluster_view.cluster, node) and node not in cluster_view.standing.active


def loses_heartbeats(cluster_view: ClusterView, key: LinkKey) -> bool:
    """Return whether a link loses heartbeats, because of its own setting or its network's."""
    return bool(cluster_view.cluster.links[key].heartbeat_loss or cluster_view.cluster.networks[key[1]].heartbeat_loss)
