"""Quick migration and offline move: saves or shuts down a VM, moves it with its LUN, and starts it on the target.

In a quick migration, the VM is unavailable from the first byte written until it runs again: blackout = bytes / write
rate + flush + owner change + bytes / read rate + a fixed overhead (`physics.migration_time`).

=========  ========================================  ==========================================================
Step       What happens                              Source down; target down (no cancel: nothing runs any more)
=========  ========================================  ==========================================================
SAVING     VM stopped, memory written to the SAN     fails, VM lost; continues, and fails once the state is saved
FLUSHING   the written state reaches the disk        fails, VM lost; continues, and fails once the state is saved
WAITING    for the others on its LUN (see below)     continues; fails, VM saved at source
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

An offline move has these steps:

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

VMs that share a LUN move together. The first VM to be saved (or shut down) waits for the others. When the last one is
done, all continue at the same instant, so that the LUN moves only once. If one of them can't be stopped, none moves,
and the waiting VMs stay where they are, saved or off.
"""

import enum
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.tasks import MigrationResult, Phase, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId, TaskId
from hvgui.cluster.values.units import format_seconds
from hvgui.engine.physics.clients import connections_lost
from hvgui.engine.procedures.vms import automatic_checkpoints
from hvgui.engine.state import record_updates, surplus_release
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.procedure import (
    Procedure,
    announce_new_port,
    keep,
    keep_until,
    procedure_fields,
    seconds_since,
)
from hvgui.engine.state.written_images import note_written
from hvgui.engine.storage import transfers
from hvgui.requests.checks.migration.migration_checks import neighbours, storage_problems
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
lazy from hvgui.requests.checks.disks.needed_files import unopened_disk_problems
lazy from hvgui.requests.checks.memory.memory_files import start_room_problems

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


# Quick migration


class QuickStep(enum.Enum):
    """The steps of a quick migration. See the first table at the top of this file."""

    SAVING = "saving"
    FLUSHING = "flushing"
    WAITING = "waiting"
    MOVING = "moving"
    READING = "reading"
    STARTING = "starting"


class QuickMigration(Procedure, frozen=True, kw_only=True, tag="quick-migration"):
    """The state of a quick migration, and how it reacts to timers and failures."""

    step: QuickStep
    flow: int | None = None
    saved_bytes: int = 0
    """Size of the state, once it is on the disk."""

    def timer(self, world: World) -> None:
        match self.step:
            case QuickStep.SAVING:
                _flush_state(world, self)
            case QuickStep.FLUSHING:
                _finish_saving(world, self)
            case QuickStep.MOVING:
                _read_state(world, self)
            case QuickStep.READING:
                _start_processors(world, self)
            case QuickStep.STARTING:
                _succeed(world, self)
            case QuickStep.WAITING:
                raise AssertionError("no clock runs while it waits for the others on its LUN")

    def flow_ended(self, world: World) -> None:
        if self.step is QuickStep.SAVING:
            _flush_state(world, self)
        else:
            _start_processors(world, self)

    def node_lost(self, world: World, node: NodeId) -> None:
        """Handle the loss of the source or the target, as the first table at the top of this file says."""
        vm = world.cluster.vms[self.vm]
        if node == self.source:
            if self.step in (QuickStep.SAVING, QuickStep.FLUSHING):
                record_updates.lose_vm(world, self.vm)
                _fail_with_node(world, self, " before the state was saved, together with the virtual machine", node)
        elif self.step in (QuickStep.MOVING, QuickStep.WAITING):
            _fail_with_node(world, self, _restore_sentence(world, self), node)
        elif self.step is QuickStep.READING:
            record_updates.release(world, self.task)
            record_updates.change_owner(
                world,
                replace(vm, owner=self.source, state=VmState.SAVED, assigned_bytes=0, saved_bytes=vm.memory_bytes),
            )
            _fail_with_node(world, self, _restore_sentence(world, self), node)
        elif self.step is QuickStep.STARTING:
            record_updates.lose_vm(world, self.vm)
            _fail_with_node(world, self, ", together with the virtual machine", node)

    @property
    def waits_for_group(self) -> bool:
        return self.step is QuickStep.WAITING

    def group_ready(self, world: World) -> None:
        _move_ownership(world, self)

    def group_broken(self, world: World, why: str) -> None:
        _fail_because(world, self, f"{why}{_restore_sentence(world, self)}")

    def storage_lost(self, world: World, cause: str) -> None:
        """Fail if the state is being written or read, or the VM is starting."""
        if self.step in (QuickStep.SAVING, QuickStep.FLUSHING):
            record_updates.stop_critical(world, self.vm, cause)
            _fail_because(world, self, cause)
        elif self.step in (QuickStep.READING, QuickStep.STARTING):
            record_updates.stop_vm(world, world.cluster.vms[self.vm], VmState.SAVED)
            _fail_because(world, self, f"{cause}{_restore_sentence(world, self)}")

    def storage_changed(self, world: World) -> None:
        transfers.reroute_transfer(world, self, self.flow)


@handles(QuickMigrate)
def _quick_migrate(world: World, request: QuickMigrate) -> TaskId:
    """Begin a quick migration of a VM, and of the running VMs that share its LUN."""
    vm = world.cluster.vms[request.vm]
    surplus_release.make_room(world, request.to, (vm, *running_neighbours(world, vm)))
    vm = world.cluster.vms[request.vm]
    begun = [open_task(world, member, request.to) for member in (vm, *running_neighbours(world, vm))]
    for procedure in _grouped(begun):
        save_first(world, procedure, world.cluster.vms[procedure.vm])
    return begun[0].task


def open_task(world: World, vm: VirtualMachine, to: NodeId) -> QuickMigration:
    """Create the task of a quick migration that hasn't begun yet."""
    task = record_updates.open_task(
        world, TaskKind.QUICK_MIGRATION, vm, to, Phase.SAVING, reserved_bytes=vm.assigned_bytes
    )
    procedure = QuickMigration(**procedure_fields(world, task, vm, to), step=QuickStep.SAVING)
    world.procedures[task] = procedure
    return procedure


def save_first(world: World, procedure: QuickMigration, vm: VirtualMachine) -> None:
    """Begin a quick migration by saving the VM."""
    title = _title(world, procedure)
    world.log_event("quick-migrate-began", f"{title} started", vm=vm.id, node=procedure.target, task=procedure.task)
    record_updates.keep_vm(world, replace(vm, state=VmState.SAVING))
    transfers.transfer_state(world, procedure, vm)


def _flush_state(world: World, procedure: QuickMigration) -> None:
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    step = replace(procedure, step=QuickStep.FLUSHING, flow=None)
    keep_until(world, step, world.cluster.profile.timings.quick_flush_seconds)


def _finish_saving(world: World, procedure: QuickMigration) -> None:
    """Move the saved VM as soon as all VMs on its LUN are saved."""
    vm = world.cluster.vms[procedure.vm]
    procedure = replace(procedure, saved_bytes=transfers.saved_state_plan(world.cluster, vm).state_bytes)
    record_updates.stop_vm(world, vm, VmState.SAVED)
    if world.cluster.nodes[procedure.target].is_up:
        _move_with_lun_group(world, procedure)
        return
    _fail_with_node(world, procedure, f" meanwhile{_restore_sentence(world, procedure)}", procedure.target)


def _move_with_lun_group(world: World, procedure: QuickMigration) -> None:
    """Move the LUN, or wait for other VMs that share it."""
    lun_user = hindered_by(world, procedure)
    if lun_user:
        _fail_because(world, procedure, f"{lun_user} still uses its LUN{_restore_sentence(world, procedure)}")
    elif waits_for_lun_group(world, procedure):
        record_updates.enter(world, procedure.task, Phase.WAITING_FOR_LUN)
        keep(world, replace(procedure, step=QuickStep.WAITING))
    else:
        release_lun_group(world, procedure)
        _move_ownership(world, procedure)


def _move_ownership(world: World, procedure: QuickMigration) -> None:
    record_updates.enter(world, procedure.task, Phase.MOVING_OWNERSHIP)
    _log_step(world, procedure, "moving-ownership", "its state was saved, and ownership is being moved")
    seconds = record_updates.lun_move_seconds(world.cluster, world.cluster.vms[procedure.vm])
    keep_until(world, replace(procedure, step=QuickStep.MOVING), seconds)


def _read_state(world: World, procedure: QuickMigration) -> None:
    vm = world.cluster.vms[procedure.vm]
    problems = blockers(storage_problems(world.cluster, vm, procedure.target))
    if problems:
        _fail_because(world, procedure, f"{problems[0].message.removesuffix('.')}{_restore_sentence(world, procedure)}")
        return
    record_updates.release(world, procedure.task)
    vm = replace(world.cluster.vms[procedure.vm], owner=procedure.target)
    record_updates.change_owner(world, vm)
    vm = record_updates.power_on(world, vm, VmState.RESTORING)
    record_updates.enter(world, procedure.task, Phase.READING)
    _log_step(world, procedure, "reading-state", f"{world.cluster.nodes[procedure.target].name} is reading its state")
    flow = transfers.open_state_flow(world, procedure.task, vm)
    procedure = replace(procedure, step=QuickStep.READING, flow=flow)
    if flow is None:
        keep_until(world, procedure, transfers.local_seconds(world.cluster, vm))
    else:
        keep(world, procedure)


def _start_processors(world: World, procedure: QuickMigration) -> None:
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    step = replace(procedure, step=QuickStep.STARTING, flow=None)
    record_updates.enter(world, procedure.task, Phase.STARTING)
    keep_until(world, step, world.cluster.profile.timings.quick_fixed_seconds)


def _succeed(world: World, procedure: QuickMigration) -> None:
    record_updates.keep_vm(world, replace(world.cluster.vms[procedure.vm], state=VmState.RUNNING))
    announce_new_port(world, procedure)
    result = _result(world, procedure)
    downtime = format_seconds(result.blackout_seconds)
    text = f"{_title(world, procedure)} succeeded with {downtime} of downtime"
    record_updates.end_task(world, procedure.task, TaskState.SUCCEEDED, text, result)


def _fail_with_node(world: World, procedure: QuickMigration, consequence: str, node: NodeId) -> None:
    record = world.cluster.nodes[node]
    _fail_because(world, procedure, f"{record.name} {record.fate}{consequence}")


def _fail_because(world: World, procedure: QuickMigration, why: str) -> None:
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    text = f"{_title(world, procedure)} failed: {why}"
    vm = world.cluster.vms[procedure.vm]
    result = replace(_result(world, procedure), connections_lost=vm.clients.connections, converged=False)
    record_updates.end_task(world, procedure.task, TaskState.FAILED, text, result)
    if vm.state is VmState.SAVED:
        record_updates.start_again(world, vm.id)
    break_up_lun_group(world, procedure, f"{vm.name} can't be moved together with the others")


def _restore_sentence(world: World, procedure: QuickMigration) -> str:
    """Return the state of a saved VM after a failure, as a sentence."""
    return f". The cluster restores {world.cluster.vms[procedure.vm].name} from its saved state."


def _result(world: World, procedure: QuickMigration) -> MigrationResult:
    """Return the measurements of a quick migration. The VM is unavailable throughout."""
    vm = world.cluster.vms[procedure.vm]
    seconds = seconds_since(world, procedure.started_ns)
    return MigrationResult(
        duration_seconds=seconds,
        passes=0,
        blackout_seconds=seconds,
        sent_bytes=procedure.saved_bytes,
        converged=True,
        connections_lost=connections_lost(vm.clients, seconds, world.cluster.profile),
    )


def _log_step(world: World, procedure: QuickMigration, code: str, step_text: str) -> None:
    text = f"{_title(world, procedure)}: {step_text}"
    world.log_event(code, text, Level.INFORMATION, vm=procedure.vm, node=procedure.target, task=procedure.task)


def _title(world: World, procedure: QuickMigration) -> str:
    cluster = world.cluster
    return f"Quick migration of {cluster.vms[procedure.vm].name} to {cluster.nodes[procedure.target].name}"


# Offline move


class MoveStep(enum.Enum):
    """The steps of an offline move. See the second table at the top of this file."""

    SHUTTING_DOWN = "shutting down"
    WAITING = "waiting"
    MOVING = "moving"
    STARTING = "starting"


class Move(Procedure, frozen=True, kw_only=True, tag="move"):
    """The state of an offline move, and how it reacts to timers and failures."""

    step: MoveStep
    starts: bool
    """Whether the VM should run on the target, because it was running or its node failed."""
    ran: bool
    """Whether clients could reach it as the move began."""

    def timer(self, world: World) -> None:
        match self.step:
            case MoveStep.SHUTTING_DOWN:
                record_updates.stop_vm(world, world.cluster.vms[self.vm], VmState.OFF)
                automatic_checkpoints.delete_after_stop(world, self.vm)
                change_group(world, self)
            case MoveStep.MOVING:
                _arrive(world, self)
            case MoveStep.STARTING:
                record_updates.keep_vm(world, replace(world.cluster.vms[self.vm], state=VmState.RUNNING))
                _succeed_move(world, self)
            case MoveStep.WAITING:
                raise AssertionError("no clock runs while it waits for the others on its LUN")

    @property
    def waits_for_group(self) -> bool:
        return self.step is MoveStep.WAITING

    def group_ready(self, world: World) -> None:
        _move_ownership_offline(world, self)

    def group_broken(self, world: World, why: str) -> None:
        _fail_move_because(world, self, f"{why}{_state_after_failure(world, self)}")

    def node_lost(self, world: World, node: NodeId) -> None:
        """Handle the loss of the source or the target, as the second table at the top of this file says."""
        if node == self.source and self.step is MoveStep.SHUTTING_DOWN:
            record_updates.lose_vm(world, self.vm)
            _fail_move_with_node(world, self, node, ", together with the virtual machine")
        elif node == self.target and self.step in (MoveStep.MOVING, MoveStep.WAITING):
            _fail_move_with_node(world, self, node, _state_after_failure(world, self))
        elif node == self.target and self.step is MoveStep.STARTING:
            record_updates.lose_vm(world, self.vm)
            _fail_move_with_node(world, self, node, ", together with the virtual machine")

    def storage_lost(self, world: World, cause: str) -> None:
        """Fail if the guest is shutting down or starting."""
        if self.step is MoveStep.SHUTTING_DOWN:
            record_updates.stop_critical(world, self.vm, cause)
            _fail_move_because(world, self, cause)
        elif self.step is MoveStep.STARTING:
            record_updates.stop_vm(world, world.cluster.vms[self.vm], VmState.OFF)
            _fail_move_because(world, self, f"{cause}{_state_after_failure(world, self)}")


@handles(MoveVm)
def _move_vm(world: World, request: MoveVm) -> TaskId:
    """Begin an offline move of a VM, and a quick migration of the running VMs that share its LUN."""
    vm = world.cluster.vms[request.vm]
    runs = vm.state is VmState.RUNNING
    starts = runs or vm.state is VmState.CRITICAL or request.then_start
    startup_bytes = vm.memory.settings.startup_bytes if starts else 0
    surplus_release.make_room(world, request.to, running_neighbours(world, vm), startup_bytes)
    task = record_updates.open_task(
        world,
        TaskKind.MOVE,
        vm,
        request.to,
        Phase.SHUTTING_DOWN if runs else Phase.MOVING_OWNERSHIP,
        reserved_bytes=startup_bytes,
    )
    procedure = Move(
        **procedure_fields(world, task, vm, request.to),
        step=MoveStep.SHUTTING_DOWN if runs else MoveStep.MOVING,
        starts=starts,
        ran=runs,
    )
    world.procedures[task] = procedure
    partners = [open_task(world, other, request.to) for other in running_neighbours(world, vm)]
    tasks = tuple(partner.task for partner in partners)
    for partner in partners:
        others = (task, *(other for other in tasks if other != partner.task))
        save_first(world, replace(partner, group=others), world.cluster.vms[partner.vm])
    take_offline(world, replace(procedure, group=tasks), world.cluster.vms[vm.id])
    return task


def take_offline(world: World, procedure: Move, vm: VirtualMachine) -> None:
    """Begin the move. A running VM is shut down first."""
    text = f"{_title_of_move(world, procedure)} started"
    world.log_event("move-began", text, vm=vm.id, node=procedure.target, task=procedure.task)
    if procedure.step is not MoveStep.SHUTTING_DOWN:
        change_group(world, procedure)
    elif vm.guest.integration_components:
        record_updates.keep_vm(world, replace(vm, state=VmState.STOPPING))
        keep_until(world, procedure, record_updates.shutdown_seconds(world, vm))
    else:
        text = f"{vm.name} was turned off because its guest can't shut down without integration services"
        world.log_event("turned-off", text, Level.WARNING, vm=vm.id, task=procedure.task)
        record_updates.stop_vm(world, vm, VmState.OFF)
        automatic_checkpoints.delete_after_stop(world, vm.id)
        change_group(world, procedure)


def change_group(world: World, procedure: Move) -> None:
    """Move the stopped VM's cluster group to the target, as soon as the other VMs on its LUN have stopped too."""
    if not world.cluster.nodes[procedure.target].is_up:
        _fail_move_with_node(world, procedure, procedure.target, f" meanwhile{_state_after_failure(world, procedure)}")
        return
    lun_user = hindered_by(world, procedure)
    if lun_user:
        _fail_move_because(world, procedure, f"{lun_user} still uses its LUN{_state_after_failure(world, procedure)}")
    elif waits_for_lun_group(world, procedure):
        record_updates.enter(world, procedure.task, Phase.WAITING_FOR_LUN)
        keep(world, replace(procedure, step=MoveStep.WAITING))
    else:
        release_lun_group(world, procedure)
        _move_ownership_offline(world, procedure)


def _move_ownership_offline(world: World, procedure: Move) -> None:
    record_updates.enter(world, procedure.task, Phase.MOVING_OWNERSHIP)
    lun_seconds = record_updates.lun_move_seconds(world.cluster, world.cluster.vms[procedure.vm])
    seconds = world.cluster.profile.timings.group_move_seconds + lun_seconds
    keep_until(world, replace(procedure, step=MoveStep.MOVING), seconds)


def _arrive(world: World, procedure: Move) -> None:
    stopped = world.cluster.vms[procedure.vm]
    problems = blockers(storage_problems(world.cluster, stopped, procedure.target))
    if procedure.starts:
        problems += blockers(start_room_problems(world.cluster, stopped))
        problems += unopened_disk_problems(world.cluster, stopped)
    if problems:
        _fail_move_because(
            world, procedure, f"{problems[0].message.removesuffix('.')}{_state_after_failure(world, procedure)}"
        )
        return
    record_updates.release(world, procedure.task)
    vm = replace(world.cluster.vms[procedure.vm], owner=procedure.target)
    record_updates.change_owner(world, vm)
    if not procedure.starts:
        _succeed_move(world, procedure)
        return
    vm = record_updates.power_on(world, vm, VmState.STARTING)
    note_written(world, vm, vm.disks)
    record_updates.enter(world, procedure.task, Phase.STARTING)
    seconds = record_updates.begin_boot(world, procedure.task, world.cluster.vms[vm.id])
    keep_until(world, replace(procedure, step=MoveStep.STARTING), seconds)


def _succeed_move(world: World, procedure: Move) -> None:
    result = _result_of_move(world, procedure)
    downtime = f", with {format_seconds(result.blackout_seconds)} of downtime" if procedure.ran else ""
    text = f"{_title_of_move(world, procedure)} succeeded{downtime}"
    record_updates.end_task(world, procedure.task, TaskState.SUCCEEDED, text, result)


def _fail_move_with_node(world: World, procedure: Move, node: NodeId, consequence: str) -> None:
    record = world.cluster.nodes[node]
    _fail_move_because(world, procedure, f"{record.name} {record.fate}{consequence}")


def _fail_move_because(world: World, procedure: Move, why: str) -> None:
    text = f"{_title_of_move(world, procedure)} failed: {why}"
    result = replace(_result_of_move(world, procedure), converged=False)
    record_updates.end_task(world, procedure.task, TaskState.FAILED, text, result)
    vm = world.cluster.vms[procedure.vm]
    if procedure.starts and vm.state in (VmState.OFF, VmState.SAVED):
        record_updates.start_again(world, vm.id)
    break_up_lun_group(world, procedure, f"{vm.name} can't be moved together with the others")


def _result_of_move(world: World, procedure: Move) -> MigrationResult:
    """Return the measurements of a move. The VM is unavailable throughout, and clients are disconnected."""
    vm = world.cluster.vms[procedure.vm]
    seconds = seconds_since(world, procedure.started_ns)
    downtime_seconds = seconds if procedure.ran else 0.0
    lost = max(
        connections_lost(vm.clients, downtime_seconds, world.cluster.profile), vm.clients.connections * procedure.ran
    )
    return MigrationResult(
        duration_seconds=seconds,
        passes=0,
        blackout_seconds=downtime_seconds,
        sent_bytes=0,
        converged=True,
        connections_lost=lost,
    )


def _state_after_failure(world: World, procedure: Move) -> str:
    """Return the state of the VM after a failed move, as a sentence."""
    vm = world.cluster.vms[procedure.vm]
    if procedure.starts and vm.state in (VmState.OFF, VmState.SAVED):
        return f". The cluster restarts {vm.name}."
    return f". {vm.name} is {label(vm.state)} on {world.cluster.nodes[vm.owner].name}."


def _title_of_move(world: World, procedure: Move) -> str:
    cluster = world.cluster
    return f"Move of {cluster.vms[procedure.vm].name} to {cluster.nodes[procedure.target].name}"


# VMs that share a LUN


def running_neighbours(world: World, vm: VirtualMachine) -> list[VirtualMachine]:
    """Return the running VMs on the same LUN, which have to be saved and restored with this one."""
    return [other for other in neighbours(world.cluster, vm) if other.state is VmState.RUNNING]


def _grouped[P: Procedure](procedures: list[P]) -> list[P]:
    """Return the procedures, each with the tasks of the others as its `group`."""
    tasks = [procedure.task for procedure in procedures]
    return [
        replace(procedure, group=tuple(task for task in tasks if task != procedure.task)) for procedure in procedures
    ]


def hindered_by(world: World, procedure: Procedure) -> str:
    """Return the name of a VM on the same LUN that is running and doesn't move with this one. Empty: none."""
    for other in neighbours(world.cluster, world.cluster.vms[procedure.vm]):
        on_its_way = other.task is not None and other.task in procedure.group
        if other.state.holds_memory and other.owner == procedure.source and not on_its_way:
            return other.name
    return ""


def waits_for_lun_group(world: World, procedure: Procedure) -> bool:
    """Return whether a VM of the group is still being stopped."""
    return any(not partner.waits_for_group for partner in _partners(world, procedure))


def release_lun_group(world: World, procedure: Procedure) -> None:
    """Let all VMs of the group continue, because all are stopped."""
    for partner in _partners(world, procedure):
        partner.group_ready(world)


def break_up_lun_group(world: World, procedure: Procedure, why: str) -> None:
    """End the migrations of the whole group, because one VM can't move."""
    for task in procedure.group:
        # Ending one migration can end others, so each is checked in its current state.
        partner = world.procedures.get(task)
        if partner is not None and partner.waits_for_group:
            partner.group_broken(world, why)


def _partners(world: World, procedure: Procedure) -> list[Procedure]:
    return [world.procedures[task] for task in procedure.group if task in world.procedures]
