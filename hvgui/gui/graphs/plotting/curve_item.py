"""The lines of a plot. In most frames of a job they only change around "now", so only that strip is painted again."""

from collections.abc import Callable, Iterator
from itertools import pairwise

import numpy as np
from PySide6.QtCore import QLineF, QRect, QRectF, Qt
from PySide6.QtGui import QBrush, QColor, QPainter, QPainterPath, QPen
from PySide6.QtWidgets import QGraphicsItem, QGraphicsLineItem, QStyleOptionGraphicsItem, QWidget

from hvgui.gui.measurements.ring_buffers import Series

REACH_PIXELS = 3
"""How far beside its points a line can leave ink."""
_FILL_POINTS = 50
"""Qt fills several narrow areas far faster than one with a long, jagged edge."""

Shape = tuple[QPainterPath, QPen, QBrush]


def scaled_pen(pen: QPen, painter: QPainter) -> QPen:
    """Return a cosmetic pen that has grown with the display's scale. Qt counts its width in device pixels."""
    scaled = QPen(pen)
    scaled.setWidthF(pen.widthF() * painter.device().devicePixelRatioF())
    return scaled


class LevelItem(QGraphicsLineItem):
    """A straight line, such as a limit, that grows with the display's scale."""

    def paint(self, painter: QPainter, _option: QStyleOptionGraphicsItem, _widget: QWidget | None = None) -> None:
        painter.setPen(scaled_pen(self.pen(), painter))
        painter.drawLine(self.line())


class CurveItem(QGraphicsItem):
    """A line, the area below it, or both. Whoever changes it asks for the painting."""

    def __init__(self, bounds: QRectF, exposed: QRect, path_of: Callable[[Series, Series], QPainterPath]) -> None:
        """The plot keeps both rectangles current: its ranges, and the pixels that are being painted."""
        super().__init__()
        self._bounds = bounds
        self._exposed = exposed
        self._path_of = path_of
        self._times: Series = np.empty(0)
        self._values: Series = np.empty(0)
        self.pen: QPen | None = None
        self.fill: QColor | None = None

    @property
    def _is_dashed(self) -> bool:
        return self.pen is not None and self.pen.style() is not Qt.PenStyle.SolidLine

    @property
    def points(self) -> tuple[Series, Series]:
        """The times and the values that are drawn."""
        return self._times, self._values

    def set_points(self, times: Series, values: Series) -> tuple[float, float] | None:
        """Replace the points, and return between which moments the line looks different. NaN interrupts it."""
        old_times = self._times
        old_values = self._values
        # They may be views of a ring buffer, which is written to again.
        self._times = times.copy()
        self._values = values.copy()
        # Dashes count from the end, so a change moves those before it. Other lines grow at their end.
        order = slice(None, None, -1 if self._is_dashed else 1)
        return _changed_span(old_times[order], old_values[order], times[order], values[order])

    def boundingRect(self) -> QRectF:
        """Return the bounds of the plot. Measuring the points costs as much as drawing them."""
        return self._bounds

    def paint(self, painter: QPainter, _option: QStyleOptionGraphicsItem, _widget: QWidget | None = None) -> None:
        """Paint the points that are exposed. Qt would work through all others too, before it clips them."""
        transform = painter.worldTransform()
        if len(self._times) < 2 or not transform.m11():
            return
        start_seconds = (self._exposed.left() - REACH_PIXELS - transform.dx()) / transform.m11()
        end_seconds = (self._exposed.right() + REACH_PIXELS - transform.dx()) / transform.m11()
        # An area without a line is opaque, and the seams of its parts would show with antialiasing.
        painter.setRenderHint(QPainter.RenderHint.Antialiasing, self.pen is not None)
        for times, values in _unbroken_parts(self._times, self._values):
            first = max(0, int(times.searchsorted(start_seconds)) - 1)
            stop = min(len(times), int(times.searchsorted(end_seconds)) + 1)
            if stop - first < 2:
                continue
            if self.fill is not None:
                self._paint_area(painter, self.fill, times[first:stop], values[first:stop])
            if self.pen is None:
                continue
            # A line of one pixel is so dense that a wider one would be a smear, and slow.
            pen = QPen(self.pen) if self.pen.widthF() <= 1.0 else scaled_pen(self.pen, painter)
            if self._is_dashed:
                self._paint_dashes(painter, pen, times[first:], values[first:], stop - first - 1)
            else:
                painter.strokePath(self._path_of(times[first:stop], values[first:stop]), pen)

    def shapes(self) -> Iterator[Shape]:
        """Yield all of the line and its area, for a picture."""
        for times, values in _unbroken_parts(self._times, self._values):
            if self.fill is not None:
                yield self._area_below(times, values), QPen(Qt.PenStyle.NoPen), QBrush(self.fill)
            if self.pen is not None:
                yield self._path_of(times, values), self.pen, QBrush()

    def _area_below(self, times: Series, values: Series) -> QPainterPath:
        path = self._path_of(times, values)
        path.lineTo(float(times[-1]), 0.0)
        path.lineTo(float(times[0]), 0.0)
        return path

    def _paint_area(self, painter: QPainter, color: QColor, times: Series, values: Series) -> None:
        for first in range(0, len(times) - 1, _FILL_POINTS - 1):
            part = slice(first, first + _FILL_POINTS)
            painter.fillPath(self._area_below(times[part], values[part]), color)

    def _paint_dashes(self, painter: QPainter, pen: QPen, times: Series, values: Series, last: int) -> None:
        """Paint backward from the point `last`, so that the dashes of a forecast rest while "now" shortens it."""
        if pen.widthF() <= 1.0:
            last = len(times) - 1  # Qt measures the dashes of a thin line in another way, and draws them quickly.
        transform = painter.deviceTransform()
        widths = (times[last + 1 :] - times[last:-1]) * transform.m11()
        heights = (values[last + 1 :] - values[last:-1]) * transform.m22()
        skipped_pixels = float(np.hypot(widths, heights).sum())
        pen.setDashOffset(skipped_pixels / pen.widthF())
        painter.strokePath(self._path_of(times[last::-1], values[last::-1]), pen)


class MomentItem(QGraphicsItem):
    """An upright line. If one of Qt's own items moved, each plot would have the window painted separately."""

    def __init__(self) -> None:
        super().__init__()
        self.bounds = QRectF()
        self.seconds = 0.0
        self.pen = QPen(Qt.PenStyle.NoPen)

    def boundingRect(self) -> QRectF:
        return self.bounds

    def paint(self, painter: QPainter, _option: QStyleOptionGraphicsItem, _widget: QWidget | None = None) -> None:
        painter.setPen(scaled_pen(self.pen, painter))
        painter.drawLine(QLineF(self.seconds, 0.0, self.seconds, self.bounds.bottom()))

    def shapes(self) -> Iterator[Shape]:
        """Yield the line if it's in view, for a picture."""
        if self.bounds.left() <= self.seconds <= self.bounds.right():
            path = QPainterPath()
            path.moveTo(self.seconds, 0.0)
            path.lineTo(self.seconds, self.bounds.bottom())
            yield path, self.pen, QBrush()


def _changed_span(old_times: Series, old_values: Series, times: Series, values: Series) -> tuple[float, float] | None:
    """Return the earliest and latest moment of two lines, from the point where they part. None: they are equal."""
    shared = min(len(old_times), len(times))
    is_other = (old_times[:shared] != times[:shared]) | (old_values[:shared] != values[:shared])
    (others,) = is_other.nonzero()
    if len(others):
        shared = int(others[0])
    elif len(old_times) == len(times):
        return None
    parting = max(0, shared - 1)
    moments: list[float] = []
    for line_times in (old_times, times):
        if len(line_times):
            moments += (float(line_times[parting]), float(line_times[-1]))
    return min(moments), max(moments)


def _unbroken_parts(times: Series, values: Series) -> Iterator[tuple[Series, Series]]:
    (breaks,) = np.isnan(values).nonzero()
    for before, stop in pairwise((-1, *breaks.tolist(), len(times))):
        if stop - before > 2:
            yield times[before + 1 : stop], values[before + 1 : stop]
