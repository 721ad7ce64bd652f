"""How much space a volume or a dedicated LUN has, when it counts as full, and whose files take it."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import files
from hvgui.cluster.records.storage import DiskKey, DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, memory_file_bytes, memory_file_lun, memory_file_volume
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.thin_volumes import room_bytes
from hvgui.cluster.rules.unread_sizes import has_unread_file_size
from hvgui.cluster.rules.volume_facts import is_use_known
from hvgui.cluster.values.ids import LunId, NodeId, VmId, VolumeId

NEARLY_FULL, FULL = 0.85, 0.97
"""Shares of a volume that are in use."""
CRITICAL_DAYS, WARNING_DAYS = 14, 60
"""Our own limits for how soon a volume is full."""

_GROWING = (DiskKind.DYNAMIC, DiskKind.DIFFERENCING)


def rating_of_share(used_share: float) -> Rating:
    """Return whether a volume with this share in use is full (bad), nearly full (a warning), or neither."""
    if used_share >= FULL:
        return Rating.BAD
    if used_share >= NEARLY_FULL:
        return Rating.WARNING
    return Rating.GOOD


def rating_of_space(used_share: float, days_left: float | None) -> Rating:
    """Return the rating of a volume by its share in use, and the days until it is full. None: no growth is known."""
    by_share = rating_of_share(used_share)
    if days_left is None or days_left > WARNING_DAYS or by_share is Rating.BAD:
        return by_share
    if days_left <= CRITICAL_DAYS:
        return Rating.BAD
    return Rating.WARNING


class StoragePlace(NamedTuple):
    """Where files are stored: on a volume, on a dedicated LUN, or else on a node's own disk."""

    volume: VolumeId | None = None
    lun: LunId | None = None
    local_node: NodeId | None = None

    @classmethod
    def of(cls, disk: VirtualDisk) -> StoragePlace:
        """Return where the file of a disk is."""
        if disk.volume is not None:
            return cls(disk.volume)
        return cls(None, disk.lun, disk.local_node)

    @property
    def is_local(self) -> bool:
        """Whether it is a node's own disk, whose space hvgui doesn't know."""
        return self.volume is None and self.lun is None

    def holds(self, disk: VirtualDisk) -> bool:
        """Return whether the file of a disk is here."""
        if self.volume is not None:
            return disk.volume == self.volume
        return StoragePlace.of(disk) == self

    def exists_in(self, cluster: Cluster) -> bool:
        """Return whether the cluster still has it."""
        return self.is_local or self.volume in cluster.volumes or self.lun in cluster.luns

    def name_in(self, cluster: Cluster) -> str:
        """Return its name, as it stands in a list."""
        if self.volume in cluster.volumes:
            return cluster.volumes[self.volume].name
        if self.lun in cluster.luns:
            return cluster.luns[self.lun].name
        if self.local_node in cluster.nodes:
            return f"Local disk of {cluster.nodes[self.local_node].name}"
        if self.is_local:
            return "Local disk of the node"
        return "A removed volume"

    def vms_in(self, cluster: Cluster) -> tuple[VmId, ...]:
        """Return the VMs with disks on the volume or LUN, by ID."""
        if self.volume is not None:
            return cluster.vms_on_volume(self.volume)
        if self.lun is not None:
            return cluster.vms_on_lun(self.lun)
        return ()


class PlaceSize(NamedTuple):
    """The size and the use of a volume or LUN."""

    size_bytes: int
    used_bytes: int
    room_bytes: int
    """What can still be written. That's less than is free if the pool of a thin volume runs full first."""

    @property
    def used_share(self) -> float:
        """The share that is in use."""
        return self.used_bytes / max(1, self.size_bytes)


def place_size(cluster: Cluster, place: StoragePlace) -> PlaceSize | None:
    """Return the size and the use of a place, or None if they aren't known."""
    if place.volume in cluster.volumes:
        volume = cluster.volumes[place.volume]
        if not is_use_known(cluster, volume):
            return None
        return PlaceSize(volume.size_bytes, volume.used_bytes, max(0, room_bytes(cluster, volume)))
    if place.lun in cluster.luns:
        lun = cluster.luns[place.lun]
        used_bytes = cluster.lun_used_bytes(lun.id)
        return PlaceSize(lun.size_bytes, used_bytes, max(0, lun.size_bytes - used_bytes))
    return None


class VmSpace(NamedTuple):
    """What the files of one VM take in one place."""

    vm: VmId
    disk_bytes: int
    checkpoint_bytes: int
    """What was written since its checkpoints were taken, and their saved memory."""
    memory_bytes: int
    growth_bytes: int
    """How much more its disks can take."""
    shared_disks: tuple[VirtualDisk, ...] = ()
    """Those of its disks that other VMs may count too."""
    arriving_bytes: int = 0
    """The part of `disk_bytes` that is still being written."""
    is_minimum: bool = False
    """Whether the size of one of its files wasn't read, and counts as 0."""

    @property
    def total_bytes(self) -> int:
        """The size of all its files."""
        return self.disk_bytes + self.checkpoint_bytes + self.memory_bytes


def vm_space(cluster: Cluster, vm: VirtualMachine, place: StoragePlace) -> VmSpace:
    """Return what the files of a VM take in a place."""
    disk_bytes = checkpoint_bytes = memory_bytes = growth_bytes = 0
    shared_disks: tuple[VirtualDisk, ...] = ()
    for disk in vm.disks:
        if not place.holds(disk):
            continue
        disk_bytes += disk.file_bytes
        growth_bytes += _growth_bytes(disk)
        if disk.shared:
            shared_disks += (disk,)
    if vm.snapshots:
        disk_bytes, checkpoint_bytes = _disk_and_checkpoint_bytes(vm, place)
    if _holds_memory_file(place, vm):
        memory_bytes = memory_file_bytes(cluster.profile, vm)
    is_minimum = has_unread_file_size(cluster, vm)
    return VmSpace(vm.id, disk_bytes, checkpoint_bytes, memory_bytes, growth_bytes, shared_disks, is_minimum=is_minimum)


def _holds_memory_file(place: StoragePlace, vm: VirtualMachine) -> bool:
    if place.volume is not None:
        return memory_file_volume(vm) == place.volume
    return place.lun is not None and memory_file_lun(vm) == place.lun


def _growth_bytes(disk: VirtualDisk) -> int:
    if disk.kind not in _GROWING:
        return 0
    return max(0, disk.size_bytes - disk.file_bytes)


def _disk_and_checkpoint_bytes(vm: VirtualMachine, place: StoragePlace) -> tuple[int, int]:
    """Return the bytes of the disks, which are the first file of each chain, and those of the checkpoints."""
    disk_bytes = checkpoint_bytes = 0
    files_by_path = files(vm.snapshots, vm.disks)
    for file in filter(place.holds, files_by_path.values()):
        if file.parent and file.parent in files_by_path:
            checkpoint_bytes += file.file_bytes
        else:
            disk_bytes += file.file_bytes
    for checkpoint in vm.snapshots:
        if checkpoint.disks and place.holds(checkpoint.disks[0]):
            checkpoint_bytes += checkpoint.memory_bytes
    return disk_bytes, checkpoint_bytes


class SpaceUse(NamedTuple):
    """What takes the space of a volume or LUN."""

    size: PlaceSize | None
    vms: list[VmSpace]
    detached_bytes: int
    """Virtual disks that aren't attached to a VM."""
    arriving: tuple[tuple[VmId, int], ...] = ()
    """The bytes of each VM's files that are still being written here. Its record doesn't have them yet."""


def arriving_files(cluster: Cluster, volume: VolumeId | None) -> Iterator[tuple[VmId, int]]:
    """Yield each VM for which a task has reserved space on a volume, with the bytes."""
    if volume is None:
        return
    for task in cluster.tasks.values():
        size_bytes = dict(task.moving_in).get(volume, 0)
        added = task.added_disks
        if added is not None and added.attached_ns is None:
            written = [disk for disk in added.created if disk.kind is DiskKind.FIXED and disk.volume == volume]
            size_bytes += sum(disk.file_bytes for disk in written)
        if size_bytes and task.vm in cluster.vms:
            yield task.vm, size_bytes


class SpaceLedger:
    """Adds up the files in one place for a view that refreshes often. It only recounts the VMs that have changed."""

    def __init__(self, place: StoragePlace) -> None:
        self.place = place
        self.renames = 0
        """How often a VM had another name than before, which changes labels but no size."""
        self._counted: dict[VmId, tuple[VirtualMachine, VmSpace]] = {}

    def use_in(self, cluster: Cluster) -> SpaceUse:
        """Return what takes the space now."""
        detached_disks = (detached.disk for detached in cluster.detached_disks.values())
        detached_bytes = sum(disk.file_bytes for disk in detached_disks if self.place.holds(disk))
        arriving = tuple(arriving_files(cluster, self.place.volume))
        return SpaceUse(place_size(cluster, self.place), list(self._vm_spaces(cluster)), detached_bytes, arriving)

    def _vm_spaces(self, cluster: Cluster) -> Iterator[VmSpace]:
        shared_files: set[DiskKey] = set()
        for vm_id in self.place.vms_in(cluster):
            vm = cluster.vms[vm_id]
            seen_vm, space = self._counted.get(vm_id, (None, None))
            if space is None or seen_vm is not vm:
                self.renames += seen_vm is not None and seen_vm.name != vm.name
                space = vm_space(cluster, vm, self.place)
                self._counted[vm_id] = (vm, space)
            # A shared disk counts for the first of its VMs.
            for disk in space.shared_disks:
                if disk.key in shared_files:
                    space = space._replace(
                        disk_bytes=space.disk_bytes - disk.file_bytes,
                        growth_bytes=space.growth_bytes - _growth_bytes(disk),
                    )
                shared_files.add(disk.key)
            yield space
