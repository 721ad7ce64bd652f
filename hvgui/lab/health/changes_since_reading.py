"""Sums up what has changed in the real cluster between two readings, new findings first."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from hvgui.cluster.records.past_readings import Reading, Readings
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.values.calendar import format_date
from hvgui.cluster.values.names import count_of
from hvgui.exchange.inventory.comparing.changes import ChangeKind, InventoryChange, changes_since
from hvgui.lab.health.only_in_lab import NOT_READ
from hvgui.requests.health.report import HealthFinding, HealthSince, SinceLine

_MAX_LISTED_CHANGES = 4
"""How many changes are listed one by one."""


class ChangesAndNewFindings(NamedTuple):
    """The summary, and the keys of the findings that are new."""

    since: HealthSince | None = None
    new_keys: frozenset[str] = frozenset()


def as_stored(findings: Sequence[HealthFinding]) -> tuple[tuple[str, str, str], ...]:
    """Return what a reading keeps of its findings."""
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
        before = earlier.details().health
        now = later.details().health
    except ValueError:
        return ChangesAndNewFindings()  # The window of the readings says that one is damaged.
    if now is None and later == readings.own:
        now = as_stored(findings)
    new = {}
    resolved = {}
    if before is not None and now is not None:
        old_keys = {key for key, _, _ in before}
        keys = {key for key, _, _ in now}
        new = {key: (severity, title) for key, severity, title in now if key not in old_keys}
        # A reading that lacks facts also lacks the findings about them, although nobody has fixed those.
        if not any(key.partition(":")[0] == NOT_READ for key in new):
            resolved = {key: title for key, _, title in before if key not in keys}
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
    since = HealthSince(
        earlier.collected, title, tuple(lines), titles, tuple(resolved.values()), tuple(map(str, changes))
    )
    return ChangesAndNewFindings(since, frozenset(new))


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
