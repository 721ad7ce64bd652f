"""The chart of one resource over months: its history, its trend with the range, its limit, and an option."""

import math
from collections.abc import Iterable, Iterator, Sequence
from datetime import date, timedelta
from itertools import groupby

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QFocusEvent, QPainter, QPen, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.capacity import CapacityResource
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.calendar import MONTH_DAYS, format_date, format_month
from hvgui.gui.cards.painted_chart import write
from hvgui.gui.cards.panels import panel_color
from hvgui.gui.graphs.axes import Quantity, labels_in_one_unit, scale_for
from hvgui.gui.graphs.chart_parts.legend import Legend
from hvgui.gui.graphs.colors import ColorRole, fill_color, grid_color, line_color
from hvgui.gui.graphs.graph import GraphTable, TableCell
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.graphs.plotting.plot import LINE_WIDTH, LineStyle
from hvgui.gui.style.painting import line_pen
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

MIN_HEIGHT = 200
"""Of the plot, without its axes."""
_ABOVE_PLOT = 2
SAME_LOOK = 0.002
"""Amounts that differ by a smaller share can't be told apart in the chart."""
_MONTH_STEPS = (1, 2, 3, 6, 12, 24, 60, 120)
_MAX_TOP_FACTOR = 1.6
"""A steep trend leaves the chart at this multiple of the limit, so that it doesn't flatten everything else."""
_FUTURE_POINTS = 48
_CLOSE_UP_DAYS = 90
_PIXELS_PER_DAY = 2
"""With fewer, the weekends would blur the line, so it shows the peak of each week."""


class CapacityChart(PaintedGraph):
    """The chart of one resource over months. Its items are days, which the pointer and the arrow keys read."""

    def __init__(self, legend: Legend, parent: QWidget) -> None:
        """The `legend` stands in the row of the controls."""
        super().__init__("capacity chart", tr("Use over time"), parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.legend = legend
        self.resource: CapacityResource | None = None
        self.option: CapacityResource | None = None
        """The chart's resource after the selected option."""
        self._caption = ""
        self._days: list[date] = []
        self._bottom, self._top = 0.0, 1.0
        self._ticks: list[tuple[float, str]] = []

    def show_resource(
        self, resource: CapacityResource | None, option: CapacityResource | None, months: int, caption: str
    ) -> None:
        """Draw a resource for at least so many months ahead. `caption` follows its title, or says why there is none."""
        self.resource = resource
        self.option = option
        self.setAccessibleName(marked(tr("Use over time"), resource is not None and resource.is_assumed))
        self._caption = caption
        self._days = []
        if resource is not None:
            resources = [resource] if option is None else [resource, option]
            self._days = _days_to_draw(resource, resources, months)
            self._scale(resource, resources)
        if self.current not in self._days:
            self.current = None
        self._show_legend()
        self.show_change()

    @property
    def _has_option_line(self) -> bool:
        """Whether the option changes the use. If it only moves the limit, its line would cover the trend."""
        if self.resource is None or self.option is None:
            return False
        return not has_same_use(self.resource, self.option)

    def _show_legend(self) -> None:
        resource = self.resource
        if resource is None:
            return
        lines = []
        if self._days[0] < resource.today:
            lines.append(LineStyle(tr("Measured"), ColorRole.MAIN))
        if resource.growth_percent is not None:
            name = tr("{percent} % a year", percent=f"{resource.growth_percent:g}")
            lines.append(LineStyle(marked(name), ColorRole.MAIN, dashed=True))
        else:
            lines.append(LineStyle(tr("Trend"), ColorRole.MAIN, dashed=True))
        if self.option is not None:
            lines.append(LineStyle(tr("Option"), ColorRole.THIRD, dashed=self._has_option_line))
        self.legend.restyle("", tuple(lines))
        self.legend.show_figures([""] * len(lines))

    def _scale(self, resource: CapacityResource, resources: Sequence[CapacityResource]) -> None:
        known = [*(value for _, value in resource.history), *(curve.used for curve in resources)]
        known += [curve.limit for curve in resources if curve.is_limit_known]
        expected = [point for curve in resources for point in curve.line(self._days[-1])]
        greatest = max(*known, min(max((point.high for point in expected), default=0.0), _MAX_TOP_FACTOR * max(known)))
        # Without a line, the use is one point, which only means something in proportion to the limit.
        least = 0.85 * min(*known, *(point.low for point in expected)) if expected else 0.0
        is_share = resource.kind == "cpu" and resource.limit > 0
        unit = resource.limit / 100 if is_share else 1.0
        quantity = Quantity.BYTES if resource.is_in_bytes else Quantity.COUNT
        scale = scale_for(quantity, (greatest - least) / unit)
        step = scale.step * scale.factor * unit
        self._bottom = step * (least // step)
        self._top = max(self._bottom + step, greatest + 0.12 * (greatest - self._bottom))
        values = [self._bottom + step * row for row in range(1 + int((self._top - self._bottom) / step))]
        labels = [resource.format(value) if value else "0" for value in values]
        if resource.is_in_bytes:
            labels = labels_in_one_unit(Quantity.BYTES, values)
        self._ticks = list(zip(values, labels, strict=True))

    # Reading it

    def focusOutEvent(self, event: QFocusEvent) -> None:
        super().focusOutEvent(event)
        self.update()

    def items(self) -> Sequence[date]:
        """Return the days that have a value."""
        return self._days

    def place_of(self, item: date) -> QRectF:
        """Return the column of a day."""
        return QRectF(self._x(item) - 1, self._plot.top(), 2, self._plot.height())

    def item_at(self, place: QPointF) -> date | None:
        """Return the nearest day."""
        return min(self._days, key=lambda day: abs(self._x(day) - place.x()), default=None)

    def text_of(self, item: date) -> str:
        """Return the use on a day."""
        resource = self.resource
        when = format_date(item)
        if resource is None:
            return ""
        if item <= resource.today:
            used = dict(resource.history)[item] if item < resource.today else resource.used
            return marked(f"{when}: {resource.format(used)}", resource.is_assumed)
        value, low, high = map(resource.format, resource.expected(item)[1:])
        template = "{when}: about {value}" if low == high else "{when}: about {value} ({low} to {high})"
        return tr(template, when=when, value=value, low=low, high=high)

    def summary(self) -> str:
        """Return the use and the date."""
        if (resource := self.resource) is None:
            return self._caption
        used = marked(resource.format(resource.used), resource.is_assumed)
        return tr("{title}: {used}. Lasts until: {date}", title=resource.title, used=used, date=resource.runway.text)

    def table(self) -> GraphTable:
        rows: list[tuple[TableCell, ...]] = []
        if (resource := self.resource) is not None:
            name = marked(resource.title, resource.is_assumed)
            measured = {**dict(resource.history), resource.today: resource.used}
            rows += [(name, day.isoformat(), used, None, None, resource.unit) for day, used in measured.items()]
            for label, curve in ((tr("Forecast"), resource), (tr("Option"), self.option)):
                if curve is None:
                    continue
                rows += [(label, day.isoformat(), *use, curve.unit) for day, *use in curve.line(self._days[-1])]
                if curve.is_limit_known:
                    limit = tr("Limit") if curve is resource else tr("Limit with the option")
                    rows.append((limit, curve.today.isoformat(), curve.limit, None, None, curve.unit))
        return GraphTable(("line", "date", "value", "low", "high", "unit"), rows)

    # Painting

    def minimumSizeHint(self) -> QSize:
        return QSize(0, MIN_HEIGHT + self.axes_height)

    @property
    def axes_height(self) -> int:
        """What the chart needs above and below its plot."""
        return _ABOVE_PLOT + self.fontMetrics().height() + 3

    @property
    def _plot(self) -> QRectF:
        metrics = self.fontMetrics()
        left = 10 + max((metrics.horizontalAdvance(label) for _, label in self._ticks), default=0)
        return QRectF(self.rect()).adjusted(left, _ABOVE_PLOT, -6, _ABOVE_PLOT - self.axes_height)

    def _x(self, day: date) -> float:
        first = self._days[0]
        last = self._days[-1]
        plot = self._plot
        return plot.left() + plot.width() * (day - first).days / max(1, (last - first).days)

    def _y(self, value: float) -> float:
        share = min((value - self._bottom) / (self._top - self._bottom), 100.0)
        return self._plot.bottom() - self._plot.height() * share

    def _points(self, values: Iterable[tuple[date, float]]) -> list[QPointF]:
        return [QPointF(self._x(day), self._y(value)) for day, value in values]

    def _label(self, painter: QPainter, left: float, top: float, text: str, color: QColor | str) -> QRectF:
        """Write a text at a position, or as near as the widget has room. Return its rectangle."""
        metrics = self.fontMetrics()
        width = min(self.width(), metrics.horizontalAdvance(text) + 2)
        place = QRectF(max(0.0, min(left, self.width() - width)), top, width, metrics.height())
        painter.fillRect(place, panel_color())
        write(painter, place, text, color)
        return place

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        """Paint the chart."""
        resource, plot = self.resource, self._plot
        if resource is None:
            painter.setPen(colors().muted)
            painter.drawText(self.rect(), Qt.AlignmentFlag.AlignCenter | Qt.TextFlag.TextWordWrap, self._caption)
            return
        self._paint_axes(painter, resource.today)
        painter.setClipRect(plot.adjusted(-5, 0, 5, 1))
        self._paint_use(painter, resource)
        if self.option is not None and self._has_option_line:
            self._paint_line(painter, self.option, ColorRole.THIRD)
        painter.setClipping(False)
        taken = self._paint_limits(painter, resource)
        self._paint_crossings(painter, resource, taken)
        self._paint_caption(painter, resource, taken)

    def _paint_axes(self, painter: QPainter, today: date) -> None:
        scheme = colors()
        plot = self._plot
        metrics = self.fontMetrics()
        for value, label in self._ticks:
            y = self._y(value)
            line = metrics.height()
            painter.fillRect(QRectF(plot.left(), round(y), plot.width(), 1), grid_color())
            write(painter, QRectF(0, max(0.0, y - line / 2), plot.left() - 6, line), label, scheme.muted, is_right=True)
        painter.fillRect(QRectF(round(self._x(today)), plot.top(), 1, plot.height()), scheme.text)
        taken: list[QRectF] = []
        labels = [(today, tr("now"))]
        labels += [(day, format_month(day)) for day in self._months()]
        for day, label in labels:
            width = metrics.horizontalAdvance(label)
            place = QRectF(self._x(day) - width / 2, plot.bottom() + 3, width, metrics.height())
            is_free = not any(_padded(other).intersects(place) for other in taken)
            if is_free and place.right() < self.width():
                write(painter, place.adjusted(0, 0, 2, 0), label, scheme.muted)
                taken.append(place)

    def _months(self) -> Iterator[date]:
        """Yield the first days of evenly spaced months."""
        first, last = (12 * day.year + day.month - 1 for day in (self._days[0], self._days[-1]))
        room = max(1.0, self._plot.width() / self.fontMetrics().horizontalAdvance("n" * 12))
        step = next((step for step in _MONTH_STEPS if (last - first) / step <= room), _MONTH_STEPS[-1])
        for month in range(step * math.ceil((first + 1) / step), last + 1, step):
            yield date(month // 12, month % 12 + 1, 1)

    def _paint_use(self, painter: QPainter, resource: CapacityResource) -> None:
        past = [(day, value) for day, value in resource.history if self._days[0] <= day < resource.today]
        if self._plot.width() < _PIXELS_PER_DAY * (self._days[-1] - self._days[0]).days:
            past = _weekly_peaks(past, resource.today)
        measured = self._points((*past, (resource.today, resource.used)))
        line = resource.line(self._days[-1])
        ground = [QPointF(point.x(), self._plot.bottom()) for point in (measured[-1], measured[0])]
        upper_edge = [(point.day, point.high) for point in line]
        lower_edge = [(point.day, point.low) for point in reversed(line)]
        band = self._points(upper_edge + lower_edge)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(fill_color(ColorRole.MAIN))
        for area in (measured + ground, band):
            painter.drawPolygon(area)
        painter.setPen(_pen(ColorRole.MAIN, is_dashed=False))
        painter.drawPolyline(measured)
        self._paint_line(painter, resource, ColorRole.MAIN)

    def _paint_line(self, painter: QPainter, resource: CapacityResource, role: ColorRole) -> None:
        painter.setPen(_pen(role, is_dashed=True))
        painter.drawPolyline(self._points((point.day, point.value) for point in resource.line(self._days[-1])))
        _dot(painter, self._points([(resource.today, resource.used)])[0], role, 3.0)

    def _paint_limits(self, painter: QPainter, resource: CapacityResource) -> list[QRectF]:
        """Return the rectangles of their labels."""
        plot = self._plot
        line = self.fontMetrics().height()
        option = self.option
        limits = [(resource, ColorRole.BLACKOUT, resource.limit_title)]
        if option is not None and option.is_limit_known and abs(self._y(option.limit) - self._y(resource.limit)) >= 2:
            limits.append((option, ColorRole.THIRD, tr("Limit with the option")))
        limits = sorted((limit for limit in limits if limit[0].is_limit_known), key=lambda limit: -limit[0].limit)
        taken: list[QRectF] = []
        for limited, role, title in limits:
            y = self._y(limited.limit)
            painter.fillRect(QRectF(plot.left(), round(y), plot.width(), 1.5), line_color(role))
            is_below = y < line or any(place.bottom() > y - line for place in taken)
            label = f"{title}: {resource.format(limited.limit)}"
            width = self.fontMetrics().horizontalAdvance(label) + 6
            crossing = limited.runway.until
            # Where the trend crosses the limit early, the label would cover it.
            is_right = crossing is not None and limited.has_course and self._x(crossing) < plot.left() + 1.4 * width
            left = plot.right() - width if is_right else plot.left() + 6
            top = y + 3 if is_below or is_right else y - line - 1
            taken.append(self._label(painter, left, top, label, line_color(role)))
        return taken

    def _paint_crossings(self, painter: QPainter, resource: CapacityResource, taken: list[QRectF]) -> None:
        """Mark the days on which the limits are reached. Their labels avoid the `taken` rectangles."""
        plot = self._plot
        line = self.fontMetrics().height()
        for drawn, role in ((resource, ColorRole.BLACKOUT), (self.option, ColorRole.THIRD)):
            if drawn is None or drawn.runway.is_over:
                continue
            until = drawn.runway.until
            if until is None or until > self._days[-1]:
                continue
            point = self._points([(until, drawn.limit)])[0]
            label = drawn.runway.text
            _dot(painter, point, role, 4.5)
            width = self.fontMetrics().horizontalAdvance(label)
            above = QRectF(point.x() - width - 6, point.y() - line - 2, width, line)
            for place in (above, above.translated(width + 12, line + 5)):
                is_inside = place.left() >= plot.left() and place.top() >= 0
                if is_inside and not any(_padded(other).intersects(place) for other in taken):
                    taken.append(self._label(painter, place.left(), place.top(), label, line_color(role)))
                    break

    def _paint_caption(self, painter: QPainter, resource: CapacityResource, taken: Sequence[QRectF]) -> None:
        """Say what is drawn, or the use on the selected day, in the corner that a rising trend leaves empty."""
        plot = self._plot
        metrics = self.fontMetrics()
        # The caption of a volume names it.
        title = tr("Used space") if resource.kind == "volume" and self._caption else resource.title
        text = ": ".join(filter(None, (marked(title, resource.is_assumed), self._caption)))
        color = colors().muted
        if self.hasFocus() and self.current is not None:
            painter.fillRect(self.place_of(self.current), colors().accent)
            text = self.text_of(self.current)
            color = colors().text
        text = metrics.elidedText(text, Qt.TextElideMode.ElideRight, round(plot.width()) - 8)
        width = metrics.horizontalAdvance(text) + 4
        place = QRectF(plot.right() - width, plot.bottom() - metrics.height() - 2, width, metrics.height())
        for other in taken:
            if other.intersects(place):
                place.moveRight(other.left() - 16)
        self._label(painter, place.left(), place.top(), text, color)


def has_same_use(before: CapacityResource, after: CapacityResource) -> bool:
    """Return whether two states of a resource would be drawn as one line."""
    return before.planned == after.planned and math.isclose(before.used, after.used, rel_tol=SAME_LOOK)


def _days_to_draw(resource: CapacityResource, resources: Sequence[CapacityResource], months: int) -> list[date]:
    """Return the days of the history and of the future. `resources`: the resource, and the same after an option."""
    rise = None
    if resource.trend and resource.growth_percent is None:
        rise = resource.trend.rise
    ahead_days: float = months * MONTH_DAYS
    behind_days = math.inf
    # Among years, a sudden rise would be a vertical line.
    is_sudden = resource.days_before_trend is not None or (rise is not None and rise.is_pace)
    if is_sudden and resource.runway.days < _CLOSE_UP_DAYS:
        ahead_days = _CLOSE_UP_DAYS
        behind_days = max(_CLOSE_UP_DAYS, 0 if rise is None else 2 * rise.days)
    # A limit that is reached not much later is still shown.
    near_limits = [1.1 * curve.runway.days for curve in resources if curve.runway.days <= 2.5 * ahead_days]
    ahead_days = max([ahead_days, *near_limits])
    past = [day for day, _ in resource.history if 0 < (resource.today - day).days <= behind_days]
    coming = {
        resource.today + timedelta(round(ahead_days * step / _FUTURE_POINTS)) for step in range(_FUTURE_POINTS + 1)
    }
    return sorted({*past, *coming})


def _weekly_peaks(history: Iterable[tuple[date, float]], today: date) -> list[tuple[date, float]]:
    weeks = groupby(history, key=lambda point: ((today - point[0]).days - 1) // 7)
    return [max(week, key=lambda point: point[1]) for _, week in weeks]


def _padded(label: QRectF) -> QRectF:
    return label.adjusted(-10, 0, 10, 0)


def _pen(role: ColorRole, *, is_dashed: bool) -> QPen:
    return line_pen(line_color(role), LINE_WIDTH, is_dashed=is_dashed)


def _dot(painter: QPainter, point: QPointF, role: ColorRole, radius: float) -> None:
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush(line_color(role))
    painter.drawEllipse(point, radius, radius)
