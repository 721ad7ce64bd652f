"""The life of a job in a lab, without a window. The test plays the lab."""

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import Changes
from hvgui.cluster.records.tasks import Operation, Operations, Phase, TaskState
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.harm import NO_HARM, HarmKind, VmHarm
from hvgui.cluster.results.metrics import MigrationProgress
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.features.migration.processor_compatibility.job import CompatibilityJob
from hvgui.gui.features.nodes.shutdown_dialog import ShutdownJob
from hvgui.gui.features.storage.move_storage.job import MoveStorageJob
from hvgui.gui.jobs.answers.rated_answer import rated_answer
from hvgui.gui.jobs.dialogs.button_states import button_states_of
from hvgui.gui.jobs.listing.open_jobs import open_jobs_of
from hvgui.gui.jobs.part import JobPart, JobParts
from hvgui.gui.jobs.phase import JobPhase, phase_of_whole
from hvgui.gui.model.bridge import WantedRehearsal
from hvgui.lab.drafts.draft import Draft
from hvgui.lab.forecasts.preview import Preview
from hvgui.lab.messages.frames import CommandMark, Frame, Pace, Receipt
from hvgui.requests.core.problems import Problem
from hvgui.requests.migration.live_migration import CancelMigration
from hvgui.requests.nodes.shutdown import ShutDownCluster
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from tests.harness.window.played_lab import MIGRATE, TASK, PlainJob
from tests.harness.window.scripted_session import play

SHUT_DOWN = ShutDownVm(TASK.vm)


@pytest.mark.parametrize(
    ("state", "phase"),
    [
        (TaskState.SUCCEEDED, JobPhase.DONE),
        (TaskState.FAILED, JobPhase.FAILED),
        (TaskState.CANCELLED, JobPhase.CANCELED),
    ],
)
def test_job_ends_as_its_task_does_even_without_a_dialog(lab, state, phase):
    job = lab.running_job()
    assert job.phase is JobPhase.RUNNING
    job.unwatch()
    lab.end_task(state)
    assert job.phase is phase
    assert open_jobs_of(lab.bridge).find_kept(TASK) is job
    job.start_over()
    assert job.phase is JobPhase.DRAFTING


@pytest.mark.parametrize(
    ("seconds", "was_forecast", "rating"),
    [(5.0, True, Rating.GOOD), (5.0, False, Rating.WARNING), (None, True, Rating.BAD)],
    ids=["agreed", "beyond the forecast", "lasting"],
)
def test_success_is_only_green_after_passing_harm_that_was_forecast(lab, seconds, was_forecast, rating):
    harm = NO_HARM.with_vms([VmHarm(TASK.vm, "VM", HarmKind.PAUSE, 0, seconds)])
    job = lab.running_job()
    job.unwatch()
    job.sent_harm.begin(harm if was_forecast else NO_HARM)
    job.sent_harm._on_answer(Preview(0, (), np.zeros(0), {}, harm=harm))
    lab.end_task(TaskState.SUCCEEDED)
    play(lab.bridge, lab.session, [Frame(10 * NANOSECONDS, Pace())])
    assert rated_answer(job, Brief("Done", Rating.GOOD)).rating is rating


def test_reading_that_later_frames_repeat_is_drawn_once(lab):
    job = lab.running_job()
    for now_seconds, read_seconds in ((1, 1), (5, 1), (9, 9)):
        progress = MigrationProgress(TASK.id, read_seconds * 10**9, Phase.COPYING, 1, 0, 100 - read_seconds, 0, 0, 0)
        play(lab.bridge, lab.session, [Frame(now_seconds * 10**9, Pace(), migrations=(progress,))])
    assert [column.tolist() for column in job.readings.bytes_left.line(9.0)] == [[1, 9], [99, 91]]


def test_sent_job_keeps_its_draft_and_isnt_sent_twice(lab):
    job = lab.sent_job()
    job.set_draft(Draft(requests=(SHUT_DOWN,)))
    job.send()
    job.start_over()
    assert (job.phase, job.draft.requests, lab.requests) == (JobPhase.SENT, (MIGRATE,), [MIGRATE])


def test_draft_that_is_still_being_checked_isnt_sent(lab):
    """Its requests are still those from before the user's last change."""
    job = PlainJob(lab.bridge, (TASK.vm,))
    job.set_draft(Draft(requests=(MIGRATE,), is_checking=True))
    job.send()
    assert (job.phase, lab.requests) == (JobPhase.DRAFTING, [])
    job.set_draft(Draft(requests=(SHUT_DOWN,)))
    job.send()
    assert lab.requests == [SHUT_DOWN]


def test_refused_job_fails_with_the_reason(lab):
    job = lab.sent_job()
    lab.answer(Receipt(False, (Problem("busy", "NODE2 is busy."),)))
    assert job.phase is JobPhase.FAILED
    assert (job.status().sentence, job.status().rating) == ("NODE2 is busy.", Rating.BAD)


def test_task_that_ends_before_its_receipt_arrives_isnt_missed(lab):
    job = lab.sent_job()
    lab.end_task(TaskState.SUCCEEDED)
    lab.answer(Receipt(True, task=TASK.id))
    assert job.phase is JobPhase.DONE


def test_cancel_is_offered_until_the_blackout(lab):
    job = lab.running_job()
    assert not button_states_of(job).cancel.why_not
    job.cancel(job.parts)
    lab.start_task(replace(TASK, phase=Phase.BLACKOUT))
    assert button_states_of(job).cancel.why_not
    job.cancel(job.parts)
    assert lab.requests == [MIGRATE, CancelMigration(TASK.id)]


def test_look_at_the_past_changes_nothing_undo_returns_to_the_draft_and_redo_leaves_it(lab):
    job = lab.running_job()
    lab.go_to_start(looking_at_ns=0)
    assert job.phase is JobPhase.RUNNING
    assert "the past can't be changed" in button_states_of(job).cancel.why_not
    lab.go_to_start()
    assert job.phase is JobPhase.DRAFTING
    lab.start_task()
    assert job.phase is JobPhase.RUNNING


@pytest.mark.parametrize(("undone_command", "phase"), [(1, JobPhase.DRAFTING), (2, JobPhase.DONE)])
def test_job_without_a_task_is_only_undone_with_its_own_command(lab, undone_command, phase):
    job = lab.sent_job()
    lab.answer(Receipt(True, command=1))
    lab.go_to_start(commands=(CommandMark(undone_command, 1, 0, "", undone=True),))
    assert job.phase is phase


def test_job_is_made_from_a_task_that_was_started_elsewhere(lab):
    lab.start_task()
    job = PlainJob.of_task(lab.bridge, TASK)
    assert (job.phase, job.parts[0].vm_name) == (JobPhase.RUNNING, lab.bridge.cluster.vms[TASK.vm].name)
    lab.end_task(TaskState.SUCCEEDED)
    assert job.phase is JobPhase.DONE


def test_job_follows_an_operation_until_it_ends_or_is_undone(lab):
    drain = Operation(TASK.id, "drain-node", "NODE1", 0, node=TASK.source)
    job = lab.sent_job()
    lab.answer(Receipt(True, command=1, operation=drain.id))
    lab.show(changes=Changes((Operations(running=(drain,)),)))
    assert job.phase is JobPhase.RUNNING
    assert open_jobs_of(lab.bridge).find_kept(drain) is job
    assert PlainJob.of_operation(lab.bridge, drain).phase is JobPhase.RUNNING
    lab.show(changes=Changes((Operations(ended=(replace(drain, state=TaskState.FAILED, ended_ns=0),)),)))
    assert job.phase is JobPhase.FAILED
    lab.go_to_start()
    assert job.phase is JobPhase.DRAFTING


@pytest.mark.parametrize("rating", Rating)
def test_only_a_red_answer_that_is_allowed_makes_the_button_say_anyway(lab, rating):
    job = PlainJob(lab.bridge, (TASK.vm,))
    job.set_draft(Draft(requests=(MIGRATE,)))
    states = button_states_of(job, rating)
    assert states.is_harmful == (rating is Rating.BAD)
    assert states.main.text.endswith("anyway") == states.is_harmful
    job.set_draft(Draft(obstacle="It's off."))
    assert (button_states_of(job, rating).main.text, button_states_of(job, rating).main.why_not) == (
        "Migrate",
        "It's off.",
    )


def test_job_of_several_parts_runs_while_any_does_and_ends_as_the_worst():
    assert phase_of_whole([JobPhase.FAILED, JobPhase.SENT]) is JobPhase.RUNNING
    assert phase_of_whole([JobPhase.DONE, JobPhase.CANCELED, JobPhase.FAILED]) is JobPhase.FAILED
    assert phase_of_whole([JobPhase.DONE, JobPhase.UNKNOWN]) is JobPhase.UNKNOWN


def test_failed_storage_move_does_not_count_as_moved(lab):
    job = MoveStorageJob(lab.bridge)
    phases = (JobPhase.DONE, JobPhase.FAILED, JobPhase.CANCELED, JobPhase.RUNNING)
    job.parts = JobParts(JobPart(None, None, "", phase) for phase in phases)

    assert job.activity() == "1 of 4 VMs have moved"


def test_result_of_a_shutdown_tells_its_duration_once(lab):
    job = ShutdownJob(lab.bridge, ())
    job.set_draft(Draft(requests=(ShutDownCluster(),)))
    job.send()
    lab.answer(Receipt(True, operation=7, command=1))
    message = "TEST was shut down in 40 s."
    ended = Operation(
        7, "shut-down-cluster", "", 0, state=TaskState.SUCCEEDED, ended_ns=40 * NANOSECONDS, message=message
    )
    lab.show(changes=Changes((Operations(ended=(ended,)),)))
    assert job.phase is JobPhase.DONE
    assert job.answer().text == message


def test_only_a_job_with_rounds_is_rehearsed_in_stages(lab):
    requests = (SHUT_DOWN, StartVm(TASK.vm))
    plain = PlainJob(lab.bridge, (TASK.vm,))
    restart = CompatibilityJob(lab.bridge, (TASK.vm,))
    plain.set_draft(Draft(requests=requests))
    restart.set_draft(Draft(requests=requests))
    assert plain.rehearsal() == WantedRehearsal(requests)
    assert restart.rehearsal() == WantedRehearsal(stages=((SHUT_DOWN,), (StartVm(TASK.vm),)))
