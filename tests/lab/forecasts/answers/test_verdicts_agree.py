"""Forecasts, the overview, What if, plans, the report, sizing and JSON share one assessment, and hide no problems."""

import json
import random
from collections import Counter
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import AutoBalancer, BalancerMode
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.storage import POOL_NOT_SIMULATED
from hvgui.cluster.records.vm_settings import Clients, NetworkAdapter
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.releases.profiles import profile_named
from hvgui.cluster.results.assessment import Aspect, Assessment
from hvgui.cluster.results.balance_plan import BalancePlan
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import VerdictValue
from hvgui.cluster.results.what_if import WhatIfReport
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.balancing.planner import Wish
from hvgui.engine.balancing.population import population
from hvgui.engine.balancing.score import usual_loads
from hvgui.engine.balancing.search import ChangingOwners
from hvgui.engine.balancing.spare_guard import NMinus1Capacity
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.exchange.building.samples import sample
from hvgui.exchange.imports.copy_plan import CopyChoices
from hvgui.exchange.imports.copy_planning import CopyPlanning, Guids
from hvgui.exchange.tables.sized_lab import build_sized_lab
from hvgui.exchange.tables.sizing import calculate_sizing, propose_node_count
from hvgui.exchange.tables.sizing_plan import NewNodes, SizingPlan
from hvgui.exchange.tables.table import ListedInventory, ListedVm
from hvgui.gui.details.failure_forecast import failure_forecast_of
from hvgui.gui.features.balancing.balance.plan_texts import plan_brief
from hvgui.gui.features.health.what_if.answer import badness_of
from hvgui.gui.features.overview.top_line import assess as overview_verdicts
from hvgui.lab.forecasts.forecast import forecast, forecast_of
from hvgui.lab.forecasts.judge import judge
from hvgui.lab.forecasts.nodes.balancing import plan_balance, request_for_move
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.lab.forecasts.reduced_world import reduced_state
from hvgui.lab.messages.frames import Forecast
from hvgui.lab.what_if.analysis import crashes_of, fault_domain_cases, report_of, up_nodes
from hvgui.lab.what_if.trial import remaining_capacity, run_trial
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.core.request import Request
from hvgui.requests.failover_rules import n_minus_1
from hvgui.requests.failover_rules.n_minus_1 import SpareCapacity
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.network.cluster_networks import CutLink, PartitionNetwork
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.verdicts import one_more_vm
from hvgui.requests.verdicts.assessment import assess, worsened
from hvgui.requests.vms.correct_size_and_writes import CorrectVmSize
from hvgui.requests.vms.settings import SetNotes
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.clusters.random_clusters import random_cluster
from tests.harness.clusters.small_cluster import small_record, small_vm

MEDIUM, SMALL = "todays-business", "small-business"


def forecast_tone(found: Forecast) -> Rating:
    assert found.brief is not None
    return found.brief.rating


def plan_verdict(cluster: Cluster, plan: BalancePlan) -> tuple[str, Rating]:
    brief = judge(plan.harm, plan.assessment, plan_brief(cluster, plan))
    return brief.text, brief.rating


def _troubles(assessment: Assessment) -> set[tuple[Aspect, str]]:
    return {(one.aspect, one.subject) for one in assessment.troubles}


def _drained(name: str, node: str) -> Lab:
    lab = Lab.sample(name)
    lab.drain(node)
    lab.run_until_idle()
    return lab


def _small(*sizes: tuple[int, int], nodes: int = 3) -> ClusterRecord:
    """Build a cluster from VM sizes in GB by node. Each node has 30 GB for VMs."""
    return small_record(tuple(small_vm(vm, node, gigabytes=size) for vm, (node, size) in enumerate(sizes)), nodes)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "node", "full"), [(MEDIUM, "HOST1", "HOST2"), (SMALL, "HV01", "HV03")])
def test_forecast_what_if_and_overview_agree_on_a_drain(name: str, node: str, full: str) -> None:
    lab = Lab.sample(name)
    foretold = lab.forecast("drain-node", node=node)
    assert (foretold.result, forecast_tone(foretold)) == ("succeeded", Rating.WARNING)
    assert f"{full} will be low on memory" in foretold.message
    assert "DC01 and DC02 will run together" in foretold.message
    assert "Assumed: nothing else changes" in foretold.consequences.basis

    outcome = next(one for one in lab.what_if().outcomes if one.case.kind.value == "drain")
    placement = foretold.consequences.without(Aspect.N_MINUS_1, Aspect.CLIENTS)
    assert _troubles(Assessment(outcome.troubles)) == _troubles(placement)
    assert outcome.value is VerdictValue.AT_A_PRICE

    after = _drained(name, node)
    after.run(seconds=1)  # The overview's performance data is of whole seconds, and so lacks the last VM to arrive.
    cluster, real = after.world.cluster, after.assess()
    assert _troubles(foretold.consequences.without(Aspect.CLIENTS)) <= _troubles(real)
    shown = overview_verdicts(cluster, metrics_sample(after.world))
    assert [one.rating for one in real.statements if one.aspect is Aspect.QUORUM] == [Rating.GOOD], "So it's not shown."
    assert Counter(one.tone for one in shown) == Counter(one.rating for one in real.without(Aspect.QUORUM).statements)
    for one in real.without(Aspect.NODE_STATE).troubles:
        assert any(verdict.why.startswith(one.sentence) for verdict in shown)


def test_assessment_names_a_busy_node_and_a_site_whose_failure_is_not_survived() -> None:
    cluster = Cluster(sample(MEDIUM))
    found = assess(cluster, {NodeId(1): 1.0})
    page = " ".join((*(one.sentence for one in found.troubles), found.basis))
    assert "HOST2 is overloaded: its CPU usage is 100 %" in page
    assert "sustain the loss of the site North or South" in page
    assert "Not checked: " in page


def _worst_value(report: WhatIfReport) -> VerdictValue:
    """Return the value of the scenario that What if shows first."""
    return max(report.outcomes, key=badness_of).value


@pytest.mark.slow
def test_what_if_is_not_green_when_a_failure_overloads_a_node(capsys: pytest.CaptureFixture[str]) -> None:
    report = Lab.sample(SMALL).what_if(crashes_only=True)
    assert _worst_value(report) is VerdictValue.AT_A_PRICE
    main(["whatif", SMALL, "--crashes-only", "--workers", "0", "--json"])
    told = json.loads(capsys.readouterr().out)
    assert told["assessment"] == json.loads(json.dumps(report.assessment.for_programs()))
    assert told["warnings"] == list(report.warnings)
    assert told["outcomes"][0]["troubles"][0]["subject"] == told["outcomes"][0]["overloaded"][0] == "HV03"
    cluster = Cluster(sample(SMALL))
    in_summary = failure_forecast_of(
        cluster, next(vm for vm in cluster.vms.values() if vm.name == "DC01"), report.outcomes[0]
    )
    assert (in_summary.tone, in_summary.why[:42]) == (Rating.WARNING, "Afterward, DC01 and DC02 run together on H")
    assert _worst_value(Lab(_small((0, 4), (1, 4))).what_if()) is VerdictValue.YES


def test_failure_and_maintenance_report_intermediate_effects() -> None:
    lab = Lab.sample(SMALL)
    crash = lab.forecast("crash-node", node="HV01")
    assert {Aspect.QUORUM, Aspect.MEMORY, Aspect.RULES, Aspect.CLIENTS} <= {
        one.aspect for one in crash.consequences.troubles
    }
    maintenance = Lab(_small((0, 15), (1, 14), nodes=2)).forecast("patch-nodes", restarts=False)
    assert (maintenance.result, forecast_tone(maintenance)) == ("succeeded", Rating.WARNING)
    assert any(one.forecast.startswith("While NODE1 is in maintenance") for one in maintenance.consequences.troubles)


@pytest.mark.slow
def test_drains_of_two_nodes_are_forecast_together() -> None:
    world = new_world(_small((0, 14), (1, 14), (2, 14)), 1)
    drains = (DrainNode(NodeId(0)), DrainNode(NodeId(1)))
    assert [forecast(world, one).result for one in drains] == ["succeeded", "succeeded"]
    assert forecast(world, drains).result != "succeeded"


def test_migration_is_only_blamed_for_what_it_makes_worse() -> None:
    lab = Lab.sample(SMALL)
    request = LiveMigrate(lab.vms["DC01"].id, NodeId(1))
    in_window = forecast_of(reduced_state(lab.world, request), request)
    assert _troubles(in_window.consequences) == {(Aspect.RULES, "class domain controllers")}
    assert "N-1 capacity" in in_window.consequences.not_checked
    lab.live_migrate("DC01", "HV02")
    lab.run_until_idle()
    assert forecast_tone(lab.forecast("live-migrate", vm="WEB03", to="HV01")) is Rating.GOOD


def test_copy_that_costs_n_minus_1_is_not_green() -> None:
    world = new_world(replace(_small((0, 12), (1, 12), nodes=2), profile=profile_named("2022")), 1)
    cluster = world.cluster
    planning = CopyPlanning(
        CopyChoices(sources=(cluster.vms[VmId(0)],), names=("NEW",), then_start=True), cluster, Guids()
    )
    list(planning.steps())
    plan = planning.plan
    answer = preview(saved_world.restore(saved_world.snapshot(world)), PreviewQuestion(plan.requests, ()))
    brief = judge(answer.harm, answer.consequences)
    assert brief.rating.is_trouble
    assert "could no longer sustain a node failure" in brief.text


@pytest.mark.slow
@pytest.mark.parametrize("name", [SMALL, MEDIUM])
def test_best_node_has_the_most_stars(name: str) -> None:
    cluster = Cluster(sample(name))
    for vm in list(cluster.vms.values())[:6]:
        planning = CopyPlanning(CopyChoices(sources=(vm,), names=("NEW",)), cluster, Guids())
        list(planning.steps())
        stars = {one.node: one.stars for one in planning.plan.targets}
        (copy,) = planning.plan.copies
        assert stars[copy.vm.owner] == max(stars.values())


def test_best_node_for_several_migrations_keeps_a_class_apart() -> None:
    lab = Lab.sample(SMALL)
    # HV02 has more memory available, but the other domain controller.
    assert HostRatings(lab.world.cluster).ranked(lab.world.cluster.vms[lab.vms["DC01"].id]) == [2, 1]


@pytest.mark.slow
def test_plan_does_not_work_against_the_cluster_balancer() -> None:
    lab = _drained(MEDIUM, "HOST1")
    lab.resume_node("HOST1")
    lab.run(minutes=11)
    cluster = lab.world.cluster
    assert [cluster.assigned_bytes_on(NodeId(node)) // GIB for node in (0, 1)] == [64, 688]
    plan = plan_balance(lab.world, Wish())
    assert all(move.target != 1 for move in plan.moves)
    assert not plan.assessment.without(Aspect.N_MINUS_1).troubles
    for number in range(1, plan.rounds + 1):
        for move in plan.round_of(number):
            lab.ask(request_for_move(move))
        lab.run_until_idle()
    owners = {vm.id: vm.owner for vm in lab.world.cluster.vms.values()}
    lab.run(minutes=31)
    assert {vm.id: vm.owner for vm in lab.world.cluster.vms.values()} == owners
    assert not lab.assess().about(Aspect.RULES, Aspect.MEMORY)


def test_plan_says_when_the_balancer_will_undo_it() -> None:
    record = replace(_small((0, 9), (0, 9), (1, 8), nodes=2), profile=profile_named("2022"))
    empties = Wish(emptied=frozenset({NodeId(1)}))
    world = new_world(record, 1)
    words, tone = plan_verdict(world.cluster, plan_balance(world, empties))
    assert "will move VMs off NODE1" in words
    assert tone is Rating.WARNING
    world.cluster.put(AutoBalancer(BalancerMode.OFF))
    assert not plan_balance(world, empties).assessment.about(Aspect.BALANCER)


def test_plan_accounts_for_quorum_loss_after_a_failure() -> None:
    lab = Lab(replace(_small((0, 2), (1, 2), nodes=2), quorum=QuorumSettings(QuorumModel.NODE_MAJORITY)))
    plan = lab.balance_plan()
    assert [one.covered_after for one in plan.nodes] == [False, False]
    assert plan.assessment.n_minus_1 == lab.what_if().assessment.n_minus_1 == "no"


def _with_obstacles(seed: int) -> ClusterRecord:
    """Build a small, nearly full cluster with other obstacles to restarting a VM."""
    dice = random.Random(seed)
    nodes = dice.randint(2, 4)
    record = _small(*((vm % nodes, dice.randint(1, 9)) for vm in range(3 * nodes)), nodes=nodes)
    vms = list(record.vms)
    vms[0] = replace(vms[0], priority=dice.choice([Priority.HIGH, Priority.LOW]))
    vms[1] = replace(vms[1], possible_owners=dice.choice([None, None, (NodeId(0), NodeId(1)), (NodeId(1),)]))
    vms[2] = replace(vms[2], priority=dice.choice([Priority.MEDIUM] * 4 + [Priority.NO_AUTO_START]))
    rules = (AffinityRule("apart", AffinityKind.DIFFERENT_NODE, (VmId(3), VmId(4))),) * dice.randint(0, 1)
    return replace(
        record,
        vms=tuple(vms),
        nodes=tuple(replace(node, site="AB"[node.id % 2] * (seed % 2)) for node in record.nodes),
        profile=profile_named(dice.choice(["2012 R2", "2022"] if not rules else ["2022"])),
        affinity=AffinityRules(rules),
        quorum=dice.choice([record.quorum, QuorumSettings(QuorumModel.NODE_MAJORITY)]),
    )


@pytest.mark.slow
def test_answers_without_simulation_match_what_if() -> None:
    answers = []
    for record in (*map(_with_obstacles, range(24)), *map(random_cluster, range(3)), sample(MEDIUM)):
        world = new_world(record, 1)
        spare = SpareCapacity(world.cluster)
        for case in (*crashes_of(up_nodes(world.cluster), 1), *fault_domain_cases(world.cluster)):
            said = spare.without(case.nodes, case.sans)
            assert said.answer in ("unknown", "yes" if run_trial(world, case).is_survived else "no"), (case, said)
            answers.append(said.answer)
    assert min(answers.count("yes"), answers.count("no")) > 4 * answers.count("unknown")


def _not_sustained(cluster: Cluster) -> set[NodeId]:
    spare = SpareCapacity(cluster)
    return {node.id for node in cluster.nodes.values() if node.is_up and spare.without((node.id,)).answer == "no"}


@pytest.mark.slow
def test_host_rating_agrees_with_the_later_assessment_on_n_minus_1() -> None:
    costs = []
    for record in (*map(_with_obstacles, range(24)), *map(random_cluster, range(12))):
        cluster = Cluster(record)
        before, is_covered = _not_sustained(cluster), assess(cluster).n_minus_1 == "yes"
        for vm in [one for one in cluster.vms.values() if one.is_running][:8]:
            for target in (one for one in rate_targets(cluster, vm.id) if one.is_suitable):
                after = cluster.fork()
                after.put(replace(vm, owner=target.node))
                assert set(target.uncovered) == _not_sustained(after) - before, (vm.name, target)
                if target.is_cover_known and is_covered:
                    assert assess(after).n_minus_1 == ("no" if target.uncovered else "yes")
                costs.append(bool(target.uncovered))
    assert min(costs.count(True), costs.count(False)) > 20


def test_host_rating_says_when_n_minus_1_was_not_checked(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = Cluster(_small((0, 12), (1, 14), (2, 14), (0, 14)))
    assert all(one.is_cover_known for one in rate_targets(cluster, VmId(0)))
    monkeypatch.setattr(one_more_vm, "MAX_LOOKED_AT", 0)
    assert not any(one.is_cover_known for one in rate_targets(cluster, VmId(0)))


@pytest.mark.slow(but=["0"])
@pytest.mark.parametrize("seed", range(12))
def test_sizing_and_its_proposal_never_promise_more_than_the_assessment(seed: int) -> None:
    """Without a planned overcommitment, the platform's own limits on virtual processors decide."""
    dice = random.Random(seed)
    vms = tuple(
        ListedVm(
            f"VM{row}", vcpus=dice.choice([2, 4]), memory_bytes=dice.choice([1, 1, 2] if seed % 2 else [1, 20]) * GIB
        )
        for row in range(dice.randint(20, 40))
    )
    nodes = NewNodes(dice.randint(2, 6), "xeon-e5540", 1, 128 * GIB)
    listed = ListedInventory("table", vms)
    plan = SizingPlan(profile=dice.choice(["2008 R2", "2022"]), new_nodes=nodes, vcpus_per_core=0)
    enough = replace(plan, new_nodes=replace(nodes, count=propose_node_count(listed, plan).count))
    assert calculate_sizing(listed, enough).n_minus_1 == "yes"
    for one in (plan, enough):
        if calculate_sizing(listed, one).n_minus_1 == "yes":
            assert assess(Cluster(build_sized_lab(listed, one).record)).n_minus_1 == "yes"


@pytest.mark.slow
def test_table_json_has_one_answer_on_n_minus_1(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    table = tmp_path / "vms.csv"
    table.write_text("Name,vCPU,Memory GB,Disk GB\nAPP,2,4,500\n")
    for storage, answer in (("100GB", "no"), ("1TB", "yes")):
        main(["inventory", str(table), "-o", str(tmp_path / f"{storage}.hvlab"), "--storage", storage, "--json"])
        told = json.loads(capsys.readouterr().out)
        assert told["plan"]["n_minus_1"] == told["assessment"]["n_minus_1"] == "yes"
        assert told["plan"]["enough_storage"] == answer
        assert (told["assessment"]["rating"] == "good") is (answer == "yes")


@pytest.mark.slow
def test_plan_says_why_each_vm_stays_on_a_node_that_was_to_be_emptied() -> None:
    world = Lab.sample(MEDIUM).world
    plan = plan_balance(world, Wish(emptied=frozenset({NodeId(3)})))
    assert {world.cluster.vms[one.vm].name: one.reason for one in plan.left_out} == {
        "DC04": "every node that could host it has a virtual machine that it must be kept apart from",
        "TEST12": "it isn't running, and plans use only live migration",
    }
    words, tone = plan_verdict(world.cluster, plan)
    assert "HOST4 won't be empty: DC04 will still run there." in words
    assert tone is Rating.WARNING
    full = plan_balance(new_world(_small((0, 20), (1, 20), nodes=2), 1), Wish(emptied=frozenset({NodeId(1)})))
    assert [one.reason for one in full.left_out] == ["no node that could host it has enough memory left"]


@pytest.mark.slow
def test_plan_does_not_count_on_the_node_that_it_empties_in_a_failure() -> None:
    plan = plan_balance(Lab.sample("small-business-2").world, Wish(emptied=frozenset({NodeId(2)})))
    assert [row.covered_after for row in plan.nodes] == [False, False, True]
    assert plan.assessment.n_minus_1 == "no"
    assert "HV03 takes no VMs if another node fails" in plan.assessment.assumed


def test_n_minus_1_is_unknown_rather_than_slow(monkeypatch: pytest.MonkeyPatch) -> None:
    lab = Lab(_small((0, 20), (1, 12), (2, 12)))
    assert lab.assess().n_minus_1 == "no"
    monkeypatch.setattr(n_minus_1, "MAX_PLACED", 0)
    assert (lab.assess().n_minus_1, lab.assess().rating) == ("unknown", Rating.UNKNOWN)
    assert lab.what_if(crashes_only=True).assessment.n_minus_1 == "no"


@pytest.mark.slow
def test_8000_vms_are_assessed_without_placing_any(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(n_minus_1, "MAX_PLACED", 0)
    assert assess(Cluster(sample("todays-maximum"))).n_minus_1 == "yes"


@pytest.mark.parametrize(
    ("sizes", "answer"),
    [
        # These two only fit if the largest VMs restart first, which the cluster doesn't arrange.
        ((20, 28, 8, 20, 8, 20), "no"),
        ((4, 4, 28, 20, 20, 8, 8), "no"),
        ((20, 20, 8, 8, 8, 4), "yes"),
        ((28, 28, 28, 28, 28), "no"),
    ],
)
def test_sizing_agrees_with_the_planned_cluster(sizes: tuple[int, ...], answer: str) -> None:
    vms = tuple(ListedVm(f"VM{row}", vcpus=1, memory_bytes=size * GIB) for row, size in enumerate(sizes))
    listed, plan = ListedInventory("table", vms), SizingPlan(new_nodes=NewNodes(3, memory_bytes=59 * GIB))
    lab = Lab(build_sized_lab(listed, plan).record)
    assert calculate_sizing(listed, plan).n_minus_1 == lab.assess().n_minus_1 == answer
    assert bool(lab.what_if(crashes_only=True).survives) is (answer == "yes")


@pytest.mark.parametrize("kind", list(AffinityKind))
def test_every_kind_of_broken_rule_is_found(kind: AffinityKind) -> None:
    for second_node in (0, 1):
        record = _small((0, 2), (second_node, 2))
        rules = AffinityRules((AffinityRule("{pair} [a|b]", kind, (VmId(0), VmId(1))),))
        broken = assess(Cluster(replace(record, affinity=rules))).about(Aspect.RULES)
        assert bool(broken) is (kind.keeps_apart is (second_node == 0))
        assert all(one.sentence.endswith("rule {pair} [a|b].") for one in broken)


@pytest.mark.slow
def test_every_verdict_says_that_a_pool_is_not_simulated() -> None:
    record = _small((0, 2), (1, 2))
    lab = Lab(replace(record, sans=(replace(record.sans[0], is_pool=True),)))
    cluster, report = lab.world.cluster, lab.what_if()
    forecasts = (
        lab.forecast("drain-node", node="NODE1"),
        lab.forecast("crash-node", node="NODE1"),
        lab.forecast("patch-nodes"),
        lab.forecast("live-migrate", vm="VM00", to="NODE3"),
    )
    verdicts = (
        *((one.message, forecast_tone(one)) for one in forecasts),
        (report.conclusion, _worst_value(report).rating),
        plan_verdict(cluster, lab.balance_plan()),
        failure_forecast_of(cluster, cluster.vms[VmId(0)], report.outcomes[0])[2::-2],
        *((one.why, one.tone) for one in overview_verdicts(cluster, None)[:1]),
    )
    assert all(POOL_NOT_SIMULATED in words or "the storage pool isn't simulated" in words for words, _ in verdicts)
    # The verdict on the failure of a node is unknown, and the other answers warn.
    assert [tone for _, tone in verdicts] == [
        Rating.WARNING,
        Rating.UNKNOWN,
        Rating.WARNING,
        Rating.WARNING,
        Rating.UNKNOWN,
        Rating.WARNING,
        Rating.UNKNOWN,
        Rating.WARNING,
    ]


@pytest.mark.slow
def test_node_without_the_vm_network_does_not_count_as_spare_capacity(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    path = str(tmp_path / "cut.hvlab")
    assert main(["new", path, "--larger", "--nodes", "2", "--memory", "128GB", "--vms", "6"]) == 0
    assert main(["ask", path, "cut-link", "node=NODE2", "network=Client"]) == 0
    assert main(["ask", path, "drain-node", "node=NODE2"]) == 0
    assert main(["ask", path, "resume-node", "node=NODE2", "failback=false"]) == 0
    capsys.readouterr()
    assert main(["whatif", path, "--strict"]) == 1
    assert "the failure of NODE1, which leaves 6 virtual machines without a network." in capsys.readouterr().out

    lab = Lab.load(path)
    assert lab.assess().n_minus_1 == "no"
    assert next(one for one in lab.what_if().outcomes if one.case.kind.value == "drain").clients == 6
    assert "will have no connection to Client" in lab.forecast("drain-node", node="NODE1").message
    lab.drain("NODE1")
    assert "network-down" in [one.code for one in lab.warnings]
    lab.run_until_idle()
    assert "6 VMs on NODE2 have no network" in [one.title for one in lab.assess().troubles]


@pytest.mark.slow
def test_node_without_the_network_of_a_vm_is_rated_last() -> None:
    lab = Lab.sample(MEDIUM)
    lab.ask("cut-link", node="HOST1", network="Client")
    lab.run(seconds=120)
    lab.run_until_idle()
    cluster = lab.world.cluster
    assert lab.assess().n_minus_1 == "no"
    vm = min(cluster.vms.values(), key=lambda one: one.memory_bytes)
    last = rate_targets(cluster, vm.id, QuickMigrate)[-1]
    assert (last.node, last.stars) == (0, 0.5)
    assert last.explanation.startswith("Client is down on HOST1")
    assert HostRatings(cluster).ranked(vm)[-1] == 0


def test_node_without_the_vm_network_has_no_room_for_similar_vms() -> None:
    lab = Lab.sample(MEDIUM)
    before = remaining_capacity(lab.world.cluster)
    lab.ask("cut-link", node="HOST1", network="Client")
    lab.run(seconds=120)
    lab.run_until_idle()
    after = remaining_capacity(lab.world.cluster)
    assert before is not None and after is not None
    assert before.covered > 0
    assert (after.covered, after.why_covered) == (
        0,
        "If HOST2 fails, DC01 restarts on HOST1 without the network Client.",
    )
    assert after.in_all < before.in_all


def test_what_if_lists_every_current_problem() -> None:
    cluster = _drained(MEDIUM, "HOST1").world.cluster
    present = assess(cluster, dict.fromkeys(cluster.nodes, 1.0), failures=False)
    report = report_of(cluster, 0, (), 0, None, present)
    assert report.warnings == tuple(one.sentence for one in present.troubles)
    assert len(report.main_warnings) < len(report.warnings)
    assert any("DC01 and DC02 run together" in one for one in report.main_warnings)


@pytest.mark.slow
def test_no_verdict_promises_n_minus_1_while_the_memory_of_a_vm_is_unknown(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    table, path = tmp_path / "vms.csv", str(tmp_path / "plan.hvlab")
    table.write_text("Name,State,Dynamic Memory,Startup RAM,Disk GB\nRDS,Running,Yes,4 GB,80\n")
    main(["inventory", str(table), "-o", path, "--json"])
    assert json.loads(capsys.readouterr().out)["plan"]["n_minus_1"] == "unknown"
    assert main(["whatif", path, "--crashes-only", "--workers", "0", "--json", "--strict"]) == 1
    told = json.loads(capsys.readouterr().out)
    assert (told["assessment"]["n_minus_1"], told["survives"], told["room"]["covered"]) == ("unknown", 0, 0)

    lab = Lab.load(path)
    cluster, report, plan = lab.world.cluster, lab.what_if(crashes_only=True), lab.balance_plan()
    vm = cluster.vms[VmId(0)]
    assert _worst_value(report) is VerdictValue.UNKNOWN
    assert report.conclusion.startswith("It isn't known whether")
    assert "The effect of a node failure is unknown" in [one.text for one in overview_verdicts(cluster, None)]
    assert "The effect of a node failure is unknown" in plan_verdict(cluster, plan)[0]
    assert not any(one.covered_after for one in plan.nodes)
    assert failure_forecast_of(cluster, vm, report.outcomes[vm.owner]).tone is Rating.UNKNOWN
    assert not any(one.is_cover_known for one in rate_targets(cluster, vm.id) if one.is_suitable)

    assert "N-1 capacity, which is unknown" in worsened(cluster, cluster).not_checked

    lab.ask(SetNotes(vm.id, ""))
    assert lab.assess().n_minus_1 == "unknown"
    lab.ask(CorrectVmSize(vm.id, 4 * GIB))
    assert (lab.assess().n_minus_1, lab.what_if(crashes_only=True).survives) == ("yes", 1)


def test_unknown_memory_does_not_hide_a_failure_that_is_not_sustained() -> None:
    vms = tuple(ListedVm(f"VM{row}", vcpus=1, memory_bytes=40 * GIB, is_memory_known=False) for row in range(2))
    plan = SizingPlan(new_nodes=NewNodes(2, memory_bytes=64 * GIB))
    lab = Lab(build_sized_lab(ListedInventory("table", vms), plan).record)
    assert lab.assess().n_minus_1 == "no"
    assert _worst_value(lab.what_if(crashes_only=True)) is VerdictValue.NO


def _with_spare_node_cut_off(cut: Request, *, protected: bool = True) -> Lab:
    """NODE1 and NODE2 are too full to host each other's VMs, and NODE3 is empty."""
    record = replace(_small((0, 9), (0, 9), (1, 9), (1, 9)), profile=profile_named("2022"))
    adapters = (NetworkAdapter("Network Adapter", "", NetworkId(0), protected=protected),)
    lab = Lab(replace(record, vms=tuple(replace(vm, adapters=adapters) for vm in record.vms)))
    assert _has_spare_capacity(lab.world.cluster)
    lab.ask(cut)
    return lab


def _has_spare_capacity(cluster: Cluster) -> bool:
    """Run the check that power optimization and load balancing use."""
    return bool(NMinus1Capacity(ChangingOwners(population(cluster, usual_loads(cluster)))).covered().all())


@pytest.mark.parametrize(
    ("cut", "protected"),
    [
        (CutLink(NodeId(2), NetworkId(0)), True),
        (CutLink(NodeId(2), NetworkId(0)), False),
        (PartitionNetwork(((NodeId(2),),), NetworkId(0)), True),
        (PartitionNetwork(((NodeId(0), NodeId(1)),), NetworkId(0)), True),
    ],
)
def test_no_verdict_counts_a_node_that_is_cut_off_from_the_clients(cut: Request, protected: bool) -> None:
    lab = _with_spare_node_cut_off(cut, protected=protected)
    cluster, report = lab.world.cluster, lab.what_if(crashes_only=True)
    assert (lab.assess().n_minus_1, report.survives, _has_spare_capacity(cluster)) == ("no", 0, False)
    assert not [move for move in lab.balance_plan().moves if move.target == 2]
    assert HostRatings(cluster).ranked(cluster.vms[VmId(0)])[-1] == 2
    assert ("side of the partition" in report.assessment.basis) is isinstance(cut, PartitionNetwork)


def test_vms_that_are_drained_across_a_partition_have_no_network() -> None:
    lab = _with_spare_node_cut_off(PartitionNetwork(((NodeId(2),),), NetworkId(0)))
    assert "because NODE3 is cut off by a partition of Clients" in lab.forecast("drain-node", node="NODE1").message
    lab.drain("NODE1")
    assert "network-down" in [one.code for one in lab.warnings]


def test_side_that_keeps_running_after_a_split_has_the_clients() -> None:
    lab = Lab.sample(MEDIUM)
    lab.ask(PartitionNetwork(((NodeId(2), NodeId(3)), (NodeId(0), NodeId(1)))))
    lab.run(minutes=6)
    cluster = lab.world.cluster
    assert sum(node.is_up for node in cluster.nodes.values()) == 2
    assert not [one for one in lab.assess().about(Aspect.NETWORK) if one.vms and cluster.nodes[one.node].is_up]


def test_plan_has_no_migration_across_a_partition() -> None:
    lab = Lab(_small((0, 9), (0, 9), nodes=2))
    assert lab.balance_plan().moves
    lab.ask(PartitionNetwork(((NodeId(1),),)))
    assert not lab.balance_plan().moves


@pytest.mark.slow
def test_plan_forecasts_an_uncompressed_migration_from_a_busy_node() -> None:
    lab = _drained(MEDIUM, "HOST1")
    lab.resume_node("HOST1")
    plan = plan_balance(lab.world, Wish())
    first = plan.moves[0]
    task = lab.live_migrate("SQL02", "HOST1")
    lab.run_until_idle()
    assert (first.vm, first.target) == (lab.vms["SQL02"].id, 0)
    assert task.result is not None
    assert first.seconds == pytest.approx(task.result.duration_seconds, rel=0.15)
    assert first.blackout_seconds == pytest.approx(task.result.blackout_seconds, rel=0.3)
    assert "too busy to compress the memory of SQL02" in plan.assessment.basis


def test_what_if_names_the_vms_that_a_drain_leaves_behind() -> None:
    record = _small((0, 2), (1, 2))
    lab = Lab(replace(record, vms=(replace(record.vms[0], highly_available=False), record.vms[1])))
    report, sentence = lab.what_if(), "A drain won't empty NODE1: VM00 will stay on it."
    assert report.warnings == (sentence,)
    assert _worst_value(report) is VerdictValue.AT_A_PRICE


def test_what_if_is_not_green_when_a_drain_interrupts_clients() -> None:
    record = replace(_small((0, 8), (1, 2)), profile=profile_named("2012 R2"))
    quickly_moved = replace(record.vms[0], priority=Priority.LOW, clients=Clients(connections=5))
    lab = Lab(replace(record, vms=(quickly_moved, record.vms[1])))
    assert lab.forecast("drain-node", node="NODE1").consequences.about(Aspect.CLIENTS)
    assert [text.partition(":")[0] for text in lab.what_if().warnings] == ["Clients of VM00 will notice a drain"]
