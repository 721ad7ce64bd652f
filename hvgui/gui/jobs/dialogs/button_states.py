"""Which buttons a job has in each phase, and why one is disabled.

=====================  =====  ===================================================
The answer is          Color  The main button
=====================  =====  ===================================================
good                   green  is blue
allowed, with a price  amber  is blue; the remedy is beside the sentence
allowed, but harmful   red    is plain and says "anyway"; Enter doesn't press it
refused                red    is off; the draft's `obstacle` says why
not there yet          gray   is blue; a press waits for a green answer
=====================  =====  ===================================================

While a job runs, the blue button is Run in background. At its end, it's the next step: another try after a failure or
a cancellation, the job's `NextStep` after a success, and otherwise Close.
"""

from dataclasses import dataclass, replace
from typing import Any

from hvgui.cluster.results.rating import Rating
from hvgui.gui.jobs.backends.backend import ButtonState
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.next_step import NextStep
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.dialogs import anyway

_TRY_AGAIN = "Edit and try a&gain"


@dataclass(frozen=True, kw_only=True)
class ButtonStates:
    """The bottom row of a job's dialog. None stands for a hidden button."""

    main: ButtonState | None = None
    close: ButtonState
    again: ButtonState | None = None
    """Leads from a result back to the form, for another job."""
    real_step: ButtonState | None = None
    cancel: ButtonState | None = None
    skip: ButtonState | None = None
    hint: str = ""
    is_harmful: bool = False
    """Whether no button is the default, because the one that would be does harm."""


def button_states_of(job: Job[Any], rating: Rating = Rating.UNKNOWN, next_step: NextStep | None = None) -> ButtonStates:
    """Return the buttons for the job's phase. `rating` is that of the draft's answer."""
    if job.phase is JobPhase.DRAFTING:
        return _while_drafting(job, rating)
    if job.phase.is_active:
        return _while_active(job)
    return _after_the_end(job, next_step)


def _while_drafting(job: Job[Any], rating: Rating) -> ButtonStates:
    main = job.backend.lab_button_state()
    states = ButtonStates(
        main=main,
        close=ButtonState(tr("Close")),
        real_step=job.backend.real_button_state(),
        hint=job.why_not_send() or job.backend.hint(),
    )
    if job.draft.is_checking and not job.why_frozen():
        # A disabled button would swallow a press right after typing. `EarlyPress` keeps it.
        real_step = states.real_step and replace(states.real_step, why_not="")
        return replace(states, main=replace(main, why_not=""), real_step=real_step)
    if rating is not Rating.BAD or job.why_not_send():
        return states
    if job.backend.is_simulated:
        return replace(states, main=replace(main, text=anyway(main.text)), is_harmful=True)
    if states.real_step is None or states.real_step.why_not:
        return states  # A rehearsal harms nothing.
    return replace(states, real_step=replace(states.real_step, text=anyway(states.real_step.text)), is_harmful=True)


def _while_active(job: Job[Any]) -> ButtonStates:
    cancel_text = tr(job.cancel_all_text if len(job.draft.requests) > 1 else job.cancel_text)
    cancel = job.backend.cancel_button_state(cancel_text, job.why_not_cancel(job.parts))
    hint = job.why_frozen() or job.backend.hint()
    if not hint and cancel is not None and job.phase is JobPhase.RUNNING:
        hint = cancel.why_not
    return ButtonStates(
        close=ButtonState(
            tr("Run in &background"), tip=tr("Closes this dialog. Click the job beside Tasks to return.")
        ),
        cancel=cancel,
        skip=_skip_button_state(job),
        hint=hint,
    )


def _skip_button_state(job: Job[Any]) -> ButtonState | None:
    if not job.backend.uses_lab_clock or job.why_frozen() or job.times.began_ns is None:
        return None
    return ButtonState(tr("S&kip ahead"), tip=tr("Runs the clock as fast as possible until this is complete."))


def _after_the_end(job: Job[Any], next_step: NextStep | None) -> ButtonStates:
    why_not = job.why_frozen()
    states = ButtonStates(close=ButtonState(tr("Close")), hint=why_not)
    if job.phase.can_be_tried_again:
        return replace(states, main=ButtonState(tr(_TRY_AGAIN), why_not))
    if next_step is not None:
        states = replace(states, main=ButtonState(next_step.text, why_not))
    if job.can_be_repeated():
        states = replace(states, again=ButtonState(tr(job.again_text), why_not))
    return states
