"""Lets a guest write new data to one of its drives.

The data is one flow, which shares the storage like that of any other job. At each whole second, what has arrived is
booked: on the guest's volume, in a file that grows, and in the place of that file. What was booked stays, however the
task ends.

If the place runs full, `growth` pauses VMs by the rules of the release, as it does for their usual growth. The task
then fails.
"""

from typing import TYPE_CHECKING, ClassVar

from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskContents, Slot, VirtualDisk
from hvgui.cluster.records.tasks import GuestWrite, Phase, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.measurements.time_ranges import WorkKind
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms import guests
from hvgui.cluster.rules.vms.guest_drives import (
    drive_name,
    filled_bytes,
    has_growing_file,
    roomiest_volume,
    with_more_data,
)
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS, format_bytes, in_seconds
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.procedure import keep, keep_until, procedure_fields
from hvgui.engine.storage import growth
from hvgui.engine.storage.transfers import FileWriting, write
from hvgui.requests.storage.guest_write import WriteInGuest

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class GuestWriteProcedure(FileWriting, frozen=True, kw_only=True, tag="write-in-guest"):
    """`files` holds one entry: the disk, whose `file_bytes` are the bytes to write."""

    partition: int
    """The index of the partition that gets the data."""
    drive: str
    booked_bytes: int = 0

    work_kind: ClassVar[WorkKind | None] = WorkKind.GUEST_WRITE

    @property
    def slot(self) -> Slot:
        """Where the disk is attached."""
        return self.files[0].slot

    def saying(self, disk: VirtualDisk) -> str:
        return f"The guest is writing to {self.drive}"

    def timer(self, world: World) -> None:
        booked, cause = self._book(world)
        if cause:
            booked.end(world, TaskState.FAILED, cause)
        else:
            _wait_for_next_second(world, booked)

    def complete(self, world: World) -> None:
        booked, cause = self._book(world)
        booked.end(world, TaskState.FAILED if cause else TaskState.SUCCEEDED, cause)

    def cancel(self, world: World) -> None:
        booked, _ = self._book(world)
        booked.end(world, TaskState.CANCELLED)

    # In the next three cases, the data since the last whole second is lost with the guest's cache.

    def node_lost(self, world: World, node: NodeId) -> None:
        if world.cluster.vms[self.vm].state.holds_memory:
            record_updates.lose_vm(world, self.vm)
        record = world.cluster.nodes[node]
        self.end(world, TaskState.FAILED, f"{record.name} {record.fate}")

    def storage_lost(self, world: World, cause: str) -> None:
        self.end(world, TaskState.FAILED, cause)

    def turned_off(self, world: World) -> None:
        record_updates.stop_vm(world, world.cluster.vms[self.vm], VmState.OFF)
        self.end(world, TaskState.CANCELLED, "the virtual machine was turned off")

    def _book(self, world: World) -> tuple[GuestWriteProcedure, str]:
        """Book what has arrived since the last time. Return the next state, and why it can't go on, if so."""
        cluster = world.cluster
        vm = cluster.vms[self.vm]
        if not vm.is_running:
            return self, f"it is {vm_state_words(cluster, vm)}"
        seen = guests.disk_at(vm, self.slot)
        if seen is None or not _has_volume(seen.contents, self.partition):
            return self, "the volume is no longer available in the guest"
        arrived_bytes = self.files[0].file_bytes - round(self.left_bytes(world))
        new_bytes = max(0, arrived_bytes - self.booked_bytes)
        lacking_bytes = 0
        if has_growing_file(seen):
            lacking_bytes = growth.grow_for_write(world, vm, seen.disk, new_bytes)
        stored_bytes = new_bytes - lacking_bytes
        _store(world, cluster.vms[self.vm], self.slot, with_more_data(seen.contents, self.partition, stored_bytes))
        booked = keep(world, replace(self, booked_bytes=self.booked_bytes + stored_bytes))
        if lacking_bytes:
            return booked, f"{StoragePlace.of(cluster, seen.disk).name_in(cluster)} is full, which pauses VMs"
        return booked, ""

    def end(self, world: World, state: TaskState, cause: str = "") -> None:
        """End the task, and say how much was written."""
        self.close_flow(world)
        name = world.cluster.vms[self.vm].name
        size = format_bytes(self.booked_bytes)
        message = f"{name} has written {size} to {self.drive}"
        if state is not TaskState.SUCCEEDED:
            message = f"Writing to {self.drive} in {name} {_ENDS[state]} after {size}"
        if cause:
            message += f" because {cause}"
        record_updates.end_task(world, self.task, state, message)


_ENDS = {TaskState.FAILED: "failed", TaskState.CANCELLED: "was stopped"}


def _has_volume(contents: DiskContents, index: int) -> bool:
    """Disk Management can change the disk while the guest writes."""
    return contents.online and index < len(contents.partitions) and bool(contents.partitions[index].file_system)


def _store(world: World, vm: VirtualMachine, slot: Slot, contents: DiskContents) -> None:
    before = next(disk.contents for disk in vm.disks if disk.slot == slot)
    disks = tuple(replace(disk, contents=contents) if disk.slot == slot else disk for disk in vm.disks)
    if before is not None and before.is_empty == contents.is_empty:
        world.cluster.put_alike(replace(vm, disks=disks))
    else:
        # With its first data, the disk takes a share of the guest's usual load.
        record_updates.keep_vm(world, replace(vm, disks=disks))


def _wait_for_next_second(world: World, procedure: GuestWriteProcedure) -> None:
    """Samples are taken at whole seconds, so each has the space of its own moment."""
    keep_until(world, procedure, in_seconds(NANOSECONDS - world.now_ns % NANOSECONDS))


def writes_of_guests(world: World) -> dict[tuple[VmId, Slot], float]:
    """Return the bytes per second that guests write on request, beside their usual load."""
    writing = (procedure for procedure in world.procedures.values() if isinstance(procedure, GuestWriteProcedure))
    return {(procedure.vm, procedure.slot): procedure.bytes_per_second(world) for procedure in writing}


@handles(WriteInGuest)
def _begin(world: World, request: WriteInGuest) -> TaskId:
    cluster = world.cluster
    vm = guests.with_known_disks(cluster.vms[request.vm])
    record_updates.keep_vm(world, vm)
    seen = next(seen for seen in guests.guest_disks(vm) if seen.disk.slot == request.slot)
    task = record_updates.open_task(world, TaskKind.GUEST_WRITE, cluster.vms[vm.id], vm.owner, Phase.WRITING)
    wanted = GuestWrite(request.slot, request.size_bytes, filled_bytes(seen))
    cluster.put(replace(cluster.tasks[task], guest_write=wanted))
    procedure = GuestWriteProcedure(
        **procedure_fields(world, task, vm, vm.owner),
        files=(replace(seen.disk, file_bytes=request.size_bytes),),
        partition=roomiest_volume(seen.contents),
        drive=drive_name(cluster, vm, seen),
    )
    write(world, procedure)
    if isinstance(writing := world.procedures.get(task), GuestWriteProcedure):
        _wait_for_next_second(world, writing)
    return task
