"""Lays out and paints the grid of scenarios, with a mark for each outcome that doesn't depend on color."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import cast

from PySide6.QtCore import QPointF, QRect, QRectF, Qt
from PySide6.QtGui import QColor, QFont, QFontMetrics, QPainter, QPen, QRegion

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.what_if import PLACE_KINDS, WhatIfCase, WhatIfKind
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.features.analysis.what_if.outcomes import LOOKS, CaseRow, Grade, short_text
from hvgui.gui.style.theme import Colors
from hvgui.gui.style.translate import tr
from hvgui.requests.core.request import node_name

_GROUNDS = {
    Grade.ALL_UP: 0.14,
    Grade.BACK: 0.34,
    Grade.NOTICED: 0.22,
    Grade.FALLS_SHORT: 0.42,
    Grade.UNKNOWN: 0.30,
    Grade.DOWN: 0.40,
    Grade.NO_QUORUM: 1.0,
    Grade.REFUSED: 0.20,
}
"""Opacity of the background colors."""
_TEXT_FROM = 34.0
"""Minimum cell width for a value beside the mark."""
_MAX_MARK = 13.0
_MIN_FONT, _MAX_FONT = 8, 12
Cell = tuple[int, int]

_FILLED = (None, Grade.ALL_UP, Grade.FALLS_SHORT)

_ROW_TITLES = {
    WhatIfKind.CRASH: "Failure",
    WhatIfKind.DRAIN: "Drain",
    WhatIfKind.DRIVE: "Drive failure",
    WhatIfKind.NODE_AND_DRIVE: "Node and drive",
    WhatIfKind.SITE: "Its site fails",
    WhatIfKind.RACK: "Its rack fails",
    WhatIfKind.CHASSIS: "Its chassis fails",
}

MIN_CELL, MAX_CELL = 9.0, 112.0
_MAX_CELL_HEIGHT = 44.0
GAP = 8.0
"""Space between the failures and the rows below them."""
WIDE_HEAD = 46.0
"""Minimum column width for horizontal names. Narrower columns have vertical ones."""


def ground(grade: Grade, scheme: Colors) -> QColor:
    """Return the background color of an outcome."""
    colour = QColor(getattr(scheme, LOOKS[grade].tint))
    colour.setAlphaF(_GROUNDS[grade])
    return colour


def paint_mark(painter: QPainter, grade: Grade | None, middle: QPointF, size: float, scheme: Colors) -> None:
    """Paint the mark of an outcome, or a small dot for None (not simulated yet)."""
    paint_marks(painter, grade, [middle], size, scheme)


def paint_marks(
    painter: QPainter, grade: Grade | None, middles: Sequence[QPointF], size: float, scheme: Colors
) -> None:
    """Paint the same mark in many places."""
    ink = QColor(scheme.base if grade is Grade.NO_QUORUM else scheme.text if grade is not None else scheme.muted)
    if grade in _FILLED:
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(ink)
    else:
        pen = QPen(ink, max(1.0, size / 8.0))
        pen.setCapStyle(Qt.PenCapStyle.FlatCap)
        painter.setPen(pen)
        painter.setBrush(Qt.BrushStyle.NoBrush)
    mark = _MARKS[grade]
    for middle in middles:
        mark(painter, middle, size / 2.0)


def _dot(painter: QPainter, middle: QPointF, half: float, share: float = 0.42) -> None:
    painter.drawEllipse(middle, half * share, half * share)


def _small_dot(painter: QPainter, middle: QPointF, half: float) -> None:
    _dot(painter, middle, half, 0.2)


def _open_ring(painter: QPainter, middle: QPointF, half: float) -> None:
    side = half * 1.5
    painter.drawArc(QRectF(middle.x() - side / 2, middle.y() - side / 2, side, side), 60 * 16, 290 * 16)


def _triangle(painter: QPainter, middle: QPointF, half: float) -> None:
    top, low = half * 0.85, half * 0.7
    corners = [
        QPointF(middle.x(), middle.y() - top),
        QPointF(middle.x() + half * 0.9, middle.y() + low),
        QPointF(middle.x() - half * 0.9, middle.y() + low),
    ]
    painter.drawPolygon(corners)


def _exclamation(painter: QPainter, middle: QPointF, half: float) -> None:
    width = half * 0.4
    painter.drawRect(QRectF(middle.x() - width / 2, middle.y() - half * 0.9, width, half * 1.15))
    painter.drawRect(QRectF(middle.x() - width / 2, middle.y() + half * 0.9 - width, width, width))


def _cross(painter: QPainter, middle: QPointF, half: float) -> None:
    reach = half * 0.72
    for across in (-reach, reach):
        painter.drawLine(
            QPointF(middle.x() - across, middle.y() - reach), QPointF(middle.x() + across, middle.y() + reach)
        )


def _crossed_ring(painter: QPainter, middle: QPointF, half: float) -> None:
    painter.drawEllipse(middle, half * 0.85, half * 0.85)
    _cross(painter, middle, half * 0.75)


def _question_mark(painter: QPainter, middle: QPointF, half: float) -> None:
    radius = half * 0.42
    bow = QRectF(middle.x() - radius, middle.y() - half * 0.85, 2 * radius, 2 * radius)
    painter.drawArc(bow, -90 * 16, 270 * 16)
    painter.drawLine(QPointF(middle.x(), bow.bottom()), QPointF(middle.x(), middle.y() + half * 0.25))
    painter.drawPoint(QPointF(middle.x(), middle.y() + half * 0.8))


def _slash(painter: QPainter, middle: QPointF, half: float) -> None:
    reach = half * 0.72
    painter.drawLine(QPointF(middle.x() - reach, middle.y() + reach), QPointF(middle.x() + reach, middle.y() - reach))


_MARKS: dict[Grade | None, Callable[[QPainter, QPointF, float], None]] = {
    None: _small_dot,
    Grade.ALL_UP: _dot,
    Grade.BACK: _open_ring,
    Grade.NOTICED: _triangle,
    Grade.FALLS_SHORT: _exclamation,
    Grade.UNKNOWN: _question_mark,
    Grade.DOWN: _cross,
    Grade.NO_QUORUM: _crossed_ring,
    Grade.REFUSED: _slash,
}


class MatrixPainter:
    """Paints a layout with its results."""

    def __init__(
        self, painter: QPainter, layout: MatrixLayout, rows: Sequence[CaseRow], cluster: Cluster, scheme: Colors
    ) -> None:
        self._painter, self._layout, self._rows, self._scheme = painter, layout, rows, scheme
        self._cluster = cluster
        self._mark = min(_MAX_MARK, layout.cell_height - 2.0, layout.cell_width - 2.0)

    def cells(self, sight: QRegion) -> None:
        """Paint the backgrounds, marks and values of the visible cells."""
        gap = 1.0 if self._layout.cell_width < 16.0 else 2.0
        by_grade: dict[Grade | None, list[tuple[QRectF, CaseRow]]] = {}
        # Qt's type stubs don't know that a region is iterable.
        areas = cast(Iterable[QRect], sight)
        for cell in {cell for area in areas for cell in self._layout.cells_in(QRectF(area))}:
            row = self._rows[self._layout.numbers[cell]]
            by_grade.setdefault(row.grade, []).append((self._layout.place(*cell).adjusted(0, 0, -gap, -gap), row))
        self._painter.setRenderHint(QPainter.RenderHint.Antialiasing, False)
        for grade, seen in by_grade.items():
            self._painter.setPen(Qt.PenStyle.NoPen)
            self._painter.setBrush(QColor(self._scheme.base) if grade is None else ground(grade, self._scheme))
            self._painter.drawRects([place for place, _ in seen])
        self._painter.setRenderHint(QPainter.RenderHint.Antialiasing, True)
        for grade, seen in by_grade.items():
            self._inside(grade, seen)

    def _inside(self, grade: Grade | None, seen: Sequence[tuple[QRectF, CaseRow]]) -> None:
        """Paint the marks: centered, or left of a value that fits."""
        font = self._font(min(self._layout.cell_height - 4.0, _MAX_FONT))
        metrics = QFontMetrics(font)
        middles: list[QPointF] = []
        figures: list[tuple[QRectF, str]] = []
        for place, row in seen:
            words = self._cell_text(place, row, metrics) if place.width() >= _TEXT_FROM else ""
            room = metrics.horizontalAdvance(words) if words else -4
            left = place.center().x() - (room + 4) / 2
            middles.append(QPointF(left, place.center().y()))
            if words:
                figures.append((QRectF(left + self._mark / 2 + 4, place.top(), room + 2, place.height()), words))
        paint_marks(self._painter, grade, middles, self._mark, self._scheme)
        self._painter.setFont(font)
        self._painter.setPen(QColor(self._scheme.base if grade is Grade.NO_QUORUM else self._scheme.text))
        for at, words in figures:
            self._painter.drawText(at, Qt.AlignmentFlag.AlignVCenter | Qt.TextFlag.TextSingleLine, words)

    def _cell_text(self, place: QRectF, row: CaseRow, metrics: QFontMetrics) -> str:
        """Paint the value of a cell if it fits."""
        if row.outcome is None or row.grade is None:
            return ""
        words = tr(LOOKS[row.grade].title) if row.case.kind is WhatIfKind.LOAD else short_text(row.outcome)
        return words if metrics.horizontalAdvance(words) + self._mark + 8 <= place.width() else ""

    def chosen(self, cells: Sequence[Cell], *, has_focus: bool) -> None:
        """Outline the cells of the selected scenario."""
        pen = QPen(QColor(self._scheme.accent), 2.0 if has_focus else 1.5)
        self._painter.setPen(pen)
        self._painter.setBrush(Qt.BrushStyle.NoBrush)
        for cell in cells:
            self._painter.drawRect(self._layout.place(*cell).adjusted(-0.5, -0.5, -0.5, -0.5))

    # Headers

    def heads(self, offset: QPointF, current: Cell | None) -> None:
        """Paint the names above and beside the cells. They stay visible while scrolling."""
        layout, painter = self._layout, self._painter
        back = QColor(self._scheme.window)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(back)
        painter.drawRect(QRectF(0, offset.y(), layout.width, layout.head_top - 1))
        painter.drawRect(QRectF(offset.x(), 0, layout.head_left - 2, layout.height))
        for row in range(len(layout.rows)):
            self._row_head(row, offset.x(), is_current=current is not None and current[0] == row)
        painter.setBrush(back)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.drawRect(QRectF(0, offset.y(), layout.width, layout.head_top - 1))
        is_of_one = current is not None and layout.columns_of(current[0]) > 1
        for column in range(len(layout.nodes)):
            self._column_head(column, offset.y(), is_current=is_of_one and current is not None and current[1] == column)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(back)
        painter.drawRect(QRectF(offset.x(), offset.y(), layout.head_left - 2, layout.head_top - 1))

    def _row_head(self, row: int, left: float, *, is_current: bool) -> None:
        place = self._layout.place(row, 0)
        at = QRectF(left + 4, place.top(), self._layout.head_left - 12, place.height())
        self._write(row_text(self._layout, row, self._cluster, self._rows), at, is_current=is_current, is_right=True)

    def _column_head(self, column: int, top: float, *, is_current: bool) -> None:
        layout, painter = self._layout, self._painter
        name = node_name(self._cluster, layout.nodes[column])
        left = layout.head_left + column * layout.cell_width
        if not layout.are_heads_upright:
            at = QRectF(left, top, layout.cell_width - 2, layout.head_top - 2)
            self._write(name, at, is_current=is_current)
            return
        painter.save()
        painter.translate(left, top + layout.head_top - 5)
        painter.rotate(-90.0)
        self._write(name, QRectF(0, 0, layout.head_top - 8, layout.cell_width - 1), is_current=is_current)
        painter.restore()

    def _write(self, words: str, at: QRectF, *, is_current: bool, is_right: bool = False) -> None:
        font = self._font(at.height())
        font.setBold(is_current)
        self._painter.setFont(font)
        self._painter.setPen(QColor(self._scheme.accent if is_current else self._scheme.text))
        elided = QFontMetrics(font).elidedText(words, Qt.TextElideMode.ElideMiddle, math.ceil(at.width()))
        side = Qt.AlignmentFlag.AlignRight if is_right else Qt.AlignmentFlag.AlignLeft
        flags = side | Qt.AlignmentFlag.AlignVCenter | Qt.TextFlag.TextSingleLine
        self._painter.drawText(at, int(flags), elided)

    def _font(self, height: float) -> QFont:
        font = QFont(self._painter.font())
        font.setPixelSize(int(min(_MAX_FONT, max(_MIN_FONT, height - 1))))
        font.setBold(False)
        return font


def row_text(layout: MatrixLayout, row: int, cluster: Cluster, rows: Sequence[CaseRow]) -> str:
    """Return the header of a row."""
    one = layout.rows[row]
    if one.node is not None:
        return node_name(cluster, one.node)
    if one.is_whole:
        return rows[layout.numbers[row, 0]].title
    return tr(_ROW_TITLES[one.kind])


@dataclass(frozen=True)
class Row:
    """One row: a node's failures with each other node, all single failures, all drains, or higher load."""

    kind: WhatIfKind
    node: NodeId | None = None
    """The node of a row of pairs, or None if each column has its own."""
    alone: int | None = None
    """The number of a scenario without nodes: a place with storage only."""

    @property
    def is_whole(self) -> bool:
        """Whether the row is one cell across the full width."""
        return self.kind is WhatIfKind.LOAD or self.alone is not None


@dataclass(frozen=True)
class MatrixLayout:
    """Positions in the coordinates of the picture."""

    nodes: tuple[NodeId, ...]
    """The nodes of the columns."""
    rows: tuple[Row, ...]
    numbers: dict[tuple[int, int], int]
    """The number of the scenario by row and column. Missing cells aren't simulated."""
    cell_width: float
    cell_height: float
    head_left: float
    head_top: float
    tops: tuple[float, ...] = field(default=())
    """The top of each row below the headers."""

    @property
    def columns(self) -> int:
        """Number of columns, at least one."""
        return max(1, len(self.nodes))

    @property
    def width(self) -> float:
        """Total width."""
        return self.head_left + self.cell_width * self.columns + 1

    @property
    def height(self) -> float:
        """Total height."""
        return self.head_top + (self.tops[-1] + self.cell_height if self.tops else 0.0) + 1

    @property
    def are_heads_upright(self) -> bool:
        """Whether the column names are vertical."""
        return self.cell_width < WIDE_HEAD

    def columns_of(self, row: int) -> int:
        """Return the number of cells in a row. Higher load is one cell across the full width."""
        return 1 if self.rows[row].is_whole else self.columns

    def place(self, row: int, column: int) -> QRectF:
        """Return the area of a cell."""
        top = self.head_top + self.tops[row]
        if self.columns_of(row) == 1:
            return QRectF(self.head_left, top, self.cell_width * self.columns, self.cell_height)
        return QRectF(self.head_left + column * self.cell_width, top, self.cell_width, self.cell_height)

    def cell_at(self, point: QPointF) -> tuple[int, int] | None:
        """Return the row and column at a position."""
        column = int((point.x() - self.head_left) // self.cell_width)
        if point.x() < self.head_left or column >= self.columns:
            return None
        for row, top in enumerate(self.tops):
            if top <= point.y() - self.head_top < top + self.cell_height:
                return row, min(column, self.columns_of(row) - 1)
        return None

    def cells_in(self, area: QRectF) -> Iterator[tuple[int, int]]:
        """Return the simulated cells that an area touches."""
        first = max(0, int((area.left() - self.head_left) // self.cell_width))
        end = min(self.columns, int((area.right() - self.head_left) // self.cell_width) + 1)
        for row, top in enumerate(self.tops):
            if top + self.cell_height < area.top() - self.head_top or top > area.bottom() - self.head_top:
                continue
            columns = range(first, end) if self.columns_of(row) > 1 else range(min(1, max(0, end)))
            yield from ((row, column) for column in columns if (row, column) in self.numbers)

    def cell_of(self, number: int) -> tuple[int, int] | None:
        """Return a cell of a scenario. For a pair, this is the one below the diagonal."""
        cells = [cell for cell, one in self.numbers.items() if one == number]
        return max(cells, default=None)


def lay_out(
    cases: Sequence[WhatIfCase], room: tuple[float, float], heads: tuple[float, float], zoom: float = 1.0
) -> MatrixLayout:
    """Return the layout for these scenarios and the available size (width, height). `heads`: the widest names of nodes
    and rows; `zoom`: 1 fits the available size within limits."""
    kinds = {case.kind for case in cases}
    nodes = tuple(sorted({node for case in cases for node in case.nodes}))
    rows = _rows(cases, nodes)
    head_left = max(heads) + 14.0
    width = min(MAX_CELL, max(MIN_CELL, (room[0] - head_left - 2) / max(1, len(nodes)))) * zoom
    head_top = (20.0 if width >= WIDE_HEAD else heads[0] + 12.0) if nodes else 4.0
    fitting = (room[1] - head_top - GAP * (len(kinds) - 1) - 2) / max(1, len(rows))
    height = min(width, min(_MAX_CELL_HEIGHT, max(MIN_CELL, fitting)) * zoom)
    tops, top = [], 0.0
    for number, row in enumerate(rows):
        if number and rows[number - 1].kind is not row.kind:
            top += GAP
        tops.append(top)
        top += height
    return MatrixLayout(nodes, rows, _numbers(cases, nodes, rows), width, height, head_left, head_top, tuple(tops))


def _rows(cases: Sequence[WhatIfCase], nodes: tuple[NodeId, ...]) -> tuple[Row, ...]:
    crashes = [case for case in cases if case.kind is WhatIfKind.CRASH]
    rows: list[Row] = []
    pairs = [set(case.nodes) for case in crashes if len(case.nodes) > 1]
    if pairs:
        # If only one node's pairs are simulated, a single row is enough.
        shared = set.intersection(*pairs)
        alone = len(shared) == 1 and all(shared <= set(case.nodes) for case in crashes)
        rows += [Row(WhatIfKind.CRASH, node) for node in (sorted(shared) if alone else nodes)]
    elif crashes:
        rows.append(Row(WhatIfKind.CRASH))
    kinds = {case.kind for case in cases}
    for kind in PLACE_KINDS:
        if any(case.kind is kind and case.nodes for case in cases):
            rows.append(Row(kind))
        rows += [Row(kind, alone=number) for number, case in enumerate(cases) if case.kind is kind and not case.nodes]
    last = (WhatIfKind.DRIVE, WhatIfKind.NODE_AND_DRIVE, WhatIfKind.DRAIN, WhatIfKind.LOAD)
    rows += [Row(kind) for kind in last if kind in kinds]
    return tuple(rows)


def _numbers(
    cases: Sequence[WhatIfCase], nodes: tuple[NodeId, ...], rows: tuple[Row, ...]
) -> dict[tuple[int, int], int]:
    by_nodes = {(case.kind, case.nodes): number for number, case in enumerate(cases)}
    places = {(case.kind, node): number for number, case in enumerate(cases) if case.place for node in case.nodes}
    found: dict[tuple[int, int], int] = {}
    for number, row in enumerate(rows):
        if row.is_whole:
            found[number, 0] = by_nodes[row.kind, ()] if row.alone is None else row.alone
            continue
        for column, node in enumerate(nodes):
            together = (node,) if row.node in (None, node) else (min(node, row.node), max(node, row.node))
            one = places.get((row.kind, node), by_nodes.get((row.kind, together)))
            if one is not None:
                found[number, column] = one
    return found
