"""Forecasts the milestones of what is in progress: when drains end, nodes join and failed VMs run again."""

import time
from collections.abc import Callable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.nodes import DrainState, ServiceState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS, nanoseconds
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Silent, World
from hvgui.lab.forecasts.deadlines import HORIZON_SECONDS
from hvgui.lab.messages.frames import Milestones

MAX_MILESTONE_SECONDS = 4.0
"""Processor time after which the forecast returns what it has found so far."""
_MAX_FAILOVER_SECONDS = 1.5
"""Processor time after which a failover that hasn't begun is no longer waited for."""
_MILESTONE_CODES = frozenset(
    {"node-removed", "quorum-lost", "node-up", "node-waits", "node-on", "hang-recovery", "failed-back"}
)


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
    """Return when drains end, nodes change their state and failed VMs run again, if no further request is made.

    The simulation isn't changed.
    """
    fork = world.fork()
    recorder = _MilestoneRecorder()
    began_seconds = time.process_time()
    end_ns = fork.now_ns + nanoseconds(HORIZON_SECONDS)
    draining = {node.id for node in fork.cluster.nodes.values() if node.drain is DrainState.IN_PROGRESS}
    is_restarting = has_restarts(fork)
    down_vms = _vms_that_are_down(fork.cluster)
    recovered_ns = None
    all_run_ns = None
    while fork.now_ns < end_ns:
        used_seconds = time.process_time() - began_seconds
        is_waiting = draining or is_restarting or fork.returns or nodes_wait(fork)
        # The failover may be minutes away. In a large cluster, the nearer milestones mustn't wait for it.
        looks_further = down_vms and used_seconds < _MAX_FAILOVER_SECONDS and _has_failover_ahead(fork)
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
        if down_vms and all(vm in fork.cluster.vms and fork.cluster.vms[vm].is_running for vm in down_vms):
            down_vms = []
            all_run_ns = fork.now_ns
            # The loop takes steps of a second, but a failover within this step has its exact time.
            if recorder.last_failover_ns is not None and recorder.last_failover_ns > fork.now_ns - NANOSECONDS:
                all_run_ns = recorder.last_failover_ns
    return Milestones(recorder.milestones.nodes, recorder.milestones.drained_ns, recovered_ns, all_run_ns)


def milestones_from(data: bytes, on_progress: Callable[[float], None]) -> Milestones:
    """Return the milestones for a saved state. This runs in a separate process."""
    return milestones(saved_world.restore(data), on_progress)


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
    is_restarting_for_patch = not all(nodes[node].is_up for node in plan.batch)
    has_failed_service = any(
        nodes[node].service in (ServiceState.HUNG, ServiceState.CRASHED) for node in world.hung_nodes
    )
    return bool(world.silent_nodes or world.booting_nodes) or has_failed_service or is_restarting_for_patch
