"""The measurements that all graphs draw: the recent ones of `metric_history`, preceded by those of `past_metrics`."""

import math
from functools import cache
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.records.storage import Slot
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.measurements.metric_history import Columns, MetricHistory, RecentMetrics, StoredMetrics
from hvgui.gui.measurements.past_metrics import PAST_SECONDS, PastMetrics, without_unknown
from hvgui.gui.measurements.recordings import MigrationRecordings, StreamHistory
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line, Series
from hvgui.gui.model.undo import holds_until, shared_until, shown_branch
from hvgui.lab.messages.frames import MemoryByVm

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Frame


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
        self._long_pasts: dict[float, PastMetrics] = {}
        """The past metrics of a recording that reach further back, by their length. The longer ones are coarser."""
        if bridge.time_ns > 0:
            self._past.ask()
        if bridge.latest is not None:
            self.rings.add(bridge.latest)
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

    def up_to_now(self, *columns: Series) -> Columns:
        """Return columns, with times first, without data later than the moment that is shown."""
        times = columns[0]
        if self._hidden_after_ns is None or not len(times) or times[-1] <= self.now_seconds:
            return columns
        reached = int(np.searchsorted(times, self.now_seconds, side="right"))
        return tuple(column[:reached] for column in columns)

    def node_series(self, node: NodeId, since_seconds: float) -> Columns:
        """Return times in seconds and the measurements of a node since it was created."""
        return self.seen(StoredMetrics.NODES, node, since_seconds)

    def vm_series(self, vm: VmId, since_seconds: float) -> Columns:
        """Return times in seconds and the measurements of a VM since it was created."""
        return self.seen(StoredMetrics.VMS, vm, since_seconds)

    def owners_of(self, vm: VmId, since_seconds: float) -> Line:
        """Return times in seconds, and the ID of the node that a VM was on."""
        (times,) = self.vms.series(0, (), since_seconds)
        recent = without_unknown((times, self.rings.owners.of_vm(vm, times)))
        times, owners = self.up_to_now(*self._past_since(since_seconds).preceding(("vm_owner_node",), vm, recent))
        return times, owners

    def memory_by_vm(self, node: NodeId, since_seconds: float) -> MemoryByVm:
        """Return the memory that each VM had on a node, whichever node it's on now.

        VMs that had none since `since_seconds` are left out.
        """
        (times,) = self.vms.series(0, (), since_seconds)
        vms, owned = self.rings.owners.on_node(node, times)
        assigned = self.vms.table(vms, StoredMetrics.VMS.value.index("vm_memory_bytes"), since_seconds) * owned
        memory = self._past_since(since_seconds).memory_by_vm(node, MemoryByVm(times, tuple(vms.tolist()), assigned))
        # One row before the span lets the graph begin at its edge.
        first = max(0, int(np.searchsorted(memory.times_seconds, since_seconds, side="right")) - 1)
        times, assigned = self.up_to_now(memory.times_seconds[first:], memory.assigned_bytes[first:])
        used_columns = np.flatnonzero(assigned.any(axis=0))
        return MemoryByVm(times, tuple(memory.vms[place] for place in used_columns), assigned[:, used_columns])

    def node_iops(self, node: NodeId, since_seconds: float) -> Line:
        """Return times, and the disk operations of the VMs that a node had then. The lab file doesn't store them."""
        latest = self._bridge.latest
        if latest is None or np.isnan(latest.vm_iops).all():
            return EMPTY_LINE
        disks = self.rings[StoredMetrics.VM_DISKS]
        (times,) = disks.series(0, (), since_seconds)
        vms, owned = self.rings.owners.on_node(node, times)
        iops = disks.table(vms, StoredMetrics.VM_DISKS.value.index("vm_iops"), since_seconds)
        is_measured = owned & ~np.isnan(iops)
        totals = iops.sum(axis=1, where=is_measured)
        is_known = is_measured.any(axis=1) | ~owned.any(axis=1)
        times, totals = self.up_to_now(times[is_known], totals[is_known])
        return times, totals

    def disk_activity(self, vm: VmId, after_seconds: float) -> list[tuple[float, dict[Slot, float]]]:
        """Return times, and a guest's bytes per second on each disk. They aren't stored in the lab file."""
        return [
            (seconds, activity.of_guest(vm))
            for seconds, activity in self.rings.disks
            if after_seconds < seconds <= self.now_seconds
        ]

    def overhead_series(self, node: NodeId, since_seconds: float) -> Columns:
        """Return times, and the hypervisor's use of a node: share of processors, and bytes."""
        return self.seen(StoredMetrics.OVERHEADS, node, since_seconds)

    def seen(self, metrics: StoredMetrics, row: int, since_seconds: float) -> Columns:
        """Return times and the columns of one object. A new object has none before the next sample."""
        history = self.rings[metrics]
        quantities = range(len(metrics.value))
        recent = tuple(np.empty(0) for _ in (None, *quantities))
        if row < history.objects:
            recent = without_unknown(history.series(row, quantities, since_seconds))
        return self.up_to_now(*self._past_since(since_seconds).preceding(metrics.value, row, recent))

    def line_of(self, column: str, row: int, since_seconds: float) -> Line:
        """Return the times at which one column of the samples was measured for an object, and its values."""
        stored = _stored_with(column)
        recent: Columns = EMPTY_LINE
        if row < self.rings[stored].objects:
            recent = without_unknown(self.rings[stored].series(row, (stored.value.index(column),), since_seconds))
        times, values = self.up_to_now(*self._past.preceding((column,), row, recent))
        return times, values

    def _past_since(self, since_seconds: float) -> PastMetrics:
        """Return the earlier measurements for a graph that begins at a moment."""
        following = self._bridge.following
        if following is None or following.recorded_from_ns is None:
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
            self._on_jump(frame.time_ns if frame.opening is None else frame.opening.time_ns)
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
                self.rings.add(sample)
            if frame.time_ns >= self.rings.reached_ns:
                self.rings.reached_ns = frame.time_ns
                self.streams.add(frame.streams)
            self.migrations.add(frame.migrations, self._bridge.cluster.tasks)
        self.migrations.add_events(frame.events)
        self.migrations.add_ended_tasks(frame.ended_tasks)

    # Jumps in time: undo, redo, looking at the past, and switching branches

    def _on_jump(self, time_ns: int) -> None:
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


@cache
def _stored_with(column: str) -> StoredMetrics:
    return next(stored for stored in StoredMetrics if column in stored.value)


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
