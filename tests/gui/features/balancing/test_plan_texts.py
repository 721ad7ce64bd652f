"""What is said of unusual plans: moves that are left out, temporary moves, and emptied nodes."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.results.assessment import WHOLE_CLUSTER, Aspect, Assessment, Statement
from hvgui.cluster.results.balance_plan import BalancePlan, LeftOut, NodeBalance, PlannedMove
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.features.balancing.balance.expected_cluster import ExpectedCluster
from hvgui.gui.features.balancing.balance.plan_texts import nothing_to_move, plan_brief
from hvgui.gui.model.bridge import Bridge
from hvgui.lab.forecasts.judge import judge
from hvgui.lab.forecasts.nodes.balancing import caveats_of_plan
from tests.harness.clusters.small_cluster import small_record, small_vm

WHY = "the target node doesn't have enough memory at that time"


def plan_over(cluster: Cluster, *, policy: Policy = Policy.SPREAD, moves: int = 2, left_out: int = 1) -> BalancePlan:
    """The first VMs go to the next node; others are left out. The last node becomes empty."""
    vms = list(cluster.vms.values())
    rows = tuple(NodeBalance(node, 9, 8, 0.5, 0.4, 0.3, 0.2, True, True) for node in cluster.nodes)
    return BalancePlan(
        policy,
        tuple(
            PlannedMove(vm.id, vm.owner, NodeId((vm.owner + 1) % 3), 1 + number, 20.0, 0.1, 2**32, number == 0)
            for number, vm in enumerate(vms[:moves])
        ),
        tuple(LeftOut(vm.id, vm.owner, NodeId((vm.owner + 1) % 3), WHY) for vm in vms[moves : moves + left_out]),
        1.0,
        0.25,
        rows,
        40.0,
        (NodeId(2),) if policy is Policy.PACK else (),
    )


def judged(cluster: Cluster, plan: BalancePlan) -> Brief:
    return judge(Harm(caveats=tuple(caveats_of_plan(cluster, plan))), plan.assessment, plan_brief(cluster, plan))


def test_skipped_vms_are_listed_with_their_reasons(office_bridge: Bridge) -> None:
    cluster = office_bridge.cluster
    plan = plan_over(cluster)
    stay = plan.left_out[0]
    details = {detail.link: detail.lines for detail in plan_brief(cluster, plan).details}
    assert details["Not moved"] == (f"{cluster.vms[stay.vm].name} to {cluster.nodes[stay.target].name}: {WHY}.",)
    assert "9 → 8 VMs, memory 50 % → 40 %, processors 30 % → 20 %." in details["Before and after"][0]


def test_answer_explains_when_all_vms_are_skipped(office_bridge: Bridge) -> None:
    brief = plan_brief(office_bridge.cluster, plan_over(office_bridge.cluster, moves=0))
    said, tone = brief.summary, brief.rating
    assert said.startswith("No VM can be moved now. ")
    assert WHY in said
    assert tone is Rating.WARNING


def test_packing_names_the_nodes_that_will_be_empty(office_bridge: Bridge) -> None:
    plan = plan_over(office_bridge.cluster, policy=Policy.PACK, left_out=0)
    name = office_bridge.cluster.nodes[NodeId(2)].name
    assert f"will be empty and can be turned off: {name}." in plan_brief(office_bridge.cluster, plan).text
    assert plan_brief(office_bridge.cluster, plan).summary.startswith("1 node can be emptied. ")
    assert plan_brief(office_bridge.cluster, replace(plan, moves=())).sentence.startswith("The VMs already run")


def test_clusters_in_which_nothing_can_be_moved() -> None:
    record = small_record((small_vm(0), small_vm(1, 1)))
    assert nothing_to_move(Cluster(record)) == ""
    down = tuple(replace(node, state=NodeState.DOWN) for node in record.nodes)
    assert "No node of TEST is up" in nothing_to_move(Cluster(replace(record, nodes=down)))
    paused = tuple(replace(node, state=NodeState.PAUSED) for node in record.nodes)
    assert "All nodes are paused" in nothing_to_move(Cluster(replace(record, nodes=paused)))


def test_differences_from_the_plan_are_listed() -> None:
    record = small_record((small_vm(0), small_vm(1, 1)), nodes=3)
    cluster = Cluster(record)
    expected = ExpectedCluster(cluster)
    assert expected.differences(cluster) == ()
    cluster.put(replace(cluster.vms[VmId(0)], owner=NodeId(2)))
    assert expected.differences(cluster) == ("VM00 is on NODE3.",)
    assert expected.differences(cluster, balanced=[VmId(0)]) == ()
    cluster.put(replace(cluster.nodes[NodeId(1)], state=NodeState.PAUSED))
    cluster.put(small_vm(7, 2))
    cluster.remove_vm(VmId(1))
    assert expected.differences(cluster) == (
        "NODE2 is paused.",
        "VM00 is on NODE3.",
        "VM01 was deleted.",
        "VM07 is running on NODE3.",
    )


@pytest.mark.parametrize("state_before", [None, NodeState.DOWN, NodeState.PAUSED])
def test_a_node_that_comes_into_service_is_no_difference(state_before: NodeState | None) -> None:
    record = small_record((small_vm(0), small_vm(1, 1)), nodes=3)
    third = () if state_before is None else (replace(record.nodes[2], state=state_before),)
    links = tuple(link for link in record.links if link.node != 2)
    expected = ExpectedCluster(Cluster(replace(record, nodes=(*record.nodes[:2], *third), links=links, paths=())))
    cluster = Cluster(record)
    assert expected.differences(cluster) == ()
    if state_before is not NodeState.PAUSED:
        cluster.put(replace(cluster.vms[VmId(0)], owner=NodeId(2)))
        assert expected.differences(cluster) == (), "a VM may fail back to it"


def test_plan_that_costs_n_minus_1_capacity_leads_with_that(office_bridge: Bridge) -> None:
    cluster, plan = office_bridge.cluster, plan_over(office_bridge.cluster, left_out=0)
    rows = tuple(replace(row, covered_before=True, covered_after=row.node != 0) for row in plan.nodes)
    brief = judged(cluster, replace(plan, nodes=rows, score_before=0.2, score_after=0.3))
    name = cluster.nodes[NodeId(0)].name
    assert brief.sentence == f"The cluster will no longer survive the failure of {name}."
    assert "The load will be less even." in brief.text
    assert brief.rating is Rating.WARNING


@pytest.mark.parametrize("was_covered", [False, True])
def test_missing_capacity_says_whether_the_plan_costs_it(office_bridge: Bridge, was_covered: bool) -> None:
    plan = plan_over(office_bridge.cluster)
    first = replace(plan.nodes[0], covered_before=was_covered, covered_after=False)
    statement = Statement(
        Aspect.N_MINUS_1, Rating.BAD, "No N-1", "VM stays offline.", "Then VM stays offline.", subject=WHOLE_CLUSTER
    )
    plan = replace(plan, nodes=(first, *plan.nodes[1:]), assessment=Assessment((statement,), "no"))
    brief = judged(office_bridge.cluster, plan)
    assert brief.rating is (Rating.WARNING if was_covered else Rating.GOOD)
    assert ("It has none without the plan either." in brief.text) is not was_covered
    assert "VM stays offline." in brief.text
