"""Isolation (compute resiliency): from 2016 on, a lost node keeps its VMs for a while, in case it returns.

=====================================  ============================================================================
What an isolated node is               What its clustered VMs do meanwhile
=====================================  ============================================================================
cut off, or without its Cluster        on an SMB 3 share they run on, unmonitored; otherwise they pause, because only
service, which has crashed             members of the cluster reach a Cluster Shared Volume
without power                          they are lost, but the others can't know that: no node starts them yet
=====================================  ============================================================================

If the node returns in time, its VMs continue as they were. Otherwise they start on other nodes, and any that the
isolated node still has are turned off at that moment, so that no VM runs twice. A VM may have a resiliency period of
its own. The isolation lasts until the longest one is over.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.failover import ResiliencyLevel, isolation_end_ns, isolation_seconds
from hvgui.cluster.records.nodes import DrainState, NodeState, ServiceState
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.rules.network import connectivity
from hvgui.cluster.rules.quorum import quorum_status, stays_until_ns
from hvgui.cluster.rules.storage.storage_access import is_unmonitored
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.engine.cluster_service import lost_vms, offline_vms
from hvgui.engine.state.agenda import AgendaEntry, Class, handles
from hvgui.engine.state.in_progress import DrainKind
from hvgui.requests.core.problems import vm_names

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class IsolationDue(AgendaEntry, frozen=True, gc=False, tag="isolation"):
    """Timer for the end of the VMs' resiliency period. It is ignored if that isolation has ended."""

    node: NodeId
    since_ns: int

    def counts(self, world: World) -> bool:
        record = world.cluster.nodes.get(self.node)
        return record is not None and record.isolated_since_ns == self.since_ns


def applies(cluster: Cluster, node: NodeId, *, cause_is_known: bool) -> bool:
    """Return whether a node becomes isolated, rather than down, when the others lose communication with it.

    A node without clustered VMs is considered down, because there is nothing to wait for.
    """
    may_isolate = cause_is_known or cluster.resiliency.level is ResiliencyLevel.ALWAYS
    return may_isolate and any(seconds > 0 for seconds in _periods_seconds(cluster, node))


def begin(world: World, node: NodeId) -> None:
    """Isolate a node that the others have lost communication with. Its VMs stay on it."""
    cluster = world.cluster
    has_power = connectivity.is_alive(cluster, node)
    if has_power:
        _leave_cluster(world, node)
    text = f"Cluster node '{cluster.nodes[node].name}' has entered the isolated state"
    world.log_event("node-isolated", text, Level.WARNING, node=node)
    _start_periods(world, node)
    if has_power:
        _abort_moves(world, node)
        world.pending.vm_changed(*cluster.vms_on(node))  # `storage.lost_access` pauses those that lose their disks.
        if any(is_unmonitored(cluster, cluster.vms[vm]) for vm in cluster.vms_on(node)):
            text = f"VMs on {cluster.nodes[node].name} keep running, but the cluster can't monitor them"
            world.log_event("vms-unmonitored", text, Level.WARNING, node=node)


def _leave_cluster(world: World, node: NodeId) -> None:
    """Take a running node out of the cluster, without stopping its VMs. Its Cluster service tries to join again."""
    record = replace(world.cluster.nodes[node], resumes_paused=resumes_paused(world, node))
    world.cluster.put(replace(record, state=NodeState.ISOLATED, service=ServiceState.RUNNING, drain=DrainState.NONE))
    world.hung_nodes.pop(node, None)
    world.drains.pop(node, None)


def resumes_paused(world: World, node: NodeId) -> bool:
    """Return whether a node that leaves the cluster will rejoin as paused.

    It won't if the cluster paused it, to stop its service or to save power.
    """
    record = world.cluster.nodes[node]
    drain = world.drains.get(node)
    is_paused_by_cluster = drain is not None and drain.kind is not DrainKind.PAUSE
    return record.resumes_paused or (record.state is NodeState.PAUSED and not is_paused_by_cluster)


def _abort_moves(world: World, node: NodeId) -> None:
    """Fail the moves of clustered VMs between an isolated node and others.

    Tasks on the node alone continue, and fail only if they need a disk.
    """
    for task in sorted(task.id for task in world.cluster.tasks_on(node)):
        procedure = world.procedures.get(task)
        if procedure is None or procedure.source == procedure.target:
            continue
        vm = world.cluster.vms[procedure.vm]
        has_arrived = vm.owner == node and procedure.target == node
        if not vm.highly_available or has_arrived or world.cluster.tasks[task].state is TaskState.QUEUED:
            continue
        # A live migration loses its connection, which leaves the VM on the source. A lost source would end the VM.
        network = getattr(procedure, "network", None)
        if network is not None:
            procedure.link_lost(world, (node, network))
        if task in world.procedures:
            world.procedures[task].node_lost(world, node)


@handles(IsolationDue)
def fail_over_expired_vms(world: World, entry: IsolationDue) -> None:
    """Take the VMs whose resiliency period is over from an isolated node, so that they start on others."""
    cluster, node = world.cluster, entry.node
    expired = [vm for vm in cluster.vms_on(node) if (stays_until_ns(cluster, cluster.vms[vm]) or 0) <= world.now_ns]
    unmonitored = [vm for vm in expired if is_unmonitored(cluster, cluster.vms[vm])]
    if any(end_ns > world.now_ns for end_ns in _period_ends_ns(cluster, node, entry.since_ns)):
        lost_vms.lose_vms(world, node, clustered_only=True, among=expired)
        _set_timer(world, node, not_before_ns=world.now_ns + 1)
    else:
        _give_up(world, node, entry.since_ns)
    if unmonitored and quorum_status(cluster).active:
        names = vm_names(cluster, unmonitored)
        text = f"{names} ran unmonitored on {cluster.nodes[node].name} and will start on another node"
        world.log_event("unmonitored-moved", text, Level.WARNING, node=node)
    world.pending.placement_changed()


def _give_up(world: World, node: NodeId, since_ns: int) -> None:
    """End the isolation of a node that hasn't returned. It loses all its clustered VMs."""
    cluster = world.cluster
    cluster.put(replace(cluster.nodes[node], isolated_since_ns=None))
    if quorum_status(cluster).active:
        consequence = "so its VMs start on other nodes if these can host them"
    else:
        consequence = "and its VMs can't start on other nodes because the cluster has no quorum"
    duration = format_seconds(in_seconds(world.now_ns - since_ns))
    text = f"{cluster.nodes[node].name} has been isolated for {duration}, {consequence}"
    world.log_event("isolation-over", text, Level.ERROR, node=node)
    lost_vms.abort_tasks(world, node, clustered_only=True)
    lost_vms.lose_vms(world, node, clustered_only=True)
    offline_vms.move_from(world, node)


def end(world: World, node: NodeId) -> None:
    """End the isolation of a node that has rejoined. Its VMs continue where they were."""
    record = world.cluster.nodes[node]
    if record.isolated_since_ns is None:
        return
    world.cluster.put(replace(record, isolated_since_ns=None))
    world.log_event("isolation-ended", f"Cluster node '{record.name}' has exited the isolated state", node=node)
    # Only unmonitored VMs run at this moment. Those on Cluster Shared Volumes are still paused.
    vms = world.cluster.vms_owned_by(node)
    if any(vm.is_running and vm.highly_available for vm in vms):
        world.log_event("vms-monitored", f"The cluster monitors the VMs on {record.name} again", node=node)


# The resiliency periods


def initialize(world: World) -> None:
    """Begin the periods of the nodes that are isolated when a world is created, or continue those from before it."""
    for node in list(world.cluster.nodes.values()):
        if node.isolated_since_ns is None:
            continue
        if node.isolated_since_ns >= 0:
            _start_periods(world, node.id)
            continue
        since_ns = world.now_ns + node.isolated_since_ns
        world.cluster.put(replace(node, isolated_since_ns=since_ns))
        first_end_ns = min(_period_ends_ns(world.cluster, node.id, since_ns), default=0)
        world.agenda.add(max(first_end_ns, world.now_ns), Class.NODE, IsolationDue(node.id, since_ns))
        world.pending.vm_changed(*world.cluster.vms_on(node.id))  # Those that have lost their disks pause.


def apply_changed_periods(world: World) -> None:
    """Check the isolated nodes now, because a period may be over sooner than their timers say."""
    for node in world.cluster.nodes.values():
        if node.isolated_since_ns is not None:
            world.agenda.add(world.now_ns, Class.NODE, IsolationDue(node.id, node.isolated_since_ns))


def _start_periods(world: World, node: NodeId) -> None:
    world.cluster.put(replace(world.cluster.nodes[node], isolated_since_ns=world.now_ns))
    _set_timer(world, node, not_before_ns=world.now_ns)


def _set_timer(world: World, node: NodeId, *, not_before_ns: int) -> None:
    """Set the timer for the next period that ends on an isolated node."""
    since_ns = world.cluster.nodes[node].isolated_since_ns or 0
    ends_ns = [end_ns for end_ns in _period_ends_ns(world.cluster, node, since_ns) if end_ns >= not_before_ns]
    if ends_ns:
        world.agenda.add(ends_ns[0], Class.NODE, IsolationDue(node, since_ns))


def _period_ends_ns(cluster: Cluster, node: NodeId, since_ns: int) -> list[int]:
    """Return the times at which the periods of the node's VMs end, earliest first."""
    return [isolation_end_ns(cluster.profile, since_ns, seconds) for seconds in _periods_seconds(cluster, node)]


def _periods_seconds(cluster: Cluster, node: NodeId) -> list[float]:
    """Return the resiliency periods of the node's clustered VMs, shortest first. 0 means immediate failover."""
    vms = cluster.vms_owned_by(node)
    periods = {vm.resiliency_seconds for vm in vms if vm.highly_available}
    # Whether the cause matters is decided once, in `applies`.
    return sorted(
        {isolation_seconds(cluster.profile, cluster.resiliency, seconds, cause_is_known=True) for seconds in periods}
    )
