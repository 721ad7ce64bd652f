"""Keeps a plot's items from leaving traces on the screen when they move."""

from PySide6.QtCore import QLineF
from PySide6.QtGui import QTransform
from PySide6.QtWidgets import QGraphicsItem, QGraphicsLineItem

_MARGIN_PIXELS = 3.0
"""For antialiasing, and the ground of a label."""


def repaint_old_place(item: QGraphicsItem) -> None:
    """Ask for the painting of the pixels that an item covers. Call it before the item moves or shrinks.

    Qt does this too, but later. If any part of the plot is painted in between, it has forgotten where the item was.
    """
    if item.isVisible():
        area = item.deviceTransform(QTransform()).mapRect(item.boundingRect())
        scene = item.scene()
        area.adjust(-_MARGIN_PIXELS, -_MARGIN_PIXELS, _MARGIN_PIXELS, _MARGIN_PIXELS)
        scene.update(area.intersected(scene.views()[0].rect()))


def move_line(item: QGraphicsLineItem, line: QLineF) -> None:
    """Put a line elsewhere, if it isn't there yet."""
    if line != item.line():
        repaint_old_place(item)
        item.setLine(line)
