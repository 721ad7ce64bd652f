"""What a job does to a volume: its free space, and how long its VMs wait for their disks."""

from __future__ import annotations

from collections.abc import Callable, Collection

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.volume_space import StoragePlace, place_size
from hvgui.cluster.values.ids import VmId
from hvgui.gui.graphs.plot import Line
from hvgui.gui.style.translate import counted

StorageMetric = tuple[str, int]
"""A column of the samples, and the ID of a volume or LUN."""
ForecastLines = Callable[[StorageMetric], Line]

_NOTICEABLY_SLOWER = 1.5
"""Our own limit: the guests' changing loads alone rarely raise the latency by this factor within minutes."""


def free_space_metric(cluster: Cluster, place: StoragePlace) -> StorageMetric | None:
    """Return None unless it's a volume whose size is known."""
    if place.volume is None or place_size(cluster, place) is None:
        return None
    return ("volume_free_bytes", place.volume)


def latency_metric(place: StoragePlace) -> StorageMetric | None:
    """Return None for a local disk."""
    if place.volume is not None:
        return ("volume_latency_seconds", place.volume)
    if place.lun is not None:
        return ("lun_latency_seconds", place.lun)
    return None


def effect_metrics(cluster: Cluster, place: StoragePlace) -> tuple[StorageMetric, ...]:
    """Return what a preview has to record for the dashed lines."""
    return tuple(filter(None, (free_space_metric(cluster, place), latency_metric(place))))


def slowed_vm_count(cluster: Cluster, place: StoragePlace, line_of: ForecastLines, own: Collection[VmId] = ()) -> int:
    """Return how many running VMs in a place, besides the job's `own`, will wait noticeably longer for their disks."""
    metric = latency_metric(place)
    if metric is None:
        return 0
    _, latencies = line_of(metric)
    if not len(latencies) or latencies.max() <= _NOTICEABLY_SLOWER * latencies.min():
        return 0
    return sum(cluster.vms[vm].is_running for vm in place.vms_in(cluster) if vm not in own)


def slowed_vms_text(cluster: Cluster, place: StoragePlace, line_of: ForecastLines, own: Collection[VmId] = ()) -> str:
    """Return the sentence on the other VMs that will notice the job. Empty if none will."""
    count = slowed_vm_count(cluster, place, line_of, own)
    if not count:
        return ""
    return counted(
        count, "Meanwhile, another VM's disks are slower.", "Meanwhile, the disks of {count} other VMs are slower."
    )


def without_outages(latency: Line) -> Line:
    """Return a latency with gaps where it's 0. That stands for storage that no node can access, not for a fast one."""
    times, seconds = latency
    return times, np.where(seconds > 0.0, seconds, np.nan)
