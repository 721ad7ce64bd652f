"""Draws each disk as a bar with its number, state, partitions and unallocated space."""

import enum
from collections.abc import Sequence
from typing import NamedTuple, cast

from PySide6.QtCore import QPointF, QRectF
from PySide6.QtGui import (
    QColor,
    QPainter,
    QRegion,
)
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Partition
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.guests import GuestDisk
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import MIB, format_bytes
from hvgui.gui.cards.card_style import LEFT, box, dashed_box, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.model.labels.states import part_of
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import tr

_MIN_LINES = 10
"""The least width of a partition, in heights of a line."""
_GAP = 6
_PADDING = 10
_ICON_SIZE = 16
_STRIPE_HEIGHT = 4
_GAUGE_HEIGHT = 6
_NEW_PART = -1


class DiskSelection(NamedTuple):
    """A selection: a disk number and a partition (from 1), 0 for unallocated space, or None for the disk itself."""

    disk: int
    part: int | None = None


class DiskGrowth(NamedTuple):
    """What a job adds to a disk."""

    more_bytes: int = 0
    done_share: float = 0.0


class UnreadDisks(NamedTuple):
    """The numbers of the disks of which something isn't known, as in a real guest. Their bars leave it out."""

    sizes: frozenset[int] = frozenset()
    partitions: frozenset[int] = frozenset()


def unread_disks(cluster: Cluster, disks: Sequence[GuestDisk]) -> UnreadDisks:
    """Return what isn't known of these disks."""
    if not is_imported(cluster):
        return UnreadDisks()
    sizes = frozenset(seen.number for seen in disks if source_of(cluster, Input.DISK_SIZES, seen.disk).is_guess)
    return UnreadDisks(sizes, sizes | {seen.number for seen in disks if seen.contents.is_assumed})


class PartLook(enum.Enum):
    """How a part of a bar is drawn."""

    VOLUME = enum.auto()
    UNALLOCATED = enum.auto()
    """Unallocated space, and what is offline, or wasn't read."""
    COMING = enum.auto()
    ARRIVED = enum.auto()


class BarPart(NamedTuple):
    """A partition, unallocated space, or what a job adds. `number`: see `DiskSelection`."""

    number: int
    size_bytes: int
    lines: list[str]
    look: PartLook
    done_share: float = 0.0
    used_share: float | None = None
    """If it's known, a small bar is a gauge below its text."""


def usage_part(seen: GuestDisk, letters: str, look: PartLook) -> BarPart:
    """Return a whole disk with how much the guest has stored on it: `F: 13 of 100 GB`."""
    used_bytes = seen.contents.used_bytes
    text = f"{letters} {part_of(used_bytes, seen.disk.size_bytes)}".lstrip()
    return BarPart(0, 1, [text], look, used_share=min(1.0, used_bytes / seen.disk.size_bytes))


class DiskRow(NamedTuple):
    """The caption of a disk and its bar."""

    number: int
    caption: list[str]
    parts: list[BarPart]
    is_ready: bool = True


class DiskBars(PaintedChart):
    """A bar for each disk. Only the visible ones are painted, because a VM may have 256 disks."""

    def __init__(self, parent: QWidget | None = None, *, is_small: bool = False) -> None:
        """`is_small`: a bar has one line of text, and can't be selected."""
        self.takes_input = not is_small
        super().__init__("disk bars", tr("Disks"), parent)
        self._is_small = is_small
        self._disks: tuple[GuestDisk, ...] = ()
        self.rows: list[DiskRow] = []
        self._caption_lines: set[str] = set()

    def show_rows(self, rows: list[DiskRow]) -> None:
        """Show these bars."""
        if rows == self.rows:
            return
        self.rows = rows
        self._caption_lines = {line for row in rows for line in row.caption}
        if self.current not in self.items():
            self.current = None
        self.setMinimumHeight(len(rows) * self._row_height)
        self.show_change()

    def show_disks(self, disks: tuple[GuestDisk, ...], unread: UnreadDisks) -> None:
        """Show these disks with their partitions."""
        self._disks = disks
        self.show_rows([_row_of(disk, unread) for disk in disks])

    def show_growth(self, disk: GuestDisk, growth: DiskGrowth, unread: UnreadDisks) -> None:
        """Show only one disk, with its new space dashed at the end. Nothing can be selected then."""
        self.setEnabled(False)
        row = _row_of(disk, unread)
        size_bytes = growth.more_bytes
        lines = [f"+ {format_bytes(size_bytes)}", tr("New space")]
        if unread.sizes:
            size_bytes = disk.disk.size_bytes  # Equal widths claim no proportion.
            lines = [tr("New space"), tr("Size unknown")]
        if growth.more_bytes:
            row.parts.append(BarPart(_NEW_PART, size_bytes, lines, PartLook.COMING, growth.done_share))
        self.show_rows([row])

    def summary(self) -> str:
        """Parts that can be selected have their own texts."""
        texts = []
        for row in self.rows:
            texts.append(row.caption[0])
            for part in row.parts:
                if self._is_small or part.look is PartLook.COMING:
                    texts += part.lines
        return ", ".join(texts)

    def disk(self, number: int) -> GuestDisk | None:
        """Return the disk with this number."""
        return next((disk for disk in self._disks if disk.number == number), None)

    def items(self) -> list[DiskSelection]:
        return [item for row in self.rows for item in _items_of(row)]

    def item_at(self, place: QPointF) -> DiskSelection | None:
        for index in self._rows_between(place.y(), place.y()):
            for item, area in self._areas(index).items():
                if area.contains(place):
                    return item
        return None

    def next_item(self, across: int, down: int) -> DiskSelection | None:
        """Up and Down move between disks."""
        if self.current is None or not down:
            return cast("DiskSelection | None", super().next_item(across, 0))
        return DiskSelection(min(max(0, self.current.disk + down), len(self.rows) - 1))

    def place_of(self, item: DiskSelection) -> QRectF:
        """A partition that was just asked for may not exist yet."""
        for index, row in enumerate(self.rows):
            if row.number == item.disk:
                return self._areas(index).get(item, QRectF())
        return QRectF()

    def text_of(self, item: DiskSelection) -> str:
        row = next((row for row in self.rows if row.number == item.disk), None)
        if row is None:
            return ""
        lines = next((part.lines for part in row.parts if part.number == item.part), row.caption[1:])
        if item.part is None and (disk := self.disk(item.disk)):
            lines = [disk.disk.name, *lines]
        return ": ".join(filter(None, (row.caption[0], ", ".join(lines))))

    # Geometry

    @property
    def _row_height(self) -> int:
        line_count = 1 if self._is_small else 3
        return line_count * self.fontMetrics().height() + 4 * _GAP

    @property
    def _indent(self) -> int:
        """The room at the left of an icon, for the frame of a selected caption."""
        return 0 if self._is_small else _PADDING

    def _rows_between(self, top: float, bottom: float) -> range:
        first = max(0, int(top // self._row_height))
        return range(first, min(len(self.rows), int(bottom // self._row_height) + 1))

    def _areas(self, index: int) -> dict[DiskSelection, QRectF]:
        """Return the areas of a caption and of its parts, which are proportional but wide enough to read."""
        row = self.rows[index]
        font = self.inks.bold
        words_width = max(text_width(font, line) for line in self._caption_lines)
        caption_width = self._indent + _ICON_SIZE + words_width + 2 * _GAP
        caption = QRectF(0, index * self._row_height, caption_width, self._row_height - _GAP)
        left = caption_width + _GAP
        sizes = [part.size_bytes for part in row.parts]
        areas = [caption]
        for width in _proportional_widths(sizes, self.width() - left, _MIN_LINES * self.fontMetrics().height()):
            areas.append(QRectF(left, caption.top(), width - 3, caption.height()))
            left += width
        return dict(zip(_items_of(row), areas, strict=True))

    # Painting

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        for index in self._rows_between(visible.boundingRect().top(), visible.boundingRect().bottom()):
            row = self.rows[index]
            areas = self._areas(index)
            self._paint_caption(painter, row, areas[DiskSelection(row.number)])
            for part in row.parts:
                item = DiskSelection(row.number, part.number)
                self._paint_part(painter, part, areas[item], is_selected=item == self.current)

    def _paint_caption(self, painter: QPainter, row: DiskRow, area: QRectF) -> None:
        inks = self.inks
        quiet = inks.muted if row.is_ready else inks.tone(Rating.WARNING)
        if self.current == DiskSelection(row.number):
            box(painter, area, 5, QColor(inks.scheme.selected), inks.accent)
            quiet = QColor(inks.scheme.on_selected)
        corner = QPointF(self._indent, round(area.center().y() - _ICON_SIZE / 2))
        painter.drawPixmap(corner, pixmap(Kind.DISK.icon, Ink.MUTED, _ICON_SIZE))
        words_area = area.adjusted(self._indent + _ICON_SIZE + _GAP, 0, 0, 0)
        self._write_lines(painter, words_area, row.caption, inks.text, quiet)

    def _paint_part(self, painter: QPainter, part: BarPart, area: QRectF, *, is_selected: bool) -> None:
        inks = self.inks
        words_area = area.adjusted(_PADDING, 0, -4, 0)
        if part.look is PartLook.COMING:
            dashed_box(painter, area, 5, inks.accent, part.done_share)
            self._write_lines(painter, words_area, part.lines, inks.accent, inks.accent)
            return
        if part.used_share is not None:
            self._paint_gauge(painter, part, area, part.used_share)
            return
        ground, stripe = {
            PartLook.VOLUME: (inks.scheme.blue_band, inks.accent),
            PartLook.ARRIVED: (inks.scheme.green_band, inks.tone(Rating.GOOD)),
            PartLook.UNALLOCATED: (inks.scheme.window, inks.muted),
        }[part.look]
        quiet = inks.muted
        if is_selected:
            ground = inks.scheme.selected
            quiet = QColor(inks.scheme.on_selected)
        box(painter, area, 4, QColor(ground), inks.accent if is_selected else inks.border)
        box(painter, QRectF(area.left(), area.top(), area.width(), _STRIPE_HEIGHT), 1, stripe)
        self._write_lines(painter, words_area.adjusted(0, _STRIPE_HEIGHT, 0, 0), part.lines, inks.text, quiet)

    def _paint_gauge(self, painter: QPainter, part: BarPart, area: QRectF, used_share: float) -> None:
        inks = self.inks
        words_area = QRectF(area.left(), area.top(), area.width(), self.fontMetrics().height() + _GAP / 2)
        self._write_lines(painter, words_area, part.lines, inks.text, inks.muted)
        gauge = QRectF(area.left(), words_area.bottom() + _GAP / 2, area.width(), _GAUGE_HEIGHT)
        box(painter, gauge, _GAUGE_HEIGHT / 2, inks.border)
        gauge.setWidth(max(_GAUGE_HEIGHT, used_share * gauge.width()))
        box(painter, gauge, _GAUGE_HEIGHT / 2, inks.tone(Rating.GOOD) if part.look is PartLook.ARRIVED else inks.accent)

    def _write_lines(self, painter: QPainter, area: QRectF, lines: list[str], ink: QColor, quiet: QColor) -> None:
        inks = self.inks
        height = self.fontMetrics().height()
        line_area = QRectF(area.left(), area.center().y() - len(lines) * height / 2, area.width(), height)
        write(painter, line_area, lines[0], inks.body if self._is_small else inks.bold, ink, LEFT)
        for line in lines[1:]:
            line_area.translate(0, height)
            write(painter, line_area, line, inks.body, quiet, LEFT)


def _items_of(row: DiskRow) -> list[DiskSelection]:
    return [DiskSelection(row.number), *(DiskSelection(row.number, part.number) for part in row.parts)]


def _row_of(disk: GuestDisk, unread: UnreadDisks) -> DiskRow:
    caption = _head_lines(disk)
    is_ready = disk.contents.online and disk.contents.style is not None
    if disk.number not in unread.partitions:
        return DiskRow(disk.number, caption, _parts_of(disk), is_ready)
    size = tr("Size unknown") if disk.number in unread.sizes else format_bytes(disk.disk.size_bytes)
    caption = [caption[0], size]
    if not disk.contents.online:
        caption.append(tr("Offline"))
    whole = BarPart(0, disk.disk.size_bytes, [disk.disk.name, tr("Partitions not read")], PartLook.UNALLOCATED)
    return DiskRow(disk.number, caption, [whole], is_ready)


def _proportional_widths(sizes: list[int], room: int, readable: int) -> list[int]:
    """Return widths proportional to the sizes, but wide enough to read if there is room."""
    least = min(readable, room // max(1, len(sizes)))
    spare = max(0, room - least * len(sizes))
    total = sum(sizes) or 1
    return [least + int(spare * size / total) for size in sizes]


def _head_lines(disk: GuestDisk) -> list[str]:
    contents = disk.contents
    state = tr("Online") if contents.online else tr("Offline")
    if contents.style is None and contents.online:
        state = tr("Not initialized")
    style = tr("Unknown")
    if contents.style is not None:
        style = tr("Basic, {style}", style=label(contents.style))
    return [tr("Disk {number}", number=disk.number), f"{format_bytes(disk.disk.size_bytes)}, {style}", state]


def _parts_of(disk: GuestDisk) -> list[BarPart]:
    """Return the partitions, and the unallocated space."""
    contents = disk.contents
    look = PartLook.VOLUME if contents.online else PartLook.UNALLOCATED
    parts = []
    for number, part in enumerate(contents.partitions, start=1):
        state = partition_status(part) if contents.online else tr("Offline")
        size = f"{format_bytes(part.size_bytes)} {part.file_system or 'RAW'}"
        parts.append(BarPart(number, part.size_bytes, [partition_name(part, number), size, state], look))
    left_bytes = disk.disk.size_bytes
    if contents.style is not None:
        left_bytes = contents.unallocated_bytes(left_bytes)
    if left_bytes >= 8 * MIB or not parts:
        parts.append(BarPart(0, left_bytes, [format_bytes(left_bytes), tr("Unallocated")], PartLook.UNALLOCATED))
    return parts


def partition_name(part: Partition, number: int) -> str:
    """Return the name as Windows shows it: `Data (E:)`."""
    access = f"({part.letter}:)" if part.letter else part.mount_path
    return " ".join(filter(None, (part.label, access))) or tr("Volume {number}", number=number)


def partition_status(part: Partition) -> str:
    """Return the status. Windows starts from the system partition, and is installed on the boot partition."""
    if not part.boot:
        return tr("Healthy")
    if part.label == "System Reserved":
        return tr("Healthy (system)")
    return tr("Healthy (boot)")
