"""Carries out requests on Cluster Shared Volumes and LUNs."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.storage import DetachedDisk, Lun, LunUse, Volume, VolumeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.storage.storage_access import is_working, reaches_lun
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import LunId, SanId, VolumeId
from hvgui.cluster.values.names import unique_name
from hvgui.engine.procedures.vms import lifecycle
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.event_details import about_luns, about_volumes
from hvgui.engine.storage.coordinators import COORDINATOR_MOVE_SECONDS, change_coordinator, move_lun
from hvgui.engine.storage.transfers import stop_writing
from hvgui.requests.storage.shared_volumes import (
    AddFileShare,
    AddSharedVolume,
    BringVolumeOnline,
    CreateLun,
    EnableSharedVolumes,
    LeaveRequest,
    MoveCoordinator,
    MoveLun,
    RemoveSharedVolume,
    TakeVolumeOffline,
    TurnOffMaintenance,
    TurnOffRedirectedAccess,
    TurnOnMaintenance,
    TurnOnRedirectedAccess,
    next_lun_id,
    users_of,
)
lazy from hvgui.cluster.rules.storage.new_files import new_root

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def enable(world: World) -> None:
    """Enable Cluster Shared Volumes."""
    world.cluster.enable_shared_volumes()
    world.log_event("csv-enabled", f"Cluster Shared Volumes were enabled in {world.cluster.name}")


def add(world: World, lun_id: LunId, share: str = "") -> None:
    """Turn a LUN into a Cluster Shared Volume or an SMB 3 share. Files on it are kept."""
    stop_writing(world, f"{world.cluster.luns[lun_id].name} was put to another use", lun=lun_id)
    cluster = world.cluster
    lun = world.cluster.luns[lun_id]
    able = [node for node in cluster.nodes if is_working(cluster, node) and reaches_lun(cluster, node, lun)]
    coordinator = lun.owner if lun.owner in able and lun.owner is not None else able[0]
    used = cluster.lun_used_bytes(lun_id)
    name = share.rpartition("\\")[2] if share else ""
    if not name or any(volume.name.lower() == name.lower() for volume in cluster.volumes.values()):
        name = _free_name(world)
    volume = Volume(VolumeId(cluster.last_volume_id + 1), name, lun_id, coordinator, lun.size_bytes, used, share=share)
    cluster.put(volume)
    cluster.put(replace(lun, use=LunUse.SHARED_VOLUME, owner=coordinator, contents=None))
    lun_path = new_root(cluster, StoragePlace(lun=lun_id))
    for key in [key for key, detached in cluster.detached_disks.items() if detached.disk.lun == lun_id]:
        _relocate(world, cluster.detached_disks[key], lun_path, volume.path, volume=volume.id)
    world.pending.storage_changed(lun_id)
    if share:
        world.log_event("share-added", f"VMs can be stored on {share}", details=about_volumes(volume))
        return
    name = cluster.nodes[coordinator].name
    world.log_event(
        "csv-added",
        f"{lun.name} was added to Cluster Shared Volumes as {volume.path}, coordinated by {name}",
        node=coordinator,
        details=about_volumes(volume),
    )


def remove(world: World, volume_id: VolumeId) -> None:
    """Turn a volume without VMs into available storage. Files on it are kept."""
    cluster = world.cluster
    stop_writing(world, f"{cluster.volumes[volume_id].name} was removed", volume=volume_id)
    volume = cluster.volumes[volume_id]
    lun_path = new_root(cluster, StoragePlace(lun=volume.lun))
    for key in [key for key, detached in cluster.detached_disks.items() if detached.disk.volume == volume_id]:
        _relocate(world, cluster.detached_disks[key], volume.path, lun_path, lun=volume.lun)
    for vm in map(cluster.vms.__getitem__, cluster.vms_with_folder_on(volume_id)):
        folders = (replace(folder, volume=None) if folder.volume == volume_id else folder for folder in vm.folders)
        record_updates.keep_vm(world, replace(vm, folders=tuple(folders)))
    cluster.remove_volume(volume_id)
    if any(volume_id in rule.volumes for rule in cluster.affinity.rules):
        cluster.put(cluster.affinity.without(volume=volume_id))
    world.volume_moves.pop(volume_id, None)
    cluster.put(replace(cluster.luns[volume.lun], use=LunUse.AVAILABLE, owner=volume.coordinator))
    world.pending.storage_changed(volume.lun)
    share_text = f"{volume.share} is no longer shared" if volume.share else ""
    world.log_event(
        "csv-removed",
        share_text or f"{volume.name} was removed from Cluster Shared Volumes",
        details=about_volumes(volume),
    )


def _relocate(
    world: World,
    detached: DetachedDisk,
    before: str,
    after: str,
    *,
    volume: VolumeId | None = None,
    lun: LunId | None = None,
) -> None:
    """Change the path of a detached disk, also for the disks that depend on it."""
    disk = detached.disk
    old_path = detached.disk.path
    rest = f"\\{disk.name}"
    if old_path.lower().startswith(before.lower()):
        rest = old_path[len(before) :]
    path = f"{after}{rest}"
    world.cluster.remove_detached_disk(detached.key)
    moved = replace(detached, disk=replace(disk, volume=volume, lun=lun, path=path))
    world.cluster.put(moved)
    for child in list(world.cluster.detached_disks.values()):
        if child.disk.parent and child.disk.parent.lower() == old_path.lower():
            world.cluster.put(replace(child, disk=replace(child.disk, parent=path)))


def _free_name(world: World) -> str:
    taken = {volume.name for volume in world.cluster.volumes.values()}
    return unique_name(lambda number: f"Volume{number}", taken.__contains__)


def set_redirected(world: World, volume_id: VolumeId, *, on: bool) -> None:
    """Turn redirected access on or off."""
    volume = world.cluster.volumes[volume_id]
    state = VolumeState.REDIRECTED if on else VolumeState.DIRECT
    world.cluster.put(replace(volume, state=state))
    world.pending.storage_changed(volume.lun)
    text = f"Redirected access was turned {'on' if on else 'off'} for {volume.name}"
    level = Level.WARNING if on else Level.INFORMATION
    world.log_event("redirected-access", text, level, details=about_volumes(volume))


def bring_online(world: World, volume_id: VolumeId) -> None:
    """End maintenance mode, or bring a volume online."""
    volume = world.cluster.volumes[volume_id]
    world.cluster.put(replace(volume, state=VolumeState.DIRECT))
    world.pending.storage_changed(volume.lun)
    world.log_event("volume-state", f"{volume.name} is online", details=about_volumes(volume))


def create_lun(world: World, san: SanId, name: str, size_bytes: int) -> None:
    """Create a LUN as available storage."""
    cluster = world.cluster
    lun = Lun(next_lun_id(cluster), name.strip(), san, size_bytes)
    able = (node for node in cluster.nodes if is_working(cluster, node) and reaches_lun(cluster, node, lun))
    cluster.put(replace(lun, owner=next(able, None)))
    world.log_event(
        "lun-created",
        f"{lun.name} was created on {cluster.sans[san].name}",
        details=about_luns(cluster, lun.id, sans=(san,)),
    )


handles(EnableSharedVolumes)(lambda world, _request: enable(world))
handles(AddSharedVolume)(lambda world, request: add(world, request.lun))
handles(AddFileShare)(lambda world, request: add(world, request.lun, request.path(world.cluster)))
handles(RemoveSharedVolume)(lambda world, request: remove(world, request.volume))
handles(CreateLun)(lambda world, request: create_lun(world, request.san, request.name, request.size_bytes))
handles(TurnOnRedirectedAccess)(lambda world, request: set_redirected(world, request.volume, on=True))
handles(TurnOffRedirectedAccess)(lambda world, request: set_redirected(world, request.volume, on=False))
handles(TurnOnMaintenance)(lambda world, request: _make_unavailable(world, request, VolumeState.MAINTENANCE))
handles(TakeVolumeOffline)(lambda world, request: _make_unavailable(world, request, VolumeState.OFFLINE))
handles(TurnOffMaintenance)(lambda world, request: bring_online(world, request.volume))
handles(BringVolumeOnline)(lambda world, request: bring_online(world, request.volume))


def _make_unavailable(world: World, request: LeaveRequest, state: VolumeState) -> None:
    """Begin to make a volume unavailable. Its VMs are saved first."""
    volume = world.cluster.volumes[request.volume]
    world.cluster.put(replace(volume, going=state))
    world.pending.storage_changed(volume.lun)
    change = "is entering maintenance mode" if state is VolumeState.MAINTENANCE else "is being taken offline"
    world.log_event("volume-leaves", f"{volume.name} {change}", details=about_volumes(volume))
    for vm in users_of(world.cluster, volume.id):
        if world.cluster.vms[vm].state in (VmState.RUNNING, VmState.PAUSED):
            lifecycle.save(world, vm)


@handles(MoveCoordinator)
def _move_coordinator(world: World, request: MoveCoordinator) -> None:
    volume = world.cluster.volumes[request.volume]
    name = world.cluster.nodes[request.to].name
    world.log_event(
        "coordinator-moves",
        f"The coordinator of {volume.name} is being moved to {name}",
        node=request.to,
        details=about_volumes(volume),
    )
    change_coordinator(world, volume, request.to, COORDINATOR_MOVE_SECONDS)


@handles(MoveLun)
def _move_luns(world: World, request: MoveLun) -> None:
    for lun in request.moved(world.cluster):
        move_lun(world, lun, request.to)
