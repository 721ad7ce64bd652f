"""The tree of a VM's checkpoints with "Now", and the texts that describe a checkpoint."""

from collections.abc import Sequence

from PySide6.QtCore import QModelIndex, QPersistentModelIndex, QRect, Qt
from PySide6.QtGui import QColor, QFont, QPainter
from PySide6.QtWidgets import QHeaderView, QTreeWidget, QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import (
    HeldSettings,
    Snapshot,
    TakenOf,
    file_bytes,
    grown_bytes,
    is_single,
    taken_text,
)
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.cluster.rules.knowledge.assumed_figures import (
    is_file_size_assumed,
    with_mark,
)
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import RIGHT
from hvgui.gui.features.vms.checkpoints.disk_chain import NOW
from hvgui.gui.model.labels.network import connection_text
from hvgui.gui.model.labels.vms import guest_system
from hvgui.gui.style.icons import icon
from hvgui.gui.style.painting import line_pen
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.lists import set_up_listing

ID_ROLE = Qt.ItemDataRole.UserRole
_INDENTATION = 18
_MAX_BRANCH_PIXELS = 180
"""Maximum width of the branches. Long chains are drawn with less indentation."""
_KIND_ICONS: dict[TakenOf, Drawing] = {
    TakenOf.RUNNING: ("filled-player-play", Rating.GOOD),
    TakenOf.SAVED: ("device-floppy", Ink.ACCENT),
    TakenOf.OFF: ("player-stop", Ink.MUTED),
}

_KINDS = {TakenOf.RUNNING: "Running", TakenOf.SAVED: "Saved", TakenOf.OFF: "Off"}


class SnapshotTree(QTreeWidget):
    """The tree of a VM's checkpoints, with a row for "Now". It keeps the selection when its rows are rebuilt."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        titles = (tr("Snapshot"), tr("Taken"), tr("Size"), tr("State"))
        set_up_listing(self, "snapshot tree", tr("Snapshot tree"), titles, widths=None)
        self.setContextMenuPolicy(Qt.ContextMenuPolicy.CustomContextMenu)
        self.setItemsExpandable(False)
        self.setExpandsOnDoubleClick(False)
        self.setMinimumHeight(88)
        header = self.header()
        header.setStretchLastSection(False)
        header.setSectionResizeMode(0, QHeaderView.ResizeMode.Stretch)

    @property
    def chosen(self) -> int:
        """The number of the selected checkpoint, or NOW if none is selected."""
        item = self.currentItem()
        return int(item.data(0, ID_ROLE)) if item is not None else NOW

    def show_vm(self, cluster: Cluster, vm: VirtualMachine) -> None:
        """Show another VM or its new tree."""
        chosen = self.chosen
        self.blockSignals(True)
        self.clear()
        rows: dict[int, QTreeWidgetItem] = {}
        for checkpoint in vm.snapshots:
            rows[checkpoint.id] = _row(cluster, vm, checkpoint)
            self._add_row(rows.get(checkpoint.parent), rows[checkpoint.id])
        if vm.snapshots:
            rows[NOW] = _row_of_now(cluster, vm)
            self._add_row(rows.get(vm.current_snapshot), rows[NOW])
        self.setIndentation(max(6, min(_INDENTATION, _MAX_BRANCH_PIXELS // max(1, _depth(vm)))))
        self.expandAll()
        for column in range(1, 4):
            self.resizeColumnToContents(column)
        item = rows.get(chosen) or rows.get(NOW)
        if item is not None:
            self.setCurrentItem(item)
        self.blockSignals(False)

    def show_now(self, cluster: Cluster, vm: VirtualMachine) -> None:
        """Update the size of "Now"."""
        for item in self.findItems(tr("Now"), Qt.MatchFlag.MatchExactly | Qt.MatchFlag.MatchRecursive):
            if item.data(0, ID_ROLE) == NOW:
                item.setText(2, _files_text(cluster, vm.disks))

    def choose(self, snapshot: int) -> None:
        """Select the row of a checkpoint or "Now"."""
        for item in self.findItems("", Qt.MatchFlag.MatchContains | Qt.MatchFlag.MatchRecursive):
            if item.data(0, ID_ROLE) == snapshot:
                self.setCurrentItem(item)

    def _add_row(self, parent: QTreeWidgetItem | None, row: QTreeWidgetItem) -> None:
        if parent is None:
            self.addTopLevelItem(row)
        else:
            parent.addChild(row)

    def drawBranches(self, painter: QPainter, rect: QRect, index: QModelIndex | QPersistentModelIndex) -> None:
        """Draw lines between checkpoints in a color that is visible in every scheme."""
        painter.save()
        painter.setRenderHint(QPainter.RenderHint.Antialiasing, False)
        painter.setPen(line_pen(colors().muted))
        step = self.indentation()
        middle = rect.center().y()
        level = self._level(index)
        place = index.sibling(index.row(), 0)
        x = rect.left() + level * step - step // 2
        if level:
            painter.drawLine(x, rect.top(), x, middle)
            painter.drawLine(x, middle, x + step // 2 + 2, middle)
        while level > 0:
            if place.sibling(place.row() + 1, 0).isValid():
                painter.drawLine(x, rect.top(), x, rect.bottom())
            place = place.parent()
            level -= 1
            x -= step
        painter.restore()

    def _level(self, index: QModelIndex | QPersistentModelIndex) -> int:
        level = 0
        place = index.parent()
        while place.isValid():
            level += 1
            place = place.parent()
        return level


def _files_text(cluster: Cluster, disks: Sequence[VirtualDisk], memory_bytes: int = 0) -> str:
    size = format_bytes(memory_bytes + sum(disk.file_bytes for disk in disks))
    return marked(size, any(is_file_size_assumed(cluster, disk) for disk in disks))


def _row(cluster: Cluster, vm: VirtualMachine, checkpoint: Snapshot) -> QTreeWidgetItem:
    name = checkpoint.name
    size = _files_text(cluster, checkpoint.disks, checkpoint.memory_bytes)
    kind = kind_text(checkpoint)
    if checkpoint.is_deleted:
        name = tr("{name} (deleted, merge pending)", name=checkpoint.name)
        if not is_single(vm.snapshots, vm.current_snapshot, checkpoint.id):
            name = tr("{name} (deleted, still needed)", name=checkpoint.name)
        kind = ""
        if not file_bytes(checkpoint):
            size = ""
    row = QTreeWidgetItem([name, taken_text(checkpoint), size, kind])
    row.setData(0, ID_ROLE, checkpoint.id)
    row.setTextAlignment(2, RIGHT)
    if checkpoint.is_deleted:
        row.setIcon(0, icon("hourglass", Ink.MUTED))
        for column in range(4):
            row.setForeground(column, QColor(colors().muted))
        why = tr(
            "This snapshot has been deleted. Its files are waiting to be merged, or several snapshots depend on them."
        )
        row.setToolTip(0, why)
    else:
        row.setIcon(0, icon(*_KIND_ICONS[checkpoint.state_of]))
        row.setToolTip(0, checkpoint.name)
    return row


def _row_of_now(cluster: Cluster, vm: VirtualMachine) -> QTreeWidgetItem:
    row = QTreeWidgetItem([tr("Now"), "", _files_text(cluster, vm.disks), ""])
    row.setIcon(0, icon("present", Ink.ACCENT))
    font = QFont(row.font(0))
    font.setBold(True)
    row.setFont(0, font)
    row.setForeground(0, QColor(colors().accent))
    row.setData(0, ID_ROLE, NOW)
    row.setTextAlignment(2, RIGHT)
    return row


def _depth(vm: VirtualMachine) -> int:
    depths = {0: 0}
    for checkpoint in vm.snapshots:
        depths[checkpoint.id] = depths.get(checkpoint.parent, 0) + 1
    return max(depths.values()) + 1


def kind_text(checkpoint: Snapshot) -> str:
    """Return the VM's state and saved memory: `Running, 2 GB`."""
    kind = tr(_KINDS[checkpoint.state_of])
    if checkpoint.memory_bytes:
        return f"{kind}, {format_bytes(checkpoint.memory_bytes)}"
    return kind


def settings_lines(cluster: Cluster, vm: VirtualMachine, checkpoint: Snapshot) -> tuple[tuple[str, str], ...]:
    """Return the settings that a checkpoint contains."""
    settings = checkpoint.memory.settings
    dynamic = tr("{least} to {most}", least=format_bytes(settings.least_bytes), most=format_bytes(settings.most_bytes))
    if checkpoint.held is None:
        other_settings = _missing_settings_lines(checkpoint)
    elif checkpoint.held.has_only_adapters:
        networks = ((adapter.name, _adapter_text(cluster, adapter)) for adapter in checkpoint.held.adapters)
        other_settings = (*networks, *_missing_settings_lines(checkpoint))
    elif checkpoint.has_all_settings:
        the_rest = (tr("Other settings"), tr("All of Hyper-V's are included."))
        other_settings = (*_held_lines(cluster, checkpoint.held), the_rest)
    else:
        other_settings = (*_held_lines(cluster, checkpoint.held), *_missing_settings_lines(checkpoint))
    return (
        (tr("Taken"), taken_text(checkpoint)),
        (tr("State"), kind_text(checkpoint)),
        (tr("Size"), _files_text(cluster, checkpoint.disks, checkpoint.memory_bytes)),
        (tr("Written since"), format_bytes(grown_bytes(vm.snapshots, checkpoint.id, vm.current_snapshot, vm.disks))),
        (tr("Virtual processors"), with_mark(str(checkpoint.vcpus), cluster, vm, Input.VM_PROCESSORS)),
        (tr("Startup memory"), with_mark(format_bytes(settings.startup_bytes), cluster, vm, Input.VM_MEMORY)),
        (tr("Dynamic Memory"), dynamic if settings.dynamic else tr("No")),
        (tr("Processor compatibility"), tr("Yes") if checkpoint.processor_compatibility else tr("No")),
        *other_settings,
        *((tr("Disk {name}", name=disk.name), disk.path) for disk in checkpoint.disks),
    )


def _missing_settings_lines(checkpoint: Snapshot) -> tuple[tuple[str, str], ...]:
    if checkpoint.created or checkpoint.guid:
        return ((tr("Other settings"), tr("Not included, because inventories don't contain them.")),)
    return (
        (tr("Other settings"), tr("Not included, because this snapshot was taken with an older version of hvgui.")),
    )


def _held_lines(cluster: Cluster, held: HeldSettings) -> tuple[tuple[str, str], ...]:
    claims = held.scheduling
    drivers = tr("integration services installed") if held.guest.integration_components else tr("emulated devices")
    return (
        (
            tr("Resource control"),
            tr(
                "{weight}, {reserve} %, {limit} %",
                weight=claims.weight,
                reserve=claims.reserve_percent,
                limit=claims.limit_percent,
            ),
        ),
        (tr("Guest"), f"{guest_system(cluster, held)}, {drivers}"),
        *((adapter.name, _adapter_text(cluster, adapter)) for adapter in held.adapters),
        (tr("SCSI controllers"), str(held.scsi_controllers)),
        (tr("Notes"), held.notes or tr("None")),
    )


def _adapter_text(cluster: Cluster, adapter: NetworkAdapter) -> str:
    if adapter.network is not None and adapter.network not in cluster.networks:
        return tr("a network that no longer exists")
    return connection_text(cluster, adapter)
