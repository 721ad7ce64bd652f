"""The mode of the Migrate dialog that shows the table of several VMs, and leads to all graphs of one and back."""

from functools import partial

from PySide6.QtCore import QObject, QSignalBlocker
from PySide6.QtWidgets import QWidget

from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.migration.migrate.claims import list_claims
from hvgui.gui.features.migration.migrate.graphs import MigrationGraphs
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.features.migration.migrate.page import MigratePage
from hvgui.gui.features.migration.migrate.row_cures import RowCures
from hvgui.gui.features.migration.migrate.rows import (
    list_targets,
    list_troubled,
    migration_row,
    moves_of,
    vm_worth_showing,
)
from hvgui.gui.jobs.answers.unknowns import Offer
from hvgui.gui.jobs.backends.backend import ButtonState
from hvgui.gui.jobs.dialogs.button_row import show_button_state
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.vm_table.room_view import RoomView
from hvgui.gui.jobs.vm_table.rows import VmRow, row_names
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.stage import MovesStage
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, enable_unless, hbox, link_button, spring
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.placing.migration_bookings import Migration

_GRAPH_HEIGHT = 140
"""Remarks give way before the graph below the table gets less."""
_MAX_ROWS_AT_ONCE = 200
"""More rows would hold up the dialog, so they follow in the turn after it has appeared."""


class SeveralVmsMode(QObject):
    """Below the table are the nodes, or the selected VM's graph. Its passes, or its refusal, are a click away."""

    def __init__(
        self, dialog: JobDialog[MigrateJob], page: MigratePage, overview: MovesStage, graphs: MigrationGraphs
    ) -> None:
        super().__init__(dialog)
        job = dialog.job
        self._dialog = dialog
        self._job = job
        self._page = page
        self._graphs = graphs
        self._names = row_names(job.cluster, job.vms)
        self._proposed_vm: VmId | None = job.shown_vm
        """The VM in view, as long as the user hasn't selected one."""
        self.is_vm_opened = False
        self._are_rows_due = len(job.vms) <= _MAX_ROWS_AT_ONCE
        self._rows_soon = DeferredCall("fill table of VMs", self, self._fill_table)
        self.overview = overview
        self.table = overview.table
        self.room = RoomView(job, self.table)
        overview.add_picture(self.room)
        overview.chart_button.setChecked(True)
        dialog.refusal.dim_only(graphs)
        self._is_view_chosen = False
        """Whether the user has chosen between the nodes and the graph."""
        self.cures = RowCures(job)
        self.show_all = link_button(tr("Back to all VMs"), "show all", self._show_all_vms)
        self._vm_title = Label(role="strong", name="opened vm")
        self.cancel_one = link_button("", "cancel one", self._cancel_opened_vm)
        self._vm_row = QWidget(dialog.answer)
        self._vm_row.setLayout(hbox(self._vm_title, self.show_all, spring(), self.cancel_one, margins=0, spacing=16))
        self._vm_row.hide()
        column = dialog.answer.column
        column.insertWidget(column.indexOf(dialog.refusal), self._vm_row)
        dialog.answer.keep_room_for_picture(self._min_height)

        self.table.list_targets = partial(list_targets, job)
        self.table.cancel_wanted.connect(job.cancel_vm)
        overview.switched.connect(self._keep_view)
        overview.switched.connect(dialog.redraw)
        overview.selected.connect(self._keep_vm)
        overview.picture_button.clicked.connect(self._keep_view)
        overview.chart_button.clicked.connect(self._keep_view)
        self.room.row_chosen.connect(self._on_block_chosen)
        overview.opened.connect(self._open_vm)
        dialog.context.required_view.refreshed.connect(dialog.redraw_soon)

    def _min_height(self) -> int:
        return self._graphs.height_for_two() if self.is_vm_opened else self.table.minimumHeight() + _GRAPH_HEIGHT

    def follow_moving_vm(self) -> None:
        """Until the user selects a VM, the graph and the slow motion follow one that moves."""
        if self._job.shown_vm == self._proposed_vm:
            self._proposed_vm = vm_worth_showing(self._job)
            self._job.focus_on(self._proposed_vm)

    def draw(self, *, has_graphs: bool) -> None:
        """Draw the table with what is below it, or else the opened VM's name above its graphs."""
        job = self._job
        view = self.overview
        if job.phase is JobPhase.DRAFTING:
            self._page.form.show_count_of_target(None if job.draft.is_checking else job.moving_count)
        if self._are_rows_due:
            moves = moves_of(job, self._names)
            view.show_moves(moves, job.forecast_ns, self._row_of, troubled=list_troubled(moves))
            self.table.select(job.shown_vm)
        elif self._dialog.isVisible() and not self._rows_soon.isActive():
            self._rows_soon.start()
        self._propose_view()
        is_graph_wanted = view.name_graph(self._names[job.shown_vm]) or self.is_vm_opened
        for part in (self.table, view.switch):
            part.setVisible(not self.is_vm_opened)
        self._graphs.show_one_graph(None if self.is_vm_opened else view.switch.sizeHint())
        is_empty = self._does_shown_vm_stay and not self.is_vm_opened
        if is_graph_wanted and has_graphs and not is_empty:
            view.show_below(self._graphs)
        else:
            view.show_below(self.room)
            self.room.show_claims(list_claims(job, view.moves), job.cluster.nodes)
        enable_unless(view.chart_button, tr("This VM doesn't move.") if is_empty else "")
        self._show_vm_row()

    @property
    def _does_shown_vm_stay(self) -> bool:
        """Whether the selected VM is refused or cleared, so that its graph would be empty."""
        job = self._job
        return job.draft.is_blocked(job.shown_vm) or job.shown_vm in job.draft.unticked

    def _propose_view(self) -> None:
        """The nodes come first whenever room is the trouble, or the selected VM has no graph."""
        job = self._job
        view = self.overview
        self.room.follow_draft()
        if not self._is_view_chosen and job.phase is JobPhase.DRAFTING:
            is_due = self.room.is_due or self._does_shown_vm_stay
            with QSignalBlocker(view.chart_button):
                (view.picture_button if is_due else view.chart_button).setChecked(True)

    def _keep_view(self) -> None:
        self._is_view_chosen = True

    def _on_block_chosen(self) -> None:
        self._keep_view()
        if (move := self.overview.current_move) is not None:
            self._keep_vm(move)

    def _fill_table(self) -> None:
        self._are_rows_due = True
        self._dialog.redraw()

    def _row_of(self, move: VmMove, now_ns: int) -> VmRow:
        row = migration_row(self._job, move, now_ns, self._names)
        fix = self.cures.for_row(move.vm)
        return row if fix is None else row._replace(cure=Offer(fix.label, partial(self._apply_cure, fix)))

    def _apply_cure(self, fix: Fix) -> None:
        if isinstance(fix.instead, Migration):
            self._page.form.steering.pin(fix.instead.vm, fix.instead.to)
        else:
            self._dialog.apply_fix(fix)

    def _show_vm_row(self) -> None:
        job = self._job
        name = self._names[job.shown_vm]
        self._vm_title.setText(name)
        part = job.part_of(job.shown_vm)
        cancel = None
        if self.is_vm_opened and part is not None and part.phase.is_active:
            cancel = ButtonState(tr("&Cancel {vm}", vm=escape_mnemonic(name)), job.why_not_cancel_vm(job.shown_vm))
        show_button_state(self.cancel_one, cancel)
        self._vm_row.setVisible(self.is_vm_opened and not self._dialog.pictures.hides_live_graph)

    def _keep_vm(self, move: VmMove) -> None:
        """Stay with a VM, also after it has arrived."""
        self._proposed_vm = None
        self._job.focus_on(move.vm)

    def _open_vm(self, move: VmMove) -> None:
        if move.vm in self._job.vms:
            self.is_vm_opened = True
            self._keep_vm(move)
            self._dialog.redraw()
            self.show_all.setFocus()

    def _show_all_vms(self) -> None:
        self.is_vm_opened = False
        self._dialog.redraw()
        self.table.setFocus()

    def _cancel_opened_vm(self) -> None:
        self._job.cancel_vm(self._job.shown_vm)
