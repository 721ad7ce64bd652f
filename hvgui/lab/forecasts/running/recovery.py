"""Runs a copy of the simulation until the VMs of an outage run again, for the dashed part of its chart."""

import time
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import DrainState, Node
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.incident import SpanState, StateSpan
from hvgui.cluster.results.recovery import ForecastStates, RecoveryForecast
from hvgui.cluster.rules.network.switches import NetworkOutages
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS, nanoseconds
from hvgui.engine import run
from hvgui.engine.procedures.nodes.random_failures import MendDue
from hvgui.engine.state.world import Silent, World
from hvgui.lab.failures.steady_state import SteadyStateWatch
from hvgui.lab.forecasts.running.milestones import MAX_MILESTONE_SECONDS
from hvgui.lab.incidents.incident_log import is_restarting

_HORIZON_NS = nanoseconds(3_600.0)


def forecast_recovery(
    world: World, vms: Sequence[VmId], on_progress: Callable[[float], None] = lambda _: None
) -> RecoveryForecast:
    """Return, to the second, what becomes of these VMs and of the nodes. The simulation isn't changed."""
    fork = world.fork()
    cluster = fork.cluster
    began_seconds = time.process_time()
    waiting_vm_spans: dict[VmId, list[StateSpan]] = {vm: [] for vm in vms if vm in cluster.vms}
    node_spans: dict[NodeId, list[StateSpan]] = {node: [] for node in cluster.nodes}
    vm_courses: dict[VmId, ForecastStates] = {}
    watch = SteadyStateWatch(fork, Silent(), _last_planned_repair_ns(fork))
    watch.tick(fork)
    while True:
        for node, spans in node_spans.items():
            _note_state(spans, _node_state(cluster.nodes[node]), fork.now_ns)
        for vm, spans in list(waiting_vm_spans.items()):
            _note_state(spans, _vm_state(cluster, cluster.vms[vm]), fork.now_ns)
            if spans and spans[-1].ended_ns is not None:
                vm_courses[vm] = ForecastStates(
                    tuple(waiting_vm_spans.pop(vm)), cluster.nodes[cluster.vms[vm].owner].name
                )
        used_share = (time.process_time() - began_seconds) / MAX_MILESTONE_SECONDS
        if watch.is_at_rest and not _is_work_in_progress(fork):
            for vm, spans in waiting_vm_spans.items():
                if _stays_down(cluster, cluster.vms[vm]):
                    vm_courses[vm] = ForecastStates(tuple(spans))
            break
        if used_share > 1 or fork.now_ns - world.now_ns >= _HORIZON_NS:
            break
        on_progress(used_share)
        run.advance_to(fork, fork.now_ns + NANOSECONDS, watch)
    return RecoveryForecast(
        vm_courses, {node: ForecastStates(tuple(spans)) for node, spans in node_spans.items() if spans}
    )


def _last_planned_repair_ns(world: World) -> int:
    """Return when the last failure with a set duration is repaired. With random failures, there is no last one: 0."""
    if world.cluster.chaos.faults_per_hour:
        return 0
    return max((time_ns for time_ns, _, _, entry in world.agenda.heap if isinstance(entry, MendDue)), default=0)


def _stays_down(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM lacks its network or a node to start on. Any other may only await its automatic start."""
    state = _vm_state(cluster, vm)
    if state is not SpanState.DOWN:
        return state is SpanState.NO_NETWORK
    return bool(vm.pending) or not cluster.nodes[vm.owner].has_power


def _is_work_in_progress(world: World) -> bool:
    """Return whether a node is being drained or patched, which the chart shows as well."""
    cluster = world.cluster
    return bool(world.drains) or not all(cluster.nodes[node].is_up for node in cluster.maintenance.batch)


def _note_state(spans: list[StateSpan], state: SpanState | None, now_ns: int) -> None:
    """Add the present state to the spans of a node or VM. A state of None means that it's up."""
    if spans and spans[-1].ended_ns is None:
        if spans[-1].state is state:
            return
        spans[-1] = replace(spans[-1], ended_ns=now_ns)
    if state is not None:
        spans.append(StateSpan(state, now_ns, None))


def _node_state(node: Node) -> SpanState | None:
    if node.isolated_since_ns is not None:
        return SpanState.ISOLATED
    if node.quarantined_until_ns is not None:
        return SpanState.QUARANTINED
    if node.is_starting:
        return SpanState.STARTING
    if node.is_unnoticed or not node.is_up:
        return SpanState.DOWN
    if node.drain is DrainState.IN_PROGRESS:
        return SpanState.MOVING
    return None


def _vm_state(cluster: Cluster, vm: VirtualMachine) -> SpanState | None:
    if is_restarting(cluster, vm.task) or vm.state is VmState.STARTING:
        return SpanState.STARTING
    if vm.state is VmState.PAUSED_CRITICAL:
        return SpanState.PAUSED
    if vm.state is VmState.RUNNING:
        return SpanState.NO_NETWORK if NetworkOutages(cluster).network(vm, vm.owner) else None
    return SpanState.DOWN
