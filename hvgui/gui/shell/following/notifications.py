"""Tells the desktop when a node goes down, a VM fails, a finding is critical or the connection is lost, and the end."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject
from PySide6.QtWidgets import QApplication, QSystemTrayIcon

from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.incident_text import incident_sentence
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.exchange.delivery.message import Message
from hvgui.gui.model.labels.following import kind_text, running_night
from hvgui.gui.model.terms import clock_seconds, time_of_day
from hvgui.gui.style.icons import program_icon
from hvgui.gui.style.translate import tr
from hvgui.real_cluster.following.notification_filter import (
    NotificationFilter,
    critical_findings,
    nodes_up,
    unplanned_findings,
)
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.following.troubles import OpenTroubles, TroubleWatch, gone_message
from hvgui.requests.health.report import HealthReport

if TYPE_CHECKING:
    from hvgui.cluster.values.ids import NodeId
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
        # An outage begins with the last poll before it, which may be the first one of this window.
        self._news = NotificationFilter(self._bridge.present_ns - MINUTE_NS)
        self._news.of_outages(self._outages, self._bridge.present_ns)
        self._troubles = TroubleWatch(OpenTroubles(), lambda time_ns: time_ns // 1_000_000, clock_seconds)
        self._account_revision = self._bridge.account.revision()
        self._outage_key = ""
        """The outage of the last notification, if it was about one."""
        self._last_line = ""
        """What was last added to the window's notice, which also lists other messages."""
        self._outage_line = ("", "")
        """The line about an outage, and its key. It follows the account, and goes when the nodes are back."""
        self._finding_lines: dict[str, set[str]] = {}
        """The lines about critical findings, with their keys. Each goes when Health has none of them anymore."""
        self._waiting_look: HealthReport | None = None
        """The last look at Health, until it's clear whether an outage explains its findings."""
        self._nodes_up_at_look: set[NodeId] = set()
        self._news.note_nodes_up(self._nodes_up(), self._bridge.present_ns)
        self._night_alarm_count = 0
        self._tray: QSystemTrayIcon | None = None
        if QSystemTrayIcon.isSystemTrayAvailable() and QSystemTrayIcon.supportsMessages():
            self._tray = QSystemTrayIcon(program_icon(), self)
            self._tray.setToolTip(tr("hvgui follows {name}", name=self._bridge.name))
            self._tray.messageClicked.connect(self._show_news)
            self._tray.activated.connect(self._show_window)
            self._tray.show()
        self._bridge.frame_arrived.connect(self._look_for_outages)
        self._bridge.frame_arrived.connect(self._report_night)
        cluster_view.health.looked.connect(self._look_for_findings)

    @property
    def _outages(self) -> tuple[IncidentAccount, ...]:
        """The outages up to the present, also while the past is shown."""
        status = self._bridge.following
        if status is None or status.what_happened is None:
            return ()
        return status.what_happened.outages

    def _look_for_outages(self) -> None:
        revision = self._bridge.account.revision()
        if revision != self._account_revision:
            self._account_revision = revision
            self._report_outages()
        status = self._bridge.following
        if status is not None:
            self._tell_desktop(self._troubles.of_connection(status, self._bridge.present_ns))
        if not self._bridge.is_in_past:
            if status is not None and status.is_connected:
                cluster = self._bridge.cluster
                now_ns = self._bridge.present_ns
                ended = self._troubles.ended_outages(
                    self._outages, cluster.nodes.values(), cluster.vms.values(), now_ns
                )
                self._tell_desktop(ended)
            up = self._nodes_up()
            if self._news.note_nodes_up(up, self._bridge.present_ns):
                self._withdraw_notice()
            if up - self._nodes_up_at_look:
                self._waiting_look = None  # A node is back, so only the next look tells what is left of them.
            self._report_findings()

    def _report_night(self) -> None:
        session = self._bridge.session
        if isinstance(session, FollowedSession) and (alarms := session.live.night.alarms[self._night_alarm_count :]):
            self._night_alarm_count += len(alarms)
            self._report(_first_and_more([alarm.text for alarm in alarms]))

    def _nodes_up(self) -> set[NodeId]:
        return nodes_up(self._bridge.cluster.nodes.values())

    def _report_outages(self) -> None:
        news = self._news.of_outages(self._outages, self._bridge.present_ns)
        if not news:
            self._update_notice()
            return
        self._withdraw_notice()
        self._troubles.note_outages(news, self._bridge.present_ns)
        self._report(_first_and_more([incident_sentence(outage, clock_seconds) for outage in reversed(news)]))
        self._outage_key = news[-1].key
        self._outage_line = (self._last_line, self._outage_key)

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
        if self._bridge.is_in_past:
            return
        keys = {finding.key for finding in critical_findings(report)}
        for line, reported_keys in list(self._finding_lines.items()):
            if keys.isdisjoint(reported_keys):
                self._window.notice.withdraw(line)
                del self._finding_lines[line]
        self._waiting_look = report
        self._nodes_up_at_look = self._nodes_up()
        self._report_findings()

    def _report_findings(self) -> None:
        report = self._waiting_look
        now_ns = self._bridge.present_ns
        if report is None or self._news.awaits_outage(now_ns):
            return
        self._waiting_look = None
        critical = unplanned_findings(
            report, running_night(self._bridge.following), self._bridge.cluster.nodes.values()
        )
        if new := self._news.new_findings(critical, self._bridge.time_ns):
            self._troubles.note_findings(new, report, now_ns)
            self._report(_first_and_more([f"{finding.title}." for finding in new]))
            self._finding_lines[self._last_line] = {finding.key for finding in critical}
        if gone := self._troubles.gone_findings(report, now_ns):
            self._news.forget_findings(gone)
            self._tell_desktop([gone_message(gone)])

    def _tell_desktop(self, messages: Sequence[Message]) -> None:
        """Show what the window needs no notice for: its band tells of a lost connection, and a notice just goes."""
        if self._tray is None:
            return
        icons = QSystemTrayIcon.MessageIcon
        for message in messages:
            self._outage_key = ""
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
