"""What each quorum model survives, for this cluster: a row a model."""

from __future__ import annotations

from dataclasses import dataclass, replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.membership import members, voters, witness_lun
from hvgui.cluster.quorum import QuorumModel, losses_in_turn, recommended_model, survivable_losses
from hvgui.cluster.storage import LunUse
from hvgui.gui.look.translate import counted, tr


@dataclass(frozen=True)
class Survival:
    """The failures that one quorum model survives."""

    model: QuorumModel
    votes: str
    with_witness: str
    without_witness: str
    is_recommended: bool
    remark: str = ""


def survivals(cluster: Cluster) -> tuple[Survival, ...]:
    """Return one row per model that the release supports, for the cluster's number of nodes."""
    rules = cluster.profile.failures
    every = members(cluster)
    nodes, others = len(voters(cluster, every)), len(every) - 1
    free = witness_lun(cluster) is not None or any(lun.use is LunUse.AVAILABLE for lun in cluster.luns.values())
    best = recommended_model(nodes, has_disk=free, dynamic_witness=rules.dynamic_witness)
    models = [model for model in QuorumModel if rules.cloud_witness or model is not QuorumModel.NODE_AND_CLOUD]
    rows = (_survival(model, nodes, others, best) for model in models)
    return tuple(_in_turn(row, nodes, others) if cluster.profile.features.dynamic_quorum else row for row in rows)


def _in_turn(row: Survival, nodes: int, others: int) -> Survival:
    """Account for dynamic quorum, which keeps the number of votes odd and recounts them after each loss.

    More nodes can fail one after the other, and losing the witness doesn't cost the majority.
    """
    if row.model is not QuorumModel.DISK_ONLY:
        votes = nodes + row.model.has_witness
        row = replace(row, votes=f"{votes - (votes % 2 == 0):,}")
        if row.model.has_witness:
            alone = survivable_losses(QuorumModel.NODE_MAJORITY, nodes, witness_up=True)
            row = replace(row, without_witness=losses_in_words(alone, others))
    if row.model is QuorumModel.NODE_MAJORITY and nodes > 1:
        row = replace(row, remark=tr("The next failure stops the cluster in half of the cases."))
    losses = losses_in_turn(nodes, has_witness=row.model.has_witness)
    at_once = survivable_losses(row.model, nodes, witness_up=True) or 0
    if row.model is QuorumModel.DISK_ONLY or losses <= at_once:
        return row
    words = tr("{at_once} at once, or {more} one after the other", at_once=row.with_witness, more=losses)
    # The witness also helps with an odd number of nodes.
    is_for_fixed_votes = row.model.has_witness and nodes % 2
    return replace(row, with_witness=words, remark="" if is_for_fixed_votes else row.remark)


def _survival(model: QuorumModel, nodes: int, others: int, best: QuorumModel) -> Survival:
    votes = 1 if model is QuorumModel.DISK_ONLY else nodes + model.has_witness
    return Survival(
        model,
        f"{votes:,}",
        losses_in_words(survivable_losses(model, nodes, witness_up=True), others),
        losses_in_words(survivable_losses(model, nodes, witness_up=False), others) if model.has_witness else "–",
        model is best,
        _remark(model, nodes),
    )


def losses_in_words(losses: int | None, others: int) -> str:
    """Return how many nodes may be lost. `others`: all but one, whether or not they have a vote."""
    if losses is None:
        return tr("the cluster stops")
    if not losses:
        return tr("no node")
    if losses == others:
        return counted(losses, "the other node", "all nodes but one")
    return counted(losses, "{count} node", "{count} nodes")


def _remark(model: QuorumModel, nodes: int) -> str:
    match model:
        case QuorumModel.DISK_ONLY:
            return tr("The disk is a single point of failure.")
        case QuorumModel.NODE_MAJORITY if nodes % 2 == 0:
            return tr("With an even number of nodes, the cluster stops if it is split in half.")
        case QuorumModel.NODE_AND_DISK | QuorumModel.NODE_AND_SHARE if nodes % 2:
            return tr("With an odd number of nodes, a witness isn't needed.")
        case _:
            return tr(_REMARKS.get(model, ""))


_REMARKS = {
    QuorumModel.NODE_AND_DISK: "Every node must have access to the disk.",
    QuorumModel.NODE_AND_SHARE: "The file share must be on a server outside the cluster.",
    QuorumModel.NODE_AND_CLOUD: "Requires an Azure storage account and HTTPS access to it.",
}
