"""Sites, racks and chassis: what fails together, where VMs restart, and how they follow their storage."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.failover import AffinityKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.fault_domains import FaultDomain, fault_domains, places, storage_site
from hvgui.cluster.values.ids import NodeId, SanId, VmId, VolumeId
from hvgui.engine.balancing.reachability import Reach
from hvgui.requests.core.problems import blockers
from hvgui.requests.failover.affinity import AddAffinityRule
from hvgui.requests.failover.fault_domains import (
    FailPlace,
    RestorePlace,
    SetFaultDomain,
    SetPreferredSite,
    SetSanFaultDomain,
)
from hvgui.requests.failover_rules.order import candidates
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import PowerOnNode
from tests.harness.engine.engine_world import NODE1, VM, Lab
from tests.harness.engine.site_labs import MIRRORED, NORTH, SOUTH, stored, two_sites


def site_of(lab: Lab, vm: VmId = VM) -> str:
    return lab.world.cluster.nodes[lab.world.cluster.vms[vm].owner].site


@pytest.mark.parametrize(
    ("volume", "own", "clusters", "order"),
    [
        (SOUTH, "West", "North", ["South", "West", "North"]),
        (MIRRORED, "West", "South", ["West", "South", "North"]),
        (MIRRORED, "", "South", ["South", "North", "West"]),
        (MIRRORED, "", "", ["North", "South", "West"]),
        (NORTH, "South", "West", ["North", "South", "West"]),
    ],
)
def test_placement_prefers_storage_site_then_vm_site_then_cluster_site(
    volume: VolumeId, own: str, clusters: str, order: list[str]
) -> None:
    """Storage affinity site, group preferred site, cluster preferred site. The VM is on a node in the north."""
    record = two_sites(stored(0, 0, volume))
    nodes = (*record.nodes[:3], replace(record.nodes[3], site="West"))
    lab = Lab(replace(record, nodes=nodes))
    for site, vm in ((own, VM), (clusters, None)):
        lab.ask(SetPreferredSite(site, vm))
    tried = candidates(lab.world.cluster, (lab.vm,))
    assert list(dict.fromkeys(lab.world.cluster.nodes[node].site for node in tried[1:])) == order


def test_vm_follows_its_volume_to_its_site_after_a_minute() -> None:
    """Both nodes in the north fail, but their storage doesn't."""
    lab = Lab(two_sites(stored(0, 0, NORTH), stored(1, 1, MIRRORED)))
    lab.ask(FailPlace(chassis="C1"))
    lab.ask(FailPlace(chassis="C2"))
    lab.until_quiet()
    assert [site_of(lab, VmId(row)) for row in (0, 1)] == ["South", "South"]
    lab.until(lab.seconds + 60.0)
    assert lab.vm.follows_storage_ns == -1, "no node of its site can host it"
    lab.ask(PowerOnNode(NODE1))
    joined = lab.until_event("node-up")
    event = lab.until_event("follows-storage")
    assert (event.time_ns - joined.time_ns) / 1e9 == pytest.approx(60.0)
    lab.until_quiet()
    assert [site_of(lab, VmId(row)) for row in (0, 1)] == ["North", "South"]
    lab.until(lab.seconds + 120.0)
    assert lab.vm.follows_storage_ns is None
    assert lab.codes.count("follows-storage") == 1


def test_vm_follows_its_storage_in_a_newly_started_lab() -> None:
    lab = Lab(two_sites(replace(stored(0, 2, NORTH), follows_storage_ns=5)))
    assert lab.until_event("follows-storage").time_ns / 1e9 == pytest.approx(60.0)


@pytest.mark.parametrize(("state", "site"), [(VmState.RUNNING, "North"), (VmState.PAUSED, "South")])
def test_vm_follows_its_storage_only_with_its_affinity_group(state: VmState, site: str) -> None:
    """A paused VM can't be live migrated."""
    other = replace(stored(1, 2, MIRRORED), state=state)
    lab = Lab(two_sites(replace(stored(0, 2, NORTH), follows_storage_ns=5), other))
    lab.ask(AddAffinityRule("Together", AffinityKind.SAME_NODE, (VM, VmId(1))))
    lab.until(200.0)
    assert [site_of(lab, VmId(row)) for row in (0, 1)] == [site, site]


def test_manually_moved_vm_stays() -> None:
    lab = Lab(two_sites(stored(0, 0, NORTH)))
    lab.ask(LiveMigrate(VM, NodeId(2)))
    lab.until(300.0)
    assert site_of(lab) == "South"


def test_a_site_fails_with_its_storage_and_is_restored_in_one_step() -> None:
    vms = (stored(0, 0, NORTH), stored(1, 0, MIRRORED), stored(2, 2, NORTH), stored(3, 3, SOUTH))
    lab = Lab(two_sites(*vms))
    fails = FailPlace("North")
    warnings = [str(one) for one in fails.check(lab.world.cluster)]
    assert warnings[0] == "2 virtual machines in the site North will fail."
    assert warnings[1].startswith("VM02 will lose access to its disks.")
    lab.ask(fails)
    cluster = lab.world.cluster
    assert [node.is_up for node in cluster.nodes.values()] == [False, False, True, True]
    assert [san.up for san in cluster.sans.values()] == [True, False, True]
    assert blockers(fails.check(cluster))[0].code == "failed-already"
    lab.until(600.0)
    states = [vm.state for vm in lab.world.cluster.vms.values()]
    assert states == [VmState.CRITICAL, VmState.RUNNING, VmState.PAUSED_CRITICAL, VmState.RUNNING]
    lab.ask(RestorePlace("North"))
    lab.until_event("node-up")
    lab.until_quiet()
    assert all(node.is_up for node in lab.world.cluster.nodes.values())
    assert {vm.state for vm in lab.world.cluster.vms.values()} == {VmState.RUNNING}
    assert blockers(RestorePlace("North").check(lab.world.cluster))[0].code == "up-already"


def test_fault_domains_are_sites_racks_chassis_and_nodes() -> None:
    lab = Lab(two_sites(stored(0, 0, SOUTH)))
    cluster = lab.world.cluster
    assert [(one.kind, one.name) for one in places(cluster)] == [
        *(("site", site) for site in ("North", "South")),
        *(("rack", rack) for rack in ("R1", "R2", "R3")),
        *(("chassis", chassis) for chassis in ("C1", "C2")),
    ]
    assert FaultDomain("South", "R1").holds(cluster.nodes[NODE1]) is False
    assert storage_site(cluster, lab.vm) == "South"
    for node in range(4):
        lab.ask(SetFaultDomain(NodeId(node), "North", "R1", "C1" if node < 3 else "C2"))
    assert len(set(fault_domains(lab.world.cluster).values())) == 2
    assert AffinityKind.DIFFERENT_FAULT_DOMAIN.is_by_domain


def test_invalid_locations_are_refused_with_a_reason() -> None:
    cluster = Lab(two_sites()).world.cluster
    for request, code in (
        (FailPlace(), "no-place"),
        (FailPlace("East"), "no-such-place"),
        (SetSanFaultDomain(SanId(0), "South", "R1"), "rack-elsewhere"),
        (SetFaultDomain(NodeId(2), "South", "R2", "C1"), "chassis-elsewhere"),
        (SetSanFaultDomain(SanId(9), "South"), "no-such-san"),
    ):
        assert [one.code for one in blockers(request.check(cluster))] == [code]


def test_releases_before_2016_have_no_sites() -> None:
    record = replace(two_sites(stored(0, 0, SOUTH)), profile=PROFILES["2012 R2"])
    lab = Lab(record)
    assert blockers(SetSanFaultDomain(SanId(0), "South").check(lab.world.cluster))[0].code == "no-fault-domains"
    assert [int(node) for node in candidates(lab.world.cluster, (lab.vm,))] == [0, 1, 2, 3]


def test_a_node_is_placed_with_new_clusterfaultdomain() -> None:
    """Each new fault domain is created inside its parent: site, rack, chassis."""
    request = SetFaultDomain(NODE1, "East", "R7", "C9")
    assert request.statements(Lab(two_sites()).world.cluster).splitlines() == [
        "New-ClusterFaultDomain -Name 'East' -FaultDomainType Site",
        "New-ClusterFaultDomain -Name 'R7' -FaultDomainType Rack -FaultDomain 'East'",
        "New-ClusterFaultDomain -Name 'C9' -FaultDomainType Chassis -FaultDomain 'R7'",
        "Get-ClusterFaultDomain -Name 'NODE1' | Set-ClusterFaultDomain -FaultDomain 'C9'",
    ]


def test_node_assigned_to_a_rack_keeps_its_existing_site() -> None:
    record = two_sites()
    alone = replace(record.nodes[0], site="East", rack="R7")
    cluster = Lab(replace(record, nodes=(alone, *record.nodes[1:]))).world.cluster
    commands = SetFaultDomain(NODE1, "East", "R8").statements(cluster).splitlines()
    assert commands[0] == "New-ClusterFaultDomain -Name 'R8' -FaultDomainType Rack -FaultDomain 'East'"
    commands = SetFaultDomain(NODE1, "Far", "R7").statements(cluster).splitlines()
    assert commands[:2] == [
        "New-ClusterFaultDomain -Name 'Far' -FaultDomainType Site",
        "Get-ClusterFaultDomain -Name 'R7' | Set-ClusterFaultDomain -FaultDomain 'Far'",
    ]


def test_load_balancing_keeps_vms_in_the_site_of_their_storage() -> None:
    cluster = Lab(two_sites(stored(0, 0, NORTH), stored(1, 0), stored(2, 0, SOUTH))).world.cluster
    reach = Reach(cluster, list(cluster.nodes.values()))
    rows = [reach.class_of(vm) for vm in cluster.vms.values()]
    goes = reach.goes().tolist()
    assert [goes[row] for row in rows] == [[True, True, False, False], [True] * 4, [True] * 4]
