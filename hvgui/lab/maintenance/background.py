"""Calculates maintenance plans for the window in worker processes, one plan at a time.

`PlanRunner.begin` returns a `PlanInProgress`, which the window polls for progress and for the results so far. A user
tries one choice after the other, so the processes and the simulated state at the start of the maintenance window are
kept until `PlanRunner.release`.
"""

import contextlib
import itertools
import os
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from queue import SimpleQueue
from typing import Any, NamedTuple

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.maintenance_plan import (
    MaintenanceChoices,
    MaintenanceForecast,
    NightSoFar,
    NodeNight,
    NodeResult,
    SimulatedNight,
    Stage,
)
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.forecast_pool import ForecastPool
from hvgui.lab.maintenance.choices import filled_in, window_of
from hvgui.lab.maintenance.first_estimate import is_worth_estimating
from hvgui.lab.maintenance.night import Job
from hvgui.lab.maintenance.planning import PlanCanceledError, Planner, Results, run_job
from hvgui.lab.messages.errors import CLOSED, LabError, fail_future, resolve_future
from hvgui.lab.what_if.background import MAX_WORKERS, encoded
from hvgui.lab.workers.process_pool import ProgressCallback, WorkerPool, pool_size
from hvgui.lab.workers.progress import RemoteCalculation

_Calculate = Callable[[bytes, Job], RemoteCalculation[object]]
_JOBS_OF_FIRST_RESULT = 2
"""Running to the window's start, and the night itself. An estimate comes on top."""
_SHARES = {Stage.FIRST_RUN: 0.3, Stage.WAYS_OUT: 0.05, Stage.RANGE: 0.35, Stage.RISKS: 0.1, Stage.SHORTCUTS: 0.2}
"""How much of the progress bar each stage gets. The first gets more than its time, because users wait for it."""
_SHARE_BEFORE_START = 0.2
"""The part of the first stage's share that goes to simulating the hours until maintenance starts."""
_REPORT_DECODER = msgspec.json.Decoder(NightSoFar)


class PlanInProgress:
    """A plan that is being calculated. Any thread may use it."""

    def __init__(self, choices: MaintenanceChoices) -> None:
        self.choices = choices
        self.answer: Future[MaintenanceForecast] = Future()
        """The final forecast, or the results so far if planning was canceled. It may fail with a LabError."""
        self.cluster: Cluster | None = None
        """The cluster that the plan is made for. It must not be changed. None until the world has been received."""
        self.state: bytes | None = None
        """The saved state that it is made from."""
        self.progress = (Stage.FIRST_RUN, 0, 0)
        """The present stage, and the numbers of its finished and total jobs. It has none before the window's start."""
        self.fraction = 0.0
        """The progress of all stages, 0..1."""
        self.is_called_off = False
        self.estimate: SimulatedNight | None = None
        """The rough night from `first_estimate.py`, if one was calculated."""
        self._planner: Planner | None = None
        self._now_ns = 0
        self._read_reports: Callable[[], bytes] = bytes
        """Returns the progress reports of the run to the window's start, and then those of the first night."""
        self._finished: SimpleQueue[Future[Any] | None] = SimpleQueue()

    @property
    def forecast(self) -> MaintenanceForecast | None:
        """Return the results so far. It's a new object whenever they have changed."""
        return None if self._planner is None else self._planner.forecast

    def activity(self) -> tuple[str, float]:
        """Return the text for a progress bar, and its value, 0..1."""
        so_far = None if self.forecast is not None else self._reported_progress()
        if so_far is None or self.cluster is None:
            return self.progress[0].activity, self.fraction
        start_ns = window_of(self.choices)[0]
        count = len(self.choices.nodes)
        if so_far.time_ns < start_ns:
            text = f"Simulating the time until {self.cluster.calendar.date_and_time(start_ns)}"
            share = _SHARE_BEFORE_START * (so_far.time_ns - self._now_ns) / (start_ns - self._now_ns)
        else:
            text = f"Simulating node {min(count, len(so_far.nodes) + 1):,} of {count:,}"
            share = _SHARE_BEFORE_START + (1 - _SHARE_BEFORE_START) * len(so_far.nodes) / count
        return text, _SHARES[Stage.FIRST_RUN] * share

    def unfinished(self) -> MaintenanceForecast | None:
        """Return a partial forecast for the chart: the estimate, or the nodes simulated so far. None: nothing yet."""
        cluster = self.cluster
        estimate = self.estimate
        so_far = self._reported_progress() if estimate is None else NightSoFar(estimate.end_ns, estimate.nodes)
        if so_far is None or cluster is None or not so_far.nodes:
            return None
        start_ns, end_ns = window_of(self.choices)
        done = {node_night.node: node_night for node_night in so_far.nodes}
        nodes = tuple(
            done.get(node) or NodeNight(node, cluster.nodes[node].name, NodeResult.NOT_REACHED)
            for node in self.choices.nodes
        )
        return MaintenanceForecast(
            cluster=cluster.name,
            calendar=cluster.calendar,
            title="",
            time_ns=self._now_ns,
            choices=self.choices,
            start_ns=start_ns,
            end_ns=end_ns,
            night=SimulatedNight(0, start_ns, so_far.time_ns, "It hasn't been simulated to its end.", nodes),
            stages=(),
        )

    def _reported_progress(self) -> NightSoFar | None:
        """Return how far the worker has simulated, according to its reports."""
        if self._planner is None:
            return None
        reports = _REPORT_DECODER.decode_lines(self._read_reports())
        _, _, job_count = self.progress
        at_least_ns = window_of(self.choices)[0] if job_count else self._now_ns
        nodes = tuple(node for report in reports for node in report.nodes)
        times_ns = [report.time_ns for report in reports]
        return NightSoFar(max([at_least_ns, *times_ns]), nodes)

    def cancel(self) -> None:
        """Cancel planning. Its results so far are kept."""
        self.is_called_off = True
        self._finished.put(None)

    # For the thread that plans

    def planner(self, world: World, calculate: _Calculate, workers: int) -> Planner:
        """Create the planner of this plan. Raises PlanError if the choices aren't valid."""
        self.choices = filled_in(world.cluster, world.now_ns, self.choices)
        self.cluster = world.cluster
        self._now_ns = world.now_ns
        self._planner = Planner(world, self.choices, partial(self._run_jobs, calculate, workers), self._on_progress)
        return self._planner

    def _on_progress(self, stage: Stage, done: int, total: int) -> bool:
        """Update the progress bar's value, and return whether planning should continue."""
        earlier_stages = itertools.takewhile(lambda other: other is not stage, Stage)
        earlier_share = sum(_SHARES[earlier] for earlier in earlier_stages)
        self.progress = (stage, done, total)
        share = done / max(1, total)
        if stage is Stage.FIRST_RUN:
            share = float(self.forecast is not None)  # Until then, `activity` follows the night's own reports.
        self.fraction = max(self.fraction, earlier_share + _SHARES[stage] * share)
        return not self.is_called_off

    def _run_jobs(self, calculate: _Calculate, workers: int, state: bytes, jobs: Sequence[Job]) -> Results:
        # Only as many jobs as there are workers are submitted, so that each can be canceled while it runs.
        waiting = enumerate(jobs)
        running: dict[Future[Any], tuple[int, RemoteCalculation[object]]] = {}
        try:
            while not self.is_called_off:
                for number, job in itertools.islice(waiting, workers - len(running)):
                    calculation = calculate(state, job)
                    running[calculation.future] = (number, calculation)
                    if number == 0 and self.forecast is None:
                        self._read_reports = calculation.news
                    calculation.future.add_done_callback(self._finished.put)
                if not running:
                    return
                finished = self._finished.get()  # None: `cancel` has woken this thread.
                if finished is not None and finished in running:
                    number, _ = running.pop(finished)
                    yield number, finished.result()
            raise PlanCanceledError
        finally:
            for future, (_, calculation) in running.items():
                calculation.cancel()
                future.cancel()


class _SavedStart(NamedTuple):
    """The state at the start of a maintenance window, which later plans from the same present can reuse."""

    present_state: bytes
    start_ns: int
    state_at_start: bytes


class PlanRunner:
    """Calculates plans. A newer one cancels the one before. Any thread may call it."""

    def __init__(self, workers: int | None = None, forecasts: ForecastPool | None = None) -> None:
        """`forecasts`: a pool whose process runs already. It calculates the first result while our own ones start."""
        self._forecasts = forecasts
        self._workers = pool_size(workers or min(MAX_WORKERS, os.cpu_count() or 1))
        self._lock = threading.Lock()
        self._newest: PlanInProgress | None = None
        self._thread = ThreadPoolExecutor(1, thread_name_prefix="hvgui-maintenance")
        self._pool: WorkerPool | None = None
        self._saved_start: _SavedStart | None = None

    def begin(self, seen: Future[World], choices: MaintenanceChoices) -> PlanInProgress:
        """Start planning as soon as `seen` has a copy of the world."""
        planning = PlanInProgress(choices)
        self._replace_newest(planning)
        seen.add_done_callback(partial(self._start, planning))
        return planning

    def release(self) -> None:
        """Cancel planning and end the processes, without waiting. Another plan starts them again."""
        if self._replace_newest(None):
            with contextlib.suppress(RuntimeError):  # It has been closed.
                self._thread.submit(self._end_processes)

    def close(self) -> None:
        """Cancel everything, and wait until all processes have ended."""
        self._replace_newest(None)
        self._thread.shutdown()
        self._end_processes()

    def _replace_newest(self, planning: PlanInProgress | None) -> bool:
        """Cancel the newest plan, and return whether there was one."""
        with self._lock:
            before, self._newest = self._newest, planning
        if before is not None:
            before.cancel()
        return before is not None

    def _end_processes(self) -> None:
        pool = self._pool
        self._pool = None
        self._saved_start = None
        if pool is not None:
            pool.shutdown()

    def _start(self, planning: PlanInProgress, seen: Future[World]) -> None:
        try:
            self._thread.submit(self._work, planning, seen)
        except RuntimeError:
            fail_future(planning.answer, LabError(CLOSED))

    def _work(self, planning: PlanInProgress, seen: Future[World]) -> None:
        try:
            if seen.cancelled():
                raise LabError(CLOSED)
            resolve_future(planning.answer, self._plan(planning, seen.result()))
        except Exception as error:  # noqa: BLE001 - whatever it is, it belongs to whoever asked
            fail_future(planning.answer, error)

    def _plan(self, planning: PlanInProgress, world: World) -> MaintenanceForecast:
        if planning.is_called_off:
            raise PlanCanceledError
        is_first_plan = self._pool is None
        if self._pool is None:
            self._pool = WorkerPool(self._workers, is_low_priority=True, closed_error=PlanCanceledError)
        pool = self._pool
        # While the plan's own processes start, that of the forecasts calculates the first result.
        running_pool = None
        if is_first_plan and self._forecasts is not None and self._forecasts.runs_to_lend(len(world.cluster.vms)):
            running_pool = self._forecasts

        job_numbers = itertools.count(1)
        jobs_of_first_result = _JOBS_OF_FIRST_RESULT

        def calculate(state: bytes, job: Job) -> RemoteCalculation[object]:
            if running_pool is None or (number := next(job_numbers)) > jobs_of_first_result:
                return pool.calculate(partial(run_job, state, job))
            calculation = running_pool.beside(partial(_run_beside, job), state)
            if number == jobs_of_first_result:
                calculation.future.add_done_callback(lambda _: _start_processes(pool, 1))
            return calculation

        planner = planning.planner(world, calculate, self._workers)
        # Two processors are left for the night and for the job beside it, which starts a process of its own.
        _start_processes(pool, 0 if running_pool is None else self._workers - 2)
        state = planning.state = encoded(world, lambda: planning.is_called_off)
        if state is None:
            raise PlanCanceledError
        start_ns = window_of(planning.choices)[0]
        saved = self._saved_start
        if saved is not None and (saved.present_state, saved.start_ns) != (state, start_ns):
            saved = None
        if is_worth_estimating(world.cluster):
            jobs_of_first_result += 1
            planning.estimate = planner.first_estimate(state if saved is None else saved.state_at_start)
        if saved is None:
            saved = self._saved_start = _SavedStart(state, start_ns, planner.state_at_start(state))
        return planner.plan(saved.state_at_start)


def _run_beside(job: Job, state: bytes, on_progress: ProgressCallback) -> object:
    return run_job(state, job, on_progress)


def _start_processes(pool: WorkerPool, count: int) -> None:
    with contextlib.suppress(RuntimeError):  # It has been closed.
        for _ in range(count):
            pool.submit(_do_nothing)


def _do_nothing() -> None:
    """Do nothing. Calling it makes a process start, and import everything that it needs."""
