"""The file of a recording: an SQLite database in which every table has a key and a compressed value with a checksum.

It uses SQLite's rollback journal and no write-ahead log. Between two commits, the file alone therefore has everything:
it can be copied while it's recorded, and it works on network drives and read-only media.
"""

import enum
import sqlite3
import struct
import zlib
from contextlib import closing, suppress
from pathlib import Path
from typing import NamedTuple

import msgspec
import numpy as np

from hvgui.cluster.values.units import MIB
from hvgui.exchange.files.file_status import real_path
from hvgui.exchange.files.sqlite_files import RECORDING_MARK, harden, sqlite_uri
from hvgui.exchange.recording.errors import RecordingError

APPLICATION_ID = int.from_bytes(RECORDING_MARK)
VERSION = 10
"""Raised when the tables change, or the records of steps, which a reader must neither skip nor misread."""
PAGE_BYTES = 8_192
MIN_LOCAL_BYTES = (PAGE_BYTES - 12) * 32 // 255 - 23
"""SQLite keeps at least so much of a long row on its table's page."""
NO_LIMIT = 2**62
SERIAL_BITS = 16
"""Many events can have the same time, so their key is the time followed by a serial number."""

_MAX_PAYLOAD_BYTES = 512 * MIB
_CHECKSUM = struct.Struct("<I")
_HEAD = struct.Struct("<Bqq")
"""The table, the key and the base. With them, a row can be recognized without the pages that lead to it."""


class RowKind(enum.IntEnum):
    """What a row holds. Keys are moments in milliseconds."""

    ORIGIN = 1
    READING = 2
    DAILY_READING = 3
    """The first reading of each day, which stays when the others are dropped."""
    FULL_READING = 4
    HAPPENING = 5
    GAP = 6
    """A time without readings. The key is its end, and the base is its start."""
    FIVE_MINUTES = 7
    HOUR = 8
    VOLUME_SIZES = 9
    """The sizes of the volumes, whenever a full reading shows that they have changed."""
    STEP = 10
    """The records of real steps. They are never dropped, and an anonymized copy has none."""
    WITH_PAST = 11
    """Marks a full reading that has read Windows' history and event logs. Most of them skip that."""
    CLOCK = 12
    """A change of the computer's clock or of the cluster's offset. They are never dropped."""
    SPARE = 13
    """The copy of another row. See redundant_rows.py."""
    LOG_READING = 14
    """Excerpts of Windows' logs, by when they were read. They stay as long as events do."""
    STATE_CHANGES = 15
    """See state_changes.py. They stay as long as events do."""
    NIGHT = 16
    """The records of patch nights. They are never dropped, and an anonymized copy has none."""


NUMBERED = (RowKind.HAPPENING, RowKind.STEP, RowKind.LOG_READING, RowKind.NIGHT)
"""The tables whose keys end with a serial number."""
_TABLES_OF_VERSION_1 = frozenset(table for table in RowKind if table <= RowKind.WITH_PAST)


class Row(NamedTuple):
    """A row of any table."""

    table: RowKind
    key: int
    base: int
    """The key of the earlier row that this one can't be read without, or else its own. Of a gap: its start."""
    packed: bytes

    @classmethod
    def of(cls, table: RowKind, key: int, payload: bytes, base: int | None = None) -> Row:
        """Return a row with the payload compressed."""
        # Short blocks give each column of loads its own code table, and a small state is quicker to set up.
        memory_level = 4 if len(payload) < MIB else 8
        compressor = zlib.compressobj(6, wbits=-zlib.MAX_WBITS, memLevel=memory_level)
        packed = compressor.compress(payload) + compressor.flush()
        return cls(table, key, key if base is None else base, packed)

    @property
    def payload(self) -> bytes:
        """Return what the row holds. Raises zlib.error."""
        return zlib.decompressobj(-zlib.MAX_WBITS).decompress(self.packed, _MAX_PAYLOAD_BYTES)

    def sealed(self) -> bytes:
        """Return the value that is stored: the checksum, the head and the compressed payload."""
        content = _HEAD.pack(self.table, self.key, self.base) + self.packed
        return _CHECKSUM.pack(zlib.crc32(content)) + content


def encoded(value: object) -> bytes:
    """Return a payload. Numbers may be numpy's. Raises TypeError, ValueError and OverflowError."""
    return msgspec.msgpack.encode(value, enc_hook=_plain_number)


def _plain_number(value: object) -> object:
    if not isinstance(value, np.generic):
        raise TypeError(f"a {type(value).__name__} can't be recorded")
    return value.item()


def unsealed(value: object) -> Row | None:
    """Return the row of a stored value, or None if it's damaged."""
    start = _CHECKSUM.size + _HEAD.size
    if not isinstance(value, bytes) or len(value) < start:
        return None
    table, key, base = _HEAD.unpack_from(value, _CHECKSUM.size)
    if _CHECKSUM.unpack_from(value)[0] != zlib.crc32(value[_CHECKSUM.size :]) or not 1 <= table <= len(RowKind):
        return None
    return Row(RowKind(table), key, base, value[start:])


def connect(path: Path, *, may_create: bool, busy_seconds: float) -> sqlite3.Connection:
    """Return a connection. Even a reader's may write if it can, to undo the half commit of a killed recorder.

    Raises sqlite3.Error, and RecordingError for another kind of file or a newer version.
    """
    # A look that changes nothing comes first, because SQLite would tidy up the log of somebody else's database.
    read_only_uri = sqlite_uri(real_path(path), mode="ro", immutable="1")
    with suppress(sqlite3.Error, UnicodeError), closing(sqlite3.connect(read_only_uri, uri=True)) as probe:
        harden(probe)
        if probe.execute("PRAGMA page_count").fetchone()[0]:
            check_layout(probe, path)
    address = sqlite_uri(real_path(path), mode="rwc" if may_create else "rw")
    connection = sqlite3.connect(address, uri=True, timeout=busy_seconds, isolation_level=None, check_same_thread=False)
    try:
        harden(connection)
        if may_create:
            connection.execute(f"PRAGMA page_size = {PAGE_BYTES}")
    except BaseException:
        connection.close()
        raise
    return connection


def create_tables(connection: sqlite3.Connection) -> None:
    """Create the tables in an empty database."""
    connection.execute(f"PRAGMA application_id = {APPLICATION_ID}")
    connection.execute(f"PRAGMA user_version = {VERSION}")
    for table in RowKind:
        connection.execute(_definition(table))


def _definition(table: RowKind) -> str:
    return f"CREATE TABLE {table.name} (key INTEGER PRIMARY KEY, value BLOB)"


def insert(connection: sqlite3.Connection, row: Row) -> None:
    """Store a row."""
    connection.execute(f"INSERT OR REPLACE INTO {row.table.name} VALUES (?, ?)", (row.key, row.sealed()))


def check_layout(connection: sqlite3.Connection, path: Path) -> frozenset[RowKind]:
    """Return the tables of a file. One of an earlier version lacks some.

    Raises RecordingError for another kind of file or a newer version, and sqlite3.DatabaseError for a damaged one.
    """
    application = connection.execute("PRAGMA application_id").fetchone()[0]
    version = connection.execute("PRAGMA user_version").fetchone()[0]
    definitions = {sql for (sql,) in connection.execute("SELECT sql FROM sqlite_schema")}
    tables = frozenset(table for table in RowKind if _definition(table) in definitions)
    is_ours = len(tables) == len(definitions) and tables >= _TABLES_OF_VERSION_1
    if application != APPLICATION_ID and not is_ours:
        raise not_a_recording(path)
    if application == APPLICATION_ID and version > VERSION:
        raise RecordingError(f"{path.name} was recorded by a newer version of hvgui. Update hvgui to open it.")
    if not is_ours:
        raise sqlite3.DatabaseError("its tables aren't those of a recording")
    return tables


def not_a_recording(path: Path) -> RecordingError:
    """Return the error for a file of another kind."""
    return RecordingError(f"{path.name} isn't a recording of hvgui. Select a file that hvgui has recorded.")
