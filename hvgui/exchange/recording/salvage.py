"""Finds the intact rows of a damaged recording.

SQLite gives up on everything below a damaged page, and on the whole of a file that was cut off. This looks at each
page by itself, as "Database File Format" on sqlite.org describes it. A row's checksum tells whether it was read right.
"""

import contextlib
import os
import sqlite3
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

from hvgui.exchange.recording.redundant_rows import restore_from_spares
from hvgui.exchange.recording.rows import (
    MIN_LOCAL_BYTES,
    NUMBERED,
    PAGE_BYTES,
    SERIAL_BITS,
    Row,
    RowKind,
    create_tables,
    insert,
    unsealed,
)

_TABLE_LEAF = 13
_LEAF_HEADER_BYTES = 8
_LINK_BYTES = 4
_FIRST_PAGES = 256
_MAX_LOCAL_BYTES = PAGE_BYTES - 35
_LATE_MS = 6 * 3_600_000
"""Averages and full readings can be written this long after the time in their key."""


def salvaged(path: Path) -> sqlite3.Connection:
    """Return a temporary database with the rows that can be read. Raises OSError and sqlite3.Error."""
    connection = sqlite3.connect("", isolation_level=None, check_same_thread=False)
    try:
        connection.execute("BEGIN")
        create_tables(connection)
        with path.open("rb") as file:
            for number in range(2, path.stat().st_size // PAGE_BYTES + 2):
                for row in _rows_in(_page(file, number), file):
                    insert(connection, row)
        restore_from_spares(connection)
        connection.execute("COMMIT")
    except BaseException:
        connection.close()
        raise
    return connection


def copy_new_rows(file: sqlite3.Connection, copy: sqlite3.Connection) -> None:
    """Add to a salvaged copy what has been recorded since. Raises sqlite3.Error."""
    (last_ms,) = copy.execute("SELECT coalesce(max(key), 0) FROM READING").fetchone()
    for table in RowKind:
        low = last_ms - _LATE_MS
        if table is RowKind.READING:
            low = last_ms
        elif table in NUMBERED:
            low <<= SERIAL_BITS
        # From the end, because SQLite stops at the damage.
        query = f"SELECT value FROM {table.name} WHERE key > ? ORDER BY key DESC"
        with contextlib.suppress(sqlite3.Error, UnicodeError, MemoryError):
            for (value,) in file.execute(query, (low,)):
                if (row := unsealed(value)) is not None:
                    insert(copy, row)


def begins_with_rows(path: Path) -> bool:
    """Return whether a file without the header of a recording is one nonetheless. Raises OSError."""
    with path.open("rb") as file:
        return any(row for number in range(2, _FIRST_PAGES) for row in _rows_in(_page(file, number), file))


def _page(file: BinaryIO, number: int) -> bytes:
    """Read a page, counted from 1."""
    # A damaged link can lead far beyond the end, where the system refuses to seek.
    file.seek(min((number - 1) * PAGE_BYTES, os.fstat(file.fileno()).st_size))
    return file.read(PAGE_BYTES)


def _rows_in(page: bytes, file: BinaryIO) -> Iterator[Row]:
    if len(page) < _LEAF_HEADER_BYTES or page[0] != _TABLE_LEAF:
        return
    count = min(int.from_bytes(page[3:5]), (len(page) - _LEAF_HEADER_BYTES) // 2)
    for start in struct.unpack_from(f">{count}H", page, _LEAF_HEADER_BYTES):
        with contextlib.suppress(IndexError):
            record = _record(page, start, file)
            # The first byte is the length of the record's header, and the key isn't stored in the record.
            if (row := unsealed(record[record[0] :])) is not None:
                yield row


def _record(page: bytes, start: int, file: BinaryIO) -> bytes:
    """Return the content of a cell, with the part that is on overflow pages."""
    size, start = _varint(page, start)
    _key, start = _varint(page, start)
    if size <= _MAX_LOCAL_BYTES:
        return page[start : start + size]
    local = MIN_LOCAL_BYTES + (size - MIN_LOCAL_BYTES) % (PAGE_BYTES - _LINK_BYTES)
    end = start + (local if local <= _MAX_LOCAL_BYTES else MIN_LOCAL_BYTES)
    record = bytearray(page[start:end])
    link = int.from_bytes(page[end : end + _LINK_BYTES])
    seen = {0}
    while len(record) < size and link not in seen:
        seen.add(link)
        overflow = _page(file, link)
        record += overflow[_LINK_BYTES:]
        link = int.from_bytes(overflow[:_LINK_BYTES])
    return bytes(record[:size])


def _varint(page: bytes, start: int) -> tuple[int, int]:
    """Return SQLite's variable-length integer at an offset, and the offset after it."""
    number = 0
    for position in range(start, start + 8):
        number = number << 7 | page[position] & 0x7F
        if page[position] < 0x80:
            return number, position + 1
    return number << 8 | page[start + 8], start + 9
