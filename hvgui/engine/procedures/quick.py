"""Quick migration: the VM's state is saved to the shared disk, the VM moves, and its state is restored on the target.

The VM is unavailable from the first byte written until it runs again: blackout = bytes / write rate + flush + owner
change + bytes / read rate + a fixed overhead (`physics.quick`).

=========  ========================================  ==========================================================
Step       What happens                              Source down; target down (no cancel: nothing runs any more)
=========  ========================================  ==========================================================
SAVING     VM stopped, memory written to the SAN     fails, VM lost; continues, and fails once the state is saved
FLUSHING   the written state reaches the disk        fails, VM lost; continues, and fails once the state is saved
WAITING    for the others on its LUN (`lun_group`)   continues; fails, VM saved at source
MOVING     the group goes to the target              continues (state is on the SAN); fails, VM saved at source
READING    the target reads the state                continues; fails: VM saved, owned by the source again
STARTING   the target starts the processors; an ARP  continues; fails, VM lost
           packet tells the switches
=========  ========================================  ==========================================================

A VM that is in the saved state when the migration fails was running before and wasn't meant to stop. The cluster
restarts it from that state, on the same node or another one (`failover`).

If the VM loses its disks: in SAVING and FLUSHING the migration fails, and the VM is paused at the source
(paused-critical). In MOVING it continues, and fails if the target can't access them then, leaving the VM saved at the
source. In READING and STARTING it fails, leaving the VM saved at the target. A failed link has no effect, unless the
state goes over the network to a volume's coordinator. Then another path is used immediately if there is one, and
otherwise the lost path counts as lost disks.
"""

from __future__ import annotations

import enum
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId, TaskId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.tasks import MigrationResult, Phase, TaskKind, TaskState
from hvgui.cluster.units import format_seconds
from hvgui.engine.physics.connections import connections_lost
from hvgui.engine.procedures import lun_group
from hvgui.engine.state import ownership, register
from hvgui.engine.state.course import course
from hvgui.engine.state.handlers import handles
from hvgui.engine.state.procedure import P, Procedure, announce_new_port, keep, keep_until, seconds_since
from hvgui.engine.storage import saved_state
from hvgui.requests.lun_groups import neighbours
from hvgui.requests.migration import QuickMigrate
from hvgui.requests.migration_checks import storage_problems
from hvgui.requests.problems import blockers

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class QuickStep(enum.Enum):
    """See the table above."""

    SAVING = "saving"
    FLUSHING = "flushing"
    WAITING = "waiting"
    MOVING = "moving"
    READING = "reading"
    STARTING = "starting"


class QuickMigration(Procedure, frozen=True, kw_only=True, tag="quick-migration"):
    """The state of a quick migration."""

    step: QuickStep
    flow: int | None = None
    saved_bytes: int = 0
    """Size of the state, once it is on the disk."""

    def timer(self, world: World) -> None:
        match self.step:
            case QuickStep.SAVING:
                _flush(world, self)
            case QuickStep.FLUSHING:
                _move(world, self)
            case QuickStep.MOVING:
                _read(world, self)
            case QuickStep.READING:
                _start(world, self)
            case QuickStep.STARTING:
                _succeed(world, self)
            case QuickStep.WAITING:
                raise AssertionError("no clock runs while it waits for the others on its LUN")

    def flow_ended(self, world: World) -> None:
        if self.step is QuickStep.SAVING:
            _flush(world, self)
        else:
            _start(world, self)

    def node_lost(self, world: World, node: NodeId) -> None:
        """See Procedure.node_lost and the table of this module."""
        vm = world.cluster.vms[self.vm]
        if node == self.source:
            if self.step in (QuickStep.SAVING, QuickStep.FLUSHING):
                register.lose_vm(world, self.vm)
                _fail(world, self, " before the state was saved, together with the virtual machine", node)
        elif self.step in (QuickStep.MOVING, QuickStep.WAITING):
            _fail(world, self, _saved(world, self), node)
        elif self.step is QuickStep.READING:
            register.release(world, self.task)
            ownership.give(
                world,
                replace(vm, owner=self.source, state=VmState.SAVED, assigned_bytes=0, saved_bytes=vm.memory_bytes),
            )
            _fail(world, self, _saved(world, self), node)
        elif self.step is QuickStep.STARTING:
            register.lose_vm(world, self.vm)
            _fail(world, self, ", together with the virtual machine", node)

    @property
    def waits_for_group(self) -> bool:
        return self.step is QuickStep.WAITING

    def group_ready(self, world: World) -> None:
        _set_out(world, self)

    def group_broken(self, world: World, why: str) -> None:
        _fail_for(world, self, f"{why}{_saved(world, self)}")

    def storage_lost(self, world: World, cause: str) -> None:
        """See Procedure.storage_lost and the table of this module."""
        if self.step in (QuickStep.SAVING, QuickStep.FLUSHING):
            register.stop_critical(world, self.vm, cause)
            _fail_for(world, self, cause)
        elif self.step in (QuickStep.READING, QuickStep.STARTING):
            register.stop_vm(world, world.cluster.vms[self.vm], VmState.SAVED)
            _fail_for(world, self, f"{cause}{_saved(world, self)}")

    def storage_changed(self, world: World) -> None:
        flow = saved_state.reroute(world, self, self.flow)
        if flow != self.flow:
            keep(world, replace(self, flow=flow))


def save_first(world: World, procedure: QuickMigration, vm: VirtualMachine) -> None:
    """Begin a quick migration by saving the VM."""
    title = _title(world, procedure)
    world.tell("quick-migrate-began", f"{title} started", vm=vm.id, node=procedure.target, task=procedure.task)
    register.keep_vm(world, replace(vm, state=VmState.SAVING))
    flow = saved_state.open_flow(world, procedure.task, vm)
    if flow is None:
        keep_until(world, procedure, saved_state.local_seconds(world.cluster, vm))
    else:
        keep(world, replace(procedure, flow=flow))


def _flush(world: World, procedure: QuickMigration) -> None:
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    step = replace(procedure, step=QuickStep.FLUSHING, flow=None)
    keep_until(world, step, world.cluster.profile.timings.quick_flush_seconds)


def _move(world: World, procedure: QuickMigration) -> None:
    """Move the saved VM as soon as all VMs on its LUN are saved."""
    vm = world.cluster.vms[procedure.vm]
    procedure = replace(procedure, saved_bytes=saved_state.plan(world.cluster, vm).state_bytes)
    register.stop_vm(world, vm, VmState.SAVED)
    if world.cluster.nodes[procedure.target].is_up:
        _wait_or_go(world, procedure)
        return
    _fail(world, procedure, f" meanwhile{_saved(world, procedure)}", procedure.target)


def _wait_or_go(world: World, procedure: QuickMigration) -> None:
    """Move the LUN, or wait for other VMs that share it."""
    hinders = lun_group.hindered_by(world, procedure)
    if hinders:
        _fail_for(world, procedure, f"{hinders} still uses its LUN{_saved(world, procedure)}")
    elif lun_group.must_wait(world, procedure):
        register.enter(world, procedure.task, Phase.WAITING_FOR_LUN)
        keep(world, replace(procedure, step=QuickStep.WAITING))
    else:
        lun_group.let_go(world, procedure)
        _set_out(world, procedure)


def _set_out(world: World, procedure: QuickMigration) -> None:
    register.enter(world, procedure.task, Phase.MOVING_OWNERSHIP)
    _tell(world, procedure, "moving-ownership", "its state was saved, and ownership is being moved")
    seconds = ownership.lun_move_seconds(world.cluster, world.cluster.vms[procedure.vm])
    keep_until(world, replace(procedure, step=QuickStep.MOVING), seconds)


def _read(world: World, procedure: QuickMigration) -> None:
    vm = world.cluster.vms[procedure.vm]
    problems = blockers(storage_problems(world.cluster, vm, procedure.target))
    if problems:
        _fail_for(world, procedure, f"{problems[0].message.removesuffix('.')}{_saved(world, procedure)}")
        return
    register.release(world, procedure.task)
    vm = replace(world.cluster.vms[procedure.vm], owner=procedure.target)
    ownership.give(world, vm)
    vm = register.power_on(world, vm, VmState.RESTORING)
    register.enter(world, procedure.task, Phase.READING)
    _tell(world, procedure, "reading-state", f"{world.cluster.nodes[procedure.target].name} is reading its state")
    flow = saved_state.open_flow(world, procedure.task, vm)
    procedure = replace(procedure, step=QuickStep.READING, flow=flow)
    if flow is None:
        keep_until(world, procedure, saved_state.local_seconds(world.cluster, vm))
    else:
        keep(world, procedure)


def _start(world: World, procedure: QuickMigration) -> None:
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    step = replace(procedure, step=QuickStep.STARTING, flow=None)
    register.enter(world, procedure.task, Phase.STARTING)
    keep_until(world, step, world.cluster.profile.timings.quick_fixed_seconds)


def _succeed(world: World, procedure: QuickMigration) -> None:
    register.keep_vm(world, replace(world.cluster.vms[procedure.vm], state=VmState.RUNNING))
    announce_new_port(world, procedure)
    result = _result(world, procedure)
    dark = format_seconds(result.blackout_seconds)
    text = f"{_title(world, procedure)} succeeded with {dark} of downtime"
    register.end_task(world, procedure.task, TaskState.SUCCEEDED, text, result)


def _fail(world: World, procedure: QuickMigration, what: str, node: NodeId) -> None:
    record = world.cluster.nodes[node]
    _fail_for(world, procedure, f"{record.name} {record.fate}{what}")


def _fail_for(world: World, procedure: QuickMigration, why: str) -> None:
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    text = f"{_title(world, procedure)} failed: {why}"
    vm = world.cluster.vms[procedure.vm]
    result = replace(_result(world, procedure), connections_lost=vm.clients.connections, converged=False)
    register.end_task(world, procedure.task, TaskState.FAILED, text, result)
    if vm.state is VmState.SAVED:
        register.start_again(world, vm.id)
    lun_group.break_up(world, procedure, f"{vm.name} can't be moved together with the others")


def _saved(world: World, procedure: QuickMigration) -> str:
    """Return the state of a saved VM after a failure, as a sentence."""
    return f". The cluster restores {world.cluster.vms[procedure.vm].name} from its saved state."


def _result(world: World, procedure: QuickMigration) -> MigrationResult:
    """Return the measurements of a quick migration. The VM is unavailable all the time."""
    vm, seconds = world.cluster.vms[procedure.vm], seconds_since(world, procedure.started_ns)
    return MigrationResult(
        duration_seconds=seconds,
        passes=0,
        blackout_seconds=seconds,
        sent_bytes=procedure.saved_bytes,
        converged=True,
        connections_lost=connections_lost(vm.clients, seconds, world.cluster.profile),
    )


def _tell(world: World, procedure: QuickMigration, code: str, what: str) -> None:
    text = f"{_title(world, procedure)}: {what}"
    world.tell(code, text, Level.INFORMATION, vm=procedure.vm, node=procedure.target, task=procedure.task)


def _title(world: World, procedure: QuickMigration) -> str:
    cluster = world.cluster
    return f"Quick migration of {cluster.vms[procedure.vm].name} to {cluster.nodes[procedure.target].name}"


@handles(QuickMigrate)
def _quick_migrate(world: World, request: QuickMigrate) -> TaskId:
    vm = world.cluster.vms[request.vm]
    begun = [open_task(world, one, request.to) for one in (vm, *running_neighbours(world, vm))]
    for procedure in _grouped(begun):
        save_first(world, procedure, world.cluster.vms[procedure.vm])
    return begun[0].task


def open_task(world: World, vm: VirtualMachine, to: NodeId) -> QuickMigration:
    """Create the task of a quick migration that hasn't begun yet."""
    task = register.open_task(world, TaskKind.QUICK_MIGRATION, vm, to, Phase.SAVING, reserved_bytes=vm.assigned_bytes)
    procedure = QuickMigration(**course(world, task, vm, to), step=QuickStep.SAVING)
    world.procedures[task] = procedure
    return procedure


def running_neighbours(world: World, vm: VirtualMachine) -> list[VirtualMachine]:
    """Return the running VMs on the same LUN, which have to be saved and restored with this one."""
    return [one for one in neighbours(world.cluster, vm) if one.state is VmState.RUNNING]


def _grouped(procedures: list[P]) -> list[P]:
    """Let the migrations of a group know each other."""
    tasks = [one.task for one in procedures]
    return [replace(one, group=tuple(task for task in tasks if task != one.task)) for one in procedures]
