"""Simulates a failed node, a failed Cluster service or a misconfiguration, and ends them.

A failure of the Cluster service:

=====================================  ============================================================================
What happens                           What follows
=====================================  ============================================================================
it hangs                               heartbeats continue; a minute later the kernel stops the node, which boots again
it crashes                             the others learn of it at once. From 2016 on the node is isolated and keeps its
                                       VMs; before, they start elsewhere. Windows starts the service again
=====================================  ============================================================================
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS, DrainState, NodeState, ServiceState
from hvgui.cluster.records.vm_settings import StartAction
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.network import connectivity
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds, nanoseconds
from hvgui.engine.cluster_service import lost_vms
from hvgui.engine.cluster_service.joining import NodeDue
from hvgui.engine.cluster_service.membership import remove_running_node
from hvgui.engine.procedures.nodes import membership
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import AgendaEntry, Class, handles
from hvgui.requests.nodes.failures import (
    CrashClusterService,
    CrashNode,
    HangClusterService,
    MisconfigureNode,
    PowerOnNode,
    SetNodeRight,
)

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

HANG_SECONDS = 60.0
"""`ClusSvcHangTimeout`: the kernel stops the node if the Cluster service doesn't respond for this long.

Its default is an estimate.
"""


def crash_node(world: World, node: NodeId) -> None:
    """Fail a node with all VMs on it. The other nodes notice it when they have missed enough heartbeats."""
    cluster = world.cluster
    record = cluster.nodes[node]
    world.booting_nodes.pop(node, None)
    world.hung_nodes.pop(node, None)
    world.drains.pop(node, None)
    was_active = connectivity.is_alive(cluster, node)
    unnoticed = was_active or record.is_unnoticed
    cluster.put(
        replace(
            record, state=NodeState.DOWN, service=ServiceState.RUNNING, is_unnoticed=unnoticed, drain=DrainState.NONE
        )
    )
    world.log_event("node-down", f"{record.name} has failed", Level.ERROR, node=node)
    lost_vms.abort_tasks(world, node)
    lost_vms.lose_vms(world, node)
    world.pending.connectivity_changed()


def power_on_node(world: World, node: NodeId, boot_seconds: float = NODE_BOOT_SECONDS) -> None:
    """Start a node. It joins the cluster when it has started."""
    membership.count_power_saved(world, node)
    record = world.cluster.nodes[node]
    if record.virtualisation_at_start is not None:
        virtualises = record.virtualisation_at_start
        record = replace(record, hardware_virtualisation=virtualises, virtualisation_at_start=None)
    world.cluster.put(replace(record, state=NodeState.JOINING))
    world.booting_nodes[node] = world.now_ns
    world.log_event("node-boots", f"{world.cluster.nodes[node].name} is starting", node=node)
    due = world.now_ns + nanoseconds(boot_seconds)
    world.agenda.add(due, Class.NODE, NodeDue(node, world.now_ns))
    for vm in list(world.cluster.vms_owned_by(node)):
        is_offline = vm.state in (VmState.OFF, VmState.SAVED) and vm.task is None and vm.can_run
        if is_offline and not vm.highly_available and vm.automatic.start is StartAction.ALWAYS:
            record_updates.start_again(world, vm.id)


handles(CrashNode)(lambda world, request: crash_node(world, request.node))


@handles(PowerOnNode)
def _power_on(world: World, request: PowerOnNode) -> None:
    membership.keep_powered_on(world, request.node)
    power_on_node(world, request.node)


@handles(HangClusterService)
def _hang(world: World, request: HangClusterService) -> None:
    """Make a Cluster service stop responding. The kernel waits for a minute."""
    node = request.node
    record = replace(world.cluster.nodes[node], service=ServiceState.HUNG)
    world.cluster.put(record)
    world.hung_nodes[node] = world.now_ns
    world.agenda.add(world.now_ns + nanoseconds(HANG_SECONDS), Class.NODE, HangDue(node, world.now_ns))
    world.log_event("service-hangs", f"The Cluster service of {record.name} isn't responding", Level.ERROR, node=node)


class HangDue(AgendaEntry, frozen=True, gc=False, tag="hang"):
    """Timer for the kernel's watchdog on a hung Cluster service. It is ignored if that hang has ended."""

    node: NodeId
    since_ns: int

    def counts(self, world: World) -> bool:
        hangs = world.hung_nodes.get(self.node) == self.since_ns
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
    world.log_event("hang-recovery", text, Level.ERROR, node=node)
    crash_node(world, node)
    power_on_node(world, node)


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
    world.log_event("service-crashed", text, Level.ERROR, node=node)
    remove_running_node(world, node, cause_is_known=True)
    world.cluster.put(replace(world.cluster.nodes[node], service=ServiceState.CRASHED))
    world.hung_nodes[node] = world.now_ns
    world.agenda.add(world.now_ns + nanoseconds(restart_seconds), Class.NODE, RestartDue(node, world.now_ns))


class RestartDue(AgendaEntry, frozen=True, gc=False, tag="service-restart"):
    """Timer for restarting a crashed Cluster service. It only applies to the crash that set it."""

    node: NodeId
    since_ns: int

    def counts(self, world: World) -> bool:
        return world.hung_nodes.get(self.node) == self.since_ns


@handles(RestartDue)
def restart_service(world: World, entry: RestartDue) -> None:
    """Restart the service, which looks for the other nodes and joins them."""
    membership.start_service(world, entry.node)


@handles(MisconfigureNode)
def misconfigure(world: World, request: MisconfigureNode) -> None:
    """Simulate a misconfiguration of a node."""
    text = request.event(world.cluster)
    world.cluster.put(request.changed(world.cluster))
    world.log_event("node-misconfigured", text, Level.WARNING, node=request.node)
    world.pending.connectivity_changed()


@handles(SetNodeRight)
def correct_misconfiguration(world: World, request: SetNodeRight) -> None:
    """Correct a misconfiguration of a node. Waiting VMs are examined again."""
    text = request.event(world.cluster)
    world.cluster.put(request.changed(world.cluster))
    world.log_event("node-set-right", text, node=request.node)
    world.pending.connectivity_changed()
    world.pending.placement_changed()
