"""What the week and the months have in common: axes, a limit, the line for now, and reading by pointer or keyboard."""

from collections.abc import Iterable, Sequence

from PySide6.QtCore import QEvent, QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QFocusEvent, QMouseEvent, QPainter, QPen, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.gui.cards.card_style import box
from hvgui.gui.cards.painted_chart import write
from hvgui.gui.cards.panels import ground_color
from hvgui.gui.graphs.axes import Ticks
from hvgui.gui.graphs.colors import ColorRole, grid_color, line_color
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.graphs.plotting.plot import LINE_WIDTH, LineStyle
from hvgui.gui.style.painting import Color, draw_line, line_pen
from hvgui.gui.style.theme import colors

WITH_JOB = ColorRole.MAIN
WITHOUT_JOB = ColorRole.LIMIT
_LIMIT = ColorRole.SECOND
"""As in the live graphs of the same dialogs."""
_MIN_PLOT_HEIGHT = 80
_GAP = 6
_STRONG_WIDTH = 2.0
SAME_LOOK = 0.002
"""Curves that differ by a smaller share of the limit would cover each other, so only one is drawn."""


class MarginChart(PaintedGraph):
    """A use over time beside its limit. A subclass sets the attributes below, and paints its curves.

    The items are the numbers of `moments`. One key moves through `columns` of them with Up and Down.
    """

    def __init__(self, name: str, parent: QWidget) -> None:
        super().__init__(name, "", parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.setMouseTracking(True)
        self.lines: tuple[LineStyle, ...] = ()
        """The entries of the legend."""
        self.span = (0.0, 1.0)
        self.now = 0.0
        self.moments: Sequence[float] = ()
        """Where the curves can be read. These three are in the subclass's unit of time."""
        self.top = 1.0
        self.value_ticks: Ticks = []
        self.limit = 1.0
        self.limit_title = ""
        self._is_pointed_at = False

    # For subclasses

    def time_ticks(self) -> Ticks:
        """Return the labels below the plot. One that would touch an earlier one is left out."""
        raise NotImplementedError

    def paint_curves(self, painter: QPainter) -> None:
        """Paint what lies within the plot."""
        raise NotImplementedError

    def paint_labels(self, painter: QPainter) -> None:
        """Paint the words on the plot, including `limit_title`."""
        raise NotImplementedError

    @property
    def plot(self) -> QRectF:
        """The area between the axes. A line of text stays free above it."""
        metrics = self.fontMetrics()
        widths = (metrics.horizontalAdvance(label) for _, label in self.value_ticks)
        left = 2 * _GAP + max(metrics.horizontalAdvance("0000 GB"), *widths, 0)
        return QRectF(self.rect()).adjusted(left, metrics.height(), -1, -metrics.height() - _GAP)

    def x_of(self, moment: float) -> float:
        """Return where a moment is."""
        return self.points([(moment, 0.0)])[0].x()

    def y_of(self, value: float) -> float:
        """Return where a value is."""
        return self.points([(0.0, value)])[0].y()

    def points(self, values: Iterable[tuple[float, float]]) -> list[QPointF]:
        """Return where moments with their values are."""
        plot = self.plot
        first, last = self.span
        across = plot.width() / (last - first)
        up = plot.height() / self.top
        return [
            QPointF(plot.left() + across * (moment - first), plot.bottom() - up * value) for moment, value in values
        ]

    def label_place(self, text: str, left: float, bottom: float) -> QRectF:
        """Return the rectangle of a text, as near to a position as the plot allows."""
        metrics = self.fontMetrics()
        plot = self.plot
        width = min(plot.width(), metrics.horizontalAdvance(text) + 2)
        left = max(plot.left(), min(left, plot.right() - width))
        return QRectF(left, max(0.0, bottom - metrics.height()), width, metrics.height())

    def paint_label(self, painter: QPainter, place: QRectF, text: str, color: Color) -> None:
        """Write a text over whatever is behind it."""
        painter.fillRect(place.adjusted(-2, 1, 0, -1), ground_color(self))
        write(painter, place, text, color)

    def paint_limit_title(self, painter: QPainter, place: QRectF) -> None:
        """Write the limit's title in the color of its line."""
        self.paint_label(painter, place, self.limit_title, line_color(_LIMIT))

    # Its size

    @property
    def axes_height(self) -> int:
        """What the chart needs above and below its plot."""
        return 2 * self.fontMetrics().height() + _GAP

    def minimumSizeHint(self) -> QSize:
        return QSize(0, _MIN_PLOT_HEIGHT + self.axes_height)

    # Reading it

    def show_change(self) -> None:
        if self.current is not None and self.current >= len(self.moments):
            self.current = None
        super().show_change()

    def items(self) -> Sequence[int]:
        return range(len(self.moments))

    def place_of(self, item: int) -> QRectF:
        return QRectF(self.x_of(self.moments[item]) - 1, self.plot.top(), 2, self.plot.height())

    def item_at(self, place: QPointF) -> int | None:
        plot = self.plot
        first, last = self.span
        moment = first + (last - first) * (place.x() - plot.left()) / plot.width()
        return self._item_near(moment)

    def _item_near(self, moment: float) -> int | None:
        return min(self.items(), key=lambda item: abs(self.moments[item] - moment), default=None)

    def next_item(self, across: int, down: int) -> int | None:
        """The first key goes to the present."""
        if self.current is None:
            return self._item_near(self.now)
        item: int = super().next_item(across, down)
        return item

    def subject_of(self, _item: int) -> None:
        """A moment is no link."""

    def tooltip_of(self, _item: int) -> str:
        """The chart writes the values itself."""
        return ""

    def mouseMoveEvent(self, event: QMouseEvent) -> None:
        """Read the moment under the pointer."""
        self._is_pointed_at = True
        self.show_chosen(self.item_at(event.position()))

    def leaveEvent(self, event: QEvent) -> None:
        super().leaveEvent(event)
        self._is_pointed_at = False
        self.show_chosen(None)

    def focusOutEvent(self, event: QFocusEvent) -> None:
        super().focusOutEvent(event)
        self.show_chosen(None)

    # Painting

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        """Paint the chart."""
        plot = self.plot
        self._paint_axes(painter)
        limit_y = round(self.y_of(self.limit)) + 0.5
        limit_pen = line_pen(line_color(_LIMIT), 1.2, is_dashed=True)
        draw_line(painter, limit_pen, plot.left(), limit_y, plot.right(), limit_y)
        painter.fillRect(QRectF(round(self.x_of(self.now)), plot.top(), 1, plot.height()), colors().text)
        painter.setClipRect(plot.adjusted(0, -_GAP, 1, 1))
        self.paint_curves(painter)
        painter.setClipping(False)
        self.paint_labels(painter)
        is_read = self.hasFocus() or (self._is_pointed_at and not self._is_for_picture)
        if is_read and self.current is not None:
            self._paint_reading(painter, self.current)
        elif self.hasFocus():
            box(painter, QRectF(self.rect()), 4, None, self.inks.accent, 2)

    def _paint_axes(self, painter: QPainter) -> None:
        plot = self.plot
        metrics = self.fontMetrics()
        line = metrics.height()
        for value, label in self.value_ticks:
            y = self.y_of(value)
            painter.fillRect(QRectF(plot.left(), round(y), plot.width(), 1), grid_color())
            write(painter, QRectF(0, y - line / 2, plot.left() - _GAP, line), label, colors().muted, is_right=True)
        taken: list[QRectF] = []
        for moment, label in self.time_ticks():
            width = metrics.horizontalAdvance(label) + 2
            left = min(self.x_of(moment) - width / 2, self.width() - width)
            place = QRectF(left, plot.bottom() + _GAP, width, line)
            if not any(other.adjusted(-_GAP, 0, _GAP, 0).intersects(place) for other in taken):
                write(painter, place, label, colors().muted)
                taken.append(place)

    def _paint_reading(self, painter: QPainter, item: int) -> None:
        """Paint a line at a moment, and its values on the side that has more room."""
        plot = self.plot
        x = round(self.x_of(self.moments[item]))
        painter.fillRect(QRectF(x, plot.top(), 1, plot.height()), colors().accent)
        text = self.text_of(item)
        size = self.fontMetrics().size(0, text)
        card = QRectF(x + _GAP, plot.top(), size.width() + 2 * _GAP, size.height() + _GAP)
        if x > plot.center().x():
            card.moveRight(x - _GAP)
        box(painter, card, 4, ground_color(self), self.inks.border)
        painter.setPen(colors().text)
        painter.drawText(card.adjusted(_GAP, 0, 0, 0), Qt.AlignmentFlag.AlignVCenter, text)


def curve_pen(role: ColorRole, *, is_dashed: bool = False) -> QPen:
    """Return the pen of a curve. That with the job is the stronger one."""
    pen = line_pen(line_color(role), _STRONG_WIDTH if role is WITH_JOB else LINE_WIDTH, is_dashed=is_dashed)
    pen.setJoinStyle(Qt.PenJoinStyle.RoundJoin)
    return pen
