"""Makes load balancing plans, and the requests that carry them out."""

from __future__ import annotations

import enum

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.balance_plan import BalancePlan, PlannedMove
from hvgui.engine.balancing.planner import ProgressCallback, Wish, plan
from hvgui.engine.balancing.score import present_loads, usual_loads
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.requests.migration.live_migration import LiveMigrate

__all__ = [
    "LoadBasis",
    "Wish",
    "plan_balance",
    "plan_balance_for_cluster",
    "plan_balance_from_state",
    "request_for_move",
]
"""The window takes `Wish` from here, because it must not import the engine."""


class LoadBasis(enum.Enum):
    """Which loads a plan is based on."""

    USUAL = "usual"
    """The guests' average demand."""
    NOW = "now"
    """The guests' demand in the current second."""


def plan_balance(
    world: World, wish: Wish, loads: LoadBasis = LoadBasis.USUAL, on_progress: ProgressCallback = lambda _: None
) -> BalancePlan:
    """Return the plan for a running cluster, without changing it. `on_progress` receives the progress."""
    present = present_loads(world)
    planned_loads = present if loads is LoadBasis.NOW else usual_loads(world.cluster)
    return plan(world.cluster, planned_loads, wish, on_progress, present)


def plan_balance_from_state(data: bytes, on_progress: ProgressCallback, wish: Wish, loads: LoadBasis) -> BalancePlan:
    """Return the plan for a saved state. This runs in a separate process."""
    return plan_balance(saved_world.restore(data), wish, loads, on_progress)


def plan_balance_for_cluster(cluster: Cluster, wish: Wish) -> BalancePlan:
    """Return the plan for a cluster, based on its usual loads."""
    return plan(cluster, usual_loads(cluster), wish)


def request_for_move(move: PlannedMove) -> LiveMigrate:
    """Return the request for a move. It waits in the queue if the nodes are busy."""
    return LiveMigrate(vm=move.vm, to=move.target, queue=True)
