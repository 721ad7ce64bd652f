"""Requests the load of every node from the lab, and shows it as bars against the thresholds."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, QPointF, QRectF, QSize, Qt, Signal
from PySide6.QtGui import QColor, QFontMetrics, QPainter, QPen, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import LoadWatch, WatchedResource
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.metrics import BalancingMetrics
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.graphs.painted_chart import PaintedChart, write
from hvgui.gui.model.labels.balancing import RESOURCES, share_text, span_text
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.objects import Ref, node_ref
from hvgui.gui.model.tree import name_key
from hvgui.gui.style.theme import Colors, colors
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.gui.model.cluster_view import Refresh

_NAMES, _GAP = 104.0, 12.0
_FIGURE = 42.0
_ORDER_STEP = 0.05
"""Nodes are reordered only when they differ by this much. Otherwise the rows would never stop moving."""


@dataclass(frozen=True)
class LoadRow:
    """One node, with the mean usage of each monitored resource as a share of its capacity."""

    node: NodeId
    name: str
    shares: tuple[float, ...]
    words: str


def load_rows(cluster: Cluster, figures: BalancingMetrics, watch: LoadWatch) -> tuple[LoadRow, ...]:
    """Return a row for every node that is up and answers, the most heavily loaded first."""
    nodes = [node for node in cluster.nodes.values() if node.is_up and node.unanswered_since_ns is None]
    pressure = {node.id: round(figures.pressure(watch, node.id) / _ORDER_STEP) for node in nodes}
    nodes.sort(key=lambda node: (-pressure[node.id], name_key(node.name)))
    return tuple(_row(node, figures) for node in nodes)


def _row(node: Node, figures: BalancingMetrics) -> LoadRow:
    shares = figures.shares(node.id)
    return LoadRow(node.id, node.name, shares, _row_text(node.name, shares, figures, node.id))


def _row_text(name: str, shares: tuple[float, ...], figures: BalancingMetrics, node: int) -> str:
    each = ", ".join(
        f"{tr(RESOURCES[resource]).lower()} {share_text(share)}"
        for resource, share in zip(WatchedResource, shares, strict=True)
    )
    counted, whole = figures.counted(node), len(figures.samples)
    if not figures.samples.size or counted >= whole:
        return f"{name}: {each}"
    return f"{name}: {each} – " + tr("{some} of {all} samples so far", some=counted, all=whole)


def heading_text(watch: LoadWatch, figures: BalancingMetrics) -> str:
    """Describe the period over which the bars are averaged."""
    if not figures.samples.size:
        return tr("Current load")
    return tr("Average load over {span}", span=span_text(watch.window_seconds))


class LoadBars(PaintedChart):
    """A bar chart whose items are nodes."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("load bars", tr("Node loads"), parent)
        self.rows: tuple[LoadRow, ...] = ()
        self._watch = LoadWatch()

    def show_rows(self, rows: tuple[LoadRow, ...], watch: LoadWatch) -> None:
        """Show these values. Only changed rows are painted."""
        before, was, self.rows, self._watch = self.rows, self._watch, rows, watch
        if len(before) != len(rows) or was != watch:
            self.setMinimumHeight(round(self._top(len(rows))))
            self.update()
        else:
            for number, (old, new) in enumerate(zip(before, rows, strict=True)):
                if old.words != new.words:
                    self.update(self._place(number).toAlignedRect())
        self.describe()

    def sizeHint(self) -> QSize:
        """Return the height that the rows need."""
        return QSize(460, round(self._top(len(self.rows))))

    def items(self) -> list[NodeId]:
        """Return the nodes in the order of their rows."""
        return [row.node for row in self.rows]

    def place_of(self, item: NodeId) -> QRectF:
        """Return the rectangle of a node's row."""
        return self._place(self.items().index(item))

    def text_of(self, item: NodeId) -> str:
        """Describe a node's loads. Empty if the node is gone."""
        return next((row.words for row in self.rows if row.node == item), "")

    def summary(self) -> str:
        """Describe the loads of the most heavily loaded node."""
        return self.rows[0].words if self.rows else tr("No node is up.")

    def told(self, item: NodeId) -> Ref:
        """Return the node for an item."""
        return node_ref(item)

    def paint(self, painter: QPainter, sight: QRegion) -> None:
        """Paint the headings and the visible rows."""
        painting = _BarsPainting(painter, self._watch, colors(), self._columns())
        painting.headings(self._top(0))
        for number, row in enumerate(self.rows):
            place = self._place(number)
            if place.intersects(QRectF(sight.boundingRect())):
                painting.row(row, place, is_chosen=row.node == self.current)

    def _row_height(self) -> float:
        return float(QFontMetrics(self.font()).height() + 9)

    def _top(self, number: int) -> float:
        return QFontMetrics(self.font()).height() + 6.0 + number * self._row_height()

    def _place(self, number: int) -> QRectF:
        return QRectF(0.0, self._top(number), float(self.width()), self._row_height())

    def _columns(self) -> tuple[QRectF, ...]:
        number = len(WatchedResource)
        each = (self.width() - _NAMES) / number
        return tuple(QRectF(_NAMES + one * each, 0.0, each - _GAP, self._row_height()) for one in range(number))


class _BarsPainting:
    """Bars with a mark at the limit. Values above it are also bold, so that color is never the only cue."""

    def __init__(self, painter: QPainter, watch: LoadWatch, scheme: Colors, columns: tuple[QRectF, ...]) -> None:
        self._painter, self._watch, self._scheme, self._columns = painter, watch, scheme, columns
        self._metrics = QFontMetrics(painter.font())

    def headings(self, height: float) -> None:
        """Paint the names of the resources with their limits."""
        for resource, column in zip(WatchedResource, self._columns, strict=True):
            limit = share_text(self._watch.limit(resource))
            # Nodes also show their assigned memory, which is more than the VMs need.
            what = tr("Memory demand") if resource is WatchedResource.MEMORY else tr(RESOURCES[resource])
            words = tr("{what} ≤ {limit}", what=what, limit=limit)
            fits = self._metrics.horizontalAdvance(words) <= column.width() + _GAP / 2
            place = QRectF(column.left(), 0.0, column.width() + _GAP, height - 4.0)
            write(self._painter, place, words if fits else what, self._scheme.muted)

    def row(self, row: LoadRow, place: QRectF, *, is_chosen: bool) -> None:
        """Paint one node's row."""
        scheme, painter = self._scheme, self._painter
        if is_chosen:
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(QColor(scheme.selected))
            painter.drawRoundedRect(place.adjusted(0, 1, 0, -1), 4, 4)
        name = QRectF(6.0, place.top(), _NAMES - 12.0, place.height())
        write(painter, name, row.name, scheme.on_selected if is_chosen else scheme.text)
        for resource, share, column in zip(WatchedResource, row.shares, self._columns, strict=True):
            self._bar(column.translated(0.0, place.top()), share, self._watch.limit(resource), is_chosen=is_chosen)

    def _bar(self, place: QRectF, share: float, limit: float, *, is_chosen: bool) -> None:
        scheme, painter = self._scheme, self._painter
        bar = QRectF(place.left(), place.center().y() - 4.0, max(10.0, place.width() - _FIGURE), 8.0)
        painter.setPen(QPen(QColor(scheme.border), 1))
        painter.setBrush(QColor(scheme.window))
        painter.drawRoundedRect(bar, 3, 3)
        tone = self._tone(share, limit)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(QColor(tone))
        painter.drawRoundedRect(QRectF(bar.left(), bar.top(), bar.width() * min(1.0, share), bar.height()), 3, 3)
        across = bar.left() + bar.width() * limit
        painter.setPen(QPen(QColor(scheme.text), 1.5))
        painter.drawLine(QPointF(across, bar.top() - 3), QPointF(across, bar.bottom() + 3))
        figure = QRectF(bar.right(), place.top(), _FIGURE, place.height())
        ink = scheme.on_selected if is_chosen else tone if share > limit else scheme.text
        write(painter, figure, share_text(share), ink, bold=share > limit, is_right=True)

    def _tone(self, share: float, limit: float) -> str:
        if share > limit:
            return self._scheme.bad
        return self._scheme.warning if share >= limit - self._watch.hysteresis else self._scheme.accent


class LoadRequester(LiveQuery):
    """Keeps the newest answer."""

    arrived = Signal()
    """Emitted when `figures` has been updated."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__("ask for loads", bridge, parent, bridge.session.watch_figures, debounce_ms=0)
        self.figures: BalancingMetrics | None = None
        self.answered.connect(self._keep)

    def request(self) -> None:
        """Request the values, unless an answer is already pending."""
        if not self.is_busy:
            self.ask_once()

    def follow(self, refresh: Refresh) -> None:
        """Request the values again if the loads have changed."""
        if refresh.metrics or refresh.things:
            self.request()

    def forget(self) -> None:
        """Ignore pending answers, because another state of the lab is shown."""
        self.cancel()
        self.figures = None

    def _keep(self, figures: BalancingMetrics) -> None:
        self.figures = figures
        self.arrived.emit()
