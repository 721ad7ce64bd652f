"""Processes the changes of state one by one, so that the work for a reading doesn't grow with the recording."""

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.state_changes import (
    MIN_GAP_MS,
    StateChanges,
    VmSighting,
    has_left_in_time,
    has_new_uptime,
)
from hvgui.lab.incidents.from_readings.courses import ReadMoment, UnreadTime
from hvgui.lab.incidents.from_readings.part_watch import PartWatch
from hvgui.lab.incidents.from_readings.vm_watch import VmStopWatch

NS_PER_MS = 1_000_000
_COMING_BACK = (VmState.STARTING, VmState.RESTORING, VmState.CRITICAL)


class ReadingsWatch:
    """Passes each reading to the watches of parts and VMs, and notes the times of which the readings know nothing."""

    def __init__(self, zero_ms: int) -> None:
        """`zero_ms`: when the clock of the account begins, by the clock of the readings."""
        self.zero_ms = zero_ms
        self.parts = PartWatch()
        self.vms = VmStopWatch(self.parts)
        self.unread_times: list[UnreadTime] = []
        self.first_ns: int | None = None
        self._listed: dict[str, VmSighting] = {}
        """The VMs by GUID as the last reading lists them, even if nothing has answered in it."""
        self._unread: UnreadTime | None = None
        self._first_unanswered: StateChanges | None = None
        """The beginning of the unread time, if the cluster has been asked all through it."""

    def in_ns(self, time_ms: int) -> int:
        """Return the moment of a reading on the clock of the account."""
        return (time_ms - self.zero_ms) * NS_PER_MS

    def read_again_ns(self, time_ns: int) -> int | None:
        """Return the first reading after a moment that wasn't followed. None: it was, or none has come."""
        if self.first_ns is not None and time_ns < self.first_ns:
            return self.first_ns
        for unread in self.unread_times:
            if unread.ended_ns is not None and unread.began_ns <= time_ns < unread.ended_ns:
                return unread.ended_ns
        return None

    def on_reading(self, changes: StateChanges) -> None:
        """Apply what has changed with the next reading."""
        if changes.previous_ms is None:
            self._listed = {}
        self._listed.update((vm.vm, vm) for vm in changes.vms)
        for guid in changes.gone_vms:
            self._listed.pop(guid, None)
        has_answer = changes.cluster_answers or any(node.silence is None for node in changes.nodes)
        if self._unread is not None and not changes.cluster_answers:
            # A node without VMs doesn't tell whether the connection or the cluster is coming back.
            has_answer = has_answer and bool(self._answered_vms(changes))
        if self._unread is None and (changes.follows_gap or not has_answer):
            self._lose_sight(self.in_ns(changes.before_ms), was_asking=not changes.follows_gap)
            self._first_unanswered = changes
        if changes.follows_gap:
            self._first_unanswered = None
        if has_answer:
            self._on_answers(changes)

    def _answered_vms(self, changes: StateChanges) -> list[VmSighting]:
        silent = {node.name for node in changes.nodes if node.silence is not None}
        return [vm for vm in self._listed.values() if vm.node not in silent and not vm.is_last_known]

    def _is_starting_up(self, changes: StateChanges) -> bool:
        """Return whether the first answers after a silence come from a cluster that is only just coming back."""
        vms = self._answered_vms(changes)
        if not vms or any(vm.state in (VmState.RUNNING, VmState.PAUSED_CRITICAL, None) for vm in vms):
            return False
        return not changes.cluster_answers or any(vm.state in _COMING_BACK and not vm.is_left_failed for vm in vms)

    def _on_loss_of_all_nodes(self, unanswered: StateChanges) -> None:
        """Turn the unread time into the beginning of an outage, because the nodes were down and not the connection."""
        self._unread = None
        self.unread_times.pop()
        self._update_parts(unanswered, self._begin_reading(unanswered), self.vms.sightings, set())
        self.parts.confirm_absences()

    def _update_parts(
        self, changes: StateChanges, moment: ReadMoment, vms: dict[str, VmSighting], migrated: set[str]
    ) -> None:
        paused = {node.name for node in self.parts.nodes.values() if node.state is NodeState.PAUSED}
        for absence in self.parts.on_reading(changes, moment):
            self.vms.lose_node(absence, vms, migrated, was_paused=absence.name in paused)

    def _lose_sight(self, time_ns: int, *, was_asking: bool) -> None:
        self._unread = UnreadTime(time_ns, was_asking)
        self.unread_times.append(self._unread)
        self.parts.mark_unknown(time_ns)
        self.vms.mark_unknown(time_ns)

    def _on_answers(self, changes: StateChanges) -> None:
        was_unread = self._unread is not None
        if was_unread and self._first_unanswered is not None and self._is_starting_up(changes):
            self._on_loss_of_all_nodes(self._first_unanswered)
        moment = self._begin_reading(changes)
        nodes_before = self.parts.nodes
        migrated = {*changes.migrated_vms, *(vm.vm for vm in changes.vms if self._has_left_in_time(vm))}
        self._update_parts(changes, moment, self._listed, migrated)
        vms = changes.vms
        gone_vms = changes.gone_vms
        if was_unread or changes.previous_ms is None or self.parts.nodes != nodes_before:
            vms = tuple(self._listed.values())
            gone_vms = tuple(sorted(self.vms.sightings.keys() - self._listed.keys()))
        for vm in vms:
            self.vms.on_sighting(vm, moment, has_migrated=vm.vm in migrated)
        for guid in gone_vms:
            self.vms.remove(guid, moment)

    def _begin_reading(self, changes: StateChanges) -> ReadMoment:
        """End the unread time, if there is one, and return the moment of this reading."""
        time_ns = self.in_ns(changes.time_ms)
        before_ns = self.in_ns(changes.before_ms)
        is_late = False
        unread, self._unread = self._unread, None
        if unread is not None:
            before_ns = unread.began_ns
            unread.ended_ns = time_ns
            unread.started_vms = [vm.vm_name for vm in self._listed.values() if self._was_started(vm)]
            is_late = time_ns - before_ns > MIN_GAP_MS * NS_PER_MS
            if not is_late and not unread.started_vms:
                self.unread_times.pop()
        if self.first_ns is None:
            self.first_ns = time_ns
            is_late = True
        return ReadMoment(time_ns, before_ns, is_late, changes.cluster_answers)

    def _has_left_in_time(self, vm: VmSighting) -> bool:
        before = self.vms.sightings.get(vm.vm, vm)
        return has_left_in_time(before, vm, self.parts.nodes.get(before.node))

    def _was_started(self, vm: VmSighting) -> bool:
        before = self.vms.sightings.get(vm.vm, vm)
        return before.state is VmState.RUNNING and (vm.state is VmState.STARTING or has_new_uptime(before, vm))
