"""A VM's disks as its guest sees them, in one line each, with those that are being added."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from PySide6.QtCore import QRectF, QSize, Qt
from PySide6.QtGui import QColor, QPainter, QPaintEvent, QPen, QResizeEvent
from PySide6.QtWidgets import QAbstractScrollArea, QSizePolicy

from hvgui.cluster.guest_view import GuestDisk, guest_disks
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.storage import DiskKind, Slot
from hvgui.cluster.units import format_bytes
from hvgui.gui.disks.slot_grid import caption_width
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr

_GAP = 4
_MOST_ROWS = 4
_MOST_NEW_ROWS = 2
"""More new disks share one row."""


@dataclass(frozen=True)
class DiskRow:
    """One bar."""

    caption: str
    text: str
    size_bytes: int
    is_new: bool = False
    ready_share: float = 1.0
    """The progress of a new disk. It is dashed until it's ready."""


class DiskOverview(QAbstractScrollArea):
    """Bars proportional to the disk sizes. For display only; `DiskBars` is the interactive version."""

    def __init__(self) -> None:
        super().__init__()
        self.setObjectName("guest disks")
        self.setAccessibleName(tr("Disks in the guest"))
        self.setFrameShape(QAbstractScrollArea.Shape.NoFrame)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Maximum)
        self.viewport().setAutoFillBackground(False)
        self.rows: tuple[DiskRow, ...] = ()

    def show_vm(self, vm: VirtualMachine, new: Collection[Slot] = (), ready_share: float = 0.0) -> None:
        """Draw the disks of a VM. Those at the locations `new` stand out, and are filled as far as they are ready."""
        disks = guest_disks(vm)
        added = [one for one in disks if one.disk.slot in new]
        apart = len(added) <= _MOST_NEW_ROWS
        rows: list[DiskRow] = []
        for one in disks:
            caption, is_new = disk_names([one]), one.disk.slot in new
            if apart or not is_new:
                rows.append(DiskRow(caption, _text(one), one.disk.size_bytes, is_new, ready_share if is_new else 1.0))
            elif one is added[0]:
                size_bytes = sum(each.disk.size_bytes for each in added)
                rows.append(DiskRow(tr("New"), _text_of_many(added), size_bytes, True, ready_share))
        if tuple(rows) == self.rows:
            return
        moved = [row.is_new for row in rows] != [row.is_new for row in self.rows]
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
        bar.setValue(max((y + 1 for y, row in enumerate(self.rows) if row.is_new), default=0) * self._step - height)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus if bar.maximum() else Qt.FocusPolicy.NoFocus)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Keep the new disks in view."""
        super().resizeEvent(event)
        self._scroll_to_new()

    def sizeHint(self) -> QSize:
        """Return the size for up to four rows."""
        return QSize(300, min(_MOST_ROWS, max(1, len(self.rows))) * self._step - _GAP)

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
        scheme, metrics, left = colours(), self.fontMetrics(), caption_width(self)
        room = self.viewport().width() - left - (5 if self.verticalScrollBar().maximum() else 1)
        # A third is for the text, so that small disks can be read, too.
        width = min(room, max(round(room * (1 + 2 * share) / 3), metrics.horizontalAdvance(row.text) + 22))
        box = QRectF(left + 0.5, top + 0.5, width, self._step - _GAP - 1)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(QColor(scheme.blue_band if row.is_new else scheme.window))
        painter.drawRoundedRect(box, 4, 4)
        if row.is_new and row.ready_share > 0.0:
            painter.setBrush(QColor(scheme.selected))
            painter.drawRoundedRect(box.adjusted(0, 0, (row.ready_share - 1.0) * width, 0), 4, 4)
        line = Qt.PenStyle.DashLine if row.ready_share < 1.0 else Qt.PenStyle.SolidLine
        painter.setPen(QPen(QColor(scheme.accent if row.is_new else scheme.border), 1, line))
        painter.setBrush(Qt.BrushStyle.NoBrush)
        painter.drawRoundedRect(box, 4, 4)
        painter.setPen(QColor(scheme.text))
        painter.drawText(QRectF(0, box.top(), left, box.height()), Qt.AlignmentFlag.AlignVCenter, row.caption)
        painter.setPen(QColor(scheme.accent if row.is_new and row.ready_share == 0.0 else scheme.text))
        text = metrics.elidedText(row.text, Qt.TextElideMode.ElideRight, width - 16)
        painter.drawText(box.adjusted(10, 0, 0, 0), Qt.AlignmentFlag.AlignVCenter, text)


def disk_names(disks: Sequence[GuestDisk]) -> str:
    """Return what the guest calls some disks: `Disk 2`, `Disks 2 to 9`, or `8 disks` if others lie between them."""
    first, last = disks[0].number, disks[-1].number
    if len(disks) == 1:
        return tr("Disk {number}", number=first)
    if last - first + 1 == len(disks):
        return tr("Disks {first} to {last}", first=first, last=last)
    return tr("{count} disks", count=len(disks))


def drive_letters(disks: Sequence[GuestDisk]) -> str:
    """Return the drive letters on some disks: `F:`, `F:, G:` or `F: to Z:`. Empty if they have none."""
    letters = sorted(f"{part.letter}:" for one in disks for part in one.contents.partitions if part.letter)
    return ", ".join(letters) if len(letters) <= 3 else tr("{first} to {last}", first=letters[0], last=letters[-1])


def _text(one: GuestDisk) -> str:
    contents = one.contents
    volumes = [part for part in contents.partitions if part.letter or part.mount_path or not part.boot]
    names: list[str] = []
    for part in volumes:
        name = part.label or (tr("System") if part.boot else tr("Volume"))
        access = f"{part.letter}:" if part.letter else part.mount_path
        names.append(f"{name} ({access})" if access else name)
    if contents.style is None:
        names = [tr("Not initialized")]
    notes = [tr("pass-through")] * (one.disk.kind is DiskKind.PHYSICAL) + [tr("shared")] * one.disk.shared
    notes += [tr("offline")] * (not contents.online)
    return ", ".join((*(names or [tr("Unallocated")]), format_bytes(one.disk.size_bytes), *notes))


def _text_of_many(disks: Sequence[GuestDisk]) -> str:
    blank = sum(one.contents.style is None for one in disks)
    parts = [drive_letters(disks), tr("{count} not initialized", count=blank) if blank else ""]
    size = tr("{size} in all", size=format_bytes(sum(one.disk.size_bytes for one in disks)))
    return ", ".join(filter(None, (disk_names(disks), *parts, size)))
