"""Rules of later releases on where a VM can run, and how it moves: affinity, devices, versions, checkpoints."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import DeviceKind, Guest, HostDevice, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES, Transport
from hvgui.cluster.results.validation import Verdict
from hvgui.cluster.rules.fault_domains import fault_domains
from hvgui.cluster.rules.live_migration import migration_timings, transport_of
from hvgui.cluster.rules.versions import usual_generation
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.balancing.planner import plan
from hvgui.engine.balancing.score import usual_loads
from hvgui.exchange.building.lab_plan import LARGER
from hvgui.exchange.building.new_lab import plan_problems
from hvgui.lab.validation.definitions import ValidatedCluster
from hvgui.lab.validation.system_configuration import TESTS
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.affinity import AddAffinityRule, SetAntiAffinity
from hvgui.requests.failover.fault_domains import SetFaultDomain
from hvgui.requests.failover_rules.placement import place
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.membership import AddNode, StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.vms.lifecycle import ResetVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors
from hvgui.requests.vms.snapshots import ApplySnapshot, TakeSnapshot
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, VM, Lab, guest, lab_record

OTHER = VmId(1)


def lab(*vms: VirtualMachine, nodes: int = 3, profile: str = "2022") -> Lab:
    return Lab(lab_record(*(vms or (guest(0), guest(1))), nodes=nodes, profile=PROFILES[profile]))


def why_not(one: Lab, request: Request) -> list[str]:
    return [problem.code for problem in blockers(request.check(one.world.cluster))]


def rule(one: Lab, kind: AffinityKind) -> None:
    one.ask(AddAffinityRule("Rule", kind, (VM, OTHER)))


def owner(one: Lab, vm: VmId = OTHER) -> NodeId:
    return one.world.cluster.vms[vm].owner


# Affinity (New-ClusterAffinityRule, from 2022 on)


def test_vms_with_a_same_node_rule_move_together() -> None:
    one = lab()
    rule(one, AffinityKind.SAME_NODE)
    one.ask(LiveMigrate(VM, NODE2))
    one.until_quiet()
    assert (owner(one, VM), owner(one)) == (NODE2, NODE2)


def test_different_node_rule_is_enforced() -> None:
    one = lab(guest(0, owner=0), guest(1, owner=1))
    rule(one, AffinityKind.DIFFERENT_NODE)
    assert why_not(one, LiveMigrate(VM, NODE2)) == ["affinity"]
    assert why_not(one, LiveMigrate(VM, NODE3)) == []


def test_vm_does_not_start_next_to_a_vm_it_must_avoid() -> None:
    one = lab(guest(0, state=VmState.OFF), guest(1))
    rule(one, AffinityKind.DIFFERENT_NODE)
    assert why_not(one, StartVm(VM)) == ["affinity"]


@pytest.mark.parametrize("is_hard", [True, False])
def test_rule_enforcement_after_a_failure_is_configurable(is_hard: bool) -> None:
    """Sources disagree on whether a failover may break an affinity rule. Another node is preferred in any case."""
    profile = PROFILES["2022"]
    rules = replace(profile.failures, hard_affinity_rules=is_hard)
    one = Lab(lab_record(guest(0), guest(1, owner=1), nodes=3, profile=replace(profile, failures=rules)))
    rule(one, AffinityKind.DIFFERENT_NODE)
    one.ask(CrashNode(NODE1))
    one.until_quiet()
    assert (owner(one, VM), one.vm.state) == (NODE3, VmState.RUNNING)
    one.ask(CrashNode(NODE3))
    one.until_quiet()
    assert (one.vm.state is VmState.RUNNING) is not is_hard


@pytest.mark.parametrize("is_hard", [True, False])
def test_drain_breaks_a_soft_rule_as_a_last_resort(is_hard: bool) -> None:
    profile = PROFILES["2022"]
    rules = replace(profile.failures, hard_affinity_rules=is_hard)
    one = Lab(lab_record(guest(0), guest(1, owner=1), profile=replace(profile, failures=rules)))
    rule(one, AffinityKind.DIFFERENT_NODE)
    said = [problem.code for problem in DrainNode(NODE1).check(one.world.cluster)]
    assert said == (["cannot-leave"] if is_hard else [])
    one.ask(DrainNode(NODE1))
    one.until_quiet()
    assert owner(one, VM) == (NODE1 if is_hard else NODE2)


def in_sites(*vms: VirtualMachine, sites: tuple[str, ...] = ("North", "North", "South", "South")) -> Lab:
    record = lab_record(*vms, nodes=len(sites), profile=PROFILES["2022"])
    nodes = tuple(replace(node, site=site) for node, site in zip(record.nodes, sites, strict=True))
    return Lab(replace(record, nodes=nodes))


def test_different_fault_domain_rule_compares_sites_and_is_named() -> None:
    one = in_sites(guest(0, owner=0), guest(1, owner=2))
    rule(one, AffinityKind.DIFFERENT_FAULT_DOMAIN)
    refused = LiveMigrate(VM, NodeId(3)).check(one.world.cluster)
    assert [problem.code for problem in blockers(refused)] == ["affinity"]
    assert "the affinity rule Rule keeps it in a different fault domain from" in str(refused[0])
    assert why_not(one, LiveMigrate(VM, NODE2)) == []
    places = rate_targets(one.world.cluster, VM)
    assert {place.node for place in places if not blockers(place.problems)} == {NODE2}
    one.ask(CrashNode(NODE1))
    one.until_quiet()
    assert owner(one, VM) == NODE2
    one.ask(CrashNode(NODE2))
    one.until_quiet()
    assert one.vm.state is not VmState.RUNNING, "both sites that are left have the other one"
    assert "affinity rule Rule" in place(one.world.cluster, (one.vm,)).why


def test_same_fault_domain_rule_keeps_vms_in_their_site() -> None:
    one = in_sites(guest(0, owner=0), guest(1, owner=1))
    rule(one, AffinityKind.SAME_FAULT_DOMAIN)
    one.ask(DrainNode(NODE1))
    one.until_quiet()
    assert (owner(one, VM), owner(one)) == (NODE2, NODE2)
    one.ask(LiveMigrate(VM, NODE3))
    one.until_quiet()
    assert (owner(one, VM), owner(one)) == (NODE3, NODE3), "they move to another site together"


def test_fault_domains_are_racks_within_one_site_or_else_nodes() -> None:
    one = in_sites(guest(0), guest(1), sites=("", "", ""))
    assert len(set(fault_domains(one.world.cluster).values())) == 3
    for node, rack in enumerate(("Rack 1", "Rack 1", "Rack 2")):
        one.ask(SetFaultDomain(NodeId(node), "North", rack))
    assert len(set(fault_domains(one.world.cluster).values())) == 2


def test_balancing_respects_fault_domain_rules() -> None:
    one = in_sites(*(guest(number, owner=0) for number in range(6)), guest(6, owner=2))
    one.ask(AddAffinityRule("Apart", AffinityKind.DIFFERENT_FAULT_DOMAIN, (VM, VmId(6))))
    one.ask(AddAffinityRule("Together", AffinityKind.SAME_FAULT_DOMAIN, (OTHER, VmId(2))))
    cluster = one.world.cluster
    moves = plan(cluster, usual_loads(cluster)).moves
    assert {move.target for move in moves} >= {NODE2, NODE3}
    assert all(move.target == NODE2 for move in moves if move.vm in (VM, OTHER, VmId(2)))


# ClusterEnforcedAntiAffinity


@pytest.mark.parametrize("enforced", [False, True])
def test_enforced_anti_affinity_leaves_the_second_vm_offline(enforced: bool) -> None:
    vms = (replace(guest(number, owner=number), anti_affinity=("dc",)) for number in range(2))
    one = lab(*vms, nodes=2)
    one.ask(SetAntiAffinity(enforced))
    assert why_not(one, LiveMigrate(VM, NODE2)) == (["anti-affinity-conflict"] if enforced else [])
    one.ask(CrashNode(NODE1))
    one.until_quiet()
    assert (one.vm.state is VmState.RUNNING) is not enforced
    if enforced:
        assert "(Anti-Affinity Conflict)" in place(one.world.cluster, (one.vm,)).why
        one.ask(SetAntiAffinity(enforced=False))
        one.until_quiet()
        assert one.vm.state is VmState.RUNNING


def test_one_of_two_vms_is_down_while_a_node_is_drained_and_comes_back() -> None:
    """In a two-node cluster, one node is down during any maintenance."""
    one = lab(*(replace(guest(number, owner=number), anti_affinity=("dc",)) for number in range(2)), nodes=2)
    assert DrainNode(NODE1).check(one.world.cluster) == ()
    one.ask(SetAntiAffinity(enforced=True))
    assert [problem.code for problem in DrainNode(NODE1).check(one.world.cluster)] == ["anti-affinity-conflict"]
    one.ask(DrainNode(NODE1))
    one.until_quiet()
    assert one.world.cluster.nodes[NODE1].drain is DrainState.COMPLETED
    assert (one.vm.state, one.world.cluster.vms[OTHER].state) == (VmState.SAVED, VmState.RUNNING)
    assert "(Anti-Affinity Conflict)" in one.vm.pending
    one.ask(ResumeNode(NODE1))
    one.until_quiet()
    assert (owner(one, VM), one.vm.state) == (NODE1, VmState.RUNNING)


def test_balancing_respects_rules() -> None:
    vms = [guest(number, owner=0, gigabytes=6) for number in range(4)]
    held = replace(vms[3], devices=(HostDevice(DeviceKind.ASSIGNED, "GPU"),))
    one = lab(*vms[:3], held)
    one.ask(AddAffinityRule("Rule", AffinityKind.DIFFERENT_NODE, (VmId(0), VmId(1), VmId(2))))
    cluster = one.world.cluster
    found = plan(cluster, usual_loads(cluster))
    target = {move.vm: move.target for move in found.moves}
    assert VmId(3) not in target
    assert len({target.get(vm, NODE1) for vm in (VmId(0), VmId(1), VmId(2))}) == 3


# Devices


def test_vm_with_a_gpu_partition_always_migrates_with_compression() -> None:
    """It uses TCP/IP with compression, even if the cluster is set to SMB."""
    vm = guest(0)
    with_gpu = replace(vm, devices=(HostDevice(DeviceKind.PARTITION, "GPU"),))
    one = lab(with_gpu, profile="2025")
    one.ask(SetMigrationSettings(transport=Transport.SMB))
    cluster = one.world.cluster
    assert [transport_of(cluster, each) for each in (vm, with_gpu)] == [Transport.SMB, Transport.COMPRESSION]
    assert migration_timings(cluster, with_gpu).idle_compression > 1.0
    one.ask(LiveMigrate(VM, NODE2))
    one.until_quiet()
    assert owner(one, VM) == NODE2


# Configuration versions


@pytest.mark.parametrize(("profile", "version", "starts"), [("2019", 5.0, True), ("2022", 5.0, False)])
def test_a_vm_of_version_5_does_not_start_on_2022(profile: str, version: float, starts: bool) -> None:
    one = lab(replace(guest(0, state=VmState.OFF), version=version), profile=profile)
    assert why_not(one, StartVm(VM)) == ([] if starts else ["vm-version"])


@pytest.mark.parametrize(("version", "can_update"), [(5.0, True), (12.0, False)])
def test_only_a_version_that_is_too_old_can_be_updated(version: float, can_update: bool) -> None:
    """A 2025 VM can never move back to a 2022 node."""
    one = lab(replace(guest(0), version=version))
    (why,) = blockers(LiveMigrate(VM, NODE2).check(one.world.cluster))
    assert ("update the configuration version" in why.remedy) is can_update


def test_hyper_v_needs_slat_from_2016_on() -> None:
    record = lab_record(guest(0, state=VmState.OFF), profile=PROFILES["2016"])
    nodes = tuple(replace(node, processor=replace(node.processor, slat=False)) for node in record.nodes)
    found = {
        name: [one.code for one in blockers(StartVm(VM).check(Cluster(replace(record, nodes=nodes, profile=profile))))]
        for name, profile in PROFILES.items()
        if name in ("2012 R2", "2016")
    }
    assert found == {"2012 R2": [], "2016": ["no-slat"]}
    others = (record.nodes[0], replace(nodes[1], is_member=False))
    for name, code in (("2012 R2", []), ("2016", ["no-slat"])):
        cluster = Cluster(replace(record, nodes=(*others, *record.nodes[2:]), profile=PROFILES[name]))
        assert [one.code for one in blockers(AddNode(NODE2).check(cluster))] == code


# Checkpoints


def test_a_production_checkpoint_holds_no_memory_and_leaves_the_vm_off() -> None:
    one = lab()
    one.ask(TakeSnapshot(VM))
    one.until_quiet()
    assert one.vm.snapshots[0].memory_bytes == 0
    one.ask(ApplySnapshot(VM, 1))
    one.until_quiet()
    assert one.vm.state is VmState.OFF


def test_a_checkpoint_holds_memory_when_the_guest_cannot_prepare_its_disks() -> None:
    vm = guest(0)
    one = lab(replace(vm, guest=replace(vm.guest, integration_components=False)))
    one.ask(TakeSnapshot(VM))
    one.until_quiet()
    assert one.vm.snapshots[0].memory_bytes > 0


def test_the_cluster_places_a_vm_where_its_rules_allow_it() -> None:
    one = lab(guest(0, owner=0), guest(1, owner=1), nodes=4)
    rule(one, AffinityKind.DIFFERENT_NODE)
    one.ask(CrashNode(NODE1))
    one.until_quiet()
    assert one.vm.state is VmState.RUNNING
    assert owner(one, VM) != owner(one)


# Memory of a running VM


@pytest.mark.parametrize(("profile", "code"), [("2012 R2", "vm-not-off"), ("2016", None)])
def test_memory_of_a_running_vm_can_be_changed_from_2016_on(profile: str, code: str | None) -> None:
    """Without dynamic memory, and with a guest of 2016 or later."""
    vm = guest(0)
    one = lab(replace(vm, guest=Guest("Windows Server 2019")), profile=profile)
    larger = SetMemory(VM, MemorySettings(6 * GIB))
    assert why_not(one, larger) == ([code] if code else [])
    if code is None:
        one.ask(larger)
        assert (one.vm.state, one.vm.assigned_bytes) == (VmState.RUNNING, 6 * GIB)
        assert why_not(one, SetMemory(VM, MemorySettings(60 * GIB))) == ["memory"]
        assert why_not(one, SetMemory(VM, MemorySettings(GIB))) == ["memory-in-use"]
        one.ask(SetMemory(VM, MemorySettings(2 * GIB)))
        assert one.world.cluster.assigned_bytes_on(NODE1) == 2 * GIB
        old = lab(replace(vm, guest=Guest("Windows Server 2008 R2")), profile=profile)
        assert why_not(old, larger) == ["vm-not-off"]


# What 2025 adds


def test_processor_compatibility_of_2025_offers_what_all_nodes_have_in_common() -> None:
    vm = replace(guest(0, state=VmState.OFF), processor_compatibility=True)
    record = lab_record(vm, profile=PROFILES["2025"])
    processors = [replace(record.nodes[0].processor, features=features) for features in (("sse2", "avx"), ("avx",))]
    nodes = tuple(replace(node, processor=one) for node, one in zip(record.nodes, processors, strict=True))
    one = Lab(replace(record, nodes=nodes))
    one.ask(StartVm(VM))
    assert one.vm.seen_features == ("avx",)


@pytest.mark.parametrize(("profile", "codes"), [("2022", []), ("2025", ["processor-features"])])
def test_vm_keeps_the_common_features_from_its_start_until_it_restarts(profile: str, codes: list[str]) -> None:
    """An older server that joins a 2025 cluster can receive running VMs only after they have been restarted."""
    vm = replace(guest(0), processor_compatibility=True, seen_features=("sse2", "avx", "avx2"))
    record = lab_record(vm, nodes=3, profile=PROFILES[profile])
    offered = (("sse2", "avx", "avx2"), ("sse2", "avx"), ("sse2",))
    nodes = [
        replace(node, processor=replace(node.processor, features=features))
        for node, features in zip(record.nodes, offered, strict=True)
    ]
    one = Lab(replace(record, nodes=(*nodes[:2], replace(nodes[2], is_member=False))))
    assert why_not(one, LiveMigrate(VM, NODE2)) == []
    said = [problem.remedy[:12] for problem in AddNode(NODE3).check(one.world.cluster) if problem.code[:3] == "old"]
    assert said == (["Restart them"] if codes else [])
    one.ask(AddNode(NODE3))
    one.until(60.0)
    assert why_not(one, LiveMigrate(VM, NODE3)) == codes
    one.ask(ResetVm(VM))
    assert why_not(one, LiveMigrate(VM, NODE3)) == []


def test_2025_vm_can_use_the_minimum_feature_set() -> None:
    """`CompatibilityForMigrationMode`: MinimumFeatureSet, or CommonClusterFeatureSet, the default."""
    vm = replace(guest(0, state=VmState.OFF), processor_compatibility=True)
    one = Lab(lab_record(vm, profile=PROFILES["2025"]))
    common = one.fork()
    common.ask(StartVm(VM))
    request = SetProcessors(VM, 2, compatibility=True, minimum_features=True)
    assert "-CompatibilityForMigrationMode MinimumFeatureSet" in request.statements(one.world.cluster)
    one.ask(request)
    one.ask(StartVm(VM))
    one.until_quiet()
    assert set(one.vm.seen_features) < set(common.vm.seen_features)
    assert why_not(one, SetProcessors(VM, 2, compatibility=True)) == ["vm-not-off"]


def test_new_vms_are_proposed_as_generation_2_from_2025_on() -> None:
    proposed = {name: usual_generation(PROFILES[name]) for name in ("2012 R2", "2022", "2025")}
    assert proposed == {"2012 R2": 1, "2022": 1, "2025": 2}


def test_a_lab_of_2025_needs_no_domain() -> None:
    wanted = replace(LARGER, domain="", machines=())
    assert plan_problems(wanted) == ()
    assert [one.part.value for one in plan_problems(replace(wanted, profile="2022"))] == ["domain"]


@pytest.mark.parametrize(
    ("name", "verdict"),
    [("2012 R2", Verdict.FAILED), ("2016", Verdict.WARNING), ("2022", Verdict.WARNING), ("2025", None)],
)
def test_clusters_need_no_domain_from_2016_on_and_live_migrate_without_one_from_2025_on(
    name: str, verdict: Verdict | None
) -> None:
    """Microsoft's "Workgroup and multi-domain clusters in Windows Server 2016"."""
    subject = ValidatedCluster(Cluster(lab_record(profile=PROFILES[name])))
    check = next(one.check for one in TESTS if one.id == "system.active-directory")
    assert {finding.verdict for finding in check(subject)} == ({verdict} if verdict else set())


@pytest.mark.parametrize(
    ("release", "kind"), [("2008 R2", TaskKind.QUICK_MIGRATION), ("2012 R2", TaskKind.LIVE_MIGRATION)]
)
def test_vms_are_live_migrated_before_the_cluster_service_stops_from_2012_r2_on(release: str, kind: TaskKind) -> None:
    """`DrainOnShutdown`, which was added in 2012 R2."""
    one = lab(guest(0), profile=release)
    one.ask(StopClusterService(NODE1))
    one.until_event("service-stopped")
    assert [task.kind for task in one.sink.tasks] == [kind]


@pytest.mark.parametrize(
    ("release", "state"), [("2008 R2", VmState.CRITICAL), ("2012 R2", VmState.SAVED), ("2022", VmState.SAVED)]
)
def test_vms_that_no_node_can_host_are_saved_when_the_cluster_service_stops(release: str, state: VmState) -> None:
    """`OfflineAction` defaults to save, so no guest loses its memory when the last node stops."""
    one = lab(guest(0), nodes=2, profile=release)
    one.ask(StopClusterService(NODE2))
    one.until(1.0)
    said = one.api.forecast("stop-cluster-service", node="NODE1")
    one.ask(StopClusterService(NODE1))
    one.until(60.0)
    assert one.vm.state is state
    assert one.codes[-2:] == ["service-stopped", "failover-pending"], "what it waits for is said once"
    saved = "VM00 will be saved because the Cluster service on NODE1 stops and no other node can host it."
    assert (saved in str(said)) is (state is VmState.SAVED)
    for node in (NODE1, NODE2):
        one.ask(StartClusterService(node))
    one.until_event("failover-succeeded")
    assert (one.vm.state, one.vm.saved_bytes) == (VmState.RUNNING, 0)
