"""How each release handles failures. Each test names the fact from Microsoft's documentation that it checks."""

from itertools import combinations, permutations

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import EVENT_NUMBERS
from hvgui.cluster.records.failover import ResiliencySettings, isolation_seconds
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.quorum import HeartbeatSettings, QuorumModel, QuorumSettings, losses_in_turn
from hvgui.cluster.releases.profiles import PROFILES, FailureRules
from hvgui.cluster.rules.quorum import assigned_votes, model_of, quorum_status, quorum_status_among, witness_lun
from hvgui.cluster.rules.release_change import on_release
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.building.generated import generate_cluster
from tests.harness.clusters.small_cluster import small_record

RESILIENCY_EVENTS = {
    "node-removed": 1135,
    "quorum-lost": 1177,
    "witness-offline": 1558,
    "witness-failed": 1564,
    "node-quarantined": 1672,
    "node-isolated": 1673,
    "cloud-witness-failed": 1658,
    "quarantined-node-tried": 1675,
    "isolation-ended": 1680,
    "vms-unmonitored": 1681,
    "vms-monitored": 1682,
    "unmonitored-moved": 1682,
    "coordinator-lost": 5120,
    "volume-redirected": 5121,
    "volume-paused": 5157,
}
OLD = ("R2 (article)", "2008 R2", "2008 R2 SP1")


@pytest.mark.parametrize(
    ("name", "same_subnet", "cross_subnet"),
    [("2008 R2", 5, 5), ("2012 R2", 10, 20), ("2016", 10, 20), ("2019", 20, 20), ("2022", 20, 20), ("2025", 20, 20)],
)
def test_new_clusters_have_the_heartbeat_thresholds_of_their_release(
    name: str, same_subnet: int, cross_subnet: int
) -> None:
    beat = ClusterRecord(profile=PROFILES[name]).heartbeat
    assert beat == HeartbeatSettings(1000, same_subnet, 1000, cross_subnet)


def test_heartbeat_settings_follow_the_release_until_changed() -> None:
    record = ClusterRecord(profile=PROFILES["2008 R2"])
    assert on_release(record, PROFILES["2022"]).heartbeat.same_subnet_threshold == 20
    changed = msgspec.structs.replace(record, heartbeat=HeartbeatSettings(same_subnet_threshold=7))
    assert on_release(changed, PROFILES["2022"]).heartbeat.same_subnet_threshold == 7


def test_silent_nodes_are_isolated_for_four_minutes_from_2016_on() -> None:
    seconds = {name: isolation_seconds(profile, ResiliencySettings()) for name, profile in PROFILES.items()}
    assert seconds == {name: 240.0 if name >= "2016" and name not in OLD else 0.0 for name in PROFILES}


def test_cluster_period_of_0_fails_over_at_once_and_vm_period_of_0_inherits() -> None:
    """`ResiliencyDefaultPeriod` and `ResiliencyPeriod`."""
    at_once, short = ResiliencySettings(default_period_seconds=0.0), ResiliencySettings(default_period_seconds=10.0)
    assert isolation_seconds(PROFILES["2022"], at_once) == 0.0
    assert isolation_seconds(PROFILES["2022"], short, own_seconds=0.0) == 10.0
    assert isolation_seconds(PROFILES["2022"], short, own_seconds=600.0) == 600.0


def test_nodes_are_quarantined_for_two_hours_after_three_isolations() -> None:
    settings = ResiliencySettings()
    assert (settings.quarantine_threshold, settings.quarantine_seconds, settings.level_number) == (3, 7200.0, 2)


def test_vms_without_storage_pause_for_half_an_hour_from_2016_on() -> None:
    pauses = {name: profile.failures.storage_pause_seconds for name, profile in PROFILES.items()}
    assert pauses == {name: 1800.0 if name >= "2016" and name not in OLD else 60.0 for name in PROFILES}


def test_a_full_volume_pauses_all_vms_that_grow_there_up_to_2012_r2() -> None:
    all_pause = {name for name, profile in PROFILES.items() if profile.failures.full_volume_pauses_all}
    assert all_pause == {*OLD, "2012 R2"}


def test_resiliency_events_use_windows_event_ids() -> None:
    """Microsoft's list of failover clustering events in the System log."""
    assert {code: EVENT_NUMBERS[code] for code in RESILIENCY_EVENTS} == RESILIENCY_EVENTS


def test_older_labs_keep_their_original_rules() -> None:
    """Their profile was written without these facts, and heartbeats without default values."""
    plain = msgspec.to_builtins(ClusterRecord(profile=PROFILES["2022"]))
    del plain["profile"]["failures"], plain["resiliency"]
    plain["heartbeat"] = {}
    record = msgspec.convert(plain, ClusterRecord)
    assert record.profile.failures == FailureRules() == PROFILES["2008 R2"].failures
    assert record.heartbeat == HeartbeatSettings(same_subnet_threshold=5, cross_subnet_threshold=5)
    assert isolation_seconds(record.profile, record.resiliency) == 0.0


def _with(nodes: int, *, witness: bool, site: str = "") -> Cluster:
    """A cluster on Windows Server 2022 after its votes were first counted."""
    record = replace(small_record((), nodes), profile=PROFILES["2022"])
    model = QuorumModel.NODE_AND_SHARE if witness else QuorumModel.NODE_MAJORITY
    cluster = Cluster(replace(record, quorum=QuorumSettings(model, preferred_site=site)))
    _recount(cluster)
    return cluster


def _recount(cluster: Cluster) -> None:
    for changed in assigned_votes(cluster, quorum_status(cluster).active):
        cluster.put(changed)


def _lose(cluster: Cluster, *nodes: int) -> bool:
    """Fail nodes at the same time, count the votes again, and return whether the cluster keeps running."""
    for node in nodes:
        cluster.put(replace(cluster.nodes[NodeId(node)], state=NodeState.DOWN))
    _recount(cluster)
    return bool(quorum_status(cluster).active)


@pytest.mark.parametrize(
    ("nodes", "witness", "votes", "in_turn", "at_once"),
    [
        (2, False, 1, 0, 0),
        (2, True, 3, 1, 1),
        (3, False, 3, 1, 1),
        (3, True, 3, 2, 1),
        (4, False, 3, 2, 1),
        (4, True, 5, 3, 2),
        (5, False, 5, 3, 2),
        (5, True, 5, 4, 2),
    ],
)
def test_dynamic_quorum_survives_the_documented_failures(
    nodes: int, witness: bool, votes: int, in_turn: int, at_once: int
) -> None:
    """The table of "Understanding cluster and pool quorum": whichever nodes fail, in whichever order."""
    assert quorum_status(_with(nodes, witness=witness)).tally.votes == votes
    assert losses_in_turn(nodes, has_witness=witness) == in_turn
    for order in permutations(range(nodes), in_turn):
        cluster = _with(nodes, witness=witness)
        assert all(_lose(cluster, node) for node in order)
    assert all(_lose(_with(nodes, witness=witness), *lost) for lost in combinations(range(nodes), at_once))


@pytest.mark.parametrize(("nodes", "witness"), [(2, False), (3, False), (4, False)])
def test_the_next_loss_is_survived_in_half_of_the_cases(nodes: int, witness: bool) -> None:
    survived = []
    for last in range(2):
        cluster = _with(nodes, witness=witness)
        for node in range(nodes - 1, 1, -1):
            _lose(cluster, node)
        survived.append(_lose(cluster, last))
    assert sorted(survived) == [False, True]


@pytest.mark.parametrize("nodes", [2, 4])
def test_losing_half_of_the_nodes_at_once_is_survived_in_half_of_the_cases(nodes: int) -> None:
    """Without a witness: it depends on whether the node without a vote is among them."""
    lost = list(combinations(range(nodes), nodes // 2))
    assert sum(_lose(_with(nodes, witness=False), *one) for one in lost) * 2 == len(lost)


def test_the_last_of_two_nodes_needs_the_witness() -> None:
    cluster = _with(2, witness=True)
    assert _lose(cluster, 1)
    cluster.put(replace(cluster.quorum, share_up=False))
    assert not quorum_status(cluster).active


def test_a_lost_witness_never_stops_a_cluster_that_has_all_its_nodes() -> None:
    for nodes in range(2, 6):
        cluster = _with(nodes, witness=True)
        cluster.put(replace(cluster.quorum, share_up=False))
        assert len(quorum_status(cluster).active) == nodes


@pytest.mark.parametrize(("site", "continues"), [("", (0, 1)), ("North", (0, 1)), ("South", (2, 3))])
def test_the_preferred_site_continues_in_a_split_into_halves(site: str, continues: tuple[int, ...]) -> None:
    cluster = _with(4, witness=True, site=site)
    for node in list(cluster.nodes.values()):
        cluster.put(replace(node, site="North" if node.id < 2 else "South"))
    cluster.put(replace(cluster.quorum, share_up=False))
    halves = ((NodeId(0), NodeId(1)), (NodeId(2), NodeId(3)))
    for network in list(cluster.networks.values()):
        cluster.put(replace(network, partition=halves))
    assert quorum_status(cluster).active == continues
    assert not quorum_status_among(cluster, cluster.nodes, is_running=False).active, "no half can start the cluster"


@pytest.mark.parametrize(
    ("model", "site", "continues"),
    [
        (QuorumModel.NODE_AND_CLOUD, "", (2, 3)),
        (QuorumModel.NODE_AND_CLOUD, "South", (2, 3)),
        (QuorumModel.NODE_AND_SHARE, "", ()),
    ],
)
def test_all_sides_of_a_partition_reach_a_cloud_witness(
    model: QuorumModel, site: str, continues: tuple[int, ...]
) -> None:
    """It is on the internet. A file share is on the side of the first group."""
    cluster = _with(4, witness=True)
    cluster.put(QuorumSettings(model, preferred_site=site))
    groups = ((NodeId(0),), (NodeId(1),), (NodeId(2), NodeId(3)))
    for network in list(cluster.networks.values()):
        cluster.put(replace(network, partition=groups))
    assert quorum_status(cluster).active == continues


def test_the_half_in_the_preferred_site_gets_a_witness_that_both_reach() -> None:
    cluster = _with(4, witness=True)
    for node in list(cluster.nodes.values()):
        cluster.put(replace(node, site="North" if node.id < 2 else "South"))
    for network in list(cluster.networks.values()):
        cluster.put(replace(network, partition=((NodeId(0), NodeId(1)), (NodeId(2), NodeId(3)))))
    found = {}
    for site in ("", "South"):
        cluster.put(QuorumSettings(QuorumModel.NODE_AND_CLOUD, preferred_site=site))
        found[site] = quorum_status(cluster).active
    assert found == {"": (0, 1), "South": (2, 3)}


def test_every_cluster_should_have_a_witness_from_2012_r2_on() -> None:
    """An odd number of nodes needs none on 2008 R2, whose votes are fixed."""
    for name, profile in PROFILES.items():
        model = model_of(Cluster(replace(small_record((), 3), profile=profile)))
        assert model.has_witness is (name not in OLD)


@pytest.mark.parametrize("nodes", [1, 2, 3, 4])
def test_generated_clusters_get_the_disk_witness_that_their_release_recommends(nodes: int) -> None:
    for name, profile in PROFILES.items():
        cluster = Cluster(generate_cluster(nodes, 2, profile))
        needs_witness = nodes > 1 and (nodes % 2 == 0 or name not in OLD)
        expected = QuorumModel.NODE_AND_DISK if needs_witness else QuorumModel.NODE_MAJORITY
        assert (model_of(cluster), witness_lun(cluster) is not None) == (expected, needs_witness)
