"""Paints the cells and the column titles of a list: wide margins, and a bar or a small graph before a figure."""

from functools import cache, lru_cache
from typing import TYPE_CHECKING

from PySide6.QtCore import QPointF, QRect, QRectF, Qt
from PySide6.QtGui import QBrush, QImage, QPainter, QPen, QPolygonF, QTransform
from PySide6.QtWidgets import QHeaderView, QWidget
from shiboken6 import VoidPtr

from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.cards.card_style import LEFT, RIGHT, box, current_style, faded, text_width, write
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.theme import Colors, colors
from hvgui.gui.tables.cells import Area, Cell, CellDelegate, Gauge, PaintedColumn, PaintedRow, ink
from hvgui.gui.tables.record_table import RecordTable
from hvgui.gui.tables.table_model import TableModel
lazy from hvgui.gui.tables.trends import Trends

if TYPE_CHECKING:
    from hvgui.gui.tables.trends import Run

MARGIN = 10
"""On each side of a cell, so that a number never touches the next column."""
GAUGE_INDENT = 12
"""So that a gauge is nearer to its own figure than to the one before it."""
GAUGE_GAP = 6
MIN_GAUGE_WIDTH = 28
_BAR_HEIGHT = 6
_MAX_CACHED_BARS = 1024
_PROGRESS_WIDTH = 80
_GRAPH_MARGIN = 4
_ARROW_SIZE = 12
_SMOOTH = QPainter.RenderHint.Antialiasing
_NO_PEN = Qt.PenStyle.NoPen
_HEADROOM = 1.15
"""A load without a limit stays below the top of its graph, where it would look like one that is at its limit."""


class ListDelegate(CellDelegate):
    """Paints the cells of a list."""

    margin = MARGIN
    row_padding = 11

    def __init__(self, model: RecordTable, parent: QWidget) -> None:
        super().__init__(model, parent)
        self._records = model
        self._trends = Trends(model.world.bridge)
        self.figure_widths: dict[int, int] = {}
        """The room for the figure in each column with gauges. The gauge gets the rest."""

    def paint_rows(self, painter: QPainter, rows: list[PaintedRow], columns: list[PaintedColumn]) -> None:
        """Paint column by column. The graphs of a column are found together, and like work in a row is quicker."""
        model = self._records
        records = [model.record_at(model.index(row.number, 0)) for row in rows]
        rows = [row for row, record in zip(rows, records, strict=True) if record is not None]
        records = [record for record in records if record is not None]
        for number, left, width in columns:
            column = model.columns[number]
            cells = [column.cell(model.world, record) for record in records]
            areas = [(left, row.top, width, row.height) for row in rows]
            if column.gauge is not None:
                self._paint_gauges(painter, cells, areas, self.figure_widths.get(number, 0))
            for row, cell, area in zip(rows, cells, areas, strict=True):
                has_progress = cell.per_mille is not None and cell.gauge is None
                label_area = self._paint_progress(painter, cell, area) if has_progress else area
                self.paint_label(painter, cell, label_area, chosen=row.is_chosen)

    def _paint_progress(self, painter: QPainter, cell: Cell, area: Area) -> Area:
        """Paint a bar after the text, and return what it leaves for the text."""
        left, top, width, height = area
        room = width - 2 * MARGIN - GAUGE_GAP - self.lettering.width(cell.text)
        bar_width = min(_PROGRESS_WIDTH, max(MIN_GAUGE_WIDTH, room))
        bar_left = left + width - MARGIN - bar_width
        paint_bar(painter, (bar_left, top, bar_width, height), (cell.per_mille or 0) / 1000, Ink.ACCENT)
        return left, top, width - bar_width - GAUGE_GAP + 1, height

    def _paint_gauges(self, painter: QPainter, cells: list[Cell], areas: list[Area], figure_width: int) -> None:
        """Paint the bars or graphs of a column, in the room that its figures leave."""
        lines = self._trends.lines([cell.gauge for cell in cells])
        for cell, runs, (left, top, width, height) in zip(cells, lines, areas, strict=True):
            if cell.gauge is None:
                continue
            own_figure_width = max(figure_width, self.lettering.width(cell.text))
            room = width - 2 * MARGIN - GAUGE_INDENT - GAUGE_GAP - own_figure_width
            if room >= MIN_GAUGE_WIDTH // 2:
                area = (left + MARGIN + GAUGE_INDENT, top, room, height)
                _paint_gauge(painter, area, cell.gauge, runs, cell.tint or Ink.ACCENT)


def _paint_gauge(painter: QPainter, area: Area, gauge: Gauge, runs: list[Run], tone: Tone) -> None:
    whole = gauge.whole
    if not gauge.has_limit:
        peaks = [float(run[:, 1].max()) for run in runs]
        whole = _HEADROOM * max([whole, *peaks])
    whole = whole or 1.0
    if runs:
        paint_graph(painter, area, runs, whole, tone)
    else:
        paint_bar(painter, area, gauge.amount / whole, tone)


@lru_cache(maxsize=_MAX_CACHED_BARS)
def _bar_picture(width: int, filled_width: int, tone: Tone, scheme: Colors, ratio: float) -> QImage:
    picture = QImage(round(width * ratio), round(_BAR_HEIGHT * ratio), QImage.Format.Format_ARGB32_Premultiplied)
    picture.setDevicePixelRatio(ratio)
    picture.fill(Qt.GlobalColor.transparent)
    radius = _BAR_HEIGHT / 2
    with QPainter(picture) as painter:
        painter.setRenderHint(_SMOOTH)
        track = QRectF(0, 0, width, _BAR_HEIGHT)
        if scheme.name == "contrast":
            box(painter, track, radius, None, scheme.border)
        else:
            box(painter, track, radius, faded(ink(scheme.muted), 0.26))  # It also shows on a selected row.
        if filled_width:
            box(painter, QRectF(0, 0, filled_width, _BAR_HEIGHT), radius, scheme.of(tone))
    return picture


def paint_bar(painter: QPainter, area: Area, share: float, tone: Tone) -> None:
    """Paint a bar in the middle of an area, and fill a share of it. Its round ends are slow, so it's cached."""
    left, top, width, height = area
    filled_width = max(_BAR_HEIGHT // 2, round(width * min(1.0, share))) if share > 0 else 0
    picture = _bar_picture(width, filled_width, tone, colors(), painter.device().devicePixelRatio())
    painter.drawImage(left, top + (height - _BAR_HEIGHT) // 2, picture)


def paint_graph(painter: QPainter, area: Area, runs: list[Run], whole: float, tone: Tone) -> None:
    """Paint a line with the area below it. `whole` is the value at the top."""
    left, top, width, height = area
    bottom = top + height - _GRAPH_MARGIN
    scale = (height - 2 * _GRAPH_MARGIN) / whole
    to_pixels = QTransform(width, 0, 0, -scale, left, bottom)
    pen, brush = _graph_inks(colors().of(tone))
    painter.setBrush(brush)
    for run in runs:
        line = to_pixels.map(_polygon_of(run))
        # Only the line is smoothed, and it's one pixel wide. Anything else takes Qt several times as long.
        painter.setRenderHint(_SMOOTH, True)
        painter.setPen(pen)
        painter.drawPolyline(line)
        painter.setRenderHint(_SMOOTH, False)
        line.append(QPointF(left + run.item(-1, 0) * width, bottom + 1))
        line.append(QPointF(left + run.item(0, 0) * width, bottom + 1))
        painter.setPen(_NO_PEN)
        painter.drawPolygon(line)


def _polygon_of(run: Run) -> QPolygonF:
    """Copy the points as bytes: both are pairs of doubles. Creating each point would take as long as painting them."""
    polygon = QPolygonF()
    polygon.resize(len(run))
    memory = memoryview(VoidPtr(polygon.data(), run.nbytes, True))  # type: ignore[arg-type, call-arg]  # wrong stub
    memory[:] = run.tobytes()
    return polygon


@cache
def _graph_inks(color: str) -> tuple[QPen, QBrush]:
    return QPen(ink(color), 1.0), QBrush(faded(ink(color), 0.18))


class ListHeader(QHeaderView):
    """Quiet titles that line up with the cells. The arrow of the sort order stands beside its title."""

    def __init__(self, model: TableModel, parent: QWidget) -> None:
        super().__init__(Qt.Orientation.Horizontal, parent)
        self._columns = model.columns
        self.setSectionsClickable(True)
        self.has_gauges: dict[int, bool] = {}
        """A title begins above the gauges of its column. If most rows have none, it stands above the figures."""

    def title_width(self, number: int) -> int:
        """Return the width that a column needs for its title."""
        title_width = text_width(current_style(self.font()).small_bold, self._title(number))
        return title_width + 2 * MARGIN + self._indent(number)

    def _indent(self, number: int) -> int:
        return 0 if self._columns[number].gauge is None else GAUGE_INDENT

    def _title(self, number: int) -> str:
        return str(self.model().headerData(number, Qt.Orientation.Horizontal))

    def paintSection(self, painter: QPainter, rect: QRect, number: int) -> None:
        style = current_style(self.font())
        is_at_right = self._columns[number].numeric and not self.has_gauges.get(number)
        painter.fillRect(rect.left(), rect.bottom(), rect.width(), 1, style.border)
        area = QRectF(rect.adjusted(MARGIN + self._indent(number), 0, -MARGIN, -1))
        write(painter, area, self._title(number), style.small_bold, style.muted, RIGHT if is_at_right else LEFT)
        if number != self.sortIndicatorSection():
            return
        title_end = min(self.title_width(number), rect.width() - 1) - MARGIN
        left = rect.right() - title_end - _ARROW_SIZE if is_at_right else rect.left() + title_end + 1
        is_ascending = self.sortIndicatorOrder() is Qt.SortOrder.AscendingOrder
        arrow = pixmap("chevron-up" if is_ascending else "chevron-down", Ink.MUTED, _ARROW_SIZE)
        painter.drawPixmap(left, rect.center().y() - _ARROW_SIZE // 2 + 1, arrow)
