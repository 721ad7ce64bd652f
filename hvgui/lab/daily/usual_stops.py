"""Leaves out the stops that a VM has every evening. Health finds it if such a VM stays off."""

from collections import defaultdict
from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from hvgui.cluster.records.watched_past import STOP_GRACE_MS
from hvgui.cluster.results.incident import IncidentAccount, IncidentPart, StateSpan, WhatHappened
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS

_SAME_TIME_OF_DAY_NS = 90 * MINUTE_NS
"""That includes the hour of summer time."""
_GRACE_NS = STOP_GRACE_MS * 1_000_000


def without_usual_stops(incidents: Iterable[IncidentAccount], happened: WhatHappened) -> list[IncidentAccount]:
    """Return the incidents without the stops of which `happened` has two earlier ones that were alike."""
    stops: dict[str, list[StateSpan]] = defaultdict(list)
    for incident in happened.incidents:
        if incident.has_vm_stops:
            for part in incident.parts:
                stops[part.name] += part.spans

    def is_usual(part: IncidentPart) -> bool:
        return bool(part.spans) and all(_count_alike(span, stops[part.name], happened) >= 2 for span in part.spans)

    kept = []
    for incident in incidents:
        if not incident.has_vm_stops:
            kept.append(incident)
        elif parts := tuple(part for part in incident.parts if not is_usual(part)):
            kept.append(replace(incident, parts=parts))
    return kept


def _count_alike(stop: StateSpan, others: Sequence[StateSpan], happened: WhatHappened) -> int:
    """Count the earlier stops that began at about the same time of day, and weren't much shorter."""
    length_ns = (stop.ended_ns or happened.ended_ns) - stop.began_ns
    count = 0
    for other in others:
        if other.ended_ns is not None and other.ended_ns <= stop.began_ns:
            apart_ns = (stop.began_ns - other.began_ns) % DAY_NS
            is_at_same_time = min(apart_ns, DAY_NS - apart_ns) <= _SAME_TIME_OF_DAY_NS
            count += is_at_same_time and length_ns <= other.ended_ns - other.began_ns + _GRACE_NS
    return count
