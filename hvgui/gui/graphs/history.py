"""Stores recent measurements from the bridge for all graphs."""

from __future__ import annotations

import enum
from collections import deque
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.disk_activity import DiskActivity
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.metrics import MetricsSample
from hvgui.cluster.storage import Slot
from hvgui.cluster.tasks import Task, TaskKind, TaskState
from hvgui.cluster.units import in_seconds
from hvgui.gui.graphs.metric_history import FEW_OBJECTS, MetricHistory
from hvgui.gui.graphs.owner_history import OwnerHistory
from hvgui.gui.graphs.past_figures import PAST_SECONDS, PastFigures, known
from hvgui.gui.graphs.recordings import MigrationRecordings
from hvgui.gui.graphs.rings import Series
from hvgui.gui.graphs.streams import StreamHistory
from hvgui.gui.model.lineage import holds_until, shared_until, shown_branch
from hvgui.lab.messages.frames import MemoryByVm

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Frame

_DISK_SAMPLES_FOR_FEW, _DISK_SAMPLES_FOR_MANY = 240, 60


class Seen(enum.Enum):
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


class Rings(dict[Seen, MetricHistory]):
    """The recent measurements of a cluster, with the owners of its VMs and its video streams."""

    def __init__(self, cluster: Cluster) -> None:
        nodes, vms = len(cluster.nodes), len(cluster.vms)
        counts = {Seen.LUNS: len(cluster.luns), Seen.VOLUMES: cluster.last_volume_id + 1}
        counts |= {Seen.NODES: nodes, Seen.OVERHEADS: nodes, Seen.VMS: vms, Seen.VM_MEMORY: vms, Seen.VM_DISKS: vms}
        for one in Seen:
            self[one] = MetricHistory(
                len(one.value), counts[one], np.nan if one in (Seen.NODES, Seen.OVERHEADS) else 0.0
            )
        self.owners = OwnerHistory()
        self.streams = StreamHistory()
        self.reached_ns = -1
        """The samples are complete from the first one up to this moment."""
        most = _DISK_SAMPLES_FOR_FEW if vms <= FEW_OBJECTS else _DISK_SAMPLES_FOR_MANY
        self.disks: deque[tuple[float, DiskActivity]] = deque(maxlen=most)

    def take(self, sample: MetricsSample) -> None:
        """Add a sample, unless there already is one for that time or later."""
        time = in_seconds(sample.time_ns)
        if time > self[Seen.NODES].latest_seconds:
            for what, ring in self.items():
                ring.take(time, [getattr(sample, column) for column in what.value])
            self.owners.take(time, sample.vm_owner_node)
            if sample.disks is not None:
                self.disks.append((time, sample.disks))

    def forget_after(self, time_ns: int) -> None:
        """Discard everything after a moment, because history diverges there."""
        kept: tuple[MetricHistory | OwnerHistory | StreamHistory, ...] = (*self.values(), self.owners, self.streams)
        for one in kept:
            one.forget_after(in_seconds(time_ns))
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
        self.rings = self._current = Rings(bridge.cluster)
        """The measurements for the moment that is shown, and for the current branch."""
        self._hidden_after_ns: int | None = None
        self._past = PastFigures(bridge, self)
        self._past.changed.connect(self.past_came)
        if bridge.time_ns > 0:
            self._past.ask()
        if bridge.latest is not None:
            self.rings.take(bridge.latest)
        bridge.frame_arrived.connect(self._take)

    @property
    def nodes(self) -> MetricHistory:
        """The measurements of nodes."""
        return self.rings[Seen.NODES]

    @property
    def vms(self) -> MetricHistory:
        """The measurements of VMs."""
        return self.rings[Seen.VMS]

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
        return self.seen(Seen.NODES, node, since_seconds)

    def vm_series(self, vm: VmId, since_seconds: float) -> tuple[Series, ...]:
        """Return times in seconds and the measurements of a VM since it was created."""
        return self.seen(Seen.VMS, vm, since_seconds)

    def memory_by_vm(self, node: NodeId, since_seconds: float) -> MemoryByVm:
        """Return the memory that each VM had on a node, whichever node it's on now. VMs that had none since
        `since_seconds` are left out."""
        (times,) = self.vms.series(0, (), since_seconds)
        vms, owned = self.rings.owners.on_node(node, times)
        assigned = self.vms.table(vms, Seen.VMS.value.index("vm_memory_bytes"), since_seconds) * owned
        whole = self._past.memory_by_vm(node, MemoryByVm(times, tuple(vms.tolist()), assigned))
        # One row before the span lets the graph begin at its edge.
        first = max(0, int(np.searchsorted(whole.times_seconds, since_seconds, side="right")) - 1)
        times, assigned = self.up_to_now(whole.times_seconds[first:], whole.assigned_bytes[first:])
        there = np.flatnonzero(assigned.any(axis=0))
        return MemoryByVm(times, tuple(whole.vms[place] for place in there), assigned[:, there])

    def disk_activity(self, vm: VmId, after_seconds: float) -> list[tuple[float, dict[Slot, float]]]:
        """Return times, and the bytes per second of each disk of a VM. They aren't stored in the lab file."""
        return [(at, one.of(vm)) for at, one in self.rings.disks if after_seconds < at <= self.now_seconds]

    def overhead_series(self, node: NodeId, since_seconds: float) -> tuple[Series, ...]:
        """Return times, and the hypervisor's use of a node: share of processors, and bytes."""
        return self.seen(Seen.OVERHEADS, node, since_seconds)

    def seen(self, what: Seen, row: int, since_seconds: float) -> tuple[Series, ...]:
        """Return times and the columns of one object. A new object has none before the next sample."""
        kept, quantities = self.rings[what], range(len(what.value))
        recent = tuple(np.empty(0) for _ in (None, *quantities))
        if row < kept.objects:
            recent = known(kept.series(row, quantities, since_seconds))
        return self.up_to_now(*self._past.preceding(what.value, row, recent))

    def _take(self, frame: Frame) -> None:
        samples = frame.samples
        if self._bridge.cluster is not self._cluster:
            self._take_world(frame.time_ns if frame.opening is None else frame.opening.time_ns)
            # The new state's own sample includes the requests made at that instant, which the next undo may revert.
            samples = tuple(one for one in samples if one.time_ns > self.rings.reached_ns)
        elif frame.time_ns < self._time_ns:
            self.migrations.forget_after(frame.time_ns)
            self.rings.forget_after(frame.time_ns)
        self._time_ns, self._timeline = frame.time_ns, self._bridge.timeline
        if not self.is_looking:
            self._drop_what_cant_come_back()
            for sample in samples:
                self.rings.take(sample)
            if frame.time_ns >= self.rings.reached_ns:
                self.rings.reached_ns = frame.time_ns
                self.streams.take(frame.streams)
            self.migrations.take(frame.migrations, self._bridge.cluster.tasks)
        self.migrations.take_events(frame.events)
        self.migrations.take_ended(frame.ended_tasks)

    # Another moment

    def _take_world(self, time_ns: int) -> None:
        """Keep the measurements if they lead up to the new moment, and otherwise start over."""
        before, timeline = self._timeline, self._bridge.timeline
        self._cluster = self._bridge.cluster
        until_ns, _ = holds_until(before, timeline, time_ns)
        self.migrations.begin_at(self._bridge.opening_ended, self._bridge.opening_events, until_ns)
        leads_there, same_branch = time_ns <= self._current.reached_ns, True
        if timeline is not None:
            measured_on = timeline.branch if before is None else before.branch
            parted_ns = shared_until(timeline, measured_on, shown_branch(timeline))
            leads_there &= parted_ns is None or time_ns <= parted_ns
            same_branch = measured_on == timeline.branch
        self.rings = self._current if leads_there else Rings(self._cluster)
        if timeline is None or timeline.looking_at_ns is None or not same_branch:
            self._current = self.rings
        if not same_branch:
            self.rings.forget_after(time_ns)
        self._hidden_after_ns = time_ns
        self.streams.show_until(in_seconds(time_ns))
        if time_ns > 0 and self.nodes.oldest_seconds > max(0.0, in_seconds(time_ns) - PAST_SECONDS):
            self._past.ask()
        else:
            self._past.forget()

    def _drop_what_cant_come_back(self) -> None:
        """Forget the hidden measurements once there is nothing to redo."""
        hidden_ns, timeline = self._hidden_after_ns, self._timeline
        can_redo = timeline is not None and timeline.redo_title is not None
        if hidden_ns is not None and not (can_redo and self._time_ns == hidden_ns):
            self.rings.forget_after(hidden_ns)
            self.streams.show_until(np.inf)
            self._hidden_after_ns = None


def history_of(bridge: Bridge) -> GraphHistory:
    """Return the history of a bridge. The first call creates it and should precede the first frame."""
    present = bridge.findChild(GraphHistory)
    return present if isinstance(present, GraphHistory) else GraphHistory(bridge)


def last_migration(bridge: Bridge, vm: VmId) -> Task | None:
    """The last live or quick migration of a VM that succeeded while the window was open."""
    kinds = (TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION)
    ended = history_of(bridge).migrations.ended_of(vm)
    return next((one for one in reversed(ended) if one.kind in kinds and one.state is TaskState.SUCCEEDED), None)
