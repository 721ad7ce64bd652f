"""Tells the desktop when a node goes down, a VM fails, a finding is critical or the connection is lost, and the end."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject
from PySide6.QtWidgets import QApplication, QSystemTrayIcon

from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.incident_text import incident_sentence
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.exchange.delivery.message import Message
from hvgui.gui.model.labels.following import kind_text
from hvgui.gui.model.terms import clock_seconds, time_of_day
from hvgui.gui.shell.following.sent_alerts import SentAlerts
from hvgui.gui.style.icons import program_icon
from hvgui.gui.style.translate import tr
from hvgui.real_cluster.alerts.watch import Alert, Alerted, AlertTopic, AlertWatch
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.steps.night.users_turn import UsersTurns
from hvgui.requests.health.report import HealthReport

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView
    from hvgui.gui.shell.main_window import MainWindow


def _first_and_more(sentences: Sequence[str]) -> str:
    if len(sentences) <= 2:
        return " ".join(sentences)
    return tr("{first} There are {count} more like this.", first=sentences[0], count=f"{len(sentences) - 1:,}")


class Notifier(QObject):
    """Shows the notifications. Where the desktop has no notification area, the window shows a notice instead."""

    def __init__(self, cluster_view: ClusterView, window: MainWindow, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = cluster_view.bridge
        self._window = window
        self._watch = AlertWatch(Alerted(), lambda time_ns: time_ns // 1_000_000, clock_seconds)
        self._polled_ns: int | None = None
        self._titles: dict[str, str] = {}
        """Those of the findings of the last look, by their keys."""
        self._account_revision = self._bridge.account.revision()
        self._outage_key = ""
        """The outage of the last notification, if it was about one."""
        self._last_line = ""
        """What was last added to the window's notice, which also lists other messages."""
        self._outage_line = ("", "")
        """The line about an outage, and its key. It follows the account, and goes when the nodes are back."""
        self._finding_lines: dict[str, set[str]] = {}
        """The lines about critical findings, with their keys. Each goes when Health has none of them anymore."""
        self._tray: QSystemTrayIcon | None = None
        if QSystemTrayIcon.isSystemTrayAvailable() and QSystemTrayIcon.supportsMessages():
            self._tray = QSystemTrayIcon(program_icon(), self)
            self._tray.setToolTip(tr("hvgui follows {name}", name=self._bridge.name))
            self._tray.messageClicked.connect(self._show_news)
            self._tray.activated.connect(self._show_window)
            self._tray.show()
        self._turns = UsersTurns()
        self._sent: SentAlerts | None = None
        session = self._bridge.session
        if isinstance(session, FollowedSession) and (recording := session.following.recording) is not None:
            self._sent = SentAlerts(session, recording, self)
        self._bridge.frame_arrived.connect(self._show_what_is_due)
        cluster_view.health.looked.connect(self._look_for_findings)

    def close(self) -> None:
        """Send nothing further."""
        if self._sent is not None:
            self._sent.close()

    @property
    def _outages(self) -> tuple[IncidentAccount, ...]:
        """The outages up to the present, also while the past is shown."""
        status = self._bridge.following
        if status is None or status.what_happened is None:
            return ()
        return status.what_happened.outages

    def _show_what_is_due(self) -> None:
        bridge = self._bridge
        status = bridge.following
        if status is None:
            return
        if status.is_connected and not bridge.is_in_past and status.read_ns != self._polled_ns:
            self._polled_ns = status.read_ns
            cluster = bridge.cluster
            self._watch.note_poll(cluster.nodes.values(), cluster.vms.values(), status, bridge.present_ns)
        alarms = bridge.session.live.night.alarms if isinstance(bridge.session, FollowedSession) else ()
        alerts = self._watch.due(status, alarms, bridge.present_ns)
        if texts := [alert.message.lines[0] for alert in alerts if alert.topic is AlertTopic.ALARM]:
            self._report(_first_and_more(texts))
        for alert in alerts:
            self._show(alert)
        self._send(alerts)
        revision = bridge.account.revision()
        if revision != self._account_revision:
            self._account_revision = revision
            self._update_notice()

    def _send(self, alerts: Sequence[Alert]) -> None:
        """A patch night needs the window's recording, so `hvgui follow` knows neither its alarms nor its turns."""
        session = self._bridge.session
        if self._sent is None or not isinstance(session, FollowedSession):
            return
        now_ns = self._bridge.present_ns
        self._sent.send_alerts([alert.message for alert in alerts if alert.topic is not AlertTopic.ALARM], now_ns)
        of_night = [alert.message for alert in alerts if alert.topic is AlertTopic.ALARM]
        if (turn := self._turns.due(session.live.night.look)) is not None:
            self._tell_desktop(turn)
            of_night.append(turn)
        if of_night:
            self._sent.send(of_night, now_ns)
        for trouble in self._sent.new_troubles():
            self._window.show_message(trouble, Rating.WARNING)

    def _show(self, alert: Alert) -> None:
        if alert.topic is AlertTopic.OUTAGES:
            self._withdraw_notice()
            self._report(_first_and_more(alert.message.lines[::-1]))
            self._outage_key = alert.keys[-1]
            self._outage_line = (self._last_line, self._outage_key)
        elif alert.topic is AlertTopic.FINDINGS:
            self._report(_first_and_more([f"{self._titles[key]}." for key in alert.keys]))
            self._finding_lines[self._last_line] = set(alert.keys)
        elif alert.topic is not AlertTopic.ALARM:
            self._tell_desktop(alert.message)
        if alert.topic is AlertTopic.NODES_BACK and self._outage_line[1] in alert.keys:
            self._withdraw_notice()

    def _update_notice(self) -> None:
        """Keep an open notice from contradicting the account, without calling for attention again."""
        line, key = self._outage_line
        outage = next((outage for outage in self._outages if outage.key == key), None)
        if outage is None:
            return
        text = incident_sentence(outage, clock_seconds)
        if text not in line and self._withdraw_notice():
            self._show_notice(self._title(), text)
            self._outage_line = (self._last_line, key)

    def _withdraw_notice(self) -> bool:
        line, _ = self._outage_line
        self._outage_line = ("", "")
        return self._window.notice.withdraw(line)

    def _look_for_findings(self, report: HealthReport) -> None:
        cluster = self._bridge.cluster
        critical = [finding for finding in report.open_findings if finding.severity is HealthSeverity.CRITICAL]
        # A look at a VM that has been deleted since is followed by another one.
        if self._bridge.is_in_past or any(vm not in cluster.vms for finding in critical for vm in finding.vms):
            return
        self._titles = {finding.key: finding.title for finding in critical}
        for line, reported_keys in list(self._finding_lines.items()):
            if reported_keys.isdisjoint(self._titles):
                self._window.notice.withdraw(line)
                del self._finding_lines[line]
        self._watch.note_look(cluster.fork(), report)
        self._show_what_is_due()

    def _tell_desktop(self, message: Message) -> None:
        """Show what the window needs no notice for: its band tells of a lost connection, and a notice just goes."""
        if self._tray is None:
            return
        self._outage_key = ""
        icons = QSystemTrayIcon.MessageIcon
        icon = icons.Critical if message.rating is Rating.BAD else icons.Information
        self._tray.showMessage(f"{self._title()}: {message.subject}", _first_and_more(message.lines), icon)

    def _report(self, text: str) -> None:
        self._outage_key = ""
        self.notify(self._title(), text)

    def _title(self) -> str:
        status = self._bridge.following
        if status is None:
            return self._bridge.name
        if status.is_practice:
            return kind_text(status)
        return status.cluster

    def notify(self, title: str, text: str) -> None:
        """Show one notification."""
        QApplication.alert(self._window)
        if self._tray is None:
            self._show_notice(title, text)
        else:
            self._tray.showMessage(title, text, QSystemTrayIcon.MessageIcon.Critical)

    def _show_notice(self, title: str, text: str) -> None:
        self._last_line = f"{title}, {time_of_day(self._bridge.present_ns)}: {text}"
        self._window.show_message(self._last_line, Rating.BAD)

    def _show_news(self) -> None:
        self._show_window()
        if self._outage_key:
            self._bridge.incident_wanted.emit(self._outage_key)

    def _show_window(self) -> None:
        if self._window.isMinimized():
            self._window.showNormal()
        self._window.raise_()
        self._window.activateWindow()
