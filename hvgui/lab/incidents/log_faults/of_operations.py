"""Finds the migrations, starts, merges and logons that have failed, and haven't succeeded since."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from typing import NamedTuple

from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.incident import IncidentAccount, IncidentKind, Symptom
from hvgui.cluster.results.incident_text import reason_text
from hvgui.cluster.results.logged_events import LoggedEvent
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.lab.incidents.from_logs.forms import OF_FAILED_ROLE, Sign, form_of
from hvgui.lab.incidents.log_faults.search import FaultSearch, events_of
from hvgui.requests.checks.drain_checks import bound_vms


class _Attempt(NamedTuple):
    """The last failed attempt of one kind on a VM."""

    vm: VirtualMachine
    event: LoggedEvent
    incident: IncidentAccount


def failed_migrations(search: FaultSearch, migrated_ns: dict[VmId, int]) -> Iterator[ReportedFault]:
    """Yield a fault for each VM whose migration failed, unless it has moved since or the lab shows why it can't."""
    problems = _with_symptom(search, Symptom.MIGRATION_FAILED)
    attempts = []
    for attempt in _last_attempts(search, problems, {Sign.MIGRATION_FAILED}):
        has_left = attempt.event.node != search.cluster.nodes[attempt.vm.owner].name
        has_migrated = attempt.event.time_ns < migrated_ns.get(attempt.vm.id, attempt.event.time_ns)
        # The missing right has a fault of its own.
        if not (has_left or has_migrated or search.is_settled(attempt.event)):
            attempts.append(attempt)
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
    started_ns = _last_times_ns(search, {Sign.VM_STARTED, Sign.VM_CONTINUED})
    for attempt in attempts:
        if started_ns.get(attempt.vm.id, attempt.event.time_ns) <= attempt.event.time_ns:
            yield _fault(search, BadState.START_FAILED, attempt)


def failed_merges(search: FaultSearch) -> Iterator[ReportedFault]:
    """Yield a fault for each VM with a merge that no event shows finished."""
    problems = [problem for problem in _with_symptom(search, Symptom.MERGE_FAILED) if problem.known_end_ns is None]
    attempts = _last_attempts(search, problems, {Sign.MERGE_FAILED})
    if not attempts:
        return
    finished_ns = _last_times_ns(search, {Sign.MERGE_FINISHED})
    for attempt in attempts:
        if attempt.event.time_ns < finished_ns.get(attempt.vm.id, attempt.event.time_ns):
            continue
        if attempt.vm.protection.failed_checkpoint_age_seconds is not None:
            search.settle([attempt.event])  # The files that it has left have a finding.
            continue
        # Earlier collectors didn't read the end of a merge, but the VM's disks tell of it.
        has_file_to_merge = any(disk.kind is DiskKind.DIFFERENCING for disk in attempt.vm.disks)
        if has_file_to_merge or search.is_of_last_day(attempt.event.time_ns):
            yield _fault(search, BadState.MERGE_FAILED, attempt)


def failed_logons(search: FaultSearch, migrated_ns: dict[VmId, int]) -> Iterator[ReportedFault]:
    """Yield a fault if the cluster's own name has failed within a day. Windows retries it much more often."""
    other_roles = {role.casefold() for role in search.cluster.gaps.other_roles}
    is_known = bool(search.other_fault_names(BadState.NAME_SIGN_IN))
    for problem in _with_symptom(search, Symptom.NAME_FAILED):
        last_ns = max(line.last_ns for line in problem.evidence)
        # The name of that resource is translated, so it's the cluster's unless it's another role's.
        names = [part.name for part in problem.parts if part.name.casefold() not in other_roles]
        has_migrated_since = any(time_ns > last_ns for time_ns in migrated_ns.values())
        if not names or has_migrated_since or not search.is_of_last_day(last_ns):
            continue
        search.settle(events_of(problem))
        if not is_known:
            yield ReportedFault(BadState.NAME_SIGN_IN, state=search.sentence(problem), part=search.cluster.name)


def last_migrations_ns(search: FaultSearch, zero_ms: int) -> dict[VmId, int]:
    """Return when each VM began its last complete live migration, on the clock of the account.

    One that began before an error doesn't show that its cause is gone, however long it took.
    """
    starts_ns = {}
    for migration in search.cluster.past_migrations.migrations:
        began_seconds = datetime.fromisoformat(migration.began).timestamp() - zero_ms / 1000
        starts_ns[migration.vm] = nanoseconds(began_seconds)
    return starts_ns


def _with_symptom(search: FaultSearch, symptom: Symptom) -> list[IncidentAccount]:
    return [incident for incident in search.failures if incident.parts and incident.parts[0].symptom is symptom]


def _last_attempts(search: FaultSearch, incidents: list[IncidentAccount], signs: set[Sign]) -> list[_Attempt]:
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
                if is_about_vm and is_last and vm in search.cluster.vms:
                    last[vm] = _Attempt(search.cluster.vms[vm], event, incident)
    return list(last.values())


def _last_times_ns(search: FaultSearch, signs: set[Sign]) -> dict[VmId, int]:
    times_ns = {}
    for event in search.happened.events:
        if not event.is_error_or_warning and form_of(event).sign in signs:
            times_ns.update(dict.fromkeys(event.subjects.vms, event.time_ns))
    return times_ns


def _fault(search: FaultSearch, kind: BadState, attempt: _Attempt) -> ReportedFault:
    search.settle([attempt.event])
    sentences = [f"{attempt.vm.name}: the last error was at {search.clock.dated(attempt.event.time_ns)}."]
    own_part = next((part for part in attempt.incident.parts if part.name == attempt.vm.name), None)
    if own_part is not None:
        sentences.append(reason_text(own_part))
    return ReportedFault(kind, vm=attempt.vm.id, state=" ".join(filter(None, sentences)))
