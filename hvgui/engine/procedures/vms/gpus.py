"""Gives nodes graphics processors (GPUs), assigns them to VMs, and releases them."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import DeviceKind, HostDevice, StopAction
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.requests.vms.gpus import AssignDevice, ReleaseDevices, SetGpus

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(AssignDevice)
def _assign(world: World, request: AssignDevice) -> None:
    vm = world.cluster.vms[request.vm]
    automatic = vm.automatic
    if request.kind is DeviceKind.ASSIGNED and automatic.stop is StopAction.SAVE:
        # It can't be saved any more.
        automatic = replace(automatic, stop=StopAction.TURN_OFF)
    devices = (*vm.devices, HostDevice(request.kind, request.device))
    record_updates.keep_vm(world, replace(vm, devices=devices, automatic=automatic))
    world.log_event("devices-changed", f"{vm.name} uses {request.device} of its node", vm=vm.id, node=vm.owner)


@handles(ReleaseDevices)
def _release(world: World, request: ReleaseDevices) -> None:
    vm = world.cluster.vms[request.vm]
    record_updates.keep_vm(world, replace(vm, devices=()))
    world.log_event("devices-changed", f"{vm.name} uses no device of its node", vm=vm.id, node=vm.owner)


@handles(SetGpus)
def _set_gpus(world: World, request: SetGpus) -> None:
    has_some = request.count > 0
    name, parts = (request.name, request.partitions) if has_some else ("", 0)
    node = replace(world.cluster.nodes[request.node], gpu_count=request.count, gpu_name=name, gpu_partitions=parts)
    world.cluster.put(node)
    text = f"{node.name} has {request.count} x {name} for VMs" if has_some else f"{node.name} has no GPU for VMs"
    world.log_event("gpus-set", text, node=node.id)
    # Another VM may be waiting for one.
    world.pending.placement_changed()
