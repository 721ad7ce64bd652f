"""Moves data onto the new drives of a pool. `pool.add_drives` plans it, and `pool_repair` keeps its transfers and time.

It begins 15 minutes after the last drive was added, and has a low priority (Microsoft, "Adding servers or drives to
Storage Spaces Direct"). In hvgui it waits while a volume isn't healthy, so it never competes with a repair.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.storage_pool import StoragePool
from hvgui.cluster.records.tasks import Operation, TaskState
from hvgui.cluster.rules.knowledge.assumed_figures import with_pool_mark
from hvgui.cluster.rules.storage.pool_health import present_outage
from hvgui.cluster.values.ids import NodeId, TaskId
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds
from hvgui.engine.state import operations
from hvgui.engine.state.event_details import about_pool
from hvgui.requests.checks.storage.pool_checks import rounded

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

REBALANCE = "rebalance-pool"
"""The rebalance's name among the cluster's operations."""
SPEED_SHARE = 0.25
"""The rebalance's speed relative to a repair of the same node: an estimate."""


def begins_ns(world: World) -> int | None:
    """Return when a planned rebalance begins. None: there is none, or that time has come."""
    planned = world.cluster.pool.rebalance
    if planned is not None and planned.begins_ns > world.now_ns:
        return planned.begins_ns
    return None


def filled_nodes(world: World) -> list[NodeId]:
    """Return the nodes that data can move to now."""
    cluster, pool = world.cluster, world.cluster.pool
    if pool.rebalance is None or begins_ns(world) is not None or present_outage(cluster):
        return []
    is_healthy = all(not volume.repairs and cluster.luns[volume.lun].up for volume in pool.volumes)
    if is_healthy:
        return sorted({node for node, _, _ in pool.rebalance.drives})
    return []


def seconds_left(world: World) -> list[float]:
    """Return the remaining seconds as a list of one, or an empty list if no data is moving."""
    moving = world.cluster.pool.rebalance
    if moving is not None and moving.bytes_per_second:
        return [moving.left_bytes / moving.bytes_per_second]
    return []


def counted(pool: StoragePool, seconds: float) -> StoragePool:
    """Return the pool after data has moved for a while."""
    if pool.rebalance is None:
        return pool
    left_bytes = pool.rebalance.left_bytes - pool.rebalance.bytes_per_second * seconds
    if left_bytes < 1.0:
        return replace(pool, rebalance=None)
    return replace(pool, rebalance=replace(pool.rebalance, left_bytes=left_bytes))


def is_due(world: World, before: StoragePool) -> bool:
    """Return whether the rebalance begins at this moment, or has ended since the bytes of `before` were counted."""
    planned = world.cluster.pool.rebalance
    if planned is None:
        return before.rebalance is not None
    return planned.begins_ns == world.now_ns


def without(pool: StoragePool, node: NodeId) -> StoragePool:
    """Return the pool in which nothing is to move onto the drives of a node."""
    if pool.rebalance is None:
        return pool
    drives = tuple(drive for drive in pool.rebalance.drives if drive[0] != node)
    left_bytes = sum(size for key, size in pool.rebalance.lacking_bytes.items() if key[0] != node)
    if not drives:
        return replace(pool, rebalance=None)
    return replace(pool, rebalance=replace(pool.rebalance, drives=drives, left_bytes=left_bytes))


def report(world: World) -> None:
    """Begin the rebalance's operation when the first data moves, and end it when all has moved. Both are logged."""
    cluster = world.cluster
    moving = world.cluster.pool.rebalance
    operation = next((operation for operation in cluster.operations.running if operation.request == REBALANCE), None)
    name = cluster.sans[cluster.pool.san].name
    if moving is None and operation is not None:
        text = f"{name} was rebalanced in {format_seconds(in_seconds(world.now_ns - operation.asked_ns))}"
        world.log_event("rebalance-ended", text, details=about_pool(cluster))
        operations.end(world, operation, TaskState.SUCCEEDED, f"{text}.")
    elif moving is not None and moving.bytes_per_second and operation is None:
        world.last_task += 1
        cluster.put(cluster.operations.begun(Operation(TaskId(world.last_task), REBALANCE, name, world.now_ns)))
        takes = format_seconds(rounded(moving.left_bytes / moving.bytes_per_second))
        text = f"The rebalance of {name} began: {format_bytes(moving.left_bytes)} to move, which takes about {takes}"
        world.log_event("rebalance-began", with_pool_mark(text, cluster), details=about_pool(cluster))
