"""Which volumes of a Storage Spaces Direct pool are online, what else may fail, and the progress of repairs.

A volume is online while it has its data *and* the pool has quorum (Microsoft, "Fault tolerance and storage efficiency",
"Understanding cluster and pool quorum"). Every volume is spread over all drives, so any loss affects every volume.

=================================  ==========================================================================
Resiliency                         It has its data while
=================================  ==========================================================================
two-way mirror                     at most one node is affected
two-way mirror across two racks    no node of one rack is affected
three-way mirror, parity           at most two nodes are affected
nested                             one of its two nodes is there, up to date, and lacks at most one drive
four copies in two racks           in one of the racks at most one node is affected
=================================  ==========================================================================

A node is affected if it is away, lacks a drive, or hasn't been repaired yet. It is away if it is down, outside the
cluster, cut off from the nodes with quorum, or in storage maintenance mode, which a drain may begin (`DrainedDrives`).

Each drive has one vote for the pool, and more than half must be present. With a witness, the node that owns the pool
breaks a tie. Votes aren't dynamic: a retired drive counts as missing until it is replaced. Microsoft states that nested
volumes and those in two racks survive more than this rule allows, but not how. For them, hvgui counts the votes in the
better half.
"""

import enum
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import combinations
from math import inf

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.quorum import Tally
from hvgui.cluster.records.storage_pool import (
    Drive,
    DriveKey,
    DriveState,
    Health,
    PoolVolume,
    Repair,
    Resiliency,
    StoragePool,
)
from hvgui.cluster.rules.quorum import model_of, quorum_status_among, with_assigned_votes, witness_node
from hvgui.cluster.rules.storage.pool_capacity import data_shares, has_room_for_repair
from hvgui.cluster.values.ids import LunId, NodeId
from hvgui.cluster.values.units import in_seconds


class PoolOutage(msgspec.Struct, frozen=True):
    """The nodes and drives that are unavailable to the pool."""

    nodes: frozenset[NodeId] = frozenset()
    drives: frozenset[DriveKey] = frozenset()

    def __bool__(self) -> bool:
        return bool(self.nodes or self.drives)

    def plus(self, nodes: Iterable[NodeId] = (), drives: Iterable[DriveKey] = ()) -> PoolOutage:
        """Return the outage with more nodes and drives added."""
        return PoolOutage(self.nodes.union(nodes), self.drives.union(drives))


def present_outage(cluster: Cluster) -> PoolOutage:
    """Return the nodes that are away, and the drives that have failed and aren't retired yet."""
    pool = cluster.pool
    nodes = (cluster.nodes[node] for node in pool.nodes)
    away = {node.id for node in nodes if not (node.is_member and node.is_up and node.silent_since_ns is None)}
    return PoolOutage(frozenset(away.union(pool.in_maintenance)), pool.failed_drives)


# The two conditions for being online: data and quorum

_SPARE_IN_A_RACK = {Resiliency.TWO_WAY: 0, Resiliency.FOUR_COPIES: 1}
"""How many nodes a rack can lack and still have all data, if the pool's copies are divided between two racks."""


def has_data(cluster: Cluster, volume: PoolVolume, outage: PoolOutage) -> bool:
    """Return whether every piece of a volume can be read. The table at the top has the rule."""
    nodes, drives = outage.nodes, outage.drives
    if volume.repairs:
        nodes = nodes.union(repair.node for repair in volume.repairs if not repair.drive)
        drives = drives.union((repair.node, repair.drive) for repair in volume.repairs if repair.drive)
    if volume.is_unprotected:
        return not outage
    if volume.resiliency.is_nested:
        # A cache drive takes several capacity drives with it.
        lost = Counter[NodeId]()
        for key in drives:
            drive = cluster.pool.drive(*key)
            lost[key[0]] += 2 if drive is not None and drive.is_cache else 1
        return any(node not in nodes and lost[node] <= 1 for node in cluster.pool.nodes[:2])
    affected = nodes.union(node for node, _ in drives)
    if len(affected) <= (1 if volume.resiliency is Resiliency.TWO_WAY else 2):
        return True
    spare = _SPARE_IN_A_RACK.get(volume.resiliency)
    if spare is None or not (cluster.pool.spans_racks and len(halves := _racks(cluster)) == 2):
        return False
    removed = len(affected.difference(*halves))
    return any(len(affected & half) + removed <= spare for half in halves)


def pool_quorum(cluster: Cluster, outage: PoolOutage | None = None, *, has_witness: bool = False) -> Tally:
    """Return the votes of the pool, now or in an outage. `has_witness`: as if the cluster had one."""
    pool = cluster.pool
    outage = present_outage(cluster) if outage is None else outage
    has_witness = has_witness or model_of(cluster).has_witness
    pool_tally = _votes(pool, frozenset(pool.nodes), outage, has_witness=has_witness)
    if pool_tally.has_quorum or not has_witness:
        return pool_tally
    kinds = {volume.resiliency for volume in pool.volumes}
    halves = _racks(cluster) if pool.spans_racks else []
    if any(kind.is_nested for kind in kinds):
        halves = [frozenset((node,)) for node in pool.nodes]
    tallies = (_votes(pool, half, outage, has_witness=True) for half in halves if len(halves) == 2)
    return next((tally for tally in tallies if tally.has_quorum), pool_tally)


def _votes(pool: StoragePool, among: frozenset[NodeId], outage: PoolOutage, *, has_witness: bool) -> Tally:
    present = votes = 0
    for node in among:
        count, drives = pool.voters[node]
        votes += count
        present += 0 if node in outage.nodes else len(drives - outage.drives)
    return Tally(present + (has_witness and present > 0), votes + has_witness)


def _racks(cluster: Cluster) -> list[frozenset[NodeId]]:
    racks: dict[tuple[str, str], set[NodeId]] = {}
    for node in map(cluster.nodes.__getitem__, cluster.pool.nodes):
        racks.setdefault((node.site, node.rack), set()).add(node.id)
    return [frozenset(nodes) for nodes in racks.values()]


def is_online(cluster: Cluster, volume: PoolVolume, outage: PoolOutage | None = None) -> bool:
    """Return whether a volume has its data and the pool has quorum, now or in an outage."""
    outage = present_outage(cluster) if outage is None else outage
    return has_data(cluster, volume, outage) and pool_quorum(cluster, outage).has_quorum


def online_volumes(cluster: Cluster, outage: PoolOutage) -> set[LunId]:
    """Return the LUNs of the volumes that are online in an outage."""
    if not pool_quorum(cluster, outage).has_quorum:
        return set()
    return {volume.lun for volume in cluster.pool.volumes if has_data(cluster, volume, outage)}


def health(cluster: Cluster) -> dict[LunId, Health]:
    """Return the health of every volume of the pool."""
    if not cluster.pool.exists:
        return {}
    outage = present_outage(cluster)
    online = online_volumes(cluster, outage)
    states = {}
    for volume in cluster.pool.volumes:
        if volume.lun not in online:
            states[volume.lun] = Health.OFFLINE
        elif volume.is_repairing:
            states[volume.lun] = Health.REPAIRING
        elif outage or volume.repairs:
            states[volume.lun] = Health.DEGRADED
        else:
            states[volume.lun] = Health.HEALTHY
    return states


def follow_pool(cluster: Cluster) -> list[LunId]:
    """Set the availability of the pool's LUNs to match their volumes, and return the LUNs that changed."""
    if not cluster.pool.exists:
        return []
    online = online_volumes(cluster, present_outage(cluster))
    changed = [volume.lun for volume in cluster.pool.volumes if cluster.luns[volume.lun].up != (volume.lun in online)]
    for lun in changed:
        cluster.put(replace(cluster.luns[lun], up=lun in online))
    return changed


# What else may fail


class Loss(enum.Enum):
    """A kind of additional failure."""

    DRIVE = "a drive"
    NODE = "a node"
    NODE_AND_DRIVE = "a node and a drive"
    TWO_NODES = "two nodes"
    RACK = "a rack"


def offline_without(
    cluster: Cluster, nodes: Iterable[NodeId] = (), drives: Iterable[DriveKey] = ()
) -> tuple[LunId, ...]:
    """Return the LUNs of the volumes that are online, and go offline without these nodes and drives."""
    if not cluster.pool.exists:
        return ()
    outage = present_outage(cluster)
    return tuple(sorted(online_volumes(cluster, outage) - online_volumes(cluster, outage.plus(nodes, drives))))


def survives_any_two(cluster: Cluster) -> bool:
    """Return whether all volumes are online without any two more nodes, provided that the cluster keeps quorum."""
    outage = present_outage(cluster)
    count = len(cluster.pool.volumes)
    nodes = [node for node in cluster.pool.nodes if node not in outage.nodes]
    pairs = combinations(nodes, min(2, len(nodes)))
    return all(len(online_volumes(cluster, outage.plus(pair))) == count for pair in pairs)


def losses_of(cluster: Cluster) -> tuple[Loss, ...]:
    """Return the kinds of failures that can be evaluated. Racks are included if the nodes are in more than one."""
    has_racks = len(_racks(cluster)) > 1 and any(cluster.nodes[node].rack for node in cluster.pool.nodes)
    return tuple(loss for loss in Loss if has_racks or loss is not Loss.RACK)


def outlook(cluster: Cluster, loss: Loss) -> dict[LunId, PoolOutage | None]:
    """Return, for each volume, one additional failure of this kind that takes it offline, or None if none does.

    For a volume that is already offline, the failure is empty.
    """
    outage = present_outage(cluster)
    # Volumes with the same resiliency and repairs fail together, so one of each group is tested.
    alike: dict[object, list[PoolVolume]] = {}
    for volume in cluster.pool.volumes:
        lacking = ((repair.node, repair.drive) for repair in volume.repairs)
        alike.setdefault((volume.resiliency, volume.is_unprotected, *lacking), []).append(volume)
    outages: dict[LunId, PoolOutage | None] = dict.fromkeys(volume.lun for volume in cluster.pool.volumes)
    up = [node.id for node in cluster.member_nodes if node.is_up]
    voting = cluster if witness_node(cluster) is None else with_assigned_votes(cluster)
    runs: dict[frozenset[NodeId], bool] = {}
    for further in (PoolOutage(), *_cases(cluster, loss, outage)):
        if not alike:
            break
        if further.nodes not in runs:
            left = [node for node in up if node not in further.nodes]
            runs[further.nodes] = bool(quorum_status_among(voting, left).active)
        combined = outage.plus(further.nodes, further.drives)
        has_quorum = runs[further.nodes] and pool_quorum(cluster, combined).has_quorum
        for key in [key for key, same in alike.items() if not (has_quorum and has_data(cluster, same[0], combined))]:
            outages.update((volume.lun, further) for volume in alike.pop(key))
    return outages


def _cases(cluster: Cluster, loss: Loss, outage: PoolOutage) -> Iterator[PoolOutage]:
    """Return every failure of a kind. Identical drives in a node are represented by one of them."""
    nodes = [node for node in cluster.pool.nodes if node not in outage.nodes]
    repaired = {(repair.node, repair.drive) for volume in cluster.pool.volumes for repair in volume.repairs}
    first_of_kind: dict[tuple[NodeId, bool, bool], DriveKey] = {}
    for drive in cluster.pool.drives:
        if drive.state is DriveState.OK and drive.node not in outage.nodes:
            first_of_kind.setdefault((drive.node, drive.is_cache, drive.key in repaired), drive.key)
    drives = sorted(first_of_kind.values())
    match loss:
        case Loss.DRIVE:
            yield from (PoolOutage().plus(drives=(key,)) for key in drives)
        case Loss.RACK:
            yield from (PoolOutage(rack - outage.nodes) for rack in _racks(cluster))
        case Loss.TWO_NODES:
            yield from (PoolOutage(frozenset(pair)) for pair in combinations(nodes, min(2, len(nodes))))
        case _:
            yield from (PoolOutage().plus((node,)) for node in nodes)
            if loss is Loss.NODE_AND_DRIVE:
                yield from (PoolOutage().plus((node,), (key,)) for node in nodes for key in drives if key[0] != node)


def would_survive(cluster: Cluster, resiliency: Resiliency, loss: Loss) -> bool:
    """Return whether a new volume would survive every failure of this kind, with the nodes and drives that work now."""
    with_volume = cluster.fork()
    lun = LunId(len(cluster.luns))
    with_volume.put(cluster.pool.with_volume(PoolVolume(lun, resiliency, 0)))
    return outlook(with_volume, loss)[lun] is None


# Repairs


class RepairProgress(msgspec.Struct, frozen=True):
    """The progress of repairs."""

    done_bytes: float
    total_bytes: float
    bytes_per_second: float
    seconds_left: float
    """At the present speed. Infinite if a part of them waits."""

    @property
    def left_bytes(self) -> float:
        """What remains to be copied."""
        return self.total_bytes - self.done_bytes


def repair_progress(pool: StoragePool, now_ns: int | None = None, lun: LunId | None = None) -> RepairProgress:
    """Return the progress of one volume's repairs, or of all that aren't finished.

    Without `now_ns`, the last recorded progress is used, which lags slightly.
    """
    passed = 0.0 if now_ns is None else max(0.0, in_seconds(now_ns - pool.counted_ns))
    running: dict[NodeId, list[tuple[float, float]]] = {}
    selected: list[tuple[Repair, float]] = []
    for volume in pool.volumes:
        for repair in volume.repairs:
            left = max(0.0, repair.left_bytes - repair.bytes_per_second * passed)
            if repair.bytes_per_second:
                running.setdefault(repair.node, []).append((left, repair.bytes_per_second))
            if lun is None or lun == volume.lun:
                selected.append((repair, left))
    seconds = 0.0
    largest: dict[NodeId, float] = {}
    for repair, left in selected:
        if repair.bytes_per_second:
            largest[repair.node] = max(left, largest.get(repair.node, 0.0))
        else:
            seconds = inf
    for node, left in largest.items():
        # The repairs of a node share its speed evenly, so each gets faster when a smaller one has finished.
        rate = sum(speed for _, speed in running[node])
        seconds = max(seconds, sum(min(left, other_left) for other_left, _ in running[node]) / rate)
    total = sum(repair.total_bytes for repair, _ in selected)
    rate = sum(repair.bytes_per_second for repair, _ in selected)
    return RepairProgress(total - sum(left for _, left in selected), total, rate, seconds)


def rebalance_progress(pool: StoragePool, now_ns: int | None = None) -> RepairProgress | None:
    """Return how far the data has moved onto new drives. None: there are none to fill."""
    if (moving := pool.rebalance) is None:
        return None
    passed = 0.0 if now_ns is None else max(0.0, in_seconds(now_ns - pool.counted_ns))
    rate = moving.bytes_per_second
    left = max(0.0, moving.left_bytes - rate * passed)
    return RepairProgress(moving.total_bytes - left, moving.total_bytes, rate, left / rate if rate else inf)


def copy_progress(pool: StoragePool, now_ns: int) -> RepairProgress:
    """Return the progress of the repairs, or else that of the rebalance, which waits for them."""
    repairs = repair_progress(pool, now_ns)
    if repairs.total_bytes:
        return repairs
    return rebalance_progress(pool, now_ns) or repairs


def unprotected_bytes(pool: StoragePool, now_ns: int) -> float:
    """Return the data that lacks a copy: what repairs have left, and what is on failed drives that aren't retired."""
    left_bytes = repair_progress(pool, now_ns).left_bytes
    failed = [drive.key for drive in pool.drives if drive.state is DriveState.FAILED]
    if not failed:
        return left_bytes
    shares = data_shares(pool)
    failed_share = sum(shares.get(key, 0.0) for key in failed)
    # What a failed drive has missed is a part of its data.
    for volume in pool.volumes:
        left_bytes -= sum(repair.left_bytes for repair in volume.repairs if (repair.node, repair.drive) in failed)
        left_bytes += failed_share * volume.footprint_bytes
    return left_bytes


# In words


def pool_volume_name(cluster: Cluster, lun: LunId) -> str:
    """Return the name of the Cluster Shared Volume on a LUN of the pool, or the LUN's own."""
    return next((volume.name for volume in cluster.volumes.values() if volume.lun == lun), cluster.luns[lun].name)


def drive_warning(cluster: Cluster, drive: Drive) -> str:
    """Return what Windows reports of a drive that still works, as a clause."""
    return f"{drive_name(cluster, drive.key)} reports {drive.warning}"


def drive_name(cluster: Cluster, drive: DriveKey) -> str:
    """Return a drive's name for use in a sentence: `drive 3 of NODE1`."""
    return f"drive {drive[1]} of {_node_name(cluster, drive[0])}"


def _node_name(cluster: Cluster, node: NodeId) -> str:
    if node in cluster.nodes:
        return cluster.nodes[node].name
    return "a removed server"


def why_offline(cluster: Cluster, lun: LunId) -> str:
    """Return why a volume of the pool is offline, as a clause to follow "because". Empty: it's online."""
    volume = cluster.pool.volume(lun)
    outage = present_outage(cluster)
    if volume is None or is_online(cluster, volume, outage):
        return ""
    if pool_quorum(cluster, outage).has_quorum:
        return f"too many of its copies are missing: {why_unhealthy(cluster, lun)}"
    drives = _votes(cluster.pool, frozenset(cluster.pool.nodes), outage, has_witness=False)
    return f"the pool has lost quorum, with {drives.present} of {drives.votes} drives left"


def why_unhealthy(cluster: Cluster, lun: LunId) -> str:
    """Return what a volume of the pool lacks, as clauses such as `NODE2 is down`. Empty: it's healthy."""
    volume = cluster.pool.volume(lun)
    outage = present_outage(cluster)
    if volume is None:
        return ""
    reasons = {(node, 0): _why_away(cluster, node) for node in sorted(outage.nodes)}
    reasons.update((key, f"{drive_name(cluster, key)} has failed") for key in sorted(outage.drives))
    for repair in volume.repairs:
        key = (repair.node, repair.drive)
        name = drive_name(cluster, key) if repair.drive else _node_name(cluster, repair.node)
        if not repair.is_rebuild:
            reasons.setdefault(key, f"{name} hasn't caught up yet")
        elif repair.bytes_per_second or has_room_for_repair(cluster.pool):
            reasons.setdefault(key, f"the data of {name} hasn't been rebuilt yet")
        else:
            reasons.setdefault(key, f"the pool has no room to rebuild the data of {name}")
    clauses = list(reasons.values())
    if len(clauses) > 3:
        clauses[2:] = [f"{len(clauses) - 2} more nodes or drives are missing"]
    return " and ".join(filter(None, (", ".join(clauses[:-1]), *clauses[-1:])))


def _why_away(cluster: Cluster, node: NodeId) -> str:
    record = cluster.nodes[node]
    if not record.is_member:
        return f"{record.name} was evicted"
    if not record.is_up:
        return f"{record.name} is {record.state_text}"
    if node in cluster.pool.drained:
        return f"{record.name} is paused with its drives suspended"
    if node in cluster.pool.in_maintenance:
        return f"{record.name} has its drives suspended"
    return f"{record.name} has lost communication with the cluster"
