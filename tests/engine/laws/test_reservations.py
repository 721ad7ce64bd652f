"""A job holds memory and space from its beginning until its VM takes them over, and not one event longer."""

from collections.abc import Iterator
from functools import cache

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import Phase, Task
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.engine import run
from hvgui.engine.state.world import Silent, World
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.engine.begun_procedures import BEGUN, start_procedure
from tests.harness.engine.engine_world import NODE2, VM
from tests.harness.engine.space_counts import bytes_of_files, used_and_size_bytes

WITH_STORAGE = "live migration with storage"
ONE_DISK = "storage migration of one disk"
JOBS = (*BEGUN, WITH_STORAGE, ONE_DISK)
RESERVE_MEMORY = {
    *("live migration", "quick migration", "quick migration of a group", "move", "move of a group"),
    *("failover", WITH_STORAGE),
}
RESERVE_SPACE = {"add disks", "storage migration", WITH_STORAGE, ONE_DISK}
WRITE_FILES = {*RESERVE_SPACE, "expand a disk", "clone", "new VM"}
"""A new VM has its files at once. An expansion reserves nothing, and fails at its end if the space is gone."""
_DECIDE = "Decide whether the job reserves that, and list it at the top of tests/engine/laws/test_reservations.py."


def _with_booked_files(record: ClusterRecord) -> ClusterRecord:
    """Give the first VM a file of some size, and let each volume use exactly what its files take."""
    first, *others = record.vms
    disk = replace(first.disks[0], kind=DiskKind.DYNAMIC, file_bytes=GIB)
    record = replace(record, vms=(replace(first, disks=(disk,)), *others))
    file_bytes = bytes_of_files(Cluster(record))
    volumes = tuple(replace(volume, used_bytes=file_bytes["volume", volume.id]) for volume in record.volumes)
    return replace(record, volumes=volumes)


def _begun(job: str) -> World:
    if job in BEGUN:
        return start_procedure(job, _with_booked_files).world
    lab = start_procedure("coordinator", _with_booked_files)
    lab.until_quiet()
    if job == ONE_DISK:
        lab.ask(MoveStorage(VM, volume=VolumeId(1), only=(lab.vm.disks[0].slot,)))
        return lab.world
    lab.world.cluster.put(replace(lab.vm, highly_available=False))
    lab.ask(MoveStorage(VM, volume=VolumeId(1), to=NODE2))
    return lab.world


@cache
def moments_of(job: str) -> list[World]:
    """Return the world at the job's beginning, and after each event that has changed a task or a VM."""
    world = _begun(job)
    moments = [world.fork()]
    while not run.is_quiet(world, with_repairs=False):
        run.step(world, Silent())
        if _stage(world.cluster) != _stage(moments[-1].cluster):
            moments.append(world.fork())
    return moments


def _stage(cluster: Cluster) -> object:
    tasks = [(task.id, task.phase, task.reserved_bytes) for task in cluster.tasks.values()]
    return tasks, [(vm.state, vm.owner, [disk.volume for disk in vm.disks]) for vm in cluster.vms.values()]


def _files_of(world: World) -> list[object]:
    return [(disk.volume, disk.name) for disk in world.cluster.vms[VM].disks]


def reserved_space(cluster: Cluster) -> int:
    """Return by how many bytes the used space differs from that of the files, in all places together."""
    file_bytes = bytes_of_files(cluster)
    return sum(abs(used - file_bytes[place]) for place, (used, _) in used_and_size_bytes(cluster).items())


def _tasks_of(job: str) -> Iterator[tuple[Cluster, Task]]:
    for world in moments_of(job):
        for task in world.cluster.tasks.values():
            yield world.cluster, task


@pytest.mark.checklist
@pytest.mark.parametrize("job", JOBS)
def test_jobs_that_reserve_are_listed(job: str) -> None:
    assert any(task.reserved_bytes for _, task in _tasks_of(job)) == (job in RESERVE_MEMORY), f"Memory: {_DECIDE}"
    has_space = any(reserved_space(cluster) for cluster, _ in _tasks_of(job))
    assert has_space == (job in RESERVE_SPACE), f"Space: {_DECIDE}"


@pytest.mark.parametrize("job", sorted(RESERVE_MEMORY))
def test_target_holds_the_memory_of_an_arriving_vm_exactly_once(job: str) -> None:
    for cluster, task in _tasks_of(job):
        vm = cluster.vms[task.vm]
        assigned_bytes = vm.assigned_bytes if vm.owner == task.target else 0
        # A VM that takes its files along only needs the memory once those are there.
        due_bytes = 0 if task.phase is Phase.COPYING_FILES else vm.memory.settings.startup_bytes
        assert task.reserved_bytes + assigned_bytes == due_bytes, task.phase


@pytest.mark.parametrize("job", sorted(RESERVE_SPACE))
def test_space_is_reserved_until_the_vm_has_its_new_files(job: str) -> None:
    for world in moments_of(job):
        has_files = _files_of(world) == _files_of(moments_of(job)[-1])
        assert bool(reserved_space(world.cluster)) != has_files, _stage(world.cluster)


@pytest.mark.parametrize("job", ["add disks", "clone", "new VM"])
def test_space_of_new_files_is_taken_from_the_first_moment(job: str) -> None:
    at_first = used_and_size_bytes(moments_of(job)[0].cluster)
    for place, (used_bytes, _) in used_and_size_bytes(moments_of(job)[-1].cluster).items():
        assert at_first[place][0] >= used_bytes, place


@pytest.mark.parametrize("job", sorted(RESERVE_MEMORY | WRITE_FILES))
def test_job_that_is_canceled_or_loses_its_node_holds_nothing_once_it_has_ended(job: str) -> None:
    for moment in moments_of(job):
        for task in moment.cluster.tasks.values():
            cancels = (kind(task.vm) for kind in CancelRequest.__subclasses__())
            for request in (*cancels, CrashNode(task.target)):
                if not request.refusals(moment.cluster):
                    _assert_nothing_is_left(moment.fork(), task, request)


def _assert_nothing_is_left(world: World, task: Task, request: Request) -> None:
    assert run.apply(world, request, Silent()).accepted
    while task.id in world.cluster.tasks:
        run.step(world, Silent())
    cluster = world.cluster
    assert reserved_space(cluster) == 0, (request, task.phase)
    for node in cluster.nodes.values():
        assigned_bytes = sum(vm.assigned_bytes for vm in cluster.vms.values() if vm.owner == node.id)
        for_others = sum(other.reserved_bytes for other in cluster.tasks.values() if other.target == node.id)
        left_bytes = node.memory_for_vms_bytes - assigned_bytes - for_others - cluster.shadow_bytes_on(node.id)
        assert cluster.free_bytes_on(node.id) == left_bytes, (request, task.phase)
