"""Reads the rows of a recording. At the first sign of damage, it switches to a salvaged copy of the intact rows."""

import contextlib
import sqlite3
from collections.abc import Iterator
from pathlib import Path

from hvgui.exchange.files.file_status import why_not_a_file
from hvgui.exchange.files.sqlite_files import has_recording_header, is_busy
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.rows import (
    NO_LIMIT,
    PAGE_BYTES,
    VERSION,
    Row,
    RowKind,
    check_layout,
    connect,
    not_a_recording,
    unsealed,
)
from hvgui.exchange.recording.salvage import begins_with_rows, copy_new_rows, salvaged

_BUSY_SECONDS = 10.0
_MAX_ROWS_AT_ONCE = 256
"""Rows are fetched in batches, because an open query would block the recorder."""


class RecordedRows:
    """The rows of one file. Every method raises RecordingError if the file can't be read at all."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.is_damaged = False
        """Whether something that was asked for so far had to be skipped."""
        self.is_salvaged = False
        """Whether the rows come from a copy of what is intact."""
        self.tables = frozenset(RowKind)
        """The tables that the file has. The others are read as empty."""
        self.version = VERSION
        self._connection: sqlite3.Connection | None = None
        self._damaged_file: sqlite3.Connection | None = None
        """Stays open beside the copy, because a recorder may still add to it."""
        self._copied_version: int | None = None
        self._has_layout = False
        """Whether the file's tables are ours, so that it's safe to query them."""
        try:
            self._open()
        except BaseException:
            self.close()
            raise

    def rows(
        self, table: RowKind, low: int = -NO_LIMIT, high: int = NO_LIMIT, *, backward: bool = False
    ) -> Iterator[Row]:
        """Yield the intact rows whose keys are from `low` to `high`."""
        order = "DESC" if backward else "ASC"
        count = 1
        query = f"SELECT key, value FROM {table.name} WHERE key BETWEEN ? AND ? ORDER BY key {order} LIMIT ?"
        low = max(low, -NO_LIMIT)
        high = min(high, NO_LIMIT)
        self._catch_up()
        while low <= high and table in self.tables:
            batch = self._fetch(query, (low, high, count))
            rows = [unsealed(value) for _key, value in batch]
            keys = [key for key, _value in batch]
            is_sound = keys == sorted(keys, reverse=backward) and all(
                row is not None and (row.table, row.key) == (table, key) and low <= key <= high
                for row, key in zip(rows, keys, strict=True)
            )
            if not is_sound and not self.is_salvaged:
                self._salvage()
                continue
            yield from filter(None, rows)
            if len(batch) < count:
                return
            if backward:
                high = keys[-1] - 1
            else:
                low = keys[-1] + 1
            # Batches start small, because many callers only want the first row.
            count = min(4 * count, _MAX_ROWS_AT_ONCE)

    def first(self, table: RowKind, low: int = -NO_LIMIT) -> Row | None:
        """Return the first row from a key on."""
        return next(self.rows(table, low), None)

    def last(self, table: RowKind, high: int = NO_LIMIT) -> Row | None:
        """Return the last row up to a key."""
        return next(self.rows(table, high=high, backward=True), None)

    def at(self, table: RowKind, key: int) -> Row | None:
        """Return the row with a key."""
        return next(self.rows(table, key, key), None)

    def check_pages(self) -> None:
        """Salvage the file if its structure is damaged anywhere. That reads all of it."""
        is_sound = [tuple(row) for row in self._fetch("PRAGMA quick_check(1)", ())] == [("ok",)]
        # SQLite fills a last page that was cut off with zeros, and finds nothing wrong.
        is_cut_off = self.path.stat().st_size % PAGE_BYTES != 0
        if (is_cut_off or not is_sound) and not self.is_salvaged:
            self._salvage()

    def close(self) -> None:
        """Close the file."""
        for connection in (self._connection, self._damaged_file):
            if connection is not None:
                connection.close()
        self._connection = self._damaged_file = None

    def _catch_up(self) -> None:
        """Copy into the salvaged rows what a recorder has added to the damaged file since the last look."""
        if self._damaged_file is None or self._connection is None:
            return
        with contextlib.suppress(sqlite3.Error, UnicodeError):
            (version,) = self._damaged_file.execute("PRAGMA data_version").fetchone()
            if version != self._copied_version:
                copy_new_rows(self._damaged_file, self._connection)
                self._copied_version = version

    def _open(self) -> None:
        path = self.path
        try:
            problem = why_not_a_file(path)
            if problem:
                raise RecordingError(f"{path} {problem}. Select a file that hvgui has recorded.")
            if not path.stat().st_size:
                raise RecordingError(f"{path.name} is empty. Nothing was recorded in it, or it wasn't copied fully.")
        except (OSError, ValueError) as error:
            raise self._unreadable(error) from None
        try:
            self._connection = connect(path, may_create=False, busy_seconds=_BUSY_SECONDS)
            self._connection.execute("PRAGMA query_only = ON")
            self.tables = check_layout(self._connection, path)
            (self.version,) = self._connection.execute("PRAGMA user_version").fetchone()
            self._has_layout = True
        except (sqlite3.Error, UnicodeError) as error:
            try:
                if not has_recording_header(path) and not begins_with_rows(path):
                    raise not_a_recording(path) from None
            except OSError as unreadable:
                raise self._unreadable(unreadable) from None
            self._salvage_after(error)
            if not any(map(self.first, RowKind)):
                raise RecordingError(f"{path.name} is so damaged that nothing can be read. Copy it again.") from None

    def _fetch(self, query: str, values: tuple[int, ...]) -> list[tuple[int, object]]:
        while self._connection is not None:
            try:
                return self._connection.execute(query, values).fetchall()
            except (sqlite3.Error, UnicodeError, MemoryError) as error:
                self._salvage_after(error)
        raise RecordingError(f"Can't read {self.path.name} because it has been closed. Open it again.")

    def _salvage_after(self, error: Exception) -> None:
        is_io_error = getattr(error, "sqlite_errorcode", 0) & 0xFF == sqlite3.SQLITE_IOERR
        is_temporary = isinstance(error, sqlite3.Error) and (is_busy(error) or is_io_error)
        if self.is_salvaged or is_temporary:
            raise self._unreadable(error) from None
        self._salvage()

    def _salvage(self) -> None:
        try:
            connection = salvaged(self.path)
        except (OSError, sqlite3.Error) as error:
            raise self._unreadable(error) from None
        if self._has_layout:
            self._damaged_file = self._connection
        else:
            self.close()
        self._connection = connection
        self.is_salvaged = True
        self.is_damaged = True

    def _unreadable(self, error: Exception) -> RecordingError:
        reason = error.strerror if isinstance(error, OSError) and error.strerror else str(error)
        return RecordingError(f"Can't read {self.path}: {reason.lower()}.")
