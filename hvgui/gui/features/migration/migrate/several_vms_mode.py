"""The mode of the Migrate dialog that shows all moves of several VMs, and leads to the graphs of one and back."""

from PySide6.QtCore import QObject
from PySide6.QtWidgets import QWidget

from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.features.migration.migrate.page import MigratePage
from hvgui.gui.jobs.backends.backend import ButtonState
from hvgui.gui.jobs.dialogs.button_row import show_button_state
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.move_list import MoveList
from hvgui.gui.moves.view import MovesView
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox, link_button, spring
from hvgui.requests.core.request import vm_name


class SeveralVmsMode(QObject):
    """Several VMs look like a drain. The graphs of one VM are a click away."""

    def __init__(
        self, dialog: JobDialog[MigrateJob], page: MigratePage, move_list: MoveList, cluster_view: ClusterView
    ) -> None:
        super().__init__(dialog)
        self._dialog = dialog
        self._job = dialog.job
        self._page = page
        self._is_vm_opened = False
        self.overview = MovesView(self._job, cluster_view)
        self.show_all = link_button(tr("Back to all VMs"), "show all", self._show_all_vms)
        self._vm_title = Label(role="strong", name="opened vm")
        self.cancel_one = link_button("", "cancel one", self._cancel_opened_vm)
        self._vm_row = QWidget(dialog.answer)
        self._vm_row.setLayout(hbox(self._vm_title, self.show_all, spring(), self.cancel_one, margins=0, spacing=16))
        self._vm_row.hide()

        column = dialog.answer.column
        place = column.indexOf(dialog.refusal)
        column.insertWidget(place, self._vm_row)
        column.insertWidget(place + 1, self.overview, 1)

        self.overview.share_selection(move_list)
        self.overview.switched.connect(dialog.redraw)
        self.overview.picture.vm_opened.connect(self._open_vm)
        self.overview.lanes.opened.connect(self._open_move)
        self.overview.lanes.why_not_cancel = self._job.why_not_cancel_vm
        self.overview.lanes.cancel_wanted.connect(self._job.cancel_vm)
        move_list.opened.connect(self._open_move)
        cluster_view.refreshed.connect(dialog.redraw_soon)

    @property
    def shows_one_vm(self) -> bool:
        """Whether the overview makes way for the graphs of one VM, or for why that one can't migrate."""
        job = self._job
        if self._is_vm_opened or not self._dialog.refusal.isHidden():
            return True
        if job.phase is not JobPhase.DRAFTING:
            return False
        return job.draft.is_blocked(job.shown_vm) and not job.draft.plans[job.shown_vm].is_there

    def draw(self, moves: list[VmMove]) -> None:
        """Draw the overview of all moves."""
        job = self._job
        if job.phase is JobPhase.DRAFTING and (scene := job.scene()) is not None:
            self._page.show_draft(scene)
        self._vm_row.hide()
        self.overview.setVisible(not self._dialog.pictures.hides_live_graph)
        self.overview.draw_picture(moves)
        self.overview.draw_graph(moves, job.forecast_ns)

    def show_vm_row(self) -> None:
        """Replace the overview with the name of the VM in view, and the way back."""
        job = self._job
        name = vm_name(job.cluster, job.shown_vm)
        self._vm_title.setText(name)
        part = job.part_of(job.shown_vm)
        cancel = None
        if part is not None and part.phase.is_active:
            cancel = ButtonState(tr("&Cancel {vm}", vm=escape_mnemonic(name)), job.why_not_cancel_vm(job.shown_vm))
        show_button_state(self.cancel_one, cancel)
        self.show_all.setVisible(self._is_vm_opened or bool(job.draft.requests))
        self._vm_row.setVisible(not self._dialog.pictures.hides_live_graph)
        self.overview.hide()

    def _open_move(self, move: VmMove) -> None:
        self._open_vm(move.vm)

    def _open_vm(self, vm: VmId) -> None:
        if vm in self._job.vms:
            self._is_vm_opened = True
            self._page.keep_vm(vm)
            self._dialog.pictures.show_live_graph()
            self._dialog.redraw()
            self.show_all.setFocus()

    def _show_all_vms(self) -> None:
        self._is_vm_opened = False
        self._page.release_vm()
        self._dialog.redraw()
        self.overview.lanes.setFocus()

    def _cancel_opened_vm(self) -> None:
        self._job.cancel_vm(self._job.shown_vm)
