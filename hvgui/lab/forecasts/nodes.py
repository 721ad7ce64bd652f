"""Forecasts drains, maintenance and node failures: where the VMs go, and when they run again."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Sequence

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.failover import isolation_end_ns, isolation_seconds
from hvgui.cluster.records.gaps import Question
from hvgui.cluster.records.nodes import DrainState, ServiceState
from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import DrainedDrives
from hvgui.cluster.results.brief import Detail, Remark, brief_of, forecast_remarks, rests_on
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import TimeRange, duration_text
from hvgui.cluster.rules.gaps import doubts, gap_clause
from hvgui.cluster.rules.quorum import sans_of
from hvgui.cluster.rules.time_ranges import time_range_of, unmeasured_speed_text
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import NANOSECONDS, format_seconds, in_seconds, nanoseconds
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.lab.failures.rest import is_reacting
from hvgui.lab.failures.trial import FailureTrial
from hvgui.lab.forecasts.aftermath import aftermath_of
from hvgui.lab.forecasts.consequences import consequences
from hvgui.lab.forecasts.finding_remarks import critical_warnings, with_warnings
from hvgui.lab.forecasts.guessed_times import doubt_of, with_time_range
from hvgui.lab.messages.frames import Forecast, Milestones, RestartSummary, Span
from hvgui.requests.checks.drain_checks import stay_lines, still_there, why_it_stays
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import FailPlace
from hvgui.requests.network.cluster_networks import PartitionNetwork
from hvgui.requests.nodes.failures import CrashClusterService, CrashNode, HangClusterService
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode

HORIZON_SECONDS = 86_400.0
"""Simulated time after which the forecast stops following a drain."""
MAX_DRAIN_SECONDS = 8.0
"""Processor time after which the forecast returns its partial result. 8,000 VMs take more than a second."""
SHARE = 0.05
"""Maximum relative error of the model's durations in 95 of 100 measured runs (see `forecast`)."""
_SAVED = re.compile(r" (?:is|are) saved (?=because)")
_STOPS = re.compile(r" stops? (?=together with)")
"""Replacements that put the events of a stopping Cluster service into the future tense."""
Drain = DrainNode | StopClusterService
RATINGS = {"succeeded": Rating.GOOD, "failed": Rating.BAD, "unfinished": Rating.WARNING, "refused": Rating.BAD}
"""The rating of each result of a forecast, before its consequences are counted."""

FAILURES = (CrashNode, FailPlace, PartitionNetwork, HangClusterService, CrashClusterService)
"""The requests whose forecast is the trial of a failure."""
_SHUTDOWNS = (ShutDownNode, ShutDownCluster)

MAX_DESTINATION_SECONDS = 8.0
"""Processor time after which the forecast returns only the VMs that have arrived so far."""
_QUIET_SECONDS = 30.0
"""Simulated time without anything in progress, after which the remaining VMs are assumed to stay."""

_MAX_FAILOVER_SECONDS = 1.5
MAX_MILESTONE_SECONDS = 4.0
"""Processor time after which the forecast returns what it has found so far."""
_MILESTONE_CODES = frozenset(
    {"node-removed", "quorum-lost", "node-up", "node-waits", "node-on", "hang-recovery", "failed-back"}
)


def drains_in(asked: Request | tuple[Request, ...]) -> tuple[Drain, ...]:
    """Return the requests if all of them drain a node, and otherwise none."""
    requests = asked if isinstance(asked, tuple) else (asked,)
    drains = tuple(request for request in requests if isinstance(request, DrainNode | StopClusterService))
    return drains if len(drains) == len(requests) else ()


def forecast_drain(
    world: World,
    request: Drain | tuple[Drain, ...],
    pause: Callable[[], None] | None,
    clock: Callable[[], float],
) -> Forecast:
    """Return the forecast of one drain, or of several that are requested at once. The simulation isn't changed."""
    began_seconds = clock()
    recorder = Recorder()
    fork = world.fork()
    drains = drains_in(request)
    outcomes = []
    for drain in drains:
        outcome = run.apply(fork, drain, recorder)
        if not outcome.accepted:
            return Forecast("refused", " ".join(str(problem) for problem in outcome.problems), outcome.problems)
        outcomes.append(outcome)
    deadline = began_seconds + MAX_DRAIN_SECONDS
    nodes = {drain.node for drain in drains}

    def should_stop() -> bool:
        if pause is not None:
            pause()
        return nodes.isdisjoint(fork.drains) or clock() >= deadline

    run.advance_to(fork, world.now_ns + nanoseconds(HORIZON_SECONDS), recorder, should_stop)
    ended = tuple(task for task in recorder.tasks if task.source in nodes and task.source != task.target)
    seconds = in_seconds(fork.now_ns - world.now_ns)
    results = [_operation_result(fork, outcome.operation) for outcome in outcomes]
    result = next((drain_result for drain_result in results if drain_result != "succeeded"), "succeeded")
    worsening = consequences(world.cluster, fork, ended)
    left_behind = [text for drain in drains for text in _left_behind(fork, drain, recorder.events)]
    time_range = None
    if result != "unfinished":
        time_range = time_range_of(world.cluster, ended, seconds)
    text = _result_text(result, seconds, ended, time_range)
    stay_remarks = [Remark(Rating.WARNING, sentence) for sentence in left_behind]
    drives = _drives_text(world.cluster, fork.cluster)
    notes = [Remark(Rating.IN_PROGRESS, drives)] if drives else []
    gaps = doubts(world.cluster, Question.DRAIN)
    unread = [f"This forecast isn't certain, because {gap_clause(world.cluster, gap)}." for gap in gaps[:1]]
    notes += (Remark(Rating.UNKNOWN, sentence) for sentence in unread)
    basis = rests_on(worsening)
    if estimate := unmeasured_speed_text(world.cluster, ended):
        basis = Detail(basis.link, (estimate, *basis.lines))
    rating = RATINGS.get(result, Rating.BAD)
    if result == "failed" and stay_remarks:
        # The VM that stays leads the answer, and the time of the others goes below it.
        stay_remarks[0] = Remark(Rating.BAD, stay_remarks[0].text, _code_of_first_stay(fork, drains))
        rating = Rating.GOOD
    brief = brief_of(text, rating, (*stay_remarks, *forecast_remarks(worsening), *notes), (basis,))
    draft = Forecast(
        result,
        " ".join(filter(None, (text, doubt_of(time_range), *unread, *left_behind, worsening.warning, drives))),
        tuple(dict.fromkeys(problem for outcome in outcomes for problem in outcome.problems)),
        duration_seconds=Span(seconds, seconds * (1.0 - SHARE), seconds * (1.0 + SHARE)),
        tasks=ended,
        seconds_of_work=clock() - began_seconds,
        consequences=worsening,
        is_of_cluster=True,
        brief=with_warnings(brief, critical_warnings(world.cluster, drains)),
        aftermath=aftermath_of(world.cluster, fork),
    )
    return with_time_range(draft, time_range)


def _drives_text(before: Cluster, after: Cluster) -> str:
    """Return the sentence that a drain takes drives out of the pool, if it does."""
    if after.pool.drained == before.pool.drained:
        return ""
    verb = "will be"
    if after.profile.drained_drives is DrainedDrives.ASSUMED_OUT:
        verb = f"are assumed, for Windows Server {after.profile.title}, to be"
    return f"The node's drives {verb} out of the pool until you resume it, and no other node can be drained."


def _operation_result(fork: World, operation_id: TaskId | None) -> str:
    operation = fork.cluster.operations.found(operation_id) if operation_id is not None else None
    if operation is not None and operation.state.has_ended:
        return operation.state.value
    return "unfinished"


def _left_behind(fork: World, request: Drain, events: Sequence[Event]) -> list[str]:
    """Return texts about the VMs that can't leave the node."""
    codes = ("saved-on-stop", "drain-failed")
    reports = [event for event in events if event.code in codes and event.node == request.node]
    if not reports or isinstance(request, StopClusterService):
        texts = (f"{event.message.rstrip('.')}." for event in reports)
        return [_STOPS.sub(" will stop ", _SAVED.sub(" will be saved ", text)) for text in texts]
    return stay_lines(fork.cluster, still_there(fork.cluster, request.node), fork.silent_nodes)


def _code_of_first_stay(fork: World, drains: Sequence[Drain]) -> str:
    """Return the code of the problem that keeps the first VM on its node. Empty: it's none, or several."""
    vm = next((vm for drain in drains for vm in still_there(fork.cluster, drain.node)), None)
    if vm is None:
        return ""
    codes = why_it_stays(fork.cluster, vm, fork.silent_nodes).problem_codes
    return min(codes) if len(codes) == 1 else ""


def _result_text(result: str, seconds: float, ended: Sequence[Task], time_range: TimeRange | None) -> str:
    moved = len({task.vm for task in ended if task.state is TaskState.SUCCEEDED})
    vms = "1 virtual machine will move" if moved == 1 else f"{moved:,} virtual machines will move"
    match result:
        case "unfinished":
            return f"Will take longer than {format_seconds(seconds)}, the end of the forecast. {vms} by then."
        case "succeeded" if not ended and seconds < 1.0:
            return "Will take effect immediately, because no virtual machines have to be moved."
        case "succeeded" if not ended:
            return f"Will take about {format_seconds(seconds)}."
        case _:
            return f"Will take {duration_text(seconds, time_range)}. {vms}."


class ClusterForecast(msgspec.Struct, frozen=True):
    """The result of a request that affects the whole cluster."""

    result: str
    """The same values as in a forecast: `succeeded`, `failed` or `unfinished`."""
    message: str
    seconds: float
    stay_offline: int = 0
    """VMs that don't run again."""
    restarts: RestartSummary | None = None
    """Only set for a failure."""
    time_range: TimeRange | None = None


def affects_whole_cluster(request: Request) -> bool:
    """Return whether a request is a failure, rolling maintenance or a shutdown, which are followed to their end."""
    return isinstance(request, (*FAILURES, PatchNodes, *_SHUTDOWNS))


def is_over(world: World, request: Request) -> bool:
    """Return whether there is nothing more to wait for."""
    if isinstance(request, PatchNodes):
        return world.cluster.maintenance.present is None
    if isinstance(request, _SHUTDOWNS):
        return not world.shutdowns
    return not is_reacting(world)


def cluster_forecast_text(world: World, request: Request, since_ns: int, ended: Sequence[Task]) -> ClusterForecast:
    """Return the result in words."""
    seconds = (world.now_ns - since_ns) / 1e9
    if not is_over(world, request):
        return ClusterForecast("unfinished", "", seconds)
    if isinstance(request, PatchNodes):
        # A VM may move with each of its nodes.
        moved = {task.vm for task in ended if task.kind.is_migration and task.state is TaskState.SUCCEEDED}
        return _patching_forecast(world, seconds, len(moved), time_range_of(world.cluster, ended, seconds))
    if isinstance(request, _SHUTDOWNS):
        return _shutdown_forecast(world, seconds, ended)
    # Only programs ask this for a failure. Without the cluster before it, all VMs that wait are counted.
    waiting = [vm for vm in (*world.failed_vms, *world.waiting_for_disk) if vm in world.cluster.vms]
    return _failure_forecast(world, request, since_ns, ended, waiting)


def failure_forecast(trial: FailureTrial, request: Request) -> ClusterForecast:
    """Return the trial of a failure in words."""
    if not trial.is_at_rest:
        return ClusterForecast("unfinished", "", in_seconds(trial.world.now_ns - trial.began_ns))
    # The others were down before, or are stopped by a drain.
    stopped = {fate.vm for fate in trial.fates if fate.down_seconds is not None}
    tasks = [task for task in trial.recorder.tasks if task.vm in stopped]
    return _failure_forecast(trial.world, request, trial.began_ns, tasks, trial.offline)


def _failure_forecast(
    world: World, request: Request, since_ns: int, ended: Sequence[Task], offline: Sequence[VmId]
) -> ClusterForecast:
    seconds = in_seconds(world.now_ns - since_ns)
    restarts = _restarts_of(world, request, ended, since_ns, seconds)
    text = _failure_text(world.cluster, restarts, offline)
    if isinstance(request, CrashClusterService) and world.cluster.nodes[request.node].is_up:
        rejoin_text = (
            f"{world.cluster.nodes[request.node].name} will be back in the cluster after {format_seconds(seconds)}."
        )
        text = f"{rejoin_text} {text}"
        restarts = msgspec.structs.replace(restarts, note=rejoin_text)
    return ClusterForecast("succeeded", text, seconds, len(offline), restarts)


def _patching_forecast(world: World, seconds: float, moved: int, time_range: TimeRange | None) -> ClusterForecast:
    plan = world.cluster.maintenance
    if plan.state is not PlanState.COMPLETED:
        return ClusterForecast("failed", plan.message, seconds)
    nodes = "1 node" if len(plan.done) == 1 else f"{len(plan.done)} nodes"
    text = f"{nodes} will take {duration_text(seconds, time_range)}. {_vm_count_text(moved)} will be moved."
    return ClusterForecast("succeeded", text, seconds, time_range=time_range)


def _shutdown_forecast(world: World, seconds: float, ended: Sequence[Task]) -> ClusterForecast:
    """Return how long it takes until the power can be turned off, and what becomes of the VMs."""
    newest_first = reversed(world.cluster.operations.ended)
    operation = next(candidate for candidate in newest_first if candidate.request.startswith("shut-down"))
    if operation.state is not TaskState.SUCCEEDED:
        return ClusterForecast("failed", operation.message, seconds)
    moved = {task.vm for task in ended if task.kind.is_migration and task.state is TaskState.SUCCEEDED}
    time_range = time_range_of(world.cluster, ended, seconds)
    sentences = [f"Will take {duration_text(seconds, time_range)}."]
    if moved:
        sentences.append(f"{_vm_count_text(len(moved))} will be moved.")
    if world.failed_vms:
        sentences.append(f"{_vm_count_text(len(world.failed_vms))} will be offline.")
    return ClusterForecast("succeeded", " ".join(sentences), seconds, len(world.failed_vms), time_range=time_range)


def _restarts_of(
    world: World, request: Request, ended: Sequence[Task], since_ns: int, seconds: float
) -> RestartSummary:
    failovers = [task for task in ended if task.kind is TaskKind.FAILOVER and task.state is TaskState.SUCCEEDED]
    if failovers:
        seconds = max(in_seconds((task.ended_ns or since_ns) - since_ns) for task in failovers)
    restarted = frozenset(task.vm for task in failovers)
    saved = {task.vm for task in ended if task.kind is TaskKind.SAVE}
    phases: tuple[str, ...] = ()
    # The kernel stops a node whose service hangs before it falls silent.
    if not isinstance(request, HangClusterService):
        phases = _phases(world, failovers, since_ns)
    return RestartSummary(len(restarted), seconds, phases, restarted & saved)


def _failure_text(cluster: Cluster, restarts: RestartSummary, offline: Sequence[VmId]) -> str:
    """Return what becomes of the VMs."""
    sentences = ["No virtual machines will be restarted."]
    if restarts.count:
        phases = f" ({', '.join(restarts.phases)})" if restarts.phases else ""
        sentences = [
            f"{_vm_count_text(restarts.count)} will be restarted within {format_seconds(restarts.seconds)}{phases}."
        ]
    waiting, without_storage = [], []
    for vm in offline:
        if all(san.up for san in sans_of(cluster, cluster.vms[vm])):
            waiting.append(cluster.vms[vm].name)
        else:
            without_storage.append(vm)
    if waiting:
        sentences.append(f"{list_names(waiting, commas_only=True)} won't be able to start.")
    if without_storage:
        sentences.append(f"{vm_names(cluster, without_storage)} will lose access to storage.")
    return " ".join(sentences)


def _phases(world: World, failovers: Sequence[Task], since_ns: int) -> tuple[str, ...]:
    """Return the phases that make up the time until the last VM is running again."""
    rules = world.cluster.profile.failures
    if not failovers or not rules.dynamic_witness:
        return ()
    waits = {task.id: _isolation_seconds(world, task) for task in failovers}
    silence_seconds = min(in_seconds(task.asked_ns - since_ns) - waits[task.id] for task in failovers)
    last = max(failovers, key=lambda task: task.ended_ns or 0)
    isolation = waits[last.id]
    if silence_seconds <= 0.0:
        return ()
    parts = [f"{format_seconds(silence_seconds)} until the heartbeats time out"]
    if isolation:
        parts.append(f"{format_seconds(rules.regroup_seconds)} to regroup")
        parts.append(f"{format_seconds(isolation - rules.regroup_seconds)} while the node is isolated")
    start_seconds = in_seconds((last.ended_ns or 0) - since_ns) - silence_seconds - isolation
    parts.append(f"{format_seconds(start_seconds)} to start")
    return tuple(parts)


def _isolation_seconds(world: World, task: Task) -> float:
    """Return how long a VM has waited for its isolated node, and for the others to regroup."""
    own_seconds = world.cluster.vms[task.vm].resiliency_seconds
    seconds = isolation_seconds(world.cluster.profile, world.cluster.resiliency, own_seconds)
    return in_seconds(isolation_end_ns(world.cluster.profile, 0, seconds))


def _vm_count_text(count: int) -> str:
    return "1 virtual machine" if count == 1 else f"{count} virtual machines"


def forecast_destinations(world: World, on_progress: Callable[[float], None] = lambda _: None) -> dict[VmId, NodeId]:
    """Return the next node of each VM that will leave its node if no further request is made.

    The simulation isn't changed.
    """
    fork = world.fork()
    sink = Silent()
    deadline = time.process_time() + MAX_DESTINATION_SECONDS
    nodes = [node.id for node in fork.cluster.nodes.values() if node.is_losing_vms]
    waiting = {vm: node for node in nodes for vm in fork.cluster.vms_on(node)}
    destinations: dict[VmId, NodeId] = {}
    busy_ns = fork.now_ns
    end_ns = fork.now_ns + nanoseconds(HORIZON_SECONDS)
    while waiting and time.process_time() < deadline:
        if fork.now_ns >= min(end_ns, busy_ns + nanoseconds(_QUIET_SECONDS)):
            break
        on_progress(len(destinations) / (len(destinations) + len(waiting)))
        run.advance_to(fork, fork.now_ns + NANOSECONDS, sink)
        cluster = fork.cluster
        for vm, node in tuple(waiting.items()):
            record = cluster.vms.get(vm)
            if record is None or record.owner != node:
                del waiting[vm]
                if record is not None:
                    destinations[vm] = record.owner
            elif record.task is not None or cluster.nodes[node].is_losing_vms:
                busy_ns = fork.now_ns
    return destinations


def destinations_from_state(data: bytes, on_progress: Callable[[float], None]) -> dict[VmId, NodeId]:
    """Return the destinations for a saved state. This runs in a separate process."""
    return forecast_destinations(saved_world.restore(data), on_progress)


class _MilestoneRecorder(Silent):
    """Keeps the events that end a wait."""

    def __init__(self) -> None:
        self.milestones = Milestones({}, {})
        self.last_failover_ns: int | None = None

    def event(self, event: Event) -> None:
        if event.code in _MILESTONE_CODES and event.node is not None:
            self.milestones.nodes.setdefault((event.code, event.node), event.time_ns)
        elif event.code == "failover-succeeded":
            self.last_failover_ns = event.time_ns


def milestones(world: World, on_progress: Callable[[float], None] = lambda _: None) -> Milestones:
    """Return when what is in progress will end if no further request is made. The simulation isn't changed."""
    fork = world.fork()
    recorder = _MilestoneRecorder()
    began_seconds = time.process_time()
    draining = {node.id for node in fork.cluster.nodes.values() if node.drain is DrainState.IN_PROGRESS}
    is_restarting = has_restarts(fork)
    recovered_ns = None
    end_ns = fork.now_ns + nanoseconds(HORIZON_SECONDS)
    down = _vms_that_are_down(fork.cluster)
    all_run_ns = None
    while fork.now_ns < end_ns:
        used_seconds = time.process_time() - began_seconds
        is_waiting = draining or is_restarting or fork.returns or nodes_wait(fork)
        # The failover may be minutes away. In a large cluster, the nearer milestones mustn't wait for it.
        looks_further = down and used_seconds < _MAX_FAILOVER_SECONDS and _has_failover_ahead(fork)
        if used_seconds > MAX_MILESTONE_SECONDS or not (is_waiting or looks_further):
            break
        on_progress(used_seconds / MAX_MILESTONE_SECONDS)
        run.advance_to(fork, fork.now_ns + NANOSECONDS, recorder)
        for node in [node for node in draining if node not in fork.drains]:
            draining.remove(node)
            recorder.milestones.drained_ns[node] = fork.now_ns
        if is_restarting and not has_restarts(fork):
            is_restarting = False
            recovered_ns = recorder.last_failover_ns
        if down and all(vm in fork.cluster.vms and fork.cluster.vms[vm].is_running for vm in down):
            down = []
            all_run_ns = fork.now_ns
            if recorder.last_failover_ns is not None and recorder.last_failover_ns > fork.now_ns - NANOSECONDS:
                all_run_ns = recorder.last_failover_ns
    return Milestones(recorder.milestones.nodes, recorder.milestones.drained_ns, recovered_ns, all_run_ns)


def _vms_that_are_down(cluster: Cluster) -> list[VmId]:
    restarting = {task.vm for task in cluster.tasks.values() if task.kind is TaskKind.FAILOVER}
    stopped = (VmState.CRITICAL, VmState.PAUSED_CRITICAL)
    return [vm.id for vm in cluster.vms.values() if vm.state in stopped or vm.starts_again or vm.id in restarting]


def _has_failover_ahead(world: World) -> bool:
    return has_restarts(world) or any(node.is_losing_vms for node in world.cluster.nodes.values())


def has_restarts(world: World) -> bool:
    """Return whether a failover is in progress."""
    return any(task.kind is TaskKind.FAILOVER for task in world.cluster.tasks.values())


def nodes_wait(world: World) -> bool:
    """Return whether a node is about to be removed, to restart or to join."""
    plan = world.cluster.maintenance
    nodes = world.cluster.nodes
    is_patched = not all(nodes[node].is_up for node in plan.batch)
    has_trouble = any(nodes[node].service in (ServiceState.HUNG, ServiceState.CRASHED) for node in world.hung_nodes)
    return bool(world.silent_nodes or world.booting_nodes) or has_trouble or is_patched


def milestones_from(data: bytes, on_progress: Callable[[float], None]) -> Milestones:
    """Return the milestones for a saved state. This runs in a separate process."""
    return milestones(saved_world.restore(data), on_progress)
