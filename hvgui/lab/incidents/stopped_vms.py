"""Follows each VM that an incident has stopped until it runs again, even if other incidents have begun by then."""

from hvgui.cluster.records.events import Event
from hvgui.cluster.results.incident import SpanState, VmRecovery
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.lab.incidents import event_codes as codes
from hvgui.lab.incidents.courses import VmCourse
from hvgui.lab.incidents.tracked_incidents import Incident

_KEEP_MEMORY = frozenset({"paused-critical", "preempted", "save-began"})


class StoppedVms:
    """The VMs that don't run because of an incident."""

    def __init__(self) -> None:
        self._incident_of: dict[VmId, Incident] = {}

    def __contains__(self, vm: VmId) -> bool:
        return vm in self._incident_of

    def incident_of(self, vm: VmId) -> Incident | None:
        """Return the incident because of which a VM doesn't run."""
        return self._incident_of.get(vm)

    def stop(self, incident: Incident, vm: VmId, event: Event, node: NodeId | None) -> VmCourse:
        """Note that a VM has stopped on a node. One that hadn't come back yet stays with its earlier incident."""
        incident = self._incident_of.setdefault(vm, incident)
        course = _course(incident, vm, event, node)
        course.has_lost_memory |= event.code not in _KEEP_MEMORY
        course.is_saved_by_cluster = event.code == "preempted"
        if event.code == "paused-critical":
            course.update(VmRecovery.WAITING, SpanState.PAUSED, event.time_ns)
        else:
            course.update(VmRecovery.WAITING, SpanState.DOWN, event.time_ns)
        incident.note(event)
        return course

    def add_move(self, incident: Incident, vm: VmId, event: Event, source: NodeId, down_seconds: float) -> None:
        """Note a migration that has just ended, and has interrupted its VM."""
        if vm in self._incident_of:
            return
        course = _course(incident, vm, event, source)
        course.has_lost_memory |= event.code == "move-succeeded"
        course.enter(SpanState.DOWN, event.time_ns - nanoseconds(down_seconds))
        course.run_again(event.node, event.time_ns)
        incident.note(event)

    def follow(self, vm: VmId, event: Event) -> Incident | None:
        """Apply any other event of a VM, and return the incident that it changes."""
        incident = self._incident_of.get(vm)
        if incident is None:
            return None
        course = incident.vms[vm]
        code = event.code
        is_save_undone = code in codes.UNDONE_SAVES and course.state is not SpanState.PAUSED
        if code in codes.RUNS_AGAIN or (is_save_undone and not course.has_lost_memory):
            course.run_again(event.node, event.time_ns)
            del self._incident_of[vm]
        elif code in codes.STARTS:
            course.update(VmRecovery.WAITING, SpanState.STARTING, event.time_ns)
        elif code == "failover-failed":
            course.update(VmRecovery.WAITING, SpanState.DOWN, event.time_ns)
        elif code == "vm-deleted":
            course.update(VmRecovery.LEFT_OFF, None, event.time_ns)
            del self._incident_of[vm]
        elif code in codes.GIVEN_UP and not _is_meant_to_return(course, event):
            course.has_lost_memory |= code == "turned-off"
            course.update(VmRecovery.LEFT_OFF, SpanState.DOWN, event.time_ns)
        elif code != "failover-pending":
            return None
        incident.note(event)
        return incident


def _course(incident: Incident, vm: VmId, event: Event, node: NodeId | None) -> VmCourse:
    if vm not in incident.vms:
        incident.vms[vm] = VmCourse(event, ran_on=node)
    return incident.vms[vm]


def _is_meant_to_return(course: VmCourse, event: Event) -> bool:
    """Return whether an event only completes a stop that makes room, or that maintenance needs."""
    is_orderly = course.is_saved_by_cluster or course.first.code in codes.ORDERLY_STOPS
    return is_orderly and event.code in ("save-succeeded", "shut-down-succeeded")
