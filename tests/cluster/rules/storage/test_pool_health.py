"""When a volume of a pool is online, what else may fail, how far its repair is, and the reasons in words."""

from math import inf
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings, Tally
from hvgui.cluster.records.storage_pool import DriveState, Health, Rebalance, Repair, Resiliency, StoragePool
from hvgui.cluster.rules.storage import pool_health as rules
from hvgui.cluster.rules.storage.pool_capacity import capacity
from hvgui.cluster.rules.storage.pool_health import Loss, PoolOutage, RepairProgress
from hvgui.cluster.values.units import NANOSECONDS
from tests.harness.clusters.changed_clusters import (
    change,
    change_drives,
    change_nodes,
    change_pool_volume,
    cluster_of,
    spread,
    with_repairs,
)
from tests.harness.engine.pool_labs import pool_record

A, B, C, D, E, F = range(6)
TWO_WAY, NESTED, FOUR_COPIES = Resiliency.TWO_WAY, Resiliency.NESTED_MIRROR, Resiliency.FOUR_COPIES


def pool(nodes: int = 4, resiliency: Resiliency | None = None, **plan: Any) -> Cluster:
    """Return a cluster with six drives in each node and two volumes, by default three-way mirrors."""
    return Cluster(pool_record(nodes, resiliency, **plan))


def outage(*lost: int | tuple[int, int]) -> PoolOutage:
    """Return the outage of some nodes and drives."""
    drives = frozenset(part for part in lost if isinstance(part, tuple))
    return PoolOutage(frozenset(lost) - drives, drives)


def has_data(cluster: Cluster, *lost: int | tuple[int, int]) -> bool:
    return rules.has_data(cluster, cluster.pool.volumes[0], outage(*lost))


def down(cluster: Cluster, *nodes: int) -> Cluster:
    return change_nodes(cluster, *nodes, state=NodeState.DOWN)


def test_outages_add_up() -> None:
    assert outage(A, (B, 1)).plus([C], [(D, 2)]) == outage(A, C, (B, 1), (D, 2))
    assert [bool(lost) for lost in (outage(), outage(A), outage((A, 1)))] == [False, True, True]


@pytest.mark.parametrize(
    ("node", "of_pool", "why"),
    [
        ({"is_member": False}, {}, "NODE2 was evicted"),
        ({"state": NodeState.DOWN}, {}, "NODE2 is down"),
        ({"silent_since_ns": 0}, {}, "NODE2 has lost communication with the cluster"),
        ({}, {"in_maintenance": (B,)}, "NODE2 has its drives suspended"),
        ({}, {"in_maintenance": (B,), "drained": (B,)}, "NODE2 is paused with its drives suspended"),
    ],
)
def test_node_is_away_for_five_reasons(node: dict[str, Any], of_pool: dict[str, Any], why: str) -> None:
    cluster = change_nodes(pool(), B, **node)
    change(cluster, cluster.pool, **of_pool)
    assert rules.present_outage(cluster) == outage(B)
    assert (rules.why_unhealthy(cluster, 0), rules.why_offline(cluster, 0)) == (why, "")
    assert rules.health(cluster) == {0: Health.DEGRADED, 1: Health.DEGRADED}


def test_mirrors_have_their_data_while_one_copy_is_left() -> None:
    assert [has_data(pool(4, TWO_WAY), *lost) for lost in ((A,), (A, (A, 1)), (A, (B, 1)))] == [True, True, False]
    assert [has_data(pool(), *lost) for lost in ((A, B), (A, B, (C, 1)))] == [True, False]
    unprotected = change_pool_volume(pool(), 0, is_unprotected=True)
    assert [has_data(unprotected, *lost) for lost in ((), ((A, 1),))] == [True, False]


def test_what_is_not_repaired_yet_counts_as_missing() -> None:
    for repair in (Repair(C), Repair(C, 2)):
        assert [has_data(with_repairs(pool(), repair), A, other) for other in (B, C)] == [False, True]
    # The other node of a nested volume may lack one drive, but it must be up to date.
    assert not has_data(with_repairs(pool(2, NESTED), Repair(B)), A)
    assert has_data(with_repairs(pool(2, NESTED), Repair(B, 2)), A)
    assert not has_data(with_repairs(pool(2, NESTED), Repair(B, 2)), A, (B, 1))


def test_nested_volume_needs_one_of_its_first_two_nodes_with_its_cache() -> None:
    cluster = change_drives(pool(2, NESTED), (B, 1), is_cache=True)
    assert [has_data(cluster, A, (B, drive)) for drive in (1, 2, 99)] == [False, True, True]
    assert not has_data(change_pool_volume(pool(3), 0, resiliency=NESTED), A, B)


def test_copies_in_two_racks_need_one_rack_that_is_complete_enough() -> None:
    two_way = change_pool_volume(spread(pool(4, TWO_WAY), rack="1122"), 0, spans_racks=True)
    assert [has_data(two_way, *lost) for lost in ((A, B), (C, D), (A, C), (A, B, (C, 1)))] == [True, True, False, False]
    assert not has_data(spread(pool(4, TWO_WAY), rack="1122"), A, B), "its copies aren't divided"
    assert not has_data(spread(two_way, rack="1123"), A, B)
    assert has_data(spread(two_way, rack="1111", site="XXYY"), A, B)
    assert not has_data(change_pool_volume(two_way, 0, resiliency=Resiliency.THREE_WAY), A, B, C)


def test_removed_server_counts_against_both_racks() -> None:
    cluster = with_repairs(pool(6, FOUR_COPIES), Repair(9))
    assert [has_data(cluster, A, B, C), has_data(cluster, A, B, C, D)] == [True, False]
    assert rules.why_unhealthy(cluster, 0) == "a removed server hasn't caught up yet"


def test_each_drive_has_a_vote_and_the_witness_breaks_a_tie() -> None:
    cluster = change_drives(down(pool(witness=False), A), (B, 1), state=DriveState.RETIRED)
    assert rules.pool_quorum(cluster) == Tally(17, 24)
    assert rules.pool_quorum(cluster, outage((C, 1))) == Tally(22, 24)
    assert rules.pool_quorum(cluster, has_witness=True) == Tally(18, 25)
    assert rules.pool_quorum(pool(), outage(A, B, C, D)) == Tally(0, 25)
    assert rules.pool_quorum(pool(), outage(A, B, C, *((D, drive) for drive in range(1, 6)))) == Tally(2, 25)


def test_better_half_decides_for_nested_volumes_and_two_racks_with_a_witness() -> None:
    assert rules.pool_quorum(pool(2, NESTED), outage()) == Tally(13, 13)
    assert rules.pool_quorum(pool(2, NESTED), outage(A, (B, 1))) == Tally(6, 7)
    assert rules.pool_quorum(pool(2, NESTED), outage(A, B)) == Tally(0, 13)
    assert rules.pool_quorum(pool(2, NESTED, witness=False), outage(A, (B, 1))) == Tally(5, 12)
    assert rules.pool_quorum(pool(2, TWO_WAY), outage(A, (B, 1))) == Tally(6, 13)
    assert rules.pool_quorum(pool(4, FOUR_COPIES), outage(A, B, C)) == Tally(7, 13)
    assert rules.pool_quorum(spread(pool(4, FOUR_COPIES), rack="1123"), outage(A, B, C)) == Tally(7, 25)
    assert rules.pool_quorum(spread(pool(), rack="1122"), outage(A, B, C)) == Tally(7, 25)


def test_volume_with_its_data_is_offline_without_the_quorum_of_the_pool() -> None:
    cluster = down(pool(3), A, B)
    volume = cluster.pool.volumes[0]
    assert has_data(cluster, A, B)
    assert [rules.is_online(cluster, volume), rules.is_online(cluster, volume, outage(A))] == [False, True]
    assert not rules.is_online(pool(3), volume, outage(A, B))
    assert rules.why_offline(cluster, 0) == "the pool has lost quorum, with 6 of 18 drives left"
    assert rules.health(cluster) == {0: Health.OFFLINE, 1: Health.OFFLINE}


def mixed() -> Cluster:
    """Return five nodes with a two-way and a three-way mirror."""
    return change_pool_volume(pool(5), 0, resiliency=TWO_WAY)


def test_luns_follow_their_volumes() -> None:
    cluster = down(mixed(), A, B)
    assert rules.health(cluster) == {0: Health.OFFLINE, 1: Health.DEGRADED}
    assert rules.why_offline(cluster, 0) == "too many of its copies are missing: NODE1 is down and NODE2 is down"
    assert (rules.follow_pool(cluster), rules.follow_pool(cluster), cluster.luns[0].up) == ([0], [], False)
    assert (rules.follow_pool(change_nodes(cluster, A, state=NodeState.UP)), cluster.luns[0].up) == ([0], True)


def test_cluster_without_a_pool_has_no_answers() -> None:
    cluster = cluster_of()
    assert (rules.health(cluster), rules.follow_pool(cluster), rules.offline_without(cluster, [A])) == ({}, [], ())
    assert rules.why_offline(cluster, 0) == rules.why_unhealthy(cluster, 0) == ""


def test_further_failure_only_takes_offline_what_is_online() -> None:
    assert rules.offline_without(mixed(), [A]) == ()
    assert rules.offline_without(mixed(), [A], [(B, 1)]) == rules.offline_without(down(mixed(), A), [B]) == (0,)
    assert rules.offline_without(down(mixed(), A, B), drives=[(C, 1)]) == (1,)


def test_any_two_nodes_can_fail_only_if_all_volumes_stay_online() -> None:
    clusters = (pool(4), pool(5), pool(3), mixed(), down(pool(5), A), down(pool(2, TWO_WAY), A))
    assert [rules.survives_any_two(cluster) for cluster in clusters] == [True, True, False, False, False, False]


@pytest.mark.parametrize(
    ("places", "has_racks"), [({"rack": "1122"}, True), ({"rack": "1111"}, False), ({"site": "AABB"}, False)]
)
def test_loss_of_a_rack_needs_two_racks(places: dict[str, str], has_racks: bool) -> None:
    assert rules.losses_of(spread(pool(), **places)) == tuple(Loss)[: 4 + has_racks]


@pytest.mark.parametrize(
    ("loss", "two_way", "three_way"),
    [
        (Loss.DRIVE, outage((B, 1)), None),
        (Loss.NODE, outage(B), None),
        (Loss.NODE_AND_DRIVE, outage(B), outage(B, (C, 1))),
        (Loss.TWO_NODES, outage(B, C), outage(B, C)),
        (Loss.RACK, outage(B), outage(C, D, E)),
    ],
)
def test_outlook_names_the_first_failure_of_what_still_works(
    loss: Loss, two_way: PoolOutage, three_way: PoolOutage | None
) -> None:
    assert rules.outlook(spread(down(mixed(), A), rack="11222"), loss) == {0: two_way, 1: three_way}


def test_outlook_is_empty_for_an_offline_volume_and_counts_the_quorum_of_the_cluster() -> None:
    assert rules.outlook(down(mixed(), A, B), Loss.DRIVE) == {0: outage(), 1: outage((C, 1))}
    cluster = change(pool(), QuorumSettings(QuorumModel.NODE_MAJORITY))
    change_nodes(cluster, A, C, D, has_vote=False)
    assert rules.outlook(cluster, Loss.NODE) == {0: outage(B), 1: outage(B)}
    assert rules.outlook(down(cluster, B), Loss.DRIVE) == {0: outage(), 1: outage()}
    assert rules.outlook(down(pool(2, TWO_WAY), A), Loss.TWO_NODES)[0] == outage(B)


def test_outlook_tells_volumes_and_drives_apart() -> None:
    assert rules.outlook(change_pool_volume(pool(), 1, is_unprotected=True), Loss.DRIVE) == {0: None, 1: outage((A, 1))}
    cached = change_drives(down(pool(2, NESTED), A), (B, 4), is_cache=True)
    assert rules.outlook(cached, Loss.DRIVE)[0] == outage((B, 4))
    # Losing the drive that is being repaired changes nothing, and so does losing one that has failed.
    assert rules.outlook(with_repairs(down(pool(2, NESTED), A), Repair(B, 1)), Loss.DRIVE)[0] == outage((B, 2))
    failed = change_drives(down(pool(2, NESTED), A), (B, 1), state=DriveState.FAILED)
    assert rules.outlook(failed, Loss.DRIVE)[0] == outage((B, 2))


def test_new_volume_is_judged_without_the_repairs_of_others() -> None:
    cluster = with_repairs(pool(), Repair(A))
    assert rules.would_survive(cluster, Resiliency.THREE_WAY, Loss.TWO_NODES)
    assert len(cluster.pool.volumes) == 2


def repairing(node: int, left_bytes: float, speed: float = 10.0) -> Repair:
    return Repair(node, total_bytes=1000.0, left_bytes=left_bytes, bytes_per_second=speed)


def test_repair_of_a_volume_gets_faster_when_a_smaller_one_on_its_node_ends() -> None:
    cluster = with_repairs(with_repairs(pool(), repairing(A, 100.0)), repairing(A, 500.0), repairing(B, 50.0), lun=1)
    counted = replace(cluster.pool, counted_ns=4 * NANOSECONDS)
    assert rules.repair_progress(counted) == RepairProgress(2350.0, 3000.0, 30.0, 30.0)
    assert rules.repair_progress(counted, 0) == rules.repair_progress(counted)
    assert rules.repair_progress(counted, lun=0) == RepairProgress(900.0, 1000.0, 10.0, 10.0)
    assert rules.repair_progress(counted, 6 * NANOSECONDS, 0) == RepairProgress(920.0, 1000.0, 10.0, 8.0)
    assert rules.repair_progress(counted, 99 * NANOSECONDS) == RepairProgress(3000.0, 3000.0, 30.0, 0.0)
    assert rules.repair_progress(pool().pool) == RepairProgress(0.0, 0.0, 0.0, 0.0)
    largest_first = with_repairs(pool(), repairing(A, 500.0), repairing(A, 100.0))
    assert rules.repair_progress(largest_first.pool).seconds_left == 30.0


def test_rebalancing_goes_on_from_when_it_was_counted() -> None:
    moving = Rebalance(((A, 7, 1000.0),), 400.0, 0, 10.0)
    counted = StoragePool(rebalance=moving, counted_ns=4 * NANOSECONDS)
    assert rules.rebalance_progress(StoragePool()) is None
    assert rules.rebalance_progress(counted) == RepairProgress(600.0, 1000.0, 10.0, 40.0)
    assert rules.rebalance_progress(counted, 0) == rules.rebalance_progress(counted)
    assert rules.rebalance_progress(counted, 9 * NANOSECONDS) == RepairProgress(650.0, 1000.0, 10.0, 35.0)
    assert rules.rebalance_progress(counted, 99 * NANOSECONDS) == RepairProgress(1000.0, 1000.0, 10.0, 0.0)
    waiting = StoragePool(rebalance=replace(moving, bytes_per_second=0.0))
    assert rules.rebalance_progress(waiting) == RepairProgress(600.0, 1000.0, 0.0, inf)


def test_volumes_and_drives_have_names() -> None:
    cluster = pool()
    change(cluster, cluster.volumes[1], name="Data")
    assert rules.pool_volume_name(cluster, 1) == "Data"
    cluster.remove_volume(1)
    assert rules.pool_volume_name(cluster, 1) == cluster.luns[1].name
    weak = replace(cluster.pool.drive(B, 3), warning="Predictive Failure")
    assert rules.drive_warning(cluster, weak) == "drive 3 of NODE2 reports Predictive Failure"


@pytest.mark.parametrize(
    ("repair", "is_full", "why"),
    [
        (Repair(B), False, "NODE2 hasn't caught up yet"),
        (Repair(B, 3), True, "drive 3 of NODE2 hasn't caught up yet"),
        (Repair(B, 3, True), False, "the data of drive 3 of NODE2 hasn't been rebuilt yet"),
        (Repair(B, 3, True, bytes_per_second=1.0), True, "the data of drive 3 of NODE2 hasn't been rebuilt yet"),
        (Repair(B, 3, True), True, "the pool has no room to rebuild the data of drive 3 of NODE2"),
    ],
)
def test_repair_is_the_reason_unless_its_node_or_drive_is_still_missing(
    repair: Repair, is_full: bool, why: str
) -> None:
    cluster = with_repairs(pool(), repair)
    if is_full:
        change_pool_volume(cluster, 1, footprint_bytes=capacity(cluster.pool).raw_bytes)
    assert (rules.why_unhealthy(cluster, 0), rules.why_unhealthy(cluster, 1)) == (why, "")
    assert rules.health(cluster)[0] is (Health.REPAIRING if repair.bytes_per_second else Health.DEGRADED)
    change_drives(down(cluster, B), (B, 3), state=DriveState.FAILED)
    assert rules.why_unhealthy(cluster, 0) == "NODE2 is down and drive 3 of NODE2 has failed"


def test_more_than_three_reasons_are_counted() -> None:
    assert rules.why_unhealthy(down(pool(6), A, B, C), 0) == "NODE1 is down, NODE2 is down and NODE3 is down"
    assert rules.why_unhealthy(down(pool(6), A, B, C, F), 0) == (
        "NODE1 is down, NODE2 is down and 2 more nodes or drives are missing"
    )


def test_outlook_counts_the_votes_of_the_pool_after_the_failure() -> None:
    """The volumes have their data and the cluster has quorum, but half of the drives are too few."""
    cluster = change_drives(pool(), (D, 1), state=DriveState.RETIRED)
    assert rules.outlook(cluster, Loss.TWO_NODES) == {0: outage(A, B), 1: outage(A, B)}


def test_repair_that_has_ended_does_not_wait_for_that_of_another_volume() -> None:
    cluster = with_repairs(with_repairs(pool(), repairing(A, 0.0)), repairing(A, 500.0), lun=1)
    assert rules.repair_progress(cluster.pool, lun=0).seconds_left == 0.0
