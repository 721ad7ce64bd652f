"""A failure that left VMs down before a job still counts those that the job adds."""

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.requests.verdicts.afterward import find_added_losses, judge_afterward
from hvgui.requests.verdicts.margins import Margins
from tests.harness.clusters.changed_clusters import NODE1, cluster_of, spread, vm_on


def with_pinned(count: int, *others) -> Cluster:
    """Return a cluster in which so many of three VMs can't leave their node."""
    owners = ({"possible_owners": (NODE1,)} if number < count else {} for number in range(3))
    return cluster_of(*(vm_on(0, number, **owner) for number, owner in enumerate(owners)), *others)


@pytest.mark.parametrize(("earlier", "later"), [(0, 1), (1, 2), (2, 3)])
def test_one_more_vm_that_stays_down_is_a_loss(earlier: int, later: int) -> None:
    loss = find_added_losses(Margins(with_pinned(earlier)), Margins(with_pinned(later)))

    assert (loss.question, loss.before, loss.after) == (StandingQuestion.FAILOVER, earlier, later)


@pytest.mark.parametrize(("earlier", "later"), [(0, 0), (2, 2), (2, 1)])
def test_as_many_or_fewer_are_none(earlier: int, later: int) -> None:
    assert find_added_losses(Margins(with_pinned(earlier)), Margins(with_pinned(later))) is None


def test_failure_of_a_site_counts_too() -> None:
    def in_sites(**owners) -> Margins:
        return Margins(spread(cluster_of(vm_on(0, 0, **owners), nodes=6), site="AABBCC"))

    loss = find_added_losses(in_sites(), in_sites(possible_owners=(0, 1)))

    assert loss.question is StandingQuestion.SITE


@pytest.mark.parametrize("asks_failures", [False, True])
def test_job_that_is_meant_to_cost_redundancy_is_not_asked_about_failures(asks_failures: bool) -> None:
    before = with_pinned(0)

    answers = judge_afterward(before, with_pinned(1), lambda: before, asks_failures=asks_failures)

    assert any(answer.warns for answer in answers) is asks_failures
