"""Forecasts when each running job will end, by running a copy of the simulation ahead."""

import time
from collections.abc import Callable, Sequence

from hvgui.cluster.records.tasks import Task
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Unwatched, World
from hvgui.lab.messages.frames import JobEnds

MAX_PROCESSOR_SECONDS = 1.5
"""After this, the ends that were found so far are returned, because short jobs wait for them too."""
_HORIZON_NS = 7 * 86_400 * NANOSECONDS
_MAX_STEP_NS = 30 * NANOSECONDS


class _EndedTasks(Unwatched):
    def __init__(self) -> None:
        self.tasks: list[Task] = []

    def task_ended(self, task: Task) -> None:
        self.tasks.append(task)


def job_ends(world: World, on_progress: Callable[[float], None] = lambda _: None) -> JobEnds:
    """Return when tasks and operations will end if no further request is made. The simulation isn't changed."""
    fork = world.fork()
    ended = _EndedTasks()
    began_seconds = time.process_time()
    vms = {task.vm for task in fork.cluster.tasks.values()}
    operations = {operation.id for operation in fork.cluster.operations.running}
    operation_ends_ns: dict[TaskId, int] = {}
    step_ns = NANOSECONDS
    while (vms or operations) and fork.now_ns < world.now_ns + _HORIZON_NS:
        used_seconds = time.process_time() - began_seconds
        if used_seconds > MAX_PROCESSOR_SECONDS:
            break
        on_progress(used_seconds / MAX_PROCESSOR_SECONDS)
        run.advance_to(fork, fork.now_ns + step_ns, ended)
        step_ns = min(_MAX_STEP_NS, step_ns + NANOSECONDS)
        vms &= {task.vm for task in fork.cluster.tasks.values()}
        for operation in fork.cluster.operations.ended:
            if operation.id in operations and operation.ended_ns is not None:
                operations.remove(operation.id)
                operation_ends_ns[operation.id] = operation.ended_ns
    task_ends_ns = _ends_of_whole_jobs(ended.tasks, list(fork.cluster.tasks.values()))
    return JobEnds(task_ends_ns | operation_ends_ns, fork.now_ns)


def _ends_of_whole_jobs(ended: Sequence[Task], running: Sequence[Task]) -> dict[TaskId, int]:
    """Return the end of each task, or that of the start which completes its job."""
    starts: dict[tuple[VmId, int | None], Task] = {}
    for task in (*ended, *running):
        if task.is_start:
            starts[task.vm, task.asked_ns] = task
    ends_ns = {}
    for task in ended:
        last = task
        if task.kind.creates_vm:
            last = starts.get((task.vm, task.ended_ns), task)
        if last.ended_ns is not None:
            ends_ns[task.id] = last.ended_ns
    return ends_ns


def job_ends_from_state(data: bytes, on_progress: Callable[[float], None]) -> JobEnds:
    """Return the ends for a saved state. This runs in a separate process."""
    return job_ends(saved_world.restore(data), on_progress)
