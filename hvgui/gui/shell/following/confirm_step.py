"""The confirmation of a step on a followed cluster. It's the only place in the window that sends one."""

from __future__ import annotations

from concurrent.futures import Future
from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent, QSize, Qt
from PySide6.QtGui import QKeyEvent, QPalette
from PySide6.QtWidgets import QFrame, QLineEdit, QProgressBar, QWidget

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.brief import Brief, Detail, Remark, brief_of, extended, rests_on
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import StatedVerdict
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.recording.step_records import RealStepKind
from hvgui.gui.features.migration.migrate.sentences import verdict_before
from hvgui.gui.model.labels.following import age_text
from hvgui.gui.model.labels.real_steps import STEP_VERBS
from hvgui.gui.model.scheduling import DeferredCall
from hvgui.gui.shell.following.step_commands import StepCommands, own_functions_text
from hvgui.gui.style.application_style import fit_on_screen, grow_on_screen
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import Label, WrappedLabel, vbox, with_name
from hvgui.gui.widgets.dialogs import BottomRow, SecondaryWindow
from hvgui.gui.widgets.finding_list import FindingLine, FindingRow
from hvgui.gui.widgets.forms.powershell_box import CopyPowerShellButton
from hvgui.gui.widgets.worker_thread import error_sentence
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.steps.allowed import KINDS
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.real_cluster.steps.proposal import StepProposal
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.pause_and_drain import ResumeNode
from hvgui.requests.verdicts.failure_text import PEAK_NOT_MEASURED
from hvgui.requests.vms.snapshots import TakeSnapshot

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge, WantedStep

_WIDTH, _PROGRESS_PIXELS, _TYPING_MS = 720, 8, 700
_FIELDS = {
    RealStepKind.CHECKPOINT: ("&Name", "The VM's name and the current time"),
    RealStepKind.IMPORT: (
        "&Folder of the export, as the node reaches it",
        "C:\\ClusterStorage\\Volume1\\Exports\\WEB01",
    ),
}
"""The caption and the placeholder of what only the user can tell."""


class ConfirmStep(SecondaryWindow):
    """Makes a fresh forecast, shows it with the command, and sends that very proposal when it's confirmed."""

    is_final = True

    def __init__(self, parent: QWidget, bridge: Bridge, gate: ChangeGate, wanted: WantedStep) -> None:
        super().__init__(parent, "confirm step")
        self._bridge, self._gate, self._wanted = bridge, gate, wanted
        self._kind = KINDS[type(wanted.request)]
        self._is_practice = bridge.following is not None and bridge.following.is_practice
        self.proposal: StepProposal | None = None
        """What the main button sends. None: it asks for a new one."""
        self._checked_ns = 0
        self._preparing: Future[StepProposal] | None = None
        self._is_sending = False
        self._typing = DeferredCall("check a step again", self, self._check, _TYPING_MS)
        self.setWindowTitle(tr("Confirm the change"))
        self._lay_out()
        bridge.frame_arrived.connect(self._show_age)
        bridge.destroyed.connect(self.deleteLater)
        self._check()

    def _lay_out(self) -> None:
        where = "{step} on the practice cluster?" if self._is_practice else "{step} on the real cluster?"
        self.heading = WrappedLabel(
            tr(where, step=self._wanted.request.title(self._bridge.cluster)), self, role="title"
        )
        self.field = with_name(QLineEdit(self._wanted.text, self), "step field")
        caption, placeholder = _FIELDS.get(self._kind, ("", ""))
        label = Label(tr(caption), self, role="section")
        label.setBuddy(self.field)
        self.field.setPlaceholderText(tr(placeholder))
        self.field.textEdited.connect(self._wait_for_typing)
        label.setVisible(bool(caption))
        self.field.setVisible(bool(caption))
        self.answer = AnswerView(self, "step forecast", max_lines=6)
        self._progress = with_name(QProgressBar(self), "progress", tr("Progress"))
        self._progress.setTextVisible(False)
        self._facts = self._make_facts()
        self._progress.setFixedHeight(_PROGRESS_PIXELS)
        for part, stretch in ((self._progress, 0), (self._facts, 100)):
            self.answer.column.insertWidget(self.answer.column.indexOf(self.answer.details), part, stretch)
        self.answer.column.addStretch(1)
        self.buttons = BottomRow(self)
        self.buttons.setProperty("role", "bottom row")
        self.buttons.main.clicked.connect(self._press_main)
        if self._kind is RealStepKind.CANCEL_MIGRATION:
            self.buttons.cancel.setText(tr("Let it continue"))
        self.copy_button = CopyPowerShellButton(self)
        self.buttons.put_left(self.copy_button)
        top = QFrame(self)
        top.setAutoFillBackground(True)
        top.setBackgroundRole(QPalette.ColorRole.Base)
        top.setLayout(vbox(self.heading, label, self.field, (self.answer, 1), margins=(24, 18, 24, 14), spacing=10))
        self.setLayout(vbox((top, 1), self.buttons, margins=0, spacing=0))
        # As large as it will be, so that no button moves under the pointer when the forecast arrives.
        self.resize(round(_WIDTH * text_scale(self)), (38 if caption else 31) * self.fontMetrics().lineSpacing())
        fit_on_screen(self)

    def _make_facts(self) -> QWidget:
        facts = QWidget(self)
        lines = [FindingRow(facts, is_ruled=False) for _ in range(5)]
        self.change, self.checked, self.afterward, self.peak, self.way_back = lines
        words = (
            "On a real cluster, this would run under your account. Cluster cmdlets also get -Cluster."
            if self._is_practice
            else "This runs as {user} on this computer. Cluster cmdlets also get -Cluster."
        )
        self.runs_as = WrappedLabel(tr(words, user=self._gate.user), facts, role="muted")
        self.code = StepCommands(facts)
        self.own_functions = Label("", facts, role="muted")
        self.own_functions.setWordWrap(True)
        rows = vbox(*lines, margins=(0, 0, 0, 6), spacing=2)
        facts.setLayout(vbox(rows, self.runs_as, (self.code, 1), self.own_functions, margins=0, spacing=4))
        return facts

    # Before

    def _request(self) -> Request:
        request = self._wanted.request
        return TakeSnapshot(request.vm, self.field.text().strip()) if isinstance(request, TakeSnapshot) else request

    def _wait_for_typing(self) -> None:
        self._show_waiting(tr("The step is checked when you stop typing."), is_busy=False)
        self._typing.start()

    def _check(self) -> None:
        self._typing.stop()
        if self._kind is RealStepKind.IMPORT and not self.field.text().strip():
            self._show_waiting(tr("Enter the folder of the export. The node reads it from there."), is_busy=False)
            return
        self._show_waiting(tr("Reading {cluster}, and making a fresh forecast...", cluster=self._bridge.name))
        self._preparing = self._gate.prepare(self._request(), {"ExportFolder": self.field.text().strip()})
        self._bridge.follow(self._preparing, self._take_proposal)

    def _show_waiting(self, sentence: str, *, is_busy: bool = True) -> None:
        """Drop the proposal and any that is on its way, so that only what is shown can be sent."""
        self._stop_preparing()
        self.proposal = None
        self.answer.show_sentence(sentence)
        self._facts.hide()
        self._progress.setRange(0, 0 if is_busy else 1)
        self._progress.setVisible(is_busy)
        self.copy_button.show_commands(())
        self.buttons.set_main_button(self._send_text(), tr("Nothing has been sent."), is_waiting=True)

    def _stop_preparing(self) -> None:
        preparing, self._preparing = self._preparing, None
        if preparing is not None:
            preparing.cancel()

    def _send_text(self) -> str:
        cluster = escape_mnemonic(self._bridge.name)
        return tr("{verb} on {cluster}", verb=tr(STEP_VERBS[self._kind]), cluster=cluster)

    def _take_proposal(self, answer: Future[StepProposal]) -> None:
        if answer is not self._preparing or self._shows_refusal(answer):
            return
        self._preparing, self._checked_ns = None, self._bridge.present_ns
        proposal = self.proposal = answer.result()
        self._progress.hide()
        # Wrapped text takes its height from its width. Without that, it would stretch the dialog for a moment.
        self._facts.show()
        self.answer.column.activate()
        self.answer.show_brief(_brief_of(proposal, self._bridge))
        self.change.setVisible(bool(proposal.change))
        self.change.show_line(FindingLine(None, Rating.IN_PROGRESS, proposal.change))
        self._show_afterward(proposal.afterward)
        self.way_back.show_line(FindingLine(None, Rating.IN_PROGRESS, proposal.way_back))
        self._show_age()
        self.code.show_commands(proposal.step.run)
        self.own_functions.setText(own_functions_text(proposal.step.run))
        self.own_functions.setVisible(bool(self.own_functions.text()))
        self.copy_button.show_commands((proposal.request.powershell(self._bridge.cluster),))
        self.buttons.set_main_button(self._send_text(), "")

    def _show_afterward(self, verdict: StatedVerdict | None) -> None:
        """The doubt about the peak has a row of its own, so that it never stands beside a green check mark."""
        has_doubt = verdict is not None and bool(verdict.at_present_load)
        self.afterward.setVisible(verdict is not None)
        self.peak.setVisible(has_doubt)
        self.peak.show_line(_line_of(Rating.UNKNOWN, PEAK_NOT_MEASURED))
        if verdict is not None:
            words = "Afterward, at the present load: {verdict}" if has_doubt else "Afterward: {verdict}"
            sentence = verdict.at_present_load or verdict.sentence
            self.afterward.show_line(_line_of(verdict.rating, tr(words, verdict=sentence)))

    def _show_age(self) -> None:
        if self.proposal is not None:
            age = age_text(self._bridge.present_ns - self._checked_ns)
            words = tr("Checked {age} ago: {facts}", age=age, facts=self.proposal.checked)
            self.checked.show_line(FindingLine(None, Rating.GOOD, words))

    def _shows_refusal(self, answer: Future[StepProposal] | Future[str]) -> bool:
        error = (
            LabError(tr("Nothing was sent, because hvgui has disconnected."))
            if answer.cancelled()
            else answer.exception()
        )
        if error is not None:
            self._show_waiting("", is_busy=False)
            self.answer.show_sentence(str(error) if isinstance(error, LabError) else error_sentence(error), Rating.BAD)
            self.buttons.set_main_button(tr("Check again"), "")
            # Or else a second press would confirm the next forecast unseen.
            self.buttons.cancel.setFocus()
        return error is not None

    # Sending

    def _press_main(self) -> None:
        proposal, self.proposal = self.proposal, None
        self.buttons.cancel.setFocus()
        if proposal is None:
            self._check()
            return
        self._set_sending(True)
        self.buttons.set_main_button(self._send_text(), tr("Sending..."), is_waiting=True)
        self._bridge.follow(self._gate.send(proposal), self._take_sent)

    def _set_sending(self, is_sending: bool) -> None:
        self._is_sending = is_sending
        for part in (self.field, self.buttons.cancel):
            part.setEnabled(not is_sending)

    def _take_sent(self, answer: Future[str]) -> None:
        self._set_sending(False)
        if not self._shows_refusal(answer):
            self._bridge.look_at_steps()
            self._bridge.step_sent.emit(self._wanted, answer.result())
            self.accept()

    # As a dialog

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Enter only sends while the main button has the focus, and then the button takes it."""
        if event.key() not in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
            super().keyPressEvent(event)
        elif self.field.hasFocus() and self.proposal is None:
            self._check()

    def event(self, event: QEvent) -> bool:
        """Grow with the text. Wrapped labels only know their height once they have a width."""
        is_handled = super().event(event)
        is_laid_out = event.type() == QEvent.Type.LayoutRequest and self.isVisible()
        if is_laid_out and (height := self.heightForWidth(self.width())) > self.height():
            grow_on_screen(self, QSize(self.width(), height))
        return is_handled

    def reject(self) -> None:
        """Close, unless it's too late to say that nothing is sent."""
        if not self._is_sending:
            super().reject()

    def done(self, result: int) -> None:
        self._typing.stop()
        self._stop_preparing()
        super().done(result)


def _before_a_step(rating: Rating) -> Rating:
    """Elsewhere, what isn't known is gray. Right before a real change, that would look harmless."""
    return Rating.WARNING if rating is Rating.UNKNOWN else rating


def _line_of(rating: Rating, text: str) -> FindingLine:
    return FindingLine(None, _before_a_step(rating), text, drawing="help" if rating is Rating.UNKNOWN else "")


def _brief_of(proposal: StepProposal, bridge: Bridge) -> Brief:
    """Return the forecast. Its color is never better than that of the cluster afterward."""
    step, forecast, said = proposal.step, proposal.forecast, _forecast_of(proposal, bridge)
    left_out = (Remark(Rating.WARNING, proposal.left_out),) if proposal.left_out else ()
    forecast_remarks = (Remark(_before_a_step(remark.rating), remark.text) for remark in said.remarks)
    remarks = (*left_out, *forecast_remarks, *(Remark(Rating.WARNING, remark) for remark in step.remarks))
    checks = (
        *(tr("Before: {check}", check=line) for line in step.before),
        *(tr("After: {check}", check=line) for line in step.after),
    )
    about = (tr("Commands that begin with Assert or Wait are hvgui's own functions."),) if checks else ()
    details = [Detail("Show the checks", (*about, *checks))]
    if len(step.forecast.moves) > 1:
        details.append(Detail("Where the VMs go", step.forecast.moves))
    if forecast is not None:
        details.append(rests_on(forecast.consequences))
    brief = extended(Brief(said.sentence, _before_a_step(said.rating), outcome=said.outcome), remarks, details)
    afterward = proposal.afterward
    if afterward is None or _before_a_step(afterward.rating).rank <= brief.rating.rank:
        return brief
    words = tr("Afterward: {verdict}", verdict=afterward.sentence)
    return extended(brief, [Remark(_before_a_step(afterward.rating), words)])


def _forecast_of(proposal: StepProposal, bridge: Bridge) -> Brief:
    forecast, goal = proposal.forecast, proposal.goal
    name = next((vm.name for vm in bridge.cluster.vms.values() if vm.guid.lower() == goal.vm), tr("The VM"))
    if forecast is None:
        words = tr("{vm} stays on {node}, unless it switches over before Windows gets this.", vm=name, node=goal.node)
        return Brief(words, Rating.IN_PROGRESS)
    general = forecast.brief or Brief(forecast.message)
    if goal.kind is RealStepKind.MIGRATE:
        own = verdict_before(forecast, TaskKind.LIVE_MIGRATION, name, goal.target, knows_clients=False)
        return brief_of(f"{own.sentence} {own.outcome}".rstrip(), own.rating, general.reasons)
    if goal.kind is RealStepKind.SHUT_DOWN:
        words = "{vm} will be off after about {span}, and its clients will be disconnected."
        words = tr(words, vm=name, span=format_seconds(proposal.step.forecast.seconds))
        return brief_of(words, Rating.WARNING, general.reasons)
    if isinstance(proposal.request, ResumeNode) and proposal.request.failback:
        words = "{node} resumes at once. Only the cluster knows which VMs then move back, so their time isn't forecast."
        return brief_of(tr(words, node=goal.node), Rating.UNKNOWN, general.reasons)
    return general
