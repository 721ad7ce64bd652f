"""The dialog of a `RequestJob`: its form at the left, and its answer, one picture and one graph at the right."""

from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any

from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.brief import Brief
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.dialogs.form import JobForm
from hvgui.gui.jobs.graphs.graph import JobGraph
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.request_job import RequestJob
from hvgui.gui.space.space_bar import SpaceBar
from hvgui.gui.widgets.controls import vbox
from hvgui.gui.widgets.graph_dialog import FORM_WIDTH, PictureArea
from hvgui.lab.drafts.draft import Draft
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.jobs.vm_table.stage import TableStage


class RequestDialog(JobDialog[RequestJob]):
    """Shows a `RequestJob`. `draw_picture` updates the picture from the job."""

    def __init__(
        self,
        job: RequestJob,
        form: JobForm,
        picture: QWidget,
        draw_picture: Callable[[], None],
        form_width: int = FORM_WIDTH,
        picture_stretch: int = 0,
        stage: TableStage[Any] | None = None,
    ) -> None:
        """`stage`: the table of several VMs, which brings its own graph."""
        area = PictureArea()
        super().__init__(form.context, job, form, area, form_width)
        self.form = form
        self.picture = picture
        self._draw_picture = draw_picture
        self._is_to_select = False
        """Only the dialog that has sent the job selects what it creates, and only once."""
        self.right_side = right_side = QWidget(area.viewport())
        picture.setParent(right_side)
        self.graph = JobGraph(job, right_side) if stage is None else stage.graph
        self._stage = stage
        self._picture_stretch = picture_stretch
        self.column = vbox((picture, picture_stretch), (stage or self.graph, 1), margins=0, spacing=8)
        self.column.addStretch(0)
        right_side.setLayout(self.column)
        area.set_content(right_side)
        self.graph.view_selected.connect(self.redraw)
        for bar in right_side.findChildren(SpaceBar):
            bar.menu_wanted.connect(form.context.window.open_menu_of)

    def check_form(self) -> None:
        self.form.recheck()

    def read_draft(self) -> Draft:
        return self.form.draft

    def fill_form(self, request: Request) -> None:
        self.form.fill_from(request)

    def draft_brief(self) -> Brief:
        return self.job.answer()

    def draft_notes(self) -> Iterator[str]:
        yield from self.job.notes()

    def draft_reasons(self) -> Iterator[str]:
        yield from self.job.reasons()

    def draw(self) -> None:
        self._select_created()
        self._draw_picture()
        self.draw_graph()
        self._share_height()
        self.form.show_steps(self.job.steps())

    def draw_graph(self) -> None:
        """Update what is below the picture."""
        self.graph.show_views(self.job.views())
        self.graph.show_space(*self.job.space(), self.job.vms or None)

    def _share_height(self) -> None:
        """Without a graph, a picture that can grow gets all the room, and any other stays at the top."""
        has_graph = self.graph.view is not None or self._stage is not None
        if has_graph and self.content_height is not None:
            self.content_height.use_full_size()
        self.column.setStretchFactor(self._stage or self.graph, int(has_graph))
        self.column.setStretch(self.column.count() - 1, int(not has_graph and not self._picture_stretch))

    def _select_created(self) -> None:
        created = self.job.created
        if self.job.phase is JobPhase.DRAFTING:
            self._is_to_select = True
        elif self._is_to_select and created is not None and self.context.cluster_view is not None:
            self._is_to_select = False
            self.context.cluster_view.flush()  # The tree may be a few moments behind the cluster.
            self.context.window.reveal(created)

    def show_phase(self) -> None:
        self.form.show_fields(self.job.phase is JobPhase.DRAFTING)

    def reset_form(self, *, was_done: bool) -> None:
        self.form.renew_choices()
        if was_done:
            self.form.propose_another()
        self.form.recheck()
