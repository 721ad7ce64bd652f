"""What Migrate offers instead takes all VMs along, and the form takes a remedy over without losing a choice."""

import dataclasses
from collections import Counter

import pytest

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.lab.drafts.migrations import MigrateDraft
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.placing.migration_planning import plan
from hvgui.requests.placing.migrations import MigrationChoices, suits
from tests.harness.clusters.changed_clusters import NODE2, NODE3, NODE4, cluster_of, vm_on
from tests.harness.clusters.small_cluster import MIGRATION

BOTH = MigrationChoices(TaskKind.LIVE_MIGRATION, (0, 1), queue=True)
TO_NODE2 = dataclasses.replace(BOTH, target=NODE2)
TO_NODE3 = LiveMigrate(0, NODE3, queue=True)


def _draft(cluster, choices):
    plans = {move.vm: move for move in plan(choices, cluster, {})}
    requests = tuple(move.request for move in plans.values() if not move.is_blocked)
    return MigrateDraft(requests=requests, plans=plans, choices=choices)


def _cures(cluster, choices):
    ladders = _draft(cluster, choices).cures(cluster, StandingQuestion.FAILOVER)
    return [cure for ladder in ladders if ladder for cure in ladder]


@pytest.mark.parametrize(
    ("others", "nodes"),
    [
        pytest.param((), [3, 4, 5], id="at most three"),
        pytest.param((vm_on(2, 2, 8), vm_on(3, 3, 4), vm_on(4, 4, 12)), [6, 4, 3], id="the emptiest first"),
        pytest.param((vm_on(2, 2, 25), vm_on(3, 3, 25), vm_on(4, 4, 25)), [6], id="the second VM must fit too"),
    ],
)
def test_cure_sends_all_vms_to_another_node_that_accepts_them(others, nodes):
    cluster = cluster_of(vm_on(0, 0), vm_on(0, 1, 8), *others, nodes=6)

    cures = _cures(cluster, TO_NODE2)

    assert [fix.label for fix, _ in cures] == [f"Use NODE{number}" for number in nodes]
    for fix, requests in cures:
        assert set(requests) == set(_draft(cluster, TO_NODE2.like(fix.instead)).requests)
        assert {(request.vm, f"Use {cluster.nodes[request.to].name}") for request in requests} == {
            (0, fix.label),
            (1, fix.label),
        }


@pytest.mark.parametrize(
    ("choices", "second_gb"),
    [
        pytest.param(BOTH, 4, id="each goes to its best node already"),
        pytest.param(dataclasses.replace(TO_NODE2, pinned={1: NODE2}), 4, id="the user has pinned one"),
        pytest.param(TO_NODE2, 20, id="one is left out"),
    ],
)
def test_no_other_node_is_offered_against_the_choices_or_for_only_some_vms(choices, second_gb):
    cluster = cluster_of(vm_on(0, 0, 8), vm_on(0, 1, second_gb), vm_on(1, 2, 4), nodes=4)
    assert _cures(cluster, choices) == []


@pytest.mark.parametrize(
    ("choices", "remedy", "changed"),
    [
        (TO_NODE2, TO_NODE3, {"target": NODE3}),
        pytest.param(BOTH, TO_NODE3, {}, id="several keep their own targets"),
        (dataclasses.replace(BOTH, vms=(0,)), TO_NODE3, {"target": NODE3}),
        (dataclasses.replace(TO_NODE2, pinned={0: NODE4, 1: NODE4}), TO_NODE3, {"pinned": {0: NODE3, 1: NODE4}}),
        (TO_NODE2, LiveMigrate(0, NODE2, MIGRATION), {"network": MIGRATION, "queue": False}),
        (TO_NODE2, QuickMigrate(0, NODE2), {"kind": TaskKind.QUICK_MIGRATION}),
        (TO_NODE2, MoveVm(0, NODE2, ignore_affinity_rules=True), {"kind": TaskKind.MOVE, "ignores_rules": True}),
    ],
)
def test_form_takes_over_what_a_remedy_changes(choices, remedy, changed):
    assert choices.like(remedy) == dataclasses.replace(choices, **changed)


def test_remedy_is_tried_on_the_whole_selection():
    """Of the VMs with 10 GB each, NODE2 has room for one, NODE3 for none, and NODE4 for both."""
    cluster = cluster_of(vm_on(0, 0, 10), vm_on(0, 1, 10), vm_on(1, 2, 15), vm_on(2, 3, 25), nodes=4)
    draft = _draft(cluster, TO_NODE2)

    def refused_count(fix):
        return sum(bool(blockers(problems)) for problems in draft.check_again(cluster, fix).values())

    assert refused_count(None) == refused_count(Fix("Read again")) == 1
    assert refused_count(Fix("Use NODE3", instead=TO_NODE3)) == 2
    assert refused_count(Fix("Use NODE4", instead=LiveMigrate(0, NODE4, queue=True))) == 0
    assert [sum(suits(BOTH, cluster, node)) for node in (NODE2, NODE3, NODE4)] == [1, 0, 2]
    assert [draft.request_for(vm) for vm in (0, 1, 2)] == [LiveMigrate(0, NODE2, queue=True), None, None]


def test_vm_only_gets_the_memory_that_another_frees_if_it_may_wait_for_a_second_round():
    cluster = cluster_of(vm_on(0, 0, 20), vm_on(1, 1, 20), nodes=3)
    swap = dataclasses.replace(BOTH, pinned={1: NODE3, 0: NODE2}, vms=(1, 0))
    assert [request.vm for request in _draft(cluster, swap).requests] == [1]
    in_rounds = _draft(cluster, dataclasses.replace(swap, has_rounds=True))
    assert [[request.vm for request in one] for one in (in_rounds.first_round, in_rounds.second_round)] == [[1], [0]]


def test_only_a_vm_that_should_move_and_cannot_counts_as_left_out():
    """VM00 moves, VM01 has no room, VM02 is on the target already, and the user has cleared VM03."""
    cluster = cluster_of(vm_on(0, 0), vm_on(0, 1, 20), vm_on(1, 2, 15), vm_on(0, 3))

    draft = _draft(cluster, dataclasses.replace(TO_NODE2, vms=(0, 1, 2, 3), unticked=frozenset({3})))

    assert [(request.vm, refusal.code) for request, refusal in draft.partial_refusals] == [(1, "memory")]
    assert ([request.vm for request in draft.requests], draft.already_there_count, draft.unticked) == ([0], 1, {3})


def test_large_selection_fills_the_other_nodes_and_overbooks_none():
    """25 VMs of 1 GB leave NODE1. NODE2 has 12 GB for them, NODE3 has 9, and NODE4 is full."""
    residents = (vm_on(1, 30, 18), vm_on(2, 31, 21), vm_on(3, 32, 30))
    cluster = cluster_of(*(vm_on(0, number, 1) for number in range(25)), *residents, nodes=4)

    draft = _draft(cluster, dataclasses.replace(BOTH, vms=tuple(range(25))))

    assert Counter(request.to for request in draft.requests) == {NODE2: 12, NODE3: 9}
    assert [move.lacks_memory for move in draft.plans.values() if move.is_blocked] == [True] * 4
