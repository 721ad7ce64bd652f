"""Paints the marks of a chart that the window shares with a report."""

from collections.abc import Iterable, Mapping
from functools import cache

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QBrush, QColor, QFont, QFontMetricsF, QPainter, QPen, QPolygonF, QRegion

from hvgui.cluster.results.tones import Ink
from hvgui.exchange.reports.chart_marks import ChartBox, ChartCaption, ChartColor, ChartMark, ChartPath, Measure
from hvgui.gui.style.theme import colors


def measure_in(font: QFont) -> Measure:
    """Return a function that measures captions in this font."""
    metrics = [QFontMetricsF(variant) for variant in _normal_and_bold(font)]
    return cache(lambda text, is_bold: metrics[is_bold].horizontalAdvance(text))


class MarkPainter:
    """Paints boxes, paths and captions during one paint event."""

    def __init__(self, painter: QPainter, own_colors: Mapping[str, tuple[str, str]]) -> None:
        """`own_colors`: those that the theme lacks, for a light and for a dark background."""
        self._painter = painter
        self._own_colors = own_colors
        self._fonts = _normal_and_bold(painter.font())

    def paint_visible(self, marks: Iterable[ChartMark], visible: QRegion) -> None:
        """Paint the marks that aren't scrolled away."""
        line_height = self._painter.fontMetrics().height()
        top = visible.boundingRect().top() - line_height
        bottom = visible.boundingRect().bottom() + line_height
        for mark in marks:
            if _is_between(mark, top, bottom):
                self.paint(mark)

    def paint(self, mark: ChartMark) -> None:
        """Paint one mark."""
        if isinstance(mark, ChartCaption):
            self._paint_caption(mark)
        elif isinstance(mark, ChartBox):
            self._paint_box(mark)
        else:
            self._paint_path(mark)

    def pen(self, color: ChartColor, width: float, *, is_dashed: bool) -> QPen:
        """Return a pen, which draws nothing if the color is empty."""
        if not color:
            return QPen(Qt.PenStyle.NoPen)
        pen = QPen(self._color(color), width, Qt.PenStyle.SolidLine, Qt.PenCapStyle.FlatCap)
        if is_dashed:
            pen.setStyle(Qt.PenStyle.DashLine)
        return pen

    def _color(self, color: ChartColor) -> QColor:
        scheme = colors()
        if color is Ink.BORDER and scheme.name == "contrast":
            return QColor(Qt.GlobalColor.gray)  # White grid lines would look like the marks.
        if isinstance(color, str):
            return QColor(self._own_colors[color][scheme.is_dark])
        return QColor(scheme.of(color))

    def _brush(self, color: ChartColor) -> QBrush:
        if not color:
            return QBrush()
        return QBrush(self._color(color))

    def _paint_box(self, box: ChartBox) -> None:
        self._painter.setPen(self.pen(box.edge, 1.0, is_dashed=box.is_dashed))
        self._painter.setBrush(self._brush(box.fill))
        self._painter.drawRoundedRect(QRectF(*box[:4]), box.radius, box.radius)

    def _paint_path(self, path: ChartPath) -> None:
        self._painter.setPen(self.pen(path.edge, path.width, is_dashed=path.is_dashed))
        self._painter.setBrush(self._brush(path.fill))
        for run in path.runs:
            points = QPolygonF([QPointF(x, y) for x, y in run])
            if path.fill:
                self._painter.drawPolygon(points)
            else:
                self._painter.drawPolyline(points)

    def _paint_caption(self, caption: ChartCaption) -> None:
        self._painter.setFont(self._fonts[caption.is_bold])
        self._painter.setPen(self._color(caption.color))
        flags = Qt.AlignmentFlag.AlignVCenter | Qt.TextFlag.TextDontClip
        self._painter.drawText(QRectF(caption.left, caption.y - 20, caption.width, 40), flags, caption.text)


def _normal_and_bold(font: QFont) -> tuple[QFont, QFont]:
    bold = QFont(font)
    bold.setBold(True)
    return QFont(font), bold


def _is_between(mark: ChartMark, top: float, bottom: float) -> bool:
    if isinstance(mark, ChartPath):
        heights = [y for run in mark.runs for _, y in run]
    else:
        heights = [mark.y, mark.y + mark.height] if isinstance(mark, ChartBox) else [mark.y]
    return bool(heights) and min(heights) <= bottom and max(heights) >= top
