"""The load of the storage around a job. A job keeps its own, because a large copy outlasts the window's history."""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Collection
from itertools import takewhile
from typing import TYPE_CHECKING

import numpy as np

from hvgui.cluster.results.metrics import DiskActivity
from hvgui.cluster.results.storage_load import LoadSeries, StorageLoad, read_storage_load
from hvgui.cluster.values.ids import SanId, VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.jobs.times import JobTimes
from hvgui.gui.measurements.history import history_of

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_MAX_POINTS = 1_200
_SECONDS_AROUND = 120.0
"""How long before and after a job the load is kept, at least."""
_SHARE_AFTER = 0.1


class StorageReadings:
    """The load of one SAN or pool, from a while before a job until a while after it."""

    def __init__(self, bridge: Bridge, times: JobTimes, san: SanId) -> None:
        self._bridge = bridge
        self._times = times
        self._san = san
        self._seconds: list[float] = []
        self._loads: list[StorageLoad] = []
        self._own_vms: Collection[VmId] = ()
        self._cluster = bridge.cluster
        self._history = history_of(bridge)
        self._series: LoadSeries | None = None
        """Kept until the next sample."""

    def collect(self, own_vms: Collection[VmId]) -> None:
        """Read the new samples."""
        if not self._bridge.is_in_past:
            self._forget_outdated(own_vms)
            self._read_new_samples()

    def series(self) -> LoadSeries:
        """Return the load up to the moment that is shown."""
        count = bisect_right(self._seconds, self._times.now_seconds)
        if self._series is None or len(self._series.loads) != count:
            self._series = LoadSeries(np.array(self._seconds[:count]), self._loads[:count])
        return self._series

    def _forget_outdated(self, own_vms: Collection[VmId]) -> None:
        valid_seconds = self._times.now_seconds  # An undo takes time back.
        if own_vms != self._own_vms:
            # Samples can come before the receipts which tell the job's new VMs.
            valid_seconds = min(valid_seconds, self._times.start_seconds)
        if self._times.began_ns is None and self._bridge.cluster is not self._cluster:
            valid_seconds = -math.inf  # This may be another branch.
        self._own_vms = own_vms
        self._cluster = self._bridge.cluster
        if self._seconds and self._seconds[-1] > valid_seconds:
            self._keep(slice(bisect_right(self._seconds, valid_seconds)))

    def _read_new_samples(self) -> None:
        times = self._times
        first_seconds = times.start_seconds - _SECONDS_AROUND
        read_seconds = self._seconds[-1] if self._seconds else first_seconds
        ended_seconds = math.inf if times.ended_ns is None else in_seconds(times.ended_ns)
        if read_seconds > ended_seconds + _SECONDS_AROUND + _SHARE_AFTER * (ended_seconds - times.start_seconds):
            return
        new_samples = list(takewhile(lambda sample: sample[0] > read_seconds, reversed(self._history.rings.disks)))
        for seconds, disks in reversed(new_samples):
            if isinstance(disks, DiskActivity) and seconds <= times.now_seconds and len(disks.lun_san):
                is_running = times.began_ns is not None and times.start_seconds <= seconds <= ended_seconds
                self._seconds.append(seconds)
                self._loads.append(read_storage_load(disks, self._san, self._own_vms, is_running=is_running))
                self._series = None
        if self._seconds and self._seconds[0] < first_seconds:
            self._keep(slice(bisect_left(self._seconds, first_seconds), None))
        if len(self._seconds) > _MAX_POINTS:
            self._keep(slice(None, None, 2))

    def _keep(self, points: slice) -> None:
        self._seconds = self._seconds[points]
        self._loads = self._loads[points]
        self._series = None
