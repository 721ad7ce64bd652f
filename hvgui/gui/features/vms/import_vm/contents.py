"""Reads an export in the background, and lists its VMs with their disks and problems."""

from collections.abc import Iterator
from pathlib import Path

from PySide6.QtCore import QObject, QSignalBlocker, Qt, Signal
from PySide6.QtGui import QIcon
from PySide6.QtWidgets import QTreeWidget, QTreeWidgetItem

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.assumed_figures import with_mark
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.base_images import images_of
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.export.configuration import file_key
from hvgui.exchange.imports.copy_plan import file_problems
from hvgui.exchange.imports.found_vms import SOURCES, FoundDisk, FoundVm, ImportRefusedError, ScanResult
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.exchange.vhd.errors import StoppedError
from hvgui.gui.features.vms.import_vm.example_export import read_example
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.worker_thread import BackgroundWork
from hvgui.requests.checks.vms.new_vm_checks import all_disks, files_bytes
from hvgui.requests.core.problems import Problem, Severity

_NAME, _NOTES = 0, 3


class ReadingCanceledError(ImportRefusedError):
    """The user has stopped the reading."""


class ExportReader(BackgroundWork):
    """Reads one export at a time. `heard` reports how many VMs were found, and `succeeded` the `ScanResult`."""

    refused = Signal(object)
    """Emitted with an `ImportRefusedError`."""

    def __init__(self, parent: QObject) -> None:
        super().__init__(parent, "import-reading", max_news=1)
        self.raised.connect(self._report_error)

    def begin(self, path: Path, cluster: Cluster) -> None:
        """Start reading a folder or a file."""
        own_copy = cluster.fork()
        self.begin_work(lambda channel: scan_for_vms(path, own_copy, channel.report))

    def begin_example(self, vm: VmId, cluster: Cluster) -> None:
        """Start making and reading an export of a VM."""
        own_copy = cluster.fork()
        self.begin_work(lambda _: read_example(vm, own_copy))

    def _report_error(self, error: BaseException) -> None:
        if isinstance(error, StoppedError):
            error = ReadingCanceledError(tr("Reading was canceled. Select the folder again."))
        elif not isinstance(error, ImportRefusedError):
            error = ImportRefusedError(_sentence_for(error))
        self.refused.emit(error)


def _sentence_for(error: BaseException) -> str:
    if isinstance(error, OSError):
        return tr("Can't read the files: {why}.", why=(error.strerror or str(error)).lower())
    return tr("Unexpected error: {why}.", why=str(error) or type(error).__name__)


def vm_summary(vm: VirtualMachine, cluster: Cluster | None = None) -> str:
    """Describe a VM's size in one line. `cluster`: the one that it's in, which knows what wasn't read."""
    if not vm.disks:
        is_unread = cluster is not None and source_of(cluster, Topic.VM_DISKS, vm).is_guess
        disks = tr("disks not read") if is_unread else tr("no disk")
    elif cluster is not None and source_of(cluster, RecordFact.FILE_SIZES, vm).is_guess:
        disks = _unread_disks(vm, cluster)
    elif not files_bytes(vm):
        disks = counted(len(vm.disks), "{count} empty disk", "{count} empty disks")
    else:
        size = format_bytes(files_bytes(vm))
        disks = counted(len(vm.disks), "{count} disk that takes {size}", "{count} disks that take {size}", size=size)
    if cluster is not None and (image_bytes := sum(image.file_bytes for image in images_of(cluster, vm))):
        disks = tr("{disks}, on a base image of {size}", disks=disks, size=format_bytes(image_bytes))
    return f"{_hardware(vm, cluster)}, {disks}"


def _unread_disks(vm: VirtualMachine, cluster: Cluster) -> str:
    unread_count = sum(source_of(cluster, RecordFact.FILE_SIZES, disk).is_guess for disk in vm.disks)
    # A disk that has a checkpoint is also unknown if only the file below it is.
    if 0 < unread_count < len(vm.disks) and not vm.snapshots:
        return tr("{count} disks, {unread} of unknown size", count=len(vm.disks), unread=unread_count)
    return counted(len(vm.disks), "{count} disk of unknown size", "{count} disks of unknown size")


def _hardware(vm: VirtualMachine, cluster: Cluster | None = None) -> str:
    processors = counted(vm.vcpus, "{count} processor", "{count} processors")
    memory = format_bytes(vm.memory.settings.startup_bytes)
    if cluster is not None:
        memory = with_mark(memory, cluster, vm, Input.VM_MEMORY)
        processors = with_mark(processors, cluster, vm, Input.VM_PROCESSORS)
    return f"{memory}, {processors}"


def checked_vms(tree: QTreeWidget, scan: ScanResult) -> Iterator[FoundVm]:
    """Yield the VMs whose boxes are checked."""
    for number, export in enumerate(scan.machines):
        row = tree.topLevelItem(number)
        if row is not None and row.checkState(_NAME) is Qt.CheckState.Checked:
            yield export


def check_only(tree: QTreeWidget, wanted: QTreeWidgetItem | None = None) -> None:
    """Leave one VM checked, without a signal: the wanted one, or else the first."""
    rows = filter(None, map(tree.topLevelItem, range(tree.topLevelItemCount())))
    checked = [row for row in rows if row.checkState(_NAME) is Qt.CheckState.Checked]
    checked.sort(key=lambda row: row is not wanted)
    with QSignalBlocker(tree):
        for row in checked[1:]:
            row.setCheckState(_NAME, Qt.CheckState.Unchecked)


def list_contents(tree: QTreeWidget, scan: ScanResult) -> None:
    """Fill an empty tree, without a signal. All VMs that can be imported are checked."""
    with QSignalBlocker(tree):
        for export in scan.machines:
            row = _add_vm(tree, export)
            row.setExpanded(len(scan.machines) == 1 or not export.is_importable)
        for problem in scan.problems:
            _add_problem(tree, problem)


def _add_vm(tree: QTreeWidget, export: FoundVm) -> QTreeWidgetItem:
    vm = export.machine
    notes = f"{_hardware(vm)}, {label(vm.state)}"
    row = _add_row(tree, Kind.VM.icon, vm.name, tr(SOURCES[export.source]), format_bytes(files_bytes(vm)), notes)
    row.setToolTip(_NAME, f"{notes}\n{vm.guid}\n{export.file}")
    row.setCheckState(_NAME, Qt.CheckState.Checked)
    if not export.is_importable:
        row.setIcon(_NAME, icon("circle-x", Rating.BAD))
        row.setCheckState(_NAME, Qt.CheckState.Unchecked)
        row.setFlags(row.flags() & ~Qt.ItemFlag.ItemIsUserCheckable)
    for problem in file_problems(export):
        _add_problem(row, problem)
    recorded_bytes = {file_key(disk): disk.file_bytes for disk in all_disks(vm)}
    for disk in export.disks:
        columns = _disk_columns(disk, recorded_bytes.get(disk.key, disk.size_bytes))
        _add_row(row, Kind.DISK.icon, disk.name, *columns)
    for snapshot in shown(vm.snapshots):
        _add_row(row, "history", snapshot.name, tr("snapshot"), format_bytes(snapshot.memory_bytes))
    for network in dict.fromkeys(export.switches):
        _add_row(row, Kind.NETWORK.icon, network or tr("none"), tr("network"))
    for sentence in export.assumed:
        _add_sentence(row, icon("info-circle", Ink.MUTED), tr("Assumed – {sentence}", sentence=sentence))
    return row


def _disk_columns(disk: FoundDisk, recorded_bytes: int) -> tuple[str, str, str]:
    if disk.is_unread:
        return tr("disk"), format_bytes(disk.size_bytes or recorded_bytes), tr("Its file wasn't read")
    if disk.kind is None and not disk.file:
        return tr("disk"), format_bytes(recorded_bytes), tr("The file is missing")
    if not disk.file:  # An OVF file can describe such a disk.
        return tr("disk"), "", tr("Empty, so it has no file")
    size = tr("{size}, file {file}", size=format_bytes(disk.size_bytes), file=format_bytes(disk.file_bytes))
    if disk.kind is None:
        return tr("disk"), size, ""
    notes = ""
    if disk.parents:
        notes = tr("Depends on {parents}", parents=" > ".join(disk.parents))
    return tr(label(disk.kind)), size, notes


def _add_problem(parent: QTreeWidget | QTreeWidgetItem, problem: Problem) -> None:
    if problem.severity is Severity.BLOCKER:
        _add_sentence(parent, icon("circle-x", Rating.BAD), str(problem))
    else:
        _add_sentence(parent, icon("alert-triangle", Rating.WARNING), str(problem))


def _add_sentence(parent: QTreeWidget | QTreeWidgetItem, sign: QIcon, sentence: str) -> None:
    row = QTreeWidgetItem(parent, [sentence])
    row.setIcon(_NAME, sign)
    row.setToolTip(_NAME, sentence)
    row.setFirstColumnSpanned(True)


def _add_row(parent: QTreeWidget | QTreeWidgetItem, icon_name: str, *columns: str) -> QTreeWidgetItem:
    row = QTreeWidgetItem(parent, list(columns))
    row.setIcon(_NAME, icon(icon_name, Ink.MUTED))
    row.setToolTip(_NOTES, row.text(_NOTES))
    return row
