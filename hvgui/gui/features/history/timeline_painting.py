"""Paints the timeline: its ruler and marks, and the handles of the present and of the moment that is shown."""

from collections.abc import Iterable

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QBrush, QColor, QFont, QFontMetrics, QPainter, QPen

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.cards.card_style import box, faded
from hvgui.gui.features.history.timeline_marks import COUNT_GAP, MARK_REACH, MarkGroup, MarkLook, TimeScale, ticks
from hvgui.gui.model.terms import clock_text
from hvgui.gui.style.painting import draw_line, line_pen
from hvgui.gui.style.theme import colors

_MIN_HEIGHT = 30
_MARK_ROOM = 14
"""Height of the marks below the labels."""
_KNOB_RADIUS = 4.0
_SQUARE = ((-3.5, -3.5), (3.5, -3.5), (3.5, 3.5), (-3.5, 3.5))
_TONES_AND_CORNERS: dict[MarkLook, tuple[Tone, tuple[tuple[float, float], ...]]] = {
    MarkLook.UNDONE: (Ink.MUTED, _SQUARE),
    MarkLook.COMMAND: (Ink.ACCENT, _SQUARE),
    MarkLook.WARNING: (Rating.WARNING, ((0.0, -4.0), (4.5, 3.5), (-4.5, 3.5))),
    MarkLook.ERROR: (Rating.BAD, ((0.0, -5.0), (5.0, 0.0), (0.0, 5.0), (-5.0, 0.0))),
}


def small_font(font: QFont) -> QFont:
    """Return the font of labels and numbers."""
    smaller = QFont(font)
    smaller.setPointSizeF(font.pointSizeF() * 8 / 9)
    return smaller


def height_for(font: QFont) -> int:
    """Return the height of one line of labels and one of marks."""
    return max(_MIN_HEIGHT, QFontMetrics(small_font(font)).height() + _MARK_ROOM)


class TimelinePainter:
    """Paints the parts of the timeline at one scale."""

    def __init__(self, painter: QPainter, scale: TimeScale, font: QFont) -> None:
        painter.setFont(small_font(font))
        self._painter = painter
        self._scale = scale
        self._height = height_for(font)
        self._metrics = painter.fontMetrics()

    def paint_background(self, groups: Iterable[MarkGroup], gaps_ns: Iterable[tuple[int, int]]) -> None:
        """Paint the ruler and the marks, and hatch the times of which nothing is known."""
        painter = self._painter
        for x, label in ticks(self._scale):
            draw_line(painter, colors().border, x, 0, x, self._height)
            if x + self._metrics.horizontalAdvance(label) + 6 <= self._scale.pixels:
                painter.setPen(colors().muted)
                painter.drawText(QPointF(x + 4, self._metrics.ascent() + 1), label)
        hatching = QBrush(faded(QColor(colors().muted), 0.55), Qt.BrushStyle.BDiagPattern)
        for begin_ns, end_ns in gaps_ns:
            self._fill_span(begin_ns, end_ns, hatching)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        for group in groups:
            self._paint_mark(group)

    def paint_pointer(self, x: int) -> None:
        """Paint a dotted line under the pointer."""
        draw_line(self._painter, QPen(QColor(colors().muted), 1, Qt.PenStyle.DotLine), x, 0, x, self._height)

    def paint_handles(self, present_ns: int, past_ns: int | None) -> None:
        """Paint the present. If a moment of the past is shown, paint it too, and the range between them."""
        self._painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        self._paint_handle(present_ns, colors().text, is_filled=past_ns is None)
        if past_ns is not None:
            self._fill_span(min(past_ns, present_ns), max(past_ns, present_ns), faded(QColor(colors().warning), 0.16))
            self._paint_handle(past_ns, colors().warning, is_filled=True)

    def paint_label(self, x: int, time_ns: int) -> None:
        """Write a moment beside a pixel."""
        text = clock_text(time_ns)
        width = self._metrics.horizontalAdvance(text) + 12
        left = x + 9 if x + 9 + width <= self._scale.pixels else x - 9 - width
        area = QRectF(left, 0, width, self._metrics.height() + 2)
        box(self._painter, area, 3, colors().base, colors().accent)
        self._painter.setPen(colors().text)
        self._painter.drawText(area, Qt.AlignmentFlag.AlignCenter, text)

    def _fill_span(self, begin_ns: int, end_ns: int, brush: QBrush | QColor) -> None:
        """Fill the visible part of a span. Even a short one can be seen."""
        left = max(0.0, self._scale.x(begin_ns))
        right = min(self._scale.pixels, self._scale.x(end_ns))
        if left <= right:
            self._painter.fillRect(QRectF(left, 0, max(2.0, right - left), self._height), brush)

    def _paint_mark(self, group: MarkGroup) -> None:
        painter = self._painter
        tone, corners = _TONES_AND_CORNERS[group.look]
        color = colors().of(tone)
        painter.setPen(color)
        painter.setBrush(Qt.BrushStyle.NoBrush if group.look is MarkLook.UNDONE else color)
        center = max(MARK_REACH, group.x)  # At the beginning, half of the mark would be cut off.
        middle = self._height - _MARK_ROOM / 2 - 1
        painter.drawPolygon([QPointF(center + x, middle + y) for x, y in corners])
        if group.count > 1:
            painter.setPen(colors().text)
            baseline = middle + self._metrics.capHeight() / 2
            painter.drawText(QPointF(center + MARK_REACH + COUNT_GAP, baseline), f"{group.count:,}")

    def _paint_handle(self, time_ns: int, color: str, *, is_filled: bool) -> None:
        """Paint a vertical line with a knob at the top."""
        painter = self._painter
        x = self._scale.x(time_ns)
        if -MARK_REACH <= x <= self._scale.pixels + MARK_REACH:
            draw_line(painter, line_pen(color, 2), x, 2 * _KNOB_RADIUS, x, self._height)
            painter.setPen(line_pen(color, 1.5))
            painter.setBrush(color if is_filled else Qt.BrushStyle.NoBrush)
            painter.drawEllipse(QPointF(x, _KNOB_RADIUS + 0.5), _KNOB_RADIUS - 0.5, _KNOB_RADIUS - 0.5)
