"""How fast a live migration may send, and how many processors of its source compress memory.

The share of the links comes from `physics.bandwidth`. This module gives each flow its cap: the lowest of what latency,
a single stream, compression, the SMB limit of both nodes and the platform allow.
"""

from collections.abc import Iterable
from math import inf
from typing import TYPE_CHECKING

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.results.metrics import SpeedLimit
from hvgui.cluster.rules.live_migration import (
    has_smb_limit,
    max_cores_to_compress,
    migration_timings,
    smb_limit,
    transport_of,
)
from hvgui.cluster.values.ids import NodeId

if TYPE_CHECKING:
    from hvgui.engine.procedures.migration.live_migration import LiveMigration
    from hvgui.engine.state.world import World

_WHOLE_LINK = 0.9
"""A migration that gets this share of its link is limited by the link, rather than by other traffic on it."""


# The cap of a flow


def pass_rate(world: World, procedure: LiveMigration, smb_shares: dict[NodeId, float] | None = None) -> float:
    """Return the maximum speed while memory is copied: `max_rate`, or the platform's cap if that is lower."""
    cap = world.cluster.profile.timings.bandwidth_cap_bytes_per_second
    rate = max_rate(world, procedure, smb_shares)
    return cap if 0.0 < cap < rate else rate


def max_rate(world: World, procedure: LiveMigration, smb_shares: dict[NodeId, float] | None = None) -> float:
    """Return the maximum speed at which the source can send."""
    return _sending_limit(world, procedure, smb_shares)[0]


def _sending_limit(
    world: World, procedure: LiveMigration, smb_shares: dict[NodeId, float] | None
) -> tuple[float, SpeedLimit]:
    """Return the maximum speed at which the source can send, and its cause.

    Data in transit is limited to what sockets and switches can buffer, and buffer space is freed by the acknowledgment
    a round trip later (window / round-trip time, as for any TCP connection). A single stream and compression are
    limited by the processors, and SMB has a limit per node. `smb_shares` keeps each node's share of it between calls.
    """
    vm = world.cluster.vms[procedure.vm]
    timings = migration_timings(world.cluster, vm)
    round_trip = 2.0 * path_seconds(world, procedure)
    rate = inf
    if timings.in_flight_bytes > 0 and round_trip > 0.0:
        rate = timings.in_flight_bytes / round_trip
    limit = SpeedLimit.LATENCY
    if 0.0 < timings.stream_bytes_per_second < rate:
        rate = timings.stream_bytes_per_second
        limit = SpeedLimit.STREAM
    cores = max_cores(world, procedure)
    if cores:
        compressed_rate = cores * timings.compression_core_bytes_per_second / timings.idle_compression
        if compressed_rate < rate:
            rate = compressed_rate
            limit = SpeedLimit.COMPRESSION
    if has_smb_limit(world.cluster) and _is_over_smb(world, procedure):
        shares = {} if smb_shares is None else smb_shares
        for node in (procedure.source, procedure.target):
            if node not in shares:
                shares[node] = _smb_share(world, node)
            if shares[node] < rate:
                rate, limit = shares[node], SpeedLimit.SMB_LIMIT
    return rate, limit


def speed_limit(world: World, procedure: LiveMigration) -> SpeedLimit:
    """Return what limits a migration that is copying its passes."""
    sharing = world.flows.sharing
    flow = flow_of(procedure)
    rate = sharing.rates[flow]
    if rate < sharing.caps[flow]:
        has_link = rate >= _WHOLE_LINK * line_rate(world, sharing.links_of[flow])
        return SpeedLimit.LINK if has_link else SpeedLimit.SHARED_LINK
    is_capped = rate == world.cluster.profile.timings.bandwidth_cap_bytes_per_second
    if is_capped:
        return SpeedLimit.PLATFORM
    return _sending_limit(world, procedure, None)[1]


def path_seconds(world: World, procedure: LiveMigration) -> float:
    """Return the latency between source and target."""
    links = world.cluster.links
    network = procedure.network
    return links[(procedure.source, network)].latency_seconds + links[(procedure.target, network)].latency_seconds


def line_rate(world: World, links: tuple[int, ...]) -> float:
    """Return the speed of the slower link."""
    capacities = world.flows.sharing.capacities
    return min(capacities[links[0]], capacities[links[1]])


def update_cap(world: World, migration: LiveMigration, smb_shares: dict[NodeId, float]) -> None:
    """Set the cap of a migration's flow again. The platform's cap doesn't apply during the blackout."""
    rate_of = pass_rate if migration.blackout is None else max_rate
    world.flows.set_cap(flow_of(migration), rate_of(world, migration, smb_shares))


def release_bandwidth(world: World, now: LiveMigration, before: LiveMigration) -> None:
    """Release the share of the SMB limit and the processors that a migration had `before` it closed its flow."""
    share_limits(world, now)
    if before.cores:
        update_compression_load(world, now.source)


def flow_of(procedure: LiveMigration) -> int:
    """Return the flow of a migration that is sending data."""
    if procedure.flow is None:
        raise AssertionError(f"{procedure.step} without a flow")
    return procedure.flow


# The SMB limit, which the migrations of a node share


def share_limits(world: World, procedure: LiveMigration) -> None:
    """Divide the bandwidth limit for SMB of the migration's nodes among their migrations again."""
    if has_smb_limit(world.cluster):
        update_smb_limit(world, (procedure.source, procedure.target))


def update_smb_limit(world: World, nodes: Iterable[NodeId]) -> None:
    """Update the maximum speeds of the migrations from and to these nodes."""
    concerned = {migration.task: migration for node in nodes for migration in _sending_migrations(world, node)}
    shares: dict[NodeId, float] = {}
    for _, migration in sorted(concerned.items()):
        update_cap(world, migration, shares)


def _smb_share(world: World, node: NodeId) -> float:
    """Return what each migration of a node gets of its limit for SMB."""
    sharing = sum(_is_over_smb(world, other) for other in _sending_migrations(world, node))
    return smb_limit(world.cluster, node) / max(1, sharing)


def _is_over_smb(world: World, procedure: LiveMigration) -> bool:
    return transport_of(world.cluster, world.cluster.vms.get(procedure.vm)) is Transport.SMB


# Compression


def max_cores(world: World, procedure: LiveMigration) -> float:
    """Return how many processors of the source may compress memory. 0: it's sent uncompressed."""
    if procedure.most_cores is not None:
        return procedure.most_cores
    vm = world.cluster.vms[procedure.vm]
    is_compressed = migration_timings(world.cluster, vm).idle_compression > 1.0
    if is_compressed:
        return max_cores_to_compress(world.cluster, procedure.source)
    return 0.0


def busy_cores(world: World, procedure: LiveMigration, wire_bytes_per_second: float) -> float:
    """Return how many processors of the source compress memory at this speed."""
    most_cores = max_cores(world, procedure)
    if not most_cores:
        return 0.0
    timings = migration_timings(world.cluster, world.cluster.vms[procedure.vm])
    needed_cores = wire_bytes_per_second * timings.idle_compression / timings.compression_core_bytes_per_second
    return min(needed_cores, most_cores)


def update_compression_load(world: World, node: NodeId) -> None:
    """Update the processor time that compression uses on a node."""
    cores = 0.0
    for migration in _sending_migrations(world, node):
        if migration.source == node:
            cores += migration.cores
    world.guests.set_own_processors(node, cores)


def _sending_migrations(world: World, node: NodeId) -> list[LiveMigration]:
    """Return the live migrations from or to a node that are sending data."""
    sending = []
    for task in world.cluster.tasks_on(node):
        if task.kind is TaskKind.LIVE_MIGRATION:
            # A call of `cast` here would be the most frequent call of many simultaneous migrations.
            migration: LiveMigration | None = world.procedures.get(task.id)  # type: ignore[assignment]
            if migration is not None and migration.flow is not None:
                sending.append(migration)
    return sending
