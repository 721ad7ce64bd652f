"""Planned labs: every plan that Create lab accepts is a valid cluster, and every other one is rejected
with a reason.
"""

import re

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import GIGABIT, NetworkRole
from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import beyond_limits, inconsistencies
from hvgui.cluster.rules.fault_domains import storage_site
from hvgui.cluster.rules.vms.workloads import WORKLOADS
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.lab_plan import ARTICLE, LARGER, LabPlan, NetworkPlan, PlanPart, VmGroup, typical_vm_mix
from hvgui.exchange.building.new_lab import build_lab_cluster, layout_of, plan_problems
from tests.harness.long_form import short_or_long

NETWORKS = st.lists(
    st.builds(
        NetworkPlan,
        st.sampled_from(["Client", "Cluster", "Live Migration", "Storage", "client"]),
        st.sampled_from([12.5e6, GIGABIT, 10 * GIGABIT]),
        st.sampled_from(list(NetworkRole)),
    ),
    min_size=1,
    max_size=4,
).map(tuple)
PLANS = st.builds(
    LabPlan,
    profile=st.sampled_from(list(PROFILES)),
    domain=st.sampled_from(["lab.example", "corp.example", ""]),
    domain_controller=st.booleans(),
    controller_is_vm=st.booleans(),
    nodes=st.integers(1, 20),
    processor=st.sampled_from(list(PROCESSOR_MODELS)),
    sockets=st.sampled_from([1, 2, 4]),
    memory_bytes=st.sampled_from([4, 8, 32, 64, 256]).map(lambda size: size * GIB),
    hardware_virtualisation=st.sampled_from([True, True, True, False]),
    networks=NETWORKS,
    shared_volumes=st.booleans(),
    volumes=st.integers(1, 6),
    volume_bytes=st.sampled_from([0, 500 * GIB, 4096 * GIB]),
    witness=st.booleans(),
    machines=st.lists(st.builds(VmGroup, st.sampled_from(list(WORKLOADS)), st.integers(0, 12)), max_size=4).map(tuple),
    video=st.booleans(),
    seed=st.integers(0, 100),
    sites=st.sampled_from([1, 1, 1, 2, 3]),
    storage_per_site=st.booleans(),
)


@pytest.mark.slow
@given(PLANS)
@settings(max_examples=short_or_long(100, 250), deadline=None)
def test_every_plan_gives_a_valid_cluster_or_reports_blockers(plan: LabPlan) -> None:
    problems = plan_problems(plan)
    if problems:
        assert all(problem.sentence.endswith(".") for problem in problems)
        with pytest.raises(ValueError, match=re.escape(problems[0].sentence)):
            build_lab_cluster(plan)
        return
    record = build_lab_cluster(plan)
    assert inconsistencies(record) == ()
    assert beyond_limits(record) == ()
    assert len(record.nodes) == plan.nodes
    assert len(record.vms) == sum(group.count for group in plan.machines) + plan.has_controller_vm
    assert record == build_lab_cluster(plan)


def test_two_node_test_lab() -> None:
    record = build_lab_cluster(ARTICLE)
    assert [node.name for node in record.nodes] == ["NODE1", "NODE2"]
    assert [(vm.name, vm.highly_available) for vm in record.vms] == [("FILE0001", True)]
    assert [machine.name for machine in record.surroundings.machines] == ["DC01", "CLIENT01"]
    virtual = build_lab_cluster(replace(ARTICLE, controller_is_vm=True))
    assert [(vm.name, vm.highly_available) for vm in virtual.vms] == [("DC0001", False), ("FILE0001", True)]
    assert virtual.vms[0].disks[0].local_node == 0
    (server,) = record.vms
    assert server.clients.video is not None
    assert server.state is VmState.RUNNING
    assert record.shared_volumes_enabled
    assert [(lun.name, lun.use) for lun in record.luns] == [
        ("LUN1", LunUse.SHARED_VOLUME),
        ("Witness", LunUse.WITNESS),
    ]
    assert {node.domain for node in record.nodes} == {"lab.example"}


def test_without_shared_volumes_each_vm_has_a_lun_that_moves_with_it() -> None:
    record = build_lab_cluster(replace(LARGER, shared_volumes=False, machines=(VmGroup("web server", 5),)))
    assert record.volumes == ()
    assert [lun.owner for lun in record.luns if lun.use is LunUse.VM] == [vm.owner for vm in record.vms]
    cluster = Cluster(record)
    assert all(len(cluster.vms_on_lun(lun.id)) == 1 for lun in record.luns if lun.use is LunUse.VM)


def test_automatically_sized_volume_has_room_for_growth() -> None:
    record = build_lab_cluster(replace(LARGER, machines=typical_vm_mix(40)))
    grown = dict.fromkeys((volume.id for volume in record.volumes), 0)
    for vm in record.vms:
        for disk in vm.disks:
            assert disk.volume is not None
            grown[disk.volume] += disk.size_bytes
    assert all(grown[volume.id] <= volume.size_bytes for volume in record.volumes)
    assert all(volume.used_bytes <= grown[volume.id] for volume in record.volumes)


@pytest.mark.parametrize("vms", [0, 1, 7, 40, 1000])
def test_mix_has_the_requested_number_of_vms(vms: int) -> None:
    groups = typical_vm_mix(vms)
    assert sum(group.count for group in groups) == vms
    assert all(group.count > 0 for group in groups)


def _article_with(**changes: object) -> LabPlan:
    return replace(ARTICLE, **changes)


@pytest.mark.parametrize(
    ("plan", "part", "says"),
    [
        (_article_with(cluster="two words"), PlanPart.CLUSTER, "isn't a valid cluster name"),
        (_article_with(profile="2003"), PlanPart.CLUSTER, "no platform '2003'"),
        (_article_with(domain=""), PlanPart.DOMAIN, "Failover clusters require a domain"),
        (_article_with(domain="nowhere"), PlanPart.DOMAIN, "isn't a valid domain name"),
        (_article_with(nodes=17), PlanPart.NODES, "1 to 16 nodes"),
        (_article_with(node_prefix="-"), PlanPart.NODES, "isn't a valid node prefix"),
        (_article_with(sites=2), PlanPart.NODES, "2008 R2 (test lab) doesn't support sites"),
        (_article_with(profile="2022", sites=3), PlanPart.NODES, "2 nodes can be in 1 to 2 sites, not 3"),
        (_article_with(profile="2022", nodes=1, sites=2), PlanPart.NODES, "One node can't be in 2 sites"),
        (_article_with(profile="2022", sites=2, storage_per_site=True), PlanPart.STORAGE, "at least 2 volumes"),
        (_article_with(processor="z80"), PlanPart.NODES, "'z80' isn't in the catalog"),
        (_article_with(processor="xeon-6972p", sockets=2), PlanPart.NODES, "logical processors"),
        (_article_with(memory_bytes=GIB), PlanPart.NODES, "of memory, not 1 GB"),
        (_article_with(networks=()), PlanPart.NETWORKS, "1 to 8 networks"),
        (_article_with(networks=(NetworkPlan("A"), NetworkPlan("a "))), PlanPart.NETWORKS, "Two networks are named"),
        (_article_with(networks=(NetworkPlan("A", role=NetworkRole.NONE),)), PlanPart.NETWORKS, "No network allows"),
        (_article_with(san=" "), PlanPart.STORAGE, "needs a name"),
        (_article_with(volumes=0), PlanPart.STORAGE, "1 to 256 volumes"),
        (_article_with(volume_bytes=10 * GIB), PlanPart.STORAGE, "The files on a volume need"),
        (_article_with(machines=(VmGroup("file server", 40),)), PlanPart.MACHINES, "don't fit"),
        (_article_with(machines=(VmGroup("abacus", 1),)), PlanPart.MACHINES, "no virtual machine type 'abacus'"),
        (_article_with(hardware_virtualisation=False), PlanPart.MACHINES, "no hardware virtualization"),
        (_article_with(processor="opteron-270"), PlanPart.MACHINES, "no hardware virtualization"),
        (_article_with(machines=typical_vm_mix(2000)), PlanPart.MACHINES, "up to 1,000 virtual machines"),
    ],
)
def test_blocker_is_reported_with_its_part(plan: LabPlan, part: PlanPart, says: str) -> None:
    problems = plan_problems(plan)
    assert problems[0].part is part
    assert says in problems[0].sentence
    with pytest.raises(ValueError, match=re.escape(problems[0].sentence)):
        build_lab_cluster(plan)


def test_nodes_without_virtualisation_make_a_cluster_without_vms() -> None:
    record = build_lab_cluster(_article_with(hardware_virtualisation=False, domain_controller=False, machines=()))
    assert record.vms == ()
    assert not any(node.hardware_virtualisation for node in record.nodes)


def test_vms_are_spread_evenly_across_nodes() -> None:
    layout = layout_of(replace(LARGER, machines=(VmGroup("web server", 40),)))
    assert max(layout.vms) - min(layout.vms) <= 1
    assert layout.homeless == 0


def test_different_seed_gives_a_different_lab_of_the_same_shape() -> None:
    plan = replace(LARGER, machines=typical_vm_mix(12))
    one, other = build_lab_cluster(plan), build_lab_cluster(replace(plan, seed=2))
    assert one != other
    assert [vm.name for vm in one.vms] == [vm.name for vm in other.vms]


@pytest.mark.parametrize("shared_volumes", [True, False])
def test_each_site_has_storage_for_its_vms(shared_volumes: bool) -> None:
    plan = replace(LARGER, machines=typical_vm_mix(20), sites=2, storage_per_site=True, shared_volumes=shared_volumes)
    cluster = Cluster(build_lab_cluster(plan))
    assert [san.site for san in cluster.sans.values()] == ["Site1", "Site2"]
    assert [node.site for node in cluster.nodes.values()] == ["Site1", "Site1", "Site2", "Site2"]
    assert all(storage_site(cluster, vm) == cluster.nodes[vm.owner].site for vm in cluster.vms.values())
    assert not any(lun.use is LunUse.WITNESS for lun in cluster.luns.values())


def test_storage_of_several_sites_is_mirrored_by_default() -> None:
    cluster = Cluster(build_lab_cluster(replace(LARGER, machines=typical_vm_mix(20), sites=2)))
    assert [san.site for san in cluster.sans.values()] == [""]


def test_a_pool_without_room_for_memory_files_is_refused_with_the_plan() -> None:
    plan = LabPlan(
        profile="2025", nodes=4, memory_bytes=256 * GIB, storage="direct", volume_bytes=0, machines=typical_vm_mix(40)
    )
    plans = [replace(plan, drive_bytes=size * 10**10) for size in range(10, 400)]
    smallest = next(one for one in plans if not plan_problems(one))
    assert "the pool holds only" in plan_problems(plans[plans.index(smallest) - 1])[0].sentence
    record = build_lab_cluster(smallest)
    needed = sum(vm.memory_bytes + sum(disk.size_bytes for disk in vm.disks) for vm in record.vms)
    assert needed <= record.luns[0].size_bytes < needed + 64 * GIB
