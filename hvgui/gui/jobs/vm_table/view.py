"""The Qt view of the table: its heading, and what the mouse and the keys do in its rows."""

from collections.abc import Collection, Hashable, Sequence
from typing import Any

from PySide6.QtCore import QPoint, QRect, QRectF, QSize, Qt, Signal
from PySide6.QtGui import QColor, QContextMenuEvent, QKeyEvent, QKeySequence, QMouseEvent, QPainter
from PySide6.QtWidgets import QHeaderView, QStyledItemDelegate, QStyleOptionViewItem, QTreeView, QWidget

from hvgui.gui.cards.card_style import LEFT, RIGHT, CardStyle, current_style, text_width, write
from hvgui.gui.jobs.lanes.painting import LanePainter, LaneScale
from hvgui.gui.jobs.vm_table.model import Content, Index, VmTableModel
from hvgui.gui.jobs.vm_table.painting import (
    BEFORE_TEXT,
    GAP,
    RowLook,
    RowPainter,
    RowPlaces,
    paint_check_box,
    row_height,
)

_Key = Qt.Key


class VmTableView[K: Hashable](QTreeView):
    """Paints each row as a whole, because a reason takes the room of several columns."""

    link_clicked = Signal(int)
    """Emitted with the number of the row whose cure or Cancel was clicked."""
    cancel_pressed = Signal(int)
    opened = Signal(int)
    targets_wanted = Signal(int, QPoint)
    menu_wanted = Signal(int, QPoint)

    def __init__(self, model: VmTableModel[K], parent: QWidget) -> None:
        super().__init__(parent)
        self.rows = model
        self.scale = LaneScale.of(())
        self.now_seconds: float | None = None
        """None: the present has no line."""
        self.forecast_name = ""
        self.has_target_menus = False
        self.is_for_picture = False
        self.marked_keys: Collection[K] = ()
        self._pressed: tuple[K, Content | None] | None = None
        self.setHeader(_Heading(self))
        self.setModel(model)
        self.setItemDelegate(_RowHeight(self))
        self.setProperty("role", "vms")
        self.setFrameShape(QTreeView.Shape.NoFrame)
        self.setRootIsDecorated(False)
        self.setItemsExpandable(False)
        self.setUniformRowHeights(True)
        self.setAllColumnsShowFocus(True)
        self.setMouseTracking(True)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)

    @property
    def inks(self) -> CardStyle:
        """The colors and fonts."""
        return current_style(self.font())

    def numbers_in_view(self) -> range:
        """Return the numbers of the rows that can be seen, wholly or in part."""
        first = self.verticalScrollBar().value()
        count = -(-self.viewport().height() // row_height(self.inks))
        return range(first, min(len(self.rows.keys), first + max(1, count)))

    def places_in(self, line: QRect) -> RowPlaces:
        """Return the cells of the row or the heading at this height."""
        cells = []
        for number in range(len(self.rows.columns)):
            cell = QRectF(self.columnViewportPosition(number), line.top(), self.columnWidth(number), line.height())
            cells.append(cell.adjusted(GAP, 0, -GAP, 0))
        return RowPlaces(self.rows.columns, cells, QRectF(0, line.top(), self.viewport().width(), line.height()))

    def places_of(self, number: int) -> RowPlaces:
        """Return the cells of a row."""
        return self.places_in(self.visualRect(self.rows.index(number, 0)))

    def has_target_menu(self, number: int) -> bool:
        """Return whether the target of a row can be changed."""
        if self.rows.steering is None or not self.has_target_menus:
            return False
        return self.rows.is_ticked(number) and not self.rows.row(number).why_ticked

    def drawRow(self, painter: QPainter, option: QStyleOptionViewItem, index: Index) -> None:
        number = index.row()
        steering = self.rows.steering
        is_current = number == self.currentIndex().row()
        look = RowLook(
            is_selected=self.selectionModel().isRowSelected(number),
            has_focus=is_current and self.hasFocus() and not self.is_for_picture,
            is_ticked=None if steering is None else self.rows.is_ticked(number),
            has_target_menu=self.has_target_menu(number),
            is_pinned=steering is not None and self.rows.keys[number] in steering.pinned,
            is_marked=self.rows.keys[number] in self.marked_keys,
        )
        painter.save()
        row_painter = RowPainter(painter, self.inks, self.places_in(option.rect), self.rows.row(number), look)
        row_painter.paint(self.scale, self.now_seconds)
        painter.restore()

    def toggle(self, number: int) -> None:
        """Select or clear the check box of a row."""
        state = Qt.CheckState.Unchecked if self.rows.is_ticked(number) else Qt.CheckState.Checked
        self.rows.setData(self.rows.index(number, 0), state, Qt.ItemDataRole.CheckStateRole)

    # The mouse

    def _control_at(self, event: QMouseEvent) -> tuple[K, Content | None] | None:
        """Return the row under the pointer, with its check box, target or link if the pointer is on that."""
        point = event.position()
        number = self.indexAt(point.toPoint()).row()
        if number < 0:
            return None
        row = self.rows.row(number)
        places = self.places_of(number)
        control = None
        if self.rows.steering is not None and point.x() < GAP + BEFORE_TEXT:
            control = Content.NAME
        elif places.link(self.inks, row).contains(point):
            control = Content.LINK
        elif row.target and self.has_target_menu(number) and places.cell(Content.TARGET).contains(point):
            control = Content.TARGET
        return self.rows.keys[number], control

    def mouseMoveEvent(self, event: QMouseEvent) -> None:
        super().mouseMoveEvent(event)
        _, control = self._control_at(event) or (None, None)
        is_link = control in (Content.LINK, Content.TARGET)
        self.viewport().setCursor(Qt.CursorShape.PointingHandCursor if is_link else Qt.CursorShape.ArrowCursor)

    def mousePressEvent(self, event: QMouseEvent) -> None:
        self._pressed = self._control_at(event)
        super().mousePressEvent(event)

    def mouseReleaseEvent(self, event: QMouseEvent) -> None:
        """As on a button, a click only counts if it ends where it began."""
        pressed = self._pressed
        self._pressed = None
        super().mouseReleaseEvent(event)
        if pressed is None or event.button() is not Qt.MouseButton.LeftButton or pressed != self._control_at(event):
            return
        number = self.indexAt(event.position().toPoint()).row()
        _, control = pressed
        if control is Content.NAME:
            self.toggle(number)
        elif control is Content.TARGET:
            self.targets_wanted.emit(number, self._below_target(number))
        elif control is Content.LINK:
            self.link_clicked.emit(number)

    def mouseDoubleClickEvent(self, event: QMouseEvent) -> None:
        """A check box takes the second click too. On a link, the first one has done the work."""
        pressed = self._control_at(event)
        if pressed is None or event.button() is not Qt.MouseButton.LeftButton:
            return
        _, control = pressed
        if control is Content.NAME:
            self._pressed = pressed
        elif control is None:
            self.opened.emit(self.indexAt(event.position().toPoint()).row())

    def _below_target(self, number: int) -> QPoint:
        places = self.places_of(number)
        cell = places.cell(Content.TARGET if self.has_target_menus else Content.NAME)
        return self.viewport().mapToGlobal(cell.bottomLeft().toPoint())

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        number = self.currentIndex().row()
        if event.reason() is QContextMenuEvent.Reason.Mouse:
            self.menu_wanted.emit(self.indexAt(event.pos()).row(), event.globalPos())
        else:
            self.menu_wanted.emit(number, self._below_target(number) if number >= 0 else event.globalPos())

    # The keys

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """The keys of a check box, of a drop-down list and of a list of files."""
        number = self.currentIndex().row()
        key = event.key()
        is_alt_down = key == _Key.Key_Down and bool(event.modifiers() & Qt.KeyboardModifier.AltModifier)
        steering = self.rows.steering
        if event.matches(QKeySequence.StandardKey.Copy):
            event.ignore()  # The table copies all rows.
        elif event.matches(QKeySequence.StandardKey.SelectAll) and steering is not None:
            steering.tick(self.rows.keys, is_ticked=bool(steering.unticked))
        elif number < 0:
            super().keyPressEvent(event)
        elif key == _Key.Key_Space and steering is not None:
            self.toggle(number)
        elif (is_alt_down or key in (_Key.Key_F2, _Key.Key_F4)) and self.has_target_menu(number):
            self.targets_wanted.emit(number, self._below_target(number))
        elif key in (_Key.Key_Return, _Key.Key_Enter):
            self.opened.emit(number)
        elif key == _Key.Key_Delete:
            self.cancel_pressed.emit(number)
        else:
            super().keyPressEvent(event)


class _RowHeight(QStyledItemDelegate):
    def __init__(self, view: VmTableView[Any]) -> None:
        super().__init__(view)
        self._view = view

    def sizeHint(self, _option: QStyleOptionViewItem, _index: Index) -> QSize:
        return QSize(0, row_height(self._view.inks))

    def editorEvent(self, *_: object) -> bool:
        """The view handles the check box, which isn't where the style would put it."""
        return False


class _Heading(QHeaderView):
    """The titles, the legend of the lanes, and the check box for all rows."""

    def __init__(self, view: VmTableView[Any]) -> None:
        super().__init__(Qt.Orientation.Horizontal, view)
        self._view = view
        self.setMinimumSectionSize(0)
        self.setSectionResizeMode(QHeaderView.ResizeMode.Fixed)

    def sizeHint(self) -> QSize:
        return QSize(0, self._view.inks.line + GAP)

    def paintSection(self, painter: QPainter, rect: QRect, number: int) -> None:
        if rect.isEmpty():
            return
        view = self._view
        inks = view.inks
        entry = view.rows.columns[number]
        title = entry.column.title
        painter.save()
        painter.fillRect(rect, QColor(inks.scheme.base))
        painter.fillRect(QRect(rect.left(), rect.bottom(), rect.width(), 1), inks.border)
        place = QRectF(rect).adjusted(GAP, 0, -GAP, -1)
        if entry.content is Content.NAME:
            if view.rows.steering is not None:
                state = _state_of_all(view.rows.keys, view.rows.steering.unticked)
                paint_check_box(painter, inks, place, state, is_locked=False)
            place.adjust(BEFORE_TEXT, 0, 0, 0)
        if entry.column.paint_heading is not None:
            entry.column.paint_heading(painter, place)
        else:
            write(painter, place, title, inks.small, inks.muted, RIGHT if entry.column.follows_lane else LEFT)
        if entry.content is Content.LANE:
            legend = place.adjusted(text_width(inks.small, title) + 2 * GAP * bool(title), 0, GAP, 0)
            LanePainter(painter, inks, place, view.scale).paint_legend(legend, view.forecast_name, LEFT)
        painter.restore()

    def mouseReleaseEvent(self, event: QMouseEvent) -> None:
        rows = self._view.rows
        is_on_box = event.position().x() < GAP + BEFORE_TEXT and self.rect().contains(event.position().toPoint())
        if rows.steering is not None and is_on_box and event.button() is Qt.MouseButton.LeftButton:
            rows.steering.tick(rows.keys, is_ticked=bool(rows.steering.unticked))


def _state_of_all[K](keys: Sequence[K], unticked: frozenset[K]) -> Qt.CheckState:
    if unticked.isdisjoint(keys):
        return Qt.CheckState.Checked
    return Qt.CheckState.Unchecked if unticked.issuperset(keys) else Qt.CheckState.PartiallyChecked
