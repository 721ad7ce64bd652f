"""The dialog that moves the files of VMs to another volume or LUN."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vm_lookup import vm_label
from hvgui.cluster.rules.volume_space import StoragePlace
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.objects import Kind
from hvgui.gui.space.move_page import MoveFilesPage
from hvgui.gui.space.volume_chooser import VolumeChooser, volume_field
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import choice
from hvgui.requests.checks.volume_choice import volume_option, volume_options
from hvgui.requests.migration.moving_off import stored_bytes
from hvgui.requests.migration.storage_migration import MoveStorage


def move_storage(vms: tuple[VmId, ...], context: CommandContext) -> MoveFilesPage:
    """Return the page that asks where to move the files. A volume among the selected objects is the target."""
    first = context.cluster.vms[vms[0]]
    can_change_node = len(vms) == 1 and not first.highly_available
    nodes: dict[NodeId | None, str] = {None: tr("Keep on {node}", node=context.cluster.nodes[first.owner].name)}
    nodes |= {node.id: node.name for node in context.cluster.nodes.values() if node.id != first.owner}
    new_node = choice("storage node", tr("&Virtual machine"), None, nodes, shown=lambda: can_change_node)
    chooser = VolumeChooser(max_rows=5)
    chooser.setMinimumWidth(290)
    for dropped_on in context.chosen(frozenset({Kind.VOLUME})):
        chooser.choose(StoragePlace(VolumeId(dropped_on.number)))

    def offer_places() -> list[VirtualMachine]:
        cluster = context.cluster
        records = [cluster.vms[vm] for vm in vms if vm in cluster.vms]
        places = _places(cluster, with_local_disk=can_change_node)
        writer = new_node.value
        if writer is None:
            writer = cluster.vms.get(first.id, first).owner
            # Without another place, the present one stays in the list, so that the check can say so.
            places = [place for place in places if not all(_is_all_on(vm, place) for vm in records)] or places
        needed_bytes = sum(stored_bytes(cluster, vm) for vm in records)
        chooser.offer(volume_options(cluster, needed_bytes, writer, places=places))
        return records

    def moves() -> tuple[MoveStorage, ...]:
        records = offer_places()
        place, to = chooser.chosen, new_node.value
        if to is None and place.is_local:
            to = first.owner
        moving = [vm for vm in records if not _is_all_on(vm, place)] or records
        # Each request is checked alone, and they need their room together.
        needed_bytes = sum(stored_bytes(context.cluster, vm) for vm in moving)
        if len(moving) > 1 and (obstacle := volume_option(context.cluster, place, needed_bytes).obstacle):
            raise ValueError(tr("{why} Select another location.", why=obstacle))
        return tuple(MoveStorage(vm.id, place.volume, place.lun, to) for vm in moving)

    about = counted(len(vms), "{vm} is off.", "The virtual machines are off.", vm=first.name)
    if any(vm.is_running for vm in offer_places()):
        about = counted(
            len(vms),
            "{vm} keeps running while its files are copied.",
            "The virtual machines keep running while their files are copied.",
            vm=first.name,
        )
    title = counted(
        len(vms), "Move storage of {vm}", "Move storage of {count} VMs", vm=vm_label(context.cluster, first)
    )
    rows = (Explanation(about, role=""), volume_field("storage place", tr("Move &to, best first"), chooser), new_node)
    return MoveFilesPage(context, title, rows, moves, name="move storage", vms=vms)


def _is_all_on(vm: VirtualMachine, place: StoragePlace) -> bool:
    return not place.is_local and not vm.local_files and all(map(place.holds, vm.disks))


def _places(cluster: Cluster, *, with_local_disk: bool) -> list[StoragePlace]:
    places = [StoragePlace(volume) for volume in cluster.volumes]
    places += [StoragePlace(lun=lun.id) for lun in cluster.luns.values() if lun.use in (LunUse.AVAILABLE, LunUse.VM)]
    if with_local_disk:
        places.append(StoragePlace())
    return places
