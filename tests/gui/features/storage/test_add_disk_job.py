"""Add disk through cancel, failure and several disks and VMs, with the engine and without a window."""

import pytest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.jobs.phase import JobPhase
from hvgui.lab.drafts.equal_disks import EqualDisks, draft_for_several
from hvgui.lab.drafts.new_disks import draft_of
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.storage.disks import AddDisks
from tests.harness.engine.engine_world import NODE1
from tests.harness.engine.storage_labs import VOLUME1, busy_guest, storage_record
from tests.harness.window.stepped_lab import answer_of


@pytest.fixture
def lab(stepped_lab):
    return stepped_lab(storage_record(busy_guest(0), busy_guest(1)))


def _add(lab, vm=0, count=1, **options):
    disks = tuple(NewDisk(DiskKind.FIXED, f"data{vm}-{number}", GIB, volume=VOLUME1) for number in range(count))
    return lab.send(AddDiskJob(lab.bridge, (vm,)), draft_of(lab.cluster, AddDisks(vm, disks, **options)))


def _slots(vm):
    return {disk.slot for disk in vm.disks}


def _new_slots(lab, vm=0):
    return {disk.slot for disk in lab.cluster.vms[vm].disks[1:]}


def test_fixed_disks_fill_one_after_the_other(lab):
    job = _add(lab, count=2)
    lab.run_until(lambda: job.done_share > 0.6)
    first, second = (job.filled_shares()[disk.slot] for disk in job.added.created)
    assert (first, second) == (1.0, pytest.approx(2 * job.done_share - 1))
    promised_slots = _slots(job.vm_afterward)
    lab.finish(job)
    assert (job.phase, answer_of(job).rating) == (JobPhase.DONE, Rating.GOOD)
    assert _slots(lab.cluster.vms[0]) == promised_slots
    assert job.filled_shares() == dict.fromkeys(_new_slots(lab), 1.0)


def test_cancel_while_writing_adds_nothing_and_leaves_the_job_of_another_vm_alone(lab):
    job = _add(lab)
    other_job = _add(lab, vm=1)
    lab.run_for(2)
    lab.cancel(job)
    lab.finish(other_job)
    assert (job.phase, job.has_added_nothing) == (JobPhase.CANCELED, True)
    assert job.new_slots == _new_slots(lab) == set()
    assert (other_job.phase, other_job.new_slots) == (JobPhase.DONE, _new_slots(lab, vm=1))


def test_cancel_while_formatting_keeps_the_disk(lab):
    job = _add(lab, format=True)
    lab.run_until(lambda: _new_slots(lab))
    assert (job.phase, job.is_attached) == (JobPhase.RUNNING, True)
    lab.cancel(job)
    assert (job.phase, job.has_added_nothing) == (JobPhase.CANCELED, False)
    assert job.new_slots == _new_slots(lab)
    assert [command.request.format for command in job.sent_commands] == [False]


def test_row_whose_formatting_is_canceled_is_copied_without_it(lab):
    draft = draft_for_several(lab.cluster, EqualDisks((0, 1), GIB, DiskKind.DYNAMIC, formats=True))
    job = lab.send(AddDiskJob(lab.bridge, (0, 1)), draft)
    lab.run_until(lambda: _new_slots(lab, vm=1))
    job.cancel([job.parts[1]])
    lab.finish(job)
    assert [request.format for request in job.standing_requests] == [True, False]
    assert tuple(command.request for command in job.sent_commands) == job.standing_requests
    assert "keeps its new disk, unformatted." in answer_of(job).text


def test_crash_of_the_node_fails_the_job_without_a_disk(lab):
    job = _add(lab)
    lab.run_for(2)
    lab.ask(CrashNode(NODE1))
    lab.finish(job)
    assert (job.phase, answer_of(job).rating) == (JobPhase.FAILED, Rating.BAD)
    assert job.has_added_nothing
    assert _slots(job.vm_afterward) == _slots(lab.cluster.vms[0])
    assert _new_slots(lab) == set()
