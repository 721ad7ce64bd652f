"""Every finding names the questions that it changes, and no card says yes beside one that casts doubt on it."""

from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.records.gaps import QUESTIONS_OF_CLUSTER, BadState, Question
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.results.verdict import ReasonCode
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND, HEALTH_CHECKS, check_of
from hvgui.cluster.rules.quorum import witness_host
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.new_world import new_world
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.health.check import findings_of
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.health.questions import with_questions
from hvgui.lab.maintenance.real_night import real_night_findings
from hvgui.lab.validation.causes import KEYS_OF_CAUSES
from hvgui.lab.what_if.trial import run_trial
from hvgui.requests.health.report import HealthFinding, HealthFix
from tests.harness.inventories.collected_inventories import Json, cluster_of
from tests.harness.inventories.dormant_faults import OF_POOL, setting
from tests.harness.inventories.fault_product import BAD_VALUES, OBSTACLES, Case, imported, spoiled


def lab_of(inventory: Json, folder: Path) -> Lab:
    cluster_of(inventory, folder)
    return Lab.inventory(folder / "inventory.json")


def test_every_bad_state_and_test_of_validate_has_one_check() -> None:
    kinds = {state.finding_kind for state in BadState} | {f"validate:{test}" for test in KEYS_OF_CAUSES}
    assert kinds - set(CHECK_OF_KIND) == set()
    assert sum(len(check.kinds) for check in HEALTH_CHECKS) == len(CHECK_OF_KIND)


def test_finding_without_a_check_is_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    errors: list[str] = []
    monkeypatch.setattr("hvgui.lab.health.questions._log.error", lambda _, key: errors.append(key))
    new = HealthFinding("new:a", HealthSeverity.INFO, "", "", (), HealthFix(""))
    (finding,) = with_questions(imported(spoiled()), [new])
    assert (errors, finding.questions) == (["new:a"], QUESTIONS_OF_CLUSTER)


@pytest.mark.slow
@pytest.mark.parametrize(
    "names", [list(OBSTACLES), pytest.param(sorted(BAD_VALUES.keys() - OBSTACLES.keys()), marks=pytest.mark.slow)]
)
def test_verdict_and_findings_agree(names: list[str]) -> None:
    wrong = []
    for name in names:
        evidence = HealthEvidence(imported(spoiled(name, has_pool=Case(name).has_pool)))
        findings = findings_of(evidence)
        questions = {question for finding in findings for question in finding.questions}
        # A role that is locked from moving only puts drains in doubt.
        checks = [check_of(finding.key) for finding in findings if set(finding.questions) - {Question.DRAIN}]
        has_question = not questions.isdisjoint({Question.FAILOVER, Question.QUORUM, Question.STORAGE})
        if evidence.node_failure.value == "yes":
            wrong += [f"{name}: yes beside {check.title}" for check in checks if check and check.doubt]
        elif not has_question and not names_its_findings(evidence, findings):
            wrong.append(f"{name}: no finding explains the verdict")
    assert wrong == []


def names_its_findings(evidence: HealthEvidence, findings: list[HealthFinding]) -> bool:
    """Return whether the verdict's only reasons are known faults, and Health lists each of them."""
    reasons = [reason for verdict in evidence.node_verdicts.values() for reason in verdict.reasons]
    titles = {finding.title for finding in findings}
    return bool(reasons) and all(reason.code is ReasonCode.KNOWN_FAULT and reason.name in titles for reason in reasons)


@pytest.mark.slow
def test_doubt_of_a_missing_iso_ends_with_its_fix(tmp_path: Path) -> None:
    lab = lab_of(spoiled("a missing ISO"), tmp_path)
    health = lab.health()
    (finding,) = (finding for finding in health.findings if finding.key == "missing-iso:a.iso")
    assert (finding.questions, health.cards[0].detail) == (("failover", "drain"), "An ISO file of Kessel is gone")
    assert "It can affect whether a node can fail and whether a node can be drained." in health.report()
    assert lab.assess().node_failure.value == "unknown"
    lab.fix(finding)
    assert lab.assess().node_failure.value == "yes"


def test_missing_iso_of_a_vm_that_is_off_changes_no_answer() -> None:
    inventory = spoiled("a missing ISO")
    inventory["vms"][0]["State"] = "Off"
    evidence = HealthEvidence(imported(inventory))
    assert [finding.questions for finding in findings_of(evidence) if finding.kind == "missing-iso"] == [()]
    assert evidence.node_failure.value == "yes"


@pytest.mark.parametrize(("node", "offline"), [(0, []), (2, [0])])
def test_simulated_share_fails_with_its_node(node: int, offline: list[int]) -> None:
    world = new_world(imported(spoiled("a disk on another node's share")).record())
    outcome = run_trial(world, WhatIfCase(WhatIfKind.CRASH, (NodeId(node),)), lambda: None)
    assert [fate.vm for fate in outcome.clustered_down] == offline


def test_share_outside_the_cluster_is_no_doubt() -> None:
    inventory = spoiled()
    setting("vms.0.HardDrives.0", Path="\\\\HV10\\VMs\\k.vhdx")(inventory)
    setting("vms.0", DvdDrives=[{"Path": "\\\\library\\HV1\\a.iso"}])(inventory)
    assert HealthEvidence(imported(inventory)).node_failure.value == "yes"


def test_witness_is_recognized_by_the_address_of_a_node() -> None:
    inventory = spoiled()
    interface = inventory["networkInterfaces"][0]
    inventory["quorum"]["SharePath"] = f"\\\\{interface['Address']}\\witness"
    assert witness_host(imported(inventory)).name == interface["Node"]


def test_simulated_failover_has_no_network_behind_a_private_switch() -> None:
    inventory = spoiled()
    for host in inventory["hosts"][1:]:
        host["Switches"][0]["SwitchType"] = "Private"
    cluster = imported(inventory)
    assert run_trial(new_world(cluster.record()), WhatIfCase(WhatIfKind.CRASH, (NodeId(0),)), lambda: None).cut_off
    assert HealthEvidence(cluster).node_failure.answer == "VMs lose their network"


def test_running_storage_job_is_in_health_and_in_the_plan() -> None:
    kind, words, change = next(row for row in OF_POOL if row[0] == "storage-job")
    inventory = spoiled(has_pool=True)
    change(inventory)
    cluster = imported(inventory)
    assert [finding.kind for finding in findings_of(HealthEvidence(cluster)) if words in finding.title] == [kind]
    assert kind in [finding.subject for finding in real_night_findings(cluster, list(cluster.nodes))]


@pytest.mark.slow
def test_unread_memory_stays_unknown_until_it_is_entered(tmp_path: Path) -> None:
    inventory = spoiled()
    inventory["vms"][0].update(MemoryStartup=None, MemoryAssigned=None, Memory=None)
    lab = lab_of(inventory, tmp_path)
    lab.ask("set-notes", vm="Kessel", notes="Ask Anna")
    for copy in (lab, lab_of(inventory_of(lab.world.cluster.record()), tmp_path)):
        assert copy.assess().node_failure.value == "unknown"
        copy.ask("correct-vm-size", vm="Kessel", memory="2 GB")
        assert copy.assess().node_failure.value == "yes"
