"""The effects of connecting, disconnecting, adding and removing network adapters."""

from msgspec.structs import replace

from hvgui.cluster.records.network import SwitchKind, VirtualSwitch
from hvgui.cluster.records.vm_settings import Clients, VideoStream
from hvgui.cluster.records.vms import VmState
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.engine.engine_world import CLIENTS, NODE1, VM, Lab, guest, lab_record

WATCHED = Clients(video=VideoStream())
LAB = VirtualSwitch("Lab", SwitchKind.INTERNAL)


def reaches_clients(lab: Lab) -> bool:
    """Whether the first VM's video stream reaches its clients."""
    return lab.world.streams[VM].flow is not None


def test_client_access_follows_the_adapter_connection() -> None:
    lab = Lab(lab_record(guest(clients=WATCHED)))
    lab.world.cluster.put(LAB)
    assert reaches_clients(lab)
    for switch in ("", "Lab"):
        lab.ask(SetAdapter(VM, 0, switch))
        assert not reaches_clients(lab)
        assert lab.vm.adapters[0].network is None
        lab.ask(SetAdapter(VM, 0, "Clients", 20))
        assert reaches_clients(lab)
    assert lab.vm.adapters[0] == replace(guest().adapters[0], switch="Clients", vlan=20)


def test_vm_is_unavailable_to_clients_when_its_switch_is_removed() -> None:
    lab = Lab(lab_record(guest(clients=WATCHED)))
    lab.world.cluster.put(VirtualSwitch("Clients", network=CLIENTS, nodes=()))
    lab.ask(SetAdapter(VM, 0, vlan=5))
    assert not reaches_clients(lab)


def test_added_adapter_gets_an_address_and_its_switch() -> None:
    lab = Lab(lab_record(guest(state=VmState.OFF)))
    lab.ask(AddAdapter(VM, "Clients", 7))
    first, second = lab.vm.adapters
    assert second.mac
    assert second.mac != first.mac
    assert (second.network, second.switch, second.vlan) == (CLIENTS, "Clients", 7)
    lab.ask(RemoveAdapter(VM, 0))
    assert lab.vm.adapters == (second,)
    assert lab.codes == ["adapter-added", "adapter-removed"]


def test_vm_without_adapters_is_unavailable_to_clients() -> None:
    record = lab_record(guest(state=VmState.OFF, clients=WATCHED))
    lab = Lab(record)
    lab.ask(RemoveAdapter(VM))
    assert lab.vm.without_adapters
    lab.ask(StartVm(VM))
    lab.until_quiet()
    assert lab.vm.is_running
    assert not reaches_clients(lab)


def test_vm_with_unknown_adapters_stays_available() -> None:
    lab = Lab(lab_record(replace(guest(clients=WATCHED), adapters=())))
    assert lab.world.cluster.vms[VM].owner == NODE1
    assert reaches_clients(lab)


def test_adapters_and_switches_are_requested_by_name() -> None:
    lab = Lab(lab_record(guest(), guest(1, 1)))
    lab.api.ask("add-switch", name="Lab", kind="private", nodes=["NODE1"])
    assert [one.name for one in lab.api.switches] == ["Clients", "Migration", "Lab"]
    assert lab.api.switches["Lab"].nodes == (NODE1,)
    lab.api.ask("set-adapter", vm="VM00", switch="lab", vlan=12)
    assert (lab.vm.adapters[0].switch, lab.vm.adapters[0].vlan) == ("Lab", 12)
    lab.api.ask("set-adapter", vm="VM00", switch="")
    assert (lab.vm.adapters[0].switch, lab.vm.adapters[0].vlan) == (None, 12)
    lab.api.ask("remove-switch", switch="Lab")
    assert lab.codes == ["switch-added", "adapter-changed", "adapter-changed", "switch-removed"]
