"""Sums up what has changed in the real cluster between two readings, new findings first."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import asdict, replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_readings import FoundObject, Reading, ReadingDetails, Readings
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.values.calendar import format_date
from hvgui.cluster.values.names import count_of
from hvgui.exchange.inventory.comparing.changes import ChangeKind, InventoryChange, changes_since
from hvgui.lab.attention.by_object import entries_of
from hvgui.lab.attention.news import Look, News, Present, news_for
from hvgui.lab.attention.told import OF_REPORTS, Told, ToldFinding
from hvgui.lab.health.only_in_lab import NOT_READ
from hvgui.requests.health.report import HealthFinding, HealthSince, SinceLine

_MAX_LISTED_CHANGES = 4
"""How many changes are listed one by one."""


class ChangesAndNewFindings(NamedTuple):
    """The summary, and the keys of the findings that are new."""

    since: HealthSince | None = None
    new_keys: frozenset[str] = frozenset()


def with_findings(details: ReadingDetails, cluster: Cluster, findings: Sequence[HealthFinding]) -> ReadingDetails:
    """Return the details of a reading with what it keeps of its findings."""
    entries = entries_of(cluster, findings)
    objects = tuple(FoundObject(one.key, one.cause, one.object_id, one.name, one.days_left) for one in entries)
    return replace(details, health=_as_stored(findings), health_objects=objects)


def _as_stored(findings: Sequence[HealthFinding]) -> tuple[tuple[str, str, str], ...]:
    return tuple((finding.key, finding.severity.value, finding.title) for finding in findings)


def compare_readings(
    readings: Readings, earlier: Reading | None, findings: Sequence[HealthFinding]
) -> ChangesAndNewFindings:
    """Compare the lab's own reading with an earlier one, or by default the last two readings.

    `findings` replace those of the lab's own reading if that has none stored.
    """
    later = readings.own
    if earlier is None and len(readings.by_date) >= 2:
        earlier, later = readings.by_date[-2:]
    if earlier is None or later is None:
        return ChangesAndNewFindings()
    try:
        changes = changes_since(earlier, later)
        before = earlier.details()
        now = later.details()
    except ValueError:
        return ChangesAndNewFindings()  # The window of the readings says that one is damaged.
    if now.health is None and later == readings.own:
        now = replace(now, health=_as_stored(findings), health_objects=None)
    new = {}
    resolved = []
    if before.health is not None and now.health is not None:
        news = _news_between(before, now)
        new = {key: (severity, title) for key, severity, title in now.health if key in news.findings}
        resolved = [ending.text for ending in news.endings]
        lines = [_findings_line(new, len(resolved))]
    else:
        lines = [SinceLine("findings", "Findings can't be compared")]
    # Volumes grow between any two readings. What somebody has changed is more likely to explain a new finding.
    changes = tuple(sorted(changes, key=lambda change: change.fact == "used"))
    lines += _change_lines(changes) if changes else [SinceLine("other", "No changes")]
    title = "Since the first reading"
    if earlier.date:
        title = f"Since {format_date(earlier.date.date())}"
    titles = tuple(title for _, title in new.values())
    since = HealthSince(earlier.collected, title, tuple(lines), titles, tuple(resolved), tuple(map(str, changes)))
    return ChangesAndNewFindings(since, frozenset(new))


def _news_between(before: ReadingDetails, now: ReadingDetails) -> News:
    """Return what is news in a reading for a reader who knows an earlier one."""
    found = _entries(now) or [replace(entry, key=key, cause=key) for key, entry in _by_key(now).items()]
    known = _by_key(before)
    if before.health_objects is not None and now.health_objects is not None:
        known = {entry.identity: entry for entry in _entries(before)}
    # A reading that lacks facts also lacks the findings about them, although nobody has fixed those.
    gaps = (entry for entry in found if entry.key.partition(":")[0] == NOT_READ)
    has_same_facts = all(gap.identity in known or gap.key in known for gap in gaps)
    look = Look(found, was_checked=lambda _: has_same_facts)
    return news_for(OF_REPORTS, Told(findings=known), Present(0, look=look))


def _by_key(details: ReadingDetails) -> dict[str, ToldFinding]:
    """A severity that this version doesn't know counts as the least."""
    severities = {severity.value: severity for severity in HealthSeverity}
    return {
        key: ToldFinding(severities.get(severity, HealthSeverity.INFO), title)
        for key, severity, title in details.health or ()
    }


def _entries(details: ReadingDetails) -> list[ToldFinding]:
    by_key = _by_key(details)
    return [
        replace(by_key[found.key], **asdict(found)) for found in details.health_objects or () if found.key in by_key
    ]


def _findings_line(new: Mapping[str, tuple[str, str]], gone_count: int) -> SinceLine:
    severities = {severity for severity, _ in new.values()}
    worst = next((level.rating for level in HealthSeverity if level.value in severities), Rating.GOOD)
    text = count_of(len(new), "new finding") if new else "No new findings"
    return SinceLine("findings", f"{text}, {gone_count:,} gone" if gone_count else text, worst)


def _change_lines(changes: Sequence[InventoryChange]) -> Iterator[SinceLine]:
    counted = (ChangeKind.ADDED, ChangeKind.REMOVED, ChangeKind.MOVED)
    vm_change_counts = Counter(change.kind for change in changes if change.what == "VM" and change.kind in counted)
    added, removed, moved = (vm_change_counts[kind] for kind in counted)
    if added and removed:
        yield SinceLine("vms", f"{count_of(added, 'VM')} added, {removed:,} removed")
    elif added:
        yield SinceLine("vms", f"{count_of(added, 'VM')} added")
    elif removed:
        yield SinceLine("vms", f"{count_of(removed, 'VM')} removed")
    rest = [change for change in changes if change.what != "VM" or change.kind not in counted]
    updated = [change for change in rest if change.fact == "updates"]
    if len(updated) > 1:
        yield SinceLine("updates", f"The updates of {len(updated):,} nodes changed")
        rest = [change for change in rest if change.fact != "updates"]
    yield from map(_single_line, rest[:_MAX_LISTED_CHANGES])
    if moved:
        yield SinceLine("moves", f"{count_of(moved, 'VM')} moved")
    if rest[_MAX_LISTED_CHANGES:]:
        yield SinceLine("other", count_of(len(rest) - _MAX_LISTED_CHANGES, "more change"))


def _single_line(change: InventoryChange) -> SinceLine:
    if change.fact == "memory":
        return SinceLine("memory", change.summary)
    if change.what in ("volume", "drive", "pool", "disk"):
        return SinceLine("storage", change.summary)
    return SinceLine("updates" if change.fact == "updates" else "other", change.summary)
