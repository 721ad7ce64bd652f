"""A real cluster whose first VM has one device or service, and the requests that do something to that VM."""

from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import (
    AutomaticActions,
    CheckpointType,
    IntegrationService,
    MemorySettings,
    MoveType,
    StopAction,
)
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.maintenance import PatchNodes, UpgradeNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode
from hvgui.requests.storage.disks import AddDisks, NewDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm, RecordExport, cloned
from hvgui.requests.vms.lifecycle import ResetVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.restart import RestartVm
from hvgui.requests.vms.settings import SetAutomaticActions, SetCheckpointType
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, MergeSnapshots, RevertVm, TakeSnapshot
from tests.harness.inventories.withheld_facts import cluster_of, sound_inventory

Json = dict[str, Any]
VM = VmId(0)
HOME, OTHER = NodeId(0), NodeId(1)
_NEW_ID = "00000000-0000-0000-0000-0000000000ab"
_PROVISIONS = {"VirtualSans": ["Blue"], "TpmCertificates": ["E1", "51"]}
"""What both nodes have, so that only the VM's own equipment makes a difference."""


def _service(service: IntegrationService, **values: object) -> Json:
    return {"IntegrationServices": [{"Name": service.value, "Enabled": True} | values]}


def _disk(**values: object) -> Json:
    (system,) = sound_inventory()["vms"][0]["HardDrives"]
    second = system | {"ControllerLocation": 5, "Path": system["Path"].replace("system", "data")}
    return {"HardDrives": [system, second | values]}


EQUIPMENT: dict[str, Json] = {
    **{f"{service.name} off": _service(service, Enabled=False) for service in IntegrationService},
    **{f"{service.name} silent": _service(service, PrimaryOperationalStatus=12) for service in IntegrationService},
    "guest hangs": {"Heartbeat": "LostCommunication"},
    "old version": {"Version": "5.0"},
    "fibre channel": {"FibreChannelSans": ["Blue"]},
    "TPM": {"TpmEnabled": True, "TpmGuardians": [{"EncryptionCertificate": "E1", "SigningCertificate": "51"}]},
    "assigned device": {"AssignedDevices": [{"ClassCode": "0108"}], "AssignableDevices": 1},
    "GPU partition": {"GpuPartitions": 1},
    "pass-through disk": _disk(Path="", DiskNumber=4, VhdType=None),
    "shared disk": _disk(SupportPersistentReservations=True),
    "local disc": {"DvdDrives": [{"Path": "E:\\setup.iso", "ControllerType": "SCSI", "ControllerLocation": 9}]},
}
"""Each device or service, as the properties that a VM has with it."""


def equipped(properties: Json) -> Cluster:
    """Return a sound cluster of 2019 whose first VM has these properties."""
    inventory = sound_inventory()
    inventory["vms"][0] |= properties
    for host in inventory["hosts"]:
        host.update(_PROVISIONS)
    return cluster_of(inventory)


class Job(NamedTuple):
    """A request, with a cluster in which the VM is as the request needs it."""

    name: str
    request: Request
    cluster: Cluster


def jobs_in(cluster: Cluster) -> Iterator[Job]:
    """Yield the requests that treat the VM differently, in each of their ways."""

    def changed(**values: Any) -> Cluster:
        fork = cluster.fork()
        fork.put(replace(cluster.vms[VM], **values))
        return fork

    yield from _jobs_on_the_vm(cluster, changed)
    yield from _jobs_on_its_files(cluster, changed)
    yield from _jobs_on_its_node(cluster, changed)


def _jobs_on_the_vm(cluster: Cluster, changed: Callable[..., Cluster]) -> Iterator[Job]:
    yield Job("live", LiveMigrate(VM, OTHER), cluster)
    yield Job("quick", QuickMigrate(VM, OTHER), cluster)
    yield Job("move", MoveVm(VM, OTHER), cluster)
    yield Job("start", StartVm(VM), changed(state=VmState.OFF, assigned_bytes=0))
    yield Job("restore", StartVm(VM), changed(state=VmState.SAVED, assigned_bytes=0, saved_bytes=GIB))
    yield Job("save", SaveVm(VM), cluster)
    yield Job("shut-down", ShutDownVm(VM), cluster)
    yield Job("turn-off", TurnOffVm(VM), cluster)
    yield Job("reset", ResetVm(VM), cluster)
    yield Job("plain-restart", RestartVm(VM), cluster)
    yield Job("resize", ResizeVm(VM, 8 * GIB), cluster)
    yield Job("restart", RestartWithMemory(VM, MemorySettings(8 * GIB)), cluster)
    yield Job("add-memory", SetMemory(VM, MemorySettings(8 * GIB)), cluster)
    yield Job("set-production-only", SetCheckpointType(VM, CheckpointType.PRODUCTION_ONLY), cluster)
    unclustered = changed(highly_available=False, automatic=AutomaticActions(stop=StopAction.TURN_OFF))
    yield Job("set-saving", SetAutomaticActions(VM, stop=StopAction.SAVE), unclustered)
    yield Job("set-stopping", SetAutomaticActions(VM, stop=StopAction.SHUT_DOWN), unclustered)


def _jobs_on_its_files(cluster: Cluster, changed: Callable[..., Cluster]) -> Iterator[Job]:
    vm = cluster.vms[VM]
    yield Job("production", TakeSnapshot(VM), changed(checkpoints=CheckpointType.PRODUCTION))
    yield Job("production-only", TakeSnapshot(VM), changed(checkpoints=CheckpointType.PRODUCTION_ONLY))
    yield Job("standard", TakeSnapshot(VM), changed(checkpoints=CheckpointType.STANDARD))
    checkpoint = Snapshot(1, "Before", 0, vm.disks, vm.vcpus, vm.memory, memory_bytes=GIB)
    with_checkpoint = changed(snapshots=(checkpoint,), current_snapshot=1)
    yield Job("apply", ApplySnapshot(VM, 1), with_checkpoint)
    yield Job("revert", RevertVm(VM), with_checkpoint)
    yield Job("delete-checkpoint", DeleteSnapshot(VM, 1), with_checkpoint)
    deleted = replace(checkpoint, is_deleted=True)
    yield Job("merge", MergeSnapshots(VM), changed(snapshots=(deleted,), current_snapshot=1))
    yield Job("move-storage", MoveStorage(VM, VolumeId(1)), cluster)
    yield Job("add-disk", AddDisks(VM, (NewDisk(DiskKind.DYNAMIC, "new", GIB, VolumeId(0)),)), cluster)
    yield Job("expand", ExpandDisk(VM, vm.disks[0].slot, 90 * GIB), cluster)
    yield Job("export", RecordExport(VM, "D:\\Exports"), cluster)
    copy = CloneVm(VM, "Copy", _NEW_ID, volume=VolumeId(1), generalised=True)
    yield Job("copy", copy, cluster)
    exported = replace(cloned(cluster, copy), state=VmState.SAVED, saved_bytes=GIB)
    yield Job("import-saved", ImportVm(exported), cluster)


def _jobs_on_its_node(cluster: Cluster, changed: Callable[..., Cluster]) -> Iterator[Job]:
    for way, move_type in (("live", MoveType.LIVE), ("saving", MoveType.QUICK), ("stopping", MoveType.SHUT_DOWN)):
        moving = changed(move_type=move_type)
        for request in (DrainNode(HOME), StopClusterService(HOME), ShutDownNode(HOME), PatchNodes(), UpgradeNodes()):
            yield Job(f"drain-{way}", request, moving)
        paused = moving.fork()
        paused.put(replace(cluster.nodes[OTHER], state=NodeState.PAUSED, drained_vms=(VM,)))
        yield Job(f"fail-back-{way}", ResumeNode(OTHER, failback=True), paused)
    for way, action, unmovable in (
        ("saving", StopAction.SAVE, Unmovable.SAVE),
        ("stopping", StopAction.SHUT_DOWN, Unmovable.SHUT_DOWN),
    ):
        yield Job(f"stay-{way}", ShutDownCluster(action), cluster)
        unclustered = changed(highly_available=False, automatic=AutomaticActions(stop=action))
        for request in (ShutDownCluster(), ShutDownNode(HOME), PatchNodes()):
            yield Job(f"stay-{way}", request, unclustered)
        yield Job(f"bound-{way}", PatchNodes(unmovable=unmovable), changed(possible_owners=(HOME,)))
