"""Forecasts when drains and failbacks end, nodes join and failed VMs run again, on a copy of the simulation."""

from __future__ import annotations

import time
from collections.abc import Callable

from hvgui.cluster.events import Event
from hvgui.cluster.nodes import DrainState, ServiceState
from hvgui.cluster.tasks import TaskKind
from hvgui.cluster.units import NANOSECONDS, nanoseconds
from hvgui.engine import run
from hvgui.engine.saving import checkpoint
from hvgui.engine.state.sink import Silent
from hvgui.engine.state.world import World
from hvgui.lab.messages.frames import Milestones

HORIZON_SECONDS = 86_400.0
MOST_SECONDS = 4.0
"""Processor time after which the forecast returns what it has found so far."""
_CODES = frozenset({"node-removed", "quorum-lost", "node-up", "node-waits", "node-on", "hang-recovery", "failed-back"})


class _Notes(Silent):
    """Keeps the events that end a wait."""

    def __init__(self) -> None:
        self.found = Milestones({}, {})
        self.last_failover_ns: int | None = None

    def event(self, event: Event) -> None:
        if event.code in _CODES and event.node is not None:
            self.found.nodes.setdefault((event.code, event.node), event.time_ns)
        elif event.code == "failover-succeeded":
            self.last_failover_ns = event.time_ns


def milestones(world: World, tell: Callable[[float], None] = lambda _: None) -> Milestones:
    """Return when what is in progress will end if no further request is made. The simulation isn't changed."""
    fork, notes, began = world.fork(), _Notes(), time.process_time()
    draining = {node.id for node in fork.cluster.nodes.values() if node.drain is DrainState.IN_PROGRESS}
    restarts, recovered_ns = _restarts(fork), None
    end_ns = fork.now_ns + nanoseconds(HORIZON_SECONDS)
    while (draining or restarts or fork.returns or _nodes_wait(fork)) and fork.now_ns < end_ns:
        used = time.process_time() - began
        if used > MOST_SECONDS:
            break
        tell(used / MOST_SECONDS)
        run.advance_to(fork, fork.now_ns + NANOSECONDS, notes)
        for node in [one for one in draining if one not in fork.drains]:
            draining.remove(node)
            notes.found.drained_ns[node] = fork.now_ns
        if restarts and not _restarts(fork):
            restarts, recovered_ns = False, notes.last_failover_ns
    return Milestones(notes.found.nodes, notes.found.drained_ns, recovered_ns)


def _restarts(world: World) -> bool:
    return any(task.kind is TaskKind.FAILOVER for task in world.cluster.tasks.values())


def _nodes_wait(world: World) -> bool:
    """Return whether a node is about to be removed, to restart or to join."""
    plan, nodes = world.cluster.maintenance, world.cluster.nodes
    is_patched = plan.present is not None and not nodes[plan.present].is_up
    has_trouble = any(nodes[node].service in (ServiceState.HUNG, ServiceState.CRASHED) for node in world.hung)
    return bool(world.missing or world.joining) or has_trouble or is_patched


def milestones_from(data: bytes, tell: Callable[[float], None]) -> Milestones:
    """Return the milestones for a saved state. This runs in a separate process."""
    return milestones(checkpoint.restore(data), tell)
