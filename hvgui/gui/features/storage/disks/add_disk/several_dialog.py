"""The Add disk dialog for several VMs. Its stage has a row for each."""

from dataclasses import replace

from hvgui.cluster.results.brief import Brief
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import Steps
from hvgui.gui.features.storage.disks.add_disk.answer import answer_of
from hvgui.gui.features.storage.disks.add_disk.graphs import list_views
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.features.storage.disks.add_disk.several_draft import EqualDisksFix, SeveralDisksDraft
from hvgui.gui.features.storage.disks.add_disk.several_form import SeveralVmsForm
from hvgui.gui.jobs.afterward.titles import JobSides
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.experiment.writing.mode import WritingExperimentMode
from hvgui.gui.jobs.graphs.graph import JobGraph
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.graph_dialog import PictureArea
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.request import Request
from hvgui.requests.storage.disks import AddDisks


def dialog_for_several(job: AddDiskJob, context: CommandContext) -> Steps:
    """Build the dialog for a job in any phase. The window responds between the steps."""
    form = SeveralVmsForm(context, job.vms, is_lab=job.backend.is_simulated)
    if isinstance(job.draft, SeveralDisksDraft):
        form.show_choices(job.draft.choices)
    yield form
    graph = JobGraph(job, None)
    yield graph
    return SeveralDisksDialog(context, job, form, graph)


class SeveralDisksDialog(JobDialog[AddDiskJob]):
    """Shows what the form would do, and then follows the job."""

    pictures_refusals = True
    offers_copy_result = True
    has_afterward = True

    def __init__(self, context: CommandContext, job: AddDiskJob, form: SeveralVmsForm, graph: JobGraph) -> None:
        super().__init__(context, job, form, PictureArea(graph))
        self.form = form
        self.graph = graph
        self.experiment = WritingExperimentMode(self)
        graph.view_selected.connect(self.draw)

    def job_sides(self) -> JobSides:
        return JobSides(tr("With the disks"), tr("Without the disks"))

    def read_draft(self) -> SeveralDisksDraft:
        return self.form.read_draft()

    def draft_brief(self) -> Brief:
        return answer_of(self.job, self.context.cluster_view)

    def draw(self) -> None:
        views = list_views(self.job)
        if not self.job.backend.is_simulated:
            # No poll measures the steps of a series, so their times stay those of the forecast.
            views = [replace(view, is_assumed=True) for view in views]
        self.graph.show_views(views)

    def apply_fix(self, fix: Fix) -> None:
        super().apply_fix(fix)
        if isinstance(fix, EqualDisksFix):
            self.form.show_choices(fix.choices)

    def fill_form(self, request: Request) -> None:
        if isinstance(request, AddDisks) and isinstance(self.job.draft, SeveralDisksDraft):
            self.form.show_choices(self.job.draft.choices_like(request))
