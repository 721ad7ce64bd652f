"""Follows Hyper-V's jobs and the drains of nodes from reading to reading, until it's known how they ended."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import Future
from dataclasses import dataclass, field
from math import isnan, nan

from msgspec.structs import replace

from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.values.ids import TaskId
from hvgui.exchange.recording.events import DrainOutcome, FixedForecast, JobOutcome, JobPoint, RecordedEvent
from hvgui.exchange.recording.live_readings import CopyCounters, JobReading, LightReading, NodeReading
from hvgui.real_cluster.following.last_known_values import is_up
from hvgui.real_cluster.following.migration_progress import measured_passes

LOG_WAIT_MS = 12_000
"""How long a successful live migration waits for the event log to report its blackout."""
_FORECAST_WAIT_MS = 60_000
"""How long work that has ended waits for the calculation of its forecast."""
_SAME_START_MS = 2_000
_NO_END_MS = 2**62
_MAX_POINTS = 600
_RECORDED_POINTS = 40
_DRAIN_ENDS = {
    DrainState.COMPLETED: TaskState.SUCCEEDED,
    DrainState.FAILED: TaskState.FAILED,
    DrainState.NONE: TaskState.CANCELLED,
}

Forecasts = Mapping[str, FixedForecast]
"""By the key of a job, or the name of a node that is drained."""


@dataclass(eq=False)
class FollowedJob:
    """A job that hasn't been reported as ended."""

    id: TaskId
    last: JobReading
    """The job's newest reading."""
    vm_name: str
    memory_bytes: int
    seen_ms: int
    """The time of the last reading that listed it."""
    points: list[JobPoint] = field(default_factory=list)
    at_once: list[int] = field(default_factory=list)
    """In each reading, how many migrations were leaving its node. For a job that writes disks, how many such ran."""
    blackout_seconds: float | None = None
    end_seen_ms: int | None = None
    forecast: FixedForecast | None = None
    pending_forecast: Future[Forecasts] | None = None
    """The calculation of the job's forecast, until that is done."""

    @property
    def counters(self) -> list[tuple[int, CopyCounters]]:
        """Return the job's counters, each with the milliseconds since the start."""
        return [(point.elapsed_ms, point.counters) for point in self.points if point.counters is not None]

    def so_far(self) -> JobOutcome:
        """Return what is known of it, with all points."""
        job = self.last
        counters = self.counters
        has_ended = job.state.has_ended
        copied_seconds = job.elapsed_ms / 1000 - (self.blackout_seconds or 0.0)
        setup_seconds, passes = measured_passes(
            self.points, copied_seconds if job.state is TaskState.SUCCEEDED else None
        )
        sent_bytes = 0
        if counters:
            _, last_counters = counters[-1]
            sent_bytes = max(last_counters.sent_bytes, sum(copied.sent_bytes for copied in passes))
        return JobOutcome(
            job.started_ms + job.elapsed_ms if has_ended else self.seen_ms,
            job.kind,
            job.vm,
            self.vm_name,
            job.node,
            job.target,
            job.started_ms,
            job.state if has_ended else None,
            error=job.error,
            memory_bytes=self.memory_bytes,
            passes=passes,
            sent_bytes=sent_bytes,
            blackout_seconds=self.blackout_seconds,
            at_once=sum(self.at_once) / len(self.at_once) if self.at_once else 1.0,
            forecast=self.forecast,
            setup_seconds=setup_seconds,
            points=tuple(self.points),
        )

    def outcome(self) -> JobOutcome:
        """Return how the job has ended, for a recording."""
        return replace(self.so_far(), points=tuple(_thinned(self.points, 1 + len(self.points) // _RECORDED_POINTS)))


def _thinned(points: list[JobPoint], stride: int) -> list[JobPoint]:
    """Return some of the points, and always the first and last of each pass."""
    numbers = [0 if point.counters is None else point.counters.pass_number for point in points]
    padded = [-1, *numbers, -1]
    thinned = []
    for index, point in enumerate(points):
        is_edge_of_pass = len(set(padded[index : index + 3])) > 1
        if index % stride == 0 or is_edge_of_pass:
            thinned.append(point)
    return thinned


@dataclass(eq=False)
class FollowedDrain:
    """A drain that is in progress."""

    id: TaskId
    node: str
    started_ms: int
    """The start of the drain's first migration, if that was before the first reading that showed it."""
    seen_ms: int
    """The time of that first reading, or 0 if the drain was already over. Its end is never dated earlier."""
    moved_ms: int = 0
    """When the last of its migrations ended."""
    end: DrainOutcome | None = None
    forecast: FixedForecast | None = None
    pending_forecast: Future[Forecasts] | None = None


class JobWatch:
    """Tracks the jobs and drains that are in progress."""

    def __init__(self, next_id: Callable[[], TaskId]) -> None:
        self.jobs: dict[str, FollowedJob] = {}
        self.drains: dict[str, FollowedDrain] = {}
        self._next_id = next_id
        self._reported: dict[str, str] = {}
        """The node of each ended job that Hyper-V may still list, by key."""

    def running(self) -> list[JobOutcome | DrainOutcome]:
        """Return what is known of the work in progress, in the form that `restore_recorded` takes."""
        drains = (
            DrainOutcome(_NO_END_MS, drain.node, drain.started_ms, None, drain.forecast)
            for drain in self.drains.values()
        )
        return [*(job.so_far() for job in self.jobs.values()), *drains]

    def restore_recorded(self, later: Iterable[RecordedEvent], time_ms: int) -> None:
        """At a past moment, give the running work its forecast and its earlier measurements from its later outcome."""
        jobs = {job.last.vm: job for job in self.jobs.values() if job.last.kind.is_migration}
        for outcome in later:
            if isinstance(outcome, DrainOutcome):
                drain = self.drains.get(outcome.node)
                if drain is not None and outcome.started_ms <= time_ms <= outcome.time_ms:
                    drain.started_ms = outcome.started_ms
                    drain.forecast = outcome.forecast
            elif isinstance(outcome, JobOutcome):
                job = jobs.get(outcome.vm)
                if job is not None and abs(job.last.started_ms - outcome.started_ms) <= _SAME_START_MS:
                    earlier = (point for point in outcome.points if point.elapsed_ms < job.last.elapsed_ms)
                    job.points = [*earlier, *job.points]
                    job.memory_bytes = outcome.memory_bytes
                    job.forecast = outcome.forecast

    def on_reading(self, reading: LightReading, before: LightReading | None) -> list[FollowedJob | FollowedDrain]:
        """Update the work from a completed reading, and return the work that is new. Call `pop_ended` next."""
        # Drains come first, because the migrations below date their start and end.
        begun = self._add_new_drains(reading, before)
        node_names = [node.name for node in reading.nodes]
        sent = dict(zip(node_names, reading.loads.node_sent_bytes_per_second.tolist(), strict=True))
        moving = Counter(job.node for job in reading.jobs if job.kind.is_migration and not job.state.has_ended)
        writing_count = sum(job.kind.writes_disks and job.state is TaskState.RUNNING for job in reading.jobs)
        for job in reading.jobs:
            if job.key in self._reported or not job.vm:
                continue
            if job.key not in self.jobs:
                if before is None and job.state.has_ended:
                    self._reported[job.key] = job.node
                    continue
                self.jobs[job.key] = self._new_job(job, reading, before)
                begun.append(self.jobs[job.key])
            _note_reading(self.jobs[job.key], job, reading.time_ms, moving[job.node], sent.get(job.node, nan))
            if job.kind.writes_disks and job.state is TaskState.RUNNING:
                self.jobs[job.key].at_once.append(writing_count)
            if job.kind.is_migration and job.node in self.drains:
                _note_move(self.drains[job.node], job, before)
        for logged in reading.logged:
            moves = [job for job in self.jobs.values() if job.last.vm == logged.vm and job.last.kind.is_migration]
            if unexplained := [job for job in moves if job.blackout_seconds is None]:
                unexplained[0].blackout_seconds = logged.blackout_seconds
        return begun

    def _add_new_drains(self, reading: LightReading, before: LightReading | None) -> list[FollowedJob | FollowedDrain]:
        begun: list[FollowedJob | FollowedDrain] = []
        earlier: dict[str, NodeReading] = {}
        if before is not None and before.cluster_answers:
            earlier = {node.name: node for node in before.nodes}
        for node in reading.nodes:
            if node.name not in self.drains and _has_begun_drain(node, earlier.get(node.name)):
                seen_ms = reading.time_ms if node.drain is DrainState.IN_PROGRESS else 0
                self.drains[node.name] = FollowedDrain(self._next_id(), node.name, reading.time_ms, seen_ms)
                begun.append(self.drains[node.name])
        return begun

    def _new_job(self, job: JobReading, reading: LightReading, before: LightReading | None) -> FollowedJob:
        name = ""
        memory_bytes = 0
        for known in (reading, before or reading):
            row = next((row for row, vm in enumerate(known.vms) if vm.id == job.vm), None)
            if row is not None:
                assigned = float(known.loads.vm_assigned_bytes[row])
                name = known.vms[row].name or name
                if not isnan(assigned):
                    memory_bytes = int(assigned)
        return FollowedJob(self._next_id(), job, name, memory_bytes, reading.time_ms)

    def pop_ended(self, reading: LightReading) -> list[tuple[TaskId, JobOutcome | DrainOutcome]]:
        """Remove and return what is over. A job on a silent node stays, because nothing is known of it."""
        answering = {node.name for node in reading.nodes if node.silence is None}
        silent = {node.name for node in reading.nodes if node.silence and node.state is not NodeState.DOWN}
        listed = {job.key for job in reading.jobs}
        self._reported = {key: node for key, node in self._reported.items() if key in listed or node not in answering}
        ended: list[tuple[TaskId, JobOutcome | DrainOutcome]] = []
        for key, job in list(self.jobs.items()):
            if _awaits_forecast(job, key) and reading.time_ms - (job.end_seen_ms or job.seen_ms) < _FORECAST_WAIT_MS:
                continue
            if job.end_seen_ms is not None:
                if _awaits_log(job) and reading.time_ms - job.end_seen_ms < LOG_WAIT_MS:
                    continue
            elif key in listed or job.last.node in silent:
                continue
            del self.jobs[key]
            self._reported[key] = job.last.node
            ended.append((job.id, job.outcome()))
        return ended + list(self._ended_drains(reading))

    def _ended_drains(self, reading: LightReading) -> Iterator[tuple[TaskId, DrainOutcome]]:
        nodes = {node.name: node for node in reading.nodes}
        for drain in list(self.drains.values()):
            node = nodes.get(drain.node)
            has_left = node is None or not is_up(node)
            state = None if node is None or has_left else _DRAIN_ENDS.get(node.drain)
            if drain.end is None and (state is not None or has_left):
                is_complete = state is TaskState.SUCCEEDED and drain.moved_ms > 0
                ended_ms = max(drain.moved_ms, drain.seen_ms) if is_complete else reading.time_ms
                drain.end = DrainOutcome(ended_ms, drain.node, drain.started_ms, state)
            is_waiting = _awaits_forecast(drain, drain.node)
            if drain.end is not None and not (is_waiting and reading.time_ms - drain.end.time_ms < _FORECAST_WAIT_MS):
                del self.drains[drain.node]
                yield drain.id, replace(drain.end, forecast=drain.forecast)


def _has_begun_drain(node: NodeReading, before: NodeReading | None) -> bool:
    """Return whether a drain has begun. A short one begins and ends between two readings."""
    was_in_service = before is not None and before.state is NodeState.UP and before.drain is DrainState.NONE
    is_over = node.state is NodeState.PAUSED and node.drain in (DrainState.COMPLETED, DrainState.FAILED)
    return (node.drain is DrainState.IN_PROGRESS and is_up(node)) or (was_in_service and is_over)


def _note_move(drain: FollowedDrain, job: JobReading, before: LightReading | None) -> None:
    if before is not None and before.time_ms <= job.started_ms < drain.started_ms:
        drain.started_ms = job.started_ms
    drain.moved_ms = max(drain.moved_ms, job.started_ms + job.elapsed_ms)


def _awaits_forecast(work: FollowedJob | FollowedDrain, key: str) -> bool:
    """Store the forecast in `work` if its calculation is done, and return whether it's still running."""
    if work.pending_forecast is not None and work.pending_forecast.done():
        work.forecast = None if work.pending_forecast.cancelled() else work.pending_forecast.result().get(key)
        work.pending_forecast = None
    return work.pending_forecast is not None


def _note_reading(
    followed: FollowedJob, job: JobReading, time_ms: int, at_once: int, sent_bytes_per_second: float
) -> None:
    followed.last = job
    followed.seen_ms = time_ms
    if job.state.has_ended:
        followed.end_seen_ms = followed.end_seen_ms or time_ms
        return
    # The job's own clock, because its node may have answered a while before the reading.
    elapsed_ms = job.elapsed_ms or max(0, time_ms - job.started_ms)
    if not job.kind.is_migration or (followed.points and elapsed_ms <= followed.points[-1].elapsed_ms):
        return
    rate = None if isnan(sent_bytes_per_second) else round(sent_bytes_per_second)
    followed.points.append(JobPoint(elapsed_ms, rate, job.counters))
    followed.at_once.append(at_once)
    if len(followed.points) > _MAX_POINTS:
        followed.points = _thinned(followed.points, 2)


def _awaits_log(job: FollowedJob) -> bool:
    has_moved = job.last.kind is TaskKind.LIVE_MIGRATION and job.last.state is TaskState.SUCCEEDED
    return has_moved and job.blackout_seconds is None
