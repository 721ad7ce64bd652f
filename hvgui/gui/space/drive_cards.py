"""A card for each node of the pool, with its cache and its drives. They can be selected by mouse and keyboard."""

import math
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import cast

from PySide6.QtCore import QPoint, QPointF, QRectF, Qt
from PySide6.QtGui import (
    QColor,
    QFocusEvent,
    QKeyEvent,
    QPainter,
    QRegion,
    QResizeEvent,
)
from PySide6.QtWidgets import QSizePolicy

from hvgui.cluster.records.storage_pool import Drive, DriveKey, DriveState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink, Tone
from hvgui.cluster.rules.knowledge.assumed_figures import with_pool_mark
from hvgui.cluster.rules.storage.pool_capacity import capacity, data_shares
from hvgui.cluster.rules.storage.pool_health import drive_name
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import CENTER, LEFT, RIGHT, box, dashed_box, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.graphs.colors import ColorRole, line_color, stack_color
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.pool_states import MEDIA_TITLES, drive_title, missing_bytes, node_drives_text
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Ref, drive_ref, node_ref
from hvgui.gui.style.icons import icon
from hvgui.gui.style.painting import line_pen
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.core.problems import capitalized

_GAP = 10
_PAD = 10
_DRIVE_GAP = 4
_ICON = 16
_FEW_NODES = 8
_CARD_LETTERS, _NARROW_CARD_LETTERS = 32, 24
_MIN_DRIVE_WIDTH = 9
_DRIVE_HEIGHTS = (88, 40, 22)
"""For one, two and more rows of cards."""
_THIN_CACHE = 9
_MIN_MISSING = 4.0
"""The height of missing data. A few gigabytes on a drive of terabytes would be invisible."""


@dataclass(frozen=True)
class DriveSlot:
    """What is drawn of a drive."""

    ref: Ref
    is_cache: bool
    label: str
    tone: Tone | None
    used_share: float
    missing_share: float | None
    """The share of the drive's size that is out of date. None: nothing is."""
    description: str
    is_weak: bool = False
    """The drive works, but has a warning."""
    is_new: bool = False
    """A job has added it."""
    is_planned: bool = False
    """The pool doesn't have it yet."""


@dataclass(frozen=True)
class NodeDrives:
    """What is drawn of a node."""

    ref: Ref
    name: str
    look: Drawing
    note: tuple[str, Tone]
    slots: tuple[DriveSlot, ...]


def cards_of(view: ClusterView) -> tuple[NodeDrives, ...]:
    """Return the cards of the pool's nodes, by name."""
    cluster, pool = view.cluster, view.cluster.pool
    missing = missing_bytes(pool)
    room = capacity(pool)
    shares = data_shares(pool)

    def slot(drive: Drive, node_bytes: int) -> DriveSlot:
        look = look_of(cluster, drive_ref(drive.key))
        lines = [capitalized(drive_name(cluster, drive.key)), f"{drive_title(drive)}, {look.state}"]
        used_share = min(1.0, shares.get(drive.key, 0.0) * room.footprint_bytes / drive.size_bytes)
        lacks = None
        if not drive.is_cache and drive.state is DriveState.OK:
            lines.append(tr("{size} used", size=format_bytes(used_share * drive.size_bytes)))
            if drive.key in missing or (drive.node, 0) in missing:
                lacks = missing.get(drive.key, 0.0) / drive.size_bytes + missing.get((drive.node, 0), 0.0) / node_bytes
                lines.append(tr("{size} to copy", size=format_bytes(lacks * drive.size_bytes)))
        lines = [with_pool_mark(line, cluster) for line in lines]
        label = tr("{media} cache", media=MEDIA_TITLES[drive.media]) if drive.is_cache else ""
        is_weak = look.state == drive.warning
        return DriveSlot(
            drive_ref(drive.key), drive.is_cache, label, look.rating, used_share, lacks, "\n".join(lines), is_weak
        )

    cards = []
    nodes = [cluster.nodes[node_id] for node_id in pool.nodes]
    for node in sorted(nodes, key=lambda node: name_key(node.name)):
        drives = sorted(pool.drives_of(node.id), key=lambda drive: (not drive.is_cache, drive.number))
        node_bytes = sum(drive.size_bytes for drive in drives if not drive.is_cache)
        slots = tuple(slot(drive, node_bytes) for drive in drives)
        ref = node_ref(node.id)
        drawing = look_of(cluster, ref).drawing
        cards.append(NodeDrives(ref, node.name, drawing, node_drives_text(cluster, node.id), slots))
    return tuple(cards)


def with_planned_drives(cards: Sequence[NodeDrives], drives: Sequence[Drive]) -> tuple[NodeDrives, ...]:
    """Return the cards with empty drives that are yet to come, at the end or in the place of old ones."""
    changed = []
    for card in cards:
        planned = {drive_ref(drive.key): drive for drive in drives if node_ref(drive.node) == card.ref}
        if not planned:
            changed.append(card)
            continue
        slots = {slot.ref: slot for slot in card.slots}
        for ref, drive in planned.items():
            description = tr("New drive: {drive}", drive=drive_title(drive))
            slots[ref] = DriveSlot(ref, drive.is_cache, "", None, 0.0, None, description, is_planned=True)
        note = counted(len(planned), "{count} new drive", "{count} new drives")
        changed.append(replace(card, note=(note, Ink.ACCENT), slots=tuple(slots.values())))
    return tuple(changed)


def with_marked_drives(cards: Sequence[NodeDrives], keys: Collection[DriveKey]) -> tuple[NodeDrives, ...]:
    """Return the cards with these drives marked as new."""
    refs = set(map(drive_ref, keys))
    marked = []
    for card in cards:
        slots = tuple(replace(slot, is_new=slot.ref in refs) for slot in card.slots)
        marked.append(replace(card, slots=slots))
    return tuple(marked)


class DriveCards(PaintedChart):
    """A card for each node. They wrap into rows, and the widget is as high as they need. Its items are `Ref`s."""

    def __init__(self, *, tall_drive_height: int = _DRIVE_HEIGHTS[0]) -> None:
        """`tall_drive_height`: that of the drives while all cards are in one row."""
        super().__init__("drive cards", tr("Nodes and their drives"))
        self._drive_heights = (tall_drive_height, *_DRIVE_HEIGHTS[1:])
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        self.cards: tuple[NodeDrives, ...] = ()
        self.places: dict[Ref, QRectF] = {}
        """Where each node and drive is, in reading order."""
        self.menu_wanted.connect(self._choose_for_menu)

    def _choose_for_menu(self, _place: QPoint, ref: Ref) -> None:
        """Select the object first, because the window's menus act on its selection."""
        self.choose(ref)

    def show_cards(self, cards: tuple[NodeDrives, ...]) -> None:
        """Show the pool as it is now."""
        if cards != self.cards:
            self.cards = cards
            self._lay_out()
            if self.current not in self.places:
                self.current = None
            self.show_change()

    def items(self) -> list[Ref]:
        return list(self.places)

    def place_of(self, item: Ref) -> QRectF:
        return self.places[item]

    def text_of(self, item: Ref) -> str:
        for card in self.cards:
            if card.ref == item:
                return f"{card.name}\n{card.note[0]}"
            for slot in card.slots:
                if slot.ref == item:
                    return slot.description
        return ""

    def summary(self) -> str:
        return tr("Arrow keys move between nodes and drives. Shift+F10 opens the menu of one.")

    # Layout

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._lay_out()

    @property
    def _title_height(self) -> int:
        return self.fontMetrics().height() + 18

    def _lay_out(self) -> None:
        self.places = {}
        count = len(self.cards)
        if not count:
            return
        min_letters = _CARD_LETTERS if count <= _FEW_NODES else _NARROW_CARD_LETTERS
        least = min_letters * self.fontMetrics().averageCharWidth()
        rows = math.ceil(count / max(1, (self.width() + _GAP) // (least + _GAP)))
        columns = math.ceil(count / rows)
        width = max(4.0 * _PAD, (self.width() - _GAP * (columns - 1)) / columns)
        drive_height = self._drive_heights[min(rows, len(_DRIVE_HEIGHTS)) - 1]
        inside = [dict(self._slots_in(card, width - 2 * _PAD, drive_height)) for card in self.cards]
        height = self._title_height + max(area.bottom() for slots in inside for area in slots.values()) + _PAD
        for number, (card, slots) in enumerate(zip(self.cards, inside, strict=True)):
            left, top = number % columns * (width + _GAP), number // columns * (height + _GAP)
            self.places[card.ref] = QRectF(left, top, width, height)
            self.places |= {ref: area.translated(left + _PAD, top + self._title_height) for ref, area in slots.items()}
        self.setFixedHeight(math.ceil(rows * (height + _GAP) - _GAP))

    def _slots_in(self, card: NodeDrives, width: float, drive_height: int) -> Iterator[tuple[Ref, QRectF]]:
        """Yield where the cache and the drives are inside a card. Many drives take several flatter rows."""
        top = 0.0
        for is_cache in (True, False):
            slots = [slot for slot in card.slots if slot.is_cache is is_cache]
            if not slots:
                continue
            rows = math.ceil(len(slots) / max(1, (width + _DRIVE_GAP) // (_MIN_DRIVE_WIDTH + _DRIVE_GAP)))
            columns = math.ceil(len(slots) / rows)
            slot_width = (width - _DRIVE_GAP * (columns - 1)) / columns
            height = max(14.0, (drive_height + _DRIVE_GAP) / rows - _DRIVE_GAP)
            if is_cache:
                height = _THIN_CACHE if drive_height == _DRIVE_HEIGHTS[-1] else self.fontMetrics().height() + 4
            for number, slot in enumerate(slots):
                row, column = divmod(number, columns)
                yield (
                    slot.ref,
                    QRectF(column * (slot_width + _DRIVE_GAP), top + row * (height + _DRIVE_GAP), slot_width, height),
                )
            top += rows * (height + _DRIVE_GAP) + 2

    def item_at(self, place: QPointF) -> Ref | None:
        """A drive comes before the node around it."""
        return next((ref for ref, area in reversed(self.places.items()) if area.contains(place)), None)

    # The keyboard

    def focusInEvent(self, event: QFocusEvent) -> None:
        """Select the first drive if the focus comes by keyboard, so that it's visible."""
        super().focusInEvent(event)
        is_by_key = event.reason() in (Qt.FocusReason.TabFocusReason, Qt.FocusReason.BacktabFocusReason)
        if is_by_key and self.cards:
            self.choose(self.current or self.cards[0].slots[0].ref)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Esc selects nothing. In a dialog, it still closes that."""
        if event.key() == Qt.Key.Key_Escape:
            self.show_chosen(None)
            self.chosen.emit(())
        super().keyPressEvent(event)

    def next_item(self, across: int, down: int) -> Ref | None:
        """Up and Down lead to what is next above or below. A node is where its title is."""
        if self.current is None or not down:
            return cast("Ref | None", super().next_item(across, 0))
        here = self.places[self.current]
        beyond = []
        for ref, area in self.places.items():
            distance = math.copysign(1, down) * (area.top() - here.top())
            if distance > 1:
                beyond.append((round(distance), abs(area.center().x() - here.center().x()), ref))
        return min(beyond)[2] if beyond else None

    # Painting

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        for card in self.cards:
            if visible.intersects(self.places[card.ref].toRect()):
                self._paint_card(painter, card)
        if self.current is not None:
            box(painter, self.places[self.current], 4, None, self.inks.tone(Ink.ACCENT if self.hasFocus() else None), 2)

    def _paint_card(self, painter: QPainter, card: NodeDrives) -> None:
        inks = self.inks
        area = self.places[card.ref]
        note, tone = card.note
        title = QRectF(area.left() + _PAD, area.top() + 1, area.width() - 2 * _PAD, self._title_height)
        text_area = title.adjusted(_ICON + 6, 0, 0, 0)
        fits = text_width(inks.bold, card.name) + text_width(inks.body, note) + 6 <= text_area.width()
        # A card without room for its note has the note's color as its border.
        box(painter, area, 6, inks.scheme.base, inks.border if fits or tone is Ink.MUTED else inks.tone(tone))
        look = ("refresh", tone) if tone is Rating.IN_PROGRESS and not fits else card.look
        icon(*look).paint(painter, round(title.left()), round(title.center().y()) - _ICON // 2, _ICON, _ICON)
        write(painter, text_area, card.name, inks.bold, inks.text, LEFT)
        if fits:
            write(painter, text_area, note, inks.body, inks.tone(tone), RIGHT)
        for slot in card.slots:
            self._paint_slot(painter, slot, self.places[slot.ref].adjusted(0.5, 0.5, -0.5, -0.5))

    def _paint_slot(self, painter: QPainter, slot: DriveSlot, area: QRectF) -> None:
        scheme = colors()
        if slot.is_planned:
            dashed_box(painter, area, 3, self.inks.accent)
            write(painter, area, "+", self.inks.bold, self.inks.accent, CENTER)
            return
        is_lost = slot.tone is Rating.BAD
        is_away = slot.tone is Rating.WARNING and not slot.is_weak
        edge = scheme.border
        if is_lost:
            edge = scheme.bad
        elif is_away:
            edge = scheme.muted
        elif slot.is_weak:
            edge = scheme.warning
        painter.setPen(line_pen(edge, is_dashed=is_away))
        painter.setBrush(QColor(scheme.red_band if is_lost else scheme.window))
        painter.drawRoundedRect(area, 3, 3)
        if is_lost or slot.is_weak:
            size = round(min(_ICON, area.width() - 1, area.height() - 1))
            corner = (area.center() - QPointF(size / 2, size / 2)).toPoint()
            sign = icon("x", Rating.BAD) if is_lost else icon("alert-triangle", Rating.WARNING)
            sign.paint(painter, corner.x(), corner.y(), size, size)
        elif slot.is_cache and area.height() > _THIN_CACHE:
            labels = (slot.label, tr("Cache"))
            fitting = (label for label in labels if self.fontMetrics().horizontalAdvance(label) < area.width() - 4)
            write(painter, area, next(fitting, ""), self.inks.body, self.inks.muted, CENTER)
        elif slot.used_share and not slot.is_cache:
            used = QRectF(area)
            used.setTop(area.bottom() - max(_MIN_MISSING, slot.used_share * area.height()))
            box(painter, used, 2, stack_color(ColorRole.LIMIT if is_away else ColorRole.STEP, 0))
            if slot.missing_share is not None:
                used.setHeight(min(used.height(), max(_MIN_MISSING, slot.missing_share * area.height())))
                box(painter, used, 2, line_color(ColorRole.STALL))
        if slot.is_new and not (is_lost or is_away or slot.is_weak):
            box(painter, area, 3, None, self.inks.accent, 1.5)
