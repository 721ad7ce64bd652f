"""A VM's controllers, one row of cells each: what is in use, and why a place can't be used."""

from __future__ import annotations

from dataclasses import dataclass

from PySide6.QtCore import QEvent, QPoint, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QFont, QFontMetrics, QHelpEvent, QKeyEvent, QMouseEvent, QPainter, QPaintEvent, QPen
from PySide6.QtWidgets import QSizePolicy, QToolTip, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.storage import Controller, Slot
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.vm_hardware import dvd_slots_of
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.disk_plan import bus_problem, places, slot_text

_GAP = 3
_MIN_COLUMNS = 16
_CENTER = Qt.AlignmentFlag.AlignCenter


def caption_width(widget: QWidget) -> int:
    """Return the width of the captions at the left, which the controllers and the guest's disks have in common."""
    return widget.fontMetrics().horizontalAdvance(tr("Disk {number}", number=88)) + 12


@dataclass(frozen=True)
class SlotCell:
    """A controller location with its disk, if any, and the reason why it can't take a disk, if any."""

    slot: Slot
    holder: str = ""
    reason: str = ""

    @property
    def words(self) -> str:
        """The cell's text for tooltips and screen readers."""
        if self.holder:
            return tr("{place}: {disk}", place=slot_text(self.slot), disk=self.holder)
        return tr("{place}: {reason}", place=slot_text(self.slot), reason=self.reason or tr("free"))


@dataclass(frozen=True)
class _ControllerRow:
    caption: str
    cells: tuple[SlotCell, ...]
    """A controller that doesn't exist has one cell, which fills the row."""
    columns: int
    note: str = ""
    """Shown in the rest of the row, or in the cell of a controller that doesn't exist."""
    is_new: bool = False

    @property
    def exists(self) -> bool:
        return self.columns > 1


class SlotGrid(QWidget):
    """Custom-painted, because there may be 260 cells.

    Only the first 16 or 32 of 64 locations are shown if that is enough.
    """

    def __init__(self) -> None:
        super().__init__()
        self.setObjectName("slots")
        self.setAccessibleName(tr("Controller locations"))
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self._rows: tuple[_ControllerRow, ...] = ()
        self._cursor = (0, 0)

    def show_vm(self, cluster: Cluster, vm: VirtualMachine, planned: VirtualMachine | None = None) -> None:
        """Draw the controllers of a VM. Those that only `planned` has stand out."""
        rows = _rows(cluster, vm, planned or vm)
        if rows == self._rows:
            return
        self._rows = rows
        self._move_cursor(*self._cursor)
        self.updateGeometry()

    @property
    def cells(self) -> dict[Slot, SlotCell]:
        """The cells that are drawn."""
        return {cell.slot: cell for row in self._rows for cell in row.cells}

    def _at(self, point: QPoint) -> tuple[int, int] | None:
        every = ((y, x) for y, row in enumerate(self._rows) for x in range(len(row.cells)))
        return next((one for one in every if self._box(*one).adjusted(-1, -1, 1, 1).contains(point)), None)

    @property
    def _step(self) -> int:
        return self.fontMetrics().height() + 7 + _GAP

    def _box(self, y: int, x: int) -> QRectF:
        left, columns = caption_width(self), self._rows[y].columns
        gap = _GAP if columns <= 2 * _MIN_COLUMNS + 2 else 2
        step = (self.width() - left + gap) / columns
        start, end = round(left + x * step), round(left + (x + 1) * step) - gap
        return QRectF(start + 0.5, y * self._step + 0.5, end - start - 1, self._step - _GAP - 1)

    def sizeHint(self) -> QSize:
        """Return the height of all rows."""
        return QSize(caption_width(self) + 20 * _MIN_COLUMNS, max(0, len(self._rows) * self._step - _GAP))

    def minimumSizeHint(self) -> QSize:
        return self.sizeHint()

    # Painting

    def paintEvent(self, _event: QPaintEvent) -> None:
        """Draw the rows."""
        painter = QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        scheme = colors()
        for y, row in enumerate(self._rows):
            first, last = self._box(y, 0), self._box(y, len(row.cells) - 1)
            painter.setFont(self.font())
            painter.setPen(QColor(scheme.accent if row.is_new else scheme.text if row.exists else scheme.muted))
            painter.drawText(
                QRectF(0, first.top(), first.left(), first.height()), Qt.AlignmentFlag.AlignVCenter, row.caption
            )
            painter.setPen(QColor(scheme.muted))
            if row.exists:
                rest = QRectF(last.right() + 8, last.top(), self.width() - last.right() - 8, last.height())
                painter.drawText(rest, Qt.AlignmentFlag.AlignVCenter, row.note)
                boxes = [self._box(y, x) for x in range(len(row.cells))]
                narrowest = min(box.width() for box in boxes)
                for cell, box in zip(row.cells, boxes, strict=True):
                    self._paint_cell(painter, cell, box, narrowest)
            else:
                painter.drawText(first, _CENTER, row.note)
                painter.setPen(QPen(QColor(scheme.border), 1, Qt.PenStyle.DashLine))
                painter.setBrush(Qt.BrushStyle.NoBrush)
                painter.drawRoundedRect(first, 4, 4)
        if self.hasFocus() and self._rows:
            painter.setPen(QPen(QColor(scheme.text), 2))
            painter.setBrush(Qt.BrushStyle.NoBrush)
            painter.drawRoundedRect(self._box(*self._cursor).adjusted(0.5, 0.5, -0.5, -0.5), 4, 4)
        painter.end()

    def _paint_cell(self, painter: QPainter, cell: SlotCell, box: QRectF, narrowest: float) -> None:
        """Cells differ by a pixel, so the narrowest one of a row decides whether all or none show their numbers."""
        scheme = colors()
        edge, fill, ink = scheme.border, scheme.base if cell.reason else scheme.window, scheme.muted
        if cell.holder:
            edge, fill, ink = scheme.accent, scheme.accent, scheme.on_accent
        # Dashes around very narrow cells would only be noise.
        is_dashed = bool(cell.reason) and not cell.holder and box.width() > box.height() / 2
        painter.setPen(QPen(QColor(edge), 1, Qt.PenStyle.DashLine if is_dashed else Qt.PenStyle.SolidLine))
        painter.setBrush(QColor(fill))
        radius = min(4.0, box.width() / 4)
        painter.drawRoundedRect(box, radius, radius)
        kind, number, location = cell.slot
        text = f"{number}:{location}" if kind is Controller.IDE else str(location)
        font = QFont(self.font())
        font.setPointSizeF(font.pointSizeF() * 8 / 9)
        if narrowest >= QFontMetrics(font).horizontalAdvance("00") + 2:
            font.setBold(bool(cell.holder))
            painter.setFont(font)
            painter.setPen(QColor(ink))
            painter.drawText(box, _CENTER, text)

    # Selection

    def mousePressEvent(self, event: QMouseEvent) -> None:
        """Select on click."""
        found = self._at(event.position().toPoint())
        if found is not None and event.button() is Qt.MouseButton.LeftButton:
            self._move_cursor(*found)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Move between cells with the arrow keys."""
        keys = Qt.Key
        steps = {keys.Key_Left: (0, -1), keys.Key_Right: (0, 1), keys.Key_Up: (-1, 0), keys.Key_Down: (1, 0)}
        step = steps.get(keys(event.key()))
        if step is not None and self._rows:
            self._move_cursor(self._cursor[0] + step[0], self._cursor[1] + step[1])
        else:
            super().keyPressEvent(event)

    def _move_cursor(self, y: int, x: int) -> None:
        y = min(max(0, y), len(self._rows) - 1)
        x = min(max(0, x), len(self._rows[y].cells) - 1)
        self._cursor = (y, x)
        self.setAccessibleDescription(self._rows[y].cells[x].words)
        self.update()

    def event(self, event: QEvent) -> bool:
        """Show a tooltip for each cell."""
        if isinstance(event, QHelpEvent) and event.type() is QEvent.Type.ToolTip:
            found = self._at(event.pos())
            if found is None:
                QToolTip.hideText()
            else:
                words = self._rows[found[0]].cells[found[1]].words
                QToolTip.showText(event.globalPos(), words, self, self._box(*found).toRect())
            return True
        return super().event(event)


def _rows(cluster: Cluster, vm: VirtualMachine, planned: VirtualMachine) -> tuple[_ControllerRow, ...]:
    limits = cluster.profile.limits
    names = dict.fromkeys(dvd_slots_of(vm), tr("DVD drive"))
    names.update((disk.slot, disk.name) for disk in vm.disks)
    reasons = {kind: str(bus_problem(vm, kind) or "") for kind in Controller}
    cells = [SlotCell(slot, names.get(slot, ""), reasons[slot[0]]) for slot in places(cluster, planned)]
    most, shown = limits.disks_per_scsi_controller, _MIN_COLUMNS
    while shown <= 1 + max((slot[2] for slot in names), default=0):
        shown *= 2
    shown = min(shown, most)
    rest = "" if shown == most else f"… {most - 1}"
    columns = max(_MIN_COLUMNS, shown + (shown // _MIN_COLUMNS + 1 if rest else 0))
    is_off = vm.state is VmState.OFF
    ide = tuple(cell for cell in cells if cell.slot[0] is Controller.IDE)
    note = "" if is_off else tr("IDE disks can be added while the VM is off")
    rows = [_ControllerRow(label(Controller.IDE), ide, _MIN_COLUMNS, note)] if ide else []
    count = planned.scsi_controller_count
    for number in range(count):
        own = tuple(cell for cell in cells if cell.slot[:2] == (Controller.SCSI, number))
        caption = f"{label(Controller.SCSI)} {number}"
        rows.append(_ControllerRow(caption, own[:shown], columns, rest, number >= vm.scsi_controller_count))
    if count < limits.scsi_controllers:  # One row stands for all that can still be added.
        reason = "" if is_off else tr("Controllers can be added while the VM is off")
        cell = SlotCell((Controller.SCSI, count, 0), reason=reason)
        rows.append(_ControllerRow(f"{label(Controller.SCSI)} {count}", (cell,), 1, reason))
    return tuple(rows)
