"""Finds the errors that are about a node: its failures, its storage and its rights."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.windows_events import EventProvider
from hvgui.cluster.results.incident import IncidentAccount, IncidentCause, IncidentPart, IncidentPartKind
from hvgui.cluster.results.logged_events import LoggedEvent
from hvgui.cluster.values.error_table import NO_LOGON_RIGHT
from hvgui.lab.incidents.from_logs.shared_failures import AUTOMATIC_PAUSE
from hvgui.lab.incidents.log_faults.search import FaultSearch, events_of

_VOLUME_PAUSED = (EventProvider.CLUSTER, 5120)
_FAULT_OF_EVENT: dict[tuple[str, int], BadState] = {
    _VOLUME_PAUSED: BadState.STORAGE_ERRORS,
    (EventProvider.CLUSTER, 5142): BadState.STORAGE_ERRORS,
    (EventProvider.STORAGE, 129): BadState.STORAGE_ERRORS,
    (EventProvider.STORAGE, 153): BadState.STORAGE_ERRORS,
    (EventProvider.STORAGE, 55): BadState.FILE_SYSTEM_ERRORS,
    (EventProvider.STORAGE, 98): BadState.FILE_SYSTEM_ERRORS,
    (EventProvider.CLUSTER, 1135): BadState.NODE_REMOVED,
}
"""Events that count in any form, because the section `errorLogs` has them without their fields."""
_NO_LOGON_RIGHT = (f"{NO_LOGON_RIGHT:x}", f"%%{NO_LOGON_RIGHT}")
_MANY_STALLS = 10
"""From this many retries and harmless pauses in a week on, they are a fault. It's our own estimate."""
_PATH_FAULTS = (
    BadState.SAN_PATHS_LOST,
    BadState.SAN_LUN_MISSING,
    BadState.VOLUME_NOT_CONNECTED,
    BadState.ISCSI_CONNECTIONS_LOST,
)


def node_faults(search: FaultSearch) -> Iterator[ReportedFault]:
    """Yield a fault for each node and kind of error, unless the cluster's present state shows its cause."""
    failed_nodes = list(_failed_nodes(search))
    yield from failed_nodes
    without_paths = search.other_fault_names(*_PATH_FAULTS)
    has_all_nodes = all(node.is_up for node in search.cluster.nodes.values())
    for (kind, node), events in _errors_by_kind_and_node(search).items():
        if kind is BadState.STORAGE_ERRORS and len(events) < _MANY_STALLS and all(map(is_harmless_stall, events)):
            continue
        search.settle(events)
        if kind is BadState.STORAGE_ERRORS:
            if node not in without_paths:
                yield from _storage_faults(search, node, events)
        # The nodes that logged a loss are usually the sound ones, so they're only named for an unknown one.
        elif kind is not BadState.NODE_REMOVED or (has_all_nodes and not failed_nodes):
            yield ReportedFault(kind, node)


def _failed_nodes(search: FaultSearch) -> Iterator[ReportedFault]:
    """Yield a fault for each node that is back after a failure of the last week."""
    up = {node.name for node in search.cluster.up_nodes}
    latest: dict[str, IncidentAccount] = {}
    for incident in search.failures:
        names = [part.name for part in incident.parts if _is_failed_node(part) and part.name in up]
        events = list(events_of(incident)) if names else []
        if any(map(search.is_of_last_week, events)):
            search.settle(event for event in events if not event.subjects.vms)
            latest.update(dict.fromkeys(names, incident))
    for name, incident in latest.items():
        failed_ns = max(part.last_failed_ns or incident.began_ns for part in incident.parts if part.name == name)
        arrivals = _arrivals(search, name, failed_ns)
        yield ReportedFault(BadState.NODE_REMOVED, name, state=search.sentence(incident), amount=arrivals)


def _is_failed_node(part: IncidentPart) -> bool:
    was_meant = part.cause is IncidentCause.REQUESTED_RESTART or part.requested_by
    return part.kind is IncidentPartKind.NODE and not was_meant


def _storage_faults(search: FaultSearch, node: str, events: Sequence[LoggedEvent]) -> Iterator[ReportedFault]:
    """Yield a fault for each volume that a node's errors name, and one without a volume for the other errors."""
    volumes = search.cluster.volumes
    names: dict[str, None] = {}
    for event in events:
        named = [volumes[volume].name for volume in event.subjects.volumes if volume in volumes]
        names.update(dict.fromkeys(named or [""]))
    arrivals = _arrivals(search, node, events[-1].time_ns)
    for name in names:
        yield ReportedFault(BadState.STORAGE_ERRORS, node, part=name, amount=arrivals)


def _arrivals(search: FaultSearch, node: str, since_ns: int) -> int:
    """Return how many VMs have live migrated to a node since a moment."""
    ids = {record.id for record in search.cluster.nodes.values() if record.name == node}
    return sum(past.target in ids for began_ns, past in search.migrations if began_ns > since_ns)


def is_harmless_stall(event: LoggedEvent) -> bool:
    """Return whether an event is a retry or a pause of storage that is normal while it's rare."""
    source = (event.provider, event.number)
    if source == _VOLUME_PAUSED:
        return AUTOMATIC_PAUSE in " ".join(event.fields).lower()
    return event.provider == EventProvider.STORAGE and _FAULT_OF_EVENT.get(source) is BadState.STORAGE_ERRORS


def _errors_by_kind_and_node(search: FaultSearch) -> dict[tuple[BadState, str], list[LoggedEvent]]:
    effects = _effects_of_lost_nodes(search)
    errors = defaultdict(list)
    for event in search.happened.events:
        kind = _FAULT_OF_EVENT.get((event.provider, event.number))
        if kind is None and _lacks_logon_right(event):
            kind = BadState.VM_RIGHTS
        if kind is None or not search.is_of_last_week(event):
            continue
        if kind is not BadState.STORAGE_ERRORS or id(event) not in effects:
            errors[kind, event.node].append(event)
    return errors


def _effects_of_lost_nodes(search: FaultSearch) -> set[int]:
    """Return the identities of the cluster's events in outages of nodes for which no volume is to blame."""
    effects: set[int] = set()
    for incident in search.happened.incidents:
        if incident.nodes and all(part.kind is not IncidentPartKind.VOLUME for part in incident.parts):
            effects.update(id(event) for event in events_of(incident) if event.provider == EventProvider.CLUSTER)
    return effects


def _lacks_logon_right(event: LoggedEvent) -> bool:
    if event.provider != EventProvider.VMMS or not event.is_error_or_warning:
        return False
    # The first two fields are the VM's name and its ID, which can have the same digits.
    codes = " ".join(event.fields[2:])
    return any(code in codes for code in _NO_LOGON_RIGHT)
