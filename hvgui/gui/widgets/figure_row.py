"""The large figures at the right of an answer. They are painted, because they change with every frame of a job."""

from collections.abc import Sequence

from PySide6.QtCore import QRect, Qt
from PySide6.QtGui import QColor, QFontMetrics, QPainter, QPaintEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.brief import Figure
from hvgui.cluster.values.assumed_marker import MARK, marked, with_short_marks
from hvgui.gui.style.painting import enlarged
from hvgui.gui.style.theme import colors

_VALUE_SCALE = 1.6
_PADDING = 13
_LINE_GAP = 3
_STEADY_DIGITS = 3
"""A column doesn't shrink by fewer digits than these, so that a countdown doesn't shake its neighbors."""


def lines_of_figure(figure: Figure) -> tuple[str, str]:
    """Return the large line and the small one. Only the small one has room for the whole mark."""
    if MARK in figure.value:
        return with_short_marks(figure.value), marked(figure.label)
    return figure.value, figure.label


class FigureRow(QWidget):
    """Columns with a value above its label. Its owner decides how many of them are shown, and gives it that width."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.figures: tuple[Figure, ...] = ()
        self.column_widths: tuple[int, ...] = ()
        self.shown_count = 0
        self._is_muted = False
        self.measure_again()

    @property
    def shown(self) -> tuple[Figure, ...]:
        """The figures for which there is room."""
        return self.figures[: self.shown_count]

    @property
    def needed_height(self) -> int:
        """The height of both lines."""
        return self._value_metrics.height() + _LINE_GAP + self.fontMetrics().height()

    def show_figures(self, figures: Sequence[Figure], *, is_muted: bool) -> None:
        """Take other figures. `is_muted`: they only hold if something unknown turns out well."""
        if tuple(figures) == self.figures and is_muted == self._is_muted:
            return
        labels = (figure.label for figure in self.figures)
        earlier_widths = dict(zip(labels, self.column_widths, strict=True))
        self.figures = tuple(figures)
        self._is_muted = is_muted
        self.column_widths = tuple(self._width_of(figure, earlier_widths.get(figure.label, 0)) for figure in figures)
        self.update()

    def measure_again(self) -> None:
        """Follow a new size of text."""
        self._value_font = enlarged(self.font(), _VALUE_SCALE)
        self._value_metrics = QFontMetrics(self._value_font)
        self.column_widths = tuple(self._width_of(figure, 0) for figure in self.figures)

    def _width_of(self, figure: Figure, earlier_width: int) -> int:
        value, label = lines_of_figure(figure)
        large = self._value_metrics
        width = max(large.horizontalAdvance(value), self.fontMetrics().horizontalAdvance(label)) + 2 * _PADDING
        if 0 < earlier_width - width < _STEADY_DIGITS * large.horizontalAdvance("0"):
            return earlier_width
        return width

    def _color_of(self, figure: Figure) -> str:
        if figure.rating is not None:
            return colors().of(figure.rating)
        return colors().muted if self._is_muted else colors().text

    def paintEvent(self, _event: QPaintEvent) -> None:
        """Draw each column with a line at its left."""
        left = 0
        with QPainter(self) as painter:
            for figure, width in zip(self.shown, self.column_widths, strict=False):
                value, label = lines_of_figure(figure)
                column = QRect(left, 0, width, self.height())
                painter.fillRect(left, 0, 1, self.height(), QColor(colors().border))
                painter.setFont(self._value_font)
                painter.setPen(QColor(self._color_of(figure)))
                painter.drawText(column, Qt.AlignmentFlag.AlignHCenter | Qt.AlignmentFlag.AlignTop, value)
                painter.setFont(self.font())
                painter.setPen(QColor(colors().muted))
                painter.drawText(column, Qt.AlignmentFlag.AlignHCenter | Qt.AlignmentFlag.AlignBottom, label)
                left += width
