"""Health takes the results of Validate by their codes: each cause once, under a key that doesn't change."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.validation import Verdict
from hvgui.cluster.rules.misconfigurations import Misconfiguration, misconfigured
from hvgui.lab.health.check import first_look, validate
from hvgui.lab.validation import network
from hvgui.lab.validation.running import BY_ID, ValidationPlan
from tests.harness.clusters.validation_faults import FAULTS, LAST, healthy_record

STORED_KEYS = {
    Misconfiguration.DOMAIN: "validate:system.active-directory join the node",
    Misconfiguration.CLUSTER_SERVICE: "validate:system.cluster-service set its start",
    Misconfiguration.SERVICES: "validate:system.required-services start them, and",
    Misconfiguration.DRIVER: "validate:system.drivers install signed drivers",
    Misconfiguration.MEMORY_DUMP: "validate:system.memory-dump select a kernel",
    Misconfiguration.SYSTEM_DRIVE: "validate:system.system-drive use the same",
}
"""Labs of hvgui 0.4 have these keys in their accepted risks."""


def keys_of(cluster: Cluster) -> set[str]:
    return {finding.key for finding in first_look(cluster).findings}


@pytest.fixture(scope="module")
def usual_keys() -> set[str]:
    return keys_of(Cluster(healthy_record()))


@pytest.mark.parametrize("wrong", STORED_KEYS)
def test_misconfiguration_is_one_finding_with_its_stored_key(wrong: Misconfiguration, usual_keys: set[str]) -> None:
    cluster = Cluster(healthy_record())
    cluster.put(misconfigured(cluster.nodes[LAST], wrong))
    (finding,) = (finding for finding in first_look(cluster).findings if finding.key not in usual_keys)
    assert finding.key == STORED_KEYS[wrong]
    assert [(thing.kind, thing.id) for thing in finding.objects] == [("node", LAST)]


@pytest.mark.slow(but=["cluster.groups"])
@pytest.mark.parametrize("test", sorted(set(FAULTS) - {"cluster.spare-memory"}))
def test_every_trouble_has_a_code_and_reaches_health(test: str, usual_keys: set[str]) -> None:
    for fault in FAULTS[test]:
        cluster = Cluster(fault.change(healthy_record()))
        (result,) = validate(cluster, ValidationPlan((BY_ID[test],))).results
        troubles = [finding for finding in result.findings if finding.verdict in (Verdict.FAILED, Verdict.WARNING)]
        assert all(trouble.code for trouble in troubles), fault.says
        assert not troubles or keys_of(cluster) - usual_keys, fault.says


def test_finding_of_health_that_explains_a_code_stands_alone(usual_keys: set[str]) -> None:
    cluster = Cluster(healthy_record())
    for node in list(cluster.nodes.values()):
        updates = ("KB1",) if node.id == LAST else ("KB1", "KB2")
        cluster.put(replace(node, installation=replace(node.installation, updates=updates)))
    assert keys_of(cluster) - usual_keys == {"missing-updates:node04"}


def test_key_doesnt_follow_the_wording(monkeypatch: pytest.MonkeyPatch, usual_keys: set[str]) -> None:
    worded = network.warning_finding
    monkeypatch.setattr(network, "warning_finding", lambda about, *_, **rest: worded(about, "Other.", "Words.", **rest))
    cluster = Cluster(healthy_record())
    cluster.put(replace(cluster.links[max(cluster.links)], bytes_per_second=1e6))
    assert keys_of(cluster) - usual_keys == {"validate:network.speed use a faster"}
