"""Finds the faults in an account of Windows' logs.

A known error without a later success is a fault of what it names, and `vm_errors.py` judges the other errors of VMs.
Other failures of the last day that aren't over make one warning. The rest is information.
"""

from collections.abc import Hashable, Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.results.incident import (
    OF_ROLES,
    IncidentAccount,
    IncidentEvidence,
    IncidentPart,
    IncidentPartKind,
    WhatHappened,
)
from hvgui.cluster.results.incident_text import plain_title
from hvgui.cluster.results.logged_events import LoggedEvent, WindowsLevel
from hvgui.cluster.rules.health.catalogue import RULE_OF_STATE
from hvgui.cluster.rules.health.check import FindingScope
from hvgui.exchange.recording.step_records import StepRecord
from hvgui.lab.incidents.log_faults import failed_operations
from hvgui.lab.incidents.log_faults.named_errors import named_errors
from hvgui.lab.incidents.log_faults.node_errors import is_harmless_stall, node_faults
from hvgui.lab.incidents.log_faults.search import FAILED_STATES, MAX_LINES, FaultSearch, events_of
from hvgui.lab.incidents.log_faults.vm_errors import vm_errors
from hvgui.requests.findings.witness import failed_witness


def faults_in(
    happened: WhatHappened, cluster: Cluster, *, zero_ms: int, now_ns: int, steps: Sequence[StepRecord] = ()
) -> tuple[ReportedFault, ...]:
    """Return the faults of a cluster at `now_ns`. `zero_ms` is the moment 0 of its account."""
    search = FaultSearch(happened, cluster, zero_ms, now_ns, steps)
    # The order matters: each search leaves out the events that an earlier one has settled.
    faults = [
        *node_faults(search),
        *failed_operations.failed_migrations(search),
        *failed_operations.failed_starts(search),
        *failed_operations.failed_merges(search),
        *failed_operations.failed_checkpoints(search),
        *failed_operations.failed_logons(search),
        *vm_errors(search),
    ]
    return (*faults, *_faults_of_the_rest(search))


def with_faults(record: ClusterRecord, faults: Sequence[ReportedFault]) -> ClusterRecord:
    """Return a cluster with further faults. Each replaces the one that the cluster has for the same thing."""
    if not faults:
        return record
    distinct = {_subject_of(fault): fault for fault in (*record.gaps.faults, *faults)}
    return replace(record, gaps=replace(record.gaps, faults=tuple(distinct.values())))


def _subject_of(fault: ReportedFault) -> Hashable:
    if fault.kind is BadState.VM_REMARKS:
        return fault.kind, fault.vm, fault.amount, fault.event_id
    if fault.kind is BadState.VM_ERRORS:
        return fault.kind, fault.vm, fault.amount
    rule = RULE_OF_STATE.get(fault.kind)
    if rule is not None and rule.each is FindingScope.ERROR:
        return fault.kind, fault.vm  # Only the last attempt of an operation counts.
    return fault.kind, fault.name, fault.vm, fault.part


def _faults_of_the_rest(search: FaultSearch) -> Iterator[ReportedFault]:
    recent_failures = []
    old_failures = []
    unwarned: list[LoggedEvent] = []
    for incident in _unfinished_failures(search):
        unwarned += events_of(incident)
        last_ns = max(line.last_ns for line in incident.evidence)
        if incident.ended_ns is None or search.is_of_last_day(last_ns):
            recent_failures.append(incident)
        else:
            old_failures.append(incident)
    for incident in _newest_of_each_title(recent_failures):
        yield _unfinished_fault(search, incident)
    recent_errors = []
    slight_events = []
    for event in _unplaced_events(search, search.happened.unplaced):
        # An error of a VM is only left if the VM has worked since, or if another finding has its cause.
        if _is_error(event) and search.is_of_last_day(event.time_ns) and not event.subjects.vms:
            recent_errors.append(event)
        else:
            slight_events.append(event)
    if recent_errors:
        lines = search.newest_lines(recent_errors)
        yield ReportedFault(BadState.UNPLACED_ERRORS, state="\n".join(lines), amount=len(recent_errors))
    if old_failures or slight_events:
        lines = [*map(search.sentence, _newest_of_each_title(old_failures)), *search.newest_lines(slight_events)]
        yield ReportedFault(BadState.LOGGED_NOTES, state="\n".join(lines))
    yield from named_errors(search, (*filter(_is_error, unwarned), *recent_errors))


def _unfinished_fault(search: FaultSearch, incident: IncidentAccount) -> ReportedFault:
    """Return the fault on a failure that may not be over. It names what failed first, so that jobs on that warn."""
    fault = ReportedFault(BadState.FAILURE_NOT_OVER, state=search.sentence(incident), part=plain_title(incident))
    if not incident.parts:
        return fault
    first, *others = incident.parts
    errors_ns = [event.time_ns for event in events_of(incident) if _is_error(event)]
    if first.kind is IncidentPartKind.VM and not others and errors_ns:
        # Its time tells whether a risk that was accepted on this VM's errors covers it.
        fault = replace(fault, amount=search.unix_seconds(max(errors_ns)))
    return replace(fault, name=first.name, part_kind=first.kind.value)


def _is_error(event: LoggedEvent) -> bool:
    return event.level >= WindowsLevel.ERROR and not is_harmless_stall(event)


def _unfinished_failures(search: FaultSearch) -> Iterator[IncidentAccount]:
    """Yield the failures in the logs whose end no event shows, and for which no other finding stands."""
    for incident in search.failures:
        if incident.known_end_ns is not None:
            continue
        events = list(events_of(incident))
        if events and not any(map(search.is_settled, events)) and not _shows_in_state(search, incident):
            yield incident


def _shows_in_state(search: FaultSearch, incident: IncidentAccount) -> bool:
    """Return whether something that has failed is still out of order in the cluster, where Health finds it."""
    cluster = search.cluster
    vms = (cluster.vms.get(outage.vm) for outage in incident.vms if outage.vm is not None)
    if any(vm is not None and vm.state in FAILED_STATES for vm in vms):
        return True
    return any(_is_out_of_order(search, part) for part in incident.parts)


def _is_out_of_order(search: FaultSearch, part: IncidentPart) -> bool:
    cluster = search.cluster
    if part.kind is IncidentPartKind.NODE:
        return any(node.name == part.name and node.is_member and not node.is_up for node in cluster.nodes.values())
    if part.kind is IncidentPartKind.VOLUME:
        volumes = (volume for volume in cluster.volumes.values() if volume.name == part.name)
        return any(volume.state is not VolumeState.DIRECT for volume in volumes)
    if part.kind is IncidentPartKind.WITNESS:
        return failed_witness(cluster) is not None
    if part.kind in OF_ROLES:
        return (part.role or part.name) in search.other_fault_names(BadState.ROLE, BadState.REPLICA_BROKER)
    return False


def _newest_of_each_title(incidents: Sequence[IncidentAccount]) -> list[IncidentAccount]:
    by_title: dict[str, IncidentAccount] = {}
    for incident in reversed(incidents):
        by_title.setdefault(plain_title(incident), incident)
        if len(by_title) == MAX_LINES:
            break
    return list(by_title.values())


def _unplaced_events(search: FaultSearch, lines: Iterable[IncidentEvidence]) -> list[LoggedEvent]:
    events = (event for line in lines for event in line.events if not search.is_settled(event))
    return sorted(events, key=lambda event: event.time_ns)
