"""Forecasts where the VMs of draining, isolated and failed nodes will land, by letting a copy of the simulation run."""

from __future__ import annotations

import time
from collections.abc import Callable

from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.units import NANOSECONDS, nanoseconds
from hvgui.engine import run
from hvgui.engine.saving import checkpoint
from hvgui.engine.state.sink import Silent
from hvgui.engine.state.world import World

HORIZON_SECONDS = 86_400.0
MOST_SECONDS = 8.0
"""Processor time after which the forecast returns only the VMs that have arrived so far."""
_QUIET_SECONDS = 30.0
"""Simulated time without anything in progress, after which the remaining VMs are assumed to stay."""


def landings(world: World, tell: Callable[[float], None] = lambda _: None) -> dict[VmId, NodeId]:
    """Return the next node of each VM that will leave its node if no further request is made. The simulation isn't
    changed."""
    fork, sink, deadline = world.fork(), Silent(), time.process_time() + MOST_SECONDS
    nodes = [node.id for node in fork.cluster.nodes.values() if node.is_losing_vms]
    waiting = {vm: node for node in nodes for vm in fork.cluster.vms_on(node)}
    found: dict[VmId, NodeId] = {}
    busy_ns, end_ns = fork.now_ns, fork.now_ns + nanoseconds(HORIZON_SECONDS)
    while (
        waiting and fork.now_ns < min(end_ns, busy_ns + nanoseconds(_QUIET_SECONDS)) and time.process_time() < deadline
    ):
        tell(len(found) / (len(found) + len(waiting)))
        run.advance_to(fork, fork.now_ns + NANOSECONDS, sink)
        cluster = fork.cluster
        for vm, node in tuple(waiting.items()):
            record = cluster.vms.get(vm)
            if record is None or record.owner != node:
                del waiting[vm]
                found.update({} if record is None else {vm: record.owner})
            elif record.task is not None or cluster.nodes[node].is_losing_vms:
                busy_ns = fork.now_ns
    return found


def landings_from(data: bytes, tell: Callable[[float], None]) -> dict[VmId, NodeId]:
    """Return the landings for a saved state. This runs in a separate process."""
    return landings(checkpoint.restore(data), tell)
