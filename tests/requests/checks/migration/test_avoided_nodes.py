"""A broken class or rule has one code and one subject, in the check before a move and in the statement after it."""

import pytest

from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules
from hvgui.cluster.results.assessment import ANTI_AFFINITY
from hvgui.cluster.values.ids import VmId
from hvgui.requests.checks.migration.host_rules import find_avoided, ignored_problems, soft_rule_warnings
from hvgui.requests.verdicts.vm_statements import broken_rules
from tests.harness.clusters.changed_clusters import NODE2, NODE3, change, cluster_of, vm_on


def keys_of(warnings) -> list[tuple[str, str]]:
    return [(warning.code, warning.subject) for warning in warnings]


def test_subject_is_the_class_that_the_node_has() -> None:
    mover = vm_on(0, 0, anti_affinity=("web", "sql"))
    cluster = cluster_of(mover, vm_on(1, 1, anti_affinity=("sql",)))

    assert (find_avoided(cluster, mover, NODE2), find_avoided(cluster, mover, NODE3)) == ("class sql", "")
    assert keys_of(broken_rules(change(cluster, mover, owner=NODE2))) == [(ANTI_AFFINITY, "class sql")]


@pytest.mark.parametrize("is_soft", [False, True])
def test_subject_is_the_rule_that_a_move_breaks(is_soft: bool) -> None:
    mover = vm_on(0, 0)
    rule = AffinityRule("Apart", AffinityKind.DIFFERENT_NODE, (VmId(0), VmId(1)), is_soft=is_soft)
    cluster = cluster_of(mover, vm_on(1, 1), affinity=AffinityRules((rule,)))
    check = soft_rule_warnings if is_soft else ignored_problems

    assert keys_of(check(cluster, mover, NODE2)) == [(ANTI_AFFINITY, "rule Apart")]
    assert keys_of(check(cluster, mover, NODE3)) == []
    assert find_avoided(cluster, mover, NODE2) == ("rule Apart" if is_soft else "")
    assert keys_of(broken_rules(change(cluster, mover, owner=NODE2))) == [(ANTI_AFFINITY, "rule Apart")]
