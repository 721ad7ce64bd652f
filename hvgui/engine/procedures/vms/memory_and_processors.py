"""Changes a VM's memory and virtual processors, and the load and clients of its guest."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.tasks import VmSize
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.corrected_records import resized, with_vm_size
from hvgui.cluster.rules.vms.peak_demand import replace_load
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.engine.procedures.vms import automatic_checkpoints
from hvgui.engine.state import record_updates, surplus_release
from hvgui.engine.state.agenda import handles
from hvgui.requests.vms.memory_and_processors import SetClients, SetLoad, SetMemory, SetProcessors
lazy from hvgui.requests.checks.memory.memory_checks import resizes_while_running, rounded_settings

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(SetMemory)
def set_memory(world: World, request: SetMemory) -> None:
    """Change the memory settings of a VM."""
    vm = world.cluster.vms[request.vm]
    settings = rounded_settings(vm, request.settings)
    if resizes_while_running(world.cluster, vm) and not settings.dynamic:
        surplus_release.make_room(world, vm.owner, (), settings.startup_bytes - vm.assigned_bytes)
        vm = replace(vm, assigned_bytes=settings.startup_bytes)
        world.pending.capacity_freed(vm.owner)
    record_updates.keep_vm(world, resized(vm, settings))
    # It may now be able to release more memory for a waiting VM.
    world.retry_failed_vms()
    summary = f"{format_bytes(settings.startup_bytes)} startup memory"
    if settings.dynamic:
        summary += f", {format_bytes(settings.least_bytes)} to {format_bytes(settings.most_bytes)}"
        summary += f", buffer {settings.buffer_percent} %, weight {settings.weight:,}"
    world.log_event(
        "memory-changed", f"The memory settings of {vm.name} were changed: {summary}", vm=vm.id, node=vm.owner
    )


@handles(SetProcessors)
def set_processors(world: World, request: SetProcessors) -> None:
    """Change the processor settings of a VM."""
    vm = world.cluster.vms[request.vm]
    requested = request.scheduling
    vm = replace(vm, processor_compatibility=request.compatibility, minimum_features=request.minimum_features)
    record_updates.keep_vm(world, replace(vm, vcpus=request.vcpus, scheduling=requested))
    text = (
        f"The processor settings of {vm.name} were changed: {request.vcpus} virtual processors, weight "
        f"{requested.weight}, reserve {requested.reserve_percent} %, limit {requested.limit_percent} %"
    )
    world.log_event("processors-changed", text, vm=vm.id, node=vm.owner)


def resize_at_once(world: World, vm_id: VmId, size: VmSize) -> None:
    """Give a running VM another size. That stands for a restart, which renews an automatic checkpoint."""
    automatic_checkpoints.delete_after_stop(world, vm_id)
    vm = with_vm_size(world.cluster.vms[vm_id], size.memory_bytes, size.vcpus)
    _keep_resized(world, record_updates.take_automatic_checkpoint(world, vm))


def resize_while_off(world: World, vm_id: VmId, size: VmSize) -> None:
    """Give a VM another size between its shutdown and its start."""
    _keep_resized(world, with_vm_size(world.cluster.vms[vm_id], size.memory_bytes, size.vcpus))


def _keep_resized(world: World, vm: VirtualMachine) -> None:
    record_updates.keep_vm(world, vm)
    world.pending.capacity_freed(vm.owner)
    world.pending.placement_changed()
    size = f"{format_bytes(vm.memory.settings.startup_bytes)} startup memory and {vm.vcpus} virtual processors"
    world.log_event("vm-resized", f"{vm.name} now has {size}", vm=vm.id, node=vm.owner)


@handles(SetLoad)
def _set_load(world: World, request: SetLoad) -> None:
    vm = world.cluster.vms[request.vm]
    memory = world.memory
    is_new_demand = request.load.memory != vm.load.memory and memory.can_change[vm.id]
    # The balloon waits after a fall, even if the guest was still settling. Before a lab's first second, nothing falls.
    if is_new_demand and memory.settling[vm.id] and memory.last_demand[vm.id]:
        memory.settling[vm.id] = False
    vm = replace_load(world.cluster, vm, request.load.in_place_of(vm.load), is_played=request.is_played)
    record_updates.keep_vm(world, vm)
    world.log_event("load-changed", f"The load of {vm.name} was changed", vm=vm.id, node=vm.owner)


@handles(SetClients)
def _set_clients(world: World, request: SetClients) -> None:
    vm = replace(world.cluster.vms[request.vm], clients=request.clients)
    record_updates.keep_vm(world, vm)
    world.log_event("clients-changed", f"The clients of {vm.name} were changed", vm=vm.id, node=vm.owner)
