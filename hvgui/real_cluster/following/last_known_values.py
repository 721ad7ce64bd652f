"""Fills a light reading with what was last known of everything that hasn't answered.

A completed reading stands on its own, so a recording can be opened at any moment.
"""

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.exchange.recording.live_readings import (
    LightReading,
    MeasuredLoads,
    NoAnswerCause,
    NodeReading,
    VmReading,
    VolumeReading,
)

_SAME_ISOLATION_MS = 240_000
_SAME_QUARANTINE_MS = 7_200_000
"""The default lengths of an isolation and a quarantine. After a longer gap in the readings, it's probably a new one."""


def completed(reading: LightReading, before: LightReading | None) -> LightReading:
    """Return the reading with the last known nodes and VMs of `before`, which was completed too.

    Of the loads, only a VM's assigned memory is carried over, because the room on its node depends on it.
    """
    reading = _with_timers(reading, before)
    if before is None:
        return reading
    reading = replace(reading, volumes=_completed_volumes(reading, before))
    have_all_answered = reading.cluster_answers and all(node.silence is None for node in reading.nodes)
    if have_all_answered and all(vm.state is not None for vm in reading.vms):
        return reading
    nodes = _completed_nodes(reading, before)
    answering = {node.name for node in nodes if node.silence is None and reading.cluster_answers}
    known = {vm.id: vm for vm in before.vms}
    silent = {node.name for node in nodes if node.silence is not None}
    vms = [_completed_vm(vm, known.pop(vm.id, None), is_silent=vm.node in silent) for vm in reading.vms]
    vms += [replace(vm, is_last_known=True) for vm in known.values() if vm.node not in answering]
    loads = _completed_loads(reading, before, len(nodes), vms)
    reading = replace(reading, nodes=nodes, vms=tuple(vms), loads=loads)
    if reading.cluster_answers:
        return reading
    return replace(reading, volumes=before.volumes, witness_is_online=before.witness_is_online)


def _completed_loads(
    reading: LightReading, before: LightReading, node_count: int, vms: list[VmReading]
) -> MeasuredLoads:
    """Return the loads with unknown rows for the added nodes and VMs, and the last known assigned memory."""
    loads = MeasuredLoads.unknown(node_count, len(vms))
    for name in MeasuredLoads.__struct_fields__:
        measured = getattr(reading.loads, name)
        getattr(loads, name)[: len(measured)] = measured
    rows_before = {vm.id: row for row, vm in enumerate(before.vms)}
    for row in np.flatnonzero(np.isnan(loads.vm_assigned_bytes)).tolist():
        if vms[row].id in rows_before:
            loads.vm_assigned_bytes[row] = before.loads.vm_assigned_bytes[rows_before[vms[row].id]]
    return loads


def without_answers(time_ms: int) -> LightReading:
    """Return the reading that stands for a lost connection."""
    return LightReading(time_ms, (), (), MeasuredLoads.unknown(0, 0), cluster_answers=False)


def state_text(reading: LightReading, subject: NodeReading | VmReading) -> str:
    """Return the state of a node or VM in a completed reading, or `unknown` if it's only the last known one."""
    is_stale = subject.is_last_known if isinstance(subject, VmReading) else not reading.cluster_answers
    if is_stale or subject.state is None:
        return "unknown"
    return str(subject.state.value)


def is_up(node: NodeReading) -> bool:
    """Return whether the cluster counts a node as one of its active members."""
    return node.state in (NodeState.UP, NodeState.PAUSED)


def _with_timers(reading: LightReading, before: LightReading | None) -> LightReading:
    """Note since when each node is isolated or quarantined. The cluster doesn't say, so the first reading counts."""
    before = before or reading
    known = {node.name: node for node in before.nodes}

    def since_ms(earlier_ms: int | None, longest_gap_ms: int) -> int:
        if earlier_ms is None or reading.time_ms - before.time_ms > longest_gap_ms:
            return reading.time_ms
        return earlier_ms

    def timed(node: NodeReading) -> NodeReading:
        last = known.get(node.name, node)
        if node.is_quarantined:
            return replace(node, quarantined_ms=since_ms(last.quarantined_ms, _SAME_QUARANTINE_MS))
        if node.state is NodeState.ISOLATED:
            return replace(node, isolated_ms=since_ms(last.isolated_ms, _SAME_ISOLATION_MS))
        return node

    return replace(reading, nodes=tuple(map(timed, reading.nodes)))


def _completed_volumes(reading: LightReading, before: LightReading) -> tuple[VolumeReading, ...]:
    known = {volume.name: volume for volume in before.volumes}
    volumes = []
    for volume in reading.volumes or map(VolumeReading, known):
        last = known.get(volume.name, volume)
        if volume.state is None and last.state is not None:
            volumes.append(replace(volume, state=last.state, owner=volume.owner or last.owner, is_last_known=True))
        else:
            volumes.append(volume)
    return tuple(volumes)


def _completed_nodes(reading: LightReading, before: LightReading) -> tuple[NodeReading, ...]:
    known = {node.name: node for node in before.nodes}
    listed = {node.name for node in reading.nodes}
    current = list(reading.nodes)
    if not reading.cluster_answers:
        current += [NodeReading(name, silence=NoAnswerCause.NO_ANSWER) for name in known if name not in listed]
    nodes = []
    for node in current:
        last = known.get(node.name)
        if last is None:
            nodes.append(node)
            continue
        answered_ms = None
        if node.silence is not None:
            answered_ms = before.time_ms if last.silence is None else (last.answered_ms or before.time_ms)
        stated = node if reading.cluster_answers else replace(last, silence=node.silence, booted_ms=node.booted_ms)
        nodes.append(replace(stated, answered_ms=answered_ms))
    return tuple(nodes)


def _completed_vm(vm: VmReading, last: VmReading | None, *, is_silent: bool) -> VmReading:
    if last is None:
        return vm
    if vm.state is None:
        return replace(last, node=vm.node, is_last_known=True)
    if is_silent and vm.addresses is None:
        # Only its role was read. An address that stops answering is just what people look up now.
        vm = replace(vm, addresses=last.addresses)
    if is_silent and last.is_unlisted and vm.state is last.state:
        vm = replace(vm, is_unlisted=True)
    return vm if vm.name else replace(vm, name=last.name)
