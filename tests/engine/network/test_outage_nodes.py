"""The remembered nodes without a network follow every change of links and partitions."""

from random import Random

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.network.switches import nodes_with_outages
from hvgui.engine.run import apply
from hvgui.requests.network.cluster_networks import CutLink, HealNetwork, PartitionNetwork, RestoreLink
from tests.harness.engine.engine_world import CLIENTS, NODE1, NODE2, NODE3, Lab, guest, lab_record


def test_remembered_nodes_are_those_of_a_new_cluster() -> None:
    dice = Random(1)
    lab = Lab(lab_record(guest(), guest(1, 1), nodes=3))
    seen = set()
    for _ in range(40):
        node = dice.choice((NODE1, NODE2, NODE3))
        others = tuple(other for other in (NODE1, NODE2, NODE3) if other != node)
        requests = (
            CutLink(node, CLIENTS),
            RestoreLink(node, CLIENTS),
            PartitionNetwork(((node,), others), CLIENTS),
            HealNetwork(CLIENTS),
        )
        apply(lab.world, dice.choice(requests), lab.sink)
        cluster = lab.world.cluster

        assert nodes_with_outages(cluster) == nodes_with_outages(Cluster(cluster.record()))
        seen.add(tuple(nodes_with_outages(cluster)))
    assert len(seen) > 3
