"""Corrects what the lab knows about storage systems and volumes."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import NodeDrive, San
from hvgui.cluster.rules.knowledge.corrected_records import with_copy_speeds
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.sources import note_correction, note_entered
from hvgui.cluster.rules.knowledge.volume_facts import note_entered_use
from hvgui.cluster.rules.measurements.copy_speeds import drive_bytes_per_second, drive_with_copies
from hvgui.cluster.rules.measurements.timed_jobs import storage_with_job
from hvgui.cluster.rules.storage.node_drives import drive_title
from hvgui.cluster.rules.storage.storage_access import path_bytes_per_second
from hvgui.cluster.values.units import format_bytes, format_rate, format_seconds
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.event_details import about_san, about_volumes
from hvgui.engine.storage.transfers import reroute_all
from hvgui.requests.storage.correct_speed_and_space import (
    CorrectDriveSpace,
    CorrectSanSpeed,
    CorrectVolumeSize,
    EnterCopyTime,
    EnterJobTime,
    SetFileSystem,
    SetOdx,
    entered_drive,
)

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(CorrectSanSpeed)
def _correct_speed(world: World, request: CorrectSanSpeed) -> None:
    before = world.cluster.sans[request.san]
    san = replace(before, iops=request.iops or before.iops)
    if request.bytes_per_second:
        # The user's word replaces what earlier jobs have shown.
        san = replace(san, bytes_per_second=request.bytes_per_second, copy_speeds=(), timed_jobs=())
    _put_with_speed(world, san)
    speed = f"{format_rate(san.bytes_per_second)} and {san.iops:,.0f} IOPS"
    world.log_event("input-corrected", f"The speed of {san.name} was corrected to {speed}", details=about_san(san.id))
    reroute_all(world)


@handles(EnterCopyTime)
def _enter_copy_time(world: World, request: EnterCopyTime) -> None:
    took = f"{format_bytes(request.size_bytes)} took {format_seconds(request.took_seconds)}"
    if request.san is None:
        drive = entered_drive(world.cluster, request.node, request.drive)
        _put_drive(world, drive_with_copies(drive, (request.bytes_per_second,)), "An earlier copy", took)
        return
    record = with_copy_speeds(world.cluster.record(), request.san, (request.bytes_per_second,))
    san = next(san for san in record.sans if san.id == request.san)
    _put_with_speed(world, san)
    world.cluster.put(record.sources)
    world.log_event("input-corrected", f"An earlier copy on {san.name} was entered: {took}", details=about_san(san.id))
    reroute_all(world)


@handles(EnterJobTime)
def _enter_job_time(world: World, request: EnterJobTime) -> None:
    cluster = world.cluster
    took = f"{format_bytes(request.size_bytes)} took {format_seconds(request.took_seconds)}"
    if request.volume is None:
        drive = entered_drive(cluster, request.node, request.drive)
        _put_drive(world, storage_with_job(drive, request.timed_job(cluster)), "A job", took)
        return
    volume = cluster.volumes[request.volume]
    san = cluster.sans[cluster.luns[volume.lun].san]
    cluster.put(storage_with_job(san, request.timed_job(cluster)))
    world.log_event("input-corrected", f"A job on {volume.name} was entered: {took}", details=about_volumes(volume))
    reroute_all(world)


def _put_drive(world: World, drive: NodeDrive, work: str, took: str) -> None:
    """Keep a drive that has learned a speed. `work` and `took` say from what."""
    _keep_drive(world, drive)
    text = f"{work} on {drive_title(world.cluster, drive)} was entered: {took}"
    world.log_event("input-corrected", text, node=drive.node)
    reroute_all(world)


def _keep_drive(world: World, drive: NodeDrive) -> None:
    """Keep a drive, and give it its speed. One that had no record becomes a device of its own."""
    is_new = drive.key not in world.cluster.node_drives
    world.cluster.put(drive)
    if is_new:
        record_updates.renumber_links(world)
    world.flows.sharing.set_capacity(world.rows.drive(drive.node, drive), drive_bytes_per_second(drive))


def _put_with_speed(world: World, san: San) -> None:
    cluster = world.cluster
    sharing = world.flows.sharing
    before = cluster.sans[san.id]
    cluster.put(san)
    sharing.set_capacity(world.rows.san(san.id), san.bytes_per_second if san.up else 0.0)
    for node in cluster.nodes:
        # A path that has failed once has a record, with the speed that the SAN had then.
        path = cluster.paths.get((node, san.id))
        if path is not None and path.bytes_per_second == before.bytes_per_second:
            cluster.put(replace(path, bytes_per_second=san.bytes_per_second))
        sharing.set_capacity(world.rows.path(node, san.id), path_bytes_per_second(cluster, node, san.id))


@handles(SetOdx)
def _set_odx(world: World, request: SetOdx) -> None:
    san = replace(world.cluster.sans[request.san], odx=request.supported)
    world.cluster.put(san)
    text = f"ODX of {san.name} was turned {'on' if request.supported else 'off'}"
    world.log_event("input-corrected", text, details=about_san(san.id))
    reroute_all(world)


@handles(SetFileSystem)
def _set_file_system(world: World, request: SetFileSystem) -> None:
    volume = replace(world.cluster.volumes[request.volume], file_system=request.file_system)
    world.cluster.put(volume)
    world.pending.storage_changed(volume.lun)
    text = f"The file system of {volume.name} was set to {request.file_system.value}"
    world.log_event("input-corrected", text, details=about_volumes(volume))
    reroute_all(world)


@handles(CorrectDriveSpace)
def _correct_drive(world: World, request: CorrectDriveSpace) -> None:
    cluster = world.cluster
    drive = request.outcome(cluster)
    _keep_drive(world, drive)
    reroute_all(world)
    world.pending.vm_changed(*cluster.vms_on(drive.node))
    world.pending.placement_changed()
    text = f"The free space of {drive_title(cluster, drive)} was corrected to {format_bytes(request.free_bytes)}"
    world.log_event("input-corrected", text, node=drive.node)


@handles(CorrectVolumeSize)
def _correct_size(world: World, request: CorrectVolumeSize) -> None:
    cluster = world.cluster
    volume = replace(cluster.volumes[request.volume], size_bytes=request.size_bytes, is_size_assumed=False)
    if request.free_bytes is not None:
        volume = replace(volume, used_bytes=volume.size_bytes - request.free_bytes, is_use_estimated=False)
        note_entered_use(cluster, volume)
        world.pending.storage_changed(volume.lun)
    cluster.put(volume)
    if source_of(cluster, Input.VOLUME_SIZE, volume).is_known:
        note_correction(cluster, Input.VOLUME_SIZE, volume)
    else:
        note_entered(cluster, Input.VOLUME_SIZE, volume)
    cluster.put(replace(cluster.luns[volume.lun], size_bytes=volume.size_bytes))
    world.pending.placement_changed()
    world.log_event(
        "input-corrected",
        f"The capacity of {volume.name} was corrected to {format_bytes(volume.size_bytes)}",
        details=about_volumes(volume),
    )
