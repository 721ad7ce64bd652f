"""Calculates forecasts and other long answers in separate processes, so that the window stays responsive.

One forecast is calculated at a time and one waits. A newer one replaces the waiting one.
"""

from __future__ import annotations

import ctypes
import logging
import multiprocessing
import threading
import time
from collections.abc import Callable
from concurrent.futures import Executor, Future, InvalidStateError, ProcessPoolExecutor, ThreadPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from functools import partial
from math import inf
from multiprocessing.sharedctypes import RawValue
from pathlib import Path
from typing import Any, ClassVar, Protocol, TypeVar

from hvgui.engine.saving import saved_world
from hvgui.lab.file.reading import RestorePoint, restore_world
from hvgui.lab.forecasts.forecast import Asked, forecast_of
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import Forecast
from hvgui.lab.workers.pacing import SLICE_SECONDS, rest_seconds
from hvgui.lab.workers.process_pool import initialize_worker
from hvgui.lab.workers.progress import RemoteCalculation, SharedProgress

WARM_UP_AFTER_SECONDS = 1.0
"""The process starts after the window's first second, so that neither startup nor the first forecast has to wait."""

WORKERS = 2
"""Maximum processes. The second starts only if a past state or a plan is needed while a forecast is running."""
CLOSED = "The lab has been closed."

_T = TypeVar("_T")
ProgressCallback = Callable[[float], None]
"""Call this often with the progress (0..1). It raises an exception if the result is no longer wanted."""
Work = Callable[[bytes, ProgressCallback], _T]
"""A question about a world, which it gets as a saved state."""

_log = logging.getLogger(__name__)


class SharedFlag(Protocol):
    """A boolean value that processes share (`multiprocessing.sharedctypes.RawValue`)."""

    value: bool


class _Wanted:
    """A forecast that is waiting for its turn."""

    def __init__(self, data: bytes, request: Asked, answer: Future[Forecast]) -> None:
        self.data, self.request, self.answer = data, request, answer


class ForecastPool:
    """Calculates forecasts, the newest first. Any thread may call it."""

    def __init__(self, executor: Executor | None = None) -> None:
        self._lock = threading.Lock()
        self._executor = executor
        self._is_ours = executor is None
        self._busy: _Wanted | None = None
        self._next: _Wanted | None = None
        self._newest: Future[Forecast] | None = None
        self._timer: threading.Timer | None = None
        self._is_closed = False
        self._ending: threading.Thread | None = None
        """Shuts down a pool that is no longer usable."""
        self._stop: SharedFlag | None = None
        """Shared with the process, which abandons its current work when this is set."""
        self._courses = SharedProgress()

    @property
    def are_in_processes(self) -> bool:
        """Return whether forecasts come from separate processes. False before the first one."""
        return _is_process(self._executor)

    def warm_up(self, after_seconds: float = WARM_UP_AFTER_SECONDS) -> None:
        """Start the process soon, so that the first forecast is fast."""
        with self._lock:
            if self._executor is not None or self._timer is not None or self._is_closed:
                return
            self._timer = threading.Timer(after_seconds, self._warm_up)
            self._timer.name, self._timer.daemon = "hvgui-forecast-warm-up", True
            self._timer.start()

    def forecast(self, seen: Future[bytes], request: Asked) -> Future[Forecast]:
        """Return the forecast for a state that is passed later. It cancels an older one that hasn't begun."""
        answer: Future[Forecast] = Future()
        with self._lock:
            older, self._newest = self._newest, answer
        if older is not None:
            older.cancel()
        seen.add_done_callback(lambda done: self._take(done, request, answer))
        return answer

    def carry(
        self, function: Callable[[RestorePoint, Path], bytes], kept: RestorePoint, path: Path
    ) -> RemoteCalculation[bytes]:
        """Calculate another moment of the lab alongside the forecasts."""
        try:
            executor = self._ready()
            if not self._is_ours:
                return RemoteCalculation(executor.submit(function, kept, path))
            place = self._courses.begin()
            if _is_process(executor):
                work = executor.submit(_carried, kept, path, place)
            else:
                work = executor.submit(_go, self._courses, kept, path, place, DutyCycle())
        except (OSError, RuntimeError) as error:
            if self._fall_back(error):
                return self.carry(function, kept, path)
            raise
        work.add_done_callback(self._notice_broken)
        return RemoteCalculation(work, partial(self._courses.fraction, place), partial(self._courses.cancel, place))

    def beside(self, work: Work[_T], data: bytes) -> RemoteCalculation[_T]:
        """Answer a question about a saved state alongside the forecasts.

        If its process crashes, the future has a BrokenProcessPool. Raises RuntimeError after `close`.
        """
        try:
            executor = self._ready()
            if not self._is_ours:
                return RemoteCalculation(executor.submit(work, data, _nobody_asks))
            place = self._courses.begin()
            if _is_process(executor):
                answer = executor.submit(_worked, work, data, place)
            else:
                answer = executor.submit(work, data, _progress_callback(self._courses, place, self._pause_in_thread()))
        except (OSError, RuntimeError) as error:
            if self._fall_back(error):
                return self.beside(work, data)
            raise
        answer.add_done_callback(self._notice_broken)
        return RemoteCalculation(answer, partial(self._courses.fraction, place), partial(self._courses.cancel, place))

    def _notice_broken(self, answer: Future[Any]) -> None:
        error = None if answer.cancelled() else answer.exception()
        if isinstance(error, BrokenProcessPool):
            self._fall_back(error)

    def close(self) -> None:
        """Cancel everything and end the processes."""
        with self._lock:
            self._is_closed = True
            if self._stop is not None:
                self._stop.value = True
            timer, waiting, executor, ending = self._timer, self._next, self._executor, self._ending
            self._next = None
        if ending is not None:
            ending.join()
        if timer is not None:
            timer.cancel()
            timer.join()
            # The warm-up may have created it in the meantime, just before it noticed the shutdown.
            executor = self._executor
        if waiting is not None:
            waiting.answer.cancel()
        if executor is not None and self._is_ours:
            executor.shutdown(wait=True, cancel_futures=True)

    def _take(self, seen: Future[bytes], request: Asked, answer: Future[Forecast]) -> None:
        error = LabError(CLOSED) if seen.cancelled() else seen.exception()
        if error is not None:
            _fail(answer, error)
            return
        with self._lock:
            replaced, self._next = self._next, _Wanted(seen.result(), request, answer)
        if replaced is not None:
            replaced.answer.cancel()
        self._go_on()

    def _go_on(self) -> None:
        """Start the waiting forecast, unless one is running."""
        with self._lock:
            if self._busy is not None or self._next is None or self._is_closed:
                return
            wanted, self._next = self._next, None
            if not wanted.answer.set_running_or_notify_cancel():
                return
            self._busy = wanted
        self._begin(wanted)

    def _begin(self, wanted: _Wanted, *, again: bool = False) -> None:
        try:
            executor = self._ready()
            work = executor.submit(self._work_of(executor), wanted.data, wanted.request)
        except (OSError, RuntimeError) as error:
            if again or not self._fall_back(error):
                self._done(wanted)
                _fail(wanted.answer, LabError(f"Can't calculate a forecast: {error}."))
                return
            self._begin(wanted, again=True)
            return
        work.add_done_callback(lambda done: self._finish(done, wanted))

    def _finish(self, work: Future[Forecast], wanted: _Wanted) -> None:
        error = LabError(CLOSED) if work.cancelled() else work.exception()
        if isinstance(error, BrokenProcessPool) and self._fall_back(error):
            self._begin(wanted, again=True)
            return
        self._done(wanted)
        if error is not None:
            _fail(wanted.answer, error)
        else:
            wanted.answer.set_result(work.result())
        self._go_on()

    def _done(self, wanted: _Wanted) -> None:
        with self._lock:
            if self._busy is wanted:
                self._busy = None

    def _ready(self) -> Executor:
        with self._lock:
            if self._is_closed:
                raise RuntimeError("the lab has been closed")
            if self._executor is None:
                self._stop = RawValue(ctypes.c_bool, False)
                self._executor = ProcessPoolExecutor(
                    WORKERS,
                    mp_context=multiprocessing.get_context("spawn"),
                    initializer=_settle_in,
                    initargs=(self._stop, self._courses),
                )
            return self._executor

    def _work_of(self, executor: Executor) -> Callable[[bytes, Asked], Forecast]:
        if isinstance(executor, ThreadPoolExecutor):
            return self._in_thread
        return _in_process if self._is_ours else forecast_of

    def _in_thread(self, data: bytes, request: Asked) -> Forecast:
        return forecast_of(data, request, self._pause_in_thread())

    def _pause_in_thread(self) -> Callable[[], None]:
        duty = DutyCycle()

        def pause() -> None:
            if self._is_closed:
                raise LabError(CLOSED)
            duty()

        return pause

    def _fall_back(self, error: BaseException) -> bool:
        """Use a thread for forecasts from now on.

        Returns False if that is already so, or forecasts are no longer wanted.

        From Python 3.12.1 on, a broken pool notifies its waiters while it holds the lock that `shutdown` takes. The
        current thread may be the pool's own, so another thread shuts it down.
        """
        with self._lock:
            if self._is_closed or isinstance(self._executor, ThreadPoolExecutor):
                return False
            broken, self._executor = self._executor, ThreadPoolExecutor(1, thread_name_prefix="hvgui-forecast")
            if broken is not None:
                self._ending = threading.Thread(target=broken.shutdown, name="hvgui-forecast-ending", daemon=True)
                self._ending.start()
        _log.info("forecasts come from a thread: %s", error)
        return True

    def _warm_up(self) -> None:
        with self._lock:
            if self._executor is not None:
                return  # a forecast was already requested, so a second process would be wasted
        try:
            self._ready().submit(_be_warm)
        except (OSError, RuntimeError) as error:
            self._fall_back(error)


class DutyCycle:
    """Pauses a long calculation regularly, so that the window stays responsive."""

    def __init__(
        self, clock: Callable[[], float] = time.monotonic, sleep: Callable[[float], None] = time.sleep
    ) -> None:
        self._clock, self._sleep = clock, sleep
        self._since = clock()

    def __call__(self) -> None:
        """Pause if it's time to. Call it between steps."""
        worked = self._clock() - self._since
        if worked >= SLICE_SECONDS:
            self._sleep(rest_seconds(worked))
            self._since = self._clock()


class _Process:
    """The state of a forecast process."""

    stop: ClassVar[SharedFlag]
    courses: ClassVar[SharedProgress]


def _in_process(data: bytes, request: Asked) -> Forecast:
    return forecast_of(data, request, _drop_if_closed)


def _is_process(executor: Executor | None) -> bool:
    return isinstance(executor, ProcessPoolExecutor)


def _carried(kept: RestorePoint, path: Path, place: int) -> bytes:
    """Restore the world at another moment. Runs in the worker process."""
    return _go(_Process.courses, kept, path, place, _drop_if_closed)


def _go(courses: SharedProgress, kept: RestorePoint, path: Path, place: int, pause: Callable[[], None]) -> bytes:
    if not kept.commands and kept.reached_ns == kept.checkpoint_ns:
        return kept.world
    return saved_world.snapshot(
        restore_world(kept, path, max_seconds=inf, on_progress=_progress_callback(courses, place, pause))
    )


def _worked(work: Work[_T], data: bytes, place: int) -> _T:
    """Answer a question. Runs in the worker process."""
    return work(data, _progress_callback(_Process.courses, place, _drop_if_closed))


def _progress_callback(courses: SharedProgress, place: int, pause: Callable[[], None]) -> ProgressCallback:
    def on_progress(fraction: float) -> None:
        courses.report(place, fraction)
        pause()

    return on_progress


def _nobody_asks(_: float) -> None:
    """Ignore the progress, which the owner of a borrowed executor doesn't need."""


def _drop_if_closed() -> None:
    if _Process.stop.value:
        raise LabError(CLOSED)


def _be_warm() -> None:
    """Do nothing. Calling it makes the process import everything that it needs."""


def _settle_in(stop: SharedFlag, courses: SharedProgress) -> None:
    """Initialize the worker process: see `settle_in`."""
    _Process.stop, _Process.courses = stop, courses
    initialize_worker()


def _fail(answer: Future[Forecast], error: BaseException) -> None:
    try:
        answer.set_exception(error)
    except InvalidStateError:
        _log.debug("this forecast is no longer wanted")
