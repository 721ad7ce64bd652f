"""Records the totals of the cluster and paints them as four small graphs, without pyqtgraph."""

import enum
import math
from collections.abc import Iterable
from concurrent.futures import Future

import msgspec
import numpy as np
from PySide6.QtCore import QObject, Signal
from PySide6.QtGui import QColor, QContextMenuEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.assumed_figures import (
    CPU_USAGE,
    MEMORY_IN_USE,
)
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS, in_seconds, nanoseconds
from hvgui.gui.cards.card_style import CardStyle
from hvgui.gui.cards.graph_card import GraphCard
from hvgui.gui.cards.layout import GAP
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.measurements.ring_buffers import GAP_SECONDS, RowRing, Series, gap_moments, with_breaks
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView, is_unavailable
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.labels.states import part_of
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.model.undo import holds_until
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, popup_menu
from hvgui.lab.messages.frames import FigureHistory, Frame

_MIN_SECONDS = 10.0
_MAX_SECONDS = 180.0
"""A new lab stretches the history that it has across the full width."""

_ROWS = 3600
_READ_SECONDS = 600.0
_DELAY_MS = 300


class TotalStyle(msgspec.Struct, frozen=True):
    """How a total is named and drawn."""

    title: str
    quantity: Quantity
    meaning: str
    min_top: float = 1.0
    inputs: tuple[Input, ...] = ()
    """The inputs of the total, which decide whether it's marked as assumed."""


class Total(enum.IntEnum):
    """A cluster-wide quantity. The value is its column, which follows the time column."""

    CPU = 1
    MEMORY = 2
    MIGRATION = 3
    STORAGE = 4
    CLIENTS = 5
    """Connections of VMs that have failed, are paused-critical, or are being restarted by a failover."""


STYLES = {
    Total.CPU: TotalStyle("CPU", Quantity.SHARE, "CPU usage of all nodes that are up.", inputs=CPU_USAGE),
    Total.MEMORY: TotalStyle(
        "Memory in use",
        Quantity.BYTES,
        "Memory in use on all nodes that are up, with host reserves.",
        inputs=MEMORY_IN_USE,
    ),
    Total.MIGRATION: TotalStyle("Live migration", Quantity.RATE, "Data sent by all live migrations.", 1e6),
    Total.STORAGE: TotalStyle(
        "Storage", Quantity.OPERATIONS, "Disk operations of all virtual machines.", 10.0, (Input.DISK_LOAD,)
    ),
    Total.CLIENTS: TotalStyle(
        "Clients cut off",
        Quantity.COUNT,
        "Connections of VMs that have failed, are paused-critical or are failing over.",
    ),
}


class SmallGraph(GraphCard):
    """The last minutes of a total. A click enlarges it."""

    def __init__(self, total: Total, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName(f"graph of {total.name.lower()}")
        self.show_line(total, "", [])

    def show_line(self, total: Total, figure: str, points: list[tuple[float, float]], covered: str = "") -> None:
        """Show other values. `covered`: of how many nodes they are, such as `3 of 4`, if not of all."""
        self.total = total
        self.setToolTip(tr("{meaning} Click to enlarge.", meaning=tr(STYLES[total].meaning)))
        title = tr(STYLES[total].title)
        self._short_title = tr("Memory") if total is Total.MEMORY else title
        if covered:
            self._short_title = f"{self._short_title}, {covered}"
            title = tr("{title}, {covered} nodes", title=title, covered=covered)
        self.show_graph(title, figure, points)

    def line_color(self, inks: CardStyle) -> QColor:
        return {Total.MIGRATION: inks.migration, Total.CLIENTS: inks.tone(Rating.BAD)}.get(self.total, inks.accent)

    def short_title(self) -> str:
        return self._short_title

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Offer to enlarge the graph. The large one can be copied and saved."""
        menu = popup_menu(self)
        menu.addAction(tr("Enlarge"), self.click)
        menu.popup(event.globalPos())


class SmallGraphs(QWidget):
    """CPU, memory, live migration and storage. In an outage, the clients that are cut off replace live migration."""

    enlarged = Signal(object)
    """Emitted with the Total of the graph that was clicked."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self._view = cluster_view
        self.totals = ClusterTotals(cluster_view.bridge, self)
        self.totals.past_came.connect(self.refresh)
        self.graphs = [SmallGraph(total, self) for total in (Total.CPU, Total.MEMORY, Total.MIGRATION, Total.STORAGE)]
        row = hbox(margins=0, spacing=GAP)
        self.setLayout(row)
        following = cluster_view.bridge.following
        for graph in self.graphs:
            if following is not None and following.is_replay:
                graph.when_empty = tr("Not recorded")
            graph.clicked.connect(self._enlarge)
            row.addWidget(graph, 1)

    def _enlarge(self) -> None:
        graph = self.sender()
        if isinstance(graph, SmallGraph):
            self.enlarged.emit(graph.total)

    def refresh(self) -> None:
        """Show the minutes before the moment that is shown."""
        now = in_seconds(self._view.time_ns)
        cut_off = self.totals.clients_cut_off
        times = self.totals.series(Total.CPU, now - _MAX_SECONDS)[0]
        is_stale = not is_simulated() and bool(len(times)) and now - times[-1] > GAP_SECONDS
        end = float(times[-1]) if len(times) and not is_stale else now
        begin = float(times[0]) if len(times) else end
        span = min(_MAX_SECONDS, max(_MIN_SECONDS, end - begin))
        # The end of an outage stays in view until it has left the graph, unless VMs are migrating.
        was_cut_off = self.totals.series(Total.CLIENTS, end - span)[1].any()
        third = Total.MIGRATION
        if cut_off or (was_cut_off and not self._view.progress):
            third = Total.CLIENTS
        up = self._view.cluster.up_nodes
        answering = [node for node in up if node.unanswered_since_ns is None]
        covered = ""
        if len(answering) < len(up):
            covered = tr("{count} of {all}", count=len(answering), all=len(up))
        memory_bytes = sum(node.memory_bytes for node in answering)
        is_memory_read = not any(
            source_of(self._view.cluster, Topic.NODE_MEMORY, node).is_stand_in for node in answering
        )
        for graph, total in zip(self.graphs, (Total.CPU, Total.MEMORY, third, Total.STORAGE), strict=True):
            times, values = self.totals.series(total, end - span)
            is_in_span = times >= end - span
            times = times[is_in_span]
            values = values[is_in_span]
            style = STYLES[total]
            highest = float(values.max(initial=0.0))
            figure = style.quantity.text_of(float(values[-1])) if len(values) else "–"
            top = 1.25 * highest
            if total is Total.CPU:
                top = 1.0
            elif total is Total.MEMORY and len(values) and is_memory_read:
                if not covered:
                    figure = part_of(float(values[-1]), memory_bytes)
                top = max(highest, memory_bytes)
            elif total is Total.CLIENTS:
                figure = style.quantity.text_of(cut_off)
            figure = marked(figure, is_sample_assumed(self._view.cluster, None, *style.inputs))
            if not is_simulated():
                is_recent = len(times) and now - times[-1] <= 4 * GAP_SECONDS and answering
                if not is_recent:
                    figure = "–"
                times, values = with_breaks(times, values, gap_moments(times))
            shares = np.column_stack((1.0 - (end - times) / span, values / max(top, style.min_top)))
            graph.show_line(total, figure, [(x, y) for x, y in shares.tolist()], covered)


class ClusterTotals(QObject):
    """Records the totals of the last hour.

    For moments that this window didn't see, all but the clients come from the lab file: the storage from its LUNs, and
    live migrations from the passes of its latest tasks.
    """

    past_came = Signal()
    """Emitted when another moment is shown, or earlier values were read from the lab file."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._timeline = bridge.timeline
        self._ring = RowRing(_ROWS, len(Total) + 1)
        self._older: Series = np.empty((0, len(Total) + 1))
        self._valid_seconds = np.inf
        """While the past is shown, the time up to which the recorded rows belong to it."""
        self._seen_sending: set[TaskId] = set()
        self._cut_off: dict[VmId, int] = {}
        self._sent_bytes = 0
        self._sent_since_ns = bridge.time_ns
        self._reader = LiveQuery("read totals", bridge, self, self._read, debounce_ms=_DELAY_MS, is_background=True)
        self._reader.answered.connect(self._on_history_read)
        self._restart()
        bridge.frame_arrived.connect(self._on_frame)

    @property
    def clients_cut_off(self) -> int:
        """The number of connections to VMs that are unavailable now."""
        return sum(self._cut_off.values())

    def series(self, total: Total, since_seconds: float) -> tuple[Series, Series]:
        """Return times and values up to the moment that is shown."""
        now = in_seconds(self._bridge.time_ns)
        rows = self._ring.view()
        first, last = np.searchsorted(rows[:, 0], (since_seconds - 1.0, min(now, self._valid_seconds) + 1e-6))
        rows = rows[first:last]
        older = self._older
        if len(older):
            is_before = older[:, 0] < (rows[0, 0] if len(rows) else np.inf)
            is_after = older[:, 0] > (rows[-1, 0] if len(rows) else np.inf)
            rows = np.concatenate((older[is_before], rows, older[is_after]))
        rows = rows[~np.isnan(rows[:, total]) & (rows[:, 0] <= now + 1e-6)]
        return rows[:, 0], rows[:, total]

    def _restart(self) -> None:
        self._cut_off = {}
        self._older = self._older[:0]
        self._sent_bytes = 0
        self._sent_since_ns = self._bridge.time_ns
        self._seen_sending.clear()
        self._count_clients(self._bridge.cluster.vms.values())
        now = in_seconds(self._bridge.time_ns)
        times = self.series(Total.CPU, now - _READ_SECONDS)[0]
        self._reader.cancel()
        has_whole_span = len(times) and times[0] <= max(2.0, now - _READ_SECONDS) and times[-1] >= now - 2
        if now > 2 and not has_whole_span:
            self._reader.ask_once()

    def _on_frame(self, frame: Frame) -> None:
        if frame.opening is not None:
            until_ns, is_past = holds_until(self._timeline, self._bridge.timeline, frame.time_ns)
            self._timeline = self._bridge.timeline
            self._valid_seconds = in_seconds(until_ns) if is_past else np.inf
            if not is_past:
                self._ring.forget_after(in_seconds(until_ns))
            self._restart()
        self._count_clients(record for record in frame.changes.records if isinstance(record, VirtualMachine))
        for vm in frame.changes.removed_vms:
            self._cut_off.pop(vm, None)
        if self._valid_seconds == np.inf:
            self._count_sent(frame)
            self._record(frame)
        if frame.opening is not None:
            self.past_came.emit()

    def _count_clients(self, vms: Iterable[VirtualMachine]) -> None:
        if self._bridge.following is not None or not counts_clients(self._bridge.cluster):
            return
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
        for progress in frame.migrations:
            task = tasks.get(progress.task)
            if progress.link_bytes_per_second and task is not None and task.kind is TaskKind.LIVE_MIGRATION:
                rate += progress.link_bytes_per_second
                self._seen_sending.add(progress.task)
        self._sent_bytes = 0
        self._sent_since_ns = frame.time_ns
        weights = self._processors(len(frame.samples[-1].node_cpu_share), only_up=True)
        clients = self.clients_cut_off
        for sample in frame.samples:
            seconds = in_seconds(sample.time_ns)
            shares = sample.node_cpu_share[: len(weights)]
            if not len(self._ring) or seconds > self._ring.view()[-1, 0]:
                unread = weights[: len(shares)][np.isnan(shares)].sum()
                cpu = _sum_of_known(shares * weights[: len(shares)]) / max(1.0, weights.sum() - unread)
                memory_bytes = _sum_of_known(sample.node_memory_bytes)
                iops = _sum_of_known(sample.vm_iops)
                sent = np.nan if np.isnan(cpu) else rate
                self._ring.append((seconds, cpu, memory_bytes, sent, iops, clients))

    def _processors(self, count: int, *, only_up: bool) -> Series:
        weights = np.zeros(count)
        for node in self._bridge.cluster.nodes.values():
            if node.id < count and (node.is_up or not only_up):
                weights[node.id] = node.processor.logical
        return weights

    def _read(self) -> Future[FigureHistory]:
        until_ns = self._bridge.time_ns
        return self._bridge.session.figures(max(0, until_ns - nanoseconds(_READ_SECONDS)), until_ns)

    def _on_history_read(self, figures: FigureHistory) -> None:
        memory = np.nan_to_num(figures.node_memory_bytes)
        # A node that isn't up reports no memory.
        weights = self._processors(memory.shape[1], only_up=False) * (memory > 0)
        older = np.full((len(figures.time_ns), len(Total) + 1), np.nan)
        older[:, 0] = figures.time_ns / NANOSECONDS
        busy = (np.nan_to_num(figures.node_cpu_share) * weights).sum(axis=1)
        older[:, Total.CPU] = busy / np.maximum(1.0, weights.sum(axis=1))
        older[:, Total.MEMORY] = memory.sum(axis=1)
        # A recording has no values of LUNs, but the total of its VMs.
        if (operations := figures.more.get("total_iops", figures.more.get("lun_iops"))) is not None:
            is_saved = ~np.isnan(operations).all(axis=1)
            older[is_saved, Total.STORAGE] = np.nansum(operations[is_saved], axis=1)
        older[:, Total.MIGRATION] = _rates_of_passes(older[:, 0], (ended.task for ended in self._bridge.opening_ended))
        older[np.isnan(figures.node_memory_bytes).all(axis=1), 1:] = np.nan
        self._older = older
        self.past_came.emit()


def _sum_of_known(values: Series) -> float:
    """Return the sum of what was measured, or NaN if nothing was."""
    total = float(values.sum())
    if not math.isnan(total) or np.isnan(values).all():
        return total
    return float(np.nansum(values))


def _rates_of_passes(times_seconds: Series, tasks: Iterable[Task]) -> Series:
    """Return what live migrations sent per second, each value since the time before it."""
    edges = np.concatenate((times_seconds[:1] - 1.0, times_seconds))
    sent_bytes = np.zeros(len(edges))
    for task in tasks:
        if task.result is None:
            continue
        for done in task.result.memory_passes:
            span = in_seconds(done.started_ns), in_seconds(max(done.ended_ns, done.started_ns + 1))
            sent_bytes += np.interp(edges, span, (0.0, done.sent_bytes))
    durations = np.diff(edges)
    rates = np.diff(sent_bytes) / np.maximum(durations, 1e-3)
    return np.asarray(rates, dtype=np.float64)
