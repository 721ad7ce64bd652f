"""Locks a lab file, so that only one program writes to it."""

from __future__ import annotations

import logging
import sqlite3
from pathlib import Path

from hvgui.lab.file.lab_address import logs_of
from hvgui.lab.file.lab_connection import has_foreign_log, is_open
from hvgui.lab.file.lab_lock import LabLock
from hvgui.lab.file.lab_schema import is_there

UNUSED = ".unused"
"""The suffix for a log that belongs to another file. Such a log is kept but never applied."""
_log = logging.getLogger(__name__)


def claimed(path: Path) -> tuple[LabLock | None, str]:
    """Return the lock of a lab file, or None if it can't be written, with an explanation."""
    lock = LabLock.taken(path) if is_there(path) else None
    if lock is None:
        return None, ""
    try:
        said = _without_foreign_log(path)
        # Under another hard link, its lock and its log have different names. SQLite's own lock is on the file itself.
        if path.stat().st_nlink > 1 and is_open(path):
            lock.release()
            return None, said
    except OSError:
        # Another file's log that can't be moved aside would be applied, so the lab is opened read-only without it.
        lock.release()
        return None, ""
    except BaseException:
        lock.release()
        raise
    return lock, said


def _without_foreign_log(path: Path) -> str:
    try:
        if not has_foreign_log(path):
            return ""
    except (sqlite3.Error, UnicodeError):  # reading the file reports the reason
        return ""
    kept: list[str] = []
    for log in logs_of(path):
        if log.name.endswith("-shm"):
            log.unlink(missing_ok=True)
        elif log.exists():
            aside = log.with_name(log.name + UNUSED)
            log.replace(aside)
            kept.append(aside.name)
    _log.info("a log of another file lay beside %s", path)
    return (
        f"A log of unsaved changes beside {path.name} belongs to another file, or to this lab before it was "
        f"replaced. It wasn't applied. It was saved as {' and '.join(kept)}, which you can delete if you don't "
        "need it."
    )
