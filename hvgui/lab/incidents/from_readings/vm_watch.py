"""Follows the VMs from reading to reading, and notes when each didn't run or couldn't be read."""

from collections.abc import Collection, Mapping

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.incident import SpanState, WorkEnding
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.recording.state_changes import VmSighting
from hvgui.lab.incidents.from_readings.courses import ReadDrain, ReadMoment, ReadPart, ReadVmStop
from hvgui.lab.incidents.from_readings.part_watch import PartWatch

_SHUTDOWN_NS = 300 * NANOSECONDS
"""A node that shuts down first moves, saves or stops its VMs, which can take so long."""
_FAILED = (VmState.CRITICAL, VmState.PAUSED_CRITICAL)
_SPAN_STATES = {
    **dict.fromkeys((VmState.OFF, VmState.SAVED, VmState.CRITICAL, VmState.STOPPING, VmState.SAVING), SpanState.DOWN),
    **dict.fromkeys((VmState.STARTING, VmState.RESTORING), SpanState.STARTING),
    **dict.fromkeys((VmState.PAUSED, VmState.PAUSED_CRITICAL), SpanState.PAUSED),
}


class VmStopWatch:
    """Collects the courses of VMs that stop. It must get each reading after the PartWatch."""

    def __init__(self, parts: PartWatch) -> None:
        self.sightings: dict[str, VmSighting] = {}
        self._parts = parts
        self._open: dict[str, ReadVmStop] = {}
        self._ended: dict[str, list[ReadVmStop]] = {}
        self._plain_stops: list[ReadVmStop] = []
        self._last_left_ns: dict[str, int] = {}
        """When a VM last moved away from each node."""

    def courses(self) -> list[ReadVmStop]:
        """Return the courses that may be more than an ordinary stop."""
        ended = [course for vm_courses in self._ended.values() for course in vm_courses]
        return [*ended, *filter(_may_be_outage, self._open.values())]

    def plain_stops(self) -> list[ReadVmStop]:
        """Return the courses that belong neither to a failure nor to a drain."""
        return [*self._plain_stops, *(course for course in self._open.values() if not _may_be_outage(course))]

    def mark_unknown(self, time_ns: int) -> None:
        """Note that nothing is known from a moment on."""
        for course in self._open.values():
            course.enter(SpanState.UNKNOWN, time_ns)

    def lose_node(
        self, absence: ReadPart, now: Mapping[str, VmSighting], migrated: Collection[str], *, was_paused: bool
    ) -> None:
        """Attribute the VMs of a node that has left the cluster to its absence, and decide whether it `was_emptied`.

        Call it before `on_sighting` for the same reading. `now` has that reading's VMs, and `migrated` their GUIDs if
        they have migrated.
        """
        has_run_vms = False
        has_moved_vms = False
        for vm in self.sightings.values():
            if vm.node != absence.name:
                continue
            has_left = now.get(vm.vm, vm).node != vm.node
            if has_left and (vm.vm in migrated or absence.began_earlier):
                has_moved_vms = True
            else:
                has_run_vms |= self._lose_with_node(vm, absence)
        left_ns = self._last_left_ns.get(absence.name)
        has_moved_vms |= left_ns is not None and absence.began_ns - left_ns <= _SHUTDOWN_NS
        is_orderly = absence.state in (SpanState.DOWN, SpanState.UNKNOWN) and not has_run_vms
        absence.was_emptied = is_orderly and (was_paused or (has_moved_vms and not absence.began_earlier))
        drain = self._parts.last_drains.get(absence.name)
        if absence.was_emptied and drain is not None and drain.ending is WorkEnding.INTERRUPTED:
            has_stopped_vms = any(course.absence is absence for course in self._open.values())
            if has_moved_vms or not has_stopped_vms:
                drain.ending = WorkEnding.COMPLETED  # The restart has followed it before the next reading.

    def _lose_with_node(self, vm: VmSighting, absence: ReadPart) -> bool:
        """Attribute one VM to the absence of its node. Returns whether the VM was running."""
        is_silent = absence.name in self._parts.silent_since_ns
        ended = self._ended.get(vm.vm, [])
        has_just_ended = bool(ended) and (ended[-1].ended_ns or 0) > absence.began_ns
        if is_silent and has_just_ended and vm.vm not in self._open:
            # Only its role said that it ran again, because the cluster hadn't missed the node yet.
            self._open[vm.vm] = ended.pop()
            self._open[vm.vm].ended_ns = None
        course = self._open.get(vm.vm)
        if course is not None and course.absence is None:
            is_recent = absence.began_ns - course.began_ns <= _SHUTDOWN_NS
            if is_recent and (course.has_failed or absence.state in (SpanState.DOWN, SpanState.UNKNOWN)):
                course.absence = absence
                course.stopped_first = not course.has_failed
        if vm.state not in (VmState.RUNNING, VmState.STARTING):
            return False
        if is_silent:
            if course is None or not _may_be_outage(course):
                course = self._begin(vm, began_earlier=absence.began_earlier)
            course.enter(SpanState.UNKNOWN, absence.began_ns)
        return True

    def on_sighting(self, vm: VmSighting, moment: ReadMoment, *, has_migrated: bool) -> None:
        """Begin, continue or end the course of a VM that has changed, or whose node has."""
        before = self.sightings.get(vm.vm, vm)
        self.sightings[vm.vm] = vm
        if vm.node != before.node and not moment.is_late:
            self._on_move(before, vm, moment, has_migrated=has_migrated)
        state = self._span_state(vm)
        course = self._open.get(vm.vm)
        if state is None:
            if course is not None:
                course.last = vm
                self._end(course, moment)
            return
        if course is None or (vm.state in _FAILED and _was_stopped_on_purpose(course)):
            if not self._begins_course(before, vm, state):
                return
            course = self._begin(before, began_earlier=moment.is_late)
            course.last_running_ns = moment.before_ns
        self._continue(course, vm, state, moment)

    def _begins_course(self, before: VmSighting, vm: VmSighting, state: SpanState) -> bool:
        """Return whether a VM that isn't up has just stopped or failed, or can no longer be read."""
        if state is SpanState.UNKNOWN and vm.node not in self._parts.absences:
            return False  # Its node is only silent.
        if vm.state in _FAILED or before.state is VmState.RUNNING:
            return True
        return before.state is None and state is SpanState.UNKNOWN

    def remove(self, guid: str, moment: ReadMoment) -> None:
        """Note a VM that is no longer on any node."""
        self.sightings.pop(guid, None)
        if (course := self._open.get(guid)) is not None:
            course.is_gone = True
            self._end(course, moment)

    def _span_state(self, vm: VmSighting) -> SpanState | None:
        """Return None if it runs. For a silent node, the cluster's word counts as long as that node is a member."""
        if vm.state is None:
            return SpanState.UNKNOWN
        is_unmonitored = vm.node in self._parts.absences and vm.node in self._parts.silent_since_ns
        if vm.state.holds_memory and (vm.is_last_known or is_unmonitored):
            return SpanState.UNKNOWN
        return _SPAN_STATES.get(vm.state)

    def _on_move(self, before: VmSighting, vm: VmSighting, moment: ReadMoment, *, has_migrated: bool) -> None:
        self._last_left_ns[before.node] = moment.time_ns
        absence = self._parts.absences.get(before.node)
        drain = self._drain_of(before.node, moment)
        course = self._open.get(vm.vm)
        if drain is not None and (absence is None or absence.was_emptied):
            was_stopped_for_it = course is not None and course.began_ns >= drain.began_ns
            drain.moved_vms += was_stopped_for_it or before.state is VmState.RUNNING
        has_lost_node = absence is not None and absence.state is not SpanState.QUARANTINED
        has_kept_running = before.state is vm.state is VmState.RUNNING
        if course is None and has_lost_node and has_kept_running and not has_migrated:
            # The cluster has restarted it between two readings.
            self._begin(before, began_earlier=False).enter(SpanState.UNKNOWN, moment.before_ns)

    def _drain_of(self, node: str, moment: ReadMoment) -> ReadDrain | None:
        drain = self._parts.last_drains.get(node)
        if drain is None or drain.ended_ns not in (None, moment.time_ns):
            return None
        return drain

    def _begin(self, before: VmSighting, *, began_earlier: bool) -> ReadVmStop:
        absence = self._parts.absences.get(before.node)
        self._open[before.vm] = ReadVmStop(before=before, last=before, absence=absence, began_earlier=began_earlier)
        return self._open[before.vm]

    def _continue(self, course: ReadVmStop, vm: VmSighting, state: SpanState, moment: ReadMoment) -> None:
        was_up = not course.states or course.state is SpanState.PAUSED
        if not course.states or (vm.state, vm.is_left_failed) != (course.last.state, course.last.is_left_failed):
            course.changed_ns = moment.time_ns
        course.last = vm
        course.enter(state, moment.time_ns)
        if vm.state is not None and state is not SpanState.UNKNOWN:
            course.seen_states.add(vm.state)
        if was_up and state is SpanState.DOWN and not moment.cluster_answers:
            course.stopped_without_cluster = True
        if course.noticed_ns is None and _may_be_outage(course):
            course.noticed_ns = moment.time_ns

    def _end(self, course: ReadVmStop, moment: ReadMoment) -> None:
        del self._open[course.before.vm]
        course.ended_ns = moment.time_ns
        course.ended_earlier = moment.is_late
        drain = self._parts.last_drains.get(course.before.node)
        if _may_be_outage(course):
            self._ended.setdefault(course.before.vm, []).append(course)
        elif drain is not None and _was_stopped_for(drain, course, moment):
            drain.interrupted.append(course)
        elif VmState.OFF in course.seen_states:
            self._plain_stops.append(course)


def _was_stopped_for(drain: ReadDrain, course: ReadVmStop, moment: ReadMoment) -> bool:
    drained_ns = drain.ended_ns or moment.time_ns
    return course.has_moved and drain.began_ns <= course.began_ns <= drained_ns


def _may_be_outage(course: ReadVmStop) -> bool:
    return course.has_failed or course.absence is not None or course.stopped_without_cluster


def _was_stopped_on_purpose(course: ReadVmStop) -> bool:
    """Return whether somebody had stopped a VM on purpose. That time doesn't belong to a failure that follows."""
    was_stopped = not course.seen_states.isdisjoint((VmState.OFF, VmState.SAVED, VmState.PAUSED))
    return was_stopped and not _may_be_outage(course)
