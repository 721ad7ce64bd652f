"""Turns the loads of a light reading into a sample for the graphs. What wasn't measured is NaN."""

from sys import intern

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.metrics import Column, MeasuredDisks, MetricsSample, disk_key
from hvgui.exchange.recording.live_readings import DiskLoad, LightReading, LoadColumn


def measured_sample(record: ClusterRecord, reading: LightReading, time_ns: int) -> MetricsSample:
    """Return the sample of a completed reading, whose states `record` has."""
    loads = reading.loads
    latencies = reading.vm_latency_seconds
    nodes = _RowsById({node.name.casefold(): node.id for node in record.nodes}, [node.name for node in reading.nodes])
    vms = _RowsById({vm.guid.casefold(): vm.id for vm in record.vms}, [vm.id for vm in reading.vms])
    installed = nodes.unknown()
    installed[[node.id for node in record.nodes]] = [node.memory_bytes for node in record.nodes]
    owners = np.zeros(vms.count)
    owners[[vm.id for vm in record.vms]] = [vm.owner for vm in record.vms]
    silent = {node.name for node in reading.nodes if node.silence is not None}
    assigned = loads.vm_assigned_bytes
    if silent:
        assigned = np.where([vm.node in silent for vm in reading.vms], np.float32(np.nan), assigned)
    # The graphs keep hundreds of samples, which would each have their own copies of the keys.
    rates = {intern(disk_key(disk.path)): disk for disk in reading.disks}
    volume_count = max((volume.id for volume in record.volumes), default=-1) + 1
    free = np.full(volume_count, np.nan)
    measured = {volume.name.casefold() for volume in reading.volumes if volume.free_bytes is not None}
    for volume in record.volumes:
        if reading.cluster_answers and volume.name.casefold() in measured:
            free[volume.id] = volume.size_bytes - volume.used_bytes
    volume_rates, volume_iops = _volume_traffic(record, rates, volume_count)
    cpu = vms.column(loads.vm_cpu_share)
    iops = vms.column(loads.vm_iops)
    lun_count = max((lun.id for lun in record.luns), default=-1) + 1
    lun_rates = np.full(lun_count, np.nan)
    lun_iops = np.full(lun_count, np.nan)
    for volume in record.volumes:
        lun_rates[volume.lun] = volume_rates[volume.id]
        lun_iops[volume.lun] = volume_iops[volume.id]
    return MetricsSample(
        time_ns,
        node_cpu_share=nodes.column(loads.node_cpu_share),
        node_memory_bytes=installed - nodes.column(loads.node_free_bytes),
        node_sent_bytes_per_second=nodes.column(loads.node_sent_bytes_per_second),
        node_received_bytes_per_second=nodes.column(loads.node_received_bytes_per_second),
        vm_cpu_share=cpu,
        vm_cpu_wanted_share=vms.unknown(),
        vm_memory_bytes=vms.column(assigned),
        vm_memory_demand_bytes=vms.column(loads.vm_demand_bytes),
        vm_memory_target_bytes=vms.unknown(),
        vm_memory_balloon_bytes=vms.unknown(),
        node_overhead_share=nodes.unknown(),
        node_shadow_bytes=nodes.unknown(),
        link_sent_bytes_per_second=np.full(len(record.links), np.nan),
        link_received_bytes_per_second=np.full(len(record.links), np.nan),
        vm_iops=iops,
        vm_iops_wanted=vms.unknown(),
        lun_iops=lun_iops,
        lun_bytes_per_second=lun_rates,
        lun_latency_seconds=np.full(lun_count, np.nan),
        volume_direct_bytes_per_second=volume_rates,
        volume_redirected_bytes_per_second=np.full(volume_count, np.nan),
        volume_iops=volume_iops,
        volume_latency_seconds=np.full(volume_count, np.nan),
        volume_free_bytes=free,
        vm_owner_node=owners,
        disks=MeasuredDisks(
            {vm.id: vm.disks for vm in record.vms},
            {key: disk.bytes_per_second for key, disk in rates.items()},
            {key: disk.iops for key, disk in rates.items()},
            {vm.id: latencies[guid] for vm in record.vms if (guid := vm.guid.lower()) in latencies},
        ),
        vm_copy_bytes_per_second=vms.unknown(),
        vm_sent_bytes_per_second=vms.unknown(),
    )


def _volume_traffic(record: ClusterRecord, disks: dict[str, DiskLoad], volume_count: int) -> tuple[Column, Column]:
    """Return the bytes per second and the IOPS of each volume: those of its disks, as far as nodes have answered."""
    bytes_per_second = np.full(volume_count, np.nan)
    iops = np.full(volume_count, np.nan)
    if not disks:
        return bytes_per_second, iops
    for volume in record.volumes:
        bytes_per_second[volume.id] = iops[volume.id] = 0.0
    folders = {disk_key(volume.path) + "-": volume.id for volume in record.volumes}
    for key, disk in disks.items():
        for folder, volume_id in folders.items():
            if key.startswith(folder):
                bytes_per_second[volume_id] += disk.bytes_per_second
                iops[volume_id] += disk.iops
                break
    return bytes_per_second, iops


class _RowsById:
    """Rearranges a reading's values, which are in the order of its rows, into arrays that are indexed by ID."""

    def __init__(self, ids: dict[str, int], keys: list[str]) -> None:
        self.count = max(ids.values(), default=-1) + 1
        targets: NDArray[np.int64] = np.array([ids.get(key.casefold(), -1) for key in keys], dtype=np.int64)
        self._is_known = targets >= 0
        self._targets = targets[self._is_known]

    def unknown(self) -> Column:
        return np.full(self.count, np.nan)

    def column(self, values: LoadColumn) -> Column:
        column = self.unknown()
        column[self._targets] = values[self._is_known]
        return column
