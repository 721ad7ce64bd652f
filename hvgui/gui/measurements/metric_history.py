"""Stores the recent measurements of all nodes, VMs and volumes in memory.

Each is kept in three tiers: every sample for minutes, and averages over longer steps for hours.
"""

import enum
from collections import deque
from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.results.metrics import DiskActivity, MeasuredDisks, MetricsSample
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.measurements.recordings import StreamHistory
from hvgui.gui.measurements.ring_buffers import BlockRing, Series

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster

_DISK_SAMPLES_FOR_FEW = 240
_DISK_SAMPLES_FOR_MANY = 60
STEPS_SECONDS = (1.0, 10.0, 60.0)
"""The step of each tier. The first one stores all samples."""
FEW_OBJECTS = 1_000
_ROWS_FOR_FEW = (600, 360, 240)
_ROWS_FOR_MANY = (120, 60, 60)
LONGEST_SECONDS = STEPS_SECONDS[-1] * (_ROWS_FOR_FEW[-1] + 1)
"""The longest time span that a graph can show."""
_NO_OWNER = -1
Columns = tuple[Series, ...]
"""Times in seconds, and each quantity."""


class StoredMetrics(enum.Enum):
    """The measurements stored from each sample."""

    NODES = (
        "node_cpu_share",
        "node_memory_bytes",
        "node_sent_bytes_per_second",
        "node_received_bytes_per_second",
    )
    OVERHEADS = ("node_overhead_share", "node_shadow_bytes")
    """The hypervisor's use of a node: share of processors, and bytes for shadow page tables."""
    VMS = ("vm_cpu_share", "vm_cpu_wanted_share", "vm_memory_bytes", "vm_memory_demand_bytes")
    VM_MEMORY = ("vm_memory_target_bytes", "vm_memory_balloon_bytes")
    VM_DISKS = ("vm_iops", "vm_iops_wanted")
    VM_NETWORK = ("vm_sent_bytes_per_second",)
    LUNS = ("lun_iops", "lun_bytes_per_second", "lun_latency_seconds")
    VOLUMES = (
        "volume_iops",
        "volume_direct_bytes_per_second",
        "volume_redirected_bytes_per_second",
        "volume_latency_seconds",
        "volume_free_bytes",
    )


_OF_NODES = (StoredMetrics.NODES, StoredMetrics.OVERHEADS)


class MetricHistory:
    """Stores several quantities of all nodes or VMs over time, using about 38 MB for 8,000 objects with 4 quantities.

    For up to 1,000 objects it covers 10 min by the second, 1 h in steps of 10 s, and 4 h by the minute; for more
    objects 2 min, 10 min and 1 h. `absent` marks times at which an object didn't exist.
    """

    def __init__(self, quantities: int, objects: int, absent: float = 0.0) -> None:
        rows = _ROWS_FOR_FEW if objects <= FEW_OBJECTS else _ROWS_FOR_MANY
        self._tiers = [
            _Tier(step, count, quantities, max(1, objects), absent)
            for step, count in zip(STEPS_SECONDS, rows, strict=True)
        ]
        self._absent = absent
        self._latest_seconds = -np.inf

    @property
    def objects(self) -> int:
        """The number of objects that it has room for."""
        return self._tiers[0].ring.objects

    @property
    def latest_seconds(self) -> float:
        """The time of the latest sample, or minus infinity if there is none."""
        return self._latest_seconds

    @property
    def oldest_seconds(self) -> float:
        """The time of the oldest stored row, or infinity if there is none."""
        return min(tier.ring.oldest_seconds for tier in self._tiers)

    def add(self, time_seconds: float, columns: Sequence[Series]) -> None:
        """Add a sample with one column per object. It must be later than the last one."""
        block = self._block_of(columns)
        for tier in self._tiers:
            tier.add(time_seconds, block)
        self._latest_seconds = time_seconds

    def _block_of(self, columns: Sequence[Series]) -> Series:
        """Return the columns at one length, and make room for new objects."""
        lengths = set(map(len, columns))
        if lengths == {self.objects}:
            return np.array(columns, dtype=np.float64)
        longest = max(lengths)
        if longest > self.objects:
            for tier in self._tiers:
                tier.widen(longest)
        block = np.full((len(columns), self.objects), self._absent)
        for index, column in enumerate(columns):
            block[index, : len(column)] = column
        return block

    def series(self, row_of_object: int, quantities: Sequence[int], since_seconds: float) -> Columns:
        """Return times and quantities of one object, from the finest tier that reaches back to `since_seconds`.

        Coarse tiers lag by up to one step. The missing end is taken from the finest tier.
        """
        tier = self._tier_since(since_seconds)
        times = tier.times()
        columns = [tier.values(quantity, row_of_object) for quantity in quantities]
        finest = self._tiers[0].ring
        if tier is not finest:
            tail = finest.times() > tier.youngest_seconds
            times = np.concatenate((times, finest.times()[tail]))
            columns = [
                np.concatenate((column, finest.values(quantity, row_of_object)[tail]))
                for column, quantity in zip(columns, quantities, strict=True)
            ]
        return (times, *columns)

    def table(self, rows_of_objects: NDArray[np.int64], quantity: int, since_seconds: float) -> Series:
        """Return one quantity of several objects at the times that `series` returns: (times, objects)."""
        tier = self._tier_since(since_seconds)
        finest = self._tiers[0].ring
        table = tier.table(quantity, rows_of_objects)
        if tier is finest:
            return table
        return np.concatenate((table, finest.table(quantity, rows_of_objects)[finest.times() > tier.youngest_seconds]))

    def _tier_since(self, since_seconds: float) -> BlockRing:
        rings = [tier.ring for tier in self._tiers]
        for ring in rings:
            if not ring.has_lost_rows or ring.oldest_seconds <= since_seconds:
                return ring
        return rings[-1]

    def forget_after(self, time_seconds: float) -> None:
        """Forget the samples after a moment, because the lab was rewound."""
        for tier in self._tiers:
            tier.forget_after(time_seconds, self._latest_seconds)
        self._latest_seconds = max(tier.ring.youngest_seconds for tier in self._tiers)


class RecentMetrics(dict[StoredMetrics, MetricHistory]):
    """The recent measurements of a cluster, with the owners of its VMs and its video streams."""

    def __init__(self, cluster: Cluster) -> None:
        nodes = len(cluster.nodes)
        vms = len(cluster.vms)
        counts = {StoredMetrics.LUNS: len(cluster.luns), StoredMetrics.VOLUMES: cluster.last_volume_id + 1}
        counts |= dict.fromkeys(_OF_NODES, nodes)
        for metrics in StoredMetrics:
            absent = np.nan if metrics in _OF_NODES else 0.0
            self[metrics] = MetricHistory(len(metrics.value), counts.get(metrics, vms), absent)
        self.owners = OwnerHistory()
        self.streams = StreamHistory()
        self.reached_ns = -1
        """The samples are complete from the first one up to this moment."""
        most = _DISK_SAMPLES_FOR_FEW if vms <= FEW_OBJECTS else _DISK_SAMPLES_FOR_MANY
        self.disks: deque[tuple[float, DiskActivity | MeasuredDisks]] = deque(maxlen=most)

    def add(self, sample: MetricsSample) -> None:
        """Add a sample, unless there already is one for that time or later."""
        time = in_seconds(sample.time_ns)
        if time > self[StoredMetrics.NODES].latest_seconds:
            for metrics, ring in self.items():
                ring.add(time, [getattr(sample, column) for column in metrics.value])
            self.owners.add(time, sample.vm_owner_node)
            if sample.disks is not None:
                self.disks.append((time, sample.disks))

    def forget_after(self, time_ns: int) -> None:
        """Discard everything after a moment, because history diverges there."""
        seconds = in_seconds(time_ns)
        for history in self.values():
            history.forget_after(seconds)
        self.owners.forget_after(seconds)
        self.streams.forget_after(seconds)
        while self.disks and self.disks[-1][0] > seconds:
            self.disks.pop()
        self.reached_ns = min(self.reached_ns, time_ns)


class _Tier:
    """A ring buffer of averages over steps of one length."""

    __slots__ = ("_absent", "_count", "_step", "_sums", "_until", "ring")

    def __init__(self, step_seconds: float, rows: int, quantities: int, objects: int, absent: float) -> None:
        self.ring = BlockRing(rows, quantities, objects, absent)
        self._absent = absent
        self._step = step_seconds
        self._sums = np.zeros((quantities, objects))
        self._count = 0
        self._until = -np.inf

    def add(self, time_seconds: float, block: Series) -> None:
        if self._step <= 1.0:
            self.ring.push(time_seconds, block)
            return
        if time_seconds < self._until:
            self._sums += block
            self._count += 1
            return
        self._push_average()
        self._until = (time_seconds // self._step + 1) * self._step
        self._sums = block.copy()
        self._count = 1

    def _push_average(self) -> None:
        middle_seconds = self._until - self._step / 2
        if self._count == 1:  # As in most steps while the clock skips ahead.
            self.ring.push(middle_seconds, self._sums)
        elif self._count:
            self.ring.push(middle_seconds, self._sums / self._count)

    def widen(self, objects: int) -> None:
        self.ring.widen(objects)
        # An object that is added during a step has no average for it.
        wider = np.full((len(self._sums), objects), self._absent if self._count else 0.0)
        wider[:, : self._sums.shape[1]] = self._sums
        self._sums = wider

    def forget_after(self, time_seconds: float, last_taken_seconds: float) -> None:
        """Remove everything that contains later samples."""
        if self._step <= 1.0:
            self.ring.forget_after(time_seconds)
        elif last_taken_seconds > time_seconds:
            self.ring.forget_after(time_seconds - self._step / 2)
            self._sums[:] = 0.0
            self._count = 0
            self._until = -np.inf


class _OwnerChanges(NamedTuple):
    """The VMs whose owner changed at one moment, and the nodes that they left."""

    seconds: float
    vms: NDArray[np.int64]
    left: NDArray[np.int64]


class OwnerHistory:
    """Stores the current owners and the moves that led to them, because owners rarely change and can't be averaged."""

    def __init__(self) -> None:
        self._owners = np.zeros(0, dtype=np.int64)
        self._moves: deque[_OwnerChanges] = deque()

    def add(self, time_seconds: float, owner_nodes: Series) -> None:
        """Add a sample's owners."""
        while self._moves and self._moves[0].seconds < time_seconds - LONGEST_SECONDS:
            self._moves.popleft()
        if np.array_equal(owner_nodes, self._owners):
            return
        owners = np.full(max(len(owner_nodes), len(self._owners)), _NO_OWNER, dtype=np.int64)
        before = owners.copy()
        owners[: len(owner_nodes)] = owner_nodes
        before[: len(self._owners)] = self._owners
        moved = np.flatnonzero(owners != before)
        # The first owners also count for the averages whose step began just before the first sample.
        if len(moved) and len(self._owners):
            self._moves.append(_OwnerChanges(time_seconds, moved, before[moved]))
        self._owners = owners

    def forget_after(self, time_seconds: float) -> None:
        """Revert the moves after a moment, because the lab was rewound."""
        while self._moves and self._moves[-1].seconds > time_seconds:
            last = self._moves.pop()
            self._owners[last.vms] = last.left

    def of_vm(self, vm: VmId, times: Series) -> Series:
        """Return the ID of a VM's owner at each of the ascending times. NaN: it didn't exist."""
        present_owner = float(self._owners[vm] if vm < len(self._owners) else _NO_OWNER)
        owners = np.full(len(times), present_owner)
        for move in reversed(self._moves):
            if not len(times) or move.seconds <= times[0]:
                break
            place = move.vms.searchsorted(vm)
            if place < len(move.vms) and move.vms[place] == vm:
                owners[: times.searchsorted(move.seconds)] = move.left[place]
        return np.where(owners == _NO_OWNER, np.nan, owners)

    def on_node(self, node: NodeId, times: Series) -> tuple[NDArray[np.int64], NDArray[np.bool_]]:
        """Return the VMs that a node owned at any of the ascending times, and an ownership mask: (times, VMs)."""
        first = times[0] if len(times) else np.inf
        moves = [move for move in self._moves if move.seconds > first]
        ever = self._owners == node
        for move in moves:
            ever[move.vms[move.left == node]] = True
        vms = np.flatnonzero(ever)
        owned = np.empty((len(times), len(vms)), dtype=np.bool_)
        owners = self._owners.copy()
        end = len(times)
        for move in reversed(moves):
            start = int(np.searchsorted(times, move.seconds))
            owned[start:end] = owners[vms] == node
            end = start
            owners[move.vms] = move.left
        owned[:end] = owners[vms] == node
        return vms, owned
