"""Finds the times that the readings don't cover, and how far Windows' logs make up for that."""

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.results.incident import BlindSpot, BlindSpotKind, IncidentAccount, IncidentKind, WhatHappened
from hvgui.cluster.results.logged_events import events_since, events_until
from hvgui.cluster.values.names import list_names
from hvgui.exchange.recording.state_changes import MIN_GAP_MS
from hvgui.lab.incidents.from_readings.courses import UnreadTime, read_at
from hvgui.lab.incidents.from_readings.watch import NS_PER_MS, ReadingsWatch

_MIN_GAP_NS = MIN_GAP_MS * NS_PER_MS


def read_gaps(watch: ReadingsWatch, logged: WhatHappened, read_ns: int, now_ns: int) -> list[IncidentAccount]:
    """Return the gaps. `read_ns` is the last reading, and `now_ns` is later if the connection has been lost since."""
    unread_times = list(watch.unread_times)
    if now_ns > read_ns and all(unread.ended_ns is not None for unread in unread_times):
        unread_times.append(UnreadTime(read_ns, was_asking=False))
    if unread_times and unread_times[-1].ended_ns is None and now_ns - unread_times[-1].began_ns <= _MIN_GAP_NS:
        unread_times.pop()
    return [_gap(unread, watch.zero_ms, logged, now_ns) for unread in unread_times]


def unlogged(logged: WhatHappened, began_ns: int, ended_ns: int) -> list[BlindSpot]:
    """Return the blind spots that Windows' logs have in a time."""
    if not _touches(logged, began_ns, ended_ns):
        return [BlindSpot(kind=BlindSpotKind.LOG_NOT_READ, began_ns=began_ns, ended_ns=ended_ns)]
    before = BlindSpot(kind=BlindSpotKind.LOG_TOO_SHORT, began_ns=began_ns, ended_ns=logged.began_ns)
    after = BlindSpot(kind=BlindSpotKind.LOG_NOT_READ, began_ns=logged.ended_ns, ended_ns=ended_ns)
    return within((before, *logged.blind_spots, after), began_ns, ended_ns)


def within(spots: Sequence[BlindSpot], began_ns: int, ended_ns: int) -> list[BlindSpot]:
    """Return the parts of blind spots that lie in a time."""
    parts = []
    for spot in spots:
        from_ns = max(spot.began_ns, began_ns)
        to_ns = min(spot.ended_ns, ended_ns)
        if from_ns < to_ns:
            parts.append(replace(spot, began_ns=from_ns, ended_ns=to_ns))
    return parts


def silent_members(watch: ReadingsWatch, now_ns: int) -> list[BlindSpot]:
    """Return when a node of the cluster didn't answer. Only its roles were read, which stay online if a VM pauses."""
    lasting = [(node, began_ns, now_ns) for node, began_ns in watch.parts.silent_members_ns.items()]
    spots = []
    for node, began_ns, ended_ns in (*watch.parts.ended_silences, *lasting):
        if ended_ns - began_ns > _MIN_GAP_NS:
            spots.append(BlindSpot(kind=BlindSpotKind.NOT_FOLLOWED, began_ns=began_ns, ended_ns=ended_ns, node=node))
    return spots


def _touches(logged: WhatHappened, began_ns: int, ended_ns: int) -> bool:
    return not logged.is_unread and logged.began_ns < ended_ns and began_ns < logged.ended_ns


def _gap(unread: UnreadTime, zero_ms: int, logged: WhatHappened, now_ns: int) -> IncidentAccount:
    began_ns = unread.began_ns
    until_ns = unread.ended_ns or now_ns
    if unread.was_asking:
        evidence = [read_at(began_ns, "After this, neither the cluster nor any of its nodes answered.")]
    else:
        evidence = [read_at(began_ns, "The cluster was read for the last time.")]
    if unread.ended_ns is not None:
        evidence.append(read_at(until_ns, "The cluster was read again."))
    if unread.started_vms:
        names = list_names(sorted(unread.started_vms), 5)
        evidence.append(read_at(until_ns, f"The uptime of {names} began meanwhile, with a start or a migration."))
    events = events_until(events_since(logged.events, began_ns), until_ns)
    not_followed = BlindSpot(kind=BlindSpotKind.NOT_FOLLOWED, began_ns=began_ns, ended_ns=until_ns)
    return IncidentAccount(
        key=f"gap-{zero_ms + began_ns // NS_PER_MS}",
        kind=IncidentKind.GAP,
        began_ns=began_ns,
        ended_ns=unread.ended_ns,
        has_all_vms=False,
        evidence=tuple(evidence),
        blind_spots=(not_followed, *unlogged(logged, began_ns, until_ns)),
        logs_were_read=_touches(logged, began_ns, until_ns),
        logged_outages=sum(began_ns <= outage.began_ns <= until_ns for outage in logged.outages),
        logged_errors=sum(event.is_error_or_warning for event in events),
    )
