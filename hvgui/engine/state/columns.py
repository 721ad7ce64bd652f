"""Tables for all VMs at once: the state of dynamic memory, and the measurements of load balancing.

The seconds in which no VM's memory will change are calculated ahead. That result only saves time: each second alone
would have the same result. It is discarded at every change, and never saved.
"""

from __future__ import annotations

from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import WINDOW_SAMPLES
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results import metrics
from hvgui.cluster.rules.dynamic_memory import takes_part
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.physics import balloon
from hvgui.engine.physics.balloon import Column, Rows

_ONES = ("_factor", "_weight")

_FIRST_SECONDS = 8
"""The length of the first look-ahead after memory has moved. Each further one is twice as long."""

RESOURCES = 4
"""Processors, memory, disk, network: the order of `WatchedResource`."""


class MemoryColumns:
    """Tables with a row for each VM ID. `average`: the demand that nodes use. `before`: the demand of the last second.
    `visible`: the most memory that the guest has seen since its start. `moving`: its memory is changing."""

    _COLUMNS = ("_factor", "_high", "_low", "_part", "_startup", "_weight", "average", "before", "moving", "visible")
    __slots__ = (*_COLUMNS, "_is_dynamic", "at_rest_with", "outlook")

    def __init__(self, cluster: Cluster) -> None:
        self.at_rest_with: dict[NodeId, int] | None = None
        """What the nodes had free in the last second, if no memory moved and no demand changed in it. Like `outlook`,
        it only saves work, and isn't part of the cluster's state."""
        self.outlook: CalmSeconds | None = None
        """Seconds in which no memory moves; None after any change."""
        self._is_dynamic: bool | None = None
        rows = cluster.vm_rows
        self._part = np.zeros(rows, dtype=np.bool_)
        self._startup, self._low, self._high = np.zeros(rows), np.zeros(rows), np.zeros(rows)
        self._factor, self._weight = np.ones(rows), np.ones(rows)
        self.average, self.before, self.visible = np.zeros(rows), np.zeros(rows), np.zeros(rows)
        self.moving = np.zeros(rows, dtype=np.bool_)
        for vm in cluster.vms.values():
            self.follow(cluster, vm)

    def fork(self) -> MemoryColumns:
        """Return an independent copy."""
        copy = MemoryColumns.__new__(MemoryColumns)
        for name in self._COLUMNS:
            setattr(copy, name, getattr(self, name).copy())
        copy.at_rest_with = copy.outlook = copy._is_dynamic = None
        return copy

    def narrow(self, rows: int) -> None:
        """Remove the VMs with higher IDs."""
        self._look_again()
        for name in self._COLUMNS:
            setattr(self, name, getattr(self, name)[:rows])

    def grow(self, rows: int) -> None:
        """Add rows for new VMs."""
        more = rows - len(self._part)
        if more <= 0:
            return
        self._look_again()
        for name in self._COLUMNS:
            column = getattr(self, name)
            filling = np.ones(more) if name in _ONES else np.zeros(more, dtype=column.dtype)
            setattr(self, name, np.concatenate([column, filling]))

    def forget(self, vm: VmId) -> None:
        """Clear the row of a deleted VM."""
        self._look_again()
        for name in self._COLUMNS:
            getattr(self, name)[vm] = 1.0 if name in _ONES else 0

    def follow(self, cluster: Cluster, vm: VirtualMachine, *, stands_still: bool = False) -> None:
        """Take the settings of a VM into account, and whether its memory can change."""
        row, settings = vm.id, vm.memory.settings
        part = settings.dynamic and not stands_still and takes_part(cluster, vm)
        if self._is_as_known(vm, takes_part=part):
            return
        self._look_again()
        self._part[row] = part
        self._startup[row] = settings.startup_bytes
        self._low[row], self._high[row] = settings.least_bytes, settings.most_bytes
        self._factor[row], self._weight[row] = 1.0 + settings.buffer_percent / 100.0, settings.weight
        if not vm.assigned_bytes:
            self.average[row] = self.before[row] = self.visible[row] = 0.0
        self.visible[row] = max(self.visible[row], vm.assigned_bytes)
        if not self._part[row]:
            self.moving[row] = False

    def _is_as_known(self, vm: VirtualMachine, *, takes_part: bool) -> bool:
        """Return whether nothing that matters here has changed in a VM since `outlook` was calculated."""
        row, settings, outlook = vm.id, vm.memory.settings, self.outlook
        return (
            outlook is not None
            and vm.assigned_bytes > 0
            and (outlook.assigned[row], outlook.owner[row]) == (vm.assigned_bytes, vm.owner)
            and self._part[row] == takes_part
            and self._startup[row] == settings.startup_bytes
            and (self._low[row], self._high[row]) == (settings.least_bytes, settings.most_bytes)
            and self._factor[row] == 1.0 + settings.buffer_percent / 100.0
            and self._weight[row] == settings.weight
        )

    def _look_again(self) -> None:
        """Discard what was calculated ahead."""
        self.at_rest_with = self.outlook = self._is_dynamic = None

    @property
    def is_dynamic(self) -> bool:
        """Return whether there is a VM whose memory can change."""
        if self._is_dynamic is None:
            self._is_dynamic = bool(self._part.any())
        return self._is_dynamic

    @property
    def parts(self) -> NDArray[np.bool_]:
        """Return the VMs whose memory can change."""
        return self._part

    @property
    def weight(self) -> Column:
        """Return the memory weight of each VM."""
        return self._weight

    @property
    def low(self) -> Column:
        """Return the minimum memory of each VM."""
        return self._low

    @property
    def band(self) -> Column:
        """Return by how much a fluctuating demand may differ from each VM's memory before that changes."""
        return np.maximum(balloon.BAND_SHARE * self.visible, balloon.BAND_BYTES)

    @property
    def startup(self) -> Column:
        """Return the startup memory of each VM."""
        return self._startup

    def hear(self, demand: Column, assigned: Column) -> NDArray[np.bool_]:
        """Record the demand of a second, and return the VMs whose demand hasn't changed."""
        steady: NDArray[np.bool_] = demand == self.before
        self.average = balloon.heard(self.average, demand, self.before, assigned)
        self.before = demand
        return steady

    def targets(self, assigned: Column, average: Column | None = None) -> Column:
        """Return the memory that each VM should have. For static memory, it's the present one.

        `average`: the demand to use instead of the present one.
        """
        want = balloon.wanted(self.average if average is None else average, self._factor, self._low, self._high)
        return np.where(self._part, want, assigned)

    def balloons(self, assigned: Column) -> Column:
        """Return how much memory each guest sees but can't use."""
        return np.where(self._part, np.maximum(self.visible - assigned, 0.0), 0.0)


class CalmSeconds:
    """The demand that the host will know at the end of each second, from `first_tick` on (row: second, column: VM).

    It is valid for one state of load curves and free memory (`holds_for`), and for these owners and this memory of VMs.
    """

    __slots__ = ("_last_tick", "assigned", "average", "demand", "first_tick", "holds_for", "owner", "span")

    def __init__(self, first_tick: int, holds_for: tuple[int, int], owner: Rows, assigned: Column) -> None:
        self.first_tick = self._last_tick = first_tick
        self.holds_for, self.owner, self.assigned = holds_for, owner.copy(), assigned.copy()
        self.average = self.demand = np.zeros((0, len(assigned)))
        self.span = _FIRST_SECONDS

    def reaches(self, tick: int) -> bool:
        """Return whether it covers this second. After its last row, memory is expected to change."""
        return tick <= self._last_tick

    def follow(self, before: CalmSeconds | None) -> None:
        """Look further ahead than the last time if no memory has changed since."""
        if before is not None and before._last_tick == self.first_tick - 1 and len(before.demand) == before.span:
            self.span = 2 * before.span

    def look(self, memory: MemoryColumns, demand: Column, free: dict[NodeId, int], *, is_still: bool) -> bool:
        """Keep these seconds' demands, up to the first second in which memory changes.

        `free`: the memory left on each node. `is_still`: neither memory nor any demand changed in the last second, so
        no memory changes as long as the demands stay the same. Returns whether that is still so at the end.
        """
        if is_still and (demand == memory.before).all():
            self._keep(demand, demand, len(demand))
            return True
        average = balloon.heard_over(memory.average, memory.before, demand, self.assigned)
        moves = self._moves(memory, average, demand, free)
        self._keep(average, demand, int(np.argmax(moves)) if moves.any() else len(moves))
        return False

    def _keep(self, average: Column, demand: Column, seconds: int) -> None:
        self.average, self.demand = average[:seconds], demand[:seconds]
        self.span = len(demand)
        self._last_tick = self.first_tick + seconds - (seconds == len(demand))
        if not seconds:
            # Memory usually changes for several seconds, so the next one isn't worth another look.
            self._last_tick += _FIRST_SECONDS

    def _moves(
        self, memory: MemoryColumns, average: Column, demand: Column, free: dict[NodeId, int]
    ) -> NDArray[np.bool_]:
        """Return for each second whether a VM's memory starts to change, or a node is short of memory."""
        gap = memory.targets(self.assigned, average) - self.assigned
        earlier = np.concatenate([memory.before[np.newaxis], demand[:-1]])
        begins = (np.abs(gap) > memory.band) | (demand > self.assigned) | (demand == earlier)
        nodes = max(free, default=-1) + 1
        room = np.zeros(nodes)
        room[list(free)] = list(free.values())
        places = (np.arange(len(gap))[:, np.newaxis] * nodes + self.owner).ravel()
        more = np.bincount(places, weights=gap.ravel(), minlength=len(gap) * nodes).reshape(len(gap), nodes)
        is_short = (more > room).any(axis=1) | bool((room < 0.0).any())
        moves: NDArray[np.bool_] = (begins & (gap != 0.0)).any(axis=1) | is_short
        return moves


class SamplesAhead(NamedTuple):
    """Future samples, calculated at once. They are valid while their basis stays the same, and are never saved."""

    basis: tuple[int | bytes, ...]
    """Everything that they were calculated from."""
    ticks: range
    """Their seconds."""
    sums: metrics.Column
    """By sample, resource and node: the demand of its VMs."""
    wants: metrics.Column
    """By sample, resource and VM."""


class LoadColumns:
    """The measurements as tables. They are replaced and never changed, so that copies can share them."""

    __slots__ = ("ahead", "filled", "held", "last_tip", "samples", "scale", "vm_means")

    def __init__(self, nodes: int = 0, vms: int = 0) -> None:
        self.samples: metrics.Column = np.zeros((WINDOW_SAMPLES, RESOURCES, nodes))
        """By sample (oldest first), resource and node."""
        self.filled: NDArray[np.int64] = np.zeros(nodes, dtype=np.int64)
        """By node: samples that count; fewer than `WINDOW_SAMPLES` after something has changed there."""
        self.held: NDArray[np.int64] = np.zeros((RESOURCES, nodes), dtype=np.int64)
        """By resource and node: the number of samples since the mean exceeded its limit."""
        self.vm_means: metrics.Column = np.zeros((RESOURCES, vms))
        """By resource and VM, in its own unit: the moving average of its demand, in which older seconds count less."""
        self.last_tip = 0
        self.scale: tuple[tuple[object, ...], metrics.Column] = ((), np.zeros((RESOURCES, 0)))
        """By resource and node: one unit as a share of the node, preceded by the records it was calculated from."""
        self.ahead: SamplesAhead | None = None

    def fork(self) -> LoadColumns:
        """Return an independent copy."""
        copy = LoadColumns.__new__(LoadColumns)
        copy.samples, copy.filled, copy.held = self.samples, self.filled, self.held
        copy.vm_means, copy.last_tip, copy.scale = self.vm_means, self.last_tip, self.scale
        copy.ahead = self.ahead
        return copy

    def emptied(self) -> LoadColumns:
        """Return empty measurements that continue the numbers of recommendations."""
        fresh = LoadColumns()
        fresh.last_tip = self.last_tip
        return fresh

    def take(self, shares: metrics.Column, wants: metrics.Column) -> None:
        """Add a sample of all nodes and VMs."""
        self._grow(shares.shape[1], wants.shape[1])
        self.samples = np.concatenate([self.samples[1:], shares[np.newaxis]])
        # The first sample of a VM counts as its mean.
        part = np.where(self.vm_means.any(axis=0), 1.0 / WINDOW_SAMPLES, 1.0)
        self.vm_means = self.vm_means + part * (wants - self.vm_means)
        self.filled = np.minimum(self.filled + 1, WINDOW_SAMPLES)

    def means(self) -> metrics.Column:
        """Return the average loads by resource and node."""
        means: metrics.Column = self.samples.sum(axis=0) / WINDOW_SAMPLES
        return means

    def start_anew(self, nodes: list[int]) -> None:
        """Discard the samples of nodes on which something has changed."""
        self.filled, self.held = self.filled.copy(), self.held.copy()
        self.filled[nodes] = 0
        self.held[:, nodes] = 0

    def narrow(self, nodes: int) -> None:
        """Discard the data of removed servers."""
        # Keep the arrays contiguous, as they are when restored, because sums over views may run in another order.
        self.samples = np.ascontiguousarray(self.samples[:, :, :nodes])
        self.filled, self.held = self.filled[:nodes].copy(), np.ascontiguousarray(self.held[:, :nodes])

    def _grow(self, nodes: int, vms: int) -> None:
        more = nodes - len(self.filled)
        if more > 0:
            self.samples = np.pad(self.samples, ((0, 0), (0, 0), (0, more)))
            self.filled = np.pad(self.filled, (0, more))
            self.held = np.pad(self.held, ((0, 0), (0, more)))
        more = vms - self.vm_means.shape[1]
        if more > 0:
            self.vm_means = np.pad(self.vm_means, ((0, 0), (0, more)))
