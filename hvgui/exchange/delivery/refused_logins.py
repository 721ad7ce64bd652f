"""Keeps a refused login from being tried again for an hour, because a few more would lock its account.

Reports, alerts and the window share this, also across restarts. Saving the addresses ends it.
"""

import hashlib
import os
import time
from contextlib import suppress
from pathlib import Path

import platformdirs

_PAUSE_SECONDS = 3600


class RefusedLogins:
    """The logins of one text of addresses. Each is a file whose time says when it was refused."""

    def __init__(self, addresses: Path | None = None) -> None:
        """Without a file of addresses, as for a test, nothing is kept beyond this object."""
        self._refused: dict[str, tuple[float, str]] = {}
        self._saved = ""
        if addresses is not None:
            with suppress(OSError):
                self._saved = f"{addresses.resolve()} {addresses.stat().st_mtime_ns}"

    def reason_of(self, login: str) -> str:
        """Return why a login was refused within the last hour. Empty: it may be tried."""
        refused_seconds, reason = self._refused.get(login, (0.0, ""))
        if self._saved and not _is_recent(refused_seconds):
            with suppress(OSError, ValueError):
                refused_seconds = self._path_of(login).stat().st_mtime
                reason = self._path_of(login).read_text("utf-8")
        return reason if _is_recent(refused_seconds) else ""

    def note(self, login: str, reason: str) -> None:
        """Remember that a login has just been refused."""
        now_seconds = time.time()
        self._refused[login] = now_seconds, reason
        if not self._saved:
            return
        path = self._path_of(login)
        with suppress(OSError):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(reason, "utf-8")
            os.utime(path, (now_seconds, now_seconds))
            for other in path.parent.iterdir():
                if not _is_recent(other.stat().st_mtime):
                    other.unlink()

    def _path_of(self, login: str) -> Path:
        name = hashlib.sha256(f"{self._saved} {login}".encode(errors="replace")).hexdigest()[:16]
        return platformdirs.user_state_path("hvgui") / "refused-logins" / name


def _is_recent(seconds: float) -> bool:
    return abs(time.time() - seconds) < _PAUSE_SECONDS
