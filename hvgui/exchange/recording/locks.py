"""The locks of a recording: that of its one writer, that of a report, and the claim of a window.

A report holds its lock while it reads. Any other writer takes it for a moment, while it opens the recording. So a
report that finds no writer stays the only one, and the window and `hvgui follow` can tell that they only have to wait.

`hvgui follow` lends its recording for as long as a window claims it. A claim ends with its program, also in a crash.
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from hvgui.exchange.files.file_lock import FileLock
from hvgui.exchange.files.file_status import real_path
from hvgui.exchange.files.replacing import is_write_protected
from hvgui.exchange.recording.errors import RecordingError


class HeldByReportError(RecordingError):
    """A report uses the recording, and will let go of it."""


def writer_lock(path: Path) -> FileLock:
    """Take the lock of a recording's writer. Raises RecordingError."""
    real = real_path(path)
    lock_path = _lock_path(real, "lock")
    if os.path.isdir(real):  # noqa: PTH112  it never raises
        reason = "it's a folder. Enter the name of a file"
    elif is_write_protected(real):
        reason = "it's write-protected. Use another file"
    elif (lock := FileLock.guarding(real, lock_path)) is not None:
        return lock
    elif os.path.lexists(lock_path):
        reason = "another hvgui is recording to it. Stop that one, or use another file"
    elif not os.path.isdir(real.parent):  # noqa: PTH112  it never raises
        reason = "its folder doesn't exist. Create it, or use another folder"
    else:
        reason = "no file with that name can be created in its folder. Use another name or folder"
    raise RecordingError(f"Can't record to {path} because {reason}.")


def has_writer(path: Path) -> bool:
    """Return whether a program records to a file. Only ask while holding `report_lock`."""
    return _is_held(path, "lock")


def window_claim(path: Path) -> FileLock | None:
    """Ask the writer to lend a recording, until the lock is released. None: another window has asked."""
    return _taken(path, "window-lock")


def is_claimed(path: Path) -> bool:
    """Return whether a window wants to write a recording, or does."""
    return _is_held(path, "window-lock")


@contextmanager
def report_lock(path: Path) -> Iterator[None]:
    """Hold the lock of a report. Raises HeldByReportError. Where no lock can be created, `writer_lock` says why."""
    lock = _taken(path, "report-lock")
    if lock is None and os.path.isfile(_lock_path(real_path(path), "report-lock")):  # noqa: PTH113  it never raises
        raise HeldByReportError(f"A report is using {path.name}.")
    try:
        yield
    finally:
        if lock is not None:
            lock.release()


def _taken(path: Path, suffix: str) -> FileLock | None:
    real = real_path(path)
    lock_path = _lock_path(real, suffix)
    # The second attempt is for a lock that was released, and so deleted, during the first one.
    return FileLock.guarding(real, lock_path) or FileLock.guarding(real, lock_path)


def _is_held(path: Path, suffix: str) -> bool:
    real = real_path(path)
    lock_path = _lock_path(real, suffix)
    if not os.path.isfile(lock_path):  # noqa: PTH113  it never raises
        return False
    lock = FileLock.guarding(real, lock_path)
    if lock is None:
        return lock_path.is_file()
    lock.release()
    return False


def _lock_path(real: Path, suffix: str) -> Path:
    return real.with_name(f"{real.name}-{suffix}") if real.name else real
