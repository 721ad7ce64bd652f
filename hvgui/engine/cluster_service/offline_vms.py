"""Moves clustered VMs that are off or saved away from a failed or drained node, so that they can be started elsewhere.

They have no memory to copy and need none on the other node, so they change their owner at once.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.state import record_updates
from hvgui.requests.failover_rules.reasons import LASTING_CODES, OfflineCode
lazy from hvgui.requests.failover_rules.placement import Placement, place_resting
lazy from hvgui.requests.failover_rules.rooms import PlainRooms

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def move_from(world: World, node: NodeId, rooms: PlainRooms | None = None) -> None:
    """Move a node's offline VMs to other nodes. Those that the cluster is going to start are left to `failover`."""
    cluster = world.cluster
    for vm_id in sorted(cluster.vms_on(node)):
        vm = cluster.vms[vm_id]
        is_offline = not vm.assigned_bytes and not vm.is_awaited and vm.state in (VmState.OFF, VmState.SAVED)
        if is_offline and vm.highly_available and vm.task is None:
            move_to_best_node(world, vm, rooms)


def move_from_removed_nodes(world: World, rooms: PlainRooms) -> None:
    """Try again to move the VMs that found no other node when theirs was removed."""
    for node in [node for node in world.cluster.nodes.values() if not node.is_up]:
        may_return = node.is_unnoticed or node.id in world.silent_nodes or node.isolated_since_ns is not None
        if node.state in (NodeState.DOWN, NodeState.ISOLATED) and not may_return:
            move_from(world, node.id, rooms)


def move_to_best_node(world: World, vm: VirtualMachine, rooms: PlainRooms | None = None) -> None:
    """Give an offline VM another owner, if there is one for it."""
    refused = world.refused_moves(vm)
    if (Placement, vm.owner) in refused:
        return
    placement = place_resting(world.cluster, vm, world.silent_nodes, rooms or world.new_rooms())
    why = placement.reason
    if why is not None and why.code is OfflineCode.NO_NODE and why.refusals.codes <= LASTING_CODES:
        refused.add((Placement, vm.owner))
    node = placement.node
    if node is not None and node != vm.owner:
        record_updates.change_owner(world, record_updates.with_temporary_owner(vm, node))
        if rooms is not None:
            rooms.reread(node)


def can_move_to(world: World, vm: VirtualMachine, node: NodeId) -> bool:
    """Return whether a certain node can own an offline VM."""
    return best_node(world, vm, without=[other for other in world.cluster.nodes if other != node]) == node


def best_node(
    world: World, vm: VirtualMachine, without: Iterable[NodeId] = (), rooms: PlainRooms | None = None
) -> NodeId | None:
    """Return the best owner for an offline VM. A saved one needs a compatible processor."""
    return place_resting(world.cluster, vm, {*world.silent_nodes, *without}, rooms or world.new_rooms()).node
