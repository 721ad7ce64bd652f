"""Counts the space in each place twice: from the files that the records name, and as the cluster has booked it."""

from collections import Counter

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import LunUse, VirtualDisk
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.records.vms import memory_file_bytes

Place = tuple[str, int | None]


def place_of(disk: VirtualDisk) -> Place:
    if disk.volume is not None:
        return "volume", disk.volume
    if disk.lun is not None:
        return "LUN", disk.lun
    return "drive of node", disk.local_node


def bytes_of_files(cluster: Cluster) -> Counter[Place]:
    """Add up the files that the records name: disks, checkpoints with their memory, and memory files."""
    sizes = Counter[Place]()
    disks = [detached.disk for detached in cluster.detached_disks.values()]
    for vm in cluster.vms.values():
        disks += vm.disks
        folders = {folder.use: place_of(folder.as_file) for folder in vm.folders}
        if vm.disks or FileUse.CONFIGURATION in folders:
            place = folders.get(FileUse.CONFIGURATION) or place_of(vm.disks[0])
            sizes[place] += memory_file_bytes(cluster.profile, vm)
        for checkpoint in vm.snapshots:
            disks += checkpoint.disks
            if checkpoint.disks:
                sizes[folders.get(FileUse.CHECKPOINTS) or place_of(checkpoint.disks[0])] += checkpoint.memory_bytes
    for disk in {(place_of(disk), disk.path): disk for disk in disks}.values():
        sizes[place_of(disk)] += disk.file_bytes
    return sizes


def used_and_size_bytes(cluster: Cluster) -> dict[Place, tuple[int, int]]:
    places: dict[Place, tuple[int, int]] = {}
    for volume in cluster.volumes.values():
        places["volume", volume.id] = (volume.used_bytes, volume.size_bytes)
    for lun in cluster.luns.values():
        if lun.use is not LunUse.SHARED_VOLUME:
            places["LUN", lun.id] = (cluster.lun_used_bytes(lun.id), lun.size_bytes)
    for drive in cluster.node_drives.values():
        places["drive of node", drive.node] = (drive.size_bytes - drive.free_bytes, drive.size_bytes)
    return places
