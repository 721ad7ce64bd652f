"""The votes as a picture: a bar with the line of the majority, and a box for every voter."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QFontMetrics, QPainter, QPen, QRegion, QResizeEvent
from PySide6.QtWidgets import QWidget

from hvgui.gui.graphs.painted_chart import PaintedChart, fitting, write
from hvgui.gui.look.icons import pixmap
from hvgui.gui.look.theme import Colours, colours
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import Ref
from hvgui.gui.quorum.votes import Ballot, Count

_MARGIN, _GAP = 12.0, 10.0
_BAR_TOP, _BAR_HEIGHT = 26.0, 18.0
_BOX_TOP = _BAR_TOP + _BAR_HEIGHT + 18.0
_BOX_HEIGHT, _LEAST_BOX, _MOST_BOX = 64.0, 176.0, 260.0


@dataclass(frozen=True)
class Boxes:
    """The positions of the voters."""

    places: tuple[QRectF, ...]
    columns: int
    height: float


def lay_out(number: int, width: float) -> Boxes:
    """Lay out this number of voters in a picture of this width."""
    room = max(_LEAST_BOX, width - 2 * _MARGIN)
    columns = max(1, min(number, int((room + _GAP) // (_LEAST_BOX + _GAP))))
    each = min(_MOST_BOX, (room + _GAP) / columns - _GAP)
    places = tuple(
        QRectF(
            _MARGIN + (one % columns) * (each + _GAP),
            _BOX_TOP + (one // columns) * (_BOX_HEIGHT + _GAP),
            each,
            _BOX_HEIGHT,
        )
        for one in range(number)
    )
    rows = -(-number // columns)
    return Boxes(places, columns, _BOX_TOP + rows * (_BOX_HEIGHT + _GAP) + _MARGIN)


class VoteDiagram(PaintedChart):
    """Its items are the numbers of the ballots."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("votes", tr("Votes"), parent)
        self._count: Count | None = None
        self.boxes = lay_out(0, 0.0)

    @property
    def ballots(self) -> Sequence[Ballot]:
        """The ballots that are drawn."""
        return self._count.ballots if self._count is not None else ()

    def show_count(self, count: Count) -> None:
        """Show another vote count."""
        if count != self._count:
            self._count = count
            self._lay_out()
            self.describe()
            self.update()

    def sizeHint(self) -> QSize:
        """Return the height that the rows need."""
        return QSize(round(_LEAST_BOX * 2), round(self.boxes.height))

    def items(self) -> Sequence[int]:
        """Return the numbers of the ballots."""
        return range(len(self.ballots))

    def place_of(self, item: int) -> QRectF:
        """Return a voter's box."""
        return self.boxes.places[item]

    def words_of(self, item: int) -> str:
        """Describe a ballot in one line."""
        return self.ballots[item].words if item < len(self.ballots) else ""

    def summary(self) -> str:
        """Describe the result of the vote count."""
        return self._count.sentence if self._count is not None else ""

    def told(self, item: int) -> Ref | None:
        """Return the object that a voter represents, or None for a share."""
        return self.ballots[item].ref if item < len(self.ballots) else None

    def paint(self, painter: QPainter, sight: QRegion) -> None:
        """Paint the bar and the visible boxes."""
        if self._count is None:
            return
        painting = _DiagramPainting(painter, colours())
        painting.bar(self._count, float(self.width()))
        for number, (ballot, box) in enumerate(zip(self.ballots, self.boxes.places, strict=True)):
            if box.intersects(QRectF(sight.boundingRect())):
                painting.box(ballot, box, is_chosen=number == self.current)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Resize the boxes to the available space."""
        super().resizeEvent(event)
        self._lay_out()

    def _lay_out(self) -> None:
        self.boxes = lay_out(len(self.ballots), float(self.width()))
        self.columns = self.boxes.columns
        if self.minimumHeight() != round(self.boxes.height):
            self.setMinimumHeight(round(self.boxes.height))


class _DiagramPainting:
    """Paints in a scheme's colors. A missing vote is also dashed, so that color is never the only cue."""

    def __init__(self, painter: QPainter, scheme: Colours) -> None:
        self._painter, self._scheme = painter, scheme
        self._metrics = QFontMetrics(painter.font())

    def bar(self, count: Count, width: float) -> None:
        """Paint one segment per vote, those that count first, and a line that marks the majority."""
        tally, painter, scheme = count.standing.tally, self._painter, self._scheme
        votes = max(1, tally.votes)
        room = min(width - 2 * _MARGIN, 56.0 * votes)
        each = room / votes
        for number in range(tally.votes):
            piece = QRectF(_MARGIN + number * each + 1, _BAR_TOP, each - 2, _BAR_HEIGHT)
            is_there = number < tally.present
            pen = QPen(QColor(getattr(scheme, count.tone) if is_there else scheme.muted), 1)
            pen.setStyle(Qt.PenStyle.SolidLine if is_there else Qt.PenStyle.DashLine)
            painter.setPen(pen)
            painter.setBrush(QColor(getattr(scheme, count.tone)) if is_there else Qt.BrushStyle.NoBrush)
            painter.drawRoundedRect(piece, 3, 3)
        across = _MARGIN + tally.needed * each
        painter.setPen(QPen(QColor(scheme.text), 2))
        painter.drawLine(QPointF(across, _BAR_TOP - 5), QPointF(across, _BAR_TOP + _BAR_HEIGHT + 5))
        words = tr("{needed} required", needed=tally.needed)
        left = max(_MARGIN, across - self._metrics.horizontalAdvance(words))
        write(painter, QRectF(left, 2, 200, self._metrics.height()), words, scheme.text)

    def box(self, ballot: Ballot, box: QRectF, *, is_chosen: bool) -> None:
        """Paint one voter: icon, name, state and vote."""
        scheme, painter = self._scheme, self._painter
        edge = scheme.accent if is_chosen else scheme.good if ballot.counts else scheme.border
        pen = QPen(QColor(edge), 2 if is_chosen else 1)
        if not ballot.counts and not is_chosen:
            pen.setColor(QColor(scheme.muted))
            pen.setStyle(Qt.PenStyle.DashLine)
        painter.setPen(pen)
        painter.setBrush(QColor(scheme.selected if is_chosen else scheme.base))
        painter.drawRoundedRect(box, 6, 6)
        painter.drawPixmap(QPointF(box.left() + 10, box.top() + 10), pixmap(*ballot.drawing, 20))
        height, left = self._metrics.height(), box.left() + 40
        room = box.width() - 48
        ink = scheme.on_selected if is_chosen else scheme.text
        tint = ballot.drawing[1]
        quiet = scheme.on_selected if is_chosen else scheme.muted
        tone = quiet if tint in ("good", "muted") else getattr(scheme, tint)
        top = box.top() + (box.height() - 3 * height) / 2
        write(painter, QRectF(left, top, room, height), ballot.name, ink, bold=True)
        write(
            painter,
            QRectF(left, top + height, room, height),
            fitting(painter, room, ballot.state, ballot.in_short or ballot.state),
            tone,
        )
        write(painter, QRectF(left, top + 2 * height, room, height), ballot.vote_words, quiet)
