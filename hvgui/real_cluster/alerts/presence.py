"""Lets the window and `hvgui follow` of one account see each other, without either being able to block the other.

Each holds a lock under a name that only it has. Whoever looks tries those locks, and so removes those of dead programs.
"""

import hashlib
import secrets
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple, Self

import platformdirs

from hvgui.exchange.files.file_lock import FileLock
from hvgui.exchange.files.file_status import real_path
from hvgui.lab.messages.frames import FollowingStatus

_TRIES = 3
"""A program that is just looking may take a new lock before its owner does."""


class Presence(NamedTuple):
    """Something that a running program does."""

    activity: str

    @classmethod
    def of_alerts(cls, status: FollowingStatus) -> Self:
        """Return that `hvgui follow` sends the alerts of a cluster that has been read."""
        return cls(f"alerts {status.is_practice} {status.cluster.partition('.')[0].casefold()}")

    @classmethod
    def of_window(cls, recording: Path) -> Self:
        """Return that a window writes a recording."""
        return cls(f"window {real_path(recording.absolute())}")

    def announce(self) -> FileLock | None:
        """Show that this program does it, until the lock is released. None: that can't be shown."""
        with suppress(OSError):
            _folder().mkdir(parents=True, exist_ok=True)
        locks = (FileLock.taken(_folder() / f"{self._prefix}{secrets.token_hex(8)}") for _ in range(_TRIES))
        return next(filter(None, locks), None)

    def is_announced(self) -> bool:
        """Return whether a running program does it."""
        for path in _folder().glob(f"{self._prefix}*"):
            if (lock := FileLock.taken(path)) is not None:
                lock.release()
            elif path.exists():
                return True
        return False

    @property
    def _prefix(self) -> str:
        return hashlib.sha256(self.activity.encode(errors="replace")).hexdigest()[:16] + "-"


def _folder() -> Path:
    return platformdirs.user_state_path("hvgui") / "running"
