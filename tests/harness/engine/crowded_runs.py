"""Small clusters that are short of everything, in which random jobs overlap, are canceled, and meet failures.

The laws of memory, processors, space and migration networks all look at the same moments of these runs.
"""

import uuid
from collections.abc import Iterator
from functools import lru_cache
from operator import attrgetter
from random import Random
from typing import NamedTuple

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.storage import DetachedDisk, DiskKind, NodeDrive, VirtualDisk
from hvgui.cluster.records.vm_settings import (
    FOLDER_USES,
    FileUse,
    GuestMemory,
    Load,
    LoadCurve,
    LocalFile,
    MemoryRegion,
    MemorySettings,
    Scheduling,
    StopAction,
    WritePattern,
)
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState, memory_file_bytes
from hvgui.cluster.releases.profiles import PROFILES, Transport
from hvgui.cluster.values.ids import LunId, NodeId, VolumeId
from hvgui.cluster.values.units import GIB, MIB, nanoseconds
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder, World
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.cluster_networks import CutLink, RestoreLink, SetLinkSpeed
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.storage.disks import AddDisks, DeleteDetachedDisk, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.sans import FailLun, FailPath, RestoreLun, RestorePath
from hvgui.requests.vms import lifecycle, snapshots
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.memory_and_processors import SetLoad, SetMemory, processors_of
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.restart import RestartVm
from hvgui.requests.vms.settings import SetAutomaticActions
from tests.harness.clusters.small_cluster import MIGRATION
from tests.harness.engine.engine_world import guest
from tests.harness.engine.failover_labs import PATIENT
from tests.harness.engine.storage_labs import LUN1, LUN2, OWN, SAN, VOLUME1, VOLUME2, storage_record
from tests.harness.long_form import short_or_long

RELEASES = ("2008 R2 SP1", "2012 R2", "2016", "2022", "2025")
_QUICK_SEED = 2
_SEEDS = [
    seed if seed == _QUICK_SEED else pytest.param(seed, marks=pytest.mark.slow) for seed in range(short_or_long(5, 250))
]
EACH_RUN = pytest.mark.parametrize("seed", _SEEDS, scope="module")
"""The mark of a law. Its scope lets all laws of a file look at one run before the next is made."""
NODES = (NodeId(0), NodeId(1), NodeId(2))
DRIVE = "D:\\"
_STEPS = 120
_VMS = 7
_PLACE_OF = attrgetter("volume", "lun", "local_node")
_BASE = VirtualDisk("base.vhd", 4 * GIB, file_bytes=GIB, path="C:\\ClusterStorage\\Volume1\\base.vhd", volume=VOLUME1)
_ABOVE_BASE = VirtualDisk("patched.vhd", 4 * GIB, DiskKind.DIFFERENCING, GIB // 2, parent=_BASE.path)
_PATCHED = replace(_ABOVE_BASE, path="C:\\ClusterStorage\\Volume2\\patched.vhd", volume=VOLUME2)
_ON_LUN = replace(_ABOVE_BASE, path="E:\\patched.vhd", lun=OWN)
_LOCAL = replace(_ABOVE_BASE, path=f"{DRIVE}patched.vhd", local_node=NODES[1])
_IMAGES = (_BASE, _PATCHED, _ON_LUN, _LOCAL)
_IMAGE_OF_VM = {0: _ON_LUN, 1: _LOCAL, 2: _PATCHED, 4: _BASE, 5: _BASE}


class Moment(NamedTuple):
    """A copy of the world, and what has led to it."""

    world: World
    after: str


def crowded_record(seed: int, *, on_images: bool = False) -> ClusterRecord:
    """Return three nodes with 10 GB and four processors for VMs, and volumes, a LUN and drives with little room."""
    dice = Random(f"cluster {seed}")
    profile = PROFILES[RELEASES[seed % len(RELEASES)]]
    vms = tuple(_vm(dice, number) for number in range(_VMS))
    images = _IMAGES if on_images else ()
    if on_images:
        vms = tuple(map(_on_image, vms))
    record = replace(storage_record(*vms), profile=profile, detached_disks=tuple(map(DetachedDisk, images)))
    nodes = []
    for node in record.nodes:
        processor = replace(node.processor, sockets=1, cores_per_socket=2, slat=profile.functional_level > 0)
        nodes.append(replace(node, memory_bytes=12 * GIB, processor=processor))

    free_bytes = dice.choice([3, 8, 16]) * GIB

    def used_bytes(volume: VolumeId | None = None, lun: LunId | None = None, node: NodeId | None = None) -> int:
        stored = (vm for vm in vms if _PLACE_OF(vm.disks[0]) == (volume, lun, node))
        image_bytes = sum(image.file_bytes for image in images if _PLACE_OF(image) == (volume, lun, node))
        return image_bytes + sum(vm.disks[0].file_bytes + memory_file_bytes(profile, vm) for vm in stored)

    volumes = []
    for volume in record.volumes:
        file_bytes = used_bytes(volume.id)
        volumes.append(replace(volume, size_bytes=file_bytes + free_bytes, used_bytes=file_bytes))
    lun_bytes = {volume.lun: volume.size_bytes for volume in volumes} | {OWN: used_bytes(lun=OWN) + free_bytes}
    link_bytes_per_second = dice.choice([125e6, 1.25e9])
    return replace(
        record,
        nodes=tuple(nodes),
        links=tuple(replace(link, bytes_per_second=link_bytes_per_second) for link in record.links),
        luns=tuple(replace(lun, size_bytes=lun_bytes.get(lun.id, lun.size_bytes)) for lun in record.luns),
        volumes=tuple(volumes),
        node_drives=tuple(NodeDrive(node, DRIVE, used_bytes(node=node) + free_bytes, free_bytes) for node in NODES),
    )


def _vm(dice: Random, number: int) -> VirtualMachine:
    owner = NODES[number % len(NODES)]
    state = dice.choice([VmState.RUNNING] * 4 + [VmState.OFF])
    vm = guest(number, owner, dice.choice([2, 3]), state=state)
    hot = MemoryRegion("hot", 256 * MIB, dice.choice([1e6, 60e6]), WritePattern.RANDOM)
    kind = dice.choice([DiskKind.FIXED, DiskKind.DYNAMIC])
    disk = VirtualDisk(f"{vm.name}.vhd", 4 * GIB, kind, 4 * GIB if kind is DiskKind.FIXED else GIB)
    if number in (0, 3):
        disk = replace(disk, lun=OWN, path=f"E:\\{disk.name}")
    elif number == 1:
        disk = replace(disk, local_node=owner, path=f"{DRIVE}{disk.name}")
    else:
        volume = (VOLUME1, VOLUME2)[number % 2]
        disk = replace(disk, volume=volume, path=f"C:\\ClusterStorage\\Volume{volume + 1}\\{disk.name}")
    return replace(
        vm,
        disks=(disk,),
        scsi_controllers=1,
        memory=GuestMemory(_memory_settings(dice, vm.memory.settings.startup_bytes), (hot,)),
        load=_load(dice),
        automatic=replace(vm.automatic, stop=dice.choice([StopAction.SAVE, StopAction.SHUT_DOWN])),
        scheduling=Scheduling(reserve_percent=dice.choice([0, 60])),
        priority=dice.choice([Priority.HIGH, Priority.MEDIUM, Priority.LOW]),
        failover=PATIENT,
        highly_available=disk.local_node is None,
    )


def _on_image(vm: VirtualMachine) -> VirtualMachine:
    image = _IMAGE_OF_VM.get(vm.id)
    if image is None:
        return vm
    child = replace(vm.disks[0], kind=DiskKind.DIFFERENCING, file_bytes=GIB // 2, parent=image.path)
    local_files = () if image.local_node is None else (LocalFile(FileUse.PARENT_DISK, image.path, image.local_node),)
    return replace(vm, disks=(child,), local_files=local_files)


def _memory_settings(dice: Random, startup_bytes: int) -> MemorySettings:
    if dice.random() < 0.5:
        return MemorySettings(startup_bytes)
    return MemorySettings(startup_bytes, GIB, 8 * GIB, dynamic=True)


def _load(dice: Random) -> Load:
    return Load(
        cpu=LoadCurve(level=dice.choice([0.1, 0.6, 1.0])),
        memory=LoadCurve(level=dice.choice([0.3, 0.8, 2.0])),
        disk_iops=LoadCurve(level=dice.choice([0.0, 200.0])),
        disk_growth_bytes_per_second=LoadCurve(level=dice.choice([0.0, 0.0, 20e6])),
    )


def _on_memory_and_processors(dice: Random, vm: VirtualMachine) -> list[Request]:
    settings = _memory_settings(dice, dice.choice([2, 4, 6]) * GIB)
    scheduling = Scheduling(dice.choice([100, 400]), dice.choice([0, 60, 100]), dice.choice([100, 100, 60]))
    power = (lifecycle.SaveVm, lifecycle.ShutDownVm, lifecycle.TurnOffVm, lifecycle.ResetVm, lifecycle.PauseVm)
    return [
        *(kind(vm.id) for kind in power),
        *(kind(vm.id) for kind in (lifecycle.StartVm, lifecycle.ResumeVm) * 3),
        SetMemory(vm.id, settings),
        RestartWithMemory(vm.id, settings),
        RestartVm(vm.id),
        ResizeVm(vm.id, settings.startup_bytes, dice.choice([1, 2, 4])),
        replace(processors_of(vm), scheduling=scheduling),
        replace(processors_of(vm), vcpus=dice.choice([1, 4])),
        SetLoad(vm.id, _load(dice)),
        SetAutomaticActions(vm.id, stop=dice.choice(list(StopAction))),
    ]


def _on_files(dice: Random, cluster: Cluster, vm: VirtualMachine, node: NodeId) -> list[Request]:
    name = f"N{dice.randrange(10**6)}"
    guid = str(uuid.UUID(int=dice.getrandbits(128)))
    size_bytes = dice.choice([1, 2, 6]) * GIB
    volume, lun = dice.choice([(VOLUME1, None), (VOLUME2, None), (None, OWN)])
    checkpoint = dice.choice([one.id for one in shown(vm.snapshots)] or [0])
    disk = dice.choice(vm.disks)
    starts = dice.random() < 0.5
    return [
        AddDisks(vm.id, (NewDisk(DiskKind.FIXED, name, size_bytes, volume, lun),)),
        AddDisks(vm.id, (NewDisk(DiskKind.FIXED, name, size_bytes, local_node=vm.owner, folder=DRIVE),)),
        ExpandDisk(vm.id, disk.slot, disk.size_bytes + size_bytes),
        *(RemoveDisk(vm.id, disk.slot, delete_file=starts) for _ in vm.disks[1:2]),
        MoveStorage(vm.id, volume, lun, only=(disk.slot,)),
        MoveStorage(vm.id, volume, lun, only=(dice.choice(FOLDER_USES),)),
        MoveStorage(vm.id, to=vm.owner, folder=f"{DRIVE}{name}", only=(FileUse.CONFIGURATION, disk.slot)),
        MoveStorage(vm.id, volume, lun),
        MoveStorage(vm.id, volume, lun),
        MoveStorage(vm.id, to=node, folder=f"{DRIVE}{name}"),
        CloneVm(vm.id, name, guid, node, volume, lun, then_start=starts),
        NewVm(name, guid, node, size_bytes=size_bytes, is_fixed=True, volume=volume, lun=lun, then_start=starts),
        DeleteVm(vm.id, delete_files=dice.random() < 0.7),
        snapshots.TakeSnapshot(vm.id),
        snapshots.ApplySnapshot(vm.id, checkpoint, takes_first=dice.random() < 0.5),
        snapshots.DeleteSnapshot(vm.id, checkpoint),
        *map(DeleteDetachedDisk, list(cluster.detached_disks)[:1]),
    ]


def _on_migrations(dice: Random, vm: VirtualMachine, node: NodeId) -> list[Request]:
    settings = SetMigrationSettings(dice.choice(list(Transport)), smb_limit_share=dice.choice([0.0, 0.25]))
    return [
        *(LiveMigrate(vm.id, node, queue=True),) * 6,
        QuickMigrate(vm.id, node),
        MoveVm(vm.id, node),
        SetLinkSpeed(node, MIGRATION, dice.choice([12.5e6, 125e6, 1.25e9])),
        settings,
        DrainNode(node),
    ]


def _failures(dice: Random, node: NodeId) -> list[Request]:
    return [CrashNode(node), CutLink(node, MIGRATION), FailPath(node, SAN), FailLun(dice.choice([LUN1, LUN2, OWN]))]


def _repairs() -> Iterator[Request]:
    yield from map(RestoreLun, (LUN1, LUN2, OWN))
    for node in NODES:
        yield from (PowerOnNode(node), RestoreLink(node, MIGRATION), RestorePath(node, SAN), ResumeNode(node))


def _cancellations(cluster: Cluster) -> list[Request]:
    kinds = sorted(CancelRequest.__subclasses__(), key=lambda kind: kind.__name__)
    return [kind(task.id) for task in cluster.tasks.values() for kind in kinds if task.kind in kind.cancels]


def _next_requests(dice: Random, cluster: Cluster) -> list[Request]:
    """Return what is asked for in one step. The cluster refuses much of it."""
    node = dice.choice(NODES)
    chance = dice.random()
    if chance < 0.04:
        return [dice.choice(_failures(dice, node))]
    if chance < 0.12 or not cluster.vms:
        return list(_repairs())
    if chance < 0.2:
        return _cancellations(cluster)[:1]
    requests = []
    for _ in range(3):
        vm = dice.choice(list(cluster.vms.values()))
        subjects = (
            _on_memory_and_processors(dice, vm),
            _on_files(dice, cluster, vm, node),
            _on_migrations(dice, vm, node),
        )
        requests.append(dice.choice(dice.choice(subjects)))
    return requests


class CrowdedRun(NamedTuple):
    """The moments of a run. In the last one, everything is repaired and every job has ended."""

    moments: list[Moment]
    told: Recorder


@lru_cache(maxsize=8)
def crowded_run(seed: int, *, on_images: bool = False) -> CrowdedRun:
    """Return the run of a seed. Its worlds must not be changed."""
    dice = Random(f"requests {seed}")
    world = new_world(crowded_record(seed, on_images=on_images), seed)
    told = Recorder()
    moments = []

    def ask(requests: list[Request]) -> None:
        for request in requests:
            if run.apply(world, request, told).accepted:
                run.advance_to(world, world.now_ns, told)
                moments.append(Moment(world.fork(), repr(request)))

    def wait(seconds: float) -> None:
        run.advance_to(world, world.now_ns + nanoseconds(seconds), told)
        moments.append(Moment(world.fork(), f"waiting until {world.now_ns / 1e9:.1f} s"))

    for _ in range(_STEPS):
        ask(_next_requests(dice, world.cluster))
        wait(dice.choice([0.5, 2.0, 6.0, 20.0]))
    ask([*_repairs(), *_cancellations(world.cluster)])
    for _ in range(100):
        wait(60.0)
        if not world.cluster.tasks:
            break
    return CrowdedRun(moments, told)
