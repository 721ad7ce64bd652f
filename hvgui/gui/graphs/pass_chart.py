"""Shows the memory of each live migration pass as bars on a logarithmic scale, from gigabytes to the rest that is sent
while the VM is paused."""

from __future__ import annotations

import math
from dataclasses import dataclass

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QAccessible, QColor, QFont, QFontMetricsF, QPainter, QPaintEvent, QPen
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.units import GIB, MIB, format_bytes, format_seconds
from hvgui.gui.graphs.colours import ColourRole, line_colour
from hvgui.gui.graphs.courses import MigrationCourse
from hvgui.gui.look.spoken_role import speak_as
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr

_LEFT, _TOP, _BELOW, _RIGHT = 58, 20, 32, 6
_BAR_SHARE, _MOST_BAR = 0.62, 76.0
_ROOM_BELOW, _MIN_RATIO = 2.5, 12.0
"""The scale starts this far below the smallest bar, and spans enough to include a grid line."""
_LINES = tuple(float(count * unit) for unit in (1024, MIB, GIB, 1024 * GIB) for count in (1, 10, 100))
"""Round sizes, each about ten times the previous one."""
_CENTER = int(Qt.AlignmentFlag.AlignCenter | Qt.TextFlag.TextSingleLine)
_BESIDE = int(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)


@dataclass(frozen=True)
class PassBar:
    """One pass, or the pause at the end of the migration."""

    title: str
    to_send_bytes: float
    seconds: float
    sent: float = 0.0
    """The share that has been sent, 0..1. The rest is a forecast."""
    is_pause: bool = False
    threshold_bytes: float = 0.0
    """The threshold that decided whether this is a pass or the pause. 0 if unknown."""


def bars_of(course: MigrationCourse | None, *, is_forecast: bool = False) -> tuple[PassBar, ...]:
    """Return the passes of a finished, running or forecast live migration."""
    if course is None:
        return ()
    bars, threshold = [], course.passes[0].threshold_bytes if course.passes else 0.0
    for one in course.passes:
        title, took = tr("Pass {number}", number=one.number), one.end_seconds - one.start_seconds
        sent = 0.0 if is_forecast else one.done
        bars.append(PassBar(title, max(one.memory_bytes, 1.0), took, sent, threshold_bytes=threshold))
        threshold = one.threshold_bytes
    if course.blackout is not None and course.passes:
        rest, sent = max(course.passes[-1].rest_bytes or 0.0, 1.0), 0.0 if is_forecast else 1.0
        bars.append(PassBar(tr("Paused"), rest, course.blackout_seconds, sent, True, threshold))
    return tuple(bars)


def with_forecast(bars: tuple[PassBar, ...], forecast: tuple[PassBar, ...]) -> tuple[PassBar, ...]:
    """Return the passes so far, followed by the forecast ones."""
    return bars if bars and bars[-1].is_pause else (*bars, *forecast[len(bars) :])


class PassChart(QWidget):
    """Filled bars have been sent, pale ones are forecast. Below the threshold, the VM is paused to send the rest."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("passes")
        speak_as(self, QAccessible.Role.Chart)
        self.setAccessibleName(tr("Memory to copy in each pass"))
        self.bars: tuple[PassBar, ...] = ()
        self.setMinimumSize(240, 104)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)

    def sizeHint(self) -> QSize:
        return QSize(480, 250)

    def show_passes(self, bars: tuple[PassBar, ...]) -> None:
        """Set the bars."""
        if bars != self.bars:
            self.bars = bars
            words = (f"{bar.title}: {format_bytes(bar.to_send_bytes)}, {format_seconds(bar.seconds)}" for bar in bars)
            self.setAccessibleDescription("; ".join(words))
            self.update()

    def paintEvent(self, event: QPaintEvent) -> None:
        painter = QPainter(self)
        if not self.bars:
            painter.setPen(QColor(colours().muted))
            painter.drawText(self.rect(), _CENTER, tr("No passes to show"))
            painter.end()
            return
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        area = QRectF(self.rect()).adjusted(_LEFT, _TOP, -_RIGHT, -_BELOW)
        scale = self._scale(area)
        self._paint_ground(painter, area, scale)
        slot = area.width() / len(self.bars)
        for place, bar in enumerate(self.bars):
            self._paint_bar(painter, QRectF(area.left() + place * slot, area.top(), slot, area.height()), bar, scale)
        painter.end()

    def _scale(self, area: QRectF) -> _Decades:
        sizes = [bar.to_send_bytes for bar in self.bars] + [
            bar.threshold_bytes for bar in self.bars if bar.threshold_bytes
        ]
        low, high = min(sizes) / _ROOM_BELOW, max(sizes)
        low = min(low, high / _MIN_RATIO)
        return _Decades(tuple(line for line in _LINES if low <= line <= high), low, high, area)

    def _paint_ground(self, painter: QPainter, area: QRectF, scale: _Decades) -> None:
        scheme = colours()
        has_room = area.height() >= self.fontMetrics().height() * math.log10(scale.high / scale.low)
        painter.setPen(QColor(scheme.border))
        painter.drawLine(area.bottomLeft(), area.bottomRight())
        for line in scale.lines[:: 1 if has_room else 2]:
            top = scale.y_of(line)
            painter.setPen(QPen(QColor(scheme.border), 1.0))
            painter.drawLine(QPointF(area.left(), top), QPointF(area.right(), top))
            painter.setPen(QColor(scheme.muted))
            painter.drawText(QRectF(0, top - 10, _LEFT - 8, 20), _BESIDE, format_bytes(line))
        slot, ground = area.width() / len(self.bars), line_colour(ColourRole.STALL)
        ground.setAlphaF(0.09)
        edge: list[QPointF] = []
        for place, bar in enumerate(self.bars):
            if bar.threshold_bytes > 0:
                left, top = area.left() + place * slot, scale.y_of(bar.threshold_bytes)
                edge += [QPointF(left, top), QPointF(left + slot, top)]
        if edge:
            floor = [QPointF(edge[-1].x(), area.bottom()), QPointF(edge[0].x(), area.bottom())]
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(ground)
            painter.drawPolygon([*edge, *floor])
            painter.setPen(QPen(line_colour(ColourRole.SECOND), 1.6, Qt.PenStyle.DashLine))
            painter.drawPolyline(edge)

    def _paint_bar(self, painter: QPainter, slot: QRectF, bar: PassBar, scale: _Decades) -> None:
        scheme, tone = colours(), line_colour(ColourRole.STALL if bar.is_pause else ColourRole.MAIN)
        width = min(_MOST_BAR, slot.width() * _BAR_SHARE)
        top = min(scale.y_of(bar.to_send_bytes), slot.bottom() - 2)
        area = QRectF(slot.center().x() - width / 2, top, width, slot.bottom() - top)
        pale = QColor(tone)
        pale.setAlphaF(0.18)
        painter.setPen(QPen(tone, 1.2, Qt.PenStyle.SolidLine if bar.sent > 0 else Qt.PenStyle.DashLine))
        painter.setBrush(pale)
        painter.drawRect(area)
        if bar.sent > 0:
            painter.fillRect(QRectF(area.left(), area.top(), width * min(1.0, bar.sent), area.height()), tone)
        bold = QFont(self.font())
        bold.setWeight(QFont.Weight.DemiBold)
        painter.setFont(bold)
        painter.setPen(QColor(scheme.text))
        if bar.threshold_bytes > 0 and 0 < top - scale.y_of(bar.threshold_bytes) < 17:
            top = scale.y_of(bar.threshold_bytes)  # The line would cross the label.
        self._write(painter, QRectF(slot.left(), top - 17, slot.width(), 16), format_bytes(bar.to_send_bytes))
        painter.setFont(self.font())
        self._write(painter, QRectF(slot.left(), slot.bottom() + 2, slot.width(), 15), bar.title)
        painter.setPen(QColor(scheme.muted))
        self._write(painter, QRectF(slot.left(), slot.bottom() + 17, slot.width(), 15), format_seconds(bar.seconds))

    def _write(self, painter: QPainter, area: QRectF, words: str) -> None:
        """Write the label of a bar, shortened if there are many."""
        metrics = QFontMetricsF(painter.font())
        if metrics.horizontalAdvance(words) > area.width():
            words = words.rsplit(maxsplit=1)[-1] if words.rsplit(maxsplit=1)[-1].isdigit() else ""
        painter.drawText(area, _CENTER, words)


@dataclass(frozen=True)
class _Decades:
    """A logarithmic scale with its labeled lines."""

    lines: tuple[float, ...]
    low: float
    high: float
    area: QRectF

    def y_of(self, value: float) -> float:
        low, high = math.log(self.low), math.log(self.high)
        share = (math.log(max(value, self.low)) - low) / (high - low)
        return self.area.bottom() - min(1.0, share) * self.area.height()
