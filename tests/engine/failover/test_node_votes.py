"""Nodes whose quorum vote an administrator has removed."""

from hvgui.cluster.records.quorum import QuorumModel, Tally
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.failover.quorum import SetNodeVote, SetQuorum
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.engine.engine_world import NODE1, guest
from tests.harness.engine.failover_labs import failover_lab


def test_nodes_without_a_vote_never_affect_quorum() -> None:
    """`NodeWeight` 0, as for the nodes of a recovery site: dynamic quorum doesn't give them a vote."""
    lab = failover_lab(guest(), nodes=4, profile=PROFILES["2022"])
    lab.ask(SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share="\\\\files\\witness"))
    for node in (2, 3):
        lab.ask(SetNodeVote(NodeId(node)))
    assert quorum_status(lab.world.cluster).tally == Tally(3, 3)
    split = lab.fork()
    for node in (2, 3):
        lab.ask(CrashNode(NodeId(node)))
    lab.until(60.0)
    assert quorum_status(lab.world.cluster).tally == Tally(3, 3)
    lab.ask(CrashNode(NODE1))
    lab.until(120.0)
    assert quorum_status(lab.world.cluster).active == (1,)
    for node in (0, 1):
        split.ask(CrashNode(NodeId(node)))
    split.until(60.0)
    assert not quorum_status(split.world.cluster).active
    codes = [one.code for one in SetNodeVote(NODE1, votes=True).check(split.world.cluster)]
    assert codes == ["same-vote"]


def test_last_node_vote_cannot_be_removed() -> None:
    lab = failover_lab(guest(), nodes=2, profile=PROFILES["2022"])
    lab.ask(SetNodeVote(NodeId(1)))
    assert [one.code for one in SetNodeVote(NODE1).check(lab.world.cluster)] == ["last-vote"]
    lab.ask(SetNodeVote(NodeId(1), votes=True))
    assert all(node.has_vote for node in lab.world.cluster.nodes.values())
    older = failover_lab(guest(), nodes=2, profile=PROFILES["2008 R2"])
    assert [one.code for one in SetNodeVote(NODE1).check(older.world.cluster)] == ["fixed-votes"]
