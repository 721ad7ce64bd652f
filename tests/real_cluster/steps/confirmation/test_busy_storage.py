"""The confirmation of a step that writes disks tells what the storage is doing now."""

import contextlib

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.gui.shell.following.step_answer import describe_proposal
from hvgui.real_cluster.practice.practice import SimulatedCluster, practice_record
from hvgui.real_cluster.steps.confirmation import busy_storage
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.disks import AddDisks, NewDisk
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.stepped_source import SteppedSource

ESTIMATE = "It may slow down other VMs."


@pytest.mark.slow
def test_running_jobs_are_named_and_the_measured_wait_beats_the_estimate(tmp_path):
    record = practice_record()
    vms = tuple(vm for vm in record.vms if vm.name in ("DC01", "DC02", "WEB01", "WEB02"))
    vms = tuple(replace(vm, id=number) for number, vm in enumerate(vms))
    slow_san = replace(record.sans[0], bytes_per_second=200e6)
    source = SteppedSource(SimulatedCluster(replace(record, sans=(slow_san,), vms=vms)))
    carried = CarriedCluster(tmp_path / "practice.hvrec", source)

    def proposal_for(name):
        vm = next(vm for vm in carried.cluster.vms.values() if vm.name == name)
        return carried.prepare(AddDisks(vm.id, (NewDisk(DiskKind.FIXED, "logs", 20 * GIB, volume=0),)))

    with contextlib.closing(carried.session):
        carried.gate.allow(carried.session.name)
        first = proposal_for("DC01")
        idle = describe_proposal(first, carried.cluster)
        assert (idle.rating, ESTIMATE in idle.text, "running" in idle.text) == (Rating.GOOD, True, False)
        carried.send(first)
        moved = next(vm for vm in vms if vm.name == "WEB01")
        assert carried.simulated.apply(MoveStorage(moved.id, 1)).accepted
        carried.read(3)
        busy = describe_proposal(proposal_for("DC02"), carried.cluster)
    assert (busy.rating, ESTIMATE in busy.text) == (Rating.WARNING, False)
    assert busy.sentence.startswith("Other VMs on this storage wait a measured ")
    (jobs,) = (remark.text for remark in busy.remarks if "storage jobs are running" in remark.text)
    assert (jobs[:2], "DC01" in jobs, "WEB01" in jobs) == ("2 ", True, True)


@pytest.mark.checklist
def test_every_job_that_writes_disks_has_a_name():
    assert busy_storage._JOB_NAMES.keys() == {kind for kind in TaskKind if kind.writes_disks}, (
        "Name the kind of task in _JOB_NAMES in real_cluster/steps/confirmation/busy_storage.py."
    )
