"""Remembers finished tasks with their results, so that they are still there after an undo, or when the lab is opened
again."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.ids import TaskId, VmId
from hvgui.cluster.tasks import EndedTask, Task

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

MOST_ENDED = 1_000
"""How many finished tasks are remembered, regardless of cluster size. The window lists the same number."""
WITH_PASSES = 6
"""How many migrations per VM keep their passes for graphs. Passes take the most space."""
_MOST_NS = 2**62


def remember(world: World, task: Task) -> None:
    """Remember a finished task."""
    world.ended[task.id] = _named(world, task)
    if len(world.ended) > MOST_ENDED:
        oldest = world.ended.pop(next(iter(world.ended))).task
        if _has_passes(oldest):
            _drop_first(world, oldest.vm)
    if _has_passes(task):
        world.drawn[task.vm] = drawn = (*world.drawn.get(task.vm, ()), task.id)
        if len(drawn) > WITH_PASSES:
            older = world.ended[drawn[0]]
            world.ended[drawn[0]] = replace(older, task=_without_passes(older.task))
            _drop_first(world, task.vm)


def _drop_first(world: World, vm: VmId) -> None:
    rest = world.drawn.pop(vm)[1:]
    if rest:
        world.drawn[vm] = rest


def with_passes(ended: Iterable[EndedTask]) -> dict[VmId, tuple[TaskId, ...]]:
    """Return the migrations of each VM whose passes are remembered, oldest first."""
    found: dict[VmId, tuple[TaskId, ...]] = {}
    for one in ended:
        if _has_passes(one.task):
            found[one.task.vm] = (*found.get(one.task.vm, ()), one.task.id)
    return found


def _has_passes(task: Task) -> bool:
    return task.result is not None and bool(task.result.memory_passes)


def _without_passes(task: Task) -> Task:
    return task if task.result is None else replace(task, result=replace(task.result, memory_passes=()))


def ended_by_now(world: World) -> tuple[EndedTask, ...]:
    """Return all finished tasks, including those whose result isn't final yet."""
    return (*world.ended.values(), *(_named(world, one.task) for one in world.recoveries.values()))


def _named(world: World, task: Task) -> EndedTask:
    vm = world.cluster.vms.get(task.vm)
    return EndedTask(task, vm.name if vm is not None else "")


def by_id(ended: Sequence[EndedTask], last_task: int) -> dict[TaskId, EndedTask]:
    """Return the remembered tasks by ID. Raises ValueError if they are invalid."""
    found = {one.task.id: one for one in ended}
    if (
        len(found) != len(ended)
        or len(found) > MOST_ENDED
        or not all(_makes_sense(one.task, last_task) for one in ended)
    ):
        raise ValueError("The checkpoint is damaged: a finished task isn't valid.")
    return found


def _makes_sense(task: Task, last_task: int) -> bool:
    moments = [task.asked_ns, task.started_ns or 0, task.ended_ns or 0]
    figures = [0.0]
    if task.result is not None:
        figures = [task.result.duration_seconds, task.result.blackout_seconds, task.result.stall_seconds]
        moments += [moment for one in task.result.memory_passes for moment in (one.started_ns, one.ended_ns)]
    return (
        0 <= task.id <= last_task
        and task.state.has_ended
        and all(0 <= moment < _MOST_NS for moment in moments)
        and all(math.isfinite(figure) for figure in figures)
    )
