"""What a node takes with it when it fails or leaves the cluster: its tasks, and the memory of its VMs.

A node without power loses everything. One whose Cluster service has stopped only loses what is clustered
(`clustered_only`). `failover` then restarts the VMs.
"""

from collections.abc import Collection
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import EventDetails, EventReason, Level
from hvgui.cluster.rules.storage.self_hosted_shares import shares_on
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.state import record_updates

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_WITH_NODE = EventDetails(reason=EventReason.NODE_LOST)


def abort_tasks(world: World, node: NodeId, *, clustered_only: bool = False) -> None:
    """Let each task on a node react to its loss, oldest first. Call this before `lose_vms`."""
    for task in sorted(task.id for task in world.cluster.tasks_on(node)):
        procedure = world.procedures.get(task)  # An earlier one may have ended it, if their VMs move together.
        if procedure is None or (clustered_only and not world.cluster.vms[procedure.vm].highly_available):
            continue
        procedure.node_lost(world, node)
        vm = world.cluster.vms.get(procedure.vm)
        if vm is not None and procedure.target == node and vm.owner != node and node in vm.preferred_owners:
            # It was on its way to a preferred owner, and tries again when that node is back.
            record_updates.keep_vm(world, replace(vm, fails_back_to=node))


def lose_vms(
    world: World, node: NodeId, *, clustered_only: bool = False, among: Collection[VmId] | None = None
) -> None:
    """Mark the VMs in a node's memory as failed: all of them, or only those in `among`."""
    cluster = world.cluster
    for volume in cluster.volumes.values():
        if node in (volume.coordinator, volume.moving_to):
            world.pending.storage_changed(volume.lun)
    for share in shares_on(cluster, (node,)):
        world.pending.storage_changed(share.lun)
    name = cluster.nodes[node].name
    why = f"the Cluster service on {name} has stopped" if clustered_only else f"{name} has failed"
    for vm_id in sorted(cluster.vms_on(node) if among is None else among):
        vm = cluster.vms[vm_id]
        # A task that has survived looks after its VM, such as a migration that no longer needs the source.
        if not vm.state.holds_memory or vm.task is not None:
            continue
        if clustered_only and not vm.highly_available:
            world.pending.vm_changed(vm_id)  # It keeps running, unless its disks are on the cluster's storage.
        else:
            record_updates.lose_vm(world, vm_id)
            text = f"{vm.name} has failed because {why}"
            world.log_event("vm-lost", text, Level.ERROR, vm=vm_id, node=node, details=_WITH_NODE)


def awaited_vms(world: World) -> dict[VmId, None]:
    """Return `world.failed_vms` as it follows from the records, for a world that is new or has been loaded."""
    return dict.fromkeys(vm.id for vm in world.cluster.vms.values() if vm.is_awaited)
