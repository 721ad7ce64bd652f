"""The graph of the Balancing tab: the loads, their limit, the average that is judged, and the numbered stages."""

from collections.abc import Iterator

import numpy as np
from numpy.typing import NDArray
from PySide6.QtCore import QLineF, QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QPainter, QPen, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.metrics import Column
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.cards.card_style import CENTER, LEFT, RIGHT, box, faded, text_width, write
from hvgui.gui.cards.painted_chart import PictureSpot
from hvgui.gui.features.balancing.automatic.curves import LoadCurves
from hvgui.gui.features.balancing.automatic.stage_card import paint_number
from hvgui.gui.graphs.axes import ticks_around_now
from hvgui.gui.graphs.colors import ColorRole, grid_color, line_color
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.model.labels.balancing import share_text, span_text
from hvgui.gui.style.painting import draw_line, line_pen
from hvgui.gui.style.translate import tr

_ROLES = (ColorRole.MAIN, ColorRole.THIRD, ColorRole.STALL)
_GAP = 8
_LINE_PIXELS = 1.8
_MIN_LINES = 8
_NUMBER_LINES = 1.35
_LINES_PER_TICK = 6
_HEADROOM = 1.05
_NOTHING = np.empty(0)
_NO_CURVES = LoadCurves((0.0, 1.0), _NOTHING, {}, np.empty((0, 0)), (_NOTHING, _NOTHING), 0.0, np.nan, ())


class BalancingChart(PaintedGraph):
    """Paints `LoadCurves`. Each line has its name at its end."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("balancing chart", tr("Load of the nodes"), parent)
        self.curves = _NO_CURVES
        self._top_share = 1.0

    def show_curves(self, curves: LoadCurves) -> None:
        """Show other contents. Guests can ask for more than a node has."""
        self.curves = curves
        tables = (*curves.named.values(), curves.others, curves.average[1])
        self._top_share = max(1.0, *(_HEADROOM * float(np.nanmax(table, initial=0.0)) for table in tables))
        self.show_change()

    def minimumSizeHint(self) -> QSize:
        return QSize(0, _MIN_LINES * self.inks.line)

    def table(self) -> GraphTable:
        curves = self.curves
        lines = {name: (curves.seconds, shares) for name, shares in curves.named.items()}
        if curves.others.shape[1]:
            lines[tr("Highest of the others")] = (curves.seconds, np.fmax.reduce(curves.others, axis=1))
            lines[tr("Lowest of the others")] = (curves.seconds, np.fmin.reduce(curves.others, axis=1))
        if curves.named:
            lines[tr("{span} average", span=span_text(curves.average_seconds))] = curves.average
            lines[tr("Limit")] = (np.array(curves.span), np.full(2, curves.limit))
        rows = []
        for name, (seconds, shares) in lines.items():
            rows += [(name, *point) for point in zip(seconds.tolist(), shares.tolist(), strict=True)]
        return GraphTable(("line", "time_seconds", "share"), rows)

    # Where things are

    def _plot(self) -> QRectF:
        inks = self.inks
        names_width = max((text_width(inks.bold, name) for name, _, _ in self._line_ends()), default=0)
        left = text_width(inks.body, share_text(self._top_share)) + _GAP + 2
        top = _NUMBER_LINES * inks.line + 1
        return QRectF(self.rect()).adjusted(left, top, -names_width - _GAP - 2, -inks.line - 6)

    def _x(self, plot: QRectF, seconds: float) -> float:
        since, until = self.curves.span
        return plot.left() + plot.width() * (seconds - since) / (until - since)

    def _y(self, plot: QRectF, share: float) -> float:
        return plot.bottom() - plot.height() * share / self._top_share

    def _points(self, plot: QRectF, seconds: Column, shares: Column) -> list[QPointF]:
        since, until = self.curves.span
        xs = plot.left() + plot.width() * (seconds - since) / (until - since)
        ys = plot.bottom() - plot.height() * shares / self._top_share
        return list(map(QPointF, xs.tolist(), ys.tolist(), strict=False))

    def _line_ends(self) -> Iterator[tuple[str, float, QColor]]:
        """Yield the name, the last load and the color of each line, and of the band."""
        for (name, shares), role in zip(self.curves.named.items(), _ROLES, strict=False):
            yield name, float(shares[np.isfinite(shares)][-1]), line_color(role)
        others = self.curves.others
        if count := others.shape[1]:
            last = others[np.isfinite(others).any(axis=1)][-1]
            yield tr("{count} others", count=count), float(np.nanmean(last)), self.inks.muted

    def _names(self, plot: QRectF) -> Iterator[tuple[QRectF, str, float, QColor]]:
        """Names that would overlap are stacked."""
        line = self.inks.line
        ends = sorted(self._line_ends(), key=lambda end: end[1])
        top = plot.bottom() + line / 2
        for number, (name, share, color) in enumerate(ends):
            room_above = (len(ends) - 1 - number) * line
            top = max(room_above, min(top - line, self._y(plot, share) - line / 2))
            yield QRectF(plot.right() + _GAP, top, self.width() - plot.right() - _GAP, line), name, share, color

    def _numbers(self, plot: QRectF) -> Iterator[tuple[QRectF, int, float]]:
        """Yield the circle, the index and the position of each stage. An earlier circle gives way to the left."""
        size = _NUMBER_LINES * self.inks.line
        left = float(self.width())
        for index, stage in reversed(list(enumerate(self.curves.stages))):
            if stage.time_ns is not None and in_seconds(stage.time_ns) >= self.curves.span[0]:
                x = self._x(plot, in_seconds(stage.time_ns))
                left = min(left - size - 2, x - size / 2)
                yield QRectF(left, 0, size, size), index, x

    def spots(self) -> list[PictureSpot]:
        plot = self._plot()
        spots = [PictureSpot(place, f"{name}: {share_text(share)}.") for place, name, share, _ in self._names(plot)]
        for place, index, _ in self._numbers(plot):
            stage = self.curves.stages[index]
            spots.append(PictureSpot(place, f"{stage.title}: {stage.text}"))
        return spots[::-1]

    # Painting

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        inks = self.inks
        if self.curves is _NO_CURVES:
            return
        if not self.curves.named:
            write(painter, QRectF(self.rect()), tr("This load isn't known."), inks.body, inks.muted, CENTER)
            return
        plot = self._plot()
        self._paint_axes(painter, plot)
        if self.curves.limit <= self._top_share:
            self._paint_limit(painter, plot)
        for place, index, x in self._numbers(plot):
            draw_line(painter, line_pen(inks.muted), x, plot.top(), x, plot.bottom())
            paint_number(painter, inks, place, index + 1, has_happened=True)
        for place, name, _, color in self._names(plot):
            write(painter, place, name, inks.bold, color, LEFT)
        painter.setClipRect(plot.adjusted(0, -2, 4, 2))
        self._paint_band(painter, plot)
        for shares, role in reversed(list(zip(self.curves.named.values(), _ROLES, strict=False))):
            self._paint_line(painter, plot, (self.curves.seconds, shares), line_pen(line_color(role), _LINE_PIXELS))
        self._paint_average(painter, plot)
        painter.setClipping(False)

    def _paint_axes(self, painter: QPainter, plot: QRectF) -> None:
        inks = self.inks
        whole = int(self._top_share)
        for share in (0.0, whole / 2, whole):
            y = round(self._y(plot, share)) + 0.5
            draw_line(painter, line_pen(grid_color()), plot.left(), y, plot.right(), y)
            place = QRectF(0, y - inks.line / 2, plot.left() - _GAP, inks.line)
            write(painter, place, share_text(share), inks.body, inks.muted, RIGHT)
        since, now = self.curves.span
        width = _LINES_PER_TICK * inks.line
        for seconds, label in ticks_around_now(since, now, now, max(2, int(plot.width() / width))):
            place = QRectF(self._x(plot, seconds) - width / 2, plot.bottom() + 6, width, inks.line)
            write(painter, place, label, inks.body, inks.muted, CENTER)

    def _paint_limit(self, painter: QPainter, plot: QRectF) -> None:
        inks = self.inks
        amber = inks.tone(Rating.WARNING)
        y = self._y(plot, self.curves.limit)
        painter.fillRect(QRectF(plot.topLeft(), QPointF(plot.right(), y)), faded(amber, 0.09))
        draw_line(painter, line_pen(amber, 1.2, is_dashed=True), plot.left(), y, plot.right(), y)
        place = QRectF(plot.left() + _GAP, y - inks.line - 1, plot.width(), inks.line)
        label = "Windows moves VMs above {share}" if self.curves.is_by_cluster else "Limit {share}"
        write(painter, place, tr(label, share=share_text(self.curves.limit)), inks.body, amber, LEFT)

    def _paint_band(self, painter: QPainter, plot: QRectF) -> None:
        seconds = self.curves.seconds
        others = self.curves.others
        painter.setPen(line_pen(faded(self.inks.muted, 0.4)))
        painter.setBrush(faded(self.inks.muted, 0.18))
        for run in _runs(np.isfinite(others).sum(axis=1) > 0):
            highest = np.nanmax(others[run], axis=1)
            upper = self._points(plot, seconds[run], highest)
            lowest = np.nanmin(others[run], axis=1)
            lower = self._points(plot, seconds[run], lowest)
            painter.drawPolygon([*upper, *reversed(lower)])

    def _paint_line(self, painter: QPainter, plot: QRectF, line: tuple[Column, Column], pen: QPen) -> None:
        seconds, shares = line
        painter.setPen(pen)
        painter.setBrush(pen.color())
        for run in _runs(np.isfinite(shares)):
            points = self._points(plot, seconds[run], shares[run])
            if len(points) == 1:
                painter.drawEllipse(points[0], 1.5, 1.5)
            elif pen.style() is Qt.PenStyle.SolidLine:
                # Qt is slow at the joins of a wide, smooth line.
                painter.drawLines(list(map(QLineF, points, points[1:], strict=False)))
            else:
                painter.drawPolyline(points)

    def _paint_average(self, painter: QPainter, plot: QRectF) -> None:
        """Paint the line of the average load, with its name below its rise to the limit."""
        inks = self.inks
        seconds, shares = self.curves.average
        if np.isfinite(shares).sum() < 2:
            return
        color = line_color(_ROLES[0])
        self._paint_line(painter, plot, self.curves.average, line_pen(color, _LINE_PIXELS, is_dashed=True))
        noticed_ns = self.curves.stages[0].time_ns if self.curves.stages else None
        since, until = self.curves.span
        if noticed_ns is not None:
            until = max(since, in_seconds(noticed_ns))
        known = np.isfinite(shares)
        moment = float(np.clip(until - (until - since) / 3, seconds[known][0], seconds[known][-1]))
        y = self._y(plot, float(np.interp(moment, seconds[known], shares[known])))
        text = tr("{span} average", span=span_text(self.curves.average_seconds))
        place = QRectF(self._x(plot, moment), y + _GAP, text_width(inks.body, text) + _GAP, inks.line)
        place.moveRight(min(place.right(), plot.right()))
        if place.bottom() > plot.bottom():
            place.moveBottom(y - _GAP)
        box(painter, place, 3, faded(inks.card, 0.8))
        write(painter, place, text, inks.body, color, CENTER)


def _runs(is_known: NDArray[np.bool_]) -> list[slice]:
    """Return the stretches between the gaps."""
    edges = np.flatnonzero(np.diff(is_known, prepend=False, append=False)).tolist()
    return list(map(slice, edges[::2], edges[1::2], strict=False))
