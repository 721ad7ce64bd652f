"""Joins excerpts of Windows' logs, limits them and packs them. Time that no excerpt covers stays uncovered."""

import zlib
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, pairwise
from operator import attrgetter

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.windows_events import LogExcerpt, WindowsLog

MAX_EVENTS_OF_A_NUMBER = 100_000
_SAME_CLOCK_MS = 2_000
"""Two measurements of a clock that wasn't set can differ by so much."""
_MAX_UNPACKED_BYTES = 256 * 2**20


def joined_excerpts(excerpts: Iterable[LogExcerpt]) -> tuple[LogExcerpt, ...]:
    """Merge overlapping excerpts of the same log, keeping each event once. Those of one log are in order of time."""
    by_log: defaultdict[tuple[str, WindowsLog], list[LogExcerpt]] = defaultdict(list)
    for excerpt in excerpts:
        by_log[excerpt.key].append(excerpt)
    joined: list[LogExcerpt] = []
    for excerpts_of_log in by_log.values():
        excerpts_of_log.sort(key=lambda excerpt: excerpt.from_ms - (excerpt.clock_ahead_ms or 0))
        joined += map(_joined_run, _unbroken_runs(_without_repeats(excerpts_of_log)))
    return tuple(joined)


def without_floods(excerpt: LogExcerpt) -> LogExcerpt:
    """Return an excerpt with only the newest events of each number, so that it can't grow without end."""
    if len(excerpt.events) <= MAX_EVENTS_OF_A_NUMBER:
        return excerpt
    counts: Counter[int] = Counter()
    newest_events = []
    from_ms = excerpt.from_ms
    for event in reversed(excerpt.events):
        counts[event.number] += 1
        if counts[event.number] <= MAX_EVENTS_OF_A_NUMBER:
            newest_events.append(event)
        else:
            from_ms = max(from_ms, event.time_ms + 1)
    if len(newest_events) == len(excerpt.events):
        return excerpt
    return replace(excerpt, events=tuple(reversed(newest_events)), from_ms=min(from_ms, excerpt.until_ms), is_cut=True)


def excerpts_until(excerpts: Iterable[LogExcerpt], time_ms: int) -> list[LogExcerpt]:
    """Return the excerpts, cut off at a moment of the reader's clock."""
    earlier = []
    for excerpt in excerpts:
        until_ms = time_ms + (excerpt.clock_ahead_ms or 0)
        if excerpt.until_ms <= until_ms:
            earlier.append(excerpt)
        elif excerpt.from_ms <= until_ms:
            events = tuple(event for event in excerpt.events if event.time_ms <= until_ms)
            earlier.append(replace(excerpt, until_ms=until_ms, events=events, last_record_id=0))
    return earlier


def packed_excerpts(excerpts: Sequence[LogExcerpt]) -> bytes:
    """Return excerpts compressed, as a lab stores them."""
    if not excerpts:
        return b""
    return zlib.compress(msgspec.msgpack.encode(excerpts), level=1)


def unpacked_excerpts(packed: bytes) -> tuple[LogExcerpt, ...]:
    """Return what `packed_excerpts` was given. Damaged logs count as unread."""
    try:
        content = zlib.decompressobj().decompress(packed, _MAX_UNPACKED_BYTES)
        return msgspec.msgpack.decode(content, type=tuple[LogExcerpt, ...])
    except zlib.error, msgspec.DecodeError, UnicodeDecodeError:
        return ()


def _follow_each_other(excerpts_of_log: list[LogExcerpt]) -> bool:
    """Return whether each excerpt only has later events than the one before. That is usual, and rules out repeats."""
    batches = (excerpt.events for excerpt in excerpts_of_log if excerpt.events)
    return all(earlier[-1].time_ms < later[0].time_ms for earlier, later in pairwise(batches))


def _without_repeats(excerpts_of_log: list[LogExcerpt]) -> list[LogExcerpt]:
    if _follow_each_other(excerpts_of_log):
        return excerpts_of_log
    # Another inventory can have the same event without its record's ID, and with fewer fields.
    with_id = {
        (event.time_ms, event.number) for excerpt in excerpts_of_log for event in excerpt.events if event.record_id
    }
    # Only one reading of an event may have its message.
    with_message = {event.identity: event for excerpt in excerpts_of_log for event in excerpt.events if event.message}
    seen: set[tuple[object, ...]] = set()
    distinct = []
    for excerpt in excerpts_of_log:
        events = [event for event in excerpt.events if event.identity not in seen]
        seen.update(event.identity for event in events)
        if with_message:
            events = [with_message.get(event.identity, event) for event in events]
        events = [event for event in events if event.record_id or (event.time_ms, event.number) not in with_id]
        distinct.append(replace(excerpt, events=tuple(events)))
    return distinct


def _unbroken_runs(excerpts_of_log: list[LogExcerpt]) -> Iterator[list[LogExcerpt]]:
    """Group sorted excerpts into runs without a gap in time, and without a change of the node's clock."""
    run = excerpts_of_log[:1]
    until_ms = run[0].until_ms
    for excerpt in excerpts_of_log[1:]:
        if excerpt.from_ms <= until_ms and _has_same_clock(run[0], excerpt):
            run.append(excerpt)
            until_ms = max(until_ms, excerpt.until_ms)
        else:
            yield run
            run = [excerpt]
            until_ms = excerpt.until_ms
    yield run


def _has_same_clock(first: LogExcerpt, second: LogExcerpt) -> bool:
    if first.clock_ahead_ms is None or second.clock_ahead_ms is None:
        return first.clock_ahead_ms == second.clock_ahead_ms
    return abs(first.clock_ahead_ms - second.clock_ahead_ms) <= _SAME_CLOCK_MS


def _joined_run(run: list[LogExcerpt]) -> LogExcerpt:
    events = run[0].events + tuple(chain.from_iterable(excerpt.events for excerpt in run[1:]))
    if not _follow_each_other(run):
        events = tuple(sorted(events, key=attrgetter("time_ms")))
    last = max(reversed(run), key=attrgetter("until_ms"))
    return replace(run[0], until_ms=last.until_ms, events=events, last_record_id=last.last_record_id)
