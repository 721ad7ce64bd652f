"""Joins what the others saw of a node with what its own log says: why it was gone, and until when."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise

from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.cluster.results.incident import IncidentPartKind, SpanState, Symptom
from hvgui.lab.incidents.from_logs.entries import (
    MINUTE_MS,
    NEVER_MS,
    LogEntry,
    entries_between,
    first_between,
    node_key,
)
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning
from hvgui.lab.incidents.from_logs.failures import BY_BEGINNING, FailureIndex, LoggedFailure, LoggedState
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs
from hvgui.lab.incidents.from_logs.lost_nodes import fitting_restarts, lost_nodes
from hvgui.lab.incidents.from_logs.restarts import LoggedRestart, alive_stamp_ms, restarts_in

_LATE_REPORT_MS = 10 * MINUTE_MS
_JOINING_MS = 30 * MINUTE_MS
_TOLD_OF_OWN_QUARANTINE = 1676
_ABOUT_A_NODE = (
    *(EventMeaning.JOINED, EventMeaning.SERVICE_STOPPED, EventMeaning.NOT_ISOLATED, EventMeaning.MONITORED),
    *(EventMeaning.ROLE_MOVED, EventMeaning.KEPT_IN_QUARANTINE),
)
_Candidates = Sequence[tuple[LoggedFailure, list[LoggedRestart]]]


def node_failures(logs: JoinedLogs, heartbeat_limit_ms: int) -> list[LoggedFailure]:
    """Return every time that a node was out of the cluster, also after an orderly stop."""
    restarts = {node: restarts_in(entries) for node, entries in logs.by_node.items()}
    histories = {node: _NodeHistory(node, logs) for node in logs.node_names}
    for entry in logs.of(*_ABOUT_A_NODE):
        node = _subject_of(entry)
        if node in histories:
            histories[node].about[entry.sign].append(entry)
    for loss in lost_nodes(logs, restarts):
        loss.began_ms -= heartbeat_limit_ms
        histories[loss.name].add_loss(loss)
    return [failure for node, history in histories.items() for failure in history.failures(restarts.get(node, []))]


def move_target(move: LogEntry) -> str:
    """Return where a role moves. An old 1641 has no source, and after a node's loss the source is a survivor."""
    return node_key(move.event.fields[:3][-1])


def _subject_of(entry: LogEntry) -> str:
    if entry.sign is EventMeaning.ROLE_MOVED:
        return move_target(entry)
    if (
        entry.sign in (EventMeaning.JOINED, EventMeaning.SERVICE_STOPPED)
        or entry.event.number == _TOLD_OF_OWN_QUARANTINE
    ):
        return entry.node
    return entry.named_node


class _NodeHistory:
    """Finds all failures of one node, from its losses, its restarts and the entries about it."""

    def __init__(self, node: str, logs: JoinedLogs) -> None:
        self.about: dict[EventMeaning, list[LogEntry]] = defaultdict(list)
        self._node = node
        self._logs = logs
        self._losses: list[LoggedFailure] = []
        self._restart_of: dict[LoggedFailure, LoggedRestart] = {}

    def add_loss(self, loss: LoggedFailure) -> None:
        if self._losses and self._is_same_loss(self._losses[-1], loss):
            self._losses[-1].evidence += loss.evidence
        else:
            self._losses.append(loss)

    def _is_same_loss(self, earlier: LoggedFailure, later: LoggedFailure) -> bool:
        if later.noticed_ms - earlier.noticed_ms > _LATE_REPORT_MS or later.was_alive != earlier.was_alive:
            return False
        if first_between(self.about[EventMeaning.JOINED], earlier.noticed_ms, later.noticed_ms):
            return False
        earlier_reports = {(entry.node, entry.sign) for entry in earlier.evidence}
        return earlier_reports.isdisjoint((entry.node, entry.sign) for entry in later.evidence)

    def failures(self, restarts: list[LoggedRestart]) -> list[LoggedFailure]:
        """Return the node's failures in order of time, each with its cause, states and end."""
        self._match(restarts)
        matched = set(self._restart_of.values())
        # A start alone may be the first event that the log still has.
        with_end = [restart for restart in restarts if restart.stop is not None or restart.is_unclean]
        failures = self._losses + [self._unreported(restart) for restart in with_end if restart not in matched]
        # Each of the next steps adds what lies outside the failures so far, so it needs their ends.
        self._find_ends(failures)
        failures += self._service_stops(FailureIndex(failures))
        self._find_ends(failures)
        failures += self._unreported_quarantines(FailureIndex(failures))
        self._find_ends(failures)
        next_beginnings_ms = [*(failure.began_ms for failure in failures[1:]), NEVER_MS]
        for failure, next_ms in zip(failures, next_beginnings_ms, strict=False):
            self._find_states(failure)
            self._find_quarantine(failure, next_ms)
        return failures

    # Causes

    def _match(self, restarts: list[LoggedRestart]) -> None:
        """Explain losses by restarts, unless the two could also be paired in another way."""
        candidates = [(loss, self._candidates(loss, restarts)) for loss in self._losses if not loss.was_alive]
        from_start = _paired_in_order(candidates)
        from_end = _paired_in_order([(loss, fitting[::-1]) for loss, fitting in reversed(candidates)])
        for loss, restart in from_start.items():
            if from_end.get(loss) is restart:
                self._explain(loss, restart)

    def _candidates(self, loss: LoggedFailure, restarts: list[LoggedRestart]) -> list[LoggedRestart]:
        candidates = []
        for restart in fitting_restarts(restarts, loss.noticed_ms, loss.slack_ms):
            started_ms = restart.started_ms or loss.noticed_ms
            from_ms = min(started_ms, loss.noticed_ms + MINUTE_MS)
            # Otherwise, the start that followed this loss may have been overwritten.
            is_next = self._logs.coverage.covers(self._node, WindowsLog.SYSTEM, from_ms, started_ms)
            if started_ms - from_ms > _JOINING_MS and alive_stamp_ms(restart) is None:
                # The node may have rejoined, and ended much later for another reason.
                is_next &= self._logs.coverage.covers(self._node, WindowsLog.CLUSTER, from_ms, started_ms)
            was_back = first_between(self.about[EventMeaning.ROLE_MOVED], from_ms, started_ms - loss.slack_ms)
            if is_next and not was_back:
                candidates.append(restart)
        return candidates

    def _explain(self, failure: LoggedFailure, restart: LoggedRestart) -> None:
        self._restart_of[failure] = restart
        failure.cause = restart.cause
        failure.stop_code = restart.stop_code
        failure.requested_by = restart.requested_by
        failure.evidence += restart.entries
        failure.windows_ended = True
        failure.is_orderly = restart.stop is not None and not restart.is_unclean
        if failure.is_orderly and restart.stop is not None:
            failure.began_ms = min(failure.began_ms, restart.entries[0].time_ms)
            failure.left_ms = self._service_stop_before(restart.stop).time_ms

    def _service_stop_before(self, shutdown: LogEntry) -> LogEntry:
        stops = entries_between(
            self.about[EventMeaning.SERVICE_STOPPED], shutdown.time_ms - _LATE_REPORT_MS, shutdown.time_ms
        )
        if not stops or first_between(self.about[EventMeaning.JOINED], stops[-1].time_ms, shutdown.time_ms):
            return shutdown
        return stops[-1]

    def _unreported(self, restart: LoggedRestart) -> LoggedFailure:
        """Return the failure for a restart that no other node has reported."""
        first = restart.entries[0]
        if restart.stop is None:
            first = restart.entries[len(restart.requests)]
        failure = LoggedFailure(IncidentPartKind.NODE, self._node, first.time_ms, [first])
        self._explain(failure, restart)
        if restart.stop is None:
            # Event 6008 can be many minutes early, so it dates the incident, but no VM's downtime.
            failure.has_known_beginning = False
            if restart.last_alive_ms is not None and alive_stamp_ms(restart) is not None:
                failure.began_ms = restart.last_alive_ms + 1
        return failure

    def _service_stops(self, others: FailureIndex) -> Iterator[LoggedFailure]:
        for stop in self.about[EventMeaning.SERVICE_STOPPED]:
            during = others.latest(self._node, stop.time_ms + MINUTE_MS)
            if during is None or not during.lasts_until(stop.time_ms):
                failure = LoggedFailure(IncidentPartKind.NODE, self._node, stop.time_ms, [stop], is_orderly=True)
                failure.symptom = Symptom.SERVICE_STOPPED
                yield failure

    def _unreported_quarantines(self, others: FailureIndex) -> Iterator[LoggedFailure]:
        """Yield a loss for the first refusal of each quarantine whose beginning isn't in the logs."""
        refused_ms = None
        for refusal in self.about[EventMeaning.KEPT_IN_QUARANTINE]:
            during = others.latest(self._node, refusal.time_ms)
            if during is not None and during.lasts_until(refusal.time_ms):
                continue
            if refused_ms is None or first_between(self.about[EventMeaning.JOINED], refused_ms, refusal.time_ms):
                refused_ms = refusal.time_ms
                yield LoggedFailure(IncidentPartKind.NODE, self._node, refused_ms, [refusal], has_known_beginning=False)

    # Times

    def _find_ends(self, failures: list[LoggedFailure]) -> None:
        """Sort the failures, and end each with the node's return, if that came before the next failure."""
        failures.sort(key=BY_BEGINNING)
        for failure, following in pairwise(failures):
            failure.ended_ms = self._return_ms(failure, following.began_ms)
        if failures:
            failures[-1].ended_ms = self._return_ms(failures[-1], NEVER_MS)

    def _return_ms(self, failure: LoggedFailure, latest_ms: int) -> int | None:
        restart = self._restart_of.get(failure)
        if restart is not None and restart.started_ms is not None:
            join = first_between(self.about[EventMeaning.JOINED], restart.started_ms, restart.started_ms + _JOINING_MS)
            if join is None or join.time_ms > latest_ms:
                return max(failure.noticed_ms, restart.started_ms)
            return max(failure.noticed_ms, join.time_ms)
        join = first_between(self.about[EventMeaning.JOINED], failure.noticed_ms, latest_ms)
        move = first_between(self.about[EventMeaning.ROLE_MOVED], failure.noticed_ms + MINUTE_MS, latest_ms)
        if join is None and failure.was_alive:
            join = first_between(self.about[EventMeaning.NOT_ISOLATED], failure.noticed_ms, latest_ms)
        return min((entry.time_ms for entry in (join, move) if entry is not None), default=None)

    def _find_states(self, failure: LoggedFailure) -> None:
        absent_state = SpanState.DOWN
        if not failure.has_known_beginning:
            absent_state = SpanState.UNKNOWN
        failure.states = [LoggedState(failure.began_ms, absent_state)]
        restart = self._restart_of.get(failure)
        if restart is not None and restart.stop is not None:
            failure.states = [LoggedState(restart.stop.time_ms, absent_state)]
        reports = {entry.sign: entry for entry in failure.evidence if _is_about(entry, self._node)}
        if EventMeaning.ISOLATED in reports:
            failure.states = [LoggedState(failure.began_ms, SpanState.ISOLATED)]
            isolated_ms = reports[EventMeaning.ISOLATED].time_ms
            if failure.has_known_beginning and failure.began_ms < isolated_ms:
                failure.states = [
                    LoggedState(failure.began_ms, absent_state),
                    LoggedState(isolated_ms, SpanState.ISOLATED),
                ]
            ends = [
                first_between(self.about[sign], isolated_ms, failure.ended_ms or NEVER_MS)
                for sign in (EventMeaning.NOT_ISOLATED, EventMeaning.MONITORED)
            ]
            if ends_ms := [end.time_ms for end in ends if end is not None]:
                failure.states.append(LoggedState(min(ends_ms), absent_state))

    def _find_quarantine(self, failure: LoggedFailure, next_ms: int) -> None:
        # The node that has decided on it may not have been read. Each refusal to join also shows it.
        until_ms = min(failure.ended_ms or NEVER_MS, next_ms)
        refusals = entries_between(self.about[EventMeaning.KEPT_IN_QUARANTINE], failure.began_ms, until_ms)
        reports = [entry for entry in failure.evidence if entry.sign is EventMeaning.QUARANTINED]
        signs = [*(entry for entry in reports if _is_about(entry, self._node)), *refusals]
        if signs:
            failure.quarantine = signs[0]
            failure.evidence += refusals
            since_ms = max(signs[0].time_ms, failure.states[-1].since_ms)
            failure.states.append(LoggedState(since_ms, SpanState.QUARANTINED))


def _is_about(entry: LogEntry, node: str) -> bool:
    return bool(entry.event.fields) and entry.named_node == node


def _paired_in_order(candidates: _Candidates) -> dict[LoggedFailure, LoggedRestart]:
    """Give each loss, in the given order, the first of its fitting restarts that is still free."""
    losses: dict[LoggedRestart, LoggedFailure] = {}
    for loss, fitting in candidates:
        free = [restart for restart in fitting if restart not in losses]
        if free:
            losses[free[0]] = loss
    return {loss: restart for restart, loss in losses.items()}
