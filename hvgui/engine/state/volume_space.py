"""Counts the memory files of VMs on their volumes and LUNs, and warns of those that are almost full."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import LunId, VolumeId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.memory_files import memory_file_bytes, memory_file_lun, memory_file_volume
from hvgui.cluster.units import format_bytes
from hvgui.requests.storage_room import CRITICAL_FREE_BYTES, LOW_SHARE

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def follow_memory_file(world: World, before: VirtualMachine | None, after: VirtualMachine | None) -> None:
    """Count the memory file of a VM whose record has changed. None: there was no such VM, or there is none anymore."""
    profile, vm = world.cluster.profile, after or before
    if vm is None:
        return
    old, was_on = (0, None) if before is None else (memory_file_bytes(profile, before), memory_file_volume(before))
    new, is_on = (0, None) if after is None else (memory_file_bytes(profile, after), memory_file_volume(after))
    has_stopped = after is None or not after.state.holds_memory or not new
    if old != new:
        _watch_lun(world, memory_file_lun(vm), new - old, may_help=has_stopped)
    if (old, was_on) == (new, is_on):
        return
    counted = old - world.uncounted_bytes.pop(vm.id, 0)
    if was_on != is_on:
        _count(world, was_on, -counted, may_help=True)
        counted = 0
    if after is None or after.state is not VmState.CRITICAL or was_on != is_on:
        # Dynamic Memory changes thousands of files per second, so VMs that wait for space aren't rechecked each time.
        counted += _count(world, is_on, new - counted, may_help=has_stopped)
    if counted != new:
        world.uncounted_bytes[vm.id] = new - counted


def _count(world: World, volume_id: VolumeId | None, more_bytes: int, *, may_help: bool) -> int:
    """Change the used space of a volume, limited by its free space. Returns the actual change."""
    volume = None if volume_id is None else world.cluster.volumes.get(volume_id)
    if volume is None or not more_bytes:
        return more_bytes
    used = min(volume.size_bytes, max(0, volume.used_bytes + more_bytes))
    world.cluster.put(replace(volume, used_bytes=used))
    before, after = volume.size_bytes - volume.used_bytes, volume.size_bytes - used
    is_awaited = may_help and more_bytes < 0 and bool(world.homeless)
    if is_awaited or (before < CRITICAL_FREE_BYTES) != (after < CRITICAL_FREE_BYTES):
        world.storage_changed[volume.lun] = None
    warn_if_low(world, volume.name, volume.size_bytes, before, after)
    return min(more_bytes, before)


def _watch_lun(world: World, lun_id: LunId | None, more_bytes: int, *, may_help: bool) -> None:
    """Follow up on a changed memory file on a dedicated LUN, whose used space follows from the records."""
    lun = None if lun_id is None else world.cluster.luns.get(lun_id)
    if lun is None:
        return
    after = lun.size_bytes - world.cluster.lun_used_bytes(lun.id)
    is_awaited = may_help and more_bytes < 0 and bool(world.homeless)
    if is_awaited or min(after, after + more_bytes) < CRITICAL_FREE_BYTES:
        world.storage_changed[lun.id] = None
    if after > 0:  # On a full LUN the file hasn't grown by that much.
        warn_if_low(world, lun.name, lun.size_bytes, after + more_bytes, after)


def warn_if_low(world: World, name: str, size_bytes: int, before_bytes: int, after_bytes: int) -> None:
    """Report once that a volume or LUN is almost full."""
    low = LOW_SHARE * size_bytes
    if before_bytes >= low > after_bytes:
        text = f"{name} is almost full: {format_bytes(max(0, after_bytes))} of {format_bytes(size_bytes)} is free."
        then = "A virtual machine is paused when its disk has to grow and finds no room."
        if world.cluster.profile.failures.full_volume_pauses_all:
            then = (
                f"Virtual machines whose disks grow there are paused when less than "
                f"{format_bytes(CRITICAL_FREE_BYTES)} is free."
            )
        world.tell("storage-low", f"{text} {then} Free some space.", Level.WARNING)
