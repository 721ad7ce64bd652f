"""The answer of a drain or a failback, for each phase of the job."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.assessment import Aspect, Assessment
from hvgui.cluster.results.brief import (
    PENDING,
    PROMISE,
    WHY,
    Brief,
    Detail,
    Remark,
    brief_of,
    extended,
    forecast_remarks,
    sentences_of,
    varied,
)
from hvgui.cluster.results.harm import NO_HARM, NOT_FORECAST
from hvgui.cluster.results.harm_answer import remark_on_job, short_text
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.knowledge.assumed_figures import vms_with_stand_in
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.features.nodes.drain.form import names_of_nodes
from hvgui.gui.features.nodes.drain.job import DrainJob, FailbackJob, Goal
from hvgui.gui.jobs.answers.figures import whole_time
from hvgui.gui.jobs.phase import JobPhase, phase_of_task
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.followed_job_texts import compared_with_forecast
from hvgui.gui.model.labels.figures import is_move_assumed
from hvgui.gui.model.labels.remarks import remarks_of
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.sentences import time_left_figures, with_moves
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import Preview
from hvgui.lab.forecasts.trial.node_caveats import DRAIN_NOT_SEEN, drain_uncertainties
from hvgui.lab.messages.measured_work import MeasuredDrain
from hvgui.requests.core.problems import blockers
from hvgui.requests.nodes.pause_and_drain import CANNOT_RETURN


class _Headlines(NamedTuple):
    possible: str
    impossible: str
    running: str
    done: str


_HEADLINES = {
    Goal.PAUSE: _Headlines(
        "{nodes} can be drained", "{nodes} can't be drained", "Draining {nodes}", "The drain of {nodes} is complete"
    ),
    Goal.STOP_SERVICE: _Headlines(
        "{nodes} can be stopped",
        "{nodes} can't be drained",
        "Stopping the Cluster service on {nodes}",
        "The Cluster service on {nodes} has stopped",
    ),
    Goal.SHUT_DOWN: _Headlines(
        "{nodes} can be shut down",
        "{nodes} can't be shut down",
        "Shutting down {nodes}",
        "The shutdown of {nodes} is complete",
    ),
    Goal.FAIL_BACK: _Headlines(
        "The VMs can move back to {nodes}",
        "The VMs can't move back to {nodes}",
        "Moving the VMs back to {nodes}",
        "The VMs are back on {nodes}",
    ),
}


# Before it is sent


def draft_words(job: DrainJob) -> Brief:
    """Return what the draft would do, for the judge to rate."""
    draft = job.draft
    if draft.obstacle:
        return brief_of("", Rating.UNKNOWN, remarks_of(blockers(draft.problems), Assessment()))
    preview = job.forecast.preview
    if preview is None or not job.forecast.is_current:
        if job.forecast.failure:
            return Brief(job.forecast.failure, code=NOT_FORECAST)
        return Brief(tr("Calculating the forecast..."), code=PENDING)
    moves = job.moves()
    worse = preview.consequences
    words = extended(_outcome(job, preview, moves), _short_notes(job, worse))
    told = None if preview.forecast is None else preview.forecast.brief
    if told is not None:
        why = Detail(WHY, tuple(remark.text for remark in forecast_remarks(worse)))
        notes = (remark for remark in told.remarks if not remark.code)
        words = extended(words, notes, (why, *told.details))
        if preview.duration_seconds is None:
            words = replace(words, outcome=told.outcome or told.sentence)
    if preview.harm is not None and preview.harm.failures:
        failure = preview.harm.failures[0]
        headline = tr(_HEADLINES[job.goal].impossible, nodes=names_of_nodes(job))
        words = replace(words.with_lead(replace(failure, text=headline)), outcome=failure.text)
    return with_moves(words, moves, job)


def _short_notes(job: DrainJob, worse: Assessment) -> Iterator[Remark]:
    """Yield the notes on lost redundancy in few words. The whole sentences are behind Why?."""
    if job.goal is Goal.FAIL_BACK:
        return
    for trouble in varied(worse.troubles):
        if text := short_text(trouble, worse, tr("Until it's back")):
            yield remark_on_job(trouble, text)


def _outcome(job: DrainJob, preview: Preview, moves: Sequence[VmMove]) -> Brief:
    if preview.duration_seconds is None:
        return Brief(tr("How long this takes isn't known"), code=NOT_FORECAST)
    caveats = {caveat.code: caveat for caveat in reversed((preview.harm or NO_HARM).caveats)}
    if DRAIN_NOT_SEEN in caveats:
        return Brief("").with_lead(caveats[DRAIN_NOT_SEEN])
    time = whole_time(preview.duration_seconds, preview.time_range)
    ahead = [move.vm for move in moves if move.is_ahead]
    has_unread_memory = not vms_with_stand_in(job.cluster, Input.VM_MEMORY).isdisjoint(ahead)
    if has_unread_memory or (ahead and drain_uncertainties(job.cluster, ahead)):
        time = replace(time, value=marked(time.value))
    headline = tr(_HEADLINES[job.goal].possible, nodes=names_of_nodes(job))
    outcome = "" if moves else tr("No VM has to move.")
    words = Brief(headline, Rating.GOOD, outcome=outcome, code=PROMISE, figures=(time,))
    if CANNOT_RETURN in caveats and len(ahead) < len(moves):
        warning = caveats[CANNOT_RETURN]
        headline = tr("Only {moving} of {count} VMs can move back", moving=len(ahead), count=len(moves))
        return replace(words.with_lead(replace(warning, text=headline)), outcome=warning.text)
    return words


# After it is sent


def describe_sent_drain(job: DrainJob, view: ClusterView | None) -> Brief:
    """Return how far a drain or a failback is, or how it has ended."""
    moves = job.moves()
    describe = _during if job.phase.is_active else _after
    brief = with_moves(extended(describe(job, moves), job.parts.refusals), moves, job)
    return extended(brief, _lasting_problems(job, view))


def _lasting_problems(job: DrainJob, view: ClusterView | None) -> list[Remark]:
    """Return what the forecast has warned of, and the state of the pool, as far as they are problems now."""
    aspects = set(job.warned_aspects)
    if job.cluster.pool.exists:
        aspects |= {Aspect.POOL, Aspect.POOL_HEALTH}
    if job.phase is not JobPhase.DONE or view is None or not aspects:
        return []
    assessment = view.incidents.assessment()
    troubles = varied(trouble for trouble in assessment.troubles if trouble.aspect in aspects)
    when = tr("Now") if isinstance(job, FailbackJob) else tr("Until it's back")
    texts = [short_text(trouble, assessment, when) or trouble.sentence for trouble in troubles]
    return list(map(remark_on_job, troubles, texts, strict=False))


def _during(job: DrainJob, moves: Sequence[VmMove]) -> Brief:
    running = Brief(tr(_HEADLINES[job.goal].running, nodes=names_of_nodes(job)), Rating.IN_PROGRESS)
    if job.measured_drain is not None:
        return _measured_progress(job, job.measured_drain, running)
    left_seconds = in_seconds((job.expected_end_ns() or 0) - job.bridge.time_ns)
    return extended(replace(running, figures=time_left_figures(left_seconds)), _staying(moves, "{vms} can't move"))


def _staying(moves: Sequence[VmMove], template: str) -> list[Remark]:
    """Return a warning that names the VMs that stay on their node, if there are any."""
    names = [move.name for move in moves if move.status is not None and move.status.rating.is_trouble]
    if not names:
        return []
    return [Remark(Rating.WARNING, tr(template, vms=list_names(names)), "not-moved", list_names(names))]


def _measured_progress(job: DrainJob, drain: MeasuredDrain, running: Brief) -> Brief:
    if job.silent_since_ns is not None:
        headline = tr("{node} doesn't answer", node=names_of_nodes(job))
        return Brief(headline, outcome=tr("It isn't known how far the drain has got."))
    if drain.forecast is None:
        return replace(running, outcome=tr("It has no forecast, because no poll shortly before its start allowed one."))
    left_seconds = drain.forecast.seconds - in_seconds(job.bridge.time_ns - drain.operation.asked_ns)
    if left_seconds <= 0:
        return replace(running, outcome=tr("It takes longer than the forecast."))
    return replace(running, outcome=tr("The time is that of the forecast."), figures=time_left_figures(left_seconds))


def _after(job: DrainJob, moves: Sequence[VmMove]) -> Brief:
    operations = job.operations
    done = tr(_HEADLINES[job.goal].done, nodes=names_of_nodes(job))
    if not operations and job.phase is JobPhase.DONE:
        return Brief(done, Rating.GOOD, outcome=tr("No VM had to move."))
    if not operations:
        return Brief(tr("Nothing was begun"), NEUTRAL)
    worst = next((work for work in operations if work.state is not TaskState.SUCCEEDED), None)
    if worst is not None:
        sentence, *reasons = sentences_of(worst.message) or (tr("How it has ended isn't known."),)
        rating = phase_of_task(worst).rating
        staying = _staying(moves, "{vms} didn't move.") if worst.state is TaskState.FAILED else []
        remarks = tuple(Remark.note(reason) for reason in reasons)
        return Brief(sentence, rating, remarks, outcome=staying[0].text if staying else "")
    seconds = in_seconds(max(work.ended_ns or 0 for work in operations) - min(work.asked_ns for work in operations))
    time = whole_time(seconds)
    if is_imported(job.cluster) and any(move.task and is_move_assumed(job.cluster, move.task) for move in moves):
        time = replace(time, value=marked(time.value))
    brief = Brief(done, Rating.GOOD, figures=(time,))
    if job.measured_drain is not None:
        brief = replace(brief, outcome=compared_with_forecast(seconds, job.measured_drain.forecast, is_over=True))
    report = Detail("Report", tuple(line for work in operations for line in sentences_of(work.message)))
    return extended(brief, _staying(moves, "{vms} didn't move"), (report,))
