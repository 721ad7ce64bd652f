"""Network adapters: which switches they can use, how many a VM can have, and when they can be added or removed."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import SwitchKind, VirtualSwitch
from hvgui.cluster.records.vm_settings import Guest, NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.requests.checks.vms.new_vm_checks import duplicate_guests, is_in_conflict
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from tests.harness.engine.engine_world import CLIENTS, NODE1, NODE2, VM, guest, lab_record

LEGACY = NetworkAdapter("Legacy Network Adapter", "", None, legacy=True)


def cluster_of(vm: VirtualMachine, release: str = "2019", *switches: VirtualSwitch) -> Cluster:
    """Two nodes with a VM."""
    cluster = Cluster(lab_record(vm, profile=PROFILES[release]))
    for switch in switches:
        cluster.put(switch)
    return cluster


def refused(cluster: Cluster, request: Request) -> list[str]:
    """Return the codes of the blockers."""
    return [problem.code for problem in blockers(request.check(cluster))]


def test_adapter_is_connected_only_to_a_switch_of_its_node() -> None:
    cluster = cluster_of(guest(), "2019", VirtualSwitch("Lab", SwitchKind.PRIVATE, nodes=(NODE2,)))
    assert refused(cluster, SetAdapter(VM, 0, "Clients")) == []
    assert refused(cluster, SetAdapter(VM, 0, "")) == []
    assert refused(cluster, SetAdapter(VM, 0, "Lab")) == ["no-switch"]
    assert refused(cluster, SetAdapter(VM, 0, "Nowhere")) == ["no-switch"]
    assert refused(cluster, SetAdapter(VM, 1, "Clients")) == ["no-such-adapter"]


def test_clustered_vm_gets_a_warning_when_other_nodes_lack_the_switch() -> None:
    cluster = cluster_of(guest(), "2019", VirtualSwitch("Lab", SwitchKind.PRIVATE, nodes=(NODE1,)))
    codes = [problem.code for problem in SetAdapter(VM, 0, "Lab").check(cluster)]
    assert codes == ["switch-not-everywhere", "switch-stays-inside", "clients-cut-off"]
    cluster.put(replace(cluster.vms[VM], highly_available=False))
    assert [problem.code for problem in SetAdapter(VM, 0, "Lab").check(cluster)] == ["clients-cut-off"]


@pytest.mark.parametrize(("vlan", "codes"), [(0, []), (4094, []), (4095, ["vlan"]), (-1, ["vlan"])])
def test_vlan_id_must_be_valid(vlan: int, codes: list[str]) -> None:
    cluster = cluster_of(guest())
    assert refused(cluster, SetAdapter(VM, 0, vlan=vlan)) == codes


@pytest.mark.parametrize(
    ("release", "generation", "state", "codes"),
    [
        ("2019", 2, VmState.RUNNING, []),
        ("2019", 1, VmState.RUNNING, ["vm-not-off"]),
        ("2012 R2", 2, VmState.RUNNING, ["vm-not-off"]),
        ("2019", 2, VmState.SAVED, ["vm-not-off"]),
        ("2008 R2", 1, VmState.OFF, []),
    ],
)
def test_adapter_hot_add_and_remove_needs_generation_2_and_2016(
    release: str, generation: int, state: VmState, codes: list[str]
) -> None:
    cluster = cluster_of(replace(guest(state=state), generation=generation), release)
    assert refused(cluster, AddAdapter(VM)) == codes
    assert refused(cluster, RemoveAdapter(VM)) == codes


def test_vm_has_up_to_8_adapters_and_4_legacy_ones() -> None:
    vm = guest(state=VmState.OFF)
    plain = tuple(NetworkAdapter("Network Adapter", "", CLIENTS) for _ in range(8))
    full = cluster_of(replace(vm, adapters=plain), "2008 R2")
    assert refused(full, AddAdapter(VM)) == ["too-many-adapters"]
    assert refused(full, AddAdapter(VM, legacy=True)) == []
    assert refused(cluster_of(replace(vm, adapters=(LEGACY,) * 4)), AddAdapter(VM, legacy=True)) == [
        "too-many-adapters"
    ]
    assert refused(cluster_of(replace(vm, generation=2)), AddAdapter(VM, legacy=True)) == ["generation"]


def test_powershell_selects_adapters_by_index_when_names_may_repeat() -> None:
    vm = replace(guest(), adapters=(*guest().adapters, LEGACY))
    cluster = cluster_of(vm)
    get = f"Get-VM -Id '{vm.guid}' -ComputerName 'NODE1'"
    assert SetAdapter(VM, 1, "Clients", 20).statements(cluster).splitlines() == [
        f"{get} | Get-VMNetworkAdapter | Select-Object -Index 1 | Set-VMNetworkAdapterVlan -Access -VlanId 20",
        f"{get} | Get-VMNetworkAdapter | Select-Object -Index 1 | Connect-VMNetworkAdapter -SwitchName 'Clients'",
    ]
    assert "Disconnect-VMNetworkAdapter" in SetAdapter(VM, 0, "").statements(cluster)
    assert AddAdapter(VM, "Clients", 7).statements(cluster) == (
        f"$adapter = {get} | Add-VMNetworkAdapter -Name 'Network Adapter' -Passthru\n"
        "$adapter | Set-VMNetworkAdapterVlan -Access -VlanId 7\n"
        "$adapter | Connect-VMNetworkAdapter -SwitchName 'Clients'"
    )


def test_copies_of_one_installation_are_in_conflict_only_in_one_vlan() -> None:
    copies = [replace(guest(number), guest=Guest(identity="same")) for number in range(2)]
    cluster = Cluster(lab_record(*copies))
    assert duplicate_guests(cluster, copies[0]) == (copies[1].id,)
    cluster.put(replace(copies[1], adapters=(replace(copies[1].adapters[0], vlan=20),)))
    assert duplicate_guests(cluster, copies[0]) == ()
    assert not is_in_conflict(cluster, copies[0])
