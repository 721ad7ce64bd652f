"""Turns what `IncidentLog` has read from a lab's events into the account. Only changed incidents are built anew."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import NO_DETAILS, Event, EventDetails, EventReason
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.incident import (
    BlindSpot,
    BlindSpotKind,
    EvidenceSource,
    IncidentAccount,
    IncidentCause,
    IncidentEvidence,
    IncidentKind,
    IncidentPart,
    IncidentPartKind,
    SpanState,
    StateSpan,
    VmOutage,
    VmRecovery,
    WhatHappened,
)
from hvgui.cluster.rules.fault_domains import FaultDomain
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import in_seconds
from hvgui.lab.incidents import event_codes as codes
from hvgui.lab.incidents.courses import PartCourse, VmCourse
from hvgui.lab.incidents.incident_log import IncidentLog
from hvgui.lab.incidents.tracked_incidents import DrainIncident, Incident, Maintenance, Outage, SettingChanges


def account_of_events(
    cluster: Cluster, now_ns: int, events: Iterable[Event], ended_tasks: Iterable[Task] = ()
) -> WhatHappened:
    """Return what has happened in a simulation, from its events and its cluster after them."""
    return account_of_log(IncidentLog.at(cluster, now_ns, events, ended_tasks), cluster, now_ns)


def account_of_log(log: IncidentLog, cluster: Cluster, now_ns: int) -> WhatHappened:
    """Return all incidents of a log. The account of one that hasn't changed is the same object as before."""
    blind_spots = []
    if log.known_from_ns:
        blind_spots.append(
            BlindSpot(kind=BlindSpotKind.LOG_TOO_SHORT, began_ns=log.began_ns, ended_ns=log.known_from_ns)
        )
    incidents = [account_of_incident(log, cluster, incident) for incident in log.history]
    return WhatHappened(
        began_ns=min([log.began_ns, *(incident.began_ns for incident in incidents)]),
        ended_ns=now_ns,
        incidents=tuple(sorted(incidents, key=lambda incident: incident.began_ns)),
        sources=(EvidenceSource.SIMULATION,),
        blind_spots=tuple(blind_spots),
    )


def account_of_incident(log: IncidentLog, cluster: Cluster, incident: Incident) -> IncidentAccount:
    """Return the account of one incident of a log."""
    if incident.cached_account is None:
        incident.cached_account = _EventAccountBuilder(log, cluster).account(incident)
    return incident.cached_account


class _EventAccountBuilder:
    """Builds the account of an incident, in which VMs and nodes have the names that they had at that time."""

    def __init__(self, log: IncidentLog, cluster: Cluster) -> None:
        self._log = log
        self._names = log.names
        self._cluster = cluster

    def account(self, incident: Incident) -> IncidentAccount:
        account = IncidentAccount(
            key=f"lab-{incident.key}",
            kind=IncidentKind.OUTAGE,
            began_ns=incident.first.time_ns,
            ended_ns=None,
            vms=tuple(course.cached_account or self._vm_outage(vm, course) for vm, course in incident.vms.items()),
            has_all_vms=incident.has_all_vms,
            without_network=self._without_network(incident),
            evidence=_evidence_of(incident),
        )
        if isinstance(incident, Outage):
            return self._outage(incident, account)
        if isinstance(incident, DrainIncident | Maintenance):
            return self._work(incident, account)
        if isinstance(incident, SettingChanges):
            return self._changes(incident, account)
        raise TypeError(f"{incident.first.code} begins nothing that has an account")

    def _changes(self, incident: SettingChanges, account: IncidentAccount) -> IncidentAccount:
        return replace(
            account,
            kind=IncidentKind.CHANGES,
            ended_ns=incident.changes[-1].time_ns,
            parts=tuple(dict.fromkeys(filter(None, map(self._changed_part, incident.changes)))),
            evidence=tuple(map(_evidence, incident.changes)),
        )

    def _outage(self, outage: Outage, account: IncidentAccount) -> IncidentAccount:
        ended_ns = _end_of(outage)
        # What a guest does without its disks isn't simulated, until it fails.
        has_all_diskless = all(vm in outage.vms for vm in outage.without_disks)
        began_earlier = not outage.first.serial  # Only assumed events have the serial 0.
        begins_the_lab = began_earlier and not self._log.known_from_ns
        return replace(
            account,
            ended_ns=ended_ns,
            parts=tuple(self._failed_part(course, ended_ns) for course in outage.parts),
            has_all_vms=outage.has_all_vms and has_all_diskless,
            lost_quorum=outage.lost_quorum,
            began_earlier=began_earlier,
            is_continuation=begins_the_lab and self._cluster.gaps.is_recorded,
        )

    def _without_network(self, incident: Incident) -> tuple[VmOutage, ...] | None:
        if courses := incident.without_network:
            return tuple(course.cached_account or self._vm_outage(vm, course) for vm, course in courses.items())
        if isinstance(incident, Outage):
            failures = (part.first for part in incident.parts if part.cause is IncidentCause.NETWORK)
            if any((event.details or NO_DETAILS).reason is not EventReason.NETWORK_USE_KNOWN for event in failures):
                return None
        return ()

    def _work(self, work: DrainIncident | Maintenance, account: IncidentAccount) -> IncidentAccount:
        if isinstance(work, Maintenance):
            account = replace(account, kind=IncidentKind.MAINTENANCE, parts=tuple(map(self._drained_part, work.drains)))
        else:
            account = replace(account, kind=IncidentKind.DRAIN, parts=(self._drained_part(work),))
        if work.last is not None:
            account = replace(account, ended_ns=work.last.time_ns, ending=work.ending)
        if work.first.serial and work.first.time_ns >= self._log.tasks_from_ns:
            account = replace(account, moved_vms=len(work.moves))
        return account

    def _vm_outage(self, vm: VmId, course: VmCourse) -> VmOutage:
        down_seconds = least_down_seconds = priority = None
        came_back_on = ""
        if course.recovery in (VmRecovery.RESTARTED, VmRecovery.RESUMED):
            came_back_on = self._names.node(self._cluster, course.came_back_on, course.first)
            if course.is_stop_unknown:
                least_down_seconds = in_seconds(course.down_ns)
            else:
                down_seconds = in_seconds(course.down_ns)
        if vm in self._cluster.vms:
            priority = self._cluster.vms[vm].priority
        course.cached_account = VmOutage(
            name=self._names.vm(self._cluster, vm, course.first),
            recovery=course.recovery,
            down_seconds=down_seconds,
            least_down_seconds=least_down_seconds,
            spans=course.spans,
            ran_on=self._names.node(self._cluster, course.ran_on, course.first),
            came_back_on=came_back_on,
            priority=priority,
            vm=vm,
        )
        return course.cached_account

    def _node_part(self, event: Event) -> IncidentPart:
        name = self._names.node(self._cluster, event.node, event)
        return IncidentPart(kind=IncidentPartKind.NODE, name=name, node=event.node)

    def _drained_part(self, drain: DrainIncident) -> IncidentPart:
        if drain.last is None:
            spans = [StateSpan(SpanState.MOVING, drain.first.time_ns, None)]
        else:
            spans = [StateSpan(SpanState.MOVING, drain.first.time_ns, drain.last.time_ns)]
        if drain.left_ns is not None:
            spans.append(StateSpan(SpanState.DOWN, drain.left_ns, drain.rejoined_ns))
        return replace(self._node_part(drain.first), spans=tuple(spans))

    def _failed_part(self, course: PartCourse, outage_ended_ns: int | None) -> IncidentPart:
        spans = course.spans or (StateSpan(SpanState.DOWN, course.first.time_ns, outage_ended_ns),)
        return replace(self._failed_object(course.first), cause=course.cause, spans=spans, stop_code=course.stop_code)

    def _failed_object(self, event: Event) -> IncidentPart:
        if event.code in codes.ON_NODE or event.code in codes.REMOVALS:
            return self._node_part(event)
        if event.code == "service-stopped":
            return replace(self._node_part(event), requested_by="the lab's user")
        if event.code in codes.REPAIRS["witness-restored"]:
            return IncidentPart(kind=IncidentPartKind.WITNESS, name="Witness")
        details = event.details or NO_DETAILS
        if event.code == "place-failed":
            return IncidentPart(kind=IncidentPartKind.PLACE, name=_place_name(details))
        if event.code == "network-partitioned":
            every_network = IncidentPart(kind=IncidentPartKind.NETWORK, name="")
            part = every_network
            if len(details.networks) == 1:
                part = self._named_in(details) or every_network
            return replace(part, is_partitioned=True)
        return self._failed_hardware(event, details)

    def _failed_hardware(self, event: Event, details: EventDetails) -> IncidentPart:
        if event.code == "lun-failed":
            details = EventDetails(luns=details.luns)
        part = self._named_in(details) or self._changed_part(event)
        if part is None:
            return IncidentPart(kind=IncidentPartKind.STORAGE, name="Storage")
        if event.code in ("link-cut", "path-failed"):
            return replace(part, reached_from=self._node_part(event).name)
        return part

    def _named_in(self, details: EventDetails) -> IncidentPart | None:
        """Return the most specific storage or network in an event's details that still exists."""
        cluster = self._cluster
        candidates = (
            (IncidentPartKind.VOLUME, [cluster.volumes[key].name for key in details.volumes if key in cluster.volumes]),
            (IncidentPartKind.STORAGE, [cluster.luns[key].name for key in details.luns if key in cluster.luns]),
            (IncidentPartKind.STORAGE, [cluster.sans[key].name for key in details.sans if key in cluster.sans]),
            (IncidentPartKind.NETWORK, [net.name for net in cluster.networks.values() if net.id in details.networks]),
        )
        for kind, names in candidates:
            if names:
                return IncidentPart(kind=kind, name=list_names(names))
        return None

    def _changed_part(self, event: Event) -> IncidentPart | None:
        """Return what an event is about. None: the whole cluster."""
        if event.vm is not None:
            return IncidentPart(kind=IncidentPartKind.VM, name=self._names.vm(self._cluster, event.vm, event))
        if event.node is not None:
            return self._node_part(event)
        return self._named_in(event.details or NO_DETAILS)


def _place_name(details: EventDetails) -> str:
    if not details.places:
        return "fault domain"
    place = FaultDomain(*details.places[0])
    if place.site and place.name != place.site:
        return f"{place.kind} {place.name} in {place.site}"
    return f"{place.kind} {place.name}"


def _end_of(outage: Outage) -> int | None:
    # An outage ends with the wait of its last VM. One that has stopped no VM lasts until everything is repaired.
    if outage.has_isolated_node or any(course.recovery is VmRecovery.WAITING for course in outage.vms.values()):
        return None
    ends_ns = [course.changed_ns for course in outage.vms.values()]
    if not ends_ns:
        if any(part.state is not None for part in outage.parts):
            return None
        ends_ns = [span.ended_ns or 0 for part in outage.parts for span in part.spans]
    return max([outage.causes[-1].time_ns, *ends_ns])


def _evidence_of(incident: Incident) -> tuple[IncidentEvidence, ...]:
    lines = [_evidence(event) for event in incident.key_events]
    if not incident.first.serial:
        sentence = "This was already in progress when the lab's events began."
        lines.append(
            IncidentEvidence(time_ns=incident.first.time_ns, sentence=sentence, source=EvidenceSource.SIMULATION)
        )
    lines += _evidence_of_vms(incident)
    return tuple(sorted(lines, key=lambda line: line.time_ns))


def _evidence_of_vms(incident: Incident) -> Iterator[IncidentEvidence]:
    """Yield one line for each kind of event of VMs. Where VMs run again, the last one gets a line of its own."""
    for similar in incident.vm_events.values():
        line = _evidence(similar.first)
        more_count = similar.count - 1
        if similar.first.code in codes.RUNS_AGAIN and similar.last.time_ns > similar.first.time_ns:
            more_count -= 1
            yield _evidence(similar.last)
        if more_count:
            others = plural(more_count, "There is 1 more event", f"There are {more_count:,} more events")
            line = replace(line, sentence=f"{line.sentence} {others} like this.")
        yield line


def _evidence(event: Event) -> IncidentEvidence:
    return IncidentEvidence(
        time_ns=event.time_ns,
        sentence=f"{event.message.removesuffix('.')}.",
        source=EvidenceSource.SIMULATION,
        event_number=event.number,
    )
