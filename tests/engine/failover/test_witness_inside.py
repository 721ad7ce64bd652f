"""A file share witness on one of the cluster's own VMs or nodes: the simulation, the N-1 rule and the checks agree."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.storage import StoragePath
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.quorum import quorum_status, reaches_witness, witness_vm
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.core.request import Request
from hvgui.requests.failover_rules.n_minus_1 import SpareCapacity
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode, StartCluster
from hvgui.requests.vms.lifecycle import PauseVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from tests.harness.engine.engine_world import NODE1, NODE2, VM, Lab, guest, lab_record
from tests.harness.engine.failover_labs import partitioned
from tests.harness.engine.pool_labs import pool_record

PLACES = ("clustered", "not clustered", "node")
YEARS = ("2008 R2", "2022")


def with_witness(record: ClusterRecord, server: str) -> ClusterRecord:
    return replace(record, quorum=QuorumSettings(QuorumModel.NODE_AND_SHARE, witness_share=f"\\\\{server}\\quorum"))


def inside(year: str = "2022", nodes: int = 2, place: str = "clustered", **changes: object) -> ClusterRecord:
    """The share is on NODE2, or on the first VM, which runs there."""
    server = replace(guest(0, 1), name="FS1", highly_available=place == "clustered", **changes)
    record = lab_record(server, guest(1, 0), nodes=nodes, profile=PROFILES[year])
    return with_witness(record, "node2" if place == "node" else "fs1.lab.example")


def stops(lab: Lab, *requests: Request) -> bool:
    """Return whether the cluster stops after the requests."""
    for request in requests:
        lab.ask(request)
    lab.until_quiet()
    return "quorum-lost" in lab.codes and not quorum_status(lab.world.cluster).active


def warns(lab: Lab, request: Request) -> bool:
    return any(problem.code == "stops-cluster" for problem in request.check(lab.world.cluster))


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize(
    ("year", "nodes", "failing", "survives"),
    [
        ("2022", 2, (1,), False),
        ("2022", 2, (0,), True),
        ("2022", 3, (1,), True),
        ("2008 R2", 3, (1,), False),
        ("2022", 4, (1,), True),
        ("2022", 4, (0, 1), False),
        ("2022", 4, (0, 2), True),
        ("2022", 5, (0, 1), True),
    ],
)
def test_witness_fails_with_its_node(
    place: str, year: str, nodes: int, failing: tuple[NodeId, ...], survives: bool
) -> None:
    record = inside(year, nodes, place)
    assert SpareCapacity(Cluster(record)).keeps_quorum(failing) == survives
    assert stops(Lab(record), *map(CrashNode, failing)) != survives


@pytest.mark.parametrize("nodes", [2, 3])
def test_rule_agrees_with_a_crash_when_the_witness_vm_is_in_a_pool(nodes: int) -> None:
    record = pool_record(nodes, vms=2)
    record = with_witness(record, record.vms[0].name)
    for node in record.nodes:
        assert SpareCapacity(Cluster(record)).keeps_quorum((node.id,)) != stops(Lab(record), CrashNode(node.id))


def test_witness_vm_is_lost_with_the_coordinator_that_it_reaches_its_disks_through() -> None:
    record = inside()
    record = replace(record, paths=(StoragePath(NODE2, record.sans[0].id, 1e9, up=False),))
    assert not SpareCapacity(Cluster(record)).keeps_quorum((NODE1,))
    assert stops(Lab(record), CrashNode(NODE1))


@pytest.mark.parametrize("year", YEARS)
def test_witness_vm_that_is_off_has_no_vote(year: str) -> None:
    record = inside(year, state=VmState.OFF, assigned_bytes=0)
    for node in (NODE1, NODE2):
        assert SpareCapacity(Cluster(record)).keeps_quorum((node,)) != stops(Lab(record), CrashNode(node))
    assert not SpareCapacity(Cluster(record)).keeps_quorum((NODE1,))


@pytest.mark.parametrize("kind", [ShutDownVm, TurnOffVm, SaveVm, PauseVm])
@pytest.mark.parametrize("is_alone", [False, True])
def test_stopping_the_witness_vm_only_stops_a_cluster_that_needs_its_vote(kind: type[SaveVm], is_alone: bool) -> None:
    lab = Lab(inside())
    if is_alone:
        assert not stops(lab, CrashNode(NODE1))
    assert warns(lab, kind(VM)) == is_alone
    assert not warns(lab, kind(VM + 1))
    assert stops(lab, kind(VM)) == is_alone
    assert is_alone or not lab.world.cluster.quorum.witness_votes


def test_witness_gets_its_vote_back_after_its_vm_has_started() -> None:
    lab = Lab(inside())
    assert not stops(lab, TurnOffVm(VM)) and not stops(lab, StartVm(VM))
    lab.until_event("witness-online")
    assert not stops(lab, CrashNode(NODE1))


@pytest.mark.parametrize("kind", [ShutDownNode, StopClusterService])
@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("year", YEARS)
def test_leaving_node_warns_exactly_if_the_cluster_stops(year: str, place: str, kind: type[ShutDownNode]) -> None:
    """A VM that is stopped first lets a dynamic witness lose its vote in time. One that loses its volume doesn't."""
    fatal = {ShutDownNode: {("2008 R2", "not clustered"), ("2008 R2", "node"), ("2022", "node")}}
    fatal[StopClusterService] = {(year, "not clustered")}
    lab, is_fatal = Lab(inside(year, place=place)), (year, place) in fatal[kind]
    assert warns(lab, kind(NODE2)) == is_fatal
    assert stops(lab, kind(NODE2)) == is_fatal


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("year", YEARS)
def test_patch_night_keeps_quorum_or_is_refused(year: str, place: str) -> None:
    lab = Lab(inside(year, place=place))
    is_refused = warns(lab, PatchNodes())
    assert is_refused == warns(lab, ShutDownNode(NODE2))
    if not is_refused:
        assert not stops(lab, PatchNodes()) and "quorum-lost" not in lab.codes
        assert lab.codes.count("node-up") == 2 and lab.vm.is_running


@pytest.mark.parametrize("nodes", [2, 3])
@pytest.mark.parametrize("year", YEARS)
def test_cluster_starts_again_without_its_witness_vm(year: str, nodes: int) -> None:
    lab = Lab(inside(year, nodes))
    stops(lab, ShutDownCluster())
    stops(lab, StartCluster())
    assert len(quorum_status(lab.world.cluster).active) == nodes and lab.vm.is_running


def test_all_nodes_form_the_cluster_when_only_one_and_the_witness_had_votes() -> None:
    lab = Lab(inside())
    for request in (TurnOffVm(VM), ShutDownNode(NODE1), StartVm(VM)):
        assert not stops(lab, request)
    lab.until_event("witness-online")
    assert quorum_status(lab.world.cluster).tally.votes == 2
    stops(lab, CrashNode(NODE2))
    lab.ask(PowerOnNode(NODE2))
    lab.until(lab.seconds + 600.0)
    assert not quorum_status(lab.world.cluster).active
    lab.ask(PowerOnNode(NODE1))
    lab.until(lab.seconds + 600.0)
    assert quorum_status(lab.world.cluster).active == (NODE1, NODE2) and lab.vm.is_running


@pytest.mark.parametrize("place", PLACES)
def test_witness_is_only_reachable_through_its_node(place: str) -> None:
    record = inside(place=place)
    assert quorum_status(Cluster(partitioned(record, (0,), (1,)))).active == (NODE2,)
    cluster = Cluster(record)
    for network in cluster.networks:
        cluster.put(replace(cluster.links[NODE2, network], up=False))
    assert not reaches_witness(cluster, NODE1)


def test_witness_vm_is_found_by_its_present_name_and_is_never_a_replica() -> None:
    cluster = Cluster(inside())
    server = cluster.vms[VM]
    assert witness_vm(cluster) is server
    cluster.put(replace(server, name="FS2"))
    assert witness_vm(cluster) is None
    cluster.put(replace(server, state=VmState.OFF, is_replica=True))
    assert witness_vm(cluster) is None and reaches_witness(cluster, NODE1)
