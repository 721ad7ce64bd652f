"""The processor time of all guests, second by second: what they need, what they get, and how much work they have done.

Shares are recalculated at every whole second and apply until the next. A change in between (a VM that starts or arrives
on another node) counts from the next second on. As long as nothing changes, many seconds are calculated at once. That
is only a cache of the second-by-second results, which is discarded at every change and never saved.
"""

from __future__ import annotations

from collections.abc import Iterable

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.releases.profiles import Limits
from hvgui.cluster.rules.guests import MAX_EMULATED_IOPS, MAX_EMULATED_NETWORK_BYTES_PER_SECOND, emulation_processors
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.physics.guest_load import (
    Claims,
    Curves,
    Use,
    processor_capacity,
    processor_overhead,
    share_processors,
)

Column = NDArray[np.float64]
_FEW = 32
"""With this few VMs, a whole block of seconds costs hardly more than one second."""
_MINUTES_AHEAD = 32
"""Minutes of disk growth that are calculated at once. Growth is checked once a minute."""
_VALUES_AHEAD = 2**17
"""Roughly how many demand values are calculated at once: enough to hide numpy's overhead, but few enough for a short
slice.
"""
_SHARES_AHEAD = 2**15
"""The same for shares, which are discarded at every change."""
_NO_LOAD = Load(cpu=LoadCurve())
_SETTINGS = ("_active", "_vcpus", "_assigned", "_reserve", "_emulated")
_ZEROS = (*_SETTINGS, "delivered", "pace", "work")
_ONES = ("_weight", "_limit")
_RUNS = (VmState.RUNNING, VmState.STARTING, VmState.STOPPING)


class _Ahead:
    """Several seconds that were calculated in advance, because nothing changes in between."""

    __slots__ = ("delivered", "first_tick", "pace", "work")

    def __init__(self, first_tick: int, delivered: Column, pace: Column, work: Column) -> None:
        self.first_tick = first_tick
        self.delivered, self.pace, self.work = delivered, pace, work


class Guests:
    """Tables with a row for each VM ID."""

    __slots__ = (
        "_active",
        "_ahead",
        "_assigned",
        "_burden",
        "_capacities",
        "_curves",
        "_emulated",
        "_limit",
        "_logical",
        "_owner",
        "_reserve",
        "_seconds",
        "_span",
        "_translation",
        "_vcpus",
        "_wanted",
        "_wanted_from",
        "_weight",
        "_with_drivers",
        "curve_changes",
        "delivered",
        "pace",
        "tick",
        "work",
    )

    def __init__(self, cluster: Cluster) -> None:
        rows = cluster.vm_rows
        self.tick = -1
        """The whole second whose shares currently apply."""
        self.delivered: Column = np.zeros(rows)
        """The processor time that each VM gets, in logical processors."""
        self.pace: Column = np.zeros(rows)
        """Delivered processor time as a share of the usual: seconds of work per second."""
        self.work: Column = np.zeros(rows)
        """Seconds of work done up to the beginning of `tick`."""
        self._owner = np.zeros(rows, dtype=np.int64)
        self._active = np.zeros(rows)
        self._vcpus: Column = np.zeros(rows)
        self._assigned: Column = np.zeros(rows)
        self._weight: Column = np.ones(rows)
        self._reserve: Column = np.zeros(rows)
        self._limit: Column = np.ones(rows)
        self._emulated: Column = np.zeros(rows)
        self._with_drivers = np.ones(rows, dtype=np.bool_)
        self._curves: dict[Use, Curves] = {}
        self._wanted: dict[Use, Column] = {}
        self._seconds: dict[Use, tuple[range, Column]] = {}
        self._wanted_from = -1
        self.curve_changes = 0
        """Increases whenever the guests' demands may differ from those calculated before."""
        self._ahead: _Ahead | None = None
        self._span = 1
        self.follow_nodes(cluster)
        for vm in cluster.vms.values():
            self.follow(vm)

    def fork(self) -> Guests:
        """Return an independent copy."""
        copy = Guests.__new__(Guests)
        copy.tick, copy.delivered, copy.pace, copy.work = self.tick, self.delivered, self.pace, self.work
        copy._owner, copy._active, copy._vcpus = self._owner.copy(), self._active.copy(), self._vcpus.copy()
        copy._assigned, copy._weight, copy._limit = self._assigned.copy(), self._weight.copy(), self._limit.copy()
        copy._reserve, copy._emulated = self._reserve.copy(), self._emulated.copy()
        copy._with_drivers = self._with_drivers.copy()
        # Shared, so that only the first of many forks reads the curves. A fork that discards them starts a new cache.
        copy._capacities, copy._curves = self._capacities, self._curves
        copy._logical, copy._translation = self._logical, self._translation
        copy._burden = self._burden
        copy._wanted, copy._wanted_from = self._wanted.copy(), self._wanted_from
        copy._seconds, copy.curve_changes = self._seconds.copy(), self.curve_changes
        copy._ahead, copy._span = self._ahead, self._span
        return copy

    # External changes

    def follow(self, vm: VirtualMachine, *, stands_still: bool = False) -> None:
        """Take a changed VM into account. `stands_still`: it doesn't work, whatever its state."""
        row, active = vm.id, float(vm.state in _RUNS and not stands_still)
        self._assigned[row] = vm.assigned_bytes
        self._follow_claims(vm)
        if self._owner[row] == vm.owner and self._active[row] == active and self._vcpus[row] == vm.vcpus:
            return
        self._owner[row], self._active[row], self._vcpus[row] = vm.owner, active, float(vm.vcpus)
        self._ahead = None

    def grow(self, rows: int) -> None:
        """Add rows for new VMs."""
        more = rows - len(self._owner)
        if more > 0:
            nothing, one = np.zeros(more), np.ones(more)
            self._owner = np.concatenate([self._owner, np.zeros(more, dtype=np.int64)])
            self._with_drivers = np.concatenate([self._with_drivers, np.ones(more, dtype=np.bool_)])
            for name in _ZEROS:
                setattr(self, name, np.concatenate([getattr(self, name), nothing]))
            for name in _ONES:
                setattr(self, name, np.concatenate([getattr(self, name), one]))
        self.forget_curves()

    def forget(self, vm: VmId) -> None:
        """Clear the row of a deleted VM."""
        self._owner[vm], self._with_drivers[vm] = 0, True
        for names, value in ((_SETTINGS, 0.0), (_ONES, 1.0)):
            for name in names:
                getattr(self, name)[vm] = value
        self.forget_curves()

    def _follow_claims(self, vm: VirtualMachine) -> None:
        """Update a VM's processor settings, and the cost of emulating its devices."""
        row, asked = vm.id, vm.scheduling
        self._with_drivers[row] = vm.guest.integration_components
        claims = (asked.weight / 100.0, asked.reserve_percent / 100.0, asked.limit_percent / 100.0)
        emulated = emulation_processors(vm.guest, vm.load)
        if (self._weight[row], self._reserve[row], self._limit[row], self._emulated[row]) != (*claims, emulated):
            self._weight[row], self._reserve[row], self._limit[row] = claims
            self._emulated[row] = emulated
            self._ahead = None

    def assign(self, vm: VmId, assigned_bytes: int) -> None:
        """Update only the VM's memory."""
        self._assigned[vm] = assigned_bytes

    def follow_nodes(self, cluster: Cluster) -> None:
        """Take added or removed servers into account."""
        nodes = max(cluster.nodes, default=-1) + 1
        # IDs that aren't nodes get any nonzero value, to allow division.
        self._capacities: Column = np.ones(nodes)
        self._logical: Column = np.ones(nodes)
        self._translation: Column = np.zeros(nodes)
        before = getattr(self, "_burden", np.zeros(0))[:nodes]
        self._burden: Column = np.concatenate([before, np.zeros(nodes - len(before))])
        for node in cluster.nodes.values():
            self._build(node.id, node.processor, cluster.profile.limits)

    def rebuild(self, node: NodeId, processor: Processor, limits: Limits) -> None:
        """Take the new processors of a node into account."""
        self._capacities, self._logical = self._capacities.copy(), self._logical.copy()
        self._translation = self._translation.copy()
        self._build(node, processor, limits)
        self._ahead = None

    def _build(self, node: NodeId, processor: Processor, limits: Limits) -> None:
        logical = limits.used_logical_processors(processor.logical)
        self._capacities[node] = processor_capacity(processor, logical)
        self._logical[node], self._translation[node] = logical, processor_overhead(processor)

    def set_burden(self, node: NodeId, processors: float) -> None:
        """Set how many processors a node uses itself, to compress memory for live migrations."""
        if self._burden[node] != processors:
            self._burden = self._burden.copy()
            self._burden[node] = processors
            self._ahead = None

    def idle_processors(self, node: NodeId) -> float:
        """Return how many processors of a node are idle in the present second."""
        mine = self._owner == node
        used = float((self.delivered + self.emulation)[mine].sum()) + float(self._burden[node])
        return max(0.0, float(self._capacities[node]) - used)

    @property
    def burden(self) -> Column:
        """Return how many processors each node uses itself. Don't change the result."""
        return self._burden

    def processors(self) -> tuple[Column, Column]:
        """Return the logical processors of each node, and the share that address translation takes. Don't change the
        result."""
        return self._logical, self._translation

    @property
    def emulation(self) -> Column:
        """Return how many processors emulating the devices of each VM takes."""
        return self._emulated * self._active

    @property
    def with_drivers(self) -> NDArray[np.bool_]:
        """Return the VMs whose devices aren't emulated. Don't change the result."""
        return self._with_drivers

    @property
    def most_iops(self) -> Column:
        """Return the maximum disk operations per second of each VM. Emulated devices are slow."""
        return np.where(self._with_drivers, np.inf, MAX_EMULATED_IOPS)

    @property
    def most_network_bytes_per_second(self) -> Column:
        """Return the maximum speed of each VM's network adapters."""
        return np.where(self._with_drivers, np.inf, MAX_EMULATED_NETWORK_BYTES_PER_SECOND)

    def forget_curves(self) -> None:
        """Read the load curves again, because a load has changed."""
        self._curves = {}
        self.forget_values()

    def forget_values(self) -> None:
        """Calculate the loads again, because the seed has changed."""
        self._wanted, self._seconds, self._ahead = {}, {}, None
        self.curve_changes += 1

    def assignment(self) -> tuple[NDArray[np.int64], Column, Column, Column]:
        """Return owner, running (1), virtual processors and memory of each VM. Don't change the result."""
        return self._owner, self._active, self._vcpus, self._assigned

    # Time

    def reach(self, tick: int, cluster: Cluster, seed: int) -> None:
        """Continue to the next whole second."""
        ahead = self._ahead
        row = tick - ahead.first_tick if ahead is not None else 0
        if ahead is None or row >= len(ahead.work):
            self._span = 1 if ahead is None else min(2 * self._span, self._most_shared())
            ahead = self._ahead = self._work_out(tick, cluster, seed)
            row = 0
        self.tick = tick
        self.delivered, self.pace, self.work = ahead.delivered[row], ahead.pace[row], ahead.work[row]

    def work_seconds(self, vm: VmId, now_ns: int) -> float:
        """Return how much a VM has worked since the beginning, in seconds of its usual load."""
        since = now_ns - self.tick * NANOSECONDS
        return float(self.work[vm]) + float(self.pace[vm]) * (since / NANOSECONDS)

    def _most(self) -> int:
        """Return how many seconds of needs are calculated in advance."""
        return min(256, max(1, _VALUES_AHEAD // max(1, len(self._owner))))

    def _most_shared(self) -> int:
        """Return how many seconds of shares are calculated in advance."""
        return max(1, _SHARES_AHEAD // max(1, len(self._owner)))

    def _work_out(self, tick: int, cluster: Cluster, seed: int) -> _Ahead:
        most = self._most()
        wanted = self.wanted(Use.CPU, tick, cluster, seed)
        row = tick % most
        wants = np.minimum(wanted[row : row + self._span], self._limit) * (self._vcpus * self._active)
        delivered = share_processors(wants, self._owner, self._left_for_guests(), self._claims())
        usual = self._curves[Use.CPU].usual * self._vcpus
        with np.errstate(divide="ignore", invalid="ignore"):
            pace = np.where(usual > 0.0, delivered / usual, self._active)
        work = np.empty_like(pace)
        work[0] = self.work + (self.pace if self.tick >= 0 else 0.0)
        if len(work) > 1:
            work[1:] = pace[:-1]
            np.add.accumulate(work, axis=0, out=work)
        return _Ahead(tick, delivered, pace, work)

    def _left_for_guests(self) -> Column:
        """Return what each node has left besides emulating devices."""
        left = self._capacities
        if self._burden.any():
            # Hyper-V gives VMs priority on the processors. Its own work gets at most half of them.
            left = left - np.minimum(self._burden, left / 2.0)
        if not self._emulated.any():
            return left
        taken = np.bincount(self._owner, weights=self.emulation, minlength=len(self._capacities))
        return np.maximum(left - taken, 0.0)

    def _claims(self) -> Claims | None:
        """Return weights and reserves. None: all have the default."""
        if (self._weight == 1.0).all() and not self._reserve.any():
            return None
        return Claims(self._weight, self._reserve * self._vcpus * self._active)

    def wanted_now(self, use: Use, cluster: Cluster, seed: int) -> Column:
        """Return the needs of all VMs in the present second."""
        tick = max(0, self.tick)
        block = self._wanted.get(use) if tick - tick % self._most() == self._wanted_from else None
        if block is None and (use is Use.GROWTH or (use is not Use.CPU and len(self._owner) > _FEW)):
            # This is rarely needed, so a whole block of seconds would be calculated for just one. But when it is, every
            # VM that starts writing in that second needs it.
            known = self._seconds.get(use)
            if known is None or tick not in known[0]:
                minutes = _MINUTES_AHEAD if use is Use.GROWTH and len(self._owner) <= _FEW else 1
                ticks = range(tick, tick + 60 * minutes, 60)
                known = self._seconds[use] = (ticks, self.wanted_in(use, ticks, cluster, seed))
            found: Column = known[1][known[0].index(tick)]
            return found
        block = self.wanted(use, tick, cluster, seed)
        row: Column = block[tick % len(block)]
        return row

    def wanted_at(self, use: Use, ticks: list[int], cluster: Cluster, seed: int) -> Column:
        """Return the needs of all VMs in some seconds, also past ones. A row is a second, a column a VM."""
        curves = self._curves_for(use, cluster)
        return np.array([curves.values(seed, tick, 1)[0] for tick in ticks])

    def wanted_in(self, use: Use, ticks: range, cluster: Cluster, seed: int) -> Column:
        """Return the needs of all VMs in some seconds, as `wanted_now` will then. A row is a second, a column a VM."""
        values = self._curves_for(use, cluster).values(seed, ticks.start, len(ticks), ticks.step)
        return np.minimum(values, 1.0) if use is Use.CPU else values

    def wanted(self, use: Use, tick: int, cluster: Cluster, seed: int) -> Column:
        """Return the block of calculated seconds that contains `tick`, in row `tick % len`."""
        most = self._most()
        first = tick - tick % most
        if first != self._wanted_from:
            self._wanted, self._wanted_from = {}, first
        block = self._wanted.get(use)
        if block is None:
            block = self._curves_for(use, cluster).values(seed, first, most)
            if use is Use.CPU:
                np.minimum(block, 1.0, out=block)
            self._wanted[use] = block
        return block

    def _curves_for(self, use: Use, cluster: Cluster) -> Curves:
        curves = self._curves.get(use)
        if curves is None:
            loads = list(self._loads(cluster))
            usual = [load.usual_cpu for load in loads] if use is Use.CPU else None
            curves = self._curves[use] = Curves(use, [_curve(load, use) for load in loads], usual)
        return curves

    def _loads(self, cluster: Cluster) -> Iterable[Load]:
        vms = cluster.vms
        for row in range(len(self._owner)):
            vm = vms.get(VmId(row))
            yield vm.load if vm is not None else _NO_LOAD


def _curve(load: Load, use: Use) -> LoadCurve:
    if use is Use.CPU:
        return load.cpu
    if use is Use.MEMORY:
        return load.memory
    if use is Use.GROWTH:
        return load.disk_growth_bytes_per_second
    return load.disk_iops if use is Use.DISK else load.network_bytes_per_second
