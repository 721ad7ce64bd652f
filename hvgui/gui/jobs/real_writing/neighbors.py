"""The polled latencies of the other VMs on the storage that a real job writes to."""

from collections.abc import Collection, Mapping
from math import inf, isnan, nan
from statistics import fmean, median

import numpy as np

from hvgui.cluster.results.metrics import Column
from hvgui.cluster.values.ids import VmId


class NeighborWait:
    """The mean latency of the neighbors in each poll. The window's own history is too short for a long job."""

    def __init__(self, began_seconds: float) -> None:
        self.has_neighbors = True
        self.newest: Mapping[VmId, float] = {}
        """The latencies in the last poll. A VM without any disk operation has none."""
        self._began_seconds = began_seconds
        self._times_seconds: list[float] = []
        self._means_seconds: list[float] = []
        self._means_before: list[float] = []

    @property
    def polled_seconds(self) -> float:
        """The moment of the last poll."""
        return self._times_seconds[-1] if self._times_seconds else -inf

    @property
    def usual_seconds(self) -> float | None:
        """The latency before the job. None: it wasn't measured."""
        return median(self._means_before) if self._means_before else None

    def add_poll(self, seconds: float, latencies: Mapping[VmId, float], neighbors: Collection[VmId]) -> None:
        """Note the latencies of all VMs in a poll."""
        self.has_neighbors = bool(neighbors)
        self.newest = {vm: latencies[vm] for vm in neighbors if latencies.get(vm, 0.0) > 0.0}
        mean_seconds = fmean(self.newest.values()) if self.newest else nan
        self._times_seconds.append(seconds)
        self._means_seconds.append(mean_seconds)
        if seconds <= self._began_seconds and not isnan(mean_seconds):
            self._means_before.append(mean_seconds)

    @property
    def worst_seconds(self) -> float | None:
        """The highest mean since the job began. None: nothing was measured."""
        polls = zip(self._times_seconds, self._means_seconds, strict=True)
        return max((mean for seconds, mean in polls if seconds > self._began_seconds and not isnan(mean)), default=None)

    def line(self) -> tuple[Column, Column]:
        """Return the moments and the means. NaN: nothing was measured."""
        return np.array(self._times_seconds), np.array(self._means_seconds)
