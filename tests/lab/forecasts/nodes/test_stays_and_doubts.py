"""Each VM that a drain leaves behind has a reason of its own, and a balancing plan says what it costs or doubts."""

from types import SimpleNamespace

from hvgui.cluster.results.rating import Rating
from hvgui.lab.forecasts.nodes.balancing import caveats_of_plan
from hvgui.lab.forecasts.nodes.drains import STAYS
from hvgui.requests.core.problems import NOT_READ
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm
from tests.harness.clusters.changed_clusters import cluster_of

PINNED = 'possible_owners = ["A"]'


def test_first_vm_that_stays_is_red_and_hides_no_other() -> None:
    vms = static_vm("PIN", "A", 1, PINNED) + static_vm("BIG", "A", 40) + static_vm("FULL", "B", 40)

    harm = lab_of(nodes_of("AB", 64, "2022") + vms).forecast("drain-node", node="A").harm

    first, second = harm.failures
    assert {first.subject, second.subject} == {"PIN", "BIG"}
    assert all(failure.text.startswith(failure.subject) for failure in harm.failures)
    assert (first.rating, second.rating, second.code) == (Rating.BAD, Rating.WARNING, STAYS)


def test_only_cause_of_a_stay_is_its_code() -> None:
    lab = lab_of(nodes_of("AB", 64, "2022") + static_vm("BIG", "A", 40) + static_vm("FULL", "B", 40))

    (failure,) = lab.forecast("drain-node", node="A").harm.failures

    assert (failure.code, failure.subject) == ("memory", "BIG")


def test_vm_that_a_stopping_service_saves_is_a_warning_and_no_failure() -> None:
    lab = lab_of(nodes_of("AB", 64, "2022") + static_vm("PIN", "A", 1, PINNED))

    harm = lab.forecast("stop-cluster-service", node="A").harm

    assert not harm.failures
    assert [caveat.rating for caveat in harm.caveats if caveat.code == STAYS] == [Rating.WARNING]


def caveats_with(*covered: tuple[bool, bool], doubt: str = "", unread: tuple[str, ...] = ()):
    """Return those of a plan. `covered`: whether the failure of each node is covered before it and after it."""
    rows = [
        SimpleNamespace(node=node, covered_before=old, covered_after=new) for node, (old, new) in enumerate(covered)
    ]
    assessment = SimpleNamespace(unread_facts=[SimpleNamespace(forecast=text) for text in unread])
    return list(caveats_of_plan(cluster_of(nodes=5), SimpleNamespace(nodes=rows, doubt=doubt, assessment=assessment)))


def test_balancing_warns_of_each_failure_that_is_no_longer_covered() -> None:
    (caveat,) = caveats_with((True, True), (True, False), (False, False), (False, True), (True, False))

    assert caveat.rating is Rating.WARNING
    assert caveat.text == "The cluster will no longer survive the failure of NODE2 or NODE5."


def test_balancing_only_doubts_what_it_does_not_know() -> None:
    caveats = caveats_with((True, False), doubt="memory wasn't read", unread=("The loads weren't read.",))

    assert [(caveat.rating, caveat.code) for caveat in caveats] == [
        (Rating.UNKNOWN, NOT_READ),
        (Rating.UNKNOWN, "failover-unknown"),
    ]
