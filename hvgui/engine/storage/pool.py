"""A Storage Spaces Direct pool over time: which nodes and drives it has, and which volumes are online.

=====================================  ============================================================================
What happens                           What follows
=====================================  ============================================================================
a node is away, or a drive fails       volumes that stay online track what is written meanwhile; the LUNs of the
                                       others are unavailable, and their VMs pause as on a failed SAN
a node is drained                      it is away until it's resumed, on the releases that do that
it is back                             what it has missed is copied to it (resync)
a drive is lost for 15 minutes, or     all of its data is rebuilt: on the other drives if they have room, or else on
is replaced                            its replacement
a cache drive fails                    it is retired at once, and the writes that only it had are rebuilt
a node is evicted                      it is away until it's added again, or until its server is removed
a server is removed                    all of its data is rebuilt on the other nodes
a new node has joined                  it brings drives like those of the first node, which `rebalance` fills
=====================================  ============================================================================

An offline volume isn't written, so it misses nothing, and is back as soon as enough nodes and drives are.
`pool_repair` copies what the other volumes have missed.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage_pool import RETIRED_AFTER_SECONDS, Drive, DriveState, StoragePool
from hvgui.cluster.releases.profiles import DrainedDrives
from hvgui.cluster.rules.storage.pool_capacity import as_san, drives_of_new_node, has_room_for_repair, with_new_drives
from hvgui.cluster.rules.storage.pool_health import (
    PoolOutage,
    drive_name,
    follow_pool,
    pool_quorum,
    present_outage,
    why_offline,
)
from hvgui.cluster.rules.storage.storage_access import path_bytes_per_second, storage_link_bytes_per_second
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.event_details import about_drives, about_pool
from hvgui.engine.storage import pool_repair, rebalance
from hvgui.engine.storage.pool_repair import WRITES_SAMPLED_SECONDS, PoolDue, RepairSpeedDue
from hvgui.requests.checks.storage.pool_checks import drain_takes_drives
from hvgui.requests.core.problems import capitalized

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def initialize(world: World) -> None:
    """Begin a simulation: repairs continue where they were, and failed drives have just failed."""
    pool = world.cluster.pool
    drives = tuple(
        drive if drive.state is DriveState.OK else replace(drive, failed_ns=world.now_ns) for drive in pool.drives
    )
    world.cluster.put(replace(pool, drives=drives, counted_ns=world.now_ns))
    reevaluate(world)


def is_busy(world: World) -> bool:
    """Return whether repairs or a rebalance are running, or will begin by themselves."""
    return bool(world.repair_flows) or world.retire_ns >= 0 or rebalance.begins_ns(world) is not None


def reevaluate(world: World, before: StoragePool | None = None) -> None:
    """Update the volumes, speeds and repairs after nodes, drives or networks have changed.

    `before`: the pool as it was before the caller counted the repaired bytes, if it has done that.
    """
    cluster = world.cluster
    before = cluster.pool if before is None else before
    pool_repair.count_bytes(world)
    _add_new_nodes(world)
    end_storage_maintenance(world)
    outage = present_outage(cluster)
    _update_volumes(world)
    pool_repair.track_missing_copies(world, outage)
    world.retire_ns = _retire_drives(world, outage)
    outage = present_outage(cluster)  # Again, because drives may just have been retired.
    _update_speeds(world, outage)
    pool_repair.update_repairs(world, pool_repair.able_to_copy(cluster, outage), outage, before)


def _update_volumes(world: World) -> None:
    """Take volumes offline and bring them online."""
    cluster = world.cluster
    changed = follow_pool(cluster)
    if not changed:
        return
    world.pending.storage_changed(*changed)
    if online := [lun for lun in changed if cluster.luns[lun].up]:
        world.log_event(
            "pool-volume-online",
            f"{pool_repair.volumes_are(cluster, online)} online again",
            details=about_pool(cluster, *online),
        )
    offline = [lun for lun in changed if not cluster.luns[lun].up]
    if offline and cluster.up_nodes:
        text = f"{pool_repair.volumes_are(cluster, offline)} offline because {why_offline(cluster, offline[0])}"
        if pool_quorum(cluster).has_quorum:
            world.log_event("pool-volume-offline", text, Level.ERROR, details=about_pool(cluster, *offline))
        else:
            world.log_event("pool-quorum-lost", text, Level.ERROR, details=about_pool(cluster, *offline))


def _update_speeds(world: World, outage: PoolOutage) -> None:
    """Give the pool and the paths to it the speed of the drives and links that are left."""
    cluster = world.cluster
    san = as_san(world.cluster, outage.nodes)
    paths = {node: min(san.bytes_per_second, storage_link_bytes_per_second(cluster, node)) for node in cluster.nodes}
    if san == cluster.sans[san.id] and paths == world.pool_paths:
        return
    if san != cluster.sans[san.id]:
        cluster.put(san)
    world.pool_paths = paths
    world.flows.sharing.set_capacity(world.rows.san(san.id), san.bytes_per_second)
    for node in cluster.nodes:
        world.flows.sharing.set_capacity(world.rows.path(node, san.id), path_bytes_per_second(cluster, node, san.id))


# Drives and nodes


def begin_storage_maintenance(world: World, node: NodeId) -> None:
    """Stop using the drives of a node whose drain begins, if the release does that."""
    cluster = world.cluster
    if not drain_takes_drives(cluster, node):
        return
    cluster.put(cluster.pool.with_drained(node))
    text = f"The drives of {cluster.nodes[node].name} are suspended until it's resumed"
    if cluster.profile.drained_drives is DrainedDrives.ASSUMED_OUT:
        text += f". That is assumed for Windows Server {cluster.profile.title}"
    world.log_event("storage-maintenance", text, node=node, details=about_pool(world.cluster))
    world.pending.connectivity_changed()


def end_storage_maintenance(world: World) -> None:
    """Use the drives of drained nodes again that were resumed, or have joined without being paused."""
    cluster = world.cluster
    for node in [node for node in cluster.pool.drained if cluster.nodes[node].state is NodeState.UP]:
        cluster.put(cluster.pool.without_maintenance(node))
        world.log_event(
            "storage-maintenance",
            f"The drives of {cluster.nodes[node].name} were resumed",
            node=node,
            details=about_pool(world.cluster),
        )
        world.pending.connectivity_changed()


def _retire_drives(world: World, outage: PoolOutage) -> int:
    """Retire the drives that have been lost for long enough, and return when the next one is (-1: none).

    A drive isn't given up while a volume is offline, because it may be what that volume needs.
    """
    cluster = world.cluster
    later = list[int]()
    if not outage.drives or not all(cluster.luns[volume.lun].up for volume in cluster.pool.volumes):
        return -1
    lost = [drive for drive in cluster.pool.drives if drive.key in outage.drives and drive.node not in outage.nodes]
    for drive in lost:
        due_ns = drive.failed_ns or 0
        if not drive.is_cache:
            due_ns += nanoseconds(RETIRED_AFTER_SECONDS)
        if due_ns > world.now_ns:
            later.append(due_ns)
            continue
        pool_repair.lose_data(world, drive)
        cluster.put(cluster.pool.with_drive(replace(drive, state=DriveState.RETIRED)))
        name = drive_name(cluster, drive.key)
        world.log_event(
            "drive-retired",
            f"{capitalized(name)} was retired",
            Level.WARNING,
            node=drive.node,
            details=about_drives(cluster, drive),
        )
        if not drive.is_cache and not has_room_for_repair(cluster.pool):
            text = f"The pool has no room to rebuild the data of {name}. Its volumes stay degraded until it's replaced"
            world.log_event("repair-no-room", text, Level.ERROR, node=drive.node, details=about_drives(cluster, drive))
    return min(later, default=-1)


def remove_drives(world: World, node: NodeId) -> None:
    """Take the drives of a server out of the pool for good, and let every volume rebuild what it had there."""
    world.bringing_drives.pop(node, None)
    if node not in world.cluster.pool.nodes:
        return
    pool_repair.lose_node(world, node)
    world.pending.connectivity_changed()


def _add_new_nodes(world: World) -> None:
    """Add the drives of new nodes that have joined."""
    cluster = world.cluster
    joined = [node for node in world.bringing_drives if cluster.nodes[node].is_up and pool_quorum(cluster).has_quorum]
    for node in joined:
        del world.bringing_drives[node]
        add_drives(world, drives_of_new_node(cluster.pool, node))


def add_drives(world: World, drives: Sequence[Drive]) -> None:
    """Add empty drives of one node to the pool. Their room counts at once, and a rebalance moves data onto them."""
    pool_repair.count_bytes(world)
    cluster, node = world.cluster, drives[0].node
    cluster.put(replace(with_new_drives(cluster.pool, drives, world.now_ns), counted_ns=world.now_ns))
    name = cluster.nodes[node].name
    subject = plural(len(drives), f"A drive of {name} was", f"{len(drives)} drives of {name} were")
    world.log_event("drives-added", f"{subject} added to the pool", node=node, details=about_drives(cluster, *drives))
    world.pending.storage_changed(*(volume.lun for volume in cluster.pool.thin_volumes))
    world.pending.connectivity_changed()


# The timers of repairs


@handles(RepairSpeedDue)
def _repair_speed_due(world: World, _entry: RepairSpeedDue) -> None:
    if _count_and_follow_up(world):
        pool_repair.set_rates(world, pool_repair.copying(world.cluster.pool))
        pool_repair.set_timer(world)


@handles(PoolDue)
def _pool_due(world: World, _entry: PoolDue) -> None:
    if _count_and_follow_up(world):
        if world.guests.tick >= world.pool_shared_tick + WRITES_SAMPLED_SECONDS:
            pool_repair.share_with_guests(world)
        pool_repair.set_timer(world)


def _count_and_follow_up(world: World) -> bool:
    """Count the bytes, and follow up on a finished repair or a drive to retire. Returns True if there was neither."""
    before = world.cluster.pool
    pool_repair.count_bytes(world)
    repairs_before = sum(len(volume.repairs) for volume in before.volumes)
    repairs_now = sum(len(volume.repairs) for volume in world.cluster.pool.volumes)
    if world.retire_ns == world.now_ns or rebalance.is_due(world, before):
        reevaluate(world, before)
    elif repairs_before != repairs_now:
        # Only volumes that are online are repaired, so the end of a repair changes nothing but the other repairs.
        pool_repair.update_repairs(
            world, pool_repair.copying(world.cluster.pool), present_outage(world.cluster), before
        )
    else:
        pool_repair.sample_writes(world)
        return True
    return False
