"""Adds, changes and removes virtual switches, and reconnects the adapters of VMs."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.network import VirtualSwitch
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.network.switches import connected, every_switch, switch_name, switch_named
from hvgui.cluster.values.names import plural
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.event_details import about_switches
from hvgui.requests.core.request import node_names
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(AddSwitch)
def add_switch(world: World, request: AddSwitch) -> None:
    """Add a switch to nodes. Waiting VMs are examined again."""
    new_switch = request.made(world.cluster)
    _store_switch(world, new_switch, new_switch.name)
    where = node_names(world.cluster, request.nodes) if request.nodes else "All nodes"
    verb = plural(len(request.nodes), "has", "have")
    world.log_event(
        "switch-added",
        f"{where} {verb} the virtual switch {new_switch.name}",
        details=about_switches(new_switch.network, new_switch.name),
    )


@handles(SetSwitch)
def set_switch(world: World, request: SetSwitch) -> None:
    """Change a switch on all nodes that have it. VMs stay connected, even after it was renamed."""
    before = switch_named(world.cluster, request.switch)
    if before is None:
        return
    changed_switch = request.made(before)
    if changed_switch.name != before.name:
        world.cluster.put(replace(before, nodes=()))
    _store_switch(world, changed_switch, before.name)
    renamed = f" and renamed to {changed_switch.name}" if changed_switch.name != before.name else ""
    world.log_event(
        "switch-changed",
        f"The virtual switch {before.name} was changed{renamed}",
        details=about_switches(before.network, before.name, changed_switch.name),
    )


@handles(RemoveSwitch)
def remove_switch(world: World, request: RemoveSwitch) -> None:
    """Remove a switch from nodes. VMs that are off keep its name, because it may be added again."""
    before = switch_named(world.cluster, request.switch)
    if before is None:
        return
    left = tuple(node for node in world.cluster.nodes if before.is_on(node) and node not in request.nodes)
    _store_switch(world, replace(before, nodes=left if request.nodes else ()), before.name)
    where = f" from {node_names(world.cluster, request.nodes)}" if request.nodes else ""
    world.log_event(
        "switch-removed",
        f"The virtual switch {before.name} was deleted{where}",
        details=about_switches(before.network, before.name),
    )


def _store_switch(world: World, switch: VirtualSwitch, name: str) -> None:
    """Save a switch, and connect the VMs that refer to its name."""
    cluster = world.cluster
    network = None if switch.network is None else cluster.networks[switch.network]
    if network is not None and network.name not in {switch.name, *(other.name for other in every_switch(cluster))}:
        # The network's default switch was never used, and its adapter is taken now.
        cluster.put(VirtualSwitch(network.name, network=network.id, nodes=()))
    cluster.put(switch)
    for vm in list(cluster.vms.values()):
        changed = _reconnected(world, vm, name, switch.name)
        if changed != vm:
            record_updates.keep_vm(world, changed)
    # A waiting VM may find a node now.
    world.retry_failed_vms()


def _reconnected(world: World, vm: VirtualMachine, before: str, name: str) -> VirtualMachine:
    """Return the VM and its snapshots with the new name or network of a switch."""

    def reconnect(adapters: tuple[NetworkAdapter, ...]) -> tuple[NetworkAdapter, ...]:
        cluster = world.cluster
        return tuple(
            connected(cluster, adapter, name) if switch_name(cluster, adapter) == before else adapter
            for adapter in adapters
        )

    snapshots = []
    for snapshot in vm.snapshots:
        settings = snapshot.held
        if settings is not None:
            settings = replace(settings, adapters=reconnect(settings.adapters))
        snapshots.append(replace(snapshot, held=settings))
    return replace(vm, adapters=reconnect(vm.adapters), snapshots=tuple(snapshots))
