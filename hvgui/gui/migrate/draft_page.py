"""The left side of the migrate dialog: the form, what stands in the way, and the values of the forecast."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent, QTimer
from PySide6.QtWidgets import QWidget

from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.networks import Link
from hvgui.cluster.nodes import Node
from hvgui.cluster.records import Changes
from hvgui.cluster.tasks import TaskKind
from hvgui.cluster.units import NANOSECONDS
from hvgui.gui.kit.forecast_asker import ForecastAsker
from hvgui.gui.kit.live_dialog import solve_first
from hvgui.gui.kit.migration_draft import PlannedMigration, cpu_shares, planning
from hvgui.gui.kit.notices import Notices
from hvgui.gui.kit.page import Page
from hvgui.gui.kit.room_bar import RoomBar
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.translate import tr
from hvgui.gui.migrate.form import MigrateForm
from hvgui.gui.migrate.result_card import ResultCard
from hvgui.gui.migrate.runs import MigrationRun
from hvgui.gui.migrate.vm_list import RowWords, VmList, WordsOf
from hvgui.gui.model.past import reason_of
from hvgui.gui.model.slices import Slices
from hvgui.lab.messages.frames import Forecast, Opening
from hvgui.requests.request import Request, vm_name

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_LOOK_MS = 300
_LOOK_MS_A_VM = 5
"""Checking one VM takes a quarter of a millisecond, and checks may use a twentieth of the window's time."""
_CHECKS_A_SLICE = 50
_REST_MS = 10
_ASK_AGAIN_MS = 5_000


class DraftPage(Page):
    """Keeps the plan, its problems, its commands and its forecast in step with the form and with the cluster."""

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...], kind: TaskKind, target: NodeId | None) -> None:
        super().__init__(tr("Migrate"), "", "migrate")
        self._bridge = bridge
        self._planned: dict[VmId, PlannedMigration] = {}
        self._planning = Slices("plan migrations", self, steps=_CHECKS_A_SLICE, rest_ms=_REST_MS)
        self._startable = 0
        self._is_new = True
        """Whether the form has changed since the last plan."""
        self._ours = frozenset(vms)
        self._forecasts: dict[Request, Forecast] = {}
        # The forecasts that are still valid. One that is being renewed is what the user saw on pressing Migrate.
        self._fresh: set[Request] = set()
        self._stopped = False
        self.is_resting = False
        """Whether the requests were sent, which freezes the form."""
        self.form = MigrateForm(bridge, vms, kind, target)
        self.commands: tuple[str, ...] = ()
        self.failure = ""
        """Why the forecast couldn't be calculated."""
        self.room, self.figures = RoomBar("target memory"), ResultCard(self)
        self.notices = Notices(self)
        self.subject = WrappedLabel(parent=self, name="about")
        self.words_of: WordsOf | None = None
        """Fills the list of several VMs."""
        names = tuple((vm, vm_name(bridge.cluster, vm)) for vm in vms)
        self.list = VmList(names, self._row_words, self) if len(vms) > 1 else None
        self.asker = ForecastAsker(bridge, self)
        look_ms = max(_LOOK_MS, _LOOK_MS_A_VM * len(vms))
        self._look_timer = self._timer("migrate form refresh", look_ms, single=True)
        self._again_timer = self._timer("forecast again", _ASK_AGAIN_MS, single=False)
        self._build()
        self._connect()
        self._form_changed()
        self._again_timer.start()

    def _timer(self, name: str, interval_ms: int, *, single: bool) -> QTimer:
        timer = QTimer(self)
        timer.setObjectName(name)
        timer.setInterval(interval_ms)
        timer.setSingleShot(single)
        return timer

    def _build(self) -> None:
        self.column.setSpacing(8)
        self.column.addWidget(self.subject)
        if self.list is not None:
            self.column.addWidget(self.list, 1)
        self.column.addWidget(self.form)
        self.column.addWidget(self.notices)
        self.column.addWidget(self.room)
        self.column.addStretch(0 if self.list is not None else 1)
        self.column.addWidget(self.figures)

    def _connect(self) -> None:
        self.form.changed.connect(self._form_changed)
        self.asker.answered.connect(self._answered)
        self.asker.failed.connect(self._failed)
        self._look_timer.timeout.connect(self.look)
        self._again_timer.timeout.connect(self._ask_again)
        self._bridge.cluster_changed.connect(self._cluster_changed)
        self._bridge.world_replaced.connect(self._world_replaced)
        if self.list is not None:
            self.list.vm_chosen.connect(self._vm_chosen)

    @property
    def planned(self) -> tuple[PlannedMigration, ...]:
        """The plan for each VM."""
        return tuple(self._planned.values())

    @property
    def startable_count(self) -> int:
        """The number of VMs whose request isn't blocked."""
        return 0 if self._stopped or reason_of(self._bridge.timeline) else self._startable

    def startable(self) -> list[MigrationRun]:
        """Return a run for each VM whose request isn't blocked, with its forecast if there is one."""
        if self._stopped or reason_of(self._bridge.timeline):
            return []
        return [
            MigrationRun(
                vm=one.vm,
                name=vm_name(self._bridge.cluster, one.vm),
                request=one.request,
                forecast=self._forecasts.get(one.request),
            )
            for one in self._planned.values()
            if one.request is not None and not one.is_blocked
        ]

    # Changes to the draft or the cluster

    def _form_changed(self) -> None:
        """Discard the outdated plan. Nothing can be started until there is a new one."""
        self._planned, self._startable, self._is_new, self.failure = {}, 0, True, ""
        self.changed.emit()
        self._plan()

    def _vm_chosen(self, _vm: VmId) -> None:
        if not self.is_resting:
            self._show_current()
            self._ask()
        self.changed.emit()

    def _cluster_changed(self, changes: Changes) -> None:
        if not self._look_timer.isActive() and not self.is_resting:
            self._look_timer.start()
        if any(isinstance(one, Link | Node) for one in changes.records):
            self._forget()
        elif any(map(self._is_ours, changes.records)):
            self._fresh.clear()

    def _world_replaced(self, _opening: Opening) -> None:
        """Discard all forecasts, because they belong to the previous moment."""
        self._forget()
        self.look()

    def _forget(self) -> None:
        """Discard the forecasts. They can't be used even while new ones are being calculated."""
        self._forecasts.clear()
        self._fresh.clear()

    def _is_ours(self, record: object) -> bool:
        return isinstance(record, VirtualMachine) and record.id in self._ours

    def look(self) -> None:
        """Check the current cluster, and request a new forecast if the old one is no longer valid."""
        if self.is_resting:
            return
        self.form.refresh()
        if not self._planning.is_busy:  # in a constantly changing cluster, planning would never finish
            self._plan()

    def _ask_again(self) -> None:
        """Renew the forecast, because it gets out of date as time passes."""
        moved = self._bridge.time_ns - self.asker.asked_ns > NANOSECONDS
        if moved and self.isVisible() and not self.asker.is_busy:
            self._fresh.clear()
            self._ask()

    def _plan(self) -> None:
        self._planning.begin(self._plan_all())

    def _plan_all(self) -> Iterator[None]:
        """Run one check per step. The previous plan stays in use until the new one is complete."""
        cluster, commands = self._bridge.cluster, []
        planned: dict[VmId, PlannedMigration] = {}
        for one in planning(self.form.draft, cluster, cpu_shares(self._bridge.latest)):
            if one is not None:
                planned[one.vm] = one
                if one.request is not None and not one.is_blocked:
                    commands.append(one.request.powershell(cluster))
            yield
        self._planned, self._startable = planned, len(commands)
        self.commands = tuple(commands)
        self._show_current()
        self.changed.emit()
        current = self.current
        if self._is_new or current is None or current.request not in self._fresh:
            self._is_new = False
            self._ask()

    def _show_current(self) -> None:
        current, cluster = self.current, self._bridge.cluster
        self.notices.show_problems(current.problems if current is not None else ())
        if (
            current is None
            or current.request is None
            or current.problems
            or self.list is not None
            or self.vm not in cluster.vms
        ):
            self.room.hide()  # Make room for the problems.
            return
        node, vm = cluster.nodes[current.request.to], cluster.vms[current.vm]
        used_bytes = node.memory_bytes - cluster.free_bytes_on(node.id)
        title = tr("Memory of {node} afterwards", node=node.name)
        self.room.show_room(title, used_bytes, vm.assigned_bytes, node.memory_bytes)

    def _row_words(self, vm: VmId) -> RowWords:
        return RowWords() if self.words_of is None else self.words_of(vm)

    def plan_of(self, vm: VmId) -> PlannedMigration | None:
        """Return the plan for a VM, or None while it is being checked."""
        return self._planned.get(vm)

    @property
    def vm(self) -> VmId:
        """The VM whose graphs are shown."""
        return self.list.vm if self.list is not None else self.form.draft.vms[0]

    @property
    def current(self) -> PlannedMigration | None:
        """The plan for the VM whose graphs are shown."""
        return self._planned.get(self.vm)

    def why_not(self) -> str:
        """Return why Migrate is unavailable. The form itself shows the problems."""
        if self._stopped:
            return tr("The simulation has stopped.")
        if self._startable:
            return ""
        return solve_first() if self._planned else tr("Checking...")

    @property
    def is_waiting(self) -> bool:
        return not self._planned

    def first_field(self) -> QWidget:
        return self.form.targets

    # Forecasts

    @property
    def forecast(self) -> Forecast | None:
        """The forecast for the current VM on its own, with the ranges of several runs."""
        current = self.current
        if current is None or current.request is None or current.is_blocked:
            return None
        return self._forecasts.get(current.request)

    def _ask(self) -> None:
        current = self.current
        if self.is_resting or current is None:
            return
        request = None if current.is_blocked or reason_of(self._bridge.timeline) else current.request
        if request is None or request in self._fresh:
            self.asker.drop()
        else:
            self.asker.put(request)

    def _answered(self, request: Request, forecast: Forecast) -> None:
        self._forecasts[request], self.failure = forecast, ""
        self._fresh.add(request)
        self.changed.emit()

    def _failed(self, sentence: str) -> None:
        self.failure = sentence
        self.changed.emit()

    # Stopping

    def rest(self) -> None:
        """Stop all timers and questions, and keep the form as it is."""
        self.is_resting = True
        self._look_timer.stop()
        self._again_timer.stop()
        self._planning.stop()
        self.form.rest()
        self.form.setEnabled(False)
        self.asker.drop()

    def wake(self) -> None:
        """Plan another migration of the same VMs."""
        self.is_resting = False
        self._forget()
        self.form.setEnabled(True)
        self.form.choose_best_target()
        self._again_timer.start()

    def stop(self, sentence: str) -> None:
        """Disable all further requests, and show the reason."""
        self._stopped = True
        self.rest()
        self.notices.show_sentence(sentence, "bad")
        self.changed.emit()

    @property
    def is_stopped(self) -> bool:
        """Whether `stop` was called."""
        return self._stopped

    def changeEvent(self, event: QEvent) -> None:
        """Update icons and colors after a change of the theme."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.PaletteChange:
            self.form.targets.dress()
