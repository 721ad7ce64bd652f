"""The one answer of a job that was sent. Its dialog, the status line and its notification all show it.

It's made without widgets. The job's own words come from the function that its `JobKind` names.
"""

from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from hvgui.cluster.results.afterward_answer import with_afterward
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.harm_answer import with_remaining_risks
from hvgui.cluster.results.rating import Rating
from hvgui.gui.jobs.answers.rated_answer import rated_answer, remaining_risks
from hvgui.gui.jobs.answers.unknowns import with_result_first, with_unknowns
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.listing.open_jobs import job_kinds_of
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.request_job import RequestJob

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView


def _describe_sent(job: Job[Any], view: ClusterView | None) -> Brief:
    """Return a sent job's own words, without the color of its harm."""
    if isinstance(job, RequestJob):
        return job.answer()
    kind = job_kinds_of(job.bridge).of_job(job)
    if kind.load_words is None:
        raise LookupError(f"The JobKind of {kind.class_name} names no words")
    describe = kind.load_words()
    return describe(job, view)


def sent_answer(job: Job[Any], view: ClusterView | None) -> Brief:
    """Return the answer of a job that is running or has ended."""
    brief = _answer_on_work(job, view)
    if job.afterward.is_coming and brief.rating is Rating.GOOD:
        brief = replace(brief, rating=Rating.UNKNOWN)
    return with_afterward(brief, job.afterward.answers, is_sent=True, is_done=job.phase.is_over)


def _answer_on_work(job: Job[Any], view: ClusterView | None) -> Brief:
    if status := job.status():
        return status
    brief = _describe_sent(job, view)
    if job.phase is not JobPhase.DONE or not job.backend.is_simulated:
        return rated_answer(job, brief)
    # Success in a lab rests on the same facts as its forecast. Only a real cluster settles them.
    brief = rated_answer(job, with_unknowns(brief, job.draft.unknowns))
    return with_remaining_risks(with_result_first(brief), remaining_risks(job))
