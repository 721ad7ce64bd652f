"""The left side of the Migrate dialog: the form with its plan, which makes way for the progress once it is sent."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.changes import Changes
from hvgui.cluster.records.network import Link
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.availability import FEW
from hvgui.gui.features.migration.client_view import ClientView
from hvgui.gui.features.migration.live_migration_form import MigrateForm
from hvgui.gui.features.migration.range_forecasts import RangeForecasts
from hvgui.gui.features.migration.results import MigrationRun
from hvgui.gui.features.migration.vm_list import RowTextOf, VmList, VmRowText
from hvgui.gui.graphs.bar_chart import CapacityBar
from hvgui.gui.graphs.migration_scene import MigrationScene
from hvgui.gui.model.labels.jobs import solve_first
from hvgui.gui.model.migration import Migration, PlannedMigration, cpu_shares, planning
from hvgui.gui.model.scheduling import DeferredCall, Slices
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel
from hvgui.gui.widgets.dialogs import Page
from hvgui.gui.widgets.step_list import ListedStep, StepList
from hvgui.lab.messages.frames import Forecast, Opening
from hvgui.requests.core.request import vm_name

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_LOOK_MS = 300
_LOOK_MS_A_VM = 5
"""Checking one VM takes a quarter of a millisecond, and checks may use a twentieth of the window's time."""
_CHECKS_PER_SLICE, _REST_MS = 50, 10
_ALL_THE_ROOM = 100
_ROOM_FOR_MEMORY, _ROOM_FOR_STRIP, _ROOM_FOR_VIDEO = 80, 120, 200
"""Pixels, with headings and margins."""


class DraftPage(Page):
    """Keeps the plan, its commands and its forecast in step with the form and with the cluster."""

    def __init__(self, bridge: Bridge, form: MigrateForm) -> None:
        super().__init__(tr("Migrate"), "", "migrate")
        self._bridge, self.form, self._vms = bridge, form, frozenset(form.draft.vms)
        self._planned: dict[VmId, PlannedMigration] = {}
        self._planning = Slices("plan migrations", self, steps=_CHECKS_PER_SLICE, rest_ms=_REST_MS)
        self._look_soon = DeferredCall(
            "migrate form refresh", self, self.look, max(_LOOK_MS, _LOOK_MS_A_VM * len(self._vms))
        )
        self.is_resting = False
        """Whether the plan no longer follows the cluster, because it was sent or the simulation has stopped."""
        self.crash = ""
        """Why the simulation has stopped."""
        self.commands: tuple[str, ...] = ()
        """One for each VM whose request isn't blocked."""
        self.forecasts = RangeForecasts(bridge, self)
        self.text_of: RowTextOf | None = None
        """Fills the list of several VMs."""
        self._build()
        form.changed.connect(self._form_changed)
        self.forecasts.changed.connect(self.changed)
        bridge.cluster_changed.connect(self._cluster_changed)
        bridge.world_replaced.connect(self._world_replaced)
        self._form_changed()

    def _build(self) -> None:
        names = tuple((vm, vm_name(self._bridge.cluster, vm)) for vm in self.form.draft.vms)
        self.subject = WrappedLabel(parent=self, role="strong", name="about")
        self.speed = WrappedLabel(parent=self, role="muted", name="current speed")
        self.list = VmList(names, self._row_text, self) if len(names) > 1 else None
        self.room, self.steps = CapacityBar("target memory"), StepList(self)
        self.clients = ClientView(self._bridge, self)
        self.column.setSpacing(10)
        for part in (self.list, self.subject, self.speed, self.form, self.room, self.clients, self.steps):
            if part is not None:
                self.column.addWidget(part, _ALL_THE_ROOM if part in (self.list, self.clients) else 0)
        self.column.addStretch(1)
        for part in (self.speed, self.clients, self.steps):
            part.hide()
        if self.list is not None:
            self.list.vm_chosen.connect(self._vm_chosen)

    # What is shown

    def fit_width(self, width: int) -> None:
        """Adapt the list to this much room."""
        if self.list is not None:
            self.list.fit_columns((node.name for node in self._bridge.cluster.nodes.values()), width)

    def show_scene(
        self, scene: MigrationScene | None, steps: tuple[ListedStep, ...], speed: str, *, is_sent: bool
    ) -> None:
        """Show the form until the requests are sent, and then the progress. A video is in view all along."""
        self.form.setVisible(not is_sent)
        self.subject.setVisible(is_sent or self.list is None)
        for label, is_due in ((self.form.speed, not is_sent), (self.speed, is_sent)):
            label.setText(speed)
            label.setVisible(is_due and bool(speed))
        has_video = scene is not None and scene.vm.clients.video is not None
        has_connections = scene is not None and scene.vm.clients.connections > 0
        if self.list is None:
            self.clients.show_scene(scene if has_video or (is_sent and has_connections) else None)
        else:
            self.clients.show_scene(scene if has_video and is_sent else None)
            self.list.refresh()
        self.steps.show_steps(steps)
        self._use_spare_room(is_sent=is_sent, has_video=has_video)

    def show_measured(self, subject: str, memory: str, steps: tuple[ListedStep, ...]) -> None:
        """Show the steps of a migration on a followed cluster instead of the form."""
        for part in (self.form, self.room, self.clients):
            part.hide()
        for label, words in ((self.subject, subject), (self.speed, memory)):
            label.setText(words)
            label.setVisible(bool(words))
        self.steps.show_steps(steps, compares=True)
        self.steps.setVisible(bool(steps))

    def _use_spare_room(self, *, is_sent: bool, has_video: bool) -> None:
        """Below the form, the video comes first, then the target's memory, and in a large window the steps."""
        viewport, request = self.parentWidget(), self._request
        spare = 0 if viewport is None else viewport.height() - self.form.geometry().bottom() - _ROOM_FOR_MEMORY
        is_one = not is_sent and self.list is None
        has_steps_room = spare >= self.steps.sizeHint().height() + has_video * _ROOM_FOR_VIDEO
        self.steps.setVisible((is_sent and not self.is_blocked) or (is_one and request is not None and has_steps_room))
        cluster = self._bridge.cluster
        node, vm = None if request is None else cluster.nodes.get(request.to), cluster.vms.get(self.vm)
        if is_one and node is not None and vm is not None and (not has_video or spare >= _ROOM_FOR_STRIP):
            title = tr("Memory of {node} after the migration", node=node.name)
            used_bytes = node.memory_bytes - cluster.free_bytes_on(node.id)
            self.room.show_room(title, used_bytes, vm.assigned_bytes, node.memory_bytes)
        else:
            self.room.hide()

    def _row_text(self, vm: VmId) -> VmRowText:
        return VmRowText() if self.text_of is None else self.text_of(vm)

    def first_field(self) -> QWidget:
        return self.form.targets

    def changeEvent(self, event: QEvent) -> None:
        """Update icons and colors after a change of the theme."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.PaletteChange:
            self.form.targets.dress()

    # The plan

    @property
    def vm(self) -> VmId:
        """The VM whose graphs are shown."""
        return self.list.vm if self.list is not None else self.form.draft.vms[0]

    @property
    def planned(self) -> tuple[PlannedMigration, ...]:
        """The plan for each VM."""
        return tuple(self._planned.values())

    def plan_of(self, vm: VmId) -> PlannedMigration | None:
        """Return the plan for a VM, or None while it is being checked."""
        return self._planned.get(vm)

    @property
    def is_blocked(self) -> bool:
        """Whether the VM that is shown can't migrate."""
        planned = self.plan_of(self.vm)
        return planned is not None and planned.is_blocked

    @property
    def due_count(self) -> int:
        """The number of VMs that aren't on the target already."""
        return len(self._vms) - sum(plan.is_there for plan in self._planned.values())

    @property
    def _request(self) -> Migration | None:
        """The request for the VM that is shown, unless it is blocked."""
        planned = self.plan_of(self.vm)
        return None if planned is None or planned.is_blocked else planned.request

    @property
    def forecast(self) -> Forecast | None:
        """The forecast for the VM that is shown on its own, with the ranges of several runs."""
        return self.forecasts.of(self._request)

    @property
    def startable_count(self) -> int:
        """The number of VMs whose request isn't blocked."""
        return 0 if self.crash or reason_of(self._bridge.timeline) else len(self.commands)

    def startable(self) -> list[MigrationRun]:
        """Return a run for each VM whose request isn't blocked, with its forecast if there is one."""
        cluster = self._bridge.cluster
        return [
            MigrationRun(
                vm=plan.vm,
                name=vm_name(cluster, plan.vm),
                request=plan.request,
                forecast=self.forecasts.of(plan.request),
            )
            for plan in (self.planned if self.startable_count else ())
            if not plan.is_blocked
        ]

    def why_not(self) -> str:
        """Return why Migrate is unavailable. The verdict shows the problems."""
        if self.crash:
            return tr("The simulation has stopped.")
        if self.commands:
            return ""
        return solve_first() if self._planned else tr("Checking...")

    @property
    def is_waiting(self) -> bool:
        return not self._planned

    # Changes to the draft or the cluster

    def _form_changed(self) -> None:
        """Discard the outdated plan. Nothing can be started until there is a new one."""
        self._planned, self.commands = {}, ()
        self.changed.emit()
        self._plan()

    def _vm_chosen(self, _vm: VmId) -> None:
        self._ask()
        self.changed.emit()

    def _cluster_changed(self, changes: Changes) -> None:
        if not self._look_soon.isActive() and not self.is_resting:
            self._look_soon.start()
        if any(isinstance(record, Link | Node) for record in changes.records):
            self.forecasts.discard()
        elif any(isinstance(record, VirtualMachine) and record.id in self._vms for record in changes.records):
            self.forecasts.refresh()

    def _world_replaced(self, _opening: Opening) -> None:
        self.forecasts.discard()
        self.look()

    def look(self) -> None:
        """Check the current cluster, and request a new forecast if the old one is no longer valid."""
        if self.is_resting:
            return
        self.form.refresh()
        if not self._planning.is_busy:  # In a constantly changing cluster, planning would never finish.
            self._plan()

    def _plan(self) -> None:
        self._planning.begin(self._plan_all(), at_once=len(self._vms) <= FEW)

    def _plan_all(self) -> Iterator[None]:
        """Run one check per step. The previous plan stays in use until the new one is complete."""
        cluster, commands = self._bridge.cluster, []
        planned: dict[VmId, PlannedMigration] = {}
        for plan in planning(self.form.draft, cluster, cpu_shares(self._bridge.latest), self.planned):
            if plan is not None:
                planned[plan.vm] = plan
                if plan.request is not None and not plan.is_blocked:
                    commands.append(plan.request.powershell(cluster))
            yield
        self._planned, self.commands = planned, tuple(commands)
        self._ask()
        self.changed.emit()

    def _ask(self) -> None:
        self.forecasts.ask(None if self.is_resting or reason_of(self._bridge.timeline) else self._request)

    # Stopping

    def rest(self) -> None:
        """Stop all timers and questions, and keep the plan as it is."""
        self.is_resting = True
        self._look_soon.stop()
        self._planning.stop()
        self.form.rest()
        self._ask()

    def wake(self) -> None:
        """Plan another migration of the same VMs."""
        self.is_resting = False
        self.forecasts.discard()
        self.form.choose_best_target()

    def stop(self, crash: str) -> None:
        """Disable all further requests."""
        self.crash = crash
        self.rest()
        self.form.setEnabled(False)
        self.changed.emit()
