"""When nothing is in progress any more."""

import pytest

from hvgui import Lab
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


def test_lab_is_not_idle_before_a_coordinator_has_moved() -> None:
    lab = Lab.new(nodes=2, vms=1)
    volume = next(iter(lab.world.cluster.volumes.values()))
    other = next(node for node in lab.world.cluster.nodes.values() if node.id != volume.coordinator)
    lab.ask("move-coordinator", volume=volume.name, to=other.name)
    lab.run_until_idle()
    assert lab.world.cluster.volumes[volume.id].coordinator == other.id
    assert not lab.world.cluster.operations.running
