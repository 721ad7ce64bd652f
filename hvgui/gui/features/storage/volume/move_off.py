"""The dialog Move VMs off: it proposes which VMs leave a volume, and forecasts their storage migrations."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.rules.vm_lookup import vm_label
from hvgui.cluster.rules.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import Steps
from hvgui.gui.space.move_page import MoveFilesPage
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import choice
from hvgui.gui.widgets.forms.lists import ListedRow, row_checks
from hvgui.requests.checks.volume_choice import volume_options
from hvgui.requests.migration.moving_off import (
    propose_moves,
    sizes_on,
    spare_bytes,
    spare_bytes_by_volume,
    spread_moves,
    why_files_stay,
)
from hvgui.requests.migration.storage_migration import MoveStorage

MAX_PROPOSED = 50
"""More migrations take too long to check and to forecast together."""
_MAX_LISTED = 300


def move_vms_off(volume_id: VolumeId, context: CommandContext) -> Steps:
    """Build the page, with the proposed VMs selected."""
    volume = context.cluster.volumes[volume_id]
    proposed, about = _proposal(context.cluster, volume)
    rows = _vm_rows(context.cluster, volume_id, proposed)
    yield None
    titles = (tr("Virtual machine"), tr("Takes"), tr("Notes"))
    selection = row_checks("vms to move", tr("Virtual machines to move"), titles, rows, proposed)
    selection.control.setMinimumSize(330, 280)
    yield selection
    target = choice("target volume", tr("Move &to"), None, _targets(context.cluster, volume_id))

    def moves() -> tuple[MoveStorage, ...]:
        cluster = context.cluster
        stored_here = set(cluster.vms_on_volume(volume_id))
        vms = [vm for vm in selection.value if vm in stored_here]
        if not vms and not proposed:
            raise ValueError(_why_nothing_moves(volume, rows))
        if not vms:
            raise ValueError(tr("select at least one virtual machine"))
        if target.value in cluster.volumes:
            return tuple(spread_moves(cluster, vms, [target.value]))
        return tuple(spread_moves(cluster, vms, spare_bytes_by_volume(cluster, besides=volume_id)))

    return MoveFilesPage(
        context,
        tr("Move VMs off {volume}", volume=volume.name),
        (Explanation(about, name="proposal", role=""), selection, target),
        moves,
        name="move vms off",
        source=StoragePlace(volume_id),
    )


def _proposal(cluster: Cluster, volume: Volume) -> tuple[tuple[VmId, ...], str]:
    """Return the VMs that relieve a full volume or empty another one, and the sentences that say so."""
    wanted_bytes = -spare_bytes(cluster, volume)
    if wanted_bytes > 0:
        about = tr("{volume} needs {size} more free space.", volume=volume.name, size=format_bytes(wanted_bytes))
    else:
        wanted_bytes = sum(sizes_on(cluster, volume.id).values())
        about = tr("To empty {volume}, all VMs that fit elsewhere are selected.", volume=volume.name)
    proposal = propose_moves(cluster, volume.id, wanted_bytes, MAX_PROPOSED)
    sentences = [about, tr("VMs keep running while their files are copied.")]
    if proposal.lacking_bytes and len(proposal.moves) == MAX_PROPOSED:
        sentences.append(tr("Up to {count} are proposed at a time. Repeat this for the rest.", count=MAX_PROPOSED))
    if len(cluster.vms_on_volume(volume.id)) > _MAX_LISTED:
        sentences.append(tr("The {count} largest are listed. The Files tab has all.", count=_MAX_LISTED))
    return tuple(move.vm for move in proposal.moves), " ".join(sentences)


def _why_nothing_moves(volume: Volume, rows: dict[VmId, ListedRow]) -> str:
    if all(row.reason for row in rows.values()):
        return tr("none of the VMs can move now. Extend {volume} instead", volume=volume.name)
    return tr("no other volume is known to have space to spare. Add storage, or extend {volume}", volume=volume.name)


def _vm_rows(cluster: Cluster, volume: VolumeId, proposed: tuple[VmId, ...]) -> dict[VmId, ListedRow]:
    """The proposed VMs come first, and then the others by size."""
    sizes = sizes_on(cluster, volume)
    rows = {}
    for vm_id in dict.fromkeys((*proposed, *list(sizes)[:_MAX_LISTED])):
        vm = cluster.vms[vm_id]
        reason = note = why_files_stay(cluster, vm)
        if not reason and any(disk.volume != volume for disk in vm.disks):
            note = tr("Moves all disks")
        size = tr("Not read")
        if sizes[vm_id]:
            size = format_bytes(sizes[vm_id])
        rows[vm_id] = ListedRow((vm_label(cluster, vm), size, note), reason, "device-desktop")
    return rows


def _targets(cluster: Cluster, source: VolumeId) -> list[Choice[VolumeId | None]]:
    targets: list[Choice[VolumeId | None]] = [Choice(None, tr("The roomiest volumes"))]
    others = (option for option in volume_options(cluster, 0) if option.place.volume != source)
    targets.extend(Choice(option.place.volume, option.name, reason=option.no_access) for option in others)
    return targets
