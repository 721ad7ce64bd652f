"""Decides how a step has ended, from what its script has said and from the readings since."""

from __future__ import annotations

from dataclasses import dataclass

from hvgui.exchange.recording.step_records import RealStepKind, SentStep, StepCause
from hvgui.real_cluster.steps.evidence import NEEDS_FULL_READING, StepEvidence
from hvgui.real_cluster.steps.step_process import SEND_WITHIN_MS, ScriptEnd, ScriptResult

ANSWER_AGE_MS = 15_000
"""A light reading can hold answers that are this old, so an earlier one can't show that a step had no effect."""
SLOW_ANSWER_AGE_MS = 90_000
"""The same for the slowest nodes. Only a script whose own checks have passed is worth such a wait."""
SILENCE_MS = 30_000
_QUIET_MS = 60_000
"""After the last sign of a step whose script is lost, something may still follow for so long."""
_FAILURES = {ScriptEnd.ERROR: StepCause.ERROR, ScriptEnd.UNVERIFIED: StepCause.WRONG_RESULT}
_CHECKS_MORE_THAN_A_READING = (RealStepKind.DRAIN, RealStepKind.RESUME, RealStepKind.IMPORT)
"""Their scripts also look at other VMs, drives or files."""


@dataclass(eq=False)
class OpenStep:
    """A step that hasn't been settled."""

    sent: SentStep
    result: ScriptResult | None = None
    """None: its script is running."""
    quiet_from_ms: int = 0
    """When its script ended, or a reading last showed work on it or couldn't tell."""
    answered_ms: int = 0
    is_canceled: bool = False
    has_vm_failed: bool = False
    has_lost_contact: bool = False
    job_error: str = ""
    """Why Hyper-V's job has failed. The cluster's own error only refers to the event log."""

    def given_up_ms(self, end: ScriptEnd) -> int:
        """Return from when a reading without its result means that it has none."""
        if end is ScriptEnd.LOST:
            # A script that can't be found may still send its command, and not all work shows as a job.
            latest_ms = self.sent.time_ms + SEND_WITHIN_MS + round(3_000 * self.sent.forecast_seconds)
            return max(latest_ms, self.quiet_from_ms) + _QUIET_MS
        is_expected = end is ScriptEnd.FINISHED and not self.is_canceled and not self.job_error
        return self.quiet_from_ms + (SLOW_ANSWER_AGE_MS if is_expected else ANSWER_AGE_MS)

    def cause_after(self, evidence: StepEvidence, read_ms: int, read_fully_ms: int) -> StepCause | None:
        """Note what a reading shows, and return how the step has ended. None: it hasn't, or is as unknown as before."""
        if evidence in (StepEvidence.NO_ANSWER, StepEvidence.IN_PROGRESS):
            self.quiet_from_ms = read_ms
        if evidence is StepEvidence.NO_ANSWER:
            self.has_lost_contact = True
            return StepCause.NO_ANSWER if read_ms - max(self.answered_ms, self.sent.time_ms) >= SILENCE_MS else None
        self.answered_ms = read_ms
        seen_ms = read_fully_ms if self.sent.goal.kind in NEEDS_FULL_READING else read_ms
        if self.result is None or seen_ms <= self.quiet_from_ms:
            return None
        return self._cause(evidence, self.result.end, seen_ms)

    def _cause(self, evidence: StepEvidence, end: ScriptEnd, seen_ms: int) -> StepCause | None:
        # A failover can put the VM just where it was meant to go.
        if self.has_vm_failed and self.sent.goal.kind not in NEEDS_FULL_READING:
            return StepCause.VM_FAILED
        if evidence is StepEvidence.MOVED_ANYWAY:
            return StepCause.LOST_RACE
        if self._is_done(evidence, end):
            return StepCause.CONFIRMED
        if seen_ms < self.given_up_ms(end):
            return None
        if evidence is StepEvidence.SOURCE_IS_DOWN:
            return StepCause.VM_FAILED
        return StepCause.CANCELED if self.is_canceled else _FAILURES.get(end, StepCause.NO_EFFECT)

    def _is_done(self, evidence: StepEvidence, end: ScriptEnd) -> bool:
        if end is ScriptEnd.FINISHED:
            return evidence is not StepEvidence.NOT_REACHED
        return evidence is StepEvidence.REACHED and (self.has_lost_contact or not self._doubts_the_reading(end))

    def _doubts_the_reading(self, end: ScriptEnd) -> bool:
        if end is ScriptEnd.UNVERIFIED:
            return self.sent.goal.kind in _CHECKS_MORE_THAN_A_READING
        # An error can be that of a lost connection to work that has succeeded. But no light reading shows drives.
        return end is ScriptEnd.ERROR and "\nClear-StorageMaintenance " in self.sent.commands

    def needs_full_reading(self, read_ms: int, read_fully_ms: int) -> bool:
        """Return whether only another full reading can settle it now."""
        if self.result is None or self.sent.goal.kind not in NEEDS_FULL_READING or read_ms <= self.quiet_from_ms:
            return False
        return read_fully_ms <= self.quiet_from_ms or read_fully_ms < self.given_up_ms(self.result.end) <= read_ms
