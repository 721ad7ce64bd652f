"""Forecasts and dialogs tell the findings that the simulation runs without, in Health's words and in view."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.balancing.drain_and_fill import DAMAGED_CHAIN
from hvgui.engine.new_world import new_world
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.forecasts.nodes.balancing import Wish, plan_balance_for_cluster
from hvgui.lab.health.check import findings_of, validate
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.messages.frames import Forecast
from hvgui.lab.validation.running import ALL_TESTS, ValidationPlan
from hvgui.requests.core.problems import KnownFault
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import FailPlace
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.shutdown import ShutDownNode
from hvgui.requests.vms.lifecycle import ResetVm, ShutDownVm
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.inventories.dormant_faults import setting
from tests.harness.inventories.fault_product import imported, spoiled
from tests.harness.request_cases.endangered_requests import AILMENTS

KESSEL = VmId(0)
HV1, HV2 = NodeId(0), NodeId(1)


def forecast_in(cluster: Cluster, request: Request) -> Forecast:
    return forecast(new_world(cluster.record(), seed=1), request, runs=1, clock=lambda: 0.0)


def warning_of(cluster: Cluster, kind: str) -> str:
    (problem,) = (problem for problem in ResetVm(KESSEL).check(cluster) if problem.code == kind)
    return str(problem)


@pytest.mark.slow(but=["chain-broken"])
@pytest.mark.parametrize("kind", ["chain-broken", "checkpoint-failed", "missing-iso"])
def test_failure_warns_of_what_endangers_the_starts(kind: str) -> None:
    _, cluster = AILMENTS[kind].clusters()
    result = forecast_in(cluster, CrashNode(HV1))
    assert result.brief is not None
    assert warning_of(cluster, kind) in map(str, CrashNode(HV1).check(cluster))
    assert list(map(str, result.problems)).count(warning_of(cluster, kind)) == 1
    assert warning_of(cluster, kind) in result.brief.text.splitlines()
    assert result.brief.sentence == warning_of(cluster, kind)
    assert result.brief.rating is Rating.WARNING
    assert "None stays offline" not in result.brief.text


def test_failure_of_a_rack_warns_too() -> None:
    _, cluster = AILMENTS["chain-broken"].clusters()
    cluster.put(replace(cluster.nodes[HV1], rack="Left"))
    assert warning_of(cluster, "chain-broken") in map(str, FailPlace(rack="Left").check(cluster))


@pytest.mark.slow
def test_failure_of_another_node_stays_quiet() -> None:
    _, cluster = AILMENTS["chain-broken"].clusters()
    assert [
        problem for problem in forecast_in(cluster, CrashNode(HV2)).problems if isinstance(problem, KnownFault)
    ] == []


@pytest.mark.slow
@pytest.mark.parametrize("request_", [DrainNode(HV1), StopClusterService(HV1), ShutDownNode(HV1)])
def test_critical_finding_leads_the_forecast_of_a_drain(request_: Request) -> None:
    _, cluster = AILMENTS["chain-broken"].clusters()
    brief = forecast_in(cluster, request_).brief
    assert brief is not None
    assert warning_of(cluster, "chain-broken") in brief.text.splitlines()[:3]
    assert brief.rating is Rating.WARNING


def test_restart_for_memory_gives_the_advice_for_a_running_vm() -> None:
    _, cluster = AILMENTS["chain-broken"].clusters()
    settings = replace(cluster.vms[KESSEL].memory.settings, buffer_percent=30)
    problems = RestartWithMemory(KESSEL, settings).try_on(cluster.fork())
    assert [str(problem) for problem in problems if isinstance(problem, KnownFault)] == [
        warning_of(cluster, "chain-broken")
    ]


def test_checkpoint_on_a_full_volume_warns_once() -> None:
    cluster = imported(spoiled())
    for volume in list(cluster.volumes.values()):
        cluster.put(replace(volume, size_bytes=4000 * GIB, used_bytes=3960 * GIB))
    assert [problem.code for problem in TakeSnapshot(KESSEL).check(cluster)] == ["can-fill"]


def test_shutdown_of_a_guest_that_has_stopped_answering_warns() -> None:
    inventory = spoiled()
    setting("vms.0", Heartbeat="LostCommunication")(inventory)
    assert [problem.code for problem in ShutDownVm(KESSEL).check(imported(inventory))] == ["no-heartbeat"]


@pytest.mark.parametrize("emptied", [frozenset(), frozenset({HV1})])
def test_balance_plan_says_that_damaged_chains_keep_vms_in_place(emptied: frozenset[NodeId]) -> None:
    _, cluster = AILMENTS["chain-broken"].clusters()
    protection = cluster.vms[KESSEL].protection
    for vm in list(cluster.vms.values()):
        cluster.put(replace(vm, owner=HV1, protection=protection))
    in_use_bytes = sum(vm.memory_bytes for vm in cluster.vms.values())
    cluster.put(replace(cluster.nodes[HV1], memory_bytes=3 * in_use_bytes))
    plan = plan_balance_for_cluster(cluster, Wish(emptied=emptied))
    assert [stay.reason for stay in plan.left_out if stay.vm == KESSEL] == [DAMAGED_CHAIN]


def test_even_cluster_with_a_damaged_chain_is_still_balanced() -> None:
    _, cluster = AILMENTS["chain-broken"].clusters()
    assert plan_balance_for_cluster(cluster, Wish(skips_small_gains=True)).left_out == ()


def test_validate_and_health_give_a_failed_role_the_same_advice() -> None:
    cluster = imported(spoiled())
    cluster.put(replace(cluster.vms[KESSEL], state=VmState.CRITICAL, is_failed=True, assigned_bytes=0))
    (of_health,) = (finding for finding in findings_of(HealthEvidence(cluster)) if finding.key == "vms-unavailable")
    tests = tuple(test for test in ALL_TESTS if test.title == "Validate Resource Status")
    assert of_health.fix.advice in repr(validate(cluster, ValidationPlan(tests)))
