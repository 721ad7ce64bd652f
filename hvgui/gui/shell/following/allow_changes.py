"""Allows changes to a followed cluster, and says what goes on when the window leaves it."""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.brief import Brief, Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.results.watched_night_text import standing_sentence
from hvgui.gui.model.labels.following import paused_nodes_text, running_night
from hvgui.gui.model.labels.real_steps import describe_unsent_steps
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import WrappedLabel
from hvgui.gui.widgets.forms.fields import check_box, text
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge

_ABOUT = (
    "You can then live migrate VMs, drain and resume nodes, change the state and the settings of VMs, take "
    "checkpoints, move their files, and create or copy VMs. You confirm each step, and it's recorded with your "
    "account.\n\n"
    "Without the check box, hvgui never deletes data or turns a VM off. It never stops a node. Changes stay allowed "
    "until you disconnect."
)
_ABOUT_LOSING = (
    "Delete or apply a checkpoint, revert, turn off, reset, force a shutdown, remove an adapter or a disk, "
    "delete a VM, and start a VM whose disk is a base image."
)


class AllowChanges(QuestionDialog):
    """Asks for the cluster's name, so that nobody allows changes to the wrong one. The user's own host needs none."""

    def __init__(self, parent: QWidget | None, bridge: Bridge, gate: ChangeGate, *, is_for_loss: bool = False) -> None:
        """`is_for_loss`: a step that loses something waits for the answer, so the check box is required."""
        self._is_for_loss = is_for_loss
        self._bridge = bridge
        self._gate = gate
        self.name = text("cluster name", tr("&Name of the cluster"), "")
        sentence = tr("Allow changes to {cluster}?", cluster=bridge.name)
        verb = tr("Allow changes")
        if bridge.is_own_host:
            sentence = tr("Allow changes to this computer, {host}?", host=bridge.name)
            self.name.value = bridge.name
        if is_for_loss and gate.is_allowed:
            sentence = tr("Also allow steps that lose something on {cluster}?", cluster=bridge.name)
        self.may_lose = check_box("may lose", tr("Also allow steps that &lose something"), False, tip=tr(_ABOUT_LOSING))
        field, *more_fields = (self.may_lose,) if bridge.is_own_host else (self.name, self.may_lose)
        super().__init__(
            parent, sentence, name="allow changes", verb=verb, note=tr(_ABOUT), field=field, more_fields=more_fields
        )
        about_losing = WrappedLabel(tr(_ABOUT_LOSING), self, tone=Ink.MUTED, name="about losing")
        self.column.insertWidget(self.column.indexOf(self.answer), about_losing)
        if bridge.following is not None and bridge.following.is_practice:
            remark = "The practice cluster is a simulation, so nothing real is changed."
            self.answer.show_sentence(tr(remark), Rating.IN_PROGRESS)
        else:
            remark = "This is a preview that hasn't run on real servers. Try it with a test VM first."
            self.answer.show_sentence(tr(remark), Rating.WARNING)
        self.name.changed.connect(self._update_button)
        self.may_lose.changed.connect(self._update_button)
        bridge.frame_arrived.connect(self._update_button)
        bridge.destroyed.connect(self.reject)
        self._update_button()

    def _why_not(self) -> str:
        if self._bridge.is_cut_off:
            return tr("Wait until {cluster} answers again.", cluster=self._bridge.name)
        if self.name.value.casefold() != self._bridge.name.casefold():
            return tr("Type {cluster} to allow changes.", cluster=self._bridge.name)
        if self._is_for_loss and not self.may_lose.value:
            return tr("Select the check box to allow this step.")
        return ""

    def _update_button(self) -> None:
        self.buttons.set_main_button(tr("Allow changes"), self._why_not())

    def accept(self) -> None:
        """Close only if the gate agrees."""
        is_allowed = self._gate.allow(self.name.value, may_lose=self.may_lose.value)
        self._bridge.look_at_steps()
        if is_allowed:
            super().accept()


def allow_or_forbid(context: CommandContext) -> None:
    """Ask before changes are allowed. Making the cluster read only again needs no question."""
    bridge = context.bridge
    if bridge is None or bridge.gate is None:
        return
    if bridge.takes_changes:
        bridge.gate.forbid()
        bridge.look_at_steps()
    else:
        AllowChanges(context.parent, bridge, bridge.gate).open()


def ask_before_leaving(
    window: QWidget, bridge: Bridge, steps: Sequence[ExecutedStep], leave: Callable[[], object]
) -> None:
    """Name a patch night in progress and the steps that haven't ended, and call `leave` if the user still wants to."""
    night = running_night(bridge.following)
    if bridge.following is not None and bridge.following.is_practice:
        note = tr("The simulation ends when you leave. On a real cluster, the steps would go on.")
    elif night is not None:
        note = tr(
            "Leaving cancels nothing, and nobody is notified meanwhile. hvgui finds where the night stands when you "
            "connect again."
        )
    else:
        note = tr(
            "Leaving cancels nothing. What was sent goes on as long as you stay signed in to this computer, and "
            "hvgui finds out how it has ended when you connect again."
        )
    sentence = tr("Leave {cluster}?", cluster=bridge.name)
    title = tr("Steps in progress" if night is None else "Patch night in progress")
    question = QuestionDialog(
        window, sentence, name="leaving steps", verb=tr("Leave"), title=title, note=note, on_accept=leave
    )
    templates = ("This step on {cluster} hasn't ended:", "These {count} steps on {cluster} haven't ended:")
    headline = counted(len(steps), *templates, cluster=bridge.name)
    remarks = tuple(Remark.note(step.sent.title) for step in steps)
    if night is not None:
        headline = f"{standing_sentence(night)} {paused_nodes_text(night)}".rstrip()
        remarks = tuple(Remark.note(tr("This step hasn't ended: {title}.", title=step.sent.title)) for step in steps)
    if unsent := describe_unsent_steps(steps, bridge.cluster):
        remarks += (Remark(Rating.WARNING, unsent, "not-sent", THE_CLUSTER),)
    question.answer.show_brief(Brief(headline, Rating.WARNING, remarks))
    question.buttons.cancel.setText(tr("Stay"))
    question.prefer_cancel()
    question.open()
