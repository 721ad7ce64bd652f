"""Finds failures of volumes, networks and the witness. Their events also follow when a node leaves, as mere effects."""

from hvgui.cluster.results.incident import IncidentCause, IncidentPartKind, SpanState
from hvgui.cluster.values.error_table import CSV_AUTO_PAUSE
from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, SECOND_MS, LogEntry, entries_between
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning
from hvgui.lab.incidents.from_logs.failures import FailureIndex, LoggedFailure, LoggedState
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs

AUTOMATIC_PAUSE = f"{CSV_AUTO_PAUSE:x}"
"""A few of these are normal, for example during a backup."""
_TIMEOUT = "c00000b5"
_TIMEOUT_DELAY_MS = 2 * MINUTE_MS
"""A timeout is logged 2 to 4 minutes after the stall began."""
_AFTER_KNOWN_FAILURE = 5157
"""The variant of event 5120 that is logged when the cluster already knows of a failure."""
_AT_ONCE_MS = 15 * SECOND_MS
_SAME_STALL_MS = 5 * MINUTE_MS
_WITNESS_RETRY_MS = 65 * MINUTE_MS
_USUAL_ABSENCE_MS = 30 * MINUTE_MS


def volume_failures(logs: JoinedLogs, nodes: FailureIndex) -> list[LoggedFailure]:
    """Return the pauses and losses of volumes. These logs don't have their ends, so each ends with its last event."""
    failures = []
    latest: dict[str, LoggedFailure] = {}
    joins = logs.of(EventMeaning.JOINED)
    for entry in logs.of(EventMeaning.VOLUME_PAUSED, EventMeaning.VOLUME_LOST):
        name = entry.event.fields[0]
        status = entry.event.fields[2].lower()
        if entry.sign is EventMeaning.VOLUME_PAUSED and AUTOMATIC_PAUSE in status:
            continue
        recent_joins = entries_between(joins, entry.time_ms - MINUTE_MS, entry.time_ms)
        if is_logged_outside(entry, nodes) or any(join.node == entry.node for join in recent_joins):
            continue
        failure = latest.get(name)
        if failure is None or not failure.lasts_until(entry.time_ms - _SAME_STALL_MS):
            failure = _new_failure(IncidentPartKind.VOLUME, name, IncidentCause.UNKNOWN, entry)
            if _TIMEOUT in status:
                failure.began_ms -= _TIMEOUT_DELAY_MS
            failure.states = [LoggedState(failure.began_ms, SpanState.UNKNOWN)]
            latest[name] = failure
            failures.append(failure)
        else:
            failure.first_signs.append(entry)
        failure.ended_ms = entry.time_ms
    return failures


def volume_cause(failure: LoggedFailure, nodes: FailureIndex) -> IncidentCause:
    """Return whether the storage is to blame, once the VMs are known. A volume also pauses for a new coordinator."""
    for absence in nodes.latest_of_each(failure.noticed_ms + _AT_ONCE_MS):
        if all(abs(entry.time_ms - absence.noticed_ms) <= _AT_ONCE_MS for entry in failure.first_signs):
            return IncidentCause.UNKNOWN
    if any(entry.event.number != _AFTER_KNOWN_FAILURE for entry in failure.first_signs):
        return IncidentCause.STORAGE
    if any(interruption.began_ms >= failure.noticed_ms - _AT_ONCE_MS for interruption in failure.interruptions):
        return IncidentCause.STORAGE
    return IncidentCause.UNKNOWN


def is_logged_outside(entry: LogEntry, nodes: FailureIndex) -> bool:
    """Return whether a node was out of the cluster when it logged an entry. It has no access to volumes then."""
    absence = nodes.absence_at(entry)
    return absence is not None and entry.time_ms <= _latest_effect_ms(absence)


def witness_failures(logs: JoinedLogs) -> list[LoggedFailure]:
    """Return the failures of the witness, each with its retries."""
    failures: list[LoggedFailure] = []
    for entry in logs.of(EventMeaning.WITNESS_FAILED):
        if not failures or not failures[-1].lasts_until(entry.time_ms - _WITNESS_RETRY_MS):
            failures.append(_new_failure(IncidentPartKind.WITNESS, entry.event.fields[0], IncidentCause.WITNESS, entry))
        else:
            failures[-1].first_signs.append(entry)
        failures[-1].ended_ms = entry.time_ms
    return failures


def network_failures(logs: JoinedLogs) -> list[LoggedFailure]:
    """Return the failures of networks, and of single nodes' adapters."""
    failures = []
    latest: dict[tuple[str, ...], LoggedFailure] = {}
    for entry in logs.of(EventMeaning.NETWORK_FAILED, EventMeaning.NETWORK_UP):
        fields = entry.event.fields
        failure = latest.get(fields)
        if entry.sign is EventMeaning.NETWORK_UP:
            if failure is not None:
                failure.ended_ms = entry.time_ms
                failure.evidence.append(entry)
                del latest[fields]
        elif failure is None or entry.time_ms - failure.began_ms > _SAME_STALL_MS:
            failure = _new_failure(IncidentPartKind.NETWORK, fields[-1], IncidentCause.NETWORK, entry)
            if len(fields) > 1:
                failure.reached_from = fields[1]
            latest[fields] = failure
            failures.append(failure)
        else:
            failure.evidence.append(entry)
    return failures


def accompanies_node(failure: LoggedFailure, nodes: FailureIndex) -> bool:
    """Return whether a failure was noticed while a node left or was away, and so may only be an effect of that."""
    noticed_ms = failure.noticed_ms
    if failure.kind is IncidentPartKind.WITNESS:
        noticed_ms = failure.first_signs[-1].time_ms  # A witness that keeps failing is more than an effect.
    for absence in nodes.latest_of_each(failure.noticed_ms + MINUTE_MS):
        latest_ms = min(_latest_effect_ms(absence), absence.states[0].since_ms + _USUAL_ABSENCE_MS)
        if noticed_ms <= latest_ms + MINUTE_MS:
            return True
    return False


def _latest_effect_ms(absence: LoggedFailure) -> int:
    return absence.ended_ms or absence.began_ms + _USUAL_ABSENCE_MS


def _new_failure(kind: IncidentPartKind, name: str, cause: IncidentCause, entry: LogEntry) -> LoggedFailure:
    return LoggedFailure(kind, name, entry.time_ms, [entry], cause, states=[LoggedState(entry.time_ms, SpanState.DOWN)])
