"""The left side of the Migrate dialog: the form, which makes way for the steps and the clients once it is sent."""

from PySide6.QtWidgets import QLabel, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.features.migration.migrate.client_view import ClientView
from hvgui.gui.features.migration.migrate.form import MigrateForm
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.features.migration.migrate.planner import MigrationPlanner
from hvgui.gui.features.migration.migrate.speed import network_names
from hvgui.gui.graphs.migration_scene import MigrationScene
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.drift import is_drift_due
from hvgui.gui.model.labels.vms import is_last_known, node_name, vm_status
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.style.seen import is_seen
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel
from hvgui.gui.widgets.dialogs import Page
from hvgui.gui.widgets.step_list import ListedStep, StepList
lazy from hvgui.gui.features.migration.migrate.measured_migration import MeasuredMigration

_RECHECK_MS = 100
_RECHECK_MS_PER_VM = 5
"""Checking one VM takes a quarter of a millisecond, and checks may use a twentieth of the window's time."""
_RATING_SECONDS = 15
"""How long the stars of the other nodes stay while only loads drift. The chosen node is checked more often."""
_OLD_MEMORY_SECONDS = 6
"""The same while the chosen node's row shows memory that it no longer has free."""
_MAIN_STRETCH = 100
_MAX_NAMED_NODES = 3


class MigratePage(Page):
    """The left side of Migrate. While the job is a draft, it checks the form again whenever the cluster changes."""

    def __init__(self, job: MigrateJob, form: MigrateForm, cluster_view: ClusterView | None) -> None:
        super().__init__(title_of(job), "migrate")
        self._job = job
        self.form = form
        self.planner = MigrationPlanner(job.bridge, self)
        self._is_resting = job.phase is not JobPhase.DRAFTING
        recheck_ms = max(_RECHECK_MS, _RECHECK_MS_PER_VM * len(job.vms))
        self._recheck_timer = DeferredCall("migrate form refresh", self, self._follow_cluster, recheck_ms)
        self._has_changed = False
        """Whether the cluster has done more than drift since the last rating."""
        self._rated_ns = job.bridge.time_ns
        self._lay_out()
        self.planner.changed.connect(self.changed)
        form.changed.connect(self._plan_anew)
        if cluster_view is None:  # Only a view tells a change from drift.
            job.bridge.cluster_changed.connect(self._on_any_change)
        else:
            cluster_view.refreshed.connect(self._on_refresh)
        job.bridge.world_replaced.connect(self.recheck)
        job.forecast.changed.connect(self._heed_forecast)
        self._plan_anew()

    def _lay_out(self) -> None:
        job = self._job
        self.subject = WrappedLabel(parent=self, role="strong", name="about")
        self.speed = WrappedLabel(parent=self, tone=Ink.MUTED, name="current speed")
        self.clients = ClientView(job.bridge, self)
        self.steps = StepList(self)
        for widget in (self.subject, self.speed, self.form):
            self.column.addWidget(widget)
        self.column.addWidget(self.clients, _MAIN_STRETCH)
        self.column.addWidget(self.steps)
        self.column.addStretch(1)
        for shown_later in (self.speed, self.clients, self.steps):
            shown_later.hide()

    def first_field(self) -> QWidget:
        return self.form.targets

    # Keeping the draft up to date

    def _plan_anew(self) -> None:
        if not self._is_resting:
            self.planner.plan_anew(self.form.choices, lacks_target=self.form.is_choosing_target)

    def _heed_forecast(self) -> None:
        """Only the engine knows all that the migrations of several VMs do to each other."""
        job = self._job
        preview = job.forecast.preview
        if self._is_resting or not job.is_for_several or preview is None or not job.forecast.is_current:
            return
        if preview.refused_request is not None:
            self.planner.leave_out(preview.refused_request, preview.refusals, self.form.choices)

    def _on_any_change(self) -> None:
        self._on_refresh(Refresh(is_change=True))

    def _on_refresh(self, refresh: Refresh) -> None:
        if self._is_resting or refresh.replaced:
            return
        self._has_changed |= refresh.is_change
        is_due = refresh.is_change or (refresh.drift and is_seen(self))
        if is_due and not self._recheck_timer.isActive():
            self._recheck_timer.start()

    def _follow_cluster(self) -> None:
        """Check the requests again. Rate the nodes too, unless only loads have drifted, and without consequence."""
        bridge = self._job.bridge
        codes_before = self._problem_codes()
        if self._has_changed:
            self.planner.forget_refusals()
        self.planner.refresh(self.form.choices)
        wait_seconds = _OLD_MEMORY_SECONDS if self.form.shows_old_memory else _RATING_SECONDS
        is_rating_old = is_drift_due(bridge.pace, bridge.time_ns - self._rated_ns, wait_seconds)
        if not (self._has_changed or is_rating_old or self._problem_codes() != codes_before):
            return
        if self.form.is_rating:
            self._has_changed = True
            self._recheck_timer.start()  # In a cluster that keeps changing, starting over would never finish.
            return
        self._has_changed = False
        self._rated_ns = bridge.time_ns
        self.form.follow_cluster()

    def _problem_codes(self) -> set[str]:
        return {problem.code for plan in self.planner.draft.troubled_plans for problem in plan.problems}

    def recheck(self) -> None:
        """Rate the targets and check the requests in the cluster as it is now."""
        if not self._is_resting:
            self.form.refresh()
            self.planner.forget_refusals()
            self.planner.refresh(self.form.choices)

    def stop_work(self) -> None:
        """Stop checking, because the job was sent or the dialog closes."""
        self._is_resting = True
        self._recheck_timer.stop()
        self.planner.stop()
        self.form.stop_work()

    def wake(self, *, keeps_target: bool) -> None:
        """Plan another migration of the same VMs."""
        self._is_resting = False
        self.form.rate_anew(keeps_target=keeps_target)

    # What is shown

    def show_draft(self, scene: MigrationScene) -> None:
        """Show the VM above the form, and its video below. The graphs have the steps."""
        self.speed.hide()
        self.steps.hide()
        if self._job.is_for_several:
            self.clients.show_scene(None)
            _show_text(self.subject, _whereabouts_of_several(self._job))
            return
        _show_text(self.subject, _whereabouts(self._job.cluster, scene))
        self._show_clients(scene, is_wanted=scene.vm.clients.video is not None)

    def show_progress(self, scene: MigrationScene, steps: tuple[ListedStep, ...]) -> None:
        """Show the steps of a migration that was sent, and what its clients see."""
        _show_text(self.subject, _whereabouts(self._job.cluster, scene))
        networks = network_names(self._job.cluster, scene)
        _show_text(self.speed, tr("Network: {networks}", networks=networks) if networks else "")
        clients = scene.vm.clients
        is_counted = counts_clients(self._job.cluster, (scene.vm.id,))
        shows_connections = is_counted and clients.connections > 0 and not self._job.is_for_several
        self._show_clients(scene, is_wanted=clients.video is not None or shows_connections)
        self.steps.show_steps(steps)
        self.steps.setVisible(not self._job.draft.is_blocked(scene.vm.id))

    def show_measured(self, measured: MeasuredMigration) -> None:
        """Show the steps of a migration on a real cluster."""
        self.clients.show_scene(None)
        _show_text(self.subject, measured.subject)
        _show_text(self.speed, measured.memory_text)
        steps = measured.steps()
        self.steps.show_steps(steps, compares=True)
        self.steps.setVisible(bool(steps))

    def show_no_migration(self) -> None:
        """Hide what describes the VM in view, because it or its migration doesn't exist at this moment."""
        self.clients.show_scene(None)
        for widget in (self.subject, self.speed, self.steps):
            widget.hide()

    def _show_clients(self, scene: MigrationScene, *, is_wanted: bool) -> None:
        if is_wanted and self._job.backend.is_simulated and scene.has_guest:
            self.clients.show_scene(scene)
        else:
            self.clients.show_scene(None)


def _show_text(label: QLabel, text: str) -> None:
    label.setText(text)
    label.setVisible(bool(text))


def title_of(job: MigrateJob) -> str:
    """Return the title of the dialog."""
    if job.is_for_several:
        return tr("Migrate {count} virtual machines", count=f"{len(job.vms):,}")
    if job.shown_vm not in job.cluster.vms:
        return tr("Migration of a deleted virtual machine")
    return tr("Migrate {vm}", vm=vm_label(job.cluster, job.cluster.vms[job.shown_vm]))


def _whereabouts_of_several(job: MigrateJob) -> str:
    cluster = job.cluster
    owners = sorted({cluster.vms[vm].owner for vm in job.vms if vm in cluster.vms})
    nodes = list_names([node_name(cluster, node) for node in owners], _MAX_NAMED_NODES)
    return tr("{count} VMs on {nodes}", count=f"{len(job.vms):,}", nodes=nodes)


def _whereabouts(cluster: Cluster, scene: MigrationScene) -> str:
    """Return where the VM is, or where it is going."""
    vm = scene.vm
    task = scene.task
    if task is not None:
        route = {"vm": vm.name, "source": node_name(cluster, task.source), "target": node_name(cluster, task.target)}
        if task.state is TaskState.RUNNING:
            return tr("{vm} is moving from {source} to {target}", **route)
        if task.state is TaskState.SUCCEEDED:
            return tr("{vm} has moved from {source} to {target}", **route)
    node = node_name(cluster, vm.owner)
    if vm.is_running and not is_last_known(cluster, vm):
        template = "{vm} runs on {node} with {memory}"
        if source_of(cluster, Input.VM_MEMORY, vm).is_stand_in:
            template = "{vm} runs on {node} with {memory} (assumed)"
        return tr(template, vm=vm.name, node=node, memory=format_bytes(vm.memory_bytes))
    return tr("{vm} is {state} on {node}", vm=vm.name, state=vm_status(cluster, vm).lower(), node=node)
