"""Paints the lanes that are in view, with their legend and their time axis."""

from collections.abc import Sequence
from typing import NamedTuple

from PySide6.QtCore import QPointF, QRectF
from PySide6.QtGui import QColor, QPainter, QPainterPath

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing
from hvgui.cluster.values.assumed_marker import marked, with_short_marks
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.cards.card_style import CENTER, LEFT, RIGHT, CardStyle, faded, text_width, write
from hvgui.gui.graphs.axes import Clock, steady_span, time_ticks
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.jobs.lanes.stretches import LaneStage, Stretch
from hvgui.gui.style.icons import pixmap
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
    LaneStage.ABANDONED: ColorRole.LIMIT,
}
_GAP = 8
_ICON_PIXELS = 16
_SWATCH_PIXELS = 10
_MIN_BAR_PIXELS = 3
"""Most blackouts would be less than a pixel."""
_MARK_PIXELS = 7
_BAR_SHARE = 0.62
_MAX_BAR_LINES = 1.3
_FORECAST_OPACITY = 0.36
_MAX_LABEL_SHARE = 0.22
_TICK_LINES = 4.5


class LaneLabels(NamedTuple):
    """What is written at both ends of a lane."""

    name: str
    sign: Drawing
    rating: Rating
    target: str
    ending: str
    """Such as a migration's blackout, a duration, or Cancel."""
    why_not_cancel: str | None = None
    """None: it has no Cancel."""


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


def _label_widths(inks: CardStyle, area: QRectF, lanes: Sequence[LaneLabels]) -> tuple[float, float]:
    """Return the widths of the names and of the targets."""
    max_width = _MAX_LABEL_SHARE * area.width()
    name_width = max((text_width(inks.bold, lane.name) for lane in lanes), default=0.0)
    target_width = max((text_width(inks.small, lane.target) for lane in lanes), default=0.0)
    return min(max_width, name_width), min(max_width, target_width)


def plot_area(inks: CardStyle, area: QRectF, lanes: Sequence[LaneLabels], usual_ending: str) -> QRectF:
    """Return the room for the bars. With room for the usual ending, they stay in place when it replaces another."""
    endings = (usual_ending, *(lane.ending for lane in lanes))
    ending_width = max(text_width(inks.small, ending) for ending in endings)
    labels_width = _ICON_PIXELS + sum(_label_widths(inks, area, lanes)) + 4 * _GAP
    return area.adjusted(labels_width, 0, -ending_width - _GAP, 0)


class LanePainter:
    """Paints lanes into an area. Their bars are in `plot`."""

    def __init__(
        self,
        painter: QPainter,
        inks: CardStyle,
        area: QRectF,
        lanes: Sequence[LaneLabels],
        scale: LaneScale,
        usual_ending: str,
    ) -> None:
        self._painter = painter
        self._inks = inks
        self._scale = scale
        self._name_width, self._target_width = _label_widths(inks, area, lanes)
        self.plot = plot_area(inks, area, lanes, usual_ending)

    def _x_of(self, seconds: float) -> int:
        first, last = self._scale.span
        return round(self.plot.left() + self.plot.width() * (seconds - first) / (last - first))

    def paint_legend(self, row: QRectF, forecast_name: str) -> None:
        """Name the colors in view, from the right end of a row, as far as there is room."""
        inks = self._inks
        stages = self._scale.stages
        entries = [(tr(stage.value), line_color(_COLORS[stage])) for stage in LaneStage if stage in stages]
        if self._scale.has_forecast:
            entries.append((forecast_name, faded(line_color(ColorRole.MAIN), _FORECAST_OPACITY)))
        for name, color in reversed(entries):
            left = row.right() - text_width(inks.small, name) - _SWATCH_PIXELS - _GAP / 2
            if left < row.left():
                return
            write(self._painter, row, name, inks.small, inks.text, RIGHT)
            top = round(row.center().y() - _SWATCH_PIXELS / 2)
            self._painter.fillRect(QRectF(left, top, _SWATCH_PIXELS, _SWATCH_PIXELS), color)
            row = row.adjusted(0, 0, left - 1.5 * _GAP - row.right(), 0)

    def paint_axis(self, began_seconds: float, *, with_labels: bool, is_assumed: bool) -> None:
        """Paint the time since the job began, below the lanes."""
        inks = self._inks
        first, last = self._scale.span
        width = _TICK_LINES * inks.line
        max_ticks = max(2, int(self.plot.width() // width))
        for seconds, label in time_ticks(Clock.SINCE, first - began_seconds, last - began_seconds, max_ticks):
            if seconds < 0:
                continue
            x = self._x_of(began_seconds + seconds)
            self._paint_upright(x, faded(inks.border, 0.6))
            if not with_labels:
                continue
            text = with_short_marks(marked(label, is_assumed and seconds > 0))
            place = QRectF(x - width, self.plot.bottom() + 2, 2 * width, inks.line)
            write(self._painter, place, text, inks.small, inks.muted, CENTER)

    def paint_now(self, now_seconds: float) -> None:
        """Paint the line of the present, if it's in view."""
        if self._scale.span[0] <= now_seconds <= self._scale.span[1]:
            self._paint_upright(self._x_of(now_seconds), self._inks.text)

    def _paint_upright(self, x: int, color: QColor) -> None:
        self._painter.fillRect(QRectF(x, self.plot.top(), 1, self.plot.height()), color)

    def paint_labels(self, lane: LaneLabels, place: QRectF) -> None:
        """Paint both ends of a lane."""
        painter = self._painter
        inks = self._inks
        corner = QPointF(place.left() + _GAP / 2, round(place.center().y() - _ICON_PIXELS / 2))
        painter.drawPixmap(corner, pixmap(*lane.sign, _ICON_PIXELS))
        label = QRectF(corner.x() + _ICON_PIXELS + _GAP, place.top(), self._name_width, place.height())
        write(painter, label, lane.name, inks.bold, inks.text, LEFT)
        label = QRectF(label.right() + _GAP, place.top(), self._target_width, place.height())
        write(painter, label, lane.target, inks.small, inks.muted, LEFT)
        write(painter, place.adjusted(0, 0, -_GAP / 2, 0), lane.ending, inks.small, self._ending_color(lane), RIGHT)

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

    def _ending_color(self, lane: LaneLabels) -> QColor:
        inks = self._inks
        if lane.why_not_cancel is not None:
            return faded(inks.muted, 0.6) if lane.why_not_cancel else inks.accent
        return inks.tone(lane.rating) if lane.rating.is_trouble else inks.muted
