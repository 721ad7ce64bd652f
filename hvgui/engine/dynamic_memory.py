"""Dynamic memory over time: each second, nodes compare the demands of their guests and move memory between them.

At every instant, a node's assigned memory, the memory reserved for incoming VMs and the root's reserve fit into its
physical memory. Within a second, memory is removed first, and only what is free then is added. Busy VMs (migrating,
saving) keep what they have. At constant demand, everything settles two seconds after the largest change has completed
at each of the two rates (see `physics.balloon`): first down for VMs that release memory, then up for those that receive
it. A VM that starts or restarts on a node that is short of memory waits here until others have released enough.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.physics import balloon
from hvgui.engine.physics.balloon import Column, Rows
from hvgui.engine.physics.guest_load import Use
from hvgui.engine.state.columns import CalmSeconds
from hvgui.engine.state.register import follow_memory_file

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def demand_of(world: World) -> Column:
    """Return how much memory every guest needs in the present second."""
    guests = world.guests
    block = guests.wanted(Use.MEMORY, max(0, guests.tick), world.cluster, world.seed)
    wanted: Column = block[max(0, guests.tick) % len(block)] * world.memory.startup
    return wanted


def tick(world: World) -> None:
    """Move memory for one second, and start VMs that were waiting for it."""
    if world.memory.is_dynamic and not _passes(world):
        _hear_and_move(world, demand_of(world))
    if world.short:
        _start_who_can(world)


def _passes(world: World) -> bool:
    """Return whether the look-ahead found that no memory changes in this second. If so, only record the demand."""
    memory, tick = world.memory, world.guests.tick
    holds_for = (world.guests.curve_changes, world.cluster.memory_changes)
    outlook = memory.outlook
    if outlook is None or outlook.holds_for != holds_for or not outlook.reaches(tick):
        outlook = memory.outlook = _look_ahead(world, holds_for)
    if outlook is None or tick - outlook.first_tick >= len(outlook.demand):
        return False
    row = tick - outlook.first_tick
    memory.average, memory.before = outlook.average[row], outlook.demand[row]
    return True


def _look_ahead(world: World, holds_for: tuple[int, int]) -> CalmSeconds | None:
    """Return the seconds in which no memory will change, from this one on. None: it is changing already."""
    memory, tick = world.memory, world.guests.tick
    if world.short or memory.moving.any():
        return None
    owner, _, _, assigned = world.guests.assignment()
    made, free = CalmSeconds(tick, holds_for, owner, assigned), world.cluster.free_bytes()
    made.follow(memory.outlook)
    wishes = world.guests.wanted(Use.MEMORY, tick, world.cluster, world.seed)
    demand = wishes[tick % len(wishes) :][: made.span] * memory.startup
    if not made.look(memory, demand, free, is_still=memory.at_rest_with == free):
        memory.at_rest_with = None
    return made


def _hear_and_move(world: World, demand: Column) -> None:
    memory = world.memory
    owner, _, _, assigned = world.guests.assignment()
    steady = memory.hear(demand, assigned)
    node = _Nodes(world, owner, assigned)
    target = node.targets(memory.targets(assigned))
    _set_moving(world, node, target - assigned, steady, lacks=demand > assigned)
    moves, memory.at_rest_with = bool(memory.moving.any()), None
    if moves:
        _book(world, node, balloon.steps(target - assigned, memory.moving))
    elif not node.claims and steady.all():
        memory.at_rest_with = world.cluster.free_bytes()


class _Nodes:
    """The memory that each node has for guests with dynamic memory."""

    def __init__(self, world: World, owner: Rows, assigned: Column) -> None:
        cluster, memory = world.cluster, world.memory
        self.owner, self.memory = owner, memory
        self.size = max(cluster.nodes, default=-1) + 1
        self.claims = _claims(world)
        self.free = np.zeros(self.size)
        for one, free in cluster.free_bytes().items():
            self.free[one] = free
        for one, claimed in self.claims.items():
            self.free[one] -= claimed
        self._has = np.bincount(owner, weights=np.where(memory.parts, assigned, 0.0), minlength=self.size)
        self.short = np.zeros(self.size, dtype=np.bool_)

    def targets(self, want: Column) -> Column:
        """Return the target of each guest: its demand if there is enough memory, or else its share by weight."""
        parts, room = self.memory.parts, self.free + self._has
        total = np.bincount(self.owner, weights=np.where(parts, want, 0.0), minlength=self.size)
        self.short = total > room
        if not self.short.any():
            return want
        target = want.copy()
        for node in np.flatnonzero(self.short).tolist():
            rows = np.flatnonzero(parts & (self.owner == node))
            low, weight = self.memory.low[rows], self.memory.weight[rows]
            target[rows] = balloon.shared_out(want[rows], low, weight, float(room[node]))
        return target

    def restless(self, steady: NDArray[np.bool_]) -> NDArray[np.bool_]:
        """Return whether a node is short of memory and the demand on it varies, so that all targets do."""
        noisy = np.bincount(self.owner, weights=self.memory.parts & ~steady, minlength=self.size) > 0.0
        return noisy & self.short


def _claims(world: World) -> dict[NodeId, int]:
    """Return how much memory waiting VMs need on each node."""
    claims: dict[NodeId, int] = {}
    for task in world.short:
        procedure = world.procedures[task]
        claims[procedure.target] = claims.get(procedure.target, 0) + world.cluster.vms[procedure.vm].memory_bytes
    return claims


def _set_moving(
    world: World, node: _Nodes, gap: Column, steady: NDArray[np.bool_], *, lacks: NDArray[np.bool_]
) -> None:
    """Mark the VMs whose memory is changing."""
    memory = world.memory
    begins = (np.abs(gap) > memory.band) | (lacks & (gap > 0.0))
    # Usually no node is short of memory, so the nodes don't have to be checked one by one.
    begins |= steady & ~node.restless(steady)[node.owner] if node.short.any() else steady
    if (node.free < 0.0).any():
        begins |= (node.free < 0.0)[node.owner] & (gap < 0.0)
    memory.moving = (memory.moving | begins) & memory.parts & (gap != 0.0)


def _book(world: World, node: _Nodes, step: Column) -> None:
    """Remove memory from VMs first, and then add what is free to others."""
    taken = np.minimum(step, 0.0)
    for row in np.flatnonzero(taken).tolist():
        _move(world, VmId(row), int(taken[row]))
    given = np.maximum(step, 0.0)
    growing = np.bincount(node.owner, weights=given, minlength=node.size)
    freed = np.bincount(node.owner, weights=-taken, minlength=node.size)
    for one in np.flatnonzero(growing > np.maximum(node.free, 0.0) + freed).tolist():
        rows = np.flatnonzero((given > 0.0) & (node.owner == one))
        free = max(0.0, float(node.free[one] + freed[one]))
        given[rows] = balloon.growth_that_fits(given[rows], world.memory.weight[rows], free)
    for row in np.flatnonzero(given).tolist():
        _move(world, VmId(row), int(given[row]))


def _move(world: World, vm_id: VmId, step_bytes: int) -> None:
    before = world.cluster.vms[vm_id]
    vm = replace(before, assigned_bytes=before.assigned_bytes + step_bytes)
    world.cluster.put(vm)
    follow_memory_file(world, before, vm)
    world.guests.assign(vm_id, vm.assigned_bytes)
    world.memory.visible[vm_id] = max(world.memory.visible[vm_id], vm.assigned_bytes)
    if step_bytes < 0:
        world.freed[vm.owner] = None


def _start_who_can(world: World) -> None:
    for task in tuple(world.short):
        procedure = world.procedures[task]
        vm = world.cluster.vms[procedure.vm]
        if world.cluster.free_bytes_on(procedure.target) >= vm.memory_bytes:
            del world.short[task]
            procedure.room_made(world)
