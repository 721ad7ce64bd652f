"""Returns the same cluster with a VM's disks in another type of storage, to compare migration times."""

import enum

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind, Lun, LunUse, VirtualDisk, Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import LunId, SanId, VmId, VolumeId
from hvgui.cluster.values.units import GIB


class Variant(enum.Enum):
    """Where the VM's disks are: on a Cluster Shared Volume, or on a dedicated LUN."""

    AS_IT_IS = "current storage"
    SHARED_VOLUME = "on a Cluster Shared Volume"
    OWN_LUN = "on a dedicated LUN"


def variant_of(record: ClusterRecord, vm: VirtualMachine) -> Variant:
    """Return where the VM's disks are. AS_IT_IS: neither, for example because it shares a LUN with others."""
    shared = [disk for disk in vm.disks if disk.volume is not None]
    luns = {disk.lun for disk in vm.disks if disk.lun is not None}
    if shared and not luns:
        return Variant.SHARED_VOLUME
    is_lun_shared = any(disk.lun in luns for other in record.vms if other.id != vm.id for disk in other.disks)
    if luns and not shared and not is_lun_shared:
        return Variant.OWN_LUN
    return Variant.AS_IT_IS


def with_storage(record: ClusterRecord, vm_id: VmId, variant: Variant) -> ClusterRecord:
    """Return the cluster with the VM's disks in the other type of storage.

    Disks on nodes and pass-through disks stay where they are.
    """
    vm = next(candidate for candidate in record.vms if candidate.id == vm_id)
    if variant is Variant.AS_IT_IS or variant_of(record, vm) is variant or _san_of(record, vm) is None:
        return record
    if variant is Variant.OWN_LUN:
        return _on_own_lun(record, vm)
    return _on_volume(record, vm)


def _is_movable(disk: VirtualDisk) -> bool:
    return disk.kind is not DiskKind.PHYSICAL and (disk.volume is not None or disk.lun is not None)


def _san_of(record: ClusterRecord, vm: VirtualMachine) -> SanId | None:
    """Return the SAN of the first disk that can be moved."""
    volumes = {volume.id: volume.lun for volume in record.volumes}
    luns = {lun.id: lun.san for lun in record.luns}
    for disk in vm.disks:
        if _is_movable(disk):
            lun = volumes[disk.volume] if disk.volume is not None else disk.lun
            return luns[lun] if lun is not None else None
    return None


def _new_lun(record: ClusterRecord, vm: VirtualMachine, use: LunUse) -> Lun:
    san = _san_of(record, vm)
    if san is None:
        raise ValueError(f"{vm.name} has no disk on a SAN")
    size = sum(disk.size_bytes for disk in vm.disks if _is_movable(disk)) + vm.memory.settings.most_bytes + GIB
    return Lun(LunId(len(record.luns)), f"LUN of {vm.name}", san, size, use, vm.owner)


def _with_disks_moved(
    record: ClusterRecord, vm: VirtualMachine, *, volume: VolumeId | None = None, lun: LunId | None = None
) -> tuple[VirtualMachine, ...]:
    """Return all VMs, with the movable disks of this one on a volume or a LUN."""
    disks = tuple(replace(disk, volume=volume, lun=lun) if _is_movable(disk) else disk for disk in vm.disks)
    return tuple(replace(vm, disks=disks) if other.id == vm.id else other for other in record.vms)


def _on_own_lun(record: ClusterRecord, vm: VirtualMachine) -> ClusterRecord:
    lun = _new_lun(record, vm, LunUse.VM)
    return replace(record, luns=(*record.luns, lun), vms=_with_disks_moved(record, vm, lun=lun.id))


def _on_volume(record: ClusterRecord, vm: VirtualMachine) -> ClusterRecord:
    """Move the VM to a volume on the same SAN, creating one if there is none."""
    san = _san_of(record, vm)
    luns = {lun.id: lun for lun in record.luns}
    existing = next((volume for volume in record.volumes if luns[volume.lun].san == san), None)
    if existing is not None:
        return replace(record, vms=_with_disks_moved(record, vm, volume=existing.id))
    lun = _new_lun(record, vm, LunUse.SHARED_VOLUME)
    highest = max((volume.id for volume in record.volumes), default=-1)
    number = VolumeId(max(record.last_volume_id, highest) + 1)
    volume = Volume(number, f"Volume{number + 1}", lun.id, vm.owner, lun.size_bytes)
    return replace(
        record,
        luns=(*record.luns, lun),
        volumes=(*record.volumes, volume),
        vms=_with_disks_moved(record, vm, volume=volume.id),
    )
