"""Fail roles back: the VMs that were drained from a node return when it's resumed (`-Failback Immediate`).

VMs return by priority, by the same method that they left with, as many at a time as the platform allows. Each is tried
once: one that can't return stays where it is, and an event says why.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.tasks import TaskState
from hvgui.engine import requests
from hvgui.engine.cluster_service import failover
from hvgui.engine.procedures import affinity
from hvgui.engine.procedures.queue import free_places
from hvgui.engine.state import operations, ownership
from hvgui.engine.state.under_way import Return
from hvgui.engine.upkeep.failback import ways_back
from hvgui.requests.leaving import is_saved_by_drains
from hvgui.requests.lun_groups import neighbours
from hvgui.requests.migration import LiveMigrate
from hvgui.requests.problems import blockers
from hvgui.requests.storage_names import vm_names

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def go_on(world: World) -> None:
    """Move the VMs whose turn it is, and finish the nodes to which no more VMs can return."""
    for home, going in sorted(world.returns.items()):
        node = world.cluster.nodes.get(home)
        if node is None or not node.takes_vms or home in world.missing:
            _end(world, home, going)
            continue
        waiting = tuple(vm for vm in going.waiting if _has_to_wait(world, vm, home))
        world.returns[home] = replace(going, waiting=waiting)
        if not waiting and not any(_is_moving(world, vm) for vm in going.vms):
            _end(world, home, going)


def _is_moving(world: World, vm_id: VmId) -> bool:
    vm = world.cluster.vms.get(vm_id)
    task = None if vm is None or vm.task is None else world.cluster.tasks[vm.task]
    return task is not None and task.kind.is_migration and task.state is TaskState.RUNNING


def _has_to_wait(world: World, vm_id: VmId, home: NodeId) -> bool:
    """Start moving a VM if possible. Returns whether it has to wait for migrations in progress."""
    cluster = world.cluster
    vm = cluster.vms.get(vm_id)
    if _is_moving(world, vm_id):
        return True
    if vm is None or vm.owner == home or vm.is_awaited or not vm.highly_available:
        return False
    if vm.state in (VmState.OFF, VmState.SAVED) and vm.task is None:
        _give_back(world, vm, home)
        return False
    if min(free_places(cluster, home), free_places(cluster, vm.owner)) <= 0:
        return True
    why = "An affinity rule keeps it together with a VM that can't migrate there."
    if affinity.can_follow(world, LiveMigrate(vm.id, home)):
        for request in ways_back(world, vm, home, is_quick=is_saved_by_drains(cluster, vm)):
            problems = blockers(request.check(cluster))
            if not problems:
                requests.begin(world, request)
                return False
            why = problems[0].message
    text = f"{vm.name} can't fail back to {cluster.nodes[home].name}. {why}"
    world.tell("failback-refused", text, Level.WARNING, vm=vm.id, node=home)
    return False


def _give_back(world: World, vm: VirtualMachine, home: NodeId) -> None:
    """Move a VM that isn't running back to its node. If it shares a LUN with running VMs, it moves with them."""
    is_tied = any(one.state.holds_memory or one.task is not None for one in neighbours(world.cluster, vm))
    others = [node for node in world.cluster.nodes if node != home]
    if not is_tied and failover.home_for_resting(world, vm, others) == home:
        ownership.give(world, replace(vm, owner=home, fails_back_to=None))


def _end(world: World, home: NodeId, going: Return) -> None:
    del world.returns[home]
    cluster = world.cluster
    if home not in cluster.nodes:
        return
    vms = [vm for vm in going.vms if vm in cluster.vms]
    back, away = ([vm for vm in vms if (cluster.vms[vm].owner == home) is there] for there in (True, False))
    told = [f"{cluster.nodes[home].name} was resumed."]
    if back:
        told.append(f"{vm_names(cluster, back)} failed back to it.")
    if away:
        told.append(f"{vm_names(cluster, away)} stayed on other nodes.")
    world.tell("failed-back", " ".join(told), Level.WARNING if away else Level.INFORMATION, node=home)
    operations.end_on_node(
        world, "resume-node", home, TaskState.FAILED if away else TaskState.SUCCEEDED, " ".join(told)
    )
