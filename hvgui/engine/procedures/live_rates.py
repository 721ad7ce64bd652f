"""The speed of live migrations: the links between the nodes, the performance option, and limits that several migrations
share."""

from __future__ import annotations

from math import inf
from typing import TYPE_CHECKING, cast

from hvgui.cluster.ids import NodeId
from hvgui.cluster.profiles import Transport
from hvgui.cluster.tasks import TaskKind
from hvgui.cluster.transports import migration_timings, most_cores_to_compress, smb_limit, transport_of

if TYPE_CHECKING:
    from hvgui.engine.procedures.live import LiveMigration
    from hvgui.engine.state.world import World


def path_seconds(world: World, procedure: LiveMigration) -> float:
    """Return the latency between source and target."""
    ends = (procedure.source, procedure.target)
    return sum(world.cluster.links[(node, procedure.network)].latency_seconds for node in ends)


def most_rate(world: World, procedure: LiveMigration) -> float:
    """Return the maximum speed at which the source can send.

    Data in transit is limited to what sockets and switches can buffer, and buffer space is freed by the acknowledgment
    a round trip later (window / round-trip time, as for any TCP connection). A single stream and compression are
    limited by the processors, and SMB has a limit per node.
    """
    vm = world.cluster.vms[procedure.vm]
    timings, round_trip = migration_timings(world.cluster, vm), 2.0 * path_seconds(world, procedure)
    rate = timings.in_flight_bytes / round_trip if timings.in_flight_bytes > 0 and round_trip > 0.0 else inf
    if timings.stream_bytes_per_second > 0.0:
        rate = min(rate, timings.stream_bytes_per_second)
    cores = most_cores(world, procedure)
    if cores:
        rate = min(rate, cores * timings.compression_core_bytes_per_second / timings.idle_compression)
    if transport_of(world.cluster, vm) is Transport.SMB:
        for node in (procedure.source, procedure.target):
            sharing = sum(_is_over_smb(world, one) for one in _copying(world, node))
            rate = min(rate, smb_limit(world.cluster, node) / max(1, sharing))
    return rate


def most_cores(world: World, procedure: LiveMigration) -> float:
    """Return how many processors of the source may compress memory. 0: it's sent uncompressed."""
    if procedure.most_cores is not None:
        return procedure.most_cores
    vm = world.cluster.vms[procedure.vm]
    is_compressed = migration_timings(world.cluster, vm).idle_compression > 1.0
    return most_cores_to_compress(world.cluster, procedure.source) if is_compressed else 0.0


def busy_cores(world: World, procedure: LiveMigration, wire_bytes_per_second: float) -> float:
    """Return how many processors of the source compress memory at this speed."""
    timings = migration_timings(world.cluster, world.cluster.vms[procedure.vm])
    read = wire_bytes_per_second * timings.idle_compression
    return min(read / timings.compression_core_bytes_per_second, most_cores(world, procedure))


def pass_rate(world: World, procedure: LiveMigration) -> float:
    """Return the maximum speed while memory is copied, which may be lower."""
    return min(world.cluster.profile.timings.bandwidth_cap_bytes_per_second or inf, most_rate(world, procedure))


def share_limits(world: World, procedure: LiveMigration) -> None:
    """Divide the node's bandwidth limit for SMB among its migrations again."""
    if transport_of(world.cluster) is not Transport.SMB:
        return
    concerned = {one.task: one for node in (procedure.source, procedure.target) for one in _copying(world, node)}
    for _, one in sorted(concerned.items()):
        if one.flow is not None:
            rate = pass_rate(world, one) if one.blackout is None else most_rate(world, one)
            world.flows.sharing.set_cap(one.flow, rate)


def left(world: World, now: LiveMigration, before: LiveMigration) -> None:
    """Release what a migration used of limits and processors."""
    share_limits(world, now)
    if before.cores:
        follow_processors(world, now.source)


def follow_processors(world: World, node: NodeId) -> None:
    """Update the processor time that compression uses on a node."""
    world.guests.set_burden(node, sum(one.cores for one in _copying(world, node) if one.source == node))


def _is_over_smb(world: World, procedure: LiveMigration) -> bool:
    return transport_of(world.cluster, world.cluster.vms.get(procedure.vm)) is Transport.SMB


def _copying(world: World, node: NodeId) -> list[LiveMigration]:
    """Return the live migrations of a node that are sending data."""
    tasks = (task.id for task in world.cluster.tasks_on(node) if task.kind is TaskKind.LIVE_MIGRATION)
    found = [cast("LiveMigration", world.procedures[task]) for task in tasks if task in world.procedures]
    return [one for one in found if one.flow is not None]
