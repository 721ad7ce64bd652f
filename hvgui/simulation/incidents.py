"""What happened in a lab, and in the logs of the cluster that it was imported from, for programs."""

from __future__ import annotations

import math
from datetime import datetime, timedelta

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.incident import IncidentAccount, VmOutage, WhatHappened
from hvgui.cluster.results.incident_text import incident_sentence, incident_title, vm_line
from hvgui.cluster.values.units import format_clock, in_seconds, nanoseconds
from hvgui.lab.incidents.imported_logs import clock_zero
from hvgui.simulation.arguments import python_value, wrong_argument
from hvgui.simulation.records import Records

Since = str | float | datetime | None
_MOMENTS = 'seconds on the lab\'s clock or, for an imported lab, a date and time such as "2026-11-28 22:00"'


class LabVmOutage(msgspec.Struct, frozen=True):
    """A VM that an incident has interrupted."""

    name: str
    down_seconds: float | None
    """None: that isn't known, or it doesn't run again yet."""
    is_estimate: bool
    recovery: str
    """`restarted`, `resumed`, `waiting`, `left-off` or `unknown`."""
    ran_on: str
    came_back_on: str


class LabIncident(msgspec.Struct, frozen=True):
    """An outage, a drain, a rolling maintenance, or changes of settings."""

    kind: str
    title: str
    sentence: str
    began: str
    """In ISO 8601 for an imported lab, and otherwise on the lab's clock."""
    ended: str | None
    """None: it's in progress, or its end isn't known."""
    began_seconds: float
    """On the lab's clock. It's negative before the lab's first day."""
    cause: str
    nodes: tuple[str, ...]
    vms: Records[LabVmOutage]
    has_all_vms: bool
    """False: further VMs may have been interrupted."""
    evidence: tuple[str, ...]

    def __repr__(self) -> str:
        return self.sentence


def incident_records(cluster: Cluster, happened: WhatHappened, since: Since) -> Records[LabIncident]:
    """Return the incidents that weren't over before a moment, in the form that a `Lab` returns."""
    zero = clock_zero(cluster)
    if since is not None:
        happened = happened.since(_since_ns(since, zero))
    columns = {
        "began": lambda incident: incident.began,
        "kind": lambda incident: incident.kind,
        "what happened": lambda incident: incident.title,
        "VMs": lambda incident: len(incident.vms),
    }
    return Records("incident", [_lab_incident(cluster, account, zero) for account in happened.incidents], columns)


def _since_ns(since: object, zero: datetime | None) -> int:
    moment = python_value(since)
    if isinstance(moment, int | float) and not isinstance(moment, bool) and abs(moment) < math.inf:
        return nanoseconds(max(-1e12, min(moment, 1e12)))
    if isinstance(moment, str):
        try:
            moment = datetime.fromisoformat(moment)
        except ValueError:
            raise wrong_argument("since", since, _MOMENTS) from None
    if not isinstance(moment, datetime) or zero is None:
        raise wrong_argument("since", since, _MOMENTS)
    if moment.tzinfo is None:
        moment = moment.replace(tzinfo=zero.tzinfo)
    return nanoseconds((moment - zero).total_seconds())


def _lab_incident(cluster: Cluster, account: IncidentAccount, zero: datetime | None) -> LabIncident:
    def exact(time_ns: int) -> str:
        if zero is None:
            return format_clock(time_ns).partition(".")[0]
        return (zero + timedelta(seconds=in_seconds(time_ns))).isoformat(timespec="seconds")

    def spoken(time_ns: int) -> str:
        if zero is None:
            return exact(time_ns)
        return cluster.calendar.time_and_date(time_ns)

    ended = None
    if account.ended_ns is not None:
        ended = exact(account.ended_ns)
    vm_columns = {"name": lambda vm: vm.name, "ran on": lambda vm: vm.ran_on, "result": vm_line}
    return LabIncident(
        kind=account.kind.value,
        title=incident_title(account),
        sentence=incident_sentence(account, spoken),
        began=exact(account.began_ns),
        ended=ended,
        began_seconds=in_seconds(account.began_ns),
        cause=account.cause.value,
        nodes=account.nodes,
        vms=Records("VM", account.vms, vm_columns, _lab_vm_outage),
        has_all_vms=account.has_all_vms,
        evidence=tuple(f"{exact(line.time_ns)} {line.sentence}" for line in account.evidence),
    )


def _lab_vm_outage(vm: VmOutage) -> LabVmOutage:
    return LabVmOutage(vm.name, vm.down_seconds, vm.is_estimate, vm.recovery.value, vm.ran_on, vm.came_back_on)
