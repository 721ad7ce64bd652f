"""A plan of rolling maintenance in words, as a whole and node by node."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.cluster.maintenance import MaintenancePlan, PlanState, PlanStep
from hvgui.cluster.units import format_seconds, in_seconds
from hvgui.gui.look.translate import tr

_STEPS = {
    PlanStep.DRAINING: "Draining for {span}",
    PlanStep.RESTARTING: "Restarting for {span}",
    PlanStep.RETURNING: "Failing roles back for {span}",
}
_ICONS = {PlanStep.DRAINING: "stairs-down", PlanStep.RESTARTING: "power", PlanStep.RETURNING: "undo"}


def heading(cluster: Cluster, now_ns: int) -> tuple[str, str]:
    """Describe the plan's overall status, and return its tone."""
    plan = cluster.maintenance
    took = format_seconds(max(0.0, in_seconds(now_ns - plan.began_ns)))
    match plan.state:
        case PlanState.RUNNING:
            return tr("In progress for {span}.", span=took), ""
        case PlanState.COMPLETED:
            return tr("All nodes are done."), "good"
        case PlanState.CANCELLED:
            return tr("Canceled. The remaining nodes weren't changed."), "warning"
        case PlanState.FAILED:
            return tr("Failed: {why}", why=plan.message), "bad"
        case _:
            return tr("No maintenance has been started yet."), ""


def rows(cluster: Cluster, now_ns: int) -> tuple[tuple[NodeId, str, str, str], ...]:
    """Return each node of the plan in order, with its progress as text and the name and tint of its icon."""
    plan = cluster.maintenance
    done = [(node, tr("Done"), "circle-check", "good") for node in plan.done]
    coming = [(node, *_of_coming(plan, node, now_ns)) for node in plan.nodes]
    return (*done, *coming)


def _of_coming(plan: MaintenancePlan, node: NodeId, now_ns: int) -> tuple[str, str, str]:
    if node == plan.present:
        span = format_seconds(max(0.0, in_seconds(now_ns - plan.step_since_ns)))
        icon = _ICONS[plan.step]
        is_installed = bool(plan.release) and plan.step is PlanStep.RESTARTING
        return tr("Being installed for {span}" if is_installed else _STEPS[plan.step], span=span), icon, "accent"
    if plan.state is PlanState.FAILED and node == plan.nodes[0]:
        return tr("Failed"), "circle-x", "bad"
    return (tr("Pending"), "clock", "muted") if plan.state is PlanState.RUNNING else (tr("Not done"), "circle", "muted")
