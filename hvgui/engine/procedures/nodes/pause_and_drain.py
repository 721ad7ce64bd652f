"""Pauses and resumes nodes, and begins a drain. `engine.automation.drain` then moves the VMs."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import EventDetails, EventReason
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.cluster_service import storage_site_timer
from hvgui.engine.cluster_service.failback_timer import check_failback_now
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.in_progress import Drain, DrainKind, Return
from hvgui.engine.storage import coordinators, pool
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def pause(world: World, node: NodeId) -> None:
    """Pause a node, so that it accepts no additional VMs."""
    _set_state(world, node, NodeState.PAUSED, "node-paused", "was paused")


def resume(world: World, node: NodeId, *, failback: bool = False) -> None:
    """Resume a node. This ends a drain, but migrations in progress continue. `failback`: its VMs return."""
    world.drains.pop(node, None)
    record = replace(world.cluster.nodes[node], was_paused_for_stop=False)
    if failback:
        move_back(world, node, record.drained_vms)
    world.cluster.put(replace(record, drain=DrainState.NONE, resumes_paused=False, drained_vms=()))
    _set_state(world, node, NodeState.UP, "node-resumed", "was resumed")
    pool.end_storage_maintenance(world)
    world.pending.capacity_freed(node)
    world.pending.placement_changed()
    check_failback_now(world)
    storage_site_timer.retry_waiting_vms(world)
    coordinators.spread_soon(world)


def move_back(world: World, node: NodeId, drained: tuple[VmId, ...]) -> None:
    """Let the VMs that were drained from a node return to it."""
    vms = [world.cluster.vms[vm] for vm in drained if vm in world.cluster.vms]
    away = tuple(vm.id for vm in sorted(vms, key=lambda vm: -vm.priority) if vm.owner != node or vm.task is not None)
    if away:
        world.returns[node] = Return(away, away)
        world.pending.placement_changed()


def drain(world: World, node: NodeId, kind: DrainKind, targets: tuple[tuple[VmId, NodeId], ...] = ()) -> None:
    """Begin to move all VMs of a node to others."""
    record = replace(world.cluster.nodes[node], state=NodeState.PAUSED, drain=DrainState.IN_PROGRESS)
    if kind is DrainKind.STOP_SERVICE:
        record = replace(record, resumes_paused=world.cluster.nodes[node].state is NodeState.PAUSED)
    if kind is DrainKind.PAUSE:
        record = replace(record, drained_vms=_own_vms(world, node))
    world.cluster.put(record)
    world.drains[node] = Drain(kind, targets=targets)
    purposes = {
        DrainKind.STOP_SERVICE: " before its Cluster service stops",
        DrainKind.SAVE_POWER: " before it is turned off by power optimization",
    }
    reason = EventReason.POWER_OPTIMIZATION if kind is DrainKind.SAVE_POWER else None
    if not world.cluster.is_standalone:  # A host only passes through here when it shuts down, with nothing to move.
        text = f"{record.name} is being drained{purposes.get(kind, '')}"
        world.log_event("drain-began", text, node=node, details=EventDetails(reason=reason))
    if kind is DrainKind.PAUSE:
        pool.begin_storage_maintenance(world, node)
    world.pending.placement_changed()


def _own_vms(world: World, node: NodeId) -> tuple[VmId, ...]:
    """Return a node's clustered VMs, including those already drained from it and excluding those drained to it."""
    cluster = world.cluster
    paused = [other for other in cluster.nodes.values() if other.state is NodeState.PAUSED or other.resumes_paused]
    drained_from_others = {vm for other in paused if other.id != node for vm in other.drained_vms}
    already_drained = [vm for other in paused if other.id == node for vm in other.drained_vms]
    still_here = (
        vm for vm in cluster.vms_on(node) if cluster.vms[vm].highly_available and vm not in drained_from_others
    )
    return tuple(sorted({*already_drained, *still_here}))


def _set_state(world: World, node: NodeId, state: NodeState, code: str, change: str) -> None:
    record = replace(world.cluster.nodes[node], state=state)
    world.cluster.put(record)
    world.log_event(code, f"{record.name} {change}", node=node)


handles(PauseNode)(lambda world, request: pause(world, request.node))
handles(ResumeNode)(lambda world, request: resume(world, request.node, failback=request.failback))
handles(DrainNode)(lambda world, request: drain(world, request.node, DrainKind.PAUSE))
