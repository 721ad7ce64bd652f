"""Space on volumes and drives: virtual disks grow as their guests write, and files that move reserve their new place.

A file never grows larger than its disk. A nearly full volume causes a warning. Before it is full, the VMs whose disks
grow on it are paused (see `lost_access`), so that no write is lost.
"""

from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.snapshots import files
from hvgui.cluster.records.storage import DetachedDisk, DiskKind, LunUse, VirtualDisk, base_disk, hot_bytes
from hvgui.cluster.records.vms import VirtualMachine, VmState, beside_checkpoint_memory
from hvgui.cluster.rules.storage.file_users import disk_files
from hvgui.cluster.rules.storage.node_drives import drive_of
from hvgui.cluster.rules.storage.storage_access import others_with
from hvgui.cluster.rules.storage.volume_space import StoragePlace, room_limit
from hvgui.cluster.values.ids import LunId, VmId, VolumeId
from hvgui.engine.physics import storage
from hvgui.engine.physics.guest_load import Use
from hvgui.engine.state import record_updates
from hvgui.engine.state.volume_space import book, book_on_drive, warn_if_low, warn_if_volume_low, with_assumed_room
from hvgui.requests.checks.storage.storage_checks import CRITICAL_FREE_BYTES, GROWING, without_room
from hvgui.requests.migration.storage_migration import Relocation, after_relocation

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

BOOKED_EVERY_SECONDS = 60
"""How often the growth of disks is added to their volumes. Our own choice."""
FEW_VMS = 1_000
"""In larger labs, a tenth of the VMs is updated each minute, for ten minutes at once.

Users don't need thousands of file sizes every minute, and every observer of the lab would have to process them.
"""


def is_due(world: World) -> bool:
    """Return whether the present second is a full minute."""
    return world.guests.tick > 0 and world.guests.tick % BOOKED_EVERY_SECONDS == 0


def tick(world: World) -> None:
    """Update the sizes of disk files at every full minute."""
    if not is_due(world):
        return
    rates = world.guests.wanted_now(Use.GROWTH, world.cluster, world.random_key)
    if not (rates.any() or world.cluster.has_snapshots):
        return
    turns = 1 if len(rates) <= FEW_VMS else 10
    turn = world.guests.tick // BOOKED_EVERY_SECONDS % turns
    for vm_id in [vm.id for vm in running_vms(world, turn, turns) if rates.item(vm.id) > 0.0 or rewrites(vm)]:
        # The record is read again, because a disk that the VM shares may have grown in this loop.
        _grow(world, world.cluster.vms[vm_id], rates.item(vm_id), float(BOOKED_EVERY_SECONDS * turns))


def running_vms(world: World, turn: int = 0, turns: int = 1) -> list[VirtualMachine]:
    """Return the VMs whose guests run, or every `turns`th of them."""
    vms = world.cluster.vms
    active = world.guests.running
    rows = map(VmId, (turn + turns * np.flatnonzero(active[turn::turns])).tolist())
    return [vms[row] for row in rows if row in vms]


def rewrites(vm: VirtualMachine) -> bool:
    """Return whether a VM writes to a snapshot's differencing disk, which also grows when data is overwritten."""
    return bool(vm.current_snapshot) and vm.state is VmState.RUNNING and vm.load.disk_iops.usual > 0.0


def growing_disks(vm: VirtualMachine) -> list[VirtualDisk]:
    """Return the disks of a VM whose files can still grow."""
    return [disk for disk in vm.disks if disk.kind in GROWING and disk.file_bytes < disk.size_bytes and not disk.away]


def _grow(world: World, vm: VirtualMachine, new_bytes_per_second: float, seconds: float) -> None:
    """Add new data to the disks of a guest that can still grow."""
    growing = growing_disks(vm)
    if not growing:
        return
    bytes_per_disk = int(new_bytes_per_second * seconds / len(growing))
    finds_room = True
    for disk in growing:
        rewritten_bytes = _rewritten_bytes(vm, disk, seconds)
        lacking_bytes = _grow_file(world, vm.id, disk, bytes_per_disk + rewritten_bytes, rewritten_bytes)
        finds_room = finds_room and not lacking_bytes
    if not finds_room:
        _pause_without_room(world, vm.id)


def grow_for_write(world: World, vm: VirtualMachine, disk: VirtualDisk, new_bytes: int) -> int:
    """Add new data to one growing disk. Return how much of it has found no room."""
    lacking_bytes = _grow_file(world, vm.id, disk, new_bytes)
    if lacking_bytes:
        _pause_without_room(world, vm.id)
    return lacking_bytes


def _grow_file(world: World, vm_id: VmId, disk: VirtualDisk, wanted_bytes: int, rewritten_bytes: int = 0) -> int:
    """Enlarge a file, and book that in its place. Return what the place had no room for."""
    cluster = world.cluster
    # Where a full volume pauses all its VMs, files stop growing just past the point at which that happens.
    left_bytes = CRITICAL_FREE_BYTES - 1 if cluster.profile.failures.full_volume_pauses_all else 0
    grown_bytes = with_room(world, disk, wanted_bytes, left_bytes=left_bytes)
    lacking_bytes = max(0, min(wanted_bytes, disk.size_bytes - disk.file_bytes)) - grown_bytes
    if not grown_bytes:
        return lacking_bytes
    larger = replace(
        disk,
        file_bytes=disk.file_bytes + grown_bytes,
        rewritten_bytes=disk.rewritten_bytes + min(rewritten_bytes, grown_bytes),
    )
    vm = cluster.vms[vm_id]
    grown_vm = replace(vm, disks=tuple(larger if other.slot == disk.slot else other for other in vm.disks))
    update_shared_disk(world, vm, larger)
    occupy_beside(world, disk, grown_bytes)
    if disk.volume is not None:
        cluster.put_alike(grown_vm)
        return lacking_bytes
    # A LUN's free space is derived from the records, so the next disk sees this one's growth.
    cluster.put(grown_vm)
    if disk.lun is not None:
        _watch_lun(world, disk.lun, grown_bytes)
    return lacking_bytes


def _pause_without_room(world: World, vm_id: VmId) -> None:
    """Pause a VM whose file couldn't grow. Where a full volume pauses all its VMs, `lost_access` does that."""
    cluster = world.cluster
    vm = cluster.vms[vm_id]
    if vm.state is VmState.RUNNING and not cluster.profile.failures.full_volume_pauses_all:
        record_updates.stop_critical(world, vm_id, without_room(cluster, vm), lacks_room=True)


def update_shared_disk(world: World, vm: VirtualMachine, disk: VirtualDisk) -> None:
    """Update the file size of a shared disk in the other VMs that use it."""
    for other in others_with(world.cluster, disk, vm.id):
        same = tuple(
            replace(shared, file_bytes=disk.file_bytes) if shared.key == disk.key else shared for shared in other.disks
        )
        record_updates.keep_vm(world, replace(other, disks=same))


def _rewritten_bytes(vm: VirtualMachine, disk: VirtualDisk, seconds: float) -> int:
    """Return how much a differencing disk grows by replacing data of its parent."""
    if not vm.current_snapshot or disk.kind is not DiskKind.DIFFERENCING:
        return 0
    known = files(vm.snapshots, vm.disks)
    first = base_disk(known, disk)
    if first.path == disk.path:
        return 0
    load = vm.load
    writes = load.disk_iops.usual * (1.0 - load.disk_read_share) * seconds / len(vm.disks)
    return round(storage.differencing_growth_bytes(float(disk.rewritten_bytes), hot_bytes(first), writes))


def with_room(world: World, disk: VirtualDisk, wanted_bytes: int, left_bytes: int = 0) -> int:
    """Return how much a disk can still grow, given its maximum size and the free space."""
    room = disk.size_bytes - disk.file_bytes
    limit_bytes = room_limit(world.cluster, StoragePlace.of(world.cluster, disk))
    if limit_bytes is not None:
        room = min(room, limit_bytes - left_bytes)
    return max(0, min(wanted_bytes, room))


def occupy_beside(world: World, disk: VirtualDisk, more_bytes: int) -> None:
    """Count space in the place of a disk's file. A negative size releases it. A dedicated LUN counts by itself."""
    if disk.volume is not None:
        occupy(world, disk.volume, more_bytes)
    elif drive := drive_of(world.cluster, disk):
        book_on_drive(world, drive, more_bytes)


def occupy(world: World, volume_id: VolumeId, more_bytes: int) -> None:
    """Count the space of files on a volume. A negative size releases it."""
    volume = with_assumed_room(world, world.cluster.volumes[volume_id], more_bytes)
    used = book(world, volume, more_bytes)
    free_before = volume.size_bytes - volume.used_bytes
    free_after = volume.size_bytes - used
    if (free_before < CRITICAL_FREE_BYTES) != (free_after < CRITICAL_FREE_BYTES) or more_bytes < 0:
        # A VM may be waiting for the space.
        world.pending.storage_changed(volume.lun)
    warn_if_volume_low(world, volume, free_before, free_after)


def _watch_lun(world: World, lun_id: LunId, grown_bytes: int) -> None:
    lun = world.cluster.luns[lun_id]
    free = lun.size_bytes - world.cluster.lun_used_bytes(lun_id)
    if free < CRITICAL_FREE_BYTES:
        world.pending.storage_changed(lun_id)
    warn_if_low(world, lun.name, lun.size_bytes, free + grown_bytes, free, lun.id)


def reserve_relocation(world: World, going: Relocation, sign: int = 1) -> None:
    """Reserve space for files in their new location. `sign` -1 releases it."""
    for _, file in going.files:
        occupy_beside(world, file, sign * file.file_bytes)
    occupy_beside(world, going.first_file, sign * going.memory_bytes)


def relocated(world: World, vm: VirtualMachine, going: Relocation) -> VirtualMachine:
    """Return the VM with its files in the new location. The old ones are deleted, except for base images."""
    new_files = dict(going.files)
    old_files = {disk.key: disk for disk in disk_files(vm) if disk.key in new_files}
    for key, disk in old_files.items():
        occupy_beside(world, disk, -disk.file_bytes)
        new = new_files[key]
        occupy_beside(world, new, disk.file_bytes - new.file_bytes)
    for file in beside_checkpoint_memory(vm, tuple(vm.checkpoint_disks)):
        occupy_beside(world, file, -going.memory_bytes)
    for image in going.image_copies(vm):
        world.cluster.put(DetachedDisk(image))
    return after_relocation(vm, going)


def update_lun_owners(world: World, before: VirtualMachine, vm: VirtualMachine) -> None:
    """Move unused LUNs to Available Storage, and assign new ones to the VM's owner."""
    cluster = world.cluster
    for lun in _luns_of(before):
        if not cluster.vms_on_lun(lun):
            cluster.put(replace(cluster.luns[lun], use=LunUse.AVAILABLE))
    for lun in _luns_of(vm):
        cluster.put(replace(cluster.luns[lun], use=LunUse.VM, owner=vm.owner))
    world.pending.vm_changed(vm.id)


def _luns_of(vm: VirtualMachine) -> set[LunId]:
    luns = [disk.lun for disk in vm.disks] + [folder.lun for folder in vm.folders]
    return {lun for lun in luns if lun is not None}
