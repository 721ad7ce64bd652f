"""Proposes storage migrations that free space on a volume, for Health's fixes and for Move VMs off."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Collection, Iterable
from itertools import chain
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage import Volume, VolumeState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.measurements.usage_history import past_use_of
from hvgui.cluster.rules.storage.base_images import all_images_of
from hvgui.cluster.rules.storage.storage_access import has_failed, volume_access
from hvgui.cluster.rules.storage.thin_volumes import room_bytes
from hvgui.cluster.rules.storage.volume_space import NEARLY_FULL, WARNING_DAYS, StoragePlace, places_of, vm_space
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.core.problems import capitalized
from hvgui.requests.migration.storage_migration import MoveStorage

ROOMY = NEARLY_FULL - 0.02
"""How full a proposal leaves a volume at most."""
_TIGHT = NEARLY_FULL - 0.005
"""How full it leaves a volume if nothing else frees enough. That is just below the level of a finding of Health."""


class MoveProposal(NamedTuple):
    """Storage migrations, and what they fail to free."""

    moves: list[MoveStorage]
    lacking_bytes: int


def spare_bytes(cluster: Cluster, volume: Volume, max_share: float = ROOMY) -> int:
    """Return the bytes that a volume can take before Health reports it. If negative, that many should be moved off."""
    kept_bytes = (1 - max_share) * volume.size_bytes
    if trend := past_use_of(cluster, volume).trend:
        kept_bytes = max(kept_bytes, trend.gain(WARNING_DAYS + 1))
    return room_bytes(cluster, volume) - round(kept_bytes)


def spare_bytes_by_volume(
    cluster: Cluster, besides: VolumeId | None = None, max_share: float = ROOMY
) -> dict[VolumeId, int]:
    """Return `spare_bytes` of the volumes that work, and whose space is known."""
    return {
        volume.id: spare_bytes(cluster, volume, max_share)
        for volume in cluster.volumes.values()
        if volume.id != besides and _takes_files(cluster, volume)
    }


def _takes_files(cluster: Cluster, volume: Volume) -> bool:
    return (
        volume.state is VolumeState.DIRECT
        and not has_failed(cluster, volume)
        and not source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in
    )


def stored_bytes(cluster: Cluster, vm: VirtualMachine) -> int:
    """Return the space that a VM needs in another place: for all its files, and for a copy of its base images."""
    return sum(stored_bytes_by_place(cluster, vm).values()) + image_bytes(cluster, vm)


def image_bytes(cluster: Cluster, vm: VirtualMachine) -> int:
    """Return the size of a VM's base images. A move copies them, and frees none of their space."""
    return sum(image.file_bytes for image in all_images_of(cluster, vm))


def stored_bytes_by_place(cluster: Cluster, vm: VirtualMachine) -> dict[StoragePlace, int]:
    """Return the size of a VM's own files in each of its places."""
    return {place: vm_space(cluster, vm, place).total_bytes for place in places_of(cluster, vm.disks)}


def sizes_on(cluster: Cluster, volume: VolumeId) -> dict[VmId, int]:
    """Return what each VM takes of a volume, the largest first."""
    place = StoragePlace(volume)
    sizes = [(vm, vm_space(cluster, cluster.vms[vm], place).total_bytes) for vm in cluster.vms_on_volume(volume)]
    return dict(sorted(sizes, key=lambda entry: -entry[1]))


def why_files_stay(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return in a few words why a VM isn't proposed, or an empty string. It's quicker than the request's check."""
    if vm.task is not None:
        return "Busy with a task"
    if vm.state not in (VmState.RUNNING, VmState.OFF):
        return capitalized(vm_state_words(cluster, vm))
    if vm.has_pass_through_disk:
        return "Has a pass-through disk"
    if any(disk.shared for disk in vm.disks):
        return "Has a shared disk"
    if vm.protection.is_fragile:
        return "Its disks may be damaged"
    return ""


class MovableVms:
    """The VMs whose files can leave a volume. Health asks for a proposal for each VM there, so they're found once."""

    def __init__(self, cluster: Cluster, volume: VolumeId, max_share: float = ROOMY) -> None:
        self._cluster = cluster
        self._spare = spare_bytes_by_volume(cluster, volume, max_share)
        self._sizes = sizes_on(cluster, volume)
        with_files = (vm for vm in reversed(self._sizes) if self._sizes[vm])
        self._smallest_first = [vm for vm in with_files if not why_files_stay(cluster, cluster.vms[vm])]

    def propose(self, lacking_bytes: int, max_moves: int, staying: Collection[VmId] = ()) -> MoveProposal:
        """Return few and small moves that free `lacking_bytes`, as far as the other volumes have space to spare."""
        cluster = self._cluster
        spare = self._spare.copy()
        excluded = set(staying)
        moves: list[MoveStorage] = []
        while lacking_bytes > 0 and len(moves) < max_moves:
            row = self._best_row(lacking_bytes, max(spare.values(), default=0), excluded)
            if row is None:
                break
            vm = cluster.vms[self._smallest_first[row]]
            target = _emptiest_volume(cluster, vm, spare)
            whole_bytes = stored_bytes(cluster, vm)
            if target is None or whole_bytes > spare[target] or MoveStorage(vm.id, target).refusals(cluster):
                del self._smallest_first[row]  # No further proposal tries it again.
                continue
            moves.append(MoveStorage(vm.id, target))
            excluded.add(vm.id)
            spare[target] -= whole_bytes
            lacking_bytes -= self._sizes[vm.id]
        return MoveProposal(moves, max(0, lacking_bytes))

    def _best_row(self, lacking_bytes: int, max_bytes: int, excluded: Collection[VmId]) -> int | None:
        """Return the row of the smallest VM that is enough, or else of the largest. None: none fits."""
        vms = self._smallest_first
        too_large = bisect_right(vms, max_bytes, key=self._sizes.__getitem__)
        enough = bisect_left(vms, lacking_bytes, hi=too_large, key=self._sizes.__getitem__)
        rows = chain(range(enough, too_large), reversed(range(enough)))
        return next((row for row in rows if vms[row] not in excluded), None)


def propose_relief(cluster: Cluster, volume: VolumeId, lacking_bytes: int, max_moves: int) -> MoveProposal:
    """Return a proposal that leaves the other volumes less of a margin if only that frees enough."""
    proposal = MovableVms(cluster, volume).propose(lacking_bytes, max_moves)
    if not proposal.lacking_bytes or len(proposal.moves) == max_moves:
        return proposal
    tight = MovableVms(cluster, volume, _TIGHT).propose(lacking_bytes, max_moves)
    if tight.lacking_bytes:
        return proposal
    return tight


def spread_moves(cluster: Cluster, vms: Iterable[VmId], targets: Iterable[VolumeId]) -> list[MoveStorage]:
    """Return a move for each VM to the target with the most space to spare. Raises ValueError if one finds no room."""
    spare = {volume: spare_bytes(cluster, cluster.volumes[volume]) for volume in targets}
    room = {volume: room_bytes(cluster, cluster.volumes[volume]) for volume in spare}
    moves = []
    for vm_id in vms:
        vm = cluster.vms[vm_id]
        whole_bytes = stored_bytes(cluster, vm)
        target = _emptiest_volume(
            cluster, vm, {volume: spare[volume] for volume in spare if room[volume] >= whole_bytes}
        )
        if target is None:
            raise ValueError(
                f"no target that {cluster.nodes[vm.owner].name} can access has {format_bytes(whole_bytes)} left for "
                f"{vm.name}. Select fewer VMs, or add storage"
            )
        moves.append(MoveStorage(vm_id, target))
        spare[target] -= whole_bytes
        room[target] -= whole_bytes
    return moves


def _emptiest_volume(cluster: Cluster, vm: VirtualMachine, spare: dict[VolumeId, int]) -> VolumeId | None:
    for volume in sorted(spare, key=spare.__getitem__, reverse=True):
        if volume_access(cluster, vm.owner, cluster.volumes[volume]).is_there:
            return volume
    return None
