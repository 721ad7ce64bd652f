"""Copies of nodes, VMs and storage with a corrected figure, such as their memory, and with all that depends on it.

Requests use them, and so does the lab of a new reading, which takes over the user's corrections.
"""

from collections.abc import Sequence
from statistics import median

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input, Origin, Source
from hvgui.cluster.records.vm_settings import GuestMemory, Load, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.host_reserve import default_host_reserve_bytes
from hvgui.cluster.rules.knowledge.sources import has_assumed_reserve, origin_of, sources_with, with_origin
from hvgui.cluster.rules.measurements.copy_speeds import MAX_COPIES, speeds_without_odx
from hvgui.cluster.values.ids import SanId

_BANDWIDTH_PER_COPY_SPEED = 4.0
"""A copy reads and writes, and gets at least half of the bandwidth beside the guests."""


def with_node_memory(node: Node, memory_bytes: int = 0, reserve_bytes: int = 0) -> Node:
    """Return a node with another size or reserve. 0: as it is. A reserve from the formula follows the size."""
    memory_bytes = memory_bytes or node.memory_bytes
    if not reserve_bytes:
        reserve_bytes = node.root_reserve_bytes
        if has_assumed_reserve(node):
            reserve_bytes = default_host_reserve_bytes(memory_bytes)
    return replace(node, memory_bytes=memory_bytes, root_reserve_bytes=reserve_bytes)


def with_vm_size(vm: VirtualMachine, memory_bytes: int = 0, vcpus: int = 0) -> VirtualMachine:
    """Return a VM as if it had always had this startup memory and these virtual processors. 0: as it is."""
    vm = replace(vm, vcpus=vcpus or vm.vcpus)
    if not memory_bytes:
        return vm
    before = vm.memory.settings
    settings = replace(
        before,
        startup_bytes=memory_bytes,
        minimum_bytes=min(before.minimum_bytes, memory_bytes),
        maximum_bytes=before.maximum_bytes and max(before.maximum_bytes, memory_bytes),
    )
    if not vm.assigned_bytes:
        assigned_bytes = 0
    elif before.dynamic:
        assigned_bytes = min(max(vm.assigned_bytes, settings.least_bytes), settings.most_bytes)
    else:
        assigned_bytes = memory_bytes
    vm = replace(vm, unread_memory=None)
    saved_bytes = min(vm.saved_bytes, memory_bytes)
    return resized(replace(vm, assigned_bytes=assigned_bytes, saved_bytes=saved_bytes), settings)


def resized(vm: VirtualMachine, settings: MemorySettings) -> VirtualMachine:
    """Return a VM with new memory settings.

    The guest's demand is unchanged, and regions that no longer fit are truncated.
    """
    before = vm.memory.settings.startup_bytes
    left_bytes = max(settings.startup_bytes, vm.assigned_bytes)
    regions = []
    for region in vm.memory.regions:
        size = min(region.size_bytes, left_bytes)
        left_bytes -= size
        if size:
            regions.append(region if size == region.size_bytes else replace(region, size_bytes=size))
    load = with_demand(vm.load, before / settings.startup_bytes)
    return replace(vm, memory=GuestMemory(settings, tuple(regions), vm.memory.cold_zero_share), load=load)


def with_demand(load: Load, ratio: float) -> Load:
    """Return a load with its memory demand multiplied."""
    if ratio == 1.0:
        return load
    return replace(load, memory=load.memory.times(ratio))


def memory_writes(vm: VirtualMachine) -> float:
    """Return how many bytes of its memory a guest writes per second at its average processor load."""
    rate = sum(region.write_bytes_per_second for region in vm.memory.regions)
    if vm.load.usual_cpu:
        return rate * vm.load.cpu.usual / vm.load.usual_cpu
    return rate


def with_memory_writes(vm: VirtualMachine, bytes_per_second: float) -> VirtualMachine:
    """Return a VM with other `memory_writes`. Its regions keep their shares, or else get them by their size."""
    regions = vm.memory.regions
    weights = [region.write_bytes_per_second for region in regions]
    if not any(weights):
        weights = [float(region.size_bytes) for region in regions]
    total_weight = sum(weights) or 1.0
    written = tuple(
        replace(region, write_bytes_per_second=bytes_per_second * weight / total_weight)
        for region, weight in zip(regions, weights, strict=True)
    )
    return replace(vm, memory=replace(vm.memory, regions=written), load=replace(vm.load, cpu_at_write_rates=None))


def with_copy_speeds(record: ClusterRecord, san_id: SanId, speeds: Sequence[float]) -> ClusterRecord:
    """Return the cluster with more earlier copies. A guessed bandwidth that couldn't carry them is raised."""
    before = next(san for san in record.sans if san.id == san_id)
    san = replace(before, copy_speeds=(*before.copy_speeds, *speeds)[-MAX_COPIES:])
    origin = origin_of(record, Input.STORAGE_SPEED, before)
    needed = float(round(_BANDWIDTH_PER_COPY_SPEED * median(speeds_without_odx(san))))
    is_raised = origin is not None and origin.source.is_guess and not san.is_pool and needed > san.bytes_per_second
    if is_raised:
        san = replace(san, bytes_per_second=needed)
    record = replace(record, sans=tuple(san if other.id == san_id else other for other in record.sans))
    if not is_raised:
        return record
    estimated = Origin(Source.ESTIMATED, "from earlier copies")
    if not record.sources.is_recorded:
        return replace(record, sources=with_origin(record.sources, Input.STORAGE_SPEED, (san,), estimated))
    return replace(record, sources=sources_with(record, {(Input.STORAGE_SPEED, int(san_id)): estimated}))
