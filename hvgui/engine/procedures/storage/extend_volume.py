"""Extends a volume or a LUN at once."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.sources import note_new_assumption
from hvgui.cluster.rules.vms.guests import with_known_disks
from hvgui.cluster.values.units import format_bytes
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.event_details import about_luns
from hvgui.engine.storage.pool_repair import count_bytes
from hvgui.requests.storage.extend_volume import ExtendLun, ExtendVolume, LunExtension

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def _extend(world: World, request: ExtendVolume | ExtendLun) -> None:
    count_bytes(world)
    extension = request.extension(world.cluster)
    sizes = f"to {format_bytes(extension.new_bytes)}"
    if not extension.is_old_size_assumed:
        sizes = f"from {format_bytes(extension.old_bytes)} {sizes}"
    volume = extension.volume
    is_unread = (
        volume is not None
        and extension.is_old_size_assumed
        and source_of(world.cluster, RecordFact.USED_SPACE, volume).is_stand_in
    )
    for record in extension.records():
        world.cluster.put(record)
    if volume is not None and is_unread:
        # Otherwise the new size would count as entered, although the real one may be larger.
        note_new_assumption(world.cluster, Input.VOLUME_SIZE, world.cluster.volumes[volume.id])
    _extend_pass_through_disks(world, extension)
    world.log_event(
        "volume-extended", f"{extension.name} was extended {sizes}", details=about_luns(world.cluster, extension.lun.id)
    )
    # VMs may be waiting for the space.
    world.pending.storage_changed(extension.lun.id)
    world.pending.placement_changed()
    if extension.in_pool is not None:
        world.pending.connectivity_changed()


def _extend_pass_through_disks(world: World, extension: LunExtension) -> None:
    lun = world.cluster.luns[extension.lun.id]
    for vm in [world.cluster.vms[vm_id] for vm_id in world.cluster.vms_on_lun(lun.id)]:
        slots = {disk.slot for disk in vm.disks if disk.lun == lun.id and disk.kind is DiskKind.PHYSICAL}
        if slots:
            known = with_known_disks(vm).disks
            disks = tuple(
                replace(disk, size_bytes=lun.size_bytes, is_size_assumed=False) if disk.slot in slots else disk
                for disk in known
            )
            record_updates.keep_vm(world, replace(vm, disks=disks))


handles(ExtendVolume)(_extend)
handles(ExtendLun)(_extend)
