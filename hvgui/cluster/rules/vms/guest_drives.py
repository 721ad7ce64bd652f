"""A guest's disk as a drive for its files: what it's called, where new data goes, and how far it has filled."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskContents, DiskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.guests import GuestDisk, is_linux
from hvgui.cluster.rules.vms.vm_hardware import is_imported


def roomiest_volume(contents: DiskContents) -> int:
    """Return the index of the formatted partition with the most free space. The disk must be usable."""
    formatted = [index for index, part in enumerate(contents.partitions) if part.file_system]
    return max(formatted, key=lambda index: contents.partitions[index].free_bytes)


def drive_name(cluster: Cluster, vm: VirtualMachine, seen: GuestDisk) -> str:
    """Return `F:`, or else the name of the disk. Linux has no letters, and those of a real guest aren't known."""
    if is_linux(vm.guest) or is_imported(cluster) or not seen.contents.is_usable:
        return seen.disk.name
    letter = seen.contents.partitions[roomiest_volume(seen.contents)].letter
    return f"{letter}:" if letter else seen.disk.name


def with_more_data(contents: DiskContents, index: int, more_bytes: int) -> DiskContents:
    """Return the contents of a disk after its guest has stored more on one partition."""
    partitions = list(contents.partitions)
    before = partitions[index]
    partitions[index] = replace(before, used_bytes=before.used_bytes + min(more_bytes, before.free_bytes))
    return replace(contents, partitions=tuple(partitions))


def has_growing_file(seen: GuestDisk) -> bool:
    """Return whether the disk's file grows with the guest's data."""
    return seen.disk.kind in (DiskKind.DYNAMIC, DiskKind.DIFFERENCING)


def filled_bytes(seen: GuestDisk) -> int:
    """Return what rises as the guest writes: the size of a file that grows, and otherwise the data on the disk."""
    return seen.disk.file_bytes if has_growing_file(seen) else seen.contents.used_bytes
