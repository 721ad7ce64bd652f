"""Translates the paths in the commands of an older lab, because a replay places some files elsewhere.

hvgui up to 0.7 made paths up. Up to 0.14, the move of a whole VM didn't put its disks into a subfolder.
"""

import ntpath
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKey, VirtualDisk
from hvgui.cluster.rules.knowledge.sources import is_made_in_lab
from hvgui.cluster.rules.storage.file_users import disk_files
from hvgui.cluster.rules.storage.new_files import is_doubtful, made_up_root
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.engine.state.world import World
from hvgui.requests.checks.disks.disk_plan import DiskToAdd, ExistingDisk, NewDisk
from hvgui.requests.checks.vms.incoming_vm import USUAL_DISK_FOLDER
from hvgui.requests.core.request import Request
from hvgui.requests.storage.disks import AddDisks, DeleteDetachedDisk
from hvgui.requests.vms.create_and_delete import NewVm


def trust_imported_paths(world: World) -> None:
    """Note that all paths were read, if this is the cluster as it was imported. A lab can also continue another."""
    cluster = world.cluster
    # Copying and moving files takes time. What doesn't leaves other traces.
    if is_imported(cluster) and world.now_ns == 0 and not _has_files_of_a_lab(cluster):
        cluster.put(replace(cluster.gaps, has_no_made_up_paths=True))


def _has_files_of_a_lab(cluster: Cluster) -> bool:
    for vm in cluster.vms.values():
        doubtful = [disk for disk in disk_files(vm) if is_doubtful(cluster, disk)]
        if doubtful and (is_made_in_lab(cluster, vm) or any(disk.contents or disk.origin for disk in doubtful)):
            return True
    return bool(cluster.detached_disks)


def with_present_paths(request: Request, cluster: Cluster) -> Request:
    """Return a request that names disk files by their paths in the replay."""
    if isinstance(request, DeleteDetachedDisk):
        return replace(request, key=_present_key(cluster, request.key))
    if isinstance(request, AddDisks):
        return replace(request, disks=tuple(_present_disk(cluster, disk) for disk in request.disks))
    if isinstance(request, NewVm):
        image = _present_path(cluster, request.image)
        return replace(request, image=image, existing_disk=_present_path(cluster, request.existing_disk))
    return request


def _present_disk(cluster: Cluster, disk: DiskToAdd) -> DiskToAdd:
    if isinstance(disk, ExistingDisk):
        return replace(disk, key=_present_key(cluster, disk.key))
    if isinstance(disk, NewDisk):
        return replace(disk, parent=_present_path(cluster, disk.parent))
    return disk


def _present_key(cluster: Cluster, key: DiskKey) -> DiskKey:
    node, path = key
    disk = _placed_again(path, [file for file in _files_of(cluster) if file.disk.local_node == node])
    return key if disk is None else disk.key


def _present_path(cluster: Cluster, path: str) -> str:
    disk = _placed_again(path, list(_files_of(cluster))) if path else None
    return path if disk is None else disk.path


class _PlacedFile(NamedTuple):
    disk: VirtualDisk
    former_paths: tuple[str, ...]
    """Where other versions may have had it, in lowercase."""


def _files_of(cluster: Cluster) -> Iterator[_PlacedFile]:
    for detached in cluster.detached_disks.values():
        disk = detached.disk
        paths = [_without_disk_folder(disk)]
        if disk.volume is None:
            root = made_up_root(StoragePlace.chosen_for(disk))
            paths.append(f"{root}\\{detached.last_vm}\\{ntpath.basename(disk.path)}".lower())
        yield _PlacedFile(disk, tuple(paths))
    for vm in cluster.vms.values():
        for disk in disk_files(vm):
            yield _PlacedFile(disk, (_without_disk_folder(disk),))


def _without_disk_folder(disk: VirtualDisk) -> str:
    return disk.path.lower().replace(f"\\{USUAL_DISK_FOLDER.lower()}\\", "\\")


def _placed_again(path: str, files: Sequence[_PlacedFile]) -> VirtualDisk | None:
    """Return the one file that another version would have had at this path, if none is there."""
    if any(file.disk.path.lower() == path.lower() for file in files):
        return None
    candidates = {file.disk.key: file.disk for file in files if path.lower() in file.former_paths}
    return next(iter(candidates.values())) if len(candidates) == 1 else None
