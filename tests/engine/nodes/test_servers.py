"""A server is added while tasks run, joins the cluster and is removed, without affecting anything else."""

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.records.balancing import LoadWatch, PowerSaving, WatchMode
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.settings import FaultKind
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.records.vm_settings import Clients, CurveKind, LoadCurve, MemoryRegion, VideoStream
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.quorum import members, quorum_status
from hvgui.cluster.values.ids import NodeId, SanId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, MIB, NANOSECONDS, nanoseconds
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder, World
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetOwners
from hvgui.requests.failover.quorum import ForceQuorum, SetQuorum
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.network.cluster_networks import (
    CutLink,
    HealNetwork,
    PartitionNetwork,
    RestoreLink,
    SetHeartbeatLoss,
)
from hvgui.requests.nodes.failures import CrashNode, HangClusterService, PowerOnNode
from hvgui.requests.nodes.maintenance import CancelMaintenance, PatchNodes
from hvgui.requests.nodes.membership import AddNode, EvictNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.random_failures import StartChaos
from hvgui.requests.nodes.servers import NewServer, RemoveServer
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.sans import FailPath, RestorePath, SetPathSpeed
from hvgui.requests.storage.shared_volumes import MoveCoordinator, TurnOffRedirectedAccess, TurnOnRedirectedAccess
from hvgui.requests.vms.lifecycle import SaveVm, StartVm
from tests.harness.engine.engine_world import CLIENTS, MIGRATION, NODE1, NODE2, NODE3, VM, Lab, guest, lab_record
from tests.harness.engine.failover_labs import failover_lab, node_states
from tests.harness.engine.storage_labs import OWN, VOLUME1, VOLUME2, busy_guest, storage_record
from tests.harness.long_form import short_or_long

SAN = SanId(0)
HORIZON_SECONDS = 40.0
MOMENTS = st.integers(0, 80).map(lambda half: half / 2)
"""So few that several requests share a moment."""
Script = list[tuple[float, Request]]


def crowded_record(nodes: int = 3) -> ClusterRecord:
    """Guests that write to memory and disks and stream video. One is on a dedicated LUN, and one is redirected."""
    regions = (MemoryRegion("hot", 200 * MIB, 40e6),)
    films = [
        guest(number, number % 3, 1, regions, Clients(5, video=VideoStream(buffer_seconds=0.5))) for number in (4, 5)
    ]
    noise = LoadCurve(level=0.8, noise=0.5)
    vms = (
        busy_guest(0, iops=500.0, growth=1e6),
        busy_guest(1, owner=1, iops=5_000.0, growth=5e6, volume=VOLUME2),
        busy_guest(2, lun=OWN, iops=100.0),
        busy_guest(3, owner=2, iops=2_000.0),
        *(replace(film, vcpus=8, load=replace(film.load, cpu=noise)) for film in films),
        *(busy_guest(3 + owner, owner, iops=777.7 / owner) for owner in range(3, nodes)),
    )
    return replace(storage_record(*vms, nodes=nodes), profile=PROFILES["2022"])


SERVER = NewServer("NODE9", like=NODE1)


def new_id(record: ClusterRecord) -> NodeId:
    return NodeId(len(record.nodes))


def other_events(sink: Recorder) -> tuple[list[Event], list[Task]]:
    """All events except the addition and removal of the server, ignoring their numbers."""
    own = {"server-came", "server-left"}
    return [replace(event, serial=0) for event in sink.events if event.code not in own], sink.tasks


def assert_same_metrics(one: MetricsSample, other: MetricsSample, nodes: int) -> None:
    """Compare bit for bit, for the values that both have. The metrics of older servers come first."""
    for name in one.__struct_fields__:
        left, right = getattr(one, name), getattr(other, name)
        if name == "time_ns":
            assert left == right
            continue
        if not hasattr(left, "tobytes"):  # the activity of each disk, which `vm_iops` adds up
            continue
        size = min(len(left), len(right))
        assert left[:size].tobytes() == right[:size].tobytes(), name
        assert not right[size:].any() or name == "node_memory_bytes", "who has just come is idle"


def run_script(
    record: ClusterRecord, script: Script, every_seconds: float = 5.0
) -> tuple[World, Recorder, list[MetricsSample]]:
    """Run a whole script, and sample the metrics along the way."""
    world, sink, samples = new_world(record, 5), Recorder(), []
    looks: list[tuple[float, Request | None]] = [(one * every_seconds, None) for one in range(1, 9)]
    for seconds, request in sorted([*script, *looks], key=lambda timed: timed[0]):
        advance_to(world, nanoseconds(seconds), sink)
        if request is None:
            samples.append(metrics_sample(world))
        else:
            apply(world, request, sink)
    advance_to(world, nanoseconds(HORIZON_SECONDS), sink)
    return world, sink, samples


nodes = st.integers(0, 2).map(NodeId)
anybody = st.integers(0, 4).map(NodeId)
vms = st.integers(0, 5).map(VmId)
volumes = st.sampled_from([VOLUME1, VOLUME2])
busy_requests = st.one_of(
    st.builds(LiveMigrate, vms, nodes, st.none(), st.just(True)),
    st.builds(QuickMigrate, vms, nodes),
    st.builds(CancelMigration, st.integers(0, 4)),
    st.builds(SaveVm, vms),
    st.builds(StartVm, vms),
    st.builds(CutLink, nodes, st.sampled_from([CLIENTS, MIGRATION])),
    st.builds(RestoreLink, nodes, st.sampled_from([CLIENTS, MIGRATION])),
    st.builds(FailPath, nodes, st.just(SAN)),
    st.builds(RestorePath, nodes, st.just(SAN)),
    st.builds(SetPathSpeed, nodes, st.just(SAN), st.sampled_from([3e7, 1.25e8])),
    st.builds(TurnOnRedirectedAccess, volumes),
    st.builds(TurnOffRedirectedAccess, volumes),
    st.builds(MoveCoordinator, volumes, nodes),
    st.builds(CrashNode, nodes),
    st.builds(PowerOnNode, nodes),
    st.builds(DrainNode, nodes),
    st.builds(AddDisks, vms, st.just((NewDisk(DiskKind.FIXED, "more", GIB, volume=VOLUME1),))),
    st.just(SetLoadWatch(LoadWatch(WatchMode.MANUAL))),
)
growing_requests = st.one_of(
    busy_requests,
    st.builds(
        NewServer, st.sampled_from(["A1", "A2", "A3"]), like=st.sampled_from([None, NODE2]), has_power=st.booleans()
    ),
    st.builds(AddNode, anybody),
    st.builds(EvictNode, anybody),
    st.builds(RemoveServer, anybody),
    st.builds(RemoveServer, anybody),
    st.builds(CrashNode, anybody),
    st.builds(PowerOnNode, anybody),
    st.builds(DrainNode, anybody),
    st.builds(HangClusterService, anybody),
    st.builds(SetHeartbeatLoss, st.just(MIGRATION), st.sampled_from([0.0, 0.6]), anybody),
    st.builds(PartitionNetwork, anybody.map(lambda node: ((node,),))),
    st.just(HealNetwork()),
    st.builds(ForceQuorum, anybody),
    st.builds(PatchNodes, st.just(()), st.booleans(), st.just(5.0)),
    st.builds(PatchNodes, anybody.map(lambda node: (node,)), st.booleans(), st.just(5.0)),
    st.just(CancelMaintenance()),
    st.builds(SetOwners, vms, anybody.map(lambda node: (node,)), st.just((NODE1, NODE2, NODE3, NodeId(3), NodeId(4)))),
    st.just(StartChaos(1_000.0, (FaultKind.CRASH, FaultKind.LINK, FaultKind.PATH), 3, 5.0)),
    st.builds(LiveMigrate, vms, anybody, st.none(), st.just(True)),
)


def scripts(of: st.SearchStrategy[Request], most: int) -> st.SearchStrategy[Script]:
    timed = st.lists(st.tuples(MOMENTS, of), min_size=2, max_size=most)
    return timed.map(lambda script: sorted(script, key=lambda one: one[0]))


# No side effects


@pytest.mark.slow
@settings(max_examples=short_or_long(20, 60), deadline=None)
@given(scripts(busy_requests, 14), MOMENTS, st.sampled_from([3, 7, 8]))
def test_adding_an_idle_server_does_not_affect_work_in_progress(script: Script, at: float, count: int) -> None:
    record = crowded_record(count)
    without, quiet, before = run_script(record, script)
    with_it, sink, after = run_script(record, [*script, (at, SERVER)])
    assert any(event.code == "server-came" for event in sink.events)
    assert other_events(sink) == other_events(quiet)
    for one, other in zip(before, after, strict=True):
        assert_same_metrics(one, other, count)
    # Once removed, it leaves no trace except its ID and the two events.
    apply(with_it, RemoveServer(new_id(record)), sink)
    left, expected = (msgspec.msgpack.decode(snapshot(world)) for world in (with_it, without))
    assert left["cluster"].pop("last_node_id") == new_id(record)
    expected["cluster"].pop("last_node_id")
    assert left.pop("last_event") == expected.pop("last_event") + 2
    assert left == expected


@pytest.mark.parametrize("asked", [CutLink(NODE1, MIGRATION), SaveVm(VmId(0)), FailPath(NODE1, SAN)])
def test_requests_at_the_same_instant_are_still_processed(asked: Request) -> None:
    script: Script = [(0.0, LiveMigrate(VmId(1), NODE1)), (0.0, LiveMigrate(VmId(3), NODE1, None, True)), (8.5, asked)]
    _, quiet, before = run_script(crowded_record(), script)
    _, sink, after = run_script(crowded_record(), [*script, (8.5, SERVER)])
    assert other_events(sink) == other_events(quiet)
    for one, other in zip(before, after, strict=True):
        assert_same_metrics(one, other, 3)


def test_remaining_san_bandwidth_does_not_depend_on_idle_nodes() -> None:
    """Seven and eight nodes, because numpy sums eight values in a different order than seven."""
    noise = LoadCurve(level=300.0, noise=0.7)
    vms = [busy_guest(number, number % 7) for number in range(14)]
    vms = [replace(vm, load=replace(vm.load, disk_iops=noise)) for vm in vms]
    labs = [Lab(storage_record(*vms, nodes=7)) for _ in range(2)]
    for lab in labs:
        lab.ask(AddDisks(VM, (NewDisk(DiskKind.FIXED, "more", 400 * GIB, volume=VOLUME1),)))
    labs[1].ask(NewServer("NODE9"))
    for second in range(1, 60):
        left = []
        for lab in labs:
            lab.until(float(second))
            left.append(lab.world.flows.sharing.capacities[lab.world.rows.san(SAN)])
        assert left[0] == left[1] < 125e6


@pytest.mark.slow
def test_balancing_and_power_saving_ignore_an_idle_server() -> None:
    """An hour of tips, moves and nodes being turned off and on, with and without the server."""
    watch = LoadWatch(
        WatchMode.AUTOMATIC, 5, 60, processors_limit=0.5, power=PowerSaving(is_on=True, least_nodes=2, rest_seconds=600)
    )
    busy = LoadCurve(CurveKind.BURSTY, level=0.1, swing=0.9, period_seconds=900.0, burst_share=0.5)
    vms = [replace(guest(number, number % 2, 1, cpu=busy), vcpus=4) for number in range(6)]
    labs = [failover_lab(*vms, nodes=5, profile=PROFILES["2022"]) for _ in range(2)]
    for lab in labs:
        lab.ask(SetLoadWatch(watch))
        lab.until(30.0)
    labs[1].ask(NewServer("NODE9"))
    for lab in labs:
        lab.until(3_600.0)
    assert other_events(labs[0].sink) == other_events(labs[1].sink)
    assert {"tip-carried-out", "power-off"} & set(labs[0].codes), labs[0].codes
    labs[1].ask(RemoveServer(NodeId(5)))
    left, expected = (msgspec.msgpack.decode(snapshot(lab.world)) for lab in (labs[1], labs[0]))
    for one in (left, expected):
        one["cluster"].pop("last_node_id")
        one.pop("last_event")
    assert left == expected


# The world as a value


@pytest.mark.slow
@settings(max_examples=short_or_long(20, 60), deadline=None)
@given(scripts(growing_requests, 22), st.floats(0, HORIZON_SECONDS))
def test_growing_and_shrinking_world_forks_and_replays_exactly(script: Script, cut: float) -> None:
    script = sorted([*script, (min(cut, 20.0), SERVER)], key=lambda one: one[0])
    world, sink = new_world(crowded_record(), 5), Recorder()
    before = [timed for timed in script if timed[0] <= cut]
    for seconds, request in before:
        advance_to(world, nanoseconds(seconds), sink)
        apply(world, request, sink)
    advance_to(world, nanoseconds(cut), sink)
    copies = [world.fork(), restore(snapshot(world))]
    assert all(snapshot(copy) == snapshot(world) for copy in copies)
    for one in (*copies, world):
        for seconds, request in script[len(before) :]:
            advance_to(one, nanoseconds(seconds), Recorder())
            apply(one, request, Recorder())
        advance_to(one, nanoseconds(HORIZON_SECONDS), Recorder())
    assert snapshot(copies[0]) == snapshot(world)
    assert snapshot(copies[1]) == snapshot(world)
    assert snapshot(restore(snapshot(world))) == snapshot(world)
    again, _, _ = run_script(crowded_record(), script)
    assert snapshot(again) == snapshot(world)
    assert metrics_sample(again).node_cpu_share.tobytes() == metrics_sample(copies[1]).node_cpu_share.tobytes()


def test_mirror_follows_added_and_removed_servers() -> None:
    lab = failover_lab(nodes=3)
    mirror = lab.world.cluster.fork()
    lab.world.cluster.drain_changes()
    for request in (NewServer("NODE4", paths=()), NewServer("NODE5"), RemoveServer(NodeId(3))):
        lab.ask(request)
    mirror.apply(lab.world.cluster.drain_changes())
    lab.ask(NewServer("NODE6"))
    lab.ask(RemoveServer(NodeId(4)))
    mirror.apply(lab.world.cluster.drain_changes())
    assert mirror.record() == lab.world.cluster.record()
    assert list(mirror.nodes) == [0, 1, 2, 5], "numbers are not used again"
    assert inconsistencies(mirror.record()) == ()


# The server's life cycle


def test_new_server_joins_hosts_vms_and_fails_over() -> None:
    lab = failover_lab(guest(0), guest(1), nodes=2)
    lab.ask(NewServer("NODE3", model="xeon-x5650", sockets=2, memory_bytes=64 * GIB))
    node = lab.world.cluster.nodes[NODE3]
    assert (node.state, node.is_member, node.has_power) == (NodeState.DOWN, False, True)
    assert (node.memory_bytes, node.processor.logical) == (64 * GIB, 24)
    assert {key for key in lab.world.cluster.links if key[0] == NODE3} == {(NODE3, CLIENTS), (NODE3, MIGRATION)}
    assert not apply(lab.world, LiveMigrate(VM, NODE3), Recorder()).accepted
    lab.ask(AddNode(NODE3))
    lab.until_event("node-up")
    assert node_states(lab) == [NodeState.UP] * 3
    assert quorum_status(lab.world.cluster).tally.votes == 3, "three nodes, and no witness is needed any more"
    lab.ask(LiveMigrate(VM, NODE3))
    lab.until_quiet()
    assert lab.vm.owner == NODE3
    assert metrics_sample(lab.world).node_cpu_share[NODE3] > 0.0
    assert metrics_sample(lab.world).node_cpu_share.shape == (3,)
    lab.ask(CrashNode(NODE3))
    lab.until(lab.seconds + 120.0)
    assert (lab.vm.owner, lab.vm.state) != (NODE3, VmState.RUNNING)
    assert lab.vm.state is VmState.RUNNING


def test_dynamic_votes_follow_the_new_node() -> None:
    """Two nodes and a witness have three votes. With a third node, the witness loses its vote."""
    lab = failover_lab(nodes=2, profile=PROFILES["2012 R2"])
    lab.ask(SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share="\\\\files\\witness"))
    before = quorum_status(lab.world.cluster)
    assert (before.tally.votes, lab.world.cluster.quorum.witness_votes) == (3, True)
    lab.ask(NewServer("NODE3"))
    assert quorum_status(lab.world.cluster) == before, "a server beside the cluster has no vote"
    lab.ask(AddNode(NODE3))
    lab.until_event("node-up")
    assert (quorum_status(lab.world.cluster).tally.votes, lab.world.cluster.quorum.witness_votes) == (3, False)
    assert all(node.has_vote for node in lab.world.cluster.nodes.values())


def test_a_server_that_is_off_is_powered_on_first() -> None:
    lab = failover_lab(nodes=2)
    lab.ask(NewServer("NODE3", has_power=False))
    assert [one.code for one in AddNode(NODE3).check(lab.world.cluster)] == ["no-power"]
    lab.ask(PowerOnNode(NODE3))
    assert [one.code for one in RemoveServer(NODE3).check(lab.world.cluster)] == ["boots"]
    lab.until_event("node-on")
    lab.ask(AddNode(NODE3))
    lab.until_event("node-up")
    assert members(lab.world.cluster) == (NODE1, NODE2, NODE3)


def test_missing_path_is_down_and_slow_path_is_slower() -> None:
    lab = Lab(storage_record(busy_guest(0, iops=500.0)))
    lab.ask(NewServer("NODE4", paths=()))
    lab.ask(AddNode(NodeId(3)))
    lab.until_event("node-up")
    lab.ask(LiveMigrate(VM, NodeId(3)))
    lab.until_quiet()
    assert lab.vm.owner == 3
    assert (NodeId(3), VolumeId(0)) in lab.world.redirected, "what it reads and writes goes through the coordinator"
    lab.ask(RestorePath(NodeId(3), SAN))
    lab.until(lab.seconds + 2.0)
    assert not lab.world.redirected


def test_luns_presented_by_name_are_presented_to_the_new_server() -> None:
    record = lab_record(guest())
    record = replace(record, luns=(replace(record.luns[0], paths=(NODE1, NODE2)),))
    lab = Lab(record)
    lab.ask(NewServer("NODE3"))
    assert lab.world.cluster.luns[record.luns[0].id].paths == (NODE1, NODE2, NODE3)
    lab.ask(RemoveServer(NODE3))
    assert lab.world.cluster.record() == replace(record, last_node_id=NODE3, tasks=())


def test_partitioning_all_nodes_does_not_move_the_witness() -> None:
    record = lab_record(guest(), nodes=2)
    parted = tuple(replace(one, partition=((NODE1,), (NODE2,))) for one in record.networks)
    lab = Lab(replace(record, networks=parted))
    before = quorum_status(lab.world.cluster)
    lab.ask(NewServer("NODE3"))
    assert quorum_status(lab.world.cluster) == before
    assert lab.world.cluster.networks[CLIENTS].group_of(NODE3) == 0


@pytest.mark.parametrize("victim", [NODE1, NODE2, NODE3])
def test_evicted_server_is_removed_from_all_references(victim: NodeId) -> None:
    film = Clients(5, video=VideoStream(buffer_seconds=0.5))
    vms = (
        replace(guest(0, owner=(victim + 1) % 3), preferred_owners=(victim,)),
        guest(1, (victim + 2) % 3, clients=film),
    )
    lab = failover_lab(*vms, nodes=3)
    assert [one.code for one in RemoveServer(victim).check(lab.world.cluster)] == ["member"]
    lab.ask(EvictNode(victim))
    lab.until(60.0)
    lab.ask(RemoveServer(victim))
    lab.until(90.0)
    assert victim not in lab.world.cluster.nodes
    assert not [key for key in lab.world.cluster.links if key[0] == victim]
    assert lab.vm.preferred_owners == ()
    assert inconsistencies(lab.world.cluster.record()) == ()
    copy = restore(snapshot(lab.world))
    twin = Lab(replace(lab.world.cluster.record(), last_node_id=-1))
    assert lab.world.rows.capacities(lab.world.cluster) == twin.world.rows.capacities(twin.world.cluster)
    assert lab.world.streams[VmId(1)].link == twin.world.streams[VmId(1)].link
    for world in (copy, lab.world):
        apply(world, NewServer("NODE4"), Recorder())
        apply(world, LiveMigrate(VM, next(one for one in members(world.cluster) if one != lab.vm.owner)), Recorder())
        advance_to(world, 150 * NANOSECONDS, Recorder())
    assert snapshot(copy) == snapshot(lab.world)
    assert max(lab.world.cluster.nodes) == 3


def test_node_that_is_off_for_patching_can_be_evicted_and_removed() -> None:
    """The pending event that would turn it on again finds no node."""
    lab = failover_lab(nodes=3)
    lab.ask(PatchNodes((NODE3,), offline_seconds=60.0))
    assert "node-restarts" in lab.codes
    lab.ask(CancelMaintenance())
    lab.ask(EvictNode(NODE3))
    lab.until(lab.seconds + 1.0)
    lab.ask(RemoveServer(NODE3))
    assert snapshot(restore(snapshot(lab.world))) == snapshot(lab.world)
    lab.until(lab.seconds + 120.0)
    assert sorted(lab.world.cluster.nodes) == [0, 1]


def test_tips_and_columns_are_removed_with_their_server() -> None:
    lab = failover_lab(guest(0), nodes=2)
    lab.ask(SetLoadWatch(LoadWatch(WatchMode.MANUAL)))
    lab.ask(NewServer("NODE3"))
    lab.until(120.0)
    lab.ask(RemoveServer(NODE3))
    lab.until(240.0)
    assert snapshot(restore(snapshot(lab.world))) == snapshot(lab.world)
    assert metrics_sample(lab.world).node_cpu_share.shape == (2,)


@pytest.mark.parametrize("last", [-2, 2**22, 2**62])
def test_file_with_absurd_server_ids_is_refused(last: int) -> None:
    lab = failover_lab(nodes=2)
    raw = msgspec.msgpack.decode(snapshot(lab.world))
    raw["cluster"]["last_node_id"] = last
    with pytest.raises(ValueError, match="an id is out of range"):
        restore(msgspec.msgpack.encode(raw))
