"""The labels for the releases of nodes and the progress of a rolling upgrade."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Installation
from hvgui.cluster.records.settings import MaintenancePlan, PlanState, PlanStep
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.versions import system_of
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.features.nodes.maintenance.node_progress import node_status, turns_of
from hvgui.gui.model.labels.releases import upgrade_text
from tests.harness.clusters.small_cluster import small_record


@pytest.mark.parametrize(
    ("upgraded", "words"),
    [
        (0, ""),
        (1, "1 of 3 nodes run Windows Server 2022."),
        (3, "All nodes run Windows Server 2022. Update the functional level."),
    ],
)
def test_a_rolling_upgrade_is_seen_until_the_functional_level_is_updated(upgraded: int, words: str) -> None:
    record = small_record((), 3, PROFILES["2019"])
    new = Installation("Windows Server 2022 Datacenter")
    nodes = (replace(node, installation=new) if node.id < upgraded else node for node in record.nodes)
    cluster = Cluster(replace(record, nodes=tuple(nodes)))
    assert upgrade_text(cluster) == words
    systems = [system_of(cluster, node) for node in cluster.nodes.values()]
    assert systems == ["Windows Server 2022 Datacenter"] * upgraded + ["Windows Server 2019"] * (3 - upgraded)


def test_a_node_that_gets_the_next_release_is_not_called_restarting() -> None:
    plan = MaintenancePlan(PlanState.RUNNING, (NodeId(0), NodeId(1)), step=PlanStep.RESTARTING, release="2022")
    assert [node_status(plan, turn)[0] for turn in turns_of(plan)] == ["Installing", "Pending"]
