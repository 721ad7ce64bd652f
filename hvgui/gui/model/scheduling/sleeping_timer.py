"""A timer that any thread can wake, and that costs nothing while there is no work."""

import contextlib
import threading
import time
from collections.abc import Callable

from PySide6.QtCore import QObject, Qt, QTimer, Signal

from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.model.scheduling.pacing import BUSY_SECONDS, Pacing

_LATE_SECONDS = 0.008
_GIVE_WAY_MS = 5


class SleepingTimer(QObject):
    """Calls `work` in the main thread after `wake`, at most once per interval. Otherwise it sleeps."""

    _woken = Signal()
    _hurried = Signal()
    _due = Signal()

    def __init__(self, name: str, interval_ms: int, parent: QObject, work: Callable[[], object]) -> None:
        super().__init__(parent)
        # Reentrant, because Python may run a signal handler or a finalizer anywhere, and their errors wake a timer.
        self._lock = threading.RLock()
        self._is_started = self._is_awake = self._is_wanted = False
        self._timer = QTimer(self)
        self._timer.setObjectName(name)
        self._timer.setInterval(interval_ms)
        self._timer.timeout.connect(self._sleep_unless_wanted)
        self._timer.timeout.connect(self._call_or_give_way)
        self._later = DeferredCall(f"{name}, later", self, self._emit_due, _GIVE_WAY_MS)
        self._fired_at = 0.0
        self._due.connect(work)
        self._woken.connect(self._start_if_awake, Qt.ConnectionType.QueuedConnection)
        self._hurried.connect(self._call_soon, Qt.ConnectionType.QueuedConnection)

    def start(self) -> None:
        """Call `work` once, and from now on after each `wake`."""
        self._is_started = True
        self.wake()

    def stop(self) -> None:
        """Ignore `wake` from now on."""
        with self._lock:
            self._is_started = self._is_awake = False
        self._timer.stop()
        self._later.stop()

    def set_interval(self, interval_ms: int) -> None:
        """Change the least time between two calls."""
        if interval_ms != self._timer.interval():  # Setting it restarts the timer.
            self._timer.setInterval(interval_ms)

    def wake(self, _cause: object = None) -> None:
        """Request a call. Any thread may call this, also as the callback of a future."""
        with self._lock:
            self._is_wanted = True
            if self._is_started and not self._is_awake:
                self._is_awake = True
                with contextlib.suppress(RuntimeError):  # It was deleted with its parent.
                    self._woken.emit()

    def hurry(self, _cause: object = None) -> None:
        """Like `wake`, but don't wait for the end of the interval, because the user is waiting for this."""
        self.wake()
        with contextlib.suppress(RuntimeError):  # It was deleted with its parent.
            self._hurried.emit()

    def _call_soon(self) -> None:
        if self._is_awake:
            self._later.start_at_once()

    def _start_if_awake(self) -> None:
        if self._is_awake:
            self._fired_at = time.monotonic()
            self._timer.start()

    def _call_or_give_way(self) -> None:
        """Let input and painting go first if other work has just held the main thread, so that the two don't add up."""
        before = self._fired_at
        self._fired_at = time.monotonic()
        if self._later.isActive():
            return
        if self._fired_at - before - self._timer.interval() / 1000 > _LATE_SECONDS:
            self._later.start()
        else:
            self._emit_due()

    def _emit_due(self) -> None:
        began = time.thread_time()
        self._due.emit()
        ended = time.thread_time()
        if ended - began > BUSY_SECONDS:
            Pacing.stepped_at_seconds = ended

    def _sleep_unless_wanted(self) -> None:
        """Stay awake for one more interval after a request, so that a stream of them is served at an even pace."""
        with self._lock:
            self._is_awake = self._is_wanted
            self._is_wanted = False
            if not self._is_awake:
                self._timer.stop()
