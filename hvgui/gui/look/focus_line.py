"""The line around the row that has the keyboard. Fusion draws a shaded frame there, which looks like a button."""

from __future__ import annotations

from PySide6.QtCore import QRect
from PySide6.QtGui import QColor, QPainter, QPen
from PySide6.QtWidgets import QAbstractItemView

from hvgui.gui.look.theme import colours

_WIDTH = 2


def paint_focus_line(view: QAbstractItemView) -> None:
    """Call this after the rows have been painted.

    The view must not draw its own focus frame (`setAllColumnsShowFocus`).
    """
    index = view.currentIndex()
    if not index.isValid() or not view.hasFocus():
        return
    row = view.visualRect(index)
    painter = QPainter(view.viewport())
    painter.setPen(QPen(QColor(colours().accent), _WIDTH))
    painter.drawRect(QRect(1, row.top() + 1, view.viewport().width() - _WIDTH, row.height() - _WIDTH))
    painter.end()
