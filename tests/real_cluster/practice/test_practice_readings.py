"""The readings of a simulation tell what a real cluster would tell, and no more."""

import json

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.recording.live_readings import LightReading, NoAnswerCause
from hvgui.real_cluster.practice.practice import SimulatedCluster, practice_record
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.snapshots import TakeSnapshot

HV01, HV02 = NodeId(0), NodeId(1)


@pytest.fixture
def simulated() -> SimulatedCluster:
    return SimulatedCluster(practice_record())


def vm_named(simulated: SimulatedCluster, name: str) -> VirtualMachine:
    return next(vm for vm in simulated.world.cluster.vms.values() if vm.name == name)


def read_after(simulated: SimulatedCluster, seconds: float) -> LightReading:
    simulated.advance(seconds)
    return simulated.light_reading()


def states_on(reading: LightReading, node: str) -> set[VmState | None]:
    return {vm.state for vm in reading.vms if vm.node == node}


def test_healthy_cluster_tells_loads_volumes_and_votes(simulated: SimulatedCluster) -> None:
    before, reading = read_after(simulated, 5), read_after(simulated, 5)
    sql, web = vm_named(simulated, "SQL01"), vm_named(simulated, "WEB01")
    loads = reading.loads
    assert loads.vm_assigned_bytes[sql.id] == sql.assigned_bytes
    assert np.isnan(loads.vm_demand_bytes[sql.id])
    assert 0 < loads.vm_demand_bytes[web.id] < loads.vm_assigned_bytes[web.id]
    of_disks = sum(disk.bytes_per_second for disk in reading.disks if "\\SQL01\\" in disk.path)
    assert 0 < of_disks == pytest.approx(loads.vm_disk_bytes_per_second[sql.id])
    assert [volume.owner for volume in reading.volumes] == [node.name for node in reading.nodes]
    assert reading.witness_is_online
    assert all(node.has_vote for node in reading.nodes)
    assert all(now is then for now, then in zip(reading.vms, before.vms, strict=True))


def test_crashed_node_is_silent_before_the_cluster_notices(simulated: SimulatedCluster) -> None:
    simulated.apply(LiveMigrate(vm_named(simulated, "SQL01").id, HV02))
    simulated.apply(CrashNode(HV01))
    unnoticed, isolated, down = (read_after(simulated, seconds) for seconds in (1, 60, 400))
    assert [each.nodes[0].silence for each in (unnoticed, isolated, down)] == [NoAnswerCause.NO_ANSWER] * 3
    assert (unnoticed.nodes[0].state, states_on(unnoticed, "HV01")) == (NodeState.UP, {VmState.RUNNING})
    assert (isolated.nodes[0].state, states_on(isolated, "HV01")) == (NodeState.ISOLATED, {None})
    assert (down.nodes[0].state, states_on(down, "HV01")) == (NodeState.DOWN, set())
    assert unnoticed.jobs == ()


def test_silent_node_has_only_roles() -> None:
    record = practice_record()
    alone = replace(record.vms[0], highly_available=False)
    simulated = SimulatedCluster(replace(record, vms=(alone, *record.vms[1:])))
    simulated.silence("HV01")
    reading = read_after(simulated, 5)
    is_there = np.array([vm.node == "HV01" for vm in reading.vms])
    assert alone.guid not in {vm.id for vm in reading.vms}
    assert {vm.name for vm in reading.vms if vm.node == "HV01"} == {""}
    assert (np.isnan(reading.loads.vm_cpu_share) == is_there).all()
    assert np.isnan(reading.loads.node_free_bytes).tolist() == [True, False, False, False]
    inventory = json.loads(simulated.full_reading().inventory)
    assert {each["ComputerName"] for each in (*inventory["hosts"], *inventory["vms"])} == {"HV02", "HV03", "HV04"}
    simulated.answer_again("HV01")
    assert all(vm.name for vm in simulated.light_reading().vms)


def test_lost_connection_tells_nothing(simulated: SimulatedCluster) -> None:
    simulated.is_connected = False
    reading = read_after(simulated, 5)
    assert (reading.cluster_answers, reading.vms, reading.volumes, reading.witness_is_online) == (False, (), (), None)
    assert {(node.state, node.silence) for node in reading.nodes} == {(None, NoAnswerCause.NO_ANSWER)}
    simulated.reconnect()
    assert simulated.light_reading().cluster_answers


def test_migration_has_counters_then_its_pause_and_lingers(simulated: SimulatedCluster) -> None:
    vm = vm_named(simulated, "APP01")
    simulated.apply(LiveMigrate(vm.id, HV02))
    jobs = [read_after(simulated, 1).jobs[0]]
    while jobs[-1].state is TaskState.RUNNING:
        reading = read_after(simulated, 1)
        jobs.append(reading.jobs[0])
        assert reading.logged == ()
    assert {(job.key, job.vm, job.node, job.target) for job in jobs} == {(jobs[0].key, vm.guid, "HV01", "HV02")}
    read_bytes = [job.counters.read_bytes for job in jobs if job.counters]
    assert read_bytes == sorted(read_bytes)
    assert read_bytes[0] < vm.assigned_bytes / 2 < 0.9 * vm.assigned_bytes < read_bytes[-1]
    (logged,) = read_after(simulated, 1).logged
    assert 0 < logged.blackout_seconds < 2
    lingering = read_after(simulated, 290)
    assert (lingering.jobs, lingering.logged) == ((jobs[-1],), ())
    assert read_after(simulated, 10).jobs == ()


def test_queued_moves_have_no_job(simulated: SimulatedCluster) -> None:
    on_node = [vm_named(simulated, name) for name in ("DC01", "SQL01", "APP01", "APP05", "APP09", "RDS01")]
    for vm in on_node:
        simulated.apply(LiveMigrate(vm.id, HV02, queue=True, ignore_affinity_rules=True))
    simulated.apply(DrainNode(NodeId(2)))
    reading = read_after(simulated, 1)
    queued = {vm.id for vm in reading.vms if vm.is_queued}
    assert queued >= {vm.guid for vm in on_node[4:]}
    assert queued.isdisjoint(job.vm for job in reading.jobs)


def test_checkpoint_leaves_a_job(simulated: SimulatedCluster) -> None:
    simulated.apply(TakeSnapshot(vm_named(simulated, "APP01").id))
    assert [(job.kind, job.state) for job in read_after(simulated, 5).jobs] == [
        (TaskKind.SNAPSHOT, TaskState.SUCCEEDED)
    ]
