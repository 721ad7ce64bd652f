"""The laws of disk space: none is handed out twice, and a job that has ended holds none.

Dynamic disks may be overcommitted: only what their files take counts. Cases that random runs rarely meet are in
`test_contested_room.py`.
"""

from collections.abc import Iterator
from itertools import pairwise

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.storage.storage_access import disk_access
from hvgui.cluster.rules.storage.vm_folders import folders_of
from tests.harness.engine.crowded_runs import EACH_RUN, crowded_run
from tests.harness.engine.space_counts import bytes_of_files, place_of, used_and_size_bytes

pytestmark = EACH_RUN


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


def test_folders_only_move_with_a_storage_migration(seed: int) -> None:
    for (earlier, _), (later, after) in pairwise(crowded_run(seed).moments):
        for vm in earlier.cluster.vms.values():
            task = earlier.cluster.task_of(vm)
            # The live migration that ends a move to another node takes the files over.
            is_moving = task is not None and task.kind in (TaskKind.STORAGE_MIGRATION, TaskKind.LIVE_MIGRATION)
            if vm.id in later.cluster.vms and not is_moving and not after.startswith("MoveStorage"):
                assert _folder_places(later.cluster.vms[vm.id]) == _folder_places(vm), (vm.name, after)


def _folder_places(vm: VirtualMachine) -> list[object]:
    return [place_of(folder.as_file) for folder in folders_of(vm)]


@pytest.mark.slow
def test_images_take_their_space_once(seed: int) -> None:
    for world, after in crowded_run(seed, on_images=True).moments:
        file_bytes = bytes_of_files(world.cluster)
        for place, (used_bytes, size_bytes) in used_and_size_bytes(world.cluster).items():
            assert file_bytes[place] <= used_bytes <= size_bytes, (place, after)
            assert world.cluster.tasks or used_bytes == file_bytes[place], (place, after)


def files_below(cluster: Cluster, vm: VirtualMachine) -> Iterator[VirtualDisk]:
    """Yield all that the disks of a VM build on. Raises KeyError for a file that is gone."""
    detached = (entry.disk for (node, _), entry in cluster.detached_disks.items() if node in (None, vm.owner))
    files = {file.path: file for file in (*detached, *vm.checkpoint_disks)}
    for disk in vm.disks:
        parent = disk.parent
        while parent:
            yield files[parent]
            parent = files[parent].parent


def test_every_vm_has_its_images_and_only_runs_with_them(seed: int) -> None:
    for world, after in crowded_run(seed, on_images=True).moments:
        cluster = world.cluster
        for vm in cluster.vms.values():
            can_read = [disk_access(cluster, vm.owner, file).is_there for file in files_below(cluster, vm)]
            can_read_own = all(disk_access(cluster, vm.owner, disk).is_there for disk in vm.disks)
            # A node that has just crashed takes all storage from VMs that still count as running.
            if vm.state is VmState.RUNNING and can_read_own and cluster.nodes[vm.owner].is_up:
                assert all(can_read), (vm.name, after)
