"""Decides which failures are one incident, and which of them comes first."""

from collections.abc import Iterable, Iterator

from hvgui.cluster.results.incident import IncidentKind, IncidentPartKind, Symptom
from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, SECOND_MS
from hvgui.lab.incidents.from_logs.failures import BY_BEGINNING, LoggedFailure
from hvgui.lab.incidents.from_logs.interruptions import RECOVERY_MS

# The longest pauses between two failures of one incident:
_TOGETHER_MS = MINUTE_MS
"""In an outage."""
_NEXT_TURN_MS = 90 * MINUTE_MS
"""Between the restarts of a maintenance."""
_ONE_SITTING_MS = 30 * MINUTE_MS
"""Between the stops of VMs that an administrator makes in one go."""
_ONE_DRAIN_MS = 5 * MINUTE_MS
"""Between problems, such as the failed migrations of one drain."""

_STARTS_APART_MS = 5 * MINUTE_MS
"""Nodes that have ended together, so that none logged it, take different times to start."""
_UNNOTICED_MS = 20 * SECOND_MS
"""A node's effects on volumes and VMs can be logged before the cluster misses it."""


def gather(failures: Iterable[LoggedFailure]) -> Iterator[tuple[IncidentKind, list[LoggedFailure]]]:
    """Return the failures of each incident, beginning with the one that gives it its cause."""
    outages = []
    restarts = []
    for failure in sorted(failures, key=BY_BEGINNING):
        if failure.is_of_guest:
            # No event connects a guest's crash with anything else of that time.
            yield IncidentKind.OUTAGE, [failure]
        elif _is_outage(failure):
            outages.append(failure)
        elif failure.windows_ended:
            restarts.append(failure)
    for group in _overlapping(outages, _TOGETHER_MS):
        yield IncidentKind.OUTAGE, sorted(group, key=_order_of_causes)
    for group in _overlapping(restarts, _NEXT_TURN_MS):
        yield IncidentKind.MAINTENANCE, group


def gather_problems(problems: Iterable[LoggedFailure]) -> Iterator[tuple[IncidentKind, list[LoggedFailure]]]:
    """Return the problems of one kind that began together as one incident, such as the migrations of a drain."""
    for group in _by_symptom(problems, _ONE_DRAIN_MS):
        yield IncidentKind.PROBLEM, group


def gather_stops(stops: Iterable[LoggedFailure]) -> Iterator[tuple[IncidentKind, list[LoggedFailure]]]:
    """Return the VMs that were stopped in one way, and in one sitting, as one incident."""
    for group in _by_symptom(stops, _ONE_SITTING_MS):
        yield IncidentKind.CHANGES, group


def _by_symptom(failures: Iterable[LoggedFailure], pause_ms: int) -> Iterator[list[LoggedFailure]]:
    alike: dict[Symptom | None, list[LoggedFailure]] = {}
    for failure in sorted(failures, key=BY_BEGINNING):
        alike.setdefault(failure.symptom, []).append(failure)
    for same_symptom in alike.values():
        yield from _overlapping(same_symptom, pause_ms)


def _is_outage(failure: LoggedFailure) -> bool:
    if not failure.is_orderly or failure.lost_quorum:
        return True
    # A quick migration that was over before the node's stop began belongs to its drain.
    return any(
        interruption.ended_ms is None or interruption.ended_ms > failure.began_ms
        for interruption in failure.interruptions
    )


def _overlapping(failures: list[LoggedFailure], pause_ms: int) -> list[list[LoggedFailure]]:
    """Group sorted failures. A new group begins when nothing has failed or recovered for longer than `pause_ms`."""
    groups: list[list[LoggedFailure]] = []
    busy_until_ms = 0
    for failure in failures:
        if not groups or failure.began_ms > busy_until_ms + pause_ms:
            groups.append([])
        groups[-1].append(failure)
        recovered_ms = max(
            (interruption.ended_ms or interruption.began_ms for interruption in failure.interruptions), default=0
        )
        # A VM that is started days later doesn't make one incident of all that happened meanwhile.
        recovered_ms = min(recovered_ms, failure.noticed_ms + RECOVERY_MS)
        busy_until_ms = max(busy_until_ms, failure.noticed_ms, recovered_ms)
        if failure.cluster_stop is not None:
            busy_until_ms = max(busy_until_ms, failure.cluster_stop.began_ms)
        if not failure.has_known_beginning:
            busy_until_ms = max(busy_until_ms, failure.noticed_ms + _STARTS_APART_MS)
    return groups


def _order_of_causes(failure: LoggedFailure) -> tuple[bool, int]:
    """Return a sort key that puts the most likely cause of an outage first."""
    if failure.kind is IncidentPartKind.NODE and failure.has_known_beginning:
        return failure.is_effect, failure.began_ms - _UNNOTICED_MS
    return False, failure.noticed_ms
