"""Describes the votes of a cluster, and the failures that each quorum model survives."""

from dataclasses import dataclass, replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Question, Topic
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.quorum import QuorumModel, losses_in_turn, recommended_model, survivable_losses
from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.results.rating import Rating, worst_rating
from hvgui.cluster.results.tones import Drawing
from hvgui.cluster.rules.fault_domains import witness_site
from hvgui.cluster.rules.knowledge.gaps import doubts, gap_clause, gap_remedy
from hvgui.cluster.rules.network.connectivity import is_alive
from hvgui.cluster.rules.quorum import (
    QuorumStatus,
    awaits_witness_retry,
    has_lost_witness,
    is_share_served,
    knows_configuration,
    members,
    model_of,
    reaches_witness,
    tally_of,
    voters,
    witness_lun,
)
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import name_key
from hvgui.gui.model.labels.following import is_unanswered
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.failover_rules.n_minus_1 import SpareCapacity
from hvgui.requests.verdicts.node_statements import quorum_statement

_REMARKS = {
    QuorumModel.NODE_AND_DISK: "Every node must have access to the disk.",
    QuorumModel.NODE_AND_SHARE: "The file share must be on a server outside the cluster.",
    QuorumModel.NODE_AND_CLOUD: "Requires an Azure storage account and HTTPS access to it.",
}


@dataclass(frozen=True)
class Ballot:
    """A node or the witness, as the diagram of votes shows it."""

    name: str
    state: str
    """The voter's state as text."""
    votes: bool
    """Whether the voter currently has a vote."""
    counts: bool
    """Whether the voter's vote counts for the surviving side."""
    vote_text: str
    icon: Drawing
    rating: Rating | None
    """The rating of the node or the witness. A witness is also bad if the cluster can't use it."""
    ref: Ref | None = None
    """The object that the ballot represents, or None for a share."""
    short_state: str = ""
    """The voter's state for a narrow box, if that differs."""
    is_known: bool = True
    """False: the import had to assume it, or the cluster doesn't answer."""
    awaits_takeover: bool = False
    """Whether the voter is a witness disk whose vote is counted although the nodes have yet to bring it online."""

    @property
    def text(self) -> str:
        """Return the name, the state and the vote in one line."""
        return f"{self.name}: {self.state}, {self.vote_text}"


@dataclass(frozen=True)
class VoteCount:
    """All ballots, and a sentence with the result."""

    status: QuorumStatus
    ballots: tuple[Ballot, ...]
    sentence: str
    tone: Rating
    explanation: str = ""
    """Why the votes aren't known, and what to do."""
    witness_host: str = ""
    """The node whose failure stops the cluster, because the witness is lost with it."""


def count_votes(cluster: Cluster, status: QuorumStatus) -> VoteCount:
    """Count the current votes, whether or not the cluster has noticed a change yet."""
    nodes = sorted((cluster.nodes[node_id] for node_id in members(cluster)), key=lambda node: name_key(node.name))
    ballots = [_node_ballot(cluster, status, node) for node in nodes]
    if status.model.has_witness:
        ballots.append(_witness_ballot(cluster, status))
        if _is_witness_assumed(cluster):
            ballots[-1] = _as_unknown(ballots[-1], tr("Assumed"))
    if is_unanswered(cluster):
        ballots = [_as_unread(ballot) for ballot in ballots]
    statement = quorum_statement(cluster)
    if statement.rating is Rating.UNKNOWN and (gaps := doubts(cluster, Question.QUORUM)):
        explanation = tr("That's because {reason}.", reason=gap_clause(cluster, gaps[0]))
        explanation = f"{explanation} {gap_remedy(cluster, gaps[0])}"
        return VoteCount(status, tuple(ballots), tr("The votes aren't known."), Rating.UNKNOWN, explanation)
    sentence = quorum_status_text(cluster, status)
    # The count alone would look better than it is.
    if (
        statement.rating is Rating.UNKNOWN
        or statement.node is not None
        or (status.active and has_lost_witness(cluster))
    ):
        sentence = statement.sentence
    is_at_risk = statement.rating is Rating.WARNING and not status.forced and _stops_with_one_node(cluster, status)
    rating = Rating.BAD if is_at_risk else statement.rating
    if rating is Rating.GOOD and is_unanswered(cluster):
        explanation = tr("The cluster doesn't answer, so these are the votes that were last read.")
        return VoteCount(status, tuple(ballots), tr("The votes aren't known."), Rating.UNKNOWN, explanation)
    witness_host = "" if statement.node is None else cluster.nodes[statement.node].name
    return VoteCount(status, tuple(ballots), sentence, rating, witness_host=witness_host)


def _as_unread(ballot: Ballot) -> Ballot:
    # Only the cluster knows its members and their votes, whatever a node answers for itself.
    ballot = replace(ballot, vote_text=tr("{vote} (last known)", vote=ballot.vote_text), is_known=False)
    if ballot.ref is not None and ballot.ref.kind is Kind.NODE:
        return ballot
    return _as_unknown(ballot, tr("Unknown"))


def _as_unknown(witness: Ballot, state: str) -> Ballot:
    """A disk keeps the icon that it has everywhere."""
    icon = witness.icon if witness.ref is not None else ("help", Rating.UNKNOWN)
    return replace(witness, state=state, icon=icon, rating=Rating.UNKNOWN, is_known=False)


def _stops_with_one_node(cluster: Cluster, status: QuorumStatus) -> bool:
    spare = SpareCapacity(cluster)
    return not all(spare.keeps_quorum((node,)) for node in status.active)


def _node_ballot(cluster: Cluster, status: QuorumStatus, node: Node) -> Ballot:
    votes = node.has_vote and status.model is not QuorumModel.DISK_ONLY
    waits = node.state is NodeState.ISOLATED or is_alive(cluster, node.id)
    is_present = node.id in status.active if status.active else waits
    ref = node_ref(node.id)
    look = look_of(cluster, ref)
    vote_text = _vote_text(node.has_vote, is_present)
    if status.model is QuorumModel.DISK_ONLY:
        vote_text = tr("no vote in this model")
    elif is_present and node.may_vote and not votes and _is_tie_break_assumed(cluster):
        vote_text = tr("vote not known")
    return Ballot(
        node.name, look.text, votes, votes and is_present, vote_text, look.drawing, look.rating, ref, look.brief
    )


def _is_tie_break_assumed(cluster: Cluster) -> bool:
    """Dynamic quorum takes a node's vote if the votes are even, and the lab may have miscounted them."""
    return cluster.quorum.yields_vote is None and bool(doubts(cluster, Question.QUORUM))


def _vote_text(has_vote: bool, is_present: bool) -> str:
    if not has_vote:
        return tr("vote removed")
    return tr("1 vote") if is_present else tr("1 vote, unavailable")


def _witness_ballot(cluster: Cluster, status: QuorumStatus) -> Ballot:
    votes = cluster.quorum.witness_votes or status.model is QuorumModel.DISK_ONLY
    vote_text = _vote_text(votes, status.has_witness)
    if not votes and status.has_witness:
        vote_text = tr("no vote until a retry" if awaits_witness_retry(cluster) else "no vote needed now")
    counts = votes and status.has_witness
    rating = Rating.GOOD if status.has_witness else Rating.BAD
    if status.model.needs_disk:
        state = _disk_state(cluster, status)
        lun = witness_lun(cluster)
        if lun is None:
            return Ballot(tr("Disk witness"), state, votes, counts, vote_text, ("help", rating), rating)
        ref = Ref(Kind.LUN, lun)
        look = look_of(cluster, ref)
        rating = worst_rating(rating, look.rating or rating)
        ballot = Ballot(cluster.luns[lun].name, state, votes, counts, vote_text, look.drawing, rating, ref)
        if status.has_witness and rating.is_trouble:
            # The count looks ahead to when the cluster has reacted, but the state is the one that Storage shows.
            vote_text = tr("1 vote after takeover") if counts else vote_text
            return replace(ballot, state=look.text, vote_text=vote_text, awaits_takeover=counts)
        return ballot
    is_cloud = status.model is QuorumModel.NODE_AND_CLOUD
    name = cluster.quorum.cloud_account if is_cloud else cluster.quorum.witness_share
    name = name or (tr("Cloud witness") if is_cloud else tr("File share witness"))
    if witness_site(cluster):
        name = tr("{witness} in {site}", witness=name, site=witness_site(cluster))
    return Ballot(name, _share_state(cluster, status), votes, counts, vote_text, ("share", rating), rating)


def _disk_state(cluster: Cluster, status: QuorumStatus) -> str:
    lun = witness_lun(cluster)
    if lun is None:
        return tr("Not configured")
    record = cluster.luns[lun]
    if not record.up or not cluster.sans[record.san].up:
        return tr("Failed")
    return _ownership_text(cluster, status)


def _share_state(cluster: Cluster, status: QuorumStatus) -> str:
    if is_share_served(cluster):
        return _ownership_text(cluster, status)
    return tr("Server unavailable")


def _ownership_text(cluster: Cluster, status: QuorumStatus) -> str:
    """Describe the witness's state: owned by this side, available, or unreachable."""
    if status.has_witness:
        is_split = any(is_alive(cluster, node) and node not in status.active for node in members(cluster))
        return tr("Owned by this side") if status.active and is_split else tr("Available")
    reached = any(reaches_witness(cluster, node) for node in cluster.nodes)
    return tr("Owned by the other side") if reached else tr("Unavailable")


def quorum_status_text(cluster: Cluster, status: QuorumStatus) -> str:
    """Return a sentence such as `2 of 3 votes, one more loss stops the cluster.`"""
    if status.forced:
        return tr("Running without quorum: {tally}.", tally=status.tally)
    if not status.active and status.tally.has_quorum and not knows_configuration(cluster, _isolated_members(cluster)):
        last = [cluster.nodes[node].name for node in cluster.quorum.informed if node in cluster.nodes]
        return tr(
            "{cluster} has stopped: its configuration has changed since these nodes were up. Start {last}.",
            cluster=cluster.name,
            last=first_names(last),
        )
    if not status.active and status.tally.has_quorum:
        votes = status.tally.votes
        present = status.tally.present
        return tr(
            "{cluster} is restarting with {present} of {votes} votes.",
            cluster=cluster.name,
            present=present,
            votes=votes,
        )
    if not status.active:
        return tr("{cluster} has stopped: {tally}.", cluster=cluster.name, tally=status.tally)
    return f"{status.tally}."


def _isolated_members(cluster: Cluster) -> list[NodeId]:
    return [node.id for node in cluster.member_nodes if node.state is NodeState.ISOLATED]


def vote_of(cluster: Cluster, node: NodeId) -> str:
    """Describe a node's vote for its page."""
    if not cluster.nodes[node].is_member:
        return tr("none, because the node isn't in the cluster")
    if model_of(cluster) is QuorumModel.DISK_ONLY:
        return tr("none, because only the disk has a vote")
    record = cluster.nodes[node]
    if record.may_vote and record.has_vote:
        return tr("one")
    is_dynamic = record.may_vote and cluster.profile.features.dynamic_quorum
    if is_dynamic:
        return tr("removed by dynamic quorum")
    return tr("removed by an administrator")


@dataclass(frozen=True)
class Survival:
    """A row of the table of quorum models: its votes, and how many nodes may fail with and without the witness."""

    model: QuorumModel
    votes: str
    with_witness: str
    without_witness: str
    is_recommended: bool
    remark: str = ""


def survivals(cluster: Cluster) -> tuple[Survival, ...]:
    """Return one row per model that the release supports, for the cluster's number of nodes."""
    rules = cluster.profile.failures
    member_nodes = members(cluster)
    nodes = len(voters(cluster, member_nodes))
    others = len(member_nodes) - 1
    has_disk = witness_lun(cluster) is not None or any(lun.use is LunUse.AVAILABLE for lun in cluster.luns.values())
    best = recommended_model(nodes, has_disk=has_disk, dynamic_witness=rules.dynamic_witness)
    models = [model for model in QuorumModel if rules.cloud_witness or model is not QuorumModel.NODE_AND_CLOUD]
    rows = (_survival(model, nodes, others, best) for model in models)
    if cluster.profile.features.dynamic_quorum:
        rows = (_with_dynamic_quorum(row, nodes, others) for row in rows)
    return tuple(_with_witness_state(cluster, row) for row in rows)


def _with_witness_state(cluster: Cluster, row: Survival) -> Survival:
    # The row of the model in use must not promise what a witness that is down or only assumed would give.
    if row.model is not model_of(cluster) or not row.model.has_witness:
        return row
    if _is_witness_assumed(cluster):
        return replace(row, remark=tr("This model and its witness are only assumed."))
    if has_lost_witness(cluster):
        votes = f"{tally_of(cluster, (), with_witness=False).votes:,}"
        return replace(row, votes=votes, with_witness=row.without_witness, remark=tr("The witness is unavailable now."))
    return row


def _is_witness_assumed(cluster: Cluster) -> bool:
    return any(gap.topic in (Topic.QUORUM, Topic.WITNESS_STATE) for gap in doubts(cluster, Question.QUORUM))


def _with_dynamic_quorum(row: Survival, nodes: int, others: int) -> Survival:
    """Account for dynamic quorum, which keeps the number of votes odd and recounts them after each loss.

    More nodes can fail one after the other, and losing the witness doesn't cost the majority.
    """
    if row.model is not QuorumModel.DISK_ONLY:
        votes = nodes + row.model.has_witness
        row = replace(row, votes=f"{votes - (votes % 2 == 0):,}")
        if row.model.has_witness:
            alone = survivable_losses(QuorumModel.NODE_MAJORITY, nodes, witness_up=True)
            row = replace(row, without_witness=losses_text(alone, others))
    if row.model is QuorumModel.NODE_MAJORITY and nodes > 1:
        two_nodes = "Only one of the two nodes has a vote. If that one fails, the cluster stops."
        more_nodes = "Once only two nodes are left, one has the only vote. If that one fails, the cluster stops."
        row = replace(row, remark=tr(two_nodes if nodes == 2 else more_nodes))
    losses = losses_in_turn(nodes, has_witness=row.model.has_witness)
    at_once = survivable_losses(row.model, nodes, witness_up=True) or 0
    if row.model is QuorumModel.DISK_ONLY or losses <= at_once:
        return row
    losses_allowed = tr("{at_once} at once, or {more} one after the other", at_once=row.with_witness, more=losses)
    # Here the witness also helps with an odd number of nodes, so the remark that it isn't needed goes.
    if row.model.has_witness and nodes % 2:
        row = replace(row, remark="")
    return replace(row, with_witness=losses_allowed)


def _survival(model: QuorumModel, nodes: int, others: int, best: QuorumModel) -> Survival:
    votes = 1 if model is QuorumModel.DISK_ONLY else nodes + model.has_witness
    return Survival(
        model,
        f"{votes:,}",
        losses_text(survivable_losses(model, nodes, witness_up=True), others),
        losses_text(survivable_losses(model, nodes, witness_up=False), others) if model.has_witness else "–",
        model is best,
        _remark(model, nodes),
    )


def losses_text(losses: int | None, others: int) -> str:
    """Return how many nodes may be lost. `others`: all but one, whether or not they have a vote."""
    if losses is None:
        return tr("the cluster stops")
    if not losses:
        return tr("none")
    if losses == others:
        return counted(losses, "either one", "all nodes but one")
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
