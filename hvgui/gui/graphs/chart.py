"""A chart: title, legend and current values above a plot, usable by mouse, keyboard and screen reader.

Every chart reads out its values, zooms, moves along its time and has its menu. An owner only passes what to draw.
"""

from dataclasses import replace
from functools import partial

import numpy as np
from PySide6.QtCore import QEvent, QMargins, QPoint, QRect, QSize, Qt, Signal
from PySide6.QtGui import (
    QAccessible,
    QContextMenuEvent,
    QFocusEvent,
    QHideEvent,
    QKeyEvent,
    QKeySequence,
    QShowEvent,
)
from PySide6.QtWidgets import QMenu, QSizePolicy, QSpacerItem, QWidget

from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.graphs.axes import (
    LEFT_WIDTH,
    AxisOrigin,
    AxisScale,
    Clock,
    Ticks,
    scale_for,
    ticks_around_now,
    ticks_since,
    time_ticks,
)
from hvgui.gui.graphs.chart_parts.gestures import ZOOM_STEP, PlotGestures, apply_key
from hvgui.gui.graphs.chart_parts.legend import Legend
from hvgui.gui.graphs.chart_parts.readout import LineReading, Readout
from hvgui.gui.graphs.chart_parts.time_axis import TimeAxis, TimeSpan, fitted, magnified
from hvgui.gui.graphs.chart_parts.zoom_note import ZoomNote
from hvgui.gui.graphs.chart_parts.zoomed_lines import ZoomedLines, cut_to
from hvgui.gui.graphs.exporting.export import copy_picture
from hvgui.gui.graphs.graph import Graph, GraphTable
from hvgui.gui.graphs.plotting.plot import ChartStyle, Drawing, Plot, as_steps, value_at
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, GAP_SECONDS, Line, decimate, gap_moments, with_breaks
from hvgui.gui.model.scheduling.deferred_call import PreloadedCall
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.announcer import is_screen_reader_on
from hvgui.gui.widgets.controls import enable_unless, hbox, vbox
lazy from hvgui.gui.graphs.exporting.graph_menu import graph_menu

_PIXELS_PER_TICK = 76
_PIXELS_PER_ROW = 17
_BESIDE_GAP = 14
_SPACING = 1
_SHRINK_BELOW = 0.4
_BY_KEYBOARD = (Qt.FocusReason.TabFocusReason, Qt.FocusReason.BacktabFocusReason)
_BY_ANOTHER_WINDOW = (Qt.FocusReason.PopupFocusReason, Qt.FocusReason.ActiveWindowFocusReason)


def _thinned_to_fit(ticks: Ticks, height: int) -> Ticks:
    """Return as many ticks as fit, always including zero."""
    while len(ticks) > 2 and height < _PIXELS_PER_ROW * len(ticks):
        ticks = ticks[::2]
    return ticks


def _without_unknown(line: Line) -> Line:
    is_known = ~np.isnan(line[1])
    return line[0][is_known], line[1][is_known]


def _is_in_gap(line: Line, moment_seconds: float) -> bool:
    """Return whether readings are missing around a moment."""
    return np.searchsorted(line[0], moment_seconds) in np.searchsorted(line[0], gap_moments(line[0]))


def share_time_axis(*charts: Chart) -> None:
    """Let charts over the same time zoom together, and be read at the same moment."""
    axis = charts[0].axis
    for chart in charts[1:]:
        chart.axis = axis
        axis.add(chart)


class Chart(Graph, QWidget):
    """A plot over time with its title and legend.

    Its owner passes the contents to `draw`. The plot, which is slow to create, comes after the window's first paint.
    """

    pointed_at = Signal(object)
    """Emitted with the moment under the pointer or the keyboard cursor in seconds, or None when it leaves."""

    is_measured = False
    """Whether the chart's lines come from readings, which can lack values for a while."""

    present_seconds: float | None = None
    """The moment that the time axis calls "now". Without one, the axis shows the clock."""

    min_plot_pixels = 64
    """The least height of the area with the lines, together with its ruler."""

    has_time_ruler = True
    """False for a chart above another one with the same time axis. Once it's shown, use `show_time_ruler`."""

    def __init__(self, style: ChartStyle, parent: QWidget | None = None, *, min_plot_height: int = 0) -> None:
        super().__init__(parent)
        self.style_of_chart = style
        self._is_assumed = False
        self._is_estimated = False
        self._min_top = style.min_top
        self._plot: Plot | None = None
        self._drawing: Drawing | None = None
        self._scale = scale_for(style.quantity, style.min_top)
        self._shown: Drawing | None = None
        """The drawing, or what a zoom shows of it and of earlier ones."""
        self._kept: ZoomedLines | None = None
        self.axis = TimeAxis()
        self.axis.add(self)
        # These are made when they are first needed, so that a dialog opens sooner.
        self._gestures: PlotGestures | None = None
        self.readout: Readout | None = None
        self.zoom_note: ZoomNote | None = None
        self._note_height = 0
        self._has_focus_by_keyboard = False
        self._beside: list[QWidget] = []
        self.legend = Legend(style.title, style.lines, self)
        self._placeholder = QWidget(self)
        self.set_min_plot_height(min_plot_height)
        self._plot_row = hbox((self._placeholder, 1), spacing=_BESIDE_GAP)
        self._title_room = QSpacerItem(0, 0, QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)
        head = hbox((self.legend, 1), spacing=0)
        head.insertSpacerItem(0, self._title_room)
        self._layout = vbox(head, (self._plot_row, 1), margins=0, spacing=_SPACING)
        self.setLayout(self._layout)
        self._plot_timer = PreloadedCall("open chart", self, self._create_plot)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus)
        set_accessible_role(self, QAccessible.Role.Chart)
        self.setAccessibleName(style.title)

    @property
    def is_open(self) -> bool:
        """Whether the plot has been created."""
        return self._plot is not None

    @property
    def drawing(self) -> Drawing | None:
        """The current contents."""
        return self._drawing

    @property
    def canvas(self) -> QWidget | None:
        """The area with the lines, or None until the plot has been created."""
        return None if self._plot is None else self._plot.canvas

    def summary(self) -> tuple[str, Drawing]:
        """Return what a small graph shows of it: the latest value of its first line, and the contents."""
        drawing = self._drawing
        if drawing is None or not drawing.lines:
            return "", Drawing((EMPTY_LINE,), 0.0, 1.0)
        return self._figures(drawing)[0] or "", drawing

    def set_min_plot_height(self, pixels: int) -> None:
        """Set how high the area with the lines has to be."""
        ruler_height = self.fontMetrics().height() + 5
        self._min_height = max(self.min_plot_pixels, pixels + ruler_height)
        self._apply_min_height()

    def _apply_min_height(self) -> None:
        area = self._placeholder if self._plot is None else self._plot.widget
        area.setMinimumHeight(max(0, self._min_height - self._note_height))

    def show_time_ruler(self, *, is_shown: bool) -> None:
        """Show the ruler of the time, or leave it to a chart below."""
        if is_shown != self.has_time_ruler and self._plot is not None:
            self._plot.show_time_ruler(is_shown=is_shown)
        self.has_time_ruler = is_shown

    def indent_plot(self, left: int, right: int) -> None:
        """Leave at least so many pixels beside the area with the lines, to align it with another graph."""
        margins = QMargins(max(0, left - round(LEFT_WIDTH * text_scale(self))), 0, right, 0)
        if margins != self._plot_row.contentsMargins():
            self._plot_row.setContentsMargins(margins)

    def put_beside(self, widget: QWidget) -> None:
        """Place a widget at the right of the plot, below the legend."""
        self._plot_row.addWidget(widget)
        self._beside.append(widget)

    def replace_title(self, size: QSize) -> None:
        """Leave an empty corner for buttons in place of the title. An empty size shows the title again."""
        if size != self._title_room.sizeHint():
            self._title_room.changeSize(size.width(), size.height(), QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)
            self.legend.show_title(size.isEmpty())
            self._layout.invalidate()

    def pixel_of(self, value: float) -> float:
        """Return how far below the top of `canvas` a value is drawn."""
        return 0.0 if self._plot is None else self._plot.pixel_of(value)

    def restyle(self, style: ChartStyle) -> None:
        """Change the title and the lines. The chart is empty until the next `draw`."""
        if style.quantity is not self.style_of_chart.quantity:
            self._scale = scale_for(style.quantity, style.min_top)
        if (style.title, style.quantity) != (self.style_of_chart.title, self.style_of_chart.quantity):
            self._kept = None
        self.style_of_chart = style
        self._drawing = self._shown = None
        self._show_title()
        if self._plot is not None:
            self._plot.restyle(style.lines)

    def mark_as_assumed(self, is_assumed: bool, *, is_estimated: bool = False) -> None:
        """Say in the title whether the lines rest on a stand-in, or else on an estimate. Call it before `draw`."""
        if (is_assumed, is_estimated) != (self._is_assumed, self._is_estimated):
            self._is_assumed = is_assumed
            self._is_estimated = is_estimated
            self._show_title()

    def _show_title(self) -> None:
        title = marked(self.style_of_chart.title, self._is_assumed)
        if self._is_estimated and not self._is_assumed:
            title = f"{title} (estimated)"
        self.setAccessibleName(title)
        self.legend.restyle(title, self.style_of_chart.lines)

    def draw(self, drawing: Drawing) -> None:
        """Replace the contents. This is cheap while the chart is hidden."""
        if self.is_measured:
            drawing = replace(drawing, lines=tuple(map(_without_unknown, drawing.lines)))
        self._drawing = drawing
        self.legend.show_figures(self._figures(drawing))
        self._show_part()
        # A screen reader would speak each frame of the chart that has the focus.
        if not (self.hasFocus() and is_screen_reader_on()):
            self._describe()

    def _show_part(self) -> None:
        """Draw all of the drawing, or the part that is zoomed into."""
        drawing = self._shown = self._drawing
        if drawing is None:
            return
        if self.axis.zoom is not None:
            if self._kept is None:
                self._kept = ZoomedLines()
            start, end = self.axis.zoom
            with_past = self._kept.extend(drawing, self._past_line_names())
            self._shown = replace(with_past, start_seconds=start, end_seconds=end)
            if self.isVisible() and (start >= drawing.end_seconds or end <= self._kept.earliest_seconds):
                self.show_all()  # The lab was rewound, or the chart shows something else now.
                return
        self._repaint()

    def _repaint(self) -> None:
        if self._plot is None or self._gestures is None or self._shown is None or not self.isVisible():
            return
        self._paint(self._plot, self._shown)
        if self.axis.pointed_seconds is not None:
            self._gestures.point_again()
            self._show_readout()

    def _paint(self, plot: Plot, drawing: Drawing) -> None:
        start = drawing.start_seconds
        end = drawing.end_seconds
        columns = plot.columns
        greatest = self._min_top
        for number, (line, style) in enumerate(zip(drawing.lines, self.style_of_chart.lines, strict=True)):
            points = decimate(*line, start, end, columns)
            if self.is_measured:
                points = with_breaks(*points, gap_moments(line[0]))
            if self.axis.zoom is not None:
                points = cut_to(points, (start, end), stepped=style.stepped)
            greatest = float(np.fmax.reduce(points[1], initial=greatest))
            plot.show_line(number, as_steps(points) if style.stepped else points)
        scale = self._scale_holding(greatest)
        across: Ticks = []
        if self.has_time_ruler:
            across = self._time_ticks(drawing, max(2, columns // _PIXELS_PER_TICK))
        plot.show_range(start, end, scale.top, across, self._value_ticks(scale, plot.canvas.height()))
        plot.show_bands(drawing.bands)

    def _value_ticks(self, scale: AxisScale, height: int) -> Ticks:
        return _thinned_to_fit(scale.ticks(), height)

    def _axis_origin(self, _drawing: Drawing) -> AxisOrigin | None:
        """Return the moment from which the axis counts, or None if it shows the clock."""
        # Distances from now would keep changing below a zoom that stands still.
        if self.present_seconds is None or self.axis.zoom is not None:
            return None
        return AxisOrigin(self.present_seconds, is_now=True)

    def _time_ticks(self, drawing: Drawing, most: int) -> Ticks:
        start = drawing.start_seconds
        end = drawing.end_seconds
        origin = self._axis_origin(drawing)
        if origin is None:
            most = max(2, int(most / text_scale(self)))  # Times of the clock are long.
            return time_ticks(self.style_of_chart.clock, start, end, most)
        if origin.is_now:
            return ticks_around_now(start, end, origin.seconds, most)
        return ticks_since(origin.seconds, start, end, most)

    def refit_scale(self) -> None:
        """Let the next drawing get the scale that suits it, even if the present one would still hold it."""
        self._scale = scale_for(self.style_of_chart.quantity, self.style_of_chart.min_top)

    def _scale_holding(self, greatest: float) -> AxisScale:
        """Return the current scale as long as it fits, so that the axis doesn't jump."""
        if greatest > self._scale.top or greatest < _SHRINK_BELOW * self._scale.top:
            self._scale = scale_for(self.style_of_chart.quantity, greatest)
        return self._scale

    # The latest values

    def _figures(self, drawing: Drawing) -> list[str | None]:
        """Return the values for the legend. None leaves a line out."""
        figures: list[str | None] = []
        for number, line in enumerate(drawing.lines):
            if number in drawing.figures:
                figures.append(drawing.figures[number])
            else:
                figures.append(self._figure_of(line))
        return figures

    def _figure_of(self, line: Line) -> str | None:
        """Return a line's last value, or None if it has no points."""
        times, values = line
        if not len(times) or self._drawing is None:
            return None
        is_outdated = self.is_measured and self._drawing.end_seconds - float(times[-1]) > GAP_SECONDS
        if is_outdated or np.isnan(values[-1]):
            return "–"
        return self.style_of_chart.quantity.text_of(float(values[-1]))

    def _describe(self) -> None:
        """Tell screen readers the values at the pointed moment, or else the contents or the latest values."""
        moment_seconds = self.axis.pointed_seconds
        if moment_seconds is not None and self._shown is not None:
            readings = self._readings(self._shown, moment_seconds)
            figures = ", ".join(f"{reading.style.name} {reading.text}" for reading in readings) or tr("No values")
            moment = self._moment_text(self._shown, moment_seconds)
            description = tr("At {moment}: {figures}", moment=moment, figures=figures)
        elif self._drawing is not None and self._drawing.description:
            description = self._drawing.description
        else:
            figures = ", ".join(f"{name} {figure}" for name, figure in self.legend.figures().items() if figure)
            description = figures or tr("No data yet")
        self.setAccessibleDescription(description)

    # Pointing

    def read_at(self, moment_seconds: float | None) -> None:
        """Show the values at a moment, here and in the charts with the same axis. None ends that."""
        if self._gestures is not None:
            self._gestures.forget_pointer()
        self.axis.point_at(moment_seconds)

    def follow_pointer(self) -> None:
        """Show the values at the moment that the axis points at."""
        self._show_readout()
        self._describe()
        self.pointed_at.emit(self.axis.pointed_seconds)

    def usual_moment(self) -> float:
        """Return where the keyboard begins to read: at the latest values."""
        return self.shown_span[1]

    def _show_readout(self, *, is_wanted: bool = True) -> None:
        if self._plot is None:
            return
        moment_seconds = self.axis.pointed_seconds if is_wanted else None
        start, end = self.shown_span
        if self._shown is None or moment_seconds is None or not start <= moment_seconds <= end:
            self._plot.show_cursor(None)
            if self.readout is not None:
                self.readout.hide()
            return
        self._plot.show_cursor(moment_seconds)
        if self.readout is None:
            self.readout = Readout(self)
        canvas = self._plot.canvas
        area = QRect(canvas.mapTo(self, QPoint()), canvas.size())
        x = area.left() + round(area.width() * (moment_seconds - start) / ((end - start) or 1.0))
        heading = self._moment_text(self._shown, moment_seconds)
        readings = self._readings(self._shown, moment_seconds)
        lines = [reading for reading in readings if not reading.style.stacked and not reading.style.hatched]
        heights = [area.top() + self.pixel_of(reading.value) for reading in lines]
        self.readout.show_readings(heading, readings)
        self.readout.place_beside(x, area, heights)

    def _moment_text(self, drawing: Drawing, moment_seconds: float) -> str:
        """Return the clock, the same moment as the axis counts it, and the band that it's in."""
        parts = []
        span_seconds = drawing.end_seconds - drawing.start_seconds
        if moment_seconds >= 0:  # A young lab's axis begins before its clock.
            parts.append(self.style_of_chart.clock.text_of(moment_seconds, span_seconds))
        if (origin := self._axis_origin(drawing)) is not None:
            parts.append(origin.text_of(moment_seconds, span_seconds))
        bands = [band for band in drawing.bands if band.start_seconds <= moment_seconds <= band.end_seconds]
        parts += [band.label for band in bands if band.label][-1:]
        return ", ".join(parts)

    def _readings(self, drawing: Drawing, moment_seconds: float) -> list[LineReading]:
        """Return the value of each line that has one at a moment."""
        readings = []
        styles = zip(self.style_of_chart.lines, self._line_names(), self._drawn_lines(drawing), strict=True)
        for place, (style, name, line) in enumerate(styles):
            value = value_at(line, moment_seconds, stepped=style.stepped)
            if value is not None:
                is_unknown = np.isnan(value) or (self.is_measured and _is_in_gap(line, moment_seconds))
                text = "–" if is_unknown else self.style_of_chart.quantity.text_of(value)
                readings.append(LineReading(replace(style, name=name), place, text, value))
        return readings

    def _drawn_lines(self, drawing: Drawing) -> tuple[Line, ...]:
        """Return the lines with the course that they have on screen, but not stacked."""
        return drawing.lines

    def _line_names(self) -> list[str]:
        """Return what a readout and a table call each line."""
        return [style.name or self.style_of_chart.title for style in self.style_of_chart.lines]

    def _past_line_names(self) -> list[str]:
        """Return the names of the first lines, up to those that are forecasts."""
        return self._line_names()

    # Zooming

    @property
    def shown_span(self) -> TimeSpan:
        """The first and the last moment in view."""
        if self._shown is None:
            return 0.0, 1.0
        return self._shown.start_seconds, self._shown.end_seconds

    def zoom_to(self, start_seconds: float, end_seconds: float) -> None:
        """Show a part of the time, as far as the chart has it. It stays in view while the clock runs on."""
        if self._drawing is None:
            return
        whole = (self._drawing.start_seconds, self._drawing.end_seconds)
        earliest_seconds = whole[0] if self._kept is None else self._kept.earliest_seconds
        self.axis.set_zoom(fitted((start_seconds, end_seconds), whole, earliest_seconds))

    def zoom_by(self, factor: float, around_seconds: float | None = None) -> None:
        """Zoom in, or out with a factor below 1: around a moment, or else the pointed one or the middle."""
        if self._drawing is None or self._drawing.end_seconds <= self._drawing.start_seconds:
            return
        start, end = self.shown_span
        if around_seconds is None:
            around_seconds = self.axis.pointed_seconds
        if around_seconds is None or not start <= around_seconds <= end:
            around_seconds = (start + end) / 2
        whole = (self._drawing.start_seconds, self._drawing.end_seconds)
        self.zoom_to(*magnified((start, end), factor, around_seconds, whole))

    def move_by(self, share: float) -> None:
        """Move a zoom along the time by a share of its width."""
        if self.axis.zoom is not None:
            start, end = self.axis.zoom
            seconds = share * (end - start)
            self.zoom_to(start + seconds, end + seconds)

    def show_all(self) -> None:
        """End the zoom, and follow the clock again."""
        self.axis.set_zoom(None)

    def follow_zoom(self) -> None:
        """Draw the part of the time that the axis has."""
        if self.axis.zoom is None:
            self._kept = None
        self._show_zoom_note()
        self._show_part()
        if self._gestures is not None:
            self._gestures.show_cursor_shape()
        for widget in self._beside:
            widget.update()  # It may use the chart's scale.

    def _show_zoom_note(self) -> None:
        """Of the charts that zoom together, the last one in view has the note."""
        visible = [user for user in self.axis.users() if isinstance(user, Chart) and user.isVisible()]
        is_wanted = self.axis.zoom is not None and visible[-1:] == [self]
        if self.zoom_note is None and is_wanted:
            self.zoom_note = ZoomNote(self.show_all, self, has_clock=self.style_of_chart.clock is Clock.LAB)
            self._layout.addWidget(self.zoom_note)
        if self.zoom_note is None:
            return
        # The lines give up their room before the note takes it, and get it back afterward. Or the window would grow.
        if is_wanted:
            self.zoom_note.ensurePolished()
            self._note_height = self.zoom_note.sizeHint().height() + _SPACING
            self._apply_min_height()
            self.zoom_note.show()
            return
        if self.zoom_note.link.hasFocus():
            self.setFocus()
        self.zoom_note.hide()
        self._note_height = 0
        self._apply_min_height()

    def _pass_on_zoom_note(self) -> None:
        if self.axis.zoom is not None:
            for user in self.axis.users():
                if isinstance(user, Chart):
                    user._show_zoom_note()

    # The menu, and what it copies

    def menu(self) -> QMenu:
        """Return the context menu. It deletes itself when it closes."""
        menu = graph_menu(self)
        menu.addSeparator()
        # The text after a tab is shown as the entry's key.
        zoom_in = partial(self.zoom_by, ZOOM_STEP, self.axis.pointed_seconds)
        zoom_out = partial(self.zoom_by, 1 / ZOOM_STEP, self.axis.pointed_seconds)
        why_no_zoom = "" if self._drawing is not None else tr("The graph has no values yet.")
        other_ways = tr("You can also drag across the graph, or hold Ctrl and turn the wheel.")
        enable_unless(menu.addAction(tr("Zoom &in") + "\t+", zoom_in), why_no_zoom, other_ways)
        why_not = "" if self.axis.zoom is not None else tr("The graph already shows all.")
        enable_unless(menu.addAction(tr("Zoom &out") + "\t-", zoom_out), why_not)
        enable_unless(menu.addAction(tr("Show &all") + "\t0", self.show_all), why_not)
        return menu

    def _named_lines(self) -> list[tuple[str, Line]]:
        """Return what is in view of each line."""
        if self._shown is None:
            return []
        stepped = {number for number, style in enumerate(self.style_of_chart.lines) if style.stepped}
        lines = enumerate(self._lines_with_names(self._shown))
        return [(name, self._cut_to_view(line, is_stepped=number in stepped)) for number, (name, line) in lines]

    def _cut_to_view(self, line: Line, *, is_stepped: bool) -> Line:
        """A line gets a point where it crosses an edge. Otherwise one through the whole view would have none."""
        times, values = line
        start, end = self.shown_span
        is_in_view = (times >= start) & (times <= end)
        times = times[is_in_view].astype(float)
        values = values[is_in_view].astype(float)
        for edge in (start, end):
            value = value_at(line, edge, stepped=is_stepped)
            if value is None or edge in times or (self.is_measured and _is_in_gap(line, edge)):
                continue
            place = times.searchsorted(edge)
            times = np.insert(times, place, edge)
            values = np.insert(values, place, value)
        return times, values

    def _lines_with_names(self, drawing: Drawing) -> list[tuple[str, Line]]:
        return list(zip(self._line_names(), drawing.lines, strict=True))

    def table(self) -> GraphTable:
        """Return a row for each point in view."""
        title = self.accessibleName()
        unit = self.style_of_chart.quantity.base_unit
        rows = []
        for name, (times, values) in self._named_lines():
            points = zip(times.tolist(), values.tolist(), strict=True)
            rows += [(title, name, moment, value, unit) for moment, value in points]
        return GraphTable(("chart", "line", "time_seconds", "value", "unit"), rows)

    def shows_title(self) -> bool:
        return self.legend.has_title

    def paint_for_picture(self, *, is_for_picture: bool) -> None:
        if self._plot is not None:
            self._plot.paint_for_picture(is_for_picture=is_for_picture)
            self._show_readout(is_wanted=not is_for_picture)
        self.legend.show_focus(has_focus=self._has_focus_by_keyboard and not is_for_picture)

    # Qt functions

    def showEvent(self, event: QShowEvent) -> None:
        """Create the plot in the next turn of the event loop."""
        super().showEvent(event)
        self._pass_on_zoom_note()
        self.repaint_soon()

    def hideEvent(self, event: QHideEvent) -> None:
        super().hideEvent(event)
        self._pass_on_zoom_note()

    def repaint_soon(self) -> None:
        """Draw the contents again in the next turn of the event loop."""
        self._plot_timer.start()

    def _new_plot(self) -> Plot:
        return Plot(self.style_of_chart.lines, self)

    def _create_plot(self) -> None:
        if not self.isVisible():
            return
        if self._plot is None:
            self._plot = self._new_plot()
            self._gestures = PlotGestures(self, self._plot.canvas)
            if not self.has_time_ruler:
                self._plot.show_time_ruler(is_shown=False)
            self._plot_row.replaceWidget(self._placeholder, self._plot.widget)
            self._placeholder.hide()
            self._placeholder.deleteLater()
            self._apply_min_height()
            self._plot.widget.show()
            self._layout.activate()
        self._repaint()

    def changeEvent(self, event: QEvent) -> None:
        """Use the colors of a new scheme."""
        super().changeEvent(event)
        if event.type() in (QEvent.Type.PaletteChange, QEvent.Type.StyleChange) and self._plot is not None:
            self._plot.dress()
            self._repaint()

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        self.menu().popup(event.globalPos())

    def focusInEvent(self, event: QFocusEvent) -> None:
        super().focusInEvent(event)
        self._describe()
        if event.reason() not in _BY_ANOTHER_WINDOW:
            self._has_focus_by_keyboard = event.reason() in _BY_KEYBOARD
        self.legend.show_focus(has_focus=self._has_focus_by_keyboard)

    def focusOutEvent(self, event: QFocusEvent) -> None:
        """The keyboard's cursor leaves with the focus, but stays for the chart's menu."""
        super().focusOutEvent(event)
        if event.reason() not in _BY_ANOTHER_WINDOW:
            self._has_focus_by_keyboard = False
        self.legend.show_focus(has_focus=False)
        if event.reason() is not Qt.FocusReason.PopupFocusReason and not self.underMouse():
            self.read_at(None)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Read, zoom and move with the keys of `apply_key`. Ctrl+C copies the picture."""
        is_escape = event.key() == Qt.Key.Key_Escape
        if is_escape and self._gestures is not None and self._gestures.cancel_drag():
            return
        if event.matches(QKeySequence.StandardKey.Copy):
            copy_picture(self)
        elif self._drawing is None or not apply_key(self, event):
            super().keyPressEvent(event)
