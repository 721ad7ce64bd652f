"""The table that compares the IDs of the original with those of the new VM."""

from __future__ import annotations

from pathlib import PureWindowsPath
from typing import NamedTuple

from PySide6.QtCore import QEvent, QPoint, QRect, QSize, Qt
from PySide6.QtGui import (
    QAccessible,
    QColor,
    QContextMenuEvent,
    QFont,
    QGuiApplication,
    QHelpEvent,
    QPainter,
    QPaintEvent,
)
from PySide6.QtWidgets import QMenu, QSizePolicy, QToolTip, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import ImportOrigin
from hvgui.cluster.records.vms import VirtualMachine, has_sid, sid_of
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_NONE = "–"
_PADDING, _GAP = 5, 12
_CAPTION, _OLD, _NEW = range(3)


class Identity(NamedTuple):
    """One column of the table."""

    name: str = _NONE
    guid: str = _NONE
    macs: str = _NONE
    sid: str = _NONE
    disks: str = _NONE


def identity_column(vm: VirtualMachine | None) -> Identity:
    """Return the values of a VM, or dashes."""
    if vm is None:
        return Identity()
    macs = ", ".join(adapter.mac for adapter in vm.adapters if adapter.mac)
    sid = _NONE
    if has_sid(vm):
        sid = sid_of(vm)
    return Identity(vm.name, vm.guid.lower(), macs or _NONE, sid, _disks_text(vm))


def origin_column(cluster: Cluster, origin: ImportOrigin) -> Identity:
    """Return the values of a task's original. Of an export or a deleted VM, only the name and the ID are kept."""
    if origin.vm is not None and origin.vm in cluster.vms:
        return identity_column(cluster.vms[origin.vm])
    return Identity(origin.name or _NONE, origin.guid.lower() or _NONE)


def _disks_text(vm: VirtualMachine) -> str:
    if not vm.disks:
        return _NONE
    path = vm.disks[0].path or vm.disks[0].name
    parts = PureWindowsPath(path).parts
    if parts[1:2] == ("ClusterStorage",):  # All Cluster Shared Volumes have it in common.
        path = "\\".join(parts[2:])
    if len(vm.disks) == 1:
        return path
    return tr("{names} and {count} more", names=path, count=len(vm.disks) - 1)


def without_sids(old: Identity, new: Identity) -> tuple[Identity, Identity]:
    """Return both columns for a real guest, whose SID nothing reads."""
    if new.sid == _NONE:
        return old, new
    if old.sid == _NONE:
        return old, new._replace(sid=tr("Not read"))
    return old._replace(sid=tr("Not read")), new._replace(sid=_in_words(old.sid, new.sid))


def as_hyper_v_chooses(old: Identity, new: Identity) -> Identity:
    """Return the new column for a real cluster, which chooses the ID and the addresses itself."""
    return new._replace(guid=_in_words(old.guid, new.guid), macs=_in_words(old.macs, new.macs))


def _in_words(old: str, new: str) -> str:
    if new == _NONE:
        return new
    if new == old:
        return tr("The same")
    return tr("A new one")


class IdentityTable(QWidget):
    """Highlights new values. The tooltip has a whole value, and a right-click copies it."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.rows: dict[str, tuple[str, str]] = {}
        """The old and the new value by caption."""
        self.setObjectName("identity")
        self.setAccessibleName(tr("Identity"))
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        set_accessible_role(self, QAccessible.Role.StaticText)
        self.show_columns(Identity(), Identity())

    def show_columns(self, old: Identity, new: Identity) -> None:
        """Show other values."""
        captions = (tr("Name"), tr("Unique ID"), tr("MAC address"), tr("Windows SID"), tr("Disk"))
        rows = dict(zip(captions, zip(old, new, strict=True), strict=True))
        if rows == self.rows:
            return
        self.rows = rows
        spoken = []
        for caption, (before, after) in rows.items():
            spoken.append(tr("{what}: {old}, then {new}", what=caption, old=before, new=after))
        self.setAccessibleDescription("; ".join(spoken))
        self.update()

    @property
    def _row_height(self) -> int:
        return self.fontMetrics().height() + _PADDING

    def sizeHint(self) -> QSize:
        return QSize(300, (1 + len(self.rows)) * self._row_height)

    def _cell(self, row: int, column: int) -> QRect:
        """Row 0 has the headings."""
        top = row * self._row_height
        caption_width = max(map(self.fontMetrics().horizontalAdvance, self.rows)) + _GAP
        if column == _CAPTION:
            return QRect(0, top, caption_width, self._row_height)
        # Equal values must be shortened alike, so both columns have the same width.
        value_width = (self.width() - caption_width - _GAP) // 2
        left = caption_width + (column - _OLD) * (value_width + _GAP)
        return QRect(left, top, value_width, self._row_height)

    def paintEvent(self, _event: QPaintEvent) -> None:
        scheme = colors()
        painter = QPainter(self)
        self._write(painter, self._cell(0, _OLD), tr("Original"), scheme.muted)
        self._write(painter, self._cell(0, _NEW), tr("After the import"), scheme.muted)
        for row, (caption, (old, new)) in enumerate(self.rows.items(), start=1):
            top = row * self._row_height
            painter.setPen(QColor(scheme.border))
            painter.drawLine(0, top, self.width(), top)
            self._write(painter, self._cell(row, _CAPTION), caption, scheme.muted)
            self._write(painter, self._cell(row, _OLD), old, scheme.text)
            if old == _NONE or new in (old, _NONE, tr("The same")):
                self._write(painter, self._cell(row, _NEW), new, scheme.text)
            else:
                self._write(painter, self._cell(row, _NEW), new, scheme.accent, is_bold=True)
        painter.end()

    def _write(self, painter: QPainter, cell: QRect, text: str, color: str, *, is_bold: bool = False) -> None:
        font = QFont(self.font())
        font.setBold(is_bold)
        painter.setFont(font)
        painter.setPen(QColor(color))
        shortened = painter.fontMetrics().elidedText(text, Qt.TextElideMode.ElideMiddle, cell.width())
        painter.drawText(cell, Qt.AlignmentFlag.AlignVCenter, shortened)

    def _value_at(self, point: QPoint) -> str:
        for row, values in enumerate(self.rows.values(), start=1):
            for column, value in enumerate(values, start=_OLD):
                if self._cell(row, column).contains(point) and value != _NONE:
                    return value
        return ""

    def event(self, event: QEvent) -> bool:
        """Show the whole value as the tooltip."""
        if isinstance(event, QHelpEvent) and event.type() is QEvent.Type.ToolTip:
            QToolTip.showText(event.globalPos(), self._value_at(event.pos()), self)
            return True
        return super().event(event)

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Offer to copy the value under the mouse."""
        if value := self._value_at(event.pos()):
            menu = QMenu(self)
            menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
            menu.addAction(tr("&Copy"), lambda: QGuiApplication.clipboard().setText(value))
            menu.popup(event.globalPos())
