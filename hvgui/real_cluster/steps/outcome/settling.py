"""Decides how a step has ended, from what its script has said and from the readings since."""

from dataclasses import dataclass

from hvgui.exchange.recording.step_records import SHUTDOWN_KINDS, RealStepKind, ScriptEnd, SentStep, StepCause
from hvgui.exchange.runbook.script import SEND_WITHIN_MS
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.readings.evidence import GoalInReading, StepEvidence
from hvgui.real_cluster.steps.readings.stopwatch import WRITING_STEPS, StepStopwatch
from hvgui.real_cluster.steps.step_process import ScriptResult

ANSWER_AGE_MS = 15_000
"""The age that the answers in a light reading can have. A step only counts as without effect after this long."""
SLOW_ANSWER_AGE_MS = 90_000
"""That age on the slowest nodes. It applies if the script has reported success, so that a result is expected."""
SILENCE_MS = 30_000
"""After this long without an answer about a step's objects, the step is shown as unknown."""
_QUIET_MS = 60_000
"""After the last sign of a step whose script is lost, something may still follow for so long."""
_FAILURES = {ScriptEnd.ERROR: StepCause.ERROR, ScriptEnd.UNVERIFIED: StepCause.WRONG_RESULT}
TOO_LATE_MS = 3_600_000
"""After this long without a reading, anybody may have changed the object, so its state proves nothing."""
MAX_UNREAD_MS = 600_000
"""If a node answers for so long without the settings that would show a step's result, hvgui stops waiting for them."""
READ_AGAIN_MS = 60_000
STALL_MS = 3_600_000
"""Work that shows no progress for so long has stalled."""
_STALL_SHARE = 0.25
"""Hyper-V reports whole percents, so long work may show none for this share of its forecast."""


@dataclass(eq=False)
class OpenStep:
    """A step that hasn't been settled."""

    sent: SentStep
    result: ScriptResult | None = None
    """None: its script is running."""
    quiet_from_ms: int = 0
    """When the step's script ended, or a reading last showed work on it or couldn't tell."""
    answered_ms: int = 0
    is_canceled: bool = False
    has_vm_failed: bool = False
    has_lost_contact: bool = False
    shows_result: bool = False
    """Whether the last reading that could tell has shown its goal."""
    job_error: str = ""
    """Why Hyper-V's job has failed. The cluster's own error only refers to the event log."""
    watched_again_ms: int | None = None
    """When readings came back after too long a time, in which the step may have ended."""
    unread_since_ms: int | None = None
    """Since when the step's script has been over and the node has answered, but without the settings that matter."""
    stopwatch: StepStopwatch | None = None
    """None: an earlier run of hvgui has sent it, so nobody has seen what else ran meanwhile."""
    has_stalled: bool = False
    _jobs: frozenset[object] = frozenset()
    """How far its jobs were at the last reading that had any."""
    _progressed_ms: int | None = None
    """When a reading first showed them that far. None: nothing measures its progress."""

    def note_work(self, seen: GoalInReading) -> None:
        """Note whether the step's jobs have got any further."""
        if not seen.is_answered:
            return
        goal = seen.goal
        read_ms = seen.reading.time_ms
        if goal.is_of_node:
            own = [job for job in seen.running_jobs if seen.is_own_node(job.node) or seen.is_own_node(job.target)]
        else:
            own = [job for job in seen.running_jobs if job.vm == goal.vm and job.done_share]
        jobs: frozenset[object] = frozenset((job.key, job.done_share) for job in own)
        if not jobs and not goal.is_of_node:
            self._progressed_ms = None  # A guest may need hours to shut down, and shows nothing of that.
        elif jobs != self._jobs or self._progressed_ms is None:
            self._progressed_ms = read_ms
        self._jobs = jobs

    def _is_stalled(self, read_ms: int) -> bool:
        patience_ms = max(STALL_MS, 1_000 * _STALL_SHARE * self.sent.forecast_seconds)
        return self._progressed_ms is not None and read_ms - self._progressed_ms > patience_ms

    def _stop_waiting(self) -> StepCause:
        self.has_stalled = True
        return StepCause.STOPPED_WAITING

    @property
    def shows_in_settings(self) -> bool:
        """Return whether only a reading of its VM's settings shows its result."""
        return kind_of(self.sent.goal).shows_in_settings(self.sent.goal)

    def deadline_ms(self, end: ScriptEnd) -> int:
        """Return the time from which a reading that lacks the step's result means that the step has failed."""
        if end is ScriptEnd.LOST:
            # A script that can't be found may still send its command, and not all work shows as a job.
            _, slow_seconds = self.sent.range_seconds or (0.0, 0.0)
            slowest_seconds = max(3 * self.sent.forecast_seconds, slow_seconds)
            latest_ms = self.sent.time_ms + SEND_WITHIN_MS + round(1_000 * slowest_seconds)
            return max(latest_ms, self.quiet_from_ms) + _QUIET_MS
        is_expected = end is ScriptEnd.FINISHED and not self.is_canceled and not self.job_error
        return self.quiet_from_ms + (SLOW_ANSWER_AGE_MS if is_expected else ANSWER_AGE_MS)

    def cause_after(self, evidence: StepEvidence, read_ms: int, settings_read_ms: int) -> StepCause | None:
        """Note what a reading shows, and return how the step has ended, or None if there is nothing new to record."""
        self.unread_since_ms = None
        if evidence is StepEvidence.IN_PROGRESS and self._is_refused_turn_off:
            evidence = StepEvidence.NOT_REACHED  # What keeps the VM busy is the guest's own shutdown.
        if evidence in (StepEvidence.NO_ANSWER, StepEvidence.IN_PROGRESS):
            self.quiet_from_ms = read_ms
        if evidence is StepEvidence.NO_ANSWER:
            self.has_lost_contact = True
            if read_ms - max(self.answered_ms, self.sent.time_ms) >= SILENCE_MS:
                return StepCause.NO_ANSWER
            return None
        self._note_answer(read_ms)
        if evidence is StepEvidence.IN_PROGRESS and self._is_stalled(read_ms):
            return self._stop_waiting()
        if evidence is StepEvidence.IN_PROGRESS and self.sent.goal.kind is RealStepKind.MOVE_STORAGE:
            self.watched_again_ms = None  # However long nobody has watched, the readings will see its end.
        return self._cause_after_answer(evidence, read_ms, settings_read_ms)

    def _cause_after_answer(self, evidence: StepEvidence, read_ms: int, settings_read_ms: int) -> StepCause | None:
        if self.result is None:
            return self._cause_while_script_runs(evidence, read_ms)
        if self.watched_again_ms is not None or read_ms - self.deadline_ms(self.result.end) > TOO_LATE_MS:
            return StepCause.READ_TOO_LATE
        seen_ms = settings_read_ms if self.shows_in_settings else read_ms
        if seen_ms <= self.quiet_from_ms:
            return None
        self.shows_result = evidence is StepEvidence.REACHED
        return self._cause(evidence, self.result.end, seen_ms)

    def cause_without_settings(self, read_ms: int) -> StepCause | None:
        """Like `cause_after`, for a reading in which the node answers, but the settings that matter are missing."""
        self._note_answer(read_ms)
        if self.result is None or self.unread_since_ms is None:
            self.unread_since_ms = read_ms
        if read_ms - self.unread_since_ms > MAX_UNREAD_MS:
            return StepCause.SETTINGS_UNREAD
        return None

    def _note_answer(self, read_ms: int) -> None:
        expected_end_ms = self.sent.time_ms + round(1_000 * self.sent.forecast_seconds)
        if read_ms - max(self.answered_ms, expected_end_ms) > TOO_LATE_MS:
            self.watched_again_ms = read_ms
        elif self.watched_again_ms is not None and self.result is None and read_ms - self.watched_again_ms > SILENCE_MS:
            self.watched_again_ms = None  # Its script is still running, so the readings will see its end.
        self.answered_ms = read_ms

    def _cause_while_script_runs(self, evidence: StepEvidence, read_ms: int) -> StepCause | None:
        # It isn't documented whether a command that waits for its work returns when that is stopped.
        can_send_until_ms = self.sent.time_ms + SEND_WITHIN_MS
        is_quiet = read_ms > max(can_send_until_ms, self.quiet_from_ms) + ANSWER_AGE_MS
        has_stopped = evidence is StepEvidence.NOT_REACHED
        if self._is_turned_off:
            has_stopped = evidence is StepEvidence.REACHED
        if self.is_canceled and is_quiet and has_stopped and not self.has_vm_failed:
            return StepCause.CANCELED
        return None

    @property
    def _is_refused_turn_off(self) -> bool:
        has_error = self.result is not None and self.result.end is ScriptEnd.ERROR
        return has_error and self.sent.goal.kind is RealStepKind.TURN_OFF

    @property
    def _is_turned_off(self) -> bool:
        """Whether Turn off has followed this shutdown, so that a VM that is off doesn't prove its success."""
        return self.is_canceled and self.sent.goal.kind in SHUTDOWN_KINDS

    def _cause(self, evidence: StepEvidence, end: ScriptEnd, seen_ms: int) -> StepCause | None:
        # A failover can put the VM just where it was meant to go.
        if self.has_vm_failed and kind_of(self.sent.goal).is_spoiled_by_failure(self.sent.goal):
            return StepCause.VM_FAILED
        if evidence is StepEvidence.MOVED_ANYWAY:
            return StepCause.LOST_RACE
        if self._is_turned_off and evidence is StepEvidence.REACHED:
            return StepCause.CANCELED
        if self._is_done(evidence, end):
            return kind_of(self.sent.goal).cause_of_result(self.sent.goal, end)
        if seen_ms < self.deadline_ms(end):
            return None
        return self._failure_cause(evidence, end)

    def _failure_cause(self, evidence: StepEvidence, end: ScriptEnd) -> StepCause:
        if evidence is StepEvidence.SOURCE_IS_DOWN:
            return StepCause.VM_FAILED
        if self.is_canceled:
            return StepCause.CANCELED
        if end is ScriptEnd.LOST and evidence is StepEvidence.NOT_REACHED and self._may_write_unseen:
            return self._stop_waiting()
        return _FAILURES.get(end, StepCause.NO_EFFECT)

    @property
    def _may_write_unseen(self) -> bool:
        """Whether the step writes disks at a guessed speed, without a job that every poll lists."""
        kind = self.sent.goal.kind
        return kind in WRITING_STEPS and kind is not RealStepKind.MOVE_STORAGE and self.sent.range_seconds is not None

    def _is_done(self, evidence: StepEvidence, end: ScriptEnd) -> bool:
        if end is ScriptEnd.FINISHED:
            return evidence is not StepEvidence.NOT_REACHED
        if evidence is not StepEvidence.REACHED:
            return False
        kind = kind_of(self.sent.goal)
        if end in _FAILURES and kind.keeps_error(self.sent):
            return False
        return self.has_lost_contact or not kind.trusts_script_failure(self.sent.goal, end)

    def needs_settings(self, read_ms: int, settings_read_ms: int) -> bool:
        """Return whether only another reading of its VM's settings can settle it now."""
        if self.result is None or not self.shows_in_settings or read_ms <= self.quiet_from_ms:
            return False
        return settings_read_ms <= self.quiet_from_ms or settings_read_ms < self.deadline_ms(self.result.end) <= read_ms
