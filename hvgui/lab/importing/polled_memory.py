"""Puts the memory of a light reading in place of that of the full reading, which can be an hour old.

A node's free memory isn't stored, but follows from its size, its VMs and what the host keeps. So whatever else has
taken or released memory there changes the host's reserve.
"""

from collections import Counter
from collections.abc import Iterator
from math import isnan, nan

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input, Origin, Source
from hvgui.cluster.records.vm_settings import CurveKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.sources import origin_of, with_origin
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.recording.live_readings import LightReading

_POLLED = Origin(Source.MEASURED, "the newest reading")
_SAME_FREE_SHARE = 0.01
_SAME_DEMAND_SHARE = 0.1
"""Smaller differences are noise, which would change the records with every reading."""
_COUNTER_LAG_MS = 30_000
"""Free memory and the VMs are read apart, so for this long after a job one of them may not show its result."""


def with_polled_memory(record: ClusterRecord, reading: LightReading) -> ClusterRecord:
    """Return the cluster with the free memory and the guests' demand of a reading whose states it already has."""
    if nodes := {node.id: node for node in _nodes_with_other_reserve(record, reading)}:
        sources = with_origin(record.sources, Input.HOST_RESERVE, nodes.values(), _POLLED)
        record = replace(record, nodes=tuple(nodes.get(node.id, node) for node in record.nodes), sources=sources)
    if vms := {vm.id: vm for vm in _vms_with_other_demand(record, reading)}:
        sources = with_origin(record.sources, Input.MEMORY_DEMAND, vms.values(), _POLLED)
        record = replace(record, vms=tuple(vms.get(vm.id, vm) for vm in record.vms), sources=sources)
    return record


def _nodes_with_other_reserve(record: ClusterRecord, reading: LightReading) -> Iterator[Node]:
    names = (node.name.casefold() for node in reading.nodes)
    free_by_name = dict(zip(names, reading.loads.node_free_bytes.tolist(), strict=True))
    assigned_bytes = Counter[NodeId]()
    for vm in record.vms:
        assigned_bytes[vm.owner] += vm.assigned_bytes
    for node in record.nodes:
        free_bytes = free_by_name.get(node.name.casefold(), nan)
        size = origin_of(record, Input.NODE_MEMORY, node)
        if isnan(free_bytes) or not node.is_up or size is None or not size.source.is_known:
            continue
        reserve_bytes = node.memory_bytes - assigned_bytes[node.id] - round(free_bytes)
        if passing_bytes := _passing_bytes(record, reading, node):
            reserve_bytes = max(node.root_reserve_bytes, reserve_bytes - passing_bytes)
        is_noise = abs(reserve_bytes - node.root_reserve_bytes) <= _SAME_FREE_SHARE * free_bytes
        reserve = origin_of(record, Input.HOST_RESERVE, node)
        if record.profile.is_desktop and reserve is not None and reserve.source.is_guess:
            is_noise = False  # Its free memory is unknown until it's measured.
        # No host keeps nothing: its counter is then older than the start of a VM.
        if not is_noise and 0 < reserve_bytes < node.memory_bytes:
            yield replace(node, root_reserve_bytes=reserve_bytes)


def _passing_bytes(record: ClusterRecord, reading: LightReading, node: Node) -> int:
    """Return the memory of the VMs that are on their way to a node, or have just left it or stopped."""
    passing = set()
    for job in reading.jobs:
        age_ms = reading.time_ms - job.started_ms - job.elapsed_ms
        is_recent = not job.state.has_ended or age_ms <= _COUNTER_LAG_MS
        if is_recent and node.name.casefold() in (job.node.casefold(), job.target.casefold()):
            passing.add(job.vm)
    if not passing:
        return 0
    vms = (vm for vm in record.vms if vm.guid.lower() in passing)
    return sum(vm.memory_bytes for vm in vms if vm.owner != node.id or not vm.assigned_bytes)


def _vms_with_other_demand(record: ClusterRecord, reading: LightReading) -> Iterator[VirtualMachine]:
    """With an old demand, a forecast would take back memory that the guest needs now. A measured week stays."""
    ids = (vm.id for vm in reading.vms)
    demand_by_id = dict(zip(ids, reading.loads.vm_demand_bytes.tolist(), strict=True))
    for vm in record.vms:
        settings = vm.memory.settings
        curve = vm.load.memory
        if not settings.dynamic or not vm.is_running or curve.kind is not CurveKind.CONSTANT:
            continue
        level = demand_by_id.get(vm.guid.lower(), nan) / settings.startup_bytes
        if level > 0 and abs(level - curve.level) > _SAME_DEMAND_SHARE * curve.level:
            yield replace(vm, load=replace(vm.load, memory=replace(curve, level=level)))
