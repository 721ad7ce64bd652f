"""Groups the courses that belong together into outages. The restart of an emptied node is maintenance instead."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from msgspec.structs import replace

from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.incident import (
    IncidentAccount,
    IncidentCause,
    IncidentEvidence,
    IncidentKind,
    IncidentPart,
    IncidentPartKind,
    SpanState,
    VmOutage,
    WorkEnding,
)
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.lab.incidents.from_readings.courses import ReadPart, ReadVmStop, read_at
from hvgui.lab.incidents.from_readings.vm_outages import is_interruption, settled_ns, vm_outages
from hvgui.lab.incidents.from_readings.watch import NS_PER_MS, ReadingsWatch

TOGETHER_NS = 60 * NANOSECONDS
"""What fails within this time of another failure belongs to the same outage."""
_LONGEST_WAIT_NS = 900 * NANOSECONDS
"""So does what fails while VMs are down, but a VM that stays down mustn't gather the failures of the next days."""
_ORDERLY_STATES = (VmState.SAVING, VmState.SAVED, VmState.STOPPING)
_VM_SENTENCES = {
    SpanState.UNKNOWN: "The state of {names} couldn't be read after this.",
    SpanState.PAUSED: "{names} {was} paused.",
    SpanState.DOWN: "{names} {was} no longer running.",
}


@dataclass
class _CourseGroup:
    """The courses of one incident."""

    parts: list[ReadPart] = field(default_factory=list)
    vms: list[ReadVmStop] = field(default_factory=list)

    @property
    def first(self) -> ReadPart | ReadVmStop:
        courses: list[ReadPart | ReadVmStop] = [*self.parts, *self.vms]
        return min(courses, key=lambda course: course.began_ns)

    @property
    def joins_until_ns(self) -> int:
        """Return the moment up to which a later failure still joins this outage."""
        moments_ns = [self.first.began_ns + TOGETHER_NS]
        for course in self.vms:
            limit_ns = course.began_ns + _LONGEST_WAIT_NS
            moments_ns.append(min(limit_ns, course.ended_ns or limit_ns))
        return max(moments_ns)

    @property
    def is_maintenance(self) -> bool:
        return not self.vms and all(part.was_emptied for part in self.parts)


def read_outages(watch: ReadingsWatch, vms: Mapping[str, VirtualMachine], now_ns: int) -> Iterator[IncidentAccount]:
    """Yield the outages, and the restarts of emptied nodes as maintenance."""
    outages: list[_CourseGroup] = []
    joins_until_ns = 0
    for failure in sorted(_failures(watch), key=lambda failure: failure.first.began_ns):
        if failure.is_maintenance:
            yield as_maintenance(_account(failure, watch.zero_ms, vms, now_ns))
            continue
        if not outages or failure.first.began_ns > joins_until_ns:
            outages.append(_CourseGroup())
            joins_until_ns = failure.first.began_ns
        outages[-1].parts += failure.parts
        outages[-1].vms += failure.vms
        joins_until_ns = max(joins_until_ns, failure.joins_until_ns)
    for outage in outages:
        if _is_outage(outage):
            yield _account(outage, watch.zero_ms, vms, now_ns)


def as_maintenance(account: IncidentAccount) -> IncidentAccount:
    """Return the absence of a node as work, which lasts until it's back."""
    ends_ns = [account.ended_ns, *(part.spans[-1].ended_ns for part in account.parts if part.spans)]
    if None in ends_ns:
        return replace(account, kind=IncidentKind.MAINTENANCE, ended_ns=None)
    ended_ns = max(end_ns or 0 for end_ns in ends_ns)
    return replace(account, kind=IncidentKind.MAINTENANCE, ended_ns=ended_ns, ending=WorkEnding.COMPLETED)


def _failures(watch: ReadingsWatch) -> Iterator[_CourseGroup]:
    """Yield each part with the VMs that ran on it, and each other VM alone."""
    by_part = {course: _CourseGroup([course]) for course in watch.parts.courses}
    for course in filter(is_interruption, watch.vms.courses()):
        if course.absence is None:
            yield _CourseGroup(vms=[course])
        else:
            by_part[course.absence].vms.append(course)
    yield from (failure for part, failure in by_part.items() if part.is_confirmed or failure.vms)


def _is_outage(outage: _CourseGroup) -> bool:
    if any(part.cause is not IncidentCause.VOLUME_FULL for part in outage.parts):
        return True
    # A single stop while the cluster's name doesn't answer can be a coincidence.
    return len(outage.vms) > 1 or any(course.has_failed for course in outage.vms)


def _account(group: _CourseGroup, zero_ms: int, vms: Mapping[str, VirtualMachine], now_ns: int) -> IncidentAccount:
    first = group.first
    outages = vm_outages(group.vms, vms, now_ns)
    evidence = [line for part in group.parts for line in part.evidence]
    evidence += _vm_evidence(outages)
    without_cluster = [course for course in group.vms if course.stopped_without_cluster]
    if without_cluster:
        stopped_ns = min(course.began_ns for course in without_cluster)
        evidence.append(read_at(stopped_ns, "Nodes answered, but none of them for the cluster."))
    # Stopping a cluster on purpose saves its VMs, and losing quorum turns them off.
    turned_off = (course for course in without_cluster if course.seen_states.isdisjoint(_ORDERLY_STATES))
    return IncidentAccount(
        key=_key(group, zero_ms),
        kind=IncidentKind.OUTAGE,
        began_ns=first.began_ns,
        ended_ns=_ended_ns(group, now_ns),
        is_end_known=all(course.ended_ns is not None for course in group.vms or group.parts),
        parts=_parts(group.parts),
        vms=outages,
        has_all_vms=not first.began_earlier,
        lost_quorum=any(turned_off) and not first.began_earlier,
        evidence=tuple(sorted(evidence, key=lambda line: line.time_ns)),
        began_earlier=first.began_earlier,
    )


def _key(group: _CourseGroup, zero_ms: int) -> str:
    """Return a key from the reading that first showed the incident, because its beginning can still move."""
    noticed_ns = [part.noticed_ns for part in group.parts]
    noticed_ns += [course.noticed_ns for course in group.vms if course.noticed_ns is not None]
    time_ms = zero_ms + min(noticed_ns) // NS_PER_MS
    if group.parts and group.parts[0].was_emptied:
        return f"read-{time_ms}-{group.parts[0].name}"
    return f"read-{time_ms}"


def _ended_ns(group: _CourseGroup, now_ns: int) -> int | None:
    if group.vms:
        ends_ns = [settled_ns(course, now_ns) for course in group.vms]
    else:
        ends_ns = [part.ended_ns or part.noticed_ns for part in group.parts]
    is_undecided = any(part.ended_ns is None and part.state is SpanState.ISOLATED for part in group.parts)
    if is_undecided or None in ends_ns:
        return None
    return max(end_ns or 0 for end_ns in ends_ns)


def _parts(courses: Sequence[ReadPart]) -> tuple[IncidentPart, ...]:
    has_node = any(course.kind is IncidentPartKind.NODE for course in courses)
    parts = []
    # A volume or the witness can go offline with its owner, and be seen to do so first.
    for course in sorted(courses, key=lambda course: (course.kind is not IncidentPartKind.NODE, course.began_ns)):
        cause = IncidentCause.UNKNOWN if has_node else course.cause
        parts.append(IncidentPart(kind=course.kind, name=course.name, cause=cause, spans=course.spans()))
    return tuple(parts)


def _vm_evidence(outages: Sequence[VmOutage]) -> Iterator[IncidentEvidence]:
    """Yield the first reading of each state, and the first and the last return. The chart has the others."""
    by_state: dict[SpanState, dict[int, list[str]]] = {}
    returns: dict[int, list[str]] = {}
    for outage in outages:
        for span in outage.spans:
            by_state.setdefault(span.state, {}).setdefault(span.began_ns, []).append(outage.name)
        if outage.came_back_on:
            returns.setdefault(outage.spans[-1].ended_ns or 0, []).append(outage.name)
    for state, sentence in _VM_SENTENCES.items():
        if state in by_state:
            yield _about_vms(*min(by_state[state].items()), sentence)
    if returns:
        for time_ns in sorted({min(returns), max(returns)}):
            yield _about_vms(time_ns, returns[time_ns], "{names} {was} running again.")


def _about_vms(time_ns: int, names: list[str], sentence: str) -> IncidentEvidence:
    return read_at(time_ns, sentence.format(names=list_names(names, 2), was=plural(len(names), "was", "were")))
