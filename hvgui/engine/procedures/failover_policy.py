"""Carries out requests on the failover policy and owners of a VM."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.ids import NodeId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import Priority
from hvgui.engine.cluster_service.failback_looks import look_now
from hvgui.engine.state import register
from hvgui.engine.state.handlers import handles
from hvgui.requests.failover_policy import SetFailoverPolicy, SetMoveType, SetOwners
from hvgui.requests.request import node_names

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(SetOwners)
def _set_owners(world: World, request: SetOwners) -> None:
    vm = world.cluster.vms[request.vm]
    owners = "all nodes" if request.possible is None else _names(world, request.possible)
    register.keep_vm(world, replace(vm, preferred_owners=request.preferred, possible_owners=request.possible))
    text = (
        f"The possible owners of {vm.name} are {owners}. Preferred owners: {_names(world, request.preferred) or 'none'}"
    )
    world.tell("owners-set", text, vm=vm.id)
    # Lost VMs may start now.
    world.unplaced = True


@handles(SetFailoverPolicy)
def _set_policy(world: World, request: SetFailoverPolicy) -> None:
    """Change the failover policy. Earlier failures still count, and a failed group is tried again."""
    vm = world.cluster.vms[request.vm]
    changed = replace(
        vm,
        failover=request.policy,
        anti_affinity=request.anti_affinity,
        start_delay_seconds=request.start_delay_seconds,
        priority=request.priority,
        is_failed=False,
    )
    if vm.starts_again and request.priority is Priority.NO_AUTO_START:
        # It is off or saved, and that is its desired state from now on.
        changed = replace(changed, starts_again=False, pending="")
    register.keep_vm(world, changed)
    if changed.is_awaited:
        world.lost[vm.id] = None
    world.tell("failover-policy-set", f"The failover policy of {vm.name} was changed", vm=vm.id)
    world.unplaced = True
    if vm.fails_back_to is not None:
        look_now(world)


@handles(SetMoveType)
def _set_move_type(world: World, request: SetMoveType) -> None:
    vm = replace(world.cluster.vms[request.vm], move_type=request.move_type)
    register.keep_vm(world, vm)
    world.tell("move-type-set", f"The move type of {vm.name} is {label(vm.move_type)}", vm=vm.id)


def _names(world: World, nodes: tuple[NodeId, ...]) -> str:
    return node_names(world.cluster, nodes)
