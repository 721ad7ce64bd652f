"""The first field of the form: a VM of the cluster, a recent export, or any path."""

import enum
import os
from collections.abc import Iterator
from pathlib import Path

from PySide6.QtCore import QSignalBlocker, Qt, Signal
from PySide6.QtGui import QKeyEvent, QWheelEvent
from PySide6.QtWidgets import QComboBox, QListView, QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.vms.vm_lookup import namesakes_in, vm_label
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.imports.copy_plan import Source, file_problems, vm_of
from hvgui.exchange.imports.found_vms import ImportRefusedError, ScanResult
from hvgui.gui.features.vms.import_export.recent_sources import recent_sources, remember_import
from hvgui.gui.features.vms.import_vm.contents import ExportReader, check_only, checked_vms, list_contents, vm_summary
from hvgui.gui.features.vms.import_vm.example_export import example_vm
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, heading_for, push_button, vbox, with_name
from hvgui.gui.widgets.file_dialogs import ask_file, ask_folder
from hvgui.gui.widgets.forms.lists import listing
from hvgui.requests.checks.vms.new_vm_checks import files_bytes
from hvgui.requests.core.problems import blockers
from hvgui.requests.vms.import_and_clone import copy_problem, memory_warnings, temporary_checkpoint_text

_TYPING_MS = 500
_LIST_KEYS = (Qt.Key.Key_Up, Qt.Key.Key_Down, Qt.Key.Key_PageUp, Qt.Key.Key_PageDown)


class Action(enum.Enum):
    """An entry of the list that is neither a VM nor a path."""

    BROWSE_FOLDER = enum.auto()
    BROWSE_FILE = enum.auto()
    EXAMPLE = enum.auto()


class SourceBox(QComboBox):
    """Lists Browse, recent exports and VMs. It's only filled when it opens, because there can be thousands."""

    def __init__(self, bridge: Bridge, parent: QWidget, *, has_example: bool) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self.entries: list[Action | Path | VmId] = []
        self.setEditable(True)
        self.setInsertPolicy(QComboBox.InsertPolicy.NoInsert)
        self.setCompleter(None)  # type: ignore[arg-type]  # Qt takes it; a completer would change typed paths
        self.setSizeAdjustPolicy(QComboBox.SizeAdjustPolicy.AdjustToMinimumContentsLengthWithIcon)
        self.setMaxVisibleItems(18)
        view = self.view()
        view.setIconSize(self.iconSize())
        view.setTextElideMode(Qt.TextElideMode.ElideLeft)
        if isinstance(view, QListView):
            view.setUniformItemSizes(True)
        self._add(Action.BROWSE_FOLDER, "folder-open", tr("Browse for a folder..."))
        self._add(Action.BROWSE_FILE, "folder-open", tr("Browse for a file..."))
        if has_example:
            self._add(Action.EXAMPLE, "file-import", tr("An example export"))
        self._fixed_rows = self.count()
        self.show_text("")

    def _add(self, entry: Action | Path | VmId, icon_name: str, text: str) -> None:
        self.entries.append(entry)
        self.addItem(icon(icon_name, Ink.MUTED), text)

    def show_text(self, text: str) -> None:
        """Replace the text, without a signal."""
        with QSignalBlocker(self):
            self.setCurrentIndex(-1)
            self.setEditText(text)
        self.setToolTip(text)

    def showPopup(self) -> None:
        """List the exports and the VMs as they are now."""
        titles = dict(_vm_titles(self._bridge.cluster))
        text = self.currentText()
        with QSignalBlocker(self):
            self.model().removeRows(self._fixed_rows, self.count() - self._fixed_rows)
            del self.entries[self._fixed_rows :]
            for path in recent_sources():
                self._add(Path(path), "file-import", path)
            self.addItems(list(titles.values()))
        self.entries.extend(titles)
        self.show_text(text)
        super().showPopup()

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Open the list with the arrow keys. Stepping through a closed one would start to browse."""
        if event.key() in _LIST_KEYS:
            self.showPopup()
        else:
            super().keyPressEvent(event)

    def wheelEvent(self, event: QWheelEvent) -> None:
        """Leave the wheel to the form, for the same reason."""
        event.ignore()


def _vm_titles(cluster: Cluster) -> Iterator[tuple[VmId, str]]:
    """Yield templates first. VMs with one name are told apart."""
    labels = namesakes_in(cluster)
    for vm in sorted(cluster.vms.values(), key=lambda vm: (not vm.is_template, name_key(vm.name))):
        name = labels.get(vm.id, vm.name)
        if vm.is_template:
            yield vm.id, tr("{vm} (template)", vm=name)
        else:
            yield vm.id, name


class SourceField(QWidget):
    """Holds either an `original` in the cluster, or the `scan` of an export, or the `refusal` of what was entered."""

    changed = Signal()
    scanned = Signal()

    def __init__(self, bridge: Bridge, parent: QWidget, *, has_example: bool) -> None:
        """`has_example`: whether it offers a made-up export, for a cluster that can only import exports."""
        super().__init__(parent)
        self._bridge = bridge
        self._has_example = has_example
        self.text = ""
        self.original: VmId | None = None
        self.scan: ScanResult | None = None
        self.refusal: ImportRefusedError | None = None
        self.is_example = False

        self.box = with_name(SourceBox(bridge, self, has_example=has_example), "import path", tr("VM or export"))
        caption = heading_for(self.box, tr("VM or e&xport"))
        self._summary = WrappedLabel(parent=self, tone=Ink.MUTED, name="source summary")
        self._reader = ExportReader(self)
        self._stop = push_button(tr("Stop reading"), "stop reading", self._reader.stop, self)
        self.setLayout(vbox(caption, self.box, hbox((self._summary, 1), self._stop), margins=0, spacing=4))
        self.setFocusProxy(self.box)
        titles = (tr("Name"), tr("Type"), tr("Size"), tr("Notes"))
        self.contents = listing("found", tr("Contents"), titles, self, widths=(150, 110, 115))
        """The dialog shows it beside the form, where there is room."""
        self.contents.setRootIsDecorated(True)

        self._typing = timer("read typed path", self, self._on_typing_paused, _TYPING_MS)
        line = self.box.lineEdit()
        if line is not None:
            line.setPlaceholderText(tr("A VM's name, a folder or a file"))
            line.textEdited.connect(self._wait_for_typing)
        self.box.activated.connect(self._on_entry_chosen)
        self.contents.itemChanged.connect(self._on_vms_checked)
        self._reader.progressed.connect(self._show_progress)
        self._reader.succeeded.connect(self._on_scanned)
        self._reader.refused.connect(self._show_refusal)

    # Choosing

    def choose_default(self) -> None:
        """Choose the last export, or else something that works at once."""
        if recent := recent_sources():
            self.open(recent[0])
        elif self._has_example:
            self._open_example()
        elif vm := example_vm(self._bridge.cluster):
            self.choose_vm(vm.id)
        else:
            self._announce()

    def choose_vm(self, vm: VmId) -> None:
        """Copy a VM of the cluster."""
        cluster = self._bridge.cluster
        if vm in cluster.vms:
            self._begin_anew(vm_label(cluster, cluster.vms[vm]))
            self.original = vm
            self._announce()

    def open(self, path: str | Path) -> None:
        """Read an export."""
        self._begin_anew(str(path))
        full_path = os.path.expanduser(self.text.strip())  # noqa: PTH111  Path's raises for unknown users
        if os.path.exists(full_path):  # noqa: PTH110  Path's raises for names that are too long
            self._reader.begin(Path(full_path), self._bridge.cluster)
        elif full_path:
            template = (
                "{path} isn't a VM, and doesn't exist on this computer. For a folder on a server, enter its share."
            )
            self.refusal = ImportRefusedError(tr(template, path=full_path))
        self._announce()

    def _open_example(self) -> None:
        if vm := example_vm(self._bridge.cluster):
            self._begin_anew(tr("Example: an export of {vm}", vm=vm.name))
            self.is_example = True
            self._reader.begin_example(vm.id, self._bridge.cluster)
        self._announce()

    def _on_entry_chosen(self, row: int) -> None:
        entry = self.box.entries[row]
        self.box.show_text(self.text)  # It stays if the user cancels browsing.
        if entry is Action.BROWSE_FOLDER:
            ask_folder(self, tr("Export to import"), self.open, start=self.path)
        elif entry is Action.BROWSE_FILE:
            kinds = (tr("Virtual machines (*.xml *.exp *.vmcx *.ovf *.ova *.json)"),)
            ask_file(self, tr("Export to import"), kinds, self.open, start=self.path)
        elif entry is Action.EXAMPLE:
            self._open_example()
        elif isinstance(entry, Path):
            # Qt also reports the entry that equals the text when the field loses the focus.
            if self.scan is None or entry != Path(self.text):
                self.open(entry)
        elif entry != self.original:
            self.choose_vm(entry)

    def _wait_for_typing(self, text: str) -> None:
        self._begin_anew(text)
        self._typing.start()
        self._announce()

    def _on_typing_paused(self) -> None:
        name = self.text.strip().casefold()
        vms = [vm.id for vm in self._bridge.cluster.vms.values() if vm.name.casefold() == name]
        if not vms:
            self.open(self.text)
        elif len(vms) == 1:
            self.original = vms[0]
            self._announce()
        else:
            self._show_refusal(ImportRefusedError(tr("Several VMs have this name. Select one from the list.")))

    def _begin_anew(self, text: str) -> None:
        self.stop_work()
        self.text = text
        self.original = None
        self.scan = None
        self.refusal = None
        self.is_example = False
        self.contents.clear()
        if self.box.currentText() != text:
            self.box.show_text(text)

    def stop_work(self) -> None:
        """Stop reading."""
        self._typing.stop()
        self._reader.close()

    # Reading

    def _show_progress(self, vm_count: int) -> None:
        if vm_count:
            self._summary.setText(tr("Reading: {count} found so far...", count=vm_count))

    def _on_scanned(self, scan: ScanResult) -> None:
        self.scan = scan
        if not self.is_example:
            remember_import(Path(scan.path))
        list_contents(self.contents, scan)
        self._on_vms_checked()
        self.scanned.emit()

    def _on_vms_checked(self, row: QTreeWidgetItem | None = None) -> None:
        if self._bridge.following is not None:
            check_only(self.contents, row)
        self._announce()

    def _show_refusal(self, refusal: ImportRefusedError) -> None:
        self.refusal = refusal
        self._announce()

    def _announce(self, *_: object) -> None:
        self.show_summary()
        self.changed.emit()

    # What was chosen

    @property
    def is_reading(self) -> bool:
        """Whether the entered text is still being typed or looked up."""
        return self._typing.isActive() or self._reader.is_busy

    @property
    def path(self) -> str:
        """The path of the export that was read, or nothing."""
        if self.scan is None or self.is_example:
            return ""
        return self.text.strip()

    @property
    def sources(self) -> tuple[Source, ...]:
        """The original, or the selected VMs of the export."""
        if self.scan is not None:
            return tuple(checked_vms(self.contents, self.scan))
        if self.original is not None and self.original in self._bridge.cluster.vms:
            return (self._bridge.cluster.vms[self.original],)
        return ()

    @property
    def has_notable_contents(self) -> bool:
        """Whether the contents have something that was wrong or had to be assumed."""
        if self.scan is None or self.is_example:
            return False
        if not self.scan.machines or self.scan.problems:
            return True
        return any(file_problems(export) or export.assumed for export in self.scan.machines)

    def why_nothing(self) -> str:
        """Return why there is no source. Empty if there is one, or if nothing has been entered yet."""
        if self.refusal is not None and self.refusal.powershell:
            return tr("{why} Click Copy PowerShell for the commands.", why=self.refusal.message)
        if self.refusal is not None:
            return self.refusal.message
        if self.sources:
            return ""
        if self.original is not None:
            return tr("{vm} is no longer in the cluster. Select another VM.", vm=self.text)
        if self.scan is None:
            return ""
        return _why_none_is_selected(self.scan)

    def show_summary(self) -> None:
        """Update the line below the field."""
        self._stop.setVisible(self._reader.is_busy)
        self._summary.setText(self._summary_text())

    def _summary_text(self) -> str:
        vms = [vm_of(source) for source in self.sources]
        if self.is_reading:
            return tr("Reading...")
        if self.scan is not None and len(self.scan.machines) > 1:
            size = format_bytes(sum(map(files_bytes, vms)))
            template = "{count} of {all} VMs selected, {size}"
            if self._bridge.following is not None:
                template = "{count} of {all} VMs selected, {size}. A real cluster imports one at a time."
            return tr(template, count=len(vms), all=len(self.scan.machines), size=size)
        if not vms:
            return ""
        if self.original is None:
            return f"{vms[0].name}: {vm_summary(vms[0])}"
        lines = [vm_summary(vms[0], self._bridge.cluster)]
        if copy_problem(self._bridge.cluster, vms[0]) is None:
            lines += map(str, memory_warnings(vms[0]))
            if self._bridge.following is not None:
                lines.append(temporary_checkpoint_text(vms[0]))
        return "\n".join(filter(None, lines))


def _why_none_is_selected(scan: ScanResult) -> str:
    if any(export.is_importable for export in scan.machines):
        return tr("Select at least one virtual machine in the contents.")
    reason = next(iter(blockers(scan.all_problems)), "")
    return tr("None of the virtual machines can be imported. {why}", why=str(reason)).strip()
