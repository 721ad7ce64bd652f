"""The room for more VMs: published examples, imperfect clusters, and the simulated failover as its judge."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import Priority, VirtualMachine
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.capacity import CapacityQuestion, LimitedBy, NewVmSize, SpareFor
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.licenses import core_licenses, licensed_cores
from hvgui.cluster.rules.storage.pool_capacity import capacity
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, TIB
from hvgui.lab.capacity.report import capacity_report
from hvgui.requests.verdicts.vm_room import RoomCounter
from tests.harness.answers.capacity_promises import broken_promises, cluster_with_room
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.clusters.tight_clusters import WITH_WITNESS

INVENTORIES = Path(__file__).parents[2] / "data" / "inventories"


def _record(vms: list[VirtualMachine], nodes: int, gib: int, reserve_gib: int = 16) -> ClusterRecord:
    record = small_record(tuple(vms), nodes, PROFILES["2022"])
    sized = (replace(node, memory_bytes=gib * GIB, root_reserve_bytes=reserve_gib * GIB) for node in record.nodes)
    return replace(record, nodes=tuple(sized), quorum=WITH_WITNESS)


def _forty() -> Cluster:
    record = _record([small_vm(number, number % 4, gigabytes=32) for number in range(40)], 4, 512)
    return Cluster(replace(record, volumes=(replace(record.volumes[0], size_bytes=8 * TIB),)))


def test_whole_vms_are_counted_where_dividing_sums_gives_one_more() -> None:
    room = RoomCounter(_forty()).room_for(VmId(0))
    assert (room.in_all, room.vms, room.limited_by) == (20, 5, LimitedBy.MEMORY)
    assert capacity_report(_forty()).resources[0].limit == 45 * 32 * GIB


def test_reserve_of_two_nodes_holds_in_the_example_of_vmm() -> None:
    sizes = ((0, 4, True), (0, 4, True), (1, 4, True), (1, 4, True), (2, 8, True), (2, 8, False))
    sizes += ((3, 2, True), (3, 2, True), (3, 6, False))
    vms = [
        replace(small_vm(number, node, gigabytes=gib), highly_available=is_clustered)
        for number, (node, gib, is_clustered) in enumerate(sizes)
    ]
    room = RoomCounter(Cluster(_record(vms, 4, 32, 9)), SpareFor.TWO_NODES).room_for(NewVmSize(8 * GIB))
    assert (room.is_exceeded, room.obstacles, room.vms) == (False, (), 0)


def test_two_nodes_or_a_site_leave_less_room_than_one_node() -> None:
    cluster = _forty()
    for vm in range(20, 40):
        cluster.remove_vm(VmId(vm))
    assert [RoomCounter(cluster, spare).room_for(VmId(0)).vms for spare in SpareFor] == [25, 10, 0]
    for node in list(cluster.nodes.values()):
        cluster.put(replace(node, site="AB"[node.id % 2]))
    assert RoomCounter(cluster, SpareFor.SITE).room_for(VmId(0)).vms == 10


def test_room_ends_where_a_failure_would_stop_other_vms() -> None:
    large = replace(small_vm(0, 0, gigabytes=39), priority=Priority.HIGH)
    spare = [replace(small_vm(node, node, gigabytes=8), priority=Priority.LOW) for node in (1, 2)]
    room = RoomCounter(Cluster(_record([large, *spare], 3, 80))).room_for(NewVmSize(8 * GIB))
    assert (room.vms, room.limited_by) == (5, LimitedBy.MEMORY)
    assert "VMs of lower priority are stopped to make room" in room.why


def test_storage_limits_file_servers() -> None:
    room = RoomCounter(_forty()).room_for(NewVmSize(GIB, 1, TIB))
    assert (room.vms, room.in_all, room.limited_by) == (7, 7, LimitedBy.STORAGE)


def test_thin_volumes_hold_only_what_the_pool_has_with_copies_and_reserve() -> None:
    cluster = Lab.new(nodes=3, vms=3, storage="direct").world.cluster
    for volume in list(cluster.volumes.values()):
        cluster.put(cluster.pool.with_volume(cluster.pool.volume(volume.lun).made_thin(3.0, volume.used_bytes)))
        cluster.put(replace(volume, size_bytes=60 * TIB))
    room = RoomCounter(cluster).room_for(NewVmSize(GIB, 1, TIB))
    assert (room.vms, "reserve" in room.why) == (capacity(cluster.pool).free_bytes // (3 * (TIB + GIB)), True)


def test_bound_vm_is_named_and_the_room_is_given_for_after_the_fix() -> None:
    cluster = _forty()
    cluster.put(replace(cluster.vms[VmId(1)], possible_owners=(NodeId(1),)))
    report = capacity_report(cluster, 0, CapacityQuestion(growth_percent=1))
    assert (report.room.vms, report.room.limited_by, report.room.vms_once_fixed) == (0, LimitedBy.OTHER, 5)
    assert report.room_sentence.startswith("If NODE2 fails, no other node can host VM01. Once that is fixed, 5 more")
    assert report.answer.rating is Rating.BAD


def test_vm_that_is_too_wide_for_the_other_nodes_ends_the_capacity_today() -> None:
    cluster = _forty()
    cluster.put(replace(cluster.nodes[NodeId(0)], processor=Processor(cores_per_socket=16)))
    cluster.put(replace(cluster.vms[VmId(0)], vcpus=32))
    report = capacity_report(cluster, 0, CapacityQuestion(growth_percent=1))
    assert (report.room.vms, report.limited_by, report.runway.is_over) == (0, LimitedBy.VCPUS, True)


@pytest.mark.slow(but=["busy-hosts.json-0-cpu"])
@pytest.mark.parametrize(
    ("file", "vms", "limit"),
    [
        ("busy-hosts.json", 0, "cpu"),
        ("full-hosts.json", 0, "memory"),
        ("room-for-four.toml", 4, "virtual processors"),
        ("november.json", 0, "other"),
    ],
)
def test_imperfect_clusters_come_out_right(file: str, vms: int, limit: str) -> None:
    report = capacity_report(Lab.load(INVENTORIES / file).world.cluster)
    assert (report.room.vms, report.room.limited_by.value) == (vms, limit)
    assert report.answer.rating is not Rating.GOOD
    if file == "busy-hosts.json":  # 9 % of the host are 72 % of each VM
        assert report.cards[1].share == pytest.approx(2 * 0.72)
        assert report.cards[0].rating is not Rating.BAD
    if file == "november.json":
        assert ["APP07" in report.room.obstacles[0], "ERPSQL01" in report.room.obstacles[1]] == [True, True]
        assert "wasn't measured" in report.room_sentence


@pytest.mark.slow
def test_promised_vms_survive_every_failure_and_one_more_breaks_the_limit() -> None:
    limits: list[str] = []
    assert [wrong for seed in range(12) for wrong in broken_promises(cluster_with_room(seed), limits)] == []
    assert {"memory", "virtual processors", "storage", "obstacle"} <= set(limits)


def test_core_licenses_of_the_published_rules() -> None:
    def cores(sockets: int, each: int) -> int:
        return licensed_cores(Processor(sockets=sockets, cores_per_socket=each))

    assert [cores(2, 6), cores(2, 12), cores(4, 4)] == [16, 24, 32]
    clusters = ((2, 96), (3, 48), (4, 32), (7, 16), (13, 8))
    assert [nodes * cores(1, each) for nodes, each in clusters] == [192, 144, 128, 112, 208]
    six = core_licenses(Cluster(small_record(tuple(replace(small_vm(row, row % 2), vcpus=4) for row in range(6)))))
    assert (six.standard, six.datacenter, six.by_vm) == (96, 32, 48)
