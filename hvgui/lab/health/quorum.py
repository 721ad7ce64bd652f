"""Findings on the cluster's votes: no witness, and a single failure that stops the cluster."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import combinations

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.quorum import QuorumModel, losses_in_turn, recommended_model, survivable_losses
from hvgui.cluster.rules.gaps import gap_remedy
from hvgui.cluster.rules.pool_health import PoolOutage, pool_quorum
from hvgui.cluster.rules.quorum import (
    is_witness_on_any_node,
    members,
    model_of,
    quorum_status,
    witness_lun,
    witness_node,
)
from hvgui.cluster.values.names import list_names
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.failover_rules.n_minus_1 import offline_then
from hvgui.requests.findings.parts import CRITICAL, WARNING, count_of, of_cluster, offered
from hvgui.requests.findings.witness import MOVE_WITNESS, witness_inside
from hvgui.requests.health.report import HealthFinding, HealthFix, Urgency

_ELSEWHERE = "or choose your own under Configure Cluster Quorum Settings"

_UNREAD_QUORUM = FactGap(Topic.QUORUM, GapCause.MISSING)


def quorum_findings(evidence: HealthEvidence) -> Iterator[HealthFinding]:
    """Return the findings on quorum. If nodes are missing, their findings tell what a further failure does."""
    cluster, objects = evidence.cluster, (of_cluster(evidence.cluster),)
    count, model = len(members(cluster)), model_of(cluster)
    running = sum(vm.is_running for vm in cluster.vms.values())
    if count == 1:
        title, consequence = "The cluster has only one node", "If it fails, all VMs stay offline until it's back."
        fix = HealthFix("Add a second node and a witness.")
        yield HealthFinding("single-node", CRITICAL, title, consequence, objects, fix, Urgency.ON_FAILURE, running)
    if count < 2 or not quorum_status(cluster).active:
        return
    stopping = [] if evidence.absent else [node.name for node in evidence.without_quorum]
    stops = f"If {'any node' if len(stopping) == count else list_names(stopping, word='or')} fails, the cluster stops."
    is_dynamic = cluster.profile.failures.dynamic_witness
    lacks_witness = model is QuorumModel.NODE_MAJORITY or (model.needs_disk and witness_lun(cluster) is None)
    lacks_witness |= model is QuorumModel.NODE_AND_SHARE and not cluster.quorum.witness_share
    if lacks_witness and recommended_model(count, has_disk=False, dynamic_witness=is_dynamic).has_witness:
        is_pool_lost = not evidence.absent and count == 2 and any(offline_then(cluster, (n.id,)) for n in evidence.up)
        consequence = "If a node fails, the volumes of the pool go offline." if is_pool_lost else _price(count)
        if not is_pool_lost and _pool_needs_witness(cluster):
            consequence = "If a node fails while another is down, as in a patch night, the pool goes offline."
        is_assumed = cluster.quorum.model is None and model.has_witness
        if is_assumed:
            consequence = "hvgui assumes a file share witness. The real cluster may have none."
        yield HealthFinding(
            "no-witness",
            CRITICAL if stopping or is_pool_lost else WARNING,
            "The witness is only assumed" if is_assumed else "The cluster has no witness",
            stops if stopping else consequence,
            objects,
            HealthFix(gap_remedy(cluster, _UNREAD_QUORUM)) if is_assumed else witness_fix(cluster),
            Urgency.ON_FAILURE if stopping or is_pool_lost else Urgency.SOMEDAY,
            running,
            explains=("witness-missing", "pool-disk-witness"),
            is_gap=is_assumed,
        )
    elif stopping and evidence.without_quorum != [witness_node(cluster)]:
        fix = HealthFix("Restore the witness, keep it outside the nodes, and give every node a vote.")
        title = "The cluster has no vote to spare"
        yield HealthFinding(
            "no-spare-vote",
            CRITICAL,
            title,
            stops,
            objects,
            fix,
            Urgency.ON_FAILURE,
            running,
            explains=("witness-down", "witness-inaccessible", "witness-disk-inaccessible", "disk-only-quorum"),
        )
    elif is_witness_on_any_node(cluster):
        yield _witness_on_any_node(cluster, running)
    elif finding := witness_inside(cluster, evidence.without_quorum):
        yield replace(finding, vms_affected=running)


def _witness_on_any_node(cluster: Cluster, running: int) -> HealthFinding:
    return HealthFinding(
        "witness-inside",
        WARNING,
        "The cluster serves its own witness share",
        "If the node that serves it fails, the witness is lost with it.",
        (of_cluster(cluster),),
        MOVE_WITNESS,
        Urgency.ON_FAILURE,
        running,
        endangers_instead=(),
        details=(f"The server in {cluster.quorum.witness_share} is the cluster or one of its roles.",),
    )


def _pool_needs_witness(cluster: Cluster) -> bool:
    """Return whether only a witness keeps the pool's quorum without two nodes. Dynamic quorum doesn't help it."""
    outages = (PoolOutage().plus(pair, ()) for pair in combinations(cluster.pool.nodes, 2))
    return len(cluster.pool.nodes) > 2 and any(
        not pool_quorum(cluster, outage).has_quorum and pool_quorum(cluster, outage, has_witness=True).has_quorum
        for outage in outages
    )


def _price(count: int) -> str:
    """Return the failures that only a cluster with a witness sustains."""
    without = survivable_losses(QuorumModel.NODE_MAJORITY, count, witness_up=False) or 0
    if (survivable_losses(QuorumModel.NODE_AND_SHARE, count, witness_up=True) or 0) > without:
        failure = f"{count_of(without + 1, 'node')} fail at once" if without else "a node fails"
        return f"It can stop if {failure}. With a witness, it keeps running."
    return f"It can stop when {losses_in_turn(count, has_witness=False) + 1} nodes fail one after the other."


def witness_fix(cluster: Cluster) -> HealthFix:
    """Use a disk that is meant for it. Otherwise the name of the account or the share has to be made up."""
    if witness_lun(cluster) is not None and not SetQuorum(QuorumModel.NODE_AND_DISK).refusals(cluster):
        return offered(cluster, "Add witness", "Configure a disk witness.", [SetQuorum(QuorumModel.NODE_AND_DISK)])
    name = re.sub(r"[^a-z0-9]", "", cluster.name.lower())[:17]
    if cluster.profile.failures.cloud_witness:
        kind, example = "cloud", f"the storage account {name}witness"
        request = SetQuorum(QuorumModel.NODE_AND_CLOUD, cloud_account=f"{name}witness")
    else:
        request = SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share=f"\\\\fileserver\\{name}witness")
        kind, example = "file share", f"the share {request.witness_share}"
    question = f"Use {example}? That name is made up: create it before you run the runbook, {_ELSEWHERE}."
    return offered(cluster, "Add witness", f"Configure a {kind} witness.", [request], question)
