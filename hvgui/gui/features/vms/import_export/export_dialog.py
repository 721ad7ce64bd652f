"""The export dialog: exports VMs to a folder one after the other, with sizes, progress and results."""

from __future__ import annotations

import os
import shutil
import time
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from msgspec.structs import replace
from PySide6.QtWidgets import QFormLayout, QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import Snapshot, by_id
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes, format_seconds
from hvgui.exchange.export.plan import ExportPlan, export_folder, plan_export
from hvgui.exchange.export.writing import export_vm, keeps_holes
from hvgui.exchange.vhd.errors import StoppedError, VhdError
from hvgui.exchange.vhd.writing import Watch
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.scheduling import Slices
from hvgui.gui.style.icons import icon
from hvgui.gui.style.settings import remember, remembered_list, remembered_text
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, push_button, spring, vbox
from hvgui.gui.widgets.dialogs import PageDialog
from hvgui.gui.widgets.forms.fields import check_box
from hvgui.gui.widgets.forms.file_forms import PathKind, WorkPage, path_field
from hvgui.gui.widgets.forms.lists import listing
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.gui.widgets.vm_watch import VmWatch
from hvgui.gui.widgets.worker_thread import FileJob, error_sentence
from hvgui.requests.vms.import_and_clone import RecordExport

_FOLDER = "export/folder"
_MIN_SHARE_FOR_ESTIMATE = 0.02
"""Share that must have been written before the remaining time is estimated."""
_VMS_A_SLICE = 20

_EXPORTED, _IMPORTED = "export/recent", "import/recent"
_MAX_RECENT = 6
_WIDTH, _LIST_HEIGHT = 900, 220


class ExportPage(WorkPage):
    """Exports one VM or several, with a result for each."""

    def __init__(self, vms: tuple[VmId, ...], context: CommandContext, snapshot: int = 0) -> None:
        """`snapshot`: the checkpoint to export, or 0 for the VM's current state."""
        self._vms, self._context, self._snapshot = vms, context, snapshot
        self._results = ExportResults()
        self._planned: dict[VmId, PlannedExport] = {}
        self._rows: dict[VmId, QTreeWidgetItem] = {}
        self._to_look_at: dict[VmId, None] = {}
        self._looking: Slices | None = None
        self._begun_seconds = 0.0
        self._holes_by_folder: dict[Path, bool] = {}
        self._recorded: set[VmId] = set()
        self._snapshot_name = by_id(context.cluster.vms[vms[0]].snapshots)[snapshot].name if snapshot else ""
        folder = remembered_text(_FOLDER, str(Path.home()))
        self.folder = path_field("export folder", tr("&Folder"), folder, asks=PathKind.FOLDER)
        words = tr("&Configuration only, without disks and memory")
        self.configuration_only = check_box("configuration only", words, False)
        self.dynamic_disks = check_box(
            "dynamic disks",
            tr("Empty &dynamic disks, without the simulated data"),
            False,
            shown=lambda: not self._has_holes() and not self.configuration_only.value,
        )
        titles = (tr("Virtual machine"), tr("Size"), tr("Size on disk"), tr("Result"))
        self.list = listing("exports", tr("Virtual machines to export"), titles)
        self.about_it = WrappedLabel(role="muted", name="export about")
        name = self._cluster().vms[vms[0]].name
        super().__init__(
            tr("Export {vm}", vm=name) if len(vms) == 1 else tr("Export {count} virtual machines", count=len(vms)),
            (self.folder, self.configuration_only, self.dynamic_disks, self.about_it),
            self._work,
            name="export vm",
            verb=tr("&Export"),
        )
        self._looking = Slices("plan exports", self, steps=_VMS_A_SLICE)
        self.import_button = push_button(tr("&Import with new ID..."), "import export", self._import, self)
        self.import_button.hide()
        self.verdict = MessageBanner(self, "object band", "verdict")
        self.told.hide()  # The verdict says it.
        aside = QWidget(self)
        parts = (self.verdict, self.bar, (self.list, 1), hbox(self.import_button, spring()))
        aside.setLayout(vbox(*parts, margins=0, spacing=10))
        self.put_aside(aside, 58)
        self.form.setRowWrapPolicy(QFormLayout.RowWrapPolicy.WrapAllRows)  # A path needs the whole width.
        self.min_width = _WIDTH
        self.list.setMinimumHeight(_LIST_HEIGHT)
        self.changed.connect(self._show_verdict)
        self.work.ended.connect(self._record)
        self.folder.changed.connect(self._go_elsewhere)
        self.work.progressed.connect(self._show_time_left)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._follow)
        self.recheck()

    def _show_verdict(self) -> None:
        """Say in one sentence whether the export can start, or how it has ended. The bottom row has the reason."""
        ready = [one for one in self._left() if one.plan is not None]
        vms = ready[0].name if len(ready) == 1 else tr("{count} virtual machines", count=len(ready))
        if self.work.is_busy:
            self.verdict.show_message(tr("Exporting..."))
        elif self.told.text():
            self.verdict.show_message(self.told.text(), self.told.property("tone") or "good")
        elif self._looking is not None and self._looking.is_busy and self._to_look_at:
            self.verdict.show_message(self._reason)
        elif self._reason:
            self.verdict.show_message(tr("Nothing can be exported to this folder now."), "bad")
        else:
            size = format_bytes(self._needed_bytes(one.plan for one in ready if one.plan is not None))
            words = tr("The export of {vms} will take about {size} on disk.", vms=vms, size=size)
            self.verdict.show_message(words, "good" if len(ready) == len(self._left()) else "warning")

    def _go_elsewhere(self) -> None:
        """Clear the results when another folder is selected."""
        if not self.work.is_busy:
            self._results, self._recorded = ExportResults(), set()
            self.import_button.hide()
            self.told.setText("")
            self.recheck()

    def _record(self) -> None:
        """Add a row to Tasks for each new export, and offer the export to the next import."""
        folders = {vm: one for vm, one in self._results.folders.items() if vm not in self._recorded}
        if not folders:
            return
        self._recorded.update(folders)
        for folder in (*folders.values(), self._exported()):
            remember_export(folder)
        self.import_button.show()
        if not self._context.past_reason:
            self._context.submit(
                tuple(RecordExport(vm, str(folder.parent), self._snapshot_name) for vm, folder in folders.items())
            )

    def _exported(self) -> Path:
        """Return the folder of the only export, or the one that contains all of them."""
        first, *others = self._results.folders.values()
        return first.parent if others else first

    def _import(self) -> None:
        self._context.window.import_vm(str(self._exported()), None)
        self.window().close()

    def _cluster(self) -> Cluster:
        cluster = self._context.cluster
        return cluster_as_of(cluster, self._vms[0], self._snapshot) if self._snapshot else cluster

    # Plan

    def _has_holes(self) -> bool:
        """Return whether the folder can store sparse files. Each is tried once, because that creates a file."""
        into = self.folder.value
        if into is None or not os.path.isdir(into):  # noqa: PTH112  Path's raises for names that are too long
            return True
        if into not in self._holes_by_folder:
            self._holes_by_folder[into] = keeps_holes(into)
        return self._holes_by_folder[into]

    def _needed_bytes(self, plans: Iterable[ExportPlan]) -> int:
        has_holes = self._has_holes()
        return sum(plan.needed_bytes(has_holes=has_holes) for plan in plans)

    def _without_holes(self, plans: Iterable[ExportPlan]) -> str:
        """Return why the export is so large and what makes it smaller, to be added to other sentences."""
        large = [] if self._has_holes() else [plan for plan in plans if plan.shown_bytes]
        if any(plan.has_disk_data for plan in large):
            return " " + tr("This drive can't store sparse files. To save space, select Empty dynamic disks.")
        return " " + tr("This drive can't store sparse files, so saved memory takes its full size.") if large else ""

    def find_reason(self) -> str:
        """Return why the export can't start. The files of a few VMs are checked at a time."""
        self._to_look_at = dict.fromkeys(self._vms)
        self._look()
        return self._reason

    def _look(self) -> None:
        self._reason = tr("Checking the files to export...")
        if self._looking is not None:
            self._looking.begin(self._look_at_all())

    def _look_at_all(self) -> Iterator[None]:
        """Check one VM per step, and then determine the result for all."""
        into, cluster = self.folder.value or Path("?"), self._cluster()
        is_there, only = into.is_dir(), self.configuration_only.value
        folder, dynamic = into if is_there else None, self.dynamic_disks.value and not self._has_holes()
        while self._to_look_at:
            vm = next(iter(self._to_look_at))
            del self._to_look_at[vm]
            if vm in self._results.folders:
                self._show_row(self._planned[vm])
                continue
            for one in planned_exports(cluster, (vm,), folder, configuration_only=only, dynamic_disks=dynamic):
                self._planned[vm] = one
                self._show_row(one)
            yield
        self._reason = self._why_not(into) if is_there else tr("The folder {folder} doesn't exist.", folder=str(into))
        self.about_it.setText("" if self._reason else self._what(into))
        self.changed.emit()

    def _left(self) -> list[PlannedExport]:
        """Return the VMs that haven't been exported to this folder yet."""
        return [one for one in self._planned.values() if one.vm not in self._results.folders]

    def _why_not(self, into: Path) -> str:
        ready = [one.plan for one in self._left() if one.plan is not None]
        if not ready and self._results.folders:
            return tr("The export is complete.")
        if not ready:
            return next(
                (one.reason for one in self._planned.values()), tr("None of the virtual machines can be exported.")
            )
        needed, free = self._needed_bytes(ready), _free_bytes(into)
        if free is not None and needed > free:
            return tr(
                "There isn't enough space in {folder}: {free} is available, and about {needed} is needed.",
                folder=str(into),
                free=format_bytes(free),
                needed=format_bytes(needed),
            ) + self._without_holes(ready)
        return ""

    def _what(self, into: Path) -> str:
        ready = [one.plan for one in self._left() if one.plan is not None]
        left_out = len(self._left()) - len(ready)
        free = _free_bytes(into)
        files = sum(len(plan.disks) for plan in ready)
        folder = str(export_folder(ready[0], into)) if len(ready) == 1 else str(into)
        words = tr(
            "Exports {files} to {folder}. The export appears as {shown}, but uses only about {written}, because "
            "simulated disks are mostly empty.",
            folder=folder,
            files=counted(files, "{count} disk file", "{count} disk files"),
            shown=format_bytes(sum(plan.shown_bytes for plan in ready)),
            written=format_bytes(sum(plan.written_bytes for plan in ready)),
        )
        if not self._has_holes():
            words = tr(
                "Exports {files} to {folder}. The export takes about {needed}.",
                folder=folder,
                files=counted(files, "{count} disk file", "{count} disk files"),
                needed=format_bytes(self._needed_bytes(ready)),
            ) + self._without_holes(ready)
        if not files:
            words = tr("Exports the configuration to {folder}, without disks and memory.", folder=folder)
        vms = self._cluster().vms
        if files and any(one.plan is not None and one.vm in vms and vms[one.vm].is_running for one in self._left()):
            words += " " + tr("Running VMs keep running. Their memory isn't exported.")
        if free is not None:
            words += " " + tr("{free} is available there.", free=format_bytes(free))
        if left_out:
            words += " " + counted(
                left_out,
                "{count} virtual machine can't be exported now.",
                "{count} virtual machines can't be exported now.",
            )
        return words

    def _show_row(self, one: PlannedExport) -> None:
        """Show a VM's sizes or the reason, and later the result."""
        row = self._rows.get(one.vm)
        if row is None:
            row = self._rows[one.vm] = QTreeWidgetItem()
            self.list.addTopLevelItem(row)
        result = self._results.sentences.get(one.vm) or one.reason
        shown = format_bytes(one.plan.shown_bytes) if one.plan is not None else "–"
        written = format_bytes(self._needed_bytes([one.plan])) if one.plan is not None else "–"
        for column, text in enumerate((one.name, shown, written, result or tr("Ready"))):
            row.setText(column, text)
        bad = one.vm in self._results.failed or (one.plan is None and one.vm not in self._results.sentences)
        row.setIcon(3, icon(*(("alert-triangle", "bad") if bad else ("circle-check", "good" if result else "muted"))))
        row.setToolTip(3, result)

    def _work(self) -> FileJob:
        into = self.folder.value
        if into is None or not into.is_dir():
            raise VhdError(tr("the folder {folder} doesn't exist", folder=str(into or "?")))
        remember(_FOLDER, str(into))
        self._begun_seconds = time.monotonic()
        self.bar.setFormat("%p %")
        return work_of(self._left(), into, self._results)

    def _show_time_left(self, share: float) -> None:
        if share >= _MIN_SHARE_FOR_ESTIMATE:
            spent = time.monotonic() - self._begun_seconds
            left = format_seconds(spent * (1.0 - share) / share)
            self.bar.setFormat(tr("%p %, about {left} left", left=left))

    def _follow(self, refresh: Refresh) -> None:
        changed = [vm for vm in self._vms if vm in refresh.vms]
        if not changed or self.work.is_busy or self._looking is None:
            return
        self._to_look_at.update(dict.fromkeys(changed))
        if not self._looking.is_busy:
            self._look()


def _free_bytes(folder: Path) -> int | None:
    """Return the free space on the disk, or None if unknown."""
    try:
        return shutil.disk_usage(folder).free
    except OSError:
        return None


def export_vms(vms: tuple[VmId, ...], context: CommandContext, snapshot: int = 0) -> PageDialog:
    """Open the dialog beside the window. It closes when its VMs no longer exist."""
    dialog = PageDialog(ExportPage(vms, context, snapshot), context.parent)
    VmWatch(dialog, context, vms)
    return dialog


@dataclass(frozen=True)
class PlannedExport:
    """The plan for one VM, or why it can't be exported."""

    vm: VmId
    name: str
    plan: ExportPlan | None = None
    reason: str = ""


@dataclass
class ExportResults:
    """The result for each VM, filled by the worker thread and read afterwards."""

    sentences: dict[VmId, str] = field(default_factory=dict)
    failed: set[VmId] = field(default_factory=set)
    folders: dict[VmId, Path] = field(default_factory=dict)
    """The folders of the exports that are complete."""


def planned_exports(
    cluster: Cluster, vms: Sequence[VmId], into: Path | None, *, configuration_only: bool, dynamic_disks: bool
) -> tuple[PlannedExport, ...]:
    """Plan the exports, with the reason for those that aren't possible. `into` is None if no folder is selected."""
    return tuple(_planned(cluster, vm, into, configuration_only, dynamic_disks) for vm in vms if vm in cluster.vms)


def _planned(
    cluster: Cluster, vm: VmId, into: Path | None, configuration_only: bool, dynamic_disks: bool
) -> PlannedExport:
    name = cluster.vms[vm].name
    try:
        plan = plan_export(cluster, vm, configuration_only=configuration_only, dynamic_disks=dynamic_disks)
    except VhdError as error:
        return PlannedExport(vm, name, reason=error_sentence(error))
    if into is not None and export_folder(plan, into).exists():
        reason = tr("{folder} already exists. Select another folder.", folder=str(export_folder(plan, into)))
        return PlannedExport(vm, name, reason=reason)
    return PlannedExport(vm, name, plan)


def work_of(wanted: Sequence[PlannedExport], into: Path, results: ExportResults) -> FileJob:
    """Return the work that exports all VMs. A failure doesn't stop the others."""
    ready = [(one, one.plan) for one in wanted if one.plan is not None]
    sizes = [max(1, sum(disk.disk.file_bytes for disk in plan.disks)) for _, plan in ready]

    def work(watch: Watch) -> str:
        whole, before = sum(sizes), 0
        for (one, plan), size in zip(ready, sizes, strict=True):
            try:
                folder = export_vm(plan, into, watch=partial(_report_progress, watch, before, size, whole))
                results.folders[one.vm] = folder
                results.failed.discard(one.vm)
                results.sentences[one.vm] = tr("Exported to {folder}.", folder=str(folder))
            except StoppedError:
                results.sentences[one.vm] = tr("Canceled. All exported files were deleted.")
                results.failed.add(one.vm)
                raise
            except VhdError as error:
                results.sentences[one.vm] = error_sentence(error)
                results.failed.add(one.vm)
                if len(ready) == 1:
                    raise
            before += size
        return _summary([one.vm for one, _ in ready], results)

    return work


def _report_progress(watch: Watch, before: int, size: int, whole: int, done: int, of: int) -> None:
    watch(before + round(size * done / max(1, of)), whole)


def _summary(vms: list[VmId], results: ExportResults) -> str:
    """Return the overall result. Raises VhdError if some exports failed."""
    if len(vms) == 1:
        return results.sentences[vms[0]]
    count, failed = len(vms), len(results.failed.intersection(vms))
    done = counted(count - failed, "{count} virtual machine exported", "{count} virtual machines exported")
    if failed:
        not_done = counted(failed, "{count} export failed (see the list)", "{count} exports failed (see the list)")
        raise VhdError(f"{done}, {not_done}")
    return f"{done}."


def cluster_as_of(cluster: Cluster, vm: VmId, snapshot: int) -> Cluster:
    """Return a copy of the cluster in which the VM has the state of a checkpoint, and a name that says so.

    Raises KeyError if the checkpoint doesn't exist.
    """
    record = cluster.vms[vm]
    fork = cluster.fork()
    fork.put(_as_of(record, by_id(record.snapshots)[snapshot]))
    return fork


def _as_of(vm: VirtualMachine, one: Snapshot) -> VirtualMachine:
    known = by_id(vm.snapshots)
    line: list[Snapshot] = []
    above = one.parent
    while above:
        line.insert(0, known[above])
        above = known[above].parent
    return replace(
        vm,
        name=f"{vm.name} - {one.name}",
        state=VmState.SAVED if one.memory_bytes else VmState.OFF,
        saved_bytes=one.memory_bytes,
        assigned_bytes=0,
        task=None,
        vcpus=one.vcpus,
        memory=one.memory,
        processor_compatibility=one.processor_compatibility,
        disks=one.disks,
        snapshots=tuple(line),
        current_snapshot=one.parent,
    )


def remember_export(folder: Path) -> None:
    """Offer this folder first for the next import."""
    _put_first(_EXPORTED, folder)


def remember_import(path: Path) -> None:
    """Offer this folder or file again, after the recent exports."""
    _put_first(_IMPORTED, path)


def _put_first(key: str, path: Path) -> None:
    remember(key, list(dict.fromkeys((str(path), *remembered_list(key))))[:_MAX_RECENT])


def recent_sources() -> list[str]:
    """Return the exports that still exist, the newest first, and then what was imported before."""
    return list(filter(os.path.exists, dict.fromkeys((*remembered_list(_EXPORTED), *remembered_list(_IMPORTED)))))
