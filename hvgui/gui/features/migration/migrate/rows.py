"""What Migrate tells the table about each of several VMs."""

from collections.abc import Iterator, Mapping, Sequence

from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.brief import OWN_WORDS, PENDING, Remark
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase, phase_of_task
from hvgui.gui.jobs.vm_table.rows import Cell, Column, TargetOption, VmRow
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.rows import move_columns, row_of
from hvgui.gui.style.translate import tr
from hvgui.requests.core.lack_of_room import LackOfMemory
from hvgui.requests.core.problems import vm_names
from hvgui.requests.placing.migrations import PlannedMigration, request_for

_ENDS_OF_STEPS = {
    JobPhase.DONE: ("Done", Rating.GOOD),
    JobPhase.FAILED: ("Failed", Rating.BAD),
    JobPhase.CANCELED: ("Canceled", NEUTRAL),
    JobPhase.UNKNOWN: ("Unknown", Rating.WARNING),
}
"""A step on a real cluster can end without a task, or otherwise than its task."""


def moves_of(job: MigrateJob, names: Mapping[VmId, str]) -> list[VmMove]:
    """Return a move for each VM, in the order of `names`."""
    checking = Remark(Rating.UNKNOWN, tr("Checking..."), PENDING, OWN_WORDS)
    vms = job.cluster.vms
    courses = job.courses
    is_sent = bool(job.parts)
    moves = []
    for vm, name in names.items():
        move = VmMove(vm, name, vms[vm].memory_bytes if vm in vms else 0, expected=courses.get(vm))
        plan = job.draft.plans.get(vm)
        if vm in job.draft.unticked and vm in vms:
            template = "Stayed on {node}" if job.phase.is_over else "Stays on {node}"
            stays = tr(template, node=node_name(job.cluster, vms[vm].owner))
            move.status = Remark(Rating.UNKNOWN, stays, "stays", name)
            move.expected = None
        elif plan is None:
            move.status = checking
        else:
            _add_plan(move, plan, names)
        if is_sent and (part := job.part_of(vm)) is not None:
            _add_part(move, part)
        moves.append(move)
    return moves


def _add_plan(move: VmMove, plan: PlannedMigration, names: Mapping[VmId, str]) -> None:
    if plan.request is not None:
        move.target = plan.request.to
    if plan.is_there:
        move.status = Remark(Rating.UNKNOWN, tr("Already there"), "already-there", move.name)
    elif plan.leader is not None:
        if move.expected is None:  # A VM that is off has no migration of its own.
            move.status = Remark(Rating.UNKNOWN, _describe_leader(names[plan.leader]), "goes-along", move.name)
    elif plan.is_blocked:
        move.status = Remark(Rating.WARNING, plan.reason, "refused", move.name)
    elif plan.problems:
        move.note = plan.problems[0].message
    elif plan.waits:
        move.note = tr("It waits for the memory that the others free.")


def _describe_leader(name: str) -> str:
    return tr("{vm} takes it along.", vm=name)


def _add_part(move: VmMove, part: JobPart) -> None:
    move.status = None
    move.task = part.task
    move.progress = part.progress
    if part.refusal:
        move.status = Remark(Rating.BAD, tr("Refused"), "refused", move.name)
        move.note = part.refusal
    elif part.phase.is_over and (part.task is None or phase_of_task(part.task) is not part.phase):
        text, rating = _ENDS_OF_STEPS[part.phase]
        move.status = Remark(rating, tr(text), "state", move.name)


def migration_columns() -> list[Column]:
    """Return the columns of all moves, and From. The VMs of a selection can be on any nodes."""
    return [*move_columns(), Column(tr("From"))]


def list_troubled(moves: Sequence[VmMove]) -> Iterator[VmId]:
    """Yield the VMs that are left out, and then those that will fail, or whose clients will notice."""
    yield from (move.vm for move in moves if move.status is not None and move.status.rating.is_trouble)
    for move in moves:
        if move.expected is not None and (move.expected.failure or move.expected.is_noticed):
            yield move.vm


def _source_name(job: MigrateJob, move: VmMove) -> str:
    if move.task is not None:
        return node_name(job.cluster, move.task.source)
    vm = job.cluster.vms.get(move.vm)
    return "" if vm is None else node_name(job.cluster, vm.owner)


def migration_row(job: MigrateJob, move: VmMove, now_ns: int, names: Mapping[VmId, str]) -> VmRow:
    """Return the row of a move, with its Cancel and with the VM that takes it along."""
    row = row_of(move, job, now_ns, job.draft.kind)
    memory, blackout, *_ = (*row.cells, Cell())
    row = row._replace(cells=[memory, blackout, Cell(_source_name(job, move))])
    row = row._replace(takes_along=[vm for vm, leader in job.draft.leaders.items() if leader == move.vm])
    if (leader := job.draft.leaders.get(move.vm)) is not None:
        row = row._replace(why_ticked=_describe_leader(names[leader]))
        if not row.reason:
            row = row._replace(target=tr("{node}, with {vm}", node=row.target, vm=names[leader]))
    plan = job.draft.plans.get(move.vm)
    if plan is not None and plan.unselected_companions:
        others = vm_names(job.cluster, plan.unselected_companions)
        row = row._replace(target=tr("{node}, takes {vms} along", node=row.target, vms=others))
    if (part := job.part_of(move.vm)) is not None and part.phase.is_active:
        row = row._replace(why_not_cancel=job.why_not_cancel_vm(move.vm))
    return row


def list_targets(job: MigrateJob, vm: VmId) -> Iterator[TargetOption[NodeId]]:
    """Yield the other nodes. One that refuses the VM even without the other rows says why."""
    cluster = job.cluster
    choices = job.draft.choices
    if choices is None or vm not in cluster.vms:
        return
    for node in sorted(cluster.nodes.values(), key=lambda node: name_key(node.name)):
        if node.id == cluster.vms[vm].owner:
            continue
        text = tr("{node}, {size} free", node=node.name, size=format_bytes(max(0, cluster.free_bytes_on(node.id))))
        if not node.is_up or doubt_on_free_memory(cluster, node.id):
            text = node.name
        refusals = request_for(choices, vm, node.id).refusals(cluster)
        # Other rows may leave that node, and so make room.
        lasting = (refusal.message for refusal in refusals if not isinstance(refusal, LackOfMemory))
        yield TargetOption(node.id, text, next(lasting, ""))


def vm_worth_showing(job: MigrateJob) -> VmId:
    """Return a VM that can migrate, and later one that is moving. The one in view stays if it is such a VM."""
    if job.phase is JobPhase.DRAFTING:
        moving = {request.vm for request in job.draft.requests}
        candidates = [vm for vm in job.vms if vm in moving]
    else:
        tasks = job.parts.tasks
        candidates = [task.vm for task in tasks if task.state is TaskState.RUNNING]
    if not candidates or job.shown_vm in candidates:
        return job.shown_vm
    return candidates[0]
