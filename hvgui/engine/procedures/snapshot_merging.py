"""Merges the files of deleted snapshots one after the other, at the speed of the storage.

=========  =============================================  =====================================================
Procedure  Step                                           Cancel; node down; VM's disks lost; turned off or
                                                          anything else asked of the VM
=========  =============================================  =====================================================
Merge      MERGING one file into the one below it         put off until asked for or until the VM has been
                                                          stopped again; ends, continues once the VM is off again;
                                                          ends, continues later; gives way, and continues once the
                                                          VM is free again. Both files are as they were
=========  =============================================  =====================================================

Merging starts automatically when the VM is off or, from 2012 on, also while it runs. The parent file grows while the
child still exists. If there isn't enough space for that, the merge waits and reports it once.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId, TaskId, VmId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.snapshots import Snapshot, by_id, children, taken_up_again
from hvgui.cluster.storage import VirtualDisk
from hvgui.cluster.storage_access import Access, disk_access
from hvgui.cluster.tasks import Phase, TaskKind, TaskState
from hvgui.cluster.terms import in_terms_of
from hvgui.cluster.units import format_bytes
from hvgui.engine.procedures import snapshot_files
from hvgui.engine.state import register
from hvgui.engine.state.course import course
from hvgui.engine.state.handlers import handles
from hvgui.engine.state.procedure import Procedure, keep, keep_until
from hvgui.engine.storage import saved_state
from hvgui.requests.free_vm import FreeVmRequest
from hvgui.requests.request import Request
from hvgui.requests.snapshot_merges import (
    MergeSnapshots,
    Merging,
    merging_of,
    next_merging,
    room_problem,
    state_problem,
)
from hvgui.requests.storage_losses import vms_above

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class MergeProcedure(Procedure, frozen=True, kw_only=True, tag="merge-snapshots"):
    """The merging of one file into its parent."""

    snapshot: int
    flow: int | None = None
    size_bytes: int = 0
    """What is written; 0 in labs of older versions."""

    def timer(self, world: World) -> None:
        _merged(world, self)

    def flow_ended(self, world: World) -> None:
        _merged(world, self)

    def cancel(self, world: World) -> None:
        _mark(world, self.vm, self.snapshot, is_put_off=True)
        _end(world, self, TaskState.CANCELLED, "was canceled. The files weren't changed")

    def node_lost(self, world: World, node: NodeId) -> None:
        if world.cluster.vms[self.vm].state.holds_memory:
            register.lose_vm(world, self.vm)
        record = world.cluster.nodes[node]
        _end(world, self, TaskState.FAILED, f"was interrupted because {record.name} {record.fate}")

    def storage_lost(self, world: World, cause: str) -> None:
        _end(world, self, TaskState.FAILED, f"was interrupted because {cause}")

    def storage_changed(self, world: World) -> None:
        flow = saved_state.reroute(world, self, self.flow)
        if flow != self.flow:
            keep(world, replace(self, flow=flow))


def give_way(world: World, request: Request) -> None:
    """Cancel merging because of another request on the VM, unless that doesn't concern the files."""
    vm = world.cluster.vms.get(getattr(request, "vm", VmId(-1)))
    if vm is None or not vm.snapshots:
        return
    # The request may affect when the next merge begins.
    world.suspects[vm.id] = None
    procedure = world.procedures.get(vm.task) if vm.task is not None else None
    if isinstance(procedure, MergeProcedure) and not (isinstance(request, FreeVmRequest) and request.leaves_files):
        how = "was interrupted by another operation. It continues automatically"
        _end(world, procedure, TaskState.CANCELLED, how)


def _end(world: World, procedure: MergeProcedure, state: TaskState, how: str) -> None:
    """End a merge without changing the files."""
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    text = (
        f"Merging the {in_terms_of(world.cluster.profile, 'snapshots')} of {world.cluster.vms[procedure.vm].name} {how}"
    )
    register.end_task(world, procedure.task, state, text)


def _mark(world: World, vm_id: VmId, snapshot: int, **marks: bool) -> None:
    vm = world.cluster.vms[vm_id]
    tree = tuple(replace(one, **marks) if one.id == snapshot else one for one in vm.snapshots)
    register.keep_vm(world, replace(vm, snapshots=tree))


# Starting a merge


def concerned(world: World) -> tuple[VmId, ...]:
    """Return the VMs with snapshots for which something has changed at this moment."""
    found = dict.fromkeys(world.suspects)
    for lun in world.storage_changed:
        found.update(dict.fromkeys(vms_above(world.cluster, lun)))
    for node in world.freed:
        found.update(dict.fromkeys(world.cluster.vms_on(node)))
    vms = world.cluster.vms
    return tuple(vm for vm in sorted(found) if vm in vms and vms[vm].snapshots)


def start_merges(world: World, vms: tuple[VmId, ...]) -> None:
    """Begin to merge where that has become possible, or report that space is missing."""
    for vm_id in vms:
        vm = world.cluster.vms.get(vm_id)
        if vm is None or vm.task is not None or any(one.is_put_off for one in vm.snapshots):
            continue
        merging = next_merging(vm)
        if merging is None or state_problem(world.cluster, vm) is not None or _waits(world, vm, merging):
            continue
        short = room_problem(world.cluster, vm, merging)
        if short is None:
            _begin(world, vm, merging)
        elif not merging.lower.is_short:
            _mark(world, vm_id, merging.lower.id, is_short=True)
            text = f"{short.message} The files are merged as soon as there is enough space."
            world.tell("merge-waits", text, Level.WARNING, vm=vm_id, node=vm.owner)


def _waits(world: World, vm: VirtualMachine, merging: Merging) -> bool:
    """Return whether the storage of a file is just moving to another node."""
    disks = (*merging.lower.disks, *(upper for upper, _ in merging.pairs))
    return any(disk_access(world.cluster, vm.owner, disk) is Access.WAITING for disk in disks)


@handles(MergeSnapshots)
def merge_now(world: World, request: MergeSnapshots) -> TaskId | None:
    """Begin to merge on request, also after it was canceled."""
    vm = world.cluster.vms[request.vm]
    vm = replace(vm, snapshots=taken_up_again(vm.snapshots))
    register.keep_vm(world, vm)
    merging = next_merging(vm)
    return _begin(world, vm, merging) if merging is not None else None


def _begin(world: World, vm: VirtualMachine, merging: Merging) -> TaskId:
    if merging.lower.is_short:
        _mark(world, vm.id, merging.lower.id, is_short=False)
        vm = world.cluster.vms[vm.id]
    size = merging.moved_bytes
    task = register.open_task(world, TaskKind.MERGE, vm, vm.owner, Phase.MERGING)
    procedure = MergeProcedure(**course(world, task, vm, vm.owner), snapshot=merging.lower.id, size_bytes=size)
    text = (
        f"The files of {vm.name}'s {in_terms_of(world.cluster.profile, 'snapshots')} are being merged, "
        f"{format_bytes(size)}"
    )
    world.tell("merge-began", text, vm=vm.id, node=vm.owner, task=task)
    flow = saved_state.open_flow(world, task, vm, float(max(1, size)))
    if flow is None:
        keep_until(world, procedure, size / saved_state.LOCAL_DISK_BYTES_PER_SECOND)
    else:
        keep(world, replace(procedure, flow=flow))
    return task


# The result of a merge


def _merged(world: World, procedure: MergeProcedure) -> None:
    """Replace the two files by the merged one, if there still is enough space."""
    vm = world.cluster.vms[procedure.vm]
    lower = by_id(vm.snapshots)[procedure.snapshot]
    merging = merging_of(vm, lower)
    short = room_problem(world.cluster, vm, merging)
    if short is not None:
        _mark(world, vm.id, lower.id, is_short=True)
        _end(
            world,
            procedure,
            TaskState.FAILED,
            f"was interrupted. {short.message} It continues as soon as there is enough space.",
        )
        return
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
    _account(world, vm, merging)
    register.keep_vm(world, _as_one(vm, merging))
    world.layout = None
    text = f"The files of '{lower.name}' of {vm.name} were merged"
    register.end_task(world, procedure.task, TaskState.SUCCEEDED, text)


def _account(world: World, vm: VirtualMachine, merging: Merging) -> None:
    """Count the space that the files use after the merge."""
    lower = {disk.path: disk for disk in merging.lower.disks}
    for upper, one in merging.pairs:
        if one.path != upper.path:
            snapshot_files.occupy(world, upper, one.file_bytes - lower[one.path].file_bytes - upper.file_bytes)
    parent = by_id(vm.snapshots).get(merging.lower.parent)
    below = {disk.path for disk in parent.disks} if parent is not None else set[str]()
    needed = {upper.parent for upper, _ in merging.pairs}
    for disk in merging.lower.disks:
        if disk.path not in needed:
            snapshot_files.let_go(world, vm, disk, below)


def _as_one(vm: VirtualMachine, merging: Merging) -> VirtualMachine:
    """Return the VM with the merged file instead of both."""
    lower = merging.lower
    above = children(vm.snapshots, lower.id)
    disks = tuple(one for _, one in merging.pairs)
    tree = tuple(one for one in vm.snapshots if one.id != lower.id)
    if not above:
        return replace(vm, snapshots=tree, disks=disks, current_snapshot=lower.parent)
    moved = {upper.path: one.path for upper, one in merging.pairs}
    changed = replace(above[0], parent=lower.parent, disks=disks)
    tree = tuple(_on_moved(changed if one.id == changed.id else one, moved) for one in tree)
    return replace(vm, snapshots=tree, disks=tuple(_moved(disk, moved) for disk in vm.disks))


def _moved(disk: VirtualDisk, moved: dict[str, str]) -> VirtualDisk:
    return replace(disk, parent=moved[disk.parent]) if disk.parent in moved else disk


def _on_moved(one: Snapshot, moved: dict[str, str]) -> Snapshot:
    disks = tuple(_moved(disk, moved) for disk in one.disks)
    return replace(one, disks=disks) if disks != one.disks else one
