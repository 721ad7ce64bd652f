"""A small picture of a load's week, from Monday to Sunday."""

from collections.abc import Callable, Sequence

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QPainter, QPen, QPolygonF, QRegion

from hvgui.cluster.records.vm_settings import WEEK_HOURS, CurveKind, LoadCurve
from hvgui.cluster.values.calendar import DAY_NS, Calendar
from hvgui.gui.cards.card_style import CENTER, write
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.style.translate import tr
from hvgui.requests.failover_rules.usual_peak import hourly

_DAYS = 7
_DAY_WIDTH = 30
_HEIGHT = 44
_HEADROOM = 1.1
_FILL_OPACITY = 60


class WeekPicture(PaintedGraph):
    """Shows the recorded week of a curve as an area, and the load that the VM gets as a line."""

    takes_input = False

    def __init__(self, name: str, calendar: Calendar, format_value: Callable[[float], str]) -> None:
        """`format_value` formats a value of the curve."""
        super().__init__(name, tr("The recorded week"))
        self.setFixedSize(_DAYS * _DAY_WIDTH, _HEIGHT)
        self._calendar = calendar
        self._format_value = format_value
        self._monday = next(day for day in range(_DAYS) if calendar.weekday(day * DAY_NS) == "Monday")
        self.recorded: Sequence[float] = ()
        self.used: Sequence[float] = ()
        self._is_recorded = True

    def show_curve(self, curve: LoadCurve) -> None:
        """Show a curve that has a recorded week, whether it uses it or not."""
        self.recorded = curve.recorded
        self.used = hourly(curve).tolist()
        self._is_recorded = curve.kind is CurveKind.RECORDED
        peak = max(self.recorded)
        when = self._calendar.weekday_and_time(self.recorded.index(peak) * DAY_NS // 24)
        description = tr("The recorded week. Its peak is {peak}, on {when}.", peak=self._format_value(peak), when=when)
        self.setToolTip(description if self._is_recorded else f"{description} {tr('The line replaces it.')}")
        self.setAccessibleName(self.toolTip())
        self.update()

    def table(self) -> GraphTable:
        rows = []
        for hour, (recorded, used) in enumerate(zip(self.recorded, self.used, strict=True)):
            when = self._calendar.weekday_and_time(hour * DAY_NS // 24)
            rows.append((when, recorded, used, self._format_value(used)))
        return GraphTable(("hour", "recorded", "used", "shown_as"), rows)

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        inks = self.inks
        bottom = self.height() - inks.line + 2
        for day in range(_DAYS):
            place = QRectF(day * _DAY_WIDTH, 0, _DAY_WIDTH - 1, bottom)
            painter.fillRect(place, inks.scheme.base)
            name = tr(self._calendar.weekday((self._monday + day) * DAY_NS))[:2]
            below = place.adjusted(0, bottom, 0, self.height() - bottom)
            write(painter, below, name, inks.tiny, inks.muted, CENTER)
        top = _HEADROOM * max((*self.recorded, *self.used), default=0.0) or 1.0
        fill = line_color(ColorRole.MAIN if self._is_recorded else ColorRole.LIMIT)
        fill.setAlpha(_FILL_OPACITY)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(fill)
        corners = (QPointF(self.width(), bottom), QPointF(0, bottom))
        painter.drawPolygon(QPolygonF([*self._points(self.recorded, top, bottom), *corners]))
        painter.setPen(QPen(line_color(ColorRole.MAIN), 1.2))
        painter.drawPolyline(QPolygonF(self._points(self.used, top, bottom)))

    def _points(self, values: Sequence[float], top: float, bottom: float) -> list[QPointF]:
        first, step = 24 * self._monday, self.width() / (WEEK_HOURS - 1)
        from_monday = (*values[first:], *values[:first])
        return [QPointF(hour * step, bottom * (1 - value / top)) for hour, value in enumerate(from_monday)]
