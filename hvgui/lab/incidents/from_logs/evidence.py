"""Words entries as lines of evidence. What several nodes logged, or one node for many VMs, becomes one line."""

from __future__ import annotations

from collections.abc import Callable, Container, Iterable, Mapping

from hvgui.cluster.results.incident import EvidenceSource, IncidentEvidence
from hvgui.cluster.values.names import list_names
from hvgui.lab.incidents.from_logs.entries import BY_TIME, MINUTE_MS, LogEntry
from hvgui.lab.incidents.from_logs.forms import Sign, form_of, leading_number

_MAX_FIELD_CHARACTERS = 120
_MAX_LISTED_FIELDS = 7


def evidence_lines(
    entries: Iterable[LogEntry],
    node_names: Mapping[str, str],
    in_ns: Callable[[int], int],
    cut_off: Container[str] = (),
) -> tuple[IncidentEvidence, ...]:
    """Return the lines, oldest first. `cut_off` has the keys of the nodes that the others didn't hear."""
    groups: list[list[LogEntry]] = []
    latest: dict[tuple[int, str], list[LogEntry]] = {}
    for entry in sorted(dict.fromkeys(entries), key=BY_TIME):
        key = (entry.event.number, _sentence(entry, node_names[entry.node], "", cut_off))
        if key not in latest or entry.time_ms - latest[key][-1].time_ms > MINUTE_MS:
            latest[key] = []
            groups.append(latest[key])
        latest[key].append(entry)
    lines = []
    for group in groups:
        first = group[0]
        names = dict.fromkeys(_shortened(entry.event.fields[0]) for entry in group if entry.event.fields)
        line = IncidentEvidence(
            time_ns=in_ns(first.time_ms),
            sentence=_sentence(first, node_names[first.node], list_names(list(names)), cut_off),
            source=EvidenceSource.WINDOWS_EVENT,
            event_number=first.event.number,
            logged_on=tuple(sorted({node_names[entry.node] for entry in group})),
        )
        lines.append(line)
    return tuple(lines)


def _sentence(entry: LogEntry, node: str, names: str, cut_off: Container[str]) -> str:
    fields = [_shortened(field) for field in entry.event.fields[:_MAX_LISTED_FIELDS]]
    if entry.sign is Sign.UNKNOWN_FORM:
        content = " | ".join(fields) or "no fields"
        return f"{_shortened(entry.event.provider)}, version {entry.event.version}: {content}"
    if entry.sign in (Sign.UNCLEAN_END, Sign.STOP_ERROR) and leading_number(fields[0]):
        return f"{node} started again after stop error 0x{leading_number(fields[0]):X}."
    if entry.sign is Sign.UNCLEAN_END and leading_number(fields[6]):
        return f"{node} had been turned off with its power button."
    if entry.sign is Sign.REMOVED and entry.node in cut_off:
        return f"{node}, which was cut off, reported {names} as removed."
    sentence = form_of(entry.event).sentence.format(*fields, node=node, names=names)
    if entry.sign is Sign.STOP_REQUESTED and (comment := fields[5]):
        return f"{sentence} Comment: {comment}"
    return sentence


def _shortened(field: str) -> str:
    line = " ".join(field.split())
    if len(line) > _MAX_FIELD_CHARACTERS:
        return f"{line[:_MAX_FIELD_CHARACTERS]}..."
    return line
