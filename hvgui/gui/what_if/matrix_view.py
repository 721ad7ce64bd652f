"""The grid of scenarios as a widget, with tooltips, keyboard navigation, zoom and fixed headers."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QFontMetrics, QKeyEvent, QPainter, QRegion, QResizeEvent, QWheelEvent
from PySide6.QtWidgets import QScrollArea, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.gui.graphs.painted_chart import PaintedChart
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr
from hvgui.gui.what_if.columns import CaseRow
from hvgui.gui.what_if.grades import LOOKS
from hvgui.gui.what_if.matrix_layout import MatrixLayout, lay_out
from hvgui.gui.what_if.matrix_painting import MatrixPainter, row_words
from hvgui.requests.request import node_name

_Cell = tuple[int, int]
_ZOOMS = {Qt.Key.Key_Plus: 1.25, Qt.Key.Key_Minus: 0.8}
_LEAST_ZOOM, _MOST_ZOOM = 1.0, 6.0
_HEAD_FONT = 12


def words_of(row: CaseRow) -> str:
    """Describe a scenario and its outcome."""
    if row.grade is None:
        return tr("{case}: not simulated yet.", case=row.title)
    return f"{row.title}: {tr(LOOKS[row.grade].title)}. {row.words}"


class MatrixPicture(PaintedChart):
    """The scrolled contents. Its items are cells by row and column, which represent the numbers of scenarios. A pair
    of nodes has two cells."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("matrix", tr("Overview of all scenarios"), parent)
        self._cluster: Cluster | None = None
        self.rows: Sequence[CaseRow] = ()
        self.places: MatrixLayout = lay_out((), (0.0, 0.0), (0.0, 0.0))
        self._room = (400.0, 300.0)
        self._zoom = 1.0
        self.head_offset = QPointF()

    def show_rows(self, rows: Sequence[CaseRow], cluster: Cluster) -> None:
        """Show other scenarios."""
        self.rows, self._cluster = rows, cluster
        self.current, self._zoom = None, 1.0
        self._lay_out()
        self.describe()

    def refresh(self, rows: Sequence[CaseRow], numbers: Collection[int]) -> None:
        """Update the cells of newly simulated scenarios."""
        self.rows = rows
        self.describe()
        for cell, number in self.places.numbers.items():
            if number in numbers:
                self.update(self.places.place(*cell).toAlignedRect())

    def fit(self, room: QSize) -> None:
        """Use the available size."""
        self._room = (float(room.width()), float(room.height()))
        self._lay_out()

    def show_trial(self, number: int) -> None:
        """Select a scenario without a signal."""
        if self.number != number:
            self.show_chosen(self.places.cell_of(number))

    @property
    def number(self) -> int | None:
        """The number of the selected scenario."""
        return None if self.current is None else self.told(self.current)

    def sizeHint(self) -> QSize:
        """Return the size of the whole picture."""
        return QSize(round(self.places.width), round(self.places.height))

    def paint_whole(self, painter: QPainter) -> None:
        """Paint the whole picture without selection, for export."""
        if self._cluster is not None:
            whole = MatrixPainter(painter, self.places, self.rows, self._cluster, colours())
            whole.cells(QRegion(self.rect()))
            whole.heads(QPointF(), None)

    def items(self) -> Sequence[_Cell]:
        """Return the cells, which are the items of this chart."""
        return sorted(self.places.numbers)

    def item_at(self, place: QPointF) -> _Cell | None:
        """Return the cell at a position if it is simulated."""
        cell = self.places.cell_at(place)
        return cell if cell in self.places.numbers else None

    def place_of(self, item: _Cell) -> QRectF:
        """Return the area of a cell."""
        return self.places.place(*item)

    def words_of(self, item: _Cell) -> str:
        """Describe the scenario and its outcome."""
        return words_of(self.rows[self.places.numbers[item]])

    def summary(self) -> str:
        """Describe the progress."""
        tried = sum(row.grade is not None for row in self.rows)
        return tr("{tried} of {all} scenarios", tried=tried, all=len(self.rows))

    def told(self, item: _Cell) -> int | None:
        """Return the number of the scenario."""
        return self.places.numbers.get(item)

    def next_item(self, across: int, down: int) -> _Cell | None:
        """Return the next simulated cell in this direction, or the last one."""
        places = self.places
        if self.current is None:
            return min(places.numbers, default=None)
        row, column = self.current
        if down:
            rows = [one for one in range(len(places.rows)) if (one - row) * down > 0]
            cells = [(one, min(column, places.columns_of(one) - 1)) for one in rows]
        else:
            cells = [(row, one) for one in range(places.columns_of(row)) if (one - column) * across > 0]
        tried = [one for one in cells if one in places.numbers]
        is_far, is_on = abs(down + across) > 1, down + across > 0
        return (max if is_on == is_far else min)(tried, default=None)

    def paint(self, painter: QPainter, sight: QRegion) -> None:
        if self._cluster is None:
            return
        made = MatrixPainter(painter, self.places, self.rows, self._cluster, colours())
        made.cells(sight)
        if self.current is not None:
            made.chosen(self._cells_of(self.current), has_focus=self.hasFocus())
        if sight.intersects(self._heads_region()):
            made.heads(self.head_offset, self.current)

    def update_item(self, item: _Cell | None) -> None:
        """Repaint the scenario's cells and the headers."""
        if item is not None:
            for cell in self._cells_of(item):
                self.update(self.places.place(*cell).adjusted(-3, -3, 3, 3).toAlignedRect())
            self.update(self._heads_region())

    def _cells_of(self, cell: _Cell) -> list[_Cell]:
        """Return all cells of the same scenario."""
        number = self.told(cell)
        return [one for one, other in self.places.numbers.items() if other == number] or [cell]

    def _heads_region(self) -> QRegion:
        """Return the visible area of the headers."""
        across, down = round(self.head_offset.x()), round(self.head_offset.y())
        above = QRegion(0, down, self.width(), round(self.places.head_top))
        return above.united(QRegion(across, 0, round(self.places.head_left), self.height()))

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Zoom with + and -. 0 fits the picture to the window."""
        key = Qt.Key(event.key())
        if key in _ZOOMS or key is Qt.Key.Key_0:
            self._zoom_by(_ZOOMS.get(key, 0.0))
        else:
            super().keyPressEvent(event)

    def wheelEvent(self, event: QWheelEvent) -> None:
        """Zoom with Ctrl and the mouse wheel."""
        if event.modifiers() & Qt.KeyboardModifier.ControlModifier and event.angleDelta().y():
            self._zoom_by(_ZOOMS[Qt.Key.Key_Plus if event.angleDelta().y() > 0 else Qt.Key.Key_Minus])
            event.accept()
        else:
            event.ignore()

    def _zoom_by(self, factor: float) -> None:
        """Zoom by a factor, or fit the picture for 0."""
        self._zoom = min(_MOST_ZOOM, max(_LEAST_ZOOM, self._zoom * factor))
        self._lay_out()

    def _lay_out(self) -> None:
        number = self.number
        self.places = lay_out([row.case for row in self.rows], self._room, self._heads(), self._zoom)
        if number is not None and self.current not in self.places.numbers:
            self.current = self.places.cell_of(number)
        self.setFixedSize(self.sizeHint().expandedTo(QSize(1, 1)))
        self.update()

    def _heads(self) -> tuple[float, float]:
        """Return the widest names of nodes and rows."""
        font = self.font()
        font.setPixelSize(_HEAD_FONT)
        font.setBold(True)
        metrics, cluster = QFontMetrics(font), self._cluster
        if cluster is None:
            return 0.0, 0.0
        nodes = {node for row in self.rows for node in row.case.nodes}
        names = max((metrics.horizontalAdvance(node_name(cluster, node)) for node in nodes), default=0)
        bare = lay_out([row.case for row in self.rows], (0.0, 0.0), (0.0, 0.0))
        rows = (row_words(bare, number, cluster, self.rows) for number in range(len(bare.rows)))
        return float(names), float(max((metrics.horizontalAdvance(words) for words in rows), default=0))

    def reveal(self, place: QRectF, margin: int = 4) -> None:
        """Scroll so that the headers don't cover the rectangle."""
        super().reveal(place.adjusted(-self.places.head_left, -self.places.head_top, 0, 0), margin)


class MatrixView(QScrollArea):
    """A frame that the picture fills, or scrolls in."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.picture = MatrixPicture(self)
        self.setWidget(self.picture)
        self.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        self.setAlignment(Qt.AlignmentFlag.AlignTop | Qt.AlignmentFlag.AlignLeft)
        for bar in (self.horizontalScrollBar(), self.verticalScrollBar()):
            bar.valueChanged.connect(self._scrolled)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Tell the picture the available size."""
        super().resizeEvent(event)
        self.picture.fit(self.viewport().size())

    def _scrolled(self) -> None:
        self.picture.head_offset = QPointF(self.horizontalScrollBar().value(), self.verticalScrollBar().value())
        self.picture.update()
