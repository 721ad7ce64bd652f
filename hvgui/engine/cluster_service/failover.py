"""Failover: what happens after a node fails, and the step in which its VMs get other nodes.

The whole story, with the file that has each step:

1. `lost_vms`: the node's VMs lose their memory at once (`procedures.nodes.failures.crash_node`), and its tasks end. The
   VMs are in `world.failed_vms` from now on, but the other nodes know nothing yet.
2. `heartbeats`: the others miss the node's heartbeats. After enough of them in a row, they give it up.
3. `membership` and `votes`: it's removed from the cluster. Nodes that are left without quorum stop, and lose their
   clustered VMs too. The others take over its storage and its `offline_vms`.
4. `isolation`: from 2016 on, the cluster first waits a few minutes for the node to return, and leaves its VMs alone. A
   node that is lost too often goes into `quarantine`.
5. This file: the failed VMs are placed in the order of their `group_sets`, then by priority, then by ID.
   `requests.failover_rules.placement` chooses the node. A VM that finds none waits, with the reason in its record, and
   is tried again when memory becomes free or nodes, storage or rules change.
6. `preemption`: from 2012 on, VMs of a lower priority are saved to make room for a VM that no node can host, unless
   it's going to be left failed.
7. `restart`: the VM moves to its new node, waits for its turn there, and boots. If that fails, it's back at step 5.
8. `retries`: a VM that has failed over too often is left failed instead, and tried again an hour later.
9. `joining`: the node comes back. `failback_timer` then has `automation.failback` return the VMs that prefer it. A VM
   that has started away from the site of its storage follows it there (`storage_site_timer`).

Steps 5 to 7 also start VMs that the cluster itself has saved or interrupted, and VMs that aren't clustered. Those
can only start on their own node.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import ServiceState
from hvgui.cluster.records.vm_settings import StartAction
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.rules.quorum import quorum_status, stays_until_ns
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.cluster_service import offline_vms, restart, retries
from hvgui.engine.cluster_service.group_sets import StartOrder
from hvgui.engine.cluster_service.preemption import Preemption, requeue_preempted
from hvgui.engine.state import record_updates
from hvgui.requests.failover_rules.preemption import RoomOutcome, enough_bytes_for
from hvgui.requests.failover_rules.reasons import OfflineCode, WhyOffline
lazy from hvgui.requests.failover_rules.placement import (
    Placement,
    by_importance,
    largest_part,
    moving_group,
    place,
    reason_for,
)

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

MAX_AT_ONCE = 250
"""Maximum restarts that begin in one round. The next round follows at the same instant; in between, `run` can stop."""


def place_failed_vms(world: World, freed: Iterable[NodeId] = (), *, anywhere: bool = False) -> None:
    """Begin to restart the failed VMs that a node can host. The others wait.

    `world.pending` says which are tried: all of them, or some. To these come the VMs that fit on the nodes in `freed`,
    which have gained capacity. `anywhere`: nodes or storage have changed, so offline VMs may get another owner too.
    """
    if world.preempted:
        requeue_preempted(world)
    pending = world.pending
    retry_all = pending.retry_all_placements
    pending.retry_all_placements = False
    if not (world.failed_vms or retry_all or anywhere):
        pending.retry_placement = {}
        return
    placing = _PlacementRound(world)
    if retry_all or anywhere:
        offline_vms.move_from_removed_nodes(world, placing.rooms)
    changed = pending.retry_placement
    pending.retry_placement = {}
    if retry_all:
        placing.place_in_turn(list(world.failed_vms))
    elif world.failed_vms:
        chances = _Chances(world, changed | _unclustered_on(world, freed), list(freed), placing.preemption)
        placing.place_in_turn(chances.vms_worth_trying(), chances)


class _PlacementRound:
    """One pass over failed VMs. What a VM is given, the ones after it can't have."""

    def __init__(self, world: World) -> None:
        self._world = world
        self.rooms = world.new_rooms()
        self._start_order = StartOrder(world)
        self.preemption = Preemption(world, self.rooms)
        self.preemption.hold_room()

    def place_in_turn(self, vms: list[VmId], chances: _Chances | None = None) -> None:
        """Give each VM its turn, the most urgent one first. With `chances`, only if it still has one by then."""
        if not vms:
            return
        world = self._world
        cluster = world.cluster
        has_quorum = bool(quorum_status(cluster).active)
        in_turn = self._by_urgency(vms)
        handled: set[VmId] = set()  # A VM takes its whole group along.
        restarts = 0
        for position, vm_id in enumerate(in_turn):
            if restarts >= MAX_AT_ONCE:
                world.pending.host_needed(*(later for later in in_turn[position:] if later not in handled))
                return
            vm = cluster.vms.get(vm_id)
            if vm is not None and chances is not None and not chances.has_chance(vm):
                continue
            if vm is None or not vm.is_awaited:
                world.failed_vms.pop(vm_id, None)
                continue
            if vm_id in handled or vm.task is not None or _is_left_to_its_owner(world, vm):
                continue
            if vm.highly_available and not has_quorum:
                mark_waiting(world, vm, str(WhyOffline(OfflineCode.NO_QUORUM, vm.name)))
            elif vm.highly_available and (why := self._start_order.waits_for(vm)):
                mark_waiting(world, vm, why)
            else:
                handled.update(self._restart_group(vm))
                if cluster.vms[vm_id].task is not None:
                    restarts += 1
                elif chances is not None and vm_id in world.without_host:
                    chances.measure_room()

    def _by_urgency(self, vms: list[VmId]) -> list[VmId]:
        """Sort VMs by the turn of their sets, then by priority, then by ID."""
        records = self._world.cluster.vms
        priorities = {vm: records[vm].priority if vm in records else 0 for vm in vms}
        in_turn = sorted(sorted(vms), key=priorities.__getitem__, reverse=True)
        if self._world.cluster.group_sets.sets:
            # A turn depends on those that were asked for before it if sets wait for each other in a circle.
            turns = {vm: self._start_order.turn(vm) for vm in vms}
            in_turn.sort(key=turns.__getitem__)
        return in_turn

    def _restart_group(self, first: VirtualMachine) -> list[VmId]:
        """Place a VM with those that share a LUN or an affinity rule with it. Returns the VMs that were dealt with."""
        world = self._world
        group = moving_group(world.cluster, first)
        for partner in group[1:]:
            if _is_left_to_its_owner(world, partner):
                return []
        # A VM that won't be started needs no capacity, and must not keep others from starting.
        for vm in group:
            if _stays_off(vm):
                _leave_off(world, vm)
                self.rooms.reread(vm.owner)
        starting = [world.cluster.vms[vm.id] for vm in group if world.cluster.vms[vm.id].is_awaited]
        if starting:
            self._start_together(starting, first.id)
        return [vm.id for vm in group]

    def _start_together(self, group: list[VirtualMachine], first: VmId) -> None:
        """Restart VMs on one node, or let them wait for one. `first` is the VM whose turn it is."""
        world = self._world
        starting, placement = self._choose_node(group)
        for vm in starting:
            if vm.id != first and (why := self._start_order.waits_for(vm)):
                mark_waiting(world, vm, why)
            elif placement.node is None:
                self._wait_for_node(vm, reason_for(vm, placement), may_preempt=len(starting) == 1)
            elif not retries.has_reached_limit(world, vm, placement.node):
                retries.count_failover(world, vm, placement.node)
                restart.begin(world, world.cluster.vms[vm.id], placement.node)
            elif self.preemption.is_for(vm.id):
                _wait_for_saves(world, vm)  # They make room on its own node, where a start isn't a failover.
            else:
                retries.leave_failed(world, vm)
            if placement.node is not None:
                world.without_host.pop(vm.id, None)
                self.rooms.reread(placement.node)
                self.preemption.update_reservations(vm.id)

    def _choose_node(self, group: list[VirtualMachine]) -> tuple[list[VirtualMachine], Placement]:
        """Return the VMs of a group that start together, and where, and let the rest wait.

        That is all of them or none, unless the group is too large even for an empty node. Then its most important VMs
        go ahead, and the others wait for memory on their node.
        """
        world = self._world
        group_placement = place(world.cluster, group, world.silent_nodes, self.rooms)
        if group_placement.node is not None or len(group) == 1:
            return group, group_placement
        part, part_placement = largest_part(world.cluster, group, group_placement, world.silent_nodes, self.rooms)
        for vm in by_importance(group)[len(part) :]:
            mark_waiting(world, vm, str(reason_for(vm, group_placement)), is_without_host=True)
        return part, part_placement

    def _wait_for_node(self, vm: VirtualMachine, why: WhyOffline, *, may_preempt: bool) -> None:
        """Let a VM that no node can host wait, while others are saved for it if that helps."""
        world = self._world
        outcome = None
        if may_preempt:
            outcome = self.preemption.help_with(vm, why, may_fail_over=retries.may_fail_over(world, vm))
        if outcome is RoomOutcome.LEFT_FAILED:
            retries.leave_failed(world, vm)
        elif outcome is RoomOutcome.SAVING:
            _wait_for_saves(world, vm)
        else:
            mark_waiting(world, vm, str(why), is_without_host=not self.preemption.is_for(vm.id))


def _wait_for_saves(world: World, vm: VirtualMachine) -> None:
    mark_waiting(world, vm, str(WhyOffline(OfflineCode.WAITS_FOR_SAVES, vm.name)))


def _is_left_to_its_owner(world: World, vm: VirtualMachine) -> bool:
    """Return whether the cluster has to assume that a VM still runs on its node, and so doesn't start it elsewhere."""
    if not vm.highly_available:
        return False
    owner = world.cluster.nodes[vm.owner]
    if owner.is_unnoticed or vm.owner in world.silent_nodes:
        return True
    if owner.is_up and owner.service is ServiceState.HUNG:
        return True
    return owner.isolated_since_ns is not None and (stays_until_ns(world.cluster, vm) or 0) > world.now_ns


def _stays_off(vm: VirtualMachine) -> bool:
    """Return whether a VM's settings say that it isn't restarted after a failure."""
    if vm.starts_again:
        return False  # It hasn't failed: the cluster has stopped it, and owes it a start.
    if vm.highly_available:
        return vm.priority is Priority.NO_AUTO_START
    return vm.automatic.start is StartAction.NOTHING


def _leave_off(world: World, vm: VirtualMachine) -> None:
    """Turn off a VM that isn't restarted. If its node has failed, it gets another owner."""
    record_updates.stop_vm(world, vm, VmState.OFF)
    text = f"{vm.name} stays off because it isn't started automatically"
    world.log_event("not-started", text, Level.WARNING, vm=vm.id, node=vm.owner)
    if not world.cluster.nodes[vm.owner].is_up:
        offline_vms.move_to_best_node(world, world.cluster.vms[vm.id])


def mark_waiting(world: World, vm: VirtualMachine, why: str, *, is_without_host: bool = False) -> None:
    """Write into a VM's record what it waits for. Each new reason is logged as an event.

    `is_without_host`: it waits for capacity that nobody is making, so later group sets don't wait for it.
    """
    world.without_host.pop(vm.id, None)
    if vm.pending != why and not _is_saved_for_service_stop(world, vm):
        record_updates.set_pending(world, vm, why)
        world.log_event("failover-pending", why, Level.WARNING, vm=vm.id, node=vm.owner)
    if is_without_host:
        world.without_host[vm.id] = None


def _is_saved_for_service_stop(world: World, vm: VirtualMachine) -> bool:
    """Return whether a VM was saved because the Cluster service of its node is about to stop.

    The drain has just reported that. The VM gets a reason of its own once the service has stopped.
    """
    drain = world.drains.get(vm.owner)
    stops = drain is not None and drain.stops_service
    return stops and vm.state is VmState.SAVED and world.cluster.profile.failures.drains_on_stop


# When a waiting VM is tried again. Thousands may be waiting, so not all of them are after each change. The reason in
# the record of one that isn't tried stays as it was.


class _Chances:
    """Selects the failed VMs that are worth another try.

    These are the VMs for which something has `changed`, and those that might fit on the nodes in `freed`.
    """

    def __init__(self, world: World, changed: dict[VmId, None], freed: list[NodeId], preemption: Preemption) -> None:
        self._world = world
        self._changed = changed
        self._freed = freed
        self._preemption = preemption
        self._enough_bytes = enough_bytes_for(world.cluster, world.failed_vms)
        self._room_bytes = preemption.room_bytes_by_priority(freed, self._enough_bytes)
        self._measured_at = world.cluster.memory_changes

    def measure_room(self) -> None:
        """Find out what the VMs so far have left of the room, so that the rest needn't each be tried in vain."""
        if self._measured_at != self._world.cluster.memory_changes:
            self._room_bytes = self._preemption.room_bytes_by_priority(self._freed, self._enough_bytes)
            self._measured_at = self._world.cluster.memory_changes

    def has_chance(self, vm: VirtualMachine) -> bool:
        """Return whether a VM is worth trying."""
        return vm.id in self._changed or vm.memory_bytes <= self._room_bytes[vm.priority]

    def vms_worth_trying(self) -> list[VmId]:
        """Return the failed VMs that have a chance, and those that are gone."""
        vms = self._world.cluster.vms
        failed = self._world.failed_vms
        changed = self._changed
        room_bytes = self._room_bytes
        if max(room_bytes.values()) <= 0:
            return [vm for vm in changed if vm in failed]
        # This is `has_chance` without a call, because thousands may wait, and each end of a task comes here.
        worth_trying = []
        for vm_id in failed:
            vm = vms.get(vm_id)
            if vm is None or vm_id in changed or vm.memory_bytes <= room_bytes[vm.priority]:
                worth_trying.append(vm_id)
        return worth_trying


def _unclustered_on(world: World, nodes: Iterable[NodeId]) -> dict[VmId, None]:
    """Return the failed VMs on these nodes that aren't clustered. They can also start on a node that isn't a member."""
    cluster = world.cluster
    owners = set(nodes)
    failed = world.failed_vms.keys() & cluster.unclustered_vms.keys()
    return {vm: None for vm in sorted(failed) if cluster.vms[vm].owner in owners}
