"""Makes lines of evidence of entries. What several nodes logged, or one node for many VMs, becomes one line."""

from collections.abc import Container, Iterable, Mapping

from msgspec.structs import replace

from hvgui.cluster.results.incident import EvidenceSource, IncidentEvidence
from hvgui.cluster.results.logged_events import LoggedEvent
from hvgui.cluster.values.names import list_names
from hvgui.lab.incidents.from_logs.entries import BY_TIME, MINUTE_MS, LogEntry
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning
from hvgui.lab.incidents.from_logs.wording import first_field, sentence_of


class EvidenceWriter:
    """Writes lines of evidence, and remembers the entries that it has cited, so that the rest can be listed too."""

    def __init__(self, events: Mapping[LogEntry, LoggedEvent]) -> None:
        """`events` has all entries, oldest first."""
        self._events = events
        self._cited: set[LogEntry] = set()
        self._sentences: dict[tuple[object, ...], str] = {}

    def lines(self, entries: Iterable[LogEntry], cut_off: Container[str] = ()) -> tuple[IncidentEvidence, ...]:
        """Return the lines, oldest first. `cut_off` has the keys of the nodes that the others didn't hear."""
        distinct = sorted(dict.fromkeys(entries), key=BY_TIME)
        self._cited.update(distinct)
        # Usually every entry has another number, and nothing needs grouping.
        if len({entry.event.number for entry in distinct}) == len(distinct):
            return tuple([self._single_line(entry, cut_off) for entry in distinct])
        groups: list[list[LogEntry]] = []
        latest: dict[tuple[int, str], list[LogEntry]] = {}
        for entry in distinct:
            key = (entry.event.number, self._sentence(entry, "", cut_off))
            if key not in latest or entry.time_ms - latest[key][-1].time_ms > MINUTE_MS:
                latest[key] = []
                groups.append(latest[key])
            latest[key].append(entry)
        return tuple([self._line(group, cut_off) for group in groups])

    def unplaced_lines(self) -> tuple[IncidentEvidence, ...]:
        """Return the errors and warnings that no line has cited so far."""
        errors = (entry for entry, event in self._events.items() if event.is_error_or_warning)
        return self.lines([entry for entry in errors if entry not in self._cited])

    def _line(self, group: list[LogEntry], cut_off: Container[str]) -> IncidentEvidence:
        line = self._single_line(group[0], cut_off)
        if len(group) == 1:
            return line
        events = tuple(self._events[entry] for entry in group)
        names = list_names(list(dict.fromkeys(map(first_field, events))))
        nodes = tuple(sorted({event.node for event in events}))
        return replace(line, sentence=self._sentence(group[0], names, cut_off), logged_on=nodes, events=events)

    def _single_line(self, entry: LogEntry, cut_off: Container[str]) -> IncidentEvidence:
        event = self._events[entry]
        return IncidentEvidence(
            time_ns=event.time_ns,
            sentence=self._sentence(entry, None, cut_off),
            source=EvidenceSource.WINDOWS_EVENT,
            event_number=event.number,
            logged_on=(event.node,),
            events=(event,),
            is_unknown_form=entry.sign is EventMeaning.UNKNOWN_FORM,
        )

    def _sentence(self, entry: LogEntry, names: str | None, cut_off: Container[str]) -> str:
        # Without `names`, it's about the entry's own first field.
        is_accusation = entry.node in cut_off and entry.sign is EventMeaning.REMOVED
        key = (entry.content, names, is_accusation)
        sentence = self._sentences.get(key)
        if sentence is not None:
            return sentence
        event = self._events[entry]
        if names is None:
            names = first_field(event)
        if is_accusation:
            sentence = f"{event.node}, which was cut off, reported {names} as removed."
        else:
            sentence = sentence_of(event, event.node, names)
        self._sentences[key] = sentence
        return sentence
