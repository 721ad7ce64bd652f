"""Changes a VM's owners, its failover and failback policy, and group sets."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.failover import GroupSets
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.rules.knowledge.gaps import mark_entered
from hvgui.engine.cluster_service.failback_timer import check_failback_now
from hvgui.engine.cluster_service.retries import expire_failovers_later
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.requests.core.request import node_names
from hvgui.requests.failover.failover_policy import (
    RemoveGroupSet,
    SetFailoverPolicy,
    SetGroupSet,
    SetMoveType,
    SetOwners,
    with_set,
)

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(SetOwners)
def _set_owners(world: World, request: SetOwners) -> None:
    vm = world.cluster.vms[request.vm]
    owners = "all nodes" if request.possible is None else node_names(world.cluster, request.possible)
    record_updates.keep_vm(world, replace(vm, preferred_owners=request.preferred, possible_owners=request.possible))
    for key, topic in (("possible_owners", Topic.POSSIBLE_OWNERS), ("preferred_owners", Topic.PREFERRED_OWNERS)):
        if key in request.entered or not request.entered:
            mark_entered(world.cluster, topic, vm.id)
    preferred = node_names(world.cluster, request.preferred) or "none"
    text = f"The possible owners of {vm.name} are {owners}. Preferred owners: {preferred}"
    world.log_event("owners-set", text, vm=vm.id)
    # Lost VMs may start now.
    world.pending.placement_changed()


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
    record_updates.keep_vm(world, changed)
    if changed.failover.period_hours != vm.failover.period_hours:
        expire_failovers_later(world, vm.id)
    if changed.is_awaited:
        world.failed_vms[vm.id] = None
    world.log_event("failover-policy-set", f"The failover policy of {vm.name} was changed", vm=vm.id)
    world.pending.placement_changed()
    if vm.fails_back_to is not None:
        check_failback_now(world)


@handles(SetMoveType)
def _set_move_type(world: World, request: SetMoveType) -> None:
    vm = replace(world.cluster.vms[request.vm], move_type=request.move_type)
    record_updates.keep_vm(world, vm)
    world.log_event("move-type-set", f"The move type of {vm.name} is {label(vm.move_type)}", vm=vm.id)


@handles(SetGroupSet)
def _set_group_set(world: World, request: SetGroupSet) -> None:
    world.cluster.put(with_set(world.cluster.group_sets, request.group_set()))
    world.retry_failed_vms()
    world.log_event("group-sets-changed", f"The VMs of set {request.name} start in another order")


@handles(RemoveGroupSet)
def _remove_group_set(world: World, request: RemoveGroupSet) -> None:
    name = request.name.casefold()
    remaining = []
    for group_set in world.cluster.group_sets.sets:
        if group_set.name.casefold() != name:
            # No set waits for it anymore, or for a later set with the same name.
            after = tuple(earlier for earlier in group_set.after if earlier.casefold() != name)
            remaining.append(replace(group_set, after=after))
    world.cluster.put(GroupSets(tuple(remaining)))
    world.retry_failed_vms()
    world.log_event("group-sets-changed", f"Set {request.name} was removed")
