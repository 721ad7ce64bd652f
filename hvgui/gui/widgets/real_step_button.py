"""The button of the four main dialogs that leads to a step on a followed cluster, and then says how that goes."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import QObject

from hvgui.exchange.following.step_records import RealStepState
from hvgui.gui.commands.real_steps import ONE_AT_A_TIME
from hvgui.gui.model.labels.real_steps import step_state, step_text
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.lab.carrying_out.allowed import objections

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import WantedStep
    from hvgui.gui.widgets.live_dialog import LiveDialog
    from hvgui.lab.carrying_out.step_list import CarriedStep
    from hvgui.requests.core.request import Request


class RealStepButton(QObject):
    """Takes the place of the main button while changes are allowed. It only asks for the confirmation."""

    def __init__(self, dialog: LiveDialog) -> None:
        super().__init__(dialog)
        self._dialog, self._bridge = dialog, dialog.bridge
        self._wanted: WantedStep | None = None
        self._step_id = ""
        self.button = dialog.buttons.add("", "carry out", self._press)
        self.button.hide()
        self._bridge.step_sent.connect(self._take_sent)
        self._bridge.steps_changed.connect(dialog.recheck)
        self._bridge.cluster_changed.connect(self._recheck_if_shown)

    @property
    def step(self) -> CarriedStep | None:
        """The last step that was sent from this dialog."""
        return next((step for step in reversed(self._bridge.steps) if step.sent.id == self._step_id), None)

    def offer(self, form_reason: str) -> None:
        """Update the buttons and the verdict. `form_reason`: why the form isn't ready."""
        dialog, step = self._dialog, self.step
        # A measurement has its own sentence, which only a step's trouble replaces.
        is_told = step is not None and (dialog.shows_form or step_state(step)[1].is_trouble)
        dialog.verdict.pin((step_text(step), step_state(step)[1].value) if step is not None and is_told else None)
        is_shown = dialog.shows_form and (self._bridge.takes_changes or step is not None)
        dialog.form_area.setEnabled(step is None or not dialog.shows_form)
        self.button.setVisible(is_shown)
        self.button.setDefault(is_shown)
        dialog.buttons.main.setDefault(not is_shown)
        if not is_shown:
            self.button.setEnabled(False)
        elif step is None:
            self._offer_step(form_reason)
        else:
            self._offer_form(step)

    def _offer_step(self, form_reason: str) -> None:
        reason, cluster = form_reason or self._why_not(), escape_mnemonic(self._bridge.name)
        self.button.setText(tr("{verb} on {cluster}...", verb=self._dialog.page.next_text, cluster=cluster))
        self.button.setEnabled(not reason)
        self.button.setToolTip(reason or tr("Shows a fresh forecast and the command before anything is sent."))
        if not form_reason.strip():
            self._dialog.buttons.hint(reason)

    def _offer_form(self, step: CarriedStep) -> None:
        buttons = self._dialog.buttons
        buttons.main.setEnabled(False)
        for of_form in (buttons.main, self._dialog.command):
            of_form.hide()
        self.button.setText(tr("&Back to the form"))
        self.button.setEnabled(not step.is_open)
        self.button.setToolTip(tr("Wait until the step has ended.") if step.is_open else "")
        buttons.hint(tr("The step goes on if you close this dialog.") if step.is_open else "")

    def _why_not(self) -> str:
        requests = self._dialog.requests()
        if not requests:
            return " "
        if len(requests) > 1:
            return (
                self._dialog.why_not_real()
                or f"{tr(ONE_AT_A_TIME)} {tr('This takes {count} steps.', count=len(requests))}"
            )
        return self._dialog.why_not_real() or next(map(str, objections(requests[0], self._bridge.cluster)), "")

    def _recheck_if_shown(self) -> None:
        if self.button.isVisible():
            self._dialog.recheck()

    def _press(self) -> None:
        if self.step is not None:
            self.forget()
        elif not self._why_not():
            self.want(self._dialog.requests()[0])

    def want(self, request: Request) -> None:
        """Ask for the confirmation of a request, and show how its step goes if it's sent."""
        self._wanted = self._bridge.want_step(request, self._dialog.text_for_confirmation())

    def forget(self) -> None:
        """Stop showing the last step."""
        step, self._step_id = self.step, ""
        self._dialog.forecast.release()
        if step is not None:
            self._dialog.leave_real_step(is_done=step.state is RealStepState.DONE)
        self._dialog.page.changed.emit()

    def _take_sent(self, wanted: WantedStep, step_id: str) -> None:
        if wanted is self._wanted:
            self._step_id = step_id
            self._dialog.forecast.hold(self._dialog.now_seconds, ignores_questions=self._dialog.shows_form)
            self._dialog.buttons.cancel.setFocus()
            self._dialog.recheck()
