"""Sizing a planned cluster for a list of VMs: whether they fit, whether it has N-1 capacity, and the resulting lab."""

import random
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.storage.pool_capacity import capacity
from hvgui.cluster.rules.storage.pool_health import Loss, outlook
from hvgui.cluster.values.units import GIB, TIB
from hvgui.exchange.tables.opening import open_table
from hvgui.exchange.tables.sized_lab import build_sized_lab
from hvgui.exchange.tables.sizing import calculate_sizing, propose_node_count
from hvgui.exchange.tables.sizing_plan import NewNodes, NewPool, SizingPlan, plan_problem
from hvgui.exchange.tables.table import ListedDisk, ListedHost, ListedInventory, ListedVm, TableError, VmLimit

NODES = NewNodes(count=3, memory_bytes=72 * GIB)
"""Each node has 69.5 GB for VMs, which holds four of 16 GB."""


def machines(count: int, gib: int = 16, vcpus: int = 2, **more: object) -> ListedInventory:
    disks = (ListedDisk(100 * GIB, 40 * GIB),)
    vm = ListedVm("VM", vcpus, gib * GIB, disks, "PROD", "esx1", "Microsoft Windows Server 2016 or later (64-bit)")
    return ListedInventory("list", tuple(replace(vm, name=f"VM{one}", **more) for one in range(count)))


@pytest.mark.parametrize(("count", "fits", "survives"), [(8, True, True), (9, True, False), (13, False, False)])
def test_n_minus_1_holds_while_two_nodes_hold_all(count: int, fits: bool, survives: bool) -> None:
    sizing = calculate_sizing(machines(count), SizingPlan(new_nodes=NODES))
    assert (sizing.fits, sizing.survives_one) == (fits, survives)
    assert len(sizing.homeless) == max(0, count - 12)
    if count == 9:  # three nodes with three each: after a failure, one VM doesn't fit
        assert [(one.node, len(one.vms)) for one in sizing.losses] == [(0, 1), (1, 1), (2, 1)]


def test_growth_and_overcommitment_count() -> None:
    cores = 2 * 32
    plan = SizingPlan(new_nodes=NODES, vcpus_per_core=0.5)
    busy = machines(6, gib=1, vcpus=cores // 4)
    assert calculate_sizing(busy, plan).fits
    assert not calculate_sizing(busy, plan).survives_one
    crowded = calculate_sizing(machines(7, gib=1, vcpus=cores // 4), plan)
    assert (len(crowded.homeless), crowded.lacks_processors, crowded.lacks_memory) == (1, True, False)
    assert calculate_sizing(busy, replace(plan, vcpus_per_core=0)).survives_one
    assert len(calculate_sizing(machines(12), SizingPlan(new_nodes=NODES, growth_percent=10)).homeless) == 3
    assert (
        calculate_sizing(machines(2), SizingPlan(new_nodes=NODES, growth_percent=50)).needed_storage_bytes == 300 * GIB
    )


@pytest.mark.parametrize(("storage_gib", "verdict"), [(347, "no"), (348, "yes")])
def test_storage_also_has_to_hold_the_memory_files(storage_gib: int, verdict: str) -> None:
    plan = SizingPlan(new_nodes=NODES, storage_bytes=storage_gib * GIB)
    assert calculate_sizing(machines(3), plan).enough_storage == verdict  # 3 x (100 + 16) GB


@pytest.mark.parametrize(
    ("storage_gib", "verdict"), [(299, "no"), (300, "unknown"), (348, "unknown"), (508, "unknown"), (509, "yes")]
)
def test_assumed_memory_neither_passes_nor_refuses_the_storage(storage_gib: int, verdict: str) -> None:
    plan = SizingPlan(new_nodes=NODES, storage_bytes=storage_gib * GIB)
    sizing = calculate_sizing(machines(3, is_memory_known=False), plan)
    assert sizing.enough_storage == verdict  # 3 x 100 GB of disks, and the nodes can run 3 x 69.5 GB.


@pytest.mark.parametrize("pool", [None, NewPool()], ids=["SAN", "pool"])
@pytest.mark.parametrize(("is_on", "gib"), [(True, 40 + 16), (False, 40)])
def test_volumes_of_the_lab_hold_the_memory_files_of_running_vms(pool: NewPool | None, is_on: bool, gib: int) -> None:
    plan = SizingPlan(new_nodes=NODES, pool=pool, with_off=True)
    record = build_sized_lab(machines(6, is_on=is_on), plan).record
    assert sum(volume.used_bytes for volume in record.volumes) == 6 * gib * GIB
    assert sum(volume.size_bytes for volume in record.volumes) >= 6 * (100 + 16) * GIB


def test_insufficient_storage_is_reported() -> None:
    sizing = calculate_sizing(machines(3), SizingPlan(new_nodes=NODES, storage_bytes=200 * GIB))
    assert (sizing.fits, sizing.enough_storage, sizing.n_minus_1) == (False, "no", "yes")
    lab = build_sized_lab(machines(3), SizingPlan(new_nodes=NODES, storage_bytes=200 * GIB))
    assert any("files can grow to more than the capacity of the storage" in str(one) for one in lab.findings)


def test_vms_that_are_off_and_templates_stay_apart() -> None:
    listed = machines(3)
    off, template = replace(listed.vms[1], is_on=False), replace(listed.vms[2], is_template=True)
    listed = replace(listed, vms=(listed.vms[0], off, template))
    plan = SizingPlan(new_nodes=NODES)
    assert [vm.name for vm in calculate_sizing(listed, plan).vms] == ["VM0"]
    everything = replace(plan, with_off=True, with_templates=True)
    states = [(vm.name, vm.state, vm.is_template) for vm in build_sized_lab(listed, everything).record.vms]
    assert states == [("VM0", VmState.RUNNING, False), ("VM1", VmState.OFF, False), ("VM2", VmState.OFF, True)]
    assert [vm.name for vm in calculate_sizing(listed, replace(everything, left_out=frozenset([0]))).vms] == [
        "VM1",
        "VM2",
    ]


def test_hosts_of_the_chosen_clusters_become_the_nodes() -> None:
    hosts = tuple(
        ListedHost(name, cluster, "Intel Xeon Gold 6226R", 2, 16, 2, 256 * GIB)
        for name, cluster in (("esx1.corp", "PROD"), ("esx2.corp", "PROD"), ("esx9.corp", "TEST"))
    )
    listed = replace(machines(2), hosts=hosts)
    record = build_sized_lab(listed, SizingPlan(clusters=("PROD",))).record
    assert [node.name for node in record.nodes] == ["esx1", "esx2"]
    assert record.nodes[0].processor.logical == 64
    by_address = replace(listed, hosts=tuple(replace(one, name=f"10.0.0.{row}") for row, one in enumerate(hosts)))
    assert [node.name for node in build_sized_lab(by_address, SizingPlan()).record.nodes] == ["HOST1", "HOST2", "HOST3"]


@pytest.mark.parametrize("profile", ["2008 R2 SP1", "2022"])
def test_lab_is_consistent_and_keeps_what_the_table_says(profile: str) -> None:
    listed = machines(14, networks=("VM Network", "Backup"), guid="420f0000-0000-4000-8000-000000000001")
    lab = build_sized_lab(listed, SizingPlan(new_nodes=NODES, profile=profile))
    record = lab.record
    assert inconsistencies(record) == ()
    vm = record.vms[0]
    assert (vm.name, vm.vcpus, vm.guest.system) == ("VM0", 2, "Windows Server 2016")
    assert vm.guid == "420f0000-0000-4000-8000-000000000001"
    assert [adapter.name for adapter in vm.adapters] == ["VM Network", "Backup"]
    assert sum(one.state is VmState.OFF for one in record.vms) == 2
    assert any("No node has enough capacity for this VM" in str(one) for one in lab.findings)


@pytest.mark.parametrize(
    ("plan", "words"),
    [
        (SizingPlan(), "contains no hosts"),
        (SizingPlan(profile="1998"), "There is no release '1998'"),
        (SizingPlan(clusters=()), "No VM is selected"),
        (SizingPlan(new_nodes=NewNodes(count=65)), "has 1 to 64 nodes, not 65"),
        (SizingPlan(new_nodes=NewNodes(memory_bytes=9999 * TIB)), "and 2 GB to 4 PB of memory"),
        (SizingPlan(new_nodes=NewNodes(processor="z80")), "The processor 'z80' isn't in the catalog"),
        (SizingPlan(new_nodes=NODES, growth_percent=-1), "Enter a growth of"),
        (SizingPlan(new_nodes=NODES, cluster="a b"), "isn't a valid cluster name"),
    ],
)
def test_invalid_plan_is_reported(plan: SizingPlan, words: str) -> None:
    assert words in plan_problem(machines(2), plan)
    with pytest.raises(ValueError, match=words):
        calculate_sizing(machines(2), plan)


def test_vms_that_are_off_need_room_once_they_are_included() -> None:
    sizing = calculate_sizing(machines(13, is_on=False), SizingPlan(new_nodes=NODES, with_off=True))
    assert (len(sizing.homeless), sizing.needed_memory_bytes) == (1, 13 * 16 * GIB)


def test_vm_with_more_processors_than_a_node_has_fits_nowhere() -> None:
    plan = SizingPlan(new_nodes=NODES)
    assert calculate_sizing(machines(1, vcpus=128), plan).survives_one
    assert not calculate_sizing(machines(1, vcpus=129), plan).fits
    assert propose_node_count(machines(1, vcpus=129), plan).too_large == ("VM0",)


@pytest.mark.slow(but=["0"])
@pytest.mark.parametrize("seed", range(8))
def test_proposal_is_the_smallest_number_with_n_minus_1(seed: int) -> None:
    dice = random.Random(seed)
    vms = (ListedVm(f"V{one}", dice.choice((2, 32)), dice.choice((4, 24, 40)) * GIB) for one in range(5 + 6 * seed))
    listed = ListedInventory("list", tuple(vms))
    enough = (
        one
        for one in range(1, 65)
        if calculate_sizing(listed, SizingPlan(new_nodes=replace(NODES, count=one))).survives_one
    )
    assert propose_node_count(listed, SizingPlan(new_nodes=NODES)).count == next(enough)


def test_nothing_is_proposed_when_the_largest_cluster_is_too_small() -> None:
    assert propose_node_count(machines(63, gib=40), SizingPlan(new_nodes=NODES)).count == 64
    assert propose_node_count(machines(64, gib=40), SizingPlan(new_nodes=NODES)).count is None


def test_too_many_vms_are_refused_but_one_source_cluster_can_be_planned() -> None:
    listed = machines(8_001)
    listed = replace(listed, vms=(*listed.vms[1:], replace(listed.vms[0], cluster="TEST")))
    assert "up to 8,000 VMs, not 8,001. Select one cluster" in plan_problem(listed, SizingPlan(new_nodes=NODES))
    assert calculate_sizing(listed, SizingPlan(new_nodes=NODES, clusters=("TEST",))).survives_one


@pytest.mark.parametrize("headings", ["Name,State,Cluster,Memory GB,Template", "VM,Powerstate,Cluster,Memory,Template"])
def test_too_many_vms_are_refused_before_the_rest_is_read(tmp_path: Path, headings: str) -> None:
    profile, path = PROFILES["2008 R2"], tmp_path / "vms.csv"
    most = profile.limits.vms
    rows = [f"VM{row},poweredOn,North,1024,False" for row in range(most)]
    rows += ["OLD,poweredOff,North,1024,False", "BASE,poweredOn,North,1024,True", "FAR,poweredOn,South,1024,False"]
    path.write_text("\n".join([headings, *rows]))

    def read(*clusters: str, with_off: bool = False) -> ListedInventory:
        opened = open_table(path, limit=VmLimit(profile, clusters.__contains__, with_off=with_off))
        return opened.read(opened.columns)

    assert len(read("North").vms) == most + 3
    for clusters, with_off in ((("North", "South"), False), (("North",), True)):
        with pytest.raises(TableError, match=f"up to {most:,} VMs, and the table has more. Select one cluster"):
            read(*clusters, with_off=with_off)


# Storage Spaces Direct


def stored(terabytes: float, count: int = 8) -> ListedInventory:
    """Small VMs whose disks together have this size."""
    return machines(count, gib=1, disks=(ListedDisk(round(terabytes * 10**12 / count), GIB),))


@pytest.mark.parametrize(
    ("listed", "pool", "count"),
    [
        (stored(18), NewPool(), 2),  # (12 drives less 1% and 2 in reserve) / 2 = 18.97 TB
        (stored(20), NewPool(), 4),  # a third node only adds a third copy
        (stored(20), NewPool(keeps_reserve=False), 2),
        (stored(1), NewPool(resiliency=Resiliency.DUAL_PARITY), 4),
        (stored(90), NewPool(resiliency=Resiliency.DUAL_PARITY), 7),
        (stored(90), NewPool(), 13),
        (stored(9), NewPool(resiliency=Resiliency.NESTED_MIRROR), 2),
        (machines(16), NewPool(), 5),  # memory decides
    ],
)
def test_proposal_has_the_fewest_nodes_whose_pool_holds_the_disks(
    listed: ListedInventory, pool: NewPool, count: int
) -> None:
    plan = SizingPlan(new_nodes=NODES, pool=pool)
    assert propose_node_count(listed, plan).count == count
    plan = replace(plan, new_nodes=replace(NODES, count=count))
    sizing = calculate_sizing(listed, plan)
    assert (sizing.enough_storage, sizing.n_minus_1) == ("yes", "yes")
    record = build_sized_lab(listed, plan).record
    assert not inconsistencies(record)
    found = capacity(record.pool)
    assert found.footprint_bytes < found.raw_bytes
    assert (found.reserve_left_bytes == found.reserve_bytes) == pool.keeps_reserve
    assert set(outlook(Cluster(record), Loss.NODE).values()) == {None}


def test_proposed_pool_also_holds_the_memory_files() -> None:
    plan = SizingPlan(new_nodes=NODES, pool=NewPool())
    two_nodes = replace(plan, new_nodes=replace(NODES, count=2))
    pool_bytes = calculate_sizing(machines(1), two_nodes).storage_bytes
    room_bytes = pool_bytes - 16 * GIB
    just_fits = machines(1, disks=(ListedDisk(room_bytes, GIB),))
    too_large = machines(1, disks=(ListedDisk(room_bytes + GIB, GIB),))
    assert propose_node_count(just_fits, plan).count == 2
    assert propose_node_count(too_large, plan).count > 2


@pytest.mark.parametrize("pool", [NewPool(), NewPool(resiliency=Resiliency.NESTED_PARITY)])
def test_no_nodes_are_proposed_if_no_pool_is_large_enough(pool: NewPool) -> None:
    plan = SizingPlan(new_nodes=replace(NODES, count=2), pool=pool)
    proposal = propose_node_count(stored(200), plan)
    assert (proposal.count, proposal.lacks_storage) == (None, True)
    assert calculate_sizing(stored(200), plan).enough_storage == "no"


@pytest.mark.parametrize(
    ("plan", "words"),
    [
        (SizingPlan(profile="2012 R2", new_nodes=NODES, pool=NewPool()), "requires Windows Server 2016"),
        (SizingPlan(new_nodes=NewNodes(17), pool=NewPool()), "2 to 16 nodes, not 17"),
        (SizingPlan(new_nodes=NODES, pool=NewPool(1)), "drives per node, not 1"),
        (SizingPlan(new_nodes=NODES, pool=NewPool(24, 30 * 10**12)), "up to 400 TB"),
        (SizingPlan(new_nodes=NODES, pool=NewPool(resiliency=Resiliency.DUAL_PARITY)), "at least 4 nodes"),
        (SizingPlan(new_nodes=NODES, storage_bytes=TIB, pool=NewPool()), "Leave out the size"),
    ],
)
def test_impossible_pool_is_refused(plan: SizingPlan, words: str) -> None:
    assert words in plan_problem(stored(1), plan)
