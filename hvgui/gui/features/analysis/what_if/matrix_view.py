"""The grid of scenarios as a widget with tooltips, keyboard navigation and zoom, and its legend."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QFontMetrics, QKeyEvent, QPainter, QPaintEvent, QRegion, QResizeEvent, QWheelEvent
from PySide6.QtWidgets import QScrollArea, QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.gui.features.analysis.what_if.matrix_painting import (
    MatrixLayout,
    MatrixPainter,
    ground,
    lay_out,
    paint_mark,
    row_text,
)
from hvgui.gui.features.analysis.what_if.outcomes import LOOKS, CaseRow, Grade
from hvgui.gui.graphs.painted_chart import PaintedChart
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.requests.core.request import node_name

_Cell = tuple[int, int]
_ZOOMS = {Qt.Key.Key_Plus: 1.25, Qt.Key.Key_Minus: 0.8}
_MIN_ZOOM, _MAX_ZOOM = 1.0, 6.0
_HEAD_FONT = 12

_SIDE = 16.0
_GAP = 6.0
_APART = 18.0


def cell_description(row: CaseRow) -> str:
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
            whole = MatrixPainter(painter, self.places, self.rows, self._cluster, colors())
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

    def text_of(self, item: _Cell) -> str:
        """Describe the scenario and its outcome."""
        return cell_description(self.rows[self.places.numbers[item]])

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
        made = MatrixPainter(painter, self.places, self.rows, self._cluster, colors())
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
        self._zoom = min(_MAX_ZOOM, max(_MIN_ZOOM, self._zoom * factor))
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
        rows = (row_text(bare, number, cluster, self.rows) for number in range(len(bare.rows)))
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


class GradeLegend(QWidget):
    """Wraps to its width."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("legend")
        self.setAccessibleName(tr("Outcomes"))
        self.setSizePolicy(QSizePolicy.Policy.Preferred, QSizePolicy.Policy.Fixed)
        self._counts: Counter[Grade] = Counter()
        self._explain()

    def count(self, rows: Sequence[CaseRow]) -> None:
        """Count the outcomes of other or updated scenarios."""
        counts = Counter(row.grade for row in rows if row.grade is not None)
        if counts != self._counts:
            self._counts = counts
            self._explain()
            self._fit()
            self.update()

    @property
    def entries(self) -> list[tuple[Grade, str]]:
        """Return each outcome with its text. Numbers are omitted before the first result."""
        return [
            (grade, f"{tr(look.title)} ({self._counts[grade]:,})" if self._counts else tr(look.title))
            for grade, look in LOOKS.items()
            if grade not in (Grade.UNKNOWN, Grade.REFUSED) or self._counts[grade]
        ]

    def sizeHint(self) -> QSize:
        """Return the height for its width."""
        return QSize(320, round(self.height_for(float(max(200, self.width())))))

    def minimumSizeHint(self) -> QSize:
        """Return a narrow size with the current number of lines."""
        return QSize(200, self.sizeHint().height())

    def height_for(self, width: float) -> float:
        """Return the height for a given width."""
        places = self._places(width)
        return places[-1].bottom() + 2 if places else 0.0

    def paint_into(self, painter: QPainter, width: float) -> None:
        """Draw the legend at the painter's origin."""
        scheme = colors()
        for (grade, words), place in zip(self.entries, self._places(width), strict=True):
            box = QRectF(place.left(), place.center().y() - _SIDE / 2, _SIDE, _SIDE)
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(ground(grade, scheme))
            painter.drawRect(box)
            paint_mark(painter, grade, QPointF(box.center()), _SIDE - 4, scheme)
            painter.setPen(QColor(scheme.text))
            at = place.adjusted(_SIDE + _GAP, 0, 2, 0)
            painter.drawText(at, int(Qt.AlignmentFlag.AlignVCenter | Qt.TextFlag.TextSingleLine), words)

    def paintEvent(self, event: QPaintEvent) -> None:
        """Paint the legend."""
        del event
        painter = QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        self.paint_into(painter, float(self.width()))
        painter.end()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Update the lines for another width."""
        super().resizeEvent(event)
        self._fit()

    def _fit(self) -> None:
        height = round(self.height_for(float(self.width())))
        if height != self.minimumHeight():
            self.setMinimumHeight(height)
            self.updateGeometry()

    def _places(self, width: float) -> list[QRectF]:
        metrics, places = QFontMetrics(self.font()), list[QRectF]()
        left, top, line = 0.0, 0.0, max(_SIDE, float(metrics.height())) + 4
        for _, words in self.entries:
            room = _SIDE + _GAP + metrics.horizontalAdvance(words)
            if left > 0.0 and left + room > width:
                left, top = 0.0, top + line
            places.append(QRectF(left, top, room, line))
            left += room + _APART
        return places

    def _explain(self) -> None:
        lines = [f"{words}: {tr(LOOKS[grade].explanation)}" for grade, words in self.entries]
        self.setToolTip("\n".join(lines))
        self.setAccessibleDescription(". ".join(words for _, words in self.entries))
