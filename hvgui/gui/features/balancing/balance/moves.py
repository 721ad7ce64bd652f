"""The moves of a plan for the table, the picture and the graph."""

from hvgui.cluster.results.balance_plan import PlannedMove
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.features.balancing.balance.job import BalanceJob
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.moves.move import MoveCourse, VmMove
from hvgui.gui.style.translate import tr
from hvgui.requests.core.request import vm_name


def moves_of(job: BalanceJob) -> list[VmMove]:
    """Return the moves in the order of their rounds."""
    starts_ns = job.round_starts_ns()
    moves = [_as_planned(job, move, starts_ns.get(move.round, job.bridge.time_ns)) for move in job.forecast_moves]
    for move, part in zip(moves, job.parts, strict=False):
        _add_part(job, move, part)
    tip = job.draft.tip
    if job.phase is JobPhase.DRAFTING and moves and tip is not None and tip.task is not None:
        moves[0].task = job.cluster.tasks.get(tip.task)
    for move in moves:
        if move.task is not None and move.expected is not None:
            move.expected = move.expected.delayed(move.task.asked_ns - move.expected.start_ns)
    return moves


def _as_planned(job: BalanceJob, move: PlannedMove, start_ns: int) -> VmMove:
    end_ns = start_ns + nanoseconds(move.seconds)
    expected = MoveCourse(start_ns, end_ns, move.blackout_seconds)
    if move.task is not None:
        course = MoveCourse.of_task(move.task)
        expected = course.delayed(start_ns - course.start_ns)
    template = "Round {round}, from {node}."
    if move.on_the_way:
        template = "Round {round}, from {node}. This only makes room, and it moves on in a later round."
    note = tr(template, round=move.round, node=node_name(job.cluster, move.source))
    return VmMove(
        move.vm, vm_name(job.cluster, move.vm), move.memory_bytes, move.target, expected, note=note, round=move.round
    )


def _add_part(job: BalanceJob, move: VmMove, part: JobPart) -> None:
    move.task = part.task
    move.progress = part.progress
    if part.task is not None or not part.phase.is_over:
        return
    move.note = part.refusal or move.note
    if part in job.skipped:
        move.status = Remark(Rating.UNKNOWN, tr("Skipped"), "skipped", move.name)
    elif part.phase is JobPhase.FAILED:
        move.status = Remark(Rating.BAD, tr("Refused"), "refused", move.name)
    else:
        move.status = Remark(Rating.UNKNOWN, tr("Not begun"), "not-begun", move.name)
