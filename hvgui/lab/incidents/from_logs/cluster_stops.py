"""Finds the times in which no node was in the cluster. Each of those absences may look harmless by itself."""

from collections import defaultdict
from collections.abc import Container, Sequence
from typing import NamedTuple

from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, NEVER_MS
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning
from hvgui.lab.incidents.from_logs.failures import BY_BEGINNING, ClusterStop, LoggedFailure
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs

_SHORTEST_RESTART_MS = 2 * MINUTE_MS
"""What is assumed of an absence whose beginning or end isn't logged."""
_ORDERLY_LEAD_MS = 6 * 60 * MINUTE_MS
_FAILURE_LEAD_MS = 30 * MINUTE_MS
"""A node that has left longer before the last one keeps its own incident."""


class _TimeAway(NamedTuple):
    """A time in which a node was certainly out of the cluster."""

    from_ms: int
    until_ms: int
    failure: LoggedFailure


def mark_cluster_stops(logs: JoinedLogs, failures: Sequence[LoggedFailure], still_down: Container[str]) -> None:
    """Set `cluster_stop` and `lost_quorum` on each node's failure that was part of a stop of the whole cluster.

    `still_down` has the keys of the nodes that were out of the cluster when it was read.
    """
    by_node = defaultdict(list)
    for failure in sorted(failures, key=BY_BEGINNING):
        by_node[failure.name].append(failure)
    absences = []
    for node, node_failures in by_node.items():
        for failure in node_failures:
            is_lasting = failure is node_failures[-1] and node in still_down
            if (absence := _certain_absence(failure, is_lasting=is_lasting)) is not None:
                absences.append(absence)
    slack_ms = logs.slack_ms(*logs.node_names)
    # Go through the departures in order. The cluster had stopped if one comes before any other node has returned.
    latest: dict[str, _TimeAway] = {}
    for absence in sorted(absences, key=lambda absence: absence.from_ms):
        latest[absence.failure.name] = absence
        if len(latest) < len(logs.node_names):
            continue
        first_back = min(latest.values(), key=lambda other: other.until_ms)
        if first_back.until_ms - absence.from_ms > slack_ms:
            _mark(list(latest.values()), absence, first_back)


def _certain_absence(failure: LoggedFailure, *, is_lasting: bool) -> _TimeAway | None:
    from_ms = failure.noticed_ms
    if failure.was_alive:
        # It may have been on the side that went on, unless it says itself that it has stopped.
        stops = [
            entry for entry in failure.evidence if entry.sign is EventMeaning.NO_QUORUM and entry.node == failure.name
        ]
        if not stops:
            return None
        from_ms = stops[0].time_ms
    elif failure.left_ms is not None:
        from_ms = failure.left_ms
    elif not failure.has_known_beginning:
        from_ms -= _SHORTEST_RESTART_MS
    if failure.ended_ms is not None:
        return _TimeAway(from_ms, failure.ended_ms, failure)
    if is_lasting:
        return _TimeAway(from_ms, NEVER_MS, failure)
    return _TimeAway(from_ms, from_ms + _SHORTEST_RESTART_MS, failure)


def _mark(absences: list[_TimeAway], last_to_leave: _TimeAway, first_back: _TimeAway) -> None:
    stop = ClusterStop(last_to_leave.from_ms, None)
    if all(absence.failure.has_known_beginning for absence in absences):
        stop = ClusterStop(last_to_leave.from_ms, first_back.failure.ended_ms)
    for absence in absences:
        lead_ms = _FAILURE_LEAD_MS
        if absence.failure.is_orderly:
            lead_ms = _ORDERLY_LEAD_MS
        if stop.began_ms - absence.from_ms <= lead_ms:
            absence.failure.cluster_stop = stop
            absence.failure.lost_quorum = True
