"""Checks of many new VMs at once match those of the single requests, and nodes are rated and filled evenly."""

import uuid

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.network.switches import free_macs, macs_left
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.checks.vms.new_vm_checks import Arrivals, machine_problems, next_id
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.vms.import_and_clone import ImportVm
from tests.harness.clusters.small_cluster import CLIENTS
from tests.harness.engine.storage_labs import OWN, VOLUME1, VOLUME2, busy_guest, storage_record

NODES = tuple(NodeId(one) for one in range(3))
_MAC = "00-15-5D-7B-3C-10"


def _machine(name: str, owner: int, home: VolumeId | None, gigabytes: int, guid: int) -> VirtualMachine:
    place = {"volume": home} if home is not None else {"lun": OWN}
    root = f"C:\\ClusterStorage\\Volume{home + 1}" if home is not None else "G:"
    disk = VirtualDisk(
        "system.vhd", 300 * GIB, DiskKind.DYNAMIC, gigabytes * GIB, path=f"{root}\\{name}\\system.vhd", **place
    )
    return replace(
        busy_guest(0, owner),
        id=VmId(99),
        name=name,
        guid=str(uuid.UUID(int=guid)),
        state=VmState.OFF,
        assigned_bytes=0,
        disks=(disk,),
        adapters=(NetworkAdapter("Network Adapter", "", CLIENTS),),
    )


@st.composite
def _machines(draw: st.DrawFn) -> tuple[VirtualMachine, ...]:
    count = draw(st.integers(1, 8))
    # Most of them differ, or hardly two would ever come.
    spoilt = st.sampled_from((None, None, None, None, "new1", "VM00", "a:b", ""))
    names = [draw(spoilt) for _ in range(count)]
    guids = [draw(st.sampled_from((100 + number, 100 + number, 7))) for number in range(count)]
    return tuple(
        _machine(
            f"NEW{number}" if name is None else name,
            draw(st.sampled_from((0, 0, 1, 2, 3))),
            draw(st.sampled_from((VOLUME1, VOLUME2, None))),
            draw(st.sampled_from((1, 150, 299))),
            guid,
        )
        for number, (name, guid) in enumerate(zip(names, guids, strict=True))
    )


def _cluster(down: int | None, macs: int, most: int) -> Cluster:
    record = storage_record(busy_guest())
    nodes = tuple(replace(one, state=NodeState.DOWN) if one.id == down else one for one in record.nodes)
    limits = replace(record.profile.limits, macs_per_node=macs, vms=most)
    volumes = tuple(replace(one, size_bytes=600 * GIB) for one in record.volumes)
    return Cluster(replace(record, nodes=nodes, volumes=volumes, profile=replace(record.profile, limits=limits)))


def _one_after_the_other(cluster: Cluster, machines: tuple[VirtualMachine, ...]) -> list[tuple[Problem, ...]]:
    """Return the engine's answer, and its effect."""
    world, found = cluster.fork(), []
    for machine in machines:
        problems = tuple(machine_problems(world, machine))
        found.append(problems)
        if blockers(problems):
            continue
        (mac,) = free_macs(world, machine.owner, 1)
        adapters = (replace(machine.adapters[0], mac=mac),)
        world.put(replace(machine, id=next_id(world), adapters=adapters))
        (disk,) = machine.disks
        if disk.lun is not None:
            world.put(replace(world.luns[disk.lun], owner=machine.owner))
        if disk.volume is not None:
            volume = world.volumes[disk.volume]
            world.put(replace(volume, used_bytes=volume.used_bytes + disk.file_bytes))
    return found


def _codes(problems: tuple[Problem, ...]) -> set[str]:
    return {one.code for one in problems}


@pytest.mark.slow
@settings(deadline=None, max_examples=200)
@given(_machines(), st.sampled_from((None, None, 0)), st.sampled_from((1, 8, 8)), st.sampled_from((3, 9)))
def test_batch_check_matches_sequential_checks(
    machines: tuple[VirtualMachine, ...], down: int | None, macs: int, most: int
) -> None:
    cluster = _cluster(down, macs, most)
    expected = _one_after_the_other(cluster, machines)
    found = list(map(Arrivals(cluster).add, machines))
    assert [bool(blockers(one)) for one in found] == [bool(blockers(one)) for one in expected]
    for mine, theirs in zip(found, expected, strict=True):
        if not blockers(theirs):
            assert _codes(mine) == _codes(theirs)
        else:
            # Both name a cause, though not always the same one of several.
            assert _codes(blockers(mine)) & _codes(blockers(theirs))


def test_mac_pool_totals_match_per_node_counts() -> None:
    cluster = Cluster(storage_record(busy_guest(0), busy_guest(1, 1), busy_guest(2, 1)))
    whole = cluster.profile.limits.macs_per_node
    assert macs_left(cluster) == {node: len(free_macs(cluster, node, whole)) for node in NODES}


def test_nodes_are_rated_by_remaining_resources_and_rules() -> None:
    record = storage_record(busy_guest(0))
    nodes = tuple(replace(one, state=NodeState.PAUSED) if one.id == 2 else one for one in record.nodes)
    machine = replace(_machine("NEW", 0, VOLUME1, 10, 7), possible_owners=(NodeId(0), NodeId(2)))
    rated = {one.node: one for one in HostRatings(Cluster(replace(record, nodes=nodes))).for_new(machine)}
    assert (rated[NodeId(0)].stars, rated[NodeId(0)].uncovered) == (4.0, (0,)), "its other owner is paused"
    assert "isn't a possible owner" in rated[NodeId(1)].explanation
    assert "because it is paused" in rated[NodeId(2)].explanation
    assert rated[NodeId(1)].stars == rated[NodeId(2)].stars == 0.0
    alone = replace(machine, possible_owners=None, disks=_machine("NEW", 0, None, 10, 7).disks)
    assert all(one.is_suitable for one in HostRatings(Cluster(record)).for_new(alone))
    record = replace(record, vms=(*record.vms, replace(_machine("THERE", 0, None, 10, 8), id=VmId(1))))
    rated = {one.node: one for one in HostRatings(Cluster(record)).for_new(alone)}
    # OWN is in use now, so only its owner, the first node, reaches it.
    assert "can't access OWN" in rated[NodeId(1)].explanation
    assert rated[NodeId(0)].is_suitable


@pytest.mark.slow
@given(st.integers(1, 40))
def test_many_vms_are_spread_evenly_within_pool_limits(count: int) -> None:
    record = storage_record(busy_guest(0), busy_guest(1))
    limits = replace(record.profile.limits, macs_per_node=8)
    cluster = Cluster(replace(record, profile=replace(record.profile, limits=limits)))
    left = macs_left(cluster)
    placed = HostRatings(cluster).spread(_machine("NEW", 0, VOLUME1, 1, 7), count)
    taken = {node: placed.count(node) for node in NODES}
    assert sum(taken.values()) == min(count, sum(left.values()))
    assert all(taken[node] <= left[node] for node in NODES)
    if count <= 12:
        # Two guests of 2 GB run on the first node: the two others get two more before it.
        assert taken[NodeId(1)] - taken[NodeId(0)] in (0, 1, 2)
        assert abs(taken[NodeId(1)] - taken[NodeId(2)]) <= 1


@pytest.mark.parametrize(("mac", "is_static", "is_set"), [("", True, True), ("", False, False), (_MAC, True, False)])
def test_real_import_gives_up_the_static_address_that_the_lab_replaces(mac: str, is_static: bool, is_set: bool) -> None:
    adapter = NetworkAdapter("Network Adapter", mac, CLIENTS, static_mac=is_static)
    machine = replace(_machine("COPY", 0, VOLUME1, 1, 7), adapters=(adapter,))
    cluster = Cluster(replace(storage_record(), profile=PROFILES["2022"]))
    assert ("-DynamicMacAddress" in ImportVm(machine=machine).statements(cluster)) is is_set
