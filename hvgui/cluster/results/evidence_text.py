"""The wording of the evidence for incidents: where it comes from, and which times and logs weren't read.

A "blind spot" is a period that no log or poll covers. A "quiet" period is one in which no failure was found.
"""

import math
from collections import Counter
from collections.abc import Iterable, Sequence

from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.cluster.results.incident import BlindSpot, BlindSpotKind, EvidenceSource, IncidentEvidence, WhatHappened
from hvgui.cluster.results.incident_text import MomentText, tally_text
from hvgui.cluster.results.logged_events import WindowsLevel
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.names import list_names, plural

LOG_NAMES = {
    WindowsLog.SYSTEM: "System",
    WindowsLog.CLUSTER: "FailoverClustering",
    WindowsLog.WORKER: "Hyper-V-Worker",
    WindowsLog.VMMS: "Hyper-V-VMMS",
}
_SOURCES = {
    EvidenceSource.SIMULATION: "the simulation's events",
    EvidenceSource.READING: "the polls",
    EvidenceSource.WINDOWS_EVENT: "Windows' logs",
}
_LEVEL_NOUNS = {
    WindowsLevel.CRITICAL: "error",
    WindowsLevel.ERROR: "error",
    WindowsLevel.WARNING: "warning",
    WindowsLevel.UNKNOWN: "unknown event",
}
_MAX_NAMED_NODES = 8
_MAX_TOLD_GAPS = 2
"""The others are counted."""


def evidence_label(evidence: IncidentEvidence) -> str:
    """Return where a line of evidence comes from: `Poll`, `Event 41 on HOST3` or `Event 1135 on 3 nodes`."""
    if evidence.source is EvidenceSource.READING:
        return "Poll"
    if evidence.source is EvidenceSource.SIMULATION:
        if evidence.event_number:
            return f"Simulated event {evidence.event_number}"
        return "Simulation"
    nodes = evidence.logged_on
    if not nodes:
        return f"Event {evidence.event_number}"
    return f"Event {evidence.event_number} on {plural(len(nodes), nodes[0], f'{len(nodes)} nodes')}"


def blind_spot_sentences(spots: Iterable[BlindSpot], moment: MomentText) -> list[str]:
    """Return a sentence for each blind spot, oldest first.

    Nodes with the same gap share a sentence, and a gap that lies within another one is left out.
    """
    nodes_by_lack: dict[tuple[BlindSpotKind, tuple[WindowsLog, ...], str], set[str]] = {}
    covered_until_ns: dict[tuple[BlindSpotKind, str], int] = {}
    for spot in sorted(spots, key=lambda spot: (spot.began_ns, -spot.ended_ns, spot.node)):
        wider_ns = (covered_until_ns.get((spot.kind, node), -math.inf) for node in (spot.node, ""))
        if spot.ended_ns <= max(wider_ns):
            continue
        covered_until_ns[spot.kind, spot.node] = spot.ended_ns
        time = f"from {moment(spot.began_ns)} to {moment(spot.ended_ns)}"
        nodes_by_lack.setdefault((spot.kind, spot.logs, time), set()).add(spot.node)
    return [_blind_spot_sentence(*lack, sorted(nodes)) for lack, nodes in nodes_by_lack.items()]


def _blind_spot_sentence(kind: BlindSpotKind, logs: tuple[WindowsLog, ...], time: str, nodes: list[str]) -> str:
    names = list_names(nodes, _MAX_NAMED_NODES)
    if kind is BlindSpotKind.NOT_FOLLOWED:
        if not all(nodes):
            return f"The cluster wasn't followed {time}."
        verb = plural(len(nodes), "wasn't", "weren't")
        return f"{names} {verb} followed {time}."
    subject = "Event logs"
    log_count = len(WindowsLog)
    if logs:
        log_count = len(logs) * len(nodes)
        subject = f"The {list_names([LOG_NAMES[log] for log in logs])} {plural(log_count, 'log', 'logs')}"
    if all(nodes):
        subject += f" of {names}"
    if kind is BlindSpotKind.LOG_NOT_READ:
        verb = plural(log_count, "wasn't", "weren't")
        return f"{subject} {verb} read for the time {time}."
    verb = plural(log_count, "doesn't", "don't")
    return f"{subject} {verb} cover the time {time}."


def unplaced_title(lines: Sequence[IncidentEvidence]) -> str:
    """Return `3 errors and 1 warning with no known cause`."""
    counts = Counter(_LEVEL_NOUNS[event.level] for line in lines for event in line.events)
    nouns = (noun for noun in dict.fromkeys(_LEVEL_NOUNS.values()) if counts[noun])
    phrases = [f"{counts[noun]:,} {noun}{plural(counts[noun], '', 's')}" for noun in nouns]
    return f"{list_names(phrases)} with no known cause"


def full_tally_text(happened: WhatHappened) -> str:
    """Return `1 outage, 2 errors with no known cause`. Empty: there is neither."""
    phrases = [tally_text(happened.incidents)]
    if happened.unplaced:
        phrases.append(unplaced_title(happened.unplaced))
    return ", ".join(filter(None, phrases))


def quiet_sentence(happened: WhatHappened, moment: MomentText) -> str:
    """Return the answer for a time without a failure. It says what was read, and what wasn't."""
    answer = _what_was_read(happened, moment)
    if down := happened.still_down:
        answer += f" An earlier outage had left {list_names(down)} down."
    elif absent := happened.absent_when_read:
        answer += f" When the cluster was read, it was without {list_names(absent)}."
    elif failed := happened.failed_when_read:
        answer += f" When the cluster was read, {list_names(failed)} had failed."
    return answer


def _what_was_read(happened: WhatHappened, moment: MomentText) -> str:
    if not happened.sources:
        return "It isn't known what happened, because neither polls nor Windows' logs cover this time."
    missing = blind_spot_sentences(happened.blind_spots, moment)
    if len(missing) > _MAX_TOLD_GAPS + 1:
        missing[_MAX_TOLD_GAPS:] = [f"There are {len(missing) - _MAX_TOLD_GAPS:,} more such gaps."]
    if happened.unplaced:
        return " ".join(["Something may have failed, because Windows logged errors or warnings.", *missing])
    if happened.is_unread:
        return " ".join(["It isn't known whether anything failed.", *missing])
    sources = list_names([name for source, name in _SOURCES.items() if source in happened.sources])
    answer = f"There is no failure in {sources} since {moment(happened.began_ns)}."
    if not missing:
        return answer
    return " ".join([answer, "That doesn't rule one out.", *missing])


def quiet_rating(happened: WhatHappened) -> Rating:
    """Return the rating of a time without a failure. It's only good if everything was read, and has no error."""
    if happened.still_down or happened.absent_when_read or happened.failed_when_read or happened.unplaced:
        return Rating.WARNING
    if happened.blind_spots or not happened.sources:
        return Rating.UNKNOWN
    return Rating.GOOD
