"""Draws each disk as a bar with its number, state, partitions and unallocated space."""

from __future__ import annotations

from typing import NamedTuple

from PySide6.QtCore import QPoint, QRect, QRectF, QSize, Qt, Signal
from PySide6.QtGui import (
    QColor,
    QContextMenuEvent,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
    QPen,
    QResizeEvent,
)
from PySide6.QtWidgets import QAbstractScrollArea, QWidget

from hvgui.cluster.labels import label
from hvgui.cluster.records.storage import Partition
from hvgui.cluster.rules.guests import GuestDisk
from hvgui.cluster.values.units import MIB, format_bytes
from hvgui.gui.graphs.painted_chart import write
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_HEAD_LINES, _MIN_LINES = 10, 10
"""The width of a disk's caption and the least width of a partition, in heights of a line."""
_GAP = 6
_NEW_PART, _UNKNOWN_PART = -1, -2


class DiskSelection(NamedTuple):
    """A selection: a disk number and a partition (from 1), 0 for unallocated space, or None for the disk itself."""

    disk: int
    part: int | None = None


class DiskGrowth(NamedTuple):
    """What a job adds to a disk."""

    more_bytes: int = 0
    done_share: float = 0.0
    sees_guest: bool = True
    """False if the partitions aren't known, as in a real guest."""


_NO_GROWTH = DiskGrowth()


class _Box(NamedTuple):
    part: int
    place: QRect
    partition: Partition | None
    size_bytes: int


class DiskBars(QAbstractScrollArea):
    """Custom-painted, and only the visible rows, because a VM may have 256 disks."""

    chosen = Signal(object)
    """Emitted with a `DiskSelection`."""
    menu_wanted = Signal(QPoint, object)
    """Emitted with the position on the screen and a `DiskSelection` or None."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("disk bars")
        self.setAccessibleName(tr("Disks"))
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setFrameShape(QAbstractScrollArea.Shape.NoFrame)
        self.setMinimumHeight(2 * self._row_height)
        self._disks: tuple[GuestDisk, ...] = ()
        self._growth = _NO_GROWTH
        self.current: DiskSelection | None = None

    def show_disks(self, disks: tuple[GuestDisk, ...]) -> None:
        """Show these disks."""
        self._disks = disks
        if self.current is not None and not self._exists(self.current):
            self.current = DiskSelection(min(self.current.disk, len(disks) - 1)) if disks else None
        self._set_scroll_range()
        self.viewport().update()

    def show_growth(self, disk: GuestDisk, growth: DiskGrowth) -> None:
        """Show only one disk, with its new space dashed at the end. Nothing can be selected then."""
        if (self._disks, self._growth) == ((disk,), growth):
            return
        self._growth = growth
        self.setEnabled(False)
        self.setFixedHeight(self._row_height)
        self.setAccessibleDescription(", ".join(_head_lines(disk)[:1] + self._growth_lines()))
        self.show_disks((disk,))

    def _growth_lines(self) -> list[str]:
        if not self._growth.more_bytes:
            return []
        return [f"+ {format_bytes(self._growth.more_bytes)}", tr("New space")]

    def disk(self, number: int) -> GuestDisk | None:
        """Return the disk with this number."""
        return self._disks[number] if 0 <= number < len(self._disks) else None

    def choose(self, chosen: DiskSelection) -> None:
        """Select a disk or partition and scroll to it."""
        self.current = chosen
        top = chosen.disk * self._row_height
        bar = self.verticalScrollBar()
        if top < bar.value():
            bar.setValue(top)
        elif top + self._row_height > bar.value() + self.viewport().height():
            bar.setValue(top + self._row_height - self.viewport().height())
        self.setAccessibleDescription(self.text_of(chosen))
        self.viewport().update()
        self.chosen.emit(chosen)

    def text_of(self, chosen: DiskSelection) -> str:
        """Describe the selection."""
        disk = self.disk(chosen.disk)
        if disk is None:
            return ""
        name = tr("Disk {number}", number=disk.number)
        if chosen.part is None:
            return f"{name}: {disk.disk.name}, {', '.join(_head_lines(disk)[1:])}"
        for box in self.boxes(disk, QRect(0, 0, 1000, self._row_height)):
            if box.part == chosen.part:
                return f"{name}: {', '.join(_box_lines(disk, box))}"
        return name

    def _exists(self, chosen: DiskSelection) -> bool:
        disk = self.disk(chosen.disk)
        return disk is not None and (chosen.part is None or chosen.part <= len(disk.contents.partitions))

    # Geometry

    @property
    def _row_height(self) -> int:
        return 3 * (self.fontMetrics().height() + _GAP)

    @property
    def _head_width(self) -> int:
        return _HEAD_LINES * self.fontMetrics().height()

    def row_of(self, number: int) -> QRect:
        """Return the rectangle of a disk's row in the viewport."""
        first = self._disks[0].number if self._disks else 0
        top = (number - first) * self._row_height - self.verticalScrollBar().value()
        return QRect(0, top, self.viewport().width(), self._row_height)

    def boxes(self, disk: GuestDisk, row: QRect) -> list[_Box]:
        """Return the partitions and unallocated space with their rectangles: proportional, but wide enough to read."""
        contents = disk.contents
        disk_bytes = disk.disk.size_bytes
        parts: list[tuple[int, Partition | None, int]] = [
            (number, part, part.size_bytes) for number, part in enumerate(contents.partitions, start=1)
        ]
        left = contents.unallocated_bytes(disk_bytes) if contents.style is not None else disk_bytes
        if left >= 8 * MIB or not parts:
            parts.append((0, None, left))
        if not self._growth.sees_guest:
            parts = [(_UNKNOWN_PART, None, disk_bytes)]
        if self._growth.more_bytes:
            parts.append((_NEW_PART, None, self._growth.more_bytes))
        room = row.width() - self._head_width - _GAP
        widths = _proportional_widths([size for _, _, size in parts], room, _MIN_LINES * self.fontMetrics().height())
        boxes: list[_Box] = []
        x = row.left() + self._head_width + _GAP
        for (number, part, size), width in zip(parts, widths, strict=True):
            boxes.append(_Box(number, QRect(x, row.top(), width - 3, row.height() - _GAP), part, size))
            x += width
        return boxes

    def chosen_at(self, place: QPoint) -> DiskSelection | None:
        """Return the disk or partition at a point in the viewport."""
        number = (place.y() + self.verticalScrollBar().value()) // self._row_height
        disk = self.disk(number)
        if disk is None:
            return None
        for box in self.boxes(disk, self.row_of(number)):
            if box.place.contains(place):
                return DiskSelection(number, box.part)
        return DiskSelection(number)

    def _set_scroll_range(self) -> None:
        height = self.viewport().height()
        bar = self.verticalScrollBar()
        bar.setRange(0, max(0, len(self._disks) * self._row_height - height))
        bar.setPageStep(height)
        bar.setSingleStep(self._row_height // 2)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Update the scroll bar."""
        super().resizeEvent(event)
        self._set_scroll_range()

    def sizeHint(self) -> QSize:
        """Return the size for three rows."""
        return QSize(640, 3 * self._row_height)

    # Painting

    def paintEvent(self, event: QPaintEvent) -> None:
        """Paint the visible rows."""
        painter = QPainter(self.viewport())
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        scheme = colors()
        top = self.verticalScrollBar().value()
        painter.fillRect(event.rect(), QColor(scheme.base))
        for disk in self._disks[top // self._row_height : (top + self.viewport().height()) // self._row_height + 1]:
            row = self.row_of(disk.number)
            is_ready = disk.contents.online and disk.contents.style is not None
            head = QRect(row.left(), row.top(), self._head_width, row.height() - _GAP)
            look = (scheme.base, scheme.base, scheme.muted if is_ready else scheme.warning)
            lines = _head_lines(disk)
            if not self._growth.sees_guest:
                lines = [lines[0], format_bytes(disk.disk.size_bytes)]
            _paint_box(painter, head, lines, look, is_selected=self.current == DiskSelection(disk.number))
            for box in self.boxes(disk, row):
                if box.part == _NEW_PART:
                    self._paint_growth(painter, box.place)
                    continue
                look = (scheme.window, scheme.border, scheme.muted)
                if box.partition is not None and is_ready:
                    look = (scheme.blue_band, scheme.selected, scheme.muted)
                is_selected = self.current == DiskSelection(disk.number, box.part)
                _paint_box(painter, box.place, _box_lines(disk, box), look, is_selected=is_selected)
        painter.end()

    def _paint_growth(self, painter: QPainter, place: QRect) -> None:
        scheme = colors()
        area = QRectF(place).adjusted(0.5, 0.5, -0.5, -0.5)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(QColor(scheme.selected))
        painter.drawRoundedRect(area.adjusted(0, 0, (self._growth.done_share - 1.0) * area.width(), 0), 5, 5)
        _paint_box(
            painter, place, self._growth_lines(), ("transparent", "transparent", scheme.accent), is_selected=False
        )
        painter.setPen(QPen(QColor(scheme.accent), 1, Qt.PenStyle.DashLine))
        painter.drawRoundedRect(area, 5, 5)

    # Selection

    def mousePressEvent(self, event: QMouseEvent) -> None:
        """Select on click. A right-click also selects, before its menu opens."""
        selection = self.chosen_at(event.position().toPoint())
        if selection is not None:
            self.choose(selection)

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Handle a right-click or the menu key."""
        place = event.globalPos()
        if event.reason() is QContextMenuEvent.Reason.Keyboard and self.current is not None:
            place = self.viewport().mapToGlobal(self.row_of(self.current.disk).center())
        self.menu_wanted.emit(place, self.current)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Up and Down move between disks, Left and Right between a disk's header and parts. Enter opens the menu."""
        key = event.key()
        if key in (Qt.Key.Key_Return, Qt.Key.Key_Enter) and self.current is not None:
            place = self.viewport().mapToGlobal(self.row_of(self.current.disk).center())
            self.menu_wanted.emit(place, self.current)
        elif key in (Qt.Key.Key_Up, Qt.Key.Key_Down) and self._disks:
            step = 1 if key == Qt.Key.Key_Down else -1
            number = 0 if self.current is None else self.current.disk + step
            self.choose(DiskSelection(min(max(0, number), len(self._disks) - 1)))
        elif key in (Qt.Key.Key_Left, Qt.Key.Key_Right) and self.current is not None:
            self._step_along(1 if key == Qt.Key.Key_Right else -1)
        else:
            super().keyPressEvent(event)

    def _step_along(self, step: int) -> None:
        if self.current is None:
            return
        disk = self._disks[self.current.disk]
        stops: list[int | None] = [None, *(box.part for box in self.boxes(disk, self.row_of(disk.number)))]
        position = stops.index(self.current.part) if self.current.part in stops else 0
        self.choose(DiskSelection(disk.number, stops[min(max(0, position + step), len(stops) - 1)]))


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


def _box_lines(disk: GuestDisk, box: _Box) -> list[str]:
    part = box.partition
    if box.part == _UNKNOWN_PART:
        return [disk.disk.name, tr("Its partitions aren't known")]
    if part is None:
        return [format_bytes(box.size_bytes), tr("Unallocated")]
    state = partition_status(part)
    if not disk.contents.online:
        state = tr("Offline")
    size = f"{format_bytes(part.size_bytes)} {part.file_system or 'RAW'}"
    return [partition_name(part, box.part), size, state]


def _paint_box(
    painter: QPainter, place: QRect, lines: list[str], look: tuple[str, str, str], *, is_selected: bool
) -> None:
    """Paint a title with lines below it. `look`: the colors of the ground, of the edge and of those lines."""
    scheme = colors()
    font = painter.font()
    ground, edge, quiet = look
    if is_selected:
        ground = scheme.selected
        edge = scheme.accent
        quiet = scheme.on_selected
    painter.setPen(QColor(edge))
    painter.setBrush(QColor(ground))
    painter.drawRoundedRect(QRectF(place).adjusted(0.5, 0.5, -0.5, -0.5), 5, 5)
    height = painter.fontMetrics().height()
    for number, line in enumerate(lines):
        area = QRectF(place.left() + 10, place.top() + _GAP + number * height, place.width() - 14, height)
        write(painter, area, line, quiet if number else scheme.text, bold=not number)
    painter.setFont(font)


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
