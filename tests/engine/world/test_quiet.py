"""When nothing is in progress any more."""

from __future__ import annotations

import pytest

from hvgui.cluster.records.tasks import Operation, Operations
from hvgui.engine.new_world import new_world
from hvgui.engine.run import is_quiet
from tests.harness.clusters.small_cluster import small_record


@pytest.mark.parametrize(("request_name", "quiet"), [("start-cluster", False), ("power-on-node", True)])
def test_only_the_start_of_the_cluster_counts_by_its_operation_alone(request_name: str, quiet: bool) -> None:
    """Between its steps, nothing else shows that it goes on. Other operations wait for work that counts itself."""
    world = new_world(small_record())
    assert is_quiet(world)
    world.cluster.put(Operations(running=(Operation(0, request_name, "TEST", 0),)))
    assert is_quiet(world) is quiet
