"""The picture of a way that a VM or its files take: cards joined by arrows."""

from dataclasses import dataclass

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QPainter, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.card_style import CENTER, LEFT, box, write
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.painting import draw_line, line_pen

_CARDS_SHARE = 0.705
"""Of the width. The arrows have the rest."""
_CARD_HEIGHT = 88.0
_PADDING = 10.0
_ICON = 18
_GAUGE = 10.0
_HEAD = 7.0


@dataclass(frozen=True)
class Station:
    """A node, the storage or a folder. `share` is how much of the VM is there, 0..1."""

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


class RoutePicture(PaintedChart):
    """Cards joined by arrows, which are dashed until the VM has passed them."""

    takes_input = False

    def __init__(self, title: str, parent: QWidget | None = None) -> None:
        super().__init__("route", title, parent)
        self.stations: tuple[Station, ...] = ()
        self.legs: tuple[Leg, ...] = ()
        self.setMinimumSize(240, 100)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)

    def show_route(self, stations: tuple[Station, ...], legs: tuple[Leg, ...]) -> None:
        """Show the stations and the legs between them."""
        if (stations, legs) != (self.stations, self.legs):
            self.stations = stations
            self.legs = legs
            self.setToolTip("\n".join(f"{station.name}: {station.holds}" for station in stations))
            self.setAccessibleDescription(self.toolTip())
            self.update()

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        if not self.legs:
            return
        width = (self.width() - 2) * _CARDS_SHARE / len(self.stations)
        top = (self.height() - _CARD_HEIGHT) / 2
        gap = (self.width() - 2 - width * len(self.stations)) / len(self.legs)
        for place, station in enumerate(self.stations):
            self._paint_station(painter, QRectF(1 + place * (width + gap), top, width, _CARD_HEIGHT), station)
        for place, leg in enumerate(self.legs):
            self._paint_leg(painter, QRectF(width + place * (width + gap) + 6, top, gap - 10, _CARD_HEIGHT), leg)

    def _paint_station(self, painter: QPainter, card: QRectF, station: Station) -> None:
        inks = self.inks
        inner = card.adjusted(_PADDING, _PADDING, -_PADDING, -_PADDING)
        box(painter, card, 6, inks.scheme.alternate, inks.accent if station.share > 0 else inks.border)
        painter.drawPixmap(inner.topLeft(), pixmap(station.icon, Ink.ACCENT if station.share > 0 else Ink.MUTED, _ICON))
        name = QRectF(inner.left() + _ICON + 6, inner.top(), inner.width() - _ICON - 2, _ICON)
        write(painter, name, station.name, inks.bold, inks.text, LEFT)
        write(painter, name.adjusted(-_ICON - 6, 28, 2, 28), station.holds, inks.body, inks.muted, LEFT)
        gauge = QRectF(inner.left(), inner.bottom() - _GAUGE, inner.width(), _GAUGE)
        box(painter, gauge, 3, inks.border)
        gauge.setWidth(gauge.width() * station.share)
        box(painter, gauge, 3, inks.accent)

    def _paint_leg(self, painter: QPainter, area: QRectF, leg: Leg) -> None:
        inks = self.inks
        accent = inks.accent
        middle = area.center().y()
        start = area.left()
        end = area.right() - _HEAD
        draw_line(painter, line_pen(accent, 1.4, is_dashed=True), start, middle, end, middle)
        painter.fillRect(QRectF(start, middle - 1.5, (end - start) * leg.done, 3), accent)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(accent)
        painter.drawPolygon([QPointF(end, middle - 5), QPointF(area.right(), middle), QPointF(end, middle + 5)])
        above = QRectF(start, middle - 24, area.width(), 18)
        write(painter, above, leg.action, inks.bold, inks.text, CENTER)
        write(painter, above.translated(0, 30), leg.details, inks.body, inks.muted, CENTER)
