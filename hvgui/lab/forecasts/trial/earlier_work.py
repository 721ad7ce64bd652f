"""Finds the two clusters that Afterward compares: with a job and without it, once all earlier work is done too."""

from collections.abc import Callable, Collection, Iterable
from itertools import count
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import Operation, Task, TaskState
from hvgui.cluster.results.afterward import AfterwardAnswer
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine import run
from hvgui.engine.state.world import Recorder, World
from hvgui.lab.failures.steady_state import is_reacting
from hvgui.lab.forecasts.deadlines import HORIZON_SECONDS
from hvgui.lab.forecasts.trial.harm_watch import UnwatchedRecorder

_MAX_STEPS = 20_000
"""Steps of the engine for which earlier work is awaited. A limit in time would make answers depend on the computer."""


class EarlierWork:
    """What was under way when a job began: tasks, drains, and the cluster's reaction to a failure."""

    def __init__(self, start: World, own: Collection[TaskId] = ()) -> None:
        cluster = start.cluster
        # The start of a copy follows as a task of its own, and so does each merge of a deleted checkpoint.
        self._vms = {task.vm for task in cluster.tasks.values() if task.id not in own}
        self._draining = [node.id for node in cluster.nodes.values() if node.drain is DrainState.IN_PROGRESS]
        self._is_reacting = is_reacting(start)
        self._ids = {*cluster.tasks, *(operation.id for operation in cluster.operations.running)}.difference(own)

    def __bool__(self) -> bool:
        return bool(self._vms or self._draining or self._is_reacting)

    def failures_in(self, cluster: Cluster, ended: Iterable[Task]) -> dict[TaskId, Task | Operation]:
        """Return those of its tasks and operations that have failed."""
        works: tuple[Task | Operation, ...] = (*cluster.operations.ended, *ended)
        return {work.id: work for work in works if work.id in self._ids and work.state is TaskState.FAILED}

    def finish_in(self, world: World, recorder: Recorder, is_late: Callable[[], bool]) -> bool:
        """Let time pass until it's done, and return whether it is."""
        horizon_ns = world.now_ns + nanoseconds(HORIZON_SECONDS)
        steps = count()

        def gives_up() -> bool:
            return next(steps) > _MAX_STEPS or is_late()

        while not self._is_done(world):
            if world.now_ns >= horizon_ns or gives_up():
                return False
            run.advance_to(world, horizon_ns, recorder, lambda: gives_up() or self._is_done(world))
            # That has stopped in the middle of a moment, whose rest may begin another task.
            run.advance_to(world, world.now_ns, recorder)
        return True

    def _is_done(self, world: World) -> bool:
        cluster = world.cluster
        if any(task.vm in self._vms for task in cluster.tasks.values()):
            return False
        draining = (cluster.nodes[node] for node in self._draining if node in cluster.nodes)
        if any(node.drain is DrainState.IN_PROGRESS for node in draining):
            return False
        return not (self._is_reacting and is_reacting(world))


class BothSides(NamedTuple):
    """The simulation without a job and with it, at one moment after the earlier work."""

    without_job: World
    with_job: World
    spoiled: tuple[Task | Operation, ...]
    """The parts of that work that only fail with the job."""


def finish_on_both_sides(
    work: EarlierWork, start: World, at_end: World, ended: Iterable[Task], is_late: Callable[[], bool]
) -> BothSides | None:
    """Return None if that takes too long. `at_end`: the simulation after the job, in which some tasks have `ended`."""
    without_job = start.fork()
    with_job = at_end.fork()
    recorder_without = UnwatchedRecorder()
    recorder_with = UnwatchedRecorder()
    sides = ((with_job, recorder_with), (without_job, recorder_without))
    if not all(work.finish_in(world, recorder, is_late) for world, recorder in sides):
        return None
    until_ns = max(with_job.now_ns, without_job.now_ns)
    if not all(run.advance_to(world, until_ns, recorder, is_late) for world, recorder in sides):
        return None
    anyway = work.failures_in(without_job.cluster, recorder_without.tasks)
    failures = work.failures_in(with_job.cluster, (*ended, *recorder_with.tasks))
    return BothSides(without_job, with_job, tuple(failure for failure in failures.values() if failure.id not in anyway))


def beside_unfinished_work(answer: AfterwardAnswer) -> AfterwardAnswer:
    """Return an answer without its check mark, because the end of earlier work wasn't forecast."""
    if answer.rating is not Rating.GOOD:
        return answer
    sentence = "Other work is still in progress, and wasn't forecast to its end."
    return replace(answer, rating=Rating.UNKNOWN, short_text=f"{answer.short_text} so far", sentence=sentence)
