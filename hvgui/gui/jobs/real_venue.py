"""A job on a followed cluster: it's rehearsed in a new lab, or confirmed as one real step and then measured.

Nothing here changes the cluster. Only the confirmation that it asks for can do that.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.recording.step_records import RealStepState
from hvgui.gui.commands.real_steps import ONE_AT_A_TIME
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.venue import Offer, Venue
from hvgui.gui.model.bridge import WantedRehearsal, WantedStep
from hvgui.gui.model.labels.real_steps import step_state, step_text
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.real_cluster.steps.allowed import objections
from hvgui.real_cluster.steps.step_list import CarriedStep
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job

_CLOCK_TOLERANCE_NS = 2 * NANOSECONDS
"""Two readings can give the start of the same task a little differently."""
_ENDS_OF_STEPS = {
    RealStepState.DONE: JobPhase.DONE,
    RealStepState.FAILED: JobPhase.FAILED,
    RealStepState.UNKNOWN: JobPhase.UNKNOWN,
}


class RealVenue(Venue):
    """A real job has one part, because hvgui carries out one step at a time."""

    is_simulated = False

    def __init__(self, job: Job[Any]) -> None:
        super().__init__(job)
        self._wanted: WantedStep | None = None
        self._wanted_draft = job.draft
        self._wanted_cancellation: WantedStep | None = None
        self._step_id = ""
        self._cancellation_id = ""
        self._bridge.step_sent.connect(self._take_confirmation)
        self._bridge.steps_changed.connect(job.update)

    # Sending

    def run_in_lab(self) -> None:
        draft = self._job.draft
        if draft.then:
            self._bridge.hand_to_lab(WantedRehearsal(stages=(draft.requests, draft.then)))
        else:
            self._bridge.hand_to_lab(WantedRehearsal(draft.requests))

    def ask_for_real_step(self) -> None:
        if self._why_not_real():
            return
        draft = self._job.draft
        self._wanted_draft = draft
        self._wanted = self._bridge.want_step(draft.requests[0], draft.confirmation_text)

    def wait_until(self, time_ns: int) -> None:
        """hvgui never schedules a real step, so a lab shows how it would go then."""
        self._bridge.hand_to_lab(WantedRehearsal(self._job.draft.requests, time_ns, asks_first=True))

    def cancel(self, cancellations: Sequence[Request]) -> None:
        self._wanted_cancellation = self._bridge.want_step(cancellations[0])

    def _take_confirmation(self, wanted: WantedStep, step_id: str) -> None:
        if wanted is self._wanted:
            self._step_id = step_id
            self._job.begin(self._wanted_draft)
        elif wanted is self._wanted_cancellation:
            self._cancellation_id = step_id

    def forget(self) -> None:
        self._step_id = ""
        self._cancellation_id = ""

    # Following

    def update_parts(self) -> None:
        step = self._step(self._step_id)
        for part in self._job.parts:
            task = self._measured_task(part)
            if task is not None:
                part.take_task(task, self._bridge.task_log.vm_name_of(task))
            if step is not None:
                part.phase = _phase_of_step(step, part)

    def _step(self, step_id: str) -> CarriedStep | None:
        for step in reversed(self._bridge.steps):
            if step.sent.id == step_id:
                return step
        return None

    def _measured_task(self, part: JobPart) -> Task | None:
        """Find the part's task by its VM and its start, because IDs differ between the moments of a recording."""
        for measured in self._bridge.session.measured_work.jobs:
            task = measured.task
            if task.kind not in self._job.task_kinds or task.vm != part.vm:
                continue
            if part.task is not None:
                is_ours = abs(task.asked_ns - part.task.asked_ns) <= _CLOCK_TOLERANCE_NS
            else:
                is_ours = task.ended_ns is None or task.ended_ns > (self._job.began_ns or 0)
            if is_ours:
                return task
        return None

    # Showing

    def lab_offer(self) -> Offer:
        tip = tr("Opens a lab of this moment, and does it there.")
        return Offer(tr("Rehearse in a lab"), self._job.why_not_send(), tip)

    def real_offer(self) -> Offer | None:
        if not self._bridge.takes_changes:
            return None
        text = tr("{verb} on {cluster}...", verb=self._job.verb, cluster=escape_mnemonic(self._bridge.name))
        tip = tr("Shows a fresh forecast and the command before anything is sent.")
        return Offer(text, self._why_not_real(), tip)

    def _why_not_real(self) -> str:
        draft = self._job.draft
        reason: str = self._job.why_not_send() or draft.why_only_in_lab
        if reason:
            return reason
        if len(draft.all_requests) > 1:
            steps = tr("This takes {count} steps.", count=len(draft.all_requests))
            return f"{tr(ONE_AT_A_TIME)} {steps}"
        return self.objection_to(draft.requests[0])

    def cancel_offer(self, text: str, why_not: str) -> Offer | None:
        if not self._bridge.takes_changes:
            return None
        return Offer(f"{text}...", why_not)

    def objection_to(self, request: Request) -> str:
        for problem in objections(request, self._bridge.cluster):
            return str(problem)
        return ""

    def hint(self) -> str:
        if self._job.phase.is_active and self._step_id:
            return tr("The step goes on if you close this dialog.")
        if self._job.phase is not JobPhase.DRAFTING:
            return ""
        if self._bridge.takes_changes:
            return self._why_not_real()
        return tr("Nothing is sent to {cluster}.", cluster=self._bridge.name)

    def status(self) -> Brief | None:
        step = self._step(self._cancellation_id) or self._step(self._step_id)
        if step is None:
            return None
        _, rating = step_state(step)
        if self._job.has_measurements and not rating.is_trouble:
            return None
        return Brief(step_text(step), rating)


def _phase_of_step(step: CarriedStep, part: JobPart) -> JobPhase:
    """A step is only done when a reading has confirmed it, whatever its task says."""
    if step.is_canceled:
        return JobPhase.CANCELED
    if step.state in _ENDS_OF_STEPS:
        return _ENDS_OF_STEPS[step.state]
    if part.task is None:
        return JobPhase.SENT
    return JobPhase.RUNNING
