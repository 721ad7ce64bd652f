"""What the lists of the form offer: places, slots, files and LUNs."""

from collections import Counter
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Controller, DiskKey, Slot, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.labels.storage import place_text
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.disk_places import (
    free_slots,
)
from hvgui.requests.checks.disks.disk_plan import available_problems
from hvgui.requests.checks.disks.disk_slots import slot_text


def slot_choices(cluster: Cluster, vm: VirtualMachine, *, adds_controllers: bool = True) -> dict[Slot | None, str]:
    """Return the titles of the free slots."""
    titles: dict[Slot | None, str] = {None: tr("Next free location")}
    controller_count = vm.scsi_controller_count
    for slot in free_slots(cluster, vm):
        bus, controller_number, _ = slot
        if bus is not Controller.SCSI or controller_number < controller_count:
            titles[slot] = slot_text(slot)
        elif adds_controllers:
            titles[slot] = tr("{slot}, new controller", slot=slot_text(slot))
    return titles


def lun_choices(cluster: Cluster) -> dict[LunId | None, str]:
    """Return the titles of the LUNs that nothing uses."""
    titles: dict[LunId | None, str] = {}
    for lun in sorted(cluster.luns.values(), key=lambda lun: name_key(lun.name)):
        if not available_problems(cluster, lun):
            titles[lun.id] = f"{lun.name}, {format_bytes(lun.size_bytes)}"
    return titles or {None: tr("None available")}


class OfferedFile(NamedTuple):
    """An existing disk file."""

    disk: VirtualDisk
    title: str
    description: str


def offered_files(cluster: Cluster, vm: VirtualMachine) -> list[OfferedFile]:
    """Return the files that no VM has, and the shared disks of other VMs."""
    disks = {key: detached.disk for key, detached in cluster.detached_disks.items()}
    sharers: dict[DiskKey, str] = {}
    own_files = {disk.key for disk in vm.disks}
    for other in cluster.vms.values():
        for disk in other.disks:
            if disk.shared and disk.key not in own_files:
                disks[disk.key] = disk
                sharers[disk.key] = other.name

    name_counts = Counter(disk.name for disk in disks.values())
    files = []
    for disk in sorted(disks.values(), key=lambda disk: (disk.shared, name_key(disk.name))):
        title = disk.name
        if name_counts[disk.name] > 1:
            title = disk.path
        description = tr("{size} on {place}", size=format_bytes(disk.size_bytes), place=place_text(cluster, disk))
        if disk.key in sharers:
            description = tr("{disk}, shared with {vm}", disk=description, vm=sharers[disk.key])
        files.append(OfferedFile(disk, title, description))
    return files
