"""Records the totals of the whole cluster for its graphs: CPU, memory, live migration, storage and clients."""

from __future__ import annotations

import enum
from collections.abc import Iterable
from concurrent.futures import Future

import numpy as np
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.ids import TaskId, VmId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.tasks import TaskKind
from hvgui.cluster.units import NANOSECONDS, in_seconds, nanoseconds
from hvgui.gui.graphs.rings import RowRing, Series
from hvgui.gui.kit.lab_questions import LabQuestions
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.incidents import is_unavailable
from hvgui.gui.model.lineage import holds_until
from hvgui.lab.messages.frames import FigureHistory, Frame

_ROWS = 3600
_READ_SECONDS = 600.0
_REST_MS = 300


class Total(enum.IntEnum):
    """A cluster-wide quantity. The value is its column, which follows the time column."""

    CPU = 1
    MEMORY = 2
    MIGRATION = 3
    STORAGE = 4
    CLIENTS = 5
    """Connections of VMs that have failed, are paused-critical, or are being restarted by a failover."""


class ClusterTotals(QObject):
    """Keeps the last hour. For moments that this window didn't see, CPU and memory are read from the lab file, which
    doesn't have the others."""

    past_came = Signal()
    """Emitted when another moment is shown, or earlier values were read from the lab file."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge, self._timeline = bridge, bridge.timeline
        self._ring = RowRing(_ROWS, len(Total) + 1)
        self._older: Series = np.empty((0, len(Total) + 1))
        self._valid_seconds = np.inf
        """While the past is shown, the time up to which the recorded rows belong to it."""
        self._seen_sending: set[TaskId] = set()
        self._cut_off: dict[VmId, int] = {}
        self._sent_bytes, self._sent_since_ns = 0, bridge.time_ns
        self._reader = LabQuestions[int](bridge, self, self._read, "read totals", _REST_MS)
        self._reader.answered.connect(self._take_older)
        self._begin()
        bridge.frame_arrived.connect(self._take)

    @property
    def clients_cut_off(self) -> int:
        """The number of connections to VMs that are unavailable now."""
        return sum(self._cut_off.values())

    def series(self, total: Total, since_seconds: float) -> tuple[Series, Series]:
        """Return times and values up to the moment that is shown."""
        now = in_seconds(self._bridge.time_ns)
        rows = self._ring.view()
        first, last = np.searchsorted(rows[:, 0], (since_seconds - 1.0, min(now, self._valid_seconds) + 1e-6))
        rows, older = rows[first:last], self._older
        if len(older):
            is_before = older[:, 0] < (rows[0, 0] if len(rows) else np.inf)
            is_after = older[:, 0] > (rows[-1, 0] if len(rows) else np.inf)
            rows = np.concatenate((older[is_before], rows, older[is_after]))
        rows = rows[~np.isnan(rows[:, total]) & (rows[:, 0] <= now + 1e-6)]
        return rows[:, 0], rows[:, total]

    def _begin(self) -> None:
        self._cut_off, self._older = {}, self._older[:0]
        self._sent_bytes, self._sent_since_ns = 0, self._bridge.time_ns
        self._seen_sending.clear()
        self._count_clients(self._bridge.cluster.vms.values())
        now = in_seconds(self._bridge.time_ns)
        times = self.series(Total.CPU, now - _READ_SECONDS)[0]
        self._reader.drop()
        if now > 2 and not (len(times) and times[0] <= max(2.0, now - _READ_SECONDS) and times[-1] >= now - 2):
            self._reader.put(self._bridge.time_ns)

    def _take(self, frame: Frame) -> None:
        if frame.opening is not None:
            until_ns, is_past = holds_until(self._timeline, self._bridge.timeline, frame.time_ns)
            was_past, self._timeline = self._valid_seconds < np.inf, self._bridge.timeline
            self._valid_seconds = in_seconds(until_ns) if is_past else np.inf
            if not is_past:
                self._ring.forget_after(
                    in_seconds(frame.time_ns if was_past and until_ns == frame.time_ns else until_ns)
                )
            self._begin()
        self._count_clients(one for one in frame.changes.records if isinstance(one, VirtualMachine))
        for vm in frame.changes.removed_vms:
            self._cut_off.pop(vm, None)
        if self._valid_seconds == np.inf:
            self._count_sent(frame)
            self._record(frame)
        if frame.opening is not None:
            self.past_came.emit()

    def _count_clients(self, vms: Iterable[VirtualMachine]) -> None:
        for vm in vms:
            if is_unavailable(self._bridge.cluster, vm):
                self._cut_off[vm.id] = vm.clients.connections
            elif self._cut_off:
                self._cut_off.pop(vm.id, None)

    def _count_sent(self, frame: Frame) -> None:
        """Add the data sent by live migrations that copied entirely between two rows, as happens at high speeds."""
        for task in frame.ended_tasks:
            if task.id in self._seen_sending:
                self._seen_sending.remove(task.id)
            elif task.kind is TaskKind.LIVE_MIGRATION and task.result is not None:
                self._sent_bytes += task.result.sent_bytes

    def _record(self, frame: Frame) -> None:
        if not frame.samples:
            return
        tasks = self._bridge.cluster.tasks
        rate = self._sent_bytes / max(in_seconds(frame.time_ns - self._sent_since_ns), 1e-3)
        for one in frame.migrations:
            if one.link_bytes_per_second and one.task in tasks and tasks[one.task].kind is TaskKind.LIVE_MIGRATION:
                rate += one.link_bytes_per_second
                self._seen_sending.add(one.task)
        self._sent_bytes, self._sent_since_ns = 0, frame.time_ns
        weights, clients = self._processors(len(frame.samples[-1].node_cpu_share), only_up=True), self.clients_cut_off
        for sample in frame.samples:
            seconds, shares = in_seconds(sample.time_ns), sample.node_cpu_share[: len(weights)]
            if not len(self._ring) or seconds > self._ring.view()[-1, 0]:
                cpu = float(shares @ weights[: len(shares)]) / max(1.0, weights.sum())
                self._ring.append((seconds, cpu, sample.node_memory_bytes.sum(), rate, sample.vm_iops.sum(), clients))

    def _processors(self, count: int, *, only_up: bool) -> Series:
        weights = np.zeros(count)
        for node in self._bridge.cluster.nodes.values():
            if node.id < count and (node.is_up or not only_up):
                weights[node.id] = node.processor.logical
        return weights

    def _read(self, until_ns: int) -> Future[FigureHistory]:
        return self._bridge.session.figures(max(0, until_ns - nanoseconds(_READ_SECONDS)), until_ns)

    def _take_older(self, _until_ns: int, figures: FigureHistory) -> None:
        memory = np.nan_to_num(figures.node_memory_bytes)
        # A node that isn't up reports no memory.
        weights = self._processors(memory.shape[1], only_up=False) * (memory > 0)
        older = np.full((len(figures.time_ns), len(Total) + 1), np.nan)
        older[:, 0] = figures.time_ns / NANOSECONDS
        busy = (np.nan_to_num(figures.node_cpu_share) * weights).sum(axis=1)
        older[:, Total.CPU], older[:, Total.MEMORY] = busy / np.maximum(1.0, weights.sum(axis=1)), memory.sum(axis=1)
        self._older = older
        self.past_came.emit()
