"""Judges the course of a VM: whether it was interrupted, for how long, and what became of it."""

from collections.abc import Iterable, Mapping

from msgspec.structs import replace

from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.incident import SpanState, VmOutage, VmRecovery
from hvgui.cluster.values.units import NANOSECONDS, in_seconds
from hvgui.exchange.recording.state_changes import has_new_uptime
from hvgui.lab.incidents.from_readings.courses import ReadPart, ReadVmStop

_AUTOMATIC_START_NS = 300 * NANOSECONDS
"""A VM that is off for a shorter time may still be waiting for its turn to start."""
_AT_ONCE_NS = 30 * NANOSECONDS
_SAVED = (VmState.SAVING, VmState.SAVED, VmState.RESTORING)
_STOPPED = (VmState.CRITICAL, VmState.OFF, VmState.STOPPING, VmState.STARTING)


def is_interruption(course: ReadVmStop) -> bool:
    """Return whether a VM's stop belongs to an outage, or may do so, rather than being its administrator's choice."""
    absence = course.absence
    if course.has_failed or course.stopped_without_cluster or absence is None:
        return True
    if not course.stopped_first:
        return absence.is_confirmed or course.is_confirmed or _has_restarted(course)
    if not absence.is_confirmed:
        return _has_returned_with(course, absence)
    # Somebody may have shut it down just before. It only belongs to the node's restart if it comes back with the node.
    if not course.seen_states.isdisjoint(_SAVED):
        return True
    if course.ended_ns is None:
        return False
    return absence.ended_ns is None or course.ended_ns - absence.ended_ns <= _AUTOMATIC_START_NS


def _has_returned_with(course: ReadVmStop, absence: ReadPart) -> bool:
    """Return whether a stopped VM was starting as soon as its node answered again.

    No cluster is left to report that its last node is down. This tells such a restart from a lost connection.
    """
    if absence.ended_ns is None or course.has_moved:
        return False
    starts_ns = [time_ns for time_ns, state in course.states if state is SpanState.STARTING]
    if course.ended_ns is not None:
        starts_ns.append(course.ended_ns)
    return bool(starts_ns) and 0 <= starts_ns[0] - absence.ended_ns <= _AT_ONCE_NS


def vm_outages(courses: Iterable[ReadVmStop], vms: Mapping[str, VirtualMachine], now_ns: int) -> tuple[VmOutage, ...]:
    """Return each VM once, however often it was interrupted. `vms`: the current records by GUID in lower case."""
    outages: dict[str, VmOutage] = {}
    for course in sorted(courses, key=lambda course: course.began_ns):
        guid = course.before.vm
        outage = _outage(course, vms.get(guid), now_ns)
        if guid in outages:
            outage = _combined(outages[guid], outage)
        outages[guid] = outage
    return tuple(outage for _, outage in sorted(outages.items(), key=lambda item: (item[1].name, item[0])))


def settled_ns(course: ReadVmStop, now_ns: int) -> int | None:
    """Return since when a VM hasn't been waiting anymore, or None if it still is."""
    if course.ended_ns is not None:
        return course.ended_ns
    if course.last.is_left_failed:
        return course.changed_ns
    if course.last.state not in (VmState.OFF, VmState.SAVED):
        return None
    could_start_ns = course.changed_ns
    if course.absence is not None and not course.has_moved:
        if course.absence.ended_ns is None:
            return None
        could_start_ns = max(could_start_ns, course.absence.ended_ns)
    if now_ns - could_start_ns < _AUTOMATIC_START_NS:
        return None
    return could_start_ns


def _outage(course: ReadVmStop, current_record: VirtualMachine | None, now_ns: int) -> VmOutage:
    outage = VmOutage(
        name=course.before.vm_name or course.last.vm_name or course.before.vm,
        recovery=_recovery(course, now_ns),
        down_seconds=None,
        spans=course.spans(),
        ran_on=course.before.node,
    )
    if current_record is not None:
        outage = replace(
            outage,
            name=course.before.vm_name or current_record.name,
            priority=current_record.priority,
            vm=current_record.id,
        )
    if course.ended_ns is None or outage.recovery not in (VmRecovery.RESTARTED, VmRecovery.RESUMED):
        return outage
    outage = replace(outage, came_back_on=course.last.node)
    if course.began_earlier or course.ended_earlier:
        return outage
    is_estimate = any(span.state is SpanState.UNKNOWN for span in outage.spans)
    return replace(outage, down_seconds=in_seconds(course.ended_ns - course.began_ns), is_estimate=is_estimate)


def _recovery(course: ReadVmStop, now_ns: int) -> VmRecovery:
    if settled_ns(course, now_ns) is None:
        return VmRecovery.WAITING
    if course.ended_ns is None:
        return VmRecovery.LEFT_OFF
    if course.is_gone:
        return VmRecovery.UNKNOWN
    if _has_restarted(course):
        return VmRecovery.RESTARTED
    if course.is_confirmed:
        return VmRecovery.RESUMED
    # Its uptime goes on, but it may have been paused while its node was isolated.
    return VmRecovery.UNKNOWN


def _has_restarted(course: ReadVmStop) -> bool:
    if not course.seen_states.isdisjoint(_SAVED):
        return False
    if not course.seen_states.isdisjoint(_STOPPED):
        return True
    # In a time that wasn't followed, a live migration can have moved it, and begun its uptime anew.
    return not course.ended_earlier and (course.has_moved or has_new_uptime(course.before, course.last))


def _combined(first: VmOutage, second: VmOutage) -> VmOutage:
    down_seconds = None
    if first.down_seconds is not None and second.down_seconds is not None:
        down_seconds = first.down_seconds + second.down_seconds
    recovery = second.recovery
    if first.recovery is VmRecovery.RESTARTED and recovery is VmRecovery.RESUMED:
        recovery = VmRecovery.RESTARTED
    return replace(
        second,
        recovery=recovery,
        down_seconds=down_seconds,
        is_estimate=first.is_estimate or second.is_estimate,
        spans=first.spans + second.spans,
        ran_on=first.ran_on,
    )
