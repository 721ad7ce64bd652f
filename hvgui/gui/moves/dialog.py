"""The dialog of a job that is a list of migrations."""

from typing import Any

from hvgui.cluster.results.brief import Brief
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.job import Job
from hvgui.gui.model.labels.sources import with_guesses
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.view import MovesView
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.dialogs import Page
from hvgui.gui.widgets.graph_dialog import WIDTH_FOR_CARDS


class MovesDialog[J: Job[Any]](JobDialog[J]):
    """Shows the migrations without steering, and opens that of a VM."""

    min_opening_width = WIDTH_FOR_CARDS

    def __init__(self, context: CommandContext, job: J, page: Page, view: MovesView) -> None:
        super().__init__(context, job, page, view)
        self.view = view
        self.memory_chart = view.add_chart(tr("Memory still to move"), Quantity.BYTES)
        self._plain_brief = Brief("")
        self._brief_with_guesses = Brief("")
        view.switched.connect(self.redraw)
        view.opened.connect(self._open_move)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self.redraw_soon)

    def with_guesses(self, brief: Brief) -> Brief:
        """Return an answer whose assumptions list what wasn't read. That goes through all VMs, so it is kept."""
        if brief != self._plain_brief:
            self._plain_brief = brief
            self._brief_with_guesses = with_guesses(brief, self.job.cluster)
        return self._brief_with_guesses

    def _open_move(self, move: VmMove) -> None:
        """A VM that has no migration yet is shown in the main window."""
        if move.task is not None:
            self.context.window.open_job(move.task, alone=True)
        elif move.vm in self.job.cluster.vms:
            self.context.window.reveal(vm_ref(move.vm))
