"""A typed wrapper for pyqtgraph, and the plain values that describe what it draws.

Pages and dialogs share its look. It is optimized for speed: no automatic ranges, own curves, rulers and grid,
and decimated points. pyqtgraph is imported by the first plot, unless it has been preloaded.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cache
from typing import Any

import numpy as np
from PySide6.QtCore import QLineF, QRect, QRectF, QSizeF, Qt
from PySide6.QtGui import QColor, QFont, QPainterPath, QPaintEvent, QPen
from PySide6.QtWidgets import QFrame, QGraphicsLineItem, QGraphicsPathItem, QGraphicsRectItem, QGridLayout, QWidget
lazy import pyqtgraph

from hvgui.gui.cards.panels import ground_color
from hvgui.gui.graphs.axes import Clock, Quantity, Ruler, Ticks
from hvgui.gui.graphs.colors import ColorRole, band_color, fill_color, grid_color, line_color, stack_color
from hvgui.gui.graphs.plotting.curve_item import REACH_PIXELS, CurveItem
from hvgui.gui.graphs.plotting.flat_painting import paint_flat
from hvgui.gui.graphs.plotting.label_placement import LabelPlacer
from hvgui.gui.graphs.plotting.plot_label import PlotLabel
from hvgui.gui.graphs.plotting.repainting import move_line, repaint_old_place
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line, Series
from hvgui.gui.style.painting import Color, line_pen
from hvgui.gui.style.theme import colors

_BELOW_ZERO = 0.02
"""Space below zero as a share of the top, so that a line at zero is visible."""
LINE_WIDTH = 1.6
_MAX_WIDE_POINTS = 400
"""A line with more points is one pixel wide. It would be a smear otherwise, and Qt draws thin lines far faster."""
_FEW_POINTS = 24
"""So many points are joined faster one by one than as an array."""
_MIN_BAND_PIXELS = 3.0
_WIDE_BAND_PIXELS = 48.0
_PALE_BANDS = (ColorRole.STEP, ColorRole.LIMIT, ColorRole.RESTART, ColorRole.OUTAGE)
"""Behind these, the areas below lines stay."""


@cache
def _view_type() -> Any:
    """Return a view that notes which pixels it paints. Qt's own note needs an inverse scale, which terabytes lack."""
    base: Any = pyqtgraph.GraphicsView

    class PlotView(base):  # type: ignore[misc]
        def __init__(self, parent: QWidget) -> None:
            self.exposed = QRect()
            self.is_for_picture = False
            super().__init__(parent=parent, background=None)

        def paintEvent(self, event: QPaintEvent) -> None:
            if self.is_for_picture:
                self.scene().prepareForPaint()
                paint_flat(self)
                return
            self.exposed.setLeft(event.rect().left())
            self.exposed.setRight(event.rect().right())
            super().paintEvent(event)

    return PlotView


def _path_of(times: Series, values: Series) -> QPainterPath:
    if len(times) > _FEW_POINTS:
        long_path: QPainterPath = pyqtgraph.arrayToQPath(times, values, finiteCheck=False)
        return long_path
    first, *others = zip(times.tolist(), values.tolist(), strict=True)
    path = QPainterPath()
    path.moveTo(*first)
    for point in others:
        path.lineTo(*point)
    return path


class Plot:
    """Lines, areas, a grid, two rulers, and a cursor. Add `widget` to a layout."""

    def __init__(self, lines: tuple[LineStyle, ...], parent: QWidget) -> None:
        self.widget = QWidget(parent)
        # A PlotWidget would also create four axes, buttons and a menu, which takes three times as long.
        self._view = _view_type()(self.widget)
        self._left = Ruler(self.widget, is_vertical=True)
        self._below = Ruler(self.widget, is_vertical=False)
        self._box = pyqtgraph.ViewBox(enableMenu=False)
        self._view.setCentralItem(self._box)
        self._lay_out()
        self._bands: list[_BandItems] = []
        self._grid = QGraphicsPathItem()
        self._grid.setZValue(-30)
        self._box.addItem(self._grid, ignoreBounds=True)
        self._curves: list[CurveItem] = []
        self._cursor = QGraphicsLineItem()
        self._cursor.setZValue(50)
        self._cursor.hide()
        self._box.addItem(self._cursor, ignoreBounds=True)
        self._range = (0.0, 1.0, 1.0)
        self._bounds = QRectF(0.0, 0.0, 1.0, 1.0)
        """All curves share it."""
        self._grid_ticks: Ticks = []
        self._labels_basis: object = None
        """What the bands and labels were placed for. None: they have to be placed again."""
        self._label_spans: list[tuple[float, float]] = []
        """The pixels between which a change of a line disturbs a label."""
        self._has_fills = True
        self.restyle(lines)

    def restyle(self, lines: tuple[LineStyle, ...]) -> None:
        """Replace all lines by empty ones with these styles."""
        self._styles = lines
        self._widths = [LINE_WIDTH] * len(lines)
        while len(self._curves) > len(lines):
            self._box.removeItem(self._curves.pop())
        for curve in self._curves:
            curve.set_points(*EMPTY_LINE)
        while len(self._curves) < len(lines):
            self._curves.append(CurveItem(self._bounds, self._view.exposed, _path_of))
            self._box.addItem(self._curves[-1], ignoreBounds=True)
        self.dress()

    def _lay_out(self) -> None:
        self._view.setFrameShape(QFrame.Shape.NoFrame)
        self._view.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        self._view.setMouseTracking(True)
        self._view.viewport().setMouseTracking(True)
        self._box.setMouseEnabled(x=False, y=False)
        self._box.disableAutoRange()
        self._box.setDefaultPadding(0)
        layout = QGridLayout(self.widget)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.setSpacing(0)
        layout.addWidget(self._left, 0, 0)
        layout.addWidget(self._view, 0, 1)
        layout.addWidget(self._below, 1, 1)

    def paint_for_picture(self, *, is_for_picture: bool) -> None:
        """Paint as a picture or a file needs it, or for the screen again."""
        self._view.is_for_picture = is_for_picture

    def show_time_ruler(self, *, is_shown: bool) -> None:
        """Show the horizontal ruler, or give its room to the lines."""
        self._below.setVisible(is_shown)

    @property
    def canvas(self) -> QWidget:
        """The widget that the lines are painted on."""
        viewport: QWidget = self._view.viewport()
        return viewport

    def dress(self) -> None:
        """Use the colors of the current scheme."""
        scheme = colors()
        self._view.setBackground(ground_color(self.widget))
        self._grid.setPen(cosmetic_pen(grid_color()))
        for number in range(len(self._styles)):
            self._dress_line(number)
        self._cursor.setPen(cosmetic_pen(scheme.text))
        self._labels_basis = None
        for band in self._bands:
            band.forget_colors()

    def _dress_line(self, number: int) -> None:
        style = self._styles[number]
        curve = self._curves[number]
        # Where two lines are equal, the first one shows.
        depth = number / len(self._styles)
        curve.setZValue(-10 - depth if style.stacked else -depth)
        curve.pen = None
        if not style.stacked and not style.hatched:
            curve.pen = cosmetic_pen(line_color(style.role), self._widths[number], dashed=style.dashed)
        curve.fill = None
        if style.stacked:
            curve.fill = stack_color(style.role, number, style.hue, is_forecast=style.dashed)
        elif style.filled and self._has_fills:
            curve.fill = fill_color(style.role)
        self.canvas.update()

    @property
    def columns(self) -> int:
        """The width of the lines' area in pixels."""
        return max(1, self.canvas.width())

    def show_range(self, start: float, end: float, top: float, horizontal: Ticks, vertical: Ticks) -> None:
        """Set the time span and the top of the axis, with their ticks."""
        moved = (start, end, top) != self._range
        if moved:
            # From here on, Qt doesn't track what moves. It would have the window painted once more for each plot.
            self._view.scene().update()
            for curve in self._curves:
                curve.prepareGeometryChange()
            self._bounds.setCoords(start, -_BELOW_ZERO * top, end, top)
            self._box.setRange(xRange=(start, end), yRange=(-_BELOW_ZERO * top, top), padding=0, disableAutoRange=True)
            # pyqtgraph would move the items during the next paint, and so ask for a second one.
            self._box.updateMatrix()
            self._range = (start, end, top)
            self.canvas.update()
        if moved or vertical != self._grid_ticks:
            self._grid_ticks = vertical
            self._grid.setPath(_grid_path(start, end, vertical))
        self._left.show_ticks(-_BELOW_ZERO * top, top, vertical)
        self._below.show_ticks(start, end, horizontal)

    def show_line(self, number: int, line: Line) -> None:
        """Set the decimated points of a line. NaN interrupts it."""
        width = LINE_WIDTH if len(line[0]) <= _MAX_WIDE_POINTS else 1.0
        if width != self._widths[number]:
            self._widths[number] = width
            self._dress_line(number)
        if changed_span := self._curves[number].set_points(*line):
            self._update_between(*changed_span)

    def _update_between(self, first_seconds: float, last_seconds: float) -> None:
        start, end, _ = self._range
        canvas = self.canvas
        if end <= start:
            canvas.update()
        elif first_seconds <= end and last_seconds >= start:
            pixels_per_second = canvas.width() / (end - start)
            left = round((max(first_seconds, start) - start) * pixels_per_second) - REACH_PIXELS
            right = round((min(last_seconds, end) - start) * pixels_per_second) + REACH_PIXELS
            canvas.update(left, 0, right - left + 1, canvas.height())
            if any(first <= right and left <= last for first, last in self._label_spans):
                self._labels_basis = None

    def _lines_to_avoid(self) -> list[Line]:
        return [curve.points for curve in self._curves if curve.pen is not None]

    def labels(self) -> list[PlotLabel]:
        """Return the labels of bands and limits that are shown."""
        return [items.label for items in self._bands if items.label.item.isVisible()]

    def show_bands(self, bands: tuple[ShadedBand, ...]) -> None:
        """Replace the highlighted areas. Call it after the lines and the range are set."""
        # Most frames only lengthen a line far from any label, and placing the labels is a tenth of a frame.
        basis = (bands, self._range, self._grid_ticks, self.canvas.size(), self.widget.font())
        if basis == self._labels_basis:
            return
        self._labels_basis = basis
        size = QSizeF(self.columns, max(1, self.canvas.height()))
        self._label_spans = []
        self._place_labels(bands, LabelPlacer(self._bounds, size, self._lines_to_avoid()))
        self._label_spans += [label.span for label in self.labels()]

    def _place_labels(self, bands: tuple[ShadedBand, ...], room: LabelPlacer) -> None:
        while len(self._bands) < len(bands):
            self._bands.append(_BandItems(self._box))
        if self._bounds.width() <= 0:
            bands = ()
        grid = [value for value, _ in self._grid_ticks]
        for items, band in zip(self._bands, bands, strict=False):
            items.show(band, self._bounds, room, grid, self.widget.font())
            if band.label and not items.label.item.isVisible():  # A change anywhere in the band may make room for it.
                self._label_spans.append((room.x_of(band.start_seconds), room.x_of(band.end_seconds)))
        for items in self._bands[len(bands) :]:
            items.hide()
        self._allow_fills(has_fills=not any(items.is_dominant for items in self._bands))

    def _allow_fills(self, *, has_fills: bool) -> None:
        """The area below a line would mix with a wide band of another color, and neither could be told."""
        if has_fills != self._has_fills:
            self._has_fills = has_fills
            for number in range(len(self._styles)):
                self._dress_line(number)

    def show_cursor(self, moment_seconds: float | None) -> None:
        """Show the vertical line under the pointer, or hide it for None."""
        if moment_seconds is not None:
            move_line(self._cursor, QLineF(moment_seconds, 0.0, moment_seconds, self._range[2]))
        self._cursor.setVisible(moment_seconds is not None)

    def pixel_of(self, value: float) -> float:
        """Return the pixel of a value, counted from the top of the canvas."""
        return self.canvas.height() * (1 - value / self._range[2]) / (1 + _BELOW_ZERO)


def cosmetic_pen(color: Color, width: float = 1.0, *, dashed: bool = False) -> QPen:
    """Return a pen that is so many pixels wide at any scale."""
    pen = line_pen(color, width, is_dashed=dashed)
    pen.setCosmetic(True)
    return pen


def _grid_path(start: float, end: float, vertical: Ticks) -> QPainterPath:
    path = QPainterPath()
    for value, _ in vertical:
        path.moveTo(start, value)
        path.lineTo(end, value)
    return path


class _BandItems:
    """A reusable rectangle behind the lines with its label."""

    def __init__(self, view_box: Any) -> None:
        self._rectangle = QGraphicsRectItem()
        self._rectangle.setPen(Qt.PenStyle.NoPen)
        self._rectangle.setZValue(-20)
        self._look: tuple[ColorRole, bool, bool] | None = None
        self._area = QRectF()
        view_box.addItem(self._rectangle, ignoreBounds=True)
        self._line = QGraphicsLineItem()
        self._line.setZValue(-3)
        self._line.hide()
        view_box.addItem(self._line, ignoreBounds=True)
        self.label = PlotLabel(view_box)
        self.is_dominant = False
        """Whether the band is wide, and has the strong color of a blackout or a stall."""

    def show(self, band: ShadedBand, bounds: QRectF, room: LabelPlacer, grid: Sequence[float], font: QFont) -> None:
        """Place the band in the visible span, at least a few pixels wide.

        A step's label is omitted if it doesn't fit.
        """
        least_seconds = _MIN_BAND_PIXELS * bounds.width() / room.size.width()
        seconds = max(band.end_seconds - band.start_seconds, least_seconds)
        left = max(room.x_of(band.start_seconds), 0.0)
        right = min(room.x_of(band.start_seconds + seconds), room.size.width())
        if right <= left:
            self.hide()
            return
        area = QRectF(band.start_seconds, bounds.top(), seconds, bounds.height())
        if area != self._area:
            repaint_old_place(self._rectangle)
            self._rectangle.setRect(area)
            self._area = area
        is_wide = right - left > _WIDE_BAND_PIXELS
        is_step = band.role is ColorRole.STEP
        self.is_dominant = is_wide and band.role not in _PALE_BANDS
        self._set_color(band, wide=is_wide)
        self._rectangle.setVisible(not band.is_line)
        self._line.setVisible(band.is_line)
        if band.is_line:
            move_line(self._line, QLineF(band.start_seconds, bounds.top(), band.start_seconds, bounds.bottom()))
        if not band.label:
            self.label.hide()
            return
        self.label.dress(band.label, QColor(colors().muted) if is_step else line_color(band.role), font)
        may_leave = band.needs_label or not is_step
        # At its left, the label of a step would stand in the step before.
        prefers_right = is_step and not band.is_line
        self.label.place_in_band(room, left, right, grid, may_leave=may_leave, prefers_right=prefers_right)

    def hide(self) -> None:
        """Hide the band."""
        self.is_dominant = False
        self._rectangle.hide()
        self._line.hide()
        self.label.hide()

    def forget_colors(self) -> None:
        """Update the colors at the next `show`."""
        self._look = None

    def _set_color(self, band: ShadedBand, *, wide: bool) -> None:
        if (band.role, band.strong, wide) != self._look:
            self._rectangle.setBrush(band_color(band.role, strong=band.strong, wide=wide))
            self._line.setPen(cosmetic_pen(line_color(band.role), 1.0, dashed=band.role is ColorRole.LIMIT))
            self._look = (band.role, band.strong, wide)


@dataclass(frozen=True)
class LineStyle:
    """The name and look of a line."""

    name: str
    role: ColorRole
    dashed: bool = False
    filled: bool = False
    stepped: bool = False
    """Whether the line keeps its value until the next point."""
    stacked: bool = False
    hatched: bool = False
    """This and `stacked` are areas without a line. Only a `LiveChart` draws them."""
    hue: int | None = None
    """The color of a stacked area among `HUES`, instead of that of its role."""
    is_band: bool = False
    """Whether the line stands for the band of a range in the legend."""
    is_figure_only: bool = False
    """True for an entry of the legend that has a value, but no line."""


@dataclass(frozen=True)
class ChartStyle:
    """A chart's title, quantity, clock and lines."""

    title: str
    quantity: Quantity
    lines: tuple[LineStyle, ...]
    clock: Clock = Clock.LAB
    min_top: float = 0.0
    """The minimum upper end of the axis."""


@dataclass(frozen=True)
class ShadedBand:
    """A highlighted time span with a label. Short ones are widened to stay visible."""

    start_seconds: float
    end_seconds: float
    role: ColorRole
    label: str = ""
    needs_label: bool = field(default=False, kw_only=True)
    """Whether the label of a step stands beside it if it doesn't fit, as that of other bands does."""
    strong: bool = True
    is_line: bool = False
    """Whether the band is a moment, which is drawn as a line. That of a `LIMIT` is dashed."""


@dataclass(frozen=True)
class Drawing:
    """The contents of a chart: one line for each style, highlighted areas, and the time span."""

    lines: tuple[Line, ...]
    start_seconds: float
    end_seconds: float
    bands: tuple[ShadedBand, ...] = ()
    description: str = ""
    """For screen readers. If empty, the current values are read."""
    figures: dict[int, str | None] = field(default_factory=dict)
    """Values in the legend that aren't simply the line's last value. None omits the line, "" its value."""


def value_at(line: Line, moment_seconds: float, *, stepped: bool = False) -> float | None:
    """Return a line's value at a moment, interpolated as drawn, or None outside the line."""
    times, values = line
    if not len(times) or not times[0] <= moment_seconds <= times[-1]:
        return None
    if stepped:
        return float(values[np.searchsorted(times, moment_seconds, side="right") - 1])
    return float(np.interp(moment_seconds, times, values))


def as_steps(line: Line) -> Line:
    """Return the line with additional points that draw it as steps."""
    times, values = line
    if len(times) < 2:
        return line
    return np.repeat(times, 2)[1:], np.repeat(values, 2)[:-1]
