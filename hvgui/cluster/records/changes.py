"""A whole cluster as plain records, the changes to them, and how several changes are combined into one."""

import msgspec

from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.cluster.records.balancing import AutoBalancer, LoadWatch, PowerCourse, Tips
from hvgui.cluster.records.failover import AffinityRules, GroupSets, ResiliencySettings
from hvgui.cluster.records.gaps import FactGaps
from hvgui.cluster.records.network import LabSurroundings, Link, Network, VirtualSwitch
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.past_migrations import PastMigrations
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.records.quorum import BY_RELEASE, HeartbeatSettings, QuorumSettings, usual_heartbeat
from hvgui.cluster.records.settings import Chaos, MaintenancePlan, MigrationSettings
from hvgui.cluster.records.sources import InputSources
from hvgui.cluster.records.storage import DetachedDisk, DiskKey, Lun, NodeDrive, San, StoragePath, Volume
from hvgui.cluster.records.storage_pool import StoragePool
from hvgui.cluster.records.tasks import Operations, Task
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import DEFAULT_PROFILE, Profile
from hvgui.cluster.values.calendar import Calendar
from hvgui.cluster.values.ids import NodeId, TaskId, VmId, VolumeId

Settings = (
    QuorumSettings
    | HeartbeatSettings
    | Chaos
    | MaintenancePlan
    | LoadWatch
    | Tips
    | PowerCourse
    | Operations
    | MigrationSettings
    | AffinityRules
    | AutoBalancer
    | GroupSets
    | Profile
    | ResiliencySettings
    | StoragePool
    | Readings
    | AcceptedRisks
    | FactGaps
    | InputSources
    | PastMigrations
)
"""Records of which a cluster has one each."""
_Hardware = Node | San | Lun | Network | Link | StoragePath | NodeDrive
Record = _Hardware | VirtualMachine | Volume | Task | DetachedDisk | VirtualSwitch | Settings


class ClusterRecord(msgspec.Struct, frozen=True):
    """A cluster as plain records, for files, inventories, samples and messages. Finished tasks are left out."""

    name: str = "Cluster"
    domain: str = ""
    profile: Profile = DEFAULT_PROFILE
    nodes: tuple[Node, ...] = ()
    vms: tuple[VirtualMachine, ...] = ()
    sans: tuple[San, ...] = ()
    luns: tuple[Lun, ...] = ()
    volumes: tuple[Volume, ...] = ()
    networks: tuple[Network, ...] = ()
    links: tuple[Link, ...] = ()
    tasks: tuple[Task, ...] = ()
    paths: tuple[StoragePath, ...] = ()
    detached_disks: tuple[DetachedDisk, ...] = ()
    shared_volumes_enabled: bool = False
    last_volume_id: int = -1
    """The highest ID that a volume ever had, if that volume has been removed. Otherwise -1."""
    last_vm_id: int = -1
    """Like `last_volume_id`, for VMs."""
    quorum: QuorumSettings = QuorumSettings()
    heartbeat: HeartbeatSettings = BY_RELEASE
    chaos: Chaos = Chaos()
    maintenance: MaintenancePlan = MaintenancePlan()
    load_watch: LoadWatch = LoadWatch()
    tips: Tips = Tips()
    power: PowerCourse = PowerCourse()
    last_node_id: int = -1
    """Like `last_volume_id`, for nodes."""
    operations: Operations = Operations()
    switches: tuple[VirtualSwitch, ...] = ()
    surroundings: LabSurroundings = LabSurroundings()
    migration: MigrationSettings = MigrationSettings()
    affinity: AffinityRules = AffinityRules()
    auto_balancer: AutoBalancer = AutoBalancer()
    group_sets: GroupSets = GroupSets()
    resiliency: ResiliencySettings = ResiliencySettings()
    collected: str = ""
    """When this cluster's inventory was collected, in ISO 8601 and in the cluster's time zone.

    Empty if it isn't from a real cluster, or the inventory doesn't say.
    """
    pool: StoragePool = StoragePool()
    first_day: str = ""
    """The date at whose midnight the lab's clock begins, in ISO 8601. Empty: the lab has no calendar."""
    sources: InputSources = InputSources()
    past_migrations: PastMigrations = PastMigrations()
    readings: Readings = Readings()
    accepted_risks: AcceptedRisks = AcceptedRisks()
    gaps: FactGaps = FactGaps()
    node_drives: tuple[NodeDrive, ...] = ()
    is_standalone: bool = False
    """Whether the inventory is that of one host without a cluster. It then has one node, and that node's name."""

    def __post_init__(self) -> None:
        """Use the heartbeat settings of the release if the cluster has none."""
        if self.heartbeat == BY_RELEASE:
            msgspec.structs.force_setattr(self, "heartbeat", usual_heartbeat(self.profile))

    @property
    def calendar(self) -> Calendar:
        """Return the weekdays and dates of the lab's clock."""
        return Calendar.of(self.first_day, self.collected)


class Changes(msgspec.Struct, frozen=True):
    """What has changed in a cluster since the last query: new records, and the IDs of removed ones."""

    records: tuple[Record, ...] = ()
    removed_vms: tuple[VmId, ...] = ()
    ended_tasks: tuple[TaskId, ...] = ()
    removed_volumes: tuple[VolumeId, ...] = ()
    removed_disks: tuple[DiskKey, ...] = ()
    """Detached disks that are attached again, or deleted."""
    shared_volumes_enabled: bool = False
    """Whether Cluster Shared Volumes have been enabled in the meantime."""
    removed_nodes: tuple[NodeId, ...] = ()
    """Servers that are no longer there, with their links, paths and drives."""
    collected: str = ""
    """When a followed cluster has been read fully again. Empty: it hasn't."""

    def __bool__(self) -> bool:
        removed = (
            self.removed_vms or self.ended_tasks or self.removed_volumes or self.removed_disks or self.removed_nodes
        )
        return bool(self.records or removed or self.shared_volumes_enabled or self.collected)


class NetChanges:
    """Collects changes in order. Records that end up removed are left out."""

    __slots__ = ("_collected", "_disks", "_enabled", "_nodes", "_records", "_tasks", "_vms", "_volumes")

    def __init__(self) -> None:
        self._records: dict[tuple[type, object], Record] = {}
        self._vms: dict[VmId, None] = {}
        self._tasks: dict[TaskId, None] = {}
        self._volumes: dict[VolumeId, None] = {}
        self._disks: dict[DiskKey, None] = {}
        self._nodes: dict[NodeId, None] = {}
        self._enabled = False
        self._collected = ""

    def add(self, changes: Changes) -> None:
        """Add the next change. Its removals are applied before its additions."""
        for kind, removed_keys in (
            (Task, changes.ended_tasks),
            (VirtualMachine, changes.removed_vms),
            (Volume, changes.removed_volumes),
            (DetachedDisk, changes.removed_disks),
            (Node, changes.removed_nodes),
        ):
            for removed in removed_keys:
                self._records.pop((kind, removed), None)
        if changes.removed_nodes:
            self._forget_parts_of(set(changes.removed_nodes))
        self._tasks.update(dict.fromkeys(changes.ended_tasks))
        self._vms.update(dict.fromkeys(changes.removed_vms))
        self._volumes.update(dict.fromkeys(changes.removed_volumes))
        self._disks.update(dict.fromkeys(changes.removed_disks))
        self._nodes.update(dict.fromkeys(changes.removed_nodes))
        self._records.update((record_key(record), record) for record in changes.records)
        self._enabled = self._enabled or changes.shared_volumes_enabled
        self._collected = changes.collected or self._collected

    def total(self) -> Changes:
        """Return all changes as one."""
        return Changes(
            tuple(self._records.values()),
            tuple(self._vms),
            tuple(self._tasks),
            tuple(self._volumes),
            tuple(self._disks),
            self._enabled,
            tuple(self._nodes),
            self._collected,
        )

    def _forget_parts_of(self, nodes: set[NodeId]) -> None:
        """Remove the links, paths and drives of a removed server."""
        keys = [
            key
            for key, record in self._records.items()
            if isinstance(record, Link | StoragePath | NodeDrive) and record.node in nodes
        ]
        for key in keys:
            del self._records[key]


def record_key(record: Record) -> tuple[type, object]:
    """Return what identifies a record among all others: its kind and its ID or key."""
    if isinstance(record, Link | StoragePath | NodeDrive | DetachedDisk | VirtualSwitch):
        return (type(record), record.key)
    if isinstance(record, Settings):
        return (type(record), None)
    return (type(record), record.id)
