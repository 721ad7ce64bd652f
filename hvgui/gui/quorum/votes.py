"""Describes the votes of a cluster for its diagram: which nodes have one, which are present, and what follows."""

from __future__ import annotations

from dataclasses import dataclass

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.hearing import is_alive
from hvgui.cluster.ids import NodeId
from hvgui.cluster.membership import (
    Standing,
    knows_configuration,
    members,
    model_of,
    reaches_witness,
    witness_lun,
    witness_site,
)
from hvgui.cluster.nodes import Node, NodeState
from hvgui.cluster.quorum import QuorumModel
from hvgui.gui.kit.first_names import first_names
from hvgui.gui.look.translate import tr
from hvgui.gui.model.inventory_order import name_key
from hvgui.gui.model.node_labels import node_look, node_state, short_node_state
from hvgui.gui.model.objects import Kind, Ref, node_ref


@dataclass(frozen=True)
class Ballot:
    """One voter of the diagram."""

    name: str
    state: str
    """Its state as text."""
    votes: bool
    """Whether it currently has a vote."""
    counts: bool
    """Whether its vote counts for the surviving side."""
    vote_words: str
    drawing: tuple[str, str]
    """Name and tint of the icon."""
    ref: Ref | None = None
    """The object that it represents, or None for a share."""
    in_short: str = ""
    """Its state for a narrow box, if that differs."""

    @property
    def words(self) -> str:
        """The whole ballot in one line."""
        return f"{self.name}: {self.state}, {self.vote_words}"


@dataclass(frozen=True)
class Count:
    """All ballots, and a sentence with the result."""

    standing: Standing
    ballots: tuple[Ballot, ...]
    sentence: str
    tone: str


def count_votes(cluster: Cluster, now: Standing) -> Count:
    """Count the current votes, whether or not the cluster has noticed a change yet."""
    nodes = sorted((cluster.nodes[one] for one in members(cluster)), key=lambda one: name_key(one.name))
    ballots = [_of_node(cluster, now, node) for node in nodes]
    if now.model.has_witness:
        ballots.append(_of_witness(cluster, now))
    return Count(now, tuple(ballots), standing_words(cluster, now), standing_tone(now))


def _of_node(cluster: Cluster, now: Standing, node: Node) -> Ballot:
    votes = node.has_vote and now.model is not QuorumModel.DISK_ONLY
    waits = node.state is NodeState.ISOLATED or is_alive(cluster, node.id)
    there = node.id in now.active if now.active else waits
    state, in_short, drawing = node_state(node), short_node_state(node), node_look(node)
    if now.active and not there and is_alive(cluster, node.id):
        state = in_short = tr("Lost communication")
        drawing = ("server-off", "bad")
    words = tr("no vote in this model") if now.model is QuorumModel.DISK_ONLY else _vote_words(node.has_vote, there)
    return Ballot(node.name, state, votes, votes and there, words, drawing, node_ref(node.id), in_short)


def _vote_words(has_vote: bool, there: bool) -> str:
    if not has_vote:
        return tr("vote removed")
    return tr("1 vote") if there else tr("1 vote, unavailable")


def _of_witness(cluster: Cluster, now: Standing) -> Ballot:
    votes = cluster.quorum.witness_votes or now.model is QuorumModel.DISK_ONLY
    words = _vote_words(votes, now.has_witness)
    if now.model.needs_disk:
        lun = witness_lun(cluster)
        name = cluster.luns[lun].name if lun is not None else tr("Disk witness")
        drawing = ("device-sd-card", "good" if now.has_witness else "bad")
        return Ballot(name, _disk_state(cluster, now), votes, votes and now.has_witness, words, drawing, _lun_ref(lun))
    is_cloud = now.model is QuorumModel.NODE_AND_CLOUD
    name = cluster.quorum.cloud_account if is_cloud else cluster.quorum.witness_share
    name = name or (tr("Cloud witness") if is_cloud else tr("File share witness"))
    if witness_site(cluster):
        name = tr("{witness} in {site}", witness=name, site=witness_site(cluster))
    drawing = ("share", "good" if now.has_witness else "bad")
    return Ballot(name, _share_state(cluster, now), votes, votes and now.has_witness, words, drawing)


def _lun_ref(lun: int | None) -> Ref | None:
    return None if lun is None else Ref(Kind.LUN, lun)


def _disk_state(cluster: Cluster, now: Standing) -> str:
    lun = witness_lun(cluster)
    if lun is None:
        return tr("Not configured")
    record = cluster.luns[lun]
    if not record.up or not cluster.sans[record.san].up:
        return tr("Failed")
    return _held(cluster, now)


def _share_state(cluster: Cluster, now: Standing) -> str:
    return _held(cluster, now) if cluster.quorum.share_up else tr("Server unavailable")


def _held(cluster: Cluster, now: Standing) -> str:
    """Describe the witness's state: owned by this side, available, or unreachable."""
    if now.has_witness:
        return tr("Owned by this side") if now.active else tr("Available")
    reached = any(reaches_witness(cluster, node) for node in cluster.nodes)
    return tr("Owned by the other side") if reached else tr("Unavailable")


def standing_words(cluster: Cluster, now: Standing) -> str:
    """`2 of 3 votes, one more loss stops the cluster.`"""
    if now.forced:
        return tr("Running without quorum: {tally}.", tally=now.tally)
    if not now.active and now.tally.has_quorum and not knows_configuration(cluster, _waiting(cluster)):
        last = [cluster.nodes[node].name for node in cluster.quorum.informed if node in cluster.nodes]
        return tr(
            "{cluster} has stopped: its configuration has changed since these nodes were up. Start {last}.",
            cluster=cluster.name,
            last=first_names(last),
        )
    if not now.active and now.tally.has_quorum:
        votes, present = now.tally.votes, now.tally.present
        return tr(
            "{cluster} is restarting with {present} of {votes} votes.",
            cluster=cluster.name,
            present=present,
            votes=votes,
        )
    if not now.active:
        return tr("{cluster} has stopped: {tally}.", cluster=cluster.name, tally=now.tally)
    return f"{now.tally}."


def _waiting(cluster: Cluster) -> list[NodeId]:
    return [node.id for node in cluster.nodes.values() if node.is_member and node.state is NodeState.ISOLATED]


def standing_tone(now: Standing) -> str:
    """Return `good`, `warning` if one more loss would stop the cluster, or `bad` if it has stopped."""
    if not now.active:
        return "bad"
    return "warning" if now.forced or now.tally.spare == 0 else "good"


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
    return tr("removed by dynamic quorum") if is_dynamic else tr("removed by an administrator")
