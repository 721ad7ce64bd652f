"""The SANs and pools that a job shares with guests, and their load, for its graphs."""

from collections.abc import Iterable
from typing import Any, NamedTuple

from hvgui.cluster.records.storage import San
from hvgui.cluster.results.storage_load import LoadSeries, StorageLoad, rank_by_harm
from hvgui.cluster.rules.storage import neighbors
from hvgui.cluster.rules.storage.neighbors import lun_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.gui.jobs.job import Job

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


def is_load_known(job: Job[Any], place: StoragePlace | None) -> bool:
    """Return whether the job is simulated, and the traffic and latency of a place rest on a known speed."""
    return job.backend.is_simulated and neighbors.is_load_known(job.cluster, place)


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
