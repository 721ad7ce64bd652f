"""Collects garbage and reports errors in the main thread, because Qt objects may only be used there."""

from __future__ import annotations

import gc
import logging
import sys
import threading
import traceback
from collections import deque
from types import TracebackType

from PySide6.QtCore import QAbstractEventDispatcher, QObject, QTimer, Signal

from hvgui.gui.look.translate import tr
from hvgui.gui.model.slices import SleepingTimer

_log = logging.getLogger(__name__)
_COLLECT_MS = 1000
_MIDDLE_EVERY = 10
_FULL_EVERY = 120
_FEW_OBJECTS = 700
"""Fewer new objects than this aren't worth a collection. Python's own collector waits for at least as many."""
_TELL_MS = 250
_TRACES = 8


class Collector(QObject):
    """Replaces Python's garbage collector, which might delete widgets on a worker thread, with a timer. The timer
    only runs while objects are created."""

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._was_enabled = gc.isenabled()
        self._turns = 0
        gc.disable()
        self._timer = QTimer(self)
        self._timer.setObjectName("garbage")
        self._timer.setInterval(_COLLECT_MS)
        self._timer.timeout.connect(self._collect_or_sleep)
        self._timer.start()
        self._is_asleep = False

    def _collect_or_sleep(self) -> None:
        if gc.get_count()[0] >= _FEW_OBJECTS:
            self.collect()
        else:
            self._timer.stop()
            self._set_asleep(True)

    def _wake_if_needed(self) -> None:
        if gc.get_count()[0] >= _FEW_OBJECTS:
            self._set_asleep(False)
            self._timer.start()

    def _set_asleep(self, is_asleep: bool) -> None:
        """Asleep, it counts the objects whenever something else has woken the main thread."""
        if is_asleep != self._is_asleep:
            self._is_asleep = is_asleep
            turn_ended = QAbstractEventDispatcher.instance().aboutToBlock
            (turn_ended.connect if is_asleep else turn_ended.disconnect)(self._wake_if_needed)

    def collect(self) -> None:
        """Collect young objects every second, and old ones less often, because they are many and rarely garbage."""
        self._turns += 1
        generation = 2 if self._turns % _FULL_EVERY == 0 else 1 if self._turns % _MIDDLE_EVERY == 0 else 0
        gc.collect(generation)

    def settle(self) -> None:
        """Exclude the objects of a newly opened lab from collection."""
        gc.unfreeze()
        gc.collect()
        gc.freeze()

    def stop(self) -> None:
        """Return to Python's own garbage collection."""
        self._timer.stop()
        self._set_asleep(False)
        gc.unfreeze()
        if self._was_enabled:
            gc.enable()


class Faults(QObject):
    """Writes uncaught errors of all threads to the log and reports them in the window."""

    told = Signal(str)
    """Emitted with a sentence."""

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._heard: deque[str] = deque()
        self.traces: deque[str] = deque(maxlen=_TRACES)
        """The traces, the newest last."""
        self._timer = SleepingTimer("faults", _TELL_MS, self, self.tell)
        self._timer.start()
        self._hooks = (sys.excepthook, threading.excepthook)
        sys.excepthook = self._hear
        threading.excepthook = self._hear_thread

    def tell(self) -> None:
        """Report the collected errors."""
        while self._heard:
            self.told.emit(self._heard.popleft())

    def stop(self) -> None:
        """Restore the previous hooks."""
        self._timer.stop()
        sys.excepthook, threading.excepthook = self._hooks

    def _hear(self, kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
        text = "".join(traceback.format_exception(kind, error, trace))
        self.traces.append(text)
        _log.error("Uncaught error:\n%s", text)
        self._heard.append(
            tr(
                "An unexpected error occurred in hvgui ({error}). Your lab hasn't been changed. For details, see "
                "Help > Problem report.",
                error=f"{kind.__name__}: {error}" if str(error) else kind.__name__,
            )
        )
        self._timer.wake()

    def _hear_thread(self, heard: threading.ExceptHookArgs) -> None:
        if heard.exc_value is not None and heard.exc_type is not SystemExit:
            self._hear(heard.exc_type, heard.exc_value, heard.exc_traceback)
