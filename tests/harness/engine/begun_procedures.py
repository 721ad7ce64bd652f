"""A lab for each kind of procedure, at the moment when it has been asked for."""

from collections.abc import Callable

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import Controller, DiskKind, Lun, LunUse, VirtualDisk
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.values.ids import LunId, SanId, VmId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.engine.run import apply
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.guest_write import WriteInGuest
from hvgui.requests.storage.shared_volumes import MoveCoordinator
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.restart import RestartVm
from hvgui.requests.vms.snapshots import DeleteSnapshot, TakeSnapshot
from tests.harness.engine.engine_world import NODE1, NODE2, VM, Lab, guest
from tests.harness.engine.failover_labs import PATIENT
from tests.harness.engine.storage_labs import storage_record

SHARED = (VmId(1), VmId(2))
FIXED = NewDisk(DiskKind.FIXED, "data", 10 * GIB, volume=VolumeId(0))
BEGUN: dict[str, tuple[Request, ...]] = {
    "live migration": (LiveMigrate(VM, NODE2),),
    "quick migration": (QuickMigrate(VM, NODE2),),
    "quick migration of a group": (QuickMigrate(SHARED[0], NODE2),),
    "move": (MoveVm(VM, NODE2),),
    "move of a group": (MoveVm(SHARED[0], NODE2),),
    "start": (TurnOffVm(VM), StartVm(VM)),
    "restore": (SaveVm(VM), StartVm(VM)),
    "shut down": (ShutDownVm(VM),),
    "restart for memory": (RestartWithMemory(VM, MemorySettings(2 * GIB)),),
    "shut down and merge": (TurnOffVm(VM), StartVm(VM), ShutDownVm(VM)),
    "restart for memory and merge": (TurnOffVm(VM), StartVm(VM), RestartWithMemory(VM, MemorySettings(2 * GIB))),
    "restart": (RestartVm(VM),),
    "restart and merge": (TurnOffVm(VM), StartVm(VM), RestartVm(VM)),
    "restart that waits": (RestartVm(SHARED[0]), RestartVm(VM)),
    "save": (SaveVm(VM),),
    "add disks": (AddDisks(VM, (replace(FIXED, size_bytes=4 * GIB),), format=True),),
    "expand a disk": (AddDisks(VM, (FIXED,)), TurnOffVm(VM), ExpandDisk(VM, (Controller.SCSI, 0, 0), 14 * GIB)),
    "write in a guest": (
        AddDisks(VM, (replace(FIXED, kind=DiskKind.DYNAMIC),), format=True),
        WriteInGuest(VM, (Controller.SCSI, 0, 0), 2 * GIB),
    ),
    "snapshot": (TakeSnapshot(VM),),
    "merge": (TakeSnapshot(VM), DeleteSnapshot(VM, 1), TurnOffVm(VM)),
    "clone": (TurnOffVm(VM), CloneVm(vm=VM, name="copy", guid="00000000-0000-0000-0000-00000000000c")),
    "new VM": (
        NewVm(name="new", guid="00000000-0000-0000-0000-00000000000d", node=NODE2, is_fixed=True, volume=VolumeId(0)),
    ),
    "storage migration": (MoveStorage(VM, volume=VolumeId(1)),),
    "coordinator": (MoveCoordinator(VolumeId(0), NODE2),),
    "failover": (CrashNode(NODE1),),
}
"""Lists of requests by name. Each request is made once no task is running, unless they are meant to overlap."""
_OVERLAPPING = ("restart that waits",)
WITH_AUTOMATIC_CHECKPOINTS = ("shut down and merge", "restart and merge", "restart for memory and merge")


def start_procedure(name: str, adjust: Callable[[ClusterRecord], ClusterRecord] = lambda record: record) -> Lab:
    """The last of the requests has just been made. `adjust` changes the lab before the first one."""
    own = LunId(7)
    first_vm = replace(guest(0), automatic_checkpoints=True) if name in WITH_AUTOMATIC_CHECKPOINTS else guest(0)
    vms = (first_vm, *(replace(guest(number), disks=(VirtualDisk("d", 9 * GIB, lun=own),)) for number in SHARED))
    record = storage_record(*(replace(vm, failover=PATIENT) for vm in vms), nodes=5)
    missing = [LunId(number) for number in range(len(record.luns), own)]
    luns = [Lun(number, f"SPARE{number}", SanId(0), 200 * GIB) for number in missing]
    luns.append(Lun(own, "SHARED", SanId(0), 200 * GIB, LunUse.VM, NODE1))
    profile = replace(record.profile, functional_level=8, storage_migrations_per_node=2)
    lab = Lab(adjust(replace(record, luns=(*record.luns, *luns), profile=profile)))
    *first, last = BEGUN[name]
    for request in first:
        lab.ask(request)
        if name not in _OVERLAPPING:
            lab.until_quiet()
    assert apply(lab.world, last, lab.sink).accepted  # some procedures end within their first instant
    return lab
