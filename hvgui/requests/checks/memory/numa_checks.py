"""Checks that a VM fits one NUMA node of a server on which NUMA spanning is off.

Microsoft documents a refusal for too many processors, and that Dynamic Memory has only one virtual NUMA node. Static
memory may still fit in parts, and NUMA nodes that weren't read are only estimated, so those cases only warn.
"""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.numa import exceeds_numa_memory, exceeds_numa_processors, largest_numa_node
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_compared_bytes
from hvgui.requests.core.problems import Problem, warning

NUMA = "numa"


def numa_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId, *, starts: bool = False) -> tuple[Problem, ...]:
    """Check a VM that moves to a node, or that `starts` there."""
    node = cluster.nodes[to]
    if node.numa_spanning is not False:
        return ()
    largest = largest_numa_node(node)
    if exceeds_numa_processors(cluster, node, vm.vcpus):
        is_read = any(numa_node.logical_processors for numa_node in node.numa_nodes)
        offered = str(largest.logical_processors)
        return (_problem(cluster, vm, node, f"{vm.vcpus} processors", offered, is_certain=is_read),)
    if exceeds_numa_memory(node, vm.memory_bytes):
        offered, needed = format_compared_bytes(largest.memory_bytes, vm.memory_bytes)
        is_certain = starts and vm.memory.settings.dynamic and bool(node.numa_nodes)
        return (_problem(cluster, vm, node, needed, offered, is_certain=is_certain),)
    return ()


def _problem(
    cluster: Cluster, vm: VirtualMachine, node: Node, needed: str, offered: str, *, is_certain: bool
) -> Problem:
    if not node.numa_nodes:
        offered = f"an estimated {offered}"
    why = f"with {needed} on {node.name}, where NUMA spanning is off and a NUMA node has {offered}"
    remedy = cluster.wording("Allow NUMA spanning there, or select another node.", on_host="Allow NUMA spanning there.")
    if is_certain:
        return Problem(NUMA, f"{vm.name} can't run {why}.", remedy)
    return warning(NUMA, f"{vm.name} may not run {why}.", remedy, subject=vm.name)
