"""The graphs of a VM's Summary: processor, memory, disks and network over one time axis, with what has happened."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtCore import QSignalBlocker, QSize, Signal
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QComboBox, QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.gui.cards.panels import Panel
from hvgui.gui.details.vm.story_strip import NodeStay, StoryStrip
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.chart import Chart, share_time_axis
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.mark_bands import band_of, marks_in_view
from hvgui.gui.graphs.pages.choices import graph_choices_of
from hvgui.gui.graphs.pages.graph_panel import SPAN_LABELS, SPANS_SECONDS
from hvgui.gui.graphs.pages.metric_panels import mark_loads, usual_lines
from hvgui.gui.graphs.plotting.plot import ChartStyle, Drawing, LineStyle
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.metric_history import StoredMetrics
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE
from hvgui.gui.model.drift import is_only_time
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.labels.vms import is_last_known, node_name
from hvgui.gui.model.objects import node_ref
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.model.vm_facts import VM_FACTS
from hvgui.gui.model.vm_marks import MarkKind, VmMark
from hvgui.gui.style.seen import is_seen
from hvgui.gui.style.settings import remember, remembered_number
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ElidedLabel, hbox, vbox, with_name

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView
    from hvgui.lab.messages.frames import Frame

_REFRESH_MS = 100
_SPAN_KEY = "vm summary/span-seconds"
_USUAL_SPAN_SECONDS = 600.0
_HEADINGS = {
    60.0: "The last minute",
    120.0: "The last 2 minutes",
    300.0: "The last 5 minutes",
    600.0: "The last 10 minutes",
    1800.0: "The last 30 minutes",
    3600.0: "The last hour",
}
"""A young lab's axis grows through these spans, so that it isn't mostly empty."""


class _LowChart(Chart):
    """One of four charts above each other, which have to fit on a laptop."""

    min_plot_pixels = 34

    def sizeHint(self) -> QSize:
        """The page scrolls if it's lower than what its parts would like, so they only ask for what they need."""
        return self.minimumSizeHint()


class VmHistory(Panel):
    """Follows the measurements while it's seen. Its lines don't glide between them, which saves most repaints."""

    refreshed = Signal()
    """Emitted when the figures have changed, so that the rest of the page can show the same ones."""

    def __init__(self, view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self._view = view
        self._bridge = view.bridge
        self._history = history_of(view.bridge)
        self._vm: VmId | None = None
        self._is_measured = view.bridge.following is not None
        self._proposed_span_seconds: float | None = None
        self.heading = ElidedLabel(self, role="strong", name="history heading")
        self.choice = self._span_choice()
        self.strip = StoryStrip(self)
        self.cpu = self._chart(ChartStyle(tr("Processor"), Quantity.SHARE, usual_lines("Used"), min_top=1.0))
        self.memory = self._chart(ChartStyle(tr("Memory"), Quantity.BYTES, usual_lines("Assigned", "Demand")))
        disk_lines = (*usual_lines("Used"), LineStyle(tr("Latency"), ColorRole.LIMIT, is_figure_only=True))
        self.disks = self._chart(ChartStyle(tr("Disks"), Quantity.OPERATIONS, disk_lines))
        self.network = self._chart(ChartStyle(tr("Network"), Quantity.RATE, usual_lines("Sent")))
        self.charts = [self.cpu, self.memory, self.disks, self.network]
        if self._is_measured:  # No reading has the network traffic of a VM.
            self.charts.pop().hide()
        for chart in self.charts[:-1]:
            chart.has_time_ruler = False
        share_time_axis(*self.charts)
        self.cpu.axis.add(self)
        head = hbox((self.heading, 1), self.choice, margins=(2, 0, 0, 2))
        column = vbox(head, self.strip, margins=(10, 6, 12, 6), spacing=2)
        for chart in self.charts:
            column.addWidget(chart, 5 if chart.has_time_ruler else 4)
        self.setLayout(column)
        self._timer = timer("vm history refresh", self, self.refresh, _REFRESH_MS)
        view.bridge.frame_arrived.connect(self._on_frame)
        self._history.past_came.connect(self.refresh_soon)

    def _span_choice(self) -> QComboBox:
        choice = with_name(QComboBox(self), "time span", tr("Time span"))
        for seconds, label in zip(SPANS_SECONDS, SPAN_LABELS, strict=True):
            choice.addItem(tr(label), seconds)
        wanted = remembered_number(_SPAN_KEY, _USUAL_SPAN_SECONDS)
        choice.setCurrentIndex(SPANS_SECONDS.index(wanted if wanted in SPANS_SECONDS else _USUAL_SPAN_SECONDS))
        choice.currentIndexChanged.connect(self._on_span_chosen)
        return choice

    def _chart(self, style: ChartStyle) -> Chart:
        chart = _LowChart(style, self)
        chart.is_measured = self._is_measured
        return chart

    def show_vm(self, vm: VmId) -> None:
        """Show another VM."""
        if vm == self._vm:
            return
        self._vm = vm
        self.cpu.show_all()
        for chart in self.charts:
            chart.refit_scale()
            chart.legend.forget_widths()
        self.refresh()

    def refresh_soon(self) -> None:
        """Refresh once for all that arrives in the next moment."""
        if is_seen(self) and not self._timer.isActive():
            self._timer.start()

    def refresh(self) -> None:
        """Draw the latest measurements and marks."""
        vm = None if self._vm is None else self._bridge.cluster.vms.get(self._vm)
        if vm is None or not self.isVisible():
            return
        self._follow_proposed_span()
        end = self._history.now_seconds
        span_seconds = self._span_seconds(end)
        start = end - span_seconds
        for chart in self.charts:
            # As in the dialogs, the axis counts from now. A look at the past needs the clock.
            chart.present_seconds = None if self._history.is_looking else end
        self._draw(vm, start, end)
        self._show_heading(span_seconds)
        self.follow_zoom()
        self.refreshed.emit()

    def _span_seconds(self, now_seconds: float) -> float:
        chosen_seconds = float(self.choice.currentData())
        if self._is_measured:
            return chosen_seconds
        return min([chosen_seconds, *(seconds for seconds in _HEADINGS if seconds >= now_seconds)])

    def _show_heading(self, span_seconds: float) -> None:
        drawing = self.memory.drawing
        if drawing is not None and len(drawing.lines[0][0]) > 1:
            heading = tr(_HEADINGS[span_seconds])
            if not self._is_measured and is_imported(self._bridge.cluster):  # It stands beside facts that were read.
                heading = tr("{span}, simulated", span=heading)
            self.heading.show_message(heading)
        elif self._history.is_looking:
            self.heading.show_message(tr("No data was recorded for this moment."))
        elif self._is_measured or self._bridge.pace.playing:
            self.heading.show_message(tr("No data yet."))
        else:
            self.heading.show_message(tr("No data yet. Press Play to start the simulation."))

    def _draw(self, vm: VirtualMachine, start: float, end: float) -> None:
        cluster = self._bridge.cluster
        history = self._history
        bands = tuple(map(band_of, marks_in_view(self._bridge, vm, start, end)))
        mark_loads(cluster, vm, self.cpu, self.memory)
        times, cpu, _, assigned, demand = history.vm_series(vm.id, start)
        self.cpu.draw(Drawing(((times, cpu),), start, end, bands))
        # The record may be a second ahead of the last sample, and the hardware beside the graphs shows the record.
        figures: dict[int, str | None] = {0: "–" if is_last_known(cluster, vm) else format_bytes(vm.assigned_bytes)}
        self.memory.draw(Drawing(((times, assigned), (times, demand)), start, end, bands, figures=figures))
        self.disks.mark_as_assumed(is_sample_assumed(cluster, vm, Input.DISK_LOAD))
        disk_times, iops, _ = history.seen(StoredMetrics.VM_DISKS, vm.id, start)
        latency = VM_FACTS["latency"].of(self._view, vm)
        figures = {1: None if latency.amount is None else latency.text}
        self.disks.draw(Drawing(((disk_times, iops), EMPTY_LINE), start, end, bands, figures=figures))
        if not self._is_measured:
            self.network.mark_as_assumed(is_sample_assumed(cluster, vm, Input.NETWORK_LOAD))
            network_times, sent = history.seen(StoredMetrics.VM_NETWORK, vm.id, start)
            self.network.draw(Drawing(((network_times, sent),), start, end, bands))

    # The strip is a user of the charts' axis.

    def follow_zoom(self) -> None:
        """Show the nodes and the marks of the time that the charts show."""
        vm = None if self._vm is None else self._bridge.cluster.vms.get(self._vm)
        if vm is None:
            return
        start, end = self.cpu.shown_span
        marks = marks_in_view(self._bridge, vm, start, end)
        stays = [] if self._bridge.cluster.is_standalone else self._stays(vm, start, marks)
        self.strip.show_story([stay for stay in stays if stay.start_seconds <= end], marks, (start, end))

    def follow_pointer(self) -> None:
        """The strip has no values to read."""

    def _stays(self, vm: VirtualMachine, start_seconds: float, marks: Sequence[VmMark]) -> list[NodeStay]:
        now_seconds = self._history.now_seconds
        times, owners = self._history.owners_of(vm.id, start_seconds)
        times = np.append(times, now_seconds)
        owners = np.append(owners, vm.owner)
        firsts = [0, *(np.flatnonzero(np.diff(owners)) + 1).tolist()]
        edges = [times.item(0), *(_moment_of_move(times.item(row - 1), times.item(row), marks) for row in firsts[1:])]
        cluster = self._bridge.cluster
        stays = []
        for row, began, ended in zip(firsts, edges, [*edges[1:], now_seconds], strict=True):
            node = NodeId(int(owners[row]))
            ref = node_ref(node) if node in cluster.nodes else None
            if ended >= start_seconds:
                stays.append(NodeStay(node_name(cluster, node), ref, max(began, start_seconds), ended))
        return stays

    # What causes a refresh

    def _on_frame(self, frame: Frame) -> None:
        if not is_only_time(frame):
            self.refresh_soon()

    def _on_span_chosen(self) -> None:
        remember(_SPAN_KEY, self.choice.currentData())
        self.cpu.show_all()
        self.refresh()

    def _follow_proposed_span(self) -> None:
        """Select the time span of a step of the tour. It isn't the user's choice, so it isn't remembered."""
        proposed_seconds = graph_choices_of(self._bridge).proposed_span_seconds
        if proposed_seconds not in (None, self._proposed_span_seconds):
            with QSignalBlocker(self.choice):
                self.choice.setCurrentIndex(self.choice.findData(proposed_seconds))
        self._proposed_span_seconds = proposed_seconds

    def showEvent(self, event: QShowEvent) -> None:
        """Draw what has changed while hidden."""
        super().showEvent(event)
        self.refresh()


def _moment_of_move(before_seconds: float, after_seconds: float, marks: Sequence[VmMark]) -> float:
    """Return when a VM has changed its node between two samples. They can be a minute apart, but a mark is exact."""
    for mark in marks:
        seconds = in_seconds(mark.began_ns)
        if mark.kind is MarkKind.MOVE and before_seconds <= seconds <= after_seconds + 1.0:
            return seconds
    return after_seconds
