"""Shuts down a node or the whole cluster and starts it again, with the VMs that aren't clustered.

=======  ===============================================  =============================================================
Step     A node                                           The cluster
=======  ===============================================  =============================================================
VMS      VMs that aren't clustered stop, while they can   all VMs stop where they are. Then the Cluster service stops
         still access their volumes                       on all nodes at once, so that none is more recent than others
DRAIN    clustered VMs leave; the Cluster service stops
WINDOWS  Windows shuts down                               as above, unless the servers are to keep running
=======  ===============================================  =============================================================

A VM that can't be stopped fails with its node. Those that were stopped start again as soon as they can, even if the
shutdown is abandoned because the node fails or is resumed.

When rolling maintenance restarts a node, its plan remembers which of the VMs that aren't clustered to start again, even
after it has ended. A VM that can't start yet starts as soon as it can.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import NodeState, ServiceState
from hvgui.cluster.records.settings import PlanStep
from hvgui.cluster.records.tasks import Phase, TaskState
from hvgui.cluster.records.vm_settings import StartAction, StopAction
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import format_seconds, in_seconds, nanoseconds
from hvgui.engine.cluster_service import failover, lost_vms
from hvgui.engine.cluster_service.membership import stop_service
from hvgui.engine.procedures.nodes import membership
from hvgui.engine.procedures.vms import automatic_checkpoints, lifecycle, snapshots
from hvgui.engine.state import operations, record_updates
from hvgui.engine.state.agenda import HANDLERS, AgendaEntry, Class, handles
from hvgui.engine.state.in_progress import Shutdown, ShutdownStep
from hvgui.requests.checks.migration.host_rules import restarts_to_move
from hvgui.requests.checks.vms.start_checks import start_problems
from hvgui.requests.core.problems import blockers, vm_names
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode, StartCluster
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, TurnOffVm
lazy from hvgui.requests.checks.nodes.drain_checks import not_clustered

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

WINDOWS_SECONDS = 30.0
"""From the end of the Cluster service until the server is off: an estimate."""
_CLUSTER = -1
"""The key of the whole cluster's shutdown in `world.shutdowns`. That of a node is its ID."""

_MEANT_TO_RUN = (VmState.RUNNING, VmState.STARTING, VmState.RESTORING, VmState.PAUSED_CRITICAL)
"""The states that count as running for the automatic start action."""


@handles(ShutDownNode)
def _shut_down_node(world: World, request: ShutDownNode) -> None:
    membership.note_pause_for_stop(world, request.node)
    _begin(world, Shutdown(world.now_ns, request.node))


@handles(ShutDownCluster)
def _shut_down_cluster(world: World, request: ShutDownCluster) -> None:
    _begin(world, Shutdown(world.now_ns, action=request.stop_action, powers_off=request.power_off, force=request.force))


@handles(StartCluster)
def _start_cluster(world: World, request: StartCluster) -> None:
    parts = request.parts(world.cluster)
    for node in world.cluster.nodes.values():
        if node.is_member and node.service is ServiceState.STOPPED and node.quarantined_until_ns is None:
            # All nodes look for each other from the start, so that none reports that it is waiting.
            world.cluster.put(replace(node, state=NodeState.ISOLATED, service=ServiceState.RUNNING))
    for part in parts:
        HANDLERS[type(part)](world, part)


def _begin(world: World, shutdown: Shutdown) -> None:
    _store(world, shutdown)
    world.log_event("shutdown-began", f"{_name(world, shutdown)} is being shut down", node=shutdown.node)
    world.pending.placement_changed()


def _key(shutdown: Shutdown) -> int:
    return _CLUSTER if shutdown.node is None else shutdown.node


def _store(world: World, shutdown: Shutdown) -> None:
    world.shutdowns[_key(shutdown)] = shutdown


def _name(world: World, shutdown: Shutdown) -> str:
    if shutdown.node is None:
        return world.cluster.name
    return world.cluster.nodes[shutdown.node].name


def _nodes(world: World, shutdown: Shutdown) -> tuple[NodeId, ...]:
    if shutdown.node is None:
        return members(world.cluster)
    return (shutdown.node,)


def advance(world: World) -> None:
    """Continue the shutdowns whose present step is finished."""
    for _, shutdown in sorted(world.shutdowns.items()):
        node = None if shutdown.node is None else world.cluster.nodes[shutdown.node]
        if node is not None and not node.has_power:
            _end(world, shutdown, TaskState.FAILED, f"{node.name} failed before it had shut down.")
        elif shutdown.step is ShutdownStep.VMS:
            _stop_vms(world, shutdown)
        elif node is None or shutdown.step is ShutdownStep.WINDOWS or node.id in world.drains:
            continue
        elif node.is_up:
            _end(world, shutdown, TaskState.CANCELLED, f"{node.name} was resumed before it had shut down.")
        else:
            if node.state is NodeState.ISOLATED:
                membership.stop_cleanly(world, node.id)
            _stop_windows(world, shutdown)


def _is_stopped_by(shutdown: Shutdown, vm: VirtualMachine) -> bool:
    if vm.highly_available:
        return shutdown.node is None
    return shutdown.powers_off


def _stop_vms(world: World, shutdown: Shutdown) -> None:
    """Stop the VMs that aren't busy, and continue with the next step once none is busy."""
    cluster = world.cluster
    stopped = dict.fromkeys(shutdown.stopped)
    is_busy = False
    for vm_id in [vm for node in _nodes(world, shutdown) for vm in cluster.vms_on(node)]:
        vm = cluster.vms[vm_id]
        if not _is_stopped_by(shutdown, vm):
            continue
        task = cluster.task_of(vm)
        if task is not None and task.phase in (Phase.QUEUED, Phase.WAITING_FOR_TURN):
            world.procedures[task.id].cancel(world)
            vm = cluster.vms[vm_id]
        action = shutdown.action if vm.highly_available else vm.automatic.stop
        is_free = vm.state in (VmState.RUNNING, VmState.PAUSED)
        request = stop_of(cluster, vm, action, force=shutdown.force and vm.highly_available) if is_free else None
        if request is not None:
            if vm.is_running:
                stopped[vm_id] = None
            snapshots.interrupt_merge(world, request)
            HANDLERS[type(request)](world, request)
            vm = cluster.vms[vm_id]
        if vm.task is not None and (vm.state.holds_memory or cluster.tasks[vm.task].kind.is_migration):
            is_busy = True
        is_busy |= automatic_checkpoints.is_merging_after_stop(world, vm)
    shutdown = replace(shutdown, stopped=tuple(stopped))
    _store(world, shutdown)
    if is_busy:
        return
    shutdown = replace(shutdown, note=_fate_of_vms(world, shutdown))
    if shutdown.node is None:
        _stop_cluster(world, shutdown)
        return
    _store(world, replace(shutdown, step=ShutdownStep.DRAIN))
    if cluster.nodes[shutdown.node].is_up:
        membership.stop_requested(world, shutdown.node)
    world.pending.placement_changed()


def _fate_of_vms(world: World, shutdown: Shutdown) -> str:
    """Return sentences that list the VMs that were saved, were turned off, or couldn't be stopped."""
    cluster = world.cluster
    stopped = [cluster.vms[vm] for vm in shutdown.stopped if vm in cluster.vms]
    on_nodes = (cluster.vms[vm] for node in _nodes(world, shutdown) for vm in cluster.vms_on(node))
    fates = {
        "saved": [vm.id for vm in stopped if vm.state is VmState.SAVED],
        "stopped": [vm.id for vm in stopped if vm.state is VmState.OFF],
        "not stopped in an orderly way": [
            vm.id for vm in on_nodes if vm.state.holds_memory and _is_stopped_by(shutdown, vm)
        ],
    }
    return " ".join(
        f"{vm_names(cluster, vms)} {plural(len(vms), 'was', 'were')} {fate}." for fate, vms in fates.items() if vms
    )


def _stop_cluster(world: World, shutdown: Shutdown) -> None:
    """Stop the Cluster service on all nodes at once. No node is left to take over votes, volumes or VMs."""
    cluster = world.cluster
    for node in members(cluster):
        record = cluster.nodes[node]
        if record.is_starting or (record.has_power and record.service is not ServiceState.STOPPED):
            world.booting_nodes.pop(node, None)
            stop_service(world, node, NodeState.DOWN)
    world.log_event("cluster-stopped", f"The Cluster service was stopped on all nodes of {cluster.name}", Level.WARNING)
    world.pending.storage_changed(*cluster.luns)
    world.pending.connectivity_changed()
    world.pending.placement_changed()
    if shutdown.powers_off:
        _stop_windows(world, shutdown)
    else:
        _succeed(world, shutdown)


class WindowsDue(AgendaEntry, frozen=True, gc=False, tag="windows-down"):
    """Timer for the end of a Windows shutdown. It only applies to the shutdown that set it."""

    key: int
    began_ns: int

    def counts(self, world: World) -> bool:
        return self.key in world.shutdowns and world.shutdowns[self.key].began_ns == self.began_ns


def _stop_windows(world: World, shutdown: Shutdown) -> None:
    _store(world, replace(shutdown, step=ShutdownStep.WINDOWS))
    entry = WindowsDue(_key(shutdown), shutdown.began_ns)
    world.agenda.add(world.now_ns + nanoseconds(WINDOWS_SECONDS), Class.NODE, entry)


@handles(WindowsDue)
def _windows_down(world: World, entry: WindowsDue) -> None:
    """Turn the servers off, even those whose Cluster service was started in the meantime."""
    cluster = world.cluster
    shutdown = world.shutdowns[entry.key]
    for node in [node for node in _nodes(world, shutdown) if cluster.nodes[node].has_power]:
        if cluster.nodes[node].state is not NodeState.DOWN:
            membership.stop_cleanly(world, node)
        cluster.put(replace(cluster.nodes[node], service=ServiceState.RUNNING))
        lost_vms.abort_tasks(world, node)
        lost_vms.lose_vms(world, node)
    world.pending.connectivity_changed()
    _succeed(world, shutdown)


def _succeed(world: World, shutdown: Shutdown) -> None:
    took = format_seconds(in_seconds(world.now_ns - shutdown.began_ns))
    text = f"{_name(world, shutdown)} was shut down in {took}. {shutdown.note}".rstrip()
    _end(world, shutdown, TaskState.SUCCEEDED, text)


def _end(world: World, shutdown: Shutdown, state: TaskState, text: str) -> None:
    del world.shutdowns[_key(shutdown)]
    level = Level.ERROR if state is TaskState.FAILED else Level.WARNING
    world.log_event("shutdown-ended", text, level, node=shutdown.node)
    request = "shut-down-cluster" if shutdown.node is None else "shut-down-node"
    operations.end_on_node(world, request, shutdown.node, state, text)
    for vm in shutdown.stopped:
        _start_later(world, vm)
    world.pending.placement_changed()


def _start_later(world: World, vm_id: VmId) -> None:
    """Let a VM that was stopped for the shutdown start as soon as it can, unless its settings keep it off."""
    vm = world.cluster.vms.get(vm_id)
    if vm is None or vm.state not in (VmState.OFF, VmState.SAVED) or vm.task is not None or not vm.can_run:
        return
    if vm.highly_available:
        stays_off = vm.priority is Priority.NO_AUTO_START
    else:
        stays_off = vm.automatic.start is StartAction.NOTHING
    if stays_off:
        text = f"{vm.name} stays {label(vm.state)} because it isn't started automatically"
        world.log_event("not-started", text, Level.WARNING, vm=vm.id, node=vm.owner)
    else:
        record_updates.start_again(world, vm.id)


# VMs that aren't clustered, when rolling maintenance restarts their node


def save_rest(world: World, node: NodeId) -> bool:
    """Save or stop the VMs on a node that is about to restart. Returns whether some aren't finished yet."""
    cluster = world.cluster
    saved = list[VmId]()
    for vm_id in not_clustered(cluster, node):
        vm = cluster.vms[vm_id]
        request = stop_of(cluster, vm, vm.automatic.stop)
        if request is None:
            continue
        if vm.state in _MEANT_TO_RUN and vm.automatic.start is not StartAction.NOTHING:
            saved.append(vm_id)
        snapshots.interrupt_merge(world, request)
        HANDLERS[type(request)](world, request)
    if saved:
        plan = cluster.maintenance
        cluster.put(replace(plan, saved=tuple(sorted({*plan.saved, *saved}))))
    return _are_busy(world, node)


def stop_of(cluster: Cluster, vm: VirtualMachine, action: StopAction, *, force: bool = False) -> Request | None:
    """Return how to stop a VM before its node stops: with the given action, or else by saving it.

    Returns None if it can't be stopped.
    """
    candidates: tuple[Request, ...] = (SaveVm(vm.id),)
    if action is StopAction.SAVE and restarts_to_move(vm):
        action = StopAction.SHUT_DOWN
    if action is StopAction.TURN_OFF:
        candidates = (TurnOffVm(vm.id), *candidates)
    elif action is StopAction.SHUT_DOWN:
        candidates = (ShutDownVm(vm.id, force), *candidates)
    return next((request for request in candidates if not request.obstacles(cluster)), None)


def _stop_action(vm: VirtualMachine) -> StopAction:
    """Return what happens to a VM when its node stops. A VM with a host device can't be saved."""
    stop = vm.automatic.stop
    if stop is StopAction.SAVE and restarts_to_move(vm):
        return StopAction.SHUT_DOWN
    return stop


def start_again(world: World) -> None:
    """Start the VMs that were stopped for a restart, as soon as their node can run them."""
    before = world.cluster.maintenance.saved
    left = tuple(vm for vm in before if _is_still_to_start(world, vm))
    if left != before:
        world.cluster.put(replace(world.cluster.maintenance, saved=left))


def _is_still_to_start(world: World, vm_id: VmId) -> bool:
    """Start a VM if possible. Returns whether it still has to wait."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    vm = cluster.vms.get(vm_id)
    if vm is None or vm.state not in _stopped_states(vm) or vm.has_unknown_fault:
        return False
    node = cluster.nodes[vm.owner]
    goes_down = node.id in plan.batch and plan.step in (PlanStep.DRAINING, PlanStep.INSTALLING)
    if vm.task is not None or goes_down or not node.is_up:
        return True
    problems = blockers(start_problems(cluster, vm))
    if problems:
        failover.mark_waiting(world, vm, f"{vm.name} can't start: {problems[0].message}")
        return True
    if vm.automatic.delay_seconds:
        # It is started through the failover procedure, which handles delays.
        record_updates.start_again(world, vm_id)
        return False
    # Keep it until it runs, because its start may wait for memory that never becomes free.
    lifecycle.start(world, vm_id)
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
    """Return whether one of the node's VMs that aren't clustered has a task that has to finish first.

    Copying a VM that is off doesn't count, because it can take hours.
    """
    return any(world.cluster.vms[vm].task is not None for vm in not_clustered(world.cluster, node))
