"""Draws how the nodes reach a volume or LUN. The width of a line is its traffic, and dots move along it."""

from PySide6.QtCore import QLineF, QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QFont, QPainter, QPainterPath, QPen, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Tone
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_rate
from hvgui.gui.cards.card_style import CENTER, LEFT, CardStyle, box, current_style, faded, text_width, write
from hvgui.gui.cards.dot_clock import DottedPicture
from hvgui.gui.cards.painted_chart import PictureSpot
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.model.objects import Kind, node_ref, vm_ref
from hvgui.gui.space.storage_paths import NodeReach, NodeRoute, StorageReach
from hvgui.gui.space.stored_vm_tiles import files_text, paint_files_tile, paint_move, paint_vm_tile
from hvgui.gui.space.stored_vms import StoredVm
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import tr

_GAP, _ICON = 8, 16
_GAP_FOR_ARROW = 36
_AROUND_TILE = _GAP + 2
_MAX_NODES_WITH_TILES = 4
"""The boxes of more nodes are too narrow for the name of a VM."""
_MIN_LINE, _MAX_LINE = 2.0, 8.0
_DOTS, _DOT_RADIUS = 3, 3.5
_DOT_STEP = 0.02
"""The share of its line that a dot moves at a time."""
_ZOOMS = (2.5, 2.0, 1.75, 1.5, 1.25)
_LINES_PER_NODE = 12
"""The width of a node's box with its gap, in heights of a line."""


class StoragePathsPicture(DottedPicture):
    """The nodes are in a row above the storage. Redirected traffic takes an arc to the coordinator.

    If there are only a few VMs, each has a tile on its node, and one on the storage.
    """

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("reach picture", tr("Access by node"), parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.reach = StorageReach()
        self.vms: tuple[StoredVm, ...] = ()
        self._dot_offset = 0.0
        self.is_enlarged = False
        """Whether the text, and with it all boxes, grow with the picture."""

    @property
    def inks(self) -> CardStyle:
        font = self.font()
        if self.is_enlarged:
            usual_width = _LINES_PER_NODE * current_style(font).line * max(1, len(self.reach.nodes))
            max_zoom = min(self.width() / usual_width, self.height() / self.minimumSizeHint().height())
            zoom = next((zoom for zoom in _ZOOMS if zoom <= max_zoom), 1.0)
            font = QFont(font)
            font.setPointSizeF(font.pointSizeF() * zoom)
        return current_style(font)

    def show_reach(self, reach: StorageReach, vms: tuple[StoredVm, ...] = ()) -> None:
        """Draw these nodes, and these VMs if the nodes have room for them."""
        nodes = {node.node for node in reach.nodes}
        if None in nodes or len(nodes) > _MAX_NODES_WITH_TILES or any(vm.node not in nodes for vm in vms):
            vms = ()
        if (reach, vms) != (self.reach, self.vms):
            self.reach = reach
            self.vms = vms
            self.updateGeometry()
            self.show_change()

    @property
    def has_dots(self) -> bool:
        return any(node.bytes_per_second for node in self.reach.nodes)

    def move_dots(self) -> None:
        """Move the dots one step toward the storage."""
        self._dot_offset += _DOT_STEP
        self.update()

    def minimumSizeHint(self) -> QSize:
        tile_rows = len(self.vms) + bool(self.vms)
        line = current_style(self.font()).line
        return QSize(200, 7 * line + tile_rows * (line + _AROUND_TILE))

    # Where things are

    @property
    def _row_height(self) -> int:
        """The height of a tile, with the gap below it."""
        return self.inks.line + _AROUND_TILE

    def _node_boxes(self) -> list[tuple[NodeReach, QRectF]]:
        nodes, line = self.reach.nodes, self.inks.line
        gap = _GAP
        if self.vms:
            gap = _GAP_FOR_ARROW // max(1, len(nodes) - 1)
        step = min((self.width() + gap) / max(1, len(nodes)), 11.0 * line + gap - _GAP)
        left = (self.width() + gap - step * len(nodes)) / 2
        first = QRectF(left, 0, step - gap, 2 * line + 12 + len(self.vms) * self._row_height)
        return [(node, first.translated(number * step, 0)) for number, node in enumerate(nodes)]

    def _tile_rect(self, node_id: NodeId, row: int) -> QRectF:
        """Return the place of a VM in the box of a node. It's empty if the node has no box."""
        top = 2 * self.inks.line + 12 + row * self._row_height
        for node, rect in self._node_boxes():
            if node.node == node_id:
                return QRectF(rect.left() + 5, top, rect.width() - 10, self._row_height - 5)
        return QRectF()

    def _storage_box(self) -> QRectF:
        inks, reach = self.inks, self.reach
        width = max(130, text_width(inks.bold, reach.name) + _ICON + 5 * _GAP)
        if reach.resiliency:
            width += self._copies_width()
        height = inks.line + 18
        if self.vms:
            files_width = max(text_width(inks.small, files_text(vm)) for vm in self.vms) + 3 * _GAP
            width = max(width, len(self.vms) * files_width + _GAP)
            height += self._row_height
        width = min(width, self.width())
        return QRectF((self.width() - width) / 2, self.height() - height, width, height)

    def _copies_width(self) -> int:
        return len(self.reach.copies) * _ICON + text_width(self.inks.small, self.reach.resiliency) + 3 * _GAP

    def spots(self) -> list[PictureSpot]:
        spots = []
        for row, vm in enumerate(self.vms):
            spots.append(PictureSpot(self._tile_rect(vm.node, row), f"{vm.name}: {vm.note}.", vm_ref(vm.vm)))
        for node, rect in self._node_boxes():
            facts = ", ".join(filter(None, (node.role, tr(node.route.value), _rate_text(node))))
            spot = PictureSpot(rect, f"{node.name}: {facts}.")
            if node.node is not None:
                spot = spot._replace(ref=node_ref(node.node))
            spots.append(spot)
        if copies := self.reach.copies:
            tooltip = tr("Complete copies: {complete} of {count}.", complete=sum(copies), count=len(copies))
            spots.append(PictureSpot(self._storage_box(), tooltip))
        return spots

    # Painting

    def paint(self, painter: QPainter, _sight: QRegion) -> None:
        boxes = self._node_boxes()
        if not boxes:
            return
        self._paint_lines(painter, boxes)
        for node, rect in boxes:
            self._paint_node(painter, node, rect)
        self._paint_storage(painter)
        for row, vm in enumerate(self.vms):
            self._paint_vm(painter, vm, row)

    def _paint_vm(self, painter: QPainter, vm: StoredVm, row: int) -> None:
        paint_vm_tile(painter, self.inks, self._tile_rect(vm.node, row), vm, row)
        storage = self._storage_box()
        step = (storage.width() - _GAP) / len(self.vms)
        left = storage.left() + _GAP + row * step
        files = QRectF(left, storage.bottom() - self._row_height - 3, step - _GAP, self._row_height - 5)
        paint_files_tile(painter, self.inks, files, vm, row)
        if vm.move is None:
            return
        source_node, target_node = vm.move
        source = self._tile_rect(source_node, row)
        target = self._tile_rect(target_node, row)
        if not source.isEmpty() and not target.isEmpty():
            vacant = source if vm.node == target_node else target
            paint_move(painter, self.inks, source, target, vacant, vm.name)

    def _carried_rate(self, node: NodeReach) -> float:
        """The coordinator's line also carries what is redirected through it."""
        senders = [node]
        if node.role:
            senders += [other for other in self.reach.nodes if other.route is NodeRoute.REDIRECTED]
        return sum(sender.bytes_per_second or 0.0 for sender in senders)

    def _paint_lines(self, painter: QPainter, boxes: list[tuple[NodeReach, QRectF]]) -> None:
        storage = self._storage_box()
        coordinator = next((rect for node, rect in boxes if node.role), None)
        highest_rate = max([1.0, *map(self._carried_rate, self.reach.nodes)])
        for number, (node, rect) in enumerate(boxes):
            start = QPointF(rect.center().x(), rect.bottom())
            end = QPointF(storage.left() + storage.width() * (number + 1) / (len(boxes) + 1), storage.top())
            traffic_share = self._carried_rate(node) / highest_rate
            if node.has_lost_path or node.route is NodeRoute.CUT_OFF:
                self._paint_lost_path(painter, QLineF(start, end))
            if node.route is NodeRoute.DIRECT:
                self._paint_traffic(painter, _curve(start, end), self.inks.accent, traffic_share)
            elif node.route is NodeRoute.REDIRECTED and coordinator is not None:
                arc = _arc(rect, coordinator, 0.45 * (end.y() - start.y()))
                self._paint_traffic(painter, arc, line_color(ColorRole.SECOND), traffic_share)
            elif node.route in (NodeRoute.WAITING, NodeRoute.UNKNOWN):
                color = self.inks.tone(node.route.rating)
                painter.strokePath(_curve(start, end), QPen(color, 1.5, Qt.PenStyle.DotLine))

    def _paint_traffic(self, painter: QPainter, path: QPainterPath, color: QColor, traffic_share: float) -> None:
        width = _MIN_LINE + (_MAX_LINE - _MIN_LINE) * traffic_share
        painter.strokePath(path, QPen(faded(color, 0.5), width))
        if not traffic_share:
            return
        painter.setPen(QPen(self.inks.card, 1))
        painter.setBrush(color)
        for dot in range(_DOTS):
            along = (self._dot_offset + (dot + 0.5) / _DOTS) % 1.0
            painter.drawEllipse(path.pointAtPercent(along), _DOT_RADIUS, _DOT_RADIUS)

    def _paint_lost_path(self, painter: QPainter, line: QLineF) -> None:
        painter.setPen(QPen(self.inks.tone(Rating.BAD), 1, Qt.PenStyle.DashLine))
        painter.drawLine(line)
        sign = QRectF(0, 0, _ICON, _ICON)
        sign.moveCenter(line.pointAt(0.6))
        box(painter, sign, _ICON / 2, self.inks.card)
        painter.drawPixmap(sign.topLeft().toPoint(), pixmap("circle-x", Rating.BAD, _ICON))

    def _paint_node(self, painter: QPainter, node: NodeReach, rect: QRectF) -> None:
        inks, rating = self.inks, node.route.rating
        edge = inks.border
        if rating.is_trouble:
            edge = inks.tone(rating)
        box(painter, rect, 6, inks.card, edge)
        upper = QRectF(rect.left() + 2, rect.top() + 5, rect.width() - 4, inks.line)
        lower = upper.translated(0, inks.line + 2)
        if text_width(inks.bold, node.name) + _ICON + 2 * _GAP <= upper.width():
            self._paint_name(painter, upper, node.name, *node.drawing)
        else:
            write(painter, upper, node.name, inks.small_bold, inks.text, CENTER)
        state = tr(node.route.value)
        if node.role and node.route in (NodeRoute.DIRECT, NodeRoute.UNKNOWN):
            state = node.role
        with_rate = ", ".join(filter(None, (state, _rate_text(node))))
        if text_width(inks.small, with_rate) <= lower.width():
            write(painter, lower, with_rate, inks.small, inks.muted, CENTER)
        elif node.route is NodeRoute.DIRECT and node.bytes_per_second and not node.role:
            write(painter, lower, _rate_text(node), inks.small, inks.muted, CENTER)
        elif text_width(inks.small, state) <= lower.width():
            write(painter, lower, state, inks.small, inks.muted, CENTER)
        else:
            write(painter, lower, state, inks.tiny, inks.muted, CENTER)

    def _paint_name(self, painter: QPainter, area: QRectF, name: str, drawing: str, tint: Tone) -> None:
        inks = self.inks
        margin = max(4.0, (area.width() - _ICON - 6 - text_width(inks.bold, name)) / 2)
        painter.drawPixmap(
            round(area.left() + margin), round(area.center().y() - _ICON / 2), pixmap(drawing, tint, _ICON)
        )
        write(painter, area.adjusted(margin + _ICON + 6, 0, 0, 0), name, inks.bold, inks.text, LEFT)

    def _paint_storage(self, painter: QPainter) -> None:
        inks = self.inks
        rect = self._storage_box()
        box(painter, rect, 6, QColor(inks.scheme.blue_band), inks.accent)
        if self.vms:
            rect.setHeight(rect.height() - self._row_height)
        if self.reach.resiliency:
            rect.setWidth(rect.width() - self._copies_width())
            self._paint_copies(painter, QRectF(rect.right(), rect.top(), self._copies_width(), rect.height()))
        self._paint_name(painter, rect, self.reach.name, *self.reach.drawing)

    def _paint_copies(self, painter: QPainter, area: QRectF) -> None:
        for is_complete in self.reach.copies:
            sign = pixmap("alert-triangle", Rating.WARNING, _ICON)
            if is_complete:
                sign = pixmap(Kind.POOL.icon, Rating.GOOD, _ICON)
            painter.drawPixmap(round(area.left()), round(area.center().y() - _ICON / 2), sign)
            area.setLeft(area.left() + _ICON)
        write(painter, area.adjusted(_GAP, 0, 0, 0), self.reach.resiliency, self.inks.small, self.inks.muted, LEFT)


def _rate_text(node: NodeReach) -> str:
    if not node.bytes_per_second:
        return ""
    return format_rate(node.bytes_per_second)


def _curve(start: QPointF, end: QPointF) -> QPainterPath:
    middle_y = (start.y() + end.y()) / 2
    path = QPainterPath(start)
    path.cubicTo(QPointF(start.x(), middle_y), QPointF(end.x(), middle_y), end)
    return path


def _arc(node: QRectF, coordinator: QRectF, depth: float) -> QPainterPath:
    """Return the way between two nodes, which begins and ends beside their own lines."""
    toward = node.width() / 4
    if coordinator.left() < node.left():
        toward = -toward
    start = QPointF(node.center().x() + toward, node.bottom())
    end = QPointF(coordinator.center().x() - toward, coordinator.bottom())
    down = QPointF(0, min(depth, 0.6 * abs(end.x() - start.x())))
    path = QPainterPath(start)
    path.cubicTo(start + down, end + down, end)
    return path
