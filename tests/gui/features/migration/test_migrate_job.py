"""Migrate through cancel, failure and several VMs, with the engine and without a window."""

import pytest

from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.results.rating import Rating
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.features.migration.migrate.planner import MigrationPlanner
from hvgui.gui.jobs.phase import JobPhase
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.placing.migrations import MigrationChoices
from tests.harness.engine.engine_world import NODE1, NODE2, guest, lab_record
from tests.harness.window.stepped_lab import answer_of

VMS = (0, 1, 2)


@pytest.fixture
def lab(stepped_lab):
    """Its nodes take part in one live migration at a time, so the others wait."""
    return stepped_lab(lab_record(*(guest(vm, gigabytes=1) for vm in VMS), nodes=3))


def _draft(lab, vms):
    planner = MigrationPlanner(lab.bridge, lab.bridge)
    planner.plan_anew(MigrationChoices(TaskKind.LIVE_MIGRATION, vms, NODE2, queue=True))
    return planner.draft


def _migrate(lab, vms=VMS):
    return lab.send(MigrateJob(lab.bridge, vms), _draft(lab, vms))


def _owners(lab):
    return [lab.cluster.vms[vm].owner for vm in VMS]


def test_several_vms_are_expected_to_end_when_the_last_one_does(lab):
    job = MigrateJob(lab.bridge, VMS)
    job.set_draft(_draft(lab, VMS))
    job.watch()
    lab.answer_forecasts()
    lab.send(job, job.draft)
    expected_ns = job.forecast_end_ns()
    job.unwatch()
    lab.finish(job)
    assert (job.phase, _owners(lab)) == (JobPhase.DONE, [NODE2] * 3)
    assert expected_ns == job.times.ended_ns == job.part_of(2).task.ended_ns
    assert answer_of(job).rating is Rating.GOOD


def test_cancel_all_lets_no_waiting_migration_begin(lab):
    job = _migrate(lab)
    lab.run_for(1)
    assert [task.state for task in job.parts.tasks] == [TaskState.RUNNING, TaskState.QUEUED, TaskState.QUEUED]
    lab.cancel(job)
    lab.finish(job)
    assert (job.phase, _owners(lab)) == (JobPhase.CANCELED, [NODE1] * 3)
    assert [task.started_ns for task in job.parts.tasks] == [0, None, None]


def test_canceling_one_vm_lets_the_others_arrive(lab):
    job = _migrate(lab)
    job.cancel_vm(1)
    lab.finish(job)
    assert [part.phase for part in job.parts] == [JobPhase.DONE, JobPhase.CANCELED, JobPhase.DONE]
    assert (job.phase, _owners(lab)) == (JobPhase.CANCELED, [NODE2, NODE1, NODE2])
    assert job.why_not_cancel_vm(0)


def test_crash_of_the_target_fails_the_job_although_one_vm_had_arrived(lab):
    job = _migrate(lab, (0, 1))
    lab.run_until(lambda: job.part_of(0).phase is JobPhase.DONE)
    lab.ask(CrashNode(NODE2))
    lab.finish(job)
    assert [part.phase for part in job.parts] == [JobPhase.DONE, JobPhase.FAILED]
    assert (job.phase, answer_of(job).rating) == (JobPhase.FAILED, Rating.BAD)
    assert lab.cluster.vms[1].owner == NODE1
    job.start_over()
    assert (job.phase, job.part_of(1)) == (JobPhase.DRAFTING, None)
