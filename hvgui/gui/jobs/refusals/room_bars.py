"""The picture of too little memory or space: what is needed lies in what is free, and the rest sticks out."""

from PySide6.QtCore import QRectF, QSize, Qt
from PySide6.QtGui import QBrush, QPainter, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import format_bytes, format_compared_bytes
from hvgui.gui.cards.card_style import LEFT, RIGHT, box, faded, text_width, write
from hvgui.gui.cards.painted_chart import PictureSpot
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.jobs.refusals.candidates import RoomCandidate
from hvgui.gui.style.translate import tr

_GAP = 6
_PADDING = 14
_MIN_ROW_LINES = 5.2
_MAX_ROW_LINES = 12.0
_MIN_PART_PIXELS = 4
_MAX_SCALE = 3
"""The widest bar is so many times what is needed. More free room runs out of the picture."""


class RoomBars(PaintedGraph):
    """A bar for each candidate, on one scale. The first one is that which refuses."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("needed and free", tr("What is needed, and what is free"), parent)
        self.candidates: list[RoomCandidate] = []

    def show_candidates(self, candidates: list[RoomCandidate]) -> None:
        """Show other bars."""
        if candidates != self.candidates:
            self.candidates = candidates
            self.updateGeometry()
            self.show_change()

    def minimumSizeHint(self) -> QSize:
        return QSize(0, round(_MIN_ROW_LINES * self.inks.line * len(self.candidates)))

    def spots(self) -> list[PictureSpot]:
        height = min(_MAX_ROW_LINES * self.inks.line, self.height() / max(1, len(self.candidates)))
        spots = []
        for number, candidate in enumerate(self.candidates):
            place = QRectF(0, number * height + _GAP, self.width(), height - _GAP)
            spots.append(PictureSpot(place, f"{candidate.name}: {', '.join(_texts_of(candidate))}."))
        return spots

    def table(self) -> GraphTable:
        return GraphTable(("name", "needed_bytes", "free_bytes"), self.candidates)

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        needed_bytes = max((candidate.needed_bytes for candidate in self.candidates), default=1)
        free_bytes = max((candidate.free_bytes for candidate in self.candidates), default=0)
        scale_bytes = max(1, needed_bytes, min(free_bytes, _MAX_SCALE * needed_bytes))
        for number, spot in enumerate(self.spots()):
            if visible.intersects(spot.rect.toRect()):
                box(painter, spot.rect, 6, self.inks.band(Ink.MUTED if number else Rating.BAD))
                inside = spot.rect.adjusted(_PADDING, _GAP, -_PADDING, -_GAP)
                self._paint_row(painter, self.candidates[number], inside, scale_bytes)

    def _paint_row(self, painter: QPainter, candidate: RoomCandidate, place: QRectF, scale_bytes: int) -> None:
        inks = self.inks
        line_height = min(0.3 * place.height(), 2.5 * inks.line)
        above = QRectF(place.left(), place.top(), place.width(), line_height)
        below = above.translated(0, place.height() - line_height)
        free, needed, result = _texts_of(candidate)
        rating = Rating.BAD if candidate.missing_bytes > 0 else Rating.GOOD
        beside_result = above.adjusted(0, 0, -text_width(inks.title, result) - _PADDING, 0)
        write(painter, beside_result, candidate.name, inks.title, inks.text, LEFT)
        write(painter, above, result, inks.title, inks.tone(rating), RIGHT)
        pixels_per_byte = place.width() / scale_bytes
        self._paint_bar(painter, candidate, place.adjusted(0, line_height, 0, -line_height), pixels_per_byte)
        # Each size stands below the end of its part. The smaller one gives way.
        left = 0.0
        labels = sorted(((candidate.free_bytes, free), (candidate.needed_bytes, needed)))
        widths = [text_width(inks.body, text) for _, text in labels]
        limits = (place.width() - widths[1] - _PADDING, place.width())
        for (size_bytes, text), width, limit in zip(labels, widths, limits, strict=True):
            left = max(left, min(size_bytes * pixels_per_byte, limit) - width)
            write(painter, below.adjusted(left, 0, 1, 0), text, inks.body, inks.muted, LEFT)
            left += width + _PADDING

    def _paint_bar(self, painter: QPainter, candidate: RoomCandidate, place: QRectF, pixels_per_byte: float) -> None:
        inks = self.inks
        free = QRectF(place)
        free.setWidth(min(candidate.free_bytes * pixels_per_byte, 2 * place.width()))
        free.setWidth(max(_MIN_PART_PIXELS, free.width()))
        box(painter, free, 4, inks.card, inks.muted)
        needed = place.adjusted(0, 4, 0, -4)
        needed.setWidth(max(_MIN_PART_PIXELS, candidate.needed_bytes * pixels_per_byte))
        box(painter, needed.intersected(free), 0, inks.accent)
        if candidate.missing_bytes > 0:
            red = inks.tone(Rating.BAD)
            needed.setLeft(min(free.right(), needed.right() - _MIN_PART_PIXELS))
            box(painter, needed, 0, faded(red, 0.25), red)
            painter.fillRect(needed, QBrush(red, Qt.BrushStyle.BDiagPattern))


def _texts_of(candidate: RoomCandidate) -> tuple[str, str, str]:
    free, needed = format_compared_bytes(candidate.free_bytes, candidate.needed_bytes)
    result = tr("Enough room")
    if candidate.missing_bytes > 0:
        result = tr("{size} missing", size=format_bytes(candidate.missing_bytes))
    return tr("{size} free", size=free), tr("{size} needed", size=needed), result
