"""Gives a running VM memory settings that need it off. One task covers the shutdown, the change and the start.

Failures end it as they end any shutdown or start (see `lifecycle`). A shutdown can't be stopped, so canceling only
leaves out the change.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.tasks import Phase, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import TaskId
from hvgui.engine.procedures.vms import automatic_checkpoints, lifecycle
from hvgui.engine.procedures.vms.memory_and_processors import set_memory
from hvgui.engine.procedures.vms.snapshots import MergeProcedure
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.procedure import procedure_fields
from hvgui.requests.checks.memory_checks import rounded_settings
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.memory_restart import RestartWithMemory

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(RestartWithMemory)
def _restart(world: World, request: RestartWithMemory) -> TaskId:
    cluster = world.cluster
    vm = cluster.vms[request.vm]
    task = record_updates.open_task(world, TaskKind.MEMORY_RESTART, vm, vm.owner, Phase.SHUTTING_DOWN)
    cluster.put(replace(cluster.tasks[task], new_memory=rounded_settings(vm, request.settings)))
    procedure = ShutDownForMemory(**procedure_fields(world, task, vm, vm.owner))
    lifecycle.begin_shut_down(world, procedure, cluster.vms[vm.id])
    return task


class ShutDownForMemory(lifecycle.ShutDown, frozen=True, kw_only=True, tag="shut-down-for-memory"):
    """The first half of the task: shuts the VM down, and then changes its memory."""

    def cancel(self, world: World) -> None:
        world.cluster.put(replace(world.cluster.tasks[self.task], new_memory=None))

    def timer(self, world: World) -> None:
        cluster = world.cluster
        record_updates.stop_vm(world, cluster.vms[self.vm], VmState.OFF)
        world.pending.capacity_freed(self.target)
        settings = cluster.tasks[self.task].new_memory
        if settings is not None:
            set_memory(world, SetMemory(self.vm, settings))
        if automatic_checkpoints.merge_after_stop(world, self.vm, MergeForMemory) is None:
            lifecycle.start_after_shutdown(world, self, StartWithMemory)


class MergeForMemory(MergeProcedure, frozen=True, kw_only=True, tag="merge-for-memory"):
    """Merges the automatic checkpoint between the two halves, because a start during that merge can fail."""

    def report_end(self, world: World, state: TaskState, text: str) -> None:
        if state is TaskState.SUCCEEDED:
            lifecycle.start_after_shutdown(world, self, StartWithMemory)
        else:
            lifecycle.leave_off(world, self, text)


class StartWithMemory(lifecycle.Start, frozen=True, kw_only=True, tag="start-with-memory"):
    """The second half of the task: starts the VM again."""

    def report_running(self, world: World) -> None:
        name = world.cluster.vms[self.vm].name
        if world.cluster.tasks[self.task].new_memory is None:
            text = f"The change was canceled. {name} keeps its settings"
            record_updates.end_task(world, self.task, TaskState.CANCELLED, text)
        else:
            record_updates.end_task(
                world, self.task, TaskState.SUCCEEDED, f"{name} is running with its new memory settings"
            )
