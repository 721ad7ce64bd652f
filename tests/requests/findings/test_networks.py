"""A fault of a network only reaches the jobs that send their data over it."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.network import Network, NetworkRole
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.checks.migration.migration_networks import migration_network
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.clusters.validation_faults import LAST, healthy_record

RECORD = healthy_record()
VM = next(vm for vm in RECORD.vms if vm.owner == 0 and vm.is_running)
USED = migration_network(Cluster(RECORD), VM, LAST)
UNUSED = RECORD.networks[-1]


def with_other_packet_size(network: Network, *nodes: int) -> Cluster:
    cluster = Cluster(RECORD)
    names = [RECORD.nodes[node].name for node in nodes]
    faults = tuple(ReportedFault(BadState.PACKET_SIZE, name, state="9000", part=network.name) for name in names)
    cluster.put(replace(cluster.gaps, is_recorded=True, faults=faults))
    return cluster


def warns(request: Request, cluster: Cluster) -> bool:
    return any(problem.code == "packet-size" for problem in request.check(cluster))


def test_only_a_live_migration_between_unlike_nodes_warns() -> None:
    cluster = with_other_packet_size(USED, LAST)
    assert warns(LiveMigrate(VM.id, LAST), cluster)
    assert rate_targets(cluster, VM.id)[-1].node == LAST
    assert not warns(LiveMigrate(VM.id, NodeId(1)), cluster)
    assert not warns(QuickMigrate(VM.id, LAST), cluster)
    assert not warns(LiveMigrate(VM.id, LAST), with_other_packet_size(USED, VM.owner, LAST))


def test_another_network_only_matters_if_it_was_selected() -> None:
    cluster = with_other_packet_size(UNUSED, LAST)
    assert not warns(LiveMigrate(VM.id, LAST), cluster)
    assert warns(LiveMigrate(VM.id, LAST, network=UNUSED.id), cluster)


def test_network_of_the_storage_matters_to_any_move_to_its_node() -> None:
    cluster = with_other_packet_size(UNUSED, LAST)
    cluster.put(replace(UNUSED, role=NetworkRole.NONE))
    assert [warns(QuickMigrate(VM.id, to), cluster) for to in (NodeId(1), LAST)] == [False, True]
