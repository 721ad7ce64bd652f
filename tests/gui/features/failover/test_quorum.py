"""The window's text about a failing cluster: votes, heartbeats, states and consequences."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QPointF

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.records.nodes import DrainState, Node, NodeState, ServiceState
from hvgui.cluster.records.quorum import HeartbeatSettings, QuorumModel, QuorumSettings
from hvgui.cluster.records.storage import Lun, LunUse
from hvgui.cluster.records.vms import FailoverPolicy, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.misconfigurations import Misconfiguration
from hvgui.cluster.rules.network.connectivity import missed_heartbeats
from hvgui.cluster.rules.quorum import quorum_status, shown_quorum_status, with_assigned_votes
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.health.vote_diagram import lay_out as lay_out_votes
from hvgui.gui.features.network.map_layout import lay_out, rail_segments
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.failover import detection_range, failover_rows, heartbeat_rows
from hvgui.gui.model.labels.network import partition_text
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.model.votes import count_votes, survivals, vote_of
from hvgui.lab.forecasts.answers.foreseen_losses import foreseen_losses, stops_nodes
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.failures import MisconfigureNode
from hvgui.requests.nodes.membership import EvictNode, StopClusterService
from tests.harness.clusters.small_cluster import MIGRATION, small_record, small_vm


def _cluster(record: ClusterRecord, **settings: object) -> Cluster:
    return Cluster(replace(record, **settings) if settings else record)


def _down(cluster: Cluster, *nodes: int) -> Cluster:
    for node in nodes:
        cluster.put(replace(cluster.nodes[NodeId(node)], state=NodeState.DOWN))
    return cluster


def _with_witness(nodes: int) -> ClusterRecord:
    record = small_record(nodes=nodes)
    witness = Lun(LunId(1), "Witness", SanId(0), GIB, LunUse.WITNESS, NodeId(0))
    return replace(record, luns=(*record.luns, witness))


def test_every_node_state_has_its_own_label_and_icon() -> None:
    node = Node(NodeId(0), "N")
    states = [
        node,
        replace(node, service=ServiceState.HUNG),
        replace(node, state=NodeState.PAUSED),
        replace(node, state=NodeState.PAUSED, drain=DrainState.IN_PROGRESS),
        replace(node, state=NodeState.PAUSED, drain=DrainState.FAILED),
        replace(node, state=NodeState.DOWN),
        replace(node, state=NodeState.DOWN, is_unnoticed=True),
        replace(node, state=NodeState.DOWN, service=ServiceState.STOPPED),
        replace(node, state=NodeState.JOINING),
        replace(node, state=NodeState.ISOLATED),
        replace(node, state=NodeState.DOWN, service=ServiceState.STOPPED, is_member=False),
    ]
    cluster = Cluster(small_record(nodes=1))
    looks = []
    for state in states:
        cluster.put(state)
        looks.append(look_of(cluster, node_ref(node.id)))
    assert len({look.state for look in looks}) == len(states)
    assert len({look.drawing for look in looks}) == len(states)


def test_the_votes_of_a_cluster_with_a_disk_witness() -> None:
    cluster = _cluster(_with_witness(2))
    count = count_votes(cluster, quorum_status(cluster))
    assert [(one.name, one.counts) for one in count.ballots] == [("NODE1", True), ("NODE2", True), ("Witness", True)]
    assert count.sentence == "3 of 3 votes, and 1 more vote can be lost."
    _down(cluster, 1)
    count = count_votes(cluster, quorum_status(cluster))
    assert [one.counts for one in count.ballots] == [True, False, True]
    assert (count.tone, count.ballots[1].vote_text) == (Rating.BAD, "1 vote, unavailable")
    cluster.put(replace(cluster.luns[LunId(1)], up=False))
    count = count_votes(cluster, quorum_status(cluster))
    assert (count.tone, count.ballots[2].state) == (Rating.BAD, "Failed")
    assert count.sentence == "TEST has stopped: 1 of 3 votes, but 2 are needed for quorum."


def test_a_withdrawn_vote_and_a_disk_that_alone_votes() -> None:
    cluster = _cluster(small_record(nodes=2, profile=PROFILES["2012 R2"]))
    cluster.put(replace(cluster.nodes[NodeId(1)], has_vote=False))
    assert count_votes(cluster, quorum_status(cluster)).ballots[1].vote_text == "vote removed"
    alone = _cluster(_with_witness(2), quorum=QuorumSettings(model=QuorumModel.DISK_ONLY))
    count = count_votes(alone, quorum_status(alone))
    assert [one.vote_text for one in count.ballots] == ["no vote in this model"] * 2 + ["1 vote"]


@pytest.mark.parametrize(
    ("release", "may_vote", "said"),
    [("2008 R2", True, "administrator"), ("2022", True, "dynamic quorum"), ("2022", False, "administrator")],
)
def test_vote_removal_is_blamed_on_dynamic_quorum_only_if_it_exists(release: str, may_vote: bool, said: str) -> None:
    """An imported 2008 R2 cluster can have nodes without a vote (NodeWeight 0)."""
    cluster = _cluster(small_record(nodes=3, profile=PROFILES[release]))
    cluster.put(replace(cluster.nodes[NodeId(1)], has_vote=False, may_vote=may_vote))
    assert vote_of(cluster, NodeId(1)).endswith(said)


def test_stopped_cluster_counts_nodes_waiting_for_quorum() -> None:
    cluster = _cluster(small_record(nodes=3))
    for node in (0, 1, 2):
        cluster.put(replace(cluster.nodes[NodeId(node)], state=NodeState.DOWN if node else NodeState.ISOLATED))
    count = count_votes(cluster, shown_quorum_status(cluster))
    assert count.sentence == "TEST has stopped: 1 of 3 votes, but 2 are needed for quorum."
    assert [one.counts for one in count.ballots] == [True, False, False]
    cluster.put(replace(cluster.nodes[NodeId(1)], state=NodeState.ISOLATED))
    count = count_votes(cluster, shown_quorum_status(cluster))
    assert (count.sentence, count.tone) == ("TEST is restarting with 2 of 3 votes.", Rating.BAD)


def test_a_stopped_cluster_says_which_node_has_its_latest_configuration() -> None:
    settings = QuorumSettings(QuorumModel.NODE_AND_SHARE, witness_share="\\\\files\\witness", informed=(NodeId(1),))
    record = replace(small_record(nodes=2), profile=PROFILES["2022"])
    cluster = _cluster(record, quorum=settings)
    for node, state in enumerate((NodeState.ISOLATED, NodeState.DOWN)):
        cluster.put(replace(cluster.nodes[NodeId(node)], state=state))
    count = count_votes(cluster, shown_quorum_status(cluster))
    assert count.sentence == "TEST has stopped: its configuration has changed since these nodes were up. Start NODE2."


def test_a_share_whose_server_is_down() -> None:
    settings = QuorumSettings(QuorumModel.NODE_AND_SHARE, witness_share="\\\\files\\witness", share_up=False)
    cluster = _cluster(small_record(nodes=2), quorum=settings)
    ballot = count_votes(cluster, quorum_status(cluster)).ballots[-1]
    assert (ballot.name, ballot.state, ballot.counts) == ("\\\\files\\witness", "Server unavailable", False)


@pytest.mark.parametrize(("failed_ns", "text"), [(None, "no vote needed now"), (0, "no vote until a retry")])
def test_a_witness_without_a_vote_says_why(failed_ns: int | None, text: str) -> None:
    settings = QuorumSettings(QuorumModel.NODE_AND_CLOUD, witness_votes=False, witness_failed_ns=failed_ns)
    cluster = _cluster(small_record(nodes=3), quorum=settings)
    assert count_votes(cluster, quorum_status(cluster)).ballots[-1].vote_text == text


@pytest.mark.parametrize(
    ("nodes", "recommended", "losses"),
    [
        (
            2,
            QuorumModel.NODE_AND_DISK,
            ["none", "either one", "either one"],
        ),
        (3, QuorumModel.NODE_MAJORITY, ["1 node", "1 node", "1 node"]),
        (4, QuorumModel.NODE_AND_DISK, ["1 node", "2 nodes", "2 nodes"]),
    ],
)
def test_failures_that_each_model_survives(nodes: int, recommended: QuorumModel, losses: list[str]) -> None:
    rows = survivals(_cluster(_with_witness(nodes)))
    assert [row.with_witness for row in rows[:3]] == losses
    assert [row.model for row in rows if row.is_recommended] == [recommended]
    assert rows[3].without_witness == "the cluster stops"


def test_the_boxes_of_the_votes_never_overlap() -> None:
    for number in (1, 3, 17, 65):
        for width in (150.0, 640.0, 1900.0):
            boxes = lay_out_votes(number, width).places
            assert len(boxes) == number
            assert not any(one.intersects(other) for place, one in enumerate(boxes) for other in boxes[place + 1 :])


def test_missed_heartbeats_are_counted_from_the_moment_of_silence() -> None:
    cluster = _cluster(small_record(nodes=3), heartbeat=HeartbeatSettings(500, 10))
    assert missed_heartbeats(cluster, NodeId(2), 10**9) is None
    silent = replace(cluster.nodes[NodeId(2)], state=NodeState.DOWN, is_unnoticed=True, silent_since_ns=10**9)
    cluster.put(silent)
    assert missed_heartbeats(cluster, NodeId(2), 10**9) == 0
    assert missed_heartbeats(cluster, NodeId(2), 3 * 10**9 - 1) == 3
    assert missed_heartbeats(cluster, NodeId(2), 3 * 10**9) == 4


def test_node_shows_which_nodes_hear_it_and_over_which_network(office_facts: ClusterView) -> None:
    cluster = office_facts.cluster
    rows = dict(heartbeat_rows(office_facts, NodeId(0)))
    assert rows["Heartbeats reach"].startswith("HV02 over Client")
    assert rows["Failure detected after"] == "5.0 s to 6.0 s"
    for network in cluster.networks.values():
        cluster.put(replace(network, partition=((NodeId(0),),)))
    rows = dict(heartbeat_rows(office_facts, NodeId(0)))
    assert (rows["Heartbeats reach"], rows["Heartbeats don't reach"]) == ("None", "HV02, HV03")
    assert detection_range(HeartbeatSettings(250, 3)) == "750 ms to 1.0 s"


def test_partition_is_described_and_drawn_in_groups() -> None:
    cluster = _cluster(small_record(nodes=4))
    network = replace(cluster.networks[MIGRATION], partition=((NodeId(0), NodeId(2)), (NodeId(1),)))
    cluster.put(network)
    assert look_of(cluster, Ref(Kind.NETWORK, MIGRATION)).state == "Partitioned into 3 sides"
    assert partition_text(cluster, network) == "NODE1, NODE3  |  NODE2  |  NODE4"
    places = lay_out(cluster, 900.0)
    pieces = rail_segments(network, places, places.rails[MIGRATION])
    assert [letter for _, letter in pieces] == ["A", "B", "A", "C"]
    for node, letter in ((0, "A"), (1, "B"), (2, "A"), (3, "C")):
        end = places.lines[(NodeId(node), MIGRATION)].p2()
        assert [side for place, side in pieces if place.contains(QPointF(end.x(), end.y() + 2))] == [letter]


def _consequences(cluster: Cluster, requests: tuple[Request, ...]) -> list[str]:
    return [remark.text for remark in foreseen_losses(cluster, requests)]


def _firewall(node: int) -> MisconfigureNode:
    return MisconfigureNode(NodeId(node), Misconfiguration.FIREWALL)


def test_losses_are_announced_beforehand() -> None:
    cluster = _cluster(small_record(vms=(small_vm(0, owner=1),), nodes=3))
    assert _consequences(cluster, (_firewall(1),))[0].startswith("NODE2 will lose communication")
    both = _consequences(cluster, (_firewall(1), _firewall(2)))
    assert both[0].startswith("The cluster will stop because it loses quorum")
    assert stops_nodes(cluster, (_firewall(1),))
    assert not stops_nodes(cluster, (EvictNode(NodeId(1)),))


@pytest.mark.parametrize(
    ("nodes", "alone", "beside_witness", "lost_witness"),
    [
        (2, "1", "3", "none"),
        (3, "3", "3", "1 node"),
        (4, "3", "5", "1 node"),
        (5, "5", "5", "2 nodes"),
    ],
)
def test_models_show_the_votes_that_dynamic_quorum_leaves(
    nodes: int, alone: str, beside_witness: str, lost_witness: str
) -> None:
    """`DynamicWeight` and `WitnessDynamicWeight` at the start. If the witness fails first, the majority is kept."""
    rows = {row.model: row for row in survivals(_cluster(small_record(nodes=nodes, profile=PROFILES["2022"])))}
    shared = rows[QuorumModel.NODE_AND_SHARE]
    assert (rows[QuorumModel.NODE_MAJORITY].votes, shared.votes) == (alone, beside_witness)
    assert shared.without_witness == lost_witness


def test_quorum_models_mention_the_other_node_only_in_two_node_clusters() -> None:
    """Nodes in a recovery site often have no vote."""
    record = small_record(nodes=4, profile=PROFILES["2022"])
    nodes = tuple(replace(node, has_vote=node.id < 2, may_vote=node.id < 2) for node in record.nodes)
    rows = {row.model: row for row in survivals(_cluster(replace(record, nodes=nodes)))}
    assert rows[QuorumModel.NODE_AND_SHARE].with_witness == "1 node"


def test_a_node_that_is_cut_off_is_isolated_and_its_vms_pause_from_2016_on() -> None:
    """VMs on an SMB 3 share keep running."""
    record = small_record((small_vm(0, owner=2), small_vm(1, owner=2)), nodes=3, profile=PROFILES["2022"])
    record = replace(record, networks=record.networks[:1])
    cut = (_firewall(2),)
    loss, *_ = _consequences(_cluster(record), cut)
    assert "If that lasts longer than 4 min, 2 VMs will start on other nodes. 2 VMs will be paused until then" in loss
    empty, *_ = _consequences(_cluster(replace(record, vms=())), cut)
    assert empty == "NODE3 will lose communication with the other nodes. The Cluster service will stop there."
    volumes = tuple(replace(one, share="\\\\SOFS1\\VMs") for one in record.volumes)
    assert not any("paused" in one for one in _consequences(_cluster(replace(record, volumes=volumes)), cut))


def test_a_clean_leave_keeps_a_dynamic_quorum() -> None:
    old, new = (_cluster(small_record(nodes=3, profile=PROFILES[name])) for name in ("2008 R2 SP1", "2012 R2"))
    for cluster in (old, new):
        _down(cluster, 2)
    new.put(replace(new.nodes[NodeId(2)], has_vote=False))
    request = (StopClusterService(NodeId(1)),)
    assert _consequences(old, request)[0].startswith("The cluster will stop because it loses quorum")
    assert not any("stops:" in one for one in _consequences(new, request))


def test_waiting_vm_shows_the_reason_and_remedy(office_facts: ClusterView) -> None:
    vm = office_facts.cluster.vms[VmId(0)]
    waits = replace(vm, state=VmState.CRITICAL, assigned_bytes=0, pending="It can't start: HV02 is paused.")
    rows = dict(failover_rows(office_facts, waits))
    assert rows["Waiting because"] == "It can't start: HV02 is paused."
    assert "as soon as a node" in rows["Solution"]
    failed = replace(waits, is_failed=True, failover=FailoverPolicy(most_failures=1, period_hours=2.0))
    rows = dict(failover_rows(office_facts, failed))
    assert rows["Maximum failures"] == "1 in 2 hours"
    assert "Failed" in rows


def test_a_network_that_loses_heartbeats_says_so() -> None:
    cluster = _cluster(small_record())
    cluster.put(replace(cluster.networks[NetworkId(0)], heartbeat_loss=0.25))
    assert look_of(cluster, Ref(Kind.NETWORK, 0)).state == "Loses 25% of heartbeats"


@pytest.mark.parametrize(("is_read", "vote_text"), [(True, "vote removed"), (False, "vote not known")])
def test_vote_is_only_called_removed_if_the_votes_are_known(is_read: bool, vote_text: str) -> None:
    gaps = FactGaps(() if is_read else (FactGap(Topic.VOTES, GapCause.FAILED),), is_recorded=True)
    record = small_record(nodes=4, profile=PROFILES["2022"])
    cluster = with_assigned_votes(_cluster(record, gaps=gaps, quorum=QuorumSettings(QuorumModel.NODE_MAJORITY)))
    count = count_votes(cluster, quorum_status(cluster))
    assert [ballot.vote_text for ballot in count.ballots if not ballot.votes] == [vote_text]
    assert (count.sentence == "The votes aren't known.") is not is_read
    assert ("Read the cluster again" in count.explanation) is not is_read
