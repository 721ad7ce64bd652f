"""Draws what the VMs of a node have, and what they may grow to, against the memory that the node has for them."""

from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from PySide6.QtCore import QLineF, QRectF, QSize, Qt
from PySide6.QtGui import QBrush, QPainter, QPen, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import CENTER, LEFT, RIGHT, box, faded, text_width, write
from hvgui.gui.cards.painted_chart import PictureSpot
from hvgui.gui.graphs.colors import HUES, ColorRole, stack_color
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.checks.vms.start_checks import guests_on

_GAP = 6
_GRAY_HUE = len(HUES) - 1


class MemoryClaim(NamedTuple):
    """The memory of one VM, or of all those without a color of their own."""

    name: str
    assigned_bytes: int
    maximum_bytes: int
    hue: int = _GRAY_HUE
    vm: VmId | None = None


class NodeClaims(NamedTuple):
    """The claims on the memory of one node, from left to right."""

    node_name: str = ""
    capacity_bytes: int = 0
    claims: tuple[MemoryClaim, ...] = ()

    @property
    def maximum_bytes(self) -> int:
        """The sum of the maximums."""
        return sum(claim.maximum_bytes for claim in self.claims)

    @property
    def excess_bytes(self) -> int:
        """How far the maximums reach beyond the node's memory for VMs."""
        return max(0, self.maximum_bytes - self.capacity_bytes)


def collect_claims(cluster: Cluster, node: NodeId, hues: Mapping[str, int]) -> NodeClaims:
    """Return the claims of the VMs that use memory on a node. `hues` has the colors and the order, by name."""
    named = {}
    others = []
    for vm in guests_on(cluster, node):
        name = vm_label(cluster, vm)
        if name in hues:
            named[name] = MemoryClaim(name, vm.assigned_bytes, vm.memory.settings.most_bytes, hues[name], vm.id)
        else:
            others.append(vm)
    claims = [named[name] for name in hues if name in named]
    if others:
        name = counted(len(others), "{count} other VM", "{count} other VMs")
        assigned_bytes = sum(vm.assigned_bytes for vm in others)
        maximum_bytes = sum(vm.memory.settings.most_bytes for vm in others)
        claims.append(MemoryClaim(name, assigned_bytes, maximum_bytes))
    record = cluster.nodes[node]
    return NodeClaims(record.name, record.memory_for_vms_bytes, tuple(claims))


class _Bar(NamedTuple):
    row: int
    title: str
    size_of: Callable[[MemoryClaim], int]


_ASSIGNED = _Bar(0, "Assigned now", lambda claim: claim.assigned_bytes)
_MAXIMUMS = _Bar(1, "Maximums", lambda claim: claim.maximum_bytes)
_BARS = (_ASSIGNED, _MAXIMUMS)


class OvercommitmentPicture(PaintedGraph):
    """Two bars on one scale. A line marks the node's memory, and the maximums beyond it are hatched."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("overcommitment picture", tr("Assigned and maximum memory by VM"), parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.node = NodeClaims()

    def show_claims(self, node: NodeClaims) -> None:
        """Draw these claims."""
        if node != self.node:
            self.node = node
            self.show_change()

    def sizeHint(self) -> QSize:
        return QSize(300, round(self._row_rect(_MAXIMUMS).bottom()) + self.inks.line + 2)

    def table(self) -> GraphTable:
        """Return a row for each claim."""
        rows = [(claim.name, claim.assigned_bytes, claim.maximum_bytes) for claim in self.node.claims]
        return GraphTable(("vm", "assigned_bytes", "maximum_bytes"), rows)

    def summary(self) -> str:
        return " ".join(filter(None, (f"{self._capacity_text()}.", super().summary(), self._excess_text())))

    # Where things are

    def _row_rect(self, bar: _Bar) -> QRectF:
        """Return the room of a bar, between its title and its total."""
        inks = self.inks
        left = max(text_width(inks.body, tr(each.title)) for each in _BARS) + 2 * _GAP
        total_width = text_width(inks.bold, "8,888 GB") + _GAP
        height = inks.line + _GAP
        top = inks.line + _GAP + bar.row * (height + _GAP)
        return QRectF(left, top, max(1, self.width() - left - total_width), height)

    def x_of(self, size_bytes: float) -> float:
        """Return where a size lies on the scale of both bars."""
        row = self._row_rect(_ASSIGNED)
        scale_bytes = max(1, self.node.capacity_bytes, *map(self._total_of, _BARS))
        return row.left() + row.width() * size_bytes / scale_bytes

    def _total_of(self, bar: _Bar) -> int:
        return sum(map(bar.size_of, self.node.claims))

    def _span_rect(self, bar: _Bar, from_bytes: float, to_bytes: float) -> QRectF:
        rect = self._row_rect(bar)
        rect.setLeft(self.x_of(from_bytes))
        rect.setRight(self.x_of(to_bytes))
        return rect

    def _segments(self, bar: _Bar) -> Iterator[tuple[MemoryClaim, QRectF]]:
        from_bytes = 0
        for claim in self.node.claims:
            to_bytes = from_bytes + bar.size_of(claim)
            yield claim, self._span_rect(bar, from_bytes, to_bytes)
            from_bytes = to_bytes

    def spots(self) -> list[PictureSpot]:
        spots = []
        for bar in _BARS:
            for claim, rect in self._segments(bar):
                size = format_bytes(bar.size_of(claim))
                template = "{name}: {size} assigned." if bar is _ASSIGNED else "{name}: maximum {size}."
                ref = None if claim.vm is None else vm_ref(claim.vm)
                spots.append(PictureSpot(rect, tr(template, name=claim.name, size=size), ref))
        return spots

    # Painting

    def _capacity_text(self) -> str:
        return tr("{node} has {size} for VMs", node=self.node.node_name, size=format_bytes(self.node.capacity_bytes))

    def _excess_text(self) -> str:
        if not self.node.excess_bytes:
            return ""
        return tr("{size} more than {node} has", size=format_bytes(self.node.excess_bytes), node=self.node.node_name)

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        for bar in _BARS:
            self._paint_bar(painter, bar)
        self._paint_excess(painter)
        self._paint_capacity(painter)
        for bar in _BARS:
            self._paint_names(painter, bar)

    def _paint_bar(self, painter: QPainter, bar: _Bar) -> None:
        inks = self.inks
        row = self._row_rect(bar)
        write(painter, QRectF(0, row.top(), row.left(), row.height()), tr(bar.title), inks.body, inks.text, LEFT)
        box(painter, self._span_rect(bar, 0, self.node.capacity_bytes), 0, faded(inks.muted, 0.12), inks.border)
        for claim, rect in self._segments(bar):
            box(painter, rect, 0, stack_color(ColorRole.MAIN, 0, claim.hue), inks.card)
        total = QRectF(row.right(), row.top(), self.width() - row.right(), row.height())
        write(painter, total, format_bytes(self._total_of(bar)), inks.bold, inks.text, RIGHT)

    def _paint_names(self, painter: QPainter, bar: _Bar) -> None:
        inks = self.inks
        for claim, rect in self._segments(bar):
            self._keep_clear_of_line(rect)
            texts = (f"{claim.name}  {format_bytes(bar.size_of(claim))}", claim.name)
            fitting = [text for text in texts if text_width(inks.small_bold, text) + _GAP <= rect.width()]
            if fitting:
                write(painter, rect, fitting[0], inks.small_bold, inks.text, CENTER)

    def _keep_clear_of_line(self, rect: QRectF) -> None:
        """Cut a segment that the node's line crosses down to its larger part."""
        line_x = self.x_of(self.node.capacity_bytes)
        if rect.left() < line_x <= rect.center().x():
            rect.setLeft(line_x)
        elif rect.center().x() < line_x < rect.right():
            rect.setRight(line_x)

    def _paint_excess(self, painter: QPainter) -> None:
        if not self.node.excess_bytes:
            return
        inks = self.inks
        rect = self._span_rect(_MAXIMUMS, self.node.capacity_bytes, self.node.maximum_bytes)
        painter.fillRect(rect, faded(inks.card, 0.55))
        painter.fillRect(rect, QBrush(faded(inks.text, 0.25), Qt.BrushStyle.BDiagPattern))
        box(painter, rect, 0, None, inks.text, is_dashed=True)
        below = QRectF(0, rect.bottom() + 2, rect.right(), inks.line)
        write(painter, below, self._excess_text(), inks.bold, inks.text, RIGHT)

    def _paint_capacity(self, painter: QPainter) -> None:
        inks = self.inks
        line_x = self.x_of(self.node.capacity_bytes)
        painter.setPen(QPen(inks.text, 2))
        painter.drawLine(QLineF(line_x, 2, line_x, self._row_rect(_MAXIMUMS).bottom() + 1))
        text = self._capacity_text()
        if text_width(inks.bold, text) + _GAP <= line_x:
            write(painter, QRectF(0, 0, line_x - _GAP, inks.line), text, inks.bold, inks.text, RIGHT)
        else:
            place = QRectF(line_x + _GAP, 0, self.width() - line_x - _GAP, inks.line)
            write(painter, place, text, inks.bold, inks.text, LEFT)
