"""Lets the user try memory settings: a slider for the guest's demand, typical patterns, and a squeeze of the node."""

from __future__ import annotations

from math import log2
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtCore import QObject, Qt, QTimer, Signal
from PySide6.QtGui import QKeyEvent
from PySide6.QtWidgets import QSlider, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.dynamic_memory import takes_part
from hvgui.cluster.ids import VmId
from hvgui.cluster.load import CurveKind, LoadCurve
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.units import MIB, format_bytes, in_seconds, parse_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.boxes import called, hbox, spring, vbox
from hvgui.gui.kit.buttons import push_button
from hvgui.gui.kit.fields import choice, sentence
from hvgui.gui.kit.form_rows import form_of
from hvgui.gui.kit.quantity_field import Measure, QuantityField
from hvgui.gui.kit.wrapped_label import Label, WrappedLabel
from hvgui.gui.look.plain_text import escape_mnemonic
from hvgui.gui.look.tone import set_role, set_tone
from hvgui.gui.look.translate import tr
from hvgui.gui.memory.presets import PRESETS
from hvgui.gui.memory.squeeze import Squeeze, is_peak, is_squeezed, plan_squeeze, rivals_of
from hvgui.gui.model.figures import figure
from hvgui.requests.guests import SetLoad

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_PAUSE_MS = 350
"""How long the slider must rest after a key or wheel event. Each demand is an undo step, so notches are combined."""
_NOTCHES = 96
_FASTEST_SPEED = 120.0
_PRESETS = {one.id: one for one in PRESETS}
_DEMAND = Measure(parse_bytes, format_bytes, "2 GB")

_Shape = tuple[CurveKind, int, int]


def _shape(curve: LoadCurve, vm: VirtualMachine) -> _Shape:
    """Identify a demand in MB, because its curve is rescaled when the startup memory changes."""
    megabytes = vm.memory.settings.startup_bytes / MIB
    return curve.kind, round(curve.level * megabytes), round(curve.swing * megabytes)


class UsualLoads(QObject):
    """Remembers what guests demanded before a trial, for as long as the lab is open."""

    def __init__(self, bridge: Bridge) -> None:
        super().__init__(bridge)
        self._before: dict[VmId, VirtualMachine] = {}
        self._tried: dict[VmId, set[_Shape]] = {}

    def is_tried(self, vm: VirtualMachine) -> bool:
        """Return whether the VM's demand comes from a trial. It doesn't after Undo or a load set elsewhere."""
        return _shape(vm.load.memory, vm) in self._tried.get(vm.id, ())

    def trying(self, vm: VirtualMachine, curve: LoadCurve) -> SetLoad:
        """Return the request for another demand, and remember the usual one."""
        if not self.is_tried(vm):
            self._before[vm.id] = vm
        usual = self._before[vm.id]
        tried = self._tried.setdefault(vm.id, set())
        tried.add(_shape(curve, vm))
        tried.discard(_shape(usual.load.memory, usual))
        return SetLoad(vm.id, replace(vm.load, memory=curve))

    def restoring(self, cluster: Cluster) -> tuple[SetLoad, ...]:
        """Return the requests that end all trials."""
        tried = (cluster.vms[vm] for vm in self._tried if vm in cluster.vms)
        return tuple(self._restored(vm) for vm in tried if self.is_tried(vm))

    def _restored(self, vm: VirtualMachine) -> SetLoad:
        before = self._before[vm.id]
        ratio = before.memory.settings.startup_bytes / vm.memory.settings.startup_bytes
        return SetLoad(vm.id, replace(vm.load, memory=before.load.memory.times(ratio)))


def usual_loads(bridge: Bridge) -> UsualLoads:
    """Return the usual loads of a lab."""
    found = bridge.findChild(UsualLoads)
    return found if isinstance(found, UsualLoads) else UsualLoads(bridge)


class DemandTrial(QWidget):
    """A demand applies at once, without the main button, and starts a paused clock."""

    dragged = Signal()
    """Emitted when the demand under the held slider has changed, and when it is let go."""

    def __init__(self, vm: VmId, context: CommandContext, bridge: Bridge) -> None:
        super().__init__()
        self._vm, self._context, self._bridge, self._usual = vm, context, bridge, usual_loads(bridge)
        self._grain = MIB
        self._sent: _Shape | None = None
        """The last demand that was sent, until the lab has measured it."""
        self._sent_ns = 0
        self._wrong, self._is_typed = "", False
        spoken = tr("Memory demand of the guest")
        self.slider = called(QSlider(Qt.Orientation.Horizontal), "demand slider", spoken)
        self.slider.setPageStep(_NOTCHES // 12)
        self.amount = called(QuantityField(_DEMAND, None), "demand", spoken)
        self.amount.setAlignment(Qt.AlignmentFlag.AlignCenter)
        self.amount.setFixedWidth(16 * self.fontMetrics().averageCharWidth() + 24)
        self._least, self._most = Label("0", role="muted"), Label(role="muted")
        patterns = {"": tr("None")} | {one.id: tr(one.title) for one in PRESETS}
        self.pattern = choice("demand pattern", tr("Patt&ern"), "", patterns)
        self.usual = push_button(tr("&Usual load"), "usual load", self._restore)
        self.squeeze = push_button("", "squeeze", self._squeeze)
        self.note = WrappedLabel(role="muted", name="trial note")
        self._pause = QTimer(self)
        self._pause.setObjectName("demand slider rests")
        self._pause.setSingleShot(True)
        self._pause.setInterval(_PAUSE_MS)
        self._lay_out()
        self._pause.timeout.connect(self._take_slider)
        self.slider.valueChanged.connect(self._slid)
        self.slider.sliderReleased.connect(self._take_slider)
        self.amount.textEdited.connect(self._note_typing)
        self.amount.editingFinished.connect(self._take_typed)
        self.pattern.changed.connect(self._take_pattern)
        self.refresh()

    def _lay_out(self) -> None:
        self._most.setAlignment(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
        self.setLayout(
            vbox(
                WrappedLabel(tr("Try it: how much does the guest need?"), role="strong"),
                self.slider,
                hbox((self._least, 1), self.amount, (self._most, 1)),
                hbox(self.usual, self.squeeze, spring(), spacing=8),
                form_of((self.pattern,)),
                self.note,
                margins=0,
                spacing=10,
            )
        )

    @property
    def _record(self) -> VirtualMachine:
        return self._bridge.cluster.vms[self._vm]

    @property
    def held(self) -> tuple[SetLoad, ...]:
        """The demand under the slider while it is held, for the forecast."""
        if not self.slider.isSliderDown():
            return ()
        vm = self._record
        return (SetLoad(vm.id, replace(vm.load, memory=self._constant(self.slider.value() * self._grain))),)

    # Showing

    def refresh(self) -> None:
        """Follow the guest's demand, unless the user is changing it, and update what is available."""
        cluster, vm = self._bridge.cluster, self._record
        why = self._context.past_reason
        for control in (self.slider, self.amount, self.pattern):
            control.setEnabled(not why)
            control.setToolTip(why)
        if not (self.slider.isSliderDown() or self._pause.isActive() or self._is_typed):
            self._show(vm)
        why_usual = why or ("" if self._usual.restoring(cluster) else tr("All guests have their usual load."))
        self.usual.setEnabled(not why_usual)
        self.usual.setToolTip(why_usual or tr("Gives all guests the demand that they had before you tried another."))
        squeeze = self._plan_squeeze()
        name = self.fontMetrics().elidedText(cluster.nodes[vm.owner].name, Qt.TextElideMode.ElideMiddle, 80)
        by_rivals = tr("S&queeze {node}", node=escape_mnemonic(name))
        self.squeeze.setText(by_rivals if squeeze.by_rivals else tr("&Inflate balloon"))
        self.squeeze.setEnabled(not why and bool(squeeze.demands))
        self.squeeze.setToolTip(why or squeeze.words)
        self.note.setText(self._wrong or self._explain(vm, squeeze))
        set_role(self.note, "" if self._wrong else "muted")
        set_tone(self.note, "bad" if self._wrong else "")

    def _show(self, vm: VirtualMachine) -> None:
        settings, demand = vm.memory.settings, self._demand_bytes(vm)
        # The usual maximum of 1 TB would leave no room for the sizes that matter.
        room = self._bridge.cluster.nodes[vm.owner].memory_bytes
        reach = max(1.5 * min(settings.most_bytes, 16 * settings.startup_bytes, room), demand)
        self._grain = MIB * 2 ** max(0, int(log2(reach / MIB / _NOTCHES)))
        notches = -(-int(reach) // self._grain)
        self.slider.blockSignals(True)
        self.slider.setRange(0, notches)
        self.slider.setValue(round(demand / self._grain))
        self.slider.blockSignals(False)
        self._most.setText(format_bytes(notches * self._grain))
        # Setting the text would drop the selection that the user is about to type over.
        if not self.amount.hasSelectedText() and self.amount.text() != format_bytes(demand):
            self.amount.show_amount(demand)
        if self._sent is None:
            curve = vm.load.memory
            shapes = {(one.kind, one.period_seconds): one.id for one in PRESETS} if self._usual.is_tried(vm) else {}
            self.pattern.blockSignals(True)
            self.pattern.value = shapes.get((curve.kind, curve.period_seconds), "")
            self.pattern.blockSignals(False)

    def _demand_bytes(self, vm: VirtualMachine) -> float:
        """Return the demand that was last sent until the lab has it. Then return the level of a constant demand, and
        the measured one of a pattern."""
        curve, sample = vm.load.memory, self._bridge.latest
        if self._sent is not None and (self._sent == _shape(curve, vm) or self._bridge.time_ns > self._sent_ns + 2e9):
            self._sent = None
        if self._sent is not None:
            return self._sent[1] * MIB
        is_steady = curve.kind is CurveKind.CONSTANT or sample is None or not vm.assigned_bytes
        measured = -1.0 if is_steady or sample is None else figure(sample.vm_memory_demand_bytes, vm.id)
        return measured if measured > 0 else curve.usual * vm.memory.settings.startup_bytes

    def _plan_squeeze(self) -> Squeeze:
        cluster, vm = self._bridge.cluster, self._record
        is_tried = any(self._usual.is_tried(one) for one in rivals_of(cluster, vm))
        if is_tried and takes_part(cluster, vm) and is_squeezed(cluster, vm):
            # The button keeps its name, and a second click doesn't spoil the squeeze.
            words = tr("The other VMs demand their maximum until 'Usual load'. Weight decides what each gets.")
            return Squeeze(words, by_rivals=True)
        # A running clock is ahead of what the window knows, and keeps running until the requests arrive.
        pace = self._bridge.pace
        delay_seconds = min(pace.wanted_speed, _FASTEST_SPEED) if pace.playing else 0.0
        return plan_squeeze(cluster, vm, in_seconds(self._bridge.time_ns) + delay_seconds)

    def _explain(self, vm: VirtualMachine, squeeze: Squeeze) -> str:
        """Say what the trial does now, or what to try next."""
        cluster = self._bridge.cluster
        if self.pattern.value:
            return tr(_PRESETS[self.pattern.value].explanation)
        if takes_part(cluster, vm) and is_peak(vm.load.memory):
            return tr("After a peak, the guest keeps the memory that was added. The balloon gives it back to the node.")
        return squeeze.words

    # Trying

    def _constant(self, demand_bytes: float) -> LoadCurve:
        return LoadCurve(CurveKind.CONSTANT, demand_bytes / self._record.memory.settings.startup_bytes)

    def _slid(self, notch: int) -> None:
        self.amount.show_amount(notch * self._grain)
        if self.slider.isSliderDown():
            self.dragged.emit()
        else:
            self._pause.start()

    def _take_slider(self) -> None:
        self._pause.stop()
        self._try(self._constant(self.slider.value() * self._grain))
        self.dragged.emit()

    def _note_typing(self) -> None:
        self._is_typed = True

    def _take_typed(self) -> None:
        if not self._is_typed:
            return
        limit = self._bridge.cluster.profile.limits.memory_per_vm_bytes
        try:
            demand = self.amount.amount
            self._wrong = tr("Enter a demand of at most {size}.", size=format_bytes(limit)) if demand > limit else ""
        except ValueError as error:
            self._wrong = sentence(error)
        if self._wrong:
            self.refresh()
            return
        self._try(self._constant(demand))

    def _take_pattern(self) -> None:
        preset = _PRESETS.get(self.pattern.value)
        now_seconds = in_seconds(self._bridge.time_ns)
        self._try(self._constant(self._demand_bytes(self._record)) if preset is None else preset.curve(now_seconds))

    def _try(self, curve: LoadCurve) -> None:
        self._sent, self._sent_ns = _shape(curve, self._record), self._bridge.time_ns
        self._send((self._usual.trying(self._record, curve),))

    def _squeeze(self) -> None:
        vms, demands = self._bridge.cluster.vms, self._plan_squeeze().demands
        self._pause.stop()
        self._sent = None
        self.slider.setFocus()
        self._send(tuple(self._usual.trying(vms[one], curve) for one, curve in demands.items()))

    def _restore(self) -> None:
        self._pause.stop()
        self._sent = None
        self.slider.setFocus()
        self._send(self._usual.restoring(self._bridge.cluster))

    def _send(self, requests: tuple[SetLoad, ...]) -> None:
        self._wrong, self._is_typed = "", False
        self._context.submit(requests)
        self._bridge.session.play()
        self.refresh()

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Let Enter apply a typed demand instead of pressing the main button."""
        if event.key() not in (Qt.Key.Key_Return, Qt.Key.Key_Enter) or not self.amount.hasFocus():
            super().keyPressEvent(event)

    def rest(self) -> None:
        """Drop a demand that wasn't sent yet."""
        self._pause.stop()
