"""A session on a simulation behind readings: what its frames, its questions and its recording give."""

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.verdict import VerdictValue
from hvgui.exchange.recording.source import ConnectionTrouble, TroubleKind
from hvgui.lab.health.check import check_health
from hvgui.lab.messages.errors import LabError
from hvgui.lab.running.session import Session
from hvgui.real_cluster.following.connection_timeout import LOST_AFTER_MS
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.definition import practice_record
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.real_cluster.stepped_source import SteppedSource


class Followed:
    """Keeps a copy of the cluster from the frames, as the window does."""

    def __init__(self, path, source=None):
        self.source, self.session = source, FollowedSession(source, path)
        self.session.work()
        self.session.connected.result(0)
        self.cluster, self.events, self.ended = Cluster(self.session.opening().record), [], []
        self.take()

    def take(self):
        self.session.work()
        for frame in self.session.drain():
            self.time_ns = frame.time_ns
            if frame.opening is not None:
                self.cluster, self.events = Cluster(frame.opening.record), list(frame.opening.events)
            self.cluster.apply(frame.changes)
            self.events += frame.events
            self.ended += frame.ended_tasks

    def read(self, times=1, seconds=5):
        for _ in range(times):
            self.source.read(seconds)
            self.take()

    def wait_for(self, answer):
        # The recording is read on a thread, in the order of the questions.
        self.session.past.span(0, 0).result()
        self.take()
        return answer.result(0)

    def health(self):
        return check_health(self.session._forked().result())


def states(cluster):
    nodes = {node.name: node.state for node in cluster.nodes.values()}
    return nodes, {vm.guid.lower(): (vm.name, vm.state, cluster.nodes[vm.owner].name) for vm in cluster.vms.values()}


@pytest.fixture
def followed(tmp_path):
    started = Followed(tmp_path / "cluster.hvrec", SteppedSource(SimulatedCluster(practice_record())))
    yield started
    started.session.close()


@pytest.mark.slow
def test_the_frames_and_the_recording_follow_a_migration_a_drain_and_a_crash(followed, tmp_path):
    simulated, seen = followed.source.simulated, {}
    truth = simulated.world.cluster
    vm = next(vm for vm in truth.vms.values() if vm.owner == 0 and vm.is_running)
    for request, readings in ((LiveMigrate(vm.id, 1), 20), (DrainNode(3), 60), (CrashNode(2), 80)):
        assert simulated.apply(request).accepted
        for _ in range(readings):
            followed.read()
            seen[followed.time_ns] = states(followed.cluster)
        assert states(followed.cluster) == states(truth)
    codes = [event.code for event in followed.events]
    assert [codes.count(code) for code in ("drain-began", "drain-completed", "node-removed")] == [1, 1, 1]
    assert codes.count("vm-lost") == len(followed.session.following.what_happened.outages[0].vms) > 0
    assert (followed.ended[0].state, followed.ended[0].target) == (TaskState.SUCCEEDED, 1)
    assert followed.ended[0].result.blackout_seconds > 0
    messages = [event.message for event in followed.events if event.code != "live-migrate-began"]
    followed.session.close()

    replay = Followed(tmp_path / "cluster.hvrec")
    try:
        assert replay.session.following.is_replay
        assert sorted(event.message for event in replay.session.opening().events) == sorted(messages)
        for time_ns in list(seen)[::9]:
            replay.wait_for(replay.session.look_at(time_ns))
            assert (replay.time_ns, states(replay.cluster)) == (time_ns, seen[time_ns])
    finally:
        replay.session.close()


@pytest.mark.slow
def test_readings_go_on_while_the_past_is_shown(followed):
    then_ns, then = followed.time_ns, states(followed.cluster)
    followed.read()
    followed.wait_for(followed.session.look_at(then_ns))
    followed.source.simulated.apply(CrashNode(0))
    followed.read(8)
    assert (followed.time_ns, states(followed.cluster)) == (then_ns, then)
    assert followed.session.following.what_happened.outages
    followed.wait_for(followed.session.return_to_present())
    assert not followed.cluster.nodes[0].is_up
    figures = followed.session.figures(0, followed.time_ns).result()
    assert figures.node_cpu_share.shape == (10, 4)
    assert len(followed.session.vm_figures(0, 0, followed.time_ns).result().cpu_share) > 0
    assert followed.session.memory_by_vm(1, 0, followed.time_ns).result().assigned_bytes.sum() > 0


@pytest.mark.slow
def test_the_verdict_is_unknown_while_a_node_or_the_connection_is_silent(followed):
    def verdict():
        health = followed.health()
        assert health.only_in_lab == ()
        return health.node_failure.value

    simulated, name = followed.source.simulated, followed.cluster.nodes[3].name
    assert verdict() is VerdictValue.YES
    simulated.silence(name)
    followed.read()
    assert verdict() is VerdictValue.UNKNOWN
    simulated.answer_again(name)
    followed.read(2)
    assert verdict() is VerdictValue.YES
    simulated.advance(LOST_AFTER_MS / 1000 + 1)
    followed.take()
    assert (verdict(), followed.session.following.is_connected) == (VerdictValue.UNKNOWN, False)
    lost_ns = followed.time_ns
    followed.read(seconds=600)
    assert followed.session.following.is_connected
    ((from_ns, to_ns),) = followed.session.past.span(0, followed.time_ns).result().gaps_ns
    assert from_ns < lost_ns < to_ns


@pytest.mark.slow
def test_nothing_is_sent_and_a_lab_of_the_moment_takes_the_request(followed, tmp_path):
    followed.source.simulated.apply(DrainNode(3))
    followed.read(2)
    vm = next(vm for vm in followed.cluster.vms.values() if vm.owner == 0 and vm.is_running)
    assert not followed.session.submit(LiveMigrate(vm.id, 1)).result().accepted
    lab = Session.new(followed.session.record_for_lab().result(), path=tmp_path / "lab.hvlab")
    try:
        assert states(Cluster(lab.opening().record)) == states(followed.cluster)
        answer = lab.submit(LiveMigrate(vm.id, 1))
        while not answer.done():
            lab.work()
        assert answer.result().accepted
    finally:
        lab.close()


def test_a_failure_to_connect_is_its_sentence():
    source = SteppedSource(SimulatedCluster(practice_record()))
    source.start = lambda deliver: deliver(ConnectionTrouble(TroubleKind.DENIED, "Access was denied.", is_final=True))
    session = FollowedSession(source)
    session.work()
    with pytest.raises(LabError, match=r"^Access was denied\.$"):
        session.connected.result(0)
    session.close()
    assert source.is_closed
