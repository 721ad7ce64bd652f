"""The mode of the Migrate dialog that shows one migration: its graphs, its steps and its own buttons."""

from PySide6.QtCore import QObject

from hvgui.cluster.records.tasks import TaskKind
from hvgui.gui.features.migration.migrate.graphs import MigrationGraphs
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.features.migration.migrate.page import MigratePage
from hvgui.gui.graphs.migration_scene import MigrationScene
from hvgui.gui.jobs.backends.backend import ButtonState
from hvgui.gui.jobs.dialogs.button_row import show_button_state
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.migration import SlowMotion
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import push_button


class OneVmMode(QObject):
    """Draws the migration of the VM in view, which may be one of several."""

    def __init__(self, dialog: JobDialog[MigrateJob], page: MigratePage, graphs: MigrationGraphs) -> None:
        super().__init__(dialog)
        job = dialog.job
        self._dialog = dialog
        self._job = job
        self._page = page
        self._graphs = graphs
        self._recordings = history_of(job.bridge).migrations
        self._recorded_vm = job.shown_vm
        self._recordings.watch(self._recorded_vm)
        self._slow_motion = SlowMotion(job.bridge, job.shown_vm, self)
        self.compare_button = push_button("", "compare", self.compare, dialog)
        dialog.buttons.pace.slow_motion.toggled.connect(self._slow_motion.turn)
        dialog.buttons.add_own(self.compare_button)

    def stop_work(self) -> None:
        """End the recording and the slow motion."""
        self._recordings.unwatch(self._recorded_vm)
        self._slow_motion.stop_work()

    # The graphs

    def draw(self) -> bool:
        """Draw what a real cluster has measured, or else the simulated migration. Return whether there is one."""
        job = self._job
        if not job.has_measurements and (scene := job.scene()) is not None:
            self._draw_simulated(scene)
        elif job.has_measurements and (measured := job.measured()) is not None:
            self._page.show_measured(measured)
            self._graphs.show_measured(measured)
        else:
            self._page.show_no_migration()
            return False
        return True

    def _draw_simulated(self, scene: MigrationScene) -> None:
        job = self._job
        self._graphs.show_scene(scene, self._why_no_passes(), is_refused=job.draft.is_blocked(scene.vm.id))
        if job.phase is JobPhase.DRAFTING:
            self._page.show_draft(scene)
        else:
            self._page.show_progress(scene, self._graphs.steps)

    def _why_no_passes(self) -> str:
        job = self._job
        if job.phase.is_over:
            return tr("No pass was completed.")
        if job.phase.is_active or job.forecast.is_coming or job.draft.is_checking:
            return tr("Calculating the passes...")
        return tr("The passes appear here when the migration can start.")

    def record_shown_vm(self) -> None:
        """Have the VM in view recorded. Of very many migrations, the history only records those that are watched."""
        vm = self._job.shown_vm
        if vm != self._recorded_vm:
            self._recordings.unwatch(self._recorded_vm)
            self._recordings.watch(vm)
            self._recorded_vm = vm
            self._slow_motion.watch(vm)

    # The buttons

    def show_buttons(self) -> None:
        """Offer Compare and Slow motion where they apply."""
        job = self._job
        show_button_state(self.compare_button, self._compare_button_state())
        pace = self._dialog.buttons.pace
        pace.slow_motion.setVisible(
            job.backend.is_simulated and job.kind is TaskKind.LIVE_MIGRATION and not job.phase.is_over
        )
        pace.refresh()

    def _compare_button_state(self) -> ButtonState | None:
        job = self._job
        if not job.backend.is_simulated or job.is_for_several or job.phase.is_active:
            return None
        return ButtonState(
            tr("C&ompare..."), job.why_frozen(), tr("Shows live and quick migration of this VM side by side.")
        )

    def compare(self) -> None:
        """Compare live and quick migration to the target. A finished one stands for its type as it happened."""
        job = self._job
        recorded = None
        if job.phase is JobPhase.DONE and job.kind is not TaskKind.MOVE:
            recorded = job.shown_task
        self._dialog.context.window.compare_migrations(job.shown_vm, self._page.form.choices.target, recorded)
