"""Expands a virtual hard disk.

The new part of a fixed disk is written first, as fast as the storage allows. If that is canceled or fails, the disk
keeps its size. Other disks are larger at once, because their files only grow as the guest writes.
"""

from typing import TYPE_CHECKING, ClassVar

from msgspec.structs import replace

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.tasks import Phase, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.measurements.time_ranges import WorkKind
from hvgui.cluster.rules.storage.offloading import Offload, zeroing_offload
from hvgui.cluster.values.ids import NodeId, TaskId
from hvgui.cluster.values.units import format_bytes
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.event_details import about_disks
from hvgui.engine.state.procedure import procedure_fields
from hvgui.engine.storage import growth as storage_growth
from hvgui.engine.storage.transfers import FileWriting, write
from hvgui.requests.core.problems import blockers
from hvgui.requests.storage.expand_disk import ExpandDisk

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class ExpandDiskProcedure(FileWriting, frozen=True, kw_only=True, tag="expand-disk"):
    """Writes the new part of a fixed disk. `files` holds one entry, whose `file_bytes` are the bytes to write."""

    extend_volume: bool = False

    work_kind: ClassVar[WorkKind | None] = WorkKind.ZEROS

    def saying(self, disk: VirtualDisk) -> str:
        return f"{disk.name} is being expanded"

    def offload(self, world: World, disk: VirtualDisk) -> Offload:
        return zeroing_offload(world.cluster, disk)

    def complete(self, world: World) -> None:
        request = ExpandDisk(self.vm, self.files[0].slot, self.files[0].size_bytes, self.extend_volume)
        # Other files may have taken the space meanwhile.
        if problems := blockers(request.hardware_problems(world.cluster, world.cluster.vms[self.vm])):
            self._end(world, TaskState.FAILED, f"failed: {problems[0].message.removesuffix('.')}")
            return
        _expand(world, request)
        self._end(world, TaskState.SUCCEEDED, "succeeded")

    def cancel(self, world: World) -> None:
        self._end(world, TaskState.CANCELLED, "was canceled. The disk keeps its size")

    def node_lost(self, world: World, node: NodeId) -> None:
        if world.cluster.vms[self.vm].state.holds_memory:
            record_updates.lose_vm(world, self.vm)
        record = world.cluster.nodes[node]
        self._end(world, TaskState.FAILED, f"failed: {record.name} {record.fate}")

    def storage_lost(self, world: World, cause: str) -> None:
        self._end(world, TaskState.FAILED, f"failed: {cause}")

    def turned_off(self, world: World) -> None:
        record_updates.stop_vm(world, world.cluster.vms[self.vm], VmState.OFF)
        self._end(world, TaskState.CANCELLED, "was canceled because the virtual machine was turned off")

    def _end(self, world: World, state: TaskState, how: str) -> None:
        self.close_flow(world)
        title = f"Expanding {self.files[0].name} of {world.cluster.vms[self.vm].name}"
        record_updates.end_task(world, self.task, state, f"{title} {how}")


@handles(ExpandDisk)
def _begin(world: World, request: ExpandDisk) -> TaskId | None:
    vm = world.cluster.vms[request.vm]
    disk = next(disk for disk in vm.disks if disk.slot == request.slot)
    if not request.writing_bytes(disk):
        _expand(world, request)
        return None
    task = record_updates.open_task(world, TaskKind.EXPAND_DISK, vm, vm.owner, Phase.EXPANDING)
    part = replace(disk, size_bytes=request.new_bytes, file_bytes=request.writing_bytes(disk), is_size_assumed=False)
    task_fields = procedure_fields(world, task, vm, vm.owner)
    write(world, ExpandDiskProcedure(**task_fields, files=(part,), extend_volume=request.extend_volume))
    return task


def _expand(world: World, request: ExpandDisk) -> None:
    vm = world.cluster.vms[request.vm]
    disk = next(disk for disk in vm.disks if disk.slot == request.slot)
    is_size_assumed = source_of(world.cluster, Input.DISK_SIZES, disk).is_guess
    record_updates.keep_vm(world, request.outcome(vm))
    storage_growth.occupy_beside(world, disk, request.writing_bytes(disk))
    world.pending.vm_changed(vm.id)
    sizes = f"to {format_bytes(request.new_bytes)}"
    if not is_size_assumed:
        sizes = f"from {format_bytes(disk.size_bytes)} {sizes}"
    world.log_event(
        "disk-expanded",
        f"{disk.name} of {vm.name} was expanded {sizes}",
        vm=vm.id,
        node=vm.owner,
        details=about_disks(world.cluster, (disk,)),
    )
