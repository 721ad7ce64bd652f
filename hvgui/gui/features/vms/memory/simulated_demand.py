"""A simulated memory demand to test settings with: a slider, typical patterns, and memory pressure on the node."""

from math import ceil, log2
from typing import NamedTuple

from PySide6.QtCore import QSignalBlocker, Qt, Signal
from PySide6.QtGui import QKeyEvent
from PySide6.QtWidgets import QFrame, QSlider

from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.vms.dynamic_memory import takes_part
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import MIB, NANOSECONDS, format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.vms.memory.balloon_inflation import (
    BalloonInflation,
    is_peak,
    is_squeezed,
    plan_squeeze,
    rivals_of,
)
from hvgui.gui.features.vms.memory.demand_patterns import (
    PRESETS,
    PRESETS_BY_ID,
    is_any_demand_played,
    play_demand,
    preset_of,
    restore_usual_demands,
    steady_demand,
)
from hvgui.gui.features.vms.memory.final_memory import find_lasting_target, rough_time
from hvgui.gui.features.vms.memory.outlook import BALLOON, DEMAND, MemoryOutlook
from hvgui.gui.features.vms.memory.wait_note import is_any_job_running, skip_wait
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, enable_unless, hbox, push_button, spring, vbox, with_name
from hvgui.gui.widgets.forms.fields import choice, sentence
from hvgui.gui.widgets.forms.form_page import form_of
from hvgui.gui.widgets.forms.quantity_field import MEMORY
from hvgui.gui.widgets.forms.vm_memory_field import VmMemoryField
from hvgui.requests.vms.memory_and_processors import SetLoad

_PAUSE_MS = 350
"""How long the slider must rest after a key or wheel event. Each demand is an undo step, so notches are combined."""
_NOTCHES = 96
_FASTEST_SPEED = 120.0
_ARRIVAL_NS = 2 * NANOSECONDS
"""A demand that the VM doesn't have after this long was refused or undone."""


class _SentDemand(NamedTuple):
    curve: LoadCurve
    sent_ns: int


class _Inflation(NamedTuple):
    """The last click on Inflate balloon."""

    vm: VmId
    curve: LoadCurve
    was_skipped: bool | None = None
    """None: the balloon's wait hasn't begun yet."""
    wait_seconds: float = 0.0


class SimulatedDemand(QFrame):
    """The controls that play a guest's memory demand, on a card apart from the settings.

    A demand applies at once, and starts a paused clock.
    """

    dragged = Signal()
    """Emitted when the demand under the held slider has changed, and when it is let go."""
    tried = Signal()
    """Emitted when a demand is sent to the lab."""

    def __init__(self, outlook: MemoryOutlook, context: CommandContext) -> None:
        super().__init__()
        self.setProperty("role", "card")
        self._outlook = outlook
        self._context = context
        self._bridge = outlook.bridge
        self._notch_bytes = MIB
        self._sent: _SentDemand | None = None
        """The last demand that was sent, until the VM has it."""
        self._amount_bytes: float | None = None
        """What the field shows, unless the user has typed in it."""
        self._inflation: _Inflation | None = None
        self._mistake = ""
        self._is_typed = False
        accessible_name = tr("Memory demand of the guest")
        # Screen readers speak a slider's own number, so it counts MB and not notches.
        self.slider = with_name(QSlider(Qt.Orientation.Horizontal), "demand slider", f"{accessible_name}, MB")
        self.amount = with_name(VmMemoryField(None), "demand", accessible_name)
        self.amount.shows_rounded_amounts = True
        self.amount.setFixedWidth(26 * self.fontMetrics().averageCharWidth() + 28)
        patterns = {"": tr("Unchanged")} | {preset.id: tr(preset.title) for preset in PRESETS}
        self.pattern = choice("demand pattern", tr("Patt&ern"), "", patterns)
        self.usual = push_button(tr("&Usual load"), "usual load", self._restore)
        self.squeeze = push_button("", "squeeze", self._squeeze)
        self.note = WrappedLabel(tone=Ink.MUTED, name="trial note")
        self._pause = timer("demand slider rests", self, self._on_slider_changed, _PAUSE_MS)
        self._lay_out()
        self.slider.valueChanged.connect(self._follow_slider)
        self.slider.sliderReleased.connect(self._on_slider_changed)
        self.amount.textEdited.connect(self._note_typing)
        self.amount.editingFinished.connect(self._on_typed)
        self.pattern.changed.connect(self._on_pattern_changed)
        self.refresh()

    def _lay_out(self) -> None:
        self._heading = WrappedLabel(tr("Simulate a demand"), role="strong")
        self.setLayout(
            vbox(
                self._heading,
                self.slider,
                hbox(Label(tr("Demand")), spring(), self.amount),
                self.amount.question,
                form_of((self.pattern,)),
                hbox(self.usual, self.squeeze, spring(), spacing=8),
                self.note,
                margins=10,
                spacing=8,
            )
        )

    # Showing

    def refresh(self) -> None:
        """Follow the guest's demand, unless the user is changing it, and update what is available."""
        vm = self._outlook.shown_vm
        if self._outlook.is_for_several:
            self._heading.setText(tr("Simulate a demand of {vm}", vm=vm.name))
        why_not = self._context.past_reason
        for control in (self.slider, self.amount, self.amount.question, self.pattern):
            enable_unless(control, why_not)
        is_being_changed = self.slider.isSliderDown() or self._pause.isActive() or self._is_typed
        if not is_being_changed:
            self._show_demand(vm)
        if not why_not:
            self._skip_wait_of_inflation(vm)
        squeeze = self._plan_squeeze()
        self._offer_usual_load(why_not)
        self._offer_squeeze(squeeze, why_not)
        self.note.setText(self._mistake or self._explain(vm, squeeze))
        self.note.setVisible(bool(self.note.text()))
        set_tone(self.note, Rating.BAD if self._mistake else Ink.MUTED)

    def _offer_usual_load(self, why_not: str) -> None:
        if not why_not and not is_any_demand_played(self._bridge.cluster):
            why_not = tr("All guests have their usual load.")
        enable_unless(self.usual, why_not, tr("Restores the usual memory demand of all guests."))

    def _offer_squeeze(self, squeeze: BalloonInflation, why_not: str) -> None:
        if squeeze.by_rivals:
            node = self._bridge.cluster.nodes[self._outlook.shown_vm.owner]
            name = self.fontMetrics().elidedText(node.name, Qt.TextElideMode.ElideMiddle, 80)
            self.squeeze.setText(tr("S&queeze {node}", node=escape_mnemonic(name)))
        else:
            self.squeeze.setText(tr("&Inflate balloon"))
        self.squeeze.setEnabled(not why_not and bool(squeeze.demands))
        self.squeeze.setToolTip(why_not or squeeze.explanation)

    def _show_demand(self, vm: VirtualMachine) -> None:
        sent = self._sent
        if sent is not None and (sent.curve == vm.load.memory or self._bridge.time_ns > sent.sent_ns + _ARRIVAL_NS):
            self._sent = None
        demand_bytes = self._demand_bytes(vm)
        settings = vm.memory.settings
        node = self._bridge.cluster.nodes[vm.owner]
        # The usual maximum of 1 TB would leave no room for the sizes that matter.
        likely_bytes = min(settings.most_bytes, 16 * settings.startup_bytes, node.memory_bytes)
        reach_bytes = max(1.5 * likely_bytes, demand_bytes)
        self._notch_bytes = MIB * 2 ** max(0, int(log2(reach_bytes / MIB / _NOTCHES)))
        with QSignalBlocker(self.slider):
            notch_mib = self._notch_bytes // MIB
            self.slider.setSingleStep(notch_mib)
            self.slider.setPageStep(notch_mib * (_NOTCHES // 12))
            self.slider.setRange(0, notch_mib * ceil(reach_bytes / self._notch_bytes))
            self.slider.setValue(notch_mib * round(demand_bytes / self._notch_bytes))
        self._show_amount(demand_bytes)
        if self._sent is None:
            with QSignalBlocker(self.pattern):
                self.pattern.value = preset_of(vm)

    def _show_amount(self, demand_bytes: float) -> None:
        """Round the demand as the graph's legend does, and keep a selection that the user is about to type over."""
        rounded_bytes = MEMORY.read(format_bytes(demand_bytes))
        if rounded_bytes == self._amount_bytes:
            return
        self._amount_bytes = rounded_bytes
        was_selected = self.amount.hasSelectedText()
        self.amount.show_amount(rounded_bytes)
        if was_selected:
            self.amount.selectAll()

    def _demand_bytes(self, vm: VirtualMachine) -> float:
        """Return the demand in the graph, unless the user has just chosen another."""
        startup_bytes = vm.memory.settings.startup_bytes
        if self._sent is not None:
            return self._sent.curve.level * startup_bytes
        curve = vm.load.memory
        if curve.kind is CurveKind.CONSTANT and vm.usual_demand is not None:
            return curve.level * startup_bytes
        return self._outlook.present(DEMAND, vm) or curve.usual * startup_bytes

    def _plan_squeeze(self) -> BalloonInflation:
        cluster = self._bridge.cluster
        vm = self._outlook.shown_vm
        is_played = any(rival.usual_demand is not None for rival in rivals_of(cluster, vm))
        if is_played and takes_part(cluster, vm) and is_squeezed(cluster, vm):
            # The button keeps its name, and a second click doesn't spoil the squeeze.
            text = tr("The other VMs demand their maximum until you click 'Usual load'. Memory is shared by weight.")
            return BalloonInflation(text, by_rivals=True)
        begin_seconds = self._outlook.now_seconds
        if self._bridge.pace.playing:
            # A running clock is ahead of what the window knows, and keeps running until the requests arrive.
            begin_seconds += min(self._bridge.pace.wanted_speed, _FASTEST_SPEED)
        return plan_squeeze(cluster, vm, begin_seconds, self._outlook.present(BALLOON, vm))

    def _explain(self, vm: VirtualMachine, squeeze: BalloonInflation) -> str:
        """Say what the trial does now, or what to try next."""
        cluster = self._bridge.cluster
        if self.pattern.value:
            return tr(PRESETS_BY_ID[self.pattern.value].explanation)
        inflation = self._inflation_of(vm)
        if inflation is not None and inflation.was_skipped:
            return tr("Skipped {time}, until Hyper-V reclaims the memory.", time=rough_time(inflation.wait_seconds))
        if inflation is not None and inflation.was_skipped is False and vm.surplus is not None:
            return tr("Another job was running, so the balloon's wait wasn't skipped.")
        if takes_part(cluster, vm) and is_peak(vm.load.memory):
            return tr("After a peak, the guest keeps the memory that was added. The balloon gives it back to the node.")
        return squeeze.explanation if vm.memory.settings.dynamic else ""

    def _inflation_of(self, vm: VirtualMachine) -> _Inflation | None:
        """Return the last click on Inflate balloon while the VM has its demand."""
        inflation = self._inflation
        if inflation is not None and (inflation.vm, inflation.curve) == (vm.id, vm.load.memory):
            return inflation
        return None

    def _skip_wait_of_inflation(self, vm: VirtualMachine) -> None:
        """Skip once the demand has fallen all the way, because the wait may begin anew until then."""
        inflation = self._inflation_of(vm)
        if inflation is None or inflation.was_skipped is not None or vm.surplus is None:
            return
        has_fallen = abs(vm.surplus.target_bytes - (find_lasting_target(vm) or 0.0)) <= MIB
        if has_fallen and self._bridge.pace.playing:
            self._inflation = inflation._replace(
                was_skipped=not is_any_job_running(self._bridge),
                wait_seconds=vm.surplus.due_second - self._outlook.now_seconds,
            )
            if self._inflation.was_skipped:
                skip_wait(self._bridge, vm.surplus.due_second)

    # Trying

    @property
    def _slider_bytes(self) -> int:
        """The notch that is nearest to the slider's handle."""
        return round(self.slider.value() * MIB / self._notch_bytes) * self._notch_bytes

    def _slider_demand(self) -> LoadCurve:
        return steady_demand(self._outlook.shown_vm, self._slider_bytes)

    def _follow_slider(self) -> None:
        self._show_amount(self._slider_bytes)
        if not self.slider.isSliderDown():
            self._pause.start()
            return
        self._outlook.trial = (play_demand(self._outlook.shown_vm, self._slider_demand()),)
        self.dragged.emit()

    def _on_slider_changed(self) -> None:
        self._outlook.trial = ()
        self._try(self._slider_demand())
        self.dragged.emit()

    def _note_typing(self) -> None:
        self._is_typed = True
        self._amount_bytes = None

    def _on_typed(self) -> None:
        if not self._is_typed or not self._outlook.judged_vms or self.amount.question.text:
            return
        self._mistake = self._why_typed_is_wrong()
        if self._mistake:
            self.refresh()
        else:
            self._try(steady_demand(self._outlook.shown_vm, self.amount.amount))

    def _why_typed_is_wrong(self) -> str:
        try:
            demand_bytes = self.amount.amount
        except ValueError as error:
            return sentence(error)
        limit_bytes = self._bridge.cluster.profile.limits.memory_per_vm_bytes
        if demand_bytes > limit_bytes:
            return tr("Enter a demand of at most {size}.", size=format_bytes(limit_bytes))
        return ""

    def _on_pattern_changed(self) -> None:
        vm = self._outlook.shown_vm
        preset = PRESETS_BY_ID.get(self.pattern.value)
        if preset is None:
            self._try(steady_demand(vm, self._demand_bytes(vm)))
        else:
            self._try(preset.curve(self._outlook.now_seconds))

    def _try(self, curve: LoadCurve) -> None:
        self._sent = _SentDemand(curve, self._bridge.time_ns)
        self._send((play_demand(self._outlook.shown_vm, curve),))

    def _squeeze(self) -> None:
        records = self._bridge.cluster.vms
        squeeze = self._plan_squeeze()
        demands = squeeze.demands
        self._send_by_button(tuple(play_demand(records[vm], curve) for vm, curve in demands.items()))
        shown = self._outlook.shown_vm.id
        if shown in demands and not squeeze.by_rivals:
            self._inflation = _Inflation(shown, demands[shown])

    def _restore(self) -> None:
        self._send_by_button(restore_usual_demands(self._bridge.cluster))

    def _send_by_button(self, requests: tuple[SetLoad, ...]) -> None:
        self._sent = None
        self.slider.setFocus()  # The button is about to be disabled.
        self._send(requests)

    def _send(self, requests: tuple[SetLoad, ...]) -> None:
        self._pause.stop()
        self._inflation = None
        self._mistake = ""
        self._is_typed = False
        self._context.submit(requests)
        self._bridge.session.play()
        self.tried.emit()
        self.refresh()

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Let Enter apply a typed demand instead of pressing the main button."""
        if event.key() not in (Qt.Key.Key_Return, Qt.Key.Key_Enter) or not self.amount.hasFocus():
            super().keyPressEvent(event)

    def stop_work(self) -> None:
        """Drop a demand that wasn't sent yet."""
        self._outlook.trial = ()
        self._pause.stop()
