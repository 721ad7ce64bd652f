"""Random failures are the same for the same seed, are repaired, and never break an invariant."""

from collections import Counter

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, precondition, rule

from hvgui.cluster.records.balancing import LoadWatch, PowerSaving, WatchMode
from hvgui.cluster.records.events import EVENT_NUMBERS, Event, Level
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.settings import Chaos, FaultKind
from hvgui.cluster.rules.misconfigurations import Misconfiguration
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, VmId
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder, World
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.quorum import FailWitnessShare, ForceQuorum, RestoreWitnessShare
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.network.cluster_networks import (
    CutLink,
    HealNetwork,
    PartitionNetwork,
    RestoreLink,
    SetHeartbeatLoss,
    SetNetworkRole,
)
from hvgui.requests.nodes.failures import (
    CrashClusterService,
    CrashNode,
    HangClusterService,
    MisconfigureNode,
    PowerOnNode,
    SetNodeRight,
)
from hvgui.requests.nodes.maintenance import CancelMaintenance, PatchNodes
from hvgui.requests.nodes.membership import AddNode, EvictNode, StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from hvgui.requests.nodes.random_failures import StartChaos, StopChaos
from hvgui.requests.storage.sans import FailLun, FailPath, FailSan, PresentLun, RestoreLun, RestorePath, RestoreSan
from hvgui.requests.vms.lifecycle import ResetVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from tests.harness.engine.chaos_labs import chaos_record, settle, violations
from tests.harness.engine.engine_world import Lab
from tests.harness.engine.failover_labs import failover_lab, node_states
from tests.harness.long_form import short_or_long

HOUR = 3600.0


def test_random_failures_depend_only_on_the_seed() -> None:
    nights = []
    for seed in (1, 1, 2):
        lab = failover_lab(nodes=4)
        lab.ask(StartChaos(20.0, chaos_seed=seed))
        lab.until(HOUR)
        nights.append([event for event in lab.sink.events if event.code == "chaos"])
    assert nights[0] == nights[1]
    assert nights[0] != nights[2]
    assert 8 <= len(nights[0]) <= 35


@pytest.mark.slow
def test_faults_occur_at_the_requested_rate() -> None:
    lab = failover_lab(nodes=4)
    lab.ask(StartChaos(60.0, (FaultKind.WITNESS, FaultKind.PATH), mended_after_seconds=5.0))
    lab.until(20 * HOUR)
    assert lab.world.cluster.chaos.last_fault == pytest.approx(1200, rel=0.1)


@pytest.mark.slow
@pytest.mark.parametrize("kind", Chaos().kinds_with(has_pool=False), ids=lambda kind: kind.value)
def test_every_fault_kind_occurs_alone_and_is_repaired(kind: FaultKind) -> None:
    lab = failover_lab(nodes=4)
    lab.ask(StartChaos(10.0, (kind,), mended_after_seconds=60.0))
    lab.until(2 * HOUR)
    said = {event.message.split()[1] for event in lab.sink.events if event.code == "chaos"}
    assert len(said) == 1
    lab.ask(StopChaos())
    lab.until(5 * HOUR)
    assert node_states(lab) == [NodeState.UP] * 4
    cluster = lab.world.cluster
    assert all(link.up for link in cluster.links.values())
    assert not any(network.partition or network.heartbeat_loss for network in cluster.networks.values())
    assert all(one.up for one in (*cluster.sans.values(), *cluster.luns.values(), *cluster.paths.values()))
    assert cluster.quorum.share_up


def test_new_chaos_replaces_the_old_and_stopping_ends_it() -> None:
    lab = failover_lab(nodes=3)
    lab.ask(StartChaos(3600.0, (FaultKind.LINK,)))
    lab.until(10.0)
    lab.ask(StartChaos(1.0, (FaultKind.WITNESS,)))
    lab.ask(StopChaos())
    told = lab.codes.count("chaos")
    lab.until(HOUR)
    assert lab.codes.count("chaos") == told
    assert blockers(StopChaos().check(lab.world.cluster))


@pytest.mark.parametrize(
    "wrong",
    [
        StartChaos(0.0),
        StartChaos(float("nan")),
        StartChaos(1e9),
        StartChaos(1.0, mended_after_seconds=0.0),
        StartChaos(1.0, chaos_seed=-1),
    ],
)
def test_invalid_requests_are_refused(wrong: StartChaos) -> None:
    assert blockers(wrong.check(failover_lab().world.cluster))


@pytest.mark.slow
def test_forks_and_checkpoints_get_the_same_faults() -> None:
    lab = failover_lab(nodes=4)
    lab.ask(StartChaos(60.0))
    copies = []
    for moment in (0.0, 100.0, 900.0, 1800.0):
        lab.until(moment)
        copies += [lab.world.fork(), restore(snapshot(lab.world))]
    lab.until(HOUR)
    for copy in copies:
        advance_to(copy, lab.world.now_ns, Recorder())
        assert snapshot(copy) == snapshot(lab.world)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(6))
def test_all_runnable_vms_run_after_an_hour_of_chaos(seed: int) -> None:
    """A dozen of the runs that `chaos_runs` does by the thousand."""
    world, sink = new_world(chaos_record(seed), seed), Recorder()
    apply(world, StartChaos(30.0, chaos_seed=seed, mended_after_seconds=120.0), sink)
    for minute in range(60):
        advance_to(world, minute * 60 * 10**9, sink)
        assert violations(world) == []
    assert settle(world, sink) == []


def test_events_use_windows_ids_where_they_exist() -> None:
    assert Event(1, 0, Level.ERROR, "node-removed", "").number == 1135
    assert Event(1, 0, Level.ERROR, "quorum-lost", "").number == 1177
    assert Event(1, 0, Level.WARNING, "redirected-access", "").number == 5136
    assert Event(1, 0, Level.INFORMATION, "redirected-access", "").number == 0
    assert Event(1, 0, Level.INFORMATION, "pass-began", "").number == 0
    assert [number for number, count in Counter(EVENT_NUMBERS.values()).items() if count > 1] == [1682]


SAVING = LoadWatch(
    WatchMode.AUTOMATIC, window_seconds=60, power=PowerSaving(is_on=True, rest_seconds=300, least_nodes=2)
)
NODES = st.integers(0, 4).map(NodeId)
VMS = st.integers(0, 9).map(VmId)
NETWORKS = st.integers(0, 1).map(NetworkId)
SAN = SanId(0)
FELT = (Misconfiguration.DOMAIN, Misconfiguration.FIREWALL, Misconfiguration.CLUSTER_SERVICE)
"""The misconfigurations that affect the cluster immediately, or when the node comes back."""
REQUESTS: st.SearchStrategy[Request] = st.one_of(
    *(
        st.builds(kind, NODES)
        for kind in (CrashNode, PowerOnNode, PauseNode, ResumeNode, DrainNode, StopClusterService, StartClusterService)
    ),
    *(st.builds(kind, NODES) for kind in (EvictNode, AddNode, ForceQuorum, HangClusterService, CrashClusterService)),
    *(st.builds(kind, NODES, NETWORKS) for kind in (CutLink, RestoreLink)),
    st.builds(SetNetworkRole, NETWORKS, st.sampled_from(NetworkRole)),
    st.builds(
        PresentLun, st.integers(0, 3).map(LunId), st.none() | st.sets(NODES).map(lambda some: tuple(sorted(some)))
    ),
    *(st.builds(kind, NODES, st.sampled_from(FELT)) for kind in (MisconfigureNode, SetNodeRight)),
    *(st.builds(kind, NODES, st.just(SAN)) for kind in (FailPath, RestorePath)),
    *(st.builds(kind, st.integers(0, 3).map(LunId)) for kind in (FailLun, RestoreLun)),
    *(st.just(one) for one in (FailSan(SAN), RestoreSan(SAN), FailWitnessShare(), RestoreWitnessShare())),
    st.builds(PartitionNetwork, st.sets(NODES, min_size=1).map(lambda group: (tuple(sorted(group)),))),
    st.just(HealNetwork()),
    st.builds(SetHeartbeatLoss, NETWORKS, st.sampled_from([0.0, 0.5, 0.9, 1.0])),
    *(st.builds(kind, VMS, NODES) for kind in (LiveMigrate, QuickMigrate, MoveVm)),
    *(st.builds(kind, VMS) for kind in (StartVm, SaveVm, ShutDownVm, TurnOffVm, ResetVm)),
    st.builds(StartChaos, st.sampled_from([30.0, 300.0]), chaos_seed=st.integers(0, 99)),
    st.just(StopChaos()),
    st.builds(PatchNodes, restarts=st.booleans(), offline_seconds=st.sampled_from([0.0, 30.0])),
    st.just(CancelMaintenance()),
    st.builds(SetLoadWatch, st.sampled_from([LoadWatch(), SAVING])),
)


class AnythingMayHappen(RuleBasedStateMachine):
    """After any sequence of requests, no VM runs twice or on a forbidden node, and every VM that can run eventually
    does.
    """

    def __init__(self) -> None:
        super().__init__()
        self.lab = Lab(chaos_record(0))
        self.fork: World | None = None

    @initialize(seed=st.integers(0, 10_000))
    def begin(self, seed: int) -> None:
        """Create the cluster."""
        self.lab = Lab(chaos_record(seed), seed)

    @rule(request=REQUESTS, seconds=st.sampled_from([0.0, 0.3, 2.0, 5.5, 20.0, 70.0, 200.0]))
    def ask(self, request: Request, seconds: float) -> None:
        """Make a request and let some time pass. A pending fork gets the same request."""
        for world in filter(None, (self.lab.world, self.fork)):
            before = world.cluster.record()
            if not apply(world, request, self.lab.sink if world is self.lab.world else Recorder()).accepted:
                assert world.cluster.record() == before
        self._advance(seconds)

    def _advance(self, seconds: float) -> None:
        until = self.lab.world.now_ns + round(seconds * 1e9)
        for world in filter(None, (self.lab.world, self.fork)):
            advance_to(world, until, Recorder())

    @rule(restored=st.booleans())
    @precondition(lambda self: self.fork is None)
    def part(self, restored: bool) -> None:
        """Fork the world, and run the fork alongside it."""
        self.fork = restore(snapshot(self.lab.world)) if restored else self.lab.world.fork()

    @invariant()
    def nothing_is_wrong(self) -> None:
        """Check the invariants after every step."""
        assert violations(self.lab.world) == []

    def teardown(self) -> None:
        """The fork must match the world, and once everything is repaired, every VM that can run must be running."""
        if self.fork is not None:
            assert snapshot(self.fork) == snapshot(self.lab.world)
        assert settle(self.lab.world, Recorder()) == []


AnythingMayHappen.TestCase.settings = settings(max_examples=short_or_long(4, 8), stateful_step_count=25, deadline=None)
test_anything_may_happen = AnythingMayHappen.TestCase
