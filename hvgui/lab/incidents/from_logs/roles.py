"""Follows the roles that aren't VMs, such as a file server or the cluster's own name."""

import re
from dataclasses import dataclass

from hvgui.cluster.results.incident import IncidentPartKind, SpanState, VmRecovery
from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, LogEntry
from hvgui.lab.incidents.from_logs.event_schemas import OF_FAILED_ROLE, EventMeaning, is_orphaned
from hvgui.lab.incidents.from_logs.failures import (
    FailureIndex,
    LoggedFailure,
    LoggedInterruption,
    LoggedState,
    LoggedVm,
)
from hvgui.lab.incidents.from_logs.interruptions import RECOVERY_MS, RETRY_MS
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs
from hvgui.lab.incidents.from_logs.shared_failures import is_logged_outside
from hvgui.lab.incidents.from_logs.vm_names import LoggedVms

_FAILOVER_PERIOD_MS = 7 * 60 * MINUTE_MS
"""By default, the cluster leaves a role that it has given up alone for 6 hours."""
_WITH_WITNESS_MS = 2 * MINUTE_MS
_WITHOUT_CLIENTS = re.compile(r"cluster group|available storage|[0-9a-f-]{36}")
"""Roles that move whenever their node is lost. The group of a volume has an ID for its name."""


@dataclass
class _OpenRole:
    """A role that no event has shown online since it failed."""

    failure: LoggedFailure
    next_sign_by_ms: int
    """A later failure is a new one."""
    interruption: LoggedInterruption | None = None
    """The role's interruption, only if it has failed with its node."""


class RoleTracer:
    """Traces the roles that aren't VMs. It runs after the VmTracer, which finds out which roles are VMs."""

    def __init__(self, logs: JoinedLogs, vms: LoggedVms, nodes: FailureIndex, witnesses: FailureIndex) -> None:
        self._logs = logs
        self._vms = vms
        self._nodes = nodes
        self._witnesses = witnesses
        self._open: dict[str, _OpenRole] = {}
        self._own_failures: list[LoggedFailure] = []

    def trace(self) -> list[LoggedFailure]:
        """Add the roles of lost nodes to those failures. Returns the failures of roles and their resources."""
        for entry in self._logs.of(*OF_FAILED_ROLE, EventMeaning.ROLE_STATE, EventMeaning.ROLE_ONLINE):
            if entry.sign in OF_FAILED_ROLE:
                self._on_failure(entry)
            elif entry.sign is EventMeaning.ROLE_ONLINE or entry.event.fields[2].casefold() == "online":
                self._on_online(entry)
            elif is_orphaned(entry.event):
                self._on_orphaned(entry)
        return self._own_failures

    def _on_failure(self, entry: LogEntry) -> None:
        role = entry.event.fields[0]
        if entry.sign is EventMeaning.RESOURCE_FAILED:
            if self._vms.of_failed_resource(entry) is not None:
                return
            role = entry.event.fields[1]
        elif self._vms.of_role(role) is not None and role.casefold() not in self._open:
            return
        open_role = self._open.get(role.casefold())
        if open_role is None or entry.time_ms > open_role.next_sign_by_ms:
            if (cause := self._failure_behind(entry)) is not None:
                cause.evidence.append(entry)
                return
            open_role = self._open[role.casefold()] = _OpenRole(self._own_failure(role, entry), entry.time_ms)
        open_role.failure.evidence.append(entry)
        if open_role.interruption is not None:
            return
        open_role.next_sign_by_ms = max(open_role.next_sign_by_ms, entry.time_ms + RETRY_MS)
        if entry.sign is EventMeaning.ROLE_GIVEN_UP:
            open_role.next_sign_by_ms = entry.time_ms + _FAILOVER_PERIOD_MS

    def _failure_behind(self, entry: LogEntry) -> LoggedFailure | None:
        """Return the failure of a node or the witness that explains why a role has failed, if there is one."""
        if is_logged_outside(entry, self._nodes):
            return self._nodes.absence_at(entry)
        if entry.sign is EventMeaning.RESOURCE_FAILED:
            return None
        # A failed witness takes the cluster's own role with it.
        for witness in self._witnesses.latest_of_each(entry.time_ms):
            if entry.time_ms - _WITH_WITNESS_MS <= witness.last_sign_before_ms(entry.time_ms):
                return witness
        return None

    def _own_failure(self, role: str, entry: LogEntry) -> LoggedFailure:
        failure = LoggedFailure(IncidentPartKind.ROLE, role, entry.time_ms, [entry])
        if entry.sign is EventMeaning.RESOURCE_FAILED:
            failure.kind = IncidentPartKind.RESOURCE
            failure.name = entry.event.fields[0]
            failure.role = role
        failure.states = [LoggedState(entry.time_ms, SpanState.DOWN)]
        self._own_failures.append(failure)
        return failure

    def _on_orphaned(self, entry: LogEntry) -> None:
        role = entry.event.fields[0]
        if self._vms.of_role(role) is not None or _WITHOUT_CLIENTS.fullmatch(role.casefold()):
            return
        losses = self._nodes.losses_at(entry.time_ms, RECOVERY_MS)
        # A node that is cut off takes the roles of all others for orphans.
        if not losses or any(loss.name == entry.node for loss in losses):
            return
        loss = max(losses, key=lambda loss: loss.began_ms)
        loss.evidence.append(entry)
        if any(interruption.vm.name == role for interruption in loss.roles):
            return  # Each survivor may log it.
        interruption = LoggedInterruption(LoggedVm(role), loss.name, [LoggedState(loss.began_ms, SpanState.DOWN)])
        interruption.recovery = VmRecovery.UNKNOWN
        loss.roles.append(interruption)
        self._open[role.casefold()] = _OpenRole(loss, entry.time_ms + RECOVERY_MS, interruption)

    def _on_online(self, entry: LogEntry) -> None:
        open_role = self._open.pop(entry.event.fields[0].casefold(), None)
        # After a long silence, it may only have been moved.
        if open_role is None or entry.time_ms > open_role.next_sign_by_ms:
            return
        open_role.failure.evidence.append(entry)
        if open_role.interruption is None:
            open_role.failure.ended_ms = entry.time_ms
            return
        open_role.interruption.recovery = VmRecovery.RESTARTED
        open_role.interruption.ended_ms = entry.time_ms
        open_role.interruption.came_back_on = entry.node
        open_role.interruption.is_timed = True
