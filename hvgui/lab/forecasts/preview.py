"""Makes requests on a copy of the simulation and records performance data, for the dashed lines of live graphs."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping

import msgspec
import numpy as np

from hvgui.cluster.assessment import Assessment
from hvgui.cluster.events import Event
from hvgui.cluster.ids import TaskId, VmId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.metrics import Column, MetricsSample, MigrationProgress
from hvgui.cluster.storage import Slot
from hvgui.cluster.tasks import Phase, Task, TaskKind
from hvgui.cluster.units import in_seconds, nanoseconds
from hvgui.engine import run
from hvgui.engine.figures.observe import metrics_sample
from hvgui.engine.figures.progress import migration_progress
from hvgui.engine.saving import checkpoint
from hvgui.engine.state.sink import Recorder
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.consequences import consequences
from hvgui.requests.problems import Problem
from hvgui.requests.request import Request


class DiskMetric(msgspec.Struct, frozen=True):
    """The bytes per second that some disks of a VM read and write together."""

    vm: VmId
    slots: tuple[Slot, ...]

    def value_in(self, rates: Mapping[Slot, float]) -> float:
        """Return the sum, given what `DiskActivity.of` returns for the VM."""
        return sum(rates.get(slot, 0.0) for slot in self.slots)


Metric = tuple[str, int] | DiskMetric
"""The name of a column of `MetricsSample` and a row of it, such as `("vm_memory_bytes", vm.id)`, or disks."""

MAX_WORK_SECONDS = 6.0
"""Processor time after which a preview returns its partial result."""
_HORIZON_SECONDS = 86_400.0
_MAX_POINTS = 600
"""A longer preview keeps every second point, then every fourth, because a sample costs more than the simulation."""


class PreviewQuestion(msgspec.Struct, frozen=True):
    """Requests that are made at once, in this order, and what to record. Without requests, time just passes."""

    requests: tuple[Request, ...]
    metrics: tuple[Metric, ...]
    vms: tuple[VmId, ...] = ()
    """The VMs whose records are returned, besides new ones."""
    min_seconds: float = 60.0
    seconds_after: float = 10.0
    """How long the recording continues after the requests are complete."""
    migrating: VmId | None = None
    """A VM whose migration is recorded and followed to its end, even if it began before."""
    then: tuple[Request, ...] = ()
    """Requests that are made when the first ones are complete, such as a change that needs a VM off."""
    assesses: bool = False
    """Whether the answer says what the requests make worse."""


class Preview(msgspec.Struct, frozen=True, eq=False):
    """What happened on the copy. The lab itself does the same if the requests are made at `asked_ns`."""

    asked_ns: int
    refusals: tuple[Problem, ...]
    """Why a request was refused. The rest is empty then."""
    seconds: Column
    """The times of the points, counted from `asked_ns`."""
    values: dict[Metric, Column]
    """0 while an object doesn't exist."""
    duration_seconds: float | None = None
    """Until the last request was complete. None: the preview ended before that."""
    tasks: tuple[Task, ...] = ()
    """The tasks of the requests that have ended."""
    events: tuple[Event, ...] = ()
    vms: tuple[VirtualMachine, ...] = ()
    """The VMs of the question and all new ones, as they are at the end."""
    progress: tuple[MigrationProgress, ...] = ()
    """The progress of the `migrating` VM at each point."""
    phases: tuple[tuple[Phase, int], ...] = ()
    """The phases that its task entered, with their times in nanoseconds."""
    consequences: Assessment = Assessment()
    """What is worse once the requests are complete, if the question `assesses`."""


class _Recording(Recorder):
    def __init__(self, metrics: tuple[Metric, ...]) -> None:
        super().__init__()
        self._metrics = metrics
        self._ticks, self._stride = 0, 1
        self.times_ns: list[int] = []
        self.rows: list[list[float]] = []
        self.migration: Task | None = None
        self.progress: list[MigrationProgress] = []
        self.phases: list[tuple[Phase, int]] = []

    def note_phase(self, world: World) -> None:
        task = world.cluster.tasks.get(self.migration.id) if self.migration is not None else None
        if task is not None and self.migration is not None and task.phase is not self.migration.phase:
            self.migration = task
            self.phases.append((task.phase, world.now_ns))

    def tick(self, world: World) -> None:
        self._ticks += 1
        if self._ticks % self._stride == 0:
            self.take(world)
        if len(self.rows) > _MAX_POINTS:
            self.times_ns, self.rows, self._stride = self.times_ns[::2], self.rows[::2], 2 * self._stride

    def take(self, world: World) -> None:
        sample = metrics_sample(world)
        self.times_ns.append(world.now_ns)
        if self.migration is not None:
            self.progress += migration_progress(world, self.migration.id)
        self.rows.append([_value(sample, metric) for metric in self._metrics])


def _value(sample: MetricsSample, metric: Metric) -> float:
    if isinstance(metric, DiskMetric):
        return 0.0 if sample.disks is None else metric.value_in(sample.disks.of(metric.vm))
    column, row = getattr(sample, metric[0]), metric[1]
    return float(column[row]) if row < len(column) else 0.0


def preview_from(data: bytes, tell: Callable[[float], None], *, question: PreviewQuestion) -> Preview:
    """Return the preview for a saved state."""
    return preview(checkpoint.restore(data), question, lambda: tell(0.0))


def preview(
    fork: World,
    question: PreviewQuestion,
    pause: Callable[[], None] = lambda: None,
    clock: Callable[[], float] = time.thread_time,
) -> Preview:
    """Make the requests in `fork`, which is changed, and follow them to their end. `pause` is called between steps."""
    asked_ns, deadline, before = fork.now_ns, clock() + MAX_WORK_SECONDS, set(fork.cluster.vms)
    at_first = fork.cluster.fork() if question.assesses else None
    recording = _Recording(question.metrics)
    recording.take(fork)
    begun: set[TaskId] = set()

    def refusal_of(requests: tuple[Request, ...]) -> Preview | None:
        """Make requests until one is refused."""
        for request in requests:
            outcome = run.apply(fork, request, recording)
            if not outcome.accepted:
                return Preview(asked_ns, outcome.problems, np.zeros(0), {one: np.zeros(0) for one in question.metrics})
            begun.update(one for one in (outcome.task, outcome.operation) if one is not None)
        return None

    if refusal := refusal_of(question.requests):
        return refusal
    vm = fork.cluster.vms.get(question.migrating) if question.migrating is not None else None
    if vm is not None and vm.task in fork.cluster.tasks:
        recording.migration = fork.cluster.tasks[vm.task]
        begun.add(vm.task)

    new = fork.cluster.vms.keys() - before

    def is_complete() -> bool:
        # The start of a new VM follows its import as a task of its own.
        begun.update(task.id for task in fork.cluster.tasks.values() if task.vm in new and task.kind is TaskKind.START)
        return begun.isdisjoint(fork.cluster.tasks) and all(
            one.id not in begun for one in fork.cluster.operations.running
        )

    def is_late() -> bool:
        pause()
        recording.note_phase(fork)
        return clock() >= deadline

    def complete() -> None:
        if not is_complete():
            horizon_ns = asked_ns + nanoseconds(_HORIZON_SECONDS)
            run.advance_to(fork, horizon_ns, recording, lambda: is_late() or is_complete())

    complete()
    if question.then and is_complete():
        if refusal := refusal_of(question.then):
            return refusal
        complete()
    duration_seconds = in_seconds(fork.now_ns - asked_ns) if is_complete() else None
    worse = Assessment() if at_first is None else consequences(at_first, fork)
    if duration_seconds is not None:
        whole_seconds = max(question.min_seconds, duration_seconds + question.seconds_after)
        run.advance_to(fork, asked_ns + nanoseconds(whole_seconds), recording, is_late)
    return Preview(
        asked_ns,
        (),
        (np.array(recording.times_ns) - asked_ns) / 1e9,
        dict(zip(question.metrics, np.array(recording.rows).T, strict=True)),
        duration_seconds,
        tuple(task for task in recording.tasks if task.id in begun),
        tuple(recording.events),
        tuple(vm for vm in fork.cluster.vms.values() if vm.id in question.vms or vm.id not in before),
        progress=tuple(recording.progress),
        phases=tuple(recording.phases),
        consequences=worse,
    )
