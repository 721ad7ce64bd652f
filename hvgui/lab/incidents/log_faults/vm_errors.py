"""Finds the errors of the last day that name a VM, and that no other search has placed.

Only levels, IDs and fields decide, so the language of a log doesn't matter.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence

from hvgui.cluster.records.gaps import BadState, RecordFact, ReportedFault
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.windows_events import EventProvider
from hvgui.cluster.results.logged_events import LoggedEvent, WindowsLevel
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.reported_faults import vms_with
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.ids import VmId
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning, form_of
from hvgui.lab.incidents.log_faults.failed_operations import is_checkpoint_error, last_times_ns
from hvgui.lab.incidents.log_faults.search import FAILED_STATES, FaultSearch

_FAILED_STARTS = ((EventProvider.WORKER, 12030), (EventProvider.VMMS, 15130))
_OWN_SEARCHES = (EventMeaning.MIGRATION_FAILED, EventMeaning.MERGE_FAILED)
_SAME_ATTEMPT_NS = MINUTE_NS
"""One failed attempt logs several errors within this time. It's our own estimate."""
_GUID = re.compile(r"\{?([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\}?")


def vm_errors(search: FaultSearch) -> Iterator[ReportedFault]:
    """Yield a fault for each VM with such errors, unless it has worked since."""
    errors_by_vm = _errors_by_vm(search)
    if not errors_by_vm:
        return
    worked_ns = _last_work_ns(search)
    for vm_id, errors in errors_by_vm.items():
        vm = search.cluster.vms[vm_id]
        later = [event for event in errors if event.time_ns >= worked_ns.get(vm_id, event.time_ns)]
        unexplained = _without_explained(search, vm, later)
        if unexplained and not _shows_in_state(search, vm):
            search.settle(unexplained)
            yield _fault(search, vm, unexplained)


def _errors_by_vm(search: FaultSearch) -> dict[VmId, list[LoggedEvent]]:
    errors_by_vm = defaultdict(list)
    for event in search.events_of_last_day():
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


def _last_work_ns(search: FaultSearch) -> dict[VmId, int]:
    """Return when the logs last show that each VM has started, resumed or migrated."""
    moments = [(past.vm, began_ns) for began_ns, past in search.migrations]
    moments += last_times_ns(
        search, {EventMeaning.VM_STARTED, EventMeaning.VM_CONTINUED, EventMeaning.ROLE_ONLINE}
    ).items()
    return dict(sorted(moments))


def _without_explained(search: FaultSearch, vm: VirtualMachine, errors: Sequence[LoggedEvent]) -> list[LoggedEvent]:
    """Return the errors that belong to no attempt which another search judges, or after which the VM runs."""
    minutes_of_operations: set[int] = set()
    minutes_of_others: set[int] = set()
    for event in errors:
        if is_checkpoint_error(event) or form_of(event).sign in _OWN_SEARCHES:
            minutes_of_operations.update(_minutes_around(event))
        elif search.is_settled(event) or (_is_failed_start(event) and vm.state.holds_memory):
            minutes_of_others.update(_minutes_around(event))
    unexplained = []
    for event in errors:
        minute = event.time_ns // _SAME_ATTEMPT_NS
        # A start also fails with its automatic checkpoint, and the checkpoint's finding doesn't warn of starts.
        is_of_operation = minute in minutes_of_operations and not _is_failed_start(event)
        if not is_of_operation and minute not in minutes_of_others:
            unexplained.append(event)
    return unexplained


def _minutes_around(event: LoggedEvent) -> range:
    minute = event.time_ns // _SAME_ATTEMPT_NS
    return range(minute - 1, minute + 2)


def _shows_in_state(search: FaultSearch, vm: VirtualMachine) -> bool:
    """Return whether the VM is still out of order, which has a finding of its own."""
    return vm.state in FAILED_STATES or vm.is_failed or vm.id in vms_with(search.cluster, BadState.VM_WITHOUT_STORAGE)


def _fault(search: FaultSearch, vm: VirtualMachine, errors: Sequence[LoggedEvent]) -> ReportedFault:
    kind = BadState.START_ERRORS if any(map(_is_failed_start, errors)) else BadState.VM_ERRORS
    lines = "\n".join(search.newest_lines(errors))
    return ReportedFault(kind, vm=vm.id, state=lines, part=search.utc_minute(errors[-1].time_ns), amount=len(errors))
