"""A node's memory: a graph by VM, available memory, overcommitment, and how many more VMs fit."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtCore import QPoint, QPointF, QRect, QSize, Qt
from PySide6.QtGui import QColor, QFontMetrics, QPainter, QPen, QPolygonF, QRegion
from PySide6.QtWidgets import QComboBox, QLabel, QSizePolicy, QVBoxLayout, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.vm_lookup import vm_label
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.graphs.axes import Clock, Quantity, time_ticks
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.history import GraphHistory
from hvgui.gui.graphs.metric_panels import MetricsPanel
from hvgui.gui.graphs.plot import ChartStyle, Drawing, LineStyle
from hvgui.gui.graphs.ring_buffers import Series
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, with_name
from hvgui.requests.checks.start_checks import overcommitment, room_for

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_MAX_KINDS = 400

_LIGHT = ("#0063a6", "#b54a00", "#00795a", "#a05195", "#7a6a00", "#c0392b", "#4b5fc7", "#5f8a1f", "#7b8190")
_DARK = ("#5db4f0", "#f5994e", "#3fcf9f", "#dd9bd3", "#e0cf5a", "#ff8a7d", "#9fb0ff", "#a8d35f", "#98a1b0")
MAX_LAYERS = len(_LIGHT) - 1
"""Colors of single VMs. The last one is for all others together."""
_LEGEND = 190
_RULER = 58


class HostMemoryPanel(MetricsPanel):
    """The memory of one node."""

    def __init__(self, bridge: Bridge, node: NodeId, parent: QWidget | None = None) -> None:
        record = bridge.cluster.nodes.get(node)
        name = record.name if record is not None else tr("a node that was removed")
        super().__init__(bridge, tr("Memory of {name}", name=name), parent)
        self.node = node
        self.figures = WrappedLabel(parent=self, name="host memory figures")
        self.stack = StackView(self.charts)
        self.kind = with_name(QComboBox(self), "consolidation kind", tr("How many more VMs like this one fit"))
        self.counter = WrappedLabel(parent=self, name="consolidation")
        self._fill_kinds()
        self._place()
        self.overhead = self.add_chart(
            ChartStyle(
                tr("Hypervisor"),
                Quantity.OVERHEAD,
                (LineStyle(tr("Processor time for address translation and emulation"), ColorRole.SECOND, filled=True),),
                min_top=0.05,
            )
        )
        self.overhead.setVisible(is_simulated())  # No reading measures it.
        shadow = (LineStyle(tr("Shadow page tables, 1 MB per VM"), ColorRole.THIRD, filled=True),)
        self.shadow = self.add_chart(ChartStyle(tr("Without SLAT"), Quantity.BYTES, shadow))
        self.kind.currentIndexChanged.connect(self.refresh_if_seen)

    def _place(self) -> None:
        row = hbox(QLabel(tr("More VMs like"), self), self.kind, (self.counter, 1), spacing=8)
        column = self.layout()
        if isinstance(column, QVBoxLayout):
            column.addWidget(self.figures)
            add_layout(column, row)
        charts = self.charts.layout()
        if charts is not None:
            charts.addWidget(self.stack)

    def _fill_kinds(self) -> None:
        vms = self.bridge.cluster.vms
        here = [vm for vm in self.bridge.cluster.vms_on(self.node) if vm in vms]
        others = [vm for vm in vms if vms[vm].owner != self.node]
        for vm in [*here, *others][:_MAX_KINDS]:
            self.kind.addItem(vm_label(self.bridge.cluster, vms[vm]), int(vm))
        dynamic = next((row for row, vm in enumerate(here) if vms[vm].memory.settings.dynamic), 0)
        self.kind.setCurrentIndex(dynamic if here else 0)

    def refresh(self) -> None:
        """Update graph and values."""
        cluster = self.bridge.cluster
        record = cluster.nodes.get(self.node)
        if record is None:
            self.status.show_message(tr("This node is no longer in the cluster."))
            return
        start, end = self.span_shown()
        times, *_ = self.history.node_series(self.node, start)
        self.explain_if_empty(times)
        self.stack.show_stack(stack_of(cluster, self.history, self.node, (start, end)))
        self._show_values()
        seen, overhead, shadow = self.history.overhead_series(self.node, start)
        now = Quantity.OVERHEAD.words(float(overhead[-1])) if len(overhead) else tr("unknown")
        description = tr("address translation and emulation take {share}", share=now)
        self.overhead.draw(Drawing(((seen, overhead),), start, end, words=description))
        self.shadow.setVisible(bool(len(shadow)) and float(shadow.max()) > 0.0)
        if not self.shadow.isHidden():
            description = tr("shadow page tables take {size}", size=format_bytes(float(shadow[-1])))
            self.shadow.draw(Drawing(((seen, shadow),), start, end, words=description))

    def _show_values(self) -> None:
        cluster = self.bridge.cluster
        record = self.bridge.cluster.nodes[self.node]
        if record.unanswered_since_ns is not None:
            self.figures.setText(tr("{name} doesn't answer, so its available memory is unknown.", name=record.name))
            self.counter.setText("")
            return
        if not record.has_power:
            self.figures.setText(tr("{name} is down, so it has no memory for VMs.", name=record.name))
            self.counter.setText("")
            return
        free = max(0, cluster.free_bytes_on(self.node))
        ratio = overcommitment(cluster, self.node)
        overcommitted = "Memory isn't overcommitted: the VMs' maximum memory is {ratio} × the memory for VMs."
        if ratio > 1.0:
            overcommitted = "Memory is overcommitted: the VMs' maximum memory is {ratio} × the memory for VMs."
        shadow = cluster.shadow_bytes_on(self.node)
        reserved = "{reserve} is reserved for the host."
        if shadow:
            reserved = "{reserve} is reserved for the host, and {shadow} is used by shadow page tables."
        lines = (
            tr(
                "{free} of {whole} is available.",
                free=format_bytes(free),
                whole=format_bytes(record.memory_for_vms_bytes),
            ),
            tr(overcommitted, ratio=f"{ratio:.2f}"),
            tr(reserved, reserve=format_bytes(record.root_reserve_bytes), shadow=format_bytes(shadow)),
        )
        self.figures.setText(" ".join(lines))
        chosen = self.kind.currentData()
        vm = cluster.vms.get(VmId(int(chosen))) if chosen is not None else None
        if vm is None:
            self.counter.setText("")
            return
        room = room_for(cluster, self.node, vm)
        self.counter.setText(
            tr(
                "{static} with static memory ({each} each), {dynamic} with Dynamic Memory ({usual} each),"
                " limited by {what}",
                static=room.static,
                each=format_bytes(room.static_bytes),
                dynamic=room.dynamic,
                usual=format_bytes(room.dynamic_bytes),
                what=tr(room.bound_by),
            )
        )


@dataclass(frozen=True)
class Layer:
    """One VM, or all others together, with bytes by moment."""

    name: str
    values: Series
    is_rest: bool = False


@dataclass(frozen=True)
class Stack:
    """The graph's data: layers from the bottom up, with common sample times in seconds."""

    times: Series
    layers: tuple[Layer, ...]
    start_seconds: float
    end_seconds: float
    capacity_bytes: float
    """Memory that is available to VMs: the line at the top."""

    @property
    def present(self) -> list[Layer]:
        """The layers for the legend: those of VMs that still use memory on the node."""
        return [layer for layer in self.layers if len(layer.values) and layer.values[-1] > 0]

    @property
    def measured(self) -> list[slice]:
        """The stretches of `times` between the gaps, in which the node of a followed cluster didn't answer."""
        is_gap = np.all([np.isnan(layer.values) for layer in self.layers], axis=0) if self.layers else np.empty(0, bool)
        edges = np.flatnonzero(np.diff(is_gap, prepend=True, append=True)).tolist()
        return [slice(first, end) for first, end in zip(edges[::2], edges[1::2], strict=True)]


class StackView(PaintedChart):
    """Paints the layers with a legend."""

    takes_input = False

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("memory stack", tr("Host memory by VM"), parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.setMinimumHeight(120)
        self.stack: Stack | None = None
        self._slots: dict[str, int] = {}
        """The color of each VM. It stays the same if the order changes."""

    def show_stack(self, stack: Stack) -> None:
        """Show another graph."""
        self.stack = stack
        self._give_colors(stack)
        parts = [f"{layer.name} {format_bytes(layer.values[-1])}" for layer in stack.present]
        self.setAccessibleDescription(", ".join(parts) or tr("No data yet"))
        self.update()

    def _give_colors(self, stack: Stack) -> None:
        names = [layer.name for layer in stack.layers if not layer.is_rest]
        self._slots = {name: slot for name, slot in self._slots.items() if name in names}
        free = iter(sorted(set(range(MAX_LAYERS)) - set(self._slots.values())))
        for name in names:
            if name not in self._slots:
                self._slots[name] = next(free, 0)

    def sizeHint(self) -> QSize:
        """Return the width of the graphs beside it."""
        return QSize(480, 190)

    def paint(self, painter: QPainter, _sight: QRegion) -> None:
        """Paint layers, the line of available memory, the axis and the legend."""
        if self.stack is not None:
            legend = _LEGEND if self.width() > 2 * _LEGEND else 0
            place = QRect(
                _RULER, 6, self.width() - _RULER - legend - 8, self.height() - 10 - self.fontMetrics().height()
            )
            self._paint_layers(painter, self.stack, place)
            if legend:
                self._paint_legend(painter, self.stack, QRect(place.right() + 12, 4, legend - 8, self.height() - 8))

    def _paint_layers(self, painter: QPainter, stack: Stack, place: QRect) -> None:
        scheme = colors()
        painter.fillRect(place, QColor(scheme.base))
        top = _top_of(stack)
        base = np.zeros(len(stack.times))
        painter.save()
        painter.setClipRect(place)
        width = max(1e-9, stack.end_seconds - stack.start_seconds)
        across = place.left() + (stack.times - stack.start_seconds) / width * place.width()
        measured = stack.measured
        for layer in stack.layers:
            # Qt needs many seconds for a polygon with a corner that isn't a number.
            upper = base + np.nan_to_num(layer.values)
            below, above = (_height(place, line, top) for line in (base, upper))
            for part in measured:
                _paint_area(painter, across[part], below[part], above[part], self._color_of(layer))
            base = upper
        painter.setPen(QPen(QColor(scheme.text), 1, Qt.PenStyle.DashLine))
        level = round(_height(place, np.array([stack.capacity_bytes]), top)[0])
        painter.drawLine(place.left(), level, place.right(), level)
        painter.restore()
        self._paint_ruler(painter, place, level, stack.capacity_bytes)
        self._paint_times(painter, stack, place)

    def _paint_ruler(self, painter: QPainter, place: QRect, level: int, capacity: float) -> None:
        scheme = colors()
        metrics = QFontMetrics(self.font())
        painter.setPen(QColor(scheme.border))
        painter.drawRect(place)
        painter.setPen(QColor(scheme.muted))
        for height, value in ((level, capacity), (place.bottom(), 0.0)):
            label = format_bytes(value) if value else "0"
            baseline = min(max(height + metrics.ascent() // 2, metrics.ascent()), self.height() - 2)
            painter.drawText(QPoint(place.left() - 6 - metrics.horizontalAdvance(label), baseline), label)

    def _color_of(self, layer: Layer) -> QColor:
        palette = _DARK if colors().is_dark else _LIGHT
        color = QColor(palette[-1] if layer.is_rest else palette[self._slots.get(layer.name, 0)])
        color.setAlpha(205)
        return color

    def _paint_times(self, painter: QPainter, stack: Stack, place: QRect) -> None:
        metrics = QFontMetrics(self.font())
        width = max(1e-9, stack.end_seconds - stack.start_seconds)
        most = max(2, place.width() // 90)
        painter.setPen(QColor(colors().muted))
        for moment, label in time_ticks(Clock.LAB, stack.start_seconds, stack.end_seconds, most):
            across = place.left() + round((moment - stack.start_seconds) / width * place.width())
            left = across - metrics.horizontalAdvance(label) // 2
            if place.left() <= left and left + metrics.horizontalAdvance(label) <= place.right():
                painter.drawText(left, place.bottom() + 2 + metrics.ascent(), label)

    def _paint_legend(self, painter: QPainter, stack: Stack, place: QRect) -> None:
        scheme = colors()
        metrics = QFontMetrics(self.font())
        height = metrics.height() + 2
        for place_number, layer in enumerate(reversed(stack.present)):
            top = place.top() + place_number * height
            if top + height > place.bottom():
                break
            painter.fillRect(QRect(place.left(), top + 3, 10, height - 8), self._color_of(layer))
            size = format_bytes(layer.values[-1])
            wide = place.width() - 18 - metrics.horizontalAdvance(size) - 8
            painter.setPen(QColor(scheme.text))
            name = metrics.elidedText(layer.name, Qt.TextElideMode.ElideRight, wide)
            painter.drawText(place.left() + 16, top + metrics.ascent(), name)
            painter.setPen(QColor(scheme.muted))
            painter.drawText(place.right() - metrics.horizontalAdvance(size), top + metrics.ascent(), size)


def _top_of(stack: Stack) -> float:
    total = sum((np.nan_to_num(layer.values) for layer in stack.layers), np.zeros(len(stack.times)))
    return 1.06 * max(stack.capacity_bytes, float(total.max()) if len(total) else 0.0, 1.0)


def _height(place: QRect, values: Series, top: float) -> Series:
    heights: Series = place.bottom() - values / top * place.height()
    return heights


def _paint_area(painter: QPainter, across: Series, lower: Series, upper: Series, color: QColor) -> None:
    points = [QPointF(x, y) for x, y in zip(across.tolist(), upper.tolist(), strict=True)]
    points += [QPointF(x, y) for x, y in zip(across[::-1].tolist(), lower[::-1].tolist(), strict=True)]
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush(color)
    painter.drawPolygon(QPolygonF(points))


def stack_of(
    cluster: Cluster,
    history: GraphHistory,
    node: NodeId,
    span: tuple[float, float],
    first: VmId | None = None,
    max_layers: int = MAX_LAYERS,
) -> Stack:
    """Return the memory of the VMs that were on a node during a span of the lab's seconds."""
    start, end = span
    memory = history.memory_by_vm(node, start)
    assigned = memory.assigned_bytes
    peaks = np.nan_to_num(assigned).max(axis=0, initial=0.0)
    known = [place for place, vm in enumerate(memory.vms) if vm in cluster.vms]
    named = sorted(known, key=lambda place: (memory.vms[place] != first, -peaks[place]))[:max_layers]
    layers = [Layer(vm_label(cluster, cluster.vms[memory.vms[place]]), assigned[:, place]) for place in named]
    if others := len(memory.vms) - len(named):
        name = counted(others, "{count} other VM", "{count} other VMs")
        layers.append(Layer(name, np.delete(assigned, named, axis=1).sum(axis=1), is_rest=True))
    return Stack(memory.times_seconds, tuple(layers), start, end, float(cluster.nodes[node].memory_for_vms_bytes))
