"""The table of data sources: for each input, how many objects have it read, measured, assumed and so on."""

from collections.abc import Iterator
from typing import NamedTuple

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.rules.knowledge.sources import Subject, origin_of, subjects_with


class SourceGroup(NamedTuple):
    """The objects whose input has the same source."""

    source: Source
    subjects: tuple[Subject, ...]
    hows: tuple[str, ...]
    """The distinct `Origin.how` phrases of these objects, such as `a sample of 10 s`."""

    @property
    def text(self) -> str:
        """Return `62 measured`."""
        return f"{len(self.subjects):,} {self.source.value}"


def source_table(record: ClusterRecord) -> dict[Input, tuple[SourceGroup, ...]]:
    """Return the groups of each input that some object has, in the order of `Source`. Empty: it wasn't imported."""
    if not record.sources.is_recorded:
        return {}
    table = {}
    for what in Input:
        if groups := tuple(source_groups(record, what)):
            table[what] = groups
    return table


def source_counts(record: ClusterRecord) -> dict[str, dict[str, int]]:
    """Return the table for programs: `{"cpu load": {"measured": 62, "assumed": 3}, ...}`."""
    return {
        what.value: {group.source.value: len(group.subjects) for group in groups}
        for what, groups in source_table(record).items()
    }


def source_lines(record: ClusterRecord) -> list[str]:
    """Return the table as text, with its heading. Empty: the cluster wasn't imported."""
    table = source_table(record)
    width = max((len(what.title) for what in table), default=0)
    rows = [f"  {what.title:<{width}}  {', '.join(group.text for group in groups)}" for what, groups in table.items()]
    return ["Data sources:", *rows] if rows else []


def source_groups(record: ClusterRecord, what: Input) -> Iterator[SourceGroup]:
    """Yield the groups of one input."""
    subjects: dict[Source, list[Subject]] = {source: [] for source in Source}
    hows: dict[Source, dict[str, None]] = {source: {} for source in Source}
    for subject in subjects_with(record, what):
        if origin := origin_of(record, what, subject):
            subjects[origin.source].append(subject)
            hows[origin.source][origin.how] = None
    for source, members in subjects.items():
        if members:
            yield SourceGroup(source, tuple(members), tuple(filter(None, hows[source])))
