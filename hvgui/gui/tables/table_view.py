"""The view of every table: its selection, its painting, and the widths and the order of its columns."""

from collections.abc import Hashable, Iterable, Iterator, Sequence
from operator import attrgetter
from typing import Any

from PySide6.QtCore import QEvent, QItemSelection, QItemSelectionModel, QModelIndex, QPoint, QRect, Qt, Signal
from PySide6.QtGui import (
    QAccessible,
    QAction,
    QContextMenuEvent,
    QGuiApplication,
    QKeySequence,
    QPainter,
    QPaintEvent,
    QResizeEvent,
)
from PySide6.QtWidgets import (
    QAbstractItemView,
    QHeaderView,
    QStyleOptionViewItem,
    QTreeView,
    QWidget,
)

from hvgui.cluster.values.assumed_marker import MARK
from hvgui.exchange.files.csv_files import tab_separated
from hvgui.gui.style.accessibility import move_focus_line, paint_focus_line
from hvgui.gui.style.settings import remember, remembered_number, written_together
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.cells import (
    Cell,
    CellDelegate,
    Index,
    LargeSelection,
    PaintedColumn,
    PaintedRow,
    drag_many,
    ink,
    menu_position,
    runs_of,
    selected_spans,
)
from hvgui.gui.tables.column_choices import apply_choices, remember_choices, remembered_choices
from hvgui.gui.tables.table_model import Column, TableModel
from hvgui.gui.widgets.controls import popup_menu, with_name

_ASCENDING = Qt.SortOrder.AscendingOrder
MAX_MEASURED_ROWS = 40
"""Number of rows that determine the initial column widths."""
_TEXT_PADDING = 12
_ICON_WIDTH = 22
_EMPTY_TEXT_FLAGS = int(Qt.AlignmentFlag.AlignHCenter | Qt.AlignmentFlag.AlignTop | Qt.TextFlag.TextWordWrap)


class TableView(QTreeView):
    """A flat table. The window that contains it provides the context menu."""

    chosen = Signal(object)
    """Emitted with the selected rows in their order."""
    opened = Signal(object)
    """Emitted when a row is double-clicked or opened with Enter."""
    pressed_link = Signal(object)
    """Emitted when a link in a row is clicked."""
    menu_wanted = Signal(object)
    """Emitted with the position on the screen."""
    _char_width = 0
    """The width of a character for which the columns are sized. 0 until they are."""

    def __init__(self, model: TableModel, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._model = model
        kind = model.kind
        with_name(self, model.name, tr(kind.rows))
        self.setHeader(self._new_header())
        LargeSelection(self, model, model)
        self.setModel(model)
        self.setRootIsDecorated(False)
        self.setItemsExpandable(False)
        self.setUniformRowHeights(True)
        self.setAlternatingRowColors(True)
        modes = QAbstractItemView.SelectionMode
        self.setSelectionMode(modes.SingleSelection if kind.one_at_a_time else modes.ExtendedSelection)
        self.setEditTriggers(QAbstractItemView.EditTrigger.NoEditTriggers)
        if kind.can_drag:
            self.setDragEnabled(True)
            self.setDragDropMode(QAbstractItemView.DragDropMode.DragOnly)
        self.setFrameShape(QTreeView.Shape.NoFrame)
        self._lent: dict[int, int] = {}
        """By how many pixels each column is narrower, in favor of the one that takes the rest."""
        self._prepare_header()
        self._cells = self._new_delegate()
        self._painted_rows: list[PaintedRow] = []
        """The rows that Qt has asked for during the present painting."""
        self.setItemDelegate(self._cells)
        self.copy_action = QAction(tr("Copy"), self)
        self.copy_action.setShortcut(QKeySequence(QKeySequence.StandardKey.Copy))
        self.copy_action.setShortcutContext(Qt.ShortcutContext.WidgetShortcut)
        self.copy_action.triggered.connect(self.copy)
        self.addAction(self.copy_action)
        self._emitted_keys: frozenset[Hashable] = frozenset()
        self.selectionModel().selectionChanged.connect(self._emit_chosen)
        # Qt keeps rows selected that a filter hides, without a signal. Commands must not act on hidden objects.
        model.layoutChanged.connect(self._emit_chosen)
        model.modelReset.connect(self._emit_chosen)
        model.modelReset.connect(self._fit_new_rows)
        self.activated.connect(self._emit_opened)
        self.clicked.connect(self._emit_pressed)
        self.header().sortIndicatorChanged.connect(self._scroll_after_sorting)

    def _new_header(self) -> QHeaderView:
        return self.header()

    def _new_delegate(self) -> CellDelegate:
        return CellDelegate(self._model, self)

    # Selection

    def choose(self, keys: Iterable[Hashable]) -> None:
        """Select the rows with these keys, if they are visible."""
        selection = QItemSelection()
        rows = [row for row in map(self._model.row_of, keys) if row is not None]
        # Qt compares each range with every other one, so neighbors are joined.
        for first, last in runs_of(set(rows)):
            selection.select(self._model.index(first, 0), self._model.index(last, 0))
        flags = QItemSelectionModel.SelectionFlag
        self.selectionModel().select(selection, flags.ClearAndSelect | flags.Rows)
        if rows:
            current = self._model.index(rows[0], 0)
            self.selectionModel().setCurrentIndex(current, flags.NoUpdate)
            self.scrollTo(current)

    def chosen_rows(self) -> tuple[Any, ...]:
        """The selected rows in their order."""
        rows = self._model.rows
        spans = selected_spans(self.selectionModel())
        chosen: list[Any] = []
        end = 0
        for first, last in sorted((first, last) for _, first, last in spans):
            # Ranges may overlap.
            chosen += rows[max(first, end) : last + 1]
            end = max(end, last + 1)
        return tuple(chosen)

    def selectAll(self) -> None:
        """Select all rows as one range, which is faster than Qt's implementation."""
        model = self._model
        if model.rowCount() and not model.kind.one_at_a_time:
            all_rows = QItemSelection(model.index(0, 0), model.index(model.rowCount() - 1, model.columnCount() - 1))
            self.selectionModel().select(all_rows, QItemSelectionModel.SelectionFlag.ClearAndSelect)

    def copy(self) -> None:
        """Copy the selected rows with the visible columns as lines of text."""
        text = tab_separated(self._written(self.chosen_rows()))
        QGuiApplication.clipboard().setText(text.removesuffix("\n"))

    def written(self) -> list[list[str]]:
        """Return the whole list as text: column titles, then rows."""
        titles = [tr(column.title or column.explanation) for column in self._shown_columns()]
        return [titles, *self._written(self._model.rows)]

    def _written(self, rows: Iterable[Any]) -> Iterator[list[str]]:
        columns = self._shown_columns()
        world = self._model.world
        for record in filter(None, map(self._model.record, rows)):
            yield [column.written(world, record) for column in columns]

    def _shown_columns(self) -> list[Column]:
        numbers = [self.header().logicalIndex(place) for place in range(self.header().count())]
        return [self._model.columns[number] for number in numbers if not self.isColumnHidden(number)]

    def sorts(self) -> tuple[tuple[int, str, bool], ...]:
        """Return the number and title of each visible column, and whether the table is sorted by it."""
        if not self._model.kind.can_sort:
            return ()
        sorted_by = self.header().sortIndicatorSection()
        return tuple(
            (number, tr(column.title), number == sorted_by)
            for number, column in enumerate(self._model.columns)
            if column.title and not self.isColumnHidden(number)
        )

    def sort_by(self, number: int) -> None:
        """Sort like a click on the column's title. The second time reverses the order."""
        header = self.header()
        order = self._model.columns[number].first_order
        if header.sortIndicatorSection() == number:
            order = Qt.SortOrder.DescendingOrder if header.sortIndicatorOrder() is _ASCENDING else _ASCENDING
        self.sortByColumn(number, order)

    def _scroll_after_sorting(self) -> None:
        """Show the top of the new order, or keep the selected row in view if there is only one."""
        rows = self.chosen_rows()
        if len(rows) == 1:
            (key,) = self._model.keys_of(rows)
            self.scrollTo(self._model.index_of(key))
        else:
            self.scrollToTop()

    def startDrag(self, _actions: Qt.DropAction) -> None:
        """Drag the rows with a text label, because Qt would query every cell of thousands of rows."""
        dragged = self._model.dragged(self.chosen_rows())
        if dragged is not None:
            drag_many(self, *dragged)

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Open the context menu by mouse or keyboard."""
        self.menu_wanted.emit(menu_position(self, event))

    def currentChanged(self, current: Index, previous: Index) -> None:
        super().currentChanged(current, previous)
        move_focus_line(self, current, previous)

    def paintEvent(self, event: QPaintEvent) -> None:
        """Paint the rows, or the text for an empty table."""
        self._painted_rows = []
        super().paintEvent(event)
        self._paint_rows(self._painted_rows, self._columns_in(event.rect()))
        paint_focus_line(self)
        if self._model.rowCount() == 0:
            painter = QPainter(self.viewport())
            painter.setPen(self.palette().placeholderText().color())
            painter.drawText(self.viewport().rect().adjusted(20, 20, -20, -20), _EMPTY_TEXT_FLAGS, self._model.nothing)

    def drawRow(self, painter: QPainter, option: QStyleOptionViewItem, index: Index) -> None:
        """Only note the row. Qt would consult the style sheet and call Python for each cell."""
        area = option.rect
        is_chosen = self.selectionModel().isSelected(index)
        self._painted_rows.append(PaintedRow(index.row(), area.top(), area.height(), is_chosen))

    def _paint_rows(self, rows: list[PaintedRow], columns: list[PaintedColumn]) -> None:
        if not rows or not columns:
            return
        left = columns[0].left
        width = columns[-1].left + columns[-1].width - left
        has_stripes = self.alternatingRowColors()
        self._cells.lettering.use_font(self.font())
        with QPainter(self.viewport()) as painter:
            for row in rows:
                if row.is_chosen:
                    painter.fillRect(left, row.top, width, row.height, ink(colors().selected))
                elif has_stripes and row.number % 2:
                    painter.fillRect(left, row.top, width, row.height, self.palette().alternateBase())
            self._cells.paint_rows(painter, rows, columns)

    def dataChanged(self, first: Index, last: Index, roles: Sequence[int] = ()) -> None:
        """Only repaint the rows. Qt would measure their cells, which is left to it for screen readers."""
        if QAccessible.isActive() or self.isColumnHidden(0):
            super().dataChanged(first, last, list(roles))
        elif self.isVisible():
            top = self.visualRect(first.sibling(first.row(), 0))
            bottom = self.visualRect(last.sibling(last.row(), 0))
            self.viewport().update(QRect(0, top.top(), self.viewport().width(), bottom.bottom() + 1 - top.top()))

    def _columns_in(self, area: QRect) -> list[PaintedColumn]:
        """Return the columns in an area, from the left."""
        numbers = [number for number in range(len(self._model.columns)) if not self.isColumnHidden(number)]
        columns = []
        for number in numbers:
            left = self.columnViewportPosition(number)
            width = self.columnWidth(number)
            if area.left() - width < left <= area.right():
                columns.append(PaintedColumn(number, left, width))
        return sorted(columns, key=attrgetter("left"))

    def _emit_chosen(self) -> None:
        rows = self.chosen_rows()
        keys = frozenset(self._model.keys_of(rows))
        if keys != self._emitted_keys:
            self._emitted_keys = keys
            self.chosen.emit(rows)

    def _emit_opened(self, index: QModelIndex) -> None:
        row = self._model.row_at(index)
        if row is not None:
            self.opened.emit(row)

    def _emit_pressed(self, index: QModelIndex) -> None:
        row = self._model.row_at(index)
        if row is not None and self._model.columns[index.column()].is_link and index.data():
            self.pressed_link.emit(row)

    # Columns

    def keep_settings(self) -> None:
        """Save columns, widths and sort order."""
        self._restore_lent_width()
        with written_together():
            remember_choices(self._model.kind, self.header())
            for number, column in enumerate(self._model.columns):
                if letters := self._letters_to_keep(number):
                    remember(self._width_key(column), letters)
        self._fit_columns()

    def _width_key(self, column: Column) -> str:
        return f"tables/{self._model.kind.id}/letters/{column.id}"

    def _letters_to_keep(self, number: int) -> float:
        """Return the width of a column in characters, or 0 if it needn't be saved."""
        return self.columnWidth(number) / self._char_width

    def _prepare_header(self) -> None:
        kind = self._model.kind
        header = self.header()
        # Otherwise the header would check the selection of every cell before painting a title.
        header.setSelectionModel(QItemSelectionModel(self._model, header))
        header.setStretchLastSection(False)
        header.setSectionsMovable(True)
        header.setContextMenuPolicy(Qt.ContextMenuPolicy.CustomContextMenu)
        header.customContextMenuRequested.connect(self.choose_columns)
        header.setAccessibleName(tr("Columns of {table}", table=tr(kind.rows)))
        char_width = self._char_width = self._char_width_of_font()
        for number, column in enumerate(kind.columns):
            title = tr(column.title) if column.title else ""
            title_width = header.fontMetrics().horizontalAdvance(title) + 32
            kept_width = round(remembered_number(self._width_key(column)) * char_width)
            self.setColumnWidth(number, kept_width or max(column.width * char_width, title_width))
            if column.takes_rest:
                header.setSectionResizeMode(number, QHeaderView.ResizeMode.Stretch)
        if kind.can_sort:
            header.setSortIndicatorClearable(kind.sorted_by is None)
            header.setSortIndicator(-1 if kind.sorted_by is None else kind.sorted_by, _ASCENDING)
        apply_choices(kind, header, remembered_choices(kind))
        self.setSortingEnabled(kind.can_sort)

    def changeEvent(self, event: QEvent) -> None:
        super().changeEvent(event)
        if event.type() is QEvent.Type.FontChange and self._char_width:
            self._follow_font()

    def _char_width_of_font(self) -> int:
        return self.fontMetrics().averageCharWidth() + 1

    def _follow_font(self) -> None:
        """Scale the columns if they were sized for another size of text."""
        before = self._char_width
        self._char_width = self._char_width_of_font()
        if self._char_width != before:
            self._restore_lent_width()
            for number, column in enumerate(self._model.columns):
                # A hidden column doesn't tell its width.
                letters = self.columnWidth(number) / before or column.width
                self.setColumnWidth(number, round(letters * self._char_width))
            self._fit_columns()

    def _fit_columns(self) -> None:
        """Shrink the columns that allow it, from the left, until the one that takes the rest has its width."""
        visible = {
            number: column for number, column in enumerate(self._model.columns) if not self.isColumnHidden(number)
        }
        if not any(column.takes_rest for column in visible.values()):
            return
        lacking = -self.viewport().width()
        for number, column in visible.items():
            lacking += column.width * self._char_width if column.takes_rest else self.columnWidth(number)
        for number, column in visible.items():
            lent = min(lacking, self.columnWidth(number) - column.min_width * self._char_width)
            if column.min_width and lent > 0:
                self._lent[number] = lent
                lacking -= lent
                self.setColumnWidth(number, self.columnWidth(number) - lent)

    def _restore_lent_width(self) -> None:
        while self._lent:
            number, lent = self._lent.popitem()
            self.setColumnWidth(number, self.columnWidth(number) + lent)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        if event.size().width() != event.oldSize().width():
            self._restore_lent_width()
            self._fit_columns()

    def _fit_new_rows(self) -> None:
        """Widen the columns with assumed values for the whole mark, if there is a column that can give way."""
        columns = self._model.columns
        if not any(column.takes_rest for column in columns):
            return
        for number, column in enumerate(columns):
            if column.is_assumed is None or self.isColumnHidden(number):
                continue
            if any(cell.text.endswith(MARK) for cell in self._first_cells(number)):
                self.setColumnWidth(number, max(self.columnWidth(number), self._wanted_width(number)))

    def _first_cells(self, column: int) -> list[Cell]:
        cells = (self._model.cell(self._model.index(row, column)) for row in range(MAX_MEASURED_ROWS))
        return [cell for cell in cells if cell is not None]

    def _wanted_width(self, column: int) -> int:
        width = 0
        for cell in self._first_cells(column):
            icon_width = 0 if cell.icon is None else _ICON_WIDTH
            width = max(width, self.fontMetrics().horizontalAdvance(cell.text) + _TEXT_PADDING + icon_width)
        return width

    def toggle_column(self, number: int) -> None:
        """Show a hidden column, or hide a visible one."""
        self._restore_lent_width()
        self.setColumnHidden(number, not self.isColumnHidden(number))
        self.keep_settings()

    def choose_columns(self, position: QPoint | None = None) -> None:
        """Open the menu that shows and hides columns, at a position in the header or below its first title."""
        menu = popup_menu(self, "columns")
        for number, column in enumerate(self._model.columns):
            action = menu.addAction(tr(column.title or column.explanation))
            action.setCheckable(True)
            action.setChecked(not self.isColumnHidden(number))
            action.setEnabled(number != 0)
            action.setData(number)
        menu.triggered.connect(self._on_column_chosen)
        header = self.header()
        menu.popup(header.mapToGlobal(header.rect().bottomLeft() if position is None else position))

    def _on_column_chosen(self, action: QAction) -> None:
        self.toggle_column(action.data())
