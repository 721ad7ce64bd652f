"""What Add disk tells the table about each of several VMs: its disk, or why it gets none and what cures that."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.features.storage.disks.add_disk.several_draft import SeveralDisksDraft
from hvgui.gui.jobs.vm_table.rows import Cell, Column, TargetOption, VmRow
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.disks.disk_slots import slot_text
from hvgui.requests.checks.storage.volume_choice import volume_option, volume_options
from hvgui.requests.core.lack_of_room import LackOfSpace


def disk_columns() -> list[Column]:
    """Return the columns that new disks add to the table."""
    return [Column(tr("Size")), Column(tr("Slot"))]


def disk_row(cluster: Cluster, draft: SeveralDisksDraft, vm: VmId, name: str) -> VmRow:
    """Return a VM's row without its lane."""
    if vm in draft.choices.unticked:
        return VmRow(name, reason=tr("Gets no disk"))
    disk = draft.disks.get(vm)
    refusal = draft.left_out.get(vm)
    row = VmRow(name, [Cell(format_bytes(draft.choices.size_bytes))] if draft.choices.vms else [])
    if disk is not None:
        place = StoragePlace.of(cluster, disk)
        target = place.name_in(cluster) if place.exists_in(cluster) else ""
        row = row._replace(cells=[*row.cells, Cell(slot_text(disk.slot))], target=target)
    if refusal is not None:
        return row._replace(rating=Rating.WARNING, reason=refusal.message, tip=refusal.remedy)
    if vm not in cluster.vms:
        return row._replace(reason=tr("This virtual machine is no longer in the cluster."))
    return row


def list_volumes(cluster: Cluster, draft: SeveralDisksDraft, vm: VmId) -> Iterator[TargetOption[StoragePlace]]:
    """Yield the volumes for a VM's disk, best first."""
    if vm not in cluster.vms:
        return
    for option in volume_options(cluster, _needed_bytes(draft), cluster.vms[vm].owner, cluster.vms[vm]):
        if option.place.volume is None:
            continue
        text = option.name
        if option.room_bytes is not None:
            text = tr("{volume}\t{size} free", volume=option.name, size=format_bytes(max(0, option.room_bytes)))
        yield TargetOption(option.place, text, option.no_access)


def volume_with_room(cluster: Cluster, draft: SeveralDisksDraft, vm: VmId) -> StoragePlace | None:
    """Return a volume for a VM that lacks space. It keeps its margin, also with the disks of the other rows."""
    lack = draft.left_out.get(vm)
    if not isinstance(lack, LackOfSpace):
        return None
    for place, _, why_not in list_volumes(cluster, draft, vm):
        taken_bytes = sum(disk.file_bytes for disk in draft.added.created if place.holds(cluster, disk))
        is_roomy = volume_option(cluster, place, taken_bytes + lack.needed_bytes).rating is Rating.GOOD
        if is_roomy and not why_not and place != lack.place:
            return place
    return None


def _needed_bytes(draft: SeveralDisksDraft) -> int:
    return draft.choices.size_bytes if draft.choices.kind is DiskKind.FIXED else 0
