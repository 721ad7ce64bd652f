"""Small helpers for widgets that paint themselves."""

from PySide6.QtCore import QLineF, Qt
from PySide6.QtGui import QColor, QFont, QFontInfo, QPaintDevice, QPainter, QPen

Color = QColor | str
"""A color, or its `#rrggbb` as in the theme."""


def smooth_painter(device: QPaintDevice) -> QPainter:
    """Return a painter with antialiasing. Use it in a `with` statement, which ends it."""
    painter = QPainter(device)
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    return painter


def line_pen(color: Color, width: float = 1.0, *, is_dashed: bool = False) -> QPen:
    """Return a solid or dashed pen."""
    return QPen(QColor(color), width, Qt.PenStyle.DashLine if is_dashed else Qt.PenStyle.SolidLine)


def draw_line(painter: QPainter, pen: QPen | Color, x1: float, y1: float, x2: float, y2: float) -> None:
    """Draw a straight line. The pen stays selected."""
    painter.setPen(pen)
    painter.drawLine(QLineF(x1, y1, x2, y2))


def semibold(font: QFont) -> QFont:
    """Return a font in the weight of headings and figures."""
    heavier = QFont(font)
    heavier.setWeight(QFont.Weight.DemiBold)
    return heavier


def enlarged(font: QFont, scale: float) -> QFont:
    """Return a font in the weight of headings and figures, and so many times as large."""
    larger = semibold(font)
    larger.setPointSizeF(round(QFontInfo(font).pointSizeF() * scale, 1))
    return larger
