"""A chart: title, legend and current values above a plot, usable by mouse, keyboard and screen reader."""

from __future__ import annotations

from dataclasses import dataclass, replace

import numpy as np
from PySide6.QtCore import QEvent, QObject, QPointF, QRectF, QSize, Qt, Signal
from PySide6.QtGui import (
    QAccessible,
    QBrush,
    QFont,
    QFontMetricsF,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
    QPen,
    QResizeEvent,
    QShowEvent,
)
from PySide6.QtWidgets import QSizePolicy, QSpacerItem, QWidget

from hvgui.gui.graphs.axes import AxisScale, Ticks, scale_for, time_ticks
from hvgui.gui.graphs.colors import line_color, stack_color
from hvgui.gui.graphs.plot import ChartStyle, Drawing, Line, LineStyle, Plot, as_steps, value_at
from hvgui.gui.graphs.ring_buffers import GAP_SECONDS, decimate, gap_moments, with_breaks
from hvgui.gui.model.scheduling import PreloadedCall
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, vbox

_PIXELS_A_TICK = 76
_PIXELS_A_ROW = 17
_MIN_HEIGHT = 64
_BESIDE_GAP = 14
_KEY_STEPS = 100
_SHRINK_BELOW = 0.4

_SAMPLE = 16.0
_BOX = 10.0
_GAP = 5.0
_BETWEEN = 16.0
_MARGIN = 2.0


def _with_room(ticks: Ticks, height: int) -> Ticks:
    """Return as many ticks as fit, always including zero."""
    while len(ticks) > 2 and height < _PIXELS_A_ROW * len(ticks):
        ticks = ticks[::2]
    return ticks


def _without_unknown(line: Line) -> Line:
    is_known = ~np.isnan(line[1])
    return line[0][is_known], line[1][is_known]


class Chart(QWidget):
    """Draws what it is given. The plot is created after the window was first painted."""

    pointed_at = Signal(object)
    """Emitted with the moment under the pointer or the keyboard cursor in seconds, or None when it leaves."""

    is_measured = False
    """Whether its lines come from readings, which can lack values for a while."""

    def __init__(
        self, style: ChartStyle, parent: QWidget | None = None, *, shows_time: bool = True, min_plot_height: int = 0
    ) -> None:
        super().__init__(parent)
        self.style_of_chart = style
        self._shows_time = shows_time
        self._min_height = max(_MIN_HEIGHT, min_plot_height + (self.fontMetrics().height() + 5 if shows_time else 0))
        self._min_top = style.min_top
        self._plot: Plot | None = None
        self._drawing: Drawing | None = None
        self._scale = scale_for(style.quantity, style.min_top)
        self._read_at: float | None = None
        self._legend = Legend(style.title, style.lines, self)
        self._room = QWidget(self)
        self._room.setMinimumHeight(self._min_height)
        self._plot_row = hbox((self._room, 1), spacing=_BESIDE_GAP)
        self._title_room = QSpacerItem(0, 0, QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)
        head = hbox((self._legend, 1), spacing=0)
        head.insertSpacerItem(0, self._title_room)
        self._layout = vbox(head, (self._plot_row, 1), margins=0, spacing=1)
        self.setLayout(self._layout)
        self._opener = PreloadedCall("open chart", self, self._open)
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

    def put_beside(self, widget: QWidget) -> None:
        """Place a widget at the right of the plot, below the legend."""
        self._plot_row.addWidget(widget)

    def replace_title(self, size: QSize) -> None:
        """Leave an empty corner for buttons in place of the title. An empty size shows the title again."""
        if size != self._title_room.sizeHint():
            self._title_room.changeSize(size.width(), size.height(), QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)
            self._legend.show_title(size.isEmpty())
            self._layout.invalidate()

    def pixel_of(self, value: float) -> float:
        """Return how far below the top of `canvas` a value is drawn."""
        return 0.0 if self._plot is None else self._plot.pixel_of(value)

    def restyle(self, style: ChartStyle) -> None:
        """Change the title and the lines. The chart is empty until the next `draw`."""
        if style.quantity is not self.style_of_chart.quantity:
            self._scale = scale_for(style.quantity, style.min_top)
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
        if self.is_measured:
            drawing = replace(drawing, lines=tuple(map(_without_unknown, drawing.lines)))
        self._drawing = drawing
        self._show_figures()
        self.setAccessibleDescription(self._description())
        if self._plot is not None and self.isVisible():
            self._paint(self._plot, drawing)

    def _paint(self, plot: Plot, drawing: Drawing) -> None:
        start = drawing.start_seconds
        end = drawing.end_seconds
        columns = plot.columns
        greatest = self._min_top
        for number, (line, style) in enumerate(zip(drawing.lines, self.style_of_chart.lines, strict=True)):
            shown = decimate(*line, start, end, columns)
            greatest = float(np.fmax.reduce(shown[1], initial=greatest))
            if self.is_measured:
                shown = with_breaks(*shown, gap_moments(line[0]))
            plot.show_line(number, as_steps(shown) if style.stepped else shown)
        scale = self._scale_holding(greatest)
        across = self._time_ticks(drawing, max(2, columns // _PIXELS_A_TICK))
        plot.show_range(start, end, scale.top, across, _with_room(scale.ticks(), plot.canvas.height()))
        plot.show_bands(drawing.bands)
        plot.show_cursor(self._read_at)

    def _time_ticks(self, drawing: Drawing, most: int) -> Ticks:
        most = max(2, int(most / text_scale(self)))  # Times of the clock are long.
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
        if self.is_measured and self._is_in_gap(line, moment):
            return "–"
        value = value_at(line, at, stepped=self.style_of_chart.lines[number].stepped)
        if value is None or np.isnan(value):
            return "–"
        return self.style_of_chart.quantity.words(value)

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
        self.setAccessibleDescription(self._description())

    def _point_at(self, moment_seconds: float | None) -> None:
        self.read_at(moment_seconds)
        self.pointed_at.emit(moment_seconds)

    def _description(self) -> str:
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
        if not self.isVisible():
            return
        if self._plot is None:
            self._plot = self._new_plot()
            self._plot.watch_pointer(self)
            self._plot_row.replaceWidget(self._room, self._plot.widget)
            self._room.deleteLater()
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
                self._opener.start()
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


@dataclass
class _Entry:
    style: LineStyle
    place: int
    figure: str | None = None
    widest: str = ""


class Legend(QWidget):
    """Takes one row, or more if it is narrow. Shows the latest values or those under the pointer."""

    def __init__(self, title: str, lines: tuple[LineStyle, ...], parent: QWidget) -> None:
        super().__init__(parent)
        self._moment, self._has_title = "", True
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)
        self.restyle(title, lines)

    def restyle(self, title: str, lines: tuple[LineStyle, ...]) -> None:
        """Show another title and other lines, without values."""
        self._title = title
        if sum(line.stacked for line in lines) > 1:
            self._title = tr("{title}, stacked", title=title)
        self._entries = [_Entry(line, place) for place, line in enumerate(lines)]
        self._fit()
        self.update()

    def show_title(self, is_shown: bool) -> None:
        """Show or hide the title with the moment."""
        self._has_title = is_shown
        self._fit()
        self.update()

    def show_figures(self, figures: list[str | None], moment: str = "") -> None:
        """Set the value of each line (None if there is none) and their moment (empty for now)."""
        if moment == self._moment and figures == [entry.figure for entry in self._entries]:
            return
        self._moment = moment
        metrics = QFontMetricsF(self._bold())
        for entry, figure in zip(self._entries, figures, strict=True):
            entry.figure = figure
            if figure and metrics.horizontalAdvance(figure) > metrics.horizontalAdvance(entry.widest):
                entry.widest = figure
        self._fit()
        self.update()

    def figures(self) -> dict[str, str]:
        """The values by line."""
        return {entry.style.name: entry.figure for entry in self._entries if entry.figure is not None}

    def sizeHint(self) -> QSize:
        """Return the width of a single row."""
        return QSize(200, self.height())

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Fit the entries into the new width."""
        super().resizeEvent(event)
        self._fit()

    def paintEvent(self, _event: QPaintEvent) -> None:
        """Paint the title and moment at the left, and the entries at the right or below."""
        painter = QPainter(self)
        bold = self._bold()
        row = QFontMetricsF(bold).height()
        painter.setFont(bold)
        painter.setPen(self.palette().windowText().color())
        painter.drawText(QPointF(_MARGIN, self._baseline(row)), self._title if self._has_title else "")
        if self._moment and self._has_title:
            painter.setFont(self.font())
            painter.setPen(self.palette().placeholderText().color())
            left = _MARGIN + QFontMetricsF(bold).horizontalAdvance(self._title) + _BETWEEN
            painter.drawText(QPointF(left, self._baseline(row)), self._moment)
        for entry, left, top in self._places(row):
            self._paint_entry(painter, entry, left, top, row)
        painter.end()

    def _paint_entry(self, painter: QPainter, entry: _Entry, left: float, top: float, row: float) -> None:
        plain = QFontMetricsF(self.font())
        bold = QFontMetricsF(self._bold())
        _paint_sample(painter, entry, left, top + row / 2)
        left += _SAMPLE + _GAP
        painter.setFont(self.font())
        painter.setPen(self.palette().windowText().color())
        name = entry.style.name
        # If the entry is wider than the legend, the name gives way, because a value without its unit would mislead.
        if (lacking := self._width_of(entry) - _BETWEEN + _MARGIN - self.width()) > 1:
            name = plain.elidedText(name, Qt.TextElideMode.ElideRight, plain.horizontalAdvance(name) - lacking)
        painter.drawText(QPointF(left, top + self._baseline(row)), name)
        left += plain.horizontalAdvance(name)
        if entry.figure:
            left += _GAP
            painter.setFont(self._bold())
            space = QRectF(left, top, bold.horizontalAdvance(entry.widest) + 2, row)
            painter.drawText(space, Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter, entry.figure)

    def _shown(self) -> list[_Entry]:
        return [entry for entry in self._entries if entry.figure is not None]

    def _width_of(self, entry: _Entry) -> float:
        width = _SAMPLE + _GAP + QFontMetricsF(self.font()).horizontalAdvance(entry.style.name)
        if entry.widest:
            width += _GAP + QFontMetricsF(self._bold()).horizontalAdvance(entry.widest) + 2
        return width + _BETWEEN

    def _wanted(self) -> float:
        return sum(self._width_of(entry) for entry in self._shown()) - _BETWEEN

    def _head(self) -> float:
        bold = QFontMetricsF(self._bold())
        return _MARGIN + bold.horizontalAdvance(self._title) + 2 * _BETWEEN + bold.horizontalAdvance("00:00:00")

    def _places(self, row: float) -> list[tuple[_Entry, float, float]]:
        """Return the position of each entry: beside the title or below it."""
        wanted = self._wanted()
        if (self._head() if self._has_title else _MARGIN) + wanted <= self.width():
            left, top = self.width() - _MARGIN - wanted, 0.0
        else:
            left = _MARGIN
            top = row if self._has_title else 0.0
        places = []
        for entry in self._shown():
            width = self._width_of(entry)
            if left + width - _BETWEEN > self.width() + 1 and left > _MARGIN:
                left, top = _MARGIN, top + row
            places.append((entry, left, top))
            left += width
        return places

    def _fit(self) -> None:
        row = QFontMetricsF(self._bold()).height()
        places = self._places(row)
        height = round((places[-1][2] if places else 0.0) + row + 2)
        if height != self.minimumHeight() or height != self.maximumHeight():
            self.setFixedHeight(height)

    def _bold(self) -> QFont:
        font = QFont(self.font())
        font.setWeight(QFont.Weight.DemiBold)
        return font

    def _baseline(self, row: float) -> float:
        metrics = QFontMetricsF(self._bold())
        return (row + metrics.ascent() - metrics.descent()) / 2


def _paint_sample(painter: QPainter, entry: _Entry, left: float, middle: float) -> None:
    style = entry.style
    box = QRectF(left + _SAMPLE - _BOX, middle - _BOX / 2, _BOX, _BOX)
    if style.stacked:
        painter.fillRect(box, stack_color(style.role, entry.place))
    elif style.hatched:
        painter.fillRect(box, QBrush(line_color(style.role), Qt.BrushStyle.BDiagPattern))
        painter.setPen(line_color(style.role))
        painter.drawRect(box)
    else:
        painter.setPen(
            QPen(line_color(style.role), 2.0, Qt.PenStyle.DashLine if style.dashed else Qt.PenStyle.SolidLine)
        )
        painter.drawLine(QPointF(left, middle), QPointF(left + _SAMPLE, middle))
