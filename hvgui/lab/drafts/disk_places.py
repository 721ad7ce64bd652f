"""Where a VM can have a new disk: the places for its file, and the free slots."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Controller, DiskKind, LunUse, Slot, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.storage.space_runway import disk_in
from hvgui.cluster.rules.storage.storage_access import lun_access
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import LunId
from hvgui.requests.checks.disks.disk_slots import likely_dvd_slots, places
from hvgui.requests.checks.storage.volume_choice import VolumeOption, local_destination, volume_options


def ranked_places(
    cluster: Cluster, vm: VirtualMachine, needed_bytes: int, growing_sizes_bytes: Sequence[int] = ()
) -> list[VolumeOption]:
    """Return where the VM could have new files, best first. `growing_sizes_bytes`: those of new dynamic disks."""

    def planned_in(place: StoragePlace) -> list[VirtualMachine]:
        disks = (VirtualDisk("", size_bytes=size_bytes, kind=DiskKind.DYNAMIC) for size_bytes in growing_sizes_bytes)
        return [replace(vm, disks=(*vm.disks, *(disk_in(disk, place) for disk in disks)))]

    local = local_destination(cluster, vm.owner, vm)
    options = volume_options(
        cluster, needed_bytes, vm.owner, vm, _storage_places(cluster, vm), local=local, planned_in=planned_in
    )
    if cluster.is_standalone:
        return options
    # A disk that fits on no volume must not slip onto the node's own disk unnoticed.
    may_stay_local = _may_stay_local(cluster, vm)
    return sorted(options, key=lambda option: option.place.is_local and not (option.home_of and may_stay_local))


def lasting_home(cluster: Cluster, vm: VirtualMachine) -> StoragePlace | None:
    """Return the share or the node that gets a VM's new disks even if it's poor. None: the best place does.

    One Cluster Shared Volume is as good as another, but leaving a share or a drive is for the user to decide.
    On a standalone host, a VM's own drive is the best place for as long as it has room.
    """
    if cluster.is_standalone:
        return None
    homes = [StoragePlace.chosen_for(disk) for disk in vm.disks if disk.kind is not DiskKind.PHYSICAL]
    if any(home.volume is not None and not cluster.volumes[home.volume].share for home in homes):
        return None
    for home in homes:
        if home.volume is not None or (home.is_local and _may_stay_local(cluster, vm)):
            return home
    return None


def _may_stay_local(cluster: Cluster, vm: VirtualMachine) -> bool:
    return not (vm.highly_available and is_imported(cluster))


def _storage_places(cluster: Cluster, vm: VirtualMachine) -> Iterator[StoragePlace]:
    yield from map(StoragePlace, cluster.volumes)
    for lun in cluster.luns.values():
        is_for_files = lun.use in (LunUse.AVAILABLE, LunUse.VM) and not _is_passed_through(cluster, lun.id)
        if is_for_files and lun_access(cluster, vm.owner, lun).is_there:
            yield StoragePlace(lun=lun.id)
    yield StoragePlace(local_node=vm.owner)


def _is_passed_through(cluster: Cluster, lun: LunId) -> bool:
    for vm in cluster.vms_on_lun(lun):
        if any(disk.lun == lun and disk.kind is DiskKind.PHYSICAL for disk in cluster.vms[vm].disks):
            return True
    return False


def taken_slots(cluster: Cluster, vm: VirtualMachine) -> frozenset[Slot]:
    """Return the slots of the VM's disks and DVD drives."""
    return likely_dvd_slots(cluster, vm).union(disk.slot for disk in vm.disks)


def free_slots(cluster: Cluster, vm: VirtualMachine) -> list[Slot]:
    """Return the slots that can take a disk now. While the VM is off, those of new controllers are among them."""
    taken = taken_slots(cluster, vm)
    if vm.state is not VmState.OFF:
        return [slot for slot in places(cluster, vm) if slot not in taken and slot[0] is Controller.SCSI]
    fully_equipped = replace(vm, scsi_controllers=cluster.profile.limits.scsi_controllers)
    return [slot for slot in places(cluster, fully_equipped) if slot not in taken]
