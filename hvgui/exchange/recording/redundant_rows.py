"""Keeps a second copy, a spare, of each row whose loss would make other rows unreadable.

Those are the bases of other rows, and the first rows of each table: SQLite moves a table's first page to the end of the
file when it's full, so a file that is cut off would lack its beginning. Spares are only appended, and never move.
"""

import sqlite3

from hvgui.exchange.recording.rows import MIN_LOCAL_BYTES, PAGE_BYTES, Row, RowKind, insert, unsealed

_KINDS = 64
"""The key of a spare is a serial number times this, plus the table of its original."""
_WITH_BASES = (RowKind.READING, RowKind.FULL_READING, RowKind.FIVE_MINUTES, RowKind.HOUR, RowKind.STATE_CHANGES)
_ALWAYS = (RowKind.CLOCK, RowKind.GAP, RowKind.VOLUME_SIZES)
_NEVER = (RowKind.ORIGIN, RowKind.READING, RowKind.DAILY_READING)
"""Tables that only get spares for their bases.

Those repeat the origin and the first reading, and fill a page at once.
"""


def insert_with_spare(connection: sqlite3.Connection, row: Row) -> None:
    """Store a row, and its copy if it needs one."""
    if _needs_spare(connection, row):
        (last_key,) = connection.execute("SELECT coalesce(max(key), 0) FROM SPARE").fetchone()
        key = (last_key // _KINDS + 1) * _KINDS + row.table
        insert(connection, Row(RowKind.SPARE, key, key, row.sealed()))
    insert(connection, row)


def restore_from_spares(connection: sqlite3.Connection) -> None:
    """Put back the rows that are missing, and have a copy."""
    for (value,) in connection.execute("SELECT value FROM SPARE ORDER BY key DESC"):
        if (row := _original(value)) is not None:
            connection.execute(f"INSERT OR IGNORE INTO {row.table.name} VALUES (?, ?)", (row.key, row.sealed()))


def drop_with_spares(connection: sqlite3.Connection, table: RowKind, before_key: int) -> None:
    """Delete the rows before a key, and their copies."""
    if not connection.execute(f"DELETE FROM {table.name} WHERE key < ?", (before_key,)).rowcount:
        return
    oldest = f"SELECT key, value FROM SPARE WHERE key % {_KINDS} = {table.value} ORDER BY key LIMIT 1"
    while spares := connection.execute(oldest).fetchall():
        key, value = spares[0]
        row = _original(value)
        if row is not None and row.key >= before_key:
            return
        if not connection.execute("DELETE FROM SPARE WHERE key = ?", (key,)).rowcount:
            return  # Its page is damaged.


def _needs_spare(connection: sqlite3.Connection, row: Row) -> bool:
    is_base = row.table in _WITH_BASES and row.base == row.key
    if is_base or row.table in _ALWAYS:
        return True
    return row.table not in _NEVER and _may_have_one_page(connection, row.table)


def _may_have_one_page(connection: sqlite3.Connection, table: RowKind) -> bool:
    used_bytes = 0
    for (size_bytes,) in connection.execute(f"SELECT coalesce(length(value), 0) FROM {table.name}"):
        used_bytes += min(size_bytes, MIN_LOCAL_BYTES)
        if used_bytes > PAGE_BYTES:
            return False
    return True


def _original(value: object) -> Row | None:
    spare = unsealed(value)
    if spare is None:
        return None
    return unsealed(spare.packed)
