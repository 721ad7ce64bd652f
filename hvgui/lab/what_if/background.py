"""Runs what-if analyses for the window, one at a time, and returns each result as soon as it's there.

The first trials run in the process of the forecasts, because starting one takes longer than all of a small study. The
processes for the rest belong to one study and end with it, because between studies they would only use memory. If no
process is available, a thread runs the remaining trials, pausing as the engine does.
"""

import os
import threading
import time
from collections import deque
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from functools import partial
from queue import SimpleQueue
from typing import Any, cast

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.what_if import RoomLeft, WhatIfCase, WhatIfOutcome, WhatIfReport
from hvgui.cluster.values.ids import VmId
from hvgui.engine.metrics import node_cpu_shares
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.forecast_pool import ForecastPool
from hvgui.lab.messages.errors import CLOSED, LabError, fail_future, resolve_future
from hvgui.lab.what_if.analysis import report_of
from hvgui.lab.what_if.trial import (
    load_world,
    remaining_capacity,
    remaining_capacity_from_state,
    run_trial,
    run_trial_from_state,
)
from hvgui.lab.what_if.trial_verdicts import with_verdict
from hvgui.lab.workers.pacing import DutyCycle
from hvgui.lab.workers.process_pool import ProgressCallback, WorkerPool, between_steps, pool_size, worker_data
from hvgui.lab.workers.progress import RemoteCalculation
from hvgui.requests.verdicts.failures import FailureVerdicts

MAX_WORKERS = 8
"""Each worker holds its own copy of the world."""


class StudyCanceledError(LabError):
    """The analysis was canceled."""


class Study:
    """An analysis in progress. Any thread may use it."""

    def __init__(self, cases: Sequence[WhatIfCase], like: VmId | None) -> None:
        self.cases = tuple(cases)
        self.like = like
        self.answer: Future[WhatIfReport] = Future()
        """The report. If the study was canceled, it has the results up to then. It may hold a LabError.
        Canceling this future cancels the study."""
        self.time_ns: int | None = None
        """The lab time at which all trials start. None until the world has been received."""
        self.cluster: Cluster | None = None
        """The cluster at that time, for names. It must not be changed."""
        self.is_called_off = False
        self.took: list[tuple[WhatIfCase, float]] = []
        """The finished trials, with the seconds that each took in its worker."""
        self.workers = 1
        """How many trials run at the same time."""
        self._unread_outcomes: deque[WhatIfOutcome] = deque()
        self._outcomes: dict[int, WhatIfOutcome] = {}
        self._room: RoomLeft | None = None
        self._finished_futures: SimpleQueue[Future[Any] | None] = SimpleQueue()
        self.answer.add_done_callback(self._cancel_if_unwanted)

    @property
    def done(self) -> int:
        """Return the number of finished cases."""
        return len(self._outcomes)

    def news(self) -> tuple[WhatIfOutcome, ...]:
        """Return the results since the last call."""
        news: list[WhatIfOutcome] = []
        while self._unread_outcomes:
            news.append(self._unread_outcomes.popleft())
        return tuple(news)

    def cancel(self) -> None:
        """Cancel the analysis. Its results so far are kept."""
        self.is_called_off = True
        self._finished_futures.put(None)

    def _cancel_if_unwanted(self, answer: Future[WhatIfReport]) -> None:
        if answer.cancelled():
            self.cancel()

    # For the thread that runs the study

    @property
    def left(self) -> dict[int, WhatIfCase]:
        """Return the numbers of the cases that haven't been tried yet."""
        return {number: case for number, case in enumerate(self.cases) if number not in self._outcomes}

    def take_room(self, room: RoomLeft | None) -> None:
        """Record the remaining capacity."""
        self._room = room

    def time(self, number: int, seconds: float) -> None:
        """Record how long a trial took. Call it before `take`."""
        self.took.append((self.cases[number], seconds))

    def take(self, number: int, outcome: WhatIfOutcome) -> None:
        """Record the outcome of a trial."""
        self._outcomes[number] = outcome
        self._unread_outcomes.append(outcome)

    def hear(self, future: Future[Any]) -> None:
        """Queue a worker's finished future."""
        self._finished_futures.put(future)

    def wait(self) -> Future[Any] | None:
        """Return the next finished future, or None if the study was canceled."""
        return self._finished_futures.get()

    def end(self, world: World) -> None:
        """Answer with the results so far, unless the answer is no longer wanted."""
        if self.answer.done():
            return
        outcomes = [self._outcomes[number] for number in sorted(self._outcomes)]
        shares = node_cpu_shares(world)
        report = report_of(world.cluster, world.now_ns, outcomes, len(self.cases), self._room, cpu_shares=shares)
        resolve_future(self.answer, report)


class StudyRunner:
    """Runs analyses. A newer one cancels the one before. Any thread may call it."""

    def __init__(self, workers: int | None = None, forecasts: ForecastPool | None = None) -> None:
        """`forecasts`: a pool whose process runs already."""
        self._forecasts = forecasts
        self._workers = pool_size(workers or min(MAX_WORKERS, os.cpu_count() or 1))
        self._lock = threading.Lock()
        self._newest: Study | None = None
        self._threads: list[threading.Thread] = []
        self._is_closed = False

    def begin(self, seen: Future[World], cases: Sequence[WhatIfCase], like: VmId | None = None) -> Study:
        """Return a new analysis, which starts as soon as the future `seen` has the world to analyze."""
        study = Study(cases, like)
        with self._lock:
            before, self._newest = self._newest, study
        if before is not None:
            before.cancel()
        seen.add_done_callback(lambda done: self._start(done, study))
        return study

    def close(self) -> None:
        """Cancel everything, and wait until all processes have ended."""
        with self._lock:
            self._is_closed = True
            study = self._newest
            threads = tuple(self._threads)
        if study is not None:
            study.cancel()
        for thread in threads:
            thread.join()

    def _start(self, state: Future[World], study: Study) -> None:
        error = LabError(CLOSED) if state.cancelled() else state.exception()
        with self._lock:
            if error is None and self._is_closed:
                error = LabError(CLOSED)
            if error is None:
                world = state.result()
                study.cluster = world.cluster
                study.time_ns = world.now_ns
                thread = threading.Thread(target=self._work, args=(world, study), name="hvgui-what-if", daemon=True)
                self._threads = [other for other in self._threads if other.is_alive()]
                self._threads.append(thread)
                thread.start()
        if error is not None:
            fail_future(study.answer, error if isinstance(error, Exception) else LabError(str(error)))

    def _work(self, world: World, study: Study) -> None:
        """Run the study. This runs on the study's thread."""
        try:
            data = encoded(world, lambda: study.is_called_off)
            if data is not None:
                self._run(world, data, study)
            study.end(world)
        except Exception as error:  # noqa: BLE001 - whatever it is, it belongs to whoever asked
            fail_future(study.answer, error)

    def _run(self, world: World, data: bytes, study: Study) -> None:
        forecasts = self._forecasts
        if forecasts is not None and (lent_runs := forecasts.runs_to_lend(len(world.cluster.vms))):
            _run_first_trials(forecasts, data, study, lent_runs)
            if not study.left and not study.is_called_off:
                _find_room(forecasts, data, study)
                return
        if not study.is_called_off:
            _run_trials(world, data, study, min(self._workers, len(study.left) + 1))


def encoded(world: World, is_canceled: Callable[[], bool]) -> bytes | None:
    """Encode the world as bytes, pausing in between. Returns None if it is canceled in the meantime."""
    duty = DutyCycle()
    data = b""
    for data in saved_world.in_pieces(world):  # noqa: B007 - the last piece is the whole
        if is_canceled():
            return None
        duty()
    return data


def _run_first_trials(forecasts: ForecastPool, data: bytes, study: Study, count: int) -> None:
    for number, case in enumerate(study.cases[:count]):
        trial = forecasts.beside(partial(_timed_trial_from_state, case=case), data)
        if not _has_finished(trial, study):
            return
        outcome, seconds = trial.future.result()
        study.time(number, seconds)
        study.take(number, outcome)


def _find_room(forecasts: ForecastPool, data: bytes, study: Study) -> None:
    room = forecasts.beside(partial(remaining_capacity_from_state, like=study.like), data)
    if _has_finished(room, study):
        study.take_room(room.future.result())


def _has_finished(calculation: RemoteCalculation[Any], study: Study) -> bool:
    """Wait for a calculation. If the study is canceled first, cancel it too and return False."""
    calculation.future.add_done_callback(study.hear)
    if study.wait() is None:
        calculation.cancel()
        calculation.future.cancel()
        return False
    return True


def _run_trials(world: World, data: bytes, study: Study, workers: int) -> None:
    load = partial(load_world, data)
    canceled = partial(StudyCanceledError, "The analysis was canceled.")
    with WorkerPool(workers, load=load, is_low_priority=True, closed_error=canceled) as pool:
        study.workers = workers
        _collect_results(pool, study)
        pool.stop()
        # The caller doesn't have to wait until the processes have ended.
        study.end(world)


def _collect_results(pool: WorkerPool, study: Study) -> None:
    """Submit all trials and collect their results, until none are left or the study is canceled."""
    numbers: dict[Future[tuple[WhatIfOutcome, float]], int] = {}
    waiting = len(study.left) + 1  # the trials, and the remaining capacity
    for number, case in study.left.items():
        future = pool.submit(_timed_trial, case)
        numbers[future] = number
        future.add_done_callback(study.hear)
    # Last, because only the report needs it.
    room = pool.submit(_remaining_capacity, study.like)
    room.add_done_callback(study.hear)
    while waiting and not study.is_called_off:
        finished = study.wait()
        if finished is None:
            return
        waiting -= 1
        if not pool.uses_processes:
            study.workers = 1
        if finished is room:
            study.take_room(room.result())
        else:
            outcome, seconds = finished.result()
            study.time(numbers[finished], seconds)
            study.take(numbers[finished], outcome)


def _world_of_worker() -> tuple[World, FailureVerdicts]:
    between_steps()
    return cast("tuple[World, FailureVerdicts]", worker_data())


def _timed_trial(case: WhatIfCase) -> tuple[WhatIfOutcome, float]:
    world, verdicts = _world_of_worker()
    began = time.perf_counter()
    return with_verdict(verdicts, run_trial(world, case, between_steps)), time.perf_counter() - began


def _timed_trial_from_state(
    data: bytes, on_progress: ProgressCallback, *, case: WhatIfCase
) -> tuple[WhatIfOutcome, float]:
    began = time.perf_counter()
    return run_trial_from_state(data, on_progress, case=case), time.perf_counter() - began


def _remaining_capacity(like: VmId | None) -> RoomLeft | None:
    world, _ = _world_of_worker()
    return remaining_capacity(world.cluster, like)
