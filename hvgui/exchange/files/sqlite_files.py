"""Helpers with which labs and recordings open their SQLite files safely."""

import os
import sqlite3
from pathlib import Path, PurePath, PureWindowsPath
from urllib.parse import quote

from hvgui.cluster.values.windows_paths import plain_path

RECORDING_MARK = b"HVRC"
"""The application ID of a recording, which is at byte 68 of its file."""
RECORDING_SUFFIX = ".hvrec"
_SQLITE_MARK = b"SQLite format 3\0"


def has_recording_header(path: Path) -> bool:
    """Return whether a file begins like a recording. Raises OSError."""
    with path.open("rb") as file:
        header = file.read(72)
    return header.startswith(_SQLITE_MARK) and header[68:] == RECORDING_MARK


def is_recording(path: Path) -> bool:
    """Return whether a file is meant to be a recording, by its name or else by its first bytes."""
    try:
        return path.suffix.lower() == RECORDING_SUFFIX or (path.is_file() and has_recording_header(path))
    except OSError, ValueError:
        return False


def sqlite_uri(path: PurePath, **options: str) -> str:
    """Return the URI with which SQLite opens a file.

    SQLite only accepts an empty authority, so a server name goes into the path: `file:////server/share/lab`.
    """
    if isinstance(path, PureWindowsPath):
        path = PureWindowsPath(plain_path(str(path)))  # A URI can't contain the long prefix.
    posix_path = path.as_posix()
    slash_before_drive = "" if posix_path.startswith("/") else "/"
    query = "&".join(f"{name}={value}" for name, value in options.items())
    return f"file://{slash_before_drive}{quote(os.fsencode(posix_path), safe='/:')}{'?' if query else ''}{query}"


def harden(connection: sqlite3.Connection) -> None:
    """Make SQLite distrust the file, because it may have been tampered with."""
    connection.execute("PRAGMA trusted_schema = OFF")
    connection.execute("PRAGMA cell_size_check = ON")
    connection.execute("PRAGMA mmap_size = 0")
    connection.setlimit(sqlite3.SQLITE_LIMIT_ATTACHED, 0)
    connection.setlimit(sqlite3.SQLITE_LIMIT_LENGTH, 512 * 1024 * 1024)


def is_busy(error: sqlite3.Error) -> bool:
    """Return whether an error means that another program uses the file."""
    code = getattr(error, "sqlite_errorcode", 0) & 0xFF
    return code in (sqlite3.SQLITE_BUSY, sqlite3.SQLITE_LOCKED)
