"""Catches the errors that no code has handled, in any thread, so that the window can report them and go on."""

import logging
import sys
import threading
import traceback
from collections import deque
from types import TracebackType
from typing import NamedTuple

from PySide6.QtCore import QObject, Signal
from PySide6.QtGui import QPainter
from shiboken6 import isValid

from hvgui.gui.model.scheduling.sleeping_timer import SleepingTimer
from hvgui.gui.style.translate import tr

_log = logging.getLogger(__name__)
_REPORT_MS = 250
_MAX_TRACES = 8
_MAX_PENDING = 100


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
