"""Locks a lab file, so that only one program writes to it."""

import contextlib
import logging
import os
import secrets
import sqlite3
from pathlib import Path
from typing import Self

from hvgui.exchange.files.file_lock import FileLock
from hvgui.exchange.files.permissions import copy_permissions
from hvgui.exchange.files.replacing import is_write_protected
from hvgui.lab.file.connection import has_foreign_log, is_open, log_paths
from hvgui.lab.file.schema import file_exists

UNUSED = ".unused"
"""The suffix for a log that belongs to another file. Such a log is kept but never applied."""
_log = logging.getLogger(__name__)


def lock_for_writing(path: Path) -> tuple[LabLock | None, str]:
    """Return the lock of a lab file, or None if it can't be written, with an explanation."""
    lock = LabLock.taken(path) if file_exists(path) else None
    if lock is None:
        return None, ""
    try:
        notice = _set_foreign_log_aside(path)
        # Under another hard link, its lock and its log have different names. SQLite's own lock is on the file itself.
        if path.stat().st_nlink > 1 and is_open(path):
            lock.release()
            return None, notice
    except OSError:
        # Another file's log that can't be moved aside would be applied, so the lab is opened read-only without it.
        lock.release()
        return None, ""
    except BaseException:
        lock.release()
        raise
    return lock, notice


def _set_foreign_log_aside(path: Path) -> str:
    """Rename a log that belongs to another file, and return a notice for the user. Empty: there is no such log."""
    try:
        if not has_foreign_log(path):
            return ""
    except sqlite3.Error, UnicodeError:  # reading the file reports the reason
        return ""
    new_names: list[str] = []
    for log in log_paths(path):
        if log.name.endswith("-shm"):
            log.unlink(missing_ok=True)
        elif log.exists():
            aside = log.with_name(log.name + UNUSED)
            log.replace(aside)
            new_names.append(aside.name)
    _log.info("found another file's log next to %s", path)
    return (
        f"A log of unsaved changes beside {path.name} belongs to another file, or to this lab before it was "
        f"replaced. It wasn't applied. It was saved as {' and '.join(new_names)}, which you can delete if you don't "
        "need it."
    )


class LabLock(FileLock):
    """The right to write to one lab file."""

    @classmethod
    def taken(cls, path: Path) -> Self | None:
        """Return the lock of a lab file, or None if it isn't available. Nobody gets that of a write-protected lab."""
        return None if is_write_protected(path) else cls.guarding(path, lock_path(path))


def lock_failure_reason(path: Path) -> str:
    """Return why a lab file can't be locked, as a clause to follow "because", and what to do."""
    if is_write_protected(path):
        return "it's write-protected. Use another name"
    if not os.access(path.parent, os.W_OK):
        return "its folder can't be written. Use another folder"
    probe = FileLock.taken(path.with_name(f".{secrets.token_hex(8)}-lock"))
    if probe is None:
        return "no file can be locked in its folder. Use another folder"
    probe.release()
    if not os.path.lexists(lock_path(path)):
        return "this file system doesn't allow its name. Use another name"
    return "it's open in hvgui. Close it there, or use another name"


def share_logs(path: Path) -> None:
    """Give the logs of an open lab its permissions, because a crash leaves them. SQLite only copies the mode."""
    for log in log_paths(path):
        with contextlib.suppress(OSError):  # It doesn't exist, or is a colleague's.
            copy_permissions(path, log)


def lock_path(lab_path: Path) -> Path:
    """Return the path of the lock."""
    return lab_path.with_name(f"{lab_path.name}-lock")
