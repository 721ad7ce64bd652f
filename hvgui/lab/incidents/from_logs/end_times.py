"""Decides when an incident in the logs was over, and whether any event shows that."""

from hvgui.cluster.results.incident import OF_ROLES, IncidentKind, IncidentPartKind, SpanState, VmRecovery, WorkEnding
from hvgui.lab.incidents.from_logs.entries import SECOND_MS
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning
from hvgui.lab.incidents.from_logs.failures import LoggedFailure, LoggedInterruption


def last_known_ms(kind: IncidentKind, failures: list[LoggedFailure], interruptions: list[LoggedInterruption]) -> int:
    """Return when the last VM was back. If that isn't known, the return of what had failed counts."""
    moments_ms = [failure.noticed_ms for failure in failures]
    if kind is IncidentKind.CHANGES:
        return max(moments_ms)
    for failure in failures:
        if failure.kind is not IncidentPartKind.NODE and not _has_ended(failure):
            moments_ms.append(failure.last_sign_ms)
        elif failure.kind in OF_ROLES or kind is IncidentKind.PROBLEM:
            moments_ms.append(failure.ended_ms or 0)
        moments_ms += [role.ended_ms or 0 for role in failure.roles]
    moments_ms += [interruption.ended_ms or interruption.states[-1].since_ms for interruption in interruptions]
    if (
        kind is IncidentKind.MAINTENANCE
        or not interruptions
        or any(interruption.ended_ms is None for interruption in interruptions)
    ):
        moments_ms += [failure.ended_ms or failure.states[-1].since_ms for failure in failures if failure.states]
    return max(moments_ms)


def _has_ended(failure: LoggedFailure) -> bool:
    """Return whether an event shows the end: that all its VMs ran again, or without any, that the part was back."""
    interruptions = [*failure.interruptions, *failure.roles]
    if interruptions and all(interruption.ended_ms is not None for interruption in interruptions):
        return True
    for interruption in interruptions:
        has_stopped = (
            interruption.recovery is VmRecovery.LEFT_OFF or interruption.states[-1].state is not SpanState.UNKNOWN
        )
        if interruption.ended_ms is None and has_stopped:
            return False
    if failure.kind in (IncidentPartKind.VOLUME, IncidentPartKind.WITNESS) and failure.symptom is None:
        return False  # These only end with their last error.
    return failure.ended_ms is not None


def is_end_known(failures: list[LoggedFailure]) -> bool:
    """Return whether events show the end of an incident.

    An outage is over when its VMs are back, even if a volume or a node isn't known to be.
    """
    deciding = [failure for failure in failures if failure.interruptions or failure.roles] or failures
    role_failures = [failure for failure in failures if failure.kind in OF_ROLES]
    return all(map(_has_ended, [*deciding, *role_failures]))


def is_given_up(failure: LoggedFailure) -> bool:
    """Return whether the cluster has stopped trying to start a role, and no event shows it online since."""
    if failure.kind not in OF_ROLES or failure.ended_ms is not None:
        return False
    return any(entry.sign is EventMeaning.ROLE_GIVEN_UP for entry in failure.evidence)


def stopped_seconds(failures: list[LoggedFailure]) -> float | None:
    """Return for how long no node was in the cluster. None: that didn't happen, or its length isn't known."""
    stops = {failure.cluster_stop for failure in failures if failure.cluster_stop is not None}
    if not stops or any(stop.ended_ms is None for stop in stops):
        return None
    return sum((stop.ended_ms or 0) - stop.began_ms for stop in stops) / SECOND_MS


def maintenance_ending(restarts: list[LoggedFailure]) -> WorkEnding:
    """Return how the restarts of a maintenance ended."""
    if any(restart.ended_ms is None for restart in restarts):
        return WorkEnding.UNKNOWN
    return WorkEnding.COMPLETED
