"""The legend above a chart: its title, and a sample, the name and the value of each line."""

from dataclasses import dataclass

from PySide6.QtCore import QEvent, QRectF, QSize, Qt
from PySide6.QtGui import QBrush, QFont, QFontMetricsF, QPainter, QPaintEvent, QResizeEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.gui.graphs.colors import line_color, range_color, stack_color
from hvgui.gui.graphs.plotting.plot import LineStyle
from hvgui.gui.style.painting import draw_line, line_pen, semibold
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

SAMPLE_WIDTH = 16.0
_BOX_SIDE = 10.0
_GAP = 5.0
_BETWEEN_ENTRIES = 16.0
_MARGIN = 2.0


@dataclass
class _Entry:
    style: LineStyle
    place: int
    """The entry's position among the lines."""
    figure: str | None = None
    """The entry's value as text. None leaves the entry out."""
    widest: str = ""
    """The widest value so far, for which it keeps room, so that the entries don't move with every sample."""


class Legend(QWidget):
    """Shows the latest values. It takes one row, or more if it is narrow."""

    def __init__(self, title: str, lines: tuple[LineStyle, ...], parent: QWidget) -> None:
        super().__init__(parent)
        self._has_focus = False
        self._has_title = True
        self._measure_font()
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)
        self.restyle(title, lines)

    def restyle(self, title: str, lines: tuple[LineStyle, ...]) -> None:
        """Show another title and other lines, without values."""
        self._title = title
        # A stack that goes on into a forecast has its limit as a line, and a title that needs the room.
        if sum(line.stacked for line in lines) > 1 and not any(line.stacked and line.dashed for line in lines):
            self._title = tr("{title}, stacked", title=title)
        self._entries = [_Entry(line, place) for place, line in enumerate(lines)]
        self._fit()

    def show_title(self, is_shown: bool) -> None:
        """Show or hide the title."""
        self._has_title = is_shown
        self._fit()

    @property
    def has_title(self) -> bool:
        """Whether the title is shown."""
        return self._has_title

    def show_focus(self, *, has_focus: bool) -> None:
        """Show whether the keyboard has reached the chart."""
        self._has_focus = has_focus
        self.update()

    def show_figures(self, figures: list[str | None]) -> None:
        """Set the value of each line, or None if it has none."""
        if figures == [entry.figure for entry in self._entries]:
            return
        for entry, figure in zip(self._entries, figures, strict=True):
            entry.figure = figure
            entry.widest = max(entry.widest, figure or "", key=self._bold_metrics.horizontalAdvance)
        self._fit()

    def forget_widths(self) -> None:
        """Stop keeping room for earlier values, because the chart shows another object."""
        for entry in self._entries:
            entry.widest = entry.figure or ""

    def figures(self) -> dict[str, str]:
        """Return the values by the names of their lines."""
        return {entry.style.name: entry.figure for entry in self._entries if entry.figure is not None}

    def sizeHint(self) -> QSize:
        return QSize(200, self.height())

    def changeEvent(self, event: QEvent) -> None:
        super().changeEvent(event)
        if event.type() is QEvent.Type.FontChange:
            self._measure_font()
            self._fit()

    def _measure_font(self) -> None:
        """Each frame needs these for every entry."""
        self._font = QFont(self.font())
        self._bold_font = semibold(self._font)
        self._metrics = QFontMetricsF(self._font)
        self._bold_metrics = QFontMetricsF(self._bold_font)

    def resizeEvent(self, _event: QResizeEvent) -> None:
        self._fit()

    def paintEvent(self, _event: QPaintEvent) -> None:
        """Paint the title at the left, and the entries at the right or below."""
        with QPainter(self) as painter:
            if self._has_focus:
                painter.fillRect(0, self.height() - 2, self.width(), 2, colors().accent)
            if self._has_title:
                self._write(painter, _MARGIN, 0.0, self._title, is_bold=True)
            for entry, left, top in self._places():
                self._paint_entry(painter, entry, left, top)

    def _paint_entry(self, painter: QPainter, entry: _Entry, left: float, top: float) -> None:
        paint_sample(painter, entry.style, entry.place, left, top + self._bold_metrics.height() / 2)
        name = entry.style.name
        # If the entry is wider than the legend, the name gives way, because a value without its unit would mislead.
        if (lacking := self._width_of(entry) + _MARGIN - self.width()) > 1:
            metrics = self._metrics
            name = metrics.elidedText(name, Qt.TextElideMode.ElideRight, metrics.horizontalAdvance(name) - lacking)
        painter.setPen(self.palette().windowText().color())
        end = self._write(painter, left + SAMPLE_WIDTH + _GAP, top, name)
        self._write(painter, end + _GAP, top, entry.figure or "", is_bold=True)

    def _write(self, painter: QPainter, left: float, top: float, text: str, *, is_bold: bool = False) -> float:
        """Write a text into the row that begins at `top`, and return where it ends."""
        painter.setFont(self._bold_font if is_bold else self._font)
        painter.drawText(round(left), round(top + self._bold_metrics.ascent()), text)
        return left + painter.fontMetrics().horizontalAdvance(text)

    def _width_of(self, entry: _Entry) -> float:
        width = SAMPLE_WIDTH + _GAP + self._metrics.horizontalAdvance(entry.style.name)
        if entry.widest:
            width += _GAP + self._bold_metrics.horizontalAdvance(entry.widest) + 2
        return width

    def _places(self) -> list[tuple[_Entry, float, float]]:
        """Return each entry with its left and top edge: beside the title if all fit there, or else below it."""
        metrics = self._bold_metrics
        entries = [entry for entry in self._entries if entry.figure is not None]
        entries_width = sum(self._width_of(entry) + _BETWEEN_ENTRIES for entry in entries) - _BETWEEN_ENTRIES
        title_end = _MARGIN
        if self._has_title:
            title_end += metrics.horizontalAdvance(self._title) + 2 * _BETWEEN_ENTRIES
        left = self.width() - _MARGIN - entries_width
        top = 0.0
        if title_end + entries_width > self.width():
            left = _MARGIN
            top = metrics.height() if self._has_title else 0.0
        places = []
        for entry in entries:
            width = self._width_of(entry)
            if left + width > self.width() + 1 and left > _MARGIN:
                left = _MARGIN
                top += metrics.height()
            places.append((entry, left, top))
            left += width + _BETWEEN_ENTRIES
        return places

    def _fit(self) -> None:
        last_top = max((top for _, _, top in self._places()), default=0.0)
        self.setFixedHeight(round(last_top + self._bold_metrics.height() + 2))
        self.update()


def paint_sample(painter: QPainter, style: LineStyle, place: int, left: float, middle: float) -> None:
    """Paint how a line looks. `place`: its position among the lines."""
    color = line_color(style.role)
    square = QRectF(left + SAMPLE_WIDTH - _BOX_SIDE, middle - _BOX_SIDE / 2, _BOX_SIDE, _BOX_SIDE)
    if style.is_figure_only:
        return
    if style.stacked:
        painter.fillRect(square, stack_color(style.role, place, style.hue, is_forecast=style.dashed))
    elif style.is_band:
        painter.fillRect(square, range_color(style.role))
    elif style.hatched:
        painter.fillRect(square, QBrush(color, Qt.BrushStyle.BDiagPattern))
        painter.setPen(color)
        painter.drawRect(square)
    else:
        draw_line(painter, line_pen(color, 2.0, is_dashed=style.dashed), left, middle, left + SAMPLE_WIDTH, middle)
