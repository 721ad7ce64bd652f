"""Finds the errors that name a VM, and that no other search has placed.

A failed start or replication lasts until one has worked. An error about its files lasts for a day, and endangers the
jobs that haven't worked since. Any other error is a remark for a day.
Only levels, IDs and codes decide, so the language of a log doesn't matter.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from datetime import timedelta
from functools import cached_property

from msgspec.structs import replace

from hvgui.cluster.records.gaps import BadState, EndangeredJob, RecordFact, ReportedFault
from hvgui.cluster.records.protection import ReplicationHealth
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.windows_events import EventProvider
from hvgui.cluster.results.logged_events import LoggedEvent, WindowsLevel
from hvgui.cluster.rules.health.logged_causes import endangers_all_file_jobs
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.reported_faults import vms_with
from hvgui.cluster.rules.storage.foreign_paths import has_only_foreign_paths
from hvgui.cluster.rules.vms.protection import is_lagging
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.error_causes import choose_cause
from hvgui.cluster.values.error_rows import FailedOperation
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.windows_errors import best_code, find_cause, is_file_error, normalize_code, rank_codes
from hvgui.lab.incidents.from_logs.event_schemas import OF_FAILED_ROLE, EventMeaning, form_of
from hvgui.lab.incidents.from_logs.logged_errors import codes_of, find_clues, whole_text
from hvgui.lab.incidents.from_logs.wording import own_words
from hvgui.lab.incidents.log_faults.causing_nodes import with_causing_node
from hvgui.lab.incidents.log_faults.failed_operations import (
    find_clues_around,
    good_checkpoints,
    is_checkpoint_error,
    last_times_ns,
)
from hvgui.lab.incidents.log_faults.search import FAILED_STATES, MAX_LINES, FaultSearch

_FAILED_STARTS = ((EventProvider.WORKER, 3112), (EventProvider.WORKER, 12030), (EventProvider.VMMS, 15130))
_FAILED_REPLICATION = (EventProvider.VMMS, 32022)
_OF_MIGRATIONS = ((EventProvider.VMMS, 21026), (EventProvider.HIGH_AVAILABILITY, 21125))
"""These endanger a migration whatever their code is. No documentation confirms 21026, so they spare no other job."""
_OF_EXPORTS = (EventProvider.VMMS, 18350)
"""No documentation confirms this one either. If it's wrong, an export gets a needless warning for a day."""
_OPERATION_OF_JOB = {EndangeredJob.MIGRATE: FailedOperation.MIGRATE, EndangeredJob.EXPORT: FailedOperation.EXPORT}
_OF_OTHER_JOBS = (EventMeaning.MIGRATION_FAILED, EventMeaning.MERGE_FAILED)
_SIGNS_OF_RUNNING = {EventMeaning.VM_STARTED, EventMeaning.VM_CONTINUED, EventMeaning.ROLE_ONLINE}
_SAME_ATTEMPT_NS = MINUTE_NS
"""One failed attempt logs several errors within this time. It's our own estimate."""
_GUID = re.compile(r"\{?([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\}?")


def vm_errors(search: FaultSearch) -> Iterator[ReportedFault]:
    """Yield a fault for each VM and each of its errors that still lasts."""
    judge = _ErrorJudge(search)
    for vm_id, errors in _errors_by_vm(search).items():
        vm = search.cluster.vms[vm_id]
        if not _shows_in_state(search, vm):
            yield from judge.find_faults(vm, errors)
    search.settle(judge.settled)


class _ErrorJudge:
    """Sorts the errors of VMs by their operation, and compares them with what has worked since."""

    def __init__(self, search: FaultSearch) -> None:
        self._search = search
        self.settled: list[LoggedEvent] = []
        """The search only learns of these at the end, because an event can name several VMs."""

    def find_faults(self, vm: VirtualMachine, errors: Sequence[LoggedEvent]) -> Iterator[ReportedFault]:
        """Yield the faults of one VM. The errors around a known failure belong to that."""
        search = self._search
        if not vm.state.holds_memory:
            # A start also fails with its automatic checkpoint, and the checkpoint's finding doesn't warn of starts.
            explained = [event for event in errors if search.is_settled(event) and not _is_of_other_job(event)]
            yield from self._judge_starts(vm, _apart_from(errors, explained))
        replications = list(filter(_is_failed_replication, errors))
        yield from self._judge_replications(vm, replications)
        recent = [event for event in errors if search.is_of_last_day(event.time_ns)]
        known = [event for event in recent if _has_own_search(event) or search.is_settled(event)]
        unknown = [event for event in _apart_from(recent, known) if not _is_failed_replication(event)]
        yield from self._judge_unknown(vm, unknown, replications)

    def _judge_unknown(
        self, vm: VirtualMachine, unknown: Sequence[LoggedEvent], replications: Sequence[LoggedEvent]
    ) -> Iterator[ReportedFault]:
        """Yield the faults for errors of no known operation. A replication fails too often to hide one of a file."""
        endangering: list[LoggedEvent] = []
        unplaced_by_code = {}
        for code, events in _group_by_code(unknown).items():
            of_jobs = [event for event in events if self._find_endangered_jobs(vm, event, code)]
            if of_jobs:
                yield from self._judge_jobs(vm, of_jobs, code)
            endangering += of_jobs
            unplaced_by_code[code] = [event for event in events if id(event) in self._unplaced]
        for code, events in unplaced_by_code.items():
            self.settled += events
            newest_by_id = {event.number: event for event in _apart_from(events, (*endangering, *replications))}
            for event in newest_by_id.values():
                yield replace(self._build_fault(BadState.VM_REMARKS, vm, [event]), amount=code)

    def _judge_starts(self, vm: VirtualMachine, errors: Sequence[LoggedEvent]) -> Iterator[ReportedFault]:
        starts = list(filter(_is_failed_start, errors))
        if not starts:
            return
        last = starts[-1]
        if self._ran_ns.get(vm.id, last.time_ns) > last.time_ns:
            return
        minutes = _minutes_around(starts)
        of_attempts = [event for event in errors if _minute_of(event) in minutes]
        self.settled += of_attempts
        fault = self._build_fault(BadState.START_ERRORS, vm, of_attempts)
        fault = replace(fault, event_id=last.number, part=self._search.utc_minute(last.time_ns))
        clues = find_clues_around(self._search, vm.id, last)
        code, row = choose_cause(clues, FailedOperation.START)
        fault = replace(fault, amount=code, cause_key=row.key if row else "", words=clues.words)
        if endangers_all_file_jobs(fault):
            worked_ns = self._find_last_successes_ns(vm)
            worked = (job for job in EndangeredJob if worked_ns.get(job, last.time_ns) > last.time_ns)
            fault = replace(fault, spared_jobs=tuple(worked))
        yield with_causing_node(self._search, fault, last)

    def _judge_replications(self, vm: VirtualMachine, errors: Sequence[LoggedEvent]) -> Iterator[ReportedFault]:
        self.settled += errors
        if errors and _is_replication_in_doubt(self._search, vm, errors[-1]):
            fault = self._build_fault(BadState.REPLICATION_ERRORS, vm, errors)
            yield replace(fault, amount=_find_code(errors[-1]))

    def _judge_jobs(self, vm: VirtualMachine, errors: Sequence[LoggedEvent], code: int) -> Iterator[ReportedFault]:
        self.settled += errors
        worked_ns = self._find_last_successes_ns(vm)
        endangered = set()
        for event in errors:
            for job in self._find_endangered_jobs(vm, event, code):
                if worked_ns.get(job, event.time_ns) <= event.time_ns:
                    endangered.add(job)
        if not endangered:
            return
        own_job = _find_own_job(errors[-1], code)
        operation = None if own_job is None else _OPERATION_OF_JOB[own_job]
        row = choose_cause(find_clues(errors[-MAX_LINES:]), operation).row
        spared = tuple(job for job in EndangeredJob if job not in endangered)
        fault = self._build_fault(BadState.VM_ERRORS, vm, errors)
        yield replace(fault, amount=code, cause_key=row.key if row else "", spared_jobs=spared)

    def _find_endangered_jobs(self, vm: VirtualMachine, event: LoggedEvent, code: int) -> tuple[EndangeredJob, ...]:
        job = _find_own_job(event, code)
        own_jobs = () if job is None else (job,)
        if not is_file_error(code):
            return own_jobs
        is_export = job is EndangeredJob.EXPORT
        if has_only_foreign_paths(self._search.cluster, vm, whole_text(event), code, is_export=is_export):
            return own_jobs
        return tuple(EndangeredJob)

    def _find_last_successes_ns(self, vm: VirtualMachine) -> dict[EndangeredJob, int]:
        """Return when each job has last worked."""
        checkpoints_ns = map(self._search.time_ns, good_checkpoints(self._search, vm))
        times_ns = {
            EndangeredJob.START: self._started_ns.get(vm.id),
            EndangeredJob.MIGRATE: self._migrated_ns.get(vm.id),
            EndangeredJob.MERGE: self._merged_ns.get(vm.id),
            EndangeredJob.CHECKPOINT: max(checkpoints_ns, default=None),
            **self._search.done_jobs_ns.get(vm.guid.lower(), {}),
        }
        return {job: time_ns for job, time_ns in times_ns.items() if time_ns is not None}

    def _build_fault(self, kind: BadState, vm: VirtualMachine, errors: Sequence[LoggedEvent]) -> ReportedFault:
        last = errors[-1]
        lines = "\n".join(self._search.newest_lines(errors))
        minute = self._search.utc_minute(last.time_ns)
        words = own_words(last)
        return ReportedFault(kind, vm=vm.id, state=lines, part=minute, event_id=last.number, words=words)

    @cached_property
    def _ran_ns(self) -> dict[VmId, int]:
        return last_times_ns(self._search, _SIGNS_OF_RUNNING)

    @cached_property
    def _started_ns(self) -> dict[VmId, int]:
        """Return the last starts. A VM also resumes or comes online without opening its files as a start does."""
        return last_times_ns(self._search, {EventMeaning.VM_STARTED})

    @cached_property
    def _merged_ns(self) -> dict[VmId, int]:
        return last_times_ns(self._search, {EventMeaning.MERGE_FINISHED})

    @cached_property
    def _migrated_ns(self) -> dict[VmId, int]:
        return {past.vm: began_ns for began_ns, past in self._search.migrations}

    @cached_property
    def _unplaced(self) -> set[int]:
        """Return the identities of the events that belong to no incident. An incident is judged as a whole."""
        return {id(event) for line in self._search.happened.unplaced for event in line.events}


def _errors_by_vm(search: FaultSearch) -> dict[VmId, list[LoggedEvent]]:
    errors_by_vm = defaultdict(list)
    for event in filter(search.is_of_last_week, search.happened.events):
        if event.subjects.vms and (event.level >= WindowsLevel.ERROR or _is_failed_start(event)):
            for vm_id in event.subjects.vms:
                vm = search.cluster.vms.get(vm_id)
                if vm is not None and not _is_of_namesake(search, event, vm):
                    errors_by_vm[vm_id].append(event)
    return errors_by_vm


def _is_failed_start(event: LoggedEvent) -> bool:
    return (event.provider, event.number) in _FAILED_STARTS and event.is_error_or_warning


def _is_of_namesake(search: FaultSearch, event: LoggedEvent, vm: VirtualMachine) -> bool:
    """Return whether an event is about an earlier VM of this name. A VM that doesn't start is often created again."""
    if len(event.fields) < 2 or event.fields[0] != vm.name:
        return False
    logged_id = _GUID.fullmatch(event.fields[1].lower())
    if logged_id is None or logged_id[1] == vm.guid.lower():
        return False
    return source_of(search.cluster, RecordFact.VM_ID, vm).is_known


def _is_failed_replication(event: LoggedEvent) -> bool:
    return (event.provider, event.number) == _FAILED_REPLICATION


def _is_of_other_job(event: LoggedEvent) -> bool:
    return is_checkpoint_error(event) or form_of(event).sign in _OF_OTHER_JOBS


def _has_own_search(event: LoggedEvent) -> bool:
    return _is_failed_start(event) or _is_of_other_job(event) or form_of(event).sign in OF_FAILED_ROLE


def _is_replication_in_doubt(search: FaultSearch, vm: VirtualMachine, error: LoggedEvent) -> bool:
    """Return whether the reading shows neither that a replication has healed, nor trouble with a finding of its own."""
    replication = vm.protection.replication
    if replication is None:
        return not vm.protection.is_unreplicated
    if replication.health in (ReplicationHealth.WARNING, ReplicationHealth.CRITICAL) or is_lagging(vm, replication):
        return False
    reading = search.cluster.readings.own
    if replication.health is None or replication.age_seconds is None or reading is None or reading.date is None:
        return True
    replicated = reading.date - timedelta(seconds=replication.age_seconds)
    return search.time_ns(replicated) <= error.time_ns


def _find_code(event: LoggedEvent) -> int:
    """Return the most telling code of an event. One about a file decides what it endangers, so that comes first."""
    codes = rank_codes(codes_of(event))
    return normalize_code(best_code(filter(is_file_error, codes)) or best_code(codes))


def _group_by_code(errors: Iterable[LoggedEvent]) -> dict[int, list[LoggedEvent]]:
    errors_by_code = defaultdict(list)
    for event in errors:
        errors_by_code[_find_code(event)].append(event)
    return errors_by_code


def _find_own_job(event: LoggedEvent, code: int) -> EndangeredJob | None:
    """Return the job that has likely failed. Some codes tell an export whatever the event is."""
    if (event.provider, event.number) in _OF_MIGRATIONS:
        return EndangeredJob.MIGRATE
    if (event.provider, event.number) == _OF_EXPORTS:
        return EndangeredJob.EXPORT
    if not is_file_error(code) and find_cause(code, FailedOperation.EXPORT):
        return EndangeredJob.EXPORT
    return None


def _apart_from(errors: Iterable[LoggedEvent], failures: Iterable[LoggedEvent]) -> list[LoggedEvent]:
    """Return the errors that don't belong to the same attempts as some failures."""
    minutes = _minutes_around(failures)
    return [event for event in errors if _minute_of(event) not in minutes]


def _minutes_around(events: Iterable[LoggedEvent]) -> set[int]:
    return {_minute_of(event) + offset for event in events for offset in (-1, 0, 1)}


def _minute_of(event: LoggedEvent) -> int:
    return event.time_ns // _SAME_ATTEMPT_NS


def _shows_in_state(search: FaultSearch, vm: VirtualMachine) -> bool:
    """Return whether the VM is still out of order, which has a finding of its own."""
    return vm.state in FAILED_STATES or vm.is_failed or vm.id in vms_with(search.cluster, BadState.VM_WITHOUT_STORAGE)
