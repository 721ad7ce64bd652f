"""A small picture of a load's week, from Monday to Sunday."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QAccessible, QColor, QPainter, QPaintEvent, QPen, QPolygonF
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.vm_settings import WEEK_HOURS, CurveKind, LoadCurve
from hvgui.cluster.values.calendar import DAY_NS, Calendar
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.requests.failover_rules.usual_peak import hourly

_DAYS, _DAY_WIDTH, _HEIGHT = 7, 30, 44
_AIR = 1.1
_FILL_OPACITY = 60


class WeekPicture(QWidget):
    """Shows the recorded week of a curve as an area, and the load that the VM gets as a line."""

    def __init__(self, name: str, calendar: Calendar, write: Callable[[float], str]) -> None:
        """`write` formats a value of the curve."""
        super().__init__()
        self.setObjectName(name)
        self.setFixedSize(_DAYS * _DAY_WIDTH, _HEIGHT)
        set_accessible_role(self, QAccessible.Role.Chart)
        self._calendar, self._write = calendar, write
        self._monday = next(day for day in range(_DAYS) if calendar.weekday(day * DAY_NS) == "Monday")
        self.recorded: Sequence[float] = ()
        self.used: Sequence[float] = ()
        self._is_recorded = True

    def show_curve(self, curve: LoadCurve) -> None:
        """Show a curve that has a recorded week, whether it uses it or not."""
        self.recorded, self.used = curve.recorded, hourly(curve).tolist()
        self._is_recorded = curve.kind is CurveKind.RECORDED
        peak = max(self.recorded)
        when = self._calendar.weekday_and_time(self.recorded.index(peak) * DAY_NS // 24)
        description = tr("The recorded week. Its peak is {peak}, on {when}.", peak=self._write(peak), when=when)
        self.setToolTip(description if self._is_recorded else f"{description} {tr('The line replaces it.')}")
        self.setAccessibleName(self.toolTip())
        self.update()

    def paintEvent(self, _event: QPaintEvent) -> None:
        painter = QPainter(self)
        scheme = colors()
        font = painter.font()
        font.setPointSizeF(max(6.0, font.pointSizeF() - 2))
        painter.setFont(font)
        bottom = self.height() - painter.fontMetrics().height()
        for day in range(_DAYS):
            place = QRectF(day * _DAY_WIDTH, 0, _DAY_WIDTH - 1, bottom)
            painter.fillRect(place, QColor(scheme.base))
            painter.setPen(QColor(scheme.muted))
            name = tr(self._calendar.weekday((self._monday + day) * DAY_NS))[:2]
            painter.drawText(place.adjusted(0, bottom, 0, self.height() - bottom), Qt.AlignmentFlag.AlignCenter, name)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        top = _AIR * max((*self.recorded, *self.used), default=0.0) or 1.0
        fill = line_color(ColorRole.MAIN if self._is_recorded else ColorRole.LIMIT)
        fill.setAlpha(_FILL_OPACITY)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(fill)
        corners = (QPointF(self.width(), bottom), QPointF(0, bottom))
        painter.drawPolygon(QPolygonF([*self._points(self.recorded, top, bottom), *corners]))
        painter.setPen(QPen(line_color(ColorRole.MAIN), 1.2))
        painter.drawPolyline(QPolygonF(self._points(self.used, top, bottom)))
        painter.end()

    def _points(self, values: Sequence[float], top: float, bottom: float) -> list[QPointF]:
        first, step = 24 * self._monday, self.width() / (WEEK_HOURS - 1)
        from_monday = (*values[first:], *values[:first])
        return [QPointF(hour * step, bottom * (1 - value / top)) for hour, value in enumerate(from_monday)]
