"""Stops the VMs that can't leave a node during rolling maintenance, and starts them again when the node is back.

In between, they are listed in `MaintenancePlan.resting`, each with its node.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.settings import (
    NodeOutcome,
    Unmovable,
)
from hvgui.cluster.records.tasks import Phase
from hvgui.cluster.records.vm_settings import StopAction
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import plural
from hvgui.engine.cluster_service import failover, offline_vms
from hvgui.engine.procedures import dispatch
from hvgui.engine.procedures.nodes import shutdown
from hvgui.engine.procedures.nodes.maintenance_record import (
    note_stopped,
)
from hvgui.engine.procedures.vms import lifecycle
from hvgui.engine.state import record_updates
from hvgui.requests.checks.migration.migration_checks import neighbours
from hvgui.requests.checks.vms.start_checks import start_problems
from hvgui.requests.core.problems import blockers, vm_names

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_STOP_ACTIONS = {Unmovable.SHUT_DOWN: StopAction.SHUT_DOWN, Unmovable.SAVE: StopAction.SAVE}


def stop_unmovable(world: World, node: NodeId, vms: Iterable[VmId]) -> bool:
    """Shut down or save VMs for the turn of their node. Each is tried once. Returns whether any is being stopped."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    action = _STOP_ACTIONS.get(plan.unmovable)
    spared = (*plan.protected, *plan.turn_of(node).stopped)
    stopped: list[VmId] = []
    for vm_id in vms:
        vm = cluster.vms[vm_id]
        if action is None or vm_id in spared or vm.state is not VmState.RUNNING:
            continue
        if (request := shutdown.stop_of(cluster, vm, action)) is not None:
            dispatch.begin(world, request)
            stopped.append(vm_id)
    if stopped:
        cluster.put(replace(plan, resting=(*plan.resting, *((vm, node) for vm in stopped))))
        note_stopped(world, node, stopped)
        they_are = plural(len(stopped), "it is", "they are")
        name = cluster.nodes[node].name
        text = f"{vm_names(cluster, stopped)} can't leave {name}, so {they_are} stopped until the node is back"
        world.log_event("maintenance-stops-vms", text, Level.WARNING, node=node)
    return bool(stopped)


def start_stopped_vms(world: World) -> None:
    """Start the VMs that were stopped for a node's turn when the node is back, even if the plan has ended."""
    before = world.cluster.maintenance.resting
    left = tuple((vm, home) for vm, home in before if _start_or_keep_waiting(world, vm, home))
    if left != before:
        world.cluster.put(replace(world.cluster.maintenance, resting=left))


def _start_or_keep_waiting(world: World, vm_id: VmId, home: NodeId) -> bool:
    """Start a VM on its node if possible. Returns whether it still has to wait."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    vm = cluster.vms.get(vm_id)
    if vm is None or vm.state not in (VmState.STOPPING, VmState.OFF, VmState.SAVING, VmState.SAVED):
        return False
    home = home if home in cluster.nodes else vm.owner
    is_out = home in plan.batch and plan.step.keeps_node_out and plan.turn_of(home).outcome is NodeOutcome.RUNNING
    if vm.task is not None or is_out:
        return True
    if not cluster.nodes[home].takes_vms:
        failover.mark_waiting(
            world, vm, f"{vm.name} was stopped for maintenance, and starts when {cluster.nodes[home].name} is up"
        )
        return True
    # The drain has given the stopped VM to another node.
    is_tied = any(other.state.holds_memory or other.task is not None for other in neighbours(cluster, vm))
    if vm.owner != home and not is_tied and offline_vms.can_move_to(world, vm, home):
        record_updates.change_owner(world, replace(vm, owner=home, fails_back_to=None))
        vm = cluster.vms[vm_id]
    if problems := blockers(start_problems(cluster, vm)):
        if plan.present is None:
            # The cluster may save other VMs to make room, which a plan in progress might have to protect.
            record_updates.start_again(world, vm_id)
            return False
        failover.mark_waiting(world, vm, f"{vm.name} can't start: {problems[0].message}")
        return True
    lifecycle.start(world, vm_id)
    return False


def are_stopped_vms_starting(world: World, node: NodeId) -> bool:
    """Return whether VMs that were stopped for a node's turn are starting. One that lacks memory may never."""
    stopped = world.cluster.maintenance.turn_of(node).stopped
    if not stopped:
        return False
    tasks = (task for task in world.cluster.tasks.values() if task.vm in stopped)
    return any(task.is_start and task.phase is not Phase.WAITING_FOR_MEMORY for task in tasks)
