"""The list of a page: a table of the cluster's objects in a card, whose columns share its width."""

from PySide6.QtCore import QModelIndex, QRectF, Qt
from PySide6.QtGui import QPainter, QPaintEvent, QResizeEvent, QShowEvent
from PySide6.QtWidgets import QHeaderView, QWidget

from hvgui.cluster.values.assumed_marker import with_short_marks
from hvgui.gui.cards.card_style import box
from hvgui.gui.cards.panels import RADIUS, page_color, panel_color
from hvgui.gui.style.settings import remembered_number
from hvgui.gui.style.theme import LIST_MARGINS, colors, set_role
from hvgui.gui.tables.cells import CellDelegate
from hvgui.gui.tables.column_widths import WidthClaim, shared_widths
from hvgui.gui.tables.list_cells import GAUGE_GAP, GAUGE_INDENT, MARGIN, MIN_GAUGE_WIDTH, ListDelegate, ListHeader
from hvgui.gui.tables.record_table import RecordTable
from hvgui.gui.tables.table_view import MAX_MEASURED_ROWS, TableView

_ICON_WIDTH = 22
_GAUGE_LETTERS = 13
_MIN_LETTERS = 8
_MAX_LETTERS = 40
"""A longer text, such as a note, doesn't take room from the other columns."""


class _Card(QWidget):
    """What lies behind a list. The style sheet keeps the rows inside of it."""

    def paintEvent(self, event: QPaintEvent) -> None:
        left, top, right, bottom = LIST_MARGINS
        card = QRectF(self.rect().adjusted(left, top, -right, -bottom))
        with QPainter(self) as painter:
            painter.fillRect(event.rect(), page_color())
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            box(painter, card, RADIUS, panel_color(), colors().border)


class ObjectList(TableView):
    """A list of VMs, nodes or other objects. Its widths follow the window and the rows, but not each new value."""

    _is_ready = False

    def __init__(self, model: RecordTable, parent: QWidget | None = None) -> None:
        self._records = model
        super().__init__(model, parent)
        self.setProperty("role", "list")
        for bar in (self.verticalScrollBar(), self.horizontalScrollBar()):
            set_role(bar, "list")
        self.setAlternatingRowColors(False)
        # Qt then scrolls by moving the picture, and paints only the rows that come into view.
        self.viewport().setAttribute(Qt.WidgetAttribute.WA_OpaquePaintEvent)
        self._card = _Card(self)
        self._card.lower()
        self._claims: dict[int, WidthClaim] = {}
        """The width claims of the columns that were measured for the present rows and font."""
        self._has_measured_rows = False
        self._has_measured_loads = model.world.sample is not None
        self._is_fitting = False
        self._dragged_letters = [remembered_number(self._width_key(column)) for column in model.columns]
        """The widths that the user has set, or 0."""
        self.header().sectionResized.connect(self._on_section_resized)
        model.layoutChanged.connect(self._measure_first_rows)
        model.dataChanged.connect(self._make_room_for_states)
        model.dataChanged.connect(self._measure_first_loads)
        self._is_ready = True

    def _new_header(self) -> QHeaderView:
        self._titles = ListHeader(self._records, self)
        return self._titles

    def _new_delegate(self) -> CellDelegate:
        self._delegate = ListDelegate(self._records, self)
        return self._delegate

    def _letters_to_keep(self, number: int) -> float:
        return self._dragged_letters[number]

    def _fit_new_rows(self) -> None:
        self._measure_again()

    def paintEvent(self, event: QPaintEvent) -> None:
        with QPainter(self.viewport()) as painter:
            painter.fillRect(event.rect(), panel_color())
        super().paintEvent(event)

    def showEvent(self, event: QShowEvent) -> None:
        super().showEvent(event)
        self._fit_columns()

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._card.resize(self.size())

    def _on_section_resized(self, number: int, old_width: int, width: int) -> None:
        is_shown_or_hidden = not old_width or not width
        if not self._is_fitting and not is_shown_or_hidden:
            self._dragged_letters[number] = width / self._char_width
            self._claims.pop(number, None)

    def _follow_font(self) -> None:
        self._char_width = self._char_width_of_font()
        if self._is_ready:
            self._measure_again()

    def _measure_first_rows(self) -> None:
        if not self._has_measured_rows:
            self._measure_again()

    def _measure_first_loads(self) -> None:
        """A lab that has never run has no loads, so its columns had no gauges to measure."""
        if not self._has_measured_loads and self._records.world.sample is not None:
            self._has_measured_loads = True
            self._measure_again()

    def _make_room_for_states(self, first: QModelIndex) -> None:
        """Widen the states of a short list for a failure, whose words are longer than the usual ones."""
        if first.column() > 0 or self._records.rowCount() > MAX_MEASURED_ROWS:
            return
        for number, before in list(self._claims.items()):
            if self._records.columns[number].id == "state" and (claim := self._claim(number)).whole > before.whole:
                self._claims[number] = claim
                self._fit_columns()

    def _measure_again(self) -> None:
        self._claims.clear()
        self._fit_columns()

    def _fit_columns(self) -> None:
        if not self._is_ready or not self.isVisible():
            return
        self._has_measured_rows = self._records.rowCount() > 0
        numbers = [number for number in range(len(self._records.columns)) if not self.isColumnHidden(number)]
        for number in numbers:
            if number not in self._claims:
                self._claims[number] = self._claim(number)
        widths = shared_widths([self._claims[number] for number in numbers], self.viewport().width())
        self._is_fitting = True
        self._titles.setSectionResizeMode(QHeaderView.ResizeMode.Interactive)
        for number, width in zip(numbers, widths, strict=True):
            self.setColumnWidth(number, width)
        self._is_fitting = False

    def _claim(self, number: int) -> WidthClaim:
        claim = self._claim_of_contents(number)
        dragged = round(self._dragged_letters[number] * self._char_width)
        if dragged:
            return WidthClaim(min(claim.least, dragged), dragged, dragged, weight=0)
        return claim

    def _claim_of_contents(self, number: int) -> WidthClaim:
        column = self._records.columns[number]
        letter = self._char_width
        cells = self._first_cells(number)
        texts = {cell.text for cell in cells}
        measure = self.fontMetrics().horizontalAdvance
        whole = min(max(map(measure, texts), default=0), _MAX_LETTERS * letter)
        wanted = max(whole, column.width * letter)
        least = min(whole, _MIN_LETTERS * letter)
        weight = column.width
        if column.numeric:
            # A number is never cut off, and may soon have another digit.
            least = max(map(measure, map(with_short_marks, texts)), default=0) + letter
            weight = 0
        if column.gauge is not None:
            # An assumed value has no gauge, so that its mark can take that room.
            figures = {cell.text for cell in cells if cell.gauge is not None}
            figure_width = max(max(map(measure, figures), default=0), (column.width - 1) * letter)
            gauge_count = sum(cell.gauge is not None for cell in cells)
            self._titles.has_gauges[number] = 2 * gauge_count > sum(bool(cell.text) for cell in cells)
            self._delegate.figure_widths[number] = figure_width
            least = max(least, GAUGE_INDENT + figure_width + GAUGE_GAP + MIN_GAUGE_WIDTH)
            wanted = max(wanted, GAUGE_INDENT + figure_width + GAUGE_GAP + _GAUGE_LETTERS * letter)
            weight = _GAUGE_LETTERS
        around = 2 * MARGIN + 1 + (_ICON_WIDTH if column.icon is not None else 0)
        least = max(least + around, self._titles.title_width(number))
        return WidthClaim(least, whole + around, wanted + around, weight)
