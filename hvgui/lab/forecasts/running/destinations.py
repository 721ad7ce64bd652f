"""Forecasts the next node of the VMs on nodes that are draining, isolated or down."""

import time
from collections.abc import Callable

from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS, nanoseconds
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Silent, World
from hvgui.lab.forecasts.deadlines import HORIZON_SECONDS

MAX_DESTINATION_SECONDS = 8.0
"""Processor time after which the forecast returns only the VMs that have arrived so far."""
_QUIET_SECONDS = 30.0
"""Simulated time without anything in progress, after which the remaining VMs are assumed to stay."""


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
    last_activity_ns = fork.now_ns
    end_ns = fork.now_ns + nanoseconds(HORIZON_SECONDS)
    while waiting and time.process_time() < deadline:
        if fork.now_ns >= min(end_ns, last_activity_ns + nanoseconds(_QUIET_SECONDS)):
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
                last_activity_ns = fork.now_ns
    return destinations


def destinations_from_state(data: bytes, on_progress: Callable[[float], None]) -> dict[VmId, NodeId]:
    """Return the destinations for a saved state. This runs in a separate process."""
    return forecast_destinations(saved_world.restore(data), on_progress)
