"""The NUMA nodes of a server: each is a processor, or a part of one, with the memory that is attached to it."""

from hvgui.cluster.cluster import Cluster, remembered, remembered_until
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.nodes import Node, NumaNode
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.versions import release_of
from hvgui.cluster.values.ids import NodeId, VmId

_LIMITS_PROCESSORS_FROM = 12
"""The functional level of Windows Server 2025."""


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


def exceeds_numa_memory(node: Node, memory_bytes: int) -> bool:
    """Return whether this much memory fits the server, but none of its NUMA nodes."""
    return largest_numa_node(node).memory_bytes < memory_bytes <= node.memory_bytes


def exceeds_numa_processors(cluster: Cluster, node: Node, vcpus: int) -> bool:
    """Return whether the processors fit the server, but none of its NUMA nodes. Before 2025, they can share one."""
    if release_of(cluster, node.id).functional_level < _LIMITS_PROCESSORS_FROM:
        return False
    return largest_numa_node(node).logical_processors < vcpus <= node.processor.logical


@remembered
def nodes_without_spanning(cluster: Cluster) -> tuple[Node, ...]:
    """Return the members on which NUMA spanning is off."""
    return tuple(node for node in cluster.member_nodes if node.numa_spanning is False)


def nodes_too_narrow_for(cluster: Cluster, vm: VirtualMachine) -> tuple[NodeId, ...]:
    """Return the other possible owners of a VM that don't let it span the NUMA nodes that it needs."""
    narrow = []
    for node in nodes_without_spanning(cluster):
        if node.id == vm.owner or (vm.possible_owners is not None and node.id not in vm.possible_owners):
            continue
        memory_bytes = max(vm.memory_bytes, vm.memory.settings.startup_bytes)
        if exceeds_numa_memory(node, memory_bytes) or exceeds_numa_processors(cluster, node, vm.vcpus):
            narrow.append(node.id)
    return tuple(narrow)


def numa_gap(cluster: Cluster) -> FactGap | None:
    """Return the doubt about running VMs for which a node is too narrow. Failovers in the lab ignore NUMA."""
    if not nodes_without_spanning(cluster):
        return None
    smallest_bytes = min(largest_numa_node(node).memory_bytes for node in nodes_without_spanning(cluster))
    fewest = min(largest_numa_node(node).logical_processors for node in nodes_without_spanning(cluster))
    nodes: set[NodeId] = set()
    vms = []
    for vm in map(cluster.vms.get, _vms_larger_than(cluster, smallest_bytes, fewest)):
        if vm is None or not vm.highly_available or not vm.state.holds_memory:
            continue
        if narrow := nodes_too_narrow_for(cluster, vm):
            nodes.update(narrow)
            vms.append(vm.id)
    if not vms:
        return None
    return FactGap(Topic.NUMA, GapCause.MISSING, tuple(sorted(nodes)), tuple(vms))


@remembered_until("size_changes")
def _vms_larger_than(cluster: Cluster, startup_bytes: int, vcpus: int) -> list[VmId]:
    """Return the VMs with more memory or processors. It's cached until a node or the size of a VM changes."""
    vms = cluster.vms.values()
    return [vm.id for vm in vms if vm.memory.settings.startup_bytes > startup_bytes or vm.vcpus > vcpus]
