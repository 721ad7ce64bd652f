"""The list of a job's migrations. Each is a small card with its target and its progress."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QAbstractListModel, QModelIndex, QPersistentModelIndex, QPointF, QRectF, QSize, Qt, Signal
from PySide6.QtGui import QColor, QKeyEvent, QKeySequence, QPainter, QPaintEvent
from PySide6.QtWidgets import (
    QApplication,
    QListView,
    QStyle,
    QStyledItemDelegate,
    QStyleOptionViewItem,
    QWidget,
)

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.files.csv_files import tab_separated
from hvgui.gui.cards.card_style import LEFT, RIGHT, CardStyle, box, current_style, text_width, write
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.model.steady_times import SteadyTimes
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.rows import MoveRow, row_of
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import with_name

if TYPE_CHECKING:
    from hvgui.cluster.values.ids import VmId
    from hvgui.gui.model.bridge import Bridge

Index = QModelIndex | QPersistentModelIndex

_ICON_PIXELS = 16
_PADDING = 10
_GAP = 4
_BAR_PIXELS = 6
_BAR_SHARE = 0.5
_MIN_ROWS = 2
_MANY_MOVES = 100
"""With more, the answer and the graph take much of a frame's time, so the list is painted in a frame of its own."""
_AFTER_FRAME_MS = 16
_ROWS_AT_ONCE = 200
"""Qt asks the model about each row that it lays out, so thousands are laid out in batches."""


class MoveList(QListView):
    """The list of migrations. Only the rows in view are worded, so thousands of others cost nothing."""

    vm_chosen = Signal(object)
    """Emitted with the VM of the current row."""
    opened = Signal(object)
    """Emitted with the VmMove that was double-clicked, or opened with Enter."""

    def __init__(self, bridge: Bridge, steady: SteadyTimes, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        with_name(self, "migrations", tr("Migrations"))
        self._model = _MoveModel(bridge, steady, self)
        self.setModel(self._model)
        self._delegate = _MoveDelegate(self._model, self)
        self.setItemDelegate(self._delegate)
        self.setUniformItemSizes(True)
        self.setLayoutMode(QListView.LayoutMode.Batched)
        self.setBatchSize(_ROWS_AT_ONCE)
        self.setProperty("role", "cards")
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setVerticalScrollMode(QListView.ScrollMode.ScrollPerPixel)
        self.doubleClicked.connect(self._open_current)
        self._followed_row = 0
        self._draw_timer = DeferredCall("draw list of migrations", self, self._draw, _AFTER_FRAME_MS)
        self.empty_text = tr("No migrations")

    @property
    def moves(self) -> Sequence[VmMove]:
        """The moves that are shown."""
        return self._model.moves

    @property
    def current_move(self) -> VmMove | None:
        """The move in the current row."""
        index = self.currentIndex()
        return self.moves[index.row()] if index.isValid() else None

    def rows(self) -> list[MoveRow]:
        """Return the texts of all rows."""
        return [self._model.row(number) for number in range(len(self.moves))]

    def show_moves(self, moves: Sequence[VmMove], *, is_sent: bool) -> None:
        """Show the moves as they are now. The selected VM stays selected."""
        current = self.current_move
        self._model.show_moves(moves, is_sent=is_sent)
        if current is not None:
            self.choose(current.vm, scrolls=False)
        if len(moves) <= _MANY_MOVES:
            self._draw()
        elif not self._draw_timer.isActive():
            self._draw_timer.start()

    def _draw(self) -> None:
        if self._model.is_sent:
            self._follow_running_moves()
        self._update_changed_rows()

    def _update_changed_rows(self) -> None:
        """Most rows stay as they are from one frame to the next, and painting takes longer than wording."""
        for number, painted in list(self._delegate.painted.items()):
            if number >= len(self.moves) or painted != self._model.row(number):
                del self._delegate.painted[number]
                self.update(self._model.index(number))
            elif not self.visualRect(self._model.index(number)).intersects(self.viewport().rect()):
                del self._delegate.painted[number]
        if not self.moves:
            self.viewport().update()

    def choose(self, vm: VmId, *, scrolls: bool = True) -> None:
        """Select the row of a VM, if it has one."""
        current = self.current_move
        if current is not None and current.vm == vm:
            return
        for number, move in enumerate(self.moves):
            if move.vm == vm:
                self.setAutoScroll(scrolls)
                self.setCurrentIndex(self._model.index(number))
                self.setAutoScroll(True)
                return

    def _follow_running_moves(self) -> None:
        """Keep the first running move in view, unless the user is busy with the list."""
        running = next((number for number, move in enumerate(self.moves) if move.is_running), self._followed_row)
        if running == self._followed_row or self.underMouse() or self.hasFocus():
            return
        self._followed_row = running
        self.scrollTo(self._model.index(max(0, running - _MIN_ROWS)), QListView.ScrollHint.PositionAtTop)

    def _open_current(self) -> None:
        if self.current_move is not None:
            self.opened.emit(self.current_move)

    def currentChanged(self, current: Index, previous: Index) -> None:
        super().currentChanged(current, previous)
        if self.current_move is not None:
            self.vm_chosen.emit(self.current_move.vm)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Enter opens the selected move, and Ctrl+C copies all rows."""
        if event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter) and self.selectedIndexes():
            self._open_current()
        elif event.matches(QKeySequence.StandardKey.Copy):
            text = tab_separated(row.text.splitlines() for row in self.rows())
            QApplication.clipboard().setText(text.removesuffix("\n"))
        else:
            super().keyPressEvent(event)

    def paintEvent(self, event: QPaintEvent) -> None:
        """Say so if there are no rows."""
        super().paintEvent(event)
        if not self.moves:
            painter = QPainter(self.viewport())
            painter.setPen(QColor(colors().muted))
            painter.drawText(self.viewport().rect(), Qt.AlignmentFlag.AlignCenter, self.empty_text)
            painter.end()

    def sizeHint(self) -> QSize:
        """Ask for little, so that a form beside it stays in view. The list gets all the room that is left."""
        return self.minimumSizeHint()

    def minimumSizeHint(self) -> QSize:
        return QSize(0, _MIN_ROWS * _row_height(self))


class _MoveModel(QAbstractListModel):
    def __init__(self, bridge: Bridge, steady: SteadyTimes, parent: QWidget) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._steady = steady
        self.moves: Sequence[VmMove] = ()
        self.is_sent = False
        self._rows: dict[int, MoveRow] = {}
        """The rows that were worded, and still hold."""
        self._shown_ns = 0

    def show_moves(self, moves: Sequence[VmMove], *, is_sent: bool) -> None:
        """Rows are added and removed at the end, because a reset would scroll to the top."""
        lasting_rows = self._lasting_rows(moves) if is_sent and self.is_sent else {}
        self._shown_ns = self._bridge.time_ns
        self.is_sent = is_sent
        old_count = len(self.moves)
        if len(moves) > old_count:
            self.beginInsertRows(QModelIndex(), old_count, len(moves) - 1)
            self.moves = moves
            self.endInsertRows()
        elif len(moves) < old_count:
            self.beginRemoveRows(QModelIndex(), len(moves), old_count - 1)
            self.moves = moves
            self.endRemoveRows()
        else:
            self.moves = moves
        self._rows = lasting_rows

    def _lasting_rows(self, moves: Sequence[VmMove]) -> dict[int, MoveRow]:
        """Return the rows that needn't be worded again. Those that wait count down once a second."""
        is_same_second = self._bridge.time_ns // NANOSECONDS == self._shown_ns // NANOSECONDS
        if not is_same_second or len(moves) != len(self.moves):
            return {}
        return {
            number: row
            for number, row in self._rows.items()
            if not moves[number].is_running and moves[number].state == self.moves[number].state
        }

    def row(self, number: int) -> MoveRow:
        """Return the texts of a row."""
        if number not in self._rows:
            self._rows[number] = row_of(self.moves[number], self._bridge, is_sent=self.is_sent, steady=self._steady)
        return self._rows[number]

    def rowCount(self, parent: Index | None = None) -> int:
        del parent
        return len(self.moves)

    def data(self, index: Index, role: int = Qt.ItemDataRole.DisplayRole) -> Any:
        if not index.isValid():
            return None
        if role == Qt.ItemDataRole.DisplayRole:
            return self.moves[index.row()].name  # Typing a name goes to its row.
        if role in (Qt.ItemDataRole.ToolTipRole, Qt.ItemDataRole.AccessibleTextRole):
            return self.row(index.row()).text
        return None


def _row_height(widget: QWidget) -> int:
    return 2 * widget.fontMetrics().height() + 4 * _GAP + 2


class _MoveDelegate(QStyledItemDelegate):
    def __init__(self, model: _MoveModel, view: QListView) -> None:
        super().__init__(view)
        self._model = model
        self._view = view
        self.painted: dict[int, MoveRow] = {}
        """What the rows show, by their numbers."""

    def sizeHint(self, _option: QStyleOptionViewItem, _index: Index) -> QSize:
        return QSize(0, _row_height(self._view))

    def paint(self, painter: QPainter, option: QStyleOptionViewItem, index: Index) -> None:
        inks = current_style(self._view.font())
        row = self._model.row(index.row())
        self.painted.setdefault(index.row(), row)
        card = QRectF(option.rect).adjusted(0, 0, -2, -_GAP)
        painter.save()
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        ink, quiet = inks.text, inks.muted
        if option.state & QStyle.StateFlag.State_Selected:
            box(painter, card, 5, QColor(inks.scheme.selected), inks.accent, 1 + self._view.hasFocus())
            ink = quiet = QColor(inks.scheme.on_selected)
        else:
            has_focus = option.state & QStyle.StateFlag.State_HasFocus
            box(painter, card, 5, QColor(inks.scheme.base), inks.accent if has_focus else inks.border)
        first = card.adjusted(2 * _PADDING + _ICON_PIXELS - 2, _GAP, -_PADDING, -card.height() / 2)
        second = first.translated(0, first.height())
        icon, tone = row.sign
        corner = QPointF(card.left() + _PADDING, round(first.center().y() - _ICON_PIXELS / 2))
        painter.drawPixmap(corner, pixmap(icon, tone, _ICON_PIXELS))
        status_ink = inks.tone(tone) if row.rating.is_trouble else quiet
        first = _write_at_right(painter, first, row.status, inks, status_ink)
        write(painter, first, row.name, inks.bold, ink, LEFT)
        if row.done_share is None:
            second = _write_at_right(painter, second, row.figures, inks, quiet)
        else:
            second = _paint_bar(painter, second, row.done_share, inks)
        route = row.route
        if row.short_route and text_width(inks.small, route) > second.width():
            route = row.short_route
        write(painter, second, route, inks.small, quiet, LEFT)
        painter.restore()


def _write_at_right(painter: QPainter, line: QRectF, text: str, inks: CardStyle, ink: QColor) -> QRectF:
    """Return what is left of the line. The text at its start keeps at least a quarter."""
    width = min(text_width(inks.small, text) + 2, 3 * line.width() / 4)
    write(painter, line.adjusted(line.width() - width, 0, 0, 0), text, inks.small, ink, RIGHT)
    return line.adjusted(0, 0, -width - _GAP, 0)


def _paint_bar(painter: QPainter, line: QRectF, done_share: float, inks: CardStyle) -> QRectF:
    """Return what is left of the line."""
    width = _BAR_SHARE * line.width()
    bar = QRectF(line.right() - width, round(line.center().y() - _BAR_PIXELS / 2), width, _BAR_PIXELS)
    box(painter, bar, 3, None if inks.is_contrast else inks.border, inks.border)
    bar.setWidth(max(_BAR_PIXELS, done_share * width))
    box(painter, bar, 3, inks.accent)
    return line.adjusted(0, 0, -width - _GAP, 0)
