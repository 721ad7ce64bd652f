"""Passes what happens in the simulation on to the window and to autosave.

`OutboxSink` receives the engine's output. `Outbox` buffers it until the window drains it as one frame. In between, a
record keeps only its last change, progress only its newest value, and samples of performance data are thinned. Events
and ended tasks are all kept. The lock is held only for dictionary updates and swaps, never while a frame is built, so
neither side waits for the other.
"""

import threading
from collections.abc import Callable

from hvgui.cluster.records.changes import Changes, NetChanges
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.metrics import MetricsSample, MigrationProgress, StreamProgress
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import metrics
from hvgui.engine.state.world import World
from hvgui.lab.file.autosave import Autosave
from hvgui.lab.file.metric_chunks import FINE_AGE_NS, FINE_SECONDS, SampleRows, is_due, rows_of
from hvgui.lab.file.metric_history import LEVELS, spacing_seconds
from hvgui.lab.messages.frames import (
    GRAPHED_SECONDS,
    SAMPLES_A_FRAME,
    SAMPLES_AFTER_SKIP,
    Frame,
    Opening,
    Pace,
    Timeline,
)
from hvgui.lab.running.load_recorder import LoadRecorder

SAMPLE_SECONDS = 0.03
"""Minimum wall time between two samples that are shown."""
SAMPLE_SHARE = 0.03
"""Maximum share of the wall time for samples. With 8,000 VMs, one sample costs up to 4 ms."""
SKIPPED_AT_ONCE = 30
"""The number of samples that can be calculated and saved in about one slice."""
_WARM_UP_STEP_SECONDS = 3
"""The interval of samples while a lab warms up. Those that are saved are too few for a graph of three minutes."""
_GRAPHED_NS = GRAPHED_SECONDS * NANOSECONDS
"""Of a skip, the window only needs all samples of this last part. The lab file gets the others too."""
_SPACING_CHANGES_NS = (0, FINE_AGE_NS, *(level.age_ns for level in LEVELS))
"""The ages at which the interval between saved samples changes."""


class _Pending:
    """Everything that has arrived since the last drain."""

    def __init__(self) -> None:
        self.changes = NetChanges()
        self.events: list[Event] = []
        self.ended_tasks: list[Task] = []
        self.samples: list[MetricsSample] = []
        self.max_samples = SAMPLES_A_FRAME
        self.stride = 1
        self.skipped = 0
        self.opening: Opening | None = None
        self.timeline: Timeline | None = None

    def takes_next(self) -> bool:
        """Take every sample at first, then every second, every fourth and so on, to keep them evenly spaced."""
        self.skipped += 1
        if self.skipped < self.stride:
            return False
        self.skipped = 0
        return True

    def add_sample(self, sample: MetricsSample) -> None:
        self.samples.append(sample)
        if len(self.samples) > self.max_samples:
            self.samples = self.samples[::2]
            self.stride *= 2


class Outbox:
    """The buffer between the simulation's thread, which fills it, and the window's thread, which drains it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._pending = _Pending()
        self._has_news = False
        self._wants_progress = True
        self._time_ns = 0
        self._pace = Pace()
        self._migrations: tuple[MigrationProgress, ...] = ()
        self._streams: tuple[StreamProgress, ...] = ()

    @property
    def wants_progress(self) -> bool:
        """Return whether the window has read the last progress, so that new values are needed."""
        return self._wants_progress

    @property
    def has_news(self) -> bool:
        """Return whether `drain` would return a frame."""
        return self._has_news

    def event(self, event: Event) -> None:
        """Send an event. Events are never dropped."""
        with self._lock:
            self._pending.events.append(event)
            self._has_news = True

    def task_ended(self, task: Task) -> None:
        """Send a finished task. These are never dropped."""
        with self._lock:
            self._pending.ended_tasks.append(task)
            self._has_news = True

    def replace_world(self, opening: Opening, timeline: Timeline | None) -> None:
        """Send another state with its timeline. Older changes are discarded, but not the events of the lab itself."""
        with self._lock:
            before = self._pending
            self._pending = _Pending()
            # Only the session's own events have negative serials.
            self._pending.events = [event for event in before.events if event.serial < 0]
            self._pending.opening = opening
            self._pending.timeline = timeline or before.timeline
            self._migrations = ()
            self._streams = ()
            self._time_ns = opening.time_ns
            self._has_news = True

    def timeline(self, timeline: Timeline) -> None:
        """Send a changed timeline."""
        with self._lock:
            self._pending.timeline = timeline
            self._has_news = True

    def takes_next_sample(self) -> bool:
        """Return whether the performance data of the next second is needed."""
        with self._lock:
            return self._pending.takes_next()

    def keep_more_samples(self) -> None:
        """Stop thinning the samples of this frame, because the graphs are going to show all of them."""
        with self._lock:
            if self._pending.max_samples < SAMPLES_AFTER_SKIP:
                self._pending.max_samples = SAMPLES_AFTER_SKIP
                self._pending.stride = 1

    def sample(self, sample: MetricsSample) -> None:
        """Send performance data, if `takes_next_sample` was true."""
        with self._lock:
            self._pending.add_sample(sample)
            self._has_news = True

    def publish(self, time_ns: int, pace: Pace, changes: Changes) -> None:
        """Send the time, its speed and the changes since the last call."""
        with self._lock:
            if changes:
                self._pending.changes.add(changes)
            if changes or time_ns != self._time_ns or pace != self._pace:
                self._has_news = True
            self._time_ns = time_ns
            self._pace = pace

    def progress(self, migrations: tuple[MigrationProgress, ...], streams: tuple[StreamProgress, ...]) -> None:
        """Send the progress of tasks. It replaces the last one."""
        with self._lock:
            if migrations != self._migrations or streams != self._streams:
                self._has_news = True
            self._migrations = migrations
            self._streams = streams
            self._wants_progress = False

    def drain(self) -> tuple[Frame, ...]:
        """Return everything since the last call as one frame, or nothing if there is nothing new."""
        with self._lock:
            self._wants_progress = True
            if not self._has_news:
                return ()
            pending = self._pending
            self._pending = _Pending()
            self._has_news = False
            time_ns = self._time_ns
            pace = self._pace
            migrations = self._migrations
            streams = self._streams
        return (
            Frame(
                time_ns=time_ns,
                pace=pace,
                changes=pending.changes.total(),
                events=tuple(pending.events),
                ended_tasks=tuple(pending.ended_tasks),
                samples=tuple(pending.samples),
                migrations=migrations,
                streams=streams,
                opening=pending.opening,
                timeline=pending.timeline,
            ),
        )


class OutboxSink:
    """The engine's `Sink` in an open lab. It decides which seconds are sampled, for the window and for the file."""

    def __init__(self, outbox: Outbox, autosave: Autosave, clock: Callable[[], float]) -> None:
        self._outbox = outbox
        self._autosave = autosave
        self._clock = clock
        self._next_sample_at = 0.0
        self.loads = LoadRecorder()
        self.notable = 0
        """The number of events and ended tasks so far."""
        self.has_skipped = False
        """Whether the performance data of the last second wasn't sent to the window."""
        self._skips_to_ns = 0
        self._ticked_ns = 0
        self.warm_at_ns: int | None = None
        """The end of the skip that fills the graphs of a new lab."""

    @property
    def _is_warming_up(self) -> bool:
        return self._skips_to_ns == self.warm_at_ns

    def skips(self, now_ns: int, to_ns: int) -> None:
        """Set where the lab is skipping to, or 0 if it isn't. Samples that would be thinned out by then are omitted."""
        self._ticked_ns = now_ns
        self._skips_to_ns = to_ns

    def event(self, event: Event) -> None:
        """Send an event to the window, and save it."""
        self.notable += 1
        self._outbox.event(event)
        self._autosave.event(event)
        self.loads.event(event)

    def task_ended(self, task: Task) -> None:
        """Send a finished task to the window."""
        self.notable += 1
        self._outbox.task_ended(task)

    @property
    def every_seconds(self) -> int:
        """Return the interval between calls of `tick`. While the window needs no sample, it's that of the file."""
        if self._is_warming_up:
            return _WARM_UP_STEP_SECONDS
        if self._clock() >= self._next_sample_at and not self.samples_at_once:
            return 1
        return self._saved_interval_seconds()

    @property
    def _ahead_ns(self) -> int:
        """Return how old the latest sample will be when the skip ends. 0: the lab isn't skipping."""
        return max(0, self._skips_to_ns - self._ticked_ns)

    def _saved_interval_seconds(self) -> int:
        if self._ahead_ns > FINE_AGE_NS:
            return spacing_seconds(self._ahead_ns)
        return FINE_SECONDS

    @property
    def samples_at_once(self) -> int:
        """Return how many samples the engine may calculate in one jump. Only in a skip, and all at one interval."""
        ahead_ns = self._ahead_ns
        if not ahead_ns or self._is_warming_up:
            return 0
        same_interval_ns = ahead_ns - max(age_ns for age_ns in _SPACING_CHANGES_NS if age_ns < ahead_ns)
        # The sample that `tick` takes at the end of the jump counts too.
        return max(0, min(SKIPPED_AT_ONCE, same_interval_ns // NANOSECONDS // self._saved_interval_seconds() - 1))

    def take_skipped(self, samples: list[MetricsSample]) -> None:
        """Save the samples of a jump, and send the window those that its graphs will show."""
        for sample, converted in zip(samples, rows_of(samples), strict=True):
            self._ticked_ns = sample.time_ns
            if self._ahead_ns <= _GRAPHED_NS:
                self._outbox.keep_more_samples()
                if self._outbox.takes_next_sample():
                    self._outbox.sample(sample)
            self._save(sample, converted)

    def _save(self, sample: MetricsSample, converted: SampleRows | None = None) -> None:
        self._autosave.sample(sample, is_fine=self._ahead_ns <= FINE_AGE_NS, converted=converted)

    def tick(self, world: World) -> None:
        """Sample the performance data of this second, if the file or the window needs it."""
        self._ticked_ns = world.now_ns
        self.loads.tick(world, self._ahead_ns)
        is_saved = self._autosave.keeps and is_due(world.now_ns, self._saved_interval_seconds())
        now = self._clock()
        is_graphed = is_saved and self._ahead_ns <= _GRAPHED_NS
        if self._is_warming_up and is_due(world.now_ns, _WARM_UP_STEP_SECONDS):
            self._outbox.keep_more_samples()
            is_graphed = True
        is_sent = (is_graphed or now >= self._next_sample_at) and self._outbox.takes_next_sample()
        self.has_skipped = not is_sent
        if not (is_saved or is_sent):
            return
        sample = metrics.metrics_sample(world)
        if is_sent:
            self._outbox.sample(sample)
        self._save(sample)
        if is_sent or is_graphed:
            cost_seconds = self._clock() - now
            self._next_sample_at = now + max(SAMPLE_SECONDS, cost_seconds / SAMPLE_SHARE)
