"""Draws a slow and a fast access path through a machine: the stages of each, and bars on a common scale."""

from typing import NamedTuple

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QPainter, QPen, QPolygonF, QRegion
from PySide6.QtWidgets import QSizePolicy

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Tone
from hvgui.gui.cards.card_style import CENTER, LEFT, RIGHT, box, faded, text_width, write
from hvgui.gui.cards.dot_clock import DottedPicture
from hvgui.gui.features.vms.access_path_dots import DOT_RADIUS, place_dots
from hvgui.gui.style.translate import tr

_GAP = 12
_PADDING = 14
_MIN_WAY_LINES = 10
_MAX_WAY_LINES = 20
_STATION_WIDTH_SHARE = 0.15
_STATION_HEIGHT_SHARE = 0.36
_BAR_HEIGHT_SHARE = 0.17
_SWATCH = 9
_DOT_STEP = 0.08
"""The share of the way to the next dot that a dot moves at a time."""
_WRAPPED = int(Qt.AlignmentFlag.AlignHCenter) | int(Qt.TextFlag.TextWordWrap)


class AccessPathStage(NamedTuple):
    """A part of the machine that an access passes."""

    name: str
    work: str
    is_detour: bool = False


class BarSegment(NamedTuple):
    """A part of a bar."""

    text: str
    share: float
    tone: Tone | None
    """None: it stays empty."""


class AccessPathBar(NamedTuple):
    """A quantity. Its full length means the same on both access paths."""

    caption: str
    parts: tuple[BarSegment, ...]


class AccessPath(NamedTuple):
    """One of the two access paths."""

    title: str
    stations: tuple[AccessPathStage, ...]
    bars: tuple[AccessPathBar, ...]
    is_present: bool

    @property
    def spoken(self) -> str:
        """The title and all stations in words, for screen readers."""
        title = tr("{title}, used now", title=self.title) if self.is_present else self.title
        stations = ", ".join(f"{station.name} ({station.work})" for station in self.stations)
        sentences = [f"{title}: {stations}."]
        for bar in self.bars:
            parts = ", ".join(part.text for part in bar.parts)
            sentences.append(f"{bar.caption}: {parts}.")
        return " ".join(sentences)


class AccessPathPicture(DottedPicture):
    """A card for each access path. The one that is used now is marked. Dots travel both, and queue at a detour."""

    takes_input = False

    def __init__(self) -> None:
        super().__init__("two ways", tr("Two ways through the machine"))
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.ways: tuple[AccessPath, ...] = ()
        self._dot_phase = 0.0
        self._dots_area = QRegion()

    def show_ways(self, *ways: AccessPath) -> None:
        """Show the slow access path and the fast one, or nothing."""
        self.ways = ways
        self.show_change()

    @property
    def has_dots(self) -> bool:
        return bool(self.ways)

    def move_dots(self) -> None:
        self._dot_phase = (self._dot_phase + _DOT_STEP) % 1.0
        self.update(self._dots_area)

    def summary(self) -> str:
        return " ".join(way.spoken for way in self.ways)

    def minimumSizeHint(self) -> QSize:
        return QSize(0, 2 * _MIN_WAY_LINES * self.inks.line + _GAP)

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        self._dots_area = QRegion()
        top = _GAP // 2
        height = min((self.height() - top - _GAP) // 2, _MAX_WAY_LINES * self.inks.line)
        for way in self.ways:
            self._paint_way(painter, way, QRectF(0, top, self.width(), height))
            top += height + _GAP

    def _paint_way(self, painter: QPainter, way: AccessPath, card: QRectF) -> None:
        inks = self.inks
        inside = card.adjusted(_PADDING, _GAP, -_PADDING, -_PADDING)
        head = QRectF(inside.left(), inside.top(), inside.width(), inks.line)
        if way.is_present:
            box(painter, card, 6, inks.card, inks.accent, 2)
            write(painter, head, tr("Now"), inks.title, inks.accent, RIGHT)
        else:
            box(painter, card, 6, inks.card, inks.border)
        write(painter, head, way.title, inks.title, inks.text, LEFT)

        bar_height = round(_BAR_HEIGHT_SHARE * inside.height())
        bar_width = (inside.width() + 2 * _GAP) / max(1, len(way.bars)) - 2 * _GAP
        track = QRectF(inside.left(), inside.bottom() - bar_height, bar_width, bar_height)
        for bar in way.bars:
            self._paint_bar(painter, bar, track)
            track.translate(bar_width + 2 * _GAP, 0)

        height = round(_STATION_HEIGHT_SHARE * inside.height())
        spare_height = track.top() - inks.line - head.bottom() - height
        row = QRectF(inside.left(), head.bottom() + round(0.4 * spare_height), inside.width(), height)
        self._paint_stations(painter, way.stations, row)

    def _paint_stations(self, painter: QPainter, stations: tuple[AccessPathStage, ...], row: QRectF) -> None:
        width = round(_STATION_WIDTH_SHARE * row.width())
        step = (row.width() - width) / (len(stations) - 1)
        first_detour = next((station for station in stations if station.is_detour), None)
        thickness = 10 if first_detour is None else 3
        for number, station in enumerate(stations):
            rect = QRectF(round(row.left() + number * step), row.top(), width, row.height())
            self._paint_station(painter, station, rect)
            if number < len(stations) - 1:
                arrow = QRectF(rect.right() + 4, rect.center().y() - thickness / 2, step - width - 8, thickness)
                self._paint_arrow(painter, arrow)
                self._paint_dots(painter, arrow, has_queue=stations[number + 1] is first_detour)

    def _paint_dots(self, painter: QPainter, arrow: QRectF, *, has_queue: bool) -> None:
        inks = self.inks
        amber = inks.tone(Rating.WARNING)
        lane_width = arrow.width() - _head_size(arrow)
        lane = QRectF(arrow.left(), arrow.center().y() - DOT_RADIUS, lane_width, 2 * DOT_RADIUS)
        self._dots_area += lane.adjusted(-2, -2, 2, 2).toAlignedRect()
        painter.setPen(QPen(inks.card, 1))
        for dot in place_dots(lane.width() - 2 * DOT_RADIUS, self._dot_phase, has_queue=has_queue):
            painter.setBrush(amber if dot.is_waiting else inks.accent)
            center = QPointF(lane.left() + DOT_RADIUS + dot.offset, lane.center().y())
            painter.drawEllipse(center, DOT_RADIUS, DOT_RADIUS)
        if has_queue:
            above = QRectF(lane.left(), lane.top() - inks.line - 2, lane.width(), inks.line)
            write(painter, above, tr("waiting"), inks.small, amber, RIGHT)

    def _paint_station(self, painter: QPainter, station: AccessPathStage, rect: QRectF) -> None:
        inks = self.inks
        if station.is_detour:
            box(painter, rect, 6, inks.band(Rating.WARNING), inks.tone(Rating.WARNING))
        else:
            box(painter, rect, 6, inks.scheme.blue_band, inks.accent)
        inside = rect.adjusted(3, 0, -3, 0)
        line_count = 2 if text_width(inks.small, station.work) < inside.width() else 3
        inside.setTop(rect.center().y() - line_count * inks.line / 2)
        name = QRectF(inside.left(), inside.top(), inside.width(), inks.line)
        write(painter, name, station.name, inks.bold, inks.text, CENTER)
        painter.setFont(inks.small)
        painter.setPen(inks.muted)
        painter.drawText(inside.adjusted(0, inks.line + 2, 0, 0), _WRAPPED, station.work)

    def _paint_arrow(self, painter: QPainter, shaft: QRectF) -> None:
        size = _head_size(shaft)
        tip = QPointF(shaft.right(), shaft.center().y())
        box(painter, shaft.adjusted(0, 0, -size, 0), 0, faded(self.inks.accent, 0.4))
        painter.drawPolygon(QPolygonF([tip, tip - QPointF(size, size), tip - QPointF(size, -size)]))

    def _paint_bar(self, painter: QPainter, bar: AccessPathBar, track: QRectF) -> None:
        """Paint the parts with their texts. A text that doesn't fit in its part goes above the bar."""
        inks = self.inks
        caption = QRectF(track.left(), track.top() - inks.line - 4, track.width(), inks.line)
        box(painter, track, 3, inks.page, inks.border if inks.is_contrast else None)
        left = track.left()
        for part in bar.parts:
            rect = QRectF(left, track.top(), part.share * track.width(), track.height())
            left = rect.right()
            color = inks.border if part.tone is None else inks.tone(part.tone)
            if part.tone is not None:
                box(painter, rect, 2, color)
            width = text_width(inks.bold, part.text)
            if width + _GAP <= rect.width():
                ink = inks.muted if part.tone is None else inks.on_accent
                write(painter, rect, part.text, inks.bold, ink, CENTER)
                continue
            write(painter, caption, part.text, inks.bold, inks.tone(part.tone), RIGHT)
            swatch = QRectF(0, 0, _SWATCH, _SWATCH)
            swatch.moveCenter(QPointF(caption.right() - width - _SWATCH, caption.center().y()))
            box(painter, swatch, 2, color)
            caption.setRight(swatch.left() - _GAP)
        write(painter, caption, bar.caption, inks.body, inks.muted, LEFT)


def _head_size(shaft: QRectF) -> float:
    return shaft.height() / 2 + 5
