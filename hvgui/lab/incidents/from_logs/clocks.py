"""Corrects the times of entries where a measured clock offset isn't enough: the clock was set, or never measured."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from statistics import median_low

from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, SECOND_MS, LogEntry, entries_between, first_between
from hvgui.lab.incidents.from_logs.event_schemas import REPORTS_OF_LOSS, EventMeaning

_NEGLIGIBLE_MS = 5 * SECOND_MS
_MAX_APART_MS = 15 * MINUTE_MS
"""Equal events that are further apart than this aren't taken for one. Kerberos allows 5 minutes."""
_FIRST_SYNCHRONIZATION_MS = 30 * MINUTE_MS
"""A clock that is set this soon after Windows has started is taken to have been wrong only since that start."""
_MAX_JUMPS = 20
_CLOCK_SET = 1
_ROLE_MOVED = 1641
_ARRIVALS = frozenset({EventMeaning.WINDOWS_STARTED, EventMeaning.UNCLEAN_END, EventMeaning.JOINED})

_SharedEvents = dict[tuple[object, ...], list[LogEntry]]
"""A node's entries that another node logs at the same moment, by a key that is equal on both."""


def undo_clock_jumps(entries: Sequence[LogEntry]) -> None:
    """Move the entries of one node that were logged before its clock was set, but read afterward."""
    settings = [entry for entry in entries if entry.event.number == _CLOCK_SET and entry.sign is EventMeaning.CLOCK_SET]
    jumps = [setting for setting in settings if abs(_jump_ms(setting)) > _NEGLIGIBLE_MS]
    for jump in jumps[-_MAX_JUMPS:]:
        jump_ms = _jump_ms(jump)
        for entry in _logged_by_old_clock(entries, jump, jump.event.time_ms - jump_ms):
            entry.time_ms += jump_ms


def _jump_ms(setting: LogEntry) -> int:
    try:
        new, old = map(datetime.fromisoformat, setting.event.fields[:2])
        return round((new - old).total_seconds() * SECOND_MS)
    except ValueError, TypeError:
        return 0


def _logged_by_old_clock(entries: Sequence[LogEntry], jump: LogEntry, old_ms: int) -> list[LogEntry]:
    earlier = [entry for entry in entries if _is_before(entry, jump, old_ms)]
    for start in reversed(earlier):
        if (
            start.sign is EventMeaning.WINDOWS_STARTED
            and 0 <= old_ms - start.event.time_ms <= _FIRST_SYNCHRONIZATION_MS
        ):
            # The server has started with a wrong hardware clock, which says nothing about the time before.
            earlier = [entry for entry in earlier if not _is_before(entry, start, start.event.time_ms)]
            break
    return [entry for entry in earlier if not _was_measured_before(entry, jump)]


def _is_before(entry: LogEntry, system_entry: LogEntry, old_ms: int) -> bool:
    """Return whether an entry precedes one of the System log. Within that log, the record IDs tell it exactly."""
    if entry.excerpt.log is WindowsLog.SYSTEM:
        return entry.event.record_id < system_entry.event.record_id
    return entry.event.time_ms < min(old_ms, system_entry.event.time_ms)


def _was_measured_before(entry: LogEntry, jump: LogEntry) -> bool:
    ahead_ms = entry.excerpt.clock_ahead_ms
    return ahead_ms is not None and entry.excerpt.until_ms - ahead_ms < jump.time_ms


def estimate_clocks(entries_by_node: Mapping[str, Sequence[LogEntry]], measured: set[str]) -> dict[str, int]:
    """Return how many ms each clock is still ahead, by events that two nodes log at once. Unknown ones are left out."""
    ahead_ms = dict.fromkeys(sorted(measured), 0)
    if measured >= entries_by_node.keys():
        return ahead_ms
    shared = {node: _shared_events(entries) for node, entries in sorted(entries_by_node.items())}
    if not measured:
        ahead_ms[max(shared, key=lambda node: len(shared[node]))] = 0
    # Each node whose clock becomes known serves as a reference for the remaining ones.
    references = list(ahead_ms)
    while references:
        reference = references.pop(0)
        for node in sorted(shared.keys() - ahead_ms.keys()):
            differences_ms = list(_differences_ms(shared[node], shared[reference]))
            if differences_ms:
                ahead_ms[node] = ahead_ms[reference] + _unless_negligible(median_low(differences_ms))
                references.append(node)
    if measured:
        return ahead_ms
    # Without any measurement, most clocks are taken to be right.
    usual_ms = median_low(ahead_ms.values())
    return {node: node_ms - usual_ms for node, node_ms in ahead_ms.items()}


def _unless_negligible(difference_ms: int) -> int:
    if abs(difference_ms) <= _NEGLIGIBLE_MS:
        return 0
    return difference_ms


def _shared_events(entries: Sequence[LogEntry]) -> _SharedEvents:
    shared: _SharedEvents = defaultdict(list)
    arrivals = [entry for entry in entries if entry.sign in _ARRIVALS]
    for entry in entries:
        if entry.event.number == _ROLE_MOVED:
            shared[entry.event.fields].append(entry)
        elif entry.sign in REPORTS_OF_LOSS:
            shared[entry.sign, entry.named_node].append(entry)
            # Two nodes also name each other if one fails after the other, but then the first has returned in between.
            has_returned = first_between(arrivals, entry.time_ms - 2 * _MAX_APART_MS, entry.time_ms)
            if entry.sign is EventMeaning.REMOVED and not has_returned:
                shared[(frozenset((entry.node, entry.named_node)),)].append(entry)
    return shared


def _differences_ms(own: _SharedEvents, reference: _SharedEvents) -> Iterator[int]:
    """Yield how much later one node has logged each shared event than the reference, where they pair up clearly."""
    for key in own.keys() & reference.keys():
        for entry in own[key]:
            counterparts = _around(reference[key], entry)
            repeats = _around(own[key], entry)
            if len(counterparts) == len(repeats):
                yield repeats[0].time_ms - counterparts[0].time_ms


def _around(entries: Sequence[LogEntry], entry: LogEntry) -> Sequence[LogEntry]:
    return entries_between(entries, entry.time_ms - _MAX_APART_MS, entry.time_ms + _MAX_APART_MS)
