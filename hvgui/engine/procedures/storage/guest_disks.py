"""Carries out requests on disks inside a guest."""

from collections.abc import Callable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.storage import DiskContents, DiskKind, Partition, Slot, VirtualDisk, metadata_bytes
from hvgui.cluster.rules.storage.storage_access import others_with
from hvgui.cluster.rules.vms import guests
from hvgui.cluster.values.ids import VmId
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.storage import growth as storage_growth
from hvgui.requests.storage.guest_disks import (
    ChangeDriveLetter,
    CreatePartition,
    DeletePartition,
    FormatPartition,
    InitialiseDisk,
    SetDiskOnline,
)

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(InitialiseDisk)
def initialise(world: World, request: InitialiseDisk) -> None:
    """Write a partition table."""
    how = f"was initialized as {label(request.style)}"
    _change_for_all_sharers(
        world, request.vm, request.slot, lambda contents: replace(contents, style=request.style), how
    )


@handles(SetDiskOnline)
def set_online(world: World, request: SetDiskOnline) -> None:
    """Take a disk offline or bring it online."""
    how = "is online" if request.online else "is offline in the guest"
    _change_in_guest(world, request.vm, request.slot, lambda contents: replace(contents, online=request.online), how)


@handles(CreatePartition)
def create_partition(world: World, request: CreatePartition) -> None:
    """Create a simple volume."""

    def added(contents: DiskContents, size_bytes: int) -> DiskContents:
        part = Partition(
            size_bytes=request.size_bytes or contents.unallocated_bytes(size_bytes),
            file_system=request.file_system,
            label=request.label if request.file_system else "",
            letter=request.letter,
            mount_path=request.mount_path,
        )
        if part.file_system:
            part = replace(part, used_bytes=metadata_bytes(part.size_bytes))
        return replace(contents, partitions=(*contents.partitions, part))

    disk = _disk(world, request.vm, request.slot)
    how = "has a new volume"
    if request.letter:
        how += f" {request.letter}:"
    _change_for_all_sharers(world, request.vm, request.slot, lambda contents: added(contents, disk.size_bytes), how)
    _grow_file(world, request.vm, request.slot)


@handles(FormatPartition)
def format_partition(world: World, request: FormatPartition) -> None:
    """Format a volume."""

    def formatted(part: Partition) -> Partition:
        part = replace(part, file_system=request.file_system, label=request.label)
        return replace(part, used_bytes=metadata_bytes(part.size_bytes))

    change = _on_partition(request.number_on_disk, formatted)
    _change_for_all_sharers(world, request.vm, request.slot, change, "was formatted")
    _grow_file(world, request.vm, request.slot)


@handles(ChangeDriveLetter)
def change_letter(world: World, request: ChangeDriveLetter) -> None:
    """Change the drive letter or mount folder of a volume."""

    def changed(part: Partition) -> Partition:
        return replace(part, letter=request.letter, mount_path=request.mount_path)

    new = f"{request.letter}:" if request.letter else request.mount_path or "no drive letter"
    _change_in_guest(world, request.vm, request.slot, _on_partition(request.number_on_disk, changed), f"has {new} now")


@handles(DeletePartition)
def delete_partition(world: World, request: DeletePartition) -> None:
    """Delete a volume."""
    number = request.number_on_disk

    def without(contents: DiskContents) -> DiskContents:
        parts = contents.partitions
        return replace(contents, partitions=(*parts[: number - 1], *parts[number:]))

    _change_for_all_sharers(world, request.vm, request.slot, without, f"no longer has volume {number}")


def initialise_and_format(world: World, vm: VmId, slot: Slot) -> None:
    """Give a blank disk a partition table and one NTFS volume."""
    contents = guests.formatted(world.cluster.vms[vm], _disk(world, vm, slot))
    letter = contents.partitions[0].letter
    how = "was initialized and formatted"
    how += f" as {letter}:" if letter else ", without a drive letter"
    if guests.is_linux(world.cluster.vms[vm].guest):
        how = "was partitioned and formatted"
    _change_for_all_sharers(world, vm, slot, lambda _: contents, how)
    _grow_file(world, vm, slot)


def _disk(world: World, vm: VmId, slot: Slot) -> VirtualDisk:
    return next(disk for disk in world.cluster.vms[vm].disks if disk.slot == slot)


def _on_partition(number: int, change: Callable[[Partition], Partition]) -> Callable[[DiskContents], DiskContents]:
    def changed(contents: DiskContents) -> DiskContents:
        parts = tuple(
            change(part) if position == number else part for position, part in enumerate(contents.partitions, start=1)
        )
        return replace(contents, partitions=parts)

    return changed


def _change_for_all_sharers(
    world: World, vm_id: VmId, slot: Slot, change: Callable[[DiskContents], DiskContents], how: str
) -> None:
    """Change a disk's contents. Other VMs that share it see the same contents, with their own drive letters."""
    _change_in_guest(world, vm_id, slot, change, how)
    disk = _disk(world, vm_id, slot)
    for other in map(guests.with_known_disks, others_with(world.cluster, disk, vm_id)):
        their_disk = next(shared for shared in other.disks if shared.key == disk.key)
        if their_disk.contents is not None:
            without_disk = replace(other, disks=tuple(shared for shared in other.disks if shared.key != disk.key))
            arrived = guests.arrived_disk(without_disk, replace(their_disk, contents=change(their_disk.contents)))
            disks = tuple(arrived if shared.key == disk.key else shared for shared in other.disks)
            record_updates.keep_vm(world, replace(other, disks=disks))


def _change_in_guest(
    world: World, vm_id: VmId, slot: Slot, change: Callable[[DiskContents], DiskContents], how: str
) -> None:
    vm = guests.with_known_disks(world.cluster.vms[vm_id])
    number = next(guest_disk.number for guest_disk in guests.guest_disks(vm) if guest_disk.disk.slot == slot)
    disks = tuple(
        replace(disk, contents=change(disk.contents)) if disk.slot == slot and disk.contents is not None else disk
        for disk in vm.disks
    )
    record_updates.keep_vm(world, replace(vm, disks=disks))
    world.log_event("guest-disk", f"Disk {number} of {vm.name} {how}", vm=vm_id, node=vm.owner)


def _grow_file(world: World, vm_id: VmId, slot: Slot) -> None:
    """Enlarge the file of a dynamically expanding disk by what was written."""
    vm = world.cluster.vms[vm_id]
    disk = _disk(world, vm_id, slot)
    if disk.kind not in (DiskKind.DYNAMIC, DiskKind.DIFFERENCING):
        return
    partitions = () if disk.contents is None else disk.contents.partitions
    used = sum(part.used_bytes for part in partitions)
    more_bytes = storage_growth.with_room(world, disk, max(0, used - disk.file_bytes))
    disks = tuple(
        replace(other, file_bytes=other.file_bytes + more_bytes) if other.slot == slot else other for other in vm.disks
    )
    record_updates.keep_vm(world, replace(vm, disks=disks))
    storage_growth.update_shared_disk(world, vm, replace(disk, file_bytes=disk.file_bytes + more_bytes))
    storage_growth.occupy_beside(world, disk, more_bytes)
