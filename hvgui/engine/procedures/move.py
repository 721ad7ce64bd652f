"""Moves a VM to another node offline: it is shut down, moved, and started there if it was running.

=============  =============================  ==============================================================
Step           What happens                   Source down; target down (no cancel)
=============  =============================  ==============================================================
SHUTTING_DOWN  the guest shuts itself down    fails, VM lost; continues, and fails once the VM is off
WAITING        for the others on its LUN      continues; fails, the VM stays where it was
MOVING         the group goes to the target   continues; fails, the VM stays where it was
STARTING       the VM boots on the target     continues; fails, VM lost
=============  =============================  ==============================================================

If the VM loses its disks: in SHUTTING_DOWN the move fails, and the VM is paused at the source (paused-critical). In
MOVING it continues, and fails if the target can't access them then. In STARTING it fails, and the VM is off at the
target.

If the move fails and leaves a VM off or saved that should be running, the cluster restarts it (`failover`).

A guest without integration components can't be asked to shut down and is turned off. A failed link has no effect.
"""

from __future__ import annotations

import enum
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId, TaskId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.tasks import MigrationResult, Phase, TaskKind, TaskState
from hvgui.cluster.units import format_seconds
from hvgui.engine.physics.connections import connections_lost
from hvgui.engine.procedures import lun_group, quick
from hvgui.engine.state import boots, ownership, register
from hvgui.engine.state.course import course
from hvgui.engine.state.handlers import handles
from hvgui.engine.state.procedure import Procedure, keep, keep_until, seconds_since
from hvgui.requests.migration import MoveVm
from hvgui.requests.migration_checks import storage_problems
from hvgui.requests.problems import blockers

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class MoveStep(enum.Enum):
    """See the table above."""

    SHUTTING_DOWN = "shutting down"
    WAITING = "waiting"
    MOVING = "moving"
    STARTING = "starting"


class Move(Procedure, frozen=True, kw_only=True, tag="move"):
    """The state of a move."""

    step: MoveStep
    starts: bool
    """Whether it should run on the target, because it was running or its node failed."""
    ran: bool
    """Whether clients could reach it as the move began."""

    def timer(self, world: World) -> None:
        match self.step:
            case MoveStep.SHUTTING_DOWN:
                register.stop_vm(world, world.cluster.vms[self.vm], VmState.OFF)
                change_group(world, self)
            case MoveStep.MOVING:
                _arrive(world, self)
            case MoveStep.STARTING:
                register.keep_vm(world, replace(world.cluster.vms[self.vm], state=VmState.RUNNING))
                _succeed(world, self)
            case MoveStep.WAITING:
                raise AssertionError("no clock runs while it waits for the others on its LUN")

    @property
    def waits_for_group(self) -> bool:
        return self.step is MoveStep.WAITING

    def group_ready(self, world: World) -> None:
        _set_out(world, self)

    def group_broken(self, world: World, why: str) -> None:
        _fail_for(world, self, f"{why}{_left(world, self)}")

    def node_lost(self, world: World, node: NodeId) -> None:
        """See Procedure.node_lost and the table of this module."""
        if node == self.source and self.step is MoveStep.SHUTTING_DOWN:
            register.lose_vm(world, self.vm)
            _fail(world, self, node, ", together with the virtual machine")
        elif node == self.target and self.step in (MoveStep.MOVING, MoveStep.WAITING):
            _fail(world, self, node, _left(world, self))
        elif node == self.target and self.step is MoveStep.STARTING:
            register.lose_vm(world, self.vm)
            _fail(world, self, node, ", together with the virtual machine")

    def storage_lost(self, world: World, cause: str) -> None:
        """See Procedure.storage_lost and the table of this module."""
        if self.step is MoveStep.SHUTTING_DOWN:
            register.stop_critical(world, self.vm, cause)
            _fail_for(world, self, cause)
        elif self.step is MoveStep.STARTING:
            register.stop_vm(world, world.cluster.vms[self.vm], VmState.OFF)
            _fail_for(world, self, f"{cause}{_left(world, self)}")


def take_offline(world: World, procedure: Move, vm: VirtualMachine) -> None:
    """Begin the move. A running VM is shut down first."""
    text = f"{_title(world, procedure)} started"
    world.tell("move-began", text, vm=vm.id, node=procedure.target, task=procedure.task)
    if procedure.step is not MoveStep.SHUTTING_DOWN:
        change_group(world, procedure)
    elif vm.guest.integration_components:
        register.keep_vm(world, replace(vm, state=VmState.STOPPING))
        keep_until(world, procedure, boots.shutdown_seconds(world, vm))
    else:
        text = f"{vm.name} was turned off because its guest can't shut down without integration services"
        world.tell("turned-off", text, Level.WARNING, vm=vm.id, task=procedure.task)
        register.stop_vm(world, vm, VmState.OFF)
        change_group(world, procedure)


def change_group(world: World, procedure: Move) -> None:
    """Move the stopped VM to the target."""
    if not world.cluster.nodes[procedure.target].is_up:
        _fail(world, procedure, procedure.target, f" meanwhile{_left(world, procedure)}")
        return
    hinders = lun_group.hindered_by(world, procedure)
    if hinders:
        _fail_for(world, procedure, f"{hinders} still uses its LUN{_left(world, procedure)}")
    elif lun_group.must_wait(world, procedure):
        register.enter(world, procedure.task, Phase.WAITING_FOR_LUN)
        keep(world, replace(procedure, step=MoveStep.WAITING))
    else:
        lun_group.let_go(world, procedure)
        _set_out(world, procedure)


def _set_out(world: World, procedure: Move) -> None:
    register.enter(world, procedure.task, Phase.MOVING_OWNERSHIP)
    more = ownership.lun_move_seconds(world.cluster, world.cluster.vms[procedure.vm])
    seconds = world.cluster.profile.timings.group_move_seconds + more
    keep_until(world, replace(procedure, step=MoveStep.MOVING), seconds)


def _arrive(world: World, procedure: Move) -> None:
    problems = blockers(storage_problems(world.cluster, world.cluster.vms[procedure.vm], procedure.target))
    if problems:
        _fail_for(world, procedure, f"{problems[0].message.removesuffix('.')}{_left(world, procedure)}")
        return
    register.release(world, procedure.task)
    vm = replace(world.cluster.vms[procedure.vm], owner=procedure.target)
    ownership.give(world, vm)
    if not procedure.starts:
        _succeed(world, procedure)
        return
    register.power_on(world, vm, VmState.STARTING)
    register.enter(world, procedure.task, Phase.STARTING)
    seconds = boots.begin(world, procedure.task, world.cluster.vms[vm.id])
    keep_until(world, replace(procedure, step=MoveStep.STARTING), seconds)


def _succeed(world: World, procedure: Move) -> None:
    result = _result(world, procedure)
    dark = f", with {format_seconds(result.blackout_seconds)} of downtime" if procedure.ran else ""
    text = f"{_title(world, procedure)} succeeded{dark}"
    register.end_task(world, procedure.task, TaskState.SUCCEEDED, text, result)


def _fail(world: World, procedure: Move, node: NodeId, what: str) -> None:
    record = world.cluster.nodes[node]
    _fail_for(world, procedure, f"{record.name} {record.fate}{what}")


def _fail_for(world: World, procedure: Move, why: str) -> None:
    text = f"{_title(world, procedure)} failed: {why}"
    result = replace(_result(world, procedure), converged=False)
    register.end_task(world, procedure.task, TaskState.FAILED, text, result)
    vm = world.cluster.vms[procedure.vm]
    if procedure.starts and vm.state in (VmState.OFF, VmState.SAVED):
        register.start_again(world, vm.id)
    lun_group.break_up(world, procedure, f"{vm.name} can't be moved together with the others")


def _result(world: World, procedure: Move) -> MigrationResult:
    """Return the measurements of a move. The VM is unavailable all the time, and clients are disconnected."""
    vm, seconds = world.cluster.vms[procedure.vm], seconds_since(world, procedure.started_ns)
    dark = seconds if procedure.ran else 0.0
    lost = max(connections_lost(vm.clients, dark, world.cluster.profile), vm.clients.connections * procedure.ran)
    return MigrationResult(
        duration_seconds=seconds, passes=0, blackout_seconds=dark, sent_bytes=0, converged=True, connections_lost=lost
    )


def _left(world: World, procedure: Move) -> str:
    """Return the state of the VM after a failed move, as a sentence."""
    vm = world.cluster.vms[procedure.vm]
    if procedure.starts and vm.state in (VmState.OFF, VmState.SAVED):
        return f". The cluster restarts {vm.name}."
    return f". {vm.name} is {label(vm.state)} on {world.cluster.nodes[vm.owner].name}."


def _title(world: World, procedure: Move) -> str:
    cluster = world.cluster
    return f"Move of {cluster.vms[procedure.vm].name} to {cluster.nodes[procedure.target].name}"


@handles(MoveVm)
def _move(world: World, request: MoveVm) -> TaskId:
    vm = world.cluster.vms[request.vm]
    runs = vm.state is VmState.RUNNING
    starts = runs or vm.state is VmState.CRITICAL or request.then_start
    task = register.open_task(
        world,
        TaskKind.MOVE,
        vm,
        request.to,
        Phase.SHUTTING_DOWN if runs else Phase.MOVING_OWNERSHIP,
        reserved_bytes=vm.memory.settings.startup_bytes if starts else 0,
    )
    procedure = Move(
        **course(world, task, vm, request.to),
        step=MoveStep.SHUTTING_DOWN if runs else MoveStep.MOVING,
        starts=starts,
        ran=runs,
    )
    world.procedures[task] = procedure
    with_it = [quick.open_task(world, one, request.to) for one in quick.running_neighbours(world, vm)]
    tasks = tuple(one.task for one in with_it)
    for one in with_it:
        others = (task, *(other for other in tasks if other != one.task))
        quick.save_first(world, replace(one, group=others), world.cluster.vms[one.vm])
    take_offline(world, replace(procedure, group=tasks), world.cluster.vms[vm.id])
    return task
