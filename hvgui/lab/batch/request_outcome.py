"""The results of the requests in a rehearsal."""

from __future__ import annotations

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, TaskId, VmId
from hvgui.cluster.labels import label
from hvgui.cluster.tasks import Task, TaskKind, TaskState
from hvgui.cluster.units import in_seconds
from hvgui.engine.state.operations import waits_for
from hvgui.lab.batch.whereabouts import Whereabouts, whereabouts
from hvgui.lab.scenarios.scenario_requests import TimedRequest
from hvgui.requests.affinity import AddAffinityRule, RemoveAffinityRule, SetAffinityRule
from hvgui.requests.group_sets import RemoveGroupSet, SetGroupSet
from hvgui.requests.migration_checks import memory_problems, storage_problems, target_problems
from hvgui.requests.new_server import NewServer
from hvgui.requests.new_vm import NewVm
from hvgui.requests.place_faults import PlaceRequest
from hvgui.requests.problems import Problem, blockers
from hvgui.requests.request import Request, node_name, vm_name
from hvgui.requests.storage_names import lun_name, san_name, volume_name

_NAMED = (NewServer, AddAffinityRule, SetAffinityRule, RemoveAffinityRule, SetGroupSet, RemoveGroupSet)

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
    """How it ended: `succeeded`, `failed`, `cancelled`, `refused` or `unfinished`."""
    message: str
    warnings: tuple[str, ...]
    """The warnings with which it was accepted."""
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
    vms: tuple[Whereabouts, ...] | None = None
    """For a request on nodes or volumes: where the VMs were when it finished."""
    network: str | None = None
    """The network that a live migration used."""


class Asked(msgspec.Struct):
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
    vms: tuple[Whereabouts, ...] | None = None
    ended_ns: int | None = None


def named(timed: TimedRequest, cluster: Cluster) -> Asked:
    """Return the request with the names that its objects have at this moment."""
    request = timed.request
    vm: VmId | None = getattr(request, "vm", None)
    to: NodeId | None = getattr(request, "to", None)
    node: NodeId | None = getattr(request, "node", None)
    source = None if vm is None or to is None or vm not in cluster.vms else cluster.vms[vm].owner
    return Asked(
        timed,
        vm=_vm(cluster, request, vm),
        source=None if source is None else node_name(cluster, source),
        to=None if to is None else node_name(cluster, to),
        node=_object(cluster, request) if node is None else node_name(cluster, node),
    )


def _vm(cluster: Cluster, request: object, vm: VmId | None) -> str | None:
    """Return the name of the VM that a request is about or creates. None: there is none."""
    if isinstance(request, NewVm):
        return request.name
    return None if vm is None else vm_name(cluster, vm)


def _object(cluster: Cluster, request: object) -> str | None:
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


def where_it_stands(cluster: Cluster, task: Task) -> str:
    """Return the present step of a task, or what it's waiting for."""
    vm = cluster.vms[task.vm]
    if task.state is not TaskState.QUEUED:
        return f"{vm.name} is {label(task.phase)}. {task.message}".rstrip()
    checks = (target_problems, memory_problems, storage_problems)
    found = blockers(tuple(problem for check in checks for problem in check(cluster, vm, task.target)))
    return f"{vm.name} is {label(task.phase)}. {sentences(found)}".rstrip()


def follow(asked: Asked, cluster: Cluster) -> bool:
    """Update a request from its operation. Returns True if it has finished."""
    one = cluster.operations.found(asked.operation) if asked.operation is not None else None
    if one is None or asked.request is None:
        return True
    if asked.concerned:
        asked.vms = whereabouts(cluster, asked.request, asked.concerned)
    if one.state.has_ended:
        asked.result, asked.message, asked.ended_ns = one.state.value, one.message, one.ended_ns
        return True
    asked.message = waits_for(cluster, one)
    return False


def sentences(problems: tuple[Problem, ...]) -> str:
    """Return problems as one text, without repetitions."""
    return " ".join(dict.fromkeys(str(problem) for problem in problems))


def outcome_of(asked: Asked, cluster: Cluster) -> RequestOutcome:
    """Return the result of the request at the end of the rehearsal."""
    task = asked.task
    result = None if task is None else task.result
    live = task is not None and task.kind is TaskKind.LIVE_MIGRATION
    through = task is not None and task.state is TaskState.SUCCEEDED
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
        duration_seconds=_duration(asked),
        passes=result.passes if live and result else None,
        blackout_seconds=None if result is None else result.blackout_seconds,
        sent_bytes=None if result is None else result.sent_bytes,
        converged=result.converged if live and through and result else None,
        streams_stalled=None if result is None else result.streams_stalled,
        stall_seconds=None if result is None else result.stall_seconds,
        connections_lost=None if result is None else result.connections_lost,
        at_seconds=in_seconds(asked.timed.at_ns),
        ended_at_seconds=None if ended_ns is None else in_seconds(ended_ns),
        vms=asked.vms,
        network=_network(cluster, task),
    )


def _network(cluster: Cluster, task: Task | None) -> str | None:
    network = cluster.networks.get(task.network) if task is not None and task.network is not None else None
    return None if network is None else network.name


def _duration(asked: Asked) -> float | None:
    """Return the duration of a migration as it was measured, or else the time from beginning to end."""
    task = asked.task
    if asked.operation is not None and asked.ended_ns is not None:
        return in_seconds(asked.ended_ns - asked.timed.at_ns)
    if task is None or task.ended_ns is None:
        return None
    if task.result is not None:
        return task.result.duration_seconds
    begun = task.asked_ns if task.started_ns is None else task.started_ns
    return in_seconds(task.ended_ns - begun)
