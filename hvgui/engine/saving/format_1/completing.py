"""Adds to a world that was saved in format 1 what only today's rules can work out."""

from math import inf

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import FOLDER_USES, VmFolder
from hvgui.cluster.records.vms import VirtualMachine, first_virtual_disk
from hvgui.cluster.rules.measurements.copy_speeds import ASSUMED_DRIVE_BYTES_PER_SECOND, copy_speed_on_drives, san_of
from hvgui.cluster.rules.storage.offloading import Offload
from hvgui.engine.cluster_service.retries import add_missing_expiries
from hvgui.engine.saving.format_1.worded_gaps import record_worded_gaps
from hvgui.engine.state.procedure import ProcedureDue, seconds_since
from hvgui.engine.state.world import World
from hvgui.engine.storage.transfers import FileWriting, open_flow

_TIMED_SHARE = 0.25
"""What a timed job took at most of its destination."""


def complete_world(world: World) -> None:
    """Finish the migration of a restored world."""
    record_worded_gaps(world.cluster)
    _record_local_folders(world.cluster)
    add_missing_expiries(world)  # Up to 0.3, the periods of failovers had no timers.
    for procedure in list(world.procedures.values()):
        if isinstance(procedure, FileWriting):
            _turn_timer_into_flow(world, procedure)


def _record_local_folders(cluster: Cluster) -> None:
    """Up to 0.13, a folder on a node's own drive was only among the VM's local files."""
    for vm in list(cluster.vms.values()):
        if folders := _unrecorded_folders(vm):
            cluster.put(replace(vm, folders=(*vm.folders, *folders)))


def _unrecorded_folders(vm: VirtualMachine) -> list[VmFolder]:
    first = first_virtual_disk(vm)
    if first is not None and first.local_node is not None:
        return []
    recorded = {folder.use for folder in vm.folders}
    files = {file.use: file for file in reversed(vm.local_files)}
    uses = (use for use in FOLDER_USES if use in files and use not in recorded)
    return [VmFolder(use, files[use].path, local_node=files[use].node) for use in uses]


def _turn_timer_into_flow(world: World, writing: FileWriting) -> None:
    """Up to 0.11, a file on a node's own drive waited for a timer. What was left of it is sent like any other file."""
    disk = writing.now
    due_ns = world.agenda.time_of(ProcedureDue(writing.task, writing.stamp))
    if disk is None or writing.flow is not None or due_ns is None:
        return
    left_seconds = -seconds_since(world, due_ns)
    left_bytes = min(writing.bytes_of(disk), left_seconds * _timer_bytes_per_second(world, writing, disk))
    without_timer = replace(writing, stamp=writing.stamp + 1)
    open_flow(world, without_timer, writing.flow_plan(world, disk), left_bytes)


def _timer_bytes_per_second(world: World, writing: FileWriting, disk: VirtualDisk) -> float:
    """Return the speed for which the timer was set."""
    cluster = world.cluster
    if writing.most_rate(world, disk) < inf:
        return writing.most_rate(world, disk)
    is_clone = cluster.tasks[writing.task].kind is TaskKind.CLONE
    times_sent = 2.0 if is_clone else 1.0
    copy_speed = copy_speed_on_drives(cluster, (disk,) if is_clone else writing.touched(world, disk))
    drive_speed = ASSUMED_DRIVE_BYTES_PER_SECOND if copy_speed is None else copy_speed * times_sent
    offload = writing.offload(world, disk)
    if pace := writing.pace(world, disk):
        san = san_of(cluster, disk)
        paced_speed = pace.usual * times_sent
        traffic = min(paced_speed, inf if san is None else _TIMED_SHARE * san.bytes_per_second)
        offload = Offload(paced_speed / traffic, traffic)
    return offload.local_bytes_per_second(drive_speed) / times_sent
