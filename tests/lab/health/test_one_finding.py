"""The overview, Validate and Health show a fact in the same words, and with the same rating."""

from collections.abc import Callable
from itertools import combinations
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import AcceptedRisk, AcceptedRisks
from hvgui.cluster.records.nodes import NodeState, ServiceState
from hvgui.cluster.records.storage import StoragePath, VolumeState
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.results.validation import ValidationFinding, ValidationResult, Verdict
from hvgui.cluster.rules.misconfigurations import Misconfiguration
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, VolumeId
from hvgui.lab.health.check import first_look, validate
from hvgui.lab.validation.causes import KEYS_OF_CAUSES
from hvgui.lab.validation.running import ALL_TESTS, ValidationPlan
from hvgui.requests.findings.parts import severity_of
from hvgui.requests.health.risks import AcceptRisk
from hvgui.requests.nodes.failures import MisconfigureNode
from hvgui.requests.verdicts.assessment import assess
from tests.harness.answers.every_place import drawn_inventory, lab_of
from tests.harness.clusters.validation_faults import FAULTS, LAST, healthy_record
from tests.harness.inventories.fault_product import imported, spoiled
from tests.harness.request_cases.endangered_requests import AILMENTS

VERDICTS = {Rating.BAD: Verdict.FAILED, Rating.WARNING: Verdict.WARNING}
VOLUME = VolumeId(0)


def results_of(cluster: Cluster) -> tuple[ValidationResult, ...]:
    return validate(cluster, ValidationPlan(ALL_TESTS)).results


def validated(cluster: Cluster) -> list[ValidationFinding]:
    return [finding for result in results_of(cluster) for finding in result.findings]


def _lun_of_volume(cluster: Cluster) -> LunId:
    return cluster.volumes[VOLUME].lun


def _filled(cluster: Cluster, share: float) -> object:
    volume = cluster.volumes[VOLUME]
    return replace(volume, used_bytes=round(share * volume.size_bytes))


FACTS: dict[str, tuple[str, Callable[[Cluster], object]]] = {
    "cut link": ("link-down", lambda cluster: replace(cluster.links[LAST, NetworkId(1)], up=False)),
    "paused node": ("node-paused", lambda cluster: replace(cluster.nodes[LAST], state=NodeState.PAUSED)),
    "hung service": ("node-not-up", lambda cluster: replace(cluster.nodes[LAST], service=ServiceState.HUNG)),
    "firewall": ("firewall-closed", MisconfigureNode(LAST, Misconfiguration.FIREWALL).changed),
    "path": ("path-down", lambda _: StoragePath(LAST, SanId(0), 1e8, up=False)),
    "SAN": ("san-down", lambda cluster: replace(cluster.sans[SanId(0)], up=False)),
    "LUN": ("lun-offline", lambda cluster: replace(cluster.luns[_lun_of_volume(cluster)], up=False)),
    "redirected": ("volume-not-direct", lambda cluster: replace(cluster.volumes[VOLUME], state=VolumeState.REDIRECTED)),
    "exclusive": ("volume-not-direct", lambda cluster: replace(cluster.volumes[VOLUME], state=VolumeState.MAINTENANCE)),
    "nearly full": ("volume-full", lambda cluster: _filled(cluster, 0.9)),
    "full": ("volume-full", lambda cluster: _filled(cluster, 0.99)),
}
"""Each with its code, and the record that has the fault."""


def assert_three_agree(cluster: Cluster, code: str) -> None:
    (statement,) = (statement for statement in assess(cluster).statements if statement.code == code)
    (of_health,) = (finding for finding in first_look(cluster).findings if finding.title == statement.title)
    assert of_health.sentence.startswith(statement.sentence)
    assert of_health.severity.rating is statement.rating
    of_validate = {(found.code, found.sentence, found.verdict) for found in validated(cluster)}
    assert (code, statement.sentence, VERDICTS[statement.rating]) in of_validate


@pytest.mark.slow(but=["cut link", "paused node"])
@pytest.mark.parametrize("name", FACTS)
def test_simulated_fact_has_one_wording_and_one_rating(name: str) -> None:
    code, faulty_record = FACTS[name]
    cluster = Cluster(healthy_record())
    cluster.put(faulty_record(cluster))
    assert_three_agree(cluster, code)


def test_failing_drive_has_one_wording_and_one_rating() -> None:
    assert_three_agree(AILMENTS["drive-failing"].clusters()[1], "drive-failing")


@pytest.mark.slow(but=["clock"])
@pytest.mark.parametrize(
    "kind",
    [
        *("clock", "switch-not-external", "service-stopped", "volume-paused", "mac-duplicate", "role-state"),
        *("pool-state", "witness-failed", "witness-inside", "witness-in-dfs"),
        *("local-iso", "local-disk", "local-file", "one-owner", "missing-switch"),
    ],
)
def test_validate_shows_the_finding_of_health(kind: str) -> None:
    _, cluster = AILMENTS[kind].clusters()
    finding = next(finding for finding in first_look(cluster).findings if finding.kind == kind)
    shown = {(found.sentence, found.verdict) for found in validated(cluster)}
    assert (finding.sentence, VERDICTS[finding.severity.rating]) in shown


@pytest.mark.slow
@pytest.mark.parametrize("test", KEYS_OF_CAUSES)
def test_health_shows_the_words_of_validate(test: str) -> None:
    for fault in FAULTS[test]:
        cluster = Cluster(fault.change(healthy_record()))
        sentences = [found.sentence for found in validated(cluster) if found.code in KEYS_OF_CAUSES[test]]
        for finding in first_look(cluster).findings:
            if finding.key.startswith(f"validate:{test} ") and test != "network.speed":
                title = finding.title.partition(" (and ")[0]
                assert finding.consequence
                assert any(sentence.startswith(f"{title}. {finding.consequence}") for sentence in sentences)


def assert_rated_alike(cluster: Cluster) -> None:
    """Whatever has the same title in two places has the same rating there."""
    of_health = {finding.title.partition(" (and ")[0]: finding.severity for finding in first_look(cluster).findings}
    of_overview = {statement.title: severity_of(statement.rating) for statement in assess(cluster).troubles}
    of_validate = {found.title: HealthSeverity(found.severity) for found in validated(cluster) if found.severity}
    for first, second in combinations((of_health, of_overview, of_validate), 2):
        assert [title for title in first.keys() & second.keys() if first[title] is not second[title]] == []


@pytest.mark.slow(but=["cluster.integration"])
@pytest.mark.parametrize("test", FAULTS)
def test_each_fault_of_validate_has_one_rating(test: str) -> None:
    for fault in FAULTS[test]:
        assert_rated_alike(Cluster(fault.change(healthy_record())))


@pytest.mark.slow(but=["drive-failing"])
@pytest.mark.parametrize("kind", AILMENTS)
def test_each_finding_of_health_has_one_rating(kind: str) -> None:
    assert_rated_alike(AILMENTS[kind].clusters()[1])


@pytest.mark.slow(but=["0"])
@pytest.mark.parametrize("minutes", [0, 20, 24 * 60])
def test_failed_drive_has_one_wording_and_one_rating(minutes: int) -> None:
    lab = Lab.sample("hyperconverged")
    lab.ask("fail-drive", node=lab.world.cluster.nodes[NodeId(0)].name, drive=3)
    lab.run(minutes=minutes)
    assert_three_agree(lab.world.cluster, "drive-failed")
    assert_rated_alike(lab.world.cluster)


def test_one_node_is_critical_everywhere_although_its_test_does_not_fail(tmp_path: Path) -> None:
    cluster = lab_of(drawn_inventory(0, 1, ["no witness"]), tmp_path).world.cluster
    (of_validate,) = (found for found in validated(cluster) if found.code == "single-node")
    assert (of_validate.verdict, of_validate.severity) == (Verdict.WARNING, "critical")
    assert first_look(cluster).finding("single-node").severity is HealthSeverity.CRITICAL
    assert assess(cluster).about(Aspect.QUORUM)[0].rating is Rating.BAD


def test_test_still_fails_on_a_warning_that_it_forbids() -> None:
    cluster = Cluster(healthy_record())
    cluster.put(FACTS["path"][1](cluster))
    (result,) = (result for result in results_of(cluster) if result.id == "storage.paths")
    assert (result.verdict, [found.verdict for found in result.findings]) == (Verdict.FAILED, [Verdict.WARNING])


def _needed_node_paused() -> Cluster:
    cluster = Lab.sample("article-lab").world.cluster
    cluster.put(replace(cluster.nodes[NodeId(1)], state=NodeState.PAUSED))
    return cluster


def test_paused_node_is_a_warning_and_the_lost_reserve_is_critical() -> None:
    findings = [finding for finding in first_look(_needed_node_paused()).findings if finding.kind.startswith("node")]
    rated = [(finding.kind, finding.severity) for finding in findings]
    assert rated == [("node-needed", HealthSeverity.CRITICAL), ("node", HealthSeverity.WARNING)]


@pytest.mark.parametrize(("severity", "still_open"), [("critical", []), ("warning", ["node-needed"])])
def test_risk_that_was_accepted_for_a_paused_node_keeps_its_reach(severity: str, still_open: list[str]) -> None:
    cluster = _needed_node_paused()
    name = cluster.nodes[NodeId(1)].name.casefold()
    cluster.put(AcceptedRisks((AcceptedRisk(f"node:{name}", "Until March", severity),)))
    assert [found.kind for found in first_look(cluster).open_findings if found.kind.startswith("node")] == still_open
    if not still_open:
        assert AcceptRisk(f"node-needed:{name}", accepted=False).risks_after(cluster.accepted_risks).risks == ()


@pytest.mark.parametrize(("accepted_as", "is_open"), [("info", True), ("warning", False)])
def test_accepted_finding_is_listed_again_when_it_is_worse(accepted_as: str, is_open: bool) -> None:
    cluster = _needed_node_paused()
    key = f"node:{cluster.nodes[NodeId(1)].name.casefold()}"
    cluster.put(AcceptedRisks((AcceptedRisk(key, severity=accepted_as),)))
    open_keys = [finding.key for finding in first_look(cluster).open_findings]
    assert (key in open_keys) == is_open


def test_accepted_cut_link_keeps_its_key() -> None:
    cluster = imported(spoiled())
    link = next(iter(cluster.links.values()))
    cluster.put(replace(link, up=False))
    key = f"network:{cluster.nodes[link.node].name}: {cluster.networks[link.network].name} is down".casefold()
    assert first_look(cluster).finding(key) is not None
