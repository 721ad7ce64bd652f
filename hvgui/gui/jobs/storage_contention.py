"""The other VMs that wait for their disks while a job writes. All volumes and LUNs of a SAN slow down together."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import Any, NamedTuple

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Lun
from hvgui.cluster.results.brief import Figure
from hvgui.cluster.results.metrics import DiskActivity
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.measurements.copy_speeds import san_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import LunId, VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.views import measured_line
from hvgui.gui.model.labels.figures import is_latency_assumed
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.core.request import vm_name

_NOTICEABLY_SLOWER = 1.5
"""Our own limit: the guests' changing loads alone rarely raise the latency by this factor within minutes."""


class SharedStorage(NamedTuple):
    """A SAN or a volume, all of whose VMs wait equally long."""

    name: str
    latency_metric: tuple[str, int]
    luns: tuple[LunId, ...]


def lun_of(cluster: Cluster, place: StoragePlace | None) -> Lun | None:
    """Return the LUN of a place. None: it's a node's own disk, or is gone."""
    if place is None:
        return None
    if place.volume in cluster.volumes:
        return cluster.luns[cluster.volumes[place.volume].lun]
    if place.lun in cluster.luns:
        return cluster.luns[place.lun]
    return None


def is_load_known(job: Job[Any], place: StoragePlace | None) -> bool:
    """Return whether the simulated traffic and latency of a place rest on a known speed."""
    if not job.backend.is_simulated:
        return False
    lun = lun_of(job.cluster, place)
    if lun is None:
        return not is_imported(job.cluster)
    san = job.cluster.sans[lun.san]
    # Earlier jobs only pace this one. Whether they were slow because the storage was saturated isn't known.
    if san.copy_speeds or san.timed_jobs:
        return False
    return source_of(job.cluster, Input.STORAGE_SPEED, lun).is_known


def storage_around(cluster: Cluster, place: StoragePlace | None) -> Iterator[SharedStorage]:
    """Yield the SAN of a place, and then its volume. Redirected access can slow a volume while its SAN is idle."""
    lun = lun_of(cluster, place)
    if place is None or lun is None:
        return
    luns = tuple(other.id for other in cluster.luns.values() if other.san == lun.san)
    yield SharedStorage(cluster.sans[lun.san].name, ("lun_latency_seconds", lun.id), luns)
    if place.volume is not None:
        yield SharedStorage(place.name_in(cluster), ("volume_latency_seconds", place.volume), (lun.id,))


def slowed_storage(job: Job[Any], *places: StoragePlace | None) -> list[SharedStorage]:
    """Return what a job in these places slows down for other VMs."""
    by_name: dict[str, SharedStorage] = {}
    for place in places:
        if not is_load_known(job, place):
            continue
        for storage in storage_around(job.cluster, place):
            if storage.name in by_name or _gets_slower(job, storage):
                by_name.setdefault(storage.name, storage)
                break
    return [storage for storage in by_name.values() if other_vm_count(job, [storage])]


def _gets_slower(job: Job[Any], storage: SharedStorage) -> bool:
    _, latencies = job.forecast.line(storage.latency_metric)
    if not len(latencies) and job.phase is not JobPhase.DRAFTING:
        times, latencies = measured_line(job, storage.latency_metric)
        until_seconds = in_seconds(job.times.ended_ns or job.bridge.time_ns)
        first = max(0, int(np.searchsorted(times, job.times.start_seconds)) - 1)
        latencies = latencies[first : np.searchsorted(times, until_seconds)]
    latencies = latencies[latencies > 0.0]  # 0 stands for storage that no node can access.
    return bool(len(latencies) and latencies.max() > _NOTICEABLY_SLOWER * latencies.min())


def other_vm_count(job: Job[Any], storages: Sequence[SharedStorage]) -> int:
    """Return how many VMs read or write there, besides the job's own."""
    return len(_other_vms(job, storages))


def _other_vms(job: Job[Any], storages: Sequence[SharedStorage]) -> frozenset[int]:
    sample = job.bridge.latest
    if sample is None or not isinstance(sample.disks, DiskActivity):
        return frozenset()
    return _busy_vms(sample.disks, tuple(lun for storage in storages for lun in storage.luns)) - job.own_vms


@lru_cache(maxsize=4)
def _busy_vms(disks: DiskActivity, luns: tuple[LunId, ...]) -> frozenset[int]:
    """The graph and the answer ask several times for each frame, and a sample lasts for ten frames."""
    is_there = np.isin(disks.entry_lun, luns)
    is_busy = disks.entry_bytes_per_second > 0.0
    return frozenset(disks.entry_vm[is_there & is_busy].tolist())


def usual_latency_seconds(job: Job[Any], storage: SharedStorage) -> float | None:
    """Return how long an operation took before the job. None: that wasn't measured."""
    times, latencies = measured_line(job, storage.latency_metric)
    before = latencies[(times < job.times.start_seconds) & (latencies > 0.0)]
    if not len(before):
        return None
    # An earlier job may have taken most of that time.
    return float(before[before <= _NOTICEABLY_SLOWER * before.min()].mean())


def _is_writing(job: Job[Any]) -> bool:
    return job.phase.is_active and job.readings.storage_traffic.last_value > 0.0


def slowed_text(job: Job[Any], *places: StoragePlace | None) -> str:
    """Return the sentence on the other VMs that will wait, or wait now. Empty if none do."""
    is_planned = job.phase is JobPhase.DRAFTING and job.forecast.is_current
    if not is_planned and not _is_writing(job):
        return ""
    if is_planned and job.time_range is not None and any(_may_slow_others(job, place) for place in places):
        return tr("It may slow down other VMs.")
    vms = _other_vms(job, slowed_storage(job, *places))
    if not vms:
        return ""
    name = vm_name(job.cluster, VmId(min(vms)))
    if is_planned:
        return counted(
            len(vms), "Meanwhile, {vm} has slower disks.", "Meanwhile, {count} VMs have slower disks.", vm=name
        )
    return counted(
        len(vms),
        "{vm} has slower disks until this is done.",
        "{count} VMs have slower disks until this is done.",
        vm=name,
    )


def _may_slow_others(job: Job[Any], place: StoragePlace | None) -> bool:
    """Return whether other VMs run on the storage system of a place, and its load can't be forecast."""
    lun = lun_of(job.cluster, place)
    if lun is None or is_load_known(job, place):
        return False
    others = (vm for vm in job.cluster.vms.values() if vm.is_running and vm.id not in job.own_vms)
    sans = (san_of(job.cluster, disk) for vm in others for disk in vm.disks)
    return any(san is not None and san.id == lun.san for san in sans)


def wait_figures(job: Job[Any], *places: StoragePlace | None) -> Iterator[Figure]:
    """Yield how long the other VMs wait for an operation while the job writes."""
    if not _is_writing(job):
        return
    for storage in slowed_storage(job, *places)[:1]:
        _, latencies = measured_line(job, storage.latency_metric)
        if len(latencies) and latencies[-1] > 0.0:
            label = marked(tr("others wait"), is_latency_assumed(job.cluster))
            yield Figure(Quantity.LATENCY.text_of(float(latencies[-1])), label)
