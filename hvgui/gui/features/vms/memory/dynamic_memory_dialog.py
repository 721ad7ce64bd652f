"""The Dynamic Memory dialog: a VM's limits, a demand to test them with, and a restart if they need one."""

from __future__ import annotations

from concurrent.futures import Future
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace
from PySide6.QtCore import QEvent, QObject, Qt, Signal
from PySide6.QtGui import QPalette
from PySide6.QtWidgets import QFrame, QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import TEST_LAB
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import MIB
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import Steps, import_named
from hvgui.gui.features.vms.memory.dynamic_memory_forecast import DynamicMemoryForecast, MemoryDraft
from hvgui.gui.features.vms.memory.simulated_demand import SimulatedDemand, usual_loads
from hvgui.gui.features.vms.memory.verdict import Verdict
from hvgui.gui.model.bridge import WantedRehearsal, why_refused
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.labels.jobs import solve_first
from hvgui.gui.model.labels.vms import vm_status
from hvgui.gui.model.measured import jobs_of, running_job_text
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.plain_text import escape_mnemonic, without_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation, Label, WrappedLabel, hbox, push_button, spring, vbox
from hvgui.gui.widgets.forms.fields import Field, check_box, choice, memory_size, number
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.forms.request_page import VmWatch
from hvgui.gui.widgets.live_dialog import LiveDialog
from hvgui.lab.messages.frames import Receipt
from hvgui.requests.checks.memory_checks import BUFFER_PERCENT, resizes_while_running
from hvgui.requests.core.problems import Problem, Severity, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_WEIGHTS = {0: "Lowest", 2500: "Low", 5000: "Medium", 7500: "High", 10_000: "Highest"}
_PROPOSED_MINIMUM_BYTES = 512 * MIB
_LIMITS = ("minimum_bytes", "maximum_bytes")
_NEED_OFF = ("vm-not-off", "memory-in-use")
"""Codes of the problems that a restart solves."""


def proposed_limits(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> MemorySettings:
    """Return dynamic settings with room to move, for a VM that has no limits yet."""
    startup = settings.startup_bytes
    minimum = min(startup, max(_PROPOSED_MINIMUM_BYTES, startup // 4 // MIB * MIB))
    maximum = max(startup, min(2 * startup, cluster.profile.limits.memory_bytes_of(1)))
    had = vm.memory.settings
    return replace(
        settings,
        minimum_bytes=had.minimum_bytes or (minimum if cluster.profile.features.minimum_memory else 0),
        maximum_bytes=had.maximum_bytes or maximum,
    )


class MemoryForm(FormPage):
    """Every value can be entered at any time. If one needs the VM off, the main button restarts it."""

    def __init__(self, vm: VmId, context: CommandContext, bridge: Bridge, trial: SimulatedDemand) -> None:
        self._vm, self._context, self._bridge = vm, context, bridge
        self._is_followed = bridge.session.following is not None
        self._applied = self._record.memory.settings
        self._shown: dict[str, Any] = {}
        """What the fields show unless the user has changed them."""
        self.draft: MemoryDraft | None = None
        """The changed settings, if they can be applied."""
        self.mistake = ""
        """Why the entered settings can't be applied."""
        self._lock = Label()
        self.dynamic = check_box("dynamic", tr("Enable &Dynamic Memory"), False)
        self.startup = memory_size(
            "startup", tr("&Startup"), 0, tip=tr("The memory that is assigned to the VM when it starts.")
        )
        minimum_tip = tr("The VM's memory is never reduced below this amount.")
        self.minimum = memory_size("minimum", tr("Mi&nimum"), 0, disabled_reason=self._static, tip=minimum_tip)
        self.maximum = memory_size(
            "maximum",
            tr("Ma&ximum"),
            0,
            disabled_reason=self._static,
            tip=tr("The VM is never assigned more than this amount."),
        )
        buffer_tip = tr("Extra memory for sudden demand, as a share of the demand.")
        self.buffer = number(
            "buffer", tr("&Buffer"), 20, BUFFER_PERCENT, unit="%", disabled_reason=self._static, tip=buffer_tip
        )
        weight_tip = tr("If the node runs low on memory, VMs with a lower weight lose memory first.")
        self.weight = choice(
            "weight", tr("&Weight"), 5000, self._weights(), disabled_reason=self._static, tip=weight_tip
        )
        self._by_setting: dict[str, Field[Any]] = {
            "dynamic": self.dynamic,
            "startup_bytes": self.startup,
            "minimum_bytes": self.minimum,
            "maximum_bytes": self.maximum,
            "buffer_percent": self.buffer,
            "weight": self.weight,
        }
        title = tr("Dynamic Memory of {vm}", vm=self._record.name)
        super().__init__(
            title, "", "dynamic memory", (Explanation(self._state, role="", name="vm state"), *self._fields)
        )
        self.trial = trial
        self._lay_out()
        self._fill(self._applied, every=True)
        self.recheck()
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._follow)

    @property
    def _fields(self) -> tuple[Field[Any], ...]:
        return tuple(self._by_setting.values())

    @property
    def _record(self) -> VirtualMachine:
        return self._bridge.cluster.vms[self._vm]

    def _lay_out(self) -> None:
        self._draw_lock()
        self.rule = WrappedLabel(role="muted", name="needs the VM off")
        self._rule_row = QWidget()
        self._rule_row.setLayout(hbox(vbox(self._lock, spring()), (vbox(self.rule, spring()), 1), margins=0, spacing=6))
        self._rule_row.setSizePolicy(QSizePolicy.Policy.Preferred, QSizePolicy.Policy.Maximum)
        self.advice = WrappedLabel(name="advice", tone="warning")
        self.start = push_button("", "start vm", self._start)
        line = QFrame()
        line.setFrameShape(QFrame.Shape.HLine)
        line.setFrameShadow(QFrame.Shadow.Plain)
        line.setForegroundRole(QPalette.ColorRole.Mid)
        self.form.setVerticalSpacing(10)
        # A drop-down list asks for more width than the form has.
        for box in (self.weight, self.trial.pattern):
            box.control.setMinimumWidth(self.startup.control.minimumWidth())
        self.column.setSpacing(14)
        self.column.addWidget(self._rule_row)
        self.column.addWidget(self.start, 0, Qt.AlignmentFlag.AlignLeft)
        for widget in (self.advice, line, self.trial):
            self.column.addWidget(widget)
        self.column.addStretch(1)
        if self._is_followed:
            line.hide()
            self.trial.hide()

    def _draw_lock(self) -> None:
        self._lock.setPixmap(pixmap("lock", "muted", 16))

    def changeEvent(self, event: QEvent) -> None:
        """Draw the icon in the colors of a new scheme."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.PaletteChange:
            self._draw_lock()

    def _weights(self, *others: int) -> dict[int, str]:
        """Return the named weights, plus the VM's own weight if it falls between them."""
        weights = sorted({*_WEIGHTS, self._applied.weight, *others})
        return {weight: tr(_WEIGHTS[weight]) if weight in _WEIGHTS else f"{weight:,}" for weight in weights}

    def _static(self) -> str:
        return "" if self.dynamic.value else tr("Enable Dynamic Memory first.")

    def _state(self) -> str:
        vm = self._record
        node = self._bridge.cluster.nodes[vm.owner].name
        return tr(
            "{vm} is {state} on {node}.", vm=vm.name, state=vm_status(self._bridge.cluster, vm).lower(), node=node
        )

    def _rule(self) -> str:
        """Say what this release allows only while the VM is off."""
        cluster, vm = self._bridge.cluster, self._record
        if vm.state in (VmState.OFF, VmState.CRITICAL):
            return ""
        if not vm.memory.settings.dynamic:
            if resizes_while_running(cluster, vm):
                return tr("Enabling Dynamic Memory requires a restart. Static memory can be resized without one.")
            return tr("Enabling Dynamic Memory or changing the size requires a restart.")
        if cluster.profile.features.minimum_memory:
            return tr("Changing startup memory, raising the minimum or lowering the maximum requires a restart.")
        if cluster.profile.name == TEST_LAB:
            return tr("On 2008 R2 with Service Pack 1, changing a size requires a restart.")
        return tr("On this release, changing a size requires a restart.")

    # Values

    def _is_edited(self, name: str) -> bool:
        try:
            return bool(self._by_setting[name].value != self._shown[name])
        except ValueError:
            return True

    def _fill(self, settings: MemorySettings, *, every: bool = False) -> None:
        """Show settings in the fields that the user hasn't changed. A limit of 0 is the startup memory."""
        with self.filling():
            for name, field in self._by_setting.items():
                value = getattr(settings, name)
                if name.endswith("_bytes"):
                    value = value or settings.startup_bytes
                is_free = every or not self._is_edited(name)
                if is_free and (every or value != self._shown[name]):
                    field.value = value
                self._shown[name] = value

    def _wanted(self) -> MemorySettings:
        """Return the entered settings. Limits that weren't entered follow the startup memory, or are proposed."""
        settings = replace(self._applied, dynamic=self.dynamic.value, startup_bytes=self.startup.value)
        if settings.dynamic and not self._applied.dynamic:
            settings = proposed_limits(self._bridge.cluster, self._record, settings)
        untouched = {name: getattr(settings, name) or settings.startup_bytes for name in _LIMITS}
        self._fill(replace(self._applied, **untouched))
        if not settings.dynamic:
            return settings
        edited = {name: field.value for name, field in self._by_setting.items() if self._is_edited(name)}
        # An entered 0 is an error. It doesn't mean "same as the startup memory".
        return replace(settings, **(edited | {name: max(1, edited[name]) for name in _LIMITS if name in edited}))

    def _follow(self, refresh: Refresh) -> None:
        if self._vm not in self._bridge.cluster.vms or not self.isVisible():
            return
        settings = self._record.memory.settings
        if settings != self._applied:
            self._applied = settings
            with self.filling():
                self.weight.offer(self._weights(self.weight.value))
            self._fill(settings)
        if refresh.vms or refresh.nodes or refresh.replaced:
            self.recheck()

    # Checking

    def recheck(self) -> None:
        """Check the entered settings, and whether they need a restart."""
        if self._vm not in self._bridge.cluster.vms:
            return
        self.refresh()
        unread = self._why_unread()
        is_restarting = restart_of(self._bridge, self._vm) is not None
        draft, problems = (None, ()) if unread or is_restarting else self._check()
        self.mistake = unread or next((str(one) for one in blockers(problems)), "")
        self.draft = None if self.mistake else draft
        self.next_text = tr("&Restart and apply") if self.draft and self.draft.restarts else tr("&Apply")
        self.advice.setText("\n".join(dict.fromkeys(str(one) for one in problems if one.severity is Severity.WARNING)))
        self.advice.setVisible(bool(self.advice.text()) and self.draft is not None)
        self.rule.setText(self._rule())
        self._rule_row.setVisible(bool(self.rule.text()) and self.advice.isHidden())
        self._offer_start()
        self.changed.emit()

    def _why_unread(self) -> str:
        """Mark the fields that can't be read, and return the reason of the first."""
        reasons = {field: field.why_unread() for field in self._fields}
        for field, why in reasons.items():
            field.show_message(why)
        return next((f"{without_mnemonic(field.caption)}: {why}" for field, why in reasons.items() if why), "")

    def _check(self) -> tuple[MemoryDraft | None, tuple[Problem, ...]]:
        cluster, change = self._bridge.cluster, SetMemory(self._vm, self._wanted())
        if change.settings == self._applied:
            return None, ()
        problems = change.check(cluster)
        restarts = self._record.is_running and any(one.code in _NEED_OFF for one in problems)
        return MemoryDraft(change.settings, restarts), restart_problems(cluster, change) if restarts else problems

    def _offer_start(self) -> None:
        vm = self._record
        can_start = vm.state in StartVm.allowed and not self._is_followed
        self.start.setVisible(can_start and restart_of(self._bridge, vm.id) is None)
        if self.start.isHidden():
            return
        found = blockers(StartVm(vm.id).check(self._bridge.cluster))
        why = self._context.past_reason or (str(found[0]) if found else "")
        why = why or (tr("Apply the settings first.") if self.draft or self.mistake else "")
        self.start.setText(tr("S&tart {vm}", vm=escape_mnemonic(vm.name[:24])))
        self.start.setEnabled(not why)
        self.start.setToolTip(why or tr("Starts the VM, so that you can watch its memory."))

    def _start(self) -> None:
        self._context.submit((StartVm(self._vm),))
        self._bridge.session.play()

    def requests(self) -> tuple[Request, ...]:
        """Return the requests that lead to the entered settings."""
        if self.mistake:
            return ()
        change = SetMemory(self._vm, self._applied if self.draft is None else self.draft.settings)
        return (ShutDownVm(self._vm), change, StartVm(self._vm)) if self.draft and self.draft.restarts else (change,)

    # Page overrides

    def why_not(self) -> str:
        """Return why the main button is disabled.

        The verdict has the details, and unchanged settings need no reason.
        """
        if self.mistake:
            return solve_first()
        return " " if self.draft is None else ""

    def pressed(self) -> bool:
        draft = self.draft
        if draft is None:
            return False
        change = SetMemory(self._vm, draft.settings)
        # The main button is about to be disabled, and the next step is to try the settings.
        self.trial.slider.setFocus()
        if draft.restarts:
            MemoryRestart(change, self._context, self._bridge).ended.connect(self.recheck)
            self.recheck()
        else:
            self._context.submit((change,))
        return True

    def rest(self) -> None:
        self.trial.rest()


class DynamicMemoryDialog(LiveDialog):
    """One dialog for each VM."""

    def __init__(self, vm: VmId, context: CommandContext, bridge: Bridge, form: MemoryForm) -> None:
        self.vm, self._context, self.form = vm, context, form
        super().__init__(context.parent, bridge, self.form)
        self.preview = DynamicMemoryForecast(vm, bridge, self.forecast, tr("Apply"))
        self.pictures.addWidget(self.preview.vm_part, 3)
        self.pictures.addWidget(self.preview.node_part, 2)
        self.form.trial.dragged.connect(self.redraw_soon)
        VmWatch(self, context, (vm,))

    @property
    def is_working(self) -> bool:
        return restart_of(self.bridge, self.vm) is not None

    def requests(self) -> tuple[Request, ...]:
        return self.form.requests()

    def why_not_real(self) -> str:
        return tr("Shut down the VM first, and then change this.") if len(self.requests()) > 1 else ""

    def rehearsal(self) -> WantedRehearsal:
        """The settings of a restart can only be changed once the VM has shut down."""
        requests = self.form.requests()
        return WantedRehearsal(stages=(requests[:1], requests[1:])) if len(requests) > 1 else WantedRehearsal(requests)

    def redraw(self) -> None:
        if self.vm not in self.bridge.cluster.vms:
            return
        form, restart = self.form, restart_of(self.bridge, self.vm)
        if restart is None:
            # Only a restart keeps its forecast. Otherwise the next one follows the new settings.
            if self.began_seconds is not None:
                self.began_seconds = None
                self.forecast.release()
            self.preview.ask(form.draft, form.trial.held)
        self.preview.redraw()
        if not self.is_followed:
            form.trial.refresh()
        self.verdict.show_message(*self._verdict(restart))
        self.command.show_commands(tuple(one.powershell(self.bridge.cluster) for one in form.requests()))

    def _verdict(self, restart: MemoryRestart | None) -> Verdict:
        if restart is not None:
            text = "{vm} is shutting down. Then it will get its new settings and start again."
            if restart.is_changed:
                text = "{vm} has its new settings and is starting."
            return tr(text, vm=self.bridge.cluster.vms[self.vm].name), "muted"
        if job := running_job_text(jobs_of(self.bridge, self.vm)):
            return job, "accent"
        if self.form.mistake:
            return self.form.mistake, "bad"
        return self.preview.verdict() or (tr("Calculating the forecast..."), "muted")

    def reject(self) -> None:
        """Close the dialog, and remind the user of a trial that continues."""
        if usual_loads(self.bridge).restoring(self.bridge.cluster):
            self._context.window.show_message(
                tr("The simulated demand stays in effect. To end it, click 'Usual load' in Dynamic Memory.")
            )
        super().reject()


def open_dynamic_memory(vms: tuple[VmId, ...], context: CommandContext) -> Steps:
    """Build the dialog of a VM, which may be open already. Several VMs are changed together in their settings."""
    if len(vms) > 1 or context.bridge is None:
        return (yield from import_named("vm_settings.window:at_memory")(vms, context))
    there = (one for one in context.parent.findChildren(DynamicMemoryDialog) if one.isVisible() and one.vm == vms[0])
    if (dialog := next(there, None)) is not None:
        return dialog
    trial = SimulatedDemand(vms[0], context, context.bridge)
    yield trial
    form = MemoryForm(vms[0], context, context.bridge, trial)
    yield form
    return DynamicMemoryDialog(vms[0], context, context.bridge, form)


def restart_problems(cluster: Cluster, change: SetMemory) -> tuple[Problem, ...]:
    """Check all three steps, so that a VM isn't shut down if it couldn't start again."""
    if found := blockers(ShutDownVm(change.vm).check(cluster)):
        return found
    then = cluster.fork()
    off = replace(cluster.vms[change.vm], state=VmState.OFF, assigned_bytes=0)
    then.put(off)
    problems = change.check(then)
    if blockers(problems):
        return problems
    then.put(replace(off, memory=replace(off.memory, settings=change.settings)))
    return (*problems, *StartVm(change.vm).check(then))


class MemoryRestart(QObject):
    """Belongs to the lab, so it continues when its dialog is closed."""

    ended = Signal()

    def __init__(self, change: SetMemory, context: CommandContext, bridge: Bridge) -> None:
        super().__init__(bridge)
        self.change = change
        self.is_over = False
        self.is_changed = False
        """Whether the VM has its new settings."""
        self._window, self._bridge = context.window, bridge
        self._name = bridge.cluster.vms[change.vm].name
        bridge.tasks_ended.connect(self._take_ended)
        bridge.world_replaced.connect(self._take_world)
        bridge.follow(bridge.ask(ShutDownVm(change.vm)), self._take_answer)

    def _take_answer(self, future: Future[Receipt]) -> None:
        if why := why_refused(future):
            self._end(" ".join(why))

    def _take_ended(self, tasks: tuple[Task, ...]) -> None:
        for task in tasks:
            if self.is_over or task.vm != self.change.vm:
                continue
            if task.kind is TaskKind.START:
                self._end()
            elif task.kind is TaskKind.SHUT_DOWN and task.state is TaskState.SUCCEEDED:
                self._bridge.follow(self._bridge.ask(self.change), self._take_change)
            elif task.kind is TaskKind.SHUT_DOWN:
                self._end(tr("The memory of {vm} wasn't changed because it didn't shut down.", vm=self._name))

    def _take_change(self, future: Future[Receipt]) -> None:
        """Start the VM again, with its old settings if the new ones were refused."""
        if self.is_over:
            return
        why = why_refused(future)
        self.is_changed = not why
        if why:
            self._window.show_message(" ".join(why), "bad")
        self._bridge.follow(self._bridge.ask(StartVm(self.change.vm)), self._take_answer)

    def _take_world(self, _opening: object) -> None:
        """Stop after an undo or a jump to the past, where the next step would surprise the user."""
        text = "The restart of {vm} was canceled because the lab went to another point in time."
        self._end("" if self.is_changed else tr(text, vm=self._name), "warning")

    def _end(self, why: str = "", tone: str = "bad") -> None:
        if self.is_over:
            return
        self.is_over = True
        if why:
            self._window.show_message(why, tone)
        self.ended.emit()
        self.deleteLater()


def restart_of(bridge: Bridge, vm: VmId) -> MemoryRestart | None:
    """Return the restart of a VM that is in progress."""
    return next((one for one in bridge.findChildren(MemoryRestart) if one.change.vm == vm and not one.is_over), None)
