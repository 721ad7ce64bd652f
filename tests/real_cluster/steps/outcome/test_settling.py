"""How a step ends, from what its script has said and what the readings show."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.legacy_step_goals import upgrade_step
from hvgui.exchange.recording.step_records import RealStepKind as Kind
from hvgui.exchange.recording.step_records import SentStep, StepGoal
from hvgui.exchange.recording.step_records import StepCause as Cause
from hvgui.real_cluster.steps.outcome.settling import OpenStep
from hvgui.real_cluster.steps.readings.evidence import StepEvidence as Shown
from hvgui.real_cluster.steps.step_process import ScriptEnd, ScriptResult

FINISHED, ERROR, UNVERIFIED, LOST = ScriptEnd.FINISHED, ScriptEnd.ERROR, ScriptEnd.UNVERIFIED, ScriptEnd.LOST
SENT_MS, ENDED_MS = 1_000_000, 1_010_000


def step_of(kind, end, *, has_drives=False, **noted):
    memory = (MemorySettings(GIB), MemorySettings(2 * GIB))
    goal = StepGoal(kind, "HV01", paths=("new.vhdx",), memory=memory, ends_storage_maintenance=has_drives)
    sent = SentStep(SENT_MS, "1", "", "", goal, "", forecast_seconds=20)
    return OpenStep(upgrade_step(sent), None if end is None else ScriptResult(end), ENDED_MS, **noted)


@pytest.mark.parametrize(
    ("step", "shown", "after_ms", "cause"),
    [
        (lambda: step_of(Kind.MIGRATE, FINISHED), Shown.REACHED, 1, Cause.CONFIRMED),
        (lambda: step_of(Kind.MIGRATE, ERROR), Shown.REACHED, 1, Cause.CONFIRMED),
        (lambda: step_of(Kind.MIGRATE, UNVERIFIED), Shown.REACHED, 1, Cause.CONFIRMED),
        (lambda: step_of(Kind.MIGRATE, FINISHED), Shown.SOURCE_IS_DOWN, 1, Cause.CONFIRMED),
        (lambda: step_of(Kind.MIGRATE, ERROR), Shown.SOURCE_IS_DOWN, 15_000, Cause.VM_FAILED),
        (lambda: step_of(Kind.MIGRATE, FINISHED, has_vm_failed=True), Shown.REACHED, 1, Cause.VM_FAILED),
        (lambda: step_of(Kind.MIGRATE, FINISHED), Shown.NOT_REACHED, 90_000, Cause.NO_EFFECT),
        (lambda: step_of(Kind.MIGRATE, FINISHED, job_error="No."), Shown.NOT_REACHED, 15_000, Cause.NO_EFFECT),
        (lambda: step_of(Kind.MIGRATE, FINISHED, is_canceled=True), Shown.NOT_REACHED, 15_000, Cause.CANCELED),
        (lambda: step_of(Kind.MIGRATE, ERROR), Shown.NOT_REACHED, 15_000, Cause.ERROR),
        # Two minutes to send, three times the forecast, and a quiet minute, all from the sending.
        (lambda: step_of(Kind.MIGRATE, LOST), Shown.NOT_REACHED, 230_000, Cause.NO_EFFECT),
        (lambda: step_of(Kind.CANCEL_MIGRATION, ERROR), Shown.MOVED_ANYWAY, 1, Cause.LOST_RACE),
        (lambda: step_of(Kind.DRAIN, UNVERIFIED), Shown.REACHED, 15_000, Cause.WRONG_RESULT),
        (lambda: step_of(Kind.DRAIN, UNVERIFIED, has_lost_contact=True), Shown.REACHED, 1, Cause.CONFIRMED),
        (lambda: step_of(Kind.RESUME, ERROR), Shown.REACHED, 1, Cause.CONFIRMED),
        (lambda: step_of(Kind.RESUME, ERROR, has_drives=True), Shown.REACHED, 15_000, Cause.ERROR),
        (lambda: step_of(Kind.RESUME, LOST, has_drives=True), Shown.REACHED, 1, Cause.CONFIRMED),
        (lambda: step_of(Kind.CHECKPOINT, FINISHED, has_vm_failed=True), Shown.REACHED, 1, Cause.CONFIRMED),
        (lambda: step_of(Kind.IMPORT, FINISHED), Shown.PARTLY_REACHED, 1, Cause.CONFIRMED),
        (lambda: step_of(Kind.IMPORT, LOST), Shown.PARTLY_REACHED, 230_000, Cause.NO_EFFECT),
    ],
)
def test_a_step_ends_with_the_first_reading_that_can_tell(step, shown, after_ms, cause):
    read_ms = ENDED_MS + after_ms
    assert step().cause_after(shown, read_ms - 1, read_ms - 1) is None
    assert step().cause_after(shown, read_ms, read_ms) is cause


def test_nothing_is_settled_while_the_script_runs():
    step = step_of(Kind.MEMORY, None)
    assert (step.cause_after(Shown.REACHED, 2**50, 2**50), step.needs_settings(2**50, 0)) == (None, False)


@pytest.mark.parametrize("meanwhile", [Shown.IN_PROGRESS, Shown.NO_ANSWER])
def test_work_and_silence_put_off_a_failure(meanwhile):
    step, busy_ms = step_of(Kind.MIGRATE, LOST), SENT_MS + 900_000
    assert step.cause_after(meanwhile, busy_ms, 0) in (None, Cause.NO_ANSWER)
    assert step.has_lost_contact is (meanwhile is Shown.NO_ANSWER)
    assert step.cause_after(Shown.NOT_REACHED, busy_ms + 59_999, 0) is None
    assert step.cause_after(Shown.NOT_REACHED, busy_ms + 60_000, 0) is Cause.NO_EFFECT


@pytest.mark.parametrize("answered_ms", [None, SENT_MS + 50_000])
def test_a_step_is_unknown_after_half_a_minute_without_an_answer(answered_ms):
    step = step_of(Kind.MIGRATE, None)
    if answered_ms is not None:
        step.cause_after(Shown.IN_PROGRESS, answered_ms, 0)
    causes = [step.cause_after(Shown.NO_ANSWER, (answered_ms or SENT_MS) + ms, 0) for ms in (29_999, 30_000)]
    assert causes == [None, Cause.NO_ANSWER]


def test_settings_are_only_judged_by_a_full_reading_that_began_after_the_script():
    step = step_of(Kind.MEMORY, ERROR)
    assert step.cause_after(Shown.REACHED, ENDED_MS + 99_000, ENDED_MS) is None
    assert step.cause_after(Shown.NOT_REACHED, ENDED_MS + 99_000, ENDED_MS + 1) is None
    moments = ((0, 0), (1, 0), (14_999, 1), (15_000, 1), (15_000, 15_000))
    needs = [step.needs_settings(ENDED_MS + read, ENDED_MS + fully) for read, fully in moments]
    assert needs == [False, True, False, True, False]
    assert not step_of(Kind.MEMORY, FINISHED).needs_settings(ENDED_MS + 15_000, ENDED_MS + 1)
    assert not step_of(Kind.START, ERROR).needs_settings(ENDED_MS + 1, 0)


@pytest.mark.parametrize("end", [FINISHED, ERROR, LOST])
@pytest.mark.parametrize("shown", [Shown.REACHED, Shown.NOT_REACHED, Shown.IN_PROGRESS])
def test_a_reading_hours_later_judges_nothing(end, shown):
    step, late_ms = step_of(Kind.SHUT_DOWN, None), SENT_MS + 7_200_000
    assert step.cause_after(shown, late_ms, 0) is None
    step.result, step.quiet_from_ms = ScriptResult(end), late_ms
    assert step.cause_after(shown, late_ms + 5_000, 0) is Cause.READ_TOO_LATE


def test_a_script_that_runs_for_hours_is_judged_by_the_reading_after_its_end():
    step, late_ms = step_of(Kind.DRAIN, None), SENT_MS + 7_200_000
    for read_ms in (late_ms, late_ms + 60_000):
        step.cause_after(Shown.IN_PROGRESS, read_ms, 0)
    step.result = ScriptResult(FINISHED)
    assert step.cause_after(Shown.REACHED, late_ms + 65_000, 0) is Cause.CONFIRMED


def test_a_stopped_drain_ends_although_its_script_keeps_waiting():
    step = step_of(Kind.DRAIN, None, is_canceled=True)
    assert [step.cause_after(Shown.NOT_REACHED, SENT_MS + ms, 0) for ms in (135_000, 135_001)] == [None, Cause.CANCELED]


def test_lost_script_that_writes_at_a_guessed_speed_ends_as_unknown():
    step = step_of(Kind.IMPORT, LOST)
    step.sent = replace(step.sent, range_seconds=(10.0, 400.0))
    # Two minutes to send, the slow end of the range, and a quiet minute.
    causes = [step.cause_after(Shown.NOT_REACHED, SENT_MS + ms, SENT_MS + ms) for ms in (579_999, 580_000)]
    assert (causes, step.has_stalled) == ([None, Cause.STOPPED_WAITING], True)


def test_move_that_still_runs_hours_later_is_watched_to_its_end():
    step, late_ms = step_of(Kind.MOVE_STORAGE, LOST), SENT_MS + 7_200_000
    assert step.cause_after(Shown.IN_PROGRESS, late_ms, 0) is None
    assert step.cause_after(Shown.REACHED, late_ms + 5_000, late_ms + 5_000) is Cause.CONFIRMED
