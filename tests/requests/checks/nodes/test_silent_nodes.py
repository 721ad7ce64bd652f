"""A forecast is in doubt for each node that it involves and that has stopped answering."""

import pytest

from hvgui.cluster.values.ids import VmId
from hvgui.requests.checks.nodes.silent_nodes import silent_node_doubts
from hvgui.requests.core.problems import NODE_SILENT, is_unknown
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.clusters.changed_clusters import NODE2, NODE3, change_nodes, cluster_of, vm_on

MOVE = LiveMigrate(VmId(0), NODE2)


@pytest.mark.parametrize(
    ("silent", "requests", "names"),
    [
        ((), [MOVE], []),
        ((0,), [MOVE], ["NODE1"]),
        ((1,), [MOVE], ["NODE2"]),
        ((2,), [MOVE], []),
        ((0, 1, 2), [MOVE, MOVE, DrainNode(NODE3)], ["NODE1", "NODE2", "NODE3"]),
    ],
)
def test_only_the_silent_nodes_of_the_requests_are_doubts(silent, requests, names) -> None:
    cluster = change_nodes(cluster_of(vm_on(0)), *silent, unanswered_since_ns=0)

    doubts = list(silent_node_doubts(cluster, requests))

    assert [(doubt.code, doubt.subject) for doubt in doubts] == [(NODE_SILENT, name) for name in names]
    assert all(map(is_unknown, doubts))
