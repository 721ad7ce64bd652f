"""Paints a bar with its value behind it, for charts that compare a few values."""

from __future__ import annotations

from PySide6.QtCore import QRectF, Qt
from PySide6.QtGui import QColor, QPainter

from hvgui.gui.graphs.colours import ColourRole, line_colour
from hvgui.gui.look.theme import colours

LEFT = int(Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter)
_LEAST_LENGTH, _GAP = 2.0, 8.0


def paint_labelled_bar(
    painter: QPainter, line: QRectF, length: float, height: float, words: str, role: ColourRole = ColourRole.MAIN
) -> None:
    """Paint a bar from the left end of a line, centered vertically, and the text in the space to its right."""
    length = max(_LEAST_LENGTH, length)
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush(line_colour(role))
    painter.drawRoundedRect(QRectF(line.left(), line.center().y() - height / 2, length, height), 3, 3)
    painter.setPen(QColor(colours().text))
    painter.drawText(line.adjusted(length + _GAP, 0, 0, 0), LEFT, words)
