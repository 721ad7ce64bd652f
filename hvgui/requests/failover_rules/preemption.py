"""Preemption: which VMs of lower priority are saved so that a failed VM finds a node, from 2012 on.

The failover and its prediction (`restarts`) both decide with this. A VM that is saved is a *victim*, and the failed VM
that it makes room for is its *receiver*.
"""

import enum
from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Sequence
from functools import partial
from itertools import takewhile
from math import inf
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.checks.migration.host_rules import device_problems
from hvgui.requests.checks.storage.storage_checks import bytes_to_save, joint_save_problems, save_room_problems
from hvgui.requests.core.problems import blockers, held_by
from hvgui.requests.failover_rules.reasons import WhyOffline
lazy from hvgui.requests.checks.memory.memory_files import first_without_room
lazy from hvgui.requests.failover_rules.refusals import refusal_of
lazy from hvgui.requests.failover_rules.rooms import PlainRooms

_PRIORITIES = tuple(Priority)
"""From the lowest to the highest. Going through an enum takes several times as long."""
_FEW_WAITING = 50
"""With more waiting VMs, finding the largest takes longer than adding up the whole room of a node."""


class RoomOutcome(enum.Enum):
    """What preemption does for a VM that finds no node."""

    SAVING = enum.auto()
    """Other VMs are being saved for it."""
    LEFT_FAILED = enum.auto()
    """Room could be made on another node, but it may not fail over again. So no VM is saved, and it's left failed."""
    NO_ROOM = enum.auto()


class _Promises(NamedTuple):
    """What the saves in progress on one node are meant for."""

    reserved_bytes: int
    """The free memory that their receivers need in addition. Negative if the victims free more than is needed."""
    unneeded_victims: list[VmId]
    """The victims whose receivers have since been placed elsewhere."""


class RoomMaking(ABC):
    """Decides which VMs are saved for others during one round of placement.

    It indexes `preempted` by node, so the cost per VM doesn't grow with the number of VMs.
    """

    def __init__(
        self, cluster: Cluster, rooms: PlainRooms, preempted: dict[VmId, VmId], absent: Collection[NodeId]
    ) -> None:
        """`preempted`: the VMs that are being saved, and for whom. It's added to. `absent`: as for `place`."""
        self._cluster = cluster
        self._rooms = rooms
        self._preempted = preempted
        self._absent = absent
        self._victims_by_node: dict[NodeId, dict[VmId, None]] = {}
        """The VMs that are being saved on each node."""
        self._awaited_on: dict[VmId, set[NodeId]] = {}
        """The nodes on which VMs are being saved for a VM."""
        self._promised: dict[NodeId, _Promises] = {}
        self._candidates_by_node: dict[NodeId, list[VirtualMachine]] = {}
        self._running: dict[NodeId, list[VirtualMachine]] = {}
        self._preemptable_bytes: dict[NodeId, dict[Priority, int]] = {}
        for saved_vm, to in preempted.items():
            self._record_victim(saved_vm, to)

    @abstractmethod
    def save(self, giving: Sequence[VirtualMachine], vm: VirtualMachine, node: NodeId, /) -> None:
        """Begin to save the VMs of a node that give way to a VM."""

    def consider(self, candidate: VirtualMachine, /) -> VirtualMachine:
        """Return a VM of which it's checked next whether it can be saved. A subclass may take note of it."""
        return candidate

    def is_for(self, vm: VmId) -> bool:
        """Return whether other VMs are being preempted for this one."""
        return vm in self._awaited_on

    def update_reservations(self, vm: VmId) -> None:
        """Update the reservations, because a VM may have stopped waiting."""
        if vm in self._awaited_on and not _still_waits(self._cluster, vm):
            for node in self._awaited_on[vm]:
                self._promised.pop(node, None)

    def hold_room(self) -> None:
        """Reserve free memory for the VMs that are preempting others, so that a lower-priority VM can't take it first.

        Memory that is still in use needs no reservation.
        """
        self._rooms.hold({node: max(0, self._promised_on(node).reserved_bytes) for node in self._victims_by_node})

    def room_bytes_by_priority(self, nodes: Iterable[NodeId], enough_bytes: float = inf) -> dict[Priority, int]:
        """Return the most memory that a waiting VM of each priority might get on one of these nodes.

        That is what is free, and what other VMs there would release or be saved for. The search stops if every
        priority can get `enough_bytes`.
        """
        cluster, rooms = self._cluster, self._rooms
        most_bytes = dict.fromkeys(_PRIORITIES, 0)
        # A failed node frees all its memory with its last VM, but no VM can use it.
        for node in (node for node in nodes if cluster.nodes[node].is_up):
            free_bytes = rooms.free_bytes(node)
            reclaimable_bytes = rooms.reclaimable_bytes(node, max(1, enough_bytes - free_bytes))
            if free_bytes + reclaimable_bytes >= enough_bytes:
                return dict.fromkeys(_PRIORITIES, free_bytes + reclaimable_bytes)
            below_bytes = 0
            for priority, used_bytes in self._preemptable_bytes_on(node).items():
                most_bytes[priority] = max(most_bytes[priority], free_bytes + max(reclaimable_bytes, below_bytes))
                below_bytes += used_bytes
        return most_bytes

    def _preemptable_bytes_on(self, node: NodeId) -> dict[Priority, int]:
        """Return the memory of the VMs that could be saved there, by priority from the lowest."""
        if node not in self._preemptable_bytes:
            used_bytes = self._preemptable_bytes[node] = dict.fromkeys(_PRIORITIES, 0)
            if self._cluster.profile.failures.preempts:
                for vm in self._running_on(node):
                    used_bytes[vm.priority] += vm.assigned_bytes
        return self._preemptable_bytes[node]

    def help_with(self, vm: VirtualMachine, why: WhyOffline, *, may_fail_over: bool) -> RoomOutcome:
        """Make room for a VM that finds no node, if that lets it start. `may_fail_over`: it's within its limit."""
        if not (why.lacks_memory or self.is_for(vm.id)):
            return RoomOutcome.NO_ROOM
        if self.make_room(vm, only_at_home=not may_fail_over):
            return RoomOutcome.SAVING
        if not may_fail_over and self._best_node(vm, only_at_home=False) is not None:
            return RoomOutcome.LEFT_FAILED
        return RoomOutcome.NO_ROOM

    def make_room(self, vm: VirtualMachine, *, only_at_home: bool = False) -> bool:
        """Save VMs with a lower priority to make room for a VM. Returns False if that doesn't help, or not yet."""
        if self.is_for(vm.id):
            return True
        best = self._best_node(vm, only_at_home=only_at_home)
        if best is None:
            return False
        node, victims = best
        for victim_id in (*self._promised_on(node).unneeded_victims, *(victim.id for victim in victims)):
            self._preempted[victim_id] = vm.id
            self._record_victim(victim_id, vm.id)
        for victim in victims:
            self._candidates_by_node[node].remove(victim)
        if victims:
            self.save(victims, vm, node)
            self._running.pop(node, None)
            self._preemptable_bytes.pop(node, None)
            self._rooms.reread_reclaimable(node)
        self.hold_room()
        return True

    def _record_victim(self, victim: VmId, receiver: VmId) -> None:
        node = self._cluster.vms[victim].owner
        self._victims_by_node.setdefault(node, {})[victim] = None
        self._awaited_on.setdefault(receiver, set()).add(node)
        self._promised.pop(node, None)

    def _promised_on(self, node: NodeId) -> _Promises:
        if node not in self._promised:
            self._promised[node] = self._count_promises(node)
        return self._promised[node]

    def _count_promises(self, node: NodeId) -> _Promises:
        vms = self._cluster.vms
        promised_bytes = 0
        waiting: set[VmId] = set()
        unneeded_victims = []
        for victim in self._victims_by_node.get(node, ()):
            promised_bytes -= vms[victim].assigned_bytes
            receiver = self._preempted[victim]
            if receiver in waiting:
                continue
            if _still_waits(self._cluster, receiver):
                waiting.add(receiver)
                promised_bytes += vms[receiver].memory_bytes
            else:
                unneeded_victims.append(victim)
        return _Promises(promised_bytes, unneeded_victims)

    def _best_node(self, vm: VirtualMachine, *, only_at_home: bool) -> tuple[NodeId, list[VirtualMachine]] | None:
        """Return the first node that requires preempting only the lowest-priority VMs possible, and those VMs."""
        cluster, rooms = self._cluster, self._rooms
        if not (cluster.profile.failures.preempts and vm.highly_available and rooms.may_outrank(vm.priority)):
            return None
        best = None
        best_priority = int(vm.priority)
        candidates = (vm.owner,) if only_at_home else rooms.in_order(vm, rooms.takers)
        for node in candidates:
            promised_bytes, unneeded_victims = self._promised_on(node)
            preemptable = self._candidates_on(node)
            if not unneeded_victims and (not preemptable or preemptable[0].priority >= best_priority):
                continue
            if node in self._absent or (node != vm.owner and rooms.why_unwilling(node)):
                continue
            # Saving other VMs may free more than the VM that they are saved for needs. This VM can use the rest.
            lacks_bytes = vm.memory_bytes - rooms.free_bytes(node) + min(0, promised_bytes)
            lower_vms = takewhile(partial(_is_below, best_priority), preemptable)
            victims = _choose_victims(cluster, vm, map(self.consider, lower_vms), lacks_bytes)
            is_coming = lacks_bytes <= 0 and bool(unneeded_victims)  # Saves in progress will free enough.
            if (victims or is_coming) and not refusal_of(cluster, (vm,), node, max(lacks_bytes, vm.memory_bytes)):
                best = (node, victims)
                best_priority = victims[-1].priority if victims else 0
                if not best_priority:
                    break
        return best

    def _candidates_on(self, node: NodeId) -> list[VirtualMachine]:
        """Return the VMs of a node that can be preempted, in preemption order."""
        if node not in self._candidates_by_node:
            self._candidates_by_node[node] = sorted(
                self._running_on(node), key=lambda vm: (vm.priority, -vm.assigned_bytes, vm.id)
            )
        return self._candidates_by_node[node]

    def _running_on(self, node: NodeId) -> list[VirtualMachine]:
        """Return the clustered VMs that run there without a task. In a round, they only change by being saved."""
        if node not in self._running:
            vms = self._cluster.vms_owned_by(node)
            running = VmState.RUNNING
            self._running[node] = [vm for vm in vms if vm.state is running and vm.highly_available and vm.task is None]
        return self._running[node]


def enough_bytes_for(cluster: Cluster, waiting: Collection[VmId]) -> float:
    """Return a room in which each of the waiting VMs would fit."""
    if len(waiting) > _FEW_WAITING:
        return inf
    return max((cluster.vms[vm].memory_bytes for vm in waiting if vm in cluster.vms), default=0)


def gains_from_released_memory(cluster: Cluster, waiting: Iterable[VmId]) -> bool:
    """Return whether one of the waiting VMs may yet start if guests release Dynamic Memory of their own accord.

    Where the platform makes room, a start takes that memory at once. But preemption only counts memory that is free.
    """
    if not cluster.profile.features.makes_room:
        return True
    highest = max((cluster.vms[vm].priority for vm in waiting), default=Priority.NO_AUTO_START)
    below = (vm for vm in cluster.vms.values() if vm.priority < highest)
    return cluster.profile.failures.preempts and any(vm.is_running and vm.highly_available for vm in below)


def _can_be_saved(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether `SaveVm` would be accepted for a running VM."""
    is_free = held_by(cluster, vm) is None and cluster.nodes[vm.owner].is_up
    return is_free and not blockers((*device_problems(cluster, vm), *save_room_problems(cluster, vm)))


def _is_below(priority: int, vm: VirtualMachine) -> bool:
    return vm.priority < priority


def _still_waits(cluster: Cluster, vm_id: VmId) -> bool:
    vm = cluster.vms.get(vm_id)
    return vm is not None and vm.is_awaited and vm.task is None


def _choose_victims(
    cluster: Cluster, vm: VirtualMachine, candidates: Iterable[VirtualMachine], lacks_bytes: int
) -> list[VirtualMachine]:
    """Return the first of these VMs that together free enough memory, or an empty list if even all of them wouldn't."""
    # Without the sets that start before its own, it would have to wait for them again.
    earlier_vms = {vm for before in cluster.group_sets.before(vm.id) for vm in before.vms}
    victims: list[VirtualMachine] = []
    for candidate in candidates:
        if lacks_bytes <= 0:
            break
        if candidate.id in earlier_vms or not _can_be_saved(cluster, candidate):
            continue
        # If its saved state took the room of the VM's memory file, it would start again and be saved without end.
        saved_bytes = bytes_to_save(cluster, (*victims, candidate))
        if saved_bytes and first_without_room(cluster, (vm,), saved_bytes):
            continue
        if not victims or not joint_save_problems(cluster, (*victims, candidate)):
            victims.append(candidate)
            lacks_bytes -= candidate.assigned_bytes
    return victims if lacks_bytes <= 0 else []
