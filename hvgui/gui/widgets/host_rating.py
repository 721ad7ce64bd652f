"""The list of target nodes in a dialog, each with its stars, its free memory and its first problem."""

import math
from dataclasses import dataclass

from PySide6.QtCore import (
    QEvent,
    QItemSelectionModel,
    QModelIndex,
    QPersistentModelIndex,
    QPoint,
    QPointF,
    QRect,
    QRectF,
    QSignalBlocker,
    QSize,
    Qt,
    Signal,
)
from PySide6.QtGui import (
    QColor,
    QFontMetrics,
    QHelpEvent,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
    QResizeEvent,
)
from PySide6.QtWidgets import (
    QAbstractItemView,
    QStyle,
    QStyledItemDelegate,
    QStyleOptionViewItem,
    QTreeWidget,
    QTreeWidgetItem,
    QWidget,
)

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.accessibility import paint_focus_line
from hvgui.gui.style.painting import draw_line, line_pen, semibold
from hvgui.gui.style.rich_tooltip import RichTip
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import with_name
from hvgui.gui.widgets.rating_texts import stars_text, why_html, why_text
from hvgui.requests.balancing.host_rating import Target
from hvgui.requests.core.problems import blockers

Index = QModelIndex | QPersistentModelIndex
_LEFT = 34
_AIR = 7
_TEXT_GAP = 3
_STARS_AT = 74
_STARS = 80
_BESIDE_NAME = 14
_ONE_LINE = int(Qt.AlignmentFlag.AlignVCenter | Qt.TextFlag.TextSingleLine)
_WRAPPED = int(Qt.AlignmentFlag.AlignTop | Qt.TextFlag.TextWordWrap)

_SIZE = 13.0
_STAR_GAP = 3.0


_MAX_MEASURED = 1_000


@dataclass(frozen=True)
class TargetRow:
    """A node in the list. `node` is None in the row for the best node."""

    node: NodeId | None
    name: str
    stars: float
    free: str
    note: str
    tone: Rating | None = None
    """Bad if the node is refused."""
    why: str = ""
    """The explanation of the rating as a tooltip."""
    spoken: str = ""
    """The explanation of the rating with one sentence per line."""
    is_rated: bool = True
    """False if the node's stars rest on something that wasn't read, so that they aren't shown."""


def is_doubted(cluster: Cluster, target: Target) -> bool:
    """Return whether a node only suits the VM if something that wasn't read is as assumed."""
    is_unread = any(problem.code == "not-read" for problem in target.problems)
    return target.is_suitable and (is_unread or doubt_on_free_memory(cluster, target.node) is not None)


def target_row(cluster: Cluster, target: Target) -> TargetRow:
    """Return the row for a rated node, with its first problem or what would be left."""
    first = next(iter(blockers(target.problems) or target.problems), None)
    tone = None
    if first is not None or target.uncovered:
        tone = Rating.WARNING if target.is_suitable else Rating.BAD
    is_assumed = any(left.is_assumed for left in target.lefts[:1])
    note = marked(tr("Afterwards {left}", left=target.explanation), is_assumed) if first is None else str(first)
    free = tr("{size} free", size=format_bytes(max(0, cluster.free_bytes_on(target.node))))
    if doubt_on_free_memory(cluster, target.node):
        free = tr("not read")
    if not cluster.nodes[target.node].is_up:
        free = ""
    why = why_html(cluster, target)
    spoken = why_text(cluster, target)
    name = node_name(cluster, target.node)
    is_rated = not is_doubted(cluster, target)
    return TargetRow(target.node, name, target.stars, free, note, tone, why, spoken, is_rated)


class TargetList(QTreeWidget):
    """The list of `TargetRow`s. They may change while it is open, and the selection is kept."""

    target_chosen = Signal(object)
    """Emitted with a node's ID or None."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setRootIsDecorated(False)
        self.setSelectionMode(QAbstractItemView.SelectionMode.SingleSelection)
        self.setItemDelegate(TargetDelegate(self))
        with_name(self, "targets", tr("Target node"))
        self.setProperty("role", "choices")
        self.setMinimumHeight(110)
        self.setHeaderHidden(True)
        self.setAccessibleDescription(tr("Press Shift+F1 for an explanation of the selected node's rating."))
        self.rows: list[TargetRow] = []
        self.tip = RichTip(self)
        self.currentItemChanged.connect(self._on_current_changed)

    def show_rows(self, rows: list[TargetRow], chosen: NodeId | None) -> None:
        """Show these rows and select one of them, without a signal."""
        self.blockSignals(True)
        old_rows = self.rows
        if [row.node for row in rows] != [row.node for row in old_rows]:
            self.clear()
            old_rows = []
        self.rows = rows
        for number, row in enumerate(rows):
            item = self.topLevelItem(number) or QTreeWidgetItem(self)
            if not old_rows or row != old_rows[number]:
                # One signal, because the list measures the row after each.
                with QSignalBlocker(self.model()):
                    _describe(item, row)
                item.emitDataChanged()
            if row.node == chosen and item is not self.currentItem():
                self.setCurrentItem(item)
        self.blockSignals(False)

    def setSelection(self, _area: QRect, _command: QItemSelectionModel.SelectionFlag) -> None:
        """Mark the chosen row. A click changes the heights of the rows, so its place may be in another one by now."""
        self.selectionModel().select(self.currentIndex(), QItemSelectionModel.SelectionFlag.ClearAndSelect)

    def mouseMoveEvent(self, event: QMouseEvent) -> None:
        """Don't choose the row that has slid under a pressed button."""
        if not event.buttons():
            super().mouseMoveEvent(event)

    def event(self, event: QEvent) -> bool:
        """Claim Shift+F1 before other widgets."""
        if isinstance(event, QKeyEvent) and event.type() is QEvent.Type.ShortcutOverride and _is_explanation_key(event):
            event.accept()
            return True
        return super().event(event)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Explain the rating on Shift+F1, like the tooltip."""
        if not _is_explanation_key(event):
            super().keyPressEvent(event)
            return
        index = self.currentIndex()
        if index.isValid():
            place = self.visualRect(index).bottomLeft()
            self.tip.show_at(self.viewport().mapToGlobal(place), self.rows[index.row()].why)

    def viewportEvent(self, event: QEvent) -> bool:
        """Show the explanation as a table. The row for the best node has an ordinary tooltip."""
        if isinstance(event, QHelpEvent) and event.type() is QEvent.Type.ToolTip:
            index = self.indexAt(event.pos())
            if index.isValid() and (why := self.rows[index.row()].why):
                row_area = self.visualRect(index).translated(self.viewport().mapToGlobal(QPoint()))
                self.tip.show_at(event.globalPos(), why, row_area)
                return True
        return super().viewportEvent(event)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Update the row heights, because sentences wrap differently."""
        super().resizeEvent(event)
        self.scheduleDelayedItemsLayout()

    def paintEvent(self, event: QPaintEvent) -> None:
        super().paintEvent(event)
        paint_focus_line(self)

    def _on_current_changed(self, item: QTreeWidgetItem | None) -> None:
        if item is not None:
            self.target_chosen.emit(self.rows[self.indexOfTopLevelItem(item)].node)


def _is_explanation_key(event: QKeyEvent) -> bool:
    return event.key() == Qt.Key.Key_F1 and event.modifiers() == Qt.KeyboardModifier.ShiftModifier


def _describe(item: QTreeWidgetItem, row: TargetRow) -> None:
    """Give an item the texts for the tooltip, for screen readers and for finding it by typing."""
    rating = stars_text(row.stars) if row.node is not None and row.is_rated else ""
    description = row.spoken or row.note
    item.setText(0, row.name)
    item.setToolTip(0, description)
    item.setData(0, Qt.ItemDataRole.AccessibleTextRole, ", ".join(filter(None, (row.name, rating, row.free))))
    item.setData(0, Qt.ItemDataRole.AccessibleDescriptionRole, description)


class TargetDelegate(QStyledItemDelegate):
    """Paints a `TargetRow`: an option button, a line with name, stars and free memory, and the note below it."""

    def __init__(self, parent: TargetList) -> None:
        super().__init__(parent)
        self._view = parent
        self._heights: dict[tuple[str, int, int], int] = {}
        """The heights of sentences by text, width and line height."""

    @property
    def _text_width(self) -> int:
        return max(80, self._view.viewport().width() - _LEFT - _AIR - 1)

    def sizeHint(self, option: QStyleOptionViewItem, index: Index) -> QSize:
        """Return the height that the sentence needs."""
        note = self._view.rows[index.row()].note
        width = self._text_width
        metrics = option.fontMetrics
        key = (note, width, metrics.height())
        if key not in self._heights:
            if len(self._heights) > _MAX_MEASURED:
                self._heights.clear()
            height = 2 * _AIR + metrics.height()
            if note:
                height += _TEXT_GAP + metrics.boundingRect(QRect(0, 0, width, 1000), _WRAPPED, note).height()
            self._heights[key] = height
        return QSize(width, self._heights[key])

    def paint(self, painter: QPainter, option: QStyleOptionViewItem, index: Index) -> None:
        row = self._view.rows[index.row()]
        scheme = colors()
        area = QRect(option.rect)
        area.setRight(self._view.viewport().width() - 1)
        is_chosen = bool(option.state & QStyle.StateFlag.State_Selected)
        is_blocked = row.tone is Rating.BAD
        painter.save()
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        if is_chosen:
            painter.fillRect(area, scheme.selected)
        elif index.row():
            draw_line(painter, scheme.border, _LEFT, area.top(), area.right() - _AIR, area.top())
        _paint_choice(painter, QPointF(18, area.center().y() + 0.5), is_chosen=is_chosen, is_blocked=is_blocked)
        line = QRect(_LEFT, area.top() + _AIR, self._text_width, option.fontMetrics.height())
        quiet = scheme.on_selected if is_chosen else scheme.muted
        painter.setFont(option.font)
        painter.setPen(quiet)
        painter.drawText(QRect(_LEFT, line.bottom() + _TEXT_GAP, line.width(), area.height()), _WRAPPED, row.note)
        _paint_first_line(painter, line, row, quiet if is_chosen or is_blocked else scheme.text)
        painter.restore()


def _paint_first_line(painter: QPainter, line: QRect, row: TargetRow, name_color: str) -> None:
    """Paint the free memory with the painter's font and pen, and then the name in bold and the stars."""
    bold = semibold(painter.font())
    metrics = QFontMetrics(bold)
    room = line.width()
    has_stars = row.is_rated and row.stars > 0
    if has_stars:
        room -= _STARS + _BESIDE_NAME
    free_width = painter.fontMetrics().horizontalAdvance(row.free) + _BESIDE_NAME
    # A narrow list leaves out the free memory. The note says enough about it.
    if metrics.horizontalAdvance(row.name) + free_width <= room:
        room -= free_width
        painter.drawText(line, _ONE_LINE | Qt.AlignmentFlag.AlignRight, row.free)
    name = metrics.elidedText(row.name, Qt.TextElideMode.ElideMiddle, room)
    painter.setFont(bold)
    painter.setPen(name_color)
    painter.drawText(line, _ONE_LINE, name)
    if has_stars:
        left = min(max(_STARS_AT, metrics.horizontalAdvance(name) + _BESIDE_NAME), room + _BESIDE_NAME)
        _paint_stars(painter, _LEFT + left, line.center().y(), row.stars)


def _paint_choice(painter: QPainter, center: QPointF, *, is_chosen: bool, is_blocked: bool) -> None:
    """Paint an option button."""
    scheme = colors()
    edge = scheme.field_edge
    if is_chosen:
        edge = scheme.accent
    elif is_blocked:
        edge = scheme.border
    painter.setPen(line_pen(edge, 1.3))
    painter.setBrush(QColor(scheme.base))
    painter.drawEllipse(center, 6, 6)
    if is_chosen:
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(QColor(scheme.accent))
        painter.drawEllipse(center, 3, 3)


def _paint_stars(painter: QPainter, left: float, center_y: float, stars: float) -> None:
    """Paint the outlines of five stars, and fill them up to the rating."""
    color = QColor(colors().accent)
    painter.setPen(color)
    painter.setBrush(Qt.BrushStyle.NoBrush)
    outlines = [_star(left + number * (_SIZE + _STAR_GAP) + _SIZE / 2, center_y) for number in range(5)]
    for outline in outlines:
        painter.drawPolygon(outline)
    filled_width = stars * _SIZE + int(stars) * _STAR_GAP
    painter.setClipRect(QRectF(left, center_y - _SIZE, filled_width, 2 * _SIZE), Qt.ClipOperation.IntersectClip)
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush(color)
    for outline in outlines:
        painter.drawPolygon(outline)


def _star(center_x: float, center_y: float) -> list[QPointF]:
    corners = []
    for corner in range(10):
        radius = _SIZE * (0.21 if corner % 2 else 0.5)
        angle = math.pi * (corner / 5 - 0.5)
        corners.append(QPointF(center_x + radius * math.cos(angle), center_y + radius * math.sin(angle)))
    return corners
