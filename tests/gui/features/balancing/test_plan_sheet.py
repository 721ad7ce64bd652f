"""The plan sheet for unusual plans: moves that are left out, temporary moves, and emptied nodes."""

from __future__ import annotations

import csv
from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.results.balance_plan import BalancePlan, LeftOut, NodeBalance, PlannedMove
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.features.balancing.optimize.plan_labels import move_text, nothing_to_move, plan_brief
from hvgui.gui.features.balancing.optimize.plan_run import ExpectedCluster, PlanRun
from hvgui.gui.features.balancing.optimize.plan_sheet import PlanSheet
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from small_cluster import small_record, small_vm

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


@pytest.fixture
def sheet(qtbot: QtBot, office_bridge: Bridge, office_facts: ClusterView) -> Iterator[PlanSheet]:
    parent = QWidget()
    qtbot.addWidget(parent)
    yield PlanSheet(office_bridge, office_facts, parent)


def show(sheet: PlanSheet, bridge: Bridge, plan: BalancePlan) -> PlanRun:
    run = PlanRun(bridge, plan, ExpectedCluster(bridge.cluster))
    sheet.show_plan(bridge.cluster, plan, run.moves, "nothing")
    return run


def test_skipped_vms_have_their_own_tab_with_reasons(sheet: PlanSheet, office_bridge: Bridge) -> None:
    cluster = office_bridge.cluster
    plan = plan_over(cluster)
    show(sheet, office_bridge, plan)
    assert sheet.tabs.isTabVisible(1)
    assert sheet.tabs.tabText(1) == "Not moved: 1"
    one = plan.left_out[0]
    words = f"{cluster.vms[one.vm].name} to {cluster.nodes[one.target].name}: {WHY}."
    assert sheet.left_out.item(0).text() == words
    show(sheet, office_bridge, replace(plan, left_out=()))
    assert not sheet.tabs.isTabVisible(1)


def test_verdict_explains_when_all_vms_are_skipped(office_bridge: Bridge) -> None:
    brief = plan_brief(office_bridge.cluster, plan_over(office_bridge.cluster, moves=0))
    said, tone = brief.sentence, brief.rating.value
    assert said.startswith("No virtual machine can be moved now: ")
    assert WHY in said
    assert tone == "warning"


def test_packing_names_the_nodes_that_will_be_empty(sheet: PlanSheet, office_bridge: Bridge) -> None:
    plan = plan_over(office_bridge.cluster, policy=Policy.PACK, left_out=0)
    show(sheet, office_bridge, plan)
    name = office_bridge.cluster.nodes[NodeId(2)].name
    assert sheet.tabs.tabText(1) == "Empty nodes"
    assert sheet.left_out.item(0).text() == f"These nodes will be empty and can be turned off: {name}."
    assert plan_brief(office_bridge.cluster, plan).sentence.startswith(
        "1 node will be empty. This takes 2 live migrations in 2 rounds"
    )
    assert plan_brief(office_bridge.cluster, replace(plan, moves=())).sentence.startswith(
        "The virtual machines already run"
    )


def test_move_that_only_makes_room_is_labeled(office_bridge: Bridge) -> None:
    moves = plan_over(office_bridge.cluster).moves
    assert move_text(office_bridge.cluster, moves[0]).endswith("before it moves on")
    assert not move_text(office_bridge.cluster, moves[1]).endswith("before it moves on")


def test_selection_survives_sorting_and_filtering(sheet: PlanSheet, office_bridge: Bridge) -> None:
    run = show(sheet, office_bridge, plan_over(office_bridge.cluster, moves=6))
    sheet.view.setCurrentIndex(sheet.moves.index(2, 0))
    (chosen,) = sheet.view.chosen_rows()
    sheet.view.sortByColumn(1, Qt.SortOrder.DescendingOrder)
    assert sheet.view.chosen_rows() == (chosen,)
    names = [one.name for one in sheet.moves.rows]
    assert names == sorted(names, reverse=True)
    sheet.filter.setText(chosen.name)
    assert {one.name for one in sheet.moves.rows} == {chosen.name}
    sheet.filter.setText("no such thing")
    assert sheet.moves.rowCount() == 0
    assert len(run.moves) == 6


def test_moves_are_exported_or_an_error_is_shown(
    sheet: PlanSheet, office_bridge: Bridge, tmp_path: Path, qtbot: QtBot
) -> None:
    show(sheet, office_bridge, plan_over(office_bridge.cluster))
    with qtbot.waitSignal(sheet.said):
        sheet.save_moves(tmp_path / "moves.csv")
    rows = list(csv.DictReader((tmp_path / "moves.csv").read_text(encoding="utf-8-sig").splitlines()))
    assert [row["on_the_way"] for row in rows] == ["yes", "no"]
    with qtbot.waitSignal(sheet.said) as failed:
        sheet.save_moves(tmp_path / "nowhere" / "moves.csv")
    assert failed.args is not None
    assert "Can't write" in failed.args[0]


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
    assert expected.differences(cluster, under_way=[VmId(0)]) == ()
    cluster.put(replace(cluster.nodes[NodeId(1)], state=NodeState.PAUSED))
    cluster.put(small_vm(7, 2))
    cluster.remove_vm(VmId(1))
    assert expected.differences(cluster) == (
        "NODE2 is paused.",
        "VM00 is on NODE3.",
        "VM01 was deleted.",
        "VM07 is running on NODE3.",
    )
    expected.take(cluster)
    assert expected.differences(cluster) == ()


def test_verdict_begins_with_the_n_minus_1_capacity_that_a_plan_costs(office_bridge: Bridge) -> None:
    cluster, plan = office_bridge.cluster, plan_over(office_bridge.cluster, left_out=0)
    rows = tuple(replace(row, covered_before=True, covered_after=row.node != 0) for row in plan.nodes)
    brief = plan_brief(cluster, replace(plan, nodes=rows, score_before=0.2, score_after=0.3))
    name = cluster.nodes[NodeId(0)].name
    assert brief.sentence.startswith(f"The cluster will no longer survive the failure of {name}. The load will be less")
    assert brief.rating.value == "warning"
