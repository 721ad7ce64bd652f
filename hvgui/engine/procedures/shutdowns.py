"""Shuts down a node or the whole cluster in an orderly way, and starts the cluster again.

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
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import Priority, VirtualMachine, VmState
from hvgui.cluster.membership import members
from hvgui.cluster.nodes import NodeState, ServiceState
from hvgui.cluster.tasks import TaskState
from hvgui.cluster.units import format_seconds, in_seconds, nanoseconds
from hvgui.cluster.vm_settings import StartAction
from hvgui.engine.cluster_service import losses, membership
from hvgui.engine.procedures import host_restarts, nodes, snapshot_merging
from hvgui.engine.state import operations, register
from hvgui.engine.state.agenda import AgendaEntry, Class
from hvgui.engine.state.handlers import HANDLERS, handles
from hvgui.engine.state.under_way import Shutdown, ShutdownStep
from hvgui.requests.shutdowns import ShutDownCluster, ShutDownNode, StartCluster
from hvgui.requests.storage_names import vm_names

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

WINDOWS_SECONDS = 30.0
"""From the end of the Cluster service until the server is off: an estimate."""
_CLUSTER = -1


@handles(ShutDownNode)
def _shut_down_node(world: World, request: ShutDownNode) -> None:
    _begin(world, Shutdown(world.now_ns, request.node))


@handles(ShutDownCluster)
def _shut_down_cluster(world: World, request: ShutDownCluster) -> None:
    _begin(world, Shutdown(world.now_ns, action=request.stop_action, powers_off=request.power_off))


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
    _keep(world, shutdown)
    world.tell("shutdown-began", f"{_name(world, shutdown)} is being shut down", node=shutdown.node)
    world.unplaced = True


def _key(shutdown: Shutdown) -> int:
    return _CLUSTER if shutdown.node is None else shutdown.node


def _keep(world: World, shutdown: Shutdown) -> None:
    world.shutdowns[_key(shutdown)] = shutdown


def _name(world: World, shutdown: Shutdown) -> str:
    return world.cluster.name if shutdown.node is None else world.cluster.nodes[shutdown.node].name


def _nodes(world: World, shutdown: Shutdown) -> tuple[NodeId, ...]:
    return members(world.cluster) if shutdown.node is None else (shutdown.node,)


def go_on(world: World) -> None:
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
                nodes.stop_cleanly(world, node.id)
            _stop_windows(world, shutdown)


def _is_stopped_by(shutdown: Shutdown, vm: VirtualMachine) -> bool:
    return shutdown.node is None if vm.highly_available else shutdown.powers_off


def _stop_vms(world: World, shutdown: Shutdown) -> None:
    """Stop the VMs that aren't busy, and continue with the next step once none is busy."""
    cluster, stopped, is_busy = world.cluster, dict.fromkeys(shutdown.stopped), False
    for vm_id in [vm for node in _nodes(world, shutdown) for vm in cluster.vms_on(node)]:
        vm = cluster.vms[vm_id]
        if not _is_stopped_by(shutdown, vm):
            continue
        if vm.task is not None and cluster.tasks[vm.task].state is TaskState.QUEUED:
            world.procedures[vm.task].cancel(world)
            vm = cluster.vms[vm_id]
        action = shutdown.action if vm.highly_available else vm.automatic.stop
        is_free = vm.state in (VmState.RUNNING, VmState.PAUSED)
        request = host_restarts.stop_of(cluster, vm, action) if is_free else None
        if request is not None:
            if vm.is_running:
                stopped[vm_id] = None
            snapshot_merging.give_way(world, request)
            HANDLERS[type(request)](world, request)
            vm = cluster.vms[vm_id]
        is_busy = is_busy or (
            vm.task is not None and (vm.state.holds_memory or cluster.tasks[vm.task].kind.is_migration)
        )
    shutdown = replace(shutdown, stopped=tuple(stopped))
    _keep(world, shutdown)
    if is_busy:
        return
    shutdown = replace(shutdown, note=_fate_of_vms(world, shutdown))
    if shutdown.node is None:
        _stop_cluster(world, shutdown)
        return
    _keep(world, replace(shutdown, step=ShutdownStep.DRAIN))
    if cluster.nodes[shutdown.node].is_up:
        nodes.stop_requested(world, shutdown.node)
    world.unplaced = True


def _fate_of_vms(world: World, shutdown: Shutdown) -> str:
    """Return which VMs were saved, which are off, and which couldn't be stopped, as sentences."""
    cluster = world.cluster
    stopped = [cluster.vms[vm] for vm in shutdown.stopped if vm in cluster.vms]
    there = (cluster.vms[vm] for node in _nodes(world, shutdown) for vm in cluster.vms_on(node))
    fates = {
        "saved": [vm.id for vm in stopped if vm.state is VmState.SAVED],
        "stopped": [vm.id for vm in stopped if vm.state is VmState.OFF],
        "not stopped in an orderly way": [
            vm.id for vm in there if vm.state.holds_memory and _is_stopped_by(shutdown, vm)
        ],
    }
    return " ".join(
        f"{vm_names(cluster, vms)} {'was' if len(vms) == 1 else 'were'} {fate}." for fate, vms in fates.items() if vms
    )


def _stop_cluster(world: World, shutdown: Shutdown) -> None:
    """Stop the Cluster service on all nodes at once. No node is left to take over votes, volumes or VMs."""
    cluster = world.cluster
    for node in members(cluster):
        record = cluster.nodes[node]
        if record.is_starting or (record.has_power and record.service is not ServiceState.STOPPED):
            world.joining.pop(node, None)
            membership.stop_service(world, node, NodeState.DOWN)
    world.tell("cluster-stopped", f"The Cluster service was stopped on all nodes of {cluster.name}", Level.WARNING)
    world.storage_changed.update(dict.fromkeys(cluster.luns))
    world.regroup = world.unplaced = True
    if shutdown.powers_off:
        _stop_windows(world, shutdown)
    else:
        _succeed(world, shutdown)


class WindowsDue(AgendaEntry, frozen=True, gc=False, tag="windows-down"):
    """Time when Windows has shut down. It only counts for the same shutdown."""

    key: int
    began_ns: int

    def counts(self, world: World) -> bool:
        return self.key in world.shutdowns and world.shutdowns[self.key].began_ns == self.began_ns


def _stop_windows(world: World, shutdown: Shutdown) -> None:
    _keep(world, replace(shutdown, step=ShutdownStep.WINDOWS))
    entry = WindowsDue(_key(shutdown), shutdown.began_ns)
    world.agenda.add(world.now_ns + nanoseconds(WINDOWS_SECONDS), Class.NODE, entry)


@handles(WindowsDue)
def _windows_down(world: World, entry: WindowsDue) -> None:
    """Turn the servers off, even those whose Cluster service was started in the meantime."""
    cluster, shutdown = world.cluster, world.shutdowns[entry.key]
    for node in [one for one in _nodes(world, shutdown) if cluster.nodes[one].has_power]:
        if cluster.nodes[node].state is not NodeState.DOWN:
            nodes.stop_cleanly(world, node)
        cluster.put(replace(cluster.nodes[node], service=ServiceState.RUNNING))
        losses.break_off(world, node)
        losses.lose_vms(world, node)
    world.regroup = True
    _succeed(world, shutdown)


def _succeed(world: World, shutdown: Shutdown) -> None:
    took = format_seconds(in_seconds(world.now_ns - shutdown.began_ns))
    text = f"{_name(world, shutdown)} was shut down in {took}. {shutdown.note}".rstrip()
    _end(world, shutdown, TaskState.SUCCEEDED, text)


def _end(world: World, shutdown: Shutdown, state: TaskState, text: str) -> None:
    del world.shutdowns[_key(shutdown)]
    world.tell("shutdown-ended", text, Level.ERROR if state is TaskState.FAILED else Level.WARNING, node=shutdown.node)
    request = "shut-down-cluster" if shutdown.node is None else "shut-down-node"
    operations.end_on_node(world, request, shutdown.node, state, text)
    for vm in shutdown.stopped:
        _start_later(world, vm)
    world.unplaced = True


def _start_later(world: World, vm_id: VmId) -> None:
    """Let a VM that was stopped for the shutdown start as soon as it can, unless its settings keep it off."""
    vm = world.cluster.vms.get(vm_id)
    if vm is None or vm.state not in (VmState.OFF, VmState.SAVED) or vm.task is not None or not vm.can_run:
        return
    if vm.priority is Priority.NO_AUTO_START if vm.highly_available else vm.automatic.start is StartAction.NOTHING:
        text = f"{vm.name} stays {label(vm.state)} because it isn't started automatically"
        world.tell("not-started", text, Level.WARNING, vm=vm.id, node=vm.owner)
    else:
        register.start_again(world, vm.id)
