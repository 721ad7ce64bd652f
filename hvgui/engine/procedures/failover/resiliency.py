"""Changes the settings of compute resiliency, also for nodes that are already isolated, and clears a quarantine."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.values.units import format_seconds
from hvgui.engine.cluster_service import isolation, quarantine
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.storage import lost_access
from hvgui.requests.failover.resiliency import ClearQuarantine, SetResiliency, SetVmResiliency

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(SetResiliency)
def _set_resiliency(world: World, request: SetResiliency) -> None:
    world.cluster.put(request.resiliency)
    period = format_seconds(request.resiliency.default_period_seconds)
    world.log_event("resiliency-set", f"VMs stay with an isolated node for {period}")
    isolation.apply_changed_periods(world)


@handles(SetVmResiliency)
def _set_vm_resiliency(world: World, request: SetVmResiliency) -> None:
    vm = world.cluster.vms[request.vm]
    if request.resiliency_seconds is not None:
        vm = replace(vm, resiliency_seconds=request.resiliency_seconds)
        period = "as long as the cluster says"
        if vm.resiliency_seconds:
            period = f"for {format_seconds(vm.resiliency_seconds)}"
        world.log_event("resiliency-set", f"{vm.name} stays with an isolated node {period}", vm=vm.id)
    if request.storage_pause_seconds is not None:
        vm = replace(vm, storage_pause_seconds=request.storage_pause_seconds)
        text = f"{vm.name} isn't paused when it loses its storage"
        if request.storage_pause_seconds:
            pause = format_seconds(request.storage_pause_seconds)
            text = f"{vm.name} is paused for up to {pause} when it loses its storage"
        world.log_event("resiliency-set", text, vm=vm.id)
    record_updates.keep_vm(world, vm)
    lost_access.plan_end(world, vm)
    if vm.id in world.waiting_for_disk:
        # It is still running without its disks, and may have to be paused from now on.
        world.pending.vm_changed(vm.id)
    isolation.apply_changed_periods(world)


@handles(ClearQuarantine)
def _clear_quarantine(world: World, request: ClearQuarantine) -> None:
    quarantine.end(world, request.node, f"The quarantine of {world.cluster.nodes[request.node].name} was cleared")
