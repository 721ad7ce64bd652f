"""Fills a light reading with what was last known of everything that hasn't answered.

A completed reading stands on its own, so a recording can be opened at any moment.
"""

from __future__ import annotations

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.exchange.recording.readings import LightReading, MeasuredLoads, NodeReading, Silence, VmReading


def completed(reading: LightReading, before: LightReading | None) -> LightReading:
    """Return the reading with the last known nodes and VMs of `before`, which was completed too.

    Of the loads, only a VM's assigned memory is carried over, because the room on its node depends on it.
    """
    if before is None:
        return reading
    is_whole = reading.cluster_answers and all(node.silence is None for node in reading.nodes)
    if is_whole and all(vm.state is not None for vm in reading.vms):
        return reading
    nodes = _nodes(reading, before)
    answering = {node.name for node in nodes if node.silence is None and reading.cluster_answers}
    known = {vm.id: vm for vm in before.vms}
    vms = [_vm(vm, known.pop(vm.id, None)) for vm in reading.vms]
    vms += [replace(vm, is_last_known=True) for vm in known.values() if vm.node not in answering]
    loads = MeasuredLoads.unknown(len(nodes), len(vms))
    for name in MeasuredLoads.__struct_fields__:
        measured = getattr(reading.loads, name)
        getattr(loads, name)[: len(measured)] = measured
    rows_before = {vm.id: row for row, vm in enumerate(before.vms)}
    for row in np.flatnonzero(np.isnan(loads.vm_assigned_bytes)).tolist():
        if vms[row].id in rows_before:
            loads.vm_assigned_bytes[row] = before.loads.vm_assigned_bytes[rows_before[vms[row].id]]
    if reading.cluster_answers:
        return replace(reading, nodes=nodes, vms=tuple(vms), loads=loads)
    volumes, witness_is_online = before.volumes, before.witness_is_online
    return replace(
        reading, nodes=nodes, vms=tuple(vms), loads=loads, volumes=volumes, witness_is_online=witness_is_online
    )


def without_answers(time_ms: int) -> LightReading:
    """Return the reading that stands for a lost connection."""
    return LightReading(time_ms, (), (), MeasuredLoads.unknown(0, 0), cluster_answers=False)


def state_text(reading: LightReading, subject: NodeReading | VmReading) -> str:
    """Return the state of a node or VM in a completed reading, or `unknown` if it's only the last known one."""
    is_stale = subject.is_last_known if isinstance(subject, VmReading) else not reading.cluster_answers
    return "unknown" if is_stale or subject.state is None else str(subject.state.value)


def is_up(node: NodeReading) -> bool:
    """Return whether the cluster counts a node as one of its active members."""
    return node.state in (NodeState.UP, NodeState.PAUSED)


def _nodes(reading: LightReading, before: LightReading) -> tuple[NodeReading, ...]:
    known = {node.name: node for node in before.nodes}
    listed = {node.name for node in reading.nodes}
    unlisted = [NodeReading(name, silence=Silence.NO_ANSWER) for name in known if name not in listed]
    nodes = []
    for node in reading.nodes if reading.cluster_answers else (*reading.nodes, *unlisted):
        last = known.get(node.name)
        if last is None:
            nodes.append(node)
            continue
        answered_ms = before.time_ms if last.silence is None else last.answered_ms or before.time_ms
        stated = node if reading.cluster_answers else replace(last, silence=node.silence)
        nodes.append(replace(stated, answered_ms=None if node.silence is None else answered_ms))
    return tuple(nodes)


def _vm(vm: VmReading, last: VmReading | None) -> VmReading:
    if last is None:
        return vm
    if vm.state is None:
        return replace(last, node=vm.node, is_last_known=True)
    return vm if vm.name else replace(vm, name=last.name)
