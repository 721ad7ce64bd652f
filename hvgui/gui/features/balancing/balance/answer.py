"""What the Balance dialog says at its top, for each phase of the job."""

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Tip, TipState
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import OWN_WORDS, PENDING, Brief, Remark, brief_of, extended
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.time_range import duration_text
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.features.balancing.balance.job import BalanceJob
from hvgui.gui.features.balancing.balance.moves import moves_of
from hvgui.gui.features.balancing.balance.plan_texts import plan_brief
from hvgui.gui.jobs.answers.figures import whole_time
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.balancing import dismissed_text, move_text, share_text, waiting_text
from hvgui.gui.model.labels.remarks import remarks_of
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.sentences import time_left_figures, with_moves
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import blockers, vm_names

_MAX_PROBLEMS = 50


def balance_answer(job: BalanceJob, _view: ClusterView | None = None) -> Brief:
    """Return the answer for the job's phase."""
    moves = moves_of(job)
    if job.phase is JobPhase.DRAFTING:
        brief = _before(job)
    elif job.phase.is_active:
        brief = _during(job)
    else:
        brief = _after(job, moves)
    if not moves or (job.phase is JobPhase.DRAFTING and job.draft.is_checking):
        return brief
    return with_moves(brief, moves, job)


def _before(job: BalanceJob) -> Brief:
    draft = job.draft
    if draft.failure:
        return Brief(draft.failure, Rating.BAD)
    refusals = remarks_of(blockers(draft.problems)[:_MAX_PROBLEMS], Assessment())
    if draft.tip is not None:
        brief = tip_brief(job.cluster, draft.tip, job.bridge.time_ns)
        if draft.requests:
            brief = replace(brief, figures=(whole_time(job.forecast_seconds, job.forecast_range),))
        return extended(brief, refusals)
    if draft.plan is None or draft.is_checking:
        return Brief(tr("Looking for migrations that would help..."), code=PENDING)
    return extended(plan_brief(job.cluster, draft.plan), refusals)


def tip_brief(cluster: Cluster, tip: Tip, now_ns: int) -> Brief:
    """Return why a node is overloaded, what the recommended move would change, and what happens without the user."""
    reason = Remark.note(f"{tip.reason}.")
    if tip.vm is None or tip.target is None:
        return Brief(reason.text, Rating.WARNING, outcome=move_text(cluster, tip))
    effect = tr(
        "{source} goes from {before} to {after}, and {target} from {target_before} to {target_after}.",
        source=node_name(cluster, tip.node),
        before=share_text(tip.share),
        after=share_text(tip.source_after),
        target=node_name(cluster, tip.target),
        target_before=share_text(tip.target_before),
        target_after=share_text(tip.target_after),
    )
    headline = move_text(cluster, tip)
    notes = (Remark.note(effect), reason)
    if tip.state is TipState.UNDER_WAY:
        return Brief(headline, Rating.IN_PROGRESS, notes, outcome=tr("In progress."))
    if tip.state is TipState.DISMISSED:
        return Brief(headline, Rating.UNKNOWN, notes, outcome=f"{dismissed_text(cluster.load_watch, tip)}.")
    return Brief(headline, Rating.GOOD, notes, outcome=f"{waiting_text(cluster, tip, now_ns)}.")


def _during(job: BalanceJob) -> Brief:
    if job.change:
        return Brief(tr("The cluster has changed, so the plan waits"), Rating.WARNING, outcome=job.change)
    end_ns = job.expected_end_ns()
    if end_ns is None:
        return Brief(tr("Round {round} was completed", round=job.round), Rating.IN_PROGRESS)
    figures = time_left_figures(in_seconds(end_ns - job.bridge.time_ns))
    return Brief(tr("Balancing, round {round}", round=job.round), Rating.IN_PROGRESS, figures=figures)


def _after(job: BalanceJob, moves: Sequence[VmMove]) -> Brief:
    remarks = [
        Remark(Rating.BAD, part.refusal, "refused", part.vm_name)
        for part in job.parts
        if part.refusal and part.phase is JobPhase.FAILED
    ]
    if job.hindrance:
        remarks.append(Remark(Rating.BAD, job.hindrance, "hindered", OWN_WORDS))
    if balanced := sorted(job.balanced & job.cluster.vms.keys()):
        template = "Load balancing moved {vms} meanwhile, so the result differs from the plan."
        remarks.append(
            Remark(
                Rating.WARNING,
                tr(template, vms=vm_names(job.cluster, balanced)),
                "moved-meanwhile",
                vm_names(job.cluster, balanced),
            )
        )
    if job.phase is not JobPhase.DONE:
        rating = NEUTRAL if job.phase is JobPhase.CANCELED else Rating.WARNING
        return brief_of(tr("The plan was stopped"), rating, remarks)
    headline = tr("The plan is complete")
    if len(moves) == 1 and moves[0].has_arrived:
        headline = tr("{vm} has moved", vm=moves[0].name)
    forecast = tr("The forecast was {forecast}.", forecast=duration_text(job.forecast_seconds, job.forecast_range))
    brief = Brief(headline, Rating.GOOD, outcome=forecast, figures=(whole_time(_busy_seconds(job)),))
    return extended(brief, remarks)


def _busy_seconds(job: BalanceJob) -> float:
    """Return how long the rounds took, without the time between them."""
    seconds = 0.0
    for number in range(1, job.round + 1):
        tasks = [part.task for _, part in job.parts_of_round(number) if part.task is not None]
        if tasks:
            seconds += in_seconds(max(task.ended_ns or 0 for task in tasks) - min(task.asked_ns for task in tasks))
    return seconds
