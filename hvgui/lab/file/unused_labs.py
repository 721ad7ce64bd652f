"""Tells whether anyone has worked on a lab, and removes a lab in which only time has passed."""

from pathlib import Path

from hvgui.lab.file.connection import log_paths
from hvgui.lab.file.locking import LabLock
from hvgui.lab.file.reading import open_for_reading
from hvgui.lab.messages.errors import LabError

_HAS_WORK = (
    "SELECT EXISTS (SELECT 1 FROM command)"
    " OR (SELECT count(*) FROM branch) > 1"
    " OR EXISTS (SELECT 1 FROM lab WHERE key = 'arrangement' AND value != '')"
)


def is_untouched(path: Path) -> bool:
    """Return whether a lab is known to have no requests, further branches, folders or saved searches."""
    try:
        with open_for_reading(path) as connection:
            return not connection.execute(_HAS_WORK).fetchone()[0]
    except LabError:
        return False


def remove_if_untouched(path: Path) -> bool:
    """Delete an untouched lab that isn't open anywhere. Returns whether it was deleted."""
    lock = LabLock.taken(path)
    if lock is None:
        return False
    try:
        if not is_untouched(path):
            return False
        for file in (path, *log_paths(path)):
            file.unlink(missing_ok=True)
    except OSError:
        return False
    finally:
        lock.release()
    return True
