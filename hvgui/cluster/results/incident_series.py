"""Groups repeated incidents and events, so that a guest in a crash loop doesn't bury the one failure of a node."""

from collections import Counter
from collections.abc import Hashable, Iterable, Sequence
from itertools import chain, groupby
from operator import attrgetter
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.results.incident import (
    IncidentAccount,
    IncidentEvidence,
    IncidentPartKind,
)
from hvgui.cluster.results.incident_text import (
    MomentText,
    incident_line,
    incident_rating,
    incident_sentence,
    incident_title,
    last_repeat_sentence,
    plain_title,
)
from hvgui.cluster.results.rating import Rating, worst_rating
from hvgui.cluster.values.calendar import DAY_NS

_MIN_REPEATS = 3
_MIN_REPEATS_OF_A_NODE = 5
"""Each loss of a node deserves its own chart, until there are too many to read."""
_MIN_EQUAL_LINES = 6
_MAX_LINES_OF_AN_ID = 40
_BY_TIME = attrgetter("time_ns")


class IncidentSeries(NamedTuple):
    """One entry of a list: a single incident, or the same one many times."""

    incidents: tuple[IncidentAccount, ...]
    """Oldest first."""

    @property
    def key(self) -> str:
        """Return a key that stays the same while the series grows."""
        return self.incidents[0].key

    @property
    def latest(self) -> IncidentAccount:
        """Return the incident that is shown in detail."""
        return self.incidents[-1]

    @property
    def _last_occurrence(self) -> IncidentAccount:
        """Return the latest incident without its own repeats, which the series has counted."""
        first, *others = self.latest.parts
        once = replace(first, times=1, last_failed_ns=None)
        began_ns = first.last_failed_ns or self.latest.began_ns
        return replace(self.latest, began_ns=began_ns, parts=(once, *others))

    @property
    def is_repeated(self) -> bool:
        """Return whether the series stands for several incidents."""
        return len(self.incidents) > 1

    @property
    def spans_days(self) -> bool:
        """Return whether the times of the evidence need their dates."""
        last_ns = max((line.time_ns for line in self.latest.evidence), default=self.latest.began_ns)
        return last_ns - self.incidents[0].began_ns > DAY_NS // 2

    def title(self) -> str:
        """Return the heading, such as `The guest of ERP crashed 1,000 times`."""
        if not self.is_repeated:
            return incident_title(self.latest)
        times = sum(incident.parts[0].times for incident in self.incidents)
        return f"{plain_title(self.latest)} {times:,} times"

    def line(self, moment: MomentText) -> str:
        """Return the short line below the heading."""
        if not self.is_repeated:
            return incident_line(self.latest, moment)
        return f"From {moment(self.incidents[0].began_ns)} to {moment(self._last_occurrence.began_ns)}"

    def sentence(self, moment: MomentText) -> str:
        """Return the sentences that describe the series: how often it happened, and the latest incident."""
        if not self.is_repeated:
            return incident_sentence(self.latest, moment)
        repeats = f"{self.title()}, beginning at {moment(self.incidents[0].began_ns)}."
        return f"{repeats} {last_repeat_sentence(self._last_occurrence, moment)}"

    def rating(self) -> Rating:
        """Return the rating of the worst incident."""
        rating = incident_rating(self.latest)
        if rating is Rating.BAD:
            return rating
        return worst_rating(*map(incident_rating, self.incidents))

    def evidence(self, moment: MomentText) -> Sequence[IncidentEvidence]:
        """Return the evidence of all incidents, with repeats as one line."""
        return condensed([line for incident in self.incidents for line in incident.evidence], moment)


def series_of(incidents: Sequence[IncidentAccount]) -> list[IncidentSeries]:
    """Group incidents into series. Each incident is in exactly one, which is listed where its latest incident was."""
    alike: dict[Hashable, list[IncidentAccount]] = {}
    # Most repeats follow each other, and comparing is quicker than looking up.
    for likeness, run in groupby(incidents, _likeness):
        if likeness is not None:
            alike.setdefault(likeness, []).extend(run)
    repeated: dict[int, list[IncidentAccount]] = {}
    for members in alike.values():
        needed = _MIN_REPEATS
        if members[0].nodes:
            needed = _MIN_REPEATS_OF_A_NODE
        # An incident can have several repeats of its own.
        if sum(member.parts[0].times for member in members) >= needed:
            repeated.update(dict.fromkeys(map(id, members), members))
    series = []
    for incident in incidents:
        repeats = repeated.get(id(incident))
        if repeats is None:
            series.append(IncidentSeries((incident,)))
        elif incident is repeats[-1]:
            series.append(IncidentSeries(tuple(repeats)))
    return series


def _likeness(incident: IncidentAccount) -> tuple[Hashable, ...] | None:
    """Return a key that repeats of an incident share. None: it is never grouped, like any simulated incident."""
    if not incident.parts or not (incident.is_failure or incident.has_vm_stops) or incident.is_simulated:
        return None
    likeness: list[Hashable] = [incident.kind, incident.lost_quorum]
    for part in incident.parts:
        likeness += (part.kind, part.name, part.cause, part.symptom, part.reached_from)
        # A broken guest crashes with changing codes, but those of a node are worth a look each.
        if part.kind is IncidentPartKind.NODE:
            likeness += (part.stop_code, part.quarantine is None)
    names = frozenset([outage.name for outage in incident.vms + incident.roles])
    return *likeness, names


def condensed(lines: Sequence[IncidentEvidence], moment: MomentText) -> Sequence[IncidentEvidence]:
    """Return evidence with repeats of a Windows event merged into one line. Each event is still in exactly one line."""
    if len(lines) < _MIN_EQUAL_LINES:
        return lines
    equal: dict[tuple[int, str], list[IncidentEvidence]] = {}
    result = []
    for line in lines:
        if line.events:
            equal.setdefault((line.event_number, line.sentence), []).append(line)
        else:
            result.append(line)
    listed: Counter[int] = Counter()
    surplus: dict[int, list[IncidentEvidence]] = {}
    for (number, sentence), repeats in equal.items():
        if listed[number] >= _MAX_LINES_OF_AN_ID:
            surplus.setdefault(number, []).extend(repeats)
        elif len(repeats) < _MIN_EQUAL_LINES:
            result += repeats
            listed[number] += len(repeats)
        else:
            line = _joined_lines(repeats)
            count = f"Logged {len(line.events):,} times until {moment(line.last_ns)}."
            result.append(replace(line, sentence=f"{sentence.removesuffix('.')}. {count}"))
            listed[number] += 1
    for line in map(_joined_lines, surplus.values()):
        count = f"Further events with this ID until {moment(line.last_ns)}: {len(line.events):,}."
        result.append(replace(line, sentence=count))
    return sorted(result, key=_BY_TIME)


def _joined_lines(lines: Iterable[IncidentEvidence]) -> IncidentEvidence:
    in_order = sorted(lines, key=_BY_TIME)
    events = sorted(chain.from_iterable(line.events for line in in_order), key=_BY_TIME)
    nodes = sorted({event.node for event in events})
    return replace(in_order[0], events=tuple(events), logged_on=tuple(nodes))
