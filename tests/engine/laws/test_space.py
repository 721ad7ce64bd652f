"""The laws of disk space: none is handed out twice, and a job that has ended holds none.

Dynamic disks may be overcommitted: only what their files take counts. Cases that random runs rarely meet are in
`test_contested_room.py`.
"""

from __future__ import annotations

from collections import Counter

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import LunUse, VirtualDisk
from hvgui.cluster.records.vms import memory_file_bytes
from tests.harness.engine.crowded_runs import EACH_RUN, crowded_run

pytestmark = EACH_RUN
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
        if vm.disks:
            sizes[place_of(vm.disks[0])] += memory_file_bytes(cluster.profile, vm)
        for checkpoint in vm.snapshots:
            disks += checkpoint.disks
            if checkpoint.disks:
                sizes[place_of(checkpoint.disks[0])] += checkpoint.memory_bytes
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


def test_every_file_has_space_of_its_own(seed: int) -> None:
    for world, after in crowded_run(seed).moments:
        file_bytes = bytes_of_files(world.cluster)
        for place, (used_bytes, size_bytes) in used_and_size_bytes(world.cluster).items():
            assert file_bytes[place] <= used_bytes <= size_bytes, (place, after)


def test_without_jobs_only_files_take_space(seed: int) -> None:
    moments = [moment for moment in crowded_run(seed).moments if not moment.world.cluster.tasks]
    assert moments
    for world, after in moments:
        file_bytes = bytes_of_files(world.cluster)
        for place, (used_bytes, _) in used_and_size_bytes(world.cluster).items():
            assert used_bytes == file_bytes[place], (place, after)
