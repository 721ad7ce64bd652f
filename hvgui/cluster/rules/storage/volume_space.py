"""How much space a place for files has, when it counts as full, and whose files take it.

A place is a volume, a share, a dedicated LUN or a drive of a node. `room_limit` says what refuses a write or pauses a
VM, `known_room` what may be shown as free, and `place_size` what may be shown as a share of the whole.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.snapshots import files
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import DiskKey, DiskKind, NodeDrive, VirtualDisk
from hvgui.cluster.records.vms import (
    VirtualMachine,
    beside_checkpoint_memory,
    configuration_file,
    memory_file_bytes,
)
from hvgui.cluster.results.margin_limits import FULL, NEARLY_FULL
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.base_images import is_base_image
from hvgui.cluster.rules.storage.node_drives import (
    DESKTOP_RESERVE_BYTES,
    SYSTEM_DRIVE_RESERVE_BYTES,
    drive_at,
    drive_of,
    drive_title,
    is_on_system_drive,
)
from hvgui.cluster.rules.storage.thin_volumes import room_bytes
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import LunId, NodeId, VmId, VolumeId

CRITICAL_DAYS, WARNING_DAYS = 14, 60
"""Our own limits for how long the space of a volume lasts."""

_GROWING = (DiskKind.DYNAMIC, DiskKind.DIFFERENCING)


def rating_of_share(used_share: float) -> Rating:
    """Return whether a volume with this share in use is full (bad), nearly full (a warning), or neither."""
    if used_share >= FULL:
        return Rating.BAD
    if used_share >= NEARLY_FULL:
        return Rating.WARNING
    return Rating.GOOD


def rating_of_space(used_share: float, days_left: float | None) -> Rating:
    """Return the rating of a volume by its share in use, and the days that it lasts. None: no growth is known."""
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
    drive: str = ""
    """The root of the node's drive, in lowercase. Empty: the drive has no record."""

    @classmethod
    def of(cls, cluster: Cluster, disk: VirtualDisk) -> StoragePlace:
        """Return where the file of a disk is."""
        if disk.volume is not None:
            return cls(disk.volume)
        if drive := drive_of(cluster, disk):
            return cls.on_drive(drive)
        return cls(None, disk.lun, disk.local_node)

    @classmethod
    def chosen_for(cls, disk: VirtualDisk) -> StoragePlace:
        """Return the place of a disk as a request chooses it: a node stands for all its drives."""
        if disk.volume is not None:
            return cls(disk.volume)
        return cls(None, disk.lun, disk.local_node)

    @classmethod
    def at(cls, cluster: Cluster, node: NodeId, path: str) -> StoragePlace:
        """Return where a file or folder of a node is."""
        drive = drive_at(cluster, node, path)
        return cls(local_node=node) if drive is None else cls.on_drive(drive)

    @classmethod
    def on_drive(cls, drive: NodeDrive) -> StoragePlace:
        """Return a drive of a node as a place."""
        return cls(None, None, *drive.key)

    @property
    def is_local(self) -> bool:
        """Whether the place is a node's own disk."""
        return self.volume is None and self.lun is None

    @property
    def is_booked(self) -> bool:
        """Whether a file takes its space here from its first byte on. A dedicated LUN counts it once it's attached."""
        return self.volume is not None or bool(self.drive)

    def drive_in(self, cluster: Cluster) -> NodeDrive | None:
        """Return the place's record, if it's a drive that was read or entered."""
        if self.local_node is None:
            return None
        return cluster.node_drives.get((self.local_node, self.drive))

    def holds(self, cluster: Cluster, disk: VirtualDisk) -> bool:
        """Return whether the file of a disk is here."""
        if self.volume is not None:
            return disk.volume == self.volume
        return StoragePlace.of(cluster, disk) == self

    def holds_any(self, cluster: Cluster, disks: Iterable[VirtualDisk]) -> bool:
        """Return whether the file of one of these disks is here."""
        return any(self.holds(cluster, disk) for disk in disks)

    def exists_in(self, cluster: Cluster) -> bool:
        """Return whether the cluster still has it."""
        return self.is_local or self.volume in cluster.volumes or self.lun in cluster.luns

    def name_in(self, cluster: Cluster) -> str:
        """Return the place's name, as it stands in a list."""
        if self.volume in cluster.volumes:
            return cluster.volumes[self.volume].name
        if self.lun in cluster.luns:
            return cluster.luns[self.lun].name
        if drive := self.drive_in(cluster):
            return drive_title(cluster, drive)
        if self.local_node in cluster.nodes:
            return f"Local disk of {cluster.nodes[self.local_node].name}"
        if self.is_local:
            return "Local disk of the node"
        return "A removed volume"

    def name_in_sentence(self, cluster: Cluster) -> str:
        """Return the place's name, as it stands in the middle of a sentence."""
        if not self.is_local or self.drive:
            return self.name_in(cluster)
        if self.local_node in cluster.nodes:
            return f"the local disk of {cluster.nodes[self.local_node].name}"
        return "the local disk"

    def vms_in(self, cluster: Cluster) -> tuple[VmId, ...]:
        """Return the VMs with disks or folders on it, by ID. Of a drive, those that are on its node."""
        if self.volume is not None:
            with_disks = cluster.vms_on_volume(self.volume)
            with_folder = cluster.vms_with_folder_on(self.volume)
            return tuple(sorted({*with_disks, *with_folder})) if with_folder else with_disks
        if self.lun is not None:
            return cluster.vms_on_lun(self.lun)
        if self.local_node is None or not self.drive:
            return ()
        on_node = sorted(cluster.vms_on(self.local_node))
        return tuple(vm for vm in on_node if self.holds_any(cluster, disks_and_folders(cluster.vms[vm])))


def disks_and_folders(vm: VirtualMachine) -> tuple[VirtualDisk, ...]:
    """Return a VM's disks, and a file for each folder that is apart from them."""
    return vm.disks + tuple(folder.as_file for folder in vm.folders if not folder.is_removed)


def summed_by_place(cluster: Cluster, files: Iterable[VirtualDisk]) -> list[VirtualDisk]:
    """Return the first file of each place, with the bytes of all these files there."""
    by_place: dict[StoragePlace, VirtualDisk] = {}
    for file in files:
        place = StoragePlace.of(cluster, file)
        first = by_place.get(place)
        by_place[place] = file if first is None else replace(first, file_bytes=first.file_bytes + file.file_bytes)
    return list(by_place.values())


def places_of(cluster: Cluster, disks: Iterable[VirtualDisk]) -> list[StoragePlace]:
    """Return where the files of some disks are, each place once."""
    return list(dict.fromkeys(StoragePlace.of(cluster, disk) for disk in disks))


def vms_sharing_room(cluster: Cluster, places: Iterable[StoragePlace]) -> set[VmId]:
    """Return the VMs that can use what becomes free in these places. Thin volumes share the room of their pool."""
    sharing = set(places)
    thin_places = thin_volume_places(cluster)
    if not sharing.isdisjoint(thin_places):
        sharing.update(thin_places)
    return {vm for place in sharing for vm in place.vms_in(cluster)}


def thin_volume_places(cluster: Cluster) -> list[StoragePlace]:
    """Return the volumes that take space of the pool as they fill."""
    volumes = cluster.volumes.values()
    return [StoragePlace(volume.id) for volume in volumes if cluster.pool.thin_volume(volume.lun) is not None]


def memory_file_place(cluster: Cluster, vm: VirtualMachine) -> StoragePlace | None:
    """Return where a VM has its memory file. None: that isn't known."""
    file = configuration_file(vm)
    return None if file is None else StoragePlace.of(cluster, file)


class PlaceSize(NamedTuple):
    """The size and the use of a place."""

    size_bytes: int
    used_bytes: int
    room_bytes: int
    """What can still be written. That's less than is free if the pool of a thin volume runs full first."""

    @property
    def used_share(self) -> float:
        """The share that is in use."""
        return self.used_bytes / max(1, self.size_bytes)

    @property
    def room_before_critical_bytes(self) -> int:
        """The part of the room that counts for how long the space lasts."""
        below_limit_bytes = round(FULL * self.size_bytes) - self.used_bytes
        return max(0, min(self.room_bytes, below_limit_bytes))


def place_size(cluster: Cluster, place: StoragePlace) -> PlaceSize | None:
    """Return the size and the use of a place, or None if they aren't known."""
    if place.volume in cluster.volumes:
        volume = cluster.volumes[place.volume]
        if source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in:
            return None
        return PlaceSize(volume.size_bytes, volume.used_bytes, max(0, room_bytes(cluster, volume)))
    if place.lun in cluster.luns:
        lun = cluster.luns[place.lun]
        if lun.is_use_assumed or source_of(cluster, Input.VOLUME_SIZE, lun).is_stand_in:
            return None
        used_bytes = cluster.lun_used_bytes(lun.id)
        return PlaceSize(lun.size_bytes, used_bytes, max(0, lun.size_bytes - used_bytes))
    drive = place.drive_in(cluster)
    if drive is None or drive.size_bytes is None or drive.free_bytes is None:
        return None
    return PlaceSize(drive.size_bytes, drive.size_bytes - drive.free_bytes, drive.free_bytes)


def is_nearly_full(cluster: Cluster, place: StoragePlace) -> bool:
    """Return whether so much of a place is in use that Health warns of it."""
    size = place_size(cluster, place)
    return size is not None and rating_of_share(size.used_share).is_trouble


def room_limit(cluster: Cluster, place: StoragePlace) -> int | None:
    """Return the most that can still be written to a place. None: no limit is known, so it never fills up.

    If only the size of a volume or LUN was read, its real room can be less.
    """
    if place.volume in cluster.volumes:
        volume = cluster.volumes[place.volume]
        return max(0, room_bytes(cluster, volume)) if source_of(cluster, Input.VOLUME_SIZE, volume).is_known else None
    if place.lun in cluster.luns:
        lun = cluster.luns[place.lun]
        if source_of(cluster, Input.VOLUME_SIZE, lun).is_stand_in:
            return None
        return max(0, lun.size_bytes - cluster.lun_used_bytes(lun.id))
    drive = place.drive_in(cluster)
    return None if drive is None else drive.free_bytes


def has_less_room(cluster: Cluster, place: StoragePlace, size_bytes: int) -> bool:
    """Return whether a place is known to lack the room for `size_bytes`."""
    limit_bytes = room_limit(cluster, place)
    return limit_bytes is not None and limit_bytes < size_bytes


def known_room(cluster: Cluster, place: StoragePlace) -> int | None:
    """Return what can still be written to a place, or None if that isn't known. A drive needs no size for that."""
    if drive := place.drive_in(cluster):
        return drive.free_bytes
    size = place_size(cluster, place)
    return None if size is None else size.room_bytes


def room_before_critical(cluster: Cluster, place: StoragePlace) -> int | None:
    """Return what can be written to a place before it's critically full, or None if that isn't known."""
    size = place_size(cluster, place)
    if size is None:
        return known_room(cluster, place)
    return size.room_before_critical_bytes


def is_space_unread(cluster: Cluster, place: StoragePlace) -> bool:
    """Return whether a real place has free space that nobody has read. A made-up node's disk isn't a real place."""
    if place.is_local and not is_imported(cluster):
        return False
    return known_room(cluster, place) is None


def reserved_bytes(cluster: Cluster, place: StoragePlace) -> int:
    """Return how much of a place's room a request must leave free. A step or a script stops below that."""
    advised_bytes = advised_free_bytes(cluster, place)
    if advised_bytes and cluster.profile.is_desktop:
        return DESKTOP_RESERVE_BYTES
    return advised_bytes


def advised_free_bytes(cluster: Cluster, place: StoragePlace) -> int:
    """Return how much of a place's room should stay free. A request that leaves less gets a warning."""
    drive = place.drive_in(cluster)
    if drive is not None and is_on_system_drive(cluster, drive.node, drive.path):
        return SYSTEM_DRIVE_RESERVE_BYTES
    return 0


def put_used_bytes(copy: Cluster, place: StoragePlace, more_bytes: int) -> None:
    """Count more or less space as used in a copy of a cluster, on which a request is planned."""
    drive = place.drive_in(copy)
    if place.volume is not None:
        volume = copy.volumes[place.volume]
        copy.put(replace(volume, used_bytes=max(0, min(volume.size_bytes, volume.used_bytes + more_bytes))))
    elif drive is not None:
        copy.put(drive.with_more_used(more_bytes))


def growth_ahead(cluster: Cluster, place: StoragePlace) -> int:
    """Return by how many bytes the dynamically expanding and differencing disks in a place could still grow."""
    growth_bytes = 0
    # The file of a shared disk exists once.
    shared_growth_bytes: dict[DiskKey, int] = {}
    for vm in place.vms_in(cluster):
        for disk in cluster.vms[vm].disks:
            if not place.holds(cluster, disk):
                continue
            if disk.shared:
                shared_growth_bytes[disk.key] = _growth_bytes(disk)
            else:
                growth_bytes += _growth_bytes(disk)
    return growth_bytes + sum(shared_growth_bytes.values())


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
    """The VM's disks that other VMs may count too."""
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
        if not place.holds(cluster, disk):
            continue
        disk_bytes += disk.file_bytes
        growth_bytes += _growth_bytes(disk)
        if disk.shared:
            shared_disks += (disk,)
    if vm.snapshots:
        disk_bytes, checkpoint_bytes = _disk_and_checkpoint_bytes(cluster, vm, place)
    if memory_file_place(cluster, vm) == place:
        memory_bytes = memory_file_bytes(cluster.profile, vm)
    is_minimum = source_of(cluster, RecordFact.FILE_SIZES, vm).is_guess
    return VmSpace(vm.id, disk_bytes, checkpoint_bytes, memory_bytes, growth_bytes, shared_disks, is_minimum=is_minimum)


def _growth_bytes(disk: VirtualDisk) -> int:
    if disk.kind not in _GROWING:
        return 0
    return max(0, disk.size_bytes - disk.file_bytes)


def _disk_and_checkpoint_bytes(cluster: Cluster, vm: VirtualMachine, place: StoragePlace) -> tuple[int, int]:
    """Return the bytes of the disks, which are the first file of each chain, and those of the checkpoints."""
    disk_bytes = checkpoint_bytes = 0
    files_by_path = files(vm.snapshots, vm.disks)
    for file in files_by_path.values():
        if not place.holds(cluster, file):
            continue
        if file.parent and file.parent in files_by_path:
            checkpoint_bytes += file.file_bytes
        else:
            disk_bytes += file.file_bytes
    for checkpoint in vm.snapshots:
        if place.holds_any(cluster, beside_checkpoint_memory(vm, checkpoint.disks)):
            checkpoint_bytes += checkpoint.memory_bytes
    return disk_bytes, checkpoint_bytes


class SpaceUse(NamedTuple):
    """What takes the space of a place."""

    size: PlaceSize | None
    vms: list[VmSpace]
    detached_bytes: int
    """Virtual disks that aren't attached to a VM."""
    arriving: tuple[tuple[VmId, int], ...] = ()
    """The bytes of each VM's files that are still being written here. Its record doesn't have them yet."""
    image_bytes: int = 0
    """The part of `detached_bytes` on which VMs build."""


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
        disks_here = [disk for disk in detached_disks if self.place.holds(cluster, disk)]
        return SpaceUse(
            size=place_size(cluster, self.place),
            vms=list(self._vm_spaces(cluster)),
            detached_bytes=sum(disk.file_bytes for disk in disks_here),
            arriving=tuple(arriving_files(cluster, self.place.volume)),
            image_bytes=sum(disk.file_bytes for disk in disks_here if is_base_image(cluster, disk)),
        )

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


def writing_in(node: NodeId, places: Sequence[StoragePlace]) -> Effect:
    """Return the effect of writing files that have no records yet."""
    volumes = dict.fromkeys(place.volume for place in places if place.volume is not None)
    drives = tuple(place.drive for place in places if place.drive)
    luns = tuple(place.lun for place in places if place.lun is not None)
    return Effect(RequestAction.WRITE, (), (node,), tuple(volumes), drives, luns=luns)
