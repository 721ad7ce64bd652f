"""Fits the two least certain figures of a pool to the resyncs of its last patch night.

The resync factor is the one with which the engine's formula gives what the nodes really had to catch up, from the
lab's own disk loads at those hours. So whatever those loads get wrong, the next forecast gets wrong the same way, and
it cancels out. The speed is the one with which that takes as long as it did.
"""

from collections.abc import Sequence
from datetime import datetime, time
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_nights import PastResync
from hvgui.cluster.records.storage import HOT_SHARE
from hvgui.cluster.records.storage_pool import ResyncFit
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.rules.storage.pool_capacity import ASSUMED_IOPS, READ_SHARE
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.portable_math import expm1
from hvgui.engine.new_world import new_world
from hvgui.engine.physics import storage
from hvgui.engine.state.world import World
from hvgui.engine.storage import io as storage_io
from hvgui.engine.storage.pool_repair import repair_bytes_per_second, used_bytes_by_lun

_LEAST_FACTOR = 0.1
_MOST_FACTOR = 1000.0
_HALVINGS = 40
"""The steps of the bisection that finds the factor."""
_SAMPLES = 6
"""How many moments of a node's absence its disk load is averaged over."""


class _VolumeWrites(NamedTuple):
    """What was written to one volume while one node was away."""

    hot_bytes: float
    """The frequently written data on that node's drives."""
    written_share: float
    """The writes, as a share of all the volume's hot data."""


def with_resync_fit(record: ClusterRecord) -> ClusterRecord:
    """Return the cluster with its pool fitted to the latest night that has resyncs. Without one, it is unchanged."""
    if not record.collected or record.pool.assumed:
        return record
    ids = {node.name: node.id for node in record.nodes if node.id in record.pool.nodes}
    for night in reversed(record.readings.nights):
        resyncs = [(ids[turn.node], turn.resync) for turn in night.turns if turn.resync and turn.node in ids]
        if resyncs:
            return replace(record, pool=replace(record.pool, fit=_fit(record, night.began, resyncs)))
    return record


def _fit(record: ClusterRecord, began: str, resyncs: Sequence[tuple[NodeId, PastResync]]) -> ResyncFit | None:
    world = new_world(record)
    read = datetime.fromisoformat(record.collected)
    midnight = datetime.combine(read.date(), time(), read.tzinfo)
    volumes = [volume for node, resync in resyncs for volume in _volume_writes(world, node, resync, midnight)]

    def missed_bytes(factor: float) -> float:
        return sum(volume.hot_bytes * -expm1(-factor * volume.written_share) for volume in volumes)

    real_bytes = sum(resync.missed_bytes for _, resync in resyncs)
    low = _LEAST_FACTOR
    high = _MOST_FACTOR
    for _ in range(_HALVINGS):
        middle = (low + high) / 2
        if missed_bytes(middle) < real_bytes:
            low = middle
        else:
            high = middle
    # If no factor gives that much, the speed makes up for it.
    speed = missed_bytes(high) / sum(resync.seconds for _, resync in resyncs)
    usual = sum(repair_bytes_per_second(record.pool, node, {0}) for node, _ in resyncs) / len(resyncs)
    if not (speed and usual):
        return None
    return ResyncFit(began, float(f"{high:.3g}"), float(f"{speed / usual:.3g}"), round(speed))


def _volume_writes(world: World, node: NodeId, resync: PastResync, midnight: datetime) -> list[_VolumeWrites]:
    cluster = world.cluster
    layout = storage_io.layout_of(world)
    owner = world.guests.owner
    left_seconds = (datetime.fromisoformat(resync.left) - midnight).total_seconds()
    moments = [left_seconds + resync.away_seconds * (number + 0.5) / _SAMPLES for number in range(_SAMPLES)]
    iops = np.zeros(len(owner))
    for vm in cluster.vms.values():
        if vm.is_running:
            iops[vm.id] = _average_load(vm.load.disk_iops, moments) if vm.load.disk_iops.usual else ASSUMED_IOPS
    by_lun = storage.summed(layout.lun, storage.wanted(layout, iops, owner).bytes_per_second, len(cluster.luns))
    sizes = [(drive.node, drive.size_bytes) for drive in cluster.pool.drives if not drive.is_cache]
    share = sum(size for holder, size in sizes if holder == node) / sum(size for _, size in sizes)
    used = used_bytes_by_lun(cluster)
    volumes = []
    for volume in cluster.pool.volumes:
        if (hot := HOT_SHARE * used[volume.lun]) and (size := cluster.luns[volume.lun].size_bytes):
            written = float(by_lun[volume.lun]) * (1.0 - READ_SHARE) * resync.away_seconds
            volumes.append(_VolumeWrites(hot * share * volume.full_bytes(size) / size, written / hot))
    return volumes


def _average_load(curve: LoadCurve, moments: Sequence[float]) -> float:
    """Return the load at moments before the lab's clock begins. A recorded week repeats."""
    if curve.kind is not CurveKind.RECORDED or not curve.recorded:
        return curve.usual
    values = [curve.recorded[int(moment // curve.period_seconds) % len(curve.recorded)] for moment in moments]
    return sum(values) / len(values)
