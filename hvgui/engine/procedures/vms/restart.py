"""Restarts VMs one after another. One task covers the wait for its turn, the shutdown, any change and the start.

Failures end it as they end any shutdown or start (see `lifecycle`). If a VM doesn't come back, or has become the last
of its partners meanwhile, no further one is stopped. Only a restart that still waits can be canceled. During the
shutdown, canceling leaves out the new memory.
"""

from functools import partial
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.tasks import Phase, TaskKind, TaskState, VmSize
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.vms.partners import find_last_partners
from hvgui.cluster.values.ids import NodeId, TaskId
from hvgui.engine.procedures.vms import automatic_checkpoints, lifecycle
from hvgui.engine.procedures.vms.memory_and_processors import resize_while_off, set_memory
from hvgui.engine.procedures.vms.snapshots import MergeProcedure
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.procedure import Procedure, keep, procedure_fields
from hvgui.requests.checks.vms.partner_checks import find_absence, last_partner_warnings, warning_of
from hvgui.requests.core.problems import blockers
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.restart import RestartVm
lazy from hvgui.requests.core.guesses import obstacles

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(RestartVm)
def _restart(world: World, request: RestartVm) -> TaskId:
    return wait_for_turn(world, request, TaskKind.RESTART)


def wait_for_turn(
    world: World,
    request: RestartVm | RestartWithMemory | ResizeVm,
    kind: TaskKind,
    new_memory: MemorySettings | None = None,
    new_size: VmSize | None = None,
) -> TaskId:
    """Open the task of a restart, which begins when the VMs before it are back."""
    vm = world.cluster.vms[request.vm]
    is_known_as_last = bool(last_partner_warnings(world.cluster, (request,)))
    task = record_updates.open_task(world, kind, vm, vm.owner, Phase.WAITING_FOR_TURN)
    world.cluster.put(replace(world.cluster.tasks[task], new_memory=new_memory, new_size=new_size))
    waiting = keep(world, WaitForTurn(**procedure_fields(world, task, vm, vm.owner), is_known_as_last=is_known_as_last))
    if world.restart_in_turn is None:
        _shut_down(world, waiting)
    else:
        text = f"{vm.name} will restart when the virtual machines before it are back"
        world.log_event("restart-queued", text, vm=vm.id, node=vm.owner, task=task)
    return task


def advance(world: World) -> None:
    """Give the next restart its turn if the present one has ended."""
    if world.restart_in_turn is None:
        return
    task, vm_id = world.restart_in_turn
    if task in world.procedures:
        return
    world.restart_in_turn = None
    waiting = [procedure for procedure in world.procedures.values() if isinstance(procedure, WaitForTurn)]
    waiting.sort(key=lambda procedure: procedure.task)
    previous = world.cluster.vms[vm_id]
    if not previous.is_running:
        _give_up(world, waiting, f"{previous.name} isn't running after its restart.")
    elif waiting and (why_not := _why_not_stop(world, waiting[0])):
        _give_up(world, waiting, why_not)
    elif waiting:
        _shut_down(world, waiting[0])


def _why_not_stop(world: World, procedure: WaitForTurn) -> str:
    """Return what has come up against a restart while it was waiting, or an empty text."""
    cluster = world.cluster
    vm = cluster.vms[procedure.vm]
    task = cluster.tasks[procedure.task]
    if task.new_memory is not None:
        refusals = RestartWithMemory(vm.id, task.new_memory).refusals_at_turn(cluster)
    elif task.new_size is not None:
        resize = ResizeVm(vm.id, task.new_size.memory_bytes, task.new_size.vcpus)
        refusals = obstacles(tuple(resize.problems_of(cluster, vm)))
    else:
        refusals = blockers(RestartVm(vm.id).further_problems(cluster, vm))
    if refusals:
        return refusals[0].message
    last = find_last_partners(cluster, (vm.id,), partial(find_absence, cluster))
    if last and not procedure.is_known_as_last:
        return warning_of(last[0]).message
    return ""


def _give_up(world: World, waiting: list[WaitForTurn], why: str) -> None:
    for procedure in waiting:
        name = world.cluster.vms[procedure.vm].name
        procedure.end(world, TaskState.FAILED, f"{name} wasn't restarted. {why}")


def _shut_down(world: World, waiting: WaitForTurn) -> None:
    world.restart_in_turn = (waiting.task, waiting.vm)
    task = world.cluster.tasks[waiting.task]
    world.cluster.put(replace(task, phase=Phase.SHUTTING_DOWN, started_ns=world.now_ns))
    vm = world.cluster.vms[waiting.vm]
    lifecycle.begin_shut_down(world, ShutDownForRestart(**procedure_fields(world, waiting.task, vm, vm.owner)), vm)


def _leave_out_memory(world: World, task: TaskId) -> None:
    world.cluster.put(replace(world.cluster.tasks[task], new_memory=None))


class WaitForTurn(Procedure, frozen=True, kw_only=True, tag="wait-for-restart"):
    """A restart that waits for earlier ones. Its VM keeps running."""

    is_known_as_last: bool = False
    """Whether the request has been warned that the VM is the last of its partners."""

    def cancel(self, world: World) -> None:
        name = world.cluster.vms[self.vm].name
        _leave_out_memory(world, self.task)
        self.end(world, TaskState.CANCELLED, f"The restart of {name} was canceled")

    def end(self, world: World, state: TaskState, text: str) -> None:
        """End the task as one that has never begun."""
        world.cluster.put(replace(world.cluster.tasks[self.task], started_ns=None))
        record_updates.end_task(world, self.task, state, text)

    def node_lost(self, world: World, node: NodeId) -> None:
        lifecycle.fail_with_node(world, self, node, f"Restarting {world.cluster.vms[self.vm].name}")

    def storage_lost(self, world: World, cause: str) -> None:
        name = world.cluster.vms[self.vm].name
        self.end(world, TaskState.FAILED, f"{name} wasn't restarted because {cause}")


class ShutDownForRestart(lifecycle.ShutDown, frozen=True, kw_only=True, tag="shut-down-for-restart"):
    """The first half of a restart, which ends with the change of the memory or the size."""

    def cancel(self, world: World) -> None:
        _leave_out_memory(world, self.task)

    def timer(self, world: World) -> None:
        record_updates.stop_vm(world, world.cluster.vms[self.vm], VmState.OFF)
        world.pending.capacity_freed(self.target)
        if (new_memory := world.cluster.tasks[self.task].new_memory) is not None:
            set_memory(world, SetMemory(self.vm, new_memory))
        if (new_size := world.cluster.tasks[self.task].new_size) is not None:
            resize_while_off(world, self.vm, new_size)
        if automatic_checkpoints.merge_after_stop(world, self.vm, MergeForRestart) is None:
            lifecycle.start_after_shutdown(world, self, StartAfterShutdown)


class MergeForRestart(MergeProcedure, frozen=True, kw_only=True, tag="merge-for-restart"):
    """Merges the automatic checkpoint between the two halves, because a start during that merge can fail."""

    def report_end(self, world: World, state: TaskState, text: str) -> None:
        if state is TaskState.SUCCEEDED:
            lifecycle.start_after_shutdown(world, self, StartAfterShutdown)
        else:
            lifecycle.leave_off(world, self, text)


class StartAfterShutdown(lifecycle.Start, frozen=True, kw_only=True, tag="start-after-shutdown"):
    """The second half of a restart."""

    def report_running(self, world: World) -> None:
        name = world.cluster.vms[self.vm].name
        task = world.cluster.tasks[self.task]
        if task.kind is TaskKind.RESTART:
            state, text = TaskState.SUCCEEDED, f"{name} was restarted"
        elif task.kind is TaskKind.RESIZE:
            state, text = TaskState.SUCCEEDED, f"{name} is running with its new size"
        elif task.new_memory is None:
            state, text = TaskState.CANCELLED, f"The change was canceled. {name} keeps its settings"
        else:
            state, text = TaskState.SUCCEEDED, f"{name} is running with its new memory settings"
        record_updates.end_task(world, self.task, state, text)
