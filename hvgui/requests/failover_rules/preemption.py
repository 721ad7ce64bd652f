"""Preemption: which VMs of lower priority are saved so that a failed VM finds a node, from 2012 on.

The failover and its prediction (`restarts`) both decide with this.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Sequence
from functools import partial
from itertools import takewhile

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.checks.host_rules import device_problems
from hvgui.requests.checks.storage_checks import save_room_problems
from hvgui.requests.core.problems import blockers, held_by
from hvgui.requests.failover_rules.refusals import refusal_of
from hvgui.requests.failover_rules.rooms import Rooms


class RoomMaking(ABC):
    """Decides which VMs are saved for others during one round of placement.

    It indexes `preempted` by node, so the cost per VM doesn't grow with the number of VMs.
    """

    def __init__(self, cluster: Cluster, rooms: Rooms, preempted: dict[VmId, VmId], absent: Collection[NodeId]) -> None:
        """`preempted`: the VMs that are being saved, and for whom. It's added to. `absent`: as for `place`."""
        self._cluster, self._rooms, self._preempted, self._absent = cluster, rooms, preempted, absent
        self._giving: dict[NodeId, dict[VmId, None]] = {}
        """The VMs that are being saved on each node."""
        self._awaited_on: dict[VmId, set[NodeId]] = {}
        """The nodes on which VMs are being saved for a VM."""
        self._promised: dict[NodeId, tuple[int, list[VmId]]] = {}
        self._able: dict[NodeId, list[VirtualMachine]] = {}
        for one, to in preempted.items():
            self._note(one, to)

    @abstractmethod
    def save(self, giving: Sequence[VirtualMachine], vm: VirtualMachine, node: NodeId, /) -> None:
        """Begin to save the VMs of a node that give way to a VM."""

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
        self._rooms.hold({node: max(0, self._promised_on(node)[0]) for node in self._giving})

    def make_room(self, vm: VirtualMachine) -> bool:
        """Save VMs with a lower priority to make room for a VM. Returns False if that doesn't help, or not yet."""
        cluster = self._cluster
        if self.is_for(vm.id):
            return True
        may_preempt = cluster.profile.failures.preempts and vm.highly_available
        found = self._best_node(vm) if may_preempt and vm.priority > self._rooms.lowest_priority else None
        if found is None:
            return False
        node, giving = found
        for one_id in (*self._promised_on(node)[1], *(one.id for one in giving)):
            self._preempted[one_id] = vm.id
            self._note(one_id, vm.id)
        for one in giving:
            self._able[node].remove(one)
        if giving:
            self.save(giving, vm, node)
            self._rooms.reread_reclaimable(node)
        self.hold_room()
        return True

    def _note(self, giving: VmId, to: VmId) -> None:
        node = self._cluster.vms[giving].owner
        self._giving.setdefault(node, {})[giving] = None
        self._awaited_on.setdefault(to, set()).add(node)
        self._promised.pop(node, None)

    def _promised_on(self, node: NodeId) -> tuple[int, list[VmId]]:
        """Return the node's free memory that is promised to waiting VMs, and the VMs being preempted there for VMs
        that have since been placed elsewhere."""
        if node not in self._promised:
            vms = self._cluster.vms
            giving = {one: self._preempted[one] for one in self._giving.get(node, ())}
            waiting = {to for to in set(giving.values()) if _still_waits(self._cluster, to)}
            promised = sum(vms[to].memory_bytes for to in waiting) - sum(vms[one].assigned_bytes for one in giving)
            self._promised[node] = promised, [one for one, to in giving.items() if to not in waiting]
        return self._promised[node]

    def _best_node(self, vm: VirtualMachine) -> tuple[NodeId, list[VirtualMachine]] | None:
        """Return the first node that requires preempting only the lowest-priority VMs possible, and those VMs."""
        cluster, rooms = self._cluster, self._rooms
        best, best_priority = None, int(vm.priority)
        for node in rooms.in_order(vm, rooms.takers):
            promised, to_spare = self._promised_on(node)
            able = self._able_on(node)
            if not to_spare and (not able or able[0].priority >= best_priority):
                continue
            if node in self._absent or (node != vm.owner and rooms.why_unwilling(node)):
                continue
            # Saving other VMs may free more than the VM that they are saved for needs. This VM can use the rest.
            lacks = vm.memory_bytes - rooms.free_bytes(node) + min(0, promised)
            giving = _who_gives_way(cluster, vm, takewhile(partial(_is_below, best_priority), able), lacks)
            is_coming = lacks <= 0 and bool(to_spare)
            if (giving or is_coming) and not refusal_of(cluster, (vm,), node, max(lacks, vm.memory_bytes)):
                best, best_priority = (node, giving), giving[-1].priority if giving else 0
                if not best_priority:
                    break
        return best

    def _able_on(self, node: NodeId) -> list[VirtualMachine]:
        """Return the VMs of a node that can be preempted, in preemption order."""
        if node not in self._able:
            there = map(self._cluster.vms.__getitem__, self._cluster.vms_on(node))
            able = [one for one in there if one.highly_available and one.is_running and one.task is None]
            self._able[node] = sorted(able, key=lambda one: (one.priority, -one.assigned_bytes, one.id))
        return self._able[node]


def _can_be_saved(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether `SaveVm` would be accepted for a running VM."""
    is_free = held_by(cluster, vm) is None and cluster.nodes[vm.owner].is_up
    return is_free and not blockers((*device_problems(cluster, vm), *save_room_problems(cluster, vm)))


def _is_below(priority: int, vm: VirtualMachine) -> bool:
    return vm.priority < priority


def _still_waits(cluster: Cluster, vm_id: VmId) -> bool:
    vm = cluster.vms.get(vm_id)
    return vm is not None and vm.is_awaited and vm.task is None


def _who_gives_way(
    cluster: Cluster, vm: VirtualMachine, able: Iterable[VirtualMachine], lacks_bytes: int
) -> list[VirtualMachine]:
    """Return the first of these VMs that together free enough memory, or an empty list if even all of them wouldn't."""
    # Without the sets that start before its own, it would have to wait for them again.
    first = {one for before in cluster.group_sets.before(vm.id) for one in before.vms}
    giving: list[VirtualMachine] = []
    for one in able:
        if lacks_bytes <= 0:
            break
        if one.id not in first and _can_be_saved(cluster, one):
            giving.append(one)
            lacks_bytes -= one.assigned_bytes
    return giving if lacks_bytes <= 0 else []
