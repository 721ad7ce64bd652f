"""Writes the log to the platform's log folder, without ever interrupting the program."""

from __future__ import annotations

import logging
from collections import deque
from logging import handlers
from pathlib import Path

import platformdirs

from hvgui import __version__

FILE_BYTES = 1_000_000
"""Maximum size of a log file before a new one is started."""
OLD_FILES = 3
_LATELY = 40
_FORM = "%(asctime)s %(levelname)s %(name)s: %(message)s"
_log = logging.getLogger("hvgui")


def log_folder() -> Path:
    """Return the folder of the log, whether or not it can be written."""
    return platformdirs.user_log_path("hvgui")


class Log:
    """Open from the start of the program to its end."""

    def __init__(self, folder: Path | None = None) -> None:
        self.path = (folder or log_folder()) / "hvgui.log"
        self._lately = _Lately()
        self._handlers: list[logging.Handler] = [self._lately]
        file = _opened(self.path)
        if file is not None:
            self._handlers.append(file)
        self._level = _log.level
        _log.setLevel(logging.INFO)
        for handler in self._handlers:
            handler.setFormatter(logging.Formatter(_FORM))
            _log.addHandler(handler)
        _log.info("hvgui %s started", __version__)

    @property
    def is_written(self) -> bool:
        """Whether the log is written to a file. The last lines are also kept in memory."""
        return len(self._handlers) > 1

    @property
    def lately(self) -> tuple[str, ...]:
        """Return the last lines, the newest last."""
        return tuple(self._lately.lines)

    def close(self) -> None:
        """Stop writing."""
        _log.setLevel(self._level)
        for handler in self._handlers:
            _log.removeHandler(handler)
            handler.close()


class _Lately(logging.Handler):
    """Keeps the last lines in memory."""

    def __init__(self) -> None:
        super().__init__()
        self.lines: deque[str] = deque(maxlen=_LATELY)

    def emit(self, record: logging.LogRecord) -> None:
        self.lines.append(self.format(record))


class _File(handlers.RotatingFileHandler):
    """A log file that is replaced when it is too large. A full disk must not cause another error."""

    def handleError(self, record: logging.LogRecord) -> None:
        """Ignore the error. The line is in the report anyway."""


def _opened(path: Path) -> _File | None:
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        return _File(path, maxBytes=FILE_BYTES, backupCount=OLD_FILES, encoding="utf-8")
    except OSError:
        return None
