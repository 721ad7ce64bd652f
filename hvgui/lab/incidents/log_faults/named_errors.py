"""Finds the newest error of each object that no warning stands for. Jobs on it quote that, instead of passing."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.results.logged_events import LoggedEvent
from hvgui.lab.incidents.log_faults.failed_operations import is_checkpoint_error
from hvgui.lab.incidents.log_faults.search import FaultSearch


def named_errors(search: FaultSearch, errors: Iterable[LoggedEvent]) -> Iterator[ReportedFault]:
    """Yield a fault for each VM, volume and node that one of these errors names."""
    newest: dict[ReportedFault, LoggedEvent] = {}
    for event in sorted(errors, key=lambda event: event.time_ns):
        # A failed checkpoint has a warning, unless a later one has succeeded.
        if search.is_of_last_week(event) and not is_checkpoint_error(event):
            newest.update(dict.fromkeys(_subjects(search, event), event))
    for fault, event in newest.items():
        yield replace(fault, state=search.line(event))


def _subjects(search: FaultSearch, event: LoggedEvent) -> list[ReportedFault]:
    cluster = search.cluster
    kind = BadState.NAMED_ERROR
    subjects = [ReportedFault(kind, vm=vm) for vm in event.subjects.vms if vm in cluster.vms]
    volumes = (cluster.volumes[volume] for volume in event.subjects.volumes if volume in cluster.volumes)
    subjects += (ReportedFault(kind, part=volume.name) for volume in volumes)
    # Every event names the node that logged it, so that counts for less.
    if subjects or not search.is_of_last_day(event.time_ns):
        return subjects
    return [ReportedFault(kind, cluster.nodes[node].name) for node in event.subjects.nodes if node in cluster.nodes]
