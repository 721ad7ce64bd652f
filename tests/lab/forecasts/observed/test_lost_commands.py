"""A job answers for each command that it takes from VMs, except on a node that it takes out."""

import pytest

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.afterward import CANNOT_START_AGAIN
from hvgui.lab.forecasts.observed import lost_commands
from hvgui.lab.forecasts.observed.lost_commands import find_lost_commands
from hvgui.requests.core.problems import Problem
from tests.harness.clusters.changed_clusters import NODE1, NODE2, NODE3, change_nodes, cluster_of, vm_on


def stopped_vms(*nodes: int):
    return cluster_of(*(vm_on(node, row, state=VmState.OFF, highly_available=False) for row, node in enumerate(nodes)))


@pytest.mark.parametrize(("taken_out", "vms"), [((), [(0, 1)]), ((NODE2,), [(1,)]), ((NODE2, NODE3), [])])
def test_start_is_not_missed_on_a_node_that_is_taken_out(taken_out, vms) -> None:
    before = stopped_vms(NODE2, NODE3, NODE1)
    after = change_nodes(before.fork(), NODE2, NODE3, state=NodeState.DOWN)

    assert [answer.vms for answer in find_lost_commands(before, after, (), taken_out)] == vms


def test_each_cause_has_a_warning_that_names_its_vms(monkeypatch) -> None:
    before = stopped_vms(0, 0, 0)
    after = before.fork()
    causes = ("switch", "file", "switch")

    def refusal(_, cluster, vm):
        return Problem(causes[vm.id], f"It lacks a {causes[vm.id]}.") if cluster is after else None

    monkeypatch.setattr(lost_commands, "_find_refusal", refusal)

    of_two, of_one = find_lost_commands(before, after, ())

    assert {of_two.code, of_one.code} == {CANNOT_START_AGAIN}
    assert (of_two.vms, of_two.subject, of_two.foretold_as[0], of_two.names) == ((0, 2), "VM00 and VM02", "switch", ())
    assert (of_one.vms, of_one.subject, of_one.foretold_as[0], of_one.names) == ((1,), "VM01", "file", ("system",))
