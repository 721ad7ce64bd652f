"""The repair of a pool's volumes: what they miss while a node or drive is away, and how fast it's copied afterwards.

`pool` says when nodes and drives come and go, and handles the timers.

The repairs for one node share one data transfer per storage network, which competes with migrations for the node's
links and with guests for the drives. Nothing is calculated each second: bytes are counted when something changes, and
at intervals while a volume isn't healthy.

A resync copies whole regions, however little of them was written, so it's far more than the guests wrote
(`pool_capacity.resync_per_written_byte`). But guests rewrite the same hot part of a volume (`records.storage`), so it
grows ever more slowly: after writes to W bytes of regions, H (1 - exp(-W / H)) of the H hot bytes are to be copied. New
data, such as a new disk, fills its regions and counts once.
"""

import math
from collections import Counter
from collections.abc import Iterable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.storage import HOT_SHARE
from hvgui.cluster.records.storage_pool import SLAB_BYTES, Drive, DriveState, PoolVolume, Repair, StoragePool
from hvgui.cluster.records.tasks import Operation, TaskState
from hvgui.cluster.rules.knowledge.assumed_figures import with_pool_mark
from hvgui.cluster.rules.network.connectivity import are_joined
from hvgui.cluster.rules.storage.pool_capacity import (
    ASSUMED_IOPS,
    READ_SHARE,
    SPEEDS,
    capacity,
    data_shares,
    has_room_for_repair,
    resync_per_written_byte,
)
from hvgui.cluster.rules.storage.pool_health import PoolOutage, pool_volume_name, repair_progress, why_unhealthy
from hvgui.cluster.rules.storage.storage_access import redirection_networks, storage_networks
from hvgui.cluster.values.ids import LunId, NodeId, TaskId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.portable_math import expm1
from hvgui.cluster.values.units import NANOSECONDS, format_bytes, format_seconds, in_seconds, nanoseconds
from hvgui.engine.physics import storage
from hvgui.engine.physics.bandwidth import FlowLinks
from hvgui.engine.physics.guest_load import Use
from hvgui.engine.state import operations
from hvgui.engine.state.agenda import AgendaEntry, Class
from hvgui.engine.state.event_details import about_pool
from hvgui.engine.state.flows import repair_owner
from hvgui.engine.storage import io as storage_io
from hvgui.engine.storage import rebalance
from hvgui.requests.checks.storage.pool_checks import rounded, volume_names

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

REPAIR = "repair-volume"
"""The name of a repair among the cluster's operations."""
COUNT_SHARE, MIN_COUNT_SECONDS = 0.25, 60.0
"""A repair's bytes are counted after this share of its remaining time, for checks, which have no clock.

Our own choice.
"""
WRITES_SAMPLED_SECONDS = 300.0
"""How often the guests are sampled: what they write without a node, and what they leave to a repair. Our own choice."""
MIN_RESYNC_BYTES = float(SLAB_BYTES)
"""What a node misses of a volume even if no guest writes: an estimate for the file system's own changes."""
UNWRITTEN_CACHE_SHARE = 0.1
"""The share of a cache drive with writes that aren't on the capacity drives yet: an estimate."""
_MEDIUM_QUEUE_DEPTH = 4

RepairKey = tuple[LunId, NodeId, int]
"""Identifies a repair by its volume, its node and the number of its drive. Drive 0 stands for the whole node."""


class PoolDue(AgendaEntry, frozen=True, gc=False, tag="pool"):
    """Time to count the bytes of repairs, or to retire a drive. Only the latest plan counts."""

    due_ns: int

    def counts(self, world: World) -> bool:
        return world.pool_due_ns == self.due_ns


class RepairSpeedDue(AgendaEntry, frozen=True, gc=False, tag="repair-speed"):
    """Timer for updating the repairs with the speeds of their data transfers, once those are known."""


def update_repairs(world: World, running: set[RepairKey], outage: PoolOutage, before: StoragePool) -> None:
    """Give these repairs their speeds, report those that have begun or ended, and set the timer."""
    _update_flows(world, running, outage)
    set_rates(world, running)
    rebalance.report(world)
    _report(world, before, outage)
    sample_writes(world)
    set_timer(world)


# What has to be copied


def track_missing_copies(world: World, outage: PoolOutage) -> None:
    """Note that the volumes that are online are written without the nodes and drives that are missing."""
    missing = sorted((*((node, 0) for node in outage.nodes), *outage.drives))

    def tracked(volume: PoolVolume) -> Iterable[Repair]:
        known = {(repair.node, repair.drive) for repair in volume.repairs}
        new = (key for key in missing if key not in known and world.cluster.luns[volume.lun].up)
        return (*volume.repairs, *(Repair(*key, False, MIN_RESYNC_BYTES, MIN_RESYNC_BYTES) for key in new))

    if missing:
        _put_repairs(world, {volume.lun: tracked(volume) for volume in world.cluster.pool.volumes})


def lose_data(world: World, drive: Drive) -> None:
    """Let every volume rebuild what it had on a drive."""
    count_bytes(world)
    pool = world.cluster.pool
    sizes = capacity(pool)
    share = data_shares(pool).get(drive.key, 0.0)
    if drive.is_cache:
        share = min(1.0 / len(pool.nodes), UNWRITTEN_CACHE_SHARE * drive.size_bytes / max(1, sizes.footprint_bytes))
    repairs: dict[LunId, Iterable[Repair]] = {}
    for volume in pool.volumes:
        others = (repair for repair in volume.repairs if (repair.node, repair.drive) != drive.key)
        lost = share * volume.footprint_bytes
        repairs[volume.lun] = (*others, Repair(drive.node, drive.number, True, lost, lost))
    _put_repairs(world, repairs)


def lose_node(world: World, node: NodeId) -> None:
    """Take a node's drives out of the pool, and let every volume rebuild what it had on them."""
    count_bytes(world)
    pool = world.cluster.pool
    share = sum(part for key, part in data_shares(pool).items() if key[0] == node)
    repairs: dict[LunId, Iterable[Repair]] = {}
    for volume in pool.volumes:
        lost = share * volume.footprint_bytes
        repairs[volume.lun] = (
            *(repair for repair in volume.repairs if repair.node != node),
            Repair(node, 0, True, lost, lost),
        )
    drives = tuple(drive for drive in pool.drives if drive.node != node)
    _put_repairs(world, repairs, replace(rebalance.without(pool, node).without_maintenance(node), drives=drives))
    # The transfers are opened again over the links that remain.
    for row in sorted(world.repair_flows):
        world.flows.close(row)
    world.repair_flows = {}


def count_bytes(world: World) -> None:
    """Count what has been copied and what has been missed since the last count. Finished repairs are removed."""
    pool = world.cluster.pool
    if pool.counted_ns == world.now_ns or not (pool.rebalance or any(volume.repairs for volume in pool.volumes)):
        return
    seconds = in_seconds(world.now_ns - pool.counted_ns)
    used = used_bytes_by_lun(world.cluster) if world.pool_writes else {}
    raw_shares = _raw_shares(pool) if world.pool_writes else {}
    region_factor = resync_per_written_byte(world.cluster.profile) if pool.fit is None else pool.fit.factor

    def counted(volume: PoolVolume, repair: Repair) -> Repair:
        """Return a repair that has made progress, or one that still waits with what it has missed since."""
        if repair.bytes_per_second:
            return replace(repair, left_bytes=max(0.0, repair.left_bytes - repair.bytes_per_second * seconds))
        if repair.is_rebuild or volume.lun not in world.pool_writes:
            return repair
        written_per_second, used_before = world.pool_writes[volume.lun]
        raw_share = raw_shares[repair.node, repair.drive]
        size_bytes = world.cluster.luns[volume.lun].size_bytes
        hot_bytes = HOT_SHARE * used[volume.lun]
        # How much of each byte of the volume belongs on the missing drives.
        share = volume.full_bytes(size_bytes) * raw_share / size_bytes
        # The formula at the top of this file, for the hot bytes that aren't to be copied yet.
        rewritten_share = -expm1(-region_factor * written_per_second * seconds / hot_bytes) if hot_bytes else 0.0
        rewritten_bytes = max(0.0, hot_bytes * share - repair.left_bytes) * rewritten_share
        new_bytes = max(0, used[volume.lun] - used_before) * share
        max_bytes = max(0.0, volume.footprint_bytes * raw_share - repair.left_bytes)
        more_bytes = min(rewritten_bytes + new_bytes, max_bytes)
        return replace(repair, total_bytes=repair.total_bytes + more_bytes, left_bytes=repair.left_bytes + more_bytes)

    def unfinished(volume: PoolVolume) -> list[Repair]:
        repairs = (counted(volume, repair) for repair in volume.repairs)
        return [repair for repair in repairs if repair.left_bytes >= 1.0 or not repair.bytes_per_second]

    _put_repairs(world, {volume.lun: unfinished(volume) for volume in pool.volumes}, rebalance.counted(pool, seconds))
    world.pool_writes = {lun: (rate, used[lun]) for lun, (rate, _) in world.pool_writes.items()}


def _raw_shares(pool: StoragePool) -> dict[tuple[NodeId, int], float]:
    """Return the share of the pool's raw capacity of each node (drive 0) and drive that has repairs."""
    drives = [drive for drive in pool.drives if not drive.is_cache]
    total_bytes = sum(drive.size_bytes for drive in drives)
    shares = {}
    for node, number in {(repair.node, repair.drive) for volume in pool.volumes for repair in volume.repairs}:
        size_bytes = sum(drive.size_bytes for drive in drives if drive.node == node and number in (0, drive.number))
        shares[node, number] = size_bytes / max(1, total_bytes)
    return shares


def used_bytes_by_lun(cluster: Cluster) -> dict[LunId, int]:
    """Return how much data each volume of the pool has."""
    used = {volume.lun: volume.used_bytes for volume in cluster.volumes.values()}
    return {
        volume.lun: used[volume.lun] if volume.lun in used else cluster.lun_used_bytes(volume.lun)
        for volume in cluster.pool.volumes
    }


def sample_writes(world: World) -> None:
    """Note how fast the guests write to the volumes that a node or drive is missing from."""
    cluster = world.cluster
    volumes = cluster.pool.volumes
    luns = []
    for volume in volumes:
        has_waiting_resync = any(not (repair.bytes_per_second or repair.is_rebuild) for repair in volume.repairs)
        if has_waiting_resync and cluster.luns[volume.lun].up:
            luns.append(volume.lun)
    world.pool_writes = {}
    if luns:
        layout = storage_io.layout_of(world)
        used = used_bytes_by_lun(cluster)
        owner = world.guests.owner
        is_active = world.guests.running
        wanted = storage_io.wanted_now(world, layout).bytes_per_second
        # A running VM without a known disk load is assumed to write a little.
        assumed_iops = ASSUMED_IOPS * is_active * (world.guests.usual_of(Use.DISK, cluster) == 0.0)
        if assumed_iops.any():
            wanted = wanted + storage.wanted(layout, assumed_iops, owner).bytes_per_second
        by_lun = storage.summed(layout.lun, wanted, len(cluster.luns))
        world.pool_writes = {lun: (float(by_lun[lun]) * (1.0 - READ_SHARE), used[lun]) for lun in luns}


def _put_repairs(world: World, repairs: dict[LunId, Iterable[Repair]], pool: StoragePool | None = None) -> None:
    """Change the repairs of all volumes. Their bytes must have been counted up to this moment."""
    pool = world.cluster.pool if pool is None else pool
    volumes = tuple(replace(volume, repairs=tuple(repairs[volume.lun])) for volume in pool.volumes)
    changed = replace(pool, volumes=volumes, counted_ns=world.now_ns)
    if changed != world.cluster.pool:
        world.cluster.put(changed)


# How fast it is copied


def able_to_copy(cluster: Cluster, outage: PoolOutage) -> set[RepairKey]:
    """Return the repairs that can copy now."""
    pool = cluster.pool
    able = set[RepairKey]()
    if not any(volume.repairs for volume in pool.volumes):
        return able
    homes = {(node, 0) for node in pool.nodes}
    homes.update(drive.key for drive in pool.drives if drive.is_cache or drive.state is DriveState.OK)
    has_room = has_room_for_repair(pool)
    for volume in pool.volumes:
        if not cluster.luns[volume.lun].up:
            continue
        for repair in volume.repairs:
            key = (repair.node, repair.drive)
            if repair.node not in outage.nodes and key not in outage.drives and (has_room or key in homes):
                able.add((volume.lun, *key))
    return able


def copying(pool: StoragePool) -> set[RepairKey]:
    """Return the repairs that are copying at the moment."""
    return {
        (volume.lun, repair.node, repair.drive)
        for volume in pool.volumes
        for repair in volume.repairs
        if repair.bytes_per_second
    }


def _update_flows(world: World, running: set[RepairKey], outage: PoolOutage) -> None:
    """Open and close the data transfers of repairs, or those of a rebalance."""
    wanted: dict[tuple[NodeId, FlowLinks], float] = {}
    for node in sorted({node for _, node, _ in running}):
        drives = {drive for _, owner, drive in running if owner == node}
        wanted.update(((node, links), cap) for links, cap in _transfers(world, node, drives, outage))
    for node in rebalance.filled_nodes(world):
        for links, max_speed in _transfers(world, node, {0}, outage):
            wanted[node, links] = rebalance.SPEED_SHARE * max_speed
    flows = world.flows
    for row, node in sorted(world.repair_flows.items()):
        cap = wanted.pop((node, flows.sharing.links_of[row]), None)
        if cap is None:
            flows.close(row)
            del world.repair_flows[row]
        else:
            flows.sharing.set_cap(row, cap)
    for (node, links), cap in wanted.items():
        world.repair_flows[flows.open(repair_owner(node), links, cap)] = node
    if wanted:
        share_with_guests(world)


def _transfers(world: World, node: NodeId, drives: set[int], outage: PoolOutage) -> list[tuple[FlowLinks, float]]:
    """Return the links and the maximum speed of each data transfer for the repairs of a node."""
    cluster, pool = world.cluster, world.cluster.pool
    present = [other for other in pool.nodes if other not in outage.nodes]
    target = node if node in present else present[0]
    others = [other for other in present if other != target]
    max_speed = repair_bytes_per_second(pool, target, drives)
    speeds: dict[int, float] = {}
    for networks in (storage_networks(cluster, target), redirection_networks(cluster)):
        if speeds:
            break  # Other networks are only used if no storage network works.
        for network in networks:
            sources = [other for other in others if are_joined(cluster, network, other, target)]
            row = world.rows.down((target, network))
            if sources and row is not None:
                sent = sum(cluster.links[(source, network)].goodput_bytes_per_second for source in sources)
                speeds[row] = min(sent, cluster.links[(target, network)].goodput_bytes_per_second)
    san = world.rows.san(pool.san)
    together = sum(speeds.values())
    if not speeds:
        return [((san,), max_speed)]
    return [((row, san), min(speed, max_speed * speed / together)) for row, speed in speeds.items()]


def repair_bytes_per_second(pool: StoragePool, node: NodeId, repaired: set[int]) -> float:
    """Return how fast the drives of a node take repairs of these of its drives (0: all)."""
    drives = [drive for drive in pool.drives_of(node) if not drive.is_cache] or pool.drives
    working = [drive for drive in drives if drive.state is DriveState.OK]
    factor = pool.repair_speed.queue_depth / _MEDIUM_QUEUE_DEPTH
    speeds = [SPEEDS[drive.media] for drive in working or drives]
    max_speed = sum(min(speed.bytes_per_second, factor * speed.repair_bytes_per_second) for speed in speeds)
    max_speed *= 1.0 if pool.fit is None else pool.fit.speed_ratio
    new = [drive for drive in working if drive.number in repaired]
    if len(new) == len(repaired) and not has_room_for_repair(pool, without=[drive.key for drive in new]):
        # Without a reserve, everything has to go onto the replacements.
        return min(max_speed, sum(SPEEDS[drive.media].bytes_per_second for drive in new))
    return max_speed


def set_rates(world: World, running: set[RepairKey]) -> None:
    """Share the speed of each node's transfers evenly among its repairs.

    A new transfer counts with its maximum until its speed is known, which is at the same instant.
    """
    pool = world.cluster.pool
    sharing = world.flows.sharing
    if not (running or pool.is_repairing or pool.rebalance):
        return
    rates = dict.fromkeys(world.repair_flows.values(), 0.0)
    counts = Counter(node for _, node, _ in running)
    for row, node in sorted(world.repair_flows.items()):
        rates[node] += sharing.rates[row] or sharing.caps[row]

    def paced(lun: LunId, repair: Repair) -> Repair:
        if (lun, repair.node, repair.drive) not in running:
            return replace(repair, bytes_per_second=0.0)
        return replace(repair, bytes_per_second=rates[repair.node] / counts[repair.node])

    if pool.rebalance is not None:
        rebalance_rate = 0.0 if running else sum(rates.values())
        pool = replace(pool, rebalance=replace(pool.rebalance, bytes_per_second=rebalance_rate))
    repairs: dict[LunId, Iterable[Repair]] = {}
    for volume in pool.volumes:
        repairs[volume.lun] = [paced(volume.lun, repair) for repair in volume.repairs]
    _put_repairs(world, repairs, pool)


def rates_changed(world: World) -> None:
    """Schedule an update of the repairs' speeds, because other transfers have just changed them."""
    world.agenda.add(world.now_ns, Class.SETTLED, RepairSpeedDue())


def share_with_guests(world: World) -> None:
    """Take the guests' present traffic off what the drives and networks have for repairs."""
    if world.repair_flows:
        storage_io.share(world, with_repairs=True)
        storage_io.share_networks(world, with_repairs=True)


def set_timer(world: World) -> None:
    """Set the timer: for when a repair ends or a drive is retired, or to count the bytes."""
    moments = [] if world.retire_ns < 0 else [world.retire_ns]
    repairs = (repair for volume in world.cluster.pool.volumes for repair in volume.repairs if repair.bytes_per_second)
    if (begins_ns := rebalance.begins_ns(world)) is not None:
        moments.append(begins_ns)
    seconds_left = [repair.left_bytes / repair.bytes_per_second for repair in repairs] + rebalance.seconds_left(world)
    if seconds_left:
        count_seconds = max(MIN_COUNT_SECONDS, COUNT_SHARE * max(seconds_left))
        seconds = min(count_seconds, WRITES_SAMPLED_SECONDS, *seconds_left)
        # Dozens of volumes finish at almost the same moment. Those within a second are ended together.
        moments.append(world.now_ns + math.ceil(max(1.0, seconds) * NANOSECONDS))
    if world.pool_writes:
        moments.append(world.now_ns + nanoseconds(WRITES_SAMPLED_SECONDS))
    due_ns = min(moments, default=-1)
    if due_ns != world.pool_due_ns and moments:
        world.agenda.add(due_ns, Class.NODE, PoolDue(due_ns))
    world.pool_due_ns = due_ns


# Events and operations


def _report(world: World, before: StoragePool, outage: PoolOutage) -> None:
    """Report the volumes that aren't healthy anymore, and keep one operation for each volume that is being repaired."""
    cluster, pool = world.cluster, world.cluster.pool
    volumes_before = {volume.lun: volume for volume in before.volumes}
    degraded = [
        volume.lun
        for volume in pool.volumes
        if volume.repairs and not (volume.lun in volumes_before and volumes_before[volume.lun].repairs)
    ]
    if degraded:
        text = f"{volumes_are(cluster, degraded)} degraded because {why_unhealthy(cluster, degraded[0])}"
        world.log_event("pool-volume-degraded", text, Level.WARNING, details=about_pool(cluster, *degraded))
    operations_by_lun = {
        operation.lun: operation for operation in cluster.operations.running if operation.request == REPAIR
    }
    began = list[LunId]()
    healed = list[LunId]()
    repairing = {lun for lun, _, _ in copying(pool)}
    for volume in pool.volumes:
        if volume.lun in repairing and volume.lun not in operations_by_lun:
            began.append(volume.lun)
            _begin_operation(world, volume.lun)
        elif volume.lun not in repairing and volume.lun in operations_by_lun:
            _end_operation(world, operations_by_lun[volume.lun], volume, volumes_before[volume.lun], outage)
            if not volume.repairs:
                healed.append(volume.lun)
    if began:
        _log_begun_repairs(world, began)
    if healed:
        world.log_event(
            "repair-ended", f"{volumes_are(cluster, healed)} healthy again", details=about_pool(cluster, *healed)
        )
    # Rolling maintenance may be waiting for this.
    if operations_by_lun and not repairing:
        world.pending.placement_changed()


def _log_begun_repairs(world: World, luns: list[LunId]) -> None:
    cluster = world.cluster
    pool = cluster.pool
    if len(luns) == sum(bool(volume.repairs) for volume in pool.volumes):
        parts = [repair_progress(pool)]
    else:
        parts = [repair_progress(pool, lun=lun) for lun in luns]
    left_bytes = sum(part.total_bytes - part.done_bytes for part in parts)
    text = f"The repair of {volume_names(cluster, luns)} began: {format_bytes(left_bytes)} to copy"
    seconds = max(part.seconds_left for part in parts)
    if math.isfinite(seconds):
        text += f", which takes about {format_seconds(rounded(seconds))}"
    world.log_event("repair-began", with_pool_mark(text, cluster), details=about_pool(cluster, *luns))


def _begin_operation(world: World, lun: LunId) -> None:
    cluster = world.cluster
    world.last_task += 1
    volume = next((volume.id for volume in cluster.volumes.values() if volume.lun == lun), None)
    name = pool_volume_name(cluster, lun)
    operation = Operation(TaskId(world.last_task), REPAIR, name, world.now_ns, volume=volume, lun=lun)
    cluster.put(cluster.operations.begun(operation))


def _end_operation(
    world: World, operation: Operation, volume: PoolVolume, before: PoolVolume, outage: PoolOutage
) -> None:
    left = {(repair.node, repair.drive) for repair in volume.repairs}
    why_degraded = why_unhealthy(world.cluster, volume.lun) if left or outage else ""
    if any(repair.bytes_per_second and (repair.node, repair.drive) in left for repair in before.repairs):
        text = (
            f"The repair of {operation.subject} was suspended because {why_degraded}. It continues as soon as it can."
        )
        operations.end(world, operation, TaskState.CANCELLED, text)
        return
    text = f"{operation.subject} was repaired in {format_seconds(in_seconds(world.now_ns - operation.asked_ns))}."
    still = f" It's still degraded because {why_degraded}." if why_degraded else ""
    operations.end(world, operation, TaskState.SUCCEEDED, text + still)


def volumes_are(cluster: Cluster, luns: list[LunId]) -> str:
    """Return `A is` or `A and B are`, to begin a sentence about volumes."""
    return f"{volume_names(cluster, luns)} {plural(len(luns), 'is', 'are')}"
