"""What happens to VMs that aren't clustered when their node is restarted: they're saved or stopped first, and started
again afterwards, as their automatic actions say.

The maintenance plan remembers which VMs to start, even after it has ended. A VM that can't start yet starts as soon as
it can.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.maintenance import PlanStep
from hvgui.cluster.vm_settings import StartAction, StopAction
from hvgui.engine.cluster_service import failover
from hvgui.engine.procedures import lifecycle_requests, snapshot_merging
from hvgui.engine.state import register
from hvgui.engine.state.handlers import HANDLERS
from hvgui.requests.host_rules import restarts_to_move
from hvgui.requests.leaving import not_clustered
from hvgui.requests.lifecycle import SaveVm, ShutDownVm, TurnOffVm
from hvgui.requests.problems import blockers
from hvgui.requests.request import Request
from hvgui.requests.start_checks import start_problems

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_MEANT_TO_RUN = (VmState.RUNNING, VmState.STARTING, VmState.RESTORING, VmState.PAUSED_CRITICAL)
"""The states that count as running for the automatic start action."""


def save_rest(world: World, node: NodeId) -> bool:
    """Save or stop the VMs on a node that is about to restart. Returns whether some aren't finished yet."""
    cluster, saved = world.cluster, list[VmId]()
    for vm_id in not_clustered(cluster, node):
        vm = cluster.vms[vm_id]
        request = stop_of(cluster, vm, vm.automatic.stop)
        if request is None:
            continue
        if vm.state in _MEANT_TO_RUN and vm.automatic.start is not StartAction.NOTHING:
            saved.append(vm_id)
        snapshot_merging.give_way(world, request)
        HANDLERS[type(request)](world, request)
    if saved:
        plan = cluster.maintenance
        cluster.put(replace(plan, saved=tuple(sorted({*plan.saved, *saved}))))
    return _are_busy(world, node)


def stop_of(cluster: Cluster, vm: VirtualMachine, action: StopAction) -> Request | None:
    """Return how a VM is stopped before its node: by that action, or saved if that isn't possible. None: it can't be
    stopped."""
    wanted: tuple[Request, ...] = (SaveVm(vm.id),)
    action = StopAction.SHUT_DOWN if action is StopAction.SAVE and restarts_to_move(vm) else action
    if action is StopAction.TURN_OFF:
        wanted = (TurnOffVm(vm.id), *wanted)
    elif action is StopAction.SHUT_DOWN:
        wanted = (ShutDownVm(vm.id), *wanted)
    return next((one for one in wanted if not blockers(one.check(cluster))), None)


def _stop_action(vm: VirtualMachine) -> StopAction:
    """Return what happens to a VM when its node stops. One with a device of its node can't be saved."""
    stop = vm.automatic.stop
    return StopAction.SHUT_DOWN if stop is StopAction.SAVE and restarts_to_move(vm) else stop


def start_again(world: World) -> None:
    """Start the VMs that were stopped for a restart, as soon as their node can run them."""
    before = world.cluster.maintenance.saved
    left = tuple(vm for vm in before if _is_still_to_start(world, vm))
    if left != before:
        world.cluster.put(replace(world.cluster.maintenance, saved=left))


def _is_still_to_start(world: World, vm_id: VmId) -> bool:
    """Start a VM if possible. Returns whether it still has to wait."""
    cluster, plan = world.cluster, world.cluster.maintenance
    vm = cluster.vms.get(vm_id)
    if vm is None or vm.state not in _stopped_states(vm):
        return False
    node = cluster.nodes[vm.owner]
    goes_down = plan.present == node.id and plan.step is PlanStep.DRAINING
    if vm.task is not None or goes_down or not node.is_up:
        return True
    problems = blockers(start_problems(cluster, vm))
    if problems:
        failover.wait(world, vm, f"{vm.name} can't start: {problems[0].message}")
        return True
    if vm.automatic.delay_seconds:
        # It is started through the failover procedure, which handles delays.
        register.start_again(world, vm_id)
        return False
    # Keep it until it runs, because its start may wait for memory that never becomes free.
    lifecycle_requests.start(world, vm_id)
    return True


def _stopped_states(vm: VirtualMachine) -> tuple[VmState, ...]:
    """Return the states that the VM's automatic stop action leads to."""
    if _stop_action(vm) is StopAction.SAVE:
        return VmState.SAVING, VmState.SAVED, VmState.RESTORING
    return VmState.STOPPING, VmState.OFF, VmState.STARTING, VmState.SAVING, VmState.SAVED, VmState.RESTORING


def is_coming_back(world: World, node: NodeId) -> bool:
    """Return whether VMs that aren't clustered are still being started on a node."""
    return _are_busy(world, node)


def _are_busy(world: World, node: NodeId) -> bool:
    """Return whether one of the VMs has a task that has to finish first. Copying a VM that is off doesn't count,
    because it can take hours."""
    return any(world.cluster.vms[vm].task is not None for vm in not_clustered(world.cluster, node))
