"""Which buttons a job has in each phase, and why one is disabled.

=====================  =====  ===================================================
The answer is          Color  The main button
=====================  =====  ===================================================
good                   green  is blue
allowed, with a price  amber  is blue; the remedy is beside the sentence
allowed, but harmful   red    is plain and says "anyway"; Enter doesn't press it
refused                red    is off; the draft's `obstacle` says why
=====================  =====  ===================================================
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

from hvgui.cluster.results.rating import Rating
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.venue import Offer
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.dialogs import anyway

TRY_AGAIN = "Edit and try a&gain"


@dataclass(frozen=True, kw_only=True)
class Offers:
    """The bottom row of a job's dialog. None stands for a hidden button."""

    main: Offer
    close: Offer
    real_step: Offer | None = None
    cancel: Offer | None = None
    skip: Offer | None = None
    hint: str = ""
    is_harmful: bool = False
    """Whether no button is the default, because the one that would be does harm."""


def offers_of(job: Job[Any], rating: Rating = Rating.UNKNOWN) -> Offers:
    """Return the buttons for the job's phase. `rating` is that of the draft's answer."""
    if job.phase is JobPhase.DRAFTING:
        return _while_drafting(job, rating)
    if job.phase.is_active:
        return _while_active(job)
    return _after_the_end(job)


def _while_drafting(job: Job[Any], rating: Rating) -> Offers:
    offers = Offers(
        main=job.venue.lab_offer(),
        close=Offer(tr("Close")),
        real_step=job.venue.real_offer(),
        hint=job.why_not_send() or job.venue.hint(),
    )
    if rating is not Rating.BAD or job.why_not_send():
        return offers
    if job.venue.is_simulated:
        return replace(offers, main=replace(offers.main, text=anyway(offers.main.text)), is_harmful=True)
    if offers.real_step is None or offers.real_step.why_not:
        return offers  # A rehearsal harms nothing.
    return replace(offers, real_step=replace(offers.real_step, text=anyway(offers.real_step.text)), is_harmful=True)


def _while_active(job: Job[Any]) -> Offers:
    cancel_text = tr(job.cancel_text)
    if len(job.draft.requests) > 1:
        cancel_text = tr("Cancel &all")
    cancel = job.venue.cancel_offer(cancel_text, job.why_not_cancel(job.parts))
    hint = job.why_frozen() or job.venue.hint()
    if not hint and cancel is not None and job.phase is JobPhase.RUNNING:
        hint = cancel.why_not
    return Offers(
        # It stays in view, so that no other button takes its place under the pointer.
        main=Offer(tr(job.again_text), why_not=tr("Wait until this has ended.")),
        close=Offer(tr("Run in &background"), tip=tr("Closes this dialog. Click the job beside Tasks to return.")),
        cancel=cancel,
        skip=_skip_offer(job),
        hint=hint,
    )


def _skip_offer(job: Job[Any]) -> Offer | None:
    if not job.venue.uses_lab_clock or job.why_frozen() or job.began_ns is None:
        return None
    return Offer(tr("S&kip ahead"), tip=tr("Runs the clock as fast as possible until this is complete."))


def _after_the_end(job: Job[Any]) -> Offers:
    text = job.again_text
    if job.phase in (JobPhase.FAILED, JobPhase.CANCELED):
        text = TRY_AGAIN
    return Offers(main=Offer(tr(text), job.why_frozen()), close=Offer(tr("Close")), hint=job.why_frozen())
