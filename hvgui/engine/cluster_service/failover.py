"""Restarts VMs after a failure: in which order, on which nodes, and which have to wait.

VMs that have failed (critical), or were interrupted while temporarily off or saved, are listed in `world.lost`. They
are examined when capacity becomes free or storage or membership changes: by priority, then by ID. A VM that finds no
node waits, with the reason in its record, and starts automatically as soon as a node can host it. A VM on a failed node
waits until the cluster detects the failure, and nothing happens without quorum. From 2012 on, a node also accepts a VM
for which others with dynamic memory have to release memory first. Its memory is reserved once it is free, and never
before.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import Priority, VirtualMachine, VmState
from hvgui.cluster.membership import members, standing
from hvgui.cluster.nodes import NodeState, ServiceState
from hvgui.cluster.resiliency import stays_until_ns
from hvgui.cluster.units import NANOSECONDS
from hvgui.cluster.vm_settings import StartAction
from hvgui.engine.cluster_service import group_sets, preemption
from hvgui.engine.cluster_service.failover_procedure import fail_over
from hvgui.engine.state import ownership, register
from hvgui.engine.state.agenda import AgendaEntry, Class
from hvgui.engine.state.handlers import handles
from hvgui.engine.state.under_way import DrainKind
from hvgui.requests.placement import Placement, Rooms, moving_group, place

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

HOUR_SECONDS = 3600.0
MOST_AT_ONCE = 250
"""Maximum VMs that start failing over in one step. The others follow in the next step, at the same instant."""
RETRY_SECONDS = HOUR_SECONDS
"""The delay before a failed group is retried (Windows: `RetryPeriodOnFailure`, one hour by default)."""


def place_lost(world: World, freed: Iterable[NodeId] = (), *, anywhere: bool = False) -> None:
    """Start failed VMs for which there is a node, and let the others wait. `freed`: nodes on which something has become
    free; unless something else has changed, only VMs that it could help are examined. `anywhere`: nodes or storage have
    changed, so that VMs that were off on a failed node may find another one."""
    cluster = world.cluster
    if world.preempted:
        preemption.take_up(world)
    everybody, world.unplaced = world.unplaced, False
    rooms = Rooms(cluster)
    preemption.hold_room(world, rooms)
    if everybody or anywhere:
        _move_left_behind(world, rooms)
    if not world.lost:
        world.hopeful = {}
        return
    # A failed node frees all its memory with its last VM, but no VM can use it.
    able = [node for node in freed if cluster.nodes[node].is_up]
    room = max((rooms.free(node) + rooms.given_up(node) for node in able), default=0)
    hopeful, world.hopeful = world.hopeful | _waiting_at_home(world, freed), {}
    concerned = world.lost if everybody or room > 0 else [vm for vm in hopeful if vm in world.lost]
    if not concerned:
        return
    has_quorum, seen, set_out = bool(standing(cluster).active), set[VmId](), 0
    order = group_sets.StartOrder(world)
    ranks = {vm: -cluster.vms[vm].priority if vm in cluster.vms else 0 for vm in concerned}
    in_turn = sorted(concerned, key=lambda vm: (order.turn(vm), ranks[vm], vm))
    for number, vm_id in enumerate(in_turn):
        if set_out >= MOST_AT_ONCE:
            world.hopeful.update(dict.fromkeys(one for one in in_turn[number:] if one not in seen))
            return
        vm = cluster.vms.get(vm_id)
        if vm is None or not vm.is_awaited:
            world.lost.pop(vm_id, None)
        elif vm_id in seen:
            continue
        elif (
            vm.task is None
            and (everybody or vm_id in hopeful or vm.memory_bytes <= room)
            and not _unknown_yet(world, vm)
        ):
            in_turn_later = order.waits_for(vm) if vm.highly_available and has_quorum else ""
            if vm.highly_available and not has_quorum:
                wait(world, vm, f"{vm.name} can't start because the cluster has no quorum.")
            elif in_turn_later:
                wait(world, vm, in_turn_later)
            else:
                seen.update(_bring_back(world, vm, rooms, order))
                set_out += world.cluster.vms[vm_id].task is not None


def _waiting_at_home(world: World, freed: Iterable[NodeId]) -> dict[VmId, None]:
    """Return the failed VMs that aren't clustered. They can only restart on their own node."""
    vms = world.cluster.vms
    there = (vm for node in freed for vm in world.cluster.vms_on(node) if vm in world.lost)
    return dict.fromkeys(vm for vm in there if not vms[vm].highly_available)


def _unknown_yet(world: World, vm: VirtualMachine) -> bool:
    """Return whether the cluster hasn't noticed the failure yet, or the node isn't responding."""
    owner = world.cluster.nodes[vm.owner]
    hangs = owner.is_up and owner.service is ServiceState.HUNG
    stays = (stays_until_ns(world.cluster, vm) or 0) > world.now_ns
    return vm.highly_available and (owner.is_unnoticed or vm.owner in world.missing or hangs or stays)


def _bring_back(world: World, vm: VirtualMachine, rooms: Rooms, order: group_sets.StartOrder) -> tuple[VmId, ...]:
    """Place a VM together with all others that have to move with it. Returns the IDs of all of them."""
    group = moving_group(world.cluster, vm)
    if any(_unknown_yet(world, one) for one in group):
        return ()
    # A VM that won't be started needs no capacity, and must not keep others from starting.
    for one in group:
        if _stays_off(one) and not one.starts_again:
            _leave_off(world, one)
            rooms.placed(one.owner)
    going = [vm for vm in (world.cluster.vms[one.id] for one in group) if vm.is_awaited]
    if not going:
        return tuple(one.id for one in group)
    found = place(world.cluster, going, world.missing, rooms)
    if found.node is None and len(going) > 1:
        going, found = _as_many_as_fit(world, going, found, rooms)
    for one in going:
        in_turn_later = order.waits_for(one) if one.id != vm.id else ""
        if in_turn_later:
            wait(world, one, in_turn_later)
        elif found.node is None:
            why = found.why.replace(going[0].name, one.name, 1)
            # Computed once per state, because waiting VMs are examined often.
            if one.pending != why and len(going) == 1 and preemption.make_room(world, one, rooms):
                why = f"{one.name} waits until VMs of lower priority are saved."
            wait(world, one, why)
            if one.id not in world.preempted.values():
                world.homeless[one.id] = None
        elif not _has_failed(world, one, found.node):
            fail_over(world, world.cluster.vms[one.id], found.node)
        if found.node is not None:
            world.homeless.pop(one.id, None)
            rooms.placed(found.node)
    return tuple(one.id for one in group)


def _as_many_as_fit(
    world: World, group: list[VirtualMachine], none_fits: Placement, rooms: Rooms
) -> tuple[list[VirtualMachine], Placement]:
    """Return the most important VMs of a group that is too large for every node, and the node that can host them. The
    others wait for memory there. Smaller groups wait until a node can host all of them."""
    largest_bytes = max(node.memory_for_vms_bytes for node in world.cluster.nodes.values())
    if sum(one.memory_bytes for one in group) <= largest_bytes:
        return group, none_fits  # A node may still get enough capacity for all of them.
    if place(world.cluster, group[:1], world.missing, rooms).node is None:
        return group, none_fits
    ranked = [group[0], *sorted(group[1:], key=lambda one: (-one.priority, one.id))]
    for count in range(len(ranked) - 1, 0, -1):
        found = place(world.cluster, ranked[:count], world.missing, rooms)
        if found.node is not None:
            for one in ranked[count:]:
                wait(world, one, none_fits.why.replace(group[0].name, one.name, 1))
                world.homeless[one.id] = None
            return ranked[:count], found
    return group, none_fits


def _stays_off(vm: VirtualMachine) -> bool:
    """Return whether the VM isn't restarted after a failure."""
    if vm.highly_available:
        return vm.priority is Priority.NO_AUTO_START
    return vm.automatic.start is StartAction.NOTHING


def wait(world: World, vm: VirtualMachine, why: str) -> None:
    """Let a VM wait and record the reason. An event reports each new reason."""
    world.homeless.pop(vm.id, None)
    if vm.pending == why or _is_put_aside(world, vm):
        return
    register.keep_vm(world, replace(vm, pending=why))
    world.tell("failover-pending", why, Level.WARNING, vm=vm.id, node=vm.owner)


def _is_put_aside(world: World, vm: VirtualMachine) -> bool:
    """Return whether a VM was saved because the Cluster service of its node is about to stop.

    Once it has stopped, the VM's record says what it is waiting for.
    """
    drain = world.drains.get(vm.owner)
    stops = drain is not None and drain.kind in (DrainKind.STOP_SERVICE, DrainKind.QUARANTINE)
    return stops and vm.state is VmState.SAVED and world.cluster.profile.failures.drains_on_stop


def _leave_off(world: World, vm: VirtualMachine) -> None:
    """Turn off a VM that isn't restarted. If its node failed, it gets another owner."""
    register.stop_vm(world, vm, VmState.OFF)
    text = f"{vm.name} stays off because it isn't started automatically"
    world.tell("not-started", text, Level.WARNING, vm=vm.id, node=vm.owner)
    if not world.cluster.nodes[vm.owner].is_up:
        _give_away(world, world.cluster.vms[vm.id])


def _has_failed(world: World, vm: VirtualMachine, to: NodeId) -> bool:
    """Return whether the VM has reached its maximum number of failures in the period. Otherwise, count this one."""
    if to == vm.owner or not vm.highly_available:
        return False
    policy = vm.failover
    most = max(1, len(members(world.cluster)) - 1) if policy.most_failures is None else policy.most_failures
    since_ns = world.now_ns - round(policy.period_hours * HOUR_SECONDS * NANOSECONDS)
    counted = tuple(moment for moment in vm.failed_over_ns if moment > since_ns)
    if len(counted) < most:
        register.keep_vm(world, replace(vm, failed_over_ns=(*counted, world.now_ns)))
        return False
    times = "once" if most == 1 else f"{most} times"
    why = (
        f"{vm.name} has failed over {times} in {policy.period_hours:g} hours, which is the maximum. It is left in the "
        "failed state."
    )
    failed = replace(vm, is_failed=True, pending=why, failed_over_ns=counted, failed_ns=world.now_ns)
    register.keep_vm(world, failed)
    retry_later(world, failed)
    world.tell("group-failed", why, Level.ERROR, vm=vm.id, node=vm.owner)
    return True


class RetryDue(AgendaEntry, frozen=True, gc=False, tag="retry"):
    """Time to restart a failed group. It only counts if the group hasn't changed since."""

    vm: VmId
    since_ns: int

    def counts(self, world: World) -> bool:
        vm = world.cluster.vms.get(self.vm)
        return vm is not None and vm.is_failed and vm.failed_ns == self.since_ns


def retry_later(world: World, vm: VirtualMachine) -> None:
    """Leave a group failed for a while, and then try again."""
    due_ns = vm.failed_ns + round(RETRY_SECONDS * NANOSECONDS)
    world.agenda.add(due_ns, Class.NODE, RetryDue(vm.id, vm.failed_ns))


@handles(RetryDue)
def retry(world: World, entry: RetryDue) -> None:
    """Restart a group that was left failed long enough, here or on another node."""
    vm_id = entry.vm
    vm = replace(world.cluster.vms[vm_id], is_failed=False, pending="")
    register.keep_vm(world, vm)
    world.lost[vm_id] = None
    world.unplaced = True
    world.tell(
        "group-retried",
        f"The cluster is trying to start {vm.name} again, one hour after it failed",
        vm=vm_id,
        node=vm.owner,
    )


def move_resting(world: World, node: NodeId, rooms: Rooms | None = None) -> None:
    """Move VMs that are off or saved from a failed node to others, so that they can be started there."""
    cluster = world.cluster
    for vm_id in sorted(cluster.vms_on(node)):
        vm = cluster.vms[vm_id]
        rests = vm.state in (VmState.OFF, VmState.SAVED) and not vm.is_awaited
        if rests and vm.highly_available and vm.task is None:
            _give_away(world, vm, rooms)


def _move_left_behind(world: World, rooms: Rooms) -> None:
    """Try again to move VMs for which there was no node before."""
    for node in list(world.cluster.nodes.values()):
        known = not node.is_unnoticed and node.id not in world.missing and node.isolated_since_ns is None
        if node.state in (NodeState.DOWN, NodeState.ISOLATED) and known and world.cluster.vms_on(node.id):
            move_resting(world, node.id, rooms)


def _give_away(world: World, vm: VirtualMachine, rooms: Rooms | None = None) -> None:
    to = home_for_resting(world, vm, rooms=rooms)
    if to is not None and to != vm.owner:
        ownership.give(world, ownership.taken_in(vm, to))


def home_for_resting(
    world: World, vm: VirtualMachine, without: Iterable[NodeId] = (), rooms: Rooms | None = None
) -> NodeId | None:
    """Return a node for a VM that isn't running. A saved one needs a compatible processor."""
    light = replace(vm, saved_bytes=0, memory=replace(vm.memory, settings=replace(vm.memory.settings, startup_bytes=0)))
    return place(world.cluster, (light,), {*world.missing, *without}, rooms).node


def lost_vms(world: World) -> dict[VmId, None]:
    """Return the VMs that have to be restarted."""
    return dict.fromkeys(vm.id for vm in world.cluster.vms.values() if vm.is_awaited)
