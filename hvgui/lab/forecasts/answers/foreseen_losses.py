"""What the records alone tell of the losses of requests: quorum, nodes and connections. It needs no trial."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Record
from hvgui.cluster.records.failover import isolation_seconds
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.quorum import Tally
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.network.connectivity import is_alive
from hvgui.cluster.rules.quorum import QuorumStatus, assigned_votes, quorum_status
from hvgui.cluster.rules.storage.storage_access import keeps_storage
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import format_seconds
from hvgui.requests.checks.nodes.drain_checks import still_there
from hvgui.requests.checks.nodes.witness_checks import after_leaving
from hvgui.requests.core.request import Request, node_names
from hvgui.requests.nodes.failures import MisconfigureNode
from hvgui.requests.nodes.membership import EvictNode, StopClusterService
from hvgui.requests.nodes.shutdown import ShutDownNode
from hvgui.requests.vms.lifecycle import ResetVm, TurnOffVm

STOPS_CLUSTER = "stops-cluster"
_HARD_STOPS = (TurnOffVm, ResetVm)


def foreseen_losses(cluster: Cluster, requests: Sequence[Request]) -> list[Remark]:
    """Return what would be lost, and a note if no vote would be left to spare."""
    changed = _cluster_after(cluster, requests)
    if changed is None:
        return []
    before = quorum_status(cluster)
    after = quorum_status(changed)
    losses = " ".join(_quorum_losses(cluster, changed, before, after))
    remarks = [Remark(Rating.BAD, losses, STOPS_CLUSTER, cluster.name)] if losses else []
    if before.active and after.active:
        tally = _tally_after_dynamic_quorum(changed, after)
        if tally.spare == 0 and before.tally.spare > 0:
            remarks.append(Remark.note(f"The cluster will keep running with {tally}."))
    return remarks


def lost_connection_notes(cluster: Cluster, requests: Sequence[Request]) -> list[Remark]:
    """Return what the clients of VMs lose whose power is cut. That was asked for, so it's only a note."""
    vms = [cluster.vms.get(request.vm) for request in requests if isinstance(request, _HARD_STOPS)]
    running = [vm for vm in vms if vm is not None and vm.is_running]
    if not counts_clients(cluster, (vm.id for vm in running)):
        return [Remark.note(f"{plural(len(running), 'Its', 'Their')} clients will be disconnected.")]
    count = sum(vm.clients.connections for vm in running)
    if not count:
        return []
    return [Remark.note(f"{count:,} client {plural(count, 'connection', 'connections')} will be lost.")]


def stops_nodes(cluster: Cluster, requests: Sequence[Request]) -> bool:
    """Return whether nodes other than the requested ones would leave the cluster."""
    changed = _cluster_after(cluster, requests)
    return changed is not None and bool(_cut_off(changed, quorum_status(cluster), quorum_status(changed)))


def _cluster_after(cluster: Cluster, requests: Sequence[Request]) -> Cluster | None:
    """Return the cluster after the requests, or None if they don't affect membership."""
    changed: Cluster | None = None
    # There may be thousands of requests for VMs, which are slow to match against each kind below.
    for request in requests:
        if "vm" in request.__struct_fields__:
            continue
        for record in _records(cluster if changed is None else changed, request):
            if changed is None:
                changed = cluster.fork()
            changed.put(record)
    return changed


def _records(cluster: Cluster, request: Request) -> Iterator[Record]:
    match request:
        case StopClusterService() | ShutDownNode():
            yield from after_leaving(
                cluster, (request.node,), powers_off=isinstance(request, ShutDownNode)
            ).drain_records()
        case MisconfigureNode():
            yield request.changed(cluster)
        case EvictNode():
            evicted = replace(cluster.nodes[request.node], state=NodeState.DOWN, is_member=False)
            yield from _records_after_leaving(cluster, evicted)


def _records_after_leaving(cluster: Cluster, leaving: Node) -> Iterator[Record]:
    # With dynamic quorum, a node that leaves gracefully gives up its vote.
    active = quorum_status(cluster).active
    stay = [node for node in active if node != leaving.id] if leaving.id in active else ()
    for record in assigned_votes(cluster, stay):
        if isinstance(record, Node) and record.id == leaving.id:
            leaving = replace(leaving, has_vote=record.has_vote)
        else:
            yield record
    yield leaving


def _cut_off(changed: Cluster, before: QuorumStatus, after: QuorumStatus) -> tuple[NodeId, ...]:
    """Return nodes that are up but would no longer belong to the cluster."""
    return tuple(node for node in before.active if is_alive(changed, node) and node not in after.active)


def _quorum_losses(cluster: Cluster, changed: Cluster, before: QuorumStatus, after: QuorumStatus) -> Iterator[str]:
    if not before.active:
        return
    if not after.active:
        yield f"The cluster will stop because it loses quorum ({after.tally})."
        yield f"All clustered virtual machines of {cluster.name} will stop."
        return
    cut_off = _cut_off(changed, before, after)
    if not cut_off:
        return
    yield f"{node_names(cluster, cut_off)} will lose communication with the other nodes."
    vms = [vm for node in cut_off for vm in still_there(cluster, node)]
    seconds = isolation_seconds(cluster.profile, cluster.resiliency)
    if not vms:
        yield "The Cluster service will stop there."
    elif not seconds:
        yield f"The Cluster service will stop there, together with {_count_vms(len(vms))}."
    else:
        yield f"If that lasts longer than {format_seconds(seconds)}, {_count_vms(len(vms))} will start on other nodes."
        if paused_count := sum(not keeps_storage(cluster, vm) for vm in vms):
            why = "isolated nodes can't access Cluster Shared Volumes"
            yield f"{_count_vms(paused_count)} will be paused until then, because {why}."


def _count_vms(count: int) -> str:
    return f"{count:,} {plural(count, 'VM', 'VMs')}"


def _tally_after_dynamic_quorum(changed: Cluster, after: QuorumStatus) -> Tally:
    """Return the votes once dynamic quorum has distributed them among the remaining nodes, moments later."""
    then = changed.fork()
    for record in assigned_votes(then, after.active):
        then.put(record)
    return quorum_status(then).tally
