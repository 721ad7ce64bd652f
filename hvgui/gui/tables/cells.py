"""Paints cells, and selects and drags rows, quickly enough for thousands of rows.

Qt's own delegate asks the model six times per cell, each time waiting for Python's global lock, and style sheets slow
down painting.
"""

from collections.abc import Collection, Container, Iterable, Iterator
from functools import cache
from typing import Any, NamedTuple, Protocol

from PySide6.QtCore import (
    QAbstractItemModel,
    QItemSelection,
    QItemSelectionModel,
    QMimeData,
    QModelIndex,
    QObject,
    QPersistentModelIndex,
    QPoint,
    QRect,
    QRectF,
    QSignalBlocker,
    QSize,
    Qt,
)
from PySide6.QtGui import (
    QColor,
    QContextMenuEvent,
    QDrag,
    QFont,
    QFontMetrics,
    QIcon,
    QPainter,
    QPixmap,
    QStaticText,
    QTransform,
)
from PySide6.QtWidgets import QAbstractItemView, QStyledItemDelegate, QStyleOptionViewItem, QWidget

from hvgui.cluster.results.tones import Tone
from hvgui.cluster.values.assumed_marker import with_short_marks
from hvgui.gui.cards.card_style import box
from hvgui.gui.style.theme import colors

Index = QModelIndex | QPersistentModelIndex
Area = tuple[int, int, int, int]
"""Left, top, width and height. A QRect is slower to create and to read."""

_ICON_SIZE = 16
_GAP = 6
_BAR_WIDTH = 64
_BAR_HEIGHT = 6
_MAX_CACHED = 16_384
_PLAIN_TEXT = Qt.TextFormat.PlainText
_UNTRANSFORMED = QTransform()
_MANY_CELLS = 1_000
"""Above this number, Qt takes its shortcut for a selection of all rows."""


class Gauge(NamedTuple):
    """A figure as a picture: a small graph if its history is kept, and otherwise a bar."""

    amount: float
    whole: float = 1.0
    """The amount that fills the bar, or reaches the top of the graph."""
    metrics: tuple[str, ...] = ()
    """The columns of the samples whose sum the graph shows."""
    row: int = 0
    """The object's row in those columns."""
    has_limit: bool = True
    """Whether `whole` is the most that is possible. If not, it's the amount of the busiest object."""


class Cell(NamedTuple):
    """The contents of a cell. Without a tint, it has the color of text."""

    text: str
    icon: QIcon | None = None
    is_number: bool = False
    tint: Tone | None = None
    per_mille: int | None = None
    """Progress of the bar before the text, or None for no bar."""
    is_link: bool = False
    is_name: bool = False
    """Whether the text is shortened in the middle instead of at the end."""
    is_indented: bool = False
    gauge: Gauge | None = None


class PaintedRow(NamedTuple):
    """A row that is to be painted, and where."""

    number: int
    top: int
    height: int
    is_chosen: bool


class PaintedColumn(NamedTuple):
    """A column that is to be painted, and where."""

    number: int
    left: int
    width: int


class CellModel(Protocol):
    """A flat model that returns whole cells."""

    def index(self, row: int, column: int, /) -> QModelIndex:
        """Return the index of a cell."""

    def cell(self, index: Index) -> Cell | None:
        """Return the cell, or None if the index is no longer valid."""


@cache
def ink(color: str) -> QColor:
    """Return a color for `#rrggbb`. Don't change it: it is shared."""
    return QColor(color)


class TextPainter:
    """Draws the texts of rows in one font. It caches their layout, which would take most of the time."""

    def __init__(self) -> None:
        self._texts: dict[tuple[str, int, bool], tuple[QStaticText, str]] = {}
        self._widths: dict[str, int] = {}
        self._set_font(QFont())

    def use_font(self, font: QFont) -> None:
        """Set the font, which must be the painter's."""
        if len(self._texts) + len(self._widths) > _MAX_CACHED or font != self.font:
            self._set_font(font)

    def _set_font(self, font: QFont) -> None:
        self._texts.clear()
        self._widths.clear()
        self.font = QFont(font)
        self._metrics = QFontMetrics(font)
        self._height = self._metrics.height()

    def width(self, text: str) -> int:
        """Return the width of a text in pixels."""
        if text not in self._widths:
            self._widths[text] = self._metrics.horizontalAdvance(text)
        return self._widths[text]

    def write(self, painter: QPainter, area: Area, text: str, *, at_right: bool, is_name: bool) -> None:
        """Write one line, shortened if necessary. Names lose their middle, because their ends often differ."""
        left, top, room, height = area
        key = (text, room, is_name)
        line, shown = self._texts.get(key) or self._texts.setdefault(key, self._laid_out(*key))
        if at_right:
            left += room - self.width(shown)
        painter.drawStaticText(left, top + (height - self._height + 1) // 2, line)

    def _laid_out(self, text: str, room: int, is_name: bool) -> tuple[QStaticText, str]:
        text = " ".join(text.splitlines())
        line = self._line(text)
        # Most texts clearly fit, and measuring them would shape their letters a second time.
        if line.size().width() <= room:
            return line, text
        text = self.shortened(text, room, is_name=is_name)
        return self._line(text), text

    def _line(self, text: str) -> QStaticText:
        line = QStaticText(text)
        line.setTextFormat(_PLAIN_TEXT)
        line.prepare(_UNTRANSFORMED, self.font)
        return line

    def shortened(self, text: str, room: int, *, is_name: bool) -> str:
        """Return as much of a line as fits into a width in pixels."""
        if self.width(text) > room:
            text = with_short_marks(text)
        if self.width(text) <= room:
            return text
        mode = Qt.TextElideMode.ElideMiddle if is_name else Qt.TextElideMode.ElideRight
        if is_name and text[1:3] == ":\\":
            mode = Qt.TextElideMode.ElideLeft  # paths all begin alike
        return self._metrics.elidedText(text, mode, room)


class CellDelegate(QStyledItemDelegate):
    """Measures and paints the cells of a `CellModel`. The view calls `paint_rows` for all that it shows."""

    margin = 4
    row_padding = 5

    def __init__(self, model: CellModel, parent: QWidget) -> None:
        super().__init__(parent)
        self._model = model
        self.lettering = TextPainter()

    def paint_rows(self, painter: QPainter, rows: list[PaintedRow], columns: list[PaintedColumn]) -> None:
        """Paint the cells of some rows on their background."""
        for column in columns:
            for row in rows:
                index = self._model.index(row.number, column.number)
                area = (column.left, row.top, column.width, row.height)
                self.paint_cell(painter, index, area, chosen=row.is_chosen)

    def paint_cell(self, painter: QPainter, index: Index, area: Area, *, chosen: bool) -> None:
        """Paint a cell on its background, without the style options that Qt prepares for `paint`."""
        cell = self._model.cell(index)
        if cell is None:
            return
        if cell.per_mille is not None:
            left, top, width, height = area
            bar_top = top + (height - 1) // 2 - _BAR_HEIGHT / 2 + 0.5
            paint_progress(painter, QRectF(left + self.margin, bar_top, _BAR_WIDTH, _BAR_HEIGHT), cell.per_mille)
            area = (left + _BAR_WIDTH + _GAP, top, width - _BAR_WIDTH - _GAP, height)
        self.paint_label(painter, cell, area, chosen=chosen)

    def paint_label(self, painter: QPainter, cell: Cell, area: Area, *, chosen: bool) -> None:
        """Paint the icon and the text of a cell."""
        left, top, width, height = area
        right = left + width - 1 - self.margin
        left += self.margin + (_ICON_SIZE + _GAP) * cell.is_indented
        if cell.icon is not None:
            cell.icon.paint(painter, left, top + (height - _ICON_SIZE) // 2, _ICON_SIZE, _ICON_SIZE)
            left += _ICON_SIZE + _GAP
        if right <= left or not cell.text:
            return
        scheme = colors()
        if chosen and not cell.is_link:
            color = scheme.on_selected
        elif cell.tint is not None:
            color = scheme.of(cell.tint)
        else:
            color = scheme.accent if cell.is_link else scheme.text
        painter.setPen(ink(color))
        text_area = (left, top, right - left, height)
        self.lettering.write(painter, text_area, cell.text, at_right=cell.is_number, is_name=cell.is_name)
        if cell.is_link:
            # Not by the font, because Qt misplaces the underline of a static text in a widget inside a window.
            below = top + (height + painter.fontMetrics().height()) // 2 - 1
            painter.fillRect(left, below, min(right - left, self.lettering.width(cell.text)), 1, painter.pen().color())

    def sizeHint(self, option: QStyleOptionViewItem, index: Index) -> QSize:
        """All rows have the same height."""
        cell = self._model.cell(index) or Cell("")
        metrics = option.fontMetrics
        icons = (_ICON_SIZE + _GAP) * (cell.is_indented + (cell.icon is not None))
        bar = 0 if cell.per_mille is None else _BAR_WIDTH + _GAP
        width = metrics.horizontalAdvance(cell.text) + icons + bar + 2 * self.margin + 1
        return QSize(width, metrics.height() + self.row_padding)


def paint_progress(painter: QPainter, area: QRectF, per_mille: int) -> None:
    """Paint a progress bar. The remaining part is outlined, so that it is visible in every scheme."""
    scheme = colors()
    filled = QRectF(area)
    filled.setWidth(max(area.height(), area.width() * per_mille / 1000))
    radius = area.height() / 2
    painter.save()
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    box(painter, area.adjusted(-0.5, -0.5, 0.5, 0.5), radius, scheme.border)
    box(painter, filled, radius, scheme.accent)
    painter.restore()


def selected_spans(selection: QItemSelectionModel) -> Iterator[tuple[QModelIndex, int, int]]:
    """Return ranges of selected rows: their parent, the first and the last row. Ranges may overlap."""
    for area in selection.selection():  # type: ignore[attr-defined]  # a QList, which the stub does not say
        if area.isValid():
            yield area.parent(), area.top(), area.bottom()


def runs_of(rows: Collection[int]) -> Iterator[tuple[int, int]]:
    """Return the first and the last of each run of consecutive rows. No row may be given twice."""
    ordered = sorted(rows)
    if ordered and ordered[-1] - ordered[0] + 1 == len(ordered):  # As after Ctrl+A.
        return iter([(ordered[0], ordered[-1])])
    present = set(rows)
    firsts = [row for row in ordered if row - 1 not in present]
    lasts = [row for row in ordered if row + 1 not in present]
    return zip(firsts, lasts, strict=True)


def menu_position(view: QAbstractItemView, event: QContextMenuEvent) -> QPoint:
    """Return where a context menu opens on the screen: at the pointer, or below the current row after a key."""
    if event.reason() is QContextMenuEvent.Reason.Keyboard:
        return view.viewport().mapToGlobal(view.visualRect(view.currentIndex()).bottomLeft())
    return event.globalPos()


class KeyedRows(Protocol):
    """A model whose rows have keys that outlast a change of its layout."""

    def keys_in(self, parent: Index, /, first: int, last: int) -> Iterable[Any]:
        """Return the keys of a range of rows."""

    def rows_with(self, keys: Container[Any]) -> Iterable[tuple[QModelIndex, list[int]]]:
        """Return the rows that have these keys, in ascending order and by parent."""


class LargeSelection(QObject):
    """Keeps the same objects selected when the layout changes. Create it before the view gets its model.

    Qt would follow each selected row, which is slow. If all rows are selected, it follows only the first and the last,
    and so selects objects that the user hasn't.
    """

    def __init__(self, view: QAbstractItemView, model: QAbstractItemModel, rows: KeyedRows) -> None:
        super().__init__(view)
        self._view = view
        self._model = model
        self._rows = rows
        self._keys: set[Any] = set()
        model.layoutAboutToBeChanged.connect(self._save)
        model.layoutChanged.connect(self._restore)

    def _save(self) -> None:
        selection = self._view.selectionModel()
        spans = list(selected_spans(selection))
        if sum(last - first + 1 for _, first, last in spans) * self._model.columnCount() > _MANY_CELLS:
            for span in spans:
                self._keys.update(self._rows.keys_in(*span))
            with QSignalBlocker(selection):
                selection.clearSelection()

    def _restore(self) -> None:
        keys = self._keys
        self._keys = set()
        if not keys:
            return
        ranges = QItemSelection()
        index = self._model.index
        right = self._model.columnCount() - 1
        for parent, rows in self._rows.rows_with(keys):
            for first, last in runs_of(rows):
                ranges.select(index(first, 0, parent), index(last, right, parent))
        selection = self._view.selectionModel()
        with QSignalBlocker(selection):
            selection.select(ranges, QItemSelectionModel.SelectionFlag.Select)


def drag_many(view: QWidget, data: QMimeData, label: str) -> None:
    """Start dragging with a label instead of pictures of the rows."""
    text = view.fontMetrics().boundingRect(label).size()
    area = QRect(0, 0, text.width() + 20, text.height() + 10)
    picture = QPixmap(area.size() * view.devicePixelRatioF())
    picture.setDevicePixelRatio(view.devicePixelRatioF())
    picture.fill(view.palette().highlight().color())
    with QPainter(picture) as painter:
        painter.setFont(view.font())
        painter.setPen(view.palette().highlightedText().color())
        painter.drawText(area, Qt.AlignmentFlag.AlignCenter, label)
    drag = QDrag(view)
    drag.setMimeData(data)
    drag.setPixmap(picture)
    drag.setHotSpot(QPoint(-8, -8))
    drag.exec(Qt.DropAction.MoveAction | Qt.DropAction.CopyAction, Qt.DropAction.MoveAction)
