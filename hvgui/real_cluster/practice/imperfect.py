"""The imperfect practice cluster: 400 VMs on hard disks, with what gets in a step's way on a real one."""

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.protection import UnopenedFile
from hvgui.cluster.records.storage_pool import Drive, Media
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.vms.workloads import MORNING_SECONDS
from hvgui.exchange.building.samples import PoolTable, VmTable, VolumeTable
from hvgui.real_cluster.practice.definition import DEFINITION, practice_record

IMPERFECT_NAME = "IMPERFECT"
LARGE_VM = "ARCHIVE"
"""A colleague moves its files, which takes hours."""
FORGOTTEN_VM = "OLD01"
"""The VM whose disk was deleted."""
UNREADABLE_VM = "OLD02"
"""The VM whose disk is damaged, so nobody knows what that builds on."""
STOPPED_VM = "LAB349"
"""A colleague stops its role, so that no node lists it."""
_FILE_NOT_FOUND = 0x80070002
_FILE_CORRUPT = 0x80070570
_WEAK_DRIVE = (2, 5)
_MORE_VMS = (
    VmTable(LARGE_VM, "file server", "HV04", "16 GB", 4, "Volume1", data_disk="5000 GB"),
    VmTable(FORGOTTEN_VM, "test server", "HV02", "4 GB", 2, "Volume2", state=VmState.OFF),
    VmTable(UNREADABLE_VM, "test server", "HV02", "4 GB", 2, "Volume2", state=VmState.OFF),
    VmTable("LAB", "test server", "HV01", "4 GB", 1, "Volume1", priority="medium", count=349),
)
_DEFINITION = replace(
    DEFINITION,
    cluster=IMPERFECT_NAME,
    node=tuple(replace(node, memory="1024 GB") for node in DEFINITION.node),
    san=None,
    pool=PoolTable(12, "8 TB", 2, "1.6 TB"),
    volume=tuple(VolumeTable(volume.name, "20 TB", volume.coordinator) for volume in DEFINITION.volume),
    vm=(*DEFINITION.vm, *_MORE_VMS),
)


def imperfect_record(second_of_day: float = MORNING_SECONDS) -> ClusterRecord:
    """Return the imperfect cluster for a simulation that begins at this time of day."""
    record = practice_record(second_of_day, _DEFINITION)
    pool = replace(record.pool, drives=tuple(map(_worn_drive, record.pool.drives)))
    return replace(record, pool=pool, vms=tuple(map(_neglected_vm, record.vms)))


def _worn_drive(drive: Drive) -> Drive:
    drive = replace(drive, serial=f"ZA{drive.node + 1}{drive.number:03d}")
    if drive.is_cache:
        return drive
    return replace(drive, media=Media.HDD, warning="Predictive Failure" if drive.key == _WEAK_DRIVE else "")


def _neglected_vm(vm: VirtualMachine) -> VirtualMachine:
    if vm.name not in (FORGOTTEN_VM, UNREADABLE_VM):
        return vm
    exists = vm.name == UNREADABLE_VM
    file = UnopenedFile(vm.disks[0].slot, vm.disks[0].path, _FILE_CORRUPT if exists else _FILE_NOT_FOUND, exists)
    return replace(vm, protection=replace(vm.protection, unopened_files=(file,)))
