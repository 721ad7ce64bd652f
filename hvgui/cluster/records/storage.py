"""Storage: SANs, LUNs, Cluster Shared Volumes, virtual disks with their partitions, and differencing disks.

Partitions and drive letters travel with their disk. If it is removed from a running VM and attached again, the guest
finds its partitions, restores their drive letters, and doesn't treat the disk as foreign.

A differencing disk holds whole blocks, so the first write into a block allocates all of it. A guest overwrites old data
only in the hot part, which is the same in every file of a chain. If two files hold u and l bytes of a hot part of H
bytes, u l / H bytes are expected to overlap, and a merge frees those. New data, which makes a disk grow permanently,
overlaps nothing.
"""

import enum
from collections.abc import Mapping

import msgspec
from msgspec.structs import replace

from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, VolumeId, WordedState
from hvgui.cluster.values.units import GIB, MIB, TIB

DiskKey = tuple[NodeId | None, str]
"""Uniquely identifies a disk's file: the node whose local disk has it (None: shared) and its path in lowercase."""
NodeDriveKey = tuple[NodeId, str]
"""Uniquely identifies a drive of a node: the node, and the drive's root in lowercase."""

POOL_NOT_SIMULATED = (
    "This cluster uses Storage Spaces Direct, which hvgui simulates as a SAN. It doesn't check whether volumes stay "
    "online without a node, or how long repairs take."
)
"""The note in every verdict on a stored lab whose pool has no drives, and counts as a SAN."""

LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
"""The drive letters for volumes. A and B are only used on request, and Disk Management offers them last."""
MAX_MBR_BYTES = 2 * TIB
"""An MBR names sectors with 32 bits: 2^32 x 512 bytes."""
MAX_MBR_PARTITIONS = 4
MAX_GPT_PARTITIONS = 128
GPT_RESERVED_BYTES = 128 * MIB
"""The Microsoft Reserved partition that Windows makes on a GPT disk above 16 GiB (32 MiB on a smaller one)."""
METADATA_BYTES = 64 * MIB
"""Roughly what a quick NTFS format writes: its file table and log."""
MIN_VOLUME_BYTES = 8 * MIB

BLOCK_BYTES = 2 * MIB
"""Block of a dynamic or differencing VHD: the default of its specification."""
HOT_SHARE = 0.2
"""The share of a disk's data that its guest rewrites repeatedly. This is our own estimate."""


class DiskKind(enum.Enum):
    """The type of a virtual disk."""

    FIXED = "fixed"
    DYNAMIC = "dynamic"
    DIFFERENCING = "differencing"
    PHYSICAL = "pass-through"


class Controller(enum.Enum):
    """The type of a disk controller. Disks on SCSI can be changed while the VM is running."""

    IDE = "IDE"
    SCSI = "SCSI"


Slot = tuple[Controller, int, int]
"""A location on a VM's controllers: controller kind, controller number, location."""


class VirtualDisk(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A disk of a VM. Its file is on a Cluster Shared Volume, a dedicated LUN or a node's own disk."""

    name: str
    size_bytes: int
    kind: DiskKind = DiskKind.DYNAMIC
    file_bytes: int = 0
    path: str = ""
    controller: Controller = Controller.IDE
    controller_number: int = 0
    controller_location: int = 0
    volume: VolumeId | None = None
    lun: LunId | None = None
    local_node: NodeId | None = None
    """Set if the file is on a node's local disk, so that no other node can run the VM."""
    contents: DiskContents | None = None
    """What the guest has written to it.

    None: the contents aren't recorded, and `rules.guests` says what a guest would show.
    """
    parent: str = ""
    """Path of the disk that a differencing disk builds on."""
    origin: str = ""
    """The mark of the disk that this one's data was copied from; empty: its own. See `content_mark`."""
    rewritten_bytes: int = 0
    """The part of a differencing disk's file that overwrites data of its parents: see the top of this file."""
    shared: bool = False
    """Other VMs may have the same file attached: see `rules.storage_access`."""
    away: bool = False
    """A shared disk that is detached from its running VM because its storage was lost."""
    is_size_assumed: bool = False
    """Whether the inventory lacks its virtual size. Ask `source_of`."""
    has_changed_parent: bool = False
    """Whether a VM has written to `parent` since this file was created: see `rules/storage/written_images.py`."""

    @property
    def key(self) -> DiskKey:
        """Return what identifies the disk's file. A pass-through disk has no file, so its LUN stands for it."""
        if not self.path and self.kind is DiskKind.PHYSICAL and self.lun is not None:
            return (None, f"lun:{self.lun}")
        return (self.local_node, self.path.lower())

    @property
    def slot(self) -> Slot:
        """Return the controller location of the disk."""
        return (self.controller, self.controller_number, self.controller_location)


def content_mark(disk: VirtualDisk, guid: str) -> str:
    """Return a value that identifies the data on a disk, shared by all its copies. `guid` is the ID of its VM."""
    return disk.origin or f"{guid.lower()} {disk.path.lower()}"


class DetachedDisk(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A virtual disk file that isn't attached to any VM: a removed disk, a prepared one, or the parent of others.

    Its controller fields are unused.
    """

    disk: VirtualDisk
    last_vm: str = ""
    """The name of the VM that had it last."""
    generation: int = 0
    """The generation of that VM, if it has started from this disk. 0: unknown."""

    @property
    def key(self) -> DiskKey:
        """Return what identifies the disk's file."""
        return self.disk.key


class StorageJob(enum.Enum):
    """The kinds of work on files whose speeds say little about each other."""

    ZEROS = "zeros"
    """Creating or expanding a fixed disk."""
    IMPORT = "import"
    CLONE = "clone"
    """On a real cluster, this is an export and then an import."""
    MOVE = "move"


class StorageRoute(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What a job does, and where. It has the names of volumes, because their IDs differ between readings.

    A node's own drive counts as a volume here, with a name such as `D: on HV1`.
    """

    job: StorageJob
    volume: str
    source: str = ""
    """The volumes that are read. Empty: none, or the folder of an export."""


class TimedJob(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A job with known bytes, and how long it took on the real cluster."""

    route: StorageRoute
    size_bytes: int
    seconds: float = 0.0
    """0: it's yet to be timed."""
    had_company: bool = False
    """Whether other jobs ran meanwhile, or nobody can tell. Alone, it may then have been faster."""

    @property
    def bytes_per_second(self) -> float:
        """Return the job's speed."""
        return self.size_bytes / self.seconds


class San(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A storage system with iSCSI or Fibre Channel. All nodes with a path to it share it."""

    id: SanId
    name: str
    bytes_per_second: float
    iops: float = 20_000.0
    latency_seconds: float = 0.0005
    up: bool = True
    persistent_reservations: bool = True
    """Whether the SAN's LUNs take SCSI-3 persistent reservations, by which a cluster keeps a disk for its owner."""
    network: NetworkId | None = None
    """The cluster's network that iSCSI shares with everything else on it. None: the SAN has a network of its own."""
    site: str = ""
    """The site that the SAN fails with.

    Empty: the lab lets it survive the loss of any site.
    """
    rack: str = ""
    """The rack within its site."""
    is_pool: bool = False
    """The SAN stands for the pool of Storage Spaces Direct: see `records.storage_pool`."""
    odx: bool | None = None
    """Whether the SAN writes zeros and copies files itself (Offloaded Data Transfer).

    None: nobody has said so. A made-up SAN then lacks it, and for a real one it's unknown.
    """
    copy_speeds: tuple[float, ...] = ()
    """The bytes per second of earlier copies on the real storage, which were measured or entered."""
    timed_jobs: tuple[TimedJob, ...] = ()
    """The oldest first. Each only counts for its own route, and there it beats `copy_speeds` and `odx`."""
    is_mirrored: bool = False
    """Whether somebody has said that it's outside of all sites, or mirrored between them. Windows can't tell."""

    @property
    def place(self) -> str:
        """Return the SAN's site and rack names, separated by a comma."""
        return ", ".join(filter(None, (self.site, self.rack)))


class LunUse(enum.Enum):
    """What a LUN is used for."""

    AVAILABLE = "available storage"
    VM = "virtual machine storage"
    SHARED_VOLUME = "cluster shared volume"
    WITNESS = "disk witness in quorum"


class Lun(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A LUN of a SAN. Without a Cluster Shared Volume on it, one node owns it at a time."""

    id: LunId
    name: str
    san: SanId
    size_bytes: int
    use: LunUse = LunUse.AVAILABLE
    owner: NodeId | None = None
    paths: tuple[NodeId, ...] | None = None
    """Nodes that the LUN is presented to; None: all."""
    up: bool = True
    """False: the LUN has failed, and can't be read or written."""
    contents: DiskContents | None = None
    """What a guest has written onto it while it was that guest's pass-through disk; see VirtualDisk.contents."""
    moving_to: NodeId | None = None
    """The node that the LUN's ownership is moving to. It can't be read or written in the meantime."""
    is_size_assumed: bool = False
    """Whether the inventory lacks the size of this cluster disk. A volume's LUN leaves that to the volume."""
    other_bytes: int = 0
    """What the real cluster disk had in use beyond the files of its VMs. Negative: they took less than their size."""
    is_use_assumed: bool = False
    """Whether the inventory doesn't tell how much a new file can take of this cluster disk."""


class StoragePath(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The connection of a node to a SAN. Without a record, it is up and has the speed of the SAN."""

    node: NodeId
    san: SanId
    bytes_per_second: float
    up: bool = True

    @property
    def key(self) -> tuple[NodeId, SanId]:
        """Return the node and the SAN of the path."""
        return (self.node, self.san)


class VolumeState(WordedState):
    """How nodes access a Cluster Shared Volume."""

    DIRECT = "direct"
    REDIRECTED = "redirected"
    MAINTENANCE = "maintenance"
    OFFLINE = "offline"


class FileSystem(enum.Enum):
    """The file system of a Cluster Shared Volume, a share or a drive of a node."""

    NTFS = "NTFS"
    REFS = "ReFS"


class Volume(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    r"""A Cluster Shared Volume, `C:\ClusterStorage\<name>` on every node, or an SMB 3 share with VMs."""

    id: VolumeId
    name: str
    lun: LunId
    coordinator: NodeId
    size_bytes: int
    used_bytes: int = 0
    state: VolumeState = VolumeState.DIRECT
    """The configured state. `storage_access` says how a node can access the volume at the moment."""
    moving_to: NodeId | None = None
    """The node that the volume's coordinator is moving to. Its I/O waits in the meantime."""
    going: VolumeState | None = None
    """The state that the volume is changing to, MAINTENANCE or OFFLINE, once every VM that uses it is saved."""
    share: str = ""
    """Path of an SMB 3 share, `\\\\server\\share`. Every node with power reaches it by itself, a
    member of the cluster or not, so its coordinator is ignored. Empty: it is a Cluster Shared Volume."""
    is_use_estimated: bool = False
    """Whether the volume was planned from a table without the used space of some disks. They count as half full."""
    is_size_assumed: bool = False
    """Whether the volume was planned without a given capacity, and made as large as its disks need."""
    file_system: FileSystem | None = None
    """None: it wasn't read or chosen. `rules.offloading.file_system_of` then gives the usual one."""
    system_drive: str = "C:"
    """The drive on which the nodes have the folder ClusterStorage."""
    is_path_assumed: bool = False
    """Whether the inventory lacks its folder, or has the same one for another volume."""

    @property
    def path(self) -> str:
        """Return the path of the volume, which is the same on every node."""
        return self.share or f"{self.system_drive}\\ClusterStorage\\{self.name}"


class NodeDrive(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A volume that only one node reaches, such as its `D:`. It's not a physical drive of the pool.

    Only drives that were read or entered have a record. A file is on the drive with the longest root in its path.
    """

    node: NodeId
    path: str
    r"""The root, with a closing backslash: `D:\`, or a mount point such as `C:\Mounts\Fast\`."""
    size_bytes: int | None = None
    """None: it wasn't read. An inventory may only have the free space of the system drive."""
    free_bytes: int | None = None
    """None: it wasn't read, so the drive never fills up."""
    file_system: FileSystem | None = None
    """None: it wasn't read, or is neither NTFS nor ReFS."""
    is_entered: bool = False
    """Whether the drive's space was entered in the lab."""
    copy_speeds: tuple[float, ...] = ()
    """The bytes per second of earlier copies on the real drive, which were entered."""
    timed_jobs: tuple[TimedJob, ...] = ()
    """The oldest first. Each only counts for its own route, and there it beats `copy_speeds`."""
    fat_name: str = ""
    """`FAT`, `FAT32` or `exFAT`, if the drive has one of these in place of `file_system`."""

    @property
    def file_system_name(self) -> str:
        """Return the name of any file system that was read, or an empty text."""
        return self.fat_name if self.file_system is None else self.file_system.value

    @property
    def key(self) -> NodeDriveKey:
        """Return the node and the root in lowercase."""
        return (self.node, self.path.lower())

    @property
    def name(self) -> str:
        """Return the root without its closing backslash, such as `D:`."""
        return self.path.rstrip("\\")

    def with_more_used(self, more_bytes: int) -> NodeDrive:
        """Return the drive after a write, as far as it fits. A negative size frees space."""
        if self.free_bytes is None:
            return self
        free_bytes = max(0, self.free_bytes - more_bytes)
        if self.size_bytes is not None:
            free_bytes = min(free_bytes, self.size_bytes)
        return replace(self, free_bytes=free_bytes)


class PartitionStyle(enum.Enum):
    """The type of a partition table."""

    MBR = "MBR"
    GPT = "GPT"


class Partition(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One partition of a disk. A disk lists its partitions by position."""

    size_bytes: int
    file_system: str = ""
    """`NTFS`, `FAT32` ...; empty: RAW, not formatted yet."""
    label: str = ""
    letter: str = ""
    """`E`, without the colon; empty: none."""
    mount_path: str = ""
    """An empty NTFS folder of another volume of the guest, such as `C:\\Data\\Logs`; empty: none."""
    used_bytes: int = 0
    boot: bool = False
    """Whether the guest runs from it. If so, it can't be deleted or lose its letter."""

    @property
    def free_bytes(self) -> int:
        """Return how much more the guest can store on it."""
        return max(0, self.size_bytes - self.used_bytes)


class DiskContents(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The partition table and partitions of a disk. Without a style, the disk isn't initialized."""

    style: PartitionStyle | None = None
    partitions: tuple[Partition, ...] = ()
    online: bool = True
    """False: taken offline within the guest; its volumes are not there."""
    is_assumed: bool = False
    """Whether these are the usual partitions that `rules.guests` gives a disk. A real guest may have others."""

    @property
    def is_usable(self) -> bool:
        """Return whether the guest can store files on the disk: it is online and has a formatted volume."""
        return self.online and any(part.file_system for part in self.partitions)

    @property
    def used_bytes(self) -> int:
        """Return how much is stored on all partitions."""
        return sum(part.used_bytes for part in self.partitions)

    @property
    def is_empty(self) -> bool:
        """Return whether the disk is known to hold nothing but what formatting has written."""
        if self.is_assumed:
            return False
        return all(part.used_bytes <= metadata_bytes(part.size_bytes) for part in self.partitions)

    def unallocated_bytes(self, size_bytes: int) -> int:
        """Return how much of the disk is free for another partition. 0 if it isn't initialized."""
        if self.style is None:
            return 0
        return max(0, self.most_bytes(size_bytes) - sum(partition.size_bytes for partition in self.partitions))

    def most_bytes(self, size_bytes: int) -> int:
        """Return the space available for partitions: the disk minus its partition table.

        MBR disks are limited to 2 TB.
        """
        if self.style is PartitionStyle.MBR:
            return min(size_bytes, MAX_MBR_BYTES) - MIB
        reserved = GPT_RESERVED_BYTES if size_bytes > 16 * GIB else 32 * MIB
        return max(0, size_bytes - reserved - MIB)


def metadata_bytes(volume_bytes: int) -> int:
    """Return what a quick format writes on a volume of this size."""
    return min(METADATA_BYTES, volume_bytes // 50)


def with_one_volume(size_bytes: int, letter: str) -> DiskContents:
    """Return a disk that is initialized and has one empty NTFS volume. It gets GPT if it is too large for MBR."""
    empty = DiskContents(PartitionStyle.MBR if size_bytes <= MAX_MBR_BYTES else PartitionStyle.GPT)
    room = empty.most_bytes(size_bytes)
    return DiskContents(empty.style, (Partition(room, "NTFS", "New Volume", letter, used_bytes=metadata_bytes(room)),))


NEW_DISK = DiskContents()
"""A brand-new disk that isn't initialized."""


def base_disk(files: Mapping[str, VirtualDisk], disk: VirtualDisk) -> VirtualDisk:
    """Return the first file of a chain of differencing disks that is in `files`."""
    seen = {disk.path}
    while disk.parent in files and disk.parent not in seen:
        disk = files[disk.parent]
        seen.add(disk.path)
    return disk


def hot_bytes(first: VirtualDisk) -> float:
    """Return the size of the frequently written data in the chain that begins with this file.

    If the file's parent is unknown, the file's own size decides.
    """
    data_bytes = first.size_bytes if first.kind is DiskKind.DIFFERENCING else min(first.file_bytes, first.size_bytes)
    return HOT_SHARE * data_bytes


def merged_disk(upper: VirtualDisk, lower: VirtualDisk, hot: float) -> VirtualDisk:
    """Return two files of a chain merged into the parent. `hot` is the frequently written data of their chain."""
    new_bytes = upper.file_bytes - upper.rewritten_bytes
    if lower.kind is DiskKind.DIFFERENCING:
        overlap = upper.rewritten_bytes * lower.rewritten_bytes / hot if hot > 0.0 else 0.0
        overlap = min(overlap, upper.rewritten_bytes, lower.rewritten_bytes)
        rewritten = round(upper.rewritten_bytes + lower.rewritten_bytes - overlap)
        size = lower.file_bytes - lower.rewritten_bytes + new_bytes + rewritten
    else:
        rewritten = 0
        size = lower.file_bytes + new_bytes
    size = lower.file_bytes if lower.kind is DiskKind.FIXED else min(max(size, lower.file_bytes), lower.size_bytes)
    return replace(
        upper,
        name=lower.name,
        kind=lower.kind,
        file_bytes=size,
        path=lower.path,
        parent=lower.parent,
        rewritten_bytes=min(rewritten, size),
        origin=lower.origin,
        has_changed_parent=lower.has_changed_parent,
    )
