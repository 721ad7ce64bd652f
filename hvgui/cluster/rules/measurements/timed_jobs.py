"""What the jobs that were timed on a real cluster say about the next one on the same route.

The CSVs of an inventory may be on different arrays, and an array may skip zeros but not copies. So a job says nothing
about another route.
"""

from __future__ import annotations

from collections.abc import Iterable
from statistics import median
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import San, StorageJob, StorageRoute, TimedJob, VirtualDisk
from hvgui.cluster.rules.measurements.copy_speeds import san_of
from hvgui.cluster.rules.storage.offloading import Offload
from hvgui.cluster.values.units import GIB

MIN_TIMED_BYTES = GIB
"""A smaller job mostly measures a cache."""
MIN_TIMED_SECONDS = 10.0
"""A shorter job is mostly overhead, so it says nothing about one of another size."""
_SIMILAR_SIZE_FACTOR = 4.0
_SHORTEST_SHARE, _LONGEST_SHARE = 0.7, 1.75
"""How the next job's time relates to that of an earlier one, scaled to its size. An estimate."""
_OTHER_SIZE_MARGIN = 1.75
"""Both ends lie so much further out if no job had a similar size. An estimate."""
_NEWEST_COUNT = 5
_MAX_KEPT = 100
_MAX_BANDWIDTH_SHARE = 0.25
"""The simulated traffic stays below this, so that an assumed bandwidth doesn't hold up a job that was faster."""


class TimedPace(NamedTuple):
    """The bytes per second that earlier jobs suggest."""

    slow: float
    usual: float
    fast: float
    max_traffic: float

    def as_offload(self, times_sent: float) -> Offload:
        """Return what makes a simulated job as fast as usual. `times_sent`: how often each byte travels."""
        bytes_per_second = self.usual * times_sent
        traffic = min(bytes_per_second, self.max_traffic)
        return Offload(bytes_per_second / traffic, traffic)


def route_of(
    cluster: Cluster, job: StorageJob, file: VirtualDisk, originals: Iterable[VirtualDisk]
) -> StorageRoute | None:
    """Return the route on which a file is written. None: it or one of its originals isn't on a volume."""
    sources = set()
    for original in originals:
        if original.volume not in cluster.volumes:
            return None
        sources.add(cluster.volumes[original.volume].name)
    if file.volume not in cluster.volumes:
        return None
    return StorageRoute(job, cluster.volumes[file.volume].name, ", ".join(sorted(sources)))


def pace_of(cluster: Cluster, file: VirtualDisk, route: StorageRoute | None, job_bytes: int) -> TimedPace | None:
    """Return how fast a job of `job_bytes` in all writes one of its files. None: no timed job tells."""
    san = san_of(cluster, file)
    if san is None:
        return None
    on_route = [job for job in san.timed_jobs if job.route == route]
    jobs = [job for job in on_route if _is_similar(job.size_bytes, job_bytes)]
    margin = 1.0
    if not jobs:
        jobs = [job for job in on_route if job.seconds >= MIN_TIMED_SECONDS]
        margin = _OTHER_SIZE_MARGIN
    if not jobs:
        return None
    speeds = [job.bytes_per_second for job in jobs[-_NEWEST_COUNT:]]
    slow = min(speeds) / _LONGEST_SHARE / margin
    fast = max(speeds) / _SHORTEST_SHARE * margin
    return TimedPace(slow, median(speeds), fast, _MAX_BANDWIDTH_SHARE * san.bytes_per_second)


def _is_similar(one_bytes: int, other_bytes: int) -> bool:
    return max(one_bytes, other_bytes) <= _SIMILAR_SIZE_FACTOR * min(one_bytes, other_bytes)


def san_with_job(san: San, job: TimedJob) -> San:
    """Return a storage system with a timed job, unless it has that one already."""
    if job in san.timed_jobs:
        return san
    return replace(san, timed_jobs=(*san.timed_jobs, job)[-_MAX_KEPT:])


def with_timed_jobs(record: ClusterRecord, jobs: Iterable[TimedJob]) -> ClusterRecord:
    """Return the cluster with those of the jobs that it lacks and whose volume it has, or else itself."""
    san_by_lun = {lun.id: lun.san for lun in record.luns}
    san_by_volume = {volume.name: san_by_lun[volume.lun] for volume in record.volumes}
    sans = {san.id: san for san in record.sans}
    for job in jobs:
        if (san_id := san_by_volume.get(job.route.volume)) is not None:
            sans[san_id] = san_with_job(sans[san_id], job)
    if tuple(sans.values()) == record.sans:
        return record
    return replace(record, sans=tuple(sans.values()))
