"""Requests that wait in the agenda for their time, such as the failures and repairs of an incident that is replayed."""

from typing import TYPE_CHECKING

from hvgui.engine.procedures import assumptions, dispatch
from hvgui.engine.procedures.nodes.failures import power_on_node
from hvgui.engine.state import operations
from hvgui.engine.state.agenda import AgendaEntry, Class, handles
from hvgui.requests.catalogue import AnyRequest
from hvgui.requests.nodes.failures import PowerOnNode

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class RequestDue(AgendaEntry, frozen=True, gc=False, tag="planned-request"):
    """Time for a planned request."""

    request: AnyRequest
    boot_seconds: float = 0.0
    """For `PowerOnNode`: how long a real node took, if it was faster than a simulated one. 0: as usual."""


def plan_request(world: World, time_ns: int, entry: RequestDue) -> None:
    """Plan a request. It's never made at the present instant, so that settings can still be changed before it."""
    # Like a user's request, it comes after the timers of its instant.
    world.agenda.add(max(time_ns, world.now_ns + 1), Class.SETTLED, entry)


@handles(RequestDue)
def _make_request(world: World, entry: RequestDue) -> None:
    request = entry.request
    if request.refusals(world.cluster):
        return  # Things have gone another way, such as for the start of a VM that already runs.
    if world.cluster.sources.is_recorded:
        assumptions.make_way(world, request.check(world.cluster))
    if isinstance(request, PowerOnNode) and entry.boot_seconds > 0:
        power_on_node(world, request.node, entry.boot_seconds)
    elif dispatch.begin(world, request) is None:
        operations.begin(world, request)
