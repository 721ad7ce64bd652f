"""Finds the migrations, starts, merges, checkpoints and logons that have failed, and haven't succeeded since."""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator
from datetime import datetime, timedelta
from operator import attrgetter
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.windows_events import EventProvider
from hvgui.cluster.results.incident import IncidentAccount, IncidentKind, IncidentPart, Symptom
from hvgui.cluster.results.logged_events import LoggedEvent
from hvgui.cluster.values.error_causes import ErrorClues, choose_cause
from hvgui.cluster.values.error_rows import FailedOperation
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.cluster.values.windows_errors import codes_in_text, error_sentence, rank_codes
from hvgui.exchange.inventory.format.powershell_json import as_datetime
from hvgui.lab.incidents.from_logs.event_schemas import OF_FAILED_ROLE, EventMeaning, form_of
from hvgui.lab.incidents.from_logs.logged_errors import SAME_SECOND_MS, find_clues, select_explaining
from hvgui.lab.incidents.log_faults.causing_nodes import with_causing_node
from hvgui.lab.incidents.log_faults.search import FaultSearch, events_of
from hvgui.requests.checks.nodes.drain_checks import bound_vms

_CHECKPOINT_ERRORS = (10150, 18012, 18016)
_HALF_MINUTE_NS = nanoseconds(30)
_SAME_SECOND_NS = nanoseconds(SAME_SECOND_MS / 1000)
_OPERATIONS = {
    BadState.MIGRATION_FAILED: FailedOperation.MIGRATE,
    BadState.START_FAILED: FailedOperation.START,
    BadState.MERGE_FAILED: FailedOperation.MERGE,
    BadState.CHECKPOINT_ERRORS: FailedOperation.CHECKPOINT,
}


class _Attempt(NamedTuple):
    """The last failed attempt of one kind on a VM."""

    vm: VirtualMachine
    event: LoggedEvent
    incident: IncidentAccount

    @property
    def part(self) -> IncidentPart | None:
        """Return what the incident tells of this VM."""
        return next((part for part in self.incident.parts if part.name == self.vm.name), None)


def failed_migrations(search: FaultSearch) -> Iterator[ReportedFault]:
    """Yield a fault for each VM whose migration failed, unless it has moved since or the lab shows why it can't."""
    problems = _with_symptom(search, Symptom.MIGRATION_FAILED)
    migrated_ns = {past.vm: began_ns for began_ns, past in search.migrations}

    def still_counts(vm: VirtualMachine, event: LoggedEvent) -> bool:
        has_left = event.node != search.cluster.nodes[vm.owner].name
        has_migrated = event.time_ns < migrated_ns.get(vm.id, event.time_ns)
        # The missing right has a fault of its own.
        return not (has_left or has_migrated or search.is_settled(event))

    attempts = _last_attempts(search, problems, {EventMeaning.MIGRATION_FAILED}, still_counts)
    nodes = {attempt.vm.owner for attempt in attempts}
    bound = {vm for node in nodes for vm in bound_vms(search.cluster, node)}
    for attempt in attempts:
        if attempt.vm.id not in bound:
            yield _fault(search, BadState.MIGRATION_FAILED, attempt)


def failed_starts(search: FaultSearch) -> Iterator[ReportedFault]:
    """Yield a fault for each VM that the cluster has reported as failed, and that hasn't run since."""
    outages = [incident for incident in search.failures if incident.kind is IncidentKind.OUTAGE]
    attempts = _last_attempts(search, outages, set(OF_FAILED_ROLE))
    attempts = [attempt for attempt in attempts if not attempt.vm.state.holds_memory]
    if not attempts:
        return
    started_ns = last_times_ns(search, {EventMeaning.VM_STARTED, EventMeaning.VM_CONTINUED})
    for attempt in attempts:
        if started_ns.get(attempt.vm.id, attempt.event.time_ns) <= attempt.event.time_ns:
            yield _fault(search, BadState.START_FAILED, attempt)


def failed_merges(search: FaultSearch) -> Iterator[ReportedFault]:
    """Yield a fault for each VM with a merge that no event shows finished."""
    problems = [problem for problem in _with_symptom(search, Symptom.MERGE_FAILED) if problem.known_end_ns is None]
    attempts = _last_attempts(search, problems, {EventMeaning.MERGE_FAILED})
    if not attempts:
        return
    finished_ns = last_times_ns(search, {EventMeaning.MERGE_FINISHED})
    for attempt in attempts:
        if attempt.event.time_ns < finished_ns.get(attempt.vm.id, attempt.event.time_ns):
            continue
        if attempt.vm.protection.failed_checkpoint_age_seconds is not None:
            search.settle([attempt.event])  # The files that it has left have a finding.
            continue
        # An inventory can lack the end of a merge, but the VM's disks tell of it.
        has_file_to_merge = any(disk.kind is DiskKind.DIFFERENCING for disk in attempt.vm.disks)
        if has_file_to_merge or search.is_of_last_day(attempt.event.time_ns):
            yield _fault(search, BadState.MERGE_FAILED, attempt)


def failed_checkpoints(search: FaultSearch) -> Iterator[ReportedFault]:
    """Yield a fault for each VM whose checkpoint failed, unless it has a later one or was backed up since."""
    errors: dict[VmId, list[LoggedEvent]] = {}
    for event in search.happened.events:
        if is_checkpoint_error(event) and search.is_of_last_week(event):
            for vm_id in event.subjects.vms:
                errors.setdefault(vm_id, []).append(event)
    for vm_id, events in errors.items():
        vm = search.cluster.vms.get(vm_id)
        last = events[-1]
        if vm is None or any(search.time_ns(moment) > last.time_ns for moment in good_checkpoints(search, vm)):
            continue
        search.settle(events)
        # The files that it has left have a finding.
        if vm.protection.failed_checkpoint_age_seconds is None:
            fault = ReportedFault(BadState.CHECKPOINT_ERRORS, vm=vm_id, state=search.line(last), event_id=last.number)
            yield _explain(fault, find_clues_around(search, vm_id, last))


def is_checkpoint_error(event: LoggedEvent) -> bool:
    """Return whether an event says that a checkpoint has failed, also that of a backup."""
    return event.provider == EventProvider.VMMS and event.number in _CHECKPOINT_ERRORS and event.is_error_or_warning


def good_checkpoints(search: FaultSearch, vm: VirtualMachine) -> Iterator[datetime]:
    """Yield when the checkpoints of a VM were taken, and that of its last backup."""
    yield from filter(None, (as_datetime(snapshot.created) for snapshot in vm.snapshots))
    reading = search.cluster.readings.own
    age_seconds = vm.protection.backup_age_seconds
    if reading is not None and reading.date is not None and age_seconds is not None:
        yield reading.date - timedelta(seconds=age_seconds)


def failed_logons(search: FaultSearch) -> Iterator[ReportedFault]:
    """Yield a fault if the cluster's own name has failed within a day. Windows retries it much more often."""
    other_roles = {role.casefold() for role in search.cluster.gaps.other_roles}
    is_known = bool(search.other_fault_names(BadState.NAME_SIGN_IN))
    for problem in _with_symptom(search, Symptom.NAME_FAILED):
        last_ns = max(line.last_ns for line in problem.evidence)
        # The name of that resource is translated, so it's the cluster's unless it's another role's.
        names = [part.name for part in problem.parts if part.name.casefold() not in other_roles]
        has_migrated_since = any(began_ns > last_ns for began_ns, _ in search.migrations)
        if not names or has_migrated_since or not search.is_of_last_day(last_ns):
            continue
        search.settle(events_of(problem))
        if not is_known:
            yield ReportedFault(BadState.NAME_SIGN_IN, state=search.sentence(problem), part=search.cluster.name)


def _with_symptom(search: FaultSearch, symptom: Symptom) -> list[IncidentAccount]:
    return [incident for incident in search.failures if incident.parts and incident.parts[0].symptom is symptom]


def _last_attempts(
    search: FaultSearch,
    incidents: list[IncidentAccount],
    signs: set[EventMeaning],
    counts: Callable[[VirtualMachine, LoggedEvent], bool] = lambda *_: True,
) -> list[_Attempt]:
    last: dict[VmId, _Attempt] = {}
    for incident in incidents:
        interrupted = {outage.vm for outage in incident.vms}
        for event in events_of(incident):
            if form_of(event).sign not in signs or not search.is_of_last_week(event):
                continue
            for vm in event.subjects.vms:
                # An outage also cites the errors of other VMs of its time.
                is_about_vm = incident.kind is IncidentKind.PROBLEM or vm in interrupted
                is_last = vm not in last or last[vm].event.time_ns <= event.time_ns
                record = search.cluster.vms.get(vm)
                if is_about_vm and is_last and record is not None and counts(record, event):
                    last[vm] = _Attempt(record, event, incident)
    return list(last.values())


def last_times_ns(search: FaultSearch, signs: set[EventMeaning]) -> dict[VmId, int]:
    """Return when each VM last logged one of these signs of success."""
    times_ns = {}
    for event in search.happened.events:
        if not event.is_error_or_warning and form_of(event).sign in signs:
            times_ns.update(dict.fromkeys(event.subjects.vms, event.time_ns))
    return times_ns


def _fault(search: FaultSearch, kind: BadState, attempt: _Attempt) -> ReportedFault:
    search.settle([attempt.event])
    clues = find_clues_around(search, attempt.vm.id, attempt.event)
    part = attempt.part
    if part is not None and not clues.codes:
        # The cluster's own events name a resource, and not always its VM.
        codes = rank_codes((part.error_code, *codes_in_text(part.reason)))
        clues = replace(clues, codes=tuple(codes), path=None, words=part.reason or clues.words)
    state = f"{attempt.vm.name}: the last error was at {search.clock.dated(attempt.event.time_ns)}."
    if clues.codes:
        state += f" {error_sentence(clues.codes[0])}"
    fault = ReportedFault(kind, vm=attempt.vm.id, state=state, event_id=attempt.event.number)
    return with_causing_node(search, _explain(fault, clues), attempt.event)


def find_clues_around(search: FaultSearch, vm: VmId, failure: LoggedEvent) -> ErrorClues:
    """Return what any node has logged about a VM in the minute of a failure, or its own node in that second."""
    events = search.happened.events
    first = bisect_left(events, failure.time_ns - _HALF_MINUTE_NS, key=attrgetter("time_ns"))
    end = bisect_right(events, failure.time_ns + _HALF_MINUTE_NS, key=attrgetter("time_ns"))
    around = [event for event in events[first:end] if event.is_error_or_warning]
    errors = [event for event in around if vm in event.subjects.vms]
    of_node = (event for event in around if event.node == failure.node and not event.subjects.vms)
    same_second = (event for event in of_node if abs(event.time_ns - failure.time_ns) <= _SAME_SECOND_NS)
    explaining = select_explaining(failure, errors, same_second)
    search.settle(explaining)
    # The failure's own code outranks an equally telling one beside it.
    errors.sort(key=lambda event: event == failure)
    return find_clues([*explaining, *errors], search.cluster.vms.get(vm))


def _explain(fault: ReportedFault, clues: ErrorClues) -> ReportedFault:
    """Return a fault with its error code, its likely cause and Windows' own words."""
    code, row = choose_cause(clues, _OPERATIONS[fault.kind])
    state = fault.state
    if clues.words.removesuffix(".") not in state:
        state += f' Windows reported: "{clues.words}"'
    return replace(fault, state=state, amount=code, cause_key=row.key if row else "", words=clues.words)
