"""The dialog of Export. Its picture is the list of VMs, with their sizes and results."""

from __future__ import annotations

from PySide6.QtWidgets import QTreeWidgetItem

from hvgui.cluster.rules.unread_sizes import has_unread_file_size, max_files_bytes
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import Steps
from hvgui.gui.features.vms.import_export.export_form import ExportForm
from hvgui.gui.features.vms.import_export.export_job import ExportJob
from hvgui.gui.features.vms.import_export.export_work import PlannedExport
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.request_dialog import RequestDialog
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import push_button
from hvgui.gui.widgets.forms.lists import listing

_FORM_WIDTH = 400
_MAX_LISTED = 200
_MIN_LIST_LINES, _MAX_LIST_LINES = 5, 10
_RESULT_COLUMN = 3


def export_vms(vms: tuple[VmId, ...], context: CommandContext, snapshot: int = 0) -> Steps:
    """Build the dialog for some VMs, or for a checkpoint of one."""
    return dialog_of_job(ExportJob(context.required_bridge, vms, snapshot), context)


def dialog_of_job(job: ExportJob, context: CommandContext) -> Steps:
    """Build the dialog for a job in any phase."""
    form = ExportForm(context, tuple(vm for vm in job.vms if vm in context.cluster.vms), job.snapshot)
    yield form
    return ExportDialog(job, form)


class ExportDialog(RequestDialog):
    """Leads on to the import of what it has exported."""

    def __init__(self, job: ExportJob, form: ExportForm) -> None:
        titles = (tr("Virtual machine"), tr("Size"), tr("Size on disk"), tr("Result"))
        self.list = listing("exports", tr("Virtual machines to export"), titles)
        super().__init__(job, form, self.list, self._draw_list, _FORM_WIDTH)
        self._export = job
        self._shown_rows: list[tuple[str, ...]] = []
        lines = min(_MAX_LIST_LINES, _MIN_LIST_LINES + 2 * (len(job.vms) - 1))
        self.list.setFixedHeight(lines * self.fontMetrics().lineSpacing())
        self.import_button = push_button(tr("&Import with new ID..."), "import export", self._import)
        self.buttons.add_own(self.import_button)

    def show_buttons(self) -> None:
        super().show_buttons()
        self.import_button.setVisible(self.job.phase.is_over and self._export.exported_folder is not None)

    def _import(self) -> None:
        self.context.window.import_vm(str(self._export.exported_folder), None)
        self.close()

    def _draw_list(self) -> None:
        exports = self._export.plan.exports
        if len(exports) > _MAX_LISTED:
            exports = tuple(sorted(exports, key=self._has_trouble, reverse=True)[:_MAX_LISTED])
        rows = [self._row(export) for export in exports]
        if rows == self._shown_rows:
            return
        self._shown_rows = rows
        while self.list.topLevelItemCount() > len(rows):
            self.list.takeTopLevelItem(len(rows))
        for number, (export, row) in enumerate(zip(exports, rows, strict=True)):
            item = self.list.topLevelItem(number) or QTreeWidgetItem(self.list)
            for column, text in enumerate(row):
                item.setText(column, text)
            item.setToolTip(_RESULT_COLUMN, row[_RESULT_COLUMN])
            item.setIcon(_RESULT_COLUMN, icon(*self._sign(export)))

    def _result(self, export: PlannedExport) -> str:
        if self.job.phase is JobPhase.DRAFTING:
            return ""
        return self._export.results.sentences.get(export.vm, "")

    def _has_trouble(self, export: PlannedExport) -> bool:
        return export.plan is None or (bool(self._result(export)) and export.vm in self._export.results.failed)

    def _row(self, export: PlannedExport) -> tuple[str, ...]:
        if export.plan is None:
            return export.name, "–", "–", export.reason
        needed_bytes = export.plan.needed_bytes(has_holes=self._export.plan.has_holes)
        result = self._result(export) or tr("Ready")
        size = format_bytes(export.plan.shown_bytes)
        if export.plan.disks and has_unread_file_size(self._export.cluster, export.plan.vm):
            max_bytes = max_files_bytes(self._export.cluster, export.plan.vm)
            size = tr("Not read") if max_bytes is None else tr("Up to {size}", size=format_bytes(max_bytes))
        return export.name, size, format_bytes(needed_bytes), result

    def _sign(self, export: PlannedExport) -> tuple[str, str]:
        if self._has_trouble(export):
            return "alert-triangle", "bad"
        if self._result(export):
            return "circle-check", "good"
        return "circle-check", "muted"
