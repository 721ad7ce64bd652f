"""The law that a night heeds each obstacle of a runbook's restart. NODE1 is drained, and waits for its restart."""

import inspect
import re
from datetime import UTC, datetime

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.storage_pool import DriveState, Rebalance, Repair
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.watched_night import Turn, VmDowntime, WatchedNight
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.live_readings import LightReading, NodeReading
from hvgui.exchange.runbook.core.guard import lines_of, obstacles_in
from hvgui.exchange.runbook.guards import restart_guards as guards_module
from hvgui.exchange.runbook.guards.restart_guards import RestartGuards, restart_guards
from hvgui.exchange.runbook.steps.maintenance_steps import RESTART, maintenance_steps
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.real_cluster.following.night.restart_checklist import restart_conditions
from hvgui.real_cluster.steps.night.night_guidance import guidance_of
from hvgui.requests.nodes.maintenance import PatchNodes
from tests.harness.clusters.changed_clusters import change, change_drives, change_nodes, cluster_of, vm_on
from tests.harness.engine.pool_labs import pool_record
from tests.harness.real_cluster.patch_night import made_up_plan

HOLDS_BACK, WARNS = "holds back", "warns"


def on_san() -> Cluster:
    return change_nodes(cluster_of(vm_on(1, 0)), 0, state=NodeState.PAUSED, drain=DrainState.COMPLETED)


def on_pool() -> Cluster:
    cluster = change_nodes(Cluster(replace(pool_record(4), vms=())), 0, state=NodeState.PAUSED)
    cluster.put(cluster.pool.with_drained(0))
    return cluster


def look_at(cluster: Cluster, stopped_vms=frozenset()) -> NightLook:
    """Return the night in which each VM that is off has stopped."""
    nodes = tuple(NodeReading(node.name, node.state, booted_ms=1) for node in cluster.nodes.values())
    night = WatchedNight.of(made_up_plan([nodes[0].name], 1000, stopped_vms=stopped_vms))
    night = night.after(Turn(2000, nodes[0].name, in_service_ms=1000, began_ms=2000, drained_ms=3000))
    for vm in cluster.vms.values():
        if not vm.state.holds_memory:
            night = night.after(VmDowntime(4000, vm.guid.lower(), vm.name, nodes[1].name, 4000))
    reading = LightReading(5000, nodes, vms=(), loads=None)
    return NightLook(night, cluster.record(), reading, 5000, None, lambda ms: datetime.fromtimestamp(ms / 1000, UTC))


def vm(**changes):
    return lambda cluster: change(cluster, cluster.vms[0], **changes)


def drive_of(node, **changes):
    return lambda cluster: change_drives(cluster, (node, 1), **changes)


def pool(**changes):
    return lambda cluster: change(cluster, cluster.pool, **changes)


def paths_of(*nodes):
    return lambda cluster: change(cluster, cluster.luns[0], paths=nodes)


def volume(state):
    return lambda cluster: change(cluster, cluster.volumes[0], state=state)


def repair(bytes_per_second):
    def begin(cluster):
        lacking = Repair(0, 0, total_bytes=GIB, left_bytes=GIB, bytes_per_second=bytes_per_second)
        cluster.put(cluster.pool.with_volume(replace(cluster.pool.volumes[0], repairs=(lacking,))))

    return begin


def lost_witness(cluster):
    cluster.put(QuorumSettings(QuorumModel.NODE_AND_SHARE, witness_share="\\\\FS\\w", share_network=0, share_up=False))


def resumed(cluster):
    change_nodes(cluster, 0, state=NodeState.UP)


STOPPED = vm(state=VmState.OFF, assigned_bytes=0)
WEAK = {"warning": "Predictive Failure", "serial": "S1"}
CASES = {
    "resumed by a colleague": (on_san, resumed, "node_states", "not-paused", HOLDS_BACK),
    "clustered VM is left": (on_san, vm(owner=0), "clustered_vms", "still-running", HOLDS_BACK),
    "other VM is left": (on_san, vm(owner=0, highly_available=False), "unclustered_vms", "still-running", HOLDS_BACK),
    "role has gone offline": (on_san, STOPPED, "roles", "role-offline", WARNS),
    "witness is lost": (on_san, lost_witness, "witness", "witness-lost", HOLDS_BACK),
    "other node has lost its path": (on_san, paths_of(0, 1), "volumes", "no-path", HOLDS_BACK),
    "own path is lost": (on_san, paths_of(1, 2), "volumes", "no-path", WARNS),
    "volume is redirected": (on_san, volume(VolumeState.REDIRECTED), "volumes", "volume-state", WARNS),
    "volume is offline": (on_san, volume(VolumeState.OFFLINE), "volumes", "volume-state", WARNS),
    "repair runs": (on_pool, repair(1e8), "storage_jobs", "pool-busy", HOLDS_BACK),
    "pool rebalances": (on_pool, pool(rebalance=Rebalance((), GIB, 0, 1e8)), "storage_jobs", "pool-busy", HOLDS_BACK),
    "other drive has failed": (on_pool, drive_of(1, state=DriveState.FAILED), "drives", "failed-drive", HOLDS_BACK),
    "own drive has failed": (on_pool, drive_of(0, state=DriveState.FAILED), "drives", "failed-drive", WARNS),
    "other drive is weak": (on_pool, drive_of(1, **WEAK), "drives", "weak-drive", WARNS),
    "own drive is weak": (on_pool, drive_of(0, **WEAK), "drives", "weak-drive", WARNS),
    "other drives are suspended": (on_pool, pool(in_maintenance=(0, 1)), "drives", "drives-suspended", HOLDS_BACK),
}


@pytest.mark.parametrize(("build", "trouble", "subject", "code", "effect"), CASES.values(), ids=CASES)
def test_night_heeds_each_obstacle_of_a_runbooks_restart(build, trouble, subject, code, effect):
    cluster = build()
    trouble(cluster)
    guards = restart_guards(cluster, (0,), (), were_online=list(cluster.vms))
    (obstacle,) = obstacles_in(getattr(guards, subject))
    assert (obstacle.code, obstacle.refuses) == (code, effect == HOLDS_BACK)

    look = look_at(cluster)
    unmet = [item for item in restart_conditions(look, look.night.present) if not item.is_met]
    assert [item.state.holds_back for item in unmet if obstacle.message in item.why_not] == [effect == HOLDS_BACK]
    instruction = guidance_of(look).instruction
    assert instruction.asks_for_restart == (effect == WARNS)
    if effect == WARNS:
        assert (instruction.rating, obstacle.message in instruction.reason) == (Rating.WARNING, True)


def test_each_guard_and_each_obstacle_has_a_case():
    assert {subject for _, _, subject, _, _ in CASES.values()} == set(RestartGuards._fields)
    codes = re.findall(r'(?:Obstacle|_acceptable)\(\s*"([\w-]+)"', inspect.getsource(guards_module))
    assert set(codes) <= {code for _, _, _, code, _ in CASES.values()}


@pytest.mark.parametrize("cluster", [cluster_of(vm_on(1, 0)), Cluster(pool_record(4))], ids=["SAN", "pool"])
def test_runbook_restarts_behind_these_guards_and_no_others(cluster):
    step = next(step for _, part, step in maintenance_steps(PatchNodes(nodes=(0,)), cluster) if part == RESTART)
    # Only a script can run on the node that it restarts.
    assert step.before == (*lines_of(restart_guards(cluster, (0,), ()).in_order), "Assert-Elsewhere 'NODE1'")


@pytest.mark.parametrize(
    ("build", "neighbor"),
    [
        pytest.param(on_san, lambda _: None, id="sound SAN"),
        pytest.param(on_pool, repair(0.0), id="repair is suspended"),
        pytest.param(on_pool, drive_of(1, state=DriveState.RETIRED), id="drive is retired"),
    ],
)
def test_night_asks_for_the_restart_without_a_warning(build, neighbor):
    cluster = build()
    neighbor(cluster)
    instruction = guidance_of(look_at(cluster)).instruction
    assert (instruction.sentence, instruction.rating) == ("Update and restart NODE1", Rating.IN_PROGRESS)


def test_vm_that_the_plan_stops_may_be_off():
    cluster = on_san()
    STOPPED(cluster)
    assert (
        guidance_of(look_at(cluster, frozenset([cluster.vms[0].guid.lower()]))).instruction.rating is not Rating.WARNING
    )


def test_restart_waits_until_all_drives_are_in_maintenance_mode():
    cluster = on_pool()
    pool(partly_in_maintenance=(0,))(cluster)
    guidance = guidance_of(look_at(cluster))
    unmet = [item.title for item in guidance.of_present.conditions if not item.is_met]
    assert (guidance.instruction.asks_for_restart, unmet) == (False, ["Its drives aren't all in maintenance mode"])


def test_unread_paths_warn_but_do_not_hold_the_night_for_ever():
    cluster = on_san()
    change(cluster, cluster.gaps, gaps=(FactGap(Topic.VOLUME_ACCESS, GapCause.FAILED, nodes=(1,)),))
    instruction = guidance_of(look_at(cluster)).instruction
    assert (instruction.asks_for_restart, instruction.rating) == (True, Rating.WARNING)
