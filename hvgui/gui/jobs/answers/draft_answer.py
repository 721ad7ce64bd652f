"""The card of a draft: its dialog's words, with the judge's color and warnings."""

from collections.abc import Iterable
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import PENDING, WHY, Brief, RedundancyNote, Remark
from hvgui.cluster.results.harm import NO_HARM, NOT_FORECAST, Harm
from hvgui.cluster.results.harm_answer import with_redundancy_second
from hvgui.cluster.results.last_partner_answer import LAST_PARTNER
from hvgui.cluster.results.rating import NEUTRAL
from hvgui.gui.jobs.answers.sentences import with_explanations, with_reasons, with_wait_in_quiet_line
from hvgui.gui.jobs.answers.unknowns import with_unknowns
from hvgui.gui.jobs.job import Job
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.draft import ALREADY_SO_CODES, Draft
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of
from hvgui.lab.forecasts.answers.left_out import with_left_out
from hvgui.lab.forecasts.judge import judge
from hvgui.requests.core.problems import blockers
lazy from hvgui.lab.forecasts.answers.job_caveats import untried_harm


def draft_answer(job: Job[Any], words: Brief, notes: Iterable[str] = (), reasons: Iterable[str] = ()) -> Brief:
    """Return the answer on a job's draft. One that can't be sent has only its refusal, which is in its `words`.

    `notes` end its quiet line. The first of the `reasons` takes that line if it's free, and the others go behind Why?.
    """
    draft: Draft = job.draft
    if draft.is_checking:
        return _while_waiting(words)
    if not draft.can_be_sent:
        return _without_requests(draft, words)
    trial = find_trial(job)
    if trial is None:
        return _while_waiting(words)
    harm, worse = trial
    answer = judge(harm, worse, words)
    if answer.code == LAST_PARTNER:
        answer = with_explanations(answer, (*notes, *reasons))  # The quiet line belongs to that warning.
    elif not harm.fails and words.code != NOT_FORECAST:
        answer = replace(answer, outcome=" ".join(filter(None, (answer.outcome, *notes))))
        answer = with_reasons(answer, reasons)
    return with_wait_in_quiet_line(with_redundancy_second(_without_placed_notes(answer)))


def find_trial(job: Job[Any]) -> tuple[Harm, Assessment] | None:
    """Return what the judge needs of a draft that can be sent. None: that is still being calculated."""
    harm = job.forecast_harm()
    if harm is None:
        return None
    draft: Draft = job.draft
    if harm is NO_HARM:
        harm = untried_harm(draft.requests, draft.warnings)
    return with_caveats_of_form(job, harm), job.forecast_consequences()


def with_caveats_of_form(job: Job[Any], harm: Harm) -> Harm:
    """Return the harm of a trial with what only the form knows: its files, and what it has left out."""
    draft: Draft = job.draft
    harm = replace(harm, caveats=(*caveats_of(draft.on_files), *harm.caveats))
    return with_left_out(harm, job.cluster, draft.partial_refusals)


def _without_placed_notes(answer: Brief) -> Brief:
    """Return the answer without the listed notes that the dialog has in its quiet line or behind Why?."""
    explanations = (line for detail in answer.details if detail.link == WHY for line in detail.lines)
    placed = " ".join((answer.outcome, *explanations))

    def is_placed(remark: Remark) -> bool:
        # Lost redundancy stays in view, even if it's explained too.
        return remark.rating is NEUTRAL and not isinstance(remark, RedundancyNote) and remark.text in placed

    return answer.without(is_placed)


def _while_waiting(words: Brief) -> Brief:
    """Return only the figures and the details. A sentence could promise what the judgment takes back."""
    sentence = words.sentence if words.code == PENDING else tr("Checking what this does to the cluster...")
    figures = tuple(replace(figure, rating=None) for figure in words.figures)
    return Brief(sentence, code=PENDING, figures=figures, details=words.details)


def _without_requests(draft: Draft, words: Brief) -> Brief:
    refusals = blockers(draft.problems)
    if refusals and all(problem.code in ALREADY_SO_CODES for problem in refusals):
        return replace(words, rating=NEUTRAL)
    return with_unknowns(words, draft.unknowns)
