"""How the nodes reach a volume or LUN."""

from msgspec.structs import replace

from hvgui.cluster.records.gaps import BadState, FactGap, FactGaps, GapCause, ReportedFault, Topic
from hvgui.cluster.records.storage import StoragePath
from hvgui.cluster.results.rating import Rating
from hvgui.gui.space.storage_paths import NodeRoute, lun_reach, volume_reach
from tests.harness.clusters.space_labs import cluster_with
from tests.harness.engine.storage_labs import OWN, SAN, VOLUME1


def _reach(cluster):
    return volume_reach(cluster, cluster.volumes[VOLUME1], dict.fromkeys(cluster.nodes, 1.0))


def test_of_64_nodes_only_the_coordinator_and_few_in_trouble_have_their_own_box():
    cluster = cluster_with(nodes=64)
    cluster.put(StoragePath(40, SAN, 1e9, up=False))
    sound, coordinator, redirected = _reach(cluster).nodes
    assert (sound.name, sound.bytes_per_second, coordinator.role) == ("62 nodes", 62.0, "Coordinator")
    assert (redirected.node, redirected.route, redirected.has_lost_path) == (40, NodeRoute.REDIRECTED, True)
    for node in range(41, 60):
        cluster.put(StoragePath(node, SAN, 1e9, up=False))
    assert [node.name for node in _reach(cluster).nodes[:2]] == ["43 nodes", "20 nodes"]


def test_access_that_wasnt_read_isnt_called_direct():
    cluster = cluster_with()
    cluster.put(replace(cluster.nodes[1], unanswered_since_ns=0))
    assert [node.route for node in _reach(cluster).nodes] == [NodeRoute.DIRECT, NodeRoute.UNKNOWN, NodeRoute.DIRECT]
    cluster = cluster_with()
    cluster.collected = "2026-01-05T10:00:00"
    cluster.put(FactGaps((FactGap(Topic.VOLUME_ACCESS, GapCause.NOT_ASKED),), is_recorded=True))
    assert {node.route for node in _reach(cluster).nodes} == {NodeRoute.UNKNOWN}
    assert _reach(cluster).rating is Rating.UNKNOWN


def test_redirection_that_only_the_real_cluster_has_is_drawn():
    cluster = cluster_with()
    cluster.put(replace(cluster.gaps, is_recorded=True, faults=(ReportedFault(BadState.REFS_ON_SAN, part="Volume1"),)))
    assert [node.route for node in _reach(cluster).nodes] == [NodeRoute.DIRECT, *[NodeRoute.REDIRECTED] * 2]


def test_no_node_reaches_a_lun_while_it_changes_hands():
    cluster = cluster_with()
    reach = lun_reach(cluster, replace(cluster.luns[OWN], moving_to=2), {})
    assert [node.route for node in reach.nodes] == [NodeRoute.WAITING, NodeRoute.NOT_OWNER, NodeRoute.WAITING]


def test_volume_that_was_paused_on_one_node_is_a_warning_as_in_health():
    cluster = cluster_with()
    fault = ReportedFault(BadState.VOLUME_PAUSED, name=cluster.nodes[1].name, part="Volume1")
    cluster.put(replace(cluster.gaps, is_recorded=True, faults=(fault,)))
    assert (_reach(cluster).nodes[1].route, _reach(cluster).rating) == (NodeRoute.CUT_OFF, Rating.WARNING)
