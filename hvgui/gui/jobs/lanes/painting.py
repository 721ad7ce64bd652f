"""Paints the lanes that are in view, with their legend and their time axis."""

import math
from collections.abc import Sequence
from typing import NamedTuple

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QColor, QPainter, QPainterPath

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.assumed_marker import marked, with_short_marks
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.cards.card_style import CENTER, LEFT, CardStyle, faded, text_width, write
from hvgui.gui.graphs.axes import Clock, Ticks, steady_span, ticks_around_now, time_ticks
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.jobs.lanes.stretches import LaneStage, Stretch
from hvgui.gui.style.translate import tr

SIGNS = {
    Rating.UNKNOWN: ("clock", Rating.UNKNOWN),
    Rating.IN_PROGRESS: ("clock", Rating.IN_PROGRESS),
    Rating.GOOD: ("circle-check", Rating.GOOD),
    Rating.WARNING: ("alert-triangle", Rating.WARNING),
    Rating.BAD: ("circle-x", Rating.BAD),
}
_COLORS = {
    **dict.fromkeys(LaneStage, ColorRole.MAIN),
    LaneStage.FORMAT: ColorRole.THIRD,
    LaneStage.START: ColorRole.THIRD,
    LaneStage.SETUP: ColorRole.THIRD,
    LaneStage.BLACKOUT: ColorRole.PAUSE,
    LaneStage.RESTART: ColorRole.RESTART,
    LaneStage.ABANDONED: ColorRole.LIMIT,
}
_GAP = 8
_SWATCH_PIXELS = 10
_MIN_BAR_PIXELS = 3
"""Most blackouts would be less than a pixel."""
_MARK_PIXELS = 7
_BAR_SHARE = 0.62
_MAX_BAR_LINES = 1.3
_FORECAST_OPACITY = 0.36
_TICK_LINES = 4.5


class LaneScale(NamedTuple):
    """What the legend and the time axis show. The axis fits the lanes in view, so that hundreds stay readable."""

    span: tuple[float, float]
    stages: frozenset[LaneStage]
    has_forecast: bool

    @classmethod
    def of(cls, stretches: Sequence[Stretch]) -> LaneScale:
        """Return the scale for these bars."""
        first_ns = min((stretch.start_ns for stretch in stretches), default=0)
        last_ns = max((stretch.end_ns for stretch in stretches), default=0)
        span = steady_span(in_seconds(first_ns), in_seconds(last_ns - first_ns), past_share=0.01)
        stages = frozenset(stretch.stage for stretch in stretches)
        return cls(span, stages, any(stretch.is_forecast and not stretch.is_mark for stretch in stretches))


class LanePainter:
    """Paints bars, and what belongs to their time axis, which runs across `plot`."""

    def __init__(self, painter: QPainter, inks: CardStyle, plot: QRectF, scale: LaneScale) -> None:
        self._painter = painter
        self._inks = inks
        self._scale = scale
        self.plot = plot

    def _x_of(self, seconds: float) -> int:
        first, last = self._scale.span
        return round(self.plot.left() + self.plot.width() * (seconds - first) / (last - first))

    def paint_legend(self, row: QRectF, forecast_name: str, align: Qt.AlignmentFlag) -> None:
        """Name the colors in view at one end of a row, as far as there is room."""
        inks = self._inks
        stages = self._scale.stages
        entries = [(tr(stage.value), line_color(_COLORS[stage])) for stage in LaneStage if stage in stages]
        if self._scale.has_forecast:
            entries.append((forecast_name, faded(line_color(ColorRole.MAIN), _FORECAST_OPACITY)))
        widths = [_SWATCH_PIXELS + 2 * _GAP + text_width(inks.small, name) for name, _ in entries]
        while widths and sum(widths) > row.width():
            widths.pop()
        left = row.left() if align == LEFT else row.right() - sum(widths) + 1.5 * _GAP
        top = round(row.center().y() - _SWATCH_PIXELS / 2)
        for (name, color), width in zip(entries, widths, strict=False):
            self._painter.fillRect(QRectF(left, top, _SWATCH_PIXELS, _SWATCH_PIXELS), color)
            label = QRectF(left + _SWATCH_PIXELS + _GAP / 2, row.top(), width, row.height())
            write(self._painter, label, name, inks.small, inks.text, LEFT)
            left += width

    def _ticks(self, began_seconds: float | None, now_seconds: float) -> Ticks:
        """A draft counts from now, and a job from its start."""
        first, last = self._scale.span
        max_ticks = max(2, int(self.plot.width() // (_TICK_LINES * self._inks.line)))
        if began_seconds is None:
            return [tick for tick in ticks_around_now(first, last, now_seconds, max_ticks) if tick[0] >= now_seconds]
        ticks = time_ticks(Clock.SINCE, first - began_seconds, last - began_seconds, max_ticks)
        return [(began_seconds + seconds, label) for seconds, label in ticks if seconds >= 0]

    def paint_grid(self, began_seconds: float) -> None:
        """Paint a faint line for each label of the ruler."""
        for seconds, _ in self._ticks(began_seconds, began_seconds):
            self._paint_upright(self._x_of(seconds), faded(self._inks.border, 0.6))

    def paint_ruler(self, began_seconds: float | None, now_seconds: float, *, is_assumed: bool) -> None:
        """Paint the time below the lanes. `began_seconds` is None for a draft."""
        inks = self._inks
        width = _TICK_LINES * inks.line
        start_seconds = now_seconds if began_seconds is None else began_seconds
        free_x = -math.inf
        for seconds, label in self._ticks(began_seconds, now_seconds):
            text = with_short_marks(marked(label, is_assumed and seconds > start_seconds))
            half_width = text_width(inks.small, text) / 2
            if self._x_of(seconds) - half_width < free_x:
                continue  # A narrow lane has no room for all labels.
            free_x = self._x_of(seconds) + half_width + _GAP / 2
            place = QRectF(self._x_of(seconds) - width, self.plot.bottom() + 2, 2 * width, inks.line)
            write(self._painter, place, text, inks.small, inks.muted, CENTER)

    def paint_now(self, now_seconds: float) -> None:
        """Paint the line of the present, if it's in view."""
        if self._scale.span[0] <= now_seconds <= self._scale.span[1]:
            self._paint_upright(self._x_of(now_seconds), self._inks.text)

    def _paint_upright(self, x: int, color: QColor) -> None:
        self._painter.fillRect(QRectF(x, self.plot.top(), 1, self.plot.height()), color)

    def paint_bars(self, stretches: Sequence[Stretch], place: QRectF) -> None:
        """Paint the bars of a lane."""
        height = round(min(_BAR_SHARE * place.height(), _MAX_BAR_LINES * self._inks.line))
        top = round(place.center().y() - height / 2)
        first, last = self._scale.span
        for stretch in stretches:
            start_seconds = max(first, in_seconds(stretch.start_ns))
            end_seconds = min(last, in_seconds(stretch.end_ns))
            if end_seconds < start_seconds:
                continue  # A zoom leaves it out.
            left = self._x_of(start_seconds)
            width = max(_MIN_BAR_PIXELS, self._x_of(end_seconds) - left - 1)
            color = line_color(_COLORS[stretch.stage])
            if stretch.is_forecast and not stretch.is_mark:
                color = faded(color, _FORECAST_OPACITY)
            if stretch.is_mark:
                self._paint_mark(QPointF(left + 0.5, place.center().y()), color)
            else:
                self._painter.fillRect(QRectF(left, top, width, height), color)

    def _paint_mark(self, center: QPointF, color: QColor) -> None:
        corners = [center + QPointF(*way) * _MARK_PIXELS for way in ((0, -1), (1, 0), (0, 1), (-1, 0))]
        diamond = QPainterPath()
        diamond.addPolygon(corners)
        self._painter.save()
        self._painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        self._painter.fillPath(diamond, color)
        self._painter.restore()
