"""Plans maintenance in stages. `plan_maintenance` is the entry point, and `Planner` runs the stages:

1. The night with the lab's own random seed (`night.py`).
2. The alternatives for its findings (`alternatives.py`).
3. The same night with other seeds, which gives the range of its end (`findings_of_all_runs.py`).
4. What happens if a node fails meanwhile (`risks.py`).
5. Other choices that save time (`shortening.py`).

The simulating is done by *jobs*, which may run in other processes. They always get the world as a saved state, so that
the results are the same wherever they are calculated.
"""

from collections.abc import Callable, Collection, Generator, Sequence
from concurrent.futures import Executor, as_completed
from contextlib import closing
from functools import lru_cache, partial
from typing import Any

import msgspec
from msgspec.structs import replace

from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.maintenance_plan import (
    RUNS,
    CanLose,
    MaintenanceChoices,
    MaintenanceForecast,
    NightFinding,
    NightSoFar,
    NodeResult,
    OtherRun,
    SimulatedNight,
    Stage,
    worst_first,
)
from hvgui.cluster.rules.measurements.calibration import accuracy_line
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.lab.maintenance.alternatives import is_uncertain, with_ways_out, with_ways_out_of_other_runs
from hvgui.lab.maintenance.choices import filled_in, node_nights, plan_title, window_of
from hvgui.lab.maintenance.data_sources import sources_of_plan
from hvgui.lab.maintenance.fault_tolerance import can_lose_of
from hvgui.lab.maintenance.findings_of_all_runs import with_runs
from hvgui.lab.maintenance.first_estimate import first_estimate
from hvgui.lab.maintenance.headline import headline_of
from hvgui.lab.maintenance.night import (
    Job,
    Rounds,
    Tried,
    kept_start,
    run_night,
    start_of_nights,
    try_seed,
    world_at_start,
)
from hvgui.lab.maintenance.night_as_read import findings_as_read, needed_changes
from hvgui.lab.maintenance.real_night import not_checked_at_night
from hvgui.lab.maintenance.risks import with_risks
from hvgui.lab.maintenance.shortening import with_shortcuts
from hvgui.lab.messages.errors import LabError
from hvgui.lab.what_if.trial import Pause
from hvgui.lab.workers.process_pool import ProgressCallback, between_steps, share_news
from hvgui.requests.nodes.maintenance import USUAL_SPREAD
from hvgui.requests.verdicts.assessment import N_MINUS_1, OF_AVERAGE_LOAD, assess

Results = Generator[tuple[int, Any]]
"""The number and the result of each job, as it ends. Closing it cancels the others."""
Workers = Callable[[bytes, Sequence[Job]], Results]
"""Runs jobs on a saved state."""
PlanWatcher = Callable[[Stage, int, int], bool]
"""Called with the numbers of finished and total jobs of a stage. Returning False cancels planning."""
EstimateReader = Callable[[SimulatedNight], None]
"""Called before any night is simulated, if one node's turn tells its length. See `first_estimate.py`."""
FirstNightReader = Callable[[MaintenanceForecast], None]
"""Called once, as soon as one night is simulated. The other nights can still change its answer."""

_USUAL = MaintenanceChoices()
_SEED_STEP = 1_000_003
"""Far apart, so that the plans of labs with the seeds 1, 2, 3 ... don't share their other runs."""
_MAX_REPORTS_BEFORE_START = 100
"""How many times, at most, the simulation up to the window's start reports its progress."""
_NEEDS_A_WHOLE_NIGHT = (Stage.RANGE, Stage.SHORTCUTS)


class PlanCanceledError(LabError):
    """Planning was canceled before there was a result."""

    def __init__(self, message: str = "Planning was canceled.") -> None:
        super().__init__(message)


def plan_maintenance(
    world: World,
    choices: MaintenanceChoices = _USUAL,
    executor: Executor | None = None,
    watch: PlanWatcher | None = None,
    *,
    runs: int = RUNS,
    stages: Collection[Stage] = tuple(Stage),
    on_estimate: EstimateReader | None = None,
    on_first_night: FirstNightReader | None = None,
) -> MaintenanceForecast:
    """Return the forecast of a plan, without changing the simulation. If it's canceled, it has the results so far.

    Raises PlanError if the choices aren't valid, and PlanCanceledError if it's canceled before the first result. If
    workers fail, the executor's exception is raised.
    """
    choices = filled_in(world.cluster, world.now_ns, choices)
    # In this process, because a worker takes longer to start than the estimate does.
    if on_estimate is not None and (estimate := first_estimate(world, between_steps, choices=choices)):
        on_estimate(estimate)
    workers = _inline_workers() if executor is None else partial(_run_in_executor, executor)
    planner = Planner(world, choices, workers, watch or (lambda *_: True))
    planner.on_first_night = on_first_night
    return planner.plan(planner.state_at_start(saved_world.snapshot(world)), runs, stages)


class Planner:
    """Calculates one forecast. Its own work is light: the jobs do the simulating."""

    def __init__(self, world: World, choices: MaintenanceChoices, workers: Workers, watch: PlanWatcher) -> None:
        """`choices` must come from `filled_in`."""
        self.forecast: MaintenanceForecast | None = None
        """What is known so far. Any thread may read it."""
        self.on_first_night: FirstNightReader | None = None
        self._cluster = world.cluster
        self._now_ns = world.now_ns
        self._seed = world.seed
        self._choices = choices
        self._workers = workers
        self._watch = watch

    def first_estimate(self, state: bytes) -> SimulatedNight | None:
        """Return a rough night to show early, given a saved state up to its start. See `first_estimate.py`."""
        with closing(self._workers(state, (partial(first_estimate, choices=self._choices),))) as results:
            night: SimulatedNight | None = next(results)[1]
        return night

    def state_at_start(self, state: bytes) -> bytes:
        """Return the saved state at the window's start, given the present one."""
        job = partial(_saved_at_start, start_ns=window_of(self._choices)[0])
        with closing(self._workers(state, (job,))) as results:
            at_start: bytes = next(results)[1]
        return at_start

    def plan(self, start: bytes, runs: int = RUNS, stages: Collection[Stage] = tuple(Stage)) -> MaintenanceForecast:
        """Calculate the stages, given the saved state at the window's start."""
        with_can_lose = Stage.RISKS in stages or Stage.SHORTCUTS in stages
        try:
            tried, forecast = self._first_stage(start, with_can_lose=with_can_lose)
            later_stages = [stage for stage in Stage if stage in stages and stage is not Stage.FIRST_RUN]
            for stage in later_stages:
                if forecast.night.is_completed or stage not in _NEEDS_A_WHOLE_NIGHT:
                    forecast = self._run_stage(stage, start, forecast, tried, runs, stages)
                forecast = self._publish(replace(forecast, stages=(*forecast.stages, stage)))
        except PlanCanceledError:
            if self.forecast is None:
                raise
            return self.forecast
        return forecast

    def _run_stage(
        self,
        stage: Stage,
        start: bytes,
        forecast: MaintenanceForecast,
        tried: Tried,
        runs: int,
        stages: Collection[Stage],
    ) -> MaintenanceForecast:
        """Return the forecast with the results of one of the later stages."""
        if stage is Stage.WAYS_OUT:
            return self._run_rounds(stage, start, with_ways_out(self._cluster, forecast, tried.findings))
        if stage is Stage.RANGE:
            return self._with_range(forecast, start, runs)
        if stage is Stage.RISKS:
            return self._run_rounds(stage, start, with_risks(self._cluster, forecast))
        return self._with_shortcuts(forecast, start, tries_ways_out=Stage.WAYS_OUT in stages)

    def _with_shortcuts(
        self, forecast: MaintenanceForecast, start: bytes, *, tries_ways_out: bool
    ) -> MaintenanceForecast:
        """Run the last stage. Before it come the alternatives for troubles that only other seeds have."""
        if tries_ways_out:
            # This may take all seeds again, so it comes after the risks, which it would hold up.
            rounds = with_ways_out_of_other_runs(self._cluster, forecast)
            forecast = self._publish(self._run_rounds(Stage.WAYS_OUT, start, rounds))
        return self._run_rounds(Stage.SHORTCUTS, start, with_shortcuts(self._cluster, forecast))

    def _first_stage(self, start: bytes, *, with_can_lose: bool) -> tuple[Tried, MaintenanceForecast]:
        """Simulate the night, and beside it how many nodes can be lost, and the night of the real cluster.

        The night doesn't wait for those.
        """
        functions: list[Callable[..., object]] = [_first_run]
        if with_can_lose:
            functions.append(can_lose_of)
        if self._cluster.readings.as_read.packed and not self._choices.has_failure:
            functions.append(findings_as_read)
        jobs: list[Job] = [partial(function, choices=self._choices) for function in functions]
        tried: Tried | None = None
        forecast: MaintenanceForecast | None = None
        can_lose: tuple[CanLose, ...] = ()
        as_read: tuple[NightFinding, ...] = ()
        self._report(Stage.FIRST_RUN, 0, len(jobs))
        with closing(self._workers(start, jobs)) as results:
            for done, (number, result) in enumerate(results, 1):
                if functions[number] is _first_run:
                    tried, basis = result
                    forecast = self._first_forecast(tried, basis)
                    if self.on_first_night is not None:
                        self.on_first_night(self._publish(forecast))
                elif functions[number] is can_lose_of:
                    can_lose = result
                else:
                    as_read = result
                if forecast is not None:
                    forecast = self._publish(replace(forecast, can_lose=can_lose))
                self._report(Stage.FIRST_RUN, done, len(jobs))
        if tried is None or forecast is None:
            raise AssertionError("the workers have ended without the night")
        if needed := tuple(needed_changes(tried.findings, as_read)):
            tried = replace(tried, findings=worst_first((*tried.findings, *needed)))
            forecast = self._publish(replace(forecast, findings=worst_first((*forecast.findings, *needed))))
        return tried, forecast

    def _first_forecast(self, tried: Tried, basis: str) -> MaintenanceForecast:
        start_ns, end_ns = window_of(self._choices)
        return MaintenanceForecast(
            cluster=self._cluster.name,
            title=plan_title(self._cluster, self._choices),
            time_ns=self._now_ns,
            choices=self._choices,
            start_ns=start_ns,
            end_ns=end_ns,
            night=tried.night,
            findings=tuple(
                replace(finding, ways_out=()) if is_uncertain(finding) else finding for finding in tried.findings
            ),
            basis=basis,
            not_checked=not_checked_at_night(self._cluster, self._choices.nodes, self._choices.unmovable),
            calendar=self._cluster.calendar,
        )

    def _with_range(self, forecast: MaintenanceForecast, start: bytes, runs: int) -> MaintenanceForecast:
        seeds = (self._seed + number * _SEED_STEP for number in range(1, runs))
        jobs = [partial(try_seed, choices=self._choices, seed=seed) for seed in seeds]
        others: list[OtherRun] = []
        self._report(Stage.RANGE, 0, len(jobs))
        with closing(self._workers(start, jobs)) as results:
            for _, other in results:
                others = sorted((*others, other), key=lambda other_run: other_run.seed)
                findings = with_runs(forecast.findings, self._cluster, self._choices, forecast.night, others)
                forecast = self._publish(replace(forecast, other_runs=tuple(others), findings=findings))
                self._report(Stage.RANGE, len(others), len(jobs))
        return forecast

    def _run_rounds[T](self, stage: Stage, start: bytes, rounds: Rounds[T]) -> T:
        """Run each round of jobs that a stage yields, send it their results, and return what it returns."""
        done = total = 0
        try:
            jobs = next(rounds)
            while True:
                total += len(jobs)
                self._report(stage, done, total)
                by_job: list[Any] = [None] * len(jobs)
                with closing(self._workers(start, jobs)) as results:
                    for number, result in results:
                        by_job[number] = result
                        done += 1
                        self._report(stage, done, total)
                jobs = rounds.send(by_job)
        except StopIteration as end:
            value: T = end.value
            return value

    def _publish(self, forecast: MaintenanceForecast) -> MaintenanceForecast:
        self.forecast = forecast = replace(forecast, headline=headline_of(forecast, self._cluster))
        return forecast

    def _report(self, stage: Stage, done: int, total: int) -> None:
        if not self._watch(stage, done, total):
            raise PlanCanceledError


# Jobs


def _saved_at_start(world: World, pause: Pause, *, start_ns: int) -> bytes:
    step_ns = (start_ns - world.now_ns) // _MAX_REPORTS_BEFORE_START
    due_ns = world.now_ns

    def report_time(fork: World) -> None:
        nonlocal due_ns
        if fork.now_ns > due_ns:
            due_ns = fork.now_ns + step_ns
            share_news(msgspec.json.encode(NightSoFar(fork.now_ns)))

    return saved_world.snapshot(world_at_start(world, start_ns, pause, on_step=report_time))


def _first_run(start: World, pause: Pause, *, choices: MaintenanceChoices) -> tuple[Tried, str]:
    """Return the night with the lab's own seed, and the sentences on its inputs and assumptions."""
    general = assess(start.cluster, failures=False)
    times = f"each node's times to install and restart vary by up to {100 * USUAL_SPREAD:.0f} %, which is an estimate"
    not_of_load = (clause for clause in general.assumed if clause != OF_AVERAGE_LOAD)
    assumed = ("guests have the load of those hours", times, "all updates succeed", *not_of_load)
    not_checked = tuple(check for check in general.not_checked if check != N_MINUS_1)
    of_night = not_checked_at_night(start.cluster, choices.nodes, choices.unmovable)
    not_checked = tuple(dict.fromkeys((*not_checked, *of_night)))
    reported: set[NodeId] = set()

    def report_nodes(world: World) -> None:
        if len(world.cluster.maintenance.done) > len(reported):
            nodes = node_nights(world.cluster, world.now_ns)
            new = tuple(node for node in nodes if node.result is NodeResult.DONE and node.node not in reported)
            reported.update(node.node for node in new)
            share_news(msgspec.json.encode(NightSoFar(world.now_ns, new)))

    run = run_night(start, choices, pause, on_step=report_nodes)
    basis = [*sources_of_plan(start.cluster, choices), Assessment(assumed=assumed, not_checked=not_checked).basis]
    if accuracy := accuracy_line(start.cluster, choices.transport):
        basis.append(f"{accuracy}.")
    return Tried(run.night, run.findings), " ".join(basis)


def run_job(state: bytes, job: Job, on_progress: ProgressCallback | None = None) -> object:
    """Run a job on a saved state. `on_progress` raises if it is no longer wanted."""
    pause: Pause = between_steps if on_progress is None else partial(on_progress, 0.0)
    return job(kept_start(state), pause)


def _inline_workers() -> Workers:
    """Return what runs jobs in this thread. As in a worker process, all jobs of a state start from one world."""
    restored = lru_cache(maxsize=1)(start_of_nights)

    def run_jobs(state: bytes, jobs: Sequence[Job]) -> Results:
        world = restored(state)
        for number, job in enumerate(jobs):
            yield number, job(world, between_steps)

    return run_jobs


def _run_in_executor(executor: Executor, state: bytes, jobs: Sequence[Job]) -> Results:
    numbers = {executor.submit(run_job, state, job): number for number, job in enumerate(jobs)}
    try:
        for future in as_completed(numbers):
            yield numbers[future], future.result()
    finally:
        for future in numbers:
            future.cancel()
