"""What happens to tasks and VMs when their node fails."""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId, VmId
from hvgui.engine.state import register

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def break_off(world: World, node: NodeId, *, clustered_only: bool = False) -> None:
    """Tell all procedures on a node that it has failed, oldest first."""
    for task in sorted(task.id for task in world.cluster.tasks_on(node)):
        procedure = world.procedures.get(task)
        if procedure is None or (clustered_only and not world.cluster.vms[procedure.vm].highly_available):
            continue
        procedure.node_lost(world, node)
        vm = world.cluster.vms.get(procedure.vm)
        if vm is not None and node == procedure.target != vm.owner and node in vm.preferred_owners:
            # It was moving back to its home node.
            register.keep_vm(world, replace(vm, fails_back_to=node))


def lose_vms(
    world: World, node: NodeId, *, clustered_only: bool = False, among: Collection[VmId] | None = None
) -> None:
    """Mark all VMs on a failed node as failed, or only the given ones."""
    cluster = world.cluster
    world.layout = None
    for volume in cluster.volumes.values():
        if node in (volume.coordinator, volume.moving_to):
            world.storage_changed[volume.lun] = None
    for vm in sorted(cluster.vms_on(node) if among is None else among):
        record = cluster.vms[vm]
        # A VM that still has a task is handled by that task: a handover that no longer needs the source, or a saved
        # state.
        if not record.state.holds_memory or record.task is not None or (clustered_only and not record.highly_available):
            if record.state.holds_memory and record.task is None:
                world.suspects[vm] = None
            continue
        register.lose_vm(world, vm)
        name = cluster.nodes[node].name
        why = f"the Cluster service on {name} has stopped" if clustered_only else f"{name} has failed"
        world.tell("vm-lost", f"{record.name} has failed because {why}", Level.ERROR, vm=vm, node=node)
