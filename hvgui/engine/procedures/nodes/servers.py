"""Adds servers to the lab, replaces their processors, and removes them.

Rows always match those that a fresh world would assign to the same records (see `LinkRows`), so a world that has grown
is bit-identical to one restored from its checkpoint. Work in progress keeps its row order, rates and times. Adding an
idle server changes none of that.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.balancing import PowerStep, Tips
from hvgui.cluster.records.events import EventDetails
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.procedures.nodes import membership
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.storage import lost_access, pool
from hvgui.requests.nodes.servers import NewServer, RemoveServer, ReplaceProcessors

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(NewServer)
def add_server(world: World, request: NewServer) -> None:
    """Add a server with its cables. It isn't in the cluster yet."""
    node = request.id_in(world.cluster)
    hardware = request.hardware(world.cluster)
    for record in request.records(world.cluster):
        world.cluster.put(record)
    _update_tables(world)
    power = "is starting" if request.has_power else "is powered off"
    text = f"The server {request.name} was created ({hardware}) and {power}. It isn't a node of the cluster"
    world.log_event("server-came", text, node=node)


@handles(RemoveServer)
def remove_server(world: World, request: RemoveServer) -> None:
    """Remove a server from the lab, and from all records that refer to it."""
    node = request.node
    name = world.cluster.nodes[node].name
    membership.count_power_saved(world, node)
    _forget_owner(world, node)
    _forget_settings(world, node)
    for lun in list(world.cluster.luns.values()):
        if lun.paths is not None and node in lun.paths:
            world.cluster.put(replace(lun, paths=tuple(path for path in lun.paths if path != node)))
    pool.remove_drives(world, node)
    world.cluster.remove_node(node)
    for by_node in (
        world.booting_nodes,
        world.silent_nodes,
        world.lossy_nodes,
        world.hung_nodes,
        world.drains,
        world.pending.freed_nodes,
    ):
        by_node.pop(node, None)
    # No flow may cross the server when its links go.
    lost_access.recheck_transfers(world)
    lost_access.reevaluate(world)
    _update_tables(world)
    world.watch.narrow(max(world.cluster.nodes, default=-1) + 1)
    # The reasons why VMs can't start list every existing server.
    world.pending.placement_changed()
    details = EventDetails(nodes=(node,), former_name=name)
    world.log_event("server-left", f"The server {name} was removed from the lab", details=details)


def _forget_owner(world: World, node: NodeId) -> None:
    for vm in list(world.cluster.vms.values()):
        possible = vm.possible_owners
        if node in vm.preferred_owners or (possible is not None and node in possible):
            record_updates.keep_vm(
                world,
                replace(
                    vm,
                    preferred_owners=_without(vm.preferred_owners, node),
                    possible_owners=None if possible is None else _without(possible, node),
                    fails_back_to=None if vm.fails_back_to == node else vm.fails_back_to,
                ),
            )


def _forget_settings(world: World, node: NodeId) -> None:
    cluster = world.cluster
    for network in list(cluster.networks.values()):
        if network.partition:
            groups = (_without(group, node) for group in network.partition)
            cluster.put(replace(network, partition=tuple(group for group in groups if group)))
    for switch in list(cluster.switches.values()):
        if switch.nodes and node in switch.nodes:
            cluster.put(replace(switch, nodes=_without(switch.nodes, node)))
    if node in cluster.quorum.forced:
        cluster.put(replace(cluster.quorum, forced=_without(cluster.quorum.forced, node)))
    plan = cluster.maintenance
    if node in plan.nodes or node in plan.done:
        turns = tuple(turn for turn in plan.turns if turn.node != node)
        cluster.put(replace(plan, nodes=_without(plan.nodes, node), done=_without(plan.done, node), turns=turns))
    power = cluster.power
    if node in (power.node, *power.serving, *power.woken, *power.kept_on):
        if power.node == node:
            power = replace(power, step=PowerStep.NONE, node=None, reason="")
        lists = {name: _without(getattr(power, name), node) for name in ("serving", "woken", "kept_on")}
        cluster.put(replace(power, **lists))
    tips = tuple(tip for tip in cluster.tips.all if node not in (tip.node, tip.target))
    if len(tips) < len(cluster.tips.all):
        cluster.put(Tips(tips))


def _without(nodes: tuple[NodeId, ...], node: NodeId) -> tuple[NodeId, ...]:
    return tuple(other for other in nodes if other != node)


def _update_tables(world: World) -> None:
    """Update all tables that have rows or columns for servers and links."""
    record_updates.renumber_links(world)
    world.guests.update_nodes(world.cluster)


@handles(ReplaceProcessors)
def replace_processors(world: World, request: ReplaceProcessors) -> None:
    """Replace the processors of a node. Hardware virtualization is enabled on the new ones."""
    before = world.cluster.nodes[request.node]
    processor = request.processor(before.processor)
    node = replace(before, processor=processor, hardware_virtualisation=True, virtualisation_at_start=None)
    world.cluster.put(node)
    world.guests.update_nodes(world.cluster)
    slat = "with" if node.processor.slat else "without"
    text = (
        f"The processors of {node.name} were replaced with {request.sockets} × {node.processor.model}, {slat} Second "
        "Level Address Translation"
    )
    world.log_event("processors-replaced", text, node=node.id)
