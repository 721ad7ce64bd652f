"""The table that compares the IDs of the original with those of the new VM."""

from __future__ import annotations

from pathlib import PureWindowsPath
from typing import NamedTuple

from PySide6.QtCore import QPoint, QRectF, QSize
from PySide6.QtGui import (
    QGuiApplication,
    QPainter,
    QRegion,
)
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import ImportOrigin
from hvgui.cluster.records.vms import VirtualMachine, has_sid, sid_of
from hvgui.gui.cards.card_style import LEFT, write
from hvgui.gui.cards.painted_chart import PaintedChart, PictureSpot
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import popup_menu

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


def identity_column(vm: VirtualMachine | None, *, is_original: bool = False) -> Identity:
    """Return the values of a VM, or dashes."""
    if vm is None:
        return Identity()
    macs = ", ".join(adapter.mac or tr("Not read") for adapter in vm.adapters if adapter.mac or is_original)
    sid = _NONE
    if has_sid(vm):
        sid = sid_of(vm)
    return Identity(vm.name, vm.guid.lower(), macs or _NONE, sid, _disks_text(vm))


def origin_column(cluster: Cluster, origin: ImportOrigin) -> Identity:
    """Return the values of a task's original. Of an export or a deleted VM, only the name and the ID are kept."""
    if origin.vm is not None and origin.vm in cluster.vms:
        return identity_column(cluster.vms[origin.vm], is_original=True)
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


class IdentityTable(PaintedChart):
    """The IDs before and after, with new ones highlighted. A tooltip has the whole value, which a menu copies."""

    columns = 2

    def __init__(self, parent: QWidget) -> None:
        super().__init__("identity", tr("Identity"), parent)
        self.rows: dict[str, tuple[str, str]] = {}
        """The old and the new value by caption."""
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.menu_wanted.connect(self._offer_to_copy)
        self.show_columns(Identity(), Identity())

    def show_columns(self, old: Identity, new: Identity) -> None:
        """Show other values."""
        captions = (tr("Name"), tr("Unique ID"), tr("MAC address"), tr("Windows SID"), tr("Disk"))
        rows = dict(zip(captions, zip(old, new, strict=True), strict=True))
        if rows != self.rows:
            self.rows = rows
            self.show_change()

    def summary(self) -> str:
        template = "{what}: {old}, then {new}"
        return "; ".join(tr(template, what=caption, old=old, new=new) for caption, (old, new) in self.rows.items())

    @property
    def _row_height(self) -> int:
        return self.fontMetrics().height() + _PADDING

    def sizeHint(self) -> QSize:
        return QSize(300, (1 + len(self.rows)) * self._row_height)

    def _cell(self, row: int, column: int) -> QRectF:
        """Row 0 has the headings."""
        top = row * self._row_height
        caption_width = max(map(self.fontMetrics().horizontalAdvance, self.rows)) + _GAP
        if column == _CAPTION:
            return QRectF(0, top, caption_width, self._row_height)
        # Equal values must be shortened alike, so both columns have the same width.
        value_width = (self.width() - caption_width - _GAP) // 2
        left = caption_width + (column - _OLD) * (value_width + _GAP)
        return QRectF(left, top, value_width, self._row_height)

    def spots(self) -> list[PictureSpot]:
        spots = []
        for row, (old, new) in enumerate(self.rows.values(), start=1):
            spots += [PictureSpot(self._cell(row, _OLD), old), PictureSpot(self._cell(row, _NEW), new)]
        return spots

    def subject_of(self, item: int) -> str | None:
        value = self.text_of(item)
        return None if value == _NONE else value

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        inks = self.inks
        write(painter, self._cell(0, _OLD), tr("Original"), inks.body, inks.muted, LEFT)
        write(painter, self._cell(0, _NEW), tr("After the import"), inks.body, inks.muted, LEFT)
        for row, (caption, (old, new)) in enumerate(self.rows.items(), start=1):
            painter.fillRect(0, row * self._row_height, self.width(), 1, inks.border)
            write(painter, self._cell(row, _CAPTION), caption, inks.body, inks.muted, LEFT)
            write(painter, self._cell(row, _OLD), old, inks.body, inks.text, LEFT)
            if old == _NONE or new in (old, _NONE, tr("The same")):
                write(painter, self._cell(row, _NEW), new, inks.body, inks.text, LEFT)
            else:
                write(painter, self._cell(row, _NEW), new, inks.bold, inks.accent, LEFT)

    def _offer_to_copy(self, place: QPoint, value: str) -> None:
        menu = popup_menu(self)
        menu.addAction(tr("&Copy"), lambda: QGuiApplication.clipboard().setText(value))
        menu.popup(place)
