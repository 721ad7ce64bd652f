"""Installs updates or memory in a node."""

from typing import TYPE_CHECKING

from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes
from hvgui.engine.state.agenda import handles
from hvgui.requests.nodes.servicing import InstallUpdates, NodeMemoryRequest

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(InstallUpdates)
def _install_updates(world: World, request: InstallUpdates) -> None:
    node = request.changed(world.cluster.nodes[request.node])
    world.cluster.put(node)
    world.log_event("updates-installed", f"{node.name} now has {list_names(request.updates)}", node=node.id)


@handles(NodeMemoryRequest)
def _change_memory(world: World, request: NodeMemoryRequest) -> None:
    node = request.changed(world.cluster.nodes[request.node])
    world.cluster.put(node)
    world.pending.capacity_freed(node.id)
    world.pending.placement_changed()
    world.log_event("node-memory", f"{node.name} now has {format_bytes(node.memory_bytes)} of memory", node=node.id)
