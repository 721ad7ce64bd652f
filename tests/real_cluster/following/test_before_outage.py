"""The outage of a followed cluster is replayed from its recording and its account."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.results.incident import IncidentCause, IncidentKind
from hvgui.lab.file.new_paths import free_path
from hvgui.lab.replay.advice import PrecautionKind, ReplayLabOrder, ReplayOutcome, ReplayQuestion
from hvgui.lab.replay.answers import what_would_have_helped, write_replay_lab
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.definition import PRACTICE_SEED, practice_record
from hvgui.real_cluster.practice.scripted_activity import PracticeProgram
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.requests.network.cluster_networks import HealNetwork, PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.storage.sans import FailLun, RestoreLun
from tests.harness.answers.replayed_outages import cluster_with, down_seconds_in, vm_on
from tests.harness.answers.seeded_nights import SeededNight
from tests.harness.real_cluster.stepped_source import SteppedSource

pytestmark = pytest.mark.slow

USUAL = (vm_on(1, "MAIL"), vm_on(1, "SAP"), vm_on(0, "WEB"))


class Watcher:
    """Follows a simulation, and answers in this process what a worker would."""

    def __init__(self, simulated, path):
        self.source = SteppedSource(simulated)
        self.session = FollowedSession(self.source, path)
        self.session.work()

    def do(self, *steps):
        """Make requests, and read for numbers of seconds."""
        for step in steps:
            if not isinstance(step, int):
                assert self.source.simulated.apply(step).accepted
                continue
            for _ in range(step // 5):
                self.source.read(5)
                self.session.work()
        self.source.deliver(self.source.simulated.log_reading())
        self.source.read(1)
        self.session.work()
        return self

    def outage(self, cause=None):
        incidents = self.session.following.what_happened.incidents
        (account,) = (incident for incident in incidents if incident.kind is IncidentKind.OUTAGE)
        return replace(account, parts=tuple(replace(part, cause=cause or part.cause) for part in account.parts))

    def _asked(self, account):
        question = ReplayQuestion(account or self.outage(), self.session.present.now_ns())
        return self.session._before_outage(question).result(), lambda _: None, question

    def advice(self, account=None):
        return what_would_have_helped(*self._asked(account))

    def replay(self, precaution=None):
        path = free_path(self.session.path.parent, "Replay")
        return write_replay_lab(*self._asked(None), ReplayLabOrder("Replay", precaution), path)


@pytest.fixture
def watch(tmp_path):
    watchers = []

    def begin(simulated):
        watchers.append(Watcher(simulated, tmp_path / "night.hvrec"))
        return watchers[-1]

    yield begin
    for watcher in watchers:
        watcher.session.close()


def test_an_unknown_cause_only_gets_what_holds_either_way(watch):
    watcher = watch(SimulatedCluster(cluster_with(*USUAL))).do(20, CrashNode(1), 340)
    advice = watcher.advice(watcher.outage(IncidentCause.UNKNOWN))
    assert advice.sentence == "The cause isn't known. This holds whether the node failed or was only cut off."
    assert advice.helpful[0].gain == "3 min 30 s less for every VM"
    assert not watcher.advice(watcher.outage(IncidentCause.CRASH)).sentence


def test_nothing_is_promised_when_the_unknown_cause_matters(watch):
    """With the usual wait, the VMs of a cut-off node would have continued. Those of a failed one wouldn't."""
    watcher = watch(SimulatedCluster(cluster_with(*USUAL, wait_seconds=30)))
    watcher.do(20, PartitionNetwork(((1,),)), 50, HealNetwork(), 100)
    assert watcher.advice(watcher.outage(IncidentCause.UNKNOWN)).outcome is ReplayOutcome.CAUSE_MATTERS
    advice = watcher.advice(watcher.outage(IncidentCause.CUT_OFF))
    assert advice.helpful[0].precaution.title == "Wait 4 min for an isolated node"


def test_an_opened_recording_is_replayed_and_stays_as_it_is(watch):
    watcher = watch(SimulatedCluster(cluster_with(*USUAL, wait_seconds=90))).do(20, CrashNode(1), 190)
    watcher.session.close()
    recorded = watcher.session.path.read_bytes()
    watcher.session = FollowedSession(None, watcher.session.path)
    while watcher.session.work():
        pass
    best = watcher.advice().helpful[0]
    assert best.gain == "1 min less for every VM"
    promised = {vm.name: vm.down_seconds - 60 for vm in watcher.outage().vms}
    assert down_seconds_in(watcher.replay(best.precaution)) == pytest.approx(promised, abs=10)
    assert watcher.session.path.read_bytes() == recorded


def test_the_cluster_in_a_gap_isnt_known(watch):
    watcher = watch(SimulatedCluster(cluster_with(*USUAL, wait_seconds=0))).do(10)
    in_gap_ns = watcher.session.present.now_ns() + 600 * 10**9
    watcher.source.simulated.advance(3600)
    watcher.do(20, CrashNode(1), 100)
    for began_ns in (in_gap_ns, -1):
        advice = watcher.advice(replace(watcher.outage(), began_ns=began_ns))
        assert advice.outcome is ReplayOutcome.IMPOSSIBLE
        assert "it wasn't followed then" in advice.sentence


def test_lost_storage_is_replayed(watch):
    record = cluster_with(*USUAL)
    lun = record.volumes[0].lun
    watcher = watch(SimulatedCluster(record)).do(20, FailLun(lun), 120, RestoreLun(lun), 60)
    advice = watcher.advice()
    assert advice.outcome is ReplayOutcome.NOTHING_HELPS, (advice.sentence, watcher.outage())
    assert down_seconds_in(watcher.replay())["SAP"] == pytest.approx(120, abs=10)


def test_a_witness_would_have_kept_quorum(watch):
    watcher = watch(SimulatedCluster(cluster_with(*USUAL, nodes=4, has_witness=False)))
    watcher.do(20, CrashNode(1), CrashNode(2), 400, PowerOnNode(1), PowerOnNode(2), 400)
    advice = watcher.advice()
    assert advice.helpful, (advice.sentence, watcher.outage())
    assert advice.helpful[0].precaution.kind is PrecautionKind.WITNESS


def test_the_crash_of_the_practice_program_replays_faithfully(watch):
    simulated = SimulatedCluster(practice_record(), PRACTICE_SEED)
    program = PracticeProgram(simulated, PRACTICE_SEED)
    ahead = SimulatedCluster(practice_record(), PRACTICE_SEED)
    program_ahead = PracticeProgram(ahead, PRACTICE_SEED)
    program_ahead.advance(90)
    while all(node.has_power for node in ahead.world.cluster.nodes.values()):
        program_ahead.advance(30)
        program.advance(30)
    watcher = watch(simulated)
    for _ in range(140):
        program.advance(5)
        watcher.source.read(0)
        watcher.session.work()
    happened = {vm.name: vm.down_seconds for vm in watcher.outage().vms}
    assert down_seconds_in(watcher.replay()) == pytest.approx(happened, abs=10)
    best = watcher.advice().helpful[0]
    assert best.gain == "3 min 30 s less for every VM"
    promised = {name: seconds - 210 for name, seconds in happened.items()}
    assert down_seconds_in(watcher.replay(best.precaution)) == pytest.approx(promised, abs=10)


class NightOnSharedVolume(SeededNight):
    """A reading only tells by the path of a disk where it's stored."""

    def _record(self):
        record = super()._record()
        folder = record.volumes[0].path
        vms = (replace(vm, disks=(replace(vm.disks[0], path=rf"{folder}\{vm.name}.vhdx"),)) for vm in record.vms)
        return replace(record, vms=tuple(vms))


@pytest.mark.parametrize("seed", [0, 1, 2, 3, 5, 11, 13, 16, 52, 79, 87])
def test_each_kind_of_failure_replays_as_it_happened(watch, seed):
    night = NightOnSharedVolume(seed)
    watcher = watch(night)
    while not night.is_over:
        watcher.do(60)
    advice = watcher.advice()
    assert advice.outcome in (ReplayOutcome.HELPED, ReplayOutcome.NOTHING_HELPS), advice.sentence
