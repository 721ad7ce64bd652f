"""A chart: title, legend and current values above a plot, usable by mouse, keyboard and screen reader."""

from __future__ import annotations

from PySide6.QtCore import QEvent, QObject, Qt, Signal
from PySide6.QtGui import QAccessible, QKeyEvent, QMouseEvent, QShowEvent
from PySide6.QtWidgets import QHBoxLayout, QSizePolicy, QVBoxLayout, QWidget

from hvgui.gui.graphs.decimate import decimate
from hvgui.gui.graphs.drawing import ChartStyle, Drawing, Line, as_steps, value_at
from hvgui.gui.graphs.legend import Legend
from hvgui.gui.graphs.plot import Plot
from hvgui.gui.graphs.quantities import AxisScale, scale_for, time_ticks
from hvgui.gui.graphs.rulers import Ticks
from hvgui.gui.kit.soon import soon
from hvgui.gui.look.spoken_role import speak_as
from hvgui.gui.look.translate import tr

_PIXELS_A_TICK = 76
_PIXELS_A_ROW = 17
_MIN_HEIGHT = 64
_BESIDE_GAP = 14
_KEY_STEPS = 100
_SHRINK_BELOW = 0.4


def _with_room(ticks: Ticks, height: int) -> Ticks:
    """Return as many ticks as fit, always including zero."""
    while len(ticks) > 2 and height < _PIXELS_A_ROW * len(ticks):
        ticks = ticks[::2]
    return ticks


class Chart(QWidget):
    """Draws what it is given. The plot is created after the window was first painted."""

    pointed_at = Signal(object)
    """Emitted with the moment under the pointer or the keyboard cursor in seconds, or None when it leaves."""

    def __init__(
        self, style: ChartStyle, parent: QWidget | None = None, *, shows_time: bool = True, min_plot_height: int = 0
    ) -> None:
        super().__init__(parent)
        self.style_of_chart = style
        self._shows_time = shows_time
        self._min_height = max(_MIN_HEIGHT, min_plot_height + (self.fontMetrics().height() + 5 if shows_time else 0))
        self._least_top = style.least_top
        self._plot: Plot | None = None
        self._drawing: Drawing | None = None
        self._scale = scale_for(style.quantity, style.least_top)
        self._read_at: float | None = None
        self._legend = Legend(style.title, style.lines, self)
        self._layout = QVBoxLayout(self)
        self._layout.setContentsMargins(0, 0, 0, 0)
        self._layout.setSpacing(1)
        self._layout.addWidget(self._legend)
        self._room = QWidget(self)
        self._room.setMinimumHeight(self._min_height)
        self._plot_row = QHBoxLayout()
        self._plot_row.setSpacing(_BESIDE_GAP)
        self._plot_row.addWidget(self._room, 1)
        self._layout.addLayout(self._plot_row, 1)
        self._opener = soon("open chart", self, self._open)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus)
        speak_as(self, QAccessible.Role.Chart)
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

    def put_beside(self, widget: QWidget) -> None:
        """Place a widget at the right of the plot, below the legend."""
        self._plot_row.addWidget(widget)

    def pixel_of(self, value: float) -> float:
        """Return how far below the top of `canvas` a value is drawn."""
        return 0.0 if self._plot is None else self._plot.pixel_of(value)

    def restyle(self, style: ChartStyle) -> None:
        """Change the title and the lines. The chart is empty until the next `draw`."""
        self.style_of_chart, self._drawing = style, None
        self.setAccessibleName(style.title)
        self._legend.restyle(style.title, style.lines)
        if self._plot is not None:
            self._plot.restyle(style.lines)

    def legend_figures(self) -> dict[str, str]:
        """The values in the legend by line."""
        return self._legend.figures()

    def draw(self, drawing: Drawing) -> None:
        """Replace the contents. This is cheap while the chart is hidden."""
        self._drawing = drawing
        self._show_figures()
        self.setAccessibleDescription(self._in_words())
        if self._plot is not None and self.isVisible():
            self._paint(self._plot, drawing)

    def _paint(self, plot: Plot, drawing: Drawing) -> None:
        start, end = drawing.start_seconds, drawing.end_seconds
        columns = plot.columns
        greatest = self._least_top
        for number, (line, style) in enumerate(zip(drawing.lines, self.style_of_chart.lines, strict=True)):
            shown = decimate(*line, start, end, columns)
            if len(shown[1]):
                greatest = max(greatest, float(shown[1].max()))
            plot.show_line(number, as_steps(shown) if style.stepped else shown)
        scale = self._scale_holding(greatest)
        across = self._time_ticks(drawing, max(2, columns // _PIXELS_A_TICK))
        plot.show_range(start, end, scale.top, across, _with_room(scale.ticks(), plot.canvas.height()))
        plot.show_bands(drawing.bands)
        plot.show_cursor(self._read_at)

    def _time_ticks(self, drawing: Drawing, most: int) -> Ticks:
        return time_ticks(self.style_of_chart.clock, drawing.start_seconds, drawing.end_seconds, most)

    def _scale_holding(self, greatest: float) -> AxisScale:
        """Return the current scale as long as it fits, so that the axis doesn't jump."""
        if greatest > self._scale.top or greatest < _SHRINK_BELOW * self._scale.top:
            self._scale = scale_for(self.style_of_chart.quantity, greatest)
        return self._scale

    def _show_figures(self) -> None:
        drawing = self._drawing
        if drawing is None:
            return
        moment = self._read_at
        clock = "" if moment is None else self.style_of_chart.clock.words(moment)
        self._legend.show_figures(self._figures(drawing, moment), clock)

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
        value = value_at(line, at, stepped=self.style_of_chart.lines[number].stepped)
        return "–" if value is None else self.style_of_chart.quantity.words(value)

    def read_at(self, moment_seconds: float | None) -> None:
        """Show the values at a moment, or the latest ones for None."""
        self._read_at = moment_seconds
        self._show_figures()
        if self._plot is not None:
            self._plot.show_cursor(moment_seconds)
        self.setAccessibleDescription(self._in_words())

    def _point_at(self, moment_seconds: float | None) -> None:
        self.read_at(moment_seconds)
        self.pointed_at.emit(moment_seconds)

    def _in_words(self) -> str:
        """Describe the contents or the current values, with their moment if one is selected."""
        if self._read_at is None and self._drawing is not None and self._drawing.words:
            return self._drawing.words
        figures = ", ".join(f"{name} {figure}" for name, figure in self._legend.figures().items() if figure)
        if self._read_at is None:
            return figures or tr("No data yet")
        return tr("At {moment}: {figures}", moment=self.style_of_chart.clock.words(self._read_at), figures=figures)

    # Qt functions

    def showEvent(self, event: QShowEvent) -> None:
        """Create the plot in the next turn of the event loop."""
        super().showEvent(event)
        self._opener.start()

    def _new_plot(self) -> Plot:
        return Plot(self.style_of_chart.lines, self, shows_time=self._shows_time)

    def _open(self) -> None:
        if self._plot is None:
            self._plot = self._new_plot()
            self._plot.watch_pointer(self)
            self._plot_row.replaceWidget(self._room, self._plot.widget)
            self._room.deleteLater()
            self._plot.widget.setMinimumHeight(self._min_height)
            self._plot.widget.show()
            self._layout.activate()
        if self._drawing is not None and self.isVisible():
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
                self._opener.start()
        return super().eventFilter(watched, event)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Read values along the lines with Left and Right. Escape returns to the latest ones."""
        drawing, step = self._drawing, {Qt.Key.Key_Left: -1, Qt.Key.Key_Right: 1}.get(Qt.Key(event.key()))
        if drawing is not None and step is not None:
            width = drawing.end_seconds - drawing.start_seconds
            at = drawing.end_seconds if self._read_at is None else self._read_at
            at = min(max(at + step * width / _KEY_STEPS, drawing.start_seconds), drawing.end_seconds)
            self._point_at(at)
        elif event.key() == Qt.Key.Key_Escape and self._read_at is not None:
            self._point_at(None)
        else:
            super().keyPressEvent(event)
