"""One request of each type, for the small cluster."""

from hvgui.cluster.records.balancing import BalancerLevel, BalancerMode, LoadWatch, WatchMode
from hvgui.cluster.records.failover import AffinityKind, ResiliencyLevel, ResiliencySettings
from hvgui.cluster.records.network import NetworkRole, SwitchKind
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.records.storage import Controller, FileSystem, StorageJob
from hvgui.cluster.records.storage_pool import RepairSpeed, Resiliency
from hvgui.cluster.records.vm_settings import (
    CheckpointType,
    Clients,
    DeviceKind,
    IntegrationService,
    Load,
    MemorySettings,
    MoveType,
    Scheduling,
    StartAction,
    StopAction,
    VideoStream,
    start_order_of,
)
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.rules.misconfigurations import Misconfiguration
from hvgui.cluster.values.ids import LunId, NodeId, SanId, TaskId, VmId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.requests.add_readings import AddReadings
from hvgui.requests.balancing.load_balancing import DismissTip, ImplementTip, SetAutoBalancer, SetLoadWatch
from hvgui.requests.core.request import Request
from hvgui.requests.failover.affinity import AddAffinityRule, RemoveAffinityRule, SetAffinityRule, SetAntiAffinity
from hvgui.requests.failover.failover_policy import RemoveGroupSet, SetGroupSet, SetMoveType
from hvgui.requests.failover.fault_domains import (
    FailPlace,
    RestorePlace,
    SetFaultDomain,
    SetPreferredSite,
    SetSanFaultDomain,
)
from hvgui.requests.failover.high_availability import MakeHighlyAvailable, RefreshRole
from hvgui.requests.failover.resiliency import ClearQuarantine, SetResiliency, SetVmResiliency
from hvgui.requests.health.risks import AcceptRisk
from hvgui.requests.migration.correct_migration_time import EnterMigrationTime
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.migration.storage_migration import CancelStorageMigration, MoveStorage
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.network.cluster_networks import (
    CutLink,
    RestoreLink,
    SetAddress,
    SetLinkLatency,
    SetLinkSpeed,
    SetNetworkRole,
)
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch
from hvgui.requests.nodes.correct_hardware import CorrectNodeMemory, CorrectNodeProcessors
from hvgui.requests.nodes.failures import CrashNode, MisconfigureNode, PowerOnNode, SetNodeRight
from hvgui.requests.nodes.maintenance import UpdateFunctionalLevel, UpgradeNodes
from hvgui.requests.nodes.pause_and_drain import PauseNode, ResumeNode
from hvgui.requests.nodes.servers import ReplaceProcessors
from hvgui.requests.nodes.servicing import AddNodeMemory, InstallUpdates, SetNodeMemory
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode, StartCluster
from hvgui.requests.storage.correct_speed_and_space import (
    CorrectDriveSpace,
    CorrectSanSpeed,
    CorrectVolumeSize,
    EnterCopyTime,
    EnterJobTime,
    SetFileSystem,
    SetOdx,
)
from hvgui.requests.storage.expand_disk import CancelExpandDisk, ExpandDisk
from hvgui.requests.storage.extend_volume import ExtendLun, ExtendVolume
from hvgui.requests.storage.guest_write import CancelWriteInGuest, WriteInGuest
from hvgui.requests.storage.pool import (
    AddDrives,
    CreateVolume,
    DisableStorageMaintenance,
    EnableStorageMaintenance,
    FailDrive,
    ReplaceDrive,
    RestoreDrive,
    SetRepairSpeed,
)
from hvgui.requests.storage.sans import PresentLun, SetReservations, SetSanLatency, SetSanNetwork
from hvgui.requests.storage.shared_volumes import AddFileShare
from hvgui.requests.vms.correct_size_and_writes import ConfirmTable, CorrectMemoryWrites, CorrectVmSize
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.gpus import AssignDevice, ReleaseDevices, SetGpus
from hvgui.requests.vms.import_and_clone import CancelImport, CloneVm, Generalise, ImportVm, RecordExport, SetTemplate
from hvgui.requests.vms.lifecycle import (
    DeleteSavedState,
    PauseVm,
    ResetVm,
    ResumeVm,
    SaveVm,
    ShutDownVm,
    StartVm,
    TurnOffVm,
)
from hvgui.requests.vms.memory_and_processors import SetClients, SetLoad, SetMemory, SetProcessors
from hvgui.requests.vms.memory_restart import CancelMemoryChange, RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.restart import CancelRestart, RestartVm
from hvgui.requests.vms.settings import (
    ChangeTags,
    InstallIntegrationServices,
    RenameVm,
    SetAutomaticActions,
    SetCheckpointType,
    SetDomainController,
    SetDvdDrive,
    SetIntegrationServices,
    SetNotes,
    SetStartOrder,
    UpdateVmVersion,
)
from hvgui.requests.vms.snapshots import (
    ApplySnapshot,
    CancelSnapshot,
    DeleteSnapshot,
    MergeSnapshots,
    RenameSnapshot,
    RevertVm,
    TakeSnapshot,
)
from tests.harness.clusters.small_cluster import MIGRATION, small_vm
from tests.harness.engine.failover_labs import ONE_OF_EACH_ON_THE_CLUSTER
from tests.harness.engine.storage_labs import ONE_OF_EACH_ON_STORAGE

VM, NODE = VmId(0), NodeId(0)
_ON_LIFE = (StartVm, TurnOffVm, ShutDownVm, ResetVm, RestartVm, PauseVm, SaveVm, ResumeVm, DeleteSavedState)

ONE_OF_EACH: tuple[Request, ...] = (
    LiveMigrate(vm=VM, to=NodeId(1)),
    QuickMigrate(vm=VM, to=NodeId(1)),
    MoveVm(vm=VM, to=NodeId(1)),
    *(kind(vm=VM, to=NodeId(1), ignore_affinity_rules=True) for kind in (LiveMigrate, QuickMigrate, MoveVm)),
    CancelMigration(task=TaskId(0)),
    AddAffinityRule(name="Databases", kind=AffinityKind.DIFFERENT_NODE, vms=(VM, VmId(1))),
    AddAffinityRule(name="Near its disks", kind=AffinityKind.SAME_NODE, vms=(VM,), volumes=(VolumeId(0),)),
    SetAffinityRule(name="Databases", kind=AffinityKind.SAME_NODE, vms=(VM,), volumes=(VolumeId(0),), enabled=True),
    RemoveAffinityRule(name="Databases"),
    SetAntiAffinity(enforced=True),
    AssignDevice(vm=VM, device="NVIDIA A2"),
    AssignDevice(vm=VM, device="NVIDIA A2", kind=DeviceKind.PARTITION),
    ReleaseDevices(vm=VM),
    SetGpus(node=NODE, count=2, name="NVIDIA A2"),
    SetGpus(node=NODE, count=2, name="NVIDIA A2", partitions=4),
    SetDomainController(vm=VM),
    UpdateVmVersion(vm=VM),
    SetCheckpointType(vm=VM, checkpoints=CheckpointType.STANDARD),
    SetGroupSet(name="Databases", vms=(VM,)),
    RemoveGroupSet(name="Databases"),
    UpgradeNodes(),
    UpdateFunctionalLevel(),
    SetAutoBalancer(mode=BalancerMode.ON_JOIN, level=BalancerLevel.HIGH),
    MoveStorage(vm=VM, volume=VolumeId(0)),
    MoveStorage(vm=VM, to=NodeId(1)),
    CancelStorageMigration(task=TaskId(0)),
    SetMigrationSettings(Transport.SMB, 4, 2, 0.25, 3001),
    SetMigrationSettings(networks=(MIGRATION,)),
    SetMigrationSettings(networks=()),
    SetMigrationSettings(smb_limit_share=0.0),
    *(kind(vm=VM) for kind in _ON_LIFE),
    CutLink(node=NODE, network=MIGRATION),
    RestoreLink(node=NODE, network=MIGRATION),
    SetLinkSpeed(node=NODE, network=MIGRATION, bytes_per_second=12.5e6),
    SetNetworkRole(network=MIGRATION, role=NetworkRole.NONE),
    SetAddress(node=NODE, network=MIGRATION, address="10.9.9.9"),
    SetLinkLatency(node=NODE, network=MIGRATION, latency_seconds=0.02),
    SetSanLatency(san=SanId(0), latency_seconds=0.05),
    SetSanNetwork(san=SanId(0), network=MIGRATION),
    SetReservations(san=SanId(0), supported=False),
    PresentLun(lun=LunId(0), nodes=(NodeId(0),)),
    CrashNode(node=NODE),
    *(MisconfigureNode(node=NODE, wrong=wrong) for wrong in Misconfiguration),
    *(SetNodeRight(node=NODE, wrong=wrong) for wrong in Misconfiguration),
    PowerOnNode(node=NODE),
    PauseNode(node=NODE),
    ResumeNode(node=NODE),
    ResumeNode(node=NODE, failback=True),
    ShutDownNode(node=NODE),
    ShutDownCluster(),
    ShutDownCluster(StopAction.SHUT_DOWN, power_off=False),
    StartCluster(),
    SetMoveType(vm=VM, move_type=MoveType.QUICK),
    SetAdapter(vm=VM, protected=False, static_mac=True),
    SetAdapter(vm=VM, static_mac=False),
    SetLoad(vm=VM, load=Load()),
    CorrectNodeMemory(node=NODE, reserve_bytes=3 * GIB),
    CorrectNodeProcessors(node=NODE, model="xeon-e5440", sockets=2),
    RestartWithMemory(VM, MemorySettings(GIB // 2)),
    CancelMemoryChange(task=TaskId(0)),
    CancelRestart(task=TaskId(0)),
    ResizeVm(vm=VM, memory_bytes=GIB // 2, vcpus=1),
    CorrectVmSize(vm=VM, memory_bytes=GIB, vcpus=2),
    ConfirmTable(),
    CorrectMemoryWrites(vm=VM, write_bytes_per_second=5e6),
    SetOdx(san=SanId(0), supported=True),
    SetFileSystem(volume=VolumeId(0), file_system=FileSystem.REFS),
    EnterCopyTime(san=SanId(0), size_bytes=100 * 2**30, took_seconds=600.0),
    EnterJobTime(volume=VolumeId(0), job=StorageJob.ZEROS, size_bytes=100 * GIB, took_seconds=600.0),
    EnterMigrationTime(vm=VmId(0), took_seconds=30.0),
    CorrectSanSpeed(san=SanId(0), bytes_per_second=8e8, iops=50_000),
    CorrectVolumeSize(volume=VolumeId(0), size_bytes=4096 * GIB),
    CorrectDriveSpace(node=NodeId(0), drive="D:", free_bytes=500 * GIB, size_bytes=1024 * GIB),
    SetClients(vm=VM, clients=Clients(video=VideoStream())),
    *ONE_OF_EACH_ON_STORAGE,
    SetDvdDrive(vm=VM, path="\\\\files\\iso\\setup.iso"),
    SetIntegrationServices(vm=VM, off=(IntegrationService.TIME,)),
    SetAutomaticActions(vm=VM, start=StartAction.ALWAYS, delay_seconds=30.0, stop=StopAction.SHUT_DOWN),
    SetStartOrder(vm=VM, order=start_order_of(1, ())[::-1]),
    SetNotes(vm=VM, notes="Ask the accountants first."),
    SetMemory(vm=VmId(0), settings=MemorySettings(2 * GIB, GIB, 4 * GIB, dynamic=True, buffer_percent=30, weight=7000)),
    SetProcessors(vm=VmId(0), vcpus=2, scheduling=Scheduling(200, 10, 90), compatibility=True),
    ReplaceProcessors(node=NodeId(0), model="xeon-e5440", sockets=2, uses_slat=False),
    InstallIntegrationServices(vm=VmId(0)),
    SetAdapter(vm=VmId(0), adapter=0, switch="Clients", vlan=20),
    AddAdapter(vm=VmId(0), switch="Clients", vlan=20, legacy=True),
    RemoveAdapter(vm=VmId(0), adapter=0),
    AddSwitch(name="Lab", kind=SwitchKind.PRIVATE, nodes=(NodeId(0),)),
    SetSwitch(switch="Clients", name="VMs", host_vlan=30),
    RemoveSwitch(switch="Migration", nodes=(NodeId(0),)),
    TakeSnapshot(vm=VmId(0), name="before"),
    ApplySnapshot(vm=VmId(0), snapshot=1),
    RevertVm(vm=VmId(0)),
    RenameSnapshot(vm=VmId(0), snapshot=1, name="after"),
    DeleteSnapshot(vm=VmId(0), snapshot=1, subtree=True),
    ImportVm(machine=small_vm(7, state=VmState.OFF)),
    CancelImport(task=TaskId(0)),
    RecordExport(vm=VmId(0), folder="D:\\Exports"),
    CloneVm(vm=VmId(0), name="copy", guid="00000000-0000-0000-0000-00000000000c"),
    RenameVm(vm=VmId(0), name="SQL02"),
    NewVm(name="new", guid="00000000-0000-0000-0000-00000000000d", node=NodeId(0)),
    ChangeTags(vm=VmId(0), add=("sql",), remove=("web",)),
    SetTemplate(vm=VmId(0)),
    Generalise(vm=VmId(0)),
    DeleteVm(vm=VmId(0)),
    *ONE_OF_EACH_ON_THE_CLUSTER,
    SetResiliency(resiliency=ResiliencySettings(ResiliencyLevel.SPECIAL_HEARTBEAT, 10.0, 5, 3600.0)),
    SetVmResiliency(vm=VM, resiliency_seconds=600.0, storage_pause_seconds=0.0),
    ClearQuarantine(node=NODE),
    SetFaultDomain(node=NODE, site="North", rack="Rack 1", chassis="Chassis 1"),
    SetSanFaultDomain(san=SanId(0), site="North", rack="Rack 1"),
    FailPlace(site="North", rack="Rack 1"),
    RestorePlace(site="North", chassis="Chassis 1"),
    SetPreferredSite(site="North"),
    AddFileShare(lun=LunId(0), server="SOFS1", share="VMs"),
    SetLoadWatch(LoadWatch(WatchMode.AUTOMATIC, 4, 600, 22.0, 6.0)),
    ImplementTip(1),
    DismissTip(2),
    MergeSnapshots(vm=VmId(0)),
    CancelSnapshot(task=TaskId(0)),
    CreateVolume(name="Data", size_bytes=GIB, resiliency=Resiliency.TWO_WAY),
    *(kind(node=NODE, drive=1) for kind in (FailDrive, RestoreDrive, ReplaceDrive)),
    SetRepairSpeed(speed=RepairSpeed.HIGH),
    AddReadings(Readings(cluster="CLUSTER1")),
    MakeHighlyAvailable(VM),
    RefreshRole(VM),
    InstallUpdates(NODE, ("KB5046615",)),
    AddNodeMemory(NODE, 512 * GIB),
    SetNodeMemory(NODE, 512 * GIB),
    AddDrives(2),
    ExtendVolume(VolumeId(0), 9_000 * GIB),
    ExtendLun(LunId(0), 9_000 * GIB),
    ExpandDisk(VM, (Controller.IDE, 0, 0), 500 * GIB, extend_volume=True),
    CancelExpandDisk(task=TaskId(0)),
    WriteInGuest(VM, (Controller.IDE, 0, 0), GIB),
    CancelWriteInGuest(task=TaskId(0)),
    AcceptRisk("no-witness", "Comes in March"),
    EnableStorageMaintenance(node=NODE),
    DisableStorageMaintenance(node=NODE),
)
