"""Calculates the loads of the guests that bring a node to a share of its capacity, to simulate an overload."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import WatchedResource
from hvgui.cluster.records.vm_settings import Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.vms.guests import MAX_EMULATED_IOPS, MAX_EMULATED_NETWORK_BYTES_PER_SECOND
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.vms.memory_and_processors import SetLoad

RAISED = (WatchedResource.PROCESSORS, WatchedResource.DISK, WatchedResource.NETWORK)
"""Resources whose load can be raised. Memory isn't one, because most guests can't change their demand."""
_RUNS = (VmState.RUNNING, VmState.STARTING, VmState.STOPPING)


def guests_of(cluster: Cluster, node: NodeId) -> tuple[VirtualMachine, ...]:
    """Return the VMs that are running on a node."""
    vms = cluster.vms_owned_by(node)
    return tuple(vm for vm in vms if vm.state in _RUNS)


def capacity(cluster: Cluster, node: NodeId, resource: WatchedResource) -> float:
    """Return a node's capacity: logical processors, or bytes per second of its storage paths or links."""
    if resource is WatchedResource.PROCESSORS:
        return float(cluster.logical_processors_of(node))
    if resource is WatchedResource.NETWORK:
        return sum(link.goodput_bytes_per_second for link in cluster.links.values() if link.node == node)
    rates = 0.0
    for san in cluster.sans.values():
        path = cluster.paths.get((node, san.id))
        if san.up and (path is None or path.up):
            rates += san.bytes_per_second if path is None else path.bytes_per_second
    return rates


def max_share(cluster: Cluster, node: NodeId, resource: WatchedResource) -> float:
    """Return the largest share of the node's capacity that it and its guests can demand."""
    node_capacity = capacity(cluster, node, resource)
    if node_capacity:
        of_guests = sum(_max_demand(vm, resource) for vm in guests_of(cluster, node))
        return (of_guests + _own_demand(cluster, node, resource)) / node_capacity
    return 0.0


def _own_demand(cluster: Cluster, node: NodeId, resource: WatchedResource) -> float:
    return cluster.nodes[node].own_load_processors if resource is WatchedResource.PROCESSORS else 0.0


def raised(cluster: Cluster, node: NodeId, resource: WatchedResource, share: float) -> tuple[SetLoad, ...]:
    """Return the requests that make the guests demand this share of the node, or as much of it as they can."""
    guests = guests_of(cluster, node)
    wanted = max(0.0, share * capacity(cluster, node, resource) - _own_demand(cluster, node, resource))
    limits = [_max_demand(vm, resource) for vm in guests]
    if resource is WatchedResource.PROCESSORS:
        parts = [limit * min(1.0, wanted / sum(limits)) for limit in limits]
    else:
        parts = _split_evenly(wanted, limits)
    return tuple(SetLoad(vm.id, _load_with(vm, resource, part)) for vm, part in zip(guests, parts, strict=True))


def _split_evenly(wanted: float, limits: list[float]) -> list[float]:
    """Split the demand evenly. Whatever exceeds one guest's maximum goes to the others."""
    parts = [0.0] * len(limits)
    left = wanted
    lowest_first = sorted(range(len(limits)), key=limits.__getitem__)
    for served, index in enumerate(lowest_first):
        parts[index] = min(limits[index], left / (len(limits) - served))
        left -= parts[index]
    return parts


def _max_demand(vm: VirtualMachine, resource: WatchedResource) -> float:
    """Return a guest's maximum demand, in the unit of `capacity`."""
    if resource is WatchedResource.PROCESSORS:
        return float(vm.vcpus)
    if vm.guest.integration_components:
        return float("inf")
    if resource is WatchedResource.NETWORK:
        return MAX_EMULATED_NETWORK_BYTES_PER_SECOND
    return MAX_EMULATED_IOPS * vm.load.disk_bytes_per_io


def _load_with(vm: VirtualMachine, resource: WatchedResource, part: float) -> Load:
    if resource is WatchedResource.PROCESSORS:
        return replace(vm.load, cpu=LoadCurve(level=part / vm.vcpus))
    if resource is WatchedResource.NETWORK:
        return replace(vm.load, network_bytes_per_second=LoadCurve(level=part))
    return replace(vm.load, disk_iops=LoadCurve(level=part / vm.load.disk_bytes_per_io))
