"""Follows every VM through the logs, and gives each failure the VMs that it has interrupted.

A VM on a node that crashes logs no stop. That it was interrupted is known from the events 1681 and 1674, or presumed
from where it was last seen. A stop outside any failure is only a change, because no event says who asked for it.
"""

from collections import defaultdict
from collections.abc import Callable

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.cluster.results.incident import IncidentCause, IncidentPartKind, SpanState, Symptom, VmRecovery
from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, SECOND_MS, LogEntry, entries_between
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning, is_orphaned
from hvgui.lab.incidents.from_logs.failures import FailureIndex, LoggedFailure, LoggedVm
from hvgui.lab.incidents.from_logs.full_volumes import FullVolumes
from hvgui.lab.incidents.from_logs.interruptions import RECOVERY_MS, OpenInterruptions
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs
from hvgui.lab.incidents.from_logs.node_failures import move_target
from hvgui.lab.incidents.from_logs.shared_failures import is_logged_outside
from hvgui.lab.incidents.from_logs.vm_names import LoggedVms
from hvgui.lab.incidents.from_logs.vm_stops import VmStops
from hvgui.lab.incidents.from_logs.wording import guest_stop_code

_EFFECT_MS = 2 * MINUTE_MS
_PREPARATION_MS = 5 * MINUTE_MS
"""A VM that is stopped this shortly before its node, and soon runs again, is taken to be stopped for that."""
_ADOPTION_MS = 5 * SECOND_MS
_SAVED = 18510
_TURNED_OFF = 18502
OF_WORKER = (
    *(
        EventMeaning.VM_STARTED,
        EventMeaning.VM_RESET,
        EventMeaning.VM_CONTINUED,
        EventMeaning.GUEST_RESTARTED,
        EventMeaning.VM_STOPPED,
    ),
    *(
        EventMeaning.VM_TIMED_OUT,
        EventMeaning.VM_PAUSED_CRITICAL,
        EventMeaning.VM_OUT_OF_SPACE,
        EventMeaning.GUEST_CRASHED,
        EventMeaning.WATCHDOG_RESET,
    ),
)
"""The events of Hyper-V that have a VM's name and ID."""
_Handlers = dict[EventMeaning, Callable[[LogEntry], None]]


class VmTracer:
    """Goes through the entries once, in the order of time, and keeps track of where each VM is and whether it runs."""

    def __init__(
        self, logs: JoinedLogs, vms: LoggedVms, nodes: list[LoggedFailure], volumes: list[LoggedFailure]
    ) -> None:
        self._logs = logs
        self._coming_absences = sorted(nodes, key=_left_ms, reverse=True)
        """The failures of nodes that the trace hasn't reached yet, with the next one last."""
        self._nodes = FailureIndex(nodes)
        self._volumes = FailureIndex(volumes)
        self._open = OpenInterruptions(logs)
        self._on_node: dict[str, dict[LoggedVm, None]] = defaultdict(dict)
        self._own_failures: list[LoggedFailure] = []
        self._failed_migrations = logs.of(EventMeaning.MIGRATION_FAILED)
        self._vms = vms
        self.stops = VmStops()
        self.full_volumes = FullVolumes(logs, vms)
        for start in logs.of(EventMeaning.VM_STARTED):
            vms.of_worker(start).last_start_ms = start.time_ms

    def trace(self) -> list[LoggedFailure]:
        """Add the interruptions to their failures. Returns the failures of VMs that nothing else explains."""
        handlers = self._worker_handlers() | self._cluster_handlers()
        for entry in self._logs.entries:
            while self._coming_absences and _left_ms(self._coming_absences[-1]) < entry.time_ms:
                self._on_absence(self._coming_absences.pop())
            if entry.sign in handlers:
                handlers[entry.sign](entry)
        while self._coming_absences:
            self._on_absence(self._coming_absences.pop())
        self._open.end_all()
        return self._own_failures

    def _worker_handlers(self) -> _Handlers:
        return {
            EventMeaning.VM_STARTED: self._on_start,
            EventMeaning.VM_RESET: self._on_start,
            EventMeaning.VM_CONTINUED: self._on_start,
            EventMeaning.GUEST_RESTARTED: self._on_start,
            EventMeaning.VM_STOPPED: self._on_stop,
            EventMeaning.VM_TIMED_OUT: self._on_stop,
            EventMeaning.VM_PAUSED_CRITICAL: self._on_pause,
            EventMeaning.VM_OUT_OF_SPACE: self._on_pause,
            EventMeaning.GUEST_CRASHED: self._on_guest_crash,
            EventMeaning.WATCHDOG_RESET: self._on_guest_crash,
        }

    def _cluster_handlers(self) -> _Handlers:
        return {
            EventMeaning.UNMONITORED: self._on_unmonitored,
            EventMeaning.ROLE_STATE: self._on_role_state,
            EventMeaning.ROLE_MOVED: self._on_move,
            EventMeaning.RESOURCE_FAILED: self._on_failed_resource,
            EventMeaning.ROLE_FAILED: self._on_failed_role,
            EventMeaning.ROLE_GIVEN_UP: self._on_failed_role,
        }

    def _place(self, vm: LoggedVm, node: str) -> None:
        if node != vm.node:
            self._on_node[vm.node].pop(vm, None)
            self._on_node[node][vm] = None
            vm.node = node

    # The VMs of a node that is gone

    def _on_absence(self, failure: LoggedFailure) -> None:
        for vm in self._on_node[failure.name]:
            self._open.end_if_stale(vm, failure.began_ms)
            if vm.stop is None and vm not in self._open.by_vm:
                self._presume_interrupted(vm, failure)

    def _presume_interrupted(self, vm: LoggedVm, failure: LoggedFailure) -> None:
        state = SpanState.UNKNOWN
        if failure.windows_ended and not failure.is_orderly and failure.has_known_beginning:
            state = SpanState.DOWN
        interruption = self._open.begin(vm, failure, _left_ms(failure), state)
        interruption.is_presumed = True
        # On a node that was alive, it may have run until the moment when it was started elsewhere.
        interruption.has_known_beginning = failure.has_known_beginning and not failure.was_alive

    def _confirm_interrupted(self, vm: LoggedVm, failure: LoggedFailure) -> None:
        failure.names_its_vms = True
        self._open.end_if_stale(vm, failure.began_ms)
        if vm not in self._open.by_vm:
            self._place(vm, failure.name)
            self._presume_interrupted(vm, failure)
        self._open.by_vm[vm].is_presumed = False

    def _on_unmonitored(self, entry: LogEntry) -> None:
        for failure in self._nodes.losses_at(entry.time_ms, RECOVERY_MS):
            if failure.name != entry.named_node or failure.names_its_vms:
                continue
            failure.names_its_vms = True
            for vm in self._vms.in_list(entry.event.fields[1]):
                if not self._is_known_to_be_off(vm, failure):
                    self._confirm_interrupted(vm, failure)

    def _is_known_to_be_off(self, vm: LoggedVm, failure: LoggedFailure) -> bool:
        if vm.stop is None:
            return False
        return self._logs.coverage.covers(failure.name, WindowsLog.WORKER, vm.stop.time_ms, failure.began_ms)

    def _on_role_state(self, entry: LogEntry) -> None:
        if not is_orphaned(entry.event):
            return
        vm = self._vms.of_role(entry.event.fields[0])
        losses = self._nodes.losses_at(entry.time_ms, RECOVERY_MS)
        # A node that is cut off takes the roles of all others for orphans.
        if vm is None or not losses or any(loss.name == entry.node for loss in losses):
            return
        if vm not in self._open.by_vm and vm.stop is None and entry.time_ms - vm.started_ms <= _ADOPTION_MS:
            return
        failure = max(losses, key=lambda loss: (loss.name == vm.node, loss.began_ms))
        is_placed = len(losses) == 1 or vm.node == failure.name or vm in self._open.by_vm
        self._confirm_interrupted(vm, failure)
        self._open.cite(vm, entry)
        if not is_placed:
            self._open.by_vm[vm].ran_on = ""

    # The cluster's events

    def _on_move(self, entry: LogEntry) -> None:
        vm = self._vms.of_role(entry.event.fields[0])
        if vm is not None:
            self._place(vm, move_target(entry))

    def _on_failed_resource(self, entry: LogEntry) -> None:
        vm = self._vms.of_failed_resource(entry)
        if vm is None:
            return
        self._open.end_if_stale(vm, entry.time_ms, is_retry=True)
        if vm not in self._open.by_vm:
            if vm.stop is None and self._has_failed_to_migrate(vm, entry.time_ms):
                return  # It keeps running where it was.
            self._place(vm, entry.node)
            self._begin_failure(vm, entry)
        self._open.by_vm[vm].is_presumed = False
        self._open.cite(vm, entry)

    def _begin_failure(self, vm: LoggedVm, entry: LogEntry) -> None:
        if vm.stop is not None and entry.time_ms - vm.stop.time_ms > _EFFECT_MS:
            # It was off on purpose, so its outage only begins with the attempt to start it.
            failure = self._add_own_failure(vm, entry)
            if self._open.has_all_starts(vm.stop.time_ms, entry.time_ms, failure):
                failure.symptom = Symptom.START_FAILED
            self._open.begin(vm, failure, entry.time_ms, SpanState.DOWN)
            return
        self._begin(vm, self._failure_behind(entry) or self._add_own_failure(vm, entry), entry)
        if vm.stop is not None:
            self._open.enter(vm, vm.stop, SpanState.DOWN)
            self.stops.explain(vm.stop, self._open.by_vm[vm])

    def _has_failed_to_migrate(self, vm: LoggedVm, time_ms: int) -> bool:
        around = entries_between(self._failed_migrations, time_ms - MINUTE_MS, time_ms + MINUTE_MS)
        return any(self._vms.of_operation(entry) is vm for entry in around)

    def _on_failed_role(self, entry: LogEntry) -> None:
        vm = self._vms.of_role(entry.event.fields[0])
        if vm is None:
            return
        if vm not in self._open.by_vm:
            # Event 1205 alone doesn't say that the VM has stopped. It also follows a failed migration.
            is_failed_now = vm.record is not None and vm.record.state is VmState.CRITICAL
            is_left_failed = is_failed_now and vm.last_start_ms < entry.time_ms
            if not is_left_failed and entry.sign is not EventMeaning.ROLE_GIVEN_UP:
                return
            self._begin(vm, self._add_own_failure(vm, entry), entry)
            self._open.by_vm[vm].has_known_beginning = False
        if entry.sign is EventMeaning.ROLE_GIVEN_UP:
            self._open.by_vm[vm].recovery = VmRecovery.LEFT_OFF
        self._open.cite(vm, entry)

    # Hyper-V's events

    def _on_start(self, entry: LogEntry) -> None:
        vm = self._vms.of_worker(entry)
        if entry.sign in (EventMeaning.VM_STARTED, EventMeaning.VM_CONTINUED):
            self.stops.end(vm, entry)
        else:
            self.stops.lose_track(vm)
        if entry.sign is EventMeaning.VM_RESET and vm not in self._open.by_vm:
            self.stops.add(vm, entry)
        if vm in self._open.by_vm:
            self._open.recover(vm, entry)
        elif vm.stop is None and entry.sign is EventMeaning.VM_STARTED:
            # It may have been on a lost node, or just have been off since before the logs begin.
            for failure in self._nodes.latest_of_each(entry.time_ms):
                if failure.lasts_until(entry.time_ms - _PREPARATION_MS):
                    failure.has_unexplained_start = True
        self._place(vm, entry.node)
        vm.stop = None
        vm.started_ms = entry.time_ms

    def _vm_in_memory(self, entry: LogEntry) -> LoggedVm:
        """Return the VM of an event that only a VM in memory logs, and note that it was on the entry's node."""
        vm = self._vms.of_worker(entry)
        self._open.end_if_running(vm, entry)
        self._place(vm, entry.node)
        return vm

    def _on_stop(self, entry: LogEntry) -> None:
        if self._is_of_abandoned_copy(entry):
            return
        vm = self._vm_in_memory(entry)
        vm.stop = entry
        self.stops.add(vm, entry)
        if vm not in self._open.by_vm:
            failure = self._failure_behind_stop(vm, entry)
            if failure is None:
                self._on_stop_before_node(vm, entry)
                return
            self._begin(vm, failure, entry)
        interruption = self._open.by_vm[vm]
        self.stops.explain(entry, interruption)
        lacks_its_pause = entry.sign is EventMeaning.VM_TIMED_OUT and interruption.states[0].state is SpanState.UNKNOWN
        self._open.enter(vm, entry, SpanState.DOWN)
        if lacks_its_pause:
            interruption.has_known_beginning = False

    def _on_stop_before_node(self, vm: LoggedVm, entry: LogEntry) -> None:
        """Count a stop as part of its node's orderly shutdown, if that follows soon."""
        coming = self._nodes.latest(entry.node, entry.time_ms + _PREPARATION_MS)
        if coming is not None and coming.is_orderly and coming.began_ms >= entry.time_ms:
            interruption = self._open.begin(vm, coming, entry.time_ms, SpanState.DOWN)
            interruption.is_presumed = entry.event.number != _SAVED
            self.stops.explain(entry, interruption)
            self._open.cite(vm, entry)

    def _is_of_abandoned_copy(self, entry: LogEntry) -> bool:
        """Return whether a node that was cut off ends its copy of a VM that already runs elsewhere."""
        vm = self._vms.of_worker(entry)
        if vm.node == entry.node or vm in self._open.by_vm:
            return False
        absence = self._nodes.latest(entry.node, entry.time_ms)
        if absence is None or not absence.is_reported:
            return False
        return absence.began_ms <= vm.started_ms and absence.lasts_until(entry.time_ms - _EFFECT_MS)

    def _on_pause(self, entry: LogEntry) -> None:
        if self._is_of_abandoned_copy(entry):
            return
        vm = self._vm_in_memory(entry)
        if vm not in self._open.by_vm:
            failure = self.full_volumes.behind(vm, entry) or self._failure_behind(entry)
            self._begin(vm, failure or self._add_own_failure(vm, entry), entry)
        self._open.enter(vm, entry, SpanState.PAUSED)

    def _on_guest_crash(self, entry: LogEntry) -> None:
        vm = self._vm_in_memory(entry)
        vm.stop = None
        if vm not in self._open.by_vm:
            failure = self._add_own_failure(vm, entry)
            failure.cause = IncidentCause.GUEST_CRASH
            if entry.sign is EventMeaning.WATCHDOG_RESET:
                failure.cause = IncidentCause.WATCHDOG
            failure.stop_code = guest_stop_code(entry.event)
            self._begin(vm, failure, entry)
        self._open.by_vm[vm].is_presumed = False
        self._open.cite(vm, entry)

    # Which failure an event belongs to

    def _begin(self, vm: LoggedVm, failure: LoggedFailure, entry: LogEntry) -> None:
        self._open.begin(vm, failure, entry.time_ms, SpanState.UNKNOWN)

    def _failure_behind(self, entry: LogEntry) -> LoggedFailure | None:
        """Return the failure of the entry's node or of a volume that explains a VM's event, if there is one."""
        if is_logged_outside(entry, self._nodes):
            return self._nodes.absence_at(entry)
        for volume in self._volumes.latest_of_each(entry.time_ms + _EFFECT_MS):
            if volume.lasts_until(entry.time_ms - _EFFECT_MS):
                return volume
        return None

    def _failure_behind_stop(self, vm: LoggedVm, entry: LogEntry) -> LoggedFailure | None:
        if entry.sign is EventMeaning.VM_TIMED_OUT:
            return self._failure_behind(entry) or self._add_own_failure(vm, entry)
        if entry.event.number == _TURNED_OFF or is_logged_outside(entry, self._nodes):
            failure = self._failure_behind(entry)
            if failure is not None and entry.time_ms >= failure.began_ms - MINUTE_MS:
                return failure
        return None

    def _add_own_failure(self, vm: LoggedVm, entry: LogEntry) -> LoggedFailure:
        self._own_failures.append(LoggedFailure(IncidentPartKind.VM, vm.name, entry.time_ms, [entry], vm=vm))
        return self._own_failures[-1]


def _left_ms(failure: LoggedFailure) -> int:
    return failure.states[0].since_ms
