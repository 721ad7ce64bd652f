"""Keeps a recording bounded: a week in detail, a year condensed, and never more than a limit of size.

The condensed part has the loads by the hour, everything that has happened, and a light and a full reading of each day.
Age is counted in recorded time, because a long pause can't be told from a clock that is wrong. A short visit, such as
that of a daily report, stands for the day after it.
"""

import sqlite3
from collections.abc import Sequence
from itertools import pairwise

from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.redundant_rows import drop_with_spares
from hvgui.exchange.recording.rows import PAGE_BYTES, SERIAL_BITS, RowKind, unsealed
from hvgui.exchange.recording.samples import DAY_MS, HOUR_MS

DETAIL_MS = 7 * DAY_MS
CONDENSED_MS = 366 * DAY_MS
LONG_GAP_MS = HOUR_MS
"""A gap that is longer than this doesn't count toward the age of the rows before it."""
MAX_BYTES = GIB
_USED_SHARE = 0.9
"""Old rows are dropped from this share of the limit on, so that the next rows fit."""


def condense(connection: sqlite3.Connection, now_ms: int, before_ms: int, long_gaps: Sequence[tuple[int, int]]) -> None:
    """Condense and drop the rows that have become too old since the last call, which was at `before_ms`."""
    _drop_detail(
        connection,
        _recorded_time_before(now_ms, DETAIL_MS, long_gaps),
        _recorded_time_before(before_ms, DETAIL_MS, long_gaps),
    )
    _drop_condensed(connection, _recorded_time_before(now_ms, CONDENSED_MS, long_gaps))


def _recorded_time_before(time_ms: int, recorded_ms: int, long_gaps: Sequence[tuple[int, int]]) -> int:
    """Return the moment that is `recorded_ms` before `time_ms`, not counting long gaps."""
    earlier_ms = time_ms - recorded_ms
    for from_ms, to_ms in reversed(_uncounted_spans(long_gaps)):
        if earlier_ms < to_ms <= time_ms:
            earlier_ms -= to_ms - from_ms
    return earlier_ms


def _uncounted_spans(long_gaps: Sequence[tuple[int, int]]) -> list[tuple[int, int]]:
    """Return the gaps without the day that follows each short visit."""
    spans = list(long_gaps[:1])
    for (_, came_ms), (left_ms, to_ms) in pairwise(long_gaps):
        is_short_visit = left_ms - came_ms <= LONG_GAP_MS
        spans.append((min(left_ms + DAY_MS, to_ms) if is_short_visit else left_ms, to_ms))
    return spans


def is_too_large(connection: sqlite3.Connection, max_bytes: int) -> bool:
    """Return whether room has to be made. Pages that were freed are used again, so they don't count."""
    pages = connection.execute("PRAGMA page_count").fetchone()[0]
    free_pages = connection.execute("PRAGMA freelist_count").fetchone()[0]
    return bool((pages - free_pages) * PAGE_BYTES > _USED_SHARE * max_bytes)


def make_room(connection: sqlite3.Connection, now_ms: int, max_bytes: int) -> None:
    """Drop old rows until the file is small enough.

    First goes the detail before the last day, then the condensed part, and then the last day itself.
    """
    first_ms = _first_key(connection, RowKind.READING, now_ms)
    for before_ms in range(first_ms + HOUR_MS, now_ms - DAY_MS, HOUR_MS):
        _drop_detail(connection, before_ms, before_ms - HOUR_MS)
        if not is_too_large(connection, max_bytes):
            return
    for before_ms in range(_first_key(connection, RowKind.HOUR, now_ms) + DAY_MS, now_ms - DAY_MS, DAY_MS):
        _drop_condensed(connection, before_ms)
        if not is_too_large(connection, max_bytes):
            return
    for before_ms in range(now_ms - DAY_MS, now_ms + 1, HOUR_MS):
        _drop_detail(connection, before_ms, before_ms - HOUR_MS)
        _drop_condensed(connection, before_ms)
        if not is_too_large(connection, max_bytes):
            return


def _drop_detail(connection: sqlite3.Connection, before_ms: int, condensed_ms: int) -> None:
    """Drop the single readings and short averages before a moment, and thin the full readings out to one a day."""
    _drop(connection, RowKind.READING, before_ms)
    _drop(connection, RowKind.FIVE_MINUTES, before_ms)
    query = "SELECT key FROM FULL_READING WHERE key BETWEEN ? AND ? ORDER BY key"
    keys = [key for (key,) in connection.execute(query, (condensed_ms - condensed_ms % DAY_MS - DAY_MS, before_ms))]
    # The last one stays, because it describes the beginning of the detail.
    for earlier, key in pairwise(keys[:-1]):
        if earlier // DAY_MS == key // DAY_MS and _base_at(connection, RowKind.FULL_READING, key) != key:
            connection.execute("DELETE FROM FULL_READING WHERE key = ?", (key,))


def _drop_condensed(connection: sqlite3.Connection, before_ms: int) -> None:
    for table in (RowKind.HOUR, RowKind.DAILY_READING, RowKind.FULL_READING, RowKind.VOLUME_SIZES, RowKind.WITH_PAST):
        _drop(connection, table, before_ms)
    _drop(connection, RowKind.STATE_CHANGES, before_ms)
    drop_with_spares(connection, RowKind.GAP, before_ms)
    for table in (RowKind.HAPPENING, RowKind.LOG_READING):
        drop_with_spares(connection, table, before_ms << SERIAL_BITS)


def _drop(connection: sqlite3.Connection, table: RowKind, before_ms: int) -> None:
    """Drop the rows that aren't needed to read a table from a moment on."""
    if (base_ms := _base_at(connection, table, before_ms)) is not None:
        drop_with_spares(connection, table, base_ms)


def _base_at(connection: sqlite3.Connection, table: RowKind, time_ms: int) -> int | None:
    """Return the key of the base that a table's row at a moment builds on, or None if there is no row.

    A damaged row gives None too, because the rows after it may still need its base.
    """
    query = f"SELECT value FROM {table.name} WHERE key <= ? ORDER BY key DESC LIMIT 1"
    for (value,) in connection.execute(query, (time_ms,)).fetchall():
        if (row := unsealed(value)) is not None:
            return row.base
    return None


def _first_key(connection: sqlite3.Connection, table: RowKind, default: int) -> int:
    return int(connection.execute(f"SELECT coalesce(min(key), ?) FROM {table.name}", (default,)).fetchone()[0])
