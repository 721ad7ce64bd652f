"""Keeps the moments at which a job's files take the most space, such as while both copies of a disk exist."""

from collections.abc import Hashable
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.storage.pool_capacity import capacity
from hvgui.cluster.values.units import nanoseconds

_FULLER_SHARE = 0.005
"""A place has to be so much fuller to be looked at again."""
_MIN_STEP_NS = nanoseconds(1)
_STEP_SHARE = 0.01
"""The time between two looks, as a share of the time that the job has taken so far."""
_MAX_MOMENTS = 3


class FullMoment(NamedTuple):
    """A cluster at the moment when one of its places was fullest."""

    used_share: float
    time_ns: int
    cluster: Cluster


class FullestMoments:
    """Follows the pool, each volume and each drive of a node through a job."""

    def __init__(self, cluster: Cluster, now_ns: int) -> None:
        self._began_ns = now_ns
        self._next_ns = now_ns
        self._highest_shares = _used_shares(cluster)
        self._moments: dict[Hashable, FullMoment] = {}

    def look(self, cluster: Cluster, now_ns: int) -> None:
        """Call this whenever the simulation has moved on."""
        if now_ns < self._next_ns:
            return
        self._next_ns = now_ns + max(_MIN_STEP_NS, round(_STEP_SHARE * (now_ns - self._began_ns)))
        kept: Cluster | None = None
        for place, share in _used_shares(cluster).items():
            if share > self._highest_shares.get(place, 0.0) + _FULLER_SHARE:
                kept = kept or cluster.fork()
                self._highest_shares[place] = share
                self._moments[place] = FullMoment(share, now_ns, kept)

    def fuller_than(self, at_end: Cluster) -> list[FullMoment]:
        """Return the moments at which a place was fuller than at the job's end, the fullest first."""
        final_shares = _used_shares(at_end)
        by_time: dict[int, FullMoment] = {}
        for place, moment in sorted(self._moments.items(), key=lambda entry: -entry[1].used_share):
            if moment.used_share > final_shares.get(place, 0.0) + _FULLER_SHARE:
                by_time.setdefault(moment.time_ns, moment)
        return list(by_time.values())[:_MAX_MOMENTS]


def _used_shares(cluster: Cluster) -> dict[Hashable, float]:
    shares: dict[Hashable, float] = {}
    for volume in cluster.volumes.values():
        shares[volume.id] = volume.used_bytes / max(1, volume.size_bytes)
    for drive in cluster.node_drives.values():
        if drive.size_bytes and drive.free_bytes is not None:
            shares[drive.key] = 1.0 - drive.free_bytes / drive.size_bytes
    if cluster.pool.exists:
        pool = capacity(cluster.pool)
        shares["pool"] = pool.footprint_bytes / max(1, pool.raw_bytes)
    return shares
