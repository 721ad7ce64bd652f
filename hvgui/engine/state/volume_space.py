"""Accounts for the space that files use on volumes and on drives of nodes, and warns when it runs low.

A thin volume also takes its space from the pool. A running VM may have a memory file, which Hyper-V reserves to save
its state, and which grows and shrinks with its memory.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import NO_DETAILS, Level
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import NodeDrive, Volume
from hvgui.cluster.records.vms import VirtualMachine, memory_file_bytes, memory_file_lun
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.sources import note_new_assumption
from hvgui.cluster.rules.storage.node_drives import drive_title
from hvgui.cluster.rules.storage.thin_volumes import ALERT_SHARE, is_above_alert, is_full, room_bytes
from hvgui.cluster.rules.storage.volume_space import StoragePlace, memory_file_place
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.units import format_bytes
from hvgui.engine.state.event_details import about_luns, about_pool
from hvgui.requests.checks.storage.storage_checks import CRITICAL_FREE_BYTES, LOW_SHARE

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def book(world: World, volume: Volume, more_bytes: int) -> int:
    """Change the used space of a volume as far as there is room, and return its new used bytes."""
    cluster = world.cluster
    before = world.cluster.pool
    used_bytes = max(0, volume.used_bytes + min(more_bytes, room_bytes(cluster, volume)))
    cluster.put(replace(volume, used_bytes=used_bytes))
    pool = cluster.pool
    if pool is before:
        return used_bytes
    if more_bytes < 0 and world.without_host:
        # A VM on another thin volume may be waiting for the space.
        world.pending.storage_changed(*(thin.lun for thin in pool.thin_volumes))
    if is_above_alert(pool) and not is_above_alert(before):
        text = f"{cluster.sans[pool.san].name} is more than {100 * ALERT_SHARE:.0f} % full, and its thin volumes grow"
        world.log_event("pool-filling", text, Level.WARNING, details=about_pool(cluster))
    if is_full(pool) and not is_full(before):
        text = f"{cluster.sans[pool.san].name} is full. Its thin volumes can't take more, although they show free space"
        world.log_event("pool-full", text, Level.ERROR, details=about_pool(cluster))
    return used_bytes


def with_assumed_room(world: World, volume: Volume, more_bytes: int) -> Volume:
    """Return a volume, after making it larger if its size wasn't read and it would be full. It stays a guess."""
    cluster = world.cluster
    if more_bytes <= 0 or volume.size_bytes - volume.used_bytes - more_bytes >= CRITICAL_FREE_BYTES:
        return volume
    if source_of(cluster, Input.VOLUME_SIZE, volume).is_known:
        return volume
    # At least twice the size, so that growing disks don't ask again each minute.
    added_bytes = max(volume.size_bytes, more_bytes) + CRITICAL_FREE_BYTES
    larger = replace(volume, size_bytes=volume.size_bytes + added_bytes)
    lun = cluster.luns[volume.lun]
    cluster.put(replace(lun, size_bytes=lun.size_bytes + added_bytes))
    cluster.put(larger)
    note_new_assumption(cluster, Input.VOLUME_SIZE, larger)
    text = f"The size of {volume.name} wasn't read. The lab now assumes {format_bytes(larger.size_bytes)}"
    world.log_event("size-assumed", text)
    return larger


def book_on_drive(world: World, drive: NodeDrive, more_bytes: int, *, may_help: bool = True) -> int:
    """Change the used space of a drive, limited by its free space. Returns the actual change.

    With `may_help`, the VMs of its node are checked again if space was freed.
    """
    if drive.free_bytes is None or not more_bytes:
        return more_bytes
    cluster = world.cluster
    after = drive.with_more_used(more_bytes)
    cluster.put(after)
    free_bytes = after.free_bytes or 0
    is_freed = may_help and more_bytes < 0
    if is_freed or (drive.free_bytes < CRITICAL_FREE_BYTES) != (free_bytes < CRITICAL_FREE_BYTES):
        world.pending.vm_changed(*cluster.vms_on(drive.node))
    if is_freed and world.without_host:
        world.pending.placement_changed()
    if drive.size_bytes is not None:
        warn_if_low(world, drive_title(cluster, drive), drive.size_bytes, drive.free_bytes, free_bytes)
    return min(more_bytes, drive.free_bytes - free_bytes)


def update_memory_file(world: World, before: VirtualMachine | None, after: VirtualMachine | None) -> None:
    """Update the space used by a changed VM's memory file. None stands for a VM that was just added or removed."""
    profile = world.cluster.profile
    vm = after or before
    if vm is None:
        return
    old_bytes = new_bytes = 0
    old_place = new_place = None
    if before is not None:
        old_bytes = memory_file_bytes(profile, before)
        old_place = memory_file_place(world.cluster, before)
    if after is not None:
        new_bytes = memory_file_bytes(profile, after)
        has_same_files = before is not None and before.disks is after.disks and before.folders is after.folders
        new_place = old_place if has_same_files else memory_file_place(world.cluster, after)
    if old_bytes == new_bytes and old_place == new_place:
        return
    has_stopped = after is None or not after.state.holds_memory or not new_bytes
    if old_bytes != new_bytes:
        _check_lun_space(world, memory_file_lun(vm), new_bytes - old_bytes, may_help=has_stopped)
    # If the volume was full, it never got all of the old file.
    counted_bytes = old_bytes - world.uncounted_bytes.pop(vm.id, 0)
    if old_place != new_place:
        _book_memory_file(world, old_place, -counted_bytes, may_help=True)
        counted_bytes = 0
    # Dynamic Memory changes thousands of files per second, so VMs that wait for space aren't rechecked each time.
    counted_bytes += _book_memory_file(world, new_place, new_bytes - counted_bytes, may_help=has_stopped)
    if counted_bytes != new_bytes:
        world.uncounted_bytes[vm.id] = new_bytes - counted_bytes


def _book_memory_file(world: World, place: StoragePlace | None, more_bytes: int, *, may_help: bool) -> int:
    """Change the used space of a volume or drive, limited by its free space. Returns the actual change.

    With `may_help`, VMs that wait for a host are checked again if space was freed.
    """
    if place is None or not more_bytes:
        return more_bytes
    if place.volume not in world.cluster.volumes:
        drive = place.drive_in(world.cluster)
        return more_bytes if drive is None else book_on_drive(world, drive, more_bytes, may_help=may_help)
    volume = with_assumed_room(world, world.cluster.volumes[place.volume], more_bytes)
    used_bytes = book(world, volume, more_bytes)
    old_free_bytes = volume.size_bytes - volume.used_bytes
    new_free_bytes = volume.size_bytes - used_bytes
    is_awaited = may_help and more_bytes < 0 and bool(world.without_host)
    if is_awaited or (old_free_bytes < CRITICAL_FREE_BYTES) != (new_free_bytes < CRITICAL_FREE_BYTES):
        world.pending.storage_changed(volume.lun)
    warn_if_volume_low(world, volume, old_free_bytes, new_free_bytes)
    return min(more_bytes, old_free_bytes - new_free_bytes)


def _check_lun_space(world: World, lun_id: LunId | None, more_bytes: int, *, may_help: bool) -> None:
    """React to a changed memory file on a dedicated LUN. Its used space follows from the records, so isn't booked."""
    lun = None if lun_id is None else world.cluster.luns.get(lun_id)
    if lun is None:
        return
    free_bytes = lun.size_bytes - world.cluster.lun_used_bytes(lun.id)
    is_awaited = may_help and more_bytes < 0 and bool(world.without_host)
    if is_awaited or min(free_bytes, free_bytes + more_bytes) < CRITICAL_FREE_BYTES:
        world.pending.storage_changed(lun.id)
    if free_bytes > 0:  # On a full LUN the file hasn't grown by that much.
        warn_if_low(world, lun.name, lun.size_bytes, free_bytes + more_bytes, free_bytes, lun.id)


def warn_if_volume_low(world: World, volume: Volume, before_bytes: int, after_bytes: int) -> None:
    """Report once that a volume is almost full, unless its size is only assumed."""
    if after_bytes < LOW_SHARE * volume.size_bytes and source_of(world.cluster, Input.VOLUME_SIZE, volume).is_known:
        warn_if_low(world, volume.name, volume.size_bytes, before_bytes, after_bytes, volume.lun)


def warn_if_low(
    world: World, name: str, size_bytes: int, before_bytes: int, after_bytes: int, lun: LunId | None = None
) -> None:
    """Report once that a volume, LUN or drive is almost full."""
    low_bytes = LOW_SHARE * size_bytes
    if before_bytes >= low_bytes > after_bytes:
        text = f"{name} is almost full: {format_bytes(max(0, after_bytes))} of {format_bytes(size_bytes)} is free."
        consequence = "A virtual machine is paused when its disk has to grow and finds no room."
        if world.cluster.profile.failures.full_volume_pauses_all:
            consequence = (
                f"Virtual machines whose disks grow there are paused when less than "
                f"{format_bytes(CRITICAL_FREE_BYTES)} is free."
            )
        details = NO_DETAILS if lun is None else about_luns(world.cluster, lun)
        world.log_event("storage-low", f"{text} {consequence} Free some space.", Level.WARNING, details=details)
