"""Forecasts the live migrations and drains that begin on a followed cluster, whoever has started them.

A forecast runs the simulation on the last reading before the start. From the reading that shows the start, it only
gets an `AnnouncedMove`: which VM goes where, and since when. So the real result can't leak into the forecast, even if
it's already known. The forecast is *fixed*: it's never revised, so that it can be compared with that result.
"""

import logging
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Future
from functools import partial

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import DrainState, Node, NodeState, ServiceState
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.rules.measurements.time_ranges import MIGRATION_FACTOR
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS, in_seconds, nanoseconds
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.state.world import Recorder, World
from hvgui.exchange.recording.events import CopiedPass, FixedForecast
from hvgui.exchange.recording.live_readings import JobReading, LightReading
from hvgui.lab.forecasts.answers.guessed_times import MODEL_SHARE
from hvgui.lab.forecasts.deadlines import HORIZON_SECONDS
from hvgui.lab.forecasts.forecast import MAX_SECONDS_FOLLOWED, forecast
from hvgui.real_cluster.following.follower import Follower, Update
from hvgui.real_cluster.following.jobs import FollowedDrain, FollowedJob, Forecasts
from hvgui.real_cluster.following.moment_lab import world_of_moment
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode

MAX_AGE_MS = 120_000
"""An older reading says too little about the moment of the start."""
_LATE_ANSWER_MS = 15_000
"""A node's answer can be older than its reading, so a job may have begun this long before a reading that lacks it."""
_MAX_WAITING = 32
_SAME_RATE_SHARE = 0.04
_MAX_RATES = 40
_log = logging.getLogger(__name__)


class AnnouncedMove(msgspec.Struct, frozen=True):
    """All that a forecast knows of a live migration."""

    key: str
    vm: VmId
    source: NodeId
    target: NodeId
    started_ns: int


class FixedForecasts:
    """The `Forecaster` that starts one calculation for the new migrations, and one for each new drain."""

    def __init__(
        self, submit: Callable[[Callable[[], Forecasts]], Future[Forecasts]], is_stopped: Callable[[], bool] = bool
    ) -> None:
        """`submit` calculates now or on another thread. The result is the same, because its input is fixed."""
        self._submit = submit
        self._is_stopped = is_stopped

    def __call__(self, follower: Follower, begun: Sequence[FollowedJob | FollowedDrain]) -> None:
        """Begin the forecasts of new work."""
        before = follower.last
        if before is None or not before.reading.cluster_answers:
            return
        silent = {node.name for node in before.reading.nodes if node.silence is not None}
        jobs = [
            job
            for job in begun
            if isinstance(job, FollowedJob) and _begins_soon_after(job.last, before.reading, silent)
        ]
        if new := _announced_moves(follower, [job.last for job in jobs]):
            running = _announced_moves(follower, [job for job in before.reading.jobs if not job.state.has_ended])
            drained = {follower.ids.node(drain.node) for drain in begun if isinstance(drain, FollowedDrain)}
            waiting = _waiting_vms(follower, before, drained, {move.source for move in new})
            future = self._begin(partial(forecast_moves, before.record, new, running, waiting, self._yield_or_stop))
            for job in jobs:
                job.pending_forecast = future
        second = follower.clock.in_ns(before.reading.time_ms) // NANOSECONDS
        for drain in begun:
            if not isinstance(drain, FollowedDrain) or drain.node in silent:
                continue
            if drain.started_ms - before.reading.time_ms <= MAX_AGE_MS:
                drain.pending_forecast = self._begin(
                    partial(_forecast_drain, before.record, second, drain.node, self._yield_or_stop)
                )

    def _begin(self, calculate: Callable[[], Forecasts]) -> Future[Forecasts]:
        def guarded() -> Forecasts:
            try:
                return calculate()
            except _StoppedError:
                return {}
            except Exception:  # noqa: BLE001 - the measurement is still worth having
                _log.exception("a migration or a drain wasn't forecast")
                return {}

        return self._submit(guarded)

    def _yield_or_stop(self) -> None:
        if self._is_stopped():
            raise _StoppedError
        time.sleep(0)  # The window and the readings don't have to wait for the interpreter's lock.


class _StoppedError(Exception):
    """The cluster is no longer followed."""


def _begins_soon_after(job: JobReading, before: LightReading, silent: set[str]) -> bool:
    """Return whether a reading shows the cluster shortly before a job."""
    is_next = -_LATE_ANSWER_MS <= job.started_ms - before.time_ms <= MAX_AGE_MS
    return is_next and job.node not in silent and job.kind is TaskKind.LIVE_MIGRATION


def _announced_moves(follower: Follower, jobs: Sequence[JobReading]) -> list[AnnouncedMove]:
    ids = follower.ids
    return [
        AnnouncedMove(
            job.key, ids.vm(job.vm), ids.node(job.node), ids.node(job.target), follower.clock.in_ns(job.started_ms)
        )
        for job in jobs
        if job.kind is TaskKind.LIVE_MIGRATION and job.vm and job.target
    ]


def _waiting_vms(follower: Follower, before: Update, drained: set[NodeId], sources: set[NodeId]) -> list[VmId]:
    """Return the VMs that will take the next free places on the links: those in a queue, and those of a drain."""
    drained = drained | {node.id for node in before.record.nodes if node.drain is DrainState.IN_PROGRESS}
    queued = {follower.ids.vm(vm.id) for vm in before.reading.vms if vm.is_queued}
    candidates = (vm for vm in before.record.vms if vm.owner in sources and vm.is_running and vm.task is None)
    return [vm.id for vm in candidates if vm.id in queued or (vm.owner in drained and vm.highly_available)]


def forecast_moves(
    record: ClusterRecord,
    new: Sequence[AnnouncedMove],
    running: Sequence[AnnouncedMove],
    waiting: Sequence[VmId],
    pause: Callable[[], None],
) -> Forecasts:
    """Return the forecasts of new migrations. Those that are running are repeated from their start."""
    owners = {vm.id: vm.owner for vm in record.vms}
    nodes = {node for move in new for node in (move.source, move.target)}
    concurrent = [move for move in running if not nodes.isdisjoint((move.source, move.target))]
    moves = sorted((move for move in (*concurrent, *new) if owners.get(move.vm) == move.source), key=_start)
    if not moves:
        return {}
    nodes.update(node for move in concurrent for node in (move.source, move.target))
    # Without the VMs of other nodes, a large cluster takes no longer than a small one.
    vms = tuple(vm for vm in record.vms if vm.owner in nodes)
    small = replace(record, vms=vms, last_vm_id=-1, load_watch=record.load_watch.only_limits)
    small = _with_available_targets(small, {move.target for move in moves})
    world = world_of_moment(small, moves[0].started_ns // NANOSECONDS)
    recorder = _RateRecorder({move.source for move in new})
    deadline = time.thread_time() + MAX_SECONDS_FOLLOWED
    tasks = dict[TaskId, str]()
    for move in moves:
        run.advance_to(world, max(world.now_ns, move.started_ns), recorder)
        task = _request_migration(world, move.vm, move.target, recorder)
        if task is not None and move in new:
            tasks[task] = move.key
    targets = {move.source: move.target for move in new}
    moving = {move.vm for move in moves}
    for vm in [vm for vm in waiting if vm not in moving][: _MAX_WAITING * len(targets)]:
        _request_migration(world, vm, targets[owners[vm]], recorder)

    def should_stop() -> bool:
        pause()
        return tasks.keys().isdisjoint(world.cluster.tasks) or time.thread_time() >= deadline

    run.advance_to(world, world.now_ns + nanoseconds(HORIZON_SECONDS), recorder, should_stop)
    fixed = ((tasks[task.id], _forecast_of_task(record, task, recorder)) for task in recorder.tasks if task.id in tasks)
    return {key: result for key, result in fixed if result is not None}


def _with_available_targets(record: ClusterRecord, targets: set[NodeId]) -> ClusterRecord:
    """Return the cluster with these nodes up and connected.

    A failback begins as soon as its node is resumed or has joined, which the reading before doesn't show yet.
    """

    def opened(node: Node) -> Node:
        if node.id not in targets:
            return node
        node = replace(node, state=NodeState.UP, service=ServiceState.RUNNING, drain=DrainState.NONE)
        return replace(node, isolated_since_ns=None, quarantined_until_ns=None, unanswered_since_ns=None)

    # A full reading while the node was away has all its links as down.
    unconnected = targets.difference(link.node for link in record.links if link.up)
    links = tuple(replace(link, up=link.up or link.node in unconnected) for link in record.links)
    return replace(record, nodes=tuple(map(opened, record.nodes)), links=links)


def _start(move: AnnouncedMove) -> int:
    """Return the sort key of a move. Those of the same millisecond keep the order in which they were set up."""
    return move.started_ns


def _request_migration(world: World, vm: VmId, target: NodeId, recorder: Recorder) -> TaskId | None:
    task = run.apply(world, LiveMigrate(vm, target, queue=True, ignore_affinity_rules=True), recorder).task
    run.advance_to(world, world.now_ns, recorder)
    return task


class _RateRecorder(Recorder):
    """Records what some nodes send."""

    def __init__(self, nodes: set[NodeId]) -> None:
        super().__init__()
        self.sent: Mapping[NodeId, list[tuple[int, float]]] = {node: [] for node in nodes}

    def tick(self, world: World) -> None:
        column = metrics_sample(world).node_sent_bytes_per_second
        for node, rates in self.sent.items():
            rates.append((world.now_ns, float(column[node])))


def _forecast_of_task(record: ClusterRecord, task: Task, recorder: _RateRecorder) -> FixedForecast | None:
    result = task.result
    started_ns = task.started_ns
    ended_ns = task.ended_ns
    if task.state is not TaskState.SUCCEEDED or result is None or started_ns is None or ended_ns is None:
        return None
    passes = result.memory_passes
    rates = [
        (at_ns - started_ns, rate) for at_ns, rate in recorder.sent[task.source] if started_ns <= at_ns <= ended_ns
    ]
    return replace(
        _forecast_with_range(record, in_seconds(ended_ns - started_ns)),
        blackout_seconds=round(result.blackout_seconds, 4),
        setup_seconds=round(in_seconds(passes[0].started_ns - started_ns), 3) if passes else 0.0,
        passes=tuple(
            CopiedPass(
                copied.memory_bytes,
                round(in_seconds(copied.ended_ns - copied.started_ns), 3),
                copied.sent_bytes,
                copied.number,
            )
            for copied in passes
        ),
        paused_bytes=passes[-1].rest_bytes if passes else 0,
        node_sent=_simplified_line(rates),
    )


def _simplified_line(rates: Sequence[tuple[int, float]]) -> tuple[tuple[int, int], ...]:
    """Return a line without the points at which it hardly changes."""
    tolerance = _SAME_RATE_SHARE * max((rate for _, rate in rates), default=0.0)
    points = list(rates[:1])
    for point, following in zip(rates[1:], [*rates[2:], None], strict=False):
        if following is None or max(abs(point[1] - points[-1][1]), abs(following[1] - point[1])) > tolerance:
            points.append(point)
    # Thin out a line that still has too many points, but keep its end.
    points = [*points[: -1 : 1 + len(points) // _MAX_RATES], *points[-1:]]
    return tuple((at_ns // 1_000_000, round(rate)) for at_ns, rate in points)


def _forecast_drain(record: ClusterRecord, second: int, name: str, pause: Callable[[], None]) -> Forecasts:
    node = next((node.id for node in record.nodes if node.name.casefold() == name.casefold()), None)
    if node is None:
        return {}
    result = forecast(world_of_moment(record, second), DrainNode(node), pause=pause)
    if result.result not in ("succeeded", "failed") or not result.duration_seconds:
        return {}
    # A VM that is off changes its owner without a job, so no reading would count it.
    moved = (task for task in result.tasks if task.state is TaskState.SUCCEEDED and task.kind is not TaskKind.MOVE)
    ends_ms = sorted(((task.ended_ns or 0) - second * NANOSECONDS) // 1_000_000 for task in moved)
    return {name: replace(_forecast_with_range(record, result.duration_seconds.middle), move_ends_ms=tuple(ends_ms))}


def _forecast_with_range(record: ClusterRecord, seconds: float) -> FixedForecast:
    """Return a forecast of this duration with its range, which calibration on past migrations narrows."""
    past = record.past_migrations
    if past.within_share is None:
        seconds = round(seconds, 3)
        return FixedForecast(seconds, round(seconds / MIGRATION_FACTOR, 3), round(seconds * MIGRATION_FACTOR, 3))
    error_seconds = max(MODEL_SHARE, past.within_share) * seconds
    seconds = round(seconds, 3)
    low = round(max(0.0, seconds - error_seconds), 3)
    high = round(seconds + error_seconds, 3)
    return FixedForecast(seconds, low, high, calibrated_on=past.calibrated_count)
