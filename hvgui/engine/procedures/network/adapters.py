"""Carries out requests on the network adapters of VMs."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.rules.network.switches import connected, free_macs, switch_name
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.event_details import about_switches
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(SetAdapter)
def set_adapter(world: World, request: SetAdapter) -> None:
    """Connect an adapter to another switch or VLAN. Clients are connected or disconnected accordingly."""
    vm = world.cluster.vms[request.vm]
    adapter = request.made(world.cluster, vm.adapters[request.adapter])
    adapters = (*vm.adapters[: request.adapter], adapter, *vm.adapters[request.adapter + 1 :])
    record_updates.keep_vm(world, replace(vm, adapters=adapters))
    name = switch_name(world.cluster, adapter)
    where = f"connected to {name}{_in_vlan(adapter)}" if name else "disconnected"
    if request.protected is not None:
        where += ", with a protected network" if adapter.protected else ", without a protected network"
    if request.static_mac is not None:
        where += f", with a {'static' if adapter.static_mac else 'dynamic'} MAC address"
    world.log_event(
        "adapter-changed",
        f"{adapter.name} of {vm.name} is {where}",
        vm=vm.id,
        node=vm.owner,
        details=about_switches(adapter.network, name),
    )


@handles(AddAdapter)
def add_adapter(world: World, request: AddAdapter) -> None:
    """Add an adapter with a free MAC address of its node."""
    vm = world.cluster.vms[request.vm]
    (mac,) = free_macs(world.cluster, vm.owner, 1)
    unconnected = NetworkAdapter(request.name, mac, None, legacy=request.legacy, vlan=request.vlan)
    adapter = connected(world.cluster, unconnected, request.switch)
    record_updates.keep_vm(world, replace(vm, adapters=(*vm.adapters, adapter), without_adapters=False))
    where = f"connected to {request.switch}{_in_vlan(adapter)}" if request.switch else "not connected"
    world.log_event(
        "adapter-added",
        f"A network adapter was added to {vm.name}, {where}",
        vm=vm.id,
        node=vm.owner,
        details=about_switches(adapter.network, request.switch),
    )


@handles(RemoveAdapter)
def remove_adapter(world: World, request: RemoveAdapter) -> None:
    """Remove an adapter. Its MAC address becomes free."""
    vm = world.cluster.vms[request.vm]
    removed = vm.adapters[request.adapter]
    adapters = (*vm.adapters[: request.adapter], *vm.adapters[request.adapter + 1 :])
    record_updates.keep_vm(world, replace(vm, adapters=adapters, without_adapters=not adapters))
    world.log_event("adapter-removed", f"{removed.name} was removed from {vm.name}", vm=vm.id, node=vm.owner)


def _in_vlan(adapter: NetworkAdapter) -> str:
    return f", VLAN {adapter.vlan}" if adapter.vlan else ""
