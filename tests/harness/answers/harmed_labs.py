"""Sound, tight and degraded labs from a seed, and what the engine really does to their VMs, second by second."""

from collections.abc import Iterable, Sequence
from random import Random

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.records.vm_settings import Clients, LoadCurve
from hvgui.cluster.records.vms import Priority, VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import LunId, NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, MIB, nanoseconds
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent, World
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.pool import FailDrive
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.pool_labs import pool_record

CONDITIONS = ("sound", "tight", "degraded")
SUBJECT = VmId(0)
"""The VM on which jobs are done. It's on the first node, and has a checkpoint."""
DRAINED = NodeId(3)
SESSION_SEED = 1
_WATCHED_SECONDS = 300


def san_lab(condition: str, seed: int) -> ClusterRecord:
    """Return four nodes, of which the last is drained, with two volumes and six VMs that have clients."""
    dice = Random(seed)
    owners = (0, 0, 1, 1, 2, 3)
    vms = tuple(_with_clients(small_vm(number, owner, gigabytes=2)) for number, owner in enumerate(owners))
    record = small_record(vms, nodes=4, profile=PROFILES[dice.choice(("2012 R2", "2022"))])
    lun = replace(record.luns[0], id=LunId(1), name="LUN2")
    volume = replace(record.volumes[0], id=VolumeId(1), name="Volume2", lun=lun.id)
    record = replace(record, luns=(*record.luns, lun), volumes=(*record.volumes, volume))
    data_disk = AddDisks(VmId(1), (NewDisk(DiskKind.DYNAMIC, "data", GIB, volume=VolumeId(0)),))
    record = _after(record, data_disk, TakeSnapshot(SUBJECT), DrainNode(DRAINED))
    if condition == "tight":
        return _running_out_of_space(record, dice)
    if condition == "degraded":
        return _with_weak_vms(record, dice)
    return record


def pool_lab(condition: str, seed: int) -> ClusterRecord:
    """Return a cluster with a pool whose last drive has failed."""
    record = pool_record(4, vms=4)
    record = replace(record, vms=tuple(map(_with_clients, record.vms)))
    record = _after(record, FailDrive(*record.pool.drives[-1].key))
    return _running_out_of_space(record, Random(seed)) if condition == "tight" else record


def _with_clients(vm: VirtualMachine) -> VirtualMachine:
    return replace(vm, clients=Clients(connections=5))


def _after(record: ClusterRecord, *requests: Request) -> ClusterRecord:
    world = new_world(record)
    for request in requests:
        assert run.apply(world, request, Silent()).accepted
        while not run.is_quiet(world, with_repairs=False):
            run.step(world, Silent())
    return world.cluster.record()


def _running_out_of_space(record: ClusterRecord, dice: Random) -> ClusterRecord:
    """Let a VM that no job is about fill the last volume within one to four minutes."""
    *volumes, last = record.volumes
    *vms, writer = record.vms
    free_bytes = dice.randint(1, 3) * 60 * 10 * MIB
    disk = VirtualDisk("data", 400 * GIB, kind=DiskKind.DYNAMIC, file_bytes=GIB, volume=last.id)
    load = replace(writer.load, disk_growth_bytes_per_second=LoadCurve(level=10.0 * MIB))
    writer = replace(writer, disks=(disk,), load=load)
    return replace(
        record, vms=(*vms, writer), volumes=(*volumes, replace(last, used_bytes=last.size_bytes - free_bytes))
    )


def _with_weak_vms(record: ClusterRecord, dice: Random) -> ClusterRecord:
    """Slow the networks down, and keep the subject's neighbor from moving or restarting as usual."""
    subject, neighbor, *others = record.vms
    weakness = dice.choice(({"highly_available": False}, {"priority": Priority.LOW}, {"possible_owners": (0,)}))
    subject = replace(subject, clients=Clients(connections=5, guest_cluster=True))
    links = tuple(replace(link, bytes_per_second=link.bytes_per_second / 10) for link in record.links)
    return replace(record, vms=(subject, replace(neighbor, **weakness), *others), links=links)


class RealCourse(Silent):
    """Carries out rounds of requests, and looks at every VM in every second until five minutes after the last."""

    def __init__(self, record: ClusterRecord, rounds: Iterable[Sequence[Request]], start_ns: int = 0) -> None:
        world = new_world(record, SESSION_SEED, shortcuts=False) if not start_ns else new_world(record, SESSION_SEED)
        run.advance_to(world, start_ns, Silent())
        self._running = {vm.id for vm in world.cluster.vms.values() if vm.is_running}
        self.dropped: set[VmId] = set()
        """The VMs whose clients have lost their connections."""
        for requests in rounds:
            for request in requests:
                assert run.apply(world, request, self).accepted, request
            while not run.is_quiet(world, with_repairs=False):
                run.step(world, self)
        run.advance_to(world, world.now_ns + nanoseconds(_WATCHED_SECONDS), self)
        self.down = {vm for vm in self._running if not world.cluster.vms[vm].is_running}

    def task_ended(self, task: Task) -> None:
        if task.result is not None and task.result.connections_lost:
            self.dropped.add(task.vm)

    def tick(self, world: World) -> None:
        for vm in map(world.cluster.vms.__getitem__, self._running):
            task = world.cluster.tasks.get(vm.task)
            if not vm.is_running and not (task is not None and task.kind.is_migration):
                self.dropped.add(vm.id)
