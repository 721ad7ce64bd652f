"""Storage: SANs, LUNs, Cluster Shared Volumes and virtual disks."""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.guest_disks import DiskContents
from hvgui.cluster.ids import LunId, NetworkId, NodeId, SanId, VolumeId
from hvgui.cluster.worded_state import WordedState

DiskKey = tuple[NodeId | None, str]
"""Uniquely identifies a disk's file: the node whose local disk has it (None: shared) and its path in lowercase."""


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

    None: the contents aren't recorded, and `guest_view` says what a guest would show.
    """
    parent: str = ""
    """Path of the disk that a differencing disk builds on."""
    origin: str = ""
    """The mark of the disk that this one's data was copied from; empty: its own. See `content_mark`."""
    rewritten_bytes: int = 0
    """The part of a differencing disk's file that overwrites data of its parents: see `differencing`."""
    shared: bool = False
    """Other VMs may have the same file attached: see `shared_disks`."""
    away: bool = False
    """A shared disk that is detached from its running VM because its storage was lost."""

    @property
    def key(self) -> DiskKey:
        """See DiskKey. A pass-through disk has no file; its LUN stands for it."""
        if self.kind is DiskKind.PHYSICAL and not self.path and self.lun is not None:
            return (None, f"lun:{self.lun}")
        return (self.local_node, self.path.lower())

    @property
    def slot(self) -> Slot:
        """Return the controller location of the disk."""
        return (self.controller, self.controller_number, self.controller_location)


def content_mark(disk: VirtualDisk, guid: str) -> str:
    """Return what identifies the data on a disk. Copies have the same as their original. `guid` is the ID of its VM."""
    return disk.origin or f"{guid.lower()} {disk.path.lower()}"


class DetachedDisk(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A virtual disk file that isn't attached to any VM: a removed disk, a prepared one, or the parent of others.

    Its controller fields mean nothing.
    """

    disk: VirtualDisk
    last_vm: str = ""
    """The name of the VM that had it last."""

    @property
    def key(self) -> DiskKey:
        """See DiskKey."""
        return self.disk.key


POOL_NOT_SIMULATED = (
    "This cluster uses Storage Spaces Direct, which hvgui simulates as a SAN. It doesn't check whether volumes stay "
    "online without a node, or how long repairs take."
)
"""The note that every verdict on such a cluster includes."""


class San(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A storage system with iSCSI or Fibre Channel. All nodes with a path to it share it."""

    id: SanId
    name: str
    bytes_per_second: float
    iops: float = 20_000.0
    latency_seconds: float = 0.0005
    up: bool = True
    persistent_reservations: bool = True
    """Whether its LUNs take SCSI-3 persistent reservations, by which a cluster keeps a disk for its owner."""
    network: NetworkId | None = None
    """The cluster's network that iSCSI shares with everything else on it. None: the SAN has a network of its own."""
    site: str = ""
    """The site that it fails with.

    Empty: it is outside of all sites or mirrored between them, and survives the loss of any site.
    """
    rack: str = ""
    """The rack within its site."""
    is_pool: bool = False
    """It stands for Storage Spaces Direct, which isn't simulated: see `POOL_NOT_SIMULATED`."""

    @property
    def place(self) -> str:
        """Its site and rack by name, with a comma between them."""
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
    """Nodes that it is presented to; None: all."""
    up: bool = True
    """False: the LUN has failed, and can't be read or written."""
    contents: DiskContents | None = None
    """What a guest has written onto it while it was that guest's pass-through disk; see VirtualDisk.contents."""
    moving_to: NodeId | None = None
    """The node that its ownership is moving to. It can't be read or written in the meantime."""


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
    """The node that its coordinator is moving to. Its I/O waits in the meantime."""
    going: VolumeState | None = None
    """The state that it is changing to, MAINTENANCE or OFFLINE, once every VM that uses it is saved."""
    share: str = ""
    """Path of an SMB 3 share, `\\\\server\\share`. Every node with power reaches it by itself, a
    member of the cluster or not, so its coordinator means nothing. Empty: it is a Cluster Shared Volume."""

    @property
    def path(self) -> str:
        """Return the path of the volume, which is the same on every node."""
        return self.share or f"C:\\ClusterStorage\\{self.name}"
