"""Proposes which VMs leave a volume, and says why the others stay."""

from collections.abc import Callable
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.volume_space import StoragePlace, disks_and_folders
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.lab.drafts.storage_moves import MoveRow, size_text
from hvgui.requests.checks.storage.volume_choice import volume_options
from hvgui.requests.migration.move_outcomes import vms_with_files_on
from hvgui.requests.migration.moved_parts import VmPart, part_names
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.migration.volume_evacuation import (
    Objection,
    is_to_be_emptied,
    leaving_move,
    no_objection,
    propose_relief,
    sizes_on,
    spare_bytes,
    spare_bytes_by_volume,
    stored_bytes,
    why_files_stay,
)

MAX_PROPOSED = 50
"""More migrations take too long to check and to forecast together."""
_MAX_LISTED = 300


class MoveOffProposal(NamedTuple):
    """What the form begins with."""

    volume: Volume
    targets: dict[VmId, StoragePlace]
    """The VMs that should leave, with where they fit."""
    about: str
    rows: dict[VmId, MoveRow]
    movable: list[VmId]
    """The largest first."""
    objection: Objection


def propose(cluster: Cluster, volume: Volume, objection: Objection = no_objection) -> MoveOffProposal:
    """Return the VMs that should leave a volume, among all that could. None has an `objection` against it."""
    moves, about = _proposed_moves(cluster, volume, objection)
    targets = {move.vm: StoragePlace(move.volume) for move in moves}
    sizes = sizes_on(cluster, volume.id)
    listed = list(dict.fromkeys((*list(sizes)[:_MAX_LISTED], *targets)))
    movable = [vm for vm in listed if not why_files_stay(cluster, cluster.vms[vm], volume.id)]
    move_of = way_off(cluster, volume, objection)
    # The few that are proposed would be out of view among all the others.
    records = sorted(map(cluster.vms.__getitem__, listed), key=lambda vm: (vm.id not in targets, name_key(vm.name)))
    rows = {vm.id: _row_of(cluster, vm, volume, sizes[vm.id], move_of(vm).only) for vm in records}
    return MoveOffProposal(volume, targets, about, rows, movable, objection)


def way_off(cluster: Cluster, volume: Volume, objection: Objection) -> Callable[[VirtualMachine], MoveStorage]:
    """Return what gives the move of a VM to the roomiest other volume. It has no target if there is none."""
    spare = spare_bytes_by_volume(cluster, besides=volume.id)
    target = max(spare, key=spare.__getitem__, default=None)
    empties = is_to_be_emptied(cluster, volume)
    return lambda vm: leaving_move(cluster, vm, volume.id, target, objection, empties=empties)


def _proposed_moves(cluster: Cluster, volume: Volume, objection: Objection) -> tuple[list[MoveStorage], str]:
    """Return the moves that relieve a full volume or empty another one, and the sentences that say so."""
    wanted_bytes = -spare_bytes(cluster, volume)
    empties = is_to_be_emptied(cluster, volume)
    if not empties:
        about = f"{volume.name} needs {format_bytes(wanted_bytes)} more free space."
    else:
        wanted_bytes = sum(sizes_on(cluster, volume.id).values())
        about = f"To empty {volume.name}, all VMs are selected that fit elsewhere with room to spare."
    proposal = propose_relief(cluster, volume.id, wanted_bytes, MAX_PROPOSED, empties=empties, objection=objection)
    sentences = [about, "VMs keep running while their files are copied."]
    if (proposal.lacking_bytes or empties) and len(proposal.moves) == MAX_PROPOSED:
        sentences.append(f"Up to {MAX_PROPOSED} are proposed at a time. Repeat this for the rest.")
    if len(vms_with_files_on(cluster, volume.id)) > _MAX_LISTED:
        sentences.append(f"The {_MAX_LISTED} largest are listed. The Files tab has all.")
    return proposal.moves, " ".join(sentences)


def why_nothing_moves(cluster: Cluster, volume: Volume, proposal: MoveOffProposal) -> str:
    """Return why a proposal is empty, as the end of a sentence."""
    movable = [cluster.vms[vm] for vm in proposal.movable if vm in cluster.vms]
    if not movable:
        return f"none of the VMs can move now. Extend {volume.name} instead"
    smallest = movable[-1]
    move = way_off(cluster, volume, proposal.objection)(smallest)
    needed_bytes = stored_bytes(cluster, smallest, move.only)
    for option in volume_options(cluster, needed_bytes, smallest.owner):
        if option.place.volume != volume.id and option.concern and not option.obstacle:
            advice = f"Add storage, or extend {volume.name}"
            return f"the files of {smallest.name} fit elsewhere, but {option.concern} {advice}"
    if move.volume is not None and not move.refusals(cluster) and (why_not := proposal.objection(move)):
        return f"none of the VMs can move now. {why_not.removesuffix('.')}"
    return f"no other volume is known to have space to spare. Add storage, or extend {volume.name}"


def _row_of(cluster: Cluster, vm: VirtualMachine, volume: Volume, size_bytes: int, only: tuple[VmPart, ...]) -> MoveRow:
    """Return the row of a VM as it is while it stays."""
    reason = why_files_stay(cluster, vm, volume.id) or f"Stays on {volume.name}"
    size = size_text(cluster, vm, size_bytes)
    return MoveRow(vm_label(cluster, vm), size, reason=reason, note=_what_moves(vm, volume, only), only=only)


def _what_moves(vm: VirtualMachine, volume: Volume, only: tuple[VmPart, ...]) -> str:
    """Return a note on a VM that also has files elsewhere."""
    if only:
        return f"Only {part_names(vm, only)}" if len(only) == 1 else "Only its files here"
    if vm.disks and all(file.volume != volume.id for file in disks_and_folders(vm)):
        return "Needs a base image here"
    if any(disk.volume != volume.id for disk in vm.disks):
        return "Moves all disks"
    return ""
