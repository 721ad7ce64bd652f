"""What the rows of Move storage take of their volumes."""

from collections.abc import Iterator, Mapping

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.rules.knowledge.assumed_figures import made_up_bytes
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.storage.move_storage.job import MoveStorageJob
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.space.room import Claim, ClaimState
from hvgui.lab.drafts.storage_moves import MoveRow
from hvgui.requests.migration.moved_bytes import moved_bytes
from hvgui.requests.migration.moved_parts import chosen_part
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.migration.volume_evacuation import stored_bytes, stored_bytes_by_place


def list_claims(job: MoveStorageJob, rows: Mapping[VmId, MoveRow]) -> Iterator[Claim]:
    """Yield the files of each row where they are, and where they go."""
    cluster = job.cluster
    moves = {move.vm: move for move in job.draft.requests if isinstance(move, MoveStorage)}
    parts = {part.vm: part for part in job.parts}
    for vm_id, row in rows.items():
        vm = cluster.vms.get(vm_id)
        if vm is None:
            continue
        part = parts.get(vm_id)
        is_ahead = vm_id in moves and (part is None or part.phase.is_active)
        target = moves[vm_id].target_place(cluster) if is_ahead else None
        is_known = not source_of(cluster, RecordFact.FILE_SIZES, vm).is_guess
        for place, size_bytes in stored_bytes_by_place(cluster, chosen_part(vm, row.only)).items():
            state = ClaimState.STAYS if target in (None, place) else ClaimState.LEAVING
            yield Claim.present(vm_id, row.name, place, size_bytes, vm_id)._replace(state=state, is_size_known=is_known)
        if target is not None:
            claim = _arriving(cluster, moves[vm_id], row.name, part)
            stand_in_bytes = 0 if is_known else made_up_bytes(cluster, chosen_part(vm, row.only))
            yield claim._replace(is_size_known=is_known, made_up_bytes=stand_in_bytes)
        elif row.full_place is not None:
            size_bytes = stored_bytes(cluster, vm, row.only)
            yield Claim(vm_id, row.name, row.full_place, size_bytes, ClaimState.LEFT_OUT, is_size_known=is_known)


def _arriving(cluster: Cluster, move: MoveStorage, name: str, part: JobPart | None) -> Claim:
    target = move.target_place(cluster)
    moved = moved_bytes(cluster, [move])
    claim = Claim(move.vm, name, target, moved.arriving[target] - moved.replaced[target], ClaimState.COMING, vm=move.vm)
    if part is None:
        return claim
    task = cluster.task_of(cluster.vms[move.vm])
    reserved = () if task is None else task.moving_in
    booked_bytes = sum(size_bytes for volume, size_bytes in reserved if volume == target.volume)
    return claim._replace(booked_bytes=booked_bytes, done_share=part.done_share)
