"""Explains why a lab file can't be written."""

from __future__ import annotations

import errno
import shutil
import sqlite3
from pathlib import Path

DISK_IS_FULL = "the disk is full"
_FULL = (errno.ENOSPC, errno.EDQUOT)
_ROOM_BYTES = 256 * 1024
"""With less free space than this, SQLite's "disk I/O error" means that the disk is full."""


def why_not_written(error: Exception, folder: Path) -> str:
    """Return the reason for an error, as a clause to follow "because"."""
    if isinstance(error, OSError):
        if error.errno in _FULL:
            return DISK_IS_FULL
        return str(error) if error.strerror is None else f"the system reports: {error.strerror.lower()}"
    if isinstance(error, sqlite3.Error):
        code = getattr(error, "sqlite_errorcode", 0) & 0xFF
        if code == sqlite3.SQLITE_FULL or (code == sqlite3.SQLITE_IOERR and _free_bytes(folder) < _ROOM_BYTES):
            return DISK_IS_FULL
        if code in (sqlite3.SQLITE_READONLY, sqlite3.SQLITE_CANTOPEN, sqlite3.SQLITE_PERM):
            return "the file or its folder can't be written"
        if code in (sqlite3.SQLITE_BUSY, sqlite3.SQLITE_LOCKED):
            return "another program is using it"
    return str(error).rstrip(".")


def _free_bytes(folder: Path) -> int:
    try:
        return shutil.disk_usage(folder).free
    except OSError:
        return _ROOM_BYTES
