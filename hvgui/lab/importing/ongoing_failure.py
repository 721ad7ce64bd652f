"""Lets a lab continue the failure that its cluster was in. Without a cause, an isolated node would simply rejoin."""

import enum
from collections.abc import Collection, Mapping

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import GapCause, Topic
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.nodes import Node, NodeState, ServiceState
from hvgui.cluster.records.vms import as_failed
from hvgui.cluster.rules.network.connectivity import can_communicate
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import nanoseconds
from hvgui.exchange.findings import Finding


class NodeFate(enum.Enum):
    """What has happened to a node that neither the cluster nor hvgui can reach."""

    FAILED = "failed"
    CUT_OFF = "cut off"


def nodes_of_unknown_fate(record: ClusterRecord) -> list[Node]:
    """Return the nodes that may have failed, or may only be cut off."""
    members = [node for node in record.nodes if node.is_member and node.state is not NodeState.DOWN]
    unread = {node for gap in record.gaps.gaps if gap.topic is Topic.NODE for node in gap.nodes}
    silent = [node for node in members if node.id in unread or node.unanswered_since_ns is not None]
    # If some nodes answer, but none for the cluster, then it has lost quorum before it could report the others.
    if _is_cluster_silent(record) and len(silent) < len(members):
        return silent
    return [node for node in silent if node.isolated_since_ns is not None]


def _is_cluster_silent(record: ClusterRecord) -> bool:
    return any(gap.topic is Topic.NODE_STATES and gap.cause is GapCause.UNANSWERED for gap in record.gaps.gaps)


def fate_findings(record: ClusterRecord, fate: NodeFate) -> list[Finding]:
    """Return what an import says about the fate that it gives such nodes."""
    in_lab = {NodeFate.FAILED: "it has failed", NodeFate.CUT_OFF: "it's cut off"}[fate]
    sentence = f"It isn't known whether the node has failed or is only cut off. In the lab, {in_lab}."
    return [Finding(Level.WARNING, node.name, sentence) for node in nodes_of_unknown_fate(record)]


def with_running_timers(record: ClusterRecord, now_ns: int) -> ClusterRecord:
    """Return a followed cluster with its isolations and quarantines in the form that a new simulation continues."""
    quarantine_ns = nanoseconds(record.resiliency.quarantine_seconds)

    def continued(node: Node) -> Node:
        # A negative time tells the new simulation that it began before its clock did.
        if node.isolated_since_ns is not None:
            node = replace(node, isolated_since_ns=min(-1, node.isolated_since_ns - now_ns))
        if node.quarantined_until_ns is not None:
            node = replace(node, quarantined_until_ns=min(-1, node.quarantined_until_ns - quarantine_ns - now_ns))
        return node

    return replace(record, nodes=tuple(map(continued, record.nodes)))


def with_ongoing_failure(record: ClusterRecord, fates: Mapping[NodeId, NodeFate]) -> ClusterRecord:
    """Return the cluster with a cause for each absent node. One that is isolated, but answers, is cut off."""
    unknown = {node.id: fates.get(node.id, NodeFate.FAILED) for node in nodes_of_unknown_fate(record)}
    absent = {node.id: NodeFate.CUT_OFF for node in record.nodes if node.isolated_since_ns is not None} | unknown
    record = replace(record, nodes=tuple(replace(node, unanswered_since_ns=None) for node in record.nodes))
    if not absent:
        return record
    cluster = Cluster(record)
    for node, fate in absent.items():
        if fate is NodeFate.FAILED:
            _take_out(cluster, node, NodeState.DOWN)
        else:
            _cut_off(cluster, node)
    if _is_cluster_silent(record) and not quorum_status(cluster).active:
        for node in [node.id for node in cluster.up_nodes]:
            _take_out(cluster, node, NodeState.ISOLATED)
    return cluster.record()


def without_silence_of(record: ClusterRecord, nodes: Collection[NodeId]) -> ClusterRecord:
    """Return the cluster without the gap that these nodes don't answer, because their state is known otherwise."""
    gaps = []
    for gap in record.gaps.gaps:
        if gap.topic is not Topic.NODE or gap.cause is not GapCause.UNANSWERED:
            gaps.append(gap)
        elif others := tuple(node for node in gap.nodes if node not in nodes):
            gaps.append(replace(gap, nodes=others))
    return replace(record, gaps=replace(record.gaps, gaps=tuple(gaps)))


def _take_out(cluster: Cluster, node: NodeId, state: NodeState) -> None:
    """Take a node out of the cluster. Its VMs fail, except those that aren't clustered if it still has power."""
    was_paused = cluster.nodes[node].state is NodeState.PAUSED
    cluster.put(replace(cluster.nodes[node], state=state, service=ServiceState.RUNNING, resumes_paused=was_paused))
    for vm in list(cluster.vms_owned_by(node)):
        if vm.state.holds_memory and (vm.highly_available or state is NodeState.DOWN):
            failed = replace(as_failed(cluster.profile, vm), lacks_room=False, read_fault=None)
            cluster.put(replace(failed, seen_features=(), booted_vendor=""))


def _cut_off(cluster: Cluster, node: NodeId) -> None:
    if cluster.nodes[node].is_up:
        _take_out(cluster, node, NodeState.ISOLATED)
    if not all(can_communicate(cluster, node, other.id) for other in cluster.up_nodes):
        return  # The links that were read explain it.
    for link in list(cluster.links.values()):
        if link.node == node and cluster.networks[link.network].role is not NetworkRole.NONE:
            cluster.put(replace(link, up=False))
