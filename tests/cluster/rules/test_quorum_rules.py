"""Which nodes have the witness, the votes and quorum, and what fails together: each condition on its own."""

from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import ResiliencyLevel, ResiliencySettings
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings, Tally
from hvgui.cluster.records.storage import Lun, LunUse, San, VirtualDisk
from hvgui.cluster.rules import fault_domains, quorum
from hvgui.cluster.rules.fault_domains import FaultDomain
from hvgui.cluster.rules.quorum import QuorumStatus, quorum_status
from hvgui.cluster.values.ids import LunId, SanId
from hvgui.cluster.values.units import GIB, nanoseconds
from tests.harness.clusters.changed_clusters import (
    NODE1,
    NODE2,
    NODE3,
    NODE4,
    change,
    change_nodes,
    cluster_of,
    split,
    spread,
    vm_on,
)
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION

MAJORITY, DISK, SHARE, DISK_ONLY, CLOUD = QuorumModel
OLD = "2008 R2 SP1"
"""It has no dynamic quorum."""
WITNESS = Lun(LunId(1), "Witness", SanId(0), GIB, LunUse.WITNESS)


def voting(nodes: int, model: QuorumModel | None, release: str = "2022", **settings: Any) -> Cluster:
    """Return a cluster with a witness disk that has no owner. The model may not use it."""
    cluster = cluster_of(nodes=nodes, release=release, quorum=QuorumSettings(model, **settings))
    cluster.put(WITNESS)
    return cluster


def down(cluster: Cluster, *nodes: int) -> Cluster:
    return change_nodes(cluster, *nodes, state=NodeState.DOWN)


def with_witness(cluster: Cluster) -> list[int]:
    return [node for node in cluster.nodes if quorum.reaches_witness(cluster, node)]


def test_recommended_model_depends_on_the_members_the_disk_and_the_release() -> None:
    assert [quorum.model_of(voting(3, None, release)) for release in (OLD, "2022")] == [MAJORITY, DISK]
    assert quorum.model_of(change_nodes(voting(3, None, OLD), NODE3, is_member=False)) is DISK
    assert quorum.model_of(cluster_of(nodes=2, release=OLD)) is SHARE


@pytest.mark.parametrize(("chosen", "found"), [(None, 1), (0, 0), (9, 1)])
def test_witness_disk_is_the_chosen_one_if_that_exists(chosen: int | None, found: int) -> None:
    assert quorum.witness_lun(voting(2, DISK, witness_lun=chosen)) == found


def test_witness_disk_needs_a_path() -> None:
    assert with_witness(change(voting(3, DISK), WITNESS, paths=(NODE2,))) == [NODE2]
    assert with_witness(voting(3, MAJORITY)) == with_witness(cluster_of(quorum=QuorumSettings(DISK))) == []


@pytest.mark.parametrize("share", [r"\\node2\witness", r"\\NODE2.lab.example\a\b.c", "\\\\Node2\\"])
def test_share_on_a_node_is_lost_with_its_power(share: str) -> None:
    cluster = voting(3, SHARE, witness_share=share)
    assert quorum.witness_host(cluster) == cluster.nodes[NODE2]
    assert with_witness(cluster) == [NODE1, NODE2, NODE3]
    assert with_witness(down(cluster, NODE2)) == []


def test_server_of_the_share_only_counts_in_its_model() -> None:
    files = vm_on(NODE1, name="XFiles.lab.example")
    for model, server, expected in ((SHARE, "XFILES", files), (SHARE, "other", None), (CLOUD, "XFILES", None)):
        cluster = change(voting(2, model, witness_share=rf"\\{server}\witness"), files)
        assert (quorum.witness_vm(cluster), quorum.witness_host(cluster)) == (expected, None)
    assert quorum.witness_host(voting(2, CLOUD, witness_share=r"\\NODE1\witness")) is None
    for name in ("XXXX", ".hidden"):
        assert quorum.witness_vm(change(voting(2, CLOUD), files, name=name)) is None


@pytest.mark.parametrize(
    ("model", "settings", "site", "is_unknown"),
    [
        (SHARE, {}, "", True),
        (SHARE, {"witness_site": "A"}, "A", False),
        (SHARE, {"witness_share": r"\\NODE1\witness"}, "", False),
        (CLOUD, {"witness_site": "A"}, "", False),
    ],
)
def test_only_a_share_has_a_site(model: QuorumModel, settings: dict[str, str], site: str, is_unknown: bool) -> None:
    cluster = voting(2, model, **settings)
    assert (fault_domains.witness_site(cluster), quorum.has_witness_without_site(cluster)) == (site, is_unknown)


def test_share_is_on_a_network_for_clients_unless_one_is_chosen() -> None:
    cluster = voting(3, SHARE)
    change(cluster, cluster.links[NODE1, CLIENTS], up=False)
    assert with_witness(cluster) == [NODE1, NODE2, NODE3]
    change(cluster, cluster.networks[MIGRATION], role=NetworkRole.CLUSTER_ONLY)
    assert with_witness(cluster) == [NODE2, NODE3]
    change(cluster, cluster.links[NODE2, MIGRATION], up=False)
    change(cluster, cluster.links[NODE3, MIGRATION], bytes_per_second=1.0)
    cluster.put(Node(NODE4, "Without links"))
    assert with_witness(change(cluster, cluster.quorum, share_network=MIGRATION)) == [NODE1, NODE3]
    assert with_witness(change(cluster, cluster.quorum, share_up=False)) == []
    assert with_witness(cluster_of(nodes=2, networks=(), links=(), quorum=QuorumSettings(SHARE))) == [NODE1, NODE2]


@pytest.mark.parametrize(
    ("model", "settings", "groups", "nodes"),
    [
        (SHARE, {}, [(0,)], [1, 2]),
        (SHARE, {}, [(1,), (0, 2)], [1]),
        (SHARE, {"witness_site": "B"}, [(1,)], [1]),
        (SHARE, {"witness_site": "C"}, [(0,)], [1, 2]),
        (SHARE, {"witness_site": "B", "witness_share": r"\\NODE3\witness"}, [(2,)], [2]),
        (CLOUD, {}, [(0,)], [0, 1, 2]),
    ],
)
def test_share_is_on_one_side_of_a_partition(
    model: QuorumModel, settings: dict[str, str], groups: list[tuple[int, ...]], nodes: list[int]
) -> None:
    assert with_witness(split(spread(voting(3, model, **settings), site="-BA"), *groups)) == nodes


def test_witness_stays_with_its_owner_or_goes_to_the_largest_and_then_the_preferred_side() -> None:
    sides = [(NODE4,), (NODE2, NODE3), (NODE1,)]
    cluster = spread(voting(4, DISK), site="-AAB")
    assert quorum.witness_side(cluster, sides) == (NODE2, NODE3)
    assert quorum.witness_side(cluster, sides[::2]) == (NODE1,)
    assert quorum.witness_side(change(cluster, cluster.quorum, preferred_site="B"), sides[::-2]) == (NODE4,)
    assert quorum.witness_side(cluster, sides) == (NODE2, NODE3)
    assert quorum.witness_side(change(cluster, WITNESS, owner=NODE1), sides) == (NODE1,)
    assert quorum.witness_side(change(cluster, WITNESS, owner=NODE2, paths=(NODE3, NODE4)), sides) == (NODE2, NODE3)
    assert quorum.witness_side(cluster, [(NODE1, NODE2), (NODE4,)]) == (NODE4,)
    assert quorum.witness_side(cluster, [(NODE1,)]) == ()
    assert quorum.witness_side(change(voting(4, CLOUD), WITNESS, owner=NODE1), sides) == (NODE2, NODE3)


def test_owner_only_keeps_the_witness_for_its_side_if_it_has_a_path() -> None:
    cluster = change(voting(5, DISK), WITNESS, owner=NODE1, paths=(1, 2, 3, 4))
    assert quorum.witness_side(cluster, [(0, 1), (2, 3, 4)]) == (2, 3, 4)
    change(cluster, WITNESS, owner=NODE1, paths=(0, 2))
    assert quorum.witness_side(cluster, [(0, 1), (2, 3, 4)]) == (0, 1)


def test_status_has_the_votes_of_the_side_that_continues_or_else_of_the_best_one() -> None:
    assert quorum_status(down(voting(4, DISK), 0, 1)) == QuorumStatus(DISK, (2, 3), Tally(3, 5), True)
    assert quorum_status(down(voting(3, MAJORITY), 0)) == QuorumStatus(MAJORITY, (1, 2), Tally(2, 3), False)
    assert quorum_status(down(voting(4, DISK), 0, 1, 2)) == QuorumStatus(DISK, (), Tally(2, 5), True)
    assert quorum_status(down(voting(2, DISK), 0, 1)) == QuorumStatus(DISK, (), Tally(0, 3), False)
    assert quorum_status(down(voting(2, DISK_ONLY), 0)) == QuorumStatus(DISK_ONLY, (1,), Tally(1, 1), True)
    assert quorum_status(voting(3, DISK, witness_votes=False)).tally == Tally(3, 3)
    # The first of two sides with two votes is shown. The other one has the witness.
    apart = change(split(down(voting(6, DISK), 3, 4, 5), (2,)), WITNESS, owner=NODE3)
    assert quorum_status(apart) == QuorumStatus(DISK, (), Tally(2, 7), False)


def test_forced_side_runs_with_the_votes_that_it_has() -> None:
    cluster = split(down(voting(6, DISK, forced=(NODE3,)), 3, 4, 5), (2,))
    assert quorum_status(cluster) == QuorumStatus(DISK, (2,), Tally(1, 7), False, forced=True)
    change(cluster, WITNESS, owner=NODE3)
    assert quorum_status(cluster) == QuorumStatus(DISK, (2,), Tally(2, 7), True, forced=True)


def test_one_half_continues_in_an_even_split_without_a_witness() -> None:
    cluster = spread(split(voting(4, MAJORITY), (2, 3)), site="AABB")
    assert quorum_status(cluster) == QuorumStatus(MAJORITY, (0, 1), Tally(2, 3), False, by_tie=True)
    assert quorum_status(change(cluster, cluster.quorum, preferred_site="B")).active == (2, 3)
    assert quorum.quorum_status_among(cluster, cluster.nodes, is_running=False).active == ()
    assert quorum_status(split(voting(2, MAJORITY), (1,))).active == (0,)
    # Votes count, not nodes.
    uneven = change_nodes(split(voting(5, MAJORITY), (0, 1)), 4, has_vote=False)
    assert (quorum_status(uneven).active, quorum_status(uneven).tally) == ((0, 1), Tally(2, 3))


def test_no_half_continues_in_other_splits() -> None:
    unplugged = voting(2, MAJORITY)
    for network in (CLIENTS, MIGRATION):
        change(unplugged, unplugged.links[NODE2, network], up=False)
    clusters = {
        "old release": split(voting(4, MAJORITY, OLD), (2, 3)),
        "three sides": change_nodes(split(voting(5, MAJORITY), (2, 3), (4,)), 4, has_vote=False),
        "a vote is missing": down(split(voting(5, MAJORITY), (2, 3)), 4),
        "uneven": down(split(voting(4, MAJORITY), (2, 3)), 3),
        "no votes": change_nodes(split(voting(2, MAJORITY), (1,)), 0, 1, has_vote=False),
        "disk only": change(split(voting(4, DISK_ONLY), (2, 3)), WITNESS, up=False),
        "witness without a vote": split(voting(4, DISK, witness_votes=False), (2, 3)),
        "no network": unplugged,
    }
    assert [name for name, cluster in clusters.items() if quorum_status(cluster).active] == []


def test_votes_of_waiting_nodes_are_shown_only_when_no_node_is_up() -> None:
    cluster = change_nodes(voting(4, DISK), 0, 1, 2, state=NodeState.ISOLATED)
    assert quorum.shown_quorum_status(cluster) == QuorumStatus(DISK, (), Tally(2, 5), True)
    assert quorum.shown_quorum_status(down(cluster, 3)) == QuorumStatus(DISK, (), Tally(4, 5), True)
    assert quorum.shown_quorum_status(change_nodes(cluster, 0, is_member=False)).tally == Tally(3, 4)
    assert quorum.shown_quorum_status(down(cluster, 1, 2)) == QuorumStatus(DISK, (), Tally(0, 4), False)
    assert quorum.shown_quorum_status(voting(3, MAJORITY)).active == (0, 1, 2)


def votes_among(cluster: Cluster, *nodes: int) -> tuple[list[int], bool]:
    """Return the nodes with a vote and whether the witness has one, once dynamic quorum has given them out."""
    after = cluster.fork()
    for record in quorum.assigned_votes(cluster, nodes):
        after.put(record)
    assert quorum.assigned_votes(after, nodes) == ()
    return [node.id for node in after.nodes.values() if node.has_vote], after.quorum.witness_votes


def test_dynamic_quorum_keeps_the_number_of_votes_odd() -> None:
    assert votes_among(voting(4, DISK, witness_votes=False), 0, 1, 2, 3) == ([0, 1, 2, 3], True)
    assert votes_among(voting(4, DISK), 0, 1, 2) == ([0, 1, 2], False)
    assert votes_among(voting(4, MAJORITY), 0, 1, 2, 3) == ([0, 1, 2], False)
    assert votes_among(voting(4, DISK, witness_failed_ns=0), 0, 1, 2, 3) == ([0, 1, 2], False)
    assert votes_among(change(voting(4, DISK), WITNESS, up=False), 0, 1, 2, 3) == ([0, 1, 2], False)
    assert votes_among(change(voting(4, DISK), WITNESS, paths=(NODE2,)), 0, 1, 2, 3) == ([0, 1, 2, 3], True)
    assert votes_among(change_nodes(voting(4, DISK), 0, may_vote=False), 0, 1, 2, 3) == ([1, 2, 3], False)
    assert votes_among(change_nodes(voting(3, MAJORITY), 0, has_vote=False), 0, 1, 2) == ([0, 1, 2], False)
    assert quorum.assigned_votes(voting(4, DISK, OLD), (0, 1, 2)) == quorum.assigned_votes(voting(4, DISK), ()) == ()


def test_preferred_site_keeps_its_votes() -> None:
    assert votes_among(spread(voting(4, MAJORITY, preferred_site="B"), site="AABB"), 0, 1, 2, 3) == ([0, 2, 3], False)
    assert votes_among(spread(voting(4, MAJORITY), site="AA--"), 0, 1, 2, 3) == ([0, 1, 2], False)


def test_last_node_needs_the_witness() -> None:
    assert votes_among(voting(2, DISK), 0) == ([0, 1], True)
    assert votes_among(voting(3, DISK), 0) == ([0], True)
    assert votes_among(change_nodes(voting(3, DISK), 0, has_vote=False), 0) == ([0], True)
    assert votes_among(voting(1, DISK), 0) == ([0], False)
    assert votes_among(voting(2, MAJORITY), 0) == votes_among(voting(2, DISK, witness_failed_ns=0), 0) == ([0], False)


def test_votes_stay_if_nothing_is_left_that_could_get_one() -> None:
    assert votes_among(change_nodes(voting(3, MAJORITY), 0, may_vote=False), 0) == ([0, 1, 2], True)
    assert votes_among(change_nodes(voting(3, DISK), 0, may_vote=False), 0) == ([], True)


@pytest.mark.parametrize(
    ("model", "informed", "knows"),
    [(SHARE, (), True), (SHARE, (0, 1), True), (SHARE, (1,), False), (DISK, (1,), True), (SHARE, (9,), True)],
)
def test_latest_configuration_is_on_the_last_nodes_and_the_disk(
    model: QuorumModel, informed: tuple[int, ...], knows: bool
) -> None:
    assert quorum.knows_configuration(voting(3, model, informed=informed), (NODE1, NODE3)) is knows


@pytest.mark.parametrize(
    ("nodes", "model", "release", "may"),
    [
        (2, DISK, "2022", False),
        (3, DISK, "2022", True),
        (3, MAJORITY, "2022", False),
        (4, MAJORITY, "2022", True),
        (4, MAJORITY, OLD, False),
        (5, MAJORITY, OLD, True),
        (3, DISK, OLD, False),
        (4, DISK, OLD, True),
        (2, DISK_ONLY, OLD, False),
        (3, DISK_ONLY, OLD, True),
    ],
)
def test_node_may_leave_if_another_vote_can_be_lost_then(
    nodes: int, model: QuorumModel, release: str, may: bool
) -> None:
    assert quorum.may_leave(voting(nodes, model, release), NODE1) is may


def test_node_may_not_leave_when_it_is_down_or_forced_or_one_of_two_with_the_disk() -> None:
    assert not quorum.may_leave(down(voting(6, DISK), 0), NODE1)
    assert not quorum.may_leave(down(voting(9, MAJORITY, forced=(NODE1,)), 4, 5, 6, 7, 8), NODE1)
    cluster = change(voting(3, DISK_ONLY), WITNESS, paths=(NODE1, NODE2))
    assert [quorum.may_leave(cluster, node) for node in cluster.nodes] == [False, False, True]


@pytest.fixture
def two_sites() -> Cluster:
    """The witness and the second SAN have sites of their own. The last node was evicted."""
    cluster = spread(voting(5, SHARE, witness_site="W"), site="BAA-E", rack="12--9", chassis="x---z")
    cluster.put(San(SanId(1), "Far", 1e9, site="S", rack="7"))
    return change_nodes(change(cluster, cluster.sans[0], site="B", rack="1"), 4, is_member=False)


def test_places_are_sites_then_racks_then_chassis_with_what_is_in_them(two_sites: Cluster) -> None:
    found = [
        (place.kind, place.name, fault_domains.nodes_in(two_sites, place), fault_domains.sans_in(two_sites, place))
        for place in fault_domains.places(two_sites)
    ]
    assert found == [
        ("site", "A", (1, 2), ()),
        ("site", "B", (0,), (0,)),
        ("site", "S", (), (1,)),
        ("site", "W", (), ()),
        ("rack", "2", (1,), ()),
        ("rack", "1", (0,), (0,)),
        ("rack", "7", (), (1,)),
        ("chassis", "x", (0,), ()),
    ]
    assert fault_domains.places(two_sites)[-3:] == (
        FaultDomain("B", "1"),
        FaultDomain("S", "7"),
        FaultDomain("B", "1", "x"),
    )
    assert fault_domains.places(cluster_of()) == fault_domains.nodes_in(two_sites, FaultDomain()) == ()


def test_witness_only_fails_with_its_whole_site(two_sites: Cluster) -> None:
    asked = (FaultDomain("W"), FaultDomain("A"), FaultDomain("W", "1"))
    assert [fault_domains.has_witness(two_sites, place) for place in asked] == [True, False, False]
    assert not fault_domains.has_witness(voting(2, SHARE), FaultDomain())


def test_storage_of_a_vm_is_in_the_site_of_its_first_san_that_has_one(two_sites: Cluster) -> None:
    two_sites.put(Lun(LunId(2), "Far", SanId(1), GIB))
    local, far = VirtualDisk("local", GIB, local_node=NODE1), VirtualDisk("far", GIB, lun=LunId(2))
    vm = replace(vm_on(NODE1), disks=(local, *vm_on(NODE1).disks, far, far))
    assert [san.name for san in fault_domains.sans_of(two_sites, vm)] == ["SAN", "Far"]
    assert fault_domains.storage_site(two_sites, vm) == "B"
    assert fault_domains.storage_site(change(two_sites, two_sites.sans[0], site=""), vm) == "S"
    assert (
        fault_domains.storage_site(two_sites, vm_on(NODE1))
        == fault_domains.storage_site(cluster_of(), vm_on(NODE1))
        == ""
    )


@pytest.mark.parametrize(
    ("places", "together"),
    [
        ({"site": "AA--", "rack": "1211"}, [[0, 1], [2], [3]]),
        ({"site": "AAAA", "rack": "-11-", "chassis": "xxyy"}, [[0], [1, 2], [3]]),
        ({"site": "AAAA", "rack": "1111", "chassis": "--xx"}, [[0], [1], [2, 3]]),
        ({"site": "AAAA", "rack": "1111", "chassis": "xxxx"}, [[0], [1], [2], [3]]),
    ],
)
def test_fault_domain_is_the_largest_place_in_which_nodes_differ(
    places: dict[str, str], together: list[list[int]]
) -> None:
    groups: dict[object, list[int]] = {}
    for node, domain in fault_domains.fault_domains(spread(cluster_of(nodes=4), **places)).items():
        groups.setdefault(domain, []).append(node)
    assert list(groups.values()) == together


@pytest.mark.parametrize(("own_seconds", "seconds"), [(0.0, 100.0), (30.0, 30.0)])
def test_vm_stays_on_an_isolated_node_for_its_period_at_any_level(own_seconds: float, seconds: float) -> None:
    vm = vm_on(NODE2, resiliency_seconds=own_seconds)
    cluster = cluster_of(vm, resiliency=ResiliencySettings(ResiliencyLevel.SPECIAL_HEARTBEAT, 100.0))
    assert quorum.stays_until_ns(cluster, vm) is None
    change_nodes(cluster, NODE2, isolated_since_ns=7)
    assert quorum.stays_until_ns(cluster, vm) == 7 + nanoseconds(seconds + cluster.profile.failures.regroup_seconds)
