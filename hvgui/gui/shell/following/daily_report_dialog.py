"""The dialog that shows today's report, and sets up a task that sends one every day."""

import getpass
import os
import sys
from datetime import time
from pathlib import Path
from typing import TYPE_CHECKING

import shiboken6
from msgspec.structs import replace
from PySide6.QtGui import QTextCursor
from PySide6.QtWidgets import QDialog, QPlainTextEdit, QSizePolicy, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.delivery.addresses import AddressError, read_addresses, save_addresses
from hvgui.exchange.delivery.mail_account import MailAccount
from hvgui.exchange.delivery.message import report_message
from hvgui.exchange.delivery.queues import deliver_to_all
from hvgui.exchange.delivery.scheduled_task import DailyTask, task_powershell
from hvgui.exchange.files.file_status import path_exists
from hvgui.exchange.inventory.own_rights import is_elevated
from hvgui.exchange.reports.daily_report import DailyReport, body_lines
from hvgui.gui.shell.following.mail_form import MailForm
from hvgui.gui.shell.following.password_cover import PasswordCover
from hvgui.gui.shell.following.sent_alerts import SentAlerts, addresses_path, remember_sending, sends_alerts
from hvgui.gui.shell.new_instance import own_command
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    Explanation,
    Label,
    WrappedLabel,
    enable_unless,
    hbox,
    heading_for,
    progress_bar,
    push_button,
    read_only_text,
    spring,
    vbox,
    with_name,
)
from hvgui.gui.widgets.copy_powershell import CopyPowerShellButton
from hvgui.gui.widgets.form_dialog import AnswerPage, FormDialog
from hvgui.gui.widgets.forms.fields import check_box, hour_of_day
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.gui.widgets.worker_thread import BackgroundWork, Channel, calculate_for, error_sentence
from hvgui.real_cluster.following.one_reading import Followed, followed_report
from hvgui.real_cluster.following.session import FollowedSession
lazy from hvgui.exchange.delivery.recipients import recipients_in

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge

_ADDRESS_LINES = 5
_USUAL_HOUR = 6.0
_PLACEHOLDER = "mailto://relay.example.com?from=hv@example.com&to=it@..."


class DailyReportDialog(FormDialog):
    """Sets up the daily report of a followed cluster. Only **Send a test** sends anything."""

    def __init__(self, parent: QWidget | None, bridge: Bridge, session: FollowedSession, recording: Path) -> None:
        self.addresses = with_name(QPlainTextEdit(tabChangesFocus=True), "report addresses")
        self.addresses.setProperty("role", "field")
        self.addresses.setPlaceholderText(_PLACEHOLDER)
        self._password_cover = PasswordCover(self.addresses.document())
        self.addresses.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.hour = hour_of_day("report time", tr("&Every day at"), _USUAL_HOUR)
        self.only_news = check_box("only news", tr("Only send if something is &new"), False)
        self.outcome = WrappedLabel(name="address outcome")
        self.save_button = push_button(tr("&Save addresses"), "save addresses", self._save)
        self.test_button = push_button(tr("Send a &test"), "send test", self._send_test)
        self.mail_button = push_button(tr("Add &mail..."), "add mail", self._ask_for_mail)
        self.edit_button = push_button(tr("E&dit mail..."), "edit mail", self._edit_mail)
        self.sends_alerts = check_box(
            "window sends alerts",
            tr("Send this &window's alerts there too"),
            sends_alerts(recording),
            tip=tr("While the window is open. In a patch night, it also says when it's your turn."),
            disabled_reason=self._why_no_alerts,
        )
        buttons = QWidget()
        buttons.setLayout(hbox(self.test_button, self.save_button, spring(), margins=0, spacing=8))
        heading = QWidget()
        caption = heading_for(self.addresses, tr("&Addresses"))
        heading.setLayout(hbox(caption, spring(), self.mail_button, self.edit_button, margins=0, spacing=8))
        rows = (
            heading,
            self.addresses,
            Explanation(tr("Enter one on each line: mail, Teams, Slack, ntfy and others. F1 shows examples.")),
            buttons,
            self.outcome,
            self.sends_alerts,
            Label(tr("Schedule"), role="section"),
            self.hour,
            self.only_news,
            Explanation(_about_task()),
        )
        self._session = session
        self._recording = recording
        self._path = addresses_path(recording)
        self._saved_text = ""
        picture = QWidget()
        page = AnswerPage(tr("Daily report"), "daily report", rows, picture)
        page.fits_contents = True  # A quiet morning's report has only a few lines.
        super().__init__(page, parent)
        self.setObjectName("daily report")
        self.report: DailyReport | None = None
        self.addresses.setFixedHeight((_ADDRESS_LINES + 1) * self.fontMetrics().lineSpacing())
        self._progress = progress_bar(self, "report progress")
        self.text = read_only_text("report text", tr("Today's report"), is_code=False)
        picture.setLayout(vbox(self._progress, (self.text, 1), margins=0, spacing=10))
        self.copy_button = CopyPowerShellButton(self)
        self.buttons.put_left(self.copy_button)
        self._sending = BackgroundWork(self, "send-test")
        self._sending.succeeded.connect(self._show_test)
        self._sending.raised.connect(self._show_test_error)
        self._work = BackgroundWork(self, "daily-report", max_news=1)
        self._work.progressed.connect(lambda share: self._progress.setValue(round(100 * share)))
        self._work.succeeded.connect(self._show_report)
        self._work.raised.connect(self._show_error)
        self._load()
        self.addresses.textChanged.connect(self._show_edit)
        self.addresses.cursorPositionChanged.connect(self._update_buttons)
        self.page.changed.connect(self._update_buttons)
        self.sends_alerts.changed.connect(self._apply_to_window)
        self.addresses.setFocus()
        self._begin(bridge)

    def reject(self) -> None:
        """Ask before edits are lost."""
        if not shiboken6.isValid(self):
            return
        if not self._has_edits:
            super().reject()
            return
        question = QuestionDialog(
            self,
            tr("Discard your changes to the addresses?"),
            name="unsaved addresses",
            verb=tr("Discard"),
            note=tr("To keep them, select Cancel, and then Save addresses."),
            on_accept=super().reject,
        )
        question.prefer_cancel()
        question.open()

    def done(self, result: int) -> None:
        """End the check. A test that is on its way isn't waited for."""
        self._work.close()
        self._sending.abandon(lambda _: None)
        super().done(result)

    # Today's report

    def _begin(self, bridge: Bridge) -> None:
        status = self._session.following
        now_ms = self._session.source.now_ms() if self._session.source else 0
        why = status.why_not_recording or status.refusal or status.trouble or status.why_settings_unread
        if status.progress_text and not why:
            why = tr("Its settings are still being read. Open this dialog again when that has ended.")
        followed = Followed(self._recording, status.cluster, status.is_practice, now_ms, why)
        calculate = calculate_for(bridge, followed_report, followed)
        self.banner.show_message(tr("Writing today's report..."))
        self._work.begin_work(lambda channel: calculate(channel.report))
        self._update_buttons()

    def _show_report(self, report: DailyReport) -> None:
        self.report = report
        self._progress.hide()
        self.banner.show_message(f"{report.answer}.", report.rating)
        self.text.setPlainText("\n".join(body_lines(report)))
        self._update_buttons()

    def _show_error(self, error: BaseException) -> None:
        self._progress.hide()
        self.banner.show_message(error_sentence(error), Rating.BAD)
        self._update_buttons()

    # The addresses

    @property
    def _has_edits(self) -> bool:
        return self.addresses.toPlainText().strip() != self._saved_text

    def _load(self) -> None:
        try:
            self._saved_text = read_addresses(self._path).strip() if path_exists(self._path) else ""
        except AddressError as error:
            self._show_outcome(str(error), Rating.BAD)
        self.addresses.setPlainText(self._saved_text)

    def _show_edit(self) -> None:
        self._show_outcome("", None)
        self._update_buttons()

    def _ask_for_mail(self) -> None:
        MailForm(self, self._add_address).open()

    def _add_address(self, address: str) -> None:
        self.addresses.appendPlainText(address)
        self.addresses.moveCursor(QTextCursor.MoveOperation.End)
        self._show_outcome(tr("The address was added. Send a test, and save it."), None)

    def _mail_at_cursor(self) -> MailAccount | None:
        return MailAccount.of(self.addresses.textCursor().block().text().strip())

    def _edit_mail(self) -> None:
        MailForm(self, self._replace_address, self._mail_at_cursor()).open()

    def _replace_address(self, address: str) -> None:
        cursor = self.addresses.textCursor()
        cursor.movePosition(QTextCursor.MoveOperation.StartOfBlock)
        cursor.movePosition(QTextCursor.MoveOperation.EndOfBlock, QTextCursor.MoveMode.KeepAnchor)
        cursor.insertText(address)
        self._show_outcome(tr("The address was changed. Send a test, and save it."), None)

    def _save(self) -> None:
        text = self.addresses.toPlainText().strip()
        try:
            if text:  # Saving nothing removes the secrets.
                recipients_in(text)
            save_addresses(text, self._path)
        except AddressError as error:
            self._show_outcome(str(error), Rating.BAD)
        except OSError as error:
            self._show_outcome(error_sentence(error), Rating.BAD)
        else:
            self._saved_text = text
            self._show_outcome(tr("Saved as {path}, which only you can read.", path=self._path), None)
            if not text:
                self.sends_alerts.value = False
            self._apply_to_window()
        self._update_buttons()

    def _why_no_alerts(self) -> str:
        return "" if self._saved_text or self.sends_alerts.value else tr("Save an address first.")

    def _apply_to_window(self) -> None:
        remember_sending(self._recording, self.sends_alerts.value)
        if (parent := self.parentWidget()) is not None:
            for sent_alerts in parent.window().findChildren(SentAlerts):
                sent_alerts.follow_settings()

    def _send_test(self) -> None:
        text = self.addresses.toPlainText()
        report = self.report
        if report is None:
            return
        message = replace(report_message(report), subject=f"Test: {report.answer}")

        def send(channel: Channel) -> list[str]:
            recipients = recipients_in(text)
            channel.raise_if_stopped()
            return deliver_to_all(recipients, lambda recipient: recipient.deliver(message))

        self._show_outcome(tr("Sending..."), None)
        self._sending.begin_work(send)
        self._update_buttons()

    def _show_test(self, failures: list[str]) -> None:
        if failures:
            self._show_outcome(" ".join(failures), Rating.BAD)
        else:
            self._show_outcome(tr("The test was sent. Check that it has arrived."), Rating.GOOD)
        self._update_buttons()

    def _show_test_error(self, error: BaseException) -> None:
        self._show_outcome(str(error) if isinstance(error, AddressError) else error_sentence(error), Rating.BAD)
        self._update_buttons()

    def _show_outcome(self, text: str, rating: Rating | None) -> None:
        self.outcome.setText(text)
        set_tone(self.outcome, rating)

    def _update_buttons(self) -> None:
        self.sends_alerts.refresh()
        no_address = "" if self.addresses.toPlainText().strip() else tr("Enter an address first.")
        no_mail = "" if self._mail_at_cursor() else tr("Select the line of a mail address that has no further options.")
        enable_unless(self.edit_button, no_address or no_mail, tr("Opens the form with the values of this line."))
        unchanged = "" if self._has_edits else no_address or tr("The addresses are saved.")
        enable_unless(self.save_button, unchanged, tr("Saves them in a file that only you can read."))
        busy = tr("The test is being sent.") if self._sending.is_busy else ""
        no_report = tr("There is no report to send yet.") if self.report is None else ""
        enable_unless(self.test_button, no_address or busy or no_report, tr("Sends today's report to each address."))
        if self._saved_text and not self._has_edits:
            self.copy_button.show_commands(task_powershell(self._task()))
        else:
            self.copy_button.show_commands("", no_address or "Save the addresses first.")

    # The task

    def _task(self) -> DailyTask:
        status = self._session.following
        command = own_command("report")
        program = command.program
        if getattr(sys, "frozen", False) and sys.platform == "win32":
            # The window's program would show an error in a box, which nobody is there to close.
            program = str(Path(program).with_name("hvgui-console.exe"))
        arguments = [*command.arguments, "--practice" if status.is_practice else self._session.entered_name]
        arguments += ("--record", str(self._recording.absolute()), "--notify", str(self._path.absolute()))
        if self.only_news.value:
            arguments.append("--only-news")
        at = time(*divmod(round(60 * self.hour.value) % (24 * 60), 60))
        needs_elevation = status.is_this_computer or bool(is_elevated())
        files = str(self._path.absolute()), str(self._recording.absolute())
        account = _own_account()
        return DailyTask(self._recording.stem, program, arguments, command.folder, account, at, *files, needs_elevation)


def _about_task() -> str:
    return tr(
        "Select Copy PowerShell, and paste it into a PowerShell that runs as administrator. It asks for the account "
        "that reads the cluster: {account}, or that of runas /netonly. hvgui never sees the password.",
        account=_own_account(),
    )


def _own_account() -> str:
    domain = os.environ.get("USERDOMAIN")
    return f"{domain}\\{getpass.getuser()}" if domain else getpass.getuser()


def daily_report_dialog(context: CommandContext) -> QDialog | None:
    """Return the dialog for the cluster that is followed."""
    bridge = context.bridge
    if bridge is None or not isinstance(bridge.session, FollowedSession):
        return None
    recording = bridge.session.following.recording
    return None if recording is None else DailyReportDialog(context.parent, bridge, bridge.session, recording)
