"""The cluster GROVE of `realistic_inventory`, with VMs on base images and a volume Images that has no VM's disk."""

import copy
from collections.abc import Sequence
from pathlib import Path

from hvgui import Lab
from hvgui.cluster.values.units import GIB
from tests.harness.inventories.collected_inventories import Json
from tests.harness.inventories.realistic_inventory import realistic_inventory, vm_entry, write_realistic_inventory

BASE = "C:\\ClusterStorage\\Images\\Base.vhdx"
PATCHED = "C:\\ClusterStorage\\Volume2\\Patched.vhdx"
BASE_BYTES = 60 * GIB
PATCHED_BYTES = 7 * GIB
CHILD_BYTES = 3 * GIB
_SIZES = {PATCHED: PATCHED_BYTES}


def with_images_volume(state: str = "Online") -> Json:
    content = realistic_inventory()
    volume = copy.deepcopy(content["sharedVolumes"][0])
    volume.update(Name="Cluster Disk Images", Id="1a6e5000-0000-4000-8000-000000000000", State=state)
    info = volume["SharedVolumeInfo"][0]
    info["FriendlyVolumeName"] = "C:\\ClusterStorage\\Images"
    info["Partition"] = {"Size": 500 * GIB, "UsedSpace": 100 * GIB, "FreeSpace": 400 * GIB}
    content["sharedVolumes"].append(volume)
    content["volumeStates"] += [dict(row, Name=volume["Name"]) for row in content["volumeStates"][:3]]
    return content


def put_on_image(content: Json, name: str, parents: Sequence[str] = (BASE,)) -> Json:
    """Make the first disk of a VM without checkpoints a differencing one, and return its entry."""
    drive = vm_entry(content, name)["HardDrives"][0]
    drive.update(
        VhdType="Differencing",
        FileSize=CHILD_BYTES,
        ParentPath=parents[0],
        ParentPaths=list(parents),
        ParentFileSizes=[_SIZES.get(path, BASE_BYTES) for path in parents],
    )
    return drive


def inventory_on_images() -> Json:
    """ERP, WEB and SPARE, which is off, are on `BASE`. WIKI is on `PATCHED`, which builds on `BASE`."""
    content = with_images_volume()
    for name in ("ERP", "WEB", "SPARE"):
        put_on_image(content, name)
    put_on_image(content, "WIKI", (PATCHED, BASE))
    return content


def lab_on_images(folder: Path, content: Json | None = None) -> Lab:
    return Lab.load(write_realistic_inventory(folder, content or inventory_on_images()))
