"""Turns the loads of a recording into the histories that graphs read from a lab file too. NaN: not recorded."""

from collections.abc import Mapping

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.recording.live_readings import LoadColumn
from hvgui.lab.messages.frames import FigureHistory, MemoryByVm, VmFigures
from hvgui.real_cluster.following.past import RecordedPast

_MAX_ROWS = 1_500
_NOT_RECORDED = {
    "node": ("overhead_share", "shadow_bytes"),
    "lun": ("iops", "bytes_per_second", "latency_seconds"),
    "volume": ("iops", "direct_bytes_per_second", "redirected_bytes_per_second", "latency_seconds"),
}


def cluster_figures(past: RecordedPast, record: ClusterRecord, from_ns: int, to_ns: int) -> FigureHistory:
    """Return the loads of the nodes and volumes that a cluster has."""
    history = past.recording.load_history(past.clock.in_ms(from_ns), past.clock.in_ms(to_ns), _MAX_ROWS)
    rows = len(history.time_ms)
    nodes: dict[str, int] = {node.name: node.id for node in record.nodes}
    volumes: dict[str, int] = {volume.name: volume.id for volume in record.volumes}
    installed = _table(rows, nodes, {node.name: np.full(rows, node.memory_bytes, np.float32) for node in record.nodes})
    luns: dict[str, int] = {str(lun.id): lun.id for lun in record.luns}
    ids = {"node": nodes, "volume": volumes, "lun": luns}
    more: dict[str, NDArray[np.float32]] = {}
    for kind, names in _NOT_RECORDED.items():
        more |= {f"{kind}_{name}": _table(rows, ids[kind], {}) for name in names}
    more["volume_free_bytes"] = _table(rows, volumes, history.volume_free_bytes)
    more["total_iops"] = history.total_iops[:, np.newaxis]
    return FigureHistory(
        _times_ns(past, history.time_ms),
        _table(rows, nodes, history.node_cpu_share),
        installed - _table(rows, nodes, history.node_free_bytes),
        _table(rows, nodes, history.node_sent_bytes_per_second),
        _table(rows, nodes, history.node_received_bytes_per_second),
        history.total_cpu_share / np.float32(max(1, len(record.vms))),
        history.total_assigned_bytes,
        history.total_demand_bytes,
        more,
    )


def vm_figures(past: RecordedPast, vm: VmId, from_ns: int, to_ns: int) -> VmFigures:
    """Return the loads of one VM."""
    guid = past.ids.guid_of(vm)
    history = past.recording.vm_load_history([guid], past.clock.in_ms(from_ns), past.clock.in_ms(to_ns), _MAX_ROWS)
    cpu = history.vm_cpu_share[guid].astype(np.float64)
    iops = history.vm_iops[guid].astype(np.float64)
    unknown = np.full(len(cpu), np.nan)
    return VmFigures(
        _times_ns(past, history.time_ms),
        cpu,
        unknown,
        history.vm_assigned_bytes[guid].astype(np.float64),
        history.vm_demand_bytes[guid].astype(np.float64),
        np.array([past.ids.node(name) if name else np.nan for name in history.node[guid]], np.float64),
        unknown,
        unknown,
        iops,
        unknown,
        unknown,
    )


def memory_by_vm(past: RecordedPast, record: ClusterRecord, node: NodeId, from_ns: int, to_ns: int) -> MemoryByVm:
    """Return the memory that VMs had on a node, wherever they are now."""
    name = next(candidate.name for candidate in record.nodes if candidate.id == node)
    history = past.recording.node_memory_history(name, past.clock.in_ms(from_ns), past.clock.in_ms(to_ns), _MAX_ROWS)
    vms = {vm.guid.lower(): vm.id for vm in record.vms if vm.guid.lower() in history.vm_assigned_bytes}
    assigned = np.zeros((len(history.time_ms), len(vms)))
    for column, guid in enumerate(vms):
        assigned[:, column] = history.vm_assigned_bytes[guid]
    return MemoryByVm(_times_ns(past, history.time_ms) / NANOSECONDS, tuple(vms.values()), assigned)


def _times_ns(past: RecordedPast, times_ms: NDArray[np.int64]) -> NDArray[np.int64]:
    return np.array([past.clock.in_ns(time_ms) for time_ms in times_ms.tolist()], np.int64)


def _table(rows: int, ids: Mapping[str, int], by_name: Mapping[str, LoadColumn]) -> NDArray[np.float32]:
    table = np.full((rows, max(ids.values(), default=-1) + 1), np.nan, np.float32)
    columns = {name.casefold(): column for name, column in by_name.items()}
    for name, number in ids.items():
        table[:, number] = columns.get(name.casefold(), np.nan)
    return table
