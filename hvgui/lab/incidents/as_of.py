"""Cuts an account off at an earlier moment, for a window that shows a followed cluster's past."""

from msgspec.structs import replace

from hvgui.cluster.results.incident import BlindSpot, IncidentAccount, StateSpan, VmOutage, VmRecovery, WhatHappened
from hvgui.cluster.results.logged_events import events_until


def as_of(happened: WhatHappened, time_ns: int) -> WhatHappened:
    """Return what had happened by a moment. A cause that was only learned later stays."""
    begun = (incident for incident in happened.incidents if incident.began_ns <= time_ns)
    return replace(
        happened,
        ended_ns=min(happened.ended_ns, time_ns),
        incidents=tuple(_incident_until(incident, time_ns) for incident in begun),
        blind_spots=_blind_spots_until(happened.blind_spots, time_ns),
        events=events_until(happened.events, time_ns),
        unplaced=tuple(line for line in happened.unplaced if line.time_ns <= time_ns),
    )


def _incident_until(incident: IncidentAccount, time_ns: int) -> IncidentAccount:
    parts = (part for part in incident.parts if part is incident.parts[0] or _has_begun(part.spans, time_ns))
    incident = replace(
        incident,
        parts=tuple(replace(part, spans=_spans_until(part.spans, time_ns)) for part in parts),
        evidence=tuple(line for line in incident.evidence if line.time_ns <= time_ns),
    )
    if incident.ended_ns is not None and incident.ended_ns <= time_ns:
        return incident
    return replace(
        incident,
        ended_ns=None,
        ending=None,
        vms=tuple(_outage_until(vm, time_ns) for vm in incident.vms if _has_begun(vm.spans, time_ns)),
        roles=tuple(_outage_until(role, time_ns) for role in incident.roles if _has_begun(role.spans, time_ns)),
        stopped_seconds=None,
        blind_spots=_blind_spots_until(incident.blind_spots, time_ns),
    )


def _outage_until(vm: VmOutage, time_ns: int) -> VmOutage:
    spans = _spans_until(vm.spans, time_ns)
    if spans and spans[-1].ended_ns is None:
        return replace(vm, spans=spans, recovery=VmRecovery.WAITING, down_seconds=None, came_back_on="")
    if spans != vm.spans:
        # It ran between two stops, and the record only has the result of both.
        return replace(vm, spans=spans, recovery=VmRecovery.RESTARTED, down_seconds=None, came_back_on="")
    return vm


def _has_begun(spans: tuple[StateSpan, ...], time_ns: int) -> bool:
    return not spans or spans[0].began_ns <= time_ns


def _spans_until(spans: tuple[StateSpan, ...], time_ns: int) -> tuple[StateSpan, ...]:
    begun = [span for span in spans if span.began_ns <= time_ns]
    if begun and (ended_ns := begun[-1].ended_ns) is not None and ended_ns > time_ns:
        begun[-1] = replace(begun[-1], ended_ns=None)
    return tuple(begun)


def _blind_spots_until(spots: tuple[BlindSpot, ...], time_ns: int) -> tuple[BlindSpot, ...]:
    return tuple(replace(spot, ended_ns=min(spot.ended_ns, time_ns)) for spot in spots if spot.began_ns < time_ns)
