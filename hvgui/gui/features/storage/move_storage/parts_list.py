"""The list What moves: a check box for the configuration of a VM, and for each of its disks."""

from collections.abc import Collection, Sequence
from typing import NamedTuple, Unpack

from PySide6.QtCore import QModelIndex, QPersistentModelIndex, QRectF, QSize, Qt, Signal
from PySide6.QtGui import QPainter
from PySide6.QtWidgets import (
    QListWidget,
    QListWidgetItem,
    QSizePolicy,
    QStyle,
    QStyledItemDelegate,
    QStyleOptionViewItem,
)

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.assumed_figures import made_up_bytes
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.vm_folders import folder_for
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import LEFT, RIGHT, current_style, text_width, write
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label
from hvgui.gui.widgets.forms.fields import Field, FieldOptions
from hvgui.requests.core.problems import capitalized
from hvgui.requests.migration.moved_parts import VmPart, chosen_part, own_name, parts_of
from hvgui.requests.migration.volume_evacuation import stored_bytes_by_place

_Index = QModelIndex | QPersistentModelIndex
_MAX_ROWS = 4
"""A longer list scrolls."""
_PADDING = 4
_GAP = 8


class PartRow(NamedTuple):
    """The texts of one part. If there is a reason, it can't be selected."""

    part: VmPart
    name: str
    size: str
    place: str
    reason: str = ""


def part_rows(cluster: Cluster, vm: VirtualMachine) -> list[PartRow]:
    """Return a row for each part of a VM."""
    disks = {disk.slot: disk for disk in vm.disks}
    return [
        _folder_row(cluster, vm, part) if isinstance(part, FileUse) else _disk_row(cluster, vm, disks[part])
        for part in parts_of(vm)
    ]


def _folder_row(cluster: Cluster, vm: VirtualMachine, use: FileUse) -> PartRow:
    name = tr("Configuration and memory files") if use is FileUse.CONFIGURATION else tr(capitalized(use.value))
    folder = folder_for(vm, use)
    place = tr("A removed volume")
    if folder is not None and not folder.is_removed:
        place = StoragePlace.of(cluster, folder.as_file).name_in(cluster)
    part = chosen_part(vm, (use,))
    size_bytes = sum(stored_bytes_by_place(cluster, part).values())
    size = marked(format_bytes(size_bytes), made_up_bytes(cluster, part) > 0) if size_bytes else ""
    return PartRow(use, name, size, place)


def _disk_row(cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk) -> PartRow:
    place = StoragePlace.of(cluster, disk).name_in(cluster)
    if disk.kind is DiskKind.PHYSICAL:
        return PartRow(disk.slot, disk.name, "", place, tr("A pass-through disk can't move."))
    part = chosen_part(vm, (disk.slot,))
    size = tr("Not read")
    if not source_of(cluster, RecordFact.FILE_SIZES, disk).is_guess:
        size_bytes = sum(stored_bytes_by_place(cluster, part).values())
        size = marked(format_bytes(size_bytes), made_up_bytes(cluster, part) > 0)
    if count := sum(bool(checkpoint.disks) for checkpoint in shown(part.snapshots)):
        place = counted(count, "{place}, with {count} snapshot", "{place}, with {count} snapshots", place=place)
    return PartRow(disk.slot, own_name(vm, disk), size, place, tr("A shared disk can't move.") if disk.shared else "")


class PartsList(QListWidget):
    """Shows each part in two lines. A part that is new to the list is selected if all others are."""

    selection_changed = Signal()

    def __init__(self) -> None:
        super().__init__()
        self.rows: tuple[PartRow, ...] = ()
        self.setProperty("role", "ticks")
        self.setSelectionMode(QListWidget.SelectionMode.NoSelection)
        self.setItemDelegate(_TwoLines(self))
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.itemChanged.connect(self.selection_changed)

    @property
    def chosen(self) -> tuple[VmPart, ...]:
        """The selected parts."""
        checked = Qt.CheckState.Checked
        return tuple(row.part for number, row in enumerate(self.rows) if self.item(number).checkState() is checked)

    def choose(self, parts: Collection[VmPart]) -> None:
        """Select only these parts, as far as they can move."""
        for number, row in enumerate(self.rows):
            is_chosen = row.part in parts and not row.reason
            self.item(number).setCheckState(Qt.CheckState.Checked if is_chosen else Qt.CheckState.Unchecked)

    def offer(self, rows: Sequence[PartRow]) -> None:
        """Show these rows, without a signal."""
        if tuple(rows) == self.rows:
            return
        chosen = self.chosen
        if len(chosen) == sum(not row.reason for row in self.rows):
            chosen = tuple(row.part for row in rows)
        self.blockSignals(True)
        self.rows = tuple(rows)
        while self.count() > len(rows):
            self.takeItem(self.count() - 1)
        while self.count() < len(rows):
            self.addItem(QListWidgetItem())
        for number, row in enumerate(rows):
            _fill(self.item(number), row)
        self.choose(chosen)
        self.blockSignals(False)
        self.updateGeometry()
        self.viewport().update()

    def row_height(self) -> int:
        """Return the height of two lines."""
        return 2 * max(16, self.fontMetrics().height() + 1) + 2 * _PADDING

    def sizeHint(self) -> QSize:
        # Half a row shows that there are more.
        row_count = len(self.rows) if len(self.rows) <= _MAX_ROWS else _MAX_ROWS - 0.5
        return QSize(200, round(row_count * self.row_height()) + 2 * self.frameWidth())

    def minimumSizeHint(self) -> QSize:
        return self.sizeHint()


def _fill(item: QListWidgetItem, row: PartRow) -> None:
    text = ", ".join(filter(None, (row.name, row.size, row.place)))
    item.setText(text)  # for screen readers
    item.setToolTip(row.reason or text)
    usable = Qt.ItemFlag.ItemIsEnabled | Qt.ItemFlag.ItemIsSelectable | Qt.ItemFlag.ItemIsUserCheckable
    item.setFlags(Qt.ItemFlag.NoItemFlags if row.reason else usable)


class _TwoLines(QStyledItemDelegate):
    def _parts(self) -> PartsList:
        parts = self.parent()
        if not isinstance(parts, PartsList):
            raise TypeError("a row belongs to a list of parts")
        return parts

    def initStyleOption(self, option: QStyleOptionViewItem, index: _Index) -> None:
        super().initStyleOption(option, index)
        option.text = ""

    def sizeHint(self, _option: QStyleOptionViewItem, _index: _Index) -> QSize:
        return QSize(100, self._parts().row_height())

    def paint(self, painter: QPainter, option: QStyleOptionViewItem, index: _Index) -> None:
        super().paint(painter, option, index)
        parts = self._parts()
        row = parts.rows[index.row()]
        inks = current_style(parts.font())
        with_box = QStyleOptionViewItem(option)
        self.initStyleOption(with_box, index)
        box = parts.style().subElementRect(QStyle.SubElement.SE_ItemViewItemCheckIndicator, with_box, parts)
        area = QRectF(parts.visualRect(index))
        area.setLeft(box.right() + _GAP)
        line = QRectF(area.left(), area.top() + _PADDING, area.width() - _GAP, area.height() / 2 - _PADDING)
        is_usable = parts.isEnabled() and not row.reason
        painter.save()
        write(painter, line, row.size, inks.small, inks.muted, RIGHT)
        name_area = line.adjusted(0, 0, -text_width(inks.small, row.size) - _GAP, 0)
        write(painter, name_area, row.name, parts.font(), inks.text if is_usable else inks.muted, LEFT)
        write(painter, line.translated(0, line.height()), row.reason or row.place, inks.small, inks.muted, LEFT)
        painter.restore()


def parts_field(parts: PartsList, **details: Unpack[FieldOptions]) -> Field[tuple[VmPart, ...]]:
    """Create the field of the list, with its caption above it."""
    details.setdefault("spoken", tr("What moves"))
    access = (lambda: parts.chosen, parts.choose)
    field = Field[tuple[VmPart, ...]]("storage parts", "", parts, access, (parts.selection_changed,), **details)
    heading = Label(tr("&What moves"), role="section")
    heading.setContentsMargins(0, 4, 0, 4)
    heading.setBuddy(parts)
    field.put_above(heading)
    return field
