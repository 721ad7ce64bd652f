"""Takes, applies, renames and deletes snapshots. `snapshot_merging` merges the files of deleted ones.

==============  =============================================  ======================================================
Procedure       Step                                           Cancel; node down; VM's disks lost (turned off: not
                                                               while it is busy)
==============  =============================================  ======================================================
Take            WRITING the memory of a VM that runs, while    canceled, it runs on; fails, VM lost; fails, VM
                it runs on                                     is paused. Nothing is frozen
(at once)       the disks are frozen, the VM gets new ones     -
Take and apply  WRITING, as above                              as above; nothing is frozen and nothing applied
(at once)       frozen, and the other snapshot applied         -
==============  =============================================  ======================================================

Applying a snapshot takes no time: the VM stops, its newest files are deleted, and it gets new ones based on the
snapshot's. If the space for the memory is gone by the time it has been written, no snapshot is taken.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, TaskId, VmId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.snapshots import HeldSettings, Snapshot, TakenOf, by_id, children, descendants
from hvgui.cluster.tasks import Phase, TaskKind, TaskState
from hvgui.cluster.terms import in_terms_of
from hvgui.cluster.vm_settings import NetworkAdapter
from hvgui.engine.procedures import disks, snapshot_files
from hvgui.engine.procedures.resources import with_demand
from hvgui.engine.state import register
from hvgui.engine.state.course import course
from hvgui.engine.state.handlers import handles
from hvgui.engine.state.procedure import Procedure, keep, keep_until
from hvgui.engine.storage import saved_state
from hvgui.requests.problems import blockers
from hvgui.requests.snapshots import (
    ApplySnapshot,
    DeleteSnapshot,
    RenameSnapshot,
    RevertVm,
    TakeSnapshot,
    added_since,
    default_name,
    room_problems,
)
from hvgui.requests.vm_versions import takes_disks_alone

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class TakeSnapshotProcedure(Procedure, frozen=True, kw_only=True, tag="take-snapshot"):
    """The saving of a VM's memory for a snapshot."""

    name: str
    memory_bytes: int
    flow: int | None = None
    then_apply: int = 0
    """The snapshot that is applied afterwards; 0: none."""
    size_bytes: int = 0
    """The bytes to write. 0 in labs of older versions."""

    def timer(self, world: World) -> None:
        _taken(world, self)

    def flow_ended(self, world: World) -> None:
        _taken(world, self)

    def cancel(self, world: World) -> None:
        _end(world, self, TaskState.CANCELLED, "was canceled. No files were created")

    def node_lost(self, world: World, node: NodeId) -> None:
        register.lose_vm(world, self.vm)
        record = world.cluster.nodes[node]
        _end(
            world,
            self,
            TaskState.FAILED,
            f"failed because {record.name} {record.fate}, together with the virtual machine",
        )

    def storage_lost(self, world: World, cause: str) -> None:
        _end(world, self, TaskState.FAILED, f"failed because {cause}")

    def storage_changed(self, world: World) -> None:
        flow = saved_state.reroute(world, self, self.flow)
        if flow != self.flow:
            keep(world, replace(self, flow=flow))


def _end(world: World, procedure: TakeSnapshotProcedure, state: TaskState, how: str) -> None:
    """End without a snapshot. The VM continues as before."""
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    text = f"Taking a {in_terms_of(world.cluster.profile, 'snapshot')} of {world.cluster.vms[procedure.vm].name} {how}"
    register.end_task(world, procedure.task, state, text)


def take(world: World, vm_id: VmId, name: str, then_apply: int = 0) -> TaskId | None:
    """Take a snapshot, at once or after the memory has been saved. Then apply another one, if requested."""
    vm = world.cluster.vms[vm_id]
    called = name.strip() or default_name(vm.name, world.now_ns)
    if vm.state in (VmState.OFF, VmState.SAVED) or takes_disks_alone(world.cluster, vm):
        _freeze(world, vm, called, vm.saved_bytes)
        world.tell(
            "snapshot-taken",
            f"The {in_terms_of(world.cluster.profile, 'snapshot')} '{called}' of {vm.name} was taken",
            vm=vm.id,
            node=vm.owner,
        )
        if then_apply:
            apply(world, vm_id, then_apply)
        return None
    kind = TaskKind.APPLY_SNAPSHOT if then_apply else TaskKind.SNAPSHOT
    task = register.open_task(world, kind, vm, vm.owner, Phase.SAVING)
    procedure = TakeSnapshotProcedure(
        **course(world, task, vm, vm.owner),
        name=called,
        memory_bytes=vm.assigned_bytes,
        then_apply=then_apply,
        size_bytes=saved_state.plan(world.cluster, vm).state_bytes,
    )
    world.tell(
        "snapshot-began",
        f"A {in_terms_of(world.cluster.profile, 'snapshot')} of {vm.name} is being taken",
        vm=vm.id,
        node=vm.owner,
        task=task,
    )
    flow = saved_state.open_flow(world, task, vm)
    if flow is None:
        keep_until(world, procedure, saved_state.local_seconds(world.cluster, vm))
    else:
        keep(world, replace(procedure, flow=flow))
    return task


def _taken(world: World, procedure: TakeSnapshotProcedure) -> None:
    """Finish a snapshot after the memory has been saved."""
    vm = world.cluster.vms[procedure.vm]
    # Regardless of the VM's current state: one that is paused for lack of space would seem to need none.
    no_room = blockers(tuple(room_problems(world.cluster, vm, procedure.memory_bytes)))
    if no_room:
        _end(world, procedure, TaskState.FAILED, f"failed: {no_room[0].message}")
        return
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    _freeze(world, vm, procedure.name, procedure.memory_bytes)
    text = f"The {in_terms_of(world.cluster.profile, 'snapshot')} '{procedure.name}' of {vm.name} was taken"
    if procedure.then_apply:
        world.tell("snapshot-taken", text, vm=vm.id, node=vm.owner, task=procedure.task)
        text = apply(world, vm.id, procedure.then_apply)
    register.end_task(world, procedure.task, TaskState.SUCCEEDED, text)


def _freeze(world: World, vm: VirtualMachine, name: str, memory_bytes: int) -> None:
    number = vm.last_snapshot + 1
    if any(not disk.path for disk in vm.disks):
        vm = replace(vm, disks=tuple(disks.with_path(world, vm, disk) for disk in vm.disks))
    one = Snapshot(
        id=number,
        name=name,
        taken_ns=world.now_ns,
        disks=vm.disks,
        vcpus=vm.vcpus,
        memory=vm.memory,
        parent=vm.current_snapshot,
        memory_bytes=memory_bytes,
        seen_features=vm.seen_features,
        processor_compatibility=vm.processor_compatibility,
        held=_held(vm),
        taken_of=_taken_of(vm, memory_bytes),
    )
    now = tuple(snapshot_files.above(disk, number) for disk in vm.disks)
    frozen = replace(vm, snapshots=(*vm.snapshots, one), current_snapshot=number, last_snapshot=number, disks=now)
    register.keep_vm(world, frozen)
    for disk in one.disks[:1]:
        snapshot_files.occupy(world, disk, memory_bytes)
    world.layout = None


def _taken_of(vm: VirtualMachine, memory_bytes: int) -> TakenOf:
    """Return the VM's state for the snapshot. Without memory, it counts as off."""
    if not memory_bytes:
        return TakenOf.OFF
    return TakenOf.RUNNING if vm.state.holds_memory else TakenOf.SAVED


def _held(vm: VirtualMachine) -> HeldSettings:
    return HeldSettings(
        adapters=vm.adapters,
        guest=vm.guest,
        scheduling=vm.scheduling,
        notes=vm.notes,
        scsi_controllers=vm.scsi_controller_count,
        booted_vendor=vm.booted_vendor,
    )


# Applying snapshots


def apply(world: World, vm_id: VmId, snapshot_id: int) -> str:
    """Return a VM to a snapshot, and return the result as a sentence."""
    vm = world.cluster.vms[vm_id]
    one = by_id(vm.snapshots)[snapshot_id]
    if vm.state.holds_memory:
        register.stop_vm(world, vm, VmState.OFF)
        world.freed[vm.owner] = None
    for disk in added_since(vm):
        disks.detach(world, vm_id, disk.slot, delete_file=False)
    vm = world.cluster.vms[vm_id]
    for disk in vm.disks:
        snapshot_files.occupy(world, disk, -disk.file_bytes)
    number = vm.last_snapshot + 1
    # The demand is a share of the startup memory, so rescale it to stay the same in bytes.
    load = with_demand(vm.load, vm.memory.settings.startup_bytes / one.memory.settings.startup_bytes)
    if load != vm.load:
        world.guests.forget_curves()
    back = replace(
        vm,
        state=VmState.SAVED if one.memory_bytes else VmState.OFF,
        saved_bytes=one.memory_bytes,
        assigned_bytes=0,
        vcpus=one.vcpus,
        memory=one.memory,
        load=load,
        seen_features=one.seen_features if one.memory_bytes else (),
        processor_compatibility=one.processor_compatibility,
        disks=tuple(snapshot_files.above(disk, number) for disk in one.disks),
        current_snapshot=one.id,
        last_snapshot=number,
    )
    # If it was based on a deleted snapshot, nothing depends on that snapshot anymore.
    register.keep_vm(world, _with_settings(world.cluster, _without_leaves(world, back), one.held))
    world.layout = None
    world.suspects[vm_id] = None
    text = f"{vm.name} was returned to '{one.name}' and is {label(back.state)}. Start it to continue"
    world.tell("snapshot-applied", text, vm=vm.id, node=vm.owner)
    return text


def _with_settings(cluster: Cluster, vm: VirtualMachine, held: HeldSettings | None) -> VirtualMachine:
    """Return the VM with the settings in the snapshot. Older snapshots contain none."""
    if held is None:
        return vm
    # A copy's snapshots from before the copy don't record its original.
    guest = replace(held.guest, identity=held.guest.identity or vm.guest.identity)
    return replace(
        vm,
        adapters=_adapters(cluster, vm, held.adapters),
        guest=guest,
        scheduling=held.scheduling,
        notes=held.notes,
        scsi_controllers=held.scsi_controllers,
        booted_vendor=held.booted_vendor,
    )


def _adapters(cluster: Cluster, vm: VirtualMachine, held: tuple[NetworkAdapter, ...]) -> tuple[NetworkAdapter, ...]:
    """Return the network adapters in the snapshot with their present MAC addresses. Those whose network doesn't exist
    anymore are disconnected."""
    macs = [adapter.mac for adapter in vm.adapters]
    others = {adapter.mac for other in cluster.vms.values() if other.id != vm.id for adapter in other.adapters}
    found = []
    for number, adapter in enumerate(held):
        mac = macs[number] if number < len(macs) else adapter.mac
        if number >= len(macs) and (mac in others or mac in macs):
            mac = ""
        network = adapter.network if adapter.network in cluster.networks else None
        found.append(replace(adapter, mac=mac, network=network))
    return tuple(found)


def revert(world: World, vm_id: VmId) -> None:
    """Return to the snapshot that the current state is based on."""
    apply(world, vm_id, world.cluster.vms[vm_id].current_snapshot)


def rename(world: World, vm_id: VmId, snapshot_id: int, name: str) -> None:
    """Rename a snapshot."""
    vm = world.cluster.vms[vm_id]
    before = by_id(vm.snapshots)[snapshot_id].name
    changed = tuple(replace(one, name=name.strip()) if one.id == snapshot_id else one for one in vm.snapshots)
    register.keep_vm(world, replace(vm, snapshots=changed))
    text = (
        f"The {in_terms_of(world.cluster.profile, 'snapshot')} '{before}' of {vm.name} was renamed to '{name.strip()}'"
    )
    world.tell("snapshot-renamed", text, vm=vm.id, node=vm.owner)


# Deleting


def delete(world: World, vm_id: VmId, snapshot_id: int, *, subtree: bool) -> None:
    """Delete a snapshot. Files that no other one depends on are deleted, others are merged later."""
    vm = world.cluster.vms[vm_id]
    gone = {snapshot_id, *(one.id for one in descendants(vm.snapshots, snapshot_id) if subtree)}
    name = by_id(vm.snapshots)[snapshot_id].name
    for one in vm.snapshots:
        if one.id in gone and one.memory_bytes:
            for disk in one.disks[:1]:
                snapshot_files.occupy(world, disk, -one.memory_bytes)
    marked = tuple(replace(one, is_deleted=True, memory_bytes=0) if one.id in gone else one for one in vm.snapshots)
    left = _without_leaves(world, replace(vm, snapshots=marked))
    register.keep_vm(world, left)
    world.suspects[vm_id] = None
    more = f" and {len(gone) - 1} below it" if len(gone) > 1 else ""
    waits = ". Its files will be merged" if any(one.is_deleted for one in left.snapshots) else ""
    world.tell(
        "snapshot-deleted",
        f"The {in_terms_of(world.cluster.profile, 'snapshot')} '{name}' of {vm.name}{more} was deleted{waits}",
        vm=vm.id,
    )


def _without_leaves(world: World, vm: VirtualMachine) -> VirtualMachine:
    """Return the VM without deleted snapshots that no other one depends on."""
    tree, known = vm.snapshots, by_id(vm.snapshots)
    while True:
        gone = (one for one in tree if one.is_deleted and one.id != vm.current_snapshot and not children(tree, one.id))
        leaf = next(gone, None)
        if leaf is None:
            return vm if tree is vm.snapshots else replace(vm, snapshots=tree)
        below = {disk.path for disk in known[leaf.parent].disks} if leaf.parent else set[str]()
        for disk in leaf.disks:
            snapshot_files.let_go(world, vm, disk, below)
        tree = tuple(one for one in tree if one.id != leaf.id)


handles(TakeSnapshot)(lambda world, one: take(world, one.vm, one.name))
handles(RevertVm)(lambda world, one: revert(world, one.vm))
handles(RenameSnapshot)(lambda world, one: rename(world, one.vm, one.snapshot, one.name))
handles(DeleteSnapshot)(lambda world, one: delete(world, one.vm, one.snapshot, subtree=one.subtree))


@handles(ApplySnapshot)
def _apply(world: World, request: ApplySnapshot) -> TaskId | None:
    if request.takes_first:
        return take(world, request.vm, "", request.snapshot)
    apply(world, request.vm, request.snapshot)
    return None
