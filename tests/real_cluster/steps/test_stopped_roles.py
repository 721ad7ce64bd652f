"""A followed cluster keeps a VM whose role is stopped, starts it through that role, and then reads it again."""

import contextlib

import pytest

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import RealStepState
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.imperfect import STOPPED_VM, imperfect_record
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.practice.scripted_activity import ImperfectProgram
from hvgui.real_cluster.steps.confirmation.accepted_obstacles import UnacceptedObstaclesError
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.verdicts.assessment import assess
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.row_cases import vm_with
from tests.harness.real_cluster.scripted_cluster import ScriptedCluster, small_record
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.real_cluster.stopped_roles import with_child, with_off, with_stopped_role

PARENT, STOPPED = small_record().vms[0], small_record().vms[-1]


@pytest.fixture
def connect(tmp_path):
    with contextlib.ExitStack() as stack:

        def connected(record):
            carried = CarriedCluster(tmp_path / "cluster.hvrec", SteppedSource(SimulatedCluster(record)))
            stack.callback(carried.session.close)
            carried.gate.allow(carried.session.name, may_lose=True)
            return carried

        yield connected


def expansion(carried):
    vm = vm_with(PARENT.guid, carried.cluster)
    return ExpandDisk(vm.id, vm.disks[0].slot, vm.disks[0].size_bytes + GIB)


def test_poll_tells_a_stopped_role_from_a_vm_that_is_off():
    scripted = ScriptedCluster(SimulatedCluster(small_record()))
    assert not any(vm.is_unlisted for vm in scripted.start().vms)
    scripted.simulated.stop_role(STOPPED.id)
    scripted.pass_seconds(10)
    assert [(vm.id, vm.state) for vm in scripted.read().vms if vm.is_unlisted] == [(STOPPED.guid, VmState.OFF)]


@pytest.mark.slow
def test_colleague_stops_a_role_on_the_imperfect_practice_cluster():
    simulated = SimulatedCluster(imperfect_record())
    ImperfectProgram(simulated, 1).advance(120)
    assert [vm.name for vm in simulated.world.cluster.vms.values() if vm.is_unlisted] == [STOPPED_VM]


@pytest.mark.slow
def test_known_vm_of_a_stopped_role_changes_no_verdict(connect):
    carried = connect(small_record())
    before = assess(carried.cluster).node_failure
    carried.simulated.stop_role(STOPPED.id)
    carried.source.read_fully()
    carried.read(2)
    assert vm_with(STOPPED.guid, carried.cluster).is_unlisted
    assert assess(carried.cluster).node_failure.rating is before.rating is Rating.GOOD


@pytest.mark.slow
def test_last_known_files_refuse_after_further_readings_and_the_next_day(connect):
    record = with_child(small_record(), PARENT.id, STOPPED.id)
    carried = connect(record)
    carried.simulated.stop_role(STOPPED.id)
    carried.source.read_fully()
    carried.read(2)
    carried.session.close()
    carried = connect(with_stopped_role(record, STOPPED.id))
    assert vm_with(STOPPED.guid, carried.cluster).is_unlisted
    with pytest.raises(LabError, match="TEST needs"):
        carried.prepare(expansion(carried))


@pytest.mark.slow
def test_role_that_was_never_read_needs_a_box_until_it_is_started(connect):
    carried = connect(with_stopped_role(with_off(small_record(), PARENT.id), STOPPED.id))
    with pytest.raises(UnacceptedObstaclesError, match="its role is stopped"):
        carried.prepare(expansion(carried))
    proposal = carried.prepare(StartVm(vm_with(STOPPED.guid, carried.cluster).id))
    assert "Start-ClusterGroup" in proposal.commands
    carried.send(proposal)
    assert carried.settle().state is RealStepState.DONE
    carried.read(2)
    assert vm_with(STOPPED.guid, carried.cluster).disks
    assert not carried.prepare(expansion(carried)).accepted


@pytest.mark.slow
def test_role_that_is_stopped_after_the_confirmation_stops_the_step(connect):
    carried = connect(with_off(small_record(), PARENT.id))
    proposal = carried.prepare(expansion(carried))
    carried.simulated.stop_role(STOPPED.id)
    carried.send(proposal)
    assert "its role is stopped" in carried.settle().result
    assert not carried.applied
