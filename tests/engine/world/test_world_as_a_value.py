"""The world is a value: the same seed gives the same future, however it is sliced, forked or saved."""

import functools
from collections.abc import Iterator

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.records.vm_settings import (
    Clients,
    CurveKind,
    Load,
    LoadCurve,
    MemoryRegion,
    VideoStream,
    WritePattern,
)
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import MIB, NANOSECONDS, nanoseconds
from hvgui.engine.metrics import metrics_sample, migration_progress, stream_progress
from hvgui.engine.new_world import narrowed, new_world
from hvgui.engine.run import advance_to, apply, next_notable_ns, step
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder, World
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.network.cluster_networks import CutLink, RestoreLink, SetLinkSpeed
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.clusters.small_cluster import small_record
from tests.harness.engine.engine_world import CLIENTS, MIGRATION, NODE1, NODE2, Lab, guest, lab_record
from tests.harness.engine.memory_labs import dynamic_guest, memory_lab
from tests.harness.long_form import short_or_long

HORIZON_SECONDS = 40.0
_CURVES = (
    LoadCurve(level=0.8, noise=0.5),
    LoadCurve(CurveKind.BURSTY, level=0.1, swing=0.9, period_seconds=7.0, burst_share=0.3, noise=0.1),
    LoadCurve(CurveKind.DAILY, level=0.4, swing=0.4, period_seconds=60.0),
)


def busy_record() -> ClusterRecord:
    """Three nodes and eight VMs with varied workloads. The processor demand on NODE1 exceeds its capacity."""
    vms = []
    for number in range(8):
        regions = (
            MemoryRegion("hot", 200 * MIB, 40e6 + 1e6 * number),
            MemoryRegion("loop", 100 * MIB, 9e6, WritePattern.CYCLIC, 0.5),
        )
        video = VideoStream(buffer_seconds=0.5) if number % 2 else None
        state = VmState.OFF if number == 7 else VmState.RUNNING
        vm = guest(number, number % 3, 1, regions, Clients(5, video=video), state)
        vms.append(replace(vm, vcpus=4, load=Load(cpu=_CURVES[number % 3])))
    return replace(lab_record(*vms, nodes=3, profile=PROFILES["2022"]))


nodes = st.integers(0, 2).map(NodeId)
vm_ids = st.integers(0, 7).map(VmId)
networks = st.sampled_from([CLIENTS, MIGRATION])
requests = st.one_of(
    st.builds(LiveMigrate, vm_ids, nodes, st.none(), st.booleans()),
    st.builds(LiveMigrate, vm_ids, nodes, st.none(), st.just(True)),
    st.builds(QuickMigrate, vm_ids, nodes),
    st.builds(MoveVm, vm_ids, nodes),
    st.builds(CancelMigration, st.integers(0, 6)),
    st.builds(StartVm, vm_ids),
    st.builds(ShutDownVm, vm_ids),
    st.builds(TurnOffVm, vm_ids),
    st.builds(SaveVm, vm_ids),
    st.builds(PauseVm, vm_ids),
    st.builds(ResumeVm, vm_ids),
    st.builds(CutLink, nodes, networks),
    st.builds(RestoreLink, nodes, networks),
    st.builds(SetLinkSpeed, nodes, networks, st.sampled_from([12.5e6, 125e6, 1.25e9])),
    st.builds(CrashNode, nodes),
    st.builds(PowerOnNode, nodes),
    st.builds(SetLoad, vm_ids, st.sampled_from([Load(cpu=curve) for curve in _CURVES])),
)
scripts = st.lists(st.tuples(st.floats(0, HORIZON_SECONDS), requests), min_size=3, max_size=20).map(
    lambda script: sorted(script, key=lambda timed: timed[0])
)
Told = list[Event | Task]


def recorded_output(sink: Recorder) -> tuple[list[Event], list[Task]]:
    return sink.events, sink.tasks


def play(world: World, script: list[tuple[float, Request]], sink: Recorder) -> None:
    for seconds, request in script:
        advance_to(world, nanoseconds(seconds), sink)
        apply(world, request, sink)
    advance_to(world, nanoseconds(HORIZON_SECONDS), sink)


def check_bookkeeping(world: World) -> None:
    """Memory is never overcommitted, reservations and owners add up, and no VM runs on a failed node."""
    cluster = world.cluster
    for node in cluster.nodes.values():
        assigned = sum(vm.assigned_bytes for vm in cluster.vms.values() if vm.owner == node.id)
        reserved = sum(task.reserved_bytes for task in cluster.tasks.values() if task.target == node.id)
        assert assigned == cluster.assigned_bytes_on(node.id)
        assert node.memory_for_vms_bytes - assigned - reserved == cluster.free_bytes_on(node.id) >= 0
    for vm in cluster.vms.values():
        assert vm.state.holds_memory == (vm.assigned_bytes > 0), vm
        assert vm.task is None or (vm.task in cluster.tasks and vm.task in world.procedures)
        assert vm.id not in world.halted or vm.task is not None
        if vm.state.holds_memory and vm.task is None:
            node = cluster.nodes[vm.owner]
            assert node.is_up or node.isolated_since_ns is not None, f"{vm.name} runs on a dead node"
    assert set(cluster.tasks) == set(world.procedures)
    assert set(world.queued_migrations) == {
        task.id for task in cluster.tasks.values() if task.state is TaskState.QUEUED
    }
    assert all(owner < 0 or owner in world.procedures for owner in world.flows.owners.values())


@pytest.mark.slow
@settings(max_examples=short_or_long(30, 60), deadline=None)
@given(scripts)
def test_any_requests_keep_the_world_consistent_and_deterministic(
    script: list[tuple[float, Request]],
) -> None:
    first, again = Recorder(), Recorder()
    world = new_world(busy_record(), 5)
    for seconds, request in script:
        advance_to(world, nanoseconds(seconds), first)
        check_bookkeeping(world)
        apply(world, request, first)
        check_bookkeeping(world)
    advance_to(world, nanoseconds(HORIZON_SECONDS), first)
    check_bookkeeping(world)
    play(new_world(busy_record(), 5), script, again)
    assert recorded_output(first) == recorded_output(again)
    assert [event.serial for event in first.events] == list(range(1, len(first.events) + 1))
    assert all(one.time_ns <= other.time_ns for one, other in zip(first.events, first.events[1:], strict=False))


@pytest.mark.slow
@settings(max_examples=short_or_long(20, 40), deadline=None)
@given(scripts, st.integers(1, 7), st.floats(0.05, 5.0), st.booleans())
def test_slicing_the_time_changes_nothing(
    script: list[tuple[float, Request]], patience: int, slice_seconds: float, looking: bool
) -> None:
    whole, sliced = Recorder(), Recorder()
    play(new_world(busy_record(), 5), script, whole)
    world, asked = new_world(busy_record(), 5), 0

    def should_stop() -> bool:
        nonlocal asked
        asked += 1
        return asked % patience == 0

    def run_to(until_ns: int) -> None:
        while world.now_ns < until_ns:
            target = min(until_ns, world.now_ns + nanoseconds(slice_seconds))
            while not advance_to(world, target, sliced, should_stop):
                if looking:
                    metrics_sample(world), migration_progress(world), stream_progress(world), next_notable_ns(world)
        while not advance_to(world, until_ns, sliced, should_stop):
            pass

    for seconds, request in script:
        run_to(nanoseconds(seconds))
        apply(world, request, sliced)
    run_to(nanoseconds(HORIZON_SECONDS))
    assert recorded_output(whole) == recorded_output(sliced)


@pytest.mark.slow
@settings(max_examples=short_or_long(20, 40), deadline=None)
@given(scripts, st.floats(0, HORIZON_SECONDS), st.booleans())
def test_fork_is_independent_and_checkpoint_is_lossless(
    script: list[tuple[float, Request]], cut: float, through_bytes: bool
) -> None:
    plain = Recorder()
    play(new_world(busy_record(), 5), script, plain)
    world, sink = new_world(busy_record(), 5), Recorder()
    before = [timed for timed in script if timed[0] <= cut]
    for seconds, request in before:
        advance_to(world, nanoseconds(seconds), sink)
        apply(world, request, sink)
    advance_to(world, nanoseconds(cut), sink)
    copy = restore(snapshot(world)) if through_bytes else world.fork()
    ahead = Recorder()
    # The copy runs ahead first, through severe failures. That must not affect the original.
    elsewhere = copy.fork()
    apply(elsewhere, CrashNode(NODE1), Recorder())
    advance_to(elsewhere, nanoseconds(HORIZON_SECONDS), Recorder())
    for one, told_to in ((copy, ahead), (world, sink)):
        for seconds, request in script[len(before) :]:
            advance_to(one, nanoseconds(seconds), told_to)
            apply(one, request, told_to)
        advance_to(one, nanoseconds(HORIZON_SECONDS), told_to)
    assert recorded_output(sink) == recorded_output(plain)
    assert ahead.events == plain.events[len(plain.events) - len(ahead.events) :]
    assert ahead.tasks == plain.tasks[len(plain.tasks) - len(ahead.tasks) :]
    assert snapshot(copy) == snapshot(world)


def test_different_seed_gives_a_different_future() -> None:
    ends = set()
    for seed in range(4):
        sink = Recorder()
        play(new_world(busy_record(), seed), [(1.0, LiveMigrate(VmId(0), NODE2))], sink)
        ends.add(sink.tasks[0].ended_ns)
    assert len(ends) == 4


def test_mirror_that_follows_the_changes_equals_the_cluster() -> None:
    lab = Lab(busy_record())
    mirror = lab.world.cluster.fork()
    lab.world.cluster.drain_changes()
    lab.ask(LiveMigrate(VmId(0), NODE2))
    lab.until(7.0)
    lab.ask(CrashNode(NODE2))
    lab.until(20.0)
    mirror.apply(lab.world.cluster.drain_changes())
    assert (mirror.vms, mirror.tasks, mirror.nodes) == (
        lab.world.cluster.vms,
        lab.world.cluster.tasks,
        lab.world.cluster.nodes,
    )


def test_a_refused_request_changes_nothing_but_the_log() -> None:
    lab = Lab(busy_record())
    lab.until(3.0)
    before = msgspec.msgpack.encode(lab.world.cluster.record())
    outcome = apply(lab.world, LiveMigrate(VmId(7), NODE2), lab.sink)
    assert not outcome.accepted
    assert outcome.task is None
    assert "off" in str(outcome.problems[0])
    assert lab.codes == ["request-refused"]
    assert msgspec.msgpack.encode(lab.world.cluster.record()) == before


def test_stepping_goes_to_the_next_notable_event() -> None:
    lab = Lab(lab_record(guest()))
    assert next_notable_ns(lab.world) is None
    assert step(lab.world, lab.sink) == NANOSECONDS
    lab.ask(LiveMigrate(VmId(0), NODE2))
    assert step(lab.world, lab.sink) == 4 * NANOSECONDS
    assert lab.codes[-1] == "pass-began"
    step(lab.world, lab.sink)
    assert lab.codes[-1] == "blackout-began"


@pytest.mark.parametrize("cut", [0, 1, 100, -1])
def test_damaged_checkpoint_gives_a_clear_error(cut: int) -> None:
    data = snapshot(Lab(busy_record()).world)
    with pytest.raises(ValueError, match="saved state"):
        restore(data[:cut])


def test_inconsistent_checkpoint_gives_a_clear_error() -> None:
    lab = Lab(busy_record())
    raw = msgspec.msgpack.decode(snapshot(lab.world))
    for key, value in (("work", b"12345678"), ("levels", b""), ("free_rows", [99]), ("format", 77), ("halted", [999])):
        with pytest.raises(ValueError, match="saved state"):
            restore(msgspec.msgpack.encode({**raw, key: value}))


def _leaves(tree: object, path: tuple[str | int, ...] = ()) -> Iterator[tuple[str | int, ...]]:
    if isinstance(tree, dict):
        for key, value in tree.items():
            yield from _leaves(value, (*path, key))
    elif isinstance(tree, list) and tree:
        for index, value in enumerate(tree):
            yield from _leaves(value, (*path, index))
    else:
        yield path


@pytest.mark.slow
@settings(max_examples=150, deadline=None)
@given(
    st.integers(0, 10**6),
    st.sampled_from([-1, 0, 1, 2**40, 2**63, None, "x", b"", [], {}, 1e308, float("nan"), float("inf"), -0.5]),
)
def test_a_hostile_checkpoint_is_refused_or_runs(which: int, value: object) -> None:
    """Replacing one value of a saved busy world with an odd one gives an error message or a world that can continue."""
    tree = msgspec.msgpack.decode(_busy_checkpoint())
    paths = list(_leaves(tree))
    *way, last = paths[which % len(paths)]
    place = tree
    for key in way:
        place = place[key]
    place[last] = value
    try:
        world = restore(msgspec.msgpack.encode(tree))
    except ValueError as error:
        assert "saved state" in str(error)
        return
    steps = iter(range(500))
    advance_to(world, world.now_ns + 3 * NANOSECONDS, Recorder(), lambda: next(steps, None) is None)


@functools.cache
def _busy_checkpoint() -> bytes:
    lab = Lab(busy_record())
    for request in (
        LiveMigrate(VmId(0), NODE2),
        QuickMigrate(VmId(1), NodeId(2)),
        LiveMigrate(VmId(4), NODE1, queue=True),
        ShutDownVm(VmId(2)),
    ):
        lab.ask(request)
    lab.until_event("blackout-began")
    return snapshot(lab.world)


def test_an_endless_blackout_is_refused() -> None:
    tree = msgspec.msgpack.decode(_busy_checkpoint())
    blackout = next(one["blackout"] for one in tree["procedures"] if one.get("blackout"))
    blackout["resume_seconds"] = 1e308
    with pytest.raises(ValueError, match="blackout of a migration is out of range"):
        restore(msgspec.msgpack.encode(tree))


def test_a_migration_over_a_missing_network_is_refused() -> None:
    tree = msgspec.msgpack.decode(_busy_checkpoint())
    next(one for one in tree["procedures"] if one.get("copy"))["network"] = 99
    with pytest.raises(ValueError, match="the network of a migration"):
        restore(msgspec.msgpack.encode(tree))


def test_a_migration_that_has_sent_endless_data_is_refused() -> None:
    tree = msgspec.msgpack.decode(_busy_checkpoint())
    next(one["copy"] for one in tree["procedures"] if one.get("copy"))["sent_before_bytes"] = float("inf")
    with pytest.raises(ValueError, match="has sent is out of range"):
        restore(msgspec.msgpack.encode(tree))


def test_random_bytes_are_not_a_checkpoint() -> None:
    with pytest.raises(ValueError, match="saved state"):
        restore(b"\x00" * 1000)


def test_narrowed_world_can_be_restored_while_the_memory_of_a_left_out_vm_changes() -> None:
    lab = memory_lab(dynamic_guest(0, demand_mib=6000), dynamic_guest(1, owner=1))
    while not lab.world.memory.moving[0]:
        lab.run(1)
    assert list(restore(snapshot(narrowed(lab.world, {VmId(1)}))).cluster.vms) == [1]


def test_copy_shares_no_list_set_or_dictionary_with_its_original() -> None:
    world = new_world(small_record())
    fork = world.fork()
    for original, copy in ((world, fork), (world.pending, fork.pending)):
        values = ((name, getattr(original, name)) for name in original.__struct_fields__)
        containers = [(name, value) for name, value in values if isinstance(value, list | set | dict)]
        assert containers
        assert [name for name, value in containers if getattr(copy, name) is value] == []
