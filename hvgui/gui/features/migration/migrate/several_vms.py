"""Several VMs in Migrate as a list of moves. The answer spells out their problems."""

from collections.abc import Mapping

from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.brief import OWN_WORDS, PENDING, Remark
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase, phase_of_task
from hvgui.gui.moves.move import VmMove
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import blockers
from hvgui.requests.placing.migrations import PlannedMigration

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
        if plan is None:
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
        move.size_bytes = 0
    elif plan.leader is not None:
        move.note = tr("{vm} takes it along.", vm=names[plan.leader])
        if move.expected is None:  # A VM that is off has no migration of its own.
            move.status = Remark(Rating.UNKNOWN, tr("Goes along"), "goes-along", move.name)
    elif plan.waits and not plan.problems:
        move.note = tr("It waits for the memory that the others free.")
    elif plan.problems:
        move.note = (blockers(plan.problems) or plan.problems)[0].message
        if plan.is_blocked:
            move.status = Remark(Rating.BAD, tr("Can't migrate"), "refused", move.name)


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


def vm_worth_showing(job: MigrateJob) -> VmId:
    """Return a VM that can migrate, and later one that is moving. The one in view stays if it is such a VM."""
    if job.phase is JobPhase.DRAFTING:
        candidates = [request.vm for request in job.draft.requests]
    else:
        tasks = job.parts.tasks
        candidates = [task.vm for task in tasks if task.state is TaskState.RUNNING]
    if not candidates or job.shown_vm in candidates:
        return job.shown_vm
    return candidates[0]
