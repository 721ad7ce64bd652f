"""The results of requests that affect the whole cluster: failures, rolling maintenance and shutdowns.

These begin no single task whose end could be awaited. `forecast.py` runs a copy until `is_over`, and this module reads
the result from that copy and puts it into words.
"""

from collections.abc import Sequence

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import isolation_end_ns, isolation_seconds
from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.results.time_range import TimeRange, duration_text
from hvgui.cluster.rules.fault_domains import sans_of
from hvgui.cluster.rules.measurements.time_ranges import time_range_of
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.engine.state.world import World
from hvgui.lab.failures.steady_state import is_reacting
from hvgui.lab.failures.trial import FailureTrial
from hvgui.lab.messages.frames import RestartSummary
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import FailPlace
from hvgui.requests.network.cluster_networks import PartitionNetwork
from hvgui.requests.nodes.failures import CrashClusterService, CrashNode, HangClusterService
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode

FAILURES = (CrashNode, FailPlace, PartitionNetwork, HangClusterService, CrashClusterService)
"""The requests whose forecast is the trial of a failure."""
_SHUTDOWNS = (ShutDownNode, ShutDownCluster)


class ClusterForecast(msgspec.Struct, frozen=True):
    """The result of a request that affects the whole cluster."""

    result: str
    """How the request ends, as in a forecast: `succeeded`, `failed` or `unfinished`."""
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
    """Return the result of a request that `affects_whole_cluster`, from a world that has run it since `since_ns`."""
    seconds = (world.now_ns - since_ns) / 1e9
    if not is_over(world, request):
        return ClusterForecast("unfinished", "", seconds)
    if isinstance(request, PatchNodes):
        # A VM may move with each of its nodes.
        moved = {task.vm for task in ended if task.kind.is_migration and task.state is TaskState.SUCCEEDED}
        return _patching_forecast(world, seconds, len(moved), time_range_of(world.cluster, ended, seconds))
    return _shutdown_forecast(world, seconds, ended)


def _patching_forecast(world: World, seconds: float, moved: int, time_range: TimeRange | None) -> ClusterForecast:
    plan = world.cluster.maintenance
    if plan.state is not PlanState.COMPLETED:
        return ClusterForecast("failed", plan.message, seconds)
    nodes = "1 node" if len(plan.done) == 1 else f"{len(plan.done)} nodes"
    text = f"{nodes} will take {duration_text(seconds, time_range)}. {_vm_count_text(moved)} will be moved."
    return ClusterForecast("succeeded", text, seconds, time_range=time_range)


def _shutdown_forecast(world: World, seconds: float, ended: Sequence[Task]) -> ClusterForecast:
    """Return the time until the power can be turned off, and what becomes of the VMs."""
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


def failure_forecast(trial: FailureTrial, request: Request) -> ClusterForecast:
    """Return the result of a failure, from its trial."""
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
    waiting = []
    without_storage = []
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
    waits_seconds = {task.id: _isolation_seconds(world, task) for task in failovers}
    silence_seconds = min(in_seconds(task.asked_ns - since_ns) - waits_seconds[task.id] for task in failovers)
    last = max(failovers, key=lambda task: task.ended_ns or 0)
    isolated_seconds = waits_seconds[last.id]
    if silence_seconds <= 0.0:
        return ()
    parts = [f"{format_seconds(silence_seconds)} until the heartbeats time out"]
    if isolated_seconds:
        parts.append(f"{format_seconds(rules.regroup_seconds)} until the other nodes re-form the cluster")
        parts.append(f"{format_seconds(isolated_seconds - rules.regroup_seconds)} while the node is isolated")
    start_seconds = in_seconds((last.ended_ns or 0) - since_ns) - silence_seconds - isolated_seconds
    parts.append(f"{format_seconds(start_seconds)} to start")
    return tuple(parts)


def _isolation_seconds(world: World, task: Task) -> float:
    """Return how long a VM has waited for its isolated node, and for the others to regroup."""
    own_seconds = world.cluster.vms[task.vm].resiliency_seconds
    seconds = isolation_seconds(world.cluster.profile, world.cluster.resiliency, own_seconds)
    return in_seconds(isolation_end_ns(world.cluster.profile, 0, seconds))


def _vm_count_text(count: int) -> str:
    return "1 virtual machine" if count == 1 else f"{count} virtual machines"
