"""An inventory with VMs on every kind of storage, whose folders no lab would make up, and variants of it."""

from collections.abc import Callable
from copy import deepcopy

from hvgui.cluster.values.units import GIB
from tests.harness.inventories.read_in_full import VOLUME, Json, disk_entry, full_inventory, vm_in

OWN_FOLDER = r"C:\Guests"
"""Where ELM has the VM LOCAL. No other node has that folder."""
LUN_FOLDER = r"Q:\Guests"
SHARE = r"\\nas\guests"
DEFAULT_FOLDER = r"R:\Default disks"


def scattered_inventory() -> Json:
    """Return what an early collector reads. All VMs are off on ELM, except for WEB and LIVE, which run there."""
    inventory = full_inventory()
    inventory["disks"] = [
        {"Name": "Quince", "OwnerGroup": "ONLUN", "OwnerNode": "ELM", "Size": 900 * GIB, "Paths": ["Q:"]},
        {"Name": "Spare", "OwnerGroup": "Available Storage", "OwnerNode": "ELM", "Size": 900 * GIB},
    ]
    for disk in inventory["disks"]:
        disk["State"] = "Online"
    _add_vm(inventory, "LOCAL", rf"{OWN_FOLDER}\LOCAL\Disks\local.vhdx", is_clustered=False)
    _add_vm(inventory, "LIVE", rf"{OWN_FOLDER}\live.vhdx", is_clustered=False, like="WEB")
    _add_vm(inventory, "ONSHARE", rf"{SHARE}\ONSHARE\share.vhdx")
    _add_vm(inventory, "ONLUN", rf"{LUN_FOLDER}\ONLUN\lun.vhdx")
    _add_vm(inventory, "UNREAD", None, is_clustered=False)
    _add_vm(inventory, "BARE", None, is_clustered=False)["HardDrives"] = []
    _add_vm(inventory, "TIED", rf"{OWN_FOLDER}\TIED\tied.vhdx")
    return inventory


def _add_vm(inventory: Json, name: str, path: str | None, *, is_clustered: bool = True, like: str = "IDLE") -> Json:
    guid = f"5a5a5a5a-0000-4000-8000-{len(inventory['vms']):012}"
    vm = deepcopy(vm_in(inventory, like)) | {"Name": name, "Id": guid, "IsClustered": is_clustered}
    vm["HardDrives"] = [disk_entry("") | {"Path": path}]
    inventory["vms"].append(vm)
    if is_clustered:
        role = next(group for group in inventory["groups"] if group["Name"] == like)
        inventory["groups"].append(role | {"Name": name})
        resource = {"Name": f"Virtual Machine {name}", "OwnerGroup": name, "VmId": guid}
        inventory["resources"].append(inventory["resources"][0] | resource)
    return vm


def with_default_folders(inventory: Json) -> None:
    """Give the hosts default folders: OAK on a drive of its own, ELM on the volume, and YEW on the share."""
    for host, folder in zip(inventory["hosts"], (DEFAULT_FOLDER + "\\", rf"{VOLUME}\New", SHARE), strict=True):
        host["VMHost"] |= {"VirtualHardDiskPath": folder, "VirtualMachinePath": folder}
        roots = ("C:\\", "R:\\")
        host["Drives"] = [{"Path": root, "Size": 2000 * GIB, "FreeSpace": 1500 * GIB} for root in roots]


def _without_folder_of_volume(inventory: Json) -> None:
    del inventory["sharedVolumes"][0]["SharedVolumeInfo"][0]["FriendlyVolumeName"]


def _with_volume_twice(inventory: Json) -> None:
    inventory["sharedVolumes"].append(inventory["sharedVolumes"][0] | {"Name": "Cluster Disk 2"})


def _with_system_drive_s(inventory: Json) -> None:
    inventory["sharedVolumes"][0]["SharedVolumeInfo"][0]["FriendlyVolumeName"] = f"S{VOLUME[1:]}"
    for vm in inventory["vms"]:
        for disk in vm["HardDrives"]:
            if disk["Path"] and disk["Path"].startswith(VOLUME):
                disk["Path"] = f"S{disk['Path'][1:]}"


def _without_volumes(inventory: Json) -> None:
    inventory["sharedVolumes"] = []
    for name in ("BIG", "WEB", "DYN", "IDLE", "ONSHARE"):
        vm_in(inventory, name)["HardDrives"] = []


VARIANTS: dict[str, Callable[[Json], None]] = {
    "early collector": lambda _inventory: None,
    "default folders": with_default_folders,
    "volume without its folder": _without_folder_of_volume,
    "two volumes of one name": _with_volume_twice,
    "system drive S": _with_system_drive_s,
    "no volumes": _without_volumes,
}


def variant(name: str) -> Json:
    """Return the inventory with one of the `VARIANTS`."""
    inventory = scattered_inventory()
    VARIANTS[name](inventory)
    return inventory
