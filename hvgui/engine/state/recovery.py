"""Measures how long a migration interrupts the VM's video stream, even if that lasts longer than the migration."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from hvgui.cluster.ids import TaskId, VmId
from hvgui.cluster.tasks import Task
from hvgui.cluster.units import NANOSECONDS
from hvgui.engine.physics.video import Mode, stall_seconds_at
from hvgui.engine.state.agenda import AgendaEntry, Class
from hvgui.engine.state.handlers import handles
from hvgui.engine.state.under_way import Before, Recovery

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

PATIENCE_NS = 60 * NANOSECONDS
"""A stall that lasts longer than this after a migration is no longer attributed to it."""


class RecoveryDue(AgendaEntry, frozen=True, gc=False, tag="recovery"):
    """Time to stop waiting for a video stream after a migration."""

    task: TaskId

    def counts(self, world: World) -> bool:
        return self.task in world.recoveries


def before(world: World, vm: VmId) -> Before:
    """Return how long the VM's video stream was interrupted so far."""
    stream = world.streams.get(vm)
    if stream is None:
        return Before()
    return Before(stream.player.stalls, stall_seconds_at(stream.player, world.now_ns))


def task_ended(world: World, task: Task, stalls: Before) -> None:
    """Report a finished task, at once or when its video stream plays again."""
    if task.result is None:
        world.news.append(task)
        return
    recovery = Recovery(task, stalls)
    stream = world.streams.get(task.vm)
    if stream is None or stream.player.mode is not Mode.STALLED:
        _tell(world, recovery)
        return
    world.recoveries[task.id] = recovery
    world.agenda.add(world.now_ns + PATIENCE_NS, Class.STREAM, RecoveryDue(task.id))


def stream_plays(world: World, vm: VmId) -> None:
    """Report waiting tasks, because the video stream plays again or has ended."""
    for task, recovery in list(world.recoveries.items()):
        if recovery.task.vm == vm:
            del world.recoveries[task]
            _tell(world, recovery)


@handles(RecoveryDue)
def due(world: World, entry: RecoveryDue) -> None:
    """Report a task although its video stream is still interrupted."""
    _tell(world, world.recoveries.pop(entry.task))


def _tell(world: World, recovery: Recovery) -> None:
    task, now = recovery.task, before(world, recovery.task.vm)
    if task.result is not None:
        # A stream that was removed in the meantime has no stalls.
        stalled = max(0.0, now.stall_seconds - recovery.before.stall_seconds)
        result = msgspec.structs.replace(task.result, streams_stalled=int(stalled > 0.0), stall_seconds=stalled)
        task = msgspec.structs.replace(task, result=result)
    world.news.append(task)
