"""The results of the requests in a rehearsal, and where their VMs are afterwards."""

from collections.abc import Iterable, Sequence

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.measurements.time_ranges import has_time_ranges, time_range_of
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import in_seconds
from hvgui.engine.state.operations import waits_for
from hvgui.lab.scenarios.requests import TimedRequest, vm_of
from hvgui.requests.checks.migration.migration_checks import memory_problems, storage_problems, target_problems
from hvgui.requests.checks.nodes.drain_checks import why_it_stays
from hvgui.requests.core.problems import Problem, blockers, lun_name, san_name, volume_name
from hvgui.requests.core.request import Request, node_name, vm_name
from hvgui.requests.failover.affinity import AddAffinityRule, RemoveAffinityRule, SetAffinityRule
from hvgui.requests.failover.failover_policy import RemoveGroupSet, SetGroupSet
from hvgui.requests.failover.fault_domains import PlaceRequest
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode, drained_vms
from hvgui.requests.nodes.servers import NewServer
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode
from hvgui.requests.storage.shared_volumes import LeaveRequest, users_of
from hvgui.requests.vms.create_and_delete import NewVm

_NAMED = (NewServer, AddAffinityRule, SetAffinityRule, RemoveAffinityRule, SetGroupSet, RemoveGroupSet)
"""The requests whose `name` is that of their object."""

REFUSED = "refused"
UNFINISHED = "unfinished"
DONE = "succeeded"


class RequestOutcome(msgspec.Struct, frozen=True, rename={"source": "from"}):
    """The result of one request. The fields (`source` as `from`) are the keys of the JSON. None: it doesn't apply."""

    do: str
    vm: str | None
    source: str | None
    to: str | None
    node: str | None
    """The node that a request refers to, or else the volume, LUN, SAN, site, affinity rule or set."""
    result: str
    """How the request ended: `succeeded`, `failed`, `cancelled`, `refused` or `unfinished`."""
    message: str
    warnings: tuple[str, ...]
    """The warnings with which the request was accepted."""
    duration_seconds: float | None
    passes: int | None
    blackout_seconds: float | None
    sent_bytes: int | None
    converged: bool | None
    streams_stalled: int | None
    stall_seconds: float | None
    connections_lost: int | None
    at_seconds: float
    ended_at_seconds: float | None
    vms: tuple[VmLocation, ...] | None = None
    """For a request on nodes or volumes: where the VMs were when it finished."""
    network: str | None = None
    """The network that a live migration used."""
    range_seconds: tuple[float, float] | None = None
    """The fast and the slow end of the duration, where a real cluster's speed is a guess."""
    not_checked: tuple[str, ...] = ()
    """What could spoil it on the real cluster, but wasn't asked for or can't be seen from here."""


class SubmittedRequest(msgspec.Struct):
    """A request that was made, with its present state."""

    timed: TimedRequest
    vm: str | None
    source: str | None
    to: str | None
    node: str | None
    result: str = UNFINISHED
    message: str = ""
    warnings: tuple[str, ...] = ()
    task_id: TaskId | None = None
    task: Task | None = None
    operation: TaskId | None = None
    """The ongoing operation, for a request that has no task."""
    request: Request | None = None
    """The request as it was made."""
    concerned: tuple[VmId, ...] = ()
    """The VMs that the request moves, saves or leaves behind."""
    vms: tuple[VmLocation, ...] | None = None
    """Where those VMs are."""
    ended_ns: int | None = None
    not_checked: tuple[str, ...] = ()


def with_current_names(timed: TimedRequest, cluster: Cluster) -> SubmittedRequest:
    """Return the request with the names that its objects have at this moment."""
    request = timed.request
    vm = vm_of(request)
    to: NodeId | None = getattr(request, "to", None)
    node: NodeId | None = getattr(request, "node", None)
    source = None
    if to is not None and vm is not None and vm in cluster.vms:
        source = cluster.vms[vm].owner
    return SubmittedRequest(
        timed,
        vm=_vm_name_of(cluster, request, vm),
        source=None if source is None else node_name(cluster, source),
        to=None if to is None else node_name(cluster, to),
        node=_object_name_of(cluster, request) if node is None else node_name(cluster, node),
    )


def _vm_name_of(cluster: Cluster, request: object, vm: VmId | None) -> str | None:
    """Return the name of the VM that a request is about or creates. None: there is none."""
    if isinstance(request, NewVm):
        return request.name
    return None if vm is None else vm_name(cluster, vm)


def _object_name_of(cluster: Cluster, request: object) -> str | None:
    """Return the name of a request's object if that is neither a VM nor a node of the lab, and otherwise None."""
    if isinstance(request, _NAMED):
        return request.name
    if isinstance(request, PlaceRequest):
        return request.place.name or None
    volume, lun, san = (getattr(request, field, None) for field in ("volume", "lun", "san"))
    if volume is not None:
        return volume_name(cluster, volume)
    if lun is not None:
        return lun_name(cluster, lun)
    return san_name(cluster, san) if san is not None else None


def task_status_text(cluster: Cluster, task: Task) -> str:
    """Return the present step of a task, or what it's waiting for."""
    vm = cluster.vms[task.vm]
    if task.state is not TaskState.QUEUED:
        return f"{vm.name} is {label(task.phase)}. {task.message}".rstrip()
    checks = (target_problems, memory_problems, storage_problems)
    obstacles = blockers(tuple(problem for check in checks for problem in check(cluster, vm, task.target)))
    return f"{vm.name} is {label(task.phase)}. {problems_text(obstacles)}".rstrip()


def update_from_operation(asked: SubmittedRequest, cluster: Cluster) -> bool:
    """Update a request from its operation. Returns True if it has finished."""
    operation = cluster.operations.found(asked.operation) if asked.operation is not None else None
    if operation is None or asked.request is None:
        return True
    if asked.concerned:
        asked.vms = vm_locations(cluster, asked.request, asked.concerned)
    if operation.state.has_ended:
        asked.result = operation.state.value
        asked.message = operation.message
        asked.ended_ns = operation.ended_ns
        return True
    asked.message = waits_for(cluster, operation)
    return False


def problems_text(problems: tuple[Problem, ...]) -> str:
    """Return problems as one text, without repetitions."""
    return " ".join(dict.fromkeys(str(problem) for problem in problems))


def outcome_of(asked: SubmittedRequest, cluster: Cluster, ended: Iterable[Task] = ()) -> RequestOutcome:
    """Return the result of the request at the end of the rehearsal, in which these tasks have `ended`."""
    task = asked.task
    result = None if task is None else task.result
    is_live = task is not None and task.kind is TaskKind.LIVE_MIGRATION
    has_succeeded = task is not None and task.state is TaskState.SUCCEEDED
    ended_ns = asked.ended_ns if task is None else task.ended_ns
    return RequestOutcome(
        do=asked.timed.do,
        vm=asked.vm,
        source=asked.source,
        to=asked.to,
        node=asked.node,
        result=asked.result if task is None else task.state.value,
        message=asked.message if task is None else task.message,
        warnings=asked.warnings,
        not_checked=asked.not_checked,
        duration_seconds=_duration_seconds(asked),
        passes=result.passes if is_live and result else None,
        blackout_seconds=None if result is None else result.blackout_seconds,
        sent_bytes=None if result is None else result.sent_bytes,
        converged=result.converged if is_live and has_succeeded and result else None,
        streams_stalled=None if result is None else result.streams_stalled,
        stall_seconds=None if result is None else result.stall_seconds,
        connections_lost=None if result is None else result.connections_lost,
        at_seconds=in_seconds(asked.timed.at_ns),
        ended_at_seconds=None if ended_ns is None else in_seconds(ended_ns),
        vms=asked.vms,
        network=_network_name(cluster, task),
        range_seconds=_range_seconds(asked, cluster, ended),
    )


def _range_seconds(submitted: SubmittedRequest, cluster: Cluster, ended: Iterable[Task]) -> tuple[float, float] | None:
    seconds = _duration_seconds(submitted)
    if seconds is None or not has_time_ranges(cluster):
        return None
    if submitted.task is not None:
        tasks = [submitted.task] if submitted.task.state is TaskState.SUCCEEDED else []
    else:
        meanwhile = (task for task in ended if submitted.timed.at_ns <= task.asked_ns <= (submitted.ended_ns or 0))
        concerned = set(submitted.concerned)
        tasks = [task for task in meanwhile if task.vm in concerned]
    time_range = time_range_of(cluster, tasks, seconds)
    return None if time_range is None else time_range.ends_seconds


def _network_name(cluster: Cluster, task: Task | None) -> str | None:
    if task is None or task.network is None or task.network not in cluster.networks:
        return None
    return cluster.networks[task.network].name


def _duration_seconds(submitted: SubmittedRequest) -> float | None:
    """Return the duration of a migration as it was measured, or else the time from beginning to end."""
    task = submitted.task
    if submitted.operation is not None and submitted.ended_ns is not None:
        return in_seconds(submitted.ended_ns - submitted.timed.at_ns)
    if task is None or task.ended_ns is None:
        return None
    if task.result is not None:
        return task.result.duration_seconds
    began_ns = task.asked_ns if task.started_ns is None else task.started_ns
    return in_seconds(task.ended_ns - began_ns)


class VmLocation(msgspec.Struct, frozen=True):
    """Where one VM is. The fields are the keys of the JSON."""

    vm: str
    node: str
    state: str
    reason: str = ""
    """Why the VM couldn't leave its node. Empty if it left or didn't have to."""


def affected_vms(cluster: Cluster, request: Request) -> tuple[VmId, ...]:
    """Return the VMs that a request moves, saves or leaves behind."""
    match request:
        case ResumeNode(failback=True):
            return drained_vms(cluster, request.node)
        case ShutDownCluster():
            return tuple(vm.id for vm in request.concerned(cluster))
        case DrainNode() | StopClusterService() | ShutDownNode():
            nodes: tuple[NodeId, ...] = (request.node,)
        case PatchNodes():
            nodes = request.meant(cluster)
        case LeaveRequest():
            return users_of(cluster, request.volume)
        case _:
            return ()
    return tuple(vm for node in nodes for vm in cluster.vms_on(node) if cluster.vms[vm].state.holds_memory)


def vm_locations(cluster: Cluster, request: Request, vms: Sequence[VmId]) -> tuple[VmLocation, ...]:
    """Return where these VMs are, by name. Deleted ones are left out."""
    emptied_node = request.node if isinstance(request, DrainNode | StopClusterService) else None
    if isinstance(request, PatchNodes):
        # A plan that succeeded has no current node. One that failed still names it first.
        emptied_node = next(iter(cluster.maintenance.nodes), None)
    locations = []
    for vm in (cluster.vms[vm_id] for vm_id in vms if vm_id in cluster.vms):
        reason = why_it_stays(cluster, vm).reason if vm.owner == emptied_node else ""
        locations.append(VmLocation(vm.name, node_name(cluster, vm.owner), vm.state.value, reason))
    return tuple(sorted(locations, key=lambda location: location.vm))


def vm_locations_text(found: Sequence[VmLocation]) -> list[str]:
    """Return a sentence for each node with VMs, and for each VM that couldn't leave."""
    names_by_place: dict[tuple[str, str], list[str]] = {}
    stayed_sentences = []
    for location in found:
        if not location.reason:
            names_by_place.setdefault((location.node, location.state), []).append(location.vm)
            continue
        sentence = f"{location.vm} stayed on {location.node} because {location.reason}."
        if location.state != VmState.RUNNING.value:
            sentence += f" It is {label(VmState(location.state))}."
        stayed_sentences.append(sentence)
    sentences = []
    for (node, state), names in names_by_place.items():
        verb = "is" if len(names) == 1 else "are"
        sentences.append(f"{list_names(names, 5)} {verb} {label(VmState(state))} on {node}.")
    return sentences + stayed_sentences
