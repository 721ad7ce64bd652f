"""Optimize and What If agree on N-1 capacity."""

import pytest
from hypothesis import given, settings

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.balancing.planner import Wish
from hvgui.engine.new_world import new_world
from hvgui.exchange.building.samples import sample
from hvgui.lab.forecasts.nodes.balancing import plan_balance
from hvgui.lab.what_if.analysis import crashes_of, run_study, up_nodes
from hvgui.lab.what_if.trial import run_trial
from tests.harness.clusters.first_lab import first_lab
from tests.harness.clusters.random_clusters import SEEDS, random_cluster
from tests.harness.long_form import short_or_long


def verdicts(record: ClusterRecord) -> tuple[dict[NodeId, bool], dict[NodeId, bool]]:
    """Return, for each node, the plan's verdict on its failure and the actual outcome."""
    world = new_world(record, 1)
    said = {node.node: node.covered_before for node in plan_balance(world, Wish()).nodes}
    outcomes = (run_trial(world, case) for case in crashes_of(up_nodes(world.cluster), 1))
    return said, {one.case.nodes[0]: one.is_survived for one in outcomes}


@pytest.mark.slow
@settings(max_examples=short_or_long(10, 20), deadline=None)
@given(SEEDS)
def test_exactly_the_covered_failures_are_survived(seed: int) -> None:
    said, happened = verdicts(random_cluster(seed))
    assert said == happened


@pytest.mark.slow(but=["article-lab"])
@pytest.mark.parametrize("name", ["article-lab", "small-business", "r2-maximum"])
def test_capacity_check_and_simulation_agree_on_the_samples(name: str) -> None:
    said, happened = verdicts(sample(name))
    assert said == happened


def test_nonclustered_vm_is_named_and_does_not_affect_n_minus_1() -> None:
    world = new_world(first_lab(), 1)
    report = run_study(world, crashes_of(up_nodes(world.cluster), 1))
    assert report.survives == 1
    assert report.conclusion == (
        "LAB-CLUSTER can sustain the failure of any one node: all clustered virtual machines restart."
        " DC01 isn't clustered and stays offline with its node."
    )
    (down,) = report.outcomes[0].stays_down
    assert not down.is_clustered
