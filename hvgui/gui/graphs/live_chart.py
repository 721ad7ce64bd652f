"""The graph of a job: the last minutes as solid lines up to "now", and the forecast as dashed ones."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from typing import Any

import numpy as np
from PySide6.QtCore import QLineF, QRectF, QSizeF, Qt
from PySide6.QtGui import QBrush, QColor, QTransform
from PySide6.QtWidgets import QGraphicsPathItem, QGraphicsSimpleTextItem, QWidget
lazy import pyqtgraph

from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.cards.panels import ground_color
from hvgui.gui.graphs.axes import AxisOrigin, AxisScale, Clock, Quantity, Ticks
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.chart_parts.readout import LineReading
from hvgui.gui.graphs.colors import ColorRole, line_color, range_color
from hvgui.gui.graphs.plotting.curve_item import LevelItem, MomentItem
from hvgui.gui.graphs.plotting.label_placement import LabelPlacer
from hvgui.gui.graphs.plotting.plot import (
    ChartStyle,
    Drawing,
    LineStyle,
    Plot,
    ShadedBand,
    as_steps,
    cosmetic_pen,
    value_at,
)
from hvgui.gui.graphs.plotting.plot_label import PlotLabel
from hvgui.gui.graphs.plotting.repainting import move_line
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, GAP_SECONDS, Line, decimate, gap_moments, with_breaks
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

MAIN_PLOT_HEIGHT = 150
"""The minimum height in pixels of the area with the lines, in a dialog's main graph."""
_NEW_LAB_SPANS_SECONDS = (30.0, 60.0, 120.0)
"""A new lab has little history, so the axis grows with it in steps instead of being mostly empty."""
_MIN_SECONDS_AFTER = 60.0
_ROOM_AHEAD = 0.06
_SAMPLE_SECONDS = 1.0
_JUMP_SHARE = 0.5
"""A rate that changes by more than this share between two distant samples is drawn as a jump."""
_JUMP_SECONDS = 0.001
_EDGE_LABELS = {
    Guess.STORAGE_SPEED: ("fast storage", "slow storage"),
    Guess.EARLIER_COPIES: ("fast copy", "slow copy"),
    Guess.TIMED_JOBS: ("fast job", "slow job"),
    Guess.TIMED_IMPORTS: ("fast import", "slow import"),
    Guess.ODX: ("with ODX", "without ODX"),
    Guess.FILE_SYSTEM: ("ReFS", "NTFS"),
    Guess.MIGRATION_SPEED: ("fast migration", "slow migration"),
    Guess.OWN_RECORD: ("like other VMs", "like its last moves"),
    Guess.LINK_SPEED: ("fast link", "slow link"),
    Guess.FILE_SIZE: ("empty file", "full file"),
}
_ROOM_ABOVE_GOAL = 1.16
_GOAL_TICK_PIXELS = 17
_LABEL_GAP = 6
_LOW_SHARE = 0.15
"""An edge that ends lower than this share of the other has no room for a label below it."""


@dataclass(frozen=True, eq=False)
class Curve:
    """One quantity. Times are seconds on the lab's clock."""

    name: str
    role: ColorRole
    measured: Line = EMPTY_LINE
    forecast: Line = EMPTY_LINE
    forecast_name: str = ""
    """Gives the dashed line its own entry in the legend."""
    filled: bool = False
    stepped: bool = False
    stacked: bool = False
    """An area on top of the stacked curves before it. See `stack_color` for its color."""
    fills_forecast: bool = False
    """Whether the forecast of a stacked curve is a lighter area, instead of a dashed line."""
    hue: int | None = None
    hatched: bool = False
    """A hatched area of this height on top of the first curve, such as a memory balloon."""
    keeps_forecast: bool = False
    """Whether the forecast stays where it has become the past, to be compared with the measurement."""
    edges: tuple[Line, ...] = ()
    """The forecast at the fast and at the slow end of a range. The area between them is drawn as a band."""
    edge_labels: tuple[str, ...] = ()
    writes_edge_labels: bool = True
    """False for a band whose edges have no foot. Only the readout names them then."""
    is_band: bool = False
    """True for a curve without lines, which only gives the band of another one its entry in the legend."""
    figure: str | None = None
    """What the legend says after its name, in place of its last value."""

    def with_range(self, start_seconds: float, time_range: TimeRange) -> Curve:
        """Return the curve with a band: its forecast, which begins at that moment, run faster and slower."""
        times, values = self.forecast
        if not len(times) or not time_range.seconds:
            return self
        during = times <= start_seconds + time_range.seconds + _SAMPLE_SECONDS
        ahead = (times[during] - start_seconds) / time_range.seconds
        edges = tuple((start_seconds + ahead * end, values[during]) for end in time_range.ends_seconds)
        return replace(self, edges=edges, edge_labels=tuple(map(tr, _EDGE_LABELS[time_range.guess])))

    def with_unread_bytes(self, start_seconds: float, time_range: TimeRange) -> Curve:
        """Return the curve of what is written with a band, from the known files to the most that they hold."""
        sizes = (time_range.size_bytes, time_range.size_bytes + time_range.unread_bytes)
        edges = tuple(
            (start_seconds + np.array([0.0, seconds]), np.array([0.0, size_bytes]))
            for seconds, size_bytes in zip(time_range.ends_seconds, sizes, strict=True)
        )
        return replace(self, edges=edges, edge_labels=tuple(map(tr, _EDGE_LABELS[Guess.FILE_SIZE])))


@dataclass(frozen=True)
class LimitLine:
    """A labeled horizontal line, such as a maximum or a threshold."""

    value: float
    label: str
    role: ColorRole = ColorRole.LIMIT
    always_in_view: bool = True
    """False for a limit that may be so high that the curves would become flat."""


class LiveChart(Chart):
    """A chart of measured curves and their forecasts, with "now" between them. The curves may change at any time."""

    def __init__(
        self,
        title: str,
        quantity: Quantity,
        parent: QWidget | None = None,
        *,
        seconds_before: float = 180.0,
        min_plot_height: int = MAIN_PLOT_HEIGHT,
        has_readings: bool = False,
    ) -> None:
        """`has_readings`: the solid lines may have gaps. Unlike with `is_measured`, the dashed ones stay whole."""
        super().__init__(ChartStyle(title, quantity, ()), parent, min_plot_height=min_plot_height)
        self.seconds_before = seconds_before
        self.seconds_after = _MIN_SECONDS_AFTER
        self.has_readings = has_readings
        self.counts_from_start = False
        """Whether the axis of a job that has begun counts from its start, instead of from now."""
        self.goal = 0.0
        """The value that the curves rise to, or 0. It's the highest tick, and the room above is left to labels."""
        self.curves: tuple[Curve, ...] = ()
        self.now_seconds = 0.0
        self._began_seconds: float | None = None
        self.limits: tuple[LimitLine, ...] = ()

    def curve(self, name: str) -> Curve:
        """Return a curve by name. Raises KeyError if there is none."""
        return {curve.name: curve for curve in self.curves}[name]

    def show_curves(
        self,
        curves: Sequence[Curve],
        now_seconds: float,
        *,
        began_seconds: float | None = None,
        limits: Sequence[LimitLine] = (),
        bands: Sequence[ShadedBand] = (),
        title: str = "",
        span: tuple[float, float] | None = None,
    ) -> None:
        """Draw the curves.

        From `began_seconds` on, when the main button was pressed, the axis is fixed and "now" moves over the forecast.
        `span` sets the axis instead, for example to that of another chart. Once "now" has left it, the axis counts
        from `began_seconds`, or else from its own start.
        """
        if self.has_readings:
            until = now_seconds if span is None or now_seconds <= span[1] else 0.0
            curves = [replace(curve, measured=with_gaps(curve.measured, until)) for curve in curves]
        self._keep_zoom_on_forecast(curves, now_seconds, began_seconds)
        self.curves = tuple(curves)
        self.now_seconds = now_seconds
        self.limits = tuple(limits)
        self._began_seconds = began_seconds
        # Only the forecast's future is drawn, so that the solid line grows over it.
        lines = [curve.measured for curve in curves]
        for curve in curves:
            if curve.keeps_forecast:
                lines.append(curve.forecast)
            else:
                lines.append(from_moment(curve.forecast, now_seconds))
        style = replace(self.style_of_chart, title=title or self.style_of_chart.title, lines=_styles(self.curves))
        if style != self.style_of_chart:
            self.restyle(style)
        self.draw(Drawing(tuple(lines), *(span or self._span(began_seconds)), tuple(bands)))

    def _keep_zoom_on_forecast(self, curves: Sequence[Curve], now_seconds: float, began_seconds: float | None) -> None:
        """A draft's forecast always begins now, so it would run out of a zoom that stayed at its time."""
        if began_seconds is not None and self._began_seconds is not None:
            self.axis.follow_forecast(self._began_seconds, began_seconds)
        elif self.axis.zoom is not None:
            end_moved_seconds = _forecast_end_seconds(curves) - _forecast_end_seconds(self.curves)
            if abs(end_moved_seconds - (now_seconds - self.now_seconds)) < _JUMP_SECONDS:
                self.axis.follow_forecast(self.now_seconds, now_seconds)

    def _span(self, began_seconds: float | None) -> tuple[float, float]:
        origin = self.now_seconds if began_seconds is None else began_seconds
        young_spans = [seconds for seconds in _NEW_LAB_SPANS_SECONDS if seconds >= origin]
        before = min((self.seconds_before, *young_spans))
        ends = (float(curve.forecast[0][-1]) for curve in self.curves if len(curve.forecast[0]))
        start = origin - before
        end = max((origin + self.seconds_after, *ends))
        length = end - start
        end = max(end, self.now_seconds + _ROOM_AHEAD * length)
        return max(start, end - 2 * length), end

    def _figures(self, drawing: Drawing) -> list[str | None]:
        """Return the legend values.

        A forecast gets its own entry if it has a name or nothing was measured yet. An unnamed curve gets none.
        """
        measured = [self._figure_of(curve.measured) if curve.figure is None else curve.figure for curve in self.curves]
        forecast: list[str | None] = []
        for curve, ahead in zip(self.curves, drawing.lines[len(self.curves) :], strict=True):
            has_entry = bool(len(ahead[0])) and bool(curve.forecast_name or (curve.name and not len(curve.measured[0])))
            forecast.append("" if has_entry else None)
        return measured + forecast

    def _past_line_names(self) -> list[str]:
        return [curve.name or self.style_of_chart.title for curve in self.curves]

    def _line_names(self) -> list[str]:
        """Away from its dashes, a forecast has to say what it is."""
        names = self._past_line_names()
        for curve in self.curves:
            if curve.name and curve.forecast_name not in ("", tr("Forecast")):
                names.append(tr("{name} ({forecast})", name=curve.name, forecast=curve.forecast_name))
            elif curve.name:
                names.append(tr("{name} (forecast)", name=curve.name))
            else:
                names.append(curve.forecast_name or tr("Forecast"))
        return names

    def _edge_lines(self) -> list[tuple[Curve, str, Line]]:
        """Return the fast and the slow end of each range, with its curve and its name."""
        edges = []
        for curve in self.curves:
            for label, line in zip(curve.edge_labels, curve.edges, strict=True):
                edges.append((curve, tr("{name} ({forecast})", name=curve.name, forecast=label), line))
        return edges

    def _lines_with_names(self, drawing: Drawing) -> list[tuple[str, Line]]:
        return super()._lines_with_names(drawing) + [(name, line) for _, name, line in self._edge_lines()]

    def _readings(self, drawing: Drawing, moment_seconds: float) -> list[LineReading]:
        readings = super()._readings(drawing, moment_seconds)
        for curve, name, line in self._edge_lines():
            if (value := value_at(line, moment_seconds)) is not None:
                text = self.style_of_chart.quantity.text_of(value)
                readings.append(LineReading(LineStyle(name, curve.role, dashed=True), 0, text, value))
        return readings

    def usual_moment(self) -> float:
        start, end = self.shown_span
        return min(max(self.now_seconds, start), end)

    def _new_plot(self) -> Plot:
        return _LivePlot(self.style_of_chart.lines, self)

    def _value_ticks(self, scale: AxisScale, height: int) -> Ticks:
        ticks = super()._value_ticks(scale, height)
        if not self.goal or self._min_top > _ROOM_ABOVE_GOAL * self.goal:
            return ticks
        highest = max(0.0, self.goal - scale.top * _GOAL_TICK_PIXELS / max(1, height))
        below = [(value, label) for value, label in ticks if value <= highest]
        return [*below, (self.goal, self.style_of_chart.quantity.text_of(self.goal))]

    def _axis_origin(self, drawing: Drawing) -> AxisOrigin | None:
        began_seconds = self._began_seconds
        if self.style_of_chart.clock is Clock.SINCE:
            return None
        is_zoomed = self.axis.zoom is not None
        has_begun = began_seconds is not None and began_seconds < self.now_seconds
        if self.counts_from_start and began_seconds is not None:
            return AxisOrigin(began_seconds, is_now=False)
        if self.now_seconds <= drawing.end_seconds and not (is_zoomed and has_begun):
            return AxisOrigin(self.now_seconds, is_now=True)
        # Distances from a present that is out of view, or below a zoom that stands still, would change each second.
        if self.has_readings:
            return super()._axis_origin(drawing)
        if is_zoomed and not has_begun:
            return None
        return AxisOrigin(drawing.start_seconds if began_seconds is None else began_seconds, is_now=False)

    def _drawn_lines(self, drawing: Drawing) -> tuple[Line, ...]:
        count = len(self.curves)
        lines = tuple(_held_until_now(line, self.now_seconds) for line in drawing.lines[:count])
        if self.style_of_chart.quantity is Quantity.RATE:
            lines = _with_shared_corners(self.curves, tuple(map(with_jumps, lines)))
        return lines + drawing.lines[count:]

    def _paint(self, plot: Plot, drawing: Drawing) -> None:
        count = len(self.curves)
        lines = self._drawn_lines(drawing)[:count]
        measured = _stacked_lines(self.curves, lines)
        forecast = _stacked_lines(self.curves, drawing.lines[count:])
        for place, curve in enumerate(self.curves):
            if curve.stacked:
                forecast[place] = _without_empty_ends(forecast[place], drawing.lines[count + place])
        tops = [limit.value for limit in self.limits if limit.always_in_view]
        tops += [float(values.max(initial=0.0)) for curve in self.curves for _, values in curve.edges]
        self._min_top = max([_ROOM_ABOVE_GOAL * self.goal, *tops])
        if isinstance(plot, _LivePlot):
            plot.set_marks(self.limits, self.now_seconds)
        super()._paint(plot, replace(drawing, lines=(*measured, *forecast)))
        if isinstance(plot, _LivePlot):
            start = drawing.start_seconds
            end = drawing.end_seconds
            edges = _edges_of_hatch(self.curves, measured, forecast)
            edges = [decimate(*line, start, end, plot.columns) for line in edges]
            if edges and self.curves[0].stepped:
                edges = [as_steps(line) for line in edges]
            plot.show_hatch(edges)
            plot.show_band(next((curve for curve in self.curves if curve.edges), None), self.axis.zoom is not None)
            plot.clear_edge_labels(drawing.bands)


def _edges_of_hatch(curves: Sequence[Curve], measured: Sequence[Line], forecast: Sequence[Line]) -> list[Line]:
    """Return the top and the bottom of the hatched area, which goes on into its forecast if it has one."""
    top = next((place for place, curve in enumerate(curves) if curve.hatched), None)
    if top is None:
        return []
    if not len(forecast[top][0]):
        return [measured[top], measured[0]]
    edges = []
    for place in (top, 0):
        (past_times, past_values), (times, values) = measured[place], forecast[place]
        edges.append((np.append(past_times, times), np.append(past_values, values)))
    return edges


def _forecast_end_seconds(curves: Sequence[Curve]) -> float:
    return max((float(curve.forecast[0][-1]) for curve in curves if len(curve.forecast[0])), default=np.nan)


def _styles(curves: tuple[Curve, ...]) -> tuple[LineStyle, ...]:
    measured = []
    forecast = []
    for curve in curves:
        measured.append(
            LineStyle(
                curve.name,
                curve.role,
                filled=curve.filled,
                stepped=curve.stepped,
                stacked=curve.stacked,
                hatched=curve.hatched,
                hue=curve.hue,
                is_band=curve.is_band,
            )
        )
        name = curve.forecast_name or _forecast_name(curve)
        style = LineStyle(name, curve.role, dashed=True, hatched=curve.hatched, stepped=curve.stepped)
        if curve.fills_forecast:
            style = replace(style, stacked=True, hue=curve.hue)
        forecast.append(style)
    return (*measured, *forecast)


def _forecast_name(curve: Curve) -> str:
    if len(curve.measured[0]):
        return tr("{name} (forecast)", name=curve.name)
    return curve.name


def from_moment(line: Line, moment_seconds: float) -> Line:
    """Return the part of a line from a moment on."""
    times, values = line
    if not len(times) or moment_seconds >= times[-1]:
        return EMPTY_LINE
    if moment_seconds <= times[0]:
        return line
    # The point before the moment is moved onto it.
    first = int(times.searchsorted(moment_seconds, side="right")) - 1
    later_times = times[first:].astype(float)
    later_values = values[first:].astype(float)
    later_times[0] = moment_seconds
    later_values[0] = np.interp(moment_seconds, times, values)
    return later_times, later_values


def until_moment(line: Line, moment_seconds: float) -> Line:
    """Return the part of a line up to a moment."""
    times, values = line
    if not len(times) or moment_seconds < times[0]:
        return EMPTY_LINE
    if moment_seconds >= times[-1]:
        return line
    earlier = times < moment_seconds
    last_value = np.interp(moment_seconds, times, values)
    return np.append(times[earlier], moment_seconds), np.append(values[earlier], last_value)


def _held_until_now(line: Line, now_seconds: float) -> Line:
    """Return a line whose last sample holds until now, so that no gap opens between samples."""
    times, values = line
    if not len(times) or not 0.0 < now_seconds - times[-1] <= _SAMPLE_SECONDS:
        return line
    return np.append(times, now_seconds), np.append(values, values[-1])


def with_gaps(line: Line, now_seconds: float) -> Line:
    """Return readings with NaN where some are missing. The last one holds until now, unless it's too old for that."""
    times, values = with_breaks(*line, gap_moments(line[0]))
    if not len(times) or now_seconds <= times[-1]:
        return times, values
    present_value = values[-1] if now_seconds - times[-1] <= GAP_SECONDS else np.nan
    return np.append(times, now_seconds), np.append(values, present_value)


def with_jumps(line: Line) -> Line:
    """Return a rate that jumps where a transfer begins or ends between two samples that are far apart.

    A fast clock leaves seconds out, and a slope across them would look like a transfer that gathers speed.
    """
    times, rates = line
    (distant,) = (times[1:] - times[:-1] > 1.5 * _SAMPLE_SECONDS).nonzero()
    if not len(distant):
        return line
    before = rates[distant]
    after = rates[distant + 1]
    is_jump = np.abs(after - before) > _JUMP_SHARE * np.maximum(before, after)
    later = distant[is_jump] + 1
    if not len(later):
        return line
    return np.insert(times, later, times[later - 1] + _JUMP_SECONDS), np.insert(rates, later, rates[later])


def _with_shared_corners(curves: Sequence[Curve], lines: Sequence[Line]) -> tuple[Line, ...]:
    """Return the lines with a point in each layer of a stack wherever the layer below has one.

    A layer that sloped across a jump of the one below would fill a wedge, even while it's empty.
    """
    aligned = list(lines)
    layers = [place for place, curve in enumerate(curves) if curve.stacked and len(lines[place][0])]
    for lower, upper in pairwise(layers):
        lower_times, _ = aligned[lower]
        times, values = aligned[upper]
        if np.array_equal(lower_times, times):
            continue
        # Both are sorted. `np.setdiff1d` would sort them again, and hold up its first frame with an import.
        corners = lower_times.clip(times[0], times[-1])
        is_missing = times.take(times.searchsorted(corners), mode="clip") != corners
        is_missing[1:] &= corners[1:] != corners[:-1]
        corners = corners[is_missing]
        places = times.searchsorted(corners)
        heights = np.interp(corners, times, values)
        aligned[upper] = (np.insert(times, places, corners), np.insert(values, places, heights))
    return tuple(aligned)


def _stacked_lines(curves: tuple[Curve, ...], lines: tuple[Line, ...]) -> list[Line]:
    """Return the lines at the height at which they are drawn."""
    piled: list[Line] = []
    below: list[Line] = []
    for curve, line in zip(curves, lines, strict=True):
        ground: Sequence[Line] = ()
        if curve.stacked:
            ground = below
        elif curve.hatched:
            ground = lines[:1]
        times, heights = line
        for lower in ground:
            if len(lower[0]):
                heights = heights + np.nan_to_num(np.interp(times, *lower))
        piled.append((times, heights))
        if curve.stacked:
            below.append(line)
    return piled


def _without_empty_ends(top: Line, layer: Line) -> Line:
    """The dashes of an empty layer would fill the gaps of those below, which would then look measured."""
    (filled,) = layer[1].nonzero()
    if not len(filled):
        return EMPTY_LINE
    shown = slice(max(0, filled[0] - 1), filled[-1] + 2)
    times, heights = top
    return times[shown], heights[shown]


class _LivePlot(Plot):
    """Adds areas, limits and the "now" line to a plot."""

    def __init__(self, lines: tuple[LineStyle, ...], parent: QWidget) -> None:
        self._now = MomentItem()
        self._next_now_seconds = 0.0
        self._hatch = QGraphicsPathItem()
        self._band = QGraphicsPathItem()
        self._edge_labels = (QGraphicsSimpleTextItem(self._band), QGraphicsSimpleTextItem(self._band))
        self._limits: Sequence[LimitLine] = ()
        self._edge_areas: list[QRectF] = []
        self._limit_items: list[tuple[LevelItem, PlotLabel]] = []
        self._limits_basis: object = None
        """What the limits were placed for. Placing them again would have their labels painted again."""
        super().__init__(lines, parent)
        for item, height in ((self._now, 30), (self._hatch, -5), (self._band, -20)):
            item.setZValue(height)
            self._box.addItem(item, ignoreBounds=True)

    def dress(self) -> None:
        super().dress()
        self._limits_basis = None
        self._now.pen = cosmetic_pen(colors().text)
        for area in (self._hatch, self._band):
            area.setPen(Qt.PenStyle.NoPen)
        for style in self._styles:
            if style.hatched:
                self._hatch.setBrush(QBrush(line_color(style.role), Qt.BrushStyle.BDiagPattern))

    def show_hatch(self, edges: Sequence[Line]) -> None:
        """Hatch the area between an upper and a lower line, or nothing without lines."""
        self._hatch.setVisible(bool(edges) and all(len(times) for times, _ in edges))
        if self._hatch.isVisible():
            self._hatch.setPath(_area_between(*edges))

    def show_band(self, curve: Curve | None, is_zoomed: bool) -> None:
        """Tint the area between the edges of a curve's forecast, or nothing."""
        self._band.setVisible(curve is not None)
        if curve is None:
            return
        self._band.setPath(_area_between(*curve.edges))
        self._band.setBrush(range_color(curve.role))
        start, end, _ = self._range
        # A label stands at the foot of its edge, and elsewhere it would mislead.
        has_labels = not is_zoomed or all(start <= _foot_seconds(edge) <= end for edge in curve.edges)
        has_labels &= curve.writes_edge_labels
        for label in self._edge_labels:
            label.setVisible(has_labels)
        if has_labels:
            self._label_edges(curve)

    def _label_edges(self, curve: Curve) -> None:
        """Write at the end of each edge what it stands for: inside the band, or outside if that is too narrow."""
        for label, text, edge in zip(self._edge_labels, curve.edge_labels, curve.edges, strict=True):
            self._style_label(label, text, QColor(colors().muted))
            _, values = edge
            is_rising = values[-1] > values[0]
            label.setPos(min(_foot_seconds(edge), self._range[1]), float(values[-1]) if is_rising else 0.0)
        fast, slow = self._edge_labels
        start, end, _ = self._range
        band_pixels = (slow.x() - fast.x()) / (end - start) * self.columns
        fast_size = fast.boundingRect().size()
        slow_size = slow.boundingRect().size()
        pixels_before = (fast.x() - start) / (end - start) * self.columns
        fast_left = float(_LABEL_GAP)
        if band_pixels < fast_size.width() + slow_size.width() + 6 * _LABEL_GAP:
            fast_left = min(-_LABEL_GAP, band_pixels - slow_size.width() - 5 * _LABEL_GAP) - fast_size.width()
        elif len(curve.forecast[0]):
            # The dashed line would strike the label through.
            line_pixels = (float(curve.forecast[0][-1]) - fast.x()) / (end - start) * self.columns
            has_room = line_pixels + fast_size.width() + slow_size.width() + 7 * _LABEL_GAP < band_pixels
            fits_before = pixels_before >= fast_size.width() + _LABEL_GAP
            is_in_the_way = line_pixels < 2 * fast_size.width() and not fits_before
            if has_room and (line_pixels < fast_size.width() / 2 or is_in_the_way):
                fast_left += max(0.0, line_pixels)
            elif line_pixels < 2 * fast_size.width():  # Beyond the line, it would be far from its edge.
                fast_left = -_LABEL_GAP - fast_size.width()
        fast_left = max(fast_left, -pixels_before)  # The axis would cut it off.
        top = -fast_size.height() - 2
        fast_top = top
        fast_end, slow_end = (float(values[-1]) for _, values in curve.edges)
        if fast_end != slow_end:  # The band is still open at the end of the axis, so each label goes beside its edge.
            fast.setY(fast_end)
            slow.setY(slow_end)
            fast_left = -fast_size.width() - 4 * _LABEL_GAP
            if fast_end > _LOW_SHARE * slow_end:
                fast_top = 2.0
        slow_left = -slow_size.width() - 4 * _LABEL_GAP
        # A narrow band beside the axis only has room for one label, after it.
        is_crowded = fast_end == slow_end and fast_left + fast_size.width() > band_pixels + slow_left
        if is_crowded:
            slow_left = _LABEL_GAP
        fast.setVisible(not is_crowded)
        fast.setTransform(QTransform.fromTranslate(fast_left, fast_top))
        slow.setTransform(QTransform.fromTranslate(slow_left, top))

    def _style_label(self, label: QGraphicsSimpleTextItem, text: str, color: QColor) -> None:
        label.setFlag(label.GraphicsItemFlag.ItemIgnoresTransformations)
        label.setBrush(color)
        label.setFont(self._left.label_font())
        label.setText(text)

    def set_marks(self, limits: Sequence[LimitLine], now_seconds: float) -> None:
        """Take the limits and the "now" of the next frame, so that its labels avoid them."""
        if limits != self._limits:
            self._labels_basis = None
        self._limits = limits
        self._next_now_seconds = now_seconds

    def show_range(self, start: float, end: float, top: float, horizontal: Ticks, vertical: Ticks) -> None:
        super().show_range(start, end, top, horizontal, vertical)
        self._move_now(self._next_now_seconds)

    def show_bands(self, bands: tuple[ShadedBand, ...]) -> None:
        super().show_bands(bands)
        self._end_now_below_labels()

    def clear_edge_labels(self, bands: tuple[ShadedBand, ...]) -> None:
        """Move the other labels away from those of a range. Call it after `show_band`."""
        areas = [self._area_of(label) for label in self._edge_labels if label.isVisible()]
        if areas != self._edge_areas:
            self._edge_areas = areas
            self._labels_basis = None
            self.show_bands(bands)

    def _area_of(self, label: QGraphicsSimpleTextItem) -> QRectF:
        """Return where a label that stands at a moment and a value is, in pixels."""
        room = LabelPlacer(self._bounds, QSizeF(self.columns, max(1, self.canvas.height())), ())
        return label.transform().mapRect(label.boundingRect()).translated(room.x_of(label.x()), room.y_of(label.y()))

    def _end_now_below_labels(self) -> None:
        """The line would strike through the label of the phase that it's in."""
        start, end, top = self._range
        height = max(1, self.canvas.height())
        now_x = self.columns * (self._now.seconds - start) / ((end - start) or 1.0)
        areas = [label.area for label in Plot.labels(self)]
        bottoms = (area.bottom() for area in areas if area.left() <= now_x <= area.right())
        bottom = max((bottom for bottom in bottoms if bottom < height / 2), default=0.0)
        bounds = QRectF(self._bounds)
        bounds.setBottom(top - self._bounds.height() * bottom / height)  # Values grow upward.
        if self._now.bounds != bounds:
            self._now.prepareGeometryChange()
            self._now.bounds = bounds
            self._update_between(self._now.seconds, self._now.seconds)

    def _lines_to_avoid(self) -> list[Line]:
        across = np.array(self._range[:2])
        return super()._lines_to_avoid() + [(across, np.full(2, limit.value)) for limit in self._limits]

    def labels(self) -> list[PlotLabel]:
        return super().labels() + [label for _, label in self._limit_items if label.item.isVisible()]

    def _place_labels(self, bands: tuple[ShadedBand, ...], room: LabelPlacer) -> None:
        """Add the limits that are within the axis. The labels of a range have fixed places, so they come first."""
        for area in self._edge_areas:
            room.take(area)
        super()._place_labels(bands, room)
        start, end, top = self._range
        visible_limits = [limit for limit in self._limits if limit.value <= top and start < end]
        basis = (visible_limits, self._range, self._left.font().key())
        if basis != self._limits_basis:
            self._limits_basis = basis
            self._show_limits(visible_limits)
        for limit, (_, label) in zip(visible_limits, self._limit_items, strict=False):
            label.place_at_level(room, limit.value, self._now.seconds)

    def _move_now(self, now_seconds: float) -> None:
        now = self._now
        if now.seconds != now_seconds:
            self._update_between(*sorted((now.seconds, now_seconds)))
            now.seconds = now_seconds

    def _show_limits(self, visible_limits: Sequence[LimitLine]) -> None:
        while len(self._limit_items) < len(visible_limits):
            line = LevelItem()
            self._box.addItem(line, ignoreBounds=True)
            self._limit_items.append((line, PlotLabel(self._box)))
        for line, label in self._limit_items[len(visible_limits) :]:
            line.hide()
            label.hide()
        start, end, _ = self._range
        for limit, (line, label) in zip(visible_limits, self._limit_items, strict=False):
            color = line_color(limit.role)
            line.setPen(cosmetic_pen(color, dashed=True))
            move_line(line, QLineF(start, limit.value, end, limit.value))
            line.show()
            label.dress(limit.label, color, self._left.label_font(), ground_color(self.widget))


def _foot_seconds(edge: Line) -> float:
    """Return where an edge ends, without the part in which it only runs along the time axis."""
    times, values = edge
    if values[-1] or not values.any():
        return float(times[-1])
    return float(times[np.flatnonzero(values)[-1] + 1])


def _area_between(first: Line, second: Line) -> Any:
    """Return the path that goes along one line and back along the other."""
    return pyqtgraph.arrayToQPath(np.append(first[0], second[0][::-1]), np.append(first[1], second[1][::-1]))


def with_mark_in_legend(curves: Sequence[Curve]) -> list[Curve]:
    """Mark the first name as assumed, for a chart whose title has given way to buttons."""
    return [replace(curve, name=marked(curve.name, place == 0)) for place, curve in enumerate(curves)]
