"""What each kind of request does, and a cluster for each check of Health that endangers something."""

from collections.abc import Callable, Iterator
from itertools import permutations
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import DiskKind, StoragePath
from hvgui.cluster.records.vm_settings import MemorySettings, StopAction
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.effects import RequestAction
from hvgui.cluster.rules.quorum import with_assigned_votes
from hvgui.cluster.values.units import MIB
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.cluster_networks import CutLink, PartitionNetwork
from hvgui.requests.nodes.failures import CrashClusterService, CrashNode, HangClusterService
from hvgui.requests.nodes.maintenance import PatchNodes, UpgradeNodes
from hvgui.requests.nodes.membership import EvictNode, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.guest_write import WriteInGuest
from hvgui.requests.storage.pool import EnableStorageMaintenance
from hvgui.requests.storage.sans import FailLun, FailPath, FailSan
from hvgui.requests.storage.shared_volumes import TakeVolumeOffline, TurnOnMaintenance
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm, RecordExport, cloned
from hvgui.requests.vms.lifecycle import ResetVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.restart import RestartVm
from hvgui.requests.vms.settings import SetDvdDrive, SetNotes
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, MergeSnapshots, RevertVm, TakeSnapshot
from tests.harness.inventories.collected_inventories import GIB, Json
from tests.harness.inventories.dormant_faults import (
    CRITICAL,
    NO_ADAPTER,
    NOTES,
    OF_POOL,
    WARNINGS,
    Change,
    both,
    setting,
)
from tests.harness.inventories.fault_product import OBSTACLES, imported, spoiled
from tests.harness.request_cases.migration_cases import CASES

_START, _WRITE, _REWRITE = {RequestAction.START}, {RequestAction.WRITE}, {RequestAction.REWRITE}
_MOVE = {RequestAction.MOVE_AWAY, RequestAction.MOVE_TO}
_LIVE = _MOVE | {RequestAction.LIVE_MIGRATE, RequestAction.LIVE_MIGRATE_TO}
_STOP_SERVICE = _LIVE | {RequestAction.DRAIN, RequestAction.TAKE_OUT}
_RESTART = _STOP_SERVICE | {RequestAction.RESTART_NODE}
ACTIONS: dict[type[Request], set[RequestAction]] = {
    LiveMigrate: _LIVE,
    QuickMigrate: _MOVE | _START | _WRITE | {RequestAction.SAVE},
    MoveVm: _MOVE | _START | {RequestAction.SHUT_DOWN},
    MoveStorage: _REWRITE | _WRITE,
    **dict.fromkeys((StartVm, TurnOffVm, ResetVm), _START),
    **dict.fromkeys((ShutDownVm, RestartVm, RestartWithMemory, ResizeVm), _START | {RequestAction.SHUT_DOWN}),
    SaveVm: _START | _WRITE | {RequestAction.SAVE},
    TakeSnapshot: _WRITE | {RequestAction.CHECKPOINT},
    **dict.fromkeys((ApplySnapshot, RevertVm), _REWRITE | _START),
    **dict.fromkeys((DeleteSnapshot, MergeSnapshots, ExpandDisk), _REWRITE | _WRITE),
    AddDisks: _WRITE | {RequestAction.CONFIGURE, RequestAction.ATTACH},
    **dict.fromkeys((ImportVm, NewVm), _WRITE | {RequestAction.CREATE}),
    CloneVm: _WRITE | {RequestAction.COPY, RequestAction.CREATE},
    WriteInGuest: _WRITE,
    RecordExport: {RequestAction.COPY},
    **dict.fromkeys((SetDvdDrive, SetNotes), frozenset({RequestAction.CONFIGURE})),
    **dict.fromkeys((CrashNode, HangClusterService), _START),
    CrashClusterService: set(),
    **dict.fromkeys((TakeVolumeOffline, TurnOnMaintenance), _START),
    **dict.fromkeys((PartitionNetwork, CutLink, FailSan, FailLun, FailPath), _START),
    ResumeNode: _LIVE,
    DrainNode: _LIVE | {RequestAction.DRAIN},
    StopClusterService: _STOP_SERVICE,
    **dict.fromkeys((ShutDownNode, PatchNodes, UpgradeNodes), _RESTART),
    ShutDownCluster: _START | {RequestAction.RESTART_NODE},
    **dict.fromkeys((EvictNode, EnableStorageMaintenance), frozenset({RequestAction.TAKE_OUT})),
}
"""What the requests of `requests_in` do."""
_VM_SETTINGS = """
add-adapter add-controller assign-device delete-vm generalise install-integration-services make-highly-available
release-devices remove-adapter remove-controller remove-disk rename-snapshot rename-vm set-adapter
set-automatic-actions set-checkpoint-type set-dvd-drive set-integration-services set-memory set-notes set-processors
refresh-role set-start-order set-template update-vm-version delete-saved-state pause resume
"""
VM_SETTINGS = frozenset(_VM_SETTINGS.split())
"""The requests that only configure a VM. Two of them stand for all in `ACTIONS`."""
_WITHOUT_EFFECTS = """
accept-risk add-affinity-rule add-csv add-drives add-file-share add-node add-node-memory add-readings add-switch
bring-volume-online cancel-add-disks cancel-expand-disk cancel-import cancel-maintenance cancel-memory-change
cancel-restart cancel-write-in-guest
cancel-migration cancel-snapshot cancel-storage change-drive-letter change-tags clear-quarantine confirm-table
correct-drive-space correct-memory-writes correct-node-memory correct-node-processors correct-san-speed
correct-vm-size correct-volume-size create-lun create-partition create-volume delete-disk-file delete-partition
disable-storage-maintenance dismiss-tip enable-csv enter-copy-time enter-job-time
enter-migration-time extend-lun
extend-volume fail-drive fail-fault-domain fail-witness-share force-quorum format-partition heal-network implement-tip
initialise-disk install-updates misconfigure-node move-coordinator move-lun new-server pause-node power-on-node
present-lun remove-affinity-rule remove-csv remove-group-set remove-server remove-switch replace-drive
replace-processors restore-drive restore-fault-domain restore-later restore-link restore-lun restore-path restore-san
restore-witness-share set-address set-affinity-rule set-anti-affinity set-auto-balancer set-clients
set-disk-online set-domain-controller set-failover-policy set-fault-domain set-file-system set-gpus set-group-set
set-heartbeat set-heartbeat-loss set-link-latency set-link-speed set-load set-load-watch set-migration set-move-type
set-network-role set-node-memory set-node-right set-node-vote set-odx set-owners set-path-speed set-preferred-site
set-quorum set-repair-speed set-reservations set-resiliency set-san-fault-domain set-san-latency set-san-network
set-switch set-vm-resiliency start-chaos start-cluster start-cluster-service stop-chaos turn-off-maintenance
turn-off-redirected-access turn-on-redirected-access update-functional-level
"""
WITHOUT_EFFECTS = frozenset(_WITHOUT_EFFECTS.split())
"""The requests that no finding endangers: the cluster's settings, repairs, most failures, and those that ask others.

The failure of a place has the effects of `CrashNode`, and a test of its own, because these clusters have no places.
"""
_GUID = "00000000-0000-0000-0000-0000000000aa"


def requests_in(cluster: Cluster) -> Iterator[tuple[Request, Cluster]]:
    """Yield each of these kinds for all objects, with a cluster that is in the state that it needs."""
    stopped = (vm for vm in cluster.vms.values() if not vm.is_running)
    cluster = _with(cluster, *(replace(vm, state=VmState.RUNNING, assigned_bytes=GIB) for vm in stopped))
    for vm in cluster.vms.values():
        yield from _of_vm(cluster, vm)
    for node in cluster.nodes:
        for kind in (DrainNode, StopClusterService, ShutDownNode, EnableStorageMaintenance):
            yield kind(node), cluster
        for failure in (CrashNode, HangClusterService, CrashClusterService):
            yield failure(node), cluster
        for volume in cluster.volumes:
            yield NewVm("New", _GUID, node, size_bytes=GIB, volume=volume), cluster
        off = (_off(cluster.vms[vm]) for vm in cluster.vms_on(node))
        yield EvictNode(node), _with(cluster, *off)
    for node, other in permutations(cluster.nodes, 2):
        drained = replace(cluster.nodes[node], state=NodeState.PAUSED, drained_vms=tuple(cluster.vms_on(other)))
        yield ResumeNode(node, failback=True), _with(cluster, drained)
    for request in (PatchNodes(), UpgradeNodes(), ShutDownCluster()):
        yield request, cluster
    for volume in cluster.volumes:
        yield TakeVolumeOffline(volume), cluster
        yield TurnOnMaintenance(volume), cluster
    yield from _failures(cluster)


def _failures(cluster: Cluster) -> Iterator[tuple[Request, Cluster]]:
    """Yield the other failures, each in a state in which it stops VMs."""
    for san in cluster.sans:
        yield FailSan(san), cluster
        for node in cluster.nodes:
            other_paths = (StoragePath(other, san, 1e9, up=False) for other in cluster.nodes if other != node)
            yield FailPath(node, san), _with(cluster, *other_paths)
    for lun in cluster.luns:
        yield FailLun(lun), cluster
    for node in cluster.nodes:
        yield PartitionNetwork(((node,),)), cluster
        links = [link for link in cluster.links.values() if link.node == node]
        roles = {link.network: cluster.networks[link.network].role for link in links}
        last = next(link for link in links if roles[link.network] is not NetworkRole.NONE)
        yield (
            CutLink(node, last.network),
            _with(cluster, *(replace(link, up=False) for link in links if link is not last)),
        )


def _of_vm(cluster: Cluster, vm: VirtualMachine) -> Iterator[tuple[Request, Cluster]]:
    for to in cluster.nodes.keys() - {vm.owner}:
        for move in (LiveMigrate, QuickMigrate, MoveVm):
            yield move(vm.id, to), cluster
    for kind in (ShutDownVm, TurnOffVm, ResetVm, RestartVm, SaveVm, TakeSnapshot):
        yield kind(vm.id), cluster
    without_memory_file = replace(vm, automatic=replace(vm.automatic, stop=StopAction.SHUT_DOWN))
    yield SaveVm(vm.id), _with(cluster, without_memory_file)
    for to in cluster.nodes.keys() - {vm.owner}:
        yield QuickMigrate(vm.id, to), _with(cluster, without_memory_file)
    yield StartVm(vm.id), _with(cluster, _off(vm))
    yield RestartWithMemory(vm.id, MemorySettings(2 * GIB)), cluster
    yield ResizeVm(vm.id, 2 * GIB), cluster
    yield SetDvdDrive(vm.id, r"\\files\iso\setup.iso"), cluster
    yield SetNotes(vm.id, "New"), cluster
    yield RecordExport(vm.id, "D:\\Exports"), cluster
    for disk in vm.disks:
        yield ExpandDisk(vm.id, disk.slot, disk.size_bytes + GIB), _with(cluster, _off(vm))
        yield WriteInGuest(vm.id, disk.slot, MIB), cluster
    for volume in cluster.volumes:
        copy = CloneVm(vm.id, "Copy", _GUID, volume=volume, generalised=True)
        yield copy, cluster
        yield ImportVm(cloned(cluster, copy)), cluster
        yield MoveStorage(vm.id, volume), cluster
        yield AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, "new", GIB, volume),)), cluster
    for drive in cluster.node_drives.values():
        if drive.node == vm.owner and drive.size_bytes is not None:
            yield from ((request, cluster) for request in _writing_to(cluster, vm, f"{drive.path}New"))
    checkpoint = Snapshot(1, "Before", 0, vm.disks, vm.vcpus, vm.memory)
    with_checkpoint = _with(cluster, replace(vm, snapshots=(checkpoint,), current_snapshot=1))
    for request in (ApplySnapshot(vm.id, 1), DeleteSnapshot(vm.id, 1), RevertVm(vm.id)):
        yield request, with_checkpoint
    deleted = replace(checkpoint, is_deleted=True)
    yield MergeSnapshots(vm.id), _with(cluster, replace(vm, snapshots=(deleted,), current_snapshot=1))


def _writing_to(cluster: Cluster, vm: VirtualMachine, folder: str) -> Iterator[Request]:
    copy = CloneVm(vm.id, "Copy", _GUID, generalised=True, folder=folder)
    yield copy
    yield ImportVm(cloned(cluster, copy))
    yield MoveStorage(vm.id, to=vm.owner, folder=folder)
    yield NewVm("New", _GUID, vm.owner, size_bytes=GIB, folder=folder)
    yield AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, "new", GIB, local_node=vm.owner, folder=folder),))


def _off(vm: VirtualMachine) -> VirtualMachine:
    return replace(vm, state=VmState.OFF, assigned_bytes=0)


def _with(cluster: Cluster, *records: object) -> Cluster:
    changed = cluster.fork()
    for record in records:
        changed.put(record)
    return changed


class Ailment(NamedTuple):
    """A change that gives a sound cluster one finding."""

    change: Change
    has_pool: bool = False
    is_simulated: bool = False
    """Whether the lab has the condition, so that requests find it by their own checks."""
    sound: Callable[[], Json] | None = None

    def clusters(self) -> tuple[Cluster, Cluster]:
        """Return the cluster without and with the change."""
        inventory = self.sound() if self.sound else spoiled(has_pool=self.has_pool)
        before = with_assigned_votes(imported(inventory))
        self.change(inventory)
        return before, with_assigned_votes(imported(inventory))


def _simulated(change: Change, *, has_pool: bool = False) -> Ailment:
    return Ailment(change, has_pool, is_simulated=True)


def _of_migration(name: str) -> Ailment:
    case = CASES[name]
    return Ailment(both(*case.changes), is_simulated=True, sound=case._replace(changes=()).inventory)


def _free_space(size_bytes: int) -> Change:
    return setting(
        "sharedVolumes.0.SharedVolumeInfo.0.Partition", FreeSpace=size_bytes, UsedSpace=2048 * GIB - size_bytes
    )


def _replicated(inventory: Json) -> None:
    replication = {"CertificateThumbprint": "C" * 40}
    inventory["vms"][0].update(ReplicationMode="Primary", ReplicationState="Replicating", Replication=replication)


def _failed_broker(inventory: Json) -> None:
    inventory["groups"].append({"Name": "Broker", "GroupType": "VMReplicaBroker", "State": "Failed"})


def _unclustered(inventory: Json) -> None:
    inventory["vms"][0]["IsClustered"] = False
    del inventory["groups"][0]
    del inventory["resources"][0]


def _pass_through(inventory: Json) -> None:
    disk = {"Path": "Disk 5 500.00 GB Bus 0 Lun 4 Target 0", "ControllerType": "SCSI", "DiskNumber": 5}
    inventory["vms"][0]["HardDrives"].append(disk | {"ControllerNumber": 0, "ControllerLocation": 2})
    inventory["disks"] = []


def _on_own_drive() -> Json:
    inventory = spoiled()
    _unclustered(inventory)
    inventory["vms"][0]["HardDrives"][0]["Path"] = "E:\\VMs\\system.vhdx"
    for host in inventory["hosts"]:
        host["Drives"] = [{"Path": "E:\\", "Size": 4000 * GIB, "FreeSpace": 3000 * GIB, "FileSystem": "NTFS"}]
    return inventory


def _old_release() -> Json:
    inventory = spoiled()
    setting("hosts.*.OperatingSystem", Version="6.1.7601", Caption="Microsoft Windows Server 2008 R2")(inventory)
    inventory["cluster"].pop("ClusterFunctionalLevel", None)
    return inventory


_CERTIFICATES = [{"ComputerName": f"HV{node}", "Thumbprint": "C" * 40, "IsPresent": node != 2} for node in (1, 2, 3)]
_ONE_VOTE_LESS = both(setting("nodes.2", NodeWeight=0), setting("", quorum={"QuorumType": "Majority"}))
AILMENTS: dict[str, Ailment] = {
    **{kind: Ailment(change) for kind, _, change in reversed((*CRITICAL, *WARNINGS, *NOTES))},
    **{kind: Ailment(change, has_pool=True) for kind, _, change in OF_POOL},
    "adapter-down": Ailment(NO_ADAPTER),
    # With more room, only updates are in danger.
    "system-drive-full": Ailment(setting("hosts.*.SystemVolume", FreeSpace=GIB // 10)),
    "witness-failed": Ailment(setting("quorum", State="Failed")),
    "node-avoided": Ailment(setting("nodes.1", StatusInformation="AvoidPlacement")),
    "drain-failed": Ailment(setting("nodes.1", DrainStatus="Failed")),
    "role-state": Ailment(setting("groups.0", State="PartialOnline")),
    "vm-without-storage": Ailment(setting("vms.0", State="OffCritical")),
    "validate:system.system-drive": Ailment(OBSTACLES["another system drive"]),
    "not-read:unmatched tpms": Ailment(
        both(OBSTACLES["certificates on one node"], setting("hosts.*", TpmCertificates=["00"]))
    ),
    "not-read:live migration": Ailment(setting("hosts.1.VMHost", VirtualMachineMigrationEnabled=False)),
    "share-on-node": Ailment(OBSTACLES["a disk on another node's share"]),
    "local-checkpoint-folder": Ailment(setting("vms.0", SnapshotFileLocation="D:\\VMs")),
    "missing-iso": Ailment(OBSTACLES["a missing ISO"]),
    "pass-through": Ailment(_pass_through),
    "fat-drive": Ailment(setting("hosts.*.Drives.0", FileSystem="exFAT"), sound=_on_own_drive),
    "volume-full": Ailment(_free_space(200 * GIB)),
    "checkpoint-failed": Ailment(OBSTACLES["a failed checkpoint"]),
    "chain-broken": Ailment(OBSTACLES["a missing parent"]),
    "leftover-files": Ailment(OBSTACLES["a long chain"]),
    "replica-broker": Ailment(both(_replicated, _failed_broker)),
    "replica-certificate-missing": Ailment(both(_replicated, setting("", replicaCertificates=_CERTIFICATES))),
    "virtual-disk-state": Ailment(setting("virtualDisks.0", HealthStatus="Unhealthy"), has_pool=True),
    "pool-state": Ailment(setting("storagePool", HealthStatus="Unhealthy"), has_pool=True),
    "drive-failing": Ailment(setting("physicalDisks.0", OperationalStatus="Predictive Failure"), has_pool=True),
    "repair-failed": Ailment(setting("", storageJobs=[{"Name": "Repair", "JobState": "Exception"}]), has_pool=True),
    "no-spare-vote": Ailment(_ONE_VOTE_LESS, is_simulated=True, sound=_old_release),
    "witness-inside": Ailment(setting("quorum", SharePath="\\\\HV2\\witness")),
    "node": _simulated(setting("nodes.1", State="Paused")),
    "no-tpm-certificates": _simulated(OBSTACLES["certificates on one node"]),
    "local-file": _simulated(OBSTACLES["a local configuration"]),
    "local-disk": _simulated(OBSTACLES["a local disk"]),
    "local-iso": _simulated(OBSTACLES["a local ISO"]),
    "not-clustered": _simulated(_unclustered),
    "one-owner": _simulated(OBSTACLES["one possible owner"]),
    "bound-device": _simulated(OBSTACLES["an assigned device"]),
    "no-virtual-san": _simulated(OBSTACLES["a virtual SAN on one node"]),
    "not-read:numa": _of_migration("M20"),
    "missing-switch": _of_migration("M5"),
    "processors": _simulated(setting("hosts.0.Processors.*", Manufacturer="AuthenticAMD", Name="AMD EPYC 7302")),
    "protected-inner-switch": _of_migration("M7"),
    "no-migration-network": _of_migration("M16"),
    "network": _simulated(setting("networkInterfaces.1", State="Failed")),
    "saved-by-drains": _simulated(setting("resources.0", DefaultMoveType=1)),
    "stopped-by-drains": _simulated(setting("resources.0", DefaultMoveType=0)),
    "storage": _simulated(setting("sharedVolumes.0", State="Offline")),
    "no-room-to-save": _simulated(both(_free_space(GIB), setting("vms.*", AutomaticStopAction="ShutDown"))),
    "validate:system.features": _of_migration("M2"),
}
"""By the kind of the finding."""
