"""Carries out requests on a Storage Spaces Direct pool. `engine.storage.pool` works out what follows from them."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.storage_pool import Drive, DriveState
from hvgui.cluster.rules.storage.pool_health import drive_name
from hvgui.cluster.values.units import format_bytes
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.event_details import about_drives, about_pool
from hvgui.engine.storage.pool import add_drives
from hvgui.engine.storage.pool_repair import lose_data
from hvgui.requests.core.problems import capitalized
from hvgui.requests.storage.pool import (
    AddDrives,
    CreateVolume,
    DriveRequest,
    FailDrive,
    ReplaceDrive,
    RestoreDrive,
    SetRepairSpeed,
    StorageMaintenanceRequest,
)

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(CreateVolume)
def create_volume(world: World, request: CreateVolume) -> None:
    """Create a Cluster Shared Volume in the pool."""
    lun, volume, pool = request.records(world.cluster)
    for record in (lun, volume, pool):
        world.cluster.put(record)
    created = pool.volumes[-1]
    text = f"{volume.name} was created with {format_bytes(volume.size_bytes)} as {created.resiliency.value}"
    if created.is_thin:
        text += ", and takes space of the pool as it fills"
    else:
        text += f", and takes {format_bytes(created.footprint_bytes)} of the pool"
    world.log_event("pool-volume-created", text, node=volume.coordinator, details=about_pool(world.cluster, lun.id))
    world.pending.storage_changed(lun.id)
    world.pending.connectivity_changed()


@handles(AddDrives)
def _add_drives(world: World, request: AddDrives) -> None:
    for drives in [request.drives_of(world.cluster, node) for node in request.chosen_nodes(world.cluster)]:
        add_drives(world, drives)


def _drive(world: World, request: DriveRequest) -> Drive:
    return next(drive for drive in world.cluster.pool.drives if drive.key == (request.node, request.drive))


def _put_and_log(world: World, drive: Drive, code: str, change: str, level: Level = Level.INFORMATION) -> None:
    world.cluster.put(world.cluster.pool.with_drive(drive))
    world.log_event(
        code,
        f"{capitalized(drive_name(world.cluster, drive.key))} {change}",
        level,
        node=drive.node,
        details=about_drives(world.cluster, drive),
    )
    world.pending.connectivity_changed()


@handles(FailDrive)
def fail_drive(world: World, request: FailDrive) -> None:
    """Let a drive fail."""
    drive = replace(_drive(world, request), state=DriveState.FAILED, failed_ns=world.now_ns)
    _put_and_log(world, drive, "drive-failed", "has failed", Level.ERROR)


@handles(RestoreDrive)
def restore_drive(world: World, request: RestoreDrive) -> None:
    """Bring a drive back with its data."""
    _put_and_log(
        world,
        replace(_drive(world, request), state=DriveState.OK, failed_ns=None, is_intact=False),
        "drive-restored",
        "works again",
    )


@handles(ReplaceDrive)
def replace_drive(world: World, request: ReplaceDrive) -> None:
    """Put an empty drive in the place of another one."""
    drive = _drive(world, request)
    if drive.state is not DriveState.RETIRED:
        lose_data(world, drive)
    new = replace(drive, state=DriveState.OK, failed_ns=None, serial="", warning="", is_intact=False)
    _put_and_log(world, new, "drive-replaced", "was replaced")


@handles(SetRepairSpeed)
def set_repair_speed(world: World, request: SetRepairSpeed) -> None:
    """Change the speed of repairs, also of those in progress."""
    world.cluster.put(replace(world.cluster.pool, repair_speed=request.speed))
    world.log_event(
        "repair-speed", f"The storage repair speed was set to {request.speed.value}", details=about_pool(world.cluster)
    )
    world.pending.connectivity_changed()


@handles(StorageMaintenanceRequest)
def set_maintenance_mode(world: World, request: StorageMaintenanceRequest) -> None:
    """Turn storage maintenance mode on or off for a node."""
    pool, node = world.cluster.pool, request.node
    if node in pool.drained:
        return  # The request has warned that only the resume ends the mode.
    world.cluster.put(replace(pool, in_maintenance=tuple(sorted({*pool.in_maintenance} ^ {node}))))
    change = "resumed" if node in pool.in_maintenance else "suspended"
    text = f"The drives of {world.cluster.nodes[node].name} were {change}"
    world.log_event("storage-maintenance", text, node=node, details=about_pool(world.cluster))
    world.pending.connectivity_changed()
