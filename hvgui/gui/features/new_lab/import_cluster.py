"""Imports a real cluster with PowerShell or from the collector's file, and shows changes since the last import."""

from __future__ import annotations

import enum
import shutil
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace
from PySide6.QtCore import Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.readings import Readings
from hvgui.cluster.values.names import unique_name
from hvgui.exchange.building.sample_catalog import save_inherited_inventories
from hvgui.exchange.files.atomic_write import write_files_atomically
from hvgui.exchange.inventory.anonymizing import anonymize_inventory, default_key_path, key_bytes, read_key
from hvgui.exchange.inventory.collector import (
    LONGEST_SAMPLE_SECONDS,
    SCRIPT_NAME,
    USUAL_OPTIONS,
    CollectorOptions,
    CollectorStep,
    checked_name,
    collect,
    collector_command_line,
    find_powershell,
)
from hvgui.exchange.inventory.comparing.changes import ReadingComparison, compare_with_lab
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.vhd.writing import Watch
from hvgui.gui.features.new_lab.readings import ChangesList, changes_text
from hvgui.gui.style.settings import remembered_text
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation, hbox, push_button, spring
from hvgui.gui.widgets.dialogs import PageDialog
from hvgui.gui.widgets.file_dialogs import ask_folder, ask_new_file
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, check_box, number, options, text
from hvgui.gui.widgets.forms.file_forms import PathKind, WorkPage, path_field
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.forms.powershell_box import PowerShellBox
from hvgui.gui.widgets.worker_thread import FileJob
from hvgui.lab.file.first_state import readings_of_lab
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.importing.readings import request_to_add
from hvgui.lab.messages.errors import LabError
from hvgui.shipped import shipped_file

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext

_WIDTH = 700
"""Wide enough to show the usual command line without wrapping."""
_CHANGES_WIDTH, _CHANGES_HEIGHT = 800, 320


class ReadBy(enum.Enum):
    """Where the inventory comes from."""

    POWERSHELL = "powershell"
    FILE = "file"


def _source_field() -> Field[ReadBy]:
    here = find_powershell() is not None
    lacking = "" if here else tr("Windows PowerShell isn't available on this computer.")
    return options(
        "source",
        "",
        ReadBy.POWERSHELL if here else ReadBy.FILE,
        (
            Choice(ReadBy.POWERSHELL, tr("Read from this computer"), tr("Uses your Windows account"), lacking),
            Choice(ReadBy.FILE, tr("Open a file from the collector"), tr("Run the collector on a node first")),
        ),
    )


class ReadClusterPage(WorkPage):
    """With `lab`, it reads the cluster again and shows what has changed before creating a new lab."""

    was_read = Signal(object)
    """Emitted with a ClusterReading."""

    def __init__(self, lab: ClusterRecord | None = None, lab_path: Path | None = None) -> None:
        self._lab, self._lab_path, self._reading = lab, lab_path, ClusterReading(Path())
        self.source = _source_field()
        self.cluster = text(
            "cluster",
            tr("&Cluster"),
            lab.name if lab is not None else "",
            example=tr("Name of the cluster or of one of its nodes"),
            most=255,
        )
        self.sample = number(
            "sample seconds",
            tr("&Measure the load for"),
            USUAL_OPTIONS.sample_seconds,
            (0, LONGEST_SAMPLE_SECONDS),
            step=10,
            unit=tr("seconds (0: don't measure)"),
            tip=tr("If the cluster has no performance history, measure for some minutes at a busy time."),
        )
        self.history = check_box(
            "read history", tr("Read the performance &history, past migrations and patch nights"), True
        )
        self._line = PowerShellBox(None, tr("&Run on a node, in the folder of the collector"), wraps=True)
        line = Field("line", "", self._line, (lambda: self._line.text, lambda _: None), (), shown=self._is_file)
        kinds = (tr("Inventories (*.json)"),)
        self.file = path_field("inventory file", tr("&Inventory file"), kinds=kinds, shown=self._is_file)
        self.kept = path_field(
            "kept file", tr("Save &as"), asks=PathKind.NEW_FILE, kinds=kinds, shown=self._keeps_a_file
        )
        self.replaces = check_box(
            "replace names",
            tr("Replace &names, addresses and notes, so that you can share the inventory"),
            False,
            shown=lambda: lab is None,
            tip=tr("The key to the original names is saved next to the inventory. Don't share the key."),
        )
        self._proposed = ""
        about = tr("hvgui only reads the cluster and doesn't change it.")
        asked = (self.source, self.cluster, self.sample, self.history)
        rows = (Explanation(about), *asked, line, self._save_row(), self.file, self.kept, self.replaces)
        title = tr("Read a cluster") if lab is None else tr("Read {cluster} again", cluster=lab.name)
        verb = tr("Read cluster") if lab is None else tr("Read and compare")
        super().__init__(title, rows, self._meant_work, name="read cluster", verb=verb)
        self.min_width = _WIDTH
        self.work.progressed.connect(lambda _: self.told.setText(self._reading.step))

    def _save_row(self) -> Field[None]:
        save = push_button(tr("&Save collector..."), "save collector", self._save_collector)
        examples = push_button(tr("Save &example files..."), "save examples", self._save_examples)
        examples.setToolTip(tr("Saves the two inventories of the sample 'Inherited cluster'."))
        buttons = QWidget()
        buttons.setLayout(hbox(save, examples, spring(), margins=0, spacing=8))
        buttons.setFocusProxy(save)
        return Field("collector", "", buttons, (lambda: None, lambda _: None), (), shown=self._is_file)

    def refresh(self) -> None:
        try:
            self._line.show_commands((collector_command_line(self.cluster.value, self._options()),))
        except InventoryError:
            self._line.show_commands(())
        if self.kept.value is None or str(self.kept.value) == self._proposed:
            self._proposed = str(self._free_path())
            with self.filling():
                self.kept.value = Path(self._proposed)
        super().refresh()

    def _options(self) -> CollectorOptions:
        return CollectorOptions(self.sample.value, self.history.value)

    def _is_file(self) -> bool:
        return self.source.value is ReadBy.FILE

    def _keeps_a_file(self) -> bool:
        return not self._is_file() or self.replaces.value

    def _free_path(self) -> Path:
        """Return an unused file name that includes the date, because inventories of a cluster get compared."""
        source = self.file.value if self._is_file() else None
        stem = source.stem if source is not None else self.cluster.value.partition(".")[0] or tr("cluster")
        stem = "".join(letter if letter.isalnum() or letter in "-_ " else "_" for letter in stem)[:80]
        folder = Path(remembered_text("folder") or Path.home())
        dated = f"{stem} {datetime.now().astimezone():%Y-%m-%d}"
        name = unique_name(
            lambda number: f"{dated} ({number})", lambda name: (folder / f"{name}.json").exists(), first=dated
        )
        return folder / f"{name}.json"

    def _meant_work(self) -> FileJob:
        reading = self._wanted_reading()
        reading.lab_path = self._lab_path

        def work(watch: Watch) -> str:
            # Not before it runs: a job is also made for each check of the fields, and would replace the finished one.
            self._reading = reading
            try:
                return reading.work(watch)
            except (InventoryError, LabError) as error:
                raise ValueError(str(error).rstrip(".")) from None

        return work

    def _wanted_reading(self) -> ClusterReading:
        """Return what to read. Raises ValueError with a message if something is missing."""
        source, kept = self.file.value, self.kept.value
        if self._keeps_a_file():
            if kept is None:
                raise ValueError(tr("enter a file name for the inventory"))
            if kept.exists():
                raise ValueError(tr("{file} already exists. Enter another name", file=kept.name))
            if not kept.parent.is_dir():
                raise ValueError(tr("the folder {folder} doesn't exist", folder=kept.parent))
        if not self._is_file():
            try:
                name = checked_name(self.cluster.value)
            except InventoryError as error:
                raise ValueError(str(error).rstrip(".")) from None
            return ClusterReading(kept or Path(), name, None, self.replaces.value, self._lab, options=self._options())
        if source is None:
            raise ValueError(tr("select the file that the collector wrote"))
        if not source.is_file():
            raise ValueError(tr("{file} wasn't found", file=source))
        return ClusterReading(
            kept if self.replaces.value and kept else source, "", source, self.replaces.value, self._lab
        )

    def _save_collector(self) -> None:
        """Save the collector script, so that it can be copied to a node."""
        kinds = (tr("PowerShell scripts (*.ps1)"),)
        ask_new_file(self, tr("Save collector"), kinds, self._copy_collector, proposed=SCRIPT_NAME)

    def _save_examples(self) -> None:
        ask_folder(self, tr("Save example files"), self.copy_examples)

    def copy_examples(self, folder: str) -> None:
        """Save the sample's inventories, and select the one to read next."""
        try:
            older, newer, night = save_inherited_inventories(Path(folder))
        except ValueError as error:
            self.told.setText(str(error))
            return
        self.file.value = older if self._lab is None else newer
        words = "{older} and {newer} were saved in {folder}, and {night} with a night of incidents."
        self.told.setText(tr(words, older=older.name, newer=newer.name, night=night.name, folder=folder))

    def _copy_collector(self, path: str) -> None:
        try:
            shutil.copyfile(shipped_file(f"collector/{SCRIPT_NAME}"), path)
        except OSError as error:
            self.told.setText(tr("Can't save the collector: {why}.", why=(error.strerror or str(error)).lower()))
        else:
            self.told.setText(tr("The collector was saved as {path}.", path=path))

    def _ended(self, sentence: str, went_well: bool) -> None:
        super()._ended(sentence, went_well)
        if went_well:
            self.was_read.emit(self._reading)


def open_read_cluster(context: CommandContext) -> PageDialog:
    """Open the dialog. The cluster that was read becomes a new lab."""
    page = ReadClusterPage()
    dialog = PageDialog(page, context.parent)

    def take(reading: ClusterReading) -> None:
        dialog.done(0)
        context.window.open_path(str(reading.path))

    page.was_read.connect(take)
    dialog.open()
    return dialog


def open_read_again(context: CommandContext) -> PageDialog:
    """Open the dialog that shows what has changed since the cluster was last read, and offers a new lab."""
    page = ReadClusterPage(context.cluster.record(), None if context.bridge is None else context.bridge.session.path)
    dialog = PageDialog(page, context.parent)

    def compare(reading: ClusterReading) -> None:
        dialog.done(0)
        if reading.compared is not None:
            open_changes(reading.compared, reading.path, context)

    page.was_read.connect(compare)
    dialog.open()
    return dialog


class ComparedLab(NamedTuple):
    """A lab with its readings, and what a newer inventory says about it."""

    lab: ClusterRecord
    comparison: ReadingComparison
    newer: Readings


class ChangesPage(FormPage):
    """Shows one row per difference. Its main button creates the new lab."""

    def __init__(self, cluster: str, found: ReadingComparison) -> None:
        offer = tr(
            "A new lab contains the cluster as it was read, with your notes but without the fixes that you tried."
        )
        kept = tr("Either lab keeps all readings.") if found.is_new else ""
        rows = (
            Explanation(changes_text(len(found.changes), found.since), name="changes heading", role="section"),
            Explanation(lambda: (found.caveat, "warning"), name="caveat"),
            Explanation(f"{offer} {kept}".strip()),
        )
        super().__init__(tr("Changes in {cluster}", cluster=cluster), "", "cluster changes", rows)
        self.next_text, self.cancel_text = tr("Create new lab"), tr("Keep this lab")
        self.list = ChangesList(self)
        self.list.show_changes(found.changes)
        self.list.setVisible(bool(found.changes))
        self.column.addWidget(self.list, 1)
        if found.changes:
            self.min_width = _CHANGES_WIDTH
            self.list.setMinimumHeight(_CHANGES_HEIGHT)


def open_changes(compared: ComparedLab, path: Path, context: CommandContext) -> PageDialog:
    """Open the dialog over the window."""
    lab, bridge = compared.lab, context.bridge

    def keep() -> None:
        # The dialog is also closed when its lab is.
        if compared.comparison.is_new and context.bridge is bridge:
            context.submit((request_to_add(lab.readings, compared.newer),))

    dialog = PageDialog(ChangesPage(lab.name, compared.comparison), context.parent)
    dialog.accepted.connect(lambda: context.window.open_newer(str(path), lab))
    dialog.rejected.connect(keep)
    dialog.open()
    return dialog


@dataclass
class ClusterReading:
    """Reads `cluster` into `path`, or uses the existing inventory at `collected`."""

    path: Path
    cluster: str = ""
    collected: Path | None = None
    replaces_names: bool = False
    lab: ClusterRecord | None = None
    """The lab to compare it with."""
    step: str = ""
    """The current step, which the window reads while the work runs."""
    options: CollectorOptions = USUAL_OPTIONS
    compared: ComparedLab | None = None
    lab_path: Path | None = None
    """The lab's file, for its first state if it has no readings."""

    def work(self, watch: Watch) -> str:
        """Run on the worker thread. Return a sentence, or raise an error with one. `watch` raises StoppedError."""
        found = self.collected
        if found is None:
            collect(self.cluster, self.path, lambda step: self._follow(step, watch), self.options)
            found = self.path
        if self.replaces_names:
            self.step = tr("Replacing names...")
            watch(0, 0)
            self._replace_names(found)
        elif found != self.path:
            shutil.copyfile(found, self.path)
        if self.lab is not None:
            self.step = tr("Comparing with the lab...")
            watch(0, 0)
            self.compared = self._compare(self.lab)
        return tr("The inventory was saved as {path}.", path=self.path)

    def _compare(self, lab: ClusterRecord) -> ComparedLab:
        newer = import_inventory(self.path).record.readings
        if self.lab_path is not None:
            lab = replace(lab, readings=readings_of_lab(lab.readings, self.lab_path))
        return ComparedLab(lab, compare_with_lab(lab.readings, newer, self.path.name), newer)

    def _follow(self, step: CollectorStep, watch: Watch) -> None:
        self.step = step.text or tr("Starting PowerShell...")
        watch(step.done, step.whole)

    def _replace_names(self, found: Path) -> None:
        """Anonymize the names. The key is written before the inventory that needs it."""
        place = default_key_path(self.path)
        content, key = anonymize_inventory(found, read_key(place) if place.exists() else None)
        write_files_atomically({place: key_bytes(key), self.path: content})
