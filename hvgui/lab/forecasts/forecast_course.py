"""Forecasts requests on the whole cluster, such as maintenance, the failure of a node or a partition, until all VMs
that can are running again."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from hvgui.cluster.fault_domains import sans_of
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.maintenance import PlanState
from hvgui.cluster.resiliency import isolation_end_ns, isolation_seconds
from hvgui.cluster.tasks import Task, TaskKind, TaskState
from hvgui.cluster.units import format_seconds, in_seconds
from hvgui.engine import run
from hvgui.engine.state.world import World
from hvgui.requests.faults import CrashNode
from hvgui.requests.maintenance import PatchNodes
from hvgui.requests.network_faults import CrashClusterService, HangClusterService, PartitionNetwork
from hvgui.requests.place_faults import FailPlace
from hvgui.requests.request import Request
from hvgui.requests.shutdowns import ShutDownCluster, ShutDownNode
from hvgui.requests.storage_names import vm_names

_ENDING = (CrashNode, FailPlace, PartitionNetwork, HangClusterService, CrashClusterService, PatchNodes)
_SHUTDOWNS = (ShutDownNode, ShutDownCluster)
_MOST_NAMED = 3


class ForecastCourse(msgspec.Struct, frozen=True):
    """The result of such a request."""

    result: str
    """The same values as in a forecast: `succeeded`, `failed` or `unfinished`."""
    message: str
    seconds: float
    stay_offline: int = 0
    """VMs that don't run again."""


def is_followed(request: Request) -> bool:
    """Return whether a request is of this type."""
    return isinstance(request, (*_ENDING, *_SHUTDOWNS))


def is_over(world: World, request: Request) -> bool:
    """Return whether there is nothing more to wait for."""
    if isinstance(request, PatchNodes):
        return world.cluster.maintenance.present is None
    if isinstance(request, _SHUTDOWNS):
        return not world.shutdowns
    return run.is_quiet(world) and not world.hung


def course(world: World, request: Request, since_ns: int, ended: Sequence[Task]) -> ForecastCourse:
    """Return the result in words."""
    seconds = (world.now_ns - since_ns) / 1e9
    if not is_over(world, request):
        return ForecastCourse("unfinished", "", seconds)
    if isinstance(request, PatchNodes):
        # A VM may move with each of its nodes.
        moved = {task.vm for task in ended if task.kind.is_migration and task.state is TaskState.SUCCEEDED}
        return _plan(world, seconds, len(moved))
    if isinstance(request, _SHUTDOWNS):
        return _shutdown(world, seconds, ended)
    text, stay_offline = _aftermath(world, request, ended, since_ns, seconds)
    if isinstance(request, CrashClusterService) and world.cluster.nodes[request.node].is_up:
        back = f"{world.cluster.nodes[request.node].name} will be back in the cluster after {format_seconds(seconds)}."
        text = f"{back} {text}"
    return ForecastCourse("succeeded", text, seconds, stay_offline)


def _plan(world: World, seconds: float, moved: int) -> ForecastCourse:
    plan = world.cluster.maintenance
    if plan.state is not PlanState.COMPLETED:
        return ForecastCourse("failed", plan.message, seconds)
    nodes = "1 node" if len(plan.done) == 1 else f"{len(plan.done)} nodes"
    return ForecastCourse(
        "succeeded", f"{nodes} will take about {format_seconds(seconds)}. {_vms(moved)} will be moved.", seconds
    )


def _shutdown(world: World, seconds: float, ended: Sequence[Task]) -> ForecastCourse:
    """Return how long it takes until the power can be turned off, and what becomes of the VMs."""
    operation = next(one for one in reversed(world.cluster.operations.ended) if one.request.startswith("shut-down"))
    if operation.state is not TaskState.SUCCEEDED:
        return ForecastCourse("failed", operation.message, seconds)
    moved = {task.vm for task in ended if task.kind.is_migration and task.state is TaskState.SUCCEEDED}
    told = [f"Will take about {format_seconds(seconds)}."]
    if moved:
        told.append(f"{_vms(len(moved))} will be moved.")
    if world.lost:
        told.append(f"{_vms(len(world.lost))} will be offline.")
    return ForecastCourse("succeeded", " ".join(told), seconds, len(world.lost))


def _aftermath(world: World, request: Request, ended: Sequence[Task], since_ns: int, seconds: float) -> tuple[str, int]:
    """Return what becomes of the VMs, and how many of them don't run again."""
    back = [task for task in ended if task.kind is TaskKind.FAILOVER and task.state is TaskState.SUCCEEDED]
    restarted = len(back)
    if back:
        seconds = max(in_seconds((task.ended_ns or since_ns) - since_ns) for task in back)
    stored = [vm for vm in world.cluster.vms.values() if _is_storage_lost(world, vm)]
    lost = f" {vm_names(world.cluster, [vm.id for vm in stored])} will lose access to storage." if stored else ""
    away = {vm.id for vm in stored}
    critical = (vm for vm in world.cluster.vms.values() if vm.state is VmState.CRITICAL or vm.starts_again)
    waiting = [vm.name for vm in critical if vm.id not in away]
    hangs = isinstance(request, HangClusterService)  # The kernel stops such a node before it falls silent.
    parts = "" if hangs else _parts(world, back, since_ns)
    text = f"{_vms(restarted)} will be restarted within {format_seconds(seconds)}{parts}"
    if not back:
        text = "No virtual machines will be restarted"
    stay_offline = len(waiting) + len(stored)
    if not waiting:
        return f"{text}.{lost}", stay_offline
    more = f" and {len(waiting) - _MOST_NAMED} more" if len(waiting) > _MOST_NAMED else ""
    return f"{text}. {', '.join(waiting[:_MOST_NAMED])}{more} won't be able to start.{lost}", stay_offline


def _is_storage_lost(world: World, vm: VirtualMachine) -> bool:
    """Return whether the VM should be running and a SAN with its disks has failed."""
    wants_to_run = vm.state.holds_memory or vm.is_awaited
    return wants_to_run and any(not san.up for san in sans_of(world.cluster, vm))


def _parts(world: World, back: Sequence[Task], since_ns: int) -> str:
    """Return the phases that make up the time until the last VM is running again."""
    rules = world.cluster.profile.failures
    if not back or not rules.dynamic_witness:
        return ""
    waits = {task.id: _isolation_seconds(world, task) for task in back}
    silence = min(in_seconds(task.asked_ns - since_ns) - waits[task.id] for task in back)
    last = max(back, key=lambda task: task.ended_ns or 0)
    isolation = waits[last.id]
    if silence <= 0.0:
        return ""
    parts = [f"{format_seconds(silence)} until the heartbeats have run out"]
    if isolation:
        parts.append(f"{format_seconds(rules.regroup_seconds)} to regroup")
        parts.append(f"{format_seconds(isolation - rules.regroup_seconds)} while the node is isolated")
    starting = in_seconds((last.ended_ns or 0) - since_ns) - silence - isolation
    parts.append(f"{format_seconds(starting)} to start")
    return f" ({', '.join(parts)})"


def _isolation_seconds(world: World, task: Task) -> float:
    """Return how long a VM has waited for its isolated node, and for the others to regroup."""
    own_seconds = world.cluster.vms[task.vm].resiliency_seconds
    seconds = isolation_seconds(world.cluster.profile, world.cluster.resiliency, own_seconds)
    return in_seconds(isolation_end_ns(world.cluster.profile, 0, seconds))


def _vms(count: int) -> str:
    return "1 virtual machine" if count == 1 else f"{count} virtual machines"
