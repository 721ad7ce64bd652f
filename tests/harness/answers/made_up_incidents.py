"""Accounts that no simulation has to run for: a night with a gap, a drain, changes, and the crash of HOST3 at 03:12."""

from datetime import date

from msgspec.structs import replace

from hvgui.cluster.records.vms import Priority
from hvgui.cluster.records.windows_events import WindowsLog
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
from hvgui.cluster.results.logged_events import EventSubjects, LoggedEvent, WindowsLevel
from hvgui.cluster.values.calendar import MINUTE_NS, Calendar
from hvgui.cluster.values.units import nanoseconds

CALENDAR = Calendar(date(2026, 12, 29))


def after_crash(seconds: float) -> int:
    return 192 * MINUTE_NS + nanoseconds(seconds)


def span(state: SpanState, from_seconds: float, to_seconds: float | None) -> StateSpan:
    if to_seconds is None:
        return StateSpan(state, after_crash(from_seconds), None)
    return StateSpan(state, after_crash(from_seconds), after_crash(to_seconds))


def restarted(name: str, seconds: float, priority: Priority = Priority.MEDIUM) -> VmOutage:
    spans = (span(SpanState.DOWN, 0, seconds - 40), span(SpanState.STARTING, seconds - 40, seconds))
    return VmOutage(
        name=name,
        recovery=VmRecovery.RESTARTED,
        down_seconds=seconds,
        spans=spans,
        ran_on="HOST3",
        came_back_on="HOST1",
        priority=priority,
    )


def logged(seconds: float, sentence: str, number: int, *nodes: str) -> IncidentEvidence:
    source = EvidenceSource.WINDOWS_EVENT
    time_ns = after_crash(seconds)
    event = LoggedEvent(time_ns, "", WindowsLog.SYSTEM, "", number, 0, 0, WindowsLevel.ERROR, (), EventSubjects())
    events = tuple(replace(event, node=node) for node in nodes)
    return IncidentEvidence(
        time_ns=time_ns, sentence=sentence, source=source, event_number=number, logged_on=nodes, events=events
    )


def crash(*further: VmOutage, of_medium_priority: int = 8) -> IncidentAccount:
    spans = (span(SpanState.DOWN, 0, 20), span(SpanState.ISOLATED, 20, 260), span(SpanState.DOWN, 260, 480))
    return IncidentAccount(
        key="crash",
        kind=IncidentKind.OUTAGE,
        began_ns=after_crash(0),
        ended_ns=after_crash(420),
        parts=(IncidentPart(kind=IncidentPartKind.NODE, name="HOST3", cause=IncidentCause.CRASH, spans=spans),),
        vms=(
            *(restarted(f"TEST{number}", 420, Priority.LOW) for number in range(5)),
            *(restarted(f"APP{number}", 360 + number % 8) for number in range(of_medium_priority)),
            restarted("DC03", 300, Priority.HIGH),
            restarted("SAP01", 325, Priority.HIGH),
            restarted("SQL03", 340, Priority.HIGH),
            *further,
        ),
        evidence=(
            logged(20, "The other nodes removed it from the cluster.", 1135, "HOST1", "HOST2", "HOST4"),
            logged(460, "It started again after stop error 0x133.", 41, "HOST3"),
        ),
    )


def evening() -> tuple[IncidentAccount, ...]:
    unread = BlindSpot(kind=BlindSpotKind.NOT_FOLLOWED, began_ns=after_crash(-10_800), ended_ns=after_crash(-3_600))
    drained = IncidentPart(kind=IncidentPartKind.NODE, name="HOST1", spans=(span(SpanState.MOVING, -3_000, -2_800),))
    change = IncidentEvidence(time_ns=after_crash(-900), sentence="SQL02 has 8 GB now.", source=EvidenceSource.READING)
    return (
        IncidentAccount(
            key="gap", kind=IncidentKind.GAP, began_ns=unread.began_ns, ended_ns=unread.ended_ns, blind_spots=(unread,)
        ),
        IncidentAccount(
            key="drain",
            kind=IncidentKind.DRAIN,
            began_ns=after_crash(-3_000),
            ended_ns=after_crash(-2_800),
            parts=(drained,),
        ),
        IncidentAccount(
            key="changes",
            kind=IncidentKind.CHANGES,
            began_ns=change.time_ns,
            ended_ns=change.time_ns,
            evidence=(change,),
        ),
    )


def night_of(*incidents: IncidentAccount) -> WhatHappened:
    sources = (EvidenceSource.READING, EvidenceSource.WINDOWS_EVENT)
    return WhatHappened(began_ns=0, ended_ns=480 * MINUTE_NS, incidents=incidents, sources=sources)
