"""The Expand disk dialog. It only connects the form, the job, the answer and the graphs."""

from __future__ import annotations

from hvgui.cluster.records.storage import Slot
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.rules.file_users import indexing_files
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import Steps
from hvgui.gui.features.storage.disks.expand_disk.answer import expansion_answer
from hvgui.gui.features.storage.disks.expand_disk.form import ExpandDiskForm
from hvgui.gui.features.storage.disks.expand_disk.graphs import ExpandDiskGraphs
from hvgui.gui.features.storage.disks.expand_disk.job import ExpandDiskDraft, ExpandDiskJob
from hvgui.gui.jobs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.graph_dialog import PictureArea
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.vms.lifecycle import ShutDownVm


def expand_disk_dialog(ref: Ref, context: CommandContext) -> Steps:
    """Build the dialog for a disk, or for a VM."""
    if ref.kind is Kind.DISK:
        vm, slot = ref.disk
        return dialog_of_job(ExpandDiskJob(context.required_bridge, (vm,)), context, slot)
    return dialog_of_job(ExpandDiskJob(context.required_bridge, (ref.vm,)), context)


def dialog_of_job(job: ExpandDiskJob, context: CommandContext, slot: Slot | None = None) -> Steps:
    """Build the dialog for a job in any phase."""
    form = ExpandDiskForm(context, job.vm.id, slot)
    if job.draft.request is not None:
        form.show_request(job.draft.request)
    yield form
    yield from indexing_files(job.cluster)
    return ExpandDiskDialog(context, job, form)


class ExpandDiskDialog(JobDialog[ExpandDiskJob]):
    """Shows what the form would do, and then follows the job."""

    def __init__(self, context: CommandContext, job: ExpandDiskJob, form: ExpandDiskForm) -> None:
        graphs = ExpandDiskGraphs(job)
        super().__init__(context, job, form, PictureArea(graphs))
        self.form = form
        self.graphs = graphs
        graphs.graph.space.menu_wanted.connect(context.window.open_menu_of)

    def read_draft(self) -> ExpandDiskDraft:
        return self.form.read_draft()

    def brief(self) -> Brief:
        return expansion_answer(self.job)

    def draw(self) -> None:
        self.graphs.draw()

    def show_phase(self) -> None:
        """Hide the form of a job that was made from its task, because its fields aren't what was asked for."""
        super().show_phase()
        self.form_area.setVisible(self.job.phase is JobPhase.DRAFTING or self.job.draft.request is not None)

    def reset_form(self, *, was_done: bool) -> None:
        if was_done:
            self.form.propose_size()

    def remedy_for(self, brief: Brief) -> Fix | None:
        shutdown = ShutDownVm(self.job.vm.id)
        if brief.code != "must-be-off" or shutdown.refusals(self.job.cluster):
            return super().remedy_for(brief)
        return Fix(tr("Shut down {vm}", vm=self.job.vm.name), first=(shutdown,))
