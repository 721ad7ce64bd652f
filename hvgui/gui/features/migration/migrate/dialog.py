"""The Migrate dialog: live migration, quick migration or move of one VM or many, from forecast to result."""

from __future__ import annotations

from itertools import islice

from msgspec.structs import replace
from PySide6.QtCore import QSize, Qt
from PySide6.QtGui import QKeyEvent, QResizeEvent
from PySide6.QtWidgets import QCheckBox, QToolTip, QWidget

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.harm_answer import CLIENTS_NOTICE
from hvgui.cluster.rules.measurements.calibration import accuracy_line
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import Steps
from hvgui.gui.features.migration.migrate.answer import details_of, draft_answer
from hvgui.gui.features.migration.migrate.draft import MigrateDraft
from hvgui.gui.features.migration.migrate.experiment.view import ExperimentView
from hvgui.gui.features.migration.migrate.form import MigrateForm
from hvgui.gui.features.migration.migrate.graphs import MigrationGraphs
from hvgui.gui.features.migration.migrate.job import SOME_OF_THEM, MigrateJob
from hvgui.gui.features.migration.migrate.page import MigratePage, title_of
from hvgui.gui.features.migration.migrate.refused_plan import find_fix, refusal_of
from hvgui.gui.features.migration.past_migrations_dialog import open_past_migrations
from hvgui.gui.graphs.migration_scene import MigrationScene
from hvgui.gui.jobs.backend import ButtonState
from hvgui.gui.jobs.button_row import show_button_state
from hvgui.gui.jobs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.refusals.refusal import RefusedRequest
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.sources import with_guesses
from hvgui.gui.model.migration import Migration, PlannedMigration, SlowMotion
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.move_list import MoveList
from hvgui.gui.moves.view import MovesView
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.screen_fit import is_beside_column, shrink_to_screen
from hvgui.gui.style.settings import remember, remembered_bytes
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, discard, enable_unless, hbox, link_button, push_button, spring, with_name
from hvgui.gui.widgets.graph_dialog import SIZE
from hvgui.lab.forecasts.migration_experiment import MigrationRoute, changes_chosen_network, find_route, requests_to_set
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.request import Request, vm_name
from hvgui.requests.migration.live_migration import LiveMigrate

_GEOMETRY_KEY = "migrate/window"
_LARGEST_AT_FIRST = QSize(1_400, 940)
_SHARE_OF_SCREEN = 0.87
_SHARE_OF_LEFT_SIDE = 0.31
_NODES_PER_STEP = 3


def migrate_dialog(vms: tuple[VmId, ...], kind: TaskKind, target: NodeId | None, context: CommandContext) -> Steps:
    """Build the dialog for a new migration. Without a `target`, the best node is proposed."""
    wants_experiment = context.page == "conditions"
    dialog = yield from _building(MigrateJob(context.required_bridge, vms), kind, target, context)
    dialog.wants_experiment = wants_experiment
    return dialog


def dialog_of_job(job: MigrateJob, context: CommandContext) -> Steps:
    """Build the dialog for a migration that is running or has ended."""
    target = None
    if job.shown_task is not None and not job.is_for_several:
        target = job.shown_task.target
    return _building(job, job.kind, target, context)


def _building(job: MigrateJob, kind: TaskKind, target: NodeId | None, context: CommandContext) -> Steps:
    form = MigrateForm(job.bridge, job.vms, kind, target)
    yield form
    page = MigratePage(job, form)
    yield page
    if form.rates_in_steps and job.phase is JobPhase.DRAFTING:
        yield from islice(form.rating(), 0, None, _NODES_PER_STEP)
        yield None
    graphs = MigrationGraphs(job.bridge, job.steady)
    yield graphs
    return MigrateDialog(context, job, page, graphs)


class MigrateDialog(JobDialog[MigrateJob]):
    """Shows the forecast, then draws the migration over it, and finally compares the result with it."""

    page: MigratePage
    remembers_size = True
    pictures_refusals = True
    offers_copy_result = True
    wants_experiment = False
    """Whether other conditions are tried as soon as the first draft is checked."""

    def __init__(self, context: CommandContext, job: MigrateJob, page: MigratePage, graphs: MigrationGraphs) -> None:
        self.graphs = graphs
        self.experiment_view: ExperimentView | None = None
        super().__init__(context, job, page, self.graphs)
        self._refused_plan: PlannedMigration | None = None
        self._refusal_of_plan: RefusedRequest | None = None
        self._fix: Fix | None = None
        self._fix_basis: object = None
        self._plain_brief = Brief("")
        self._brief_with_guesses = Brief("")
        self._recordings = history_of(job.bridge).migrations
        self._recorded_vm = job.shown_vm
        self._recordings.watch(self._recorded_vm)
        self._slow_motion = SlowMotion(job.bridge, job.shown_vm, self)
        self._add_to_answer()
        self.overview: MovesView | None = None
        self._is_vm_opened = False
        if page.list is not None and context.cluster_view is not None:
            self._add_overview(page.list, context.cluster_view)
        self._add_buttons()
        self._restore_size()

    def _add_to_answer(self) -> None:
        self.answer.keep_room_for_picture(self.graphs.height_for_two, can_shrink=True)
        self.try_button = push_button(tr("Try other con&ditions"), "try other conditions", self.try_other_conditions)
        self.try_button.setProperty("role", "beside links")
        self.answer.details.row.addWidget(self.try_button)
        self.accuracy = link_button("", "accuracy", self._open_past_migrations)
        self.accuracy.setToolTip(tr("Compares the forecasts with the real times of past live migrations."))
        self.accuracy.hide()
        self.answer.details.end_details_with(self.accuracy)

    def _add_overview(self, move_list: MoveList, cluster_view: ClusterView) -> None:
        """Several VMs look like a drain. The graphs of one VM are a click away."""
        self.overview = MovesView(self.job, cluster_view)
        self.show_all = link_button(tr("Back to all VMs"), "show all", self._show_all_vms)
        self._vm_title = Label(role="strong", name="opened vm")
        self.cancel_one = link_button("", "cancel one", self._cancel_opened_vm)
        column = self.answer.column
        place = column.indexOf(self.refusal)
        self._vm_row = QWidget(self.answer)
        self._vm_row.setLayout(hbox(self._vm_title, self.show_all, spring(), self.cancel_one, margins=0, spacing=16))
        self._vm_row.hide()
        column.insertWidget(place, self._vm_row)
        column.insertWidget(place + 1, self.overview, 1)
        self.graphs.hide()
        self.overview.share_selection(move_list)
        self.overview.switched.connect(self.redraw)
        self.overview.picture.vm_opened.connect(self._open_vm)
        self.overview.lanes.opened.connect(self._open_move)
        self.overview.lanes.why_not_cancel = self.job.why_not_cancel_vm
        self.overview.lanes.cancel_wanted.connect(self.job.cancel_vm)
        move_list.opened.connect(self._open_move)
        cluster_view.refreshed.connect(self.redraw_soon)

    def _open_move(self, move: VmMove) -> None:
        self._open_vm(move.vm)

    def _open_vm(self, vm: VmId) -> None:
        if vm in self.job.vms:
            self._is_vm_opened = True
            self.page.keep_vm(vm)
            self.redraw()
            self.show_all.setFocus()

    def _show_all_vms(self) -> None:
        self._is_vm_opened = False
        self.page.release_vm()
        self.redraw()
        if self.overview is not None:
            self.overview.lanes.setFocus()

    def _cancel_opened_vm(self) -> None:
        self.job.cancel_vm(self.job.shown_vm)

    def _add_buttons(self) -> None:
        self.compare_button = push_button("", "compare", self.compare, self)
        self.slow_motion_box = with_name(QCheckBox(tr("&Slow motion"), self), "slow motion")
        self.slow_motion_box.setToolTip(
            tr("Slows down the simulation from shortly before the blackout until the VM runs on the other node.")
        )
        self.slow_motion_box.toggled.connect(self._slow_motion.turn)
        for widget in (self.compare_button, self.slow_motion_box):
            self.buttons.add_own(widget)
        count = len(self.job.vms)
        self.buttons.reserve_width([tr(SOME_OF_THEM, count=count, whole=count)])

    # The form

    def read_draft(self) -> MigrateDraft:
        return self.page.planner.draft

    def show_phase(self) -> None:
        is_drafting = self.job.phase is JobPhase.DRAFTING
        self.page.form.setVisible(is_drafting)
        if not is_drafting:
            self.page.stop_work()
        self.redraw()

    def reset_form(self, *, was_done: bool) -> None:
        self.page.wake(keeps_target=not was_done)

    def fill_form(self, request: Request) -> None:
        if isinstance(request, Migration):
            self.page.form.fill_from(request)

    # The answer

    def brief(self) -> Brief:
        """The details of a sent migration need the steps of the graphs, so only the dialog has them."""
        brief = super().brief()
        job = self.job
        if job.phase is JobPhase.DRAFTING or job.has_measurements or job.status():
            return brief
        details = tuple(detail for detail in details_of(job, self.graphs.steps) if detail.lines)
        return replace(brief, details=(*brief.details, *details))

    def draft_brief(self) -> Brief:
        brief = draft_answer(self.job, self.graphs.steps)
        if brief != self._plain_brief:  # Listing the guesses goes through all VMs.
            self._plain_brief = brief
            self._brief_with_guesses = with_guesses(brief, self.job.cluster)
        return self._brief_with_guesses

    def refusal_in_view(self) -> RefusedRequest | None:
        """Of several VMs, that is the selected one's."""
        plan = self.job.draft.plans.get(self.job.shown_vm)
        if plan is None or not plan.is_blocked or plan.is_there:
            return None
        if plan is not self._refused_plan:
            self._refused_plan = plan
            self._refusal_of_plan = refusal_of(self.job.cluster, self.page.form.choices, plan)
        return self._refusal_of_plan

    def remedy_for(self, brief: Brief) -> Fix | None:
        if brief.code == CLIENTS_NOTICE:
            return self.job.remedies.best
        return super().remedy_for(brief) or self._fix_for_refusal()

    def _fix_for_refusal(self) -> Fix | None:
        """The search checks other migrations, which takes too long for each frame."""
        basis = (self.refusal.refused, self.bridge.revision)
        if basis != self._fix_basis:
            self._fix_basis = basis
            self._fix = find_fix(self.job.cluster, self.refusal.refused)
        return self._fix

    def apply_fix(self, fix: Fix) -> None:
        remedy = self.job.remedies.best
        if remedy is not None and fix == remedy and remedy.start_ns is not None:
            self.job.backend.wait_until(remedy.start_ns)
        super().apply_fix(fix)

    # The graphs

    def draw(self) -> None:
        self.setWindowTitle(title_of(self.job))
        moves = self.page.show_moves()
        self._record_shown_vm()
        self._show_accuracy()
        if self.overview is not None and self._draw_overview(self.overview, moves):
            return
        if self.job.has_measurements:
            self._draw_measured()
        elif (scene := self.job.scene()) is not None:
            self._draw_simulated(scene)
        else:
            self._draw_nothing()

    def _draw_overview(self, overview: MovesView, moves: list[VmMove]) -> bool:
        """Draw the overview of all moves, and return whether it's shown.

        It makes way for the graphs of one VM, and for why that one can't migrate.
        """
        job = self.job
        is_drafting = job.phase is JobPhase.DRAFTING
        is_refused = is_drafting and job.draft.is_blocked(job.shown_vm) and not job.draft.plans[job.shown_vm].is_there
        if is_refused or self._is_vm_opened or not self.refusal.isHidden():
            self._show_vm_row()
            overview.hide()
            return False
        self._draw_nothing()
        if is_drafting and (scene := job.scene()) is not None:
            self.page.show_draft(scene, ())
        self._vm_row.hide()
        overview.show()
        overview.draw_picture(moves)
        overview.draw_graph(moves, job.forecast_ns)
        return True

    def _show_vm_row(self) -> None:
        job = self.job
        name = vm_name(job.cluster, job.shown_vm)
        self._vm_title.setText(name)
        part = job.part_of(job.shown_vm)
        cancel = None
        if part is not None and part.phase.is_active:
            cancel = ButtonState(tr("&Cancel {vm}", vm=escape_mnemonic(name)), job.why_not_cancel_vm(job.shown_vm))
        show_button_state(self.cancel_one, cancel)
        self.show_all.setVisible(self._is_vm_opened or bool(job.draft.requests))
        self._vm_row.show()

    def _draw_simulated(self, scene: MigrationScene) -> None:
        job = self.job
        self.graphs.show_scene(scene, self._why_no_passes(), is_refused=job.draft.is_blocked(scene.vm.id))
        if job.phase is JobPhase.DRAFTING:
            self.page.show_draft(scene, self.graphs.steps)
        else:
            self.page.show_progress(scene, self.graphs.steps)
        self.graphs.setVisible(self.refusal.isHidden())

    def _draw_measured(self) -> None:
        measured = self.job.measured()
        if measured is None:
            self._draw_nothing()
            return
        self.page.show_measured(measured)
        self.graphs.show_measured(measured)
        self.graphs.show()

    def _draw_nothing(self) -> None:
        self.page.show_no_migration()
        self.graphs.hide()

    def _why_no_passes(self) -> str:
        job = self.job
        if job.phase.is_over:
            return tr("No pass was completed.")
        if job.phase.is_active or job.forecast.is_coming or job.draft.is_checking:
            return tr("Calculating the passes...")
        return tr("The passes appear here when the migration can start.")

    def _record_shown_vm(self) -> None:
        """Have the VM in view recorded. Of very many migrations, the history only records those that are watched."""
        vm = self.job.shown_vm
        if vm != self._recorded_vm:
            self._recordings.unwatch(self._recorded_vm)
            self._recordings.watch(vm)
            self._recorded_vm = vm
            self._slow_motion.watch(vm)

    def _show_accuracy(self) -> None:
        text = accuracy_line(self.job.cluster, self.job.transport)
        self.accuracy.setText(text)
        self.accuracy.setVisible(bool(text) and self.job.kind is TaskKind.LIVE_MIGRATION)

    def _open_past_migrations(self) -> None:
        job = self.job
        open_past_migrations(self, job.cluster, job.vms, job.transport, is_followed=not job.backend.is_simulated)

    # Its own buttons

    def show_buttons(self) -> None:
        super().show_buttons()
        job = self.job
        self._show_try_button()
        show_button_state(self.compare_button, self._compare_button_state())
        self.slow_motion_box.setVisible(job.backend.is_simulated and job.kind is TaskKind.LIVE_MIGRATION)

    def _compare_button_state(self) -> ButtonState | None:
        job = self.job
        if not job.backend.is_simulated or job.is_for_several or job.phase.is_active:
            return None
        return ButtonState(
            tr("C&ompare..."), job.why_frozen(), tr("Shows live and quick migration of this VM side by side.")
        )

    def compare(self) -> None:
        """Compare live and quick migration to the target. A finished one stands for its type as it happened."""
        job = self.job
        recorded = None
        if job.phase is JobPhase.DONE and job.kind is not TaskKind.MOVE:
            recorded = job.shown_task
        self.context.window.compare_migrations(job.shown_vm, self.page.form.choices.target, recorded)

    # Other conditions

    def _find_route(self) -> MigrationRoute | None:
        """Return the live migration that can be tried under other conditions now, if there is one."""
        job = self.job
        if job.phase is not JobPhase.DRAFTING or job.is_for_several or job.why_frozen():
            return None
        request = job.draft.request_for(job.shown_vm)
        return find_route(job.cluster, request) if isinstance(request, LiveMigrate) else None

    def _show_try_button(self) -> None:
        job = self.job
        is_offered = job.phase is JobPhase.DRAFTING and not job.is_for_several and job.kind is TaskKind.LIVE_MIGRATION
        self.try_button.setVisible(is_offered)
        if is_offered:
            tip = tr("Shows the forecast for another speed of the network, or for a busier guest.")
            enable_unless(self.try_button, job.why_not_send(), tip)

    def try_other_conditions(self) -> None:
        """Put the experiment in the place of the form, if the draft is one live migration that can start."""
        route = self._find_route()
        if route is None or self.experiment_view is not None:
            return
        view = ExperimentView(self.job, route, self)
        view.form_area.setFixedWidth(self.form_area.width())
        view.back_wanted.connect(self.close_experiment)
        view.use_wanted.connect(self._use_conditions)
        self.experiment_view = view
        self.show_instead(view)
        view.speed.slider.setFocus()
        self.bridge.experiment_opened.emit()

    def close_experiment(self) -> None:
        """Stop all trials, and return to the form as it was."""
        view, self.experiment_view = self.experiment_view, None
        if view is not None:
            view.stop_work()
            discard(view)
            self.show_instead(None)
            self.redraw()
            self.try_button.setFocus()

    def _use_conditions(self) -> None:
        request = self.job.draft.request_for(self.job.shown_vm)
        if self.experiment_view is None or not isinstance(request, LiveMigrate):
            return
        route = self.experiment_view.experiment.route
        conditions = self.experiment_view.experiment.wanted
        cluster = self.job.cluster
        # The target stays, even if the form had only proposed it.
        if changes_chosen_network(cluster, request, route, conditions):
            request = route.migration
        self.close_experiment()
        self.bridge.submit_all(requests_to_set(cluster, route, conditions))
        self.fill_form(request)
        # A notice in the main window would lie behind this dialog.
        confirmation = tr("The lab now has these conditions. Undo takes them back.")
        QToolTip.showText(self.buttons.mapToGlobal(self.buttons.rect().center()), confirmation, self)

    def redraw(self) -> None:
        """The experiment follows the draft, and makes way for the form if that has something else to say."""
        if self.wants_experiment and self.isVisible() and not self.job.draft.is_checking:
            self.wants_experiment = False
            self.try_other_conditions()
        view = self.experiment_view
        if view is None:
            super().redraw()
        elif (route := self._find_route()) is not None:
            view.experiment.set_route(route)
        elif not self.job.draft.is_checking:
            self.close_experiment()

    def accept(self) -> None:
        """Nothing is migrated from the experiment."""
        if self.experiment_view is None:
            super().accept()

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Let Escape lead from the experiment back to the form."""
        if self.experiment_view is not None and event.key() == Qt.Key.Key_Escape:
            self.close_experiment()
        else:
            super().keyPressEvent(event)

    # Its size

    def _restore_size(self) -> None:
        share_of_screen = self.screen().availableSize() * _SHARE_OF_SCREEN
        self.resize(share_of_screen.boundedTo(_LARGEST_AT_FIRST).expandedTo(SIZE * text_scale(self)))
        self.restoreGeometry(remembered_bytes(_GEOMETRY_KEY))
        shrink_to_screen(self)
        self._first_size = self.size()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Let the left side, and with it the video, grow with the window."""
        super().resizeEvent(event)
        self.redraw_soon()
        if event.oldSize().width() != event.size().width():
            width = max(self.min_form_width, round(_SHARE_OF_LEFT_SIDE * self.width()))
            self.form_area.setFixedWidth(width)
            if self.experiment_view is not None:
                self.experiment_view.form_area.setFixedWidth(width)

    def done(self, result: int) -> None:
        """Remember the size, and end the slow motion and all trials."""
        # Otherwise it keeps following the size of the screen.
        if self.size() != self._first_size and not is_beside_column(self):
            remember(_GEOMETRY_KEY, self.saveGeometry())
        self._recordings.unwatch(self._recorded_vm)
        self._slow_motion.stop_work()
        view, self.experiment_view = self.experiment_view, None
        if view is not None:
            view.stop_work()
        super().done(result)
