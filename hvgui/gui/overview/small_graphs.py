"""The four small graphs of the whole cluster. They are painted without pyqtgraph, so the first tab doesn't wait for
it."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np
from PySide6.QtCore import QPointF, QRectF, Qt, Signal
from PySide6.QtGui import QContextMenuEvent, QKeyEvent, QPainter, QPaintEvent, QPen, QPolygonF
from PySide6.QtWidgets import QAbstractButton, QHBoxLayout, QMenu, QSizePolicy, QWidget

from hvgui.cluster.units import in_seconds
from hvgui.gui.cards.inks import LEFT, RIGHT, Inks, box, faded, text_width, write
from hvgui.gui.cards.layout import GAP
from hvgui.gui.graphs.quantities import Quantity
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.overview.lab_picture import part_of
from hvgui.gui.overview.totals import ClusterTotals, Total

_LEAST_SECONDS, _MOST_SECONDS = 10.0, 180.0
"""A new lab stretches the history that it has across the full width."""


@dataclass(frozen=True)
class TotalStyle:
    """How a total is named and drawn."""

    title: str
    quantity: Quantity
    meaning: str
    least_top: float = 1.0


STYLES = {
    Total.CPU: TotalStyle("CPU", Quantity.SHARE, "CPU usage of all nodes that are up."),
    Total.MEMORY: TotalStyle("Memory", Quantity.BYTES, "Memory in use on all nodes that are up, with host reserves."),
    Total.MIGRATION: TotalStyle("Live migration", Quantity.RATE, "Data that all live migrations send.", 1e6),
    Total.STORAGE: TotalStyle("Storage", Quantity.OPERATIONS, "Disk operations of all virtual machines.", 10.0),
    Total.CLIENTS: TotalStyle(
        "Clients cut off",
        Quantity.COUNT,
        "Connections of VMs that have failed, are paused-critical or are failing over.",
    ),
}


class SmallGraph(QAbstractButton):
    """A title, the latest value, and the last minutes as a line. A click enlarges it."""

    def __init__(self, total: Total, parent: QWidget) -> None:
        super().__init__(parent)
        self.total, self.figure = total, ""
        self._points: list[tuple[float, float]] = []
        """Shares of the width and the height."""
        self.setObjectName(f"graph of {total.name.lower()}")
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus)
        self.setCursor(Qt.CursorShape.PointingHandCursor)

    def show_line(self, total: Total, figure: str, points: list[tuple[float, float]]) -> None:
        """Show other values."""
        if (total, figure, points) != (self.total, self.figure, self._points):
            self.total, self.figure, self._points = total, figure, points
            self.setAccessibleName(f"{tr(STYLES[total].title)}: {figure}")
            self.setToolTip(tr("{meaning} Click to enlarge.", meaning=tr(STYLES[total].meaning)))
            self.update()

    def paintEvent(self, event: QPaintEvent) -> None:
        inks, painter, whole = Inks(colours(), self.font()), QPainter(self), QRectF(self.rect())
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        box(painter, whole, 6, inks.card, inks.accent if self.hasFocus() else inks.border, 1 + self.hasFocus())
        row = QRectF(10, 6, whole.width() - 20, inks.line)
        write(painter, row, self.figure, inks.bold, inks.text, RIGHT)
        title = row.adjusted(0, 0, -text_width(inks.bold, self.figure) - 6, 0)
        write(painter, title, tr(STYLES[self.total].title), inks.small, inks.muted, LEFT)
        area = QRectF(row.left(), row.bottom() + 4, row.width(), whole.height() - row.bottom() - 12)
        colour = {Total.MIGRATION: inks.migration, Total.CLIENTS: inks.tone("bad")}.get(self.total, inks.accent)
        if len(self._points) > 1:
            line = [QPointF(area.left() + x * area.width(), area.bottom() - y * area.height()) for x, y in self._points]
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(faded(colour, 0.16))
            feet = QPointF(line[-1].x(), area.bottom()), QPointF(line[0].x(), area.bottom())
            painter.drawPolygon(QPolygonF([*line, *feet]))
            painter.setPen(QPen(colour, 1.5, Qt.PenStyle.SolidLine, Qt.PenCapStyle.RoundCap, Qt.PenJoinStyle.RoundJoin))
            painter.drawPolyline(QPolygonF(line))
        else:
            write(painter, area, tr("No data yet"), inks.small, inks.muted, LEFT)
        painter.end()

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Enlarge the graph with Enter."""
        if event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
            self.click()
        else:
            super().keyPressEvent(event)

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Offer to enlarge the graph. The large one can be copied and saved."""
        menu = QMenu(self)
        menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        menu.addAction(tr("Enlarge")).triggered.connect(self.click)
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
        self.graphs = [SmallGraph(one, self) for one in (Total.CPU, Total.MEMORY, Total.MIGRATION, Total.STORAGE)]
        row = QHBoxLayout(self)
        row.setContentsMargins(0, 0, 0, 0)
        row.setSpacing(GAP)
        for graph in self.graphs:
            graph.clicked.connect(self._enlarge)
            row.addWidget(graph, 1)

    def _enlarge(self) -> None:
        graph = self.sender()
        if isinstance(graph, SmallGraph):
            self.enlarged.emit(graph.total)

    def refresh(self) -> None:
        """Show the minutes before the moment that is shown."""
        now, cut_off = in_seconds(self._view.time_ns), self.totals.clients_cut_off
        times = self.totals.series(Total.CPU, now - _MOST_SECONDS)[0]
        end = float(times[-1]) if len(times) else now
        span = min(_MOST_SECONDS, max(_LEAST_SECONDS, end - (float(times[0]) if len(times) else end)))
        # The end of an outage stays in view until it has left the graph, unless VMs are migrating.
        was_cut_off = self.totals.series(Total.CLIENTS, end - span)[1].any()
        third = Total.CLIENTS if cut_off or (was_cut_off and not self._view.progress) else Total.MIGRATION
        memory_bytes = sum(node.memory_bytes for node in self._view.cluster.nodes.values() if node.is_up)
        for graph, total in zip(self.graphs, (Total.CPU, Total.MEMORY, third, Total.STORAGE), strict=True):
            times, values = self.totals.series(total, end - span)
            times, values = times[times >= end - span], values[times >= end - span]
            style, highest = STYLES[total], float(values.max(initial=0.0))
            figure, top = style.quantity.words(float(values[-1])) if len(values) else "–", 1.25 * highest
            if total is Total.CPU:
                top = 1.0
            elif total is Total.MEMORY and len(values):
                figure, top = part_of(float(values[-1]), memory_bytes), max(highest, memory_bytes)
            elif total is Total.CLIENTS:
                figure = style.quantity.words(cut_off)
            shares = np.column_stack((1.0 - (end - times) / span, values / max(top, style.least_top)))
            graph.show_line(total, figure, [(x, y) for x, y in shares.tolist()])
