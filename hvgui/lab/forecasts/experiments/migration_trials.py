"""Runs one live migration under invented conditions: once with graphs, or many times for the track of a slider.

All runs of an experiment begin with the same saved state, so that they can be compared although the clock runs on.
"""

import time
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from hvgui.cluster.records.tasks import Phase, Task, TaskState
from hvgui.cluster.results.harm import Harm, HarmKind
from hvgui.cluster.results.metrics import SpeedLimit
from hvgui.cluster.rules.blackout import harm_of_moves, is_noticed
from hvgui.cluster.rules.measurements.time_ranges import time_range_of
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine import run
from hvgui.engine.metrics import migration_progress
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.deadlines import HORIZON_SECONDS, deadline_check
from hvgui.lab.forecasts.experiments.changed_world import fork_with
from hvgui.lab.forecasts.experiments.conditions import BATCH_SECONDS, Notice, Pause
from hvgui.lab.forecasts.experiments.migration_experiment import (
    ExperimentForecast,
    MigrationConditions,
    MigrationRoute,
    TrialResult,
    requests_to_set,
)
from hvgui.lab.forecasts.further_runs import RUNS, other_seed
from hvgui.lab.forecasts.preview import MAX_WORK_SECONDS, Preview, PreviewQuestion, preview
from hvgui.lab.forecasts.reduced_world import reduced_state
from hvgui.lab.forecasts.trial.harm_watch import UnwatchedRecorder

MAX_WHOLE_VMS = 500
"""A larger cluster is reduced to the migration's nodes. Restoring all of it would take longer than a forecast."""
_MAX_POINTS = 150
"""The points of a curve cost more than the migration. The ends of its passes are exact with any number of them."""
_USUAL_SECONDS_AFTER = 5.0
_VIDEO_RECOVERY_SECONDS = 65.0
"""A migration is only reported once its video has recovered, or after a minute. That is rarely needed."""


def save_start(state: bytes, route: MigrationRoute) -> bytes:
    """Return the state with which all runs of an experiment begin."""
    world = saved_world.restore(state)
    if len(world.cluster.vms) <= MAX_WHOLE_VMS:
        return state
    return reduced_state(world, route.migration)


def forecast_experiment(
    start: World, route: MigrationRoute, conditions: MigrationConditions, pause: Pause = lambda: None
) -> ExperimentForecast:
    """Return the forecast with its graphs. `start` isn't changed."""
    world = _fork_with(start, route, conditions)
    result = _preview(world, route, _USUAL_SECONDS_AFTER, pause)
    if not result.tasks and result.duration_seconds is not None:
        result = _preview(world, route, _VIDEO_RECOVERY_SECONDS, pause)
    task = next(iter(result.tasks), None)
    limit = next((progress.limit for progress in result.progress if progress.limit is not None), None)
    harm = _judge(world, route, task, pause)
    time_range = None
    if task is not None and task.state is TaskState.SUCCEEDED:
        time_range = time_range_of(world.cluster, (task,), result.duration_seconds or 0.0)
    return ExperimentForecast(TrialResult(conditions, _notice_of(harm), limit), result, task, harm, time_range)


def try_conditions(
    start: World,
    route: MigrationRoute,
    wanted: Sequence[MigrationConditions],
    pause: Pause = lambda: None,
    clock: Callable[[], float] = time.thread_time,
) -> tuple[TrialResult, ...]:
    """Try conditions in their order for a short while, and at least the first. `start` isn't changed."""
    deadline = clock() + BATCH_SECONDS
    results = []
    for conditions in wanted:
        world = _fork_with(start, route, conditions)
        task, limit = _migrate(world.fork(), route, pause)
        harm = _judge(world, route, task, pause)
        results.append(TrialResult(conditions, _notice_of(harm), limit))
        if clock() >= deadline:
            break
    return tuple(results)


def _preview(world: World, route: MigrationRoute, seconds_after: float, pause: Pause) -> Preview:
    migration = route.migration
    question = PreviewQuestion((migration,), (), min_seconds=0.0, seconds_after=seconds_after, migrating=migration.vm)
    return preview(world.fork(), replace(question, max_points=_MAX_POINTS), pause)


def _fork_with(start: World, route: MigrationRoute, conditions: MigrationConditions) -> World:
    return fork_with(start, requests_to_set(start.cluster, route, conditions))


def _migrate(world: World, route: MigrationRoute, pause: Pause) -> tuple[Task | None, SpeedLimit | None]:
    """Run the migration without graphs. Return it at its end, and what limited its first pass."""
    recorder = UnwatchedRecorder()
    task_id = run.apply(world, route.migration, recorder).task
    if task_id is None:
        return None, None
    is_late = deadline_check(time.thread_time() + MAX_WORK_SECONDS, pause, time.thread_time)
    horizon_ns = world.now_ns + nanoseconds(HORIZON_SECONDS)

    def find_ended() -> Task | None:
        # A task is only reported once its video has recovered.
        return next((task for task in recorder.tasks if task.id == task_id), None)

    def has_begun_copying() -> bool:
        task = world.cluster.tasks.get(task_id)
        return task is None or task.phase is Phase.COPYING

    run.advance_to(world, horizon_ns, recorder, lambda: is_late() or has_begun_copying())
    limits = [progress.limit for progress in migration_progress(world, task_id, with_time_left=False)]
    run.advance_to(world, horizon_ns, recorder, lambda: is_late() or find_ended() is not None)
    return find_ended(), next(iter(limits), None)


def _judge(world: World, route: MigrationRoute, task: Task | None, pause: Pause) -> Harm:
    """Return the harm to the VM's clients. `world` has the conditions, and hasn't begun the migration.

    As in the ordinary forecast, clients are only spared if no run with other random values makes them lose anything.
    """
    if task is None or task.result is None or task.state is not TaskState.SUCCEEDED:
        return Harm(fails=task is not None, is_complete=task is not None)
    clients = world.cluster.vms[task.vm].clients
    has_nothing_to_lose = clients.video is None and not clients.connections
    if is_noticed(task) or has_nothing_to_lose:
        return harm_of_moves(world.cluster, (task,))
    worst = task.result
    for number in range(1, RUNS):
        other, _ = _migrate(world.fork(other_seed(world.seed, number)), route, pause)
        if other is not None and other.result is not None:
            lost = max(worst.connections_lost, other.result.connections_lost)
            stalled = max(worst.streams_stalled, other.result.streams_stalled)
            worst = replace(worst, connections_lost=lost, streams_stalled=stalled)
    return harm_of_moves(world.cluster, (replace(task, result=worst),))


def _notice_of(harm: Harm) -> Notice:
    if harm.fails or harm.unjudged or not harm.is_complete:
        return Notice.UNKNOWN
    if not harm.vms:
        return Notice.NO
    if harm.vms[0].kind is HarmKind.POSSIBLE_BLACKOUT:
        return Notice.MAYBE
    return Notice.YES
