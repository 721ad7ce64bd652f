"""A whole cluster as plain records, and what has changed in one since the last question."""

from __future__ import annotations

import msgspec

from hvgui.cluster.affinity import AffinityRules
from hvgui.cluster.auto_balancer import AutoBalancer
from hvgui.cluster.chaos import Chaos
from hvgui.cluster.group_sets import GroupSets
from hvgui.cluster.heartbeat import BY_RELEASE, HeartbeatSettings, usual_heartbeat
from hvgui.cluster.ids import NodeId, TaskId, VmId, VolumeId
from hvgui.cluster.load_watch import LoadWatch, Tips
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.maintenance import MaintenancePlan
from hvgui.cluster.migration_settings import MigrationSettings
from hvgui.cluster.networks import Link, Network
from hvgui.cluster.nodes import Node
from hvgui.cluster.operations import Operations
from hvgui.cluster.power_saving import PowerCourse
from hvgui.cluster.profiles import DEFAULT_PROFILE, Profile
from hvgui.cluster.quorum import QuorumSettings
from hvgui.cluster.resiliency import ResiliencySettings
from hvgui.cluster.storage import DetachedDisk, DiskKey, Lun, San, StoragePath, Volume
from hvgui.cluster.surroundings import LabSurroundings
from hvgui.cluster.switches import VirtualSwitch
from hvgui.cluster.tasks import Task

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
)
"""Records of which a cluster has one each."""
_Hardware = Node | San | Lun | Network | Link | StoragePath
Record = _Hardware | VirtualMachine | Volume | Task | DetachedDisk | VirtualSwitch | Settings


class ClusterRecord(msgspec.Struct, frozen=True):
    """A cluster as plain records, for files, inventories, samples and messages. It only has tasks that haven't
    finished."""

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
    """The same for VMs."""
    quorum: QuorumSettings = QuorumSettings()
    heartbeat: HeartbeatSettings = BY_RELEASE
    chaos: Chaos = Chaos()
    maintenance: MaintenancePlan = MaintenancePlan()
    load_watch: LoadWatch = LoadWatch()
    tips: Tips = Tips()
    power: PowerCourse = PowerCourse()
    last_node_id: int = -1
    """The same for nodes."""
    operations: Operations = Operations()
    switches: tuple[VirtualSwitch, ...] = ()
    surroundings: LabSurroundings = LabSurroundings()
    migration: MigrationSettings = MigrationSettings()
    affinity: AffinityRules = AffinityRules()
    auto_balancer: AutoBalancer = AutoBalancer()
    group_sets: GroupSets = GroupSets()
    resiliency: ResiliencySettings = ResiliencySettings()
    collected: str = ""
    """When this cluster's inventory was collected, in ISO 8601.

    Empty if it isn't from a real cluster, or the inventory doesn't say.
    """

    def __post_init__(self) -> None:
        """Use the heartbeat settings of the release if the cluster has none."""
        if self.heartbeat == BY_RELEASE:
            msgspec.structs.force_setattr(self, "heartbeat", usual_heartbeat(self.profile))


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
    """Servers that are no longer there, with their links and paths."""

    def __bool__(self) -> bool:
        gone = self.removed_vms or self.ended_tasks or self.removed_volumes or self.removed_disks or self.removed_nodes
        return bool(self.records or gone or self.shared_volumes_enabled)
