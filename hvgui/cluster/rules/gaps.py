"""Which gaps of an imported cluster are still open, which questions they leave unanswered, and how they are named."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Question, Topic

_MOVES = (Question.FAILOVER, Question.DRAIN)
QUESTIONS: dict[Topic, tuple[Question, ...]] = {
    Topic.NODE: _MOVES,
    Topic.NODES: (*_MOVES, Question.QUORUM),
    Topic.NODE_MEMORY: _MOVES,
    Topic.NODE_PROCESSORS: _MOVES,
    Topic.VMS: _MOVES,
    Topic.VM_MEMORY: _MOVES,
    Topic.VM_DISKS: _MOVES,
    Topic.ROLES: _MOVES,
    Topic.POSSIBLE_OWNERS: _MOVES,
    Topic.AFFINITY_RULES: _MOVES,
    Topic.QUORUM: (Question.QUORUM,),
    Topic.WITNESS_STATE: (Question.QUORUM,),
    Topic.NETWORKS: _MOVES,
    Topic.SWITCHES: _MOVES,
    Topic.VOLUMES: (*_MOVES, Question.STORAGE, Question.SPACE),
    Topic.POOL: (Question.STORAGE,),
    Topic.FAULT_DOMAINS: (Question.SITE,),
}
"""The questions that depend on each kind of fact. The failure of a node asks several: failover, quorum and storage."""


def open_gaps(cluster: Cluster) -> tuple[FactGap, ...]:
    """Return the facts that aren't known, without those that have been entered in the lab since the import."""
    return cluster.gaps.gaps


def doubts(cluster: Cluster, *questions: Question) -> tuple[FactGap, ...]:
    """Return the open gaps that could change the answer to one of these questions."""
    asked = (gap for gap in open_gaps(cluster) if gap.cause is not GapCause.NOT_ASKED)
    return tuple(gap for gap in asked if any(question in QUESTIONS[gap.topic] for question in questions))


def gap_clause(cluster: Cluster, gap: FactGap) -> str:
    """Return a clause that names the fact, such as `the quorum settings weren't read`."""
    return f"{gap_phrase(cluster, gap)} couldn't be read"


def gap_phrase(_cluster: Cluster, gap: FactGap) -> str:
    """Return the fact as a phrase that follows `Not checked:`."""
    return f"the {gap.topic.value}"


def gap_remedy(_cluster: Cluster, _gap: FactGap) -> str:
    """Return a sentence on how to read or enter the fact."""
    return "Read the cluster again as an administrator of all nodes."
