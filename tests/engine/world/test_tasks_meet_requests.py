"""Every request is tried on the objects of every long task while it runs.

The request is refused or carried out, and the cluster stays consistent. The seed determines how far the task has
progressed.
"""

import os
import random
from collections.abc import Iterator
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.storage import Controller, DiskKind, LunUse
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import CheckpointType, GuestMemory, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.ids import LunId, VmId, VolumeId
from hvgui.cluster.values.units import MIB, NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Silent, World
from hvgui.requests.checks.disks.disk_plan import NewDisk, PassThroughDisk
from hvgui.requests.core.request import Request
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.guest_write import WriteInGuest
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.restart import RestartVm
from hvgui.requests.vms.settings import SetCheckpointType
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, TakeSnapshot
from tests.harness.engine.engine_world import NODE1, NODE2, VM, guest
from tests.harness.engine.storage_labs import LUN1, LUN2, SPARE, VOLUME1, VOLUME2, disk, storage_record
from tests.harness.request_cases.every_request import ONE_OF_EACH

SEED = int(os.environ.get("HVGUI_TEST_SEED", "1"))
SIZE = 512 * MIB
OTHER = VmId(1)
GUID = "00000000-0000-0000-0000-0000000000aa"
SINK = Silent()


def small(number: int, state: VmState = VmState.RUNNING, volume: VolumeId = VOLUME1, owner: int = 0) -> VirtualMachine:
    """A VM whose tasks take a few seconds."""
    vm = guest(number, owner, state=state)
    disks = (replace(disk(number, volume), file_bytes=SIZE),)
    assigned = SIZE if state.holds_memory else 0
    return replace(vm, disks=disks, memory=GuestMemory(MemorySettings(SIZE)), assigned_bytes=assigned)


def new_disks(volume: VolumeId | None = None, lun: LunId | None = None) -> tuple[NewDisk, ...]:
    """A disk that has to be written, and one that is only attached with it."""
    return (
        NewDisk(DiskKind.FIXED, "fixed", SIZE, volume=VOLUME1 if lun is None else None, lun=lun),
        NewDisk(DiskKind.FIXED, "second", SIZE, volume=volume, lun=lun),
        NewDisk(DiskKind.DYNAMIC, "dynamic", SIZE, volume=volume, lun=lun),
    )


WITH_MEMORY = (SetCheckpointType(VM, CheckpointType.STANDARD), TakeSnapshot(VM, "first"))
TASKS: dict[str, tuple[TaskKind, tuple[Request, ...]]] = {
    "live": (TaskKind.LIVE_MIGRATION, (LiveMigrate(VM, NODE2),)),
    "quick": (TaskKind.QUICK_MIGRATION, (QuickMigrate(VM, NODE2),)),
    "move": (TaskKind.MOVE, (MoveVm(VM, NODE2),)),
    "start": (TaskKind.START, (SaveVm(VM), StartVm(VM))),
    "shut down": (TaskKind.SHUT_DOWN, (ShutDownVm(VM),)),
    "restart": (TaskKind.RESTART, (RestartVm(VM),)),
    "resize": (TaskKind.RESIZE, (ResizeVm(VM, 2 * SIZE),)),
    "memory restart": (TaskKind.MEMORY_RESTART, (RestartWithMemory(VM, MemorySettings(2 * SIZE)),)),
    "save": (TaskKind.SAVE, (SaveVm(VM),)),
    "disks on a volume": (TaskKind.ADD_DISKS, (AddDisks(VM, new_disks(VOLUME2)),)),
    "disks on a LUN": (TaskKind.ADD_DISKS, (AddDisks(VM, new_disks(lun=SPARE)),)),
    "expansion": (
        TaskKind.EXPAND_DISK,
        (AddDisks(VM, new_disks(VOLUME2)), ExpandDisk(VM, (Controller.SCSI, 0, 1), 2 * SIZE)),
    ),
    "write in a guest": (
        TaskKind.GUEST_WRITE,
        (AddDisks(VM, new_disks(VOLUME2), format=True), WriteInGuest(VM, (Controller.SCSI, 0, 2), SIZE // 4)),
    ),
    "snapshot": (TaskKind.SNAPSHOT, WITH_MEMORY),
    "apply": (TaskKind.APPLY_SNAPSHOT, (*WITH_MEMORY, ApplySnapshot(VM, 1, takes_first=True))),
    "merge": (TaskKind.MERGE, (*WITH_MEMORY, DeleteSnapshot(VM, 1))),
    "import": (TaskKind.IMPORT, (ImportVm(small(7, VmState.OFF, VOLUME2)),)),
    "clone": (TaskKind.CLONE, (TurnOffVm(VM), CloneVm(VM, "Clone", GUID, volume=VOLUME2))),
    "create": (TaskKind.CREATE, (NewVm("New", GUID, NODE1, size_bytes=SIZE, is_fixed=True, lun=SPARE),)),
    "failover": (TaskKind.FAILOVER, (CrashNode(NODE1),)),
    "storage to a volume": (TaskKind.STORAGE_MIGRATION, (MoveStorage(VM, volume=VOLUME2),)),
    "storage to a LUN": (TaskKind.STORAGE_MIGRATION, (MoveStorage(VM, lun=SPARE),)),
    "storage and VM": (TaskKind.STORAGE_MIGRATION, (MoveStorage(VM, volume=VOLUME2, to=NODE2),)),
}
"""The kind of each task, and the requests that lead to it. All but the last one finish first."""

RIVALS: tuple[Request, ...] = (
    SetQuorum(quorum_model=QuorumModel.NODE_AND_DISK, lun=SPARE),
    AddDisks(OTHER, (PassThroughDisk(SPARE),)),
    MoveStorage(OTHER, lun=SPARE),
    MoveStorage(VmId(2), lun=SPARE),
    NewVm("Rival", GUID[:-1] + "b", NODE2, lun=SPARE),
    MoveStorage(OTHER, volume=VOLUME2),
    LiveMigrate(OTHER, NODE2),
)
"""Requests for other VMs that need the same storage or node."""


def moments_of(kind: TaskKind, requests: tuple[Request, ...]) -> list[World]:
    """The world at each step of the task."""
    is_clustered = not any(isinstance(one, MoveStorage) and one.to is not None for one in requests)
    record = storage_record(replace(small(0), highly_available=is_clustered), small(1), small(2, owner=1))
    world = new_world(replace(record, profile=PROFILES["2019"]), SEED)
    for request in requests:
        finish(world)
        outcome = run.apply(world, request, SINK)
        assert outcome.accepted, outcome.problems
    found: list[World] = []
    while not run.is_quiet(world):
        if any(task.kind is kind for task in world.cluster.tasks.values()):
            found.append(world.fork())
        run.step(world, SINK)
    return found


def finish(world: World, max_seconds: int = 30) -> None:
    run.advance_to(world, world.now_ns + max_seconds * NANOSECONDS, SINK, lambda: not world.procedures)
    run.advance_to(world, world.now_ns, SINK)


def requests_on_its_objects(world: World, kind: TaskKind) -> Iterator[Request]:
    """Every request, for each object of the task that it can name."""
    task = next(task for task in world.cluster.tasks.values() if task.kind is kind)
    objects: dict[str, set[Any]] = {
        "task": {task.id},
        "vm": {VM, task.vm},
        "node": {task.source, task.target},
        "volume": {VOLUME1, VOLUME2},
        "lun": {LUN1, LUN2, SPARE},
    }
    for request in (*ONE_OF_EACH, *RIVALS):
        yield request
        if request not in RIVALS:
            for key, values in objects.items():
                given = getattr(request, key, None)
                yield from (replace(request, **{key: one}) for one in sorted(values) if given not in (None, one))


def check_luns(world: World) -> None:
    """A LUN with VM files has no other use, and those VMs are on one node."""
    cluster = world.cluster
    for lun in cluster.luns.values():
        vms = [cluster.vms[vm] for vm in cluster.vms_on_lun(lun.id)]
        disks = [one for vm in vms for one in vm.disks if one.lun == lun.id]
        assert not disks or lun.use not in (LunUse.WITNESS, LunUse.SHARED_VOLUME)
        assert len(disks) == 1 or all(one.kind is not DiskKind.PHYSICAL for one in disks)
        assert world.procedures or len({vm.owner for vm in vms}) <= 1


@pytest.mark.checklist
def test_every_kind_of_task_is_tried() -> None:
    assert {kind for kind, _ in TASKS.values()} == set(TaskKind), (
        "Add a request that starts the task to TASKS in this file."
    )


@pytest.mark.slow
@pytest.mark.parametrize("name", TASKS)
def test_no_request_breaks_a_task_in_progress(name: str) -> None:
    kind, requests = TASKS[name]
    moments, chance, accepted = moments_of(kind, requests), random.Random(SEED), 0
    for request in requests_on_its_objects(moments[0], kind):
        before = chance.choice(moments)
        if request.refusals(before.cluster):
            continue
        world, accepted = before.fork(), accepted + 1
        try:
            assert run.apply(world, request, SINK).accepted
            world = restore(snapshot(world))
            finish(world)
            assert inconsistencies(world.cluster.record()) == ()
            check_luns(world)
        except Exception as error:
            error.add_note(f"{request!r} at {before.now_ns} ns")
            raise
    assert accepted > 50
