"""The box beside the pointer, with the time and the value of each line."""

import math
from collections.abc import Sequence
from typing import NamedTuple

from PySide6.QtCore import QRect, QRectF, Qt
from PySide6.QtGui import QFontMetrics, QPaintEvent
from PySide6.QtWidgets import QWidget

from hvgui.gui.cards.card_style import box
from hvgui.gui.cards.painted_chart import write
from hvgui.gui.graphs.chart_parts.legend import SAMPLE_WIDTH, paint_sample
from hvgui.gui.graphs.plotting.plot import LineStyle
from hvgui.gui.style.painting import smooth_painter
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_PADDING = 7
_GAP = 6
_BEFORE_VALUE = 14
_BESIDE_CURSOR = 10
_CORNER = 5


class LineReading(NamedTuple):
    """The value of a line at the moment that is pointed at."""

    style: LineStyle
    place: int
    """The line's position among all lines, from which a stacked area has its shade."""
    text: str
    value: float


class Readout(QWidget):
    """Lies above its chart, and lets the pointer through. In a low chart, the lines stand in several columns."""

    def __init__(self, chart: QWidget) -> None:
        super().__init__(chart)
        self.setObjectName("readout")
        self.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)
        self.heading = ""
        self.readings: Sequence[LineReading] = ()
        self._rows = 1
        self._column_width = 0
        self._value_width = 0

    def show_readings(self, heading: str, readings: Sequence[LineReading]) -> None:
        """Show other values, and take the size that they need."""
        self.heading = heading
        self.readings = readings
        self._measure((self.parentWidget() or self).rect())

    def place_beside(self, cursor_x: int, plot: QRect, line_heights: Sequence[float]) -> None:
        """Stand beside the cursor: at the top, or at the bottom if that covers fewer lines. All is in chart pixels."""
        chart = self.parentWidget() or self
        left = cursor_x + _BESIDE_CURSOR
        if left + self.width() > plot.right() and cursor_x - _BESIDE_CURSOR >= self.width():
            left = cursor_x - _BESIDE_CURSOR - self.width()
        left = max(0, min(left, chart.width() - self.width()))

        def count_covered(top: int) -> int:
            return sum(top <= y <= top + self.height() for y in line_heights)

        top = min((plot.top() + 2, plot.bottom() - self.height() - _GAP), key=count_covered)
        top = max(0, min(top, chart.height() - self.height()))
        self.move(left, top)
        self.show()
        self.raise_()
        self.update()

    def _measure(self, room: QRect) -> None:
        metrics = self.fontMetrics()
        bold_font = self.font()
        bold_font.setBold(True)
        bold_metrics = QFontMetrics(bold_font)
        count = max(1, len(self.readings))
        fitting_rows = max(1, (room.height() - 2 * _PADDING) // metrics.height() - 1)
        columns = math.ceil(count / fitting_rows)
        self._rows = math.ceil(count / columns)
        names = [reading.style.name for reading in self.readings] or [tr("No values")]
        self._value_width = max((bold_metrics.horizontalAdvance(row.text) + 2 for row in self.readings), default=0)
        name_width = max(map(metrics.horizontalAdvance, names)) + 2
        columns_width = columns * (round(SAMPLE_WIDTH) + _GAP + name_width + self._value_width + 2 * _BEFORE_VALUE)
        wanted_width = max(columns_width - _BEFORE_VALUE, metrics.horizontalAdvance(self.heading) + 2)
        width = min(wanted_width, room.width() - 2 * _PADDING)
        self._column_width = (width + _BEFORE_VALUE) // columns
        self.resize(width + 2 * _PADDING, (1 + self._rows) * metrics.height() + 2 * _PADDING)

    def paintEvent(self, _event: QPaintEvent) -> None:
        scheme = colors()
        line_height = self.fontMetrics().height()
        top_row = QRectF(_PADDING, _PADDING, self.width() - 2 * _PADDING, line_height)
        with smooth_painter(self) as painter:
            box(painter, QRectF(self.rect()), _CORNER, scheme.base, scheme.border)
            write(painter, top_row, self.heading, scheme.muted)
            if not self.readings:
                write(painter, top_row.translated(0, line_height), tr("No values"), scheme.text)
            for number, reading in enumerate(self.readings):
                column, row = divmod(number, self._rows)
                place = top_row.translated(column * self._column_width, (1 + row) * line_height)
                place.setWidth(self._column_width - _BEFORE_VALUE)
                paint_sample(painter, reading.style, reading.place, place.left(), place.center().y())
                name_place = place.adjusted(SAMPLE_WIDTH + _GAP, 0, -self._value_width - _GAP, 0)
                write(painter, name_place, reading.style.name, scheme.text)
                write(painter, place, reading.text, scheme.text, bold=True, is_right=True)
