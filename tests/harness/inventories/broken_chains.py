"""Ways in which the checkpoints and disk chains of a VM can be wrong in an inventory. Each changes one VM's entry."""

import copy
from collections.abc import Callable

from tests.harness.inventories.collected_inventories import Json
from tests.harness.inventories.dormant_faults import sound

_STRANGER = "0badc0de-0000-4000-8000-000000000000"


def give_checkpoints(vm: Json, count: int = 3) -> None:
    """Put a sound line of checkpoints below a VM. Each has the files that the VM wrote to until then."""
    vm["Checkpoints"] = []
    vm["ParentSnapshotId"] = None
    for number in range(1, count + 1):
        checkpoint = {
            "Name": f"Step {number}",
            "Id": f"c0ffee00-0000-4000-8000-{number:012}",
            "ParentSnapshotId": vm["ParentSnapshotId"],
            "CreationTime": f"2025-0{number}-01T08:00:00Z",
            "State": "Off",
            "HardDrives": copy.deepcopy(vm["HardDrives"]),
        }
        vm["Checkpoints"].append(checkpoint)
        vm["ParentSnapshotId"] = checkpoint["Id"]
        for drive in vm["HardDrives"]:
            stem, _, ending = drive["Path"].rpartition(".")
            drive["ParentPath"] = drive["Path"]
            drive["ParentPaths"] = [drive["Path"], *(drive.get("ParentPaths") or ())]
            drive.update(Path=f"{stem}_{number}.a{ending.removeprefix('a')}", VhdType="Differencing", FileSize=2**28)


def _based_on_none(vm: Json) -> None:
    vm["ParentSnapshotId"] = None


def _based_on_a_stranger(vm: Json) -> None:
    vm["ParentSnapshotId"] = _STRANGER


def _middle_is_missing(vm: Json) -> None:
    del vm["Checkpoints"][1]


def _own_parent(vm: Json) -> None:
    vm["Checkpoints"][-1]["ParentSnapshotId"] = vm["Checkpoints"][-1]["Id"]


def _circle(vm: Json) -> None:
    vm["Checkpoints"][0]["ParentSnapshotId"] = vm["Checkpoints"][1]["Id"]


def _same_id_twice(vm: Json) -> None:
    vm["Checkpoints"][-1]["Id"] = vm["Checkpoints"][0]["Id"]


def _no_ids(vm: Json) -> None:
    for checkpoint in vm["Checkpoints"]:
        checkpoint["Id"] = None


def _no_parents(vm: Json) -> None:
    for entry in (vm, *vm["Checkpoints"]):
        del entry["ParentSnapshotId"]


def _older_than_its_parent(vm: Json) -> None:
    vm["Checkpoints"][-1]["CreationTime"] = "2001-01-01T00:00:00Z"


def _without_disks(vm: Json) -> None:
    del vm["Checkpoints"][1]["HardDrives"]


def _same_files_throughout(vm: Json) -> None:
    for checkpoint in vm["Checkpoints"]:
        checkpoint["HardDrives"] = copy.deepcopy(vm["HardDrives"])


def _files_in_a_circle(vm: Json) -> None:
    vm["HardDrives"] = copy.deepcopy(vm["Checkpoints"][1]["HardDrives"])


def _disk_is_its_own_parent(vm: Json) -> None:
    for entry in (vm, *vm["Checkpoints"]):
        for drive in entry["HardDrives"]:
            drive.update(VhdType="Differencing", ParentPath=drive["Path"], ParentPaths=[drive["Path"]] * 2)


BROKEN_TREES: dict[str, Callable[[Json], None]] = {
    "based on none": _based_on_none,
    "based on a stranger": _based_on_a_stranger,
    "middle is missing": _middle_is_missing,
    "own parent": _own_parent,
    "circle": _circle,
    "same ID twice": _same_id_twice,
    "no IDs": _no_ids,
    "no parents": _no_parents,
}
"""After these, it isn't known what deleting a checkpoint would merge."""
BROKEN_CHAINS = BROKEN_TREES | {
    "older than its parent": _older_than_its_parent,
    "without disks": _without_disks,
    "same files throughout": _same_files_throughout,
    "files in a circle": _files_in_a_circle,
    "disk is its own parent": _disk_is_its_own_parent,
}


def inventory_with(flaw: str) -> Json:
    """Return a sound inventory whose first VM has checkpoints, with one of `BROKEN_CHAINS` unless `flaw` is empty."""
    inventory = sound()
    vm = inventory["vms"][0]
    give_checkpoints(vm)
    if flaw:
        BROKEN_CHAINS[flaw](vm)
    return inventory


def can_have_checkpoints(vm: Json) -> bool:
    """Return whether a VM has no checkpoints yet, and only disks with files."""
    drives = vm.get("HardDrives")
    if vm.get("Checkpoints") or not drives or not isinstance(drives, list):
        return False
    return all(str(drive.get("Path")).endswith((".vhd", ".vhdx")) for drive in drives)
