"""Stale facts: those that the newest reading couldn't read, so that the lab shows the value of an earlier reading."""

from collections.abc import Collection

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import GapCause, LastKnown, Topic
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.gap_topics import TOPICS
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.names import list_names

_WHOLE_OBJECTS = {
    Topic.NODE: "the hardware",
    Topic.VMS: "the settings",
    Topic.VOLUMES: "the volumes",
    Topic.DETAILS: "some details",
}


def last_known_of(cluster: Cluster, subject: Node | VirtualMachine) -> list[LastKnown]:
    """Return the stale facts of a node or a VM."""
    if isinstance(subject, Node):
        return [part for part in cluster.gaps.last_known if subject.id in part.nodes]
    return [part for part in cluster.gaps.last_known if subject.id in part.vms]


def last_known_fact(part: LastKnown) -> str:
    """Return the name of a stale fact, such as `the hardware`."""
    return _WHOLE_OBJECTS.get(part.topic, TOPICS[part.topic].fact)


def last_known_sentence(cluster: Cluster, part: LastKnown) -> str:
    """Return `hvgui shows the hardware of NODE1 as read on 2026-11-02 at 09:00.`"""
    fact = last_known_fact(part)
    names = [cluster.nodes[node].name for node in part.nodes if node in cluster.nodes]
    names += [cluster.vms[vm].name for vm in part.vms if vm in cluster.vms]
    if names:
        fact += f" of {list_names(names)}"
    if part.date is None:
        return f"hvgui shows {fact} as read earlier."
    return f"hvgui shows {fact} as read on {part.date:%Y-%m-%d at %H:%M}."


def is_cluster_silent(cluster: Cluster) -> bool:
    """Return whether no node has answered for the cluster. Without quorum, nodes still answer for their own VMs."""
    return any(gap.topic is Topic.NODE_STATES and gap.cause is GapCause.UNANSWERED for gap in cluster.gaps.gaps)


def is_volume_state_unread(cluster: Cluster, volume: VolumeId) -> bool:
    """Return whether the newest reading of a followed cluster lacks the state of a volume."""
    unanswered = (gap for gap in cluster.gaps.gaps if gap.cause is GapCause.UNANSWERED)
    is_missing = any(gap.topic is Topic.VOLUME_STATES and volume in gap.volumes for gap in unanswered)
    return is_missing or is_cluster_silent(cluster)


def is_pool_state_old(cluster: Cluster) -> bool:
    """Return whether the pool may have repairs or faults that no reading has shown, as after a node has joined."""
    if any(part.topic is Topic.POOL for part in cluster.gaps.last_known):
        return True
    is_outdated = any(gap.topic is Topic.POOL and gap.cause is GapCause.UNANSWERED for gap in cluster.gaps.gaps)
    return is_outdated or is_cluster_silent(cluster)


def has_reading_missed(
    cluster: Cluster | ClusterRecord, topics: Collection[Topic], node: NodeId | None, vm: VmId | None
) -> bool:
    """Return whether the newest reading has failed to get one of these topics for a VM or its node.

    Real steps are judged by this. Unlike `source_of`, it works on a bare record, and for a VM that the reading lacks.
    """
    missed = (gap for gap in cluster.gaps.gaps if gap.topic in topics and gap.cause is not GapCause.NOT_ASKED)
    return any(vm in gap.vms or node in gap.nodes or not (gap.vms or gap.nodes) for gap in missed)


def is_only_polled(cluster: Cluster, vm: VmId) -> bool:
    """Return whether only light readings have seen a VM, so that all its settings are assumed."""
    return any(gap.cause in (GapCause.UNANSWERED, GapCause.PENDING) and vm in gap.vms for gap in cluster.gaps.gaps)


def with_vms_already_lost(before: Cluster, after: Cluster) -> Cluster:
    """Return the cluster before a forecast, with the VMs stopped that a silent, isolated node loses in it.

    Such VMs are only last known to run. A simulation stops them whatever is asked, so no request is to blame.
    """
    lost_vms: list[VmId] = []
    for node in before.nodes.values():
        if node.state is NodeState.ISOLATED and node.unanswered_since_ns is not None:
            running = (vm for vm in before.vms_on(node.id) if before.vms[vm].is_running and vm in after.vms)
            lost_vms += (vm for vm in running if not after.vms[vm].is_running)
    if not lost_vms:
        return before
    cluster = before.fork()
    for vm in lost_vms:
        cluster.put(replace(before.vms[vm], state=VmState.PAUSED_CRITICAL))
    return cluster
