"""The way of a quick migration or a move: from a node through the storage to the other node."""

from __future__ import annotations

from dataclasses import dataclass

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QAccessible, QColor, QFont, QPainter, QPaintEvent, QPen
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_CARD_SHARE, _CARD_HEIGHT, _PADDING, _ICON, _GAUGE, _HEAD = 0.235, 88.0, 10.0, 18, 10.0, 7.0
_LEFT = int(Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter)
_CENTER = int(Qt.AlignmentFlag.AlignCenter)


@dataclass(frozen=True)
class Station:
    """A node or the storage. `share` is how much of the VM is there, 0..1."""

    icon: str
    name: str
    holds: str
    share: float


@dataclass(frozen=True)
class Leg:
    """The arrow between two stations. `done` is 0..1."""

    action: str
    details: str
    done: float


class RoutePicture(QWidget):
    """Arrows are dashed until the VM has passed them, like the forecasts of the graphs."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("route")
        set_accessible_role(self, QAccessible.Role.Graphic)
        self.setAccessibleName(tr("Migration path"))
        self.stations: tuple[Station, ...] = ()
        self.legs: tuple[Leg, ...] = ()
        self.setMinimumSize(240, 100)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)

    def show_route(self, stations: tuple[Station, ...], legs: tuple[Leg, ...]) -> None:
        """Show the stations and the legs between them."""
        if (stations, legs) != (self.stations, self.legs):
            self.stations, self.legs = stations, legs
            self.setAccessibleDescription("; ".join(f"{one.name}: {one.holds}" for one in stations))
            self.setToolTip("\n".join(f"{one.name}: {one.holds}" for one in stations))
            self.update()

    def paintEvent(self, _event: QPaintEvent) -> None:
        if not self.legs:
            return
        painter = QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        width, top = (self.width() - 2) * _CARD_SHARE, (self.height() - _CARD_HEIGHT) / 2
        gap = (self.width() - 2 - width * len(self.stations)) / len(self.legs)
        for place, station in enumerate(self.stations):
            self._paint_station(painter, QRectF(1 + place * (width + gap), top, width, _CARD_HEIGHT), station)
        for place, leg in enumerate(self.legs):
            self._paint_leg(painter, QRectF(width + place * (width + gap) + 6, top, gap - 10, _CARD_HEIGHT), leg)
        painter.end()

    def _paint_station(self, painter: QPainter, card: QRectF, station: Station) -> None:
        scheme, inner = colors(), card.adjusted(_PADDING, _PADDING, -_PADDING, -_PADDING)
        painter.setPen(QPen(QColor(scheme.accent if station.share > 0 else scheme.border), 1.2))
        painter.setBrush(QColor(scheme.alternate))
        painter.drawRoundedRect(card, 6, 6)
        painter.drawPixmap(inner.topLeft(), pixmap(station.icon, "accent" if station.share > 0 else "muted", _ICON))
        name = QRectF(inner.left() + _ICON + 6, inner.top(), inner.width() - _ICON - 2, _ICON)
        self._write(painter, name, station.name, _LEFT, is_strong=True)
        self._write(painter, QRectF(inner.left(), inner.top() + 28, inner.width() + 6, 18), station.holds, _LEFT)
        gauge = QRectF(inner.left(), inner.bottom() - _GAUGE, inner.width(), _GAUGE)
        painter.setPen(Qt.PenStyle.NoPen)
        for share, ground in ((1.0, scheme.border), (station.share, scheme.accent)):
            painter.setBrush(QColor(ground))
            painter.drawRoundedRect(QRectF(gauge.left(), gauge.top(), gauge.width() * share, _GAUGE), 3, 3)

    def _paint_leg(self, painter: QPainter, area: QRectF, leg: Leg) -> None:
        accent, middle = QColor(colors().accent), area.center().y()
        start, end = area.left(), area.right() - _HEAD
        painter.setPen(QPen(accent, 1.4, Qt.PenStyle.DashLine))
        painter.drawLine(QPointF(start, middle), QPointF(end, middle))
        painter.fillRect(QRectF(start, middle - 1.5, (end - start) * leg.done, 3), accent)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(accent)
        painter.drawPolygon([QPointF(end, middle - 5), QPointF(area.right(), middle), QPointF(end, middle + 5)])
        self._write(painter, QRectF(start, middle - 24, area.width(), 18), leg.action, _CENTER, is_strong=True)
        self._write(painter, QRectF(start, middle + 6, area.width(), 18), leg.details, _CENTER)

    def _write(self, painter: QPainter, area: QRectF, words: str, align: int, *, is_strong: bool = False) -> None:
        font = QFont(self.font())
        font.setWeight(QFont.Weight.DemiBold if is_strong else QFont.Weight.Normal)
        painter.setFont(font)
        painter.setPen(QColor(colors().text if is_strong else colors().muted))
        fitting = painter.fontMetrics().elidedText(words, Qt.TextElideMode.ElideRight, int(area.width()))
        painter.drawText(area, align, fitting)
