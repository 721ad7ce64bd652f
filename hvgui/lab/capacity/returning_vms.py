"""Counts the VMs that an outage has stopped as running. Capacity looks years ahead, and they are back long before."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import StartAction
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.checks.vms.start_checks import sizes_of
from hvgui.requests.failover_rules.placement import place
from hvgui.requests.failover_rules.rooms import Rooms


def returning_vms(cluster: Cluster) -> list[VirtualMachine]:
    """Return the VMs that hold no memory, but are meant to run: they have failed, or wait to be started."""
    return [vm for vm in cluster.vms.values() if not vm.assigned_bytes and _is_returning(cluster, vm)]


def _is_returning(cluster: Cluster, vm: VirtualMachine) -> bool:
    task = cluster.task_of(vm)
    if vm.starts_again or (task is not None and (task.is_start or task.kind is TaskKind.FAILOVER)):
        return True
    if vm.state is not VmState.CRITICAL:
        return False
    if vm.highly_available:
        return vm.priority is not Priority.NO_AUTO_START
    return vm.automatic.start is not StartAction.NOTHING


def with_returned_vms(cluster: Cluster) -> Cluster:
    """Return the cluster with these VMs running, as far as a node has the memory for them."""
    returning = returning_vms(cluster)
    if not returning:
        return cluster
    after = cluster.fork()
    rooms = Rooms(after)
    # Those on their way come first, because their tasks hold memory.
    for vm in sorted(returning, key=lambda vm: (vm.task is None, -vm.priority, vm.id)):
        node = _node_for(after, vm, rooms)
        if node is None:
            continue
        if vm.task in after.tasks:
            after.end_task(vm.task)
        after.put(_running_on(after, vm, node))
        rooms.reread(node)
    return after


def _node_for(cluster: Cluster, vm: VirtualMachine, rooms: Rooms) -> NodeId | None:
    if vm.task in cluster.tasks:
        return cluster.tasks[vm.task].target
    if not vm.highly_available:
        has_room = cluster.nodes[vm.owner].is_up and rooms.fits(vm.owner, vm.memory_bytes)
        return vm.owner if has_room else None
    node = place(cluster, (vm,), (), rooms).node
    if node is not None:
        return node
    # What else keeps it from starting, such as lost storage, will be mended, and then it needs its memory.
    roomiest = sorted(rooms.takers, key=lambda taker: (taker != vm.owner, -rooms.free_bytes(taker)))
    return next((taker for taker in roomiest if rooms.fits(taker, vm.memory_bytes)), None)


def _running_on(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> VirtualMachine:
    """Return the VM as it runs once its Dynamic Memory has grown back, as far as the node allows."""
    size_bytes = vm.memory_bytes
    if vm.memory.settings.dynamic:
        _, usual_bytes = sizes_of(vm)
        size_bytes = max(size_bytes, min(usual_bytes, cluster.free_bytes_on(node)))
    running = replace(vm, state=VmState.RUNNING, owner=node, assigned_bytes=size_bytes, saved_bytes=0)
    return replace(running, task=None, starts_again=False, is_failed=False, left_file_bytes=None)
