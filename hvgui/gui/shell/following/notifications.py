"""Tells the desktop when a node goes down, a VM fails or Health has a new critical finding: once for each incident."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject
from PySide6.QtWidgets import QApplication, QSystemTrayIcon

from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.gui.model.labels.following import kind_text
from hvgui.gui.model.terms import time_of_day
from hvgui.gui.style.icons import program_icon
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.health.report import HealthFinding, HealthReport, HealthSeverity

if TYPE_CHECKING:
    from hvgui.cluster.records.events import Event
    from hvgui.cluster.values.ids import NodeId
    from hvgui.gui.model.cluster_view import ClusterView
    from hvgui.gui.shell.main_window import MainWindow

_CONSEQUENCES_NS = 2 * MINUTE_NS
"""What fails or becomes critical this soon after a node counts as its consequence."""
_FORGOTTEN_NS = 60 * MINUTE_NS
"""A finding that comes and goes with the load is only new again after it has been gone for so long."""


class News:
    """Decides what is worth a notification. Each method returns its text, or an empty string."""

    def __init__(self) -> None:
        self._absent: set[NodeId | None] = set()
        """The nodes that were reported, and haven't come back."""
        self._node_failed_ns = self._failed_ns = -_CONSEQUENCES_NS
        self._critical_ns: dict[str, int] | None = None
        """When each critical finding was last seen, by its key. None until the first look."""
        self._looked_ns = 0

    def of_alerts(self, alerts: Sequence[Event]) -> str:
        """Take the failures of nodes and VMs that have come together."""
        of_nodes = [alert for alert in alerts if alert.vm is None]
        of_vms = [alert for alert in alerts if alert.vm is not None]
        new = [alert for alert in of_nodes if alert.node not in self._absent]
        self._absent.update(alert.node for alert in of_nodes)
        self._failed_ns = alerts[-1].time_ns
        if of_nodes:
            self._node_failed_ns = self._failed_ns
        if new:
            failed = counted(len(of_vms), "{count} VM has failed.", "{count} VMs have failed.") if of_vms else ""
            return f"{_first_and_more([alert.message for alert in new])} {failed}".rstrip()
        if self._failed_ns - self._node_failed_ns < _CONSEQUENCES_NS:
            return ""
        return _first_and_more([alert.message for alert in of_vms if alert.node not in self._absent])

    def note_nodes_up(self, nodes: set[NodeId]) -> bool:
        """Let the next failure of these nodes be news again. Return whether the last absent node is among them."""
        had_absent = bool(self._absent)
        self._absent -= nodes
        return had_absent and not self._absent

    def of_findings(self, findings: Sequence[HealthFinding], now_ns: int) -> str:
        """Take the critical findings of a look at the present."""
        before = self._critical_ns
        known = {key: ns for key, ns in (before or {}).items() if now_ns - ns < _FORGOTTEN_NS or ns == self._looked_ns}
        self._critical_ns, self._looked_ns = known | {finding.key: now_ns for finding in findings}, now_ns
        if before is None or now_ns - self._failed_ns < _CONSEQUENCES_NS:
            return ""
        new = (finding for finding in findings if finding.key not in known and not self._is_of_absent_node(finding))
        return _first_and_more([f"{finding.title}." for finding in new])

    def _is_of_absent_node(self, finding: HealthFinding) -> bool:
        return any(subject.kind == "node" and subject.id in self._absent for subject in finding.objects)


def _first_and_more(sentences: Sequence[str]) -> str:
    if len(sentences) <= 2:
        return " ".join(sentences)
    return tr("{first} There are {count} more like this.", first=sentences[0], count=f"{len(sentences) - 1:,}")


class Notifier(QObject):
    """Where the desktop has no notification area, the window shows a notice instead."""

    def __init__(self, cluster_view: ClusterView, window: MainWindow, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge, self._window, self._news = cluster_view.bridge, window, News()
        self._last_serial = max((alert.serial for alert in self._alerts), default=0)
        self._notice_of_nodes = ""
        """What the window's notice said after the last failure of a node. It goes when the nodes are back."""
        self._notice_of_findings: tuple[str, set[str]] = ("", set())
        """The same for critical findings, with their keys. It goes when Health has none of them anymore."""
        self._tray: QSystemTrayIcon | None = None
        if QSystemTrayIcon.isSystemTrayAvailable() and QSystemTrayIcon.supportsMessages():
            self._tray = QSystemTrayIcon(program_icon(), self)
            self._tray.setToolTip(tr("hvgui follows {name}", name=self._bridge.name))
            self._tray.messageClicked.connect(self._show_window)
            self._tray.activated.connect(self._show_window)
            self._tray.show()
        self._bridge.frame_arrived.connect(self._look_for_alerts)
        cluster_view.health.looked.connect(self._look_for_findings)

    @property
    def _alerts(self) -> tuple[Event, ...]:
        return () if self._bridge.following is None else self._bridge.following.alerts

    def _look_for_alerts(self) -> None:
        if new := [alert for alert in self._alerts if alert.serial > self._last_serial]:
            self._last_serial = new[-1].serial
            # A notice lists all open errors. One that has any other must stay.
            has_others = self._window.notice.text not in ("", self._notice_of_nodes)
            self._tell(text := self._news.of_alerts(new))
            if text and not has_others and any(alert.vm is None for alert in new):
                self._notice_of_nodes = self._window.notice.text
        elif not self._bridge.is_in_past:
            nodes = self._bridge.cluster.nodes.values()
            if self._news.note_nodes_up({node.id for node in nodes if node.is_up and node.unanswered_since_ns is None}):
                self._withdraw_notice()

    def _withdraw_notice(self) -> None:
        if self._notice_of_nodes and self._window.notice.text == self._notice_of_nodes:
            self._window.notice.dismiss()

    def _look_for_findings(self, report: HealthReport) -> None:
        if not self._bridge.is_in_past:
            critical = [finding for finding in report.open_findings if finding.severity is HealthSeverity.CRITICAL]
            notice, keys = self._window.notice, {finding.key for finding in critical}
            said, said_keys = self._notice_of_findings
            if said and notice.text == said and keys.isdisjoint(said_keys):
                notice.dismiss()
            has_others = bool(notice.text)
            self._tell(text := self._news.of_findings(critical, self._bridge.time_ns))
            if text and not has_others:
                self._notice_of_findings = (notice.text, keys)

    def _tell(self, text: str) -> None:
        status = self._bridge.following
        if text and status is not None:
            self.notify(kind_text(status) if status.is_practice else status.cluster, text)

    def notify(self, title: str, text: str) -> None:
        """Show one notification."""
        QApplication.alert(self._window)
        if self._tray is None:
            self._window.show_message(f"{title}, {time_of_day(self._bridge.present_ns)}: {text}", "bad")
        else:
            self._tray.showMessage(title, text, QSystemTrayIcon.MessageIcon.Critical)

    def _show_window(self) -> None:
        if self._window.isMinimized():
            self._window.showNormal()
        self._window.raise_()
        self._window.activateWindow()
