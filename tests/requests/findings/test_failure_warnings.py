"""Partitions and failures of storage warn of what they stop, and a warning offers the fix of its finding."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.vm_settings import StopAction
from hvgui.cluster.records.vms import memory_file_volume
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.ids import NodeId
from hvgui.engine import run
from hvgui.engine.state.world import Silent
from hvgui.lab.health.check import first_look
from hvgui.requests.conditions.checked import fix_of_health
from hvgui.requests.failover.quorum import FailWitnessShare
from hvgui.requests.network.cluster_networks import PartitionNetwork
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.lifecycle import SaveVm
from tests.harness.answers.every_place import drawn_inventory, lab_of
from tests.harness.request_cases.endangered_requests import AILMENTS

FIRST, SECOND, THIRD, FOURTH = map(NodeId, range(4))


@pytest.mark.parametrize(
    ("groups", "code"),
    [
        (((FIRST,),), "nodes-cut-off"),
        (((FIRST, SECOND),), "nodes-cut-off"),
        (((FIRST,), (SECOND,), (THIRD,)), "stops-cluster"),
    ],
)
def test_partition_warns_of_the_nodes_that_really_drop_out(
    groups: tuple[tuple[NodeId, ...], ...], code: str, tmp_path: Path
) -> None:
    lab = lab_of(drawn_inventory(0, 4, []), tmp_path)
    cluster = lab.world.cluster
    (warning,) = run.apply(lab.world, PartitionNetwork(groups), Silent()).problems
    assert warning.code == code
    lab.run(minutes=1)
    up = [node.name for node in cluster.nodes.values() if node.is_up]
    if code == "stops-cluster":
        assert up == []
    else:
        assert [node.name for node in cluster.nodes.values() if node.name not in warning.message] == up


def test_partition_of_one_of_several_networks_is_silent() -> None:
    cluster = Lab.sample("small-business").world.cluster
    for network in cluster.networks:
        assert PartitionNetwork(((FIRST,),), network).check(cluster) == ()


def test_failure_of_the_witness_warns_only_if_it_stops_the_cluster(tmp_path: Path) -> None:
    lab = lab_of(drawn_inventory(0, 2, []), tmp_path)
    assert FailWitnessShare().check(lab.world.cluster) == ()
    lab.crash(lab.world.cluster.nodes[SECOND].name)
    (warning,) = run.apply(lab.world, FailWitnessShare(), Silent()).problems
    assert warning.code == "stops-cluster"
    assert not quorum_status(lab.world.cluster).active


@pytest.mark.parametrize(("stop", "codes"), [(StopAction.SHUT_DOWN, ["volume-full"]), (StopAction.SAVE, [])])
def test_saving_warns_of_a_full_volume_unless_the_space_is_reserved(stop: StopAction, codes: list[str]) -> None:
    cluster = AILMENTS["volume-full"].clusters()[1]
    vm = next(vm for vm in cluster.vms.values() if vm.is_running and memory_file_volume(vm) == 0)
    cluster.put(replace(vm, automatic=replace(vm.automatic, stop=stop)))
    assert [problem.code for problem in SaveVm(vm.id).check(cluster)] == codes


def test_warning_has_the_button_of_its_finding() -> None:
    cluster = AILMENTS["drive-failing"].clusters()[1]
    request = DrainNode(FIRST)
    (warning,) = (problem for problem in request.check(cluster) if problem.code == "drive-failing")
    report = first_look(cluster)
    (finding,) = (finding for finding in report.findings if finding.kind == "drive-failing")
    fix = fix_of_health(cluster, request, warning, report)
    assert fix is not None
    assert (fix.label, fix.first) == (f"Replace ({finding.objects[0].name})", finding.fix.requests)
