"""Preemption: from 2012 on, VMs with a lower priority are saved to make room for a VM that no node can host after a
failure.

They are saved, start again as soon as a node can host them, and never make a VM of their own priority wait. A VM waits
until the VMs that make room for it are saved; then it is placed like any other.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.engine.state import register
from hvgui.engine.state.handlers import HANDLERS
from hvgui.requests.lifecycle import SaveVm
from hvgui.requests.placement import Rooms, candidates, refusal
from hvgui.requests.problems import blockers
from hvgui.requests.storage_names import vm_names

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def make_room(world: World, vm: VirtualMachine, rooms: Rooms) -> bool:
    """Save VMs with a lower priority to make room for a VM. Returns False if that doesn't help, or not yet."""
    cluster = world.cluster
    if vm.id in world.preempted.values():
        return True
    if not cluster.profile.failures.preempts or not vm.highly_available or vm.priority <= rooms.lowest_priority:
        return False
    found: list[tuple[int, int, NodeId, list[VirtualMachine]]] = []
    for place, node in enumerate(candidates(cluster, (vm,))):
        if node in world.missing or (node != vm.owner and rooms.unwilling(node)):
            continue
        # Saving other VMs may free more than the VM that they are saved for needs. This VM can use the rest.
        lacks = vm.memory_bytes - rooms.free(node) + min(0, _promised(world, node))
        giving = _who_gives_way(cluster, vm, node, lacks)
        is_coming = lacks <= 0 and bool(_to_spare(world, node))
        if (giving or is_coming) and not refusal(cluster, (vm,), node, could_give_bytes=max(lacks, vm.memory_bytes)):
            found.append((max((one.priority for one in giving), default=0), place, node, giving))
    if not found:
        return False
    _, _, node, giving = min(found, key=lambda one: one[:2])
    if giving:
        names = vm_names(cluster, [one.id for one in giving])
        are = "is" if len(giving) == 1 else "are"
        text = f"{names} {are} saved to make room for {vm.name}, whose priority is higher"
        world.tell("preempted", text, Level.WARNING, vm=vm.id, node=node)
    world.preempted.update(dict.fromkeys(_to_spare(world, node), vm.id))
    for one in giving:
        world.preempted[one.id] = vm.id
        HANDLERS[SaveVm](world, SaveVm(one.id))
    hold_room(world, rooms)
    return True


def hold_room(world: World, rooms: Rooms) -> None:
    """Reserve the free memory of nodes for the VMs that others are being saved for, so that no less important VM takes
    it in the meantime. Memory that isn't free yet can't be assigned anyway.
    """
    nodes = {world.cluster.vms[one].owner for one in world.preempted}
    rooms.hold({node: max(0, _promised(world, node)) for node in nodes})


def _promised(world: World, node: NodeId) -> int:
    """Return how much free memory of a node others are already waiting for."""
    vms = world.cluster.vms
    giving = {one: to for one, to in world.preempted.items() if vms[one].owner == node}
    return sum(vms[to].memory_bytes for to in set(giving.values()) if _still_waits(world, to)) - sum(
        vms[one].assigned_bytes for one in giving
    )


def _to_spare(world: World, node: NodeId) -> list[VmId]:
    """Return the VMs that are being saved on a node for others that have found room meanwhile."""
    vms = world.cluster.vms
    return [one for one, to in world.preempted.items() if vms[one].owner == node and not _still_waits(world, to)]


def _still_waits(world: World, vm_id: VmId) -> bool:
    vm = world.cluster.vms.get(vm_id)
    return vm is not None and vm.is_awaited and vm.task is None


def _who_gives_way(cluster: Cluster, vm: VirtualMachine, node: NodeId, lacks_bytes: int) -> list[VirtualMachine]:
    """Return the fewest VMs with the lowest priorities that make enough room on a node. Empty: not even all of them
    would."""
    # Without the sets that start before its own, it would have to wait for them again.
    first = {one for before in cluster.group_sets.before(vm.id) for one in before.vms}
    there = (cluster.vms[one] for one in cluster.vms_on(node) if one not in first)
    able = [
        one
        for one in there
        if one.priority < vm.priority and one.highly_available and one.state is VmState.RUNNING and one.task is None
    ]
    able.sort(key=lambda one: (one.priority, -one.assigned_bytes, one.id))
    giving: list[VirtualMachine] = []
    for one in able:
        if lacks_bytes <= 0:
            break
        if not blockers(SaveVm(one.id).check(cluster)):
            giving.append(one)
            lacks_bytes -= one.assigned_bytes
    return giving if lacks_bytes <= 0 else []


def take_up(world: World) -> None:
    """Let a VM that was saved to make room wait for a node."""
    for one in list(world.preempted):
        vm = world.cluster.vms.get(one)
        if vm is None or vm.task is None:
            del world.preempted[one]
            if vm is not None and vm.state is VmState.SAVED:
                register.start_again(world, VmId(one))
