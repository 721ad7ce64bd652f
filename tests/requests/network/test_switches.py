"""Virtual switches: where one can be added, changed and removed, and which nodes can host the VMs that use it."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import SwitchKind, VirtualSwitch
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover_rules.placement import place
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.answers.rated_hosts import Purpose, rate_places
from tests.harness.engine.engine_world import CLIENTS, MIGRATION, NODE1, NODE2, VM, guest, lab_record

SENTENCE = "NODE2 has no virtual switch named Clients, which VM00 uses."
OFF = guest(state=VmState.OFF)
ON_NODE1 = VirtualSwitch("Clients", network=CLIENTS, nodes=(NODE1,))


def cluster_of(*switches: VirtualSwitch, vm: VirtualMachine | None = None, release: str = "2019") -> Cluster:
    """Two nodes with a VM on the switch `Clients`."""
    cluster = Cluster(lab_record(guest() if vm is None else vm, profile=PROFILES[release]))
    for switch in switches:
        cluster.put(switch)
    return cluster


def refused(cluster: Cluster, request: Request) -> list[str]:
    """Return the codes of the blockers."""
    return [problem.code for problem in blockers(request.check(cluster))]


@pytest.mark.parametrize(
    ("asked", "state"),
    [
        (LiveMigrate(VM, NODE2), VmState.RUNNING),
        (QuickMigrate(VM, NODE2), VmState.RUNNING),
        (MoveVm(VM, NODE2), VmState.OFF),
        (MoveVm(VM, NODE2, then_start=True), VmState.OFF),
    ],
    ids=lambda one: type(one).__name__,
)
def test_vm_moves_only_to_nodes_with_its_switch(asked: Request, state: VmState) -> None:
    vm = guest(state=state)
    assert refused(cluster_of(vm=vm), asked) == []
    found = blockers(asked.check(cluster_of(ON_NODE1, vm=vm)))
    assert [problem.message for problem in found] == [SENTENCE]


def test_vm_starts_only_where_its_switch_is() -> None:
    assert refused(cluster_of(ON_NODE1, vm=OFF), StartVm(VM)) == []
    assert refused(cluster_of(replace(ON_NODE1, nodes=(NODE2,)), vm=OFF), StartVm(VM)) == ["no-switch"]


def test_lost_vm_fails_over_only_to_nodes_with_its_switch() -> None:
    lost = guest(state=VmState.CRITICAL)
    cluster = cluster_of(ON_NODE1, vm=lost)
    assert place(cluster, (lost,), absent=(NODE1,)).node is None
    assert "NODE2 (no virtual switch named Clients)" in place(cluster, (lost,), absent=(NODE1,)).why
    assert place(cluster_of(vm=lost), (lost,), absent=(NODE1,)).node == NODE2


def test_node_without_the_switch_gets_no_stars() -> None:
    cluster = cluster_of(ON_NODE1)
    new = replace(OFF, id=replace(OFF).id, adapters=(replace(OFF.adapters[0], mac=""),))
    for purpose, machine in ((Purpose.CREATE, new), (Purpose.MIGRATE, guest())):
        by_node = {target.node: target for target in rate_places(cluster, machine, purpose)}
        assert by_node[NODE2].stars == 0.0
        assert by_node[NODE2].resource == "no-switch"


def test_drain_preview_names_the_switch_that_blocks_a_vm() -> None:
    assert DrainNode(NODE1).check(cluster_of()) == ()
    (problem,) = DrainNode(NODE1).check(cluster_of(ON_NODE1))
    assert "VM00 can't leave NODE1 because NODE2 doesn't have its virtual switch" in problem.message
    assert problem.remedy == "Add the virtual switch Clients to NODE2, or shut VM00 down."


def test_protected_adapter_on_a_private_switch_fails_a_live_migration() -> None:
    adapter = replace(guest().adapters[0], switch="Lab", network=None)
    cluster = cluster_of(VirtualSwitch("Lab", SwitchKind.PRIVATE), vm=replace(guest(), adapters=(adapter,)))
    codes = [problem.code for problem in LiveMigrate(VM, NODE2).check(cluster)]
    assert codes == ["switch-stays-inside", "protected-inner-switch"]


def test_new_switch_needs_a_free_name_and_a_free_adapter() -> None:
    cluster = cluster_of()
    assert refused(cluster, AddSwitch("Lab", SwitchKind.PRIVATE)) == []
    assert refused(cluster, AddSwitch("Clients", network=CLIENTS)) == ["name-taken"]
    assert refused(cluster, AddSwitch("Other", network=CLIENTS)) == ["adapter-taken"]
    assert refused(cluster, AddSwitch("Other")) == ["no-network"]
    assert refused(cluster, AddSwitch("Lab", SwitchKind.INTERNAL, CLIENTS)) == ["network"]
    cluster.put(ON_NODE1)
    assert refused(cluster, AddSwitch("Other", network=CLIENTS, nodes=(NODE2,))) == []
    assert refused(cluster, AddSwitch("Clients", network=CLIENTS, nodes=(NODE2,))) == []
    assert refused(cluster, AddSwitch("Clients", SwitchKind.PRIVATE, nodes=(NODE2,))) == ["name-taken"]


def test_team_has_up_to_8_adapters_from_2016_on() -> None:
    nodes, team = (NODE2,), tuple(f"NIC{number}" for number in range(9))
    wish = AddSwitch("Team", network=CLIENTS, nodes=nodes, team=team[:8])
    assert refused(cluster_of(ON_NODE1), wish) == []
    assert refused(cluster_of(ON_NODE1), replace(wish, team=team)) == ["team"]
    assert refused(cluster_of(ON_NODE1, release="2012 R2"), wish) == ["team"]


def test_host_keeps_its_adapter_on_a_network_that_the_cluster_uses() -> None:
    assert refused(cluster_of(), SetSwitch("Clients", host_shares=False)) == ["host-needs-it"]


def test_switch_that_running_vms_use_stays() -> None:
    assert refused(cluster_of(), RemoveSwitch("Clients")) == ["switch-in-use"]
    assert refused(cluster_of(), RemoveSwitch("Clients", (NODE2,))) == []
    assert refused(cluster_of(vm=OFF), RemoveSwitch("Clients")) == []
    assert refused(cluster_of(ON_NODE1), RemoveSwitch("Clients", (NODE2,))) == ["no-switch"]


def test_new_vm_goes_only_where_its_network_has_a_switch() -> None:
    wish = NewVm("WEB01", "00000000-0000-0000-0000-000000000077", NODE2, network=CLIENTS)
    assert refused(cluster_of(), wish) == []
    assert refused(cluster_of(ON_NODE1), wish) == ["no-switch"]


def test_powershell_goes_by_the_adapter_of_each_node_and_asks_for_one_that_is_unknown() -> None:
    cluster = Cluster(replace(cluster_of(ON_NODE1, release="2019").record(), collected="2026-12-20T10:00+00:00"))
    cluster.put(replace(cluster.links[(NODE1, MIGRATION)], adapter="vEthernet (Migration)"))
    cluster.put(replace(cluster.links[(NODE2, MIGRATION)], adapter="Ethernet 2"))
    cluster.put(VirtualSwitch("Migration", network=MIGRATION, nodes=()))
    text = AddSwitch("VMs", network=MIGRATION).statements(cluster)
    assert text.startswith("$NetAdapter = Read-Host")
    assert "$wanted = @($NetAdapter)\nforeach ($node in 'NODE1') {" in text
    assert "$wanted = @('Ethernet 2')\nforeach ($node in 'NODE2') {" in text
