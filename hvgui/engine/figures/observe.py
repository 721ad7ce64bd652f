"""Performance data for graphs and the history. Nothing here changes the simulation."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.metrics import Column, MetricsSample, StreamProgress
from hvgui.engine import dynamic_memory
from hvgui.engine.physics.guests import Use
from hvgui.engine.physics.video import Mode, buffer_at, stall_seconds_at
from hvgui.engine.procedures.disks import writes_to_new_disks
from hvgui.engine.procedures.imports import ImportProcedure
from hvgui.engine.state.world import World
from hvgui.engine.storage import io as storage_io
from hvgui.engine.storage.saved_state import LOCAL_DISK_BYTES_PER_SECOND


def metrics_sample(world: World) -> MetricsSample:
    """Return the performance data of the present second."""
    cluster, guests = world.cluster, world.guests
    vms, nodes = len(guests.delivered), max(cluster.nodes, default=-1) + 1
    owner, active, vcpus, assigned = guests.assignment()
    wanted = guests.wanted_now(Use.CPU, cluster, world.seed) * active
    demand = np.where(assigned > 0.0, dynamic_memory.demand_of(world), 0.0)
    link_sent, link_received = _link_rates(world)
    sent, received = (_by_node(world, rates, nodes) for rates in (link_sent, link_received))
    talk = guests.wanted_now(Use.NETWORK, cluster, world.seed) * active
    traffic = np.bincount(owner, weights=np.minimum(talk, guests.most_network_bytes_per_second), minlength=nodes)
    traffic = np.minimum(traffic, np.maximum(_by_node(world, _line_rates(world), nodes) - sent, 0.0))
    sent += traffic
    _spread_talk(world, link_sent, traffic.astype(np.float64))
    io = storage_io.figures(world, writes_to_new_disks(world))
    _add_disk_traffic(world, link_sent, link_received, sent, received)
    busy, overheads = _node_cpu(world, guests.delivered, owner, nodes)
    return MetricsSample(
        time_ns=world.now_ns,
        node_cpu_share=np.minimum(busy, 1.0),
        node_overhead_share=overheads,
        node_shadow_bytes=np.array([_shadow_bytes(world, node) for node in range(nodes)], dtype=np.float64),
        node_memory_bytes=_node_memory(world, nodes),
        node_sent_bytes_per_second=sent,
        node_received_bytes_per_second=received,
        link_sent_bytes_per_second=link_sent,
        link_received_bytes_per_second=link_received,
        vm_cpu_share=np.divide(guests.delivered, vcpus, out=np.zeros(vms), where=vcpus > 0.0),
        vm_cpu_wanted_share=wanted,
        vm_owner_node=owner.astype(np.float64),
        vm_memory_bytes=assigned.copy(),
        # A guest whose memory is fixed can't ask for more than it sees.
        vm_memory_demand_bytes=np.where(world.memory.parts, demand, np.minimum(demand, assigned)),
        vm_memory_target_bytes=world.memory.targets(assigned),
        vm_memory_balloon_bytes=world.memory.balloons(assigned),
        vm_copy_bytes_per_second=_copy_rates(world, vms),
        **{name: getattr(io, name) for name in io.__struct_fields__},
    )


def _copy_rates(world: World, vms: int) -> Column:
    """Return how fast the files of each new VM are being copied."""
    rates = np.zeros(vms)
    for one in world.procedures.values():
        if isinstance(one, ImportProcedure):
            rates[one.vm] = LOCAL_DISK_BYTES_PER_SECOND if one.flow is None else world.flows.sharing.rates[one.flow]
    return rates


def node_cpu_shares(world: World) -> dict[NodeId, float]:
    """Return the processor use of each node. A guest that has started within this second counts with its demand."""
    guests, nodes = world.guests, world.cluster.nodes
    owner, active, vcpus, _ = guests.assignment()
    wanted = np.minimum(guests.wanted_now(Use.CPU, world.cluster, world.seed), 1.0) * vcpus
    delivered = np.where(guests.delivered > 0.0, guests.delivered, wanted) * active
    busy, _ = _node_cpu(world, delivered, owner, max(nodes, default=-1) + 1)
    return {node: min(1.0, float(busy[node])) for node in nodes}


def _node_cpu(world: World, delivered: Column, owner: NDArray[np.int64], nodes: int) -> tuple[Column, Column]:
    """Return the processor use of each node, with and without address translation, emulated devices and compression."""
    taken = np.bincount(owner, weights=delivered, minlength=nodes)
    emulated = np.bincount(owner, weights=world.guests.emulation, minlength=nodes) + world.guests.burden[:nodes]
    logical, translation = world.guests.processors()
    up = np.zeros(nodes)
    for node in world.cluster.nodes.values():
        up[node.id] = node.is_up
    with_translation = taken / (1.0 - translation)
    overheads = (with_translation - taken + emulated) / logical * up
    return (with_translation + emulated) / logical * up, overheads


def _shadow_bytes(world: World, node: int) -> int:
    known = node in world.cluster.nodes
    return world.cluster.shadow_bytes_on(NodeId(node)) if known else 0


def _node_memory(world: World, nodes: int) -> Column:
    used = np.zeros(nodes)
    free = world.cluster.free_bytes()
    for node in world.cluster.nodes.values():
        if node.is_up:
            used[node.id] = node.memory_bytes - free[node.id]
    return used


def _link_rates(world: World) -> tuple[Column, Column]:
    """Return what is sent and received on each link, except by guests."""
    columns = np.zeros((2, len(world.rows.link_nodes)))
    sharing = world.flows.sharing
    for row, flows in sharing.members.items():
        if world.rows.node_of(row) is not None:
            # A link's sending side has the even row, its receiving side the odd one after it.
            columns[row % 2, row // 2] += sum(sharing.rates[flow] for flow in flows)
    return columns[0], columns[1]


def _add_disk_traffic(world: World, link_sent: Column, link_received: Column, sent: Column, received: Column) -> None:
    """Add the disk traffic of guests to the links that iSCSI shares with the cluster."""
    if all(san.network is None for san in world.cluster.sans.values()):
        return
    for key, (written, read) in storage_io.disk_traffic(world).items():
        row = world.rows.up(key)
        if row is not None:
            link_sent[row // 2] += written
            link_received[row // 2] += read
            sent[key[0]] += written
            received[key[0]] += read


def _line_rates(world: World) -> Column:
    """Return the traffic of each link in one direction."""
    return np.array(world.flows.sharing.capacities[: 2 * len(world.rows.link_nodes) : 2])


def _by_node(world: World, by_link: Column, nodes: int) -> Column:
    return np.bincount(world.rows.link_nodes, weights=by_link, minlength=nodes).astype(np.float64)


def _spread_talk(world: World, sent: Column, traffic: Column) -> None:
    """Add the network traffic of guests to the links of their nodes, starting with networks for clients."""
    if not traffic.any():
        return
    room = np.maximum(_line_rates(world) - sent, 0.0)
    left = traffic.copy()
    for link in world.rows.client_links_first(world.cluster):
        node = world.rows.link_nodes[link]
        part = min(left[node], room[link])
        sent[link] += part
        left[node] -= part


def stream_progress(world: World, vm: VmId | None = None) -> tuple[StreamProgress, ...]:
    """Return the present state of every video stream, or that of one VM."""
    wanted = sorted(world.streams) if vm is None else [vm] if vm in world.streams else []
    return tuple(_stream(world, one) for one in wanted)


def _stream(world: World, vm: VmId) -> StreamProgress:
    player = world.streams[vm].player
    return StreamProgress(
        vm=vm,
        time_ns=world.now_ns,
        buffer_seconds=buffer_at(player, world.now_ns),
        stalled=player.mode is Mode.STALLED,
        stalls=player.stalls,
        stall_seconds=stall_seconds_at(player, world.now_ns),
    )
