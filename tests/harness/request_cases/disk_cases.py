"""The realistic inventory as a lab in which disks are added, and a case for each way in which that goes wrong."""

from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from made_up.cluster import Json
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Controller, DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.units import GIB, TIB
from hvgui.requests.checks.disks.disk_plan import ExistingDisk, NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.vms.lifecycle import SaveVm
from tests.harness.inventories.kept_imports import load_lab
from tests.harness.inventories.realistic_inventory import realistic_inventory, vm_entry, write_realistic_inventory

Spoil = Callable[[Json], None]
_DVD_SLOT = (Controller.SCSI, 0, 1)


class Grove:
    """The imported cluster. `spoil` changes its inventory first."""

    def __init__(self, folder: Path, spoil: Spoil | None = None) -> None:
        content = realistic_inventory()
        if spoil is not None:
            spoil(content)
        self.lab = load_lab(write_realistic_inventory(folder, content))

    @property
    def cluster(self) -> Cluster:
        """The cluster as it is now."""
        return self.lab.world.cluster

    def vm(self, name: str) -> VirtualMachine:
        """Return the first VM with a name."""
        return next(vm for vm in self.cluster.vms.values() if vm.name == name)

    def adding(self, vm: str, *, replicate: bool = False, formats: bool = False, **values: Any) -> AddDisks:
        """Return the request for data.vhdx on Volume1, or for a disk with other values."""
        disk = replace(NewDisk(DiskKind.DYNAMIC, "data", GIB, volume=VolumeId(0)), **values)
        return AddDisks(self.vm(vm).id, (disk,), format=formats, replicate=replicate)

    def attaching(self, vm: str, disk: VirtualDisk) -> AddDisks:
        """Return the request for an existing file."""
        return AddDisks(self.vm(vm).id, (ExistingDisk(disk.key),))

    def carry_out(self, *requests: Request) -> None:
        """Make requests, and wait for each."""
        for request in requests:
            self.lab.ask(request)
            self.lab.run_until_idle()

    def detach(self) -> VirtualDisk:
        """Remove the second disk of SQL, and return it."""
        vm = self.vm("SQL")
        self.carry_out(RemoveDisk(vm.id, vm.disks[1].slot))
        return vm.disks[1]


def forget_hardware(content: Json) -> None:
    """Leave out what an early collector didn't read."""
    content["collector"] = "Collect-HvguiInventory.ps1 1.0"
    for entry in content["vms"]:
        entry["DvdDrives"] = [{"Path": None}]
        for key in ("ScsiControllers", "OperationalStatus", "ReplicationMode"):
            del entry[key]


def fill_volume1(content: Json) -> None:
    """Leave 1 TB of 4 TB free."""
    content["sharedVolumes"][0]["SharedVolumeInfo"][0]["Partition"].update(UsedSpace=3 * TIB, FreeSpace=TIB)


def _changing(vm: str, **values: object) -> Spoil:
    return lambda content: vm_entry(content, vm).update(values)


def _adding(vm: str, **values: Any) -> Callable[[Grove], AddDisks]:
    return lambda grove: grove.adding(vm, **values)


def _adding_twice(grove: Grove) -> AddDisks:
    grove.carry_out(grove.adding("ERP"))
    return grove.adding("ERP")


def _adding_to_saved(grove: Grove) -> AddDisks:
    grove.carry_out(SaveVm(grove.vm("ERP").id))
    return grove.adding("ERP")


def _adding_locally(grove: Grove) -> AddDisks:
    return grove.adding("ERP", volume=None, local_node=grove.vm("ERP").owner)


def _attaching_used(grove: Grove) -> AddDisks:
    return grove.attaching("ERP", grove.vm("SPARE").disks[0])


def _attaching_parent(grove: Grove) -> AddDisks:
    parent = grove.detach()
    grove.carry_out(grove.adding("WEB", kind=DiskKind.DIFFERENCING, parent=parent.path))
    return grove.attaching("ERP", parent)


class DiskCase(NamedTuple):
    """A request whose first problem has this code and these words. `fix` is the label of its button."""

    key: str
    code: str
    is_refused: bool
    words: str
    fix: str | None
    ask: Callable[[Grove], AddDisks]
    spoil: Spoil | None = None


_AT_DVD = _adding("ERP", slot=_DVD_SLOT)
_TOO_LARGE = _adding("ERP", kind=DiskKind.FIXED, size_bytes=2 * TIB)
_LARGE = _adding("ERP", kind=DiskKind.FIXED, size_bytes=1000 * GIB)
_IN_BACKUP = _changing("ERP", OperationalStatus=["Ok", "BackingUpVirtualMachine"])
_AS_REPLICA = _changing("SPARE", ReplicationMode="Replica")
_AT_IDE = _adding("LEGACY", slot=(Controller.IDE, 0, 1))
_WITH_SCSI = _changing("LEGACY", ScsiControllers=1)

CASES = (
    DiskCase("D1", "place-taken", True, "used by a DVD drive", "Use a free location", _AT_DVD),
    DiskCase("D1", "usual-dvd-place", False, "usually at SCSI 0:1", "Use a free location", _AT_DVD, forget_hardware),
    DiskCase("D2", "no-place", True, "LEGACY has no SCSI controller", "Shut down LEGACY", _adding("LEGACY")),
    DiskCase("D2", "ide-while-running", True, "IDE disks of LEGACY", "Use a free location", _AT_IDE, _WITH_SCSI),
    DiskCase("D3", "local-disk", False, "ERP can't migrate", "Use Volume2", _adding_locally, fill_volume1),
    DiskCase("D4", "file-exists", True, "data.vhdx already exists", "Use a free name", _adding_twice),
    DiskCase("D5", "no-room", True, "Volume1 has 1", "Use Volume2", _TOO_LARGE, fill_volume1),
    DiskCase("D5", "fills-volume", False, "Volume1 would be 99", "Use Volume2", _LARGE, fill_volume1),
    DiskCase("D5", "overcommitted", False, "on Volume1 can grow", None, _adding("ERP", size_bytes=60 * TIB)),
    DiskCase("D6", "wrong-state", True, "ERP because it is saved", "Start ERP", _adding_to_saved),
    DiskCase("D6", "backing-up", False, "ERP was being backed up", None, _adding("ERP"), _IN_BACKUP),
    DiskCase("D7", "unreplicated-disk", False, "replica of MAIL", "Replicate it too", _adding("MAIL")),
    DiskCase("D7", "is-replica", False, "SPARE is a replica", None, _adding("SPARE"), _AS_REPLICA),
    DiskCase("D7", "cannot-replicate", True, "needs a replicated VM", None, _adding("ERP", replicate=True)),
    DiskCase("D8", "older-checkpoints", False, "checkpoint of FILES", None, _adding("FILES")),
    DiskCase("D9", "no-such-disk", True, "SPARE uses it", None, _attaching_used),
    DiskCase("D9", "is-parent", True, "data.vhdx depends on it", "Use a differencing disk", _attaching_parent),
    DiskCase("D11", "shared-vhdx", False, "can't be backed up", "Use a VHD Set", _adding("ERP", shared=True)),
)
