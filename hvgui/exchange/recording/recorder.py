"""Writes a recording. What `add` was given is on the disk when it returns, unless `why_not_recording` says why not."""

import contextlib
import logging
import sqlite3
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Self

from hvgui.cluster.results.watched_night import NightRecord
from hvgui.cluster.values.units import MIB
from hvgui.exchange.files.file_lock import FileLock
from hvgui.exchange.files.file_status import real_path
from hvgui.exchange.files.permissions import create_private
from hvgui.exchange.files.sqlite_files import is_busy
from hvgui.exchange.recording.clock_history import ClockSetting
from hvgui.exchange.recording.condensing import LONG_GAP_MS, MAX_BYTES, condense, is_too_large, make_room
from hvgui.exchange.recording.differences import ReadingWriter
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.events import RecordedEvent
from hvgui.exchange.recording.file_choice import described, other_cluster_in
from hvgui.exchange.recording.identity import ClusterIdentity
from hvgui.exchange.recording.inventories import InventoryWriter
from hvgui.exchange.recording.live_readings import FullReading, LightReading, LogReading
from hvgui.exchange.recording.locks import writer_lock
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.redundant_rows import insert_with_spare
from hvgui.exchange.recording.rewriting import rewrite
from hvgui.exchange.recording.row_reader import RecordedRows
from hvgui.exchange.recording.rows import (
    NO_LIMIT,
    NUMBERED,
    PAGE_BYTES,
    SERIAL_BITS,
    VERSION,
    Row,
    RowKind,
    connect,
    create_tables,
    encoded,
    insert,
)
from hvgui.exchange.recording.samples import DAY_MS, HOUR_MS, STEP_MS, Average, AverageWriter
from hvgui.exchange.recording.source import ReadingOrigin
from hvgui.exchange.recording.state_changes import StateComparer
from hvgui.exchange.recording.step_records import StepRecord

MAX_WAITING_BYTES = 32 * MIB
"""The limit for rows that wait in memory while they can't be written. It holds more than a day of 500 VMs."""
_BUSY_SECONDS = 1.0
_DURABILITY = ("synchronous = FULL", "fullfsync = ON")
"""Each commit waits for the disk. On macOS, a plain fsync leaves the last writes in the drive's cache."""
_CLOCK_BEHIND = "it ends at a later time than the clock shows. Check the clock, or use another file"
_log = logging.getLogger(__name__)

Recorded = FullReading | LightReading | LogReading | RecordedEvent | StepRecord | NightRecord | ClockSetting


class RecordingWriter:
    """Appends to a recording, which it locks against other writers. One thread at a time may use it."""

    def __init__(
        self, path: Path, origin: ReadingOrigin, connection: sqlite3.Connection, lock: FileLock, max_bytes: int
    ) -> None:
        self.path = path
        self.why_not_recording = ""
        """Why nothing is being written at present, or empty. The recorder keeps trying."""
        self.notice = ""
        """A message for the user if the file had to be converted or repaired."""
        self._connection = connection
        self._lock = lock
        self._max_bytes = max_bytes
        self._readings = ReadingWriter(origin)
        self._inventories = InventoryWriter()
        self._average_writers = {table: AverageWriter(table) for table in STEP_MS}
        self._averages: dict[RowKind, Average] = {}
        self._waiting = [Row.of(RowKind.ORIGIN, 0, encoded(origin))]
        self._waiting_bytes = 0
        self._last_ms: int | None = None
        self._last_full_ms = -NO_LIMIT
        self._states = StateComparer()
        self._states_base_ms = 0
        self._condensed_at_ms = 0
        self._long_gaps: list[tuple[int, int]] = []
        self._why_refused = ""
        """Why the last light reading was left out."""
        self._is_closed = False

    @classmethod
    def open(
        cls, path: Path, origin: ReadingOrigin, max_bytes: int = MAX_BYTES, identity: ClusterIdentity | None = None
    ) -> Self:
        """Create a recording, or continue one of the same cluster. Raises RecordingError."""
        with contextlib.ExitStack() as on_failure:
            lock = writer_lock(path)
            on_failure.callback(lock.release)
            try:
                create_private(real_path(path))
                lock.share_like(path)
                notice = _prepare(path, origin, identity)
                connection = connect(path, may_create=True, busy_seconds=_BUSY_SECONDS)
                on_failure.callback(connection.close)
                recorder = cls(path, origin, connection, lock, max_bytes)
                recorder.notice = notice
                recorder._begin()
            except (sqlite3.Error, UnicodeError, OSError) as error:
                raise RecordingError(f"Can't record to {path} because {_failure_reason(error)}.") from None
            on_failure.pop_all()
        return recorder

    def add(self, recorded: Recorded) -> None:
        """Record a reading or an event. Readings have to come in the order of time. It never raises."""
        self.add_all((recorded,))

    def add_all(self, recorded: Iterable[Recorded]) -> None:
        """Record several in one commit."""
        if self._is_closed:
            return
        for item in recorded:
            if self._waiting_bytes > MAX_WAITING_BYTES:
                self._write()
            if self._waiting_bytes > MAX_WAITING_BYTES:
                return
            try:
                for row in self._rows_of(item):
                    self._waiting.append(row)
                    self._waiting_bytes += len(row.packed)
            except ValueError, TypeError, IndexError, OverflowError:
                _log.exception("can't record a malformed %s", type(item).__name__)
                self._why_refused = "a poll is malformed. Report this as a fault of hvgui"
        self._write()

    def close(self) -> None:
        """Write what is still waiting, if that is possible by now, and let go of the file."""
        if not self._is_closed:
            self._write()
            self._is_closed = True
            self._connection.close()
            self._lock.release()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_error: object) -> None:
        self.close()

    def _begin(self) -> None:
        connection = self._connection
        is_new = not connection.execute("PRAGMA page_count").fetchone()[0]
        if not is_new:
            self._resume_existing()
        for setting in (*_DURABILITY, "secure_delete = OFF"):
            connection.execute(f"PRAGMA {setting}")
        connection.execute(f"PRAGMA max_page_count = {self._max_bytes // PAGE_BYTES}")
        with self._transaction():
            if is_new:
                create_tables(connection)
            insert(connection, self._waiting.pop())

    def _resume_existing(self) -> None:
        with contextlib.closing(RecordedRows(self.path)) as rows:
            recording = Recording(rows)
            gaps = recording.gaps(-NO_LIMIT, NO_LIMIT)
            self._long_gaps = [(from_ms, to_ms) for from_ms, to_ms in gaps if to_ms - from_ms > LONG_GAP_MS]
            if (full := rows.last(RowKind.FULL_READING)) is not None:
                self._last_full_ms = full.key
                self._inventories = InventoryWriter(rows.at(full.table, full.base))
            if (last := rows.last(RowKind.READING) or rows.last(RowKind.DAILY_READING)) is not None:
                self._last_ms = last.key
                self._states = StateComparer(last.key)
                # The last averages were still being added up.
                minutes = self._average_at(RowKind.FIVE_MINUTES, last.key)
                hour = self._average_at(RowKind.HOUR, last.key)
                for sample in recording.samples(RowKind.READING, minutes.time_ms, last.key):
                    minutes.add(sample)
                for sample in recording.averages(RowKind.FIVE_MINUTES, hour.time_ms, last.key):
                    hour.add(sample)

    def _rows_of(self, recorded: Recorded) -> Iterator[Row]:
        if isinstance(recorded, LightReading):
            yield from self._rows_of_reading(recorded)
        elif isinstance(recorded, ClockSetting):
            yield Row.of(RowKind.CLOCK, recorded.time_ms, encoded(recorded))
        elif isinstance(recorded, LogReading):
            yield Row.of(RowKind.LOG_READING, recorded.time_ms << SERIAL_BITS, encoded(recorded))
        elif isinstance(recorded, StepRecord):
            yield Row.of(RowKind.STEP, recorded.time_ms << SERIAL_BITS, encoded(recorded))
        elif isinstance(recorded, NightRecord):
            # The order of these records counts, and the end of a forgotten night is earlier than its record.
            yield Row.of(RowKind.NIGHT, (self._last_ms or 0) << SERIAL_BITS, encoded(recorded))
        elif not isinstance(recorded, FullReading):
            yield Row.of(RowKind.HAPPENING, recorded.time_ms << SERIAL_BITS, encoded(recorded))
        elif recorded.time_ms > self._last_full_ms:
            self._last_full_ms = recorded.time_ms
            yield from self._inventories.rows(recorded)

    def _rows_of_reading(self, reading: LightReading) -> Iterator[Row]:
        time_ms = reading.time_ms
        last_ms = self._last_ms
        self._why_refused = ""
        if last_ms is not None and time_ms <= last_ms:
            if time_ms < last_ms:
                self._why_refused = _CLOCK_BEHIND
            return
        row, sample = self._readings.row(reading)
        self._last_ms = time_ms
        yield row
        if last_ms is None or last_ms // DAY_MS != time_ms // DAY_MS:
            yield row._replace(table=RowKind.DAILY_READING)
        if last_ms is not None and time_ms - last_ms > LONG_GAP_MS:
            self._long_gaps.append((last_ms, time_ms))
        yield from self._rows_of_states(reading)
        yield from self._finished_averages(time_ms)
        self._average_at(RowKind.FIVE_MINUTES, time_ms).add(sample)

    def _rows_of_states(self, reading: LightReading) -> Iterator[Row]:
        changes = self._states.changes(reading)
        if changes is None:
            return
        if changes.follows_gap:
            yield Row(RowKind.GAP, changes.time_ms, changes.before_ms, b"")
        if changes.previous_ms is None:
            self._states_base_ms = changes.time_ms
        yield Row.of(RowKind.STATE_CHANGES, changes.time_ms, encoded(changes), self._states_base_ms)

    def _finished_averages(self, time_ms: int) -> Iterator[Row]:
        """Yield the averages that end before a moment. An hour is the average of its five minutes."""
        for table, step_ms in STEP_MS.items():
            average = self._averages.get(table)
            if average is not None and time_ms >= average.time_ms + step_ms:
                sample = self._averages.pop(table).sample()
                yield self._average_writers[table].row(sample)
                if table is RowKind.FIVE_MINUTES:
                    self._average_at(RowKind.HOUR, sample.time_ms).add(sample)

    def _average_at(self, table: RowKind, time_ms: int) -> Average:
        if table not in self._averages:
            self._averages[table] = Average(time_ms - time_ms % STEP_MS[table], STEP_MS[table])
        return self._averages[table]

    def _write(self) -> None:
        """Commit the waiting rows, or keep them for the next attempt. Once an hour, condense the old ones."""
        try:
            with self._transaction():
                for row in self._waiting:
                    if is_too_large(self._connection, self._max_bytes):
                        make_room(self._connection, self._last_ms or self._last_full_ms, self._max_bytes)
                    insert_with_spare(self._connection, self._numbered(row))
        except (sqlite3.Error, UnicodeError) as error:
            reason = _failure_reason(error)
        else:
            self._waiting = []
            self._waiting_bytes = 0
            reason = self._why_refused
        self.why_not_recording = f"Can't record to {self.path.name} because {reason}." if reason else ""
        now_ms = self._last_ms
        if now_ms is not None and now_ms // HOUR_MS != self._condensed_at_ms // HOUR_MS:
            # If this fails, the next reading tries again.
            with contextlib.suppress(sqlite3.Error, UnicodeError):
                with self._transaction():
                    condense(self._connection, now_ms, self._condensed_at_ms, self._long_gaps)
                self._condensed_at_ms = now_ms

    def _numbered(self, row: Row) -> Row:
        """Return the row with the next free serial number of its moment, if its table has those."""
        if row.table not in NUMBERED:
            return row
        query = f"SELECT coalesce(max(key) + 1, ?1) FROM {row.table.name} WHERE key >= ?1 AND key < ?2"
        (key,) = self._connection.execute(query, (row.key, row.key + (1 << SERIAL_BITS))).fetchone()
        return row._replace(key=key, base=key)

    @contextlib.contextmanager
    def _transaction(self) -> Iterator[None]:
        self._connection.execute("BEGIN IMMEDIATE")
        try:
            yield
            self._connection.execute("COMMIT")
        finally:
            if self._connection.in_transaction:
                self._connection.execute("ROLLBACK")


def _prepare(path: Path, origin: ReadingOrigin, identity: ClusterIdentity | None) -> str:
    """Convert or repair an existing file so that it can be continued. Return a message on what was done."""
    if _is_empty(path):
        return ""
    with contextlib.closing(RecordedRows(path)) as rows:
        if other := other_cluster_in(Recording(rows), origin, identity):
            raise RecordingError(
                f"Can't record {described(origin)} to {path.name} because that is a recording of {other}. "
                "Use another file."
            )
        rows.check_pages()
        if not rows.is_salvaged and rows.tables == frozenset(RowKind) and rows.version == VERSION:
            return ""
        with contextlib.suppress(PermissionError):
            return rewrite(rows)
    raise RecordingError(
        f"Can't record to {path} because it has to be converted or repaired, and can't be replaced. "
        "Close it in other programs, and check its permissions."
    )


def _is_empty(path: Path) -> bool:
    """Return whether the database has no pages.

    The file's size doesn't tell, because SQLite may yet undo the first commit of a recorder that was killed.
    """
    try:
        with contextlib.closing(connect(path, may_create=True, busy_seconds=_BUSY_SECONDS)) as connection:
            return not connection.execute("PRAGMA page_count").fetchone()[0]
    except (sqlite3.Error, UnicodeError) as error:
        if _is_damage(error):
            return False
        raise


def _is_damage(error: Exception) -> bool:
    return not isinstance(error, sqlite3.OperationalError | OSError)


def _failure_reason(error: Exception) -> str:
    """Return a clause to follow "because", and what to do."""
    code = getattr(error, "sqlite_errorcode", 0) & 0xFF
    if _is_damage(error):
        return "it's damaged. Connect again to continue it with all that can be read"
    if code == sqlite3.SQLITE_FULL:
        return "the disk is full. Free some space on it"
    if isinstance(error, sqlite3.Error) and is_busy(error):
        return "another program is using it. Close it there"
    if getattr(error, "sqlite_errorcode", 0) == sqlite3.SQLITE_READONLY_DBMOVED:
        return "it has been moved or deleted. Move it back, or connect again"
    if code in (sqlite3.SQLITE_READONLY, sqlite3.SQLITE_CANTOPEN, sqlite3.SQLITE_PERM):
        return "it can't be written. Check its permissions, and that its drive is connected and has free space"
    return f"writing has failed ({error}). Check that its drive is connected and has free space"
