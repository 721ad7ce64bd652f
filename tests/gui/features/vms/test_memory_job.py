"""Dynamic Memory through cancel, failure and several VMs, with the engine and without a window."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.vms.memory.job import MemoryJob
from hvgui.gui.jobs.phase import JobPhase
from hvgui.lab.drafts.memory import check_changes, draft_of
from hvgui.lab.drafts.memory_edits import MemoryEdits
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.engine.engine_world import NODE1, NODE2, guest
from tests.harness.engine.memory_labs import memory_record
from tests.harness.window.stepped_lab import answer_of

VMS = RESIZES_LIVE, RESTARTS = (0, 1)
TO_4_GB = MemoryEdits().with_value("startup_bytes", 4 * GIB)


def _with_system(vm, system):
    return replace(vm, guest=replace(vm.guest, system=system))


@pytest.fixture
def lab(stepped_lab):
    new = _with_system(guest(RESIZES_LIVE, NODE1), "Windows Server 2019")
    old = _with_system(guest(RESTARTS, NODE2), "Windows Server 2012")
    return stepped_lab(memory_record((new, old), nodes=3))


def _apply(lab, edits=TO_4_GB):
    draft = draft_of(list(check_changes(lab.cluster, VMS, edits)), edits)
    return lab.send(MemoryJob(lab.bridge, VMS), draft)


def _sizes_gb(lab):
    return [lab.cluster.vms[vm].memory.settings.startup_bytes // GIB for vm in VMS]


def test_job_goes_on_until_the_vm_that_restarts_is_back(lab):
    job = _apply(lab)
    assert [part.phase for part in job.parts] == [JobPhase.DONE, JobPhase.RUNNING]
    assert (job.phase, answer_of(job).rating) == (JobPhase.RUNNING, Rating.IN_PROGRESS)
    assert job.question().awaited == (lab.cluster.vms[RESTARTS].task,)
    lab.finish(job)
    assert (job.phase, _sizes_gb(lab)) == (JobPhase.DONE, [4, 4])
    assert lab.cluster.vms[RESTARTS].is_running


def test_cancel_starts_the_vm_with_its_old_settings_and_drops_the_forecast_that_was_sent(lab):
    job = MemoryJob(lab.bridge, VMS)
    job.set_draft(draft_of(list(check_changes(lab.cluster, VMS, TO_4_GB)), TO_4_GB))
    job.watch()
    lab.answer_forecasts()
    lab.send(job, job.draft)
    assert job.forecast.held_seconds is not None
    lab.cancel(job)
    assert (job.phase, job.forecast.held_seconds) == (JobPhase.RUNNING, None)
    job.unwatch()
    lab.finish(job)
    assert (job.phase, _sizes_gb(lab)) == (JobPhase.CANCELED, [4, 2])
    assert lab.cluster.vms[RESTARTS].is_running


def test_crash_during_the_shutdown_fails_the_job_and_changes_only_the_other_vm(lab):
    job = _apply(lab)
    lab.ask(CrashNode(NODE2))
    lab.finish(job)
    assert (job.phase, answer_of(job).rating) == (JobPhase.FAILED, Rating.BAD)
    assert _sizes_gb(lab) == [4, 2]


def test_value_entered_for_all_vms_replaces_the_remedy_of_one(lab):
    settings = replace(lab.cluster.vms[RESIZES_LIVE].memory.settings, startup_bytes=6 * GIB)
    with_remedy = MemoryEdits().with_remedy_for_one(lab.cluster, SetMemory(RESIZES_LIVE, settings))
    assert with_remedy.settings_for(lab.cluster, RESIZES_LIVE) == settings
    lab.finish(_apply(lab, with_remedy.with_value("startup_bytes", 4 * GIB)))
    assert _sizes_gb(lab) == [4, 4]
