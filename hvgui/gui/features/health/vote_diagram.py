"""The picture of the votes: a bar with the majority marked on it, which the nodes and the witness below it fill."""

from collections.abc import Sequence
from dataclasses import dataclass

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QPainter, QPainterPath, QPen, QRegion, QResizeEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.cards.card_style import CENTER, LEFT, RIGHT, CardStyle, box, faded, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.model.objects import Ref
from hvgui.gui.model.votes import Ballot, VoteCount
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.painting import draw_line, line_pen
from hvgui.gui.style.translate import tr

_MIN_HEIGHT = 200
_GAP = 10.0
_BAR_HEIGHT = 44.0
_MARK_OVERHANG = 5.0
_BAND_WIDTH = 14.0
_MIN_BAND_HEIGHT = 16.0
_MAX_BAND_HEIGHT = 240.0
"""The bands lead from the voters up to the bar."""
_MIN_BOX_WIDTH = 160.0
_MAX_BOX_WIDTH = 340.0
_BOX_PADDING = 11.0
_ICON_PIXELS = 20
_USUAL_LINE_HEIGHT = 18


@dataclass(frozen=True)
class Boxes:
    """The positions of the bar and the voters."""

    bar: QRectF
    places: tuple[QRectF, ...]
    columns: int
    height: float
    """The least that the picture needs."""


def lay_out(voter_count: int, width: float, height: float = 0.0, line_height: int = _USUAL_LINE_HEIGHT) -> Boxes:
    """Lay out the voters in a picture of this size. A single row of them is centered, and leaves room for bands."""
    room = max(_MIN_BOX_WIDTH, width)
    columns = max(1, min(voter_count, int((room + _GAP) // (_MIN_BOX_WIDTH + _GAP))))
    rows = -(-voter_count // columns)
    box_width = min(_MAX_BOX_WIDTH, (room + _GAP) / columns - _GAP)
    box_height = 3 * line_height + 2 * _BOX_PADDING
    row_width = columns * (box_width + _GAP) - _GAP
    bar = QRectF((room - row_width) / 2, line_height + 2 * _MARK_OVERHANG, row_width, _BAR_HEIGHT)
    least_height = bar.bottom() + _MIN_BAND_HEIGHT + rows * (box_height + _GAP) - _GAP
    band_height = _MIN_BAND_HEIGHT
    if rows == 1:
        band_height = min(_MAX_BAND_HEIGHT, band_height + max(0.0, height - least_height))
    places = []
    for number in range(voter_count):
        row, column = divmod(number, columns)
        left = bar.left() + column * (box_width + _GAP)
        top = bar.bottom() + band_height + row * (box_height + _GAP)
        places.append(QRectF(left, top, box_width, box_height))
    return Boxes(bar, tuple(places), columns, least_height)


class VoteDiagram(PaintedChart):
    """The diagram of the quorum's votes. Its items are the numbers of the ballots."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("votes", tr("Votes"), parent)
        self._count: VoteCount | None = None
        self.boxes = lay_out(0, 0.0)

    @property
    def ballots(self) -> Sequence[Ballot]:
        """The ballots that are drawn."""
        return self._count.ballots if self._count is not None else ()

    def show_count(self, count: VoteCount) -> None:
        """Show another vote count."""
        if count != self._count:
            self._count = count
            self._lay_out()
            self.show_change()

    def sizeHint(self) -> QSize:
        """Return the height that the rows need."""
        return QSize(round(_MIN_BOX_WIDTH * 2), self.minimumHeight())

    def items(self) -> Sequence[int]:
        """Return the numbers of the ballots."""
        return range(len(self.ballots))

    def place_of(self, item: int) -> QRectF:
        """Return a voter's box."""
        return self.boxes.places[item]

    def text_of(self, item: int) -> str:
        """Describe a ballot in one line."""
        return self.ballots[item].text if item < len(self.ballots) else ""

    def summary(self) -> str:
        """Describe the result of the vote count."""
        return self._count.sentence if self._count is not None else ""

    def subject_of(self, item: int) -> Ref | None:
        """Return the object that a voter represents, or None for a share."""
        return self.ballots[item].ref if item < len(self.ballots) else None

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        """Paint the bar and the visible boxes."""
        if self._count is None:
            return
        inks = self.inks
        _paint_bands(painter, inks, self._count, self.boxes)
        _paint_bar(painter, inks, self._count, self.boxes.bar)
        for number, (ballot, place) in enumerate(zip(self.ballots, self.boxes.places, strict=True)):
            if visible.intersects(place.toRect()):
                _paint_voter(painter, inks, ballot, place, is_chosen=number == self.current)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Resize the boxes to the available space."""
        super().resizeEvent(event)
        self._lay_out()

    def _lay_out(self) -> None:
        self.boxes = lay_out(len(self.ballots), self.width(), self.height(), self.inks.line)
        self.columns = self.boxes.columns
        self.setMinimumHeight(max(_MIN_HEIGHT, round(self.boxes.height)))


def _segment(bar: QRectF, number: int, votes: int) -> QRectF:
    """Return the part of the bar that stands for one vote."""
    gap = min(_GAP, bar.width() / votes / 5)
    step = (bar.width() + gap) / votes
    return QRectF(bar.left() + number * step, bar.top(), step - gap, bar.height())


def _paint_bar(painter: QPainter, inks: CardStyle, count: VoteCount, bar: QRectF) -> None:
    """Paint one segment per vote, those that are present first, and a line that marks the majority."""
    tally = count.status.tally
    if not tally.votes:
        return
    missing = tr("Missing")
    for number in range(tally.votes):
        segment = _segment(bar, number, tally.votes)
        is_present = number < tally.present
        text = f"{number + 1}" if is_present else missing
        if is_present:
            box(painter, segment, 4, inks.tone(count.tone))
        else:
            box(painter, segment, 4, None, inks.muted, is_dashed=True)
        if text_width(inks.bold, missing) < segment.width():
            write(painter, segment, text, inks.bold, inks.on_accent if is_present else inks.muted, CENTER)
    _paint_majority(painter, inks, count, bar)


def _paint_majority(painter: QPainter, inks: CardStyle, count: VoteCount, bar: QRectF) -> None:
    tally = count.status.tally
    x = bar.right() - 1
    if tally.needed < tally.votes:
        last_needed = _segment(bar, tally.needed - 1, tally.votes)
        x = (last_needed.right() + _segment(bar, tally.needed, tally.votes).left()) / 2
    draw_line(painter, line_pen(inks.text, 2), x, 2, x, bar.bottom() + _MARK_OVERHANG)
    needed = marked(tr("{count} needed to keep running", count=tally.needed), count.tone is Rating.UNKNOWN)
    write(painter, QRectF(0, 0, x - _GAP, inks.line), needed, inks.bold, inks.text, RIGHT)


def _paint_bands(painter: QPainter, inks: CardStyle, count: VoteCount, boxes: Boxes) -> None:
    """Join each voter whose vote counts to its segment of the bar."""
    tally = count.status.tally
    places = [place for ballot, place in zip(count.ballots, boxes.places, strict=True) if ballot.counts]
    if len(boxes.places) > boxes.columns or len(places) != tally.present:
        return
    for number, place in enumerate(places):
        segment = _segment(boxes.bar, number, tally.votes)
        _paint_band(painter, segment, place, faded(inks.tone(count.tone), 0.3))


def _paint_band(painter: QPainter, segment: QRectF, place: QRectF, color: QColor) -> None:
    start = segment.center().x()
    end = place.center().x()
    middle = (segment.bottom() + place.top()) / 2
    band = QPainterPath(QPointF(start, segment.bottom()))
    band.cubicTo(start, middle, end, middle, end, place.top())
    pen = QPen(color, _BAND_WIDTH, Qt.PenStyle.SolidLine, Qt.PenCapStyle.FlatCap)
    painter.strokePath(band, pen)


def _paint_voter(painter: QPainter, inks: CardStyle, ballot: Ballot, place: QRectF, *, is_chosen: bool) -> None:
    """Paint icon, name, state and vote. A missing vote is also dashed, so that color is never the only cue."""
    has_trouble = ballot.rating is not None and ballot.rating.is_trouble
    state_color = inks.tone(ballot.rating) if has_trouble else inks.muted
    if is_chosen:
        box(painter, place, 6, inks.card, inks.accent, 2)
    elif ballot.counts and ballot.is_known and not ballot.awaits_takeover:
        box(painter, place, 6, inks.card, state_color if has_trouble else inks.border)
    else:
        box(painter, place, 6, inks.card, state_color, is_dashed=True)
    corner = place.topLeft() + QPointF(_BOX_PADDING, _BOX_PADDING)
    painter.drawPixmap(corner, pixmap(*ballot.icon, _ICON_PIXELS))
    left = corner.x() + _ICON_PIXELS + 8
    line = QRectF(left, corner.y(), place.right() - left - 6, inks.line)
    state = ballot.state
    if ballot.short_state and text_width(inks.body, state) > line.width():
        state = ballot.short_state
    write(painter, line, ballot.name, inks.title, inks.text, LEFT)
    write(painter, line.translated(0, inks.line + 1), state, inks.body, state_color, LEFT)
    write(painter, line.translated(0, 2 * inks.line + 1), ballot.vote_text, inks.body, inks.muted, LEFT)
