"""The left side of the Migrate dialog: type, target, network and queue, with problems and forecast values."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent, QSize, QTimer
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.records.changes import Changes
from hvgui.cluster.records.network import Link, NetworkRole
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS, format_bytes, format_link_speed
from hvgui.gui.commands.availability import FEW
from hvgui.gui.features.migration.results import MigrationRun, ResultCard, RowTextOf, VmList, VmRowText
from hvgui.gui.graphs.bar_chart import CapacityBar
from hvgui.gui.model.migration import (
    MigrationDraft,
    PlannedMigration,
    cpu_shares,
    planning,
    possible_kind,
    request_for,
    suits,
    targets_of,
)
from hvgui.gui.model.scheduling import Slices
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel
from hvgui.gui.widgets.dialogs import Page
from hvgui.gui.widgets.forecast_panel import ForecastAsker
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import check_box, choice, options
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.host_rating import TargetList, TargetRow, target_row
from hvgui.gui.widgets.live_dialog import solve_first
from hvgui.gui.widgets.message_banner import Notices
from hvgui.lab.messages.frames import Forecast, Opening
from hvgui.requests.balancing.host_rating import HostRatings, best_first
from hvgui.requests.checks.migration_checks import migration_network, network_order
from hvgui.requests.core.request import Request, vm_name

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_LOOK_MS = 300
_LOOK_MS_A_VM = 5
"""Checking one VM takes a quarter of a millisecond, and checks may use a twentieth of the window's time."""
_PAGE_CHECKS_PER_SLICE = 50
_PAGE_PAUSE_MS = 10
_ASK_AGAIN_MS = 5_000

_MAX_CHECKS = 32_000
"""Maximum number of VM-to-node checks for the list of several VMs."""
_FORM_CHECKS_PER_SLICE = 100
_FORM_PAUSE_MS = 20
_FEW_VMS = 500
"""In a cluster with more VMs, the targets of a single VM are rated in steps."""
_MAX_LIST_HEIGHT, _MAX_HEIGHT_BESIDE_VMS = 160, 132


class DraftPage(Page):
    """Keeps the plan, its problems, its commands and its forecast in step with the form and with the cluster."""

    def __init__(self, bridge: Bridge, form: MigrateForm) -> None:
        super().__init__(tr("Migrate"), "", "migrate")
        self._bridge, vms = bridge, form.draft.vms
        self._planned: dict[VmId, PlannedMigration] = {}
        self._planning = Slices("plan migrations", self, steps=_PAGE_CHECKS_PER_SLICE, rest_ms=_PAGE_PAUSE_MS)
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
        self.form = form
        self.commands: tuple[str, ...] = ()
        self.failure = ""
        """Why the forecast couldn't be calculated."""
        self.room, self.figures = CapacityBar("target memory"), ResultCard(self)
        self.notices = Notices(self)
        self.subject = WrappedLabel(parent=self, name="about")
        self.text_of: RowTextOf | None = None
        """Fills the list of several VMs."""
        names = tuple((vm, vm_name(bridge.cluster, vm)) for vm in vms)
        self.list = VmList(names, self._row_text, self) if len(vms) > 1 else None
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
        self._planning.begin(self._plan_all(), at_once=len(self._ours) <= FEW)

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
        title = tr("Memory of {node} after the migration", node=node.name)
        self.room.show_room(title, used_bytes, vm.assigned_bytes, node.memory_bytes)

    def _row_text(self, vm: VmId) -> VmRowText:
        return VmRowText() if self.text_of is None else self.text_of(vm)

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


class _FittedTargets(TargetList):
    """As tall as its rows, up to a limit."""

    def __init__(self, max_height: int) -> None:
        super().__init__()
        self._max_height = max_height
        self.setMinimumHeight(1)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)

    def sizeHint(self) -> QSize:
        rows = range(min(self.topLevelItemCount(), 6))
        height = sum(self.sizeHintForRow(row) for row in rows) + 2 * self.frameWidth()
        return QSize(200, min(height, self._max_height))

    def show_rows(self, rows: list[TargetRow], chosen: NodeId | None) -> None:
        super().show_rows(rows, chosen)
        self.updateGeometry()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Update the height, because sentences wrap differently."""
        super().resizeEvent(event)
        self.updateGeometry()


class MigrateForm(FormPage):
    """Holds the draft. `changed` is emitted when the user changes it, or when a selected choice disappears."""

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...], kind: TaskKind, target: NodeId | None) -> None:
        self._bridge, self._vms, self._target = bridge, vms, target
        self._counted_for: MigrationDraft | None = None
        self.rates_in_steps = len(vms) == 1 and len(bridge.cluster.vms) > _FEW_VMS
        """Whether the list stays empty until `rating` has been run."""
        self._rated_for: tuple[MigrationDraft, int] | None = None
        """The draft without its target, and the revision of the cluster."""
        self._fits: dict[NodeId, int] = {}
        """How many of the VMs each node could host, as counted so far."""
        self.targets = _FittedTargets(_MAX_LIST_HEIGHT if len(vms) == 1 else _MAX_HEIGHT_BESIDE_VMS)
        self._counting = Slices(
            "count suitable VMs", self.targets, steps=_FORM_CHECKS_PER_SLICE, rest_ms=_FORM_PAUSE_MS
        )
        kinds = (
            Choice(TaskKind.LIVE_MIGRATION, tr("&Live migration"), tr("Keeps running")),
            Choice(
                TaskKind.QUICK_MIGRATION,
                tr("Q&uick migration"),
                tr("Saved and restored"),
            ),
            Choice(TaskKind.MOVE, tr("Mo&ve"), tr("Shut down and started")),
        )
        self.kind = options("migration kind", "", possible_kind(bridge.cluster, vms, kind), kinds)

        def not_live() -> str:
            is_live = self.kind.value is TaskKind.LIVE_MIGRATION
            return "" if is_live else tr("Only live migration copies memory over a network.")

        automatic: dict[NetworkId | None, str] = {None: tr("Automatic")}
        spoken = tr("Network for live migration")
        self.network = choice("network", "", None, automatic, spoken=spoken, disabled_reason=not_live)
        profile, words = bridge.cluster.profile, tr("&Queue the migration if a node is busy")
        queues = profile.features.queues_live_migrations
        tip = (
            ""
            if queues
            else tr(
                "Windows Server {profile} doesn't queue migrations. hvgui adds this feature.", profile=profile.title
            )
        )
        self.queue = check_box("queue", words, queues or len(vms) > 1, disabled_reason=not_live, tip=tip)
        self.ignores_rules = check_box(
            "ignore rules",
            tr("&Ignore affinity rules for this move"),
            False,
            shown=lambda: bool(bridge.cluster.affinity.rules) and any(map(bridge.cluster.affinity.naming, vms)),
            tip=tr("Breaks rules that keep virtual machines together or apart. The rules remain enabled."),
        )
        if target is None and len(vms) == 1 and not self.rates_in_steps:
            self._target = self._best_node()
        heading = Label(tr("&Target node, best first"), role="section")
        heading.setBuddy(self.targets)
        over = Label(tr("&Network"), role="section")
        over.setBuddy(self.network.control)
        super().__init__(
            tr("Migrate"),
            "",
            "migrate form",
            (
                *(Label(tr("How"), role="section"), self.kind, heading, self.targets, over, self.network, self.queue),
                self.ignores_rules,
            ),
        )
        self.column.setContentsMargins(0, 0, 0, 0)
        self.targets.target_chosen.connect(self._choose_target)

    @property
    def draft(self) -> MigrationDraft:
        """Return the current values of the fields."""
        ignores = self.ignores_rules.value
        return MigrationDraft(self.kind.value, self._vms, self._target, self.network.value, self.queue.value, ignores)

    def _choose_target(self, node: NodeId | None) -> None:
        self._target = node
        self.recheck()

    def choose_best_target(self) -> None:
        """Propose a target again, because the VMs may have moved."""
        self._target = None
        if self.rates_in_steps:
            self._rated_for = None
            self._counting.begin(self.rating(), at_once=False)
        self._choose_target(self._best_node() if len(self._vms) == 1 and not self.rates_in_steps else None)

    def _best_node(self) -> NodeId | None:
        vm = self._vms[0]
        if vm not in self._bridge.cluster.vms:
            return None
        rated = targets_of(self.draft, self._bridge.cluster, vm, cpu_shares(self._bridge.latest))
        return rated[0].node if rated else None

    def rest(self) -> None:
        """Stop all questions, because the form isn't visible anymore."""
        self._counting.stop()

    # Data from the cluster

    def refresh(self) -> None:
        """Update the target ratings and the list of networks."""
        super().refresh()
        if len(self.draft.vms) > 1:
            self._begin_to_count()
        if self.rates_in_steps:
            self._begin_to_rate()
        self.targets.show_rows(self.targets.rows if self.rates_in_steps else self._rows(), self.draft.target)
        self._list_networks()

    def _begin_to_rate(self) -> None:
        """Rate the targets again if anything has changed. A running rating for the same draft may finish first."""
        if self._rated_for is not None:
            draft, revision = self._rated_for
            is_old = revision != self._bridge.revision and not self._counting.is_busy
            if is_old or draft != replace(self.draft, target=None):
                self._counting.begin(self.rating(), at_once=False)

    def rating(self) -> Iterator[None]:
        """Rate one node per step, then show them all. The best one becomes the target if there is none yet."""
        # A copy, because it must not change between the steps.
        cluster, draft, vm = self._bridge.cluster.fork(), replace(self.draft, target=None), self._vms[0]
        self._rated_for = (draft, self._bridge.revision)
        if vm not in cluster.vms:
            return
        ratings = HostRatings(cluster, cpu_shares(self._bridge.latest))
        yield from ratings.preparing()
        targets, rows = [], {}
        for target in ratings.each_target(cluster.vms[vm], partial(request_for, draft, vm)):
            targets.append(target)
            rows[target.node] = target_row(cluster, target)
            yield
        best = best_first(targets)
        self.targets.show_rows([rows[one.node] for one in best], self._target)
        if self._target is None and best:
            self._choose_target(best[0].node)

    def _rows(self) -> list[TargetRow]:
        if len(self.draft.vms) > 1:
            return self._rows_for_several()
        vm = self.draft.vms[0]
        if vm not in self._bridge.cluster.vms:
            return []
        rated = targets_of(self.draft, self._bridge.cluster, vm, cpu_shares(self._bridge.latest))
        return [target_row(self._bridge.cluster, target) for target in rated]

    def _rows_for_several(self) -> list[TargetRow]:
        cluster, count = self._bridge.cluster, len(self.draft.vms)
        rows = [
            TargetRow(
                None, tr("Best node for each VM"), 0.0, "", tr("each VM moves to the node with its highest rating")
            )
        ]
        for node in cluster.nodes:
            fit = self._fits.get(node)
            if fit is None:
                rows.append(self._row(node, 0.0, "", ""))
                continue
            tone = "" if fit == count else "warning" if fit else "bad"
            note = tr("can host {fit} of {count} VMs individually", fit=fit, count=count)
            rows.append(self._row(node, 5.0 * round(2 * 5 * fit / count) / 10, note, tone))
        return rows

    def _begin_to_count(self) -> None:
        """Start counting. A running count for the same draft is allowed to finish first."""
        is_another = self.draft != self._counted_for
        if is_another:
            self._counted_for, self._fits = self.draft, {}
        if len(self.draft.vms) * len(self._bridge.cluster.nodes) > _MAX_CHECKS:
            self._counting.stop()
        elif is_another or not self._counting.is_busy:
            self._counting.begin(self._count_fits(), at_once=len(self._vms) <= FEW)

    def _count_fits(self) -> Iterator[None]:
        """Check each VM against each node, one check per step, and show the results when all are done."""
        cluster, draft = self._bridge.cluster, self.draft
        fits: dict[NodeId, int] = {}
        for node in tuple(cluster.nodes):
            fits[node] = 0
            for fit in suits(draft, cluster, node) if node in cluster.nodes else ():
                fits[node] += fit
                yield
        self._fits = fits
        self.targets.show_rows(self._rows(), self.draft.target)

    def _row(self, node: NodeId, stars: float, note: str, tone: str) -> TargetRow:
        cluster = self._bridge.cluster
        free = tr("{size} free", size=format_bytes(max(0, cluster.free_bytes_on(node))))
        return TargetRow(node, cluster.nodes[node].name, stars, free, note, tone)

    def _list_networks(self) -> None:
        cluster = self._bridge.cluster
        vm = cluster.vms.get(self._vms[0])
        order = network_order(cluster, vm) if vm is not None else ()
        rest = [one for one in cluster.networks.values() if one not in order and one.role is not NetworkRole.NONE]
        automatic: dict[NetworkId | None, str] = {None: self._automatic_text()}
        self.network.offer(automatic | {one.id: self._network_text(one.id) for one in (*order, *rest)})

    def _automatic_text(self) -> str:
        cluster, target = self._bridge.cluster, self.draft.target
        vm = cluster.vms.get(self.draft.vms[0])
        if vm is None or target is None or target not in cluster.nodes or target == vm.owner:
            return tr("Automatic")
        network = migration_network(cluster, vm, target)
        if network is None:
            return tr("Automatic (no common network)")
        return tr("Automatic: {network}", network=self._network_text(network.id))

    def _network_text(self, network: NetworkId) -> str:
        """Return the network's name with its speed between the two nodes."""
        cluster, target = self._bridge.cluster, self.draft.target
        name = cluster.networks[network].name
        vm = cluster.vms.get(self.draft.vms[0])
        ends = [vm.owner] if vm is not None else []
        links = [cluster.links.get((node, network)) for node in (*ends, *([target] if target is not None else []))]
        known = [link for link in links if link is not None]
        if len(known) < len(links):
            return tr("{network} (not connected)", network=name)
        if any(not link.up for link in known):
            return tr("{network} (link down)", network=name)
        if not known:
            return name
        return f"{name}, {format_link_speed(min(link.bytes_per_second for link in known))}"
