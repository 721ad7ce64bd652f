"""Remembers for a day which causes of its own trouble `hvgui follow` has sent, also across restarts.

The cause may be a full disk or a missing folder. So each is an empty file, which needs no space, and whose time says
when it was sent. It goes to the first of several folders that takes it.
"""

import hashlib
import os
import re
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import platformdirs

_DAY_SECONDS = 86_400
_NUMBER = re.compile(r"\b(0x)?[0-9a-f]*\d[0-9a-f]*\b", re.IGNORECASE)


class ToldCauses:
    """The causes of one command, which is known by the file of its alerts."""

    def __init__(self, alerted: Path) -> None:
        self._alerted = alerted
        self._prefix = f".hvgui-told-{_digest(str(alerted.absolute()))}-"
        self._told_seconds: dict[str, float] = {}

    def take_if_due(self, cause: str, now_seconds: float) -> bool:
        """Return whether a cause has to be sent, and count it as sent."""
        # A time, a count or a process ID in the sentence doesn't make it another cause.
        name = self._prefix + _digest(_NUMBER.sub("", cause))
        if name not in self._told_seconds:
            self._told_seconds |= dict(self._marks(now_seconds))
        if name in self._told_seconds and abs(now_seconds - self._told_seconds[name]) < _DAY_SECONDS:
            return False
        self._told_seconds[name] = now_seconds
        for folder in self._folders():
            with suppress(OSError):
                (folder / name).unlink(missing_ok=True)
                (folder / name).touch(exist_ok=False)
                os.utime(folder / name, (now_seconds, now_seconds))
                break
        return True

    def _marks(self, now_seconds: float) -> Iterator[tuple[str, float]]:
        """Generate the last day's marks with their times, and remove older ones."""
        for mark in (mark for folder in self._folders() for mark in folder.glob(f"{self._prefix}*")):
            with suppress(OSError):
                told_seconds = mark.stat().st_mtime
                if abs(now_seconds - told_seconds) < _DAY_SECONDS:
                    yield mark.name, told_seconds
                else:
                    mark.unlink()

    def _folders(self) -> Iterator[Path]:
        yield self._alerted.parent
        with suppress(OSError):
            yield platformdirs.user_state_path("hvgui", ensure_exists=True)
        with suppress(OSError):
            yield Path(tempfile.gettempdir())


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:12]
