"""Follows nodes, volumes and the witness from reading to reading, and notes when each was out of service."""

from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.results.incident import IncidentCause, IncidentPartKind, SpanState, WorkEnding
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.recording.live_readings import NodeReading
from hvgui.exchange.recording.state_changes import StateChanges
from hvgui.lab.incidents.from_readings.courses import ReadDrain, ReadMoment, ReadPart, read_at

_NOTICED_WITHIN_NS = 60 * NANOSECONDS
"""A node that the cluster has counted as up for longer after its last answer was only silent, and failed later."""
_USUAL_HEARTBEAT_LIMIT_NS = 10 * NANOSECONDS
_ABSENT_STATES: dict[NodeState | None, SpanState] = {
    NodeState.DOWN: SpanState.DOWN,
    NodeState.JOINING: SpanState.DOWN,
    NodeState.ISOLATED: SpanState.ISOLATED,
}
_NODE_SENTENCES = {
    SpanState.DOWN: "The cluster reported {name} as down.",
    SpanState.ISOLATED: "The cluster reported {name} as isolated.",
    SpanState.QUARANTINED: "The cluster reported {name} as quarantined.",
    SpanState.UNKNOWN: "Neither {name} nor the cluster answered.",
}
_RESOURCES = {
    IncidentCause.STORAGE: (IncidentPartKind.VOLUME, "{name} was offline.", "{name} was online again."),
    IncidentCause.VOLUME_FULL: (IncidentPartKind.VOLUME, "{name} was full.", "{name} had free space again."),
    IncidentCause.WITNESS: (IncidentPartKind.WITNESS, "The witness was offline.", "The witness was online again."),
}
"""For each cause: the kind of part, and the sentences for its failure and for its end."""
_DRAIN_ENDINGS = {DrainState.COMPLETED: WorkEnding.COMPLETED, DrainState.FAILED: WorkEnding.FAILED}


class PartWatch:
    """Collects the courses of nodes, volumes and the witness, and the drains."""

    def __init__(self) -> None:
        self.courses: list[ReadPart] = []
        self.drains: list[ReadDrain] = []
        self.nodes: dict[str, NodeReading] = {}
        self.absences: dict[str, ReadPart] = {}
        """The course of each node that is out of the cluster now."""
        self.last_drains: dict[str, ReadDrain] = {}
        self.silent_since_ns: dict[str, int] = {}
        """The last answer of each node that doesn't answer now."""
        self.silent_members_ns: dict[str, int] = {}
        """Since when each node has been silent although the cluster counts it as up."""
        self.ended_silences: list[tuple[str, int, int]] = []
        """Earlier such times, each with the node, its beginning and its end."""
        self._failed_resources: dict[tuple[IncidentCause, str], ReadPart] = {}

    def on_reading(self, changes: StateChanges, moment: ReadMoment) -> list[ReadPart]:
        """Apply a reading, and return the absences of nodes that begin with it."""
        known_count = len(self.courses)
        for node in changes.nodes:
            if node.silence is None:
                self.silent_since_ns.pop(node.name, None)
            else:
                self.silent_since_ns.setdefault(node.name, moment.before_ns)
            self._update_absence(node, moment)
            self._update_drain(node, moment)
            self._update_silence(node, moment)
        new_absences = self.courses[known_count:]
        self.nodes = {node.name: node for node in changes.nodes}
        if changes.cluster_answers:
            for evicted in self.absences.keys() - self.nodes.keys():
                self.absences.pop(evicted).ended_ns = moment.time_ns
            self._update_resources(changes, moment)
        return new_absences

    def mark_unknown(self, time_ns: int) -> None:
        """Note that nothing is known from a moment on."""
        for course in (*self.absences.values(), *self._failed_resources.values()):
            course.enter(SpanState.UNKNOWN, time_ns)

    def confirm_absences(self) -> None:
        """Note that the nodes which nothing has answered for were out of the cluster."""
        for absence in self.absences.values():
            if absence.state is SpanState.UNKNOWN:
                since_ns, _ = absence.states.pop()
                absence.enter(SpanState.DOWN, since_ns)

    def _update_silence(self, node: NodeReading, moment: ReadMoment) -> None:
        if node.silence is not None and node.name not in self.absences:
            self.silent_members_ns.setdefault(node.name, moment.time_ns)
        elif node.name in self.silent_members_ns:
            self.ended_silences.append((node.name, self.silent_members_ns.pop(node.name), moment.time_ns))

    def _update_absence(self, node: NodeReading, moment: ReadMoment) -> None:
        """Begin, continue or end a node's absence."""
        absence = self.absences.get(node.name)
        state = _ABSENT_STATES.get(node.state)
        if not moment.cluster_answers:
            if absence is not None or node.silence is None:
                return
            state = SpanState.UNKNOWN
        elif node.is_quarantined:
            state = SpanState.QUARANTINED
        if state is None:
            if absence is not None and node.state is not None:
                self.absences.pop(node.name).ended_ns = moment.time_ns
                absence.evidence.append(read_at(moment.time_ns, f"{node.name} was in the cluster again."))
            return
        if absence is None:
            is_being_added = bool(self.nodes) and node.name not in self.nodes
            if is_being_added or node.state is NodeState.JOINING:
                return
            absence = self._begin_absence(node.name, state, moment)
        elif not absence.enter(state, moment.time_ns):
            return
        absence.evidence.append(read_at(moment.time_ns, _NODE_SENTENCES[state].format(name=node.name)))

    def _begin_absence(self, name: str, state: SpanState, moment: ReadMoment) -> ReadPart:
        """Begin a node's absence, dated back to when it probably failed."""
        absence = ReadPart(
            kind=IncidentPartKind.NODE, name=name, noticed_ns=moment.time_ns, began_earlier=moment.is_late
        )
        answered_ns = self.silent_since_ns.get(name)
        # The cluster's wait for an isolated node only begins when it has missed the heartbeats.
        first_state = state
        if state is SpanState.ISOLATED:
            first_state = SpanState.UNKNOWN
        if answered_ns is None or moment.is_late:
            absence.enter(state, moment.time_ns)
        elif moment.before_ns - answered_ns <= _NOTICED_WITHIN_NS:
            absence.enter(first_state, answered_ns)
            absence.evidence.append(read_at(answered_ns, f"{name} answered for the last time."))
        else:
            absence.enter(first_state, moment.before_ns - _USUAL_HEARTBEAT_LIMIT_NS)
        absence.enter(state, moment.time_ns)
        self.absences[name] = absence
        self.courses.append(absence)
        return absence

    def _update_drain(self, node: NodeReading, moment: ReadMoment) -> None:
        """Begin or end a node's drain. A quick one can do both between two readings."""
        is_absent = node.name in self.absences
        if not is_absent and (node.state is None or not moment.cluster_answers):
            return
        drain = self.last_drains.get(node.name)
        if drain is None or drain.ended_ns is not None:
            before = self.nodes.get(node.name, node)
            was_quick = before.state is NodeState.UP and node.state is NodeState.PAUSED and node.drain in _DRAIN_ENDINGS
            if is_absent or not (node.drain is DrainState.IN_PROGRESS or (was_quick and not moment.is_late)):
                return
            drain = self.last_drains[node.name] = ReadDrain(node=node.name, began_earlier=moment.is_late)
            began_ns = moment.time_ns if moment.is_late else moment.before_ns
            drain.enter(SpanState.MOVING, began_ns)
            self.drains.append(drain)
        if node.drain is DrainState.IN_PROGRESS and not is_absent:
            return
        drain.ended_ns = moment.time_ns
        if moment.is_late:
            drain.ending = WorkEnding.UNKNOWN
            drain.ended_ns = moment.before_ns
        elif node.drain in _DRAIN_ENDINGS:
            drain.ending = _DRAIN_ENDINGS[node.drain]
        elif is_absent:
            drain.ending = WorkEnding.INTERRUPTED
        else:
            drain.ending = WorkEnding.CANCELLED

    def _update_resources(self, changes: StateChanges, moment: ReadMoment) -> None:
        failed = [(IncidentCause.STORAGE, volume.volume) for volume in changes.volumes if volume.is_offline]
        failed += [(IncidentCause.VOLUME_FULL, volume.volume) for volume in changes.volumes if volume.is_full]
        witness = (IncidentCause.WITNESS, "Witness")
        is_still_unread = changes.witness_is_online is None and witness in self._failed_resources
        if changes.witness_is_online is False or is_still_unread:
            failed.append(witness)
        for cause, name in failed:
            if (cause, name) not in self._failed_resources:
                kind, sentence, _ = _RESOURCES[cause]
                course = ReadPart(
                    kind=kind, name=name, cause=cause, noticed_ns=moment.time_ns, began_earlier=moment.is_late
                )
                course.evidence.append(read_at(moment.time_ns, sentence.format(name=name)))
                self._failed_resources[cause, name] = course
                self.courses.append(course)
            self._failed_resources[cause, name].enter(SpanState.DOWN, moment.time_ns)
        for cause, name in self._failed_resources.keys() - set(failed):
            course = self._failed_resources.pop((cause, name))
            course.ended_ns = moment.time_ns
            _, _, sentence = _RESOURCES[cause]
            course.evidence.append(read_at(moment.time_ns, sentence.format(name=name)))
