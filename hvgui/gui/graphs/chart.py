"""A chart: title, legend and current values above a plot, usable by mouse, keyboard and screen reader."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
from PySide6.QtCore import QEvent, QObject, QSize, Qt, Signal
from PySide6.QtGui import (
    QAccessible,
    QKeyEvent,
    QMouseEvent,
    QShowEvent,
)
from PySide6.QtWidgets import QSizePolicy, QSpacerItem, QWidget

from hvgui.cluster.values.marks import marked
from hvgui.gui.graphs.axes import AxisScale, Ticks, scale_for, ticks_around_now, time_ticks
from hvgui.gui.graphs.legend import Legend
from hvgui.gui.graphs.plot import EMPTY_LINE, ChartStyle, Drawing, Line, Plot, as_steps, value_at
from hvgui.gui.graphs.ring_buffers import GAP_SECONDS, decimate, gap_moments, with_breaks
from hvgui.gui.model.scheduling import PreloadedCall
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, vbox

_PIXELS_PER_TICK = 76
_PIXELS_PER_ROW = 17
_MIN_HEIGHT = 64
_BESIDE_GAP = 14
_KEY_STEPS = 100
_SHRINK_BELOW = 0.4


def _thinned_to_fit(ticks: Ticks, height: int) -> Ticks:
    """Return as many ticks as fit, always including zero."""
    while len(ticks) > 2 and height < _PIXELS_PER_ROW * len(ticks):
        ticks = ticks[::2]
    return ticks


def _without_unknown(line: Line) -> Line:
    is_known = ~np.isnan(line[1])
    return line[0][is_known], line[1][is_known]


class Chart(QWidget):
    """A plot over time with its title and legend.

    Its owner passes the contents to `draw`. The plot, which is slow to create, comes after the window's first paint.
    """

    pointed_at = Signal(object)
    """Emitted with the moment under the pointer or the keyboard cursor in seconds, or None when it leaves."""

    is_measured = False
    """Whether its lines come from readings, which can lack values for a while."""

    present_seconds: float | None = None
    """The moment that the time axis calls "now". Without one, the axis shows the clock."""

    has_time_ruler = True
    """False for a chart above another one with the same time axis. Set it before the chart is shown."""

    def __init__(self, style: ChartStyle, parent: QWidget | None = None, *, min_plot_height: int = 0) -> None:
        super().__init__(parent)
        self.style_of_chart = style
        self._is_assumed = False
        self._is_estimated = False
        self._min_top = style.min_top
        self._plot: Plot | None = None
        self._drawing: Drawing | None = None
        self._scale = scale_for(style.quantity, style.min_top)
        self._read_at: float | None = None
        self.legend = Legend(style.title, style.lines, self)
        self._placeholder = QWidget(self)
        self.set_min_plot_height(min_plot_height)
        self._plot_row = hbox((self._placeholder, 1), spacing=_BESIDE_GAP)
        self._title_room = QSpacerItem(0, 0, QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)
        head = hbox((self.legend, 1), spacing=0)
        head.insertSpacerItem(0, self._title_room)
        self._layout = vbox(head, (self._plot_row, 1), margins=0, spacing=1)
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
        return self._figures(drawing, None)[0] or "", drawing

    def set_min_plot_height(self, pixels: int) -> None:
        """Set how high the area with the lines has to be."""
        ruler_height = self.fontMetrics().height() + 5
        self._min_height = max(_MIN_HEIGHT, pixels + ruler_height)
        area = self._placeholder if self._plot is None else self._plot.widget
        area.setMinimumHeight(self._min_height)

    def put_beside(self, widget: QWidget) -> None:
        """Place a widget at the right of the plot, below the legend."""
        self._plot_row.addWidget(widget)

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
        self.style_of_chart, self._drawing = style, None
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
        self._show_figures()
        if self._plot is not None and self.isVisible():
            self._paint(self._plot, drawing)

    def _paint(self, plot: Plot, drawing: Drawing) -> None:
        start = drawing.start_seconds
        end = drawing.end_seconds
        columns = plot.columns
        greatest = self._min_top
        for number, (line, style) in enumerate(zip(drawing.lines, self.style_of_chart.lines, strict=True)):
            points = decimate(*line, start, end, columns)
            greatest = float(np.fmax.reduce(points[1], initial=greatest))
            if self.is_measured:
                points = with_breaks(*points, gap_moments(line[0]))
            plot.show_line(number, as_steps(points) if style.stepped else points)
        scale = self._scale_holding(greatest)
        across: Ticks = []
        if self.has_time_ruler:
            across = self._time_ticks(drawing, max(2, columns // _PIXELS_PER_TICK))
        plot.show_range(start, end, scale.top, across, _thinned_to_fit(scale.ticks(), plot.canvas.height()))
        plot.show_bands(drawing.bands)
        plot.show_cursor(self._read_at)

    def _time_ticks(self, drawing: Drawing, most: int) -> Ticks:
        if self.present_seconds is not None:
            return ticks_around_now(drawing.start_seconds, drawing.end_seconds, self.present_seconds, most)
        most = max(2, int(most / text_scale(self)))  # Times of the clock are long.
        return time_ticks(self.style_of_chart.clock, drawing.start_seconds, drawing.end_seconds, most)

    def _scale_holding(self, greatest: float) -> AxisScale:
        """Return the current scale as long as it fits, so that the axis doesn't jump."""
        if greatest > self._scale.top or greatest < _SHRINK_BELOW * self._scale.top:
            self._scale = scale_for(self.style_of_chart.quantity, greatest)
        return self._scale

    def _show_figures(self) -> None:
        moment = self._read_at
        clock = "" if moment is None else self.style_of_chart.clock.text_of(moment)
        if self._drawing is not None:
            self.legend.show_figures(self._figures(self._drawing, moment), clock)
        self.setAccessibleDescription(self._description(clock))

    def _figures(self, drawing: Drawing, moment: float | None) -> list[str | None]:
        figures: list[str | None] = []
        for number, line in enumerate(drawing.lines):
            if moment is None and number in drawing.figures:
                figures.append(drawing.figures[number])
            else:
                figures.append(self._figure_of(number, line, moment))
        return figures

    def _figure_of(self, number: int, line: Line, moment: float | None) -> str | None:
        """Return a line's value at a moment, or its last value. None if the line has no points."""
        if not len(line[0]):
            return None
        at = float(line[0][-1]) if moment is None else moment
        if self.is_measured and self._is_in_gap(line, moment):
            return "–"
        value = value_at(line, at, stepped=self.style_of_chart.lines[number].stepped)
        if value is None or np.isnan(value):
            return "–"
        return self.style_of_chart.quantity.text_of(value)

    def _is_in_gap(self, line: Line, moment: float | None) -> bool:
        """Return whether a line has no value at a moment, or none that is recent."""
        if moment is None:
            return self._drawing is not None and self._drawing.end_seconds - float(line[0][-1]) > GAP_SECONDS
        return np.searchsorted(line[0], moment) in np.searchsorted(line[0], gap_moments(line[0]))

    def read_at(self, moment_seconds: float | None) -> None:
        """Show the values at a moment, or the latest ones for None."""
        self._read_at = moment_seconds
        self._show_figures()
        if self._plot is not None:
            self._plot.show_cursor(moment_seconds)

    def _point_at(self, moment_seconds: float | None) -> None:
        self.read_at(moment_seconds)
        self.pointed_at.emit(moment_seconds)

    def _description(self, clock: str) -> str:
        """Describe the contents or the current values. `clock`: the moment under the cursor, if there is one."""
        figures = ", ".join(f"{name} {figure}" for name, figure in self.legend.figures().items() if figure)
        if clock:
            return tr("At {moment}: {figures}", moment=clock, figures=figures)
        if self._drawing is not None and self._drawing.description:
            return self._drawing.description
        return figures or tr("No data yet")

    # Qt functions

    def showEvent(self, event: QShowEvent) -> None:
        """Create the plot in the next turn of the event loop."""
        super().showEvent(event)
        self._plot_timer.start()

    def _new_plot(self) -> Plot:
        return Plot(self.style_of_chart.lines, self)

    def _create_plot(self) -> None:
        if not self.isVisible():
            return
        if self._plot is None:
            self._plot = self._new_plot()
            self._plot.watch_pointer(self)
            if not self.has_time_ruler:
                self._plot.hide_time_ruler()
            self._plot_row.replaceWidget(self._placeholder, self._plot.widget)
            self._placeholder.hide()
            self._placeholder.deleteLater()
            self._plot.widget.setMinimumHeight(self._min_height)
            self._plot.widget.show()
            self._layout.activate()
        if self._drawing is not None:
            self._paint(self._plot, self._drawing)

    def changeEvent(self, event: QEvent) -> None:
        """Use the colors of a new scheme."""
        super().changeEvent(event)
        if event.type() in (QEvent.Type.PaletteChange, QEvent.Type.StyleChange) and self._plot is not None:
            self._plot.dress()
            if self._drawing is not None:
                self._paint(self._plot, self._drawing)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Follow the pointer over the plot."""
        if self._plot is not None:
            if isinstance(event, QMouseEvent) and event.type() is QEvent.Type.MouseMove:
                self._point_at(self._plot.moment_at(event.position().x()))
            elif event.type() is QEvent.Type.Leave and self._read_at is not None:
                self._point_at(None)
            elif event.type() is QEvent.Type.Resize and self._drawing is not None:
                self._plot_timer.start()
        return super().eventFilter(watched, event)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Read values along the lines with Left and Right. Escape returns to the latest ones."""
        drawing = self._drawing
        step = {Qt.Key.Key_Left: -1, Qt.Key.Key_Right: 1}.get(Qt.Key(event.key()))
        if drawing is not None and step is not None:
            width = drawing.end_seconds - drawing.start_seconds
            at = drawing.end_seconds if self._read_at is None else self._read_at
            at = min(max(at + step * width / _KEY_STEPS, drawing.start_seconds), drawing.end_seconds)
            self._point_at(at)
        elif event.key() == Qt.Key.Key_Escape and self._read_at is not None:
            self._point_at(None)
        else:
            super().keyPressEvent(event)
