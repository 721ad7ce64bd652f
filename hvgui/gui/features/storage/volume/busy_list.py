"""Draws the VMs that keep a volume busy, each with a bar and its figures."""

import math
from collections.abc import Callable
from typing import NamedTuple

from PySide6.QtCore import QRectF, QSize
from PySide6.QtGui import QPainter, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.assumed_marker import marked, with_short_marks
from hvgui.cluster.values.units import format_rate, format_seconds
from hvgui.gui.cards.card_style import CENTER, LEFT, RIGHT, box, faded, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart, PictureSpot
from hvgui.gui.features.storage.volume.traffic import BUSIEST, BusyRow
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.style.translate import tr

_BAR_HEIGHT, _MIN_BAR_WIDTH = 6, 24


class _FigureColumn(NamedTuple):
    title: str
    value: Callable[[BusyRow], float]
    format_value: Callable[[float], str]

    def text(self, row: BusyRow) -> str:
        if math.isnan(self.value(row)):
            return ""
        return self.format_value(self.value(row))


_LATENCY = _FigureColumn("Latency", lambda row: row.latency_seconds, format_seconds)
_COLUMNS = (
    _FigureColumn("IOPS", lambda row: row.iops, "{:,.0f}".format),
    _FigureColumn("Traffic", lambda row: row.bytes_per_second, format_rate),
    _LATENCY,
)


class BusyList(PaintedChart):
    """A table of the busiest VMs. A column without any measurement is left out."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("busy list", tr("Busiest VMs"), parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.rows: tuple[BusyRow, ...] = ()
        self.when_empty = ""
        self._is_latency_assumed = False

    def show_rows(self, rows: tuple[BusyRow, ...], when_empty: str, *, is_latency_assumed: bool = False) -> None:
        """Draw these rows, or else the text."""
        self.rows = rows
        self.when_empty = when_empty
        self._is_latency_assumed = is_latency_assumed
        self.show_change()

    def _text(self, column: _FigureColumn, row: BusyRow) -> str:
        return marked(column.text(row), column is _LATENCY and self._is_latency_assumed)

    def minimumSizeHint(self) -> QSize:
        return QSize(260, (BUSIEST + 2) * (self.inks.line + 3))

    def _row_rect(self, number: int) -> QRectF:
        heading_height = self.inks.line + 4
        height = min((self.height() - heading_height) // (BUSIEST + 1), 3 * self.inks.line)
        return QRectF(0, heading_height + number * height, self.width(), height)

    def spots(self) -> list[PictureSpot]:
        if not self.rows:
            return [PictureSpot(QRectF(self.rect()), self.when_empty)]
        spots = []
        for number, row in enumerate(self.rows):
            columns = (column for column in _COLUMNS if column.text(row))
            figures = ", ".join(f"{tr(column.title)} {self._text(column, row)}" for column in columns)
            spot = PictureSpot(self._row_rect(number), f"{row.name}: {figures}.")
            if row.vm is not None:
                spot = spot._replace(ref=vm_ref(row.vm))
            spots.append(spot)
        return spots

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        inks = self.inks
        if not self.rows:
            write(painter, QRectF(self.rect()), self.when_empty, inks.body, inks.muted, CENTER)
            return
        right = float(self.width())
        column_width = text_width(inks.body, "88.8 MB/s") + 18
        for column in reversed(_COLUMNS):
            if any(map(column.text, self.rows)):
                right -= column_width
                self._paint_column(painter, column, right, column_width)
        name_width = min(right, max(text_width(inks.body, row.name) for row in self.rows) + 16)
        for number, row in enumerate(self.rows):
            rect = self._row_rect(number)
            painter.fillRect(QRectF(0, rect.top(), rect.width(), 1), inks.border)
            rect.setWidth(name_width)
            if row.vm is None:
                write(painter, rect, row.name, inks.body, inks.muted, LEFT)
                continue
            write(painter, rect, row.name, inks.body, inks.accent, LEFT)
            bar = QRectF(name_width, rect.center().y() - _BAR_HEIGHT / 2, right - name_width, _BAR_HEIGHT)
            if bar.width() >= _MIN_BAR_WIDTH:
                self._paint_bar(painter, bar, row)

    def _paint_column(self, painter: QPainter, column: _FigureColumn, left: float, width: float) -> None:
        inks = self.inks
        write(painter, QRectF(left, 0, width, inks.line), tr(column.title), inks.small, inks.muted, RIGHT)
        for number, row in enumerate(self.rows):
            rect = self._row_rect(number)
            color = inks.text
            if column is _LATENCY and row.is_redirected:
                color = inks.tone(Rating.WARNING)
            text = with_short_marks(self._text(column, row))
            write(painter, QRectF(left, rect.top(), width, rect.height()), text, inks.body, color, RIGHT)

    def _paint_bar(self, painter: QPainter, bar: QRectF, row: BusyRow) -> None:
        highest_iops = max(other.iops for other in self.rows if other.vm is not None)
        box(painter, bar, _BAR_HEIGHT / 2, faded(self.inks.muted, 0.25))
        bar.setWidth(bar.width() * row.iops / max(1.0, highest_iops))
        box(painter, bar, _BAR_HEIGHT / 2, self.inks.accent)
