"""The NUMA nodes of a server: each is a processor, or a part of one, with the memory that is attached to it."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node, NumaNode
from hvgui.cluster.rules.vm_hardware import is_imported


def largest_numa_node(node: Node) -> NumaNode:
    """Return the most that one NUMA node has. If they weren't read, each socket is taken to have an equal share."""
    count = len(node.numa_nodes) or node.processor.sockets
    memory_bytes = node.memory_bytes // count
    logical_processors = node.processor.logical // count
    # Memory or processors that were added in the lab raise the equal share above what was read.
    for numa_node in node.numa_nodes:
        memory_bytes = max(memory_bytes, numa_node.memory_bytes)
        logical_processors = max(logical_processors, numa_node.logical_processors)
    return NumaNode(memory_bytes, logical_processors)


def are_numa_nodes_known(cluster: Cluster, node: Node) -> bool:
    """Return whether `largest_numa_node` is more than a guess."""
    return bool(node.numa_nodes) or not is_imported(cluster)


def is_numa_spanning_known(cluster: Cluster, node: Node) -> bool:
    """Return whether it is known if VMs on the node can span NUMA nodes. By default, they can."""
    return node.numa_spanning is not None or not is_imported(cluster)
