"""The rows of the band that count the steps of each running sequence, on every page."""

from typing import TYPE_CHECKING

from PySide6.QtWidgets import QFrame, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.gui.model.labels.real_steps import describe_unsent_steps, step_in_progress, step_state
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import SentenceLabel, enable_unless, hbox, link_button, show_first, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep


class SequenceRow(QFrame):
    """One sequence: its step, what that waits for, and Stop after this VM."""

    def __init__(self, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        self.setProperty("role", "status line")
        self._bridge = bridge
        self._step_id = ""
        self._icon = ToneIcon(self, pixels=16)
        self.sentences = SentenceLabel(self, role="", name="sequence step")
        self.sentences.leading_count = 2
        self.stop_button = link_button(tr("Stop after this VM"), "stop after vm", self._stop)
        keep_space(self.stop_button)
        self.setLayout(hbox(self._icon, (self.sentences, 1), self.stop_button, margins=(12, 3, 18, 3), spacing=14))

    def show_step(self, step: ExecutedStep) -> None:
        """Show the sequence whose last sent step this is."""
        self._step_id = step.sent.id
        sequence = self._bridge.sequence_of(step)
        title, text = step_in_progress(step, sequence)
        rating = Rating.WARNING if step_state(step)[1].is_trouble else Rating.IN_PROGRESS
        vm = self._name_vm(step)
        later_goals = () if step.sent.place is None else step.sent.place.later_goals
        why_not = ""
        if all(goal.vm == step.sent.goal.vm for goal in later_goals):
            why_not = tr("No other VM follows {vm}.", vm=vm)
        if step.expects_next and (sequence is None or sequence.is_cut_short):
            why_not = text = describe_unsent_steps([step], self._bridge.cluster)
            rating = Rating.WARNING
        elif sequence is not None and sequence.stops_after_vm and not why_not:
            why_not = tr("hvgui stops after {vm}.", vm=vm)
            text = f"{why_not} {text}" if rating.is_trouble or sequence.awaited else why_not
        self.sentences.show_message(f"{title}. {text}")
        set_tone(self, rating)
        self._icon.show_tone(rating, "" if rating.is_trouble else "hourglass")
        tip = tr("Finishes the steps of {vm}, and leaves the other VMs as they are.", vm=vm)
        enable_unless(self.stop_button, why_not, tip)

    def _name_vm(self, step: ExecutedStep) -> str:
        vms = self._bridge.cluster.vms.values()
        return next((vm.name for vm in vms if vm.guid.lower() == step.sent.goal.vm), tr("this VM"))

    def _stop(self) -> None:
        if self._bridge.gate is not None:
            self._bridge.gate.stop_after_vm(self._step_id)
            self._bridge.look_at_steps()


class SequenceRows(QWidget):
    """A row for each sequence that hasn't ended. Without any, it's hidden."""

    def __init__(self, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self.rows: list[SequenceRow] = []
        self._column = vbox(margins=3, spacing=3)
        self.setLayout(self._column)
        bridge.steps_changed.connect(self._refresh)
        self._refresh()

    def _refresh(self) -> None:
        steps = [step for step in self._bridge.unended_steps() if step.sent.place is not None]
        while len(self.rows) < len(steps):
            self.rows.append(SequenceRow(self._bridge, self))
            self._column.addWidget(self.rows[-1])
        for row, step in zip(self.rows, steps, strict=False):
            row.show_step(step)
        show_first(self.rows, len(steps))
        self.setVisible(bool(steps))
