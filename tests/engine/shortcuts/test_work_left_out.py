"""The engine leaves out work that can't change anything. That changes no result, and the calls are counted."""

import sys
from collections import Counter
from functools import cache
from types import FrameType

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import BalancerLevel
from hvgui.cluster.records.settings import MigrationSettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply, is_quiet
from hvgui.engine.saving.saved_world import snapshot
from hvgui.engine.state.record_updates import keep_vm
from hvgui.engine.state.world import Recorder, World
from hvgui.engine.storage.io import layout_of
from hvgui.exchange.building.generated import generate_cluster
from hvgui.requests.balancing.load_balancing import SetAutoBalancer
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.random_failures import StartChaos
from tests.harness.engine.chaos_labs import chaos_record

NODES, VMS = 6, 120


def _counted(world: World, requests: list[Request]) -> tuple[Counter[str], Recorder]:
    """Return the calls of Python functions by name, until the requests are done."""
    calls, sink = Counter[str](), Recorder()

    def count(frame: FrameType, event: str, _argument: object) -> None:
        if event == "call":
            calls[frame.f_code.co_qualname] += 1

    advance_to(world, NANOSECONDS, sink)
    before = sys.getprofile()
    sys.setprofile(count)
    try:
        assert all(apply(world, request, sink).accepted for request in requests)
        while not is_quiet(world):
            advance_to(world, world.now_ns + 60 * NANOSECONDS, sink)
    finally:
        sys.setprofile(before)
    return calls, sink


@cache
def _maintenance() -> tuple[Counter[str], Recorder]:
    record = generate_cluster(NODES, VMS, PROFILES["2022"], link_bytes_per_second=1.25e9)
    calls, sink = _counted(
        new_world(record, 1), [SetAutoBalancer(level=BalancerLevel.HIGH), PatchNodes(failback=False)]
    )
    assert {"maintenance-completed", "vm-balanced"} <= {event.code for event in sink.events}
    return calls, sink


@pytest.mark.slow
def test_restart_of_a_node_does_not_examine_the_vms_of_others() -> None:
    calls, sink = _maintenance()
    assert len(sink.tasks) <= calls["_check_access"] <= len(sink.tasks) + 3 * NODES


@pytest.mark.slow
def test_balancer_only_asks_where_the_vms_of_overloaded_nodes_can_go() -> None:
    calls, _ = _maintenance()
    assert 0 < calls["Reach.class_of"] < calls["Reach.network_of"]


@pytest.mark.slow
def test_quiet_second_before_a_step_of_a_task_is_not_calculated() -> None:
    calls, _ = _maintenance()
    assert 0 < calls["QuietSeconds.tick"] < calls["QuietSeconds.skip"]


@pytest.mark.slow
def test_restart_of_a_node_only_reads_the_disks_that_have_changed() -> None:
    calls, _ = _maintenance()
    assert 0 < calls["_shares_by_lun"] <= VMS


@pytest.mark.slow
def test_restart_of_a_node_does_not_rebuild_the_layout_of_sound_storage() -> None:
    calls, _ = _maintenance()
    assert 0 < calls["_ways"] <= 2 * NODES


def test_processors_of_nodes_with_room_are_not_shared_out_each_second() -> None:
    calls, sink = _maintenance()
    assert calls["share_one_second"] + calls["have_room"] <= 4 * len(sink.tasks)


def test_seconds_of_a_migration_are_skipped_if_nobody_watches() -> None:
    calls, sink = _maintenance()
    assert calls["QuietSeconds.tick"] <= 5 * len(sink.tasks)


def test_automatic_balancer_does_not_forecast_its_moves() -> None:
    calls, _ = _maintenance()
    assert (calls["ReliefFinder.choose"] > 0, calls["Timing.of_steps"]) == (True, 0)


def test_maintenance_needs_few_calls() -> None:
    calls, sink = _maintenance()
    assert calls.total() / len(sink.tasks) <= 1_680, "about 1,660 today"


@pytest.mark.slow
def test_live_migration_needs_few_calls() -> None:
    record = generate_cluster(NODES, VMS, PROFILES["2022"], link_bytes_per_second=1.25e9)
    roomy = tuple(replace(node, memory_bytes=2 * node.memory_bytes) for node in record.nodes)
    record = replace(record, nodes=roomy, migration=MigrationSettings(simultaneous=VMS))
    requests = [LiveMigrate(vm.id, NodeId((vm.owner + 1) % NODES)) for vm in record.vms]
    _counted(new_world(record, 1), requests)  # The first run also imports modules, unless another test has.
    calls, _ = _counted(new_world(record, 1), requests)
    assert calls.total() / VMS <= 720, "about 713 today, of which 16 find the guests' share of the link"


def _put_whole_vm(cluster: Cluster, vm: VmId, assigned_bytes: int) -> VirtualMachine:
    cluster.put(replace(cluster.vms[vm], assigned_bytes=assigned_bytes))
    return cluster.vms[vm]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(6))
def test_leaving_out_what_has_not_changed_changes_no_result(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    def lived() -> list[object]:
        world, sink, states = new_world(chaos_record(seed), seed), Recorder(), list[object]()
        apply(world, StartChaos(30.0, chaos_seed=seed, mended_after_seconds=60.0), sink)
        for moment in range(150, 901, 150):
            advance_to(world, moment * NANOSECONDS, sink)
            layout = layout_of(world)
            states += [snapshot(world), layout.vm.tolist(), layout.lun.tolist(), layout.share.tolist()]
        return [sink.events, states]

    quick = lived()
    monkeypatch.setattr("hvgui.engine.storage.lost_access._possibly_affected", lambda _, vms: vms)
    monkeypatch.setattr("hvgui.engine.state.disk_layout.is_open_to_all", lambda *_: False)
    monkeypatch.setattr("hvgui.engine.state.record_updates._keep_with_task", keep_vm)
    monkeypatch.setattr("hvgui.engine.state.record_updates._has_same_settings", lambda *_: False)
    monkeypatch.setattr("hvgui.requests.checks.migration.migration_checks.is_open_to_all", lambda *_: False)
    monkeypatch.setattr(Cluster, "put_alike", Cluster.put)
    monkeypatch.setattr(Cluster, "put_progress", Cluster.put)
    monkeypatch.setattr(Cluster, "put_assigned", _put_whole_vm)
    assert lived() == quick
