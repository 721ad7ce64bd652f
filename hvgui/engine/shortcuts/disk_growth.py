"""Books the growth of all disks for up to an hour at once, as long as it reaches no limit and causes no warning.

Caches: the growth that `next_due` has calculated, until `skip_to` books it a moment later.
Compared with `storage.growth.tick` in: tests/engine/shortcuts/test_quiet_seconds.py.
"""

from collections import defaultdict
from math import inf
from typing import TYPE_CHECKING, NamedTuple

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.thin_volumes import thin_leeway_bytes
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.engine.physics.guest_load import Use
from hvgui.engine.physics.storage import Column, Rows
from hvgui.engine.state.volume_space import book_on_drive
from hvgui.engine.state.world import World
from hvgui.engine.storage import growth
from hvgui.engine.storage.growth import BOOKED_EVERY_SECONDS, FEW_VMS, growing_disks, rewrites, running_vms
from hvgui.requests.checks.storage.storage_checks import CRITICAL_FREE_BYTES, LOW_SHARE

if TYPE_CHECKING:
    from hvgui.engine.shortcuts.fast_world import FastWorld

_MINUTES_AT_ONCE = 60


class QuietGrowth(NamedTuple):
    """The growth of some minutes, of which nothing else takes notice."""

    vms: list[VirtualMachine]
    """The new records of the VMs whose disks grow."""
    more_bytes: dict[StoragePlace, int]
    by_minute: Rows
    """How much each file of a guest grows (row: minute, column: guest that writes)."""
    on_volumes: list[tuple[VolumeId, int]]
    """For each growing file on a volume: the volume, and the column of its guest."""


def tick(world: FastWorld) -> None:
    """Do what `growth.tick` does, but change each volume only once."""
    if not growth.is_due(world):
        return
    quiet = None
    if world.cluster.vm_rows <= FEW_VMS:
        rates = world.guests.wanted_now(Use.GROWTH, world.cluster, world.random_key)
        quiet = _quiet_growth(world, rates[np.newaxis])
    if quiet is None:
        growth.tick(world)
    else:
        _book(world, quiet)


def next_due(world: FastWorld, latest: int) -> int:
    """Return the next second, up to `latest`, in which the growth of disks may affect anything else.

    It has to be asked last, because it calculates the growth for exactly the seconds before its answer.
    """
    first = world.next_multiple(BOOKED_EVERY_SECONDS)
    due = min(latest, first + _MINUTES_AT_ONCE * BOOKED_EVERY_SECONDS)
    minutes = range(first, due, BOOKED_EVERY_SECONDS)
    if not minutes or world.cluster.vm_rows > FEW_VMS:
        return min(first, latest)
    demands = world.guests.demands
    rates = demands.at_intervals(demands.curves(Use.GROWTH, world.cluster), minutes, world.random_key)
    world.growth_ahead = _quiet_growth(world, rates)
    return first if world.growth_ahead is None else due


def skip_to(world: FastWorld, _due: int) -> None:
    """Book the growth that `next_due` has calculated."""
    if world.growth_ahead is not None:
        _book(world, world.growth_ahead)
        world.growth_ahead = None


def growth_after(world: FastWorld, ticks: range) -> Rows:
    """Return how much of the growth that `next_due` has calculated follows some seconds (row), by volume (column)."""
    quiet = world.growth_ahead
    volumes = world.cluster.last_volume_id + 1
    if quiet is None or not quiet.on_volumes:
        return np.zeros((len(ticks), volumes), dtype=np.int64)
    files = np.zeros((quiet.by_minute.shape[1], volumes), dtype=np.int64)
    for volume, column in quiet.on_volumes:
        files[column, volume] += 1
    grown = np.zeros((len(quiet.by_minute) + 1, volumes), dtype=np.int64)
    grown[1:] = (quiet.by_minute @ files).cumsum(axis=0)
    minutes_passed = np.array(ticks) // BOOKED_EVERY_SECONDS - world.guests.tick // BOOKED_EVERY_SECONDS
    following: Rows = grown[-1] - grown[minutes_passed]
    return following


def _quiet_growth(world: World, bytes_per_second: Column) -> QuietGrowth | None:
    """Return the growth of some minutes (row: minute, column: VM). None: a limit is near, or a disk needs more care."""
    cluster = world.cluster
    if cluster.has_snapshots and any(map(rewrites, running_vms(world))):
        return None
    (rows,) = (np.maximum.reduce(bytes_per_second) * world.guests.serving).nonzero()
    writers = [cluster.vms[VmId(row)] for row in rows.tolist()]
    files_of = [growing_disks(vm) for vm in writers]
    written = bytes_per_second.take(rows, axis=1) * float(BOOKED_EVERY_SECONDS)
    # Each minute is rounded to whole bytes by itself, as it is when it's booked alone.
    by_minute = (written / [len(files) or inf for files in files_of]).astype(np.int64)
    for_each_file = np.add.reduce(by_minute).tolist()
    quiet = QuietGrowth([], defaultdict(int), by_minute, [])
    for column, (vm, files, more_bytes) in enumerate(zip(writers, files_of, for_each_file, strict=True)):
        if not more_bytes:
            continue
        larger = []
        for disk in files:
            if disk.shared or disk.file_bytes + more_bytes >= disk.size_bytes:
                return None
            quiet.more_bytes[StoragePlace.of(cluster, disk)] += more_bytes
            if disk.volume is not None:
                quiet.on_volumes.append((disk.volume, column))
            larger.append(replace(disk, file_bytes=disk.file_bytes + more_bytes))
        if len(larger) < len(vm.disks):
            by_slot = {disk.slot: disk for disk in larger}
            larger = [by_slot.get(disk.slot, disk) for disk in vm.disks]
        quiet.vms.append(replace(vm, disks=tuple(larger)))
    is_near_limit = any(
        more_bytes >= place_leeway_bytes(world, place) for place, more_bytes in quiet.more_bytes.items()
    )
    return None if is_near_limit else quiet


def _book(world: World, quiet: QuietGrowth) -> None:
    cluster = world.cluster
    # Only `put` counts the files on a dedicated LUN.
    put = cluster.put if any(place.volume is None for place in quiet.more_bytes) else cluster.put_alike
    for vm in quiet.vms:
        put(vm)
    for place, more_bytes in quiet.more_bytes.items():
        if place.volume is not None:
            volume = cluster.volumes[place.volume]
            cluster.put(replace(volume, used_bytes=volume.used_bytes + more_bytes))
        elif drive := place.drive_in(cluster):
            book_on_drive(world, drive, more_bytes)


def place_leeway_bytes(world: World, place: StoragePlace | None) -> float:
    """Return by how much disk files, and memory files as well, can each change before free space passes a threshold."""
    cluster = world.cluster
    if place is None:
        return inf
    pool_leeway_bytes = inf
    drive = place.drive_in(cluster)
    if place.volume in cluster.volumes:
        volume = cluster.volumes[place.volume]
        size_bytes = volume.size_bytes
        used_bytes = volume.used_bytes
        thin_volume = cluster.pool.thin_volume(volume.lun)
        if thin_volume is not None:
            pool_leeway_bytes = thin_leeway_bytes(cluster.pool, thin_volume)
    elif place.lun in cluster.luns:
        size_bytes = cluster.luns[place.lun].size_bytes
        used_bytes = cluster.lun_used_bytes(place.lun)
    elif drive is None or drive.free_bytes is None:
        return inf
    elif drive.size_bytes is None:
        return (drive.free_bytes - CRITICAL_FREE_BYTES) / 2.0
    else:
        size_bytes = drive.size_bytes
        used_bytes = size_bytes - drive.free_bytes
    free_bytes = size_bytes - used_bytes
    to_critical_bytes = free_bytes - CRITICAL_FREE_BYTES
    to_warning_bytes = abs(free_bytes - LOW_SHARE * size_bytes)
    # Each of the two kinds of files gets half.
    return min(used_bytes, to_critical_bytes, to_warning_bytes, pool_leeway_bytes) / 2.0
