"""Findings on clusters that have too few votes by design: one node, or no witness."""

from collections.abc import Sequence
from itertools import combinations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import QuorumModel, losses_in_turn, recommended_model, survivable_losses
from hvgui.cluster.records.sources import Source
from hvgui.cluster.results.severity import Urgency, critical_if
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import gap_remedy
from hvgui.cluster.rules.quorum import (
    awaits_witness_retry,
    members,
    model_of,
    witness_lun,
)
from hvgui.cluster.rules.storage.pool_health import PoolOutage, pool_quorum
from hvgui.cluster.values.names import count_of, list_names
from hvgui.cluster.values.units import format_seconds
from hvgui.requests.failover_rules.n_minus_1 import offline_then
from hvgui.requests.findings.parts import CRITICAL, of_cluster
from hvgui.requests.health.report import HealthFinding, HealthFix

_UNREAD_QUORUM = FactGap(Topic.QUORUM, GapCause.MISSING)


def single_node(cluster: Cluster) -> HealthFinding:
    """Return the finding on a cluster with one node."""
    return HealthFinding(
        "single-node",
        CRITICAL,
        "The cluster has only one node",
        "If it fails, all VMs stay offline until it's back.",
        (of_cluster(cluster),),
        HealthFix("Add a second node and a witness."),
        Urgency.ON_FAILURE,
    )


def no_witness(cluster: Cluster, stopping: Sequence[Node]) -> HealthFinding | None:
    """Return the finding on a cluster that should have a witness. `stopping`: the nodes whose failure stops it."""
    if not _lacks_witness(cluster):
        return None
    count = len(members(cluster))
    up = cluster.up_nodes
    is_pool_lost = not cluster.absent_nodes and count == 2 and any(offline_then(cluster, (node.id,)) for node in up)
    is_assumed = cluster.quorum.model is None and model_of(cluster).has_witness
    if stopping:
        consequence = cluster_stops_text(cluster, stopping)
    elif is_assumed:
        consequence = "hvgui assumes a file share witness. The real cluster may have none."
    elif is_pool_lost:
        consequence = "If a node fails, the volumes of the pool go offline."
    elif _pool_needs_witness(cluster):
        consequence = "If a node fails while another is down, as in a patch night, the pool goes offline."
    else:
        consequence = _risk_without_witness(count)
    is_critical = bool(stopping) or is_pool_lost
    return HealthFinding(
        "no-witness",
        critical_if(is_critical),
        "The witness is only assumed" if is_assumed else "The cluster has no witness",
        consequence,
        (of_cluster(cluster),),
        HealthFix(gap_remedy(cluster, _UNREAD_QUORUM) if is_assumed else "Configure a witness."),
        Urgency.ON_FAILURE if is_critical else Urgency.SOMEDAY,
        explains=("witness-missing", "pool-disk-witness"),
        is_gap=is_assumed,
    )


def _lacks_witness(cluster: Cluster) -> bool:
    model = model_of(cluster)
    if model.needs_disk:
        has_none = witness_lun(cluster) is None
    elif model is QuorumModel.NODE_AND_SHARE:
        has_none = _lacks_share(cluster)
    else:
        has_none = model is QuorumModel.NODE_MAJORITY
    is_dynamic = cluster.profile.failures.dynamic_witness
    return has_none and recommended_model(len(members(cluster)), has_disk=False, dynamic_witness=is_dynamic).has_witness


def _lacks_share(cluster: Cluster) -> bool:
    """Return whether a cluster whose model has a file share witness lacks that share, or may lack it."""
    if cluster.quorum.witness_share:
        return False
    is_made_up = source_of(cluster, Topic.QUORUM) is Source.ENTERED
    if cluster.quorum.model is None:
        # hvgui has chosen the model, and only a real cluster can differ from that.
        return not is_made_up
    # A real cluster has the witness that was read, even if its path wasn't.
    return is_made_up


def witness_retry_advice(cluster: Cluster) -> str:
    """Return the advice for a witness that is restored, but has no vote yet. Empty: the cluster has no such witness."""
    if not awaits_witness_retry(cluster):
        return ""
    interval = format_seconds(cluster.profile.failures.witness_retry_seconds)
    return f"Wait until the cluster tries the restored witness again. That is estimated to take up to {interval}."


def cluster_stops_text(cluster: Cluster, stopping: Sequence[Node]) -> str:
    """Return the sentence on the nodes whose failure stops the cluster."""
    if len(stopping) == len(members(cluster)):
        return "If any node fails, the cluster stops."
    return f"If {list_names([node.name for node in stopping], word='or')} fails, the cluster stops."


def _pool_needs_witness(cluster: Cluster) -> bool:
    """Return whether only a witness keeps the pool's quorum without two nodes. Dynamic quorum doesn't help it."""
    if len(cluster.pool.nodes) <= 2:
        return False
    for pair in combinations(cluster.pool.nodes, 2):
        outage = PoolOutage().plus(pair, ())
        if not pool_quorum(cluster, outage).has_quorum and pool_quorum(cluster, outage, has_witness=True).has_quorum:
            return True
    return False


def _risk_without_witness(count: int) -> str:
    """Return the failures that only a cluster with a witness sustains."""
    without = survivable_losses(QuorumModel.NODE_MAJORITY, count, witness_up=False) or 0
    if (survivable_losses(QuorumModel.NODE_AND_SHARE, count, witness_up=True) or 0) > without:
        failure = f"{count_of(without + 1, 'node')} fail at once" if without else "a node fails"
        return f"It can stop if {failure}. With a witness, it keeps running."
    return f"It can stop when {losses_in_turn(count, has_witness=False) + 1} nodes fail one after the other."
