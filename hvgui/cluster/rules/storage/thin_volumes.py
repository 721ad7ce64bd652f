"""Thin volumes, which take space of their pool as they fill, so that the pool can run full before they do.

Windows warns when 70 % of the pool is allocated, and writes fail when nothing is left (Microsoft, "Troubleshoot the
storage pool capacity threshold warning"). It returns the space of deleted files after about 15 minutes, and hvgui at
once. `Cluster.put` keeps the footprints up to date.
"""

import math

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.storage_pool import SLAB_BYTES, PoolVolume, StoragePool, in_slabs
from hvgui.cluster.releases.profiles import Profile
from hvgui.cluster.rules.storage.pool_capacity import capacity, unallocated_bytes

THIN_FROM = 12
"""The functional level of Windows Server 2025."""
ALERT_SHARE = 0.7


def why_not_thin(profile: Profile) -> str:
    """Return why a new volume can't be thin, as a sentence. Empty: it can."""
    if profile.functional_level >= THIN_FROM:
        return ""
    return "Thin volumes require Windows Server 2025."


def room_bytes(cluster: Cluster, volume: Volume) -> int:
    """Return how much more can be written to any volume: its free space, as far as the pool has room for a thin one."""
    free_bytes = volume.size_bytes - volume.used_bytes
    thin = cluster.pool.thin_volume(volume.lun)
    if thin is None:
        return free_bytes
    slabs = math.floor(unallocated_bytes(cluster.pool) / (thin.thin_factor * SLAB_BYTES))
    return min(free_bytes, slabs * SLAB_BYTES + in_slabs(volume.used_bytes) - volume.used_bytes)


def is_limited_by_pool(cluster: Cluster, volume: Volume) -> bool:
    """Return whether the pool runs full before the volume does."""
    return room_bytes(cluster, volume) < volume.size_bytes - volume.used_bytes


def allocated_share(pool: StoragePool) -> float:
    """Return how much of the pool's drives the volumes take."""
    space = capacity(pool)
    return space.footprint_bytes / max(1, space.raw_bytes)


def is_above_alert(pool: StoragePool) -> bool:
    """Return whether a pool with thin volumes is so full that Windows warns."""
    return bool(pool.thin_volumes) and allocated_share(pool) >= ALERT_SHARE


def is_full(pool: StoragePool) -> bool:
    """Return whether a thin volume can't take another slab of the pool."""
    return any(unallocated_bytes(pool) < volume.thin_factor * SLAB_BYTES for volume in pool.thin_volumes)


def promised_bytes(cluster: Cluster) -> int:
    """Return how much more of the pool the thin volumes take until they are full."""
    volumes = cluster.pool.thin_volumes
    return sum(
        max(0, volume.full_bytes(cluster.luns[volume.lun].size_bytes) - volume.footprint_bytes) for volume in volumes
    )


def thin_leeway_bytes(pool: StoragePool, volume: PoolVolume) -> float:
    """Return how much a thin volume can change, while all others do too, before the pool is full or at its alert."""
    space = capacity(pool)
    raw_bytes = min(unallocated_bytes(pool), abs(ALERT_SHARE * space.raw_bytes - space.footprint_bytes))
    return raw_bytes / len(pool.thin_volumes) / volume.thin_factor - 2 * SLAB_BYTES
