"""The other VMs that wait for their disks while a job writes: those that share a busy SAN, pool or path with it."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Lun, San
from hvgui.cluster.results.storage_load import LoadSeries, StorageLoad, rank_by_harm
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.measurements.copy_speeds import san_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.figures import is_latency_assumed
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.core.request import vm_name

_NO_LOAD = LoadSeries()


class SharedStorage(NamedTuple):
    """A SAN or pool that a job shares with guests."""

    san: San
    past: LoadSeries
    forecast: LoadSeries
    """The load from the start of the job's forecast, which is second 0. It's empty once the job has ended."""

    @property
    def worst(self) -> StorageLoad | None:
        """The load at the job's worst moment. None: nothing is known yet."""
        return max(filter(None, (self.forecast.worst, self.past.worst)), key=rank_by_harm, default=None)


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


def find_shared_storage(job: Job[Any], *places: StoragePlace | None) -> list[SharedStorage]:
    """Return the SANs and pools of these places, as far as their load is known."""
    luns = (lun_of(job.cluster, place) for place in places if is_load_known(job, place))
    forecasts = {}
    if job.forecast.preview is not None and not job.phase.is_over:
        forecasts = job.forecast.preview.storage_loads
    storages = []
    for san in dict.fromkeys(lun.san for lun in luns if lun is not None):
        past = job.readings.read_load(san, job.own_vms)
        storages.append(SharedStorage(job.cluster.sans[san], past, forecasts.get(san, _NO_LOAD)))
    return storages


def slowed_vm_bits(loads: Iterable[StorageLoad | None]) -> int:
    """Return a bit for each VM that is slowed. One with disks on two SANs counts once."""
    bits = 0
    for load in filter(None, loads):
        bits |= load.slowed_vm_bits
    return bits


def _is_writing(job: Job[Any]) -> bool:
    return job.phase.is_active and job.readings.storage_traffic.last_value > 0.0


def slowed_text(job: Job[Any], *places: StoragePlace | None) -> str:
    """Return the sentence on the other VMs that will wait, or wait now. Empty if none do."""
    is_planned = job.phase is JobPhase.DRAFTING and job.forecast.is_current
    if not is_planned and not _is_writing(job):
        return ""
    takes_time = not is_planned or job.time_range is not None
    if takes_time and any(_may_slow_others(job, place) for place in places):
        return tr("It may slow down other VMs." if is_planned else "Other VMs on this storage may be slower now.")
    storages = find_shared_storage(job, *places)
    if is_planned:
        loads = [storage.forecast.worst for storage in storages]
    else:
        loads = [storage.past.loads[-1] for storage in storages if storage.past.loads]
    bits = slowed_vm_bits(loads)
    if not bits:
        return ""
    worst = max(filter(None, loads), key=rank_by_harm)
    low_seconds, high_seconds = worst.range_seconds
    if is_planned:
        high_seconds = job.steady.hold("longest wait", high_seconds)
        low_seconds = min(high_seconds, job.steady.hold("shortest wait", low_seconds))
    name = vm_name(job.cluster, VmId(bits.bit_length() - 1))
    sentence = describe_longer_wait(bits.bit_count(), name, (low_seconds, high_seconds), worst.usual_seconds)
    return marked(sentence, is_latency_assumed(job.cluster))


def describe_longer_wait(count: int, name: str, range_seconds: tuple[float, float], usual_seconds: float) -> str:
    """Return the sentence on the slowed VMs. It has no figures if rounding would make them equal."""
    low_seconds, high_seconds = range_seconds
    usual = format_wait(usual_seconds)
    if high_seconds <= usual_seconds or format_wait(high_seconds) == usual:
        return counted(
            count, "{vm} waits slightly longer per I/O.", "{count} VMs wait slightly longer per I/O.", vm=name
        )
    one = "{vm} waits an estimated {wait} per I/O, not {usual}."
    several = "{count} VMs wait an estimated {wait} per I/O, not {usual}."
    return counted(count, one, several, vm=name, wait=format_wait_range(low_seconds, high_seconds), usual=usual)


def format_wait(seconds: float) -> str:
    """Format an estimated latency in round figures: `0.3 ms`, `19 ms`."""
    return f"{_round_milliseconds(seconds)} ms"


def format_wait_range(low_seconds: float, high_seconds: float) -> str:
    """Format the range of an estimated latency: `0.9 to 9 ms`."""
    if _round_milliseconds(low_seconds) == _round_milliseconds(high_seconds):
        return format_wait(high_seconds)
    return tr("{low} to {high}", low=_round_milliseconds(low_seconds), high=format_wait(high_seconds))


def _round_milliseconds(seconds: float) -> str:
    milliseconds = 1000 * seconds
    digits = 1 if milliseconds < 10 else 2
    rounded = float(f"{milliseconds:.{digits}g}")
    return f"{rounded:,.12g}"


def _may_slow_others(job: Job[Any], place: StoragePlace | None) -> bool:
    """Return whether other VMs run on the storage system of a place, and its load can't be forecast."""
    lun = lun_of(job.cluster, place)
    if lun is None or is_load_known(job, place):
        return False
    others = (vm for vm in job.cluster.vms.values() if vm.is_running and vm.id not in job.own_vms)
    sans = (san_of(job.cluster, disk) for vm in others for disk in vm.disks)
    return any(san is not None and san.id == lun.san for san in sans)
