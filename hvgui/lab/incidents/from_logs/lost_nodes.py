"""Decides which nodes the cluster lost. Event 1135 alone doesn't tell: a node that is cut off names all the others."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Mapping, Sequence

from hvgui.cluster.results.incident import IncidentCause, IncidentPartKind
from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, SECOND_MS, LogEntry, entries_between
from hvgui.lab.incidents.from_logs.event_schemas import REPORTS_OF_LOSS, EventMeaning
from hvgui.lab.incidents.from_logs.failures import LoggedFailure
from hvgui.lab.incidents.from_logs.joined_logs import KNOWN_CLOCK_SLACK_MS, JoinedLogs
from hvgui.lab.incidents.from_logs.restarts import LoggedRestart

_REGROUP_MS = 30 * SECOND_MS
_ARBITRATION_MS = 2 * MINUTE_MS
"""A node may try to get the witness for a while before it gives up."""
_REJOIN_MS = 10 * MINUTE_MS
_AT_ONCE_MS = 5 * SECOND_MS


def lost_nodes(logs: JoinedLogs, restarts: Mapping[str, Sequence[LoggedRestart]]) -> list[LoggedFailure]:
    """Return each loss of a node, beginning when it was noticed. Only nodes that were cut off get a cause here."""
    regroups: list[list[LogEntry]] = []
    for entry in logs.of(*REPORTS_OF_LOSS, EventMeaning.NO_QUORUM):
        if not regroups or not _continues(regroups[-1], entry):
            regroups.append([])
        regroups[-1].append(entry)
    return [loss for entries in regroups for loss in _Regroup(entries, logs, restarts).losses()]


def _continues(regroup: list[LogEntry], entry: LogEntry) -> bool:
    if entry.time_ms - regroup[0].time_ms > _ARBITRATION_MS:
        return False
    return entry.sign is EventMeaning.NO_QUORUM or entry.time_ms - regroup[-1].time_ms <= _REGROUP_MS


def fitting_restarts(restarts: Sequence[LoggedRestart], noticed_ms: int, slack_ms: int) -> list[LoggedRestart]:
    """Return the restarts of a node during which the others can have missed it."""
    first = bisect_left(restarts, noticed_ms - slack_ms, key=_latest_report_ms)
    fitting = []
    for index in range(first, len(restarts)):
        restart = restarts[index]
        if restart.last_alive_ms is not None and restart.last_alive_ms > noticed_ms + slack_ms:
            break
        # A clean stop usually gives no 1135, so it only explains one that follows at once.
        if restart.stop is None or abs(noticed_ms - restart.stop.time_ms) <= MINUTE_MS:
            fitting.append(restart)
    return fitting


def _latest_report_ms(restart: LoggedRestart) -> int:
    return restart.started_ms or restart.entries[-1].time_ms + MINUTE_MS


class _Regroup:
    """What the nodes said about each other at one change of the membership."""

    def __init__(
        self, entries: list[LogEntry], logs: JoinedLogs, restarts: Mapping[str, Sequence[LoggedRestart]]
    ) -> None:
        self._entries = entries
        self._logs = logs
        self._restarts = restarts
        self._without_quorum = {entry.node for entry in entries if entry.sign is EventMeaning.NO_QUORUM}
        self._reports_about: dict[str, list[LogEntry]] = defaultdict(list)
        self._named_by: dict[str, set[str]] = defaultdict(set)
        """The nodes that each one has removed."""
        for entry in entries:
            if entry.sign is not EventMeaning.NO_QUORUM:
                self._reports_about[entry.named_node].append(entry)
            if entry.sign is EventMeaning.REMOVED and entry.named_node != entry.node:
                self._named_by[entry.node].add(entry.named_node)
        # A node has "ended" if its own log shows a restart. An "outsider" kept running, but outside the cluster.
        self._ended = {node for node in self._reports_about if self._has_ended(node)}
        self._outsiders = {node for node in logs.node_names if self._is_outside(node)}

    def losses(self) -> list[LoggedFailure]:
        lost = self._outsiders | self._ended
        lost |= {node for node in self._reports_about if self._trusted_reports(node)}
        if all(entry.node in self._outsiders for entry in self._entries):
            lost |= {node for node in self._reports_about.keys() - lost if self._has_rejoined(node)}
        losses = [self._loss(node) for node in sorted(lost)]
        # One node's 1177 doesn't mean that the cluster stopped: the other side may have gone on.
        has_stopped = bool(self._without_quorum) and self._without_quorum | self._ended >= self._logs.node_names.keys()
        for loss in losses:
            loss.lost_quorum = has_stopped
        return losses

    def _opponents(self, node: str) -> set[str]:
        """Return the nodes that name this one, and that it names. Both were alive then."""
        mutual = {other for other in self._named_by[node] if node in self._named_by[other]}
        return {other for other in mutual if not self._may_have_failed_in_turn(node, other)}

    def _may_have_failed_in_turn(self, *nodes: str) -> bool:
        """Unknown clocks can make two losses look simultaneous, although the first node had returned in between."""
        slack_ms = self._logs.slack_ms(*nodes)
        if slack_ms == KNOWN_CLOCK_SLACK_MS or not self._without_quorum.isdisjoint(nodes):
            return False
        for node in nodes:
            reported_ms = next(entry.time_ms for entry in self._entries if entry.node == node)
            earlier = entries_between(self._logs.by_node[node], reported_ms - slack_ms, reported_ms)
            if any(entry.sign is EventMeaning.JOINED for entry in earlier):
                return True
        return False

    def _has_ended(self, node: str) -> bool:
        if self._opponents(node) or node in self._without_quorum:
            return False
        report = self._reports_about[node][0]
        slack_ms = self._logs.slack_ms(node, report.node)
        return bool(fitting_restarts(self._restarts.get(node, ()), report.time_ms, slack_ms))

    def _has_rejoined(self, node: str) -> bool:
        """Return whether a node's own log confirms that it was out of the cluster."""
        reported_ms = self._reports_about[node][0].time_ms
        later = entries_between(self._logs.by_node.get(node, ()), reported_ms, reported_ms + _REJOIN_MS)
        return any(entry.sign is EventMeaning.JOINED for entry in later)

    def _is_outside(self, node: str) -> bool:
        if node in self._without_quorum:
            return True
        opponents = self._opponents(node)
        if opponents:
            rivals = opponents - self._without_quorum
            return any(self._weakness(node) >= self._weakness(rival) for rival in rivals)
        # A node that loses most of the cluster at once is in the minority, even if its 1177 wasn't read.
        missed = self._named_by[node] - self._ended
        if 2 * len(missed) <= len(self._logs.node_names):
            return False
        times_ms = [self._reports_about[other][0].time_ms for other in missed]
        return max(times_ms) - min(times_ms) <= _AT_ONCE_MS

    def _weakness(self, node: str) -> tuple[int, bool]:
        """Return a sort key for two nodes that name each other. The greater one is taken to be outside."""
        is_isolated = any(report.sign is not EventMeaning.REMOVED for report in self._reports_about.get(node, ()))
        return len(self._named_by[node]), is_isolated

    def _trusted_reports(self, node: str) -> list[LogEntry]:
        return [report for report in self._reports_about.get(node, ()) if report.node not in self._outsiders]

    def _loss(self, node: str) -> LoggedFailure:
        reports = self._reports_about.get(node, [])
        own_entries = [entry for entry in self._entries if entry.node == node and node in self._outsiders]
        signs = self._trusted_reports(node) or own_entries or reports
        loss = LoggedFailure(IncidentPartKind.NODE, node, signs[0].time_ms, signs, evidence=[*reports, *own_entries])
        loss.slack_ms = self._logs.slack_ms(node, signs[0].node)
        loss.is_reported = True
        loss.was_alive = node in self._outsiders
        if loss.was_alive and (self._opponents(node) or self._trusted_reports(node)):
            loss.cause = IncidentCause.CUT_OFF
        elif loss.was_alive and self._named_by[node]:
            loss.is_effect = self._named_by[node] <= self._ended
        return loss
