"""Whether the nodes that are left after a failure can carry the VMs in the busiest hour of a usual week.

Loads are added hour by hour before the peak is taken, because the peaks of VMs don't coincide. Two things can run out:
processor time, and the memory that guests with Dynamic Memory want then.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import HOUR_SECONDS, WEEK_HOURS, CurveKind, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.portable_math import cos_of_turns
from hvgui.cluster.values.units import format_bytes, in_seconds, nanoseconds

_Hours = NDArray[np.float64]
"""The last axis has a value for each hour."""
_CPU, _MEMORY = 0, 1
_WEEK_SECONDS = WEEK_HOURS * HOUR_SECONDS


class Shortage(NamedTuple):
    """What the remaining nodes lack together, however the VMs are spread over them."""

    what: str
    """`processors` or `memory`."""
    why: str
    """A clause that follows `if NODE1 fails, `."""


class Overload(NamedTuple):
    """The busiest of the remaining nodes."""

    node: NodeId
    share: float
    """What its VMs want of its processors. It can be more than 1."""
    when: str
    """`at the usual peak (Tue 14:00)`."""


def has_real_loads(cluster: Cluster) -> bool:
    """Return whether a cluster was imported. The loads of samples and planned clusters are made up, and not judged."""
    return bool(cluster.sources.origins)


def without_week(cluster: Cluster) -> list[VmId]:
    """Return the running VMs of an imported cluster whose processors have one load all week: their peak isn't known."""
    vms = cluster.vms.values() if has_real_loads(cluster) else ()
    return [vm.id for vm in vms if vm.assigned_bytes and vm.load.cpu.kind is CurveKind.CONSTANT]


class UsualPeak:
    """The loads of a cluster's running VMs through the week. With `time_ns`, only the hour of that moment counts."""

    def __init__(self, cluster: Cluster, time_ns: int | None = None, *, judges_any: bool = False) -> None:
        """`judges_any`: made-up loads count too."""
        self._cluster = cluster
        hour = None if time_ns is None else int(in_seconds(time_ns) // HOUR_SECONDS) % WEEK_HOURS
        self._hours = slice(None) if hour is None else slice(hour, hour + 1)
        self._is_one_hour = hour is not None
        # Nodes that power optimization has turned off are turned on again when they are needed.
        hosts = [node.id for node in cluster.nodes.values() if node.takes_vms or node.saves_power]
        is_judged = judges_any or has_real_loads(cluster)
        self._hosts = hosts if is_judged else []
        self._capacity = {
            node.id: np.array([cluster.logical_processors_of(node.id), node.memory_for_vms_bytes], dtype=np.float64)
            for node in cluster.nodes.values()
        }
        self._moving: dict[NodeId, _Hours] = {}
        """What the clustered VMs of each node want: a row of processors, and one of bytes."""
        self._all: dict[NodeId, _Hours] = {}
        for node in cluster.nodes if is_judged else ():
            running = [vm for vm in map(cluster.vms.__getitem__, cluster.vms_on(node)) if vm.assigned_bytes]
            self._moving[node] = self.wanted([vm for vm in running if vm.highly_available])
            self._all[node] = self._moving[node] + self.wanted([vm for vm in running if not vm.highly_available])
        self._has_dynamic_memory = is_judged and any(vm.memory.settings.dynamic for vm in cluster.vms.values())

    def shortage(self, lost: Collection[NodeId]) -> Shortage | None:
        """Return what runs out without these nodes, or None if the others have enough, or there are none."""
        left = [node for node in self._hosts if node not in lost]
        if not left:
            return None
        wanted, capacity = self._pooled(lost, left)
        others = self._cluster.nodes[left[0]].name if len(left) == 1 else "the other nodes"
        if wanted[_CPU].max() > capacity[_CPU]:
            share = f"{100 * wanted[_CPU].max() / capacity[_CPU]:.0f} %"
            when = self._when(wanted[_CPU])
            return Shortage("processors", f"the VMs need {share} of the processors of {others} {when}")
        if self._has_dynamic_memory and wanted[_MEMORY].max() > capacity[_MEMORY]:
            lacking = format_bytes(wanted[_MEMORY].max() - capacity[_MEMORY])
            when = self._when(wanted[_MEMORY])
            return Shortage("memory", f"the VMs need {lacking} more memory than is left on {others} {when}")
        return None

    def shortage_of_any(self, count: int) -> tuple[tuple[NodeId, ...], Shortage] | None:
        """Return so many nodes whose loss leaves a shortage, if there are any. It's the largest ones that matter."""
        up = [node.id for node in self._cluster.nodes.values() if node.is_up]
        for resource in (_CPU, _MEMORY):
            by_size = sorted(up, key=lambda node: (node not in self._hosts, -self._capacity[node][resource]))
            lost = tuple(sorted(by_size[:count]))
            if found := self.shortage(lost):
                return lost, found
        return None

    def pooled(self, lost: Collection[NodeId]) -> tuple[_Hours, NDArray[np.float64]]:
        """Return what the VMs want of the other nodes together, and what these have: processors, then memory."""
        left = [node for node in self._hosts if node not in lost]
        return self._pooled(lost, left) if left else (self.wanted(()), np.zeros(2))

    def overload_at_most(self, lost: NodeId) -> float:
        """Return how busy another node gets if it has to take all VMs of this one."""
        others = (node for node in self._hosts if node != lost)
        shares = ((self._all[node] + self._moving[lost])[_CPU].max() / self._capacity[node][_CPU] for node in others)
        return float(max(shares, default=0.0))

    def overload(self, lost: NodeId, placed: Mapping[VmId, NodeId] | None) -> Overload | None:
        """Return the busiest node after a failure. `placed`: where the VMs restart. None: they are spread evenly."""
        left = [node for node in self._hosts if node != lost]
        if not left:
            return None
        if placed is None:
            wanted, capacity = self._pooled((lost,), left)
            shares = {max(left, key=lambda node: self._all[node][_CPU].max()): wanted[_CPU] / capacity[_CPU]}
        else:
            arriving: dict[NodeId, list[VirtualMachine]] = {}
            for vm, node in placed.items():
                arriving.setdefault(node, []).append(self._cluster.vms[vm])
            shares = {
                node: (self._all[node] + self.wanted(vms))[_CPU] / self._capacity[node][_CPU]
                for node, vms in arriving.items()
            }
        busiest = max(shares, key=lambda node: shares[node].max(), default=None)
        return None if busiest is None else Overload(busiest, float(shares[busiest].max()), self._when(shares[busiest]))

    def _pooled(self, lost: Collection[NodeId], left: Sequence[NodeId]) -> tuple[_Hours, NDArray[np.float64]]:
        """Return what the VMs want of the remaining nodes together, and what these have."""
        wanted = np.sum([*(self._all[node] for node in left), *(self._moving[node] for node in lost)], axis=0)
        return wanted, np.sum([self._capacity[node] for node in left], axis=0)

    def wanted(self, vms: Sequence[VirtualMachine]) -> _Hours:
        """Return the logical processors and the bytes of memory that VMs want together."""
        # VMs of one kind share their curves, so each curve is scaled once.
        vcpus: dict[tuple[LoadCurve, int], int] = {}
        wanted = np.zeros((2, WEEK_HOURS))
        fixed_bytes = 0
        for vm in vms:
            key = (vm.load.cpu, vm.scheduling.limit_percent)
            vcpus[key] = vcpus.get(key, 0) + vm.vcpus
            settings = vm.memory.settings
            if settings.dynamic and vm.load.memory.busiest * settings.startup_bytes > settings.least_bytes:
                demand = hourly(vm.load.memory) * settings.startup_bytes
                wanted[_MEMORY] += np.minimum(np.maximum(demand, settings.least_bytes), settings.most_bytes)
            else:
                fixed_bytes += settings.least_bytes
        for (curve, limit_percent), count in vcpus.items():
            wanted[_CPU] += np.minimum(hourly(curve), limit_percent / 100.0) * count
        wanted[_MEMORY] += fixed_bytes
        return wanted[:, self._hours]

    def _when(self, by_hour: _Hours) -> str:
        if self._is_one_hour:
            return "at that hour"
        if by_hour.min() == by_hour.max():
            return "at their usual load"
        peak_ns = nanoseconds(int(by_hour.argmax()) * HOUR_SECONDS)
        return f"at the usual peak ({self._cluster.calendar.weekday_and_time(peak_ns)})"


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
