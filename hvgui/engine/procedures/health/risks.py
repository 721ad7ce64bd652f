"""Keeps the findings of the health check that were accepted."""

from typing import TYPE_CHECKING

from hvgui.cluster.rules.health.error_keys import find_earlier_risks
from hvgui.engine.state.agenda import handles
from hvgui.requests.health.risks import AcceptRisk

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(AcceptRisk)
def accept_risk(world: World, request: AcceptRisk) -> None:
    """Add the finding to the accepted ones, or remove it."""
    earlier = find_earlier_risks(world.cluster, request.finding)
    world.cluster.put(request.risks_after(world.cluster.accepted_risks, earlier))
    change = "was accepted as a risk" if request.accepted else "is no longer accepted"
    world.log_event("risk-accepted", f"The finding '{request.subject}' {change}")
