"""Findings on the cluster's votes: no witness, and a single failure that stops the cluster."""

import re
from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.quorum import (
    is_witness_on_any_node,
    members,
    quorum_status,
    witness_lun,
    witness_node,
)
from hvgui.lab.findings.evidence import Evidence
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.findings.parts import CRITICAL, of_cluster, offered
from hvgui.requests.findings.witness import witness_inside, witness_on_any_node
from hvgui.requests.health.report import HealthFinding, HealthFix
from hvgui.requests.verdicts.quorum_findings import cluster_stops_text, no_witness, single_node, witness_retry_advice

_OWN_WITNESS_HINT = "or choose your own under Configure Cluster Quorum Settings"


def quorum_findings(evidence: Evidence) -> Iterator[HealthFinding]:
    """Return the findings on quorum. If nodes are missing, their findings tell what a further failure does."""
    cluster = evidence.cluster
    count = len(members(cluster))
    running = sum(vm.is_running for vm in cluster.vms.values())
    if count == 1 and source_of(cluster, Topic.NODES).is_known:
        yield replace(single_node(cluster), vms_affected=running)
    if count < 2 or not quorum_status(cluster).active:
        return
    stopping = [] if evidence.absent else evidence.without_quorum
    if finding := no_witness(cluster, stopping):
        fix = finding.fix if finding.is_gap else witness_fix(cluster)
        yield replace(finding, fix=fix, vms_affected=running)
    elif stopping and evidence.without_quorum != [witness_node(cluster)]:
        title = "The cluster has no vote to spare"
        yield HealthFinding(
            "no-spare-vote",
            CRITICAL,
            title,
            cluster_stops_text(cluster, stopping),
            (of_cluster(cluster),),
            _spare_vote_fix(cluster),
            Urgency.ON_FAILURE,
            running,
            explains=("witness-down", "witness-inaccessible", "witness-disk-inaccessible", "disk-only-quorum"),
        )
    elif is_witness_on_any_node(cluster):
        yield replace(witness_on_any_node(cluster), vms_affected=running)
    elif finding := witness_inside(cluster, evidence.without_quorum):
        yield replace(finding, vms_affected=running)


def _spare_vote_fix(cluster: Cluster) -> HealthFix:
    usual_advice = "Restore the witness, keep it outside the nodes, and give every node a vote."
    return HealthFix(witness_retry_advice(cluster) or usual_advice)


def witness_fix(cluster: Cluster) -> HealthFix:
    """Return the fix that adds a witness: a disk that is meant for it, or else a made-up account or share."""
    if witness_lun(cluster) is not None and not SetQuorum(QuorumModel.NODE_AND_DISK).refusals(cluster):
        return offered(cluster, "Add witness", "Configure a disk witness.", [SetQuorum(QuorumModel.NODE_AND_DISK)])
    # With "witness" appended, this fits the 24 characters of a storage account's name.
    name = re.sub(r"[^a-z0-9]", "", cluster.name.lower())[:17]
    if cluster.profile.failures.cloud_witness:
        kind = "cloud"
        example = f"the storage account {name}witness"
        request = SetQuorum(QuorumModel.NODE_AND_CLOUD, cloud_account=f"{name}witness")
    else:
        request = SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share=f"\\\\fileserver\\{name}witness")
        kind = "file share"
        example = f"the share {request.witness_share}"
    question = f"Use {example}? That name is made up: create it before you run the runbook, {_OWN_WITNESS_HINT}."
    return offered(cluster, "Add witness", f"Configure a {kind} witness.", [request], question)
