"""The storage jobs of a VM whose second disk wasn't read, after a third was added on another volume."""

from __future__ import annotations

from barely_read import GB, barely_read, barely_read_record
from hvgui import Lab
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.ids import VolumeId
from hvgui.requests.checks.disk_plan import NewDisk
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.disks import AddDisks

FIRST = VolumeId(0)
SECOND = VolumeId(1)


def _lab(folder, *, is_disk_read=True, second_free_gb=1000):
    """Return the cluster and its only VM: 200 GB on Volume1, and a new disk of 100 GB on Volume2."""
    inventory = barely_read()
    for section in ("vms", "groups", "resources"):
        inventory[section] = inventory[section][2:3]
    if not is_disk_read:
        path = r"C:\ClusterStorage\Volume1\APP01\data.vhdx"
        inventory["vms"][0]["HardDrives"].append({"Path": path, "ControllerType": "SCSI", "ControllerLocation": 1})
    second = inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]
    if second_free_gb is None:
        del second["Partition"]
    else:
        second["Partition"].update(Size=2 * second_free_gb * GB, FreeSpace=second_free_gb * GB)
    lab = Lab(barely_read_record(folder, inventory))
    vm = lab.vms["APP01"].id
    lab.ask(AddDisks(vm, (NewDisk(DiskKind.DYNAMIC, "new", 100 * GB, SECOND),)))
    return lab.world.cluster, lab.world.cluster.vms[vm]


def _messages(cluster, request):
    return " ".join(problem.message for problem in request.check(cluster))


def test_assumed_size_is_no_upper_bound_after_adding_a_disk(tmp_path):
    cluster, vm = _lab(tmp_path, is_disk_read=False)
    assert "can take more space and time." in _messages(cluster, MoveStorage(vm.id, FIRST))
