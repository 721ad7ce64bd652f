"""Runs random failures and requests on a small cluster, repairs it, and finds VMs that should be running but aren't."""

import hashlib
from collections import Counter
from random import Random

import msgspec
import numpy as np

from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.settings import RepairWait, Unmovable
from hvgui.cluster.records.storage_pool import RepairSpeed
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import MoveType, StopAction
from hvgui.cluster.records.vms import memory_file_volume, memory_files
from hvgui.cluster.values.ids import LunId, NodeId, VmId, VolumeId
from hvgui.cluster.values.units import MIB, NANOSECONDS, nanoseconds
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder, World
from hvgui.engine.storage import growth as storage_growth
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetGroupSet, SetMoveType
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.nodes.failures import PowerOnNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.nodes.random_failures import StartChaos
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode, StartCluster
from hvgui.requests.storage.pool import DisableStorageMaintenance, EnableStorageMaintenance, FailDrive, SetRepairSpeed
from hvgui.requests.storage.sans import SetSanLatency
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.settings import SetAutomaticActions
from tests.harness.engine.chaos_labs import SAN, chaos_record, pool_chaos_record, settle, violations
from tests.harness.engine.expected_running import ExpectedRunning, waits_for_room


class RunSettings(msgspec.Struct, frozen=True):
    """The settings of a run."""

    hours: float
    faults_an_hour: float
    mended_after_seconds: float
    look_seconds: float
    """The interval between two checks. A random request is made at each."""


HOUR = RunSettings(1.0, 30.0, 120.0, 60.0)
"""Failures overlap, so that procedures are interrupted at every step."""
WEEK = RunSettings(168.0, 0.5, 1_800.0, 1_200.0)
"""Failures are usually repaired before the next one, and slow procedures have time to finish."""
VOLUME = VolumeId(0)
_SHARES = [4, 6, 4, 8, 1, 1, 1]
"""Weights of the requests. Most are events that a VM should survive."""


class Outcome(msgspec.Struct, frozen=True):
    """The result of a run."""

    number: int
    wrong: tuple[str, ...]
    events: dict[str, int]
    """The number of occurrences of each kind."""
    ran: int
    """VMs that had been running when the failures ended, and that weren't stopped by a request."""
    waiting: int
    """Those that no node has room for, because other VMs were started in the meantime."""
    fingerprint: str = ""
    """Of the time of failures: all events and tasks, and the saved state and performance data at every fifth look."""


def run(number: int, course: RunSettings, *, has_pool: bool = False, shortcuts: bool = True) -> Outcome:
    """Run the cluster and the failures that are generated from the number.

    A run without shortcuts is only there for its fingerprint, so it leaves out the hours after the final repair.
    """
    random, sink = Random(f"requests of {number}"), Recorder()
    world = new_world((pool_chaos_record if has_pool else chaos_record)(number), number, shortcuts=shortcuts)
    states = hashlib.sha256()
    who = ExpectedRunning(world, sink)
    chaos = StartChaos(course.faults_an_hour, chaos_seed=number, mended_after_seconds=course.mended_after_seconds)
    apply(world, chaos, sink)
    for ordered in (SetGroupSet("Base", (VmId(0), VmId(1))), SetGroupSet("Apps", (VmId(2),), after=("Base",))):
        apply(world, ordered, sink)
    filled, unexplained = 0, _unexplained_bytes(world)
    for look in range(round(course.hours * 3600 / course.look_seconds)):
        if look == 20:
            world = restore(snapshot(world), shortcuts=shortcuts)
        advance_to(world, nanoseconds((look + 1) * course.look_seconds), sink)
        who.look(world)
        if look % 5 == 4:
            states.update(state_and_figures(world))
        request = _on_the_pool(random, world) or _random_request(random, world)
        if not blockers(request.check(world.cluster)):
            who.asked(world, request)
            apply(world, request, sink)
        if random.random() < 0.02:
            filled = _fill(world, sink, filled)
        found = [*violations(world), *_space_errors(world, unexplained + filled)]
        if found:
            after = f"after {(look + 1) * course.look_seconds / 60:g} minutes"
            return Outcome(number, tuple(f"{after}: {one}" for one in found), {}, 0, 0)
    states.update(msgspec.msgpack.encode((sink.events, sink.tasks)))
    if not shortcuts:
        return Outcome(number, (), {}, 0, 0, states.hexdigest())
    storage_growth.occupy(world, VOLUME, -filled)
    ran = [vm for vm in world.cluster.vms if vm not in who.stopped]
    found = [*settle(world, sink), *who.missed(world)]
    waiting = sum(waits_for_room(world.cluster, world.cluster.vms[vm]) for vm in ran)
    events = Counter(event.code for event in sink.events)
    return Outcome(number, tuple(found), events, len(ran), waiting, states.hexdigest())


def state_and_figures(world: World) -> bytes:
    """Return the saved state and the performance data. They are read from a copy, to leave the caches as they are."""
    fork = world.fork()
    figures = msgspec.structs.astuple(metrics_sample(fork))
    return snapshot(fork) + b"".join(column.tobytes() for column in figures if isinstance(column, np.ndarray))


def _unexplained_bytes(world: World) -> int:
    """Return the used space of the volume that isn't taken by virtual disks or memory files."""
    cluster = world.cluster
    disks = {disk.key: disk.file_bytes for vm in cluster.vms.values() for disk in vm.disks if disk.volume == VOLUME}
    uncounted = sum(size for vm, size in world.uncounted_bytes.items() if memory_file_volume(cluster.vms[vm]) == VOLUME)
    files = memory_files(cluster.profile, cluster.vms.values())[VOLUME] - uncounted
    return cluster.volumes[VOLUME].used_bytes - sum(disks.values()) - files


def _space_errors(world: World, others_bytes: int) -> list[str]:
    """Check that deleted memory files have released their space. Skipped while files are being moved."""
    is_moving = any(task.kind is TaskKind.STORAGE_MIGRATION for task in world.cluster.tasks.values())
    more = 0 if is_moving else _unexplained_bytes(world) - others_bytes
    return [f"the volume has {more} used bytes that belong to no file"] if more else []


def _fill(world: World, sink: Recorder, filled: int) -> int:
    """Fill the volume with unrelated files, or delete them. Returns their new size."""
    volume = world.cluster.volumes[VOLUME]
    more = -filled if filled else max(0, volume.size_bytes - volume.used_bytes - 100 * MIB)
    storage_growth.occupy(world, VOLUME, more)
    advance_to(world, world.now_ns + NANOSECONDS, sink)
    return filled + more


def _moved_storage(random: Random, world: World, vm: VmId, node: NodeId) -> Request:
    """Move a VM's files to the volume or to a LUN. A VM that isn't clustered moves to another node with them."""
    if not world.cluster.vms[vm].highly_available:
        return MoveStorage(vm, to=node)
    return MoveStorage(vm, VOLUME) if random.random() < 0.5 else MoveStorage(vm, lun=LunId(2 + random.randrange(2)))


def _on_the_cluster(random: Random, world: World, vm: VmId, node: NodeId) -> Request:
    """Cluster-wide requests: shutdown and start, failback, slow storage, and migration settings."""
    sites = sorted({one.site for one in world.cluster.nodes.values()})
    return random.choice(
        [
            ShutDownNode(node),
            PowerOnNode(node),
            ShutDownCluster(random.choice(list(StopAction)), power_off=random.random() < 0.7),
            ResumeNode(node, failback=True),
            ResumeNode(node, failback=True),
            SetSanLatency(SAN, random.choice([0.0005, 0.0005, 0.1, 0.5])),
            SetMoveType(vm, random.choice(list(MoveType))),
            SetAdapter(vm, protected=random.random() < 0.5),
            SetAutomaticActions(vm, stop=random.choice(list(StopAction))),
            SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share="\\\\FS\\w", witness_site=random.choice(sites)),
        ]
    )


def _random_request(random: Random, world: World) -> Request:
    vm = VmId(random.randrange(len(world.cluster.vms)))
    node = NodeId(random.randrange(len(world.cluster.nodes)))
    kind = random.choices([LiveMigrate, QuickMigrate, MoveVm, StartVm, SaveVm, ShutDownVm, TurnOffVm], _SHARES)[0]
    if not any(one.is_up for one in world.cluster.nodes.values()) and random.random() < 0.5:
        return StartCluster()
    if random.random() < 0.05:
        plain = PatchNodes(restarts=random.random() < 0.5, offline_seconds=30.0, failback=random.random() < 0.7)
        return _with_choices(plain, world, vm)
    if random.random() < 0.15:
        return _on_the_cluster(random, world, vm, node)
    if random.random() < 0.1:
        return _moved_storage(random, world, vm, node)
    if random.random() < 0.15:
        return random.choice([DrainNode, StopClusterService, ResumeNode])(node)
    return kind(vm, node) if kind in (LiveMigrate, QuickMigrate, MoveVm) else kind(vm)


def _with_choices(plain: PatchNodes, world: World, vm: VmId) -> PatchNodes:
    """Usually, add the choices of a plan. They are drawn apart, so that a run's other requests stay the same."""
    random = Random(f"maintenance of {world.seed} at {world.now_ns}")
    if random.random() < 0.3:
        return plain
    return msgspec.structs.replace(
        plain,
        install_seconds=random.choice([0.0, 45.0]),
        restart_seconds=random.choice([None, 60.0]),
        spread=random.choice([0.0, 0.5]),
        at_once=random.choice([1, 1, 2]),
        repair_wait=random.choice(list(RepairWait)),
        unmovable=random.choice(list(Unmovable)),
        protected=random.choice([(), (vm,)]),
        restart_timeout_seconds=random.choice([None, 300.0]),
    )


def _on_the_pool(random: Random, world: World) -> Request | None:
    """Sometimes, a request on the pool, if there is one."""
    pool = world.cluster.pool
    if not pool.exists or random.random() >= 0.15:
        return None
    drive, speed = random.choice(pool.drives), SetRepairSpeed(random.choice(list(RepairSpeed)))
    modes = (EnableStorageMaintenance(drive.node), *map(DisableStorageMaintenance, pool.in_maintenance))
    return random.choice([FailDrive(*drive.key), FailDrive(*drive.key), speed, *modes])
