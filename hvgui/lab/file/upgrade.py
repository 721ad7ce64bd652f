"""Upgrades lab files of older versions of hvgui. The old file is kept as a backup.

Before a lab is replaced, a backup is written next to it: `<lab>.before-v2` for a file of version 1.

Upgrading a whole file rejects invalid data. For a damaged file of version 1, each row is converted independently.
"""

import contextlib
import sqlite3
import zlib
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.names import unique_name
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.exchange.files.atomic_write import atomic_write, sync_file, sync_folder
from hvgui.exchange.files.permissions import privacy_of
from hvgui.exchange.files.replacing import any_file
from hvgui.exchange.files.sqlite_files import harden
from hvgui.lab.file import metric_chunks
from hvgui.lab.file.connection import connect_read_only, is_write_failure
from hvgui.lab.file.event_rows import INSERT_EVENT, SELECT_EVENTS, row_from_version_5
from hvgui.lab.file.old_events import DetailFinder
from hvgui.lab.file.schema import (
    LAYOUTS,
    VERSION,
    check_header,
    check_schema,
    checksum,
    create_tables,
    decompress_state,
    has_valid_checksum,
    table_names,
    version_of,
)
from hvgui.lab.messages.errors import LabError, UnwritableLabError
from hvgui.requests.catalogue import AnyRequest

FIRST_STEP_SECONDS = 30
"""The interval between rows of the graph history in version 1."""
Row = tuple[Any, ...]
_RESIZE = "resize-vm"


def upgrade_in_memory(connection: sqlite3.Connection, version: int) -> sqlite3.Connection:
    """Return an updated copy of an older lab in memory. Raises sqlite3.Error, and ValueError for invalid data."""
    target = sqlite3.connect(":memory:", isolation_level=None, check_same_thread=False)
    try:
        _migrate(connection, version, target)
    except BaseException:
        target.close()
        raise
    return target


def upgrade_file(path: Path) -> Path | None:
    """Update a lab file and return the path of its backup. None: it's up to date.

    The file must have been checked and must not be open elsewhere. It is replaced atomically, once its backup and its
    replacement are on disk. Raises LabError (UnwritableLabError if the disk is the cause), in which case the file is
    unchanged.
    """
    version = check_header(path)
    if version >= VERSION:
        return None
    backup = _free_backup_path(path, version)
    try:
        with atomic_write(path, privacy_of(path), any_file) as draft:
            with connect_read_only(path) as old:
                check_schema(old, path, version_of(old, path))
                with contextlib.closing(sqlite3.connect(draft, isolation_level=None)) as new:
                    _migrate(old, version, new)
                sync_file(draft)
                # Not earlier, or every attempt on a disk that is almost full would leave another backup.
                _write_backup(old, path, backup)
            # Merge the log into the file. A leftover log would be applied to the file that replaces it.
            with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as replaced:
                harden(replaced)
                replaced.execute("PRAGMA journal_mode = DELETE")
        sync_folder(path.parent)
    except (OSError, sqlite3.Error, msgspec.MsgspecError, ValueError, TypeError, OverflowError) as error:
        is_unwritable = isinstance(error, OSError) or (isinstance(error, sqlite3.Error) and is_write_failure(error))
        kind = UnwritableLabError if is_unwritable else LabError
        raise kind(f"Can't convert {path} from file version {version} to {VERSION}: {error}.") from error
    return backup


def back_up(path: Path) -> Path:
    """Copy an older lab before it's updated. Raises LabError."""
    backup = _free_backup_path(path, check_header(path))
    with connect_read_only(path) as old:
        _write_backup(old, path, backup)
    return backup


def _free_backup_path(path: Path, version: int) -> Path:
    first = f"{path.name}.before-v{version + 1}"
    name = unique_name(
        lambda number: f"{first}-{number}", lambda candidate: path.with_name(candidate).exists(), first=first
    )
    return path.with_name(name)


def _write_backup(old: sqlite3.Connection, path: Path, backup: Path) -> None:
    with atomic_write(backup, privacy_of(path)) as draft:
        with contextlib.closing(sqlite3.connect(draft, isolation_level=None)) as copy:
            old.backup(copy)
            copy.execute("PRAGMA journal_mode = DELETE")
        sync_file(draft)


def _migrate(source: sqlite3.Connection, version: int, target: sqlite3.Connection) -> None:
    """Migrate step by step through in-memory databases. The last step writes to the target."""
    with contextlib.ExitStack() as stack:
        for step in range(version, VERSION):
            is_last = step + 1 == VERSION
            into = target
            if not is_last:
                into = stack.enter_context(contextlib.closing(sqlite3.connect(":memory:")))
            into.execute("BEGIN")
            if is_last:
                create_tables(into)
            else:
                for table in LAYOUTS[step + 1]:
                    into.execute(table)
            if step in STEPS:
                STEPS[step](source, into)
            else:
                _copy_tables(source, into, step)
            into.execute("COMMIT")
            source = into


def _from_1_to_2(old: sqlite3.Connection, new: sqlite3.Connection) -> None:
    """Version 2 adds the undo state, command titles, checksums, and time stamps in the graph history."""
    _copy_rows(old, new, "SELECT key, value FROM lab LIMIT 100", "INSERT INTO lab VALUES (?, ?)")
    _copy_rows(
        old,
        new,
        "SELECT number, parent, parent_command, start_ns, reached_ns, 0, name, created FROM branch",
        "INSERT INTO branch VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
    )
    _copy_rows(
        old,
        new,
        "SELECT number, branch, time_ns, command, wall, 0.0, size_bytes, world FROM checkpoint",
        "INSERT INTO checkpoint VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
    )
    events = old.execute("SELECT branch, serial, time_ns, level, code, message, vm, node, task FROM event")
    new.executemany(
        "INSERT INTO event VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", ((*row, checksum(row)) for row in events)
    )
    new.executemany("INSERT INTO command VALUES (?, ?, ?, ?, ?, ?, ?)", _commands_with_titles(old))
    new.executemany("INSERT INTO sample VALUES (?, ?, ?, ?, ?, ?)", _converted_samples(old))


def _copy_rows(old: sqlite3.Connection, new: sqlite3.Connection, query: str, insertion: str) -> None:
    new.executemany(insertion, old.execute(query))


def _commands_with_titles(old: sqlite3.Connection) -> Iterator[Row]:
    """Return the commands with titles, which use the names in the first saved state of the cluster."""
    cluster = _first_world(old).cluster
    for number, branch, time_ns, wall, request in old.execute(
        "SELECT number, branch, time_ns, wall, request FROM command ORDER BY number"
    ):
        row = (number, branch, time_ns, wall, title_of(request, cluster), request)
        yield (*row, checksum(row))


def _first_world(old: sqlite3.Connection) -> World:
    row = old.execute("SELECT world, size_bytes FROM checkpoint ORDER BY number LIMIT 1").fetchone()
    if row is None:
        raise LabError("it doesn't contain a saved cluster state.")
    world, size_bytes = row
    return saved_world.restore(decompress_state(world, int(size_bytes)))


def _converted_samples(old: sqlite3.Connection) -> Iterator[Row]:
    """Convert the chunks of version 1, which only had node data. Invalid chunks are dropped."""
    for branch, start_ns, rows, columns in old.execute("SELECT branch, start_ns, rows, columns FROM sample"):
        with contextlib.suppress(ValueError):
            chunk = metric_chunks.node_chunk_from_version_1(columns, rows, start_ns, FIRST_STEP_SECONDS)
            yield (branch, metric_chunks.FINE_SECONDS, chunk.start_ns, chunk.end_ns, len(chunk), chunk.packed())


def _from_5_to_6(old: sqlite3.Connection, new: sqlite3.Connection) -> None:
    """Version 6 stores the details of new events, and has kinds of records that hvgui 0.4 can't read."""
    for table in table_names(5):
        if table == "event":
            new.executemany(INSERT_EVENT, map(row_from_version_5, old.execute("SELECT * FROM event")))
        else:
            _copy_table(old, new, table)


def _from_15_to_16(old: sqlite3.Connection, new: sqlite3.Connection) -> None:
    """In version 16, the events from before version 6 have details too. Damaged ones stay as they are."""
    _copy_tables(old, new, 15)
    rows = old.execute(f"{SELECT_EVENTS} WHERE details IS NULL").fetchall()
    if not rows:
        return
    finder = DetailFinder(list(_first_and_last_cluster(old)))
    for row in rows:
        with contextlib.suppress(LabError, msgspec.MsgspecError, TypeError):
            new.execute(INSERT_EVENT, finder.converted_row(row))


def _from_16_to_17(old: sqlite3.Connection, new: sqlite3.Connection) -> None:
    """In version 17, a resize takes the time of its restart. The stored ones took none."""
    for table in table_names(16):
        if table == "command":
            commands = map(with_instant_resize, old.execute("SELECT * FROM command"))
            new.executemany("INSERT INTO command VALUES (?, ?, ?, ?, ?, ?, ?)", commands)
        else:
            _copy_table(old, new, table)


def with_instant_resize(command: Row) -> Row:
    """Return the row of a command, in which a resize from before version 17 skips its restart.

    The commands after it would otherwise find their VM busy. Any other row, and a damaged one, stays as it is.
    """
    stored = command[5]
    if not isinstance(stored, bytes) or _RESIZE.encode() not in stored or not has_valid_checksum(command):
        return command
    try:
        request = msgspec.msgpack.decode(stored, type=dict[str, object])
    except msgspec.MsgspecError:
        return command
    if request.get("do") != _RESIZE or "skips_restart" in request:
        return command
    return _with_checksum((*command[:5], msgspec.msgpack.encode(request | {"skips_restart": True})))


def _first_and_last_cluster(old: sqlite3.Connection) -> Iterator[Cluster]:
    """Yield those that can be read. Whoever needs a damaged state reports that."""
    states = old.execute(
        "SELECT world, size_bytes FROM checkpoint"
        " WHERE number IN (SELECT min(number) FROM checkpoint UNION SELECT max(number) FROM checkpoint)"
    )
    for world, size_bytes in states:
        with contextlib.suppress(LabError, ValueError, TypeError, zlib.error):
            yield saved_world.restore(decompress_state(world, int(size_bytes)), shortcuts=False).cluster


def _copy_tables(old: sqlite3.Connection, new: sqlite3.Connection, version: int) -> None:
    for table in table_names(version):
        _copy_table(old, new, table)


def _copy_table(old: sqlite3.Connection, new: sqlite3.Connection, table: str) -> None:
    rows = old.execute(f"SELECT * FROM {table}")  # noqa: S608 - our own names
    placeholders = ", ".join("?" * len(rows.description))
    new.executemany(f"INSERT INTO {table} VALUES ({placeholders})", rows)  # noqa: S608


STEPS: dict[int, Callable[[sqlite3.Connection, sqlite3.Connection], None]] = {
    1: _from_1_to_2,
    5: _from_5_to_6,
    15: _from_15_to_16,
    16: _from_16_to_17,
}
"""The migration from an older version to the next. Any other version has only added tables or kinds of records."""


def title_of(request: bytes, cluster: Cluster | None) -> str:
    """Return a command's title, using the names in a state of the cluster. Raises msgspec.MsgspecError."""
    decoded = msgspec.msgpack.decode(request, type=AnyRequest)
    if cluster is not None:
        try:
            return str(decoded.title(cluster))
        except LookupError, AttributeError:
            pass
    return str(decoded.__struct_config__.tag)


def upgrades_of_1(cluster: Cluster | None) -> dict[str, Callable[[Row], Row]]:
    """Return the functions that convert each table's rows to the current version.

    `cluster` supplies the names. The functions raise an error for an invalid row.
    """
    return {
        # Version 2 inserted `undone` into a branch, `title` into a command, and `work_seconds` into a saved state.
        "branch": lambda row: (*row[:5], 0, *row[5:]),
        "command": lambda row: _with_checksum((*row[:4], title_of(row[4], cluster), row[4])),
        "event": lambda row: row_from_version_5(_with_checksum(row)),
        "checkpoint": lambda row: (*row[:5], 0.0, *row[5:]),
        "sample": _converted_sample,
    }


def _with_checksum(row: Row) -> Row:
    return (*row, checksum(row))


def _converted_sample(row: Row) -> Row:
    branch, step_seconds, start_ns, rows, columns = row
    chunk = metric_chunks.node_chunk_from_version_1(columns, rows, start_ns, step_seconds)
    return (branch, metric_chunks.FINE_SECONDS, chunk.start_ns, chunk.end_ns, len(chunk), chunk.packed())
