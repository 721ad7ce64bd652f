"""The dialog of a job that is a list of migrations."""

from typing import Any

from hvgui.cluster.results.brief import Brief
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.job import Job
from hvgui.gui.model.labels.sources import with_guesses
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.move_list import MoveList
from hvgui.gui.moves.view import MovesView
from hvgui.gui.widgets.dialogs import Page
from hvgui.gui.widgets.graph_dialog import WIDTH_FOR_CARDS


class MovesDialog[J: Job[Any]](JobDialog[J]):
    """Connects the list with the view, and opens the migration of a VM."""

    min_opening_width = WIDTH_FOR_CARDS

    def __init__(self, context: CommandContext, job: J, page: Page, move_list: MoveList, view: MovesView) -> None:
        super().__init__(context, job, page, view)
        self.list = move_list
        self.view = view
        self._plain_brief = Brief("")
        self._brief_with_guesses = Brief("")
        view.share_selection(move_list)
        view.switched.connect(self.redraw)
        move_list.opened.connect(self._open_move)
        view.lanes.opened.connect(self._open_lane)
        view.picture.vm_opened.connect(self._open_vm)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self.redraw_soon)

    def with_guesses(self, brief: Brief) -> Brief:
        """Return an answer whose assumptions list what wasn't read. That goes through all VMs, so it is kept."""
        if brief != self._plain_brief:
            self._plain_brief = brief
            self._brief_with_guesses = with_guesses(brief, self.job.cluster)
        return self._brief_with_guesses

    def _open_lane(self, move: VmMove) -> None:
        """A single click shouldn't lead to the main window, so a VM without a migration is only selected."""
        if move.task is not None:
            self._open_move(move)

    def _open_vm(self, vm: VmId) -> None:
        move = next((move for move in self.list.moves if move.vm == vm), None)
        self._open_move(move or VmMove(vm, "", 0))

    def _open_move(self, move: VmMove) -> None:
        """A VM that has no migration yet is shown in the main window."""
        if move.task is not None:
            self.context.window.open_job(move.task, alone=True)
        elif move.vm in self.job.cluster.vms:
            self.context.window.reveal(vm_ref(move.vm))
