"""A small graph on a card: a title, the latest value, and a line. It's painted without pyqtgraph."""

import math
from itertools import groupby

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QColor, QKeyEvent, QPainter, QPaintEvent, QPen, QPolygonF
from PySide6.QtWidgets import QAbstractButton, QSizePolicy, QWidget

from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.values.assumed_marker import with_short_marks
from hvgui.gui.cards.card_style import LEFT, RIGHT, CardStyle, box, current_style, faded, text_width, write
from hvgui.gui.style.translate import tr


class GraphCard(QAbstractButton):
    """A click or Enter leads to a larger graph."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.title = self.figure = ""
        self.when_empty = tr("No data yet")
        self._points: list[tuple[float, float]] = []
        self._tone: Tone = Ink.ACCENT
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus)
        self.setCursor(Qt.CursorShape.PointingHandCursor)

    def show_graph(self, title: str, figure: str, points: list[tuple[float, float]], tone: Tone = Ink.ACCENT) -> None:
        """Show other values. Points are shares of the width and the height. A height of NaN interrupts the line."""
        if (title, figure, points, tone) != (self.title, self.figure, self._points, self._tone):
            self.title = title
            self.figure = figure
            self._points = points
            self._tone = tone
            self.setAccessibleName(f"{title}: {figure}")
            self.update()

    def line_color(self, inks: CardStyle) -> QColor:
        """Return the color of the line."""
        return inks.tone(self._tone)

    def short_title(self) -> str:
        """Return the title for a card that is too narrow for all of it."""
        return self.title

    def paintEvent(self, event: QPaintEvent) -> None:
        inks = current_style(self.font())
        bounds = QRectF(self.rect())
        row = QRectF(10, 6, bounds.width() - 20, inks.line)
        line_area = QRectF(row.left(), row.bottom() + 4, row.width(), bounds.height() - row.bottom() - 12)
        is_one_row = bounds.height() < 2 * inks.line + 8
        if is_one_row:
            row.moveCenter(bounds.center())
            line_area = self._line_area_in_row(row, inks)
        figure = self._fitting_figure(row, inks)
        title_area = row.adjusted(0, 0, -text_width(inks.bold, figure) - 6, 0)
        title = self.title
        if text_width(inks.small, title) > title_area.width():
            title = self.short_title()
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            box(painter, bounds, 6, inks.card, inks.accent if self.isChecked() else inks.border)
            if self.hasFocus():
                box(painter, bounds, 6, None, inks.accent, 2)
            write(painter, row, figure, inks.bold, inks.text, RIGHT)
            write(painter, title_area, title, inks.small, inks.accent if self.isChecked() else inks.muted, LEFT)
            if line_area.width() < inks.line:
                return
            if len(self._points) > 1:
                self._paint_line(painter, line_area, self.line_color(inks))
            elif text_width(inks.small, self.when_empty) <= line_area.width() or not is_one_row:
                write(painter, line_area, self.when_empty, inks.small, inks.muted, LEFT)

    def _fitting_figure(self, row: QRectF, inks: CardStyle) -> str:
        if text_width(inks.small, self.title) + text_width(inks.bold, self.figure) + 6 > row.width():
            return with_short_marks(self.figure)
        return self.figure

    def _line_area_in_row(self, row: QRectF, inks: CardStyle) -> QRectF:
        """Return the room between title and value. It changes in steps, so that new values don't move the line."""
        figure_width = math.ceil(text_width(inks.bold, self._fitting_figure(row, inks)) / inks.line) * inks.line
        return row.adjusted(text_width(inks.small, self.title) + 10, -1, -max(figure_width, 3 * inks.line) - 8, 1)

    def _paint_line(self, painter: QPainter, area: QRectF, color: QColor) -> None:
        left = area.left()
        bottom = area.bottom()
        width = area.width()
        height = area.height()
        for is_gap, piece in groupby(self._points, lambda point: math.isnan(point[1])):
            if is_gap:
                continue
            line = [QPointF(left + x * width, bottom - y * height) for x, y in piece]
            feet = QPointF(line[-1].x(), bottom), QPointF(line[0].x(), bottom)
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(faded(color, 0.16))
            painter.drawPolygon(QPolygonF([*line, *feet]))
            painter.setPen(QPen(color, 1.5, Qt.PenStyle.SolidLine, Qt.PenCapStyle.RoundCap, Qt.PenJoinStyle.RoundJoin))
            painter.drawPolyline(QPolygonF(line))

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Let Enter do the same as a click."""
        if event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
            self.click()
        else:
            super().keyPressEvent(event)
