"""The VLAN of a new VM or adapter, and the warning that a new role could go to no other node."""

import pytest
from msgspec.structs import replace

from hvgui import Lab, WrongRequestError
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import VirtualSwitch
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.network.adapters import AddAdapter
from tests.harness.clusters.small_cluster import CLIENTS, small_record, small_vm


def test_new_vm_gets_its_vlan_and_processor_compatibility_in_a_lab() -> None:
    lab = Lab.new(nodes=2, vms=2, platform="2022")
    lab.ask("new-vm", name="NEW", node="NODE1", vlan=12, processor_compatibility=True)
    vm = lab.world.cluster.vms[lab.vms["NEW"].id]
    assert (vm.adapters[0].vlan, vm.processor_compatibility) == (12, True)
    with pytest.raises(WrongRequestError, match="from 0 to 4094"):
        lab.ask("new-vm", name="OTHER", node="NODE1", vlan=4095)


def test_new_adapter_is_in_its_vlan_before_it_is_connected() -> None:
    cluster = Lab.new(nodes=2, vms=2, platform="2022").world.cluster
    add, vlan, connect = AddAdapter(VmId(0), "LAN", 12).statements(cluster).splitlines()
    assert "-SwitchName" not in add and "-VlanId 12" in vlan and "-SwitchName 'LAN'" in connect


@pytest.mark.parametrize(("nodes", "codes"), [((0,), ["no-other-host"]), ((0, 2), [])])
def test_configure_role_warns_if_no_other_node_has_the_switch(nodes: tuple[int, ...], codes: list[str]) -> None:
    adapter = NetworkAdapter("Adapter", "", CLIENTS, switch="Lab")
    vm = replace(small_vm(0, 0), highly_available=False, adapters=(adapter,))
    switch = VirtualSwitch("Lab", network=CLIENTS, nodes=tuple(map(NodeId, nodes)))
    cluster = Cluster(replace(small_record((vm,), 3), switches=(switch,)))
    assert [problem.code for problem in MakeHighlyAvailable(vm.id).check(cluster)] == codes
