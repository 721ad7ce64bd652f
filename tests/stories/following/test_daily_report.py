"""Daily report... on a followed cluster: today's report, the addresses, a test, and the task."""

import sys
from collections.abc import Callable

import pytest
from PySide6.QtWidgets import QSystemTrayIcon
from pytestqt.qtbot import QtBot

from hvgui.exchange.delivery.mail_account import Encryption
from hvgui.exchange.delivery.recipients import recipients_of
from hvgui.gui.shell.following.daily_report_dialog import DailyReportDialog, addresses_path
from hvgui.gui.shell.following.mail_form import MailForm
from hvgui.real_cluster.alerts.presence import announce_alerts
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from tests.harness.powershell.checker import literals
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.real_cluster.mornings import few_vms
from tests.harness.real_cluster.own_servers import HOST, MailServer
from tests.harness.window.user_actions import run_command, visible_question, visible_widget

Follow = Callable[..., FollowedWindow]
pytestmark = pytest.mark.slow


def opened(qtbot: QtBot, followed: FollowedWindow) -> DailyReportDialog:
    run_command(followed.app, "file.daily-report")
    dialog = visible_widget(followed.app, DailyReportDialog)
    qtbot.waitUntil(lambda: dialog.report is not None)
    return dialog


def test_report_is_set_up_and_only_a_test_is_sent(qtbot: QtBot, follow: Follow) -> None:
    followed = follow(few_vms())
    recording = followed.session.following.recording
    path = addresses_path(recording)
    dialog = opened(qtbot, followed)
    assert dialog.report.answer.startswith("PRACTICE: Volume4 is 86 % full")
    assert "Volume4" in dialog.text.toPlainText()
    assert not any(button.isEnabled() for button in (dialog.save_button, dialog.test_button, dialog.copy_button))

    dialog.addresses.setPlainText(f"mailto://me:s3cret@{HOST}?from=a@example.com")
    dialog.save_button.click()
    assert "unencrypted" in dialog.outcome.text()
    dialog.reject()
    visible_question(followed.app, "unsaved addresses").reject()
    assert dialog.isVisible(), "What was typed isn't lost at once."
    assert not path.exists()

    with MailServer().running() as mail:
        dialog.addresses.setPlainText(mail.address)
        dialog.save_button.click()
        assert mail.mails == []
        dialog.test_button.click()
        qtbot.waitUntil(lambda: "was sent" in dialog.outcome.text())
    assert mail.subjects == [f"Test: {dialog.report.answer}"]
    assert path.read_text("utf-8") == f"{mail.address}\n"
    assert sys.platform == "win32" or not path.stat().st_mode & 0o077
    dialog.test_button.click()
    qtbot.waitUntil(lambda: "Can't deliver" in dialog.outcome.text())

    dialog.only_news.control.click()
    script = dialog.copy_button.commands
    (arguments,) = (text for text in literals(script) if "--record" in text)
    assert all(part in arguments for part in ("report PRACTICE", str(recording), str(path), "--only-news"))
    assert "mailto" not in script
    dialog.addresses.clear()
    dialog.reject()
    visible_question(followed.app, "unsaved addresses").accept()
    assert not dialog.isVisible()
    assert opened(qtbot, followed).addresses.toPlainText() == mail.address


def test_form_writes_an_address_that_is_only_saved_on_request(qtbot: QtBot, follow: Follow, monkeypatch) -> None:
    monkeypatch.setattr("hvgui.gui.shell.following.daily_report_dialog.is_elevated", lambda: True)
    followed = follow(few_vms())
    dialog = opened(qtbot, followed)
    dialog.mail_button.click()
    form = visible_widget(followed.app, MailForm)
    assert not form.buttons.main.isEnabled()
    form.encryption.value = Encryption.TLS
    assert form.port.value == 465
    form.server.value, form.account.value, form.password.value = HOST, "hv@example.com", "a#b "
    form.sender_mailbox.value, form.recipients.value = "hv@example.com", "ann@example.com; bob@example.com"
    form.buttons.main.click()
    assert dialog.addresses.toPlainText().startswith(f"mailtos://hv%40example.com:a%23b%20@{HOST}:465?")
    path = addresses_path(followed.session.following.recording)
    assert not path.exists()
    assert not dialog.sends_alerts.isEnabled()
    assert dialog.addresses.document().firstBlock().layout().formats(), "The password is covered."
    dialog.edit_button.click()
    form = visible_widget(followed.app, MailForm)
    assert (form.encryption.value, form.port.value, form.password.value) == (Encryption.TLS, 465, "a#b ")
    form.recipients.value += ", eve@example.com"
    form.buttons.main.click()
    dialog.save_button.click()
    assert (len(recipients_of(path)), dialog.addresses.blockCount()) == (3, 1)
    assert "-RunLevel Highest" in dialog.copy_button.commands


def test_window_sends_alerts_if_asked_unless_follow_does(qtbot: QtBot, follow: Follow) -> None:
    followed = follow(few_vms())
    dialog = opened(qtbot, followed)

    def crash_and_return(node: int, meanwhile: Callable[[], object]) -> None:
        followed.simulated.apply(CrashNode(node))
        for _ in range(20):
            followed.read(20, every=20)
        meanwhile()
        followed.simulated.apply(PowerOnNode(node))
        followed.read(400, every=20)

    with MailServer().running() as mail:
        dialog.addresses.setPlainText(mail.address)
        dialog.save_button.click()
        crash_and_return(0, dialog.sends_alerts.control.click)
        of_follow = announce_alerts(followed.session.following)
        crash_and_return(1, of_follow.release)
        qtbot.waitUntil(lambda: len(mail.mails) >= 2)
    assert [subject.partition(": ")[2] for subject in mail.subjects] == ["HV01 is back", "HV02 is back"]


def test_cluster_that_is_cut_off_has_no_verdict(qtbot: QtBot, follow: Follow) -> None:
    followed = follow(few_vms())
    followed.simulated.is_connected = False
    followed.read(10)
    assert opened(qtbot, followed).report.answer == "PRACTICE couldn't be read"


def test_desktop_hears_of_a_lost_connection_and_of_each_end(follow: Follow, monkeypatch: pytest.MonkeyPatch) -> None:
    titles = []
    for question in ("isSystemTrayAvailable", "supportsMessages"):
        monkeypatch.setattr(QSystemTrayIcon, question, lambda: True)
    monkeypatch.setattr(QSystemTrayIcon, "show", lambda _: None)
    monkeypatch.setattr(QSystemTrayIcon, "showMessage", lambda _, title, *_rest: titles.append(title))
    followed = follow(few_vms())
    followed.simulated.apply(CrashNode(0))
    for _ in range(20):
        followed.read(20, every=20)
    followed.simulated.apply(PowerOnNode(0))
    followed.read(400, every=20)
    followed.simulated.is_connected = False
    followed.read(140, every=20)
    followed.simulated.reconnect()
    followed.read(5)
    subjects = ["All 2 VMs run again", "HV01 is back", "The connection is lost", "The connection is back"]
    assert titles == [f"PRACTICE: {subject}" for subject in subjects]
