"""What the dialog says at its top, for each phase of the job."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.results.brief import Brief, Remark, extended
from hvgui.cluster.results.incident import IncidentAccount, VmRecovery
from hvgui.cluster.results.incident_text import incident_sentence
from hvgui.cluster.results.rating import Rating, worst_rating
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.gui.features.failures.faults import HEARTBEATS, RANDOM
from hvgui.gui.features.failures.job import FailureJob
from hvgui.gui.features.failures.random_failures import band_text
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.sources import with_guesses
from hvgui.gui.model.terms import clock_seconds
from hvgui.gui.style.translate import tr

_BACK = (VmRecovery.RESTARTED, VmRecovery.RESUMED)


def forecast_answer(job: FailureJob, caveat: str) -> Brief:
    """Return what the draft would do. `caveat`: Health's sentence on findings that are only fixed in the lab."""
    draft = job.draft
    if draft.obstacle:
        return Brief(draft.obstacle, Rating.BAD)
    if job.trial_failure:
        return Brief(job.trial_failure, Rating.WARNING)
    if job.trial is None or not job.trial_query.is_current:
        return Brief(tr("Simulating on a copy of the lab..."), outcome=draft.meaning)
    brief = with_guesses(job.trial.brief, job.cluster)
    if draft.fault is RANDOM:
        brief = replace(brief, outcome=draft.meaning)
    if draft.fault is HEARTBEATS:
        # The trial ends as soon as the cluster is calm, but the next heartbeats may be the ones that are lost.
        brief = extended(brief, [Remark(Rating.WARNING, draft.meaning)])
    if caveat:
        brief = replace(brief, remarks=(*brief.remarks, Remark(Rating.IN_PROGRESS, caveat)))
    return brief


def outage_answer(job: FailureJob) -> Brief:
    """Return what has happened since the failure."""
    if job.phase is JobPhase.FAILED or job.phase is JobPhase.CANCELED:
        return Brief(next(part.refusal for part in job.parts if part.refusal), Rating.BAD)
    if job.draft.fault is RANDOM:
        sentence = band_text(job.cluster) or tr("Random failures are off. Existing ones are still repaired.")
    elif job.account is not None:
        sentence = incident_sentence(job.account, clock_seconds)
    elif job.draft.fault is HEARTBEATS and job.phase.is_active:
        sentence = tr("{name} loses heartbeats. No VM has been interrupted so far.", name=job.draft.name)
    elif job.phase.is_active:
        sentence = tr("The failure of {name} has interrupted no VM so far.", name=job.draft.name)
    elif job.draft.name:
        sentence = tr("The failure of {name} has interrupted no VM.", name=job.draft.name)
    else:
        return Brief(tr("The events of this failure are no longer kept."))
    if job.phase.is_active:
        return Brief(sentence, Rating.IN_PROGRESS)
    rating = _rating_of(job.account)
    was_forecast_good = job.trial is not None and job.trial.brief.rating is Rating.GOOD
    if job.repairs() and not was_forecast_good and not job.draft.drives:
        rating = worst_rating(rating, Rating.WARNING)  # VMs that run may lack their redundancy.
    return Brief(sentence, rating)


def with_pool_repair(brief: Brief, job: FailureJob) -> Brief:
    """Return the answer after a drive's failure with what the pool does about it."""
    if not job.draft.drives or job.phase in (JobPhase.SENT, JobPhase.FAILED, JobPhase.CANCELED):
        return brief
    rating = brief.rating
    size = format_bytes(job.unprotected_bytes)
    if job.retirement_ns is not None:
        wait = format_time_left(in_seconds(job.retirement_ns - job.bridge.time_ns))
        state = tr("The pool waits another {wait} before it rebuilds {size}.", wait=wait, size=size)
    elif job.repair.bytes_per_second:
        state = tr("The pool has {size} left to copy.", size=size)
    elif job.phase.is_active:
        return brief
    elif job.unprotected_bytes:
        state = tr("The pool can't rebuild {size} now.", size=size)
        rating = worst_rating(rating, Rating.WARNING)
    elif job.repairs():
        state = tr("The pool has rebuilt the data on its other drives.")
    else:
        state = tr("The pool is up to date again.")
    return replace(brief, sentence=f"{brief.sentence} {state}", rating=rating)


def time_left_text(job: FailureJob) -> str:
    """Return how long the cluster will go on reacting, if that is known."""
    end_ns = job.forecast_end_ns()
    if end_ns is None or not job.phase.is_active:
        return ""
    return tr("About {span} left.", span=format_time_left(in_seconds(end_ns - job.bridge.time_ns)))


def _rating_of(account: IncidentAccount | None) -> Rating:
    if account is None:
        return Rating.GOOD
    is_vm_unavailable = any(vm.recovery not in _BACK for vm in (*account.vms, *account.network_losses))
    if is_vm_unavailable or (account.lost_quorum and not account.vms):
        return Rating.BAD
    if account.vms or not account.lists_every_interruption:
        return Rating.WARNING
    return Rating.GOOD
