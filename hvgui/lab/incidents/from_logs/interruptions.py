"""Keeps the interruptions of VMs that haven't ended, and decides what can be said about their length."""

from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.cluster.results.incident import IncidentCause, IncidentPartKind, SpanState, VmRecovery
from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, LogEntry
from hvgui.lab.incidents.from_logs.event_schemas import OF_FAILED_ROLE, EventMeaning
from hvgui.lab.incidents.from_logs.failures import LoggedFailure, LoggedInterruption, LoggedState, LoggedVm
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs

RECOVERY_MS = 30 * MINUTE_MS
"""A start within this time is taken for the recovery, even if some logs are missing."""
RETRY_MS = 90 * MINUTE_MS
"""The cluster retries a failed resource every hour."""
_RESUMED_FROM_ORDINARY_PAUSE = 18518


class OpenInterruptions:
    """The interruptions that haven't ended. Each VM has at most one."""

    def __init__(self, logs: JoinedLogs) -> None:
        self.by_vm: dict[LoggedVm, LoggedInterruption] = {}
        self._failure_of: dict[LoggedVm, LoggedFailure] = {}
        self._logs = logs

    def begin(self, vm: LoggedVm, failure: LoggedFailure, time_ms: int, state: SpanState) -> LoggedInterruption:
        """Begin an interruption of a VM, on the node where it was last seen."""
        interruption = self.by_vm[vm] = LoggedInterruption(vm, vm.node, [LoggedState(time_ms, state)])
        self._failure_of[vm] = failure
        failure.interruptions[interruption] = None
        return interruption

    def cite(self, vm: LoggedVm, entry: LogEntry) -> None:
        """Add an event to the evidence."""
        self._failure_of[vm].evidence.append(entry)

    def enter(self, vm: LoggedVm, entry: LogEntry, state: SpanState) -> None:
        """Take a state from the VM's own event, which replaces any guess about the time before."""
        interruption = self.by_vm[vm]
        self.cite(vm, entry)
        if interruption.states[-1].state is SpanState.UNKNOWN:
            interruption.states = [LoggedState(entry.time_ms, state)]
            interruption.ran_on = entry.node
            interruption.is_presumed = False
            interruption.has_known_beginning = True
            # A save or a shutdown is only logged when it's done.
            interruption.is_exact = state is SpanState.PAUSED
        elif interruption.states[-1].state is not state:
            interruption.states.append(LoggedState(entry.time_ms, state))

    def end_if_running(self, vm: LoggedVm, entry: LogEntry) -> None:
        """Handle an event that only a VM in memory logs. It may show that the VM was back, at an unknown time."""
        interruption = self.by_vm.get(vm)
        if interruption is None:
            return
        since_ms, state = interruption.states[-1]
        failure = self._failure_of[vm]
        is_there = interruption.ran_on in (entry.node, "")
        if state is SpanState.PAUSED:
            continues = is_there
        elif failure.kind is IncidentPartKind.NODE and state is SpanState.UNKNOWN:
            continues = is_there and entry.time_ms <= (failure.ended_ms or since_ms + RECOVERY_MS)
        else:
            continues = is_there and entry.time_ms - since_ms <= MINUTE_MS
        if not continues:
            self.end_unknown(vm)

    def end_if_stale(self, vm: LoggedVm, time_ms: int, *, is_retry: bool = False) -> None:
        """End an old interruption whose state was never confirmed, so that a new failure isn't taken for part of it."""
        interruption = self.by_vm.get(vm)
        if interruption is None or interruption.states[-1].state is not SpanState.UNKNOWN:
            return
        failure = self._failure_of[vm]
        if is_retry and failure.evidence and failure.evidence[-1].sign in OF_FAILED_ROLE:
            is_over = time_ms - failure.last_sign_ms > RETRY_MS and not self._has_stayed_down(vm, time_ms)
        else:
            is_over = time_ms - interruption.began_ms > RECOVERY_MS
            is_over |= failure.kind is IncidentPartKind.VM and not is_retry
        if is_over or (failure.kind is IncidentPartKind.NODE and not failure.lasts_until(time_ms)):
            self.end_unknown(vm)

    def _has_stayed_down(self, vm: LoggedVm, time_ms: int) -> bool:
        """Return whether a failed VM can't have run until a moment, because it still had to be started afterward."""
        failure = self._failure_of[vm]
        is_off_now = vm.record is not None and not vm.record.is_running
        if failure.kind is not IncidentPartKind.VM or not (is_off_now or vm.last_start_ms > time_ms):
            return False
        return self.has_all_starts(failure.began_ms, time_ms, failure)

    def end_unknown(self, vm: LoggedVm) -> None:
        """Stop waiting for a VM, because the logs won't tell what became of it."""
        interruption = self.by_vm.pop(vm)
        failure = self._failure_of.pop(vm)
        interruption.recovery = VmRecovery.UNKNOWN
        if interruption.is_presumed:
            interruption.is_withdrawn = True
            del failure.interruptions[interruption]

    def recover(self, vm: LoggedVm, entry: LogEntry) -> None:
        """End an interruption with the event of a start or a resumption."""
        interruption = self.by_vm[vm]
        failure = self._failure_of[vm]
        if not self._is_recovery(interruption, failure, entry):
            self.end_unknown(vm)
            return
        self.cite(vm, entry)
        del self.by_vm[vm], self._failure_of[vm]
        interruption.ended_ms = max(entry.time_ms, interruption.states[-1].since_ms)
        interruption.came_back_on = entry.node
        interruption.is_exact &= entry.sign is EventMeaning.VM_CONTINUED and entry.node == interruption.ran_on
        if entry.sign is EventMeaning.VM_CONTINUED:
            interruption.recovery = VmRecovery.RESUMED
            interruption.is_timed = interruption.states[0].state is not SpanState.UNKNOWN
        else:
            interruption.recovery = VmRecovery.RESTARTED
            # The end of a guest's own restart isn't logged.
            interruption.is_timed = interruption.has_known_beginning and entry.sign is not EventMeaning.GUEST_RESTARTED

    def _is_recovery(self, interruption: LoggedInterruption, failure: LoggedFailure, entry: LogEntry) -> bool:
        """Return whether a start ends this interruption, rather than coming after a recovery that wasn't read."""
        since_ms, state = interruption.states[-1]
        is_late = entry.time_ms - since_ms > RECOVERY_MS
        if entry.sign in (EventMeaning.VM_RESET, EventMeaning.GUEST_RESTARTED):
            # Only a running VM is reset, so after the failure of anything else it had been back before.
            return not is_late and (failure.kind is IncidentPartKind.VM or state is SpanState.PAUSED)
        if entry.sign is EventMeaning.VM_CONTINUED and state is SpanState.PAUSED:
            return self._logs.coverage.covers(entry.node, WindowsLog.WORKER, since_ms, entry.time_ms)
        if entry.sign is EventMeaning.VM_CONTINUED and interruption.vm.stop is None:
            return not is_late and entry.event.number != _RESUMED_FROM_ORDINARY_PAUSE
        if not is_late:
            return True
        return _was_meant_to_run(interruption, failure) and self.has_all_starts(since_ms, entry.time_ms, failure)

    def end_all(self) -> None:
        """Decide about the VMs that have no recovery when the logs end."""
        for vm, interruption in list(self.by_vm.items()):
            failure = self._failure_of[vm]
            since_ms, state = interruption.states[-1]
            runs_now = vm.record is not None and vm.record.is_running
            if state is SpanState.UNKNOWN and _is_left_failed(vm, failure):
                state = SpanState.DOWN
                interruption.states[-1] = LoggedState(since_ms, state)
            has_stopped = state is not SpanState.UNKNOWN or interruption.recovery is VmRecovery.LEFT_OFF
            has_all_starts = self.has_all_starts(since_ms, self._logs.coverage.until_ms, failure)
            has_run = _was_meant_to_run(interruption, failure)
            has_stayed = has_all_starts or self._was_read_unchanged(vm, since_ms, state)
            if has_run and has_stopped and has_stayed and not runs_now:
                # It is certainly still down: either the cluster is yet to start it, or it has been left off.
                waited_ms = self._logs.coverage.until_ms - _last_try_ms(failure, since_ms)
                if state is SpanState.DOWN and waited_ms > RECOVERY_MS:
                    interruption.recovery = VmRecovery.LEFT_OFF
                continue
            may_have_ended = failure.cause is not IncidentCause.CUT_OFF
            if may_have_ended and has_run and not (runs_now and has_all_starts):
                interruption.is_presumed = False
            self.end_unknown(vm)

    def _was_read_unchanged(self, vm: LoggedVm, since_ms: int, state: SpanState) -> bool:
        """Return whether a VM was read where and how the logs left it, so that only that node's logs matter."""
        if vm.record is None or not vm.read_on or vm.read_on != vm.node:
            return False
        if vm.record.state.holds_memory != (state is SpanState.PAUSED):
            return False
        needed_logs = [WindowsLog.WORKER]
        if vm.record.highly_available and state is not SpanState.PAUSED:
            # Its role may have been started on another node, and moved back.
            needed_logs.append(WindowsLog.CLUSTER)
        coverage = self._logs.coverage
        return all(coverage.covers(vm.node, log, since_ms, coverage.until_ms) for log in needed_logs)

    def has_all_starts(self, from_ms: int, until_ms: int, failure: LoggedFailure) -> bool:
        """Return whether the logs would show it if a VM of a failure had been started in a time."""
        nodes = set(self._logs.node_names)
        if failure.kind is IncidentPartKind.NODE and failure.windows_ended and failure.lasts_until(until_ms):
            nodes.discard(failure.name)
        return all(self._logs.coverage.covers(node, WindowsLog.WORKER, from_ms, until_ms) for node in nodes)


def _is_left_failed(vm: LoggedVm, failure: LoggedFailure) -> bool:
    """Return whether a failed VM was still not running when the cluster was read. Event 1069 alone isn't proof."""
    if failure.kind is not IncidentPartKind.VM or failure.is_of_guest:
        return False
    return vm.record is not None and not vm.record.is_running


def _last_try_ms(failure: LoggedFailure, since_ms: int) -> int:
    if failure.kind is IncidentPartKind.VM:
        return max(since_ms, failure.last_sign_ms)
    return since_ms


def _was_meant_to_run(interruption: LoggedInterruption, failure: LoggedFailure) -> bool:
    if not interruption.is_presumed:
        return True
    # A role also moves while its VM is off, so only a start shows that it ran.
    return interruption.vm.started_ms > 0 and not failure.is_orderly
