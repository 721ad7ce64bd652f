"""The restart of a VM after a failure, step by step.

=========  =====================================  =====================================================================
Step       What happens                           Target down or out of the cluster; VM's disks lost (no cancel)
=========  =====================================  =====================================================================
WAITING    others on the target give memory back  fails, and is placed again; nothing
MOVING     the group and its LUNs change owner,   fails, the VM is lost as before and is placed again; continues, and
           then its start delay passes            fails if the target can't reach them then
QUEUED     as many VMs start on the target as     as above
           the cluster starts there at one time
READING    its saved state is read, if it has one  fails, the state stays on the disk, and is placed again; as above
STARTING   the VM boots                           fails, VM lost, and placed again; as above. Turned off: it is off
=========  =====================================  =====================================================================

A VM that restarts on the same node doesn't have to move. It isn't affected by what happens to its old node, or by a
failed link.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.tasks import Phase, TaskKind, TaskState
from hvgui.cluster.units import format_bytes
from hvgui.engine.cluster_service import storage_sites
from hvgui.engine.state import boots, ownership, register
from hvgui.engine.state.course import course
from hvgui.engine.state.procedure import Procedure, keep, keep_until
from hvgui.engine.storage import saved_state
from hvgui.requests.migration_checks import storage_problems
from hvgui.requests.placement import Rooms, lacking_bytes, refusal
from hvgui.requests.problems import blockers

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


LOOK_SECONDS = 120.0
"""How often a VM that is waiting for memory checks whether it can still get any."""


class FailoverStep(enum.Enum):
    """See the table above."""

    WAITING = "waiting"
    MOVING = "moving"
    QUEUED = "queued"
    READING = "reading"
    STARTING = "starting"


class Failover(Procedure, frozen=True, kw_only=True, tag="failover"):
    """The restart of a failed VM, on another node or its own one."""

    step: FailoverStep = FailoverStep.MOVING
    flow: int | None = None
    """The flow that reads its saved state."""

    def timer(self, world: World) -> None:
        if self.step is FailoverStep.WAITING:
            _look_for_room(world, self)
            return
        if self.step is FailoverStep.MOVING:
            _arrive(world, self)
            return
        _runs(world, self)

    def flow_ended(self, world: World) -> None:
        _runs(world, self)

    @property
    def waits_to_start(self) -> bool:
        return self.step is FailoverStep.QUEUED

    def turn_to_start(self, world: World) -> None:
        _arrive(world, self)

    def room_made(self, world: World) -> None:
        """See Procedure.room_made. The memory is reserved from now on, unless something else prevents the start."""
        vm = world.cluster.vms[self.vm]
        others = lacking_bytes(world.cluster, (vm,), self.target)
        why = refusal(world.cluster, (vm,), self.target, could_give_bytes=others)
        if why:
            _fail(world, self, f"{world.cluster.nodes[self.target].name} can no longer host it ({why})")
            return
        task = replace(world.cluster.tasks[self.task], reserved_bytes=vm.memory_bytes, message="")
        world.cluster.put(replace(task, phase=_first_phase(vm, self.target)))
        _set_out(world, self, vm)

    def node_lost(self, world: World, node: NodeId) -> None:
        if node == self.target:
            _fail(world, self, f"{world.cluster.nodes[node].name} {world.cluster.nodes[node].fate}")

    def storage_lost(self, world: World, cause: str) -> None:
        if self.step in (FailoverStep.READING, FailoverStep.STARTING):
            _fail(world, self, cause)

    def storage_changed(self, world: World) -> None:
        flow = saved_state.reroute(world, self, self.flow)
        if flow != self.flow:
            keep(world, replace(self, flow=flow))

    def turned_off(self, world: World) -> None:
        if self.step is FailoverStep.STARTING:
            register.stop_vm(world, world.cluster.vms[self.vm], VmState.OFF)
            name = world.cluster.vms[self.vm].name
            text = f"{name} was turned off while it was starting"
            register.end_task(world, self.task, TaskState.CANCELLED, text)


def fail_over(world: World, vm: VirtualMachine, to: NodeId) -> None:
    """Begin to restart a failed VM on a node. If memory is short, other VMs release some first."""
    waits = lacking_bytes(world.cluster, (vm,), to) > 0
    phase = Phase.WAITING_FOR_MEMORY if waits else _first_phase(vm, to)
    held = 0 if waits else vm.memory_bytes
    task = register.open_task(world, TaskKind.FAILOVER, vm, to, phase, reserved_bytes=held)
    procedure = Failover(**course(world, task, vm, to))
    title = _title(world, procedure)
    world.tell("failover-began", f"{title} started", Level.WARNING, vm=vm.id, node=to, task=task)
    if not waits:
        _set_out(world, procedure, vm)
        return
    keep_until(world, replace(procedure, step=FailoverStep.WAITING), LOOK_SECONDS)
    world.short[task] = None
    node = world.cluster.nodes[to].name
    text = f"{vm.name} is waiting for {format_bytes(vm.memory_bytes)} of memory from other virtual machines on {node}"
    world.tell("failover-waits", text, vm=vm.id, node=to, task=task)


def _first_phase(vm: VirtualMachine, to: NodeId) -> Phase:
    if to != vm.owner or _delay_seconds(vm):
        return Phase.MOVING_OWNERSHIP
    return Phase.READING if vm.state is VmState.SAVED else Phase.STARTING


def _delay_seconds(vm: VirtualMachine) -> float:
    """Return the delay before the VM starts. For a VM that isn't clustered, it's that of its automatic start."""
    return vm.start_delay_seconds + (0.0 if vm.highly_available else vm.automatic.delay_seconds)


def _set_out(world: World, procedure: Failover, vm: VirtualMachine) -> None:
    """Reserve the VM's memory on the node, and move the VM and its LUNs there."""
    timings, moves = world.cluster.profile.timings, procedure.target != vm.owner
    seconds = timings.group_move_seconds + ownership.lun_move_seconds(world.cluster, vm) if moves else 0.0
    keep_until(world, replace(procedure, step=FailoverStep.MOVING), seconds + _delay_seconds(vm))


def _look_for_room(world: World, procedure: Failover) -> None:
    """Keep waiting as long as other VMs can release enough memory, or else find another node."""
    cluster, vm = world.cluster, world.cluster.vms[procedure.vm]
    if lacking_bytes(cluster, (vm,), procedure.target) <= Rooms(cluster).given_up(procedure.target):
        keep_until(world, procedure, LOOK_SECONDS)
        return
    node = cluster.nodes[procedure.target].name
    _fail(
        world,
        procedure,
        f"it needs {format_bytes(vm.memory_bytes)} of memory, and other virtual machines on {node} can't release more",
    )


def start_queued(world: World, nodes: Iterable[NodeId]) -> None:
    """Start the VMs that are next on these nodes, because something has become free there."""
    if not world.boots_on:
        return
    for node in nodes:
        for task in world.cluster.tasks_on(node):
            if not boots.has_place(world, node):
                break
            procedure = world.procedures.get(task.id)
            if procedure is not None and procedure.waits_to_start and procedure.target == node:
                procedure.turn_to_start(world)


def _arrive(world: World, procedure: Failover) -> None:
    vm = world.cluster.vms[procedure.vm]
    if vm.state is not VmState.SAVED and vm.highly_available and not boots.has_place(world, procedure.target):
        register.enter(world, procedure.task, Phase.WAITING_TO_START)
        keep(world, replace(procedure, step=FailoverStep.QUEUED))
        return
    problems = blockers(storage_problems(world.cluster, vm, procedure.target))
    if problems:
        _fail(world, procedure, problems[0].message)
        return
    register.release(world, procedure.task)
    ownership.give(world, ownership.taken_in(vm, procedure.target))
    if vm.state is VmState.SAVED:
        _read(world, replace(procedure, step=FailoverStep.READING))
        return
    register.power_on(world, world.cluster.vms[vm.id], VmState.STARTING)
    register.enter(world, procedure.task, Phase.STARTING)
    starting = replace(procedure, step=FailoverStep.STARTING)
    keep_until(world, starting, boots.begin(world, procedure.task, world.cluster.vms[vm.id]))


def _read(world: World, procedure: Failover) -> None:
    vm = register.power_on(world, world.cluster.vms[procedure.vm], VmState.RESTORING)
    register.enter(world, procedure.task, Phase.READING)
    flow = saved_state.open_flow(world, procedure.task, vm)
    if flow is None:
        keep_until(world, procedure, saved_state.local_seconds(world.cluster, vm))
    else:
        keep(world, replace(procedure, flow=flow))


def _runs(world: World, procedure: Failover) -> None:
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    vm = replace(world.cluster.vms[procedure.vm], state=VmState.RUNNING)
    register.keep_vm(world, vm)
    text = f"{_title(world, procedure)} succeeded. {vm.name} is running on {world.cluster.nodes[procedure.target].name}"
    register.end_task(world, procedure.task, TaskState.SUCCEEDED, text)
    storage_sites.look_at(world, vm.id)


def _fail(world: World, procedure: Failover, why: str) -> None:
    """Leave the VM failed or saved as before. The cluster tries again."""
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    vm = world.cluster.vms[procedure.vm]
    if procedure.step is FailoverStep.READING:
        register.stop_vm(world, vm, VmState.SAVED)
    if vm.state in (VmState.SAVED, VmState.OFF, VmState.RESTORING):
        register.start_again(world, procedure.vm)
    else:
        register.lose_vm(world, procedure.vm)
    text = f"{_title(world, procedure)} failed: {why}"
    register.end_task(world, procedure.task, TaskState.FAILED, text)


def _title(world: World, procedure: Failover) -> str:
    cluster = world.cluster
    name, node = cluster.vms[procedure.vm].name, cluster.nodes[procedure.target].name
    return f"Restart of {name} on {node}" if procedure.source == procedure.target else f"Failover of {name} to {node}"
