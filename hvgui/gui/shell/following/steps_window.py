"""The list of who has carried out what on a followed cluster, and when."""

from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from PySide6.QtWidgets import QTreeWidgetItem

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.files.csv_files import write_csv
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import any_file
from hvgui.gui.commands.step_failures import StepOffer, list_step_failures
from hvgui.gui.model.labels.real_steps import step_brief, step_state
from hvgui.gui.style.icons import TONE_ICONS, icon
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    Label,
    WrappedLabel,
    enable_unless,
)
from hvgui.gui.widgets.copy_powershell import CopyPowerShellButton
from hvgui.gui.widgets.file_dialogs import ask_new_file, save_at
from hvgui.gui.widgets.form_dialog import WIDE_SIZE, AnswerPage, FormDialog
from hvgui.gui.widgets.forms.lists import listing
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep, step_rows, steps_of_recording

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext

_MAX_LISTED = 500


class StepsWindow(FormDialog):
    """The list of steps, the newest first. The answer above it says how the selected one has ended."""

    def __init__(self, context: CommandContext) -> None:
        bridge = context.bridge
        if bridge is None or not isinstance(bridge.session, FollowedSession):
            raise TypeError("a lab has no such steps")
        self._context = context
        self._bridge = bridge
        self._clock = bridge.session.present.window_clock
        self._recorded = () if bridge.gate is not None else steps_of_recording(bridge.session.past.steps())
        self._listed: list[ExecutedStep] = []
        titles = (tr("State"), tr("Sent"), tr("User"), tr("Step"))
        self.list = listing("steps", tr("Steps carried out"), titles)
        self.commands = WrappedLabel(name="sent commands")  # It can't be selected, because it lacks the guards.
        rows = (Label(tr("What was sent"), role="section"), self.commands)
        page = AnswerPage(tr("Steps carried out"), "steps carried out", rows, self.list)
        page.opening_size = WIDE_SIZE
        page.fits_contents = True
        self.powershell = CopyPowerShellButton()
        page.own_buttons.append(self.powershell)
        super().__init__(page, context.parent)
        self.setObjectName("steps carried out")
        self.list.setFocus()
        self.export_button = self.buttons.add(tr("&Export..."), "export steps", self._ask_for_file, left=True)
        self.stop_button = self.buttons.add(tr("&Stop waiting"), "stop waiting", self._stop_waiting, left=True)
        self.stop_button.setVisible(bridge.gate is not None)
        self.start_button = self.buttons.add(tr("S&tart the VM..."), "start left vm", self._start_vm, left=True)
        self.list.currentItemChanged.connect(self._show_selected)
        bridge.steps_changed.connect(self._fill)
        bridge.destroyed.connect(self.reject)
        self._fill()

    @property
    def steps(self) -> tuple[ExecutedStep, ...]:
        """All of the recording, the oldest first."""
        return self._recorded or self._bridge.steps

    def _selected(self) -> ExecutedStep | None:
        row = self.list.currentIndex().row()
        return self._listed[row] if 0 <= row < len(self._listed) else None

    def _fill(self) -> None:
        selected = self._selected()
        self.list.clear()
        self._listed = list(reversed(self.steps[-_MAX_LISTED:]))
        for step in self._listed:
            state, rating = step_state(step)
            sent = f"{self._clock.moment(step.sent.time_ms):%Y-%m-%d %H:%M:%S}"
            item = QTreeWidgetItem(self.list, [state, sent, step.sent.user, step.sent.title])
            drawing = "hourglass" if rating is Rating.IN_PROGRESS else TONE_ICONS[rating]
            item.setIcon(0, icon(drawing, rating))
            if step is self._listed[0] or (selected is not None and step.sent.id == selected.sent.id):
                self.list.setCurrentItem(item)
        no_steps = "" if self._listed else tr("There are no steps yet.")
        enable_unless(self.export_button, no_steps, tr("Saves all steps as a table."))
        hint = ""
        if len(self.steps) > _MAX_LISTED:
            hint = tr("The newest {count} are listed. The export has all.", count=_MAX_LISTED)
        self.buttons.hint(hint)
        self._show_selected()

    def _show_selected(self) -> None:
        step = self._selected()
        if step is None:
            sentence = tr("No step on {cluster} is recorded.", cluster=self._bridge.name)
            self.answer.show_sentence(sentence, Rating.IN_PROGRESS)
            self.commands.setText(tr("Nothing."))
            self.powershell.show_commands(())
        else:
            self.answer.show_brief(step_brief(step))
            self.commands.setText(step.sent.commands)
            self.powershell.show_commands(step.sent.pasted or step.sent.commands)
        reason = "" if step is not None and step.is_open else tr("Select a step that hasn't been settled.")
        tip = tr("Records the step as unknown, so that its VM or node takes other steps again. It cancels nothing.")
        enable_unless(self.stop_button, reason, tip)
        offer = self._offer()
        self.start_button.setVisible(offer is not None)
        if offer is not None:
            self.start_button.setText(tr("{verb} &the VM...", verb=offer.verb))

    def _offer(self) -> StepOffer | None:
        failures = list_step_failures(self._bridge)
        return next((failure.offer for failure in failures if failure.step is self._selected()), None)

    def _start_vm(self) -> None:
        if (offer := self._offer()) is not None:
            offer.ask(self._bridge)

    def _stop_waiting(self) -> None:
        step = self._selected()
        if step is not None and self._bridge.gate is not None:
            self._bridge.gate.stop_waiting(step.sent.id)

    def _ask_for_file(self) -> None:
        ask_new_file(self, tr("Export the steps"), (tr("Table (*.csv)"),), self.export, proposed="steps.csv")

    def export(self, path: Path | str) -> None:
        """Write all steps to a CSV file."""
        is_practice = self._bridge.following is not None and self._bridge.following.is_practice
        cluster = f"{self._bridge.name} (simulated)" if is_practice else self._bridge.name
        rows = list(step_rows(cluster, self.steps, self._clock))
        write = partial(write_csv, rows=rows, privacy=Privacy.PRIVATE, replaceable=any_file)
        save_at(path, write, self._context.window.show_message)
