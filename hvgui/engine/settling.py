"""Creates a new simulation from the records of a cluster."""

from __future__ import annotations

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.operations import Operations
from hvgui.cluster.records import ClusterRecord
from hvgui.cluster.releases import compatible_features, sees_common_processors
from hvgui.cluster.shared_disks import attached_again
from hvgui.cluster.tasks import Task
from hvgui.engine.cluster_service import failover, membership, storage_sites
from hvgui.engine.state.flows import Flows
from hvgui.engine.state.guests import Guests
from hvgui.engine.state.link_rows import LinkRows
from hvgui.engine.state.memory_columns import MemoryColumns
from hvgui.engine.state.streams import first_stream
from hvgui.engine.state.world import World


def new_world(record: ClusterRecord, seed: int = 0) -> World:
    """Return a simulation of a cluster at time 0. Tasks of the cluster aren't continued."""
    unfinished = {task.id: task for task in record.tasks}
    vms = tuple(_at_rest(vm, unfinished.get(vm.task) if vm.task is not None else None) for vm in record.vms)
    cluster = Cluster(msgspec.structs.replace(record, vms=vms, tasks=(), operations=Operations()))
    common: dict[NodeId, tuple[str, ...]] = {}
    for vm in vms:
        # A record may say what the node's processor offers, rather than what the VM sees of it.
        if vm.processor_compatibility and vm.seen_features and sees_common_processors(cluster, vm):
            if vm.owner not in common:
                common[vm.owner] = compatible_features(cluster, vm, vm.owner)
            seen = tuple(feature for feature in vm.seen_features if feature in common[vm.owner])
            if seen != vm.seen_features:
                cluster.put(msgspec.structs.replace(vm, seen_features=seen))
    rows = LinkRows(cluster.links, cluster.sans, cluster.nodes)
    world = World(
        cluster=cluster,
        seed=seed,
        last_task=max((int(task.id) for task in record.tasks), default=-1),
        rows=rows,
        flows=Flows(rows.capacities(cluster)),
        guests=Guests(cluster),
        memory=MemoryColumns(cluster),
    )
    world.lost = failover.lost_vms(world)
    if any(vm.starts_again for vm in vms):
        # A run that starts from a checkpoint of this moment places them too.
        world.storage_changed = dict.fromkeys(world.cluster.luns)
    for vm in vms:
        if vm.is_failed:
            failover.retry_later(world, vm)
    detached = {vm.id for vm in record.vms if any(disk.away for disk in vm.disks)}
    world.suspects = {vm.id: None for vm in vms if vm.state is VmState.PAUSED_CRITICAL or vm.id in detached}
    world.guests.reach(0, world.cluster, seed)
    for vm in world.cluster.vms.values():
        if vm.clients.video is not None:
            world.streams[vm.id] = first_stream(world, vm, vm.clients.video)
    world.flows.settle(0)
    membership.settle_in(world)
    for vm in vms:
        if vm.follows_storage_ns is not None:
            storage_sites.look_at(world, vm.id)
    return world


def _at_rest(vm: VirtualMachine, task: Task | None) -> VirtualMachine:
    """Return a VM in a steady state. What had begun is finished, and a VM on its way stays where it was."""
    if task is not None and task.kind.is_migration and task.reserved_bytes:
        if vm.state in (VmState.SAVING, VmState.STOPPING):
            vm = msgspec.structs.replace(vm, state=VmState.RUNNING)
        elif vm.state in (VmState.SAVED, VmState.OFF):
            vm = msgspec.structs.replace(vm, starts_again=True)
    state = _RESTING.get(vm.state, vm.state)
    assigned = (vm.assigned_bytes or vm.memory.settings.startup_bytes) if state.holds_memory else 0
    saved = vm.saved_bytes
    if state is VmState.SAVED and vm.state is VmState.SAVING:
        saved = vm.assigned_bytes
    failed_ns = 0 if vm.is_failed else -1
    return msgspec.structs.replace(
        attached_again(vm), state=state, assigned_bytes=assigned, saved_bytes=saved, task=None, failed_ns=failed_ns
    )


_RESTING = {
    VmState.STARTING: VmState.RUNNING,
    VmState.RESTORING: VmState.RUNNING,
    VmState.SAVING: VmState.SAVED,
    VmState.STOPPING: VmState.OFF,
}


settled = new_world
"""Its name in the first release."""
