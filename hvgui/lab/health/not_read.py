"""Findings on what the import couldn't read: one for each fact, which names it and says how to read or enter it."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.knowledge.gaps import gap_remedy, is_of_absent_nodes, is_of_unopened_files, open_gaps
from hvgui.cluster.rules.knowledge.unmodeled_faults import FAULT_TOPICS
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.requests.findings.gaps import gap_finding, pass_through_findings
from hvgui.requests.findings.parts import (
    INFO,
    offered,
)
from hvgui.requests.health.report import HealthFinding, HealthFix
from hvgui.requests.nodes.correct_hardware import CorrectNodeMemory
from hvgui.requests.vms.correct_size_and_writes import ConfirmTable


def not_read_findings(evidence: HealthEvidence) -> Iterator[HealthFinding]:
    """Return the findings on the open gaps. What the collector wasn't asked for is only named under Not checked."""
    cluster = evidence.cluster
    gaps = [gap for gap in open_gaps(cluster) if gap.cause is not GapCause.NOT_ASKED]
    on_unread_nodes = {vm for gap in gaps if gap.topic is Topic.NODE for vm in gap.vms}
    # One finding stands for all that the first reading hasn't reached.
    gaps = [gap for gap in gaps if gap.cause is not GapCause.PENDING or gap.topic is Topic.UNKNOWN_QUERY]
    has_pool_finding = cluster.pool_doubt or any(fault.kind.is_of_pool for fault in cluster.gaps.faults)
    for gap in gaps:
        if gap.topic is Topic.MISSING_PARENTS or is_of_unopened_files(cluster, gap):
            continue  # Each of these VMs has a finding on its chain.
        if gap.topic is Topic.UNSHARED_DISKS and gap.vms:
            yield from pass_through_findings(cluster, gap)
        elif gap.topic is Topic.NODE and is_of_absent_nodes(cluster, gap):
            yield _absent_nodes_finding(cluster, gap)
        elif gap.topic is Topic.VM_MEMORY and gap.vms:
            if vms := tuple(vm for vm in gap.vms if vm not in on_unread_nodes):
                yield _gap_finding_with_fix(cluster, replace(gap, vms=vms))
        elif gap.topic not in FAULT_TOPICS and not (gap.topic is Topic.POOL and has_pool_finding):
            yield _gap_finding_with_fix(cluster, gap)


def _gap_finding_with_fix(cluster: Cluster, gap: FactGap) -> HealthFinding:
    return replace(gap_finding(cluster, gap), fix=_gap_fix(cluster, gap))


def _absent_nodes_finding(cluster: Cluster, gap: FactGap) -> HealthFinding:
    """Return the mere note that nodes which are down weren't read. That they are down has a finding of its own."""
    consequence = "No answer depends on a node while it's down and empty."
    fix = HealthFix("Read the cluster again when it's up.")
    finding = gap_finding(cluster, gap)
    return replace(finding, severity=INFO, consequence=consequence, fix=fix, urgency=Urgency.SOMEDAY, questions=())


def _gap_fix(cluster: Cluster, gap: FactGap) -> HealthFix:
    # The nodes of a cluster are often alike, so the memory that was assumed may only need confirming.
    if gap.topic is Topic.TABLE_QUESTION:
        question = " ".join((*gap.notes, "Does the lab have all VMs at their full size?"))
        return offered(cluster, "Confirm", gap_remedy(cluster, gap), [ConfirmTable()], question)
    if gap.topic is not Topic.NODE_MEMORY or not gap.nodes:
        return HealthFix(gap_remedy(cluster, gap))
    nodes = [cluster.nodes[node] for node in gap.nodes]
    sizes = list_names([f"{format_bytes(node.memory_bytes)} in {node.name}" for node in nodes], 5)
    question = f"Confirm {sizes}? That is assumed. To enter another size, click the tag beside the node's memory."
    requests = [CorrectNodeMemory(node.id, node.memory_bytes) for node in nodes]
    return offered(cluster, "Confirm", gap_remedy(cluster, gap), requests, question)
