"""A lab's performance data over time: `Figures` gives it as numpy columns, and `MetricsRecorder` collects it."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.rules.vms.vm_lookup import ambiguous_name_text, vms_called
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.run import advance_to
from hvgui.engine.state.world import Silent, World
from hvgui.lab.scenarios.toml_tables import suggestion_text
from hvgui.simulation.arguments import as_name, as_vm_reference
from hvgui.simulation.errors import NotInLabError, WrongRequestError

Columns = dict[str, NDArray[np.float64]]
MAX_VALUES = 4_000_000
"""Maximum values stored per lab (32 MB). Beyond that, every other sample is dropped and the interval doubles."""
_FIRST_STEP_SECONDS = 10
_WORTH_POSTPONING = 10
"""The fewest samples that are worth keeping a copy of the simulation for."""
_MAX_POSTPONED = 256
"""The most copies that are kept."""
_VM_COLUMNS = [name for name in MetricsSample.__struct_fields__ if name.startswith("vm_")]


class Figures:
    """Processor, memory, network and storage use of nodes and VMs, every ten seconds (less often in long runs).

    >>> from hvgui import Lab
    >>> lab = Lab.sample("article-lab-4")
    >>> lab.run(minutes=2)
    >>> lab.figures.node("NODE1")["cpu_share"].shape == lab.figures.times_seconds.shape
    True
    """

    def __init__(
        self,
        node_ids: dict[str, int],
        vm_ids: dict[str, int],
        samples: list[MetricsSample],
        vms: tuple[VirtualMachine, ...] = (),
    ) -> None:
        self._vms = vms
        self._node_ids = node_ids
        self._vm_ids = vm_ids
        self._samples = samples

    @property
    def times_seconds(self) -> NDArray[np.float64]:
        """The sample times, on the lab's clock."""
        return np.array([sample.time_ns for sample in self._samples], dtype=np.float64) / NANOSECONDS

    def node(self, name: str | Node) -> Columns:
        """Return a node's metrics by name: cpu_share, memory_bytes, sent_bytes_per_second ..."""
        return self._columns_of("node_", _id_of("node", name, self._node_ids))

    def vm(self, name: str | VirtualMachine) -> Columns:
        """Return a VM's metrics by name: cpu_share, memory_bytes, memory_demand_bytes, iops ..."""
        reference = as_vm_reference("name", name, self._vms)
        vms = vms_called(self._vms, reference)
        if len(vms) > 1:
            raise WrongRequestError(ambiguous_name_text(vms))
        if vms:
            return self._columns_of("vm_", vms[0].id)
        return self._columns_of("vm_", _id_of("VM", reference, self._vm_ids))

    def _columns_of(self, prefix: str, row: int) -> Columns:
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


def _id_of(kind: str, given: object, ids: dict[str, int]) -> int:
    name = as_name("name", given)
    if name not in ids:
        raise NotInLabError(f"The {kind} '{name}' wasn't found in this cluster; {suggestion_text(name, ids)}")
    return ids[name]


class _Postponed(NamedTuple):
    """Seconds whose samples haven't been taken yet, with the simulation as it was before them."""

    world: World
    last_tick: int

    def samples(self, step_seconds: int) -> int:
        return self.last_tick // step_seconds - self.world.guests.tick // step_seconds


class MetricsRecorder(Silent):
    """Stores a limited number of samples while a lab runs.

    Samples take longer than the simulation itself, and most programs never read them. So those of a long run are taken
    when they are first asked for, by repeating that run on a copy.
    """

    samples_at_once = 360
    """See SampleSink."""

    def __init__(self) -> None:
        self._samples: list[MetricsSample] = []
        self._postponed: list[_Postponed] = []
        self._step_seconds = _FIRST_STEP_SECONDS
        self._values_per_sample = 0
        self._is_postponing = False

    def fork(self) -> MetricsRecorder:
        """An independent copy."""
        copy = MetricsRecorder()
        copy._samples = self._samples.copy()
        copy._postponed = self._postponed.copy()
        copy._step_seconds = self._step_seconds
        copy._values_per_sample = self._values_per_sample
        return copy

    @property
    def samples(self) -> list[MetricsSample]:
        """All samples, oldest first."""
        while self._postponed:
            world, last_tick = self._postponed[0]
            repeated = MetricsRecorder()
            repeated._step_seconds = self._step_seconds
            advance_to(world.fork(), last_tick * NANOSECONDS, repeated)
            del self._postponed[0]
            self._samples += repeated._samples
            self._values_per_sample = max(self._values_per_sample, repeated._values_per_sample)
            self._thin_to(repeated._step_seconds)
            self._keep_limit()
        self._samples.sort(key=lambda sample: sample.time_ns)
        return self._samples

    @property
    def every_seconds(self) -> int:
        """The interval at which the engine should call `tick`. 0: never, while samples are postponed."""
        return 0 if self._is_postponing else self._step_seconds

    @contextmanager
    def postponing(self, world: World, until_ns: int) -> Iterator[None]:
        """Leave the samples for later while nothing but time changes the world, if there are many."""
        samples = (until_ns - world.now_ns) // NANOSECONDS // self._step_seconds
        if samples < _WORTH_POSTPONING or len(self._postponed) >= _MAX_POSTPONED:
            yield
            return
        self._values_per_sample = max(self._values_per_sample, len(_VM_COLUMNS) * world.cluster.vm_rows)
        before = world.fork()
        self._is_postponing = True
        before.drop_caches()
        try:
            yield
        finally:
            self._is_postponing = False
            self._postponed.append(_Postponed(before, world.guests.tick))
            self._keep_limit()

    def tick(self, world: World) -> None:
        """Take a sample if one is due."""
        if self.wants(world.now_ns):
            self.take(metrics_sample(world))

    def wants(self, now_ns: int) -> bool:
        """Return whether to record performance data of this second."""
        return not self._is_postponing and now_ns // NANOSECONDS % self._step_seconds == 0

    def take(self, sample: MetricsSample) -> None:
        """Keep a sample."""
        self.take_skipped([sample])

    def take_skipped(self, samples: list[MetricsSample]) -> None:
        """Keep the samples that the engine has calculated together for time that it skipped."""
        self._samples += [msgspec.structs.replace(sample, disks=None) for sample in samples]
        self._values_per_sample = _values_in(samples[-1])
        self._keep_limit()

    def _keep_limit(self) -> None:
        max_samples = max(2, MAX_VALUES // max(1, self._values_per_sample))
        while len(self._samples) + sum(run.samples(self._step_seconds) for run in self._postponed) > max_samples:
            self._thin_to(2 * self._step_seconds)

    def _thin_to(self, step_seconds: int) -> None:
        if step_seconds > self._step_seconds:
            self._step_seconds = step_seconds
            remaining = (sample for sample in self._samples if sample.time_ns // NANOSECONDS % step_seconds == 0)
            self._samples = list(map(_with_own_columns, remaining))
            self._postponed = [run for run in self._postponed if run.samples(step_seconds)]


def _with_own_columns(sample: MetricsSample) -> MetricsSample:
    """Return a sample with columns of its own. Samples that were calculated together keep each other in memory."""
    fields = msgspec.structs.asdict(sample).items()
    columns = {name: value.copy() for name, value in fields if isinstance(value, np.ndarray)}
    return msgspec.structs.replace(sample, **columns)


def _values_in(sample: MetricsSample) -> int:
    return sum(len(column) for column in msgspec.structs.astuple(sample) if isinstance(column, np.ndarray))
