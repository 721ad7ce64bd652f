"""Follows each part that has failed in a lab until it works again, even if other outages have begun by then."""

from hvgui.cluster.records.events import NO_DETAILS, Event, EventReason
from hvgui.cluster.results.incident import IncidentCause, SpanState
from hvgui.cluster.values.ids import NodeId
from hvgui.lab.incidents import event_codes as codes
from hvgui.lab.incidents.courses import PartCourse
from hvgui.lab.incidents.tracked_incidents import Outage

_HANG_STOP_CODE = 0x9E
"""USER_MODE_HEALTH_MONITOR, with which Windows stops a node whose Cluster service hangs."""
_NODE_STATES = {
    "node-isolated": SpanState.ISOLATED,
    "node-removed": SpanState.DOWN,
    "isolation-over": SpanState.DOWN,
    "node-quarantined": SpanState.QUARANTINED,
    "quarantine-ended": SpanState.DOWN,
    "node-up": None,
    "node-evicted": None,
}


class FailedParts:
    """The parts that don't work, each with its outage."""

    def __init__(self) -> None:
        self._nodes: dict[NodeId | None, tuple[Outage, PartCourse]] = {}
        self._others: list[tuple[Outage, PartCourse]] = []

    def has_node(self, node: NodeId | None) -> bool:
        """Return whether a node has failed, and hasn't rejoined."""
        return node in self._nodes

    def outage_of_network(self) -> Outage | None:
        """Return the outage of the latest failure of a network that hasn't been repaired."""
        return next((outage for outage, part in reversed(self._others) if part.cause is IncidentCause.NETWORK), None)

    def fail_node(self, outage: Outage, event: Event, cause: IncidentCause) -> None:
        """Note that a node has failed. That ends an earlier failure from which it hadn't come back."""
        if event.node in self._nodes:
            earlier_outage, earlier = self._nodes[event.node]
            if earlier.stop_code and earlier.state is SpanState.DOWN:
                return  # Windows stops the node because of its hung Cluster service, which remains the cause.
            earlier.enter(None, event.time_ns)
            earlier_outage.cached_account = None
        self._nodes[event.node] = (outage, _add_failed_part(outage, event, cause))

    def fail(self, outage: Outage, event: Event) -> None:
        """Note the failure that one of `CAUSES` reports."""
        cause = codes.CAUSE_OF[event.code]
        if event.code in codes.ON_NODE:
            self.fail_node(outage, event, cause)
        else:
            self._others.append((outage, _add_failed_part(outage, event, cause)))

    def follow(self, event: Event) -> bool:
        """Apply an event that isn't about a VM, and return whether it changes an outage."""
        if event.code in codes.REPAIRS:
            return self._repair(event)
        if event.node not in self._nodes:
            return False
        outage, course = self._nodes[event.node]
        if event.code == "hang-recovery":
            course.stop_code = _HANG_STOP_CODE
        elif event.code == "node-boots" and course.state is SpanState.DOWN:
            course.enter(SpanState.STARTING, event.time_ns)
        elif event.code == "node-removed" and course.state is not SpanState.ISOLATED:
            return False
        elif event.code in _NODE_STATES:
            course.enter(_NODE_STATES[event.code], event.time_ns)
        else:
            return False
        if course.state is None:
            del self._nodes[event.node]
        outage.note(event)
        return True

    def _repair(self, event: Event) -> bool:
        repaired = [(outage, course) for outage, course in self._others if _is_repair_of(event, course.first)]
        for outage, course in repaired:
            course.enter(None, event.time_ns)
            outage.note(event)
            self._others.remove((outage, course))
        return bool(repaired)


def add_storage_of_vm(outage: Outage, event: Event) -> None:
    """Note the storage of a VM that has stopped although nothing has failed. No event tells when that works again."""
    if event.reason is EventReason.STORAGE_FULL:
        outage.parts.append(PartCourse(event, cause=IncidentCause.VOLUME_FULL))
    else:
        outage.parts.append(PartCourse(event, cause=IncidentCause.STORAGE))


def _add_failed_part(outage: Outage, event: Event, cause: IncidentCause) -> PartCourse:
    course = PartCourse(event, cause=cause)
    course.enter(SpanState.DOWN, event.time_ns)
    outage.parts.append(course)
    outage.note(event)
    return course


def _is_repair_of(repair: Event, failure: Event) -> bool:
    if failure.code not in codes.REPAIRS[repair.code] or repair.node != failure.node:
        return False
    repaired = repair.details or NO_DETAILS
    failed = failure.details or NO_DETAILS
    if repair.code == "network-healed":
        return not failed.networks or not repaired.networks or not set(failed.networks).isdisjoint(repaired.networks)
    if repair.code == "place-restored":
        return repaired.places == failed.places
    if repair.code == "lun-restored":
        return repaired.luns == failed.luns
    return repaired.sans == failed.sans and repaired.networks == failed.networks
