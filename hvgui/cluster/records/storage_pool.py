"""Storage Spaces Direct: the pool of the nodes' own drives, its volumes, and their repairs.

To the rest of hvgui, the pool is a `San`, and each of its volumes is a `Lun` of that SAN. The records here add what
only a pool has. `rules.pool_capacity` says how much fits, and `rules.pool_health` which volumes are online.
"""

import enum
from collections import Counter
from datetime import datetime
from functools import cached_property

import msgspec
from msgspec.structs import replace

from hvgui.cluster.values.ids import LunId, NodeId, SanId, WordedState
from hvgui.cluster.values.units import MIB

DriveKey = tuple[NodeId, int]
"""A drive's node, and its number there."""

MAX_POOL_NODES = 16
USUAL_DRIVES = 6
USUAL_DRIVE_BYTES = 3_840_000_000_000
"""3.84 TB as drives are sold. Windows shows it as 3.49 TB."""
USUAL_MIRROR_SHARE = 0.2
SLAB_BYTES = 256 * MIB
"""The pool allocates in these units, and the sizes of repair jobs in Microsoft's examples are multiples of it."""
REBALANCE_AFTER_SECONDS = 900.0
"""The wait after drives are added (Microsoft, "Adding servers or drives to Storage Spaces Direct")."""
RETIRED_AFTER_SECONDS = 900.0
"""How long the Health Service waits for a lost drive before it retires it. Drives of a node that is away are never
retired: the documentation leaves that open.
"""


class Media(enum.Enum):
    """The type of a drive, ordered from fastest to slowest."""

    NVME = "NVMe"
    SSD = "SSD"
    HDD = "HDD"


class DriveState(WordedState):
    """The state of a drive itself, whether or not its node is up."""

    OK = "ok"
    FAILED = "failed"
    """The drive doesn't respond, and the pool waits for it to come back."""
    RETIRED = "retired"
    """The pool has given it up, and rebuilds its data on other drives."""


class Drive(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A physical drive in the pool."""

    node: NodeId
    number: int
    """The drive's slot in the node, from 1."""
    media: Media = Media.SSD
    size_bytes: int = USUAL_DRIVE_BYTES
    is_cache: bool = False
    """Whether the drive caches for the other drives of its node, and adds no capacity."""
    state: DriveState = DriveState.OK
    failed_ns: int | None = None
    model: str = ""
    serial: str = ""
    warning: str = ""
    """What Windows reports of a drive that still works, such as `Predictive Failure`. It stays until the drive is
    replaced."""
    is_intact: bool = False
    """Whether a retired drive still works. An administrator may have retired it, or Windows for its latency."""

    @property
    def key(self) -> DriveKey:
        """Return what identifies the drive in a cluster."""
        return (self.node, self.number)


class Resiliency(enum.Enum):
    """How a volume protects its data (Microsoft, "Fault tolerance and storage efficiency" and "Plan volumes")."""

    TWO_WAY = "two-way mirror"
    THREE_WAY = "three-way mirror"
    DUAL_PARITY = "dual parity"
    MIRROR_PARITY = "mirror-accelerated parity"
    NESTED_MIRROR = "nested two-way mirror"
    NESTED_PARITY = "nested mirror-accelerated parity"
    FOUR_COPIES = "four copies in two racks"

    @property
    def title(self) -> str:
        """Return the name of the resiliency as a label."""
        return self.value.capitalize()

    @property
    def is_nested(self) -> bool:
        """Return whether each of exactly two nodes has all data, protected against the loss of a drive."""
        return self in (Resiliency.NESTED_MIRROR, Resiliency.NESTED_PARITY)

    @property
    def has_mirror_share(self) -> bool:
        """Return whether a volume has a mirror part and a parity part."""
        return self in (Resiliency.MIRROR_PARITY, Resiliency.NESTED_PARITY)

    @property
    def min_nodes(self) -> int:
        """Return the minimum number of nodes that each piece of data is spread over."""
        if self is Resiliency.TWO_WAY or self.is_nested:
            return 2
        return 3 if self is Resiliency.THREE_WAY else 4

    @property
    def survives(self) -> str:
        """Return a description of the failures that the data survives. The pool's quorum may allow fewer."""
        if self.is_nested:
            return "two drives, or a node and a drive of the other node"
        if self is Resiliency.FOUR_COPIES:
            return "a rack and a node of the other rack"
        if self is Resiliency.TWO_WAY:
            return "a node or a drive"
        return "two nodes, or any drives in two nodes"

    @property
    def write_speed(self) -> float:
        """Return roughly how fast it writes, relative to a mirror. Nested ones are assumed to be like the others."""
        if self is Resiliency.DUAL_PARITY:
            return 0.1
        if self.has_mirror_share:
            return 0.2
        return 1.0


class RepairSpeed(enum.Enum):
    """How much of the drives' time repairs get. It can be set from Windows Server 2022 on."""

    VERY_LOW = "very low"
    LOW = "low"
    MEDIUM = "medium"
    HIGH = "high"
    VERY_HIGH = "very high"

    @property
    def queue_depth(self) -> int:
        """Return the value of `VirtualDiskRepairQueueDepth`: 1, 2, 4, 8 or 16."""
        return 1 << list(RepairSpeed).index(self)


class Health(WordedState):
    """The health of a volume of the pool."""

    HEALTHY = "healthy"
    DEGRADED = "degraded"
    """The volume is online without some of its copies, and nothing is being repaired."""
    REPAIRING = "repairing"
    OFFLINE = "offline"


class Repair(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The data that a volume is missing on one node or drive, which doesn't count until all of it is copied."""

    node: NodeId
    drive: int = 0
    """The number of the drive. 0: the whole node was away."""
    is_rebuild: bool = False
    """True: everything that was there is lost. False: only what was written meanwhile is missing."""
    total_bytes: float = 0.0
    left_bytes: float = 0.0
    """At the pool's `counted_ns`."""
    bytes_per_second: float = 0.0
    """0: it waits, for its node or drive, for room, or until the volume is online."""
    is_assumed: bool = False
    """An inventory has the repair, but not its node."""


class PoolVolume(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What Windows calls a virtual disk of the pool. It's spread over all capacity drives."""

    lun: LunId
    resiliency: Resiliency
    footprint_bytes: int
    """The space that the volume takes on the drives, with all copies."""
    mirror_share: float = USUAL_MIRROR_SHARE
    """The share of the volume's size that is a mirror, with mirror-accelerated parity."""
    repairs: tuple[Repair, ...] = ()
    is_unprotected: bool = False
    """An inventory says that it has no copies on other nodes. It goes offline with any loss, whatever `resiliency`."""
    thin_factor: float = 0.0
    """What a thin volume takes of the drives for each byte of its files. 0: it's fixed, and has taken all at once."""
    thin_base_bytes: int = 0
    """What a thin volume takes besides that. It's negative if an inventory shows less than its files would take."""
    spans_racks: bool = False
    """Whether the volume is known to keep its copies in different racks."""

    @property
    def is_thin(self) -> bool:
        """Return whether the volume takes space of the pool as it fills."""
        return self.thin_factor > 0.0

    def full_bytes(self, size_bytes: int) -> int:
        """Return the footprint that it has when it's full."""
        if self.is_thin:
            return round(size_bytes * self.thin_factor)
        return self.footprint_bytes

    def holding(self, used_bytes: int) -> PoolVolume:
        """Return a thin volume with the footprint for this much data."""
        taken = self.thin_base_bytes + round(in_slabs(used_bytes) * self.thin_factor)
        return replace(self, footprint_bytes=max(0, taken))

    def made_thin(self, factor: float, used_bytes: int = 0, footprint_bytes: int = 0) -> PoolVolume:
        """Return the volume as a thin one. Unless its footprint is known, an empty one takes a slab: an estimate."""
        of_files = round(in_slabs(used_bytes) * factor)
        base_bytes = footprint_bytes - of_files if footprint_bytes else round(SLAB_BYTES * factor)
        return replace(self, thin_factor=factor, thin_base_bytes=base_bytes).holding(used_bytes)

    @property
    def is_repairing(self) -> bool:
        """Return whether data is being copied."""
        return any(repair.bytes_per_second for repair in self.repairs)


class ResyncFit(msgspec.Struct, frozen=True, gc=False):
    """A calibration of the pool's resyncs from a real patch night. It replaces two estimates."""

    began: str
    """When that night began, in ISO 8601."""
    factor: float
    """Bytes to resync for each byte written, in place of `pool_capacity.resync_per_written_byte`."""
    speed_ratio: float
    """How many times as fast as estimated the drives of a node repair."""
    bytes_per_second: int
    """The speed that this gave, with the drives and the repair speed of that time."""

    def __post_init__(self) -> None:
        """Refuse what can't be simulated, so that a lab file with it counts as damaged."""
        if self.start.tzinfo is None or not (self.factor > 0 and self.speed_ratio > 0):
            raise ValueError(f"the resyncs of {self.began} are impossible")

    @property
    def start(self) -> datetime:
        """Return when that night began."""
        return datetime.fromisoformat(self.began)


class Rebalance(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The data that has yet to move onto new drives. The volumes have all their copies meanwhile."""

    drives: tuple[tuple[NodeId, int, float], ...]
    """Each drive's node and number, and the bytes that it lacked at first."""
    left_bytes: float
    """At the pool's `counted_ns`."""
    begins_ns: int
    bytes_per_second: float = 0.0
    """0: it hasn't begun, or waits until all volumes are healthy."""

    @property
    def total_bytes(self) -> float:
        """Return how much data the rebalance moves in all."""
        return sum(size for _, _, size in self.drives)

    @property
    def lacking_bytes(self) -> dict[DriveKey, float]:
        """Return what each drive still lacks. They all fill at the same pace."""
        share = self.left_bytes / max(1.0, self.total_bytes)
        return {(node, number): size * share for node, number, size in self.drives}


class StoragePool(msgspec.Struct, frozen=True, omit_defaults=True, dict=True):
    """The pool of a cluster. Without drives, the cluster has none."""

    san: SanId = SanId(0)
    """The `San` record that stands for the pool, and has its name and its speed."""
    drives: tuple[Drive, ...] = ()
    volumes: tuple[PoolVolume, ...] = ()
    repair_speed: RepairSpeed = RepairSpeed.MEDIUM
    in_maintenance: tuple[NodeId, ...] = ()
    """Nodes whose drives are in storage maintenance mode, and aren't read or written."""
    counted_ns: int = 0
    """The moment of the repairs' byte counts."""
    assumed: str = ""
    """What an inventory didn't say about the pool, and what was assumed instead, as sentences."""
    drained: tuple[NodeId, ...] = ()
    """The nodes in `in_maintenance` for which a drain began the mode. It ends when they are resumed."""
    fit: ResyncFit | None = None
    rebalance: Rebalance | None = None
    partly_in_maintenance: tuple[NodeId, ...] = ()
    """The nodes in `in_maintenance` with a drive that wasn't in the mode when it was read. Retired ones don't count."""

    @property
    def doubt(self) -> str:
        """Return the assumptions behind the pool's verdicts as sentences, if there are any."""
        if self.assumed:
            return f"The pool of Storage Spaces Direct is assumed. {self.assumed}"
        if any(repair.is_assumed for volume in self.volumes for repair in volume.repairs):
            return "The node that the pool is being repaired for is assumed. Until that ends, don't take out any node."
        return ""

    @property
    def exists(self) -> bool:
        """Return whether the cluster has a pool."""
        return bool(self.drives)

    @cached_property
    def nodes(self) -> tuple[NodeId, ...]:
        """Return the nodes that have drives in the pool, by ID."""
        return tuple(sorted({drive.node for drive in self.drives}))

    @cached_property
    def failed_drives(self) -> frozenset[DriveKey]:
        """Return the drives that have failed and aren't retired yet."""
        return frozenset(drive.key for drive in self.drives if drive.state is DriveState.FAILED)

    @cached_property
    def voters(self) -> dict[NodeId, tuple[int, frozenset[DriveKey]]]:
        """Return how many drives each node has, and those of them that aren't retired. Verdicts ask very often."""
        counts = Counter(drive.node for drive in self.drives)
        retired = DriveState.RETIRED
        active: dict[NodeId, set[DriveKey]] = {node: set() for node in counts}
        for drive in self.drives:
            if drive.state is not retired:
                active[drive.node].add((drive.node, drive.number))
        return {node: (count, frozenset(active[node])) for node, count in counts.items()}

    @property
    def weak_drives(self) -> tuple[Drive, ...]:
        """Return the drives that work, but have a warning."""
        return tuple(drive for drive in self.drives if drive.warning and drive.state is DriveState.OK)

    @property
    def is_repairing(self) -> bool:
        """Return whether any volume is being repaired."""
        return any(volume.is_repairing for volume in self.volumes)

    @property
    def thin_volumes(self) -> tuple[PoolVolume, ...]:
        """Return the volumes that take space as they fill."""
        return tuple(volume for volume in self.volumes if volume.thin_factor)

    @property
    def spans_racks(self) -> bool:
        """Return whether racks are the pool's fault domains, as they are in a campus cluster."""
        return any(volume.spans_racks or volume.resiliency is Resiliency.FOUR_COPIES for volume in self.volumes)

    def thin_volume(self, lun: LunId) -> PoolVolume | None:
        """Return the thin volume that a LUN stands for. None: it's something else."""
        for volume in self.volumes:
            if volume.lun == lun:
                return volume if volume.thin_factor else None
        return None

    def is_san(self, san: SanId) -> bool:
        """Return whether a storage system is this pool."""
        return bool(self.drives) and san == self.san

    def drives_of(self, node: NodeId) -> tuple[Drive, ...]:
        """Return the drives of a node."""
        return tuple(drive for drive in self.drives if drive.node == node)

    def drive(self, node: NodeId, number: int) -> Drive | None:
        """Return a drive. None: the node has none with that number."""
        return next((drive for drive in self.drives if drive.node == node and drive.number == number), None)

    def volume(self, lun: LunId) -> PoolVolume | None:
        """Return the volume that a LUN stands for. None: the LUN isn't in the pool."""
        return next((volume for volume in self.volumes if volume.lun == lun), None)

    def with_drive(self, drive: Drive) -> StoragePool:
        """Return the pool with a changed drive."""
        return replace(self, drives=tuple(drive if other.key == drive.key else other for other in self.drives))

    def with_drained(self, node: NodeId) -> StoragePool:
        """Return the pool with a drained node's drives in storage maintenance mode, until the node is resumed."""
        in_maintenance = tuple(sorted({*self.in_maintenance, node}))
        drained = tuple(sorted({*self.drained, node}))
        return replace(self, in_maintenance=in_maintenance, drained=drained)

    def without_maintenance(self, node: NodeId) -> StoragePool:
        """Return the pool with storage maintenance mode ended for a node, whatever began it."""
        in_maintenance = tuple(other for other in self.in_maintenance if other != node)
        drained = tuple(other for other in self.drained if other != node)
        partly = tuple(other for other in self.partly_in_maintenance if other != node)
        return replace(self, in_maintenance=in_maintenance, drained=drained, partly_in_maintenance=partly)

    def with_volume(self, volume: PoolVolume) -> StoragePool:
        """Return the pool with a new or changed volume."""
        others = (other for other in self.volumes if other.lun != volume.lun)
        return replace(self, volumes=tuple(sorted((*others, volume), key=lambda volume: volume.lun)))


def in_slabs(size_bytes: int) -> int:
    """Return a size rounded up to whole slabs."""
    return -(-size_bytes // SLAB_BYTES) * SLAB_BYTES


def lun_name_of(volume_name: str) -> str:
    """Return the name that a cluster gives the disk under a volume of the pool."""
    return f"Cluster Virtual Disk ({volume_name})"
