"""The confirmation of a step on a followed cluster. It's the only place in the window that sends one."""

from concurrent.futures import Future
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QSize, Qt
from PySide6.QtGui import QKeyEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.results.verdict import StatedVerdict, VerdictValue
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import NANOSECONDS, format_seconds
from hvgui.exchange.recording.step_records import REVERTING_KINDS
from hvgui.gui.model.labels.following import age_text
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.shell.following.allow_changes import AllowChanges
from hvgui.gui.shell.following.obstacle_boxes import ObstacleBoxes
from hvgui.gui.shell.following.step_answer import (
    describe_proposal,
    describe_rehearsal,
    describe_rehearsed_step,
    verdict_afterward,
)
from hvgui.gui.shell.following.step_commands import StepCommands, own_functions_text
from hvgui.gui.style.application_style import grow_on_screen
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.screen_fit import shrink_to_screen
from hvgui.gui.style.settings import remember, remembered_flag
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import WrappedLabel, hbox, link_button, progress_bar, push_button, spring, vbox
from hvgui.gui.widgets.copy_powershell import CopyPowerShellButton
from hvgui.gui.widgets.difference_table import DifferenceTable
from hvgui.gui.widgets.forms.fields import Field, quantity, text
from hvgui.gui.widgets.forms.quantity_field import DURATION
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.gui.widgets.remark_list import RemarkLine, RemarkRow
from hvgui.gui.widgets.worker_thread import error_sentence
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.steps.confirmation.accepted_obstacles import UnacceptedObstaclesError
from hvgui.real_cluster.steps.confirmation.allowed import is_sequence, restarted_vms, split_into_steps
from hvgui.real_cluster.steps.confirmation.cautions import VERDICT_AFTERWARD, before_a_step
from hvgui.real_cluster.steps.confirmation.permission import is_expected_to_lose
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.real_cluster.steps.kinds.catalogue import has_row, kind_for
from hvgui.real_cluster.steps.kinds.kind import StepQuestion
from hvgui.real_cluster.steps.readings.boot_watch import GuestTime
from hvgui.real_cluster.steps.self_test.past_results import have_passed, withhold_failed_steps
from hvgui.requests.core.request import vm_name
from hvgui.requests.vms.lifecycle import ResumeVm, ShutDownVm, StartVm

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge, WantedStep

_WIDTH = 720
_PROGRESS_PIXELS = 8
_PROGRESS_MS = 200
_TYPING_MS = 700
_MAX_GUEST_SECONDS = 4 * 3600
_PATIENCE_NS = 10 * NANOSECONDS
_WIDTH_WITH_TABLE = 860
_SHOWS_COMMANDS = "confirmation/shows commands"
_ABOUT_SEQUENCE = (
    "There is no Undo. Each step is checked again once the one before is done. If one fails, or you select Make read "
    "only or Disconnect, the others aren't sent."
)


class ConfirmStep(QuestionDialog):
    """Makes a fresh forecast, shows what it changes, and sends that very proposal when it's confirmed.

    While the cluster is read only, it shows the same, and its main button only leads to allowing changes.
    """

    is_final = True

    def __init__(self, parent: QWidget, bridge: Bridge, gate: ChangeGate, wanted: WantedStep) -> None:
        self._bridge = bridge
        self._gate = gate
        self._wanted = wanted
        self._requests = split_into_steps((wanted.request, *wanted.companions), bridge.cluster)
        present_vms = (kind_for(request).vm_of(request, bridge.cluster) for request in self._requests)
        self._seen_vms = {vm.id: vm for vm in (*present_vms, *wanted.seen_vms) if vm is not None}
        self._kind = kind_for(self._requests[0])
        self._loses_something = self._is_expected_to_lose()
        self._has_table = has_row(self._requests[0])
        self._question = self._kind.question or StepQuestion("", "")
        self._is_preview = not self._is_allowed()
        self._is_practice = bridge.following is not None and bridge.following.is_practice
        self.line = text("step field", tr(self._question.caption), wanted.text, example=tr(self._question.placeholder))
        self._is_restart = bool(restarted_vms(self._requests))
        self.guest_time = _make_guest_time_field(bridge.cluster)
        where = "{step} on the practice cluster?" if self._is_practice else "{step} on the real cluster?"
        super().__init__(
            parent,
            tr(where, step=self._title()),
            name="confirm step",
            verb=self._send_text(),
            field=self._choose_field(),
            answer=AnswerView(None, "step forecast", max_lines=6),
        )
        self.proposal: StepProposal | None = None
        """What the main button sends. None: it asks for a new one."""
        self._asked_ns = 0
        self._checked_ns = 0
        self._preparing: Future[StepProposal] | None = None
        self._sending: Future[str] | None = None
        self._step_ids: tuple[str, ...] = ()
        self._typing = DeferredCall("check a step again", self, self._check, _TYPING_MS)
        self._progress_timer = timer("show progress of a rehearsal", self, self._show_rehearsal, _PROGRESS_MS)
        self._add_parts()
        bridge.frame_arrived.connect(self._show_age)
        bridge.frame_arrived.connect(self._show_wait)
        bridge.steps_changed.connect(self._check_once_allowed)
        bridge.destroyed.connect(self.deleteLater)
        self._check()

    def _choose_field(self) -> Field[Any] | None:
        if self._is_restart:
            return self.guest_time
        return self.line if self._question.caption else None

    def _add_parts(self) -> None:
        for field in (self.line, self.guest_time):
            field.changed.connect(self._wait_for_typing)
            if field is not self.field:
                field.setParent(self)
                field.hide()
        if self.field is not self.line:
            self.prefer_cancel()
        self._progress = progress_bar(self)
        self._facts = self._make_facts()
        self._progress.setFixedHeight(_PROGRESS_PIXELS)
        self._offer = self._make_offer()
        self.obstacles = ObstacleBoxes(self)
        self.obstacles.changed.connect(self._wait_for_ticks)
        for part, stretch in ((self.obstacles, 0), (self._progress, 0), (self._offer, 0), (self._facts, 100)):
            self.answer.column.insertWidget(self.answer.column.indexOf(self.answer.details), part, stretch)
        self._add_commands_link()
        self.answer.column.addStretch(1)
        self.column.setStretchFactor(self.answer, 1)
        self.column.setAlignment(Qt.AlignmentFlag(0))
        self.buttons.cancel.setText(tr(self._kind.decline_text))
        self.copy_button = CopyPowerShellButton(self)
        self.buttons.put_left(self.copy_button)
        # As large as it will be, so that no button moves under the pointer when the forecast arrives.
        width = _WIDTH_WITH_TABLE if self._has_table else _WIDTH
        self.resize(round(width * text_scale(self)), self._usual_height())
        shrink_to_screen(self)

    def _usual_height(self) -> int:
        return self._count_lines() * self.fontMetrics().lineSpacing()

    def _count_lines(self) -> int:
        """Return the dialog's height, in lines of text."""
        if self._is_restart or (self._has_table and not self._commands.isHidden()):
            return 42
        if self._has_table and len(self._requests) == 1 and self._kind.recorded_as not in REVERTING_KINDS:
            return 35 if self.field else 32  # It only has a few rows.
        if not self._has_table and self._commands.isHidden():
            return 30 if self.field or len(self._requests) > 1 else 27
        has_more_lines = self.field or len(self._requests) > 1 or self._kind.settings_topics or self._loses_something
        return 38 if has_more_lines else 34

    def _add_commands_link(self) -> None:
        self.commands_link = link_button("", "show powershell", self._toggle_commands)
        self.answer.details.row.insertWidget(1, self.commands_link)
        self._set_commands_visible(remembered_flag(_SHOWS_COMMANDS))

    def _toggle_commands(self) -> None:
        is_visible = self._commands.isHidden()
        remember(_SHOWS_COMMANDS, is_visible)
        self._set_commands_visible(is_visible)
        if not is_visible:
            self._give_back_room()

    def _give_back_room(self) -> None:
        """The few lines that are left would spread over the room of the commands."""
        # Each layout still has its former minimum, and only learns of the change from the one inside it.
        part: QWidget | None = self._facts
        while part is not None and part.window() is self:
            if (layout := part.layout()) is not None:
                layout.activate()
            part = part.parentWidget()
        needed_height = max(self._usual_height(), self.heightForWidth(self.width()))
        self.resize(self.width(), min(self.height(), needed_height))

    def _set_commands_visible(self, is_visible: bool) -> None:
        self._commands.setVisible(is_visible)
        self.commands_link.setText(tr("Hide PowerShell" if is_visible else "Show PowerShell"))

    def _set_facts_visible(self, is_visible: bool) -> None:
        self._facts.setVisible(is_visible)
        self.commands_link.setVisible(is_visible)

    def _make_offer(self) -> QWidget:
        # It isn't the main button, whose second click could confirm the forecast unseen.
        offer = QWidget(self)
        self.go_on_button = push_button(tr("&Go on without waiting"), "go on", self._go_on, offer)
        self.go_on_button.setToolTip(tr("Shows the forecast now, and says what is missing. Nothing is sent yet."))
        self.go_on_button.setAutoDefault(False)
        offer.setLayout(hbox(self.go_on_button, spring(), margins=(0, 6, 0, 0)))
        return offer

    def _make_facts(self) -> QWidget:
        facts = QWidget(self)
        self.table = DifferenceTable(facts)
        self.table.setVisible(self._has_table)
        lines = [RemarkRow(facts, is_ruled=False) for _ in range(4)]
        self.change, self.checked, self.afterward, self.way_back = lines
        template = "This runs as {user} on this computer. Cluster cmdlets also get -Cluster."
        if self._is_practice:
            template = "On a real cluster, this would run under your account. Cluster cmdlets also get -Cluster."
        self._account_text = tr(template, user=self._gate.user)
        self.runs_as = WrappedLabel(self._account_text, facts, tone=Ink.MUTED)
        self.code = StepCommands(facts)
        self.own_functions = WrappedLabel("", facts, tone=Ink.MUTED)
        rows = vbox(*lines, margins=(0, 6 if self._has_table else 0, 0, 6), spacing=2)
        self._commands = QWidget(facts)
        self._commands.setLayout(vbox((self.code, 1), self.own_functions, margins=0, spacing=4))
        facts.setLayout(vbox((self.table, 2), rows, self.runs_as, (self._commands, 1), margins=0, spacing=4))
        return facts

    # Before

    def _is_expected_to_lose(self) -> bool:
        return any(is_expected_to_lose(request, self._bridge.cluster) for request in self._requests)

    def _is_allowed(self) -> bool:
        return self._gate.may_lose if self._loses_something else self._gate.is_allowed

    def _verb_for_each_vm(self) -> str:
        """Return what a sequence does to each of its VMs, if one verb says that."""
        if not is_sequence(self._requests):
            return ""
        if restarted_vms(self._requests):
            has_change = any(not isinstance(request, ShutDownVm | StartVm) for request in self._requests)
            return tr("Shut down and change" if has_change else "Restart")
        request_types = {type(request) for request in self._requests}
        if request_types in ({StartVm}, {ShutDownVm}, {ResumeVm}):
            return tr(self._kind.verb)
        return ""

    def _title(self) -> str:
        first = self._requests[0]
        if verb := self._verb_for_each_vm():
            named_vms = [request.named_vm for request in self._requests if request.named_vm is not None]
            vms = set(restarted_vms(self._requests) or named_vms)
            if len(vms) > 1:
                return tr("{verb} {count} VMs", verb=verb, count=len(vms))
            return tr("{verb} {vm}", verb=verb, vm=vm_name(self._bridge.cluster, vms.pop()))
        if is_sequence(self._requests) and not self._kind.title_of_several:
            vm, *others = {request.named_vm for request in self._requests}
            if vm is not None and not others:
                name = vm_name(self._bridge.cluster, vm)
                return tr("Carry out {count} steps for {vm}", count=len(self._requests), vm=name)
            return tr("Carry out {count} steps", count=len(self._requests))
        if len(self._requests) > 1:
            return tr(self._kind.title_of_several, count=len(self._requests))
        return self._kind.title(first, self._bridge.cluster)

    def _verb(self) -> str:
        if verb := self._verb_for_each_vm():
            return verb
        is_mixed = is_sequence(self._requests) and not self._kind.title_of_several
        return tr("Carry out") if is_mixed else tr(self._kind.verb)

    def _check_once_allowed(self) -> None:
        if self._is_preview and self._is_allowed() and self.isVisible():
            self._check()

    def _wait_for_typing(self) -> None:
        self._show_waiting(tr("The step is checked when you stop typing."), is_busy=False)
        self._typing.start()

    def _wait_for_ticks(self) -> None:
        self._show_waiting(tr("The step is checked again in a moment."), is_busy=False)
        self._typing.start()

    def _check(self) -> None:
        self._typing.stop()
        self._loses_something = self._is_expected_to_lose()  # A new reading may have shown more.
        self._is_preview = not self._is_allowed()
        self.setWindowTitle(tr("Forecast of the change" if self._is_preview else "Confirm the change"))
        entered = self.line.value
        if self._question.if_empty and not entered:
            self._show_waiting(tr(self._question.if_empty), is_busy=False)
            return
        if why_not := self._why_no_guest_time():
            self._show_waiting("", is_busy=False)
            self.answer.show_sentence(why_not, Rating.BAD)
            return
        self._show_waiting(tr("Reading {cluster}, and making a fresh forecast...", cluster=self._bridge.name))
        requests = self._requests
        if self._question.caption:
            requests = tuple(kind_for(request).with_answer(request, entered) for request in requests)
        if self._bridge.following is not None:
            withhold_failed_steps(self._gate, self._bridge.following)  # Another window may have run the test.
        propose = self._gate.preview if self._is_preview else self._gate.prepare
        self._asked_ns = self._bridge.present_ns
        self._preparing = propose(
            requests,
            {"ExportFolder": entered},
            self._wanted.selected_vms,
            self._seen_vms,
            guest_time=GuestTime(self.guest_time.value),
            accepted_keys=self.obstacles.accepted_keys,
        )
        self._bridge.follow(self._preparing, self._on_proposal)
        self._progress_timer.start()

    def _why_no_guest_time(self) -> str:
        why_not = self.guest_time.why_unread()
        if not why_not and not 0 <= self.guest_time.value <= _MAX_GUEST_SECONDS:
            why_not = tr("Enter up to 4 hours for the time that a guest needs.")
        self.guest_time.mark(is_wrong=bool(why_not))
        return why_not

    def _show_wait(self) -> None:
        """Say what the forecast waits for, and offer to go on if that takes long."""
        awaited = "" if self._preparing is None else self._gate.describe_wait(self._preparing)
        if not awaited:
            return
        if awaited != self.answer.brief.sentence:
            self.answer.show_sentence(awaited)
        self._offer.setVisible(self._bridge.present_ns - self._asked_ns >= _PATIENCE_NS)

    def _show_rehearsal(self) -> None:
        """Say how far a sequence has been tried. Sending tries it again if the cluster has changed."""
        awaited = self._sending or self._preparing
        if awaited is None or awaited.done():
            return
        self._progress_timer.start()
        rehearsal = self._gate.rehearsal_of(awaited)
        if rehearsal is None:
            return
        if awaited is self._sending:
            self.buttons.set_main_button(self._send_text(), describe_rehearsed_step(rehearsal), is_waiting=True)
            return
        self._withdraw_offer()
        self._progress.setRange(0, rehearsal.step_count)
        self._progress.setValue(rehearsal.done_count)
        if (brief := describe_rehearsal(rehearsal)) != self.answer.brief:
            self.answer.show_brief(brief)

    def _withdraw_offer(self) -> None:
        if self.go_on_button.hasFocus():
            self.buttons.cancel.setFocus()
        self._offer.hide()

    def _go_on(self) -> None:
        self.buttons.cancel.setFocus()
        self._offer.hide()
        if self._preparing is not None:
            self._gate.go_on(self._preparing)

    def _show_waiting(self, sentence: str, *, is_busy: bool = True) -> None:
        """Drop the proposal and any that is on its way, so that only what is shown can be sent."""
        self._stop_preparing()
        self.proposal = None
        self.answer.show_sentence(sentence)
        self._set_facts_visible(False)
        self._progress.setRange(0, 0 if is_busy else 1)
        self._progress.setVisible(is_busy)
        self._offer.hide()
        self.copy_button.show_commands(())
        self.buttons.set_main_button(self._send_text(), tr("Nothing has been sent."), is_waiting=True)

    def _stop_preparing(self) -> None:
        preparing = self._preparing
        self._preparing = None
        if preparing is not None:
            preparing.cancel()

    def _send_text(self) -> str:
        if self._is_preview:
            return tr("Allow changes...")
        cluster = escape_mnemonic(self._bridge.name)
        return tr("{verb} on {cluster}", verb=self._verb(), cluster=cluster)

    def _on_proposal(self, answer: Future[StepProposal]) -> None:
        if answer is not self._preparing or self._show_if_refused(answer):
            return
        self._preparing = None
        self._checked_ns = self._bridge.present_ns
        proposal = self.proposal = answer.result()
        self.obstacles.show_obstacles(proposal.accepted)
        self._progress.hide()
        self._withdraw_offer()
        # The dialog never shrinks, so it mustn't make room for rows that this step doesn't have.
        for row in (self.change, self.afterward):
            row.hide()
        # Wrapped text takes its height from its width. Without that, it would stretch the dialog for a moment.
        self._set_facts_visible(True)
        self.answer.column.activate()
        self.answer.show_brief(describe_proposal(proposal, self._bridge.cluster, self._wanted.job_verdict))
        self.table.show_differences(proposal.differences)
        self.change.setVisible(bool(proposal.change))
        self.change.show_line(RemarkLine(None, Rating.IN_PROGRESS, proposal.change))
        self._show_afterward(proposal)
        self.checked.show()
        self.way_back.show()
        self.way_back.show_line(RemarkLine(None, Rating.IN_PROGRESS, _describe_way_back(proposal)))
        self._show_age()
        self._show_whether_tried(proposal)
        commands = proposal.shown_commands
        self.code.show_commands(commands, proposal.all_pasted)
        self.own_functions.setText(own_functions_text(commands))
        self.own_functions.setVisible(bool(self.own_functions.text()))
        self.copy_button.show_commands(proposal.all_pasted)
        self.buttons.set_main_button(self._send_text(), "")
        if self._loses_something and not self._is_preview:
            self.buttons.cancel.setDefault(True)
        if self._is_preview and self._loses_something:
            self.buttons.hint(tr("Steps that lose something aren't allowed yet."))
        elif self._is_preview:
            self.buttons.hint(tr("Read only: nothing is sent."))

    def _show_whether_tried(self, proposal: StepProposal) -> None:
        name = self._bridge.name
        text = self._account_text
        if not self._is_practice and not have_passed((part.goal for part in proposal.every_step), name):
            text = tr("Not tried on {name} yet. {account}", name=name, account=text)
        self.runs_as.setText(text)

    def _show_afterward(self, proposal: StepProposal) -> None:
        """Show the verdict. If the peak wasn't measured, it only speaks of the present load."""
        verdict = verdict_afterward(proposal)
        has_doubt = verdict is not None and bool(verdict.at_present_load)
        self.afterward.setVisible(verdict is not None and not _has_verdict(self.answer.brief, verdict))
        if verdict is not None:
            template = "Afterward, at the present load: {verdict}" if has_doubt else "Afterward: {verdict}"
            sentence = verdict.at_present_load or verdict.sentence
            self.afterward.show_line(_line_of(verdict.rating, tr(template, verdict=sentence)))

    def _show_age(self) -> None:
        if self.proposal is not None:
            age = age_text(self._bridge.present_ns - self._checked_ns)
            sentence = tr("Checked {age} ago: {facts}", age=age, facts=self.proposal.checked)
            self.checked.show_line(RemarkLine(None, Rating.GOOD, sentence))

    def _show_if_refused(self, answer: Future[StepProposal] | Future[str]) -> bool:
        """Show why the gate has refused, and return whether it has."""
        if answer.cancelled():
            sentence = tr("Nothing was sent, because hvgui has disconnected.")
        elif (error := answer.exception()) is not None:
            sentence = str(error) if isinstance(error, LabError) else error_sentence(error)
            if isinstance(error, UnacceptedObstaclesError):
                self.obstacles.show_obstacles(error.obstacles)
        else:
            return False
        had_commands = not self._facts.isHidden()
        self._show_waiting("", is_busy=False)
        # What was refused stays in view, but without the facts that no longer hold.
        self._set_facts_visible(had_commands)
        for row in (self.checked, self.afterward, self.way_back):
            row.hide()
        self.answer.show_sentence(sentence, Rating.BAD)
        self.buttons.set_main_button(tr("Check again"), "")
        # Or else a second press would confirm the next forecast unseen.
        self.buttons.cancel.setFocus()
        return True

    # Sending

    def accept(self) -> None:
        """Do what the main button says. The dialog closes when the step has been sent."""
        self.buttons.cancel.setFocus()
        if self._is_preview and self.proposal is not None:
            AllowChanges(self, self._bridge, self._gate, is_for_loss=self._loses_something).open()
            return
        proposal = self.proposal
        self.proposal = None
        if proposal is None:
            self._check()
            return
        self._step_ids = tuple(part.id for part in proposal.every_step)
        sending = self._gate.send(proposal)
        self._set_sending(sending)
        self.buttons.set_main_button(self._send_text(), tr("Sending..."), is_waiting=True)
        self._bridge.follow(sending, self._on_sent)
        self._progress_timer.start()

    def _set_sending(self, sending: Future[str] | None) -> None:
        self._sending = sending
        for part in (self.line, self.guest_time, self.obstacles, self.buttons.cancel):
            part.setEnabled(sending is None)

    def _on_sent(self, answer: Future[str]) -> None:
        self._set_sending(None)
        if not self._show_if_refused(answer):
            self._bridge.look_at_steps()
            self._bridge.step_sent.emit(self._wanted, self._step_ids)
            super().accept()

    # As a dialog

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Enter only sends while the main button has the focus, and then the button takes it."""
        if event.key() not in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
            super().keyPressEvent(event)
        elif self.field is not None and self.field.control.hasFocus() and self.proposal is None:
            self._check()

    def fit_to_text(self) -> None:
        """Only grow, so that no button moves back under the pointer."""
        height = self.heightForWidth(self.width())
        if height > self.height():
            grow_on_screen(self, QSize(self.width(), height))

    def reject(self) -> None:
        """Close, unless it's too late to say that nothing is sent."""
        if self._sending is None:
            super().reject()

    def done(self, result: int) -> None:
        self._typing.stop()
        self._stop_preparing()
        super().done(result)


def _make_guest_time_field(cluster: Cluster) -> Field[float]:
    assumed = marked(format_seconds(cluster.profile.timings.boot_seconds))
    tip = "Enter the time that its services take to start. hvgui also waits this much longer than 15 minutes for a VM."
    hint = tr("from its start until the next VM stops")
    return quantity("guest time", tr("&Time that a guest needs"), None, DURATION, empty=assumed, hint=hint, tip=tr(tip))


def _has_verdict(brief: Brief, verdict: StatedVerdict) -> bool:
    """Return whether the headline or the row Afterward gives this verdict already."""
    if brief.code == VERDICT_AFTERWARD:
        return True
    if any(answer.warns and answer.question is StandingQuestion.FAILOVER for answer in brief.afterward):
        return True
    # An old flaw keeps its whole sentence, because the row has only a few words for it.
    is_yes = verdict.value is VerdictValue.YES
    return is_yes and any(
        answer.question is StandingQuestion.FAILOVER and answer.after == 0 for answer in brief.afterward
    )


def _line_of(rating: Rating, text: str) -> RemarkLine:
    return RemarkLine(None, before_a_step(rating), text, drawing="help" if rating is Rating.UNKNOWN else "")


def _describe_way_back(proposal: StepProposal) -> str:
    """Return whether the steps can be reversed, and what is left to do after them."""
    way_back = tr(_ABOUT_SEQUENCE) if proposal.followers else proposal.way_back
    reminders = dict.fromkeys(kind_for(part.request).reminder for part in proposal.every_step)
    return " ".join(filter(None, (way_back, *reminders)))
