"""Figures of a lab over time, as numpy columns."""

from __future__ import annotations

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.units import NANOSECONDS

Columns = dict[str, NDArray[np.float64]]
MAX_VALUES = 4_000_000
"""Maximum values stored per lab (32 MB). Beyond that, every other sample is dropped and the interval doubles."""
_FIRST_STEP_SECONDS = 10


class Figures:
    """Processor, memory, network and storage use of nodes and VMs, every ten seconds (less often in long runs).

    >>> from hvgui import Lab
    >>> lab = Lab.sample("article-lab")
    >>> lab.run(minutes=2)
    >>> lab.figures.node("NODE1")["cpu_share"].shape == lab.figures.times_seconds.shape
    True
    """

    def __init__(self, node_ids: dict[str, int], vm_ids: dict[str, int], samples: list[MetricsSample]) -> None:
        self._node_ids, self._vm_ids = node_ids, vm_ids
        self._samples = samples

    @property
    def times_seconds(self) -> NDArray[np.float64]:
        """The sample times, on the lab's clock."""
        return np.array([sample.time_ns for sample in self._samples], dtype=np.float64) / NANOSECONDS

    def node(self, name: str) -> Columns:
        """Return a node's metrics by name: cpu_share, memory_bytes, sent_bytes_per_second ..."""
        return self._of("node_", self._node_ids[name])

    def vm(self, name: str) -> Columns:
        """Return a VM's metrics by name: cpu_share, memory_bytes, memory_demand_bytes, iops ..."""
        return self._of("vm_", self._vm_ids[name])

    def _of(self, prefix: str, row: int) -> Columns:
        fields = [name for name in MetricsSample.__struct_fields__ if name.startswith(prefix)]
        return {name.removeprefix(prefix): self._column(name, row) for name in fields}

    def _column(self, field: str, row: int) -> NDArray[np.float64]:
        """Return one value per sample, with NaN where the object didn't exist yet."""
        columns = (getattr(sample, field) for sample in self._samples)
        return np.array([column[row] if row < len(column) else np.nan for column in columns], dtype=np.float64)

    def __repr__(self) -> str:
        return (
            f"Measurements of {len(self._node_ids)} nodes and {len(self._vm_ids)} VMs at {len(self._samples)} moments"
        )


class MetricsRecorder:
    """Stores a limited number of samples while a lab runs."""

    def __init__(self) -> None:
        self.samples: list[MetricsSample] = []
        self._step_seconds = _FIRST_STEP_SECONDS

    def fork(self) -> MetricsRecorder:
        """An independent copy."""
        copy = MetricsRecorder()
        copy.samples, copy._step_seconds = self.samples.copy(), self._step_seconds
        return copy

    def wants(self, now_ns: int) -> bool:
        """Return whether to record performance data of this second."""
        return now_ns // NANOSECONDS % self._step_seconds == 0

    def take(self, sample: MetricsSample) -> None:
        """Keep a sample."""
        self.samples.append(msgspec.structs.replace(sample, disks=None))
        if len(self.samples) * _values_in(sample) > MAX_VALUES and len(self.samples) > 2:
            self._step_seconds *= 2
            step_ns = self._step_seconds * NANOSECONDS
            self.samples = [one for one in self.samples if one.time_ns // NANOSECONDS * NANOSECONDS % step_ns == 0]


def _values_in(sample: MetricsSample) -> int:
    return sum(len(column) for column in msgspec.structs.astuple(sample) if isinstance(column, np.ndarray))
