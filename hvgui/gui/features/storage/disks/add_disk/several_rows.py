"""What Add disk tells the table about each of several VMs: its disk, or why it gets none and what cures that."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.jobs.vm_table.places import place_targets
from hvgui.gui.jobs.vm_table.rows import Cell, Column, TargetOption, VmRow
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.equal_disks import SeveralDisksDraft
from hvgui.requests.checks.disks.disk_slots import slot_text
from hvgui.requests.checks.storage.volume_choice import volume_options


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
        is_chosen = vm in draft.choices.pinned or not draft.choices.is_best_for_each
        row = row._replace(cells=row.cells[:1], target=row.target if is_chosen else "")
        return row._replace(rating=Rating.WARNING, reason=refusal.message, tip=refusal.remedy)
    if vm not in cluster.vms:
        return row._replace(reason=tr("This virtual machine is no longer in the cluster."))
    return row


def list_volumes(cluster: Cluster, draft: SeveralDisksDraft, vm: VmId) -> Iterator[TargetOption[StoragePlace]]:
    """Return the volumes for the menu of a VM's row."""
    needed_bytes = draft.choices.size_bytes if draft.choices.kind is DiskKind.FIXED else 0
    options = volume_options(cluster, needed_bytes, cluster.vms[vm].owner) if vm in cluster.vms else ()
    return place_targets(option for option in options if option.place.volume is not None)
