"""Shows what identifies a VM before and after its import, side by side."""

from __future__ import annotations

from pathlib import PureWindowsPath

from PySide6.QtCore import QEvent, QRect, QSize, Qt
from PySide6.QtGui import (
    QAccessible,
    QColor,
    QContextMenuEvent,
    QFont,
    QFontMetrics,
    QGuiApplication,
    QHelpEvent,
    QPainter,
    QPaintEvent,
)
from PySide6.QtWidgets import QMenu, QSizePolicy, QToolTip, QWidget

from hvgui.cluster.guest_identity import has_sid, sid_of
from hvgui.cluster.machines import VirtualMachine
from hvgui.gui.look.spoken_role import speak_as
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr

_PADDING, _GAP = 12, 14
_NONE = "–"


class IdentityTable(QWidget):
    """Highlights new values. A right-click copies a value."""

    def __init__(self, titles: tuple[str, str]) -> None:
        """`titles`: the headings of the columns with the old and the new values."""
        super().__init__()
        self._titles = titles
        self.rows: dict[str, tuple[str, str]] = {}
        """The old and the new value by caption."""
        self.setObjectName("identity")
        self.setAccessibleName(tr("Identity"))
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        speak_as(self, QAccessible.Role.StaticText)
        self.show_machines(None, None)

    def show_machines(self, before: VirtualMachine | None, after: VirtualMachine | None) -> None:
        """Show the values of both VMs, or dashes for one that isn't known."""
        captions = (tr("Name"), tr("Unique ID"), tr("MAC address"), tr("Windows SID"), tr("Disk"))
        rows = dict(zip(captions, zip(_values(before), _values(after), strict=True), strict=True))
        if rows != self.rows:
            self.rows = rows
            spoken = (tr("{what}: {old}, then {new}", what=what, old=old, new=new) for what, (old, new) in rows.items())
            self.setAccessibleDescription("; ".join(spoken))
            self.update()

    def sizeHint(self) -> QSize:
        """Return the height of the titles and all rows."""
        return QSize(300, self._row_height() * (len(self.rows) + 1))

    def _row_height(self) -> int:
        return self.fontMetrics().height() + _PADDING

    def _cell(self, row: int, column: int) -> QRect:
        """Row 0 has the titles, column 0 the captions."""
        captions = max(map(self.fontMetrics().horizontalAdvance, self.rows)) + _GAP
        # Equal values must be shortened alike, so both columns have the same width.
        values = (self.width() - captions - _GAP) // 2
        left, width = ((0, captions), (captions, values), (captions + values + _GAP, values))[column]
        return QRect(left, row * self._row_height(), width, self._row_height())

    def paintEvent(self, _event: QPaintEvent) -> None:
        scheme, painter, bold = colours(), QPainter(self), QFont(self.font())
        bold.setWeight(QFont.Weight.DemiBold)
        lines = (("", *self._titles), *((caption, *values) for caption, values in self.rows.items()))
        for row, texts in enumerate(lines):
            if row:
                painter.setPen(QColor(scheme.border))
                painter.drawLine(0, self._cell(row, 0).top(), self.width(), self._cell(row, 0).top())
            for column, text in enumerate(texts):
                is_new = row > 0 and column == 2 and text not in (texts[1], _NONE)
                ink = scheme.accent if is_new else scheme.text if row and column else scheme.muted
                font, cell = bold if is_new else self.font(), self._cell(row, column)
                painter.setPen(QColor(ink))
                painter.setFont(font)
                shown = QFontMetrics(font).elidedText(text, Qt.TextElideMode.ElideMiddle, cell.width())
                painter.drawText(cell, Qt.AlignmentFlag.AlignVCenter, shown)
        painter.end()

    def _value_at(self, x: int, y: int) -> str:
        for row, values in enumerate(self.rows.values(), start=1):
            for column, value in enumerate(values, start=1):
                if self._cell(row, column).contains(x, y) and value != _NONE:
                    return value
        return ""

    def event(self, event: QEvent) -> bool:
        """Show the whole value as the tooltip."""
        if isinstance(event, QHelpEvent) and event.type() is QEvent.Type.ToolTip:
            QToolTip.showText(event.globalPos(), self._value_at(event.x(), event.y()), self)
            return True
        return super().event(event)

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Offer to copy the value under the mouse."""
        value = self._value_at(event.x(), event.y())
        if value:
            menu = QMenu(self)
            menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
            menu.addAction(tr("&Copy"), lambda: QGuiApplication.clipboard().setText(value))
            menu.popup(event.globalPos())


def _values(vm: VirtualMachine | None) -> tuple[str, ...]:
    if vm is None:
        return (_NONE,) * 5
    macs = ", ".join(one.mac for one in vm.adapters if one.mac)
    disks = [_short_path(disk.path or disk.name) for disk in vm.disks]
    files = disks[0] if len(disks) == 1 else ""
    if len(disks) > 1:
        files = tr("{names} and {count} more", names=disks[0], count=len(disks) - 1)
    return (vm.name, vm.guid.lower(), macs or _NONE, sid_of(vm) if has_sid(vm) else _NONE, files or _NONE)


def _short_path(path: str) -> str:
    r"""Return a path without `C:\ClusterStorage`, which all Cluster Shared Volumes have in common."""
    parts = PureWindowsPath(path).parts
    return "\\".join(parts[2:]) if parts[1:2] == ("ClusterStorage",) else path
