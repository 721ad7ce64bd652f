"""The values of the form, and the request that they become."""

import enum
import math
from collections.abc import Iterable, Iterator, Sequence

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import NEW_DISK, Controller, DiskKey, DiskKind, Slot
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.storage.new_files import folder_on_drive
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.guests import bus_order, is_blank
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.lab.drafts.disk_places import free_slots, taken_slots
from hvgui.requests.checks.disks.disk_plan import (
    MAX_NAME_DIGITS,
    DiskToAdd,
    ExistingDisk,
    NewDisk,
    PassThroughDisk,
    first_file_bytes,
    free_disk_name,
)
from hvgui.requests.core.powershell import is_2016
from hvgui.requests.storage.disks import AddDisks


class DiskSource(enum.Enum):
    """Where a disk comes from."""

    NEW = "New virtual disk"
    EXISTING = "Existing virtual disk"
    WHOLE_LUN = "Pass-through disk"


class DiskEntry(msgspec.Struct, frozen=True):
    """One disk, or several equal ones. It keeps the values of fields that its source hides."""

    source: DiskSource = DiskSource.NEW
    kind: DiskKind = DiskKind.DYNAMIC
    name: str = ""
    size_bytes: int = 100 * GIB
    place: StoragePlace | None = None
    """None: the best one."""
    parent: str = ""
    file: DiskKey | None = None
    lun: LunId | None = None
    slot: Slot | None = None
    """None: the next free one. Several disks take the free slots from there on."""
    is_shared: bool = False
    count: int = 1
    folder: str = ""
    """On the node's own drive. Empty: the default."""

    @property
    def is_new(self) -> bool:
        """Whether the entry's files have to be created."""
        return self.source is DiskSource.NEW

    @property
    def has_parent(self) -> bool:
        """Whether the entry is a new differencing disk."""
        return self.is_new and self.kind is DiskKind.DIFFERENCING

    @property
    def has_size(self) -> bool:
        """Whether the user decides on its size."""
        return self.is_new and not self.has_parent

    @property
    def disk_count(self) -> int:
        """The number of disks that it stands for."""
        if self.is_new:
            return self.count
        return 1

    @property
    def needed_bytes(self) -> int:
        """The space that the entry's files take at first."""
        if not self.has_size:
            return 0
        return self.count * first_file_bytes(self.kind, self.size_bytes)

    @property
    def growing_sizes_bytes(self) -> list[int]:
        """The size of each of its disks whose file grows as the guest writes."""
        if not self.has_size or self.kind is not DiskKind.DYNAMIC:
            return []
        return [self.size_bytes] * self.count

    def names(self) -> list[str]:
        """Return a name for each new disk: `data-disk3` continues with `data-disk4`, `data` becomes `data-1`."""
        if self.count == 1 or not self.name:
            return [self.name] * self.count
        stem = self.name.rstrip("0123456789")
        digits = self.name.removeprefix(stem)
        if not digits or len(digits) > MAX_NAME_DIGITS:
            stem = f"{self.name}-"
            digits = "1"
        numbers = range(int(digits), int(digits) + self.count)
        return [stem + str(number).zfill(len(digits)) for number in numbers]

    def is_blank(self, cluster: Cluster) -> bool:
        """Return whether the guest will have to initialize the disk."""
        if self.has_size:
            return True
        if self.source is DiskSource.WHOLE_LUN:
            return self.lun in cluster.luns and cluster.luns[self.lun].contents in (None, NEW_DISK)
        blank_files = [detached.disk for detached in cluster.detached_disks.values() if is_blank(detached.disk)]
        if self.has_parent:
            return any(file.path == self.parent for file in blank_files)
        return any(file.key == self.file for file in blank_files)

    def title(self, cluster: Cluster) -> str:
        """Return the entry's line in the list of several disks."""
        if self.source is DiskSource.EXISTING and self.file is not None:
            return file_name_of(self.file[1])
        if self.source is DiskSource.WHOLE_LUN and self.lun in cluster.luns:
            return cluster.luns[self.lun].name
        if not self.is_new or not self.name:
            return self.source.value
        parts = [self.name]
        if self.has_size:
            parts.append(format_bytes(self.size_bytes))
        if self.count > 1:
            parts.append(f"{self.count} disks")
        return ", ".join(parts)


def proposed_name(cluster: Cluster, vm: VirtualMachine, taken: Iterable[str] = ()) -> str:
    """Return a free name with the number that the guest will give the disk, such as `SQL01-disk2` for its third."""
    return free_disk_name(cluster, vm, taken, counts_from=0)


def request_for(cluster: Cluster, vm: VirtualMachine, entries: Sequence[DiskEntry]) -> AddDisks:
    """Return the request with the SCSI controllers that it needs. Raises ValueError if an entry has no disk."""
    disks: list[DiskToAdd] = []
    for entry in entries:
        disks += _disks_of(cluster, vm, entry)
    return AddDisks(vm.id, tuple(disks), _missing_controllers(cluster, vm, disks))


def _disks_of(cluster: Cluster, vm: VirtualMachine, entry: DiskEntry) -> list[DiskToAdd]:
    if entry.source is DiskSource.EXISTING:
        if entry.file is None:
            raise ValueError("all known disk files are attached to a VM. Select a new disk instead")
        return [ExistingDisk(entry.file, entry.slot, entry.is_shared)]
    if entry.source is DiskSource.WHOLE_LUN:
        if entry.lun is None:
            raise ValueError("no LUN is available. Create one under Storage")
        return [PassThroughDisk(entry.lun, entry.slot)]
    disk = _new_disk(cluster, vm, entry)
    slots = _slots_from(cluster, vm, entry.slot)
    return [replace(disk, name=name, slot=next(slots, None)) for name in entry.names()]


def _new_disk(cluster: Cluster, vm: VirtualMachine, entry: DiskEntry) -> NewDisk:
    place = entry.place or StoragePlace()
    disk = NewDisk(entry.kind, entry.name, volume=place.volume, lun=place.lun, local_node=place.local_node)
    if place.is_local:
        disk = replace(disk, folder=entry.folder)
    if not disk.folder and (drive := place.drive_in(cluster)):
        disk = replace(disk, folder=folder_on_drive(cluster, drive, vm))
    if entry.has_parent:
        if not entry.parent:
            raise ValueError("a differencing disk needs a parent that no VM writes to. Select another type")
        return replace(disk, parent=entry.parent)
    is_vhd_set = entry.is_shared and is_2016(cluster)
    return replace(disk, size_bytes=entry.size_bytes, shared=entry.is_shared, vhd_set=is_vhd_set)


def _slots_from(cluster: Cluster, vm: VirtualMachine, first: Slot | None) -> Iterator[Slot]:
    if first is None:
        return
    yield first
    for slot in free_slots(cluster, vm):
        if bus_order(slot) > bus_order(first):
            yield slot


def _missing_controllers(cluster: Cluster, vm: VirtualMachine, disks: Sequence[DiskToAdd]) -> int:
    if vm.state is not VmState.OFF:
        return 0
    limits = cluster.profile.limits
    slots = [*taken_slots(cluster, vm), *(disk.slot for disk in disks)]
    scsi_slots = [slot for slot in slots if slot is None or slot[0] is Controller.SCSI]
    needed = math.ceil(len(scsi_slots) / limits.disks_per_scsi_controller)
    for _, controller_number, _ in filter(None, scsi_slots):
        needed = max(needed, controller_number + 1)
    return max(0, min(needed, limits.scsi_controllers) - vm.scsi_controller_count)


def entries_like(entries: Sequence[DiskEntry], request: AddDisks) -> list[DiskEntry]:
    """Return the entries with what a remedy has changed in their request."""
    changed = []
    position = 0
    for entry in entries:
        changed.append(_entry_like(entry, request.disks[position]))
        position += entry.disk_count
    return changed


def _entry_like(entry: DiskEntry, disk: DiskToAdd) -> DiskEntry:
    if isinstance(disk, ExistingDisk):
        return replace(entry, source=DiskSource.EXISTING, file=disk.key, slot=disk.slot, is_shared=disk.shared)
    if isinstance(disk, PassThroughDisk):
        return replace(entry, source=DiskSource.WHOLE_LUN, lun=disk.lun, slot=disk.slot)
    return replace(
        entry,
        source=DiskSource.NEW,
        kind=disk.kind,
        name=disk.name,
        size_bytes=disk.size_bytes or entry.size_bytes,  # A differencing disk has its parent's.
        place=entry.place if disk.folder else StoragePlace(disk.volume, disk.lun, disk.local_node),
        parent=disk.parent,
        slot=disk.slot,
        is_shared=disk.shared,
        count=entry.disk_count,
    )
