"""An inventory whose VM `APP` is on one kind of place, with as much free space as a test wants."""

import json
from pathlib import Path
from typing import Any

from hvgui import Lab
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room
from hvgui.cluster.values.units import GIB
from tests.harness.inventories.measured_inventories import inventory, vm

SIZE_BYTES = 1_000 * GIB
FOLDERS = {
    "volume": "C:\\ClusterStorage\\Volume2",
    "share": "\\\\Files\\VMs",
    "drive": "E:\\VMs",
    "mount point": "C:\\Mounts\\Fast\\VMs",
    "system drive": "C:\\VMs",
}
NAMES = {
    "volume": "Volume2",
    "share": "files-vms",
    "drive": "E: on N1",
    "mount point": "C:\\Mounts\\Fast on N1",
    "system drive": "C: on N1",
}
_ROOTS = {"drive": "E:\\", "mount point": "C:\\Mounts\\Fast\\", "system drive": "C:\\"}


def _vm(number: int, name: str, folder: str, **more: Any) -> dict[str, Any]:
    disk = {"ControllerType": "SCSI", "ControllerNumber": 0, "Size": 100 * GIB}
    disks = [
        disk | {"Path": f"{folder}\\{name}\\system.vhdx", "ControllerLocation": 0, "VhdType": 3, "FileSize": 20 * GIB},
        disk | {"Path": f"{folder}\\{name}\\data.vhdx", "ControllerLocation": 1, "VhdType": 2, "FileSize": 100 * GIB},
    ]
    values = {"IsClustered": False, "Generation": 2, "DvdDrives": [], "CheckpointType": "Standard"}
    return vm(number, vcpus=2, Name=name, HardDrives=disks, **(values | more))


def inventory_with(place: str, free_bytes: int | None, file_system: str = "NTFS", **app: Any) -> dict[str, Any]:
    """Return the inventory. `OTHER` is on a roomy volume. `free_bytes` None: nothing of the place was read."""
    content = inventory(_vm(1, "APP", FOLDERS[place], **app), _vm(2, "OTHER", "C:\\ClusterStorage\\Volume1"))
    space: dict[str, Any] = {}
    if free_bytes is not None:
        space = {"Size": SIZE_BYTES, "FreeSpace": free_bytes, "FileSystem": file_system}
    drives = {"C:\\": {"Size": 200 * GIB, "FreeSpace": 150 * GIB, "FileSystem": "NTFS"}}
    if place == "volume":
        info = {"FriendlyVolumeName": FOLDERS[place], "Partition": space}
        content["sharedVolumes"].append({"Name": "Disk 2", "OwnerNode": "N1", "SharedVolumeInfo": [info]})
    elif place == "share":
        content["shares"] = [{"Path": FOLDERS[place], **space}]
    else:
        drives[_ROOTS[place]] = space
    content["hosts"][0]["Drives"] = [{"Path": root, **values} for root, values in drives.items()]
    return content


def lab_from(content: dict[str, Any], folder: Path) -> Lab:
    path = folder / "places.json"
    path.write_text(json.dumps(content), encoding="utf-8")
    return Lab.inventory(path)


def place_of_app(lab: Lab) -> StoragePlace:
    cluster = lab.world.cluster
    (app,) = (vm for vm in cluster.vms.values() if vm.name == "APP")
    return StoragePlace.of(cluster, app.disks[0])


def free_in(lab: Lab, place: StoragePlace) -> int:
    free_bytes = known_room(lab.world.cluster, place)
    assert free_bytes is not None
    return free_bytes
