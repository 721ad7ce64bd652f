"""What Drain lists as checked agrees with its answer."""

from pathlib import Path

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.features.nodes.drain.job import DrainDraft
from hvgui.lab.drafts.draft import CheckedRequest, Draft, solve_first
from hvgui.requests.core.problems import Problem
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.inventories.barely_read import barely_read, barely_read_record
from tests.harness.request_cases.endangered_requests import AILMENTS


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    inventory = barely_read()
    del inventory["hosts"][2], inventory["vms"][-1]
    return Cluster(barely_read_record(tmp_path, inventory))


def test_checks_give_no_all_clear_when_another_node_is_unread(cluster: Cluster) -> None:
    lines = DrainDraft(checks=(CheckedRequest(DrainNode(NodeId(1)), ()),)).what_was_checked(cluster).lines
    assert "This forecast isn't certain, because HV3 couldn't be read." in lines
    assert not any("all checks passed" in line for line in lines)


@pytest.mark.parametrize("fault", ["role-locked", "pass-through", "chain-broken", "missing-iso"])
def test_fault_of_a_vm_only_puts_the_drain_of_its_own_node_in_doubt(fault: str) -> None:
    _, cluster = AILMENTS[fault].clusters()
    for node in cluster.nodes:
        lines = DrainDraft(nodes=(node,)).what_was_checked(cluster).lines
        assert any("Kessel" in line for line in lines) is (node == NodeId(0))


def test_button_names_the_vm_that_has_to_be_read(cluster: Cluster) -> None:
    (vm,) = (cluster.vms[vm] for vm in cluster.vms_on(NodeId(2)))
    request = TakeSnapshot(vm.id)
    unread = Draft(checks=(CheckedRequest(request, request.check(cluster)),), obstacle=solve_first())
    assert unread.obstacle_text(cluster) == f"The lab can't simulate this until {vm.name} is read."
    refusal = CheckedRequest(request, (Problem("busy", "It's busy."),))
    assert Draft(checks=(*unread.checks, refusal), obstacle=solve_first()).obstacle_text(cluster) == solve_first()
