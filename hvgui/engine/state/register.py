"""Changes the records of VMs and tasks. All changes are made here, so that tables, streams and sums stay up to date."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.clients import Clients
from hvgui.cluster.events import Level
from hvgui.cluster.guest_identity import computer_name_of
from hvgui.cluster.ids import NetworkId, NodeId, TaskId, VmId
from hvgui.cluster.mac_pools import free_macs, is_in_pool
from hvgui.cluster.machines import NetworkAdapter, VirtualMachine, VmState
from hvgui.cluster.releases import compatible_features
from hvgui.cluster.shared_disks import attached_again
from hvgui.cluster.snapshots import taken_up_again
from hvgui.cluster.tasks import MigrationResult, Phase, Task, TaskKind, TaskState
from hvgui.engine.state import boots, recovery, streams, volume_space
from hvgui.requests.twins import twins

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


NO_CLIENTS = Clients()


def keep_vm(world: World, vm: VirtualMachine) -> None:
    """Save the changed record of a VM."""
    before = world.cluster.vms.get(vm.id)
    if vm.lacks_room and vm.state is not VmState.PAUSED_CRITICAL:
        vm = replace(vm, lacks_room=False)
    world.cluster.put(vm)
    volume_space.follow_memory_file(world, before, vm)
    if before is not None and before.owner != vm.owner and vm.adapters:
        world.macs_from.setdefault(vm.id, before.owner)
    if not vm.is_awaited:
        world.lost.pop(vm.id, None)
        world.homeless.pop(vm.id, None)
    if world.cluster.affinity.rules and vm.state.holds_memory:
        is_new = before is None or before.owner != vm.owner or not before.state.holds_memory
        if is_new:
            _call_coordinators(world, vm)
    _follow(world, vm)
    if vm.guest.identity and vm.state is VmState.RUNNING and (before is None or before.state is not VmState.RUNNING):
        _tell_of_twins(world, vm)


def _call_coordinators(world: World, vm: VirtualMachine) -> None:
    """Recheck the volumes that share an affinity rule with a VM that has moved, unless it was meant to move alone."""
    procedure = world.procedures.get(vm.task) if vm.task is not None else None
    if procedure is not None and procedure.ignores_rules:
        return
    volumes = (volume for rule in world.cluster.affinity.naming(vm.id) for volume in rule.volumes)
    for volume in volumes:
        if volume in world.cluster.volumes:
            world.storage_changed[world.cluster.volumes[volume].lun] = None


def _tell_of_twins(world: World, vm: VirtualMachine) -> None:
    """Warn that a guest conflicts with another one that has the same computer name and SID."""
    names = [world.cluster.vms[one].name for one in twins(world.cluster, vm)]
    if names:
        text = (
            f"{vm.name} and {', '.join(names[:3])} run in the same network with the same computer name "
            f"({computer_name_of(vm)}) and SID, because the guest was copied without being generalized"
        )
        world.tell("identity-conflict", text, Level.WARNING, vm=vm.id, node=vm.owner)


def add_vm(world: World, vm: VirtualMachine) -> None:
    """Add a VM that isn't running."""
    world.cluster.put(vm)
    volume_space.follow_memory_file(world, None, vm)
    world.guests.grow(world.cluster.vm_rows)
    world.memory.grow(world.cluster.vm_rows)
    world.layout = None
    _follow(world, vm)


def remove_vm(world: World, vm: VmId) -> None:
    """Delete a VM that isn't running. Its ID isn't used again."""
    if vm in world.streams:
        streams.follow(world, replace(world.cluster.vms[vm], clients=NO_CLIENTS))
    world.stopped.pop(vm, None)
    world.suspects.pop(vm, None)
    world.homeless.pop(vm, None)
    # VMs that are being saved to make room for it will restart anyway.
    world.preempted.update({one: one for one, to in world.preempted.items() if to == vm})
    volume_space.follow_memory_file(world, world.cluster.vms[vm], None)
    world.uncounted_bytes.pop(vm, None)
    world.macs_from.pop(vm, None)
    world.cluster.remove_vm(vm)
    rules, sets = world.cluster.affinity, world.cluster.group_sets
    if any(vm in rule.vms for rule in rules.rules) or any(vm in one.vms for one in sets.sets):
        world.cluster.put(rules.without(vm=vm))
        world.cluster.put(sets.without(vm))
    world.guests.forget(vm)
    world.memory.forget(vm)
    world.layout = None


def halt(world: World, vm: VmId) -> None:
    """Stop the processors of a VM for the switchover. Clients lose contact."""
    world.halted[vm] = None
    world.unreachable[vm] = None
    _follow(world, world.cluster.vms[vm])


def resume(world: World, vm: VirtualMachine) -> None:
    """Let the processors of a VM continue. Clients have no contact yet. `vm` is its new record."""
    world.halted.pop(vm.id, None)
    keep_vm(world, vm)


def reach(world: World, vm: VmId) -> None:
    """Let clients access a VM again."""
    world.unreachable.pop(vm, None)
    _follow(world, world.cluster.vms[vm])


def _follow(world: World, vm: VirtualMachine) -> None:
    took_part = bool(world.memory.parts[vm.id])
    world.guests.follow(vm, stands_still=vm.id in world.halted)
    world.memory.follow(world.cluster, vm, stands_still=vm.id in world.halted)
    if world.lost and not took_part and world.memory.parts[vm.id]:
        # From now on, it can release memory for a waiting VM.
        world.freed[vm.owner] = None
    if vm.clients.video is not None or vm.id in world.streams:
        streams.follow(world, vm)


def stop_critical(world: World, vm: VmId, cause: str, *, lacks_room: bool = False) -> None:
    """Pause a VM that can't write to its disks. It keeps its memory (paused-critical)."""
    record = replace(world.cluster.vms[vm], state=VmState.PAUSED_CRITICAL, lacks_room=lacks_room)
    keep_vm(world, record)
    world.tell("paused-critical", f"{record.name} is paused because {cause}", Level.ERROR, vm=vm, node=record.owner)


def lose_vm(world: World, vm: VmId) -> None:
    """Mark a VM as failed. Its memory is lost."""
    world.stopped.pop(vm, None)
    world.halted.pop(vm, None)
    world.unreachable.pop(vm, None)
    world.lost[vm] = world.hopeful[vm] = None
    world.freed[world.cluster.vms[vm].owner] = None
    lost = replace(world.cluster.vms[vm], state=VmState.CRITICAL, assigned_bytes=0, saved_bytes=0, starts_again=False)
    keep_vm(world, lost)


def start_again(world: World, vm: VmId) -> None:
    """Let the cluster start a VM that is off or saved, as soon as a node can host it."""
    world.lost[vm] = world.hopeful[vm] = None
    keep_vm(world, replace(world.cluster.vms[vm], starts_again=True))


def stop_vm(world: World, vm: VirtualMachine, state: VmState) -> None:
    """Turn off or save a VM, and release its memory."""
    world.stopped.pop(vm.id, None)
    if vm.snapshots:
        # Files of deleted snapshots may be merged now, even if that was postponed.
        world.suspects[vm.id] = None
        vm = replace(vm, snapshots=taken_up_again(vm.snapshots))
    seen: tuple[str, ...] = vm.seen_features if state is VmState.SAVED else ()
    saved = vm.memory_bytes if state is VmState.SAVED else 0
    rests = replace(attached_again(vm), state=state, assigned_bytes=0, saved_bytes=saved, seen_features=seen)
    keep_vm(world, replace(rests, pending="", is_failed=False, starts_again=False))


def power_on(world: World, vm: VirtualMachine, state: VmState) -> VirtualMachine:
    """Give a VM its memory and the processor features of its node, and return its new record. New integration services
    become active."""
    processor = world.cluster.nodes[vm.owner].processor
    vm = replace(attached_again(vm), pending="", is_failed=False, starts_again=False)
    if state is VmState.RESTORING:
        vm = replace(vm, state=state, assigned_bytes=vm.memory_bytes, saved_bytes=0)
    else:
        guest = vm.guest
        seen = compatible_features(world.cluster, vm, vm.owner) if vm.processor_compatibility else processor.features
        if guest.components_at_restart:
            guest = replace(guest, integration_components=True, components_at_restart=False)
        vm = replace(
            vm,
            state=state,
            assigned_bytes=vm.memory.settings.startup_bytes,
            saved_bytes=0,
            seen_features=seen,
            booted_vendor=processor.vendor,
            guest=guest,
            adapters=_with_new_macs(world, vm),
        )
    keep_vm(world, vm)
    return vm


def _with_new_macs(world: World, vm: VirtualMachine) -> tuple[NetworkAdapter, ...]:
    """Return the adapters of a VM that starts. If it has come from another node, those with a dynamic MAC address get
    one of this node, as long as it has any left."""
    if world.macs_from.pop(vm.id, vm.owner) == vm.owner:
        return vm.adapters
    foreign = [one for one in vm.adapters if one.mac and not one.static_mac]
    foreign = [one for one in foreign if not is_in_pool(world.cluster, vm.owner, one.mac)]
    new = dict(zip(foreign, free_macs(world.cluster, vm.owner, len(foreign)), strict=False))
    for adapter, mac in new.items():
        text = f"The dynamic MAC address of {vm.name} changed from {adapter.mac} to {mac} when it started on"
        world.tell("mac-changed", f"{text} {world.cluster.nodes[vm.owner].name}", vm=vm.id, node=vm.owner)
    return tuple(replace(one, mac=new[one]) if one in new else one for one in vm.adapters)


# Tasks


def open_task(
    world: World,
    kind: TaskKind,
    vm: VirtualMachine,
    target: NodeId,
    phase: Phase,
    *,
    network: NetworkId | None = None,
    reserved_bytes: int = 0,
) -> TaskId:
    """Begin a task, or add it to the queue with `Phase.QUEUED`."""
    world.last_task += 1
    task = TaskId(world.last_task)
    waits = phase is Phase.QUEUED
    world.cluster.put(
        Task(
            id=task,
            kind=kind,
            vm=vm.id,
            source=vm.owner,
            target=target,
            state=TaskState.QUEUED if waits else TaskState.RUNNING,
            phase=phase,
            asked_ns=world.now_ns,
            started_ns=None if waits else world.now_ns,
            network=network,
            reserved_bytes=reserved_bytes,
        )
    )
    # A VM that is moved on purpose doesn't fail back.
    home = None if kind.is_migration else vm.fails_back_to
    follows = None if kind.is_migration else vm.follows_storage_ns
    keep_vm(world, replace(vm, task=task, fails_back_to=home, follows_storage_ns=follows))
    return task


def enter(world: World, task: TaskId, phase: Phase, message: str = "") -> None:
    """Move a task to its next phase."""
    world.cluster.put(replace(world.cluster.tasks[task], phase=phase, message=message))


def release(world: World, task: TaskId) -> None:
    """Release the memory that a task has reserved on its target, because the VM uses it."""
    world.cluster.put(replace(world.cluster.tasks[task], reserved_bytes=0))


_LEVELS = {
    TaskState.SUCCEEDED: Level.INFORMATION,
    TaskState.CANCELLED: Level.INFORMATION,
    TaskState.FAILED: Level.ERROR,
}


def end_task(
    world: World, task_id: TaskId, state: TaskState, message: str, result: MigrationResult | None = None
) -> None:
    """Finish a task and report it. The report may wait for a video stream."""
    open_one = world.cluster.tasks[task_id]
    task = replace(
        open_one,
        state=state,
        phase=Phase.ENDED,
        ended_ns=world.now_ns,
        reserved_bytes=0,
        message=message,
        result=result,
    )
    world.cluster.end_task(task_id)
    procedure = world.procedures.pop(task_id)
    world.waiting.pop(task_id, None)
    world.short.pop(task_id, None)
    boots.end(world, task_id)
    vm = world.cluster.vms.get(task.vm)
    if vm is not None and vm.task == task_id:
        keep_vm(world, replace(vm, task=None))
    code = f"{task.kind.value}-{state.value}"
    world.tell(code, message, _LEVELS[state], vm=task.vm, node=task.target, task=task_id)
    recovery.task_ended(world, task, procedure.stalls_before)
    world.freed[task.source] = world.freed[task.target] = None
    if vm is not None:
        world.suspects[vm.id] = None
