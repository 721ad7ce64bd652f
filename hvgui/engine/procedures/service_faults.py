"""A cluster service that fails while its node has power.

=====================================  ============================================================================
What happens                           What follows
=====================================  ============================================================================
it hangs                               heartbeats continue; a minute later the kernel stops the node, which boots again
it crashes                             the others learn of it at once. From 2016 on the node is isolated and keeps its
                                       VMs; before, they start elsewhere. Windows starts the service again
=====================================  ============================================================================
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId
from hvgui.cluster.nodes import ServiceState
from hvgui.cluster.units import format_seconds, nanoseconds
from hvgui.engine.cluster_service import membership
from hvgui.engine.procedures import faults, nodes
from hvgui.engine.state.agenda import AgendaEntry, Class
from hvgui.engine.state.handlers import handles
from hvgui.requests.network_faults import CrashClusterService, HangClusterService

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

HANG_SECONDS = 60.0
"""`ClusSvcHangTimeout`: the kernel stops the node if the Cluster service doesn't respond for this long."""


@handles(HangClusterService)
def _hang(world: World, request: HangClusterService) -> None:
    """Make a Cluster service stop responding. The kernel waits for a minute."""
    node = request.node
    record = replace(world.cluster.nodes[node], service=ServiceState.HUNG)
    world.cluster.put(record)
    world.hung[node] = world.now_ns
    world.agenda.add(world.now_ns + nanoseconds(HANG_SECONDS), Class.NODE, HangDue(node, world.now_ns))
    world.tell("service-hangs", f"The Cluster service of {record.name} isn't responding", Level.ERROR, node=node)


class HangDue(AgendaEntry, frozen=True, gc=False, tag="hang"):
    """Time when a Cluster service has hung for as long as the kernel allows. It only counts for the same hang."""

    node: NodeId
    since_ns: int

    def counts(self, world: World) -> bool:
        hangs = world.hung.get(self.node) == self.since_ns
        return hangs and world.cluster.nodes[self.node].service is ServiceState.HUNG


@handles(HangDue)
def hung_long_enough(world: World, entry: HangDue) -> None:
    """Stop the node with stop error 0x9E (USER_MODE_HEALTH_MONITOR). It restarts automatically."""
    node = entry.node
    name = world.cluster.nodes[node].name
    text = (
        f"{name} has stopped with error 0x9E because its Cluster service hasn't responded for {HANG_SECONDS:.0f} "
        "seconds"
    )
    world.tell("hang-recovery", text, Level.ERROR, node=node)
    faults.crash_node(world, node)
    faults.power_on_node(world, node)


@handles(CrashClusterService)
def _crash(world: World, request: CrashClusterService) -> None:
    """Crash a Cluster service. The node's network driver notifies the others, so they don't wait for heartbeats."""
    node = request.node
    name = world.cluster.nodes[node].name
    restart_seconds = world.cluster.profile.failures.service_restart_seconds
    text = (
        f"The Cluster service on {name} has terminated unexpectedly. It restarts automatically in "
        f"{format_seconds(restart_seconds)}"
    )
    world.tell("service-crashed", text, Level.ERROR, node=node)
    membership.leave_out(world, node, cause_is_known=True)
    world.cluster.put(replace(world.cluster.nodes[node], service=ServiceState.CRASHED))
    world.hung[node] = world.now_ns
    world.agenda.add(world.now_ns + nanoseconds(restart_seconds), Class.NODE, RestartDue(node, world.now_ns))


class RestartDue(AgendaEntry, frozen=True, gc=False, tag="service-restart"):
    """Time for Windows to restart a crashed Cluster service. It only counts for the same crash."""

    node: NodeId
    since_ns: int

    def counts(self, world: World) -> bool:
        return world.hung.get(self.node) == self.since_ns


@handles(RestartDue)
def restart(world: World, entry: RestartDue) -> None:
    """Restart the service, which looks for the other nodes and joins them."""
    nodes.start_service(world, entry.node)
