"""Catches the errors that no code has handled, in any thread, so that the window can report them and go on."""

from __future__ import annotations

import gc
import logging
import sys
import threading
import traceback
from collections import deque
from collections.abc import Callable
from functools import cached_property
from pathlib import Path
from types import TracebackType
from typing import NamedTuple

from PySide6.QtCore import QAbstractEventDispatcher, QObject, Signal
from PySide6.QtGui import QPainter
from shiboken6 import isValid

from hvgui import __version__
from hvgui.gui.model.scheduling import Pacing, SleepingTimer, soon, timer
from hvgui.gui.style.translate import tr

_log = logging.getLogger(__name__)
_FIRST_COLLECT_MS = 4000
"""The start creates many objects and no garbage."""
_COLLECT_MS = 1000
_MIDDLE_EVERY = 10
_FULL_EVERY = 120
_FEW_OBJECTS = 700
"""Fewer new objects than this aren't worth a collection. Python's own collector waits for at least as many."""
_REPORT_MS = 250
_MAX_TRACES = 8
_MAX_PENDING = 100

FILE_BYTES = 1_000_000
"""Maximum size of a log file before a new one is started."""
OLD_FILES = 3
_MAX_RECENT_LINES = 40
_LOG_FORMAT = "%(asctime)s %(levelname)s %(name)s: %(message)s"
_root_log = logging.getLogger("hvgui")


class GarbageCollector(QObject):
    """Replaces Python's garbage collector, which might delete widgets on a worker thread, with a timer.

    The timer only runs while objects are created.
    """

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._was_enabled = gc.isenabled()
        self._turns = 0
        self._has_settled = False
        gc.disable()
        self._timer = timer("garbage", self, self._collect_or_sleep, _FIRST_COLLECT_MS, repeats=True)
        self._timer.start()
        self._is_asleep = False
        self._collect_soon = soon("collect garbage", self, self.collect)

    def _collect_or_sleep(self) -> None:
        self._timer.setInterval(_COLLECT_MS)
        if gc.get_count()[0] < _FEW_OBJECTS:
            self._timer.stop()
            self._set_asleep(True)
        elif Pacing.is_on:
            self._collect_soon.start()
        else:
            self.collect()

    def _wake_if_needed(self) -> None:
        if gc.get_count()[0] >= _FEW_OBJECTS:
            self._set_asleep(False)
            self._timer.start()

    def _set_asleep(self, is_asleep: bool) -> None:
        """Asleep, it counts the objects whenever something else has woken the main thread."""
        if is_asleep != self._is_asleep:
            self._is_asleep = is_asleep
            turn_ended = QAbstractEventDispatcher.instance().aboutToBlock
            if is_asleep:
                turn_ended.connect(self._wake_if_needed)
            else:
                turn_ended.disconnect(self._wake_if_needed)

    def collect(self) -> None:
        """Collect young objects every second, and old ones less often, because they are many and rarely garbage."""
        self._turns += 1
        if self._turns % _FULL_EVERY == 0:
            gc.collect(2)
        elif self._turns % _MIDDLE_EVERY == 0:
            gc.collect(1)
        else:
            gc.collect(0)

    def settle(self) -> None:
        """Exclude the objects of a newly opened lab from collection."""
        # Before the first lab, nearly everything is a module. Looking through them would only delay the start.
        if self._has_settled:
            gc.unfreeze()
            gc.collect()
        self._has_settled = True
        gc.freeze()

    def stop(self) -> None:
        """Return to Python's own garbage collection."""
        self._timer.stop()
        self._collect_soon.stop()
        self._set_asleep(False)
        gc.unfreeze()
        if self._was_enabled:
            gc.enable()


class UncaughtError(NamedTuple):
    """One occurrence of an error."""

    sources: tuple[QObject, ...]
    """The objects of the window whose methods were running, the outermost first."""
    is_repeated: bool
    """Whether the same line has raised this kind of error before."""


class ErrorReporter(QObject):
    """Logs and reports each uncaught error of any thread once, however often it is raised."""

    reported = Signal(str)
    """Emitted with a sentence."""
    raised = Signal(object)
    """Emitted with an `UncaughtError`, also for repeated ones, which aren't reported again."""

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._sentences: deque[str] = deque()
        self._errors: deque[UncaughtError] = deque(maxlen=_MAX_PENDING)
        self._known: set[tuple[type[BaseException], str, int]] = set()
        self.traces: deque[str] = deque(maxlen=_MAX_TRACES)
        """The traces, the newest last."""
        self._timer = SleepingTimer("faults", _REPORT_MS, self, self.report)
        self._timer.start()
        self._hooks = (sys.excepthook, threading.excepthook)
        sys.excepthook = self._on_error
        threading.excepthook = self._on_thread_error

    def report(self) -> None:
        """Report the collected errors."""
        while self._sentences:
            self.reported.emit(self._sentences.popleft())
        # Only those so far, because stopping a page may raise another.
        for _ in range(len(self._errors)):
            self.raised.emit(self._errors.popleft())

    def forget(self) -> None:
        """Report the errors again if they recur, as they should be in another lab."""
        self._known.clear()

    def stop(self) -> None:
        """Restore the previous hooks."""
        self._timer.stop()
        self._errors.clear()
        sys.excepthook, threading.excepthook = self._hooks

    def _on_error(self, kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
        # The text is no part of the key, because it may name another VM each time.
        key = (kind, *_raised_at(trace))
        is_repeated = key in self._known
        if not is_repeated:
            self._known.add(key)
            self._record(kind, error, trace)
        if threading.current_thread() is threading.main_thread():
            self._errors.append(UncaughtError(_objects_in(trace), is_repeated))
            _end_painting(trace)
        self._timer.wake()

    def _record(self, kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
        text = "".join(traceback.format_exception(kind, error, trace))
        self.traces.append(text)
        _log.error("Uncaught error:\n%s", text)
        self._sentences.append(
            tr(
                "An unexpected error occurred in hvgui ({error}). Your lab hasn't been changed. For details, see "
                "Help > Problem report.",
                error=f"{kind.__name__}: {error}" if str(error) else kind.__name__,
            )
        )

    def _on_thread_error(self, args: threading.ExceptHookArgs) -> None:
        if args.exc_value is not None and args.exc_type is not SystemExit:
            self._on_error(args.exc_type, args.exc_value, args.exc_traceback)


def _raised_at(trace: TracebackType | None) -> tuple[str, int]:
    """Return the file and the line that have raised an error."""
    place = ("", 0)
    for frame, line in traceback.walk_tb(trace):
        place = (frame.f_code.co_filename, line)
    return place


def _objects_in(trace: TracebackType | None) -> tuple[QObject, ...]:
    """Return the QObjects whose methods are in a trace, the outermost first."""
    owners = (frame.f_locals.get("self") for frame, _ in traceback.walk_tb(trace))
    return tuple(owner for owner in owners if isinstance(owner, QObject))


def _end_painting(trace: TracebackType | None) -> None:
    """End the painters among a trace's variables. Python keeps the last trace, and Qt crashes on an active painter."""
    for frame, _ in traceback.walk_tb(trace):
        for variable in frame.f_locals.values():
            if isinstance(variable, QPainter) and isValid(variable) and variable.isActive():
                variable.end()


def log_folder() -> Path:
    """Return the folder of the log, whether or not it can be written."""
    import platformdirs  # noqa: PLC0415  not before the first paint

    return platformdirs.user_log_path("hvgui")


class Log:
    """The program's log, in a file and in memory. It's open from the start of the program to its end."""

    def __init__(self, folder: Path | None = None, *, waits: bool = False) -> None:
        """`waits`: keep the lines in memory until `open_file` or the first warning, so that the window comes first."""
        self._folder = folder
        self._recent = _RecentLines()
        self._file = _LazyLogFile(lambda: self.path)
        self._handlers = (self._recent, self._file)
        self._level = _root_log.level
        _root_log.setLevel(logging.INFO)
        for handler in self._handlers:
            handler.setFormatter(logging.Formatter(_LOG_FORMAT))
            _root_log.addHandler(handler)
        _root_log.info("hvgui %s started", __version__)
        if not waits:
            self.open_file()

    def open_file(self) -> None:
        """Write the lines so far to the file, and further ones as they come."""
        self._file.open()

    @cached_property
    def path(self) -> Path:
        """The log file."""
        return (self._folder or log_folder()) / "hvgui.log"

    @property
    def is_written(self) -> bool:
        """Whether the log is written to a file. The last lines are also kept in memory."""
        return self._file.open() is not None

    @property
    def lately(self) -> tuple[str, ...]:
        """Return the last lines, the newest last."""
        return tuple(self._recent.lines)

    def close(self) -> None:
        """Stop writing."""
        _root_log.setLevel(self._level)
        for handler in self._handlers:
            _root_log.removeHandler(handler)
            handler.close()


class _RecentLines(logging.Handler):
    """Keeps the last lines in memory."""

    def __init__(self) -> None:
        super().__init__()
        self.lines: deque[str] = deque(maxlen=_MAX_RECENT_LINES)

    def emit(self, record: logging.LogRecord) -> None:
        self.lines.append(self.format(record))


class _LazyLogFile(logging.Handler):
    """A log file that is opened when it is needed, and replaced when it is too large."""

    def __init__(self, path: Callable[[], Path]) -> None:
        super().__init__()
        self._path = path
        self._waiting: list[logging.LogRecord] | None = []
        """The records so far, or None after `open`."""
        self._file: logging.Handler | None = None

    def open(self) -> logging.Handler | None:
        """Return what writes the file, or None if it can't be written."""
        self.acquire()
        try:
            waiting = self._waiting
            self._waiting = None
            if waiting is not None:
                self._file = _open_log_file(self._path())
                for record in waiting:
                    self.emit(record)
        finally:
            self.release()
        return self._file

    def emit(self, record: logging.LogRecord) -> None:
        if self._waiting is not None:
            self._waiting.append(record)
            if record.levelno >= logging.WARNING:
                self.open()
        elif self._file is not None:
            self._file.handle(record)

    def close(self) -> None:
        if (file := self.open()) is not None:
            file.close()
        super().close()


def _open_log_file(path: Path) -> logging.Handler | None:
    from logging.handlers import RotatingFileHandler  # noqa: PLC0415  not before the first paint

    class Quiet(RotatingFileHandler):
        def handleError(self, record: logging.LogRecord) -> None:
            """A full disk must not cause another error. The line is in the report anyway."""

    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        file = Quiet(path, maxBytes=FILE_BYTES, backupCount=OLD_FILES, encoding="utf-8")
    except OSError:
        return None
    file.setFormatter(logging.Formatter(_LOG_FORMAT))
    return file
