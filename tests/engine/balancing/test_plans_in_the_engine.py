"""Plans that the engine runs: no step is refused or fails, and the forecasts hold."""

import pytest
from hypothesis import HealthCheck, example, given, settings
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import VirtualSwitch
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.balance_plan import BalancePlan
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.balancing.planner import Wish, plan
from hvgui.engine.balancing.score import usual_loads
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.clusters.random_clusters import SEEDS, random_cluster
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.engine_world import CLIENTS, Lab, guest
from tests.harness.long_form import short_or_long

PATIENT = settings(max_examples=short_or_long(12, 40), deadline=None, suppress_health_check=[HealthCheck.too_slow])


def spread_over(nodes: int, *vms: VirtualMachine) -> ClusterRecord:
    return small_record(vms, nodes)


def plan_of(record: ClusterRecord, wish: Wish | None = None) -> BalancePlan:
    lab = Lab(record)
    return plan(lab.world.cluster, usual_loads(lab.world.cluster), wish)


def run_plan(record: ClusterRecord, made: BalancePlan) -> Lab:
    lab = Lab(record)
    for number in range(1, made.rounds + 1):
        for move in made.round_of(number):
            outcome = lab.ask(LiveMigrate(vm=move.vm, to=move.target, queue=True))
            assert not any(problem.code == "will-wait" for problem in outcome.problems)
        lab.until_quiet()
    assert {task.state for task in lab.sink.tasks} <= {TaskState.SUCCEEDED}
    return lab


@pytest.mark.slow
@PATIENT
@given(SEEDS)
def test_every_plan_step_is_possible(seed: int) -> None:
    record = random_cluster(seed)
    for policy in Policy:
        made = plan_of(record, Wish(policy=policy))
        lab = run_plan(record, made)
        for row in made.nodes:
            assert len(lab.world.cluster.vms_on(row.node)) == row.vms_after
        assert plan_of(record, Wish(policy=policy)) == made


@pytest.mark.slow
@PATIENT
@given(SEEDS)
@example(815)  # separates two VMs, which costs balance
def test_plan_keeps_its_guarantees(seed: int) -> None:
    record = random_cluster(seed)
    made = plan_of(record)
    paused = {node.id for node in record.nodes if not node.takes_vms}
    if not any(move.source in paused for move in made.moves) and not made.left_out:
        apart = [(vm.owner, name) for vm in record.vms for name in vm.anti_affinity]
        assert made.score_after <= made.score_before + 1e-9 or len(set(apart)) < len(apart)
        assert all(row.covered_after or not row.covered_before for row in made.nodes)
    vms = {vm.id: vm for vm in record.vms}
    for move in made.moves:
        vm = vms[move.vm]
        assert move.target not in paused
        assert vm.possible_owners is None or move.target in vm.possible_owners
        assert vm.highly_available


def test_forecast_of_each_move_matches_the_engine() -> None:
    record = spread_over(3, *(small_vm(number, 0, gigabytes=2) for number in range(6)))
    made = plan_of(record)
    lab = run_plan(record, made)
    assert made.moves
    results = {task.vm: task.result for task in lab.sink.tasks}
    for move in made.moves:
        result = results[move.vm]
        assert result is not None
        assert move.seconds == pytest.approx(result.duration_seconds, rel=0.01)
        assert move.blackout_seconds == pytest.approx(result.blackout_seconds, rel=0.02)


def test_packed_cluster_has_empty_nodes_and_still_survives_a_node_failure() -> None:
    record = spread_over(5, *(small_vm(number, number % 5, gigabytes=2) for number in range(20)))
    made = plan_of(record, Wish(policy=Policy.PACK))
    lab = run_plan(record, made)
    assert len(made.emptied) >= 2
    assert all(not lab.world.cluster.vms_on(node) for node in made.emptied)
    assert all(row.covered_after for row in made.nodes if row.node not in made.emptied)


def test_pack_policy_leaves_empty_nodes_empty() -> None:
    record = spread_over(4, *(small_vm(number, 0 if number < 6 else 1, gigabytes=2) for number in range(8)))
    made = plan_of(record, Wish(policy=Policy.PACK))
    assert made.moves == ()
    assert set(made.emptied) == {2, 3}
    single = plan_of(record, Wish(policy=Policy.PACK, least_nodes=1, keep_covered=False))
    assert {move.target for move in single.moves} <= {NodeId(0)}


def test_node_to_be_emptied_spreads_its_vms_evenly() -> None:
    record = spread_over(3, *(small_vm(number, 0, gigabytes=2) for number in range(4)))
    made = plan_of(record, Wish(emptied=frozenset({NodeId(0)})))
    after = Cluster(run_plan(record, made).world.cluster.record())
    assert not after.vms_on(NodeId(0))
    assert len(after.vms_on(NodeId(1))) == len(after.vms_on(NodeId(2))) == 2


def test_emptying_a_node_can_cost_n_minus_1_capacity() -> None:
    record = spread_over(3, *(small_vm(number, number % 3, gigabytes=4) for number in range(12)))
    made = plan_of(record, Wish(emptied=frozenset({NodeId(2)})))
    assert all(row.covered_before for row in made.nodes)
    assert [row.covered_after for row in made.nodes[:2]] == [False, False]


def test_unmovable_vm_stays() -> None:
    vms = [replace(small_vm(number, 0), highly_available=number != 0) for number in range(4)]
    made = plan_of(spread_over(2, *vms), Wish(stay=frozenset({vms[1].id})))
    assert made.moves
    assert {move.vm for move in made.moves} <= {vms[2].id, vms[3].id}


def test_vms_of_one_anti_affinity_class_stay_apart() -> None:
    vms = [small_vm(number, 0) for number in range(5)] + [small_vm(5, 1)]
    vms = [replace(vm, anti_affinity=("sql",)) if vm.id in (0, 5) else vm for vm in vms]
    assert {move.vm for move in plan_of(spread_over(2, *vms)).moves} == {1, 2}
    freely = [replace(vm, anti_affinity=()) for vm in vms]
    assert {move.vm for move in plan_of(spread_over(2, *freely)).moves} == {0, 1}


def test_vms_are_balanced_only_to_nodes_with_their_virtual_switch() -> None:
    record = spread_over(3, *(guest(number) for number in range(4)))
    lacking = VirtualSwitch("Clients", network=CLIENTS, nodes=(NodeId(0), NodeId(1)))
    wish = Wish(emptied=frozenset({NodeId(0)}))
    assert {move.target for move in plan_of(record, wish).moves} == {NodeId(1), NodeId(2)}
    made = plan_of(replace(record, switches=(lacking,)), wish)
    assert [move.target for move in made.moves] == [NodeId(1)] * 4
