"""The disks in a guest as bars, with those that a job adds or expands standing out."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from PySide6.QtCore import QRectF, QSize, Qt
from PySide6.QtGui import QColor, QPainter, QPaintEvent, QPen, QResizeEvent
from PySide6.QtWidgets import QAbstractScrollArea, QSizePolicy

from hvgui.cluster.records.storage import DiskKind, Slot
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.guests import GuestDisk, guest_disks, is_linux
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.features.storage.disks.controller_grid import caption_width
from hvgui.gui.features.storage.disks.disk_traffic import disk_names
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_GAP = 4
_TEXT_SHARE = 1 / 3
"""This share of the width is for the text, so that small disks can be read, too."""
_MAX_NEW_ROWS = 2
"""More new disks share one row."""
_WINDOWS_LABEL = "New Volume"
"""The simulation gives it to the volumes of every guest."""


@dataclass(frozen=True)
class DiskRow:
    """One bar."""

    caption: str
    text: str
    size_bytes: int
    is_new: bool = False
    ready_share: float = 1.0
    """The progress of a new disk. It is dashed until it's ready."""
    more_bytes: int = 0
    """The part of its size that is being added. It stands out like a new disk."""

    @property
    def stands_out(self) -> bool:
        """Whether all or a part of it is new."""
        return self.is_new or self.more_bytes > 0


class DiskOverview(QAbstractScrollArea):
    """Bars proportional to the disk sizes. For display only; `DiskBars` is the interactive version."""

    def __init__(self, *, max_rows: int = 4) -> None:
        super().__init__()
        self._max_rows = max_rows
        self.setObjectName("guest disks")
        self.setAccessibleName(tr("Disks in the guest"))
        self.setFrameShape(QAbstractScrollArea.Shape.NoFrame)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Maximum)
        self.viewport().setAutoFillBackground(False)
        self.rows: tuple[DiskRow, ...] = ()

    def show_vm(
        self, vm: VirtualMachine, new: Collection[Slot] = (), ready_share: float = 0.0, *, sees_guest: bool = True
    ) -> None:
        """Draw the disks of a VM. Those at the locations `new` stand out, and are filled as far as they are ready.

        Without `sees_guest`, a disk has the name of its file instead of its volumes.
        """
        disks = guest_disks(vm)
        added = [one for one in disks if one.disk.slot in new]
        apart = len(added) <= _MAX_NEW_ROWS
        rows: list[DiskRow] = []
        for one in disks:
            caption, is_new = disk_names(vm, [one]), one.disk.slot in new
            if apart or not is_new:
                text = _text(vm, one) if sees_guest else f"{one.disk.name}, {format_bytes(one.disk.size_bytes)}"
                rows.append(DiskRow(caption, text, one.disk.size_bytes, is_new, ready_share if is_new else 1.0))
            elif one is added[0]:
                size_bytes = sum(each.disk.size_bytes for each in added)
                rows.append(DiskRow(tr("New"), _text_of_many(vm, added, sees_guest), size_bytes, True, ready_share))
        self._show_rows(rows)

    def show_growth(
        self, vm: VirtualMachine, slot: Slot, old_bytes: int, ready_share: float, *, sees_guest: bool = True
    ) -> None:
        """Draw the disks of a VM, of which the one at `slot` was smaller before."""
        rows: list[DiskRow] = []
        for seen in guest_disks(vm):
            more_bytes = seen.disk.size_bytes - old_bytes if seen.disk.slot == slot else 0
            text = _text(vm, seen, seen.disk.size_bytes - more_bytes)
            if not sees_guest:
                text = f"{seen.disk.name}, {format_bytes(seen.disk.size_bytes - more_bytes)}"
            rows.append(DiskRow(disk_names(vm, [seen]), text, seen.disk.size_bytes, False, ready_share, more_bytes))
        self._show_rows(rows)

    def _show_rows(self, rows: Sequence[DiskRow]) -> None:
        """Draw these bars."""
        if tuple(rows) == self.rows:
            return
        moved = [row.stands_out for row in rows] != [row.stands_out for row in self.rows]
        self.rows = tuple(rows)
        self.setAccessibleDescription(". ".join(f"{row.caption}: {row.text}" for row in rows))
        if moved:
            self.updateGeometry()
            self._scroll_to_new()
        self.viewport().update()

    @property
    def _step(self) -> int:
        return self.fontMetrics().height() + 10 + _GAP

    def _scroll_to_new(self) -> None:
        bar, height = self.verticalScrollBar(), self.viewport().height() + _GAP
        bar.setRange(0, max(0, len(self.rows) * self._step - height))
        bar.setPageStep(height)
        bar.setSingleStep(self._step)
        last = max((y + 1 for y, row in enumerate(self.rows) if row.stands_out), default=0)
        bar.setValue(last * self._step - height)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus if bar.maximum() else Qt.FocusPolicy.NoFocus)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Keep the new disks in view."""
        super().resizeEvent(event)
        self._scroll_to_new()

    def sizeHint(self) -> QSize:
        """Return the size for the rows that are shown without scrolling."""
        return QSize(300, min(self._max_rows, max(1, len(self.rows))) * self._step - _GAP)

    def minimumSizeHint(self) -> QSize:
        """Return the size for up to two rows."""
        return QSize(200, min(2, max(1, len(self.rows))) * self._step - _GAP)

    def paintEvent(self, _event: QPaintEvent) -> None:
        """Draw the rows that are in view."""
        painter = QPainter(self.viewport())
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        largest = max((row.size_bytes for row in self.rows), default=0) or 1
        for y, row in enumerate(self.rows):
            top = y * self._step - self.verticalScrollBar().value()
            if -self._step < top < self.viewport().height():
                self._paint_row(painter, row, top, row.size_bytes / largest)
        painter.end()

    def _paint_row(self, painter: QPainter, row: DiskRow, top: int, share: float) -> None:
        metrics, left = self.fontMetrics(), caption_width(self)
        room = self.viewport().width() - left - (5 if self.verticalScrollBar().maximum() else 1)
        share = _TEXT_SHARE + (1.0 - _TEXT_SHARE) * share
        width = min(room, max(round(room * share), metrics.horizontalAdvance(row.text) + 22))
        box = QRectF(left + 0.5, top + 0.5, width, self._step - _GAP - 1)
        painter.setPen(QColor(colors().text))
        painter.drawText(QRectF(0, box.top(), left, box.height()), Qt.AlignmentFlag.AlignVCenter, row.caption)
        if row.more_bytes <= 0:
            self._paint_bar(painter, box, row.text, row.ready_share if row.is_new else None)
            return
        more = f"+ {format_bytes(row.more_bytes)}"
        least_old, least_new = (metrics.horizontalAdvance(text) + 22 for text in (row.text, more))
        width = min(room, max(width, least_old + least_new))
        new_width = max(least_new, min(width - least_old, round(width * row.more_bytes / row.size_bytes)))
        box.setWidth(width)
        self._paint_bar(painter, box.adjusted(0, 0, -new_width - 3, 0), row.text, None)
        self._paint_bar(painter, box.adjusted(width - new_width, 0, 0, 0), more, row.ready_share)

    def _paint_bar(self, painter: QPainter, box: QRectF, text: str, ready_share: float | None) -> None:
        """Draw one bar. `ready_share` is None unless it's new."""
        scheme, is_new, done = colors(), ready_share is not None, 1.0 if ready_share is None else ready_share
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(QColor(scheme.blue_band if is_new else scheme.window))
        painter.drawRoundedRect(box, 4, 4)
        if is_new and done > 0.0:
            painter.setBrush(QColor(scheme.selected))
            painter.drawRoundedRect(box.adjusted(0, 0, (done - 1.0) * box.width(), 0), 4, 4)
        line = Qt.PenStyle.DashLine if done < 1.0 else Qt.PenStyle.SolidLine
        painter.setPen(QPen(QColor(scheme.accent if is_new else scheme.border), 1, line))
        painter.setBrush(Qt.BrushStyle.NoBrush)
        painter.drawRoundedRect(box, 4, 4)
        painter.setPen(QColor(scheme.accent if done == 0.0 else scheme.text))
        text = self.fontMetrics().elidedText(text, Qt.TextElideMode.ElideRight, round(box.width()) - 16)
        painter.drawText(box.adjusted(10, 0, 0, 0), Qt.AlignmentFlag.AlignVCenter, text)


def drive_letters(vm: VirtualMachine, disks: Sequence[GuestDisk]) -> str:
    """Return the drive letters on some disks: `F:`, `F:, G:` or `F: to Z:`. Empty if they have none, as in Linux."""
    if is_linux(vm.guest):
        return ""
    letters = sorted(f"{part.letter}:" for one in disks for part in one.contents.partitions if part.letter)
    return ", ".join(letters) if len(letters) <= 3 else tr("{first} to {last}", first=letters[0], last=letters[-1])


def _text(vm: VirtualMachine, one: GuestDisk, size_bytes: int = 0) -> str:
    contents = one.contents
    volumes = [part for part in contents.partitions if part.letter or part.mount_path or not part.boot]
    names: list[str] = []
    for part in volumes:
        name = part.label or (tr("System") if part.boot else tr("Volume"))
        if is_linux(vm.guest) and part.label == _WINDOWS_LABEL:
            name = tr("Data")
        access = f"{part.letter}:" if part.letter else part.mount_path
        names.append(f"{name} ({access})" if access and not is_linux(vm.guest) else name)
    if contents.style is None:
        names = [tr("Not initialized")]
    notes = [tr("pass-through")] * (one.disk.kind is DiskKind.PHYSICAL) + [tr("shared")] * one.disk.shared
    notes += [tr("offline")] * (not contents.online)
    return ", ".join((*(names or [tr("Unallocated")]), format_bytes(size_bytes or one.disk.size_bytes), *notes))


def _text_of_many(vm: VirtualMachine, disks: Sequence[GuestDisk], sees_guest: bool) -> str:
    blank = sum(one.contents.style is None for one in disks)
    parts = [drive_letters(vm, disks), tr("{count} not initialized", count=blank) if blank else ""]
    if not sees_guest:
        parts = []
    size = tr("{size} in total", size=format_bytes(sum(one.disk.size_bytes for one in disks)))
    return ", ".join(filter(None, (disk_names(vm, disks), *parts, size)))
