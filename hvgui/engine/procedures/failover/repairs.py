"""Plans the end of a failure, which then ends like a random one."""

from typing import TYPE_CHECKING

from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.procedures.nodes.random_failures import MendDue
from hvgui.engine.state.agenda import Class, handles
from hvgui.requests.failover.repairs import RestoreLater

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(RestoreLater)
def _plan_repair(world: World, request: RestoreLater) -> None:
    world.agenda.add(world.now_ns + nanoseconds(request.after_seconds), Class.NODE, MendDue(request.repair))
    world.log_event("repair-planned", f"Planned: {request.title(world.cluster)}")
