"""Lets a window see that `hvgui follow` of the same account sends a cluster's alerts, so that it needn't.

Each command holds a lock under a name that only it has. A window tries those locks, which removes those of dead ones.
"""

import hashlib
import secrets
from contextlib import suppress
from pathlib import Path

import platformdirs

from hvgui.exchange.files.file_lock import FileLock
from hvgui.lab.messages.frames import FollowingStatus

_TRIES = 3
"""A window that is just looking may take a new lock before its owner does."""


def announce_alerts(status: FollowingStatus) -> FileLock | None:
    """Show that this program sends the alerts of a cluster, until the lock is released. None: that can't be shown."""
    with suppress(OSError):
        _folder().mkdir(parents=True, exist_ok=True)
    locks = (FileLock.taken(_folder() / f"{_prefix(status)}{secrets.token_hex(8)}") for _ in range(_TRIES))
    return next(filter(None, locks), None)


def are_alerts_announced(status: FollowingStatus) -> bool:
    """Return whether a running program sends the alerts of a cluster."""
    for path in _folder().glob(f"{_prefix(status)}*"):
        if (lock := FileLock.taken(path)) is not None:
            lock.release()
        elif path.exists():
            return True
    return False


def _prefix(status: FollowingStatus) -> str:
    activity = f"alerts {status.is_practice} {status.cluster.partition('.')[0].casefold()}"
    return hashlib.sha256(activity.encode(errors="replace")).hexdigest()[:16] + "-"


def _folder() -> Path:
    return platformdirs.user_state_path("hvgui") / "running"
