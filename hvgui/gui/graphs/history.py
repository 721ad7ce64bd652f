"""Stores the metrics of nodes and VMs for all graphs, and reads older ones from the lab file."""

from __future__ import annotations

import enum
import math
from collections import deque
from collections.abc import Sequence
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar

import numpy as np
from numpy.typing import NDArray
from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.cluster.records.storage import Slot
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.results.metrics import DiskActivity, MeasuredDisks, MetricsSample
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS, in_seconds, nanoseconds
from hvgui.gui.graphs.recordings import MigrationRecordings, StreamHistory
from hvgui.gui.graphs.ring_buffers import BlockRing, Series
from hvgui.gui.model.undo import holds_until, shared_until, shown_branch
from hvgui.lab.file.metric_history import spacing_seconds
from hvgui.lab.messages.frames import MemoryByVm

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import FigureHistory, Frame, VmFigures

_DISK_SAMPLES_FOR_FEW = 240
_DISK_SAMPLES_FOR_MANY = 60

STEPS_SECONDS = (1.0, 10.0, 60.0)
"""The step of each tier. The first one stores all samples."""

FEW_OBJECTS = 1_000
_ROWS_FOR_FEW = (600, 360, 240)
_ROWS_FOR_MANY = (120, 60, 60)
LONGEST_SECONDS = STEPS_SECONDS[-1] * (_ROWS_FOR_FEW[-1] + 1)
"""The longest time span that a graph can show."""

_NONE = -1

PAST_SECONDS = 3600.0
"""Minimum time span to read."""
_MIN_ROWS = 3
"""Old measurements are sparse, so a longer time span is read to get enough points for a line."""
_READ_AGAIN_SECONDS = 1800.0
"""A long graph reads its recording again before the recent measurements cease to reach back to what it has read."""
_SETTLE_MS = 300
"""Delay before reading, because only the moment where the user stops matters."""

_T = TypeVar("_T")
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
    LUNS = ("lun_iops", "lun_bytes_per_second", "lun_latency_seconds")
    VOLUMES = (
        "volume_iops",
        "volume_direct_bytes_per_second",
        "volume_redirected_bytes_per_second",
        "volume_latency_seconds",
        "volume_free_bytes",
    )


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

    def take(self, time_seconds: float, columns: Sequence[Series]) -> None:
        """Add a sample with one column per object. It must be later than the last one."""
        block = self._block_of(columns)
        for tier in self._tiers:
            tier.take(time_seconds, block)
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

    def series(self, row_of_object: int, quantities: Sequence[int], since_seconds: float) -> tuple[Series, ...]:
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
        counts |= {
            StoredMetrics.NODES: nodes,
            StoredMetrics.OVERHEADS: nodes,
            StoredMetrics.VMS: vms,
            StoredMetrics.VM_MEMORY: vms,
            StoredMetrics.VM_DISKS: vms,
        }
        for metrics in StoredMetrics:
            is_of_nodes = metrics in (StoredMetrics.NODES, StoredMetrics.OVERHEADS)
            absent = np.nan if is_of_nodes else 0.0
            self[metrics] = MetricHistory(len(metrics.value), counts[metrics], absent)
        self.owners = OwnerHistory()
        self.streams = StreamHistory()
        self.reached_ns = -1
        """The samples are complete from the first one up to this moment."""
        most = _DISK_SAMPLES_FOR_FEW if vms <= FEW_OBJECTS else _DISK_SAMPLES_FOR_MANY
        self.disks: deque[tuple[float, DiskActivity | MeasuredDisks]] = deque(maxlen=most)

    def take(self, sample: MetricsSample) -> None:
        """Add a sample, unless there already is one for that time or later."""
        time = in_seconds(sample.time_ns)
        if time > self[StoredMetrics.NODES].latest_seconds:
            for metrics, ring in self.items():
                ring.take(time, [getattr(sample, column) for column in metrics.value])
            self.owners.take(time, sample.vm_owner_node)
            if sample.disks is not None:
                self.disks.append((time, sample.disks))

    def forget_after(self, time_ns: int) -> None:
        """Discard everything after a moment, because history diverges there."""
        histories: tuple[MetricHistory | OwnerHistory | StreamHistory, ...] = (
            *self.values(),
            self.owners,
            self.streams,
        )
        for history in histories:
            history.forget_after(in_seconds(time_ns))
        while self.disks and self.disks[-1][0] > in_seconds(time_ns):
            self.disks.pop()
        self.reached_ns = min(self.reached_ns, time_ns)


class GraphHistory(QObject):
    """Stores the measurements of nodes, VMs, video streams and migrations of one bridge.

    Undoing or viewing the past only hides later data, because it may come back. Measurements from before the window
    opened, or from another branch, are read from the lab file.
    """

    past_came = Signal()
    """Emitted when earlier measurements were read from the lab file."""

    def __init__(self, bridge: Bridge) -> None:
        super().__init__(bridge)
        self._bridge = bridge
        self.migrations = MigrationRecordings()
        self.migrations.begin_at(bridge.opening_ended, bridge.opening_events, bridge.time_ns)
        self._cluster = bridge.cluster
        self._time_ns = bridge.time_ns
        self._timeline = bridge.timeline
        self.rings = self._current = RecentMetrics(bridge.cluster)
        """The measurements for the moment that is shown, and for the current branch."""
        self._hidden_after_ns: int | None = None
        self._past = PastMetrics(bridge, self)
        self._past.changed.connect(self.past_came)
        self.long_span_seconds: float | None = None
        """The time span that the user has selected, if only a recording has it. Other windows don't remember it."""
        self._long_pasts: dict[float, PastMetrics] = {}
        """Those of a recording that reach further back, by their length. The longer ones are coarser."""
        if bridge.time_ns > 0:
            self._past.ask()
        if bridge.latest is not None:
            self.rings.take(bridge.latest)
        bridge.frame_arrived.connect(self._on_frame)

    @property
    def nodes(self) -> MetricHistory:
        """The measurements of nodes."""
        return self.rings[StoredMetrics.NODES]

    @property
    def vms(self) -> MetricHistory:
        """The measurements of VMs."""
        return self.rings[StoredMetrics.VMS]

    @property
    def streams(self) -> StreamHistory:
        """The video streams. They aren't stored in the lab file."""
        return self.rings.streams

    @property
    def now_seconds(self) -> float:
        """The lab's clock at the last frame, in seconds."""
        return in_seconds(self._bridge.time_ns)

    @property
    def is_looking(self) -> bool:
        """Whether the past is shown."""
        return self._timeline is not None and self._timeline.looking_at_ns is not None

    def up_to_now(self, *columns: Series) -> tuple[Series, ...]:
        """Return columns, with times first, without data later than the moment that is shown."""
        times = columns[0]
        if self._hidden_after_ns is None or not len(times) or times[-1] <= self.now_seconds:
            return columns
        reached = int(np.searchsorted(times, self.now_seconds, side="right"))
        return tuple(column[:reached] for column in columns)

    def node_series(self, node: NodeId, since_seconds: float) -> tuple[Series, ...]:
        """Return times in seconds and the measurements of a node since it was created."""
        return self.seen(StoredMetrics.NODES, node, since_seconds)

    def vm_series(self, vm: VmId, since_seconds: float) -> tuple[Series, ...]:
        """Return times in seconds and the measurements of a VM since it was created."""
        return self.seen(StoredMetrics.VMS, vm, since_seconds)

    def memory_by_vm(self, node: NodeId, since_seconds: float) -> MemoryByVm:
        """Return the memory that each VM had on a node, whichever node it's on now.

        VMs that had none since `since_seconds` are left out.
        """
        (times,) = self.vms.series(0, (), since_seconds)
        vms, owned = self.rings.owners.on_node(node, times)
        assigned = self.vms.table(vms, StoredMetrics.VMS.value.index("vm_memory_bytes"), since_seconds) * owned
        whole = self._past_since(since_seconds).memory_by_vm(node, MemoryByVm(times, tuple(vms.tolist()), assigned))
        # One row before the span lets the graph begin at its edge.
        first = max(0, int(np.searchsorted(whole.times_seconds, since_seconds, side="right")) - 1)
        times, assigned = self.up_to_now(whole.times_seconds[first:], whole.assigned_bytes[first:])
        there = np.flatnonzero(assigned.any(axis=0))
        return MemoryByVm(times, tuple(whole.vms[place] for place in there), assigned[:, there])

    def disk_activity(self, vm: VmId, after_seconds: float) -> list[tuple[float, dict[Slot, float]]]:
        """Return times, and the bytes per second of each disk of a VM. They aren't stored in the lab file."""
        return [
            (seconds, activity.of(vm))
            for seconds, activity in self.rings.disks
            if after_seconds < seconds <= self.now_seconds
        ]

    def overhead_series(self, node: NodeId, since_seconds: float) -> tuple[Series, ...]:
        """Return times, and the hypervisor's use of a node: share of processors, and bytes."""
        return self.seen(StoredMetrics.OVERHEADS, node, since_seconds)

    def seen(self, metrics: StoredMetrics, row: int, since_seconds: float) -> tuple[Series, ...]:
        """Return times and the columns of one object. A new object has none before the next sample."""
        kept = self.rings[metrics]
        quantities = range(len(metrics.value))
        recent = tuple(np.empty(0) for _ in (None, *quantities))
        if row < kept.objects:
            recent = known(kept.series(row, quantities, since_seconds))
        return self.up_to_now(*self._past_since(since_seconds).preceding(metrics.value, row, recent))

    def line_of(self, column: str, row: int, since_seconds: float) -> tuple[Series, Series]:
        """Return the times at which one column of the samples was measured for an object, and its values."""
        stored = next(stored for stored in StoredMetrics if column in stored.value)
        recent: Columns = (np.empty(0), np.empty(0))
        if row < self.rings[stored].objects:
            recent = known(self.rings[stored].series(row, (stored.value.index(column),), since_seconds))
        times, values = self.up_to_now(*self._past.preceding((column,), row, recent))
        return times, values

    def _past_since(self, since_seconds: float) -> PastMetrics:
        """Return the earlier measurements for a graph that begins at a moment."""
        following = self._bridge.following
        if following is None or following.recorded_from_ns is None or self.long_span_seconds is None:
            return self._past
        span_seconds = round(self.now_seconds - max(since_seconds, in_seconds(following.recorded_from_ns)))
        if span_seconds <= PAST_SECONDS:
            return self._past
        # The length doubles, because the whole recording grows with every frame.
        length_seconds = PAST_SECONDS * 2 ** math.ceil(math.log2(span_seconds / PAST_SECONDS))
        past = self._long_pasts.get(length_seconds)
        if past is None:
            past = self._long_pasts[length_seconds] = PastMetrics(self._bridge, self, length_seconds)
            past.changed.connect(self.past_came)
        past.ask_if_stale()
        return past

    def _on_frame(self, frame: Frame) -> None:
        samples = frame.samples
        if self._bridge.cluster is not self._cluster:
            self._on_other_moment(frame.time_ns if frame.opening is None else frame.opening.time_ns)
            # The new state's own sample includes the requests made at that instant, which the next undo may revert.
            samples = tuple(sample for sample in samples if sample.time_ns > self.rings.reached_ns)
        elif frame.time_ns < self._time_ns:
            self.migrations.forget_after(frame.time_ns)
            self.rings.forget_after(frame.time_ns)
        self._time_ns = frame.time_ns
        self._timeline = self._bridge.timeline
        if not self.is_looking:
            self._drop_hidden_samples()
            for sample in samples:
                self.rings.take(sample)
            if frame.time_ns >= self.rings.reached_ns:
                self.rings.reached_ns = frame.time_ns
                self.streams.take(frame.streams)
            self.migrations.take(frame.migrations, self._bridge.cluster.tasks)
        self.migrations.take_events(frame.events)
        self.migrations.take_ended(frame.ended_tasks)

    # Another moment

    def _on_other_moment(self, time_ns: int) -> None:
        """Keep the measurements if they lead up to the new moment, and otherwise start over."""
        before = self._timeline
        timeline = self._bridge.timeline
        self._cluster = self._bridge.cluster
        until_ns, _ = holds_until(before, timeline, time_ns)
        self.migrations.begin_at(self._bridge.opening_ended, self._bridge.opening_events, until_ns)
        leads_there = time_ns <= self._current.reached_ns
        same_branch = True
        if timeline is not None:
            measured_on = timeline.branch if before is None else before.branch
            parted_ns = shared_until(timeline, measured_on, shown_branch(timeline))
            leads_there &= parted_ns is None or time_ns <= parted_ns
            same_branch = measured_on == timeline.branch
        self.rings = self._current if leads_there else RecentMetrics(self._cluster)
        if timeline is None or timeline.looking_at_ns is None or not same_branch:
            self._current = self.rings
        if not same_branch:
            self.rings.forget_after(time_ns)
        self._hidden_after_ns = time_ns
        for long_past in self._long_pasts.values():
            long_past.forget()
        self.streams.show_until(in_seconds(time_ns))
        if time_ns > 0 and self.nodes.oldest_seconds > max(0.0, in_seconds(time_ns) - PAST_SECONDS):
            self._past.ask()
        else:
            self._past.forget()

    def _drop_hidden_samples(self) -> None:
        """Forget the hidden measurements once there is nothing to redo."""
        hidden_ns = self._hidden_after_ns
        timeline = self._timeline
        can_redo = timeline is not None and timeline.redo_title is not None
        if hidden_ns is not None and not (can_redo and self._time_ns == hidden_ns):
            self.rings.forget_after(hidden_ns)
            self.streams.show_until(np.inf)
            self._hidden_after_ns = None


def history_of(bridge: Bridge) -> GraphHistory:
    """Return the history of a bridge. The first call creates it and should precede the first frame."""
    present = bridge.findChild(GraphHistory)
    if isinstance(present, GraphHistory):
        return present
    return GraphHistory(bridge)


def last_migration(bridge: Bridge, vm: VmId) -> Task | None:
    """Return the last live or quick migration of a VM that succeeded while the window was open."""
    kinds = (TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION)
    ended = history_of(bridge).migrations.ended_of(vm)
    for task in reversed(ended):
        if task.kind in kinds and task.state is TaskState.SUCCEEDED:
            return task
    return None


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

    def take(self, time_seconds: float, block: Series) -> None:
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

    def take(self, time_seconds: float, owner_nodes: Series) -> None:
        """Add a sample's owners."""
        while self._moves and self._moves[0].seconds < time_seconds - LONGEST_SECONDS:
            self._moves.popleft()
        if np.array_equal(owner_nodes, self._owners):
            return
        owners = np.full(max(len(owner_nodes), len(self._owners)), _NONE, dtype=np.int64)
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


class PastMetrics(QObject):
    """Belongs to a bridge. Empty until `ask`, and again after `forget`."""

    changed = Signal()
    """Emitted when data has arrived or can be requested, so that graphs are updated."""

    def __init__(self, bridge: Bridge, parent: QObject, length_seconds: float = PAST_SECONDS) -> None:
        super().__init__(parent)
        self._length_seconds = length_seconds
        self._bridge = bridge
        self._until_ns: int | None = None
        self._asked: Future[FigureHistory] | None = None
        self._asked_vms: dict[VmId, Future[VmFigures]] = {}
        self._nodes: FigureHistory | None = None
        self._asked_memory: dict[NodeId, Future[MemoryByVm]] = {}
        self._soon = QTimer(self)
        self._soon.setObjectName("read past figures")
        self._soon.setSingleShot(True)
        self._soon.setInterval(_SETTLE_MS)
        self._soon.timeout.connect(self._ask_nodes)

    def forget(self) -> None:
        """Forget the data, because the recorded measurements reach back far enough."""
        self._soon.stop()
        self._until_ns = None
        for future in (self._asked, *self._asked_vms.values(), *self._asked_memory.values()):
            if future is not None:
                future.cancel()
        self._asked = None
        self._nodes = None
        self._asked_vms = {}
        self._asked_memory = {}

    def ask(self) -> None:
        """Request the time before the moment that is shown, unless it changes soon."""
        self.forget()
        self._until_ns = self._bridge.time_ns
        self._soon.start()

    def ask_if_stale(self) -> None:
        """Ask, unless that was done a short while ago."""
        if self._until_ns is None or in_seconds(self._bridge.time_ns - self._until_ns) > _READ_AGAIN_SECONDS:
            self.ask()

    def preceding(self, names: tuple[str, ...], row: int, recent: Columns) -> Columns:
        """Return an object's recorded measurements, preceded by those from the file.

        `names` are the columns of a sample. For a VM, the first call starts reading them.
        """
        is_of_vm = names[0].startswith("vm_")
        older = self._of_vm(VmId(row), names) if is_of_vm else self._of_other(row, names)
        if older is None:
            return recent
        return _joined(known(older), recent)

    def _of_other(self, row: int, names: tuple[str, ...]) -> Columns | None:
        figures = self._nodes
        if figures is None:
            return None
        columns = [figures.more[name] if name in figures.more else getattr(figures, name) for name in names]
        if row >= columns[0].shape[1]:
            return None
        return (_seconds(figures.time_ns), *(column[:, row].astype(np.float64) for column in columns))

    def _of_vm(self, vm: VmId, names: tuple[str, ...]) -> Columns | None:
        future = self._asked_vms.get(vm)
        if future is None and self._until_ns is not None and not self._soon.isActive():
            begin = self._begin_ns(self._until_ns)
            future = self._asked_vms[vm] = self._bridge.session.vm_figures(vm, begin, self._until_ns)
            self._bridge.follow(future, self._on_read)
        figures = _result_if_ready(future)
        if figures is None:
            return None
        return (_seconds(figures.time_ns), *(getattr(figures, name.removeprefix("vm_")) for name in names))

    def memory_by_vm(self, node: NodeId, recent: MemoryByVm) -> MemoryByVm:
        """Return a node's recorded memory by VM, preceded by that from the file. The first call starts reading it."""
        future = self._asked_memory.get(node)
        if future is None and self._until_ns is not None and not self._soon.isActive():
            begin = self._begin_ns(self._until_ns)
            future = self._asked_memory[node] = self._bridge.session.memory_by_vm(node, begin, self._until_ns)
            self._bridge.follow(future, self._on_read)
        older = _result_if_ready(future)
        if older is None:
            return recent
        vms = sorted({*older.vms, *recent.vms})
        times, assigned = _joined(_widened(older, vms), _widened(recent, vms))
        return MemoryByVm(times, tuple(vms), assigned)

    def _on_read(self, _asked: Future[Any]) -> None:
        self.changed.emit()

    def _ask_nodes(self) -> None:
        if self._until_ns is None:
            return
        self._asked = self._bridge.session.figures(self._begin_ns(self._until_ns), self._until_ns)
        self._bridge.follow(self._asked, self._on_nodes_read)
        self.changed.emit()

    def _begin_ns(self, until_ns: int) -> int:
        timeline = self._bridge.timeline
        age_ns = timeline.present_ns - until_ns if timeline is not None else 0
        return max(0, until_ns - nanoseconds(max(self._length_seconds, _MIN_ROWS * spacing_seconds(age_ns))))

    def _on_nodes_read(self, future: Future[FigureHistory]) -> None:
        if future is not self._asked or future.cancelled() or future.exception() is not None:
            return
        figures = future.result()
        if len(figures.time_ns):
            self._nodes = figures
            self.changed.emit()


def _result_if_ready(future: Future[_T] | None) -> _T | None:
    if future is None or not future.done() or future.cancelled() or future.exception() is not None:
        return None
    return future.result()


def known(columns: Columns) -> Columns:
    """Remove times at which the object didn't exist, or for which no data was kept."""
    there = ~np.isnan(columns[1])
    if there.all():
        return columns
    return tuple(column[there] for column in columns)


def _seconds(time_ns: NDArray[np.int64]) -> Series:
    return time_ns / float(NANOSECONDS)


def _widened(memory: MemoryByVm, vms: list[VmId]) -> Columns:
    """Return the times, and the memory with a column for each of these VMs, which are in order."""
    assigned = np.zeros((len(memory.times_seconds), len(vms)))
    assigned[:, np.searchsorted(vms, memory.vms)] = memory.assigned_bytes
    return memory.times_seconds, assigned


def _joined(older: Columns, recent: Columns) -> Columns:
    """Return both parts without duplicates. Recorded measurements take precedence."""
    begins = recent[0][0] if len(recent[0]) else np.inf
    reaches = int(np.searchsorted(older[0], begins - 1e-6))
    return tuple(np.concatenate((old[:reaches], new)) for old, new in zip(older, recent, strict=True))
