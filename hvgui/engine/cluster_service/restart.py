"""The restart of one failed VM on the node that `failover` has chosen, step by step.

========  ================================================================================================
Step      What happens
========  ================================================================================================
WAITING   only if memory is short, from 2012 on: VMs with Dynamic Memory on the target release some
MOVING    its memory is reserved; the time for moving the VM and its LUNs passes, and then its start delay
QUEUED    only if the cluster is already starting as many VMs on the target as it does at one time
READING   the target becomes the owner; a saved VM reads its state, and runs
STARTING  the target becomes the owner; any other VM boots, and runs
========  ================================================================================================

A restart can't be canceled. It fails if the target goes down or leaves the cluster, or lacks the VM's files or their
space once it needs them. The VM is then failed or saved as before, and `failover` places it again. What happens to its
old node or to a link doesn't affect it. A VM that is turned off while it boots stays off.
"""

import enum
from collections.abc import Iterable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Phase, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState, growth_at_start
from hvgui.cluster.rules.knowledge.assumed_figures import with_mark
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes
from hvgui.engine.cluster_service.storage_site_timer import check_storage_site
from hvgui.engine.state import record_updates
from hvgui.engine.state.procedure import Procedure, keep, keep_until, procedure_fields
from hvgui.engine.storage import transfers
from hvgui.requests.checks.migration.migration_checks import storage_problems
from hvgui.requests.core.problems import blockers
lazy from hvgui.requests.checks.memory.memory_files import start_room_problems, with_file_for_boot
lazy from hvgui.requests.failover_rules.refusals import lacking_bytes, refusal_of

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

MEMORY_CHECK_SECONDS = 120.0
"""How often a VM that is waiting for memory checks whether it can still get any. An estimate."""


class FailoverStep(enum.Enum):
    """The steps of a restart, which the table at the top of this file explains."""

    WAITING = "waiting"
    MOVING = "moving"
    QUEUED = "queued"
    READING = "reading"
    STARTING = "starting"


class Failover(Procedure, frozen=True, kw_only=True, tag="failover"):
    """The restart of a failed VM, on the same node or on another one."""

    step: FailoverStep = FailoverStep.MOVING
    flow: int | None = None
    """The flow that reads its saved state."""

    def timer(self, world: World) -> None:
        if self.step is FailoverStep.WAITING:
            _check_memory(world, self)
        elif self.step is FailoverStep.MOVING:
            _start_on_target(world, self)
        else:
            _succeed(world, self)

    def flow_ended(self, world: World) -> None:
        _succeed(world, self)

    @property
    def waits_to_start(self) -> bool:
        return self.step is FailoverStep.QUEUED

    def turn_to_start(self, world: World) -> None:
        _start_on_target(world, self)

    def room_made(self, world: World) -> None:
        """Reserve the memory that is free now, unless something else has come to prevent the start."""
        cluster = world.cluster
        vm = world.cluster.vms[self.vm]
        why = refusal_of(cluster, (vm,), self.target, could_give_bytes=lacking_bytes(cluster, (vm,), self.target))
        if why:
            _fail(world, self, f"{cluster.nodes[self.target].name} can no longer host it ({why})")
            return
        phase = _first_phase(vm, self.target)
        cluster.put(replace(cluster.tasks[self.task], phase=phase, reserved_bytes=vm.memory_bytes, message=""))
        _begin_move(world, self, vm)

    def node_lost(self, world: World, node: NodeId) -> None:
        if node == self.target:
            _fail(world, self, f"{world.cluster.nodes[node].name} {world.cluster.nodes[node].fate}")

    def storage_lost(self, world: World, cause: str) -> None:
        if self.step in (FailoverStep.READING, FailoverStep.STARTING):
            _fail(world, self, cause)

    def storage_changed(self, world: World) -> None:
        transfers.reroute_transfer(world, self, self.flow)

    def turned_off(self, world: World) -> None:
        if self.step is FailoverStep.STARTING:
            vm = world.cluster.vms[self.vm]
            record_updates.stop_vm(world, vm, VmState.OFF)
            record_updates.end_task(
                world, self.task, TaskState.CANCELLED, f"{vm.name} was turned off while it was starting"
            )


def begin(world: World, vm: VirtualMachine, to: NodeId) -> None:
    """Begin to restart a failed VM on a node."""
    if growth_at_start(world.cluster.profile, vm):
        vm = with_file_for_boot(world.cluster, vm)
    lacks_memory = lacking_bytes(world.cluster, (vm,), to) > 0
    phase = Phase.WAITING_FOR_MEMORY if lacks_memory else _first_phase(vm, to)
    reserved_bytes = 0 if lacks_memory else vm.memory_bytes  # Memory is reserved once it is free, and never before.
    task = record_updates.open_task(world, TaskKind.FAILOVER, vm, to, phase, reserved_bytes=reserved_bytes)
    procedure = Failover(**procedure_fields(world, task, vm, to))
    text = f"{_title(world, procedure)} started"
    world.log_event("failover-began", text, Level.WARNING, vm=vm.id, node=to, task=task)
    if lacks_memory:
        _wait_for_memory(world, procedure, vm)
    else:
        _begin_move(world, procedure, vm)


def _wait_for_memory(world: World, procedure: Failover, vm: VirtualMachine) -> None:
    """Have `dynamic_memory` take memory from other VMs on the target. It calls `room_made` when there is enough."""
    keep_until(world, replace(procedure, step=FailoverStep.WAITING), MEMORY_CHECK_SECONDS)
    world.waiting_for_memory[procedure.task] = None
    name = world.cluster.nodes[procedure.target].name
    needed = with_mark(format_bytes(vm.memory_bytes), world.cluster, vm, Input.VM_MEMORY)
    text = f"{vm.name} is waiting for {needed} of memory from other virtual machines on {name}"
    world.log_event("failover-waits", text, vm=vm.id, node=procedure.target, task=procedure.task)


def _check_memory(world: World, procedure: Failover) -> None:
    """Keep waiting as long as other VMs can release enough memory. Otherwise fail, so that another node is tried."""
    cluster = world.cluster
    vm = world.cluster.vms[procedure.vm]
    if lacking_bytes(cluster, (vm,), procedure.target) <= world.new_rooms().reclaimable_bytes(procedure.target):
        keep_until(world, procedure, MEMORY_CHECK_SECONDS)
        return
    needed = with_mark(format_bytes(vm.memory_bytes), cluster, vm, Input.VM_MEMORY)
    name = cluster.nodes[procedure.target].name
    _fail(world, procedure, f"it needs {needed} of memory, and other virtual machines on {name} can't release more")


def _begin_move(world: World, procedure: Failover, vm: VirtualMachine) -> None:
    """Let the time pass in which the VM and its LUNs move to the target, and then its start delay."""
    move_seconds = 0.0
    if procedure.target != vm.owner:
        move_seconds = world.cluster.profile.timings.group_move_seconds + record_updates.lun_move_seconds(
            world.cluster, vm
        )
    keep_until(world, replace(procedure, step=FailoverStep.MOVING), move_seconds + _start_delay_seconds(vm))


def _start_on_target(world: World, procedure: Failover) -> None:
    """Make the target the VM's owner and start the VM, unless it has to wait for other VMs to boot there."""
    vm = world.cluster.vms[procedure.vm]
    is_saved = vm.state is VmState.SAVED
    if vm.highly_available and not is_saved and not record_updates.has_boot_slot(world, procedure.target):
        record_updates.enter(world, procedure.task, Phase.WAITING_TO_START)
        keep(world, replace(procedure, step=FailoverStep.QUEUED))
        return
    files = storage_problems(world.cluster, vm, procedure.target)
    problems = blockers((*files, *start_room_problems(world.cluster, vm)))
    if problems:
        _fail(world, procedure, problems[0].message)
        return
    record_updates.release(world, procedure.task)
    record_updates.change_owner(world, record_updates.with_temporary_owner(vm, procedure.target))
    if is_saved:
        _read_saved_state(world, replace(procedure, step=FailoverStep.READING))
    else:
        _boot(world, replace(procedure, step=FailoverStep.STARTING))


def start_queued(world: World, nodes: Iterable[NodeId]) -> None:
    """Start the next VMs that are queued on these nodes, as far as the nodes have a free slot for a start."""
    for node in nodes:
        # None is queued where no start has ever been counted.
        if node not in world.boots_on or not record_updates.has_boot_slot(world, node):
            continue
        for task in world.cluster.task_ids_on(node):
            procedure = world.procedures.get(task)
            if procedure is None or procedure.target != node or not procedure.waits_to_start:
                continue
            if not record_updates.has_boot_slot(world, node):
                break
            procedure.turn_to_start(world)


def _read_saved_state(world: World, procedure: Failover) -> None:
    vm = record_updates.power_on(world, world.cluster.vms[procedure.vm], VmState.RESTORING)
    record_updates.enter(world, procedure.task, Phase.READING)
    transfers.transfer_state(world, procedure, vm)


def _boot(world: World, procedure: Failover) -> None:
    record_updates.power_on(world, world.cluster.vms[procedure.vm], VmState.STARTING)
    record_updates.enter(world, procedure.task, Phase.STARTING)
    boot_seconds = record_updates.begin_boot(world, procedure.task, world.cluster.vms[procedure.vm])
    keep_until(world, procedure, boot_seconds)


def _succeed(world: World, procedure: Failover) -> None:
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    vm = replace(world.cluster.vms[procedure.vm], state=VmState.RUNNING)
    record_updates.keep_vm(world, vm)
    text = f"{_title(world, procedure)} succeeded. {vm.name} is running on {world.cluster.nodes[procedure.target].name}"
    record_updates.end_task(world, procedure.task, TaskState.SUCCEEDED, text)
    check_storage_site(world, vm.id)


def _fail(world: World, procedure: Failover, why: str) -> None:
    """Leave the VM failed or saved as before. The cluster tries again."""
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    vm = world.cluster.vms[procedure.vm]
    if procedure.step is FailoverStep.READING:
        record_updates.stop_vm(world, vm, VmState.SAVED)  # Its state is still on the disk.
    if vm.state in (VmState.SAVED, VmState.OFF, VmState.RESTORING):
        record_updates.start_again(world, vm.id)
    else:
        record_updates.lose_vm(world, vm.id)
    record_updates.end_task(world, procedure.task, TaskState.FAILED, f"{_title(world, procedure)} failed: {why}")


def _first_phase(vm: VirtualMachine, target: NodeId) -> Phase:
    """Return what the task shows once the VM has its memory. A step that takes no time isn't shown."""
    if target != vm.owner or _start_delay_seconds(vm):
        return Phase.MOVING_OWNERSHIP
    return Phase.READING if vm.state is VmState.SAVED else Phase.STARTING


def _start_delay_seconds(vm: VirtualMachine) -> float:
    """Return the VM's start delay. A VM that isn't clustered also waits for its automatic start delay."""
    if vm.highly_available:
        return vm.start_delay_seconds
    return vm.start_delay_seconds + vm.automatic.delay_seconds


def _title(world: World, procedure: Failover) -> str:
    cluster = world.cluster
    name = cluster.vms[procedure.vm].name
    node = cluster.nodes[procedure.target].name
    if procedure.source == procedure.target:
        return f"Restart of {name} on {node}"
    return f"Failover of {name} to {node}"
