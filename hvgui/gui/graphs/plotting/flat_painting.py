"""Paints a plot for a picture or an SVG file, with all shapes converted to pixels first.

On screen, shapes are in seconds and bytes, and Qt scales them. An SVG file only gets six digits of each number, too few
for a moment of the second day. And the lines would keep their width in a picture of twice the resolution.
"""

from collections.abc import Iterator

from PySide6.QtCore import Qt
from PySide6.QtGui import QBrush, QPainter, QPainterPath, QPen
from PySide6.QtWidgets import (
    QGraphicsItem,
    QGraphicsLineItem,
    QGraphicsPathItem,
    QGraphicsRectItem,
    QGraphicsView,
    QStyleOptionGraphicsItem,
)

from hvgui.gui.graphs.plotting.curve_item import CurveItem, MomentItem, Shape

_SHAPED = (CurveItem, MomentItem, QGraphicsPathItem, QGraphicsRectItem, QGraphicsLineItem)


def paint_flat(view: QGraphicsView) -> None:
    """Paint the items of a view, in place of its own paint event."""
    with QPainter(view.viewport()) as painter:
        painter.setClipRect(view.viewport().rect())
        painter.fillRect(view.viewport().rect(), view.backgroundBrush())
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        for item in view.scene().items(Qt.SortOrder.AscendingOrder):
            if item.isVisible() and not item.flags() & QGraphicsItem.GraphicsItemFlag.ItemHasNoContents:
                painter.save()
                _paint_item(painter, item, view)
                painter.restore()


def _paint_item(painter: QPainter, item: QGraphicsItem, view: QGraphicsView) -> None:
    to_pixels = item.deviceTransform(view.viewportTransform())
    painter.setOpacity(item.effectiveOpacity())
    if not isinstance(item, _SHAPED):  # A label, which isn't scaled.
        option = QStyleOptionGraphicsItem()
        option.exposedRect = item.boundingRect()
        painter.setTransform(to_pixels, combine=True)
        item.paint(painter, option, view.viewport())
        return
    for path, pen, brush in _shapes_of(item):
        scaling_pen = QPen(pen)
        scaling_pen.setCosmetic(False)
        painter.setPen(scaling_pen)
        painter.setBrush(brush)
        painter.drawPath(to_pixels.map(path))


def _shapes_of(item: QGraphicsItem) -> Iterator[Shape]:
    path = QPainterPath()
    if isinstance(item, CurveItem | MomentItem):
        yield from item.shapes()
    elif isinstance(item, QGraphicsPathItem):
        yield item.path(), item.pen(), item.brush()
    elif isinstance(item, QGraphicsRectItem):
        path.addRect(item.rect())
        yield path, item.pen(), item.brush()
    elif isinstance(item, QGraphicsLineItem):
        path.moveTo(item.line().p1())
        path.lineTo(item.line().p2())
        yield path, item.pen(), QBrush()
