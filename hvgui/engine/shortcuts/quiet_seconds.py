"""Jumps over the whole seconds in which nothing happens, which are nearly all seconds of a day.

Everything that acts on whole seconds is a `PeriodicWork` in the table of `run`. Each says when it may next affect
anything else, and time jumps to the earliest of these seconds. What only adds up until then (memory, samples of loads,
the sizes of disk files, the work of guests that migrate) is entered for the whole stretch.

Caches: nothing of its own.
Compared with a world that calculates every second in: tests/engine/shortcuts/test_quiet_seconds.py.
"""

import enum
from collections.abc import Callable, Sequence
from operator import attrgetter
from typing import NamedTuple, Protocol, cast

from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.shortcuts import skipped_metrics
from hvgui.engine.shortcuts.fast_world import FastWorld
from hvgui.engine.state.world import Silent, Sink, World


class DueOrder(enum.IntEnum):
    """When a `next_due` is called. Those that calculate ahead come late, so that they know how far."""

    EARLY = enum.auto()
    LATE = enum.auto()
    LAST = enum.auto()


class PeriodicWork(NamedTuple):
    """Something that the cluster does on whole seconds."""

    tick: Callable[[World], None]
    """The rule: what happens in one second."""
    next_due: Callable[[FastWorld, int], int]
    """Returns the next second, up to the given one, in which `tick` may affect anything else."""
    skip_to: Callable[[FastWorld, int], None] | None = None
    """Enters what adds up before a second that `next_due` has allowed. None: nothing does."""
    fast_tick: Callable[[FastWorld], None] | None = None
    """Has the same result as `tick`, sooner. None: `tick` is fast enough."""
    due_order: DueOrder = DueOrder.EARLY


class SampleSink(Protocol):
    """A sink that only wants `metrics_sample` of its `every_seconds`. Time needn't stop for those."""

    @property
    def samples_at_once(self) -> int:
        """Return how many samples it accepts in one call of `take_skipped`. 0: `tick` is called for each."""

    def take_skipped(self, samples: list[MetricsSample]) -> None:
        """Called instead of `tick` with the samples of seconds that were jumped over, oldest first."""


class QuietSeconds:
    """Does the periodic work of a fast world."""

    def __init__(self, table: Sequence[PeriodicWork]) -> None:
        self._ticks = [work.fast_tick or work.tick for work in table]
        self._next_dues = [work.next_due for work in sorted(table, key=attrgetter("due_order"))]
        self._skips = [work.skip_to for work in table if work.skip_to is not None]

    def tick(self, world: FastWorld) -> None:
        """Do the work of the present second."""
        for tick in self._ticks:
            tick(world)

    def skip(self, world: FastWorld, latest_ns: int, sink: Sink, *, may_be_stopped: bool) -> tuple[int, bool]:
        """Jump over quiet seconds. Returns the second to stop at, by `latest_ns`, and whether it needs a `tick`."""
        following = world.guests.tick + 1
        latest = latest_ns // NANOSECONDS
        if latest == following or world.undelivered_events or world.pending.has_consequences:
            return following, True
        if not world.procedures:
            return self._skip_idle_seconds(world, latest, sink, may_be_stopped=may_be_stopped), True
        if not _ignores_progress(sink, may_be_stopped=may_be_stopped):
            return following, True
        if every_seconds := _watched_every_seconds(sink, may_be_stopped=may_be_stopped):
            latest = min(latest, world.next_multiple(every_seconds))
        # Time stops before each step of a task, mostly in a second that is as quiet as those before it.
        due = self._first_due(world, latest + 1)
        self._skip_to(world, due)
        return min(due, latest), due <= latest

    def _skip_idle_seconds(self, world: FastWorld, latest: int, sink: Sink, *, may_be_stopped: bool) -> int:
        """Jump while no task is in progress, and give a `SampleSink` the samples on the way."""
        every_seconds = _watched_every_seconds(sink, may_be_stopped=may_be_stopped)
        if every_seconds:
            sample_count = getattr(sink, "samples_at_once", 0)
            if sample_count:
                sample_count = min(sample_count, skipped_metrics.most_samples(world))
            latest = min(latest, world.next_multiple(every_seconds) + sample_count * every_seconds)
        due = self._first_due(world, latest)
        if every_seconds and (watched := range(world.next_multiple(every_seconds), due, every_seconds)):
            cast("SampleSink", sink).take_skipped(skipped_metrics.samples_in(world, watched))
        self._skip_to(world, due)
        return due

    def _first_due(self, world: FastWorld, latest: int) -> int:
        """Return the next second, up to `latest`, in which any periodic work may affect anything else."""
        following = world.guests.tick + 1
        for next_due in self._next_dues:
            if latest == following:
                break
            latest = next_due(world, latest)
        return latest

    def _skip_to(self, world: FastWorld, due: int) -> None:
        if due > world.guests.tick + 1:
            for skip_to in self._skips:
                skip_to(world, due)


def _ignores_progress(sink: Sink, *, may_be_stopped: bool) -> bool:
    """Return whether the caller can do without the seconds of a task. See `Sink`."""
    ignores_progress: bool | None = getattr(sink, "ignores_progress", None)
    if ignores_progress is None:
        return not may_be_stopped and not _has_own_tick(sink)
    return ignores_progress


def _watched_every_seconds(sink: Sink, *, may_be_stopped: bool) -> int:
    """Return the interval at which the caller has to see the world. 0: it doesn't. See `Sink`."""
    every_seconds: int | None = getattr(sink, "every_seconds", None)
    if every_seconds is None:
        return int(may_be_stopped or _has_own_tick(sink))
    return every_seconds


def _has_own_tick(sink: Sink) -> bool:
    return getattr(sink.tick, "__func__", None) is not Silent.tick
