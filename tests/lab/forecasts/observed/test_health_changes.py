"""What a finding was before a job, when the job's warning on it is cured, and which findings are a job's purpose."""

import pytest

from hvgui.cluster.rules.health.catalogue import is_lost_redundancy
from hvgui.lab.forecasts.observed.health_changes import answer_on_finding, find_predecessor, finding_again
from hvgui.requests.findings.parts import WARNING
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthObject
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm
from tests.harness.clusters.changed_clusters import cluster_of


def finding(key: str, *vms: int) -> HealthFinding:
    objects = tuple(HealthObject("vm", f"VM{vm}", vm) for vm in vms)
    return HealthFinding(key, WARNING, "Something is wrong", "It hurts.", objects, HealthFix("Mend it."))


def by_key(*findings: HealthFinding) -> dict[str, HealthFinding]:
    return {one.key: one for one in findings}


def test_predecessor_is_gone_and_has_the_same_check_and_an_object_in_common() -> None:
    new, old = finding("full-link:B", 0, 1), finding("full-link:A", 1, 2)

    assert find_predecessor(new, by_key(old), by_key(new)) == old
    assert find_predecessor(new, by_key(old), by_key(new, old)) is None
    assert find_predecessor(new, by_key(finding("full-link:A", 2)), by_key(new)) is None
    assert find_predecessor(new, by_key(finding("together", 0, 1)), by_key(new)) is None


def test_warning_lasts_until_its_finding_is_no_worse_than_before_the_job() -> None:
    cluster = cluster_of()
    before, between, after = (finding("full-link:A", *range(count)) for count in (1, 2, 3))

    again = finding_again(answer_on_finding(cluster, after, before), cluster, by_key(between))

    assert again.vms == (0, 1)
    assert finding_again(again, cluster, by_key(before)) is None
    assert finding_again(again, cluster, by_key(finding("full-link:B", 0, 1, 2))) is None


@pytest.mark.parametrize(
    "key", ["node-needed:A", "together:web", "rule-broken:Apart", "no-witness", "no-spare-vote", "pool-at-risk"]
)
def test_finding_that_only_says_that_less_can_fail_is_lost_redundancy(key: str) -> None:
    assert is_lost_redundancy(key)


@pytest.mark.parametrize("key", ["full-link:A", "no-controller", "vms-unavailable", "no-such-kind"])
def test_finding_that_hurts_now_is_not(key: str) -> None:
    assert not is_lost_redundancy(key)


@pytest.mark.parametrize("do", ["drain-node", "stop-cluster-service", "shut-down-node"])
def test_node_that_is_taken_out_answers_for_a_finding_on_another(do: str) -> None:
    vms = "".join(static_vm(f"V{node}", node, 1, 'load = { network = "100 MB/s" }') for node in "AB")
    lab = lab_of(nodes_of("AB", 64, "2022").replace("10 Gbit", "1 Gbit") + vms)

    assert [answer.code for answer in lab.forecast(do, node="A").harm.afterward if answer.warns] == ["full-link"]


def test_job_that_takes_out_no_node_answers_for_lost_redundancy() -> None:
    vms = "".join(static_vm(f"DC0{row}", node, 2, "domain_controller = true") for row, node in enumerate("AB", 1))

    forecast = lab_of(nodes_of("AB", 64, "2022") + vms).forecast("live-migrate", vm="DC01", to="B")

    assert [answer.code for answer in forecast.harm.afterward if answer.warns] == ["together"]


@pytest.mark.parametrize(("demand", "is_low"), [(0.9, True), (0.7, False)])
def test_start_answers_for_the_memory_that_its_guest_takes_after_the_boot(demand: float, is_low: bool) -> None:
    # Of 30 GB, 15 + 12 are 90 %. With its buffer, a demand of 0.9 takes 13 GB, which makes 93 %.
    grower = f"""
[[vm]]
name = "GROWS"
node = "A"
state = "off"
memory = {{ startup = "12 GB", minimum = "1 GB", maximum = "32 GB", dynamic = true }}
load = {{ memory = {demand} }}
"""
    lab = lab_of(nodes_of("ABC", 32, "2022") + static_vm("BIG", "A", 15) + grower)

    brief = lab.forecast("start", vm="GROWS").brief

    assert ("A is low on memory" in brief.text, brief.rating.is_trouble) == (is_low, is_low)
