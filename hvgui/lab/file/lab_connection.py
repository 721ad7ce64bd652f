"""Opens lab files for reading only, without changing anything beside them.

A log left by a killed session is read together with the file. That happens in place if SQLite can do it, and otherwise
from a copy of both: in a read-only folder (a backup, a DVD) and on a network drive. A log from another lab is ignored.
"""

from __future__ import annotations

import contextlib
import shutil
import sqlite3
import tempfile
import traceback
from collections.abc import Iterator
from pathlib import Path

from hvgui.lab.file.lab_address import address_of, real_path
from hvgui.lab.file.lab_schema import harden, is_in_wal_mode
from hvgui.lab.file.log_marks import is_foreign
from hvgui.lab.file.network_drives import is_on_network

BUSY_SECONDS = 5.0


@contextlib.contextmanager
def connected_for_reading(path: Path) -> Iterator[sqlite3.Connection]:
    """Return a connection that can only read. Raises sqlite3.Error, UnicodeError and OSError."""
    path = real_path(path)
    alone = address_of(path, mode="ro", immutable="1")
    with contextlib.ExitStack() as until_closed:
        if _has_log(path):
            address = until_closed.enter_context(_with_log(path))
            if is_foreign(alone, address):
                address = alone
        else:
            # Read the file as it is, without the extra files that SQLite would create (and leave) next to a lab in WAL
            # mode.
            address = alone if is_in_wal_mode(path) else address_of(path, mode="ro")
        connection = until_closed.enter_context(contextlib.closing(_probed(address)))
        try:
            yield connection
        except BaseException as error:
            # An unfinished query keeps the file open, and the exception holds a reference to the query.
            traceback.clear_frames(error.__traceback__)
            raise


def has_foreign_log(path: Path) -> bool:
    """Return whether the log beside a lab file belongs to another file. Raises sqlite3.Error, UnicodeError and
    OSError."""
    path = real_path(path)
    if not _has_log(path):
        return False
    with _with_log(path) as address:
        return is_foreign(address_of(path, mode="ro", immutable="1"), address)


def is_open(path: Path) -> bool:
    """Return whether another program has opened a lab file, as far as that can be found out."""
    try:
        with contextlib.closing(sqlite3.connect(address_of(path, mode="rw"), uri=True, timeout=0.0)) as connection:
            connection.isolation_level = None
            connection.execute("PRAGMA locking_mode = EXCLUSIVE")
            connection.execute("BEGIN EXCLUSIVE")
    except sqlite3.OperationalError as error:
        return is_busy(error)
    except (sqlite3.Error, UnicodeError):
        return False
    return False


def is_busy(error: sqlite3.Error) -> bool:
    """Return whether an error means that another program uses the file."""
    code = getattr(error, "sqlite_errorcode", 0) & 0xFF
    return code in (sqlite3.SQLITE_BUSY, sqlite3.SQLITE_LOCKED)


def _has_log(path: Path) -> bool:
    if path.with_name(f"{path.name}-wal").exists():
        return True
    journal = path.with_name(f"{path.name}-journal")
    return journal.exists() and journal.stat().st_size > 0


@contextlib.contextmanager
def _with_log(path: Path) -> Iterator[str]:
    """Return the URI of a file with its log applied."""
    # A program that is writing a lab has the log's index open. If there is no index, reading in place would create (and
    # leave) one.
    if path.with_name(f"{path.name}-shm").exists() and not is_on_network(path):
        address = address_of(path, mode="ro")
        try:
            _probed(address).close()
        except sqlite3.OperationalError as error:
            if is_busy(error):
                raise
        else:
            yield address
            return
    with tempfile.TemporaryDirectory(prefix="hvgui-") as folder:
        copy = Path(folder) / "lab.hvlab"
        for ending in ("", "-wal", "-journal"):
            beside = path.with_name(path.name + ending)
            if beside.exists():
                shutil.copyfile(beside, copy.with_name(copy.name + ending))
        yield address_of(copy, mode="rw")


def _probed(address: str) -> sqlite3.Connection:
    connection = sqlite3.connect(address, uri=True, timeout=BUSY_SECONDS, isolation_level=None)
    try:
        harden(connection)
        connection.execute("PRAGMA query_only = ON")
        connection.execute("SELECT count(*) FROM sqlite_schema").fetchone()
    except BaseException:  # includes UnicodeDecodeError: SQLite's message may contain a damaged name
        connection.close()
        raise
    return connection
