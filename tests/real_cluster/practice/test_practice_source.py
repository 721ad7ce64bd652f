"""The practice cluster by a clock that the test moves: what happens on it, and that it stays as it was."""

import queue
from pathlib import Path

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.recording.live_readings import FullReading, LightReading, LogReading
from hvgui.exchange.recording.source import SourceMessage
from hvgui.lab.importing.inventory import import_inventory
from hvgui.real_cluster.practice.definition import PRACTICE_SEED
from hvgui.real_cluster.practice.practice import PracticeSource, SimulatedCluster, practice_record
from hvgui.real_cluster.practice.scripted_activity import PracticeProgram
from hvgui.real_cluster.practice.simulated_cluster import DEFAULT_START_MS
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.lifecycle import TurnOffVm


class SteppedPractice:
    def __init__(self) -> None:
        self.now_ms = DEFAULT_START_MS
        self.source = PracticeSource(lambda: self.now_ms)
        self.messages: list[SourceMessage] = []
        self.pause_seconds = self.source.read(self.messages.append)

    def read(self, seconds: float) -> LightReading:
        self.now_ms += round(1000 * seconds)
        self.pause_seconds = self.source.read(self.messages.append)
        assert isinstance(self.messages[-1], LightReading)
        return self.messages[-1]


def configuration(cluster: Cluster) -> object:
    vms = [
        (vm.name, vm.owner, vm.state, vm.load.memory, vm.load.disk_iops, vm.snapshots, [disk.path for disk in vm.disks])
        for vm in cluster.vms.values()
    ]
    return [node.state for node in cluster.nodes.values()], vms


def test_first_migration_comes_soon_and_differs_from_its_forecast(tmp_path: Path) -> None:
    practice = SteppedPractice()
    full = practice.messages[0]
    assert isinstance(full, FullReading)
    assert (practice.source.origin.is_practice, practice.pause_seconds) == (True, 2)
    assert [job.kind for job in practice.read(20).jobs] == [TaskKind.LIVE_MIGRATION]
    assert practice.pause_seconds == 1
    (job,) = practice.read(20).jobs
    assert job.state is TaskState.SUCCEEDED
    assert 15_000 < job.elapsed_ms < 30_000
    (tmp_path / "practice.json").write_bytes(full.inventory)
    imported = import_inventory(tmp_path / "practice.json").record
    assert [gap for gap in imported.gaps.gaps if gap.nodes or gap.vms or gap.volumes] == []
    lab = SimulatedCluster(imported)
    vm = next(vm for vm in imported.vms if vm.guid == job.vm)
    lab.apply(LiveMigrate(vm.id, next(node.id for node in imported.nodes if node.name == job.target)))
    lab.advance(35)
    assert 1.03 < job.elapsed_ms / lab.light_reading().jobs[0].elapsed_ms < 1.3


@pytest.mark.slow
def test_round_shows_everything_and_leaves_the_cluster_as_it_was() -> None:
    simulated = SimulatedCluster(practice_record(), PRACTICE_SEED)
    program, at_first = PracticeProgram(simulated, PRACTICE_SEED), configuration(simulated.world.cluster)
    seen: set[object] = set()
    for _ in range(200):
        program.advance(15)
        reading = simulated.light_reading()
        seen |= {(job.kind, job.state) for job in reading.jobs if job.state.has_ended}
        seen |= {(node.state, node.drain, node.silence is None) for node in reading.nodes}
        if (NodeState.DOWN, DrainState.NONE, False) in seen and configuration(simulated.world.cluster) == at_first:
            break
    else:
        pytest.fail("the cluster hasn't returned to its first state")
    kinds = (TaskKind.LIVE_MIGRATION, TaskKind.SNAPSHOT, TaskKind.MERGE, TaskKind.ADD_DISKS, TaskKind.IMPORT)
    assert seen >= {(kind, TaskState.SUCCEEDED) for kind in kinds}
    assert seen >= {(NodeState.PAUSED, DrainState.COMPLETED, True), (NodeState.UP, DrainState.NONE, False)}


@pytest.mark.slow
def test_program_goes_on_when_its_vms_and_nodes_are_taken_away() -> None:
    simulated = SimulatedCluster(practice_record())
    program, cluster = PracticeProgram(simulated, 1), simulated.world.cluster
    for step in range(120):
        program.advance(15)
        for vm in [task.vm for task in cluster.tasks.values()] or list(cluster.vms)[: step % 2]:
            simulated.apply(TurnOffVm(vm))
            simulated.apply(DeleteVm(vm, delete_files=True))
        if step in (30, 60, 90):
            simulated.apply(CrashNode(NodeId(step // 30)))
        simulated.light_reading()
    assert len(cluster.vms) < 30


@pytest.mark.parametrize("seconds", [30 * 86_400, -3600], ids=["sleep", "clock set back"])
def test_readings_follow_the_clock_when_it_jumps(seconds: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("hvgui.real_cluster.practice.practice._CAUGHT_UP_SECONDS", 30.0)
    practice = SteppedPractice()
    assert [practice.read(each).time_ms - practice.now_ms for each in (seconds, 2)] == [0, 0]
    assert [type(each) for each in practice.messages[3:]] == [FullReading, *2 * [LogReading, LightReading]]


def test_thread_reads_applies_requests_and_ends() -> None:
    source, messages = PracticeSource(), queue.SimpleQueue[SourceMessage]()
    outcome = source.apply(lambda _: TurnOffVm(VmId(0)))
    source.start(messages.put)
    _, _, light = (messages.get(timeout=60) for _ in range(3))
    source.close()
    assert outcome.result(0).accepted
    assert isinstance(light, LightReading)
    assert not light.loads.vm_assigned_bytes[0]
    assert source.apply(lambda _: TurnOffVm(VmId(1))).cancelled()
