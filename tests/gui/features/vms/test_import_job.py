"""Import through cancel, failure and several VMs, with the engine and without a window."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.vms.new_checkpoint import with_new_checkpoint
from hvgui.cluster.values.units import GIB
from hvgui.exchange.imports.copy_plan import CopyChoices
from hvgui.exchange.imports.copy_planning import CopyPlanning, Guids
from hvgui.exchange.recording.live_readings import FileWork
from hvgui.gui.features.vms.import_vm.job import ImportJob, draft_of
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.real_writing.written import PlannedWrite
from hvgui.requests.checks.vms.new_vm_checks import files_bytes
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.engine.engine_world import NODE2, NODE3, guest
from tests.harness.engine.storage_labs import disk, storage_record
from tests.harness.window.stepped_lab import answer_of

ORIGINAL = 0
LARGE = 1
"""A VM that is off, and takes nearly all of NODE2's memory once it's started."""


@pytest.fixture
def lab(stepped_lab):
    original = replace(guest(ORIGINAL, state=VmState.OFF), disks=(replace(disk(0), file_bytes=GIB // 4),))
    large = replace(guest(LARGE, NODE2, gigabytes=29, state=VmState.OFF), disks=(disk(1),))
    return stepped_lab(storage_record(original, large))


def _draft(lab, *names, **options):
    choices = CopyChoices((lab.cluster.vms[ORIGINAL],), names, generalised=True, **options)
    planning = CopyPlanning(choices, lab.cluster, Guids())
    list(planning.steps())
    return draft_of(planning.plan)


def _import(lab, *names, **options):
    return lab.send(ImportJob(lab.bridge), _draft(lab, *names, **options))


def _new_states(lab):
    return {vm.name: vm.state for vm in lab.cluster.vms.values() if vm.id not in (ORIGINAL, LARGE)}


def test_job_goes_on_until_all_new_vms_have_started(lab):
    job = _import(lab, "A", "B", then_start=True)
    lab.run_until(lambda: not job.parts.have_active)
    assert (job.phase, job.copied_share) == (JobPhase.RUNNING, 1.0)
    lab.finish(job)
    assert (job.phase, answer_of(job).rating) == (JobPhase.DONE, Rating.GOOD)
    assert _new_states(lab) == {"A": VmState.RUNNING, "B": VmState.RUNNING}


def test_cancel_leaves_none_of_the_vms(lab):
    job = _import(lab, "A", "B")
    lab.run_for(1)
    lab.cancel(job)
    assert [new.phase for new in job.new_vms] == [JobPhase.CANCELED] * 2
    assert (job.phase, _new_states(lab)) == (JobPhase.CANCELED, {})


def test_crash_of_a_node_only_fails_the_vms_that_were_to_run_there(lab):
    job = _import(lab, "A", "B", "C")
    lost = [new for new in job.new_vms if new.record.owner == NODE3]
    assert 0 < len(lost) < 3
    lab.run_for(1)
    lab.ask(CrashNode(NODE3))
    lab.finish(job)
    assert (job.phase, answer_of(job).rating) == (JobPhase.FAILED, Rating.BAD)
    assert [new for new in job.new_vms if new.failure] == lost
    assert set(_new_states(lab)) == {"A", "B", "C"} - {new.name for new in lost}
    assert job.copied_share == 1.0


def test_vm_that_was_copied_but_cant_start_fails_the_job(lab):
    job = _import(lab, "A", node=NODE2, then_start=True)
    lab.ask(StartVm(LARGE))
    lab.finish(job)
    assert _new_states(lab) == {"A": VmState.OFF}
    assert (job.parts[0].phase, job.phase) == (JobPhase.DONE, JobPhase.FAILED)
    assert "memory" in job.new_vms[0].failure


def test_real_copy_writes_the_checkpoints_twice_and_the_lab_only_the_merged_disk(stepped_lab, monkeypatch):
    original = replace(guest(ORIGINAL, state=VmState.OFF), disks=(disk(0),))
    lab = stepped_lab(storage_record(with_new_checkpoint(original, "Old", 0, memory_bytes=GIB)))
    job = ImportJob(lab.bridge)
    job.set_draft(_draft(lab, "A"))
    with_checkpoint_bytes = files_bytes(lab.cluster.vms[ORIGINAL])
    (in_lab,) = job.list_planned_writes()
    assert in_lab == PlannedWrite(FileWork.IMPORT, files_bytes(job.records[0]))
    assert files_bytes(job.records[0]) < with_checkpoint_bytes
    monkeypatch.setattr(job.backend, "is_simulated", False)
    assert job.list_planned_writes() == [
        PlannedWrite(FileWork.EXPORT, with_checkpoint_bytes),
        PlannedWrite(FileWork.IMPORT, with_checkpoint_bytes),
    ]
