"""Finds the VMs that a step stops, restarts or disconnects. Migrations have their own measurements."""

from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.runbook.core.plan import Interruption, InterruptionKind, RunbookStep
from hvgui.requests.core.request import Request


def with_changes_of_vms(
    step: RunbookStep, request: Request, before: Cluster, after: Cluster, vms: Iterable[VmId]
) -> RunbookStep:
    """Return the step with those of `vms` that it interrupts, and those that it brings back."""
    interruptions = []
    restored = []
    for vm_id in vms:
        old = before.vms.get(vm_id)
        new = after.vms.get(vm_id)
        if old is None or new is None:
            continue
        if kind := _interruption_kind(request, old, new):
            interruptions.append(_interruption(old, kind))
        elif new.is_running and (not old.is_running or _connections(new) - _connections(old)):
            restored.append(vm_id)
    return replace(step, interruptions=tuple(interruptions), restores=tuple(restored))


def _interruption_kind(request: Request, old: VirtualMachine, new: VirtualMachine) -> InterruptionKind | None:
    # A failure during the step was only simulated.
    if not old.is_running or new.is_failed or new.state is VmState.CRITICAL:
        return None
    if request.vm_stop.is_restart:
        return InterruptionKind.RESTARTED
    if not new.is_running:
        return InterruptionKind.STOPPED
    if _connections(old) - _connections(new):
        return InterruptionKind.DISCONNECTED
    return None


def _connections(vm: VirtualMachine) -> set[tuple[str, int, int]]:
    return {(adapter.mac, adapter.network, adapter.vlan) for adapter in vm.adapters if adapter.network is not None}


def _interruption(vm: VirtualMachine, kind: InterruptionKind) -> Interruption:
    return Interruption(vm.id, vm.name, kind, vm.clients.connections)


def with_stops_of_tasks(step: RunbookStep, cluster: Cluster, tasks: Sequence[Task]) -> RunbookStep:
    """Return a step of a maintenance with the VMs that its tasks stop and start."""
    stopped = _vms_of(cluster, tasks, TaskKind.SAVE, TaskKind.SHUT_DOWN)
    started = _vms_of(cluster, tasks, TaskKind.START)
    return replace(
        step,
        interruptions=tuple(_interruption(vm, InterruptionKind.STOPPED) for vm in stopped),
        restores=tuple(vm.id for vm in started),
    )


def _vms_of(cluster: Cluster, tasks: Sequence[Task], *kinds: TaskKind) -> Iterator[VirtualMachine]:
    vms = dict.fromkeys(task.vm for task in tasks if task.kind in kinds)
    return (cluster.vms[vm] for vm in vms if vm in cluster.vms)


def with_interruptions_counted(step: RunbookStep, cluster: Cluster) -> RunbookStep:
    """Return the step with its interruptions in its forecast. The guests' connections don't survive them."""
    forecast = step.forecast
    connections = sum(interruption.connections for interruption in step.interruptions)
    seconds = forecast.interruption_seconds
    if any(interruption.kind is InterruptionKind.RESTARTED for interruption in step.interruptions):
        seconds = max(seconds, forecast.seconds)
    is_counted = counts_clients(cluster, (interruption.vm for interruption in step.interruptions))
    forecast = replace(
        forecast,
        interruption_seconds=seconds,
        connections_lost=forecast.connections_lost + connections,
        clients=forecast.clients + connections,
        has_made_up_clients=forecast.has_made_up_clients or not is_counted,
    )
    return replace(step, forecast=forecast)
