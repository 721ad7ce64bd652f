"""Two labs in which the forms of jobs show all their fields, also those that few VMs or clusters have."""

from functools import cache
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.failover import AffinityKind
from hvgui.cluster.records.protection import Replication, ReplicationRole
from hvgui.cluster.records.storage import Controller, DetachedDisk, DiskKind, NodeDrive, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.failover.affinity import AddAffinityRule
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.servers import NewServer
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.pool import FailDrive
from hvgui.requests.storage.shared_volumes import CreateLun
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.engine_world import Lab, guest
from tests.harness.engine.pool_labs import pool_record
from tests.harness.engine.storage_labs import storage_record
from tests.harness.files.import_folders import exported

WITH_CHECKPOINTS, WITH_DATA_DISKS, UNCLUSTERED, SAVED = map(VmId, range(4))
DRAINED = NodeId(3)
DATA_SLOT = (Controller.SCSI, 0, 0)


@cache
def san_lab_for_forms() -> ClusterRecord:
    """Return four nodes of Windows Server 2022, of which the last two are drained."""
    vms = (
        replace(guest(WITH_CHECKPOINTS), tags=("web",)),
        guest(WITH_DATA_DISKS),
        _unclustered_vm(),
        replace(guest(SAVED, state=VmState.SAVED), saved_bytes=2 * GIB),
        guest(4, owner=2),
        guest(5, owner=DRAINED),
    )
    record = storage_record(*vms, nodes=4)
    lun = replace(record.luns[0], id=LunId(len(record.luns)), name="THIRD")
    volume = replace(record.volumes[0], id=VolumeId(2), name="Volume3", lun=lun.id, used_bytes=0)
    record = replace(
        record,
        luns=(*record.luns, lun),
        volumes=(*record.volumes, volume),
        profile=PROFILES["2022"],
        domain="example.test",
        detached_disks=(_detached("first"), _detached("second")),
        node_drives=tuple(NodeDrive(node.id, "D:\\", TIB, TIB // 2) for node in record.nodes),
    )
    data_disks = tuple(NewDisk(DiskKind.DYNAMIC, name, GIB, volume=VolumeId(0)) for name in ("data", "logs"))
    lab = Lab(record)
    for request in (
        TakeSnapshot(WITH_CHECKPOINTS, "older"),
        TakeSnapshot(WITH_CHECKPOINTS, "newer"),
        AddDisks(WITH_DATA_DISKS, data_disks, format=True),
        AddAffinityRule("Apart", AffinityKind.DIFFERENT_NODE, (WITH_CHECKPOINTS, SAVED)),
        CreateLun(SanId(0), "FREE1", 100 * GIB),
        CreateLun(SanId(0), "FREE2", 100 * GIB),
        NewServer("SPARE"),
        DrainNode(NodeId(2)),
        DrainNode(DRAINED),
    ):
        lab.ask(request)
        lab.until_quiet()
    cluster = lab.world.cluster
    vm = cluster.vms[WITH_DATA_DISKS]
    cluster.put(replace(vm, protection=replace(vm.protection, replication=Replication(ReplicationRole.PRIMARY))))
    return cluster.record()


def export_of_saved_vm(folder: Path) -> Path:
    """Export a VM of another cluster with its memory. Its ID is free, so it can also be restored."""
    disk = VirtualDisk("system", 64 * MIB, kind=DiskKind.DYNAMIC, file_bytes=4 * MIB, volume=VolumeId(0))
    vm = replace(guest(9, state=VmState.SAVED), id=VmId(0), saved_bytes=MIB, disks=(disk,))
    return exported(Cluster(storage_record(vm)), folder)


def _unclustered_vm() -> VirtualMachine:
    disk = VirtualDisk("system", 40 * GIB, path="D:\\VMs\\system.vhdx", local_node=NodeId(0))
    return replace(guest(UNCLUSTERED), highly_available=False, disks=(disk,))


def _detached(name: str) -> DetachedDisk:
    path = f"C:\\ClusterStorage\\Volume1\\{name}.vhdx"
    return DetachedDisk(VirtualDisk(f"{name}.vhdx", 10 * GIB, path=path, volume=VolumeId(0)))


@cache
def pool_lab_for_forms() -> ClusterRecord:
    """Return a pool on Windows Server 2022, which can be upgraded, with two types of drive and a failed one."""
    record = replace(pool_record(3, vms=2), profile=PROFILES["2022"])
    first, *others = record.pool.drives
    other_media = next(media for media in type(first.media) if media is not first.media)
    record = replace(
        record,
        pool=replace(record.pool, drives=(replace(first, media=other_media), *others)),
        vms=tuple(replace(vm, tags=("web",)) for vm in record.vms),
    )
    lab = Lab(record)
    lab.ask(FailDrive(*others[-1].key))
    return lab.world.cluster.record()
