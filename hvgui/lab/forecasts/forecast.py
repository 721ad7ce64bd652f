"""Forecasts what one request or several will do, by trying them on copies of the simulation.

The first run has the same random values as the world itself will have. The others have different noise in the guests'
loads and different positions of the cyclic writers. Near the limit of convergence, the result depends on those
positions, so a forecast is a range. A handful of runs doesn't reach the ends of that range, and the model itself agrees
with measured migrations to within 5 % (blackouts 15 % or 50 ms), so the range is widened by that much. It is valid as
long as no other request is made in the meantime. Where the speed of a real cluster is a guess, it's wider still.

The world is passed as a saved state, reduced to what the request can affect: out of 8,000 VMs, only those on the
nodes involved. Every random value is a function of the object's ID, so leaving out other objects doesn't change the
result.

Requests that are made at the same time are tried together. They share storage, links and queue slots, so forecasts of
the individual requests don't predict the combined result.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from collections.abc import Set as AbstractSet

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.results.assessment import Aspect, Assessment
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import duration_text
from hvgui.cluster.results.verdict import (
    Failure,
)
from hvgui.cluster.rules.time_ranges import time_range_of
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import format_seconds, in_seconds, nanoseconds
from hvgui.engine import run
from hvgui.engine.new_world import narrowed
from hvgui.engine.saving import saved_world
from hvgui.engine.state import register
from hvgui.engine.state.world import Recorder, World
from hvgui.lab.failures.trial import FailureTrial, try_failure
from hvgui.lab.forecasts.aftermath import aftermath_of, failure_brief
from hvgui.lab.forecasts.consequences import MaintenanceWatch, consequences
from hvgui.lab.forecasts.finding_remarks import critical_warnings, restart_warnings, with_warnings
from hvgui.lab.forecasts.forecast_text import describe_forecast, forecast_brief
from hvgui.lab.forecasts.growth import growth_forecast_text, outgrows_pool
from hvgui.lab.forecasts.guessed_times import doubt_of, real_blackout, with_time_range
from hvgui.lab.forecasts.nodes import (
    FAILURES,
    ClusterForecast,
    affects_whole_cluster,
    cluster_forecast_text,
    drains_in,
    failure_forecast,
    forecast_drain,
    is_over,
)
from hvgui.lab.forecasts.storage import Variant, with_storage
from hvgui.lab.forecasts.vms import forecast_snapshot_request, recorder_for
from hvgui.lab.messages.frames import Aftermath, Forecast, MemoryCourse, SnapshotForecast, Span
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import FailPlace
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode
from hvgui.requests.verdicts.failures import place_failure

RUNS = 5
HORIZON_SECONDS = 86_400.0
"""Simulated time after which a run is abandoned."""
MAX_SECONDS = 2.0
"""Processor time after which a forecast returns its partial result.

A busy machine takes longer but gets the same result.
"""
MAX_SECONDS_FOLLOWED = 8.0
"""The same limit for requests that affect the whole cluster."""
MODEL_SHARE = 0.05
"""Maximum relative error of the model's durations and bytes in 95 of 100 measured runs."""
MODEL_BLACKOUT_SHARE = 0.15
MODEL_BLACKOUT_SECONDS = 0.05
"""The same for blackouts: this share or this many seconds, whichever is more."""
AFTERMATH_SECONDS = 60.0
"""How long a request that starts no task is followed, to see its effect on tasks in progress."""

Asked = Request | tuple[Request, ...]
"""One request, or several that are made at once, in this order."""

MAX_COMBINED_SECONDS = 8.0
"""Processor time after which the forecast returns its partial result."""
SHARE = 0.05
"""Maximum relative error of the model's durations in 95 of 100 measured runs (see `forecast`)."""
_PAIR = 2


class ForecastRun(msgspec.Struct, frozen=True):
    """The result of one run."""

    accepted: bool
    problems: tuple[Problem, ...]
    task: Task | None
    """The task that was begun, once it has ended."""
    begun: bool
    """Whether the request begins a task at all."""
    ended: tuple[Task, ...]
    """All tasks that ended meanwhile."""
    message: str
    """The cluster's first message."""
    memory: MemoryCourse | None = None
    course: ClusterForecast | None = None
    """The result of a request that has no task and is followed to its end."""
    followed_seconds: float = 0.0
    """How much simulated time the run covered."""
    consequences: Assessment = Assessment()
    """Only set for the first run, like the following."""
    aftermath: Aftermath | None = None
    brief: Brief | None = None
    """Only set for a failure."""


def reduced_state(world: World, request: Asked, variant: Variant = Variant.AS_IT_IS, at: NodeId | None = None) -> bytes:
    """Return the part of the simulation that matters for a request, as bytes.

    With `variant`, the VM's disks are elsewhere in it. With `at`, the VM is on that node.
    """
    beside = world.cluster.vms_on(at) if at is not None else ()
    small = narrowed(world, _vms_that_matter(world.cluster, request) | frozenset(beside))
    vm = getattr(request, "vm", None)
    if at is not None and vm in small.cluster.vms:
        register.change_owner(small, msgspec.structs.replace(small.cluster.vms[vm], owner=at))
    if variant is not Variant.AS_IT_IS and vm in small.cluster.vms:
        small.cluster = Cluster(with_storage(small.cluster.record(), vm, variant))
    return saved_world.snapshot(small)


def _vms_that_matter(cluster: Cluster, request: Asked) -> frozenset[VmId]:
    return frozenset(vm for node in sorted(_nodes_that_matter(cluster, request)) for vm in cluster.vms_on(node))


def _nodes_that_matter(cluster: Cluster, request: Asked) -> set[NodeId]:
    """Return the nodes of the request, and those that share tasks with them.

    Everything except live migration reads and writes the SAN, which all nodes share, so it is always included.
    """
    requests = request if isinstance(request, tuple) else (request,)
    nodes = {node for part in requests for node in _nodes_named(cluster, part)}
    other_tasks = list(cluster.tasks.values())
    while True:
        related_tasks = [task for task in other_tasks if _takes_part(task, nodes)]
        if not related_tasks:
            return nodes
        other_tasks = [task for task in other_tasks if not _takes_part(task, nodes)]
        for task in related_tasks:
            nodes.update((task.source, task.target))


def _takes_part(task: Task, nodes: AbstractSet[NodeId]) -> bool:
    return task.kind is not TaskKind.LIVE_MIGRATION or task.source in nodes or task.target in nodes


def _nodes_named(cluster: Cluster, request: Request) -> list[NodeId]:
    if isinstance(request, DrainNode | StopClusterService) or affects_whole_cluster(request):
        return list(cluster.nodes)
    named = [getattr(request, field, None) for field in ("to", "node")]
    nodes = [NodeId(value) for value in named if value is not None]
    machine = getattr(request, "machine", None)
    if machine is not None and machine.owner in cluster.nodes:
        nodes.append(machine.owner)
    task = cluster.tasks.get(getattr(request, "task", TaskId(-1)))
    vm_id = getattr(request, "vm", VmId(-1))
    if task is not None:
        nodes += [task.source, task.target]
        vm_id = task.vm
    if vm_id in cluster.vms:
        nodes.append(cluster.vms[vm_id].owner)
    return nodes


def forecast_of(data: bytes, request: Asked, pause: Callable[[], None] | None = None) -> Forecast:
    """Return the forecast of a request for a `reduced_state`. `pause` is called between steps and may wait."""
    world = saved_world.restore(data)
    is_whole = _nodes_that_matter(world.cluster, request) >= world.cluster.nodes.keys()
    return forecast(world, request, pause=pause, is_whole=is_whole)


def forecast(
    world: World,
    request: Asked,
    *,
    runs: int = RUNS,
    horizon_seconds: float = HORIZON_SECONDS,
    pause: Callable[[], None] | None = None,
    clock: Callable[[], float] = time.thread_time,
    is_whole: bool = True,
) -> Forecast:
    """Try the request on copies of the simulation, which isn't changed.

    The first run is always finished or followed to the horizon, or to `MAX_SECONDS`; further runs are made only while
    there is time left. `is_whole`: the simulation has all VMs, so that N-1 capacity can be checked.
    """
    if drains := drains_in(request):
        return forecast_drain(world, drains, pause, clock)
    if failures := _failures_in(request):
        return _forecast_failure(world, failures, horizon_seconds, pause, clock, is_whole=is_whole)
    if isinstance(request, tuple):
        return forecast_together(world, request, horizon_seconds, pause, clock, is_whole=is_whole)
    began = clock()
    max_seconds = MAX_SECONDS_FOLLOWED if affects_whole_cluster(request) else MAX_SECONDS
    deadline = began + max_seconds
    results: list[ForecastRun] = []
    nodes = _nodes_that_matter(world.cluster, request)
    for number in range(runs):
        is_first = number == 0
        fork = world.fork() if is_first else world.fork(_other_seed(world.seed, number))
        watch = MaintenanceWatch(world.cluster) if isinstance(request, PatchNodes) else None
        result = _run_once(fork, request, horizon_seconds, deadline, _between_steps(watch, fork, pause), clock)
        if is_first and result.accepted:
            result = _with_consequences(result, request, world.cluster, fork, watch, is_whole=is_whole)
        # A reduced world doesn't know what else is running alongside tasks on other nodes.
        result = replace(result, ended=tuple(task for task in result.ended if _takes_part(task, nodes)))
        if is_first or result.task is not None:
            results.append(result)
        if result.task is None or clock() >= deadline:
            break

    def is_late() -> bool:
        if pause is not None:
            pause()
        return clock() >= deadline

    gain = growth_forecast_text(world, request, is_late) if results[0].accepted else ""
    snapshots = forecast_snapshot_request(world, request, clock)
    return _summary(world.cluster, request, results, clock() - began, snapshots, gain=gain)


def _with_consequences(
    result: ForecastRun,
    request: Request,
    before: Cluster,
    after: World,
    watch: MaintenanceWatch | None,
    *,
    is_whole: bool,
) -> ForecastRun:
    """Add to a run what has become worse in it, and where the VMs are afterward."""
    # The forecast of a single task has its own text about clients.
    tasks_with_clients = result.ended if affects_whole_cluster(request) else ()
    worsening = consequences(before, after, tasks_with_clients, failures=is_whole)
    if isinstance(request, ShutDownCluster):
        # That everything else stops is its purpose.
        worsening = replace(worsening, statements=worsening.about(Aspect.POOL))
    if watch is not None:
        worsening = watch.added_to(worsening)
    result = replace(result, consequences=worsening)
    if result.course is not None and result.course.result != "unfinished":
        result = replace(result, aftermath=aftermath_of(before, after))
    return result


def _failures_in(asked: Asked) -> tuple[Request, ...]:
    """Return the requests if they make up a single failure, such as the crashes of several nodes. Otherwise none."""
    if not isinstance(asked, tuple):
        return (asked,) if isinstance(asked, FAILURES) else ()
    if all(isinstance(request, CrashNode) for request in asked):
        return asked
    return ()


def _forecast_failure(
    world: World,
    requests: Sequence[Request],
    horizon_seconds: float,
    pause: Callable[[], None] | None,
    clock: Callable[[], float],
    *,
    is_whole: bool,
) -> Forecast:
    """Return the trial of a failure as a forecast."""
    began = clock()

    def is_late() -> bool:
        if pause is not None:
            pause()
        return clock() >= began + MAX_SECONDS_FOLLOWED

    trial = try_failure(world, requests, is_late, horizon_seconds)
    result = forecast_of_trial(trial, requests[-1], failure_in(world.cluster, requests), is_whole=is_whole)
    return replace(result, seconds_of_work=clock() - began)


def forecast_of_trial(
    trial: FailureTrial, request: Request, failure: Failure | None, *, is_whole: bool = True
) -> Forecast:
    """Return a trial as a forecast. `request`: the last that it has tried. `failure`: what gets a verdict."""
    before = trial.before
    result = ForecastRun(trial.answer.accepted, trial.answer.problems, task=None, begun=False, ended=(), message="")
    if result.accepted:
        course = failure_forecast(trial, request)
        events = trial.recorder.events
        result = replace(
            result,
            ended=tuple(trial.recorder.tasks),
            message=events[0].message if events else "",
            course=course,
            followed_seconds=course.seconds,
            consequences=consequences(before, trial.world, trial.recorder.tasks, failures=is_whole),
        )
        if course.restarts is not None:
            aftermath = aftermath_of(before, trial.world, trial.offline)
            brief = failure_brief(trial, aftermath, course.restarts, result.consequences, failure)
            result = replace(result, aftermath=aftermath, brief=brief)
    return _summary(before, request, [result], 0.0, None)


def failure_in(cluster: Cluster, requests: Sequence[Request]) -> Failure | None:
    """Return what fails, if the requests crash nodes or a place."""
    first = requests[0]
    if isinstance(first, FailPlace):
        return place_failure(cluster, first.place)
    nodes = tuple(sorted(request.node for request in requests if isinstance(request, CrashNode)))
    return Failure(nodes) if nodes else None


def _between_steps(watch: MaintenanceWatch | None, fork: World, pause: Callable[[], None] | None) -> Callable[[], None]:
    """Return the function to call between the steps of a run."""

    def between_steps() -> None:
        if watch is not None:
            watch.look(fork)
        if pause is not None:
            pause()

    return between_steps


def _other_seed(seed: int, number: int) -> int:
    return (seed + number * 0x9E37_79B9) % 2**62


def _run_once(
    fork: World,
    request: Request,
    horizon_seconds: float,
    deadline: float,
    between_steps: Callable[[], None],
    clock: Callable[[], float],
) -> ForecastRun:
    recorder = recorder_for(fork, request)
    outcome = run.apply(fork, request, recorder)
    if not outcome.accepted:
        return ForecastRun(False, outcome.problems, None, False, (), "")
    is_cluster_wide = affects_whole_cluster(request)
    began_ns = fork.now_ns
    takes_time = outcome.task is not None or is_cluster_wide
    seconds = horizon_seconds if takes_time else min(AFTERMATH_SECONDS, horizon_seconds)

    def should_stop() -> bool:
        between_steps()
        if not is_cluster_wide:
            return _find_task(recorder.tasks, outcome.task) is not None or clock() >= deadline
        return is_over(fork, request) or clock() >= deadline

    run.advance_to(fork, fork.now_ns + nanoseconds(seconds), recorder, should_stop)
    return ForecastRun(
        accepted=True,
        problems=outcome.problems,
        task=_find_task(recorder.tasks, outcome.task),
        begun=outcome.task is not None,
        ended=tuple(recorder.tasks),
        message=recorder.events[0].message if recorder.events else "",
        memory=recorder.course(),
        course=cluster_forecast_text(fork, request, began_ns, recorder.tasks) if is_cluster_wide else None,
        followed_seconds=in_seconds(fork.now_ns - began_ns),
    )


def _find_task(tasks: Sequence[Task], wanted: TaskId | None) -> Task | None:
    if wanted is not None:
        return next((task for task in tasks if task.id == wanted), None)
    return None


def _summary(
    cluster: Cluster,
    request: Request,
    runs: Sequence[ForecastRun],
    seconds_of_work: float,
    snapshots: SnapshotForecast | None,
    *,
    gain: str = "",
) -> Forecast:
    first = runs[0]
    tasks = [result.task for result in runs if result.task is not None]
    if first.course is not None:
        draft = with_time_range(_forecast_of_course(first, first.course), first.course.time_range)
    elif not tasks:
        draft = _forecast_without_task(first)
    else:
        draft = _forecast_of_tasks(cluster, tasks, first)
    draft = msgspec.structs.replace(
        draft, memory=first.memory, snapshots=snapshots, looked_ahead_seconds=first.followed_seconds
    )
    # The sentence on a failure names the VMs that stay offline itself.
    unsaid = first.consequences
    if draft.stay_offline:
        unsaid = unsaid.without(Aspect.UNAVAILABLE)
    text = gain or describe_forecast(cluster, request, draft)
    brief = first.brief or forecast_brief(text, draft, unsaid)
    if gain and brief.rating is Rating.GOOD and outgrows_pool(cluster, request):
        brief = replace(brief, rating=Rating.WARNING)
    warnings = restart_warnings(cluster, first.ended)
    problems = tuple(dict.fromkeys((*warnings, *draft.problems)))
    if isinstance(request, ShutDownNode) and first.accepted:
        warnings += critical_warnings(cluster, (request,))
    brief = with_warnings(brief, warnings)
    return replace(
        draft,
        problems=problems,
        message=" ".join(filter(None, (text, doubt_of(draft.time_range), unsaid.warning))),
        seconds_of_work=seconds_of_work,
        consequences=first.consequences,
        brief=brief,
        aftermath=first.aftermath,
    )


def _forecast_without_task(first: ForecastRun) -> Forecast:
    if not first.accepted:
        result = "refused"
    elif first.begun:
        result = "unfinished"
    else:
        result = "succeeded"
    return Forecast(result, first.message, first.problems, tasks=first.ended, converges=result != "unfinished")


def _forecast_of_course(first: ForecastRun, course: ClusterForecast) -> Forecast:
    duration = None
    if course.result != "unfinished":
        duration = _widened(_span([course.seconds]), MODEL_SHARE)
    return Forecast(
        course.result,
        course.message or first.message,
        first.problems,
        duration_seconds=duration,
        tasks=first.ended,
        converges=course.result != "unfinished",
        stay_offline=course.stay_offline,
        is_of_cluster=True,
    )


def _forecast_of_tasks(cluster: Cluster, tasks: Sequence[Task], first: ForecastRun) -> Forecast:
    """Return the forecast of a request with one task. `tasks`: how that task has ended in each run."""
    task = tasks[0]
    results = [ended.result for ended in tasks if ended.result is not None]
    outcome = "succeeded" if task.state is TaskState.SUCCEEDED else "failed"
    duration = _widened(_span([_duration_seconds(ended) for ended in tasks]), MODEL_SHARE)
    draft = Forecast(outcome, task.message, first.problems, duration_seconds=duration, tasks=first.ended)
    time_range = None
    if outcome == "succeeded":
        time_range = time_range_of(cluster, (task,), duration.middle)
    draft = with_time_range(draft, time_range)
    if not results or task.result is None:
        return draft
    blackout = _downtime(task.kind, _span([result.blackout_seconds for result in results]), duration)
    vm = cluster.vms.get(task.vm)
    connections = vm.clients.connections if vm is not None else 0
    lost = max(result.connections_lost for result in results)
    return msgspec.structs.replace(
        draft,
        passes=_span([result.passes for result in results]),
        blackout_seconds=real_blackout(cluster, task, blackout, time_range),
        sent_bytes=_widened(_span([result.sent_bytes for result in results]), MODEL_SHARE),
        converges=task.kind is not TaskKind.LIVE_MIGRATION or task.result.converged,
        streams_stalled=max(result.streams_stalled for result in results),
        stall_seconds=max(result.stall_seconds for result in results),
        connections_lost=lost,
        connections_kept=connections - lost,
    )


def _downtime(kind: TaskKind, runs: Span, duration: Span) -> Span:
    """Return the range of the downtime, which is a part of the duration at both ends.

    Only a live migration's blackout has an error of its own. Other kinds of migration are downtime throughout.
    """
    if kind is TaskKind.LIVE_MIGRATION:
        span = _widened(runs, MODEL_BLACKOUT_SHARE, MODEL_BLACKOUT_SECONDS)
    else:
        span = _widened(runs, MODEL_SHARE)
    return Span(min(span.middle, duration.middle), min(span.low, duration.low), min(span.high, duration.high))


def _duration_seconds(task: Task) -> float:
    """Return the time from the request to its end, including waiting in the queue."""
    return ((task.ended_ns or task.asked_ns) - task.asked_ns) / 1e9


def _span(values: Sequence[float]) -> Span:
    """Return the result of the first run, with the range of all."""
    return Span(float(values[0]), float(min(values)), float(max(values)))


def _widened(span: Span, share: float, at_least: float = 0.0) -> Span:
    """Return the range a bit wider, for what the simulation doesn't know. A value that was always 0 stays 0."""
    if not span.high:
        return span
    low_margin = max(share * span.low, at_least)
    high_margin = max(share * span.high, at_least)
    return Span(span.middle, max(0.0, span.low - low_margin), span.high + high_margin)


class _TaskTracker(Recorder):
    """Records what happens, and tracks which tasks haven't finished yet."""

    def __init__(self) -> None:
        super().__init__()
        self.begun: set[TaskId] = set()
        self.left: set[TaskId] = set()

    def await_task(self, task: TaskId) -> None:
        """Track a task that has started and may already have finished."""
        self.begun.add(task)
        if all(ended.id != task for ended in self.tasks):
            self.left.add(task)

    def task_ended(self, task: Task) -> None:
        super().task_ended(task)
        self.left.discard(task.id)

    @property
    def ended(self) -> tuple[Task, ...]:
        """Return the requested tasks in the order in which they finished."""
        return tuple(task for task in self.tasks if task.id in self.begun)


def forecast_together(
    world: World,
    requests: Sequence[Request],
    horizon_seconds: float,
    pause: Callable[[], None] | None,
    clock: Callable[[], float],
    *,
    is_whole: bool = True,
) -> Forecast:
    """Return the forecast of all requests together, without changing the simulation. `is_whole`: it has all VMs."""
    began = clock()
    tracker = _TaskTracker()
    fork = world.fork()
    problems: list[Problem] = []
    for request in requests:
        outcome = run.apply(fork, request, tracker)
        problems += outcome.problems
        if not outcome.accepted:
            why = f"{request.title(fork.cluster)}: {blockers(outcome.problems)[0]}"
            return Forecast("refused", why, tuple(dict.fromkeys(problems)))
        if outcome.task is not None:
            tracker.await_task(outcome.task)
        run.advance_to(fork, fork.now_ns, tracker)  # as the lab does before it checks the next request

    def should_stop() -> bool:
        if pause is not None:
            pause()
        return not tracker.left or clock() - began >= MAX_COMBINED_SECONDS

    if tracker.left:
        run.advance_to(fork, fork.now_ns + nanoseconds(horizon_seconds), tracker, should_stop)
    draft = _combined_forecast(
        world.cluster, tracker, len(requests), in_seconds(fork.now_ns - world.now_ns), world.now_ns
    )
    worsening = consequences(world.cluster, fork, tracker.ended, failures=is_whole)
    draft = replace(draft, brief=forecast_brief(draft.message, draft, worsening))
    message = " ".join(filter(None, (draft.message, doubt_of(draft.time_range), worsening.warning)))
    draft = replace(draft, message=message, consequences=worsening)
    return replace(draft, problems=tuple(dict.fromkeys(problems)), seconds_of_work=clock() - began)


def _combined_forecast(
    cluster: Cluster, tracker: _TaskTracker, count: int, followed_seconds: float, since_ns: int
) -> Forecast:
    ended = tracker.ended
    subject = f"All {count}"
    if count == _PAIR:
        subject = "Both"
    if tracker.left:
        text = f"{subject} together will take longer than {format_seconds(followed_seconds)}, the end of the forecast"
        text = f"{text}. {len(ended)} will be complete by then."
        return Forecast("unfinished", text, converges=False, tasks=ended)
    if not ended:
        return Forecast("succeeded", "They will take effect immediately.")
    seconds = in_seconds(max(task.ended_ns or since_ns for task in ended) - since_ns)
    failed = [task for task in ended if task.state is not TaskState.SUCCEEDED]
    time_range = None if failed else time_range_of(cluster, ended, seconds)
    text = f"{subject} together will take {duration_text(seconds, time_range)}."
    if failed:
        text = f"{len(failed)} of {count} will fail: {failed[0].message.rstrip('.')}."
    duration = Span(seconds, seconds * (1.0 - SHARE), seconds * (1.0 + SHARE))
    result = "failed" if failed else "succeeded"
    draft = Forecast(result, text, duration_seconds=duration, tasks=ended)
    return with_time_range(draft, time_range)
