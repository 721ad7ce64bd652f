"""What the rows of an import take of their volumes and their nodes."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.vms import first_memory_file_bytes
from hvgui.cluster.rules.knowledge.assumed_figures import made_up_bytes
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace, memory_file_place, vm_space
from hvgui.exchange.imports.copy_plan import PlannedCopy
from hvgui.gui.features.vms.import_vm.job import ImportedVm, ImportJob
from hvgui.gui.space.room import Claim, ClaimState, RoomPlace
from hvgui.requests.checks.vms.new_vm_checks import needs_by_place
from hvgui.requests.core.lack_of_room import LackOfMemory, LackOfSpace
from hvgui.requests.core.problems import blockers


def list_claims(job: ImportJob) -> Iterator[Claim]:
    """Yield the files and the memory of each new VM."""
    plan = job.draft.plan
    new_vms = job.new_vms
    for row in plan.rows:
        copy = row.copy
        if copy is None:
            continue
        if copy.lacking is not None:
            yield Claim(row.number, row.name, copy.lacking.place, row.size_bytes, ClaimState.LEFT_OUT)
        elif blockers(copy.problems):
            yield from _without_room(copy)
        elif not new_vms:
            yield from _planned(job.cluster, copy)
        else:
            yield from _sent(job.cluster, copy, new_vms[plan.positions[row.number]])


def _without_room(copy: PlannedCopy) -> Iterator[Claim]:
    for lack in copy.problems:
        if isinstance(lack, LackOfMemory | LackOfSpace):
            place = lack.node if isinstance(lack, LackOfMemory) else lack.place
            yield Claim(copy.number, copy.vm.name, place, lack.needed_bytes, ClaimState.LEFT_OUT)


def _planned(cluster: Cluster, copy: PlannedCopy) -> Iterator[Claim]:
    vm = copy.vm
    will_start = copy.request.then_start
    needs = needs_by_place(cluster, vm)
    counted = {place: needs[place] for place in copy.counted_in}
    if (memory_place := memory_file_place(cluster, vm)) is not None:
        needs[memory_place] += first_memory_file_bytes(cluster.profile, vm, will_start=will_start)
    is_known = not source_of(cluster, RecordFact.FILE_SIZES, copy.original).is_guess
    stand_in_bytes = 0 if is_known else made_up_bytes(cluster, copy.original)
    for place, size_bytes in needs.items():
        claim = Claim(copy.number, vm.name, place, size_bytes, ClaimState.COMING, counted.get(place, 0))
        yield claim._replace(is_size_known=is_known, made_up_bytes=stand_in_bytes)
    yield Claim(copy.number, vm.name, vm.owner, vm.memory_bytes if will_start else 0, ClaimState.COMING)


def _sent(cluster: Cluster, copy: PlannedCopy, new: ImportedVm) -> Iterator[Claim]:
    """A lab books all files as soon as the copying begins, and the memory with the start."""
    vm = None if new.part.task is None else cluster.vms.get(new.part.task.vm)
    if vm is None:
        yield from _planned(cluster, copy) if new.phase.is_active else ()
        return
    for claim in _planned(cluster, copy):
        if isinstance(claim.place, StoragePlace):
            has_bytes = vm_space(cluster, vm, claim.place).total_bytes
            place: RoomPlace = claim.place
            is_there = not new.part.phase.is_active
            done_share = new.part.done_share
        else:
            has_bytes = vm.assigned_bytes
            place = vm.owner
            is_there = has_bytes > 0 or not new.phase.is_active
            done_share = 0.0
        if is_there:
            yield Claim.present(claim.key, claim.name, place, has_bytes, vm.id)
        else:
            yield claim._replace(booked_bytes=has_bytes, done_share=done_share, vm=vm.id)
