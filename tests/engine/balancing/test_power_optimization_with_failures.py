"""Power optimization with failures: a node can fail in any phase, and every VM still finds a node."""

from functools import cache
from itertools import pairwise
from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.balancing import LoadWatch, PowerSaving, WatchMode
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder, World
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from hvgui.requests.network.cluster_networks import PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode, HangClusterService
from hvgui.requests.nodes.random_failures import StartChaos
from tests.harness.engine.chaos_labs import chaos_record, needs_power, settle, violations
from tests.harness.engine.engine_world import NODE1, Lab, guest, lab_record
from tests.harness.engine.failover_labs import PATIENT

pytestmark = pytest.mark.slow

SAVING = LoadWatch(
    WatchMode.AUTOMATIC, window_seconds=150, power=PowerSaving(is_on=True, rest_seconds=300, least_nodes=2)
)


def night() -> Lab:
    """Six nodes whose power optimization hours end after half an hour."""
    vms = (guest(number, number % 6, 3, cpu=LoadCurve(level=0.05)) for number in range(12))
    watch = replace(SAVING, power=replace(SAVING.power, from_hour=0.0, until_hour=0.5, least_nodes=0))
    record = lab_record(*(replace(vm, failover=PATIENT) for vm in vms), nodes=6)
    lab = Lab(record)
    lab.ask(SetLoadWatch(watch))
    return lab


@cache
def phases() -> tuple[Lab, ...]:
    """Return the lab midway between two steps of a night without failures."""
    lab = night()
    lab.until(2100.0)
    codes = ("power-", "drain-", "live-migrate-", "node-", "service-", "pass-")
    told = [event.time_ns / 1e9 for event in lab.sink.events if event.code.startswith(codes)]
    found = [(one + other) / 2 for one, other in pairwise(sorted({50.0, *told, 2000.0})) if other - one > 0.5]
    assert {"power-emptying", "power-off", "power-on", "power-filling"} <= set(lab.codes)
    again, reached = night(), []
    for moment in found[:: max(1, len(found) // 8)]:
        again.until(moment)
        reached.append(again.fork())
    return tuple(reached)


@pytest.mark.parametrize("dead", [NODE1])
def test_node_failure_or_isolation_in_each_phase(dead: NodeId) -> None:
    for reached in phases():
        for fault in (CrashNode(dead), PartitionNetwork(((dead,),)), HangClusterService(dead)):
            lab = reached.fork()
            if not apply(lab.world, fault, lab.sink).accepted:
                continue
            assert violations(lab.world) == []
            twin = restore(snapshot(lab.world))
            lab.until(lab.seconds + 40.0)
            assert violations(lab.world) == []
            assert advance_to(twin, lab.world.now_ns, Recorder())
            assert snapshot(twin) == snapshot(lab.world)
            assert settle(lab.world, lab.sink) == []
            assert {vm.state for vm in lab.world.cluster.vms.values()} == {VmState.RUNNING}


def with_spare_nodes(seed: int) -> ClusterRecord:
    """A cluster from the chaos tests with extra nodes, so that some can be turned off."""
    dice = Random(seed)
    record = chaos_record(seed)
    if dice.random() < 0.4:
        return record
    nodes = dice.randint(5, 7)
    vms = tuple(
        replace(
            guest(number, number % nodes, dice.choice([2, 4, 8]), cpu=LoadCurve(level=0.05)),
            highly_available=dice.random() < 0.95,
            failover=PATIENT,
            anti_affinity=dice.choice([(), (), ("dc",)]),
        )
        for number in range(dice.randint(nodes, 3 * nodes))
    )
    return lab_record(*vms, nodes=nodes, profile=record.profile)


def run_random_failures(seed: int, minutes: int) -> tuple[World, Recorder]:
    """Run random failures for this many minutes, and check the cluster every 20 seconds."""
    world, sink = new_world(with_spare_nodes(seed), seed), Recorder()
    apply(world, SetLoadWatch(SAVING), sink)
    apply(world, StartChaos(20.0, chaos_seed=seed, mended_after_seconds=200.0), sink)
    since: dict[str, int] = {}
    for step in range(minutes * 3):
        advance_to(world, step * 20 * 10**9, sink)
        assert violations(world) == []
        now = {text: since.get(text, world.now_ns) for text in needs_power(world)}
        assert all(world.now_ns - began < 20 * 10**9 for began in now.values()), now
        since = now
    return world, sink


@pytest.mark.parametrize("seed", range(6))
def test_power_saving_leaves_no_vm_unplaced_and_all_run_eventually(seed: int) -> None:
    """A few of the runs that `tests/bench/searches/chaos_runs.py` makes by the hundred."""
    world, sink = run_random_failures(seed, 60)
    assert settle(switched_off(world, sink), sink) == []


def switched_off(world: World, sink: Recorder) -> World:
    """Nodes that were turned off to save power must be on again before the check that all nodes are up."""
    apply(world, SetLoadWatch(LoadWatch()), sink)
    advance_to(world, world.now_ns + round((NODE_BOOT_SECONDS + 60.0) * 1e9), sink)
    return world


def test_some_chaos_runs_save_power() -> None:
    saved = [run_random_failures(seed, 30)[1].events for seed in range(6)]
    assert sum(any(event.code == "power-off" for event in events) for events in saved) >= 2
