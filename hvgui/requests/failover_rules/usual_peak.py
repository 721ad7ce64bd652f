"""Whether the nodes that are left after a failure can carry the VMs in the busiest hour of a usual week.

Loads are added hour by hour before the peak is taken, because the peaks of VMs don't coincide. Two things can run out:
processor time, and the memory that guests with Dynamic Memory want then.
"""

from collections.abc import Collection, Mapping, Sequence
from copy import copy
from functools import cached_property, lru_cache
from math import ceil
from operator import attrgetter
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import HOUR_SECONDS, WEEK_HOURS, CurveKind, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.verdict import Reason, ReasonCode
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.portable_math import cos_of_turns
from hvgui.cluster.values.units import in_seconds, nanoseconds

_Hours = NDArray[np.float64]
"""The last axis has a value for each hour."""
_CPU, _MEMORY = 0, 1
_CACHED_CURVES_PER_VM = 6
_SURE_SHARE = 1.0 - 1e-9
"""A load below this share of a capacity stays below it, however its sum is rounded."""
_WEEK_SECONDS = WEEK_HOURS * HOUR_SECONDS
_SOURCE_OF_DEMAND = attrgetter("highly_available", "load", "scheduling", "vcpus", "memory.settings")
"""All that `demand_on` reads of a running VM."""


class _Demand(NamedTuple):
    """The hourly demand of a node's running VMs: of the clustered ones, and of all. See `UsualPeak.wanted`."""

    clustered: _Hours
    total: _Hours


def has_real_loads(cluster: Cluster) -> bool:
    """Return whether a cluster was imported. The loads of samples and planned clusters are made up."""
    return cluster.sources.is_recorded


def without_week(cluster: Cluster) -> list[VmId]:
    """Return the running VMs of an imported cluster whose processors have one load all week: their peak isn't known."""
    vms = cluster.vms.values() if has_real_loads(cluster) else ()
    return [vm.id for vm in vms if vm.assigned_bytes and vm.load.cpu.kind is CurveKind.CONSTANT]


class UsualPeak:
    """The loads of a cluster's running VMs through the week. With `time_ns`, only the hour of that moment counts."""

    def __init__(self, cluster: Cluster, time_ns: int | None = None) -> None:
        _forget_old_curves(len(cluster.vms))
        self._cluster = cluster
        self._is_one_hour = time_ns is not None
        self._hours = slice(None)
        if time_ns is not None:
            hour = int(in_seconds(time_ns) // HOUR_SECONDS) % WEEK_HOURS
            self._hours = slice(hour, hour + 1)
        # Nodes that power optimization has turned off are turned on again when they are needed.
        self._hosts = [node.id for node in cluster.nodes.values() if node.takes_vms or node.saves_power]
        self._demands: dict[NodeId, _Demand] = {}

    def after_change(self, cluster: Cluster, nodes: Collection[NodeId]) -> UsualPeak:
        """Return the loads of a cluster that only differs in the VMs of these nodes."""
        changed = copy(self)
        changed._cluster = cluster
        changed._demands = {node: demand for node, demand in self._demands.items() if node not in nodes}
        vars(changed).pop("_host_demands", None)
        return changed

    def borrow_demands(self, other: UsualPeak) -> None:
        """Take over the sums that are known of another cluster, for the nodes whose VMs want the same in both."""
        if other._hours != self._hours:
            return
        for node, demand in other._demands.items():
            if _want_the_same(self._running_on(node), other._running_on(node)):
                self._demands[node] = demand

    def _running_on(self, node: NodeId) -> list[VirtualMachine]:
        return [vm for vm in self._cluster.vms_owned_by(node) if vm.assigned_bytes]

    def demand_on(self, node: NodeId) -> _Demand:
        """Return what the running VMs of a node want."""
        if node not in self._demands:
            running = self._running_on(node)
            clustered = self.wanted([vm for vm in running if vm.highly_available])
            unclustered = [vm for vm in running if not vm.highly_available]
            total = clustered
            if unclustered:
                total = clustered + self.wanted(unclustered)
            self._demands[node] = _Demand(clustered, total)
        return self._demands[node]

    @cached_property
    def _host_demands(self) -> _Hours:
        """Return what each host and its VMs want."""
        demands = np.array([self.demand_on(node).total for node in self._hosts])
        for row, node_id in enumerate(self._hosts):
            node = self._cluster.nodes[node_id]
            if own_load := node.own_load_by_hour[self._hours] or node.own_load_processors:
                demands[row, _CPU] += own_load
        return demands

    @cached_property
    def _capacity(self) -> NDArray[np.float64]:
        """Return the logical processors and the memory of each host."""
        cluster = self._cluster
        rows = [(cluster.logical_processors_of(node), cluster.nodes[node].memory_for_vms_bytes) for node in self._hosts]
        return np.array(rows, dtype=np.float64)

    @cached_property
    def _has_dynamic_memory(self) -> bool:
        return any(vm.memory.settings.dynamic for vm in self._cluster.vms.values())

    def _rows_left(self, lost: Collection[NodeId]) -> list[int]:
        return [row for row, node in enumerate(self._hosts) if node not in lost]

    def _moving_demand(self, lost: Collection[NodeId]) -> _Hours:
        return sum((self.demand_on(node).clustered for node in lost), np.zeros((2, 1)))

    def pooled(self, lost: Collection[NodeId]) -> tuple[_Hours, NDArray[np.float64]]:
        """Return what is wanted of the other nodes together, and what these have: processors, then memory."""
        if not (left := self._rows_left(lost)):
            return self.wanted(()), np.zeros(2)
        return self._host_demands[left].sum(axis=0) + self._moving_demand(lost), self._capacity[left].sum(axis=0)

    def shortage(self, lost: Collection[NodeId], staying_down: Sequence[VirtualMachine] = ()) -> Reason | None:
        """Return what the other nodes lack together, however the VMs are spread. None: nothing, or there are none.

        `staying_down`: running clustered VMs that wouldn't run then.
        """
        if not (left := tuple(node for node in self._hosts if node not in lost)):
            return None
        wanted, capacity = self.pooled(lost)
        if staying_down:
            wanted = wanted - self.wanted(staying_down)
        if (share := float(wanted[_CPU].max() / capacity[_CPU])) > 1:
            return self._at_peak(Reason(ReasonCode.PROCESSORS_SHORT, nodes=left, share=share), wanted[_CPU])
        if (lacking_bytes := wanted[_MEMORY].max() - capacity[_MEMORY]) > 0 and self._has_dynamic_memory:
            reason = Reason(ReasonCode.MEMORY_SHORT, nodes=left, lacking_bytes=ceil(lacking_bytes))
            return self._at_peak(reason, wanted[_MEMORY])
        return None

    def shortage_of_any(self, count: int) -> tuple[tuple[NodeId, ...], Reason] | None:
        """Return `count` nodes whose loss leaves a shortage, and that shortage. Only the largest nodes are tried."""
        for lost in self._find_largest(count):
            if shortage := self.shortage(lost):
                return lost, shortage
        return None

    def measure_headroom(self) -> _Hours:
        """Return how much more VMs may want, on whichever nodes, before `shortage_of_any` finds one node."""
        headrooms = []
        for lost in self._find_largest(1):
            wanted, capacity = self.pooled(lost)
            headrooms.append(_SURE_SHARE * capacity[:, np.newaxis] - wanted)
        least: _Hours = np.min(headrooms, axis=0)
        return least

    def _find_largest(self, count: int) -> list[tuple[NodeId, ...]]:
        """Return the `count` nodes with the most processors, and those with the most memory if they are others."""
        up = [node.id for node in self._cluster.up_nodes]
        largest = []
        for resource in (_CPU, _MEMORY):
            sizes = {node: self._capacity[row, resource] for row, node in enumerate(self._hosts)}
            by_size = sorted(up, key=lambda node: -sizes.get(node, 0.0))
            largest.append(tuple(sorted(by_size[:count])))
        return list(dict.fromkeys(largest))

    def overload_at_most(self, lost: Collection[NodeId]) -> float:
        """Return how busy another node gets if it has to take all VMs of these."""
        if not (left := self._rows_left(lost)):
            return 0.0
        wanted = self._host_demands[left, _CPU] + self._moving_demand(lost)[_CPU]
        return float((wanted.max(axis=1) / self._capacity[left, _CPU]).max())

    def busiest(self, lost: Collection[NodeId], placed: Mapping[VmId, NodeId] | None) -> Reason | None:
        """Return the busiest of the nodes that take over. `placed`: where the VMs restart. None: estimate that."""
        arriving = self._estimate_arriving(lost) if placed is None else self._arriving(placed)
        rows = [row for row, node in enumerate(self._hosts) if node in arriving]
        if not rows:
            return None
        wanted = self._host_demands[rows, _CPU] + np.array([arriving[self._hosts[row]] for row in rows])
        shares = wanted / self._capacity[rows, _CPU, np.newaxis]
        worst = int(shares.max(axis=1).argmax())
        reason = Reason(ReasonCode.OVERLOADED, nodes=(self._hosts[rows[worst]],), share=float(shares[worst].max()))
        return self._at_peak(reason, shares[worst])

    def _arriving(self, placed: Mapping[VmId, NodeId]) -> dict[NodeId, _Hours]:
        """Return the processor load that each node gets from the VMs that restart on it."""
        if not placed:
            return {}
        wanted = _processors_wanted([self._cluster.vms[vm] for vm in placed])[:, self._hours]
        by_node: dict[NodeId, _Hours] = {}
        for node, row in zip(placed.values(), wanted, strict=True):
            by_node[node] = by_node[node] + row if node in by_node else row
        return by_node

    def _estimate_arriving(self, lost: Collection[NodeId]) -> dict[NodeId, _Hours]:
        """Estimate `_arriving` from the average load. As in a failover, each VM goes to the node with the fewest."""
        count_on = self._cluster.vm_count_on
        nodes = [(count_on(node), node) for node in self._hosts if node not in lost]
        moving = sum(map(count_on, lost))
        if not nodes or not moving:
            return {}
        # The nodes with the fewest VMs fill up to one level, and the first of them take what is left over.
        nodes.sort()
        total = moving
        takers = list[NodeId]()
        for count, node in nodes:
            if takers and count * len(takers) > total:
                break
            total += count
            takers.append(node)
        level, left_over = divmod(total, len(takers))
        arriving = {node: level + (place < left_over) - count_on(node) for place, node in enumerate(sorted(takers))}
        load_per_vm = self._moving_demand(lost)[_CPU] / moving
        return {node: count * load_per_vm for node, count in arriving.items() if count}

    def wanted(self, vms: Sequence[VirtualMachine]) -> _Hours:
        """Return the logical processors and the bytes of memory that VMs want together."""
        wanted = np.zeros((2, WEEK_HOURS))
        if not vms:
            return wanted[:, self._hours]
        wanted[_CPU] = _processors_wanted(vms).sum(axis=0)
        wanted[_MEMORY] = sum([vm.memory.settings.startup_bytes for vm in vms if not vm.memory.settings.dynamic])
        if dynamic := [vm for vm in vms if vm.memory.settings.dynamic]:
            sizes = [vm.memory.settings for vm in dynamic]
            demand = np.array([hourly(vm.load.memory) for vm in dynamic])
            demand *= _column([size.startup_bytes for size in sizes])
            np.maximum(demand, _column([size.least_bytes for size in sizes]), out=demand)
            np.minimum(demand, _column([size.most_bytes for size in sizes]), out=demand)
            wanted[_MEMORY] += demand.sum(axis=0)
        return wanted[:, self._hours]

    def _at_peak(self, reason: Reason, by_hour: _Hours) -> Reason:
        if self._is_one_hour or by_hour.min() == by_hour.max():
            return replace(reason, is_of_one_hour=self._is_one_hour)
        return replace(reason, peak_ns=nanoseconds(int(by_hour.argmax()) * HOUR_SECONDS))


def _processors_wanted(vms: Sequence[VirtualMachine]) -> _Hours:
    """Return a row for each of one or more VMs, with the logical processors that it wants in each hour of the week."""
    shares = np.array([hourly(vm.load.cpu) for vm in vms])
    np.minimum(shares, _column([vm.scheduling.limit_percent for vm in vms]) / 100.0, out=shares)
    shares *= _column([vm.vcpus for vm in vms])
    return shares


def _want_the_same(vms: Sequence[VirtualMachine], others: Sequence[VirtualMachine]) -> bool:
    """The order counts too, because it decides how their sum is rounded."""
    if len(vms) != len(others):
        return False
    changed = [(vm, other) for vm, other in zip(vms, others, strict=True) if vm is not other]
    return all(_SOURCE_OF_DEMAND(vm) == _SOURCE_OF_DEMAND(other) for vm, other in changed)


def _column(values: Sequence[float]) -> NDArray[np.float64]:
    return np.array(values, dtype=np.float64)[:, np.newaxis]


def _forget_old_curves(vm_count: int) -> None:
    """Empty the cache of `hourly` when it has grown too large for the cluster.

    Each full reading of a followed cluster has new curves, and the old ones would add up to some 200 MB.
    The largest cluster so far sets the limit, because forecasts come in between with small copies of it.
    """
    _CurveCache.limit = max(_CurveCache.limit, _CACHED_CURVES_PER_VM * vm_count)
    if hourly.cache_info().currsize > _CurveCache.limit:
        hourly.cache_clear()


class _CurveCache:
    """Holds the size at which the cache of `hourly` is emptied."""

    limit = 256


@lru_cache(maxsize=32_768)
def hourly(curve: LoadCurve) -> _Hours:
    """Return a curve's load in each hour of the lab's week. One that doesn't repeat weekly is always at its busiest."""
    hours = np.arange(WEEK_HOURS, dtype=np.float64) * HOUR_SECONDS
    is_weekly = curve.period_seconds >= HOUR_SECONDS
    if curve.kind is CurveKind.DAILY and is_weekly and _WEEK_SECONDS % curve.period_seconds == 0:
        values = curve.level + curve.swing * cos_of_turns((hours - curve.peak_seconds) / curve.period_seconds)
    elif curve.kind is CurveKind.RECORDED and _repeats_weekly(curve):
        values = np.array(curve.recorded)[(hours // curve.period_seconds).astype(np.int64) % len(curve.recorded)]
    else:
        values = np.full(WEEK_HOURS, curve.busiest)
    values = np.maximum(values, 0.0)
    values.flags.writeable = False
    return values


def _repeats_weekly(curve: LoadCurve) -> bool:
    length_seconds = curve.period_seconds * len(curve.recorded)
    return length_seconds > 0 and curve.period_seconds % HOUR_SECONDS == 0 and _WEEK_SECONDS % length_seconds == 0
