"""What other administrators, a backup and bad luck do on the practice cluster, round after round.

Each episode is a generator that yields the seconds to wait. It picks a VM or a node at random, gives up when a request
is refused, and reverts its changes at the end.
"""

import contextlib
from collections.abc import Callable, Iterable, Iterator
from itertools import count
from random import Random

from msgspec.structs import replace

from hvgui.cluster.records.nodes import DrainState, Node, NodeState
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import CurveKind, Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, in_seconds
from hvgui.engine.run import is_quiet
from hvgui.exchange.building.cluster_builder import random_guid
from hvgui.real_cluster.practice.imperfect import LARGE_VM, STOPPED_VM
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad
from hvgui.requests.vms.snapshots import DeleteSnapshot, TakeSnapshot

ROUNDS_PER_CRASH = 6
"""A node fails at the end of the first round, and then once in so many."""
_FIRST_PAUSE_SECONDS = 8.0
_PAUSE_SECONDS = 25.0
_POLL_SECONDS = 2.0
_PATIENCE_SECONDS = 1200.0
_LARGE_BYTES = 24 * GIB
"""Migrating a VM with so much memory takes long enough to watch it."""
_BACKUP_NAME = "Backup"
_NEW_DISK_NAME = "scratch"
_IMPORTED_NAME = "DEMO01"

Episode = Iterator[float]


class PracticeProgram:
    """Lets the time of a simulated cluster pass, and makes things happen meanwhile."""

    _backup_seconds = 70.0
    _silence_seconds = 60.0

    def __init__(self, simulated: SimulatedCluster, seed: int) -> None:
        self.is_quiet = False
        """Whether no further episode begins, as in a patch night. The present one is finished."""
        self._simulated = simulated
        self._cluster = simulated.world.cluster
        self._random = Random(seed)
        self._waits = self._rounds()
        self._wait_seconds = 0.0

    def advance(self, seconds: float) -> None:
        """Let time pass."""
        while seconds >= self._wait_seconds:
            self._simulated.advance(self._wait_seconds)
            seconds -= self._wait_seconds
            self._wait_seconds = next(self._waits)
        self._simulated.advance(seconds)
        self._wait_seconds -= seconds

    def _rounds(self) -> Episode:
        yield _FIRST_PAUSE_SECONDS
        episodes = (
            self._migrate,
            self._back_up,
            self._drain,
            self._silence,
            self._add_disk,
            self._import,
            self._raise_memory_demand,
        )
        for number in count():
            for episode in episodes:
                yield from self._play(episode)
            if number % ROUNDS_PER_CRASH == 0:
                yield from self._play(self._crash)

    def _play(self, episode: Callable[[], Episode]) -> Episode:
        while self.is_quiet:
            yield _PAUSE_SECONDS
        yield from episode()
        yield _PAUSE_SECONDS

    # Episodes

    def _migrate(self) -> Episode:
        vm = self._random_vm(lambda vm: vm.assigned_bytes >= _LARGE_BYTES)
        target = None if vm is None else self._random_node(excluded=vm.owner)
        if vm is not None and target is not None and self._try(LiveMigrate(vm.id, target.id)):
            yield from self._until_idle(vm.id)
            yield _PAUSE_SECONDS
            if vm.id in self._cluster.vms_on(target.id):
                yield from self._move_home([vm])

    def _back_up(self) -> Episode:
        vm = self._random_vm(lambda vm: len(vm.disks) > 1 and not vm.snapshots)
        if vm is None or not self._try(TakeSnapshot(vm.id, _BACKUP_NAME)):
            return
        self._simulated.backed_up_vms.add(vm.id)
        yield from self._until_idle(vm.id)
        busy = replace(vm.load, disk_iops=LoadCurve(level=2500.0, noise=0.15), disk_bytes_per_io=65_536.0)
        yield from self._with_load(vm, busy, self._backup_seconds)
        snapshots = self._cluster.vms[vm.id].snapshots if vm.id in self._cluster.vms else ()
        for snapshot in snapshots:
            if snapshot.name == _BACKUP_NAME:
                yield from self._retry_until_accepted(vm.id, DeleteSnapshot(vm.id, snapshot.id))
        self._simulated.backed_up_vms.discard(vm.id)

    def _drain(self) -> Episode:
        node = self._node_to_spare()
        if node is None:
            return
        vms = self._vms_on(node.id)
        if self._try(DrainNode(node.id)):
            yield from self._until(lambda: self._cluster.nodes[node.id].drain is not DrainState.IN_PROGRESS)
            yield 45.0
            if self._try(ResumeNode(node.id)):
                yield from self._move_home(vms)

    def _silence(self) -> Episode:
        node = self._random_node()
        if node is not None:
            self._simulated.silence(node.name)
            yield self._silence_seconds
            self._simulated.answer_again(node.name)

    def _add_disk(self) -> Episode:
        vm = self._random_vm(lambda vm: len(vm.disks) == 1 and not vm.snapshots)
        if vm is None:
            return
        disk = NewDisk(DiskKind.FIXED, _NEW_DISK_NAME, 40 * GIB, vm.disks[0].volume)
        if self._try(AddDisks(vm.id, (disk,), format=True)):
            yield from self._until_idle(vm.id)
            yield 60.0
            disks = self._cluster.vms[vm.id].disks if vm.id in self._cluster.vms else ()
            for added in disks:
                if added.name.partition(".")[0] == _NEW_DISK_NAME:
                    yield from self._retry_until_accepted(vm.id, RemoveDisk(vm.id, added.slot, delete_file=True))

    def _import(self) -> Episode:
        model = self._random_vm(lambda vm: len(vm.disks) == 1 and not vm.snapshots and not vm.anti_affinity)
        if model is None:
            return
        outcome = self._simulated.apply(ImportVm(_exported(model, random_guid(self._random)), then_start=True))
        if outcome.task is None:
            return
        vm = self._cluster.tasks[outcome.task].vm
        yield from self._until_idle(vm)
        yield 90.0
        if self._try(ShutDownVm(vm)):
            yield from self._until_idle(vm)
        self._try(TurnOffVm(vm))
        yield _PAUSE_SECONDS
        yield from self._retry_until_accepted(vm, DeleteVm(vm, delete_files=True))

    def _raise_memory_demand(self) -> Episode:
        vm = self._random_vm(lambda vm: vm.memory.settings.dynamic)
        if vm is not None:
            level = vm.load.memory.usual
            now_seconds = in_seconds(self._simulated.world.now_ns)
            rise = LoadCurve(CurveKind.RAMP, level, 1.3 - level, 45.0, now_seconds, noise=0.01)
            yield from self._with_load(vm, replace(vm.load, memory=rise), 100.0)

    def _crash(self) -> Episode:
        node = self._node_to_spare()
        if node is None:
            return
        vms = self._vms_on(node.id)
        if self._try(CrashNode(node.id)):
            yield from self._until(lambda: is_quiet(self._simulated.world))
            yield 60.0
            self._try(PowerOnNode(node.id))
            yield from self._until(lambda: self._cluster.nodes[node.id].is_up)
            yield _PAUSE_SECONDS
            yield from self._move_home(vms)

    # Steps

    def _try(self, request: Request) -> bool:
        return self._simulated.apply(request).accepted

    def _retry_until_accepted(self, vm: VmId, request: Request) -> Episode:
        """Make a request as soon as it's accepted, and wait for its end."""
        yield from self._until(lambda: vm not in self._cluster.vms or self._try(request))
        yield from self._until_idle(vm)

    def _with_load(self, vm: VirtualMachine, load: Load, seconds: float) -> Episode:
        if self._try(SetLoad(vm.id, load)):
            yield seconds
            yield from self._retry_until_accepted(vm.id, SetLoad(vm.id, vm.load))

    def _move_home(self, vms: Iterable[VirtualMachine]) -> Episode:
        """Move VMs to the owners that these records have. Quiet colleagues leave them where they are."""
        if self.is_quiet:
            return
        for vm in vms:
            self._try(LiveMigrate(vm.id, vm.owner, queue=True))
        yield from self._until(lambda: not self._cluster.tasks)

    def _until_idle(self, vm: VmId) -> Episode:
        yield from self._until(lambda: vm not in self._cluster.vms or self._cluster.vms[vm].task is None)

    def _until(self, is_over: Callable[[], bool]) -> Episode:
        for _ in range(round(_PATIENCE_SECONDS / _POLL_SECONDS)):
            if is_over():
                return
            yield _POLL_SECONDS

    # Choices

    def _random_vm(self, fits: Callable[[VirtualMachine], bool]) -> VirtualMachine | None:
        vms = [vm for vm in self._cluster.vms.values() if vm.is_running and vm.task is None and fits(vm)]
        return self._random.choice(vms) if vms else None

    def _random_node(self, excluded: NodeId | None = None) -> Node | None:
        nodes = [node for node in self._cluster.open_nodes if node.id != excluded]
        return self._random.choice(nodes) if nodes else None

    def _node_to_spare(self) -> Node | None:
        """Return a node to take out, or None while another one is out: no administrator would do that."""
        are_all_up = all(node.state is NodeState.UP for node in self._cluster.nodes.values())
        return self._random_node() if are_all_up else None

    def _vms_on(self, node: NodeId) -> list[VirtualMachine]:
        return [self._cluster.vms[vm] for vm in sorted(self._cluster.vms_on(node))]


class ImperfectProgram(PracticeProgram):
    """On the imperfect cluster, a move lasts for hours, backups and silences for minutes, and a role is stopped."""

    _backup_seconds = 420.0
    _silence_seconds = 240.0

    def _rounds(self) -> Episode:
        large = next(vm for vm in self._cluster.vms.values() if vm.name == LARGE_VM)
        self._try(MoveStorage(large.id, max(self._cluster.volumes)))
        yield _FIRST_PAUSE_SECONDS
        yield from self._play(self._stop_role)
        while True:
            for episode in (self._back_up, self._silence, self._migrate):
                yield from self._play(episode)

    def _stop_role(self) -> Episode:
        """Like Stop Role of Failover Cluster Manager, which saves the VM. Nobody starts it again."""
        vm = next((vm.id for vm in self._cluster.vms.values() if vm.name == STOPPED_VM), None)
        if vm is not None and self._try(SaveVm(vm)):
            yield from self._until_idle(vm)
            with contextlib.suppress(ValueError, KeyError):  # The user may have been quicker.
                self._simulated.stop_role(vm)


def _exported(model: VirtualMachine, guid: str) -> VirtualMachine:
    """Return a VM like the model, as it would come from an export."""
    disk = model.disks[0]
    return replace(
        model,
        name=_IMPORTED_NAME,
        guid=guid,
        state=VmState.OFF,
        assigned_bytes=0,
        disks=(
            replace(
                disk,
                name=disk.name.replace(model.name, _IMPORTED_NAME),
                path=disk.path.replace(model.name, _IMPORTED_NAME),
            ),
        ),
        adapters=tuple(replace(adapter, mac="") for adapter in model.adapters),
    )
