"""The finding on VMs that should run, and don't. Only a real cluster's past tells, so no lab and no job has it."""

import math
from collections import defaultdict
from collections.abc import Iterator
from datetime import UTC, datetime, tzinfo

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import StartAction
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.records.watched_past import STOP_GRACE_MS, VM_OFF, OpenStop
from hvgui.cluster.results.severity import HealthSeverity, Urgency
from hvgui.cluster.rules.vms.partners import is_last_of_partners
from hvgui.cluster.rules.vms.protection import HOUR_SECONDS, age_text
from hvgui.cluster.values.calendar import format_day
from hvgui.requests.findings.parts import CRITICAL, WARNING, key_of, on_vm, one_if_many, with_button
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.health.risks import accepted_note
from hvgui.requests.vms.lifecycle import ResumeVm, StartVm

_STATES = {VmState.OFF: "off", VmState.SAVED: "saved", VmState.PAUSED: "paused"}


def left_off_findings(cluster: Cluster, time_ns: int) -> Iterator[HealthFinding]:
    """Yield the findings on VMs that have been stopped for an hour longer than usual."""
    past = cluster.readings.watched
    if past is None or not past.stops:
        return
    now_ms = past.zero_ms + time_ns // 1_000_000
    # Each VM keeps its own severity in a group, and one that is meant to be off stays apart from the others.
    groups: dict[tuple[bool, HealthSeverity], list[HealthFinding]] = defaultdict(list)
    for vm in cluster.vms.values():
        stop = past.stops.get(vm.guid.lower())
        if stop is None or not _is_left_stopped(vm) or not stop.is_overdue(now_ms):
            continue
        finding = _finding(cluster, vm, stop, now_ms)
        groups[accepted_note(cluster, finding) is not None, finding.severity].append(finding)
    title = "{vms} have stopped, and haven't run since"
    consequence = "They were running, and have been off, saved or paused for longer than usual."
    for (is_meant, severity), findings in groups.items():
        group_key = key_of(VM_OFF, f"{'accepted' if is_meant else 'open'} {severity.value} group")
        for finding in one_if_many(findings, title, consequence, "Start them, unless they're meant to be off."):
            # Only a single VM gets a button: starting many at once is a job with a forecast of its own.
            yield replace(finding, key=group_key) if len(finding.objects) > 1 else _with_button(cluster, finding)


def _is_left_stopped(vm: VirtualMachine) -> bool:
    """A VM that has failed, or that the cluster is about to start, has a finding of its own."""
    return vm.can_run and vm.state in _STATES and not vm.is_awaited and vm.task is None


def _finding(cluster: Cluster, vm: VirtualMachine, stop: OpenStop, now_ms: int) -> HealthFinding:
    length = age_text((now_ms - stop.began_ms) // 1000)
    title = f"{vm.name} has been {_STATES[vm.state]} for {length if stop.is_exact else f'at least {length}'}"
    severity, why = _weight(cluster, vm)
    began = datetime.fromtimestamp(stop.began_ms / 1000, _zone_of(cluster))
    habit = f"It {'stopped' if stop.is_exact else 'was first seen so'} at {began:%H:%M} on {format_day(began.date())}."
    if stop.usual_ms >= STOP_GRACE_MS:
        usual_seconds = math.ceil(stop.usual_ms / 1000 / HOUR_SECONDS) * HOUR_SECONDS
        habit += f" It usually runs again within {age_text(usual_seconds)}."
    verb = "Resume" if vm.state is VmState.PAUSED else "Start"
    advice = f"{verb} {vm.name}, unless it's meant to be off."
    return on_vm(VM_OFF, vm, severity, title, f"{habit} {why}".rstrip(), advice, Urgency.NOW)


def _zone_of(cluster: Cluster) -> tzinfo:
    zone = datetime.fromisoformat(cluster.collected).tzinfo if cluster.collected else None
    return zone or UTC


def _weight(cluster: Cluster, vm: VirtualMachine) -> tuple[HealthSeverity, str]:
    if is_last_of_partners(cluster, vm):
        return CRITICAL, "No partner runs in its place."
    if vm.priority is Priority.HIGH:
        return CRITICAL, "It has high priority."
    if vm.automatic.start is StartAction.ALWAYS:
        return CRITICAL, "It's set to always start."
    return WARNING, ""


def _with_button(cluster: Cluster, finding: HealthFinding) -> HealthFinding:
    (vm,) = finding.vms
    if cluster.vms[vm].state is VmState.PAUSED:
        return with_button(cluster, finding, "Resume", [ResumeVm(vm)])
    return with_button(cluster, finding, "Start", [StartVm(vm)])
