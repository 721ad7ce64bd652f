"""Who reads and writes a volume or LUN: by VM and by node. What wasn't measured is NaN, or is left out."""

import math
from dataclasses import dataclass, field
from typing import NamedTuple

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.results.metrics import Column, DiskActivity, MeasuredDisks, MetricsSample, disk_key
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.storage_access import Access, volume_access
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.ids import LunId, NodeId, VmId
from hvgui.gui.style.translate import tr

BUSIEST = 5
_LEAD_TO_OVERTAKE = 1.25
"""A VM only passes the one above it when it's this much busier, so that the order doesn't flicker."""


class BusyRow(NamedTuple):
    """The traffic of one VM, or of all the others."""

    name: str
    iops: float
    bytes_per_second: float
    latency_seconds: float = math.nan
    vm: VmId | None = None
    is_redirected: bool = False


@dataclass(frozen=True)
class StorageTraffic:
    """The traffic of one second."""

    rows: tuple[BusyRow, ...] = ()
    node_bytes_per_second: dict[NodeId, float] = field(default_factory=dict)
    unmeasured_count: int = 0
    """How many running VMs are left out."""


class TrafficMeter:
    """Reads the samples for one place, and remembers the order of its busiest VMs."""

    def __init__(self, place: StoragePlace, lun: LunId) -> None:
        self._place = place
        self._lun = lun
        self._order: list[VmId] = []
        self._counter_names: dict[str, str] = {}
        self._is_assumed: dict[VmId, bool] = {}
        self._load_changes = -1

    def traffic_in(self, cluster: Cluster, sample: MetricsSample | None) -> StorageTraffic:
        """Return the traffic of a sample."""
        in_memory = [vm for vm in self._place.vms_in(cluster) if cluster.vms[vm].state.holds_memory]
        if sample is None or sample.disks is None:
            return StorageTraffic(unmeasured_count=len(in_memory))
        # A new VM is only in the next sample.
        vms = [vm for vm in in_memory if vm < len(sample.vm_iops)]
        if isinstance(sample.disks, MeasuredDisks):
            iops, rates = self._measured(cluster, sample, sample.disks, vms)
        else:
            iops, rates = self._simulated(sample, sample.disks)
            assumed = self._with_assumed_load(cluster, vms)
            iops[assumed] = rates[assumed] = np.nan
        known = np.array(vms, dtype=np.int64)
        known = known[~np.isnan(iops[known])]

        busiest = known[np.argsort(-iops[known], kind="stable")[:BUSIEST]].tolist()
        self._order = steady_order([vm for vm in self._order if vm in known], busiest, iops)
        rows = [self._row(cluster, sample, vm, float(iops[vm]), float(rates[vm])) for vm in self._order]
        others = known[~np.isin(known, self._order)]
        if len(others):
            name = tr("{count:,} more", count=len(others))
            rows.append(BusyRow(name, float(iops[others].sum()), float(rates[others].sum())))

        by_node = np.bincount(sample.vm_owner_node[known].astype(np.int64), weights=rates[known]).tolist()
        node_rates = {NodeId(node): rate for node, rate in enumerate(by_node) if rate > 0.0}
        return StorageTraffic(tuple(rows), node_rates, len(vms) - len(known))

    def _simulated(self, sample: MetricsSample, disks: DiskActivity) -> tuple[Column, Column]:
        """Return operations and bytes per second by VM ID. A guest's operations are of one size on all its disks."""
        count = len(sample.vm_iops)
        is_here = disks.entry_lun == self._lun
        rates = np.zeros(count)
        np.add.at(rates, disks.entry_vm[is_here], disks.entry_bytes_per_second[is_here])
        on_all_luns = np.bincount(disks.entry_vm, weights=disks.entry_bytes_per_second, minlength=count)
        on_all_storage = on_all_luns + disks.local_bytes_per_second
        shares = rates / np.maximum(on_all_storage, 1e-9)
        return sample.vm_iops * shares, rates

    def _measured(
        self, cluster: Cluster, sample: MetricsSample, disks: MeasuredDisks, vms: list[VmId]
    ) -> tuple[Column, Column]:
        iops = np.full(len(sample.vm_iops), np.nan)
        rates = iops.copy()
        for vm in vms:
            vm_iops = vm_rate = 0.0
            has_disks_elsewhere = False
            for disk in cluster.vms[vm].disks:
                if not self._place.holds(cluster, disk):
                    has_disks_elsewhere = True
                    continue
                counter = self._counter_name(disk.path)
                vm_iops += disks.iops.get(counter, math.nan)
                vm_rate += disks.bytes_per_second.get(counter, math.nan)
            # A recording only has the total of each VM.
            if math.isnan(vm_iops) and not has_disks_elsewhere:
                vm_iops = sample.vm_iops[vm]
            iops[vm] = vm_iops
            rates[vm] = vm_rate
        return iops, rates

    def _counter_name(self, path: str) -> str:
        if path not in self._counter_names:
            self._counter_names[path] = disk_key(path)
        return self._counter_names[path]

    def _with_assumed_load(self, cluster: Cluster, vms: list[VmId]) -> list[VmId]:
        if not cluster.sources.is_recorded:
            return []
        if self._load_changes != cluster.load_changes:
            self._load_changes = cluster.load_changes
            self._is_assumed.clear()
        for vm in vms:
            if vm not in self._is_assumed:
                self._is_assumed[vm] = source_of(cluster, Input.DISK_LOAD, cluster.vms[vm]).is_stand_in
        return [vm for vm in vms if self._is_assumed[vm]]

    def _row(self, cluster: Cluster, sample: MetricsSample, vm_id: VmId, iops: float, rate: float) -> BusyRow:
        vm = cluster.vms[vm_id]
        row = BusyRow(vm_label(cluster, vm), iops, rate, vm=vm_id)
        if (
            not iops
            or not source_of(cluster, Input.STORAGE_SPEED, cluster.luns[self._lun]).is_known
            or self._lun >= len(sample.lun_latency_seconds)
        ):
            return row
        if isinstance(sample.disks, DiskActivity):
            row = row._replace(latency_seconds=sample.disks.latencies_of(vm_id).get(self._lun, math.nan))
        volume = self._place.volume
        if volume is None or volume_access(cluster, vm.owner, cluster.volumes[volume]) is not Access.REDIRECTED:
            return row
        return row._replace(is_redirected=True)


def steady_order(shown: list[VmId], busiest: list[VmId], iops: Column) -> list[VmId]:
    """Return the VMs to show. Those that are `shown` keep their places until another one is clearly busier."""
    order: list[VmId] = []
    for vm in dict.fromkeys((*shown, *busiest)):
        passed = (place for place, other in enumerate(order) if iops[vm] > _LEAD_TO_OVERTAKE * iops[other])
        order.insert(next(passed, len(order)), vm)
    return order[:BUSIEST]
