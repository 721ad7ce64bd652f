"""Gives a VM a role in the cluster, and refreshes it."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.requests.failover.high_availability import MakeHighlyAvailable, RefreshRole

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(MakeHighlyAvailable)
def _make_highly_available(world: World, request: MakeHighlyAvailable) -> None:
    vm = world.cluster.vms[request.vm]
    record_updates.keep_vm(world, replace(vm, highly_available=True, role=""))
    world.log_event("made-highly-available", f"{vm.name} is now highly available", vm=vm.id)
    # If it was waiting for memory on its node, another one may have some.
    world.pending.placement_changed()


@handles(RefreshRole)
def _refresh_role(world: World, request: RefreshRole) -> None:
    vm = world.cluster.vms[request.vm]
    world.log_event("role-refreshed", f"The role of {vm.name} was refreshed", vm=vm.id)
