"""What the Balance dialog says at its top, for each phase of the job."""

from __future__ import annotations

from collections.abc import Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Tip, TipState
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import Brief, Remark, brief_of, extended
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import duration_text
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.features.balancing.balance.job import BalanceJob
from hvgui.gui.features.balancing.balance.plan_texts import plan_brief
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.balancing import dismissed_text, move_text, share_text, waiting_text
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.remarks import remarks_of
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.sentences import progress_text, troubles_of
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import blockers, vm_names


def balance_answer(job: BalanceJob, moves: Sequence[VmMove]) -> Brief:
    """Return the answer for the job's phase."""
    troubles = troubles_of(moves, job.cluster, knows_clients=job.backend.is_simulated)
    if job.phase is JobPhase.DRAFTING:
        return _before(job, troubles)
    if job.phase.is_active:
        return extended(_during(job, moves), troubles)
    return extended(_after(job, moves), troubles)


def _before(job: BalanceJob, troubles: Sequence[Remark]) -> Brief:
    draft = job.draft
    if draft.failure:
        return Brief(draft.failure, Rating.BAD)
    if draft.tip is not None:
        brief = tip_brief(job.cluster, draft.tip, job.bridge.time_ns)
        return extended(brief, (*remarks_of(draft.problems, Assessment()), *troubles))
    if draft.plan is None or draft.is_checking:
        return Brief(tr("Looking for migrations that would help..."))
    refusals = remarks_of(blockers(draft.problems), Assessment())
    return extended(plan_brief(job.cluster, draft.plan), (*refusals, *troubles))


def tip_brief(cluster: Cluster, tip: Tip, now_ns: int) -> Brief:
    """Return why a node is overloaded, what the recommended move would change, and what happens without the user."""
    reason = Remark(Rating.IN_PROGRESS, f"{tip.reason}.")
    if tip.vm is None or tip.target is None:
        return Brief(reason.text, Rating.WARNING, outcome=move_text(cluster, tip))
    effect = tr(
        "{move}: {source} goes from {before} to {after}, and {target} from {target_before} to {target_after}.",
        move=move_text(cluster, tip),
        source=node_name(cluster, tip.node),
        before=share_text(tip.share),
        after=share_text(tip.source_after),
        target=node_name(cluster, tip.target),
        target_before=share_text(tip.target_before),
        target_after=share_text(tip.target_after),
    )
    if tip.state is TipState.UNDER_WAY:
        return Brief(effect, Rating.IN_PROGRESS, (reason,), outcome=tr("In progress."))
    if tip.state is TipState.DISMISSED:
        return Brief(effect, Rating.UNKNOWN, (reason,), outcome=f"{dismissed_text(cluster.load_watch, tip)}.")
    return Brief(effect, Rating.GOOD, (reason,), outcome=f"{waiting_text(cluster, tip, now_ns)}.")


def _during(job: BalanceJob, moves: Sequence[VmMove]) -> Brief:
    progress = progress_text(moves)
    if job.change:
        sentence = tr("The cluster has changed, so the plan waits. {what}", what=job.change)
        return Brief(sentence, Rating.WARNING, outcome=progress)
    end_ns = job.expected_end_ns()
    if end_ns is None:
        return Brief(f"{tr('Round {round} was completed.', round=job.round)} {progress}", Rating.IN_PROGRESS)
    left = tr("About {span} left.", span=format_time_left(in_seconds(end_ns - job.bridge.time_ns)))
    return Brief(f"{left} {progress}", Rating.IN_PROGRESS)


def _after(job: BalanceJob, moves: Sequence[VmMove]) -> Brief:
    moved = sum(move.has_arrived for move in moves)
    count = tr("{moved} of {count} migrations were completed.", moved=moved, count=len(moves))
    if moved == len(moves) == 1:
        count = tr("{vm} has moved.", vm=moves[0].name)
    remarks = [Remark(Rating.BAD, part.refusal) for part in job.parts if part.refusal and part.phase is JobPhase.FAILED]
    if job.hindrance:
        remarks.append(Remark(Rating.BAD, job.hindrance))
    if balanced := sorted(job.balanced & job.cluster.vms.keys()):
        template = "Load balancing moved {vms} meanwhile, so the result differs from the plan."
        remarks.append(Remark(Rating.WARNING, tr(template, vms=vm_names(job.cluster, balanced))))
    if job.phase is not JobPhase.DONE:
        return brief_of(f"{tr('The plan was stopped.')} {count}", Rating.WARNING, remarks)
    forecast = duration_text(job.forecast_seconds, job.forecast_range)
    took = format_seconds(_busy_seconds(job))
    times = tr("That took {took}, and the forecast was {forecast}.", took=took, forecast=forecast)
    return brief_of(f"{count} {times}", Rating.GOOD, remarks)


def _busy_seconds(job: BalanceJob) -> float:
    """Return how long the rounds took, without the time between them."""
    seconds = 0.0
    for number in range(1, job.round + 1):
        tasks = [part.task for _, part in job.parts_of_round(number) if part.task is not None]
        if tasks:
            seconds += in_seconds(max(task.ended_ns or 0 for task in tasks) - min(task.asked_ns for task in tasks))
    return seconds
