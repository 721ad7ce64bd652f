"""Carries out requests that start, shut down or save a VM."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import TaskId, VmId
from hvgui.cluster.machines import VmState
from hvgui.cluster.tasks import Phase, TaskKind
from hvgui.engine.cluster_service import group_sets
from hvgui.engine.procedures import lifecycle
from hvgui.engine.state import boots, register
from hvgui.engine.state.course import course
from hvgui.engine.state.handlers import handles
from hvgui.requests.group_sets import is_started_for_others, starts_first
from hvgui.requests.lifecycle import (
    DeleteSavedState,
    PauseVm,
    ResetVm,
    ResumeVm,
    SaveVm,
    ShutDownVm,
    StartVm,
    TurnOffVm,
)
from hvgui.requests.problems import blockers

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def start(world: World, vm_id: VmId) -> TaskId:
    """Start a VM, or restore its saved state. Those of sets before its own are started first."""
    for other in starts_first(world.cluster, world.cluster.vms[vm_id]):
        if world.cluster.vms[other].task is None and not blockers(StartVm(other).check(world.cluster)):
            start(world, other)
    vm = world.cluster.vms[vm_id]
    if vm.task is not None and is_started_for_others(world.cluster, vm):
        return vm.task
    phase, step = Phase.STARTING, lifecycle.StartStep.BOOTING
    if group_sets.holds_up(world, vm):
        phase, step = Phase.WAITING_TO_START, lifecycle.StartStep.IN_TURN
    elif vm.memory_bytes > world.cluster.free_bytes_on(vm.owner):
        phase, step = Phase.WAITING_FOR_MEMORY, lifecycle.StartStep.WAITING
    elif vm.state is VmState.SAVED:
        phase, step = Phase.READING, lifecycle.StartStep.READING
    elif vm.highly_available and not boots.has_place(world, vm.owner):
        phase, step = Phase.WAITING_TO_START, lifecycle.StartStep.QUEUED
    held = vm.memory_bytes if step is lifecycle.StartStep.QUEUED else 0
    task = register.open_task(world, TaskKind.START, vm, vm.owner, phase, reserved_bytes=held)
    procedure = lifecycle.Start(**course(world, task, vm, vm.owner), step=step)
    lifecycle.start(world, procedure, world.cluster.vms[vm_id])
    return task


def shut_down(world: World, vm_id: VmId) -> TaskId:
    """Shut down the guest of a VM."""
    vm = world.cluster.vms[vm_id]
    task = register.open_task(world, TaskKind.SHUT_DOWN, vm, vm.owner, Phase.SHUTTING_DOWN)
    procedure = lifecycle.ShutDown(**course(world, task, vm, vm.owner))
    lifecycle.shut_down(world, procedure, world.cluster.vms[vm_id])
    return task


def save(world: World, vm_id: VmId) -> TaskId:
    """Save the memory of a VM to its disk."""
    vm = world.cluster.vms[vm_id]
    task = register.open_task(world, TaskKind.SAVE, vm, vm.owner, Phase.SAVING)
    procedure = lifecycle.Save(**course(world, task, vm, vm.owner))
    lifecycle.save(world, procedure, world.cluster.vms[vm_id])
    return task


handles(StartVm)(lambda world, one: start(world, one.vm))
handles(ShutDownVm)(lambda world, one: shut_down(world, one.vm))
handles(SaveVm)(lambda world, one: save(world, one.vm))


@handles(TurnOffVm)
def _turn_off(world: World, request: TurnOffVm) -> None:
    vm = world.cluster.vms[request.vm]
    if vm.task is not None:
        world.procedures[vm.task].turned_off(world)
        return
    register.stop_vm(world, vm, VmState.OFF)
    world.tell("turned-off", f"{vm.name} was turned off", Level.WARNING, vm=vm.id, node=vm.owner)
    world.freed[vm.owner] = None


@handles(PauseVm)
def _pause(world: World, request: PauseVm) -> None:
    vm = world.cluster.vms[request.vm]
    register.keep_vm(world, replace(vm, state=VmState.PAUSED))
    world.tell("paused", f"{vm.name} was paused", vm=vm.id, node=vm.owner)


@handles(ResumeVm)
def _resume(world: World, request: ResumeVm) -> None:
    vm = world.cluster.vms[request.vm]
    register.keep_vm(world, replace(vm, state=VmState.RUNNING))
    # It may have lost disks since.
    world.suspects[vm.id] = None
    world.tell("vm-resumed", f"{vm.name} was resumed", vm=vm.id, node=vm.owner)


@handles(ResetVm)
def _reset(world: World, request: ResetVm) -> None:
    vm = world.cluster.vms[request.vm]
    register.stop_vm(world, vm, VmState.OFF)
    there = register.power_on(world, world.cluster.vms[vm.id], VmState.RUNNING)
    lacks = -world.cluster.free_bytes_on(vm.owner)
    if lacks > 0:
        # Smart paging provides the memory from disk until other VMs have released some.
        register.keep_vm(world, replace(there, assigned_bytes=there.assigned_bytes - lacks))
    world.suspects[vm.id] = None
    world.tell("reset", f"{vm.name} was reset", Level.WARNING, vm=vm.id, node=vm.owner)


@handles(DeleteSavedState)
def _delete_saved_state(world: World, request: DeleteSavedState) -> None:
    vm = world.cluster.vms[request.vm]
    register.stop_vm(world, vm, VmState.OFF)
    world.tell("saved-state-deleted", f"The saved state of {vm.name} was deleted", vm=vm.id, node=vm.owner)
