"""What is in each slot of a VM, as one row of cards. If they don't fit, similar ones are gathered."""

import enum
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple

from PySide6.QtCore import QRectF, QSize
from PySide6.QtGui import QColor, QPainter, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Controller, Slot
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.guests import bus_order, guest_disks
from hvgui.cluster.values.units import format_bytes, format_percent
from hvgui.gui.cards.card_style import LEFT, box, dashed_box, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart, PictureSpot
from hvgui.gui.features.storage.disks.disk_traffic import new_disk_name
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.disks.disk_slots import likely_dvd_slots, slot_text

_MIN_CARD_LINES = 5.2
_MAX_CARD_LINES = 7.6
"""The width of a card, in heights of a line."""
_FEW_SLOTS = 8
"""The free slots of a controller are only worth a word when they run out."""
_GAP = 6
_CONTROLLER_GAP = 8
_PADDING = 7
_ICON_SIZE = 16
_MAX_TOOLTIP_LINES = 8


class CardKind(enum.Enum):
    """What a card stands for. The value is its icon."""

    DISK = Kind.DISK.icon
    DVD = "disc"
    NEW = "circle-plus"
    EMPTY = "circle"


class SlotCard(NamedTuple):
    """One drive, or several from its slot on."""

    slot: Slot
    kind: CardKind
    title: str
    detail: str
    tooltip: str
    size_bytes: int = 0
    done_share: float = 0.0
    """How much of a new disk is there, 0..1."""

    @property
    def controller(self) -> str:
        """Such as `SCSI 0`. The four slots of IDE count as one controller."""
        return _controller_of(self.slot)


def _controller_of(slot: Slot) -> str:
    bus, controller_number, _ = slot
    if bus is Controller.IDE:
        return label(bus)
    return f"{label(bus)} {controller_number}"


def slot_cards(cluster: Cluster, vm: VirtualMachine, new_slots: Mapping[Slot, float]) -> list[SlotCard]:
    """Return a card for each disk, each DVD drive and each empty SCSI controller, in the order of their slots."""
    cards = [*_disk_cards(cluster, vm, new_slots), *_dvd_cards(cluster, vm)]
    used_controllers = {card.controller for card in cards}
    for controller_number in range(vm.scsi_controller_count):
        slot = (Controller.SCSI, controller_number, 0)
        if _controller_of(slot) not in used_controllers:
            tooltip = tr("SCSI controller {number} has no drives.", number=controller_number)
            cards.append(SlotCard(slot, CardKind.EMPTY, tr("No drives"), "", tooltip))
    return sorted(cards, key=lambda card: bus_order(card.slot))


def _disk_cards(cluster: Cluster, vm: VirtualMachine, new_slots: Mapping[Slot, float]) -> Iterator[SlotCard]:
    for seen in guest_disks(vm):
        disk = seen.disk
        kind = CardKind.DISK
        name = tr("Data")
        if disk.slot in new_slots:
            kind = CardKind.NEW
        elif any(partition.boot for partition in seen.contents.partitions):
            name = tr("System")
        size_bytes = disk.size_bytes
        size = format_bytes(size_bytes)
        if kind is CardKind.DISK and source_of(cluster, Input.DISK_SIZES, disk).is_guess:
            size_bytes = 0
            size = tr("Size unknown")
        tooltip = f"{slot_text(disk.slot)}: {disk.name}, {size}."
        # A location in front of a new disk's name would read as another number for it.
        title = new_disk_name(disk) if kind is CardKind.NEW else _title(disk.slot, name)
        done_share = new_slots.get(disk.slot, 0.0)
        yield SlotCard(disk.slot, kind, title, _filled_text(size, done_share), tooltip, size_bytes, done_share)


def _filled_text(size: str, done_share: float) -> str:
    if done_share in (0.0, 1.0):
        return size
    return tr("{share} of {size}", share=format_percent(done_share), size=size)


def _dvd_cards(cluster: Cluster, vm: VirtualMachine) -> Iterator[SlotCard]:
    slots = likely_dvd_slots(cluster, vm)
    if not source_of(cluster, RecordFact.DVD_SLOTS, vm).is_known:
        detail = tr("Assumed")
    elif not vm.discs:
        detail = tr("Empty")
    elif len(slots) == 1:
        detail = vm.discs[0].file_name
    else:
        detail = ""  # It isn't recorded which drive has which disc.
    for slot in slots:
        tooltip = tr("{slot}: DVD drive. {detail}", slot=slot_text(slot), detail=detail)
        yield SlotCard(slot, CardKind.DVD, _title(slot, tr("DVD")), detail, tooltip)


def _title(slot: Slot, name: str) -> str:
    bus, controller_number, location = slot
    if bus is Controller.IDE:
        return f"{controller_number}:{location}  {name}"
    return f"{location}  {name}"


def gathered(cards: Sequence[SlotCard], max_count: int) -> list[SlotCard]:
    """Return fewer cards, if there are too many: one for each kind on a controller, or else for old and new drives."""
    if len(cards) <= max_count:
        return list(cards)
    by_kind: dict[tuple[str, CardKind], list[SlotCard]] = {}
    by_age: dict[tuple[str, bool], list[SlotCard]] = {}
    for card in cards:
        by_kind.setdefault((card.controller, card.kind), []).append(card)
        by_age.setdefault((card.controller, card.kind is CardKind.NEW), []).append(card)
    if len(by_kind) <= max_count:
        return [_as_one_card(similar) for similar in by_kind.values()]
    return [_as_one_card(similar) for similar in by_age.values()]


def _as_one_card(cards: Sequence[SlotCard]) -> SlotCard:
    first = cards[0]
    if len(cards) == 1:
        return first
    title = tr("{count} drives", count=len(cards))
    if first.kind is CardKind.NEW:
        title = tr("{count} new", count=len(cards))
    lines = [card.tooltip for card in cards[:_MAX_TOOLTIP_LINES]]
    if len(cards) > len(lines):
        lines.append(tr("and {count} more", count=len(cards) - len(lines)))
    detail = ""
    size_bytes = sum(card.size_bytes for card in cards)
    if size_bytes and all(card.size_bytes for card in cards if card.kind is CardKind.DISK):
        detail = format_bytes(size_bytes)
    done_share = sum(card.done_share for card in cards) / len(cards)
    return SlotCard(first.slot, first.kind, title, detail, "\n".join(lines), size_bytes, done_share)


class SlotCards(PaintedChart):
    """The controllers side by side, each with its name above its cards."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("slots", tr("Controllers and their drives"), parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.cards: list[SlotCard] = []
        self._basis: object = None
        self._slots_per_controller = 0
        self._has_unread_disks = False

    def show_vm(self, cluster: Cluster, vm: VirtualMachine, new_slots: Mapping[Slot, float]) -> None:
        """Show a VM with its new disks, and how much of each is there."""
        basis = (vm, new_slots, cluster.sources)
        if basis == self._basis:
            return
        self._basis = basis
        cards = slot_cards(cluster, vm, new_slots)
        if cards == self.cards:
            return
        old_boxes = self._boxes()
        old_drives = self._drives_basis()
        self.cards = cards
        self._slots_per_controller = cluster.profile.limits.disks_per_scsi_controller
        self._has_unread_disks = source_of(cluster, RecordFact.DISK_LIST, vm).is_guess
        if self._drives_basis() == old_drives:
            self._update_changed_cards(old_boxes)
        else:
            self.show_change()

    def _drives_basis(self) -> object:
        """Return what the headings and the description depend on."""
        drives = [(card.slot, card.kind, card.tooltip) for card in self.cards]
        return drives, self._slots_per_controller, self._has_unread_disks

    def _update_changed_cards(self, old_boxes: Sequence[tuple[SlotCard, QRectF]]) -> None:
        """While a disk is written, only its own card changes."""
        for (old_card, old_rect), (card, rect) in zip(old_boxes, self._boxes(), strict=True):
            if rect != old_rect:
                self.update()
            elif card != old_card:
                self.update(rect.toAlignedRect())

    def sizeHint(self) -> QSize:
        return QSize(240, 3 * self.inks.line + 2 * _PADDING)

    def _boxes(self) -> list[tuple[SlotCard, QRectF]]:
        line = self.inks.line
        controller_count = len({card.controller for card in self.cards})
        room = self.width() + _GAP - _CONTROLLER_GAP * (controller_count - 1)
        cards = gathered(self.cards, int(room / (_MIN_CARD_LINES * line)))
        step = int(min(_MAX_CARD_LINES * line + _GAP, room / max(1, len(cards))))
        spare = int(room) - step * len(cards)
        top = line + 4
        boxes = []
        left = 0
        for _, of_controller in groupby(cards, key=lambda card: card.controller):
            for card in of_controller:
                extra = 0
                if card.kind is CardKind.NEW:  # A long name gets the room that the row has left.
                    title_width = self._words_width(card) + _ICON_SIZE + 2 * (_GAP + _PADDING)
                    extra = min(spare, max(0, int(title_width) - step))
                spare -= extra
                boxes.append((card, QRectF(left, top, step + extra - _GAP, self.height() - top)))
                left += step + extra
            left += _CONTROLLER_GAP
        return boxes

    def _words_width(self, card: SlotCard) -> int:
        return max(text_width(self.inks.small_bold, card.title), text_width(self.inks.small, card.detail))

    def spots(self) -> list[PictureSpot]:
        return [PictureSpot(rect, card.tooltip) for card, rect in self._boxes()]

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        areas: dict[str, QRectF] = {}
        for card, rect in self._boxes():
            if visible.intersects(rect.toAlignedRect()):
                self._paint_card(painter, card, rect)
            areas[card.controller] = rect.united(areas.get(card.controller, rect))
        for controller, area in areas.items():
            line = QRectF(area.left(), 0, area.width(), self.inks.line)
            if visible.intersects(line.toAlignedRect()):
                self._paint_heading(painter, controller, line)

    def _paint_heading(self, painter: QPainter, controller: str, line: QRectF) -> None:
        inks = self.inks
        write(painter, line, controller, inks.bold, inks.text, LEFT)
        cards = [card for card in self.cards if card.controller == controller]
        if cards[0].slot[0] is Controller.IDE:
            return
        drives = [card for card in cards if card.kind is not CardKind.EMPTY]
        free_count = self._slots_per_controller - len(drives)
        free = tr("{count} free", count=free_count) if free_count < _FEW_SLOTS else ""
        if self._has_unread_disks:
            free = tr("not read")
        rest = line.adjusted(text_width(inks.bold, controller) + _GAP, 0, 0, 0)
        if text_width(inks.small, free) <= rest.width():
            write(painter, rest, free, inks.small, inks.muted, LEFT)

    def _paint_card(self, painter: QPainter, card: SlotCard, rect: QRectF) -> None:
        inks = self.inks
        title_color = inks.text
        tint = Ink.MUTED
        if card.kind is CardKind.NEW:
            title_color = inks.accent
            tint = Ink.ACCENT
            dashed_box(painter, rect, 5, inks.accent, card.done_share)
        else:
            box(painter, rect, 5, QColor(inks.scheme.window), inks.border)
        line = QRectF(rect.left() + _PADDING, rect.top() + 5, rect.width() - _PADDING - 2, inks.line)
        has_room_for_icon = line.width() >= self._words_width(card) + _ICON_SIZE + _GAP
        if has_room_for_icon:
            painter.drawPixmap(line.topLeft(), pixmap(card.kind.value, tint, _ICON_SIZE))
            line.setLeft(line.left() + _ICON_SIZE + _GAP)
        write(painter, line, card.title, inks.small_bold, title_color, LEFT)
        write(painter, line.translated(0, inks.line), card.detail, inks.small, inks.muted, LEFT)
