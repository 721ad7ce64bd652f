"""Writes files, and saves and restores the memory of VMs, at the speed of the storage.

`FileWriting` is the base of the procedures that create or copy disks. `open_state_flow` serves saved states,
checkpoints and merges. A transfer on shared storage is a *flow*, which shares bandwidth with all others. One on a
node's own disk only takes a fixed time.
"""

from __future__ import annotations

from collections.abc import Iterable
from math import inf
from typing import TYPE_CHECKING, ClassVar

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind, LunUse, StorageJob, StorageRoute, VirtualDisk
from hvgui.cluster.records.tasks import StorageWork
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.measurements.copy_speeds import copy_speed_on_drives, job_bytes_per_second, san_of
from hvgui.cluster.rules.measurements.time_ranges import WorkKind, storage_work, timed_work
from hvgui.cluster.rules.measurements.timed_jobs import TimedPace, pace_of, route_of
from hvgui.cluster.rules.storage.offloading import NO_OFFLOAD, Offload
from hvgui.cluster.rules.storage.storage_access import Access, disk_access, max_bytes_per_second, volume_access
from hvgui.cluster.values.ids import LunId, NodeId, TaskId, VolumeId
from hvgui.engine.physics.bandwidth import FlowLinks
from hvgui.engine.physics.migration_time import QuickPlan, plan_quick, saved_memory_bytes
from hvgui.engine.state.procedure import Procedure, ProcedureDue, keep, keep_until, seconds_since
from hvgui.engine.state.record_updates import home_of
from hvgui.engine.storage import io as storage_io
from hvgui.engine.storage.io import network_rows, san_rows
from hvgui.requests.checks.migration_checks import own_luns
from hvgui.requests.checks.storage_checks import lost_disk

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

LOCAL_DISK_BYTES_PER_SECOND = 100_000_000.0
"""The write speed of a node's local disk, for VMs without shared storage. An estimate, for a SATA disk of 2009."""


def local_speed(cluster: Cluster, files: Iterable[VirtualDisk]) -> float:
    """Return the bytes per second of a node's own drives with these files: that of earlier copies, or the estimate."""
    return copy_speed_on_drives(cluster, files) or LOCAL_DISK_BYTES_PER_SECOND


class FileWriting(Procedure, frozen=True, kw_only=True):
    """A procedure that writes files one after the other. `written` counts the finished ones."""

    files: tuple[VirtualDisk, ...]
    """The files that have to be written in full, in order."""
    written: int = 0
    flow: int | None = None
    gain: float = 1.0
    """`Offload.gain` of the file in progress."""

    writes_elsewhere: ClassVar[bool] = True
    local_bytes_per_second: ClassVar[float] = LOCAL_DISK_BYTES_PER_SECOND
    """The speed on a node's own disk, unless an earlier copy there tells it."""
    work_kind: ClassVar[WorkKind | None] = WorkKind.COPY
    """None: its time doesn't depend on the speed of the storage."""

    @property
    def now(self) -> VirtualDisk | None:
        """Return the file in progress. None: all are finished."""
        return self.files[self.written] if self.written < len(self.files) else None

    @property
    def new_files(self) -> tuple[VirtualDisk, ...]:
        return self.files

    @property
    def times_sent(self) -> float:
        """How often each byte of its files travels. That is twice if it's read from storage too."""
        return 1.0

    def bytes_of(self, disk: VirtualDisk) -> float:
        """Return how much data has to be sent for a file."""
        return float(disk.file_bytes)

    def unread_bytes(self, world: World, disk: VirtualDisk) -> int:
        """Return how much larger a file can be on the real cluster, because the size of its original wasn't read."""
        del world, disk
        return 0

    def left_bytes(self, world: World) -> float:
        """Return how much of the procedure's files is still to be sent."""
        ahead_bytes = sum(self.bytes_of(file) for file in self.files[self.written :])
        if self.now is None:
            return ahead_bytes
        later_bytes = ahead_bytes - self.bytes_of(self.now)
        if self.flow is not None:
            return later_bytes + world.flows.left_bytes(self.flow, world.now_ns) * self.gain
        seconds = self.local_seconds_left(world)
        if seconds is None:
            return ahead_bytes
        return min(ahead_bytes, later_bytes + seconds * self.bytes_per_second(world))

    def local_seconds_left(self, world: World) -> float | None:
        """Return how long the file in progress still takes on a node's own disk. None: no such file is written."""
        if self.now is None or self.flow is not None:
            return None
        due_ns = world.agenda.time_of(ProcedureDue(self.task, self.stamp))
        return None if due_ns is None else max(0.0, -seconds_since(world, due_ns))

    def bytes_per_second(self, world: World) -> float:
        """Return how fast the file in progress gets done."""
        if self.flow is not None:
            return world.flows.sharing.rates[self.flow] * self.gain
        if self.now is None:
            return self.local_bytes_per_second
        return self.paced_offload(world, self.now).local_bytes_per_second(self.drive_speed(world, self.now))

    def local_traffic(self, world: World) -> float:
        """Return the bytes per second that a node's own disk is shown to take. ReFS writes none of the zeros."""
        if self.now is None:
            return self.local_bytes_per_second
        if self.pace(world, self.now) is not None and not self.offload(world, self.now).is_metadata_only:
            return self.bytes_per_second(world)
        return self.drive_speed(world, self.now)

    def drive_speed(self, world: World, disk: VirtualDisk) -> float:
        """Return how fast the data of a file is sent on a node's own disk."""
        copy_speed = copy_speed_on_drives(world.cluster, self.touched(world, disk))
        if copy_speed is None or self.work_kind is None:
            return self.local_bytes_per_second
        # The speed of earlier copies counts each byte of a file once, also if it's both read and written.
        return copy_speed * self.times_sent

    def offload(self, world: World, disk: VirtualDisk) -> Offload:
        """Return what the file system or the array does for a file by itself."""
        del world, disk
        return NO_OFFLOAD

    def route(self, world: World, disk: VirtualDisk) -> StorageRoute | None:
        """Return the route of a file. None: such work isn't timed on a real cluster."""
        if self.work_kind is WorkKind.ZEROS:
            return route_of(world.cluster, StorageJob.ZEROS, disk, ())
        return None

    def pace(self, world: World, disk: VirtualDisk) -> TimedPace | None:
        """Return how fast earlier jobs on the route of a file were. None: none was timed."""
        job_bytes = sum(file.file_bytes for file in self.files)
        return pace_of(world.cluster, disk, self.route(world, disk), job_bytes)

    def paced_offload(self, world: World, disk: VirtualDisk) -> Offload:
        """Return `offload`, unless timed jobs have shown how fast this really is."""
        pace = self.pace(world, disk)
        return self.offload(world, disk) if pace is None else pace.as_offload(self.times_sent)

    def storage_work(self, world: World, disk: VirtualDisk, kind: WorkKind) -> StorageWork | None:
        """Return how long a file may take on the real cluster. None: its time rests on no guess."""
        route = self.route(world, disk)
        pace = self.pace(world, disk)
        unread_bytes = self.unread_bytes(world, disk)
        if route is not None and pace is not None:
            return timed_work(world.cluster, disk, unread_bytes, route, pace)
        return storage_work(world.cluster, kind, disk, disk.file_bytes, self.offload(world, disk), unread_bytes, route)

    def flow_links(self, world: World, disk: VirtualDisk) -> FlowLinks | None:
        """Return the links that a file's traffic uses. None: only the node's own disk."""
        if self.paced_offload(world, disk).is_inside_array:
            return _array_link(world, disk)
        return self.limiting_links(world, disk)

    def saying(self, disk: VirtualDisk) -> str:
        """Return the task's progress message."""
        return f"{disk.name} is being written"

    def limiting_links(self, world: World, disk: VirtualDisk) -> tuple[int, int] | None:
        """Return the storage paths that limit the speed. None: only the node's own disk does."""
        return links_to(world, self.source, disk)

    def most_rate(self, world: World, disk: VirtualDisk) -> float:
        """Return the maximum speed regardless of the storage path."""
        del world, disk
        return inf

    def touched(self, world: World, disk: VirtualDisk) -> tuple[VirtualDisk, ...]:
        """Return the file that is written, and those that are read for it."""
        del world
        return (disk,)

    def cap(self, world: World, disk: VirtualDisk) -> float:
        """Return the maximum speed, taking storage latency into account."""
        touched = self.touched(world, disk)
        with_latency = max_bytes_per_second(world.cluster, touched)
        # The speed of earlier copies counts each byte of a file once, also if it's both read and written.
        times_sent = max(1.0, self.bytes_of(disk) / max(1, disk.file_bytes))
        as_earlier = job_bytes_per_second(world.cluster, touched) * times_sent
        if self.pace(world, disk) is not None:
            as_earlier = inf
        offloaded = self.paced_offload(world, disk).max_bytes_per_second
        return min(self.most_rate(world, disk), with_latency, as_earlier, offloaded)

    def file_written(self, world: World, disk: VirtualDisk) -> None:
        """Called when a file has been written."""

    def complete(self, world: World) -> None:
        """Continue after all files have been written."""
        raise NotImplementedError

    def timer(self, world: World) -> None:
        self._write_next_file(world)

    def flow_ended(self, world: World) -> None:
        self._write_next_file(world)

    def storage_changed(self, world: World) -> None:
        disk = self.now
        if disk is None or self.flow is None:
            return
        links = self.flow_links(world, disk)
        sharing = world.flows.sharing
        present = (sharing.links_of[self.flow], sharing.caps[self.flow])
        if links is not None and (links, self.cap(world, disk)) != present:
            left = world.flows.left_bytes(self.flow, world.now_ns) * self.gain
            world.flows.close(self.flow)
            _open_flow(world, replace(self, flow=None), disk, links, left)

    def elsewhere_lost(self, world: World) -> str:
        disk = self.now
        if disk is not None:
            return lost_disk(world.cluster, self.source, disk)
        return ""

    def close_flow(self, world: World) -> None:
        """Stop writing."""
        if self.flow is not None:
            world.flows.close(self.flow)

    def _write_next_file(self, world: World) -> None:
        self.close_flow(world)
        self.file_written(world, self.files[self.written])
        write(world, replace(self, flow=None, written=self.written + 1))


def stop_writing(world: World, cause: str, *, volume: VolumeId | None = None, lun: LunId | None = None) -> None:
    """Fail the tasks that are creating files on a volume or LUN, before it's repurposed."""

    def is_there(file: VirtualDisk) -> bool:
        return file.volume == volume if volume is not None else file.lun == lun

    # The newest first: the end of one lets the next in the queue begin.
    for task in sorted(world.procedures, reverse=True):
        procedure = world.procedures.get(task)
        if procedure is not None and any(is_there(file) for file in procedure.new_files):
            procedure.new_files_lost(world, cause)


def lun_taken(world: World, procedure: Procedure) -> str:
    """Return why a LUN can't take the new files anymore, as a sentence fragment. Empty: it can."""
    cluster = world.cluster
    for lun in (cluster.luns[file.lun] for file in procedure.new_files if file.lun is not None):
        others = [cluster.vms[vm] for vm in cluster.vms_on_lun(lun.id) if vm != procedure.vm]
        is_raw = any(disk.lun == lun.id and disk.kind is DiskKind.PHYSICAL for vm in others for disk in vm.disks)
        if lun.use is LunUse.WITNESS or is_raw or any(vm.owner != procedure.target for vm in others):
            return f"{lun.name} was put to another use"
    return ""


def write(world: World, procedure: FileWriting) -> None:
    """Begin the next file, or finish if there is none."""
    disk = procedure.now
    if disk is None:
        cause = lun_taken(world, procedure)
        if cause:
            procedure.new_files_lost(world, cause)
        else:
            procedure.complete(world)
        return
    task = world.cluster.tasks[procedure.task]
    world.cluster.put(replace(task, pass_number=procedure.written + 1, message=procedure.saying(disk)))
    if procedure.work_kind is not None:
        _note_work(world, procedure.task, procedure.storage_work(world, disk, procedure.work_kind))
    elif task.storage_work:
        # This part has a fixed time, which is added to both ends of the task's range.
        seconds = procedure.bytes_of(disk) / procedure.local_bytes_per_second
        fixed = replace(task.storage_work[-1], size_bytes=0, unread_bytes=0, low_seconds=seconds, high_seconds=seconds)
        world.cluster.put(replace(world.cluster.tasks[task.id], storage_work=(*task.storage_work, fixed)))
    links = procedure.flow_links(world, disk)
    if links is None:
        rate = procedure.paced_offload(world, disk).local_bytes_per_second(procedure.drive_speed(world, disk))
        keep_until(world, procedure, procedure.bytes_of(disk) / rate)
    else:
        _open_flow(world, procedure, disk, links, procedure.bytes_of(disk))


def _note_work(world: World, task_id: TaskId, work: StorageWork | None) -> None:
    """Note in the task how long this may take on a real cluster."""
    task = world.cluster.tasks.get(task_id)
    if work is not None and task is not None:
        world.cluster.put(replace(task, storage_work=(*task.storage_work, work)))


def _open_flow(world: World, procedure: FileWriting, disk: VirtualDisk, links: FlowLinks, left_bytes: float) -> None:
    gain = procedure.paced_offload(world, disk).gain
    flow = world.flows.open(procedure.task, links, procedure.cap(world, disk))
    world.flows.carry(flow, left_bytes / gain, world.now_ns)
    storage_io.share(world)
    keep(world, replace(procedure, flow=flow, gain=gain))


def _array_link(world: World, disk: VirtualDisk) -> FlowLinks | None:
    """Return the link that stands for the storage system of a file."""
    san = san_of(world.cluster, disk)
    return None if san is None else (world.rows.san(san.id),)


def links_to(world: World, node: NodeId, disk: VirtualDisk) -> tuple[int, int] | None:
    """Return the paths that limit the speed between a node and a file. None: the file is on the node's own disk."""
    cluster = world.cluster
    volume = cluster.volumes[disk.volume] if disk.volume is not None else None
    lun_id = volume.lun if volume is not None else disk.lun
    if lun_id is None:
        return None
    if volume is not None and volume_access(cluster, node, volume) is Access.REDIRECTED:
        return network_rows(world, node, volume.coordinator)
    san = cluster.luns[lun_id].san
    return san_rows(world, node, san)


# Saved states and merges


def saved_state_plan(cluster: Cluster, vm: VirtualMachine) -> QuickPlan:
    """Return the cost of saving and restoring a VM."""
    timings = cluster.profile.timings
    return plan_quick(saved_memory_bytes(vm, timings), timings, moves_owner=bool(own_luns(cluster, vm)))


def is_state_inaccessible(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether the VM's owner can't access one of its disks at the moment."""
    return any(
        disk_access(cluster, vm.owner, disk) is not Access.DIRECT for disk in vm.disks if disk.local_node is None
    )


def open_state_flow(
    world: World, task: TaskId, vm: VirtualMachine, size_bytes: float | None = None, offload: Offload = NO_OFFLOAD
) -> int | None:
    """Begin to write or read a VM's saved state, or to merge `size_bytes`. None: its disks aren't on a SAN."""
    kind = WorkKind.MERGE
    if size_bytes is None:
        kind = WorkKind.SAVED_STATE
        size_bytes = float(saved_state_plan(world.cluster, vm).state_bytes)
    if vm.disks:
        _note_work(world, task, storage_work(world.cluster, kind, vm.disks[0], round(size_bytes), offload))
    links = _state_links(world, vm, offload)
    if links is None:
        return None
    flow = world.flows.open(task, links, _state_cap(world, vm, offload))
    world.flows.carry(flow, size_bytes / offload.gain, world.now_ns)
    world.pending.transfer_began()
    return flow


def reroute_state_flow(
    world: World, procedure: Procedure, flow: int | None, offload: Offload = NO_OFFLOAD
) -> int | None:
    """Continue over another path or at another speed, because the access to the storage has changed."""
    vm = world.cluster.vms[procedure.vm]
    links = _state_links(world, vm, offload)
    cap = _state_cap(world, vm, offload)
    if flow is None or links is None:
        return flow
    sharing = world.flows.sharing
    if links == sharing.links_of[flow] and cap == sharing.caps[flow]:
        return flow
    left = world.flows.left_bytes(flow, world.now_ns)
    world.flows.close(flow)
    flow = world.flows.open(procedure.task, links, cap)
    world.flows.carry(flow, left, world.now_ns)
    storage_io.share(world)
    return flow


def transfer_state(world: World, procedure: Procedure, vm: VirtualMachine) -> None:
    """Let a procedure write or read a VM's saved state: through its `flow`, or by its timer on a node's own disk."""
    flow = open_state_flow(world, procedure.task, vm)
    if flow is None:
        keep_until(world, procedure, local_seconds(world.cluster, vm))
    else:
        keep(world, replace(procedure, flow=flow))


def reroute_transfer(world: World, procedure: Procedure, flow: int | None, offload: Offload = NO_OFFLOAD) -> None:
    """Reroute a procedure's `flow`, and keep the one that takes its place."""
    new_flow = reroute_state_flow(world, procedure, flow, offload)
    if new_flow != flow:
        keep(world, replace(procedure, flow=new_flow))


def _state_cap(world: World, vm: VirtualMachine, offload: Offload) -> float:
    as_earlier = job_bytes_per_second(world.cluster, vm.disks)
    return min(max_bytes_per_second(world.cluster, vm.disks), as_earlier, offload.max_bytes_per_second)


def _state_links(world: World, vm: VirtualMachine, offload: Offload) -> FlowLinks | None:
    """Return the links that limit the speed: path and SAN, or the cluster network for redirected access."""
    cluster = world.cluster
    home = home_of(world.cluster, vm)
    if home is None:
        return None
    volume, lun = home
    if offload.is_inside_array:
        return (world.rows.san(lun.san),)
    if volume is not None and volume_access(cluster, vm.owner, volume) is Access.REDIRECTED:
        detour = network_rows(world, vm.owner, volume.coordinator)
        if detour is not None:
            return detour
    return san_rows(world, vm.owner, lun.san, reads=vm.state in (VmState.RESTORING, VmState.STARTING))


def local_seconds(cluster: Cluster, vm: VirtualMachine) -> float:
    """Return the time needed to write or read a VM's saved state on the node's own disk."""
    return saved_state_plan(cluster, vm).state_bytes / local_speed(cluster, vm.disks[:1])
