"""Finds what failed while the VMs kept running: migrations, merges, names, and a node's direct access to a volume."""

from collections import defaultdict
from collections.abc import Iterable

from hvgui.cluster.results.incident import IncidentPartKind, SpanState, Symptom
from hvgui.lab.incidents.from_logs.entries import BY_TIME, MINUTE_MS, LogEntry
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning
from hvgui.lab.incidents.from_logs.failures import FailureIndex, LoggedFailure, LoggedState, LoggedVm
from hvgui.lab.incidents.from_logs.interruptions import RETRY_MS
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs
from hvgui.lab.incidents.from_logs.shared_failures import accompanies_node
from hvgui.lab.incidents.from_logs.vm_names import LoggedVms

_SYMPTOMS = {EventMeaning.MIGRATION_FAILED: Symptom.MIGRATION_FAILED, EventMeaning.MERGE_FAILED: Symptom.MERGE_FAILED}
_EFFECTS_OF_FAILED_NAME = (1195, 1196, 1206, 1207)
"""Events that follow from a failed network name.

Without its logon, a name can update neither DNS nor its computer object.
"""


def failed_operations(logs: JoinedLogs, vms: LoggedVms) -> list[LoggedFailure]:
    """Return the failed migrations and merges, each with its retries."""
    failures = []
    latest: dict[tuple[LoggedVm, EventMeaning], LoggedFailure] = {}
    unfinished_merges: dict[LoggedVm, list[LoggedFailure]] = defaultdict(list)
    for entry in logs.of(*_SYMPTOMS, EventMeaning.MERGE_FINISHED):
        vm = vms.of_operation(entry)
        if entry.sign is EventMeaning.MERGE_FINISHED:
            latest.pop((vm, EventMeaning.MERGE_FAILED), None)
            for merge in unfinished_merges.pop(vm, ()):
                merge.evidence.append(entry)
                merge.ended_ms = entry.time_ms
            continue
        failure = latest.get((vm, entry.sign))
        if failure is None or entry.time_ms - failure.evidence[-1].time_ms > RETRY_MS:
            failure = LoggedFailure(IncidentPartKind.VM, vm.name, entry.time_ms, [entry], vm=vm)
            failure.symptom = _SYMPTOMS[entry.sign]
            latest[vm, entry.sign] = failure
            failures.append(failure)
            if entry.sign is EventMeaning.MERGE_FAILED:
                unfinished_merges[vm].append(failure)
        failure.evidence.append(entry)
        if entry.sign is EventMeaning.MIGRATION_FAILED:
            failure.ended_ms = entry.time_ms  # Unlike a merge, it leaves nothing undone.
    return failures


def failed_names(logs: JoinedLogs) -> list[LoggedFailure]:
    """Return the network names that couldn't be enabled, each with its retries. No event tells when one works again."""
    failures = []
    latest: dict[str, LoggedFailure] = {}
    for entry in logs.of(EventMeaning.NAME_FAILED, EventMeaning.CONTEXT):
        if entry.sign is EventMeaning.CONTEXT and entry.event.number not in _EFFECTS_OF_FAILED_NAME:
            continue
        name = entry.event.fields[0]
        failure = latest.get(name)
        if failure is not None and entry.time_ms - failure.last_sign_ms <= RETRY_MS:
            failure.evidence.append(entry)
        elif entry.sign is EventMeaning.NAME_FAILED:
            failure = LoggedFailure(IncidentPartKind.RESOURCE, name, entry.time_ms, [entry], evidence=[entry])
            failure.symptom = Symptom.NAME_FAILED
            latest[name] = failure
            failures.append(failure)
    return failures


def redirections(logs: JoinedLogs, nodes: FailureIndex, volumes: FailureIndex) -> list[LoggedFailure]:
    """Return each time that a node reached a volume only through another node."""
    failures = []
    latest: dict[tuple[str, str], LoggedFailure] = {}
    for entry in logs.of(EventMeaning.REDIRECTED, EventMeaning.DIRECT):
        key = (entry.event.fields[0], entry.node)
        failure = latest.get(key)
        if entry.sign is EventMeaning.DIRECT:
            if failure is not None:
                failure.evidence.append(entry)
                failure.ended_ms = entry.time_ms
                del latest[key]
        elif failure is not None and entry.time_ms - failure.evidence[-1].time_ms <= RETRY_MS:
            failure.evidence.append(entry)
        else:
            failure = _redirection(entry, logs.node_names[entry.node])
            if not accompanies_node(failure, nodes) and not _is_paused(volumes, failure):
                latest[key] = failure
                failures.append(failure)
    return failures


def _redirection(entry: LogEntry, node: str) -> LoggedFailure:
    failure = LoggedFailure(IncidentPartKind.VOLUME, entry.event.fields[0], entry.time_ms, [entry], evidence=[entry])
    failure.symptom = Symptom.REDIRECTED
    failure.reached_from = node
    failure.states = [LoggedState(entry.time_ms, SpanState.REDIRECTED)]
    return failure


def _is_paused(volumes: FailureIndex, redirection: LoggedFailure) -> bool:
    pause = volumes.latest(redirection.name, redirection.began_ms + MINUTE_MS)
    return pause is not None and pause.lasts_until(redirection.began_ms)


def add_errors_of_vms(failures: Iterable[LoggedFailure], errors: Iterable[LogEntry], vms: LoggedVms) -> None:
    """Let other errors that name a VM be evidence of its failure at that time. They often have the error code."""
    vm_failures = FailureIndex(failure for failure in failures if failure.vm is not None)
    additions = defaultdict(list)
    for entry in errors:
        for vm in vms.named_by(entry):
            failure = vm_failures.latest(vm.name, entry.time_ms + MINUTE_MS)
            if failure is not None and entry.time_ms <= failure.last_sign_ms + MINUTE_MS:
                additions[failure].append(entry)
    # They are only added now, so that one error doesn't draw in the next.
    for failure, entries in additions.items():
        failure.evidence = sorted((*failure.evidence, *entries), key=BY_TIME)
