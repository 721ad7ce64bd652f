"""Makes load balancing plans, and the requests that carry them out."""

from __future__ import annotations

import enum

from hvgui.cluster.balance_plan import BalancePlan, PlannedMove
from hvgui.cluster.cluster import Cluster
from hvgui.engine.balancing.loads import present_loads, usual_loads
from hvgui.engine.balancing.planner import Tell, Wish, plan
from hvgui.engine.saving import checkpoint
from hvgui.engine.state.world import World
from hvgui.requests.migration import LiveMigrate

__all__ = ["LoadsOf", "Wish", "planned", "planned_for", "planned_from", "request_of"]


class LoadsOf(enum.Enum):
    """Which loads a plan is based on."""

    USUAL = "usual"
    """The guests' average demand."""
    NOW = "now"
    """The guests' demand in the current second."""


def planned(world: World, wish: Wish, loads: LoadsOf = LoadsOf.USUAL, tell: Tell = lambda _: None) -> BalancePlan:
    """Return the plan for a running cluster, without changing it. `tell` receives the progress."""
    known = present_loads(world) if loads is LoadsOf.NOW else usual_loads(world.cluster)
    return plan(world.cluster, known, wish, tell)


def planned_from(data: bytes, tell: Tell, wish: Wish, loads: LoadsOf) -> BalancePlan:
    """Return the plan for a saved state. This runs in a separate process."""
    return planned(checkpoint.restore(data), wish, loads, tell)


def planned_for(cluster: Cluster, wish: Wish) -> BalancePlan:
    """Return the plan for a cluster, based on its usual loads."""
    return plan(cluster, usual_loads(cluster), wish)


def request_of(move: PlannedMove) -> LiveMigrate:
    """Return the request for a move. It waits in the queue if the nodes are busy."""
    return LiveMigrate(vm=move.vm, to=move.target, queue=True)
