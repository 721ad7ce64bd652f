"""Paints the original and its copy side by side, with the disk's data flowing from one to the other."""

from collections.abc import Iterator
from typing import NamedTuple

from PySide6.QtCore import QPoint, QPointF, QRectF, QSize
from PySide6.QtGui import QColor, QFont, QGuiApplication, QPainter, QPainterPath, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.gui.cards.card_style import CENTER, LEFT, RIGHT, box, faded, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart, PictureSpot
from hvgui.gui.features.vms.import_vm.identities import CardPair, IdCard, IdChange, IdRow, empty_pair
from hvgui.gui.style.icons import icon
from hvgui.gui.style.painting import draw_line, line_pen
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import popup_menu

_ROWS = 4
"""Three IDs and the disk. The cards keep their height if a VM has fewer."""
_PADDING = 10
_GAP = 6
_RADIUS = 7
_ICON_PIXELS = 16
_BAR_HEIGHT = 7
_HEADROOM = 8
"""Above the cards, for the tab of a folder."""
_MIN_PIPE_WIDTH = 28
_MAX_PIPE_WIDTH = 150
_DOT_DISTANCE = 22
_DOTS_PER_COPY = 60
"""So many dots arrive while the files are copied, so they stand still when the copying does."""
_WIDEST_MAC = "00-15-5D-DD-00-00"
_SIGNS: dict[IdChange, Drawing] = {
    IdChange.NEW: ("circle-check", Rating.GOOD),
    IdChange.SHARED: ("alert-triangle", Rating.WARNING),
}
_TIPS = {
    IdChange.COMING: "{what} of {vm} will be {value}",
    IdChange.SHARED: "{what} of {vm}, the same as the original's: {value}",
}


class _CardPlace(NamedTuple):
    frame: QRectF
    caption_width: float


def shortened(value: str, font: QFont, width: float) -> str:
    """Return as many whole groups of an ID as fit. SIDs and MAC addresses all begin alike, so they keep their end."""
    for text in _shorter_forms(value):
        if text_width(font, text) <= width:
            break
    return text


def _shorter_forms(value: str) -> Iterator[str]:
    yield value
    first, *others = value.split(", ")
    more = f" +{len(others)}" if others else ""
    yield first + more
    groups = first.split("-")
    keeps_end = len(groups[0]) <= len("00")
    for count in range(len(groups) - 1, 0, -1):
        kept = ["…", *groups[-count:]] if keeps_end else [*groups[:count], "…"]
        yield "-".join(kept) + more


class ImportCards(PaintedChart):
    """Shows a `CardPair`. A tooltip has the whole value, which a menu copies."""

    columns = 2

    def __init__(self, parent: QWidget) -> None:
        super().__init__("identity", tr("The original and its copy"), parent)
        self.pair = empty_pair()
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.menu_wanted.connect(self._offer_to_copy)
        self.describe()

    def show_pair(self, pair: CardPair) -> None:
        """Show another moment. In most frames, only the row of the disk changes."""
        before = self.pair
        self.pair = pair
        if pair._replace(copied_share=before.copied_share) != before:
            self.show_change()
        elif _flowed_pixels(pair) != _flowed_pixels(before):
            self.update(self._line(QRectF(self.rect()), len(pair.rows)).toAlignedRect())

    def summary(self) -> str:
        pair = self.pair
        lines = [f"{card.name}: {card.state_and_node}" for card in (pair.original, pair.copy)]
        template = "{what}: {old}, then {new}"
        lines += [tr(template, what=row.caption, old=row.old_text, new=row.new_text) for row in pair.rows]
        return "; ".join(lines)

    # Where things are

    @property
    def _row_height(self) -> int:
        return self.inks.line + 3

    def sizeHint(self) -> QSize:
        return QSize(300, _HEADROOM + (1 + _ROWS) * self._row_height + 3 * _GAP)

    def _sides(self) -> tuple[_CardPlace, _CardPlace]:
        """In a narrow dialog, only the original has the captions, and only the copy has room for signs."""
        inks = self.inks
        captions = [tr("Disk"), *(row.caption for row in self.pair.rows)]
        caption_width = max(text_width(inks.body, caption) for caption in captions) + _PADDING
        needed_width = caption_width + text_width(inks.bold, _WIDEST_MAC) + _ICON_PIXELS + _GAP + 2 * _PADDING
        spare_width = self.width() - 2 * needed_width
        pipe_width = min(_MAX_PIPE_WIDTH, max(_MIN_PIPE_WIDTH, spare_width * 4 // 5))
        second_caption_width = caption_width if spare_width >= _MIN_PIPE_WIDTH else 0
        copy_extra_width = second_caption_width or _ICON_PIXELS + _GAP
        rest_width = (self.width() - pipe_width - caption_width - copy_extra_width) // 2
        height = self.sizeHint().height() - _HEADROOM
        left = QRectF(0, _HEADROOM, caption_width + rest_width, height)
        right = QRectF(left.right() + pipe_width, _HEADROOM, copy_extra_width + rest_width, height)
        return _CardPlace(left, caption_width), _CardPlace(right, second_caption_width)

    def _line(self, frame: QRectF, row: int) -> QRectF:
        top = _HEADROOM + 2 * _GAP + (1 + row) * self._row_height
        return QRectF(frame.left() + _PADDING, top, frame.width() - 2 * _PADDING, self._row_height)

    def _cell(self, side: _CardPlace, row: int) -> QRectF:
        return self._line(side.frame, row).adjusted(side.caption_width, 0, 0, 0)

    def _heading(self, side: _CardPlace) -> QRectF:
        return self._line(side.frame, -1).translated(0, -_GAP + 1)

    # Pointing and copying

    def _spots_with_values(self) -> Iterator[tuple[PictureSpot, str]]:
        pair = self.pair
        left, right = self._sides()
        cards = ((left, pair.original), (right, pair.copy))
        for side, card in cards:
            yield PictureSpot(self._heading(side), f"{card.name}\n{card.state_and_node}".strip()), card.name
        for number, row in enumerate(pair.rows):
            plain = "{what} of {vm}: {value}"
            old_tip = tr(plain, what=row.caption, vm=pair.original.name, value=row.old_text)
            template = _TIPS.get(row.change, plain) if row.new else plain
            new_tip = tr(template, what=row.caption, vm=pair.copy.name, value=row.new or row.new_text)
            yield PictureSpot(self._cell(left, number), old_tip), row.old
            yield PictureSpot(self._cell(right, number), new_tip), row.new
        if self._has_disks:
            for side, card in cards:
                paths = "\n".join(card.files)
                yield PictureSpot(self._cell(side, len(pair.rows)), paths), paths

    @property
    def _has_disks(self) -> bool:
        return bool(self.pair.original.files or self.pair.copy.files)

    def spots(self) -> list[PictureSpot]:
        return [spot for spot, _ in self._spots_with_values()]

    def subject_of(self, item: int) -> str | None:
        values = dict(enumerate(value for _, value in self._spots_with_values()))
        return values.get(item) or None

    def _offer_to_copy(self, place: QPoint, value: str) -> None:
        menu = popup_menu(self)
        menu.addAction(tr("&Copy"), lambda: QGuiApplication.clipboard().setText(value))
        menu.popup(place)

    # Painting

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        pair = self.pair
        left, right = self._sides()
        between = QRectF(left.frame.topRight(), right.frame.bottomLeft()).adjusted(-_GAP, 0, _GAP, 0)
        self._paint_frame(painter, left.frame, pair.original)
        self._paint_frame(painter, right.frame, pair.copy)
        if self._has_disks:
            self._paint_disks(painter, left, right)
            self._paint_pipe(painter, self._line(between, len(pair.rows)))
        if visible.boundingRect().top() >= self._line(between, len(pair.rows)).top():
            return
        self._paint_heading(painter, self._heading(left), pair.original)
        self._paint_heading(painter, self._heading(right), pair.copy)
        for number, row in enumerate(pair.rows):
            if row.change in (IdChange.SHARED, IdChange.KEPT):
                self._paint_bond(painter, self._line(between, number), row)
            self._paint_row(painter, left, right, number)

    def _paint_frame(self, painter: QPainter, frame: QRectF, card: IdCard) -> None:
        inks = self.inks
        _, tone = card.drawing
        edge = inks.border
        if not card.exists or tone is Rating.IN_PROGRESS:
            edge = inks.tone(tone)
        if card.is_export:
            painter.setPen(line_pen(inks.muted))
            painter.setBrush(inks.page)
            painter.drawPath(_folder(frame.adjusted(0.5, 0.5, -0.5, -0.5)))
        else:
            box(painter, frame, _RADIUS, inks.card, edge, is_dashed=not card.exists)

    def _paint_heading(self, painter: QPainter, line: QRectF, card: IdCard) -> None:
        inks = self.inks
        _paint_icon(painter, line.left(), line, card.drawing)
        line = line.adjusted(_ICON_PIXELS + _GAP, 0, 0, 0)
        name = card.name
        # Beside a long name, the icon and the tooltip tell the state.
        room = line.width() - text_width(inks.bold, name) - _GAP
        state = next((text for text in (card.state_and_node, card.state) if text_width(inks.body, text) <= room), "")
        _, tone = card.drawing
        state_tone = Ink.MUTED if tone in (Rating.GOOD, Ink.TEXT) else tone
        write(painter, line, state, inks.body, inks.tone(state_tone), RIGHT)
        # Regular type is narrower, so a long name may still be whole in it.
        font = inks.bold if text_width(inks.bold, name) <= line.width() else inks.body
        write(painter, line, name, font, inks.text, LEFT)

    def _paint_bond(self, painter: QPainter, between: QRectF, row: IdRow) -> None:
        """Join two equal values with a band across both cards."""
        inks = self.inks
        ink = inks.tone(Rating.WARNING if row.change is IdChange.SHARED else Ink.ACCENT)
        band = QRectF(_GAP, between.top(), self.width() - 2 * _GAP, between.height() - 1)
        box(painter, band, 4, faded(ink, 0.14))
        word = tr("same")
        if text_width(inks.bold, word) > between.width():
            word = "="
        write(painter, between, word, inks.bold, ink, CENTER)

    def _paint_captions(
        self, painter: QPainter, sides: tuple[_CardPlace, _CardPlace], number: int, caption: str
    ) -> None:
        inks = self.inks
        for side in sides:
            if side.caption_width:
                write(painter, self._line(side.frame, number), caption, inks.body, inks.muted, LEFT)

    def _paint_row(self, painter: QPainter, left: _CardPlace, right: _CardPlace, number: int) -> None:
        inks = self.inks
        row = self.pair.rows[number]
        self._paint_captions(painter, (left, right), number, row.caption)
        cell = self._cell(right, number)
        # Equal values must look equal, so both are shortened for the same font and width.
        room = cell.width() - _ICON_PIXELS - _GAP
        old = shortened(row.old_text, inks.bold, room)
        write(painter, self._cell(left, number), old, inks.body, inks.text if row.old else inks.muted, LEFT)
        if row.change in (IdChange.NONE, IdChange.COMING):
            write(painter, cell, row.new_text, inks.body, inks.muted, LEFT)
            return
        if row.change in _SIGNS:
            _paint_icon(painter, cell.right() - _ICON_PIXELS, cell, _SIGNS[row.change])
        cell.setWidth(room)
        ink = inks.accent if row.change is IdChange.NEW else inks.text
        write(painter, cell, shortened(row.new_text, inks.bold, room), inks.bold, ink, LEFT)

    def _paint_disks(self, painter: QPainter, left: _CardPlace, right: _CardPlace) -> None:
        inks = self.inks
        pair = self.pair
        number = len(pair.rows)
        has_several = len(pair.copy.files or pair.original.files) > 1
        self._paint_captions(painter, (left, right), number, tr("Disks" if has_several else "Disk"))
        _paint_bar(painter, self._cell(left, number), inks.muted if pair.original.exists else inks.border)
        cell = self._cell(right, number)
        if pair.disk_note:
            write(painter, cell, pair.disk_note, inks.body, inks.muted, LEFT)
            return
        _paint_bar(painter, cell, faded(inks.muted, 0.25))
        cell.setWidth(cell.width() * pair.copied_share)
        _paint_bar(painter, cell, inks.accent)

    def _paint_pipe(self, painter: QPainter, pipe: QRectF) -> None:
        """The arrow is dashed while the copy is only planned."""
        inks = self.inks
        pair = self.pair
        if not pair.is_copying:
            if not pair.disk_note:
                color = inks.accent if pair.copy.exists else inks.muted
                _paint_arrow(painter, pipe, color, is_dashed=not pair.copy.exists)
            return
        _paint_bar(painter, pipe, faded(inks.accent, 0.3))
        radius = _BAR_HEIGHT / 2 + 0.5
        offset = _flowed_pixels(pair) % _DOT_DISTANCE
        painter.setBrush(inks.accent)
        for x in range(round(pipe.left() + radius) + offset, round(pipe.right() - radius), _DOT_DISTANCE):
            painter.drawEllipse(QPointF(x, pipe.center().y()), radius, radius)


def _flowed_pixels(pair: CardPair) -> int:
    """Return how far the dots have moved. The disk's bar grows several times more slowly."""
    return round(pair.copied_share * _DOTS_PER_COPY * _DOT_DISTANCE)


def _paint_bar(painter: QPainter, cell: QRectF, color: QColor) -> None:
    bar = QRectF(cell.left(), cell.center().y() - _BAR_HEIGHT / 2, cell.width(), _BAR_HEIGHT)
    box(painter, bar, _BAR_HEIGHT / 2, color)


def _paint_arrow(painter: QPainter, cell: QRectF, color: QColor, *, is_dashed: bool) -> None:
    tip = QPointF(cell.right() - 1, cell.center().y())
    draw_line(painter, line_pen(color, 1.5, is_dashed=is_dashed), tip.x(), tip.y(), cell.left(), tip.y())
    painter.setPen(line_pen(color, 1.5))
    painter.drawPolyline([tip + QPointF(-5, -4), tip, tip + QPointF(-5, 4)])


def _paint_icon(painter: QPainter, left: float, line: QRectF, drawing: Drawing) -> None:
    top = line.center().y() - _ICON_PIXELS / 2
    icon(*drawing).paint(painter, round(left), round(top), _ICON_PIXELS, _ICON_PIXELS)


def _folder(frame: QRectF) -> QPainterPath:
    body = QPainterPath()
    body.addRoundedRect(frame, _RADIUS, _RADIUS)
    tab = QPainterPath()
    tab.addRoundedRect(QRectF(frame.left(), frame.top() - _HEADROOM, frame.width() / 3, 4 * _HEADROOM), 5, 5)
    return body.united(tab)
