"""Shows the disk files of a VM, the checkpoint of each, its size, and the space that merging frees."""

from collections.abc import Iterable
from dataclasses import dataclass

from PySide6.QtCore import Qt
from PySide6.QtGui import QColor, QFont
from PySide6.QtWidgets import QHeaderView, QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.snapshots import Snapshot, by_id, checkpoints_below, children, deleted, files, is_single
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import VirtualDisk, base_disk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.assumed_figures import (
    is_chain_unknown,
    is_file_size_assumed,
    with_mark,
)
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.gui.cards.card_style import RIGHT
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.icons import icon
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import WrappedLabel, vbox
from hvgui.gui.widgets.forms.lists import listing
from hvgui.requests.checks.disks.merging import merging_of, next_merging, why_pending

NOW = -1
"""The number that stands for "Now" instead of a checkpoint. It isn't 0, which means "based on no checkpoint"."""


class ChainView(QWidget):
    """Lists the files of each disk, from the oldest parent to "Now". Those of the selected checkpoint are bold."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        titles = (tr("File"), tr("Snapshot"), tr("Type"), tr("File size"), tr("Virtual size"), tr("Freed by merging"))
        self.files = listing("snapshot chain", tr("Disk files"), titles, self, widths=None)
        self.files.setIndentation(14)
        self.files.setItemsExpandable(False)
        self.files.setMinimumHeight(80)
        header = self.files.header()
        header.setStretchLastSection(False)
        header.setSectionResizeMode(0, QHeaderView.ResizeMode.Stretch)
        header.setMinimumSectionSize(56)
        self.total = WrappedLabel(parent=self, tone=Ink.MUTED, name="snapshot total")
        self.setLayout(vbox((self.files, 1), self.total, margins=0, spacing=4))
        self._rows: list[tuple[QTreeWidgetItem, int]] = []

    def show_vm(self, cluster: Cluster, vm: VirtualMachine, chosen: int) -> None:
        """Show another VM or its new state."""
        place = self.files.verticalScrollBar().value()
        self.files.clear()
        self._rows = []
        names = {checkpoint.id: checkpoint.name for checkpoint in vm.snapshots}
        is_unknown = is_chain_unknown(cluster, vm)
        for name, rows in chains(vm).items():
            head = self._add_head(name, Kind.DISK.icon, sum(row.disk.file_bytes for row in rows))
            head.setText(3, marked(head.text(3), _has_assumed_file(cluster, rows)))
            for row in rows:
                item = _item(cluster, row, names)
                if is_unknown and row.snapshot != NOW:
                    item.setText(5, tr("Unknown"))
                    item.setToolTip(5, tr("It isn't known which files depend on this one."))
                head.addChild(item)
                self._rows.append((item, row.snapshot))
        self._add_memory(vm)
        self.files.expandAll()
        self.mark(vm, chosen)
        for column in range(1, self.files.columnCount()):
            self.files.resizeColumnToContents(column)
        self.total.setText(total_text(cluster, vm))
        self.files.verticalScrollBar().setValue(place)

    def _add_head(self, name: str, icon_name: str, size_bytes: int) -> QTreeWidgetItem:
        head = QTreeWidgetItem(self.files, [name, "", "", format_bytes(size_bytes)])
        head.setIcon(0, icon(icon_name))
        _align(head)
        return head

    def _add_memory(self, vm: VirtualMachine) -> None:
        with_memory = [checkpoint for checkpoint in vm.snapshots if checkpoint.memory_bytes]
        if not with_memory:
            return
        total_bytes = sum(checkpoint.memory_bytes for checkpoint in with_memory)
        head = self._add_head(tr("Saved memory"), "device-floppy", total_bytes)
        for checkpoint in with_memory:
            size = format_bytes(checkpoint.memory_bytes)
            item = QTreeWidgetItem([tr("Memory"), checkpoint.name, "", size, "", size])
            _align(item)
            head.addChild(item)
            self._rows.append((item, checkpoint.id))

    def mark(self, vm: VirtualMachine, chosen: int) -> None:
        """Highlight the files that the selected checkpoint (or "Now") depends on."""
        chain = {NOW}
        if chosen == NOW or chosen in by_id(vm.snapshots):
            chain = set(ancestry(vm, chosen))
        strong = QColor(colors().text)
        pale = QColor(colors().muted)
        for item, snapshot in self._rows:
            font = QFont(self.files.font())
            font.setBold(snapshot in chain)
            for column in range(self.files.columnCount()):
                item.setFont(column, font)
                item.setForeground(column, strong if snapshot in chain else pale)
            if snapshot in chain:
                item.setIcon(0, icon("filled-circle", Ink.ACCENT))
            else:
                item.setIcon(0, icon("circle", Ink.MUTED))

    def texts(self) -> list[list[str]]:
        """Return the text of all rows, for screen readers and tests."""
        items = self.files.findItems("", Qt.MatchFlag.MatchContains | Qt.MatchFlag.MatchRecursive)
        return [[item.text(column) for column in range(self.files.columnCount())] for item in items]


def _has_assumed_file(cluster: Cluster, rows: Iterable[FileRow]) -> bool:
    return any(is_file_size_assumed(cluster, row.disk) for row in rows)


def _item(cluster: Cluster, row: FileRow, names: dict[int, str]) -> QTreeWidgetItem:
    whose = tr("Now") if row.snapshot == NOW else names[row.snapshot]
    if row.is_deleted:
        whose = tr("{name} (deleted)", name=whose)
    size = marked(format_bytes(row.disk.file_bytes), is_file_size_assumed(cluster, row.disk))
    virtual = with_mark(format_bytes(row.disk.size_bytes), cluster, row.disk, Input.DISK_SIZES)
    item = QTreeWidgetItem([row.name, whose, tr(label(row.disk.kind)), size, virtual, frees_text(row)])
    item.setToolTip(0, row.disk.path)
    item.setToolTip(1, whose)
    item.setToolTip(5, _frees_tooltip(row))
    _align(item)
    return item


def _align(item: QTreeWidgetItem) -> None:
    for column in (3, 4, 5):
        item.setTextAlignment(column, RIGHT)


def frees_text(row: FileRow) -> str:
    """Return the space that merging frees, or why it frees none."""
    if row.snapshot == NOW:
        return ""
    if row.frees is None:
        return counted(row.branches, "{count} branch", "{count} branches")
    return format_bytes(row.frees)


def _frees_tooltip(row: FileRow) -> str:
    if row.snapshot == NOW:
        return tr("The virtual machine writes to this file.")
    if row.frees is None:
        return tr("Several snapshots depend on this file. It is kept until only one is left.")
    if row.is_deleted:
        return tr("This space is freed when the file is merged.")
    return tr("This space is freed when you delete the snapshot and the files have been merged.")


def total_text(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe the total size of all files, and pending merges."""
    rows = [row for chain in chains(vm).values() for row in chain]
    memory = sum(checkpoint.memory_bytes for checkpoint in vm.snapshots)
    size = marked(format_bytes(sum(row.disk.file_bytes for row in rows) + memory), _has_assumed_file(cluster, rows))
    text = counted(len(rows), "{count} file", "{count} files")
    text = tr("{files}, {size} in total.", size=size, files=text)
    waiting = deleted(vm.snapshots)
    if not waiting:
        return text
    text += " " + counted(
        len(waiting), "Merge pending for {count} deleted snapshot.", "Merge pending for {count} deleted snapshots."
    )
    merging = next_merging(vm)
    if merging is not None and not is_chain_unknown(cluster, vm):
        moves = format_bytes(merging.moved_bytes)
        frees = format_bytes(merging.freed_bytes)
        text += " " + tr("The next merge copies {moves} and frees {frees}.", moves=moves, frees=frees)
    if vm.task is None:
        problem = why_pending(cluster, vm)
        text += f" {problem}" if problem is not None else ""
    return text


@dataclass(frozen=True)
class FileRow:
    """One file of a disk."""

    disk: VirtualDisk
    snapshot: int
    """The file's checkpoint, or NOW for the VM's current file."""
    frees: int | None
    """Space that is freed by deleting its checkpoint, or by merging if it was already deleted. None if several files
    depend on it, or if it has no checkpoint."""
    leads_to_now: bool
    is_deleted: bool = False
    branches: int = 1
    """Number of files that depend on it."""

    @property
    def name(self) -> str:
        """The file name without its folder."""
        return file_name_of(self.disk.path) or self.disk.name


def chains(vm: VirtualMachine) -> dict[str, tuple[FileRow, ...]]:
    """Return the files of each disk by its name: those that lead to "Now", oldest first, then the others."""
    rows_by_disk: dict[str, list[FileRow]] = {}
    line = set(ancestry(vm, NOW))
    known = files(vm.snapshots, vm.disks)
    for checkpoint in vm.snapshots:
        for disk in checkpoint.disks:
            rows_by_disk.setdefault(_disk_title(known, disk), []).append(
                _row(vm, checkpoint, disk, leads_to_now=checkpoint.id in line)
            )
    for disk in vm.disks:
        rows_by_disk.setdefault(_disk_title(known, disk), []).append(FileRow(disk, NOW, None, leads_to_now=True))
    return {name: tuple(sorted(rows, key=lambda row: not row.leads_to_now)) for name, rows in rows_by_disk.items()}


def ancestry(vm: VirtualMachine, snapshot: int) -> tuple[int, ...]:
    """Return a checkpoint (or NOW) and its ancestors, starting with itself."""
    if snapshot == NOW:
        return (NOW, *ancestry(vm, vm.current_snapshot))
    return tuple(checkpoint.id for checkpoint in checkpoints_below(vm.snapshots, snapshot))


def _disk_title(known: dict[str, VirtualDisk], disk: VirtualDisk) -> str:
    """Return what identifies a disk: its slot, and the name of its first file. Imported files each have their own."""
    return (
        f"{base_disk(known, disk).name} ({label(disk.controller)} {disk.controller_number}:{disk.controller_location})"
    )


def _row(vm: VirtualMachine, checkpoint: Snapshot, disk: VirtualDisk, *, leads_to_now: bool) -> FileRow:
    above = len(children(vm.snapshots, checkpoint.id)) + (vm.current_snapshot == checkpoint.id)
    frees: int | None = None
    if above == 0:
        frees = disk.file_bytes
    elif is_single(vm.snapshots, vm.current_snapshot, checkpoint.id):
        frees = 0
        for upper, merged in merging_of(vm, checkpoint).pairs:
            if merged.path == disk.path:
                frees = disk.file_bytes + upper.file_bytes - merged.file_bytes
                break
    return FileRow(disk, checkpoint.id, frees, leads_to_now, checkpoint.is_deleted, above)
