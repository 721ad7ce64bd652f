"""Forecasts how a request changes the memory of VMs, and what a request on snapshots writes and frees."""

import time
from collections.abc import Callable

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import Snapshot, by_id, deleted, file_bytes
from hvgui.cluster.records.vms import VirtualMachine, VmState, beside_checkpoint_memory, memory_file_bytes
from hvgui.cluster.results.time_range import duration_text
from hvgui.cluster.rules.measurements.time_ranges import time_range_of
from hvgui.cluster.rules.storage.volume_space import known_room, places_of
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_bytes, in_seconds, nanoseconds
from hvgui.engine import run
from hvgui.engine.dynamic_memory import demand_of
from hvgui.engine.procedures.vms.snapshots import MergeProcedure
from hvgui.engine.state.world import Recorder, World
from hvgui.lab.forecasts.answers.guessed_times import doubt_of
from hvgui.lab.forecasts.answers.interruptions import interruption_text
from hvgui.lab.forecasts.deadlines import HORIZON_SECONDS
from hvgui.lab.forecasts.nodes.cluster_wide import affects_whole_cluster
from hvgui.lab.messages.frames import MemoryCourse, SnapshotForecast
from hvgui.requests.checks.disks.merging import merging_of, why_pending
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import DeleteSavedState, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad, SetMemory
from hvgui.requests.vms.snapshots import (
    ApplySnapshot,
    DeleteSnapshot,
    RevertVm,
    TakeSnapshot,
    memory_to_keep,
    rest_after,
)
lazy from hvgui.requests.difference.returns import foresee_return, restored_settings_text

FOLLOWED_SECONDS = 60.0
"""How far ahead memory is forecast."""

_MAX_SECONDS = 1.0
"""Processor time after which the forecast stops waiting for remaining work."""


class MemoryRecorder(Recorder):
    """Records the memory of one node's VMs for a minute. `may_skip`: the engine may jump over quiet seconds."""

    def __init__(self, world: World, node: NodeId | None, vm: VmId | None, *, may_skip: bool = False) -> None:
        super().__init__()
        self._node = node
        self._vm = vm
        self._vms = () if node is None else world.cluster.vms_on(node)
        self._until_ns = world.now_ns + int(FOLLOWED_SECONDS * 1e9)
        self._times: list[float] = []
        self._rows: list[list[int]] = []
        self._demands: list[float] = []
        self.ignores_progress = may_skip
        self.every_seconds = 0 if may_skip else 1

    def tick(self, world: World) -> None:
        """Record the memory of this moment."""
        if self._node is None or world.now_ns > self._until_ns:
            return
        self._times.append(in_seconds(world.now_ns))
        vms = world.cluster.vms
        self._rows.append([vms[vm].assigned_bytes if vm in vms else 0 for vm in self._vms])
        demand_bytes = 0.0 if self._vm is None else float(demand_of(world)[self._vm])
        self._demands.append(demand_bytes)

    def course(self) -> MemoryCourse | None:
        """Return the recorded values. None: nothing was recorded."""
        if self._node is None or not self._times:
            return None
        return MemoryCourse(
            node=self._node,
            times_seconds=np.array(self._times),
            vms=self._vms,
            assigned_bytes=np.array(self._rows, dtype=np.float64),
            demand_bytes=np.array(self._demands),
        )


def recorder_for(world: World, request: Request) -> MemoryRecorder:
    """Return a recorder that records memory if the request changes any."""
    if isinstance(request, SetMemory | SetLoad | StartVm):
        vm = world.cluster.vms.get(request.vm)
        if vm is not None:
            return MemoryRecorder(world, vm.owner, vm.id)
    # Whether the whole cluster has come to rest is checked in each second. Other requests end with their task.
    return MemoryRecorder(world, None, None, may_skip=not affects_whole_cluster(request))


def forecast_snapshot_request(
    world: World, request: Request, clock: Callable[[], float] = time.thread_time
) -> SnapshotForecast | None:
    """Return the forecast, without changing the simulation. None: the request isn't on snapshots, or is refused."""
    if not isinstance(request, TakeSnapshot | ApplySnapshot | RevertVm | DeleteSnapshot):
        return None
    fork = world.fork()
    vm = fork.cluster.vms.get(request.vm)
    if vm is None:
        return None
    used_before_bytes = _used_bytes(world.cluster, vm.id)
    recorder = Recorder()
    if not run.apply(fork, request, recorder).accepted:
        return None
    if isinstance(request, DeleteSnapshot):
        freed_bytes = used_before_bytes - _used_bytes(fork.cluster, vm.id)
        return _merge_forecast(fork, vm.id, freed_bytes, recorder, clock() + _MAX_SECONDS, clock)
    takes_snapshot = isinstance(request, TakeSnapshot) or (isinstance(request, ApplySnapshot) and request.takes_first)
    written_bytes = memory_to_keep(vm, world.cluster) if takes_snapshot else 0
    freed_bytes = 0 if takes_snapshot else max(0, used_before_bytes - _used_bytes(fork.cluster, vm.id))
    snapshot = _applied_snapshot(vm, request)
    released_bytes = 0
    restores = ""
    if snapshot is not None:
        changes = foresee_return(world.cluster, vm.id, snapshot.id, keeps_present=takes_snapshot)
        restores = restored_settings_text(changes)
        # The VM stops, and only keeps a memory file if the snapshot has one.
        released_bytes = memory_file_bytes(world.cluster.profile, vm) - snapshot.memory_bytes
    place_name = ""
    free_bytes = 0
    # Without a snapshot to take, the fork has the result already.
    counted_in = world.cluster if takes_snapshot else fork.cluster
    written_beside = beside_checkpoint_memory(vm, vm.disks) if written_bytes else vm.disks[:1]
    for place in places_of(counted_in, written_beside):
        room_bytes = known_room(counted_in, place)
        if room_bytes is None:
            continue
        place_name = place.name_in(counted_in)
        free_bytes = room_bytes
        if takes_snapshot:
            free_bytes = max(0, free_bytes - written_bytes + released_bytes)
    return SnapshotForecast(
        written_bytes=written_bytes,
        freed_bytes=freed_bytes,
        place=place_name,
        free_bytes=free_bytes,
        rests="" if snapshot is None else f"{vm.name} {rest_after(snapshot)}",
        interrupts="" if isinstance(request, TakeSnapshot) else interruption_text(world.cluster, vm),
        restores=restores,
    )


def _applied_snapshot(vm: VirtualMachine, request: Request) -> Snapshot | None:
    if not isinstance(request, ApplySnapshot | RevertVm):
        return None
    snapshot = request.snapshot if isinstance(request, ApplySnapshot) else vm.base_snapshot
    return by_id(vm.snapshots)[snapshot]


def _used_bytes(cluster: Cluster, vm_id: VmId) -> int:
    """Return the size of the files of a VM and its snapshots, and of detached disks: a disk that it loses is kept."""
    vm = cluster.vms[vm_id]
    disks = (*vm.disks, *(detached.disk for detached in cluster.detached_disks.values()))
    return sum(disk.file_bytes for disk in disks) + sum(file_bytes(snapshot) for snapshot in vm.snapshots)


def _merge_forecast(
    fork: World, vm_id: VmId, freed: int, recorder: Recorder, deadline: float, clock: Callable[[], float]
) -> SnapshotForecast:
    """Simulate the merges that follow, stopping the VM if they are waiting for that."""
    if not deleted(fork.cluster.vms[vm_id].snapshots):
        return SnapshotForecast(freed_bytes=freed)
    why_waiting = ""
    if fork.cluster.vms[vm_id].task is None:
        problem = why_pending(fork.cluster, fork.cluster.vms[vm_id])
        why_waiting = problem.message if problem is not None else ""
        if problem is not None and problem.code == "not-off":
            _turn_off(fork, vm_id, recorder)
    vm = fork.cluster.vms[vm_id]
    if vm.task is None:
        return SnapshotForecast(freed_bytes=freed, merge_waits=why_waiting)
    began_ns = fork.now_ns
    sizes: dict[int, tuple[int, int]] = {}
    # By task: the bytes that it moves and frees.

    def is_over() -> bool:
        task = fork.cluster.vms[vm_id].task
        procedure = fork.procedures.get(task) if task is not None else None
        if isinstance(procedure, MergeProcedure) and procedure.task not in sizes:
            vm = fork.cluster.vms[vm_id]
            merging = merging_of(vm, by_id(vm.snapshots)[procedure.snapshot])
            sizes[procedure.task] = (merging.moved_bytes, merging.freed_bytes)
        return procedure is None or clock() >= deadline

    is_over()  # This notes the merge that is already running.
    run.advance_to(fork, fork.now_ns + nanoseconds(HORIZON_SECONDS), recorder, is_over)
    seconds = None
    merge_range = None
    if fork.cluster.vms[vm_id].task is None:
        seconds = in_seconds(fork.now_ns - began_ns)
        merge_range = time_range_of(fork.cluster, (task for task in recorder.tasks if task.id in sizes), seconds)
    return SnapshotForecast(
        freed_bytes=freed,
        merge_bytes=sum(moved for moved, _ in sizes.values()),
        merge_freed_bytes=sum(freed for _, freed in sizes.values()),
        merge_seconds=seconds,
        merge_range=merge_range,
        merge_waits=why_waiting,
    )


def _turn_off(fork: World, vm_id: VmId, recorder: Recorder) -> None:
    """Stop the VM, as a user would have to before its files can be merged."""
    saved = fork.cluster.vms[vm_id].state is VmState.SAVED
    run.apply(fork, DeleteSavedState(vm_id) if saved else TurnOffVm(vm_id), recorder)


def snapshot_forecast_text(seen: SnapshotForecast) -> str:
    """Return the forecast as sentences."""
    sentences = [text for text in (seen.rests, seen.interrupts, seen.restores) if text]
    if seen.written_bytes:
        sentences.append(f"{format_bytes(seen.written_bytes)} of memory will be saved.")
    if seen.freed_bytes:
        sentences.append(f"{format_bytes(seen.freed_bytes)} will be freed immediately.")
    if seen.place:
        sentences.append(f"{seen.place} will have {format_bytes(seen.free_bytes)} of free space.")
    if seen.merge_bytes or seen.merge_waits:
        sentences.append(_merge_text(seen))
    return " ".join(sentences)


def _merge_text(snapshots: SnapshotForecast) -> str:
    when = "Its files will be merged immediately."
    if snapshots.merge_waits:
        when = f"Its files will be merged later. {snapshots.merge_waits}"
    if not snapshots.merge_bytes:
        return when
    length = "more than a day"
    if snapshots.merge_seconds is not None:
        length = duration_text(snapshots.merge_seconds, snapshots.merge_range)
    frees = ""
    if snapshots.merge_freed_bytes:
        frees = f", which will free {format_bytes(snapshots.merge_freed_bytes)}"
    text = f"{when} Merging will copy {format_bytes(snapshots.merge_bytes)} and take {length}{frees}."
    return f"{text} {doubt_of(snapshots.merge_range)}".rstrip()
