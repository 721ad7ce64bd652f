"""A check box accepts one obstacle of one object, and the practice cluster refuses what a script would."""

import contextlib

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import UpdateRun
from hvgui.cluster.records.protection import UnopenedFile
from hvgui.cluster.records.storage_pool import DriveState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.confirmation.accepted_obstacles import UnacceptedObstaclesError
from hvgui.real_cluster.steps.confirmation.allowed import objections
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.settings import RenameVm, SetNotes
from hvgui.requests.vms.snapshots import DeleteSnapshot, TakeSnapshot
from tests.harness.engine.pool_labs import pool_record
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stepped_source import SteppedSource

_CORRUPT, _NOT_FOUND = 0x80070570, 0x80070002


@pytest.fixture
def connect(tmp_path):
    with contextlib.ExitStack() as stack:

        def connected(record, *first):
            simulated = SimulatedCluster(record)
            for request in first:
                assert simulated.apply(request).accepted
                simulated.advance(120)
            carried = CarriedCluster(tmp_path / "cluster.hvrec", SteppedSource(simulated))
            stack.callback(carried.session.close)
            carried.gate.allow(carried.session.name, may_lose=True)
            return carried

        yield connected


def with_unopened_disks(*vms, exists=True):
    def unopened(vm):
        file = UnopenedFile(vm.disks[0].slot, vm.disks[0].path, _CORRUPT if exists else _NOT_FOUND, exists)
        protection = replace(vm.protection, unopened_files=(file,))
        return replace(vm, state=VmState.OFF, assigned_bytes=0, protection=protection)

    record = small_record()
    return replace(record, vms=tuple(unopened(vm) if vm.id in vms else vm for vm in record.vms))


def with_first_drive(**changes):
    record = pool_record(4)
    first, *others = record.pool.drives
    return replace(record, pool=replace(record.pool, drives=(replace(first, serial="S1", **changes), *others)))


def deletion(carried):
    return DeleteSnapshot(1, carried.cluster.vms[1].snapshots[0].id)


@pytest.mark.slow
def test_each_unreadable_vm_needs_its_own_box(connect):
    carried = connect(with_unopened_disks(3, 4), TakeSnapshot(1, "Old"))
    with pytest.raises(UnacceptedObstaclesError) as refusal:
        carried.prepare(deletion(carried))
    first, second = refusal.value.obstacles
    with pytest.raises(UnacceptedObstaclesError, match=second.subject):
        carried.prepare(deletion(carried), accepted_keys=[first.key])
    proposal = carried.prepare(deletion(carried), accepted_keys=[first.key, second.key, "silent-node|HV03"])
    assert proposal.step.before[0] == f"$acceptedObstacles = @('{first.key}', '{second.key}')"
    assert proposal.step.before[0] in proposal.all_pasted
    assert [remark.subject for remark in proposal.news if remark.rating is Rating.WARNING] == [
        first.subject,
        second.subject,
    ]


@pytest.mark.slow
def test_node_that_falls_silent_after_the_confirmation_is_not_accepted(connect):
    carried = connect(small_record(), TakeSnapshot(1, "Old"))
    proposal = carried.prepare(deletion(carried))
    other = next(node for node in carried.cluster.nodes.values() if node.id != carried.cluster.vms[1].owner)
    carried.simulated.silence(other.name)
    carried.send(proposal)
    assert f"{other.name} can't be asked" in carried.settle().result
    assert not carried.applied


@pytest.mark.slow
def test_file_that_is_gone_needs_no_box(connect):
    carried = connect(with_unopened_disks(3, exists=False), TakeSnapshot(1, "Old"))
    assert carried.prepare(deletion(carried)).accepted == ()


@pytest.mark.slow
def test_unreadable_vm_only_warns_a_move_and_is_nothing_to_a_rename(connect):
    carried = connect(with_unopened_disks(3), TakeSnapshot(1, "Old"))
    target = next(volume for volume in carried.cluster.volumes if volume != carried.cluster.vms[1].disks[0].volume)
    move = carried.prepare(MoveStorage(1, target))
    assert ([remark.code for remark in move.news], move.accepted) == (["unreadable-vm"], ())
    assert not carried.prepare(RenameVm(1, "New")).news


@pytest.mark.slow
def test_weak_drive_can_be_accepted(connect):
    carried = connect(with_first_drive(warning="Predictive Failure"))
    with pytest.raises(UnacceptedObstaclesError):
        carried.prepare(DrainNode(1))
    carried.send(carried.prepare(DrainNode(1), accepted_keys=["weak-drive|S1"]))
    assert carried.applied == [DrainNode(1)]


@pytest.mark.slow
def test_failed_drive_has_no_box(connect):
    carried = connect(with_first_drive(state=DriveState.FAILED))
    with pytest.raises(LabError) as refusal:
        carried.prepare(DrainNode(1), accepted_keys=["weak-drive|S1"])
    assert not isinstance(refusal.value, UnacceptedObstaclesError)


def test_only_a_running_update_keeps_a_node_from_being_drained(connect):
    cluster = connect(small_record()).cluster
    codes = {}
    for run in UpdateRun:
        cluster.put(replace(cluster.gaps, update_run=run))
        codes[run] = [problem.code for problem in objections(DrainNode(1), cluster)]
    assert codes == {UpdateRun.NONE: [], UpdateRun.RUNNING: ["update-run"], UpdateRun.FAILED: []}


@pytest.mark.parametrize("unseen", [SetNotes(1, "A colleague's"), TakeSnapshot(1, "A colleague's")])
def test_practice_cluster_spares_what_no_reading_has_seen(connect, unseen):
    carried = connect(small_record(), TakeSnapshot(1, "Old"))
    proposal = carried.prepare(SetNotes(1, "Mine") if isinstance(unseen, SetNotes) else deletion(carried))
    assert carried.simulated.apply(unseen).accepted
    carried.simulated.advance(15)
    carried.send(proposal)
    assert "has changed since it was read" in carried.settle().result
    assert not carried.applied
