"""What the cluster does by itself skips the warnings of a check, and meets the same obstacles."""

from pathlib import Path
from random import Random

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent
from hvgui.requests.core.guesses import obstacles
from hvgui.requests.nodes.pause_and_drain import DrainNode, drain_refusals
from tests.harness.clusters.tight_clusters import tight_cluster
from tests.harness.inventories.barely_read import barely_read_record
from tests.harness.request_cases.random_requests import random_request


def drains_agree(cluster: Cluster) -> bool:
    return all(
        bool(drain_refusals(cluster, node)) == bool(obstacles(DrainNode(node).check(cluster))) for node in cluster.nodes
    )


@pytest.mark.parametrize("is_imported", [False, True])
@pytest.mark.parametrize("seed", range(3))
def test_obstacles_are_those_of_the_whole_check(seed: int, is_imported: bool, tmp_path: Path) -> None:
    dice = Random(seed)
    world = new_world(barely_read_record(tmp_path) if is_imported else tight_cluster(seed), seed)
    cluster = world.cluster
    outcomes = set()
    for _ in range(60):
        request = random_request(dice, cluster, dice.choice(list(cluster.vms.values())))
        expected = obstacles(request.check(cluster))
        assert request.obstacles(cluster) == expected, request
        assert drains_agree(cluster)
        outcomes.add(bool(expected))
        run.apply(world, request, Silent())
    assert outcomes == {False, True}
