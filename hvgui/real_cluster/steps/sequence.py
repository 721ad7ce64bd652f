"""Steps that are confirmed together and sent one after the other, such as those of Shut down and change.

What is still to be sent is only kept in memory, so no later run of hvgui can go on with it.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from concurrent.futures import Future

from msgspec.structs import replace

from hvgui.exchange.recording.step_records import RealStepKind, RealStepState, SequencePlace
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.steps.evidence import GoalInReading
from hvgui.real_cluster.steps.journal import StepJournal
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.proposal import StepProposal
from hvgui.real_cluster.steps.step_list import ExecutedStep

MAX_PAUSE_MS = 900_000
"""If the next step can't be checked this soon after the one before, the user no longer expects it."""
MADE_READ_ONLY = "The cluster was made read only."
_LOST_CONTACT = "The connection was lost meanwhile."
_RESTARTED = "hvgui was closed or disconnected meanwhile."
_TOO_LATE = "The VM stayed busy, or its settings couldn't be read, for 15 minutes."

SendNext = Callable[["StepSequence", StepProposal], Future[str]]
"""Checks a confirmed step of a sequence on the last reading, and sends it. The future may hold a LabError."""


class StepSequence:
    """Follows one sequence. It belongs to the session's thread, but `stop` may be called from any."""

    def __init__(self, journal: StepJournal, last_id: str, confirmed: StepProposal | None = None) -> None:
        """`last_id` is that of the step that was sent last. Without `confirmed`, an earlier hvgui has begun it."""
        self.confirmed = confirmed
        self.why_stopped = _RESTARTED if confirmed is None else ""
        self.is_over = False
        self._journal = journal
        self._last_id = last_id
        self._waiting = [] if confirmed is None else list(confirmed.followers)
        self._sending: Future[str] | None = None
        self._has_asked_for_settings = False

    def stop(self, reason: str) -> None:
        """Send nothing more. The step that is running goes on."""
        self.why_stopped = self.why_stopped or reason

    def place_of_next(self) -> SequencePlace:
        """Return the place of the step that is to be sent next."""
        following, *later = self._waiting
        last = self._journal.step_with_id(self._last_id).sent
        done_titles = () if last.place is None else last.place.earlier_titles
        return replace(sequence_place(following, later, last.id), earlier_titles=(*done_titles, last.title))

    def on_update(self, update: Update, send_next: SendNext) -> None:
        """Send the next step if the last one is done, or record that nothing follows it."""
        self._note_sending()
        last = self._journal.step_with_id(self._last_id)
        if not update.reading.cluster_answers or last.state is RealStepState.UNKNOWN:
            self.stop(_LOST_CONTACT)
        if last.end is None or last.is_open or self._sending is not None or not update.reading.cluster_answers:
            return
        if last.state is not RealStepState.DONE:
            self._break("", update)
        elif not last.expects_next:
            self.is_over = True
        elif self.why_stopped:
            self._break(self.why_stopped, update)
        elif update.reading.time_ms - last.end.time_ms > MAX_PAUSE_MS:
            self._break(_TOO_LATE, update)
        elif self._is_ready(last, last.end.time_ms, update):
            self._sending = send_next(self, self._waiting[0])

    def _note_sending(self) -> None:
        sending = self._sending
        if sending is None or not sending.done():
            return
        self._sending = None
        if sending.cancelled():
            self.stop(_RESTARTED)
        elif (error := sending.exception()) is not None:
            self.stop(str(error) if isinstance(error, LabError) else f"Its check has failed: {error!r}.")
        else:
            self._last_id = self._waiting.pop(0).id
            self._has_asked_for_settings = False

    def _is_ready(self, last: ExecutedStep, done_ms: int, update: Update) -> bool:
        """Return whether the next step's VM is idle, and its settings were read after the last step was done."""
        goal = self._waiting[0].goal
        seen = GoalInReading(goal, update.reading, update.configuration)
        if kind_of(last.sent.goal).is_in_progress(seen) or kind_of(goal).is_in_progress(seen):
            return False
        if self._journal.settings_read_ms(goal) >= done_ms:
            return True
        if not self._has_asked_for_settings:
            self._has_asked_for_settings = True
            self._journal.ask_for_settings(goal)
        return False

    def _break(self, reason: str, update: Update) -> None:
        self.is_over = True
        self._journal.break_sequence(self._last_id, reason, update.reading)


def sequence_place(step: StepProposal, later: Sequence[StepProposal], previous_id: str = "") -> SequencePlace:
    """Return the place of a step that others follow, or that follows another."""
    own_goals = (part.goal for part in (step, *later) if part.goal.vm == step.goal.vm)
    restarts_vm = any(goal.kind is RealStepKind.START for goal in own_goals)
    return SequencePlace(previous_id, tuple(part.step.title for part in later), restarts_vm)


def unfinished_sequences(journal: StepJournal) -> list[StepSequence]:
    """Return the sequences that an earlier run of hvgui has left. They send nothing, and only record their end."""
    in_sequences = [(step, step.sent.place) for step in journal.steps if step.sent.place is not None]
    followed_ids = {place.previous_id for _, place in in_sequences}
    last_steps = (step for step, _ in in_sequences if step.sent.id not in followed_ids)
    return [StepSequence(journal, step.sent.id) for step in last_steps if step.sequence_break is None]
