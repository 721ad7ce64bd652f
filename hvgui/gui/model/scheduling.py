"""Schedules work on the main thread in short slices, so that the window stays responsive."""

from __future__ import annotations

import contextlib
import importlib
import importlib.util
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, TypeVar

from PySide6.QtCore import QCoreApplication, QEvent, QObject, Qt, QTimer, Signal

if TYPE_CHECKING:
    from concurrent.futures import Future

T = TypeVar("T")

STEPS = 200
"""Number of steps in a slice if each takes microseconds."""
_FIRST_SECONDS, _MAX_SECONDS = 0.025, 0.008
"""Processor time after which a slice of slow steps ends early. The first is for a job's first slice without pacing."""
_BUSY_SECONDS = 0.006
"""After this much other work, deferred work lets input and painting go first."""
_MAX_WAITS = 6
_LATE_SECONDS = 0.008
_GIVE_WAY_MS = 5
_PRELOAD_LOOK_MS = 30


class Pacing:
    """The global switch for spreading work over turns of the event loop.

    Tests and scripts turn it off, so that what happens in a turn doesn't depend on time.
    """

    is_on = True
    """Whether deferred work gives way to other work, and dialogs are built in steps."""
    stepped_at_seconds = 0.0
    """Processor time at the last step of a dialog, overdue call or long update. Other work waits for another turn."""
    is_preloading = False
    """Whether the modules of graphs are being imported in the background. A graph would have to wait for them."""


class DeferredCall(QTimer):
    """Calls `work` once after `start`.

    If the main thread has been busy since, it waits for a quieter turn of the event loop, so that the two don't add up.
    """

    _due = Signal()

    def __init__(self, name: str, parent: QObject, work: Callable[[], object], delay_ms: int = 0) -> None:
        super().__init__(parent)
        self.delay_ms = delay_ms
        self._waits, self._since_seconds = 0, 0.0
        self.setObjectName(name)
        self.setSingleShot(True)
        self.timeout.connect(self._call_or_give_way)
        self._due.connect(work)

    def start(self) -> None:  # type: ignore[override]  # The interval is `delay_ms`.
        """Schedule the call."""
        self._wait(self.delay_ms)

    def start_at_once(self) -> None:
        """Schedule the call without its delay."""
        self._wait(0)

    def _wait(self, milliseconds: int) -> None:
        self._since_seconds = time.thread_time()
        super().start(milliseconds)

    def _call_or_give_way(self) -> None:
        if Pacing.is_on:
            # Painting that is due counts as other work. It would follow in the same turn.
            QCoreApplication.sendPostedEvents(None, QEvent.Type.UpdateRequest)
        if Pacing.is_on and Pacing.stepped_at_seconds > self._since_seconds:
            self._wait(1)
        elif Pacing.is_on and self._waits < _MAX_WAITS and time.thread_time() - self._since_seconds > _BUSY_SECONDS:
            self._waits += 1
            self._wait(1)
        else:
            if self._waits == _MAX_WAITS:
                # Others may have waited just as long, and would all follow in this turn.
                Pacing.stepped_at_seconds = time.thread_time()
            self._waits = 0
            self._due.emit()


class PreloadedCall(DeferredCall):
    """A call that waits for the end of preloading, instead of holding the window until its modules are imported."""

    def _call_or_give_way(self) -> None:
        if Pacing.is_on and Pacing.is_preloading:
            self._wait(_PRELOAD_LOOK_MS)
        else:
            super()._call_or_give_way()


class Slices(QObject):
    """Runs work in short slices on the main thread, one piece of work at a time."""

    def __init__(self, name: str, parent: QObject, *, steps: int = STEPS, delay_ms: int = 0) -> None:
        """`steps`: steps per slice; `delay_ms`: time left to the event loop between slices."""
        super().__init__(parent)
        self._steps: Iterator[object] | None = None
        self._steps_per_slice = steps
        self._timer = DeferredCall(name, self, self._run_next_slice, delay_ms)

    @property
    def is_busy(self) -> bool:
        """Whether there is work left."""
        return self._steps is not None

    def begin(self, steps: Iterator[object], *, at_once: bool = True) -> None:
        """Start a job in place of the previous one.

        The first slice runs immediately, so that short jobs are done when this returns, or later if requested.
        """
        self._steps = steps
        if at_once:
            self._run(_MAX_SECONDS if Pacing.is_on else _FIRST_SECONDS)
        else:
            self._timer.start()

    def set_delay(self, milliseconds: int) -> None:
        """Set the time for the event loop between two slices."""
        self._timer.delay_ms = milliseconds

    def finish(self) -> None:
        """Do all remaining work now, however long it takes."""
        while self.is_busy:
            self._run_next_slice()

    def stop(self) -> None:
        """Discard the remaining work."""
        self._timer.stop()
        self._steps = None

    def _run_next_slice(self) -> None:
        self._run(_MAX_SECONDS)

    def _run(self, seconds: float) -> None:
        self._timer.stop()
        steps = self._steps
        if steps is None:
            return
        end = time.thread_time() + seconds
        for _ in range(self._steps_per_slice):
            try:
                next(steps)
            except StopIteration:
                if self._steps is steps:  # The last step may have started another job.
                    self._steps = None
                return
            except Exception:
                # Otherwise it would stay busy, and whoever waits for that would never start another job.
                if self._steps is steps:
                    self._steps = None
                raise
            if self._steps is not steps:
                return
            if time.thread_time() > end:
                break
        self._timer.start()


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
        if ended - began > _BUSY_SECONDS:
            Pacing.stepped_at_seconds = ended

    def _sleep_unless_wanted(self) -> None:
        """Stay awake for one more interval after a request, so that a stream of them is served at an even pace."""
        with self._lock:
            self._is_awake = self._is_wanted
            self._is_wanted = False
            if not self._is_awake:
                self._timer.stop()


def importing(*modules: str) -> Iterator[None]:
    """Import one module per step. List what takes long before the modules that import it."""
    for module in modules:
        if module not in sys.modules:
            importlib.import_module(module)
            yield


def timer(
    name: str, parent: QObject, work: Callable[[], object], delay_ms: int = 0, *, repeats: bool = False
) -> QTimer:
    """Return a stopped timer. Unlike a `DeferredCall`, it doesn't wait for a quiet turn of the event loop."""
    new_timer = QTimer(parent, singleShot=not repeats, interval=delay_ms)
    new_timer.setObjectName(name)
    new_timer.timeout.connect(work)
    return new_timer


def result_if_ready(future: Future[T] | None) -> T | None:
    """Return the result of a future, or None if it's pending, was canceled or has failed."""
    if future is None or not future.done() or future.cancelled() or future.exception() is not None:
        return None
    return future.result()


def importing_in_parts(module: str, begun: set[str] | None = None) -> Iterator[None]:
    """Import a module of hvgui, and before it each one that it imports, one per step."""
    begun = set() if begun is None else begun
    if module in sys.modules or module in begun:
        return
    begun.add(module)
    for name in _imports_of(module):
        yield from importing_in_parts(name, begun)
    yield from importing(module)


def _imports_of(module: str) -> Iterator[str]:
    """Yield the modules of hvgui that a module imports, also with `from package import module`."""
    import pkgutil  # noqa: PLC0415  not before the first paint

    names = _names_in(module)
    for name in names:
        if not name.startswith("hvgui."):
            continue
        yield name
        for member in pkgutil.iter_modules(getattr(sys.modules.get(name), "__path__", ())):
            if member.name in names:
                yield f"{name}.{member.name}"


def _names_in(module: str) -> tuple[str, ...]:
    """Return the names at the top level of a module without running it. They include those of its imports."""
    spec = importlib.util.find_spec(module)
    if spec is None:
        return ()
    # The hook for the names of earlier releases keeps the real loader there.
    get_code = getattr(spec.loader_state or spec.loader, "get_code", None)
    code = None if get_code is None else get_code(module)
    return () if code is None else tuple(code.co_names)


def soon(name: str, parent: QObject, work: Callable[[], object]) -> QTimer:
    """Return a timer for a deferred call: `start` schedules it and `stop` cancels it."""
    return DeferredCall(name, parent, work)
