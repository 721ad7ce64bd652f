"""Where the parts of a row are, and how they look."""

from collections.abc import Sequence
from typing import NamedTuple

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QColor, QFontMetrics, QPainter

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.gui.cards.card_style import LEFT, RIGHT, CardStyle, box, faded, text_width, write
from hvgui.gui.jobs.lanes.painting import SIGNS, LanePainter, LaneScale
from hvgui.gui.jobs.vm_table.model import Content, TableColumn, link_text
from hvgui.gui.jobs.vm_table.rows import VmRow
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.painting import line_pen

GAP = 8
ICON_PIXELS = 16
BEFORE_TEXT = ICON_PIXELS + GAP
"""The room for an icon or a check box."""
_MAX_TEXT_SHARE = 0.28
_MIN_LANE_SHARE = 0.1
_WRAPPED = int(LEFT) | int(Qt.TextFlag.TextWordWrap)


def row_height(inks: CardStyle) -> int:
    """Return the height of a row, in which a long reason has two lines."""
    return 2 * QFontMetrics(inks.small).height() + 5


def wanted_width(inks: CardStyle, entry: TableColumn, rows: Sequence[VmRow], *, is_steered: bool) -> int:
    """Return the width that a column needs for these rows. 0: they have nothing in it."""
    if entry.column.follows_lane:
        rows = [row for row in rows if not row.reason]
    texts = [text for row in rows if (text := entry.cell_of(row).text)]
    if not texts:
        return 0
    font = inks.bold if entry.content is Content.NAME else inks.body
    width = max(text_width(inks.small, entry.column.title), *(text_width(font, text) for text in texts))
    behind_text = ICON_PIXELS if is_steered else 0
    icons = {Content.NAME: BEFORE_TEXT + behind_text, Content.TARGET: behind_text}
    return width + icons.get(entry.content, 0) + 2 * GAP + 2


def share_width(columns: Sequence[TableColumn], wanted: Sequence[int], width: int) -> list[int]:
    """Return the width of each column. In a narrow table, the sizes go first, and then the longest texts shrink."""
    of_texts = [0 if entry.column.share else own for entry, own in zip(columns, wanted, strict=True)]
    room = (1 - _MIN_LANE_SHARE) * width
    limit = int(_MAX_TEXT_SHARE * width)
    link_width = of_texts[-1]  # Half of a cure would lack its size.
    room -= link_width
    of_texts[-1] = 0
    if sum(min(limit, own) for own in of_texts) > room:
        is_spared = [entry.content is Content.OWN and not entry.column.follows_lane for entry in columns]
        of_texts = [0 if spared else own for spared, own in zip(is_spared, of_texts, strict=True)]
    while limit > 0 and sum(min(limit, own) for own in of_texts) > room:
        limit -= 1
    widths = [*(min(limit, own) for own in of_texts[:-1]), int(link_width)]
    shares = [entry.column.share if own else 0.0 for entry, own in zip(columns, wanted, strict=True)]
    if not any(shares):
        shares = [float(entry.content is Content.LANE) for entry in columns]
    free_width = width - sum(widths)
    return [own + int(free_width * share / sum(shares)) for own, share in zip(widths, shares, strict=True)]


def paint_check_box(painter: QPainter, inks: CardStyle, cell: QRectF, state: Qt.CheckState, *, is_locked: bool) -> None:
    """Paint a check box at the start of a cell, as the style sheet does those of forms."""
    place = QRectF(cell.left(), round(cell.center().y() - ICON_PIXELS / 2), ICON_PIXELS - 1, ICON_PIXELS - 1)
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    if state is Qt.CheckState.Unchecked:
        box(painter, place, 3, QColor(inks.scheme.base), inks.muted)
        return
    box(painter, place, 3, inks.muted if is_locked else inks.accent)
    corners = ((4, 7.8), (6.6, 10.4), (11.2, 4.8)) if state is Qt.CheckState.Checked else ((4, 7.5), (11, 7.5))
    painter.setPen(line_pen(inks.on_accent, 1.8))
    painter.drawPolyline([place.topLeft() + QPointF(*corner) for corner in corners])


class RowLook(NamedTuple):
    """What the look of a row depends on besides the row."""

    is_selected: bool
    has_focus: bool
    is_ticked: bool | None
    """None: the row can't be steered."""
    has_target_menu: bool
    is_pinned: bool
    is_marked: bool = False
    """Whether the user points at its block."""


class RowPlaces(NamedTuple):
    """The cells of one row, without their padding."""

    columns: Sequence[TableColumn]
    cells: Sequence[QRectF]
    whole: QRectF

    def cell(self, content: Content) -> QRectF:
        """Return the cell with this content, or an empty one."""
        pairs = zip(self.columns, self.cells, strict=True)
        return next((cell for entry, cell in pairs if entry.content is content), QRectF())

    def link(self, inks: CardStyle, row: VmRow) -> QRectF:
        """Return where a row has its cure or its Cancel."""
        text = link_text(row)
        if not text:
            return QRectF()
        if not row.reason:
            return self.cell(Content.LINK)
        place = self.whole.adjusted(0, 0, -GAP, 0)
        place.setLeft(place.right() - text_width(inks.body, text) - 2)
        return place

    def reason(self, inks: CardStyle, row: VmRow) -> QRectF:
        """Return the room from the last cell that has something to the link."""
        place = self.whole.adjusted(0, 0, -GAP, 0)
        for entry, cell in zip(self.columns, self.cells, strict=True):
            if entry.content is Content.LANE:
                break
            if entry.cell_of(row).text and cell.width() > 0:
                place.setLeft(cell.right() + 2 * GAP)
        if link_text(row):
            place.setRight(self.link(inks, row).left() - GAP)
        return place


class RowPainter:
    """Paints one row."""

    def __init__(self, painter: QPainter, inks: CardStyle, places: RowPlaces, row: VmRow, look: RowLook) -> None:
        self._painter = painter
        self._inks = inks
        self._places = places
        self._row = row
        self._look = look
        self._ink = QColor(inks.scheme.on_selected) if look.is_selected else inks.text
        if look.is_ticked is False:
            self._ink = inks.muted

    def paint(self, scale: LaneScale, now_seconds: float | None) -> None:
        """Paint all of it. `now_seconds`: where the present has its line."""
        row = self._row
        self._paint_ground()
        for entry, place in zip(self._places.columns, self._places.cells, strict=True):
            if place.width() <= 0 or (row.reason and entry.content is Content.LANE):
                continue
            if entry.content is Content.NAME:
                self._paint_name(place)
            elif entry.content is Content.TARGET:
                self._paint_target(place)
            elif entry.content is Content.LANE:
                self._paint_lane(place, scale, now_seconds)
            elif entry.content is not Content.LINK and not (row.reason and entry.column.follows_lane):
                self._paint_cell(entry, place)
        if row.reason:
            self._paint_reason(self._places.reason(self._inks, row))
        self._paint_link()

    def _paint_ground(self) -> None:
        inks = self._inks
        whole = self._places.whole
        if self._look.is_selected:
            self._painter.fillRect(whole, QColor(inks.scheme.selected))
        self._painter.fillRect(QRectF(whole.left(), whole.bottom() - 1, whole.width(), 1), inks.border)
        if self._look.is_marked:
            box(self._painter, whole, 0, faded(inks.accent, 0.08), inks.accent, 2)
        elif self._look.has_focus:
            box(self._painter, whole, 0, None, inks.accent)

    def _paint_icon(self, icon: Drawing, left: float) -> None:
        corner = QPointF(round(left), round(self._places.whole.center().y() - ICON_PIXELS / 2))
        self._painter.drawPixmap(corner, pixmap(*icon, ICON_PIXELS))

    def _paint_name(self, place: QRectF) -> None:
        row = self._row
        inks = self._inks
        sign = row.sign or SIGNS[row.rating]
        if row.reason and row.rating is Rating.UNKNOWN:
            sign = ("info-circle", Ink.MUTED)  # It doesn't wait for anything.
        if self._look.is_ticked is None:
            self._paint_icon(sign, place.left())
        else:
            state = Qt.CheckState.Checked if self._look.is_ticked else Qt.CheckState.Unchecked
            paint_check_box(self._painter, inks, place, state, is_locked=bool(row.why_ticked))
        place = place.adjusted(BEFORE_TEXT, 0, 0, 0)
        if self._look.is_ticked and row.rating.is_trouble and not row.reason:
            place.adjust(0, 0, -ICON_PIXELS, 0)
            self._paint_icon(sign, place.left() + min(place.width(), text_width(inks.bold, row.name)) + GAP / 2)
        write(self._painter, place, row.name, inks.bold, self._ink, LEFT)

    def _paint_target(self, place: QRectF) -> None:
        inks = self._inks
        target = self._row.target
        if not target or not self._look.has_target_menu:
            write(self._painter, place, target, inks.body, self._ink, LEFT)
            return
        font = inks.bold if self._look.is_pinned else inks.body
        place = place.adjusted(0, 0, GAP - ICON_PIXELS, 0)
        write(self._painter, place, target, font, inks.accent, LEFT)
        self._paint_icon(("chevron-down", Ink.ACCENT), place.left() + min(place.width(), text_width(font, target)) + 2)

    def _paint_lane(self, place: QRectF, scale: LaneScale, now_seconds: float | None) -> None:
        self._painter.setRenderHint(QPainter.RenderHint.Antialiasing, False)
        lane = LanePainter(self._painter, self._inks, place, scale)
        lane.paint_bars(self._row.stretches, place.adjusted(0, 4, 0, -5))
        if now_seconds is not None:
            lane.paint_now(now_seconds)

    def _paint_cell(self, entry: TableColumn, place: QRectF) -> None:
        cell = entry.cell_of(self._row)
        if cell.paint is not None:
            self._painter.save()
            cell.paint(self._painter, place)
            self._painter.restore()
            return
        ink = self._inks.tone(cell.rating) if cell.rating is not None and cell.rating.is_trouble else self._ink
        write(self._painter, place, cell.text, self._inks.body, ink, RIGHT if entry.column.follows_lane else LEFT)

    def _paint_reason(self, place: QRectF) -> None:
        row = self._row
        inks = self._inks
        ink = inks.muted
        if row.rating.is_trouble:
            ink = self._ink
            if self._look.is_ticked is not None:  # Otherwise the icon stands before the name.
                self._paint_icon(SIGNS[row.rating], place.left())
                place = place.adjusted(BEFORE_TEXT - 2, 0, 0, 0)
        if text_width(inks.body, row.reason) <= place.width():
            write(self._painter, place, row.reason, inks.body, ink, LEFT)
            return
        self._painter.setFont(inks.small)
        self._painter.setPen(ink)
        self._painter.drawText(place, _WRAPPED, _within(row.reason, QFontMetrics(inks.small), place))

    def _paint_link(self) -> None:
        row = self._row
        inks = self._inks
        is_disabled = row.cure is None and bool(row.why_not_cancel)
        ink = faded(inks.muted, 0.6) if is_disabled else inks.accent
        write(self._painter, self._places.link(inks, row), link_text(row), inks.body, ink, RIGHT)


def _within(text: str, metrics: QFontMetrics, place: QRectF) -> str:
    """Return as many words as fit. The tooltip has all of them."""
    words = text.split(" ")
    while len(words) > 1 and metrics.boundingRect(place.toRect(), _WRAPPED, text).height() > place.height():
        words.pop()
        text = " ".join(words) + "..."
    return text
