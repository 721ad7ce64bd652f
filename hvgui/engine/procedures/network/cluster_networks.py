"""Configures cluster networks and links, and simulates failed links, partitions and lost heartbeats."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import LinkKey
from hvgui.cluster.records.events import EventDetails, Level
from hvgui.cluster.records.network import Link, Network
from hvgui.cluster.rules.network.switches import lost_networks
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.cluster.values.units import format_link_speed, format_seconds
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.event_details import about_network_failure, about_networks
from hvgui.engine.storage import coordinators
from hvgui.engine.storage import io as storage_io
from hvgui.requests.network.cluster_networks import (
    ROLES,
    CutLink,
    HealNetwork,
    PartitionNetwork,
    RestoreLink,
    SetAddress,
    SetHeartbeatLoss,
    SetLinkLatency,
    SetLinkSpeed,
    SetNetworkRole,
    network_name,
    networks_meant,
)

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

Groups = tuple[tuple[NodeId, ...], ...]


@handles(SetNetworkRole)
def set_role(world: World, request: SetNetworkRole) -> None:
    """Change which traffic a network allows. Transfers in progress continue."""
    network = replace(world.cluster.networks[request.network], role=request.role)
    world.cluster.put(network)
    world.log_event(
        "network-role", f"{network.name} is now used for {ROLES[request.role]}", details=about_networks(network.id)
    )
    world.pending.connectivity_changed()
    world.pending.storage_changed(*(volume.lun for volume in world.cluster.volumes.values()))


@handles(SetAddress)
def set_address(world: World, request: SetAddress) -> None:
    """Change the address of a node on a network."""
    link = replace(world.cluster.links[(request.node, request.network)], address=request.address)
    world.cluster.put(link)
    where = f"{world.cluster.nodes[request.node].name} on {world.cluster.networks[request.network].name}"
    if request.address:
        text = f"The address of {where} was changed to {request.address}"
    else:
        text = f"The address of {where} was removed"
    world.log_event("address", text, node=request.node, details=about_networks(request.network))
    world.pending.connectivity_changed()


@handles(SetLinkLatency)
def set_link_latency(world: World, request: SetLinkLatency) -> None:
    """Change the latency of a link. It applies to new migrations."""
    link = replace(world.cluster.links[(request.node, request.network)], latency_seconds=request.latency_seconds)
    world.cluster.put(link)
    where = f"{world.cluster.nodes[request.node].name} to {world.cluster.networks[request.network].name}"
    world.log_event(
        "link-latency",
        f"The latency of the link from {where} was set to {format_seconds(request.latency_seconds)}",
        node=request.node,
        details=about_networks(request.network),
    )
    storage_io.share(world)


def cut_link(world: World, key: LinkKey) -> None:
    """Fail a link, and notify the procedures that use it, oldest first."""
    node, network = key
    _set_link(world, replace(world.cluster.links[key], up=False))
    text = f"The link from {_link_name(world, key)} is down"
    details = about_network_failure(world.cluster, about_networks(network))
    world.log_event("link-cut", text, Level.ERROR, node=node, details=details)
    if any(lost_networks(world.cluster, world.cluster.vms[vm], node) for vm in world.cluster.vms_on(node)):
        world.unplugged_nodes[node] = None
    for san in world.cluster.sans.values():
        if san.network == network:
            coordinators.log_redirected_volumes(world, node, coordinators.volumes_on(world.cluster, san.id))
    for task in sorted(task.id for task in world.cluster.tasks_on(node)):
        procedure = world.procedures.get(task)
        if procedure is not None:
            procedure.link_lost(world, key)


def restore_link(world: World, key: LinkKey) -> None:
    """Restore a link."""
    node, network = key
    _set_link(world, replace(world.cluster.links[key], up=True))
    text = f"The link from {_link_name(world, key)} is up"
    world.log_event("link-restored", text, node=node, details=about_networks(network))
    world.pending.capacity_freed(node)


def set_link_speed(world: World, key: LinkKey, bytes_per_second: float) -> None:
    """Change the speed of a link."""
    node, network = key
    _set_link(world, replace(world.cluster.links[key], bytes_per_second=bytes_per_second))
    text = f"The speed of the link from {_link_name(world, key)} was set to {format_link_speed(bytes_per_second)}"
    world.log_event("link-speed", text, node=node, details=about_networks(network))


def _set_link(world: World, link: Link) -> None:
    was_redirected = world.layouts.is_redirected(world.cluster)
    world.cluster.put(link)
    world.pending.connectivity_changed()
    if world.waiting_for_disk or world.redirected or was_redirected or world.layouts.is_redirected(world.cluster):
        # The path to a coordinator may have been lost or restored with the link.
        world.pending.storage_changed(*(volume.lun for volume in world.cluster.volumes.values()))
    for san in world.cluster.sans.values():
        if san.network == link.network:
            # iSCSI uses this link, so access to disks is lost or restored with it.
            world.pending.storage_changed(*(lun.id for lun in world.cluster.luns.values() if lun.san == san.id))
    for row in (world.rows.up(link.key), world.rows.down(link.key)):
        if row is not None:
            world.flows.sharing.set_capacity(row, link.goodput_bytes_per_second)


def _link_name(world: World, key: LinkKey) -> str:
    node, network = key
    return f"{world.cluster.nodes[node].name} to {world.cluster.networks[network].name}"


handles(CutLink)(lambda world, request: cut_link(world, (request.node, request.network)))
handles(RestoreLink)(lambda world, request: restore_link(world, (request.node, request.network)))
handles(SetLinkSpeed)(
    lambda world, request: set_link_speed(world, (request.node, request.network), request.bytes_per_second)
)


def partition(world: World, network: NetworkId | None, groups: Groups) -> None:
    """Split a network into groups of nodes. Migrations between the groups fail."""
    for record in networks_meant(world.cluster, network):
        _set_network(world, replace(record, partition=groups))
    names = [", ".join(world.cluster.nodes[node].name for node in group) for group in groups]
    named = {node for group in groups for node in group}
    rest = [node.name for node in world.cluster.nodes.values() if node.id not in named]
    if rest:
        is_large_majority = len(groups) <= 1 and len(rest) > len(named)
        names.append("the others" if is_large_majority else ", ".join(rest))
    where = network_name(world.cluster, network)
    verb = "are" if network is None else "is"
    text = f"{where[0].upper()}{where[1:]} {verb} partitioned: {' | '.join(names)}"
    details = about_network_failure(world.cluster, _network_details(world, network))
    world.log_event("network-partitioned", text, Level.ERROR, details=details)
    for task in sorted(world.procedures):
        procedure = world.procedures.get(task)
        task_network: NetworkId | None = getattr(procedure, "network", None)
        if procedure is None or task_network is None:
            continue
        # SMB Multichannel may have added other networks. Its own comes last, because losing that ends the task.
        for other in sorted(world.cluster.networks.values(), key=lambda other: other.id == task_network):
            if other.separates(procedure.source, procedure.target):
                procedure.link_lost(world, (procedure.target, other.id))


def _network_details(world: World, network: NetworkId | None) -> EventDetails:
    return about_networks(*(record.id for record in networks_meant(world.cluster, network)))


def heal(world: World, network: NetworkId | None) -> None:
    """End the partition of a network."""
    for record in networks_meant(world.cluster, network):
        _set_network(world, replace(record, partition=(), is_reported_partitioned=False))
    world.log_event(
        "network-healed",
        f"The partition of {network_name(world.cluster, network)} has ended",
        details=_network_details(world, network),
    )
    world.pending.capacity_freed(*world.cluster.nodes)


def _set_network(world: World, network: Network) -> None:
    world.cluster.put(network)
    world.pending.connectivity_changed()
    # The path to a coordinator may have been lost or restored.
    world.pending.storage_changed(*(volume.lun for volume in world.cluster.volumes.values()))


def set_heartbeat_loss(world: World, network: NetworkId, node: NodeId | None, share: float) -> None:
    """Set the share of heartbeats that are lost, on a network or on one link."""
    cluster = world.cluster
    where = cluster.networks[network].name
    if node is None:
        cluster.put(replace(cluster.networks[network], heartbeat_loss=share))
    else:
        cluster.put(replace(cluster.links[(node, network)], heartbeat_loss=share))
        where = f"the link from {cluster.nodes[node].name} to {where}"
    world.pending.connectivity_changed()
    level = Level.WARNING if share else Level.INFORMATION
    world.log_event(
        "heartbeat-loss",
        f"{share:.0%} of heartbeats on {where} are lost",
        level,
        node=node,
        details=about_networks(network),
    )


handles(PartitionNetwork)(lambda world, request: partition(world, request.network, request.groups))
handles(HealNetwork)(lambda world, request: heal(world, request.network))
handles(SetHeartbeatLoss)(lambda world, request: set_heartbeat_loss(world, request.network, request.node, request.loss))
