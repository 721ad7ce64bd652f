"""Carries out every request that cancels a task, by asking the task's procedure to cancel itself."""

from typing import TYPE_CHECKING

from hvgui.cluster.values.ids import TaskId
from hvgui.engine.state.agenda import handles
from hvgui.requests.cancel import CancelRequest

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(CancelRequest)
def cancel(world: World, request: CancelRequest) -> TaskId:
    """Cancel a task."""
    world.procedures[request.task].cancel(world)
    return request.task
