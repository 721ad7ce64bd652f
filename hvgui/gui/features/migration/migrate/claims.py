"""What the rows of Migrate take of their nodes."""

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Phase, TaskKind
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.moves.move import VmMove
from hvgui.gui.space.room import Claim, ClaimState
from hvgui.requests.placing.migration_bookings import as_booted


def list_claims(job: MigrateJob, moves: Iterable[VmMove]) -> Iterator[Claim]:
    """Yield the memory of each VM where it is, and where it goes. The first goes at the switchover."""
    cluster = job.cluster
    for move in moves:
        vm = cluster.vms.get(move.vm)
        if vm is None:
            continue
        is_known = not rests_on_stand_in(cluster, vm, Input.VM_MEMORY)
        present = Claim.present(vm.id, move.name, vm.owner, vm.assigned_bytes, vm.id)._replace(is_size_known=is_known)
        size_bytes = (as_booted(vm) if job.draft.kind is TaskKind.MOVE else vm).assigned_bytes
        plan = job.draft.plans.get(vm.id)
        if move.target is not None and move.target != vm.owner and move.is_ahead and not job.phase.is_over:
            yield present._replace(state=ClaimState.LEAVING)
            yield _arriving(job, move, present._replace(place=move.target, size_bytes=size_bytes))
            continue
        yield present._replace(booked_bytes=vm.assigned_bytes + _reserved_bytes(cluster, vm.id, vm.owner))
        if plan is not None and plan.is_blocked and plan.closest is not None:
            yield Claim(vm.id, move.name, plan.closest, size_bytes, ClaimState.LEFT_OUT, is_size_known=is_known)


def _reserved_bytes(cluster: Cluster, vm: VmId, node: NodeId | None) -> int:
    """The cluster can show a task a frame before the job hears of it."""
    task = cluster.task_of(cluster.vms[vm])
    return task.reserved_bytes if task is not None and task.target == node else 0


def _arriving(job: MigrateJob, move: VmMove, claim: Claim) -> Claim:
    task = move.task
    reserved_bytes = _reserved_bytes(job.cluster, move.vm, move.target)
    size_bytes = max(claim.size_bytes, reserved_bytes)
    done_share = move.done_share(job.bridge.time_ns)
    if task is not None and task.kind is TaskKind.LIVE_MIGRATION and task.phase in (Phase.QUEUED, Phase.SETUP):
        done_share = 0.0
    elif move.progress is not None and move.progress.remaining_memory_bytes:
        done_share = max(0.0, 1 - move.progress.remaining_memory_bytes / max(1, size_bytes))
    return claim._replace(
        size_bytes=size_bytes, state=ClaimState.COMING, booked_bytes=reserved_bytes, done_share=done_share
    )
