"""Tells the desktop when a node goes down, a VM fails or Health has a new critical finding: once for each incident."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject
from PySide6.QtWidgets import QApplication, QSystemTrayIcon

from hvgui.cluster.results.incident import IncidentAccount, IncidentPart
from hvgui.cluster.results.incident_text import incident_sentence
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.gui.model.labels.following import kind_text
from hvgui.gui.model.terms import clock_seconds, time_of_day
from hvgui.gui.style.icons import program_icon
from hvgui.gui.style.translate import tr
from hvgui.requests.health.report import HealthFinding, HealthReport

if TYPE_CHECKING:
    from hvgui.cluster.values.ids import NodeId
    from hvgui.gui.model.cluster_view import ClusterView
    from hvgui.gui.shell.main_window import MainWindow

_CONSEQUENCES_NS = 2 * MINUTE_NS
"""What fails or becomes critical this soon after a node counts as its consequence."""
_UNDECIDED_NS = 2 * MINUTE_NS
"""A node that crashes is only silent at first. It can take this long until the outage is recognized."""
_FORGOTTEN_NS = 60 * MINUTE_NS
"""A finding that comes and goes with the load is only new again after it has been gone for so long."""


class NotificationFilter:
    """Decides which outages and findings are worth a notification, and remembers those that had one."""

    def __init__(self, since_ns: int = 0) -> None:
        """`since_ns`: an outage that began before isn't news, even if it only turns up in a log later."""
        self._since_ns = since_ns
        self._reported_nodes: dict[str, set[str]] = {}
        """The failed nodes of each outage that was reported, by its key."""
        self._absent: set[NodeId | None] = set()
        """The nodes that were reported, and haven't come back."""
        self._up: set[NodeId] = set()
        self._missed_ns: dict[NodeId, int] = {}
        """Since when each node that was up hasn't been, or hasn't answered."""
        self._failed_ns = -_CONSEQUENCES_NS
        self._critical_ns: dict[str, int] | None = None
        """When each critical finding was last seen, by its key. None until the first look."""
        self._looked_ns = 0

    def of_outages(self, outages: Sequence[IncidentAccount], now_ns: int) -> list[IncidentAccount]:
        """Return the news about outages: once when a node or a VM fails, and again for each further node."""
        news = []
        for outage in outages:
            if not (outage.nodes or outage.vms) or _last_failure_ns(outage) < self._since_ns:
                continue
            if outage.key not in self._reported_nodes or not self._reported_nodes[outage.key].issuperset(outage.nodes):
                if not self._only_names_its_node(outage):
                    news.append(outage)
                self._reported_nodes.setdefault(outage.key, set()).update(outage.nodes)
                self._absent.update(part.node for part in outage.parts if _is_absent_node(part))
                self._failed_ns = now_ns
            changes_ns = (vm.spans[-1].began_ns for vm in outage.vms if vm.spans)
            self._failed_ns = max(self._failed_ns, max(changes_ns, default=0))
        return news

    def _only_names_its_node(self, outage: IncidentAccount) -> bool:
        """Return whether a reported outage has only gained its node. A poll can show the stopped VMs before that."""
        if outage.key not in self._reported_nodes or len(outage.nodes) != 1:
            return False
        are_its_vms = all(vm.ran_on in outage.nodes for vm in outage.vms)
        return are_its_vms and _last_failure_ns(outage) - outage.began_ns < MINUTE_NS

    def awaits_outage(self, now_ns: int) -> bool:
        """Return whether new findings have to wait, because they may belong to an outage that isn't reported yet."""
        if self._critical_ns is None:
            return False
        missed_ns = (since_ns for node, since_ns in self._missed_ns.items() if node not in self._absent)
        return any(now_ns - since_ns < _UNDECIDED_NS for since_ns in missed_ns)

    def note_nodes_up(self, nodes: set[NodeId], now_ns: int) -> bool:
        """Let findings on these nodes be news again. Return whether the last absent node is among them."""
        for node in self._up - nodes:
            self._missed_ns[node] = now_ns
        for node in nodes - self._up:
            self._missed_ns.pop(node, None)
        self._up = nodes
        had_absent = bool(self._absent)
        self._absent -= nodes
        return had_absent and not self._absent

    def of_findings(self, findings: Sequence[HealthFinding], now_ns: int) -> str:
        """Take the critical findings of a look at the present, and return the text for those that are news."""
        before = self._critical_ns
        known = {}
        for key, seen_ns in (before or {}).items():
            was_in_last_look = seen_ns == self._looked_ns
            if was_in_last_look or now_ns - seen_ns < _FORGOTTEN_NS:
                known[key] = seen_ns
        self._critical_ns = known | {finding.key: now_ns for finding in findings}
        self._looked_ns = now_ns
        if before is None or now_ns - self._failed_ns < _CONSEQUENCES_NS:
            return ""
        new = (finding for finding in findings if finding.key not in known and not self._is_of_absent_node(finding))
        return _first_and_more([f"{finding.title}." for finding in new])

    def _is_of_absent_node(self, finding: HealthFinding) -> bool:
        return any(subject.kind == "node" and subject.id in self._absent for subject in finding.objects)


def _last_failure_ns(outage: IncidentAccount) -> int:
    return max([outage.began_ns, *(part.spans[0].began_ns for part in outage.parts if part.spans)])


def _is_absent_node(part: IncidentPart) -> bool:
    return part.node is not None and any(span.ended_ns is None for span in part.spans)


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
        self._account_revision = self._bridge.account.revision()
        self._outage_key = ""
        """The outage of the last notification, if it was about one."""
        self._last_line = ""
        """What was last added to the window's notice, which also lists other messages."""
        self._outage_line = ("", "")
        """The line about an outage, and its key. It follows the account, and goes when the nodes are back."""
        self._finding_lines: dict[str, set[str]] = {}
        """The lines about critical findings, with their keys. Each goes when Health has none of them anymore."""
        self._waiting_findings: list[HealthFinding] | None = None
        """The critical ones of the last look, until it's clear whether an outage explains them."""
        self._nodes_up_at_look: set[NodeId] = set()
        self._news.note_nodes_up(self._nodes_up(), self._bridge.present_ns)
        self._tray: QSystemTrayIcon | None = None
        if QSystemTrayIcon.isSystemTrayAvailable() and QSystemTrayIcon.supportsMessages():
            self._tray = QSystemTrayIcon(program_icon(), self)
            self._tray.setToolTip(tr("hvgui follows {name}", name=self._bridge.name))
            self._tray.messageClicked.connect(self._show_news)
            self._tray.activated.connect(self._show_window)
            self._tray.show()
        self._bridge.frame_arrived.connect(self._look_for_outages)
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
        if not self._bridge.is_in_past:
            nodes_up = self._nodes_up()
            if self._news.note_nodes_up(nodes_up, self._bridge.present_ns):
                self._withdraw_notice()
            if nodes_up - self._nodes_up_at_look:
                self._waiting_findings = None  # A node is back, so only the next look tells what is left of them.
            self._report_findings()

    def _nodes_up(self) -> set[NodeId]:
        nodes = self._bridge.cluster.nodes.values()
        return {node.id for node in nodes if node.is_up and node.unanswered_since_ns is None}

    def _report_outages(self) -> None:
        news = self._news.of_outages(self._outages, self._bridge.present_ns)
        if not news:
            self._update_notice()
            return
        self._withdraw_notice()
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
        critical = [finding for finding in report.open_findings if finding.severity is HealthSeverity.CRITICAL]
        keys = {finding.key for finding in critical}
        for line, reported_keys in list(self._finding_lines.items()):
            if keys.isdisjoint(reported_keys):
                self._window.notice.withdraw(line)
                del self._finding_lines[line]
        self._waiting_findings = critical
        self._nodes_up_at_look = self._nodes_up()
        self._report_findings()

    def _report_findings(self) -> None:
        critical = self._waiting_findings
        if critical is None or self._news.awaits_outage(self._bridge.present_ns):
            return
        self._waiting_findings = None
        if text := self._news.of_findings(critical, self._bridge.time_ns):
            self._report(text)
            self._finding_lines[self._last_line] = {finding.key for finding in critical}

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
